//! The mail servers are the tests' own, on loopback.

use super::*;
use futures_util::future::join_all;
use quorate_app::{app::put, clock, testing};
use quorate_base::host;
use quorate_outbound::mail::mock_smtp::{MockSmtpServer, ReplyOverrides, TlsMode};
use quorate_raft::{DocumentKey, Kind, Precondition};
use serde_json::json;

/// Posts a mail, and waits for the end of the first attempt.
async fn posted(overrides: ReplyOverrides, text: &str) -> (AppState, MockSmtpServer) {
    let ((app, _), smtp) = (testing::app().await, MockSmtpServer::with(TlsMode::Plain, overrides).await);
    let service = json!({"hostname": "127.0.0.1", "port": smtp.port, "sslState": "Non SSL", "from": "us@example.com"});
    let key = DocumentKey::new(&RealmPath::root(), Kind::Service, "email");
    testing::write(&app, vec![put(key, Precondition::Any, &service, Vec::new(), false)]).await.expect("writes");
    let text = Text { from: None, subject: "Hello".into(), text: text.into(), is_html: false };
    enqueue(&app, &RealmPath::root(), "you@example.com".into(), text).await.expect("is stored");
    app.mailer().settle(Duration::from_secs(30)).await;
    (app, smtp)
}

/// Runs a round of the leader as if `seconds` had passed.
async fn round(app: &AppState, seconds: u64) {
    retry(app, app.views().now() + DurationMs::from_secs(seconds)).await;
}

#[actix_web::test]
async fn of_many_nodes_that_try_a_mail_one_sends_it() {
    let (app, smtp) = posted(vec![("CONNECT", Some("421 later"))], "a link").await;
    assert_eq!(smtp.messages().len(), 0);
    join_all((0..4).map(|_| round(&app, 60))).await;
    assert_eq!((smtp.messages().len(), smtp.connections()), (1, 5));
    assert_eq!(smtp.message(1).await.text, "a link");
}

#[actix_web::test]
async fn mails_are_sent_again_only_if_the_server_is_busy() {
    let busy = ("MAIL", Some("450 busy"));
    for (overrides, messages_and_connections) in [
        (vec![], (1, 1)),
        (vec![busy, busy, (".", Some("451 later"))], (1, 4)),
        (vec![("CONNECT", Some("554 no"))], (0, 1)),
        (vec![("MAIL", Some("550 no"))], (0, 1)),
        // The server may have the mail.
        (vec![(".", Some("nonsense"))], (0, 1)),
    ] {
        let (app, smtp) = posted(overrides.clone(), "text").await;
        for _ in 0..5 {
            round(&app, 120).await;
        }
        assert_eq!((smtp.messages().len(), smtp.connections()), messages_and_connections, "{overrides:?}");
    }
}

#[actix_web::test]
async fn a_mail_is_tried_neither_too_soon_nor_for_ever() {
    let before = clock::now();
    let (app, smtp) = posted(vec![("CONNECT", Some("421 later"))], "text").await;
    retry(&app, before).await;
    round(&app, GIVE_UP_AFTER.0 / 1000).await;
    round(&app, 60).await;
    assert_eq!((smtp.messages().len(), smtp.connections()), (0, 1));
}

#[actix_web::test]
async fn a_mail_that_is_too_large_to_store_is_sent() {
    let text: String = (0..4000).map(|_| format!("{:032x}", host::random_id())).collect();
    let (app, smtp) = posted(vec![], &text).await;
    assert_eq!((smtp.messages().len(), app.views().journeys.len()), (1, 0));
}

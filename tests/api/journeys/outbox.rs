//! The mail servers are the tests' own, on loopback.

use crate::support::TestServer;
use futures_util::future::join_all;
use quorate_app::app::mail::mock_smtp::{Moods, Offers, PostOffice};
use quorate_authn::mail::{
    outbox::{GIVE_UP_AFTER, post, retry},
    templates::Text,
};
use quorate_base::host;
use quorate_raft::{RealmPath, Span};
use std::time::Duration;

/// Posts a mail, and waits for the end of the first attempt.
async fn posted(moods: Moods, text: &str) -> (TestServer, PostOffice) {
    let (server, office) = (TestServer::for_journeys().await, PostOffice::with(Offers::Nothing, moods).await);
    server.use_smtp(&office).await;
    let text = Text { from: None, subject: "Hello".into(), text: text.into(), is_html: false };
    post(&server.app, &RealmPath::root(), "you@example.com".into(), text).await.expect("is stored");
    server.app.mailer().settle(Duration::from_secs(30)).await;
    (server, office)
}

/// Runs a round of the leader as if `seconds` had passed.
async fn round(server: &TestServer, seconds: u64) {
    retry(&server.app, server.app.views().now() + Span::from_secs(seconds)).await;
}

#[actix_web::test]
async fn of_many_nodes_that_try_a_mail_one_sends_it() {
    let (server, office) = posted(vec![("CONNECT", Some("421 later"))], "a link").await;
    assert_eq!(office.letters().len(), 0);
    join_all((0..4).map(|_| round(&server, 60))).await;
    assert_eq!((office.letters().len(), office.visits()), (1, 5));
    assert_eq!(office.letter(1).await.text, "a link");
}

#[actix_web::test]
async fn mails_are_sent_again_only_if_the_server_is_busy() {
    let busy = ("MAIL", Some("450 busy"));
    for (moods, letters_and_visits) in [
        (vec![], (1, 1)),
        (vec![busy, busy, (".", Some("451 later"))], (1, 4)),
        (vec![("CONNECT", Some("554 no"))], (0, 1)),
        (vec![("MAIL", Some("550 no"))], (0, 1)),
        // The server may have the mail.
        (vec![(".", Some("nonsense"))], (0, 1)),
    ] {
        let (server, office) = posted(moods.clone(), "text").await;
        for _ in 0..5 {
            round(&server, 120).await;
        }
        assert_eq!((office.letters().len(), office.visits()), letters_and_visits, "{moods:?}");
    }
}

#[actix_web::test]
async fn a_mail_is_tried_neither_too_soon_nor_for_ever() {
    let before = host::now();
    let (server, office) = posted(vec![("CONNECT", Some("421 later"))], "text").await;
    retry(&server.app, before).await;
    round(&server, GIVE_UP_AFTER.0 / 1000).await;
    round(&server, 60).await;
    assert_eq!((office.letters().len(), office.visits()), (0, 1));
}

#[actix_web::test]
async fn a_mail_that_is_too_large_to_store_is_sent() {
    let text: String = (0..4000).map(|_| format!("{:032x}", host::random_id())).collect();
    let (server, office) = posted(vec![], &text).await;
    assert_eq!((office.letters().len(), server.app.views().journeys.len()), (1, 0));
}

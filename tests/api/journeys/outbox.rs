//! The mail servers are the tests' own, on loopback.

use crate::support::journeys::Am;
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
async fn posted(moods: Moods, text: &str) -> (Am, PostOffice) {
    let (am, office) = (Am::new().await, PostOffice::with(Offers::Nothing, moods).await);
    am.mails_through(&office).await;
    let text = Text { from: None, subject: "Hello".into(), text: text.into(), is_html: false };
    post(&am.rig.app, &RealmPath::root(), "you@example.com".into(), text).await.expect("is stored");
    am.rig.app.mailer().settle(Duration::from_secs(30)).await;
    (am, office)
}

/// Runs a round of the leader as if `seconds` had passed.
async fn round(am: &Am, seconds: u64) {
    retry(&am.rig.app, am.rig.app.views().now() + Span::from_secs(seconds)).await;
}

#[actix_web::test]
async fn of_many_nodes_that_try_a_mail_one_sends_it() {
    let (am, office) = posted(vec![("CONNECT", Some("421 later"))], "a link").await;
    assert_eq!(office.letters().len(), 0);
    join_all((0..4).map(|_| round(&am, 60))).await;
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
        let (am, office) = posted(moods.clone(), "text").await;
        for _ in 0..5 {
            round(&am, 120).await;
        }
        assert_eq!((office.letters().len(), office.visits()), letters_and_visits, "{moods:?}");
    }
}

#[actix_web::test]
async fn a_mail_is_tried_neither_too_soon_nor_for_ever() {
    let before = host::now();
    let (am, office) = posted(vec![("CONNECT", Some("421 later"))], "text").await;
    retry(&am.rig.app, before).await;
    round(&am, GIVE_UP_AFTER.0 / 1000).await;
    round(&am, 60).await;
    assert_eq!((office.letters().len(), office.visits()), (0, 1));
}

#[actix_web::test]
async fn a_mail_that_is_too_large_to_store_is_sent() {
    let text: String = (0..4000).map(|_| format!("{:032x}", host::random_id())).collect();
    let (am, office) = posted(vec![], &text).await;
    assert_eq!((office.letters().len(), am.rig.app.views().journeys.len()), (1, 0));
}

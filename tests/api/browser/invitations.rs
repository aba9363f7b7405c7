//! Invitations, the test message, and the login page's links to self-service journeys.

use super::{Browser, LOGIN, link_in};
use crate::support::TestServer;
use quorate_outbound::mail::mock_smtp::MockSmtpServer;
use serde_json::json;

const INVITE: &str = "/users/nora?_action=invite";
const NEW_PASSWORD: &str = "a password of her own";

async fn setup() -> (TestServer, MockSmtpServer) {
    let (server, smtp) = (TestServer::for_journeys().await, MockSmtpServer::start().await);
    let nora = json!({"mail": "nora@example.com", "userpassword": "known to nobody"});
    assert_eq!(server.admin_send("PUT", "/users/nora", nora).await.status, 201);
    assert_eq!(server.admin_send("POST", INVITE, json!({})).await.status, 409, "there is no mail server yet");
    server.use_smtp(&smtp).await;
    assert_eq!(server.admin_send("POST", INVITE, json!({})).await.json["sentTo"], "nora@example.com");
    (server, smtp)
}

#[apply(async_test!)]
async fn an_invitation_sets_the_password_once_and_starts_no_session() {
    let (server, smtp) = setup().await;
    let (browser, link) = (Browser::new(&server), link_in(&smtp.message(1).await));
    let page = browser.open(&link).await;
    let page = browser.fill(&page, &[("IDToken1", NEW_PASSWORD), ("IDToken2", "mistyped")]).await;
    assert!(page.asks("IDToken2") && server.login_with_headers("", "nora", NEW_PASSWORD).await.status == 401);
    let done = browser.fill(&page, &[("IDToken1", NEW_PASSWORD), ("IDToken2", NEW_PASSWORD)]).await;
    assert!(!done.asks("IDToken1") && browser.user().is_none());

    browser.fill(&page, &[("IDToken1", "chosen by a thief"), ("IDToken2", "chosen by a thief")]).await;
    assert_eq!(server.login_with_headers("", "nora", NEW_PASSWORD).await.status, 200);
}

#[apply(async_test!)]
async fn an_invitation_ends_with_the_address_the_account_and_its_lifetime() {
    for change in [Some(json!({"mail": "other@example.com"})), Some(json!({"inetUserStatus": ["Inactive"]})), None] {
        let (server, smtp) = setup().await;
        let link = link_in(&smtp.message(1).await);
        assert!(Browser::new(&server).open(&link).await.asks("IDToken1"));
        match &change {
            Some(change) => assert_eq!(server.admin_send("PUT", "/users/nora", change.clone()).await.status, 200),
            None => server.advance_clock(72 * 3600 + 1).await,
        }
        assert!(!Browser::new(&server).open(&link).await.asks("IDToken1"), "{change:?}");
    }
}

#[apply(async_test!)]
async fn an_invitation_stays_ended_when_its_address_returns() {
    let (server, smtp) = setup().await;
    let link = link_in(&smtp.message(1).await);
    for address in ["other@example.com", "nora@example.com"] {
        assert_eq!(server.admin_send("PUT", "/users/nora", json!({"mail": address})).await.status, 200);
    }
    assert!(!Browser::new(&server).open(&link).await.asks("IDToken1"));

    assert_eq!(server.admin_send("POST", INVITE, json!({})).await.status, 200);
    assert!(Browser::new(&server).open(&link_in(&smtp.message(2).await)).await.asks("IDToken1"));
}

#[apply(async_test!)]
async fn a_test_message_reports_whether_the_mail_server_took_it() {
    let (server, smtp) = (TestServer::for_journeys().await, MockSmtpServer::start().await);
    server.use_smtp(&smtp).await;
    let send = async |to: &str| {
        server.admin_send("POST", "/realm-config/services/email?_action=test", json!({"to": to})).await.status
    };
    assert_eq!((send("no address").await, send(" ops@example.com ").await), (400, 200));
    assert!(smtp.message(1).await.text.contains("can send email"));
}

#[apply(async_test!)]
async fn the_login_page_links_to_the_journeys_that_are_switched_on() {
    let server = TestServer::for_journeys().await;
    server.registration().await;
    let login = format!("{LOGIN}?goto=%2Fam%2Faccount");
    assert!(!Browser::new(&server).open(&login).await.says("Registration"));
    let pages = json!({"registrationJourney": "Registration"});
    let saved = server.admin_send("PUT", "/realm-config/services/pages", pages).await;
    assert_eq!(saved.status, 201, "{}", saved.text);
    let page = Browser::new(&server).open(&login).await;
    page.assert_says("service=Registration");
    page.assert_says("goto=%2Fam%2Faccount");
}

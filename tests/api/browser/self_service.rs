//! The journeys of `deploy/journeys`, with a mail server on loopback.

use super::{Browser, LOGIN, Page, link_in};
use crate::support::{
    TestServer,
    journeys::{PASSWORD, named},
};
use quorate_commands::transfer::frodo;
use quorate_outbound::mail::mock_smtp::MockSmtpServer;
use quorate_raft::Kind;
use serde_json::{Value, json};

const JOURNEYS: &str = include_str!("../../../deploy/journeys/self-service.json");

async fn setup() -> (TestServer, MockSmtpServer) {
    let (server, smtp) = (TestServer::for_journeys().await, MockSmtpServer::start().await);
    server.use_smtp(&smtp).await;
    let journeys: Value = serde_json::from_str(JOURNEYS).expect("JSON");
    let read = frodo::read(journeys.as_object().expect("an object"), "/", &[]).expect("an export");
    assert_eq!(read.left, []);
    for item in read.items {
        let (kind, id) = match item.subtype {
            Some(subtype) => (Kind::Node, format!("{subtype}/{}", item.id)),
            None => (Kind::Tree, item.id),
        };
        server.put(kind, &id, &item.body.into()).await;
    }
    (server, smtp)
}

/// Follows the link in letter `n`, in a browser of its own.
async fn followed<'a>(server: &'a TestServer, smtp: &MockSmtpServer, n: usize) -> (Browser<'a>, Page) {
    let letter = smtp.message(n).await;
    let link = link_in(&letter);
    let browser = Browser::new(server);
    let page = browser.open(&link).await;
    page.assert_says("<h1>Continue in this browser?</h1>");
    let page = browser.fill(&page, &[]).await;
    (browser, page)
}

#[apply(async_test!)]
async fn an_account_begins_with_a_proved_address() {
    let (server, smtp) = setup().await;
    let register = async |name: &str| {
        let browser = Browser::new(&server);
        let page = browser.open(&format!("{LOGIN}?service=Registration")).await;
        page.assert_says("<h1>Create an account</h1>");
        let mail = format!("{name}@example.com");
        let filled = [
            ("IDToken1", name),
            ("IDToken2", "Nora"),
            ("IDToken3", "Lie"),
            ("IDToken4", &mail),
            ("IDToken5", PASSWORD),
        ];
        browser.fill(&page, &filled).await.assert_says("<h1>Check your mail</h1>");
    };
    register("nora").await;
    let users = || server.app.document(&quorate_raft::RealmPath::root(), Kind::User, "nora");
    assert!(users().is_none(), "nobody has followed the link yet");
    let (browser, done) = followed(&server, &smtp, 1).await;
    assert_eq!((browser.user().as_deref(), done.leads_to()), (Some("nora"), "/am/console"), "{}", done.shown());
    assert_eq!(server.profile("nora")["mail"], json!(["nora@example.com"]));
    let again = server.login_with_headers(&named("Example"), "nora", PASSWORD).await;
    assert_eq!(again.status, 200, "the password that was typed before the mail");
}

#[apply(async_test!)]
async fn who_owns_the_mailbox_gets_back_in() {
    let (server, smtp) = setup().await;
    server.store_user("demo", json!({"mail": ["demo@example.com"]})).await;
    let ask = async |service: &str, address: &str| {
        let browser = Browser::new(&server);
        let page = browser.open(&format!("{LOGIN}?service={service}")).await;
        browser.fill(&page, &[("IDToken1", address)]).await.assert_says("<h1>Check your mail</h1>");
    };
    ask("ForgottenUsername", "nobody@example.com").await;
    ask("ForgottenUsername", "demo@example.com").await;
    assert!(smtp.message(1).await.text.contains("<b>demo</b>"));
    let (browser, page) = followed(&server, &smtp, 1).await;
    browser.fill(&page, &[("IDToken1", PASSWORD)]).await;
    assert_eq!(browser.user().as_deref(), Some("demo"));

    ask("ForgottenPassword", "demo@example.com").await;
    let (phone, page) = followed(&server, &smtp, 2).await;
    page.assert_says("<h1>Set a new password</h1>");
    let page = phone.fill(&page, &[("IDToken1", "short")]).await;
    page.assert_says("<h1>Set a new password</h1>");
    page.assert_says("At least");
    let done = phone.fill(&page, &[("IDToken1", "a new password")]).await;
    assert_eq!(phone.user().as_deref(), Some("demo"), "{}", done.shown());
    assert_eq!(browser.user(), None, "whoever had the old password is out");
    assert_eq!(smtp.messages().len(), 2);
}

//! The mail servers are the tests' own, on loopback.

use crate::support::{
    TestServer,
    journeys::{PASSWORD, token, types},
};
use quorate_crypto::encrypted_attribute::EncryptedAttribute;
use quorate_outbound::mail::mock_smtp::{MockSmtpServer, TlsMode};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::{Value, json};

/// Stores the tree `Code`: name, password, code by mail.
async fn code_tree(server: &TestServer, port: u16, more: Value) {
    let mut sender = json!({"hostName": "127.0.0.1", "hostPort": port, "sslOption": "NON_SSL",
        "fromEmailAddress": "us@example.com", "emailSubject": {"en": "Your code"},
        "emailContent": {"en": "It is {{OTP}}."}});
    sender.as_object_mut().expect("an object").extend(more.as_object().cloned().expect("an object"));
    server
        .tree(
            "Code",
            &[
                ("name", "UsernameCollectorNode", json!({}), &[("outcome", "password")]),
                ("password", "PasswordCollectorNode", json!({}), &[("outcome", "decide")]),
                ("decide", "DataStoreDecisionNode", json!({}), &[("true", "make"), ("false", "FAILURE")]),
                ("make", "OneTimePasswordGeneratorNode", json!({}), &[("outcome", "send")]),
                ("send", "OneTimePasswordSmtpSenderNode", sender, &[("outcome", "ask")]),
                (
                    "ask",
                    "OneTimePasswordCollectorDecisionNode",
                    json!({}),
                    &[("true", "SUCCESS"), ("false", "FAILURE")],
                ),
            ],
        )
        .await;
}

async fn sent(server: &TestServer) -> crate::support::Response {
    let step = server.start_journey("Code").await;
    let step = server.submit(&step, &["demo".into()]).await;
    server.submit(&step, &[PASSWORD.into()]).await
}

#[apply(async_test!)]
async fn one_time_passwords_come_by_mail() {
    let (server, smtp) = (TestServer::for_journeys().await, MockSmtpServer::start().await);
    server.store_user("demo", json!({"mail": ["demo@example.com"]})).await;
    let id = "OneTimePasswordSmtpSenderNode/Code-send";
    let key = DocumentKey::new(&RealmPath::root(), Kind::Node, id);
    let password =
        EncryptedAttribute { key: &key, attribute: "password" }.encrypt(server.app.keys(), "secret").expect("seals");
    code_tree(&server, smtp.port, json!({"username": "us", "password-encrypted": password})).await;
    let step = sent(&server).await;
    assert_eq!(types(&step), ["PasswordCallback"], "{}", step.text);
    let letter = smtp.message(1).await;
    assert_eq!((letter.to, &*letter.login), (vec!["TO:<demo@example.com>".to_owned()], "\0us\0secret"));
    let code: String = letter.text.chars().filter(char::is_ascii_digit).collect();
    assert_eq!((code.len(), letter.text), (8, format!("It is {code}.")));
    token(&server.submit(&step, &[code.into()]).await);
}

#[apply(async_test!)]
async fn a_code_that_is_not_delivered_ends_the_journey() {
    let server = TestServer::for_journeys().await;
    let smtp = MockSmtpServer::with(TlsMode::Plain, vec![("RCPT", Some("550 no"))]).await;
    code_tree(&server, smtp.port, json!({})).await;
    assert_eq!(sent(&server).await.error(), (401, "Login failure"), "no address");
    assert_eq!(smtp.connections(), 0);
    server.store_user("demo", json!({"mail": ["demo@example.com"]})).await;
    assert_eq!(sent(&server).await.error(), (401, "Login failure"), "refused");
    assert_eq!((smtp.connections(), smtp.messages().len()), (1, 0));
    assert_eq!(types(&sent(&server).await), ["PasswordCallback"]);
}

#[apply(async_test!)]
async fn notices_tell_whether_they_are_on_their_way() {
    let (server, smtp) = (TestServer::for_journeys().await, MockSmtpServer::start().await);
    server
        .tree(
            "Notice",
            &[
                ("name", "UsernameCollectorNode", json!({}), &[("outcome", "mail")]),
                ("mail", "EmailTemplateNode", json!({}), &[("EMAIL_SENT", "sent"), ("EMAIL_NOT_SENT", "not")]),
                (
                    "sent",
                    "MessageNode",
                    json!({"message": {"en": "sent"}}),
                    &[("true", "FAILURE"), ("false", "FAILURE")],
                ),
                (
                    "not",
                    "MessageNode",
                    json!({"message": {"en": "not sent"}}),
                    &[("true", "FAILURE"), ("false", "FAILURE")],
                ),
            ],
        )
        .await;
    let told = async |name: &str| {
        let step = server.start_journey("Notice").await;
        let step = server.submit(&step, &[name.into()]).await;
        step.json["callbacks"][0]["output"][0]["value"].as_str().expect("a message").to_owned()
    };
    server.store_user("demo", json!({"mail": ["demo@example.com"]})).await;
    server.store_user("silent", json!({})).await;
    assert_eq!(told("demo").await, "not sent", "there is no mail server");
    server.use_smtp(&smtp).await;
    for (name, expected) in [("demo", "sent"), ("silent", "not sent"), ("nobody", "not sent")] {
        assert_eq!(told(name).await, expected, "{name}");
    }
    let letter = smtp.message(1).await;
    assert!(letter.head.contains("Subject: Your account is ready") && letter.text.contains("<b>demo</b>"));
}

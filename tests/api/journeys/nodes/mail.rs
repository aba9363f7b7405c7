//! The mail servers are the tests' own, on loopback.

use crate::support::journeys::{Am, PASSWORD, token, types};
use quorate_app::app::mail::mock_smtp::{Offers, PostOffice};
use quorate_crypto::encrypted_attribute::EncryptedAttribute;
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::{Value, json};

/// Stores the tree `Code`: name, password, code by mail.
async fn code_tree(am: &Am, port: u16, more: Value) {
    let mut sender = json!({"hostName": "127.0.0.1", "hostPort": port, "sslOption": "NON_SSL",
        "fromEmailAddress": "us@example.com", "emailSubject": {"en": "Your code"},
        "emailContent": {"en": "It is {{OTP}}."}});
    sender.as_object_mut().expect("an object").extend(more.as_object().cloned().expect("an object"));
    am.tree(
        "Code",
        &[
            ("name", "UsernameCollectorNode", json!({}), &[("outcome", "password")]),
            ("password", "PasswordCollectorNode", json!({}), &[("outcome", "decide")]),
            ("decide", "DataStoreDecisionNode", json!({}), &[("true", "make"), ("false", "FAILURE")]),
            ("make", "OneTimePasswordGeneratorNode", json!({}), &[("outcome", "send")]),
            ("send", "OneTimePasswordSmtpSenderNode", sender, &[("outcome", "ask")]),
            ("ask", "OneTimePasswordCollectorDecisionNode", json!({}), &[("true", "SUCCESS"), ("false", "FAILURE")]),
        ],
    )
    .await;
}

async fn sent(am: &Am) -> crate::support::rest::Reply {
    let step = am.start("Code").await;
    let step = am.answer(&step, &["demo".into()]).await;
    am.answer(&step, &[PASSWORD.into()]).await
}

#[actix_web::test]
async fn one_time_passwords_come_by_mail() {
    let (am, office) = (Am::new().await, PostOffice::open().await);
    am.user("demo", json!({"mail": ["demo@example.com"]})).await;
    let id = "OneTimePasswordSmtpSenderNode/Code-send";
    let key = DocumentKey::new(&RealmPath::root(), Kind::Node, id);
    let password =
        EncryptedAttribute { key: &key, attribute: "password" }.encrypt(am.rig.app.keys(), "secret").expect("seals");
    code_tree(&am, office.port, json!({"username": "us", "password-encrypted": password})).await;
    let step = sent(&am).await;
    assert_eq!(types(&step), ["PasswordCallback"], "{}", step.text);
    let letter = office.letter(1).await;
    assert_eq!((letter.to, &*letter.login), (vec!["TO:<demo@example.com>".to_owned()], "\0us\0secret"));
    let code: String = letter.text.chars().filter(char::is_ascii_digit).collect();
    assert_eq!((code.len(), letter.text), (8, format!("It is {code}.")));
    token(&am.answer(&step, &[code.into()]).await);
}

#[actix_web::test]
async fn a_code_that_is_not_delivered_ends_the_journey() {
    let am = Am::new().await;
    let office = PostOffice::with(Offers::Nothing, vec![("RCPT", Some("550 no"))]).await;
    code_tree(&am, office.port, json!({})).await;
    assert_eq!(sent(&am).await.error(), (401, "Login failure"), "no address");
    assert_eq!(office.visits(), 0);
    am.user("demo", json!({"mail": ["demo@example.com"]})).await;
    assert_eq!(sent(&am).await.error(), (401, "Login failure"), "refused");
    assert_eq!((office.visits(), office.letters().len()), (1, 0));
    assert_eq!(types(&sent(&am).await), ["PasswordCallback"]);
}

#[actix_web::test]
async fn notices_tell_whether_they_are_on_their_way() {
    let (am, office) = (Am::new().await, PostOffice::open().await);
    am.tree(
        "Notice",
        &[
            ("name", "UsernameCollectorNode", json!({}), &[("outcome", "mail")]),
            ("mail", "EmailTemplateNode", json!({}), &[("EMAIL_SENT", "sent"), ("EMAIL_NOT_SENT", "not")]),
            ("sent", "MessageNode", json!({"message": {"en": "sent"}}), &[("true", "FAILURE"), ("false", "FAILURE")]),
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
        let step = am.start("Notice").await;
        let step = am.answer(&step, &[name.into()]).await;
        step.json["callbacks"][0]["output"][0]["value"].as_str().expect("a message").to_owned()
    };
    am.user("demo", json!({"mail": ["demo@example.com"]})).await;
    am.user("silent", json!({})).await;
    assert_eq!(told("demo").await, "not sent", "there is no mail server");
    am.mails_through(&office).await;
    for (name, expected) in [("demo", "sent"), ("silent", "not sent"), ("nobody", "not sent")] {
        assert_eq!(told(name).await, expected, "{name}");
    }
    let letter = office.letter(1).await;
    assert!(letter.head.contains("Subject: Your account is ready") && letter.text.contains("<b>demo</b>"));
}

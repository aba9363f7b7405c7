//! Journeys with a link in a mail. The mail server is the test's own, on loopback.

use crate::support::{
    Response, TestServer,
    journeys::{PASSWORD, named, token, types},
};
use futures_util::future::join_all;
use quorate_app::testing::lookup_session;
use quorate_authn::{
    journey::{nodes::mail::SUSPENDED, suspended::key},
    mail::limits::Kind,
};
use quorate_crypto::{
    jose::jwe::direct::decrypt,
    secrets::{HandleKind, Presented},
};
use quorate_outbound::mail::mock_smtp::{MockSmtpServer, ReceivedMail};
use serde_json::{Value, json};
use std::sync::atomic::Ordering;

/// Returns the id in the link of a mail.
fn id(letter: &ReceivedMail) -> String {
    let (_, link) = letter.text.split_once("/am/UI/Login?realm=%2F&#38;suspendedId=").expect("a link");
    link.split('"').next().expect("an id").to_owned()
}

/// Deployment whose user `demo` has an address, and the tree `Reset`: name, mail, password.
async fn setup(config: Value) -> (TestServer, MockSmtpServer) {
    let (server, smtp) = (TestServer::for_journeys().await, MockSmtpServer::start().await);
    server.use_smtp(&smtp).await;
    server.store_user("demo", json!({"mail": ["demo@example.com"]})).await;
    let mut suspend = json!({"objectLookup": true, "emailTemplateName": "resetPassword"});
    suspend.as_object_mut().expect("an object").extend(config.as_object().cloned().expect("an object"));
    server
        .tree(
            "Reset",
            &[
                ("name", "UsernameCollectorNode", json!({}), &[("outcome", "mail")]),
                ("mail", "EmailSuspendNode", suspend, &[("outcome", "password")]),
                ("password", "PasswordCollectorNode", json!({}), &[("outcome", "decide")]),
                ("decide", "DataStoreDecisionNode", json!({}), &[("true", "SUCCESS"), ("false", "FAILURE")]),
            ],
        )
        .await;
    (server, smtp)
}

/// Starts the journey for this name.
async fn ask(server: &TestServer, name: &str) -> Response {
    let step = server.start_journey("Reset").await;
    server.submit(&step, &[name.into()]).await
}

async fn follow(server: &TestServer, id: &str) -> Response {
    server.authenticate(&format!("?suspendedId={id}")).send().await
}

#[track_caller]
fn assert_over(reply: &Response) {
    assert_eq!((reply.status, &reply.json["detail"]["errorCode"]), (401, &json!("110")), "{}", reply.text);
}

#[apply(async_test!)]
async fn a_journey_goes_on_from_its_link_once() {
    let (server, smtp) = setup(json!({})).await;
    let waiting = ask(&server, "demo").await;
    let callback = json!({"type": "SuspendedTextOutputCallback",
        "output": [{"name": "message", "value": SUSPENDED}, {"name": "messageType", "value": "0"}]});
    assert_eq!((waiting.status, &waiting.json), (200, &json!({"callbacks": [callback]})));
    let letter = smtp.message(1).await;
    assert_eq!(letter.to, ["TO:<demo@example.com>"]);
    assert!(letter.head.contains("Subject: Reset your password"), "{}", letter.head);
    let id = id(&letter);
    // Of many who follow the link at once, one goes on.
    let all = join_all((0..4).map(|_| follow(&server, &id))).await;
    let (ahead, others): (Vec<_>, Vec<_>) = all.into_iter().partition(|reply| reply.status == 200);
    others.iter().for_each(assert_over);
    let [step] = &ahead[..] else { panic!("{} went on", ahead.len()) };
    assert_eq!(types(step), ["PasswordCallback"]);
    assert_over(&follow(&server, &id).await);
    token(&server.submit(step, &[PASSWORD.into()]).await);
}

#[apply(async_test!)]
async fn nobody_learns_who_has_an_account() {
    let (server, smtp) = setup(json!({})).await;
    server.store_user("silent", json!({})).await;
    server.store_user("odd", json!({"mail": ["no address"]})).await;
    let known = ask(&server, "demo").await;
    for name in ["nobody", "silent", "odd", "demo@example.com"] {
        assert_eq!((ask(&server, name).await.text, known.status), (known.text.clone(), 200), "{name}");
    }
    // After a few mails, there are no more, and the answer stays the same.
    for _ in 1..Kind::Link.hourly_limit() + 3 {
        assert_eq!(ask(&server, "demo").await.text, known.text);
    }
    server.app.mailer().settle(std::time::Duration::from_secs(5)).await;
    assert_eq!(smtp.messages().len(), Kind::Link.hourly_limit() as usize);
}

#[apply(async_test!)]
async fn links_expire() {
    for (config, minutes) in [(json!({}), 7), (json!({"suspendDuration": 90}), 90)] {
        let (server, smtp) = setup(config).await;
        let trees = json!({"suspendedAuthenticationTimeout": 7, "authenticationSessionsMaxDuration": 3});
        server.authentication_settings(json!({"trees": trees})).await;
        let forward = async |minutes: u64| {
            server.consensus.clock_offset_ms.store(minutes * 60_000, Ordering::Relaxed);
            server.app.tick().await.expect("decided");
        };
        ask(&server, "demo").await;
        ask(&server, "demo").await;
        smtp.message(2).await;
        forward(minutes - 1).await;
        // The time of the journey begins anew.
        let step = follow(&server, &id(&smtp.message(1).await)).await;
        assert_eq!(types(&step), ["PasswordCallback"], "{}", step.text);
        forward(minutes + 1).await;
        token(&server.submit(&step, &[PASSWORD.into()]).await);
        assert_over(&follow(&server, &id(&smtp.message(2).await)).await);
        forward(minutes + 3).await;
        assert!(server.app.views().journeys.is_empty(), "nothing is left");
    }
}

#[apply(async_test!)]
async fn only_the_link_leads_to_the_state() {
    let (server, smtp) = setup(json!({})).await;
    server.create_realm("alpha").await;
    ask(&server, "demo").await;
    let id = id(&smtp.message(1).await);
    let hash = Presented::parse(HandleKind::Journey, &id).expect("an id").hash;
    let stored = server.app.views().suspended_journey(&hash).expect("waits");
    let text = String::from_utf8_lossy(&stored.state);
    assert!(!text.contains(&id) && decrypt(&key(&server.app, &"/alpha".into(), &id).expect("a key"), &text).is_none());
    assert_over(&server.authenticate_in("/realms/root/realms/alpha", &format!("?suspendedId={id}")).send().await);
    for other in ["x", "", &"A".repeat(28), &"A".repeat(10_000)] {
        assert_over(&follow(&server, other).await);
    }
    assert_eq!(types(&follow(&server, &id).await), ["PasswordCallback"], "none of that has used it up");
}

/// The link may be opened by somebody else than who has started the journey.
#[apply(async_test!)]
async fn the_session_that_started_a_journey_stays_behind() {
    let (server, smtp) = setup(json!({})).await;
    server.store_user("other", json!({})).await;
    let other = server.login_with_headers(&named("Example"), "other", PASSWORD).await;
    let step = server.authenticate(&named("Reset")).session(&token(&other)).send().await;
    server.submit(&step, &["demo".into()]).await;
    let step = follow(&server, &id(&smtp.message(1).await)).await;
    token(&server.submit(&step, &[PASSWORD.into()]).await);
    assert!(lookup_session(&server.app, &token(&other)).is_some(), "it goes on");
}

#[apply(async_test!)]
async fn without_a_mail_server_it_fails_for_everybody() {
    let (server, _) = setup(json!({})).await;
    server.put(quorate_raft::Kind::Service, "email", &json!({"from": "us@example.com"})).await;
    for name in ["demo", "nobody"] {
        assert_eq!(ask(&server, name).await.error(), (401, "Login failure"), "{name}");
    }
}

/// Registration: the address is what somebody typed, and no account has it.
#[apply(async_test!)]
async fn collected_addresses_get_links_too() {
    let (server, smtp) = setup(json!({})).await;
    let typed = json!({"mail": "new@example.com", "givenName": "Buy <b>now</b>"});
    server
        .tree(
            "Register",
            &[
                ("state", "SetStateNode", json!({"attributes": {"objectAttributes": typed}}), &[("outcome", "mail")]),
                ("mail", "EmailSuspendNode", json!({}), &[("outcome", "FAILURE")]),
            ],
        )
        .await;
    let waiting = server.start_journey("Register").await;
    assert_eq!(types(&waiting), ["SuspendedTextOutputCallback"], "{}", waiting.text);
    let letter = smtp.message(1).await;
    assert_eq!(letter.to, ["TO:<new@example.com>"]);
    assert!(!letter.text.contains("Buy "), "strangers do not write our mails: {}", letter.text);
}

/// AM's journey for forgotten passwords. The link proves who owns one mailbox, so it leads to this user's password only.
#[apply(async_test!)]
async fn forgotten_passwords_are_replaced() {
    let (server, smtp) = setup(json!({})).await;
    server.store_user("victim", json!({"mail": ["victim@example.com"]})).await;
    let collect = |name: &str| json!({"attributesToCollect": [name], "identityAttribute": "mail", "required": true});
    let mail = json!({"emailTemplateName": "resetPassword", "objectLookup": true, "identityAttribute": "mail"});
    server
        .tree(
            "Forgotten",
            &[
                ("who", "AttributeCollectorNode", collect("mail"), &[("outcome", "find")]),
                (
                    "find",
                    "IdentifyExistingUserNode",
                    json!({"identifier": "userName", "identityAttribute": "mail"}),
                    &[("true", "mail"), ("false", "mail")],
                ),
                ("mail", "EmailSuspendNode", mail, &[("outcome", "again")]),
                // Not part of AM's: whoever follows the link may be asked for anything.
                ("again", "AttributeCollectorNode", collect("mail"), &[("outcome", "new")]),
                ("new", "ValidatedPasswordNode", json!({}), &[("outcome", "patch")]),
                (
                    "patch",
                    "PatchObjectNode",
                    json!({"identityAttribute": "mail", "ignoredFields": ["mail"]}),
                    &[("PATCHED", "SUCCESS"), ("FAILURE", "FAILURE")],
                ),
            ],
        )
        .await;
    let ask = async |address: &str| {
        let step = server.start_journey("Forgotten").await;
        server.submit(&step, &[address.into(), false.into()]).await
    };
    let waiting = ask("Demo@example.com").await;
    assert_eq!(types(&waiting), ["SuspendedTextOutputCallback"], "{}", waiting.text);
    assert_eq!(ask("nobody@example.com").await.text, waiting.text);
    let step = follow(&server, &id(&smtp.message(1).await)).await;
    let step = server.submit(&step, &["victim@example.com".into(), false.into()]).await;
    let reply = server.submit(&step, &["a new password".into()]).await;
    assert_eq!(lookup_session(&server.app, &token(&reply)).expect("a session").name(), "demo");
    assert_eq!(server.login_with_headers(&named("Example"), "demo", "a new password").await.status, 200);
    assert_eq!(server.login_with_headers(&named("Example"), "victim", PASSWORD).await.status, 200, "as before");
    server.app.mailer().settle(std::time::Duration::from_secs(5)).await;
    assert_eq!(smtp.messages().len(), 1);
}

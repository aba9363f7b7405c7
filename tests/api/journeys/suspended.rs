//! Journeys with a link in a mail. The mail server is the test's own, on loopback.

use crate::support::{
    journeys::{Am, PASSWORD, named, token, types},
    rest::Reply,
};
use futures_util::future::join_all;
use quorate_app::app::mail::mock_smtp::{Arrived, PostOffice};
use quorate_authn::{
    journey::{nodes::mail::SUSPENDED, suspended::key},
    mail::limits::Kind,
};
use quorate_crypto::{
    jose::jwe::direct::decrypt,
    secrets::{HandleKind, Presented},
};
use quorate_raft::Command;
use serde_json::{Value, json};
use std::sync::atomic::Ordering;

/// Returns the id in the link of a mail.
fn id(letter: &Arrived) -> String {
    let (_, link) = letter.text.split_once("/am/UI/Login?realm=%2F&#38;suspendedId=").expect("a link");
    link.split('"').next().expect("an id").to_owned()
}

/// Deployment whose user `demo` has an address, and the tree `Reset`: name, mail, password.
async fn am(config: Value) -> (Am, PostOffice) {
    let (am, office) = (Am::new().await, PostOffice::open().await);
    am.mails_through(&office).await;
    am.user("demo", json!({"mail": ["demo@example.com"]})).await;
    let mut suspend = json!({"objectLookup": true, "emailTemplateName": "resetPassword"});
    suspend.as_object_mut().expect("an object").extend(config.as_object().cloned().expect("an object"));
    am.tree(
        "Reset",
        &[
            ("name", "UsernameCollectorNode", json!({}), &[("outcome", "mail")]),
            ("mail", "EmailSuspendNode", suspend, &[("outcome", "password")]),
            ("password", "PasswordCollectorNode", json!({}), &[("outcome", "decide")]),
            ("decide", "DataStoreDecisionNode", json!({}), &[("true", "SUCCESS"), ("false", "FAILURE")]),
        ],
    )
    .await;
    (am, office)
}

/// Starts the journey for this name.
async fn ask(am: &Am, name: &str) -> Reply {
    let step = am.start("Reset").await;
    am.answer(&step, &[name.into()]).await
}

async fn follow(am: &Am, id: &str) -> Reply {
    am.ask(&format!("?suspendedId={id}")).go().await
}

#[track_caller]
fn assert_over(reply: &Reply) {
    assert_eq!((reply.status, &reply.json["detail"]["errorCode"]), (401, &json!("110")), "{}", reply.text);
}

#[actix_web::test]
async fn a_journey_goes_on_from_its_link_once() {
    let (am, office) = am(json!({})).await;
    let waiting = ask(&am, "demo").await;
    let callback = json!({"type": "SuspendedTextOutputCallback",
        "output": [{"name": "message", "value": SUSPENDED}, {"name": "messageType", "value": "0"}]});
    assert_eq!((waiting.status, &waiting.json), (200, &json!({"callbacks": [callback]})));
    let letter = office.letter(1).await;
    assert_eq!(letter.to, ["TO:<demo@example.com>"]);
    assert!(letter.head.contains("Subject: Reset your password"), "{}", letter.head);
    let id = id(&letter);
    // Of many who follow the link at once, one goes on.
    let all = join_all((0..4).map(|_| follow(&am, &id))).await;
    let (ahead, others): (Vec<_>, Vec<_>) = all.into_iter().partition(|reply| reply.status == 200);
    others.iter().for_each(assert_over);
    let [step] = &ahead[..] else { panic!("{} went on", ahead.len()) };
    assert_eq!(types(step), ["PasswordCallback"]);
    assert_over(&follow(&am, &id).await);
    token(&am.answer(step, &[PASSWORD.into()]).await);
}

#[actix_web::test]
async fn nobody_learns_who_has_an_account() {
    let (am, office) = am(json!({})).await;
    am.user("silent", json!({})).await;
    am.user("odd", json!({"mail": ["no address"]})).await;
    let known = ask(&am, "demo").await;
    for name in ["nobody", "silent", "odd", "demo@example.com"] {
        assert_eq!((ask(&am, name).await.text, known.status), (known.text.clone(), 200), "{name}");
    }
    // After a few mails, there are no more, and the answer stays the same.
    for _ in 1..Kind::Link.most() + 3 {
        assert_eq!(ask(&am, "demo").await.text, known.text);
    }
    am.rig.app.mailer().settle(std::time::Duration::from_secs(5)).await;
    assert_eq!(office.letters().len(), Kind::Link.most() as usize);
}

#[actix_web::test]
async fn links_expire() {
    for (config, minutes) in [(json!({}), 7), (json!({"suspendDuration": 90}), 90)] {
        let (am, office) = am(config).await;
        let trees = json!({"suspendedAuthenticationTimeout": 7, "authenticationSessionsMaxDuration": 3});
        am.settings(json!({"trees": trees})).await;
        let forward = async |minutes: u64| {
            am.rig.alone.later.store(minutes * 60_000, Ordering::Relaxed);
            am.rig.app.propose(Command::Tick).await.expect("decided");
        };
        ask(&am, "demo").await;
        ask(&am, "demo").await;
        office.letter(2).await;
        forward(minutes - 1).await;
        // The time of the journey begins anew.
        let step = follow(&am, &id(&office.letter(1).await)).await;
        assert_eq!(types(&step), ["PasswordCallback"], "{}", step.text);
        forward(minutes + 1).await;
        token(&am.answer(&step, &[PASSWORD.into()]).await);
        assert_over(&follow(&am, &id(&office.letter(2).await)).await);
        forward(minutes + 3).await;
        assert!(am.rig.app.views().journeys.is_empty(), "nothing is left");
    }
}

#[actix_web::test]
async fn only_the_link_leads_to_the_state() {
    let (am, office) = am(json!({})).await;
    am.rig.realm("alpha").await;
    ask(&am, "demo").await;
    let id = id(&office.letter(1).await);
    let hash = Presented::parse(HandleKind::Journey, &id).expect("an id").hash;
    let stored = am.rig.app.views().suspended_journey(&hash).expect("waits");
    let text = String::from_utf8_lossy(&stored.state);
    assert!(!text.contains(&id) && decrypt(&key(&am.rig.app, &"/alpha".into(), &id).expect("a key"), &text).is_none());
    assert_over(&am.at("/realms/root/realms/alpha", &format!("?suspendedId={id}")).go().await);
    for other in ["x", "", &"A".repeat(28), &"A".repeat(10_000)] {
        assert_over(&follow(&am, other).await);
    }
    assert_eq!(types(&follow(&am, &id).await), ["PasswordCallback"], "none of that has used it up");
}

/// The link may be opened by somebody else than who has started the journey.
#[actix_web::test]
async fn the_session_that_started_a_journey_stays_behind() {
    let (am, office) = am(json!({})).await;
    am.user("other", json!({})).await;
    let other = am.headers(&named("Example"), "other", PASSWORD).await;
    let step = am.ask(&named("Reset")).session(&token(&other)).go().await;
    am.answer(&step, &["demo".into()]).await;
    let step = follow(&am, &id(&office.letter(1).await)).await;
    token(&am.answer(&step, &[PASSWORD.into()]).await);
    assert!(quorate_app::identity::caller::session(&am.rig.app, &token(&other)).is_some(), "it goes on");
}

#[actix_web::test]
async fn without_a_mail_server_it_fails_for_everybody() {
    let (am, _) = am(json!({})).await;
    am.put(quorate_raft::Kind::Service, "email", &json!({"from": "us@example.com"})).await;
    for name in ["demo", "nobody"] {
        assert_eq!(ask(&am, name).await.error(), (401, "Login failure"), "{name}");
    }
}

/// Registration: the address is what somebody typed, and no account has it.
#[actix_web::test]
async fn collected_addresses_get_links_too() {
    let (am, office) = am(json!({})).await;
    let typed = json!({"mail": "new@example.com", "givenName": "Buy <b>now</b>"});
    am.tree(
        "Register",
        &[
            ("state", "SetStateNode", json!({"attributes": {"objectAttributes": typed}}), &[("outcome", "mail")]),
            ("mail", "EmailSuspendNode", json!({}), &[("outcome", "FAILURE")]),
        ],
    )
    .await;
    let waiting = am.start("Register").await;
    assert_eq!(types(&waiting), ["SuspendedTextOutputCallback"], "{}", waiting.text);
    let letter = office.letter(1).await;
    assert_eq!(letter.to, ["TO:<new@example.com>"]);
    assert!(!letter.text.contains("Buy "), "strangers do not write our mails: {}", letter.text);
}

/// AM's journey for forgotten passwords. The link proves who owns one mailbox, so it leads to this user's password only.
#[actix_web::test]
async fn forgotten_passwords_are_replaced() {
    let (am, office) = am(json!({})).await;
    am.user("victim", json!({"mail": ["victim@example.com"]})).await;
    let collect = |name: &str| json!({"attributesToCollect": [name], "identityAttribute": "mail", "required": true});
    let mail = json!({"emailTemplateName": "resetPassword", "objectLookup": true, "identityAttribute": "mail"});
    am.tree(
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
        let step = am.start("Forgotten").await;
        am.answer(&step, &[address.into(), false.into()]).await
    };
    let waiting = ask("Demo@example.com").await;
    assert_eq!(types(&waiting), ["SuspendedTextOutputCallback"], "{}", waiting.text);
    assert_eq!(ask("nobody@example.com").await.text, waiting.text);
    let step = follow(&am, &id(&office.letter(1).await)).await;
    let step = am.answer(&step, &["victim@example.com".into(), false.into()]).await;
    let reply = am.answer(&step, &["a new password".into()]).await;
    assert_eq!(quorate_app::identity::caller::session(&am.rig.app, &token(&reply)).expect("a session").name(), "demo");
    assert_eq!(am.headers(&named("Example"), "demo", "a new password").await.status, 200);
    assert_eq!(am.headers(&named("Example"), "victim", PASSWORD).await.status, 200, "as before");
    am.rig.app.mailer().settle(std::time::Duration::from_secs(5)).await;
    assert_eq!(office.letters().len(), 1);
}

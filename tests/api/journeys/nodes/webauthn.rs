use crate::support::{
    Response, TestServer,
    journeys::{PASSWORD, Plan, filled_in, token, types},
};
use base64::{
    Engine,
    engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD},
};
use quorate_authn::profile::WEBAUTHN_DEVICES;
use quorate_crypto::webauthn::testing::{Authenticator, Key, Manufacturer};
use quorate_raft::{Kind, RealmPath};
use serde_json::{Value, json};

const HOME: &str = "https://am.example.com:8443";
const REGISTRATION: &str = "WebAuthnRegistrationNode";
const AUTHENTICATION: &str = "WebAuthnAuthenticationNode";

/// All outcomes of both nodes.
const OUTCOMES: [&str; 8] = [
    "unsupported",
    "noDevice",
    "success",
    "failure",
    "error",
    "recoveryCode",
    "exceedDeviceLimit",
    "successSignCountMismatch",
];

/// Stores the tree `Key` with a name and this node. Each outcome leads to a question that names it, and then to success.
async fn tree(server: &TestServer, node_type: &str, config: Value) {
    let ends: Vec<_> = OUTCOMES.map(|outcome| [(outcome, "SUCCESS")]).to_vec();
    let connections = OUTCOMES.map(|outcome| (outcome, outcome));
    let mut plan: Vec<Plan<'_>> = vec![
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "key")]),
        ("key", node_type, config, &connections),
    ];
    for (outcome, ends) in OUTCOMES.into_iter().zip(&ends) {
        plan.push((outcome, "ChoiceCollectorNode", json!({"choices": [outcome], "prompt": outcome}), ends));
    }
    server.tree("Key", &plan).await;
}

/// Runs a node for `demo`.
async fn start(server: &TestServer, node_type: &str, config: Value) -> Response {
    tree(server, node_type, config).await;
    let step = server.start_journey("Key").await;
    server.submit(&step, &[json!("demo")]).await
}

/// Returns the outcome that a question names.
fn outcome(reply: &Response) -> &str {
    reply.json["callbacks"][0]["output"][0]["value"].as_str().unwrap_or_else(|| panic!("{}", reply.text))
}

/// Returns the question in a step whose callbacks are data.
fn question(step: &Response) -> &Value {
    assert_eq!(types(step)[..2], ["MetadataCallback", "HiddenValueCallback"], "{}", step.text);
    &step.json["callbacks"][0]["output"][0]["value"]
}

fn challenge(step: &Response) -> Vec<u8> {
    let challenge = question(step)["challenge"].as_str().expect("a challenge");
    STANDARD.decode(challenge).expect("base64")
}

fn numbers(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| byte.cast_signed().to_string()).collect::<Vec<_>>().join(",")
}

fn authenticator() -> Authenticator {
    Authenticator::new(Key::curve(), "am.example.com", HOME)
}

/// Returns the answer to a registration, as AM's clients write it.
fn created(authenticator: &Authenticator, challenge: &[u8]) -> String {
    attested(authenticator, challenge, "none")
}

fn attested(authenticator: &Authenticator, challenge: &[u8], format: &str) -> String {
    let (client_data, object) = authenticator.create(challenge, format);
    format!("{client_data}::{}::{}", numbers(&object), URL_SAFE_NO_PAD.encode(&authenticator.id))
}

/// Returns the answer to an authentication, without a user handle.
fn signed(authenticator: &Authenticator, challenge: &[u8]) -> String {
    let (client_data, data, signature) = authenticator.get(challenge);
    let id = URL_SAFE_NO_PAD.encode(&authenticator.id);
    format!("{client_data}::{}::{}::{id}", numbers(&data), numbers(&signature))
}

/// Registers the credential for `demo`.
async fn register(server: &TestServer, authenticator: &Authenticator) {
    let step = start(server, REGISTRATION, json!({"asScript": false})).await;
    let done = server.submit(&step, &[created(authenticator, &challenge(&step)).into()]).await;
    assert_eq!(outcome(&done), "success");
}

/// Signs with `config`, and returns the outcome.
async fn sign(server: &TestServer, authenticator: &Authenticator, config: Value) -> String {
    let step = start(server, AUTHENTICATION, config).await;
    outcome(&server.submit(&step, &[signed(authenticator, &challenge(&step)).into()]).await).to_owned()
}

#[apply(async_test!)]
async fn a_passkey_is_registered_and_signs_in() {
    let server = TestServer::for_journeys().await;
    let mut authenticator = authenticator();
    let step = start(&server, REGISTRATION, json!({"asScript": false, "requiresResidentKey": true})).await;
    let asked = question(&step);
    for (name, value) in [
        ("_type", json!("WebAuthn")),
        ("_action", json!("webauthn_registration")),
        ("timeout", json!("60000")),
        ("userId", json!("ZGVtbw")),
        ("userName", json!("demo")),
        ("displayName", json!("demo")),
        ("relyingPartyName", json!("am.example.com")),
        ("relyingPartyId", json!("id: \"am.example.com\",")),
        ("_relyingPartyId", json!("am.example.com")),
        ("attestationPreference", json!("none")),
        ("_pubKeyCredParams", json!([{"type": "public-key", "alg": -7}, {"type": "public-key", "alg": -257}])),
        ("_excludeCredentials", json!([])),
        ("excludeCredentials", json!("")),
        ("extensions", json!({})),
        ("supportsJsonResponse", json!(true)),
        (
            "_authenticatorSelection",
            json!({"userVerification": "preferred", "residentKey": "required", "requireResidentKey": true}),
        ),
    ] {
        assert_eq!(asked[name], value, "{name}");
    }
    let text = created(&authenticator, &challenge(&step)) + "::Laptop";
    let wrapped = json!({"authenticatorAttachment": "platform", "legacyData": text}).to_string();
    assert_eq!(outcome(&server.submit(&step, &[wrapped.into()]).await), "success");
    let device = server.profile("demo")[WEBAUTHN_DEVICES][0].clone();
    assert_eq!((&device["deviceName"], &device["credentialId"]), (&json!("Laptop"), &json!("Y3JlZGVudGlhbA")));

    authenticator.counter = 5;
    let step = start(&server, AUTHENTICATION, json!({"asScript": false})).await;
    let asked = question(&step);
    let credential: Vec<i8> = authenticator.id.iter().map(|byte| byte.cast_signed()).collect();
    assert_eq!(asked["_allowCredentials"], json!([{"type": "public-key", "id": credential}]));
    assert_eq!(
        (&asked["_action"], &asked["userVerification"]),
        (&json!("webauthn_authentication"), &json!("preferred"))
    );
    let step = server.submit(&step, &[signed(&authenticator, &challenge(&step)).into()]).await;
    assert_eq!(outcome(&step), "success");
    assert!(!token(&server.submit(&step, &[json!(0)]).await).is_empty());
    assert_eq!(server.profile("demo")[WEBAUTHN_DEVICES][0]["signCount"], 5);

    // The owner sees what it is called, and nobody its key or its recovery codes.
    let path = "/realms/root/users/demo/devices/2fa/webauthn";
    let listed = server.admin_get(&format!("{path}?_queryFilter=true")).await;
    let shown = &listed.json["result"][0];
    assert_eq!((&shown["_id"], &shown["uuid"], &shown["deviceName"]), (&device["id"], &device["id"], &json!("Laptop")));
    assert!(["recovery", "\"key\"", "signCount"].iter().all(|hidden| !listed.text.contains(hidden)), "{}", listed.text);
    server.store_user("other", json!({})).await;
    let other = server.session(&RealmPath::root(), Kind::User, "other").await;
    assert_eq!(server.rest("GET", &format!("{path}?_queryFilter=true")).session(&other).send().await.status, 403);
    let profile = server.admin_get("/realms/root/users/demo").await;
    assert!(!profile.text.contains("_webauthn"), "{}", profile.text);
    let id = device["id"].as_str().expect("an id");
    assert_eq!(server.admin("DELETE", &format!("{path}/{id}")).send().await.status, 200);
    assert_eq!(outcome(&start(&server, AUTHENTICATION, json!({"asScript": false})).await), "noDevice");
}

/// G8.
#[apply(async_test!)]
async fn a_passkey_is_used_and_enrolled_although_the_quotas_of_its_user_and_realm_are_reached() {
    let server = TestServer::for_journeys_on(TestServer::small().await).await;
    let mut authenticator = authenticator();
    register(&server, &authenticator).await;

    let mut profile = server.profile("demo");
    profile["description"] = json!(["x".repeat(100_000)]);
    server.put(Kind::User, "demo", &profile).await;
    server.fill_documents("/").await;

    authenticator.counter = 1000;
    assert_eq!(sign(&server, &authenticator, json!({"asScript": false})).await, "success");

    authenticator.id = b"another credential".to_vec();
    let step = start(&server, REGISTRATION, json!({"asScript": false})).await;
    let second = server.submit(&step, &[created(&authenticator, &challenge(&step)).into()]).await;
    assert_eq!(outcome(&second), "success");
}

/// A challenge belongs to one attempt, whatever the former answer was.
#[apply(async_test!)]
async fn an_answer_counts_once() {
    let server = TestServer::for_journeys().await;
    let authenticator = authenticator();
    register(&server, &authenticator).await;
    let config = json!({"asScript": false});
    let step = start(&server, AUTHENTICATION, config.clone()).await;
    let answer = signed(&authenticator, &challenge(&step));
    assert_eq!(outcome(&server.submit(&step, &[answer.as_str().into()]).await), "success");
    assert_eq!(server.submit(&step, &[answer.as_str().into()]).await.status, 401, "the step is used up");
    let next = start(&server, AUTHENTICATION, config).await;
    assert_ne!(challenge(&next), challenge(&step));
    assert_eq!(outcome(&server.submit(&next, &[answer.into()]).await), "failure");
    // In a loop, too, each attempt has a challenge of its own.
    let again = [("failure", "key"), ("success", "SUCCESS")];
    let plan = [
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "key")][..]),
        ("key", AUTHENTICATION, json!({"asScript": false}), &again),
    ];
    server.tree("Loop", &plan).await;
    let first = server.submit(&server.start_journey("Loop").await, &[json!("demo")]).await;
    let late = signed(&authenticator, &challenge(&first));
    let second = server.submit(&first, &[json!("nonsense")]).await;
    let third = server.submit(&second, &[late.into()]).await;
    assert_ne!(challenge(&third), challenge(&second));
    assert!(!token(&server.submit(&third, &[signed(&authenticator, &challenge(&third)).into()]).await).is_empty());
}

/// Which pages may ask, and with which relying party, by the settings of the node.
#[apply(async_test!)]
async fn only_known_pages_may_ask() {
    let server = TestServer::for_journeys().await;
    let (own, other) = ("am.example.com", "https://evil.example");
    let rows: &[(Value, &str, &str, bool)] = &[
        (json!({}), HOME, own, true),
        (json!({}), other, "evil.example", false),
        (json!({}), "https://am.example.com.evil.example:8443", own, false),
        (json!({"origins": ["https://app.example/"]}), "https://app.example", "app.example", true),
        (json!({"origins": ["https://app.example/"]}), HOME, own, false),
        (json!({"origins": ["android:apk-key-hash:x"]}), "android:apk-key-hash:x", own, true),
        (json!({"relyingPartyDomain": "example.com"}), HOME, "example.com", true),
        (json!({"relyingPartyDomain": "example.com"}), "https://shop.example.com", "example.com", true),
        (json!({"relyingPartyDomain": "example.com"}), "http://shop.example.com", "example.com", false),
        (json!({"relyingPartyDomain": "example.com"}), "https://notexample.com", "example.com", false),
    ];
    for (config, origin, relying_party, is_accepted) in rows {
        let mut config = config.clone();
        config["asScript"] = false.into();
        server.store_user("demo", json!({})).await;
        tree(&server, REGISTRATION, config).await;
        // The header is what the caller wants it to be.
        let answer = async |step: &Response, value: &str| {
            server.authenticate("").header("Origin", origin).json(filled_in(step, &[value.into()])).send().await
        };
        let step = answer(&server.start_journey("Key").await, "demo").await;
        if *is_accepted {
            assert_eq!(question(&step)["_relyingPartyId"], *relying_party, "{origin}");
        }
        let authenticator = Authenticator::new(Key::curve(), relying_party, origin);
        let done = answer(&step, &created(&authenticator, &challenge(&step))).await;
        assert_eq!(outcome(&done), if *is_accepted { "success" } else { "failure" }, "{origin} {relying_party}");
    }
}

/// With a resident key, nobody types a name: the device tells it.
#[apply(async_test!)]
async fn a_device_names_its_user() {
    let server = TestServer::for_journeys().await;
    let authenticator = authenticator();
    register(&server, &authenticator).await;
    server.store_user("other", json!({})).await;
    let config = json!({"asScript": false, "requiresResidentKey": true});
    let ends = [("success", "SUCCESS"), ("failure", "FAILURE")];
    server.tree("Nameless", &[("key", AUTHENTICATION, config.clone(), &ends)]).await;
    for (handle, status) in
        [("ZGVtbw", 200), ("ZGVtbw==", 200), ("b3RoZXI", 401), ("bm9ib2R5", 401), ("", 401), ("?", 401)]
    {
        let step = server.start_journey("Nameless").await;
        assert_eq!(question(&step)["_allowCredentials"], json!([]));
        let answer = format!("{}::{handle}", signed(&authenticator, &challenge(&step)));
        let done = server.submit(&step, &[answer.into()]).await;
        assert_eq!(done.status, status, "{handle}: {}", done.text);
    }
    // Somebody else has given a password before.
    let plan = [
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "password")][..]),
        ("password", "PasswordCollectorNode", json!({}), &[("outcome", "decide")]),
        ("decide", "DataStoreDecisionNode", json!({}), &[("true", "key"), ("false", "FAILURE")]),
        ("key", AUTHENTICATION, config, &ends),
    ];
    server.tree("Second", &plan).await;
    for (name, status) in [("demo", 200), ("other", 401)] {
        let step = server.submit(&server.start_journey("Second").await, &[json!(name)]).await;
        let step = server.submit(&step, &[json!(PASSWORD)]).await;
        let answer = format!("{}::ZGVtbw", signed(&authenticator, &challenge(&step)));
        assert_eq!(server.submit(&step, &[answer.into()]).await.status, status, "{name}");
    }
}

#[apply(async_test!)]
async fn counters_tell_of_copies() {
    let server = TestServer::for_journeys().await;
    let mut authenticator = authenticator();
    register(&server, &authenticator).await;
    let (ignores, detects) = (json!({"asScript": false}), json!({"asScript": false, "detectSignCountMismatch": true}));
    // Many authenticators do not count.
    assert_eq!(sign(&server, &authenticator, detects.clone()).await, "success");
    for (counter, config, expected) in [
        (7, &detects, "success"),
        (7, &detects, "successSignCountMismatch"),
        (3, &ignores, "success"),
        (7, &detects, "successSignCountMismatch"),
        (0, &detects, "successSignCountMismatch"),
        (8, &detects, "success"),
    ] {
        authenticator.counter = counter;
        assert_eq!(sign(&server, &authenticator, config.clone()).await, expected, "{counter}");
    }
    // Of two answers at the same time with one counter, the log decides which was first.
    authenticator.counter = 9;
    let (a, b) = (start(&server, AUTHENTICATION, detects.clone()).await, start(&server, AUTHENTICATION, detects).await);
    let answers = [&a, &b].map(|step| [json!(signed(&authenticator, &challenge(step)))]);
    let both = futures_util::future::join(server.submit(&a, &answers[0]), server.submit(&b, &answers[1])).await;
    let mut outcomes = [outcome(&both.0), outcome(&both.1)];
    outcomes.sort_unstable();
    assert_eq!(outcomes, ["success", "successSignCountMismatch"]);
}

#[apply(async_test!)]
async fn clients_without_an_answer_go_their_own_way() {
    let server = TestServer::for_journeys().await;
    let authenticator = authenticator();
    register(&server, &authenticator).await;
    for node_type in [REGISTRATION, AUTHENTICATION] {
        for (answer, expected) in [
            (json!("unsupported"), "unsupported"),
            (json!("ERROR::NotAllowedError:The operation was not allowed"), "error"),
            (json!("webAuthnOutcome"), "failure"),
            (Value::Null, "failure"),
        ] {
            for as_script in [true, false] {
                let step = start(&server, node_type, json!({"asScript": as_script})).await;
                assert_eq!(
                    outcome(&server.submit(&step, std::slice::from_ref(&answer)).await),
                    expected,
                    "{node_type} {answer}"
                );
            }
        }
    }
    let step = start(&server, AUTHENTICATION, json!({"asScript": false, "isRecoveryCodeAllowed": true})).await;
    assert_eq!(types(&step)[2], "ConfirmationCallback");
    let signed = json!(signed(&authenticator, &challenge(&step)));
    assert_eq!(outcome(&server.submit(&step, &[signed, json!(100)]).await), "success");
    let step = start(&server, AUTHENTICATION, json!({"isRecoveryCodeAllowed": true})).await;
    assert_eq!(outcome(&server.submit(&step, &[json!(""), json!(0)]).await), "recoveryCode");
}

#[apply(async_test!)]
async fn devices_are_limited_and_not_registered_twice() {
    let server = TestServer::for_journeys().await;
    let mut authenticator = authenticator();
    register(&server, &authenticator).await;
    let config = json!({"asScript": false, "maxSavedDevices": 2, "excludeCredentials": true});
    let step = start(&server, REGISTRATION, config.clone()).await;
    assert_eq!(question(&step)["_excludeCredentials"].as_array().map(Vec::len), Some(1));
    let twice = created(&authenticator, &challenge(&step));
    assert_eq!(outcome(&server.submit(&step, &[twice.into()]).await), "failure");
    // Two registrations that began before the limit was reached. The first new factor ends the other journey.
    let steps =
        [start(&server, REGISTRATION, config.clone()).await, start(&server, REGISTRATION, config.clone()).await];
    for (step, expected) in steps.iter().zip([200, 401]) {
        authenticator.id.push(1);
        let answer = created(&authenticator, &challenge(step));
        assert_eq!(server.submit(step, &[answer.into()]).await.status, expected);
    }
    assert_eq!(outcome(&start(&server, REGISTRATION, config).await), "exceedDeviceLimit");
    assert_eq!(server.profile("demo")[WEBAUTHN_DEVICES].as_array().map(Vec::len), Some(2));
}

/// Recovery codes of a passkey are shown once and replace it once.
#[apply(async_test!)]
async fn recovery_codes_replace_a_lost_passkey() {
    let server = TestServer::for_journeys().await;
    let authenticator = authenticator();
    let ends = [("success", "codes"), ("failure", "FAILURE")];
    let plan = [
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "key")][..]),
        ("key", REGISTRATION, json!({"asScript": false}), &ends),
        ("codes", "RecoveryCodeDisplayNode", json!({}), &[("outcome", "recover")]),
        ("recover", "RecoveryCodeCollectorDecisionNode", json!({}), &[("true", "SUCCESS"), ("false", "FAILURE")]),
    ];
    server.tree("Codes", &plan).await;
    let step = server.submit(&server.start_journey("Codes").await, &[json!("demo")]).await;
    let step = server.submit(&step, &[created(&authenticator, &challenge(&step)).into()]).await;
    let codes = outcome(&step).lines().skip(1).map(str::to_owned).collect::<Vec<_>>();
    assert_eq!(codes.len(), 10);
    assert!(!server.profile("demo").to_string().contains(&codes[0]), "hashed");
    let step = server.submit(&step, &[]).await;
    assert_eq!(server.submit(&step, &[json!(codes[0])]).await.status, 200);
    assert_eq!(server.profile("demo")[WEBAUTHN_DEVICES][0]["recovery"].as_array().map(Vec::len), Some(9));
}

/// The script contains the same question, and text of users stays text.
#[apply(async_test!)]
async fn scripts_ask_the_same() {
    let server = TestServer::for_journeys().await;
    let config = json!({"relyingPartyName": "</script><b>\"Quorate\" & Co\u{2028}", "excludeCredentials": true});
    let step = start(&server, REGISTRATION, config.clone()).await;
    assert_eq!(types(&step), ["TextOutputCallback", "TextOutputCallback", "HiddenValueCallback"]);
    let callbacks = &step.json["callbacks"];
    assert_eq!(
        callbacks[2]["output"],
        json!([{"name": "value", "value": "false"}, {"name": "id", "value": "webAuthnOutcome"}])
    );
    assert_eq!(callbacks[0]["output"][1]["value"], "4");
    let script = callbacks[0]["output"][0]["value"].as_str().expect("a script");
    assert!(script.contains(r#"name: "\u003c/script>\u003cb>\"Quorate\" & Co\u2028""#), "{script}");
    register(&server, &authenticator()).await;
    for (node_type, list) in [(REGISTRATION, "excludeCredentials: [{"), (AUTHENTICATION, "allowCredentials: [{")] {
        let step = start(&server, node_type, config.clone()).await;
        let script = step.json["callbacks"][0]["output"][0]["value"].as_str().expect("a script");
        let (_, behind) = script.split_once(list).expect("credentials");
        // AM's SDKs search for the end of the list from behind.
        assert_eq!(behind.matches(']').count(), 2, "{behind}");
    }
}

/// A device can be registered before its user exists.
#[apply(async_test!)]
async fn devices_are_stored_later() {
    let server = TestServer::for_journeys().await;
    let authenticator = authenticator();
    let config = json!({"asScript": false, "postponeDeviceProfileStorage": true, "maxSavedDevices": 1});
    let plan = [
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "key")][..]),
        ("key", REGISTRATION, config, &[("success", "pause")]),
        ("pause", "ChoiceCollectorNode", json!({"choices": ["on"], "prompt": "pause"}), &[("on", "store")]),
        (
            "store",
            "WebAuthnDeviceStorageNode",
            json!({"maxSavedDevices": 1}),
            &[("success", "codes"), ("failure", "FAILURE"), ("exceedDeviceLimit", "FAILURE")],
        ),
        ("codes", "RecoveryCodeDisplayNode", json!({}), &[("outcome", "SUCCESS")]),
    ];
    server.tree("Later", &plan).await;
    for (name, is_stored) in [("demo", true), ("demo", false), ("late", false), ("nobody", false)] {
        let step = server.submit(&server.start_journey("Later").await, &[json!(name)]).await;
        let step = server.submit(&step, &[created(&authenticator, &challenge(&step)).into()]).await;
        assert_eq!(outcome(&step), "pause");
        // An account that another caller creates meanwhile must not get this passkey.
        if name == "late" {
            server.store_user(name, json!({})).await;
        }
        let done = server.submit(&step, &[json!(0)]).await;
        assert_eq!(done.status, if is_stored { 200 } else { 401 }, "{name}: {}", done.text);
        if is_stored {
            assert_eq!(outcome(&done).lines().count(), 11, "ten codes below a text");
        }
    }
    assert_eq!(
        ["demo", "late"].map(|name| server.profile(name)[WEBAUTHN_DEVICES].as_array().map(Vec::len)),
        [Some(1), None]
    );
}

#[apply(async_test!)]
async fn only_keys_of_trusted_manufacturers_register() {
    let server = TestServer::for_journeys().await;
    let [first, second, stranger] = [(); 3].map(|()| Manufacturer::generate());
    let trusting = json!({"asScript": false, "trustStoreAlias": format!("{}{}", first.pem, second.pem)});
    let curious = json!({"asScript": false, "attestationPreference": "DIRECT", "trustStoreAlias": "trustalias"});
    let rows = [
        (&trusting, Some(&first), "packed", "success"),
        (&trusting, Some(&second), "fido-u2f", "success"),
        (&trusting, Some(&stranger), "packed", "failure"),
        (&trusting, None, "packed", "failure"),
        (&trusting, None, "none", "failure"),
        (&trusting, None, "tpm", "failure"),
        (&curious, Some(&stranger), "packed", "success"),
        (&curious, None, "tpm", "success"),
    ];
    for (row, (config, manufacturer, format, expected)) in rows.into_iter().enumerate() {
        let mut authenticator = authenticator();
        authenticator.id = format!("key {row}").into();
        authenticator.series = manufacturer.map(|manufacturer| manufacturer.series(|_| {}));
        let step = start(&server, REGISTRATION, config.clone()).await;
        assert_eq!(question(&step)["attestationPreference"], "direct");
        let done = server.submit(&step, &[attested(&authenticator, &challenge(&step), format).into()]).await;
        assert_eq!(outcome(&done), expected, "row {row}");
    }
    let broken = json!({"asScript": false, "trustStoreAlias": first.pem.replace("MII", "AAA")});
    let step = start(&server, REGISTRATION, broken).await;
    assert_eq!(server.submit(&step, &[created(&authenticator(), &challenge(&step)).into()]).await.status, 401);
}

#[apply(async_test!)]
async fn a_passkey_alone_signs_in_no_user_whom_a_provider_manages() {
    let server = TestServer::for_journeys().await;
    let mut authenticator = authenticator();
    register(&server, &authenticator).await;

    let mut user = server.profile("demo");
    user["userpassword"] = Value::Null;
    user["_managedBy"] = json!("provider:employer");
    server.put(Kind::User, "demo", &user).await;

    for (is_lifted, status) in [(false, 401), (true, 200)] {
        server.authentication_settings(json!({"security": {"federatedPasswordReset": is_lifted}})).await;
        authenticator.counter += 1;

        let step = start(&server, AUTHENTICATION, json!({"asScript": false})).await;
        let verified = server.submit(&step, &[signed(&authenticator, &challenge(&step)).into()]).await;
        assert_eq!(outcome(&verified), "success");
        assert_eq!(server.submit(&verified, &[json!(0)]).await.status, status);
    }
}

//! Backchannel authentication (CIBA): a client asks, the user or a journey decides, the client gets its tokens.

use super::{
    assertions::{jwk, signed},
    register::{register, registrar},
    *,
};
use crate::support::journeys::Plan;
use actix_web::rt::{
    spawn,
    task::JoinHandle,
    time::{sleep, timeout},
};
use quorate_authn::{
    journey::model::{FAILURE, SUCCESS},
    profile::INVALID_ATTEMPTS,
};
use quorate_crypto::{
    jose::SignatureAlgorithm,
    keys::{self, Algorithm},
    secrets::{HandleKind, hash},
};
use quorate_oauth2::endpoints::backchannel::worker;
use std::{rc::Rc, time::Duration};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpListener,
};

pub(super) const GRANT: &str = "urn:openid:params:grant-type:ciba";
pub(super) const BEARER: &str = "8d67dc78-7faa-4d41-aabd-67707b374255";

/// Returns an appearance that lets notifications go to loopback.
pub(super) fn trial_front() -> SiteSettings {
    let mut front = testing::front();
    front.compat.backchannel_to_loopback = true;
    front
}

/// Returns `base` with the members of `over`; `null` removes one.
pub(super) fn changed(base: Value, over: &Value) -> Value {
    let mut all = merged(base, over);
    all.as_object_mut().expect("an object").retain(|_, value| !value.is_null());
    all
}

/// Notification endpoint of a client.
pub(super) struct Inbox(TcpListener);

impl Inbox {
    pub async fn new() -> Self {
        Self(TcpListener::bind("127.0.0.1:0").await.expect("a port"))
    }

    /// Returns the settings of a client that is notified here.
    pub fn settings(&self, mode: &str) -> Value {
        let url = format!("http://{}/cb", self.0.local_addr().expect("an address"));
        json!({ "backchannel_token_delivery_mode": mode, "backchannel_client_notification_endpoint": url })
    }

    /// Returns the next notification, and answers it with `status`.
    pub async fn next(&self, status: u16) -> Value {
        let accepted = timeout(Duration::from_secs(60), self.0.accept()).await;
        let (mut stream, _) = accepted.expect("a notification").expect("a connection");
        let mut bytes = Vec::new();
        while !bytes.ends_with(b"}") {
            assert_ne!(stream.read_buf(&mut bytes).await.expect("reads"), 0);
        }
        let answer =
            format!("HTTP/1.1 {status} X\r\nLocation: /next\r\nConnection: close\r\nContent-Length: 2\r\n\r\nok");
        stream.write_all(answer.as_bytes()).await.expect("writes");
        let text = String::from_utf8(bytes).expect("text");
        let (head, body) = text.split_once("\r\n\r\n").expect("a body");
        assert!(head.starts_with("POST /cb ") && head.contains(&format!("authorization: Bearer {BEARER}")), "{head}");
        serde_json::from_str(body).expect("JSON")
    }

    /// Whether nothing arrives for longer than the first pause between attempts.
    pub async fn stays_empty(&self) -> bool {
        timeout(Duration::from_millis(1500), self.0.accept()).await.is_err()
    }
}

impl World {
    /// Lets this node work on backchannel requests.
    pub(super) fn lead(&self) -> JoinHandle<()> {
        spawn(worker::run(self.app.clone(), None, Rc::new(|| true)))
    }

    pub(super) async fn account_page(&self, session: &str) -> String {
        let page = self.send(with_session(TestRequest::get().uri("/am/account"), session)).await;
        assert_eq!(page.status, 200, "{}", page.body);
        page.body
    }

    /// Answers the oldest request on the account page.
    pub(super) async fn answer_request(&self, session: &str, decision: &str) {
        assert_eq!(press(self, session, &self.account_page(session).await, decision).await, 200);
    }

    pub(super) fn id_token_of(&self, tokens: &Value) -> Value {
        let token = tokens["id_token"].as_str().unwrap_or_else(|| panic!("{tokens}"));
        keys::verify(&self.app.ring().expect("keys"), token).expect("verifies")
    }
}

async fn press(world: &World, session: &str, page: &str, decision: &str) -> u16 {
    let (_, form) = page.split_once("/account/approvals").expect("a request waits");
    let field = |name: &str| form.split(&format!("name=\"{name}\" value=\"")).nth(1)?.split('"').next();
    let pairs =
        [("id", field("id").expect("an id")), ("csrf", field("csrf").expect("a proof")), ("decision", decision)];
    world.send(with_session(post("/am/account/approvals", &pairs), session)).await.status
}

/// Creates a client with further `advanced` settings.
async fn client(world: &World, id: &str, advanced: Value) {
    let keys = json!({ "keys": [jwk(world, Algorithm::ES256), jwk(world, Algorithm::RS256)] }).to_string();
    let settings = json!({
        "coreOAuth2ClientConfig": { "scopes": ["openid", "read|Read things"], "clientName": ["<Till>"] },
        "advancedOAuth2ClientConfig": merged(json!({ "grantTypes": [GRANT, "refresh_token"] }), &advanced),
        "signEncOAuth2ClientConfig": { "publicKeyLocation": "jwks", "jwkSet": keys } });
    world.client("/alpha", id, settings).await;
}

/// Returns a world with the client `till`, and a session of `demo`.
async fn world() -> (World, String) {
    let world = World::with_front(trial_front()).await;
    world.user("demo").await;
    client(&world, "till", json!({})).await;
    let session = world.session("demo").await;
    (world, session)
}

async fn send(world: &World, client: &str, endpoint: &str, pairs: &[(&str, &str)]) -> Reply {
    world.post(endpoint, &[pairs, &[("client_id", client), ("client_secret", SECRET)]].concat()).await
}

async fn ask(world: &World, over: Value) -> Reply {
    let claims = json!({ "iss": "till", "aud": ISSUER, "exp": world.app.views().now().unix_secs() + 300,
        "scope": "openid read", "login_hint": "Demo", "client_notification_token": BEARER });
    let claims = changed(claims, &over);
    let client = claims["iss"].as_str().expect("a client");
    send(world, client, "bc-authorize", &[("request", &signed(world, Algorithm::ES256, &claims))]).await
}

async fn start(world: &World, over: Value) -> String {
    ask(world, over).await.member("auth_req_id")
}

async fn poll(world: &World, id: &str) -> Reply {
    send(world, "till", "access_token", &[("grant_type", GRANT), ("auth_req_id", id)]).await
}

/// Polls until the journey has ended.
async fn outcome(world: &World, id: &str) -> Reply {
    for _ in 0..250 {
        world.wait(2).await;
        let reply = poll(world, id).await;
        if reply.error().1 != "authorization_pending" {
            return reply;
        }
        sleep(Duration::from_millis(100)).await;
    }
    panic!("the journey does not end");
}

async fn until(holds: impl Fn() -> bool) {
    for _ in 0..3000 {
        if holds() {
            return;
        }
        sleep(Duration::from_millis(20)).await;
    }
    panic!("it does not happen");
}

/// Stores the journey `Phone`, which all requests need from now on.
async fn journey(world: &World, plan: &[Plan<'_>]) {
    let mut tree = json!({ "entryNodeId": plan[0].0, "nodes": {}, "enabled": true });
    for (id, node_type, config, connections) in plan {
        let connections: BTreeMap<_, _> = connections.iter().copied().collect();
        tree["nodes"][id] = json!({ "displayName": id, "nodeType": node_type, "connections": connections });
        world.write("/alpha", Kind::Node, &format!("{node_type}/{id}"), config.clone()).await;
    }
    world.write("/alpha", Kind::Tree, "Phone", tree).await;
    let classes = json!({ "advancedOIDCConfig": { "loaMapping": { "phone": "Phone" }, "defaultACR": ["phone"] } });
    world.write("/alpha", Kind::Service, provider::PROVIDER, classes).await;
}

/// G4: one decision, and one set of tokens.
#[actix_web::test]
async fn a_client_polls_until_the_user_allows_and_gets_tokens_once() {
    let (world, session) = world().await;
    let reply = ask(&world, json!({ "binding_message": "Pay <b>£50" })).await;
    let id = reply.member("auth_req_id");
    assert_eq!(reply.json(), json!({ "auth_req_id": id, "expires_in": 600, "interval": 2 }));
    let pending = error(400, "authorization_pending", "End user has not yet been authenticated");
    assert_eq!(poll(&world, &id).await.error(), pending);
    let hasty = error(400, "slow_down", "The polling interval has not elapsed since the last request");
    assert_eq!(poll(&world, &id).await.error(), hasty);
    world.wait(7).await;
    assert_eq!(poll(&world, &id).await.error(), pending);

    let page = world.account_page(&session).await;
    for shown in ["&#60;Till&#62;", "Pay &#60;b&#62;£50", "Read things"] {
        assert!(page.contains(shown) && !page.contains(&id), "{shown} {page}");
    }
    world.user("eve").await;
    let eve = world.session("eve").await;
    assert!(!world.account_page(&eve).await.contains("/approvals"));
    assert_eq!(press(&world, &eve, &page, "allow").await, 400);
    assert_eq!(press(&world, &session, &page, "allow").await, 200);
    assert_eq!(press(&world, &session, &page, "deny").await, 409);

    world.cut_off(true);
    assert_eq!(poll(&world, &id).await.status, 503, "G7");
    world.cut_off(false);
    let tokens = poll(&world, &id).await;
    assert_eq!(world.id_token_of(&tokens.json())["sub"], "demo");
    assert!(world.is_active("till", &tokens.member("access_token")).await);
    for id in [&*id, "AAAAAAAAAAAAAAAAAAAAAAAAAAAA", "x"] {
        assert_eq!(poll(&world, id).await.error(), error(400, "invalid_grant", INVALID_GRANT));
    }
}

#[actix_web::test]
async fn faulty_requests_are_refused() {
    let (world, _) = world().await;
    let far = world.app.views().now().unix_secs() + 2400;
    let unreasonable = error(400, "invalid_request", "JWT expiration time is unreasonable");
    assert_eq!(ask(&world, json!({ "exp": far })).await.error(), unreasonable);
    start(&world, json!({ "jti": "1", "aud": ["https://am.example.com:8443/am/oauth2", "other"] })).await;
    client(&world, "web", json!({ "grantTypes": ["authorization_code"] })).await;
    client(&world, "mute", json!({ "backchannel_token_delivery_mode": "ping" })).await;
    client(&world, "rsa", json!({ "backchannel_authentication_request_signing_alg": "PS256" })).await;
    client(&world, "ping", Inbox::new().await.settings("ping")).await;
    for (over, code) in [
        (json!({ "jti": "1" }), "invalid_request"),
        (json!({ "scope": null }), "invalid_request"),
        (json!({ "scope": "read" }), "invalid_scope"),
        (json!({ "scope": "openid all" }), "invalid_scope"),
        (json!({ "login_hint": null }), "invalid_request"),
        (json!({ "login_hint": "x".repeat(600) }), "invalid_request"),
        (json!({ "requested_expiry": 0 }), "invalid_request"),
        (json!({ "binding_message": "x".repeat(101) }), "invalid_binding_message"),
        (json!({ "binding_message": "a\nb" }), "invalid_binding_message"),
        (json!({ "binding_message": "a\u{202e}05" }), "invalid_binding_message"),
        (json!({ "resource": "https://api.example.com" }), "invalid_target"),
        (json!({ "iss": "web" }), "unauthorized_client"),
        (json!({ "iss": "mute" }), "unauthorized_client"),
        (json!({ "iss": "rsa" }), "invalid_request"),
        (json!({ "iss": "ping", "client_notification_token": null }), "invalid_request"),
        (json!({ "iss": "ping", "client_notification_token": "a\r\nb: c" }), "invalid_request"),
    ] {
        let reply = ask(&world, over.clone()).await;
        assert_eq!((reply.status, &*reply.error().1), (400, code), "{over}");
    }
    let plain = [("scope", "openid"), ("login_hint", "demo")];
    let says = "Request must have a 'request' parameter the value of which must be a signed jwt";
    assert_eq!(send(&world, "till", "bc-authorize", &plain).await.error(), error(400, "invalid_request", says));
    client(&world, "till", json!({ "backchannel_unsigned_requests": "true" })).await;
    assert_eq!(send(&world, "till", "bc-authorize", &plain).await.status, 200);
}

#[actix_web::test]
async fn tokens_name_the_user_too_and_the_provider_has_its_say() {
    let (world, session) = world().await;
    let types = json!({ "authorization_details_types": ["payment"] });
    let provider = json!({ "cibaConfig": { "cibaAuthReqIdLifetime": 90, "cibaMinimumPollingInterval": 9 },
        "advancedOAuth2Config": merged(json!({ "hashSalt": "pepper" }), &types) });
    world.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
    client(&world, "till", merged(json!({ "subjectType": "pairwise" }), &types)).await;
    client(&world, "other", json!({})).await;
    let said = json!({ "sub": "demo", "exp": world.app.views().now().unix_secs() + 60 });
    let by_token = |algorithm| json!({ "login_hint": null, "login_hint_token": signed(&world, algorithm, &said) });
    assert_eq!(ask(&world, by_token(Algorithm::EdDSA)).await.error().1, "invalid_request");
    let more = json!({ "requested_expiry": 500, "authorization_details": [{ "type": "payment", "amount": "73.19" }] });
    let reply = ask(&world, merged(by_token(Algorithm::ES256), &more)).await;
    assert_eq!((&reply.json()["expires_in"], &reply.json()["interval"]), (&json!(90), &json!(9)), "{}", reply.body);
    assert!(world.account_page(&session).await.contains("73.19"));
    world.answer_request(&session, "allow").await;
    let first = poll(&world, &reply.member("auth_req_id")).await.json();
    assert_eq!(first["authorization_details"], more["authorization_details"]);
    assert_ne!(world.id_token_of(&first)["sub"], "demo");

    world.wait(7200).await;
    assert_eq!(ask(&world, by_token(Algorithm::ES256)).await.error().1, "expired_login_hint_token");
    let by_id_token = |client| json!({ "iss": client, "login_hint": null, "id_token_hint": first["id_token"] });
    assert_eq!(ask(&world, by_id_token("other")).await.error().1, "invalid_request");
    let id = start(&world, by_id_token("till")).await;
    world.answer_request(&world.session("demo").await, "allow").await;
    assert_eq!(world.id_token_of(&poll(&world, &id).await.json())["sub"], world.id_token_of(&first)["sub"]);
}

/// G8
#[actix_web::test]
async fn no_client_floods_a_user_or_learns_who_exists() {
    let (world, _) = world().await;
    client(&world, "other", json!({})).await;
    for name in ["demo", "nobody"] {
        let id = start(&world, json!({ "login_hint": name })).await;
        let replies = futures_util::future::join_all((0..6).map(|_| ask(&world, json!({ "login_hint": name })))).await;
        let count = |status| replies.iter().filter(|reply| reply.status == status).count();
        assert_eq!((count(200), count(429)), (2, 4), "{name}");
        start(&world, json!({ "iss": "other", "login_hint": name })).await;
        assert_eq!(poll(&world, &id).await.error().1, "authorization_pending");
        world.wait(601).await;
        assert_eq!(poll(&world, &id).await.error().1, "expired_token");
        start(&world, json!({ "login_hint": name })).await;
    }
}

/// G3
#[actix_web::test]
async fn the_account_is_checked_again_when_tokens_are_issued() {
    let (world, _) = world().await;
    let key = DocumentKey::new(&"/alpha".into(), Kind::User, "demo");
    for (body, has_new_password) in [
        (json!({ "username": "demo", "inetUserStatus": ["Inactive"] }), false),
        (json!({ "username": "demo", INVALID_ATTEMPTS: { "lockedUntil": u64::MAX } }), false),
        (json!({ "username": "demo" }), true),
    ] {
        world.user("demo").await;
        let id = start(&world, json!({})).await;
        world.answer_request(&world.session("demo").await, "allow").await;
        let write = put(key.clone(), Precondition::Any, &body, Vec::new(), has_new_password);
        world.app.write(vec![write]).await.expect("writes");
        assert_eq!(poll(&world, &id).await.error(), error(400, "access_denied", "Login failure"), "{body}");
    }
}

#[actix_web::test]
async fn push_nodes_wait_for_the_account_page_and_a_new_leader_goes_on() {
    let (world, session) = world().await;
    let results = [("TRUE", SUCCESS), ("FALSE", FAILURE), ("EXPIRED", FAILURE), ("WAITING", "wait")];
    let mut plan: [Plan<'_>; 4] = [
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "send")]),
        ("send", "PushAuthenticationSenderNode", json!({ "messageTimeout": 20_000 }), &[("SENT", "wait")]),
        ("wait", "PollingWaitNode", json!({ "exitable": true }), &[("DONE", "verify"), ("EXITED", SUCCESS)]),
        ("verify", "PushResultVerifierNode", json!({}), &results),
    ];
    journey(&world, &plan).await;
    let leader = world.lead();
    let ignored = start(&world, json!({})).await;
    assert_eq!(outcome(&world, &ignored).await.error(), error(400, "access_denied", "Login failure"));

    let id = start(&world, json!({ "acr_values": "unknown phone" })).await;
    until(|| world.app.views().journeys.len() == 2).await;
    leader.abort();
    // A journey that began again would fail now.
    plan[0].3 = &[("outcome", FAILURE)];
    journey(&world, &plan).await;
    world.answer_request(&session, "allow").await;
    assert_eq!(poll(&world, &id).await.error().1, "authorization_pending", "the journey decides");
    world.lead();
    let said = world.id_token_of(&outcome(&world, &id).await.json());
    assert_eq!((&said["sub"], &said["acr"]), (&json!("demo"), &json!("phone")));
}

#[actix_web::test]
async fn a_script_decides_for_the_named_user_only() {
    let (world, _) = world().await;
    world.user("eve").await;
    let source = "
        var message = String(sharedState.get('binding_message'));
        if (message == 'swap') sharedState.put('username', 'eve');
        outcome = message == 'no' ? 'false' : 'true';";
    world.script("s", "AUTHENTICATION_TREE_DECISION_NODE", source).await;
    let config = json!({ "script": "s", "outcomes": ["true", "false"], "inputs": ["*"], "outputs": ["*"] });
    journey(&world, &[("ask", "ScriptedDecisionNode", config, &[("true", SUCCESS), ("false", FAILURE)])]).await;
    world.lead();
    for (message, code) in [("yes", ""), ("no", "access_denied"), ("swap", "access_denied")] {
        let id = start(&world, json!({ "binding_message": message })).await;
        assert_eq!(outcome(&world, &id).await.error().1, code, "{message}");
    }
}

#[actix_web::test]
async fn a_journey_with_questions_needs_a_new_login_with_it() {
    let (world, _) = world().await;
    journey(&world, &[("ask", "MessageNode", json!({}), &[("true", SUCCESS), ("false", SUCCESS)])]).await;
    let login = async |journey| world.session_with("/alpha", Kind::User, "demo", &[("Service", journey)]).await;
    let earlier = login("Phone").await;
    world.lead();
    let id = start(&world, json!({})).await;
    until(|| !world.app.views().blacklist.is_empty()).await;
    world.wait(1).await;
    for session in [earlier, login("Other").await] {
        let page = world.account_page(&session).await;
        assert!(page.contains("service=Phone") && !page.contains("value=\"allow\""));
        assert_eq!(press(&world, &session, &page, "allow").await, 409);
    }
    assert_eq!(poll(&world, &id).await.error().1, "authorization_pending");
    world.answer_request(&login("Phone").await, "allow").await;
    assert_eq!(world.id_token_of(&poll(&world, &id).await.json())["acr"], "phone");
}

#[actix_web::test]
async fn tokens_and_errors_are_pushed() {
    let ((world, session), inbox) = (world().await, Inbox::new().await);
    client(&world, "till", inbox.settings("push")).await;
    let leader = world.lead();
    let id = start(&world, json!({})).await;
    let stored = format!("{:?}", world.app.views().devices.get(&hash(HandleKind::Backchannel, &id)).expect("stored"));
    assert!(!stored.contains(&id) && !stored.contains(BEARER), "G5");
    world.answer_request(&session, "allow").await;
    assert_eq!(poll(&world, &id).await.error().1, "unauthorized_client");
    let tokens = inbox.next(503).await;
    assert_eq!(inbox.next(200).await, tokens, "the same tokens again");
    let said = world.id_token_of(&tokens);
    let half = |name: &str| SignatureAlgorithm::Key(Algorithm::RS256).half_hash(tokens[name].as_str().expect("text"));
    assert_eq!([&tokens["auth_req_id"], &said["urn:openid:params:jwt:claim:auth_req_id"]], [&json!(id); 2]);
    assert_eq!(said["at_hash"], half("access_token"));
    assert_eq!(said["urn:openid:params:jwt:claim:rt_hash"], half("refresh_token"));
    until(|| !world.app.views().blacklist.is_empty()).await;

    // The next leader sends what is left, and nothing twice.
    leader.abort();
    start(&world, json!({})).await;
    world.answer_request(&session, "deny").await;
    world.lead();
    assert_eq!(inbox.next(200).await["error"], "access_denied");
    start(&world, json!({ "requested_expiry": 5 })).await;
    world.wait(6).await;
    assert_eq!(inbox.next(200).await["error"], "expired_token");
    client(&world, "till", merged(inbox.settings("push"), &json!({ "dpop_bound_access_tokens": "true" }))).await;
    assert_eq!(ask(&world, json!({})).await.error().1, "unauthorized_client");
}

#[actix_web::test]
async fn clients_register_their_mode() {
    let world = World::new().await;
    let token = registrar(&world).await;
    let base = json!({ "grant_types": [GRANT], "token_endpoint_auth_method": "client_secret_post",
        "backchannel_token_delivery_mode": "poll" });
    for over in [
        json!({ "backchannel_token_delivery_mode": "mail" }),
        json!({ "backchannel_token_delivery_mode": "ping" }),
        Inbox::new().await.settings("ping"), // without TLS
        json!({ "backchannel_authentication_request_signing_alg": "HS256" }),
        json!({ "token_endpoint_auth_method": "none" }),
    ] {
        let reply = register(&world, &token, merged(base.clone(), &over)).await;
        assert_eq!(reply.error().1, "invalid_client_metadata", "{over}");
    }
    for (algorithm, status) in [(None, 200), (Some("ES256"), 400)] {
        let over = json!({ "backchannel_authentication_request_signing_alg": algorithm });
        let created = register(&world, &token, changed(base.clone(), &over)).await;
        assert_eq!(created.member("backchannel_token_delivery_mode"), "poll");
        let (id, secret) = (created.member("client_id"), created.member("client_secret"));
        let plain = [("scope", "openid"), ("login_hint", "demo"), ("client_id", &id), ("client_secret", &secret)];
        assert_eq!(world.post("bc-authorize", &plain).await.status, status);
    }
}

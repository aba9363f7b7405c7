//! Tests of request objects, at `authorize` and `par`.

use super::{authorize::inputs, *};
use quorate_app::app::site::Compat;
use quorate_base::host;
use quorate_crypto::{
    jose::{KeySet, jwe::Encryption},
    keys::{Algorithm, Purpose},
};

/// Signs as a client does. In these tests, it has a key of the cluster.
fn signed(world: &World, algorithm: Algorithm, claims: &Value) -> String {
    let ring = world.app.ring().expect("keys");
    ring.signer(Purpose::OpenId, algorithm)
        .expect("a key")
        .sign_with(&quorate_crypto::keys::issuer::AnyIssuer, algorithm, claims)
        .expect("signs")
}

fn with_key(world: &World, algorithm: Algorithm, more: &Value) -> Value {
    let ring = world.app.ring().expect("keys");
    let jwk = ring.signer(Purpose::OpenId, algorithm).expect("a key").jwk().expect("public");
    let keys = json!({ "keys": [jwk] }).to_string();
    merged(json!({ "signEncOAuth2ClientConfig": { "publicKeyLocation": "jwks", "jwkSet": keys } }), more)
}

async fn world(provider: Value) -> (World, String) {
    let world = World::new().await;
    world.write("/alpha", Kind::Service, provider::PROVIDER, json!({ "advancedOAuth2Config": provider })).await;
    world.client("/alpha", "c", with_key(&world, Algorithm::ES256, &json!({}))).await;
    world.user("demo").await;
    let session = world.session("demo").await;
    (world, session)
}

fn claims() -> Value {
    let now = host::now().unix_secs();
    json!({ "iss": "c", "aud": ISSUER, "nbf": now, "exp": now + 60, "client_id": "c", "response_type": "code",
        "redirect_uri": CALLBACK, "scope": "read", "state": "inside" })
}

async fn open(world: &World, session: &str, object: &str, more: &[(&str, &str)]) -> Reply {
    let pairs = [&[("client_id", "c"), ("request", object)][..], more].concat();
    let request = TestRequest::get().uri(&format!("{ALPHA}/authorize?{}", form(&pairs)));
    world.send(with_session(request, session)).await
}

async fn allow(world: &World, session: &str, page: &Reply) -> BTreeMap<String, String> {
    assert_eq!(page.status, 200, "{} {}", page.header("location"), page.body);
    let inputs = inputs(&page.body);
    let mut pairs: Vec<(&str, &str)> = inputs.iter().map(|(name, value)| (&**name, &**value)).collect();
    pairs.push(("decision", "allow"));
    world.send(with_session(post(&format!("{ALPHA}/authorize"), &pairs), session)).await.redirected(CALLBACK)
}

#[actix_web::test]
async fn what_the_client_has_signed_wins_over_the_address() {
    let beside = [("response_type", "code"), ("scope", "read write"), ("state", "outside"), ("nonce", "outside")];
    for mode in ["OIDC", "JAR"] {
        let (world, session) = world(json!({ "requestObjectProcessing": mode })).await;
        let object = signed(&world, Algorithm::ES256, &claims());
        let page = open(&world, &session, &object, &beside).await;
        assert!(!page.body.contains("<li>write</li>"), "{}", page.body);
        let answer = allow(&world, &session, &page).await;
        assert_eq!(answer["state"], "inside");
        let code = world.app.views().codes.pin().values().next().expect("a code").clone();
        assert_eq!(code.authorization.nonce.as_deref(), (mode == "OIDC").then_some("outside"));
        assert_eq!(world.redeem("c", &answer["code"], &[]).await.status, 200);
        let alone = open(&world, &session, &object, &[]).await;
        assert_eq!(alone.status, if mode == "JAR" { 200 } else { 400 }, "OpenID Connect repeats the response type");
    }
}

#[actix_web::test]
async fn the_scope_may_be_a_list() {
    let (world, session) = world(json!({ "requestObjectProcessing": "JAR" })).await;
    let object = signed(&world, Algorithm::ES256, &merged(claims(), &json!({ "scope": ["read", "write"] })));
    let answer = allow(&world, &session, &open(&world, &session, &object, &[]).await).await;
    assert_eq!(world.redeem("c", &answer["code"], &[]).await.json()["scope"], "read write");
}

#[actix_web::test]
async fn a_signed_request_can_demand_a_fresh_login() {
    let (world, old) = world(json!({ "requestObjectProcessing": "JAR" })).await;
    let mut said = claims();
    said["prompt"] = json!("login");
    said["max_age"] = json!(3600);
    let reply = open(&world, &old, &signed(&world, Algorithm::ES256, &said), &[]).await;
    let goto = reply.redirected("https://am.example.com:8443/am/UI/Login")["goto"].clone();
    // The login takes longer than the object is valid.
    world.wait(300).await;
    let fresh = world.session("demo").await;
    let back = TestRequest::get().uri(goto.strip_prefix("https://am.example.com:8443").expect("this server"));
    let page = world.send(with_session(back, &fresh)).await;
    assert!(allow(&world, &fresh, &page).await.contains_key("code"));
}

#[actix_web::test]
async fn what_is_wrong_with_a_request_object_is_told_to_the_client() {
    let (world, session) = world(json!({ "expClaimRequiredInRequestObject": true,
        "maxDifferenceBetweenRequestObjectNbfAndExp": 60, "maxAgeOfRequestObjectNbfClaim": 60 }))
    .await;
    let beside = [("response_type", "code"), ("redirect_uri", CALLBACK), ("state", "outside")];
    let refused = async |object: String, says: &str| {
        let answer = open(&world, &session, &object, &beside).await.redirected(CALLBACK);
        assert_eq!((&*answer["error"], &*answer["state"]), ("invalid_request_object", "outside"));
        assert_eq!(answer["error_description"], format!("Invalid request object: {says}"));
    };
    let now = host::now().unix_secs();
    for (member, value, says) in [
        ("iss", json!("other"), "it is from another client"),
        ("client_id", json!("other"), "it is from another client"),
        ("sub", json!("c"), "sub must not be the client, or whoever sees it could authenticate with it"),
        ("aud", json!("https://other.example"), "aud is not the issuer"),
        ("request_uri", json!("urn:x"), "it refers to another one"),
        ("response_type", json!("token"), "response_type differs from the parameter"),
        ("exp", json!(now - 100), "it has expired"),
        ("exp", json!("soon"), "its times are not numbers"),
        ("exp", json!(now + 7200), "it is valid for too long"),
        ("nbf", json!(now + 100), "it is not valid yet"),
        ("nbf", json!(now - 7200), "it is valid for too long"),
        ("scope", Value::Null, "a parameter is null"),
    ] {
        let mut said = claims();
        said[member] = value;
        refused(signed(&world, Algorithm::ES256, &said), says).await;
    }
    let mut endless = claims();
    endless.as_object_mut().expect("an object").remove("exp");
    refused(signed(&world, Algorithm::ES256, &endless), "exp is missing").await;
    let foreign = signed(&world, Algorithm::RS256, &claims());
    refused(foreign, "no key of the client has signed it").await;
    let good = signed(&world, Algorithm::ES256, &claims());
    let unsigned = format!("eyJhbGciOiJub25lIn0.{}.", good.split('.').nth(1).expect("claims"));
    let answer = open(&world, &session, &unsigned, &beside).await.redirected(CALLBACK);
    assert_eq!(answer["error"], "request_not_supported");
    let strict = json!({ "signEncOAuth2ClientConfig": { "requestParameterSignedAlg": "PS256" } });
    world.client("/alpha", "c", with_key(&world, Algorithm::ES256, &strict)).await;
    refused(good, "the client may not sign with this algorithm").await;
}

#[actix_web::test]
async fn signed_requests_can_be_pushed() {
    let (world, session) = world(json!({ "requestObjectProcessing": "JAR" })).await;
    world
        .client(
            "/alpha",
            "c",
            with_key(
                &world,
                Algorithm::ES256,
                &json!({ "advancedOAuth2ClientConfig": { "require_pushed_authorization_requests": true } }),
            ),
        )
        .await;
    let object = signed(&world, Algorithm::ES256, &claims());
    let direct = open(&world, &session, &object, &[]).await;
    assert!(direct.status == 400 && direct.body.contains("have to be pushed"), "{}", direct.body);
    let pairs = [("client_id", "c"), ("client_secret", SECRET), ("request", &*object)];
    let pushed = world.post("par", &pairs).await;
    assert_eq!(pushed.status, 201, "{}", pushed.body);
    let uri = pushed.json()["request_uri"].as_str().expect("a reference").to_owned();
    let query = form(&[("client_id", "c"), ("request_uri", &uri)]);
    let page = TestRequest::get().uri(&format!("{ALPHA}/authorize?{query}"));
    let page = world.send(with_session(page, &session)).await;
    assert_eq!(allow(&world, &session, &page).await["state"], "inside");
    let more = [&pairs[..], &[("scope", "write")]].concat();
    assert_eq!(world.post("par", &more).await.error(), error(400, "invalid_request", "Invalid parameter scope"));
    let mut said = claims();
    said["scope"] = json!("nope");
    let wrong = signed(&world, Algorithm::ES256, &said);
    let pairs = [("client_id", "c"), ("client_secret", SECRET), ("request", &*wrong)];
    assert_eq!(world.post("par", &pairs).await.error().1, "invalid_scope");
}

#[actix_web::test]
async fn a_signed_request_can_be_encrypted_for_this_server() {
    let (world, session) = world(json!({ "requestObjectProcessing": "JAR" })).await;
    let set = world.get(&format!("{ALPHA}/connect/jwk_uri")).await.body;
    let keys = KeySet::parse(set.as_bytes()).expect("a key set");
    let encrypt_with = |wrapping: &str, text: &str| {
        let how = Encryption::parse(Some(wrapping), Some("A256GCM")).expect("served");
        how.recipient(&keys).expect("a key for encryption").encrypt(text, Some("JWT")).expect("encrypts")
    };
    let object = signed(&world, Algorithm::ES256, &claims());
    for wrapping in ["ECDH-ES+A256KW", "RSA-OAEP", "RSA-OAEP-256"] {
        let page = open(&world, &session, &encrypt_with(wrapping, &object), &[]).await;
        assert_eq!(allow(&world, &session, &page).await["state"], "inside", "{wrapping}");
    }
    let encrypt = |text: &str| encrypt_with("ECDH-ES+A256KW", text);
    for wrong in [encrypt(&claims().to_string()), encrypt(&encrypt(&object))] {
        let answer = open(&world, &session, &wrong, &[("response_type", "code")]).await.redirected(CALLBACK);
        assert_eq!(answer["error"], "request_not_supported", "encryption is no signature");
    }
}

#[actix_web::test]
async fn a_signed_request_is_fetched_from_where_the_client_has_registered_it() {
    let compat = Compat { backchannel_to_loopback: true, ..Compat::default() };
    let world = World::with_front(SiteSettings { compat, ..testing::front() }).await;
    let provider = json!({ "advancedOAuth2Config": { "requestObjectProcessing": "JAR" } });
    world.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
    world.user("demo").await;
    let session = world.session("demo").await;
    let object = signed(&world, Algorithm::ES256, &claims());
    let (url, asked) = super::assertions::publish(vec![object, String::new()]).await;
    let registered = json!({ "advancedOAuth2ClientConfig": { "requestUris": [url] } });
    world.client("/alpha", "c", with_key(&world, Algorithm::ES256, &registered)).await;
    let visit = async |uri: &str| {
        let pairs = [("client_id", "c"), ("response_type", "code"), ("request_uri", uri)];
        let request = TestRequest::get().uri(&format!("{ALPHA}/authorize?{}", form(&pairs)));
        world.send(with_session(request, &session)).await
    };
    let page = visit(&format!("{url}#hash-of-the-object")).await;
    assert_eq!(allow(&world, &session, &page).await["state"], "inside");
    assert_eq!(asked.load(Ordering::Relaxed), 1, "consent does not need it again");
    for (uri, fetches) in [(format!("{url}/other"), 1), (url, 2)] {
        assert_eq!(visit(&uri).await.redirected(CALLBACK)["error"], "invalid_request_uri", "{uri}");
        assert_eq!(asked.load(Ordering::Relaxed), fetches, "{uri}");
    }
}

//! Tests of client authentication with signed assertions, and of the keys behind them.

use super::*;
use quorate_app::{app::site::Compat, clock};
use quorate_crypto::keys::{Algorithm, Purpose};
use std::sync::atomic::AtomicUsize;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpListener,
};

pub(super) const TYPE: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";

/// Signs as a client does. In these tests, it has a key of the cluster.
pub(super) fn signed(server: &TestServer, algorithm: Algorithm, claims: &Value) -> String {
    let ring = server.app.ring().expect("keys");
    ring.signer(Purpose::OpenId, algorithm)
        .expect("a key")
        .sign_with(&quorate_crypto::keys::issuer::AnyIssuer, algorithm, claims)
        .expect("signs")
}

pub(super) fn jwk(server: &TestServer, algorithm: Algorithm) -> Value {
    server.app.ring().expect("keys").signer(Purpose::OpenId, algorithm).expect("a key").jwk().expect("public")
}

pub(super) fn with_keys(keys: &[Value]) -> Value {
    json!({ "_verifier": null, "advancedOAuth2ClientConfig": { "tokenEndpointAuthMethod": "private_key_jwt" },
        "signEncOAuth2ClientConfig": { "publicKeyLocation": "jwks", "jwkSet": json!({ "keys": keys }).to_string() } })
}

pub(super) fn claims(client: &str, jti: &str) -> Value {
    let now = clock::now().unix_secs();
    json!({ "iss": client, "sub": client, "aud": ISSUER, "jti": jti, "iat": now, "exp": now + 60 })
}

pub(super) async fn ask(server: &TestServer, assertion: &str, more: &[(&str, &str)]) -> Response {
    let mut pairs = vec![("grant_type", "client_credentials"), ("scope", "read")];
    pairs.extend([("client_assertion_type", TYPE), ("client_assertion", assertion)]);
    pairs.extend(more);
    server.post_endpoint("access_token", &pairs).await
}

/// G4: the log decides who uses an assertion first.
#[apply(async_test!)]
async fn an_assertion_authenticates_its_client_once() {
    let server = TestServer::for_oauth2().await;
    server.client("/alpha", "c", with_keys(&[jwk(&server, Algorithm::ES256), jwk(&server, Algorithm::RS256)])).await;
    for (algorithm, audience) in [
        (Algorithm::ES256, json!(ISSUER)),
        (Algorithm::PS256, json!(format!("{ISSUER}/access_token"))),
        (Algorithm::RS256, json!([ISSUER, "https://am.example.com:8443/am/oauth2/alpha/access_token"])),
    ] {
        let mut said = claims("c", algorithm.name());
        said["aud"] = audience;
        let assertion = signed(&server, algorithm, &said);
        let reply = ask(&server, &assertion, &[("client_id", "c")]).await;
        assert_eq!(reply.status, 200, "{} {}", algorithm.name(), reply.text);
        let again = ask(&server, &assertion, &[]).await;
        assert_eq!(again.oauth2_error(), error(400, "invalid_client", "Client authentication failed"));
    }
    let mut nameless = claims("c", "");
    nameless.as_object_mut().expect("an object").remove("jti");
    let assertion = signed(&server, Algorithm::ES256, &nameless);
    assert_eq!([ask(&server, &assertion, &[]).await.status, ask(&server, &assertion, &[]).await.status], [200, 400]);
}

#[apply(async_test!)]
async fn what_is_wrong_with_an_assertion_is_told() {
    let server = TestServer::for_oauth2().await;
    server.client("/alpha", "c", with_keys(&[jwk(&server, Algorithm::ES256)])).await;
    let now = clock::now().unix_secs();
    for (member, value, says) in [
        ("exp", Value::Null, "JWT is not valid"),
        ("exp", json!("soon"), "JWT is not valid"),
        ("exp", json!(-1), "JWT is not valid"),
        ("exp", json!(now - 100), "JWT has expired"),
        ("exp", json!(now + 4000), "JWT expiration time is unreasonable"),
        ("iat", json!(now - 4000), "JWT expiration time is unreasonable"),
        ("iat", json!(now + 500), "JWT is not valid yet"),
        ("nbf", json!(now + 500), "JWT is not valid yet"),
        ("aud", Value::Null, "Audience validation failed"),
        ("aud", json!([]), "Audience validation failed"),
        ("aud", json!([ISSUER, "https://other.example"]), "Audience validation failed"),
        ("aud", json!("https://am.example.com:8443/am/oauth2/realms/root/realms/beta"), "Audience validation failed"),
        ("jti", json!(7), "JWT is not valid"),
    ] {
        let mut said = claims("c", "x");
        said[member] = value.clone();
        let reply = ask(&server, &signed(&server, Algorithm::ES256, &said), &[]).await;
        assert_eq!(reply.oauth2_error(), error(400, "invalid_client", says), "{member} {value}");
    }
}

#[apply(async_test!)]
async fn only_the_client_itself_can_sign_for_it() {
    let server = TestServer::for_oauth2().await;
    server.client("/alpha", "c", with_keys(&[jwk(&server, Algorithm::ES256)])).await;
    server.client("/alpha", "other", with_keys(&[jwk(&server, Algorithm::RS256)])).await;
    server.client("/alpha", "secret", json!({})).await;
    let mut strict = with_keys(&[jwk(&server, Algorithm::RS256)]);
    strict["signEncOAuth2ClientConfig"]["tokenEndpointAuthSigningAlgorithm"] = json!("PS256");
    server.client("/alpha", "strict", strict).await;
    let failed = error(400, "invalid_client", "Client authentication failed");
    for (client, algorithm) in [
        ("c", Algorithm::RS256),      // the key of another client
        ("strict", Algorithm::RS256), // its key, with another algorithm
        ("secret", Algorithm::ES256), // no keys at all
        ("nobody", Algorithm::ES256),
    ] {
        let reply = ask(&server, &signed(&server, algorithm, &claims(client, "x")), &[]).await;
        assert_eq!(reply.oauth2_error(), failed, "{client}");
    }
    assert_eq!(ask(&server, &signed(&server, Algorithm::PS256, &claims("strict", "y")), &[]).await.status, 200);
    let mut about_another = claims("c", "x");
    about_another["iss"] = json!("other");
    assert_eq!(ask(&server, &signed(&server, Algorithm::ES256, &about_another), &[]).await.oauth2_error(), failed);
    // With a secret as well, or for another client, it counts for nothing, and is not used up.
    let assertion = signed(&server, Algorithm::ES256, &claims("c", "z"));
    for more in [[("client_secret", SECRET)], [("client_id", "other")]] {
        assert_eq!(ask(&server, &assertion, &more).await.oauth2_error().1, "invalid_request");
    }
    assert_eq!(ask(&server, &assertion, &[]).await.status, 200);
    // A client with keys has no secret that would do.
    let asked = [("grant_type", "client_credentials"), ("client_id", "c"), ("client_secret", SECRET)];
    assert_eq!(server.post_endpoint("access_token", &asked).await.oauth2_error(), failed);
}

/// Serves a key set on this machine, and counts the requests. An empty set stands for an error.
pub(super) async fn publish(sets: Vec<String>) -> (String, Arc<AtomicUsize>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let url = format!("http://{}/keys", listener.local_addr().expect("an address"));
    let asked = Arc::new(AtomicUsize::new(0));
    let count = asked.clone();
    actix_web::rt::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let _ = stream.read(&mut [0; 4096]).await;
            let place = count.fetch_add(1, Ordering::Relaxed);
            let set = sets.get(place).or(sets.last()).cloned().unwrap_or_default();
            let status = if set.is_empty() { "500 Broken" } else { "200 OK" };
            let length = set.len();
            let answer = format!("HTTP/1.1 {status}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n{set}");
            let _ = stream.write_all(answer.as_bytes()).await;
        }
    });
    (url, asked)
}

#[apply(async_test!)]
async fn published_keys_are_fetched_when_a_key_is_unknown() {
    let compat = Compat { backchannel_to_loopback: true, ..Compat::default() };
    let server = TestServer::for_oauth2_with(Options {
        site: SiteSettings { compat, ..testing::site_settings() },
        ..Options::default()
    })
    .await;
    let set = |algorithms: &[Algorithm]| {
        json!({ "keys": algorithms.iter().map(|it| jwk(&server, *it)).collect::<Vec<_>>() }).to_string()
    };
    let old = set(&[Algorithm::ES256]);
    let (url, asked) = publish(vec![old, set(&[Algorithm::ES256, Algorithm::ES384]), String::new()]).await;
    let at = |url: &str| {
        json!({ "_verifier": null, "advancedOAuth2ClientConfig": { "tokenEndpointAuthMethod": "private_key_jwt" },
            "signEncOAuth2ClientConfig": { "jwksUri": url } })
    };
    server.client("/alpha", "c", at(&url)).await;
    let sign = |algorithm: Algorithm, jti: &str| signed(&server, algorithm, &claims("c", jti));
    for jti in ["1", "2", "3"] {
        assert_eq!(ask(&server, &sign(Algorithm::ES256, jti), &[]).await.status, 200);
    }
    assert_eq!(asked.load(Ordering::Relaxed), 1);
    // Too soon for another fetch, whoever asks.
    assert_eq!(ask(&server, &sign(Algorithm::ES384, "4"), &[]).await.status, 400);
    assert_eq!(asked.load(Ordering::Relaxed), 1);
    // A change of the client forgets its keys.
    server.client("/alpha", "c", at(&url)).await;
    assert_eq!(ask(&server, &sign(Algorithm::ES384, "5"), &[]).await.status, 200);
    assert_eq!(asked.load(Ordering::Relaxed), 2);
    server.client("/alpha", "c", at(&url)).await;
    assert_eq!(ask(&server, &sign(Algorithm::ES256, "6"), &[]).await.status, 400, "the server is down");
    assert_eq!(asked.load(Ordering::Relaxed), 3);
}

pub(super) const BEARER: &str = "urn:ietf:params:oauth:grant-type:jwt-bearer";
pub(super) const IDP: &str = "https://idp.example.org";

pub(super) async fn trust(server: &TestServer, more: Value) {
    let keys = json!({ "keys": [jwk(server, Algorithm::ES384)] }).to_string();
    let agent = merged(json!({ "_type": "TrustedJwtIssuer", "issuer": IDP, "jwkSet": keys }), &more);
    server.write("/alpha", Kind::Agent, "idp", agent).await;
    let reserved = format!("\u{1}TrustedJwtIssuer\u{1}{IDP}");
    server.write("/alpha", Kind::Agent, &reserved, json!({ "agent": "idp" })).await;
}

#[apply(async_test!)]
async fn a_trusted_issuer_speaks_for_users() {
    let server = TestServer::for_oauth2().await;
    server.client("/alpha", "c", json!({ "advancedOAuth2ClientConfig": { "grantTypes": [BEARER] } })).await;
    server.alpha_user("demo").await;
    let grant = async |said: &Value, algorithm: Algorithm| {
        let assertion = signed(&server, algorithm, said);
        let pairs = [("grant_type", BEARER), ("assertion", &assertion), ("scope", "read write")];
        let pairs = [&pairs[..], &[("client_id", "c"), ("client_secret", SECRET)]].concat();
        [server.post_endpoint("access_token", &pairs).await, server.post_endpoint("access_token", &pairs).await]
    };
    let about = |jti: &str| merged(claims(IDP, jti), &json!({ "sub": "demo" }));
    let refused = async |said: Value, algorithm: Algorithm, says: &str| {
        let [reply, _] = grant(&said, algorithm).await;
        assert_eq!(reply.oauth2_error(), error(400, "invalid_grant", says), "{said}");
    };
    refused(about("1"), Algorithm::ES384, "Unknown JWT issuer").await;
    trust(&server, json!({})).await;
    let [first, second] = grant(&about("1"), Algorithm::ES384).await;
    assert_eq!(first.status, 200, "{}", first.text);
    assert_eq!(second.oauth2_error(), error(400, "invalid_grant", "JWT was used before"));
    let token = first.json();
    assert_eq!((&token["scope"], token.get("refresh_token")), (&json!("read write"), None));
    let known = server.introspect("c", token["access_token"].as_str().expect("a token")).await;
    assert_eq!((&known["active"], &known["sub"]), (&json!(true), &json!("demo")));

    let [limited, _] = grant(&merged(about("2"), &json!({ "scope": ["read", "other"] })), Algorithm::ES384).await;
    assert_eq!(limited.json()["scope"], "read");
    refused(about("3"), Algorithm::ES256, "JWT signature is invalid").await;
    refused(merged(about("4"), &json!({ "aud": "https://other" })), Algorithm::ES384, "Audience validation failed")
        .await;
    refused(merged(about("5"), &json!({ "sub": "nobody" })), Algorithm::ES384, "Not able to read user information.")
        .await;
    trust(&server, json!({ "allowedSubjects": ["babs"] })).await;
    let not_allowed = "Issuer is not authorized to grant consent for this subject";
    refused(about("6"), Algorithm::ES384, not_allowed).await;
}

#[apply(async_test!)]
async fn a_script_says_which_issuers_are_trusted() {
    let compat = Compat { backchannel_to_loopback: true, ..Compat::default() };
    let server = TestServer::for_oauth2_with(Options {
        site: SiteSettings { compat, ..testing::site_settings() },
        ..Options::default()
    })
    .await;
    server.client("/alpha", "c", json!({ "advancedOAuth2ClientConfig": { "grantTypes": [BEARER] } })).await;
    server.alpha_user("demo").await;
    server.write("/alpha", Kind::Service, "oauth-oidc/scriptedJwtIssuers/one", json!({"script": "s"})).await;
    let keys = json!({"keys": [jwk(&server, Algorithm::ES256)]}).to_string();
    let (url, fetches) = publish(vec![keys.clone(); 2]).await;
    let config = |subject: &str| {
        format!(
            "new org.forgerock.oauth2.core.TrustedJwtIssuerConfig(issuer, 'sub', 'scope',
                new java.util.HashSet([{subject}]), null, '{url}', '5 minutes', '1 minute')"
        )
    };
    let failed = "Error running JWT issuer script";
    let cases = [
        (config("idRepository.getIdentity('demo').getName()"), ""),
        (config("'babs'"), "Issuer is not authorized to grant consent for this subject"),
        (config("null"), failed),
        (format!("({{issuer: issuer, jwkSet: '{keys}'}})"), ""),
        (format!("({{issuer: issuer, jwkSet: '{keys}', subjects: ['babs']}})"), failed),
        (format!("({{issuer: 'other', jwkSet: '{keys}'}})"), "Unknown JWT issuer"),
        ("({issuer: issuer})".into(), "JWT signature is invalid"),
        ("null".into(), "Unknown JWT issuer"),
        ("throw 1".into(), failed),
    ];
    for (jti, (source, says)) in cases.into_iter().enumerate() {
        server.alpha_script("s", "OAUTH2_SCRIPTED_JWT_ISSUER", &source).await;
        let assertion =
            signed(&server, Algorithm::ES256, &merged(claims(IDP, &jti.to_string()), &json!({"sub": "demo"})));
        let pairs = [
            ("grant_type", BEARER),
            ("assertion", &assertion),
            ("scope", "read"),
            ("client_id", "c"),
            ("client_secret", SECRET),
        ];
        let (status, _, said) = server.post_endpoint("access_token", &pairs).await.oauth2_error();
        assert_eq!((status == 200, &*said), (says.is_empty(), says), "{source}");
    }
    assert_eq!(fetches.load(Ordering::Relaxed), 1);
}

#[apply(async_test!)]
async fn the_long_path_of_the_top_level_realm_is_its_audience_only() {
    let server = TestServer::for_oauth2().await;
    let audience = json!({"aud": "https://am.example.com:8443/am/oauth2/realms/root/access_token"});
    for (realm, base, is_accepted) in [("/", "/am/oauth2/realms/root", true), ("/alpha", ALPHA, false)] {
        server.client(realm, "c", with_keys(&[jwk(&server, Algorithm::ES256)])).await;
        let jwt = signed(&server, Algorithm::ES256, &merged(claims("c", "x"), &audience));
        let asked = [
            ("grant_type", "client_credentials"),
            ("scope", "read"),
            ("client_assertion_type", TYPE),
            ("client_assertion", &jwt),
        ];
        let reply = server.form_request(&format!("{base}/access_token"), &asked).send().await;
        assert_eq!(reply.status == 200, is_accepted, "{}", reply.text);
    }
}

#[apply(async_test!)]
async fn a_key_may_lack_the_leading_zero_of_a_coordinate() {
    use aws_lc_rs::{
        rand::SystemRandom,
        signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair},
    };
    use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD as BASE64};
    let mut keys = (0..100_000).map(|_| EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).unwrap());
    let key = keys.find(|key| key.public_key().as_ref()[1] == 0).unwrap();
    let (server, point) = (TestServer::for_oauth2().await, key.public_key().as_ref());
    let jwk = json!({"kty": "EC", "crv": "P-256", "x": BASE64.encode(&point[2..33]), "y": BASE64.encode(&point[33..])});
    server.client("/alpha", "c", with_keys(&[jwk])).await;
    let message = [json!({"alg": "ES256"}), claims("c", "1")].map(|part| BASE64.encode(part.to_string())).join(".");
    let signature = BASE64.encode(key.sign(&SystemRandom::new(), message.as_bytes()).unwrap());
    assert_eq!(ask(&server, &format!("{message}.{signature}"), &[]).await.status, 200);
}

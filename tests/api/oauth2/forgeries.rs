//! Tests across endpoints: things that are presented as what they are not.

use super::{
    assertions::{BEARER, IDP, ask, claims, jwk, publish, signed, trust, with_keys},
    *,
};
use crate::support::{Options, Response, TestServer};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::app::site::Compat;
use quorate_base::text::egress::EgressPolicy;
use quorate_crypto::{
    jose::{KeySet, UnverifiedJwt},
    keys::Algorithm,
};
use quorate_outbound::web_client::WebClient;

const CREDENTIALS: [(&str, &str); 2] = [("client_id", "c"), ("client_secret", SECRET)];
const DEVICE: &str = "urn:ietf:params:oauth:grant-type:device_code";

async fn setup() -> TestServer {
    let server = TestServer::for_oauth2().await;
    let grants = ["authorization_code", "refresh_token", "client_credentials", DEVICE, BEARER];
    let settings = json!({ "coreOAuth2ClientConfig": { "scopes": ["openid", "read"], "defaultScopes": ["read"] },
        "advancedOAuth2ClientConfig": { "grantTypes": grants } });
    server.client("/alpha", "c", settings).await;
    server.alpha_user("demo").await;
    server
}

async fn send(server: &TestServer, endpoint: &str, pairs: &[(&str, &str)]) -> Response {
    server.post_endpoint(endpoint, &[pairs, &CREDENTIALS].concat()).await
}

/// G4: with (r, s), (r, n - s) is a valid ECDSA signature, too.
#[apply(async_test!)]
async fn an_assertion_without_id_is_the_same_under_another_signature() {
    const ORDER: [u128; 2] = [0xffff_ffff_0000_0000_ffff_ffff_ffff_ffff, 0xbce6_faad_a717_9e84_f3b9_cac2_fc63_2551];
    let server = TestServer::for_oauth2().await;
    server.client("/alpha", "c", with_keys(&[jwk(&server, Algorithm::ES256)])).await;
    let mut said = claims("c", "");
    said.as_object_mut().expect("an object").remove("jti");
    let assertion = signed(&server, Algorithm::ES256, &said);
    let (message, signature) = assertion.rsplit_once('.').expect("a JWS");
    let signature = URL_SAFE_NO_PAD.decode(signature).expect("base64");
    let [high, low] = [32, 48].map(|at| u128::from_be_bytes(*signature[at..].first_chunk().expect("16 bytes")));
    let (low, borrows) = ORDER[1].overflowing_sub(low);
    let high = ORDER[0] - high - u128::from(borrows);
    let twin = URL_SAFE_NO_PAD.encode([&signature[..32], &high.to_be_bytes(), &low.to_be_bytes()].concat());
    assert_eq!(ask(&server, &format!("{message}.{twin}"), &[]).await.status, 200);
    assert_eq!(ask(&server, &assertion, &[]).await.status, 400);
}

#[apply(async_test!)]
async fn a_confidential_client_gets_nothing_for_its_name_alone() {
    let server = setup().await;
    let code = server.code(&server.alpha_session("demo").await, "c", "read", &[]).await;
    let both_ways = async |endpoint: &str, pairs: &[(&str, &str)]| {
        let nameless = server.post_endpoint(endpoint, &[pairs, &CREDENTIALS[..1]].concat()).await;
        assert_eq!(nameless.oauth2_error().1, "invalid_client", "{endpoint}");
        let reply = send(&server, endpoint, pairs).await;
        assert!(reply.status < 300, "{endpoint} {}", reply.text);
        reply
    };
    let redeem = [("grant_type", "authorization_code"), ("code", &code), ("redirect_uri", CALLBACK)];
    let token = both_ways("access_token", &redeem).await.field("refresh_token");
    let tokens = both_ways("access_token", &[("grant_type", "refresh_token"), ("refresh_token", &token)]).await;
    for endpoint in ["introspect", "token/revoke"] {
        both_ways(endpoint, &[("token", &tokens.field("access_token"))]).await;
    }
    both_ways("par", &[("response_type", "code"), ("scope", "read")]).await;
    both_ways("device/code", &[("scope", "read")]).await;
}

#[apply(async_test!)]
async fn nothing_that_the_server_hands_out_passes_for_another_kind() {
    let server = setup().await;
    let session = server.alpha_session("demo").await;
    let tokens = server.redeem("c", &server.code(&session, "c", "openid", &[]).await, &[]).await;
    let response = server.allow(&session, "c", "openid", &[("response_mode", "jwt")]).await.redirected(CALLBACK);
    let mut all = ["access_token", "id_token", "refresh_token"].map(|kind| (kind, tokens.field(kind))).to_vec();
    all.extend([
        ("introspection", introspected(&server, &tokens.field("access_token")).await.text),
        ("code", server.code(&session, "c", "openid", &[]).await),
        ("device_code", send(&server, "device/code", &[("scope", "read")]).await.field("device_code")),
        ("response", response["response"].clone()),
        ("session", session),
    ]);
    for (kind, value) in &all {
        let userinfo = server.get(&format!("{ALPHA}/userinfo")).bearer(value).send().await;
        assert_eq!(userinfo.status, if *kind == "access_token" { 200 } else { 401 }, "{kind}");
        let info = send(&server, "idtokeninfo", &[("id_token", value)]).await;
        assert_eq!(info.status == 200, *kind == "id_token", "{kind} {}", info.text);
        for (grant, name) in [
            ("authorization_code", "code"),
            ("refresh_token", "refresh_token"),
            (DEVICE, "device_code"),
            (BEARER, "assertion"),
        ] {
            let reply =
                send(&server, "access_token", &[("grant_type", grant), (name, value), ("redirect_uri", CALLBACK)])
                    .await;
            let is_taken = reply.status == 200 || reply.oauth2_error().1 == "authorization_pending";
            assert_eq!(is_taken, *kind == name, "{kind} as {name}: {}", reply.text);
        }
    }
}

async fn introspected(server: &TestServer, token: &str) -> Response {
    let request =
        server.form_request(&format!("{ALPHA}/introspect"), &[&CREDENTIALS[..], &[("token", token)]].concat());
    request.header(header::ACCEPT, "application/token-introspection+jwt").send().await
}

/// RFC 9701 §5, §8.1: it has a type of its own, and neither `sub` nor `exp`.
#[apply(async_test!)]
async fn a_signed_introspection_response_does_not_look_like_a_token() {
    let server = setup().await;
    let keys =
        KeySet::parse(server.get(&format!("{ALPHA}/connect/jwk_uri")).send().await.text.as_bytes()).expect("keys");
    for (token, active) in [(server.token("c", "read").await, true), ("unknown".into(), false)] {
        let reply = introspected(&server, &token).await;
        assert_eq!(reply.header_text("content-type"), "application/token-introspection+jwt");
        let signed = UnverifiedJwt::parse(&reply.text).expect("a JWS");
        assert_eq!(signed.header["typ"], "token-introspection+jwt");
        let said = json!(signed.verify(&keys, &[Algorithm::RS256]).expect("verifies"));
        let (told, issued) = (&said["token_introspection"], said["iat"].as_u64().expect("a time"));
        assert_eq!(said, json!({ "iss": ISSUER, "aud": "c", "iat": issued, "token_introspection": told }));
        assert_eq!((&told["active"], told.get("scope").is_some()), (&json!(active), active));
    }
}

#[apply(async_test!)]
async fn a_jwt_without_its_signature_counts_nowhere() {
    let server = setup().await;
    server.client("/alpha", "signer", with_keys(&[jwk(&server, Algorithm::ES256)])).await;
    trust(&server, json!({})).await;
    let code = server.code(&server.alpha_session("demo").await, "c", "openid", &[]).await;
    let genuine = [
        signed(&server, Algorithm::ES256, &claims("signer", "1")),
        signed(&server, Algorithm::ES384, &merged(claims(IDP, "1"), &json!({ "sub": "demo" }))),
        server.redeem("c", &code, &[]).await.field("id_token"),
        dpop::Holder::new(1).proof("POST", "access_token", &json!({})),
    ];
    let present = async |[client, grant, id_token, proof]: [String; 4]| {
        let asked = [&CREDENTIALS[..], &[("grant_type", "client_credentials")]].concat();
        [
            ask(&server, &client, &[]).await.status,
            send(&server, "access_token", &[("grant_type", BEARER), ("assertion", &grant)]).await.status,
            send(&server, "idtokeninfo", &[("id_token", &id_token)]).await.status,
            server.form_request(&format!("{ALPHA}/access_token"), &asked).header("DPoP", proof).send().await.status,
        ]
    };
    for over in [json!({}), json!({ "alg": "none" }), json!({ "alg": "nOnE" }), json!({ "alg": null })] {
        let stripped = genuine.each_ref().map(|jwt| {
            let header = merged(UnverifiedJwt::parse(jwt).expect("a JWS").header.into(), &over).to_string();
            format!("{}.{}.", URL_SAFE_NO_PAD.encode(header), jwt.split('.').nth(1).expect("claims"))
        });
        assert_eq!(present(stripped).await, [400; 4], "{over}");
    }
    assert_eq!(present(genuine).await, [200; 4]);
}

/// RFC 9700 §4.15.
#[apply(async_test!)]
async fn a_client_with_the_name_of_a_user_is_not_that_user() {
    let server = setup().await;
    for form in [json!({}), stateless()] {
        let scopes = json!({ "coreOAuth2ClientConfig": { "scopes": ["openid", "email", "mail"] } });
        server.client("/alpha", "demo", merged(form, &scopes)).await;
        let token = server.token("demo", "openid email mail").await;
        let get = |endpoint: &str| server.get(&format!("{ALPHA}/{endpoint}")).bearer(&token).send();
        assert_ne!(get("userinfo").await.status, 200);
        let info = get("tokeninfo").await;
        assert!(info.status == 200 && !info.text.contains("@example.com"), "{}", info.text);
    }
}

#[apply(async_test!)]
async fn no_issuer_vouches_for_an_inactive_user() {
    let server = setup().await;
    trust(&server, json!({})).await;
    server.write("/alpha", Kind::User, "demo", json!({ "username": "demo", "inetUserStatus": ["Inactive"] })).await;
    let assertion = signed(&server, Algorithm::ES384, &merged(claims(IDP, "1"), &json!({ "sub": "demo" })));
    let reply = send(&server, "access_token", &[("grant_type", BEARER), ("assertion", &assertion)]).await;
    assert_eq!(reply.oauth2_error(), error(400, "invalid_grant", "Not able to read user information."));
}

/// Returns the status of a token request of a client whose keys are at `url`.
async fn with_keys_at(server: &TestServer, url: &str) -> u16 {
    let location = json!({ "signEncOAuth2ClientConfig": { "publicKeyLocation": "jwks_uri", "jwksUri": url } });
    server.client("/alpha", "c", merged(with_keys(&[]), &location)).await;
    ask(server, &signed(server, Algorithm::ES256, &claims("c", url)), &[]).await.status
}

#[apply(async_test!)]
async fn published_keys_count_only_in_a_set_of_bounded_size() {
    let compat = Compat { backchannel_to_loopback: true, ..Compat::default() };
    let server = TestServer::for_oauth2_with(Options {
        site: SiteSettings { compat, ..testing::site_settings() },
        ..Options::default()
    })
    .await;
    let key = jwk(&server, Algorithm::ES256);
    for (set, status) in [
        (json!({ "keys": [key] }).to_string(), 200),
        (json!({ "keys": vec![&key; 101] }).to_string(), 400),
        (json!({ "keys": [key], "more": "x".repeat(256 << 10) }).to_string(), 400),
        ("<html>".into(), 400),
    ] {
        let (url, asked) = publish(vec![set]).await;
        assert_eq!((with_keys_at(&server, &url).await, asked.load(Ordering::Relaxed)), (status, 1));
    }
}

#[apply(async_test!)]
async fn keys_are_not_fetched_from_this_machine_however_it_is_spelled() {
    let server = TestServer::for_oauth2().await;
    let (url, asked) = publish(vec![json!({ "keys": [jwk(&server, Algorithm::ES256)] }).to_string()]).await;
    assert_eq!(with_keys_at(&server, &url).await, 400, "without TLS");
    // The client of a real node: that of these tests reaches everything.
    let client = WebClient::new(rustls::RootCertStore::empty(), EgressPolicy::Outside, "out of reach");
    for host in ["127.0.0.1", "127.1", "2130706433", "0x7f.0.0.1", "0177.0.0.1", "[::ffff:127.0.0.1]"] {
        let url: reqwest::Url = url.replace("127.0.0.1", host).parse().expect("a URL");
        assert_eq!(client.fetch(url.as_str(), "*/*", 4096).await.err().as_deref(), Some("out of reach"), "{host}");
    }
    assert_eq!(asked.load(Ordering::Relaxed), 0);
}

//! Tests of clients that follow the FAPI 2.0 Security Profile.

use super::{
    assertions::{TYPE, claims, jwk, signed, with_keys},
    dpop::Holder,
    *,
};
use crate::support::{Response, TestServer};
use quorate_crypto::keys::Algorithm;

/// Client that the profile allows; `over` changes its settings.
async fn client(server: &TestServer, over: Value) {
    let keys = with_keys(&[jwk(server, Algorithm::ES256), jwk(server, Algorithm::RS256)]);
    let strict = json!({ "advancedOAuth2ClientConfig": { "securityProfile": "fapi2-security",
        "grantTypes": ["authorization_code", "refresh_token", "password"], "isConsentImplied": true } });
    server.client("/alpha", "bank", merged(merged(keys, &strict), &over)).await;
}

/// Sends a request of the client with a new assertion and, unless `holder` is absent, a proof.
async fn send(server: &TestServer, endpoint: &str, holder: Option<&Holder>, pairs: &[(&str, &str)]) -> Response {
    let assertion = signed(server, Algorithm::PS256, &claims("bank", &quorate_base::host::random_id().to_string()));
    let pairs = [pairs, &[("client_assertion_type", TYPE), ("client_assertion", &assertion)]].concat();
    let request = server.form_request(&format!("{ALPHA}/{endpoint}"), &pairs);
    let proof = holder.map(|holder| holder.proof("POST", endpoint, &json!({})));
    proof.into_iter().fold(request, |request, proof| request.header("DPoP", proof)).send().await
}

const ASKED: [(&str, &str); 5] = [
    ("response_type", "code"),
    ("redirect_uri", CALLBACK),
    ("scope", "read"),
    ("code_challenge", CHALLENGE),
    ("code_challenge_method", "S256"),
];

#[apply(async_test!)]
async fn the_profile_works_from_end_to_end() {
    let server = TestServer::for_oauth2().await;
    client(&server, json!({})).await;
    server.alpha_user("demo").await;
    let session = server.alpha_session("demo").await;
    let holder = Holder::new(1);
    let pushed = send(&server, "par", Some(&holder), &ASKED).await;
    assert_eq!(pushed.status, 201, "{}", pushed.text);
    let uri = pushed.json()["request_uri"].as_str().expect("a reference").to_owned();
    let pairs = [("client_id", "bank"), ("request_uri", &*uri), ("decision", "allow"), ("csrf", &*session)];
    let reply = server.form_request(&format!("{ALPHA}/authorize"), &pairs).session_cookie(&session).send().await;
    let code = reply.redirected(CALLBACK)["code"].clone();
    let redeem = [("grant_type", "authorization_code"), ("code", &*code), ("redirect_uri", CALLBACK)];
    let redeem = [&redeem[..], &[("code_verifier", VERIFIER)]].concat();
    let thief = send(&server, "access_token", Some(&Holder::new(2)), &redeem).await;
    assert_eq!(thief.oauth2_error().1, "invalid_grant");
    let tokens = send(&server, "access_token", Some(&holder), &redeem).await.json();
    assert_eq!(tokens["token_type"], "DPoP", "{tokens}");
    let refresh = tokens["refresh_token"].as_str().expect("a refresh token");
    let pairs = [("grant_type", "refresh_token"), ("refresh_token", refresh)];
    for _ in 0..2 {
        let again = send(&server, "access_token", Some(&holder), &pairs).await.json();
        assert_eq!(
            again.get("refresh_token").and_then(Value::as_str).unwrap_or(refresh),
            refresh,
            "it is not replaced"
        );
        assert_eq!(again["token_type"], "DPoP");
    }
}

#[apply(async_test!)]
async fn what_the_profile_forbids_is_refused_with_the_rule() {
    let server = TestServer::for_oauth2().await;
    client(&server, json!({})).await;
    let holder = Holder::new(1);
    let with = |name: &'static str, value: &'static str| {
        ASKED.into_iter().map(|(known, old)| (known, if known == name { value } else { old })).collect::<Vec<_>>()
    };
    for (pairs, rule) in [
        (with("response_type", "token"), "Response type is not supported"),
        (with("redirect_uri", ""), "requests contain redirect_uri (5.3.2.2)"),
        (with("code_challenge_method", ""), "requests contain an S256 challenge (5.3.2.2)"),
    ] {
        let (status, _, says) = send(&server, "par", Some(&holder), &pairs).await.oauth2_error();
        assert!(status == 400 && says.contains(rule), "{says}");
    }
    let http = ["http://127.0.0.1.evil.example/cb", "http://127.0.0.1evil.example/cb", "HTTP://rp.example.com/cb"];
    let on_device = ["http://127.0.0.1:8080/cb", "http://[::1]/cb"];
    let all = [&http[..], &on_device, &["http://localhost/cb"]].concat();
    client(&server, json!({ "coreOAuth2ClientConfig": { "redirectionUris": all } })).await;
    for uri in all {
        let reply = send(&server, "par", Some(&holder), &with("redirect_uri", uri)).await;
        match on_device.contains(&uri) {
            true => assert_eq!(reply.status, 201, "{uri} {}", reply.text),
            false => {
                assert!(
                    reply.oauth2_error().2.contains("responses go to https addresses (5.3.2.2)"),
                    "{uri} {}",
                    reply.text
                )
            }
        }
    }
    client(&server, json!({})).await;
    let direct = server.get(&format!("{ALPHA}/authorize?client_id=bank&{}", form(&ASKED))).send().await;
    assert!(direct.redirected(CALLBACK)["error_description"].contains("authorization requests are pushed (5.3.2.2)"));
    let password = [("grant_type", "password"), ("username", "demo"), ("password", "x")];
    let provider = json!({ "advancedOAuth2Config": { "grantTypes": ["password", "authorization_code"] } });
    server.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
    let code = [("grant_type", "authorization_code"), ("code", "x"), ("redirect_uri", CALLBACK)];
    for (pairs, holder, rule) in [
        (&password[..], Some(&holder), "there is no password grant (5.3.2.1)"),
        (&code[..], None, "tokens are bound to a key or a certificate that the client proves (5.3.2.1)"),
    ] {
        let (_, _, says) = send(&server, "access_token", holder, pairs).await.oauth2_error();
        assert_eq!(says, format!("FAPI 2.0 Security Profile: {rule}"));
    }
    // Whoever configures the client: the rule holds for a client with a secret, and for one that signs with RS256.
    let secret = json!({ "advancedOAuth2ClientConfig": { "securityProfile": "fapi2-security" } });
    server.client("/alpha", "weak", secret).await;
    let pairs = [("grant_type", "authorization_code"), ("client_id", "weak"), ("client_secret", SECRET)];
    let (_, code, says) = server.post_endpoint("access_token", &pairs).await.oauth2_error();
    assert_eq!(code, "invalid_client");
    assert!(says.ends_with("clients authenticate with a key or a certificate (5.3.2.1)"), "{says}");
    let assertion = signed(&server, Algorithm::RS256, &claims("bank", "rs"));
    let pairs = [&ASKED[..], &[("client_assertion_type", TYPE), ("client_assertion", &assertion)]].concat();
    assert_eq!(server.post_endpoint("par", &pairs).await.oauth2_error().1, "invalid_client");
}

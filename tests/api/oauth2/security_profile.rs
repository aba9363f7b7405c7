//! Tests of clients that follow the FAPI 2.0 Security Profile.

use super::{
    assertions::{TYPE, claims, jwk, signed, with_keys},
    dpop::Holder,
    *,
};
use quorate_crypto::keys::Algorithm;

/// Client that the profile allows; `over` changes its settings.
async fn client(world: &World, over: Value) {
    let keys = with_keys(&[jwk(world, Algorithm::ES256), jwk(world, Algorithm::RS256)]);
    let strict = json!({ "advancedOAuth2ClientConfig": { "securityProfile": "fapi2-security",
        "grantTypes": ["authorization_code", "refresh_token", "password"], "isConsentImplied": true } });
    world.client("/alpha", "bank", merged(merged(keys, &strict), &over)).await;
}

/// Sends a request of the client with a new assertion and, unless `holder` is absent, a proof.
async fn send(world: &World, endpoint: &str, holder: Option<&Holder>, pairs: &[(&str, &str)]) -> Reply {
    let assertion = signed(world, Algorithm::PS256, &claims("bank", &quorate_base::host::random_id().to_string()));
    let pairs = [pairs, &[("client_assertion_type", TYPE), ("client_assertion", &assertion)]].concat();
    let request = post(&format!("{ALPHA}/{endpoint}"), &pairs);
    let proof = holder.map(|holder| holder.proof("POST", endpoint, &json!({})));
    world.send(proof.into_iter().fold(request, |request, proof| request.insert_header(("DPoP", proof)))).await
}

const ASKED: [(&str, &str); 5] = [
    ("response_type", "code"),
    ("redirect_uri", CALLBACK),
    ("scope", "read"),
    ("code_challenge", CHALLENGE),
    ("code_challenge_method", "S256"),
];

#[actix_web::test]
async fn the_profile_works_from_end_to_end() {
    let world = World::new().await;
    client(&world, json!({})).await;
    world.user("demo").await;
    let session = world.session("demo").await;
    let holder = Holder::new(1);
    let pushed = send(&world, "par", Some(&holder), &ASKED).await;
    assert_eq!(pushed.status, 201, "{}", pushed.body);
    let uri = pushed.json()["request_uri"].as_str().expect("a reference").to_owned();
    let pairs = [("client_id", "bank"), ("request_uri", &*uri), ("decision", "allow"), ("csrf", &*session)];
    let reply = world.send(with_session(post(&format!("{ALPHA}/authorize"), &pairs), &session)).await;
    let code = reply.redirected(CALLBACK)["code"].clone();
    let redeem = [("grant_type", "authorization_code"), ("code", &*code), ("redirect_uri", CALLBACK)];
    let redeem = [&redeem[..], &[("code_verifier", VERIFIER)]].concat();
    let thief = send(&world, "access_token", Some(&Holder::new(2)), &redeem).await;
    assert_eq!(thief.error().1, "invalid_grant");
    let tokens = send(&world, "access_token", Some(&holder), &redeem).await.json();
    assert_eq!(tokens["token_type"], "DPoP", "{tokens}");
    let refresh = tokens["refresh_token"].as_str().expect("a refresh token");
    let pairs = [("grant_type", "refresh_token"), ("refresh_token", refresh)];
    for _ in 0..2 {
        let again = send(&world, "access_token", Some(&holder), &pairs).await.json();
        assert_eq!(
            again.get("refresh_token").and_then(Value::as_str).unwrap_or(refresh),
            refresh,
            "it is not replaced"
        );
        assert_eq!(again["token_type"], "DPoP");
    }
}

#[actix_web::test]
async fn what_the_profile_forbids_is_refused_with_the_rule() {
    let world = World::new().await;
    client(&world, json!({})).await;
    let holder = Holder::new(1);
    let with = |name: &'static str, value: &'static str| {
        ASKED.into_iter().map(|(known, old)| (known, if known == name { value } else { old })).collect::<Vec<_>>()
    };
    for (pairs, rule) in [
        (with("response_type", "token"), "Response type is not supported"),
        (with("redirect_uri", ""), "requests contain redirect_uri (5.3.2.2)"),
        (with("code_challenge_method", ""), "requests contain an S256 challenge (5.3.2.2)"),
    ] {
        let (status, _, says) = send(&world, "par", Some(&holder), &pairs).await.error();
        assert!(status == 400 && says.contains(rule), "{says}");
    }
    let http = ["http://127.0.0.1.evil.example/cb", "http://127.0.0.1evil.example/cb", "HTTP://rp.example.com/cb"];
    let on_device = ["http://127.0.0.1:8080/cb", "http://[::1]/cb"];
    let all = [&http[..], &on_device, &["http://localhost/cb"]].concat();
    client(&world, json!({ "coreOAuth2ClientConfig": { "redirectionUris": all } })).await;
    for uri in all {
        let reply = send(&world, "par", Some(&holder), &with("redirect_uri", uri)).await;
        match on_device.contains(&uri) {
            true => assert_eq!(reply.status, 201, "{uri} {}", reply.body),
            false => {
                assert!(reply.error().2.contains("responses go to https addresses (5.3.2.2)"), "{uri} {}", reply.body)
            }
        }
    }
    client(&world, json!({})).await;
    let direct = world.get(&format!("{ALPHA}/authorize?client_id=bank&{}", form(&ASKED))).await;
    assert!(direct.redirected(CALLBACK)["error_description"].contains("authorization requests are pushed (5.3.2.2)"));
    let password = [("grant_type", "password"), ("username", "demo"), ("password", "x")];
    let provider = json!({ "advancedOAuth2Config": { "grantTypes": ["password", "authorization_code"] } });
    world.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
    let code = [("grant_type", "authorization_code"), ("code", "x"), ("redirect_uri", CALLBACK)];
    for (pairs, holder, rule) in [
        (&password[..], Some(&holder), "there is no password grant (5.3.2.1)"),
        (&code[..], None, "tokens are bound to a key or a certificate that the client proves (5.3.2.1)"),
    ] {
        let (_, _, says) = send(&world, "access_token", holder, pairs).await.error();
        assert_eq!(says, format!("FAPI 2.0 Security Profile: {rule}"));
    }
    // Whoever configures the client: the rule holds for a client with a secret, and for one that signs with RS256.
    let secret = json!({ "advancedOAuth2ClientConfig": { "securityProfile": "fapi2-security" } });
    world.client("/alpha", "weak", secret).await;
    let pairs = [("grant_type", "authorization_code"), ("client_id", "weak"), ("client_secret", SECRET)];
    let (_, code, says) = world.post("access_token", &pairs).await.error();
    assert_eq!(code, "invalid_client");
    assert!(says.ends_with("clients authenticate with a key or a certificate (5.3.2.1)"), "{says}");
    let assertion = signed(&world, Algorithm::RS256, &claims("bank", "rs"));
    let pairs = [&ASKED[..], &[("client_assertion_type", TYPE), ("client_assertion", &assertion)]].concat();
    assert_eq!(world.post("par", &pairs).await.error().1, "invalid_client");
}

//! G10: tokens of release 0.3.0 are still accepted, and new ones have the same format.
//!
//! `release_tokens.json` contains a key ring and tokens of the realm `/alpha` that the binary of that release created.
//! The ring is encrypted with the master key of the test server. Never regenerate the file; add another one.

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{
    app::{AppState, put},
    identity::sessions,
    testing,
};
use quorate_authn::journey::auth_id;
use quorate_crypto::{
    jose::{UnverifiedJwt, jwe::direct, jws},
    keys::{self, Algorithm, Purpose, RING, aead, issuer::AnyIssuer},
    secrets::sha256,
};
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath, Timestamp};
use quorate_tokens::client_based;
use serde_json::{Value, json};

/// Replaces the key ring with that of the samples, and returns the samples.
pub async fn install_samples(app: &AppState) -> Value {
    let samples: Value = serde_json::from_str(include_str!("release_tokens.json")).expect("JSON");
    let key = DocumentKey::new(&RealmPath::root(), Kind::Keys, RING);
    testing::write(app, vec![put(key, Precondition::Any, &samples["keyRing"], Vec::new(), false)])
        .await
        .expect("written");
    samples
}

/// Returns the claims of a persistent cookie, with the keys that release 0.3.0 derives.
pub fn cookie_claims(app: &AppState, realm: &str, cookie: &str) -> Value {
    let (ring, secret) = (app.ring().expect("keys"), URL_SAFE_NO_PAD.encode(sha256(b"")));
    let [encryption, signing] = ["encrypt", "sign"].map(|purpose| {
        keys::derive(&ring, &format!("persistent cookie 1 {purpose} {secret} session-jwt {realm}")).expect("a key")
    });
    let signed = String::from_utf8(direct::decrypt(&encryption, cookie).expect("decrypts")).expect("text");
    jws::verify_hs256(&signing, &signed).expect("verifies")
}

fn text(value: &Value) -> &str {
    value.as_str().expect("a string")
}

/// Decodes the header (0) or the payload (1).
fn part(jwt: &str, index: usize) -> Value {
    let bytes = URL_SAFE_NO_PAD.decode(jwt.split('.').nth(index).expect("a JWT")).expect("base64url");
    serde_json::from_slice(&bytes).expect("JSON")
}

#[apply(async_test!)]
async fn the_same_keys_are_derived_and_published() {
    let (app, _) = testing::app().await;
    let (samples, ring) = (install_samples(&app).await, app.ring().expect("keys"));
    let published: Vec<Value> = ring.published().chain(ring.published_others()).collect();
    assert_eq!(json!({ "keys": published }), samples["jwks"]);
}

#[apply(async_test!)]
async fn signed_tokens_verify_and_new_ones_have_the_same_header() {
    let (app, _) = testing::app().await;
    let (samples, ring) = (install_samples(&app).await, app.ring().expect("keys"));
    let access_tokens = samples["accessTokens"].as_object().expect("tokens").iter();
    let id_tokens = samples["idTokens"].as_object().expect("tokens").iter().filter(|(name, _)| *name != "HS256");
    let all = access_tokens.map(|it| (Purpose::ClientBasedTokens, it)).chain(id_tokens.map(|it| (Purpose::OpenId, it)));
    assert_eq!(all.clone().count(), 18);
    for (purpose, (name, token)) in all {
        let (token, algorithm) = (text(token), Algorithm::parse(name).expect("an algorithm"));
        let claims = part(token, 1);
        assert_eq!(ring.verify(purpose, token).as_ref(), Some(&claims), "{purpose:?} {name}");
        let new = ring.signer(purpose, algorithm).expect("mapped").sign_with(&AnyIssuer, algorithm, &claims);
        assert_eq!(part(&new.expect("signs"), 0), part(token, 0), "{purpose:?} {name}");
    }
}

#[apply(async_test!)]
async fn an_id_token_signed_with_a_client_secret_verifies() {
    let (app, _) = testing::app().await;
    let (samples, ring) = (install_samples(&app).await, app.ring().expect("keys"));
    let token = UnverifiedJwt::parse(text(&samples["idTokens"]["HS256"])).expect("a JWT");
    let mut claims = token.verify_with_secret(&[b's'; 64]).expect("verifies").clone();
    let mark = claims.remove("forgerock").expect("the mark of the cluster");
    let digest = sha256(json!(claims).to_string().as_bytes());
    assert_eq!(aead::decrypt(&ring, "mark of signed claims", text(&mark["sig"])), Some(digest.to_vec()));
}

#[apply(async_test!)]
async fn compressed_and_encrypted_access_tokens_are_read() {
    let (app, _) = testing::app().await;
    let (samples, ring) = (install_samples(&app).await, app.ring().expect("keys"));
    let [compressed, encrypted] = ["compressedAccessToken", "encryptedAccessToken"].map(|name| text(&samples[name]));
    for token in [compressed, encrypted] {
        assert_eq!(client_based::verified(&app, token).expect("keys").expect("verifies")["client_id"], "app");
    }
    let key = ring.signer(Purpose::ClientBasedTokens, Algorithm::ES256).expect("mapped");
    let new = key.sign_compressed(&AnyIssuer, Algorithm::ES256, &json!({})).expect("signs");
    assert_eq!(part(&new, 0), part(compressed, 0));
    assert_eq!(part(&client_based::encrypt(&ring, &new).expect("encrypts"), 0), part(encrypted, 0));
}

#[apply(async_test!)]
async fn a_session_and_an_auth_id_are_read() {
    let (app, _) = testing::app().await;
    let samples = install_samples(&app).await;
    let (_, session) = sessions::client_based::open(&app, text(&samples["session"])).expect("a session");
    assert_eq!((session.data.realm.as_str(), &*session.data.subject.id), ("/alpha", "ann"));
    let auth_id = text(&samples["authId"]);
    let issued = Timestamp(part(auth_id, 1)["iat"].as_u64().expect("a time") * 1000);
    let Ok(step) = auth_id::open(&app, &RealmPath::from("/alpha"), auth_id, issued) else { panic!("rejected") };
    assert_eq!(step.journey.state.text("username"), Some("ann"));
}

//! The certification plans `fapi2-security-profile-final-test-plan` and `fapi2-message-signing-final-test-plan` of the
//! OpenID Foundation, for `private_key_jwt` and `mtls`, with tokens bound by DPoP and by certificates. Each case names the
//! published test that it stands for, without the prefix `fapi2-security-profile-final-`.

use super::{
    assertions::{TYPE, claims, jwk, signed, with_keys},
    certificates::{self, PROXY, with_certificate},
    dpop::Holder,
    *,
};
use crate::support::{Response, TestServer};
use quorate_app::clock;
use quorate_base::host;
use quorate_crypto::keys::Algorithm;

/// Way in which a client proves something.
#[derive(Clone, Copy, PartialEq, Eq)]
enum By {
    Key,
    Certificate,
}

/// Runs the tests that all variants of the plans have, for one way to authenticate and one to bind tokens.
macro_rules! variant {
    ($name:ident, $authenticates:ident, $binds:ident) => {
        variant!($name, $authenticates, $binds:
            a_client_gets_signed_answers_and_tokens_that_are_bound_to_its_key
            request_objects_are_accepted_and_refused_as_published
            a_reference_is_for_one_client_and_one_answer
            codes_are_redeemed_once_by_their_client_with_its_key
            refresh_tokens_and_access_tokens_need_their_client_and_its_key);
    };
    ($name:ident, $authenticates:ident, $binds:ident: $($test:ident)*) => {
        mod $name {
            use super::{Bank, By};
            $(#[apply(async_test!)]
            async fn $test() {
                super::$test(Bank::new(By::$authenticates, By::$binds).await).await;
            })*
        }
    };
}

variant!(private_key_jwt_and_dpop, Key, Key);
variant!(private_key_jwt_and_mtls, Key, Certificate);
variant!(mtls_and_dpop, Certificate, Key);
variant!(mtls_and_mtls, Certificate, Certificate);

/// A client that has to sign its messages, and its user.
struct Bank {
    server: TestServer,
    session: String,
    holder: Holder,
    certificates: BTreeMap<&'static str, rcgen::Certificate>,
    authenticates: By,
    binds: By,
}

const SIGNING: Algorithm = Algorithm::PS256;

fn id() -> String {
    host::random_id().to_string()
}

fn now() -> u64 {
    clock::now().unix_secs()
}

impl Bank {
    async fn new(authenticates: By, binds: By) -> Self {
        let (server, authority) = certificates::setup().await;
        let method = if authenticates == By::Key { "private_key_jwt" } else { "tls_client_auth" };
        let claims = json!({ "advancedOIDCConfig": { "claimsParameterSupported": true },
            "advancedOAuth2Config": { "tlsClientCertificateTrustedHeader": "X-Client-Cert" } });
        server.write("/alpha", Kind::Service, provider::PROVIDER, claims).await;
        for client in ["bank", "other"] {
            let keys = with_keys(&[jwk(&server, Algorithm::ES256), jwk(&server, Algorithm::RS256)]);
            // A client that signs no assertions keeps the usual algorithm for them.
            let unused = (authenticates == By::Certificate).then_some("RS256");
            let strict = json!({
                "coreOAuth2ClientConfig": { "scopes": ["openid", "read", "write"] },
                "advancedOAuth2ClientConfig": { "securityProfile": "fapi2-message-signing",
                    "tokenEndpointAuthMethod": method, "grantTypes": ["authorization_code", "refresh_token"] },
                "signEncOAuth2ClientConfig": { "idTokenSignedResponseAlg": "PS256", "tokenEndpointAuthSigningAlgorithm": unused,
                    "mTLSCertificateBoundAccessTokens": binds == By::Certificate,
                    "authorizationResponseSigningAlgorithm": "PS256" } });
            server.client("/alpha", client, merged(keys, &strict)).await;
        }
        let session = server.alpha_session("demo").await;
        let certificates = [("bank", 1), ("other", 2)].map(|(id, serial)| (id, authority.issue_to(id, serial))).into();
        Self { server, session, holder: Holder::new(1), certificates, authenticates, binds }
    }

    /// Returns a request object; `over` changes its claims, and `null` removes one.
    fn object(&self, over: &Value) -> String {
        let mut said = json!({ "iss": "bank", "aud": ISSUER, "nbf": now(), "exp": now() + 300, "client_id": "bank",
            "response_type": "code", "response_mode": "jwt", "redirect_uri": CALLBACK, "scope": "openid read",
            "state": "state", "nonce": "nonce", "code_challenge": CHALLENGE, "code_challenge_method": "S256" });
        for (name, value) in over.as_object().into_iter().flatten() {
            match value {
                Value::Null => drop(said.as_object_mut().expect("an object").remove(name)),
                value => said[name] = value.clone(),
            }
        }
        signed(&self.server, SIGNING, &said)
    }

    /// Sends a request as `client`, with an assertion that `over` changes. Without `proof`, it proves nothing to which
    /// tokens are bound.
    async fn send_as(
        &self,
        client: &str,
        over: &Value,
        endpoint: &str,
        pairs: &[(&str, &str)],
        proof: &str,
    ) -> Response {
        let mut said = merged(claims(client, &id()), over);
        said.as_object_mut().expect("an object").retain(|_, value| !value.is_null());
        let assertion = signed(&self.server, SIGNING, &said);
        let mut pairs = pairs.to_vec();
        match self.authenticates {
            By::Key => pairs.extend([("client_assertion_type", TYPE), ("client_assertion", &assertion)]),
            By::Certificate if pairs.iter().any(|(name, _)| *name == "client_id") => {}
            By::Certificate => pairs.push(("client_id", client)),
        }
        let request = self.server.form_request(&format!("{ALPHA}/{endpoint}"), &pairs);
        let (request, has_certificate) = match self.binds {
            By::Certificate => (request, !proof.is_empty()),
            By::Key if proof.is_empty() => (request, self.authenticates == By::Certificate),
            By::Key => (request.header("DPoP", proof), self.authenticates == By::Certificate),
        };
        with_certificate(request, PROXY, has_certificate.then(|| &self.certificates[client])).send().await
    }

    async fn send(&self, endpoint: &str, pairs: &[(&str, &str)]) -> Response {
        let proof = self.holder.proof("POST", endpoint, &json!({}));
        self.send_as("bank", &json!({}), endpoint, pairs, &proof).await
    }

    async fn pushed(&self, over: &Value) -> String {
        let reply = self.send("par", &[("request", &self.object(over))]).await;
        assert_eq!(reply.status, 201, "{over} {}", reply.text);
        reply.json()["request_uri"].as_str().expect("a reference").to_owned()
    }

    /// Sends the user to the authorization endpoint, who allows everything.
    async fn authorize(&self, client: &str, uri: &str, more: &[(&str, &str)]) -> Response {
        let pairs = [("client_id", client), ("request_uri", uri), ("decision", "allow"), ("csrf", &self.session)];
        let request = self.server.form_request(&format!("{ALPHA}/authorize"), &[&pairs[..], more].concat());
        request.session_cookie(&self.session).send().await
    }

    /// Returns the parameters of a signed response.
    fn opened(&self, reply: &Response) -> Value {
        let answer = reply.redirected(CALLBACK);
        assert_eq!(answer.keys().collect::<Vec<_>>(), ["response"], "nothing beside the JWT");
        quorate_crypto::keys::verify(&self.server.app.ring().expect("keys"), &answer["response"]).expect("verifies")
    }

    async fn code(&self, over: &Value) -> String {
        let uri = self.pushed(over).await;
        let answer = self.opened(&self.authorize("bank", &uri, &[]).await);
        answer["code"].as_str().unwrap_or_else(|| panic!("{answer}")).to_owned()
    }
}

fn redeeming(code: &str) -> [(&str, &str); 4] {
    [("grant_type", "authorization_code"), ("code", code), ("redirect_uri", CALLBACK), ("code_verifier", VERIFIER)]
}

/// happy-flow, discovery-end-point-verification, par-without-duplicate-parameters, ensure-client-id-in-token-endpoint
async fn a_client_gets_signed_answers_and_tokens_that_are_bound_to_its_key(bank: Bank) {
    let metadata = bank.server.get(&format!("{ALPHA}/.well-known/openid-configuration")).send().await.json();
    for (name, value) in [
        ("token_endpoint_auth_methods_supported", "private_key_jwt"),
        ("token_endpoint_auth_methods_supported", "tls_client_auth"),
        ("request_object_signing_alg_values_supported", "PS256"),
        ("dpop_signing_alg_values_supported", "ES256"),
        ("response_modes_supported", "jwt"),
        ("code_challenge_methods_supported", "S256"),
    ] {
        assert!(metadata[name].as_array().is_some_and(|all| all.contains(&json!(value))), "{name} {metadata}");
    }
    assert_eq!(metadata["tls_client_certificate_bound_access_tokens"], true);
    assert_eq!(metadata["authorization_response_iss_parameter_supported"], true);
    let uri = bank.pushed(&json!({})).await;
    let answer = bank.opened(&bank.authorize("bank", &uri, &[("state", "outside"), ("nonce", "outside")]).await);
    assert_eq!((&answer["iss"], &answer["aud"], &answer["state"]), (&json!(ISSUER), &json!("bank"), &json!("state")));
    let code = answer["code"].as_str().expect("a code");
    let as_other = [&redeeming(code)[..], &[("client_id", "other")]].concat();
    assert_eq!(bank.send("access_token", &as_other).await.status, 400);
    let tokens = bank.send("access_token", &redeeming(code)).await.json();
    assert_eq!(tokens["token_type"], if bank.binds == By::Key { "DPoP" } else { "Bearer" }, "{tokens}");
    let id_token = tokens["id_token"].as_str().expect("an ID token");
    let said = quorate_crypto::keys::verify(&bank.server.app.ring().expect("keys"), id_token).expect("verifies");
    assert_eq!(said["nonce"], "nonce", "ensure-different-nonce-inside-and-outside-request-object");
}

async fn request_objects_are_accepted_and_refused_as_published(bank: Bank) {
    let long = "n".repeat(384);
    for (test, over) in [
        ("ensure-request-object-with-multiple-aud-succeeds", json!({ "aud": [ISSUER, "https://other.example"] })),
        ("ensure-authorization-request-without-state-success", json!({ "state": null })),
        ("ensure-authorization-request-without-nonce-success", json!({ "nonce": null })),
        ("ensure-authorization-request-with-64-char-nonce-success", json!({ "nonce": &long[..64] })),
        ("ensure-authorization-request-with-long-nonce", json!({ "nonce": long })),
        ("ensure-authorization-request-with-long-state", json!({ "state": long })),
        ("ensure-other-scope-order-succeeds", json!({ "scope": "read openid" })),
        ("ensure-request-object-with-nbf-8-seconds-in-the-future-is-accepted", json!({ "nbf": now() + 8 })),
        ("test-claims-parameter-identity-claims", json!({ "claims": { "id_token": { "email": null, "x-1": null } } })),
    ] {
        let code = bank.code(&over).await;
        let tokens = bank.send("access_token", &redeeming(&code)).await;
        assert_eq!(tokens.status, 200, "{test} {}", tokens.text);
    }
    for (test, over) in [
        ("ensure-request-object-without-exp-fails", json!({ "exp": null })),
        ("ensure-request-object-without-nbf-fails", json!({ "nbf": null })),
        ("ensure-request-object-without-redirect-uri-fails", json!({ "redirect_uri": null })),
        ("ensure-expired-request-object-fails", json!({ "nbf": now() - 600, "exp": now() - 300 })),
        ("ensure-request-object-with-bad-aud-fails", json!({ "aud": "https://other.example" })),
        ("no aud", json!({ "aud": null })),
        ("ensure-request-object-with-exp-over-60-fails", json!({ "exp": now() + 70 * 60 })),
        ("ensure-request-object-with-nbf-over-60-fails", json!({ "nbf": now() - 70 * 60 })),
        ("ensure-registered-redirect-uri", json!({ "redirect_uri": "https://rp.example.com/other" })),
        ("ensure-response-type-code-idtoken-fails", json!({ "response_type": "code id_token" })),
        ("ensure-response-type-token-fails", json!({ "response_type": "token" })),
        ("par-ensure-pkce-required", json!({ "code_challenge": null, "code_challenge_method": null })),
        ("par-plain-pkce-rejected", json!({ "code_challenge": VERIFIER, "code_challenge_method": "plain" })),
        ("par-authorization-request-containing-request_uri", json!({ "request_uri": "urn:x" })),
        ("a response without a signature", json!({ "response_mode": "query" })),
    ] {
        let reply = bank.send("par", &[("request", &bank.object(&over))]).await;
        assert_eq!(reply.status, 400, "{test} {}", reply.text);
    }
    if bank.binds == By::Key {
        let object = bank.object(&json!({ "dpop_jkt": "NzbLsXh8uDCcd-6MNwXF4W_7noWXFZAfHkxZsRGC9Xs" }));
        assert_eq!(bank.send("par", &[("request", &object)]).await.status, 400, "ensure-mismatched-dpop-jkt-fails");
    }
    let good = bank.object(&json!({}));
    let (message, _) = good.rsplit_once('.').expect("a JWS");
    let claims = message.split('.').nth(1).expect("claims");
    let said = quorate_crypto::keys::verify(&bank.server.app.ring().expect("keys"), &good).expect("verifies");
    for (test, object) in [
        ("ensure-signed-request-object-with-RS256-fails", signed(&bank.server, Algorithm::RS256, &said)),
        ("ensure-matching-key-in-authorization-request", signed(&bank.server, Algorithm::EdDSA, &said)),
        ("ensure-request-object-signature-algorithm-is-not-none", format!("eyJhbGciOiJub25lIn0.{claims}.")),
        ("ensure-request-object-with-invalid-signature-fails", format!("{message}.AAAA")),
    ] {
        let reply = bank.send("par", &[("request", &object)]).await;
        assert_eq!((reply.status, &*reply.oauth2_error().1), (400, "invalid_request_object"), "{test}");
    }
    let unsigned: Vec<(&str, &str)> = said
        .as_object()
        .expect("an object")
        .iter()
        .filter_map(|(name, value)| Some((&**name, value.as_str()?)))
        .collect();
    let (_, _, says) = bank.send("par", &unsigned).await.oauth2_error();
    assert!(
        says.ends_with("requests are signed (Message Signing 5.3.1)"),
        "ensure-unsigned-request-at-par-endpoint-fails"
    );
    let reply = bank.send("par", &[("request", &good), ("request_uri", "urn:x")]).await;
    assert_eq!(reply.status, 400, "par-authorization-request-containing-request_uri-form-param");
    let direct = bank.server.get(&format!("{ALPHA}/authorize?{}", form(&unsigned))).send().await;
    let refusal = "ensure-unsigned-authorization-request-without-using-par-fails";
    assert_eq!(bank.opened(&direct)["error"], "invalid_request", "{refusal}");
    assert_eq!(bank.server.get(&format!("{ALPHA}/par")).send().await.status, 405, "par-attempt-invalid-http-method");
}

/// plain-fapi-tolerate-unregistered-redirect-uri
#[apply(async_test!)]
async fn an_unregistered_redirect_uri_is_an_invalid_request() {
    let bank = Bank::new(By::Key, By::Key).await;
    let object = bank.object(&json!({ "redirect_uri": "https://rp.example.com/other" }));

    let reply = bank.send("par", &[("request", &object)]).await;

    let description = "The redirection URI provided does not match a pre-registered value.";
    assert_eq!(reply.oauth2_error(), error(400, "invalid_request", description));
}

#[apply(async_test!)]
async fn assertions_are_accepted_and_refused_as_published() {
    let bank = Bank::new(By::Key, By::Key).await;
    let object = bank.object(&json!({}));
    for (test, over, expected) in [
        ("par-test-array-as-audience-fails", json!({ "aud": [ISSUER] }), 400),
        ("par-test-par-endpoint-url-as-audience-fails", json!({ "aud": format!("{ISSUER}/par") }), 400),
        ("par-test-token-endpoint-url-as-audience-fails", json!({ "aud": format!("{ISSUER}/access_token") }), 400),
        (
            "par-ensure-jwt-client-assertions-nbf-8-seconds-in-the-future-is-accepted",
            json!({ "nbf": now() + 8, "iat": now() + 8 }),
            201,
        ),
        (
            "par-ensure-jwt-client-assertions-nbf-over-60-seconds-in-the-future-fails",
            json!({ "nbf": now() + 70, "iat": now() + 70, "exp": now() + 130 }),
            400,
        ),
        ("ensure-client-assertion-with-exp-is-5-minutes-in-past-fails", json!({ "exp": now() - 300 }), 400),
        ("ensure-client-assertion-with-wrong-aud-fails", json!({ "aud": "https://other.example" }), 400),
        ("ensure-client-assertion-with-no-sub-fails", json!({ "sub": null }), 400),
    ] {
        let reply = bank.send_as("bank", &over, "par", &[("request", &object)], "").await;
        assert_eq!(reply.status, expected, "{test} {}", reply.text);
    }
    let weak = signed(&bank.server, Algorithm::RS256, &claims("bank", &id()));
    let pairs = [("request", &*object), ("client_assertion_type", TYPE), ("client_assertion", &weak)];
    let refused = bank.server.post_endpoint("par", &pairs).await.oauth2_error().1;
    assert_eq!(refused, "invalid_client", "ensure-signed-client-assertion-with-RS256-fails");
}

async fn a_reference_is_for_one_client_and_one_answer(bank: Bank) {
    let uri = bank.pushed(&json!({})).await;
    let other = bank.authorize("other", &uri, &[]).await;
    assert_eq!(
        (other.status, other.header_text("location")),
        (400, ""),
        "par-attempt-to-use-request_uri-for-different-client"
    );
    for _ in 0..2 {
        let visit = format!("{ALPHA}/authorize?client_id=bank&request_uri={uri}");
        let login = bank.server.get(&visit).send().await;
        assert_eq!(login.status, 302, "par-ensure-reused-request-uri-prior-to-auth-completion-succeeds");
    }
    assert!(bank.opened(&bank.authorize("bank", &uri, &[]).await)["code"].is_string());
    assert_eq!(bank.authorize("bank", &uri, &[]).await.status, 400, "par-attempt-reuse-request_uri");
    let uri = bank.pushed(&json!({})).await;
    let pairs = [("client_id", "bank"), ("request_uri", &*uri), ("decision", "deny"), ("csrf", &*bank.session)];
    let denied =
        bank.server.form_request(&format!("{ALPHA}/authorize"), &pairs).session_cookie(&bank.session).send().await;
    assert_eq!(bank.opened(&denied)["error"], "access_denied", "user-rejects-authentication");
    let uri = bank.pushed(&json!({})).await;
    bank.server.advance_clock(100).await;
    assert_eq!(bank.authorize("bank", &uri, &[]).await.status, 400, "par-attempt-to-use-expired-request_uri");
}

async fn codes_are_redeemed_once_by_their_client_with_its_key(bank: Bank) {
    let code = bank.code(&json!({})).await;
    let asked = redeeming(&code);
    let proof = || bank.holder.proof("POST", "access_token", &json!({}));
    let stolen = bank.send_as("other", &json!({}), "access_token", &asked, &proof()).await;
    assert_eq!(stolen.oauth2_error().1, "invalid_grant", "ensure-authorization-code-is-bound-to-client");
    let unproved = bank.send_as("bank", &json!({}), "access_token", &asked, "").await;
    assert_eq!(unproved.status, 400, "ensure-holder-of-key-required");
    let nobody =
        bank.server.form_request(&format!("{ALPHA}/access_token"), &[&asked[..], &[("client_id", "bank")]].concat());
    let nobody = nobody.header("DPoP", proof()).send().await;
    assert_eq!(nobody.oauth2_error().1, "invalid_client", "ensure-client-assertion-in-token-endpoint");
    if bank.binds == By::Key {
        let other_key = Holder::new(2).proof("POST", "access_token", &json!({}));
        let other_key = bank.send_as("bank", &json!({}), "access_token", &asked, &other_key).await;
        assert_eq!(
            other_key.oauth2_error().1,
            "invalid_grant",
            "ensure-token-endpoint-fails-with-mismatched-dpop-proof-jkt"
        );
    }
    let tokens = bank.send("access_token", &asked).await;
    assert_eq!(tokens.status, 200, "ensure-dpopproof-at-par-endpoint-binding-success {}", tokens.text);
    let again = bank.send("access_token", &asked).await;
    assert_eq!(again.oauth2_error().1, "invalid_grant", "attempt-reuse-authorization-code-after-one-second");
    for (test, verifier) in
        [("ensure-pkce-code-verifier-required", ""), ("incorrect-pkce-code-verifier-rejected", CHALLENGE)]
    {
        let code = bank.code(&json!({})).await;
        let mut asked = redeeming(&code).to_vec();
        asked.retain(|(name, _)| *name != "code_verifier");
        asked.extend((!verifier.is_empty()).then_some(("code_verifier", verifier)));
        assert_eq!(bank.send("access_token", &asked).await.oauth2_error().1, "invalid_grant", "{test}");
    }
    let code = bank.code(&json!({})).await;
    bank.server.advance_clock(61).await;
    let late = bank.send("access_token", &redeeming(&code)).await;
    assert_eq!(late.oauth2_error().1, "invalid_grant", "ensure-token-endpoint-fails-with-expired-auth-code");
}

async fn refresh_tokens_and_access_tokens_need_their_client_and_its_key(bank: Bank) {
    let code = bank.code(&json!({})).await;
    let tokens = bank.send("access_token", &redeeming(&code)).await.json();
    let refresh = tokens["refresh_token"].as_str().expect("a refresh token");
    let pairs = [("grant_type", "refresh_token"), ("refresh_token", refresh)];
    let proof = || bank.holder.proof("POST", "access_token", &json!({}));
    let other = bank.send_as("other", &json!({}), "access_token", &pairs, &proof()).await;
    assert_eq!((other.status, &*other.oauth2_error().1), (400, "invalid_grant"), "refresh-token");
    assert_eq!(bank.send_as("bank", &json!({}), "access_token", &pairs, "").await.status, 400, "refresh-token");
    let token = bank.send("access_token", &pairs).await.json()["access_token"].as_str().expect("a token").to_owned();
    match bank.binds {
        By::Key => needs_its_proof(&bank, &token).await,
        By::Certificate => needs_its_certificate(&bank, &token).await,
    }
}

async fn needs_its_certificate(bank: &Bank, token: &str) {
    for (test, scheme, client, status) in [
        ("access-token-type-header-case-sensitivity", "bEaReR", "bank", 200),
        ("happy-flow: the certificate of the second client", "Bearer", "other", 401),
        ("no certificate", "Bearer", "", 401),
    ] {
        let request = bank.server.get(&format!("{ALPHA}/userinfo"));
        let request = request.header(header::AUTHORIZATION, format!("{scheme} {token}"));
        let reply = with_certificate(request, PROXY, bank.certificates.get(client)).send().await;
        assert_eq!(reply.status, status, "{test} {}", reply.text);
    }
}

async fn needs_its_proof(bank: &Bank, token: &str) {
    let userinfo = async |scheme: &str, proof: Option<String>| {
        let request = bank.server.get(&format!("{ALPHA}/userinfo"));
        let request = request.header(header::AUTHORIZATION, format!("{scheme} {token}"));
        proof.into_iter().fold(request, |request, proof| request.header("DPoP", proof)).send().await
    };
    let ath = super::dpop::ath(token);
    let with = |more: Value| Some(bank.holder.proof("GET", "userinfo", &merged(ath.clone(), &more)));
    for (test, scheme, more) in [
        ("access-token-type-header-case-sensitivity", "dPoP", json!({})),
        ("ensure-dpopproof-with-iat-10seconds-before-succeeds", "DPoP", json!({ "iat": now() - 10 })),
        ("ensure-dpopproof-with-iat-10seconds-after-succeeds", "DPoP", json!({ "iat": now() + 10 })),
        ("check-dpop-proof-nbf-exp", "DPoP", json!({ "nbf": now(), "exp": now() + 60 })),
    ] {
        let reply = userinfo(scheme, with(more)).await;
        assert_eq!(reply.status, 200, "{test} {}", reply.text);
    }
    for (case, scheme, proof) in [
        ("no proof", "DPoP", None),
        ("a bearer token", "Bearer", with(json!({}))),
        ("another method", "DPoP", with(json!({ "htm": "POST" }))),
        ("another address", "DPoP", with(json!({ "htu": "https://other.example" }))),
        ("another token", "DPoP", with(json!({ "ath": "x" }))),
        ("an old proof", "DPoP", with(json!({ "iat": now() - 600 }))),
        ("another key", "DPoP", Some(Holder::new(2).proof("GET", "userinfo", &ath))),
    ] {
        assert_eq!(userinfo(scheme, proof).await.status, 401, "dpop-negative-tests: {case}");
    }
}

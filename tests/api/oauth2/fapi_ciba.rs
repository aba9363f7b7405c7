//! The certification plan `fapi-ciba-id1-test-plan` of the OpenID Foundation, without the tests for Brazil and ConnectID.
//! Each case names the published test that it stands for, without the prefix `fapi-ciba-id1-`.

use super::{
    assertions::{TYPE, jwk, signed, with_keys},
    backchannel::{BEARER, GRANT, Inbox, changed, trial_front},
    certificates::{PROXY, self_signed, with_certificate},
    *,
};
use crate::support::{Options, Response, TestServer};
use quorate_base::host;
use quorate_crypto::keys::Algorithm;
use rcgen::Certificate;

/// Client with a key and a certificate of its own.
#[derive(Clone)]
struct Party {
    id: &'static str,
    algorithm: Algorithm,
    certificate: Option<Certificate>,
    /// Algorithm of its assertions; `None` if it sends only its id.
    assertion: Option<Algorithm>,
    /// Audience of its assertions; `None` for the endpoint.
    audience: Option<&'static str>,
}

/// Two clients under the profile, and their user.
struct Bank {
    server: TestServer,
    session: String,
    first: Party,
    second: Party,
}

const BY_KEY: &str = "private_key_jwt";
const BY_CERTIFICATE: &str = "self_signed_tls_client_auth";

impl Bank {
    async fn new(method: &str, advanced: Value) -> Self {
        let guard =
            LoginLimits { trusted_proxies: vec!["10.0.0.0/8".parse().expect("a network")], ..LoginLimits::default() };
        let server =
            TestServer::for_oauth2_with(Options { login_limits: guard, site: trial_front(), ..Options::default() })
                .await;
        let settings = json!({ "cibaConfig": { "supportedCibaSigningAlgorithms": ["PS256", "ES256", "RS256"] },
            "advancedOAuth2Config": { "tlsClientCertificateTrustedHeader": "X-Client-Cert", "securityProfile": "fapi-ciba" } });
        server.write("/alpha", Kind::Service, provider::PROVIDER, settings).await;
        let party = async |id: &'static str, algorithm: Algorithm| {
            let certificate = self_signed(id);
            let own = json!({ "grantTypes": [GRANT, "refresh_token"], "tokenEndpointAuthMethod": method,
                "backchannel_unsigned_requests": "true" });
            let settings = json!({
                "coreOAuth2ClientConfig": { "scopes": ["openid", "read"] },
                "advancedOAuth2ClientConfig": merged(own, &advanced),
                "signEncOAuth2ClientConfig": { "idTokenSignedResponseAlg": "PS256",
                    "mTLSCertificateBoundAccessTokens": true, "mTLSTrustedCert": certificate.pem() } });
            server.client("/alpha", id, merged(with_keys(&[jwk(&server, algorithm)]), &settings)).await;
            let assertion = (method == BY_KEY).then_some(algorithm);
            Party { id, algorithm, certificate: Some(certificate), assertion, audience: None }
        };
        let (first, second) = (party("first", Algorithm::PS256).await, party("second", Algorithm::ES256).await);
        server.alpha_user("demo").await;
        let session = server.alpha_session("demo").await;
        Self { server, session, first, second }
    }

    fn now(&self) -> u64 {
        self.server.app.views().now().unix_secs()
    }

    fn claims(&self, party: &Party) -> Value {
        json!({ "iss": party.id, "aud": ISSUER, "iat": self.now(), "nbf": self.now(), "exp": self.now() + 300,
            "jti": host::random_id().to_string() })
    }

    /// Returns a signed request; `over` changes its claims, and `null` removes one.
    fn object(&self, party: &Party, over: &Value) -> String {
        let asked = json!({ "scope": "openid read", "login_hint": "demo", "client_notification_token": BEARER });
        signed(&self.server, party.algorithm, &changed(merged(self.claims(party), &asked), over))
    }

    async fn send(&self, party: &Party, endpoint: &str, pairs: &[(&str, &str)]) -> Response {
        let audience = party.audience.map_or_else(|| format!("{ISSUER}/{endpoint}"), str::to_owned);
        let said = merged(self.claims(party), &json!({ "sub": party.id, "aud": audience }));
        let assertion = party.assertion.map(|algorithm| signed(&self.server, algorithm, &said));
        let pairs = match &assertion {
            Some(assertion) => [pairs, &[("client_assertion_type", TYPE), ("client_assertion", assertion)]].concat(),
            None => [pairs, &[("client_id", party.id)]].concat(),
        };
        let request = self.server.form_request(&format!("{ALPHA}/{endpoint}"), &pairs);
        with_certificate(request, PROXY, party.certificate.as_ref()).send().await
    }

    async fn ask(&self, party: &Party, over: &Value) -> Response {
        self.send(party, "bc-authorize", &[("request", &self.object(party, over))]).await
    }

    /// Returns the id of a request of the first client that the user has answered.
    async fn answered(&self, over: &Value, decision: &str) -> String {
        let id = self.ask(&self.first, over).await.field("auth_req_id");
        self.server.answer_request(&self.session, decision).await;
        id
    }

    async fn poll(&self, party: &Party, id: &str) -> Response {
        self.send(party, "access_token", &[("grant_type", GRANT), ("auth_req_id", id)]).await
    }

    async fn userinfo(&self, party: &Party, tokens: &Response) -> u16 {
        let request = self.server.get(&format!("{ALPHA}/userinfo")).bearer(&tokens.field("access_token"));
        with_certificate(request, PROXY, party.certificate.as_ref()).send().await.status
    }
}

#[track_caller]
fn refused(test: &str, reply: &Response, status: u16, code: &str) {
    let (found, name, says) = reply.oauth2_error();
    assert_eq!((found, &*name), (status, code), "{test}: {says}");
    assert!(says.bytes().all(|byte| matches!(byte, b' '..=b'~') && !b"\"\\".contains(&byte)), "RFC 6749 §5.2: {says}");
}

/// discovery-end-point-verification
#[apply(async_test!)]
async fn metadata_names_endpoint_modes_and_algorithms() {
    let (server, _) = certificates::setup().await;
    let metadata = server.get(&format!("{ALPHA}/.well-known/openid-configuration")).send().await.json();
    for (name, value) in [
        ("backchannel_authentication_endpoint", json!(format!("{ISSUER}/bc-authorize"))),
        ("backchannel_token_delivery_modes_supported", json!(["poll", "ping", "push"])),
        ("backchannel_authentication_request_signing_alg_values_supported", json!(["ES256", "PS256"])),
        ("backchannel_user_code_parameter_supported", json!(false)),
        ("tls_client_certificate_bound_access_tokens", json!(true)),
    ] {
        assert_eq!(metadata[name], value, "{name}");
    }
    assert!(metadata["grant_types_supported"].as_array().is_some_and(|all| all.contains(&json!(GRANT))));
    assert!(metadata["mtls_endpoint_aliases"]["backchannel_authentication_endpoint"].is_string());
}

/// `fapi-ciba-id1` itself, and those named below
#[apply(async_test!)]
async fn two_clients_get_tokens_that_are_bound_to_their_certificates() {
    for method in [BY_KEY, BY_CERTIFICATE] {
        let bank = Bank::new(method, json!({})).await;
        for (own, other) in [(&bank.first, &bank.second), (&bank.second, &bank.first)] {
            let id = bank.ask(own, &json!({ "requested_expiry": 300 })).await.field("auth_req_id");
            refused("before the answer", &bank.poll(own, &id).await, 400, "authorization_pending");
            refused("multiple-call-to-token-endpoint", &bank.poll(own, &id).await, 400, "slow_down");
            bank.server.answer_request(&bank.session, "allow").await;
            let stolen = bank.poll(other, &id).await;
            refused("ensure-wrong-auth-req-id-in-token-endpoint-request", &stolen, 400, "invalid_grant");
            let bare = bank.poll(&Party { certificate: None, ..own.clone() }, &id).await;
            let code = if method == BY_KEY { "invalid_request" } else { "invalid_client" };
            refused("ensure-mtls-holder-of-key-required", &bare, 400, code);
            let tokens = bank.poll(own, &id).await;
            let said = bank.server.id_token_of(&tokens.json());
            assert_eq!([&said["iss"], &said["aud"], &said["sub"]], [ISSUER, own.id, "demo"]);
            assert_eq!((bank.userinfo(own, &tokens).await, bank.userinfo(other, &tokens).await), (200, 401));
            refused("a second time", &bank.poll(own, &id).await, 400, "invalid_grant");

            let refresh = [("grant_type", "refresh_token"), ("refresh_token", &tokens.field("refresh_token"))];
            let next = bank.send(own, "access_token", &refresh).await;
            assert_eq!((bank.userinfo(own, &next).await, bank.userinfo(other, &next).await), (200, 401));
            refused("refresh-token", &bank.send(other, "access_token", &refresh).await, 400, "invalid_grant");
        }
    }
}

#[apply(async_test!)]
async fn requests_end_as_published() {
    let bank = Bank::new(BY_KEY, json!({})).await;
    for (test, over) in [
        ("ensure-authorization-request-with-binding-message-succeeds", json!({ "binding_message": "1234" })),
        ("ensure-other-scope-order-succeeds", json!({ "scope": "read openid" })),
        ("ensure-requested-expiry-as-string-succeeds", json!({ "requested_expiry": "30" })),
    ] {
        assert_eq!(bank.poll(&bank.first, &bank.answered(&over, "allow").await).await.status, 200, "{test}");
    }
    let id = bank.answered(&json!({}), "deny").await;
    refused("user-rejects-authentication", &bank.poll(&bank.first, &id).await, 400, "access_denied");
    let id = bank.ask(&bank.first, &json!({ "requested_expiry": 10 })).await.field("auth_req_id");
    bank.server.advance_clock(11).await;
    refused("auth-req-id-expired", &bank.poll(&bank.first, &id).await, 400, "expired_token");
    let long = bank.ask(&bank.first, &json!({ "binding_message": "1234 👍 品川 ".repeat(30) })).await;
    refused("ensure-authorization-request-with-potentially-bad-binding-message", &long, 400, "invalid_binding_message");
}

#[apply(async_test!)]
async fn request_objects_are_refused_as_published() {
    let bank = Bank::new(BY_KEY, json!({})).await;
    let (now, first) = (bank.now(), &bank.first);
    for (test, over) in [
        ("ensure-request-object-missing-aud-fails", json!({ "aud": null })),
        ("ensure-request-object-bad-aud-fails", json!({ "aud": "https://other.example" })),
        ("ensure-request-object-missing-iss-fails", json!({ "iss": null })),
        ("ensure-request-object-bad-iss-fails", json!({ "iss": "second" })),
        ("ensure-request-object-missing-exp-fails", json!({ "exp": null })),
        ("ensure-request-object-expired-exp-fails", json!({ "exp": now - 3600 })),
        ("ensure-request-object-exp-is-70-minutes-in-future-fails", json!({ "exp": now + 4200 })),
        ("ensure-request-object-missing-iat-fails", json!({ "iat": null })),
        ("ensure-request-object-missing-nbf-fails", json!({ "nbf": null })),
        ("ensure-request-object-nbf-is-10-minutes-in-future-fails", json!({ "nbf": now + 600 })),
        ("ensure-request-object-nbf-is-70-minutes-in-past-fails", json!({ "nbf": now - 4200 })),
        ("ensure-request-object-missing-jti-fails", json!({ "jti": null })),
        ("ensure-authorization-request-with-multiple-hints-fails", json!({ "login_hint_token": "x" })),
    ] {
        refused(test, &bank.ask(first, &over).await, 400, "invalid_request");
    }
    let by = |algorithm| bank.object(&Party { algorithm, ..first.clone() }, &json!({}));
    let good = by(first.algorithm);
    let (message, _) = good.rsplit_once('.').expect("a JWS");
    let (_, claims) = message.split_once('.').expect("claims");
    for (test, object) in [
        ("ensure-request-object-signature-algorithm-is-none-fails", format!("eyJhbGciOiJub25lIn0.{claims}.")),
        ("ensure-request-object-signature-algorithm-is-bad-fails", format!("{message}.AAAA")),
        ("ensure-request-object-signature-algorithm-is-RS256-fails", by(Algorithm::RS256)),
        ("ensure-request-object-signed-by-other-client-fails", by(bank.second.algorithm)),
    ] {
        refused(test, &bank.send(first, "bc-authorize", &[("request", &object)]).await, 400, "invalid_request");
    }
    let plain = bank.send(first, "bc-authorize", &[("scope", "openid"), ("login_hint", "demo")]).await;
    refused("ensure-unsigned-backchannel-authorization-request-fails", &plain, 400, "invalid_request");
    assert_eq!(bank.send(first, "bc-authorize", &[("request", &good)]).await.status, 200);
}

#[apply(async_test!)]
async fn clients_authenticate_as_published() {
    let bank = Bank::new(BY_KEY, json!({})).await;
    let id = bank.answered(&json!({}), "allow").await;
    for (assertion, at_start, at_end) in [
        (
            None,
            "ensure-without-client-assertion-in-backchannel-authorization-request",
            "ensure-without-client-assertion-in-token-endpoint-request",
        ),
        (
            Some(Algorithm::RS256),
            "ensure-client-assertion-signature-algorithm-in-backchannel-authorization-request-is-RS256-fails",
            "ensure-client-assertion-signature-algorithm-in-token-endpoint-request-is-RS256-fails",
        ),
    ] {
        let party = Party { assertion, ..bank.first.clone() };
        refused(at_start, &bank.ask(&party, &json!({})).await, 401, "invalid_client");
        refused(at_end, &bank.poll(&party, &id).await, 400, "invalid_client");
    }
    let reply = bank.poll(&Party { audience: Some(ISSUER), ..bank.first.clone() }, &id).await;
    assert_eq!(reply.status, 200, "ensure-client-assertion-with-iss-aud-to-token-endpoint-succeeds");

    let bank = Bank::new(BY_CERTIFICATE, json!({})).await;
    let id = bank.answered(&json!({}), "allow").await;
    let wrong = Party { id: "second", ..bank.first.clone() };
    for (test, issuer) in [
        ("ensure-different-client-id-and-issuer-in-backchannel-authorization-request", "first"),
        ("ensure-wrong-client-id-in-backchannel-authorization-request", "second"),
    ] {
        refused(test, &bank.ask(&wrong, &json!({ "iss": issuer })).await, 401, "invalid_client");
    }
    refused("ensure-wrong-client-id-in-token-endpoint-request", &bank.poll(&wrong, &id).await, 400, "invalid_client");
}

#[apply(async_test!)]
async fn a_ping_is_sent_once_whatever_the_client_answers() {
    let inbox = Inbox::new().await;
    let bank = Bank::new(BY_CERTIFICATE, inbox.settings("ping")).await;
    bank.server.start_backchannel_worker();
    for (test, status) in [
        ("ping-backchannel-notification-endpoint-response-has-body", 200),
        ("ping-backchannel-notification-endpoint-return-redirect-request", 301),
        ("ping-backchannel-notification-endpoint-response-403", 403),
        ("ping-backchannel-notification-endpoint-response-401", 401),
    ] {
        let id = bank.answered(&json!({}), "allow").await;
        assert_eq!(inbox.next(status).await, json!({ "auth_req_id": id }), "{test}");
        assert_eq!(bank.poll(&bank.first, &id).await.status, 200, "{test}");
    }
    let test = "ping-with-mtls-ciba-notification-endpoint-response-401-and-require-server-does-not-retry";
    assert!(inbox.stays_empty().await, "{test}");
}

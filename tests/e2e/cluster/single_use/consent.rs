//! Remote consent on three nodes: one node asks the service, and one code leaves the cluster.

use super::{Scenario, Stage};
use crate::{
    cluster::party::{Party, claims_of},
    harness::merge,
};
use futures_util::future::join_all;
use reqwest::{Method, StatusCode};
use serde_json::json;

/// Remote consent applies to all clients of a realm, so this row has its own.
const REALM: &str = "root/realms/consent";
const AUTHORIZE: &str = "/oauth2/realms/root/realms/consent/authorize\
    ?client_id=web&response_type=code&scope=api&redirect_uri=https://rp.example.com/cb";

/// G4
pub(super) async fn a_consent_response_counts_once_although_the_leader_dies(scenario: &Scenario) {
    let Scenario { cluster, admin, .. } = scenario;
    cluster.create_realm(admin, "consent").await;

    let service = Party::new();
    let settings = json!({
        "coreOAuth2ClientConfig": { "redirectionUris": ["https://rp.example.com/cb"] },
        "advancedOAuth2ClientConfig": { "grantTypes": ["authorization_code"] },
    });
    cluster.register(0, admin, REALM, "web", settings).await;
    let agent = json!({ "remoteConsentRedirectUrl": "https://consent.example.com/", "publicKeyLocation": "jwks",
        "jwkSet": service.keys(), "remoteConsentRequestEncryptionEnabled": false, "remoteConsentResponseSigningAlg": "ES256" });
    let provider = json!({ "consent": { "enableRemoteConsent": true, "remoteConsentServiceId": "rcs" } });
    for (path, body) in [
        ("realm-config/agents/RemoteConsentAgent/rcs", agent),
        ("realm-config/services/oauth-oidc", provider),
        ("users/demo", json!({ "username": "demo", "userpassword": "correct horse" })),
    ] {
        cluster.administer(0, admin, Method::PUT, &format!("/json/realms/{REALM}/{path}"), body).await;
    }
    let session = cluster.login(0, REALM, "demo", "correct horse").await.expect("logs in");
    let cookie = format!("iPlanetDirectoryPro={session}");
    let response = async |n| {
        let sent =
            cluster.request(n, Method::GET, AUTHORIZE).header("Cookie", &cookie).send().await.expect("an answer");
        let location = sent.headers()["location"].to_str().expect("text");
        let mut claims = claims_of(location.split_once("?consent_request=").expect("a request").1);
        let own = json!({ "iss": claims["aud"], "aud": claims["iss"], "decision": true, "scopes": "[api]" });
        merge(&mut claims, own);
        service.sign(&json!({ "consent_response": claims }))
    };
    let codes = async |nodes: &[usize], response: &str| {
        let answers = join_all(nodes.iter().cycle().take(30).map(|n| {
            let request = cluster.request(n % 3, Method::POST, AUTHORIZE).header("Cookie", &cookie);
            request.form(&[("consent_response", response)]).send()
        }));
        let mut taken: Vec<_> = answers.await.into_iter().map(|answer| answer.expect("an answer")).collect();
        taken.retain(|answer| answer.status() != StatusCode::BAD_REQUEST);
        assert!(
            taken.iter().all(|answer| format!("{:?}", answer.headers().get("location")).contains("code=")),
            "{taken:?}"
        );
        taken.len()
    };

    let used = response(0).await;
    assert_eq!(codes(&[0, 1, 2], &used).await, 1);

    // One for a request of each node, because any of them may be the one that dies.
    let unused = [response(0).await, response(1).await, response(2).await];

    scenario.wait_for(Stage::Replaced).await;
    assert_eq!(codes(&scenario.survivors(), &used).await, 0);
    assert_eq!(codes(&scenario.survivors(), &unused[scenario.victim.get()]).await, 1);
}

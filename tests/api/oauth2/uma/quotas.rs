//! G8: what one party stores with the UMA grant stops no other party.

use super::*;
use crate::support::{
    Options,
    memory::{assert_stopped, flood},
};
use quorate_app::app::memory::{MemoryLimits, QuotaSettings};

impl Clinic {
    /// Returns a clinic with small quotas.
    async fn small() -> Self {
        let quotas =
            QuotaSettings { user_bytes: Some(32 << 10), client_bytes: Some(64 << 10), ..QuotaSettings::default() };
        let options = Options { memory: MemoryLimits::new(1 << 20, quotas), ..Options::default() };
        Self::on(TestServer::for_oauth2_with(options).await).await
    }

    async fn make_public(&self) {
        let settings = json!({"coreOAuth2ClientConfig": {"clientType": "Public", "scopes": ["openid"]},
            "advancedOAuth2ClientConfig": {"grantTypes": [GRANT], "tokenEndpointAuthMethod": "none"}});
        self.server.client("/alpha", "clinic", settings).await;
    }

    async fn present(&self, address: &str, ticket: &str, more: &[(&str, &str)]) -> Response {
        let form = [&[("grant_type", GRANT), ("ticket", ticket), ("client_id", "clinic")], more].concat();
        self.server.form_request(&format!("{ALPHA}/access_token"), &form).peer_ip(address).send().await
    }
}

#[apply(async_test!)]
async fn replayed_tickets_count_once_and_only_for_their_party() {
    let clinic = Clinic::small().await;
    clinic.share("mira", "tomas", &["read"]).await;
    let proof = clinic.tokens("eve", "clinic", "openid").await.field("id_token");
    let claims = [("claim_token", &*proof), ("claim_token_format", ID_TOKEN)];

    let ticket = clinic.ticket(&["read"]).await;
    clinic.grant("clinic", &ticket, &[]).await;
    for _ in 0..400 {
        assert_eq!(clinic.grant("clinic", &ticket, &claims).await.status, 400);
    }

    let mut statuses = Vec::new();
    for _ in 0..400 {
        let ticket = clinic.ticket(&["read"]).await;
        clinic.grant("clinic", &ticket, &[]).await;
        statuses.push(clinic.grant("clinic", &ticket, &claims).await.status);
    }
    assert_eq!((statuses[0], statuses[399]), (400, 429));
    assert_eq!(clinic.ask("tomas", &["read"]).await.status, 200);
}

#[apply(async_test!)]
async fn tickets_at_a_public_client_count_for_the_callers_address() {
    let clinic = Clinic::small().await;
    clinic.make_public().await;

    let mut response = clinic.present("192.0.2.1", &clinic.ticket(&["read"]).await, &[]).await;
    for _ in 0..5000 {
        let Some(successor) = response.json["ticket"].as_str().map(str::to_owned) else { break };
        response = clinic.present("192.0.2.1", &successor, &[]).await;
    }
    assert_eq!(response.status, 429, "{}", response.text);

    let other = clinic.present("192.0.2.2", &clinic.ticket(&["read"]).await, &[]).await;
    assert_eq!(other.json["error"], "need_info", "{}", other.text);
}

#[apply(async_test!)]
async fn requests_count_for_the_client_and_not_for_the_requesting_user() {
    let mut clinic = Clinic::small().await;
    let request = async |n: usize| {
        let owner = format!("owner{n}");
        clinic.server.alpha_user(&owner).await;
        let session = clinic.server.alpha_session(&owner).await;
        let server = format!("server{n}");
        clinic
            .server
            .client("/alpha", &server, json!({"coreOAuth2ClientConfig": {"scopes": ["uma_protection"]}}))
            .await;
        let code = clinic.server.code(&session, &server, "uma_protection", &[]).await;
        clinic.pat = clinic.server.redeem(&server, &code, &[]).await.field("access_token");
        clinic.id = clinic.protect("POST", "resource_set", knee(&["read"])).await.field("_id");

        let mut response = clinic.ask("eve", &["read"]).await;
        if response.json["error"] == "request_submitted" {
            response.status = 200;
        }
        response
    };
    assert_stopped(&flood(request).await, 429, "share of the user's quota of stored objects");

    clinic.pat = clinic.tokens("eve", "lab", "uma_protection").await.field("access_token");
    assert_eq!(clinic.protect("POST", "resource_set", knee(&["read"])).await.status, 201);
}

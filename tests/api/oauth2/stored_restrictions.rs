//! G7: restrictions that cannot be read never count as no restrictions, and are not issued.

use super::*;
use quorate_crypto::secrets::{HandleKind, Minted, Presented};
use quorate_raft::{
    Command, DurationMs,
    grant_sets::{Authorization, IssueAccess, IssueCode, NewAccess, Template},
};
use std::sync::Arc;

const SCRIPT: &str = "6a1f2b3c-0000-4000-8000-000000000009";
const CLIENT: [(&str, &str); 2] = [("client_id", "c"), ("client_secret", SECRET)];

async fn request_token(server: &TestServer, more: &[(&str, &str)]) -> Response {
    let grant = [("grant_type", "client_credentials"), ("scope", "read")];
    server.post_endpoint("access_token", &[&CLIENT[..], &grant, more].concat()).await
}

#[apply(async_test!)]
async fn a_field_of_the_wrong_type_fails_the_request_in_both_formats() {
    let server = TestServer::for_oauth2().await;
    let scripted = json!({"overrideOAuth2ClientConfig": {"providerOverridesEnabled": true,
        "accessTokenModificationPluginType": "SCRIPTED", "accessTokenModificationScript": SCRIPT}});
    for format in [json!({}), stateless()] {
        server.client("/alpha", "c", merged(scripted.clone(), &format)).await;
        for (value, status) in [("true", 200), ("'true'", 500)] {
            let source = format!("accessToken.setField('policyResult', {value});");
            server.alpha_script(SCRIPT, "OAUTH2_ACCESS_TOKEN_MODIFICATION", &source).await;
            let response = request_token(&server, &[]).await;
            assert_eq!(response.status, status, "{format} {value}: {}", response.text);
            assert!(status == 200 || response.text.contains("field policyResult"), "{}", response.text);
        }
    }
}

#[apply(async_test!)]
async fn authorization_details_are_rejected_or_read_back() {
    let server = TestServer::for_oauth2().await;
    let types = json!({"authorization_details_types": ["pay"]});
    server.write("/alpha", Kind::Service, provider::PROVIDER, json!({"advancedOAuth2Config": types})).await;
    for format in [json!({}), stateless()] {
        server.client("/alpha", "c", merged(json!({"advancedOAuth2ClientConfig": types}), &format)).await;
        for (depth, status) in [(3, 200), (123, 200), (125, 400)] {
            let details =
                format!(r#"[{{"type":"pay","x":{}0.30000000000000004{}}}]"#, "[".repeat(depth), "]".repeat(depth));
            let response = request_token(&server, &[("authorization_details", &details)]).await;
            assert_eq!(response.status, status, "{format} {depth}: {}", response.text);
            if status == 200 {
                let seen = server.introspect("c", &response.field("access_token")).await;
                assert_eq!(seen["authorization_details"].to_string(), details);
            }
        }
    }
}

/// Release 0.3 has stored such tokens.
#[apply(async_test!)]
async fn a_stored_token_whose_fields_cannot_be_read_is_inactive() {
    let server = TestServer::for_oauth2().await;
    server.client("/alpha", "c", json!({})).await;
    let issued = Presented::parse(HandleKind::Access, &server.token("c", "read").await).expect("a handle");
    let issued = server.app.views().access(&issued.hash).expect("stored");
    let deep = format!(r#"{{"x":{}{}}}"#, "[".repeat(128), "]".repeat(128));
    for (extra, is_active) in
        [(r#"{"policyResult":true}"#, true), (r#"{"policyResult":"true"}"#, false), (&deep, false)]
    {
        let minted = Minted::new(HandleKind::Access, 0);
        let template = Arc::new(Template { extra: extra.into(), ..Template::clone(&issued.template) });
        let ttl = DurationMs::from_secs(600);
        let access = NewAccess { hash: minted.hash(), template, auth_time: 0, audit_counter: 0, ttl };
        let issue = IssueAccess { hint: minted.hint(), grant: issued.id.grant, access };
        quorate_app::testing::propose(&server.app, Command::IssueAccess(issue)).await.expect("decided");
        let token = minted.reveal();
        assert_eq!(server.is_active("c", &token).await, is_active, "{extra}");
        let info = server.get(&format!("{ALPHA}/tokeninfo")).bearer(&token).send().await;
        assert_eq!(info.status, if is_active { 200 } else { 401 }, "{extra}");
    }
}

#[apply(async_test!)]
async fn a_code_whose_details_cannot_be_read_yields_no_token() {
    let server = TestServer::for_oauth2().await;
    server.client("/alpha", "c", json!({})).await;
    server.alpha_user("demo").await;
    let session = server.alpha_session("demo").await;
    for (details, status) in [("{}", 200), (r#"{"ends_with":7}"#, 400)] {
        let issued =
            Presented::parse(HandleKind::Code, &server.code(&session, "c", "read", &[]).await).expect("a code");
        let stored = server.app.views().code(&issued.hash).expect("stored");
        let authorization =
            Authorization { details: Some(details.into()), ..Authorization::clone(&stored.authorization) };
        let minted = Minted::new(HandleKind::Code, issued.hint);
        let (hint, hash, ttl) = (minted.hint(), minted.hash(), DurationMs::from_secs(60));
        let issue = IssueCode { hint, hash, authorization: Arc::new(authorization), ttl };
        quorate_app::testing::propose(&server.app, Command::IssueCode(issue)).await.expect("decided");
        let response = server.redeem("c", &minted.reveal(), &[]).await;
        assert_eq!(response.status, status, "{details}: {}", response.text);
    }
}

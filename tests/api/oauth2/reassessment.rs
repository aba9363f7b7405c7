//! Tests that a grant from earlier yields no token with what would be rejected today.

use super::{
    user_policies::{PLATFORM, Realm, by_scope_policy, claim, everyone, identity, scope_of},
    *,
};
use quorate_tokens::settings::grant_type::GrantType::{self, AuthorizationCode, Backchannel, Device, Password};

fn with_scopes(scopes: &[&str]) -> Value {
    json!({ "coreOAuth2ClientConfig": { "scopes": scopes } })
}

async fn deny(realm: &Realm, scope: &str) {
    realm.policy("deny", (scope, false), json!({ "type": "AuthenticatedUsers" }), Value::Null).await;
}

#[apply(async_test!)]
async fn a_refresh_drops_the_scope_that_a_policy_denies_now() {
    let grace = json!({ "advancedOAuth2ClientConfig": { "refreshTokenGracePeriod": 60 } });
    for format in [json!({}), stateless()] {
        let realm = Realm::new(&merged(merged(by_scope_policy(), &format), &grace)).await;
        let first = realm.tokens(AuthorizationCode, "ada", "read write").await;
        let second = realm.refresh(&first, &[]).await;
        assert_eq!(scope_of(&second), "read write", "the user has consented, and no policy objects");
        deny(&realm, "write").await;
        assert_eq!(scope_of(&realm.refresh(&first, &[]).await), "read", "within the grace period");
        assert_eq!(realm.refresh(&second, &[("scope", "write")]).await["error"], "invalid_scope");
        let third = realm.refresh(&second, &[]).await;
        let token = third["access_token"].as_str().expect("a token");
        assert_eq!(realm.0.introspect("app", token).await["scope"], "read");
        // Advice removes all actions from a decision, but must not hide the denial.
        realm.policy("advise", ("write", true), everyone(), json!({ "type": "AuthLevel", "authLevel": 9 })).await;
        let fourth = realm.refresh(&third, &[]).await;
        assert_eq!(scope_of(&fourth), "read");
        deny(&realm, "email").await;
        assert_eq!(scope_of(&realm.refresh(&fourth, &[]).await), "read write", "the grant itself is unchanged");
    }
}

#[apply(async_test!)]
async fn a_refresh_drops_the_scope_that_the_client_no_longer_has() {
    let realm = Realm::new(&json!({})).await;
    let first = realm.tokens(AuthorizationCode, "ada", "read write").await;
    realm.client("app", &with_scopes(&["read"])).await;
    let second = realm.refresh(&first, &[]).await;
    assert_eq!(scope_of(&second), "read");
    realm.client("app", &with_scopes(&["email"])).await;
    assert_eq!(realm.refresh(&second, &[]).await["error"], "invalid_grant");
    realm.client("app", &json!({})).await;
    assert_eq!(scope_of(&realm.refresh(&second, &[]).await), "read write", "the rejection did not use the token up");
}

#[apply(async_test!)]
async fn an_audience_scope_ends_with_the_plugin_that_decides_on_it() {
    let realm = Realm::new(&by_policy()).await;
    let first = realm.tokens(AuthorizationCode, "ada", "read api://stock/write").await;
    realm.client("app", &json!({})).await;
    assert_eq!(scope_of(&realm.refresh(&first, &[]).await), "read");
}

#[apply(async_test!)]
async fn scope_from_a_script_stays_until_a_policy_denies_it() {
    let source = "function validateAuthorizationScope() { return requestedScopes; }
        function validateRefreshTokenScope() { return requestedScopes; }";
    let scripted =
        json!({ "overrideOAuth2ClientConfig": { "validateScopePluginType": "SCRIPTED", "validateScopeScript": "s" } });
    let scripted = merged(by_scope_policy(), &scripted);
    let realm = Realm::new(&scripted).await;
    realm.0.alpha_script("s", "OAUTH2_VALIDATE_SCOPE", source).await;
    let first = realm.tokens(AuthorizationCode, "ada", "read write extra").await;
    realm.client("app", &merged(scripted, &with_scopes(&["read"]))).await;
    let second = realm.refresh(&first, &[]).await;
    assert_eq!(scope_of(&second), "read extra");
    deny(&realm, "extra").await;
    assert_eq!(scope_of(&realm.refresh(&second, &[]).await), "read");
}

#[apply(async_test!)]
async fn what_changes_between_approval_and_token_request_applies() {
    for grant in [AuthorizationCode, Device, Backchannel] {
        let realm = Realm::new(&by_scope_policy()).await;
        let approved = realm.approve(grant, "ada", "read write email").await;
        deny(&realm, "write").await;
        realm.client("app", &merged(by_scope_policy(), &with_scopes(&["openid", "read", "write"]))).await;
        assert_eq!(scope_of(&realm.redeem(&approved).await).trim_start_matches("openid "), "read", "{grant:?}");
    }
}

#[apply(async_test!)]
async fn scope_without_consent_needs_its_policy_at_each_refresh() {
    for (grant, subject) in [(Password, identity(PLATFORM)), (GrantType::TokenExchange, claim("actor", "app"))] {
        let realm = Realm::new(&by_scope_policy()).await;
        realm.policy("read", ("read", true), everyone(), Value::Null).await;
        realm.policy("write", ("write", true), subject, Value::Null).await;
        let first = realm.tokens(grant, "ada", "read write").await;
        let second = realm.refresh(&first, &[]).await;
        assert_eq!(scope_of(&second), "read write", "{grant:?}");
        realm.policy("write", ("write", true), claim("subject", "bob"), Value::Null).await;
        assert_eq!(scope_of(&realm.refresh(&second, &[]).await), "read", "{grant:?}");
    }
}

#[apply(async_test!)]
async fn conditions_that_held_at_the_login_do_not_cost_the_scope() {
    let realm = Realm::new(&by_scope_policy()).await;
    let properties = [("Host", "198.51.100.7"), ("tier", "gold")];
    let session = realm.0.session_with("/alpha", Kind::User, "ada", &properties).await;
    let source = "authorized = String(username).startsWith('id=ada,')";
    realm.0.alpha_script("s", "POLICY_CONDITION", source).await;
    for condition in [
        json!({ "type": "IPv4", "startIp": "198.51.100.0", "endIp": "198.51.100.255" }),
        json!({ "type": "SessionProperty", "properties": { "tier": ["gold"] } }),
        json!({ "type": "AuthLevel", "authLevel": 5 }),
        json!({ "type": "Script", "scriptId": "s" }),
    ] {
        realm.policy("unless", ("write", false), everyone(), json!({ "type": "NOT", "condition": condition })).await;
        let code = realm.0.code(&session, "app", "read write", &[]).await;
        let first = realm.0.redeem("app", &code, &[]).await.json();
        assert_eq!([scope_of(&first), scope_of(&realm.refresh(&first, &[]).await)], ["read write"; 2], "{condition}");
    }
}

#[apply(async_test!)]
async fn a_denial_that_needs_the_session_holds_unless_it_was_evaluated_at_consent() {
    let unless_gold =
        json!({ "type": "NOT", "condition": { "type": "SessionProperty", "properties": { "tier": ["gold"] } } });
    for policies_at_consent in [true, false] {
        let realm = Realm::new(&if policies_at_consent { by_scope_policy() } else { json!({}) }).await;
        let deny = async || realm.policy("unless", ("write", false), everyone(), unless_gold.clone()).await;
        if !policies_at_consent {
            deny().await;
        }
        let first = realm.tokens(AuthorizationCode, "ada", "read write").await;
        assert_eq!(scope_of(&first), "read write");
        match policies_at_consent {
            true => deny().await,
            false => realm.client("app", &by_scope_policy()).await,
        }
        assert_eq!(scope_of(&realm.refresh(&first, &[]).await), "read", "{policies_at_consent}");
    }
}

#[apply(async_test!)]
async fn id_tokens_and_userinfo_lose_the_claims_of_a_denied_scope() {
    let realm = Realm::new(&by_scope_policy()).await;
    let (server, by_name) =
        (&realm.0, json!({ "id_token": { "email": null }, "userinfo": { "email": null } }).to_string());
    let session = server.alpha_session("ada").await;
    let emails = async |tokens: &Value| {
        let request = server.get(&format!("{ALPHA}/userinfo"));
        let userinfo = request.bearer(tokens["access_token"].as_str().expect("a token")).send().await;
        [server.id_token_of(tokens), userinfo.json()].map(|claims| claims.get("email").is_some())
    };
    for (scope, more) in [("openid email", &[][..]), ("openid", &[("claims", &*by_name)])] {
        deny(&realm, "write").await;
        let first = server.redeem("app", &server.code(&session, "app", scope, more).await, &[]).await.json();
        assert_eq!(emails(&first).await, [true; 2], "{scope}");
        deny(&realm, "email").await;
        assert_eq!(emails(&realm.refresh(&first, &[]).await).await, [false; 2], "{scope}");
    }
}

#[apply(async_test!)]
async fn a_refresh_drops_authorization_details_that_are_no_longer_allowed() {
    const NAME: &str = "authorization_details";
    let realm = Realm::new(&by_scope_policy()).await;
    let (server, both) = (&realm.0, json!([{ "type": "payment" }, { "type": "account" }]));
    let code = server.code(&server.alpha_session("ada").await, "app", "read", &[(NAME, &both.to_string())]).await;
    let first = server.redeem("app", &code, &[]).await.json();
    assert_eq!(first[NAME], both);
    deny(&realm, "payment").await;
    let second = realm.refresh(&first, &[]).await;
    assert_eq!(second[NAME], json!([{ "type": "account" }]));
    let no_types = json!({ "advancedOAuth2ClientConfig": { "authorization_details_types": [] } });
    realm.client("app", &merged(by_scope_policy(), &no_types)).await;
    let third = realm.refresh(&second, &[]).await;
    assert_eq!((scope_of(&third), third.get(NAME)), ("read", None));
}

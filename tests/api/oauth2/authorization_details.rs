//! Tests of rich authorization requests.

use super::{authorize::inputs, *};
use crate::support::TestServer;
use quorate_app::state::views::set_id;

const NAME: &str = "authorization_details";

fn payment(amount: &str) -> Value {
    json!({ "type": "payment", "actions": ["initiate"], "instructedAmount": { "currency": "EUR", "amount": amount } })
}

async fn setup(by_policy: bool) -> (TestServer, String) {
    let server = TestServer::for_oauth2().await;
    let provider = json!({ "advancedOAuth2Config": { "authorization_details_types": ["payment", "account"] },
        "coreOAuth2Config": { "usePolicyEngineForScope": by_policy, "scopesPolicySet": "Scopes" } });
    server.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
    let set = json!({ "name": "Scopes", "applicationType": "iPlanetAMWebAgentService", "resourceTypeUuids": ["S"] });
    server.write("/alpha", Kind::PolicySet, &set_id("Scopes"), set).await;
    let client = json!({ "advancedOAuth2ClientConfig": { "authorization_details_types": ["payment"],
        "grantTypes": ["authorization_code", "refresh_token", "client_credentials"] } });
    server.client("/alpha", "c", client).await;
    server.alpha_user("demo").await;
    let session = server.alpha_session("demo").await;
    (server, session)
}

#[apply(async_test!)]
async fn the_user_sees_the_payment_and_the_token_is_for_it() {
    let (server, session) = setup(false).await;
    let details = json!([payment("<b>123.50</b>"), payment("7")]);
    let text = details.to_string();
    let pairs =
        [("response_type", "code"), ("client_id", "c"), ("redirect_uri", CALLBACK), ("scope", "read"), (NAME, &*text)];
    let page = server.get(&format!("{ALPHA}/authorize?{}", form(&pairs)));
    let page = page.session_cookie(&session).send().await;
    assert!(
        page.text.contains("payment (actions: initiate; instructedAmount.amount: &#60;b&#62;123.50"),
        "{}",
        page.text
    );
    let inputs = inputs(&page.text);
    let mut pairs: Vec<(&str, &str)> = inputs.iter().map(|(name, value)| (&**name, &**value)).collect();
    pairs.push(("decision", "allow"));
    let answer = server.form_request(&format!("{ALPHA}/authorize"), &pairs).session_cookie(&session).send().await;
    let tokens = server.redeem("c", &answer.redirected(CALLBACK)["code"], &[]).await.json();
    assert_eq!(tokens[NAME], details);
    let token = tokens["access_token"].as_str().expect("a token");
    assert_eq!(server.introspect("c", token).await[NAME], details);

    let refresh = tokens["refresh_token"].as_str().expect("a refresh token");
    let ask = async |wanted: &Value| {
        let wanted = wanted.to_string();
        let pairs = [("grant_type", "refresh_token"), ("refresh_token", refresh), (NAME, &*wanted)];
        server
            .post_endpoint("access_token", &[&pairs[..], &[("client_id", "c"), ("client_secret", SECRET)]].concat())
            .await
    };
    assert_eq!(ask(&json!([payment("8")])).await.oauth2_error().1, "invalid_authorization_details");
    assert_eq!(ask(&json!([payment("7")])).await.json()[NAME], json!([payment("7")]));
}

#[apply(async_test!)]
async fn what_a_client_may_not_ask_for_is_refused() {
    let (server, session) = setup(false).await;
    let many = Value::from(vec![payment("1"); 17]).to_string();
    for wrong in [r#"[{"type":"account"}]"#, r#"[{"type":"other"}]"#, "[{}]", "{}", "[1]", "x", &many] {
        let answer = server.allow(&session, "c", "read", &[(NAME, wrong)]).await.redirected(CALLBACK);
        assert_eq!(answer["error"], "invalid_authorization_details", "{wrong}");
    }
    server.write("/alpha", Kind::Service, provider::PROVIDER, json!({})).await;
    let answer = server.allow(&session, "c", "read", &[(NAME, "x")]).await.redirected(CALLBACK);
    assert!(answer.contains_key("code"), "a realm without types does not know the parameter");
}

/// The type is the resource. The policy is about `payment` only, so it denies nothing else.
#[apply(async_test!)]
async fn policies_decide_on_details() {
    let (server, _) = setup(true).await;
    let ask = async || {
        let wanted = json!([payment("7")]).to_string();
        let pairs = [("grant_type", "client_credentials"), ("scope", "read"), (NAME, &*wanted)];
        let pairs = [&pairs[..], &[("client_id", "c"), ("client_secret", SECRET)]].concat();
        server.post_endpoint("access_token", &pairs).await.json().get(NAME).cloned()
    };
    assert_eq!(ask().await, None, "nobody can consent");
    for (grant, expected) in [(true, Some(json!([payment("7")]))), (false, None)] {
        let policy = json!({ "name": "payments", "applicationName": "Scopes", "resourceTypeUuid": "S", "resources": ["payment"],
            "actionValues": { "GRANT": grant },
            "subject": { "type": "JwtClaim", "claimName": "sub", "claimValue": "c" } });
        server.write("/alpha", Kind::Policy, "payments", policy).await;
        assert_eq!(ask().await, expected, "{grant}");
    }
}

//! Tests of rich authorization requests.

use super::{authorize::inputs, *};
use quorate_app::state::actors::policy_sets::set_id;

const NAME: &str = "authorization_details";

fn payment(amount: &str) -> Value {
    json!({ "type": "payment", "actions": ["initiate"], "instructedAmount": { "currency": "EUR", "amount": amount } })
}

async fn world(by_policy: bool) -> (World, String) {
    let world = World::new().await;
    let provider = json!({ "advancedOAuth2Config": { "authorization_details_types": ["payment", "account"] },
        "coreOAuth2Config": { "usePolicyEngineForScope": by_policy, "scopesPolicySet": "Scopes" } });
    world.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
    let set = json!({ "name": "Scopes", "applicationType": "iPlanetAMWebAgentService", "resourceTypeUuids": ["S"] });
    world.write("/alpha", Kind::PolicySet, &set_id("Scopes"), set).await;
    let client = json!({ "advancedOAuth2ClientConfig": { "authorization_details_types": ["payment"],
        "grantTypes": ["authorization_code", "refresh_token", "client_credentials"] } });
    world.client("/alpha", "c", client).await;
    world.user("demo").await;
    let session = world.session("demo").await;
    (world, session)
}

#[actix_web::test]
async fn the_user_sees_the_payment_and_the_token_is_for_it() {
    let (world, session) = world(false).await;
    let details = json!([payment("<b>123.50</b>"), payment("7")]);
    let text = details.to_string();
    let pairs =
        [("response_type", "code"), ("client_id", "c"), ("redirect_uri", CALLBACK), ("scope", "read"), (NAME, &*text)];
    let page = TestRequest::get().uri(&format!("{ALPHA}/authorize?{}", form(&pairs)));
    let page = world.send(with_session(page, &session)).await;
    assert!(
        page.body.contains("payment (actions: initiate; instructedAmount.amount: &#60;b&#62;123.50"),
        "{}",
        page.body
    );
    let inputs = inputs(&page.body);
    let mut pairs: Vec<(&str, &str)> = inputs.iter().map(|(name, value)| (&**name, &**value)).collect();
    pairs.push(("decision", "allow"));
    let answer = world.send(with_session(post(&format!("{ALPHA}/authorize"), &pairs), &session)).await;
    let tokens = world.redeem("c", &answer.redirected(CALLBACK)["code"], &[]).await.json();
    assert_eq!(tokens[NAME], details);
    let token = tokens["access_token"].as_str().expect("a token");
    assert_eq!(world.introspect("c", token).await[NAME], details);

    let refresh = tokens["refresh_token"].as_str().expect("a refresh token");
    let ask = async |wanted: &Value| {
        let wanted = wanted.to_string();
        let pairs = [("grant_type", "refresh_token"), ("refresh_token", refresh), (NAME, &*wanted)];
        world.post("access_token", &[&pairs[..], &[("client_id", "c"), ("client_secret", SECRET)]].concat()).await
    };
    assert_eq!(ask(&json!([payment("8")])).await.error().1, "invalid_authorization_details");
    assert_eq!(ask(&json!([payment("7")])).await.json()[NAME], json!([payment("7")]));
}

#[actix_web::test]
async fn what_a_client_may_not_ask_for_is_refused() {
    let (world, session) = world(false).await;
    let many = Value::from(vec![payment("1"); 17]).to_string();
    for wrong in [r#"[{"type":"account"}]"#, r#"[{"type":"other"}]"#, "[{}]", "{}", "[1]", "x", &many] {
        let answer = world.allow(&session, "c", "read", &[(NAME, wrong)]).await.redirected(CALLBACK);
        assert_eq!(answer["error"], "invalid_authorization_details", "{wrong}");
    }
    world.write("/alpha", Kind::Service, provider::PROVIDER, json!({})).await;
    let answer = world.allow(&session, "c", "read", &[(NAME, "x")]).await.redirected(CALLBACK);
    assert!(answer.contains_key("code"), "a realm without types does not know the parameter");
}

/// The type is the resource. The policy is about `payment` only, so it denies nothing else.
#[actix_web::test]
async fn policies_decide_on_details() {
    let (world, _) = world(true).await;
    let ask = async || {
        let wanted = json!([payment("7")]).to_string();
        let pairs = [("grant_type", "client_credentials"), ("scope", "read"), (NAME, &*wanted)];
        let pairs = [&pairs[..], &[("client_id", "c"), ("client_secret", SECRET)]].concat();
        world.post("access_token", &pairs).await.json().get(NAME).cloned()
    };
    assert_eq!(ask().await, None, "nobody can consent");
    for (grant, expected) in [(true, Some(json!([payment("7")]))), (false, None)] {
        let policy = json!({ "name": "payments", "applicationName": "Scopes", "resourceTypeUuid": "S", "resources": ["payment"],
            "actionValues": { "GRANT": grant },
            "subject": { "type": "JwtClaim", "claimName": "sub", "claimValue": "c" } });
        world.write("/alpha", Kind::Policy, "payments", policy).await;
        assert_eq!(ask().await, expected, "{grant}");
    }
}

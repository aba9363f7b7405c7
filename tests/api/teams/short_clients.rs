//! The resource `clients`.

use super::*;

const APP: &str = "clients/shop-app";

#[apply(async_test!)]
async fn a_client_is_created_found_changed_and_deleted_in_the_short_form() {
    let company = Company::new().await;
    let sam = &company.sam;
    let web = json!({"_id": "shop-web", "secret": SECRET, "redirectUris": [CALLBACK]});

    let created = succeeds(company.send(sam, "POST", "clients?_action=create", web.clone()).await).json;
    let expected = json!({
        "_id": "shop-web", "_rev": created["_rev"], "public": false, "redirectUris": [CALLBACK], "origins": [],
        "grantTypes": ["client_credentials", "authorization_code", "refresh_token"],
        "scopes": ["openid", "profile", "email"], "owners": [{"team": "shop"}], "workloads": [],
        "status": "Active", "sources": [], "credentials": [{"kind": "secret", "since": created["credentials"][0]["since"]}],
    });
    assert_eq!(created, expected);
    assert_eq!(company.send(sam, "PUT", "clients/shop-web", created).await.json, expected);
    fails(&company.send(sam, "POST", "clients?_action=create", web).await, 409, "already exists");

    assert_eq!(company.ids(sam, "clients").await, ["shop-app", "shop-web"]);
    assert_eq!(company.get(sam, "clients?_queryFilter=scopes+eq+%22email%22").await.json["result"], json!([expected]));

    let patch = json!([{"operation": "remove", "field": "/redirectUris"}]);
    assert_eq!(succeeds(company.send(sam, "PATCH", "clients/shop-web", patch).await).json["redirectUris"], json!([]));
    let stale = company.server.admin("PUT", "/alpha/clients/shop-web").json(json!({}));
    assert_eq!(stale.header("If-Match", expected["_rev"].as_str().expect("a text")).send().await.status, 412);

    succeeds(company.send(sam, "DELETE", "clients/shop-web", Value::Null).await);
    assert_eq!(company.get(sam, &format!("{CLIENTS}/shop-web")).await.status, 404);
}

#[apply(async_test!)]
async fn a_write_keeps_the_other_settings_and_an_earlier_version() {
    let company = Company::new().await;
    let admin = &company.server.admin;
    let long_path = format!("{CLIENTS}/shop-app");
    let before = company.get(admin, &long_path).await.json;

    succeeds(company.send(admin, "PUT", APP, json!({"scopes": ["read"]})).await);

    let token = company.server.token("shop-app", "read").await;
    assert_eq!(company.server.introspect("shop-app", &token).await["scope"], "read");
    let history = company.send(admin, "POST", &format!("{long_path}?_action=history"), json!({})).await.json;
    assert_eq!(history["result"][0]["content"]["coreOAuth2ClientConfig"], before["coreOAuth2ClientConfig"]);
    assert_eq!(history["current"]["advancedOAuth2ClientConfig"], before["advancedOAuth2ClientConfig"]);
}

#[apply(async_test!)]
async fn invalid_fields_and_the_limits_of_owners_reject_a_write() {
    let company = Company::new().await;
    for uris in [json!([CALLBACK]), json!([])] {
        succeeds(company.send(&company.server.admin, "PUT", APP, json!({"redirectUris": uris})).await);
    }
    let before = company.get(&company.sam, APP).await.json;

    for (path, body, status, text) in [
        (APP, json!({"redirectUri": []}), 400, "redirectUri: unknown field"),
        (APP, json!({"scopes": "openid"}), 400, "must be a list"),
        (APP, json!({"public": true, "secret": SECRET}), 400, "a public client has no secret"),
        (APP, json!({"secret": "&{secret:app}"}), 400, "the secret itself"),
        (APP, json!({"_id": "shop-other"}), 400, "cannot be renamed"),
        (APP, json!({"scopes": ["quorate:write"]}), 403, "only an administrator"),
        (APP, json!({"origins": ["https://a.hr.example.com"]}), 403, "cannot add"),
        (APP, json!({"redirectUris": [CALLBACK]}), 403, "administrator"),
        ("clients/hr-app", json!({}), 403, "do not own"),
        ("clients/hr-new", json!({}), 403, "begin with `shop-`"),
    ] {
        fails(&company.send(&company.sam, "PUT", path, body).await, status, text);
    }
    assert_eq!(company.get(&company.sam, APP).await.json, before);
}

#[apply(async_test!)]
async fn a_plan_takes_the_short_form() {
    let company = Company::new().await;
    let write = json!({"object": {"redirectUris": [CALLBACK]}});

    let plan = succeeds(company.send(&company.sam, "POST", &format!("{APP}?_action=plan"), write).await).json;

    assert_eq!([&plan["operation"], &plan["effects"][0]["field"]], ["update", "redirectUris"]);
    assert_eq!(company.get(&company.sam, APP).await.json["redirectUris"], json!([]));
}

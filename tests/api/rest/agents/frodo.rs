//! Requests of an export and import tool, in its order.

use super::{AGENTS, consumer, setup};
use serde_json::{Value, json};

const REALM: &str = "/realms/root/realms/alpha/realm-config";
const HEADER: (&str, &str) = ("Accept-API-Version", "protocol=2.1,resource=1.0");

#[apply(async_test!)]
async fn a_tool_exports_and_imports() {
    let server = setup().await;
    let ask = |method: &str, path: &str| server.admin(method, path).header(HEADER.0, HEADER.1);
    let provider = format!("{REALM}/services/oauth-oidc");
    let client = format!("{AGENTS}/OAuth2Client/api1");

    // Import: PUT. If the provider returns 404, POST with `_action=create`.
    let created = ask("PUT", &client).json(consumer()).send().await;
    assert_eq!((created.status, created.header("Content-API-Version")), (201, Some("resource=1.0")));
    assert_eq!(ask("GET", &provider).send().await.error(), (404, "Not Found"));
    let body = json!({"_id": "", "_type": {"_id": "oauth-oidc", "name": "OAuth2 Provider", "collection": false},
        "coreOAuth2Config": {"accessTokenLifetime": 600}});
    assert_eq!(ask("POST", &format!("{provider}?_action=create")).json(&body).send().await.status, 201);

    // Export: a single client with wrapped values, the provider, and the scripts that they refer to.
    let exported = ask("GET", &client).send().await;
    assert_eq!((exported.status, exported.header("Cache-Control")), (200, Some("private")));
    assert_eq!(
        exported.header("ETag"),
        Some(format!("\"{}\"", exported.json["_rev"].as_str().expect("text")).as_str())
    );
    let settings = ask("GET", &provider).send().await.json;
    assert_eq!((&settings["_id"], &settings["coreOAuth2Config"]["accessTokenLifetime"]), (&json!(""), &json!(600)));
    let scripts = |group: &Value| -> Vec<String> {
        let attributes = group.as_object().into_iter().flatten();
        let named =
            attributes.filter(|(name, value)| name.ends_with("Script") && *value != "[Empty]" && !value.is_null());
        named.map(|(name, _)| name.clone()).collect()
    };
    assert_eq!(scripts(&exported.json["overrideOAuth2ClientConfig"]), Vec::<String>::new());
    assert!(scripts(&settings["pluginsConfig"]).contains(&"accessTokenModificationScript".to_owned()));
    let types = ask("POST", &format!("{AGENTS}?_action=getAllTypes")).json(json!({})).send().await;
    assert_eq!(types.json["result"].as_array().map(Vec::len), Some(10));
    let found = ask("GET", &format!("{AGENTS}?_queryFilter=_id+eq+'api1'")).send().await;
    assert_eq!(
        (&found.json["resultCount"], &found.json["result"][0]["_type"]["_id"]),
        (&json!(1), &json!("OAuth2Client"))
    );
    let all = ask("POST", &format!("{AGENTS}?_action=nextdescendents")).json(json!({})).send().await;
    assert_eq!(all.json["result"][0]["_id"], "api1");
    let groups = ask("POST", &format!("{AGENTS}/groups?_action=nextdescendents")).json(json!({})).send().await;
    assert_eq!((groups.status, &groups.json), (200, &json!({"result": []})));
    let services = ask("POST", &format!("{REALM}/services?_action=nextdescendents")).json(json!({})).send().await;
    assert_eq!(services.json["result"][0]["_id"], "oauth-oidc");
    let services = ask("POST", "/global-config/services?_action=nextdescendents").json(json!({})).send().await;
    assert_eq!(services.status, 200);

    // Second import: the wrapped body without `_rev`, but with `-encrypted` names. It succeeds with 200 and wrapped
    // values.
    let mut body = exported.json.clone();
    body.as_object_mut().map(|body| body.remove("_rev"));
    body["coreOAuth2ClientConfig"]["userpassword-encrypted"] = json!("AAAA");
    let again = ask("PUT", &client).json(&body).send().await;
    assert_eq!((again.status, &again.json), (200, &exported.json));
    let mut body = settings.clone();
    body.as_object_mut().map(|body| body.remove("_rev"));
    let again = ask("PUT", &provider).json(&body).send().await;
    assert_eq!((again.status, &again.json["advancedOAuth2Config"]), (200, &settings["advancedOAuth2Config"]));

    // The same content has the same revision in another realm, as long as it contains no secret.
    server.create_realm("beta").await;
    let plain = json!({"coreOAuth2ClientConfig": {"scopes": ["read"]}});
    let here = ask("PUT", &format!("{AGENTS}/OAuth2Client/twin")).json(&plain).send().await;
    let there = ask("PUT", "/realms/root/realms/beta/realm-config/agents/OAuth2Client/twin").json(&plain).send().await;
    assert_eq!((here.status, &here.json["_rev"]), (201, &there.json["_rev"]));

    // Unknown clients, and callers without permission.
    assert_eq!(ask("GET", &format!("{AGENTS}/OAuth2Client/nosuch")).send().await.error(), (404, "Not Found"));
    let stranger = server.rest("GET", &client).send().await;
    assert_eq!(stranger.error(), (401, "Access Denied"));
}

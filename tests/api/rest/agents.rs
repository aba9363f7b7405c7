mod frodo;
mod groups;
mod members;
mod rotation;
mod types;

use crate::support::{Response, TestServer};
use quorate_app::{
    app::site::{Compat, SiteSettings},
    testing,
};
use quorate_raft::{Kind, LogPosition, RealmPath};
use serde_json::{Value, json};

const CLIENTS: &str = "/realms/root/realms/alpha/realm-config/agents/OAuth2Client";
const GATEWAYS: &str = "/realms/root/realms/alpha/realm-config/agents/IdentityGateway";
const AGENTS: &str = "/realms/root/realms/alpha/realm-config/agents";

async fn setup() -> TestServer {
    let server = TestServer::new().await;
    server.create_realm("alpha").await;
    server
}

fn set(value: Value) -> Value {
    json!({"inherited": false, "value": value})
}

/// A client as administrators typically send it: some values wrapped, some not.
fn consumer() -> Value {
    json!({
        "coreOAuth2ClientConfig": {
            "userpassword": "consumer-secret",
            "clientType": set(json!("Confidential")),
            "redirectionUris": set(json!(["https://app.example.com/cb"])),
            "scopes": ["read|en|Read"],
        },
        "advancedOAuth2ClientConfig": {
            "grantTypes": set(json!(["client_credentials", "authorization_code"])),
            "isConsentImplied": "true",
        },
        "overrideOAuth2ClientConfig": {
            "providerOverridesEnabled": true,
            "validateScopePluginType": "POLICY",
            "accessTokenModificationPluginType": "POLICY",
        },
    })
}

fn stored(server: &TestServer, kind: Kind, id: &str) -> (Value, LogPosition) {
    let entry = server.app.document(&RealmPath::from("/alpha"), kind, id).expect("stored");
    (entry.json().clone(), entry.document.generation)
}

async fn put(server: &TestServer, id: &str, body: Value) -> Response {
    server.admin_send("PUT", &format!("{CLIENTS}/{id}"), body).await
}

#[apply(async_test!)]
async fn a_client_lives_and_dies() {
    let server = setup().await;
    let created = put(&server, "api1", consumer()).await;
    assert_eq!(created.status, 201, "{}", created.text);
    assert!(created.header("X-Quorate-Revision").is_some(), "a creation tells its revision of the log");
    let core = &created.json["coreOAuth2ClientConfig"];
    assert_eq!(core["clientType"], set(json!("Confidential")));
    assert_eq!(core["status"], set(json!("Active")));
    assert_eq!(core["accessTokenLifetime"], set(json!(0)));
    assert_eq!(core.get("agentgroup"), None);
    let advanced = &created.json["advancedOAuth2ClientConfig"];
    assert_eq!(advanced["isConsentImplied"], set(json!(true)));
    assert_eq!(advanced["sectorIdentifierUri"], json!({"inherited": false}));
    assert_eq!(created.json["signEncOAuth2ClientConfig"]["idTokenSignedResponseAlg"], set(json!("RS256")));
    let overrides = &created.json["overrideOAuth2ClientConfig"];
    assert_eq!(
        (&overrides["validateScopePluginType"], &overrides["issueRefreshToken"]),
        (&json!("POLICY"), &Value::Null)
    );
    assert_eq!(overrides["remoteConsentServiceId"], Value::Null);
    assert_eq!(created.json["_type"], json!({"_id": "OAuth2Client", "name": "OAuth2 Clients", "collection": true}));
    let read = server.admin_get(&format!("{CLIENTS}/api1")).await;
    assert_eq!(read.json, created.json);
    assert_eq!(read.header("ETag"), created.header("ETag"));

    // An exported client can be imported again.
    let again = put(&server, "api1", read.json.clone()).await;
    assert_eq!(again.status, 200, "{}", again.text);
    let mut same = again.json.clone();
    same["_rev"] = read.json["_rev"].clone();
    assert_eq!(same, read.json);

    // PUT replaces: omitted attributes are reset.
    let reset = put(&server, "api1", json!({"coreOAuth2ClientConfig": {"clientName": ["API 1"]}})).await;
    assert_eq!(reset.json["coreOAuth2ClientConfig"]["redirectionUris"], set(json!([])));
    assert_eq!(reset.json["overrideOAuth2ClientConfig"]["providerOverridesEnabled"], false);

    let deleted = server.admin("DELETE", &format!("{CLIENTS}/api1")).send().await;
    assert_eq!((deleted.status, &deleted.json["_id"]), (200, &json!("api1")));
    assert_eq!(server.admin_get(&format!("{CLIENTS}/api1")).await.error(), (404, "Not Found"));
    assert_eq!(server.admin("DELETE", &format!("{CLIENTS}/api1")).send().await.status, 404);
}

/// The stored form, which the OAuth 2.0 endpoints read.
#[apply(async_test!)]
async fn what_is_stored_is_plain_and_whole() {
    let server = setup().await;
    put(&server, "api1", consumer()).await;
    let (body, _) = stored(&server, Kind::OAuth2Client, "api1");
    assert_eq!(body["coreOAuth2ClientConfig"]["redirectionUris"], json!(["https://app.example.com/cb"]));
    assert_eq!(body["coreOAuth2ClientConfig"]["scopes"], json!(["read|en|Read"]));
    assert_eq!(body["advancedOAuth2ClientConfig"]["grantTypes"], json!(["client_credentials", "authorization_code"]));
    assert_eq!(body["advancedOAuth2ClientConfig"]["tokenEndpointAuthMethod"], "client_secret_basic");
    assert_eq!(body["overrideOAuth2ClientConfig"]["accessTokenModificationPluginType"], "POLICY");
    let verifier = body["_verifier"].as_str();
    assert_eq!(server.app.passwords().verify(verifier, "consumer-secret").await, Ok(true));
    assert!(!body.to_string().contains("consumer-secret"));
}

/// Lists have plain values: nothing is wrapped, unset values are null.
#[apply(async_test!)]
async fn lists_show_plain_values() {
    let server = setup().await;
    for id in ["a", "b", "c"] {
        put(&server, id, consumer()).await;
    }
    let listed = server.admin_get(&format!("{CLIENTS}?_queryFilter=true")).await.json;
    let totals = json!([
        listed["resultCount"],
        listed["totalPagedResultsPolicy"],
        listed["totalPagedResults"],
        listed["remainingPagedResults"]
    ]);
    assert_eq!(totals, json!([3, "EXACT", 3, -1]));
    let core = &listed["result"][0]["coreOAuth2ClientConfig"];
    assert_eq!((&core["status"], core.get("agentgroup")), (&json!("Active"), Some(&Value::Null)));
    assert_eq!(listed["result"][0]["advancedOAuth2ClientConfig"]["sectorIdentifierUri"], Value::Null);
    let found = |query: &'static str| {
        let server = &server;
        async move {
            let listed = server.admin_get(&format!("{CLIENTS}?{query}")).await.json;
            let ids = listed["result"].as_array().into_iter().flatten().filter_map(|c| c["_id"].as_str());
            ids.collect::<Vec<_>>().join(" ")
        }
    };
    assert_eq!(found("_queryFilter=_id+eq+'b'").await, "b");
    assert_eq!(found("_queryFilter=_id+co+'a'+or+_id+sw+'c'").await, "a c");
    assert_eq!(found("_queryFilter=true&_pageSize=1&_pagedResultsOffset=1&_sortKeys=-_id").await, "b");
    let by_id = server.admin_get(&format!("{CLIENTS}?_queryId=*")).await;
    assert_eq!(by_id.error(), (501, "Query not supported: null"));

    let all = server.admin_get(&format!("{AGENTS}?_queryFilter=_id+eq+'b'")).await.json;
    assert_eq!((&all["result"][0]["_id"], &all["totalPagedResultsPolicy"]), (&json!("b"), &json!("NONE")));
    let ids = |query: &'static str| {
        let server = &server;
        async move {
            let listed = server.admin_get(&format!("{AGENTS}?{query}")).await.json;
            let ids = listed["result"].as_array().into_iter().flatten().filter_map(|agent| agent["_id"].as_str());
            (ids.collect::<Vec<_>>().join(" "), listed["totalPagedResults"].clone())
        }
    };
    assert_eq!(ids("_queryFilter=_id+sw+'B'+or+_id+eq+'a'").await, ("a b".into(), json!(-1)), "case is ignored");
    assert_eq!(ids("_queryFilter=true&_sortKeys=-_id").await.0, "c b a");
    assert_eq!(ids("_queryFilter=true&_totalPagedResultsPolicy=EXACT").await, ("a b c".into(), json!(3)));
    assert_eq!(ids("_queryFilter=coreOAuth2ClientConfig%2Fstatus+eq+'active'").await.0, "a b c");
    let paged = server.admin_get(&format!("{AGENTS}?_queryFilter=true&_pageSize=1")).await;
    assert_eq!(paged.error(), (501, "Query paging not currently supported"));
    server.admin_send("PUT", &format!("{GATEWAYS}/ig"), json!({"userpassword": "gateway-secret"})).await;
    let descendents = server.admin_send("POST", &format!("{AGENTS}?_action=nextdescendents"), json!({})).await.json;
    let kinds: Vec<&str> =
        descendents["result"].as_array().into_iter().flatten().filter_map(|a| a["_type"]["_id"].as_str()).collect();
    assert_eq!(kinds, ["OAuth2Client", "OAuth2Client", "OAuth2Client", "IdentityGatewayAgent"]);
    let types = server.admin_send("POST", &format!("{AGENTS}?_action=getAllTypes"), json!({})).await.json;
    assert_eq!(types["result"][3], json!({"_id": "OAuth2Client", "name": "OAuth2 Client Agents", "collection": true}));
    assert_eq!(server.admin_get(&format!("{AGENTS}/AIAgent")).await.error(), (404, "Resource 'AIAgent' not found"));
}

/// G5: secrets are accepted but never returned.
#[apply(async_test!)]
async fn a_secret_is_never_shown() {
    let server = setup().await;
    let body = json!({"userpassword": set(json!("gateway-secret"))});
    let texts = [
        put(&server, "api1", consumer()).await.text,
        put(&server, "api1", consumer()).await.text,
        server.admin_get(&format!("{CLIENTS}/api1")).await.text,
        server
            .admin_get(&format!("{CLIENTS}/api1?_fields=_verifier,coreOAuth2ClientConfig/userpassword,_type"))
            .await
            .text,
        server.admin_get(&format!("{CLIENTS}?_queryFilter=true")).await.text,
        server.admin_get(&format!("{AGENTS}?_queryFilter=true")).await.text,
        server.admin_send("PUT", &format!("{GATEWAYS}/ig"), body).await.text,
        server.admin_get(&format!("{GATEWAYS}?_queryFilter=true")).await.text,
        server.admin_send("POST", &format!("{AGENTS}?_action=nextdescendents"), json!({})).await.text,
        server.admin("DELETE", &format!("{CLIENTS}/api1")).send().await.text,
        server.admin("DELETE", &format!("{GATEWAYS}/ig")).send().await.text,
    ];
    for text in texts {
        assert!(text.contains("_id"), "{text}");
        for secret in ["argon2", "_verifier", "-secret"] {
            assert!(!text.contains(secret), "{text}");
        }
    }
    put(&server, "api1", consumer()).await;
    let probe = server
        .admin_get(&format!("{CLIENTS}?_queryFilter=_verifier+pr+or+coreOAuth2ClientConfig%2Fuserpassword+pr"))
        .await;
    assert_eq!(probe.json["resultCount"], 0, "nobody can probe for verifiers");
}

/// G3: advancing the generation invalidates what was issued before. Changes of other attributes do not move it.
#[apply(async_test!)]
async fn the_generation_moves_with_status_and_secret_only() {
    let server = setup().await;
    put(&server, "api1", consumer()).await;
    let generation = || stored(&server, Kind::OAuth2Client, "api1").1;
    let verifier = || stored(&server, Kind::OAuth2Client, "api1").0["_verifier"].clone();
    let (first, known) = (generation(), verifier());

    put(&server, "api1", consumer()).await;
    assert_eq!((generation(), verifier()), (first, known.clone()), "the same secret is no change");
    let mut body = consumer();
    body["coreOAuth2ClientConfig"]["userpassword"] = Value::Null;
    body["coreOAuth2ClientConfig"]["scopes"] = json!(["write"]);
    put(&server, "api1", body.clone()).await;
    assert_eq!((generation(), verifier()), (first, known.clone()), "no secret keeps the stored one");

    body["coreOAuth2ClientConfig"]["status"] = set(json!("inactive"));
    put(&server, "api1", body.clone()).await;
    let disabled = generation();
    assert!(disabled > first);
    body["coreOAuth2ClientConfig"]["status"] = Value::Null;
    put(&server, "api1", body.clone()).await;
    let enabled = generation();
    assert!(enabled > disabled);

    body["coreOAuth2ClientConfig"]["userpassword"] = json!("another-secret");
    put(&server, "api1", body).await;
    assert!(generation() > enabled);
    assert_ne!(verifier(), known);
    let renewed = generation();
    server.admin("DELETE", &format!("{CLIENTS}/api1")).send().await;
    put(&server, "api1", consumer()).await;
    assert!(generation() > renewed, "a namesake is another client");
}

#[apply(async_test!)]
async fn what_a_client_cannot_be_is_refused() {
    let server = setup().await;
    let core = |name: &str, value: Value| json!({"coreOAuth2ClientConfig": {name: value}});
    let signing = |name: &str, value: Value| json!({"signEncOAuth2ClientConfig": {name: value}});
    for (body, label) in [
        (core("redirectionUris", json!(["https://app.example.com/cb#f"])), "Redirection URIs"),
        (core("redirectionUris", set(json!(["https://*.example.com"]))), "Redirection URIs"),
        (core("redirectionUris", json!(["/cb"])), "Redirection URIs"),
        (core("scopes", json!(["a b"])), "Scope(s)"),
        (core("status", json!("Gone")), "Status"),
        (core("clientType", json!("Secret")), "Client type"),
        (core("accessTokenLifetime", json!(-1)), "Access Token Lifetime (seconds)"),
        (core("refreshTokenLifetime", json!(-2)), "Refresh Token Lifetime (seconds)"),
        (core("agentgroup", json!("nosuch")), "Group"),
        (core("userpassword", json!("")), "Client secret"),
        (core("userpassword", json!("x".repeat(1025))), "Client secret"),
        (json!({"advancedOAuth2ClientConfig": {"grantTypes": ["magic"]}}), "Grant Types"),
        (json!({"advancedOAuth2ClientConfig": {"responseTypes": ["code code"]}}), "Response Types"),
        (
            json!({"advancedOAuth2ClientConfig": {"tokenEndpointAuthMethod": "guess"}}),
            "Token Endpoint Authentication Method",
        ),
        (json!({"advancedOAuth2ClientConfig": {"sectorIdentifierUri": "http://x.example"}}), "Sector Identifier URI"),
        (json!({"coreOpenIDClientConfig": {"defaultMaxAge": 0}}), "Default Max Age"),
        (signing("idTokenSignedResponseAlg", json!("RS265")), "ID Token Signing Algorithm"),
        (signing("jwkSet", json!("not a set")), "Json Web Key"),
        (json!({"overrideOAuth2ClientConfig": {"validateScopePluginType": "MAGIC"}}), "Scope Validation Plugin Type"),
        (json!({"overrideOAuth2ClientConfig": {"oidcClaimsPluginType": "POLICY"}}), "OIDC Claims Plugin Type"),
    ] {
        let reply = put(&server, "api1", body).await;
        assert_eq!(reply.error(), (400, format!("Data validation failed for the attribute, {label}").as_str()));
    }
    for body in [
        json!({"isAdmin": true}),
        json!({"_verifier": "x"}),
        core("isAdmin", json!(true)),
        core("_verifier", json!("x")),
    ] {
        let reply = put(&server, "api1", body).await;
        assert_eq!(reply.error(), (400, "Invalid attribute specified."));
        assert!(reply.json["detail"]["validAttributes"].is_array());
    }
    let listed = server.admin_get(&format!("{CLIENTS}?_queryFilter=true")).await;
    assert_eq!(listed.json["resultCount"], 0, "and nothing was written");
}

/// Responses warn of settings without effect.
#[apply(async_test!)]
async fn writes_warn_of_what_has_no_effect() {
    let server = setup().await;
    let warnings = |reply: &Response| -> Vec<String> {
        reply.headers.get_all("Warning").map(|value| value.to_str().expect("text").to_owned()).collect()
    };
    let quiet = put(&server, "quiet", consumer()).await;
    assert_eq!((quiet.status, warnings(&quiet)), (201, Vec::new()));
    for (body, says) in [
        (json!({"signEncOAuth2ClientConfig": {"idTokenEncryptionAlgorithm": "A192KW"}}), "responses are encrypted"),
        (json!({"signEncOAuth2ClientConfig": {"requestParameterEncryptedAlg": "A192KW"}}), "requests can be encrypted"),
        (json!({"coreOAuth2ClientConfig": {"redirectionUris": ["http://app.example.com/cb"]}}), "in cleartext"),
        (
            json!({"overrideOAuth2ClientConfig": {"providerOverridesEnabled": true, "evaluateScopeClass": "a.B"}}),
            "Java",
        ),
        (
            json!({"overrideOAuth2ClientConfig": {"providerOverridesEnabled": true,
                "validateScopePluginType": "SCRIPTED", "validateScopeScript": "mine"}}),
            "requests for tokens will fail",
        ),
    ] {
        for expected in [201, 200] {
            let reply = put(&server, &says.replace(' ', "-"), body.clone()).await;
            let said = warnings(&reply);
            assert_eq!((reply.status, said.len()), (expected, 1), "{said:?} {}", reply.text);
            assert!(said[0].starts_with("299 Quorate \"") && said[0].contains(says), "{said:?}");
        }
    }
    let unused = json!({"overrideOAuth2ClientConfig": {"evaluateScopeClass": "a.B"}});
    assert_eq!(warnings(&put(&server, "unused", unused).await), Vec::<String>::new(), "overrides are off");
    let loopback = json!({"coreOAuth2ClientConfig": {"redirectionUris": ["http://127.0.0.1:8080/cb"]}});
    assert_eq!(warnings(&put(&server, "loopback", loopback).await), Vec::<String>::new());

    let provider = "/realms/root/realms/alpha/realm-config/services/oauth-oidc";
    let body = json!({"pluginsConfig": {"evaluateScopeClass": "com.example.Scopes"},
        "advancedOAuth2Config": {"tokenSigningAlgorithm": "PS512"}});
    let said = warnings(&server.admin_send("PUT", provider, body).await);
    assert!(
        said.iter().any(|text| text.contains("evaluateScopeClass"))
            && !said.iter().any(|text| text.contains("tokenSigningAlgorithm")),
        "{said:?}"
    );
    let read = server.admin_get(provider).await;
    assert!(warnings(&read).is_empty(), "nothing is written");
}

/// AM's exports contain these default values.
#[apply(async_test!)]
async fn clients_come_with_the_defaults_of_am() {
    let server = setup().await;
    let signing = json!({"tokenEndpointAuthSigningAlgorithm": "HS256", "idTokenEncryptionAlgorithm": "RSA1_5"});
    let created = put(&server, "exported", json!({"signEncOAuth2ClientConfig": signing})).await;
    assert_eq!(created.status, 201, "{}", created.text);
    assert_eq!(created.json["signEncOAuth2ClientConfig"]["tokenEndpointAuthSigningAlgorithm"], set(json!("HS256")));
}

/// A value next to `inherited: true` is ignored.
#[apply(async_test!)]
async fn placeholders_beside_inherited_are_not_read() {
    let server = setup().await;
    let body = json!({"coreOAuth2ClientConfig": {"status": {"inherited": true, "value": "string"}}});
    let created = put(&server, "sample", body).await;
    assert_eq!(created.status, 201, "{}", created.text);
    assert_eq!(created.json["coreOAuth2ClientConfig"]["status"]["value"], "Active");
    let body = json!({"coreOAuth2ClientConfig": {"status": {"inherited": false, "value": "string"}}});
    assert_eq!(put(&server, "sample", body).await.status, 400);
}

/// Redirect URIs that an authorization request would refuse are refused when the client is written.
#[apply(async_test!)]
async fn redirects_that_could_not_be_used_are_refused() {
    let core = |name: &str, value: Value| json!({"coreOAuth2ClientConfig": {name: value}});
    let advanced = |name: &str, value: Value| json!({"advancedOAuth2ClientConfig": {name: value}});
    let native = core("redirectionUris", json!(["myapp://callback"]));
    let server = setup().await;
    let refused = put(&server, "app", native.clone()).await;
    let (status, message) = refused.error();
    assert_eq!(status, 400);
    assert!(
        message.contains("myapp://callback") && message.contains("compat.redirect_schemes_without_dot"),
        "{message}"
    );
    for body in [
        core("redirectionUris", json!(["javascript:alert(1)"])),
        advanced("clientUri", json!(["javascript:alert(1)"])),
        advanced("logoUri", json!(["javascript:alert(1)"])),
        advanced("policyUri", json!(["en|data:text/html,x"])),
        advanced("tosURI", json!([" JavaScript:alert(1)"])),
    ] {
        assert_eq!(put(&server, "app", body.clone()).await.status, 400, "{body}");
    }
    assert_eq!(put(&server, "app", core("redirectionUris", json!(["com.example.app:/cb"]))).await.status, 201);

    let compat = Compat { redirect_schemes_without_dot: true, ..Compat::default() };
    let server = TestServer::with_site(SiteSettings { compat, ..testing::site_settings() }).await;
    server.create_realm("alpha").await;
    assert_eq!(put(&server, "app", native).await.status, 201);
}

/// Names are unique among clients, agents and users, because tokens do not distinguish them.
#[apply(async_test!)]
async fn names_are_shared_with_other_agents_and_users() {
    let server = setup().await;
    let users = "/realms/root/realms/alpha/users";
    let user = |name: &str| json!({"username": name, "userpassword": "correct horse"});
    assert_eq!(server.admin_send("PUT", &format!("{users}/demo"), user("demo")).await.status, 201);
    assert_eq!(put(&server, "demo", consumer()).await.error(), (409, "The name demo is in use in this realm"));
    assert_eq!(put(&server, "DEMO", consumer()).await.status, 409);
    assert_eq!(put(&server, "api1", consumer()).await.status, 201);
    assert_eq!(put(&server, "API1", consumer()).await.status, 201, "ids of clients do not ignore case");
    let gateway = server.admin_send("PUT", &format!("{GATEWAYS}/api1"), json!({})).await;
    assert_eq!(gateway.error(), (409, "The name api1 is in use in this realm"));
    let taken = server.admin_send("PUT", &format!("{users}/api1"), user("api1")).await;
    assert_eq!(taken.error(), (409, "An agent with the name api1 exists"));
    assert_eq!(
        server.admin_send("PUT", "/realms/root/users/api1", user("api1")).await.status,
        201,
        "elsewhere it is free"
    );

    let create = |body: Value| {
        let server = &server;
        async move { server.admin_send("POST", &format!("{CLIENTS}?_action=create"), body).await }
    };
    assert_eq!(create(json!({})).await.error(), (400, "Data validation failed for the attribute, Name"));
    assert_eq!(create(json!({"_id": "api1"})).await.error(), (409, "Unable to save config: Service already exists"));
    let created = create(json!({"_id": "a/b"})).await;
    let location =
        "https://am.example.com:8443/am/json/realms/root/realms/alpha/realm-config/agents/OAuth2Client/a%2Fb";
    assert_eq!((created.status, created.header("Location")), (201, Some(location)));
    assert_eq!(server.admin_get(&format!("{CLIENTS}/a%2Fb")).await.json["_id"], "a/b");
    let only =
        server.admin("PUT", &format!("{CLIENTS}/api1")).header("If-None-Match", "*").json(json!({})).send().await;
    assert_eq!(only.error(), (412, "Unable to save config: Service already exists"));
}

/// Of two administrators who update the same revision, one succeeds.
#[apply(async_test!)]
async fn of_two_updates_of_one_revision_one_wins() {
    let server = setup().await;
    let tag = put(&server, "api1", consumer()).await.header("ETag").expect("a tag").to_owned();
    let path = format!("{CLIENTS}/api1");
    let (a, b) = (consumer(), json!({}));
    let (a, b) = futures_util::join!(
        server.admin("PUT", &path).header("If-Match", &tag).json(&a).send(),
        server.admin("PUT", &path).header("If-Match", &tag).json(&b).send(),
    );
    let mut statuses = [a.status, b.status];
    statuses.sort_unstable();
    assert_eq!(statuses, [200, 412]);

    let path = format!("{CLIENTS}/new");
    let create = || server.admin("PUT", &path).header("If-None-Match", "*");
    let body = consumer();
    let (a, b) = futures_util::join!(create().json(&body).send(), create().json(&body).send());
    let mut statuses = [a.status, b.status];
    statuses.sort_unstable();
    assert_eq!(statuses, [201, 412]);
    let unconditional = || server.admin("PUT", &path);
    let (a, b) = futures_util::join!(unconditional().json(&body).send(), unconditional().json(&body).send());
    assert_eq!([a.status, b.status], [200, 200], "who names no revision is not bothered");
}

#[apply(async_test!)]
async fn a_gateway_agent_lives_and_dies() {
    let server = setup().await;
    let created = server.admin_send("PUT", &format!("{GATEWAYS}/ig"), json!({"userpassword": "gateway-secret"})).await;
    assert_eq!(created.status, 201, "{}", created.text);
    let expected = json!({
        "_id": "ig", "_rev": created.json["_rev"],
        "status": set(json!("Active")), "igTokenIntrospection": set(json!("None")), "igCdssoRedirectUrls": set(json!([])),
        "igCdssoLoginUrlTemplate": {"inherited": false}, "userpassword": null,
        "_type": {"_id": "IdentityGatewayAgent", "name": "Identity Gateway Agents", "collection": true},
    });
    assert_eq!(created.json, expected);
    let other_path = "/realms/root/realms/alpha/realm-config/agents/IdentityGatewayAgent/ig";
    assert_eq!(server.admin_get(other_path).await.json, expected, "under the name of its type, too");
    let (body, generation) = stored(&server, Kind::IdentityGateway, "ig");
    assert_eq!((&body["status"], body["_verifier"].is_string()), (&json!("Active"), true));

    let session = server.session(&RealmPath::from("/alpha"), Kind::IdentityGateway, "ig").await;
    let version = || server.rest("GET", "/serverinfo/version").session(&session).send();
    assert_eq!(version().await.status, 200);
    let agent = server.rest("GET", &format!("{GATEWAYS}/ig")).session(&session).send().await;
    assert_eq!(agent.error(), (403, "The user has insufficient privileges"));
    let disabled = server.admin_send("PUT", &format!("{GATEWAYS}/ig"), json!({"status": "Inactive"})).await;
    assert_eq!(disabled.json["status"], set(json!("Inactive")));
    assert!(stored(&server, Kind::IdentityGateway, "ig").1 > generation);
    assert_eq!(version().await.status, 401);
    let invalid =
        server.admin_send("PUT", &format!("{GATEWAYS}/ig"), json!({"igTokenIntrospection": "Everything"})).await;
    assert_eq!(invalid.error(), (400, "Data validation failed for the attribute, Token Introspection"));
    assert_eq!(server.admin("DELETE", &format!("{GATEWAYS}/ig")).send().await.status, 200);
    assert_eq!(server.admin_get(&format!("{GATEWAYS}/ig")).await.status, 404);
}

#[apply(async_test!)]
async fn templates_and_schemas_help_to_create() {
    let server = setup().await;
    let act = |action: &'static str| {
        let server = &server;
        async move { server.admin_send("POST", &format!("{CLIENTS}?_action={action}"), json!({})).await }
    };
    let template = act("template").await.json;
    assert_eq!(template["coreOAuth2ClientConfig"]["status"], "Active");
    assert_eq!(template["coreOpenIDClientConfig"]["defaultMaxAge"], 600);
    assert_eq!(put(&server, "api1", template).await.status, 201, "a template can be sent as it is");
    let schema = act("schema").await.json;
    let kind = &schema["properties"]["coreOAuth2ClientConfig"]["properties"]["clientType"];
    assert_eq!(kind["enum"], json!(["Confidential", "Public"]));
    assert_eq!(act("getType").await.json["_id"], "OAuth2Client");
    assert_eq!(act("nosuch").await.error(), (501, "Action not supported: nosuch"));
}

/// A name is unique, even if neither of two administrators could see the other's write.
#[apply(async_test!)]
async fn of_a_user_and_a_client_with_one_name_one_is_made() {
    let server = setup().await;
    for (n, name) in ["bob", "Ann"].into_iter().enumerate() {
        let user = json!({"username": name, "userpassword": "correct horse"});
        let users = "/realms/root/realms/alpha/users?_action=create";
        let (user, client) =
            futures_util::join!(server.admin_send("POST", users, user), put(&server, name, consumer()));
        let told = [user.status, client.status];
        assert!(told == [201, 409] || told == [409, 201], "{n}: {told:?} {} {}", user.text, client.text);
    }
}

/// A planned change: both secrets count for some time, and tokens live on. Otherwise a new secret ends them (G3).
#[apply(async_test!)]
async fn a_former_secret_can_go_on_counting() {
    let server = setup().await;
    let with = |secret: &str, lifetime: Value| json!({"coreOAuth2ClientConfig": {"userpassword": secret}, "advancedOAuth2ClientConfig": {"formerSecretLifetime": lifetime}});
    put(&server, "api1", with("first-secret", json!(600))).await;
    let (first, generation) = stored(&server, Kind::OAuth2Client, "api1");
    assert!(first.get("_former").is_none());
    put(&server, "api1", with("second-secret", json!(600))).await;
    let (second, same) = stored(&server, Kind::OAuth2Client, "api1");
    assert_eq!((&second["_former"]["verifier"], same), (&first["_verifier"], generation));
    let shown = server.admin_get(&format!("{CLIENTS}/api1")).await.text;
    assert!(!shown.contains("_former") && !shown.contains("argon2"), "{shown}");
    put(&server, "api1", with("second-secret", json!(600))).await;
    assert_eq!(
        stored(&server, Kind::OAuth2Client, "api1").0["_former"],
        second["_former"],
        "the same secret is no change"
    );
    put(&server, "api1", with("second-secret", json!(0))).await;
    assert!(stored(&server, Kind::OAuth2Client, "api1").0.get("_former").is_none(), "its time can be ended");
    put(&server, "api1", with("third-secret", json!(0))).await;
    assert!(stored(&server, Kind::OAuth2Client, "api1").1 > generation);
}

/// G5: the secret itself is stored only for clients that use it as a key, and encrypted.
#[apply(async_test!)]
async fn only_a_secret_that_is_a_key_is_stored_encrypted() {
    let server = setup().await;
    let with = |method: &str, secret: Value| json!({"coreOAuth2ClientConfig": {"userpassword": secret}, "advancedOAuth2ClientConfig": {"tokenEndpointAuthMethod": method}});
    let sealed = || stored(&server, Kind::OAuth2Client, "api1").0.get("_sealed").cloned();
    put(&server, "api1", with("client_secret_basic", json!("plain-secret-in-no-place"))).await;
    assert_eq!(sealed(), None);
    let warned = put(&server, "api1", with("client_secret_jwt", Value::Null)).await;
    assert!(
        warned.header("Warning").is_some_and(|text| text.contains("set userpassword again")),
        "{:?}",
        warned.headers
    );
    put(&server, "api1", with("client_secret_jwt", json!("plain-secret-in-no-place"))).await;
    let first = sealed().expect("stored");
    assert!(!stored(&server, Kind::OAuth2Client, "api1").0.to_string().contains("in-no-place"));
    put(&server, "api1", with("client_secret_jwt", json!("plain-secret-in-no-place"))).await;
    assert_eq!(sealed(), Some(first), "the same secret is no change");
    put(&server, "api1", with("client_secret_basic", Value::Null)).await;
    assert_eq!(sealed(), None);
}

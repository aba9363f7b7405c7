//! G15: what the administrator of one realm, or a lesser administrator, cannot reach.

use super::*;
use quorate_scripts::variables::property;

async fn administrator(server: &TestServer, realm: &str, privilege: &str) -> String {
    server.create_user(realm, privilege).await;
    server.create_group(realm, privilege, &[privilege], &[privilege]).await;
    token(&server.sign_in(realm, "ldapService", privilege, PASSWORD).await)
}

#[apply(async_test!)]
async fn a_tenant_reaches_no_resource_of_a_sibling_or_parent() {
    let realm = Realm::new().await;
    realm.create_realm("beta").await;
    let tenant = administrator(&realm, "/beta", "RealmAdmin").await;
    realm.create_user("/beta", "plain").await;
    let plain = token(&realm.sign_in("/beta", "ldapService", "plain", PASSWORD).await);
    let (parameter, mut requests) = (regex::Regex::new(r"\{\w+\}").unwrap(), 0);
    let mut reached = Vec::new();
    for other in ["/realms/root", "/realms/root/realms/alpha"] {
        let document = realm.admin_get(&format!("{other}?_api")).await.json;
        for (path, item) in document["paths"].as_object().unwrap() {
            if *path == format!("{other}/realms") {
                let listed = realm.rest("GET", &format!("{path}?_queryFilter=true")).session(&tenant).send().await;
                assert!(listed.json["result"].as_array().unwrap().iter().all(|own| own == "/beta"));
                continue;
            }
            let path = parameter.replace_all(path, "demo");
            let actions = item["post"]["parameters"]
                .as_array()
                .into_iter()
                .flatten()
                .filter_map(|parameter| parameter["schema"]["enum"].as_array())
                .flatten();
            let actions = actions
                .map(|action| ("POST", format!("?_action={}", action.as_str().unwrap())))
                .filter(|(_, query)| query != "?_action=logout");
            for (method, query) in [("GET", "?_queryFilter=true"), ("GET", ""), ("PUT", ""), ("DELETE", "")]
                .map(|(method, query)| (method, query.to_owned()))
                .into_iter()
                .chain(actions)
            {
                let status = async |session| {
                    realm.rest(method, &format!("{path}{query}")).session(session).json(json!({})).send().await.status
                };
                // What every user may do is listed in `routes/unprivileged.txt`.
                if status(&tenant).await < 400 && status(&plain).await >= 400 {
                    reached.push(format!("{method} {path}{query}"));
                }
                requests += 1;
            }
        }
    }
    assert_eq!(reached, [""; 0]);
    assert!(requests > 1000 && realm.browser(&tenant).user().is_some());
}

#[apply(async_test!)]
async fn a_top_level_secret_reaches_other_realms_only_while_it_is_shared() {
    let realm = Realm::new().await;
    let path = "/realm-config/environment/secrets/esv-key";
    assert!(realm.admin_send("PUT", path, json!({"valueBase64": "eA=="})).await.status < 300);
    assert!(property(&realm.app, &"/alpha".into(), "esv.key").is_none());
    for shared in [true, false] {
        assert_eq!(
            realm.admin_send("POST", &format!("{path}?_action=setShared"), json!({ "shared": shared })).await.status,
            204
        );
        assert_eq!(["/", "/alpha"].map(|name| property(&realm.app, &name.into(), "esv.key").is_some()), [true, shared]);
    }
}

#[apply(async_test!)]
async fn a_lesser_administrator_cannot_sign_in_as_a_greater_one() {
    let server = TestServer::for_journeys().await;
    for (name, status) in [("demo", 200), ("amadmin", 401)] {
        server
            .tree(
                "As",
                &[("map", "AnonymousUserNode", json!({ "anonymousUserName": name }), &[("outcome", "SUCCESS")])],
            )
            .await;
        assert_eq!(server.start_journey("As").await.status, status, "{name}");
    }
    for (privilege, status) in [("AgentAdmin", 403), ("RealmAdmin", 201)] {
        let request = server
            .rest("PUT", "/realm-config/agents/TrustedJwtIssuer/own")
            .session(&administrator(&server, "", privilege).await);
        assert_eq!(request.json(json!({"issuer": "https://own.example"})).send().await.status, status);
    }
}

#[apply(async_test!)]
async fn a_realm_with_its_own_keys_shares_none() {
    let server = TestServer::new().await;
    let realm = json!({"name": "alpha", "parentPath": "/", "active": true, "aliases": [], "ownKeys": true});
    assert_eq!(server.admin_send("POST", "/global-config/realms?_action=create", realm).await.status, 201);
    server.client("/alpha", "c", merged(json!({"coreOAuth2ClientConfig": {"scopes": ["openid"]}}), &stateless())).await;
    server.alpha_user("demo").await;
    let tokens =
        server.redeem("c", &server.code(&server.alpha_session("demo").await, "c", "openid", &[]).await, &[]).await;
    assert!(server.is_active("c", &tokens.field("access_token")).await);
    for name in ["access_token", "id_token"] {
        let kid = quorate_crypto::jose::UnverifiedJwt::parse(&tokens.field(name)).unwrap().kid().unwrap().to_owned();
        for (issuer, is_published) in [(ALPHA, true), ("/am/oauth2", false)] {
            assert_eq!(
                server.get(&format!("{issuer}/connect/jwk_uri")).send().await.text.contains(&kid),
                is_published,
                "{name} {issuer}"
            );
        }
    }
    assert_eq!(server.admin("DELETE", "/global-config/realms/L2FscGhh").send().await.status, 200);
}

#[apply(async_test!)]
async fn an_issuer_is_a_uri_whatever_the_name_of_its_realm() {
    let server = TestServer::new().await;
    server.create_realm("zürich").await;
    let issuer = server
        .get("/am/oauth2/realms/root/realms/z%C3%BCrich/.well-known/openid-configuration")
        .send()
        .await
        .field("issuer");
    assert!(issuer.ends_with("/z%C3%BCrich"), "{issuer}");
}

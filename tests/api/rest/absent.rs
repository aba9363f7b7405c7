use crate::support::TestServer;
use serde_json::json;

/// Tools that export everything get empty results in the versions that they request.
#[apply(async_test!)]
async fn what_is_not_here_is_empty() {
    let server = TestServer::new().await;
    let root = "/realms/root/realm-config";
    for path in [
        format!("{root}/webhooks"),
        format!("{root}/saml2"),
        format!("{root}/federation/circlesoftrust"),
        format!("{root}/federation/entityproviders/ws"),
        "/global-config/servers".into(),
        "/global-config/sites".into(),
    ] {
        for version in ["protocol=2.1,resource=1.0", "protocol=2.1,resource=2.0"] {
            let listed = server
                .rest_unversioned("GET", &format!("{path}?_queryFilter=true"))
                .header("Accept-API-Version", version);
            let listed = listed.session(&server.admin).send().await;
            assert_eq!((listed.status, &listed.json["result"]), (200, &json!([])), "{path}: {}", listed.text);
        }
        assert_eq!(server.admin_get(&format!("{path}/x")).await.status, 404, "{path}");
        assert_eq!(server.admin_send("PUT", &format!("{path}/x"), json!({"a": 1})).await.status, 501, "{path}");
        assert_eq!(server.rest("GET", &format!("{path}?_queryFilter=true")).send().await.status, 401, "{path}");
    }
    for path in [
        format!("{root}/services/SocialIdentityProviders"),
        format!("{root}/secrets"),
        format!("{root}/secrets/stores"),
        "/global-config/secrets".into(),
        "/global-config/agents".into(),
        "/global-config/authentication/modules".into(),
    ] {
        let below = server.rest_unversioned("POST", &format!("{path}?_action=nextdescendents")).session(&server.admin);
        let below = below.header("Accept-API-Version", "protocol=2.1,resource=2.0").json(json!({})).send().await;
        assert_eq!((below.status, &below.json), (200, &json!({"result": []})), "{path}: {}", below.text);
    }
    let no_service = server.admin_get(&format!("{root}/services/SocialIdentityProviders")).await;
    assert_eq!(no_service.error(), (404, "Not Found"));
}

/// An empty object can be sent back unchanged; nothing else can be written.
#[apply(async_test!)]
async fn what_has_no_content_takes_none() {
    let server = TestServer::new().await;
    for path in [
        "/global-config/webhooks",
        "/global-config/authentication/chains",
        "/global-config/authentication/authenticationtrees",
        "/global-config/servers/server-default/properties/general",
    ] {
        let read = server.admin_get(path).await;
        assert_eq!(read.status, 200, "{path}: {}", read.text);
        let again = server.admin_send("PUT", path, read.json.clone()).await;
        assert_eq!((again.status, &again.json), (200, &read.json), "{path}");
        assert_eq!(server.admin_send("PUT", path, json!({"a": 1})).await.status, 400, "{path}");
    }
    assert_eq!(server.admin_get("/global-config/servers/server-default/properties/kitchen").await.status, 404);
}

use crate::support::rest::Rig;
use serde_json::json;

/// Tools that export everything get empty results in the versions that they request.
#[actix_web::test]
async fn what_is_not_here_is_empty() {
    let rig = Rig::new().await;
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
            let listed = rig.bare("GET", &format!("{path}?_queryFilter=true")).header("Accept-API-Version", version);
            let listed = listed.session(&rig.admin).go().await;
            assert_eq!((listed.status, &listed.json["result"]), (200, &json!([])), "{path}: {}", listed.text);
        }
        assert_eq!(rig.get(&format!("{path}/x")).await.status, 404, "{path}");
        assert_eq!(rig.send("PUT", &format!("{path}/x"), json!({"a": 1})).await.status, 501, "{path}");
        assert_eq!(rig.ask("GET", &format!("{path}?_queryFilter=true")).go().await.status, 401, "{path}");
    }
    for path in [
        format!("{root}/services/SocialIdentityProviders"),
        format!("{root}/secrets"),
        format!("{root}/secrets/stores"),
        "/global-config/secrets".into(),
        "/global-config/agents".into(),
        "/global-config/authentication/modules".into(),
    ] {
        let below = rig.bare("POST", &format!("{path}?_action=nextdescendents")).session(&rig.admin);
        let below = below.header("Accept-API-Version", "protocol=2.1,resource=2.0").json(&json!({})).await;
        assert_eq!((below.status, &below.json), (200, &json!({"result": []})), "{path}: {}", below.text);
    }
    let no_service = rig.get(&format!("{root}/services/SocialIdentityProviders")).await;
    assert_eq!(no_service.error(), (404, "Not Found"));
}

/// An empty object can be sent back unchanged; nothing else can be written.
#[actix_web::test]
async fn what_has_no_content_takes_none() {
    let rig = Rig::new().await;
    for path in [
        "/global-config/webhooks",
        "/global-config/authentication/chains",
        "/global-config/authentication/authenticationtrees",
        "/global-config/servers/server-default/properties/general",
    ] {
        let read = rig.get(path).await;
        assert_eq!(read.status, 200, "{path}: {}", read.text);
        let again = rig.send("PUT", path, read.json.clone()).await;
        assert_eq!((again.status, &again.json), (200, &read.json), "{path}");
        assert_eq!(rig.send("PUT", path, json!({"a": 1})).await.status, 400, "{path}");
    }
    assert_eq!(rig.get("/global-config/servers/server-default/properties/kitchen").await.status, 404);
}

use crate::support::TestServer;
use quorate_app::identity::sessions::settings::{SessionSettings, touch_after};
use quorate_authn as authn;
use quorate_raft::{Kind, RealmPath};
use serde_json::{Value, json};

const SERVICES: &str = "/realms/root/realms/alpha/realm-config/services";
const GLOBAL: &str = "/global-config/services";
const PROVIDER: &str = "/realms/root/realms/alpha/realm-config/services/oauth-oidc";

async fn setup() -> TestServer {
    let server = TestServer::new().await;
    server.create_realm("alpha").await;
    server
}

#[apply(async_test!)]
async fn a_provider_lives_and_dies() {
    let server = setup().await;
    assert_eq!(server.admin_get(PROVIDER).await.error(), (404, "Not Found"));
    let body = json!({"coreOAuth2Config": {"statelessTokensEnabled": false, "accessTokenLifetime": 600},
        "advancedOAuth2Config": {"codeVerifierEnforced": true, "supportedScopes": ["openid", "profile|en|Your profile"]}});
    let created = server.admin_send("POST", &format!("{PROVIDER}?_action=create"), body.clone()).await;
    assert_eq!(created.status, 201, "{}", created.text);
    assert_eq!(
        created.header("Location"),
        Some("https://am.example.com:8443/am/json/realms/root/realms/alpha/realm-config/services/oauth-oidc")
    );
    assert!(created.text.starts_with("{\"_id\":\"\",\"_rev\":\""), "{}", created.text);
    let (core, advanced) = (&created.json["coreOAuth2Config"], &created.json["advancedOAuth2Config"]);
    assert_eq!((&core["accessTokenLifetime"], &core["codeLifetime"]), (&json!(600), &json!(120)));
    assert_eq!(
        (&advanced["codeVerifierEnforced"], &advanced["tokenSigningAlgorithm"]),
        (&json!("true"), &json!("ES256"))
    );
    assert_eq!(advanced.get("customLoginUrlTemplate"), None, "unset values are left out");
    assert_eq!(created.json["_type"], json!({"_id": "oauth-oidc", "name": "OAuth2 Provider", "collection": false}));
    assert_eq!(server.admin_get(PROVIDER).await.json, created.json);
    let again = server.admin_send("POST", &format!("{PROVIDER}?_action=create"), body).await;
    assert_eq!(again.error(), (409, "Unable to save config: Service already exists"));

    // Attributes omitted in an update keep their values.
    let updated =
        server.admin_send("PUT", PROVIDER, json!({"coreOAuth2Config": {"statelessTokensEnabled": true}})).await;
    assert_eq!(updated.status, 200, "{}", updated.text);
    let core = &updated.json["coreOAuth2Config"];
    assert_eq!((&core["statelessTokensEnabled"], &core["accessTokenLifetime"]), (&json!(true), &json!(600)));
    assert_eq!(updated.json["advancedOAuth2Config"], created.json["advancedOAuth2Config"]);
    let round = server.admin_send("PUT", PROVIDER, updated.json).await;
    assert_eq!(round.status, 200, "what was read can be written: {}", round.text);

    let deleted = server.admin("DELETE", PROVIDER).send().await;
    assert_eq!((deleted.status, &deleted.json["coreOAuth2Config"]["accessTokenLifetime"]), (200, &json!(600)));
    assert_eq!(server.admin("DELETE", PROVIDER).send().await.error(), (404, "Not Found"));
    let any = server.admin("PUT", PROVIDER).header("If-Match", "*").json(json!({})).send().await;
    assert_eq!(any.error(), (404, "Not Found"));
    assert_eq!(server.admin_send("PUT", PROVIDER, json!({})).await.status, 201, "PUT creates it, too");
    let only = server.admin("PUT", PROVIDER).header("If-None-Match", "*").json(json!({})).send().await;
    assert_eq!(only.status, 412);
    assert_eq!(
        server.admin_get(&format!("{PROVIDER}?_queryFilter=true")).await.error(),
        (400, "The singleton resource cannot be queried")
    );
}

/// Each installation has its own salt, so that subjects of different installations cannot be linked.
#[apply(async_test!)]
async fn the_salt_is_ones_own() {
    let server = setup().await;
    server.admin_send("PUT", PROVIDER, json!({})).await;
    server.admin_send("PUT", "/realms/root/realm-config/services/oauth-oidc", json!({})).await;
    let salt = |realm: &str| {
        let entry = server
            .app
            .document(&RealmPath::from(realm), Kind::Service, quorate_rest::services::PROVIDER)
            .expect("stored");
        entry.json()["advancedOAuth2Config"]["hashSalt"].as_str().expect("a salt").to_owned()
    };
    assert_ne!(salt("/"), salt("/alpha"));
    // The default value in AM's exports.
    let known = server.admin_send("PUT", PROVIDER, json!({"advancedOAuth2Config": {"hashSalt": "changeme"}})).await;
    assert_eq!((known.status, &*salt("/alpha")), (200, "changeme"), "{}", known.text);
    let before = salt("/alpha");
    server.admin_send("PUT", PROVIDER, json!({"coreOAuth2Config": {"codeLifetime": 60}})).await;
    assert_eq!(salt("/alpha"), before);
}

#[apply(async_test!)]
async fn what_a_provider_cannot_be_is_refused() {
    let server = setup().await;
    for (section, name, value, label) in [
        ("coreOAuth2Config", "accessTokenLifetime", json!(-1), "Access Token Lifetime (seconds)"),
        ("coreOAuth2Config", "statelessTokensEnabled", json!(1), "Use Client-Based Access & Refresh Tokens"),
        ("advancedOAuth2Config", "tokenSigningAlgorithm", json!("none"), "OAuth2 Token Signing Algorithm"),
        ("advancedOAuth2Config", "codeVerifierEnforced", json!("maybe"), "Code Verifier Parameter Required"),
        ("advancedOAuth2Config", "grantTypes", json!(["magic"]), "Grant Types"),
        ("advancedOIDCConfig", "loaMapping", json!({"a": 1}), "OpenID Connect acr_values to Auth Chain Mapping"),
    ] {
        let reply = server.admin_send("PUT", PROVIDER, json!({section: {name: value}})).await;
        assert_eq!(reply.error(), (400, format!("Data validation failed for the attribute, {label}").as_str()));
    }
    for body in [json!({"isAdmin": true}), json!({"coreOAuth2Config": {"isAdmin": true}})] {
        assert_eq!(server.admin_send("PUT", PROVIDER, body).await.error(), (400, "Invalid attribute specified."));
    }
    assert_eq!(server.admin_get(PROVIDER).await.status, 404);
    let newer = server.admin_send("PUT", PROVIDER, json!({"aiAgentsConfig": {"x": [1]}})).await;
    assert_eq!(newer.json["aiAgentsConfig"], json!({"x": [1]}), "what newer releases have is kept");
}

#[apply(async_test!)]
async fn services_are_listed() {
    let server = setup().await;
    let act = |parent: &'static str, action: &'static str| {
        let server = &server;
        async move {
            server.admin_send("POST", &format!("{parent}?_action={action}"), json!({})).await.json["result"].clone()
        }
    };
    let ids = |result: &Value| -> Vec<String> {
        result.as_array().into_iter().flatten().filter_map(|one| Some(one["_id"].as_str()?.to_owned())).collect()
    };
    let all = [
        "oauth-oidc",
        "session",
        "amSessionPropertyWhitelist",
        "validation",
        "audit",
        "dashboard",
        "baseurl",
        "RemoteConsentService",
        "pages",
        "pagesDraft",
        "managedUsers",
        "microservices",
        "SocialIdentityProviders",
        "email",
        "iot",
        "uma",
    ];
    assert_eq!(act(SERVICES, "nextdescendents").await, json!([]));
    assert_eq!(ids(&act(SERVICES, "getCreatableTypes").await), all);
    server.admin_send("PUT", PROVIDER, json!({})).await;
    assert_eq!(ids(&act(SERVICES, "getCreatableTypes").await), all[1..]);
    assert_eq!(ids(&act(SERVICES, "getAllTypes").await), all);
    let descendent = act(SERVICES, "nextdescendents").await[0].clone();
    assert_eq!((&descendent["_id"], descendent.get("_rev")), (&json!("oauth-oidc"), None));
    let listed = server.admin_get(&format!("{SERVICES}?_queryFilter=true")).await.json;
    assert_eq!((&listed["resultCount"], &listed["result"][0]["_id"]), (&json!(1), &json!("oauth-oidc")));
    let template = server.admin_send("POST", &format!("{PROVIDER}?_action=template"), json!({})).await.json;
    assert_eq!(template["coreOAuth2Config"]["refreshTokenLifetime"], 604_800);
    assert_eq!(template["advancedOAuth2Config"].get("hashSalt"), None::<&Value>);
    let schema = server.admin_send("POST", &format!("{PROVIDER}?_action=schema"), json!({})).await.json;
    assert_eq!(schema["properties"]["coreOAuth2Config"]["properties"]["codeLifetime"]["type"], "integer");
    assert_eq!(server.admin_get(&format!("{SERVICES}/nosuch")).await.error(), (404, "Resource 'nosuch' not found"));

    let cluster = act(GLOBAL, "nextdescendents").await;
    assert_eq!(ids(&cluster), ids(&act(GLOBAL, "getAllTypes").await));
    assert!(ids(&cluster).contains(&"platform".to_owned()));
    assert_eq!(cluster[0].get("_rev"), None);
    assert_eq!(act(GLOBAL, "getCreatableTypes").await, json!([]));
    let listed = server.admin_get(&format!("{GLOBAL}?_queryFilter=true")).await.json;
    assert_eq!(listed["resultCount"], json!(quorate_rest::services::TABLE.len()));
    assert_eq!(server.admin_get(&format!("{GLOBAL}/nosuch")).await.error(), (404, "Resource 'nosuch' not found"));
    assert_eq!(server.admin_get(&format!("{SERVICES}/platform")).await.error(), (404, "Resource 'platform' not found"));
}

/// For every service: it can be written back as it was read, and its schema lists all members.
#[apply(async_test!)]
async fn every_service_round_trips() {
    let server = setup().await;
    for service in quorate_rest::services::TABLE {
        let global = format!("{GLOBAL}/{}", service.id);
        let shown = server.admin_get(&global).await;
        assert_eq!((shown.status, &shown.json["_type"]["_id"]), (200, &json!(service.id)), "{}", shown.text);
        assert!(shown.text.starts_with("{\"_id\":\"\",\"_rev\":\"0\""), "{}", shown.text);
        let written = server.admin_send("PUT", &global, shown.json.clone()).await;
        assert_eq!(written.status, 200, "{}", written.text);
        assert_ne!(written.json["_rev"], "0");
        let mut same = written.json.clone();
        same["_rev"] = json!("0");
        assert_eq!(same, shown.json, "{}", service.id);
        let schema = server.admin_send("POST", &format!("{global}?_action=schema"), json!({})).await.json;
        for name in shown.json.as_object().into_iter().flat_map(|shown| shown.keys()).filter(|n| !n.starts_with('_')) {
            assert!(schema["properties"][name].is_object(), "{}: {name}", service.id);
        }
        assert_eq!(server.admin("DELETE", &global).send().await.status, 400);
        assert_eq!(server.admin_send("POST", &format!("{global}?_action=create"), json!({})).await.status, 400);
        let kind = server.admin_send("POST", &format!("{global}?_action=getType"), json!({})).await.json;
        assert_eq!(kind["name"], service.name);
        if service.realm.is_none() {
            continue;
        }
        let own = format!("{SERVICES}/{}", service.id);
        assert_eq!(server.admin_get(&own).await.error(), (404, "Not Found"));
        let template = server.admin_send("POST", &format!("{own}?_action=template"), json!({})).await.json;
        let created = server.admin_send("POST", &format!("{own}?_action=create"), template).await;
        assert_eq!(created.status, 201, "{}", created.text);
        let again = server.admin_send("PUT", &own, created.json.clone()).await;
        assert_eq!((again.status, &again.json["_type"]), (200, &created.json["_type"]), "{}", again.text);
        assert_eq!(
            server.admin_send("PUT", &own, json!({"isAdmin": true})).await.error(),
            (400, "Invalid attribute specified.")
        );
        assert_eq!(server.admin("DELETE", &own).send().await.status, 200);
    }
}

/// The cluster's defaults apply until a realm creates the service; then they are copied.
#[apply(async_test!)]
async fn realms_take_the_defaults_of_the_cluster_at_creation() {
    let server = setup().await;
    let global = format!("{GLOBAL}/oauth-oidc");
    let life = |lifetime: u32| json!({"defaults": {"coreOAuth2Config": {"accessTokenLifetime": lifetime}}});
    let put = server.admin_send("PUT", &global, life(111)).await;
    assert_eq!(put.status, 200, "{}", put.text);
    assert_eq!(
        (&put.json["blacklistCacheSize"], &put.json["jwtTokenUnreasonableLifetime"]),
        (&json!(10_000), &json!(1800))
    );
    assert_eq!(put.json["defaults"]["deviceCodeConfig"]["deviceCodeLifetime"], 300);
    let alpha = RealmPath::from("/alpha");
    let read = || {
        let own = quorate_rest::services::effective(&server.app, &alpha, quorate_rest::services::PROVIDER)
            .number("coreOAuth2Config", "accessTokenLifetime");
        (own, quorate_tokens::settings::provider::Provider::of(&server.app, &alpha).access_lifetime)
    };
    assert_eq!(read(), (Some(111), 111), "a realm without the service has what the cluster says");
    server.admin_send("PUT", PROVIDER, json!({"coreOAuth2Config": {"codeLifetime": 60}})).await;
    server.admin_send("PUT", &global, life(222)).await;
    assert_eq!(read(), (Some(111), 111), "later changes do not propagate");
    server.admin("DELETE", PROVIDER).send().await;
    assert_eq!(read(), (Some(222), 222));
    for (body, label) in [
        (json!({"defaults": {"coreOAuth2Config": {"accessTokenLifetime": -1}}}), "Access Token Lifetime (seconds)"),
        (json!({"defaults": []}), "Defaults"),
        (json!({"storageScheme": "SQL"}), "CTS Storage Scheme"),
    ] {
        let refused = server.admin_send("PUT", &global, body).await;
        assert_eq!(refused.error(), (400, format!("Data validation failed for the attribute, {label}").as_str()));
    }
    let unknown = server.admin_send("PUT", &global, json!({"defaults": {"nosuch": 1}})).await;
    assert_eq!(unknown.error(), (400, "Invalid attribute specified."));
    assert_eq!(read(), (Some(222), 222), "and nothing changed");
}

/// The default values that the API shows are the ones that apply: setting them explicitly changes nothing.
#[apply(async_test!)]
async fn a_default_that_is_said_is_the_one_that_held_before() {
    let server = setup().await;
    let alpha = RealmPath::from("/alpha");
    let sessions = || (SessionSettings::of(&server.app, &alpha), touch_after(&server.app, &alpha));
    let authentication = || authn::settings::AuthenticationSettings::of(&server.app, &alpha);
    let (of_sessions, of_authentication) = (sessions(), authentication());
    for path in ["services/session", "services/amSessionPropertyWhitelist", "authentication"] {
        let path = format!("/global-config/{path}");
        let shown = server.admin_get(&path).await.json;
        let written = server.admin_send("PUT", &path, shown).await;
        assert_eq!(written.status, 200, "{path}: {}", written.text);
    }
    assert_eq!(sessions(), of_sessions);
    let mut said = authentication();
    // The exception is the default target after a login: only explicitly set URLs are used, otherwise our own console.
    assert_eq!(said.postauthprocess.login_success_url.take().expect("set"), ["/am/console"]);
    assert_eq!(said, of_authentication);
}

/// AM's defaults, overridden by the cluster's values, overridden by the realm's.
#[apply(async_test!)]
async fn what_holds_in_a_realm_is_its_own_then_the_clusters_then_the_default() {
    let server = setup().await;
    let alpha = RealmPath::from("/alpha");
    let session = || quorate_rest::services::effective(&server.app, &alpha, "session");
    assert_eq!(
        (session().number("dynamic", "maxSessionTime"), session().number("dynamic", "quotaLimit")),
        (Some(120), Some(5))
    );
    assert_eq!(session().text("quotas", "iplanet-am-session-enable-session-constraint"), Some("OFF"));
    assert_eq!(session().number("general", "latestAccessTimeUpdateFrequency"), Some(60));
    server
        .admin_send(
            "PUT",
            &format!("{GLOBAL}/session"),
            json!({"dynamic": {"maxIdleTime": 7}, "search": {"maxSessionListSize": 9}}),
        )
        .await;
    assert_eq!(
        (session().number("dynamic", "maxIdleTime"), session().number("dynamic", "maxSessionTime")),
        (Some(7), Some(120))
    );
    let created =
        server.admin_send("PUT", &format!("{SERVICES}/session"), json!({"dynamic": {"maxSessionTime": 10}})).await;
    assert_eq!((created.status, &created.json["dynamic"]["maxIdleTime"]), (201, &json!(7)), "copied: {}", created.text);
    assert_eq!(created.json.get("search"), None);
    assert_eq!(
        (session().number("dynamic", "maxSessionTime"), session().number("search", "maxSessionListSize")),
        (Some(10), Some(9))
    );
    let list = quorate_rest::services::effective(&server.app, &alpha, "amSessionPropertyWhitelist");
    assert_eq!(list.list("", "sessionPropertyWhitelist"), ["AMCtxId"]);
    let audit = quorate_rest::services::effective(&server.app, &alpha, "audit");
    assert!(audit.flag("", "auditEnabled"));
    assert_eq!(audit.value("", "nosuch"), None);
    assert_eq!(quorate_rest::services::effective(&server.app, &alpha, "nosuch").value("", "auditEnabled"), None);
    let secret = json!({"stateless": {"statelessSigningHmacSecret": "c2VjcmV0"}});
    let kept = server.admin_send("PUT", &format!("{GLOBAL}/session"), secret).await;
    assert!(kept.status == 200 && !kept.text.contains("c2VjcmV0"), "no key comes in over the wire: {}", kept.text);
    for (path, body, label) in [
        ("platform", json!({"cookieDomains": ["a;b"]}), "Cookie Domains"),
        ("session", json!({"dynamic": {"maxIdleTime": 0}}), "Maximum Idle Time"),
        ("validation", json!({"defaults": {"validGotoDestinations": ["a b"]}}), "Valid goto URL Resources"),
    ] {
        let refused = server.admin_send("PUT", &format!("{GLOBAL}/{path}"), body).await;
        assert_eq!(refused.error(), (400, format!("Data validation failed for the attribute, {label}").as_str()));
    }
}

/// Two administrators write the same revision, also before the first write.
#[apply(async_test!)]
async fn of_two_first_writers_of_a_global_service_one_wins() {
    let server = setup().await;
    let path = format!("{GLOBAL}/platform");
    let tag = server.admin_get(&path).await.header("ETag").expect("a tag").to_owned();
    let (a, b) = (json!({"cookieDomains": ["a.example"]}), json!({"cookieDomains": ["b.example"]}));
    let (a, b) = futures_util::join!(
        server.admin("PUT", &path).header("If-Match", &tag).json(&a).send(),
        server.admin("PUT", &path).header("If-Match", &tag).json(&b).send(),
    );
    let mut statuses = [a.status, b.status];
    statuses.sort_unstable();
    assert_eq!(statuses, [200, 412]);
    let (a, b) =
        futures_util::join!(server.admin_send("PUT", &path, json!({})), server.admin_send("PUT", &path, json!({})));
    assert_eq!([a.status, b.status], [200, 200], "who names no revision is not bothered");
}

/// Only administrators have access to services, agents, groups and keys.
#[apply(async_test!)]
async fn nobody_else_configures_anything() {
    let server = setup().await;
    let user = json!({"username": "demo", "userpassword": "correct horse"});
    server.admin_send("POST", "/realms/root/realms/alpha/users?_action=create", user).await;
    let demo = server.session(&RealmPath::from("/alpha"), Kind::User, "demo").await;
    server.admin_send("PUT", "/realms/root/realms/alpha/realm-config/agents/IdentityGateway/ig", json!({})).await;
    let agent = server.session(&RealmPath::from("/alpha"), Kind::IdentityGateway, "ig").await;
    let of_realm = [
        "/realm-config/services",
        "/realm-config/services/oauth-oidc",
        "/realm-config/services/session",
        "/realm-config/services/amSessionPropertyWhitelist",
        "/realm-config/services/validation",
        "/realm-config/services/audit",
        "/realm-config/services/dashboard",
        "/realm-config/services/baseurl",
        "/realm-config/services/RemoteConsentService",
        "/realm-config/secrets/stores",
        "/realm-config/agents",
        "/realm-config/agents/groups",
        "/realm-config/agents/WebAgent",
        "/realm-config/agents/J2EEAgent",
        "/realm-config/agents/2.2_Agent",
        "/realm-config/agents/OAuth2Client",
        "/realm-config/agents/OAuth2Thing",
        "/realm-config/agents/SharedAgent",
        "/realm-config/agents/SoapSTSAgent",
        "/realm-config/agents/RemoteConsentAgent",
        "/realm-config/agents/SoftwarePublisher",
        "/realm-config/agents/IdentityGateway",
        "/realm-config/agents/IdentityGatewayAgent",
        "/realm-config/agents/TrustedJwtIssuer",
        "/realm-config/agents/groups/WebAgent",
        "/realm-config/agents/groups/J2EEAgent",
        "/realm-config/agents/groups/OAuth2Client",
        "/realm-config/agents/groups/SoapSTSAgent",
        "/realm-config/agents/groups/RemoteConsentAgent",
        "/realm-config/agents/groups/SoftwarePublisher",
        "/realm-config/agents/groups/IdentityGatewayAgent",
        "/realm-config/agents/groups/TrustedJwtIssuer",
    ];
    let of_cluster = [
        "/global-config/services",
        "/global-config/services/oauth-oidc",
        "/global-config/services/session",
        "/global-config/services/amSessionPropertyWhitelist",
        "/global-config/services/validation",
        "/global-config/services/audit",
        "/global-config/services/platform",
        "/global-config/services/dashboard",
        "/global-config/services/baseurl",
        "/global-config/services/RemoteConsentService",
        "/global-config/secrets/stores",
        "/global-config/secrets/stores/KeyStoreSecretStore",
        "/global-config/secrets/stores/KeyStoreSecretStore/default-keystore/mappings",
    ];
    let of_realm = of_realm.map(|path| format!("/realms/root/realms/alpha{path}"));
    for path in of_realm.into_iter().chain(of_cluster.map(str::to_owned)) {
        for (method, tail) in [("GET", "?_queryFilter=true"), ("POST", "?_action=getType"), ("PUT", "")] {
            let path = format!("{path}{tail}");
            let stranger = server.rest(method, &path).json(json!({})).send().await;
            assert_eq!(stranger.error(), (401, "Access Denied"), "{method} {path}");
            for session in [&demo, &agent] {
                let refused = server.rest(method, &path).session(session).json(json!({})).send().await;
                assert_eq!(refused.error(), (403, "The user has insufficient privileges"), "{method} {path}");
            }
        }
        let administrator = server.admin_send("POST", &format!("{path}?_action=getType"), json!({})).await;
        assert!([200, 501].contains(&administrator.status), "{path}: {}", administrator.text);
    }
}

/// Configuration in the format of AM's tools. [`quorate_oauth2::cors`] tests its effect.
#[apply(async_test!)]
async fn cors_is_configured_as_elsewhere() {
    let server = setup().await;
    let service = server.admin_get(&format!("{GLOBAL}/CorsService")).await.json;
    let marker = json!({"_id": "CorsService", "name": "CORS Service", "collection": false});
    assert_eq!((&service["enabled"], &service["_type"]), (&json!(true), &marker));
    let body = json!({"_id": "Cors Configuration", "enabled": true, "acceptedOrigins": ["https://app.example.com"],
        "acceptedMethods": ["DELETE", "GET", "HEAD", "PATCH", "POST", "PUT"], "acceptedHeaders": ["accept-api-version"],
        "exposedHeaders": ["WWW-Authenticate"], "maxAge": 600, "allowCredentials": true,
        "_type": {"_id": "configuration", "name": "Cors Configuration", "collection": true}});
    let path = format!("{GLOBAL}/CorsService/configuration/Cors%20Configuration");
    let created = server.admin_send("PUT", &path, body.clone()).await;
    assert_eq!(created.status, 201, "{}", created.text);
    let mut shown = server.admin_get(&path).await.json;
    shown.as_object_mut().expect("an object").remove("_rev");
    assert_eq!(shown, body);
    let below =
        server.admin_send("POST", &format!("{GLOBAL}/CorsService?_action=nextdescendents"), json!({})).await.json;
    assert_eq!(below["result"], json!([body]));
    assert_eq!(server.admin("DELETE", &path).send().await.status, 200);
    assert_eq!(server.admin_get(&path).await.error(), (404, "Not Found"));
}

/// The password of a mail server is stored encrypted and never shown. `null` keeps it.
#[apply(async_test!)]
async fn realms_have_mail_servers_and_templates() {
    let server = setup().await;
    let (alpha, service) = (RealmPath::from("/alpha"), format!("{SERVICES}/email"));
    let settings = |server: &TestServer| authn::mail::settings::MailSettings::of(&server.app, &alpha);
    let password = |server: &TestServer| settings(server).ok()?.server.login.map(|login| login.password.to_string());
    assert!(settings(&server).is_err());
    let body = json!({"hostname": "smtp.example.com", "username": "us", "password": "hunter22",
        "from": "Us <us@example.com>", "sslState": "Start TLS"});
    let created = server.admin_send("PUT", &service, body).await;
    assert_eq!((created.status, created.json.get("password")), (201, None), "{}", created.text);
    assert!(!created.text.contains("encrypted") && !created.text.contains("hunter22"), "{}", created.text);
    let stored = server.app.document(&alpha, Kind::Service, "email").expect("stored").json().to_string();
    assert!(stored.contains("password-encrypted") && !stored.contains("hunter22"), "{stored}");
    assert_eq!(password(&server).as_deref(), Some("hunter22"));
    for body in [created.json.clone(), json!({"password": null, "port": 587})] {
        assert_eq!(server.admin_send("PUT", &service, body).await.status, 200);
        assert_eq!(password(&server).as_deref(), Some("hunter22"));
    }
    assert_eq!(server.admin_send("PUT", &service, json!({"password": "new one"})).await.status, 200);
    assert_eq!(password(&server).as_deref(), Some("new one"));
    for wrong in [json!({"sslState": "maybe"}), json!({"from": "nobody"}), json!({"port": 0}), json!({"hostName": "x"})]
    {
        assert_eq!(server.admin_send("PUT", &service, wrong.clone()).await.status, 400, "{wrong}");
    }
    let defaults = json!({"defaults": {"password": "for all"}});
    assert_eq!(server.admin_send("PUT", &format!("{GLOBAL}/email"), defaults).await.status, 400);

    // As in later releases of AM, the server may stand beside the service.
    let transport = format!("{service}/smtpTransports/backup");
    assert_eq!(server.admin_send("PUT", &service, json!({"transportType": "backup"})).await.status, 200);
    assert!(settings(&server).is_err(), "there is none yet");
    let body = json!({"hostname": "backup.example.com", "username": "them", "password": "backup22"});
    assert_eq!(server.admin_send("PUT", &transport, body).await.status, 201);
    assert_eq!(password(&server).as_deref(), Some("backup22"));
    assert_eq!(settings(&server).expect("one").server.host, "backup.example.com");

    let template = json!({"subject": {"en": "Hi"}, "message": {"en": "<p>Hi</p>"}, "displayName": "Hello", "from": ""});
    let created = server.admin_send("PUT", &format!("{service}/templates/hello"), template).await;
    assert_eq!((created.status, &created.json["displayName"]), (201, &json!("Hello")), "{}", created.text);
    let all = server.admin_get(&format!("{service}/templates?_queryFilter=true")).await;
    assert_eq!((all.json["resultCount"].as_u64(), &all.json["result"][0]["_id"]), (Some(1), &json!("hello")));
    let below = server.admin_send("POST", &format!("{service}?_action=nextdescendents"), json!({})).await;
    assert_eq!(below.json["result"].as_array().map(Vec::len), Some(2), "{}", below.text);
    let other = server.admin_get("/realms/root/realm-config/services/email/templates?_queryFilter=true").await;
    assert_eq!(other.json["resultCount"], 0, "each realm has its own");
}

/// The requests of frodo and of AM's console.
#[apply(async_test!)]
async fn realms_have_other_providers() {
    let server = TestServer::new().await;
    server.create_realm("alpha").await;
    let service = "/realms/root/realms/alpha/realm-config/services/SocialIdentityProviders";
    assert_eq!(server.admin_send("PUT", service, json!({ "enabled": true })).await.status, 201);
    let google = json!({ "_id": "google", "clientId": "us", "clientSecret": "hidden", "redirectAfterFormPostURI": "",
        "jwtSigningAlgorithm": "NONE", "revocationCheckOptions": [], "uiConfig": { "buttonDisplayName": "Google" },
        "_type": { "_id": "googleConfig", "name": "Client configuration for Google.", "collection": true } });
    let created = server.admin_send("PUT", &format!("{service}/googleConfig/google"), google).await;
    assert_eq!(created.status, 201, "{}", created.text);
    assert!(!created.text.contains("hidden"));
    let shown = &created.json;
    assert_eq!(shown["wellKnownEndpoint"], "https://accounts.google.com/.well-known/openid-configuration");
    assert_eq!((&shown["jwtSigningAlgorithm"], &shown["authenticationIdKey"]), (&json!("NONE"), &json!("sub")));
    assert_eq!(shown["_type"]["_id"], "googleConfig");
    let refused =
        server.admin_send("PUT", &format!("{service}/oidcConfig/x"), json!({ "tokenEndpoint": "javascript:1" })).await;
    assert_eq!(refused.status, 400);
    let below = server.admin_send("POST", &format!("{service}?_action=nextdescendents"), json!({})).await;
    let ids: Vec<_> = below.json["result"].as_array().expect("a list").iter().map(|it| it["_id"].clone()).collect();
    assert_eq!(ids, ["google"]);
    let types = server.admin_send("POST", &format!("{service}?_action=getAllTypes"), json!({})).await;
    let types: Vec<_> = types.json["result"].as_array().expect("a list").iter().map(|it| it["_id"].clone()).collect();
    let known = [
        "oidcConfig",
        "oauth2Config",
        "googleConfig",
        "appleConfig",
        "microsoftConfig",
        "githubConfig",
        "facebookConfig",
        "linkedInConfig",
        "amazonConfig",
        "salesforceConfig",
        "yahooConfig",
        "itsmeConfig",
        "instagramConfig",
    ];
    assert_eq!(types, known);
    for of_type in known {
        let all = server.admin_get(&format!("{service}/{of_type}?_queryFilter=true")).await;
        assert_eq!(all.json["resultCount"], i32::from(of_type == "googleConfig"), "{of_type}");
    }
}

#[apply(async_test!)]
async fn scripted_issuers_are_kept_below_the_provider() {
    let server = setup().await;
    let path = format!("{PROVIDER}/scriptedJwtIssuers/things");
    assert_eq!(server.admin_send("PUT", &path, json!({"script": "s"})).await.status, 201);
    let below = server.admin_send("POST", &format!("{PROVIDER}?_action=nextdescendents"), json!({})).await;
    let first = &below.json["result"][0];
    assert_eq!((&first["_id"], &first["script"]), (&json!("things"), &json!("s")));
    assert_eq!(server.admin("DELETE", &path).send().await.status, 200);
    assert_eq!(server.admin_get(&path).await.status, 404);
}

//! Agent types and their attributes.

use super::{AGENTS, set, setup};
use crate::support::{Response, TestServer};
use quorate_app::identity::agents::by_unique;
use quorate_raft::{Kind, RealmPath};
use quorate_rest::agents::{TYPES, flat};
use serde_json::{Value, json};

async fn put(server: &TestServer, path: &str, body: Value) -> Response {
    server.admin_send("PUT", &format!("{AGENTS}/{path}"), body).await
}

async fn get(server: &TestServer, path: &str) -> Response {
    server.admin_get(&format!("{AGENTS}/{path}")).await
}

#[apply(async_test!)]
async fn the_types_are_those_of_the_reference() {
    let server = setup().await;
    let types = server.admin_send("POST", &format!("{AGENTS}?_action=getAllTypes"), json!({})).await.json;
    let named = |id: &str, name: &str| json!({"_id": id, "name": name, "collection": true});
    let expected = json!({"result": [
        named("WebAgent", "Web Agents"),
        named("J2EEAgent", "J2EE Agents"),
        named("2.2_Agent", "2.2 Agents"),
        named("OAuth2Client", "OAuth2 Client Agents"),
        named("SharedAgent", "Shared Agents"),
        named("SoapSTSAgent", "Soap STS Agents"),
        named("RemoteConsentAgent", "OAuth2 Remote Consent Agents"),
        named("SoftwarePublisher", "OAuth2 Software Publisher Agents"),
        named("IdentityGatewayAgent", "Identity Gateway Agents"),
        named("TrustedJwtIssuer", "OAuth2 Trusted JWT Issuer Agents"),
    ]});
    assert_eq!(types, expected);
    let own = |id: &'static str| {
        let server = &server;
        async move {
            server.admin_send("POST", &format!("{AGENTS}/{id}?_action=getType"), json!({})).await.json["name"].clone()
        }
    };
    assert_eq!(own("2.2_Agent").await, "Policy Agents");
    assert_eq!(own("TrustedJwtIssuer").await, "OAuth2 Trusted JWT Issuer");
    assert_eq!(own("SoftwarePublisher").await, "OAuth2 Software Publisher");
    assert_eq!(own("RemoteConsentAgent").await, "OAuth2 Remote Consent Service");
    assert_eq!(own("SoapSTSAgent").await, "SOAP STS Agents");
    for (method, tail) in [("GET", "/x"), ("PUT", "/x"), ("DELETE", "/x"), ("GET", "?_queryFilter=true")] {
        let reply = server.admin(method, &format!("{AGENTS}/OAuth2Thing{tail}")).json(json!({})).send().await;
        assert_eq!(reply.error(), (501, "OAuth 2.0 for Things is not enabled"), "{method}");
    }
    let action = server.admin_send("POST", &format!("{AGENTS}/OAuth2Thing?_action=template"), json!({})).await;
    assert_eq!(action.error(), (501, "OAuth 2.0 for Things is not enabled"));
}

/// AM's defaults.
#[apply(async_test!)]
async fn defaults_are_those_of_the_reference() {
    let server = setup().await;
    for (kind, expected) in [
        (
            "TrustedJwtIssuer",
            json!({"issuer": null, "jwksUri": null, "jwkSet": null, "jwksCacheTimeout": 3_600_000,
                "jwkStoreCacheMissCacheTime": 60_000, "consentedScopesClaim": "scope", "resourceOwnerIdentityClaim": "sub",
                "allowedSubjects": [], "agentgroup": null}),
        ),
        (
            "SoftwarePublisher",
            json!({"issuer": null, "softwareStatementSigningAlgorithm": "RS256", "publicKeyLocation": "jwks_uri",
                "jwksUri": null, "jwkSet": null, "jwksCacheTimeout": 3_600_000, "jwkStoreCacheMissCacheTime": 60_000,
                "agentgroup": null}),
        ),
        (
            "RemoteConsentAgent",
            json!({"remoteConsentRedirectUrl": null, "remoteConsentRequestSigningAlgorithm": "RS256",
                "remoteConsentRequestEncryptionEnabled": true,
                "remoteConsentRequestEncryptionAlgorithm": "RSA-OAEP-256",
                "remoteConsentRequestEncryptionMethod": "A128GCM", "remoteConsentResponseSigningAlg": "RS256",
                "remoteConsentResponseEncryptionAlgorithm": "RSA-OAEP-256",
                "remoteConsentResponseEncryptionMethod": "A128GCM", "publicKeyLocation": "jwks_uri", "jwksUri": null,
                "jwkSet": null, "jwksCacheTimeout": 3_600_000, "jwkStoreCacheMissCacheTime": 60_000,
                "requestTimeLimit": 180, "agentgroup": null}),
        ),
        (
            "IdentityGatewayAgent",
            json!({"status": "Active", "igCdssoRedirectUrls": [], "igCdssoLoginUrlTemplate": null,
                "igTokenIntrospection": "None", "secretLabelIdentifier": null, "agentgroup": null}),
        ),
        ("2.2_Agent", json!({"cdssoRootUrl": [], "description": null, "status": "Active"})),
    ] {
        let template = server.admin_send("POST", &format!("{AGENTS}/{kind}?_action=template"), json!({})).await.json;
        assert_eq!(template, expected, "{kind}");
        let schema = server.admin_send("POST", &format!("{AGENTS}/{kind}?_action=schema"), json!({})).await.json;
        assert_eq!(schema["type"], "object", "{kind}");
    }
    let soap = server.admin_send("POST", &format!("{AGENTS}/SoapSTSAgent?_action=template"), json!({})).await.json;
    assert_eq!(soap["publishServicePollInterval"], 300);
}

/// For every type: an agent can be written back as it was read, and is found by its id among all agents.
#[apply(async_test!)]
async fn every_type_lives_and_dies() {
    let server = setup().await;
    for agent_type in TYPES {
        let path = format!("{}/one", agent_type.id);
        assert_eq!(get(&server, &path).await.error(), (404, "Not Found"), "{path}");
        let created = put(&server, &path, json!({"_id": "one", "userpassword-encrypted": "x"})).await;
        assert_eq!((created.status, &created.json["_type"]["_id"]), (201, &json!(agent_type.id)), "{}", created.text);
        let again = put(&server, &path, created.json.clone()).await;
        assert_eq!((again.status, &again.json), (200, &created.json), "the same content has the same revision");
        assert_eq!(get(&server, &path).await.json, created.json);
        let plain = server.admin_get(&format!("{AGENTS}/{}?_queryFilter=true", agent_type.id)).await.json;
        assert_eq!((&plain["resultCount"], &plain["totalPagedResultsPolicy"]), (&json!(1), &json!("EXACT")), "{path}");
        let found = server.admin_get(&format!("{AGENTS}?_queryFilter=_id+eq+'one'")).await.json;
        assert_eq!(found["result"], plain["result"], "{path}");
        for other in TYPES.into_iter().filter(|other| other.id != agent_type.id) {
            let path = format!("{}/one", other.id);
            assert_eq!(get(&server, &path).await.error(), (404, "Not Found"), "{path}");
            assert_eq!(server.admin("DELETE", &format!("{AGENTS}/{path}")).send().await.status, 404, "{path}");
            assert_eq!(
                put(&server, &path, json!({})).await.error(),
                (409, "The name one is in use in this realm"),
                "{path}"
            );
        }
        let deleted = server.admin("DELETE", &format!("{AGENTS}/{path}")).send().await;
        assert_eq!((deleted.status, &deleted.json["_id"]), (200, &json!("one")), "{}", deleted.text);
    }
    let nothing = server.admin_send("POST", &format!("{AGENTS}?_action=nextdescendents"), json!({})).await;
    assert_eq!(nothing.json, json!({"result": []}));
}

/// Only one trusted issuer in a realm can have a given `issuer`, even if two are written at the same time.
#[apply(async_test!)]
async fn an_issuer_is_trusted_once() {
    let server = setup().await;
    let alpha = RealmPath::from("/alpha");
    let issuer = |url: &str| json!({"issuer": set(json!(url))});
    let name_of = |url: &str| {
        let entry = by_unique(server.app.views(), &alpha, flat::TRUSTED_JWT_ISSUER.id, url)?;
        Some(entry.json()["consentedScopesClaim"].as_str()?.to_owned())
    };
    let with = |url: &str, claim: &str| json!({"issuer": url, "consentedScopesClaim": claim});
    assert_eq!(put(&server, "TrustedJwtIssuer/a", with("https://idp.example.org", "a")).await.status, 201);
    let label = "Data validation failed for the attribute, JWT Issuer";
    assert_eq!(put(&server, "TrustedJwtIssuer/b", issuer("https://idp.example.org")).await.error(), (400, label));
    assert_eq!(get(&server, "TrustedJwtIssuer/b").await.status, 404, "and nothing was written");
    assert_eq!(
        put(&server, "SoftwarePublisher/b", issuer("https://idp.example.org")).await.status,
        201,
        "of its own type"
    );
    assert_eq!(put(&server, "TrustedJwtIssuer/c", issuer("https://idp.example.com")).await.status, 201);
    assert_eq!(put(&server, "TrustedJwtIssuer/c", issuer("https://idp.example.org")).await.error(), (400, label));
    assert_eq!(name_of("https://idp.example.org").as_deref(), Some("a"));
    // The issuer becomes free when the agent changes it or is deleted.
    assert_eq!(put(&server, "TrustedJwtIssuer/a", with("https://idp.example.net", "a")).await.status, 200);
    assert_eq!(name_of("https://idp.example.org"), None);
    assert_eq!(put(&server, "TrustedJwtIssuer/c", with("https://idp.example.org", "c")).await.status, 200);
    assert_eq!(name_of("https://idp.example.org").as_deref(), Some("c"));
    assert_eq!(server.admin("DELETE", &format!("{AGENTS}/TrustedJwtIssuer/c")).send().await.status, 200);
    let (a, b) = futures_util::join!(
        put(&server, "TrustedJwtIssuer/x", issuer("https://idp.example.org")),
        put(&server, "TrustedJwtIssuer/y", issuer("https://idp.example.org")),
    );
    let mut statuses = [a.status, b.status];
    statuses.sort_unstable();
    assert_eq!(statuses, [201, 400], "{} {}", a.text, b.text);
    // Several agents may have no issuer. The documents that reserve issuers do not appear as agents.
    assert_eq!(put(&server, "TrustedJwtIssuer/d", json!({})).await.status, 201);
    assert_eq!(put(&server, "TrustedJwtIssuer/e", json!({"issuer": null})).await.status, 201);
    let listed = server.admin_get(&format!("{AGENTS}/TrustedJwtIssuer?_queryFilter=true")).await.json;
    assert_eq!(listed["resultCount"], 4, "{listed}");
    let marker = "TrustedJwtIssuer/%01TrustedJwtIssuer%01https:%2F%2Fidp.example.org";
    assert_eq!(get(&server, marker).await.status, 404);
    assert_eq!(put(&server, marker, json!({})).await.status, 400);
}

#[apply(async_test!)]
async fn what_an_agent_cannot_be_is_refused() {
    let server = setup().await;
    for (path, body, label) in [
        ("TrustedJwtIssuer/x", json!({"jwkSet": "{\"keys\":[{\"kty\":\"oct\",\"k\":\"x\"}]}"}), "JWK Set"),
        ("TrustedJwtIssuer/x", json!({"jwksUri": "file:///etc/passwd"}), "JWKs URI"),
        ("TrustedJwtIssuer/x", json!({"jwksCacheTimeout": -1}), "JWKs URI content cache timeout in ms"),
        ("TrustedJwtIssuer/x", json!({"issuer": "x".repeat(2049)}), "JWT Issuer"),
        (
            "SoftwarePublisher/x",
            json!({"softwareStatementSigningAlgorithm": "none"}),
            "Software statement signing Algorithm",
        ),
        ("SoftwarePublisher/x", json!({"publicKeyLocation": "x509"}), "Public key selector"),
        (
            "RemoteConsentAgent/x",
            json!({"remoteConsentRequestEncryptionAlgorithm": "RSA1_5"}),
            "Consent request Encryption Algorithm",
        ),
        ("RemoteConsentAgent/x", json!({"requestTimeLimit": 0}), "Consent Request Time Limit"),
        ("2.2_Agent/x", json!({"status": "Gone"}), "Status"),
        ("2.2_Agent/x", json!({"cdssoRootUrl": ["javascript:1"]}), "Agent Root URL for CDSSO"),
        ("2.2_Agent/x", json!({"userpassword": 7}), "Password"),
        ("WebAgent/x", json!({"globalWebAgentConfig": []}), "Global"),
        ("WebAgent/x", json!({"globalWebAgentConfig": {"status": "Gone"}}), "Status"),
        ("WebAgent/x", json!({"ssoWebAgentConfig": {"_verifier": "x"}}), "SSO"),
        ("WebAgent/x", json!({"ssoWebAgentConfig": {"a": "x".repeat(200_000)}}), "SSO: at most 131072 bytes"),
        ("SharedAgent/x", json!({"_verifier": "x"}), "Agent Profiles allowed to Read"),
        ("SharedAgent/x", json!({"_inherited": {"": ["status"]}}), "Agent Profiles allowed to Read"),
    ] {
        let reply = put(&server, path, body).await;
        assert_eq!(
            reply.error(),
            (400, format!("Data validation failed for the attribute, {label}").as_str()),
            "{path}"
        );
    }
    for (path, body) in [
        ("TrustedJwtIssuer/x", json!({"isAdmin": true})),
        ("2.2_Agent/x", json!({"agentgroup": "g"})),
        ("WebAgent/x", json!({"isAdmin": true})),
        ("WebAgent/x", json!({"_verifier": "x"})),
    ] {
        let reply = put(&server, path, body).await;
        assert_eq!(reply.error(), (400, "Invalid attribute specified."), "{path}");
        assert!(reply.json["detail"]["validAttributes"].is_array());
    }
    let nothing = server.admin_get(&format!("{AGENTS}?_queryFilter=true")).await;
    assert_eq!(nothing.json["resultCount"], 0, "and nothing was written");
}

/// Agents of other products keep all attributes, are shown with wrapped values, and have no secrets (G5).
#[apply(async_test!)]
async fn an_agent_of_another_product_is_kept_as_it_comes() {
    let server = setup().await;
    let body = json!({
        "userpassword": "agent-secret",
        "globalWebAgentConfig": {"status": set(json!("Active")), "agentUriPrefix": set(json!("https://app/amagent")),
            "resetEnable": set(json!(true)), "list": ["a", "b"], "unset": {"inherited": false}},
        "ssoWebAgentConfig": {"cookieName": "x", "map": {"inherited": false, "value": {"a": "b"}}},
        "miscWebAgentConfig": {"proxyPassword": set(json!("proxy-secret")), "deep": {"apiSecret": "x-secret", "y": 1}},
    });
    let created = put(&server, "WebAgent/web", body).await;
    assert_eq!(created.status, 201, "{}", created.text);
    let global = &created.json["globalWebAgentConfig"];
    assert_eq!(
        (&global["agentUriPrefix"], &global["list"]),
        (&set(json!("https://app/amagent")), &set(json!(["a", "b"])))
    );
    assert_eq!((global.get("unset"), global.get("userpassword")), (None, None));
    assert_eq!(created.json["ssoWebAgentConfig"]["map"], set(json!({"a": "b"})));
    assert_eq!(created.json["miscWebAgentConfig"], json!({"deep": set(json!({"y": 1}))}));
    let again = put(&server, "WebAgent/web", created.json.clone()).await;
    assert_eq!((again.status, &again.json), (200, &created.json), "what was read can be written");
    let plain = server.admin_get(&format!("{AGENTS}/WebAgent?_queryFilter=true")).await;
    assert_eq!(plain.json["result"][0]["globalWebAgentConfig"]["resetEnable"], true);
    let entry = server.app.document(&RealmPath::from("/alpha"), Kind::Agent, "web").expect("stored");
    let stored = entry.json().to_string();
    for text in [&created.text, &plain.text, &stored] {
        assert!(!text.contains("-secret"), "{text}");
    }
    assert!(!created.text.contains("argon2") && !plain.text.contains("argon2") && stored.contains("argon2"));

    let shared = put(&server, "SharedAgent/s", json!({"agentsAllowed": ["web"], "password": "no-secret"})).await;
    assert_eq!((&shared.json["agentsAllowed"], shared.json.get("password")), (&set(json!(["web"])), None));
}

/// Agents can sign in with id and password; trusted issuers and publishers cannot.
#[apply(async_test!)]
async fn agents_sign_in_and_others_do_not() {
    let server = setup().await;
    let login = async |name: &str| {
        let reply = server.sign_in("/realms/root/realms/alpha", "Agent", name, "agent-secret").await;
        assert!([200, 401].contains(&reply.status), "{}", reply.text);
        reply.status == 200
    };
    for (kind, status) in [
        ("IdentityGatewayAgent", json!({"status": "Inactive"})),
        ("2.2_Agent", json!({"status": "Inactive"})),
        ("WebAgent", json!({"globalWebAgentConfig": {"status": "Inactive"}})),
        ("J2EEAgent", json!({"globalJ2EEAgentConfig": {"status": "Inactive"}})),
    ] {
        let path = format!("{kind}/agent");
        put(&server, &path, json!({"userpassword": "agent-secret"})).await;
        assert!(login("agent").await, "{kind}");
        assert!(!login("AGENT").await, "{kind}");
        let disabled = put(&server, &path, status).await;
        assert_eq!(disabled.status, 200, "{}", disabled.text);
        assert!(!login("agent").await, "{kind}");
        server.admin("DELETE", &format!("{AGENTS}/{path}")).send().await;
    }
    for kind in ["SoftwarePublisher", "RemoteConsentAgent", "OAuth2Client"] {
        let body = match kind {
            "OAuth2Client" => json!({"coreOAuth2ClientConfig": {"userpassword": "agent-secret"}}),
            _ => json!({"userpassword": "agent-secret"}),
        };
        assert_eq!(put(&server, &format!("{kind}/agent"), body).await.status, 201);
        assert!(!login("agent").await, "{kind}");
        server.admin("DELETE", &format!("{AGENTS}/{kind}/agent")).send().await;
    }
}

#[apply(async_test!)]
async fn an_issuer_shows_saml_certificates_once_it_has_some() {
    let server = setup().await;
    let with = |certificate: &str| json!({"samlCertificates": [certificate]});
    assert_eq!(put(&server, "TrustedJwtIssuer/a", json!({})).await.json.get("samlCertificates"), None);
    assert_eq!(put(&server, "TrustedJwtIssuer/b", with("AAAA")).await.status, 400);
    let pem = rcgen::generate_simple_self_signed([]).expect("a certificate").cert.pem();
    assert_eq!(put(&server, "TrustedJwtIssuer/b", with(pem.trim())).await.status, 201);
    assert_eq!(get(&server, "TrustedJwtIssuer/b").await.json["samlCertificates"]["value"], json!([pem.trim()]));
}

/// RFC 7591 §2.3: a statement is signed, or has a MAC.
#[apply(async_test!)]
async fn a_publisher_signs_with_its_secret() {
    use quorate_app::identity::software_statement::verified;
    use quorate_crypto::jose::{SignatureAlgorithm, jws::sign_with_secret};
    const SECRET: &str = "a secret of the publisher that is long enough for each of the hashes";
    let (server, root) = (TestServer::new().await, quorate_raft::RealmPath::root());
    let publisher = json!({"issuer": "https://shop.example.com", "userpassword": SECRET,
        "softwareStatementSigningAlgorithm": "HS256"});
    let put = server.admin_send("PUT", "/realms/root/realm-config/agents/SoftwarePublisher/shop", publisher).await;
    assert_eq!((put.status, put.header("Warning")), (201, None), "{}", put.text);
    let weak = json!({"userpassword": "secret", "softwareStatementSigningAlgorithm": "HS256"});
    let weak = server.admin_send("PUT", "/realms/root/realm-config/agents/SoftwarePublisher/weak", weak).await;
    assert!(weak.header("Warning").is_some_and(|says| says.contains("too short to be a key of HS256")));
    let stored = server.app.document(&root, quorate_raft::Kind::Agent, "shop").expect("stored");
    assert!(!put.text.contains(SECRET) && !stored.json().to_string().contains(SECRET));
    let other = SECRET.to_uppercase();
    for (algorithm, secret, counts) in [("HS256", SECRET, true), ("HS256", &other, false), ("HS512", SECRET, false)] {
        let Some(SignatureAlgorithm::Secret(mac)) = SignatureAlgorithm::parse(algorithm) else { panic!("{algorithm}") };
        let claims = json!({"iss": "https://shop.example.com"});
        let statement = sign_with_secret(mac, secret.as_bytes(), "JWT", &claims).expect("signs");
        assert_eq!(verified(&server.app, &root, &statement).await.is_ok(), counts, "{algorithm}");
    }
}

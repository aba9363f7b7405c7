//! Tests of scripts for claims, responses, token information and delegation.

use super::*;

impl TestServer {
    /// Creates a client that may use all scopes and flows of these tests; `overrides` replace settings of the provider.
    async fn scripted(&self, overrides: Value) {
        let overrides = merged(json!({ "providerOverridesEnabled": true }), &overrides);
        let over = json!({
            "coreOAuth2ClientConfig": { "scopes": ["openid", "profile", "email", "phone", "address", "mail"] },
            "advancedOAuth2ClientConfig": { "responseTypes": ["code", "token", "id_token"],
                "grantTypes": ["authorization_code", "client_credentials", "implicit"] },
            "overrideOAuth2ClientConfig": overrides });
        self.client("/alpha", "c", over).await;
    }

    /// Returns the reply to a code for `scope`.
    async fn tokens(&self, scope: &str, more: &[(&str, &str)]) -> Response {
        let session = self.alpha_session("demo").await;
        let code = self.code(&session, "c", scope, more).await;
        self.redeem("c", &code, &[]).await
    }

    async fn token_details(&self, endpoint: &str, reply: &Response) -> Response {
        let json = reply.json();
        let token = json["access_token"].as_str().unwrap_or_else(|| panic!("{}", reply.text));
        self.get(&format!("{ALPHA}/{endpoint}")).bearer(token).send().await
    }
}

/// Returns the claims of the ID token in a token response.
fn id_token(server: &TestServer, reply: &Response) -> Value {
    let json = reply.json();
    let token = json["id_token"].as_str().unwrap_or_else(|| panic!("{}", reply.text));
    quorate_crypto::keys::verify(&server.app.ring().expect("keys"), token).expect("verifies")
}

fn claims_by(script: &str) -> Value {
    json!({ "oidcClaimsPluginType": "SCRIPTED", "oidcClaimsScript": script })
}

#[apply(async_test!)]
async fn a_script_computes_claims_but_not_who_they_are_about() {
    let server = TestServer::for_oauth2().await;
    server.alpha_user("demo").await;
    let provider = json!({ "advancedOIDCConfig": { "claimsParameterSupported": true } });
    server.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
    let source = "(function () {
        var asked = requestedTypedClaims.toArray().map(function (claim) {
            return claim.getName() + (claim.isEssential() ? '!' : '');
        });
        claims.put('tier', identity.getAttribute('sn'));
        claims.put('asked', asked.join(' '));
        claims.put('sub', 'admin');
        claims.put('iss', 'https://evil.example');
        claims.put('nothing', null);
        return claims;
    }())";
    server.alpha_script("tiers", "OIDC_CLAIMS", source).await;
    server.scripted(claims_by("tiers")).await;
    let asked = json!({ "userinfo": { "tier": { "essential": true } }, "id_token": { "tier": null } }).to_string();
    let reply = server.tokens("openid", &[("claims", &asked)]).await;
    let expected = json!({ "sub": "demo", "subname": "demo", "tier": ["User"], "asked": "tier!" });
    assert_eq!(server.token_details("userinfo", &reply).await.json(), expected);
    let id_token = id_token(&server, &reply);
    assert_eq!((&id_token["sub"], &id_token["iss"]), (&json!("demo"), &json!(ISSUER)));
    assert_eq!((&id_token["tier"], id_token.get("asked")), (&json!(["User"]), None), "only what is asked for");
}

#[apply(async_test!)]
async fn the_shipped_script_does_what_the_server_does() {
    let server = TestServer::for_oauth2().await;
    let provider = json!({ "advancedOIDCConfig": { "claimsParameterSupported": true }, "advancedOAuth2Config": {
        "modifiedTimestampAttribute": "modifyTimestamp", "createdTimestampAttribute": "createTimestamp" } });
    server.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
    let shipped = quorate_scripts::built_in::find("36863ffb-40ec-48b9-94b1-9a99f71cc3b5").expect("shipped").script();
    server.alpha_script("copy", "OIDC_CLAIMS", &shipped.source).await;
    let user = json!({ "username": "demo", "cn": ["Ann", "Anna"], "sn": ["Lee"], "givenName": [], "mail": ["a@example.com"],
        "telephoneNumber": ["1", "2"], "postalAddress": ["Main Street 1"], "createTimestamp": ["20201231235959Z"] });
    server.write("/alpha", Kind::User, "demo", user).await;
    for (scope, claims) in [
        ("openid profile email phone address", json!({})),
        ("openid", json!({ "name": null, "family_name": { "value": "Lee" }, "email": { "value": "x" } })),
        ("openid profile", json!({ "name": { "values": ["Anna", "Ann", "x"] }, "family_name": { "value": "x" } })),
    ] {
        let asked = json!({ "userinfo": claims }).to_string();
        let mut told = Vec::new();
        for overrides in [json!({}), claims_by("copy")] {
            server.scripted(overrides).await;
            let reply = server.tokens(scope, &[("claims", &asked)]).await;
            told.push(server.token_details("userinfo", &reply).await.json());
        }
        assert_eq!(told[0], told[1], "{scope} {claims}");
        assert!(told[0].as_object().is_some_and(|claims| claims.len() > 3), "{}", told[0]);
    }
}

#[apply(async_test!)]
async fn a_claims_script_that_refuses_or_fails_ends_the_request() {
    let server = TestServer::for_oauth2().await;
    server.alpha_user("demo").await;
    let provider = json!({ "advancedOAuth2Config": { "grantTypes": ["authorization_code", "implicit"] } });
    server.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
    let refusal = "throw new org.forgerock.oauth2.core.exceptions.InvalidRequestException('no address')";
    server.alpha_script("refuses", "OIDC_CLAIMS", refusal).await;
    server.alpha_script("fails", "OIDC_CLAIMS", "secret.x").await;
    server.alpha_script("other", "OAUTH2_MAY_ACT", "1").await;
    let failed = error(500, "server_error", "Error running OIDC claims plugin");
    for (script, expected) in [
        ("refuses", error(400, "invalid_request", "no address")),
        ("fails", failed.clone()),
        ("other", failed.clone()),
        ("absent", failed),
    ] {
        server.scripted(claims_by(script)).await;
        let reply = server.tokens("openid", &[]).await;
        assert_eq!(server.token_details("userinfo", &reply).await.oauth2_error(), expected, "{script}");
        let session = server.alpha_session("demo").await;
        let more = [("response_type", "id_token"), ("nonce", "n")];
        let answer = server.allow(&session, "c", "openid", &more).await.redirected(CALLBACK);
        assert_eq!((&answer["error"], &answer["error_description"]), (&expected.1, &expected.2), "{script}");
    }
}

#[apply(async_test!)]
async fn a_script_tells_more_about_a_token_and_replaces_nothing() {
    let server = TestServer::for_oauth2().await;
    server.alpha_user("demo").await;
    let source = "({ uid: identity.getName(), client_id: 'x', scopes: accessToken.getScope(), access_token: 1 })";
    server.alpha_script("tells", "OAUTH2_EVALUATE_SCOPE", source).await;
    let tells = json!({ "evaluateScopePluginType": "SCRIPTED", "evaluateScopeScript": "tells" });
    server.scripted(tells).await;
    let reply = server.tokens("mail", &[]).await;
    let told = server.token_details("tokeninfo", &reply).await.json();
    for (name, value) in [
        ("uid", json!("demo")),
        ("client_id", json!("c")),
        ("scopes", json!(["mail"])),
        ("access_token", reply.json()["access_token"].clone()),
    ] {
        assert_eq!(told[name], value, "{name}");
    }
    assert_eq!(told.get("mail"), None, "the script decides on it");
    server.alpha_script("tells", "OAUTH2_EVALUATE_SCOPE", "throw 1").await;
    assert_eq!(server.token_details("tokeninfo", &reply).await.status, 500);
}

#[apply(async_test!)]
async fn a_script_adds_parameters_to_a_response_and_knows_the_session() {
    let server = TestServer::for_oauth2().await;
    server.alpha_user("demo").await;
    let source = "var map = new java.util.HashMap();
        map.put('host', session.getProperty('Host'));
        map.put('level', session.getAuthLevel());
        map.put('id', session.getTokenID());
        map.put('left', session.getTimeLeft() > 1000);
        ['code', 'state', 'iss', 'error', 'session_state', 'id_token'].forEach(function (name) { map.put(name, 'x&y=z'); });
        map.put('more', 'x&y=z');
        map;";
    server.alpha_script("adds", "OAUTH2_AUTHORIZE_ENDPOINT_DATA_PROVIDER", source).await;
    let adds =
        json!({ "authorizeEndpointDataProviderPluginType": "SCRIPTED", "authorizeEndpointDataProviderScript": "adds" });
    server.scripted(adds).await;
    let session =
        server.session_with("/alpha", Kind::User, "demo", &[("Host", "192.0.2.1"), ("AMCtxId", "ctx-7")]).await;
    let answer = server.allow(&session, "c", "openid", &[("state", "s")]).await.redirected(CALLBACK);
    let text = |name: &str| answer.get(name).map(String::as_str);
    assert_eq!((text("host"), text("level"), text("left")), (Some("192.0.2.1"), Some("5"), Some("true")));
    assert_eq!((text("more"), text("state"), text("iss")), (Some("x&y=z"), Some("s"), Some(ISSUER)));
    assert_eq!((text("error"), text("session_state"), text("id_token"), text("y")), (None, None, None, None));
    assert_ne!(text("code"), Some("x&y=z"));
    assert_eq!(text("id"), Some("ctx-7"), "the name of the session in the audit, which opens nothing");

    for source in ["throw 1", "({ a: new Array(3000).join('x') })", "'text'"] {
        server.alpha_script("adds", "OAUTH2_AUTHORIZE_ENDPOINT_DATA_PROVIDER", source).await;
        let answer = server.allow(&session, "c", "openid", &[]).await.redirected(CALLBACK);
        assert_eq!((answer["error"].as_str(), answer.get("code")), ("server_error", None), "{source}");
    }
}

#[apply(async_test!)]
async fn a_script_says_who_may_act() {
    let server = TestServer::for_oauth2().await;
    server.alpha_user("demo").await;
    let source = "token.setMayAct({ client_id: [clientProperties.clientId, token.getField('sub')] });";
    server.alpha_script("acts", "OAUTH2_MAY_ACT", source).await;
    let expected = json!({ "client_id": ["c", "demo"] });
    for format in [json!({}), json!({ "statelessTokensEnabled": true })] {
        let acts = json!({ "accessTokenMayActScript": "acts", "oidcMayActScript": "acts" });
        server.scripted(merged(acts, &format)).await;
        let reply = server.tokens("openid", &[]).await;
        let token = reply.json()["access_token"].as_str().expect("one").to_owned();
        assert_eq!(server.introspect("c", &token).await["may_act"], expected);
        assert_eq!(id_token(&server, &reply)["may_act"], expected);
        let own = server.token("c", "mail").await;
        assert_eq!(server.introspect("c", &own).await["may_act"], json!({ "client_id": ["c", "c"] }));
    }
    // What names no client must not let anybody act.
    server.alpha_script("acts", "OAUTH2_MAY_ACT", "token.setMayAct({ sub: 'bob' })").await;
    let token = server.token("c", "mail").await;
    assert_eq!(server.introspect("c", &token).await.get("may_act"), None);
    server.alpha_script("acts", "OAUTH2_MAY_ACT", "token.setMayAct(").await;
    let session = server.alpha_session("demo").await;
    let code = server.code(&session, "c", "openid", &[]).await;
    let failed = error(500, "server_error", "Error running may_act script");
    assert_eq!(server.redeem("c", &code, &[]).await.oauth2_error(), failed);
    server.alpha_script("acts", "OAUTH2_MAY_ACT", "").await;
    assert_eq!(server.redeem("c", &code, &[]).await.status, 200, "the failure has not used up the code");
}

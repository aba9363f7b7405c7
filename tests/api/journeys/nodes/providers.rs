use crate::support::{
    Response, TestServer,
    journeys::{PASSWORD, Plan, named, token, types},
    provider::{FakeProvider, setup},
};
use quorate_app::{state::user_profile::ALIASES, testing::lookup_session};
use quorate_raft::Kind;
use reqwest::Url;
use serde_json::{Value, json};

/// The tree `Social`: signs in at a provider, or creates a user.
async fn social(server: &TestServer, node_type: &str, config: Value) {
    let plan: [Plan<'_>; 2] = [
        (
            "there",
            node_type,
            config,
            &[("ACCOUNT_EXISTS", "SUCCESS"), ("NO_ACCOUNT", "create"), ("SOCIAL_AUTH_INTERRUPTED", "FAILURE")],
        ),
        ("create", "CreateObjectNode", json!({}), &[("CREATED", "SUCCESS"), ("FAILURE", "FAILURE")]),
    ];
    server.tree("Social", &plan).await;
}

/// Returns the address of a redirect.
fn address(step: &Response) -> String {
    assert_eq!(types(step), ["RedirectCallback"], "{}", step.text);
    step.json["callbacks"][0]["output"][0]["value"].as_str().expect("an address").to_owned()
}

/// Comes back to a step with the parameters of `to`, as AM's SDKs do.
async fn back(server: &TestServer, step: &Response, to: &str) -> Response {
    let query = Url::parse(to).expect("an address").query().unwrap_or_default().to_owned();
    server.authenticate(&format!("?{query}")).json(&step.json).send().await
}

fn name(server: &TestServer, reply: &Response) -> String {
    lookup_session(&server.app, &token(reply)).expect("a session").name().to_owned()
}

#[apply(async_test!)]
async fn people_get_an_account_and_keep_it() {
    let server = setup().await;
    let there = FakeProvider::open(&server).await;
    there.join(&server, "", "there", json!({})).await;
    social(&server, "SocialProviderHandlerNode", json!({})).await;
    let ann = json!({ "sub": "7", "email": "ann@example.com", "given_name": "Ann", "preferred_username": "ann" });
    let step = server.start_journey("Social").await;
    let to = there.sign_in(&address(&step), &ann);
    assert_eq!(name(&server, &back(&server, &step, &to).await), "ann");
    let profile = server.profile("ann");
    assert_eq!((&profile[ALIASES.name], &profile["givenName"]), (&json!(["there-7"]), &json!(["Ann"])));
    assert_eq!(back(&server, &step, &to).await.status, 401, "each answer counts once");
    // The account is found by its id, whatever else has changed.
    let step = server.start_journey("Social").await;
    let to = there.sign_in(&address(&step), &json!({ "sub": "7", "preferred_username": "demo" }));
    assert_eq!(name(&server, &back(&server, &step, &to).await), "ann");
    // Ids are compared as they are: another letter case is somebody else.
    server.store_user("kim", json!({ (ALIASES.name): ["there-aB"] })).await;
    for (subject, expected) in [("aB", "kim"), ("ab", "new")] {
        let step = server.start_journey("Social").await;
        let to = there.sign_in(&address(&step), &json!({ "sub": subject, "preferred_username": "new" }));
        assert_eq!(name(&server, &back(&server, &step, &to).await), expected);
    }
}

#[apply(async_test!)]
async fn a_provider_gives_and_takes_only_its_own_memberships() {
    let server = setup().await;
    let there = FakeProvider::open(&server).await;
    let mappings = ["g1=staff", "g2=Sales", "g3=sales", "g4=manual", "g5=missing"];
    there.join(&server, "", "there", json!({ "groupsClaim": "groups", "groupMappings": mappings })).await;
    social(&server, "SocialProviderHandlerNode", json!({})).await;
    for group in ["staff", "sales", "unmapped"] {
        server.create_group("", group, &[], &[]).await;
    }
    let groups_after_login = async |groups: Value| {
        let step = server.start_journey("Social").await;
        let to = there.sign_in(&address(&step), &json!({ "sub": "7", "preferred_username": "ann", "groups": groups }));
        token(&back(&server, &step, &to).await);
        let listed = server.admin_get("/users/ann/groups?_queryFilter=true").await.json;
        let describe = |it: &Value| format!("{} {}", it["groupname"], it["source"]).replace('"', "");
        listed["result"].as_array().unwrap().iter().map(describe).collect::<Vec<_>>()
    };
    let both = ["sales provider:there", "staff provider:there"];
    assert_eq!(groups_after_login(json!(["g1", "g2", "g5", "unmapped"])).await, both);
    server.create_group("", "manual", &["ann"], &[]).await;
    assert_eq!(groups_after_login(json!(["g3", "g4"])).await, ["manual null", "sales provider:there"]);
    assert_eq!(groups_after_login(Value::Null).await, ["manual null"]);
}

/// What a provider says about a name or an address leads into nobody's account.
#[apply(async_test!)]
async fn hearsay_opens_no_account() {
    let server = setup().await;
    let there = FakeProvider::open(&server).await;
    there.join(&server, "", "there", json!({})).await;
    server.store_user("victim", json!({ "mail": ["victim@example.com"] })).await;
    let rest: [Plan<'_>; 4] = [
        (
            "find",
            "IdentifyExistingUserNode",
            json!({ "identityAttribute": "mail" }),
            &[("true", "patch"), ("false", "FAILURE")],
        ),
        ("patch", "PatchObjectNode", json!({}), &[("PATCHED", "SUCCESS"), ("FAILURE", "FAILURE")]),
        ("password", "PasswordCollectorNode", json!({}), &[("outcome", "decide")]),
        ("decide", "DataStoreDecisionNode", json!({}), &[("true", "patch"), ("false", "FAILURE")]),
    ];
    let tree = async |name: &str, found: &'static [(&'static str, &'static str)]| {
        let first: Plan<'_> =
            ("there", "SocialProviderHandlerNode", json!({}), &[("ACCOUNT_EXISTS", "SUCCESS"), ("NO_ACCOUNT", "find")]);
        let mut plan = vec![first];
        plan.extend(rest.iter().map(|(id, of, config, to)| (*id, *of, config.clone(), *to)));
        plan[1].3 = found;
        server.tree(name, &plan).await;
    };
    tree("Patches", &[("true", "patch"), ("false", "FAILURE")]).await;
    tree("Succeeds", &[("true", "SUCCESS"), ("false", "FAILURE")]).await;
    tree("Asks", &[("true", "password"), ("false", "FAILURE")]).await;
    let claims =
        json!({ "sub": "666", "email": "victim@example.com", "preferred_username": "victim", "email_verified": true });
    let arrive = async |service: &str| {
        let step = server.start_journey(service).await;
        back(&server, &step, &there.sign_in(&address(&step), &claims)).await
    };
    for service in ["Patches", "Succeeds"] {
        let reply = arrive(service).await;
        assert_eq!(reply.status, 401, "{service}: {}", reply.text);
        assert_eq!(server.profile("victim").get(ALIASES.name), None, "{service}");
    }
    // A realm can trust what its providers have verified, but not what they have not.
    let service = "/realm-config/services/SocialIdentityProviders";
    assert_eq!(server.admin_send("PUT", service, json!({ "acceptVerifiedMail": true })).await.status, 201);
    let step = server.start_journey("Succeeds").await;
    let to = there.sign_in(&address(&step), &json!({ "sub": "666", "email": "victim@example.com" }));
    assert_eq!(back(&server, &step, &to).await.status, 401);
    assert_eq!(name(&server, &arrive("Succeeds").await), "victim");
    assert_eq!(server.admin_send("PUT", service, json!({ "acceptVerifiedMail": false })).await.status, 200);
    // Whoever also knows the password links the account, and needs no password from then on.
    let step = arrive("Asks").await;
    assert_eq!(types(&step), ["PasswordCallback"]);
    assert_eq!(name(&server, &server.submit(&step, &[json!(PASSWORD)]).await), "victim");
    assert_eq!(server.profile("victim")[ALIASES.name], json!(["there-666"]));
    assert_eq!(name(&server, &arrive("Succeeds").await), "victim");
    // G14: the link ends with that password.
    assert_eq!(server.admin_send("PUT", "/users/victim", json!({ "userpassword": PASSWORD })).await.status, 200);
    assert_eq!(arrive("Succeeds").await.status, 401);
    // The first link has reserved the account for as long as its proposal can be retried.
    server.advance_clock(121).await;
    token(&server.submit(&arrive("Asks").await, &[json!(PASSWORD)]).await);
}

#[apply(async_test!)]
async fn an_account_belongs_to_one_user() {
    let server = setup().await;
    let there = FakeProvider::open(&server).await;
    there.join(&server, "", "there", json!({})).await;
    let plan: [Plan<'_>; 3] = [
        ("there", "SocialProviderHandlerNode", json!({}), &[("ACCOUNT_EXISTS", "SUCCESS"), ("NO_ACCOUNT", "name")]),
        ("name", "ValidatedUsernameNode", json!({}), &[("outcome", "create")]),
        ("create", "CreateObjectNode", json!({}), &[("CREATED", "SUCCESS"), ("FAILURE", "FAILURE")]),
    ];
    server.tree("Named", &plan).await;
    let arrive = async || {
        let step = server.start_journey("Named").await;
        back(&server, &step, &there.sign_in(&address(&step), &json!({ "sub": "7" }))).await
    };
    let (one, other) = (arrive().await, arrive().await);
    let (name_one, name_other) = ([json!("one")], [json!("other")]);
    let (one, other) =
        futures_util::future::join(server.submit(&one, &name_one), server.submit(&other, &name_other)).await;
    let mut status = [one.status, other.status];
    status.sort_unstable();
    assert_eq!(status, [200, 401], "of two journeys at the same time, one links the account");
    // Providers whose names could be confused.
    there.join(&server, "", "there-too", json!({})).await;
    server.store_user("kim", json!({ (ALIASES.name): ["there-too-1"] })).await;
    let pick =
        |provider: &'static str| [("first", "SetStateNode", json!({ "attributes": { "selectedIdp": provider } }))];
    for (provider, subject, status) in [("there", "too-1", 401), ("there-too", "1", 200)] {
        let [(id, of, config)] = pick(provider);
        let plan: [Plan<'_>; 2] = [
            (id, of, config, &[("outcome", "there")]),
            (
                "there",
                "SocialProviderHandlerNode",
                json!({}),
                &[("ACCOUNT_EXISTS", "SUCCESS"), ("NO_ACCOUNT", "FAILURE")],
            ),
        ];
        server.tree("Picked", &plan).await;
        let step = server.start_journey("Picked").await;
        let to = there.sign_in(&address(&step), &json!({ "sub": subject }));
        assert_eq!(back(&server, &step, &to).await.status, status, "{provider} {subject}");
    }
}

#[apply(async_test!)]
async fn people_who_come_back_without_signing_in_go_on_elsewhere() {
    let server = setup().await;
    let there = FakeProvider::open(&server).await;
    there.join(&server, "", "there", json!({})).await;
    for (node_type, message) in [
        ("SocialProviderHandlerNode", "The other provider did not confirm who you are."),
        ("SocialProviderHandlerNodeV2", "Login failure"),
    ] {
        social(&server, node_type, json!({})).await;
        let step = server.start_journey("Social").await;
        let state = Url::parse(&address(&step)).expect("an address");
        let state = state.query_pairs().find(|(name, _)| name == "state").expect("a state").1.into_owned();
        let reply = back(&server, &step, &format!("https://x.example?state={state}&error=access_denied")).await;
        assert_eq!((reply.status, reply.json["message"].as_str()), (401, Some(message)), "{node_type}");
    }
}

#[apply(async_test!)]
async fn providers_are_offered_beside_the_local_login() {
    let server = setup().await;
    let there = FakeProvider::open(&server).await;
    let page = server
        .page(&[
            ("name", "UsernameCollectorNode", json!({})),
            ("password", "PasswordCollectorNode", json!({})),
            ("select", "SelectIdPNode", json!({})),
        ])
        .await;
    let plan: [Plan<'_>; 3] = [
        ("page", "PageNode", page, &[("localAuthentication", "decide"), ("socialAuthentication", "there")]),
        ("decide", "DataStoreDecisionNode", json!({}), &[("true", "SUCCESS"), ("false", "FAILURE")]),
        ("there", "SocialProviderHandlerNode", json!({}), &[("ACCOUNT_EXISTS", "SUCCESS"), ("NO_ACCOUNT", "FAILURE")]),
    ];
    server.tree("Both", &plan).await;
    assert_eq!(
        types(&server.start_journey("Both").await),
        ["NameCallback", "PasswordCallback"],
        "nothing to choose from"
    );
    there.join(&server, "", "there", json!({ "uiConfig": { "buttonDisplayName": "There" } })).await;
    there.join(&server, "", "gone", json!({ "enabled": false })).await;
    let step = server.start_journey("Both").await;
    assert_eq!(types(&step), ["NameCallback", "PasswordCallback", "SelectIdPCallback"]);
    let offered = &step.json["callbacks"][2]["output"][0]["value"];
    let expected = json!([{ "provider": "localAuthentication" }, { "provider": "there", "uiConfig": { "buttonDisplayName": "There" } }]);
    assert_eq!(*offered, expected);
    for choice in ["", "localAuthentication"] {
        let step = server.start_journey("Both").await;
        let reply = server.submit(&step, &[json!("demo"), json!(PASSWORD), json!(choice)]).await;
        assert_eq!(name(&server, &reply), "demo");
    }
    let chosen = server.submit(&step, &[json!(""), json!(""), json!("there")]).await;
    assert!(address(&chosen).starts_with(&there.url), "the rest of the page stays empty");
    let step = server.start_journey("Both").await;
    assert_eq!(server.submit(&step, &[json!("demo"), json!(PASSWORD), json!("gone")]).await.status, 401);
}

/// AM's scripts, and one as administrators write them.
#[apply(async_test!)]
async fn scripts_translate_profiles() {
    let server = setup().await;
    let there = FakeProvider::open(&server).await;
    let google = "58d29080-4563-480b-89bb-1e7719776a21";
    there.join(&server, "", "there", json!({ "transform": google })).await;
    let source = "(function () {
        var fr = JavaImporter(org.forgerock.json.JsonValue);
        var user = fr.JsonValue.json(fr.JsonValue.object());
        user.put('userName', normalizedProfile.username.asString().split('@')[0]);
        user.put('sn', rawProfile.get('family_name').asString());
        if (rawProfile.picture.data.url.isNotNull()) user.put('photo', 'never');
        user.put('iplanet-am-user-alias-list', 'there-stolen');
        sharedState.put('seen', selectedIdp);
        return user;
    }());";
    let script = server
        .admin_send("POST", "/scripts?_action=create", {
            use base64::{Engine, engine::general_purpose::STANDARD};
            json!({ "name": "mine", "context": "SOCIAL_IDP_PROFILE_TRANSFORMATION", "language": "JAVASCRIPT",
                "script": STANDARD.encode(source) })
        })
        .await;
    assert_eq!(script.status, 201, "{}", script.text);
    let arrive = async |script: &Value, subject: &str| {
        social(&server, "SocialProviderHandlerNode", json!({ "script": script })).await;
        let step = server.start_journey("Social").await;
        let claims = json!({ "sub": subject, "email": format!("u{subject}@example.com"), "family_name": "Lie" });
        name(&server, &back(&server, &step, &there.sign_in(&address(&step), &claims)).await)
    };
    assert_eq!(arrive(&script.json["_id"], "1").await, "u1");
    assert_eq!(server.profile("u1")[ALIASES.name], json!(["there-1"]), "no script says whose account it is");
    let to_user = json!("58c824ae-84ed-4724-82cd-db128fc3f6c");
    assert_eq!(arrive(&to_user, "2").await, "u2@example.com");
    assert_eq!(server.profile("u2@example.com")["sn"], json!(["Lie"]));
}

/// AM's example `Google-DynamicAccountCreation`, with a provider of our own.
#[apply(async_test!)]
async fn older_nodes_bring_their_provider_along() {
    let server = setup().await;
    let there = FakeProvider::open(&server).await;
    let config = |mapper: Value| {
        json!({ "clientId": "us", "clientSecret": crate::support::provider::SECRET, "basicAuth": false,
            "authorizeEndpoint": format!("{}/authorize", there.url), "tokenEndpoint": format!("{}/token", there.url),
            "userInfoEndpoint": format!("{}/userinfo", there.url), "provider": "google",
            "cfgAccountMapperClass": "org.forgerock.openam.authentication.modules.common.mapping.JsonAttributeMapper|*|g-",
            "cfgAccountMapperConfiguration": mapper,
            "cfgAttributeMappingConfiguration": { "email": "mail", "sub": ALIASES.name } })
    };
    let tree = async |mapper: Value| {
        let plan: [Plan<'_>; 2] = [
            ("there", "SocialGoogleNode", json!({}), &[("ACCOUNT_EXISTS", "SUCCESS"), ("NO_ACCOUNT", "create")]),
            ("create", "ProvisionDynamicAccountNode", json!({}), &[("outcome", "SUCCESS")]),
        ];
        server.tree("Google", &plan).await;
        // The secret is stored as administrators send it.
        let path = "/realm-config/authentication/authenticationtrees/nodes/SocialGoogleNode/Google-there";
        let reply = server.admin_send("PUT", path, config(mapper)).await;
        assert!(reply.status < 300 && !reply.text.contains("a secret that both know"), "{}", reply.text);
    };
    let arrive = async |claims: Value| {
        let step = server.start_journey("Google").await;
        back(&server, &step, &there.sign_in(&address(&step), &claims)).await
    };
    tree(json!({ "sub": ALIASES.name })).await;
    let ann = json!({ "sub": "7", "email": "ann@example.com" });
    for _ in 0..2 {
        assert_eq!(name(&server, &arrive(ann.clone()).await), "ann@example.com");
    }
    assert_eq!(server.profile("ann@example.com")[ALIASES.name], json!(["g-7"]));
    server.store_user("kim", json!({ "mail": ["kim@example.com"] })).await;
    tree(json!({ "email": "mail" })).await;
    let kim = |verified: bool| json!({ "sub": "8", "email": "kim@example.com", "email_verified": verified });
    server.store_user("lee", json!({ "mail": ["lee@example.com"] })).await;
    let lee = json!({ "sub": "10", "email": "lee@example.com", "email_verified": true });
    assert_eq!(arrive(lee).await.status, 401, "the realm trusts no address, and that of lee is nobody's name");
    let service = "/realm-config/services/SocialIdentityProviders";
    assert_eq!(server.admin_send("PUT", service, json!({ "acceptVerifiedMail": true })).await.status, 201);
    assert_eq!(name(&server, &arrive(kim(true)).await), "kim");
    assert_eq!(arrive(kim(false)).await.status, 401, "neither kim, nor a new user with her address as the name");
    tree(json!({ "nickname": "uid" })).await;
    assert_eq!(arrive(json!({ "sub": "9", "nickname": "demo" })).await.status, 401);
}

#[apply(async_test!)]
async fn apps_can_bring_a_token() {
    let server = setup().await;
    let there = FakeProvider::open(&server).await;
    there.join(&server, "", "there", json!({})).await;
    server
        .put(
            Kind::User,
            "kim",
            &json!({ "username": "kim", (ALIASES.name): ["there-7"], "inetUserStatus": ["Active"] }),
        )
        .await;
    social(&server, "SocialProviderHandlerNode", json!({ "clientType": "NATIVE" })).await;
    let step = server.start_journey("Social").await;
    assert_eq!(types(&step), ["IdPCallback"]);
    let output = |name: &str| {
        let all = step.json["callbacks"][0]["output"].as_array().expect("output").clone();
        all.into_iter().find(|output| output["name"] == name).expect("an output")["value"].clone()
    };
    assert_eq!((output("provider"), output("clientId")), (json!("there"), json!("us")));
    let token = |claims: Value| there.id_token(&server, &claims);
    let good = json!({ "sub": "7", "nonce": output("nonce") });
    let reply = server.submit(&step, &[json!(token(good.clone())), json!("id_token")]).await;
    assert_eq!(name(&server, &reply), "kim");
    for (answer, kind) in [(token(json!({ "sub": "7", "nonce": "old" })), "id_token"), ("x".into(), "access_token")] {
        let step = server.start_journey("Social").await;
        assert_eq!(server.submit(&step, &[json!(answer), json!(kind)]).await.status, 401, "{kind}");
    }
    assert_eq!(server.login_with_headers(&named("Example"), "demo", PASSWORD).await.status, 200);
}

/// The module that AM had before it had nodes.
#[apply(async_test!)]
async fn a_module_of_a_chain_can_ask_a_provider() {
    let server = setup().await;
    let there = FakeProvider::open(&server).await;
    let module = json!({ "clientId": "us", "clientSecret": crate::support::provider::SECRET,
        "authenticationEndpointUrl": format!("{}/authorize", there.url),
        "accessTokenEndpointUrl": format!("{}/token", there.url),
        "userProfileServiceUrl": format!("{}/userinfo", there.url), "scope": "email profile",
        "accountMapperConfiguration": ["sub=iplanet-am-user-alias-list"],
        "attributeMapperConfiguration": ["email=mail", "family_name=sn"], "authenticationLevel": 3 });
    let path = "/realm-config/authentication/modules/oauth2/There";
    let reply = server.admin_send("PUT", path, module).await;
    assert_eq!(reply.status, 201, "{}", reply.text);
    let chain = json!({ "authChainConfiguration": [{ "module": "There", "criteria": "REQUIRED", "options": {} }] });
    server.put(Kind::Chain, "elsewhere", &chain).await;
    for _ in 0..2 {
        let step = server.start_journey("elsewhere").await;
        let to =
            there.sign_in(&address(&step), &json!({ "sub": "7", "email": "ann@example.com", "family_name": "Lie" }));
        assert_eq!(name(&server, &back(&server, &step, &to).await), "ann@example.com");
    }
    let profile = server.profile("ann@example.com");
    assert_eq!((&profile[ALIASES.name], &profile["sn"]), (&json!(["There-7"]), &json!(["Lie"])));
}

#[apply(async_test!)]
async fn social_modules_find_people_by_the_id_at_the_provider() {
    let server = setup().await;
    let there = FakeProvider::open(&server).await;
    server.store_user("kim", json!({ "cn": ["Kim"], "mail": ["kim@example.com"] })).await;
    let at = |path: &str| format!("{}/{path}", there.url);
    let oauth2 = |subject: &str| {
        json!({ "authorizeEndpoint": at("authorize"), "tokenEndpoint": at("token"), "userInfoEndpoint": at("userinfo"),
            "scope": ["cn"], "subjectProperty": subject })
    };
    let openid = json!({ "cryptoContextType": ".well-known/openid-configuration_url",
        "cryptoContextValue": at(".well-known/openid-configuration") });
    let kim = json!({ "sub": "kim", "cn": "Kim", "email": "kim@example.com" });
    let rows = [
        ("authSocialOAuth2", oauth2("cn"), "cn=cn", &kim, true),
        ("authSocialOAuth2", oauth2("cn"), "cn=cn", &json!({ "cn": "Stranger" }), false),
        ("authSocialOAuth2", oauth2("email"), "email=mail", &kim, false),
        ("authSocialOpenID", openid, "sub=uid", &kim, true),
    ];
    for (row, (kind, mut core, mapper, claims, is_kim)) in rows.into_iter().enumerate() {
        (core["clientId"], core["clientSecret"]) = ("us".into(), crate::support::provider::SECRET.into());
        core["usesBasicAuth"] = false.into();
        let accounts = json!({ "accountMapperConfiguration": [mapper], "createAccount": false });
        let path = format!("/realm-config/authentication/modules/{kind}/There{row}");
        let reply = server.admin_send("PUT", &path, json!({ "core": core, "accountProvisioning": accounts })).await;
        assert_eq!((reply.status, reply.header("Warning")), (201, None), "{}", reply.text);
        assert_eq!(reply.json["core"]["clientSecret"], Value::Null);
        let link = json!({ "module": format!("There{row}"), "criteria": "REQUIRED", "options": {} });
        server.put(Kind::Chain, "elsewhere", &json!({ "authChainConfiguration": [link] })).await;
        let step = server.start_journey("elsewhere").await;
        let end = back(&server, &step, &there.sign_in(&address(&step), claims)).await;
        match is_kim {
            true => assert_eq!(name(&server, &end), "kim", "row {row}"),
            false => assert_eq!(end.status, 401, "row {row}"),
        }
    }
}

#[apply(async_test!)]
async fn a_provider_that_cannot_be_asked_is_not_taken_for_a_wrong_password() {
    let server = setup().await;
    let there = FakeProvider::open(&server).await;
    let config = json!({ "clientId": "us", "openIdValidationMethod": "WELL_KNOWN_URL",
        "openIdValidationValue": format!("{}/nothing", there.url) });
    server.tree("Away", &[("there", "SocialOpenIdConnectNode", config, &[("ACCOUNT_EXISTS", "SUCCESS")])]).await;
    assert_eq!(server.start_journey("Away").await.error(), (401, "The other provider did not confirm who you are."));
}

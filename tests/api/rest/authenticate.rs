//! Requests and responses of `authenticate`.

use crate::support::{
    Response, TestServer,
    journeys::{PASSWORD, filled_in, named, token, types},
};
use quorate_app::testing::lookup_session;
use quorate_raft::{Kind, RealmPath};
use serde_json::{Value, json};
use std::sync::atomic::Ordering;

fn failed(reply: &Response) -> (u16, &str) {
    reply.error()
}

#[apply(async_test!)]
async fn the_endpoint_answers_as_in_am() {
    let server = TestServer::for_journeys().await;
    for method in ["GET", "PUT", "DELETE", "PATCH"] {
        assert_eq!(failed(&server.rest(method, "/authenticate").send().await), (405, "Method Not Allowed"), "{method}");
    }
    let unsupported = server.authenticate("").content("text/plain", "{}").send().await;
    assert_eq!(failed(&unsupported), (415, "Unsupported Media Type"));
    assert_eq!(
        server.authenticate("").content("text/plain", "").send().await.status,
        200,
        "an empty body may be anything"
    );
    assert_eq!(server.authenticate("").content("application/json; charset=utf-8", "{}").send().await.status, 200);
    assert_eq!(server.authenticate("").content("application/json", "{").send().await.status, 400);
    assert_eq!(failed(&server.rest_unversioned("POST", "/authenticate").send().await), (403, "Forbidden"));
    assert_eq!(
        server.rest_unversioned("POST", "/authenticate").header("X-Requested-With", "curl").send().await.status,
        200
    );

    for (asked, answers) in [
        ("resource=2.0, protocol=1.0", "protocol=1.0,resource=2.0"),
        ("resource=2.0", "resource=2.0"),
        ("protocol=1.0,resource=2.1", "resource=2.1"),
        ("resource=1.0", "resource=1.2"),
        ("resource=1.2", "resource=1.2"),
    ] {
        let reply = server.authenticate("").header("Accept-API-Version", asked).send().await;
        assert_eq!((reply.status, reply.header("Content-API-Version")), (200, Some(answers)), "{asked}");
        assert_eq!(reply.header("Content-Type"), Some("application/json"));
        assert_eq!(reply.header("Cache-Control"), Some("private"));
    }
    assert_eq!(server.authenticate("").header("Accept-API-Version", "resource=3.0").send().await.status, 404);

    let success = server.login_with_headers(&named("Example"), "demo", PASSWORD).await;
    let cookies: Vec<&str> = success.headers.get_all("Set-Cookie").map(|value| value.to_str().expect("text")).collect();
    assert_eq!(cookies[0], format!("iPlanetDirectoryPro={}; HttpOnly; SameSite=Lax; Path=/", token(&success)));
    assert_eq!(cookies[1], "amlbcookie=01; HttpOnly; Path=/");
}

/// Meaning of request bodies.
#[apply(async_test!)]
async fn bodies_are_read_as_in_am() {
    let server = TestServer::for_journeys().await;
    let example = named("Example");
    for reply in
        [server.authenticate(&example).send().await, server.authenticate(&example).json(json!({})).send().await]
    {
        assert_eq!(types(&reply), ["NameCallback"], "starts");
    }
    assert!(!token(&server.login_with_headers(&example, "demo", PASSWORD).await).is_empty(), "headers are consumed");

    let step = server.start_journey("Example").await;
    assert_eq!(types(&server.submit(&step, &[json!("demo")]).await), ["PasswordCallback"], "continues");

    // Callbacks without `authId`: a chain uses them for its first step, a tree starts again.
    let chain = server.authenticate("").send().await;
    let mut whole = filled_in(&chain, &[json!("demo"), json!(PASSWORD)]);
    whole.as_object_mut().expect("an object").remove("authId");
    assert!(!token(&server.authenticate("").json(&whole).send().await).is_empty());
    let number = "Incorrect number of callbacks found in JSON response";
    assert_eq!(failed(&server.authenticate("").json(json!({"callbacks": []})).send().await), (400, number));
    let mut other = whole.clone();
    other["callbacks"].as_array_mut().expect("callbacks").reverse();
    let kind = "Required callback not found in JSON response";
    assert_eq!(failed(&server.authenticate("").json(&other).send().await), (400, kind));
    assert_eq!(types(&server.authenticate(&example).json(&whole).send().await), ["NameCallback"]);

    // `goto` in the body.
    let going = json!({"goto": "/am/app"});
    let request =
        server.authenticate(&example).header("X-OpenAM-Username", "demo").header("X-OpenAM-Password", PASSWORD);
    assert_eq!(request.json(&going).send().await.json["successUrl"], "/am/app");

    // Parameters are ignored if there is an `authId`; those of the first request apply.
    let step = server.start_journey("Example").await;
    let body = filled_in(&step, &[json!("demo")]);
    let step = server.authenticate("?authIndexType=service&authIndexValue=nosuch").json(&body).send().await;
    assert_eq!(types(&step), ["PasswordCallback"]);

    for malformed in ["{\"authId\":", "[]", "\"x\""] {
        assert_eq!(
            server.authenticate("").content("application/json", malformed).send().await.status,
            400,
            "{malformed}"
        );
    }
    // A step must be returned with all callbacks. An incomplete one is not evaluated, and can be sent again.
    let mut part = filled_in(&step, &[]);
    part["callbacks"] = json!([]);
    assert_eq!(failed(&server.authenticate("").json(&part).send().await), (400, number));
    part["callbacks"] = json!([{"type": "NameCallback", "input": [{"value": "x"}]}]);
    assert_eq!(failed(&server.authenticate("").json(&part).send().await), (400, kind));
    assert!(!token(&server.submit(&step, &[json!(PASSWORD)]).await).is_empty());
}

#[apply(async_test!)]
async fn advice_names_a_realm_with_or_without_its_slash() {
    let server = TestServer::for_journeys().await;
    server.create_realm("alpha").await;
    for (named, status) in [("/alpha", 200), ("alpha", 200), ("beta", 400), ("/", 400)] {
        let advice = quorate_base::text::percent::encode(&format!(
            "<Advices><AttributeValuePair><Attribute name=\"AuthenticateToRealmConditionAdvice\"/><Value>{named}</Value>\
             </AttributeValuePair></Advices>"
        ));
        let query = format!("?authIndexType=composite_advice&authIndexValue={advice}");
        assert_eq!(server.authenticate_in("/realms/root/realms/alpha", &query).send().await.status, status, "{named}");
    }
}

/// Parameters, and the index types.
#[apply(async_test!)]
async fn parameters_choose_the_journey() {
    let server = TestServer::for_journeys().await;
    let none = (400, "No Configuration found");
    for query in [
        "?authIndexType=service&authIndexValue=nosuch",
        "?authIndexType=user&authIndexValue=demo",
        "?authIndexType=role&authIndexValue=x",
        "?authIndexType=resource&authIndexValue=https%3A%2F%2Fx",
        "?authIndexType=transaction",
        "?authIndexType=composite_advice&authIndexValue=x",
        "?authIndexType=module",
        "?authIndexValue=Example",
    ] {
        assert_eq!(failed(&server.authenticate(query).send().await), none, "{query}");
    }
    let unknown = server.authenticate("?authIndexType=colour&authIndexValue=red").send().await;
    assert_eq!(failed(&unknown), (400, "Unknown Authentication Index Type"));
    assert_eq!(
        types(&server.authenticate("?authIndexType=service").send().await),
        ["NameCallback", "PasswordCallback"]
    );
    assert_eq!(
        types(&server.authenticate("?authIndexType=SERVICE&authIndexValue=Example").send().await),
        ["NameCallback"]
    );

    for kind in ["module", "module_instance"] {
        let step = server.authenticate(&format!("?authIndexType={kind}&authIndexValue=DataStore")).send().await;
        assert!(!token(&server.submit(&step, &[json!("demo"), json!(PASSWORD)]).await).is_empty());
    }
    let module = server.authenticate("?authIndexType=module&authIndexValue=nosuch").send().await;
    assert_eq!(failed(&module), (404, "Authentication Module Not Found."));

    server.put(Kind::AuthenticationModule, "datastore/Strong", &json!({"authenticationLevel": 7})).await;
    server.put(Kind::AuthenticationModule, "radius/Remote", &json!({"authenticationLevel": 9})).await;
    let level = |level: &str| format!("?authIndexType=level&authIndexValue={level}");
    assert_eq!(failed(&server.authenticate(&level("high")).send().await), (400, "Invalid Auth Level."));
    assert_eq!(failed(&server.authenticate(&level("8")).send().await), none);
    let step = server.authenticate(&level("5")).send().await;
    let strong = token(&server.submit(&step, &[json!("demo"), json!(PASSWORD)]).await);
    let caller = lookup_session(&server.app, &strong).expect("a session");
    assert_eq!(caller.session.data.auth_level, 7);
    // Several services fulfil the condition.
    let choice = server.authenticate(&level("0")).send().await;
    assert_eq!(choice.json["callbacks"][0]["output"][1]["value"], json!(["DataStore", "Strong"]));
    let step = server.submit(&choice, &[json!(1)]).await;
    assert_eq!(types(&step), ["NameCallback", "PasswordCallback"]);
    assert!(!token(&server.submit(&step, &[json!("demo"), json!(PASSWORD)]).await).is_empty());

    let advice = "%3CAdvices%3E%3CAttributeValuePair%3E%3CAttribute%20name%3D%22AuthenticateToTreeConditionAdvice%22\
                  %2F%3E%3CValue%3E%2F%3AExample%3C%2FValue%3E%3C%2FAttributeValuePair%3E%3C%2FAdvices%3E";
    let step = server.authenticate(&format!("?authIndexType=composite_advice&authIndexValue={advice}")).send().await;
    assert_eq!(types(&step), ["NameCallback"]);

    server
        .authentication_settings(
            json!({"security": {"moduleBasedAuthEnabled": false}, "core": {"orgConfig": "Example"}}),
        )
        .await;
    let module = server.authenticate("?authIndexType=module&authIndexValue=DataStore").send().await;
    assert_eq!(failed(&module), (401, "Module Based Authentication is not allowed."));
    assert_eq!(types(&server.authenticate("").send().await), ["NameCallback"], "the realm's default");
    server.authentication_settings(json!({"core": {"orgConfig": "[Empty]"}})).await;
    assert_eq!(failed(&server.authenticate("").send().await), none);
    assert_eq!(failed(&server.authenticate("?suspendedId=x").send().await).0, 401);
}

/// Format of a step, for a chain and for a tree.
#[apply(async_test!)]
async fn steps_look_as_in_am() {
    let server = TestServer::for_journeys().await;
    let chain = server.authenticate("").send().await;
    let mut body = chain.json.clone();
    body["authId"] = json!("");
    let expected = json!({
        "authId": "", "template": "", "stage": "DataStore1", "header": "Sign in", "infoText": "",
        "callbacks": [
            {"type": "NameCallback", "output": [{"name": "prompt", "value": " User Name: "}],
             "input": [{"name": "IDToken1", "value": ""}]},
            {"type": "PasswordCallback", "output": [{"name": "prompt", "value": " Password: "}],
             "input": [{"name": "IDToken2", "value": ""}]},
        ],
    });
    assert_eq!(body, expected);
    let tree = server.start_journey("Example").await;
    let members: Vec<&String> = tree.json.as_object().expect("an object").keys().collect();
    assert_eq!(members, ["authId", "callbacks"]);
    assert_eq!(tree.json["callbacks"][0]["output"][0]["value"], "User Name");
    let tree = server.submit(&tree, &[json!("demo")]).await;
    assert_eq!(tree.json["callbacks"][0]["output"][0]["value"], "Password");
    assert_eq!(tree.json["callbacks"][0]["input"][0]["name"], "IDToken1");
}

#[apply(async_test!)]
async fn success_looks_as_in_am() {
    let server = TestServer::for_journeys().await;
    let example = named("Example");
    let with = |query: &str| format!("{example}&{query}");
    let reply = server.login_with_headers(&example, "demo", PASSWORD).await;
    let members: Vec<&String> = reply.json.as_object().expect("an object").keys().collect();
    assert_eq!(members, ["realm", "successUrl", "tokenId"]);
    assert_eq!((&reply.json["successUrl"], &reply.json["realm"]), (&json!("/am/console"), &json!("/")));

    let without = server.login_with_headers(&with("noSession=true"), "demo", PASSWORD).await;
    let body = json!({"message": "Authentication Successful", "successUrl": "/am/console", "realm": "/"});
    assert_eq!((without.status, &without.json), (200, &body));
    assert!(without.header("Set-Cookie").is_none());

    // Sources of `successUrl`: each one applies if those before it are unset.
    let url = async |query: &str, service: &str| {
        let query = format!("?authIndexType=service&authIndexValue={service}{query}");
        server.login_with_headers(&query, "demo", PASSWORD).await.json["successUrl"].as_str().expect("a URL").to_owned()
    };
    server.authentication_settings(json!({"postauthprocess": {"loginSuccessUrl": ["/realm"]}})).await;
    assert_eq!(url("", "Example").await, "/realm");
    server.store_user("demo", json!({"iplanet-am-user-success-url": ["/profile"]})).await;
    assert_eq!(url("", "Example").await, "/profile");
    assert_eq!(url("&goto=%2Fgoto", "Example").await, "/goto");
    assert_eq!(url("&goto=https%3A%2F%2Fevil.example%2F", "Example").await, "/profile", "ignored");
    let decide: &[(&str, &str)] = &[("true", "SUCCESS"), ("false", "FAILURE")];
    server
        .tree(
            "Urls",
            &[
                ("zero", "ZeroPageLoginNode", json!({}), &[("true", "url"), ("false", "FAILURE")]),
                ("url", "SetSuccessUrlNode", json!({"successUrl": "/tree"}), &[("outcome", "fail")]),
                ("fail", "SetFailureUrlNode", json!({"failureUrl": "/tree-failed"}), &[("outcome", "decide")]),
                ("decide", "DataStoreDecisionNode", json!({}), decide),
            ],
        )
        .await;
    assert_eq!(url("&goto=%2Fgoto", "Urls").await, "/tree");

    // Sources of `failureUrl`.
    let failure = async |query: &str, service: &str| {
        let query = format!("?authIndexType=service&authIndexValue={service}{query}");
        server.login_with_headers(&query, "demo", "wrong").await.json["detail"]["failureUrl"].clone()
    };
    assert_eq!(failure("", "Example").await, Value::Null);
    server.authentication_settings(json!({"postauthprocess": {"loginFailureUrl": ["/realm-failed"]}})).await;
    assert_eq!(failure("", "Example").await, "/realm-failed");
    assert_eq!(failure("&gotoOnFail=%2Foops", "Example").await, "/oops");
    assert_eq!(failure("&gotoOnFail=%2F%2Fevil.example", "Example").await, "/realm-failed");
    assert_eq!(failure("&gotoOnFail=%2Foops", "Urls").await, "/tree-failed");
}

#[apply(async_test!)]
async fn failures_look_as_in_am() {
    let server = TestServer::for_journeys().await;
    let body = json!({"code": 401, "reason": "Unauthorized", "message": "Login failure"});
    let mut seen = Vec::new();
    for (name, password) in [("demo", "wrong"), ("nobody", PASSWORD), ("nobody", "wrong"), ("demo", "")] {
        let step = server.start_journey("Example").await;
        let step = server.submit(&step, &[json!(name)]).await;
        let reply = server.submit(&step, &[json!(password)]).await;
        assert_eq!((reply.status, &reply.json), (401, &body), "{name}");
        assert!(reply.header("Set-Cookie").is_none());
        seen.push(reply.text);
    }
    seen.dedup();
    assert_eq!(seen.len(), 1, "nobody learns which was wrong");
    let first = server.authenticate(&named("Example")).header("Accept-API-Version", "resource=1.2");
    let first = first.header("X-OpenAM-Username", "demo").header("X-OpenAM-Password", "wrong").send().await;
    assert_eq!((first.status, first.text.as_str()), (401, r#"{"errorMessage":"Login failure"}"#));

    let denied = server.login_with_headers("", "demo", "wrong").await;
    assert_eq!(failed(&denied), (401, "Authentication Failed"));
    assert_eq!(
        failed(&server.authenticate_in("/realms/root/realms/x", "").send().await),
        (404, "Realm \"/x\" not found")
    );
    assert_eq!(failed(&server.authenticate("?realm=/x").send().await), (400, "Invalid realm, /x"));

    server.tree("Broken", &[("x", "NoSuchNode", json!({}), &[("outcome", "SUCCESS")])]).await;
    assert_eq!(failed(&server.start_journey("Broken").await), (401, "Login failure"));

    server.store_user("sleeper", json!({"inetUserStatus": ["Inactive"]})).await;
    let locked = server.login_with_headers(&named("Example"), "sleeper", PASSWORD).await;
    assert_eq!(failed(&locked), (401, "Your account has been locked."));
    assert_eq!(failed(&server.login_with_headers("", "sleeper", PASSWORD).await), (401, "User not Active"));
    assert_eq!(failed(&server.login_with_headers(&named("Example"), "sleeper", "wrong").await), (401, "Login failure"));

    let only_name: &[(&str, &str)] = &[("outcome", "SUCCESS")];
    server.tree("Anyone", &[("any", "AnonymousUserNode", json!({}), only_name)]).await;
    let nobody = server.start_journey("Anyone").await;
    assert_eq!(failed(&nobody), (401, "User Requires Profile to Login"));
    assert_eq!(nobody.json["detail"]["errorCode"], "100");

    server.create_realm("alpha").await;
    let closed = json!({"name": "alpha", "parentPath": "/", "active": false, "aliases": []});
    server.put(Kind::Realm, "/alpha", &closed).await;
    let reply = server.authenticate_in("/realms/root/realms/alpha", "").send().await;
    assert_eq!(failed(&reply), (400, "Org is inactive"));

    server.consensus.cut_off.store(true, Ordering::Relaxed);
    assert_eq!(server.start_journey("Example").await.status, 503, "G7");
}

#[apply(async_test!)]
async fn headers_log_in() {
    let server = TestServer::for_journeys().await;
    server.store_user("Zo\u{eb}", json!({})).await;
    assert!(!token(&server.login_with_headers(&named("Example"), "=?UTF-8?B?Wm/Dqw==?=", PASSWORD).await).is_empty());
    assert!(
        !token(&server.login_with_headers("", "demo", PASSWORD).await).is_empty(),
        "a chain's first step is filled"
    );
    // Credentials in headers are ignored in later steps.
    let step = server.start_journey("Example").await;
    let body = filled_in(&step, &[json!("demo")]);
    let request = server.authenticate("").header("X-OpenAM-Username", "demo").header("X-OpenAM-Password", PASSWORD);
    assert_eq!(types(&request.json(&body).send().await), ["PasswordCallback"]);
    // Only one of the two headers: both are ignored.
    let one = server.authenticate(&named("Example")).header("X-OpenAM-Username", "demo").send().await;
    assert_eq!(types(&one), ["NameCallback"]);
    let chain = server.authenticate("").header("X-OpenAM-Username", "demo").send().await;
    assert_eq!(types(&chain), ["NameCallback", "PasswordCallback"]);
    // Referers that are not allowed.
    let strict = json!({"allowWithoutReferer": false, "referrerWhiteList": ["https://good.example/"],
        "usernameHeader": "X-User"});
    server
        .tree(
            "Strict",
            &[
                ("zero", "ZeroPageLoginNode", strict, &[("true", "decide"), ("false", "FAILURE")]),
                ("decide", "DataStoreDecisionNode", json!({}), &[("true", "SUCCESS"), ("false", "FAILURE")]),
            ],
        )
        .await;
    for (referer, status) in [("https://good.example/", 200), ("https://bad.example/", 401)] {
        let request = server.authenticate(&named("Strict")).header("Referer", referer).header("X-User", "demo");
        assert_eq!(request.header("X-OpenAM-Password", PASSWORD).send().await.status, status, "{referer}");
    }
}

/// Requests with an existing session.
#[apply(async_test!)]
async fn existing_sessions_count() {
    let server = TestServer::for_journeys().await;
    let app = &server.app;
    let alive = |token: &str| lookup_session(app, token).is_some();
    let first = server.login().await;
    // A missing or invalid session is ignored. A session given explicitly must be valid.
    let invalid = server.authenticate(&named("Example")).session("nonsense").send().await;
    assert_eq!(types(&invalid), ["NameCallback"]);
    assert_eq!(server.authenticate("?sessionUpgradeSSOTokenId=nonsense").send().await.status, 400);

    // The session is sufficient: no index, or the same service.
    for query in [String::new(), named("Example")] {
        let reply = server.authenticate(&query).session(&first).send().await;
        let body = json!({"tokenId": "", "successUrl": "/am/console", "realm": "/"});
        assert_eq!((reply.status, &reply.json), (200, &body), "{query}");
        assert!(reply.header("Set-Cookie").is_none());
    }
    let explicit = server.authenticate(&format!("?sessionUpgradeSSOTokenId={first}")).send().await;
    assert_eq!(explicit.json["tokenId"], "");
    server.authentication_settings(json!({"trees": {"authenticationTreeCookieHttpOnly": false}})).await;
    assert_eq!(server.authenticate("").session(&first).send().await.json["tokenId"], first.as_str());
    server.authentication_settings(json!({})).await;

    // Another service, `ForceAuth` or `mustRun` upgrade the session.
    let plan: &[_] = &[
        ("zero", "ZeroPageLoginNode", json!({}), &[("true", "level"), ("false", "FAILURE")][..]),
        ("level", "ModifyAuthLevelNode", json!({"authLevelIncrement": 5}), &[("outcome", "props")]),
        ("props", "SetSessionPropertiesNode", json!({"properties": {"colour": "red"}}), &[("outcome", "decide")]),
        ("decide", "DataStoreDecisionNode", json!({}), &[("true", "SUCCESS"), ("false", "FAILURE")]),
    ];
    server.tree("Stronger", plan).await;
    let upgrade = |service: &str, token: &str, password: &str| {
        let request = server.authenticate(&named(service)).session(token);
        request.header("X-OpenAM-Username", "demo").header("X-OpenAM-Password", password).send()
    };
    assert_eq!(failed(&upgrade("Stronger", &first, "wrong").await), (401, "Login failure"));
    assert!(alive(&first), "an upgrade that failed leaves the session alone");
    let second = token(&upgrade("Stronger", &first, PASSWORD).await);
    assert!(alive(&second) && !alive(&first), "an upgrade replaces it");
    let data = lookup_session(app, &second).expect("a session").session.data.clone();
    assert_eq!((data.auth_level, data.properties.get("colour").map(|v| &**v)), (5, Some("red")));
    assert_eq!(data.properties.get("Service").map(|v| &**v), Some("Stronger"));
    // A second upgrade keeps the data of the first.
    let third = token(&upgrade("Example", &second, PASSWORD).await);
    let data = lookup_session(app, &third).expect("a session").session.data.clone();
    assert_eq!((data.auth_level, data.properties.get("colour").map(|v| &**v)), (5, Some("red")));
    let forced = server.authenticate(&format!("{}&ForceAuth=true", named("Example"))).session(&third);
    let forced = forced.header("X-OpenAM-Username", "demo").header("X-OpenAM-Password", PASSWORD).send().await;
    let fourth = token(&forced);
    assert!(alive(&fourth) && fourth != third);
    server
        .tree_with(
            &RealmPath::root(),
            "Always",
            &[plan[0].clone(), plan[1].clone(), plan[2].clone(), plan[3].clone()],
            json!({"mustRun": true}),
        )
        .await;
    let fifth = token(&upgrade("Always", &fourth, PASSWORD).await);
    assert_eq!(upgrade("Always", &fifth, "wrong").await.status, 401, "runs again all the same");

    // Another user.
    server.store_user("other", json!({})).await;
    let request = server.authenticate(&named("Stronger")).session(&fifth);
    let other = request.header("X-OpenAM-Username", "other").header("X-OpenAM-Password", PASSWORD).send().await;
    assert_eq!((other.status, &other.json["detail"]["errorCode"]), (401, &json!("124")));
    assert!(alive(&fifth));

    // A session of another realm is ignored.
    server.create_realm("alpha").await;
    let elsewhere = server.authenticate_in("/realms/root/realms/alpha", "").session(&fifth).send().await;
    assert_eq!(types(&elsewhere), ["NameCallback", "PasswordCallback"]);
}

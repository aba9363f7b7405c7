//! Scripts and nodes do not get the credentials of other realms, or of the administrator.

use crate::support::{
    TestServer,
    journeys::{PASSWORD, Plan, named, output, token},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use quorate_app::{identity::sessions::client_based, testing::lookup_session};
use quorate_base::text::percent;
use quorate_raft::{Kind, RealmPath};
use serde_json::json;

/// Stores the tree `Look`: nodes copy parts of the request into the state, and a script displays all of its input.
async fn look(server: &TestServer, version: &str) {
    let source = r#"
        var input = [requestHeaders, requestParameters, typeof requestCookies === "undefined" ? "" : requestCookies];
        ["cookie", "session", "referer", "x", "username", "userGotoParam"]
            .forEach(key => input.push(nodeState.get(key)));
        var text = input.map(String).join(" ");
        if (typeof callbacksBuilder !== "undefined") callbacksBuilder.textOutputCallback(0, text);
        else action = org.forgerock.openam.auth.node.api.Action
            .send(new javax.security.auth.callback.TextOutputCallback(0, text)).build();"#;
    server.script("Look", "AUTHENTICATION_TREE_DECISION_NODE", version, source).await;
    let headers = json!({"Cookie": "cookie", "iPlanetDirectoryPro": "session", "Referer": "referer"});
    let zero = json!({"usernameHeader": "Cookie", "passwordHeader": "Accept-API-Version"});
    let plan: [Plan<'_>; 4] = [
        ("headers", "RequestHeaderNode", json!({"allowedHeaders": headers}), &[("outcome", "query")]),
        ("query", "QueryParameterNode", json!({"allowedQueryParameters": {"x": "x"}}), &[("outcome", "zero")]),
        ("zero", "ZeroPageLoginNode", zero, &[("true", "show"), ("false", "show")]),
        ("show", "ScriptedDecisionNode", json!({"script": "Look", "outcomes": ["true"]}), &[("true", "FAILURE")]),
    ];
    server.tree("Look", &plan).await;
}

/// Returns what the script of [`look`] gets from a request.
async fn seen(server: &TestServer, query: &str, (name, value): (&str, &str)) -> String {
    let request = server.authenticate(&format!("{}&ForceAuth=true&kept=parameter&{query}", named("Look")));
    let step = request.header("X-Kept", "header").header(name, value).send().await;
    let text = output(&step, "message");
    assert!(text.contains("parameter") && text.contains("header"), "{text}");
    text.to_owned()
}

/// Returns the letters and digits of a text, which the c66 substitution does not change.
fn letters(text: &str) -> String {
    text.chars().filter(char::is_ascii_alphanumeric).collect()
}

#[apply(async_test!)]
async fn foreign_session_tokens_are_withheld_wherever_the_request_has_them() {
    let (server, alpha) = (TestServer::for_journeys().await, RealmPath::from("/alpha"));
    let app = &server.app;
    server.create_realm("alpha").await;
    server.store_user_in(&alpha, "alice", json!({})).await;
    let stored = server.session(&alpha, Kind::User, "alice").await;
    let data = lookup_session(app, &stored).expect("a session").session.data.clone();
    let client_based = client_based::seal(app, &data, app.views().now()).expect("keys").expect("fits");
    for (version, token) in [("1.0", &server.admin), ("2.0", &server.admin), ("2.0", &stored), ("2.0", &client_based)] {
        look(&server, version).await;
        let escaped: String = token.bytes().map(|byte| format!("%{byte:02x}")).collect();
        let raw = token.replace('-', "+").replace('_', "/").replace('.', "=");
        let basic = STANDARD.encode(format!("x:{token}"));
        let none = ("X-Other", "1".to_owned());
        for (query, (name, value)) in [
            (String::new(), ("Cookie", format!("theme=dark; iPlanetDirectoryPro={token}"))),
            (String::new(), ("Cookie", format!("iPlanetDirectoryPro=x;iPlanetDirectoryPro=\"{token}\"; theme=dark"))),
            (String::new(), ("Cookie", format!("%69PlanetDirectoryPro={escaped}; theme=dark"))),
            (String::new(), ("Cookie", format!("theme=dark; copy={raw}"))),
            (String::new(), ("IPLANETDIRECTORYPRO", token.clone())),
            (String::new(), ("Authorization", format!("Bearer {token}"))),
            (String::new(), ("Authorization", format!("Basic {basic}"))),
            (String::new(), ("Referer", format!("https://app.example/?sso_{token}_1"))),
            (format!("sessionUpgradeSSOTokenId={token}"), none.clone()),
            (format!("x={}", percent::encode(&escaped)), none.clone()),
            (format!("goto=/am/console%3Fcsrf%3D{token}"), none.clone()),
        ] {
            let text = seen(&server, &query, (name, &value)).await;
            for spelling in [token, &escaped, &basic] {
                assert!(!letters(&text).contains(&letters(spelling)), "{version} {query} {name}: {text}");
            }
            assert_eq!(text.contains("dark"), name == "Cookie", "other cookies stay: {text}");
        }
    }
}

#[apply(async_test!)]
async fn a_session_of_the_realm_and_other_credentials_stay_visible() {
    let server = TestServer::for_journeys().await;
    look(&server, "2.0").await;
    let own = server.login().await;
    let cookie = format!("iPlanetDirectoryPro={own}");
    assert!(seen(&server, "", ("Cookie", &cookie)).await.contains(&own));
    assert!(seen(&server, "", ("Authorization", "Bearer of-an-application")).await.contains("of-an-application"));
    let both = seen(&server, "", ("Cookie", &format!("{cookie}; iPlanetDirectoryPro={}", server.admin))).await;
    assert!(both.contains(&own) && !both.contains(&server.admin), "{both}");
}

#[apply(async_test!)]
async fn cookies_that_continue_a_login_are_withheld() {
    let (server, alpha) = (TestServer::for_journeys().await, RealmPath::from("/alpha"));
    server.create_realm("alpha").await;
    server.store_user_in(&alpha, "alice", json!({})).await;
    let plan: [Plan<'_>; 3] = [
        ("zero", "ZeroPageLoginNode", json!({}), &[("true", "decide")]),
        ("decide", "DataStoreDecisionNode", json!({}), &[("true", "set")]),
        ("set", "SetPersistentCookieNode", json!({"persistentCookieName": "stay"}), &[("outcome", "SUCCESS")]),
    ];
    server.tree_with(&alpha, "Remember", &plan, json!({})).await;
    let request = server.authenticate_in("/realms/root/realms/alpha", &named("Remember"));
    let reply = request.header("X-OpenAM-Username", "alice").header("X-OpenAM-Password", PASSWORD).send().await;
    token(&reply);
    let mut set = reply.headers.get_all("Set-Cookie").filter_map(|line| line.to_str().ok()?.split(';').next());
    let persistent = set.find(|cookie| cookie.starts_with("stay=")).expect("a persistent cookie");
    look(&server, "2.0").await;
    let cookies = format!("{persistent}; waiting=secret; journey-abc=secret; page=secret; theme=dark");
    let text = seen(&server, "", ("Cookie", &cookies)).await;
    assert!(text.contains("dark") && !text.contains("stay") && !text.contains("secret"), "{text}");
}

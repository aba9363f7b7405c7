//! Groups, inheritance, and G3 for an inherited status.

use super::{AGENTS, CLIENTS, set, setup};
use crate::support::{Response, TestServer};
use proptest::prelude::*;
use quorate_app::{identity::caller, testing::lookup_session};
use quorate_raft::{DocumentKey, Kind, LogPosition, RealmPath};
use quorate_tokens::settings::client::Client;
use serde_json::{Value, json};
use std::collections::BTreeSet;

async fn group(server: &TestServer, id: &str, body: Value) -> Response {
    server.admin_send("PUT", &format!("{AGENTS}/groups/OAuth2Client/{id}"), body).await
}

async fn client(server: &TestServer, id: &str, body: Value) -> Response {
    server.admin_send("PUT", &format!("{CLIENTS}/{id}"), body).await
}

fn inherit() -> Value {
    json!({"inherited": true})
}

fn inherited(value: Value) -> Value {
    json!({"inherited": true, "value": value})
}

/// Returns what the OAuth 2.0 endpoints see: scopes, status and generation of the client.
fn effective(server: &TestServer, id: &str) -> (Vec<String>, bool, LogPosition) {
    let key = DocumentKey::new(&RealmPath::from("/alpha"), Kind::OAuth2Client, id);
    let entry = server.app.views().entry(&key).expect("stored");
    let (client, generation) = Client::of(server.app.views(), &key.realm, id, &entry);
    let account_state = caller::account_state(server.app.views(), &key, &entry);
    assert_eq!(
        (client.active, generation),
        (account_state.active, account_state.generation),
        "two readers, one answer"
    );
    (client.scopes.iter().map(ToString::to_string).collect(), account_state.active, generation)
}

#[apply(async_test!)]
async fn a_group_lives_and_dies() {
    let server = setup().await;
    let path = format!("{AGENTS}/groups/OAuth2Client/g");
    assert_eq!(server.admin_get(&path).await.error(), (404, "Not Found"));
    let created = group(&server, "g", json!({"coreOAuth2ClientConfig": {"scopes": ["openid"]}})).await;
    assert_eq!(created.status, 201, "{}", created.text);
    let core = &created.json["coreOAuth2ClientConfig"];
    assert_eq!((&core["scopes"], &core["status"]), (&json!(["openid"]), &json!("Active")), "plain");
    for absent in ["userpassword", "agentgroup", "secretLabelIdentifier"] {
        assert_eq!(core.get(absent), None, "{absent}");
    }
    assert_eq!(created.json["_type"]["_id"], "OAuth2Client");
    let again = server.admin_send("PUT", &path, created.json.clone()).await;
    assert_eq!((again.status, &again.json), (200, &created.json));
    let taken =
        server.admin_send("POST", &format!("{AGENTS}/groups/OAuth2Client?_action=create"), json!({"_id": "g"})).await;
    assert_eq!(taken.error(), (409, "Unable to save config: Service already exists"));
    for (body, message) in [
        (json!({"coreOAuth2ClientConfig": {"userpassword": "group-secret"}}), "Invalid attribute specified."),
        (json!({"coreOAuth2ClientConfig": {"agentgroup": "h"}}), "Invalid attribute specified."),
        (json!({"isAdmin": true}), "Invalid attribute specified."),
        (json!({"coreOAuth2ClientConfig": {"status": "Gone"}}), "Data validation failed for the attribute, Status"),
    ] {
        assert_eq!(group(&server, "h", body).await.error(), (400, message));
    }
    let listed = server.admin_get(&format!("{AGENTS}/groups/OAuth2Client?_queryFilter=true")).await.json;
    assert_eq!((&listed["resultCount"], &listed["result"][0]["_id"]), (&json!(1), &json!("g")));
    let template =
        server.admin_send("POST", &format!("{AGENTS}/groups/OAuth2Client?_action=template"), json!({})).await.json;
    assert_eq!(template["coreOAuth2ClientConfig"].get("agentgroup"), None);
    let issuer = json!({"issuer": "https://idp.example.org"});
    let issuer = server.admin_send("PUT", &format!("{AGENTS}/groups/TrustedJwtIssuer/t"), issuer).await;
    assert_eq!(issuer.error(), (400, "Invalid attribute specified."), "an issuer is one agent's own");
    server.admin_send("PUT", &format!("{AGENTS}/groups/TrustedJwtIssuer/t"), json!({})).await;
    let all = server.admin_send("POST", &format!("{AGENTS}/groups?_action=nextdescendents"), json!({})).await.json;
    let ids: Vec<&str> = all["result"].as_array().into_iter().flatten().filter_map(|g| g["_id"].as_str()).collect();
    assert_eq!(ids, ["g", "t"]);
    let types = server.admin_send("POST", &format!("{AGENTS}/groups?_action=getAllTypes"), json!({})).await.json;
    assert!(types["result"].as_array().is_some_and(|types| types.iter().all(|t| t["_id"] != "2.2_Agent")));
    assert_eq!(server.admin_get(&format!("{AGENTS}/groups/2.2_Agent/x")).await.status, 404);
    let deleted = server.admin("DELETE", &path).send().await;
    assert_eq!((deleted.status, &deleted.json["_id"]), (200, &json!("g")));
    let found = server.admin_get(&format!("{AGENTS}/groups?_queryFilter=_id+eq+'g'")).await.json;
    assert_eq!(found["resultCount"], 0);
}

#[apply(async_test!)]
async fn a_client_takes_what_it_inherits_and_only_that() {
    let server = setup().await;
    let body = json!({"coreOAuth2ClientConfig": {"scopes": ["openid", "profile"], "clientName": ["From the group"]},
        "coreOpenIDClientConfig": {"clientSessionUri": "https://app.example.com/"}});
    group(&server, "g", body).await;
    let body = json!({
        "coreOAuth2ClientConfig": {"agentgroup": "g", "userpassword": "own-secret", "scopes": inherit(),
            "clientName": ["Own"], "redirectionUris": inherited(json!(["https://ignored.example.com/"]))},
        "coreOpenIDClientConfig": {"clientSessionUri": inherit(), "backchannel_logout_uri": inherit()},
    });
    let created = client(&server, "c", body).await;
    assert_eq!(created.status, 201, "{}", created.text);
    let core = &created.json["coreOAuth2ClientConfig"];
    assert_eq!((&core["agentgroup"], &core["scopes"]), (&json!("g"), &inherited(json!(["openid", "profile"]))));
    assert_eq!((&core["clientName"], &core["redirectionUris"]), (&set(json!(["Own"])), &inherited(json!([]))));
    let openid = &created.json["coreOpenIDClientConfig"];
    assert_eq!(openid["clientSessionUri"], inherited(json!("https://app.example.com/")));
    assert_eq!(openid["backchannel_logout_uri"], inherit(), "unset there, unset here");
    let listed = server.admin_get(&format!("{CLIENTS}?_queryFilter=true")).await.json;
    let core = &listed["result"][0]["coreOAuth2ClientConfig"];
    assert_eq!((&core["agentgroup"], &core["scopes"]), (&json!("g"), &json!(["openid", "profile"])), "lists are plain");
    assert_eq!(effective(&server, "c").0, ["openid", "profile"]);

    // A change of the group changes the client at once, including its revision.
    group(
        &server,
        "g",
        json!({"coreOAuth2ClientConfig": {"scopes": ["read"], "redirectionUris": ["https://a.example/"]}}),
    )
    .await;
    let read = server.admin_get(&format!("{CLIENTS}/c")).await;
    assert_ne!(read.json["_rev"], created.json["_rev"]);
    assert_eq!(read.json["coreOAuth2ClientConfig"]["scopes"], inherited(json!(["read"])));
    assert_eq!(effective(&server, "c").0, ["read"]);
    let stale = created.header("ETag").expect("a tag");
    let refused = server.admin("PUT", &format!("{CLIENTS}/c")).header("If-Match", stale).json(json!({})).send().await;
    assert_eq!(refused.status, 412, "who saw the former group saw another client");
    let round = client(&server, "c", read.json.clone()).await;
    assert_eq!((round.status, &round.json), (200, &read.json), "what was read can be written");

    // A group in use cannot be deleted; a missing group cannot be assigned.
    let in_use = server.admin("DELETE", &format!("{AGENTS}/groups/OAuth2Client/g")).send().await;
    assert_eq!(in_use.error(), (409, "The resource is in use by 'c'"));
    let absent = client(&server, "c", json!({"coreOAuth2ClientConfig": {"agentgroup": "nosuch"}})).await;
    assert_eq!(absent.error(), (400, "Data validation failed for the attribute, Group"));
    server.admin_send("PUT", &format!("{AGENTS}/groups/IdentityGatewayAgent/ig"), json!({})).await;
    let other = client(&server, "c", json!({"coreOAuth2ClientConfig": {"agentgroup": "ig"}})).await;
    assert_eq!(other.error(), (400, "Data validation failed for the attribute, Group"), "of another type");

    // With another group, inherited values change.
    group(&server, "h", json!({"coreOAuth2ClientConfig": {"scopes": ["write"]}})).await;
    let moved = json!({"coreOAuth2ClientConfig": {"agentgroup": "h", "scopes": inherit(), "clientName": inherit()}});
    client(&server, "c", moved).await;
    assert_eq!(effective(&server, "c").0, ["write"]);
    assert_eq!(server.admin("DELETE", &format!("{AGENTS}/groups/OAuth2Client/g")).send().await.status, 200);

    // Without a group, the client keeps the last inherited values, unless the request sets others.
    group(&server, "h", json!({"coreOAuth2ClientConfig": {"scopes": ["last"], "clientName": ["Last"]}})).await;
    let left = client(
        &server,
        "c",
        json!({"coreOAuth2ClientConfig": {"agentgroup": null, "scopes": inherit(), "clientName": ["Other"]}}),
    )
    .await;
    let core = &left.json["coreOAuth2ClientConfig"];
    assert_eq!(
        (core.get("agentgroup"), &core["scopes"], &core["clientName"]),
        (None, &set(json!(["last"])), &set(json!(["Other"])))
    );
    assert_eq!(server.admin("DELETE", &format!("{AGENTS}/groups/OAuth2Client/h")).send().await.status, 200);
    assert_eq!(effective(&server, "c").0, ["last"]);
    // Without a group, nothing is inherited.
    let alone = client(
        &server,
        "d",
        json!({"coreOAuth2ClientConfig": {"scopes": inherited(json!(["own"])), "status": inherit()}}),
    )
    .await;
    let core = &alone.json["coreOAuth2ClientConfig"];
    assert_eq!((&core["scopes"], &core["status"]), (&set(json!(["own"])), &set(json!("Active"))));
    let (verifier, _) = super::stored(&server, Kind::OAuth2Client, "c");
    assert_eq!(
        server.app.passwords().verify(verifier["_verifier"].as_str(), "own-secret").await,
        Ok(true),
        "all the while"
    );
}

/// G3 for sessions: the agent of a gateway inherits its status from a group.
#[apply(async_test!)]
async fn a_session_dies_with_the_status_of_the_group() {
    let server = setup().await;
    let group = |status: &'static str| {
        server.admin_send(
            "PUT",
            "/realms/root/realms/alpha/realm-config/agents/groups/IdentityGatewayAgent/g",
            json!({"status": status}),
        )
    };
    group("Active").await;
    let body = json!({"agentgroup": "g", "status": inherit(), "userpassword": "gateway-secret"});
    let created = server.admin_send("PUT", &format!("{AGENTS}/IdentityGatewayAgent/ig"), body).await;
    assert_eq!((created.status, &created.json["agentgroup"]), (201, &json!("g")), "{}", created.text);
    let login = async || {
        let reply = server.sign_in("/realms/root/realms/alpha", "Agent", "ig", "gateway-secret").await;
        reply.json["tokenId"].as_str().map(str::to_owned)
    };
    let alive = |token: &str| lookup_session(&server.app, token).is_some();
    let first = login().await.expect("logs in");
    assert!(alive(&first));
    group("Inactive").await;
    assert!(!alive(&first));
    assert!(login().await.is_none());
    group("Active").await;
    assert!(!alive(&first), "what died stays dead");
    let second = login().await.expect("logs in");
    assert!(alive(&second));
    // Leaving the group and joining an older one does not make old sessions valid again.
    server.admin_send("PUT", &format!("{AGENTS}/IdentityGatewayAgent/ig"), json!({})).await;
    assert!(!alive(&first) && !alive(&second));
    server
        .admin_send(
            "PUT",
            &format!("{AGENTS}/IdentityGatewayAgent/ig"),
            json!({"agentgroup": "g", "status": inherit()}),
        )
        .await;
    assert!(!alive(&first) && !alive(&second));
}

/// Action of an administrator.
#[derive(Clone, Debug)]
enum Step {
    /// Writes the group's status and scopes.
    Group { which: usize, active: bool, scope: u8 },
    /// Writes the client, with or without a group, inheriting status or scopes or not.
    Client { group: Option<usize>, status: bool, scopes: bool, active: bool, scope: u8 },
    /// Deletes the client and creates it again.
    Again,
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        (0..2usize, any::<bool>(), 0..3u8).prop_map(|(which, active, scope)| Step::Group { which, active, scope }),
        (prop::option::of(0..2usize), any::<bool>(), any::<bool>(), any::<bool>(), 0..3u8)
            .prop_map(|(group, status, scopes, active, scope)| Step::Client { group, status, scopes, active, scope }),
        Just(Step::Again),
    ]
}

/// Expected values of a client or group.
#[derive(Clone)]
struct Values {
    active: bool,
    scope: String,
}

impl Values {
    fn body(&self) -> Value {
        json!({"status": if self.active { "Active" } else { "Inactive" }, "scopes": [self.scope]})
    }
}

async fn walk(steps: Vec<Step>) {
    let server = setup().await;
    let mut groups = [Values { active: true, scope: "g0".into() }, Values { active: true, scope: "g1".into() }];
    for (n, values) in groups.iter().enumerate() {
        group(&server, &format!("g{n}"), json!({"coreOAuth2ClientConfig": values.body()})).await;
    }
    let start = Values { active: true, scope: "own".into() };
    client(&server, "c", json!({"coreOAuth2ClientConfig": start.body()})).await;
    // Group, whether the status is inherited, whether the scopes are inherited, own values.
    let mut own = (None::<usize>, false, false, start.clone());
    let mut issued: BTreeSet<LogPosition> = BTreeSet::new();
    let mut dead: BTreeSet<LogPosition> = BTreeSet::new();
    for step in steps {
        match step.clone() {
            Step::Group { which, active, scope } => {
                let values = Values { active, scope: format!("s{scope}") };
                let written =
                    group(&server, &format!("g{which}"), json!({"coreOAuth2ClientConfig": values.body()})).await;
                assert_eq!(written.status, 200, "{}", written.text);
                groups[which] = values;
            }
            Step::Client { group, status, scopes, active, scope } => {
                let values = Values { active, scope: format!("s{scope}") };
                let mut core = values.body();
                if let Some(group) = group {
                    core["agentgroup"] = json!(format!("g{group}"));
                    if status {
                        core["status"] = inherit();
                    }
                    if scopes {
                        core["scopes"] = inherit();
                    }
                }
                let written = client(&server, "c", json!({"coreOAuth2ClientConfig": core})).await;
                assert_eq!(written.status, 200, "{}", written.text);
                own = (group, group.is_some() && status, group.is_some() && scopes, values);
            }
            Step::Again => {
                server.admin("DELETE", &format!("{CLIENTS}/c")).send().await;
                let written = client(&server, "c", json!({"coreOAuth2ClientConfig": start.body()})).await;
                assert_eq!(written.status, 201, "{}", written.text);
                own = (None, false, false, start.clone());
                dead.extend(&issued);
            }
        }
        let (scopes, active, generation) = effective(&server, "c");
        let (group, status, inherits_scopes, values) = &own;
        let from = |inherits: bool| group.filter(|_| inherits).map_or(values, |group| &groups[group]);
        assert_eq!((active, scopes), (from(*status).active, vec![from(*inherits_scopes).scope.clone()]), "{step:?}");
        // Everything issued under a generation is valid exactly while the client is active under this generation.
        for old in &issued {
            if !(active && *old == generation) {
                dead.insert(*old);
            }
        }
        assert!(!(active && dead.contains(&generation)), "{step:?}: what was dead lives again");
        if active {
            issued.insert(generation);
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 24, ..ProptestConfig::default() })]

    /// For any sequence of changes, readers see the expected values, and nothing that was invalidated becomes valid
    /// again.
    #[test]
    fn inheritance_follows_the_model_and_never_runs_backwards(steps in prop::collection::vec(step(), 1..16)) {
        actix_web::rt::System::new().block_on(walk(steps));
    }
}

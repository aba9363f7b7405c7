//! G8: every request that loads all members of a large group waits for a turn, and no other request does.

use crate::support::{
    TestServer,
    oauth2::{SECRET, form},
};
use futures_util::future::join_all;
use quorate_app::{app::put, testing};
use quorate_crest::turns::Place;
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath};
use serde_json::json;
use std::{iter, pin::pin, time::Duration};
use tokio::time::timeout;

/// Long names make a group of so many users large.
const MEMBERS: usize = 600;

/// SCIM's id of the group `all`.
const SCIM_ID: &str = "gYWxs";

/// A realm with the large group `all` and the small group `few`. Queues belong to the process, so each test has its own.
struct Realm {
    server: TestServer,
    path: RealmPath,
    url: String,
    names: Vec<String>,
    scim_token: String,
}

impl Realm {
    async fn new(name: &str) -> Self {
        let server = TestServer::new().await;
        server.create_realm(name).await;
        let path = RealmPath::from(format!("/{name}"));
        let url = format!("/realms/root/realms/{name}");

        let names: Vec<String> = (0..MEMBERS).map(|n| format!("{n:0240}")).collect();
        let user = |name: &String| {
            let key = DocumentKey::new(&path, Kind::User, name);
            put(key, Precondition::Absent, &json!({"username": name}), Vec::new(), false)
        };
        testing::write(&server.app, names.iter().map(user).collect()).await.expect("writes");
        for (group, members) in [("all", &names[..]), ("few", &names[..1])] {
            let created =
                server.admin_send("PUT", &format!("{url}/groups/{group}"), json!({"uniqueMember": members})).await;
            assert_eq!(created.status, 201, "{}", created.text);
        }

        server.client(path.as_str(), "idp", json!({"coreOAuth2ClientConfig": {"scopes": ["quorate:scim"]}})).await;
        let fields = [
            ("grant_type", "client_credentials"),
            ("scope", "quorate:scim"),
            ("client_id", "idp"),
            ("client_secret", SECRET),
        ];
        let issued = server.form_request(&format!("/am/oauth2{url}/access_token"), &fields).send().await;
        let scim_token = issued.json["access_token"].as_str().expect("a token").to_owned();

        Self { server, path, url, names, scim_token }
    }

    /// Returns the status of a GET of REST's `groups` or SCIM's `Groups`.
    async fn status(&self, path: &str, parameters: &[(&str, &str)]) -> u16 {
        let target = format!("{}/{path}?{}", self.url, form(parameters));
        let response = if path.starts_with("Groups") {
            self.server.request("GET", &format!("/am/scim/v2{target}")).bearer(&self.scim_token).send().await
        } else {
            self.server.admin_get(&target).await
        };

        assert_eq!(response.header("Retry-After").is_some(), response.status == 429, "{target}");
        response.status
    }
}

#[apply(async_test!)]
async fn a_full_queue_rejects_exactly_the_reads_of_all_members() {
    let realm = Realm::new("crowded").await;
    let by_scim_id = format!("Groups/{SCIM_ID}");
    let costly: [(&str, &[(&str, &str)]); 9] = [
        ("groups/all", &[]),
        ("groups", &[("_queryFilter", "true")]),
        ("groups", &[("_queryFilter", r#"_id eq "all""#), ("_fields", "uniqueMember")]),
        ("groups", &[("_queryFilter", "uniqueMember pr"), ("_fields", "username")]),
        ("groups", &[("_queryFilter", "true"), ("_sortKeys", "uniqueMember"), ("_fields", "username")]),
        (&by_scim_id, &[]),
        ("Groups", &[]),
        ("Groups", &[("filter", r#"displayName eq "all""#)]),
        ("Groups", &[("filter", "members pr"), ("excludedAttributes", "members")]),
    ];
    let cheap: [(&str, &[(&str, &str)]); 6] = [
        ("groups/few", &[]),
        ("groups", &[("_queryFilter", r#"_id eq "few""#)]),
        ("groups", &[("_queryFilter", "true"), ("_fields", "username")]),
        (&by_scim_id, &[("excludedAttributes", "members")]),
        ("Groups", &[("excludedAttributes", "members")]),
        ("Groups", &[("filter", r#"displayName eq "few""#)]),
    ];

    let places: Vec<Place> = iter::from_fn(|| Place::of_reader(&realm.path).ok()).take(1000).collect();
    for (path, parameters) in costly {
        assert_eq!(realm.status(path, parameters).await, 429, "{path} {parameters:?}");
    }
    for (path, parameters) in cheap {
        assert_eq!(realm.status(path, parameters).await, 200, "{path} {parameters:?}");
    }

    let without_first = json!({"uniqueMember": &realm.names[1..]});
    let written = realm.server.admin_send("PUT", &format!("{}/groups/all", realm.url), without_first).await;
    assert_eq!(written.status, 200, "readers do not prevent the end of a membership");

    drop(places);
    let statuses = join_all(costly.map(|(path, parameters)| realm.status(path, parameters))).await;
    assert_eq!(statuses, [200; 9]);
}

#[apply(async_test!)]
async fn a_write_waits_for_its_turn() {
    let realm = Realm::new("queued").await;
    let path = format!("{}/groups/all", realm.url);

    let turn = Place::of_writer(&realm.path).turn().await;
    let mut write = pin!(realm.server.admin_send("PUT", &path, json!({"description": ["everyone"]})));
    assert!(timeout(Duration::from_millis(300), write.as_mut()).await.is_err());

    drop(turn);
    assert_eq!(write.await.json["members"]["uniqueMember"].as_array().map(Vec::len), Some(MEMBERS));
}

//! While the references to a deleted object are being removed, an API is read and written as if they were gone.

use super::{expect, get, minimal, setup};
use quorate_app::{
    app::{delete, reference_purge},
    testing,
};
use quorate_raft::{
    Command, DocumentKey, Kind, Precondition, RealmPath, documents::WriteDocuments, limits::MAX_STEP_RECORDS,
};
use serde_json::{Value, json};

/// Each API counts as at least five records, so one log entry does not reach the last ones.
const APIS: usize = MAX_STEP_RECORDS / 5 + 5;

/// Returns an API without its revision.
fn content(mut api: Value) -> Value {
    api["_rev"].take();
    api
}

#[apply(async_test!)]
async fn an_unfinished_deletion_is_not_visible() {
    let server = setup().await;
    let team = json!({"prefix": "shop", "members": [{"group": "Warehouse"}]});
    expect(&server, 201, "PUT", "teams/shop", team).await;

    let staying = json!({"client": "orders", "scopes": ["read"]});
    let declaration = minimal(json!({
        "access": [staying, {"client": "web", "user": "*", "scopes": ["read"]}],
        "introspectors": ["web"],
        "owners": [{"team": "shop"}],
    }));
    for name in (0..APIS).map(|n| format!("api{n}")).chain(["x", "y", "z"].map(String::from)) {
        expect(&server, 201, "PUT", &format!("apis/{name}"), declaration.clone()).await;
    }

    // Unlike a request, this takes no further steps.
    let alpha = RealmPath::from("/alpha");
    let deleted = [DocumentKey::new(&alpha, Kind::OAuth2Client, "web"), DocumentKey::new(&alpha, Kind::Team, "shop")];
    let writes = deleted.iter().map(|key| delete(key.clone(), Precondition::Present)).collect();
    testing::propose(&server.app, Command::WriteDocuments(WriteDocuments(writes))).await.expect("decides");
    assert_eq!(reference_purge::unfinished(server.app.views()).len(), 2);

    let meanwhile = get(&server, "apis/z").await;
    assert_eq!(meanwhile["access"], json!([staying]));
    let listed = get(&server, "apis?_queryFilter=true").await["result"].to_string();
    assert!(!listed.contains("web") && !listed.contains("shop"), "{listed}");

    expect(&server, 200, "PUT", "apis/x", get(&server, "apis/x").await).await;
    expect(&server, 200, "PUT", "apis/y", minimal(json!({"access": [staying]}))).await;

    for key in &deleted {
        reference_purge::advance(&server.app, key, None).await.expect("decides");
    }
    assert_eq!(content(get(&server, "apis/z").await), content(meanwhile));
}

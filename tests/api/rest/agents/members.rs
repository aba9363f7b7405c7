//! Queries of agents by their fields.

use super::{AGENTS, CLIENTS, consumer, setup};
use serde_json::json;

#[apply(async_test!)]
async fn filters_see_own_and_inherited_fields() {
    let server = setup().await;
    let group = json!({"coreOAuth2ClientConfig": {"clientName": ["of the group"], "status": "Inactive"}});
    assert_eq!(server.admin_send("PUT", &format!("{AGENTS}/groups/OAuth2Client/g"), group).await.status, 201);
    let heir = json!({"coreOAuth2ClientConfig": {"agentgroup": "g", "clientName": {"inherited": true},
        "scopes": ["own"]}});
    for (id, body) in [("consumer", consumer()), ("heir", heir), ("bare", json!({})), ("of-OAuth2Client", json!({}))] {
        let created = server.admin_send("PUT", &format!("{CLIENTS}/{id}"), body).await;
        assert_eq!(created.status, 201, "{id}: {}", created.text);
    }
    for (filter, found) in [
        ("coreOAuth2ClientConfig%2FclientName+eq+'of+the+group'", "heir"),
        ("coreOAuth2ClientConfig%2Fscopes+co+'READ'", "consumer"),
        ("advancedOAuth2ClientConfig%2FisConsentImplied+eq+true", "consumer"),
        ("!(coreOAuth2ClientConfig%2Fagentgroup+eq+'g')+and+_id+co+'e'", "bare consumer of-OAuth2Client"),
    ] {
        let listed = server.admin_get(&format!("{CLIENTS}?_queryFilter={filter}")).await.json;
        let ids: Vec<&str> =
            listed["result"].as_array().into_iter().flatten().filter_map(|i| i["_id"].as_str()).collect();
        assert_eq!(ids.join(" "), found, "{filter}: {listed}");
    }
}

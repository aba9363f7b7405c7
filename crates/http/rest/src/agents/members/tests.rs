//! Queries compute single fields of an agent. They must equal the fields of the complete agent.

use super::OfType;
use crate::agents::TYPES;
use actix_web::{
    App,
    test::{TestRequest, call_service, init_service},
    web,
};
use quorate_app::{state::principal::ADMINISTRATOR_ID, testing};
use quorate_crest::scan::Rows;
use quorate_raft::{Kind, RealmPath};
use serde_json::{Value, json};
use std::collections::BTreeSet;

fn set(value: Value) -> Value {
    json!({"inherited": false, "value": value})
}

/// A client as administrators typically send it: some values wrapped, some not.
fn consumer() -> Value {
    json!({
        "coreOAuth2ClientConfig": {
            "userpassword": "consumer-secret",
            "clientType": set(json!("Confidential")),
            "redirectionUris": set(json!(["https://app.example.com/cb"])),
            "scopes": ["read|en|Read"],
        },
        "advancedOAuth2ClientConfig": {
            "grantTypes": set(json!(["client_credentials", "authorization_code"])),
            "isConsentImplied": "true",
        },
        "overrideOAuth2ClientConfig": {
            "providerOverridesEnabled": true,
            "validateScopePluginType": "POLICY",
            "accessTokenModificationPluginType": "POLICY",
        },
    })
}

#[actix_web::test]
async fn a_single_field_equals_that_of_the_complete_agent() {
    let ((app, _), root) = (testing::app().await, RealmPath::root());
    let admin = testing::session(&app, &root, Kind::User, ADMINISTRATOR_ID).await;
    let routes = web::scope("/am/json").configure(crate::configure);
    let service = init_service(App::new().app_data(web::Data::new(app.clone())).service(routes)).await;
    let create = async |path: &str, body: Value| {
        let request = TestRequest::put()
            .uri(&format!("/am/json/realm-config/agents/{path}"))
            .insert_header(("Accept-API-Version", "protocol=2.1"))
            .insert_header(("iPlanetDirectoryPro", admin.as_str()));
        assert_eq!(call_service(&service, request.set_json(body).to_request()).await.status(), 201, "{path}");
    };
    let group = json!({"coreOAuth2ClientConfig": {"clientName": ["of the group"], "status": "Inactive"}});
    create("groups/OAuth2Client/g", group).await;
    let heir = json!({"coreOAuth2ClientConfig": {"agentgroup": "g", "clientName": {"inherited": true},
        "scopes": ["own"]}});
    for (id, body) in [("consumer", consumer()), ("heir", heir), ("bare", json!({}))] {
        create(&format!("OAuth2Client/{id}"), body).await;
    }
    for agent_type in TYPES {
        let notes = match agent_type.id {
            "WebAgent" => json!({"miscWebAgentConfig": {"notes": "x"}}),
            "SharedAgent" => json!({"notes": "x"}),
            "SoftwarePublisher" | "TrustedJwtIssuer" => json!({"issuer": "https://issuer.example/"}),
            _ => json!({}),
        };
        create(&format!("{0}/of-{0}", agent_type.id), notes).await;
    }
    let mut seen = BTreeSet::new();
    for agent_type in TYPES {
        let of_type = OfType {
            limit: None,
            agent_type,
            views: app.views().clone(),
            realm: root.clone(),
            scripts: Default::default(),
        };
        let rows = app.rows(&root, agent_type.kind);
        let all: Vec<_> = rows.iter().collect();
        for row in all.iter().filter(|row| of_type.has(row)) {
            let item = of_type.item(row);
            let alone = |member: &str| of_type.member(row, member).map(|value| value.into_owned());
            assert_eq!(alone("_id"), Some(Value::from(&*item.id)));
            assert_eq!(alone("_rev"), item.revision.clone().map(Value::from), "{}", row.id);
            for (member, value) in &item.content {
                assert_eq!(alone(member).as_ref(), Some(value), "{} of {}", member, row.id);
            }
            for hidden in ["_verifier", "_inherited", "nosuch", "", "userpassword"] {
                assert_eq!(alone(hidden), item.content.get(hidden).cloned(), "{hidden} of {}", row.id);
            }
            seen.insert(item.id);
        }
        for row in all.iter().filter(|row| !of_type.has(row)) {
            assert_eq!(of_type.member(row, "_type"), None, "{} is no {}", row.id, agent_type.id);
        }
    }
    assert_eq!(seen.len(), TYPES.len() + 3, "{seen:?}");
}

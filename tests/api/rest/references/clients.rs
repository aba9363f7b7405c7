//! Clients that are created under the name of a deleted client or user.

use super::{
    policies::{claim, policy},
    *,
};
use crate::support::oauth2::ALPHA;

impl Realm {
    async fn subject_of(&self, client: &str) -> Value {
        let token = self.server.token(client, "read").await;
        self.server.introspect(client, &token).await["sub"].take()
    }

    /// Returns the scope that a client gets for itself at the API `stock`.
    async fn own_scope(&self, client: &str) -> Value {
        let scope = "api://stock/read api://stock/write";
        let form =
            [("grant_type", "client_credentials"), ("scope", scope), ("client_id", client), ("client_secret", SECRET)];
        self.server.post_endpoint("access_token", &form).await.json["scope"].take()
    }
}

#[apply(async_test!)]
async fn no_user_or_client_gets_the_subject_of_another_one() {
    let realm = Realm::new().await;
    let path = format!("{CLIENTS}/Batch");

    for expected in ["Batch", "Batch~~2"] {
        realm.put_client("Batch", json!({})).await;
        realm.put_client("Batch", json!({"advancedOAuth2ClientConfig": {"name": ["Changed"]}})).await;
        assert_eq!(realm.subject_of("Batch").await, expected);
        realm.delete(&path).await;
    }

    realm.server.create_user("/alpha", "batch").await;
    assert_eq!(realm.server.admin_send("PUT", &format!("/alpha/{path}"), client(&json!({}))).await.status, 409);
    realm.delete("users/batch").await;

    realm.put_client("Batch", json!({})).await;
    assert_eq!(realm.subject_of("Batch").await, "Batch~~4");
}

#[apply(async_test!)]
async fn a_later_client_gets_only_the_policies_and_rules_that_are_written_for_it() {
    for name in ["sub", "client"] {
        let realm = Realm::new().await;
        realm.send("PUT", "apis/stock", json!({"scopes": ["read", "write"]})).await;
        realm.send("PUT", "policies/earlier", policy("write", &claim(name, "web"))).await;
        assert_eq!(realm.own_scope("web").await, "write");

        realm.delete(&format!("{CLIENTS}/web")).await;
        realm.put_client("web", json!({})).await;
        assert_eq!(realm.own_scope("web").await, Value::Null);
        assert!(realm.finding().await.contains("policy earlier (web)"));

        let api = json!({"scopes": ["read", "write"], "access": [{"client": "web", "scopes": ["read"]}]});
        realm.send("PUT", "apis/stock", api).await;
        assert_eq!(realm.own_scope("web").await, "read");

        let token = realm.server.token("web", "api://stock/read").await;
        assert_eq!(realm.server.introspect("web", &token).await["sub"], "web~~2");
        let check = realm.server.get(&format!("{ALPHA}/apis/stock/forward-auth")).bearer(&token).send().await;
        assert_eq!((check.header("X-Auth-Subject"), check.header("X-Auth-Client")), (Some("web~~2"), Some("web")));

        realm.send("PUT", "policies/later", policy("write", &claim(name, "web"))).await;
        assert_eq!(realm.own_scope("web").await, "read write");
    }
}

#[apply(async_test!)]
async fn a_team_reuses_only_the_names_of_its_own_clients() {
    let realm = Realm::new().await;
    realm.group("hr", &realm.user("hana").await).await;
    realm.send("PUT", "teams/hr", json!({"prefix": "hr-", "members": [{"group": "hr"}]})).await;
    let hana = realm.server.alpha_session("hana").await;
    let create = async |id: &str| {
        let body = json!({"coreOAuth2ClientConfig": {"userpassword": SECRET}});
        realm.server.rest("PUT", &format!("/alpha/{CLIENTS}/{id}")).session(&hana).json(body).send().await
    };

    realm.put_client("hr-payroll", json!({})).await;
    realm.delete(&format!("{CLIENTS}/hr-payroll")).await;
    for id in ["hr-payroll", "hr-Payroll"] {
        let response = create(id).await;
        assert!(response.status == 403 && response.text.contains("did not own"), "{}", response.text);
    }

    for _ in 0..2 {
        succeeds(create("hr-App").await);
        succeeds(realm.server.rest("DELETE", &format!("/alpha/{CLIENTS}/hr-App")).session(&hana).send().await);
    }

    succeeds(create("hr-App").await);
    realm.delete(&format!("{CLIENTS}/hr-App")).await;
    let response = create("hr-App").await;
    assert!(response.status == 403 && response.text.contains("an administrator deleted"), "{}", response.text);
}

//! SCIM does not take a self-registered account for the employee with its name.

use super::*;

async fn scim(realm: &Realm, method: &str, path: &str, body: Value) -> Response {
    let token = realm.token("entra", "quorate:scim").await;
    let request = realm.request(method, &format!("/am/scim/v2/realms/root/realms/alpha/{path}"));
    request.bearer(&token).json(body).send().await
}

async fn count(realm: &Realm, filter: &str) -> Value {
    scim(realm, "GET", &format!("Users?{}", form(&[("filter", filter)])), json!({})).await.json["totalResults"].take()
}

fn stored(realm: &Realm) -> Value {
    realm.app.document(&"/alpha".into(), quorate_raft::Kind::User, "treasurer").expect("a user").json().clone()
}

#[apply(async_test!)]
async fn scim_adopts_a_self_registered_account_only_if_an_administrator_allows_it() {
    const PATH: &str = "Users/udHJlYXN1cmVy";

    for is_of_earlier_release in [false, true] {
        let realm = Realm::new().await;
        realm.client("/alpha", "entra", json!({"coreOAuth2ClientConfig": {"scopes": ["quorate:scim"]}})).await;
        realm.confirm(realm.start_registration("treasurer", "thief@example.com").await.expect("a mail")).await;
        if is_of_earlier_release {
            let mut user = stored(&realm);
            user.as_object_mut().expect("an object").remove("_managedBy").expect("the manager");
            realm.write("/alpha", quorate_raft::Kind::User, "treasurer", user).await;
        }

        let employee = json!({"userName": "treasurer", "externalId": "1", "emails": [{"value": "t@example.com"}]});
        assert_eq!(count(&realm, r#"userName eq "treasurer""#).await, 0);
        assert_eq!(count(&realm, r#"emails co "thief""#).await, 0);
        for (method, path) in [("POST", "Users"), ("PUT", PATH)] {
            let response = scim(&realm, method, path, employee.clone()).await;
            assert!(response.status == 409 && response.text.contains("scimAdoption"), "{}", response.text);
        }

        // Neither a deactivation nor the activation after it adopts the account.
        let leaver = merged(employee.clone(), &json!({"active": false}));
        assert_eq!(scim(&realm, "PUT", PATH, leaver).await.json["active"], false);
        let activation = json!({"Operations": [{"op": "replace", "path": "active", "value": true}]});
        assert_eq!(scim(&realm, "PATCH", PATH, activation).await.json["active"], true);
        assert_eq!(scim(&realm, "PUT", PATH, employee.clone()).await.status, 409);
        assert_eq!(stored(&realm)["mail"], json!(["thief@example.com"]));

        realm.set("users/treasurer", json!({"scimAdoption": "allow"})).await;
        assert_eq!(count(&realm, r#"userName eq "treasurer""#).await, 1);
        assert_eq!(scim(&realm, "PUT", PATH, employee).await.status, 200);
        assert_eq!(count(&realm, r#"externalId eq "1""#).await, 1);
    }
}

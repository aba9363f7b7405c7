//! Earlier versions, which may still have the name of a leaver (G17).

use super::{files::places, *};

#[apply(async_test!)]
async fn reverting_gives_a_new_group_nothing_by_the_name_of_a_deleted_one() {
    let realm = Realm::new().await;
    let staff = realm.group("staff", &realm.user("ada").await).await;
    realm.group("others", &realm.user("bob").await).await;

    let has_history = |(path, _): &(String, Value)| !path.contains("groups/");
    for (path, body) in [places("staff"), places("others")].concat().into_iter().filter(has_history) {
        realm.send("PUT", &path, body).await;
    }

    realm.scim("DELETE", &format!("Groups/{staff}"), json!({})).await;
    realm.group("staff", &realm.user("eve").await).await;

    for (path, _) in places("staff").into_iter().filter(has_history) {
        let history = realm.send("POST", &format!("{path}?_action=history"), json!({})).await;
        let revert = format!("/alpha/{path}?reusedNames=reject");
        let response = realm.server.admin_send("PUT", &revert, history["result"][0]["content"].clone()).await;

        assert_eq!(response.json["detail"]["reusedNames"], json!([{"group": "staff~~2"}]), "{path}: {}", response.text);
    }
}

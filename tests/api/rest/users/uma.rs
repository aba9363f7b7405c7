//! Access to the endpoints. Their content is tested together with the protocol, in `oauth2/tests/uma`.

use crate::support::rest::Rig;
use quorate_raft::{Kind, RealmPath};
use serde_json::json;

#[actix_web::test]
async fn the_endpoints_need_the_service_and_the_user_or_an_administrator() {
    let rig = Rig::new().await;
    rig.user("", "mira").await;
    rig.user("", "tomas").await;
    let other = rig.session(&RealmPath::root(), Kind::User, "tomas").await;
    let paths = [
        "oauth2/resources/sets",
        "oauth2/resources/labels",
        "uma/policies",
        "policies",
        "uma/pendingrequests",
        "uma/auditHistory",
    ];
    let paths = paths.map(|path| format!("/users/mira/{path}?_queryFilter=true"));
    for path in &paths {
        assert_eq!(rig.get(path).await.error(), (404, "UMA is not supported in this realm"), "{path}");
    }
    let service = rig.send("PUT", "/realm-config/services/uma", json!({})).await.json;
    assert_eq!(service["generalSettings"]["permissionTicketLifetime"], 120);
    for path in &paths {
        assert_eq!(rig.get(path).await.json["result"], json!([]), "{path}");
        assert_eq!(rig.ask("GET", path).go().await.status, 401, "{path}");
        assert_eq!(rig.ask("GET", path).session(&other).go().await.error(), (403, "User, tomas, not authorized."));
    }
    for (method, path) in
        [("PUT", "uma/policies/r"), ("PUT", "policies/p"), ("POST", "uma/pendingrequests?_action=approveAll")]
    {
        assert_eq!(rig.send(method, &format!("/users/mira/{path}"), json!({})).await.status, 403, "{path}");
    }
}

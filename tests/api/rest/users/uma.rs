//! Access to the endpoints. Their content is tested together with the protocol, in `oauth2/tests/uma`.

use crate::support::TestServer;
use quorate_raft::{Kind, RealmPath};
use serde_json::json;

#[apply(async_test!)]
async fn the_endpoints_need_the_service_and_the_user_or_an_administrator() {
    let server = TestServer::new().await;
    server.create_user("", "mira").await;
    server.create_user("", "tomas").await;
    let other = server.session(&RealmPath::root(), Kind::User, "tomas").await;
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
        assert_eq!(server.admin_get(path).await.error(), (404, "UMA is not supported in this realm"), "{path}");
    }
    let service = server.admin_send("PUT", "/realm-config/services/uma", json!({})).await.json;
    assert_eq!(service["generalSettings"]["permissionTicketLifetime"], 120);
    for path in &paths {
        assert_eq!(server.admin_get(path).await.json["result"], json!([]), "{path}");
        assert_eq!(server.rest("GET", path).send().await.status, 401, "{path}");
        assert_eq!(
            server.rest("GET", path).session(&other).send().await.error(),
            (403, "User, tomas, not authorized.")
        );
    }
    for (method, path) in
        [("PUT", "uma/policies/r"), ("PUT", "policies/p"), ("POST", "uma/pendingrequests?_action=approveAll")]
    {
        assert_eq!(server.admin_send(method, &format!("/users/mira/{path}"), json!({})).await.status, 403, "{path}");
    }
}

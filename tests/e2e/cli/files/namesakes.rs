//! Files that still name a user or group that has left (G17).

use super::{Described, client, has, policy};
use reqwest::Method;
use serde_json::json;
use std::path::Path;

const STOCK: &str = "clients:
  orders: {secret: \"&{secret:shared}\"}
apis:
  stock:
    scopes: [read]
    access:
      - {client: orders, user: sam, scopes: [read]}
      - {client: orders, scopes: [read]}
";

async fn create_sam(it: &Described) {
    it.send(Method::PUT, "users/sam", json!({"userpassword": null})).await;
}

async fn replace_sam(it: &Described) {
    it.send(Method::DELETE, "users/sam", json!({})).await;
    create_sam(it).await;
}

#[actix_web::test]
async fn an_unchanged_file_gives_a_namesake_no_rule() {
    let it = Described::in_realm().await;
    create_sam(&it).await;
    let file = it.save("stock.yaml", STOCK);
    it.run(&["apply"], 0);

    replace_sam(&it).await;
    for command in ["plan", "apply", "import"] {
        has(&it.run(&[command], 1), &["Another user has had the name `sam`", "write `sam~~2`"]);
    }
    assert_eq!(it.read("/json/apis/stock").await.1["access"], json!([{"client": "orders", "scopes": ["read"]}]));

    it.save("stock.yaml", STOCK.replace("sam", "sam~~2"));
    it.run(&["apply", "--strict"], 0);
    it.is_clean(&file);

    // Once the rule is stored, the file needs no id, and so fits other clusters again.
    it.save("stock.yaml", format!("{STOCK}    description: Stock\n"));
    it.run(&["apply", "--strict"], 0);
}

#[actix_web::test]
async fn an_export_without_users_gives_a_namesake_no_policy_and_no_group() {
    let it = Described::new().await;
    create_sam(&it).await;
    let mut for_sam = policy("reports", "iPlanetAMWebAgentService");
    for_sam["subject"] = json!({"type": "Identity", "subjectValues": ["id=sam,ou=user,ou=am-config"]});
    let admins = json!({"username": "admins", "members": {"uniqueMember": ["sam"]}});
    it.write("all.json", &json!({"policy": {"reports": for_sam}, "userGroup": {"admins": admins}}));
    it.run(&["apply"], 0);

    replace_sam(&it).await;
    let told = it.run(&["apply"], 1);

    assert_eq!(told.matches("write `sam~~2`").count(), 2, "{told}");
}

#[actix_web::test]
async fn files_mean_the_group_that_they_create_again() {
    let it = Described::in_realm().await;
    let mut export = client("portal", &["api"]);
    export["application"]["portal"]["coreOpenIDClientConfig"] = json!({"allowedGroups": ["staff"]});
    export["userGroup"] = json!({"staff": {"username": "staff"}, "all": {"username": "all", "subgroups": ["staff"]}});
    it.write("all.json", &export);
    it.run(&["apply"], 0);

    it.send(Method::DELETE, "groups/staff", json!({})).await;
    it.run(&["apply"], 0);

    let (_, portal) = it.read("/json/realm-config/agents/OAuth2Client/portal").await;
    assert_eq!(portal["coreOpenIDClientConfig"]["allowedGroups"]["value"], json!(["staff"]));
    has(&it.run(&["apply"], 0), &["needs no change"]);
}

#[actix_web::test]
async fn a_withdrawal_gets_through_while_the_file_names_a_leaver() {
    let it = Described::in_realm().await;
    create_sam(&it).await;
    it.save("stock.yaml", STOCK);
    it.run(&["apply"], 0);
    it.send(Method::DELETE, "users/sam", json!({})).await;

    it.save("stock.yaml", STOCK.replace("      - {client: orders, scopes: [read]}\n", ""));
    has(&it.run(&["apply"], 1), &["the realm has no user `sam`", "still in force: `quorate api withdraw`"]);
    has(&it.run(&["drift"], 1), &[r#"server access[0]: {"client":"orders","scopes":["read"]}"#]);

    let stock = Path::new("stock");
    it.run_on(stock, &["api", "withdraw"], 2);
    has(&it.run_on(stock, &["api", "withdraw", "--client", "orders", "--for", "ada"], 1), &["no rule matches"]);
    assert_eq!(it.granted().await, "read");

    has(&it.run_on(stock, &["api", "withdraw", "--client", "orders"], 0), &["Removed rules", "orders"]);
    assert_eq!(it.granted().await, "invalid_scope");
}

#[actix_web::test]
async fn a_declared_leaver_gives_a_namesake_no_password_and_no_privilege() {
    let it = Described::in_realm().await;
    let declare = |user: &str, group: &str| {
        let user = json!({user: {"username": user, "userpassword": "&{secret:shared}"}});
        let group = json!({group: {"username": group, "privileges": {"RealmAdmin": true}}});
        it.write("all.json", &json!({"user": user, "userGroup": group}));
    };
    declare("sam", "admins");
    it.run(&["apply"], 0);

    replace_sam(&it).await;
    it.send(Method::DELETE, "groups/admins", json!({})).await;
    it.send(Method::PUT, "groups/admins", json!({})).await;
    for command in ["apply", "import"] {
        has(&it.run(&[command], 1), &["name it sam~~2", "name it admins~~2"]);
    }
    assert_eq!(it.read("/json/groups/admins").await.1["privileges"]["RealmAdmin"], false);

    declare("sam~~2", "admins~~2");
    it.run(&["apply"], 0);
    assert_eq!(it.read("/json/groups/admins").await.1["privileges"]["RealmAdmin"], true);

    declare("sam", "admins");
    has(&it.run(&["apply"], 0), &["needs no change"]);
}

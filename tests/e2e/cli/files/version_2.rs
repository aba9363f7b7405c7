//! Files with `version: 2`, and what files without a version do in the same situations.

mod absent_names;
mod confirmation;
mod convergence;
mod holds;

use super::{CORE, Described, has, owners::with_team};
use crate::{cli::import::text, harness::http_client};
use reqwest::Method;
use serde_json::{Value, json};
use std::path::Path;

const CLIENTS: &str = "realm-config/agents/OAuth2Client";

/// A binding that the team `hr` may write.
const WORKLOADS: &str = "workloads: [{issuer: ci, claims: {project: '7'}}]";

impl Described {
    fn unversioned(&self, args: &[&str], content: &str, status: i32) -> String {
        self.run_on(&self.save("own.yaml", content), args, status)
    }

    fn version_2(&self, args: &[&str], content: &str, status: i32) -> String {
        self.unversioned(args, &format!("version: 2\n{content}"), status)
    }

    async fn client(&self, id: &str) -> Value {
        self.object(&format!("{CLIENTS}/{id}")).await
    }

    async fn edit(&self, path: &str, change: impl FnOnce(&mut Value)) {
        let mut object = self.object(path).await;
        change(&mut object);
        self.put(path, object).await;
    }

    async fn rotate(&self, id: &str, secret: &str, overlap: u64) {
        let rotation = json!({"secret": secret, "keepFormerSeconds": overlap});
        self.send(Method::POST, &format!("{CLIENTS}/{id}/secret?_action=rotate"), rotation).await;
    }

    async fn authenticates(&self, id: &str, secret: &str) -> bool {
        let request = http_client().post(self.cluster.url(0, &self.path("/oauth2/introspect")));
        let response = request.basic_auth(id, Some(secret)).form(&[("token", "unknown")]).send().await;

        let status = response.expect("a response").status().as_u16();
        assert!([200, 400, 401].contains(&status), "{status}");
        status == 200
    }
}

#[actix_web::test]
async fn null_removes_a_secret_and_its_predecessor_in_every_file() {
    let it = Described::in_realm().await;
    it.unversioned(&["import"], "clients: {app: {secret: 'none'}}", 0);
    it.rotate("app", "second-one", 3600).await;
    assert!(it.authenticates("app", "none").await);

    let mistakes = "clients:\n a: {secret: None}\n b: {secret: false}\n c: {secret: off}\n d: {secret: }";
    let errors =
        ["line 2: OAuth2Client a: secret: a word", "b: secret: a word", "c: secret: a word", "d: secret: must be"];
    has(&it.unversioned(&["apply"], mistakes, 1), &errors);

    has(&it.unversioned(&["import", "--strict"], "clients: {app: {secret: null}}", 0), &["1 updated"]);
    assert!(!it.authenticates("app", "none").await && !it.authenticates("app", "second-one").await);
    has(&it.version_2(&["import", "--strict"], "clients: {app: {secret: null}}", 0), &["1 unchanged"]);
}

#[actix_web::test]
async fn a_credential_that_leaves_the_file_ends_or_is_an_error() {
    let it = with_team(Described::in_realm().await);
    let file = |fields: &str| format!("clients: {{hr-app: {{{fields}}}}}");
    let privileges = "scopes: [payroll], origins: ['https://other.example.com']";
    it.version_2(
        &["apply"],
        &file(&format!("secret: first-one, owners: [{{team: hr}}], {privileges}, {WORKLOADS}")),
        0,
    );

    let notices = ["secret: is not in the file", "workloads: is not in", "scopes: is not in", "`version: 2`"];
    has(&it.unversioned(&["apply", "--strict"], &file(""), 0), &notices);

    for command in ["apply", "import"] {
        has(
            &it.version_2(&[command], &file(""), 1),
            &["line 2: secret: omitting", "scopes: omitting", "origins: omitting"],
        );
    }

    let kept = file("secret: {keep: true}, scopes: {keep: true}, origins: []");
    has(&it.version_2(&["drift"], &kept, 3), &["workloads"]);
    it.version_2(&["apply", "--strict"], &kept, 0);

    let client = it.client("hr-app").await;
    assert_eq!(client["workloads"], Value::Null);
    assert_eq!(client["owners"], json!([{"team": "hr"}]));
    assert_eq!(client[CORE]["scopes"]["value"], json!(["payroll"]));
    assert!(it.authenticates("hr-app", "first-one").await);
}

#[actix_web::test]
async fn an_omission_removes_no_members_no_bearer_token_and_no_inheritance() {
    let it = with_team(Described::in_realm().await);
    it.put("workload-issuers/k8s", json!({"issuer": "https://127.0.0.1:2", "bearerToken": "of-the-cluster"})).await;
    it.put("realm-config/agents/groups/OAuth2Client/apps", json!({CORE: {"scopes": ["payroll"]}})).await;
    it.put(&format!("{CLIENTS}/heir"), json!({CORE: {"agentgroup": "apps", "scopes": {"inherited": true}}})).await;
    let file = |group: &str, issuer: &str| {
        format!(
            "clients: {{heir: }}\ngroups: {{hr: {{{group}}}}}\nworkloadIssuers: {{k8s: {{issuer: 'https://127.0.0.1:2', {issuer}}}}}"
        )
    };

    has(&it.version_2(&["apply"], &file("", ""), 1), &["line 3: members: omitting", "line 4: bearerToken: omitting"]);
    it.version_2(&["apply", "--strict"], &file("members: {keep: true}", "hasBearerToken: true"), 0);

    assert!(it.object("groups/hr").await.to_string().contains("hana"));
    assert_eq!(it.object("workload-issuers/k8s").await["hasBearerToken"], true);
    assert_eq!(it.client("heir").await[CORE]["scopes"], json!({"inherited": true, "value": ["payroll"]}));
    has(&it.run_on(Path::new("heir"), &["get", "-o", "yaml", "client"], 0), &["scopes: {keep: true}"]);
}

#[actix_web::test]
async fn mistakes_in_the_version_name_their_line() {
    let it = Described::in_realm().await;
    it.save("a.yaml", "version: 3\nclients:");
    it.save("b.yaml", "clients: {b: {secret: {keep: true}}}");
    it.save("c.yaml", "version: 2\nclients: {c: {scopes: {keep: false}}}");
    it.save("d.yaml", "version: 2\nclients: {d: {scopes: {keep: true}}}\n---\nversion: 2\nclients: {d: }");

    let errors = [
        "a.yaml: line 1: version: must be 2",
        "`keep` needs `version: 2`",
        "exactly {keep: true}",
        "d is already declared",
    ];
    has(&it.run(&["apply"], 1), &errors);
    has(&it.version_2(&["apply"], "clients:\n---\napis:", 1), &["line 4: version: is missing"]);
}

#[actix_web::test]
async fn only_version_2_rejects_another_realm_and_has_strict_paths() {
    let staging = Described::in_realm().await;
    let production = staging.sibling().await;
    let api = "apis: {hr-staff: {scopes: [read]}}";
    let file = format!("realm: {}\n{api}", production.realm.as_ref().expect("a realm"));

    has(&staging.version_2(&["apply"], &file, 1), &["line 2: realm: the file changes"]);
    assert_eq!(production.object("apis/hr-staff").await, Value::Null);
    has(&staging.unversioned(&["apply", "--strict"], &file, 0), &["notice:", "but --realm is", "create 1"]);
    assert_eq!(production.object("apis/hr-staff").await["strictPaths"], Value::Null);

    staging.version_2(&["apply"], api, 0);
    assert_eq!(staging.object("apis/hr-staff").await["strictPaths"], true);
}

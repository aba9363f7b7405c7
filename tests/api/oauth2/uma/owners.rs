//! Requests of owners and administrators, and their effect on RPTs.

use super::*;
use futures_util::future::join_all;
use quorate_outbound::mail::mock_smtp::MockSmtpServer;

fn id(item: &Value) -> &str {
    item["_id"].as_str().expect("an id")
}

#[apply(async_test!)]
async fn g3_no_rpt_regains_what_it_has_lost() {
    let clinic = Clinic::new().await;
    assert_eq!(clinic.share("mira", "Tomas", &["read", "note"]).await, 201);
    let (rpt, own) = (clinic.rpt("tomas").await, clinic.rpt("mira").await);
    for (shared, left) in [
        (&["read", "note", "print"][..], "note read"),
        (&["read"], "read"),
        (&["read", "note"], "read"),
        (&[], ""),
        (&["read"], ""),
    ] {
        assert_eq!(clinic.share("mira", "tomas", shared).await, 200);
        assert_eq!(clinic.opens(&rpt).await, left, "{shared:?}");
    }
    for (method, path) in
        [("DELETE", &*format!("uma/policies/{}", clinic.id)), ("POST", "oauth2/resources/sets?_action=revokeAll")]
    {
        let rpt = clinic.rpt("tomas").await;
        assert_eq!(clinic.rest("mira", method, path, json!({})).await.status, 200);
        assert_eq!(clinic.share("mira", "tomas", &["read"]).await, 201);
        assert_eq!(clinic.opens(&rpt).await, "");
    }
    let rpt = clinic.rpt("tomas").await;
    for scopes in [&["note"][..], &["note", "read"]] {
        clinic.protect("PUT", &format!("resource_set/{}", clinic.id), knee(scopes)).await;
        assert_eq!([clinic.opens(&rpt).await, clinic.opens(&own).await], ["", "note"]);
    }
    clinic.share("mira", "tomas", &["read"]).await;
    let rpt = clinic.rpt("tomas").await;
    clinic.rest("admin", "DELETE", "/realm-config/services/uma", json!({})).await;
    clinic.set(json!({})).await;
    assert_eq!(clinic.opens(&rpt).await, "");
}

#[apply(async_test!)]
async fn a_share_that_was_passed_on_needs_its_chain() {
    let clinic = Clinic::new().await;
    assert_eq!(clinic.share("tomas", "eve", &["read"]).await, 404);
    clinic.share("mira", "tomas", &["read"]).await;
    for (with, scope, status) in
        [("eve", "note", 403), ("eve", "fly", 400), ("nobody", "read", 400), ("eve", "read", 201)]
    {
        assert_eq!(clinic.share("tomas", with, &[scope]).await, status);
    }
    assert_eq!(clinic.share("eve", "tomas", &["read"]).await, 201, "a cycle");
    let rpt = clinic.rpt("eve").await;
    clinic.share("mira", "tomas", &[]).await;
    assert_eq!((clinic.ask("eve", &["read"]).await.status, clinic.ask("tomas", &["read"]).await.status), (403, 403));
    clinic.share("mira", "tomas", &["read"]).await;
    let (new, direct) = (clinic.rpt("eve").await, clinic.rpt("tomas").await);
    assert_eq!([clinic.opens(&rpt).await, clinic.opens(&new).await], ["", "read"]);
    clinic.set(json!({"resharingMode": "OFF"})).await;
    assert_eq!((clinic.ask("eve", &["read"]).await.status, clinic.share("tomas", "mira", &["read"]).await), (403, 403));
    clinic.set(json!({})).await;
    assert_eq!([clinic.opens(&new).await, clinic.opens(&direct).await], ["", "read"]);

    let passed = clinic.query("mira", "policies", r#"subject/claimValue eq "eve""#).await;
    for (user, status) in [("eve", 404), ("mira", 200)] {
        assert_eq!(
            clinic.rest(user, "DELETE", &format!("policies/{}", id(&passed[0])), json!({})).await.status,
            status
        );
    }
    assert_eq!(clinic.ask("eve", &["read"]).await.status, 403);
}

#[apply(async_test!)]
async fn conditions_restrict_a_share_and_explain_tells_why() {
    let clinic = Clinic::new().await;
    clinic.share("mira", "tomas", &["read"]).await;
    let (first, policy) = (clinic.rpt("tomas").await, clinic.query("mira", "policies", "true").await.remove(0));
    let put = async |over: Value| {
        clinic.rest("mira", "PUT", &format!("policies/{}", id(&policy)), merged(policy.clone(), &over)).await.status
    };
    let end = clinic.server.app.views().now().unix_secs() + 100;
    let only = |client: &str| {
        json!({"condition": {"type": "AND", "conditions": [{"type": "Expiration", "expirationDate": end},
            {"type": "ClientId", "clientIds": [client]}]}})
    };
    assert_eq!(put(json!({"condition": {"type": "Script", "scriptId": "s"}})).await, 400);
    assert_eq!(put(json!({"subject": {"claimValue": "eve"}})).await, 400);
    assert_eq!(put(json!({"condition": {"type": "ClientId", "clientIds": ["x".repeat(40_000)]}})).await, 400, "G8");
    let short = merged(only("other"), &json!({"permissions": []}));
    assert_eq!(clinic.rest("mira", "PUT", &format!("uma/policies/{}", clinic.id), short).await.status, 400);
    assert_eq!(put(only("other")).await, 200);
    assert_eq!(clinic.ask("tomas", &["read"]).await.status, 403);
    for (client, actions) in [("other", json!({"read": true})), ("clinic", json!({}))] {
        let question = json!({"application": "archive", "resources": [format!("uma://{}", clinic.id)],
            "subject": {"claims": {"sub": "tomas"}}, "environment": {"clientId": [client]}});
        let decided = clinic.rest("admin", "POST", "/policies?_action=evaluate", question.clone()).await;
        assert_eq!(decided.json()[0]["actions"], actions, "{}", decided.text);
        let told = clinic.rest("admin", "POST", "/policies?_action=explain", question).await.text;
        assert!(told.contains(id(&policy)) && told.contains("environment.clientId"), "{told}");
    }
    put(only("clinic")).await;
    clinic.share("tomas", "eve", &["read"]).await;
    let (rpt, passed) = (clinic.rpt("tomas").await, clinic.rpt("eve").await);
    assert_eq!([clinic.opens(&first).await, clinic.opens(&rpt).await], ["", "read"]);
    clinic.server.advance_clock(101).await;
    assert_eq!([clinic.opens(&rpt).await, clinic.opens(&passed).await], ["", ""]);
    put(json!({})).await;
    assert_eq!([clinic.opens(&rpt).await, clinic.opens(&clinic.rpt("tomas").await).await], ["", "read"]);
}

#[apply(async_test!)]
async fn the_owner_answers_a_request_once() {
    let (clinic, smtp) = (Clinic::new().await, MockSmtpServer::start().await);
    let mail = json!({"hostname": "127.0.0.1", "port": smtp.port, "sslState": "Non SSL", "from": "as@example.com"});
    clinic.server.write("/alpha", Kind::Service, "email", mail).await;
    let act = async |user: &str, request: &Value, action: &str, body: Value| {
        clinic.rest(user, "POST", &format!("uma/pendingrequests/{}?_action={action}", id(request)), body).await.status
    };
    clinic.ask("tomas", &["read"]).await;
    let first = clinic.pending().await;
    assert!(smtp.message(1).await.text.contains("asks for access"));
    clinic.ask("tomas", &["read"]).await;
    assert_eq!(clinic.pending().await, first);
    clinic.set(json!({"emailResourceOwnerOnPendingRequestCreation": false})).await;
    clinic.ask("tomas", &["note"]).await;
    let wider = clinic.pending().await.remove(0);
    assert_eq!(json!([wider["user"], wider["permissions"]]), json!(["tomas", ["note", "read"]]));
    assert_eq!(act("mira", &first[0], "approve", json!({})).await, 404, "she has not seen the wider one");
    assert_eq!(act("tomas", &wider, "approve", json!({})).await, 404);
    let mut both = join_all((0..2).map(|_| act("mira", &wider, "approve", json!({"scopes": ["note"]})))).await;
    both.sort_unstable();
    assert_eq!(both, [200, 404]);
    assert!(smtp.message(2).await.text.contains("has shared"));
    assert_eq!(clinic.opens(&clinic.rpt("tomas").await).await, "note");

    clinic.ask("eve", &["read"]).await;
    assert_eq!(act("mira", &clinic.pending().await[0], "deny", json!({})).await, 200);
    assert_eq!(clinic.ask("eve", &["read"]).await.field("error"), "request_submitted");
    assert!(clinic.pending().await.is_empty());
    let history = clinic.query("mira", "uma/auditHistory", r#"requestingPartyId eq "eve""#).await;
    assert_eq!(
        Vec::from_iter(history.iter().map(|event| &event["type"])),
        ["Authorisation_Requested", "Authorisation_Request_Denied"]
    );

    clinic.ask("tomas", &["print"]).await;
    let body = json!({id(&clinic.pending().await[0]): {"scopes": ["read"]}});
    clinic.rest("mira", "POST", "uma/pendingrequests?_action=approveAll", body).await;
    assert_eq!(clinic.opens(&clinic.rpt("tomas").await).await, "note read");
}

#[apply(async_test!)]
async fn resources_are_listed_and_labelled() {
    let clinic = Clinic::new().await;
    let (sets, labels) = ("oauth2/resources/sets", "oauth2/resources/labels");
    clinic.share("mira", "tomas", &["read"]).await;
    clinic.ask("eve", &["read"]).await;
    let create = |kind: &str| clinic.rest("mira", "POST", labels, json!({"name": "health", "type": kind}));
    let label = create("USER").await.field("_id");
    assert_eq!((create("USER").await.status, create("SYSTEM").await.status), (409, 400));
    let labelled = clinic.rest("mira", "PUT", &format!("{sets}/{}", clinic.id), json!({"labels": [label]})).await;
    assert_eq!(labelled.json()["labels"], json!([label, "Archive/Imaging"]));
    for (user, path, filter, count) in [
        ("mira", sets, &*format!(r#"labels eq "{label}" and name sw "Knee""#), 1),
        ("mira", sets, r#"policy/permissions/subject eq "tomas""#, 1),
        ("mira", "uma/policies", r#"permissions/subject eq "tomas" and resourceServer eq "Archive""#, 1),
        ("mira", "uma/policies", r#"permissions/subject eq "eve""#, 0),
        ("mira", labels, "true", 2),
        ("tomas", sets, r#"! resourceOwnerId eq "tomas""#, 1),
        ("tomas", sets, "policy pr", 0),
        ("eve", sets, "true", 0),
    ] {
        assert_eq!(clinic.query(user, path, filter).await.len(), count, "{user} {path} {filter}");
    }
    for status in [200, 400] {
        assert_eq!(clinic.rest("mira", "DELETE", &format!("{labels}/{label}"), json!({})).await.status, status);
    }
}

#[apply(async_test!)]
async fn g8_nothing_outlives_its_user() {
    let mut clinic = Clinic::new().await;
    clinic.share("mira", "tomas", &["read"]).await;
    clinic.ask("tomas", &["note"]).await;
    clinic.rest("mira", "POST", "oauth2/resources/labels", json!({"name": "n", "type": "STAR"})).await;
    assert_eq!(clinic.rest("admin", "DELETE", "/users/tomas", json!({})).await.status, 200);
    let rows = clinic.server.app.views().stored_rows(&"/alpha".into(), Kind::Settings);
    assert!(rows.since("").all(|row| !row.entry.json().to_string().contains("tomas")));
    clinic.server.alpha_user("tomas").await;
    clinic.sessions.insert("tomas", clinic.server.alpha_session("tomas").await);
    assert_eq!(clinic.ask("tomas", &["read"]).await.status, 403);
    assert_eq!(clinic.rest("admin", "DELETE", "/users/mira", json!({})).await.status, 200);
    assert!(
        clinic
            .server
            .app
            .views()
            .stored_rows(&"/alpha".into(), Kind::Settings)
            .since("")
            .all(|row| row.id.starts_with("deleted-user/"))
    );
}

#[apply(async_test!)]
async fn the_realm_says_what_goes_with_a_resource_server() {
    for (method, resources, shares, left) in
        [("DELETE", true, true, [0, 0]), ("PUT", false, true, [1, 0]), ("DELETE", false, false, [1, 1])]
    {
        let clinic = Clinic::new().await;
        clinic.set(json!({"deleteResourceSetsOnDeleteRS": resources, "deletePoliciesOnDeleteRS": shares})).await;
        clinic.share("mira", "tomas", &["read"]).await;
        assert_eq!(
            clinic.rest("admin", method, "/realm-config/agents/OAuth2Client/Archive", json!({})).await.status,
            200
        );
        let count = async |path: &str| clinic.query("mira", path, "true").await.len();
        assert_eq!([count("oauth2/resources/sets").await, count("uma/policies").await], left);
    }
}

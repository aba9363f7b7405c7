//! Looking users up, reading them, and what journeys can write.

use crate::support::{TestServer, journeys::PASSWORD as CURRENT};
use actix_web::test::TestRequest;
use quorate_app::guards::Writer;
use quorate_authn::{
    journey::{
        context::{JourneyContext, JourneyRequest},
        objects::{
            find,
            write::{ObjectChanges, Written, create, patch},
        },
    },
    settings::AuthenticationSettings,
};
use quorate_crest::Params;
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::{Value, json};

const WRITER: Writer<'static> = Writer::Journey { has_recent_factor: false };

/// Runs `test` as a node would, in the top-level realm.
async fn in_context<T>(server: &TestServer, test: impl AsyncFnOnce(&JourneyContext<'_>) -> T) -> T {
    let (app, realm) = (&quorate_app::testing::consistent(&server.app), RealmPath::root());
    let request = JourneyRequest::of(*app, &realm, &TestRequest::default().to_http_request(), Params::default());
    let settings = AuthenticationSettings::of(app, &realm);
    test(&JourneyContext { app, realm: &realm, request: &request, settings, now: app.views().now() }).await
}

fn draft(values: Value) -> ObjectChanges {
    ObjectChanges { values: values.as_object().cloned().expect("an object"), ..ObjectChanges::default() }
}

#[apply(async_test!)]
async fn users_are_found_and_read() {
    let server = TestServer::for_journeys().await;
    let more = json!({"mail": ["Ann@example.com", "ann@work.example"], "sn": ["Smith"], "inetUserStatus": ["Inactive"],
        "_managedObject": {"preferences": {"updates": true}, "city": "Bergen"}, "_retryLimitNodeCount": {"x": 1},
        "kbaInfo": [{"questionId": "1", "answer": "$argon2id$"}]});
    server.store_user("ann", more).await;
    server.store_user("twin", json!({"sn": ["Smith"]})).await;
    in_context(&server, async |context| {
        let found = async |attribute: &str, value: &str| {
            let found = find(context, attribute, value).await.expect("a search");
            found.map(|user| user.key.id.to_string())
        };
        let ann = Some("ann".to_owned());
        assert_eq!(found("userName", "Ann").await, ann);
        assert_eq!(found("_id", "ann").await, ann);
        assert_eq!(found("mail", "ann@EXAMPLE.com").await, ann);
        assert_eq!(found("mail", "ann@work.example").await, ann);
        for (attribute, value) in
            [("mail", "ann@example"), ("mail", ""), ("mail", "*"), ("sn", "smith"), ("userName", "nobody")]
        {
            assert_eq!(found(attribute, value).await, None, "{attribute} {value}");
        }
        for attribute in ["password", "userpassword", "_managedObject", "city", "kbaInfo"] {
            assert!(find(context, attribute, "x").await.is_err(), "{attribute}");
        }
        let ann = find(context, "userName", "ann").await.expect("a search").expect("a user");
        for (name, value) in [
            ("_id", json!("ann")),
            ("userName", json!("ann")),
            ("accountStatus", json!("inactive")),
            ("mail", json!(["Ann@example.com", "ann@work.example"])),
            ("SN", json!("Smith")),
            ("/preferences/updates", json!(true)),
            ("city", json!("Bergen")),
        ] {
            assert_eq!(ann.value(name), Some(value), "{name}");
        }
        let hidden = ["password", "userpassword", "userPassword", "_managedObject", "_retryLimitNodeCount", "kbaInfo"];
        for name in hidden.into_iter().chain(["givenName", "preferences/none", "mail/x", "", "/"]) {
            assert_eq!(ann.value(name), None, "{name}");
        }
        assert_eq!(ann.text("mail").as_deref(), Some("Ann@example.com"));
        assert!(ann.has("password") && ann.has("kbaInfo") && ann.has("sn") && !ann.has("givenName"));
    })
    .await;
}

/// Whatever a caller typed, it gives no rights.
#[apply(async_test!)]
async fn journeys_write_what_users_may_write_themselves() {
    let server = TestServer::for_journeys().await;
    server
        .store_user("ann", json!({"employeeType": ["staff"], "_managedObject": {"preferences": {"updates": true}}}))
        .await;
    let before = server.profile("ann");
    in_context(&server, async |context| {
        let user = async || find(context, "userName", "ann").await.expect("a search").expect("a user");
        for (values, reason) in [
            (json!({"employeeType": "director"}), "employeeType cannot be changed here."),
            (json!({"custom-role": "admin"}), "custom-role cannot be changed here."),
            (json!({"iplanet-am-user-alias-list": "x"}), "iplanet-am-user-alias-list cannot be changed here."),
            (json!({"accountStatus": "inactive"}), "accountStatus cannot be changed here."),
            (json!({"inetUserStatus": "Inactive"}), "inetUserStatus cannot be changed here."),
            (json!({"userName": "amAdmin"}), "userName cannot be changed here."),
            (json!({"roles": ["admin"]}), "roles cannot be changed here."),
            (json!({"Groups": "ops"}), "Groups cannot be changed here."),
            (json!({"privileges": {"RealmAdmin": true}}), "privileges cannot be changed here."),
            (json!({"_id": "amadmin"}), "_id cannot be changed here."),
            (json!({"_rev": "1"}), "_rev cannot be changed here."),
            (json!({"_loginCount": 7}), "_loginCount cannot be changed here."),
            (json!({"userpassword": "x"}), "userpassword cannot be changed here."),
            (json!({"mail": {"a": 1}}), "mail cannot have this value."),
            (json!({"mail": "x".repeat(5000)}), "mail cannot have this value."),
            (json!({"notes": "x".repeat(20_000)}), "The profile would become too large."),
            (json!({"password": "short"}), "Minimum password length is 8."),
            (json!({"password": 12_345_678}), "Minimum password length is 8."),
        ] {
            // One refused value keeps the others from being written.
            let mut values = draft(values);
            values.values.insert("sn".into(), "Changed".into());
            let written = patch(context, WRITER, &user().await, &values).await.expect("a decision");
            assert_eq!(written, Written::Rejected(reason.to_owned()));
            assert_eq!(server.profile("ann"), before);
        }
        let administrator = find(context, "userName", "amAdmin").await.expect("a search").expect("a user");
        let written = patch(context, WRITER, &administrator, &draft(json!({"mail": "x@example.com"}))).await;
        assert!(matches!(written, Ok(Written::Rejected(_))));

        let values = json!({"mail": "ann@example.com", "sn": "", "userName": "Ann", "accountStatus": "active",
            "employeeType": "staff", "aliasList": [], "password": CURRENT, "preferences": {"marketing": false}});
        let written = patch(context, WRITER, &user().await, &draft(values)).await.expect("a decision");
        assert_eq!(written, Written::Done { key: user().await.key, ends: false });
        let profile = server.profile("ann");
        assert_eq!(profile["mail"], json!(["ann@example.com"]));
        assert_eq!(profile["_managedObject"], json!({"preferences": {"marketing": false, "updates": true}}));
        assert_eq!(profile["userpassword"], before["userpassword"], "the same password keeps sessions alive");

        let written = patch(context, WRITER, &user().await, &draft(json!({"password": "a new password"}))).await;
        assert!(matches!(written, Ok(Written::Done { ends: true, .. })));
        assert_ne!(server.profile("ann")["userpassword"], before["userpassword"]);
    })
    .await;
    server.store_user("asleep", json!({"inetUserStatus": ["Inactive"]})).await;
    in_context(&server, async |context| {
        let asleep = find(context, "userName", "asleep").await.expect("a search").expect("a user");
        let written = patch(context, WRITER, &asleep, &draft(json!({"password": "a new password"}))).await;
        assert_eq!(written.expect("a decision"), Written::Rejected("This account is not active.".to_owned()));
    })
    .await;
}

#[apply(async_test!)]
async fn new_users_have_a_name_of_their_own() {
    let server = TestServer::for_journeys().await;
    server.put(Kind::OAuth2Client, "shop", &json!({})).await;
    in_context(&server, async |context| {
        let written = async |values: Value| create(context, &draft(values)).await.expect("a decision");
        let refused = |reason: &str| Written::Rejected(reason.to_owned());
        for (values, reason) in [
            (json!({}), "A user name is needed."),
            (json!({"userName": " x"}), "A user name is needed."),
            (json!({"userName": ["x"]}), "A user name is needed."),
            (json!({"userName": "Demo"}), "This user name is taken."),
            (json!({"userName": "AMADMIN"}), "This user name is taken."),
            (json!({"userName": "shop"}), "This user name is taken."),
            (json!({"userName": "new", "password": "short"}), "Minimum password length is 8."),
            (json!({"userName": "new", "employeeType": "staff"}), "employeeType cannot be changed here."),
            (json!({"userName": "new", "roles": ["admin"]}), "roles cannot be changed here."),
        ] {
            assert_eq!(written(values).await, refused(reason));
        }
        assert!(context.app.document(context.realm, Kind::User, "new").is_none());
        let values = json!({"userName": "New", "password": "long enough", "givenName": "Nora", "city": "Bergen"});
        let key = DocumentKey::new(context.realm, Kind::User, "new");
        assert_eq!(written(values.clone()).await, Written::Done { key, ends: false });
        assert_eq!(written(values).await, refused("This user name is taken."));
        let profile = server.profile("new");
        assert_eq!((&profile["username"], &profile["givenName"]), (&json!("New"), &json!(["Nora"])));
        assert_eq!((&profile["inetUserStatus"], &profile["sn"]), (&json!(["Active"]), &json!(["New"])));
        assert!(profile["userpassword"].as_str().is_some_and(|hash| hash.starts_with("$argon2id$")));
        // Of several who want a name at once, one gets it.
        let all = futures_util::future::join_all((0..4).map(|_| written(json!({"userName": "one"})))).await;
        assert_eq!(all.iter().filter(|written| matches!(written, Written::Done { .. })).count(), 1);
    })
    .await;
}

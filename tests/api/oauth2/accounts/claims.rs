//! Claims without a script, and the subjects of imported users.

use super::*;

#[apply(async_test!)]
async fn groups_and_mapped_claims_reach_every_token() {
    let realm = Realm::new().await;
    realm.create_group("/alpha", "Staff", &["demo"], &[]).await;
    realm.set("users/demo", json!({"title": "Engineer", "custom-roles": ["a"]})).await;
    let session = realm.alpha_session("demo").await;
    for format in [json!({}), stateless()] {
        realm
            .configure_client(merged(
                json!({"coreOpenIDClientConfig": {"claimMappings": ["job=title|userinfo", "roles[]=custom-roles"]}}),
                &format,
            ))
            .await;
        for (scope, groups) in [("openid groups", json!(["Staff"])), ("openid", Value::Null)] {
            let tokens = realm.issued(&session, scope).await;
            let access = tokens.field("access_token");
            let userinfo = realm.get(&format!("{ALPHA}/userinfo")).bearer(&access).send().await.json();
            for (claims, job) in [
                (userinfo, Some("Engineer")),
                (realm.id_token_of(&tokens.json()), None),
                (realm.introspect("c", &access).await, None),
            ] {
                assert_eq!(
                    json!([claims["groups"], claims["roles"], claims["job"]]),
                    json!([groups, ["a"], job]),
                    "{claims}"
                );
            }
        }
    }
}

#[apply(async_test!)]
async fn an_imported_subject_is_in_every_token_and_belongs_to_one_user() {
    let realm = Realm::new().await;
    realm
        .set(
            "realm-config/services/oauth-oidc",
            json!({"advancedOAuth2Config": {"includeSubnameInTokenClaims": false}}),
        )
        .await;
    for format in [json!({}), stateless()] {
        realm.configure_client(format).await;
        realm.set("users/ann", json!({"userpassword": null, "subject": "u-17"})).await;
        let session = realm.alpha_session("ann").await;
        let tokens = realm.issued(&session, "openid").await;
        let access = tokens.field("access_token");
        let userinfo = realm.get(&format!("{ALPHA}/userinfo")).bearer(&access).send().await.json();
        let introspected = realm.introspect("c", &access).await;
        assert_eq!(
            [
                &userinfo["sub"],
                &realm.id_token_of(&tokens.json())["sub"],
                &introspected["sub"],
                &introspected["username"]
            ],
            ["u-17", "u-17", "u-17", "ann"]
        );
        realm.code(&session, "c", "openid", &[("id_token_hint", &tokens.field("id_token"))]).await;
        assert_eq!(realm.admin_send("PUT", "/alpha/users/ann", json!({"subject": "u-18"})).await.status, 400);
        assert_eq!(realm.admin("DELETE", "/alpha/users/ann").send().await.status, 200);
        assert!(!realm.is_active("c", &access).await);
    }
    for (name, subject) in [("eve", "U-17"), ("eve", "demo"), ("eve", "c"), ("u-17", "other")] {
        let created = realm
            .admin_send("PUT", &format!("/alpha/users/{name}"), json!({"userpassword": null, "subject": subject}))
            .await;
        assert_eq!(created.status, 409, "{name} {subject}");
    }
    assert_eq!(realm.admin_send("PUT", "/alpha/realm-config/agents/OAuth2Client/u-17", json!({})).await.status, 409);
}

#[apply(async_test!)]
async fn a_login_replaces_an_imported_hash_and_a_later_import_keeps_local_changes() {
    let realm = Realm::new().await;
    let hashes: Vec<_> =
        include_str!("../../../../crates/foundation/crypto/src/passwords/stored/hashes.txt").lines().collect();
    let import = async |name: &str, hash: &str, surname: &str| {
        let items =
            json!({"items": [{"username": name, "userpassword": hash, "sn": [surname], "inetUserStatus": ["Active"]}]});
        realm.admin_send("POST", "/alpha/users?_action=import", items).await.json["results"][0]["result"].clone()
    };
    let stored =
        |member: &str| realm.app.document(&"/alpha".into(), Kind::User, "ann").unwrap().json()[member].to_string();
    assert_eq!(import("demo", hashes[0], "A").await, "failed");
    assert_eq!([import("ann", hashes[0], "A").await, import("ann", hashes[1], "A").await], ["created", "updated"]);
    let earlier = realm.alpha_session("ann").await;
    for _ in 0..2 {
        token(&realm.answer(&realm.authenticate_in("/alpha", "").send().await, &["ann", "Tr0ub4dor&3-ü"]).await);
        assert!(stored("userpassword").contains("$argon2id$") && realm.browser(&earlier).user().is_some());
    }
    realm.set("users/ann", json!({"inetUserStatus": "Inactive"})).await;
    assert_eq!([import("ann", hashes[1], "A").await, import("ann", hashes[1], "B").await], ["unchanged", "updated"]);
    assert_eq!([stored("sn"), stored("inetUserStatus")], [r#"["B"]"#, r#"["Inactive"]"#]);
    assert!(stored("userpassword").contains("$argon2id$"));
}

#[apply(async_test!)]
async fn a_large_jwt_works_or_is_not_issued() {
    let realm = Realm::new().await;
    realm
        .configure_client(merged(
            json!({"coreOpenIDClientConfig": {"claimMappings": ["roles[]=custom-roles"]}}),
            &stateless(),
        ))
        .await;
    for (length, is_issued) in [(80, true), (400, false)] {
        realm.set("users/demo", json!({"custom-roles": vec!["x".repeat(length); 250]})).await;
        let tokens = realm.issued(&realm.alpha_session("demo").await, "read").await;
        assert_eq!(tokens.status == 200, is_issued);
        assert!(!is_issued || realm.is_active("c", &tokens.field("access_token")).await);
    }
}

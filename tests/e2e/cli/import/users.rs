//! Users of other systems, with their password hashes.

use super::{fixture, report, run, text};
use crate::harness::Cluster;
use reqwest::Method;
use serde_json::json;
use std::fs;

#[actix_web::test]
async fn users_of_each_format_keep_password_subject_status_and_groups() {
    let cluster = Cluster::single().await;
    let admin = cluster.admin(0).await;
    for (file, realm) in
        ["people.ldif", "people.csv", "auth0.ndjson", "keycloak.json"].into_iter().zip(["a", "b", "c", "d"])
    {
        let body = json!({"name": realm, "parentPath": "/", "active": true, "aliases": []});
        cluster.administer(0, &admin, Method::POST, "/json/global-config/realms?_action=create", body).await;
        // As in Keycloak; otherwise the import reports the difference.
        let provider = format!("/json/{realm}/realm-config/services/oauth-oidc");
        let logout = json!({"advancedOAuth2Config": {"tokensEndWithSession": "true"}});
        cluster.administer(0, &admin, Method::PUT, &provider, logout).await;

        let path = fixture("users").join(file);
        let import = |more: &[&str], verdict: &str| {
            let output = run(
                &cluster,
                0,
                &[&["import", "--json", "--strict", "--realm", realm, path.to_str().unwrap()], more].concat(),
            );
            assert!(output.status.success(), "{}", text(&output));
            for (object, entry) in report(&output) {
                let is_new_limit = file == "keycloak.json" && verdict == "created" && object.contains(" setting ");
                assert_eq!(entry.0, if is_new_limit { "updated" } else { verdict }, "{}", text(&output));
            }
        };
        import(&["--dry-run"], "created");
        import(&[], "created");
        let place = format!("root/realms/{realm}");
        assert!(cluster.login(0, &place, "kim", "correct horse").await.is_some(), "{file}");
        assert!(cluster.login(0, &place, "lee", "correct horse").await.is_none(), "{file}");
        import(&[], "unchanged");
        let read = async |path| {
            let request =
                cluster.request(0, Method::GET, &format!("/json/{realm}/{path}")).header("iPlanetDirectoryPro", &admin);
            request.send().await.unwrap().json::<serde_json::Value>().await.unwrap()
        };
        let (kim, staff) = (read("users/kim").await, read("groups/staff").await);
        assert_eq!(
            json!([kim["sn"], kim["subject"], staff["members"]["uniqueMember"]]),
            json!([["Ström"], "auth0|1", ["kim"]]),
            "{file}"
        );
    }
}

#[actix_web::test]
async fn what_is_not_imported_is_named() {
    let (cluster, dir) = (Cluster::single().await, tempfile::tempdir().unwrap());
    let cases: [(&str, &[u8], &str); 9] = [
        ("a.csv", b"username,sn\nfirst,A\nsecond,\"B", "line 3: a quote is not closed"),
        ("a.csv", b"username,shoe size\nfirst,44", "created     adapted"),
        ("a.csv", b"username,sn\nj\xfcrgen,A", "j\u{fc}rgen"),
        ("a.csv", b"username\nkim\nKIM", "line 3: the same name is in"),
        ("a.csv", b"username,password,groups\namadmin,taken over,staff", "exists and was not imported"),
        (
            "a.csv",
            b"username,hash\nlee,{SMD5}AAECAwQFBgcICQoLDA0ODwABAgM=",
            "left out, because {SMD5} is not supported",
        ),
        ("a.xlsx", b"PK\x03\x04", "save it as CSV"),
        ("a.ldif", b"dn: cn=g\nobjectClass: groupOfNames\ncn: g\nmember: uid=amadmin", "1 members are left out"),
        (
            "a.json",
            br#"{"realm": "r", "enabled": true, "clients": [{"clientId": "w", "redirectUris": ["/*"]}]}"#,
            "redirect URIs that are not exact (/*)",
        ),
    ];
    for (name, content, expected) in cases {
        let file = dir.path().join(name);
        fs::write(&file, content).unwrap();
        let output = run(&cluster, 0, &["import", "--strict", file.to_str().unwrap()]);
        assert!(output.status.code() == Some(1) && text(&output).contains(expected), "{expected}: {}", text(&output));
    }
    cluster.admin(0).await;
}

#[actix_web::test]
async fn plain_passwords_and_deleted_users_need_their_options() {
    let (cluster, dir) = (Cluster::single().await, tempfile::tempdir().unwrap());
    let (file, admin) = (dir.path().join("a.csv"), cluster.admin(0).await);
    let rows = "ann,correct horse,staff\nbob,see the old system,\ncyd,see the old system,\ndee,see the old system,\n";
    fs::write(&file, format!("username,password,groups\n{rows}")).unwrap();
    let import = |options: &[&str], expected: &str| {
        let output = text(&run(&cluster, 0, &[&["import", file.to_str().unwrap()], options].concat()));
        assert!(output.contains(expected) && !output.contains("horse"), "{expected}: {output}");
    };
    let ann_signs_in = async || cluster.login(0, "root", "ann", "correct horse").await.is_some();
    import(&[], "4 of 4 users have a password in plain text");
    assert!(!ann_signs_in().await);
    import(&["--plain-passwords"], "several other users have the same");
    assert!(ann_signs_in().await && cluster.login(0, "root", "bob", "see the old system").await.is_none());

    cluster.administer(0, &admin, Method::DELETE, "/json/users/ann", json!({})).await;
    import(&["--plain-passwords"], "stays deleted");
    assert!(!ann_signs_in().await);
    import(&["--plain-passwords", "--restore-deleted"], "1 created, 1 updated");
    assert!(ann_signs_in().await);
}

#[actix_web::test]
async fn a_hash_in_an_am_export_is_set_once() {
    let (cluster, dir) = (Cluster::single().await, tempfile::tempdir().unwrap());
    let (file, users) = (dir.path().join("a.json"), fs::read_to_string(fixture("users/people.csv")).unwrap());
    let hash = users.trim_end().rsplit(';').next().unwrap();
    fs::write(&file, json!({"user": {"kim": {"userpassword": hash}}}).to_string()).unwrap();
    for (command, expected) in [("import", "1 created"), ("import", "1 unchanged"), ("plan", "")] {
        let output = run(&cluster, 0, &[command, file.to_str().unwrap()]);
        assert!(output.status.success() && text(&output).contains(expected), "{}", text(&output));
        assert!(
            cluster.login(0, "root", "kim", hash).await.is_none()
                && cluster.login(0, "root", "kim", "correct horse").await.is_some()
        );
    }
}

#[actix_web::test]
async fn a_keycloak_export_gives_a_working_realm() {
    let (cluster, path) = (Cluster::single().await, fixture("users").join("keycloak-realm.json"));
    let import =
        || text(&run(&cluster, 0, &["import", "--plain-passwords", "--no-token-profile", path.to_str().unwrap()]));
    let report = import();
    let (objects, tasks) = report.split_once("left to do").unwrap_or_else(|| panic!("{report}"));
    assert!(
        report.contains(" 0 failed") && objects.contains("lose a restriction: authenticationFlowBindingOverrides"),
        "{report}"
    );
    for task in
        ["(https://shop.example.com/*)", "the mappers tenant", "the scopes billing", "(role/viewer)", "account lockout"]
    {
        assert!(tasks.contains(task), "{task}: {report}");
    }
    assert!(objects.contains("setting maxIdleTime: 10"), "{report}");
    assert!(["admin-cli", "accessCodeLifespan", "Client Host"].iter().all(|usual| !report.contains(usual)), "{report}");

    let (admin, grants) = (cluster.admin(0).await, json!({"advancedOAuth2Config": {"grantTypes": ["password"]}}));
    cluster.administer(0, &admin, Method::PUT, "/json/realm-config/services/oauth-oidc", grants).await;
    let client = ("shop", Some("a-secret-of-the-shop"));
    let form = [
        ("grant_type", "password"),
        ("username", "ann@example.com"),
        ("password", "correct horse"),
        ("scope", "openid"),
    ];
    let request = cluster.request(0, Method::POST, "/oauth2/access_token").basic_auth(client.0, client.1).form(&form);
    let tokens: serde_json::Value = request.send().await.unwrap().json().await.unwrap();
    let token = tokens["access_token"].as_str().unwrap_or_else(|| panic!("{tokens}"));
    let user = cluster.request(0, Method::GET, "/oauth2/userinfo").bearer_auth(token).send().await.unwrap();
    // Her subgroup's parent has the composite role `editor`, which includes the two others.
    assert_eq!(
        user.json::<serde_json::Value>().await.unwrap()["roles"],
        json!(["default-roles-acme", "editor", "order", "viewer"])
    );
    assert!(import().contains(" 0 created, 0 updated"), "{}", import());
}

#[actix_web::test]
async fn directories_and_auth0_are_read_as_they_are_delivered() {
    let (cluster, dir) = (Cluster::single().await, tempfile::tempdir().unwrap());
    let hash = "$6$somesalt$/6/DOZ6XPt8TWos3ywDgUa/X8vByGWTZbxM1kg0wDOnc1co.8iO54MmmQYM15M1SFjcHgitRT279chPGc8rts0";
    let people = format!(
        "dn: uid=ann,o=x\nobjectClass: acmeStaff\nuid: ann\nuserPassword: {{CRYPT}}{hash}\n\n\
         dn: uid=bob,o=x\nobjectClass: OpenLDAPperson\nuid: bob\nuserPassword: {{SASL}}bob@X\n\n\
         dn: uid=cyd,o=x\nobjectClass: person\nuid: cyd\nuserPassword: short1\n\n\
         dn: cn=staff,o=x\nobjectClass: groupOfNames\ncn: staff\nmember: cn=sales,o=x\n\n\
         dn: cn=sales,o=x\nobjectClass: groupOfNames\ncn: sales\nmember: uid=bob,o=x\n"
    );
    for (name, content) in [
        ("1-containers.ldif", "dn: o=x\nobjectClass: organization\n".to_owned()),
        ("2-people.ldif", people),
        ("hashes.ndjson", json!({"_id": {"$oid": "1"}, "email": "dee@example.com", "passwordHash": hash}).to_string()),
        ("profiles.ndjson", json!({"user_id": "auth0|1", "username": "dee", "email": "dee@example.com"}).to_string()),
    ] {
        fs::write(dir.path().join(name), content).unwrap();
    }
    let report = text(&run(&cluster, 0, &["import", "--plain-passwords", dir.path().to_str().unwrap()]));
    assert!(report.contains("6 objects: 6 created"), "{report}");
    for name in ["ann", "dee"] {
        assert!(cluster.login(0, "root", name, "correct horse").await.is_some(), "{name}");
    }
    let admin = cluster.admin(0).await;
    let read =
        async |path: &str| cluster.administer(0, &admin, Method::GET, &format!("/json/users/{path}"), json!({})).await;
    assert_eq!(read("cyd").await["pwdReset"], json!(["true"]));
    assert_eq!(read("bob/groups?_queryFilter=true&indirect=true").await["result"][1]["groupname"], "staff");
}

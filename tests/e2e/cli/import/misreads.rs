//! Nothing in a file is skipped, dropped or replaced without a report.

use super::{run, text};
use crate::harness::Cluster;
use std::fs;

#[actix_web::test]
async fn a_file_is_read_as_its_author_meant_it_or_fails_strict() {
    let (cluster, dir) = (Cluster::single().await, tempfile::tempdir().unwrap());
    let client =
        |seconds| format!(r#"[{{"clientId": "b", "clientSecret": "b-secret", "tokenExpirationSeconds": {seconds}}}]"#);
    for (name, content, is_exact, expected) in [
        ("a.env", "TOKEN_AUDIENCE=stock,a#b # two\n", true, r#": "a#b""#),
        ("a.env", "export TOKEN_AUDIENCE=\"stock, mail\"\t# two\r\n", true, r#": "mail""#),
        ("a.env", "\nTOKEN_AUDIENCE=\"stock\n", false, "line 2"),
        ("a.env", "TOKEN_ISSUER=${HOST}\n", false, "not expanded"),
        ("a.env", "TOKEN_EXCHANGE_POLICIES=OPA,Json\n", true, r#": "opa""#),
        ("a.env", "TOKEN_EXCHANGE_POLICIES=json,xacml\n", false, "xacml"),
        ("a.env", "TOKEN_AUDIENCE=a\nTOKEN_ISUER=b\n", false, "TOKEN_ISUER"),
        ("a.json", &client("\"77\""), true, ": 77"),
        ("a.json", &client("77.0"), true, ": 77"),
        ("a.json", &client("\"n/a\""), false, "Lifetime"),
        ("a.json", r#"{"resources": [{"patterns": ["*"], "audience": "a", "remark": "x"}]}"#, false, "remark"),
        (
            "a.json",
            r#"{"_id": "emailTemplate/bye", "subject": {"en": "Bye"}, "message": {"en": "Bye"}}"#,
            true,
            "emailTemplate bye",
        ),
        (
            "a.json",
            r#"{"user": {"u-1": {"_id": "u-1", "username": "kim", "userpassword": "correct horse"}}}"#,
            true,
            "u-1",
        ),
        ("a.json", r#"{"application": {"a": {}}, "roles": ["x"]}"#, false, "roles"),
        ("a.json", r#"{"realm": "shop", "users": []}"#, false, "Keycloak"),
    ] {
        let file = dir.path().join(name);
        fs::write(&file, content).unwrap();
        let output = run(&cluster, 0, &["plan", "--strict", file.to_str().unwrap()]);
        assert!(
            text(&output).contains(expected) && (output.status.code() != Some(1)) == is_exact,
            "{content}\n{}",
            text(&output)
        );
    }
    fs::write(dir.path().join("a.json"), r#"{"application": {"a": {}}}"#).unwrap();
    fs::write(dir.path().join("README.md"), "").unwrap();
    let output = run(&cluster, 0, &["plan", "--strict", dir.path().to_str().unwrap()]);
    assert!(
        output.status.code() == Some(1) && text(&output).contains("a.env") && !text(&output).contains("README"),
        "{}",
        text(&output)
    );
}

#[actix_web::test]
async fn doctor_names_unsafe_settings_with_their_fix() {
    let output = run(&Cluster::single().await, 0, &["doctor"]);
    assert!(
        output.status.code() == Some(3)
            && text(&output).contains("moduleBasedAuthEnabled")
            && !text(&output).contains("mfaPolicy")
            && text(&output).contains("does not record every issued token")
            && text(&output).contains("audit.when_full")
            && text(&output).contains("Set an https base_url"),
        "{}",
        text(&output)
    );
}

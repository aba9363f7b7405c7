//! Variables and secrets for scripts: set on the command line, exported, and imported elsewhere.

use super::{report, run, text};
use crate::harness::Cluster;
use reqwest::StatusCode;
use serde_json::Value;
use std::fs;

#[actix_web::test]
async fn variables_travel_and_secrets_stay() {
    let cluster = Cluster::single().await;
    let dir = tempfile::tempdir().expect("a directory");
    let path = |name: &str| dir.path().join(name).to_str().expect("text").to_owned();
    let (key, all, many) = (path("key"), path("all.json"), path("many"));
    fs::write(&key, "planted-secret\n").expect("written");
    let done = |args: &[&str]| {
        let output = run(&cluster, 0, args);
        assert_eq!(output.status.code(), Some(0), "{args:?}: {}", text(&output));
        text(&output)
    };
    done(&["esv", "set", "esv-tenant-fqdn", "am.example.com", "--description", "Host"]);
    done(&["esv", "set", "esv-tenant-fqdn", "id.example.com"]);
    done(&["esv", "set-secret", "esv-mail-key", "--file", &key]);
    done(&["esv", "set-secret", "esv-mail-key", "--file", &key]);
    let listed = done(&["esv", "list"]);
    assert!(listed.contains("id.example.com") && listed.contains("(secret, version 2)"), "{listed}");
    assert_eq!(run(&cluster, 0, &["esv", "set-secret", "esv-mail-key", "planted"]).status.code(), Some(2));
    let refused = run(&cluster, 0, &["esv", "set", "esv-limit", "many", "--type", "int"]);
    assert!(refused.status.code() == Some(1) && text(&refused).contains("type int"), "{}", text(&refused));
    done(&["esv", "set", "esv-limit", "-5", "--type", "int"]);
    done(&["esv", "delete", "esv-limit"]);
    assert_eq!(run(&cluster, 0, &["esv", "delete", "esv-limit"]).status.code(), Some(1));

    // The hosted service's tools find them at the root of the host.
    let url = cluster.url(0, "").replace("/am", "/environment/variables/esv-tenant-fqdn");
    let ask = |token: String| cluster.client.get(&url).header("iPlanetDirectoryPro", token).send();
    let found = ask(cluster.admin(0).await).await.expect("an answer");
    assert_eq!(found.json::<Value>().await.expect("JSON")["description"], "Host");
    assert_eq!(ask("x".into()).await.expect("an answer").status(), StatusCode::UNAUTHORIZED);

    done(&["export", "--out", &all]);
    done(&["export", "--out", &many]);
    assert!(dir.path().join("many/global/variable/esv-tenant-fqdn.variable.json").exists());
    let exported = fs::read_to_string(&all).expect("a file");
    assert!(exported.contains("esv-mail-key") && !exported.contains("planted"), "{exported}");
    let verdicts = |cluster: &Cluster, file: &str| {
        let report = report(&run(cluster, 0, &["import", file, "--json"]));
        let entry = |object: &str| report.get(object).cloned().unwrap_or_else(|| panic!("{object}: {report:#?}"));
        (entry("/ variable esv-tenant-fqdn").0, entry("/ secret esv-mail-key"))
    };
    for file in [&all, &many] {
        let (variable, secret) = verdicts(&cluster, file);
        assert_eq!((variable.as_str(), secret.0.as_str()), ("unchanged", "unchanged"), "{file}");
    }
    let other = Cluster::single().await;
    let (variable, secret) = verdicts(&other, &all);
    assert_eq!((variable.as_str(), secret.0.as_str()), ("created", "unsupported"));
    assert!(secret.2.contains("quorate esv set-secret esv-mail-key"), "{}", secret.2);

    let audit = fs::read_to_string(format!("{}.audit/config.audit.json", cluster.nodes[0].data_dir.display()));
    let audit = audit.expect("a file");
    assert!(audit.contains("environment/esv-mail-key") && !audit.contains("planted"), "{audit}");
}

use super::*;
use std::{
    fs,
    path::{Path, PathBuf},
};

/// Attributes that are only stored, but share their name with something that these files read.
const HOMONYMS: &[(&str, &[&str])] = &[
    // Of a client, and of a workload issuer.
    (
        "jwkStoreCacheMissCacheTime",
        &[
            "crates/core/app/src/identity/party_keys/config.rs",
            "crates/core/app/src/identity/workloads/config.rs",
            "crates/core/app/src/identity/workloads/schema.rs",
        ],
    ),
    // Of nodes of journeys.
    (
        "usernameAttribute",
        &[
            "crates/http/rest-authn/src/authentication/catalogue/credentials.rs",
            "crates/http/rest-authn/src/authentication/catalogue/federation.rs",
        ],
    ),
    // A script's, and a policy's environment.
    (
        "clientId",
        &[
            "crates/http/oauth2/src/oidc/id_token.rs",
            "crates/http/oauth2/src/tokens/draft.rs",
            "crates/http/oauth2/src/authorization/remote_consent.rs",
            "crates/core/tokens/src/apis/decision.rs",
            "crates/http/oauth2/src/scope/scope_policy.rs",
            "crates/http/oauth2/src/scripts.rs",
            "crates/http/oauth2/src/scripts/access_token.rs",
            "crates/http/oauth2/src/scripts/evaluate.rs",
            "crates/http/rest-authn/src/authentication/catalogue/federation.rs",
            "crates/http/rest-authn/src/authentication/modules.rs",
            "crates/core/authn/src/journey/nodes/providers/social.rs",
            "crates/core/authn/src/journey/callback.rs",
            "crates/core/authn/src/journey/nodes/scripted/callbacks.rs",
            "crates/foundation/policy/src/condition/share.rs",
        ],
    ),
];

fn root() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../.."))
}

/// Returns service, section and name of every attribute that has no typed declaration.
fn served() -> Vec<(String, &'static str, &'static str)> {
    let of_services = TABLE.iter().filter(|service| service.id != PROVIDER).flat_map(|service| {
        let schemas = [Some(&service.global), service.realm.as_ref()].into_iter().flatten();
        schemas.flat_map(|schema| schema.sections).map(|section| (service.id.to_owned(), section))
    });
    let of_instances = INSTANCES.iter().flat_map(|kind| {
        kind.schema.sections.iter().map(|section| (format!("{}/{}", kind.service, kind.like), section))
    });
    let mut all: Vec<_> = of_services
        .chain(of_instances)
        .flat_map(|(id, section)| {
            let own = section.attributes.iter().filter(|attribute| !attribute.name.is_empty());
            own.map(move |attribute| (id.clone(), section.name, attribute.name))
        })
        .collect();
    all.sort();
    all.dedup();
    all
}

#[test]
fn every_attribute_has_one_row_and_every_row_attributes() {
    let mut told: Vec<_> = EFFECTS
        .iter()
        .flat_map(|row| row.names.iter().map(|name| (row.service.to_owned(), row.section, *name)))
        .collect();
    told.sort();
    for pair in told.windows(2) {
        assert_ne!(pair[0], pair[1], "told twice");
    }
    assert_eq!(told, served());
    assert_eq!(effect("session", "dynamic", "quotaLimit"), Some(OF_SESSIONS));
    assert_eq!(
        (effect("baseurl", "", "source"), effect("baseurl", "x", "source")),
        (Some(Honoured("crates/core/app/src/identity/base_url.rs")), None)
    );
}

/// Collects the source files that could read the configuration, without schemas and tests.
fn sources(dir: &Path, found: &mut Vec<(String, String)>) {
    let mut entries: Vec<PathBuf> =
        fs::read_dir(dir).expect("a directory").map(|e| e.expect("an entry").path()).collect();
    entries.sort();
    for path in entries {
        let name = path.strip_prefix(root()).expect("below").to_string_lossy().into_owned();
        let apart = [
            "crates/http/rest/src/services",
            "crates/http/rest/src/agents",
            "crates/core/tokens/src/settings/config",
            "crates/core/tokens/src/settings/uma/schema",
            "crates/cli/commands",
            "crates/cli/migrate",
            "src/server/cli",
        ]
        .iter()
        .any(|apart| name.starts_with(apart));
        if apart || name.contains("test") {
            continue;
        }
        if path.is_dir() {
            sources(&path, found);
        } else if name.ends_with(".rs") {
            let text = fs::read_to_string(&path).expect("text");
            let own = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
            found.push((name, own.to_owned()));
        }
    }
}

/// Every honoured attribute is read in the file that the table names, and attributes that are only stored are read
/// nowhere.
#[test]
fn the_table_says_what_the_sources_do() {
    let mut all = Vec::new();
    sources(&root().join("src"), &mut all);
    sources(&root().join("crates"), &mut all);
    assert!(all.len() > 100);
    for row in EFFECTS {
        for name in row.names {
            let quoted = format!("\"{name}\"");
            let mut reads = all.iter().filter(|(_, text)| text.contains(&quoted)).map(|(file, _)| file.as_str());
            match row.effect {
                Honoured(file) => assert!(reads.any(|read| read == file), "{file} does not read {name}"),
                Kept(_) => {
                    let elsewhere = EFFECTS.iter().find(|other| {
                        other.names.contains(name) && !std::ptr::eq(*other, row) && matches!(other.effect, Honoured(_))
                    });
                    let known =
                        HOMONYMS.iter().find(|(homonym, _)| homonym == name).map_or(&[][..], |(_, files)| files);
                    let is_other = |file: &str| {
                        let honoured =
                            elsewhere.is_some_and(|other| matches!(other.effect, Honoured(it) if it == file));
                        known.contains(&file) || honoured
                    };
                    let read = reads.find(|file| !is_other(file));
                    assert_eq!(read, None, "{}: {name} is said to be kept without effect", row.service);
                }
            }
        }
    }
}

/// The document matches the table. `QUORATE_WRITE_DOCS=1 cargo test --workspace effects` updates it.
#[test]
fn the_document_is_written_from_the_table() {
    let path = root().join("docs/reference/am-services.md");
    if std::env::var_os("QUORATE_WRITE_DOCS").is_some() {
        fs::write(&path, document()).expect("written");
    }
    assert_eq!(fs::read_to_string(&path).unwrap_or_default(), document());
}

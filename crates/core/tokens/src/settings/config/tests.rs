use super::{client, global::GlobalConfig, provider};
use quorate_app::state::{
    login_names::LOGIN_ATTRIBUTES,
    permit_reuse,
    settings::{Attribute, Form, SettingsGroup},
};
use quorate_crest::schema::reference;
use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
};

fn workspace() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")
}

fn declared() -> impl Iterator<Item = &'static Attribute> {
    let sections = provider::SCHEMA.sections.iter().chain(client::SCHEMA.sections).chain([&GlobalConfig::SECTION]);
    sections.flat_map(|section| section.attributes)
}

/// Returns the spelling that a wire name and its field have in common.
fn normalized(name: &str) -> String {
    name.replace('_', "").to_ascii_lowercase()
}

/// Collects the fields (`.name`) and keys (`::name()`) that the code below `path` uses, without declarations and tests.
fn collect_uses(path: &Path, found: &mut BTreeSet<String>) {
    if path.file_stem().is_some_and(|stem| stem == "config" || stem == "tests") {
        return;
    }
    if path.is_dir() {
        fs::read_dir(path).unwrap().for_each(|entry| collect_uses(&entry.unwrap().path(), found));
    } else if path.extension().is_some_and(|extension| extension == "rs") {
        let text = fs::read_to_string(path).unwrap();
        let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
        for (separator, suffix) in [(".", ""), ("::", "()")] {
            for (at, _) in code.match_indices(separator) {
                let rest = &code[at + separator.len()..];
                let end = rest.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(rest.len());
                if rest[end..].starts_with(suffix) {
                    found.insert(normalized(&rest[..end]));
                }
            }
        }
    }
}

#[test]
fn attributes_are_read_unless_they_are_declared_without_effect() {
    let mut read = BTreeSet::from(
        [LOGIN_ATTRIBUTES.1, quorate_app::identity::keycloak_issuer::SETTING.1, permit_reuse::SETTING].map(normalized),
    );
    for path in [
        "crates/core/tokens/src",
        "crates/http/gateway/src",
        "crates/http/oauth2/src",
        "crates/http/enforcement/src",
        "crates/core/app/src/identity/party_keys.rs",
    ] {
        collect_uses(&workspace().join(path), &mut read);
    }
    // Registration stores and returns some attributes that nothing else reads.
    let mut registered = BTreeSet::new();
    collect_uses(&workspace().join("crates/http/rest/src/registration"), &mut registered);
    let has_value = |attribute: &&Attribute| !matches!(attribute.form, Form::Group | Form::Unset | Form::Dropped);
    for attribute in declared().filter(has_value) {
        let name = normalized(attribute.name);
        match attribute.never_effective() {
            None => assert!(read.contains(&name) || registered.contains(&name), "nothing reads {}", attribute.name),
            Some(_) => assert!(!read.contains(&name), "{} is read, but declared without effect", attribute.name),
        }
    }
}

/// `QUORATE_WRITE_DOCS=1 cargo test --workspace client_reference` updates the page.
#[test]
fn client_reference_is_generated_from_the_declaration() {
    let page = format!(
        "# OAuth 2.0 client attributes\n\n\
         <!-- Generated from the code by `QUORATE_WRITE_DOCS=1 cargo test --workspace client_reference`. \
         Do not edit. -->\n\n\
         These are the attributes of `/json/{{realm}}/realm-config/agents/OAuth2Client/{{id}}`, by section. Times are in\n\
         seconds unless stated otherwise. [AM services](am-services.md#oauth-oidc) has the attributes of the provider.\n{}",
        reference::tables(client::SCHEMA.sections, 2, |_| None)
    );
    let path = workspace().join("docs/reference/oauth2-client.md");
    if std::env::var_os("QUORATE_WRITE_DOCS").is_some() {
        fs::write(&path, &page).unwrap();
    }
    assert_eq!(fs::read_to_string(&path).unwrap_or_default(), page);
}

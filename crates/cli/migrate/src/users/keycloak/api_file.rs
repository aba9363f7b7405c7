//! An API file for the audiences that client scopes add. Its rules allow each client the scopes that it has in Keycloak.

use super::{export::Export, profile::Profile};
use quorate_policy::api::IDENTITY_SCOPES;
use serde_json::json;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write as _,
    fs::File,
    io::Write as _,
    path::Path,
};

const HEADER: &str = "# After you apply this file, only these rules address tokens to these audiences. Roles and other mappers do not.\n";

/// The scopes that each client has of one audience.
#[derive(Default)]
struct Callers {
    for_users: BTreeMap<String, BTreeSet<String>>,
    for_themselves: BTreeMap<String, BTreeSet<String>>,
}

impl Export {
    fn callers_by_audience(&self) -> BTreeMap<String, Callers> {
        let mut audiences = BTreeMap::<String, Callers>::new();

        let enabled = self.own_clients().filter(|client| client.own["enabled"] != false);
        for mut client in enabled.filter(|client| client.restrictions().is_empty()) {
            let grants = client.grants();
            let added = client.profile.iter().flat_map(Profile::scope_audiences);

            for (audience, scope) in added.filter(|(_, scope)| !IDENTITY_SCOPES.contains(scope)) {
                for grant in &grants {
                    let callers = audiences.entry(audience.to_owned()).or_default();
                    let rules = if *grant == "client_credentials" {
                        &mut callers.for_themselves
                    } else {
                        &mut callers.for_users
                    };
                    rules.entry(client.id().to_owned()).or_default().insert(scope.to_owned());
                }
            }
        }
        audiences
    }

    /// Returns the audiences that can become declared APIs.
    pub(super) fn api_audiences(&self) -> Vec<String> {
        self.callers_by_audience().into_keys().collect()
    }

    /// Writes the file, which must not exist. Values are written as JSON, which YAML reads as the same.
    pub(super) fn write_api_file(&self, path: &Path, realm: &str) -> Result<(), String> {
        let audiences = self.callers_by_audience();
        if audiences.is_empty() {
            return Err("no scope of an imported client adds an audience: leave out --write-apis".to_owned());
        }

        let mut text = format!("{HEADER}realm: {}\napis:\n", json!(realm));
        for (audience, callers) in audiences {
            let scopes =
                BTreeSet::from_iter(callers.for_users.values().chain(callers.for_themselves.values()).flatten());

            // Writing to a string cannot fail.
            let _ = writeln!(text, "  {}:", json!(api_name(&audience)));
            if audience.contains(':') {
                let _ = writeln!(text, "    resources: {}", json!([audience]));
            }
            let _ = writeln!(text, "    scopes: {}\n    access:", json!(scopes));

            for (rules, user) in [(&callers.for_users, r#" user: "*","#), (&callers.for_themselves, "")] {
                for (client, scopes) in rules {
                    let _ = writeln!(text, "      - {{client: {},{user} scopes: {}}}", json!(client), json!(scopes));
                }
            }
        }

        let written = File::create_new(path).and_then(|mut file| file.write_all(text.as_bytes()));
        written.map_err(|error| format!("{}: {error}: name a new file with --write-apis", path.display()))
    }
}

/// Returns the name of the API for an audience. One that is a URI becomes its resource indicator.
fn api_name(audience: &str) -> String {
    let Some((_, rest)) = audience.split_once(':') else { return audience.to_owned() };
    let words = rest.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());

    Vec::from_iter(words).join("-").to_lowercase()
}

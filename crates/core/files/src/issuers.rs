//! The section `workloadIssuers`. Its objects have the fields of the REST API, and the server checks them.

use crate::{
    references::{Collector, Reference, Role},
    section::{Change, Completion, Confirmed, Declaration, Declared, Outline, Section, omission},
    version::Version,
};
use quorate_app::{
    identity::workloads::{
        self,
        config::{BEARER_TOKEN, HAS_BEARER_TOKEN, NUMBER_FIELDS},
    },
    state::records::changes::RemovedEntry,
};
use quorate_crest::Object;
use quorate_policy::api::{
    InvalidApi, boolean_in_file,
    comparison::{Comparison, text::shown},
    number_in_file,
};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::{Value, json};

pub(crate) struct WorkloadIssuers;

/// Returns each API of an issuer's `apis` with each of its audiences.
fn audiences(apis: &Value) -> Value {
    let mut pairs = Vec::new();
    for (api, entry) in apis.as_object().into_iter().flatten() {
        pairs.extend(entry["audiences"].as_array().into_iter().flatten().map(|audience| json!([api, audience])));
    }
    pairs.into()
}

impl Section for WorkloadIssuers {
    fn outline(&self) -> Outline {
        Outline {
            key: "workloadIssuers",
            description: "Platforms whose tokens authenticate clients, by name.",
            since: Version::Unversioned,
            completed_since: Some(Version::Two),
            has_file_form: false,
            can_be_shared: false,
        }
    }

    fn fields(&self) -> Vec<&'static str> {
        [&workloads::config::FIELDS[..], &[HAS_BEARER_TOKEN]].concat()
    }

    fn schema(&self) -> Value {
        let mut issuer = workloads::schema::issuer();
        let fields = &mut issuer["properties"];

        fields[BEARER_TOKEN]["description"] =
            r#"Token for fetching keys, as `"&{secret:NAME}"`; `null` removes it."#.into();
        fields[HAS_BEARER_TOKEN] =
            json!({"type": "boolean", "description": "With `true`, the stored `bearerToken` stays."});
        issuer
    }

    fn document(&self, realm: &RealmPath, name: &str) -> DocumentKey {
        DocumentKey::new(realm, Kind::WorkloadIssuer, name)
    }

    fn read(&self, _: &str, mut body: Object, _: Version) -> Result<Declared, InvalidApi> {
        for field in NUMBER_FIELDS {
            if let Some(number) = body.get(field).and_then(number_in_file) {
                body.insert(field.to_owned(), number.into());
            }
        }
        Ok(Declared { body, ..Declared::default() })
    }

    fn complete(&self, declared: &Declared, _: Version, stored: &Value) -> Completion {
        let is_kept = declared.body.get(HAS_BEARER_TOKEN).and_then(boolean_in_file) == Some(true);
        let is_lost = stored[HAS_BEARER_TOKEN] == true && !is_kept && !declared.body.contains_key(BEARER_TOKEN);
        let error = || omission(BEARER_TOKEN, "a secret", Some("null"), &format!("{HAS_BEARER_TOKEN}: true"));

        Completion { errors: Vec::from_iter(is_lost.then(error)), ..Completion::as_declared(declared) }
    }

    fn references(&self, issuer: &Value) -> Vec<Reference> {
        let mut found = Collector::of(issuer);

        found.entries("/clients", Role::Caller);
        found.names("/apis", Kind::Api, Role::Audience);

        found.finish()
    }

    fn effects(&self, &Change { name, before, after, .. }: &Change<'_>) -> Comparison {
        let mut result = Comparison::of("issuer", name);
        let issuer = result.object.clone();

        result.list("clients", [&before["clients"], &after["clients"]], |binding| {
            let mut selector = binding.as_object().cloned().unwrap_or_default();
            let client = selector.remove("client").unwrap_or_default();

            format!("workloads of {issuer} with {}: login as client {}", shown(&selector.into()), shown(&client))
        });

        let [former, next] = [before, after].map(|version| audiences(&version["apis"]));
        result.list("apis", [&former, &next], |entry| {
            let [api, audience] = [&entry[0], &entry[1]].map(shown);

            format!("tokens of {issuer} with the audience {audience}: use at API {api}, as their bound clients")
        });
        result.mark_compared(&["description"]);
        result
    }

    fn confirmed_dependents(&self, change: &Change<'_>) -> Confirmed {
        if change.after.is_null() { Confirmed::Everybody } else { Confirmed::Nobody }
    }

    fn may_restore(&self, _: &Change<'_>, _: &str, _: &[RemovedEntry]) -> bool {
        true
    }

    fn declaration(&self, _: &str, issuer: &Object) -> Declaration {
        let has_token = issuer.get(HAS_BEARER_TOKEN) == Some(&Value::Bool(true));

        Declaration { missing: Vec::from_iter(has_token.then(|| BEARER_TOKEN.to_owned())), ..Declaration::of(issuer) }
    }
}

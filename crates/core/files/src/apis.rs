//! The section `apis`. Its objects have the fields of the REST API.

use crate::{
    keywords::allow,
    references::{Collector, Reference, Role},
    section::{Change, Completion, Confirmed, Declaration, Declared, Outline, Section},
    version::Version,
};
use quorate_app::state::{apis, records::changes::RemovedEntry};
use quorate_crest::{Object, named_schema};
use quorate_policy::api::{
    AccessRule, Api, InvalidApi, RuleSubject,
    comparison::{self, Comparison, rules},
    scope_key, wire,
};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::{Value, json};

pub(crate) struct Apis;

const STRICT_PATHS: &str = "strictPaths";

/// Returns the fields in which a new API from a file of version 2, `create` or the console differs from one by REST.
pub fn defaults() -> Object {
    Object::from_iter([(STRICT_PATHS.to_owned(), true.into())])
}

/// Whether a rule can grant a scope to a caller that a removed one had.
fn overlaps(rule: &AccessRule, removed: &RemovedEntry) -> bool {
    let RemovedEntry::Rule { client, is_for_users, scopes } = removed else { return false };

    // Any named client may be a self-registered one.
    let shares_client = rule.named_client().zip(client.as_deref()).is_none_or(|(own, other)| own == other);
    let shares_scope = rule.scopes.iter().any(|own| scopes.iter().any(|other| scope_key(own) == scope_key(other)));

    shares_client && shares_scope && *is_for_users == (rule.subject != RuleSubject::Client)
}

impl Section for Apis {
    fn outline(&self) -> Outline {
        Outline {
            key: "apis",
            description: "APIs by name.",
            since: Version::Unversioned,
            completed_since: None,
            has_file_form: false,
            can_be_shared: false,
        }
    }

    fn fields(&self) -> Vec<&'static str> {
        wire::fields::<wire::Api>().to_vec()
    }

    fn schema(&self) -> Value {
        let mut api = named_schema::inlined(&named_schema::of::<wire::Api>());
        let fields = &mut api["properties"];

        fields["scopes"]["additionalProperties"]["nullable"] = true.into();
        allow(&mut fields["scopes"], json!({"type": "array", "items": {"type": "string"}}));

        // A list whose last entry was deleted has no value. That is accepted where it grants nothing.
        for list in ["access", "tests", "resources", "introspectors"] {
            fields[list]["nullable"] = true.into();
        }

        fields["tests"]["items"]["properties"]["expect"]["anyOf"] =
            json!([{"type": "string", "enum": ["allow", "deny"]}, {"type": "integer", "enum": [200, 401, 403]}]);
        api
    }

    fn document(&self, realm: &RealmPath, name: &str) -> DocumentKey {
        apis::key(realm, name)
    }

    fn read(&self, name: &str, fields: Object, version: Version) -> Result<Declared, InvalidApi> {
        let mut complete = if version == Version::Two { defaults() } else { Object::new() };
        complete.extend(fields);

        Ok(Declared::whole(&Api::parse_in_file(name, &complete.into())?.to_json()))
    }

    fn complete(&self, declared: &Declared, _: Version, _: &Value) -> Completion {
        Completion::as_declared(declared)
    }

    fn references(&self, api: &Value) -> Vec<Reference> {
        let mut found = Collector::of(api);

        found.entries("/access", Role::Caller);
        found.names("/introspectors", Kind::OAuth2Client, Role::Caller);
        found.names("/implementedBy", Kind::OAuth2Client, Role::Caller);
        found.entries("/owners", Role::Owner);
        for index in 0..api["routes"].as_array().map_or(0, Vec::len) {
            found.entries(&format!("/routes/{index}/when"), Role::Caller);
        }
        found.names("/forwardGroups", Kind::Group, Role::SelectedGroup);
        found.entries("/tests", Role::Mention);

        found.finish()
    }

    fn effects(&self, change: &Change<'_>) -> Comparison {
        comparison::api_declarations(change.name, change.before, change.after, change.now)
    }

    fn confirmed_dependents(&self, _: &Change<'_>) -> Confirmed {
        Confirmed::Nobody
    }

    fn may_restore(&self, change: &Change<'_>, field: &str, removed: &[RemovedEntry]) -> bool {
        let parse = |version| Api::parse(change.name, version);
        let ("access", Ok(before), Ok(after)) = (field, parse(change.before), parse(change.after)) else { return true };

        let gained = rules::difference(&after, &before, change.now);
        gained.iter().any(|(_, rule)| removed.iter().any(|entry| overlaps(rule, entry)))
    }

    fn declaration(&self, _: &str, api: &Object) -> Declaration {
        let mut declaration = Declaration::of(api).without_empty(&["resources", "introspectors"]);

        declaration.fields.entry(STRICT_PATHS).or_insert(false.into());
        declaration
    }
}

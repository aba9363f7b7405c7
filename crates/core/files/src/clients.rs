//! The section `clients`. Its short form is also that of `{realm}/clients` and of `quorate create`.
//!
//! | topic                                                   | module          |
//! |---------------------------------------------------------|-----------------|
//! | the attribute that each field stands for                | [`table`]       |
//! | the defaults of each type, and of a client without one  | [`defaults`]    |
//! | from fields to attributes                               | `attributes`    |
//! | from attributes to fields                               | `short_form`    |
//! | the fields that a file of version 2 omits               | `omitted`       |
//! | `keys`, which stands for all keys and certificates      | [`keys`]        |
//! | the credentials that reads list                         | [`credentials`] |
//! | what a change means for access                          | `comparison`    |

mod attributes;
mod comparison;
pub mod credentials;
pub mod defaults;
pub mod keys;
mod omitted;
mod short_form;
pub mod table;

pub use attributes::{REFERENCE, attributes, completed};
pub use short_form::fields;

use crate::{
    keywords::with_keep,
    references::{Collector, Reference, Role},
    section::{Change, Completion, Confirmed, Declaration, Declared, Outline, Section, invalid},
    version::Version,
};
use quorate_app::state::{owners::OWNERS, records::changes::RemovedEntry, references::Referrer};
use quorate_crest::{Object, files::PROTECTED_FIELDS, named_schema};
use quorate_policy::api::{InvalidApi, comparison::Comparison, wire};
use quorate_raft::{DocumentKey, FormatLevel, Kind, RealmPath};
use quorate_tokens::settings::{grant_type::GrantType, group_references::GroupReferences};
use serde_json::{Value, json};
use table::{FIELDS, NEED_TYPE, REMOVE_SECRET, TYPE, declared_type};

pub(crate) struct Clients;

/// Returns the fields that a client with these `fields` could state. `secrets` counts as `secret`.
fn applicable(fields: &Object) -> impl Iterator<Item = &'static str> {
    let has_type = fields.get(TYPE).is_some_and(|value| !value.is_null());
    let applies = move |field: &&str| match *field {
        "secrets" => false,
        "public" => !has_type,
        _ => has_type || !NEED_TYPE.contains(field),
    };

    FIELDS.into_iter().filter(applies)
}

impl Section for Clients {
    fn outline(&self) -> Outline {
        Outline {
            key: "clients",
            description: "OAuth 2.0 clients by ID.",
            since: Version::Unversioned,
            completed_since: Some(Version::Unversioned),
            has_file_form: true,
            can_be_shared: true,
        }
    }

    fn fields(&self) -> Vec<&'static str> {
        FIELDS.to_vec()
    }

    fn schema(&self) -> Value {
        let mut client = named_schema::inlined(&named_schema::of::<wire::Client>());
        client["description"] = "An OAuth 2.0 client.".into();

        let fields = &mut client["properties"];
        fields["grantTypes"]["items"]["enum"] = json!(GrantType::ALL.map(GrantType::name));
        fields["redirectUris"]["description"] =
            "Absolute URIs, without a fragment, to which authorization responses may be sent.".into();
        fields["secret"]["description"] =
            r#"Its secret. `"&{secret:NAME}"` reads the variable `SECRET_NAME`, and `null` removes the secret."#.into();
        fields["keys"]["anyOf"] =
            json!([{"type": "array", "items": {"type": "object"}}, {"type": "object"}, {"type": "string"}]);

        fields.as_object_mut().into_iter().for_each(|fields| fields.retain(|name, _| FIELDS.contains(&name.as_str())));
        with_keep(client, &[TYPE])
    }

    fn document(&self, realm: &RealmPath, name: &str) -> DocumentKey {
        DocumentKey::new(realm, Kind::OAuth2Client, name)
    }

    fn read(&self, name: &str, mut fields: Object, version: Version) -> Result<Declared, InvalidApi> {
        if version == Version::Unversioned && fields.contains_key(TYPE) {
            return invalid(TYPE, "needs `version: 2` at the top of the file");
        }

        let is_stated =
            |field: &str| fields.contains_key(field) || (field == "secret" && fields.contains_key("secrets"));
        let omitted = applicable(&fields).filter(|field| !is_stated(field)).collect();

        let keepable: Vec<&'static str> = FIELDS.into_iter().filter(|field| *field != TYPE).collect();
        let kept = version.take_kept(&mut fields, &keepable)?;
        let kept = kept.into_iter().map(|field| if field == "secrets" { "secret" } else { field }).collect();

        let body = attributes(name, &fields, None)?;
        let needs = if declared_type(&body).is_some() {
            Some((FormatLevel::L8, TYPE))
        } else {
            body.contains_key(REMOVE_SECRET).then_some((FormatLevel::L7, "secret: null"))
        };
        Ok(Declared { body, omitted, kept, needs })
    }

    fn complete(&self, declared: &Declared, version: Version, stored: &Value) -> Completion {
        let existing = stored.as_object();
        let mut completion = Completion::default();

        let attributes = match (version, existing) {
            (Version::Two, Some(existing)) => {
                completion.errors = omitted::errors(declared, existing);
                omitted::with_defaults(&declared.body, &declared.omitted, existing)
            }
            (Version::Unversioned, Some(existing)) => {
                completion.still_in_force = omitted::still_in_force(declared, existing);
                declared.body.clone()
            }
            (_, None) => declared.body.clone(),
        };

        completion.body = completed(&attributes, existing);
        completion.body.remove(PROTECTED_FIELDS);
        if !existing.is_some_and(|existing| table::is_protected(existing, "secret")) {
            completion.body.remove(REMOVE_SECRET);
        }

        completion.errors.extend(existing.and_then(|existing| omitted::unusable_secret(declared, existing)));
        completion.can_be_shared = declared_type(&completion.body).is_none();
        completion
    }

    fn references(&self, client: &Value) -> Vec<Reference> {
        let mut found = Collector::of(client);

        found.entries("/owners", Role::Owner);
        found.entries("/workloads", Role::Issuer);
        GroupReferences::of(client).replace_references(&mut |kind, name| {
            found.add("", 0, kind, Some(name), Role::SelectedGroup);
            name.to_owned()
        });

        found.finish()
    }

    fn effects(&self, change: &Change<'_>) -> Comparison {
        comparison::between(change)
    }

    fn confirmed_dependents(&self, &Change { before, after, .. }: &Change<'_>) -> Confirmed {
        let stays = |owner: &Value| after[OWNERS].as_array().is_some_and(|next| next.contains(owner));
        let is_handed_over = !before[OWNERS].as_array().into_iter().flatten().all(stays);

        if after.is_null() || is_handed_over { Confirmed::Interrupted } else { Confirmed::Nobody }
    }

    fn may_restore(&self, _: &Change<'_>, _: &str, _: &[RemovedEntry]) -> bool {
        true
    }

    fn declaration(&self, name: &str, client: &Object) -> Declaration {
        short_form::declaration(name, client)
    }
}

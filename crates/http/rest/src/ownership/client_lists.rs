//! The entries of a client whose removal is held. They are those that an owner could add again.

use super::client_attributes::{self, Attribute};
use quorate_app::state::holds::{ListChange, Removal};
use quorate_base::text::percent;
use quorate_crest::Object;
use quorate_crypto::jose::jwk::PublicKey;
use quorate_policy::api::{WORKLOADS, WorkloadSelector};
use quorate_tokens::settings::{client::Client, config::client::SCHEMA};
use serde_json::{Value, json};
use std::collections::HashSet;
use url::Url;

/// The list of the thumbprints of keys and certificates, in whichever attribute they are.
const KEYS: &str = "keys";

/// What a write does to the lists of a client. Both versions include inherited values.
pub struct ClientChange {
    removed: Vec<Removal>,
    added: Vec<Removal>,
    next: Vec<Removal>,
}

impl ClientChange {
    pub fn between(former: &Value, next: &Value) -> Self {
        let former = entries(former);
        let next = entries(next);

        Self { removed: difference(&former, &next), added: difference(&next, &former), next }
    }
}

impl ListChange for ClientChange {
    fn removed(&self) -> Vec<Removal> {
        self.removed.clone()
    }

    fn undoes(&self, removal: &Removal) -> bool {
        difference(std::slice::from_ref(removal), &self.next).is_empty()
    }

    fn restoring_field(&self, removal: &Removal) -> Option<String> {
        let restores = |added: &Removal| match workload(added).zip(workload(removal)) {
            Some((added, removed)) => added.overlaps(&removed),
            None => added.list == removal.list && (removal.entry.is_null() || is_same_entry(added, removal)),
        };

        self.added.iter().any(restores).then(|| removal.list.clone())
    }
}

/// Whether two entries of one list are equal, or are URIs that lead to the same place.
fn is_same_entry(one: &Removal, other: &Removal) -> bool {
    let has_uris = matches!(client_attributes::of(&one.list), Attribute::Uris | Attribute::Origins);
    let destinations = || destination(&one.entry).zip(destination(&other.entry));

    one.entry == other.entry || (has_uris && destinations().is_some_and(|(one, other)| one == other))
}

/// Returns a URI without what browsers or servers may ignore: letter case, encoding, the default port, dot segments, a final
/// dot or slash, user information and the query.
fn destination(uri: &Value) -> Option<String> {
    let url = Url::parse(uri.as_str()?).ok()?;
    let host = url.host_str().unwrap_or_default().trim_end_matches('.');
    let port = url.port().unwrap_or_default();
    let path = percent::decode_all(url.path());
    let path = String::from_utf8_lossy(&path);

    Some(format!("{}://{host}:{port}{}", url.scheme(), path.trim_end_matches('/')).to_lowercase())
}

/// Returns the entries of `one` that `other` does not include.
fn difference(one: &[Removal], other: &[Removal]) -> Vec<Removal> {
    let listed: HashSet<_> = other.iter().map(|it| (&it.list, &it.entry)).collect();
    let bindings: Vec<WorkloadSelector> = other.iter().filter_map(workload).collect();
    let is_included = |it: &Removal| match workload(it) {
        Some(binding) => bindings.iter().any(|outer| binding.is_within(outer)),
        None => listed.contains(&(&it.list, &it.entry)),
    };

    one.iter().filter(|it| !is_included(it)).cloned().collect()
}

fn workload(removal: &Removal) -> Option<WorkloadSelector> {
    let list = (removal.list == WORKLOADS).then(|| json!({WORKLOADS: [removal.entry]}))?;

    WorkloadSelector::list_in(&list, WORKLOADS).ok()?.pop()
}

/// Returns each entry of a client, in the form in which its removal would be recorded.
fn entries(client: &Value) -> Vec<Removal> {
    let bindings = client[WORKLOADS].as_array().into_iter().flatten();
    let mut entries: Vec<Removal> = bindings.map(|binding| Removal::new(WORKLOADS, binding.clone())).collect();

    let sections = SCHEMA.plain(client.as_object().unwrap_or(&Object::new()));
    for (name, value) in sections.values().filter_map(Value::as_object).flatten() {
        let texts = value.as_array().into_iter().flatten().filter_map(Value::as_str);

        match client_attributes::of(name) {
            Attribute::Uris | Attribute::Origins => entries.extend(texts.map(|text| Removal::new(name, text))),
            Attribute::Choices(is_allowed) => {
                // A client has the scopes of both lists, and each may be followed by `|` and a description.
                let list = if name == "defaultScopes" { "scopes" } else { name };
                let choices = texts.filter_map(|text| text.split('|').next());
                entries.extend(choices.filter(|choice| is_allowed(choice)).map(|choice| Removal::new(list, choice)));
            }
            Attribute::Key if name == "jwkSet" => entries.extend(keys(value)),
            Attribute::Key | Attribute::Free | Attribute::Restriction(_) | Attribute::Privilege => {}
        }
    }

    let certificate = Client::compile(client).certificate;
    let subject = certificate.subject.map(|name| name.to_lowercase().replace(' ', ""));
    entries.extend(subject.filter(|name| !name.is_empty()).map(|name| Removal::new("mTLSSubjectDN", name)));
    entries.extend(certificate.own.map(|thumbprint| Removal::new(KEYS, String::from(thumbprint))));
    entries
}

/// A thumbprint stays the same if a key gets another id or encoding.
fn keys(jwk_set: &Value) -> Vec<Removal> {
    let set: Value = serde_json::from_str(jwk_set.as_str().unwrap_or_default()).unwrap_or_default();
    let keys = set["keys"].as_array().into_iter().flatten().filter_map(PublicKey::parse);
    let thumbprints = keys.flat_map(|key| key.certificate.into_iter().chain([key.thumbprint]));

    thumbprints.map(|thumbprint| Removal::new(KEYS, String::from(thumbprint))).collect()
}

//! Difference between two versions of a stored document. Times and authors of writes do not count, and neither does a
//! secret that was only encrypted anew.

use crate::{
    app::{
        AppState,
        secret_members::{self, FORMER, SECOND_SECRET},
    },
    audit::change::changed,
    state::{groups, holds, references::WRITTEN_NAMES, user_profile, views::Object},
};
use quorate_crypto::{
    encrypted_attribute::{EncryptedAttribute, SUFFIX},
    keys::KeyRing,
    secrets::sha256,
};
use quorate_raft::DocumentKey;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Members that a write sets by itself.
const STAMPS: [&str; 16] = [
    "lastModified",
    "lastModifiedBy",
    "lastModifiedDate",
    user_profile::MODIFIED.name,
    FORMER,
    secret_members::SINCE,
    holds::HELD,
    holds::REPLACED_VERIFIERS,
    holds::ENDED_VERIFIERS,
    holds::REPLACED_KEYS,
    holds::ENDED_KEYS,
    WRITTEN_NAMES,
    groups::CREATED,
    groups::MODIFIED,
    groups::sources::MEMBER_SOURCES,
    groups::sources::SUBGROUP_SOURCES,
];

/// Members with the hash of a password, which the REST API calls by the last of these names.
const VERIFIERS: [&str; 2] = ["_verifier", user_profile::PASSWORD.name];

/// Names of the members that differ.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct DocumentDifference {
    /// Members that are no secrets.
    pub members: Vec<String>,
    /// Secrets and passwords.
    pub secrets: Vec<String>,
}

impl DocumentDifference {
    /// Compares two bodies of the document `key`; `None` stands for a document that does not exist.
    /// In a read-only plan, a secret differs only if one of them lacks it.
    pub fn between(app: &AppState, key: &DocumentKey, before: Option<&[u8]>, after: Option<&[u8]>) -> Self {
        let bodies: [Value; 2] =
            [before, after].map(|body| body.and_then(|it| serde_json::from_slice(it).ok()).unwrap_or_default());
        let has_type = bodies.iter().any(secret_members::has_type);

        let [(before, former), (after, current)] = bodies.map(|body| {
            let mut members = if let Value::Object(members) = body { members } else { Object::new() };
            let second_secret = second_secret(&members);
            members.retain(|name, _| !STAMPS.contains(&name.as_str()));
            members.retain(|name, _| !crate::state::groups::BOOKKEEPING.contains(&name.as_str()));
            let mut secrets = Secrets { keys: app.keys(), key, digests: BTreeMap::new() };
            let mut members = Value::Object(members);
            secrets.take(&mut members, "");
            secrets.digests.extend(second_secret.filter(|_| has_type));
            (members, secrets.digests)
        });
        let names: BTreeSet<&String> = former.keys().chain(current.keys()).collect();
        let secrets = names.into_iter().filter(|name| match app.isolation() {
            Some(_) => former.contains_key(*name) != current.contains_key(*name),
            None => former.get(*name) != current.get(*name),
        });
        Self { members: changed(Some(&before), Some(&after)), secrets: secrets.cloned().collect() }
    }

    /// Whether both versions mean the same.
    pub fn is_none(&self) -> bool {
        self.members.is_empty() && self.secrets.is_empty()
    }
}

/// Returns the name and digest of a client's former secret. It counts only for a client with a type, whose file states it.
fn second_secret(document: &Object) -> Option<(String, [u8; 32])> {
    let verifier = document.get(FORMER)?["verifier"].as_str()?;

    Some((SECOND_SECRET.to_owned(), sha256(verifier.as_bytes())))
}

/// Digests of the secrets of a document, by path.
struct Secrets<'s> {
    keys: &'s KeyRing,
    key: &'s DocumentKey,
    digests: BTreeMap<String, [u8; 32]>,
}

impl Secrets<'_> {
    /// Moves the secrets out of `value`, which lies at `path`.
    fn take(&mut self, value: &mut Value, path: &str) {
        match value {
            Value::Object(members) => {
                members.retain(|name, member| match (name.strip_suffix(SUFFIX), member.as_str()) {
                    (Some(name), Some(sealed)) => {
                        let whole = format!("{path}{name}");
                        // Secrets of services are bound to their name, those of nodes to their path.
                        let open = |attribute: &str| {
                            self.keys.try_decrypt(&EncryptedAttribute { key: self.key, attribute }.label(), sealed)
                        };
                        let opened = open(&whole).or_else(|| open(name));
                        let digest = sha256(opened.as_ref().map_or(sealed.as_bytes(), |secret| secret.as_slice()));
                        self.digests.insert(whole, digest);
                        false
                    }
                    (None, Some(verifier)) if path.is_empty() && VERIFIERS.contains(&name.as_str()) => {
                        self.digests.insert(VERIFIERS[1].to_owned(), sha256(verifier.as_bytes()));
                        false
                    }
                    _ => {
                        self.take(member, &format!("{path}{name}/"));
                        true
                    }
                })
            }
            Value::Array(items) => {
                items.iter_mut().enumerate().for_each(|(n, item)| self.take(item, &format!("{path}{n}/")));
            }
            _ => {}
        }
    }
}

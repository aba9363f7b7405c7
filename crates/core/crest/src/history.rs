//! `_action=history`: earlier versions of a resource that is [versioned](crate::Resource::versioned). AM has no such API.
//!
//! A version is the result of a read before the change, so it has no secrets (G5). It is written in the same log entry as
//! the change, and deleted with the resource. To go back, callers PUT its content: that is checked like any other change,
//! and generations never move backwards (G3). Like a file, a version can name a leaver, so that PUT needs
//! [`reusedNames`](crate::reused_names).

use crate::{Action, Call, named_schema, served::Served};
use actix_web::HttpMessage;
use quorate_app::state::{
    history::{self, EarlierVersion},
    privileges::Right,
    records::{Unreadable, changes::VersionHistory},
    views::Object,
};
use quorate_raft::{DocumentKey, Precondition, Write, documents::Change};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

/// The action.
pub const ACTION: Action = Action::new("history", Right::Read, "Earlier versions, newest first; PUT one to go back")
    .answers(named_schema::of::<History>);

/// The versions of a resource.
#[derive(Serialize, JsonSchema)]
struct History {
    /// The resource as it is now, with its `_rev`.
    #[schemars(with = "Object")]
    current: Value,
    /// Its earlier versions, newest first.
    result: Vec<EarlierVersion>,
}

/// Attributes that have no history: every version shows their current value. Otherwise going back could enable a
/// disabled client, or trust a withdrawn key again.
const ALWAYS_CURRENT: &[&str] = &[
    "agentgroup",
    "ca",
    "clientJwtPublicKey",
    "clientType",
    "formerSecretLifetime",
    "hashSalt",
    "idTokenPublicEncryptionKey",
    "jwkSet",
    "jwksUri",
    "mTLSSubjectDN",
    "mTLSTrustedCert",
    "publicKeyLocation",
    "status",
    "tls_client_auth_san_dns",
    "tls_client_auth_san_email",
    "tls_client_auth_san_ip",
    "tls_client_auth_san_uri",
    "tokenEndpointAuthMethod",
];

/// Resource as it was before the change that a request is making.
struct Before(DocumentKey, Object);

/// Replaces the attributes without history by those of `current`, at the top and in sections.
fn with_current(content: &mut Object, current: &Value) {
    for name in ALWAYS_CURRENT {
        match current.get(*name) {
            Some(value) => content.insert((*name).to_owned(), value.clone()),
            None => content.remove(*name),
        };
    }
    for (name, value) in content.iter_mut() {
        if let Some(section) = value.as_object_mut().filter(|_| name.ends_with("Config") || name == "defaults") {
            with_current(section, &current[name.as_str()]);
        }
    }
}

/// Reads a resource that is about to be changed, for [`amend`].
pub(super) async fn note(resource: &dyn Served, call: &Call<'_>, id: &str) {
    let Some(key) = resource.versioned(call.realm, id) else { return };
    if let Ok(item) = resource.read_version(call, id).await {
        keep_version(call, key, item.content).await;
    }
}

/// Makes `content` an earlier version if this request changes the document `key`. The framework does that for the
/// resource that a request addresses, so call it only before a change of another one.
pub async fn keep_version(call: &Call<'_>, key: DocumentKey, content: Object) {
    call.app.views().stored.load(&VersionHistory::key(&key)).await;
    call.request.extensions_mut().insert(Before(key, content));
}

/// Adds the writes that keep the histories of the written documents up to date.
pub(super) fn amend(call: &Call<'_>, writes: &mut Vec<Write>) {
    let (views, extensions) = (call.app.views(), call.request.extensions());
    let following = |write: &Write| -> Option<Write> {
        let key = VersionHistory::key(&write.key);
        match &write.change {
            Change::Keep | Change::Unpack => None,
            Change::Delete => views.entry(&key).map(|_| key.delete(Precondition::Any)),
            Change::Put { body, .. } => {
                let mut content = extensions.get::<Before>().filter(|before| before.0 == write.key)?.1.clone();
                if views.entry(&write.key).is_some_and(|entry| entry.document.body == *body) {
                    return None;
                }
                with_current(&mut content, &Value::Null);
                let replaced_by = call.caller?.session.data.universal_id.to_string();
                let version = EarlierVersion { replaced_at: views.now().unix_secs(), replaced_by, content };
                Some(key.put(Precondition::Any, &history::extended(views, &write.key, version)?))
            }
        }
    };
    let more: Vec<Write> = writes.iter().filter_map(following).collect();
    writes.extend(more);
}

/// Returns the result of the action.
pub(super) async fn list(
    resource: &dyn Served,
    call: &Call<'_>,
    key: &DocumentKey,
    mut current: Value,
) -> Result<Value, Unreadable> {
    call.app.views().stored.load(&VersionHistory::key(key)).await;
    // Scripts are read without a revision, but accept that of their document.
    if current["_rev"].is_null() {
        let revision = call.app.views().entry(key).map_or(0, |entry| entry.document.revision.0);
        current["_rev"] = Value::String(revision.to_string());
    }
    let mut versions = history::read(call.app.views(), key)?;
    for version in &mut versions {
        with_current(&mut version.content, &current);

        if let Some(current) = current.as_object() {
            resource.complete_version(call, &mut version.content, current);
        }
    }
    Ok(json!(History { current, result: versions }))
}

//! Encrypts the secrets in documents with the current master key.
//!
//! A secret is found by the name of its member, and its label by the members beside it. Code that stores a secret in
//! another way must add that to `labels`.

use super::{rewrite, users::Search};
use crate::{
    app::{AppState, WriteError, pace},
    identity::agent_secret,
    scripts::variables::secret,
    state::credentials::{self, OATH_DEVICES},
};
use quorate_crypto::{
    encrypted_attribute::{EncryptedAttribute, SUFFIX},
    keys::{KeyError, KeyRing},
};
use quorate_raft::{Document, DocumentKey, Write};
use serde_json::{Map, Value};
use tokio::time::Instant;

/// Name of the members with secrets that are no attributes.
const SEALED: &str = "sealed";

/// Maximum number of users in one log entry.
const BATCH: usize = 50;

/// Reason why a pass has stopped.
#[derive(Debug, thiserror::Error)]
pub enum Interrupted {
    /// A secret could not be encrypted.
    #[error(transparent)]
    Keys(#[from] KeyError),
    /// The log gave no answer.
    #[error(transparent)]
    Write(#[from] WriteError),
}

/// Returns the labels that the member `name` of `object`, which lies at `path` in the document `key`, may have.
fn labels(key: &DocumentKey, path: &str, object: &Map<String, Value>, name: &str) -> Vec<String> {
    let of_attribute = |attribute: &str| EncryptedAttribute { key, attribute }.label();
    let text = |name: &str| object.get(name).and_then(Value::as_str);
    match (name, name.strip_suffix(SUFFIX)) {
        // Secrets of services are bound to their name, those of nodes to their path.
        (_, Some(name)) => vec![of_attribute(&format!("{path}{name}")), of_attribute(name)],
        (agent_secret::SEALED, _) => text(agent_secret::VERIFIER).map(agent_secret::label).into_iter().collect(),
        (SEALED, _) => [
            text("kid").map(str::to_owned),
            text("verifier").map(agent_secret::label),
            text("id").map(|device| credentials::oath_label(key, device)),
            object.get("number").and_then(Value::as_u64).map(|number| of_attribute(&secret::attribute(number))),
        ]
        .into_iter()
        .flatten()
        .collect(),
        _ => Vec::new(),
    }
}

/// Encrypts the secrets of former keys in `value` again. Returns whether there were any.
fn reencrypt(keys: &KeyRing, key: &DocumentKey, path: &str, value: &mut Value) -> Result<bool, KeyError> {
    let mut has_changed = false;
    match value {
        Value::Object(object) => {
            let all_labels: Vec<_> = object.keys().map(|name| labels(key, path, object, name)).collect();
            for ((name, member), labels) in object.iter_mut().zip(all_labels) {
                has_changed |= reencrypt(keys, key, &format!("{path}{name}/"), member)?;
                let Value::String(text) = member else { continue };
                for label in labels {
                    if let Some(encrypted) = keys.master().reencrypt(&label, text)? {
                        (*text, has_changed) = (encrypted, true);
                    }
                }
            }
        }
        Value::Array(items) => {
            for (index, item) in items.iter_mut().enumerate() {
                has_changed |= reencrypt(keys, key, &format!("{path}{index}/"), item)?;
            }
        }
        _ => {}
    }
    Ok(has_changed)
}

fn mentions(document: &Document, name: &str) -> bool {
    str::from_utf8(&document.body).is_ok_and(|body| body.contains(name))
}

fn write_for(app: &AppState, key: DocumentKey, document: &Document) -> Result<Option<Write>, KeyError> {
    let has_secrets = mentions(document, SEALED) || mentions(document, SUFFIX);
    let body = has_secrets.then(|| serde_json::from_slice::<Value>(&document.body).ok());
    let Some(mut body) = body.flatten() else { return Ok(None) };
    Ok(reencrypt(app.keys(), &key, "", &mut body)?.then(|| rewrite(key, document, &body)))
}

async fn store(app: &AppState, writes: Vec<Write>) -> Result<usize, WriteError> {
    let (count, started) = (writes.len(), Instant::now());
    if count > 0 {
        // The next pass finds a document that somebody has changed in the meantime.
        if let Err(error @ WriteError::Unavailable(_)) = app.write(writes).await {
            return Err(error);
        }
        pace::after_step(started).await;
    }
    Ok(count)
}

/// Goes through all documents once. Returns how many had a secret of a former key: the work is done when a pass
/// finds none.
///
/// # Errors
/// See [`Interrupted`].
pub async fn pass(app: &AppState) -> Result<usize, Interrupted> {
    let collections: Vec<_> =
        app.views().collections.pin().iter().map(|(place, rows)| (place.clone(), rows.clone())).collect();
    let mut found = 0;
    for ((realm, kind), rows) in collections {
        for row in rows.iter() {
            let write = write_for(app, DocumentKey::new(&realm, kind, &row.id), &row.entry.document)?;
            found += store(app, write.into_iter().collect()).await?;
            tokio::task::consume_budget().await;
        }
    }
    let mut search = Search::new(app, |user| mentions(user, OATH_DEVICES));
    while let Some(users) = search.next(app, BATCH).await {
        let writes = users.into_iter().filter_map(|(key, user)| write_for(app, key, &user).transpose());
        found += store(app, writes.collect::<Result<_, _>>()?).await?;
    }
    Ok(found)
}

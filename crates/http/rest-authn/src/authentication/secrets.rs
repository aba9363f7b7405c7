//! Secrets in configuration objects: they are stored encrypted and shown as `null` (G5).
//!
//! [`quorate_crypto::encrypted_attribute`] encrypts and decrypts them.

use quorate_app::app::AppState;
use quorate_crest::{Error, Object};
use quorate_crypto::{
    encrypted_attribute::{EncryptedAttribute, SUFFIX, encrypted_name},
    passwords::is_secret,
};
use quorate_raft::DocumentKey;
use serde_json::Value;
use zeroize::Zeroizing;

/// Removes the secret `name` from a request, or from its group `section`. Returns `None` if it is missing or `null`;
/// then the stored secret is kept.
///
/// # Errors
/// 400 for an invalid secret. `label` is the attribute's name in the console.
pub fn taken(
    content: &mut Object,
    section: Option<&str>,
    name: &str,
    label: &str,
) -> Result<Option<Zeroizing<String>>, Error> {
    let group = match section {
        None => Some(content),
        Some(section) => content.get_mut(section).and_then(Value::as_object_mut),
    };
    match group.and_then(|group| group.remove(name)) {
        None | Some(Value::Null) => Ok(None),
        Some(Value::String(secret)) if is_secret(&secret) => Ok(Some(Zeroizing::new(secret))),
        Some(_) => Err(Error::invalid_value(label)),
    }
}

/// Encrypts all strings of `content` whose paths `is_secret` accepts; paths are names separated by `/`. Secrets that
/// are `null` or omitted keep their values in `former`. Values that a client sends under the name of an encrypted
/// secret are dropped.
///
/// # Errors
/// 400 for a secret that is too long.
pub fn seal_all(
    app: &AppState,
    key: &DocumentKey,
    content: &mut Object,
    former: Option<&Object>,
    is_secret: &dyn Fn(&str) -> bool,
) -> Result<(), Error> {
    seal_below(app, key, content, former, is_secret, "")
}

fn seal_below(
    app: &AppState,
    key: &DocumentKey,
    content: &mut Object,
    former: Option<&Object>,
    is_known: &dyn Fn(&str) -> bool,
    path: &str,
) -> Result<(), Error> {
    content.retain(|name, _| !name.ends_with(SUFFIX));
    let mut sealed = Object::new();
    for (name, value) in content.iter_mut() {
        let attribute = format!("{path}{name}");
        match value {
            Value::String(secret) if is_known(&attribute) && !secret.is_empty() => {
                if !is_secret(secret) {
                    return Err(Error::invalid_value(name));
                }
                sealed.insert(
                    encrypted_name(name),
                    EncryptedAttribute { key, attribute: &attribute }
                        .encrypt(app.keys(), secret)
                        .map_err(|_| Error::plain(500))?
                        .into(),
                );
            }
            Value::Object(inner) => {
                let former = former.and_then(|former| former.get(name)).and_then(Value::as_object);
                seal_below(app, key, inner, former, is_known, &format!("{attribute}/"))?;
            }
            Value::Array(values) => {
                for (n, value) in values.iter_mut().enumerate() {
                    if let Value::Object(inner) = value {
                        seal_below(app, key, inner, None, is_known, &format!("{attribute}/{n}/"))?;
                    }
                }
            }
            _ => {}
        }
    }
    let is_known = |name: &str| is_known(&format!("{path}{name}"));
    content.retain(|name, value| !(sealed.contains_key(&encrypted_name(name)) || (is_known(name) && value.is_null())));
    for (name, value) in former.into_iter().flatten() {
        if let Some(plain) = name.strip_suffix(SUFFIX)
            && is_known(plain)
            && !content.contains_key(plain)
        {
            sealed.entry(name.clone()).or_insert_with(|| value.clone());
        }
    }
    content.extend(sealed);
    Ok(())
}

/// Returns `stored` with `null` for each secret.
pub fn hidden(stored: &Object) -> Object {
    let shown = stored.iter().map(|(name, value)| match name.strip_suffix(SUFFIX) {
        Some(plain) => (plain.to_owned(), Value::Null),
        None => (name.clone(), hidden_value(value)),
    });
    shown.collect()
}

fn hidden_value(value: &Value) -> Value {
    match value {
        Value::Object(inner) => Value::Object(hidden(inner)),
        Value::Array(values) => values.iter().map(hidden_value).collect(),
        plain => plain.clone(),
    }
}

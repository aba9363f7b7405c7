//! The secret of a service or instance: stored encrypted, never shown (G5).

use quorate_app::app::AppState;
use quorate_crest::{
    Error, Object,
    schema::{Form, Read, Schema},
};
use quorate_crypto::encrypted_attribute::{EncryptedAttribute, encrypted_name};
use quorate_raft::DocumentKey;

/// Returns the values to store in the document `key`. If the client sent no secret, that of `former` stays.
///
/// # Errors
/// 500 if the secret cannot be encrypted.
pub(super) fn with_secret(
    app: &AppState,
    key: &DocumentKey,
    schema: &Schema,
    read: Read,
    former: Option<&Object>,
) -> Result<Object, Error> {
    let Read { mut stored, secret } = read;
    let attributes = schema.sections.iter().flat_map(|section| section.attributes);
    let Some(attribute) = attributes.into_iter().find(|attribute| matches!(attribute.form, Form::Secret)) else {
        return Ok(stored);
    };
    let name = encrypted_name(attribute.name);
    let sealed = match secret {
        Some(secret) => {
            let sealed = EncryptedAttribute { key, attribute: attribute.name }.encrypt(app.keys(), &secret);
            Some(sealed.map_err(|_| Error::plain(500))?.into())
        }
        None => former.and_then(|former| former.get(&name)).cloned(),
    };
    stored.extend(sealed.map(|sealed| (name, sealed)));
    Ok(stored)
}

//! Attributes of users that scripts change.

use crate::{
    journey::{
        node::NodeContext,
        node_error::NodeError,
        objects::{
            idm::{Patched, attribute_of, is_patchable},
            write::replace_fields,
        },
    },
    profile::{Amended, amend_as},
};
use quorate_app::{
    app::{Purpose, WriteError},
    state::{
        attributes::{self, canonical, stamped, unverified},
        email::Writer,
        principal::{is_administrator, user_of},
        sources::Source,
        user_profile,
    },
};
use quorate_crest::{Error, Object};
use quorate_raft::DocumentKey;
use serde::Deserialize;
use serde_json::Value;
use std::borrow::Cow;

/// Change of a user's attributes.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ProfileChange {
    /// Universal id of the user.
    universal_id: String,
    /// All values of each changed attribute.
    attributes: Object,
}

/// Returns the stored name of an attribute that scripts may change. Passwords and privileges are no attributes; the
/// status of an account has a node of its own.
fn writable(name: &str) -> Option<Cow<'_, str>> {
    match name {
        unverified::UNVERIFIED_ATTRIBUTES => Some(unverified::STORED.into()),
        _ => canonical(name).filter(|known| known != user_profile::STATUS.name),
    }
}

/// Whether scripts may change this field of a managed user.
pub fn may_patch(field: &str) -> bool {
    is_patchable(field) && attribute_of(field).is_none_or(|attribute| writable(&attribute).is_some())
}

/// Returns an attribute as it is stored.
fn stored(name: &str, value: &Value) -> Result<(String, Value), Error> {
    let known = writable(name).ok_or_else(|| Error::new(403, format!("scripts cannot change the attribute {name}")))?;
    let value = attributes::stored(&known, value);
    let value = value.ok_or_else(|| Error::bad_request(format!("the attribute {name} cannot have such a value")))?;
    Ok((known.into_owned(), value))
}

/// Returns as whom a script writes `attributes`. If it also writes the list `of_unverified`, it decides itself which of
/// them are verified. Otherwise it may have copied the user's input.
fn writer_of(attributes: &[(String, Value)], of_unverified: &str) -> Writer<'static> {
    let decides = attributes.iter().any(|(name, _)| name == of_unverified);

    if decides { Writer::Trusted(&Source::Administrator) } else { Writer::User { confirmed: &[] } }
}

/// Writes the change of a script.
///
/// # Errors
/// If there is no such user, if scripts may not make this change, or if it needs the user's second factor.
pub async fn write(visit: &NodeContext<'_, '_>, change: ProfileChange) -> Result<(), NodeError> {
    let context = visit.context;
    let ProfileChange { universal_id, attributes } = change;
    let unknown = || NodeError::of(format!("a script changes {universal_id}, who is no user of this realm"));
    let key = user_of(context.app.views(), context.realm, &universal_id).ok_or_else(unknown)?;

    let change = |_: &Object| Ok(Patched { attributes: attributes.clone(), ..Patched::default() });
    amend(visit, &key, &change).await?.map_err(|error| NodeError::of(error.message().to_owned()))
}

/// Writes what `change` derives from the user's current document. The inner error is a change that scripts may not make.
pub(super) async fn amend(
    visit: &NodeContext<'_, '_>,
    key: &DocumentKey,
    change: &dyn Fn(&Object) -> Result<Patched, Error>,
) -> Result<Result<(), Error>, WriteError> {
    if is_administrator(key) {
        return Ok(Err(Error::new(403, "scripts cannot change the administrator")));
    }

    let written = amend_as(visit.context.app, visit.writer_of(key), key, Purpose::SignIn, |body| {
        match change(body).and_then(|patched| apply(body, &patched)) {
            Ok(()) => Amended::Changed { value: Ok(()), ends: false },
            Err(error) => Amended::Kept(Err(error)),
        }
    });
    Ok(written.await?.unwrap_or_else(|| Err(Error::new(404, "a script changes a user who does not exist"))))
}

/// Makes a script's change in the document of a user.
pub(super) fn apply(body: &mut Object, change: &Patched) -> Result<(), Error> {
    let attributes =
        change.attributes.iter().map(|(name, value)| stored(name, value)).collect::<Result<Vec<_>, _>>()?;

    let of_addresses = [user_profile::MAIL.name, user_profile::UNVERIFIED_MAIL.name];
    let (addresses, others): (Vec<_>, Vec<_>) =
        attributes.into_iter().partition(|(name, _)| of_addresses.contains(&name.as_str()));

    for (part, list) in [(others, unverified::STORED), (addresses, user_profile::UNVERIFIED_MAIL.name)] {
        let writer = writer_of(&part, list);
        if !attributes::apply(body, part, writer) {
            return Err(Error::bad_request("the user's profile would become too large"));
        }
    }

    replace_fields(body, &change.others).map_err(Error::bad_request)?;
    stamped(body);
    Ok(())
}

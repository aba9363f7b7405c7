//! Attributes of users that scripts change.

use crate::{
    journey::{node::NodeContext, node_error::NodeError},
    profile::{Amended, amend_as},
};
use quorate_app::{
    app::Purpose,
    state::{
        attributes::{self, canonical, stamped, unverified},
        email::Writer,
        principal::{is_administrator, user_of},
        sources::Source,
        user_profile,
    },
};
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;

/// Change of a user's attributes.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ProfileChange {
    /// Universal id of the user.
    universal_id: String,
    /// All values of each changed attribute.
    attributes: BTreeMap<String, Value>,
}

/// Returns an attribute as it is stored. Passwords and privileges are no attributes; the status of an account has a
/// node of its own.
fn stored(name: &str, value: &Value) -> Result<(String, Value), NodeError> {
    let known = match name {
        unverified::UNVERIFIED_ATTRIBUTES => Some(unverified::STORED.into()),
        _ => canonical(name).filter(|known| known != user_profile::STATUS.name),
    };
    let known = known.ok_or_else(|| NodeError::of(format!("scripts cannot change the attribute {name}")))?;
    let value = attributes::stored(&known, value);
    let value = value.ok_or_else(|| NodeError::of(format!("the attribute {name} cannot have such a value")))?;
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
    if is_administrator(&key) {
        return Err(NodeError::of("scripts cannot change the administrator"));
    }
    let attributes = attributes.iter().map(|(name, value)| stored(name, value)).collect::<Result<Vec<_>, _>>()?;

    let of_addresses = [user_profile::MAIL.name, user_profile::UNVERIFIED_MAIL.name];
    let (addresses, others): (Vec<_>, Vec<_>) =
        attributes.into_iter().partition(|(name, _)| of_addresses.contains(&name.as_str()));
    let parts = [(others, unverified::STORED), (addresses, user_profile::UNVERIFIED_MAIL.name)];

    let written = amend_as(context.app, visit.writer_of(&key), &key, Purpose::SignIn, |body| {
        match parts.iter().all(|(part, list)| attributes::apply(body, part.clone(), writer_of(part, list))) {
            true => {
                stamped(body);
                Amended::Changed { value: true, ends: false }
            }
            false => Amended::Kept(false),
        }
    });
    match written.await?.ok_or_else(unknown)? {
        true => Ok(()),
        false => Err(NodeError::of("the user's profile would become too large")),
    }
}

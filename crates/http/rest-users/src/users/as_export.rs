//! `?asExport=true`: users with what other systems have said about them (ADR 84). Only a new user gets that from a request.

use super::{blocks::BLOCKED_BY, manager};
use quorate_app::state::{
    managers::{
        MANAGED_BY, Manager,
        exported::{self, AS_EXPORT, SOURCES},
    },
    privileges::{Endpoint, Right},
    sources::{Source, blocks},
    views::Views,
};
use quorate_crest::{Call, Error, Item, Object};
use quorate_raft::{FormatLevel, RealmPath};
use serde::Deserialize;
use std::collections::BTreeSet;

/// Whether a response is to have this form.
pub(super) fn is_requested(call: &Call<'_>) -> bool {
    call.params.get(AS_EXPORT) == Some("true")
        && call.app.format_level() >= FormatLevel::L7
        && call.may(Endpoint::Users, Right::Read)
}

/// Converts a response with the stored `user` to this form.
pub(super) fn add_sources(views: &Views, realm: &RealmPath, item: &mut Item, user: &Object) {
    item.content.insert(MANAGED_BY.to_owned(), Manager::of(user).to_string().into());
    item.content.insert(SOURCES.to_owned(), exported::sources_of(views, realm, user).into());
}

/// Writes the sources and the blocks in `content` to a new user, if it has this form.
pub(super) fn restore(call: &Call<'_>, content: &Object, user: &mut Object) -> Result<(), Error> {
    let Some(sources) = content.get(SOURCES) else { return Ok(()) };
    manager::check_level(call)?;

    // The status decides whether there are any, because that is what people edit.
    if let Some(listed) = content.get(BLOCKED_BY).filter(|_| !blocks::of(&*user).is_empty()) {
        let listed = BTreeSet::<Source>::deserialize(listed).ok().filter(|listed| !listed.is_empty());
        blocks::store(user, &listed.ok_or_else(|| Error::invalid_value(BLOCKED_BY))?);
    }

    exported::restore(user, sources).map_err(|error| Error::bad_request(error.to_string()))
}

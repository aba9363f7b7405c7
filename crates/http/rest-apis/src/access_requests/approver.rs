//! Keeps the author of a request apart from its approval. No privilege lifts these checks.
//!
//! With `requireSecondPerson`, a client is neither author nor approver: whoever can start its pipeline could be both.

use super::{AccessRequest, author::Author};
use crate::apis::Current;
use quorate_app::state::privileges::Right;
use quorate_crest::{Call, Error};
use quorate_policy::api::Api;
use quorate_raft::{DocumentKey, Kind};
use quorate_rest::ownership::{Manager, Ownable};

/// Checks that an API accepts requests of this user or client.
pub(super) fn check_author(api: &Api, author: &DocumentKey) -> Result<(), Error> {
    if api.requires_second_person && author.kind != Kind::User {
        return Err(needs_second_person(api, "it accepts no request that a client has made. Request access as a user"));
    }
    Ok(())
}

/// Checks that the caller is a second person, if the API requires one.
pub(super) fn check_approval(call: &Call<'_>, api: &Api, Author(author): &Author) -> Result<(), Error> {
    let approver = &call.signed_in()?.session.data.subject;

    check_author(api, author)?;
    check_is_person(api, approver)?;
    if api.requires_second_person && approver == author {
        return Err(needs_second_person(api, "you cannot approve your own request. Ask another owner of the API"));
    }
    Ok(())
}

/// Checks that the caller may delete an approved request: it manages the API, and is not the author.
pub(super) fn check_deletion(call: &Call<'_>, request: &AccessRequest) -> Result<(), Error> {
    let caller = &call.signed_in()?.session.data.subject;
    let api = Current::named(call, &request.api)?;
    let author = Author::find(call.app.views(), call.realm, &request.requested_by);

    let is_author = author.is_some_and(|Author(author)| author == *caller);
    if is_author || !Manager::of(call, Ownable::Api, Right::Modify).manages(&api.entry) {
        return Err(Error::new(
            403,
            "An approved request is the record of its approval. Only an owner of the API who is not its author deletes it.",
        ));
    }
    check_is_person(&api.api, caller)
}

fn check_is_person(api: &Api, caller: &DocumentKey) -> Result<(), Error> {
    if api.requires_second_person && caller.kind != Kind::User {
        return Err(needs_second_person(api, "a client cannot do this. Ask a user who owns the API"));
    }
    Ok(())
}

fn needs_second_person(api: &Api, consequence: &str) -> Error {
    Error::new(403, format!("The API `{}` requires a second person, so {consequence}.", api.name))
}

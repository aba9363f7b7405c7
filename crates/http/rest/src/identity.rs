//! Common rules for users, groups and agents: unique names, and sizes of passwords.

use quorate_app::{
    app::WriteError,
    identity::names::{absent, rivals},
    state::principal::{NameError, NewName},
};
use quorate_crest::{Call, Error};
use quorate_raft::{LogPosition, Rejection, Write};

pub use quorate_app::identity::names::{AGENT_KINDS, Named};
pub use quorate_crypto::passwords::is_secret;

/// Checks early whether another subject of the realm has this name, on this node's state. [`create`] makes the final
/// decision.
pub fn is_taken(call: &Call<'_>, name: &str, wanted: Named) -> bool {
    quorate_app::identity::names::is_taken(call.app.views(), call.realm, name, wanted)
}

/// Error for a subject that was not created.
pub enum NotCreated {
    /// Another kind of subject has the name.
    Taken,
    /// Any other error.
    Other(WriteError),
}

/// Creates the document of a subject if its name is free. Both happen in one log entry, so that only one of two
/// concurrent writers gets the name.
///
/// # Errors
/// See [`NotCreated`].
pub async fn create(call: &Call<'_>, write: Write, name: &str, wanted: Named) -> Result<LogPosition, NotCreated> {
    create_all(call, vec![write], name, wanted).await
}

/// Like [`create`], with several writes that succeed or fail together.
///
/// # Errors
/// See [`NotCreated`].
pub async fn create_all(
    call: &Call<'_>,
    mut writes: Vec<Write>,
    name: &str,
    wanted: Named,
) -> Result<LogPosition, NotCreated> {
    let rivals = rivals(call.realm, name, wanted);
    writes.extend(rivals.iter().map(absent));
    match call.write_all(writes).await {
        Ok(revision) => Ok(revision),
        Err(WriteError::Rejected(Rejection::Exists(key))) if rivals.contains(&key) => Err(NotCreated::Taken),
        Err(error) => Err(NotCreated::Other(error)),
    }
}

/// Checks the name of a new user, group, client or agent. `label` is the attribute in AM's error message.
///
/// # Errors
/// 400 if no new identity may have this name.
pub fn new_name<'n>(name: &'n str, label: &str) -> Result<NewName<'n>, Error> {
    NewName::parse(name).map_err(|error| match error {
        NameError::Invalid => Error::invalid_value(label),
        NameError::Reference | NameError::Invisible(_) => Error::bad_request(error.to_string()),
    })
}

//! The step that replaces a temporary password.

use crate::{
    journey::{
        callback::{Callback, Message, Purpose},
        node::{NodeContext, Step},
        node_error::NodeError,
    },
    password_policy::{self, ChosenBy},
    profile::{Amended, amend},
};
use quorate_app::state::{attributes::stamped, consensus::Unavailable, credentials, user_profile};
use quorate_crypto::passwords::NewPasswordError;

/// Explanation of the step. Pages translate it.
pub const TEMPORARY: &str = "Your password is temporary. Choose a new one.";
/// Message for two different entries. Pages translate it.
pub const MISMATCH: &str = "The passwords do not match.";

fn ask(tone: Message, text: &str) -> Result<Step, NodeError> {
    let new = |prompt: &str| Callback::password(prompt).with_purpose(Purpose::NewPassword);
    Step::ask(vec![Callback::text_output(tone, text), new("New Password"), new("Confirm Password")])
}

/// Asks for a new password, and stores it.
pub(super) async fn change(visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
    let [_, new, repeated] = visit.answers else { return ask(Message::Information, TEMPORARY) };
    let (app, key, new) = (visit.context.app, visit.subject()?, new.text());
    if new != repeated.text() {
        return ask(Message::Error, MISMATCH);
    }
    if let Err(violation) = password_policy::check(app, &key.realm, &key.id, new, ChosenBy::User) {
        return ask(Message::Error, &violation.to_string());
    }
    let profile = visit.profile()?;
    let temporary = profile.as_ref().and_then(|entry| user_profile::PASSWORD.hash(entry.json()));
    if app.passwords().verify(temporary, new).await.map_err(Unavailable::from)? {
        return ask(Message::Error, TEMPORARY);
    }
    let hash = match app.passwords().hash(new).await {
        Ok(hash) => hash,
        Err(NewPasswordError::Overloaded(overloaded)) => return Err(Unavailable::from(overloaded).into()),
        Err(error) => return ask(Message::Error, &error.to_string()),
    };
    let written = amend(app, &key, |body| {
        if user_profile::PASSWORD.hash(body) != temporary {
            return Amended::Kept(false);
        }
        credentials::replace_password(body, hash.clone());
        stamped(body);
        Amended::Changed { value: true, ends: true }
    });
    if written.await? != Some(true) {
        return Err(NodeError::of("the account has changed since the journey began"));
    }
    visit.note_new_generation();
    // The new password has ended that session.
    visit.journey.upgrades = None;
    Step::done()
}

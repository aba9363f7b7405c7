//! The steps that verify the password, and that replace a temporary one.

use crate::{
    Identities,
    journey::{
        callback::{Callback, Message, Purpose},
        node::{NodeContext, Step},
        node_error::NodeError,
        nodes::credentials::{Checked, check},
    },
    lockout::{self, Counter},
    password_policy::{self, ChosenBy},
    profile::{Amended, amend_as},
};
use quorate_app::{
    app,
    guards::Writer,
    state::{attributes::stamped, consensus::Unavailable, credentials, user_profile},
};
use quorate_crypto::passwords::NewPasswordError;

/// Explanation of the step. Pages translate it.
pub const TEMPORARY: &str = "Your password is temporary. Choose a new one.";
/// Message for two different entries. Pages translate it.
pub const MISMATCH: &str = "The passwords do not match.";

fn ask(tone: Message, text: &str) -> Result<Step, NodeError> {
    let new = |prompt: &str| Callback::password(prompt).with_purpose(Purpose::NewPassword);
    Step::ask(vec![Callback::text_output(tone, text), new("New Password"), new("Confirm Password")])
}

/// Asks for the password of the journey's user. A wrong one counts towards the lockout, and ends the journey.
pub(super) async fn verify(visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
    let Some(answer) = visit.answers.first() else { return Step::ask(vec![Callback::password("Password")]) };
    let context = visit.context;
    let user = visit.subject()?;
    visit.journey.state.put_transient("password", answer.text());

    if !matches!(Box::pin(check(visit, Identities::Users)).await?, Checked::Right) {
        lockout::failed(context.app, &context.settings.accountlockout, &user, &Counter::Password, context.now).await?;
        return Err(NodeError::of("the journey has verified only a second factor, and the password is wrong"));
    }
    if visit.subject()? != user {
        return Err(NodeError::of("the password belongs to another user than the second factor"));
    }

    visit.journey.note_outcome("DataStoreDecisionNode", "true");
    Step::done()
}

/// Asks for a new password, and stores it.
pub(super) async fn change(visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
    let [_, new, repeated] = visit.answers else { return ask(Message::Information, TEMPORARY) };
    let (app, key, new) = (visit.context.app, visit.subject()?, new.text());
    if new != repeated.text() {
        return ask(Message::Error, MISMATCH);
    }
    if let Err(violation) = password_policy::check_for(app, &key, new, ChosenBy::User) {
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
    let written = amend_as(app, Writer::PasswordRenewal, &key, app::Purpose::EndAccess, |body| {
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

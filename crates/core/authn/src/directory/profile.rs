//! What a login or a check copies from an entry into its user (ADR 84): the mapped attributes, and the time of the last
//! change of the password. A later time ends the user's sessions and tokens.

use super::{Source, account::Account, standing::password_time};
use crate::profile::{Amended, amend_as};
use quorate_app::{
    app::{AppState, Purpose, WriteError},
    guards::Writer,
    identity::{adoption, managed_attributes::Statement},
    state::{
        attributes::stamped,
        credentials,
        links::{DIRECTORY_PASSWORD_TIME, IMPORTED_ENTRY},
        managers::Manager,
        views::Object,
    },
};
use quorate_outbound::ldap::Person;
use quorate_raft::{DocumentKey, FormatLevel};
use serde_json::{Value, json};

/// The part of an entry that its user follows.
pub(super) struct Profile {
    statement: Statement,
    password_time: i64,
}

impl Profile {
    pub(super) async fn of(app: &AppState, source: &Source, key: &DocumentKey, user: &Object, person: &Person) -> Self {
        let mut statement = Statement::new(source.origin.clone());
        for (local, own) in &source.created {
            statement.map(local, &json!(person.values(own)));
        }
        statement.check_addresses(app.views(), key, user, |_| true).await;

        Self { statement, password_time: password_time(person) }
    }

    /// Writes it into a user's document. Returns whether the password has changed since it was last written.
    pub(super) fn write(&self, key: &DocumentKey, user: &mut Object) -> bool {
        if Manager::of(&*user) == Manager::Directory {
            self.statement.write_or_distrust(key, user);
        }

        // A replica may still have an earlier time.
        let known = user.get(DIRECTORY_PASSWORD_TIME).and_then(Value::as_i64);
        let latest = known.map_or(self.password_time, |known| known.max(self.password_time));
        user.insert(DIRECTORY_PASSWORD_TIME.to_owned(), latest.into());
        user.remove(IMPORTED_ENTRY);

        // An import has copied the former password.
        let has_changed = known.is_some_and(|known| known < latest);
        if has_changed && credentials::has_imported_password(&*user) {
            credentials::remove_password(user);
        }
        has_changed
    }
}

/// Lets the directory adopt the user of an entry, and updates it. Returns whether a new password has ended its sessions.
pub(super) async fn follow(
    app: &AppState,
    source: &Source,
    account: &Account,
    person: &Person,
) -> Result<bool, WriteError> {
    if app.format_level() < FormatLevel::L7 {
        return Ok(false);
    }

    let key = &account.key;
    let profile = Profile::of(app, source, key, &account.body, person).await;
    let update = |body: &mut Object| {
        let before = body.clone();
        adoption::adopt(app.views(), key, body, &Manager::Directory);
        let ends = profile.write(key, body);

        if *body == before {
            return Amended::Kept(false);
        }
        stamped(body);
        Amended::Changed { value: ends, ends }
    };

    // Most users of a check are up to date, and need not be loaded.
    adoption::load(app.views(), key, &*account.body).await;
    if matches!(update(&mut Object::clone(&account.body)), Amended::Kept(_)) {
        return Ok(false);
    }

    app.views().stored.load(key).await;
    Ok(amend_as(app, Writer::Manager, key, Purpose::SignIn, update).await? == Some(true))
}

//! Validation of a new user, for a single request and for an import.

use super::{
    check_password, check_upgraded,
    profile::{Changes, PASSWORD, shown, text},
    verifier,
};
use crate::identity;
use quorate_app::{
    app::put,
    identity::names::{self, Named},
    state::{
        attributes,
        email::Source,
        principal::{is_reservation, user_id},
        user_profile::{self, SUBJECT, USERNAME},
    },
};
use quorate_authn::password_policy::ChosenBy;
use quorate_crest::{Call, Error, Object};
use quorate_raft::{DocumentKey, Kind, LogPosition, Precondition, Write};
use serde_json::Value;

/// Valid user that is not stored yet.
pub(super) struct NewUser {
    pub key: DocumentKey,
    pub body: Object,
    /// Writes that keep its name and subject unique.
    reservations: Vec<Write>,
}

pub(super) fn name_taken(name: &str) -> Error {
    Error::new(409, format!("An agent with the name {name} exists"))
}

/// Whether a text is allowed as the claim `sub` (OpenID Connect Core §2).
fn is_subject(text: &str) -> bool {
    (1..=255).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_graphic())
}

impl NewUser {
    /// Validates the content of a request. Returns `None` if the user exists.
    pub async fn of(call: &Call<'_>, id: Option<&str>, content: &Object) -> Result<Option<Self>, Error> {
        let (views, mut content) = (call.app.views(), content.clone());
        let name = id.or_else(|| USERNAME.stored(&content).and_then(text)).unwrap_or_default();
        let blank = shown(&DocumentKey::new(call.realm, Kind::User, &user_id(name)), LogPosition(0), &Object::new());
        // `null` creates a user without a password, who cannot sign in with one until it is set.
        let has_password = content.get(PASSWORD).is_none_or(|password| !password.is_null());
        if !has_password {
            content.remove(PASSWORD);
        }
        let subject = content.remove(SUBJECT.name);
        let changes = Changes::of(&content, &blank.content)?;
        if id.zip(changes.username).is_some_and(|(id, username)| user_id(id) != user_id(username)) {
            return Err(Error::bad_request("id in path does not match id in request body"));
        }
        let name = changes.username.or(id).filter(|name| !name.is_empty());
        let name = name.ok_or_else(|| Error::bad_request("Identity name not provided"))?;
        let mut body = attributes::of_new_user(identity::new_name(name, "username")?);
        let key = DocumentKey::new(call.realm, Kind::User, &user_id(name));
        if views.entry(&key).is_some() {
            return Ok(None);
        }
        let rivals = names::rivals(call.realm, name, Named::User);
        match rivals.iter().find(|rival| views.entry(rival).is_some()) {
            Some(rival) if is_reservation(rival) => {
                return Err(Error::new(409, format!("{name} is the subject of another user")));
            }
            Some(_) => return Err(name_taken(name)),
            None => {}
        }
        let mut reservations: Vec<Write> = rivals.iter().map(names::absent).collect();
        if let Some(subject) = &subject {
            check_upgraded(call)?;
            let subject = text(subject).filter(|subject| is_subject(subject));
            let subject = subject
                .ok_or_else(|| Error::bad_request("subject must be 1 to 255 ASCII characters without spaces"))?;
            let taken = || Error::new(409, format!("The subject {subject} belongs to another user or client"));
            reservations.extend(names::reserve_subject(views, &key, subject).ok_or_else(taken)?);
            SUBJECT.set(&mut body, subject);
        }
        let password = changes.password;
        if has_password {
            let password = password.ok_or_else(|| Error::bad_request(format!("{PASSWORD} is required")))?;
            check_password(call, &key, password, ChosenBy::Administrator)?;
        }
        changes.apply(&mut body, Source::Trusted)?;
        if let Some(password) = password {
            user_profile::PASSWORD.set_hash(&mut body, verifier(call, password).await?);
        }
        attributes::stamped(&mut body);
        Ok(Some(Self { key, body, reservations }))
    }

    pub fn name(&self) -> &str {
        USERNAME.get(&self.body).unwrap_or_default()
    }

    /// Returns the writes that create the user. They belong in one log entry.
    pub fn writes(&self) -> Vec<Write> {
        let own = put(self.key.clone(), Precondition::Absent, &Value::Object(self.body.clone()), Vec::new(), false);
        std::iter::once(own).chain(self.reservations.iter().cloned()).collect()
    }
}

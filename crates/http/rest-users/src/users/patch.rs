//! PATCH of a user: administrators set the password, or the security questions for a forgotten password.
//!
//! | behaviour                                           | code                |
//! |-----------------------------------------------------|---------------------|
//! | administrators only                                 | [`may_patch`]       |
//! | version 3.0 and later                               | [`may_patch`]       |
//! | only `replace`, only `userPassword`, `kbaInfo`      | [`Replacement::of`] |
//! | 403 for an inactive user                            | [`apply`]           |
//! | the response has the id `result` and the revision 1 | [`apply`]           |

use super::{
    Stored, check_password, find, not_found, outranked,
    profile::{PASSWORD, kba_shown, text},
};
use quorate_app::{
    app::{Purpose, put},
    state::{
        attributes::stamped,
        credentials,
        user_profile::{self, Status},
    },
};
use quorate_authn::{
    password_policy::ChosenBy,
    questions::{self, MAX_QUESTIONS, QUESTIONS as KBA},
};
use quorate_crest::{Call, Error, Item, Match, Object, Version, unchanged};
use quorate_crypto::passwords::is_secret;
use serde_json::Value;

/// Supported PATCH operation.
#[derive(Debug, PartialEq)]
pub enum Replacement<'p> {
    /// `userPassword`
    Password(&'p str),
    /// `kbaInfo`
    Questions(&'p [Value]),
}

impl<'p> Replacement<'p> {
    /// Parses an operation from its name, its field without slashes, and its value.
    ///
    /// # Errors
    /// 400 with AM's error text.
    pub fn of(operation: &str, field: &str, value: Option<&'p Value>) -> Result<Self, Error> {
        if !operation.eq_ignore_ascii_case("replace") {
            return Err(Error::bad_request(format!("PATCH of user does not support operation {operation}")));
        }
        match field.to_lowercase().as_str() {
            PASSWORD => {
                let password = value.and_then(text).filter(|password| is_secret(password));
                password.map(Self::Password).ok_or_else(|| Error::invalid_value("userPassword"))
            }
            "kbainfo" => {
                let questions = value.and_then(Value::as_array).filter(|questions| questions.len() <= MAX_QUESTIONS);
                questions.map(|questions| Self::Questions(questions)).ok_or_else(|| Error::invalid_value(KBA))
            }
            _ => Err(Error::bad_request(format!(
                "For the object type user, field \"{field}\" cannot be altered by PATCH"
            ))),
        }
    }
}

/// Checks that the caller is an administrator and the version supports PATCH.
///
/// # Errors
/// 401, 403, 501.
pub fn may_patch(call: &Call<'_>) -> Result<(), Error> {
    let caller = call.signed_in()?;
    if !caller.administers(call.realm) {
        return Err(Error::new(403, "Only admin can patch user values"));
    }
    if call.version < Version(3, 0) { Err(Error::unsupported()) } else { Ok(()) }
}

/// Applies all `replacements` to the user `id`, or none.
///
/// # Errors
/// 404 for an unknown user; 403 for a user who is inactive or has more privileges than the caller; 412 for another
/// revision.
pub async fn apply(call: &Call<'_>, id: &str, replacements: &[Replacement<'_>], when: &Match) -> Result<Item, Error> {
    let Stored { key, revision, mut body } = find(call, id).await.ok_or_else(not_found)?;
    let when = unchanged(when, id, revision)?;
    outranked(call, &key)?;
    if user_profile::STATUS.get(&body) == Status::Inactive {
        return Err(Error::plain(403));
    }
    let mut new_generation = false;
    let mut content = Object::new();
    for replacement in replacements {
        match replacement {
            Replacement::Password(password) => {
                check_password(call, &key, password, ChosenBy::Administrator)?;
                credentials::replace_password(&mut body, super::verifier(call, password).await?);
                super::emergency_password::note(call, &key, &mut body)?;
                new_generation = true;
            }
            Replacement::Questions(given) => {
                let mut stored = Vec::with_capacity(given.len());
                for question in *given {
                    let question = questions::stored(call.app.passwords(), question).await?;
                    stored.push(question.ok_or_else(|| Error::invalid_value(KBA))?);
                }
                let stored = Value::Array(stored);
                content.insert(KBA.into(), kba_shown(&stored));
                body.insert(KBA.into(), stored);
            }
        }
    }
    stamped(&mut body);
    let write = put(key, when, &Value::Object(body), Vec::new(), new_generation);
    call.write_for(Purpose::of_edit(new_generation), vec![write]).await?;
    Ok(Item { id: "result".into(), revision: Some("1".into()), content })
}

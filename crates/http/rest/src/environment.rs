//! `/json/{realm}/realm-config/environment`: variables and secrets for scripts ([`quorate_scripts::variables`]).
//!
//! | behaviour                                                | code                          |
//! |----------------------------------------------------------|-------------------------------|
//! | `…/variables[/{name}]`; action `setDescription`          | [`Variables`]                 |
//! | `…/secrets[/{name}]`; values are never returned          | [`Secrets`]                   |
//! | `…/secrets/{name}/versions[/{n}]`; action `changestatus` | [`Versions`]                  |
//! | `/environment/…`: the same in the hosted service's forms | [`hosted`]                    |
//! | changes take effect at once, nothing waits for a restart | `loaded`, [`hosted::Startup`] |

pub mod hosted;
mod secrets;
mod variables;

use quorate_app::{app::WriteError, clock};
use quorate_scripts::variables::{Stored, VariableInfo, find, write};
pub use secrets::{Secrets, Versions};
pub use variables::Variables;

use crate::routes::{Routes, Scope};
use base64::{Engine, engine::general_purpose::STANDARD};
use jiff::Timestamp;
use quorate_crest::{Call, Error, Object};
use quorate_raft::{Precondition, Rejection};
use serde_json::Value;
use zeroize::Zeroizing;

/// Adds the resources below `path`.
pub(super) fn routes(routes: Routes, scope: Scope, path: &str) -> Routes {
    routes
        .resource(scope, &format!("{path}/variables"), Variables)
        .resource(scope, &format!("{path}/secrets"), Secrets)
        .below(scope, &format!("{path}/secrets/{{secret}}/versions"), |ids| Versions { secret: ids.concat() })
}

/// Formats a time in milliseconds since 1970.
fn date(at: u64) -> Value {
    Timestamp::from_millisecond(i64::try_from(at).unwrap_or(i64::MAX)).unwrap_or_default().to_string().into()
}

/// Returns the members that variables and secrets have in common.
fn described(about: &VariableInfo) -> Object {
    Object::from_iter([
        ("description".to_owned(), about.description.as_str().into()),
        ("lastChangeDate".to_owned(), date(about.changed)),
        ("lastChangedBy".to_owned(), about.changed_by.as_str().into()),
        ("loaded".to_owned(), true.into()),
    ])
}

/// Refuses members other than `names`, which are those of responses.
fn check_members(content: &Object, names: &[&str]) -> Result<(), Error> {
    match content.keys().all(|name| name.starts_with('_') || names.contains(&name.as_str())) {
        true => Ok(()),
        false => Err(Error::invalid_attribute(names.iter().copied())),
    }
}

/// Returns the text of a member; `None` if it is missing.
fn text<'c>(content: &'c Object, name: &str) -> Result<Option<&'c str>, Error> {
    match content.get(name) {
        None | Some(Value::Null) => Ok(None),
        Some(Value::String(text)) => Ok(Some(text)),
        Some(_) => Err(Error::invalid_value(name)),
    }
}

/// Decodes `valueBase64`; `None` if it is missing. The error does not contain the value.
fn value(content: &Object) -> Result<Option<Zeroizing<String>>, Error> {
    let Some(encoded) = text(content, "valueBase64")? else {
        return Ok(None);
    };
    let decoded = STANDARD.decode(encoded).ok().and_then(|bytes| String::from_utf8(bytes).ok());
    decoded
        .map(|value| Some(Zeroizing::new(value)))
        .ok_or_else(|| Error::bad_request("The value is not base64 of UTF-8"))
}

/// Returns the description of a request, or else the former one, with the caller as the author of the change.
fn about(call: &Call<'_>, content: &Object, former: Option<&VariableInfo>) -> Result<VariableInfo, Error> {
    let description = match text(content, "description")? {
        Some(description) => description.to_owned(),
        None => former.map(|about| about.description.clone()).unwrap_or_default(),
    };
    Ok(VariableInfo { description, changed_by: call.signed_in()?.name().to_owned(), changed: clock::now().0 }
        .checked()?)
}

/// Changes a variable or secret, and returns the result of `change`. Tries again if another request changed it in the
/// meantime.
async fn changed<T>(
    call: &Call<'_>,
    name: &str,
    absent: impl Fn() -> Error,
    change: impl Fn(&mut Stored) -> Result<T, Error>,
) -> Result<T, Error> {
    let attempt = async || -> Result<T, Error> {
        let (revision, stored) = find(call.app, call.realm, name)?.ok_or_else(&absent)?;
        let mut stored = Stored::clone(&stored);
        let result = change(&mut stored)?;

        match call.write(write(call.realm, name, Precondition::Revision(revision), &stored)).await {
            Ok(_) => Ok(result),
            // It may have been created again.
            Err(WriteError::Rejected(Rejection::Missing(_))) => Err(Error::stale(name)),
            Err(error) => Err(error.into()),
        }
    };
    call.app.retries(&(call.realm, "environment", name)).run(attempt).await
}

/// Changes the description.
async fn set_description(
    call: &Call<'_>,
    name: &str,
    content: &Object,
    absent: impl Fn() -> Error,
    is_one: impl Fn(&Stored) -> bool,
) -> Result<(), Error> {
    check_members(content, &["description"])?;
    changed(call, name, &absent, |stored| {
        if !is_one(stored) {
            return Err(absent());
        }
        let next = about(call, content, Some(stored.about_mut()))?;
        *stored.about_mut() = next;
        Ok(())
    })
    .await
}

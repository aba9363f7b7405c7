//! Actions of `users`.
//!
//! | action                                  | allowed for    | code               |
//! |-----------------------------------------|----------------|--------------------|
//! | `changePassword`                        | the user       | `change_password`  |
//! | `idFromSession`                         | any session    | `id_from_session`  |
//! | `validateGoto`                          | any session    | `validate_goto`    |
//! | `forgotPassword` and other self-service | anyone         | `self_service`     |
//! | `setGroups`                             | administrators | `memberships::set` |
//! | `lockout`, `unlock`                     | administrators | [`lockout`]        |
//! | `invite`                                | administrators | `invite`           |
//! | `tryMapping`, `bindMapping`             | administrators | `mappings`         |
//! | `template`, `schema`, from version 4    | administrators | `schema`           |

use super::{Stored, check_password, check_recent_factor, find, lockout, memberships, not_found, outranked};
use crate::users::profile::{PASSWORD, text};
use futures_util::TryFutureExt;
use quorate_app::{
    app::{Purpose, put},
    guards,
    identity::{base_url::BaseUrl, origin},
    state::{
        attributes::stamped,
        credentials,
        user_profile::{self, Declaration, Form, Status},
    },
};
use quorate_authn::{
    attempts::{self, Attempt},
    invitation::{Invitation, NotSent},
    journey::goto,
    password_policy::ChosenBy,
};
use quorate_base::boxed;
use quorate_crest::{Call, Error, Object, Version};
use quorate_crypto::passwords::is_secret;
use quorate_raft::Precondition;
use serde_json::{Value, json};

/// Actions of the collection that only need a session.
pub(super) const SIGNED_IN: &[&str] = &["idFromSession", "validateGoto"];

/// Actions of the collection that unauthenticated callers may use.
pub(super) const OPEN: &[&str] = &["forgotPassword", "forgotPasswordReset", "register", "confirm", "anonymousCreate"];

#[boxed(?Send)]
pub(super) async fn run(call: &Call<'_>, id: Option<&str>, name: &str, content: &Object) -> Result<Value, Error> {
    let newest = call.version >= Version(4, 0);
    match (id, name) {
        (Some(id), "changePassword") if call.version >= Version(2, 0) => {
            change_password(call, id, content).await?;
            Ok(json!({}))
        }
        (Some(id), "setGroups") => {
            memberships::set(call, id, content).await?;
            Ok(json!({}))
        }
        (Some(id), "lockout") => lockout::read(call, id, content).await,
        (Some(id), "unlock") => lockout::unlock(call, id).await,
        (Some(id), "invite") => Box::pin(invite(call, id)).await,
        (None, "import") => Box::pin(super::import::run(call, content)).await,
        (None, "listImported") => super::import::listing::run(call, content).await,
        (None, "reviewImported") => Box::pin(super::import::review::run(call, content)).await,
        (None, "tryMapping") => Box::pin(super::mappings::run(call, content)).await,
        (None, "bindMapping") => Box::pin(super::mappings::bind(call, content)).await,
        (None, "idFromSession") => id_from_session(call),
        (None, "validateGoto") => validate_goto(call, content),
        (None, open) if OPEN.contains(&open) => Err(self_service(open, content)),
        (None, "template") if newest => {
            Ok(json!({(user_profile::USERNAME.name): "", (user_profile::STATUS.name): Status::Active.to_json()}))
        }
        (None, "schema") if newest => Ok(schema()),
        (Some(_), _) => Err(Error::new(501, format!("{name} not supported for resource instances"))),
        (None, _) => Err(Error::unsupported()),
    }
}

/// Changes a user's password. The old password is required, so that a stolen session is not enough.
async fn change_password(call: &Call<'_>, id: &str, content: &Object) -> Result<(), Error> {
    let missing = |name: &str| Error::bad_request(format!("'{name}' attribute not set in JSON content."));
    let given = |name: &str| content.get(name).and_then(text).ok_or_else(|| missing(name));
    let (new, old) = (given(PASSWORD)?, given("currentpassword")?);
    let Stored { key, revision, mut body } = find(call, id).await.ok_or_else(not_found)?;
    outranked(call, &key)?;
    if call.is_user(&key.id) {
        check_recent_factor(call)?;
    }
    let verifier = user_profile::PASSWORD.hash(&body);
    let attempt = Attempt::new(key.clone(), origin::address(call.app, call.request));
    if !attempts::guarded(call.state()?, &attempt, call.app.passwords().verify(verifier, old).err_into()).await? {
        return Err(super::wrong_password());
    }
    if !is_secret(new) {
        return Err(Error::invalid_value(PASSWORD));
    }
    check_password(call, &key, new, ChosenBy::User)?;
    credentials::replace_password(&mut body, call.app.passwords().hash(new).await?);
    stamped(&mut body);
    // Write only if the revision is the one that was checked, so that of two concurrent changes only one succeeds.
    let write = put(key, Precondition::Revision(revision), &Value::Object(body), Vec::new(), true);
    call.write_for(Purpose::EndAccess, vec![write]).await?;
    Ok(())
}

/// Mails a user a link for setting a password.
async fn invite(call: &Call<'_>, id: &str) -> Result<Value, Error> {
    let Stored { key, body, .. } = find(call, id).await.ok_or_else(not_found)?;
    outranked(call, &key)?;
    guards::managers::check_new_password(call.app.views(), call.signed_in()?, call.realm, &body)?;

    match Invitation::send(call.state()?, call.request, &key).await {
        Ok(address) => Ok(json!({"sentTo": address})),
        Err(NotSent::Unavailable(unavailable)) => Err(unavailable.into()),
        Err(error @ NotSent::Limited) => Err(Error::new(429, error.to_string())),
        Err(error) => Err(Error::new(409, error.to_string())),
    }
}

/// Returns the URL of the console, the default target after a login.
fn success_url(call: &Call<'_>) -> String {
    format!("{}/console", call.app.site().context_path)
}

fn id_from_session(call: &Call<'_>) -> Result<Value, Error> {
    let caller = call.signed_in()?;
    Ok(json!({
        "id": caller.present_name(call.app.views()),
        "realm": caller.realm().as_str(),
        "dn": &*caller.session.data.universal_id,
        "successURL": success_url(call),
        "fullLoginURL": null,
    }))
}

/// Returns the target after a login: `goto` if the realm allows it, else the default.
fn validate_goto(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    let goto = content.get("goto").and_then(Value::as_str).unwrap_or_default();
    let own = BaseUrl::in_realm(call.app, call.realm, call.request);
    let url = if goto::is_valid(call.app, call.realm, &own, goto) { goto.to_owned() } else { success_url(call) };
    Ok(json!({"successURL": url}))
}

/// Returns the error for legacy self-service, which is always disabled. Errors in the request take precedence.
fn self_service(action: &str, content: &Object) -> Error {
    let disabled = "Legacy Self Service REST Endpoint is not enabled.";
    let given = |name: &str| content.get(name).and_then(Value::as_str).is_some_and(|text| !text.is_empty());
    match (action, given("username"), given("email")) {
        ("forgotPassword", false, false) => Error::bad_request("Username or email not provided in request"),
        ("forgotPassword", true, true) => {
            Error::bad_request("Both username and email specified - only one allowed in request.")
        }
        ("forgotPassword", ..) => Error::new(503, disabled),
        _ => Error::new(501, disabled),
    }
}

pub(super) fn schema() -> Value {
    let property = |&Declaration { name, form, written_by, .. }: &Declaration| {
        let schema = match form {
            Form::Name if name == user_profile::USERNAME.name => {
                json!({"title": "User name", "type": "string", "required": true})
            }
            Form::PasswordHash => {
                json!({"title": "Password", "type": "string", "format": "password", "required": true})
            }
            _ if written_by.is_editable() => json!({"title": name, "type": "array", "items": {"type": "string"}}),
            _ => return None,
        };
        Some((name.to_owned(), schema))
    };
    let properties: Object = user_profile::ALL.iter().filter_map(property).collect();
    json!({"type": "object", "properties": properties})
}

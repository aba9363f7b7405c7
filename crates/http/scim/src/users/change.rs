//! What a valid request changes in the document of a user.

use super::{ACTIVE, PASSWORD, USER_NAME, ownership, update::Update};
use crate::{
    context::Context,
    error::{Error, Result},
    patch::MAX_ELEMENTS,
    values::elements,
};
use quorate_app::{
    identity::{adoption, managed_attributes::Statement},
    state::{
        credentials, email,
        groups::SCIM,
        managers::{Manager, logins},
        principal::PRESENT_NAME,
        user_profile::{self, SCIM_ADOPTION},
    },
};
use quorate_crest::Object;
use quorate_raft::{DocumentKey, FormatLevel};
use quorate_rest_users::users::warn_of_unverified;
use serde_json::{Value, json};

/// Maximum size of a user's attributes, in bytes.
const MAX_BYTES: usize = 32 << 10;

/// A valid change of a user. The default changes nothing.
#[derive(Default)]
pub struct Change {
    /// The password and the settings of the account, as the REST API takes them.
    pub content: Object,
    /// Members of the document.
    pub internal: Object,
    statement: Option<Statement>,
    /// The client, unless another one manages the user.
    manager: Option<Manager>,
    removes_password: bool,
}

pub fn name_in(attributes: &Object) -> Result<&str> {
    attributes.get(USER_NAME).and_then(Value::as_str).ok_or_else(|| Error::new(400, "userName is required."))
}

/// Whether a request of its manager removes the password of a user. Some clients send `null` for every attribute that they
/// do not change, so that counts only for a user who then signs in upstream.
fn removes_password(context: &Context<'_>, update: &Update<'_>, user: &Value, manager: &Manager) -> bool {
    let views = &context.directory.views;
    let signs_in_upstream = || {
        let mut adopted = user.as_object().cloned().unwrap_or_default();
        manager.store_in(&mut adopted, FormatLevel::L7);
        logins::relies_on_upstream(views, &context.directory.realm, &adopted)
    };

    views.format_level() >= FormatLevel::L7
        && logins::has_password(user)
        && (update.removes_password() || (update.has_null_password() && signs_in_upstream()))
}

impl Change {
    /// Checks the attributes that `user` is to have, apart from the status. A new user has no key, and is `null`.
    pub async fn of(
        context: &Context<'_>,
        key: Option<&DocumentKey>,
        user: &Value,
        update: &Update<'_>,
        former: &Object,
        mut next: Object,
    ) -> Result<Self> {
        let views = &context.directory.views;
        let password = next.remove(PASSWORD);
        next.retain(|name, value| name != ACTIVE || value.is_null());

        let tie = ownership::members(context, user, &mut next)?;
        let manager = tie.is_some().then(|| Manager::Scim(context.directory.client.clone()));
        let mut internal = tie.unwrap_or_default();

        if json!(next).to_string().len() > MAX_BYTES || next.values().any(|value| elements(value).len() > MAX_ELEMENTS)
        {
            let detail = format!("A user can have {MAX_BYTES} bytes, and {MAX_ELEMENTS} values in a list.");
            return Err(Error::new(400, detail));
        }
        internal.insert(PRESENT_NAME.to_owned(), name_in(&next)?.into());
        ownership::check_unique(context, user, &internal).await?;

        let transition = update.transition(former, &next);
        let mut statement = transition.statement(context.source(), user, views.format_level());
        if let Some((key, body)) = key.zip(user.as_object()) {
            statement.check_addresses(views, key, body, |address| transition.vouches_for(user, address)).await;

            let withheld = statement.unconfirmed_addresses().iter().filter(|address| email::is_withheld(user, address));
            withheld.for_each(|address| warn_of_unverified(&context.call, address));
        }

        let mut content = Object::from_iter(password.map(|it| (user_profile::PASSWORD.name.to_owned(), it)));
        if adoption::is_allowed(user) {
            content.insert(SCIM_ADOPTION.name.to_owned(), json!([]));
        }

        let removes_password = manager.as_ref().is_some_and(|manager| removes_password(context, update, user, manager));
        internal.insert(SCIM.to_owned(), next.into());
        Ok(Self { content, internal, statement: Some(statement), manager, removes_password })
    }

    /// Writes all but its [`content`](Self::content) into a user's document.
    pub fn write(&self, user: &mut Object, level: FormatLevel) -> std::result::Result<(), quorate_crest::Error> {
        let Some(statement) = &self.statement else { return Ok(()) };

        if !user.contains_key(SCIM) {
            email::forget_sources(user);
        }
        if let Some(manager) = &self.manager {
            manager.store_in(user, level);
        }
        if self.removes_password {
            credentials::remove_password(user);
        }

        user.extend(self.internal.clone());
        statement.write(user, level).map_err(|cause| quorate_crest::Error::bad_request(cause.to_string()))
    }

    /// Whether it would change nothing.
    pub fn is_stored_in(&self, user: &Value, level: FormatLevel) -> bool {
        let mut written = user.as_object().cloned().unwrap_or_default();

        self.content.is_empty() && self.write(&mut written, level).is_ok() && user.as_object() == Some(&written)
    }
}

//! What a request says about the attributes of a user's profile.

use crate::{
    filter::Path,
    patch::{Operation, Verb},
    schema::USER,
    values::elements,
};
use quorate_app::{
    identity::managed_attributes::Statement,
    state::{
        email, managers,
        members::{MANAGED_ATTRIBUTES, SCIM},
        provisioned::profile::{MAPPED, values},
        sources::Source,
        user_profile::MAIL,
    },
};
use quorate_crest::Object;
use quorate_raft::FormatLevel;
use serde_json::{Value, json};

/// Attribute with the email addresses.
const EMAILS: &str = "emails";

/// The attributes of a user before and after a request.
pub struct Transition<'t> {
    pub former: &'t Object,
    pub next: &'t Object,
    /// The paths of a PATCH; `None` for a request with the whole user.
    pub paths: Option<Vec<&'t Path>>,
}

impl Transition<'_> {
    /// Whether the request has a value for one of the mapped paths, changed or not, or removes it.
    fn sends(&self, mapped: &str) -> bool {
        let has_value = !values(self.next, mapped).is_empty();
        let Some(paths) = &self.paths else { return has_value };

        let mapped = USER.resolve(mapped).unwrap_or_default();
        let is_within = |path: &Path| path.iter().zip(&mapped).all(|(sent, own)| sent.name == own.name);
        paths.iter().any(|path| is_within(path) && (has_value || path.len() == mapped.len()))
    }

    /// Returns what the client says about the profile of `user`. Below format level 7, that is only what it has changed.
    pub fn statement(&self, source: Source, user: &Value, level: FormatLevel) -> Statement {
        let record = managers::managed_attributes(user);
        let is_unrecorded = user.get(MANAGED_ATTRIBUTES.name).is_none() && user[SCIM.name].is_object();
        let has_withheld_address = MAIL.all(user).any(|address| email::is_withheld(user, address));
        let mut statement = Statement::new(source.clone());

        for (path, name) in MAPPED {
            let next = values(self.next, path);
            let is_changed = next != values(self.former, path);
            let overwrites = level >= FormatLevel::L7 || (name == MAIL.name && has_withheld_address);
            let was_sent = record.of(&source).any(|own| own == name) || (is_unrecorded && !next.is_empty());

            if is_changed || (overwrites && self.sends(path)) {
                statement.set(name, &next.into());
            } else if was_sent && name == MAIL.name {
                // Addresses have their own sources, and only a request that has them states them.
                statement.skip(name);
            } else if was_sent && level >= FormatLevel::L7 {
                statement.repeat(name, &next.into());
            }
        }
        statement
    }

    /// Whether the client vouches for an address of `user`. It may have read an unverified one from this server.
    pub fn vouches_for(&self, user: &Value, address: &str) -> bool {
        let former = self.former.get(EMAILS).map(elements).unwrap_or_default();
        let is_new = !former.iter().filter_map(|email| email["value"].as_str()).any(|it| email::is_same(it, address));

        is_new || !email::is_unverified(user, address) || email::is_withheld(user, address)
    }
}

/// Removes the addresses that identify no user from its attributes.
pub fn remove_unverified(user: &Value, attributes: &mut Object) {
    let Some(Value::Array(emails)) = attributes.get_mut(EMAILS) else { return };

    emails.retain(|element| !element["value"].as_str().is_some_and(|address| email::is_unverified(user, address)));
    if emails.is_empty() {
        attributes.remove(EMAILS);
    }
}

/// Returns the attributes of a user whom no client has written yet. A client may match users by address, so it gets
/// only verified ones.
pub fn to_attributes(user: &Value) -> Object {
    let mut attributes = Object::new();
    for (path, name) in MAPPED {
        let (Some(path), values) = (USER.resolve(path), elements(&user[name])) else { continue };
        let (path, value) = match path[..] {
            // Entra ID matches users by `emails[type eq "work"].value`.
            [list, _] if list.name == EMAILS => {
                (vec![list], values.iter().map(|address| json!({"value": address, "type": "work"})).collect())
            }
            [list, inner] if inner.name == "value" => (vec![list], json!(values)),
            _ => (path, values.first().cloned().unwrap_or_default()),
        };
        // A value that SCIM cannot express is left out.
        drop(Operation { verb: Verb::Add, path, filter: None, value }.apply(&mut attributes));
    }
    remove_unverified(user, &mut attributes);
    attributes
}

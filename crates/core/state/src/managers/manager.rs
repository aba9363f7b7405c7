//! The manager in a user's document.

use crate::{
    groups::{SCIM, UPSTREAM},
    links,
    members::{MANAGED_ATTRIBUTES, REPLACED_SCIM_CLIENT},
    provisioned::{EXTERNAL_ID, FIXED_EXTERNAL_ID, HAD_LINK},
    sources::{Source, Sourced},
    user_profile::{ALIASES, Document, THING_TYPE},
    views::Object,
};
use quorate_raft::FormatLevel;
use serde_json::{Value, json};
use std::{fmt, mem::discriminant, sync::Arc};

/// Member of a user, in requests and responses, with its manager.
pub const MANAGED_BY: &str = "managedBy";

/// The same member in the stored document.
const STORED: &str = "_managedBy";

/// Below format level 7: member of a user with the id of the SCIM client that created or adopted it.
const SCIM_CLIENT: &str = "_scimClient";

/// Below format level 7: member of a user whom a journey has created.
const SELF_REGISTERED: &str = "_selfRegistered";

/// The party that manages an account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Manager {
    /// The realm's administrators.
    Administrator,
    /// The user, who has registered the account, and has chosen its name.
    User,
    /// The SCIM client with this id. Release 0.4 did not record it, so it may be empty.
    Scim(Arc<str>),
    /// The directories to whose entries the account is tied.
    Directory,
    /// The identity provider with this name.
    Provider(Arc<str>),
}

impl Manager {
    /// Parses the form in which a manager is displayed and stored.
    pub fn parse(text: &str) -> Option<Self> {
        match text.split_once(':') {
            Some(("scim", client)) => Some(Self::Scim(client.into())),
            Some(("provider", name)) => Some(Self::Provider(name.into())),
            _ => [Self::Administrator, Self::User, Self::Directory].into_iter().find(|it| it.to_string() == text),
        }
    }

    /// Returns the manager of a user. Until it is stored, it follows from the records of earlier releases.
    pub fn of(user: &impl Document) -> Self {
        if let Some(stored) = user.field(STORED) {
            // Nobody adopts the account of a provider that does not exist, and it opens no login.
            return stored.as_str().and_then(Self::parse).unwrap_or_else(|| Self::Provider("".into()));
        }

        if user.field(SCIM).is_some_and(Value::is_object) {
            Self::Scim(user.field(SCIM_CLIENT).and_then(Value::as_str).unwrap_or_default().into())
        } else if user.field(SELF_REGISTERED).is_some() || THING_TYPE.first(user).is_some() {
            Self::User
        } else if ALIASES.all(user).any(links::is_tie) || directories_with_record(user).next().is_some() {
            Self::Directory
        } else {
            Self::Administrator
        }
    }

    /// Whether a user's manager is stored.
    pub fn is_stored_in(user: &impl Document) -> bool {
        user.field(STORED).is_some()
    }

    /// Whether the text of a user's document may have a stored manager or SCIM client. It is not parsed.
    pub fn is_mentioned_in(text: &str) -> bool {
        text.contains(STORED) || text.contains(SCIM_CLIENT)
    }

    /// Makes this the manager of a user. Below format level 7, it writes only what nodes of release 0.5 read.
    pub fn store_in(&self, user: &mut Object, level: FormatLevel) {
        if level < FormatLevel::L7 {
            match self {
                Self::Scim(client) => drop(user.insert(SCIM_CLIENT.to_owned(), json!(client))),
                Self::User | Self::Provider(_) => drop(user.insert(SELF_REGISTERED.to_owned(), true.into())),
                Self::Administrator | Self::Directory => {}
            }
            return;
        }

        if Self::of(&*user) != *self {
            user.remove(MANAGED_ATTRIBUTES.name);
        }
        if matches!(self, Self::Scim(client) if **client == REPLACED_SCIM_CLIENT.read_or_default(&*user)) {
            user.remove(REPLACED_SCIM_CLIENT.name);
        }
        if !matches!(self, Self::Scim(_)) {
            user.retain(|member, _| ![SCIM, EXTERNAL_ID, FIXED_EXTERNAL_ID, HAD_LINK].contains(&member.as_str()));
        }

        user.retain(|member, _| ![SCIM_CLIENT, SELF_REGISTERED].contains(&member.as_str()));
        user.insert(STORED.to_owned(), self.to_string().into());
    }

    /// Whether this is another system.
    pub const fn is_upstream(&self) -> bool {
        matches!(self, Self::Scim(_) | Self::Directory | Self::Provider(_))
    }

    /// Whether the account was created by a journey, in which anybody may have chosen its name.
    pub const fn has_chosen_name(&self) -> bool {
        matches!(self, Self::User | Self::Provider(_))
    }
}

impl fmt::Display for Manager {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Administrator => f.write_str("administrator"),
            Self::User => f.write_str("user"),
            Self::Scim(client) => write!(f, "scim:{client}"),
            Self::Directory => f.write_str("directory"),
            Self::Provider(name) => write!(f, "provider:{name}"),
        }
    }
}

/// Returns the directories that have recorded which groups they give to a user.
pub(super) fn directories_with_record(user: &impl Document) -> impl Iterator<Item = Source> {
    let record = user.field(UPSTREAM).and_then(Value::as_object);
    let sources = record.into_iter().flat_map(Object::keys).filter_map(|source| Source::parse(source));

    sources.filter(|source| matches!(source, Source::Directory(_)))
}

/// Returns the names of the attributes that each source of a user's manager has written.
pub fn managed_attributes(user: &impl Document) -> Sourced<String> {
    MANAGED_ATTRIBUTES.read_or_default(user)
}

/// Records the attributes that a source of the user's manager has written.
pub fn record_managed_attributes(user: &mut Object, source: &Source, names: impl IntoIterator<Item = String>) {
    let mut record = managed_attributes(&*user);
    record.retain(|other, _| discriminant(other) == discriminant(source));
    record.set(source.clone(), names);

    user.insert(MANAGED_ATTRIBUTES.name.to_owned(), json!(record));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_manager_follows_from_the_records_of_earlier_releases() {
        for (user, manager) in [
            (json!({"iplanet-am-user-alias-list": ["okta-uid=ada,dc=example"]}), "administrator"),
            (json!({"_selfRegistered": true}), "user"),
            (json!({"thingType": ["device"]}), "user"),
            (json!({"_selfRegistered": true, "_scim": {}, "_scimClient": "hr"}), "scim:hr"),
            (json!({"_scim": {}}), "scim:"),
            (json!({"iplanet-am-user-alias-list": ["entryUUID=7,dc=example"]}), "directory"),
            (json!({"_upstreamGroups": {"directory:ldap/a": []}}), "directory"),
            (json!({"_scim": {}, "_managedBy": "provider:okta"}), "provider:okta"),
            (json!({"_managedBy": 7}), "provider:"),
        ] {
            assert_eq!(Manager::of(&user).to_string(), manager, "{user}");
        }
    }

    #[test]
    fn below_level_7_it_writes_what_release_0_5_reads() {
        let stored = |manager: &str, level| {
            let mut user = Object::new();
            Manager::parse(manager).expect("a manager").store_in(&mut user, level);
            Value::Object(user)
        };

        assert_eq!(stored("scim:hr", FormatLevel::L6), json!({"_scimClient": "hr"}));
        assert_eq!(stored("provider:okta", FormatLevel::L6), json!({"_selfRegistered": true}));
        assert_eq!(stored("directory", FormatLevel::L6), json!({}));
        assert_eq!(stored("scim:hr", FormatLevel::L7), json!({"_managedBy": "scim:hr"}));
    }
}

//! The members that the server adds to documents, if exports carry them or they restrict access. Their names and their
//! JSON are released formats. Declare new ones here.
//!
//! A member that cannot be read never counts as empty. [`Member::read`] fails, and two rules protect the other readers:
//!
//! | rule                                       | implemented in                            |
//! |--------------------------------------------|-------------------------------------------|
//! | a user with such a member is inactive      | [`STATUS`](crate::user_profile::STATUS)   |
//! | no write replaces or removes such a member | [`writes::check_kept`]                    |

use crate::{
    change_counts::ChangeCounts,
    groups::unknown::UnknownGroups,
    import_decisions::Decisions,
    provider_logins::LastLogin,
    sources::{Source, Sourced},
    unreadable::Unreadable,
    user_profile::Document,
};
use quorate_policy::model::Policy;
use quorate_raft::{DocumentKey, FormatLevel};
use serde::{
    Deserialize,
    de::{DeserializeOwned, IgnoredAny},
};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    marker::PhantomData,
};

/// A member whose value has the type `T`.
pub struct Member<T> {
    /// Name in the stored document.
    pub name: &'static str,
    value: PhantomData<fn() -> T>,
}

impl<T: DeserializeOwned> Member<T> {
    /// Returns the value; `None` if the document has none.
    ///
    /// # Errors
    /// If it has another type.
    pub fn read(&self, document: &impl Document) -> Result<Option<T>, Unreadable> {
        let stored = document.field(self.name).filter(|value| !value.is_null());

        stored.map(|value| T::deserialize(value).map_err(|_| Unreadable)).transpose()
    }

    /// Like [`read`](Self::read), for a reader that relies on the [rules of this module](self).
    pub fn read_or_default(&self, document: &impl Document) -> T
    where
        T: Default,
    {
        self.read(document).ok().flatten().unwrap_or_default()
    }
}

/// A member without its Rust type.
pub struct Declaration {
    /// Name in the stored document.
    pub name: &'static str,
    /// Name among the sources in an export, and the format level from which exports carry it.
    pub exported: Option<(&'static str, FormatLevel)>,
    has_type: fn(&Value) -> bool,
}

impl Declaration {
    /// Whether the member can have this value.
    pub fn accepts(&self, value: &Value) -> bool {
        value.is_null() || (self.has_type)(value)
    }

    fn is_readable_in(&self, document: &impl Document) -> bool {
        document.field(self.name).is_none_or(|value| self.accepts(value))
    }
}

/// Declares a constant for each member, and a list of them.
macro_rules! members {
    (@exported) => { None };
    (@exported $name:literal, $level:ident) => { Some(($name, FormatLevel::$level)) };

    ($(#[$list_doc:meta])+ $list:ident {
        $($(#[$doc:meta])+ $visibility:vis $constant:ident: $type:ty = $name:expr $(, exported as $exported:literal from $level:ident)?;)+
    }) => {
        $($(#[$doc])+ $visibility const $constant: Member<$type> = Member { name: $name, value: PhantomData };)+

        $(#[$list_doc])+
        pub const $list: &[Declaration] = &[$(Declaration {
            name: $constant.name,
            exported: members!(@exported $($exported, $level)?),
            has_type: |value| <$type>::deserialize(value).is_ok(),
        }),+];
    };
}

pub mod owned;
pub mod writes;

/// The only `externalId` that a user can get.
#[derive(Deserialize)]
#[serde(untagged)]
pub enum FixedExternalId {
    /// This value.
    To(String),
    /// `false`: the user can get none.
    Missing(bool),
}

members! {
    /// The members of users.
    OF_USERS {
        /// The names of the attributes that each source of the user's manager has written.
        pub MANAGED_ATTRIBUTES: Sourced<String> = "_managedAttributes", exported as "attributes" from L7;
        /// The addresses that each source has verified, in lower case. Those from imports and from releases before 0.5
        /// are not listed.
        pub ADDRESS_SOURCES: Sourced<String> = "_addressSources", exported as "addresses" from L7;
        /// The unverified addresses that a write would have verified, had they not belonged to another user.
        pub WITHHELD_ADDRESSES: Vec<String> = "_withheldMail", exported as "withheldAddresses" from L7;
        /// The ids of the groups that each identity provider or directory has given.
        pub UPSTREAM_GROUPS: BTreeMap<String, BTreeSet<String>> = "_upstreamGroups", exported as "groups" from L7;
        /// The memberships that their source has neither confirmed nor ended.
        pub UNKNOWN_GROUPS: UnknownGroups = "_unknownGroups", exported as "unknownGroups" from L7;
        /// What each provider has said about groups at the last login.
        pub PROVIDER_LOGINS: BTreeMap<String, LastLogin> = "_providerLogins", exported as "providerLogins" from L7;
        /// For each linked account at which a provider has reported trusted MFA: `true`. After a reset of the user's
        /// factors: `false`.
        pub PROVIDER_MFA: BTreeMap<String, bool> = "_providerMfa", exported as "providerMfa" from L7;
        /// The accounts that the user has linked, each with the email address that proved the right to do so. The account
        /// that created the user, and those that administrators have linked, are not listed.
        pub SELF_LINKED: BTreeMap<String, Option<String>> = "_selfLinkedAccounts", exported as "selfLinked" from L7;
        /// The attributes that a SCIM client has sent.
        pub SCIM: BTreeMap<String, IgnoredAny> = "_scim", exported as "scim" from L7;
        /// The `externalId` in SCIM.
        pub EXTERNAL_ID: String = "_scimExternalId", exported as "externalId" from L7;
        /// The only `externalId` that the user can get.
        pub FIXED_EXTERNAL_ID: FixedExternalId = "_scimFixedExternalId", exported as "fixedExternalId" from L7;
        /// Whether SCIM has adopted the user by its name while it had a link.
        pub HAD_LINK: bool = "_scimHadLink", exported as "hadLink" from L7;
        /// The user's SCIM client, if a provider of the exported realm had named that earlier.
        pub FORMER_SCIM_CLIENT: String = "_formerScimClient", exported as "formerScimClient" from L7;
        /// The last change of the password in a directory, in Unix seconds.
        pub DIRECTORY_PASSWORD_TIME: i64 = "_directoryPasswordTime", exported as "directoryPasswordTime" from L7;
        /// The DN that an import has named, until a directory has found that entry.
        pub IMPORTED_ENTRY: String = "_importedEntry", exported as "importedEntry" from L7;
        /// Whether the former system required a second factor even if the user had none.
        pub ENROLLMENT_REQUIRED: bool = "_enrollmentRequired", exported as "enrollmentRequired" from L7;
        /// The fingerprints of the attributes of the last import, separated by spaces.
        pub IMPORTED: String = "_imported", exported as "imported" from L8;
        /// What an administrator has decided about the facts from an import.
        pub IMPORT_DECISIONS: Decisions = "_importDecisions", exported as "importDecisions" from L8;
        /// The accounts at providers that imports have linked.
        pub IMPORTED_LINKS: BTreeSet<String> = "_importedLinks", exported as "importedLinks" from L8;
        /// The SCIM client from which an administrator has taken the account, until that client manages it again.
        pub REPLACED_SCIM_CLIENT: String = "_replacedScimClient", exported as "replacedScimClient" from L8;

        /// The sources of the blocks. Only an administrator lifts one that this release does not know.
        pub BLOCKED_BY: Vec<IgnoredAny> = "_blockedBy";
        /// The sources whose link has ended, until their memberships have ended too.
        pub ENDED_SOURCES: BTreeSet<Source> = "_endedSources";
        /// The epoch of each link that was not made in the first.
        pub LINK_EPOCHS: BTreeMap<String, u64> = "_linkEpochs";
        /// The attributes with a value that no trusted writer has stated.
        pub UNVERIFIED_ATTRIBUTES: Vec<String> = "_unverifiedAttributes";
        /// How often the addresses and the second factors have changed.
        pub CHANGE_COUNTS: ChangeCounts = "_changeCounts";
        /// The tag of each withdrawn consent, by a digest of the client's id.
        pub WITHDRAWN_CONSENTS: BTreeMap<String, u32> = "_withdrawnConsents";
        /// Registered devices for one-time passwords.
        pub OATH_DEVICES: Vec<IgnoredAny> = "_oathDeviceProfiles";
        /// Registered passkeys and security keys.
        pub WEBAUTHN_DEVICES: Vec<IgnoredAny> = "_webauthnDeviceProfiles";
        /// Apps on registered phones.
        pub BOUND_DEVICES: Vec<IgnoredAny> = "_boundDeviceProfiles";
    }
}

members! {
    /// The members of policies.
    OF_POLICIES {
        /// The identities to which a policy is bound.
        pub POLICY_IDENTITIES: BTreeMap<String, Vec<String>> = Policy::IDENTITIES;
    }
}

/// Whether all members of a user can be read.
pub fn are_readable(user: &impl Document) -> bool {
    OF_USERS.iter().all(|member| member.is_readable_in(user))
}

/// Like [`are_readable`], but it logs the key.
///
/// # Errors
/// If one cannot be read.
pub fn check(key: &DocumentKey, user: &impl Document) -> Result<(), Unreadable> {
    if are_readable(user) { Ok(()) } else { Err(Unreadable::logged(key)) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::user_profile::{STATUS, Status};
    use serde_json::json;

    #[test]
    fn a_user_with_an_unreadable_member_is_inactive() {
        for member in OF_USERS {
            assert_eq!(STATUS.get(&json!({member.name: null})), Status::Active, "{}", member.name);
            assert_eq!(STATUS.get(&json!({member.name: 0.5})), Status::Inactive, "{}", member.name);
        }
    }

    #[test]
    fn reading_tells_a_missing_member_from_an_unreadable_one() {
        assert_eq!(UNKNOWN_GROUPS.read(&json!({})), Ok(None));
        assert_eq!(UNKNOWN_GROUPS.read(&json!({"_unknownGroups": {"provider:a": {"groups": 7}}})), Err(Unreadable));
    }
}

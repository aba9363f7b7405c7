//! The identifier of a directory entry, and the alias that ties a user to it.
//!
//! An entry keeps its identifier when it is renamed or moved, and no other entry ever gets it.

use ldap3::ldap_escape;
use quorate_app::state::{
    dn::Dn,
    links::{ANY_IDENTIFIER, ENTRY_IDENTIFIERS},
};
use quorate_outbound::ldap::Person;
use std::fmt;
use uuid::Uuid;

/// Identifier in Active Directory: 16 bytes, with the first three fields in little-endian order.
pub(super) const OBJECT_GUID: &str = "objectGUID";

/// Identifier of an entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct EntryId {
    attribute: &'static str,
    /// In lower case. A GUID has the form in which Active Directory's tools show it.
    value: String,
}

impl EntryId {
    fn new(attribute: &'static str, value: &str) -> Option<Self> {
        let value = match attribute {
            OBJECT_GUID => Uuid::parse_str(value).ok()?.to_string(),
            _ => value.to_ascii_lowercase(),
        };
        let is_legal = value.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');

        (is_legal && (1..=64).contains(&value.len())).then_some(Self { attribute, value })
    }

    /// Returns the identifiers that the service account can read in an entry, the preferred one first.
    pub(super) fn all_of(person: &Person) -> Vec<Self> {
        let read = |attribute: &'static str| match (attribute, person.bytes(attribute).as_slice()) {
            (OBJECT_GUID, [bytes]) => Self::new(attribute, &Uuid::from_slice_le(bytes).ok()?.to_string()),
            (_, [bytes]) => Self::new(attribute, str::from_utf8(bytes).ok()?),
            _ => None,
        };

        let own: Vec<Self> = ENTRY_IDENTIFIERS.into_iter().filter_map(read).collect();
        let of_any = own.iter().map(|id| Self { attribute: ANY_IDENTIFIER, value: id.value.clone() });
        own.iter().cloned().chain(of_any).collect()
    }

    /// Reads an attribute and its value; `None` if they are no identifier.
    pub(super) fn parse(name: &str, value: &str) -> Option<Self> {
        let mut attributes = ENTRY_IDENTIFIERS.into_iter().chain([ANY_IDENTIFIER]);

        Self::new(attributes.find(|attribute| attribute.eq_ignore_ascii_case(name))?, value)
    }

    /// Whether both have the same value, in whichever attribute.
    pub(super) fn has_value_of(&self, other: &Self) -> bool {
        self.value == other.value
    }

    /// Returns the search filter for the entry.
    pub(super) fn filter(&self) -> String {
        if self.attribute == ANY_IDENTIFIER {
            let each = ENTRY_IDENTIFIERS.into_iter().filter_map(|attribute| Self::new(attribute, &self.value));
            return format!("(|{})", each.map(|id| id.filter()).collect::<String>());
        }

        match Uuid::parse_str(&self.value) {
            Ok(guid) if self.attribute == OBJECT_GUID => binary_filter(OBJECT_GUID, &guid.to_bytes_le()),
            _ => text_filter(self.attribute, &self.value),
        }
    }
}

impl fmt::Display for EntryId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.attribute, self.value)
    }
}

/// Returns the filter for entries that have this text in an attribute (RFC 4515 §3).
pub(super) fn text_filter(attribute: &str, value: &str) -> String {
    format!("({attribute}={})", ldap_escape(value))
}

/// Like [`text_filter`], for a binary value.
pub(super) fn binary_filter(attribute: &str, value: &[u8]) -> String {
    let escaped: Vec<String> = value.iter().map(|byte| format!("\\{byte:02x}")).collect();

    format!("({attribute}={})", escaped.concat())
}

/// An alias such as `objectGUID=1ad4298a-5e29-4931-b8c3-bb9bf2faa45d,dc=example,dc=com`. The domain tells a user's ties to
/// several directories apart. Without it, the tie holds for all.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Tie {
    pub(super) id: EntryId,
    pub(super) domain: Dn,
}

impl Tie {
    /// Returns the ties to an entry, the preferred one first.
    pub(super) fn all_to(person: &Person) -> Vec<Self> {
        let domain = Dn::parse(&person.dn).unwrap_or_default().domain();

        EntryId::all_of(person).into_iter().map(|id| Self { id, domain: domain.clone() }).collect()
    }

    /// Returns the alias with which an administrator ties a user to an entry; `None` if no identifier can be read.
    pub(super) fn alias_for(person: &Person) -> Option<String> {
        Self::all_to(person).first().map(Self::to_string)
    }

    /// Reads an alias; `None` if it is no tie.
    pub(super) fn parse(alias: &Dn) -> Option<Self> {
        let (name, value) = alias.leaf()?;

        Some(Self { id: EntryId::parse(name, value)?, domain: alias.parent() })
    }
}

impl fmt::Display for Tie {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.domain.is_root() { write!(f, "{}", self.id) } else { write!(f, "{},{}", self.id, self.domain) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_guid_is_shown_as_in_active_directory_and_searched_as_bytes() {
        let bytes = b"\x8a\x29\xd4\x1a\x29\x5e\x31\x49\xb8\xc3\xbb\x9b\xf2\xfa\xa4\x5d".to_vec();
        let binary = vec![("objectguid".to_owned(), vec![bytes])];
        let person = Person { dn: "CN=Sam,DC=Example,DC=test".into(), binary, ..Person::default() };

        let tie = Tie::all_to(&person).remove(0);
        assert_eq!(tie.to_string(), "objectGUID=1ad4298a-5e29-4931-b8c3-bb9bf2faa45d,dc=example,dc=test");
        assert_eq!(tie.id.filter(), r"(objectGUID=\8a\29\d4\1a\29\5e\31\49\b8\c3\bb\9b\f2\fa\a4\5d)");
        assert_eq!(Tie::parse(&Dn::parse(&tie.to_string()).expect("a name")), Some(tie));
    }

    #[test]
    fn a_guid_may_be_valid_text() {
        let attributes = vec![(OBJECT_GUID.to_owned(), vec!["0123456789abcdef".to_owned()])];
        let ids = EntryId::all_of(&Person { attributes, ..Person::default() });

        assert_eq!(ids[0].to_string(), "objectGUID=33323130-3534-3736-3839-616263646566");
    }
}

//! Which email addresses of a user are verified. An address is verified unless `unverifiedMail` lists it, so those of
//! earlier releases, administrators, imports and directories are.

pub(super) mod sources;

pub use sources::{credit_provider, end_source, forget_sources, limit_directories_to, verifiers};

use super::{
    members::WITHHELD_ADDRESSES,
    sources::Source,
    user_profile::{Document, MAIL, UNVERIFIED_MAIL},
};
use serde_json::{Map, Value};

/// Writer of the attributes of a profile.
#[derive(Clone, Copy, Debug)]
pub enum Writer<'s> {
    /// A source whose addresses count as verified: an administrator, an import, SCIM or a directory.
    Trusted(&'s Source),
    /// The user, or a script that may copy the user's input.
    User {
        /// Addresses at which the user has just received a link or a code.
        confirmed: &'s [String],
    },
}

impl<'s> Writer<'s> {
    /// Returns the source of what it writes.
    pub const fn source(self) -> &'s Source {
        match self {
            Self::Trusted(source) => source,
            Self::User { .. } => &Source::User,
        }
    }
}

/// Whether two addresses are equal, ignoring letter case.
pub fn is_same(one: &str, other: &str) -> bool {
    one.to_lowercase() == other.to_lowercase()
}

/// Whether the user has entered `address` and not confirmed it.
pub fn is_unverified(user: &impl Document, address: &str) -> bool {
    UNVERIFIED_MAIL.all(user).any(|listed| is_same(listed, address))
}

/// Returns the user's verified addresses.
pub fn verified<D: Document>(user: &D) -> impl Iterator<Item = &str> {
    MAIL.all(user).filter(|address| !is_unverified(user, address))
}

/// Marks an address as verified. Returns whether the profile has changed.
pub fn confirm(user: &mut Map<String, Value>, address: &str) -> bool {
    let was_unverified = is_unverified(user, address);
    if was_unverified && !is_withheld(user, address) {
        sources::record(user, Source::User, address);
    }
    if was_unverified {
        keep_spelling(user, &[address.to_owned()]);
    }

    set_unverified(user, |user, other| is_unverified(user, other) && !is_same(other, address));
    was_unverified
}

/// Whether `address` is unverified only because it belonged to another user when it was written. Unlike an address that
/// the user has entered, it may be verified by a trusted writer that merely repeats it.
pub fn is_withheld(user: &impl Document, address: &str) -> bool {
    let listed = user.field(WITHHELD_ADDRESSES.name).and_then(Value::as_array).into_iter().flatten();
    listed.filter_map(Value::as_str).any(|listed| is_same(listed, address)) && is_unverified(user, address)
}

/// Marks the addresses that `is_meant` selects as unverified and [withheld](is_withheld).
pub fn withhold(user: &mut Map<String, Value>, is_meant: impl Fn(&str) -> bool) {
    let withheld: Value = MAIL.all(user).filter(|address| is_withheld(user, address) || is_meant(address)).collect();
    user.insert(WITHHELD_ADDRESSES.name.to_owned(), withheld);

    set_unverified(user, |user, address| is_unverified(user, address) || is_meant(address));
}

/// Updates `unverifiedMail` after a write to a profile that had the verified addresses `before`.
pub(super) fn after_write(user: &mut Map<String, Value>, before: &[String], writer: Writer<'_>) {
    if let Writer::User { confirmed } = writer {
        keep_spelling(user, &[before, confirmed].concat());
    }

    set_unverified(user, |user, address| match writer {
        Writer::Trusted(_) => is_unverified(user, address),
        Writer::User { confirmed } => !before.iter().chain(confirmed).any(|known| is_same(known, address)),
    });
}

/// Gives each address the spelling in which it was verified. Conditions compare it exactly, and so may other servers.
fn keep_spelling(user: &mut Map<String, Value>, verified: &[String]) {
    let respelled = |address: &str| {
        let is_exact = verified.iter().any(|known| known == address);
        verified.iter().find(|known| !is_exact && is_same(known, address))
    };
    if MAIL.all(user).all(|address| respelled(address).is_none()) {
        return;
    }

    let mut addresses: Vec<String> = Vec::new();
    for address in MAIL.all(user) {
        let address = respelled(address).map_or(address, String::as_str);
        if !addresses.iter().any(|known| known == address) {
            addresses.push(address.to_owned());
        }
    }
    MAIL.set(user, addresses);
}

fn set_unverified(user: &mut Map<String, Value>, is_listed: impl Fn(&Map<String, Value>, &str) -> bool) {
    let listed: Vec<String> = MAIL.all(user).filter(|address| is_listed(user, address)).map(str::to_owned).collect();
    if listed.is_empty() {
        user.remove(UNVERIFIED_MAIL.name);
    } else {
        UNVERIFIED_MAIL.set(user, listed);
    }

    let withheld: Vec<String> =
        MAIL.all(user).filter(|address| is_withheld(user, address)).map(str::to_owned).collect();
    if withheld.is_empty() {
        user.remove(WITHHELD_ADDRESSES.name);
    } else {
        user.insert(WITHHELD_ADDRESSES.name.to_owned(), withheld.into());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::attributes::apply;
    use serde_json::json;

    const KATE: &str = "kate@example.com";

    fn write(user: &mut Map<String, Value>, addresses: &[&str], writer: Writer<'_>) -> Vec<String> {
        assert!(apply(user, vec![(MAIL.name.to_owned(), json!(addresses))], writer));
        verified(&*user).map(str::to_owned).collect()
    }

    #[test]
    fn only_a_trusted_writer_changes_the_spelling_of_a_verified_address() {
        let source = Source::Administrator;
        let mut user = Map::new();
        write(&mut user, &[KATE], Writer::Trusted(&source));

        for addresses in [&["KATE@example.com"][..], &["\u{212a}ate@example.com"], &["Kate@example.com", KATE]] {
            assert_eq!(write(&mut user, addresses, Writer::User { confirmed: &[] }), [KATE], "{addresses:?}");
        }
        assert_eq!(write(&mut user, &["Kate@example.com"], Writer::Trusted(&source)), ["Kate@example.com"]);
    }

    #[test]
    fn an_address_is_verified_in_the_spelling_that_received_the_mail() {
        let confirmed = [KATE.to_owned()];
        assert_eq!(write(&mut Map::new(), &["KATE@example.com"], Writer::User { confirmed: &confirmed }), [KATE]);

        let mut user = Map::new();
        assert!(write(&mut user, &["KATE@example.com"], Writer::User { confirmed: &[] }).is_empty());
        assert!(confirm(&mut user, KATE));
        assert_eq!(verified(&user).collect::<Vec<_>>(), [KATE]);
    }
}

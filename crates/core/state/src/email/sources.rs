//! The sources of a user's verified email addresses (ADR 68).
//!
//! An upstream system replaces only its own addresses, and those without a record. Administrators and the user can
//! remove any address.

use super::{is_same, is_unverified, set_unverified, verified};
use crate::{
    members::ADDRESS_SOURCES,
    sources::{Source, Sourced},
    user_profile::MAIL,
    views::Object,
};
use serde_json::json;

fn stored(user: &Object) -> Sourced<String> {
    ADDRESS_SOURCES.read_or_default(user)
}

fn store(user: &mut Object, record: &Sourced<String>) {
    if record.is_empty() {
        user.remove(ADDRESS_SOURCES.name);
    } else {
        user.insert(ADDRESS_SOURCES.name.to_owned(), json!(record));
    }
}

/// Records that a source has verified an address.
pub(super) fn record(user: &mut Object, source: Source, address: &str) {
    let mut record = stored(user);
    record.insert(source, address.to_lowercase());
    store(user, &record);
}

/// Updates the record after `source` has written a profile that had the verified addresses `before`.
pub fn after_write(user: &mut Object, before: &[String], source: &Source, has_written_mail: bool) {
    let mut record = stored(user);

    if source.is_upstream() && has_written_mail {
        record.set(source.clone(), verified(user).map(str::to_lowercase));
        put_back(user, before, &record);
    } else if *source != Source::Import {
        for address in verified(user).filter(|address| !before.iter().any(|known| is_same(known, address))) {
            record.insert(source.clone(), address.to_lowercase());
        }
    }

    record.retain(|_, address| verified(user).any(|own| is_same(own, address)));
    store(user, &record);
}

/// Adds those of the addresses `before` that a write has removed, although another source still states them.
fn put_back(user: &mut Object, before: &[String], record: &Sourced<String>) {
    let is_removed = |address: &&String| !MAIL.all(user).any(|own| is_same(own, address));
    let is_stated = |address: &&String| record.sources_of(&address.to_lowercase()).next().is_some();
    let kept: Vec<String> = before.iter().filter(is_removed).filter(is_stated).cloned().collect();

    if !kept.is_empty() {
        let all: Vec<String> = MAIL.all(user).map(str::to_owned).chain(kept).collect();
        MAIL.set(user, all);
    }
}

/// Marks the addresses as unverified that only `source` has verified.
pub fn end_source(user: &mut Object, source: &Source) {
    let mut record = stored(user);
    let own: Vec<String> = record.of(source).cloned().collect();
    record.set(source.clone(), []);

    let has_ended = |address: &str| {
        let address = address.to_lowercase();
        own.contains(&address) && record.sources_of(&address).next().is_none()
    };
    set_unverified(user, |user, address| is_unverified(user, address) || has_ended(address));
    store(user, &record);
}

/// Returns the sources that have verified an address of the user.
pub fn verifiers(user: &Object) -> Vec<Source> {
    stored(user).iter().map(|(source, _)| source.clone()).collect()
}

/// Records that a provider has verified an address that the user has just written, and that the user has not.
pub fn credit_provider(user: &mut Object, provider: Source, address: &str) {
    let mut record = stored(user);
    let address = address.to_lowercase();

    record.retain(|source, own| *source != Source::User || *own != address);
    record.insert(provider, address);
    store(user, &record);
}

/// Removes the record, when an upstream system adopts the user with the present addresses.
pub fn forget_sources(user: &mut Object) {
    user.remove(ADDRESS_SOURCES.name);
}

/// Removes what directories have stated beyond these addresses. Several nodes and modules may read one entry.
pub fn limit_directories_to(user: &mut Object, addresses: &[&str]) {
    let mut record = stored(user);
    let is_listed = |address: &str| addresses.iter().any(|listed| is_same(listed, address));

    record.retain(|source, address| !matches!(source, Source::Directory(_)) || is_listed(address));
    store(user, &record);
}

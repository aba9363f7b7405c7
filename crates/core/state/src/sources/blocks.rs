//! Blocks of an account. A user is active only while no source blocks the account, and the status follows from that.
//!
//! | block of                          | is also lifted by                              |
//! |-----------------------------------|------------------------------------------------|
//! | the lockout, an import, the user  | an administrator                               |
//! | a deleted SCIM client or directory | an administrator, or another of the same kind |
//! | a directory without account checks | an administrator, or another directory        |
//! | a release before 0.5              | an administrator, the lockout node, or SCIM    |

use super::Source;
use crate::{
    provisioned,
    user_profile::{CLOSED_BY_IMPORT, Document, STATUS, Status},
    views::{Object, Views},
};
use quorate_raft::{Kind, RealmPath};
use serde_json::{Value, json};
use std::{collections::BTreeSet, mem::discriminant};

/// Member of an inactive user with the sources of its blocks.
const BLOCKED_BY: &str = crate::members::BLOCKED_BY.name;

/// Member in which release 0.4 named the directory that had deactivated a user.
const DEACTIVATED_BY: &str = "_deactivatedBy";

/// Returns the sources that block a user. It is empty exactly if the user is active.
pub fn of(user: &impl Document) -> BTreeSet<Source> {
    if STATUS.get(user) == Status::Active {
        return BTreeSet::new();
    }

    // Only an administrator lifts a block that cannot be read.
    let parse = |text: &Value| text.as_str().and_then(Source::parse).unwrap_or(Source::Administrator);
    let recorded = user.field(BLOCKED_BY).and_then(Value::as_array).filter(|sources| !sources.is_empty());
    if let Some(sources) = recorded {
        let blocks: BTreeSet<Source> = sources.iter().map(parse).collect();

        // Release 0.4 removes only its own member, so after a rollback the list may describe a block that has ended.
        let is_sole_directory = blocks.len() == 1 && matches!(blocks.first(), Some(Source::Directory(_)));
        let is_confirmed = user.field(DEACTIVATED_BY).is_some_and(|directory| blocks.contains(&parse(directory)));
        return if is_sole_directory && !is_confirmed { BTreeSet::from([Source::Unknown]) } else { blocks };
    }

    let earlier = match user.field(DEACTIVATED_BY) {
        Some(directory) => parse(directory),
        None if user.field(CLOSED_BY_IMPORT).is_some() => Source::Import,
        None => Source::Unknown,
    };
    BTreeSet::from([earlier])
}

/// Replaces the blocks of a user.
pub fn store(user: &mut Object, blocks: &BTreeSet<Source>) {
    // After a rollback, release 0.4 needs this member to activate the user again.
    match Vec::from_iter(blocks)[..] {
        [directory @ Source::Directory(_)] => user.insert(DEACTIVATED_BY.to_owned(), json!(directory)),
        _ => user.remove(DEACTIVATED_BY),
    };
    if blocks.iter().any(|source| *source != Source::Import) {
        user.remove(CLOSED_BY_IMPORT);
    }

    if blocks.is_empty() {
        user.remove(BLOCKED_BY);
        STATUS.set(user, Status::Active);
    } else {
        user.insert(BLOCKED_BY.to_owned(), json!(blocks));
        user.insert(STATUS.name.to_owned(), Status::Inactive.to_json());
    }
}

/// Blocks a user. Returns whether the document has changed. If the user was active, the write needs a new generation.
pub fn add(user: &mut Object, source: &Source) -> bool {
    let mut blocks = of(user);
    let is_new = blocks.insert(source.clone());

    if is_new {
        store(user, &blocks);
    }
    is_new
}

/// Whether a source is a SCIM client or a directory that the realm no longer has, or a directory that checks no accounts.
pub(crate) fn is_deleted(views: &Views, realm: &RealmPath, source: &Source) -> bool {
    let is_checked = |kind: Kind, id: &str| {
        let seconds = views.document(realm, kind, id).and_then(|it| it.json()["accountCheckSeconds"].as_u64());
        seconds.is_some_and(|seconds| seconds > 0)
    };

    match source {
        Source::Scim(client) => !provisioned::is_client(views, realm, client),
        Source::Directory(id) => !is_checked(Kind::Node, id) && !is_checked(Kind::AuthenticationModule, id),
        _ => false,
    }
}

/// Lifts the blocks that `source` may lift. Returns whether the document has changed; the user may still be inactive.
pub fn lift(views: &Views, realm: &RealmPath, user: &mut Object, source: &Source) -> bool {
    let is_heir = |block: &Source| *source == Source::Administrator || discriminant(block) == discriminant(source);

    lift_if(user, |block| may_lift(source, block) || (is_heir(block) && is_deleted(views, realm, block)))
}

/// Like [`lift`], without the blocks of deleted sources.
pub(crate) fn lift_own(user: &mut Object, source: &Source) -> bool {
    lift_if(user, |block| may_lift(source, block))
}

fn may_lift(source: &Source, block: &Source) -> bool {
    match (source, block) {
        (Source::Administrator, Source::Lockout | Source::Import | Source::User | Source::Unknown) => true,
        (Source::Lockout | Source::Scim(_), Source::Unknown) => true,
        _ => source == block,
    }
}

fn lift_if(user: &mut Object, is_lifted: impl Fn(&Source) -> bool) -> bool {
    let before = of(user);
    let remaining: BTreeSet<Source> = before.iter().filter(|block| !is_lifted(block)).cloned().collect();

    if remaining != before {
        store(user, &remaining);
    }
    remaining != before
}

#[cfg(test)]
mod tests {
    use super::*;

    fn user(body: &Value) -> Object {
        body.as_object().cloned().expect("an object")
    }

    #[test]
    fn an_account_works_only_when_every_block_is_lifted() {
        let scim = Source::Scim("entra".into());
        let mut user = user(&json!({}));
        add(&mut user, &Source::Administrator);
        add(&mut user, &scim);

        assert!(!lift_own(&mut user, &Source::Lockout));
        assert!(!lift_own(&mut user, &Source::Scim("okta".into())));
        assert!(lift_own(&mut user, &scim));
        assert_eq!(STATUS.get(&user), Status::Inactive);

        assert!(lift_own(&mut user, &Source::Administrator));
        assert_eq!(Value::Object(user), json!({"inetUserStatus": ["Active"]}));
    }

    #[test]
    fn a_directory_does_not_inherit_a_lock_that_was_set_after_a_rollback() {
        let directory = Source::Directory("ldap/AD".into());
        let mut user = user(&json!({}));
        add(&mut user, &directory);
        assert_eq!(of(&user), [directory.clone()].into());

        // Release 0.4 has activated the user, and an administrator has locked it there.
        user.remove(DEACTIVATED_BY);
        assert_eq!(of(&user), [Source::Unknown].into());
        assert!(!lift_own(&mut user, &directory));
    }

    #[test]
    fn blocks_of_release_0_4_are_read() {
        let inactive = |member: &str, value: Value| of(&json!({"inetUserStatus": ["Inactive"], member: value}));

        assert_eq!(inactive("cn", json!([])), [Source::Unknown].into());
        assert_eq!(inactive(CLOSED_BY_IMPORT, json!(7)), [Source::Import].into());
        assert_eq!(inactive(DEACTIVATED_BY, json!("directory:ldap/AD")), [Source::Directory("ldap/AD".into())].into());
        assert_eq!(of(&json!({BLOCKED_BY: ["administrator"]})), BTreeSet::new(), "a node of 0.4 has activated it");
    }
}

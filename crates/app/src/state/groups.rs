//! Groups of users: members and privileges.
//!
//! The id of a group's document is the group's name in lower case. The document contains `username`, attributes,
//! `uniqueMember` with the ids of users of the same realm, and `privileges` with the names of its privileges. It
//! references the documents of its members, so the log ensures that members exist. Deleting a user also removes it from
//! its groups, in the same log entry.
//!
//! A large group does not fit into one log entry. Its further members are in *segments*: documents of the same kind
//! with `uniqueMember` only. A member is in exactly one document of its group.

use crate::state::{
    privileges::{Privilege, Privileges},
    views::{Entry, Ordered, Row},
};
use papaya::HashMap;
use quorate_raft::{DocumentKey, RealmPath};
use serde_json::Value;
use std::sync::Arc;

/// Member of a stored group that lists its members.
pub const MEMBERS: &str = "uniqueMember";

/// Member of a stored group that lists its privileges.
pub const PRIVILEGES: &str = "privileges";

/// Id of the group of all authenticated users of a realm. It has privileges, but no list of members.
pub const EVERYBODY: &str = "allauthenticatedusers";

/// Separator of group and number in the id of a segment. No name contains it, and it sorts before all that names do.
const SEGMENT: char = '\t';

/// Returns the document id of a group's segment.
pub fn segment_id(group: &str, number: usize) -> Arc<str> {
    format!("{group}{SEGMENT}{number}").into()
}

/// Returns the id of the group to which a document belongs.
pub fn group_id(document: &str) -> &str {
    document.split_once(SEGMENT).map_or(document, |(group, _)| group)
}

/// Returns a group's own document, then its segments. `rows` are the realm's documents of this kind.
pub fn documents<'r>(rows: &'r Ordered, group: &'r str) -> impl Iterator<Item = &'r Row> {
    rows.since(group).take_while(move |row| group_id(&row.id) == group)
}

/// Compiled document of a group or segment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Group {
    /// Ids of the members in their normal form, sorted.
    pub members: Vec<Arc<str>>,
    /// Privileges of the members.
    pub privileges: Privileges,
}

impl Group {
    /// Returns the compiled document; it is compiled once per revision. No other code may use the typed form of this
    /// kind.
    pub fn of(entry: &Entry) -> Arc<Self> {
        entry.typed(Self::compile)
    }

    fn compile(stored: &Value) -> Self {
        let texts =
            |name: &str| stored.get(name).and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str);
        let mut members: Vec<Arc<str>> = texts(MEMBERS).map(Arc::from).collect();
        members.sort_unstable();
        members.dedup();
        Self { members, privileges: texts(PRIVILEGES).filter_map(Privilege::parse).collect() }
    }
}

/// User, by realm and id.
type User = (RealmPath, Arc<str>);

/// Index of users to their groups, updated with every change of a group.
#[derive(Default)]
pub struct Memberships(HashMap<User, Arc<[Arc<str>]>>);

impl Memberships {
    /// Returns the ids of a user's groups, sorted.
    pub fn of(&self, realm: &RealmPath, user: &str) -> Arc<[Arc<str>]> {
        self.0.pin().get(&(realm.clone(), Arc::from(user))).cloned().unwrap_or_default()
    }

    /// Updates the index after a change of the group at `key`. The cost grows with the number of members.
    pub(crate) fn follow(&self, key: &DocumentKey, former: Option<&Entry>, now: Option<&Entry>) {
        let members = |entry: Option<&Entry>| entry.map(|entry| Group::of(entry).members.clone()).unwrap_or_default();
        let (former, now) = (members(former), members(now));
        let (view, group) = (self.0.pin(), Arc::<str>::from(group_id(&key.id)));
        // A snapshot may bring a member's new segment before it empties the old one. The group is listed twice meanwhile.
        for user in former.iter().filter(|user| now.binary_search(user).is_err()) {
            let place = (key.realm.clone(), user.clone());
            let mut rest = view.get(&place).map(|groups| groups.to_vec()).unwrap_or_default();
            if let Ok(at) = rest.binary_search(&group) {
                rest.remove(at);
            }
            match rest.is_empty() {
                true => drop(view.remove(&place)),
                false => drop(view.insert(place, rest.into())),
            }
        }
        for user in now.iter().filter(|user| former.binary_search(user).is_err()) {
            let place = (key.realm.clone(), user.clone());
            let mut groups = view.get(&place).map(|groups| groups.to_vec()).unwrap_or_default();
            groups.insert(groups.partition_point(|known| *known < group), group.clone());
            view.insert(place, groups.into());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_raft::{Document, Kind, LogPosition};
    use serde_json::json;

    fn group(members: &[&str]) -> Entry {
        let body = json!({"uniqueMember": members, "privileges": ["PolicyAdmin", "NoSuch"]}).to_string();
        let body = Arc::from(body.into_bytes());
        Entry::new(Arc::new(Document {
            body,
            revision: LogPosition(1),
            generation: LogPosition(1),
            references: vec![],
        }))
    }

    #[test]
    fn both_directions_agree_after_every_change() {
        let views = Memberships::default();
        let (alpha, beta) = (RealmPath::from("/alpha"), RealmPath::from("/beta"));
        let of = |user: &str| views.of(&alpha, user).iter().map(|id| id.to_string()).collect::<Vec<_>>().join(" ");
        let key = |realm: &RealmPath, id: &str| DocumentKey::new(realm, Kind::Group, id);
        let (first, second) = (group(&["ann", "bob"]), group(&["bob", "cleo"]));
        views.follow(&key(&alpha, "ops"), None, Some(&first));
        views.follow(&key(&alpha, "dev"), None, Some(&second));
        assert_eq!((of("ann"), of("bob"), of("cleo")), ("ops".into(), "dev ops".into(), "dev".into()));
        assert!(views.of(&beta, "ann").is_empty(), "a namesake elsewhere");
        views.follow(&key(&alpha, "ops"), Some(&first), Some(&second));
        assert_eq!((of("ann"), of("bob"), of("cleo")), ("".into(), "dev ops".into(), "dev ops".into()));
        views.follow(&key(&alpha, "dev"), Some(&second), None);
        assert_eq!((of("ann"), of("bob"), of("cleo")), ("".into(), "ops".into(), "ops".into()));
        views.follow(&key(&alpha, "ops"), Some(&second), None);
        assert!(views.0.pin().is_empty(), "nothing is left behind");
    }

    #[test]
    fn a_member_that_changes_its_segment_stays_one() {
        let (views, realm, ann) = (Memberships::default(), RealmPath::root(), group(&["ann"]));
        let key = |number| DocumentKey::new(&realm, Kind::Group, &segment_id("ops", number));
        views.follow(&key(2), None, Some(&ann));
        views.follow(&key(1), None, Some(&ann));
        views.follow(&key(2), Some(&ann), None);
        assert_eq!(views.of(&realm, "ann").join(" "), "ops");
    }

    #[test]
    fn what_is_no_privilege_gives_nothing() {
        assert_eq!(Group::of(&group(&[])).privileges, Privileges::from_iter([Privilege::PolicyAdmin]));
    }
}

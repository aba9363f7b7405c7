//! Users and groups from an export. In existing ones, it writes only what administrators decide (ADR 84).

use crate::transfer::Item;
use quorate_app::state::{
    attributes::unverified::UNVERIFIED_ATTRIBUTES,
    groups::{
        MEMBERS, SUBGROUPS,
        exported::{Listed, MEMBER_SOURCES, SCIM_ATTRIBUTES, SUBGROUP_SOURCES, merged},
        sources::{MemberSources, Members},
    },
    managers::{
        MANAGED_BY, Manager,
        exported::{BLOCKED_BY, SOURCES, attributes_of_manager, has_foreign_links, has_second_factor},
    },
    principal::user_id,
    provisioned::profile::MAPPED,
    sources::Source,
    user_profile::{ALIASES, MAIL, SCIM_ADOPTION, STATUS, Status, UNVERIFIED_MAIL},
};
use quorate_crest::Object;
use serde::Deserialize;
use serde_json::{Value, json};
use std::sync::Arc;

const NOT_ADDED: &str = "members are left out, because another system may have removed them since the export. Export again, \
                         or add them as an administrator";

/// Number of names in a note.
const MAX_EXAMPLES: usize = 5;

/// Note for a user who is active only in the file.
pub const STAYS_INACTIVE: &str = "it stays inactive, because an export lifts no block: use `quorate user unlock`";

const LOST_FACTOR: &str =
    "it is locked, because no export has its second factor: unlock it when the user can enroll one";

/// Returns the attributes that another system writes, according to a user in the form of an export.
fn managed_attributes(user: &Object) -> Vec<String> {
    let manager = user.get(MANAGED_BY).and_then(Value::as_str).and_then(Manager::parse);
    if !manager.is_some_and(|manager| manager.is_upstream()) {
        return Vec::new();
    }

    // Until the manager's first write, it is not known which ones it maps.
    let recorded = user.get(SOURCES).and_then(attributes_of_manager);
    let mut names = recorded.unwrap_or_else(|| MAPPED.map(|(_, name)| name.to_owned()).into());

    names.extend(names.iter().any(|name| name == MAIL.name).then(|| UNVERIFIED_MAIL.name.to_owned()));
    names.extend([ALIASES.name, SCIM_ADOPTION.name, UNVERIFIED_ATTRIBUTES].map(str::to_owned));
    names
}

/// Removes from an exported user what is not to be written to the `current` one. Returns a note for the report.
pub fn limit_to_administrators_facts(item: &mut Item, current: &Object) -> Option<String> {
    if !current.contains_key(SOURCES) {
        return None;
    }

    let mut foreign = [managed_attributes(&item.body), managed_attributes(current)].concat();
    foreign.extend([SOURCES, MANAGED_BY, BLOCKED_BY].map(str::to_owned));
    if item.body.get(SOURCES).into_iter().chain(current.get(SOURCES)).any(has_foreign_links) {
        foreign.push(ALIASES.name.to_owned());
    }

    let blocks = item.body.get(BLOCKED_BY).and_then(Value::as_array);
    let is_active = STATUS.get(&item.body) == Status::Active;
    let is_locked = !is_active && blocks.is_none_or(|blocks| blocks.contains(&json!(Source::Administrator)));
    let would_lift = is_active && item.body.contains_key(STATUS.name) && STATUS.get(current) == Status::Inactive;
    foreign.extend((!is_locked).then(|| STATUS.name.to_owned()));

    item.body.retain(|name, _| !foreign.iter().any(|other| other.eq_ignore_ascii_case(name)));
    would_lift.then(|| STAYS_INACTIVE.to_owned())
}

/// Returns a note if the server's version of an exported group lacks some of its members. Only the server can tell whether
/// it adds them.
pub fn absent_members(item: &Item, stored: &Object) -> Option<String> {
    if !item.is_exported() || !stored.contains_key(MEMBER_SOURCES) {
        return None;
    }

    let users = Membership::users(&item.body).absent_from(&Membership::users(stored));
    let subgroups = Membership::subgroups(&item.body).absent_from(&Membership::subgroups(stored));
    let names = [users, subgroups].concat();

    let examples = names[..names.len().min(MAX_EXAMPLES)].join(", ");
    (!names.is_empty()).then(|| format!("{NOT_ADDED}: {} in all, such as {examples}", names.len()))
}

/// Returns the note for a new user who arrives blocked.
pub fn lost_factor(item: &Item) -> Option<String> {
    item.body.get(SOURCES).filter(|sources| has_second_factor(sources)).map(|_| LOST_FACTOR.to_owned())
}

/// The users or the subgroups of a group in the form of an export.
struct Membership {
    names: Vec<Arc<str>>,
    /// `None` if the sources are not listed.
    sources: Option<Members>,
}

impl Membership {
    fn of(names: Option<&Value>, sources: Option<&Value>) -> Self {
        let normalized = |name: &str| Arc::<str>::from(user_id(name));
        let names = names.and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str);
        let listed = sources.and_then(|sources| Listed::deserialize(sources).ok());

        Self { names: names.map(normalized).collect(), sources: listed.map(|it| it.by(|name| Some(normalized(name)))) }
    }

    fn users(group: &Object) -> Self {
        Self::of(group.get("members").and_then(|members| members.get(MEMBERS)), group.get(MEMBER_SOURCES))
    }

    fn subgroups(group: &Object) -> Self {
        Self::of(group.get(SUBGROUPS), group.get(SUBGROUP_SOURCES))
    }

    /// Returns the memberships of the server's version.
    fn present(&self) -> Members {
        let listed = |name: &Arc<str>| self.sources.as_ref().and_then(|all| all.get(name).copied());

        self.names.iter().map(|name| (name.clone(), listed(name).unwrap_or(MemberSources::ADMINISTRATOR))).collect()
    }

    /// Whether writing it would leave the `current` memberships as they are, unless some are new.
    fn changes_nothing(&self, current: &Self) -> bool {
        let present = current.present();

        merged(&present, &self.names, self.sources.as_ref(), &|_| false) == present
    }

    fn absent_from(&self, current: &Self) -> Vec<Arc<str>> {
        let present = current.present();

        self.names.iter().filter(|name| !present.contains_key(*name)).cloned().collect()
    }
}

/// Gives the server's version of a user or group the file's values where writing them would change nothing.
pub fn align(stored: &mut Object, wanted: &Object) {
    let mut same = vec![SOURCES, SCIM_ATTRIBUTES];
    if wanted.contains_key(SOURCES) {
        same.extend([MANAGED_BY, STATUS.name]);
    }

    if stored.contains_key(MEMBER_SOURCES) {
        if Membership::users(wanted).changes_nothing(&Membership::users(stored)) {
            same.extend(["members", MEMBER_SOURCES]);
        }
        if Membership::subgroups(wanted).changes_nothing(&Membership::subgroups(stored)) {
            same.extend([SUBGROUPS, SUBGROUP_SOURCES]);
        }
    }

    for name in same {
        stored.remove(name);
        stored.extend(wanted.get(name).map(|value| (name.to_owned(), value.clone())));
    }
}

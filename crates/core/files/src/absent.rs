//! What an object in a file of version 2 leaves out: deleted clients, users and groups, and the clients and APIs that a team
//! has not created yet. Any other absent name stays an error, because a stranger could take it.

use crate::{references::Reference, section::Section};
use quorate_app::{
    identity::names,
    state::{
        groups::MEMBERS,
        owners,
        principal::{holder, is_deleted, original_name},
        references,
        views::Views,
    },
};
use quorate_crest::{
    Error, Item,
    files::{self, OmittedEntry},
};
use quorate_policy::error::excerpt;
use quorate_raft::{Kind, RealmPath};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// How an object names users and groups.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Naming {
    /// By the ids that a [`Binder`](references::Binder) has given them.
    Ids,
    /// By their present names.
    Names,
}

/// The entries that a write leaves out, in their order.
#[derive(Default)]
pub struct Omissions(Vec<OmittedEntry>);

impl Omissions {
    /// Removes them from an object. It reads users, which can block on the disk.
    pub fn take(views: &Views, realm: &RealmPath, section: &dyn Section, object: &mut Value, naming: Naming) -> Self {
        let mut omitted = Vec::new();
        let mut indexes: BTreeMap<String, BTreeSet<usize>> = BTreeMap::new();

        for Reference { kind, name, role, list, index } in section.references(object) {
            let has_holder = || {
                naming == Naming::Names
                    && matches!(kind, Kind::User | Kind::Group)
                    && holder(views, realm, kind, &name).is_some()
            };
            if !role.ends_with_target() || has_holder() {
                continue;
            }

            let Some(absent) = described(views, realm, kind, &name) else { continue };
            if indexes.entry(list.clone()).or_default().insert(index) {
                omitted.push(OmittedEntry { list: field_of(&list), index, absent });
            }
        }

        for (list, indexes) in indexes {
            let mut stays = (0..).map(|index| !indexes.contains(&index));
            match object.pointer_mut(&list) {
                Some(Value::Array(entries)) => entries.retain(|_| stays.next() == Some(true)),
                Some(Value::Object(members)) => members.retain(|_, _| stays.next() == Some(true)),
                _ => {}
            }
        }
        Self(omitted)
    }

    /// Whether nothing was left out.
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Lists them in the response to the write.
    pub fn listed_in(&self, mut response: Item) -> Item {
        if !self.is_empty() {
            response.content.insert(files::OMITTED.to_owned(), json!(self.0));
        }
        response
    }

    /// Returns an error about a remaining entry with the index that it has in the request.
    pub fn renumbered(&self, mut error: Error) -> Error {
        for OmittedEntry { list, index: omitted, .. } in &self.0 {
            let rest = error.field().and_then(|field| field.strip_prefix(list.as_str())?.strip_prefix('['));

            if let Some((index, rest)) = rest.and_then(|rest| rest.split_once(']'))
                && let Ok(index) = index.parse::<usize>()
                && index >= *omitted
            {
                let field = format!("{list}[{}]{rest}", index.saturating_add(1));
                error = error.moved_to(&field);
            }
        }
        error
    }
}

/// Returns the field of a file, such as `routes[2].when`, for the pointer to a list.
fn field_of(pointer: &str) -> String {
    let steps = pointer.split('/').skip(1).filter(|step| *step != MEMBERS);
    let step = |step: &str| if step.parse::<usize>().is_ok() { format!("[{step}]") } else { format!(".{step}") };

    steps.map(step).collect::<String>().trim_start_matches('.').to_owned()
}

/// Returns the words for a named object, if it is left out. Users and groups are named by their ids.
pub fn described(views: &Views, realm: &RealmPath, kind: Kind, name: &str) -> Option<String> {
    let has_prefix = || owners::team_of_prefix(views, realm, name).is_some();
    let is_gone =
        || name == references::nobody(name) || is_deleted(views, &references::target(views, realm, kind, name));

    let (noun, is_left_out) = match kind {
        Kind::OAuth2Client => {
            let was_deleted = || names::owners_of_deleted_agent(views, realm, name).is_some();
            ("client", views.document(realm, kind, name).is_none() && (was_deleted() || has_prefix()))
        }
        Kind::Api => ("API", views.apis.named(realm, name).is_none() && has_prefix()),
        Kind::User => ("user", is_gone()),
        Kind::Group => ("group", is_gone()),
        _ => return None,
    };

    let name = if matches!(kind, Kind::User | Kind::Group) { original_name(name) } else { name };
    is_left_out.then(|| format!("{noun} `{}`", excerpt(name)))
}

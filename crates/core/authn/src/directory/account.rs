//! What a user's document says about directories, and the writes that change it.

use super::{
    Source,
    tie::{EntryId, Tie},
};
use crate::{
    profile::{Amended, amend, amend_as},
    upstream_groups::{self, GroupIds},
};
use quorate_app::{
    app::{AppState, Purpose, WriteError},
    guards::Writer,
    state::{
        attributes::stamped,
        dn::Dn,
        groups::unknown::UnknownGroups,
        links,
        managers::Manager,
        principal::{NewName, is_administrator, rename_user, user_name},
        sources::{self, blocks},
        user_profile::{ALIASES, CREATED, PASSWORD},
        views::{Object, Views},
    },
};
use quorate_outbound::ldap::Person;
use quorate_raft::{DocumentKey, FormatLevel};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// Member of a blocked user without a tie, while the directory still has the entry.
const HAS_ENTRY: &str = "_hasDirectoryEntry";

/// Reason why a directory blocks a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cause {
    Ended,
    Missing,
}

/// A user, as it was when it was read. Its writes do nothing if its name or its aliases have changed since then.
#[derive(Clone, Debug)]
pub(super) struct Account {
    pub(super) key: DocumentKey,
    pub(super) name: String,
    pub(super) aliases: Vec<String>,
    /// The aliases that name the user's entry, or an entry above it.
    pub(super) places: Vec<Dn>,
    pub(super) blocks: BTreeSet<sources::Source>,
    pub(super) has_password: bool,
    /// Whether the entry existed when a directory last confirmed its block. Only for users without a tie.
    pub(super) has_entry: bool,
    /// Time of the user's creation, as a generalized time.
    pub(super) created: Option<String>,
    pub(super) manager: Manager,
    pub(super) body: Arc<Object>,
    ties: Vec<Tie>,
    given: BTreeMap<String, GroupIds>,
}

impl Account {
    pub(super) fn new(key: DocumentKey, body: &Object) -> Self {
        let aliases: Vec<String> = ALIASES.all(body).map(str::to_owned).collect();

        let mut ties = Vec::new();
        let mut places = Vec::new();
        for alias in aliases.iter().filter_map(|alias| Dn::parse(alias)).filter(|alias| !alias.is_root()) {
            match Tie::parse(&alias) {
                Some(tie) => ties.push(tie),
                None => places.push(alias),
            }
        }

        Self {
            name: name_in(&key, body).to_owned(),
            key,
            aliases,
            places,
            blocks: blocks::of(body),
            has_password: PASSWORD.hash(body).is_some(),
            has_entry: body.contains_key(HAS_ENTRY),
            created: CREATED.first(body).map(str::to_owned),
            manager: Manager::of(body),
            body: Arc::new(body.clone()),
            ties,
            given: upstream_groups::record(body),
        }
    }

    pub(super) fn read(views: &Views, key: &DocumentKey) -> Option<Self> {
        let entry = views.entry(key)?;

        entry.json().as_object().map(|body| Self::new(key.clone(), body))
    }

    /// Returns the identifiers of the entries in this directory to which the user is tied.
    pub(super) fn ids(&self, source: &Source) -> Vec<&EntryId> {
        self.ties.iter().filter(|tie| source.reaches(&tie.domain)).map(|tie| &tie.id).collect()
    }

    /// Whether the user is tied to this entry.
    pub(super) fn is_tied_to(&self, person: &Person) -> bool {
        EntryId::all_of(person).iter().any(|id| self.ties.iter().any(|tie| tie.id == *id))
    }

    /// Returns the groups that the source has given; `None` if it has no record of the user.
    pub(super) fn given_by(&self, source: &Source) -> Option<&GroupIds> {
        self.given.get(&source.name)
    }

    /// Returns the groups that the source has given, or may give.
    pub(super) fn possible_groups(&self, source: &Source) -> GroupIds {
        let unknown = UnknownGroups::of(&*self.body).0.remove(&source.origin).unwrap_or_default();

        self.given_by(source).into_iter().flatten().cloned().chain(unknown.groups).collect()
    }

    /// Whether directories may rename the user. For another system's account, they decide only blocks and groups.
    pub(super) fn follows_directory(&self, app: &AppState) -> bool {
        match app.format_level() {
            level if level >= FormatLevel::L7 => !matches!(self.manager, Manager::Scim(_) | Manager::Provider(_)),
            level => level >= FormatLevel::L6,
        }
    }

    pub(super) fn is_blocked_by(&self, source: &Source) -> bool {
        self.blocks.contains(&source.origin)
    }

    pub(super) fn is_blocked_by_a_directory(&self) -> bool {
        self.blocks.iter().any(is_directory)
    }

    /// Whether a login or a check has ever found an entry for the user, and recorded that.
    pub(super) fn has_tie_or_record(&self) -> bool {
        let mut recorded = self.given.keys().filter_map(|source| sources::Source::parse(source));

        !self.ties.is_empty() || recorded.any(|source| is_directory(&source))
    }

    /// Returns the [places](Self::places) without accounts at identity providers. Those are `PROVIDER-SUBJECT`, and a subject
    /// may be a DN.
    pub(super) fn directory_places(&self) -> Vec<&Dn> {
        self.places.iter().filter(|place| place.leaf().is_some_and(|(attribute, _)| !attribute.contains('-'))).collect()
    }

    /// Whether the source decides about this user: it has a record or a block, or an alias or an import leads to its entries.
    pub(super) fn belongs_to(&self, source: &Source) -> bool {
        let imported_entry = links::imported_entry(&*self.body);

        let has_alias = match self.directory_places().as_slice() {
            [] => imported_entry.map_or_else(|| !self.ids(source).is_empty(), |dn| source.reaches(&dn)),
            places => places.iter().any(|place| source.reaches(place)),
        };
        !is_administrator(&self.key) && (has_alias || self.given_by(source).is_some() || self.is_blocked_by(source))
    }

    fn is_current(&self, body: &Object) -> bool {
        name_in(&self.key, body) == self.name && ALIASES.all(body).eq(self.aliases.iter().map(String::as_str))
    }

    /// Applies `change`, which returns whether it has changed the document.
    async fn change(
        &self,
        app: &AppState,
        purpose: Purpose,
        mut change: impl FnMut(&mut Object) -> bool,
    ) -> Result<(), WriteError> {
        let changed = amend(app, &self.key, purpose, |body| {
            let was_active = blocks::of(&*body).is_empty();
            if !self.is_current(body) || !change(body) {
                return Amended::Kept(());
            }

            stamped(body);
            Amended::Changed { value: (), ends: was_active != blocks::of(&*body).is_empty() }
        });
        changed.await.map(drop)
    }

    /// Blocks the user, which ends its sessions and tokens.
    pub(super) async fn block(&self, app: &AppState, source: &Source, cause: Cause) -> Result<(), WriteError> {
        let has_entry = cause == Cause::Ended && self.ids(source).is_empty();
        if self.is_blocked_by(source) && self.has_entry == has_entry {
            return Ok(());
        }

        let blocked = self.change(app, Purpose::EndAccess, |body| {
            let had_entry = body.remove(HAS_ENTRY).is_some();
            if has_entry {
                body.insert(HAS_ENTRY.to_owned(), true.into());
            }
            blocks::add(body, &source.origin) || had_entry != has_entry
        });
        blocked.await
    }

    /// Lifts the source's block. Those of other sources stay.
    pub(super) async fn lift(&self, app: &AppState, source: &Source) -> Result<(), WriteError> {
        if self.blocks.is_empty() {
            return Ok(());
        }

        let lifted = self.change(app, Purpose::SignIn, |body| {
            let has_changed = blocks::lift(app.views(), &self.key.realm, body, &source.origin);
            if !blocks::of(&*body).iter().any(is_directory) {
                body.remove(HAS_ENTRY);
            }
            has_changed
        });
        lifted.await
    }

    pub(super) async fn rename(&self, app: &AppState, name: &str) -> Result<(), WriteError> {
        let renamed =
            self.change(app, Purpose::SignIn, |body| NewName::parse(name).map(|name| rename_user(body, name)).is_ok());
        renamed.await
    }

    /// Ties the user to its own entry. Returns whether that was due.
    pub(super) async fn tie(&self, app: &AppState, person: &Person) -> Result<bool, WriteError> {
        let Some(tie) = new_tie(app, person).filter(|_| !self.is_tied_to(person)) else {
            return Ok(false);
        };

        let tied = amend_as(app, Writer::DirectoryTie, &self.key, Purpose::SignIn, |body| {
            if !self.is_current(body) {
                return Amended::Kept(());
            }

            ALIASES.set(body, self.aliases.iter().cloned().chain([tie.to_string()]));
            Amended::Changed { value: (), ends: false }
        });
        tied.await.map(|_| true)
    }
}

/// Returns the tie that a user of this entry gets. Nodes of release 0.4 would take it for the DN of another entry.
pub(super) fn new_tie(app: &AppState, person: &Person) -> Option<Tie> {
    Tie::all_to(person).into_iter().next().filter(|_| app.format_level() >= FormatLevel::L6)
}

const fn is_directory(source: &sources::Source) -> bool {
    matches!(source, sources::Source::Directory(_))
}

fn name_in<'a>(key: &'a DocumentKey, body: &'a Object) -> &'a str {
    Some(user_name(body)).filter(|name| !name.is_empty()).unwrap_or(&key.id)
}

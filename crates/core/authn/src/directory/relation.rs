//! What the entries of directories are to a user.
//!
//! The directory decides who has a name there, not who has it here. A person who gets the name of an administrator, a
//! colleague or a leaver in the directory must not become that user. The first row that applies decides:
//!
//! | the user                              | the source's entry with its tie, or else its name       | [`Relation`] |
//! |---------------------------------------|---------------------------------------------------------|--------------|
//! | is `amAdmin`                          | any                                                     | `Unlinked`   |
//! | has a [tie](super::tie)               | has that identifier                                     | `Tied`       |
//! | has a tie                             | has no readable identifier                              | `Unknown`    |
//! | has a tie                             | has another identifier                                  | see below    |
//! | is blocked, and has no recorded entry | is one of its aliases, and may not be its former entry  | `Undecided`  |
//! | is otherwise blocked by a directory   | may not be its former entry                             | see below    |
//! | has no tie                            | is tied to another user                                 | see below    |
//! | has aliases                           | is one of them, or is below one                         | `Named`      |
//! | has a password, a privilege, or a name that it has chosen | any                                 | `Unlinked`   |
//! | has no alias, or is SCIM's without a DN | any                                                     | `Named`      |
//! | is any other                          | any                                                     | `Unlinked`   |
//!
//! If the source has no entry for the user, the realm's other sources that check accounts are asked:
//!
//! | those sources                                                  | [`Relation`] |
//! |----------------------------------------------------------------|--------------|
//! | find the user, and the entry of each of its ties in the domain | `Elsewhere`  |
//! | respond incompletely                                           | `Unknown`    |
//! | do not find a tie, or find nothing                             | `Missing`    |

use super::{
    Source,
    account::{Account, new_tie},
    standing::{Standing, unix_seconds},
    tie::{EntryId, Tie},
};
use quorate_app::{
    app::AppState,
    state::{
        dn::Dn,
        links,
        managers::Manager,
        principal::{is_administrator, user_id},
        privileges,
        user_profile::{ALIASES, CREATED},
        views::offload,
    },
};
use quorate_outbound::ldap::Person;
use quorate_raft::{DocumentKey, FormatLevel, Kind};
use std::collections::BTreeSet;

/// What a source has for a user, and what follows from it.
#[derive(Clone, Debug)]
pub(super) enum Relation {
    /// The entry to which the user is tied. It signs in as the user, and decides about the block, the name and the groups.
    Tied(Person),
    /// The entry with the name of a user who has no tie in the domain. It signs in as the user, who is then tied to it.
    Named(Person),
    /// An entry with the user's name that may not sign in as the user. It decides only about the block.
    Unlinked(Person),
    /// The user's entry, which only another source finds. It can cause a block, but a check lifts none because of it.
    /// This source gives no groups.
    Elsewhere(Person),
    /// The user was created ahead of the entry with its name, or is a leaver whose DN a new person has got. Nothing
    /// changes until an administrator ties, renames or deletes the user.
    Undecided,
    /// The user has no entry. It is blocked, and an entry with its name is that of another person.
    Missing,
    /// The response was incomplete or ambiguous, for this reason. Nothing changes.
    Unknown(String),
}

/// What the realm's other sources have for a user.
#[derive(Clone, Debug, Default)]
pub(super) struct Sightings {
    pub(super) entries: Vec<Person>,
    /// Reason why there may be more.
    pub(super) doubt: Option<String>,
}

impl Relation {
    /// Applies the first table to an entry with the user's tie or name. "See below" is `Missing`.
    pub(super) async fn of_entry(app: &AppState, source: &Source, account: &Account, person: &Person) -> Self {
        if is_administrator(&account.key) {
            return Self::Unlinked(person.clone());
        }
        if account.is_tied_to(person) {
            return Self::Tied(person.clone());
        }

        let has_tie = !account.ids(source).is_empty();
        if has_tie && EntryId::all_of(person).is_empty() {
            return Self::Unknown(format!("the identifier of the entry {:?} cannot be read", person.dn));
        }
        if has_tie {
            return Self::Missing;
        }

        if account.is_blocked_by_a_directory() && !is_former_entry(app, account, person) {
            return if may_precede_entry(account, person) { Self::Undecided } else { Self::Missing };
        }
        if !tied_users(app, source, person).await.is_empty() {
            return Self::Missing;
        }

        if has_name(source, account, person) && is_linked(app, account, person) {
            Self::Named(person.clone())
        } else {
            Self::Unlinked(person.clone())
        }
    }

    /// Applies the second table.
    pub(super) fn of_missing(source: &Source, account: &Account, sightings: Sightings) -> Self {
        let Sightings { mut entries, doubt } = sightings;

        // A tie that no other source finds may be the one to this directory.
        let found: Vec<EntryId> = entries.iter().flat_map(EntryId::all_of).collect();
        let are_all_found = account.ids(source).into_iter().all(|id| found.contains(id));

        match entries.pop() {
            Some(person) if are_all_found => Self::Elsewhere(person),
            _ => doubt.map_or(Self::Missing, Self::Unknown),
        }
    }
}

/// Whether the user has the entry's login name. An entry may have further values in its naming attribute.
fn has_name(source: &Source, account: &Account, person: &Person) -> bool {
    source.user_name(person).is_some_and(|name| user_id(name) == user_id(&account.name))
}

/// Whether a user may have been created ahead of this entry. That is no proof: a login in release 0.4 may have left no record.
fn may_precede_entry(account: &Account, person: &Person) -> bool {
    !account.has_tie_or_record() && Dn::parse(&person.dn).is_some_and(|dn| account.places.contains(&dn))
}

/// Whether an entry is the one that a blocked user without a tie had.
///
/// Release 0.4 did not record whether an entry was disabled or missing. An entry that is older than the user and still
/// disabled was not missing. Where no tie can be written, its age has to be enough.
fn is_former_entry(app: &AppState, account: &Account, person: &Person) -> bool {
    let entry_created = person.values(CREATED.name).first().and_then(|time| unix_seconds(time));
    let user_created = account.created.as_deref().and_then(unix_seconds);
    let is_older = entry_created.zip(user_created).is_some_and(|(entry, user)| entry < user);

    account.has_entry || (is_older && (Standing::of(person) == Standing::Ended || new_tie(app, person).is_none()))
}

/// Whether the name is enough for an entry to sign in as a user who has no tie.
fn is_linked(app: &AppState, account: &Account, person: &Person) -> bool {
    let is_below_alias = Dn::parse(&person.dn).is_some_and(|dn| account.places.iter().any(|place| dn.is_within(place)));

    let has_its_name = match account.manager {
        _ if app.format_level() < FormatLevel::L7 => account.aliases.is_empty(),
        Manager::Scim(_) => account.directory_places().is_empty(),
        // An import may have tied it to an entry of another domain.
        Manager::Administrator => account.aliases.iter().all(|alias| links::is_tie(alias)),
        Manager::Directory => account.aliases.is_empty(),
        Manager::User | Manager::Provider(_) => false,
    };

    is_below_alias || (has_its_name && !account.has_password && !privileges::has_own(app.views(), &account.key))
}

/// Returns the users who are tied to an entry, whatever their names. There are none if the realm names the directory's
/// entries by several attributes, because one entry then has several users.
pub(super) async fn tied_users(app: &AppState, source: &Source, person: &Person) -> Vec<DocumentKey> {
    let forms = |tie: Tie| [tie.to_string(), tie.id.to_string()];
    let aliases: Vec<String> = Tie::all_to(person).into_iter().flat_map(forms).collect();
    if aliases.is_empty() {
        return Vec::new();
    }

    let realm = &source.realm;
    let users = app.views().stored_rows(realm, Kind::User);
    let ids: BTreeSet<_> =
        offload(move || aliases.iter().flat_map(|alias| users.ids_with(ALIASES.name, alias)).collect()).await;

    if ids.is_empty() || source.has_rival_names(app) {
        return Vec::new();
    }
    ids.iter().map(|id| DocumentKey::new(realm, Kind::User, id)).collect()
}

//! The search for the entries of users: by their ties and their names. One request finds a page of users.

use super::{
    Source,
    account::Account,
    relation::{Relation, Sightings},
    standing::Standing,
    tie::{EntryId, text_filter},
};
use quorate_app::{app::AppState, state::principal::user_id};
use quorate_outbound::ldap::{Failure, Gap, Person};

/// Returns one result for each account. `attributes` are fetched.
///
/// Several nodes and modules may each cover a part of a directory, so the others are asked for each missing user.
pub(super) async fn locate(
    app: &AppState,
    source: &Source,
    accounts: &[&Account],
    attributes: &[String],
) -> Result<Vec<Relation>, Failure> {
    let mut all = locate_in(app, source, accounts, attributes).await?;

    let positions: Vec<usize> = (0..all.len()).filter(|at| matches!(all[*at], Relation::Missing)).collect();
    let missing: Vec<&Account> = positions.iter().map(|at| accounts[*at]).collect();
    let sightings = Box::pin(ask_siblings(app, source, &missing)).await;

    for (at, own) in positions.into_iter().zip(sightings) {
        all[at] = Relation::of_missing(source, accounts[at], own);
    }
    Ok(all)
}

/// Like [`locate`], for the state of one account. A failure is [`Relation::Unknown`].
pub(super) async fn locate_one(app: &AppState, source: &Source, account: &Account) -> Relation {
    match Box::pin(locate(app, source, &[account], &source.status_attributes)).await {
        Ok(mut relations) => relations.pop().unwrap_or(Relation::Missing),
        Err(failure) => Relation::Unknown(failure.to_string()),
    }
}

/// Returns the other sources whose blocks a login through `source` lifts, because they find the user's entry active.
pub(super) async fn outdated_blockers(app: &AppState, source: &Source, account: &Account) -> Vec<Source> {
    let mut outdated = Vec::new();
    if !account.is_blocked_by_a_directory() {
        return outdated;
    }

    for other in source.siblings(app) {
        if !account.is_blocked_by(&other) {
            continue;
        }

        let person = match locate_one(app, &other, account).await {
            Relation::Tied(person) | Relation::Named(person) => person,
            Relation::Elsewhere(person) if source.check_interval.is_some() => person,
            _ => continue,
        };
        if Standing::of(&person) == Standing::Active {
            outdated.push(other);
        }
    }
    outdated
}

/// Asks each single server of the realm for a missing user, also those of sources that check no accounts. The servers of
/// one source need not be replicas.
pub(super) async fn ask_each_server(app: &AppState, source: &Source, account: &Account) -> Relation {
    let mut sources = source.siblings(app);
    sources.retain(|other| may_have(source, other, account));
    if !account.ids(source).is_empty() {
        sources.push(source.clone());
    }

    let servers: Vec<Source> = sources.iter().flat_map(Source::for_each_server).collect();
    for server in &servers {
        match relations_in(app, server, &[account]).await.pop().unwrap_or(Relation::Missing) {
            Relation::Missing => {}
            Relation::Undecided => return Relation::Undecided,
            Relation::Unknown(cause) => return Relation::Unknown(format!("a server of {}: {cause}", server.name)),
            Relation::Tied(person)
            | Relation::Named(person)
            | Relation::Unlinked(person)
            | Relation::Elsewhere(person) => return Relation::Elsewhere(person),
        }
    }
    Relation::Missing
}

/// Whether `other` searches where the user has a tie to `source`.
fn shares_a_tie(source: &Source, other: &Source, account: &Account) -> bool {
    let own = account.ids(source);

    account.ids(other).iter().any(|id| own.contains(id))
}

/// Whether `other` can have the entry of a user who is missing in `source`.
fn may_have(source: &Source, other: &Source, account: &Account) -> bool {
    if !account.ids(source).is_empty() {
        return shares_a_tie(source, other, account);
    }

    let has_same_servers = source.directory.servers == other.directory.servers;
    account.belongs_to(other) && (has_same_servers || account.given_by(source).is_none())
}

/// Returns what the other sources have for each account. One that checks no accounts does not count: it may be unused,
/// and its base DNs may include the place to which leavers are moved.
async fn ask_siblings(app: &AppState, source: &Source, accounts: &[&Account]) -> Vec<Sightings> {
    let mut all = vec![Sightings::default(); accounts.len()];
    if accounts.is_empty() {
        return all;
    }

    let mut siblings = source.siblings(app);
    siblings.retain(|other| other.check_interval.is_some());

    for other in siblings {
        let positions: Vec<usize> = (0..accounts.len()).filter(|at| may_have(source, &other, accounts[*at])).collect();
        let asked: Vec<&Account> = positions.iter().map(|at| accounts[*at]).collect();

        for (at, relation) in positions.into_iter().zip(relations_in(app, &other, &asked).await) {
            match relation {
                Relation::Tied(person)
                | Relation::Named(person)
                | Relation::Unlinked(person)
                | Relation::Elsewhere(person) => all[at].entries.push(person),
                Relation::Unknown(cause) => all[at].doubt = Some(format!("{}: {cause}", other.name)),
                Relation::Undecided | Relation::Missing => {}
            }
        }
    }
    all
}

/// Returns what one source alone has for each account. A failure is [`Relation::Unknown`].
async fn relations_in(app: &AppState, source: &Source, accounts: &[&Account]) -> Vec<Relation> {
    let located = locate_in(app, source, accounts, &source.status_attributes).await;

    located.unwrap_or_else(|failure| vec![Relation::Unknown(failure.to_string()); accounts.len()])
}

async fn locate_in(
    app: &AppState,
    source: &Source,
    accounts: &[&Account],
    attributes: &[String],
) -> Result<Vec<Relation>, Failure> {
    let mut all = vec![Relation::Missing; accounts.len()];
    let mut open: Vec<usize> = (0..accounts.len()).collect();

    while !open.is_empty() {
        let asked: Vec<&Account> = open.iter().map(|at| accounts[*at]).collect();
        let page = Page::fetch(app, source, &asked, attributes).await?;

        let mut absent = Vec::new();
        for at in open {
            all[at] = page.find(app, source, accounts[at]).await;

            if matches!(all[at], Relation::Missing)
                && let Some(doubt) = &page.doubt
            {
                all[at] = Relation::Unknown(doubt.clone());
                absent.push(at);
            }
        }

        // Below a size limit, each request finds some more.
        open = if page.is_cut && absent.len() < asked.len() { absent } else { Vec::new() };
    }
    Ok(all)
}

/// The entries that one search has returned from all bases.
struct Page {
    people: Vec<Person>,
    /// Reason why a user without an entry here may still have one.
    doubt: Option<String>,
    /// Whether the server has stopped at its size limit.
    is_cut: bool,
}

impl Page {
    async fn fetch(
        app: &AppState,
        source: &Source,
        accounts: &[&Account],
        attributes: &[String],
    ) -> Result<Self, Failure> {
        let alternatives: String = accounts.iter().map(|account| filter(source, account)).collect();
        let queries = source.directory.queries(&alternatives, attributes)?;

        let mut page = Self { people: Vec::new(), doubt: None, is_cut: false };
        for results in app.directories().search(&source.directory, queries).await? {
            if let Some(gap) = results.gap {
                page.is_cut |= matches!(gap, Gap::SizeLimit(_));
                page.doubt = Some(gap.to_string());
            }
            page.people.extend(results.entries);
        }

        // Bases may overlap.
        page.people.sort_by(|one, other| one.dn.cmp(&other.dn));
        page.people.dedup_by(|one, other| one.dn == other.dn);

        let is_wanted = |person: &Person| {
            accounts.iter().any(|account| account.is_tied_to(person) || has_name(source, account, person))
        };
        if let Some(person) = page.people.iter().find(|person| !is_wanted(person)) {
            page.doubt = Some(format!("the name or identifier of the entry {:?} cannot be read", person.dn));
        }
        Ok(page)
    }

    async fn find(&self, app: &AppState, source: &Source, account: &Account) -> Relation {
        let has_tie = !account.ids(source).is_empty();
        let tied: Vec<&Person> = self.people.iter().filter(|person| has_tie && account.is_tied_to(person)).collect();
        let named: Vec<&Person> = self.people.iter().filter(|person| has_name(source, account, person)).collect();
        let are_others = has_tie && named.iter().all(|person| !EntryId::all_of(person).is_empty());

        match (tied.as_slice(), named.as_slice()) {
            ([person], _) | ([], [person]) => Relation::of_entry(app, source, account, person).await,
            ([], several) if several.is_empty() || are_others => Relation::Missing,
            _ => Relation::Unknown("several entries match the user".to_owned()),
        }
    }
}

/// Returns the alternatives that find a user's entry. The name also finds one whose identifier is hidden.
fn filter(source: &Source, account: &Account) -> String {
    let by_ids: String = account.ids(source).iter().map(|id| id.filter()).collect();

    format!("{by_ids}{}", text_filter(&source.profile, &account.name))
}

/// Whether any value of the entry's naming attribute is the user's name.
fn has_name(source: &Source, account: &Account, person: &Person) -> bool {
    person.values(&source.profile).iter().any(|name| user_id(name) == user_id(&account.name))
}

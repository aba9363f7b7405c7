//! `POST users?_action=reviewImported`: lists, keeps or ends the facts about users for which only an import vouches.
//!
//! A request handles one page, and decides on the present state. So it can be repeated.

use super::super::{find, manager::check_level, outranked};
use quorate_app::{
    app::{Purpose, pace, put},
    state::{
        attributes::stamped,
        groups::protection::Protection,
        managers::imported::ImportedFacts,
        principal::user_name,
        privileges::{self, Privilege},
        providers::StoredProvider,
        views::{Row, Views, offload_administrative},
    },
};
use quorate_crest::{Call, Error, Object};
use quorate_raft::{DocumentKey, FormatLevel, Kind, LogPosition, Precondition, RealmPath, Write};
use quorate_rest::batch;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use tokio::time::Instant;

/// Number of users that a request reads, or can name.
const PAGE: usize = 500;

/// Size to which a log entry is filled, in bytes of the users' documents.
const ENTRY_BYTES: usize = 64 << 10;

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Decision {
    Keep,
    End,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum FactKind {
    Accounts,
    Passwords,
    Factors,
    Links,
    Attributes,
}

#[derive(Clone, Deserialize)]
#[serde(deny_unknown_fields)]
struct Request {
    /// Id at which the page starts.
    #[serde(default)]
    from: String,
    /// Names of users, in place of a page.
    users: Option<Vec<String>>,
    /// The only kinds that are meant. Factors end only if they are named here.
    only: Option<Vec<FactKind>>,
    /// The only attributes that are meant.
    attributes: Option<Vec<String>>,
    /// The only providers whose links are meant.
    providers: Option<Vec<String>>,
    decision: Option<Decision>,
}

/// A user with facts that the request selects.
#[derive(Serialize)]
struct Item {
    user: String,
    #[serde(flatten)]
    facts: ImportedFacts,
    /// The provider of each link, if it exists.
    providers: BTreeMap<String, String>,
    /// Why `end` leaves them as they are.
    protection: Option<Protection>,
    #[serde(skip)]
    key: DocumentKey,
    #[serde(skip)]
    revision: LogPosition,
    #[serde(skip)]
    body: Object,
}

fn providers_of(views: &Views, realm: &RealmPath, facts: &ImportedFacts) -> BTreeMap<String, String> {
    let accounts = facts.links.iter().chain(&facts.upstream_links).chain(&facts.unconfirmed_links);
    let with_provider =
        |account: &String| Some((account.clone(), StoredProvider::of_account(views, realm, account)?.name));

    accounts.filter_map(with_provider).collect()
}

impl Request {
    /// Rejects a misspelled name. It would keep nothing, and the next `end` would remove what was meant.
    fn check_names(&self, views: &Views, realm: &RealmPath) -> Result<(), Error> {
        let providers = StoredProvider::all(views, realm);
        for name in self.providers.iter().flatten() {
            if !providers.iter().any(|provider| provider.name == *name) {
                return Err(Error::new(404, format!("There is no provider {name:.255}.")));
            }
        }

        let apis = views.apis.in_realm(realm);
        for name in self.attributes.iter().flatten() {
            if !apis.iter().any(|api| api.compares(name)) {
                return Err(Error::new(404, format!("No route compares the attribute {name:.255}.")));
            }
        }
        Ok(())
    }

    /// Whether the decision also covers the links that SCIM does not confirm.
    const fn decides_unconfirmed_links(&self) -> bool {
        match self.decision {
            Some(Decision::Keep) => self.users.is_some() && self.providers.is_some(),
            Some(Decision::End) => self.providers.is_some(),
            None => false,
        }
    }

    fn selected(&self, views: &Views, realm: &RealmPath, mut facts: ImportedFacts) -> ImportedFacts {
        let has = |kind| self.only.as_ref().is_none_or(|only| only.contains(&kind));
        let is_named = |name: &str| {
            self.attributes.as_ref().is_none_or(|named| named.iter().any(|it| it.eq_ignore_ascii_case(name)))
        };

        if let Some(named) = &self.providers {
            let is_there = |account: &String| {
                StoredProvider::of_account(views, realm, account).is_some_and(|provider| named.contains(&provider.name))
            };

            facts.links.append(&mut facts.upstream_links);
            facts.links.retain(is_there);
            facts.unconfirmed_links.retain(is_there);
        }
        if self.decides_unconfirmed_links() {
            facts.links.append(&mut facts.unconfirmed_links);
        }
        if self.only.is_some() || self.decision == Some(Decision::Keep) {
            facts.factor_protection = None;
        }

        facts.account &= has(FactKind::Accounts);
        facts.password &= has(FactKind::Passwords);
        facts.factors &= has(FactKind::Factors);
        facts.links.retain(|_| has(FactKind::Links));
        facts.upstream_links.retain(|_| has(FactKind::Links));
        facts.unconfirmed_links.retain(|_| has(FactKind::Links));
        facts.attributes.retain(|name| has(FactKind::Attributes) && is_named(name));
        facts
    }

    /// Returns the items for these users. Blocks on the disk.
    fn items(&self, views: &Views, realm: &RealmPath, caller: &DocumentKey, rows: Vec<Row>) -> Vec<Item> {
        let apis = views.apis.in_realm(realm);

        let item = |row: Row| {
            let body: Object = serde_json::from_slice(&row.entry.document.body).ok()?;
            let all = ImportedFacts::of(views, realm, &body, &apis);
            let facts = Some(self.selected(views, realm, all)).filter(|facts| !facts.is_empty())?;
            let key = DocumentKey::new(realm, Kind::User, &row.id);

            // The caller stays an administrator, and can therefore name the others.
            let is_administrator = || privileges::of_user(views, realm, &row.id).has(Privilege::RealmAdmin);
            let is_protected =
                facts.affect_logins() && (key == *caller || (self.users.is_none() && is_administrator()));

            let user = user_name(&body).to_owned();
            let protection = is_protected.then_some(Protection::Administrator);
            let providers = providers_of(views, realm, &facts);
            Some(Item { user, facts, providers, protection, key, revision: row.entry.document.revision, body })
        };
        rows.into_iter().filter_map(item).collect()
    }
}

impl Item {
    fn write(&self, decision: Decision) -> Write {
        let mut body = self.body.clone();
        let new_generation = match decision {
            Decision::Keep => {
                self.facts.keep(&mut body);
                false
            }
            Decision::End => self.facts.end(&mut body),
        };

        stamped(&mut body);
        put(self.key.clone(), Precondition::Revision(self.revision), &body.into(), Vec::new(), new_generation)
    }
}

/// Returns the keys of the users with these names.
///
/// # Errors
/// 404 if one does not exist.
pub(crate) async fn named_users(call: &Call<'_>, names: &[String]) -> Result<Vec<DocumentKey>, Error> {
    Error::at_most("users", names.len(), PAGE, "users")?;

    let mut keys = Vec::new();
    for name in names {
        let user = find(call, name).await.ok_or_else(|| Error::new(404, format!("There is no user {name:.255}.")))?;
        keys.extend((!keys.contains(&user.key)).then_some(user.key));
    }
    Ok(keys)
}

async fn decide(call: &Call<'_>, items: &[Item], decision: Decision) -> Result<(), Error> {
    let is_changed = |item: &&Item| decision == Decision::Keep || (item.protection.is_none() && item.facts.can_end());
    let mut items = items.iter().filter(is_changed).peekable();

    while items.peek().is_some() {
        let started = Instant::now();
        let mut writes = Vec::new();
        let mut bytes = 0;

        while let Some(item) = items.next_if(|_| bytes < ENTRY_BYTES) {
            call.app.views().stored.load(&item.key).await;
            outranked(call, &item.key)?;

            bytes += json!(item.body).to_string().len();
            writes.push(item.write(decision));
        }

        call.write_for(Purpose::of_edit(decision == Decision::End), writes).await.map_err(batch::not_stored)?;
        pace::after_step(started).await;
    }
    Ok(())
}

pub(in crate::users) async fn run(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    call.administrator()?;
    check_level(call)?;
    let request = Request::deserialize(content).map_err(|error| Error::bad_request(error.to_string()))?;
    let decision = request.decision;
    request.check_names(call.app.views(), call.realm)?;

    // Nodes of release 0.6 do not record what logins and imports change afterwards.
    if decision.is_some() && call.app.format_level() < FormatLevel::L8 {
        return Err(Error::new(409, "Finishing a migration needs format level 8: run `quorate cluster upgrade`"));
    }

    let named = match &request.users {
        Some(names) => Some(named_users(call, names).await?),
        None => None,
    };

    let views = call.app.views().clone();
    let realm = call.realm.clone();
    let caller = call.signed_in()?.session.data.subject.clone();
    let page = offload_administrative(move || {
        let users = views.stored_rows(&realm, Kind::User);
        let mut rows: Vec<Row> = match named {
            Some(keys) => keys.iter().filter_map(|key| users.get(&key.id)).collect(),
            None => users.since(&request.from).take(PAGE + 1).collect(),
        };

        let next = (rows.len() > PAGE).then(|| rows.pop()).flatten().map(|row| row.id.to_string());
        (rows.len(), request.items(&views, &realm, &caller, rows), next)
    });
    let (read, items, next) = page.await;

    if let Some(decision) = decision {
        decide(call, &items, decision).await?;
    }
    Ok(json!({"read": read, "items": items, "next": next}))
}

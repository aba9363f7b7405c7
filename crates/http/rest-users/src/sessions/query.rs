//! Listing of sessions by user and realm.
//!
//! | rule                                                                  | behaviour                                 |
//! |-----------------------------------------------------------------------|-------------------------------------------|
//! | operators `eq`, `and`                                                 | any other is 501                          |
//! | fields `username`, `realm`, and those in `whitelistedQueryProperties` | any other is 400                          |
//! | `realm` alone                                                         | lists the sessions of the realm           |
//! | no `realm`                                                            | 400: user names are only unique per realm |
//! | `maxSessionListSize`                                                  | maximum number of results                 |
//! | client-based sessions                                                 | not listed, because no node stores them   |
//! | permission                                                            | administrators of the realm in the filter |
//!
//! Sessions are indexed by user and by realm, so a query never scans all sessions.

use super::{handle, idle_end, instant_with_milliseconds, life_end};
use quorate_app::state::privileges::{Endpoint, Right};
use quorate_app::{
    identity::{
        caller::SessionStorage,
        sessions::{self, properties, settings::SessionSettings},
    },
    state::{actors::sessions::SessionSelection, principal::addressed_user},
};
use quorate_crest::{
    Call, Error, Item, Listing, Object, Query, Totals,
    filter::{Assertion, Filter, Operator},
    query::Select,
};
use quorate_raft::{DocumentKey, Kind, RealmPath, Session, TokenHash};
use serde_json::json;
use std::collections::BTreeMap;

/// Parsed filter.
#[derive(Debug, Default, PartialEq, Eq)]
struct SessionFilter {
    username: Option<String>,
    realm: Option<String>,
    /// Required property values by name.
    properties: BTreeMap<String, String>,
    /// Whether conditions contradict each other, so that nothing matches.
    nothing: bool,
}

impl SessionFilter {
    fn read(filter: &Filter) -> Result<Self, Error> {
        let mut wanted = Self::default();
        wanted.add(filter)?;
        Ok(wanted)
    }

    fn add(&mut self, filter: &Filter) -> Result<(), Error> {
        match filter {
            Filter::And(all) => all.iter().try_for_each(|one| self.add(one)),
            Filter::Compare(pointer, Operator::Equal, Assertion::Text(value)) => {
                let name = pointer.leaf().unwrap_or_default();
                let slot = match name {
                    "username" => &mut self.username,
                    "realm" => &mut self.realm,
                    _ => {
                        let former = self.properties.insert(name.to_owned(), value.clone());
                        self.nothing |= former.is_some_and(|former| former != *value);
                        return Ok(());
                    }
                };
                let former = slot.replace(value.clone());
                self.nothing |= former.is_some_and(|former| former != *value);
                Ok(())
            }
            Filter::Compare(..) | Filter::Literal(_) | Filter::Present(_) | Filter::Not(_) | Filter::Or(_) => {
                Err(Error::no_query(&filter.to_string()))
            }
        }
    }
}

/// Fails with 403 if the caller may not read the users of `realm`.
pub(super) fn administered(call: &Call<'_>, realm: &RealmPath) -> Result<(), Error> {
    match call.signed_in()?.may(Endpoint::Users, Right::Read, realm) {
        true => Ok(()),
        false => Err(Error::insufficient_privileges()),
    }
}

/// Returns the stored form of the realm that a filter names: `/alpha`, `alpha`, or `/`.
fn realm(call: &Call<'_>, named: &str) -> Option<RealmPath> {
    let path = format!("/{}", named.trim_matches('/'));
    let realm = RealmPath::from(path);
    call.app.realm_exists(&realm).then_some(realm)
}

/// Answers a query.
pub(super) async fn list(call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
    // Check the permission first, so that other callers learn nothing about filters.
    administered(call, call.realm)?;
    let Select::Filter(filter) = &query.select else {
        return Err(Error::no_query("null"));
    };
    let wanted = SessionFilter::read(filter)?;
    let settings = SessionSettings::of(call.app, call.realm);
    if let Some(other) = wanted.properties.keys().find(|name| !settings.queried.contains(*name)) {
        return Err(Error::bad_request(format!("{other} is not supported in query filter")));
    }
    let named = wanted.realm.as_deref().ok_or_else(|| Error::bad_request("The query filter must name a realm"))?;
    let found = match realm(call, named) {
        Some(realm) => {
            administered(call, &realm)?;
            find(call, &wanted, &realm).await?
        }
        None => Vec::new(),
    };
    let all = Query { select: Select::Filter(Filter::Literal(true)), ..query.clone() };
    all.answer_all(found, Totals::Unpaged)
}

async fn find(call: &Call<'_>, wanted: &SessionFilter, realm: &RealmPath) -> Result<Vec<Item>, Error> {
    if wanted.nothing {
        return Ok(Vec::new());
    }
    let settings = SessionSettings::of(call.app, realm);
    let (now, most) = (call.app.views().log_time(), settings.listed);
    // With conditions on properties, more sessions are read than shown, but only those of one user or one realm.
    let fits = |session: &Session| {
        let has =
            |(name, value): (&String, &String)| properties::get(session, name).is_some_and(|found| *found == **value);
        session.expires() > now && wanted.properties.iter().all(has)
    };
    let found = match &wanted.username {
        Some(name) => {
            let mut found = Vec::new();
            let user = addressed_user(call.app.views(), realm, name);
            for subject in [user, DocumentKey::new(realm, Kind::IdentityGateway, name)] {
                let whose = SessionSelection::Subject(subject);
                found.extend(call.app.search_sessions(whose, most, fits).await?);
            }
            found
        }
        None => call.app.search_sessions(SessionSelection::Realm(realm.clone()), most, fits).await?,
    };
    Ok(found
        .iter()
        .take(most)
        .map(|(hash, session)| to_response(hash, &sessions::shown(call.app.views(), session), &settings))
        .collect())
}

fn to_response(hash: &TokenHash, session: &Session, settings: &SessionSettings) -> Item {
    let data = &session.data;
    let content = json!({
        "username": data.name,
        "universalId": data.universal_id,
        "realm": data.realm.as_str(),
        "sessionHandle": handle(hash),
        "latestAccessTime": instant_with_milliseconds(session.used),
        "maxIdleExpirationTime": sessions::instant(idle_end(session, SessionStorage::ByCluster)),
        "maxSessionExpirationTime": sessions::instant(life_end(session)),
    });
    let mut content = content.as_object().cloned().unwrap_or_default();
    let queried: Object = settings
        .queried
        .iter()
        .filter_map(|name| Some((name.clone(), properties::get(session, name)?.into_owned().into())))
        .collect();
    if !queried.is_empty() {
        content.insert("properties".into(), queried.into());
    }
    Item::new(handle(hash), None, content)
}

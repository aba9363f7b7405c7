//! UMA below `users/{user}`. The user may do everything. Administrators may read and take access away, but not give any.
//!
//! | path                      | content                                             | file           |
//! |---------------------------|-----------------------------------------------------|----------------|
//! | `oauth2/resources/sets`   | own resources, and those shared with the user       | `sets`         |
//! | `oauth2/resources/labels` | labels that sort them                               | `labels`       |
//! | `uma/policies`            | the user's shares, one object for each resource     | `permissions`  |
//! | `policies`                | the same shares one by one, with their conditions   | `restrictions` |
//! | `uma/pendingrequests`     | requests for access                                 | `requests`     |
//! | `uma/auditHistory`        | latest events of the user's resources               | `history`      |

/// Implements the methods of `Resource` that all collections here share. The collection's first field is a [`PathUser`].
macro_rules! collection_of_user {
    (put_creates: $put_creates:literal) => {
        fn shape(&self) -> quorate_crest::Shape {
            quorate_crest::Shape::Collection
        }

        fn permit(&self, call: &Call<'_>, _: Option<&str>, verb: &quorate_crest::Verb) -> Result<(), Error> {
            self.0.permit(call, verb)
        }

        fn put_creates(&self) -> bool {
            $put_creates
        }
    };
}

mod history;
mod labels;
mod permissions;
mod requests;
mod restrictions;
mod sets;

use super::{outranked, owner_or_administrator};
use quorate_crest::{
    Call, Error, Item, Listing, Match, Query, Totals, Verb,
    filter::Filter,
    pointer::{Names, Pointer},
    query::Select,
};
use quorate_oauth2::uma::{sharing::Sharer, store::fingerprint};
use quorate_rest::routes::{Routes, Scope};
use serde_json::Value;
use std::borrow::Cow;

/// Adds the resources.
pub fn routes(routes: Routes) -> Routes {
    routes
        .below(Scope::Realm, "users/{user}/oauth2/resources/sets", |ids| sets::Sets(PathUser(ids.concat())))
        .below(Scope::Realm, "users/{user}/oauth2/resources/labels", |ids| labels::Labels(PathUser(ids.concat())))
        .below(Scope::Realm, "users/{user}/uma/policies", |ids| permissions::UmaPolicies(PathUser(ids.concat())))
        .below(Scope::Realm, "users/{user}/policies", |ids| restrictions::SharePolicies(PathUser(ids.concat())))
        .below(Scope::Realm, "users/{user}/uma/pendingrequests", |ids| requests::Requests(PathUser(ids.concat())))
        .below(Scope::Realm, "users/{user}/uma/auditHistory", |ids| history::History(PathUser(ids.concat())))
}

/// User name in the path.
struct PathUser(String);

impl PathUser {
    fn permit(&self, call: &Call<'_>, verb: &Verb) -> Result<(), Error> {
        // What a user shares is not for the help desk to change.
        let needed =
            if matches!(verb, Verb::Delete(_) | Verb::Action(..)) { &Verb::Put(Default::default()) } else { verb };
        owner_or_administrator(call, &self.0, needed)?;
        if matches!(verb, Verb::Read(_) | Verb::Query(_)) || call.is_addressed_user(&self.0) {
            return Ok(());
        }
        outranked(call, &call.addressed_user(&self.0))
    }

    fn sharer<'c>(&self, call: &Call<'c>) -> Result<Sharer<'c>, Error> {
        Sharer::of(call.app, call.realm, &self.0)
    }

    /// Like [`sharer`](Self::sharer), for a change that can give access.
    fn in_person<'c>(&self, call: &Call<'c>) -> Result<Sharer<'c>, Error> {
        let sharer = self.sharer(call)?;
        let forbidden = || Error::new(403, "Only resource owner of resource set can create UMA policies for it.");
        call.is_user(&sharer.user).then_some(sharer).ok_or_else(forbidden)
    }
}

/// Creates an item whose revision follows from its content.
fn item(id: &str, content: Value) -> Item {
    let revision = Some(fingerprint(&content).to_string());
    let content = if let Value::Object(content) = content { content } else { Default::default() };
    Item { id: id.to_owned(), revision, content }
}

/// Checks `If-Match`.
fn unchanged(when: &Match, current: &Item) -> Result<(), Error> {
    match when {
        Match::Revision(known) if Some(known) != current.revision.as_ref() => Err(Error::stale(&current.id)),
        _ => Ok(()),
    }
}

/// Answers a query in which `…permissions/subject` means the subject of any permission.
fn search(query: &Query, items: impl Iterator<Item = Item>) -> Result<Listing, Error> {
    let Select::Filter(filter) = &query.select else { return Err(Error::no_query("null")) };
    let selected = items.filter(|item| {
        let whole = item.whole();
        filter.selects_what(&|pointer: &Pointer| match pointer.elements() {
            [list @ .., last] if last == "subject" => {
                let permissions = Pointer::of(list.to_vec()).resolve(&whole, Names::Exact)?.as_array()?;
                Some(Cow::Owned(permissions.iter().map(|permission| permission["subject"].clone()).collect()))
            }
            _ => pointer.resolve(&whole, Names::Exact).map(Cow::Borrowed),
        })
    });
    Query { select: Select::Filter(Filter::Literal(true)), ..query.clone() }.answer_all(selected, Totals::Remaining)
}

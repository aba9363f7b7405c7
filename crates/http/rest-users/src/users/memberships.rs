//! `users/{user}/groups`: groups of a user.

use super::{find, not_found, outranked, owner_or_administrator};
use crate::groups::{self, GroupChange};
use quorate_app::state::{
    groups::{
        sources::{self, MemberSources},
        unknown::UnknownGroups,
    },
    privileges::{Endpoint, Right},
    views::offload_administrative,
};
use quorate_crest::{
    Action, Call, Error, Item, Listing, Object, Query, Resource, Returned, Shape, Totals, Verb, pointer::Names,
};
use serde_json::{Value, json};

/// Maximum number of groups in one request.
const MAX_GROUPS: usize = 10_000;

/// Groups of a user.
pub struct Memberships {
    /// User name in the path.
    pub user: String,
}

/// Returns the names of groups in a member of a request; none if the member is absent.
fn names<'c>(content: &'c Object, member: &str) -> Result<Vec<&'c str>, Error> {
    let Some(list) = content.get(member) else { return Ok(Vec::new()) };
    let list = list.as_array().ok_or_else(|| Error::invalid_value(member))?;

    Error::at_most(member, list.len(), MAX_GROUPS, "groups")?;
    list.iter().map(|name| name.as_str().ok_or_else(|| Error::invalid_value(member))).collect()
}

/// Returns the names of the sources of a direct membership. `upstream` are its providers and directories.
pub fn source_names(given_by: MemberSources, upstream: Vec<&str>) -> Vec<&str> {
    let mut names = if given_by.includes(MemberSources::UPSTREAM) { upstream } else { Vec::new() };
    let others = [
        (MemberSources::SCIM, "scim"),
        (MemberSources::ADMINISTRATOR, "administrator"),
        (MemberSources::IMPORT, "import"),
        (MemberSources::UNKNOWN, "unknown"),
    ];

    names.extend(others.into_iter().filter(|(kind, _)| given_by.includes(*kind)).map(|(_, name)| name));
    names
}

/// Returns the groups that a user may be in, each with the providers and directories that have to confirm it.
fn unknown_memberships(call: &Call<'_>, user: &Object) -> Vec<Item> {
    let unknown = UnknownGroups::of(user);

    let item = |id: &str| {
        let group = call.app.views().group(call.realm, id)?;
        let providers = unknown.0.iter().filter(|(_, record)| record.groups.contains(id));
        let sources = Vec::from_iter(providers.map(|(source, _)| source));

        let content = [("groupname".to_owned(), json!(group.name)), ("sources".to_owned(), json!(sources))];
        Some(Item::new(&*group.name, Some(group.revision), Object::from_iter(content)))
    };
    unknown.ids().iter().filter_map(|id| item(id)).collect()
}

/// Makes the user `id` a member of exactly the groups that `content` names. The administrator becomes a source of new
/// memberships, and of those in `keep`.
///
/// # Errors
/// 400 for an unknown group; 403 for a user or group with more privileges than the caller.
pub(super) async fn set(call: &Call<'_>, id: &str, content: &Object) -> Result<(), Error> {
    if !content.get("groups").is_some_and(Value::is_array) {
        return Err(Error::bad_request("'groups' attribute not set in JSON content."));
    }
    apply(call, id, &GroupChange::Replace { wanted: names(content, "groups")?, kept: names(content, "keep")? }).await
}

/// Adds the user `id` to the groups in `add`, and removes it from those in `remove`.
async fn edit(call: &Call<'_>, id: &str, content: &Object) -> Result<(), Error> {
    if content.is_empty() || content.keys().any(|member| member != "add" && member != "remove") {
        return Err(Error::bad_request("Send the names of groups in add and remove."));
    }
    apply(call, id, &GroupChange::Edit { added: names(content, "add")?, removed: names(content, "remove")? }).await
}

async fn apply(call: &Call<'_>, id: &str, change: &GroupChange<'_>) -> Result<(), Error> {
    let key = find(call, id).await.ok_or_else(not_found)?.key;
    outranked(call, &key)?;
    groups::join(call, &key, change).await
}

impl Resource for Memberships {
    fn shape(&self) -> Shape {
        Shape::List
    }

    fn permit(&self, call: &Call<'_>, _: Option<&str>, verb: &Verb) -> Result<(), Error> {
        match verb {
            Verb::Query(_) => owner_or_administrator(call, &self.user, verb),
            _ => call.permits(Endpoint::Users, verb),
        }
    }

    fn actions(&self) -> &'static [Action] {
        const {
            &[
                Action::new(
                    "updateMemberships",
                    Right::Modify,
                    "Puts the user into these groups, and out of all others",
                ),
                Action::new(
                    "editMemberships",
                    Right::Modify,
                    "Adds the user to the groups in add, and removes it from those in remove",
                ),
            ]
        }
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let user = find(call, &self.user).await.ok_or_else(not_found)?;
        let views = call.app.views();

        if call.params.get("unknown") == Some("true") {
            return query.answer(unknown_memberships(call, &user.body), Names::AnyCase, Totals::Remaining);
        }

        let documents = views.stored.current();
        let key = user.key.clone();
        let direct = offload_administrative(move || sources::of_user(&documents, &key)).await;

        // Clients write this list back, which must not turn an indirect membership into a direct one.
        let listed = match call.params.get("indirect") == Some("true") {
            true => views.groups_of(call.realm, &user.key.id),
            false => direct.keys().cloned().collect(),
        };

        let items = listed.iter().filter_map(|id| {
            let group = views.group(call.realm, id)?;
            let all = match direct.get(id) {
                Some(given_by) => source_names(*given_by, sources::upstream_sources(&user.body, id)),
                None => vec!["subgroup"],
            };
            let first = match all.first().copied() {
                _ if all.contains(&"administrator") => None,
                Some("unknown") => group.is_provisioned.then_some("scim"),
                other => other,
            };

            let mut content = Object::from_iter([("groupname".to_owned(), json!(group.name))]);
            content.extend(first.map(|source| ("source".to_owned(), source.into())));
            content.insert("sources".into(), json!(all));
            Some(Item::new(&*group.name, Some(group.revision), content))
        });
        query.answer(items, Names::AnyCase, Totals::Remaining)
    }

    async fn action(&self, call: &Call<'_>, _: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        match name {
            "updateMemberships" => set(call, &self.user, content).await?,
            "editMemberships" => edit(call, &self.user, content).await?,
            _ => return Err(Error::unsupported()),
        }
        Ok(json!({}).into())
    }
}

//! `users/{user}/groups`: groups of a user.

use super::{find, not_found, outranked, owner_or_administrator};
use crate::groups;
use quorate_app::state::{groups::UPSTREAM, principal::user_id, privileges::Endpoint};
use quorate_crest::{
    ActionDescription, Call, Description, Error, Item, Listing, Object, Query, Resource, Returned, Shape, Totals, Verb,
    pointer::Names,
};
use serde_json::{Value, json};

/// Maximum number of groups in one request.
const MAX_GROUPS: usize = 10_000;

/// Groups of a user.
pub struct Memberships {
    /// User name in the path.
    pub user: String,
}

/// Makes the user `id` a member of exactly the groups that `content` names.
///
/// # Errors
/// 400 for an unknown group; 403 for a user or group with more privileges than the caller.
pub(super) async fn set(call: &Call<'_>, id: &str, content: &Object) -> Result<(), Error> {
    let missing = || Error::bad_request("'groups' attribute not set in JSON content.");
    let named = content.get("groups").and_then(Value::as_array).ok_or_else(missing)?;
    Error::at_most("groups", named.len(), MAX_GROUPS, "groups")?;
    let names: Option<Vec<&str>> = named.iter().map(Value::as_str).collect();
    let names = names.ok_or_else(|| Error::invalid_value("groups"))?;
    let key = find(call, id).await.ok_or_else(not_found)?.key;
    outranked(call, &key)?;
    groups::join(call, &key, &names).await
}

impl Resource for Memberships {
    fn shape(&self) -> Shape {
        Shape::List
    }

    fn describe(&self) -> Description {
        Description::of(self.shape()).action(ActionDescription::new(
            "updateMemberships",
            "Puts the user into these groups, and out of all others",
        ))
    }

    fn permit(&self, call: &Call<'_>, _: Option<&str>, verb: &Verb) -> Result<(), Error> {
        match verb {
            Verb::Query(_) => owner_or_administrator(call, &self.user, verb),
            _ => call.permits(Endpoint::Users, verb),
        }
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let (user, views) = (find(call, &self.user).await.ok_or_else(not_found)?, call.app.views());
        let (direct, all) =
            (views.direct_groups_of(call.realm, &user.key.id), views.groups_of(call.realm, &user.key.id));
        // Clients write this list back, which must not turn an indirect membership into a direct one.
        let listed = if call.params.get("indirect") == Some("true") { all } else { direct.clone() };
        let items = listed.iter().filter_map(|id| {
            let group = views.group(call.realm, id)?;
            let mut content = Object::from_iter([("groupname".to_owned(), json!(group.name))]);
            let upstream = user.body.get(UPSTREAM).and_then(Value::as_object).into_iter().flatten();
            let mut upstream = upstream.filter(|(_, ids)| ids.as_array().is_some_and(|ids| ids.contains(&json!(id))));
            let source = match direct.contains(id) {
                true => upstream.next().map(|(source, _)| source.as_str()).or(group.is_provisioned.then_some("scim")),
                false => Some("subgroup"),
            };
            content.extend(source.map(|source| ("source".to_owned(), source.into())));
            Some(Item::new(&*group.name, Some(group.revision), content))
        });
        query.answer(items, Names::AnyCase, Totals::Remaining)
    }

    async fn action(&self, call: &Call<'_>, _: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        match name {
            "updateMemberships" => {
                set(call, &user_id(&self.user), content).await?;
                Ok(json!({}).into())
            }
            _ => Err(Error::unsupported()),
        }
    }
}

//! `{realm}/realm-audit/groups`: how groups, users and other groups belong together. AM has no such API.
//!
//! Unlike a read of a group, their responses stay small however many members it has.

use crate::{
    groups::{addressed, turn_to_read},
    users::memberships::source_names,
};
use quorate_app::{
    state::privileges::Right,
    state::{
        groups::{
            self, documents, nesting,
            sources::{self, MemberSources, Members},
        },
        principal::{name_of, user_id},
        privileges::Privilege,
        views::{Views, offload_administrative},
    },
};
use quorate_crest::{Action, Call, Description, Error, Object, Resource, Returned, Shape, named_schema};
use quorate_raft::{DocumentKey, Kind};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::sync::Arc;

/// Maximum number of groups in one request for summaries.
const MAX_GROUPS: usize = 100;

/// Number of members in a response.
const PAGE: usize = 50;

/// Summaries of groups.
#[derive(Serialize, JsonSchema)]
struct GroupSummaries {
    result: Vec<Summary>,
}

/// A group, and a page of its members.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct GroupWithMembers {
    group: Summary,
    members: Vec<Membership>,
    /// Number of members that match the filter, on all pages.
    matching_members: usize,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "GroupSummary")]
#[serde(rename_all = "camelCase")]
struct Summary {
    name: Arc<str>,
    revision: String,
    #[schemars(extend("nullable" = true))]
    description: Option<String>,
    /// Number of direct members.
    member_count: usize,
    subgroups: Vec<Membership>,
    /// All groups that contain it, directly or through others.
    ancestors: Vec<String>,
    privileges: Vec<&'static str>,
    is_provisioned: bool,
}

/// A user or a subgroup, and who has put it into the group.
#[derive(Serialize, JsonSchema)]
struct Membership {
    name: String,
    sources: Vec<String>,
}

impl Membership {
    fn new(name: String, given_by: MemberSources, upstream: Vec<&str>) -> Self {
        Self { name, sources: source_names(given_by, upstream).into_iter().map(str::to_owned).collect() }
    }
}

/// Content of the action `relations`.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Selection {
    /// Part of the names of the wanted members.
    filter: String,
    offset: usize,
}

fn not_found() -> Error {
    Error::new(404, "The realm has no such group. Check the name.")
}

/// Returns `None` if the group does not exist. Blocks on the disk.
fn summary(views: &Views, key: &DocumentKey) -> Option<Summary> {
    let rows = views.stored_rows(&key.realm, Kind::Group);
    let body = groups::body(&documents(&rows, &key.id).next()?.entry.document);
    let group = views.group(&key.realm, &key.id)?;
    let name = |id: &str| name_of(views, &DocumentKey::new(&key.realm, Kind::Group, id));

    let subgroups = groups::subgroups_with_sources(&body);
    let above = nesting::with_ancestors(&views.stored.current(), &key.realm, std::slice::from_ref(&key.id));
    let privileges = Privilege::ALL.into_iter().filter(|privilege| group.privileges.has(*privilege));

    Some(Summary {
        revision: group.revision.0.to_string(),
        description: body.get("description").and_then(|values| values.get(0)?.as_str()).map(str::to_owned),
        member_count: documents(&rows, &key.id).map(|row| sources::of_document(&row.entry.document).len()).sum(),
        subgroups: subgroups.iter().map(|(id, given_by)| Membership::new(name(id), *given_by, Vec::new())).collect(),
        ancestors: above.iter().filter(|id| **id != key.id).map(|id| name(id)).collect(),
        privileges: privileges.map(Privilege::name).collect(),
        is_provisioned: group.is_provisioned,
        name: group.name,
    })
}

/// Returns a page of the direct members by name, and the number of all that match. Blocks on the disk.
fn members(views: &Views, key: &DocumentKey, selection: &Selection) -> (Vec<Membership>, usize) {
    let rows = views.stored_rows(&key.realm, Kind::Group);
    let all: Members = documents(&rows, &key.id).flat_map(|row| sources::of_document(&row.entry.document)).collect();

    let ids: Vec<Arc<str>> = all.keys().cloned().collect();
    let wanted = user_id(&selection.filter);
    let named = views.normal_user_names(&key.realm, &ids).into_iter().zip(all);
    let mut matching: Vec<_> = named.filter(|(name, _)| name.contains(&wanted)).collect();
    matching.sort_unstable_by(|(one, _), (other, _)| one.cmp(other));

    let users = views.stored_rows(&key.realm, Kind::User);
    let page = matching.iter().skip(selection.offset).take(PAGE).map(|(name, (id, given_by))| {
        let user = users.get(id).and_then(|row| row.entry.glance(|user| user.as_object().cloned()));
        let user = user.unwrap_or_default();

        Membership::new(name.to_string(), *given_by, sources::upstream_sources(&user, &key.id))
    });
    (page.collect(), matching.len())
}

/// Returns the summaries of the `groups` that a request names. Unknown ones are left out.
async fn summarize(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    let names = content.get("groups").and_then(|names| Vec::<String>::deserialize(names).ok());
    let names = names.ok_or_else(|| Error::bad_request("Invalid groups: send a list of names."))?;
    Error::at_most("groups", names.len(), MAX_GROUPS, "groups")?;

    let mut result = Vec::new();
    for key in names.iter().filter_map(|name| addressed(call, name)) {
        let views = call.app.views().clone();
        let _turn = turn_to_read(&views, &key).await?;
        result.extend(offload_administrative(move || summary(&views, &key)).await);
    }
    Ok(json!(GroupSummaries { result }))
}

/// Returns the summary of a group, and a page of its members.
async fn of_group(call: &Call<'_>, name: &str, content: &Object) -> Result<Value, Error> {
    let selection = Selection::deserialize(content);
    let selection = selection.map_err(|_| Error::bad_request("Send filter as a text, and offset as a number."))?;
    let key = addressed(call, name).ok_or_else(not_found)?;

    let views = call.app.views().clone();
    let _turn = turn_to_read(&views, &key).await?;
    let read = move || Some((summary(&views, &key)?, members(&views, &key, &selection)));
    let (summary, (members, matching)) = offload_administrative(read).await.ok_or_else(not_found)?;

    Ok(json!(GroupWithMembers { group: summary, members, matching_members: matching }))
}

/// The resource.
pub struct GroupRelations;

impl Resource for GroupRelations {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn actions(&self) -> &'static [Action] {
        const {
            &[
                Action::new("summarize", Right::Read, "Sizes, subgroups, ancestors and privileges of groups")
                    .answers(named_schema::of::<GroupSummaries>),
                Action::new("relations", Right::Read, "The same for one group, and a page of its members")
                    .on_instance()
                    .answers(named_schema::of::<GroupWithMembers>),
            ]
        }
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Collection)
            .titled("Group relations", "Members and subgroups of groups, with their sources")
            .can([])
    }

    async fn action(&self, call: &Call<'_>, id: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        match (id, name) {
            (None, "summarize") => Ok(summarize(call, content).await?.into()),
            (Some(id), "relations") => Ok(of_group(call, id, content).await?.into()),
            _ => Err(Error::no_action(name)),
        }
    }
}

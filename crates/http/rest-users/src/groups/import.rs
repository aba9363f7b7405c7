//! `POST groups?_action=import`: creates groups from another system, and adds members. It restores neither a group nor
//! a membership that was removed here. [`withdrawal`] removes members.

pub(super) mod review;
pub(super) mod withdrawal;

use super::{
    EVERYBODY, check_nesting,
    content::check_count,
    find, new_group,
    roster::{self, Roster},
    unknown_user,
};
use crate::users::profile::attribute;
use quorate_app::state::{
    groups::{
        self,
        import_record::{ImportRecord, subgroup_entry},
        naming::NewGroup,
        sources::MemberSources,
    },
    owners,
    principal::{group_named, original_name, user_id, user_named},
    sources::Source,
};
use quorate_crest::{Call, Error, Object};
use quorate_raft::{DocumentKey, Kind, Precondition, Write};
use quorate_rest::{
    batch::{self, Options, Planned},
    identity,
};
use serde::Deserialize;
use serde_json::Value;
use std::{collections::BTreeSet, sync::Arc};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ImportedGroup {
    name: String,
    /// Only a new group gets it.
    description: Option<Value>,
    #[serde(default)]
    members: Vec<String>,
    #[serde(default)]
    subgroups: Vec<String>,
}

pub(super) async fn run(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    call.administrator()?;
    let rejects_local = batch::flag(content, "rejectLocalGroups")?;
    batch::run(call, content, async |item, options| plan(call, item, options, rejects_local).await).await
}

/// Whether a group is in a team, or owns an API or a client.
fn manages_anything(call: &Call<'_>, group: &DocumentKey) -> bool {
    [Kind::Team, Kind::Api, Kind::OAuth2Client].into_iter().any(|kind| {
        let rows = call.app.views().rows(call.realm, kind);
        rows.iter().filter(|row| row.entry.document.references.contains(group)).any(|row| {
            kind == Kind::Team || owners::of(&row.entry).iter().any(|owner| owners::key(call.realm, owner) == *group)
        })
    })
}

/// Checks that an import may take over a group that was created here. Its name may mean something else at the source.
fn check_local(call: &Call<'_>, group: &DocumentKey, rejects_local: bool) -> Result<(), Error> {
    let message = if manages_anything(call, group) {
        "A group with this name is in a team, or owns an API or a client: rename the imported one, or add its members in \
         the console"
    } else if rejects_local {
        "A group with this name exists and was not imported: rename the imported one, or accept the existing one with \
         groups?_action=import"
    } else {
        return Ok(());
    };
    Err(Error::new(409, message))
}

const ABSENT: &str = "it was deleted or renamed here. A renamed one follows the files again with its former name; a deleted \
                      one stays deleted, and --restore-deleted creates it again";

async fn plan(call: &Call<'_>, item: &Object, options: Options, rejects_local: bool) -> Result<Planned, Error> {
    let ImportedGroup { name, description, members, subgroups } =
        ImportedGroup::deserialize(item).map_err(|error| Error::bad_request(error.to_string()))?;
    let new_name = identity::new_name(&name, "name")?;
    if user_id(&name) == EVERYBODY {
        return Err(Error::bad_request("This group name is reserved"));
    }

    let views = call.app.views();
    let stored = find(call, &name).await;
    let record = ImportRecord::of(views, call.realm, &name)?;
    let (key, former, conditions) = match &stored {
        Some(stored) => (stored.key.clone(), stored.body.clone(), Vec::new()),
        None if record.exists() && !options.restore_deleted => return Ok(Planned::deleted().with("message", ABSENT)),
        None => {
            let concurrent = || Error::new(503, "Another request created a group of the batch: send the batch again");
            let NewGroup { key, body, conditions } = new_group(call, new_name, None).await.ok_or_else(concurrent)?;
            (key, body, conditions)
        }
    };
    if stored.is_some() && !record.exists() {
        check_local(call, &key, rejects_local)?;
    }

    let empty = Roster::default();
    let current = stored.as_ref().map_or(&empty, |stored| &stored.roster);
    let members: BTreeSet<Arc<str>> = members.iter().map(|name| user_named(views, call.realm, name).id).collect();
    let is_given = |entry: &str| !record.has(entry) || options.restore_deleted;
    let absent = members.iter().filter(|id| !current.has(id)).cloned();
    let (joining, removed): (Vec<_>, Vec<_>) = absent.partition(|id| is_given(original_name(id)));
    // A dry run has not created its users.
    if !options.dry_run
        && let Some(id) = unknown_user(call, &joining).await
    {
        return Err(Error::bad_request(format!("Identity {} of type user not found.", original_name(&id))));
    }
    check_count(current.count() + joining.len())?;

    // An import only seeds: existing memberships keep their sources.
    let given_by = MemberSources::recorded(views, &Source::Import);
    let next = current.adding(&key, &joining, given_by, roster::capacity(call.app));

    let mut entries: Vec<Arc<str>> = members.iter().map(|id| original_name(id).into()).collect();
    let mut nested = groups::subgroups_with_sources(&former);
    for subgroup in &subgroups {
        let entry = subgroup_entry(subgroup);
        if is_given(&entry) {
            nested.entry(group_named(views, call.realm, subgroup).id).or_insert(given_by);
        }
        entries.push(entry);
    }
    let mut body = former.clone();
    groups::set_subgroups_with_sources(&mut body, &nested);

    let guard = if options.dry_run { None } else { check_nesting(call, &key, &former, &body).await? };
    let guards: Vec<Write> = conditions.into_iter().chain(guard).collect();
    let recorded = record.adding(&entries);
    let writes = |when, body: &Object| {
        [current.change(&next, &key, when, body).writes(), recorded.clone(), guards.clone()].concat()
    };
    let planned = match &stored {
        Some(_) if next == *current && body == former => Planned::unchanged(recorded.clone()),
        // A name such as `admins` may have meant something else in the other system.
        Some(stored) if !stored.privileges.is_empty() => {
            return Err(Error::new(
                409,
                "The group has administrative privileges here: add its members in the console",
            ));
        }
        Some(stored) => Planned::update(writes(Precondition::Revision(stored.revision), &body)),
        None => {
            if let Some(description) = description {
                body.insert("description".into(), attribute("description", &description)?);
            }
            Planned::create(writes(Precondition::Absent, &body))
        }
    };

    // Claims have the stored name, and the source may have a role or group of each spelling.
    let other_name = stored.as_ref().map(|stored| &stored.name).filter(|stored| rejects_local && **stored != name);
    let renamed = other_name.map(|stored| format!("it keeps the name {stored}: delete it if that was another group"));
    let stay_removed = (!removed.is_empty()).then(|| {
        let count = removed.len();
        let examples = Vec::from_iter(removed.iter().take(5).map(|id| original_name(id))).join(", ");
        format!(
            "{count} members were removed here and stay removed, such as {examples}; --restore-deleted adds them again"
        )
    });
    Ok(planned.with_message(renamed.into_iter().chain(stay_removed).reduce(|first, next| format!("{first}; {next}"))))
}

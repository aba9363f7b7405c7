//! `POST groups?_action=reviewImported`: memberships that only an import has given.
//!
//! Release 0.5 recorded them as an administrator's, like those that an administrator has kept on purpose. So an
//! administrator has to say which they are (ADR 84).

use super::super::{
    beyond,
    content::{Stored, normal_name},
    find,
};
use crate::users::{import::review::named_users, manager::check_level, not_found};
use quorate_app::state::{
    groups::{
        self, declared,
        import_record::{ImportRecord, imported_groups, subgroup_entry},
        protection::Protection,
        sources::MemberSources,
    },
    views::offload_administrative,
};
use quorate_crest::{Call, Error, Object};
use quorate_raft::{Kind, Precondition};
use quorate_rest::batch;
use serde::Deserialize;
use serde_json::{Value, json};
use std::{collections::BTreeSet, sync::Arc};

/// What happens to the imported memberships of a group.
#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Decision {
    /// They get the source `import`, so that another system can end them.
    Convert,
    /// They are the administrators'.
    Keep,
    /// They end, unless another system has confirmed them.
    End,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Request {
    group: Option<String>,
    /// Names of the only members that are meant.
    users: Option<Vec<String>>,
    only: Option<Part>,
    decision: Option<Decision>,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Part {
    Members,
    Subgroups,
}

/// The imported memberships that a request means.
struct Selection {
    users: Option<BTreeSet<Arc<str>>>,
    only: Option<Part>,
    /// The caller, if the group makes it an administrator. That membership never ends.
    caller: Option<Arc<str>>,
}

impl Selection {
    fn has_user(&self, id: &Arc<str>) -> bool {
        self.only != Some(Part::Subgroups) && self.users.as_ref().is_none_or(|users| users.contains(id))
    }

    fn has_subgroups(&self) -> bool {
        self.only != Some(Part::Members) && self.users.is_none()
    }
}

impl Decision {
    /// Returns the sources of an imported membership afterwards.
    fn applied_to(self, sources: MemberSources) -> Option<MemberSources> {
        match self {
            Self::Convert => declared::foreign(sources).or(Some(MemberSources::IMPORT)),
            Self::Keep => Some(sources.with(MemberSources::ADMINISTRATOR)),
            Self::End => declared::foreign(sources),
        }
    }
}

fn is_imported(record: &ImportRecord, entry: &str, sources: MemberSources) -> bool {
    sources == MemberSources::IMPORT || record.is_from_earlier_import(entry, sources)
}

/// Without `group`, lists the groups that were imported. With it, returns that group's imported members and subgroups,
/// and applies the `decision` to them.
pub(in crate::groups) async fn run(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    call.administrator()?;
    check_level(call)?;
    let Request { group, users, only, decision } =
        Request::deserialize(content).map_err(|it| Error::bad_request(it.to_string()))?;

    let Some(name) = group else {
        let views = call.app.views().clone();
        let realm = call.realm.clone();
        let imported = offload_administrative(move || imported_groups(&views, &realm)).await?;

        return Ok(json!({"groups": Vec::from_iter(imported.into_iter().map(|group| group.name))}));
    };

    let stored = find(call, &name).await.ok_or_else(not_found)?;
    let record = ImportRecord::of(call.app.views(), call.realm, &stored.name)?;

    let views = call.app.views().clone();
    let key = stored.key.clone();
    let protection = offload_administrative(move || Protection::of_group(&views, &key)).await;

    let users = match users {
        Some(names) => Some(named_users(call, &names).await?.into_iter().map(|key| key.id).collect()),
        None => None,
    };
    let subject = &call.signed_in()?.session.data.subject;
    let is_at_risk =
        protection == Some(Protection::Administrator) && subject.kind == Kind::User && subject.realm == *call.realm;
    let caller = is_at_risk.then(|| subject.id.clone());
    let selection = Selection { users, only, caller };

    let mut report = describe(call, &stored, &record, &selection).await;
    report["protection"] = json!(protection);

    if let Some(decision) = decision {
        decide(call, &stored, record, &selection, decision).await?;
    }
    Ok(report)
}

fn subgroup_name(call: &Call<'_>, id: &str) -> String {
    normal_name(call.app.views(), call.realm, id)
}

async fn describe(call: &Call<'_>, stored: &Stored, record: &ImportRecord, selection: &Selection) -> Value {
    let nested = groups::subgroups_with_sources(&stored.body).into_iter();
    let nested = nested.map(|(id, sources)| (subgroup_name(call, &id), sources));
    let subgroups = nested
        .filter(|(name, sources)| selection.has_subgroups() && is_imported(record, &subgroup_entry(name), *sources));

    let imported = stored
        .roster
        .changing(|user, sources| (selection.has_user(user) && is_imported(record, user, sources)).then_some(sources));
    let views = call.app.views().clone();
    let realm = call.realm.clone();
    let members: Vec<Arc<str>> =
        offload_administrative(move || views.normal_user_names(&realm, &imported.members())).await;

    json!({
        "group": stored.name,
        "needsReview": record.needs_review(),
        "members": members,
        "subgroups": Vec::from_iter(subgroups.map(|(name, _)| name)),
    })
}

async fn decide(
    call: &Call<'_>,
    stored: &Stored,
    record: ImportRecord,
    selection: &Selection,
    decision: Decision,
) -> Result<(), Error> {
    beyond(call, stored.privileges)?;

    // The record is closed below, so the other memberships of release 0.5 get the source by which they are found again.
    let decided = |entry: &str, sources, is_selected: bool, is_of_caller: bool| {
        let applies = is_selected && !(is_of_caller && decision == Decision::End);

        match is_imported(&record, entry, sources) {
            true if applies => decision.applied_to(sources),
            true => Decision::Convert.applied_to(sources),
            false => Some(sources),
        }
    };

    let nested = groups::subgroups_with_sources(&stored.body).into_iter().filter_map(|(id, sources)| {
        let entry = subgroup_entry(&subgroup_name(call, &id));
        let sources = decided(&entry, sources, selection.has_subgroups(), false)?;
        Some((id, sources))
    });
    let mut body = stored.body.clone();
    groups::set_subgroups_with_sources(&mut body, &nested.collect());

    let next = stored.roster.changing(|user, sources| {
        decided(user, sources, selection.has_user(user), selection.caller.as_ref() == Some(user))
    });
    if next != stored.roster || body != stored.body {
        let change = stored.roster.change(&next, &stored.key, Precondition::Revision(stored.revision), &body);
        change.store(call).await.map_err(batch::not_stored)?;
    }

    if let Some(closing) = record.closing() {
        call.write(closing).await.map_err(batch::not_stored)?;
    }
    Ok(())
}

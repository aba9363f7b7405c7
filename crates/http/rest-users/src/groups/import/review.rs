//! `POST groups?_action=reviewImported`: memberships that only an import has given.
//!
//! Release 0.5 recorded them as an administrator's, like those that an administrator has kept on purpose. So an
//! administrator has to say which they are (ADR 84).

use super::super::{
    beyond,
    content::{Stored, normal_name},
    find,
};
use crate::users::{manager::check_level, not_found};
use quorate_app::state::{
    groups::{
        self, declared,
        import_record::{ImportRecord, imported_groups, subgroup_entry},
        sources::MemberSources,
    },
    views::offload_administrative,
};
use quorate_crest::{Call, Error, Object};
use quorate_raft::Precondition;
use quorate_rest::batch;
use serde::Deserialize;
use serde_json::{Value, json};
use std::sync::Arc;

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
    decision: Option<Decision>,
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
    let Request { group, decision } = Request::deserialize(content).map_err(|it| Error::bad_request(it.to_string()))?;

    let Some(name) = group else {
        let views = call.app.views().clone();
        let realm = call.realm.clone();
        let imported = offload_administrative(move || imported_groups(&views, &realm)).await?;

        return Ok(json!({"groups": Vec::from_iter(imported.into_iter().map(|(_, name, _)| name))}));
    };

    let stored = find(call, &name).await.ok_or_else(not_found)?;
    let record = ImportRecord::of(call.app.views(), call.realm, &stored.name)?;
    let report = describe(call, &stored, &record).await;

    if let Some(decision) = decision {
        decide(call, &stored, record, decision).await?;
    }
    Ok(report)
}

fn subgroup_name(call: &Call<'_>, id: &str) -> String {
    normal_name(call.app.views(), call.realm, id)
}

async fn describe(call: &Call<'_>, stored: &Stored, record: &ImportRecord) -> Value {
    let nested = groups::subgroups_with_sources(&stored.body).into_iter();
    let nested = nested.map(|(id, sources)| (subgroup_name(call, &id), sources));
    let subgroups = nested.filter(|(name, sources)| is_imported(record, &subgroup_entry(name), *sources));

    let imported = stored.roster.changing(|user, sources| is_imported(record, user, sources).then_some(sources));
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

async fn decide(call: &Call<'_>, stored: &Stored, record: ImportRecord, decision: Decision) -> Result<(), Error> {
    beyond(call, stored.privileges)?;
    let decided = |entry: &str, sources| match is_imported(&record, entry, sources) {
        true => decision.applied_to(sources),
        false => Some(sources),
    };

    let nested = groups::subgroups_with_sources(&stored.body).into_iter();
    let nested = nested
        .filter_map(|(id, sources)| Some((id.clone(), decided(&subgroup_entry(&subgroup_name(call, &id)), sources)?)));
    let mut body = stored.body.clone();
    groups::set_subgroups_with_sources(&mut body, &nested.collect());

    let next = stored.roster.changing(|user, sources| decided(user, sources));
    if next != stored.roster || body != stored.body {
        let change = stored.roster.change(&next, &stored.key, Precondition::Revision(stored.revision), &body);
        change.store(call).await.map_err(batch::not_stored)?;
    }

    if let Some(closing) = record.closing() {
        call.write(closing).await.map_err(batch::not_stored)?;
    }
    Ok(())
}

//! Members and subgroups that an import has given to a group, and that the source no longer has.

use super::super::{beyond, content::normal_name, find};
use quorate_app::state::{
    groups::{
        self,
        import_record::{ImportRecord, subgroup_entry},
    },
    principal::{original_name, user_id, user_named},
    records::Unreadable,
    views::offload_administrative,
};
use quorate_crest::{Call, Error, Object};
use quorate_raft::{Kind, Precondition};
use quorate_rest::{batch, bundles::store_all};
use serde::Deserialize;
use serde_json::{Value, json};
use std::{
    cell::Cell,
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// `POST groups?_action=listImported`: the groups that imports have named, with the subgroups that they have given them.
pub(in crate::groups) async fn list(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    let from = batch::start_of_page(call, content)?;
    let views = call.app.views().clone();
    let realm = call.realm.clone();

    let page = offload_administrative(move || {
        let rows = views.stored_rows(&realm, Kind::Group);
        let failure: Cell<Option<Unreadable>> = Cell::new(None);
        let page = batch::page(rows.since(&from), |row| {
            let name = normal_name(&views, &realm, &row.id);
            let record = ImportRecord::of(&views, &realm, &name).inspect_err(|error| failure.set(Some(*error)));
            let record = record.ok().filter(ImportRecord::exists)?;

            let subgroups = groups::subgroups(&groups::body(&row.entry.document));
            let names = subgroups.iter().map(|id| normal_name(&views, &realm, id));
            let imported = Vec::from_iter(names.filter(|name| record.has(&subgroup_entry(name))));
            let has_users =
                groups::documents(&rows, &row.id).any(|part| !groups::members(&part.entry.document).is_empty());
            Some(
                json!({"id": name, "hasMembers": has_users || imported.len() < subgroups.len(), "subgroups": imported}),
            )
        });

        failure.get().map_or(Ok(page), Err)
    });
    Ok(page.await?)
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Withdrawal {
    name: String,
    #[serde(default)]
    members: Vec<String>,
    #[serde(default)]
    subgroups: Vec<String>,
    #[serde(default)]
    dry_run: bool,
}

/// `POST groups?_action=withdrawImported`: removes those of the named members and subgroups that an import has given to
/// the group, and returns them. One that SCIM, a provider or a directory gives stays. A later import can give them again.
pub(in crate::groups) async fn withdraw(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    call.administrator()?;
    let sent = Withdrawal::deserialize(content).map_err(|error| Error::bad_request(error.to_string()))?;
    Error::at_most("members", sent.members.len(), groups::MAX_MEMBERS, "members")?;
    let Some(stored) = find(call, &sent.name).await else { return Ok(json!({"removed": []})) };
    beyond(call, stored.privileges)?;

    let views = call.app.views();
    let record = ImportRecord::of(views, call.realm, &sent.name)?;
    let named = sent.members.iter().map(|name| (user_named(views, call.realm, name).id, user_id(name)));
    let users: BTreeMap<Arc<str>, String> =
        named.filter(|(id, _)| stored.roster.has(id) && record.has(original_name(id))).collect();

    let mut nested = groups::subgroups_with_sources(&stored.body);
    let mut subgroups = BTreeSet::new();
    for name in sent.subgroups.iter().filter(|name| record.has(&subgroup_entry(name))) {
        let Some((id, sources)) = views.group_with_name(call.realm, name).and_then(|id| nested.remove_entry(&id))
        else {
            continue;
        };
        nested.extend(record.after_withdrawal(sources).map(|rest| (id, rest)));
        subgroups.insert(user_id(name));
    }

    let removed = Vec::from_iter(users.values().chain(&subgroups));
    if !sent.dry_run && !removed.is_empty() {
        let mut body = stored.body.clone();
        groups::set_subgroups_with_sources(&mut body, &nested);
        let next = stored.roster.changing(|user, sources| match users.contains_key(user) {
            true => record.after_withdrawal(sources),
            false => Some(sources),
        });
        let change = stored.roster.change(&next, &stored.key, Precondition::Revision(stored.revision), &body);
        change.store(call).await.map_err(batch::not_stored)?;

        // Until the record is written, they count as removed here, and no import restores them.
        let of_users = users.keys().map(|id| Arc::<str>::from(original_name(id)));
        let entries = of_users.chain(subgroups.iter().map(|name| subgroup_entry(name)));
        let pages = record.removing(entries).into_iter().map(|write| vec![write]);
        store_all(call, pages.collect()).await.map_err(batch::not_stored)?;
    }
    Ok(json!({"removed": removed}))
}

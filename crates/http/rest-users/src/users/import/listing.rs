//! `POST users?_action=listImported`: the users that imports have created, for a comparison with the source.

use quorate_app::state::{
    credentials::IMPORTED,
    principal::{name_of, user_id},
    user_profile::{STATUS, Status},
    views::offload_administrative,
};
use quorate_crest::{Call, Error, Object};
use quorate_raft::{DocumentKey, FormatLevel, Kind};
use quorate_rest::batch;
use serde_json::{Value, json};
use std::sync::Arc;

pub(in crate::users) async fn run(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    let from = batch::start_of_page(call, content)?;
    // A node of release 0.4 may have received the batches, and it withdraws less.
    if call.app.format_level() < FormatLevel::L6 {
        return Err(Error::new(409, "A comparison with the source needs format level 6: finish the upgrade first"));
    }

    let views = call.app.views().clone();
    let realm = call.realm.clone();
    let page = offload_administrative(move || {
        let group_name = |id: &Arc<str>| user_id(&name_of(&views, &DocumentKey::new(&realm, Kind::Group, id)));

        batch::page(views.stored_rows(&realm, Kind::User).since(&from), |row| {
            let user = row.entry.json();
            user.get(IMPORTED)?;
            Some(json!({
                "id": user_id(row.entry.user_name(&row.id)),
                "isActive": STATUS.get(user) == Status::Active,
                "groups": Vec::from_iter(views.direct_groups_of(&realm, &row.id).iter().map(group_name)),
            }))
        })
    });
    Ok(page.await)
}

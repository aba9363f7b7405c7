//! An update that was rejected for good. The values that it would replace are outdated, so they become unverified, and
//! meet no condition (ADR 84).

use super::{update::Update, writable};
use crate::{context::Context, error::Result};
use quorate_app::{
    app::{Purpose, put},
    guards::Writer,
    identity::adoption,
    state::{attributes::stamped, leavers, managers::Manager, views::Entry},
};
use quorate_raft::{DocumentKey, FormatLevel, Precondition};
use std::sync::Arc;

/// Whether the client manages a user, or would do so after its update.
async fn speaks_for(context: &Context<'_>, key: &DocumentKey, entry: &Arc<Entry>) -> bool {
    let key = key.clone();
    let entry = entry.clone();

    let check = context.read(move |directory| {
        let user = entry.json();

        !leavers::is_local_administrator(&directory.views, &key, user)
            && adoption::may_adopt(&directory.views, &key, user, &Manager::Scim(directory.client.clone()))
    });
    check.await
}

/// Marks the outdated values of the user in `entry`. Fails with 412 if the user has changed since.
pub async fn store(context: &Context<'_>, key: &DocumentKey, entry: Arc<Entry>, update: &Update<'_>) -> Result<()> {
    let app = context.call.app;
    if app.format_level() < FormatLevel::L7 || !speaks_for(context, key, &entry).await {
        return Ok(());
    }

    let user = entry.json();
    let former = writable(&context.directory, user);
    let next = update.applied_leniently(&former);
    let statement = update.transition(&former, &next).statement(context.source(), user, FormatLevel::L7);

    let mut body = user.as_object().cloned().unwrap_or_default();
    statement.distrust_replaced(&mut body);
    if user.as_object() == Some(&body) {
        return Ok(());
    }

    stamped(&mut body);
    let write = put(key.clone(), Precondition::Revision(entry.document.revision), &body.into(), Vec::new(), false);
    app.write_as(Writer::Manager, vec![write], &context.call.payer, Purpose::EndAccess).await?;
    Ok(())
}

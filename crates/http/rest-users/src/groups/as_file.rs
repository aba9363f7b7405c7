//! `?asFile=true`: reads and writes only the [part](declared) of a group that an API file declares.

use super::content::{self, Stored};
use quorate_app::state::{
    groups::{declared, reused_names, subgroups},
    policy_identities::AS_FILE,
    reused_names::ReusedName,
    views::{Views, offload_administrative},
};
use quorate_crest::{Call, Error, Item, Object, files, turns::Turn};
use quorate_files::{
    ObjectKind,
    absent::{Naming, Omissions},
};
use quorate_raft::{FormatLevel, Kind};
use quorate_rest::authorization::object;
use std::borrow::Cow;

/// Whether the request has the parameter.
pub fn is_requested(call: &Call<'_>) -> bool {
    call.params.get(AS_FILE) == Some("true")
}

/// Fails such a request with 409 while the sources of memberships are not recorded.
pub fn check_level(call: &Call<'_>) -> Result<(), Error> {
    if is_requested(call) && call.app.format_level() < FormatLevel::L6 {
        return Err(Error::new(409, "Groups in API files need format level 6: run `quorate cluster upgrade`"));
    }
    Ok(())
}

/// Returns the part of a group that a request addresses.
pub fn part(call: &Call<'_>, stored: &Stored) -> Stored {
    let mut part = stored.clone();

    if is_requested(call) {
        part.roster = stored.roster.changing(|_, sources| declared::own(sources));
        part.body = declared::own_part(&stored.body);
    }
    part
}

/// Returns the content of a write without the deleted members and subgroups that a file of version 2 leaves out.
pub async fn without_deleted<'c>(call: &Call<'_>, content: &'c Object) -> (Cow<'c, Object>, Omissions) {
    if !files::is_complete(call) {
        return (Cow::Borrowed(content), Omissions::default());
    }

    let views = call.app.views().clone();
    let realm = call.realm.clone();
    let mut group = content.clone().into();

    let (group, omissions) = offload_administrative(move || {
        let section = quorate_files::section(ObjectKind::Group);
        let omissions = Omissions::take(&views, &realm, section, &mut group, Naming::Names);
        (group, omissions)
    })
    .await;

    (Cow::Owned(object(group)), omissions)
}

/// Replaces the ids in the content of a file by names. Returns the reused names of those who would join. Blocks on the disk.
pub fn unpin(views: &Views, content: &mut Object, stored: &Stored) -> Vec<ReusedName> {
    let members = stored.roster.members();
    let subgroups = subgroups(&stored.body);

    let mut reused = reused_names::unpin(views, &stored.key.realm, content);
    reused.retain(|ReusedName { holder, .. }| {
        let present = if holder.kind == Kind::User { &members } else { &subgroups };
        !present.contains(&holder.id)
    });
    reused
}

/// Formats the [`part`] of a group.
pub async fn shown(call: &Call<'_>, stored: &Stored, turn: Turn) -> Item {
    if !is_requested(call) {
        return content::shown(call.app.views(), stored, call.version, turn).await;
    }

    let foreign = stored.roster.changing(|_, sources| declared::foreign(sources));
    let is_prunable = declared::is_of_files(&stored.body) && stored.privileges.is_empty() && foreign.count() == 0;

    let mut item = content::shown(call.app.views(), &part(call, stored), call.version, turn).await;
    item.content.insert(declared::PRUNABLE.into(), is_prunable.into());

    let views = call.app.views().clone();
    let realm = call.realm.clone();
    offload_administrative(move || {
        reused_names::pin(&views, &realm, &mut item.content);
        item
    })
    .await
}

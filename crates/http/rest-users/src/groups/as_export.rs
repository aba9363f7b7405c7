//! `?asExport=true`: a group with the [sources of its memberships](quorate_app::state::groups::exported).

use super::content::{Changes, Stored, normal_name};
use crate::users::manager::check_level;
use quorate_app::state::{
    groups::{
        self, SCIM,
        exported::{Listed, MEMBER_SOURCES, SCIM_ATTRIBUTES, SUBGROUP_SOURCES, merged},
        sources::{MemberSources, Members, upstream_sources},
    },
    managers::{Manager, exported::AS_EXPORT},
    principal::{group_named, resolve_user},
    user_profile::{CREATED, MODIFIED},
    views::{Row, Views, offload_administrative},
};
use quorate_crest::{Call, Error, Object};
use quorate_raft::{Document, DocumentKey, FormatLevel, Kind, LogPosition};
use serde::Deserialize;
use serde_json::{Value, json};
use std::sync::Arc;

/// Maximum size of the attributes that SCIM has sent, in bytes.
const MAX_SCIM_BYTES: usize = 8 << 10;

/// Whether the request has the parameter. Below format level 7, it has no effect.
pub fn is_requested(call: &Call<'_>) -> bool {
    call.params.get(AS_EXPORT) == Some("true") && call.app.format_level() >= FormatLevel::L7
}

/// Returns the members that this form adds to a response.
pub async fn sources(call: &Call<'_>, stored: &Stored) -> Object {
    if !is_requested(call) {
        return Object::new();
    }

    let views = call.app.views().clone();
    let Stored { key, roster, body, .. } = stored.clone();

    offload_administrative(move || {
        let members = roster.with_sources();
        let names = views.normal_user_names(&key.realm, &Vec::from_iter(members.keys().cloned()));
        let subgroups = groups::subgroups_with_sources(&body).into_iter();
        let subgroups = subgroups.map(|(id, sources)| (normal_name(&views, &key.realm, &id).into(), sources));

        let mut content = Object::new();
        content.insert(MEMBER_SOURCES.to_owned(), json!(Listed::of(names.into_iter().zip(members.into_values()))));
        content.insert(SUBGROUP_SOURCES.to_owned(), json!(Listed::of(subgroups)));
        content.extend(body.get(SCIM).map(|attributes| (SCIM_ATTRIBUTES.to_owned(), attributes.clone())));
        content
    })
    .await
}

/// The members that this form adds to a request. An export of an earlier release has none.
pub struct Lists {
    members: Option<Listed>,
    subgroups: Option<Listed>,
    scim: Option<Object>,
}

/// What a group has after a request in this form.
pub struct Memberships {
    /// Its users.
    pub members: Members,
    subgroups: Members,
    scim: Option<Object>,
}

fn take<T: for<'d> Deserialize<'d>>(content: &mut Object, name: &str) -> Result<Option<T>, Error> {
    content.remove(name).map(T::deserialize).transpose().map_err(|_| Error::invalid_value(name))
}

/// Returns the sources of a restored membership. A provider or directory ends only those that the user's document names,
/// so any other counts as an import.
fn restorable(views: &Views, group: &DocumentKey, user: &str, sources: MemberSources) -> MemberSources {
    let is_recorded = || {
        let row = views.stored_rows(&group.realm, Kind::User).get(user);
        row.is_some_and(|row| {
            row.entry.glance(|it| it.as_object().is_some_and(|it| !upstream_sources(it, &group.id).is_empty()))
        })
    };

    if !sources.includes(MemberSources::UPSTREAM) || is_recorded() {
        return sources;
    }
    sources.without_upstream().unwrap_or(MemberSources::IMPORT)
}

/// Whether no other system can have removed a user from a group: the user is as it was created after the group's last
/// write. A file without sources also adds the users whom no other system manages.
fn is_new_user(views: &Views, group: &Stored, id: &str, has_sources: bool) -> bool {
    // The write reports a user who does not exist.
    let Some(Row { entry, .. }) = views.stored_rows(&group.key.realm, Kind::User).get(id) else { return !has_sources };
    let Document { revision, generation, .. } = *entry.document;

    entry.glance(|user| {
        let is_unchanged = revision == generation && CREATED.first(user) == MODIFIED.first(user);

        (is_unchanged && revision > group.revision) || !(has_sources || Manager::of(user).is_upstream())
    })
}

/// Like [`is_new_user`]. Only SCIM removes subgroups.
fn is_new_subgroup(views: &Views, group: &Stored, id: &str, has_sources: bool) -> bool {
    let Some(Row { entry, .. }) = views.stored_rows(&group.key.realm, Kind::Group).get(id) else { return !has_sources };
    let is_of_scim = || group.body.contains_key(SCIM) || groups::body(&entry.document).contains_key(SCIM);

    entry.document.generation > group.revision || !(has_sources || is_of_scim())
}

impl Lists {
    /// Takes them out of the content of a request; `None` if it does not have this form.
    pub fn take(call: &Call<'_>, content: &mut Object) -> Result<Option<Self>, Error> {
        if call.params.get(AS_EXPORT) != Some("true") {
            return Ok(None);
        }

        let scim_bytes = content.get(SCIM_ATTRIBUTES).map_or(0, |attributes| attributes.to_string().len());
        Error::at_most(SCIM_ATTRIBUTES, scim_bytes, MAX_SCIM_BYTES, "bytes")?;
        let members = take(content, MEMBER_SOURCES)?;
        let lists =
            Self { members, subgroups: take(content, SUBGROUP_SOURCES)?, scim: take(content, SCIM_ATTRIBUTES)? };

        if lists.members.is_some() {
            check_level(call)?;
        }
        Ok(is_requested(call).then_some(lists))
    }

    /// Applies them and the lists in `changes` to a group, which is new if it has no revision. Blocks on the disk.
    pub fn applied_to(self, views: &Views, stored: &Stored, changes: &Changes) -> Memberships {
        let realm = &stored.key.realm;
        let exists = stored.revision != LogPosition(0);

        let present = stored.roster.with_sources();
        let listed = self.members.map(|listed| listed.by(|name| Some(resolve_user(views, realm, name)?.id)));
        let is_new = |id: &Arc<str>| !exists || is_new_user(views, stored, id, listed.is_some());
        let mut members = merged(&present, &changes.members, listed.as_ref(), &is_new);
        for (user, sources) in members.iter_mut().filter(|(user, _)| !present.contains_key(*user)) {
            *sources = restorable(views, &stored.key, user, *sources);
        }

        let present = groups::subgroups_with_sources(&stored.body);
        let listed = self.subgroups.map(|listed| listed.by(|name| Some(group_named(views, realm, name).id)));
        let is_new = |id: &Arc<str>| !exists || is_new_subgroup(views, stored, id, listed.is_some());
        let subgroups = merged(&present, &changes.subgroups, listed.as_ref(), &is_new);

        Memberships { members, subgroups, scim: self.scim.filter(|_| !exists) }
    }
}

impl Memberships {
    /// Whether a user or a group is a member.
    pub fn has(&self, member: &DocumentKey) -> bool {
        if member.kind == Kind::User { &self.members } else { &self.subgroups }.contains_key(&member.id)
    }

    /// Writes what belongs into the group's own document.
    pub fn write_to(&self, body: &mut Object) {
        groups::set_subgroups_with_sources(body, &self.subgroups);
        body.extend(self.scim.clone().map(|attributes| (SCIM.to_owned(), Value::Object(attributes))));
    }
}

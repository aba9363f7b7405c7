//! The objects that lose something if another one is deleted or handed over.
//!
//! They are collected before a write, and looked at again after it. So plans and writes name the same objects.

mod bindings;
mod referrers;

use bindings::{Bindings, FormerEntries};
use quorate_app::state::views::Views;
use quorate_crest::{Call, warnings};
use quorate_policy::api::comparison::{Dependent, Loss, ObjectKind};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use referrers::Referrers;
use std::collections::BTreeSet;

/// Room in a warning for the number of dependents that it leaves out, in bytes.
const ROOM_FOR_COUNT: usize = 20;

/// What may be affected by the write of one object.
#[derive(Default)]
pub struct Dependents {
    /// The objects that name a deleted one.
    referrers: Option<Referrers>,
    /// The clients that a deleted API names.
    callers: Vec<DocumentKey>,
    bindings: Vec<Bindings>,
    /// What a written team has allowed so far.
    team: Option<FormerEntries>,
}

/// Returns the key of an object's document.
pub(crate) fn key(views: &Views, realm: &RealmPath, kind: ObjectKind, name: &str) -> DocumentKey {
    let group = (kind == ObjectKind::Group).then(|| views.group_with_name(realm, name)).flatten();

    quorate_files::section(kind).document(realm, group.as_deref().unwrap_or(name))
}

impl Dependents {
    /// Collects them before an object is created or updated.
    pub fn of_update(views: &Views, object: &DocumentKey) -> Self {
        match object.kind {
            Kind::OAuth2Client => {
                Self { bindings: Vec::from_iter(Bindings::before_handover(views, object)), ..Self::default() }
            }
            Kind::Team => Self {
                bindings: Bindings::of_team(views, object),
                team: Some(FormerEntries::of(views, object)),
                ..Self::default()
            },
            _ => Self::default(),
        }
    }

    /// Collects them before an object is deleted.
    pub fn of_deletion(views: &Views, object: &DocumentKey) -> Self {
        Self {
            referrers: Referrers::of(views, object),
            callers: callers(views, object),
            ..Self::of_update(views, object)
        }
    }

    /// Returns those that remain after the write, and have lost something.
    pub fn affected_in(self, views: &Views) -> Vec<Dependent> {
        let client = |key: &DocumentKey, loses, cause| Dependent::new(ObjectKind::Client, &key.id, loses, cause);

        let disabled = self.bindings.iter().filter(|bindings| bindings.are_disabled_in(views));
        let mut affected: Vec<_> = disabled.map(|it| client(&it.client, Loss::Workloads, ObjectKind::Team)).collect();

        let stopped = self.team.iter().flat_map(|team| team.clients_stopped_in(views));
        affected.extend(
            stopped.map(|key| Dependent { is_handed_over: true, ..client(&key, Loss::Workloads, ObjectKind::Team) }),
        );

        let remaining = self.callers.iter().filter(|key| views.entry(key).is_some());
        affected.extend(remaining.map(|key| client(key, Loss::Access, ObjectKind::Api)));
        affected.extend(self.referrers.iter().flat_map(|referrers| referrers.affected_in(views)));

        affected.sort_by_key(|dependent| dependent.loses);
        affected
    }

    /// Names them in one warning, after the write. A trial has none, because its later writes can change the result.
    pub fn warn(self, call: &Call<'_>) {
        let affected = self.affected_in(call.app.views());
        if affected.is_empty() || call.app.passwords().is_trial() {
            return;
        }

        let mut text = "dependents:".to_owned();
        for (index, dependent) in affected.iter().enumerate() {
            if text.len() + dependent.text.len() + ROOM_FOR_COUNT > warnings::MAX_BYTES {
                text += &format!(" {} more", affected.len() - index);
                break;
            }
            text += &format!(" {};", dependent.text);
        }
        warnings::warn(call.request, text.trim_end_matches(';').to_owned());
    }
}

/// Returns the clients to which the rules of an API grant something.
fn callers(views: &Views, api: &DocumentKey) -> Vec<DocumentKey> {
    let Some(declared) = views.apis.with_id(&api.realm, &api.id).filter(|_| api.kind == Kind::Api) else {
        return Vec::new();
    };
    let now = views.now().unix_millis().cast_signed();

    let in_force = declared.api.access.iter().filter(|rule| !rule.has_expired(now));
    let clients: BTreeSet<&str> = in_force.filter_map(|rule| rule.named_client()).collect();
    clients.into_iter().map(|id| DocumentKey::new(&api.realm, Kind::OAuth2Client, id)).collect()
}

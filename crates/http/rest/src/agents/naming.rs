//! The groups in a client's settings and owners: documents store their ids, and requests and responses have their names.

use quorate_app::state::{
    owners::{self, OWNERS},
    references::{self, Binder, Reference},
    views::{Entry, Views},
};
use quorate_crest::{
    Call, Error, Item, Object,
    reused_names::{self, in_new_entries},
};
use quorate_policy::api::Owner;
use quorate_raft::RealmPath;
use quorate_tokens::settings::group_references::GroupReferences;
use serde_json::Value;
use std::{borrow::Cow, collections::HashSet};

/// The present names of a realm's groups.
#[derive(Clone, Copy)]
pub(super) struct Naming<'n> {
    pub views: &'n Views,
    pub realm: &'n RealmPath,
}

impl<'n> Naming<'n> {
    pub fn of(call: &'n Call<'_>) -> Self {
        Self { views: call.app.views(), realm: call.realm }
    }

    /// Returns stored settings as responses show them.
    pub fn settings<'s>(self, mut settings: Cow<'s, Value>) -> Cow<'s, Value> {
        let stored = GroupReferences::of(&settings);
        let shown = references::shown(self.views, self.realm, &stored);

        if shown != stored {
            shown.write_to(settings.to_mut());
        }
        settings
    }

    /// Returns stored owners as responses show them.
    pub fn owners(self, owners: &[Owner]) -> Value {
        Owner::list_to_json(&references::shown(self.views, self.realm, &owners.to_vec()))
    }

    /// Adds the owners of a client, if it has any.
    pub fn with_owners(self, mut item: Item, owners: &[Owner]) -> Item {
        item.content.extend((!owners.is_empty()).then(|| (OWNERS.to_owned(), self.owners(owners))));
        item
    }
}

/// Returns the binder for a write that replaces the client or agent group `former`.
pub(super) fn binder<'c>(call: &'c Call<'_>, former: Option<&Entry>) -> Binder<'c> {
    let Naming { views, realm } = Naming::of(call);

    let mut references = Vec::new();
    if let Some(former) = former {
        references.extend(Reference::all(views, realm, &GroupReferences::of(former.json()), former.json()));
        references.extend(Reference::all(views, realm, &owners::of(former), former.json()));
    }
    Binder::new(views, realm, references).of_file(reused_names::is_of_file(call))
}

/// Checks the names in the settings and the owners of a request, as [`reused_names::check`] does.
pub(super) fn check_reuse(
    call: &Call<'_>,
    settings: &Object,
    given: &[Owner],
    former: Option<&Entry>,
) -> Result<(), Error> {
    let written = GroupReferences::of(&Value::Object(settings.clone()));
    let stored = former.map(|former| GroupReferences::of(former.json())).unwrap_or_default();

    let mut reused = in_new_entries(call, &written.entries(), &stored.entries());
    reused.extend(in_new_entries(call, given, &former.map(owners::of).unwrap_or_default()));
    reused_names::check(call, reused)
}

/// Returns the settings of a request with ids instead of the names of groups.
pub(super) fn bound(call: &Call<'_>, binder: &mut Binder<'_>, settings: Object, former: Option<&Entry>) -> Object {
    let mut settings = Value::Object(settings);
    let mut groups = GroupReferences::of(&settings);
    binder.bind(&mut groups);

    // Deleted groups that had one name are shown alike. Writing them back must be no change, which an owner may not make.
    let stored = former.map(|former| GroupReferences::of(former.json())).filter(|stored| *stored != groups);
    let groups = stored.filter(|stored| shown_entries(call, stored) == shown_entries(call, &groups)).unwrap_or(groups);

    groups.write_to(&mut settings);
    settings.as_object_mut().map(std::mem::take).unwrap_or_default()
}

/// Returns the entries as responses show them, without repetitions, which a write drops.
fn shown_entries(call: &Call<'_>, stored: &GroupReferences) -> Vec<GroupReferences> {
    let mut entries = references::shown(call.app.views(), call.realm, stored).entries();
    let mut seen = HashSet::new();

    entries.retain(|entry| seen.insert(entry.clone()));
    entries
}

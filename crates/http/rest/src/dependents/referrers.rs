//! The objects that name a deleted one, by the [references](quorate_files::references) that each section states.

use quorate_app::state::{
    apis,
    groups::nesting,
    principal::{name_of, original_name},
    references,
    views::{Entry, Views},
};
use quorate_files::{KINDS, ObjectKind, references::Reference};
use quorate_policy::api::comparison::Dependent;
use quorate_raft::{DocumentKey, Kind};
use std::collections::BTreeSet;

/// An object that may name the deleted one.
struct Candidate {
    kind: ObjectKind,
    key: DocumentKey,
    /// Whether its document references that of the deleted object. Without that, its rules mean an earlier namesake.
    has_reference: bool,
}

pub(super) struct Referrers {
    target: DocumentKey,
    target_kind: ObjectKind,
    candidates: Vec<Candidate>,
}

fn document_kind(target: &DocumentKey, kind: ObjectKind) -> Kind {
    quorate_files::section(kind).document(&target.realm, "").kind
}

/// Whether a document has a name in any letter case. This saves parsing most clients of a realm.
fn contains(entry: &Entry, name: &str) -> bool {
    !name.is_ascii()
        || entry.document.body.windows(name.len().max(1)).any(|part| part.eq_ignore_ascii_case(name.as_bytes()))
}

impl Referrers {
    /// Collects the candidates before the deletion. `None` if no object can name the target.
    pub fn of(views: &Views, target: &DocumentKey) -> Option<Self> {
        let realm = &target.realm;
        let target_kind = KINDS.into_iter().find(|kind| document_kind(target, *kind) == target.kind)?;
        let is_named_by_text = matches!(target.kind, Kind::Group | Kind::WorkloadIssuer);

        let mut candidates = Vec::new();
        for kind in [ObjectKind::Api, ObjectKind::WorkloadIssuer, ObjectKind::Client, ObjectKind::Team] {
            let stored_as = document_kind(target, kind);

            for row in views.rows(realm, stored_as).iter() {
                let has_reference = row.entry.document.references.contains(target);
                if has_reference || (is_named_by_text && contains(&row.entry, original_name(&target.id))) {
                    candidates.push(Candidate {
                        kind,
                        key: DocumentKey::new(realm, stored_as, &row.id),
                        has_reference,
                    });
                }
            }
        }

        if target.kind == Kind::Group {
            for id in nesting::parents(&views.stored.current(), realm, &BTreeSet::from([target.id.clone()])) {
                let key = DocumentKey::new(realm, Kind::Group, &id);
                candidates.push(Candidate { kind: ObjectKind::Group, key, has_reference: true });
            }
        }
        Some(Self { target: target.clone(), target_kind, candidates })
    }

    /// Returns those that remain after the deletion, and still name the target.
    pub fn affected_in(&self, views: &Views) -> Vec<Dependent> {
        let dependent = |Candidate { kind, key, has_reference }: &Candidate| {
            let entry = views.entry(key)?;
            let named = entry.glance(|object| quorate_files::section(*kind).references(object));

            let in_force = named.iter().filter(|it| *has_reference || !it.role.ends_with_target());
            let loses = in_force.filter(|it| self.is_target(views, it)).filter_map(|it| it.role.loss()).min()?;

            Some(Dependent::new(*kind, &name(views, key), loses, self.target_kind))
        };

        self.candidates.iter().filter_map(dependent).collect()
    }

    fn is_target(&self, views: &Views, reference: &Reference) -> bool {
        let DocumentKey { realm, kind, id } = &self.target;

        reference.kind == *kind
            && match kind {
                Kind::Group => references::target(views, realm, *kind, &reference.name) == self.target,
                Kind::Api => apis::key(realm, &reference.name) == self.target,
                _ => *reference.name == **id,
            }
    }
}

/// Returns the name of an object as people write it.
fn name(views: &Views, key: &DocumentKey) -> String {
    match key.kind {
        Kind::Group => name_of(views, key),
        Kind::Api => {
            views.apis.with_id(&key.realm, &key.id).map_or_else(|| key.id.to_string(), |it| it.api.name.to_string())
        }
        _ => key.id.to_string(),
    }
}

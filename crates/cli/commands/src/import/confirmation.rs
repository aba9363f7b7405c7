//! The changes that need `--confirm NAME`. No file weakens a restriction without it. Nor does a file of version 2 undo an
//! edit that has ended access, or break other objects.
//!
//! An apply finds them in its finished trial. An import has none, so it asks before each write.

use super::{edited_fields::EditedFields, notices::Notices};
use crate::{
    admin::{Reply, Session, Unreachable},
    transfer::{Item, Kind, Realm, compare, declarations::Version, realm_path},
};
use jiff::Timestamp;
use quorate_app::{
    identity::workloads::config::{BEARER_TOKEN, HAS_BEARER_TOKEN},
    state::{applied, records::changes::EditedDocument},
};
use quorate_files::{Confirmed, ObjectKind, SecretChange};
use quorate_policy::api::comparison::{Comparison, Dependent};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeSet, HashMap};

/// Maximum number of dependents that a message names.
const MAX_NAMED: usize = 20;

/// The change of one object. Null stands for an absent version.
pub struct Change<'c> {
    /// Kind of the object.
    pub kind: &'static Kind,
    /// Its name.
    pub id: &'c str,
    /// The server's version.
    pub before: &'c Value,
    /// The next version.
    pub after: &'c Value,
    /// Whether it gets another secret. Removing one does not count.
    pub sets_secret: bool,
}

impl<'c> Change<'c> {
    fn for_section(&self, secret: Option<SecretChange>) -> quorate_files::Change<'c> {
        let Self { id, before, after, .. } = *self;

        quorate_files::Change { name: id, before, after, secret, now: Timestamp::now().as_millisecond() }
    }

    /// Says what it means for access, as the server's `_action=plan` does.
    pub fn effects(&self, secret: Option<SecretChange>) -> Comparison {
        self.kind.section().map(|section| section.effects(&self.for_section(secret))).unwrap_or_default()
    }

    /// Returns the `edited` fields in which it sets a secret or may widen access.
    pub fn undone_fields(&self, edited: &EditedFields) -> BTreeSet<&str> {
        let comparison = self.effects(None);
        let mut fields: BTreeSet<&str> = comparison.widened_fields();

        // Such as the keys of an issuer, which may have been replaced after a leak.
        fields.extend(self.changed_fields().filter(|field| !comparison.is_compared(field)));
        if self.sets_secret {
            fields.insert(if self.kind.exact { BEARER_TOKEN } else { "secret" });
        }

        let may_restore = |field: &str| {
            let known = self.kind.section().zip(edited.removed());
            known.is_none_or(|(section, removed)| section.may_restore(&self.for_section(None), field, removed))
        };

        fields.retain(|field| edited.contains(field) && may_restore(field));
        fields
    }

    /// Returns the fields that differ, in an object that is replaced as a whole.
    fn changed_fields(&self) -> impl Iterator<Item = &str> {
        let versions = self.before.as_object().zip(self.after.as_object()).filter(|_| self.kind.exact);
        let names = versions.into_iter().flat_map(|(before, after)| before.keys().chain(after.keys()));

        names.map(String::as_str).filter(move |name| {
            let is_declared = !compare::is_meta(name) && *name != HAS_BEARER_TOKEN && !self.kind.ignored.contains(name);
            is_declared
                && compare::exact_value(name, &self.before[*name]) != compare::exact_value(name, &self.after[*name])
        })
    }

    /// Whether it deletes, narrows or shortens a restriction in force.
    fn weakens_restriction(&self) -> bool {
        self.kind.is(ObjectKind::Restriction) && !self.effects(None).widened_fields().is_empty()
    }

    /// Returns the dependents for whose loss it needs confirmation.
    pub fn confirmed_dependents(&self) -> Confirmed {
        self.kind.section().map_or(Confirmed::Nobody, |section| section.confirmed_dependents(&self.for_section(None)))
    }
}

/// Returns the reason for a confirmation, if a change undoes a deletion, or has [`undone`](Change::undone_fields) fields.
pub fn for_edits(change: &Change<'_>, edited: &EditedFields, undone: BTreeSet<&str>) -> Option<String> {
    // Whatever its fields are, the rules and bindings that name it return with it. A restriction only denies.
    let was_deleted = change.before.is_null() && matches!(edited, EditedFields::All);
    if was_deleted && !change.kind.is(ObjectKind::Restriction) {
        return Some("it was deleted since the last apply, and the file would create it again".to_owned());
    }

    let fields = Vec::from_iter(undone).join(", ");
    (!fields.is_empty()).then(|| format!("the file may restore access that an edit has ended, in {fields}"))
}

/// Returns the reason for a confirmation, if some of the `dependents` of a change are `confirmed` ones.
pub fn for_dependents(confirmed: Confirmed, dependents: &[Dependent]) -> Option<String> {
    let mut broken: Vec<String> =
        dependents.iter().filter(|it| confirmed.includes(it)).map(|it| it.text.clone()).collect();

    if broken.len() > MAX_NAMED {
        let others = broken.split_off(MAX_NAMED);
        broken.push(format!("and {} more", others.len()));
    }
    (!broken.is_empty()).then(|| format!("others depend on it: {}", broken.join(", ")))
}

/// The names that a command confirms.
#[derive(Default)]
pub struct Confirmations {
    names: Vec<String>,
    /// The edits of the realms that an import has reached; `None` where the caller cannot read them.
    edited: HashMap<Realm, Option<Vec<EditedDocument>>>,
}

impl Confirmations {
    /// Creates the state for the values of `--confirm`.
    pub fn of(names: &[String]) -> Self {
        Self { names: names.to_vec(), edited: HashMap::new() }
    }

    /// Whether the command confirms the object with this name.
    pub fn has(&self, kind: &Kind, id: &str) -> bool {
        self.names.iter().any(|name| name == id || (kind.ignores_case && name.eq_ignore_ascii_case(id)))
    }

    /// Returns the errors for a change that needs confirmation for these `reasons`. A file without a version gets notices,
    /// unless it weakens a restriction.
    pub fn errors(
        &self,
        change: &Change<'_>,
        version: Version,
        reasons: Vec<String>,
        notices: &mut Notices,
    ) -> Vec<String> {
        let Change { kind, id, .. } = *change;
        if self.has(kind, id) {
            return Vec::new();
        }

        let error = |reason: &str| format!("{reason}; correct the files, or add --confirm {id}");
        if change.weakens_restriction() {
            return vec![error("this deletes, narrows or shortens a restriction in force")];
        }

        let mut errors = Vec::new();
        for reason in reasons {
            match version {
                Version::Unversioned => notices.add(format!("{} {id}: {reason}", kind.name)),
                Version::Two => errors.push(error(&reason)),
            }
        }
        errors
    }

    /// Returns the edited fields of an object that is being imported.
    pub(super) fn edited_fields(
        &mut self,
        session: &mut Session,
        item: &Item,
    ) -> Result<Option<EditedFields>, Unreachable> {
        if !self.edited.contains_key(&item.realm) {
            let reply =
                session.send("GET", &format!("{}/{}", realm_path(&item.realm), applied::PATH), "protocol=2.1", None)?;
            let list = |member: &str| Vec::<EditedDocument>::deserialize(&reply.json[member]).ok();
            let all = list("edited").map(|recent| [recent, list("editedEarlier").unwrap_or_default()].concat());
            self.edited.insert(item.realm.clone(), all);
        }

        let edited = self.edited.get(&item.realm).and_then(Option::as_deref);
        Ok(edited.map_or(Some(EditedFields::Unknown), |edited| EditedFields::of(item, edited)))
    }
}

/// Returns the reasons for a confirmation of a write that an import is about to make.
pub(super) fn before_write(
    session: &mut Session,
    item: &Item,
    change: &Change<'_>,
    edited: Option<&EditedFields>,
) -> Result<Vec<String>, Unreachable> {
    let mut undone = edited.map(|edited| change.undone_fields(edited)).unwrap_or_default();

    // Only the server knows which rules it leaves out.
    if item.kind.is(ObjectKind::Api)
        && !undone.is_empty()
        && let Some(effects) = plan(session, item)?.json["effects"].as_array()
    {
        undone.retain(|field| effects.iter().any(|effect| effect["widens"] == true && effect["field"] == *field));
    }

    let mut reasons = Vec::from_iter(edited.and_then(|edited| for_edits(change, edited, undone)));

    let confirmed = change.confirmed_dependents();
    if confirmed != Confirmed::Nobody {
        let reply = plan(session, item)?;
        reasons.extend(match Vec::<Dependent>::deserialize(&reply.json["dependents"]) {
            Ok(dependents) => for_dependents(confirmed, &dependents),
            // The write itself is rejected, and says why.
            Err(_) if confirmed == Confirmed::HandedOver && reply.status == 400 => None,
            Err(_) => Some(format!("its handover cannot be planned ({})", reply.message())),
        });
    }
    Ok(reasons)
}

fn plan(session: &mut Session, item: &Item) -> Result<Reply, Unreachable> {
    let path = item.version().added_to(format!("{}?_action=plan", item.path()));

    session.send("POST", &path, item.kind.version, Some(&json!({"object": item.body})))
}

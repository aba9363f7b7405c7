//! The section `teams`. Its objects have the fields of the REST API.

use crate::{
    references::{Collector, Reference, Role},
    section::{Change, Completion, Confirmed, Declaration, Declared, Outline, Section},
    version::Version,
};
use quorate_app::state::records::changes::RemovedEntry;
use quorate_crest::{Object, named_schema};
use quorate_policy::api::{
    ALLOWED_WORKLOADS, InvalidApi, Team,
    comparison::{self, Comparison},
    wire,
};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::Value;

pub(crate) struct Teams;

impl Section for Teams {
    fn outline(&self) -> Outline {
        Outline {
            key: "teams",
            description: "Teams by name.",
            since: Version::Unversioned,
            completed_since: None,
            has_file_form: false,
            can_be_shared: false,
        }
    }

    fn fields(&self) -> Vec<&'static str> {
        wire::fields::<wire::Team>().to_vec()
    }

    fn schema(&self) -> Value {
        named_schema::inlined(&named_schema::of::<wire::Team>())
    }

    fn document(&self, realm: &RealmPath, name: &str) -> DocumentKey {
        DocumentKey::new(realm, Kind::Team, name)
    }

    fn read(&self, name: &str, fields: Object, _: Version) -> Result<Declared, InvalidApi> {
        Ok(Declared::whole(&Team::parse(name, &fields.into())?.to_json()))
    }

    fn complete(&self, declared: &Declared, _: Version, _: &Value) -> Completion {
        Completion::as_declared(declared)
    }

    fn references(&self, team: &Value) -> Vec<Reference> {
        let mut found = Collector::of(team);

        found.entries("/members", Role::Member);
        found.names("/allowedGroups", Kind::Group, Role::Mention);
        found.entries("/allowedWorkloads", Role::Issuer);

        found.finish()
    }

    fn effects(&self, change: &Change<'_>) -> Comparison {
        comparison::teams(change.name, change.before, change.after)
    }

    fn confirmed_dependents(&self, change: &Change<'_>) -> Confirmed {
        if change.after.is_null() {
            Confirmed::Interrupted
        } else if self.effects(change).widened_fields().contains(ALLOWED_WORKLOADS) {
            Confirmed::HandedOver
        } else {
            Confirmed::Nobody
        }
    }

    fn may_restore(&self, _: &Change<'_>, _: &str, _: &[RemovedEntry]) -> bool {
        true
    }

    fn declaration(&self, _: &str, team: &Object) -> Declaration {
        Declaration::of(team)
    }
}

//! The section `restrictions`. Its objects have the fields of the REST API.

use crate::{
    references::{Collector, Reference, Role},
    section::{Change, Completion, Confirmed, Declaration, Declared, Outline, Section},
    version::Version,
};
use quorate_app::state::records::{changes::RemovedEntry, restrictions::StoredRestriction};
use quorate_crest::{Object, named_schema};
use quorate_policy::api::{
    InvalidApi,
    comparison::{self, Comparison},
    restriction::{self, Restriction},
    wire,
};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::Value;

pub(crate) struct Restrictions;

impl Section for Restrictions {
    fn outline(&self) -> Outline {
        Outline {
            key: "restrictions",
            description: "What administrators forbid, by name. Needs `version: 2`.",
            since: Version::Two,
            completed_since: None,
            has_file_form: false,
            can_be_shared: false,
        }
    }

    fn fields(&self) -> Vec<&'static str> {
        wire::fields::<restriction::wire::Restriction>().to_vec()
    }

    fn schema(&self) -> Value {
        named_schema::inlined(&named_schema::of::<restriction::wire::Restriction>())
    }

    fn document(&self, realm: &RealmPath, name: &str) -> DocumentKey {
        StoredRestriction::key(realm, name).untyped()
    }

    fn read(&self, name: &str, fields: Object, _: Version) -> Result<Declared, InvalidApi> {
        Ok(Declared::whole(&Restriction::parse(name, &fields.into())?.to_json()))
    }

    fn complete(&self, declared: &Declared, _: Version, _: &Value) -> Completion {
        Completion::as_declared(declared)
    }

    fn references(&self, restriction: &Value) -> Vec<Reference> {
        let mut found = Collector::of(restriction);

        found.names("/clients", Kind::OAuth2Client, Role::Mention);
        found.names("/apis", Kind::Api, Role::Mention);

        found.finish()
    }

    fn effects(&self, change: &Change<'_>) -> Comparison {
        comparison::restrictions::between(change.name, change.before, change.after, change.now)
    }

    fn confirmed_dependents(&self, _: &Change<'_>) -> Confirmed {
        Confirmed::Nobody
    }

    fn may_restore(&self, _: &Change<'_>, _: &str, _: &[RemovedEntry]) -> bool {
        true
    }

    fn declaration(&self, _: &str, restriction: &Object) -> Declaration {
        Declaration::of(restriction)
    }
}

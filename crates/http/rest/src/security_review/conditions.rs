//! Conditions of routes that cannot hold.

use super::naming;
use quorate_app::{
    app::{AppState, site::Finding},
    state::attributes::unrecorded,
};
use quorate_policy::api::{Alternative, Api};
use quorate_raft::RealmPath;
use quorate_tokens::trusted_attributes;
use std::{collections::BTreeMap, sync::Arc};

/// Returns the findings for the APIs of a realm.
pub(super) fn findings(app: &AppState, realm: &RealmPath) -> Vec<Finding> {
    let mut apis: Vec<Arc<Api>> = app.views().apis.in_realm(realm).iter().map(|it| it.api.clone()).collect();
    apis.sort_by(|one, other| one.name.cmp(&other.name));

    let mut findings = of_writable_attributes(app, realm, &apis);
    findings.extend(of_unrecorded_attributes(app, realm));
    findings.extend(of_empty_conditions(realm, &apis));
    findings
}

/// Returns a finding for each attribute that routes compare, and that a setting has made writable.
fn of_writable_attributes(app: &AppState, realm: &RealmPath, apis: &[Arc<Api>]) -> Vec<Finding> {
    let mut routes_by_attribute = BTreeMap::<&str, Vec<String>>::new();
    for api in apis {
        for route in &api.routes {
            for attribute in route.alternatives().iter().flat_map(Alternative::attributes) {
                if trusted_attributes::check(app.views(), realm, attribute).is_err() {
                    routes_by_attribute.entry(attribute).or_default().push(format!("{} ({})", api.name, route.name));
                }
            }
        }
    }

    let finding = |(attribute, mut routes): (&str, Vec<String>)| {
        let text = format!("Users can write {attribute}, so conditions on it match nothing in these APIs");
        routes.dedup();

        Some(Finding {
            setting: "writableAttributes",
            realm: Some(realm.to_string()),
            risk: naming(&text, routes.iter())?,
            fix: "Remove it from writableAttributes of the service managedUsers, or compare another attribute in `when`.",
        })
    };
    routes_by_attribute.into_iter().filter_map(finding).collect()
}

/// Returns a finding while the values that journeys may have written under release 0.4 are not all marked.
fn of_unrecorded_attributes(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    let text = "Conditions on these attributes match nothing until the values that users may have chosen before the \
                upgrade are marked";
    let names = unrecorded::names(app.views(), realm).unwrap_or_else(|error| vec![format!("all ({error})")]);

    Some(Finding {
        setting: "unverifiedAttributes",
        realm: Some(realm.to_string()),
        risk: naming(text, names.into_iter())?,
        fix: "Complete the upgrade of the cluster, and wait until the leader has marked them. Then check and confirm each \
              user's value.",
    })
}

/// Returns one finding for all routes whose `when` has no alternative.
fn of_empty_conditions(realm: &RealmPath, apis: &[Arc<Api>]) -> Option<Finding> {
    let text =
        "These routes deny every request, because their `when` is empty or named only deleted groups and clients";
    let routes = apis.iter().flat_map(|api| {
        let empty = api.routes.iter().filter(|route| route.when.is_some() && route.alternatives().is_empty());
        empty.map(move |route| format!("{} ({})", api.name, route.name))
    });

    Some(Finding {
        setting: "when",
        realm: Some(realm.to_string()),
        risk: naming(text, routes)?,
        fix: "Add an alternative to `when`, or write `deny: true` if no request is meant to pass.",
    })
}

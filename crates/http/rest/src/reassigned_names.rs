//! Rules, settings and policies that were written with a name which another user, group or client has now (ADR 67). They
//! stay with their identity, which may not be what their author expects.

use quorate_app::state::{
    apis, declarations::declaration, policy_identities, principal::name_of, references::Reference, views::Views,
};
use quorate_policy::api::{Owner, Team};
use quorate_raft::{Kind, RealmPath};
use quorate_tokens::settings::group_references::GroupReferences;
use serde_json::Value;
use std::collections::BTreeSet;

/// Kinds of documents that refer to identities, with their names in a finding.
const KINDS: [(Kind, &str); 5] = [
    (Kind::Api, "API"),
    (Kind::Team, "team"),
    (Kind::OAuth2Client, "client"),
    (Kind::AgentGroup, "agent group"),
    (Kind::Policy, "policy"),
];

/// Returns each such object of a realm, with the names.
pub fn find(views: &Views, realm: &RealmPath) -> Vec<String> {
    let mut found = Vec::new();

    for (kind, noun) in KINDS {
        for row in views.rows(realm, kind).iter() {
            let names = row.entry.glance(|document| names_in(views, realm, kind, document));

            if !names.is_empty() {
                found.push(format!("{noun} {} ({})", row.id, Vec::from_iter(names).join("; ")));
            }
        }
    }
    found
}

/// Returns the reassigned names in a document, also in those rules that have ended with their user or group.
fn names_in(views: &Views, realm: &RealmPath, kind: Kind, document: &Value) -> BTreeSet<String> {
    let all = match kind {
        Kind::Policy => return policy_identities::reassigned_names(views, realm, document),
        Kind::Api => apis::parse(document).map(|api| Reference::all(views, realm, &api, document)).unwrap_or_default(),
        Kind::Team => {
            let team = Team::parse(document["name"].as_str().unwrap_or_default(), &declaration(document));
            team.map(|team| Reference::all(views, realm, &team, document)).unwrap_or_default()
        }
        _ => {
            let owners = Owner::list_in(document).ok().flatten().unwrap_or_default();
            let mut all = Reference::all(views, realm, &owners, document);
            all.extend(Reference::all(views, realm, &GroupReferences::of(document), document));
            all
        }
    };

    let reassigned = all.iter().filter(|reference| reference.is_name_reassigned(views));
    reassigned.map(|reference| describe(views, reference)).collect()
}

fn describe(views: &Views, reference: &Reference) -> String {
    let Reference { target, written, .. } = reference;
    let noun = if target.kind == Kind::Group { "group" } else { "user" };

    match views.entry(target) {
        Some(_) => format!("the former {noun} {written} is now {}", name_of(views, target)),
        None => format!("the former {noun} {written} is deleted"),
    }
}

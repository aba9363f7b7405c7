//! The nodes and modules of a realm that describe an LDAP directory.

use crate::{
    dn::Dn,
    views::{Object, Views},
};
use quorate_raft::{Kind, RealmPath};
use serde_json::Value;

/// Setting of a node with its base DNs.
pub const BASES_OF_NODE: &str = "accountSearchBaseDn";

/// Setting of a module with its base DNs.
pub const BASES_OF_MODULE: &str = "userSearchStartDN";

/// Member of an exported node or module with the groups to which its mappings are tied.
pub const GROUP_TIES: &str = "_groupTies";

/// Kinds of their documents, each with the start of their ids.
pub const DOCUMENTS: [(Kind, &str); 2] = [(Kind::Node, "LdapDecisionNode/"), (Kind::AuthenticationModule, "ldap/")];

/// Returns the texts in a list, or the only text.
pub fn texts(value: Option<&Value>) -> Vec<&str> {
    let texts = match value {
        Some(Value::Array(values)) => values.iter().filter_map(Value::as_str).collect(),
        Some(Value::String(text)) => vec![text.as_str()],
        _ => Vec::new(),
    };
    texts.into_iter().map(str::trim).filter(|text| !text.is_empty()).collect()
}

/// Removes the name of an AM server that an entry may be for: `am.example.com | ldap.example.com:389`.
pub fn for_all(entry: &str) -> &str {
    entry.rsplit('|').next().unwrap_or(entry).trim()
}

fn bases_in(kind: Kind, settings: &Object) -> Vec<Dn> {
    let setting = if kind == Kind::Node { BASES_OF_NODE } else { BASES_OF_MODULE };

    texts(settings.get(setting)).into_iter().filter_map(|base| Dn::parse(for_all(base))).collect()
}

/// Returns the base DNs of all directories of a realm.
pub fn bases(views: &Views, realm: &RealmPath) -> Vec<Dn> {
    let mut bases = Vec::new();

    for (kind, prefix) in DOCUMENTS {
        let rows = views.rows(realm, kind);
        let all = rows.iter().filter(|row| row.id.starts_with(prefix)).filter_map(|row| row.entry.json().as_object());
        bases.extend(all.flat_map(|settings| bases_in(kind, settings)));
    }
    bases
}

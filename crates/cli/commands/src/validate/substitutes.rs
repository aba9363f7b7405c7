//! Plain objects in place of those that files name but do not declare.

use crate::{
    admin::{Expected, Session, Unreachable},
    transfer::{Item, Realm, realm_path},
};
use quorate_base::text::percent;
use quorate_files::references::Reference;
use quorate_raft::Kind;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// A named object: its realm, the position of its kind in [`NOUNS`], and its name.
type Name = (Realm, usize, String);

/// The kinds that get substitutes. The plural of each noun is its collection.
const NOUNS: [(Kind, &str); 5] = [
    (Kind::OAuth2Client, "client"),
    (Kind::User, "user"),
    (Kind::Group, "group"),
    (Kind::Team, "team"),
    (Kind::Api, "api"),
];

/// The substitutes on a node.
#[derive(Default)]
pub(super) struct Substitutes {
    tried: BTreeSet<Name>,
    created: BTreeSet<Name>,
}

fn name(realm: &Realm, kind: Kind, name: String) -> Option<Name> {
    Some((realm.clone(), NOUNS.iter().position(|(own, _)| *own == kind)?, name))
}

impl Substitutes {
    /// Creates what a normalized object names, unless it exists. An invalid name is reported when the object is written.
    pub fn create_for(&mut self, session: &mut Session, item: &Item) -> Result<(), Unreachable> {
        let object = Value::Object(item.body.clone());
        let references = item.kind.section().map(|section| section.references(&object)).unwrap_or_default();
        let names = references.into_iter().filter_map(|Reference { kind, name: own, .. }| name(&item.realm, kind, own));

        for named in names.collect::<BTreeSet<Name>>() {
            if !self.tried.insert(named.clone()) {
                continue;
            }

            let (kind, noun) = NOUNS[named.1];
            let body = match kind {
                Kind::Api => json!({"scopes": ["access"]}),
                Kind::User => json!({"userpassword": null}),
                Kind::Team => json!({"prefix": format!("substitute.{}.", self.tried.len())}),
                _ => json!({}),
            };

            let path = format!("{}/{noun}s/{}", realm_path(&item.realm), percent::encode(&named.2));
            if session.send_if("PUT", &path, "protocol=2.1", Some(&body), &Expected::Absent)?.is_ok() {
                self.created.insert(named);
            }
        }
        Ok(())
    }

    /// Returns kind and name of each substitute, except those that stood for one of the `declared` objects.
    pub fn undeclared(&self, declared: &[Item]) -> Vec<String> {
        let of_item = |item: &Item| {
            let document = item.kind.section()?.document(&item.realm.as_str().into(), &item.id);
            name(&item.realm, document.kind, item.id.clone())
        };
        let declared: BTreeSet<Name> = declared.iter().filter_map(of_item).collect();

        self.created.difference(&declared).map(|(_, kind, name)| format!("{} {name}", NOUNS[*kind].1)).collect()
    }
}

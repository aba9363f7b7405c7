//! The objects that journeys refer to: those that the import has written, and the others on the server.

use crate::{
    admin::{Session, Unreachable},
    transfer::{Item, Kind, Realm},
};
use quorate_crest::Object;
use quorate_scripts::contexts::LIBRARY;
use serde_json::Value;
use std::{collections::BTreeMap, rc::Rc};

/// Objects by path; `None` for one that is missing.
#[derive(Default)]
pub(super) struct Objects {
    known: BTreeMap<String, Option<Rc<Item>>>,
    /// Ids of the libraries of each realm, by name.
    libraries: BTreeMap<Realm, BTreeMap<String, String>>,
}

impl Objects {
    /// Records an object of the files. Its notes say how it differs from its source.
    pub fn insert(&mut self, item: Item) {
        self.known.insert(item.path(), Some(Rc::new(item)));
    }

    /// Records an object of the files that was not written. An earlier version does not replace it.
    pub fn insert_missing(&mut self, item: &Item) {
        self.known.insert(item.path(), None);
    }

    /// Returns the object that has the path of `address`.
    pub fn at(&mut self, session: &mut Session, address: Item) -> Result<Option<Rc<Item>>, Unreachable> {
        let path = address.path();
        if let Some(known) = self.known.get(&path) {
            return Ok(known.clone());
        }

        let reply = session.send("GET", &path, address.kind.version, None)?;
        let body = reply.json.as_object().filter(|_| reply.is_ok()).cloned();
        let found = body.map(|body| Rc::new(Item { body, ..address }));

        self.known.insert(path, found.clone());
        Ok(found)
    }

    /// Returns the object of the first of `realms` that has it. `member` names its kind.
    pub fn find(
        &mut self,
        session: &mut Session,
        realms: &[&str],
        member: &str,
        id: &str,
    ) -> Result<Option<Rc<Item>>, Unreachable> {
        let Some(kind) = Kind::of_member(member) else { return Ok(None) };

        for &realm in realms {
            let address = Item::new(kind, realm.to_owned(), None, id.to_owned(), Object::new());
            if let Some(found) = self.at(session, address)? {
                return Ok(Some(found));
            }
        }
        Ok(None)
    }

    /// Returns an identity provider that the import has written.
    pub fn provider(&self, realm: &str, id: &str) -> Option<&Rc<Item>> {
        self.known.values().flatten().find(|item| item.kind.member == "idp" && item.realm == realm && item.id == id)
    }

    /// Returns the id of the library with this name.
    pub fn library(&mut self, session: &mut Session, realm: &str, name: &str) -> Result<Option<String>, Unreachable> {
        if let Some(kind) = Kind::of_member("script").filter(|_| !self.libraries.contains_key(realm)) {
            let path = format!("{}?_queryFilter=true&_fields=name,context", kind.collection(realm, None));
            let reply = session.send("GET", &path, kind.version, None)?;

            let scripts = reply.json["result"].as_array().into_iter().flatten();
            let entry = |script: &Value| Some((script["name"].as_str()?.into(), script["_id"].as_str()?.into()));
            let libraries = scripts.filter(|script| script["context"] == LIBRARY).filter_map(entry);
            self.libraries.insert(realm.to_owned(), libraries.collect());
        }

        Ok(self.libraries.get(realm).and_then(|libraries| libraries.get(name)).cloned())
    }
}

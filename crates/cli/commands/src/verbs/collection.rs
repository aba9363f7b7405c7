//! The objects of one kind in one realm.

use super::resource::Resource;
use crate::{
    admin::{Access, Expected, Reply, Session, pages::Pages},
    in_realm::InRealm,
    transfer::{Kind, Realm, Shape, Subtype, frodo::path_of_realm, realm_named, realm_path},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_base::text::percent;
use quorate_files::ObjectKind;
use serde_json::{Value, json};
use std::error::Error;

/// Number of objects requested at once. A response has room for this many APIs or scripts of maximum size.
const PAGE: usize = 50;

pub(super) type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// An object on the server.
pub(super) struct Found {
    pub name: String,
    /// Path below `/json`.
    pub path: String,
    pub body: Value,
}

pub(super) struct Collection {
    pub resource: &'static Resource,
    pub kind: &'static Kind,
    pub realm: Realm,
    session: Session,
}

impl Collection {
    pub fn open(resource: &'static Resource, options: &InRealm, access: Access) -> Result<Self> {
        let session = Session::start_for(&options.admin, access)?;
        let realm = options.realm.or_of_login(&session);

        Ok(Self { resource, kind: resource.kind()?, realm, session })
    }

    /// Returns the path at which objects of a type are listed and created.
    pub fn path(&self, subtype: Option<&str>) -> String {
        match self.kind.declared_as {
            // This resource has the fields of API files.
            Some(ObjectKind::Client) => format!("{}/clients", realm_path(&self.realm)),
            _ => self.kind.collection(&self.realm, subtype.or(self.kind.fixed_subtype())),
        }
    }

    /// Returns the path of an object. The id of a realm is its path.
    pub fn path_of(&self, id: &str, subtype: Option<&str>) -> String {
        let collection = self.path(subtype);

        match self.kind.shape {
            Shape::Singleton => collection,
            Shape::Realm => format!("{collection}/{}", URL_SAFE_NO_PAD.encode(realm_named(id))),
            Shape::Collection | Shape::Service => format!("{collection}/{}", percent::encode(id)),
        }
    }

    /// Returns the words for an object in messages.
    pub fn describe(&self, name: &str) -> String {
        match self.kind.shape {
            Shape::Realm => format!("realm {}", realm_named(name)),
            _ => format!("{} {name} in realm {}", self.resource.singular, self.realm),
        }
    }

    /// Sends a request to the newest version of a resource.
    pub fn request(&mut self, method: &str, path: &str, body: Option<&Value>, expected: &Expected) -> Result<Reply> {
        Ok(self.session.send_if(method, path, "protocol=2.1", body, expected)?)
    }

    /// Sends a request that must succeed, and returns the body of its response.
    pub fn send(&mut self, method: &str, path: &str, body: Option<&Value>) -> Result<Value> {
        let reply = self.request(method, path, body, &Expected::Any)?;

        if reply.is_ok() { Ok(reply.json) } else { Err(reply.message().into()) }
    }

    /// Returns all objects that the caller may see, sorted by name.
    pub fn list(&mut self) -> Result<Vec<Found>> {
        let listed = self.bodies();
        let listed = listed.map_err(|error| format!("{} of realm {}: {error}", self.resource.plural, self.realm))?;

        let mut objects: Vec<Found> = listed.into_iter().map(|body| self.found(body)).collect();
        objects.sort_by(|one, other| one.name.cmp(&other.name));

        // Lists of these kinds lack fields.
        if matches!(self.kind.member, "userGroup" | "agent") {
            for object in &mut objects {
                object.body = self.send("GET", &object.path, None)?;
            }
        }
        Ok(objects)
    }

    /// Returns the object with this name or id. `subtype` selects among objects of several types.
    pub fn find(&mut self, name: &str, subtype: Option<&str>) -> Result<Found> {
        let lacks_type = self.kind.subtype == Subtype::OfBody && subtype.is_none();
        let (described, plural) = (self.describe(name), self.resource.plural);
        let absent = || format!("there is no {described}: `quorate get {plural}` lists them");

        if lacks_type || self.resource.has_generated_id {
            let mut matching = self.list()?;
            matching.retain(|object| object.name == name || object.body[self.kind.id] == name);
            if matching.len() > 1 {
                let remedy = if lacks_type { "add --type" } else { "use the ID" };
                return Err(format!("there is more than one {described}: {remedy}").into());
            }
            return Ok(matching.pop().ok_or_else(absent)?);
        }

        let path = self.path_of(name, subtype);
        let reply = self.request("GET", &path, None, &Expected::Any)?;
        match reply.status {
            200 => Ok(Found { path, ..self.found(reply.json) }),
            _ if reply.is_not_found() => Err(absent().into()),
            _ => Err(format!("{described}: {}", reply.message()).into()),
        }
    }

    fn bodies(&mut self) -> Result<Vec<Value>> {
        let path = self.path(None);
        let path = path.trim_end_matches('/');

        if self.kind.shape == Shape::Singleton {
            return Ok(vec![self.send("GET", path, None)?]);
        }

        let has_types = self.kind.shape == Shape::Service || self.kind.subtype == Subtype::OfBody;
        if has_types && self.kind.member != "agent" {
            return self.send("POST", &format!("{path}?_action=nextdescendents"), Some(&json!({}))).map(results);
        }

        self.query(path)
    }

    fn query(&mut self, collection: &str) -> Result<Vec<Value>> {
        let mut pages = Pages::new(format!("{collection}?_queryFilter=true"), PAGE);
        let mut bodies = Vec::new();
        let mut is_filtered = false;

        while let Some(path) = pages.path() {
            let reply = self.request("GET", &path, None, &Expected::Any)?;
            if !pages.advance(&reply) {
                return Err(reply.message().into());
            }

            is_filtered |= reply.json["filteredByOwnership"] == true;
            bodies.extend(results(reply.json));
        }

        if is_filtered {
            eprintln!("Only your own {} are listed.", self.resource.plural);
        }
        Ok(bodies)
    }

    fn found(&self, body: Value) -> Found {
        let text = |value: &Value| value.as_str().filter(|text| !text.is_empty()).map(str::to_owned);
        let subtype = text(&body["_type"]["_id"]);

        let id = match self.kind.shape {
            Shape::Realm => path_of_realm(&body),
            Shape::Service => subtype.clone(),
            Shape::Singleton => Some(self.resource.singular.to_owned()),
            Shape::Collection => text(&body[self.kind.id]),
        };
        let id = id.or_else(|| text(&body["_id"])).unwrap_or_default();

        let path = self.path_of(&id, subtype.as_deref());
        let name = text(&body["name"]).filter(|_| self.resource.has_generated_id).unwrap_or(id);
        Found { name, path, body }
    }
}

fn results(mut listing: Value) -> Vec<Value> {
    listing.get_mut("result").and_then(Value::as_array_mut).map(std::mem::take).unwrap_or_default()
}

/// Parses the name of an object. An empty one would address the whole collection, and a proxy would resolve dots.
pub(super) fn object_name(text: &str) -> std::result::Result<String, &'static str> {
    if matches!(text, "" | "." | "..") { Err("must be the name of an object") } else { Ok(text.to_owned()) }
}

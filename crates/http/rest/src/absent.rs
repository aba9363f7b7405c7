//! AM features that do not exist here. Tools that export a complete configuration fail if an endpoint is missing, so
//! these return empty lists and objects.
//!
//! | path                                                      | missing feature                                |
//! |-----------------------------------------------------------|------------------------------------------------|
//! | `{realm}/realm-config/webhooks`, `global-config/webhooks` | webhooks                                       |
//! | `{realm}/realm-config/saml2`, `…/federation/…`            | SAML 2.0, WS-Federation                        |
//! | `global-config/servers`, `global-config/sites`            | list of servers: nodes have their own settings |
//! | `global-config/agents`, `…/authentication/modules`        | defaults for all realms                        |
//!
//! Endpoints that return a single object in AM return an empty one. It may be sent back unchanged, which has no effect.

use crate::routes::{Routes, Scope};
use quorate_crest::{
    Action, Call, Description, Error, Item, Listing, Match, Object, Operation, Query, Resource, Returned, Shape,
    Totals, Version, action,
};
use serde_json::{Value, json};

/// Paths of collections that are always empty.
const COLLECTIONS: [(Scope, &str); 8] = [
    (Scope::Realm, "realm-config/webhooks"),
    (Scope::Realm, "realm-config/saml2"),
    (Scope::Realm, "realm-config/federation/circlesoftrust"),
    (Scope::Realm, "realm-config/federation/entityproviders/ws"),
    (Scope::Global, "global-config/agents"),
    (Scope::Global, "global-config/authentication/modules"),
    (Scope::Global, "global-config/servers"),
    (Scope::Global, "global-config/sites"),
];

/// Paths of objects that are always empty, with id and name of their type.
const OBJECTS: [(Scope, &str, &str, &str); 5] = [
    (Scope::Realm, "realm-config/secrets", "RealmSecrets", "Realm Secrets Settings"),
    (Scope::Global, "global-config/secrets", "GlobalSecrets", "Global Secrets Settings"),
    (Scope::Global, "global-config/webhooks", "webhooks", "Webhook Service"),
    (Scope::Global, "global-config/authentication/chains", "EMPTY", "Authentication Configuration"),
    (Scope::Global, "global-config/authentication/authenticationtrees", "EMPTY", "Authentication Trees Configuration"),
];

/// Adds the endpoints.
pub fn routes(routes: Routes) -> Routes {
    let routes = COLLECTIONS.into_iter().fold(routes, |routes, (scope, path)| routes.resource(scope, path, Collection));
    let routes = OBJECTS
        .into_iter()
        .fold(routes, |routes, (scope, path, id, name)| routes.resource(scope, path, Bare { id, name }));
    routes.resource(Scope::Global, "global-config/servers/server-default/properties", DefaultProperties)
}

const VERSIONS: &[Version] = &[Version(1, 0), Version(2, 0)];

fn nothing(action: &str) -> Result<Returned, Error> {
    match action {
        "nextdescendents" | "getAllTypes" | "getCreatableTypes" => Ok(json!({"result": []}).into()),
        name => Err(Error::unsupported_action(name)),
    }
}

struct Collection;

impl Resource for Collection {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn versions(&self) -> &[Version] {
        VERSIONS
    }

    fn actions(&self) -> &'static [Action] {
        action::OF_LIST
    }

    fn describe(&self) -> Description {
        Description::of(self.shape()).can([Operation::Read, Operation::Query])
    }

    async fn read(&self, _: &Call<'_>, _: &str) -> Result<Item, Error> {
        Err(Error::not_found())
    }

    async fn query(&self, _: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        query.answer_all([], Totals::Unpaged)
    }

    async fn action(&self, _: &Call<'_>, _: Option<&str>, name: &str, _: &Object) -> Result<Returned, Error> {
        nothing(name)
    }
}

/// Object that only has a type.
struct Bare {
    id: &'static str,
    name: &'static str,
}

/// Refuses content other than members that start with `_`, because nothing can be stored.
fn only_meta(content: &Object) -> Result<(), Error> {
    match content.keys().all(|name| name.starts_with('_')) {
        true => Ok(()),
        false => Err(Error::invalid_attribute([])),
    }
}

impl Resource for Bare {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn versions(&self) -> &[Version] {
        VERSIONS
    }

    fn actions(&self) -> &'static [Action] {
        action::OF_LIST
    }

    fn describe(&self) -> Description {
        Description::of(self.shape()).can([Operation::Read])
    }

    fn put_creates(&self) -> bool {
        false
    }

    async fn read(&self, _: &Call<'_>, _: &str) -> Result<Item, Error> {
        let content = json!({"_type": {"_id": self.id, "name": self.name, "collection": false}});
        Ok(Item { id: String::new(), revision: None, content: content.as_object().cloned().unwrap_or_default() })
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, _: &Match) -> Result<Item, Error> {
        only_meta(content)?;
        self.read(call, id).await
    }

    async fn action(&self, _: &Call<'_>, _: Option<&str>, name: &str, _: &Object) -> Result<Returned, Error> {
        nothing(name)
    }
}

/// Default properties of servers, by topic. They are empty, because nodes have their own settings.
struct DefaultProperties;

const SUBJECTS: [&str; 8] =
    ["advanced", "cts", "directoryConfiguration", "general", "sdk", "security", "session", "uma"];

impl Resource for DefaultProperties {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn versions(&self) -> &[Version] {
        VERSIONS
    }

    fn actions(&self) -> &'static [Action] {
        const { &[action::SCHEMA, action::ALL_TYPES, action::CREATABLE_TYPES, action::DESCENDANTS] }
    }

    fn describe(&self) -> Description {
        Description::of(self.shape()).can([Operation::Read, Operation::Query])
    }

    fn put_creates(&self) -> bool {
        false
    }

    async fn read(&self, _: &Call<'_>, id: &str) -> Result<Item, Error> {
        match SUBJECTS.contains(&id) {
            true => Ok(Item { id: format!("null/properties/{id}"), revision: None, content: Object::new() }),
            false => Err(Error::not_found()),
        }
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, _: &Match) -> Result<Item, Error> {
        only_meta(content)?;
        self.read(call, id).await
    }

    async fn query(&self, _: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        query.answer_all([], Totals::Unpaged)
    }

    async fn action(&self, _: &Call<'_>, _: Option<&str>, name: &str, _: &Object) -> Result<Returned, Error> {
        match name {
            "schema" => Ok(json!({"type": "object", "properties": Value::Object(Object::new())}).into()),
            name => nothing(name),
        }
    }
}

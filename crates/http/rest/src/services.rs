//! `/json/{realm}/realm-config/services` and `/json/global-config/services`: configuration of services.
//!
//! | behaviour                                                   | code                                   |
//! |-------------------------------------------------------------|----------------------------------------|
//! | list of services and their attributes                       | [`TABLE`], [`table`]                   |
//! | create, update and delete a realm's service                 | [`RealmService`]                       |
//! | on creation, omitted attributes take the global defaults    | `RealmService::create`                 |
//! | on update, omitted attributes keep their values             | `RealmService::update`                 |
//! | global services always exist: read and update only          | [`GlobalService`]                      |
//! | `defaults` of a global service                              | [`Defaults`]                           |
//! | instances of a service                                      | [`Instances`]                          |
//! | passwords are stored encrypted and never shown              | `secret`                               |
//! | which attributes have an effect                             | [`effects`]                            |
//! | parent resources: types, creatable types, `nextdescendents` | [`AllServices`], [`AllGlobalServices`] |
//! | plain values, unset ones omitted                            | [`quorate_crest::schema`]                      |
//!
//! [`effective()`] returns the value that applies in a realm: the realm's own, else the cluster's, else the default.

pub mod effects;
mod global;
mod identity_providers;
pub mod instances;
mod lists;
mod realm;
mod secret;
pub mod table;
mod test_mail;

pub(crate) use realm::new_provider;

pub use global::GlobalService;
pub use instances::{INSTANCES, Instances};
pub use lists::{AllGlobalServices, AllServices};
pub use realm::RealmService;
pub use table::TABLE;

use crate::routes::{Routes, Scope};
use quorate_app::{
    app::AppState,
    state::layers::{self, Layers},
};
use quorate_crest::{Object, schema::Schema};
use quorate_raft::{DocumentKey, RealmPath};
use serde_json::{Value, json};
use std::{collections::BTreeMap, sync::LazyLock};

/// Id of the OAuth 2.0 provider service.
pub const PROVIDER: &str = "oauth-oidc";

/// Member of a global service that holds the defaults for realms.
const DEFAULTS: &str = "defaults";

/// Member in which a global service keeps the defaults for realms.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Defaults {
    /// Under the member `defaults`.
    Apart,
    /// Among its own attributes, under the same names as in a realm: a service with dynamic attributes.
    Among,
}

/// Member in which a user's document keeps settings of a service for this user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OfUser {
    /// Nowhere: the service has no settings per user.
    Never,
    /// In a separate member, apart from the profile's attributes.
    Apart,
    /// Among the attributes of the profile.
    Profile,
}

/// Service that can be configured.
#[derive(Debug)]
pub struct Service {
    /// `_id` of its type, also its path element.
    pub id: &'static str,
    /// Name in the console.
    pub name: &'static str,
    /// Attributes in a realm; `None` if only the cluster configures it.
    pub realm: Option<Schema>,
    /// Attributes of the cluster, without the defaults for realms.
    pub global: Schema,
    /// Location of the defaults for realms.
    pub defaults: Defaults,
    /// Storage of settings per user, if it has any. They have the attributes of a realm.
    pub of_user: OfUser,
    /// Completes the content of a realm's new service.
    pub complete: fn(&mut Object),
}

impl Service {
    /// Returns the service with this id.
    pub fn find(id: &str) -> Option<&'static Self> {
        TABLE.iter().find(|service| service.id == id)
    }

    /// Returns `_type`.
    pub fn marker(&self) -> Value {
        json!({"_id": self.id, "name": self.name, "collection": false})
    }

    fn realm_key(&self, realm: &RealmPath) -> DocumentKey {
        layers::realm_key(realm, self.id)
    }

    fn global_key(&self) -> DocumentKey {
        layers::cluster_key(self.id)
    }

    /// Returns the part of the cluster's configuration that applies to realms without their own value.
    fn defaults_in<'g>(&self, global: &'g Value) -> Option<&'g Value> {
        match self.defaults {
            Defaults::Apart => global.get(DEFAULTS),
            Defaults::Among => Some(global),
        }
    }
}

/// Adds the services to `routes`.
pub fn routes(routes: Routes) -> Routes {
    let routes = routes.resource(Scope::Realm, "realm-config/services", AllServices).resource(
        Scope::Global,
        "global-config/services",
        AllGlobalServices,
    );
    let routes =
        INSTANCES.iter().fold(routes, |routes, kind| routes.resource(kind.scope, &kind.path(), Instances(kind)));
    TABLE.iter().fold(routes, |routes, service| {
        let routes =
            routes.resource(Scope::Global, &format!("global-config/services/{}", service.id), GlobalService(service));
        match RealmService::of(service) {
            Some(realm) => routes.resource(Scope::Realm, &format!("realm-config/services/{}", service.id), realm),
            None => routes,
        }
    })
}

/// Configuration of a service that applies in a realm, according to this node's views.
pub struct Effective {
    service: Option<&'static Service>,
    said: Layers,
}

/// Returns the configuration of the service `id` that applies in `realm`: configured values in the order of [`Layers`],
/// then defaults. It costs two look-ups and copies nothing. An unknown service has no values.
pub fn effective(app: &AppState, realm: &RealmPath, id: &str) -> Effective {
    Effective { service: Service::find(id), said: Layers::of(app.views(), realm, id) }
}

/// Default values by service id, first for the cluster, then for a realm.
static UNSAID: LazyLock<BTreeMap<&'static str, (Value, Value)>> = LazyLock::new(|| {
    let template = |schema: &Schema| Value::Object(schema.service(&Object::new()));
    let both = |service: &Service| (template(&service.global), service.realm.as_ref().map_or(Value::Null, template));
    TABLE.iter().map(|service| (service.id, both(service))).collect()
});

impl Effective {
    /// Returns the value of attribute `name` in `section`; `section` is empty for top-level attributes. `None` if
    /// unset.
    pub fn value(&self, section: &str, name: &str) -> Option<&Value> {
        let service = self.service?;
        let (cluster, realm) = UNSAID.get(service.id)?;
        let unsaid = || [realm, cluster].into_iter().find_map(|body| layers::lookup(body, section, name));
        self.said.value(section, name).or_else(unsaid)
    }

    /// Returns a boolean; `false` if unset.
    pub fn flag(&self, section: &str, name: &str) -> bool {
        self.value(section, name).and_then(Value::as_bool).unwrap_or(false)
    }

    /// Returns an integer.
    pub fn number(&self, section: &str, name: &str) -> Option<i64> {
        self.value(section, name).and_then(Value::as_i64)
    }

    /// Returns a string.
    pub fn text(&self, section: &str, name: &str) -> Option<&str> {
        self.value(section, name).and_then(Value::as_str)
    }

    /// Returns a list of strings; empty if unset.
    pub fn list(&self, section: &str, name: &str) -> Vec<&str> {
        let values = self.value(section, name).and_then(Value::as_array);
        values.into_iter().flatten().filter_map(Value::as_str).collect()
    }
}

//! `/json/global-config/services/{service}/{type}` and `/json/{realm}/realm-config/services/{service}/{type}`: named
//! instances that belong to a service of the cluster or of a realm. Administrators choose their names. Each has its own
//! document, separate from that of the service.
//!
//! | of      | service       | type             | instance                               | used by                          |
//! |---------|---------------|------------------|----------------------------------------|----------------------------------|
//! | cluster | `dashboard`   | `instances`      | application that dashboards show       | [`crate::dashboard`]  |
//! | cluster | `CorsService` | `configuration`  | permissions for pages of other origins | [`quorate_oauth2::cors`]             |
//! | realm   | `email`       | `smtpTransports` | mail server                            | [`quorate_authn::mail::settings`] |
//! | realm   | `email`       | `templates`      | texts of a mail                        | [`quorate_authn::mail::templates`] |
//! | realm   | `SocialIdentityProviders` | its types | provider at which people sign in | [`quorate_authn::providers`] |

use super::{identity_providers, secret::with_secret, table::mail_server};
use crate::routes::Scope;
use quorate_app::{
    app::{AppState, delete, put},
    state::{
        layers::{cluster_instances, cluster_key, instances, realm_key},
        principal::is_name,
        views::Entry,
    },
};
use quorate_authn::{
    mail::{settings, templates},
    upstream_groups::{self, names},
};
use quorate_base::text::uri::web_url;
use quorate_crest::{
    Action, Call, Create, Description, Error, Item, Listing, Match, Object, Query, Resource, Returned, Shape, Totals,
    action,
    describe::Ids,
    reused_names,
    schema::{Attribute as A, LeftOut, Schema, Section},
    unchanged,
};
use quorate_oauth2::{cors, scripts::jwt_issuer};
use quorate_outbound::mail::message::is_sender;
use quorate_raft::{DocumentKey, Kind, LogPosition, Precondition, RealmPath};
use serde_json::{Value, json};
use std::sync::{Arc, LazyLock};

/// Maximum number of instances of one type, because readers always read all of them.
const MAX_INSTANCES: usize = 100;

/// Type of instances.
#[derive(Debug)]
pub struct InstanceType {
    /// Whether the cluster or each realm has them.
    pub scope: Scope,
    /// Service that they belong to.
    pub service: &'static str,
    /// `_id` of the type, also its path element.
    pub id: &'static str,
    /// Type whose attributes it has, for the list of [`effects`](super::effects): usually its own.
    pub like: &'static str,
    /// Name in the console.
    pub name: &'static str,
    /// Attributes of an instance.
    pub schema: Schema,
    /// Checks an instance beyond its schema.
    pub check: fn(&Object) -> Result<(), Error>,
}

pub(super) fn anything(_: &Object) -> Result<(), Error> {
    Ok(())
}

/// Whether `url` is a valid link for a dashboard. Browsers follow it.
fn link(url: &str) -> bool {
    let path = url.starts_with('/') && !url.starts_with("//");
    let plain = url.len() <= 2048 && url.chars().all(|c| !c.is_control() && !c.is_whitespace() && c != '\\');
    plain && (path || web_url(url))
}

const DASHBOARD: &[A] = &[
    A::text("className", "Dashboard Class Name"),
    A::text("name", "Dashboard Name"),
    A::text("displayName", "Dashboard Display Name"),
    A::text("icon", "Dashboard Icon"),
    A::checked("login", "Dashboard Login", link),
    A::text("icfIdentifier", "ICF Identifier"),
];

const CORS: &[A] = &[
    A::flag("enabled", "Enable the CORS filter", false),
    A::list_of("acceptedOrigins", "Accepted Origins", cors::is_origin, &[]),
    A::list_of("acceptedMethods", "Accepted Methods", cors::is_name, &[]),
    A::list_of("acceptedHeaders", "Accepted Headers", cors::is_name, &[]),
    A::list_of("exposedHeaders", "Exposed Headers", cors::is_name, &[]),
    A::int("maxAge", "Max Age", 0, 600),
    A::flag("allowCredentials", "Allow Credentials", false),
];

/// Refuses a configuration that allows credentials for all origins.
fn considerate(stored: &Object) -> Result<(), Error> {
    if cors::is_unsafe(stored) { Err(Error::invalid_value("Allow Credentials")) } else { Ok(()) }
}

/// Types with attributes of their own.
static OWN: [InstanceType; 5] = [
    InstanceType {
        scope: Scope::Global,
        service: "dashboard",
        id: "instances",
        like: "instances",
        name: "Dashboard Instance",
        schema: flat(&[Section { name: "", title: "", bare: false, attributes: DASHBOARD }]),
        check: anything,
    },
    InstanceType {
        scope: Scope::Global,
        service: cors::SERVICE,
        id: cors::CONFIGURATION,
        like: cors::CONFIGURATION,
        name: "Cors Configuration",
        schema: flat(&[Section { name: "", title: "", bare: false, attributes: CORS }]),
        check: considerate,
    },
    InstanceType {
        scope: Scope::Realm,
        service: settings::SERVICE,
        id: settings::TRANSPORTS,
        like: settings::TRANSPORTS,
        name: "SMTP",
        schema: flat(&[Section { name: "", title: "", bare: false, attributes: &mail_server!() }]),
        check: anything,
    },
    InstanceType {
        scope: Scope::Realm,
        service: settings::SERVICE,
        id: templates::TEMPLATES,
        like: templates::TEMPLATES,
        name: "Email Template",
        schema: Schema {
            sections: &[Section { name: "", title: "", bare: false, attributes: TEMPLATE }],
            opaque: &["advancedEditor", "description", "displayName", "name", "templateId"],
        },
        check: anything,
    },
    InstanceType {
        scope: Scope::Realm,
        service: super::PROVIDER,
        id: jwt_issuer::INSTANCES,
        like: jwt_issuer::INSTANCES,
        name: "Scripted JWT Issuer",
        schema: flat(&[Section { name: "", title: "", bare: false, attributes: &[A::text("script", "Script")] }]),
        check: anything,
    },
];

/// As in the identity manager's `emailTemplate/{name}`.
const TEMPLATE: &[A] = &[
    A::flag("enabled", "Enabled", true),
    A::checked("from", "From", is_sender),
    A::default_text("defaultLocale", "Default Locale", "en"),
    A::choice("mimeType", "Media Type", &["text/html", "text/plain"], "text/html"),
    A::map("subject", "Subject"),
    A::map("message", "Message"),
    A::map("html", "HTML"),
    A::text("styles", "Styles"),
];

const fn flat(sections: &'static [Section]) -> Schema {
    Schema { sections, opaque: &[] }
}

/// All types.
pub static INSTANCES: LazyLock<Vec<&'static InstanceType>> =
    LazyLock::new(|| OWN.iter().chain(&identity_providers::TYPES).collect());

/// Instances of one type.
pub struct Instances(pub &'static InstanceType);

impl InstanceType {
    fn prefix(&self) -> String {
        format!("{}/{}/", self.service, self.id)
    }

    fn key(&self, realm: &RealmPath, id: &str) -> DocumentKey {
        let id = self.prefix() + id;
        match self.scope {
            Scope::Global => cluster_key(&id),
            Scope::Realm => realm_key(realm, &id),
        }
    }

    /// Returns the path of its instances, without that of the realm.
    pub(super) fn path(&self) -> String {
        let services = if self.scope == Scope::Global { "global-config" } else { "realm-config" };
        format!("{services}/services/{}/{}", self.service, self.id)
    }

    pub(super) fn marker(&self) -> Value {
        json!({"_id": self.id, "name": self.name, "collection": true})
    }

    fn shown(&self, call: &Call<'_>, id: &str, revision: LogPosition, stored: &Object) -> Item {
        let mut content = self.schema.service(stored);
        names::to_shown(call.app.views(), call.realm, &mut content);
        content.insert("_type".into(), self.marker());
        Item::new(id, Some(revision), content)
    }

    /// Returns all instances that `realm` sees.
    fn of(&self, app: &AppState, realm: &RealmPath) -> Vec<(String, Arc<Entry>)> {
        match self.scope {
            Scope::Global => cluster_instances(app.views(), self.service, self.id),
            Scope::Realm => instances(app.views(), realm, Kind::Service, &self.prefix()),
        }
    }
}

impl Instances {
    fn find(&self, call: &Call<'_>, id: &str) -> Result<(LogPosition, Object), Error> {
        let entry = call.app.views().entry(&self.0.key(call.realm, id)).ok_or_else(Error::not_found)?;
        Ok((entry.document.revision, entry.json().as_object().cloned().unwrap_or_default()))
    }

    fn read_content(
        &self,
        call: &Call<'_>,
        id: &str,
        content: &Object,
        left_out: LeftOut<'_>,
    ) -> Result<Object, Error> {
        let read = self.0.schema.read(content, left_out)?;
        let former = if let LeftOut::Keep(former) = left_out { Some(former) } else { None };
        let mut stored = with_secret(call.app, &self.0.key(call.realm, id), &self.0.schema, read, former)?;
        if content.contains_key(upstream_groups::SETTING) {
            reused_names::check_if_file(call, || names::reused(call.app.views(), call.realm, content, former))?;
            names::to_stored(call.app.views(), call.realm, &mut stored)
                .map_err(|error| Error::bad_request(error.to_string()))?;
        }
        (self.0.check)(&stored)?;
        Ok(stored)
    }

    /// Returns all instances as the API shows them.
    pub(super) fn items(&self, call: &Call<'_>) -> Vec<Item> {
        let all = self.0.of(call.app, call.realm).into_iter();
        let item = |(id, entry): (String, Arc<Entry>)| {
            let body = entry.json().as_object().cloned().unwrap_or_default();
            self.0.shown(call, &id, entry.document.revision, &body)
        };
        all.map(item).collect()
    }
}

impl Resource for Instances {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn actions(&self) -> &'static [Action] {
        &[action::SCHEMA, action::TEMPLATE, action::GET_TYPE, action::DESCENDANTS]
    }

    fn describe(&self) -> Description {
        Description::of(self.shape())
            .titled(self.0.name, "What a service has several of")
            .written(self.0.schema.json_schema())
            .ids(Ids::Either)
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        let id = create.id.or_else(|| create.content.get("_id").and_then(Value::as_str)).unwrap_or_default();
        let exists = "Unable to save config: Sub-configuration already exists";
        if call.app.views().entry(&self.0.key(call.realm, id)).is_some() {
            return Err(create.taken(call, exists));
        }
        // Names that start with `_` are reserved: an instance's name can become a member next to those of the
        // framework.
        if !is_name(id) || id.starts_with('_') || id.contains('/') {
            return Err(Error::invalid_value("Name"));
        }
        if self.items(call).len() >= MAX_INSTANCES {
            return Err(Error::bad_request(format!("There cannot be more than {MAX_INSTANCES} of {}", self.0.name)));
        }
        let content = identity_providers::with_defaults(call, self.0, create.content);
        let stored = self.read_content(call, id, &content, LeftOut::Default)?;
        let write =
            put(self.0.key(call.realm, id), Precondition::Absent, &Value::Object(stored.clone()), Vec::new(), false);
        let written = call.write(write).await;
        let revision = written.map_err(|error| create.refused(call, error, exists))?;
        Ok(self.0.shown(call, id, revision, &stored))
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        let (revision, stored) = self.find(call, id)?;
        Ok(self.0.shown(call, id, revision, &stored))
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        let (revision, former) = self.find(call, id)?;
        let when = unchanged(when, id, revision)?;
        let stored = self.read_content(call, id, content, LeftOut::Keep(&former))?;
        crate::issuer_changes::check(call, self.0.service, id, &former, &stored).await?;
        let write = put(self.0.key(call.realm, id), when, &Value::Object(stored.clone()), Vec::new(), false);
        Ok(self.0.shown(call, id, call.write(write).await?, &stored))
    }

    async fn delete(&self, call: &Call<'_>, id: &str, when: &Match) -> Result<Item, Error> {
        let (revision, stored) = self.find(call, id)?;
        call.write(delete(self.0.key(call.realm, id), when.precondition())).await?;
        Ok(self.0.shown(call, id, revision, &stored))
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        query.answer_all(self.items(call), Totals::Unpaged)
    }

    async fn action(&self, call: &Call<'_>, id: Option<&str>, name: &str, _: &Object) -> Result<Returned, Error> {
        match (id, name) {
            (None, "template") => {
                let defaults = identity_providers::with_defaults(call, self.0, &Object::new());
                Ok(Value::Object(self.0.schema.service(&defaults)).into())
            }
            (None, "schema") => Ok(self.0.schema.json_schema().into()),
            (None, "getType") => Ok(self.0.marker().into()),
            (None, "nextdescendents") => {
                let all = self.items(call).into_iter();
                let all: Vec<Value> = all.map(|item| Item { revision: None, ..item }.whole()).collect();
                Ok(json!({"result": all}).into())
            }
            _ => Err(Error::unsupported_action(name)),
        }
    }
}

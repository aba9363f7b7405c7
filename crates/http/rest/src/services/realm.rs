//! Services of a realm. They can be created and deleted.

use super::{
    PROVIDER, Service, effects,
    instances::{INSTANCES, InstanceType, Instances},
    secret::with_secret,
    table::TABLE,
    test_mail,
};
use crate::routes::Scope;
use quorate_app::identity::keycloak_issuer;
use quorate_app::{
    app::{delete, put},
    state::privileges::Right,
};
use quorate_authn::{mail::settings as mail, providers::settings as providers};
use quorate_crest::{
    Action, Call, Create, Description, Error, Item, Match, Object, Operation, Resource, Returned, Shape, Version,
    action,
    schema::{LeftOut, Schema},
    unchanged,
};
use quorate_enforcement::microservices;
use quorate_raft::{DocumentKey, LogPosition, Precondition, RealmPath, Write};
use quorate_tokens::settings::provider;
use serde_json::{Value, json};

pub(super) const EXISTS: &str = "Unable to save config: Service already exists";

/// Service of a realm.
pub struct RealmService {
    service: &'static Service,
    schema: &'static Schema,
}

impl RealmService {
    /// Returns the resource; `None` for a service that realms cannot configure.
    pub fn of(service: &'static Service) -> Option<Self> {
        Some(Self { service, schema: service.realm.as_ref()? })
    }

    /// Returns the stored configuration; `None` if the service was not created.
    pub(super) fn find(&self, call: &Call<'_>) -> Option<(LogPosition, Object)> {
        let entry = call.app.views().entry(&self.service.realm_key(call.realm))?;
        Some((entry.document.revision, entry.json().as_object().cloned().unwrap_or_default()))
    }

    /// Formats the service for a GET.
    pub(super) fn shown(&self, revision: Option<LogPosition>, stored: &Object) -> Item {
        let mut content = self.schema.service(stored);
        content.insert("_type".into(), self.service.marker());
        Item::new("", revision, content)
    }

    /// Returns the types of which the service has several objects.
    fn instances(&self) -> impl Iterator<Item = &'static InstanceType> {
        let own = self.service.id;
        INSTANCES.iter().copied().filter(move |kind| kind.scope == Scope::Realm && kind.service == own)
    }

    /// Checks the service beyond its schema.
    async fn check(&self, call: &Call<'_>, stored: &Object) -> Result<(), Error> {
        match self.service.id {
            microservices::settings::SERVICE => microservices::settings::check(call, stored).await,
            PROVIDER => keycloak_issuer::check(call.app, call.realm, stored).map_err(Error::bad_request),
            _ => Ok(()),
        }
    }

    /// Returns the cluster's defaults for realms.
    fn defaults(&self, call: &Call<'_>) -> Object {
        let global = call.app.views().entry(&self.service.global_key());
        let defaults = global.as_deref().and_then(|entry| self.service.defaults_in(entry.json())?.as_object().cloned());
        defaults.unwrap_or_default()
    }
}

/// Returns the write that gives a new realm a provider with these settings, and otherwise the cluster's defaults.
///
/// # Errors
/// If the result is invalid.
pub(crate) fn new_provider(call: &Call<'_>, realm: &RealmPath, content: &Object) -> Result<Write, Error> {
    let service = TABLE.iter().find(|service| service.id == PROVIDER).and_then(RealmService::of);
    let provider = service.ok_or_else(|| Error::plain(500))?;

    let mut stored = provider.schema.read(content, LeftOut::Keep(&provider.defaults(call)))?.stored;
    (provider.service.complete)(&mut stored);
    Ok(put(provider.service.realm_key(realm), Precondition::Absent, &stored.into(), Vec::new(), false))
}

impl Resource for RealmService {
    fn versioned(&self, realm: &RealmPath, _: &str) -> Option<DocumentKey> {
        Some(self.service.realm_key(realm))
    }

    fn complete_version(&self, _: &Call<'_>, version: &mut Object, current: &Object) {
        self.schema.unset_omitted(version, current);
    }

    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn versions(&self) -> &[Version] {
        match self.service.id {
            // The first release, which had no providers, answered both.
            providers::SERVICE => &[Version(1, 0), Version(2, 0)],
            _ => &[Version(1, 0)],
        }
    }

    fn actions(&self) -> &'static [Action] {
        const OF_MAIL: &[Action] = &[
            action::SCHEMA,
            action::TEMPLATE,
            action::GET_TYPE,
            action::ALL_TYPES,
            action::CREATABLE_TYPES,
            action::DESCENDANTS,
            Action::new("test", Right::Modify, "Sends a test message to the address `to`"),
        ];

        if self.service.id == mail::SERVICE { OF_MAIL } else { action::OF_PARENT }
    }

    fn describe(&self) -> Description {
        Description::of(self.shape())
            .titled(self.service.name, "A service of a realm")
            .written(self.schema.json_schema())
            .can([Operation::Create, Operation::Read, Operation::Update, Operation::Delete])
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        if self.find(call).is_some() {
            return Err(create.taken(call, EXISTS));
        }
        let key = self.service.realm_key(call.realm);
        let read = self.schema.read(create.content, LeftOut::Keep(&self.defaults(call)))?;
        let mut stored = with_secret(call.app, &key, self.schema, read, None)?;
        self.check(call, &stored).await?;
        effects::warn(call, self.service.id, self.schema, create.content, &stored);
        (self.service.complete)(&mut stored);
        let write = put(key, Precondition::Absent, &Value::Object(stored.clone()), Vec::new(), false);
        let written = call.write(write).await;
        let revision = written.map_err(|error| create.refused(call, error, EXISTS))?;
        Ok(self.shown(Some(revision), &stored))
    }

    async fn read(&self, call: &Call<'_>, _: &str) -> Result<Item, Error> {
        let (revision, stored) = self.find(call).ok_or_else(Error::not_found)?;
        Ok(self.shown(Some(revision), &stored))
    }

    async fn update(&self, call: &Call<'_>, _: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        let (revision, former) = self.find(call).ok_or_else(Error::not_found)?;
        let when = unchanged(when, self.service.id, revision)?;
        let key = self.service.realm_key(call.realm);
        let read = self.schema.read(content, LeftOut::Keep(&former))?;
        let stored = with_secret(call.app, &key, self.schema, read, Some(&former))?;
        self.check(call, &stored).await?;
        effects::warn(call, self.service.id, self.schema, content, &stored);
        let write = put(key, when, &Value::Object(stored.clone()), Vec::new(), false);
        let revision = call.write(write).await?;
        Ok(self.shown(Some(revision), &stored))
    }

    async fn delete(&self, call: &Call<'_>, _: &str, when: &Match) -> Result<Item, Error> {
        let (revision, stored) = self.find(call).ok_or_else(Error::not_found)?;
        let mut writes = vec![delete(self.service.realm_key(call.realm), when.precondition())];
        if self.service.id == PROVIDER {
            writes.push(provider::deletion(call.realm));
        }
        call.write_all(writes).await?;
        Ok(self.shown(Some(revision), &stored))
    }

    async fn action(&self, call: &Call<'_>, _: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        match name {
            "test" if self.service.id == mail::SERVICE => {
                Box::pin(test_mail::send(call, content)).await.map(Into::into)
            }
            "template" => Ok(Value::Object(self.schema.service(&self.defaults(call))).into()),
            "schema" => Ok(self.schema.explained(|place| effects::only_kept(self.service.id, place)).into()),
            "getType" => Ok(self.service.marker().into()),
            "getAllTypes" | "getCreatableTypes" => {
                let types: Vec<Value> = self.instances().map(|kind| kind.marker()).collect();
                Ok(json!({ "result": types }).into())
            }
            "nextdescendents" => {
                let below = self.instances().flat_map(|kind| Instances(kind).items(call));
                let below: Vec<Value> = below.map(|item| Item { revision: None, ..item }.whole()).collect();
                Ok(json!({"result": below}).into())
            }
            _ => Err(Error::unsupported_action(name)),
        }
    }
}

//! Services of the cluster. They always exist. Before the first write, a service has default values, no document, and
//! revision 0.

use super::{
    DEFAULTS, Defaults, Service, effects,
    instances::{INSTANCES, Instances},
};
use crate::routes::Scope;
use quorate_app::app::put;
use quorate_crest::{
    Action, Call, Description, Error, Item, Match, Object, Resource, Returned, Shape, action,
    schema::{LeftOut, Read, Schema},
    unchanged,
};
use quorate_raft::{DocumentKey, LogPosition, Precondition, RealmPath};
use serde_json::{Value, json};

/// Service of the cluster.
pub struct GlobalService(pub &'static Service);

impl GlobalService {
    /// Returns the stored configuration; empty with revision 0 if it was never written.
    pub(super) fn find(&self, call: &Call<'_>) -> (LogPosition, Object) {
        match call.app.views().entry(&self.0.global_key()) {
            Some(entry) => (entry.document.revision, entry.json().as_object().cloned().unwrap_or_default()),
            None => (LogPosition(0), Object::new()),
        }
    }

    /// Formats the service for a GET.
    pub(super) fn shown(&self, revision: Option<LogPosition>, stored: &Object) -> Item {
        let mut content = self.0.global.service(stored);
        if let Some(defaults) = self.defaults(stored) {
            content.insert(DEFAULTS.into(), Value::Object(defaults));
        }
        content.insert("_type".into(), self.0.marker());
        Item::new("", revision, content)
    }

    /// Returns the schema of the member `defaults`, if the service has that.
    fn schema_of_defaults(&self) -> Option<&Schema> {
        self.0.realm.as_ref().filter(|_| self.0.defaults == Defaults::Apart)
    }

    /// Returns `defaults` as the API shows them; `None` if the service has no such member.
    fn defaults(&self, stored: &Object) -> Option<Object> {
        let schema = self.schema_of_defaults()?;
        let nothing = Object::new();
        Some(schema.service(stored.get(DEFAULTS).and_then(Value::as_object).unwrap_or(&nothing)))
    }

    /// Merges a request into the stored configuration.
    fn merged(&self, content: &Object, former: &Object) -> Result<Object, Error> {
        // The cluster's schema passes `defaults` through; they are read with the realm's schema here.
        let mut stored = self.0.global.read(content, LeftOut::Keep(former))?.stored;
        let Some(schema) = self.schema_of_defaults() else {
            return Ok(stored);
        };
        let nothing = Object::new();
        let given = match content.get(DEFAULTS) {
            None | Some(Value::Null) => &nothing,
            Some(Value::Object(given)) => given,
            Some(_) => return Err(Error::invalid_value("Defaults")),
        };
        let kept = former.get(DEFAULTS).and_then(Value::as_object).unwrap_or(&nothing);
        let Read { stored: defaults, secret } = schema.read(given, LeftOut::Keep(kept))?;
        if secret.is_some() {
            return Err(Error::bad_request("A password is encrypted for one realm: set it there"));
        }
        stored.insert(DEFAULTS.into(), Value::Object(defaults));
        Ok(stored)
    }

    /// Warns of attributes without effect, in the cluster's own configuration and in the defaults for realms.
    fn warn(&self, call: &Call<'_>, content: &Object, stored: &Object) {
        effects::warn(call, self.0.id, &self.0.global, content, stored);
        let defaults = |body: &Object| body.get(DEFAULTS).and_then(Value::as_object).cloned();
        if let (Some(schema), Some(given), Some(kept)) = (&self.0.realm, defaults(content), defaults(stored)) {
            effects::warn(call, self.0.id, schema, &given, &kept);
        }
    }

    fn json_schema(&self) -> Value {
        let mut schema = self.0.global.explained(|place| effects::only_kept(self.0.id, place));
        let realm = self.schema_of_defaults();
        if let (Some(realm), Some(properties)) = (realm, schema["properties"].as_object_mut()) {
            let order = properties.len();
            let mut defaults = realm.explained(|place| effects::only_kept(self.0.id, place));
            defaults["title"] = json!("Realm Defaults");
            defaults["propertyOrder"] = json!(order);
            properties.insert(DEFAULTS.into(), defaults);
        }
        schema
    }
}

impl Resource for GlobalService {
    fn versioned(&self, _: &RealmPath, _: &str) -> Option<DocumentKey> {
        Some(self.0.global_key())
    }

    fn complete_version(&self, _: &Call<'_>, version: &mut Object, current: &Object) {
        self.0.global.unset_omitted(version, current);

        if let Some(schema) = self.schema_of_defaults()
            && let Some(Value::Object(earlier)) = version.get_mut(DEFAULTS)
            && let Some(Value::Object(current)) = current.get(DEFAULTS)
        {
            schema.unset_omitted(earlier, current);
        }
    }

    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn actions(&self) -> &'static [Action] {
        &[action::SCHEMA, action::TEMPLATE, action::GET_TYPE, action::DESCENDANTS]
    }

    fn describe(&self) -> Description {
        Description::of(self.shape())
            .titled(self.0.name, "A service of the cluster, with defaults for realms")
            .written(self.json_schema())
    }

    fn put_creates(&self) -> bool {
        false
    }

    async fn read(&self, call: &Call<'_>, _: &str) -> Result<Item, Error> {
        let (revision, stored) = self.find(call);
        Ok(self.shown(Some(revision), &stored))
    }

    async fn update(&self, call: &Call<'_>, _: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        let (revision, former) = self.find(call);
        let when = match unchanged(when, self.0.id, revision)? {
            Precondition::Revision(LogPosition(0)) => Precondition::Absent,
            written => written,
        };
        let stored = self.merged(content, &former)?;
        self.warn(call, content, &stored);
        let write = put(self.0.global_key(), when, &Value::Object(stored.clone()), Vec::new(), false);
        let revision = call.write(write).await?;
        Ok(self.shown(Some(revision), &stored))
    }

    async fn action(&self, call: &Call<'_>, _: Option<&str>, name: &str, _: &Object) -> Result<Returned, Error> {
        match name {
            "template" => {
                let Item { mut content, .. } = self.shown(None, &Object::new());
                content.remove("_type");
                Ok(Value::Object(content).into())
            }
            "schema" => Ok(self.json_schema().into()),
            "getType" => Ok(self.0.marker().into()),
            "nextdescendents" => {
                let below = INSTANCES.iter().filter(|kind| kind.scope == Scope::Global && kind.service == self.0.id);
                let below = below.flat_map(|kind| Instances(kind).items(call));
                let below: Vec<Value> = below.map(|item| Item { revision: None, ..item }.whole()).collect();
                Ok(json!({"result": below}).into())
            }
            _ => Err(Error::unsupported_action(name)),
        }
    }
}

//! `users/{user}/services`: service settings of a single user.
//!
//! | behaviour                                                | code                        |
//! |----------------------------------------------------------|-----------------------------|
//! | services of a user: list, types, `nextdescendents`       | [`UserServices`]            |
//! | `unassignServices`                                       | [`UserServices`]            |
//! | create, read, update and delete one service              | [`UserService`]             |
//! | on creation, omitted attributes take the realm's values  | `UserService::create`       |
//! | owners read; administrators with enough privileges write | `permit`, `users::change`   |
//! | a user's own session limits override the realm's         | [`OwnLimits`]               |
//! | applications on a user's dashboard                       | [`quorate_rest::dashboard`] |
//!
//! Owners may not write, so they cannot change their own limits. The settings are part of the user's document
//! ([`OfUser`]), so they are deleted with the user. Existing sessions keep the limits they started with.
//!
//! [`OwnLimits`]: quorate_app::identity::sessions::settings::OwnLimits

use super::{Stored, change, find, not_found, owner_or_administrator};
use quorate_app::{
    identity::sessions::settings::OF_USER,
    state::privileges::{Endpoint, Right},
};
use quorate_crest::{
    Action, Call, Create, Description, Error, Item, Listing, Match, Object, Operation, Query, Resource, Returned,
    Shape, Totals, Verb, action,
    schema::{LeftOut, Schema},
    unchanged,
};
use quorate_raft::LogPosition;
use quorate_rest::services::{OfUser, Service, TABLE, effective};
use serde_json::{Value, json};

/// Maximum number of services in one request.
const MAX_NAMES: usize = 64;

/// Services of a user.
pub struct UserServices {
    /// User name in the path.
    pub user: String,
}

/// Service of a user.
pub struct UserService {
    /// User name in the path.
    pub user: String,
    /// The service.
    pub service: &'static Service,
}

/// Returns the services that have settings per user, with their schemas.
pub fn of_users() -> impl Iterator<Item = (&'static Service, &'static Schema)> {
    TABLE.iter().filter(|service| service.of_user != OfUser::Never).filter_map(|service| {
        let schema = service.realm.as_ref()?;
        Some((service, schema))
    })
}

/// Returns the settings of `service` in a user's document; `None` if the user has none.
fn of_body(service: &Service, schema: &Schema, body: &Object) -> Option<Object> {
    match service.of_user {
        OfUser::Never => None,
        OfUser::Apart => body.get(OF_USER)?.get(service.id)?.as_object().cloned(),
        OfUser::Profile => {
            let names = schema.sections.iter().flat_map(|section| section.attributes).map(|attribute| attribute.name);
            let own: Object = names.filter_map(|name| Some((name.to_owned(), body.get(name)?.clone()))).collect();
            (!own.is_empty()).then_some(own)
        }
    }
}

/// Writes the settings of `service` into a user's document; `None` removes them.
fn into_body(service: &Service, schema: &Schema, body: &mut Object, said: Option<Object>) {
    match service.of_user {
        OfUser::Never => {}
        OfUser::Apart => {
            let mut all = body.remove(OF_USER).and_then(|all| all.as_object().cloned()).unwrap_or_default();
            match said {
                Some(said) => drop(all.insert(service.id.into(), said.into())),
                None => drop(all.remove(service.id)),
            }
            if !all.is_empty() {
                body.insert(OF_USER.into(), all.into());
            }
        }
        OfUser::Profile => {
            for attribute in schema.sections.iter().flat_map(|section| section.attributes) {
                match said.as_ref().and_then(|said| said.get(attribute.name)) {
                    Some(value) => drop(body.insert(attribute.name.into(), value.clone())),
                    None => drop(body.remove(attribute.name)),
                }
            }
        }
    }
}

fn to_response(service: &Service, schema: &Schema, revision: Option<LogPosition>, said: &Object) -> Item {
    let mut content = schema.service(said);
    content.insert("_type".into(), service.marker());
    Item::new("", revision, content)
}

/// Allows reading for the owner and administrators, and writing for callers who may write users.
fn permit(call: &Call<'_>, user: &str, verb: &Verb) -> Result<(), Error> {
    match call.required_right(verb) {
        Some(Right::Read) => owner_or_administrator(call, user, &Verb::Read(None)),
        _ => call.permits(Endpoint::Users, verb),
    }
}

impl UserServices {
    async fn assigned(&self, call: &Call<'_>) -> Result<Vec<(&'static Service, Item)>, Error> {
        let Stored { body, revision, .. } = find(call, &self.user).await.ok_or_else(not_found)?;
        let own = of_users().filter_map(|(service, schema)| {
            let said = of_body(service, schema, &body)?;
            Some((service, to_response(service, schema, Some(revision), &said)))
        });
        Ok(own.collect())
    }

    async fn unassign(&self, call: &Call<'_>, content: &Object) -> Result<(), Error> {
        let named = content.get("serviceNames").and_then(Value::as_array);
        let named = named.ok_or_else(|| Error::bad_request("'serviceNames' attribute not set in JSON content."))?;
        let find = |name: &Value| of_users().find(|(service, _)| Some(service.id) == name.as_str());
        let found: Option<Vec<_>> = named.iter().take(MAX_NAMES + 1).map(find).collect();
        let found = found.filter(|found| found.len() <= MAX_NAMES);
        let found = found.ok_or_else(|| Error::invalid_value("serviceNames"))?;
        let unassigned = change(call, &self.user, |stored| {
            for (service, schema) in &found {
                into_body(service, schema, &mut stored.body, None);
            }
            Ok(())
        });
        unassigned.await.map(drop)
    }
}

impl Resource for UserServices {
    fn shape(&self) -> Shape {
        Shape::List
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Users
    }

    fn actions(&self) -> &'static [Action] {
        const {
            &[
                action::ALL_TYPES,
                action::CREATABLE_TYPES,
                action::DESCENDANTS,
                Action::new("unassignServices", Right::Modify, "Takes the services `serviceNames` from the user"),
            ]
        }
    }

    fn describe(&self) -> Description {
        Description::of(self.shape()).titled("Services of a user", "What services say about one user, by their ids")
    }

    fn permit(&self, call: &Call<'_>, _: Option<&str>, verb: &Verb) -> Result<(), Error> {
        permit(call, &self.user, verb)
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let items = self.assigned(call).await?.into_iter().map(|(service, item)| {
            let content = json!({"name": service.name}).as_object().cloned().unwrap_or_default();
            Item { id: service.id.to_owned(), revision: item.revision, content }
        });
        query.answer_all(items, Totals::Unpaged)
    }

    async fn action(&self, call: &Call<'_>, _: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        let markers = |services: Vec<&Service>| {
            let markers: Vec<Value> = services.into_iter().map(Service::marker).collect();
            json!({"result": markers})
        };
        match name {
            "getAllTypes" => {
                self.assigned(call).await?;
                Ok(markers(of_users().map(|(service, _)| service).collect()).into())
            }
            "getCreatableTypes" => {
                let assigned = self.assigned(call).await?;
                let missing = |service: &&Service| !assigned.iter().any(|(own, _)| own.id == service.id);
                Ok(markers(of_users().map(|(service, _)| service).filter(missing).collect()).into())
            }
            "nextdescendents" => {
                let own = self.assigned(call).await?.into_iter();
                let own: Vec<Value> =
                    own.map(|(service, item)| Item { id: service.id.into(), revision: None, ..item }.whole()).collect();
                Ok(json!({"result": own}).into())
            }
            "unassignServices" => {
                self.unassign(call, content).await?;
                Ok(json!({}).into())
            }
            _ => Err(Error::unsupported_action(name)),
        }
    }
}

impl UserService {
    fn schema(&self) -> Result<&'static Schema, Error> {
        self.service.realm.as_ref().ok_or_else(not_found)
    }

    /// Returns the values that apply in the realm.
    fn defaults(&self, call: &Call<'_>, schema: &Schema) -> Object {
        let realm = effective(call.app, call.realm, self.service.id);
        let mut all = Object::new();
        for section in schema.sections {
            let named = section.attributes.iter().filter_map(|attribute| {
                Some((attribute.name.to_owned(), realm.value(section.name, attribute.name)?.clone()))
            });
            match section.name {
                "" => all.extend(named),
                name => drop(all.insert(name.into(), Value::Object(named.collect()))),
            }
        }
        all
    }
}

impl Resource for UserService {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Users
    }

    fn actions(&self) -> &'static [Action] {
        action::OF_TYPE
    }

    fn describe(&self) -> Description {
        let schema = self.service.realm.as_ref().map_or_else(|| json!({"type": "object"}), Schema::json_schema);
        Description::of(self.shape())
            .titled(self.service.name, "What a service says about one user")
            .written(schema)
            .can([Operation::Create, Operation::Read, Operation::Update, Operation::Delete])
    }

    fn permit(&self, call: &Call<'_>, _: Option<&str>, verb: &Verb) -> Result<(), Error> {
        permit(call, &self.user, verb)
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        let schema = self.schema()?;
        let defaults = self.defaults(call, schema);
        let (said, revision) = change(call, &self.user, |stored| {
            if of_body(self.service, schema, &stored.body).is_some() {
                return Err(create.taken(call, "Unable to save config: Service already exists"));
            }
            let said = schema.read(create.content, LeftOut::Keep(&defaults))?.stored;
            into_body(self.service, schema, &mut stored.body, Some(said.clone()));
            Ok(said)
        })
        .await?;
        Ok(to_response(self.service, schema, Some(revision), &said))
    }

    async fn read(&self, call: &Call<'_>, _: &str) -> Result<Item, Error> {
        let schema = self.schema()?;
        let Stored { body, revision, .. } = find(call, &self.user).await.ok_or_else(not_found)?;
        let said = of_body(self.service, schema, &body).ok_or_else(Error::not_found)?;
        Ok(to_response(self.service, schema, Some(revision), &said))
    }

    async fn update(&self, call: &Call<'_>, _: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        let schema = self.schema()?;
        let (said, revision) = change(call, &self.user, |stored| {
            let former = of_body(self.service, schema, &stored.body).ok_or_else(Error::not_found)?;
            unchanged(when, self.service.id, stored.revision)?;
            let said = schema.read(content, LeftOut::Keep(&former))?.stored;
            into_body(self.service, schema, &mut stored.body, Some(said.clone()));
            Ok(said)
        })
        .await?;
        Ok(to_response(self.service, schema, Some(revision), &said))
    }

    async fn delete(&self, call: &Call<'_>, _: &str, when: &Match) -> Result<Item, Error> {
        let schema = self.schema()?;
        let ((said, revision), _) = change(call, &self.user, |stored| {
            let said = of_body(self.service, schema, &stored.body).ok_or_else(Error::not_found)?;
            unchanged(when, self.service.id, stored.revision)?;
            into_body(self.service, schema, &mut stored.body, None);
            Ok((said, stored.revision))
        })
        .await?;
        Ok(to_response(self.service, schema, Some(revision), &said))
    }

    async fn action(&self, call: &Call<'_>, _: Option<&str>, name: &str, _: &Object) -> Result<Returned, Error> {
        let key = call.addressed_user(&self.user);
        call.app.views().entry(&key).ok_or_else(not_found)?;
        let schema = self.schema()?;
        match name {
            "template" => Ok(Value::Object(schema.service(&self.defaults(call, schema))).into()),
            "schema" => Ok(schema.json_schema().into()),
            "getType" => Ok(self.service.marker().into()),
            _ => Err(Error::unsupported_action(name)),
        }
    }
}

//! `apis/{name}/holds` and `realm-config/agents/OAuth2Client/{client}/holds`: what owners cannot undo (ADR 73).
//!
//! | request                | who                       | effect                                  |
//! |------------------------|---------------------------|-----------------------------------------|
//! | GET                    | owners and administrators | none                                    |
//! | POST `_action=hold`    | administrators            | holds `settings` at their values        |
//! | POST `_action=release` | administrators            | leaves `settings` to the owners         |

pub(crate) mod deleted;

use crate::apis::removals::{
    self,
    selected_routes::{self, SelectedRoutes},
};
use deleted::DELETED;
use quorate_app::{
    app::{Purpose, WriteError, put},
    state::{
        consensus::Unavailable,
        holds::{self, HELD, Holds, REPLACED_KEYS, REPLACED_SECRETS, REPLACED_VERIFIERS, Removal, Setting},
        inheritance,
        privileges::{Endpoint, Right},
        restrictions::RestrictionSummary,
        views::Entry,
    },
};
use quorate_crest::{
    Action, Call, Description, Error, Item, Match, Object, Operation, Resource, Returned, Shape, Verb, named_schema,
};
use quorate_policy::error::excerpt;
use quorate_raft::{FormatLevel, Precondition, Rejection};
use quorate_rest::{
    authorization::object,
    deletions::UnfinishedDeletions,
    ownership::{Manager, Ownable},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::{collections::BTreeMap, sync::Arc};

/// The name by which all removals of an object are released.
const ALL_REMOVALS: &str = "removed";

/// The holds of one API or client.
pub struct HoldsOf {
    /// Kind of the object.
    pub kind: Ownable,
    /// Its name.
    pub name: String,
}

#[derive(Clone, Copy, PartialEq)]
enum Change {
    Hold,
    Release,
}

/// Content of both actions.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "HoldSelection")]
struct Selection {
    /// Names of the settings.
    #[schemars(length(min = 1))]
    settings: Vec<String>,
}

/// Settings that owners cannot loosen.
#[derive(Default, Serialize, JsonSchema)]
#[schemars(rename = "Holds")]
struct Held {
    /// The limit of each setting, by its name.
    held: BTreeMap<String, Value>,
    /// The restrictions in force that apply to the object. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    restrictions: Vec<RestrictionSummary>,
}

/// Returns `body` with the values that the stored object inherits.
fn with_inherited(call: &Call<'_>, stored: &Entry, body: &Value) -> Value {
    let group = inheritance::group(call.app.views(), stored);

    inheritance::merged(body, group.as_deref().map(Entry::json)).into_owned()
}

fn release_removals(holds: &mut Holds, name: &str) -> Result<(), Error> {
    let is_all = name == ALL_REMOVALS;
    if holds.removals().release(|removal| is_all || removal.name() == name) || is_all {
        return Ok(());
    }

    let name = excerpt(name);
    Err(Error::bad_request(format!(
        "Invalid settings: `{name}` is not held; use a listed name, or `{ALL_REMOVALS}` for all."
    )))
}

impl HoldsOf {
    fn body(&self, call: &Call<'_>, stored: &Entry) -> Value {
        match self.kind {
            Ownable::Api => removals::without_obsolete(call, stored),
            Ownable::Client => stored.glance(Value::clone),
        }
    }

    fn stored(&self, call: &Call<'_>) -> Result<Arc<Entry>, Error> {
        let deletions = UnfinishedDeletions::of(call.app.views());
        let entry = call.app.views().entry(&self.kind.key(call.realm, &self.name)).ok_or_else(Error::not_found)?;

        Ok(deletions.apply(&entry))
    }

    fn shown(&self, call: &Call<'_>, stored: &Entry, body: &Value) -> Object {
        let level = call.app.format_level();
        let mut held = holds::listed(self.kind.holdable(), &with_inherited(call, stored, body), level);
        if level < FormatLevel::L6 {
            held.clear();
        }

        object(json!(Held { held, restrictions: self.restrictions(call) }))
    }

    fn restrictions(&self, call: &Call<'_>) -> Vec<RestrictionSummary> {
        let views = call.app.views();

        match self.kind {
            Ownable::Api => {
                let declared = views.apis.named(call.realm, &self.name);
                declared.map(|declared| views.restrictions_of_api(call.realm, &declared.api)).unwrap_or_default()
            }
            Ownable::Client => views.restrictions_of_client(call.realm, &self.name),
        }
    }

    fn setting(&self, name: &str) -> Result<&'static Setting, Error> {
        let all = self.kind.holdable();

        all.iter().find(|setting| setting.name == name).ok_or_else(|| {
            let names: Vec<&str> = all.iter().map(|setting| setting.name).collect();
            Error::bad_request(format!(
                "Invalid settings: `{}` cannot be held; use {}.",
                excerpt(name),
                names.join(", ")
            ))
        })
    }

    /// Returns the object's next document.
    fn changed(&self, call: &Call<'_>, stored: &Entry, change: Change, names: &[String]) -> Result<Value, Error> {
        let body = self.body(call, stored);
        let whole = with_inherited(call, stored, &body);
        let Value::Object(mut body) = body else { return Err(Error::not_found()) };
        let mut holds = Holds::of(self.kind.holdable(), &whole, call.app.format_level());

        for name in names {
            if let Some(routes) = SelectedRoutes::named(name).filter(|_| self.kind == Ownable::Api) {
                match change {
                    Change::Hold => routes.hold(stored, &mut holds)?,
                    Change::Release => selected_routes::release(&mut holds),
                }
            } else if change == Change::Release && name == REPLACED_SECRETS {
                body.remove(REPLACED_VERIFIERS);
                body.remove(REPLACED_KEYS);
            } else if change == Change::Release && (name == ALL_REMOVALS || Removal::is_name(name)) {
                release_removals(&mut holds, name)?;
            } else if change == Change::Release {
                holds.release(self.setting(name)?);
            } else if !holds.hold(self.setting(name)?, &whole) {
                let message = format!("{name} has its loosest value. Write a stricter one, which is then held.");
                return Err(Error::new(409, message));
            }
        }

        if change == Change::Hold {
            holds.later_addresses().clear();
        }

        Manager::of(call, self.kind, Right::Modify).warn_of_unused_key_method(&holds, &whole);

        // A client without owners can have replaced secrets. Their release must not begin other holds.
        if names != [REPLACED_SECRETS] {
            body.insert(HELD.to_owned(), holds.to_json());
        }
        Ok(Value::Object(body))
    }

    async fn write(&self, call: &Call<'_>, change: Change, names: &[String]) -> Result<Object, Error> {
        if call.app.format_level() < FormatLevel::L6 {
            return Err(Unavailable::FormatLevel.into());
        }

        if change == Change::Release && names == [DELETED] {
            let write = deleted::release(call, self.kind, &self.name).ok_or_else(Error::not_found)?;
            call.write_all(vec![write]).await?;
            return Ok(object(json!(Held::default())));
        }

        let key = self.kind.key(call.realm, &self.name);

        let attempt = async || -> Result<Object, Error> {
            let stored = self.stored(call)?;
            let body = self.changed(call, &stored, change, names)?;
            let when = Precondition::Revision(stored.document.revision);
            let write = put(key.clone(), when, &body, stored.document.references.clone(), false);

            // A team that has used up its memory must not prevent a hold.
            match call.write_for(Purpose::EndAccess, vec![write]).await {
                Ok(_) => Ok(self.shown(call, &stored, &body)),
                // A document that it refers to was deleted after the read.
                Err(WriteError::Rejected(Rejection::Dangling(_))) => Err(Error::stale(&key.id)),
                Err(error) => Err(error.into()),
            }
        };
        call.app.retries(&key).run(attempt).await
    }
}

impl Resource for HoldsOf {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn endpoint(&self) -> Endpoint {
        self.kind.endpoint()
    }

    fn permit(&self, call: &Call<'_>, _: Option<&str>, verb: &Verb) -> Result<(), Error> {
        match verb {
            Verb::Read(_) => Manager::permit(call, self.kind, Some(&self.name), verb),
            _ => call.permits(self.kind.endpoint(), &Verb::Update(Object::new(), Match::Any)),
        }
    }

    fn actions(&self) -> &'static [Action] {
        const {
            &[
                Action::new("hold", Right::Modify, "Holds settings at their values")
                    .takes(named_schema::of::<Selection>)
                    .answers(named_schema::of::<Held>),
                Action::new("release", Right::Modify, "Leaves settings to the owners")
                    .takes(named_schema::of::<Selection>)
                    .answers(named_schema::of::<Held>),
            ]
        }
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Singleton)
            .titled("Holds", "Settings that owners cannot loosen")
            .can([Operation::Read])
            .shown(named_schema::of::<Held>())
            .error(409)
    }

    async fn read(&self, call: &Call<'_>, _: &str) -> Result<Item, Error> {
        if deleted::release(call, self.kind, &self.name).is_some() {
            let held = BTreeMap::from([(DELETED.to_owned(), true.into())]);
            return Ok(Item::new(self.name.as_str(), None, object(json!(Held { held, ..Held::default() }))));
        }

        let stored = self.stored(call)?;
        Ok(Item::new(self.name.as_str(), None, self.shown(call, &stored, &self.body(call, &stored))))
    }

    async fn action(&self, call: &Call<'_>, _: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        let change = match name {
            "hold" => Change::Hold,
            "release" => Change::Release,
            _ => return Err(Error::unsupported_action(name)),
        };

        let selection = Selection::deserialize(content).ok().filter(|selection| !selection.settings.is_empty());
        let selection = selection.ok_or_else(|| Error::bad_request("Send settings, as a list of their names."))?;

        Ok(Value::Object(self.write(call, change, &selection.settings).await?).into())
    }
}

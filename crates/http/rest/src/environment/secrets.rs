//! Secrets and their versions. A request can set a value; no response contains one.

use super::{about, changed, check_members, date, described, set_description, text, value};
use quorate_app::{app::WriteError, clock, state::privileges::Right};
use quorate_authn::settings::AuthenticationSettings;
use quorate_crest::{
    Action, Call, Create, Description, Error, Item, Listing, Match, Object, Operation, Query, Resource, Returned,
    Shape, Totals, Version, describe::Ids, pointer::Names, unchanged,
};
use quorate_raft::{LogPosition, Precondition, RealmPath, Rejection};
use quorate_scripts::variables::{
    self, Secret, Stored,
    secret::{self, Encoding},
};
use serde_json::{Value, json};
use zeroize::Zeroizing;

/// The resource `secrets`.
pub struct Secrets;

/// The resource `versions` of a secret.
pub struct Versions {
    /// Name of the secret.
    pub secret: String,
}

const MEMBERS: [&str; 10] = [
    "activeVersion",
    "description",
    "encoding",
    "lastChangeDate",
    "lastChangedBy",
    "loaded",
    "loadedVersion",
    "shared",
    "useInPlaceholders",
    "valueBase64",
];

fn absent() -> Error {
    Error::new(404, "The secret does not exist or does not have a version")
}

fn item(name: &str, revision: LogPosition, secret: &Secret) -> Item {
    let active = secret.active().map_or_else(String::new, |version| version.number.to_string());
    let mut content = described(&secret.about);
    content.insert("activeVersion".into(), active.as_str().into());
    content.insert("encoding".into(), secret.encoding.name().into());
    content.insert("loadedVersion".into(), active.into());
    content.insert("shared".into(), secret.is_shared.into());
    content.insert("useInPlaceholders".into(), secret.in_placeholders.into());
    Item::new(name, Some(revision), content)
}

fn find(call: &Call<'_>, name: &str) -> Result<(LogPosition, Secret), Error> {
    match variables::find(call.app, call.realm, name)? {
        Some((revision, stored)) => match &*stored {
            Stored::Secret(secret) => Ok((revision, secret.clone())),
            Stored::Variable(_) => Err(absent()),
        },
        None => Err(absent()),
    }
}

/// Reads the field `shared`.
fn shared(call: &Call<'_>, content: &Object) -> Result<Option<bool>, Error> {
    match content.get("shared") {
        None | Some(Value::Null) => Ok(None),
        Some(Value::Bool(true)) if *call.realm != RealmPath::root() => {
            Err(Error::bad_request("Only secrets of the top-level realm can be shared"))
        }
        Some(Value::Bool(flag)) => Ok(Some(*flag)),
        Some(_) => Err(Error::invalid_value("shared")),
    }
}

/// Reads the value of a request, which must have one.
fn required(content: &Object) -> Result<Zeroizing<String>, Error> {
    value(content)?.ok_or_else(|| Error::invalid_value("valueBase64"))
}

impl Resource for Secrets {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn versions(&self) -> &[Version] {
        &[Version(1, 0), Version(2, 0)]
    }

    fn actions(&self) -> &'static [Action] {
        const {
            &[
                Action::new("setShared", Right::Modify, "Sets whether other realms can read it")
                    .on_instance()
                    .answers_nothing(),
                Action::new("setDescription", Right::Modify, "Changes the description").on_instance().answers_nothing(),
            ]
        }
    }

    fn describe(&self) -> Description {
        let encodings = Encoding::ALL.map(Encoding::name);
        let schema = json!({"type": "object", "properties": {
            "valueBase64": {"type": "string"}, "encoding": {"type": "string", "enum": encodings},
            "useInPlaceholders": {"type": "boolean"},
            "shared": {"type": "boolean", "description": "Scripts of all realms can read this top-level secret."}, "description": {"type": "string"},
        }});
        Description::of(self.shape())
            .titled("Secrets", "Secrets that scripts read with `systemEnv`; a new value is a new version")
            .written(schema)
            .ids(Ids::Client)
            .can([Operation::Create, Operation::Read, Operation::Delete, Operation::Query])
            .queryable(MEMBERS)
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        let name = create.id.or_else(|| create.content.get("_id").and_then(Value::as_str)).unwrap_or_default();
        // Tools look for this message.
        let exists = || Error::bad_request("Failed to create secret, the secret already exists");
        match variables::find(call.app, call.realm, name)?.as_ref().map(|(_, stored)| &**stored) {
            None => {}
            Some(Stored::Secret(_)) => return Err(exists()),
            Some(Stored::Variable(_)) => return Err(Error::bad_request("There is a variable with this name")),
        }
        variables::check_new(call.app, call.realm, name)?;
        let content = create.content;
        check_members(content, &MEMBERS)?;
        let encoding = match text(content, "encoding")? {
            Some(name) => Encoding::named(name).ok_or_else(|| Error::invalid_value("encoding"))?,
            None => Encoding::default(),
        };
        let in_placeholders = match content.get("useInPlaceholders") {
            None | Some(Value::Null) => true,
            Some(Value::Bool(flag)) => *flag,
            Some(_) => return Err(Error::invalid_value("useInPlaceholders")),
        };
        let place = Stored::key(call.realm, name).untyped();
        let about = about(call, content, None)?;
        let mut secret =
            Secret::new((encoding, in_placeholders), about, &required(content)?, (call.app.keys(), &place))?;
        // In AM's hosted API, the environment is that of all realms.
        let by_default = || {
            !call.request.path().contains("/realm-config/")
                || AuthenticationSettings::of(call.app, call.realm).security.share_new_secrets
        };
        secret.is_shared = shared(call, content)?.unwrap_or_else(|| *call.realm == RealmPath::root() && by_default());
        let stored = Stored::Secret(secret.clone());
        match call.write(variables::write(call.realm, name, Precondition::Absent, &stored)).await {
            Ok(revision) => Ok(item(name, revision, &secret)),
            Err(WriteError::Rejected(Rejection::Exists(_))) => Err(exists()),
            Err(error) => Err(error.into()),
        }
    }

    async fn read(&self, call: &Call<'_>, name: &str) -> Result<Item, Error> {
        let (revision, secret) = find(call, name)?;
        Ok(item(name, revision, &secret))
    }

    async fn delete(&self, call: &Call<'_>, name: &str, when: &Match) -> Result<Item, Error> {
        let (revision, secret) = find(call, name)?;
        call.write(Stored::key(call.realm, name).delete(unchanged(when, name, revision)?)).await?;
        Ok(item(name, revision, &secret))
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let all = variables::all(call.app, call.realm)?;
        let items = all.iter().filter_map(|(name, revision, stored)| match &**stored {
            Stored::Secret(secret) => Some(item(name, *revision, secret)),
            Stored::Variable(_) => None,
        });
        query.answer(items, Names::Exact, Totals::Remaining)
    }

    async fn action(&self, call: &Call<'_>, id: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        match (id, name) {
            (Some(id), "setShared") => {
                let is_shared = shared(call, content)?.ok_or_else(|| Error::invalid_value("shared"))?;
                let written = changed(call, id, absent, |stored| {
                    let Stored::Secret(secret) = stored else { return Err(absent()) };
                    secret.is_shared = is_shared;
                    Ok(())
                });
                written.await.map(|()| Returned::Nothing)
            }
            (Some(id), "setDescription") => {
                set_description(call, id, content, absent, |stored| matches!(stored, Stored::Secret(_))).await?;
                Ok(Returned::Nothing)
            }
            _ => Err(Error::no_action(name)),
        }
    }
}

/// Formats a version.
fn version(secret: &Secret, version: &secret::Version) -> Item {
    let content = Object::from_iter([
        ("createDate".to_owned(), date(version.created)),
        ("loaded".to_owned(), secret.active().is_some_and(|active| active.number == version.number).into()),
        ("status".to_owned(), version.status.name().into()),
        ("version".to_owned(), version.number.to_string().into()),
    ]);
    Item::new(version.number.to_string(), None, content)
}

impl Versions {
    /// Changes the secret. `change` returns the number of a version, which the response shows; `None` if there is no
    /// such version.
    async fn changed(
        &self,
        call: &Call<'_>,
        change: impl Fn(&mut Secret) -> Result<Option<u64>, Error>,
    ) -> Result<Item, Error> {
        let by = call.signed_in()?.name();
        changed(call, &self.secret, absent, |stored| {
            let Stored::Secret(secret) = stored else {
                return Err(absent());
            };
            let number = change(secret)?;
            (secret.about.changed_by, secret.about.changed) = (by.to_owned(), clock::now().0);
            self.to_response(secret, number)
        })
        .await
    }

    fn to_response(&self, secret: &Secret, number: Option<u64>) -> Result<Item, Error> {
        let found = secret.versions().find(|version| Some(version.number) == number);
        found.map(|found| version(secret, found)).ok_or_else(absent)
    }
}

impl Resource for Versions {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn versions(&self) -> &[Version] {
        &[Version(1, 0), Version(2, 0)]
    }

    fn actions(&self) -> &'static [Action] {
        const { &[Action::new("changestatus", Right::Modify, "Enables or disables an older version").on_instance()] }
    }

    fn describe(&self) -> Description {
        Description::of(self.shape())
            .titled("Secret versions", "Values of a secret; scripts get the newest one")
            .written(json!({"type": "object", "properties": {"valueBase64": {"type": "string"}}}))
            .ids(Ids::Server)
            .can([Operation::Create, Operation::Read, Operation::Delete, Operation::Query])
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        if create.id.is_some() {
            return Err(Error::unsupported());
        }
        check_members(create.content, &["valueBase64"])?;
        let value = required(create.content)?;
        let place = Stored::key(call.realm, &self.secret).untyped();
        self.changed(call, |secret| Ok(Some(secret.add(&value, clock::now().0, (call.app.keys(), &place))?.number)))
            .await
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        self.to_response(&find(call, &self.secret)?.1, id.parse().ok())
    }

    /// Deletes the value. The version stays in the list.
    async fn delete(&self, call: &Call<'_>, id: &str, _: &Match) -> Result<Item, Error> {
        let number = id.parse().map_err(|_| absent())?;
        self.changed(call, |secret| Ok(secret.destroy(number)?.map(|version| version.number))).await
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let (_, secret) = find(call, &self.secret)?;
        query.answer(secret.versions().map(|one| version(&secret, one)), Names::Exact, Totals::Remaining)
    }

    async fn action(&self, call: &Call<'_>, id: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        let (Some(id), "changestatus") = (id, name) else {
            return Err(Error::no_action(name));
        };
        check_members(content, &["status"])?;
        let enabled = match text(content, "status")? {
            Some("ENABLED") => true,
            Some("DISABLED") => false,
            _ => return Err(Error::invalid_value("status")),
        };
        let number = id.parse().map_err(|_| absent())?;
        let item =
            self.changed(call, |secret| Ok(secret.set_status(number, enabled)?.map(|version| version.number))).await?;
        Ok(item.whole().into())
    }
}

//! `quorate create`

use super::{
    collection::{Collection, Result, object_name},
    fields::{self, GROUPS},
    resource::Resource,
};
use crate::{
    admin::{self, Access, Expected},
    in_realm::InRealm,
    output::{self, Output},
    transfer::{
        Item, Shape, Subtype,
        declarations::{self, InvalidField, all_errors},
        input, realm_named, realm_path,
    },
};
use base64::{
    Engine,
    engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD},
};
use clap::Args;
use quorate_base::{exit::Exit, host, text::percent};
use quorate_crest::{
    Object,
    files::{RECOMMENDED, RECOMMENDED_SETTINGS},
};
use quorate_files::{
    ObjectKind, Version, apis,
    clients::{self, defaults::TypeDefaults, table::TYPE},
};
use quorate_policy::api::{WORKLOADS, boolean_in_file};
use quorate_tokens::settings::config::values::DeclaredType;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

/// `quorate create`
#[derive(Clone, Debug, Args)]
pub struct Create {
    /// Kind of object; `quorate get` lists the kinds
    #[arg(value_name = "KIND", value_parser = Resource::named)]
    resource: &'static Resource,
    /// Name of the new object; for a realm, its path
    #[arg(value_name = "NAME", value_parser = object_name)]
    name: String,
    /// Fields, as in an API file or else in REST; a value that begins with a bracket, brace or quote is YAML
    #[arg(value_name = "FIELD=VALUE")]
    fields: Vec<String>,
    /// File with the fields in YAML or JSON, - for standard input
    #[arg(short, long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// File with the new object's secret or password, - for standard input [default: a client gets a generated one]
    #[arg(long, value_name = "FILE")]
    secret_file: Option<PathBuf>,
    /// Type of the client (service, web, app or device), agent, node, module or identity provider
    #[arg(long = "type", value_name = "TYPE", value_parser = object_name)]
    subtype: Option<String>,
    #[command(flatten)]
    options: InRealm,
}

impl Create {
    /// Runs the command.
    pub fn run(&self) -> Exit {
        output::finish(self.create(), self.options.json)
    }

    fn create(&self) -> Result<Output> {
        input::check_single([&self.file, &self.secret_file, &self.options.admin.password_file].into_iter().flatten())?;

        let mut fields = fields::read(self.resource, self.file.as_deref(), &self.fields)?;
        if let Some(declared) = self.subtype.as_deref().filter(|_| self.is_client()) {
            fields.insert(TYPE.to_owned(), declared.into());
        }

        let generated = self.add_secret(&mut fields)?;
        let groups = self.take_groups(&mut fields)?;
        let body = self.body(fields)?;

        let mut collection = Collection::open(self.resource, &self.options, Access::Write)?;
        let described = collection.describe(&self.name);
        check_groups(&mut collection, &groups)?;

        let mut created = self.write(&mut collection, &body).map_err(|error| format!("{described}: {error}"))?;
        if !groups.is_empty() {
            let path = format!("{}/groups?_action=editMemberships", collection.path_of(&self.name, None));
            let joined = collection.send("POST", &path, Some(&json!({"add": groups})));
            joined.map_err(|error| format!("{described} was created, but not added to its groups: {error}"))?;
        }

        let mut text = format!("Created {described}.");
        for setting in created.get(RECOMMENDED_SETTINGS).and_then(Value::as_array).into_iter().flatten() {
            text += &format!("\n  {}", output::cell(setting));
        }
        if let Some(secret) = generated {
            text += &format!("\nIts secret is shown only once: {secret}");
            created.insert("secret".to_owned(), secret.into());
        }
        Ok(Output::new(created.into(), text))
    }

    fn is_client(&self) -> bool {
        self.resource.kind().is_ok_and(|kind| kind.is(ObjectKind::Client))
    }

    /// Adds the secret from `--secret-file`. Returns a generated one, if a client has no other way to authenticate.
    fn add_secret(&self, fields: &mut Object) -> Result<Option<String>> {
        let Some(path) = &self.secret_file else {
            if !self.is_client() || !needs_secret(fields) {
                return Ok(None);
            }

            let secret = URL_SAFE_NO_PAD.encode(host::random::<32>());
            fields.insert("secret".to_owned(), secret.as_str().into());
            return Ok(Some(secret));
        };

        let plural = self.resource.plural;
        let field = self.resource.secret.ok_or_else(|| format!("{plural} have no secret: leave out --secret-file"))?;

        let secret = match self.resource.member {
            "secret" => encoded_content(path)?,
            _ => admin::new_secret(path)?.expose().to_owned(),
        };

        fields.insert(field.to_owned(), secret.into());
        Ok(None)
    }

    fn take_groups(&self, fields: &mut Object) -> Result<Vec<String>> {
        let listed = (self.resource.member == "user").then(|| fields.remove(GROUPS)).flatten();
        let names = listed.map(serde_json::from_value).transpose().map_err(|_| "groups: must be a list of names")?;

        Ok(names.unwrap_or_default())
    }

    /// Returns the body of the request.
    fn body(&self, mut fields: Object) -> Result<Value> {
        let kind = self.resource.kind()?;

        match kind.member {
            _ if kind.is(ObjectKind::Api) => fields = apis::defaults().into_iter().chain(fields).collect(),
            "user" if !fields.keys().any(|name| name.eq_ignore_ascii_case("userPassword")) => {
                fields.insert("userpassword".to_owned(), Value::Null);
            }
            "realm" => {
                let path = realm_named(&self.name);
                let (parent, name) = path.rsplit_once('/').unwrap_or_default();

                fields.insert("name".to_owned(), name.into());
                fields.insert("parentPath".to_owned(), realm_named(parent).into());
                fields.entry("active").or_insert(true.into());
                fields.entry("aliases").or_insert(json!([]));
            }
            _ if kind.id == "name" || self.resource.has_generated_id => {
                fields.insert("name".to_owned(), self.name.as_str().into());
            }
            _ => {}
        }

        let item = |body| Item::new(kind, "/".to_owned(), None, self.name.clone(), body).with_unfilled();
        let body = all_errors::check(&fields, |body| normalized(item(body)));
        Ok(body.map_err(|errors| all_errors::joined(&errors))?.into())
    }

    /// Creates the object. An existing one is never changed.
    fn write(&self, collection: &mut Collection, body: &Value) -> Result<Object> {
        let kind = collection.kind;
        let subtype = self.subtype.as_deref().or(body["_type"]["_id"].as_str());
        if kind.subtype == Subtype::OfBody && subtype.is_none() {
            return Err("its type is required: add --type".into());
        }

        let own = collection.path_of(&self.name, subtype);
        let (method, path, expected) = match kind.shape {
            Shape::Singleton => {
                return Err(
                    "every realm has these settings: change them in the console, or with `quorate import`".into()
                );
            }
            Shape::Service => ("POST", format!("{own}?_action=create"), Expected::Any),
            Shape::Collection if !self.resource.has_generated_id => ("PUT", own, Expected::Absent),
            Shape::Collection => ("POST", format!("{}?_action=create", collection.path(None)), Expected::Any),
            Shape::Realm => {
                ("POST", format!("{}?_action=create&{RECOMMENDED}=true", collection.path(None)), Expected::Any)
            }
        };

        let reply = collection.request(method, &path, Some(body), &expected)?;
        match reply.status {
            412 => Err("it already exists: choose another name, or delete it first".into()),
            _ if reply.is_ok() => Ok(reply.json.as_object().cloned().unwrap_or_default()),
            _ => match &reply.json["detail"]["validAttributes"] {
                Value::Null => Err(reply.message().into()),
                valid => Err(format!("{} Use these fields: {}", reply.message(), output::cell(valid)).into()),
            },
        }
    }
}

/// Returns all lines of a file in Base64, as the value of a secret for scripts.
fn encoded_content(path: &Path) -> Result<String> {
    let content = admin::from_file(path).map_err(|error| format!("{}: {error}", path.display()))?;

    if content.expose().is_empty() {
        return Err("the secret is empty: write it into the file".into());
    }
    Ok(STANDARD.encode(content.expose()))
}

/// Validates the fields of an object as those of a file are, and returns them in the form of its REST resource.
fn normalized(mut item: Item) -> std::result::Result<Object, InvalidField> {
    match item.kind.declared_as {
        // `{realm}/clients` takes the fields themselves.
        Some(ObjectKind::Client) => clients::attributes(&item.id, &item.body, None).map(|_| item.body),
        Some(kind @ ObjectKind::Group) => {
            quorate_files::section(kind).read(&item.id, item.body, Version::Unversioned).map(|group| group.body)
        }
        _ => declarations::normalize(&mut item).map(|()| item.body),
    }
}

/// Whether a client with these fields is confidential, and has no other way to authenticate.
fn needs_secret(fields: &Object) -> bool {
    let declared = fields.get(TYPE).and_then(Value::as_str).and_then(DeclaredType::from_name);
    let is_public = declared.is_some_and(|declared| TypeDefaults::of(declared).public)
        || fields.get("public").and_then(boolean_in_file) == Some(true);

    let has_entries = |name: &str| fields.get(name).is_some_and(|list| !list.is_null() && *list != json!([]));
    let states_secret = fields.contains_key("secret") || fields.contains_key("secrets");

    !(is_public || states_secret || has_entries(WORKLOADS) || has_entries("keys"))
}

/// Checks that the groups of a new user exist, before the user is created.
fn check_groups(collection: &mut Collection, groups: &[String]) -> Result<()> {
    for group in groups {
        let path = format!("{}/groups/{}?_fields=_id", realm_path(&collection.realm), percent::encode(group));

        if collection.request("GET", &path, None, &Expected::Any)?.is_not_found() {
            let realm = &collection.realm;
            return Err(format!("groups: realm {realm} has no group {group}: run `quorate create group` first").into());
        }
    }
    Ok(())
}

//! `{realm}/realm-config/files`: the defaults of new objects, and the text of a file. AM has no such resource.
//!
//! With it, the console needs no rules of its own. It reads nothing that is stored, so it needs no privilege.

use crate::{authorization::object, realms::recommended};
use quorate_app::state::privileges::Right;
use quorate_crest::{
    Action, Call, Description, Error, Item, Object, Operation, Resource, Returned, Shape, Verb, named_schema,
};
use quorate_files::{Declaration, apis, clients::defaults::TypeDefaults, yaml};
use quorate_tokens::settings::config::values::DeclaredType;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

pub struct Files;

/// An object to write as a file.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct FileRequest {
    /// The top-level key of the file, such as `apis`.
    section: String,
    /// The name of the object.
    name: String,
    /// The object as its resource has it; a client as `realm-config/agents` does.
    object: Object,
}

/// A file of version 2.
#[derive(Serialize, JsonSchema)]
struct FileText {
    /// Its YAML.
    text: String,
    /// The fields of the object in it, with literal values.
    fields: Object,
    /// The secrets and settings of the object that it lacks.
    missing: Vec<String>,
}

impl Resource for Files {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn permit(&self, call: &Call<'_>, _: Option<&str>, verb: &Verb) -> Result<(), Error> {
        match verb {
            Verb::Read(_) | Verb::Action(..) => call.signed_in().map(drop),
            _ => call.permits(self.endpoint(), verb),
        }
    }

    fn actions(&self) -> &'static [Action] {
        const {
            &[Action::new("format", Right::Read, "Writes an object as a file")
                .takes(named_schema::of::<FileRequest>)
                .answers(named_schema::of::<FileText>)]
        }
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Singleton)
            .titled("Files", "The defaults of new APIs, realms and clients")
            .can([Operation::Read])
    }

    async fn read(&self, _: &Call<'_>, _: &str) -> Result<Item, Error> {
        let types = DeclaredType::NAMES.iter().filter_map(|name| DeclaredType::from_name(name));
        let types: Value = types.map(|declared| (declared.name(), json!(TypeDefaults::of(declared)))).collect();

        let content =
            json!({"apiDefaults": apis::defaults(), "realmDefaults": recommended::fields(), "clientTypes": types});
        Ok(Item::new("files", None, object(content)))
    }

    async fn action(&self, call: &Call<'_>, _: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        if name != "format" {
            return Err(Error::no_action(name));
        }

        let invalid = || Error::bad_request("Send a section such as apis, a name, and an object.");
        let request = FileRequest::deserialize(Value::Object(content.clone())).map_err(|_| invalid())?;
        let kind = quorate_files::kind_under(&request.section).ok_or_else(invalid)?;
        let section = quorate_files::section(kind);

        let declaration = yaml::declaration(section, &request.name, &request.object);
        let text = yaml::file(section, call.realm.as_str(), [(&*request.name, &declaration)]);

        let Declaration { fields, missing } = declaration;
        Ok(json!(FileText { text, fields, missing }).into())
    }
}

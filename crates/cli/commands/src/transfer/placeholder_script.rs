//! A script that is stored in place of code that cannot be imported. It throws an error, so its users grant nothing.

use super::{Item, Kind, scripts};
use quorate_crest::Object;
use quorate_scripts::{built_in, contexts};
use serde_json::Value;

/// Later imports recognize a placeholder by this source.
const SOURCE: &str = r#"throw new Error("This script could not be imported. Replace it with a JavaScript version.");"#;

const NOTE: &str = "it is a placeholder that fails each request that uses it";

/// What a placeholder keeps of the script that it replaces.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Placeholder {
    pub id: String,
    pub name: String,
    pub context: String,
    pub evaluator_version: Option<String>,
}

impl Placeholder {
    /// Returns the placeholder for an object; `None` unless it is a script of a type that runs here.
    pub fn of(item: &Item) -> Option<Self> {
        if item.kind.member != "script" {
            return None;
        }

        let text = |name: &str| item.body.get(name).and_then(Value::as_str);

        Self::of_built_in(&item.id).or_else(|| {
            Some(Self {
                id: item.id.clone(),
                // Names are unique in a realm.
                name: format!("{} ({})", text("name")?, item.id),
                context: contexts::find(text("context")?)?.id.to_owned(),
                evaluator_version: text("evaluatorVersion").map(str::to_owned),
            })
        })
    }

    /// Returns the placeholder for the built-in script with this id.
    pub fn of_built_in(id: &str) -> Option<Self> {
        let script = built_in::find(id)?.script();

        Some(Self { id: id.to_owned(), name: script.name, context: script.context, evaluator_version: None })
    }

    /// Returns the script to write to `realm`.
    pub fn into_item(self, realm: &str) -> Option<Item> {
        let mut body = Object::new();
        body.insert("name".into(), self.name.into());
        body.insert("context".into(), self.context.into());
        body.insert("language".into(), contexts::JAVASCRIPT.into());
        body.insert("script".into(), scripts::encoded(SOURCE));
        body.extend(self.evaluator_version.map(|version| ("evaluatorVersion".to_owned(), Value::String(version))));

        let mut item = Item::new(Kind::of_member("script")?, realm.to_owned(), None, self.id, body);
        item.notes.push(NOTE.to_owned());
        Some(item)
    }
}

/// Whether a script in the format of the REST API is a placeholder.
pub fn is_placeholder(script: &Object) -> bool {
    script.get("script").and_then(scripts::text).is_some_and(|source| source.trim() == SOURCE)
}

//! Converts an exported script to the format of the REST API, once its source has been read.

use super::{Item, SkippedObject, groovy, scripts, shipped_scripts};
use quorate_crest::Object;
use quorate_scripts::{built_in, contexts, model::NOBODY};
use serde_json::Value;

/// Reason for skipping a script that was not changed since it was shipped.
pub const SHIPPED: &str = "AM ships it, and nobody has changed it: this server keeps its own";

/// Whether a script's metadata say that a person has created or saved it.
pub fn is_edited(script: &Object) -> bool {
    let is_person = |by: &str| !by.is_empty() && by != NOBODY && !by.starts_with("id=dsameuser,");

    !is_default(script) || script.get("lastModifiedBy").and_then(Value::as_str).is_some_and(is_person)
}

fn is_default(script: &Object) -> bool {
    script.get("default") == Some(&Value::Bool(true))
}

/// Whether a script is written in Groovy.
pub fn is_groovy(script: &Object) -> bool {
    script.get("language").and_then(Value::as_str).is_some_and(|language| language.eq_ignore_ascii_case("groovy"))
}

/// Converts a script, and returns any other object as it is.
///
/// # Errors
/// The reason why the script is not imported.
pub fn converted(mut item: Item) -> Result<Item, SkippedObject> {
    if item.kind.member != "script" {
        return Ok(item);
    }

    match convert(&mut item) {
        Ok(()) => Ok(item),
        Err(why) => Err(SkippedObject {
            realm: item.realm,
            what: item.kind.name.to_owned(),
            id: item.id,
            why: why.to_owned(),
            broken: false,
        }),
    }
}

fn convert(item: &mut Item) -> Result<(), &'static str> {
    // A person may have saved the shipped code to undo an edit, which the import has to undo too.
    let is_unchanged = shipped_scripts::is_unchanged(&item.id, &item.body);
    if is_unchanged && !is_edited(&item.body) {
        return Err(SHIPPED);
    }

    if is_groovy(&item.body) {
        let source = match translated(&item.body) {
            Some(source) => source,
            None if is_unchanged => return Err(SHIPPED),
            None => {
                let original = shipped_scripts::original_of(&item.body);
                original.ok_or("Groovy is not run here; write it in JavaScript")?.script().source
            }
        };

        item.body.insert("script".into(), scripts::encoded(&source));
        item.body.insert("language".into(), contexts::JAVASCRIPT.into());
        item.notes.push("it was translated from Groovy".to_owned());
    }

    let context = item.body.get("context").and_then(Value::as_str);
    if context.is_some_and(|context| contexts::find(context).is_none()) {
        return Err("nothing here uses scripts of its type");
    }

    // AM ships two generations of some scripts under one name, and names are unique here.
    let name = item.body.get("name").and_then(Value::as_str).unwrap_or_default();
    if is_default(&item.body) && built_in::SCRIPTS.iter().any(|own| own.name == name && own.id != item.id) {
        let name = format!("{name} ({})", item.id);
        item.notes.push(format!("a shipped script has its name, so it is called {name}"));
        item.body.insert("name".into(), name.into());
    }

    item.body.retain(|name, _| !item.kind.ignored.contains(&name.as_str()));
    Ok(())
}

fn translated(script: &Object) -> Option<String> {
    if script.get("context")? != groovy::CONTEXT {
        return None;
    }

    groovy::translated(&scripts::text(script.get("script")?)?)
}

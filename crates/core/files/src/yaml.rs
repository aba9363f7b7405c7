//! Writes objects of the server as an API file whose apply changes nothing.

use crate::{
    placeholders,
    section::{Declaration, Section},
};
use quorate_crest::Object;
use quorate_policy::api::flow_style::{one_line, scalar};
use serde_json::Value;

/// Maximum length of a list or mapping that is written on the line of its key.
const MAX_INLINE: usize = 80;

/// Returns what a file states about an object below its name.
pub fn declaration(section: &dyn Section, name: &str, object: &Object) -> Declaration {
    let known = section.fields();
    let mut declaration = section.declaration(name, object);

    declaration.fields.retain(|field, _| field != "name" && known.contains(&field.as_str()));
    declaration
}

/// Returns the text of a file with these [declarations](declaration), each with its name.
pub fn file<'o>(
    section: &dyn Section,
    realm: &str,
    objects: impl IntoIterator<Item = (&'o str, &'o Declaration)>,
) -> String {
    let mut lines = vec!["version: 2".to_owned(), format!("realm: {}", scalar(realm))];
    lines.push(format!("{}:", section.outline().key));

    for (name, declaration) in objects {
        let mut fields = declaration.fields.clone();
        fields.values_mut().for_each(placeholders::escape);

        lines.push(format!("  {}:", scalar(&placeholders::escaped_name(name))));
        for name in section.fields() {
            lines.extend(fields.get(name).into_iter().flat_map(|value| field(name, value)));
        }
        if !declaration.missing.is_empty() {
            lines.push(format!("    # Not in this file: {}", declaration.missing.join(", ")));
        }
    }

    lines.iter().map(|line| escaped(line) + "\n").collect()
}

/// Returns the lines of a field.
fn field(name: &str, value: &Value) -> Vec<String> {
    let inline = one_line(value, scalar);
    let is_long = inline.len() > MAX_INLINE;

    let entries: Vec<String> = match value {
        Value::Array(elements) if is_long || elements.iter().any(Value::is_object) => {
            elements.iter().map(|entry| format!("      - {}", element(entry))).collect()
        }
        Value::Object(members) if is_long => {
            members.iter().map(|(key, member)| format!("      {}: {}", scalar(key), one_line(member, scalar))).collect()
        }
        _ => return vec![format!("    {name}: {inline}")],
    };

    [format!("    {name}:")].into_iter().chain(entries).collect()
}

/// Returns an element of a list. Claims that are no strings get a tag, because files must state their type.
fn element(value: &Value) -> String {
    let Some(claims) = value["claims"].as_object() else { return one_line(value, scalar) };

    let member = |(name, value): (&String, &Value)| {
        let tag = match value {
            Value::Bool(_) => "!!bool ",
            Value::Number(_) => "!!int ",
            _ => "",
        };
        format!("{}: {tag}{}", scalar(name), one_line(value, scalar))
    };

    let others = value.as_object().into_iter().flatten().filter(|(name, _)| *name != "claims");
    let mut members: Vec<String> = others.map(member).collect();
    members.push(format!("claims: {{{}}}", claims.iter().map(member).collect::<Vec<_>>().join(", ")));
    format!("{{{}}}", members.join(", "))
}

/// Escapes the characters that are not printed to a terminal. They occur only within double quotes.
fn escaped(line: &str) -> String {
    let escape = |character: char| {
        if character.is_control() { format!("\\u{:04X}", u32::from(character)) } else { character.to_string() }
    };

    line.chars().map(escape).collect()
}

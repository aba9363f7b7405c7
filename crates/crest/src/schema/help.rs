//! Help texts and effects of attributes, in JSON schemas.

use super::{Place, Schema};
use serde_json::{Value, json};

/// Help texts, one per line: the name of an attribute, a space, the text. A name means the same in every schema.
const TEXTS: &str = include_str!("help.txt");

impl Schema {
    /// Returns the JSON schema with help texts. Attributes without effect have the reason in `noEffect`: the one from
    /// their declaration, else the one that `without_effect` returns.
    pub fn explained(&self, without_effect: impl Fn(Place) -> Option<&'static str>) -> Value {
        let mut schema = self.json_schema();
        for section in self.sections {
            for attribute in section.attributes {
                let pointer = match section.name {
                    "" => format!("/properties/{}", attribute.name),
                    name => format!("/properties/{name}/properties/{}", attribute.name),
                };
                let Some(shown) = schema.pointer_mut(&pointer) else { continue };
                let listed = || TEXTS.lines().find_map(|line| line.strip_prefix(attribute.name)?.strip_prefix(' '));
                if let Some(text) = Some(attribute.help).filter(|help| !help.is_empty()).or_else(listed) {
                    shown["description"] = json!(text);
                }
                if let Some(reason) =
                    attribute.never_effective().or_else(|| without_effect((section.name, attribute.name)))
                {
                    shown["noEffect"] = json!(reason);
                }
            }
        }
        schema
    }
}

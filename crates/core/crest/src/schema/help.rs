//! Help texts and effects of attributes, in JSON schemas.

use super::{AttributePath, Default, Schema};
use serde_json::{Value, json};

impl Schema {
    /// Returns the JSON schema with help texts. Attributes without effect have the reason in `noEffect`: the one from
    /// their declaration, else the one that `without_effect` returns. Those that inherit from the provider while
    /// they are `null` have `inherits`.
    pub fn explained(&self, without_effect: impl Fn(AttributePath) -> Option<&'static str>) -> Value {
        let mut schema = self.json_schema();
        for section in self.sections {
            for attribute in section.attributes {
                let pointer = match section.name {
                    "" => format!("/properties/{}", attribute.name),
                    name => format!("/properties/{name}/properties/{}", attribute.name),
                };
                let Some(shown) = schema.pointer_mut(&pointer) else { continue };
                shown["description"] = json!(attribute.help);
                if matches!(attribute.default, Default::Inherited) {
                    shown["inherits"] = json!(true);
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

    /// Returns the declared reason why `value` has no effect in an attribute; `None` if it has one.
    pub fn ineffective(&self, (section, name): AttributePath, value: &Value) -> Option<&'static str> {
        let mut attributes = self.sections.iter().filter(|own| own.name == section).flat_map(|own| own.attributes);
        attributes.find(|attribute| attribute.name == name)?.ineffective(value)
    }
}

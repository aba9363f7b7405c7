//! Schemas of configuration: attributes with their types, labels and defaults, grouped in sections. A schema reads what
//! clients send, and formats stored values the way clients expect.
//!
//! | behaviour                                                         | code                |
//! |-------------------------------------------------------------------|---------------------|
//! | single GET and PUT: `{"inherited": …, "value": …}`                | [`Schema::wrapped`] |
//! | queries: plain values, unset ones `null`                          | [`Schema::plain`]   |
//! | services: plain values, unset ones omitted                        | [`Schema::service`] |
//! | writes accept both forms, strings for numbers, booleans, `[null]` | [`Schema::read`]    |
//! | unknown attributes: 400; `_id`, `*-encrypted`: ignored            | [`Schema::read`]    |

mod attribute;
mod help;
mod read;
pub mod reference;

pub use quorate_app::state::settings::{Attribute, AttributePath, Default, EMPTY, Form, Section, any};
pub use read::{InheritingContent, LeftOut, Read};

use quorate_app::state::settings::levels;
use quorate_app::state::views::Object;
use serde_json::{Value, json};

/// All attributes of a type.
#[derive(Clone, Copy, Debug)]
pub struct Schema {
    /// Sections, in the console's order.
    pub sections: &'static [Section],
    /// Sections that are stored unchanged. Newer releases of AM know them; nothing here reads them.
    pub opaque: &'static [&'static str],
}

impl Schema {
    pub fn wrapped(&self, stored: &Object) -> Object {
        self.wrapped_heir(stored, |_| false)
    }

    /// Like [`wrapped`](Self::wrapped), for `stored` into which inherited values are already merged. `inherits` says
    /// which attributes are inherited.
    pub fn wrapped_heir(&self, stored: &Object, inherits: impl Fn((&str, &str)) -> bool) -> Object {
        self.show(stored, |section, attribute, value| match (value, section.bare || attribute.is_bare()) {
            (Value::Null, true) if section.bare => Some(Value::Null),
            (Value::Null, true) => None,
            (value, true) => Some(value),
            (Value::Null, false) => Some(json!({"inherited": inherits((section.name, attribute.name))})),
            (value, false) => Some(json!({"inherited": inherits((section.name, attribute.name)), "value": value})),
        })
    }

    pub fn plain(&self, stored: &Object) -> Object {
        self.show(stored, |_, _, value| Some(value))
    }

    pub fn service(&self, stored: &Object) -> Object {
        self.show(stored, |_, _, value| Some(value).filter(|value| !value.is_null()))
    }

    /// Returns the attributes that `content` names and whose stored values differ from the defaults.
    pub fn chosen(&self, content: &Object, stored: &Object) -> Vec<(AttributePath, Value)> {
        let of = |section: &'static Section| {
            section.attributes.iter().filter_map(move |attribute| {
                let place = (section.name, attribute.name);
                Self::given(content, place)?;
                let value = attribute.shown(section.of(stored))?;
                (Some(&value) != attribute.shown(None).as_ref()).then_some((place, value))
            })
        };
        self.sections.iter().flat_map(of).collect()
    }

    /// Returns the defaults as plain values.
    pub fn template(&self) -> Object {
        self.plain(&Object::new())
    }

    /// Returns one member of [`plain`](Self::plain) without computing the others.
    pub fn plain_member(&self, stored: &Object, member: &str) -> Option<Value> {
        if let Some(opaque) = stored.get(member).filter(|_| self.opaque.contains(&member)) {
            return Some(opaque.clone());
        }
        if let Some(section) = self.sections.iter().find(|section| !section.name.is_empty() && section.name == member) {
            return Some(Value::Object(self.values(section, stored, |_, _, value| Some(value))));
        }
        self.sections.iter().filter(|section| section.name.is_empty()).find_map(|section| {
            match section.attributes.iter().find(|attribute| attribute.name == member) {
                Some(attribute) => attribute.shown(section.of(stored)),
                None if section.is_open() && !self.is_listed(section, member) => stored.get(member).cloned(),
                None => None,
            }
        })
    }

    fn show(&self, stored: &Object, shape: impl Fn(&Section, &Attribute, Value) -> Option<Value>) -> Object {
        let mut shown = Object::new();
        for section in self.sections {
            let values = self.values(section, stored, &shape);
            if section.name.is_empty() {
                shown.extend(values);
            } else {
                shown.insert(section.name.into(), Value::Object(values));
            }
        }
        for name in self.opaque {
            if let Some(value) = stored.get(*name) {
                shown.insert((*name).into(), value.clone());
            }
        }
        shown
    }

    /// Returns the visible values of a section.
    fn values(
        &self,
        section: &Section,
        stored: &Object,
        shape: impl Fn(&Section, &Attribute, Value) -> Option<Value>,
    ) -> Object {
        let own = section.of(stored);
        let mut values = Object::new();
        for attribute in section.attributes {
            if let Form::Others = attribute.form {
                let others = own.into_iter().flatten().filter(|(name, _)| !self.is_listed(section, name));
                values.extend(
                    others.filter_map(|(name, value)| Some((name.clone(), shape(section, attribute, value.clone())?))),
                );
            } else if levels::is_too_new(attribute.name) && attribute.shown(own) == attribute.shown(None) {
                continue;
            } else if let Some(value) = attribute.shown(own).and_then(|value| shape(section, attribute, value)) {
                values.insert(attribute.name.into(), value);
            }
        }
        values
    }

    /// Whether `name` is a listed attribute of `section`, a reserved name (`_…`) or the name of another section.
    fn is_listed(&self, section: &Section, name: &str) -> bool {
        let beside = |other: &Section| section.name.is_empty() && other.name == name;
        name.starts_with('_')
            || section.attributes.iter().any(|attribute| attribute.name == name)
            || self.sections.iter().any(beside)
    }

    /// Returns the JSON schema for consoles.
    pub fn json_schema(&self) -> Value {
        let mut properties = Object::new();
        for (order, section) in self.sections.iter().enumerate() {
            let own = section
                .attributes
                .iter()
                .enumerate()
                .filter(|(_, attribute)| !matches!(attribute.form, Form::Dropped | Form::Unset | Form::Others));
            let own =
                own.map(|(order, attribute)| (attribute.name.to_owned(), attribute::json_schema(attribute, order + 1)));
            if section.name.is_empty() {
                properties.extend(own);
            } else {
                let own: Object = own.collect();
                let schema =
                    json!({"type": "object", "title": section.title, "propertyOrder": order, "properties": own});
                properties.insert(section.name.into(), schema);
            }
        }
        json!({"type": "object", "properties": properties})
    }
}

#[cfg(test)]
mod tests;

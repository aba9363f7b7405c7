//! Reading of client input according to a schema.

use super::{Attribute, AttributePath, Form, Schema, Section, attribute::coerce};
use crate::error::Error;
use quorate_app::state::views::Object;
use quorate_crypto::passwords::is_secret;
use serde_json::Value;

/// Maximum length of an unlisted attribute's name, in bytes.
const MAX_NAME_BYTES: usize = 255;

/// Maximum total size of a section's unlisted attributes, in bytes.
const MAX_OTHER_BYTES: usize = 128 * 1024;

/// Maximum number of unlisted attributes.
const MAX_OTHERS: usize = 1000;

/// Handling of attributes that the client omits.
#[derive(Clone, Copy, Debug)]
pub enum LeftOut<'s> {
    /// Omitted attributes get their defaults.
    Default,
    /// Omitted attributes keep their stored values.
    Keep(&'s Object),
}

/// Result of reading client input. It has no `Debug`, because it may hold a secret.
pub struct Read {
    /// Plain values, ready to store; unset ones are omitted.
    pub stored: Object,
    /// New secret; `None` if the client sent none.
    pub secret: Option<String>,
}

/// Whether `name` is a member that the server sets. Clients send such members back; they are ignored.
fn is_ignored(name: &str) -> bool {
    ["_id", "_rev", "_type", "_provider"].contains(&name) || name.ends_with("-encrypted")
}

/// Removes the wrapping `{"inherited": …, "value": …}`, if there is one.
fn unwrapped(value: &Value) -> &Value {
    match value {
        Value::Object(wrapped) if wrapped.get("inherited").is_some_and(Value::is_boolean) => {
            wrapped.get("value").unwrap_or(&Value::Null)
        }
        plain => plain,
    }
}

fn inherits(given: Option<&Value>) -> bool {
    given.and_then(|given| given.get("inherited")).and_then(Value::as_bool) == Some(true)
}

/// Result of reading an object that can inherit from a group.
pub struct InheritingContent {
    /// Its own values.
    pub own: Read,
    /// Attributes that it inherits.
    pub inherited: Vec<AttributePath>,
}

impl Schema {
    /// Reads client input.
    ///
    /// # Errors
    /// 400 for unknown attributes and for invalid values.
    pub fn read(&self, content: &Object, left_out: LeftOut<'_>) -> Result<Read, Error> {
        let mut read = Read { stored: Object::new(), secret: None };
        let nothing = Object::new();
        let top: Vec<&str> =
            self.sections.iter().flat_map(Section::members).chain(self.opaque.iter().copied()).collect();
        let open = self.sections.iter().any(|section| section.name.is_empty() && section.is_open());
        if !open && content.keys().any(|name| !is_ignored(name) && !top.contains(&name.as_str())) {
            return Err(Error::invalid_attribute(top));
        }
        for section in self.sections {
            let given = match (section.name, content.get(section.name)) {
                ("", _) => content,
                (_, None | Some(Value::Null)) => &nothing,
                (_, Some(Value::Object(given))) => given,
                (_, Some(_)) => return Err(Error::invalid_value(section.title)),
            };
            let names = || section.attributes.iter().map(|attribute| attribute.name);
            let closed = !section.name.is_empty() && !section.is_open();
            if closed && given.keys().any(|name| !is_ignored(name) && !names().any(|n| n == name)) {
                return Err(Error::invalid_attribute(names()));
            }
            let kept = match left_out {
                LeftOut::Default => None,
                LeftOut::Keep(stored) => section.of(stored),
            };
            let mut values = Object::new();
            for attribute in section.attributes {
                let value = match (given.get(attribute.name), kept) {
                    (Some(given), _) => unwrapped(given),
                    (None, Some(kept)) => kept.get(attribute.name).unwrap_or(&Value::Null),
                    (None, None) => &Value::Null,
                };
                match attribute.form {
                    Form::Dropped => {}
                    Form::Secret => {
                        if let Some(secret) = secret(attribute, value).map_err(|error| error.at(attribute.name))? {
                            read.secret = Some(secret);
                        }
                    }
                    Form::Others => {
                        let known = |name: &str| names().chain(top.iter().copied()).any(|known| known == name);
                        values.extend(others(attribute, given, known)?);
                    }
                    _ => {
                        let value = match coerce(attribute, value) {
                            // An inherited attribute has no value of its own, so an invalid one is ignored.
                            Err(_) if inherits(given.get(attribute.name)) => Value::Null,
                            coerced => coerced.map_err(|error| error.at(attribute.name))?,
                        };
                        if !value.is_null() {
                            values.insert(attribute.name.into(), value);
                        }
                    }
                }
            }
            if section.name.is_empty() {
                read.stored.extend(values);
            } else {
                read.stored.insert(section.name.into(), Value::Object(values));
            }
        }
        for name in self.opaque {
            let kept = match left_out {
                LeftOut::Default => None,
                LeftOut::Keep(stored) => stored.get(*name),
            };
            if let Some(value) = content.get(*name).or(kept) {
                read.stored.insert((*name).into(), value.clone());
            }
        }
        Ok(read)
    }

    /// Like [`read`](Self::read) with defaults for omitted attributes; also returns the attributes to inherit.
    ///
    /// # Errors
    /// Same as [`read`](Self::read).
    pub fn read_heir(&self, content: &Object) -> Result<InheritingContent, Error> {
        let own = self.read(content, LeftOut::Default)?;
        let wants = |(section, name): &AttributePath| inherits(Self::given(content, (section, name)));
        Ok(InheritingContent { own, inherited: self.heritable().filter(wants).collect() })
    }

    /// Returns the attributes that can be inherited.
    pub fn heritable(&self) -> impl Iterator<Item = AttributePath> {
        self.sections.iter().filter(|section| !section.bare).flat_map(|section| {
            let can = |attribute: &&Attribute| {
                attribute.is_shared() && !matches!(attribute.form, Form::Dropped | Form::Others)
            };
            section.attributes.iter().filter(can).map(|attribute| (section.name, attribute.name))
        })
    }

    /// Adds `null` to `content` for each attribute that only `current` has, so that [`LeftOut::Keep`] does not keep it.
    pub fn unset_omitted(&self, content: &mut Object, current: &Object) {
        for section in self.sections {
            let is_set =
                |name: &&'static str| Self::given(current, (section.name, name)).is_some_and(|it| !it.is_null());
            let mut names = section.attributes.iter().map(|attribute| attribute.name).filter(is_set).peekable();
            if names.peek().is_none() {
                continue;
            }

            if !section.name.is_empty() {
                content.entry(section.name).or_insert_with(|| Object::new().into());
            }
            let Some(values) = Self::section_mut(content, section.name) else { continue };

            for name in names {
                values.entry(name).or_insert(Value::Null);
            }
        }
    }

    /// Returns the attributes of a section; an empty name means the top level.
    pub fn section_mut<'o>(body: &'o mut Object, section: &str) -> Option<&'o mut Object> {
        if section.is_empty() { Some(body) } else { body.get_mut(section).and_then(Value::as_object_mut) }
    }

    /// Returns an attribute's value exactly as the client sent it.
    pub fn given(content: &Object, (section, name): AttributePath) -> Option<&Value> {
        let group = if section.is_empty() { Some(content) } else { content.get(section).and_then(Value::as_object) };
        group?.get(name)
    }
}

/// Returns the unlisted attributes of `given` in the stored form. Names that start with `_` are reserved and refused.
/// Members that look like secrets are dropped at every level: nothing here uses them, and the log must not hold secrets
/// in clear text (G5).
fn others(attribute: &Attribute, given: &Object, known: impl Fn(&str) -> bool) -> Result<Object, Error> {
    let invalid = || Error::invalid_value(attribute.label);
    let mut kept = Object::new();
    let mut bytes = 0;
    for (name, value) in given.iter().filter(|(name, _)| !is_ignored(name) && !known(name)) {
        if name.starts_with('_') || name.len() > MAX_NAME_BYTES {
            return Err(invalid());
        }
        let value = without_secrets(unwrapped(value));
        bytes += name.len() + value.to_string().len();
        Error::at_most(attribute.label, bytes, MAX_OTHER_BYTES, "bytes")?;
        Error::at_most(attribute.label, kept.len() + 1, MAX_OTHERS, "attributes")?;
        if !value.is_null() && !is_secret_name(name) {
            kept.insert(name.clone(), value);
        }
    }
    Ok(kept)
}

fn is_secret_name(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    ["password", "secret", "privatekey", "passphrase", "credential"].iter().any(|word| name.contains(word))
}

fn without_secrets(value: &Value) -> Value {
    match value {
        Value::Object(members) => {
            let open = members.iter().filter(|(name, _)| !is_secret_name(name));
            Value::Object(open.map(|(name, value)| (name.clone(), without_secrets(value))).collect())
        }
        Value::Array(values) => values.iter().map(without_secrets).collect(),
        plain => plain.clone(),
    }
}

fn secret(attribute: &Attribute, value: &Value) -> Result<Option<String>, Error> {
    match value {
        Value::Null => Ok(None),
        Value::String(secret) if is_secret(secret) => Ok(Some(secret.clone())),
        _ => Err(Error::invalid_value(attribute.label)),
    }
}

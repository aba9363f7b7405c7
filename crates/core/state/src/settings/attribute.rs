//! Attributes of configuration: wire names, types, defaults and constraints, grouped in sections. The REST layer
//! validates and formats documents according to them.

use serde_json::Value;

type Object = serde_json::Map<String, Value>;

/// Section and name of an attribute.
pub type AttributePath = (&'static str, &'static str);

/// A named group of attributes.
#[derive(Clone, Copy, Debug)]
pub struct Section {
    /// Name; empty for top-level attributes.
    pub name: &'static str,
    /// Label in the console.
    pub title: &'static str,
    /// Whether its values are never wrapped in `{"inherited": …, "value": …}`.
    pub bare: bool,
    /// Attributes of the section.
    pub attributes: &'static [Attribute],
}

impl Section {
    /// Returns the names under which the section appears at the top level of a body.
    pub fn members(&self) -> Vec<&'static str> {
        match self.name {
            "" => self.attributes.iter().map(|attribute| attribute.name).filter(|name| !name.is_empty()).collect(),
            name => vec![name],
        }
    }

    /// Whether it accepts unlisted attributes.
    pub fn is_open(&self) -> bool {
        self.attributes.iter().any(|attribute| matches!(attribute.form, Form::Others))
    }

    /// Returns the section's values in a stored body.
    pub fn of<'s>(&self, stored: &'s Object) -> Option<&'s Object> {
        match self.name {
            "" => Some(stored),
            name => stored.get(name)?.as_object(),
        }
    }
}

/// Type of an attribute's value.
#[derive(Clone, Copy, Debug)]
pub enum Form {
    /// Boolean.
    Flag,
    /// Integer with this minimum.
    Int(i64),
    /// Integer from the first to the second number.
    Range(i64, i64),
    /// String that passes the check.
    Text(fn(&str) -> bool),
    /// One of these strings. Letter case is ignored; the spelling listed here is stored.
    Choice(&'static [&'static str]),
    /// List of strings that each pass the check.
    List(fn(&str) -> bool),
    /// Map of strings.
    Map,
    /// Attribute that AM has and this server does not support. A value is rejected, because it would have no effect.
    Unset,
    /// Write-only. The REST schema returns it separately from the stored values; it is never shown.
    Secret,
    /// Accepted but not stored; shown as unset.
    Dropped,
    /// Name of a group; never wrapped, never inherited.
    Group,
    /// Stands for all unlisted attributes. They are stored unchanged, within size limits.
    Others,
}

/// Default value.
#[derive(Clone, Copy, Debug)]
pub enum Default {
    /// No default: the attribute is unset.
    None,
    /// No default, and not shown while unset, so that AM can read what is exported from here.
    Hidden,
    /// No default: while a client's attribute is unset, that of the provider applies.
    Inherited,
    /// Boolean.
    Flag(bool),
    /// Integer.
    Int(i64),
    /// String.
    Text(&'static str),
    /// List of strings.
    List(&'static [&'static str]),
    /// Empty map.
    Map,
}

impl Default {
    /// Returns the default as JSON; `null` if there is none.
    pub fn value(self) -> Value {
        match self {
            Self::None | Self::Hidden | Self::Inherited => Value::Null,
            Self::Flag(flag) => flag.into(),
            Self::Int(number) => number.into(),
            Self::Text(text) => text.into(),
            Self::List(list) => list.into(),
            Self::Map => Value::Object(Object::new()),
        }
    }
}

/// Whether the server acts on an attribute.
#[derive(Clone, Copy, Debug)]
pub enum Effect {
    /// Every value takes effect.
    Always,
    /// The attribute is only stored, for this reason.
    Never(&'static str),
    /// Only values that pass the check take effect. The text explains why the others do not.
    OnlyIf(fn(&str) -> bool, &'static str),
}

/// Attribute of a schema.
#[derive(Clone, Copy, Debug)]
pub struct Attribute {
    /// Name in the API.
    pub name: &'static str,
    /// Label in the console and in error messages.
    pub label: &'static str,
    /// Type of the value.
    pub form: Form,
    /// Value of an attribute that is not set.
    pub default: Default,
    /// Help text for the console and the reference; may be empty.
    pub help: &'static str,
    /// Whether the server acts on it.
    pub effect: Effect,
}

impl Attribute {
    /// Creates an attribute without help text.
    pub const fn new(name: &'static str, label: &'static str, form: Form, default: Default) -> Self {
        Self { name, label, form, default, help: "", effect: Effect::Always }
    }

    /// Creates a boolean attribute.
    pub const fn flag(name: &'static str, label: &'static str, default: bool) -> Self {
        Self::new(name, label, Form::Flag, Default::Flag(default))
    }

    /// Creates an integer attribute with the minimum `least`.
    pub const fn int(name: &'static str, label: &'static str, least: i64, default: i64) -> Self {
        Self::new(name, label, Form::Int(least), Default::Int(default))
    }

    /// Creates a string attribute that accepts any string and is unset by default.
    pub const fn text(name: &'static str, label: &'static str) -> Self {
        Self::new(name, label, Form::Text(any), Default::None)
    }

    /// Creates a string attribute whose value must pass `check`; unset by default.
    pub const fn checked(name: &'static str, label: &'static str, check: fn(&str) -> bool) -> Self {
        Self::new(name, label, Form::Text(check), Default::None)
    }

    /// Creates a string attribute with a default.
    pub const fn default_text(name: &'static str, label: &'static str, default: &'static str) -> Self {
        Self::new(name, label, Form::Text(any), Default::Text(default))
    }

    /// Creates a string attribute whose value must pass `check`, with a default.
    pub const fn checked_or(
        name: &'static str,
        label: &'static str,
        check: fn(&str) -> bool,
        default: &'static str,
    ) -> Self {
        Self::new(name, label, Form::Text(check), Default::Text(default))
    }

    /// Creates an attribute whose value is one of `of`. An empty `default` means unset.
    pub const fn choice(
        name: &'static str,
        label: &'static str,
        of: &'static [&'static str],
        default: &'static str,
    ) -> Self {
        let default = if default.is_empty() { Default::None } else { Default::Text(default) };
        Self::new(name, label, Form::Choice(of), default)
    }

    /// Creates a list attribute that accepts any strings; empty by default.
    pub const fn list(name: &'static str, label: &'static str) -> Self {
        Self::list_of(name, label, any, &[])
    }

    /// Creates a list attribute whose strings must pass `check`.
    pub const fn list_of(
        name: &'static str,
        label: &'static str,
        check: fn(&str) -> bool,
        default: &'static [&'static str],
    ) -> Self {
        Self::new(name, label, Form::List(check), Default::List(default))
    }

    /// Creates a map attribute; empty by default.
    pub const fn map(name: &'static str, label: &'static str) -> Self {
        Self::new(name, label, Form::Map, Default::Map)
    }

    /// Creates an attribute of type [`Form::Unset`].
    pub const fn unset(name: &'static str, label: &'static str) -> Self {
        Self::new(name, label, Form::Unset, Default::None)
    }

    /// Creates an attribute of type [`Form::Secret`].
    pub const fn secret(name: &'static str, label: &'static str) -> Self {
        Self::new(name, label, Form::Secret, Default::None)
    }

    /// Creates an attribute of type [`Form::Dropped`].
    pub const fn dropped(name: &'static str, label: &'static str) -> Self {
        Self::new(name, label, Form::Dropped, Default::None)
    }

    /// Creates an attribute of type [`Form::Group`].
    pub const fn group(name: &'static str, label: &'static str) -> Self {
        Self::new(name, label, Form::Group, Default::None).help("Group from which settings can be inherited.")
    }

    /// Creates an attribute of type [`Form::Others`].
    pub const fn others(label: &'static str) -> Self {
        Self::new("", label, Form::Others, Default::None)
    }

    /// Sets the help text.
    pub const fn help(self, help: &'static str) -> Self {
        Self { help: help.trim_ascii(), ..self }
    }

    /// Replaces the form that follows from the Rust type.
    pub const fn form(self, form: Form) -> Self {
        Self { form, ..self }
    }

    /// Sets the minimum of an integer.
    pub const fn min(self, least: i64) -> Self {
        assert!(matches!(self.form, Form::Int(_)), "only integers have a minimum");
        self.form(Form::Int(least))
    }

    /// Sets the check that a string, or each string of a list, must pass.
    pub const fn check(self, check: fn(&str) -> bool) -> Self {
        match self.form {
            Form::Text(_) => self.form(Form::Text(check)),
            Form::List(_) => self.form(Form::List(check)),
            _ => panic!("only strings and lists have a check"),
        }
    }

    /// Restricts the value to one of `choices`.
    pub const fn one_of(self, choices: &'static [&'static str]) -> Self {
        self.form(Form::Choice(choices))
    }

    /// Lets the provider's attribute apply while this one is unset.
    pub const fn inherited(self) -> Self {
        Self { default: Default::Inherited, ..self }
    }

    /// Stores a boolean as the string `true` or `false`.
    pub const fn stored_as_string(self) -> Self {
        assert!(matches!(self.form, Form::Flag), "only booleans can be stored as strings");
        self.one_of(&["true", "false"])
    }

    /// Marks the attribute as stored without effect. Writes that change it get a warning with the `reason`.
    pub const fn no_effect(self, reason: &'static str) -> Self {
        Self { effect: Effect::Never(reason), ..self }
    }

    /// Marks the values that fail `check` as stored without effect.
    pub const fn effective_if(self, check: fn(&str) -> bool, reason: &'static str) -> Self {
        Self { effect: Effect::OnlyIf(check, reason), ..self }
    }

    /// Returns the reason why the attribute has no effect, whatever its value.
    pub const fn never_effective(&self) -> Option<&'static str> {
        match self.effect {
            Effect::Never(reason) => Some(reason),
            Effect::Always | Effect::OnlyIf(..) => None,
        }
    }

    /// Returns the reason why `value` has no effect; `None` if it has one.
    pub fn ineffective(&self, value: &Value) -> Option<&'static str> {
        match self.effect {
            Effect::OnlyIf(check, reason) => (!check(value.as_str().unwrap_or_default())).then_some(reason),
            Effect::Always | Effect::Never(_) => self.never_effective(),
        }
    }

    /// Whether the default satisfies the minimum or is one of the choices.
    pub(super) const fn has_valid_default(&self) -> bool {
        match (self.form, self.default) {
            (Form::Int(least), Default::Int(number)) => number >= least,
            (Form::Range(least, most), Default::Int(number)) => least <= number && number <= most,
            (Form::Choice(choices), Default::Text(text)) => contains(choices, text),
            (Form::Choice(_), default) => matches!(default, Default::None | Default::Hidden),
            _ => true,
        }
    }

    /// Returns the stored value from the section's values `own`, else the default; `null` if unset. Returns `None` for
    /// secrets, whose values are not stored here, for [`Form::Others`], and for [`Default::Hidden`].
    pub fn shown(&self, own: Option<&Object>) -> Option<Value> {
        let stored = match self.form {
            Form::Secret | Form::Others => return None,
            Form::Dropped => None,
            _ => own.and_then(|own| own.get(self.name)).cloned(),
        };
        let value = stored.unwrap_or_else(|| self.default.value());
        (!value.is_null() || !matches!(self.default, Default::Hidden)).then_some(value)
    }

    /// Whether it is never wrapped.
    pub fn is_bare(&self) -> bool {
        matches!(self.form, Form::Secret | Form::Unset | Form::Group)
    }

    /// Whether a group can set it: secrets, unsupported attributes and the group's name cannot be shared.
    pub fn is_shared(&self) -> bool {
        !self.is_bare()
    }
}

/// Accepts any string.
pub fn any(_: &str) -> bool {
    true
}

/// `choices.contains(&text)` for constant evaluation.
const fn contains(choices: &[&str], text: &str) -> bool {
    const fn equal(a: &[u8], b: &[u8]) -> bool {
        match (a, b) {
            ([], []) => true,
            ([x, a @ ..], [y, b @ ..]) => *x == *y && equal(a, b),
            _ => false,
        }
    }
    match choices {
        [] => false,
        [first, rest @ ..] => equal(first.as_bytes(), text.as_bytes()) || contains(rest, text),
    }
}

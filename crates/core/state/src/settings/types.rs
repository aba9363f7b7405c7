//! Rust types of attributes, and how stored JSON is read into them.
//!
//! Reading is lenient: booleans and numbers may be strings, a single string counts as a list of one, and a value of the
//! wrong type counts as absent.

use super::attribute::{Default, Form, any};
use serde_json::Value;
use std::sync::Arc;

/// AM's marker for "nothing selected". It is stored and returned unchanged, and read as an absent string.
pub const EMPTY: &str = "[Empty]";

/// Rust type of an attribute in a [`settings_group!`](crate::settings_group).
///
/// | type                                       | REST type | default is written as |
/// |--------------------------------------------|-----------|-----------------------|
/// | `bool`                                     | boolean   | `true`                |
/// | `u64`, `u32`, `usize`, `i64`               | integer   | `3600`                |
/// | `String`, `Box<str>`, `Arc<str>`           | string    | `"cn"`                |
/// | `Vec` of one of these three                | array     | `&["uid"]`            |
/// | [`Pairs`]                                  | object    | [`EmptyMap`]          |
/// | a [`settings_enum!`](crate::settings_enum) | choice    | `"public"`            |
/// | `Option<T>`                                | as `T`    | as `T`                |
/// | `()`, for values that are not read         | `form(…)` | none                  |
pub trait AttributeType: Sized {
    /// Type in which a declaration writes the default. [`Literal`] lists the possible types.
    type Literal;

    /// Form of the attribute, unless the declaration constrains it further.
    const FORM: Form;

    /// Parses a stored value; `None` if it counts as absent.
    fn parse(value: &Value) -> Option<Self>;

    /// Returns the value of an attribute that is absent and has no default.
    fn unset() -> Self;

    /// Returns the stored value, else the default.
    fn read(stored: Option<&Value>, default: Default) -> Self {
        stored.and_then(Self::parse).or_else(|| Self::parse(&default.value())).unwrap_or_else(Self::unset)
    }
}

/// `None` if the document has no usable value, even if a default is declared. The REST API stores the default with
/// each write, so `None` then means [`EMPTY`], a document that predates the attribute, or no document at all.
impl<T: AttributeType> AttributeType for Option<T> {
    type Literal = T::Literal;
    const FORM: Form = T::FORM;

    fn parse(value: &Value) -> Option<Self> {
        T::parse(value).map(Some)
    }

    fn unset() -> Self {
        None
    }

    fn read(stored: Option<&Value>, _: Default) -> Self {
        stored.and_then(T::parse)
    }
}

impl AttributeType for () {
    type Literal = std::convert::Infallible;
    const FORM: Form = Form::Dropped;

    fn parse(_: &Value) -> Option<Self> {
        None
    }

    fn unset() -> Self {}
}

impl AttributeType for bool {
    type Literal = Self;
    const FORM: Form = Form::Flag;

    fn parse(value: &Value) -> Option<Self> {
        match value {
            Value::Bool(flag) => Some(*flag),
            Value::String(text) if text.eq_ignore_ascii_case("true") => Some(true),
            Value::String(text) if text.eq_ignore_ascii_case("false") => Some(false),
            _ => None,
        }
    }

    fn unset() -> Self {
        false
    }
}

macro_rules! integers {
    ($($type:ty: $least:expr, $of_json:ident;)+) => {$(
        impl AttributeType for $type {
            type Literal = i64;
            const FORM: Form = Form::Int($least);

            fn parse(value: &Value) -> Option<Self> {
                match value {
                    Value::String(text) => text.parse().ok(),
                    number => number.$of_json().and_then(|number| Self::try_from(number).ok()),
                }
            }

            fn unset() -> Self {
                0
            }
        }
    )+};
}

integers! {
    u64: 0, as_u64;
    u32: 0, as_u64;
    usize: 0, as_u64;
    i64: i32::MIN as i64, as_i64;
}

/// Returns a string, unless it is empty or [`EMPTY`].
pub fn text(value: &Value) -> Option<&str> {
    value.as_str().filter(|text| !text.is_empty() && *text != EMPTY)
}

/// Returns the strings of a list.
pub(super) fn list(value: &Value) -> Option<Vec<&str>> {
    match value {
        Value::Array(values) => Some(values.iter().filter_map(Value::as_str).collect()),
        Value::String(one) => Some(vec![one]),
        _ => None,
    }
}

macro_rules! strings {
    ($($type:ty),+) => {$(
        impl AttributeType for $type {
            type Literal = &'static str;
            const FORM: Form = Form::Text(any);

            fn parse(value: &Value) -> Option<Self> {
                text(value).map(Into::into)
            }

            fn unset() -> Self {
                "".into()
            }
        }

        impl AttributeType for Vec<$type> {
            type Literal = &'static [&'static str];
            const FORM: Form = Form::List(any);

            fn parse(value: &Value) -> Option<Self> {
                Some(list(value)?.into_iter().map(Into::into).collect())
            }

            fn unset() -> Self {
                Self::new()
            }
        }
    )+};
}

strings!(String, Box<str>, Arc<str>);

/// Entries of a map of strings, in its order. Entries with an empty name or value are omitted.
pub type Pairs = Vec<(Box<str>, Box<str>)>;

/// The only default that a map can have.
#[derive(Clone, Copy, Debug)]
pub struct EmptyMap;

impl AttributeType for Pairs {
    type Literal = EmptyMap;
    const FORM: Form = Form::Map;

    fn parse(value: &Value) -> Option<Self> {
        let pairs = value.as_object()?.iter().filter_map(|(name, value)| Some((name.as_str(), value.as_str()?)));
        let filled = pairs.filter(|(name, value)| !name.is_empty() && !value.is_empty());
        Some(filled.map(|(name, value)| (name.into(), value.into())).collect())
    }

    fn unset() -> Self {
        Self::new()
    }
}

/// Default as a declaration writes it. Trait methods cannot be `const`, so each type has an inherent conversion.
#[derive(Clone, Copy, Debug)]
pub struct Literal<T>(pub T);

macro_rules! literals {
    ($($type:ty => $variant:ident),+) => {$(
        impl Literal<$type> {
            /// Converts the literal.
            pub const fn into_default(self) -> Default {
                Default::$variant(self.0)
            }
        }
    )+};
}

literals!(bool => Flag, i64 => Int, &'static str => Text, &'static [&'static str] => List);

impl Literal<EmptyMap> {
    /// Converts the literal.
    pub const fn into_default(self) -> Default {
        Default::Map
    }
}

/// Declares an enum for an attribute whose value is one of several strings. Letter case is ignored, as in the REST API.
///
/// ```text
/// settings_enum! {
///     /// Type of a client.
///     pub enum ClientType {
///         /// Can keep a secret.
///         Confidential = "Confidential",
///         /// Cannot keep a secret.
///         Public = "Public",
///     }
/// }
/// ```
///
/// The enum gets `NAMES`, `name()` and `from_name()`. An unknown stored string counts as absent, unless
/// `unknown => Variant` follows the enum. That variant needs no name.
#[macro_export]
macro_rules! settings_enum {
    (
        $(#[$meta:meta])*
        $vis:vis enum $enum:ident { $($(#[$variant_meta:meta])* $variant:ident $(= $name:expr)?,)+ }
        $(unknown => $unknown:ident)?
    ) => {
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        $vis enum $enum {
            $($(#[$variant_meta])* $variant,)+
        }

        #[allow(dead_code)]
        impl $enum {
            /// Stored names of the variants, in their order.
            $vis const NAMES: &'static [&'static str] = &[$($($name,)?)+];

            /// Returns the stored name; empty if the variant has none.
            $vis const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => [$($name,)? ""][0],)+
                }
            }

            /// Returns the variant with this name.
            $vis fn from_name(name: &str) -> Option<Self> {
                let mut variants = [$(Self::$variant),+].into_iter();
                variants.find(|variant| !name.is_empty() && variant.name().eq_ignore_ascii_case(name))
            }
        }

        impl $crate::settings::AttributeType for $enum {
            type Literal = &'static str;
            const FORM: $crate::settings::Form = $crate::settings::Form::Choice(Self::NAMES);

            fn parse(value: &::serde_json::Value) -> Option<Self> {
                Self::from_name($crate::settings::text(value)?)$(.or(Some(Self::$unknown)))?
            }

            fn unset() -> Self {
                [$(Self::$variant),+][0]
            }
        }
    };
}

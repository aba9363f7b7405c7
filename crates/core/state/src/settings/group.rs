//! Declaration of a section of settings, from which its struct, its REST schema and its defaults derive (ADR 39).

use super::{
    attribute::{Attribute, AttributePath, Section},
    types::AttributeType,
};
use serde_json::Value;
use std::marker::PhantomData;

/// Struct with the attributes of one section. [`settings_group!`](crate::settings_group) implements it.
pub trait SettingsGroup: Sized {
    /// The section, for a REST schema.
    const SECTION: Section;

    /// Reads the attributes from `lookup`, which returns the stored value for a wire name.
    fn from_lookup<'v>(lookup: &dyn Fn(&str) -> Option<&'v Value>) -> Self;

    /// Reads the attributes from the object that holds them.
    fn of_section(section: &Value) -> Self {
        Self::from_lookup(&|name| section.get(name))
    }

    /// Reads the section of a whole document.
    fn of_document(document: &Value) -> Self {
        Self::of_section(section_of(document, Self::SECTION.name))
    }
}

fn section_of<'d>(document: &'d Value, name: &str) -> &'d Value {
    if name.is_empty() { document } else { &document[name] }
}

/// One declared attribute with its Rust type. Code that edits JSON, names an attribute in a message or needs a single
/// value uses this instead of a string.
#[derive(Debug)]
pub struct Key<T> {
    /// Name of its section.
    pub section: &'static str,
    /// Its declaration.
    pub attribute: Attribute,
    value: PhantomData<fn() -> T>,
}

impl<T: AttributeType> Key<T> {
    /// Creates a key.
    ///
    /// # Panics
    /// If the default violates the attribute's minimum or choices. In a declaration, that is a compile error.
    pub const fn new(section: &'static str, attribute: Attribute) -> Self {
        assert!(attribute.has_valid_default(), "the default violates the attribute's constraints");
        Self { section, attribute, value: PhantomData }
    }

    /// Returns the wire name.
    pub const fn name(&self) -> &'static str {
        self.attribute.name
    }

    /// Returns section and wire name.
    pub const fn place(&self) -> AttributePath {
        (self.section, self.attribute.name)
    }

    /// Returns the typed form of a stored value.
    pub fn read(&self, stored: Option<&Value>) -> T {
        T::read(stored, self.attribute.default)
    }

    /// Reads the attribute from a whole document.
    pub fn of_document(&self, document: &Value) -> T {
        self.read(section_of(document, self.section).get(self.name()))
    }

    /// Returns the declared default, also where `T` is an `Option`.
    pub fn default_value(&self) -> T {
        self.read(Some(&self.attribute.default.value()))
    }
}

/// Concatenates the attributes of an included group and a group's own. `N` is their total number.
#[doc(hidden)]
pub const fn concat<const N: usize>(included: &[Attribute], own: &[Attribute]) -> [Attribute; N] {
    let mut all = [own[0]; N];
    let mut index = 0;
    while index < N {
        all[index] = if index < included.len() { included[index] } else { own[index - included.len()] };
        index += 1;
    }
    all
}

/// Declares the attributes of one section of a configuration document, each exactly once.
///
/// ```text
/// settings_group! {
///     /// Core settings of the provider.
///     #[derive(Clone, Debug)]
///     pub struct CoreConfig("coreOAuth2Config", "Core") {
///         /// Time in which an authorization code must be redeemed.
///         code_lifetime: u64 = 120
///             => "codeLifetime", "Authorization Code Lifetime (seconds)", min(1);
///         /// URL of a custom login page.
///         login_url: Option<Box<str>>
///             => "customLoginUrlTemplate", "Custom Login URL Template";
///     }
/// }
/// ```
///
/// The header has the section's wire name (empty for top-level attributes) and its title. Each attribute has:
///
/// - a doc comment, which is also the help text in the console and in the reference, so write it as plain text;
/// - a field with an [`AttributeType`];
/// - optionally a default. Without one, the REST API shows the attribute as unset, and the field is `None`, `false`,
///   zero or empty;
/// - the wire name and the label;
/// - any number of calls to the `const` methods of [`Attribute`]: `min`, `check`, `one_of`, `form`, `stored_as_string`,
///   `inherited`, `no_effect` and `effective_if`.
///
/// A first line `..field: OtherGroup;` includes the attributes of another group.
///
/// The macro generates the struct, [`SettingsGroup`], `Default`, and for each field a `const fn` of the same name that
/// returns its [`Key`]. A default of the wrong type, below the minimum or outside the choices does not compile.
#[macro_export]
macro_rules! settings_group {
    (
        $(#[$meta:meta])*
        $vis:vis struct $group:ident($section:expr, $title:expr) {
            $(..$included_field:ident: $included:ty;)?
            $(
                $(#[doc = $help:literal])+
                $field:ident: $type:ty $(= $default:expr)?
                    => $name:expr, $label:expr $(, $constraint:ident($($argument:expr),*))*;
            )+
        }
    ) => {
        $(#[$meta])*
        #[allow(dead_code, reason = "some attributes are only stored, or are read through their key")]
        $vis struct $group {
            $(
                /// Included attributes.
                $vis $included_field: $included,
            )?
            $($(#[doc = $help])+ $vis $field: $type,)+
        }

        impl $group {
            $(
                #[doc = concat!("Returns the key of the attribute `", stringify!($field), "`.")]
                $vis const fn $field() -> $crate::settings::Key<$type> {
                    const KEY: $crate::settings::Key<$type> = {
                        let form = <$type as $crate::settings::AttributeType>::FORM;
                        let default = $crate::settings_group!(@default $type $(, $default)?);
                        let attribute = $crate::settings::Attribute::new($name, $label, form, default)
                            .help(concat!($($help),+))
                            $(.$constraint($($argument),*))*;
                        $crate::settings::Key::new($section, attribute)
                    };
                    KEY
                }
            )+
        }

        impl $crate::settings::SettingsGroup for $group {
            const SECTION: $crate::settings::Section = {
                const INCLUDED: &[$crate::settings::Attribute] =
                    $crate::settings_group!(@included $($included)?);
                const OWN: &[$crate::settings::Attribute] = &[$($group::$field().attribute),+];
                const ALL: &[$crate::settings::Attribute] =
                    &$crate::settings::concat::<{ INCLUDED.len() + OWN.len() }>(INCLUDED, OWN);
                $crate::settings::Section { name: $section, title: $title, bare: false, attributes: ALL }
            };

            fn from_lookup<'v>(lookup: &dyn Fn(&str) -> Option<&'v ::serde_json::Value>) -> Self {
                Self {
                    $($included_field: <$included as $crate::settings::SettingsGroup>::from_lookup(lookup),)?
                    $($field: Self::$field().read(lookup($name)),)+
                }
            }
        }

        impl ::core::default::Default for $group {
            fn default() -> Self {
                <Self as $crate::settings::SettingsGroup>::from_lookup(&|_| None)
            }
        }
    };
    (@default $type:ty) => { $crate::settings::Default::None };
    (@default $type:ty, $default:expr) => {
        $crate::settings::Literal::<<$type as $crate::settings::AttributeType>::Literal>($default)
            .into_default()
    };
    (@included) => { &[] };
    (@included $included:ty) => { <$included as $crate::settings::SettingsGroup>::SECTION.attributes };
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::{
        attribute::{Default as Declared, Form},
        types::{EmptyMap, Pairs},
    };
    use serde_json::json;

    crate::settings_enum! {
        enum Mode {
            Strict = "strict",
            Lax = "lax",
        }
        unknown => Strict
    }

    crate::settings_group! {
        #[derive(Debug, PartialEq)]
        struct Shared("", "") {
            /// Whether it is on.
            enabled: bool = true => "enabled", "Enabled";
        }
    }

    crate::settings_group! {
        #[derive(Debug, PartialEq)]
        struct Example("example", "Example") {
            ..shared: Shared;
            /// Lifetime,
            /// in seconds.
            lifetime: u64 = 60 => "lifeTime", "Lifetime", min(1);
            /// Mode.
            mode: Mode = "lax" => "mode", "Mode";
            /// Name.
            name: String = "cn" => "name", "Name", check(str::is_ascii);
            /// Script.
            script: Option<String> = "standard" => "script", "Script", no_effect("nothing runs it");
            /// Scopes.
            scopes: Vec<String> = &["openid"] => "scopes", "Scopes";
            /// Mapping.
            mapping: Pairs = EmptyMap => "mapping", "Mapping";
            /// Extension.
            extension: bool => "extension", "Extension", stored_as_string();
        }
    }

    fn read(section: Value) -> Example {
        Example::of_document(&json!({ "example": section }))
    }

    #[test]
    fn absent_attributes_have_their_declared_defaults() {
        let expected = Example {
            shared: Shared { enabled: true },
            lifetime: 60,
            mode: Mode::Lax,
            name: "cn".into(),
            script: None,
            scopes: vec!["openid".into()],
            mapping: Vec::new(),
            extension: false,
        };
        assert_eq!(Example::default(), expected);
        assert_eq!(Example::of_document(&Value::Null), expected);
        let wrong_types = json!({"enabled": 0, "lifeTime": -1, "mode": 1, "name": "[Empty]", "script": "", "scopes": {},
            "mapping": [], "extension": null});
        assert_eq!(read(wrong_types), expected);
        assert_eq!(Example::script().default_value().as_deref(), Some("standard"));
    }

    #[test]
    fn stored_values_are_read_leniently() {
        let stored = json!({"enabled": "FALSE", "lifeTime": "7", "mode": "STRICT", "name": "uid", "script": "own",
            "scopes": "one", "mapping": {"a": "b", "c": ""}, "extension": "true"});
        let expected = Example {
            shared: Shared { enabled: false },
            lifetime: 7,
            mode: Mode::Strict,
            name: "uid".into(),
            script: Some("own".into()),
            scopes: vec!["one".into()],
            mapping: vec![("a".into(), "b".into())],
            extension: true,
        };
        assert_eq!(read(stored), expected);
        assert_eq!(read(json!({"scopes": []})).scopes, [""; 0]);
        assert_eq!(read(json!({"mode": "unknown"})).mode, Mode::Strict);
        assert!(!Shared::of_document(&json!({"enabled": false})).enabled);
    }

    #[test]
    fn section_and_keys_follow_from_the_declaration() {
        let Section { name, title, attributes, .. } = Example::SECTION;
        assert_eq!((name, title), ("example", "Example"));
        let names: Vec<_> = attributes.iter().map(|attribute| attribute.name).collect();
        assert_eq!(names, ["enabled", "lifeTime", "mode", "name", "script", "scopes", "mapping", "extension"]);
        let lifetime = Example::lifetime();
        assert_eq!((lifetime.place(), lifetime.attribute.help), (("example", "lifeTime"), "Lifetime, in seconds."));
        assert!(matches!(lifetime.attribute, Attribute { form: Form::Int(1), default: Declared::Int(60), .. }));
        assert_eq!(lifetime.of_document(&json!({"example": {"lifeTime": 5}})), 5);
        assert!(matches!(Example::mode().attribute.form, Form::Choice(["strict", "lax"])));
        assert!(matches!(Example::name().attribute.form, Form::Text(check) if check("a") && !check("é")));
        assert!(matches!(Example::extension().attribute.form, Form::Choice(["true", "false"])));
        assert_eq!(Example::script().attribute.never_effective(), Some("nothing runs it"));
    }

    #[test]
    fn defaults_must_satisfy_the_constraints() {
        assert!(!Attribute::int("a", "A", 1, 0).has_valid_default());
        assert!(!Attribute::choice("a", "A", &["one", "two"], "on").has_valid_default());
        assert!(Attribute::choice("a", "A", &["one", "two"], "two").has_valid_default());
    }
}

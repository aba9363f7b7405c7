//! References to secrets: `&{secret:NAME}` stands for a value that is not in the files.
//!
//! The author of a file must not get at other data of the machine that reads it. So a value comes only from the directory
//! or the variables that are meant for this, and goes only into an attribute for secrets.

use super::{Kind, variables::is_variable};
use quorate_app::identity::workloads::config::BEARER_TOKEN;
use quorate_base::{
    host,
    secret::{Secret, sounds_secret},
};
use quorate_crest::Object;
use quorate_files::placeholders::SECRET as START;
use serde_json::Value;
use std::{env, fmt::Display, path::Path};

/// Source of secrets by name. The error says where the secret should be.
type Lookup<'l> = &'l dyn Fn(&str) -> Result<Secret, String>;

/// Returns the secret from the file `name` in `directory`, or without a directory from the variable `SECRET_NAME`.
///
/// # Errors
/// The reason why there is none.
pub fn secret(name: &str, directory: Option<&Path>) -> Result<Secret, String> {
    if let Some(path) = directory.map(|directory| directory.join(name)) {
        let secret = Secret::read(&path).map_err(|error| format!("{}: {error}", path.display()));
        return secret.inspect(|secret| warn_of_mistakes(secret, path.display()));
    }
    let variable = format!("SECRET_{}", name.to_ascii_uppercase().replace(['-', '.'], "_"));
    let value = env::var(&variable).map_err(|_| format!("set {variable}, or name a directory with --secrets"));

    value.map(Secret::new).inspect(|secret| warn_of_mistakes(secret, &variable))
}

/// The value is not trimmed, because applications may read it from the same place. A note in the report would fail `--strict`.
fn warn_of_mistakes(secret: &Secret, place: impl Display) {
    if secret.expose().ends_with('\n') {
        eprintln!(
            "quorate: warning: {place} ends with a line break, which is part of the secret; remove it if unintended"
        );
    }

    if is_variable(secret.expose()) {
        eprintln!("quorate: warning: {place} looks like an unexpanded variable, and is used as it is; check its value");
    }
}

/// Returns a random value for a secret that is not read. It is long enough to be any key.
pub fn stand_in() -> Secret {
    Secret::new(format!("{:032x}{:032x}", host::random_id(), host::random_id()))
}

/// Whether an attribute holds a secret that the server stores encrypted or hashed.
pub fn is_secret(kind: &Kind, attribute: &str) -> bool {
    // Users choose the other names in these objects: a scope may be called `secret`, and its description is shown.
    if kind.exact { attribute == BEARER_TOKEN } else { sounds_secret(attribute) || attribute == "secrets" }
}

/// Replaces all references in an object.
///
/// # Errors
/// The first reference that is misplaced or has no value.
pub fn resolve(kind: &Kind, body: &mut Object, lookup: Lookup<'_>) -> Result<(), String> {
    resolve_fields(kind, body, lookup).map_err(|(_, why)| why)
}

/// Like [`resolve`].
///
/// # Errors
/// The top-level field with that reference, and the reason.
pub fn resolve_fields(kind: &Kind, body: &mut Object, lookup: Lookup<'_>) -> Result<(), (String, String)> {
    body.iter_mut()
        .try_for_each(|(name, value)| resolve_in(kind, name, value, lookup).map_err(|why| (name.clone(), why)))
}

fn resolve_in(kind: &Kind, attribute: &str, value: &mut Value, lookup: Lookup<'_>) -> Result<(), String> {
    match value {
        Value::String(text) if text.contains(START) => {
            let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
            let name = text.strip_prefix(START).and_then(|rest| rest.strip_suffix('}'));
            let name = name.filter(|name| name.bytes().all(is_plain) && !name.is_empty() && !name.starts_with('.'));
            let name =
                name.ok_or_else(|| format!("{attribute}: write only {START}NAME}}, with letters, digits, - _ and ."))?;
            if !is_secret(kind, attribute) && attribute != "hashSalt" {
                return Err(format!("{attribute} is not kept secret, so it cannot refer to the secret {name}"));
            }
            let secret = lookup(name).map_err(|why| format!("the secret {name} is missing: {why}"))?;
            if secret.expose().is_empty() {
                return Err(format!("the secret {name} is empty"));
            }
            secret.expose().clone_into(text);
            Ok(())
        }
        Value::Array(items) => items.iter_mut().try_for_each(|item| resolve_in(kind, attribute, item, lookup)),
        Value::Object(wrapped) if kind.exact || wrapped.contains_key("inherited") => {
            wrapped.values_mut().try_for_each(|inner| resolve_in(kind, attribute, inner, lookup))
        }
        Value::Object(members) => resolve(kind, members, lookup),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn resolved(body: Value) -> Result<Value, String> {
        let lookup = |name: &str| match name {
            "shop" => Ok(Secret::new("value")),
            "blank" => Ok(Secret::new("")),
            _ => Err("set it".to_owned()),
        };
        let mut body = body.as_object().cloned().expect("an object");
        resolve(Kind::of_member("application").expect("a kind"), &mut body, &lookup).map(|()| body.into())
    }

    #[test]
    fn secrets_go_only_into_attributes_for_secrets() {
        let body =
            |it: &str| json!({"core": {"userpassword": {"inherited": false, "value": it}}, "userPassword": [it]});
        assert_eq!(resolved(body("&{secret:shop}")), Ok(body("value")));
        for (attribute, text, why) in [
            ("description", "&{secret:shop}", "description is not kept secret"),
            ("password", "x&{secret:shop}", "write only &{secret:NAME}"),
            ("password", "&{secret:../shop}", "write only &{secret:NAME}"),
            ("password", "&{secret:other}", "the secret other is missing: set it"),
            ("password", "&{secret:blank}", "the secret blank is empty"),
        ] {
            let refused = resolved(json!({attribute: text})).expect_err(text);
            assert!(refused.contains(why), "{refused}");
        }
    }
}

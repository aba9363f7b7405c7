//! Converts the fields of a client to the attributes that they set. An existing client keeps its other settings.

use super::{
    defaults::{self, TypeDefaults},
    keys,
    table::{
        ACCEPTED_CLASSES, AUTH_METHOD, BACKCHANNEL_URI, CLIENT_TYPE, FIELDS, NEED_TYPE, REDIRECT_URIS, REMOVE_SECRET,
        SECRET, SKIPS_CONSENT, SUBJECT, TYPE, attributes_of, get, set,
    },
};
use crate::section::invalid;
use quorate_app::{
    identity::{
        agent_secret::{DECLARED_TYPE, SECOND_SECRET},
        mfa,
    },
    state::{owners::OWNERS, principal::original_name},
};
use quorate_base::text::uri::redirect_uri;
use quorate_crest::Object;
use quorate_policy::api::{InvalidApi, Owner, WORKLOADS, WorkloadSelector, boolean_in_file};
use quorate_tokens::settings::config::values::{AuthMethod, DeclaredType};
use serde_json::{Value, json};

/// Advice for a secret that a file cannot have as it is written.
pub const REFERENCE: &str = r#"write "&{secret:NAME}" to read it from the variable SECRET_NAME"#;

/// The fields that are lists of texts.
const LISTS: [&str; 6] = ["grantTypes", "redirectUris", "scopes", "origins", "logoutRedirectUris", "allowedGroups"];

/// Converts the fields. `stored_type` is the type of the client if they state none.
///
/// # Errors
/// The first invalid field.
pub fn attributes(id: &str, fields: &Object, stored_type: Option<DeclaredType>) -> Result<Object, InvalidApi> {
    if let Some(unknown) = fields.keys().find(|name| !FIELDS.contains(&name.as_str())) {
        return invalid(unknown, format!("unknown field; use one of {}", FIELDS.join(", ")));
    }

    let mut body = Object::new();
    let declared = read_type(&mut body, fields, stored_type)?;

    read_credentials(&mut body, fields, declared)?;
    read_lists(&mut body, fields)?;
    read_login(&mut body, fields)?;
    read_holders(&mut body, id, fields)?;

    let has_no_redirects = matches!(declared, Some(DeclaredType::Service | DeclaredType::Device));
    let selects_grants = fields.contains_key(TYPE) && !fields.contains_key("grantTypes");
    if has_no_redirects && selects_grants && get(&body, REDIRECT_URIS).is_some() {
        return invalid(
            "redirectUris",
            "this type has no grant that uses them; use the type web or app, or state grantTypes",
        );
    }
    Ok(body)
}

/// Returns the type that the client will have.
fn read_type(
    body: &mut Object,
    fields: &Object,
    stored: Option<DeclaredType>,
) -> Result<Option<DeclaredType>, InvalidApi> {
    let declared = match fields.get(TYPE) {
        None => stored,
        Some(Value::Null) => None,
        Some(name) => match name.as_str().and_then(DeclaredType::from_name) {
            None => return invalid(TYPE, format!("must be one of {}", DeclaredType::NAMES.join(", "))),
            known => known,
        },
    };

    if declared.is_none()
        && let Some(field) = NEED_TYPE.into_iter().find(|field| fields.contains_key(*field))
    {
        return invalid(field, format!("needs a type; add `type` with one of {}", DeclaredType::NAMES.join(", ")));
    }
    if fields.contains_key(TYPE) {
        set(body, DECLARED_TYPE, declared.map(DeclaredType::name));
    }
    Ok(declared)
}

/// Reads `public`, `secret`, `secrets` and `keys`.
fn read_credentials(body: &mut Object, fields: &Object, declared: Option<DeclaredType>) -> Result<(), InvalidApi> {
    let stated_public = boolean(fields, "public")?;
    let of_type = declared.map(|declared| TypeDefaults::of(declared).public);
    if stated_public.zip(of_type).is_some_and(|(stated, implied)| stated != implied) {
        return invalid("public", "contradicts the type; remove it, because only app and device are public");
    }

    let secrets = secrets(fields)?;
    let has_keys = fields.get("keys").map(|value| keys::read(body, value)).transpose()? == Some(true);
    let secret_field = if fields.contains_key("secrets") { "secrets" } else { "secret" };

    if of_type == Some(true) && (has_keys || !secrets.is_empty()) {
        let field = if has_keys { "keys" } else { secret_field };
        return invalid(field, "a client of the type app or device has no credentials; remove it, or use the type web");
    }
    if stated_public == Some(true) && !secrets.is_empty() {
        return invalid("secret", "a public client has no secret; remove `secret` or `public`");
    }
    if has_keys && !secrets.is_empty() {
        return invalid(
            secret_field,
            "a client with `keys` cannot use a secret; write `secret: null`, or remove `keys`",
        );
    }

    if fields.get("secret").is_some_and(Value::is_null) {
        body.insert(REMOVE_SECRET.to_owned(), true.into());
    }
    if let Some(current) = secrets.first() {
        set(body, SECRET, *current);
        body.extend(declared.map(|_| (SECOND_SECRET.to_owned(), secrets.get(1).copied().into())));
    }

    let implied_public = of_type.filter(|_| fields.contains_key(TYPE)).or(secrets.first().map(|_| false));
    if let Some(is_public) = stated_public.or(implied_public) {
        set(body, CLIENT_TYPE, if is_public { "Public" } else { "Confidential" });
    }
    Ok(())
}

/// Returns the current secret and the second one, as far as the fields have them.
fn secrets(fields: &Object) -> Result<Vec<&str>, InvalidApi> {
    fn secret<'v>(field: &str, value: &'v Value) -> Result<&'v str, InvalidApi> {
        match value.as_str() {
            Some(text) if !text.is_empty() => Ok(text),
            _ => invalid(field, format!("must be a text that is not empty; put it in quotes, or {REFERENCE}")),
        }
    }

    match (fields.get("secret"), fields.get("secrets")) {
        (Some(_), Some(_)) => invalid("secrets", "cannot be combined with `secret`; remove one of the two"),
        (None | Some(Value::Null), None) => Ok(Vec::new()),
        (Some(only), None) => Ok(vec![secret("secret", only)?]),
        (None, Some(listed)) => match listed.as_array().map(Vec::as_slice) {
            Some([current]) => Ok(vec![secret("secrets[0]", current)?]),
            Some([current, second]) if current == second => {
                invalid("secrets[1]", "is the same as the first; give the first one a new value")
            }
            Some([current, second]) => Ok(vec![secret("secrets[0]", current)?, secret("secrets[1]", second)?]),
            _ => invalid("secrets", "must be a list of one or two, the current one first; `secret: null` removes all"),
        },
    }
}

fn read_lists(body: &mut Object, fields: &Object) -> Result<(), InvalidApi> {
    for field in LISTS {
        let Some(value) = fields.get(field) else { continue };

        // An empty list admits everybody, so deleting its last line must not be enough.
        if field == "allowedGroups" && value.is_null() {
            return invalid(field, "must be a list of groups; write [] to let all users sign in");
        }

        let texts = texts(field, value)?;
        if field == "grantTypes" && texts.is_empty() {
            return invalid(field, "must name at least one grant type, such as client_credentials");
        }
        if field == "allowedGroups"
            && let Some(index) = texts.iter().position(|name| name.trim().is_empty())
        {
            return invalid(&format!("{field}[{index}]"), "must be the name of a group");
        }
        if field.ends_with("Uris")
            && let Some(index) = texts.iter().position(|uri| uri.contains('*') && !redirect_uri(uri))
        {
            return invalid(
                &format!("{field}[{index}]"),
                "wildcards are not supported; list each URI that the application sends",
            );
        }

        attributes_of(field).for_each(|place| set(body, place, texts.clone()));
    }
    Ok(())
}

/// Reads `backchannelLogoutUri`, `consent` and `mfa`.
fn read_login(body: &mut Object, fields: &Object) -> Result<(), InvalidApi> {
    match fields.get("backchannelLogoutUri") {
        None => {}
        Some(value @ (Value::Null | Value::String(_))) => set(body, BACKCHANNEL_URI, value.clone()),
        Some(_) => return invalid("backchannelLogoutUri", "must be one URL, or null for none"),
    }

    match fields.get("consent").map(Value::as_str) {
        None => {}
        Some(Some(choice @ ("ask" | "skip"))) => set(body, SKIPS_CONSENT, choice == "skip"),
        Some(_) => return invalid("consent", "must be ask or skip"),
    }

    if let Some(is_required) = boolean(fields, "mfa")? {
        set(body, ACCEPTED_CLASSES, Vec::from_iter(is_required.then_some(mfa::CLASS)));
    }
    Ok(())
}

/// Reads `subject`, `owners` and `workloads`.
fn read_holders(body: &mut Object, id: &str, fields: &Object) -> Result<(), InvalidApi> {
    if let Some(subject) = fields.get("subject") {
        if subject.as_str().is_none_or(|subject| original_name(subject) != id) {
            return invalid(
                "subject",
                format!("must be that of an earlier client with this ID, such as {id} or {id}~~2"),
            );
        }
        set(body, SUBJECT, subject.clone());
    }

    if let Some(owners) = Owner::list_in(&Value::Object(fields.clone()))? {
        body.insert(OWNERS.to_owned(), Owner::list_to_json(&owners));
    }
    if let Some(given) = fields.get(WORKLOADS) {
        let bindings = WorkloadSelector::list_in(&json!({WORKLOADS: given}), WORKLOADS)?;
        body.insert(WORKLOADS.to_owned(), WorkloadSelector::list_to_json(&bindings));
    }
    Ok(())
}

fn boolean(fields: &Object, field: &str) -> Result<Option<bool>, InvalidApi> {
    match fields.get(field).map(boolean_in_file) {
        Some(None) => invalid(field, "must be true or false"),
        given => Ok(given.flatten()),
    }
}

/// Reads a list of texts. A key without a value is an empty list.
fn texts<'v>(field: &str, value: &'v Value) -> Result<Vec<&'v str>, InvalidApi> {
    let text = |(index, item): (usize, &'v Value)| match item.as_str() {
        Some(text) if !text.is_empty() => Ok(text),
        _ => invalid(&format!("{field}[{index}]"), "must be a text that is not empty"),
    };
    match value {
        Value::Null => Ok(Vec::new()),
        Value::Array(items) => items.iter().enumerate().map(text).collect(),
        _ => invalid(field, "must be a list, such as [one, other]"),
    }
}

/// Returns the whole client: the `declared` attributes over the `existing` client, or over the defaults for a new one.
pub fn completed(declared: &Object, existing: Option<&Object>) -> Object {
    let mut body = existing.cloned().unwrap_or_else(|| defaults::of(declared));
    body.remove("_rev");

    for (name, value) in declared {
        match (value, body.entry(name).or_insert_with(|| json!({}))) {
            (Value::Object(attributes), Value::Object(section)) => section.extend(attributes.clone()),
            (_, member) => member.clone_from(value),
        }
    }

    let has_method = get(&body, AUTH_METHOD).is_some_and(|method| method != "none");
    match get(declared, CLIENT_TYPE).and_then(Value::as_str) {
        Some("Public") => set(&mut body, AUTH_METHOD, "none"),
        Some(_) if !has_method => set(&mut body, AUTH_METHOD, AuthMethod::Basic.name()),
        _ => {}
    }
    keys::select_method(&mut body, declared, existing);

    if let Some(existing) = existing {
        defaults::follow_type(&mut body, existing);
    }
    body
}

#[cfg(test)]
mod tests {
    use super::*;

    const CORE: &str = "coreOAuth2ClientConfig";
    const ADVANCED: &str = "advancedOAuth2ClientConfig";
    const METHOD: &str = AUTH_METHOD.1;

    fn client(fields: Value, existing: Option<Value>) -> Value {
        let declared = attributes("orders", fields.as_object().expect("an object"), None).expect("valid");
        completed(&declared, existing.as_ref().and_then(Value::as_object)).into()
    }

    #[test]
    fn new_clients_get_defaults_for_their_use() {
        let service = json!({ADVANCED: {"grantTypes": ["client_credentials"], METHOD: "client_secret_basic"}});
        assert_eq!(client(json!({}), None), service);
        let web = client(json!({"redirectUris": ["https://web.example.com/cb"]}), None);
        assert_eq!(web[ADVANCED]["grantTypes"], json!(["client_credentials", "authorization_code", "refresh_token"]));
        assert_eq!(web[CORE]["scopes"], json!(["openid", "profile", "email"]));
        let app = client(json!({"public": "yes", "scopes": ["openid"]}), None);
        assert_eq!(app[ADVANCED]["grantTypes"], json!(["authorization_code", "refresh_token"]));
        assert_eq!((&app[ADVANCED][METHOD], &app[CORE]["scopes"]), (&json!("none"), &json!(["openid"])));
    }

    #[test]
    fn the_authentication_method_changes_only_with_the_client_type() {
        for (fields, before, after) in [
            (json!({"secret": "s"}), "private_key_jwt", "private_key_jwt"),
            (json!({"secret": "s"}), "none", "client_secret_basic"),
            (json!({"public": true}), "client_secret_post", "none"),
        ] {
            let existing = json!({ADVANCED: {METHOD: before}});
            assert_eq!(client(fields, Some(existing))[ADVANCED][METHOD], after);
        }
    }

    #[test]
    fn a_type_fills_only_the_values_that_nobody_has_set_or_holds() {
        let app = json!({"type": "app", "origins": ["https://shop.example.com"]});
        let grace = |stored: u64, held: &[&str]| {
            let existing = json!({ADVANCED: {"refreshTokenGracePeriod": stored}, "_protectedFields": held});
            client(app.clone(), Some(existing))[ADVANCED]["refreshTokenGracePeriod"].clone()
        };

        assert_eq!(grace(0, &[]), 30);
        assert_eq!(grace(5, &[]), 5);
        assert_eq!(grace(0, &["refreshTokenGracePeriod"]), 0);
    }
}

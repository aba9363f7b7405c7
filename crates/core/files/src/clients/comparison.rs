//! Compares two versions of a client, and describes the result with the fields of a file.

use super::{
    keys,
    table::{
        ACCEPTED_CLASSES, ALLOWED_GROUPS, ATTRIBUTES, AUTH_METHOD, FORMER_SECRET_LIFETIME, GRANT_TYPES, JWK_SET,
        JWKS_URI, LOGOUT_URIS, NEED_TYPE, ORIGINS, REDIRECT_URIS, SCOPES, SKIPS_CONSENT, STATUS, TYPE, declared_type,
        entries, get, is_public,
    },
};
use crate::section::{Change, SecretChange};
use quorate_crest::{Object, schema::AttributePath};
use quorate_policy::api::comparison::{
    Comparison, Effect,
    text::{code, codes, shown},
};
use quorate_tokens::settings::client::AuthMethod;
use serde_json::{Value, json};

/// A change of one field, in words.
type Finding = Option<(Effect, &'static str)>;

/// The versions before and after a change. An absent one is empty.
struct Versions<'v>([&'v Object; 2]);

impl Versions<'_> {
    fn lists(&self, place: AttributePath) -> [Value; 2] {
        self.0.map(|client| entries(client, place).into())
    }

    /// Returns `on` if the change makes a condition true, and `off` if it makes it false.
    fn switch(
        &self,
        holds: impl Fn(&Object) -> bool,
        on: (Effect, &'static str),
        off: (Effect, &'static str),
    ) -> Finding {
        match self.0.map(holds) {
            [false, true] => Some(on),
            [true, false] => Some(off),
            _ => None,
        }
    }
}

/// Compares two versions as the server returns them.
pub fn between(change: &Change<'_>) -> Comparison {
    let Change { name, before, after, .. } = *change;
    let absent = Object::new();
    let versions = Versions([before, after].map(|version| version.as_object().unwrap_or(&absent)));

    let mut result = Comparison::of("client", name);
    let client = result.object.clone();

    result.note_deletion(after);
    result.owners([&before["owners"], &after["owners"]]);
    result.list("workloads", [&before["workloads"], &after["workloads"]], |binding| {
        format!("workloads with {}: login as {client}", shown(binding))
    });
    result.list("keys", versions.0.map(key_entries).each_ref(), |key| format!("{}: login as {client}", key_name(key)));
    result.list("scopes", versions.lists(SCOPES).each_ref(), |scope| format!("{client}: scope {}", shown(scope)));
    if before.is_null() || after.is_null() {
        return result;
    }

    for (field, place, noun) in [
        ("grantTypes", GRANT_TYPES, "grant type"),
        ("redirectUris", REDIRECT_URIS, "redirect URI"),
        ("logoutRedirectUris", LOGOUT_URIS, "logout URI"),
        ("origins", ORIGINS, "origin"),
    ] {
        result.list(field, versions.lists(place).each_ref(), |entry| format!("{client}: {noun} {}", shown(entry)));
    }
    add_allowed_groups(&mut result, &versions);
    add_method(&mut result, &versions);

    for (field, finding) in [
        ("status", status(&versions)),
        ("public", client_type(&versions)),
        ("consent", consent(&versions)),
        ("mfa", accepted_logins(&versions)),
        ("secret", change.secret.map(|secret| secrets(secret, &versions))),
    ] {
        if let Some((effect, text)) = finding {
            result.add(effect, field, format!("{client}: {text}"));
        }
        result.mark_compared(&[field]);
    }

    note_removed_type(&mut result, &versions);
    result
}

/// Returns each key of a client, and each other attribute of `keys` as its name and value.
fn key_entries(client: &Object) -> Value {
    let entries = |(place, value): (AttributePath, &Value)| match place {
        JWK_SET => keys::in_set(value),
        (_, name) => vec![json!([name, value])],
    };

    keys::present(client).flat_map(entries).collect()
}

fn key_name(entry: &Value) -> String {
    match (entry[0].as_str(), entry["kid"].as_str()) {
        (Some(attribute), _) if attribute == JWKS_URI.1 => format!("the keys at {}", shown(&entry[1])),
        (Some(attribute), _) => format!("the keys in {}", code(attribute)),
        (None, Some(id)) => format!("key {}", code(id)),
        (None, None) => "a key without `kid`".to_owned(),
    }
}

/// Says which credentials count after a change of the authentication method, and what removing a key does not end.
fn add_method(result: &mut Comparison, versions: &Versions<'_>) {
    let (_, field) = AUTH_METHOD;
    let [before, after] = versions.0.map(keys::method);

    if before != after {
        let name = |method: Option<AuthMethod>| {
            method.map_or_else(|| "its secret, if it has one".to_owned(), |it| code(it.name()))
        };
        let text =
            format!("{}: it authenticates with {}, and no longer with {}", result.object, name(after), name(before));
        result.add(Effect::Changed, field, text);
        result.mark_compared(&[field]);
    }

    if result.findings.iter().any(|finding| finding.field == "keys" && finding.effect == Effect::Loses) {
        result.remarks.push(
            "removing a key ends no token; after a leak, set the status `Inactive`, and then `Active`".to_owned(),
        );
    }
}

/// An empty list admits everybody.
fn add_allowed_groups(result: &mut Comparison, versions: &Versions<'_>) {
    const FIELD: &str = "allowedGroups";
    let client = result.object.clone();
    let outside = |groups: &[Value]| {
        format!("users outside the groups {}: login to {client}", codes(groups.iter().filter_map(Value::as_str)))
    };

    match versions.0.map(|version| entries(version, ALLOWED_GROUPS)) {
        [[], []] => {}
        [[], groups] => result.add(Effect::Loses, FIELD, outside(groups)),
        [groups, []] => result.add(Effect::Gains, FIELD, outside(groups)),
        _ => result.list(FIELD, versions.lists(ALLOWED_GROUPS).each_ref(), |group| {
            format!("group {}: login to {client}", shown(group))
        }),
    }
    result.mark_compared(&[FIELD]);
}

fn status(versions: &Versions<'_>) -> Finding {
    versions.switch(
        |client| get(client, STATUS).is_some_and(|status| status == "Inactive"),
        (Effect::Loses, "all tokens, and it gets no new ones (it is deactivated)"),
        (Effect::Gains, "new tokens (it is activated)"),
    )
}

fn client_type(versions: &Versions<'_>) -> Finding {
    versions.switch(
        is_public,
        (Effect::Changed, "it becomes public, so it needs no secret and gets no tokens of its own"),
        (Effect::Changed, "it is no longer public, so it must authenticate"),
    )
}

fn consent(versions: &Versions<'_>) -> Finding {
    versions.switch(
        |client| get(client, SKIPS_CONSENT).is_some_and(|skips| *skips == true),
        (Effect::Weaker, "users are no longer asked for consent"),
        (Effect::Stricter, "users are asked for consent"),
    )
}

fn accepted_logins(versions: &Versions<'_>) -> Finding {
    match versions.0.map(|client| entries(client, ACCEPTED_CLASSES)) {
        [before, after] if before == after => None,
        [[], _] => {
            Some((Effect::Stricter, "only logins of certain classes are accepted, such as with a second factor"))
        }
        [_, []] => Some((Effect::Weaker, "any login is accepted, also without a second factor")),
        _ => Some((Effect::Changed, "the classes of logins that are accepted")),
    }
}

fn secrets(change: SecretChange, &Versions([_, after]): &Versions<'_>) -> (Effect, &'static str) {
    const OVERLAP: &str = "its secret (any current one stops working after `formerSecretLifetime` at the latest)";
    let has_overlap = get(after, FORMER_SECRET_LIFETIME).is_some_and(|seconds| *seconds != 0);

    match change {
        SecretChange::Overlapping => (Effect::Changed, OVERLAP),
        // Release 0.6 calls every change a replacement.
        SecretChange::Replaced if has_overlap && declared_type(after).is_none() => (Effect::Changed, OVERLAP),
        SecretChange::Replaced => {
            (Effect::Changed, "its secret (any current one stops working now, and all tokens end)")
        }
        SecretChange::Rotated => {
            (Effect::Changed, "its current secret (the secrets in the file work, any other stops now, and tokens stay)")
        }
        SecretChange::SecondEnded => (Effect::Loses, "its second secret (it stops working now, and tokens stay)"),
        SecretChange::Removed => (Effect::Loses, "its secret (it stops working now, and all tokens end)"),
    }
}

/// Names the settings that a file without a type leaves as they are.
fn note_removed_type(result: &mut Comparison, &Versions([before, after]): &Versions<'_>) {
    result.mark_compared(&[TYPE]);
    if declared_type(before).is_none() || declared_type(after).is_some() {
        return;
    }

    let is_set = |(field, place): &(&str, AttributePath)| {
        NEED_TYPE.contains(field) && get(after, *place).is_some_and(|value| *value != false)
    };
    let mut fields: Vec<&str> = ATTRIBUTES.into_iter().filter(is_set).map(|(field, _)| field).collect();
    fields.dedup();

    let staying = if fields.is_empty() { String::new() } else { format!("{} and ", codes(fields)) };
    let text =
        format!("without a type, {staying}the defaults of the type stay in force, but a file no longer controls them");
    result.remarks.push(text);
}

//! Consent that users have saved, in the attribute of their profile that the provider names
//! (`savedConsentAttribute`).
//!
//! | source         | requirement                                              | implemented in |
//! |----------------|----------------------------------------------------------|----------------|
//! | AM             | one value per client: `<client id> <scope> <scope> …`    | [`covers`]     |
//! | AM             | consent covers a request if all its scopes were saved    | [`covers`]     |
//! | RFC 6749 §10.2 | it is valid for this user and this client only           | [`covers`]     |
//! | G8             | the number of values is limited                          | [`save`]       |
//! |                | whoever withdraws an application's access is asked again | [`forget`]     |

use quorate_app::{
    app::{AppState, Purpose, WriteError},
    state::{consensus::Unavailable, user_profile},
};
use quorate_authn::profile::{Amended, amend};
use quorate_raft::{DocumentKey, RealmPath};
use quorate_tokens::{
    error::{Code, Error, Result},
    settings::provider::Provider,
};
use serde_json::{Map, Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// Largest number of clients for which a user's consent is saved.
const MAX_CLIENTS: usize = 200;

/// Attributes that must not hold consent, whatever the configuration says.
const OTHER_PURPOSE: [&str; 7] = [
    user_profile::USERNAME.name,
    user_profile::UID.name,
    user_profile::PASSWORD.name,
    user_profile::STATUS.name,
    "ismemberof",
    "roles",
    user_profile::QUESTIONS.name,
];

/// Returns the attribute if it can hold consent for the client. The format has no way to write an id with a space.
pub fn usable_attribute<'a>(attribute: Option<&'a str>, client_id: &str) -> Option<&'a str> {
    let is_free = |name: &&str| {
        !name.starts_with('_') && !OTHER_PURPOSE.iter().any(|taken| taken.to_lowercase() == name.to_lowercase())
    };
    attribute.filter(is_free).filter(|_| !client_id.contains(char::is_whitespace))
}

/// Returns the values that the profile has for the attribute, whose name is case-insensitive.
fn values<'p>(profile: &'p Map<String, Value>, attribute: &str) -> Vec<&'p str> {
    let held = profile.iter().find(|(name, _)| name.eq_ignore_ascii_case(attribute)).map(|(_, value)| value);
    match held {
        Some(Value::Array(values)) => values.iter().filter_map(Value::as_str).collect(),
        Some(Value::String(value)) => vec![value],
        _ => Vec::new(),
    }
}

fn scopes<'v>(values: &[&'v str], client_id: &str) -> BTreeSet<&'v str> {
    let of_client = values.iter().filter_map(|value| value.split_once(' ')).filter(|(client, _)| *client == client_id);
    of_client.flat_map(|(_, scopes)| scopes.split(' ')).collect()
}

/// Whether the user has saved consent for all of `scope`.
pub fn covers(profile: &Value, attribute: &str, client_id: &str, scope: &[Arc<str>]) -> bool {
    let Some(profile) = profile.as_object() else { return false };
    let values = values(profile, attribute);
    let saved = scopes(&values, client_id);
    !scope.is_empty() && scope.iter().all(|scope| saved.contains(&**scope))
}

/// Saves consent for `scope`, in addition to what is saved already. A full profile stays as it is: the user is then
/// asked again.
///
/// # Errors
/// 503 if it cannot be written.
pub async fn save(
    app: &AppState,
    user: &DocumentKey,
    attribute: &str,
    client_id: &str,
    scope: &[Arc<str>],
) -> Result<()> {
    let saved = amend(app, user, Purpose::Add, |profile| {
        let values: Vec<String> = values(profile, attribute).into_iter().map(str::to_owned).collect();
        let texts: Vec<&str> = values.iter().map(String::as_str).collect();
        let mut all = scopes(&texts, client_id);
        all.extend(scope.iter().map(|scope| &**scope));
        let others = texts.iter().filter(|value| value.split(' ').next() != Some(client_id));
        let mut kept: Vec<String> = others.map(|value| (*value).to_owned()).collect();
        if kept.len() >= MAX_CLIENTS || all.is_empty() {
            return Amended::Kept(());
        }
        kept.push(format!("{client_id} {}", all.into_iter().collect::<Vec<_>>().join(" ")));
        profile.retain(|name, _| !name.eq_ignore_ascii_case(attribute));
        profile.insert(attribute.to_owned(), json!(kept));
        Amended::Changed { value: (), ends: false }
    });
    match saved.await {
        Ok(_) | Err(WriteError::Unavailable(Unavailable::Memory(_))) => Ok(()),
        Err(WriteError::Unavailable(unavailable)) => Err(unavailable.into()),
        Err(error) => {
            tracing::warn!(%error, "consent was not saved");
            Err(Error::of(Code::ServerError))
        }
    }
}

/// Returns the attribute that holds consent in a realm.
fn attribute(app: &AppState, realm: &RealmPath) -> Option<Box<str>> {
    Provider::of(app, realm).openid.consent_attribute.clone()
}

/// Returns the clients for which a user has saved consent, each with its scopes.
pub fn all(app: &AppState, user: &DocumentKey) -> BTreeMap<String, Vec<String>> {
    let (attribute, profile) = (attribute(app, &user.realm), app.views().entry(user));
    let profile = profile.as_ref().and_then(|entry| entry.json().as_object());
    let values =
        profile.zip(usable_attribute(attribute.as_deref(), "")).map(|(profile, attribute)| values(profile, attribute));
    let mut all: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (client, scopes) in values.iter().flatten().filter_map(|value| value.split_once(' ')) {
        all.entry(client.to_owned()).or_default().extend(scopes.split(' ').map(str::to_owned));
    }
    all
}

/// Removes the consent that a user has saved for a client.
///
/// # Errors
/// If the change was not written.
pub async fn forget(app: &AppState, user: &DocumentKey, client_id: &str) -> std::result::Result<(), WriteError> {
    let attribute = attribute(app, &user.realm);
    let Some(attribute) = usable_attribute(attribute.as_deref(), client_id) else { return Ok(()) };
    let forgotten = amend(app, user, Purpose::EndAccess, |profile| {
        let before: Vec<String> = values(profile, attribute).into_iter().map(str::to_owned).collect();
        let is_other = |value: &&String| value.split(' ').next() != Some(client_id);
        let kept: Vec<&String> = before.iter().filter(is_other).collect();
        if kept.len() == before.len() {
            return Amended::Kept(());
        }
        profile.retain(|name, _| !name.eq_ignore_ascii_case(attribute));
        profile.insert(attribute.to_owned(), json!(kept));
        Amended::Changed { value: (), ends: false }
    });
    forgotten.await.map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn consent_is_for_one_client_and_its_scopes() {
        let scope = |text: &str| text.split(' ').map(Arc::from).collect::<Vec<Arc<str>>>();
        let profile = json!({ "oauth2Consent": ["shop openid profile", "shop email", "shopping read", "x"] });
        let covers = |client: &str, asked: &str| covers(&profile, "OAuth2consent", client, &scope(asked));
        assert!(covers("shop", "openid") && covers("shop", "email openid profile") && covers("shopping", "read"));
        for (client, asked) in [("shop", "read"), ("shop", "openid read"), ("x", "openid"), ("Shop", "openid")] {
            assert!(!covers(client, asked), "{client} {asked}");
        }
    }

    #[test]
    fn consent_never_replaces_other_data() {
        assert_eq!(usable_attribute(Some("oauth2Consent"), "shop"), Some("oauth2Consent"));
        for attribute in ["userPassword", "_verifier", "username"] {
            assert_eq!(usable_attribute(Some(attribute), "shop"), None, "{attribute}");
        }
        assert_eq!((usable_attribute(Some("a"), "my shop"), usable_attribute(None, "shop")), (None, None));
    }
}

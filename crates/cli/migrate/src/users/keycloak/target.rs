//! The realm that receives an import.

use quorate_commands::{
    admin::{Expected, Reply, RetryTimer, Session, Unreachable},
    transfer::{
        realm_named, realm_path,
        report::{Entry, Verdict},
    },
};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::io;

/// A resource with settings.
#[derive(Clone, Copy)]
pub(super) enum Resource {
    Authentication,
    Provider,
    Session,
}

impl Resource {
    const fn path(self) -> &'static str {
        match self {
            Self::Authentication => "realm-config/authentication",
            Self::Provider => "realm-config/services/oauth-oidc",
            Self::Session => "realm-config/services/session",
        }
    }
}

/// Settings of one resource, and the changes that make them stricter.
pub(super) struct Settings {
    resource: Resource,
    /// The values that apply now; null if the realm does not exist.
    pub current: Value,
    /// Whether the realm has no values of its own.
    is_inherited: bool,
    /// Section, attribute and new value.
    changes: Vec<(&'static str, &'static str, Value)>,
}

impl Settings {
    pub fn is_realm_missing(&self) -> bool {
        self.current.is_null()
    }

    pub fn set(&mut self, section: &'static str, name: &'static str, value: impl Into<Value>) {
        let value = value.into();
        if self.current[section][name] != value {
            self.changes.push((section, name, value));
        }
    }

    /// Lowers a number to `limit`. Zero and less stand for "no limit".
    pub fn at_most(&mut self, section: &'static str, name: &'static str, limit: u64) {
        if self.current[section][name].as_u64().is_none_or(|current| current == 0 || current > limit) {
            self.set(section, name, limit);
        }
    }

    /// Raises a number to `limit`.
    pub fn at_least(&mut self, section: &'static str, name: &'static str, limit: u64) {
        if self.current[section][name].as_u64().is_none_or(|current| current < limit) {
            self.set(section, name, limit);
        }
    }
}

/// Returns the resource in the response to a read; null if the server says that there is none. No other response may
/// make a resource look new.
pub(super) fn existing(path: &str, reply: Reply) -> io::Result<Value> {
    if reply.is_not_found() {
        return Ok(Value::Null);
    }
    if reply.is_ok() && reply.json.is_object() {
        return Ok(reply.json);
    }

    let cause = reply.message();
    Err(io::Error::other(format!(
        "cannot tell whether {path} exists ({cause}): repeat the import, as an administrator of the realm"
    )))
}

/// Realm on the server.
pub(crate) struct Target<'t> {
    pub session: &'t mut Session,
    pub realm: &'t str,
    pub dry_run: bool,
    pub restore_deleted: bool,
}

impl Target<'_> {
    fn send(&mut self, method: &str, path: &str, body: Option<&Value>) -> Result<Reply, Unreachable> {
        self.send_if(method, path, body, &Expected::Any)
    }

    pub(super) fn send_if(
        &mut self,
        method: &str,
        path: &str,
        body: Option<&Value>,
        expected: &Expected,
    ) -> Result<Reply, Unreachable> {
        let has_one_version = path.starts_with("realm-config/") || path.starts_with("apis");
        let version = if has_one_version { "protocol=2.1,resource=1.0" } else { "protocol=2.1,resource=4.0" };
        let path = format!("{}/{path}", realm_path(self.realm));
        let mut timer = RetryTimer::default();
        loop {
            match self.session.send_if(method, &path, version, body, expected) {
                Ok(reply) => return Ok(reply),
                Err(error) => timer.wait_after(error)?,
            }
        }
    }

    /// Creates the realm, unless it exists.
    pub fn create_realm(&mut self) -> Result<(), Unreachable> {
        const PATH: &str = "/global-config/realms?_action=create";
        if !self.settings(Resource::Authentication)?.is_realm_missing() {
            return Ok(());
        }
        if self.dry_run {
            let cause = format!("a dry run of users needs the realm {}: create it first", self.realm);
            return Err(io::Error::other(cause).into());
        }

        let (parent, name) = self.realm.rsplit_once('/').unwrap_or_default();
        let realm = json!({"name": name, "parentPath": realm_named(parent), "active": true, "aliases": []});
        let reply = self.session.send("POST", PATH, "protocol=2.1,resource=1.0", Some(&realm))?;

        match reply.is_ok() {
            true => Ok(()),
            false => Err(Unreachable::Rejected { path: PATH.to_owned(), message: reply.message() }),
        }
    }

    /// Returns a resource of the realm; null if it does not exist.
    pub(super) fn read(&mut self, path: &str) -> Result<Value, Unreachable> {
        let reply = self.send("GET", path, None)?;
        Ok(existing(path, reply)?)
    }

    /// Returns the result of an action; `None` if the server's release or format level lacks the action.
    pub(super) fn action<T: DeserializeOwned>(
        &mut self,
        collection: &str,
        name: &str,
        body: &Value,
    ) -> Result<Option<T>, Unreachable> {
        let path = format!("{collection}?_action={name}");
        let reply = self.send("POST", &path, Some(body))?;
        if [409, 501].contains(&reply.status) && reply.json["code"] == reply.status {
            return Ok(None);
        }

        let result = reply.is_ok().then(|| T::deserialize(&reply.json).ok()).flatten();
        result.map(Some).ok_or_else(|| Unreachable::Rejected { path, message: reply.message() })
    }

    /// Whether the cluster is at format level 6 or higher, with which the list of imported users begins.
    pub(super) fn has_format_level_6(&mut self) -> Result<bool, Unreachable> {
        let empty_page = serde_json::json!({"from": char::MAX});

        Ok(self.action::<Value>("users", "listImported", &empty_page)?.is_some())
    }

    /// Reads settings. Those that cannot be read stop the import, because they may be stricter than the export's.
    pub(super) fn settings(&mut self, resource: Resource) -> Result<Settings, Unreachable> {
        let mut current = self.read(resource.path())?;

        // Until a realm has a service of its own, the cluster's values apply.
        let is_inherited = current.is_null();
        if is_inherited && !matches!(resource, Resource::Authentication) {
            let path = format!("{}?_action=template", resource.path());
            current = existing(resource.path(), self.send("POST", &path, Some(&json!({})))?)?;
        }
        Ok(Settings { resource, current, is_inherited, changes: Vec::new() })
    }

    /// Returns the settings of the realm's identity providers.
    pub(super) fn all_identity_providers(&mut self) -> Result<Vec<Value>, Unreachable> {
        let path = "realm-config/services/SocialIdentityProviders?_action=nextdescendents";
        let response = existing(path, self.send("POST", path, Some(&json!({})))?)?;
        Ok(response["result"].as_array().cloned().unwrap_or_default())
    }

    /// Returns the names of those that are enabled.
    pub(super) fn identity_providers(&mut self) -> Result<Vec<String>, Unreachable> {
        let providers = self.all_identity_providers()?;
        let enabled = providers.iter().filter(|provider| provider["enabled"] != false);
        Ok(enabled.filter_map(|provider| provider["_id"].as_str().map(str::to_owned)).collect())
    }

    /// Writes the changes, and returns the entry of each for the report.
    pub(super) fn write(&mut self, settings: Settings) -> Result<Vec<Entry>, Unreachable> {
        let Settings { resource, is_inherited, changes, .. } = settings;
        let mut body = json!({});
        for (section, name, value) in &changes {
            body[*section][*name] = value.clone();
        }

        let error = if changes.is_empty() || self.dry_run {
            None
        } else {
            // A creation fails if the realm does have values of its own, which may be stricter.
            let reply = match is_inherited {
                true => self.send("POST", &format!("{}?_action=create", resource.path()), Some(&body))?,
                false => self.send("PUT", resource.path(), Some(&body))?,
            };
            (!reply.is_ok()).then(|| reply.message())
        };

        let entry = |(_, name, value): (&str, &str, Value)| Entry {
            realm: self.realm.to_owned(),
            object: format!("setting {name}: {}", value.as_str().map_or_else(|| value.to_string(), str::to_owned)),
            verdict: if error.is_some() { Verdict::Failed } else { Verdict::Updated },
            notes: Vec::from_iter(error.clone()),
        };
        Ok(changes.into_iter().map(entry).collect())
    }

    /// Adds `mail` to the attributes with which users sign in.
    pub fn allow_email_login(&mut self) -> Result<Entry, Unreachable> {
        const SECTION: &str = "advancedOAuth2Config";
        const SETTING: &str = "authenticationAttributes";

        let mut provider = self.settings(Resource::Provider)?;
        let mut attributes =
            provider.current[SECTION][SETTING].as_array().cloned().unwrap_or_else(|| vec![json!("uid")]);
        if !attributes.contains(&json!("mail")) {
            attributes.push(json!("mail"));
            provider.set(SECTION, SETTING, attributes);
        }

        let written = self.write(provider)?.pop();
        let verdict = written.as_ref().map_or(Verdict::Unchanged, |entry| entry.verdict);
        let errors = written.into_iter().flat_map(|entry| entry.notes);
        let notes = errors.map(|error| format!("add mail to the provider's {SETTING}: {error}")).collect();
        Ok(Entry { realm: self.realm.to_owned(), object: "sign-in by email".to_owned(), verdict, notes })
    }

    /// Whether administrators sign in to this realm, so that its MFA policy or lockout could lock them out, and end the import.
    pub(super) fn has_administrators(&self) -> bool {
        self.realm == "/" || self.realm.eq_ignore_ascii_case(self.session.realm())
    }
}

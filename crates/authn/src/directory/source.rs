//! Settings of `LdapDecisionNode` and of modules of type `ldap`. They say the same under different names.
//!
//! | setting of AM                                      | here                                                    |
//! |----------------------------------------------------|---------------------------------------------------------|
//! | servers, bases, names, filter, scope, mode, policy | as in AM                                                |
//! | `returnUserDn`                                     | no effect: `userProfileAttribute` always names the user |
//! | `trustAllServerCertificates`                       | no effect: `directories.ca` names the CAs               |
//! | `heartbeatInterval`, `ldapOperationsTimeout`       | no effect: the limits are fixed                         |
//! | `mtlsEnabled`                                      | refused: there are no client certificates               |

use super::LoginError;
use crate::upstream_groups::Mappings;
use ldap3::Scope;
use quorate_app::{
    app::AppState,
    state::{attributes::canonical, principal::is_name, user_profile},
};
use quorate_crypto::encrypted_attribute::decrypt_attribute;
use quorate_outbound::ldap::{Directory, Login, Person, Security, Server};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::{Map, Value};
use std::{sync::Arc, time::Duration};
use zeroize::Zeroizing;

/// Attributes of people that a new user gets if the settings name none.
const USUAL: [&str; 6] = [
    user_profile::COMMON_NAME.name,
    user_profile::DISPLAY_NAME.name,
    user_profile::GIVEN_NAME.name,
    user_profile::MAIL.name,
    user_profile::SURNAME.name,
    user_profile::TELEPHONE_NUMBER.name,
];

/// Attributes in which directories list the groups of a person.
pub(super) const MEMBER_OF: [&str; 2] = ["memberOf", "isMemberOf"];

/// Attributes with which directories disable an account, each with that value. OpenLDAP's time stands for a lock that only
/// an administrator ends.
const DISABLED: [(&str, &str); 4] = [
    ("nsAccountLock", "true"),
    ("ds-pwp-account-disabled", "true"),
    ("loginDisabled", "true"),
    ("pwdAccountLockedTime", "000001010000Z"),
];

/// Flags of an account in Active Directory. The second bit disables it.
const ACCOUNT_CONTROL: &str = "userAccountControl";

/// Names of the settings.
#[derive(Debug)]
pub struct Names {
    primary: &'static str,
    secondary: &'static str,
    bases: &'static str,
    login: &'static str,
    password: &'static str,
    profile: &'static str,
    search: &'static str,
    filter: &'static str,
    scope: &'static str,
    mode: &'static str,
    created: &'static str,
    policy: &'static str,
    /// Minimum length of a new password.
    pub minimum: &'static str,
}

/// Settings of nodes.
pub const NODE: Names = Names {
    primary: "primaryServers",
    secondary: "secondaryServers",
    bases: "accountSearchBaseDn",
    login: "adminDn",
    password: "adminPassword",
    profile: "userProfileAttribute",
    search: "searchFilterAttributes",
    filter: "userSearchFilter",
    scope: "searchScope",
    mode: "ldapConnectionMode",
    created: "userCreationAttrs",
    policy: "beheraEnabled",
    minimum: "minimumPasswordLength",
};

/// Settings of modules.
pub const MODULE: Names = Names {
    primary: "primaryLdapServer",
    secondary: "secondaryLdapServer",
    bases: "userSearchStartDN",
    login: "userBindDN",
    password: "userBindPassword",
    profile: "userProfileRetrievalAttribute",
    search: "userSearchAttributes",
    filter: "userSearchFilter",
    scope: "searchScope",
    mode: "openam-auth-ldap-connection-mode",
    created: "profileAttributeMappings",
    policy: "beheraPasswordPolicySupportEnabled",
    minimum: "minimumPasswordLength",
};

/// A directory, and how its people become users.
#[derive(Clone)]
pub struct Source {
    /// The directory.
    pub directory: Arc<Directory>,
    /// Name under which users record what they have from this source.
    pub(super) name: String,
    /// Groups here for those of the directory.
    pub(super) mappings: Mappings,
    /// Time between two checks of all accounts; `None` for no checks.
    pub(super) check_interval: Option<Duration>,
    /// Attribute with the user name.
    pub(super) profile: String,
    /// Attributes of new users, each with that of the directory.
    created: Vec<(String, String)>,
}

/// Returns the texts in a list, or the only text.
fn texts(value: Option<&Value>) -> Vec<&str> {
    let texts = match value {
        Some(Value::Array(values)) => values.iter().filter_map(Value::as_str).collect(),
        Some(Value::String(text)) => vec![text.as_str()],
        _ => Vec::new(),
    };
    texts.into_iter().map(str::trim).filter(|text| !text.is_empty()).collect()
}

/// Removes the name of an AM server that an entry may be for: `am.example.com | ldap.example.com:389`.
fn for_all(entry: &str) -> &str {
    entry.rsplit('|').next().unwrap_or(entry).trim()
}

fn server(entry: &str, security: Security) -> Option<Server> {
    let entry = for_all(entry);
    let usual = if security == Security::Tls { 636 } else { 389 };
    let (host, port) = match entry.rsplit_once(':') {
        Some((host, port)) if !host.contains(':') || host.ends_with(']') => (host, port.parse().ok()?),
        _ => (entry, usual),
    };
    (!host.is_empty()).then(|| Server { host: host.to_owned(), port })
}

/// Reads a setting that may be a boolean or its text.
pub fn flag(stored: &Map<String, Value>, name: &str, default: bool) -> bool {
    match stored.get(name) {
        Some(Value::Bool(flag)) => *flag,
        Some(Value::String(text)) => text.parse().unwrap_or(default),
        _ => default,
    }
}

impl Source {
    /// Reads the settings of the module `name`, which has the type `ldap`.
    ///
    /// # Errors
    /// If there is no such module, or its settings are wrong.
    pub fn of_module(app: &AppState, realm: &RealmPath, name: &str) -> Result<Self, LoginError> {
        let key = DocumentKey::new(realm, Kind::AuthenticationModule, &format!("ldap/{name}"));
        let entry = app.views().entry(&key);
        let stored = entry.as_deref().and_then(|entry| entry.json().as_object());
        let missing = || LoginError::Misconfigured(format!("the realm has no module {name} of type ldap").into());
        Self::read(app, &key, stored.ok_or_else(missing)?, &MODULE)
    }

    /// Reads the settings in the document `key`.
    ///
    /// # Errors
    /// If something is missing or not valid.
    pub fn read(
        app: &AppState,
        key: &DocumentKey,
        stored: &Map<String, Value>,
        names: &Names,
    ) -> Result<Self, LoginError> {
        let wrong = |why: &'static str| LoginError::Misconfigured(why.into());
        let all = |name: &str| texts(stored.get(name));
        let text = |name: &str| all(name).first().map(|text| (*text).to_owned());
        if flag(stored, "mtlsEnabled", false) {
            return Err(wrong("client certificates for directories are not supported here"));
        }
        let letters = |text: String| text.to_ascii_uppercase().replace(['_', ' '], "");
        let security = match text(names.mode).map(letters).as_deref() {
            None | Some("LDAP") => Security::Plain,
            Some("LDAPS") => Security::Tls,
            Some("STARTTLS") => Security::StartTls,
            Some(_) => return Err(wrong("the connection mode of the directory is unknown")),
        };
        let scope = match text(names.scope).map(letters).as_deref() {
            None | Some("SUBTREE") => Scope::Subtree,
            Some("ONELEVEL") => Scope::OneLevel,
            Some("OBJECT") => Scope::Base,
            Some(_) => return Err(wrong("the search scope of the directory is unknown")),
        };
        let servers = all(names.primary).into_iter().chain(all(names.secondary)).map(|entry| server(entry, security));
        let servers: Vec<Server> =
            servers.collect::<Option<_>>().ok_or_else(|| wrong("a directory server is not HOST:PORT"))?;
        let bases: Vec<String> = all(names.bases).into_iter().map(|base| for_all(base).to_owned()).collect();
        if servers.is_empty() || bases.is_empty() {
            return Err(wrong("the directory has no server, or no DN to start the search"));
        }
        let sealed = decrypt_attribute(app.keys(), key, stored, names.password);
        let sealed = sealed.map_err(|_| wrong("the password for the directory cannot be decrypted"))?;
        // Only a script that configures the node has it in plaintext.
        let plain = stored.get(names.password).and_then(Value::as_str).map(|text| Zeroizing::new(text.to_owned()));
        let login = text(names.login).map(|dn| Login { dn, password: sealed.or(plain).unwrap_or_default() });
        let profile = text(names.profile).unwrap_or_else(|| "uid".to_owned());
        let mut search: Vec<String> = all(names.search).into_iter().map(str::to_owned).collect();
        if search.is_empty() {
            search.push(profile.clone());
        }
        let mut created: Vec<(String, String)> = all(names.created).into_iter().map(pair).collect();
        if created.is_empty() {
            created = USUAL.map(|name| (name.to_owned(), name.to_owned())).to_vec();
        }
        let wanted = [profile.as_str(), user_profile::STATUS.name]
            .into_iter()
            .chain(created.iter().map(|(_, own)| own.as_str()));
        let mut attributes: Vec<String> = wanted.map(str::to_owned).collect();
        let mappings = Mappings::read(stored.get("groupMappings"));
        let seconds = stored.get("accountCheckSeconds").and_then(Value::as_u64).filter(|seconds| *seconds > 0);
        if mappings.upstream().next().is_some() {
            attributes.extend(MEMBER_OF.map(str::to_owned));
        }
        if seconds.is_some() {
            attributes.extend(DISABLED.map(|(name, _)| name).into_iter().chain([ACCOUNT_CONTROL]).map(str::to_owned));
        }
        let is_attribute = |name: &String| {
            let is_legal = |byte: u8| byte.is_ascii_alphanumeric() || b"-.;_".contains(&byte);
            !name.is_empty() && name.bytes().all(is_legal)
        };
        if !search.iter().chain(&attributes).all(is_attribute) {
            return Err(wrong("an attribute of the directory has a name that no attribute can have"));
        }
        let directory = Directory {
            servers,
            security,
            login,
            bases,
            scope,
            names: search,
            filter: text(names.filter),
            attributes,
            policy: flag(stored, names.policy, true),
        };
        let (name, check_interval) = (format!("directory:{}", key.id), seconds.map(Duration::from_secs));
        Ok(Self { directory: Arc::new(directory), name, mappings, check_interval, profile, created })
    }

    /// Returns the name of the user that a person is; `None` if there is not exactly one that can be used.
    pub fn user_name<'p>(&self, person: &'p Person) -> Option<&'p str> {
        match person.values(&self.profile) {
            [name] => Some(name),
            // The order of values is not defined, but the one in the RDN is stable.
            names => {
                let (_, named) = person.dn.split([',', '+']).next()?.split_once('=')?;
                names.iter().find(|name| name.eq_ignore_ascii_case(named))
            }
        }
        .map(String::as_str)
        .filter(|name| is_name(name))
    }

    /// Whether the directory has disabled the account.
    pub fn is_inactive(&self, person: &Person) -> bool {
        let first = |name: &str| person.values(name).first();
        first(user_profile::STATUS.name).is_some_and(|status| !status.eq_ignore_ascii_case("active"))
            || DISABLED.iter().any(|(name, closed)| first(name).is_some_and(|value| value.eq_ignore_ascii_case(closed)))
            || first(ACCOUNT_CONTROL).and_then(|flags| flags.parse::<u64>().ok()).is_some_and(|flags| flags & 2 != 0)
    }

    /// Returns the attributes for a new user. There are none that name the user, or give rights.
    pub fn attributes<'s>(&'s self, person: &'s Person) -> impl Iterator<Item = (String, &'s [String])> {
        self.created.iter().filter_map(|(local, own)| {
            let local = canonical(local)?.into_owned();
            let is_free = ![user_profile::UID.name, user_profile::STATUS.name, user_profile::ALIASES.name]
                .contains(&local.as_str());
            let values = person.values(own);
            (is_free && !values.is_empty()).then_some((local, values))
        })
    }
}

/// Reads a pair `attribute of the user|attribute of the directory`, or one name for both.
fn pair(entry: &str) -> (String, String) {
    let (local, own) = entry.split_once('|').unwrap_or((entry, entry));
    (local.trim().to_owned(), own.trim().to_owned())
}

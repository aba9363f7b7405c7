//! Settings of `LdapDecisionNode` and of modules of type `ldap`. They say the same under different names.
//!
//! | setting of AM                                      | here                                                    |
//! |----------------------------------------------------|---------------------------------------------------------|
//! | servers, bases, names, filter, scope, mode, policy | as in AM                                                |
//! | `returnUserDn`                                     | no effect: `userProfileAttribute` always names the user |
//! | `trustAllServerCertificates`                       | no effect: `directories.ca` names the CAs               |
//! | `heartbeatInterval`, `ldapOperationsTimeout`       | no effect: the limits are fixed                         |
//! | `mtlsEnabled`                                      | refused: there are no client certificates               |

use super::{LoginError, standing::Standing};
use crate::upstream_groups::{GroupIds, Mappings};
use ldap3::Scope;
use quorate_app::{
    app::AppState,
    state::{
        attributes::canonical,
        directories::{self, for_all, texts},
        dn::Dn,
        links::ENTRY_IDENTIFIERS,
        principal::is_name,
        sources, user_profile,
    },
};
use quorate_crypto::encrypted_attribute::decrypt_attribute;
use quorate_outbound::ldap::{Directory, Login, Person, Security, Server};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::{Map, Value};
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use zeroize::Zeroizing;

/// Attributes of people that a user gets if the settings name none.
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

/// Attribute with the name that a `posixGroup` lists (RFC 2307).
pub(super) const POSIX_NAME: &str = "uid";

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
    bases: directories::BASES_OF_NODE,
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
    bases: directories::BASES_OF_MODULE,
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
    pub(super) realm: RealmPath,
    /// The node or module.
    pub(super) key: DocumentKey,
    /// This source, as users record it.
    pub(super) origin: sources::Source,
    /// `origin` as text.
    pub(super) name: String,
    /// Attributes that identify an entry, say whether it is active, and go into the profile.
    pub(super) status_attributes: Vec<String>,
    /// Those, and the attributes that lead to the entry's groups.
    pub(super) group_attributes: Vec<String>,
    /// The groups that the mappings mean, by their spelling there.
    pub(super) mapped: BTreeMap<String, Dn>,
    /// Groups here for those that the directory no longer has. These are not in `mapped`.
    pub(super) missing: GroupIds,
    /// Groups here for those that the service account does not find.
    pub(super) not_found: GroupIds,
    /// Groups here for those whose members cannot be read.
    pub(super) hidden: GroupIds,
    /// The DNs of the mappings whose groups no longer have them. Another group may.
    pub(super) vacated: BTreeMap<String, Dn>,
    /// Groups here for those of the directory.
    pub(super) mappings: Mappings,
    /// Time between two checks of all accounts; `None` for no checks.
    pub(super) check_interval: Option<Duration>,
    /// Attribute with the user name.
    pub(super) profile: String,
    /// Attributes of users, each with that of the directory.
    pub(super) created: Vec<(String, String)>,
    bases: Vec<Dn>,
}

/// Returns the keys of a realm's nodes and modules that describe a directory.
pub(super) fn keys(app: &AppState, realm: &RealmPath) -> Vec<DocumentKey> {
    let mut keys = Vec::new();

    for (kind, prefix) in directories::DOCUMENTS {
        let rows = app.rows(realm, kind);
        let own = rows.iter().filter(|row| row.id.starts_with(prefix));
        keys.extend(own.map(|row| DocumentKey::new(realm, kind, &row.id)));
    }
    keys
}

/// Reads the time between two checks of all accounts; `None` for no checks.
pub(super) fn check_interval(stored: &Map<String, Value>) -> Option<Duration> {
    let seconds = stored.get("accountCheckSeconds").and_then(Value::as_u64);

    seconds.filter(|seconds| *seconds > 0).map(Duration::from_secs)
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
        Self::stored(app, &DocumentKey::new(realm, Kind::AuthenticationModule, &format!("ldap/{name}")))
    }

    /// Reads the settings of a stored node or module.
    pub(super) fn stored(app: &AppState, key: &DocumentKey) -> Result<Self, LoginError> {
        let entry = app.views().entry(key);
        let stored = entry.as_deref().and_then(|entry| entry.json().as_object());
        let missing = || LoginError::Misconfigured(format!("the realm has no node or module {}", key.id).into());

        let names = if key.kind == Kind::Node { &NODE } else { &MODULE };
        Self::read(app, key, stored.ok_or_else(missing)?, names)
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

        let identifying = [profile.as_str(), user_profile::CREATED.name].into_iter().chain(ENTRY_IDENTIFIERS);
        let mut status_attributes: Vec<String> = identifying.map(str::to_owned).collect();
        status_attributes.extend(Standing::attributes().map(str::to_owned));
        status_attributes.extend(created.iter().map(|(_, own)| own.clone()));

        let mappings = Mappings::read(stored.get("groupMappings"));
        let parsed = |group: &str| Dn::parse(group).map(|dn| (group.to_owned(), dn));
        let mapped: BTreeMap<String, Dn> = mappings.upstream().filter_map(parsed).collect();

        let mut group_attributes = status_attributes.clone();
        if !mapped.is_empty() {
            group_attributes.extend(MEMBER_OF.into_iter().chain([POSIX_NAME]).map(str::to_owned));
        }

        let attributes = group_attributes.clone();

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

        let origin = sources::Source::Directory(key.id.clone());
        Ok(Self {
            bases: directory.bases.iter().filter_map(|base| Dn::parse(base)).collect(),
            directory: Arc::new(directory),
            realm: key.realm.clone(),
            key: key.clone(),
            name: origin.to_string(),
            origin,
            status_attributes,
            group_attributes,
            mapped,
            missing: GroupIds::new(),
            not_found: GroupIds::new(),
            hidden: GroupIds::new(),
            vacated: BTreeMap::new(),
            mappings,
            check_interval: check_interval(stored),
            profile,
            created,
        })
    }

    /// Whether the source searches this entry, or a part of what is below it.
    pub(super) fn reaches(&self, place: &Dn) -> bool {
        self.bases.iter().any(|base| base.overlaps(place))
    }

    /// Returns the realm's other sources whose settings are valid.
    pub(super) fn siblings(&self, app: &AppState) -> Vec<Self> {
        let all = keys(app, &self.realm).into_iter().filter_map(|key| Self::stored(app, &key).ok());

        all.filter(|other| other.name != self.name).collect()
    }

    /// Returns one copy of this source for each of its servers, which asks only that one.
    pub(super) fn for_each_server(&self) -> Vec<Self> {
        let with_only = |server: &Server| {
            let directory = Directory { servers: vec![server.clone()], ..Directory::clone(&self.directory) };
            Self { directory: Arc::new(directory), ..self.clone() }
        };

        self.directory.servers.iter().map(with_only).collect()
    }

    /// Whether another source names the same entries by another attribute.
    pub(super) fn has_rival_names(&self, app: &AppState) -> bool {
        let is_rival = |other: &Self| {
            !other.profile.eq_ignore_ascii_case(&self.profile) && other.bases.iter().any(|base| self.reaches(base))
        };

        self.siblings(app).iter().any(is_rival)
    }

    /// Returns the groups here to which the mappings lead from those groups of the directory for which `has` holds.
    pub(super) fn local_groups(&self, has: impl Fn(&Dn) -> bool) -> GroupIds {
        self.mappings.apply(|group| self.mapped.get(group).is_some_and(&has))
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

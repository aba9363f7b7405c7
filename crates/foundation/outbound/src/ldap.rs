//! Directories: LDAP servers (RFC 4511) that know people and verify their passwords.
//!
//! | requirement                                                                  | implemented in          |
//! |------------------------------------------------------------------------------|-------------------------|
//! | find somebody by name, with the rights of a service account                  | [`Directories::find`]   |
//! | search for several things at once, and say whether the results are complete  | [`Directories::search`] |
//! | verify a password on a connection with which nothing else is done            | [`Directories::verify`] |
//! | change a password, with the rights of its owner                              | [`Directories::change`] |
//! | servers in order; one that fails is left alone for a while, then used again  | `pool`                  |
//! | connections are used again                                                   | `pool`                  |
//! | an answer or a failure within 8 seconds                                      | [`DirectorySettings`]            |
//! | only public servers with encryption, unless the configuration names the host | [`DirectorySettings`]            |
//! | certificates are verified, and messages measured before they are parsed      | `wire`, `ber`           |
//! | referrals are not followed: a password goes to the configured servers only   | `Job`                   |
//!
//! An empty password is never sent. Directories take it for a request to be nobody, which succeeds (RFC 4513 §5.1.2).

mod ber;
pub mod mock_ldap;
mod pool;
mod search;
pub mod verdict;
mod wire;

pub use search::{Gap, Query, Results};
pub use verdict::{Notice, PasswordRejection, Verdict};

use ldap3::{Ldap, LdapError, LdapResult, Scope, SearchEntry, SearchOptions, exop::PasswordModify, ldap_escape};
use pool::Pool;
use quorate_base::{
    boxed,
    text::egress::{AllowedHost, EgressPolicy},
};
use rustls::{ClientConfig, RootCertStore};
use std::{borrow::Cow, io, sync::Arc, time::Duration};
use tokio::runtime::Handle;
use zeroize::Zeroizing;

/// Maximum number of opening brackets in a filter. The client's parser calls itself for each.
const MAX_BRACKETS: usize = 64;

/// Settings for directories.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DirectorySettings {
    /// Servers that may have any address, and may be used without encryption.
    pub allowed_hosts: Vec<AllowedHost>,
    /// Whether other servers with public addresses may be used, with encryption. Administrators of realms choose them.
    pub public_hosts: bool,
    /// Time for one server: to connect and to answer.
    pub time: Duration,
    /// Time for all servers of a directory together.
    pub total_time: Duration,
    /// Time for which a server that has failed is left alone, if others or nobody can answer instead.
    pub pause: Duration,
}

impl Default for DirectorySettings {
    fn default() -> Self {
        Self {
            allowed_hosts: Vec::new(),
            public_hosts: true,
            time: Duration::from_secs(3),
            total_time: Duration::from_secs(8),
            pause: Duration::from_secs(5),
        }
    }
}

impl DirectorySettings {
    /// Returns the addresses that a server may have; `None` if it may not be used.
    fn reach(&self, server: &Server, security: Security) -> Option<EgressPolicy> {
        match self.allowed_hosts.iter().any(|allowed| allowed.includes(&server.host, server.port)) {
            true => Some(EgressPolicy::Anywhere),
            false => (self.public_hosts && security != Security::Plain).then_some(EgressPolicy::Public),
        }
    }
}

/// Encryption of the connections.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Security {
    /// None.
    #[default]
    Plain,
    /// TLS from the beginning.
    Tls,
    /// TLS after a request. If the server refuses it, nothing else is sent.
    StartTls,
}

/// Address of a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    /// Name or address.
    pub host: String,
    /// Port.
    pub port: u16,
}

/// Account with which this server searches.
#[derive(Clone, PartialEq, Eq)]
pub struct Login {
    /// Distinguished name.
    pub dn: String,
    /// Password.
    pub password: Zeroizing<String>,
}

/// A directory, and how people are found in it.
#[derive(Clone)]
pub struct Directory {
    /// Servers, in the order in which they are asked.
    pub servers: Vec<Server>,
    /// Encryption.
    pub security: Security,
    /// Account for searches; `None` to search as nobody.
    pub login: Option<Login>,
    /// Distinguished names of the entries below which people are.
    pub bases: Vec<String>,
    /// Depth of the search.
    pub scope: Scope,
    /// Attributes that are compared with the name.
    pub names: Vec<String>,
    /// Filter that people must match, too.
    pub filter: Option<String>,
    /// Attributes to fetch.
    pub attributes: Vec<String>,
    /// Whether to ask for the password policy.
    pub policy: bool,
}

/// Entry of a person, or of a group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Person {
    /// Distinguished name.
    pub dn: String,
    /// The one of [`Directory::bases`] below which the entry was found.
    pub base: String,
    /// Attributes that were asked for, by their names in the directory.
    pub attributes: Vec<(String, Vec<String>)>,
    /// Those attributes that have a value which is not UTF-8.
    pub binary: Vec<(String, Vec<Vec<u8>>)>,
}

impl Person {
    fn new(entry: SearchEntry, base: &str) -> Self {
        Self {
            dn: entry.dn,
            base: base.to_owned(),
            attributes: entry.attrs.into_iter().collect(),
            binary: entry.bin_attrs.into_iter().collect(),
        }
    }

    /// Returns the values of a binary attribute, also if they happen to be valid UTF-8.
    pub fn bytes(&self, name: &str) -> Vec<&[u8]> {
        let binary = self.binary.iter().filter(|(known, _)| known.eq_ignore_ascii_case(name));
        let binary = binary.flat_map(|(_, values)| values).map(Vec::as_slice);

        binary.chain(self.values(name).iter().map(String::as_bytes)).collect()
    }

    /// Whether the server has returned only a range of an attribute's values, as Active Directory does if there are many.
    pub fn is_truncated(&self, name: &str) -> bool {
        let ranged = format!("{name};range=").to_ascii_lowercase();
        let texts = self.attributes.iter().map(|(known, _)| known);
        let mut names = texts.chain(self.binary.iter().map(|(known, _)| known));

        names.any(|known| known.to_ascii_lowercase().starts_with(&ranged))
    }

    /// Returns the values of an attribute. Letter case in its name does not count.
    pub fn values(&self, name: &str) -> &[String] {
        // Servers return an attribute under its primary name (RFC 4519).
        const ALIASES: [(&str, &str); 5] = [
            ("userid", "uid"),
            ("commonName", "cn"),
            ("surname", "sn"),
            ("gn", "givenName"),
            ("rfc822Mailbox", "mail"),
        ];
        let find = |name: &str| self.attributes.iter().find(|(known, _)| known.eq_ignore_ascii_case(name));
        let own = find(name).or_else(|| find(ALIASES.iter().find(|(alias, _)| alias.eq_ignore_ascii_case(name))?.1));
        own.map(|(_, values)| values.as_slice()).unwrap_or_default()
    }
}

/// Reason why a directory has not decided.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// The settings must be changed. The text is for operators.
    #[error("{0}")]
    Misconfigured(Cow<'static, str>),
    /// No server answers.
    #[error("no directory server answers")]
    Away,
}

/// Reason why a server has not decided.
#[derive(Debug)]
enum ServerFailure {
    /// No connection, or it broke.
    Broken(String),
    /// The server cannot work now.
    Busy(String),
    /// Another server would say the same.
    Final(Failure),
}

impl ServerFailure {
    fn not_allowed(server: &Server, security: Security) -> Self {
        let Server { host, port } = server;
        let plain = if security == Security::Plain { ", and for connections without encryption" } else { "" };
        Self::Final(Failure::Misconfigured(Cow::Owned(format!(
            "the configuration does not allow the directory server {host}:{port}: name it in \
             `directories.allowed_hosts`, which is needed for private addresses{plain}"
        ))))
    }

    /// Returns the reason for a result that is neither yes nor no.
    fn refused(what: &str, result: &LdapResult) -> Self {
        match result.rc {
            // Busy, unavailable.
            51 | 52 => Self::Busy(describe(what, result)),
            _ => Self::Final(Failure::Misconfigured(describe(what, result).into())),
        }
    }

    /// As [`refused`](Self::refused), for an operation whose result does not depend on a user's account.
    fn of_server(what: &str, result: &LdapResult) -> Self {
        match result.rc {
            // Operations error, time limit, administrative limit, unwilling to perform, other.
            1 | 3 | 11 | 53 | 80 => Self::Busy(describe(what, result)),
            _ => Self::refused(what, result),
        }
    }
}

/// Returns the code and diagnostic message of a result, for the log.
fn describe(what: &str, result: &LdapResult) -> String {
    let diagnostic: String = result.text.chars().filter(|c| !c.is_control()).take(256).collect();
    format!("the directory answers {what} with code {} (RFC 4511, appendix A.2) {diagnostic:?}", result.rc)
}

impl From<io::Error> for ServerFailure {
    fn from(error: io::Error) -> Self {
        Self::Broken(match error.to_string() {
cause if cause.contains("CaUsedAsEndEntity") => "its certificate is a self-signed CA certificate: create it with `-addext basicConstraints=CA:FALSE`, or issue it from a CA".to_owned(),
cause => cause,
})
    }
}

impl From<LdapError> for ServerFailure {
    fn from(error: LdapError) -> Self {
        match error {
            LdapError::FilterParsing => Self::Final(Failure::Misconfigured("the search filter is not valid".into())),
            LdapError::Io { source, .. } => source.into(),
            _ => Self::Broken("it has closed the connection, or does not speak LDAP".to_owned()),
        }
    }
}

/// Task for a server.
trait Job: Send + Sync + 'static {
    /// Result.
    type Output: Send + 'static;

    /// Whether it needs a connection with the rights of the service account. Otherwise, it gets one that is used for
    /// nothing but passwords.
    const SEARCHES: bool;

    /// Does the task.
    fn run(
        &self,
        directory: &Directory,
        client: &mut Ldap,
    ) -> impl Future<Output = Result<Self::Output, ServerFailure>> + Send;
}

/// Finds people by name.
struct Find(String);

impl Directory {
    /// Returns the filter for people with this name.
    fn filter(&self, name: &str) -> Result<String, ServerFailure> {
        let name = ldap_escape(name);
        let equal: String = self.names.iter().map(|attribute| format!("({attribute}={name})")).collect();
        self.restricted(&equal).map_err(ServerFailure::Final)
    }

    /// Returns one query for each base, for the people who match any of the filters in `alternatives`.
    ///
    /// # Errors
    /// If the directory's own filter is too long.
    pub fn queries(&self, alternatives: &str, attributes: &[String]) -> Result<Vec<Query>, Failure> {
        let filter = self.restricted(alternatives)?;
        let query = |base: &String| Query {
            base: base.clone(),
            scope: self.scope,
            filter: filter.clone(),
            attributes: attributes.to_vec(),
        };

        Ok(self.bases.iter().map(query).collect())
    }

    /// Returns the filter for entries that match any of `alternatives`, and the directory's own filter.
    fn restricted(&self, alternatives: &str) -> Result<String, Failure> {
        let filter = self.filter.as_deref().map(str::trim).filter(|filter| !filter.is_empty());
        let filter = match filter {
            None => String::new(),
            Some(filter) if filter.starts_with('(') => filter.to_owned(),
            Some(filter) => format!("({filter})"),
        };
        match filter.matches('(').count() > MAX_BRACKETS {
            true => Err(Failure::Misconfigured("the search filter is too long".into())),
            false => Ok(format!("(&(|{alternatives}){filter})")),
        }
    }
}

impl Job for Find {
    type Output = Vec<Person>;
    const SEARCHES: bool = true;

    async fn run(&self, directory: &Directory, client: &mut Ldap) -> Result<Vec<Person>, ServerFailure> {
        let (filter, mut people, mut missing) = (directory.filter(&self.0)?, Vec::<Person>::new(), 0);
        for base in &directory.bases {
            let searched = client
                .with_search_options(SearchOptions::new().sizelimit(2))
                .search(base, directory.scope, &filter, &directory.attributes)
                .await?;
            let (entries, result) = (searched.0, searched.1);
            // A referral, or no such object. If that holds for all bases, the settings are wrong.
            if matches!(result.rc, 10 | 32) && missing + 1 < directory.bases.len() {
                missing += 1;
                tracing::warn!(
                    base,
                    cause = describe("a search", &result),
                    "skipping a base DN that the directory does not have"
                );
                continue;
            }
            // More people than were wanted are a result, too.
            if result.rc != 0 && !(result.rc == 4 && entries.len() > 1) {
                return Err(ServerFailure::of_server("a search", &result));
            }
            for entry in entries.into_iter().map(SearchEntry::construct) {
                // Bases may overlap.
                if people.iter().all(|known| known.dn != entry.dn) {
                    people.push(Person::new(entry, base));
                }
            }
        }
        Ok(people)
    }
}

/// Verifies a password.
struct Verify {
    dn: String,
    password: Zeroizing<String>,
}

impl Verify {
    async fn bind(&self, directory: &Directory, client: &mut Ldap) -> Result<Verdict, ServerFailure> {
        // Without a name or a password, directories let everybody in as nobody.
        if self.dn.trim().is_empty() || is_nothing(&self.password) {
            return Ok(Verdict::Wrong);
        }
        if directory.policy {
            client.with_controls(verdict::policy_wanted());
        }
        verdict::of_bind(&client.simple_bind(&self.dn, &self.password).await?)
    }
}

/// Whether a directory may take a password for none. Some end texts at a zero byte.
fn is_nothing(password: &str) -> bool {
    password.is_empty() || password.contains('\0')
}

impl Job for Verify {
    type Output = Verdict;
    const SEARCHES: bool = false;

    async fn run(&self, directory: &Directory, client: &mut Ldap) -> Result<Verdict, ServerFailure> {
        self.bind(directory, client).await
    }
}

/// Changes a password (RFC 3062).
struct Change {
    old: Verify,
    new: Zeroizing<String>,
}

impl Job for Change {
    type Output = Option<PasswordRejection>;
    const SEARCHES: bool = false;

    async fn run(&self, directory: &Directory, client: &mut Ldap) -> Result<Option<PasswordRejection>, ServerFailure> {
        match self.old.bind(directory, client).await? {
            Verdict::Right(_) | Verdict::MustChange if !is_nothing(&self.new) => {}
            _ => return Ok(Some(PasswordRejection::Weak)),
        }
        if directory.policy {
            client.with_controls(verdict::policy_wanted());
        }
        let change = PasswordModify { user_id: None, old_pass: Some(&self.old.password), new_pass: Some(&self.new) };
        verdict::of_change(&client.extended(change).await?.1)
    }
}

/// Asks directories for this node. Cheap to clone.
#[derive(Clone)]
pub struct Directories(Arc<Pool>);

impl Directories {
    /// Creates a client that trusts the CAs in `roots`. Connections are driven on the current runtime.
    pub fn new(settings: DirectorySettings, roots: RootCertStore) -> Self {
        // One provider for the whole process; installing it again has no effect.
        drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
        let tls = Arc::new(ClientConfig::builder().with_root_certificates(roots).with_no_client_auth()).into();
        Self(Arc::new(Pool::new(settings, tls, Handle::current())))
    }

    /// Finds the people with this name. Of many, only a few are returned.
    ///
    /// # Errors
    /// [`Failure`], after 8 seconds at the latest.
    #[boxed]
    pub async fn find(&self, directory: &Arc<Directory>, name: &str) -> Result<Vec<Person>, Failure> {
        self.0.ask(directory, Find(name.to_owned())).await
    }

    /// Runs queries with the rights of the service account, in one round trip. Returns one result for each.
    ///
    /// # Errors
    /// As [`find`](Self::find).
    #[boxed]
    pub async fn search(&self, directory: &Arc<Directory>, queries: Vec<Query>) -> Result<Vec<Results>, Failure> {
        if queries.is_empty() {
            return Ok(Vec::new());
        }
        self.0.ask(directory, search::Search(queries)).await
    }

    /// Verifies the password of the entry `dn`.
    ///
    /// # Errors
    /// As [`find`](Self::find).
    #[boxed]
    pub async fn verify(&self, directory: &Arc<Directory>, dn: &str, password: &str) -> Result<Verdict, Failure> {
        self.0.ask(directory, Verify { dn: dn.to_owned(), password: Zeroizing::new(password.to_owned()) }).await
    }

    /// Gives the entry `dn` a new password. Returns why the directory refuses it, if it does.
    ///
    /// # Errors
    /// As [`find`](Self::find).
    #[boxed]
    pub async fn change(
        &self,
        directory: &Arc<Directory>,
        dn: &str,
        old: &str,
        new: &str,
    ) -> Result<Option<PasswordRejection>, Failure> {
        let old = Verify { dn: dn.to_owned(), password: Zeroizing::new(old.to_owned()) };
        self.0.ask(directory, Change { old, new: Zeroizing::new(new.to_owned()) }).await
    }
}

#[cfg(test)]
mod tests;

//! Settings of a realm for dynamic client registration: `clientDynamicRegistrationConfig` of the provider.

use super::{config::provider::ProviderConfig, texts::entry_name};
use quorate_app::app::AppState;
use quorate_base::text::web::matches_host;
use quorate_raft::{DurationMs, FormatLevel};
use std::sync::Arc;
use url::Url;

pub use super::config::values::Registrant;

/// Settings of a realm for registered clients.
#[derive(Clone, Debug)]
pub struct RegistrationSettings {
    /// Whether clients can register without a token.
    pub open: bool,
    /// Whether clients can have a client ID metadata document instead of a registration.
    pub allows_documents: bool,
    /// Hosts whose documents are accepted; empty for all.
    allowed_hosts: Vec<Box<str>>,
    /// Hosts whose documents are rejected.
    denied_hosts: Vec<Box<str>>,
    /// Whether clients that register without a token get one with which they can change their registration.
    pub issues_tokens: bool,
    /// Scope that allows to register clients.
    pub scope: Arc<str>,
    /// Whether clients need a software statement.
    pub needs_statement: bool,
    /// Members that a software statement must contain.
    pub attested: Vec<Box<str>>,
    /// Id of the script that sees each registration.
    pub script: Option<Box<str>>,
    /// Scopes of clients that name none.
    pub default_scopes: Vec<Box<str>>,
    /// Maximum number of clients that nobody has vouched for: those without a metadata document, and as many with one.
    pub max_clients: usize,
    /// Number of such clients that one applicant can add in an hour.
    pub per_hour: u64,
    /// Time after which such a client is deleted if it is not used; `None` if it stays.
    pub unused_lifetime: Option<DurationMs>,
}

impl RegistrationSettings {
    /// Whether client ID metadata documents are fetched. Nodes of earlier releases would not recognize their clients.
    pub fn accepts_documents(&self, app: &AppState) -> bool {
        self.allows_documents && app.format_level() >= FormatLevel::L4
    }

    /// Whether the realm's settings allow the metadata document at this URL.
    pub fn allows_document(&self, url: &str) -> bool {
        if self.allowed_hosts.is_empty() && self.denied_hosts.is_empty() {
            return self.allows_documents;
        }
        let Some(host) = Url::parse(url).ok().and_then(|url| url.host_str().map(str::to_owned)) else { return false };
        let is_in = |patterns: &[Box<str>]| patterns.iter().any(|pattern| matches_host(pattern, &host));
        self.allows_documents
            && !is_in(&self.denied_hosts)
            && (self.allowed_hosts.is_empty() || is_in(&self.allowed_hosts))
    }

    /// Whether anyone can add a client.
    pub const fn admits_anyone(&self) -> bool {
        self.open || self.allows_documents
    }

    pub(super) fn compile(config: &ProviderConfig) -> Self {
        let ProviderConfig { registration, advanced, .. } = config;
        let scopes: Vec<Box<str>> = advanced.default_scopes.iter().map(|entry| entry_name(entry).into()).collect();
        Self {
            open: registration.allow_dynamic_registration,
            allows_documents: registration.allow_client_id_metadata_documents,
            allowed_hosts: registration.allowed_metadata_document_hosts.clone(),
            denied_hosts: registration.denied_metadata_document_hosts.clone(),
            issues_tokens: registration.generate_registration_access_tokens,
            scope: registration.dynamic_client_registration_scope.clone(),
            needs_statement: registration.dynamic_client_registration_software_statement_required,
            attested: registration.required_software_statement_attested_attributes.clone(),
            script: registration.dynamic_client_registration_script.clone(),
            max_clients: usize::try_from(registration.max_open_clients).unwrap_or(usize::MAX),
            per_hour: registration.open_registrations_per_hour.max(1),
            unused_lifetime: Some(DurationMs(registration.unused_client_lifetime.saturating_mul(1000)))
                .filter(|it| it.0 > 0),
            default_scopes: if scopes.is_empty() { vec!["openid".into()] } else { scopes },
        }
    }
}

//! Settings of a realm for dynamic client registration: `clientDynamicRegistrationConfig` of the provider.

use quorate_app::state::settings::Attributes;
use serde_json::Value;
use std::sync::Arc;

/// Attribute of a client that says how it was registered.
pub const ORIGIN: &str = "dynamicRegistration";

/// Proof with which a client was registered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Registrant {
    /// None: the realm lets anybody register.
    Anyone,
    /// An access token with the scope for registration.
    Authorized,
}

impl Registrant {
    /// Value of the client's attribute `dynamicRegistration`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Anyone => "open",
            Self::Authorized => "authorized",
        }
    }
}

/// Whether a client has registered without a token, and no administrator has vouched for it since.
pub fn is_unknown(advanced: Attributes<'_>) -> bool {
    advanced.text(ORIGIN) == Some(Registrant::Anyone.name())
}

/// Settings of a realm for registered clients.
#[derive(Clone, Debug)]
pub struct RegistrationSettings {
    /// Whether clients can register without a token.
    pub open: bool,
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
}

impl RegistrationSettings {
    /// Compiles the provider's document.
    pub fn compile(document: &Value) -> Self {
        let registration = Attributes::group(document, "clientDynamicRegistrationConfig");
        let advanced = Attributes::group(document, "advancedOAuth2Config");
        let scopes = advanced.list("defaultScopes").unwrap_or_default().into_iter();
        let scopes: Vec<Box<str>> = scopes.filter_map(|entry| entry.split('|').next()).map(Into::into).collect();
        Self {
            open: registration.flag("allowDynamicRegistration", false),
            issues_tokens: registration.flag("generateRegistrationAccessTokens", true),
            scope: registration.text("dynamicClientRegistrationScope").unwrap_or("dynamic_client_registration").into(),
            needs_statement: registration.flag("dynamicClientRegistrationSoftwareStatementRequired", false),
            attested: match registration.list("requiredSoftwareStatementAttestedAttributes") {
                Some(names) => names.into_iter().map(Into::into).collect(),
                None => vec!["redirect_uris".into()],
            },
            script: registration.text("dynamicClientRegistrationScript").map(Into::into),
            default_scopes: if scopes.is_empty() { vec!["openid".into()] } else { scopes },
        }
    }
}

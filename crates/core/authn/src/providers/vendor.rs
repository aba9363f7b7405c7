//! Deviations of named providers from OpenID Connect. Each one applies only to the provider type that needs it.

use super::settings::ProviderSettings;
use serde_json::{Map, Value};

/// Placeholder in the issuer of Microsoft's multi-tenant endpoints.
const TENANT: &str = "{tenantid}";

/// Provider with its own behaviour.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Vendor {
    /// Follows the specifications.
    #[default]
    Standard,
    /// `appleConfig`.
    Apple,
    /// `githubConfig`.
    GitHub,
    /// `googleConfig`.
    Google,
    /// `linkedInConfig`.
    LinkedIn,
    /// `microsoftConfig`.
    Microsoft,
}

impl Vendor {
    pub(super) fn of_type(id: &str) -> Self {
        match id {
            "appleConfig" => Self::Apple,
            "githubConfig" => Self::GitHub,
            "googleConfig" => Self::Google,
            "linkedInConfig" => Self::LinkedIn,
            "microsoftConfig" => Self::Microsoft,
            _ => Self::Standard,
        }
    }

    /// Corrects settings with which the provider would reject every request.
    pub(super) fn adapt(self, mut settings: ProviderSettings) -> ProviderSettings {
        if settings.scopes.is_empty() {
            let scopes = match self {
                Self::Standard | Self::GitHub => "",
                Self::Apple => "name email",
                Self::Google | Self::LinkedIn => "openid profile email",
                Self::Microsoft => "openid profile email User.Read",
            };
            settings.scopes = scopes.split_whitespace().map(str::to_owned).collect();
        }
        match self {
            Self::Apple => settings.posts |= settings.scopes.iter().any(|scope| scope == "name" || scope == "email"),
            // It responds to `code_verifier` with `invalid_client`.
            Self::LinkedIn => settings.challenge = None,
            _ => {}
        }
        ProviderSettings { vendor: self, ..settings }
    }

    /// Whether `iss` is another spelling of the issuer. `tenant` is the claim `tid` if `iss` is from an ID token.
    pub(super) fn is_issuer_alias(self, configured: &str, iss: &str, tenant: Option<&str>) -> bool {
        match self {
            Self::Google => configured.split_once("://").is_some_and(|(_, host)| host == iss),
            Self::LinkedIn => configured.trim_end_matches("/oauth") == iss.trim_end_matches("/oauth"),
            Self::Microsoft => {
                let named =
                    configured.split_once(TENANT).and_then(|(start, end)| iss.strip_prefix(start)?.strip_suffix(end));
                named.is_some_and(|named| {
                    !named.is_empty() && !named.contains('/') && tenant.is_none_or(|tid| tid == named)
                })
            }
            _ => false,
        }
    }

    /// Whether the users of every tenant can sign in under this configured issuer.
    pub(super) fn admits_all_tenants(self, issuer: &str) -> bool {
        self == Self::Microsoft && (issuer.is_empty() || issuer.contains(TENANT))
    }

    /// Whether `azp` may be another client: a mobile app gets Google's ID tokens for the web client of its project.
    pub(super) fn has_cross_client_tokens(self) -> bool {
        self == Self::Google
    }

    /// Whether it knows `prompt=login`. Google has no way to request a new login.
    pub(super) fn has_login_prompt(self) -> bool {
        self != Self::Google
    }

    /// Whether an ID token from the token endpoint may lack `nonce`.
    pub(super) fn omits_nonce(self) -> bool {
        self == Self::LinkedIn
    }

    /// Whether the profile alone identifies the user if no issuer is configured, even with the scope `openid`.
    pub(super) fn works_without_issuer(self) -> bool {
        self == Self::Microsoft
    }

    /// Whether a profile is about the user of an ID token (OpenID Connect Core §5.3.2).
    pub(super) fn is_same_user(self, id_token: &Map<String, Value>, profile: &Map<String, Value>) -> bool {
        if self != Self::Microsoft || profile.contains_key("sub") {
            return id_token.get("sub") == profile.get("sub");
        }
        // Graph has `id`. For a personal account, `oid` is that id padded to a UUID.
        let digits = |id: Option<&Value>| Some(id?.as_str()?.replace('-', "").trim_start_matches('0').to_lowercase());
        digits(id_token.get("oid")).is_some_and(|oid| Some(oid) == digits(profile.get("id")))
    }
}

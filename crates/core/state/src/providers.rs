//! A realm's identity providers, as far as the links of users depend on their settings.

use super::{
    settings::Attributes,
    views::{Entry, Views},
};
use quorate_raft::{Kind, LogPosition, RealmPath};
use serde_json::{Map, Value};
use std::sync::Arc;

/// Id of the service whose instances are the providers of a realm.
pub const SERVICE: &str = "SocialIdentityProviders";

/// Setting of a provider that manages its users.
pub const MANAGES_USERS: &str = "managesUsers";

/// Query parameter of a login that selects a provider.
pub const PARAMETER: &str = "idp";

/// Values with which a provider reports MFA. Without any, its MFA is not trusted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MfaTrust {
    /// Values of the claim `amr`.
    methods: Vec<String>,
    /// Values of the claim `acr`.
    classes: Vec<String>,
}

impl MfaTrust {
    /// Reads the settings of a stored provider.
    pub fn read(provider: &Value) -> Self {
        let list = |name: &str| {
            let values = Attributes::of(provider).list(name).unwrap_or_default();
            values.into_iter().filter(|value| !value.is_empty()).map(str::to_owned).collect()
        };
        Self { methods: list("trustedMfaAmrValues"), classes: list("trustedMfaAcrValues") }
    }

    /// Whether the realm trusts the provider's MFA.
    pub fn is_enabled(&self) -> bool {
        !self.methods.is_empty() || !self.classes.is_empty()
    }

    /// Returns the trusted values of `acr`.
    pub fn classes(&self) -> &[String] {
        &self.classes
    }

    /// Whether the claims of a verified ID token have one of the trusted values.
    pub fn is_met_by(&self, id_token: &Map<String, Value>) -> bool {
        let mut methods = id_token.get("amr").and_then(Value::as_array).into_iter().flatten();
        let is_among = |trusted: &[String], value: &Value| trusted.iter().any(|it| value == it);

        methods.any(|method| is_among(&self.methods, method))
            || id_token.get("acr").is_some_and(|class| is_among(&self.classes, class))
    }
}

/// Returns the name in the id of a provider's document: `{service}/{type}/{name}`.
pub fn provider_name(id: &str) -> Option<&str> {
    id.strip_prefix(SERVICE)?.strip_prefix('/')?.split_once('/').map(|(_, name)| name)
}

/// The document of a provider, enabled or not.
pub struct StoredProvider {
    /// Its name in the realm.
    pub name: String,
    entry: Arc<Entry>,
}

impl StoredProvider {
    /// Returns all providers of a realm.
    pub fn all(views: &Views, realm: &RealmPath) -> Vec<Self> {
        let rows = views.rows(realm, Kind::Service);
        let providers = rows.iter().filter_map(|row| Some((provider_name(&row.id)?, &row.entry)));

        providers.map(|(name, entry)| Self { name: name.to_owned(), entry: entry.clone() }).collect()
    }

    /// Returns the provider of an account. `a-b-c` is an account at `a-b`, and not at `a`.
    pub fn of_account(views: &Views, realm: &RealmPath, account: &str) -> Option<Self> {
        let matching = Self::all(views, realm).into_iter().filter(|provider| is_account_at(account, &provider.name));
        matching.max_by_key(|provider| provider.name.len())
    }

    /// Returns its settings.
    pub fn settings(&self) -> &Value {
        self.entry.json()
    }

    /// Returns the log position at which it was created.
    pub(super) fn created(&self) -> LogPosition {
        self.entry.document.generation
    }

    /// Whether it [manages](crate::managers) the accounts that its logins create, and adopts those of administrators.
    pub fn manages_users(&self) -> bool {
        self.settings()[MANAGES_USERS] == true
    }

    /// Whether a SCIM client provisions its users.
    pub fn has_scim_client(&self) -> bool {
        crate::provisioned::Lookup::of(self.settings()).is_some()
    }

    /// Returns the journey that its button on the login page starts, and the text of that button; `None` if it has none.
    pub fn button(&self) -> Option<(&str, &str)> {
        let settings = Some(self.settings()).filter(|settings| settings["enabled"] != false)?;
        let journey = settings["loginJourney"].as_str().filter(|journey| !journey.is_empty())?;
        let text = settings["uiConfig"]["buttonDisplayName"].as_str().filter(|text| !text.is_empty());

        Some((journey, text.unwrap_or(&self.name)))
    }

    /// Whether the realm trusts its MFA.
    pub fn has_trusted_mfa(&self) -> bool {
        MfaTrust::read(self.settings()).is_enabled()
    }
}

/// Returns the issuer that a provider's settings name, or else its token endpoint. It is empty if they have neither.
pub fn issuer(provider: &Value) -> String {
    let configured = ["issuer", "wellKnownEndpoint", "tokenEndpoint"].into_iter();
    let url = configured.filter_map(|name| provider[name].as_str()).find(|url| !url.is_empty()).unwrap_or_default();

    url.trim_end_matches("/.well-known/openid-configuration").trim_end_matches('/').to_owned()
}

/// Whether an account starts with the name of a provider.
fn is_account_at(account: &str, provider: &str) -> bool {
    account.strip_prefix(provider).is_some_and(|rest| rest.starts_with('-'))
}

//! Public keys that a client, or another party with the same attributes, has registered or publishes.
//!
//! | requirement                                                               | implemented in         |
//! |---------------------------------------------------------------------------|------------------------|
//! | `publicKeyLocation` names one source, and there is no other               | [`PartyKeys::compile`] |
//! | a set from a URL is kept for `jwksCacheTimeout`                           | [`Published`]          |
//! | an unknown key id fetches it again, once per `jwkStoreCacheMissCacheTime` | [`PartyKeys::keys_for`] |
//!
//! A fetched set belongs to the compiled profile of one client, so no client is ever verified by another's keys, and a
//! change of the profile forgets them.

mod config;

pub use config::{KeyLocation, PublicKeyConfig, has_no_private_key, is_public_jwk};

use crate::{
    app::{
        AppState,
        published::{Format, KEY_SETS, Published, Reach},
    },
    state::{
        inheritance,
        settings::SettingsGroup,
        views::{Entry, Views},
    },
};
use quorate_crypto::{
    jose::{
        KeySet, PublicKey, UnverifiedJwt,
        jwe::{Encryption, Recipient},
    },
    pem,
    thumbprint::Thumbprint,
};
use std::{sync::Arc, time::Duration};
use url::Url;
use x509_parser::{certificate::X509Certificate, prelude::FromDer};

/// Keys that a client publishes.
static KEYS: Format<KeySet> =
    Format { advice: "the public keys of a client cannot be fetched: look at its `jwksUri`", ..KEY_SETS };

/// Source of a party's public keys.
#[derive(Clone, Debug)]
pub enum PartyKeys {
    /// Keys in the profile; there may be none.
    Registered(Arc<KeySet>),
    /// Keys at a URL.
    Published(Arc<Published<KeySet>>),
}

impl PartyKeys {
    /// Returns the keys that `config` selects.
    pub fn compile(config: &PublicKeyConfig) -> Self {
        Self::compile_with(config, Reach::Configured)
    }

    /// Like [`compile`](Self::compile), for a party whose URL may only lead to these addresses.
    pub fn compile_with(config: &PublicKeyConfig, reach: Reach) -> Self {
        let registered = |keys: Option<KeySet>| Self::Registered(Arc::new(keys.unwrap_or_default()));
        let stored_set = || registered(config.jwk_set.as_deref().and_then(parsed));
        let url = config.jwks_uri.as_deref().and_then(|url| Url::parse(url).ok());
        match (config.public_key_location, url) {
            (Some(KeyLocation::Certificate), _) => registered(Some(KeySet::of(
                [(&config.client_jwt_public_key, false), (&config.id_token_public_encryption_key, true)]
                    .into_iter()
                    .filter_map(|(pem, for_encryption)| certified(pem.as_deref()?, for_encryption)),
            ))),
            // Trusted issuers have no attribute that names the location.
            (Some(KeyLocation::JwkSet), _) | (None, None) => stored_set(),
            (Some(KeyLocation::JwksUri) | None, Some(url)) => {
                let max_age = Duration::from_millis(config.jwks_cache_timeout);
                let pause = Duration::from_millis(config.jwk_store_cache_miss_cache_time);
                Self::Published(Arc::new(Published::new(url, &KEYS, max_age, pause).within(reach)))
            }
            (Some(KeyLocation::JwksUri), None) => registered(None),
        }
    }

    /// Returns the keys of an agent that stands for another party: a trusted issuer, a software publisher. All readers
    /// of such agents use this function.
    pub fn of_agent(views: &Views, entry: &Entry) -> Arc<Self> {
        let group = inheritance::group(views, entry);
        inheritance::compiled(entry, group.as_deref(), |whole, _| Self::compile(&PublicKeyConfig::of_section(whole)))
    }

    /// Returns the keys that may have signed `signed`. Fetches them if they are published elsewhere.
    pub async fn keys_for(&self, app: &AppState, signed: &UnverifiedJwt<'_>) -> Arc<KeySet> {
        match (self, signed.algorithm.asymmetric()) {
            (Self::Registered(keys), _) => keys.clone(),
            (Self::Published(published), Some(algorithm)) => {
                let kid = signed.kid();
                published.find(app, |keys| keys.candidates(kid, algorithm).next().is_some()).await.unwrap_or_default()
            }
            (Self::Published(_), None) => Arc::default(),
        }
    }

    /// Returns the party as recipient of what is encrypted in this way; `None` if it has no key for it.
    pub async fn recipient(&self, app: &AppState, how: Encryption) -> Option<Recipient> {
        let keys = match self {
            Self::Registered(keys) => keys.clone(),
            Self::Published(published) => {
                published.find(app, |keys| how.recipient(keys).is_some()).await.unwrap_or_default()
            }
        };
        how.recipient(&keys)
    }

    /// Whether it is certain that nothing can be encrypted for the party in this way. Published keys may still come.
    pub fn lacks(&self, how: Encryption) -> bool {
        matches!(self, Self::Registered(keys) if how.recipient(keys).is_none())
    }

    /// Whether one of the keys comes with this certificate. Fetches them if they are published elsewhere.
    pub async fn has_certificate(&self, app: &AppState, certificate: &Thumbprint) -> bool {
        match self {
            Self::Registered(keys) => keys.has_certificate(certificate),
            Self::Published(published) => published.find(app, |keys| keys.has_certificate(certificate)).await.is_some(),
        }
    }
}

fn parsed(set: &str) -> Option<KeySet> {
    KeySet::parse(set.as_bytes())
}

/// Returns the key of a certificate in PEM, or a public key that has none.
fn certified(pem: &str, for_encryption: bool) -> Option<PublicKey> {
    let der = pem::decode(pem)?;
    match X509Certificate::from_der(&der) {
        Ok((_, certificate)) => PublicKey::from_spki(certificate.public_key().raw, for_encryption),
        Err(_) => PublicKey::from_spki(&der, for_encryption),
    }
}

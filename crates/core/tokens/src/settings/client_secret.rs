//! Secrets of clients. Usually only the hash is stored, but some clients sign with their secret or get texts that are
//! signed or encrypted with it.
//!
//! | source            | requirement                                                                         | implemented in       |
//! |-------------------|-------------------------------------------------------------------------------------|----------------------|
//! | OIDC Core §9      | `client_secret_jwt`: the client signs with its secret                               | [`Secrets::keys`]    |
//! | OIDC Core §10     | `HS256` and its like, `dir` and its like: the secret is the key                     | [`Secrets::current`] |
//! | G5                | the secret is encrypted with the master key, and stored only if the client needs it | [`is_key`], [`seal`] |
//! | change of secrets | the former secret counts for `formerSecretLifetime`                                 | [`Secrets::matches`] |

use super::{
    config::{
        client::{AdvancedClientConfig, SigningClientConfig},
        values::AuthMethod,
    },
    remote_consent,
};
use quorate_app::{
    app::AppState,
    identity::{secret_digests, software_statement},
    state::{
        consensus::Unavailable,
        settings::{Attributes, SettingsGroup},
    },
};
use quorate_base::telemetry::log::LogLimiter;
use quorate_crypto::jose::{
    SignatureAlgorithm,
    jwe::{self, Encryption},
};
use quorate_raft::{DocumentKey, DurationMs, LogPosition, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::sync::LazyLock;
use zeroize::Zeroizing;

pub use quorate_app::identity::agent_secret::{FORMER, SEALED, SINCE, StoredSecret, VERIFIER, seal};

/// Longest time for which a former secret counts, seconds: 90 days.
pub const MAX_LIFETIME: u64 = 90 * 24 * 3600;

/// Secret that was replaced.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FormerSecret {
    /// The secret.
    #[serde(flatten)]
    pub secret: StoredSecret,
    /// Log time until which it counts.
    pub until: Timestamp,
    /// When it was set, in seconds since 1970.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<u64>,
}

/// Value of [`FormerSecret::until`] for a second secret, which counts until its file drops it.
pub const NO_EXPIRY: Timestamp = Timestamp(u64::MAX);

/// Secrets of a client.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Secrets {
    /// The secret; `None` if the client has none.
    pub current: Option<StoredSecret>,
    /// The secret before the last change, which may have expired.
    pub former: Option<FormerSecret>,
}

/// Whether a client, consent service or software publisher with this document signs or decrypts with its secret.
pub fn is_key(document: &Value) -> bool {
    let method = AdvancedClientConfig::token_endpoint_auth_method().of_document(document);
    let is_shared = |name: &str| {
        matches!(SignatureAlgorithm::parse(name), Some(SignatureAlgorithm::Secret(_)))
            || Encryption::parse(Some(name), None).is_some_and(Encryption::is_symmetric)
    };
    method == AuthMethod::SecretJwt || algorithms(document).any(is_shared)
}

/// Returns an algorithm of this document for which `secret` is too short.
pub fn too_short_for<'d>(document: &'d Value, secret: &str) -> Option<&'d str> {
    algorithms(document).find(|name| {
        matches!(SignatureAlgorithm::parse(name), Some(SignatureAlgorithm::Secret(mac)) if !mac.accepts(secret.as_bytes()))
    })
}

/// Returns the values of a document that may name an algorithm.
fn algorithms(document: &Value) -> impl Iterator<Item = &str> {
    let signing = document.get(SigningClientConfig::SECTION.name).and_then(Value::as_object);
    let of_client = signing.into_iter().flatten().filter_map(|(_, value)| value.as_str());
    let of_publisher = Attributes::of(document).text(software_statement::ALGORITHM);
    of_client.chain(remote_consent::algorithms(document)).chain(of_publisher)
}

/// Returns the time for which a replaced secret still counts.
pub fn lifetime_of_former(document: &Value) -> DurationMs {
    DurationMs::from_secs(AdvancedClientConfig::former_secret_lifetime().of_document(document).min(MAX_LIFETIME))
}

impl Secrets {
    /// Reads the hidden members of a client's document.
    pub fn compile(document: &Value) -> Self {
        let former = document.get(FORMER).and_then(|former| FormerSecret::deserialize(former).ok());
        Self { current: StoredSecret::of(document), former }
    }

    /// Returns the former secret if it still counts.
    pub fn former(&self, app: &AppState) -> Option<&FormerSecret> {
        self.former.as_ref().filter(|former| app.views().now() < former.until)
    }

    /// Returns the secret itself, to sign and encrypt for the client; `None` if only its hash is stored.
    pub fn current(&self, app: &AppState) -> Option<Zeroizing<Vec<u8>>> {
        self.current.as_ref()?.open(app.keys())
    }

    /// Returns the secrets with which the client may have signed.
    pub fn keys(&self, app: &AppState) -> impl Iterator<Item = Zeroizing<Vec<u8>>> {
        let former = self.former(app).map(|former| &former.secret);
        self.current.iter().chain(former).filter_map(|secret| secret.open(app.keys()))
    }

    /// Whether the secret is stored as a key, and none of the [`keys`](Self::keys) can be decrypted.
    pub fn are_undecryptable(&self, app: &AppState) -> bool {
        self.current.as_ref().is_some_and(|current| current.sealed.is_some()) && self.keys(app).next().is_none()
    }

    /// Decrypts what the client has encrypted with its secret; `None` if it is something else.
    pub fn decrypt(&self, app: &AppState, jwe: &str) -> Option<String> {
        self.keys(app).find_map(|secret| jwe::decrypt_with_secret(&secret, jwe))
    }

    /// Whether `sent` is the secret of the client with this document, or the former one while that counts.
    ///
    /// # Errors
    /// If too many secrets wait to be checked.
    pub async fn matches(
        &self,
        app: &AppState,
        key: &DocumentKey,
        revision: LogPosition,
        sent: &str,
    ) -> Result<bool, Unavailable> {
        let verifier = self.current.as_ref().map(|current| &*current.verifier);
        let former = self.former(app);
        // First, because finding that it is not the current secret takes a slow hash.
        let is_former = former.is_some_and(|former| secret_digests::confirms(app, &former.secret.verifier, sent));
        if !is_former && secret_digests::verify(app, (key, revision), verifier, sent).await? {
            return Ok(true);
        }
        let Some(former) = former else { return Ok(false) };
        let fits = secret_digests::verify(app, (key, revision), Some(&former.secret.verifier), sent).await?;
        if fits {
            static TOLD: LazyLock<LogLimiter> = LazyLock::new(LogLimiter::default);
            if TOLD.is_due((&key.realm, &key.id)).is_some() {
                let left = former.until.unix_secs().saturating_sub(app.views().now().unix_secs());
                let client = &*key.id;
                let end = match former.until {
                    NO_EXPIRY => "works until it is removed from `secrets`".to_owned(),
                    _ => format!("expires in {left} seconds"),
                };
                tracing::warn!(realm = %key.realm, client, "an OAuth 2.0 client sends its former secret, which {end}");
            }
        }
        Ok(fits)
    }

    /// Like [`matches`](Self::matches), for two readings of what a client has sent.
    ///
    /// # Errors
    /// If too many secrets wait to be checked.
    pub async fn matches_either(
        &self,
        app: &AppState,
        key: &DocumentKey,
        revision: LogPosition,
        mut readings: [&str; 2],
    ) -> Result<bool, Unavailable> {
        // The wrong reading would take a slow hash in every request.
        let mut secrets = self.current.iter().chain(self.former(app).map(|former| &former.secret));
        if secrets.any(|secret| secret_digests::confirms(app, &secret.verifier, readings[1])) {
            readings.reverse();
        }

        Ok(self.matches(app, key, revision, readings[0]).await?
            || self.matches(app, key, revision, readings[1]).await?)
    }
}

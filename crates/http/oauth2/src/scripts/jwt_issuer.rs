//! Issuers of JWT bearer grants (RFC 7523) that a script trusts, where there are too many for an agent each. The name
//! that it gets is from a JWT that is not verified yet.

use super::{runner, script_error};
use crate::request::Request;
use quorate_app::{
    identity::party_keys::{PartyKeys, PublicKeyConfig},
    state::{
        layers::{PROVIDER, instances},
        settings::Attributes,
    },
};
use quorate_raft::Kind;
use quorate_tokens::error::{Code, Error, Result};
use serde::{Deserialize, Deserializer, de::Error as _};
use serde_json::{Map, Value, json};
use std::{
    collections::HashMap,
    sync::{Arc, Mutex, PoisonError},
};

/// Type of the provider's instances that select such scripts.
pub const INSTANCES: &str = "scriptedJwtIssuers";

/// Contexts of scripts for this purpose.
const CONTEXTS: [&str; 2] = ["OAUTH2_SCRIPTED_JWT_ISSUER", "OAUTH2_SCRIPTED_JWT_ISSUER_NEXT_GEN"];

/// Largest number of fetched key sets that are kept for one script.
const MAX_KEY_SETS: usize = 256;

/// Result of a script. An unknown member may be a misspelt restriction.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Trusted {
    issuer: String,
    resource_owner_identity_claim: Option<String>,
    consented_scopes_claim: Option<String>,
    allowed_subjects: Option<Vec<String>>,
    jwk_set: Option<String>,
    jwks_uri: Option<String>,
    #[serde(default, deserialize_with = "milliseconds")]
    jwks_cache_timeout: Option<u64>,
    #[serde(default, deserialize_with = "milliseconds")]
    jwks_cache_miss_cache_time: Option<u64>,
}

/// Reads a duration such as `5 minutes`.
fn milliseconds<'d, D: Deserializer<'d>>(deserializer: D) -> std::result::Result<Option<u64>, D::Error> {
    let parse = |text: String| {
        let span: jiff::Span = text.parse().ok()?;
        span.to_duration(jiff::SpanRelativeTo::days_are_24_hours()).ok()?.as_millis().try_into().ok()
    };
    let wrong = || D::Error::custom("write durations like `5 minutes`");
    Option::deserialize(deserializer)?.map(|text| parse(text).ok_or_else(wrong)).transpose()
}

/// Published keys of the issuers of one script, by their settings.
#[derive(Default)]
struct KeySets(Mutex<HashMap<KeySource, Arc<PartyKeys>>>);

/// URL and cache times of a published key set.
type KeySource = (String, [Option<u64>; 2]);

impl KeySets {
    fn of(&self, trusted: &Trusted) -> Arc<PartyKeys> {
        let defaults = PublicKeyConfig::default();
        let Some(url) = trusted.jwks_uri.as_ref().filter(|url| !url.is_empty()) else {
            return Arc::new(PartyKeys::compile(&PublicKeyConfig { jwk_set: trusted.jwk_set.clone(), ..defaults }));
        };
        let config = PublicKeyConfig {
            jwks_uri: Some(url.clone()),
            jwks_cache_timeout: trusted.jwks_cache_timeout.unwrap_or(defaults.jwks_cache_timeout),
            jwk_store_cache_miss_cache_time: trusted
                .jwks_cache_miss_cache_time
                .unwrap_or(defaults.jwk_store_cache_miss_cache_time),
            ..defaults
        };
        let key = (url.clone(), [trusted.jwks_cache_timeout, trusted.jwks_cache_miss_cache_time]);
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if known.len() > MAX_KEY_SETS {
            known.clear();
        }
        known.entry(key).or_insert_with(|| Arc::new(PartyKeys::compile(&config))).clone()
    }
}

/// Asks the realm's scripts, in the order of their instances. Returns the keys of the issuer `name` and the settings
/// that an agent `TrustedJwtIssuer` would have; `None` if no script trusts it.
///
/// # Errors
/// `server_error` if a script fails.
pub async fn find(request: &Request<'_>, name: &str) -> Result<Option<(Arc<PartyKeys>, Value)>> {
    let failed = || Error::new(Code::ServerError, "Error running JWT issuer script");
    let prefix = format!("{PROVIDER}/{INSTANCES}/");
    for (_, instance) in instances(request.app.views(), &request.realm, Kind::Service, &prefix) {
        let Some(id) = Attributes::of(instance.json()).text("script") else { continue };
        let input = Map::from_iter([("issuer".to_owned(), name.into())]);
        let result = runner(request).run(&CONTEXTS, id, input).await.map_err(|error| script_error(&error, failed()))?;
        let trusted: Option<Trusted> = serde_json::from_value(result).map_err(|error| {
            tracing::warn!(target: "scripts", script = id, realm = %request.realm, %error, "the result is no trusted issuer");
            failed()
        })?;
        if let Some(trusted) = trusted.filter(|trusted| trusted.issuer == name) {
            let settings = json!({
                "resourceOwnerIdentityClaim": trusted.resource_owner_identity_claim,
                "consentedScopesClaim": trusted.consented_scopes_claim,
                "allowedSubjects": trusted.allowed_subjects,
            });
            return Ok(Some((instance.typed(|_| KeySets::default()).of(&trusted), settings)));
        }
    }
    Ok(None)
}

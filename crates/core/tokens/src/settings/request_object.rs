//! Settings of the provider for request objects (RFC 9101).

use super::{
    algorithms::signature_algorithms,
    config::{
        provider::ProviderConfig,
        values::{Profile, RequestObjectProcessing},
    },
};
use quorate_crypto::jose::SignatureAlgorithm;

/// Longest time for which an object may be valid in FAPI 2.0 Message Signing (§5.3.1), seconds.
const HOUR: u64 = 3600;

/// Provider settings for request objects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestObjectSettings {
    /// Whether parameters beside the object are ignored: `requestObjectProcessing` is `JAR`.
    pub is_alone: bool,
    /// Algorithms with which clients may sign.
    pub algorithms: Vec<SignatureAlgorithm>,
    /// Whether `aud` must be present.
    pub needs_audience: bool,
    /// Whether `nbf` must be present.
    pub needs_begin: bool,
    /// Whether `exp` must be present.
    pub needs_end: bool,
    /// Longest time since `nbf`, seconds.
    pub max_age: Option<u64>,
    /// Longest time between `nbf` and `exp`, seconds.
    pub max_life: Option<u64>,
}

impl RequestObjectSettings {
    pub(super) fn compile(config: &ProviderConfig) -> Self {
        let ProviderConfig { advanced, advanced_oidc, .. } = config;
        let limit = |minutes: u64| (minutes > 0).then(|| minutes.saturating_mul(60));
        Self {
            is_alone: advanced.request_object_processing == RequestObjectProcessing::Jar,
            algorithms: signature_algorithms(advanced_oidc.supported_request_parameter_signing_algorithms.as_deref()),
            needs_audience: false,
            needs_begin: advanced.nbf_claim_required_in_request_object,
            needs_end: advanced.exp_claim_required_in_request_object,
            max_age: limit(advanced.max_age_of_request_object_nbf_claim),
            max_life: limit(advanced.max_difference_between_request_object_nbf_and_exp),
        }
    }

    /// Returns the rules for clients that have to follow `profile`.
    pub fn under(&self, profile: Option<Profile>) -> Self {
        let mut rules = self.clone();
        if let Some(profile) = profile {
            rules.algorithms.retain(|algorithm| profile.allows(*algorithm));
        }
        if profile == Some(Profile::MessageSigning) {
            let most = |own: Option<u64>| Some(own.map_or(HOUR, |own| own.min(HOUR)));
            (rules.max_age, rules.max_life) = (most(rules.max_age), most(rules.max_life));
            (rules.is_alone, rules.needs_audience) = (true, true);
        }
        rules
    }
}

//! Settings of the provider for request objects (RFC 9101).

use super::security_profile::Profile;
use quorate_app::state::settings::Attributes;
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
    pub(crate) needs_audience: bool,
    /// Whether `nbf` must be present.
    pub(crate) needs_begin: bool,
    /// Whether `exp` must be present.
    pub(crate) needs_end: bool,
    /// Longest time since `nbf`, seconds.
    pub(crate) max_age: Option<u64>,
    /// Longest time between `nbf` and `exp`, seconds.
    pub(crate) max_life: Option<u64>,
}

impl RequestObjectSettings {
    /// Reads the provider's advanced groups for OAuth 2.0 and for OpenID Connect.
    pub fn compile(advanced: Attributes<'_>, openid: Attributes<'_>) -> Self {
        let minutes = |name| advanced.number(name).filter(|it| *it > 0).map(|it| it.saturating_mul(60));
        let named = openid.list("supportedRequestParameterSigningAlgorithms");
        Self {
            is_alone: advanced.text("requestObjectProcessing").is_some_and(|mode| mode.eq_ignore_ascii_case("JAR")),
            algorithms: match named {
                Some(names) => names.into_iter().filter_map(SignatureAlgorithm::parse).collect(),
                None => SignatureAlgorithm::all().collect(),
            },
            needs_audience: false,
            needs_begin: advanced.flag("nbfClaimRequiredInRequestObject", false),
            needs_end: advanced.flag("expClaimRequiredInRequestObject", false),
            max_age: minutes("maxAgeOfRequestObjectNbfClaim"),
            max_life: minutes("maxDifferenceBetweenRequestObjectNbfAndExp"),
        }
    }

    /// Returns the rules for clients that have to follow `profile`.
    pub(crate) fn under(&self, profile: Option<Profile>) -> Self {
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

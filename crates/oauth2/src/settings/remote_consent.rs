//! Settings of provider and client for remote consent services.

use quorate_app::state::settings::Attributes;
use quorate_crypto::jose::{
    SignatureAlgorithm,
    jwe::{ContentAlgorithm, KeyAlgorithm},
};
use serde_json::Value;
use std::sync::Arc;

/// Choice of an algorithm: the agent makes it, among those that the provider lists.
pub(crate) struct AlgorithmSetting {
    pub(crate) of_agent: &'static str,
    pub(crate) of_provider: &'static str,
    in_metadata: &'static str,
}

/// Signature, key encryption and content encryption of one message.
pub(crate) type Layers = [AlgorithmSetting; 3];

pub(crate) const REQUEST: Layers = [
    AlgorithmSetting {
        of_agent: "remoteConsentRequestSigningAlgorithm",
        of_provider: "supportedRcsRequestSigningAlgorithms",
        in_metadata: "rcs_request_signing_alg_values_supported",
    },
    AlgorithmSetting {
        of_agent: "remoteConsentRequestEncryptionAlgorithm",
        of_provider: "supportedRcsRequestEncryptionAlgorithms",
        in_metadata: "rcs_request_encryption_alg_values_supported",
    },
    AlgorithmSetting {
        of_agent: "remoteConsentRequestEncryptionMethod",
        of_provider: "supportedRcsRequestEncryptionMethods",
        in_metadata: "rcs_request_encryption_enc_values_supported",
    },
];

pub(crate) const RESPONSE: Layers = [
    AlgorithmSetting {
        of_agent: "remoteConsentResponseSigningAlg",
        of_provider: "supportedRcsResponseSigningAlgorithms",
        in_metadata: "rcs_response_signing_alg_values_supported",
    },
    AlgorithmSetting {
        of_agent: "remoteConsentResponseEncryptionAlgorithm",
        of_provider: "supportedRcsResponseEncryptionAlgorithms",
        in_metadata: "rcs_response_encryption_alg_values_supported",
    },
    AlgorithmSetting {
        of_agent: "remoteConsentResponseEncryptionMethod",
        of_provider: "supportedRcsResponseEncryptionMethods",
        in_metadata: "rcs_response_encryption_enc_values_supported",
    },
];

/// Returns the id of the service that a provider's or a client's group names; `None` if remote consent is off.
pub fn named(group: Attributes<'_>) -> Option<Arc<str>> {
    group.flag("enableRemoteConsent", false).then(|| group.text("remoteConsentServiceId").unwrap_or_default().into())
}

/// Returns the algorithms that the document of an agent names.
pub fn algorithms(document: &Value) -> impl Iterator<Item = &str> {
    REQUEST.into_iter().chain(RESPONSE).filter_map(|setting| Attributes::of(document).text(setting.of_agent))
}

/// Algorithms that a provider allows and this server has, by their member in metadata.
#[derive(Clone, Debug)]
pub struct ConsentAlgorithms(pub Vec<(&'static str, Vec<&'static str>)>);

impl ConsentAlgorithms {
    /// Reads the provider's group `consent`.
    pub fn compile(group: Attributes<'_>) -> Self {
        let signatures = SignatureAlgorithm::all().map(SignatureAlgorithm::name).collect();
        let served: [Vec<_>; 3] = [signatures, KeyAlgorithm::NAMES.into(), ContentAlgorithm::NAMES.into()];
        let all = REQUEST.into_iter().chain(RESPONSE).zip(served.into_iter().cycle()).map(|(setting, mut names)| {
            if let Some(listed) = group.list(setting.of_provider) {
                names.retain(|name| listed.contains(name));
            }
            (setting.in_metadata, names)
        });
        Self(all.collect())
    }

    pub(crate) fn allows(&self, setting: &AlgorithmSetting, name: &str) -> bool {
        self.0.iter().any(|(member, names)| *member == setting.in_metadata && names.contains(&name))
    }
}

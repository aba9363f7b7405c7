//! Settings of provider and client for remote consent services.

use super::config::provider::ConsentConfig;
use quorate_app::state::settings::{Attributes, Key};
use quorate_crypto::jose::{
    SignatureAlgorithm,
    jwe::{ContentAlgorithm, KeyAlgorithm},
};
use serde_json::Value;
use std::sync::Arc;

/// Choice of an algorithm: the agent makes it, among those that the provider lists.
pub struct AlgorithmSetting {
    pub of_agent: &'static str,
    pub of_provider: Key<Option<Vec<Box<str>>>>,
    in_metadata: &'static str,
}

/// Signature, key encryption and content encryption of one message.
pub type Layers = [AlgorithmSetting; 3];

pub const REQUEST: Layers = [
    AlgorithmSetting {
        of_agent: "remoteConsentRequestSigningAlgorithm",
        of_provider: ConsentConfig::supported_rcs_request_signing_algorithms(),
        in_metadata: "rcs_request_signing_alg_values_supported",
    },
    AlgorithmSetting {
        of_agent: "remoteConsentRequestEncryptionAlgorithm",
        of_provider: ConsentConfig::supported_rcs_request_encryption_algorithms(),
        in_metadata: "rcs_request_encryption_alg_values_supported",
    },
    AlgorithmSetting {
        of_agent: "remoteConsentRequestEncryptionMethod",
        of_provider: ConsentConfig::supported_rcs_request_encryption_methods(),
        in_metadata: "rcs_request_encryption_enc_values_supported",
    },
];

pub const RESPONSE: Layers = [
    AlgorithmSetting {
        of_agent: "remoteConsentResponseSigningAlg",
        of_provider: ConsentConfig::supported_rcs_response_signing_algorithms(),
        in_metadata: "rcs_response_signing_alg_values_supported",
    },
    AlgorithmSetting {
        of_agent: "remoteConsentResponseEncryptionAlgorithm",
        of_provider: ConsentConfig::supported_rcs_response_encryption_algorithms(),
        in_metadata: "rcs_response_encryption_alg_values_supported",
    },
    AlgorithmSetting {
        of_agent: "remoteConsentResponseEncryptionMethod",
        of_provider: ConsentConfig::supported_rcs_response_encryption_methods(),
        in_metadata: "rcs_response_encryption_enc_values_supported",
    },
];

/// Returns the id of the service that a provider or client selects; `None` if remote consent is off.
pub(super) fn selected(enabled: bool, id: Option<&str>) -> Option<Arc<str>> {
    enabled.then(|| id.unwrap_or_default().into())
}

/// Returns the algorithms that the document of an agent names.
pub fn algorithms(document: &Value) -> impl Iterator<Item = &str> {
    REQUEST.into_iter().chain(RESPONSE).filter_map(|setting| Attributes::of(document).text(setting.of_agent))
}

/// Algorithms that a provider allows and this server has, by their member in metadata.
#[derive(Clone, Debug)]
pub struct ConsentAlgorithms(pub Vec<(&'static str, Vec<&'static str>)>);

impl ConsentAlgorithms {
    pub(super) fn compile(provider: &Value) -> Self {
        let signatures = SignatureAlgorithm::all().map(SignatureAlgorithm::name).collect();
        let served: [Vec<_>; 3] = [signatures, KeyAlgorithm::NAMES.into(), ContentAlgorithm::NAMES.into()];
        let all = REQUEST.into_iter().chain(RESPONSE).zip(served.into_iter().cycle()).map(|(setting, mut names)| {
            if let Some(listed) = setting.of_provider.of_document(provider) {
                names.retain(|name| listed.iter().any(|listed| **listed == **name));
            }
            (setting.in_metadata, names)
        });
        Self(all.collect())
    }

    pub fn allows(&self, setting: &AlgorithmSetting, name: &str) -> bool {
        self.0.iter().any(|(member, names)| *member == setting.in_metadata && names.contains(&name))
    }
}

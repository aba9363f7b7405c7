//! The node types that verify an authentication factor, and their outcomes that are true of one user only.

use serde::{Deserialize, Serialize};

/// Kind of evidence about a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Factor {
    /// Password, here or in a directory.
    Password,
    /// One-time code or link that was sent to the user.
    Mailbox,
    /// Code of an authenticator app.
    Oath,
    /// Recovery code.
    RecoveryCode,
    /// Passkey or security key.
    WebAuthn,
    /// Signature of a bound app, a thing or an SSH key.
    Signature,
    /// Approval of a backchannel request.
    Push,
    /// Answers to security questions.
    Questions,
    /// Profile or location of a device that the user has used before.
    KnownDevice,
    /// Persistent cookie.
    Cookie,
    /// Login at another provider.
    Provider,
    /// Authentication level that earlier nodes have given.
    Level,
}

/// Node type that verifies a factor.
#[derive(Clone, Copy)]
pub struct Verifier {
    /// The factor.
    pub factor: Factor,
    /// Outcomes which say that the user has passed, or has no such factor. Every caller can cause the others.
    results: &'static [&'static str],
}

impl Verifier {
    /// Returns `None` for a type that verifies no factor.
    pub fn of(node_type: &str) -> Option<Self> {
        let (factor, results): (_, &[&str]) = match node_type {
            "DataStoreDecisionNode" | "AgentDataStoreDecisionNode" => (Factor::Password, &["true"]),
            "IdentityStoreDecisionNode" | "LdapDecisionNode" => (Factor::Password, &["TRUE"]),
            "OneTimePasswordCollectorDecisionNode" => (Factor::Mailbox, &["true"]),
            "OathTokenVerifierNode" => (Factor::Oath, &["successOutcome", "notRegisteredOutcome"]),
            "RecoveryCodeCollectorDecisionNode" => (Factor::RecoveryCode, &["true"]),
            "WebAuthnAuthenticationNode" => (Factor::WebAuthn, &["success", "successSignCountMismatch", "noDevice"]),
            "DeviceSigningVerifierNode" => (Factor::Signature, &["success", "noDeviceRegistered"]),
            "IotAuthenticationNode" | "IotRegistrationNode" => (Factor::Signature, &["success"]),
            "AmsterJwtDecisionNode" => (Factor::Signature, &["true"]),
            "PushResultVerifierNode" => (Factor::Push, &["TRUE"]),
            "KbaVerifyNode" => (Factor::Questions, &["true"]),
            "DeviceMatchNode" | "DeviceLocationMatchNode" => (Factor::KnownDevice, &["true"]),
            "PersistentCookieDecisionNode" => (Factor::Cookie, &["true"]),
            "SocialProviderHandlerNode"
            | "SocialProviderHandlerNodeV2"
            | "SocialGoogleNode"
            | "SocialFacebookNode"
            | "SocialNode"
            | "SocialOpenIdConnectNode" => (Factor::Provider, &["ACCOUNT_EXISTS"]),
            "AuthLevelDecisionNode" => (Factor::Level, &["true"]),
            _ => return None,
        };
        Some(Self { factor, results })
    }

    /// Whether `outcome` is true of one user only.
    pub fn is_result(self, outcome: &str) -> bool {
        self.results.contains(&outcome)
    }
}

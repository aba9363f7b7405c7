//! The realm's MFA policy (G13, ADR 46): whether a login is strong enough for its user.

use super::sessions::properties::AUTH_TYPE;
use crate::state::{
    authentication::{General, MfaPolicy},
    credentials,
    layers::{AUTHENTICATION, Layers},
    views::Views,
};
use quorate_raft::{DocumentKey, Kind, RealmPath, SessionData};

/// Node types whose success proves possession of a registered device or key. A code or link by email does not count,
/// because the mailbox can also reset the password.
pub const SECOND_FACTOR_NODES: [&str; 8] = [
    "OathTokenVerifierNode",
    "WebAuthnAuthenticationNode",
    "RecoveryCodeCollectorDecisionNode",
    "DeviceSigningVerifierNode",
    "PushResultVerifierNode",
    "AmsterJwtDecisionNode",
    "IotAuthenticationNode",
    "IotRegistrationNode",
];

/// Returns the policy of a realm.
pub fn policy(views: &Views, realm: &RealmPath) -> MfaPolicy {
    Layers::of(views, realm, AUTHENTICATION).get(&General::mfa_policy())
}

/// Whether a second factor is required of this subject: by the policy, or by the system from which it was imported.
pub fn is_required(views: &Views, subject: &DocumentKey) -> bool {
    subject.kind == Kind::User
        && match policy(views, &subject.realm) {
            MfaPolicy::Off => views.entry(subject).is_some_and(|user| credentials::has_required_factor(user.json())),
            MfaPolicy::Optional => views.entry(subject).is_some_and(|user| credentials::is_enrolled(user.json())),
            MfaPolicy::Required => true,
        }
}

/// Whether a value of the property [`AUTH_TYPE`], which only the server sets, names a second factor.
pub fn includes_second_factor(auth_type: &str) -> bool {
    auth_type.split('|').any(|passed| SECOND_FACTOR_NODES.contains(&passed))
}

/// Whether the user of a session has verified a second factor in it.
pub fn has_second_factor(session: &SessionData) -> bool {
    session.properties.get(AUTH_TYPE).is_some_and(|auth_type| includes_second_factor(auth_type))
}

/// Whether a session meets the policy. One that started before the policy or the user's enrolment may not.
pub fn is_satisfied(views: &Views, session: &SessionData) -> bool {
    has_second_factor(session) || !is_required(views, &session.subject)
}

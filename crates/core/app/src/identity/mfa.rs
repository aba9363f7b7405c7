//! The realm's MFA policy (G13, ADR 46): whether a login is strong enough for its user.

use super::{methods::Methods, proof::Proofs, provider_mfa};
use crate::state::{
    authentication::{General, MfaPolicy},
    credentials::{self, LinkMfa},
    layers::{AUTHENTICATION, Layers, cluster_key, realm_key},
    views::Views,
};
use quorate_raft::{DocumentKey, DurationMs, FormatLevel, Kind, RealmPath, Session, SessionData, Timestamp, formats};
use serde_json::Value;

/// Authentication context class of a login with a second factor.
pub const CLASS: &str = "urn:quorate:acr:mfa";

/// Query parameter with which a login asks for a second factor, whatever the policy.
pub const PARAMETER: &str = "mfa";

/// Query parameter with the maximum age of a login, seconds. Older sessions, cookies and logins at providers do not count.
pub const MAX_AGE_PARAMETER: &str = "max_age";

/// Time after its verification for which a second factor allows changes of credentials.
pub const RECENT: DurationMs = DurationMs::from_secs(15 * 60);

/// Node types that verify a registered device or key. They tell what a journey can verify; only its [`Proofs`] tell
/// what it has verified.
pub const SECOND_FACTOR_NODES: [&str; 7] = [
    "OathTokenVerifierNode",
    "WebAuthnAuthenticationNode",
    "RecoveryCodeCollectorDecisionNode",
    "DeviceSigningVerifierNode",
    "AmsterJwtDecisionNode",
    "IotAuthenticationNode",
    "IotRegistrationNode",
];

/// Returns the policy of a realm.
pub fn policy(views: &Views, realm: &RealmPath) -> MfaPolicy {
    Layers::of(views, realm, AUTHENTICATION).get(&General::mfa_policy())
}

/// Whether a user has a second factor: a device, or an account at a provider that has reported trusted MFA for it. Where
/// all users need a factor, the link to such a provider counts from the start. Elsewhere that would lock out the users who
/// never use MFA there.
pub fn is_enrolled(views: &Views, realm: &RealmPath, user: &Value) -> bool {
    let states: &[LinkMfa] = match policy(views, realm) {
        MfaPolicy::Required => &[LinkMfa::Verified, LinkMfa::Unknown],
        MfaPolicy::Optional | MfaPolicy::Off => &[LinkMfa::Verified],
    };

    credentials::has_device(user) || !provider_mfa::linked_providers(views, realm, user, states).is_empty()
}

/// Whether a second factor is required of this subject: by the policy, or by the system from which it was imported.
pub fn is_required(views: &Views, subject: &DocumentKey) -> bool {
    if subject.kind != Kind::User {
        return false;
    }

    let policy = policy(views, &subject.realm);
    policy == MfaPolicy::Required
        || views.entry(subject).is_some_and(|entry| {
            let user = entry.json();
            user.get(credentials::ENROLLMENT_REQUIRED).is_some()
                || credentials::has_required_factor(user)
                || (policy == MfaPolicy::Optional && is_enrolled(views, &subject.realm, user))
        })
}

/// Whether the user of a session has verified a second factor in it, beside a first one.
pub fn is_multi_factor(session: &SessionData) -> bool {
    Proofs::stored_in(session).is_multi_factor()
}

/// Whether a session meets the policy. One that started before the policy or the user's enrolment may not.
pub fn is_satisfied(views: &Views, session: &SessionData) -> bool {
    !is_required(views, &session.subject) || Proofs::stored_in(session).methods().meet_mfa_policy()
}

/// Whether the login behind a grant or token meets the policy.
///
/// Releases before 0.4 did not record `methods`. Their grants count until the authentication settings are next changed.
pub fn is_satisfied_by(views: &Views, user: &DocumentKey, methods: Option<Methods>) -> bool {
    let is_unchanged = || {
        let Some(upgrade) = views.entry(formats::key()) else { return true };
        let settings = [realm_key(&user.realm, AUTHENTICATION), cluster_key(AUTHENTICATION)];
        views.format_level() < FormatLevel::L5
            || settings
                .iter()
                .filter_map(|key| views.entry(key))
                .all(|it| it.document.revision < upgrade.document.revision)
    };
    methods.is_some_and(Methods::meet_mfa_policy) || !is_required(views, user) || (methods.is_none() && is_unchanged())
}

/// Returns the [time of the login](Proofs::time) behind a session. Without proofs, that is the start of the session.
pub fn auth_time(session: &Session) -> Timestamp {
    Proofs::of_session(session).time().unwrap_or(session.created)
}

/// Whether a session is strong enough for the policy, and its user has verified a device or key within [`RECENT`].
pub fn has_recent_factor(views: &Views, session: &Session) -> bool {
    let proofs = Proofs::of_session(session);
    proofs.methods().meet_mfa_policy() && proofs.possession_time().is_some_and(|at| views.now() < at + RECENT)
}

/// Whether a user's credentials change only with a recent second factor: the user has one, and the policy or
/// [anything else](super::reliance) relies on it. Otherwise the password would be enough to replace the factor.
pub fn guards_changes(views: &Views, user: &DocumentKey) -> bool {
    views.entry(user).is_some_and(|entry| is_enrolled(views, &user.realm, entry.json()))
        && (is_required(views, user) || super::reliance::is_on_mfa(views, &user.realm))
}

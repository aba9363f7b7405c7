//! Reads the sessions, journeys and grants of releases up to 0.4, which recorded no proofs. This is the only code that
//! infers factors from the names of nodes and modules.

use super::{
    methods::Methods,
    proof::{Factor, Proof, SESSION_START},
    sessions::properties::{AUTH_TYPE, FACTOR_TIME},
};
use quorate_raft::{DocumentKey, SessionData, Timestamp};

/// Returns the methods that release 0.4 reported for a node type or a built-in module.
fn methods_of(passed: &str) -> Methods {
    match passed {
        "DataStoreDecisionNode" | "IdentityStoreDecisionNode" | "LdapDecisionNode" | "DataStore" | "LDAP" => {
            Methods::PASSWORD
        }
        "OneTimePasswordCollectorDecisionNode" => Methods::ONE_TIME_PASSWORD,
        "OathTokenVerifierNode" | "RecoveryCodeCollectorDecisionNode" => Methods::ONE_TIME_PASSWORD.with(Methods::MFA),
        "WebAuthnAuthenticationNode" => Methods::HARDWARE_KEY.with(Methods::MFA),
        "DeviceSigningVerifierNode" | "AmsterJwtDecisionNode" | "IotAuthenticationNode" | "IotRegistrationNode" => {
            Methods::SOFTWARE_KEY.with(Methods::MFA)
        }
        _ => Methods::NONE,
    }
}

/// Returns the proof that a value of the property [`AUTH_TYPE`] stands for. That value does not name providers, cookies
/// or links, so a second factor in it is taken to have had a first one.
pub fn proof(user: DocumentKey, auth_type: &str, at: Option<Timestamp>) -> Proof {
    let methods = auth_type.split('|').map(methods_of).fold(Methods::NONE, Methods::with);
    Proof::verified(user, Factor::EarlierRelease { methods }, at)
}

/// Returns the proof behind a session.
pub(super) fn of_session(session: &SessionData) -> Proof {
    let auth_type = session.properties.get(AUTH_TYPE).map_or("", |passed| &**passed);
    let at = match session.properties.get(FACTOR_TIME) {
        Some(inherited) => inherited.parse().ok().map(Timestamp),
        None => Some(SESSION_START),
    };

    proof(session.subject.clone(), auth_type, at)
}

/// Corrects the methods of a grant that a backchannel journey has approved. Release 0.4 took the button on the account
/// page for a second factor.
pub fn backchannel_methods(stored: Methods) -> Methods {
    if stored == Methods::MULTIPLE_CHANNELS.with(Methods::MFA) { Methods::NONE } else { stored }
}

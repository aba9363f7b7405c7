//! The authentication methods of a login, by their names in the claim `amr` (RFC 8176).

use super::{mfa, sessions::properties::AUTH_TYPE};
use quorate_raft::SessionData;
use serde::{Deserialize, Serialize};

/// Each method with the types of nodes and the built-in modules that use it.
const METHODS: [(&str, &[&str]); 7] = [
    ("pwd", &["DataStoreDecisionNode", "IdentityStoreDecisionNode", "LdapDecisionNode", "DataStore", "LDAP"]),
    ("otp", &["OathTokenVerifierNode", "RecoveryCodeCollectorDecisionNode", "OneTimePasswordCollectorDecisionNode"]),
    ("hwk", &["WebAuthnAuthenticationNode"]),
    ("swk", &["DeviceSigningVerifierNode", "AmsterJwtDecisionNode", "IotAuthenticationNode", "IotRegistrationNode"]),
    ("mca", &["PushResultVerifierNode"]),
    ("mfa", &mfa::SECOND_FACTOR_NODES),
    ("fed", &[]),
];

/// A set of methods. It is stored as a list of names.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "Vec<&'static str>", from = "Vec<String>")]
pub struct Methods(u8);

impl Methods {
    /// A second factor of any kind.
    pub const MFA: Self = Self(1 << 5);
    /// The assertion of a trusted issuer, which is responsible for the factors.
    pub const ASSERTED: Self = Self(1 << 6);

    fn selected(is_used: impl Fn(&str, &[&str]) -> bool) -> Self {
        let used = METHODS.iter().enumerate().filter(|(_, (name, nodes))| is_used(name, nodes));
        Self(used.map(|(bit, _)| 1 << bit).sum())
    }

    /// Returns the methods that a value of the property [`AUTH_TYPE`] stands for.
    pub fn of_auth_type(auth_type: &str) -> Self {
        Self::selected(|_, nodes| auth_type.split('|').any(|passed| nodes.contains(&passed)))
    }

    /// Returns the methods of a session.
    pub fn of(session: &SessionData) -> Self {
        session.properties.get(AUTH_TYPE).map(|auth_type| Self::of_auth_type(auth_type)).unwrap_or_default()
    }

    /// Whether the set has all methods of `other`.
    pub const fn contains(self, other: Self) -> bool {
        self.0 & other.0 == other.0
    }

    /// Returns the names.
    pub fn names(self) -> impl Iterator<Item = &'static str> {
        METHODS.iter().enumerate().filter(move |(bit, _)| self.contains(Self(1 << bit))).map(|(_, (name, _))| *name)
    }
}

impl From<Methods> for Vec<&'static str> {
    fn from(methods: Methods) -> Self {
        methods.names().collect()
    }
}

impl From<Vec<String>> for Methods {
    fn from(names: Vec<String>) -> Self {
        Self::selected(|name, _| names.iter().any(|listed| listed == name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_a_registered_device_makes_a_login_multi_factor() {
        let names = |auth_type| json!(Methods::of_auth_type(auth_type));
        assert_eq!(names("DataStore|OathTokenVerifierNode"), json!(["pwd", "otp", "mfa"]));
        assert_eq!(names("DataStore|OneTimePasswordCollectorDecisionNode"), json!(["pwd", "otp"]));
        assert_eq!(json!([Methods::MFA, Methods::ASSERTED]), json!([["mfa"], ["fed"]]));
        assert_eq!(Methods::deserialize(json!(["mfa", "future"])).ok(), Some(Methods::MFA));
    }
}

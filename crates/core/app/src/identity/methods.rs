//! The authentication methods of a login, by their names in the claim `amr` (RFC 8176).

use serde::{Deserialize, Serialize};

/// The names of RFC 8176, with `fed` and `pop`. The position of a name is its bit.
const NAMES: [&str; 22] = [
    "pwd", "otp", "hwk", "swk", "mca", "mfa", "fed", "pop", "kba", "face", "fpt", "geo", "iris", "pin", "rba",
    "retina", "sc", "sms", "tel", "user", "vbm", "wia",
];

/// A set of methods. It is stored as a list of names.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "Vec<&'static str>", from = "Vec<String>")]
pub struct Methods(u32);

impl Methods {
    /// The empty set.
    pub const NONE: Self = Self(0);
    pub(super) const PASSWORD: Self = Self(1);
    pub(super) const ONE_TIME_PASSWORD: Self = Self(1 << 1);
    pub(super) const HARDWARE_KEY: Self = Self(1 << 2);
    pub(super) const SOFTWARE_KEY: Self = Self(1 << 3);
    pub(super) const MULTIPLE_CHANNELS: Self = Self(1 << 4);
    /// Multi-factor authentication.
    pub const MFA: Self = Self(1 << 5);
    /// The assertion of a trusted issuer, which is responsible for the factors.
    pub const ASSERTED: Self = Self(1 << 6);
    /// Proof of possession of a machine's key.
    pub(super) const MACHINE_KEY: Self = Self(1 << 7);
    pub(super) const KNOWLEDGE: Self = Self(1 << 8);

    /// Returns the methods with these names. Unknown names are left out.
    pub fn named<'n>(names: impl IntoIterator<Item = &'n str>) -> Self {
        let bits = names.into_iter().filter_map(|name| NAMES.iter().position(|known| *known == name));
        bits.map(|bit| Self(1 << bit)).fold(Self::NONE, Self::with)
    }

    /// Returns the union of both sets.
    #[must_use]
    pub const fn with(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    /// Returns the set without the methods of `other`.
    pub(super) const fn without(self, other: Self) -> Self {
        Self(self.0 & !other.0)
    }

    /// Whether the set has all methods of `other`.
    pub const fn contains(self, other: Self) -> bool {
        self.0 & other.0 == other.0
    }

    /// Whether a login with these methods meets an MFA policy. Assertions and machines are exempt from it.
    pub const fn meet_mfa_policy(self) -> bool {
        self.contains(Self::MFA) || self.contains(Self::ASSERTED) || self.contains(Self::MACHINE_KEY)
    }

    /// Returns the names.
    pub fn names(self) -> impl Iterator<Item = &'static str> {
        NAMES.iter().enumerate().filter(move |(bit, _)| self.contains(Self(1 << bit))).map(|(_, name)| *name)
    }
}

impl From<Methods> for Vec<&'static str> {
    fn from(methods: Methods) -> Self {
        methods.names().collect()
    }
}

impl From<Vec<String>> for Methods {
    fn from(names: Vec<String>) -> Self {
        Self::named(names.iter().map(String::as_str))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn methods_are_stored_by_their_names() {
        let stored = json!([Methods::MFA, Methods::ASSERTED, Methods::MACHINE_KEY, Methods::KNOWLEDGE]);
        assert_eq!(stored, json!([["mfa"], ["fed"], ["pop"], ["kba"]]));
        assert_eq!(Methods::deserialize(json!(["mfa", "future"])).ok(), Some(Methods::MFA));
    }
}

//! Why an imported user is inactive. An activation here overrules the reasons that were known then, but no later one.

use quorate_app::state::user_profile::USERNAME;
use quorate_base::text::hex;
use quorate_crest::{Error, Object};
use quorate_crypto::secrets::sha256;
use serde::Deserialize;
use std::collections::BTreeSet;

/// Member of a request that has a list of reasons for each user name.
const MEMBER: &str = "inactiveReasons";

/// Maximum number of reasons of a user.
const MAX_REASONS: usize = 64;

/// Tells the fingerprint of a reason from that of an attribute.
const PREFIX: char = '!';

/// Fingerprints of the reasons of one user.
pub(super) struct InactiveReasons(BTreeSet<String>);

fn fingerprint(reason: &str) -> String {
    format!("{PREFIX}{}", hex::encode(&sha256(reason.as_bytes())[..6]))
}

pub(super) fn is_reason(fingerprint: &str) -> bool {
    fingerprint.starts_with(PREFIX)
}

impl InactiveReasons {
    /// Reads the reasons for an item from the request.
    pub fn of(request: &Object, item: &Object) -> Result<Self, Error> {
        let sent = request.get(MEMBER).and_then(|all| all.get(USERNAME.get(item)?));
        let reasons = sent.map(BTreeSet::<String>::deserialize).transpose();
        let reasons = reasons.map_err(|_| Error::invalid_value(MEMBER))?.unwrap_or_default();
        Error::at_most(MEMBER, reasons.len(), MAX_REASONS, "reasons")?;

        Ok(Self(reasons.iter().map(|reason| fingerprint(reason)).collect()))
    }

    pub fn add(&mut self, reason: &str) {
        self.0.insert(fingerprint(reason));
    }

    pub fn fingerprints(&self) -> impl Iterator<Item = &String> {
        self.0.iter()
    }
}

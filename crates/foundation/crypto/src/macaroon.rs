//! Macaroons: credentials to which anybody can add caveats, and from which nobody can remove one. Signatures and
//! encodings are those of libmacaroons. The meaning of caveats is up to the caller.

mod encoding;
mod secretbox;

use crate::secrets;
use aws_lc_rs::hmac;

/// Maximum number of caveats in one macaroon.
pub const MAX_CAVEATS: usize = 32;

/// Maximum length of an encoded macaroon, in bytes.
pub const MAX_BYTES: usize = 16 << 10;

/// Key or signature: each signature is the key for the next caveat.
type Key = [u8; 32];

/// Encoding of a macaroon.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MacaroonFormat {
    /// Lines with a length and a name.
    V1,
    /// Binary fields.
    V2,
}

/// Caveat as it is encoded.
#[derive(Clone, Default)]
pub struct Caveat {
    /// The condition itself, or the identifier of the macaroon that discharges it.
    pub identifier: Vec<u8>,
    /// Address of the third party. It is not signed.
    pub location: Vec<u8>,
    /// Encrypted key of the discharge; `None` for a first-party caveat.
    pub verification_id: Option<Vec<u8>>,
}

/// Caveat of a macaroon whose signature is right.
#[derive(Clone)]
pub struct VerifiedCaveat {
    identifier: Vec<u8>,
    location: Vec<u8>,
    discharge_key: Option<Key>,
}

/// A macaroon. Deliberately without `Debug`: it is a bearer secret.
#[derive(Clone)]
pub struct Macaroon {
    /// Encoding.
    pub format: MacaroonFormat,
    /// Address of the issuer. It is not signed.
    pub location: Vec<u8>,
    /// Text by which the issuer finds the root key.
    pub identifier: Vec<u8>,
    /// Caveats in the order in which they were added.
    pub caveats: Vec<Caveat>,
    /// Signature of identifier and caveats.
    pub signature: Key,
}

fn mac(key: &[u8], message: &[u8]) -> Key {
    let mut tag = Key::default();
    tag.copy_from_slice(hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), message).as_ref());
    tag
}

fn mac_of_pair(key: &Key, first: &[u8], second: &[u8]) -> Key {
    mac(key, &[mac(key, first), mac(key, second)].concat())
}

fn derived(root_key: &[u8]) -> Key {
    mac(b"macaroons-key-generator", root_key)
}

impl Caveat {
    fn sign(&self, before: &Key) -> Key {
        match &self.verification_id {
            None => mac(before, &self.identifier),
            Some(id) => mac_of_pair(before, id, &self.identifier),
        }
    }
}

impl Macaroon {
    /// Creates a macaroon without caveats.
    pub fn new(format: MacaroonFormat, root_key: &[u8], identifier: &[u8]) -> Self {
        let signature = mac(&derived(root_key), identifier);
        Self { format, location: Vec::new(), identifier: identifier.to_vec(), caveats: Vec::new(), signature }
    }

    /// Adds a condition that the issuer checks.
    pub fn add_first_party(&mut self, condition: &[u8]) {
        self.add(VerifiedCaveat { identifier: condition.to_vec(), location: Vec::new(), discharge_key: None });
    }

    /// Adds the condition that a macaroon with this root key and identifier is presented too.
    pub fn add_third_party(&mut self, location: &[u8], root_key: &[u8], identifier: &[u8]) {
        let discharge_key = Some(derived(root_key));
        self.add(VerifiedCaveat { identifier: identifier.to_vec(), location: location.to_vec(), discharge_key });
    }

    /// Adds a caveat of another macaroon.
    pub fn add(&mut self, VerifiedCaveat { identifier, location, discharge_key }: VerifiedCaveat) {
        let verification_id = discharge_key.map(|key| secretbox::encrypt(&self.signature, key));
        let caveat = Caveat { identifier, location, verification_id };
        self.signature = caveat.sign(&self.signature);
        self.caveats.push(caveat);
    }

    /// Returns the signature that the macaroon must have under `key`, and its caveats.
    fn replay(&self, key: &Key) -> Option<(Key, Vec<VerifiedCaveat>)> {
        let mut signature = mac(key, &self.identifier);
        let mut caveats = Vec::new();
        for caveat in &self.caveats {
            let Caveat { identifier, location, verification_id } = caveat.clone();
            let discharge_key = match verification_id {
                Some(id) => Some(secretbox::decrypt(&signature, &id)?),
                None => None,
            };
            signature = caveat.sign(&signature);
            caveats.push(VerifiedCaveat { identifier, location, discharge_key });
        }
        Some((signature, caveats))
    }

    /// Returns the caveats if the signature is right.
    pub fn verify(&self, root_key: &[u8]) -> Option<Vec<VerifiedCaveat>> {
        let (signature, caveats) = self.replay(&derived(root_key))?;
        secrets::equal(&signature, &self.signature).then_some(caveats)
    }

    /// Returns the first-party conditions among its verified `caveats` and in their discharges; `None` if a discharge is
    /// missing. A discharge is bound to this macaroon or to none. Each counts once, so that cycles end.
    pub fn conditions(&self, mut caveats: Vec<VerifiedCaveat>, mut discharges: Vec<Self>) -> Option<Vec<Vec<u8>>> {
        let mut conditions = Vec::new();
        while let Some(VerifiedCaveat { identifier, discharge_key, .. }) = caveats.pop() {
            let Some(key) = discharge_key else {
                conditions.push(identifier);
                continue;
            };
            let mut named = discharges.iter().enumerate().filter(|(_, discharge)| discharge.identifier == identifier);
            let (used, more) = named.find_map(|(at, discharge)| {
                let (unbound, caveats) = discharge.replay(&key)?;
                let bound = mac_of_pair(&Key::default(), &self.signature, &unbound);
                [bound, unbound]
                    .iter()
                    .any(|right| secrets::equal(right, &discharge.signature))
                    .then_some((at, caveats))
            })?;
            discharges.swap_remove(used);
            caveats.extend(more);
        }
        Some(conditions)
    }
}

#[cfg(test)]
mod tests;

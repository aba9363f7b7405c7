//! Authenticator data (Web Authentication §6.1): what an authenticator says and signs.

use minicbor::Decoder;

/// Longest credential id, bytes (§7.1).
const MAX_ID_BYTES: usize = 1023;

/// Flags of authenticator data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Flags(u8);

impl Flags {
    /// The user was present (UP).
    pub const PRESENT: Self = Self(1);
    /// The authenticator has verified the user (UV).
    pub const VERIFIED: Self = Self(1 << 2);
    /// The credential may be copied to other devices of the user (BE).
    pub const BACKUP_ELIGIBLE: Self = Self(1 << 3);
    /// There are such copies (BS).
    pub const BACKED_UP: Self = Self(1 << 4);
    /// The data contain a new credential (AT).
    pub const CREDENTIAL: Self = Self(1 << 6);
    /// Outputs of extensions follow (ED).
    pub const EXTENSIONS: Self = Self(1 << 7);

    /// Whether a flag is set.
    pub const fn has(self, flag: Self) -> bool {
        self.0 & flag.0 != 0
    }
}

/// Authenticator data.
#[derive(Debug)]
pub struct Data<'d> {
    /// Hash of the relying party's id.
    pub relying_party: &'d [u8; 32],
    /// Flags.
    pub flags: Flags,
    /// Number of signatures so far.
    pub counter: u32,
    /// The new credential.
    pub created: Option<Created<'d>>,
}

/// New credential in authenticator data (§6.5.1).
#[derive(Debug)]
pub struct Created<'d> {
    /// Model of the authenticator.
    pub model: &'d [u8; 16],
    /// Credential id.
    pub id: &'d [u8],
    /// Public key, as COSE key.
    pub key: &'d [u8],
}

/// Splits the next CBOR item off.
fn item(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let mut decoder = Decoder::new(bytes);
    decoder.skip().ok()?;
    bytes.split_at_checked(decoder.position())
}

impl<'d> Data<'d> {
    /// Parses authenticator data; `None` if they are incomplete, contradict themselves, or something follows them.
    pub fn parse(data: &'d [u8]) -> Option<Self> {
        let (relying_party, rest) = data.split_first_chunk()?;
        let (flags, rest) = rest.split_first()?;
        let (counter, mut rest) = rest.split_first_chunk()?;
        let flags = Flags(*flags);
        let mut created = None;
        if flags.has(Flags::CREDENTIAL) {
            let (model, after) = rest.split_first_chunk()?;
            let (length, after) = after.split_first_chunk()?;
            let length = usize::from(u16::from_be_bytes(*length));
            let (id, after) = after.split_at_checked(length)?;
            let (key, after) = item(after)?;
            if id.is_empty() || length > MAX_ID_BYTES {
                return None;
            }
            created = Some(Created { model, id, key });
            rest = after;
        }
        if flags.has(Flags::EXTENSIONS) {
            (_, rest) = item(rest)?;
        }
        // What cannot be copied has no copies.
        let is_consistent = flags.has(Flags::BACKUP_ELIGIBLE) || !flags.has(Flags::BACKED_UP);
        let data = Self { relying_party, flags, counter: u32::from_be_bytes(*counter), created };
        (rest.is_empty() && is_consistent).then_some(data)
    }
}

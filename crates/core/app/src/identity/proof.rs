//! What was verified of a user, and when (G13, ADR 63). The strength, the methods and the time of every login are
//! computed here.

use super::{
    earlier_release,
    methods::Methods,
    sessions::properties::{CONTEXT_ID, PROOFS},
};
use quorate_raft::{DocumentKey, Session, SessionData, Timestamp};
use serde::{Deserialize, Serialize};

/// Time of a proof whose verifier has reported none. It is older than every maximum age.
pub const UNKNOWN_TIME: Timestamp = Timestamp(0);

/// Stands for the start of a session, which the log decides after the proofs are written into it.
pub(super) const SESSION_START: Timestamp = Timestamp(u64::MAX);

/// Kind of credential that a verifier has checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Factor {
    /// Password, here or in a directory.
    Password,
    /// Answers to security questions.
    SecurityAnswers,
    /// One-time code that was sent to the user.
    MailedCode,
    /// Link that was sent to the user.
    MailedLink,
    /// Persistent cookie. It stands for the login that has set it.
    PersistentCookie {
        /// Whether that login had a first factor.
        has_first_factor: bool,
    },
    /// Code of an authenticator app.
    AuthenticatorApp,
    /// Recovery code of a device.
    RecoveryCode,
    /// Passkey or security key.
    Passkey {
        /// Whether the authenticator has verified the user, by a PIN or biometrics.
        is_user_verified: bool,
    },
    /// Signature of an app that is bound to the user.
    BoundApp,
    /// SSH key, or the key of a thing.
    MachineKey,
    /// Credential that a script has verified, such as a password in another system.
    Script,
    /// Login at another provider.
    Upstream {
        /// Methods that the provider has reported. They count only with trusted MFA, and never as a strength.
        methods: Methods,
        /// Whether the provider has reported MFA, and the realm trusts that.
        has_trusted_mfa: bool,
    },
    /// Trusted MFA at a provider that cannot sign the user in by itself, because another system manages the account. Needs
    /// format level 7.
    LinkedAccount,
    /// Assertion of a trusted issuer.
    Assertion {
        /// Methods that the issuer has reported. They count only with trusted MFA, and never as a strength.
        methods: Methods,
        /// Whether the issuer has reported MFA, and the realm trusts that.
        has_trusted_mfa: bool,
    },
    /// Login that an earlier release has verified: see [`earlier_release`].
    EarlierRelease {
        /// Methods as that release reported them.
        methods: Methods,
    },
    /// Login at another provider that proves nothing about this user. It only dates the login.
    Unattributed,
    /// Stands for stored proofs that this release cannot read.
    Unreadable,
}

/// What a factor contributes to multi-factor authentication.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    /// Nothing.
    None,
    /// Knowledge, or what knowledge gives access to, such as a mailbox.
    First,
    /// Possession of a registered device.
    Second,
    /// Both at once.
    Both,
}

impl Factor {
    const fn role(self) -> Role {
        match self {
            Self::Passkey { is_user_verified: true }
            | Self::Upstream { has_trusted_mfa: true, .. }
            | Self::Assertion { has_trusted_mfa: true, .. } => Role::Both,
            Self::EarlierRelease { methods } if methods.contains(Methods::MFA) => Role::Both,
            Self::AuthenticatorApp
            | Self::RecoveryCode
            | Self::Passkey { .. }
            | Self::BoundApp
            | Self::LinkedAccount => Role::Second,
            Self::PersistentCookie { has_first_factor: false } | Self::Unattributed | Self::Unreadable => Role::None,
            Self::Password
            | Self::SecurityAnswers
            | Self::MailedCode
            | Self::MailedLink
            | Self::PersistentCookie { .. }
            | Self::MachineKey
            | Self::Script
            | Self::Upstream { .. }
            | Self::Assertion { .. }
            | Self::EarlierRelease { .. } => Role::First,
        }
    }

    const fn methods(self) -> Methods {
        const STRENGTHS: Methods = Methods::MFA.with(Methods::ASSERTED).with(Methods::MACHINE_KEY);

        match self {
            Self::Password => Methods::PASSWORD,
            Self::SecurityAnswers => Methods::KNOWLEDGE,
            Self::MailedCode | Self::AuthenticatorApp | Self::RecoveryCode => Methods::ONE_TIME_PASSWORD,
            Self::MailedLink
            | Self::PersistentCookie { .. }
            | Self::Script
            | Self::LinkedAccount
            | Self::Unattributed
            | Self::Unreadable => Methods::NONE,
            Self::Passkey { .. } => Methods::HARDWARE_KEY,
            Self::BoundApp => Methods::SOFTWARE_KEY,
            Self::MachineKey => Methods::SOFTWARE_KEY.with(Methods::MACHINE_KEY),
            // An API could take a reported `hwk` or `otp` for a second factor.
            Self::Upstream { has_trusted_mfa: false, .. } => Methods::NONE,
            Self::Assertion { has_trusted_mfa: false, .. } => Methods::ASSERTED,
            Self::Upstream { methods, .. } | Self::EarlierRelease { methods } => methods.without(STRENGTHS),
            Self::Assertion { methods, .. } => methods.without(STRENGTHS).with(Methods::ASSERTED),
        }
    }

    /// Whether a later proof of one makes an earlier proof of the other redundant.
    fn is_like(self, other: Self) -> bool {
        std::mem::discriminant(&self) == std::mem::discriminant(&other) && self.role() == other.role()
    }
}

/// One verification of a credential.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Verification {
    factor: Factor,
    /// When the user presented the credential, here or elsewhere.
    at: Timestamp,
    /// When this server verified it, or the report of it.
    received: Timestamp,
}

/// The fact that a credential of a user was verified.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proof {
    user: DocumentKey,
    verification: Verification,
}

impl Proof {
    /// Creates a proof. Only the code that has just verified the credential may call this. `at` is when the user
    /// presented it; `None` if that is unknown.
    pub fn verified(user: DocumentKey, factor: Factor, at: Option<Timestamp>) -> Self {
        Self::reported(user, factor, at, at.unwrap_or(UNKNOWN_TIME))
    }

    /// Like [`verified`](Self::verified), for an earlier login whose report this server has verified at `received`: a
    /// provider's response, an assertion, or a persistent cookie.
    pub fn reported(user: DocumentKey, factor: Factor, at: Option<Timestamp>, received: Timestamp) -> Self {
        Self { user, verification: Verification { factor, at: at.unwrap_or(UNKNOWN_TIME), received } }
    }

    /// Returns the user whose credential was verified.
    pub const fn user(&self) -> &DocumentKey {
        &self.user
    }

    /// Returns the kind of credential.
    pub const fn factor(&self) -> Factor {
        self.verification.factor
    }

    /// Returns what this proof is worth as a second factor alone; `None` if it is none.
    pub fn as_second_factor(&self) -> Option<Self> {
        let factor = match self.factor() {
            Factor::Passkey { .. } => Factor::Passkey { is_user_verified: false },
            Factor::Upstream { has_trusted_mfa: true, .. } => Factor::LinkedAccount,
            factor => Some(factor).filter(|factor| factor.role() == Role::Second)?,
        };

        Some(Self { user: self.user.clone(), verification: Verification { factor, ..self.verification } })
    }
}

/// The proofs of one user: for each kind of factor, the latest.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proofs(Vec<Verification>);

impl Proofs {
    /// Collects those of `proofs` that are about `user`.
    pub fn of<'p>(user: &DocumentKey, proofs: impl IntoIterator<Item = &'p Proof>) -> Self {
        let mut own = Self::default();
        for proof in proofs.into_iter().filter(|proof| proof.user == *user) {
            own.add(proof.verification);
        }
        own
    }

    /// Returns the proofs behind a session. None is later than its start.
    pub fn of_session(session: &Session) -> Self {
        let mut proofs = Self::stored_in(&session.data);
        for time in proofs.times_mut() {
            *time = session.created.min(*time);
        }
        proofs
    }

    /// Reads the session property [`PROOFS`]. One that cannot be read proves nothing, at an unknown time.
    pub(super) fn stored_in(session: &SessionData) -> Self {
        let id = session.properties.get(CONTEXT_ID).map(|id| &**id);
        let stored = session.properties.get(PROOFS).and_then(|stored| stored.split_once(' '));

        // An earlier release copies the property into an upgraded session, without adding to it.
        let Some((_, json)) = stored.filter(|(written_for, _)| Some(*written_for) == id) else {
            let proof = earlier_release::of_session(session);
            return Self::of(&session.subject, [&proof]);
        };
        let unreadable = Verification { factor: Factor::Unreadable, at: UNKNOWN_TIME, received: UNKNOWN_TIME };
        serde_json::from_str(json).unwrap_or_else(|_| Self(vec![unreadable]))
    }

    /// Returns the value of [`PROOFS`] for the session with this context id.
    pub(super) fn to_property(&self, context_id: &str) -> String {
        format!("{context_id} {}", serde_json::json!(self))
    }

    /// Dates the proofs from `request` on to the start of the session that this request creates. That is a time of the
    /// log, so a node's slow clock cannot make a new login look older than the request for it (G6).
    #[must_use]
    pub fn for_new_session(mut self, request: Timestamp) -> Self {
        for time in self.times_mut().filter(|time| **time >= request) {
            *time = SESSION_START;
        }
        self
    }

    fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        self.0.iter_mut().flat_map(|it| [&mut it.at, &mut it.received])
    }

    /// Returns these proofs with further ones of the same user.
    #[must_use]
    pub fn with(mut self, other: &Self) -> Self {
        for verification in &other.0 {
            self.add(*verification);
        }
        self
    }

    fn add(&mut self, new: Verification) {
        match self.0.iter_mut().find(|known| known.factor.is_like(new.factor)) {
            Some(known) => {
                let latest = if known.at < new.at { new } else { *known };
                *known = Verification { received: known.received.max(new.received), ..latest };
            }
            None => self.0.push(new),
        }
    }

    /// Whether this factor was verified.
    pub fn has(&self, factor: Factor) -> bool {
        self.0.iter().any(|known| known.factor == factor)
    }

    /// Whether a password, or another first factor, was verified.
    pub fn has_first_factor(&self) -> bool {
        self.latest(Role::First).is_some()
    }

    /// Whether a registered device was verified. That alone is not [multi-factor](Self::is_multi_factor).
    pub fn has_device_factor(&self) -> bool {
        self.latest(Role::Second).is_some()
    }

    /// Returns when the user last proved possession of a device or of a machine's key.
    pub fn possession_time(&self) -> Option<Timestamp> {
        let key = self.0.iter().find(|it| it.factor == Factor::MachineKey).map(|it| it.at);
        self.latest(Role::Second).max(key)
    }

    /// Whether both a first and a second factor were verified.
    pub fn is_multi_factor(&self) -> bool {
        self.has_first_factor() && self.has_device_factor()
    }

    /// Returns the methods, for the claim `amr`.
    pub fn methods(&self) -> Methods {
        let strength = if self.is_multi_factor() { Methods::MFA } else { Methods::NONE };
        self.0.iter().map(|it| it.factor.methods()).fold(strength, Methods::with)
    }

    /// Returns the time of the login: the latest one from which on the proofs have their full strength. `None` if
    /// there are no proofs.
    pub fn time(&self) -> Option<Timestamp> {
        self.time_by(|it| it.at)
    }

    /// Like [`time`](Self::time), by the times at which this server verified the proofs. The lifetime of a grant counts
    /// from then.
    pub fn received_time(&self) -> Option<Timestamp> {
        self.time_by(|it| it.received)
    }

    fn time_by(&self, time: fn(&Verification) -> Timestamp) -> Option<Timestamp> {
        let latest = |role| self.serving(role).map(time).max();

        match latest(Role::First).zip(latest(Role::Second)) {
            Some((first, second)) => Some(first.min(second)),
            None => self.0.iter().map(time).max(),
        }
    }

    /// Returns the time of the latest proof that serves in this role.
    fn latest(&self, role: Role) -> Option<Timestamp> {
        self.serving(role).map(|it| it.at).max()
    }

    fn serving(&self, role: Role) -> impl Iterator<Item = &Verification> {
        self.0.iter().filter(move |it| it.factor.role() == role || it.factor.role() == Role::Both)
    }
}

#[cfg(test)]
mod tests;

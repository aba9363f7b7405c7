//! A user's login, as decisions on tokens see it. Its methods and its time come from [`Proofs`], directly or through
//! the record in a grant or token (ADR 63).

use super::{
    caller::Caller,
    methods::Methods,
    proof::{Proofs, UNKNOWN_TIME},
};
use quorate_policy::api::{AssumedLogin, LoginRequirement};
use quorate_raft::Timestamp;
use std::net::IpAddr;

/// What a grant or token has stored of a [`Login`].
#[derive(Clone, Copy, Debug, Default)]
pub struct LoginRecord {
    /// Authentication level.
    pub level: i32,
    /// Time of the login, seconds since the epoch; 0 if it is unknown.
    pub time: u64,
    /// Methods of the login; `None` if they were not recorded.
    pub methods: Option<Methods>,
    /// When this server verified the login, seconds since the epoch, if that differs from its time.
    pub received: Option<u64>,
}

/// What is known about a user's login.
#[derive(Clone, Copy, Debug)]
pub struct Login<'a> {
    record: LoginRecord,
    address: Option<IpAddr>,
    journey: Option<&'a str>,
    class: Option<&'a str>,
    authorized_client: Option<&'a str>,
    is_exchanged: bool,
}

impl<'a> Login<'a> {
    /// Returns the login of a session.
    pub fn of(owner: &'a Caller, address: Option<IpAddr>) -> Self {
        let session = &owner.session;
        let property = |name: &str| session.data.properties.get(name).map(|value| &**value);

        Self::proved(&Proofs::of_session(session), session.data.auth_level, session.created)
            .with_address(address.or_else(|| property("Host")?.parse().ok()))
            .with_journey(property("Service"))
    }

    /// Returns the login that has ended at `now` with these proofs. Without any, it has no methods, and that time.
    pub fn proved(proofs: &Proofs, level: i32, now: Timestamp) -> Self {
        let time = proofs.time().map_or(now, |time| time.min(now)).unix_secs();
        let received = proofs.received_time().map_or(now, |time| time.min(now)).unix_secs();

        Self::recorded(LoginRecord {
            level,
            time,
            methods: Some(proofs.methods()),
            received: (received != time).then_some(received),
        })
    }

    /// Restores a login from a stored grant or a verified token.
    pub const fn recorded(record: LoginRecord) -> Self {
        Self { record, address: None, journey: None, class: None, authorized_client: None, is_exchanged: false }
    }

    /// Returns a login that has not happened. It serves explanations and tests, never tokens.
    pub fn hypothetical(assumed: AssumedLogin, now: Timestamp) -> Self {
        let time = now.unix_secs().saturating_sub(assumed.age);
        let methods = if assumed.mfa { Methods::MFA } else { Methods::NONE };

        Self::recorded(LoginRecord { time, methods: Some(methods), ..LoginRecord::default() })
    }

    /// Returns the oldest login that a step-up to `wanted` could give, so that it meets no stricter requirement. It
    /// serves to find out which step-up would help, never tokens.
    #[must_use]
    pub fn hypothetical_step_up(mut self, wanted: LoginRequirement, now: Timestamp) -> Self {
        if wanted.mfa {
            self.record.methods = Some(Methods::MFA);
        }
        if let Some(max_age) = wanted.max_age {
            let oldest = now.unix_secs().saturating_sub(max_age.saturating_sub(2));
            self.record.time = self.record.time.max(oldest);
        }
        self
    }

    /// Returns the authentication level.
    pub const fn level(&self) -> i32 {
        self.record.level
    }

    /// Returns the time of the login, seconds since the epoch; 0 if it is unknown.
    pub const fn time(&self) -> u64 {
        self.record.time
    }

    /// Whether the time of the login is known.
    pub fn has_time(&self) -> bool {
        self.record.time != UNKNOWN_TIME.unix_secs()
    }

    /// Whether this server has verified the login less than `seconds` before `now`, whenever it happened at a provider.
    pub fn is_received_within(&self, seconds: u64, now: Timestamp) -> bool {
        now.unix_secs().saturating_sub(self.record.received.unwrap_or(self.record.time)) < seconds
    }

    /// Returns when this server verified the login, if that differs from its time.
    pub const fn received(&self) -> Option<u64> {
        self.record.received
    }

    /// Returns the methods; `None` if they were not recorded.
    pub const fn methods(&self) -> Option<Methods> {
        self.record.methods
    }

    /// Whether the login is known to have a second factor beside a first one.
    pub fn has_second_factor(&self) -> bool {
        self.methods().is_some_and(|methods| methods.contains(Methods::MFA))
    }

    /// Returns the address of the user.
    pub const fn address(&self) -> Option<IpAddr> {
        self.address
    }

    /// Returns the journey that authenticated the user.
    pub const fn journey(&self) -> Option<&'a str> {
        self.journey
    }

    /// Returns the authentication context class that the login has reached.
    pub const fn class(&self) -> Option<&'a str> {
        self.class
    }

    /// Returns the client that the user has authorized on a consent page, or would have if it needed consent.
    pub const fn authorized_client(&self) -> Option<&'a str> {
        self.authorized_client
    }

    /// Whether the login is known from a token that was exchanged. The request then does not come from the user.
    pub const fn is_exchanged(&self) -> bool {
        self.is_exchanged
    }

    /// Sets the [level](Self::level).
    #[must_use]
    pub const fn with_level(mut self, level: i32) -> Self {
        self.record.level = level;
        self
    }

    /// Sets the [address](Self::address).
    #[must_use]
    pub const fn with_address(self, address: Option<IpAddr>) -> Self {
        Self { address, ..self }
    }

    /// Sets the [journey](Self::journey).
    #[must_use]
    pub const fn with_journey(self, journey: Option<&'a str>) -> Self {
        Self { journey, ..self }
    }

    /// Sets the [class](Self::class).
    #[must_use]
    pub const fn with_class(self, class: Option<&'a str>) -> Self {
        Self { class, ..self }
    }

    /// Sets the [authorized client](Self::authorized_client).
    #[must_use]
    pub const fn with_authorized_client(self, authorized_client: Option<&'a str>) -> Self {
        Self { authorized_client, ..self }
    }

    /// Sets whether the login [is exchanged](Self::is_exchanged).
    #[must_use]
    pub const fn exchanged(self, is_exchanged: bool) -> Self {
        Self { is_exchanged, ..self }
    }
}

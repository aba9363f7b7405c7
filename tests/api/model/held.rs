//! The credentials that the driver holds, and the evidence of the login behind each.

use super::{
    person::Serial,
    verdict::Verdict,
    words::{Audience, Client, Network, Scope, Time, Want, words},
};
use std::collections::BTreeMap;

/// Position of a credential in the order in which the driver got them.
pub type HeldId = usize;

words! {
    Kind {
        Session = "session",
        Cookie = "persistent cookie",
        /// An unfinished login, which may wait for a link.
        Journey = "journey",
        Code = "authorization code",
        DeviceCode = "device code",
        BackchannelRequest = "CIBA request",
        AccessToken = "access token",
        RefreshToken = "refresh token",
    }
}

words! {
    /// How a credential was obtained.
    Origin {
        Login = "a login",
        ProviderLogin = "a login at the provider",
        Cookie = "a persistent cookie",
        Journey = "an unfinished login",
        Link = "a mailed link",
        CodeFlow = "the code flow",
        Implicit = "the implicit grant",
        Device = "the device flow",
        Backchannel = "CIBA",
        Password = "the password grant",
        Assertion = "an assertion",
        ClientCredentials = "client credentials",
        Refresh = "a refresh",
        Exchange = "a token exchange",
        Macaroon = "a restricted macaroon",
        ServiceToken = "service/access_token",
        ServiceExchange = "service/tokensts",
    }
}

/// When the driver last showed each factor, correctly and for the right person.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Proofs {
    pub password: Option<Time>,
    pub mailbox: Option<Time>,
    /// The time of the login that set the cookie.
    pub cookie: Option<Time>,
    /// The time of the login at the provider or trusted issuer; 0 if it did not tell.
    pub upstream: Option<Time>,
    /// The same, if it had MFA and the realm trusted that.
    pub upstream_mfa: Option<Time>,
    pub device: Option<Time>,
    /// The oldest time that the server could take for that of the login.
    pub earliest: Option<Time>,
}

impl Proofs {
    /// A login with password and code.
    pub fn complete(now: Time) -> Self {
        Self { password: Some(now), device: Some(now), earliest: Some(now), ..Self::default() }
    }

    /// Notes that a proof has this time, and returns it.
    pub fn at(&mut self, time: Time) -> Option<Time> {
        self.earliest = Some(self.earliest.map_or(time, |earliest| earliest.min(time)));
        Some(time)
    }

    pub fn first_factor(&self) -> Option<Time> {
        self.password.max(self.mailbox).max(self.cookie).max(self.upstream)
    }

    /// The time of the newest proof.
    pub fn latest(&self) -> Option<Time> {
        self.first_factor().max(self.device)
    }

    /// The latest time since which two factors were shown.
    pub fn multi_factor(&self) -> Option<Time> {
        self.first_factor().min(self.device).max(self.upstream_mfa)
    }

    /// Lists the proofs for a story.
    pub fn describe(&self) -> String {
        let all = [
            (self.password, "password"),
            (self.mailbox, "mailbox"),
            (self.cookie, "persistent cookie"),
            (self.upstream, "login at the provider"),
            (self.upstream_mfa, "MFA at the provider"),
            (self.device, "code of the app"),
        ];
        let shown: Vec<&str> = all.into_iter().filter_map(|(time, name)| time.map(|_| name)).collect();

        if shown.is_empty() { "none".to_owned() } else { shown.join(", ") }
    }

    /// Adds the proofs of the session that a login upgrades.
    pub fn with(self, other: Self) -> Self {
        Self {
            password: self.password.max(other.password),
            mailbox: self.mailbox.max(other.mailbox),
            cookie: self.cookie.max(other.cookie),
            upstream: self.upstream.max(other.upstream),
            upstream_mfa: self.upstream_mfa.max(other.upstream_mfa),
            device: self.device.max(other.device),
            earliest: self.earliest.into_iter().chain(other.earliest).min(),
        }
    }
}

/// The login behind a credential.
#[derive(Clone, Copy, Debug)]
pub struct Evidence {
    pub person: Serial,
    pub proofs: Proofs,
    /// A trusted issuer has asserted the user.
    pub is_asserted: bool,
    /// From where the user authorized the client; `None` if the server need not know.
    pub network: Option<Network>,
}

impl Evidence {
    pub const fn new(person: Serial, proofs: Proofs) -> Self {
        Self { person, proofs, is_asserted: false, network: None }
    }

    /// Returns the evidence for a path on which the server may lose the address. That never makes it the office.
    pub fn without_address(self) -> Self {
        Self { network: self.network.filter(|network| *network == Network::Outside), ..self }
    }
}

/// What a client was given.
#[derive(Clone, Debug)]
pub struct Grant {
    /// Shared by a code and all tokens from it and its refreshes.
    pub id: usize,
    pub client: Client,
    pub audience: Audience,
    /// The scopes, each with whether the credential has it.
    pub scopes: BTreeMap<Scope, Verdict>,
    pub has_openid: bool,
    /// Whether its API did not exist when it was granted. A later API of that name adds nothing to it.
    pub lacked_api: bool,
    /// What the user has consented to; `None` in grants without that step.
    pub consented: Option<Want>,
    /// The credential that was exchanged for this one.
    pub parent: Option<HeldId>,
    /// The scopes that the parent certainly had at the exchange.
    pub parent_scopes: Vec<Scope>,
    /// Version of the library with which a policy's script ran when the token was issued.
    pub script_version: Option<u32>,
}

#[derive(Clone, Debug)]
pub struct Held {
    /// The secret. All copies of a macaroon have the same `original`.
    pub text: String,
    pub original: HeldId,
    pub kind: Kind,
    pub origin: Origin,
    /// `None` for a client's own token, and for a registration.
    pub evidence: Option<Evidence>,
    pub grant: Option<Grant>,
    pub issued: Time,
    /// What has happened to it since. This never improves.
    pub standing: Verdict,
    /// A single-use credential was used.
    pub is_spent: bool,
}

impl Held {
    pub fn person(&self) -> Option<Serial> {
        self.evidence.map(|evidence| evidence.person)
    }

    pub fn client(&self) -> Option<Client> {
        self.grant.as_ref().map(|grant| grant.client)
    }

    pub fn audience(&self) -> Option<Audience> {
        self.grant.as_ref().map(|grant| grant.audience)
    }

    pub fn grant_id(&self) -> Option<usize> {
        self.grant.as_ref().map(|grant| grant.id)
    }

    /// Whether it is a short handle of a stored record, instead of a JWT or a macaroon.
    pub fn is_stored(&self) -> bool {
        self.text.len() < 100
    }

    /// Whether it yields another credential when it is used, instead of giving access itself.
    pub const fn is_redeemable(&self) -> bool {
        !matches!(self.kind, Kind::Session | Kind::AccessToken)
    }
}

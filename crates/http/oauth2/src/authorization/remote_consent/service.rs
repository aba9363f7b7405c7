//! The remote consent service of a realm or client: its agent, and the protection of the messages to and from it.

use super::refused;
use crate::authorization::authorize_request::AuthorizeRequest;
use quorate_app::{
    identity::{agents::TYPE, issuers::RealmIssuers, party_keys::PartyKeys},
    state::{inheritance, settings::Attributes, views::Entry},
};
use quorate_crypto::{
    jose::{
        SignatureAlgorithm, UnverifiedJwt,
        jwe::{self, Encryption},
        jws,
    },
    keys::Purpose,
};
use quorate_raft::Kind;
use quorate_tokens::{
    error::{Code, Error, Result},
    response,
    settings::{
        client_secret::Secrets,
        remote_consent::{AlgorithmSetting, Layers, REQUEST, RESPONSE},
    },
};
use serde_json::{Map, Value};
use std::sync::Arc;

/// Service that asks for the consent to an authorization request.
pub(super) struct ConsentService<'a> {
    /// Id of its agent.
    pub id: &'a str,
    asked: &'a AuthorizeRequest<'a>,
    /// The agent's document, with what it inherits.
    agent: Value,
    keys: Arc<PartyKeys>,
}

/// Returns the error for a service that cannot be used. The consent page never takes its place.
fn misconfigured(asked: &AuthorizeRequest<'_>, advice: &str) -> Error {
    let (realm, agent) = (&asked.request.realm, asked.settings.consent_service.as_deref());
    tracing::warn!(%realm, agent, "cannot request remote consent: {advice}");
    Error::new(Code::ServerError, "The remote consent service is not configured completely")
}

impl<'a> ConsentService<'a> {
    pub fn of(asked: &'a AuthorizeRequest<'a>) -> Result<Self> {
        let (views, id) = (asked.request.app.views(), asked.settings.consent_service.as_deref().unwrap_or_default());
        let entry = views
            .document(&asked.request.realm, Kind::Agent, id)
            .filter(|entry| entry.json()[TYPE] == "RemoteConsentAgent")
            .ok_or_else(|| misconfigured(asked, "name a remote consent agent in `remoteConsentServiceId`"))?;
        let group = inheritance::group(views, &entry);
        let agent = inheritance::merged(entry.json(), group.as_deref().map(Entry::json)).into_owned();
        Ok(Self { id, asked, agent, keys: PartyKeys::of_agent(views, &entry) })
    }

    /// Returns the lifetime of consent requests, seconds.
    pub fn time_limit(&self) -> u64 {
        Attributes::of(&self.agent).number("requestTimeLimit").unwrap_or(180)
    }

    fn encrypts(&self) -> bool {
        Attributes::of(&self.agent).flag("remoteConsentRequestEncryptionEnabled", true)
    }

    fn chosen(&self, setting: &AlgorithmSetting, usual: &'static str) -> Result<&str> {
        let (of_agent, of_provider) = (setting.of_agent, setting.of_provider.name());
        let name = Attributes::of(&self.agent).text(of_agent).unwrap_or(usual);
        if self.asked.provider.consent_algorithms.allows(setting, name) {
            return Ok(name);
        }
        Err(misconfigured(self.asked, &format!("choose a `{of_agent}` that is served and in `{of_provider}`")))
    }

    fn signature(&self, [signature, ..]: &Layers) -> Result<SignatureAlgorithm> {
        SignatureAlgorithm::parse(self.chosen(signature, "RS256")?).ok_or(Error::of(Code::ServerError))
    }

    fn encryption(&self, [_, wrapping, content]: &Layers) -> Result<Encryption> {
        let (wrapping, content) = (self.chosen(wrapping, "RSA-OAEP-256")?, self.chosen(content, "A128GCM")?);
        Encryption::parse(Some(wrapping), Some(content)).ok_or(Error::of(Code::ServerError))
    }

    /// Returns the address that brings a consent request with these claims to the service.
    pub async fn location(&self, claims: &Value) -> Result<String> {
        let app = self.asked.request.app;
        let lacks = |advice| misconfigured(self.asked, advice);
        let url = Attributes::of(&self.agent).text("remoteConsentRedirectUrl");
        let url = url.ok_or_else(|| lacks("set `remoteConsentRedirectUrl`"))?;
        let secret = || Secrets::compile(&self.agent).current(app);
        let mut jwt = match self.signature(&REQUEST)? {
            SignatureAlgorithm::Key(algorithm) => {
                let issuers = RealmIssuers::new(app, &self.asked.request.realm);
                app.ring_of(&self.asked.request.realm)?
                    .signer(Purpose::OpenId, algorithm)?
                    .sign_with(&issuers, algorithm, claims)?
            }
            SignatureAlgorithm::Secret(mac) => secret()
                .and_then(|secret| jws::sign_with_secret(mac, &secret, "JWT", claims))
                .ok_or_else(|| lacks("set a `userpassword` that is at least as long as the algorithm's hash"))?,
        };
        if self.encrypts() {
            let recipient = match self.encryption(&REQUEST)? {
                how if how.is_symmetric() => secret().and_then(|secret| how.recipient_with_secret(&secret)),
                how => self.keys.recipient(app, how).await,
            };
            let recipient = recipient.ok_or_else(|| lacks("give the agent a key or secret for its encryption"))?;
            jwt = recipient.encrypt(&jwt, Some("JWT"))?;
        }
        Ok(response::with_query(url.to_owned(), [("consent_request", &*jwt)]))
    }

    /// Returns the claims of a response that the service has signed. It may be unencrypted only if requests are.
    pub async fn open(&self, sent: &str) -> Result<Map<String, Value>> {
        let app = self.asked.request.app;
        let secret = || Secrets::compile(&self.agent).current(app);
        let decrypted = match Encryption::of_jwe(sent) {
            None => (!self.encrypts()).then(|| sent.to_owned()),
            Some(how) if how != self.encryption(&RESPONSE)? => None,
            Some(how) if how.is_symmetric() => secret().and_then(|secret| jwe::decrypt_with_secret(&secret, sent)),
            Some(_) => app.ring_of(&self.asked.request.realm)?.decrypt(sent),
        };
        let unprotected = || refused("sign and encrypt it as the agent's profile says");
        let algorithm = self.signature(&RESPONSE)?;
        let signed = decrypted.as_deref().and_then(UnverifiedJwt::parse).filter(|signed| signed.algorithm == algorithm);
        let signed = signed.ok_or_else(unprotected)?;
        let claims = match algorithm {
            SignatureAlgorithm::Key(algorithm) => signed.verify(&*self.keys.keys_for(app, &signed).await, &[algorithm]),
            SignatureAlgorithm::Secret(_) => secret().and_then(|secret| signed.verify_with_secret(&secret)),
        };
        claims.cloned().ok_or_else(unprotected)
    }
}

//! Issues access tokens, opaque or client-based, and builds the token response.
//!
//! | RFC         | requirement                                        | implemented in     |
//! |-------------|----------------------------------------------------|--------------------|
//! | 6749 §5.1   | the response                                       | [`TokenResponse`]  |
//! | 6749 §3.3   | `scope` contains the granted scope                 | [`TokenResponse`]  |
//! | 6749 §10.10 | 160 random bits; the log contains only hashes (G5) | [`Grant::prepare`] |
//! | AM          | the claims of a JWT                                | [`Grant::finish`]  |

use super::{admission::Admission, owner::Owner};
use crate::{
    apis::issuance::check_other_audiences,
    client_auth::authenticated::AuthenticatedClient,
    grants::login_policy,
    request::{Reads, Request},
};
use quorate_app::{
    app::{self, AppState, Payer},
    identity::{issuers::RealmIssuers, names},
    state::agent_identity::subject_in_tokens,
};
use quorate_base::telemetry::rate::ISSUED_TOKENS;
use quorate_crypto::{
    keys::{Algorithm, Purpose, Ring},
    secrets::{self, HandleKind, Minted},
};
use quorate_policy::api::{self, TokenFormat};
use quorate_raft::{
    Command, DurationMs, FormatLevel, GrantId, Outcome, OwnerId, RealmPath, Timestamp,
    blacklist::Spend,
    grant_sets::{IssueAccess, NewAccess, NewToken, Template},
};
use quorate_tokens::{
    audience_claim::Audience,
    client_based::{self, AccessClaims},
    confirmation::Confirmation,
    error::{Code, Error, Result, unexpected},
    macaroon,
    modification::{Content, Modification},
    origin, scope_list,
    settings::{
        grant_type::GrantType,
        privileged,
        provider::{Format, Provider, TokenSettings},
    },
    single_use,
};
use serde::Serialize;
use serde_json::{Map, Value};
use std::{borrow::Cow, sync::Arc};

/// Maximum size of the scope and the further claims of a JWT, in bytes. The token then has less than 40 KiB, for which
/// the files in `deploy/gateways` have room.
const MAX_CLAIM_BYTES: usize = 27 << 10;
const _: () = assert!(api::MAX_SCOPES * (api::MAX_NAME + 3) + 1024 <= MAX_CLAIM_BYTES, "all scopes of an API fit");

/// Everything about a token that is known before it is stored or signed.
pub struct Grant<'g> {
    /// Shared application state.
    pub app: &'g AppState,
    /// The realm.
    pub realm: &'g RealmPath,
    /// Its provider.
    pub provider: &'g Provider,
    /// Client that gets the token.
    pub client: &'g AuthenticatedClient,
    /// Settings that apply to the client.
    pub settings: &'g TokenSettings,
    /// Resource owner.
    pub owner: Owner,
    /// Admission of the request, with grant type and key.
    pub admission: Admission,
    /// Result of checking the owner's login.
    pub login_check: login_policy::Passed,
    /// Grant id.
    pub id: GrantId,
    /// Scope, lifetime, and fields that differ from the usual ones.
    pub content: Content,
    /// Issuer at the time of the grant.
    pub issuer: Arc<str>,
    /// Time of the owner's login, seconds since the epoch; `None` means now.
    pub auth_time: Option<u64>,
    /// Authentication level of the owner's session.
    pub auth_level: Option<i32>,
}

/// Token whose secret exists, but which is not yet stored or signed.
pub enum Prepared {
    /// To be stored in replicated state.
    Opaque(Minted, NewAccess),
    /// To be signed.
    ClientBased(Minted, Arc<Ring>, Algorithm),
}

impl Prepared {
    /// Returns the token data for the command that redeems an authorization code.
    pub fn new_token(&self, ttl: DurationMs) -> NewToken {
        match self {
            Self::Opaque(_, access) => NewToken::Opaque(access.clone()),
            Self::ClientBased(jti, ..) => NewToken::ClientBased { jti: jti.hash(), ttl },
        }
    }
}

/// Returns when the token that `command` issues was issued and when it expires.
///
/// # Errors
/// The log's refusal, or `server_error` if the cluster does not answer.
pub async fn commit(app: &AppState, command: Command, payer: &Payer) -> Result<(Timestamp, Timestamp)> {
    match app.propose(command, payer, app::Purpose::Add).await? {
        Outcome::Issued { issued, expires } => Ok((issued, expires)),
        Outcome::Rejected(rejection) => Err(rejection.into()),
        Outcome::Done | Outcome::Written(_) => Err(unexpected()),
    }
}

impl Grant<'_> {
    /// Issues a token that needs no code and no refresh token. Returns it with the time of issue.
    ///
    /// # Errors
    /// `server_error` if no token can be issued in the configured format, or as [`commit`].
    pub async fn issue(&self, reads: Reads<'_>) -> Result<(TokenResponse, Timestamp)> {
        let prepared = self.prepare()?;
        let (issued, expires) = self.store(&prepared, reads).await?;
        Ok((self.finish(prepared, issued, expires)?, issued))
    }

    /// Issues a token for an assertion that counts once. One entry decides both, if the token is stored (G4).
    ///
    /// # Errors
    /// If the assertion was used before, or as [`Self::issue`].
    pub async fn issue_once(&self, request: &Request<'_>, assertion: Spend) -> Result<TokenResponse> {
        let (prepared, Spend { hash, until }) = (self.prepare()?, assertion);
        let (issued, expires) = match &prepared {
            Prepared::Opaque(minted, access) if self.app.format_level() >= FormatLevel::L2 => {
                let stored = commit(
                    self.app,
                    Command::IssueOnce(Spend { hash, until }, self.command(minted, access)),
                    &self.payer(),
                )
                .await?;
                single_use::note(request.http, hash);
                stored
            }
            _ if single_use::consume(self.app, request.http, hash, until, &self.payer()).await? => {
                self.store(&prepared, request.reads).await?
            }
            _ => return Err(Error::unauthenticated(self.realm, false)),
        };
        self.finish(prepared, issued, expires)
    }

    fn command(&self, minted: &Minted, access: &NewAccess) -> IssueAccess {
        IssueAccess { hint: minted.hint(), grant: self.id, access: access.clone() }
    }

    /// Stores a token that needs no code and no refresh token, if it has to be stored. Returns when it was issued, and
    /// when it expires.
    ///
    /// # Errors
    /// As [`commit`].
    pub async fn store(&self, prepared: &Prepared, reads: Reads<'_>) -> Result<(Timestamp, Timestamp)> {
        match prepared {
            Prepared::Opaque(minted, access) => {
                commit(self.app, Command::IssueAccess(self.command(minted, access)), &self.payer()).await
            }
            // Without a code, nothing else would show the user that this client has access. Nobody gets the secret.
            Prepared::ClientBased(..) if self.admission.grant_type() == GrantType::Implicit => {
                let (minted, access) = self.opaque(self.stored_fields()?);
                commit(self.app, Command::IssueAccess(self.command(&minted, &access)), &self.payer()).await
            }
            // A client-based token is not stored; only its revocation would be.
            Prepared::ClientBased(..) => {
                // The caller compares the documents' epoch afterwards, so a lease confirms them as a barrier does.
                let is_leased =
                    || self.admission.grant_type() == GrantType::ClientCredentials && self.app.lease().is_some();
                if !reads.are_confirmed() && !is_leased() {
                    self.app.read_barrier().await?;
                }
                let issued = self.app.views().now();
                Ok((issued, issued + self.content.ttl))
            }
        }
    }

    /// Returns the owner's name, as in the claim `sub`.
    pub fn owner_id(&self) -> OwnerId {
        match &self.owner {
            Owner::Client => OwnerId(self.client.id.0.clone()),
            Owner::User(name, _) | Owner::OtherClient(name) => name.clone(),
        }
    }

    fn payer(&self) -> Payer {
        Payer::of_token(self.realm, self.client.id.as_str(), self.owner.user())
    }

    fn hint(&self) -> u8 {
        secrets::grant_set_hint(self.realm, &self.client.id, &self.owner_id())
    }

    /// Creates the secret and selects the signing key. Doing it now means that nothing can fail after the log has
    /// decided.
    ///
    /// # Errors
    /// `server_error` if no token can be issued in the configured format, or if its content could not be read back;
    /// see also [`check_other_audiences`].
    pub fn prepare(&self) -> Result<Prepared> {
        self.app.check_revocations(&self.payer())?;
        let format = self.format();
        if self.content.api.is_none() && !self.app.views().apis.is_empty() {
            let (id, named) = (self.client.id.as_str(), self.content.modification.aud.as_ref());
            let default = (named.is_none() && format != Format::Opaque).then_some(id);
            let audiences = named.into_iter().flat_map(Audience::iter).chain(default);
            check_other_audiences(self.app, self.realm, (id, &self.client.client), audiences, &self.content.scope)?;
        }
        if self.content.api.is_none() {
            privileged::check_client(self.app, self.realm, &self.client.client, &self.content.scope)?;
        }
        // Also for a JWT, which is read with the same types and limits.
        let fields = self.stored_fields()?;
        match format {
            Format::Opaque => {
                let (minted, access) = self.opaque(fields);
                Ok(Prepared::Opaque(minted, access))
            }
            Format::ClientBased(None) => Err(Error::new(Code::ServerError, "Unknown Signing Algorithm")),
            Format::ClientBased(Some(algorithm)) => {
                self.check_size(&fields)?;
                let ring = self.app.ring_of(self.realm)?;
                ring.signer(Purpose::ClientBasedTokens, algorithm)?;
                Ok(Prepared::ClientBased(Minted::new(HandleKind::Jti, self.hint()), ring, algorithm))
            }
        }
    }

    /// Returns the fields that differ from the usual ones, as an opaque token stores them.
    fn stored_fields(&self) -> Result<String> {
        let auth_level = self.auth_level.filter(|level| *level != 0);
        let cnf = self.admission.confirmation().cloned();
        Modification { auth_level, cnf, ..self.content.modification.clone() }.to_text().map_err(|cause| {
            tracing::warn!(client = self.client.id.as_str(), "{cause}: correct the script or mapping that sets it");
            Error::new(Code::ServerError, cause.to_string())
        })
    }

    /// Creates the secret and the record of an opaque token.
    fn opaque(&self, fields: String) -> (Minted, NewAccess) {
        let minted = Minted::new(HandleKind::Access, self.hint());
        let (audit_process, audit_counter) = self.app.next_audit();
        let access = NewAccess {
            hash: minted.hash(),
            template: Arc::new(self.template(audit_process, fields)),
            auth_time: self.auth_time.unwrap_or_else(|| self.app.views().now().unix_secs()),
            audit_counter,
            ttl: self.content.ttl,
        };
        (minted, access)
    }

    /// Rejects a JWT that would be too large to be read when it comes back.
    fn check_size(&self, fields: &str) -> Result<()> {
        let bytes = fields.len() + self.content.scope.iter().map(|scope| scope.len() + 3).sum::<usize>();
        if bytes <= MAX_CLAIM_BYTES {
            return Ok(());
        }
        let cause = format!("The claims have {bytes} bytes, and a JWT access token holds {MAX_CLAIM_BYTES}");
        tracing::warn!(client = self.client.id.as_str(), "{cause}: use opaque tokens, or fewer claims or groups");
        Err(Error::new(Code::ServerError, cause))
    }

    /// Returns the format of the token. An API chooses it, and needs a public key to verify a JWT.
    fn format(&self) -> Format {
        let asymmetric = self.provider.signing.filter(|algorithm| Algorithm::ASYMMETRIC.contains(algorithm));
        match self.content.api.as_ref().map(|declared| declared.api.token_format) {
            None => self.settings.format,
            Some(TokenFormat::Opaque) => Format::Opaque,
            Some(TokenFormat::Jwt) => Format::ClientBased(Some(asymmetric.unwrap_or(Algorithm::ES256))),
        }
    }

    /// Whether a JWT has the form of RFC 9068.
    fn is_standard(&self) -> bool {
        (self.settings.has_standard_tokens && !self.has_keycloak_form()) || self.content.api.is_some()
    }

    /// Whether a JWT that is for no declared API has the claims of RFC 9068, but the type `JWT`.
    fn has_keycloak_form(&self) -> bool {
        self.client.client.keycloak.is_some()
    }

    fn template(&self, audit_process: u128, fields: String) -> Template {
        Template {
            realm: self.realm.clone(),
            client: self.client.id.clone(),
            client_generation: self.client.generation,
            owner: self.owner_id(),
            owner_generation: match self.owner {
                Owner::Client | Owner::OtherClient(_) => None,
                Owner::User(_, generation) => Some(generation),
            },
            scope: self.content.scope.clone(),
            grant_type: self.admission.grant_type().name().into(),
            issuer: self.issuer.clone(),
            audit_process,
            extra: fields.into(),
        }
    }

    /// Returns the token response, valid from `issued` until `expires`, or until [`Content::latest_expiry`].
    ///
    /// # Errors
    /// `server_error` if signing fails.
    pub fn finish(&self, prepared: Prepared, issued: Timestamp, expires: Timestamp) -> Result<TokenResponse> {
        let earlier = self.content.latest_expiry.filter(|latest| *latest < expires.unix_secs());
        let expires = earlier.map_or(expires, |latest| Timestamp::from_unix_secs(latest, expires.era()));

        let is_for_api = self.content.api.is_some();
        // An API could not read a macaroon. But the caveats of a refresh token are never dropped.
        let macaroons = self.settings.macaroons.as_ref().filter(|template| !is_for_api || !template.caveats.is_empty());
        let access_token = match prepared {
            Prepared::Opaque(minted, _) => minted.reveal(),
            Prepared::ClientBased(jti, realm_ring, algorithm) => {
                let (key, ring) = (realm_ring.signer(Purpose::ClientBasedTokens, algorithm)?, self.app.ring()?);
                let mut claims = self.claims(jti, issued, expires);
                claims.session = self.content.modification.session.map(|session| session.seal(&ring)).transpose()?;
                claims.origins = origin::seal(&ring, &self.content.modification.origins)?;
                let issuers = RealmIssuers::new(self.app, self.realm);
                let signed = match self.is_standard() {
                    true => key.sign_as(&issuers, "at+jwt", algorithm, &claims.standard())?,
                    false if self.has_keycloak_form() => key.sign_with(&issuers, algorithm, &claims.standard())?,
                    false => client_based::sign(&issuers, key, algorithm, self.settings, &claims)?,
                };
                if self.settings.encrypted && !is_for_api { client_based::encrypt(&ring, &signed)? } else { signed }
            }
        };
        self.record_usage(issued);

        let scope = match self.content.api.as_ref().filter(|_| self.client.client.has_type) {
            Some(declared) => scope_list::joined(&crate::scope::spelling::in_full(&declared.api, &self.content.scope)),
            None => scope_list::joined(&self.content.scope),
        };
        Ok(TokenResponse {
            access_token: macaroon::wrap(self.app, macaroons, access_token)?,
            refresh_token: None,
            scope,
            id_token: None,
            issued_token_type: None,
            token_type: Confirmation::token_type(self.admission.confirmation()),
            expires_in: expires.secs().saturating_sub(issued.secs()),
            more: self.content.response.clone(),
        })
    }

    fn record_usage(&self, issued: Timestamp) {
        ISSUED_TOKENS.record(issued.unix_secs());
        let Some(declared) = &self.content.api else { return };
        declared.usage.counts.token_issued();

        let (client, is_self_registered) = (self.client.id.as_str(), self.client.client.is_self_registered);
        for scope in self.content.scope.iter().filter(|scope| declared.api.scopes.contains_key(*scope)) {
            declared.usage.issued(client, is_self_registered, scope, issued.unix_millis());
        }
    }

    fn claims(&self, jti: Minted, issued: Timestamp, expires: Timestamp) -> AccessClaims<'_> {
        let (iat, exp) = (issued.unix_secs(), expires.unix_secs());
        let name = match &self.owner {
            Owner::Client => self.client.id.as_str(),
            Owner::User(name, _) | Owner::OtherClient(name) => name.as_str(),
        };
        let profile = self.client.client.keycloak.as_ref().filter(|_| self.content.api.is_none());
        // One that a client only inherits is not reserved, so a user could have it too.
        let is_reserved = |subject: &&str| names::is_subject_of_client(self.app.views(), self.realm, name, subject);
        let own_subject = profile.and_then(|profile| profile.service_subject.as_deref()).filter(is_reserved);

        let sub = match (&self.owner, own_subject) {
            (Owner::User(..), _) => names::subject(self.app.views(), self.realm, name),
            (Owner::Client, Some(subject)) => subject.into(),
            (Owner::Client | Owner::OtherClient(_), _) => subject_in_tokens(self.app.views(), self.realm, name),
        };
        AccessClaims {
            subname: (self.provider.subname || sub != name).then(|| name.into()),
            sub,
            auth_level: self.auth_level,
            audit_tracking_id: client_based::audit_tracking_id(self.app.next_audit()),

            iss: (&*self.issuer).into(),
            auth_grant_id: secrets::grant_text(&self.id),
            aud: self.content.modification.aud.clone().unwrap_or_else(|| Audience::one(self.client.id.0.clone())),
            issued_aud: None,
            omits_aud: self.content.modification.aud.is_none() && profile.is_some_and(|it| it.omits_default_audience),
            is_standard: self.is_standard(),
            nbf: iat,
            grant_type: self.admission.grant_type().name().into(),
            scope: Cow::Borrowed(&self.content.scope),
            auth_time: self.auth_time.unwrap_or(iat),
            realm: self.realm.as_str().into(),
            exp,
            era: expires.era(),
            iat,
            expires_in: exp.saturating_sub(iat),
            jti: jti.reveal().into(),
            client_id: self.client.id.as_str().into(),
            sub_generation: match self.owner {
                Owner::Client | Owner::OtherClient(_) => None,
                Owner::User(_, generation) => Some(generation.0),
            },
            policy_result: self.content.modification.policy_result,
            session: None,
            userinfo: self.content.modification.userinfo.clone(),
            act: self.content.modification.act.clone(),
            cnf: self.admission.confirmation().cloned(),
            origins: None,
            api: self.content.modification.api.clone(),
            login: self.content.modification.login.clone().map(Box::new),
            fields: self.content.modification.fields.clone(),
        }
    }
}

/// Token response (RFC 6749 §5.1).
#[derive(Debug, Serialize)]
pub struct TokenResponse {
    /// The token.
    pub access_token: String,
    /// Refresh token, if the client gets one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refresh_token: Option<String>,
    /// Granted scope, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scope: Option<String>,
    /// ID token (OpenID Connect Core §3.1.3.3).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id_token: Option<String>,
    /// Kind of token that was asked for in an exchange (RFC 8693 §2.2.1).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub issued_token_type: Option<&'static str>,
    /// `Bearer`, `DPoP`, or `N_A` for what is no access token.
    pub token_type: &'static str,
    /// Lifetime, seconds.
    pub expires_in: u64,
    /// Members that a script has added.
    #[serde(flatten)]
    pub more: Map<String, Value>,
}

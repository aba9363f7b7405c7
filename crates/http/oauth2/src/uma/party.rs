//! The requesting party: how a client proves for whom it asks, and the tokens that it gets for that user.
//!
//! | claims gathering | proof                                                                    |
//! |------------------|--------------------------------------------------------------------------|
//! | off              | `claim_token`: an ID token that this realm has issued to the same client |
//! | on               | claims in the ticket, or `pct`: a persisted claims token                 |

use super::ticket::Ticket;
use crate::{
    authorization::pkce,
    exchange::{chain, presented::Presented},
    grants::login_policy,
    tokens::{
        admission::TokenRequest,
        issue::{Grant, TokenResponse},
        owner::Owner,
    },
};
use quorate_app::state::consents;
use quorate_raft::{DurationMs, GrantId, LogPosition, OwnerId};
use quorate_tokens::{
    active,
    error::{Code, Error, Result},
    exchanged::Exchanged,
    modification::{Content, Modification},
    principals, proof_of_possession,
    session_reference::SessionReference,
    settings::{
        exchange::TokenType,
        provider::{Format, TokenSettings},
        uma::UmaSettings,
    },
};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// Value of `claim_token_format` for ID tokens.
pub const ID_TOKEN: &str = "http://openid.net/specs/openid-connect-core-1_0.html#IDToken";

/// Field that marks a stored token as a persisted claims token.
pub const PCT: &str = "pct";

/// User for whom a client asks.
#[derive(Clone, Serialize, Deserialize)]
pub struct RequestingParty {
    /// Name.
    pub name: OwnerId,
    /// Generation of the user's document.
    #[serde(rename = "fence")]
    pub generation: LogPosition,
    /// Session whose end ends the tokens, if the realm says so.
    pub session: Option<SessionReference>,
    /// Grant that stands for the consent to claims gathering, so that a withdrawal ends it.
    #[serde(default)]
    pub consent: Option<GrantId>,
    /// Tokens that were exchanged for the ID token, if any. The RPT ends with them (G3).
    #[serde(skip)]
    pub exchanged: Option<Exchanged>,
}

impl RequestingParty {
    /// Returns the party of a token request; `None` without a valid proof.
    pub(super) async fn of(asked: &TokenRequest<'_>, settings: &UmaSettings, ticket: &Ticket) -> Result<Option<Self>> {
        let (request, client) = (asked.http, (asked.client.id.as_str(), asked.client.generation));
        if let Some(gathered) = &ticket.gathered {
            if gathered.challenge != request.params.get("code_verifier").map(pkce::verifier) {
                return Err(Error::of(Code::InvalidGrant));
            }
            let Self { name, generation, session, consent, .. } = &gathered.party;
            let stands = gathered.until > request.app.views().now()
                && principals::are_current(
                    request.app,
                    &request.realm,
                    client,
                    Some((name.as_str(), *generation)),
                    &consent.unwrap_or(GrantId([0; 20])),
                )
                && session.is_none_or(|session| session.is_live(request.app))
                && asked.client.client.openid.groups.admits(request.app.views(), &request.realm, name.as_str());
            return Ok(stands.then(|| gathered.party.clone()));
        }
        let proof = if settings.gathers_claims { persisted(asked).await? } else { pushed(asked).await? };
        let is_enough = |proof: &Presented| {
            login_policy::check(request.app, &request.realm, &asked.client.client, proof.subject()).is_ok()
        };
        Ok(proof.filter(|proof| proof.aud.has(client.0) && is_enough(proof)).and_then(Self::proved_by))
    }

    fn proved_by(proof: Presented) -> Option<Self> {
        let is_exchanged = proof.exchanges() > 1 || proof.act.is_some();
        let exchanged = if is_exchanged { Some(chain::extend(&proof, None)?) } else { None };
        match proof.owner {
            Owner::User(name, generation) => {
                Some(Self { name, generation, session: proof.session, consent: None, exchanged })
            }
            Owner::Client | Owner::OtherClient(_) => None,
        }
    }

    /// Issues an RPT or a PCT. Both are stored like access tokens of the party, and so end in the same ways. They are
    /// never client-based: a resource server that read one by itself would miss a withdrawal.
    pub(super) async fn issue(
        &self,
        asked: &TokenRequest<'_>,
        ttl: DurationMs,
        (field, value): (&str, Value),
    ) -> Result<TokenResponse> {
        let TokenRequest { http: request, client, provider, .. } = asked;
        let fields = Map::from_iter([(field.to_owned(), value)]);
        let modification = Modification { fields, session: self.session, ..Modification::default() };
        let content = Content { modification, ttl, ..Content::default() };
        let content =
            self.exchanged.clone().unwrap_or_default().apply_to(content, client.id.as_str(), request.app.views().now());
        let macaroons = asked.settings.macaroons.clone().filter(|_| field != PCT);
        let grant = Grant {
            app: request.app,
            realm: &request.realm,
            provider,
            client,
            settings: &TokenSettings { format: Format::Opaque, macaroons, ..asked.settings.clone() },
            owner: Owner::User(self.name.clone(), self.generation),
            admission: asked.admission(),
            login_check: login_policy::Passed::WITHOUT_LOGIN,
            id: consents::new_grant(
                request.app.views(),
                &request.realm,
                (client.id.as_str(), client.generation),
                Some(self.name.as_str()),
            ),
            content,
            issuer: request.issuer().into(),
            auth_time: None,
            auth_level: None,
        };
        Ok(grant.issue(request.reads).await?.0)
    }
}

async fn pushed(asked: &TokenRequest<'_>) -> Result<Option<Presented>> {
    let params = asked.http.params;
    match (params.get("claim_token"), params.get("claim_token_format")) {
        (Some(token), Some(ID_TOKEN)) => Ok(Presented::read(asked.http, TokenType::Id, token).await?.ok()),
        _ => Ok(None),
    }
}

async fn persisted(asked: &TokenRequest<'_>) -> Result<Option<Presented>> {
    let request = asked.http;
    let Some(text) = request.params.get("pct") else { return Ok(None) };
    let Some((token, _)) = active::find_of_uma(request.consistent().await?, request.http, text).await? else {
        return Ok(None);
    };
    let is_held = token
        .confirmation()
        .is_none_or(|key| proof_of_possession::proves(request.app, &request.realm, request.http, &key));
    let is_valid = is_held && token.modification().fields.contains_key(PCT);
    Ok(Presented::of_access_token(request, &token).ok().filter(|_| is_valid))
}

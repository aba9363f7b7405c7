//! Token exchange (RFC 8693): a service exchanges the token of a person, or of another service, for one that it can use
//! itself.
//!
//! | source      | requirement                                                | implemented in              |
//! |-------------|------------------------------------------------------------|-----------------------------|
//! | 8693 §2.1   | the request, and what it may get                           | [`ExchangeRequest::decide`] |
//! | AM          | one answer for all refusals; the log has the reason        | [`ExchangeRecord`]          |
//! | 8693 §2.2.1 | `issued_token_type`; an ID token is no access token: `N_A` | `answer`, `id_token_alone`  |

use super::login_policy;
use crate::{
    authorization::authorization_details,
    exchange::{
        decision::{AllowedExchange, ExchangeRequest},
        presented::Presented,
        record::ExchangeRecord,
    },
    oidc::{
        id_token::{self, IdToken},
        signer::Signer,
    },
    request::Unconfirmed,
    tokens::{
        admission::TokenRequest,
        binding::Binding,
        draft::AccessTokenDraft,
        issue::{Grant, TokenResponse},
        new_authorization::without_redirect,
        owner::Owner,
        user_tokens::{self, UserTokens},
    },
};
use quorate_app::state::consents;
use quorate_crypto::secrets::{HandleKind, Minted, grant_set_hint};
use quorate_raft::{
    DurationMs, FormatLevel, GrantId, LogPosition, OwnerId, grant_sets::Authorization, limits::PROPOSAL_WINDOW_MS,
};
use quorate_tokens::{
    basis::{Approval, Basis},
    details::{Details, ParsedAuthorization},
    error::{Error, Result},
    exchanged::Exchanged,
    origin::Origin,
    settings::{exchange::TokenType, grant_type::GrantType},
};
use serde_json::Map;
use std::sync::Arc;

/// Issues a token in exchange for another.
///
/// # Errors
/// See RFC 8693 §2.2.2.
pub async fn grant(asked: TokenRequest<'_>) -> Result<TokenResponse> {
    check_format_level(&asked)?;
    Ok(recorded(asked).await?.0)
}

/// Like [`grant`], without the read barrier (ADR 8).
///
/// # Errors
/// See [`Unconfirmed`].
pub(crate) async fn grant_optimistically(asked: TokenRequest<'_>) -> std::result::Result<TokenResponse, Unconfirmed> {
    let request = asked.http;
    check_format_level(&asked)?;
    if request.params.get("requested_token_type") == Some(TokenType::Id.name()) {
        // No log entry follows that would confirm what was read.
        return Err(Unconfirmed::NeedsBarrier);
    }
    let (response, origins) = recorded(asked).await?;
    // Tokens are not documents, so the epoch does not show that one was revoked before the log entry.
    if origins.iter().any(|origin| origin.is_revoked(request.app)) {
        return Err(Unconfirmed::NeedsBarrier);
    }
    Ok(response)
}

/// Nodes at a lower format level would not notice the end of the subject's token.
fn check_format_level(asked: &TokenRequest<'_>) -> Result<()> {
    if asked.http.app.format_level() < FormatLevel::L2 { Err(Error::upgrading()) } else { Ok(()) }
}

/// Runs the exchange, and writes its audit record.
async fn recorded(mut asked: TokenRequest<'_>) -> Result<(TokenResponse, Vec<Origin>)> {
    let record = ExchangeRecord::default();
    let result = answer(&mut asked, &record).await;
    record.write(asked.http, asked.client.id.as_str(), result.as_ref().err());
    result
}

/// Returns the response, and the tokens from which the new one derives.
async fn answer(asked: &mut TokenRequest<'_>, record: &ExchangeRecord) -> Result<(TokenResponse, Vec<Origin>)> {
    let (request, client) = (asked.http, (asked.client.id.as_str(), &*asked.client.client));
    let exchange = ExchangeRequest { request, client, provider: &asked.provider, settings: &asked.settings, record };
    let AllowedExchange { wanted, subject, login_check, actor, scope, approval, exchanged } = exchange.decide().await?;
    if let Some(key) = subject.key_of(client.0).filter(|_| asked.binding.is_none()) {
        // A token does not lose its key on the way.
        asked.binding = Some(Binding::Proved(key.clone()));
    }
    let mut response =
        Exchange { asked, wanted, subject: &subject, login_check, approval, record }.issue(scope, exchanged).await?;
    response.issued_token_type = Some(wanted.name());
    let mut origins = subject.origins;
    origins.extend(actor.into_iter().flat_map(|actor| actor.origins));
    Ok((response, origins))
}

/// An exchange that is allowed.
struct Exchange<'e> {
    asked: &'e TokenRequest<'e>,
    wanted: TokenType,
    subject: &'e Presented,
    login_check: login_policy::Passed,
    approval: Approval,
    record: &'e ExchangeRecord,
}

impl Exchange<'_> {
    async fn issue(&self, scope: Vec<Arc<str>>, exchanged: Exchanged) -> Result<TokenResponse> {
        let client = &self.asked.client;
        let gets_id_token = self.wanted == TokenType::Id || scope.iter().any(|scope| **scope == *"openid");
        match &self.subject.owner {
            Owner::User(name, generation) if gets_id_token || client.client.exchange.outlives_subject => {
                Box::pin(self.with_authorization((name, *generation), scope, exchanged)).await
            }
            owner => {
                let request = self.asked.http;
                let grant = consents::new_grant(
                    request.app.views(),
                    &request.realm,
                    (client.id.as_str(), client.generation),
                    owner.user(),
                );
                self.access_token_alone(grant, scope, exchanged).await
            }
        }
    }

    /// Issues tokens among which is an ID token or a refresh token: these refer to an authorization.
    async fn with_authorization(
        &self,
        (owner, owner_generation): (&OwnerId, LogPosition),
        scope: Vec<Arc<str>>,
        exchanged: Exchanged,
    ) -> Result<TokenResponse> {
        let Self { asked, wanted, subject, .. } = *self;
        let TokenRequest { http: request, client, .. } = asked;
        let details = Details {
            basis: Basis::new(
                asked.http.app,
                &request.realm,
                (&client.client, &asked.settings),
                self.approval.clone(),
                subject.login(),
                &scope,
            ),
            ends_with: subject.session.filter(|_| exchanged.until.is_some()),
            exchanged: Some(Box::new(exchanged)),
            ..Details::default()
        };
        let authorization = Authorization {
            acr: subject.acr.clone(),
            ..without_redirect(
                request.app,
                &request.realm,
                request.issuer().into(),
                (client.id.clone(), client.generation),
                (owner.clone(), owner_generation),
                scope.clone(),
                (self.auth_level(), subject.auth_time),
            )
        };
        let authorization = ParsedAuthorization::new(authorization, details)?;
        let user = user_tokens::owner(asked, &authorization).await.map_err(|cause| self.record.reject(cause))?;
        if wanted == TokenType::Id {
            return id_token_alone(asked, &authorization, user.json()).await;
        }
        let tokens = UserTokens::prepare(asked, &authorization, user, scope).await?;
        if !client.client.exchange.outlives_subject {
            return tokens.issue().await;
        }
        let hint = grant_set_hint(&request.realm, &client.id, &authorization.owner);
        tokens.start(Minted::new(HandleKind::Code, hint).hash(), DurationMs(PROPOSAL_WINDOW_MS)).await
    }

    async fn access_token_alone(
        &self,
        id: GrantId,
        scope: Vec<Arc<str>>,
        exchanged: Exchanged,
    ) -> Result<TokenResponse> {
        let Self { asked, subject, .. } = *self;
        let TokenRequest { http: request, client, provider, settings, .. } = asked;
        authorization_details::narrow(request.params, provider, &client.client, &[])?;
        let draft = AccessTokenDraft {
            request,
            client: (client.id.as_str(), &*client.client),
            settings,
            subject: subject.subject().with_level(self.auth_level()),
            grant_type: GrantType::TokenExchange,
            approval: &Approval::Direct,
            grant: id,
            scope,
            auth_time: Some(subject.auth_time),
            auth_level: self.auth_level(),
        };
        let mut content = draft.modify().await?;
        content.modification.session = subject.session;
        let content = exchanged.apply_to(content, client.id.as_str(), request.app.views().now());
        let grant = Grant {
            app: request.app,
            realm: &request.realm,
            provider,
            client,
            settings,
            owner: subject.owner.clone(),
            admission: asked.admission(),
            login_check: self.login_check,
            id,
            content,
            issuer: request.issuer().into(),
            auth_time: Some(subject.auth_time),
            auth_level: Some(self.auth_level()),
        };
        Ok(grant.issue(request.reads).await?.0)
    }

    /// Returns the authentication level of the new token.
    fn auth_level(&self) -> i32 {
        self.asked.client.client.exchange.level_for(self.subject.auth_level)
    }
}

/// Issues an ID token, and nothing else.
async fn id_token_alone(
    asked: &TokenRequest<'_>,
    authorization: &ParsedAuthorization,
    profile: &serde_json::Value,
) -> Result<TokenResponse> {
    let TokenRequest { http: request, client, provider, settings, .. } = asked;
    let signer = Signer::of_id_tokens(request.app, &request.realm, provider, &client.client).await?;
    let draft = id_token::IdTokenDraft {
        request,
        provider,
        client: (client.id.as_str(), &*client.client),
        settings,
        authorization,
        profile,
        is_all_it_gets: true,
    };
    let issued = request.app.views().now();
    let id_token = IdToken {
        app: request.app,
        realm: &request.realm,
        provider,
        client,
        settings,
        authorization,
        claims: draft.claims().await?,
        code: None,
        access_token: "",
        issued,
    };
    Ok(TokenResponse {
        access_token: id_token.sign(&signer)?,
        refresh_token: None,
        scope: None,
        id_token: None,
        issued_token_type: None,
        token_type: "N_A",
        expires_in: id_token.expires().saturating_sub(issued.unix_secs()),
        more: Map::new(),
    })
}

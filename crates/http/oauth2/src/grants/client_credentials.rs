//! Client credentials grant.
//!
//! | RFC         | requirement                            | implemented in                    |
//! |-------------|----------------------------------------|-----------------------------------|
//! | 6749 §4.4   | confidential clients only              | [`TokenRequest::admit`]           |
//! | 6749 §4.4.2 | `scope` OPTIONAL                       | [`scope::resolve`]                |
//! | 9396 §6     | exactly what the client wants to do    | [`authorization_details`]         |
//! | 8707 §2.2   | the services that the client names     | [`resources::named`]              |
//! | AM          | scope by policy                        | [`scope_policy::without_consent`] |
//! | 6749 §4.4.3 | no refresh token                       | none is issued                    |
//! | AM          | the subject is the client; no ID token | [`Owner::Client`]                 |

use super::login_policy;
use crate::{
    authorization::{
        authorization_details,
        resources::{self, Parameter},
    },
    scope::{self, scope_policy},
    scripts::scope::Purpose,
    tokens::{
        admission::TokenRequest,
        draft::AccessTokenDraft,
        issue::{Grant, TokenResponse},
        owner::Owner,
    },
};
use quorate_crypto::secrets;
use quorate_raft::blacklist::Spend;
use quorate_tokens::{
    audience_claim::Audience, basis::Approval, error::Result, exchanged::Exchanged, settings::grant_type::GrantType,
    token_subject::TokenSubject,
};
use std::sync::Arc;

/// Issues a token to the client itself (RFC 6749 §4.4). `assertion` consumes the client's assertion, if that is still
/// to be done.
///
/// # Errors
/// See RFC 6749 §5.2.
pub async fn grant(asked: &TokenRequest<'_>, assertion: Option<Spend>) -> Result<TokenResponse> {
    let TokenRequest { http: request, client, settings, .. } = asked;
    let scope = scope::requested(request, (client.id.as_str(), &client.client), settings, Purpose::AccessToken).await?;
    let grant = prepare(asked, scope, None).await?;
    match assertion {
        Some(assertion) => grant.issue_once(request, assertion).await,
        None => Ok(grant.issue(request.reads).await?.0),
    }
}

/// Lets policies and plugins decide on a client's own token for a validated `scope`. The token is addressed to
/// `default_audience` unless they name another one.
///
/// # Errors
/// See RFC 6749 §5.2.
pub async fn prepare<'g>(
    asked: &'g TokenRequest<'_>,
    scope: Vec<Arc<str>>,
    default_audience: Option<Audience>,
) -> Result<Grant<'g>> {
    let TokenRequest { http: request, client, provider, settings, .. } = asked;
    let (app, profile) = (request.app, (client.id.as_str(), &*client.client));
    let (http, asker) = (request.http, scope_policy::PolicySubject::Client);
    let scope = scope_policy::without_consent(app, http, &request.realm, profile, settings, scope, asker).await?;
    let details = authorization_details::requested(request.params, provider, &client.client)?;
    let details =
        scope_policy::decide_details(app, http, &request.realm, client.id.as_str(), settings, details, asker).await?;
    // Without a user, nobody can consent to what the policies leave open.
    let is_open = settings.scope_policy_set.is_none() || !settings.asks_consent;
    let granted = details.allowed.into_iter().filter(|detail| is_open || !details.to_ask.contains(detail)).collect();
    let audience = resources::named(request, &client.client, settings, &[Parameter::Resource])?;
    let id = secrets::new_grant_id(client.generation);
    let draft = AccessTokenDraft {
        request,
        client: profile,
        settings,
        subject: TokenSubject::Client(client.id.as_str()),
        grant_type: GrantType::ClientCredentials,
        approval: &Approval::Direct,
        grant: id,
        scope,
        auth_time: None,
        auth_level: 0,
    };
    let mut content = draft.modify().await?;
    content.modification.aud = content.modification.aud.or(default_audience);
    authorization_details::add(&mut content, granted);
    if let Some(addressed) = Exchanged::addressed(audience) {
        content = addressed.apply_to(content, client.id.as_str(), app.views().now());
    }
    Ok(Grant {
        app,
        realm: &request.realm,
        provider,
        client,
        settings,
        owner: Owner::Client,
        admission: asked.admission(),
        login_check: login_policy::Passed::WITHOUT_LOGIN,
        id,
        content,
        issuer: request.issuer().into(),
        auth_time: None,
        auth_level: None,
    })
}

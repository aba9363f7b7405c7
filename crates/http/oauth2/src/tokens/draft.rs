//! An access token before it is issued. Policies or a script may change its content.
//!
//! | source   | requirement                                                          | implemented in               |
//! |----------|----------------------------------------------------------------------|------------------------------|
//! | AM       | `accessTokenModificationPluginType` of provider or client decides    | [`AccessTokenDraft::modify`] |
//! | ADR 42   | a declared API decides on scope, audience and lifetime               | [`AccessRequest::grant`]     |
//! | AM       | `POLICY`: the audience's policies decide on scope                    | [`audience`]                 |
//! | AM       | `SCRIPTED`: a script sets scope, fields, expiry and response members | [`scripts`]                  |
//! | RFC 8693 | `may_act`: a script says who may act for the token's subject         | [`may_act`]                  |
//! | RFC 6749 | a plugin that fails, or is not supported, fails the request          | [`AccessTokenDraft::modify`] |

use crate::{
    administration,
    apis::{consent, issuance::AccessRequest, target},
    exchange::may_act,
    keycloak,
    oidc::user_claims::add_configured,
    request::Request,
    scope::audience::{self, TokenRequester},
    scripts,
};
use quorate_app::state::views::DeclaredApi;
use quorate_raft::GrantId;
use quorate_tokens::{
    basis::Approval,
    error::{Code, Error, Result},
    group_claims,
    login_claim::LoginClaim,
    modification::{Content, Modification},
    settings::{
        claim_mappings::Place, client::Client, grant_type::GrantType, plugins::Plugin, provider::TokenSettings,
    },
    token_subject::TokenSubject,
};
use serde_json::json;
use std::sync::Arc;

/// Access token that is about to be issued.
pub struct AccessTokenDraft<'d> {
    /// Token request, or authorization request.
    pub request: &'d Request<'d>,
    /// Id and profile of the client.
    pub client: (&'d str, &'d Client),
    /// Settings that apply to the client.
    pub settings: &'d TokenSettings,
    /// Subject of the token.
    pub subject: TokenSubject<'d>,
    /// Grant type.
    pub grant_type: GrantType,
    /// Way in which the scope was approved.
    pub approval: &'d Approval,
    /// Grant id.
    pub grant: GrantId,
    /// Scope that may be granted.
    pub scope: Vec<Arc<str>>,
    /// Time of the owner's login, seconds since the epoch; `None` means now.
    pub auth_time: Option<u64>,
    /// Authentication level of the owner's session.
    pub auth_level: i32,
}

impl AccessTokenDraft<'_> {
    /// Returns the content of the token.
    ///
    /// # Errors
    /// `invalid_scope` if an API grants nothing; `server_error` if a script fails, or the client is configured with a plugin that is not supported.
    pub async fn modify(self) -> Result<Content> {
        let Self { request, client, settings, subject, grant_type, .. } = self;
        if self.scope.iter().any(|scope| administration::is_scope(scope)) {
            return administration::content(&self);
        }

        let login =
            subject.login().and_then(|login| LoginClaim::for_token(request.app, &request.realm, subject.name(), login));
        let mut content = match target::only_api(request.app, &request.realm, &self.scope)? {
            Some(api) => self.for_api(api).await?,
            None => self.decide().await?,
        };
        content.modification.login = login;
        if let Some(user) = subject.user() {
            add_configured(
                &mut content.modification.fields,
                request,
                client,
                (user, group_claims::is_in_scope(&content.scope)),
                &content.scope,
                Place::AccessToken,
            );
        }
        if let Some(profile) = &client.1.keycloak {
            if grant_type == GrantType::ClientCredentials {
                keycloak::access_token::add_service_account(&mut content, client.0, profile);
            }
            keycloak::access_token::hide_scopes(&mut content, profile);
            keycloak::access_token::complete(&mut content, request, client.0);
        }

        let token = || {
            json!({
                "clientId": client.0,
                "owner": subject.name(),
                "realm": request.realm.as_str(),
                "scope": content.scope,
                "grantType": grant_type.name(),
                "tokenName": "access_token",
                "claims": {"sub": subject.name(), "client_id": client.0, "grant_type": grant_type.name()},
            })
        };
        let may_act = scripts::may_act::decide(request, client, subject, &settings.may_act.access_token, token).await?;
        content.modification.fields.extend(may_act.map(|value| (may_act::CLAIM.to_owned(), value)));
        Ok(content)
    }

    /// Lets the policies of an API decide. A script can add claims and shorten the lifetime, but not change the scope.
    async fn for_api(self, api: Arc<DeclaredApi>) -> Result<Content> {
        let Self { request, client, subject, settings, .. } = self;
        consent::check_grant(client.1, self.grant_type, self.approval)?;
        let grant = AccessRequest { request, client, subject }.grant(api, &self.scope).await?;
        let content = match request.script_of(&settings.modify_access) {
            Some(script) => {
                let settings = &TokenSettings { access_ttl: grant.ttl(), ..settings.clone() };
                let draft = AccessTokenDraft { settings, scope: grant.scope.clone(), ..self };
                Box::pin(scripts::access_token::modify(&draft, script)).await?
            }
            None if settings.modify_access == Plugin::Unsupported => return Err(failed()),
            None => Content { ttl: grant.ttl(), ..Content::default() },
        };
        Ok(grant.apply_to(content))
    }

    /// Lets a plugin decide on scope and fields, if one is configured.
    async fn decide(mut self) -> Result<Content> {
        let (id, client) = self.client;
        self.scope = keycloak::scope::without_apis(self.request, client, self.scope)?;

        if let Some(script) = self.request.script_of(&self.settings.modify_access) {
            return scripts::access_token::modify(&self, script).await;
        }
        let usual = Content { ttl: self.settings.access_ttl, ..Content::default() };
        let (scope, modification) = match &self.settings.modify_access {
            Plugin::BuiltIn | Plugin::Script(_) => (self.scope, Modification::default()),
            Plugin::Policy => {
                let asker = TokenRequester { subject: self.subject, client: id };
                audience::modify(self.request.app, self.request.http, &self.request.realm, client, self.scope, asker)
                    .await?
            }
            Plugin::Unsupported => return Err(failed()),
        };
        Ok(Content { scope, modification, ..usual })
    }
}

/// Returns the error for a plugin that fails, whatever the reason. The log has it.
pub fn failed() -> Error {
    Error::new(Code::ServerError, "Error running access token modification plugin")
}

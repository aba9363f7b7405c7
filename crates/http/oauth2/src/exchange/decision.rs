//! Decision on an exchange at the token endpoint. Nothing is issued here, so an explanation takes the same steps.
//!
//! | source      | requirement                                                      | implemented in        |
//! |-------------|------------------------------------------------------------------|-----------------------|
//! | 8693 §2.1   | `subject_token` and its type REQUIRED                            | `presented`           |
//! | 8693 §2.1   | without `actor_token`, the service itself stands for the subject | [`may_act::allows`]   |
//! | 8693 §4.4   | the subject's token says who may act, or a policy does           | `permitted`           |
//! | 8693 §2.1   | `audience`, `resource`: only those that the client may name      | [`resources::named`]  |
//! |             | scope: at most the one of the subject's token                    | `scope`               |
//! | ADR 42      | for a declared API, its access rules say who may act, and for what | `is_left_to_api`   |
//! | G13         | the user's login is still enough, and the user has consented     | [`login_policy`], `scope_for_api` |
//! | G3          | what comes of a token ends with it                               | [`Exchanged`]         |
//! | RFC 8705 §3 | a client proves the key of a token of its own                    | [`Presented::key_of`] |

use super::{
    chain,
    may_act::{self, Permission},
    presented::{self, Presented},
    record::ExchangeRecord,
};
use crate::{
    apis::target,
    authorization::{
        resources::{self, Parameter},
        saved_consent,
    },
    grants::login_policy,
    request::Request,
    scope as scopes,
    scope::scope_policy::{self, Delegation},
    scripts::scope::Purpose,
    tokens::owner::Owner,
};
use quorate_app::state::principal::user_key;
use quorate_tokens::{
    basis::Approval,
    error::{Code, Error, Result},
    exchanged::Exchanged,
    proof_of_possession,
    settings::{
        client::Client,
        exchange::TokenType,
        provider::{Provider, TokenSettings},
    },
};
use std::sync::Arc;

/// Request for an exchange.
pub struct ExchangeRequest<'e> {
    /// The HTTP request.
    pub request: &'e Request<'e>,
    /// Id and profile of the client.
    pub client: (&'e str, &'e Client),
    /// The realm's provider.
    pub provider: &'e Provider,
    /// Settings that apply to the client.
    pub settings: &'e TokenSettings,
    /// Takes the reasons.
    pub record: &'e ExchangeRecord,
}

/// Exchange that is allowed.
pub struct AllowedExchange {
    /// Kind of the new token.
    pub wanted: TokenType,
    /// The subject's token.
    pub subject: Presented,
    /// Result of checking the subject's login.
    pub login_check: login_policy::Passed,
    /// The actor's token.
    pub actor: Option<Presented>,
    /// Scope of the new token.
    pub scope: Vec<Arc<str>>,
    /// Way in which the scope was approved.
    pub approval: Approval,
    /// Its other properties.
    pub exchanged: Exchanged,
}

impl ExchangeRequest<'_> {
    /// Decides on the request.
    ///
    /// # Errors
    /// See RFC 8693 §2.2.2.
    pub async fn decide(&self) -> Result<AllowedExchange> {
        let Self { request, client: (id, client), provider, settings, record } = *self;
        if client.public {
            return Err(Error::new(Code::UnauthorizedClient, "Public clients can't exchange tokens."));
        }
        let wanted = request.params.get("requested_token_type").map_or(Some(TokenType::Access), TokenType::parse);
        let wanted = wanted.ok_or_else(|| record.reject("it asked for a kind of token that is unknown"))?;
        let subject = self.presented(["subject_token", "subject_token_type"]).await?;
        let (kind, subject) = subject.ok_or_else(|| Error::invalid_request("Missing parameter, 'subject_token'"))?;
        if !provider.conversions.allow(kind, wanted) {
            return Err(record.reject("the provider does not exchange this kind of token for the one requested"));
        }
        let actor = self.presented(["actor_token", "actor_token_type"]).await?.map(|(_, actor)| actor);
        record.parties(&subject, actor.as_ref());
        let login_check = login_policy::check(request.app, &request.realm, client, subject.subject())
            .map_err(|cause| record.reject(cause))?;
        let for_api = scopes::for_apis(request, self.client, settings, Purpose::AccessToken).await?;
        if for_api.is_some() && wanted != TokenType::Access {
            return Err(record.reject("it requested scopes of an API in a token that is no access token"));
        }
        let by = Delegation {
            subject: subject.subject().with_level(client.exchange.level_for(subject.auth_level)),
            actor: presented::actor(request.app, &request.realm, actor.as_ref(), id),
            needs_permission: self.permitted(&subject, actor.as_ref(), for_api.is_some())?,
            trail: &record.trail,
        };
        let (name, is_user) = (by.actor.name.into(), by.actor.is_user);
        let approval = Approval::Exchange { actor: name, is_user, needs_permission: by.needs_permission };
        let scope = match for_api {
            Some(scope) => self.scope_for_api(&subject, scope)?,
            None => self.scope(&subject).await?,
        };
        // Without any scope, no policy has given its permission.
        let needs_scope = !scope.is_empty() || by.needs_permission;
        let Request { app, http, realm, .. } = request;
        let scope = scope_policy::for_delegation(app, http, realm, self.client, settings, scope, by).await?;
        if needs_scope && scope.is_empty() {
            return Err(record.reject("no policy lets it have any of the scope"));
        }
        let exchanged = chain::extend(&subject, actor.as_ref());
        let mut exchanged =
            exchanged.ok_or_else(|| record.reject("too many exchanges stand behind the subject's token"))?;
        let by = [Parameter::Audience, Parameter::Resource];
        exchanged.audience = resources::named(request, client, settings, &by)?;
        if client.exchange.outlives_subject {
            if login_policy::needs_upstream_login(app, realm, subject.subject()) {
                return Err(record.reject("the user must sign in again at the identity provider or directory"));
            }
            (exchanged.origins, exchanged.until) = (Vec::new(), None);
        }
        if wanted == TokenType::Id && !matches!(subject.owner, Owner::User(..)) {
            return Err(record.reject("it asked for an ID token about a client"));
        }
        Ok(AllowedExchange { wanted, subject, login_check, actor, scope, approval, exchanged })
    }

    /// Reads one of the tokens that the client presents, by the names of its parameters; `None` if it presents none.
    async fn presented(&self, [name, kind]: [&'static str; 2]) -> Result<Option<(TokenType, Presented)>> {
        let Self { request, client: (id, _), record, .. } = *self;
        let missing = |name: &str| Error::invalid_request(format!("Missing parameter, '{name}'"));
        let (token, kind) = match (request.params.get(name), request.params.get(kind)) {
            (None, None) => return Ok(None),
            (None, Some(_)) => return Err(missing(name)),
            (Some(_), None) => return Err(missing(kind)),
            (Some(token), Some(kind)) => (token, kind),
        };
        let kind = TokenType::parse(kind).ok_or_else(|| record.reject("it sent a kind of token that is unknown"))?;
        let token = Presented::read(request, kind, token).await?.map_err(|cause| record.reject(cause))?;
        // An administrator who asks for an explanation does not have the client's key.
        let key = token.key_of(id).filter(|_| !record.trail.is_dry_run());
        if key.is_some_and(|key| !proof_of_possession::proves(request.app, &request.realm, request.http, key)) {
            return Err(
                record.reject("it sent a token of its own without proof of the key to which the token is bound")
            );
        }
        Ok(Some((kind, token)))
    }

    /// Checks that the client may act for the subject. Returns whether a policy still has to say so.
    fn permitted(&self, subject: &Presented, actor: Option<&Presented>, is_for_api: bool) -> Result<bool> {
        let Self { request, client: (id, client), settings, record, .. } = *self;
        if let Some(actor) = actor {
            if actor.act.is_some() {
                return Err(record.reject("the actor's token is itself used by somebody else"));
            }
            // Otherwise whoever gets to see a token could act in its owner's name.
            let names_client = |may_act| may_act::allows(may_act, id, None, true).is_ok();
            if !self.is_recipient(actor) && !actor.may_act.as_ref().is_some_and(names_client) {
                return Err(record.reject("the actor's token is for another client"));
            }
        }
        let rules = &client.exchange;
        let permission = match &subject.may_act {
            Some(claim) => {
                record.trail.note(may_act::CLAIM);
                let actor = actor.map(|token| presented::actor(request.app, &request.realm, Some(token), id));
                may_act::allows(claim, id, actor, rules.needs_no_actor)
            }
            None if is_for_api && self.is_left_to_api(subject, actor) => Ok(Permission::Given),
            None => Ok(Permission::ByPolicy),
        };
        match permission.map_err(|cause| record.reject(cause))? {
            Permission::Given => Ok(false),
            Permission::ByPolicy if settings.scope_policy_set.is_some() => Ok(true),
            Permission::ByPolicy => {
                Err(record.reject("neither the subject's token (`may_act`) nor a policy for scopes lets it act"))
            }
        }
    }

    /// Whether the access rules of an API alone decide if the client may act for the subject. That requires that the
    /// subject's token was meant for the client, and that the client acts itself.
    fn is_left_to_api(&self, subject: &Presented, actor: Option<&Presented>) -> bool {
        let Self { client: (id, _), .. } = *self;
        let acts_itself =
            actor.is_none_or(|actor| matches!(&actor.owner, Owner::OtherClient(name) if name.as_str() == id));
        acts_itself && (subject.is_issued_to(id) || self.is_recipient(subject))
    }

    /// Whether a token is addressed to the client, or was issued for an API that the client implements.
    fn is_recipient(&self, token: &Presented) -> bool {
        let Self { request, client: (id, profile), .. } = *self;

        token.aud.iter().any(|audience| match request.app.views().apis.for_audience(&request.realm, audience) {
            Some(declared) if token.is_access_token() && token.api() == Some(&*declared.api.name) => {
                declared.api.is_implemented_by(id) && !profile.is_self_registered
            }
            // The other tokens of the client with an API's name have the same audience, and are only for that client.
            Some(declared) => audience == id || *declared.api.name == *id,
            None => audience == id,
        })
    }

    /// Returns the requested scopes of an API, which the subject's token need not have, and the others that it has.
    fn scope_for_api(&self, subject: &Presented, mut scope: Vec<Arc<str>>) -> Result<Vec<Arc<str>>> {
        let Self { request, client: (id, profile), provider, settings, record } = *self;
        if profile.is_self_registered {
            return Err(record.reject("a self-registered client needs the user's consent for the scopes of an API"));
        }
        let is_of_api = |scope: &str| target::api_of(request.app, &request.realm, scope).is_some();
        scope.retain(|scope| is_of_api(scope) || profile.exchange.widens_scope || subject.scope.contains(scope));
        // The client that the user has authorized gets no more than the user has consented to.
        if settings.asks_consent && subject.login().authorized_client() == Some(id) {
            let views = request.app.views();
            let saved_in = saved_consent::usable_attribute(provider.openid.consent_attribute.as_deref(), id);
            let saved = saved_in.zip(views.entry(&user_key(views, &request.realm, &subject.sub)));
            let is_saved = |scope: &Arc<str>| {
                let scope = std::slice::from_ref(scope);
                saved.as_ref().is_some_and(|(attribute, user)| saved_consent::covers(user.json(), attribute, id, scope))
            };
            scope.retain(|scope| !is_of_api(scope) || subject.has_api_scope(scope) || is_saved(scope));
            if !scope.iter().any(|scope| is_of_api(scope)) {
                let description = "The user has not consented to this scope. Send an authorization request for it.";
                return Err(Error::new(Code::InvalidScope, description));
            }
        }
        Ok(scope)
    }

    /// Returns the scope that the client may get, before policies decide on it.
    async fn scope(&self, subject: &Presented) -> Result<Vec<Arc<str>>> {
        let Self { request, client: (id, profile), settings, record, .. } = *self;
        let has_requested = request.params.get("scope").is_some();
        let is_simple = request.script_of(&settings.validate_scope).is_none() && profile.default_scopes.is_empty();
        let mut scope =
            match !has_requested && is_simple {
                true => profile.scopes.clone(),
                false => scopes::requested(request, (id, profile), settings, Purpose::AccessToken).await.map_err(
                    |error| match error.code() {
                        Code::InvalidScope => record.reject("it asked for scope that it may not have"),
                        _ => error,
                    },
                )?,
            };
        // Without a request, the client's whole profile would be more than anybody has asked for.
        if !profile.exchange.widens_scope || (!has_requested && is_simple) {
            let asked_for = scope.len();
            scope.retain(|scope| subject.scope.contains(scope));
            if scope.is_empty() || (has_requested && scope.len() < asked_for) {
                return Err(record.reject("the subject's token does not have the scope"));
            }
        }
        Ok(scope)
    }
}

//! Applies today's rules to an authorization from earlier: at a refresh, and when a code, a device code or an
//! `auth_req_id` is redeemed. The stored authorization does not change.
//!
//! | what is dropped                                                       | implemented in                                 |
//! |-----------------------------------------------------------------------|------------------------------------------------|
//! | scope that the client may no longer request                           | [`reassess`]                                   |
//! | consented scope that a policy denies                                  | `by_policy`                                    |
//! | scope without consent that the policies would not grant again         | `by_policy`                                    |
//! | claims that were requested by name, with the scope they belong to     | [`reassess`]                                   |
//! | authorization details that are denied, or whose type the client lacks | [`reassess`]                                   |
//! | audience scopes that the audience's policies do not grant             | [`audience`](crate::scope::audience)           |
//! | scopes that a declared API does not grant                             | [`issuance`](crate::apis::issuance)            |
//! | resources that the client may no longer name                          | [`resources`](crate::authorization::resources) |

use crate::{
    apis::target::api_of,
    authorization::authorization_details,
    exchange::actor::Actor,
    scope::{
        self,
        scope_policy::{self, Delegation, PolicySubject},
    },
    tokens::admission::TokenRequest,
};
use quorate_decisions::trail::PolicyTrail;
use quorate_raft::grant_sets::Authorization;
use quorate_tokens::{
    basis::{Approval, Basis},
    claims::ClaimsRequest,
    details::ParsedAuthorization,
    error::{Code, Error, Result},
    token_subject::TokenSubject,
};
use std::{mem, sync::Arc};

/// Returns the part of `authorization` that is still allowed, and the part of the `requested` scope that it covers.
///
/// # Errors
/// If nothing is left of the request: `invalid_scope` if it names the scope, otherwise `invalid_grant`. See also
/// [`scope_policy::decide_scope`].
pub async fn reassess(
    asked: &TokenRequest<'_>,
    authorization: &ParsedAuthorization,
    mut requested: Vec<Arc<str>>,
) -> Result<(ParsedAuthorization, Vec<Arc<str>>)> {
    if let Some(denial) = authorization.details().basis.denial() {
        return Err(denial);
    }

    let TokenRequest { http: request, client, provider, settings, .. } = asked;
    let mut details = authorization.details().clone();
    let had_rights = !requested.is_empty() || !details.authorized.is_empty();
    let (id_token, userinfo) = (mem::take(&mut details.id_token), mem::take(&mut details.userinfo));
    let mut claims = ClaimsRequest { id_token, userinfo, ..ClaimsRequest::default() };

    let mut allowed = authorization.scope.clone();
    allowed.extend(claims.scopes().into_iter().map(Arc::from).filter(|scope| !authorization.scope.contains(scope)));
    let has_script = request.script_of(&settings.validate_scope).is_some();
    allowed.retain(|scope| !details.basis.is_of_deleted_api(request.app, &request.realm, scope));
    allowed.retain(|scope| {
        scope::may_request(&client.client, settings, scope)
            || api_of(request.app, &request.realm, scope).is_some()
            || (has_script && details.basis.may_be_by_script(scope))
    });
    let allowed = by_policy(asked, authorization, &details.basis, allowed).await?;
    claims.limit(|name| allowed.iter().any(|scope| **scope == *name));
    (details.id_token, details.userinfo) = (claims.id_token, claims.userinfo);

    let mut actions = mem::take(&mut details.authorized);
    actions.retain(|action| authorization_details::is_allowed(provider, &client.client, action));
    let (app, http, id) = (request.app, request.http, client.id.as_str());
    let subject = subject(authorization, &details.basis);
    let actions = scope_policy::decide_details(app, http, &request.realm, id, settings, actions, subject).await?;
    details.authorized = actions.allowed;

    requested.retain(|scope| allowed.contains(scope));
    if had_rights && requested.is_empty() && details.authorized.is_empty() {
        let code = if request.params.get("scope").is_some() { Code::InvalidScope } else { Code::InvalidGrant };
        let description =
            "The client's profile or a policy no longer allows any of the scope. Request a new authorization.";
        return Err(Error::new(code, description));
    }
    let scope = authorization.scope.iter().filter(|scope| allowed.contains(scope)).cloned().collect();
    Ok((ParsedAuthorization::new(Authorization { scope, ..Authorization::clone(authorization) }, details)?, requested))
}

fn subject<'a>(authorization: &'a Authorization, basis: &'a Basis) -> PolicySubject<'a> {
    let (name, login) = (authorization.owner.as_str(), basis.login(authorization));
    match basis.approval {
        Approval::Consent => PolicySubject::Consented(name, login, basis),
        Approval::Journey | Approval::Direct | Approval::Exchange { .. } => PolicySubject::User(name, login),
    }
}

/// Repeats the decision of the scope policies by the rule of the original grant.
async fn by_policy(
    asked: &TokenRequest<'_>,
    authorization: &Authorization,
    basis: &Basis,
    scope: Vec<Arc<str>>,
) -> Result<Vec<Arc<str>>> {
    let TokenRequest { http: request, client, settings, .. } = asked;
    let (app, http, realm) = (request.app, request.http, &request.realm);
    let (client, user) = ((client.id.as_str(), &*client.client), subject(authorization, basis));
    match &basis.approval {
        Approval::Consent | Approval::Journey => {
            Ok(scope_policy::decide_scope(app, http, realm, client, settings, scope, user).await?.with_owner())
        }
        Approval::Direct => scope_policy::without_consent(app, http, realm, client, settings, scope, user).await,
        Approval::Exchange { actor, is_user, needs_permission } => {
            let acting = Delegation {
                subject: TokenSubject::of(authorization, basis),
                actor: Actor::named(app, realm, actor, *is_user),
                needs_permission: *needs_permission,
                trail: &PolicyTrail::default(),
            };
            scope_policy::for_delegation(app, http, realm, client, settings, scope, acting).await
        }
    }
}

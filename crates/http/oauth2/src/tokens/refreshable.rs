//! What is left of the grant behind a refresh token (G11). Every endpoint that describes a refresh token asks this.

use crate::{
    administration::user_grants,
    apis::issuance::AccessRequest,
    grants::login_policy,
    params::Params,
    request::{Reads, Request},
};
use actix_web::HttpRequest;
use quorate_app::{app::consistent::Consistent, identity::base_url::RealmForm};
use quorate_tokens::{
    caveats::Caveats,
    details::ParsedAuthorization,
    error::{Code, Result},
    settings::{client::Client, grant_type::GrantType},
    token_subject::TokenSubject,
};
use std::sync::Arc;

/// Returns the scope of a refresh token without what declared APIs no longer grant; `None` if they grant nothing, or if
/// its client no longer admits the user or the login.
///
/// # Errors
/// If the policies of an API cannot be evaluated.
pub async fn scope(
    state: Consistent<'_>,
    http: &HttpRequest,
    authorization: &ParsedAuthorization,
    caveats: &Caveats,
) -> Result<Option<Vec<Arc<str>>>> {
    let app = state.app();
    let realm = &authorization.realm;
    let basis = &authorization.details().basis;
    let subject = TokenSubject::of(authorization, basis);

    let id = authorization.client.as_str();
    let Some((client, _)) = Client::find(app, realm, id) else { return Ok(None) };
    if login_policy::check_grant(app, &client, authorization, GrantType::RefreshToken).is_err()
        || user_grants::has_ended(app, authorization)
    {
        return Ok(None);
    }

    let mut scope = caveats.scope(&authorization.scope);
    let had_scope = !scope.is_empty();
    scope.retain(|scope| !basis.is_of_deleted_api(app, realm, scope));

    let request = &Request {
        app,
        http,
        realm: realm.clone(),
        form: RealmForm::Long,
        params: &Params::default(),
        reference: None,
        reads: Reads::Confirmed(state),
    };
    let access = AccessRequest { request, client: (id, &client), subject };
    match access.still_allowed(scope).await {
        Ok(scope) => Ok(Some(scope).filter(|scope| !had_scope || !scope.is_empty())),
        Err(error) if error.code() == Code::InvalidScope => Ok(None),
        Err(error) => Err(error),
    }
}

//! Keycloak's path `account`. `keycloak-js` reads the user's profile there, and links to it for the account page.

use crate::{endpoints::end_session::wants_page, request::Request, tokens::protected_resource};
use actix_web::{HttpResponse, http::StatusCode};
use quorate_app::{
    identity::names,
    state::{
        email,
        principal::{user_key, user_name},
        user_profile::{GIVEN_NAME, MAIL, SURNAME},
    },
};
use quorate_tokens::{
    bearer,
    error::{Code, Error, Result},
    keycloak::roles::Role,
    response,
    settings::client::Client,
};
use serde::Serialize;

/// Keycloak's client for the account, and its roles that allow reading the profile.
const ACCOUNT: &str = "account";
const READERS: [&str; 2] = ["view-profile", "manage-account"];

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Profile<'p> {
    id: &'p str,
    username: &'p str,
    #[serde(skip_serializing_if = "Option::is_none")]
    first_name: Option<&'p str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_name: Option<&'p str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    email: Option<&'p str>,
    email_verified: bool,
}

/// Sends a browser to the account page, and gives the profile to a client whose `fixedRoles` allow that.
///
/// # Errors
/// See RFC 6750 §3.1.
pub async fn handle(request: &Request<'_>) -> Result<HttpResponse> {
    let Request { app, http, realm, .. } = request;
    if wants_page(http) && bearer::from_header(http).is_none() {
        let page = format!("{}/account", request.base_url().deployment());
        return Ok(response::redirect(StatusCode::FOUND, &response::with_query(page, [("realm", realm.as_str())])));
    }

    let token = protected_resource::authenticated(request).await?;
    let facts = token.metadata();
    let invalid = || Error::bearer(Code::InvalidToken, realm);

    let (client, _) = Client::find(app, realm, facts.client).ok_or_else(invalid)?;
    let has_role =
        |name| client.keycloak.as_ref().is_some_and(|it| it.gives_all_users(&Role::new(Some(ACCOUNT), name)));
    if !facts.is_user || !token.is_addressed_to(ACCOUNT) || !READERS.into_iter().any(has_role) {
        return Err(Error::bearer(Code::InsufficientScope, realm));
    }

    let user = app.views().entry(&user_key(app.views(), realm, facts.owner)).ok_or_else(invalid)?;
    let user = user.json();
    let address = MAIL.first(user);
    let profile = Profile {
        id: &names::subject(app.views(), realm, facts.owner),
        username: user_name(user),
        first_name: GIVEN_NAME.first(user),
        last_name: SURNAME.first(user),
        email: address,
        email_verified: address.is_some_and(|address| !email::is_unverified(user, address)),
    };
    Ok(response::json(StatusCode::OK, &profile))
}

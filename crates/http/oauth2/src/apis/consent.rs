//! Consent to the scopes of APIs. Anyone can create a self-registered client, so only the user's decision on a consent
//! page stands between such a client and the user's data.

use super::target::api_of;
use crate::authorization::redirect;
use quorate_app::app::AppState;
use quorate_raft::RealmPath;
use quorate_tokens::{
    basis::Approval,
    error::{Code, Error, Result},
    settings::{client::Client, grant_type::GrantType},
};
use std::sync::Arc;

/// Whether the user must be asked about `scope`, whatever is implied, saved or granted by a scope policy.
pub fn is_required(app: &AppState, realm: &RealmPath, client: &Client, scope: &[Arc<str>]) -> bool {
    client.is_self_registered && scope.iter().any(|scope| api_of(app, realm, scope).is_some())
}

/// Checks that a token for an API goes back to a consent page, if its client is self-registered and acts for a user.
///
/// # Errors
/// `invalid_scope`.
pub fn check_grant(client: &Client, grant_type: GrantType, approval: &Approval) -> Result<()> {
    use GrantType::{AuthorizationCode, Backchannel, ClientCredentials, Device, RefreshToken};
    let was_asked =
        matches!(grant_type, AuthorizationCode | Device | Backchannel | RefreshToken) && *approval == Approval::Consent;
    if !client.is_self_registered || grant_type == ClientCredentials || was_asked {
        return Ok(());
    }
    let description =
        "A self-registered client needs the user's consent for the scopes of an API. Use the authorization code grant.";
    Err(Error::new(Code::InvalidScope, description))
}

/// Checks that an authorization request follows OAuth 2.1, if it needs consent by [`is_required`]: nobody reviews such
/// clients. `is_code_bound` tells whether PKCE, or the nonce of a confidential client, protects the code.
///
/// # Errors
/// `invalid_request`.
pub fn check_authorization(redirect_uri: &str, has_token_in_url: bool, is_code_bound: bool) -> Result<()> {
    let is_plain_http = redirect_uri.get(..5).is_some_and(|scheme| scheme.eq_ignore_ascii_case("http:"));
    let needed = if has_token_in_url {
        "response_type=code"
    } else if is_plain_http && redirect::loopback(redirect_uri).is_none() {
        "a redirect URI with https or on loopback"
    } else if !is_code_bound {
        "PKCE"
    } else {
        return Ok(());
    };
    Err(Error::invalid_request(format!("A self-registered client must use {needed} for the scopes of an API.")))
}

/// Returns the text that users see for a qualified scope: the name of the API, and the API's description of the scope.
pub fn description(app: &AppState, realm: &RealmPath, scope: &str) -> Option<String> {
    let (declared, short) = api_of(app, realm, scope)?;
    let text = declared.api.scopes.get(short).map(|text| text.trim()).filter(|text| !text.is_empty());
    Some(format!("{}: {}", declared.api.name, text.unwrap_or(short)))
}

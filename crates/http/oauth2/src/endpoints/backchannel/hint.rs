//! Hints, with which a client names the user (CIBA Core §7.1).
//!
//! | parameter          | content                                                               |
//! |--------------------|-----------------------------------------------------------------------|
//! | `login_hint`       | the user's name                                                       |
//! | `id_token_hint`    | an ID token that this realm issued to the client; it may have expired |
//! | `login_hint_token` | a JWT that the client has signed, with the name in `sub`, and `exp`   |

use crate::{
    client_auth::authenticated::AuthenticatedClient,
    exchange::id_token_grant::{self, IdTokenGrant},
    oidc::id_token,
    request::Request,
};
use quorate_app::{
    identity::names,
    state::{
        principal::{NewName, is_deleted, original_name, resolve_user, user_key},
        views::Views,
    },
};
use quorate_crypto::jose::{RegisteredClaims, UnverifiedJwt};
use quorate_raft::{DocumentKey, RealmPath};
use quorate_tokens::{
    error::{Code, Error, Result},
    settings::provider::Provider,
};
use serde_json::Value;

/// Longest name, bytes.
const MAX_BYTES: usize = 512;

/// Returns the key of the user whom the request names. The user need not exist.
///
/// # Errors
/// `invalid_request`, `expired_login_hint_token`.
pub async fn user(request: &Request<'_>, provider: &Provider, asker: &AuthenticatedClient) -> Result<DocumentKey> {
    let views = request.app.views();
    let realm = &request.realm;

    let user = match ["login_hint", "id_token_hint", "login_hint_token"].map(|name| request.params.get(name)) {
        [Some(name), None, None] => by_name(views, realm, name),
        [None, Some(token), None] => {
            let foreign = || Error::invalid_request("id_token_hint must be an ID token that was issued to the client");
            by_subject(views, realm, &of_id_token(request, asker, token).ok_or_else(foreign)?)
        }
        [None, None, Some(token)] => by_subject(views, realm, &of_hint_token(request, provider, asker, token).await?),
        _ => return Err(Error::invalid_request("Send exactly one of login_hint, id_token_hint and login_hint_token")),
    };

    user.filter(|user| user.id.len() <= MAX_BYTES).ok_or_else(|| Error::invalid_request("The hint must be a user name"))
}

/// Returns the user with this name, or else the one with this subject, unless that is a former name.
fn by_name(views: &Views, realm: &RealmPath, name: &str) -> Option<DocumentKey> {
    let named = resolve_user(views, realm, name);
    let id = names::of_subject(views, realm, name);
    let is_subject = id != name || original_name(name) != name;

    if is_subject && named.as_ref().is_none_or(|named| views.entry(named).is_none()) {
        return Some(user_key(views, realm, &id));
    }
    named
}

/// Returns the user who has or had this subject, or else the one with this name.
fn by_subject(views: &Views, realm: &RealmPath, subject: &str) -> Option<DocumentKey> {
    let user = user_key(views, realm, &names::of_subject(views, realm, subject));
    let is_known = views.entry(&user).is_some() || is_deleted(views, &user);

    if is_known && NewName::parse(original_name(subject)).is_ok() {
        Some(user)
    } else {
        resolve_user(views, realm, subject)
    }
}

fn of_id_token(request: &Request<'_>, asker: &AuthenticatedClient, token: &str) -> Option<String> {
    let claims = id_token::verified(request.app, &request.realm, token)?;
    let registered = RegisteredClaims::of(&claims);
    registered.aud.as_str().filter(|client| *client == asker.id.as_str())?;
    let grant = claims.get(id_token_grant::CLAIM).and_then(Value::as_str);
    // A pairwise subject does not lead back to its user.
    match grant.and_then(|sealed| IdTokenGrant::open(&*request.app.ring().ok()?, sealed)) {
        Some(id_token_grant) => Some(id_token_grant.owner.as_str().to_owned()),
        None => registered.sub.value().map(str::to_owned),
    }
}

async fn of_hint_token(
    request: &Request<'_>,
    provider: &Provider,
    asker: &AuthenticatedClient,
    token: &str,
) -> Result<String> {
    let invalid = || Error::invalid_request("login_hint_token must be a JWT with sub and exp, signed by the client");
    let signed = UnverifiedJwt::parse(token).ok_or_else(invalid)?;
    let claims = asker.client.verify(request.app, &signed, &provider.backchannel.algorithms).await;
    let claims = RegisteredClaims::of(claims.ok_or_else(invalid)?);
    let now = request.app.views().now().unix_secs();
    let validity = claims.validity().filter(|it| it.end.is_some() && !it.is_not_yet_valid(now));
    if validity.ok_or_else(invalid)?.is_expired(now) {
        return Err(Error::of(Code::ExpiredLoginHintToken));
    }
    claims.sub.value().map(str::to_owned).ok_or_else(invalid)
}

//! Signed authentication requests.
//!
//! | source           | requirement                                                        |
//! |------------------|--------------------------------------------------------------------|
//! | CIBA Core §7.1.1 | signed with a key of the client; parameters beside it do not count |
//! | CIBA Core §7.1.1 | `iss` is the client; `aud` contains the issuer                     |
//! | AM               | only `exp` is required; `aud` may be the top-level realm's issuer  |
//! | FAPI-CIBA §5.2.2 | `iat`, `nbf` and `jti` too; valid for an hour at most              |
//! | G4               | a `jti` counts once in the cluster                                 |

use crate::{
    authorization::request_object, client_auth::authenticated::AuthenticatedClient, external_jwt::AssertionSettings,
    params::Params, request::Request,
};
use quorate_app::{app::Payer, identity::base_url::BaseUrl};
use quorate_crypto::jose::{RegisteredClaims, UnverifiedJwt};
use quorate_raft::RealmPath;
use quorate_tokens::{
    error::{Error, Result},
    settings::{provider::Provider, security_profile::Profile},
};

/// Longest time from `nbf` to `exp` under a security profile, seconds.
const MAX_LIFE: u64 = 3600;

/// Returns the parameters in the signed request; `None` if the client has sent plain ones, and may.
///
/// # Errors
/// `invalid_request` with the error.
pub async fn params(
    request: &Request<'_>,
    provider: &Provider,
    asker: &AuthenticatedClient,
) -> Result<Option<Params<'static>>> {
    let (app, realm, client) = (request.app, &request.realm, &*asker.client);
    let profile = Profile::of(provider, client);
    let whole = match request.params.get("request") {
        None if client.backchannel.may_send_unsigned && profile.is_none() => return Ok(None),
        sent => sent.unwrap_or_default(),
    };
    let description = "Request must have a 'request' parameter the value of which must be a signed jwt";
    let signed = UnverifiedJwt::parse(whole).ok_or_else(|| Error::invalid_request(description))?;
    if !provider.backchannel.algorithms.contains(&signed.algorithm)
        || client.backchannel.algorithm.is_some_and(|own| own != signed.algorithm)
        || profile.is_some_and(|profile| !profile.allows(signed.algorithm))
    {
        return Err(Error::invalid_request("JWT signing algorithm is not supported"));
    }
    let claims = client.verify(app, &signed, &[signed.algorithm]).await;
    let mut claims = claims.ok_or_else(|| Error::invalid_request("JWT signature is invalid"))?.clone();
    let registered = signed.registered_claims();
    if registered.iss.value() != Some(asker.id.as_str()) {
        return Err(Error::invalid_request("iss must be the id of the client"));
    }
    // The request authenticates nobody, so further audiences could do nothing with it.
    if registered.aud.any(|audience| names_this_server(request, audience)) {
        claims.insert("aud".into(), request.issuer().into());
    }
    let accepted =
        AssertionSettings::of(app, realm).check(app, realm, &claims, whole).map_err(Error::invalid_request)?;
    if profile.is_some() && !follows_profile(&registered) {
        let description = "FAPI-CIBA: requests have iat, nbf and jti, and are valid for an hour at most (5.2.2)";
        return Err(Error::invalid_request(description));
    }
    if !registered.jti.is_absent()
        && !accepted
            .consume(
                (app, request.http),
                realm,
                "backchannel",
                asker.id.as_str(),
                &Payer::client(realm, asker.id.as_str()),
            )
            .await?
    {
        return Err(Error::invalid_request("JWT was used before"));
    }
    let params = request_object::claimed(asker.id.as_str(), &claims);
    params.map(Some).ok_or_else(|| Error::invalid_request("A parameter of the request is null"))
}

fn names_this_server(request: &Request<'_>, audience: &str) -> bool {
    [&request.realm, &RealmPath::root()].into_iter().any(|realm| BaseUrl::has_issued(request.app, realm, audience))
}

fn follows_profile(claims: &RegisteredClaims<'_>) -> bool {
    let life = claims.validity().and_then(|validity| Some(validity.end?.saturating_sub(validity.begin?)));
    life.is_some_and(|life| life <= MAX_LIFE) && !claims.iat.is_absent() && !claims.jti.is_absent()
}

//! Authorization requests that the browser carries as a `request_uri` of this server, instead of their parameters.
//!
//! | source      | requirement                                     | implemented in |
//! |-------------|-------------------------------------------------|----------------|
//! | RFC 9101 §5 | parameters beside it are ignored                | [`resolve`]    |
//! |             | login and consent lead back to the same request | [`repeated`]   |

use super::{
    own_parameters::DECISION,
    reference::{PREFIX, Pairs, Reference, open},
};
use crate::{params::Params, request::Request};
use quorate_tokens::error::{Code, Error, Result};

/// Returns the request that the browser refers to, together with the user's decision on it. All other parameters are
/// ignored. `None` if the request has no `request_uri` of this server.
///
/// # Errors
/// `invalid_request` without `client_id`; `invalid_request_uri` if the reference is not valid for this client.
pub fn resolve<'r>(request: &'r Request<'_>) -> Result<Option<(Params<'r>, Reference)>> {
    let sent = |name| request.params.get(name);
    let Some(request_uri) = sent("request_uri").filter(|uri| uri.starts_with(PREFIX)) else { return Ok(None) };
    let client = sent("client_id").ok_or_else(|| Error::invalid_request("Missing parameter, client_id"))?;
    let found = open(request.app, &request.realm, client, request_uri);
    let (mut params, reference) = found.ok_or(Error::of(Code::InvalidRequestUri))?;
    for (name, value) in DECISION.iter().filter_map(|name| Some((*name, sent(name)?))) {
        params.push(name, value);
    }
    Ok(Some((params, reference)))
}

/// Returns the parameters with which the browser repeats a request after a login or a consent: `params` themselves, or
/// a reference to them if the browser had one before.
///
/// # Errors
/// As [`Reference::seal`].
pub fn repeated<'p>(request: &Request<'_>, params: Pairs<'p>) -> Result<Pairs<'p>> {
    let (Some(reference), Some(client)) = (request.reference, request.params.get("client_id")) else {
        return Ok(params);
    };
    let pairs = params.iter().map(|(name, value)| (&**name, &**value));
    let request_uri = reference.seal(request.app, &request.realm, client, reference.end, pairs)?;
    Ok(vec![("client_id".into(), client.to_owned().into()), ("request_uri".into(), request_uri.into())])
}

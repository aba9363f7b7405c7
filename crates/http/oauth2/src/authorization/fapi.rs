//! Requirements of FAPI 2.0 for authorization requests. [`Profile`] has the others.

use super::{authorize_request::AuthorizeRequest, redirect, reference::Reference};
use quorate_tokens::{
    error::{Code, Result},
    settings::security_profile::{Profile, violation},
};

/// Checks an authorization request.
///
/// # Errors
/// With the rule that it breaks.
pub fn check_request(profile: Profile, asked: &AuthorizeRequest<'_>) -> Result<()> {
    let (params, reference) = (asked.request.params, asked.request.reference);
    let uri = asked.target.uri.to_ascii_lowercase();
    // A name could lead elsewhere, even `localhost`.
    let is_here = redirect::loopback(&uri).is_some_and(|(host, _)| host != "localhost");
    let rule = match () {
        () if !reference.is_some_and(Reference::is_pushed) => "authorization requests are pushed (5.3.2.2)",
        () if params.get("response_type") != Some("code") => "the response type is code (5.3.2.2)",
        () if params.get("redirect_uri").is_none() => "requests contain redirect_uri (5.3.2.2)",
        () if uri.starts_with("http://") && !is_here => "responses go to https addresses (5.3.2.2)",
        () if params.get("code_challenge_method") != Some("S256") => "requests contain an S256 challenge (5.3.2.2)",
        () if profile < Profile::MessageSigning => return Ok(()),
        () if !reference.is_some_and(Reference::is_signed) => "requests are signed (Message Signing 5.3.1)",
        () if !asked.has_signed_response() => "responses are signed: response_mode is jwt (Message Signing 5.4.1)",
        () => return Ok(()),
    };
    Err(violation(Code::InvalidRequest, rule))
}

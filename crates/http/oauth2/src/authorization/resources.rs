//! Resource indicators (RFC 8707): a client says where it will use a token, and the token names these services in `aud`.
//!
//! | RFC       | requirement                                                  | implemented in |
//! |-----------|--------------------------------------------------------------|----------------|
//! | 8707 §2   | only those that the client may name, else `invalid_target`   | [`named`]      |
//! | 8707 §2.1 | those of the authorization request are stored with the grant | `artifacts`    |
//! | 8707 §2.2 | a token request names a part of them                         | [`of_token`]   |
//! | 8693 §2.1 | an exchange also names them by `audience`                    | [`Parameter`]  |

use crate::{
    apis::target::{Targets, apis_in},
    request::Request,
    tokens::admission::TokenRequest,
};
use quorate_policy::api::audience_key;
use quorate_tokens::{
    error::{Code, Error, Result},
    exchanged::Exchanged,
    settings::{client::Client, provider::TokenSettings},
};
use std::sync::Arc;

/// Parameter with which a client names the audiences of a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Parameter {
    /// `audience`
    Audience,
    /// `resource`
    Resource,
}

impl Parameter {
    const fn name(self) -> &'static str {
        match self {
            Self::Audience => "audience",
            Self::Resource => "resource",
        }
    }

    fn refusal(self) -> Error {
        match self {
            Self::Audience => Error::invalid_request("Invalid audience requested."),
            Self::Resource => Error::new(Code::InvalidTarget, "Invalid resource requested."),
        }
    }
}

/// Returns the audiences that a request names, beside the client itself. Any client may name a declared API, whose
/// policies decide later; its name is left out, because it is the default.
///
/// # Errors
/// `invalid_target` for a resource, and `invalid_request` for an audience, that the client may not name.
pub fn named(
    request: &Request<'_>,
    client: &Client,
    settings: &TokenSettings,
    by: &[Parameter],
) -> Result<Vec<Arc<str>>> {
    // `Targets::scope` has rejected the other audiences of such a request.
    if Targets::of(request).name_api() {
        return Ok(of_apis(request));
    }

    let mut named = Vec::new();
    for parameter in by.iter().filter(|_| !settings.ignores_audience) {
        for value in request.params.all(parameter.name()) {
            let known = client.exchange.audiences.iter().find(|known| ***known == *value);
            named.push(known.ok_or_else(|| parameter.refusal())?.clone());
        }
    }
    Ok(named)
}

/// Returns the resources of an authorization request with this validated `scope`. Beside a declared API, other resources
/// are left out, because they may be those of a deleted one.
///
/// # Errors
/// As [`named`].
pub fn of_authorization(
    request: &Request<'_>,
    client: &Client,
    settings: &TokenSettings,
    scope: &[Arc<str>],
) -> Result<Vec<Arc<str>>> {
    if apis_in(request.app, &request.realm, scope).is_empty() {
        return named(request, client, settings, &[Parameter::Resource]);
    }
    Ok(of_apis(request))
}

/// Returns the values of `resource` that name declared APIs, as those spell them. An API compares `aud` as text, and
/// URL libraries add a final slash.
pub fn of_apis(request: &Request<'_>) -> Vec<Arc<str>> {
    let declared_form = |value: &str| {
        let declared = request.app.views().apis.for_audience(&request.realm, value)?;
        let key = audience_key(value);
        Some(
            declared.api.resources.iter().find(|own| audience_key(own) == key).cloned().unwrap_or_else(|| value.into()),
        )
    };
    request.params.all(Parameter::Resource.name()).filter_map(declared_form).collect()
}

fn is_api(request: &Request<'_>, audience: &str) -> bool {
    request.app.views().apis.for_audience(&request.realm, audience).is_some()
}

/// Returns the audiences of an access token for a grant that was `authorized` for some, or for any: those that the
/// token request names, or all that the client may still name. A token for a declared API takes its own from among them.
///
/// # Errors
/// `invalid_target` for a resource that the client may not name, or that the grant is not for.
pub fn of_token(asked: &TokenRequest<'_>, authorized: Option<&Exchanged>, is_for_api: bool) -> Result<Vec<Arc<str>>> {
    let client = &asked.client.client;
    let authorized = authorized.map_or(&[][..], |exchanged| &exchanged.audience);
    if is_for_api {
        return Ok([of_apis(asked.http), authorized.to_vec()].concat());
    }
    let named = named(asked.http, client, &asked.settings, &[Parameter::Resource])?;
    if named.is_empty() {
        let may_name = |name: &&Arc<str>| {
            !asked.settings.ignores_audience && client.exchange.audiences.contains(name) && !is_api(asked.http, name)
        };
        return Ok(authorized.iter().filter(may_name).cloned().collect());
    }
    let is_covered = authorized.is_empty() || named.iter().all(|name| authorized.contains(name));
    if is_covered { Ok(named) } else { Err(Parameter::Resource.refusal()) }
}

//! WebFinger: finds the issuer for an account (OpenID Connect Discovery §2, RFC 7033).
//!
//! | source            | requirement                                                | implemented in |
//! |-------------------|------------------------------------------------------------|----------------|
//! | RFC 7033 §4.1     | `resource` REQUIRED                                        | `link`         |
//! | OIDC Discovery §2 | `rel` is that of an issuer                                 | `link`         |
//! | AM                | off until the provider turns it on                         | `link`         |
//! | RFC 7033 §9.1     | nobody learns which accounts exist: all that look right do | `is_account`   |

use crate::{
    params::Params,
    request::{Endpoint, check_provider, realm_of},
};
use actix_web::{HttpRequest, HttpResponse, web};
use quorate_app::{
    app::AppState,
    identity::{
        base_url::{BaseUrl, RealmForm},
        realms::InPath,
    },
};
use quorate_tokens::{
    error::{Code, Error, Result},
    response,
    settings::provider::Provider,
};
use serde_json::json;

/// Relation of an account to its issuer.
const ISSUER: &str = "http://openid.net/specs/connect/1.0/issuer";

/// Handles a request.
pub async fn serve(app: web::Data<AppState>, http: HttpRequest) -> HttpResponse {
    link(&app, &http).await.unwrap_or_else(|error| error.response(None))
}

async fn link(app: &AppState, http: &HttpRequest) -> Result<HttpResponse> {
    let bad = |description: &'static str| Error::new(Code::BadRequest, description);
    let params = Params::parse(&[http.query_string().as_bytes()])?;
    let (realm, _) = realm_of(app, Endpoint::OpenIdConfiguration, InPath::Nothing, http).await?;
    check_provider(app, Endpoint::OpenIdConfiguration, &realm).await?;
    if !Provider::of(app, &realm).openid.discovery {
        return Err(Error::of(Code::NotFound));
    }
    let resource = params.get("resource").ok_or_else(|| bad("No resource provided in discovery."))?;
    if params.get("rel") != Some(ISSUER) {
        return Err(bad("No or invalid rel provided in discovery."));
    }
    if !is_account(resource) {
        return Err(bad("Invalid parameters."));
    }
    let issuer = BaseUrl::in_realm(app, &realm, http).issuer(&realm, RealmForm::Long);
    Ok(response::metadata(http, &json!({ "subject": resource, "links": [{ "rel": ISSUER, "href": issuer }] })))
}

/// Whether `resource` names an account: `acct:name@host` or a web address.
fn is_account(resource: &str) -> bool {
    let is_plain = resource.len() <= 512 && !resource.chars().any(|c| c.is_control() || c.is_whitespace());
    let is_named = match resource.strip_prefix("acct:") {
        Some(account) => account.rsplit_once('@').is_some_and(|(name, host)| !name.is_empty() && !host.is_empty()),
        None => {
            ["https://", "http://"].iter().any(|scheme| resource.len() > scheme.len() && resource.starts_with(scheme))
        }
    };
    is_plain && is_named
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accounts_and_web_addresses_have_an_issuer() {
        for resource in ["acct:bjensen@example.com", "acct:b%40x@example.com", "https://example.com/bjensen"] {
            assert!(is_account(resource), "{resource}");
        }
        for other in ["", "bjensen", "acct:bjensen", "acct:@example.com", "https://", "acct:a b@c", "ftp://x/y"] {
            assert!(!is_account(other), "{other}");
        }
    }
}

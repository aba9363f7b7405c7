//! ID tokens of other providers.
//!
//! | OpenID Connect Core | requirement                                                  |
//! |---------------------|--------------------------------------------------------------|
//! | §3.1.3.7, 2         | the issuer is the provider                                   |
//! | §3.1.3.7, 3–5       | it is for this client                                        |
//! | §3.1.3.7, 6–8       | the provider has signed it, or somebody who knows the secret |
//! | §3.1.3.7, 9–10      | it has not expired, and is not from the future               |
//! | §3.1.3.7, 11        | it belongs to the request                                    |

use super::{Provider, ProviderError};
use quorate_app::app::AppState;
use quorate_crypto::{
    jose::{RegisteredClaims, UnverifiedJwt, validity::SKEW},
    keys::Algorithm,
};
use serde_json::{Map, Value};

/// Returns the claims of an ID token. `nonce` is that of the request, if there was one.
///
/// # Errors
/// Why the token proves nothing.
pub async fn claims(
    provider: &Provider,
    app: &AppState,
    secret: Option<&str>,
    issuer: &str,
    nonce: Option<&str>,
    token: &str,
) -> Result<Map<String, Value>, ProviderError> {
    let wrong = |what: &str| ProviderError::of(format!("its ID token {what}"));
    if token.split('.').count() == 5 {
        return Err(wrong("is encrypted, which is not supported here"));
    }
    let signed = UnverifiedJwt::parse(token).ok_or_else(|| wrong("cannot be read"))?;
    let claims = match (signed.algorithm.asymmetric(), secret) {
        (Some(_), _) => {
            let keys = provider.keys_for(app, &signed).await.ok_or_else(|| wrong("is signed with an unknown key"))?;
            signed.verify(&keys, &Algorithm::ASYMMETRIC).cloned()
        }
        (None, Some(secret)) => signed.verify_with_secret(secret.as_bytes()).cloned(),
        (None, None) => None,
    };
    let claims = claims.ok_or_else(|| wrong("has a wrong signature"))?;
    let text = |name: &str| claims.get(name).and_then(Value::as_str);
    let client = provider.settings.client_id.as_str();
    let RegisteredClaims { iss, aud, exp, iat, .. } = RegisteredClaims::of(&claims);
    let is_for_client = aud.single() == Some(client) || aud.any(|one| one == client) && text("azp") == Some(client);
    let is_of_other_party = claims.get("azp").is_some_and(|party| party != client);
    let now = app.views().now().unix_secs();
    let is_from_future = iat.seconds().optional().map_or(true, |issued| issued > Some(now + SKEW));
    match () {
        () if !iss
            .value()
            .is_some_and(|iss| provider.settings.is_issuer(issuer, iss, Some(text("tid").unwrap_or_default()))) =>
        {
            Err(wrong("has another issuer than is configured"))
        }
        () if !is_for_client || (is_of_other_party && !provider.settings.vendor.has_cross_client_tokens()) => {
            Err(wrong("is for another client"))
        }
        () if exp.seconds().value().is_none_or(|end| end + SKEW <= now) => Err(wrong("has expired")),
        () if is_from_future => Err(wrong("is from the future")),
        () if nonce.is_some_and(|nonce| text("nonce") != Some(nonce)) => Err(wrong("belongs to another request")),
        () => Ok(claims),
    }
}

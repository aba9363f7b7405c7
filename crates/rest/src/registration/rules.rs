//! Rules of a realm for registered clients.
//!
//! | source      | requirement                                                             | implemented in      |
//! |-------------|-------------------------------------------------------------------------|---------------------|
//! | AM          | a client without scope gets the provider's default scopes, or `openid`  | [`complete`]        |
//! | AM          | clients can only register scopes that metadata lists                    | [`check`]           |
//! | RFC 7591 §5 | no scope with a privilege; without a token, only grants that users give | [`check`]           |

use super::metadata::{DEFAULT_SCOPES, GRANT_TYPES, Profile, SCOPES};
use quorate_app::app::site::SiteSettings;
use quorate_oauth2::{
    endpoints::discovery,
    error::{Code, Error, Result, invalid_metadata as invalid},
    settings::{
        backchannel,
        client::{AuthMethod, Client, RESERVED},
        grant_type::GrantType,
        protection::Protection,
        provider::Provider,
        registration::Registrant,
    },
};
use serde_json::{Value, json};

/// Grants that need the consent of a user each time, or come from one that had it. With other grants, a client that
/// nobody knows would get tokens on its own, or have users type passwords and codes.
const OF_USERS: [&str; 3] = ["authorization_code", "implicit", "refresh_token"];

/// Sets the scopes of a client that names none.
pub fn complete(provider: &Provider, profile: &mut Profile) {
    if profile.get(DEFAULT_SCOPES).is_none() {
        profile.set_default(SCOPES, json!(provider.registration.default_scopes));
    }
}

/// Checks scopes and grant types. A client may keep what it has in `former`: an administrator may have granted more.
///
/// # Errors
/// `invalid_client_metadata`.
pub fn check(provider: &Provider, profile: &Profile, former: &Profile, by: Registrant) -> Result<()> {
    let listed = discovery::scopes(provider);
    let is_privilege = |scope: &str| RESERVED.contains(&scope) || scope == &*provider.registration.scope;
    for (place, member) in [(SCOPES, "scopes"), (DEFAULT_SCOPES, "default_scopes")] {
        let known = [former.list(SCOPES), former.list(DEFAULT_SCOPES)].concat();
        let may_have =
            |scope: &String| known.contains(scope) || listed.contains(scope.as_str()) && !is_privilege(scope);
        if !profile.list(place).iter().all(may_have) {
            return Err(invalid(member));
        }
    }
    let known = former.list(GRANT_TYPES);
    let asked = profile.list(GRANT_TYPES);
    let is_allowed = |grant: &&String| known.contains(grant) || OF_USERS.contains(&grant.as_str());
    match asked.iter().find(|grant| by == Registrant::Anyone && !is_allowed(grant)) {
        None => Ok(()),
        Some(grant) => {
            let says = format!("Only clients that register with an access token can have the grant type {grant}.");
            Err(Error::new(Code::InvalidClientMetadata, says))
        }
    }
}

/// Compiles the client that a profile describes.
///
/// # Errors
/// `invalid_client_metadata` if the client could never authenticate or get the responses that it asks for.
pub fn compiled(profile: &Profile, provider: &Provider, front: &SiteSettings) -> Result<Client> {
    let client = Client::compile(&Value::Object(profile.clone().content()));
    if client.auth_method == AuthMethod::Other {
        return Err(invalid("token_endpoint_auth_method"));
    }
    if client.id_token_algorithm.is_none() || client.id_token_encryption.is_some_and(|how| client.keys.lacks(how)) {
        return Err(invalid("id_token_encryption_enabled"));
    }
    if client.userinfo == Some(Protection::Unknown) {
        return Err(invalid("user_info_response_format_selector"));
    }
    if client.grant_types.contains(GrantType::Backchannel) {
        backchannel::check(&client, provider.security_profile, front)
            .map_err(|says| Error::new(Code::InvalidClientMetadata, says))?;
    }
    Ok(client)
}

//! Turns the requested scope into the scope that may be granted.
//!
//! | source             | requirement                                   | implemented in            |
//! |--------------------|-----------------------------------------------|---------------------------|
//! | RFC 6749 §3.3, A.4 | `scope-token *( SP scope-token )`             | [`parse`]                 |
//! | RFC 6749 §3.3      | unknown scope: the request is refused         | [`resolve`]               |
//! | AM                 | default scope, allowed scope, error texts     | [`resolve`]               |
//! | extension          | audience scopes are decided by policies later | [`resolve`], [`audience`] |
//! | extension          | so are the scopes of declared APIs            | [`for_apis`]              |

pub mod audience;
pub mod narrowing;
pub mod scope_policy;
pub mod spelling;

use crate::{
    apis::target::{self, Targets},
    keycloak,
    request::Request,
    scripts::{self, scope::Purpose},
};
use quorate_policy::api::{IDENTITY_SCOPES, split_scope};
use quorate_tokens::{
    error::{Code, Error, Result},
    scope_list::parse,
    settings::{client::Client, plugins::Plugin, provider::TokenSettings},
};
use std::sync::Arc;

/// Scope with which a client asks for tokens that outlive the user's session.
pub const OFFLINE_ACCESS: &str = "offline_access";

/// Whether `scope` has [`OFFLINE_ACCESS`].
pub fn is_offline(scope: &[Arc<str>]) -> bool {
    scope.iter().any(|scope| **scope == *OFFLINE_ACCESS)
}

/// Longest scope list that an error message repeats, bytes. Error messages are also sent in redirects.
const MAX_ECHO_BYTES: usize = 1 << 10;

/// Returns the scope that may be granted for a request of `client`: a script decides if one is configured, else
/// [`resolve`].
///
/// # Errors
/// `invalid_scope`; `server_error` if the client is configured with a validator that fails or is not supported.
pub async fn requested(
    request: &Request<'_>,
    client: (&str, &Client),
    settings: &TokenSettings,
    purpose: Purpose,
) -> Result<Vec<Arc<str>>> {
    if let Some(scope) = for_apis(request, client, settings, purpose).await? {
        return Ok(scope);
    }
    let requested = keycloak::scope::parameter(request, client);
    let requested = requested.as_deref();
    match request.script_of(&settings.validate_scope) {
        Some(script) => {
            let requested = requested.map(parse).transpose()?.unwrap_or_default();
            scripts::scope::validate(request, client, script, purpose, &requested, &client.1.scopes).await
        }
        None => resolve(requested, client.1, settings),
    }
}

/// Like [`requested`], if the request names a declared API; otherwise `None`.
///
/// # Errors
/// As [`requested`], and `invalid_target`.
pub async fn for_apis(
    request: &Request<'_>,
    client: (&str, &Client),
    settings: &TokenSettings,
    purpose: Purpose,
) -> Result<Option<Vec<Arc<str>>>> {
    if request.app.views().apis.is_empty() {
        return Ok(None);
    }
    let targets = Targets::of(request);
    let text = keycloak::scope::parameter(request, client);
    let text = text.as_deref();
    let Ok(requested) = text.map(parse).transpose() else { return Ok(None) };
    let Some(scope) = targets.scope(request, client, purpose, &requested.unwrap_or_default())? else {
        let is_valid =
            || request.script_of(&settings.validate_scope).is_some() || resolve(text, client.1, settings).is_ok();
        return targets.check_known(request, client.1, is_valid).map(|()| None);
    };
    validated(request, client, settings, purpose, scope, &client.1.scopes).await.map(Some)
}

/// Lets the client's script, if it has one, narrow a `scope` that does not come from the request. It does not see the
/// scopes of declared APIs.
///
/// # Errors
/// As [`requested`].
pub async fn validated(
    request: &Request<'_>,
    client: (&str, &Client),
    settings: &TokenSettings,
    purpose: Purpose,
    scope: Vec<Arc<str>>,
    allowed: &[Arc<str>],
) -> Result<Vec<Arc<str>>> {
    check_validator(settings)?;
    let Some(script) = request.script_of(&settings.validate_scope) else { return Ok(scope) };
    let (mut scope, own): (Vec<_>, Vec<_>) =
        scope.into_iter().partition(|scope| target::api_of(request.app, &request.realm, scope).is_some());
    if !own.is_empty() {
        let wanted: Vec<&str> = own.iter().map(|scope| &**scope).collect();
        scope.extend(Box::pin(scripts::scope::validate(request, client, script, purpose, &wanted, allowed)).await?);
    }
    Ok(scope)
}

fn check_validator(settings: &TokenSettings) -> Result<()> {
    if settings.validate_scope == Plugin::Unsupported { Err(scripts::scope::failed()) } else { Ok(()) }
}

/// Whether the client may request `scope` without a script: its profile has it, or the policies of an audience decide.
pub fn may_request(client: &Client, settings: &TokenSettings, scope: &str) -> bool {
    // Audience scopes need both plugins. Without the policy decision at issue time, accepting a scope would grant it.
    let by_policy = settings.validate_scope == Plugin::Policy && settings.modify_access == Plugin::Policy;
    client.scope(scope).is_some() || (by_policy && quorate_policy::audience::parse(scope).is_some())
}

/// Returns the scope that may be granted for `requested`, before policies decide on audience scopes.
///
/// # Errors
/// `invalid_scope`; `server_error` if the client is configured with a validator that is not supported.
pub fn resolve(requested: Option<&str>, client: &Client, settings: &TokenSettings) -> Result<Vec<Arc<str>>> {
    check_validator(settings)?;
    let Some(requested) = requested else {
        if client.default_scopes.is_empty() && client.keycloak.is_none() {
            return Err(Error::new(Code::InvalidScope, "No scope requested and no default scope configured"));
        }
        return Ok(client.default_scopes.clone());
    };
    let mut granted = Vec::new();
    let mut unknown = Vec::new();
    for value in parse(requested)? {
        match client.scope(value) {
            Some(scope) => granted.push(scope.clone()),
            None if may_request(client, settings, value) => granted.push(value.into()),
            None => unknown.push(value),
        }
    }
    unknown.retain(|value| granted.is_empty() || !is_left_out(client, value));
    unknown.retain(|value| !login_continues_without(&granted, value));
    if unknown.is_empty() { Ok(granted) } else { Err(invalid_scope(&unknown)) }
}

/// Whether a request with the `granted` scope succeeds without `unknown`, which no declared API has. Installed
/// applications still request the scopes of a deleted API, and their users must be able to sign in.
pub fn login_continues_without(granted: &[Arc<str>], unknown: &str) -> bool {
    split_scope(unknown).is_some() && granted.iter().any(|scope| **scope == *"openid")
}

/// Whether a scope that a client does not have is left out instead of failing its request (RFC 6749 §3.3). Libraries add
/// scopes of OpenID Connect by themselves, such as `offline_access` and `profile`.
///
/// A lack of `openid` or `groups` remains an error: the application would get no ID token, or take a member of a restricted
/// group for an ordinary user. Self-registered clients are exempt, because agents request all scopes that discovery lists.
pub fn is_left_out(client: &Client, scope: &str) -> bool {
    let is_optional = !matches!(scope, "openid" | "groups");

    IDENTITY_SCOPES.contains(&scope) && (is_optional || client.is_self_registered)
}

/// Returns the error for scope that cannot be granted.
pub fn invalid_scope(unknown: &[&str]) -> Error {
    let list = unknown.join(", ");
    if list.len() > MAX_ECHO_BYTES {
        return Error::of(Code::InvalidScope);
    }
    Error::new(Code::InvalidScope, format!("Unknown/invalid scope(s): [{list}]"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_tokens::{scope_list::joined, settings::provider::Provider};
    use serde_json::{Value, json};

    fn resolved(requested: Option<&str>, overrides: Value) -> std::result::Result<String, String> {
        let client = Client::compile(&json!({
            "coreOAuth2ClientConfig": { "scopes": ["read|en|Read", "write"], "defaultScopes": ["basic"] },
            "overrideOAuth2ClientConfig": overrides,
        }));
        let settings = Provider::compile(&Value::Null).settings(&client);
        match resolve(requested, &client, &settings) {
            Ok(scope) => Ok(joined(&scope).unwrap_or_default()),
            Err(error) => Err(format!("{}: {}", error.code().name(), error.description())),
        }
    }

    #[test]
    fn nothing_beyond_the_profile_is_granted() {
        for (requested, expected) in [
            (None, Ok("basic")),
            (Some("read"), Ok("read")),
            (Some("write read write basic"), Ok("write read basic")),
            (Some("read x y"), Err("invalid_scope: Unknown/invalid scope(s): [x, y]")),
            (Some("api://svc/read"), Err("invalid_scope: Unknown/invalid scope(s): [api://svc/read]")),
            (
                Some("am-introspect-all-tokens"),
                Err("invalid_scope: Unknown/invalid scope(s): [am-introspect-all-tokens]"),
            ),
            (Some("rea\"d"), Err("invalid_scope: Unknown/invalid scope(s)")),
            (Some("rea\\d"), Err("invalid_scope: Unknown/invalid scope(s)")),
            (Some("réad"), Err("invalid_scope: Unknown/invalid scope(s)")),
            (Some(" read  write "), Ok("read write")),
            (Some("read profile offline_access"), Ok("read")),
            (Some("offline_access"), Err("invalid_scope: Unknown/invalid scope(s): [offline_access]")),
            (Some("openid read groups"), Err("invalid_scope: Unknown/invalid scope(s): [openid, groups]")),
            (Some(" "), Err("invalid_scope: Unknown/invalid scope(s)")),
        ] {
            let expected = expected.map(str::to_owned).map_err(str::to_owned);
            assert_eq!(resolved(requested, json!({})), expected, "{requested:?}");
        }
    }

    #[test]
    fn audience_scopes_need_validator_and_modifier() {
        let both = json!({ "providerOverridesEnabled": true,
            "validateScopePluginType": "POLICY", "accessTokenModificationPluginType": "POLICY" });
        assert_eq!(resolved(Some("api://svc/read read"), both.clone()), Ok("api://svc/read read".into()));
        for not_one in ["api:///read", "api://svc/", "api://svc", "apis://svc/read"] {
            assert!(resolved(Some(not_one), both.clone()).is_err(), "{not_one}");
        }
        for half in [
            json!({ "providerOverridesEnabled": true, "validateScopePluginType": "POLICY" }),
            json!({ "validateScopePluginType": "POLICY", "accessTokenModificationPluginType": "POLICY" }),
        ] {
            assert!(resolved(Some("api://svc/read"), half).is_err());
        }
        let class = json!({ "providerOverridesEnabled": true, "validateScopePluginType": "JAVA",
            "validateScopeClass": "com.example.Validator" });
        assert_eq!(
            resolved(Some("read"), class),
            Err("server_error: Error while running validate scope script".into())
        );
    }

    #[test]
    fn scope_is_bounded() {
        let many = (0..300).map(|n| format!("s{n}")).collect::<Vec<_>>().join(" ");
        assert_eq!(resolved(Some(&many), json!({})), Err("invalid_scope: The scope has at most 256 values".into()));
        assert_eq!(
            resolved(Some(&"x".repeat(9000)), json!({})),
            Err("invalid_scope: The scope has at most 8192 bytes".into())
        );
        assert_eq!(resolved(Some(&"x".repeat(2000)), json!({})), Err("invalid_scope: Unknown/invalid scope(s)".into()));
    }
}

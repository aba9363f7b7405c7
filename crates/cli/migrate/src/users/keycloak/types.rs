//! Gives each flag and number of an export one JSON type, before anything else reads it. Keycloak also accepts `"false"`
//! for a flag, `"60"` for a number, and `true` for the text of an attribute.

use serde_json::Value;

const FLAGS: &str = "enabled verifyEmail loginWithEmailAllowed revokeRefreshToken offlineSessionMaxLifespanEnabled \
    bruteForceProtected permanentLockout registrationAllowed resetPasswordAllowed defaultAction publicClient bearerOnly \
    consentRequired standardFlowEnabled implicitFlowEnabled directAccessGrantsEnabled serviceAccountsEnabled \
    authorizationServicesEnabled fullScopeAllowed emailVerified totp temporary";

/// Numbers of the realm that `limits` and `lifetimes` carry over. Keycloak keeps some of them in `attributes`.
pub(super) const REALM_NUMBERS: &str = "accessTokenLifespan accessCodeLifespan accessCodeLifespanLogin \
    accessCodeLifespanUserAction actionTokenGeneratedByUserLifespan ssoSessionIdleTimeout ssoSessionMaxLifespan \
    clientSessionIdleTimeout clientSessionMaxLifespan offlineSessionIdleTimeout offlineSessionMaxLifespan \
    clientOfflineSessionIdleTimeout clientOfflineSessionMaxLifespan oauth2DeviceCodeLifespan \
    oauth2DevicePollingInterval failureFactor maxDeltaTimeSeconds maxFailureWaitSeconds parRequestUriLifespan";

const OTHER_NUMBERS: &str = "otpPolicyLookAheadWindow priority createdDate";

/// Lists whose elements have flags, numbers or restrictions.
const LISTS: &str = "authenticationFlows authenticationExecutions requiredActions identityProviders clientScopes \
    protocolMappers credentials scopeMappings defaultClientScopes optionalClientScopes";

/// Flags in `attributes` and `config`, where each value is a text.
const FLAGS_IN_TEXTS: &str = "use.refresh.tokens require.pushed.authorization.requests dpop.bound.access.tokens \
    tls.client.certificate.bound.access.tokens oauth2.device.authorization.grant.enabled use.jwks.url \
    backchannel.logout.session.required client.use.lightweight.access.token.enabled oidc.ciba.grant.enabled \
    standard.token.exchange.enabled negate not regex include_group_attributes loa-store-in-user-session full.path \
    include.in.token.scope";

const NUMBERS_IN_TEXTS: &str = "access.token.lifespan client.session.idle.timeout client.session.max.lifespan \
    client.offline.session.idle.timeout client.offline.session.max.lifespan client.secret.expiration.time \
    oauth2.device.code.lifespan oauth2.device.polling.interval loa-max-age actionTokenGeneratedByUserLifespan.*";

/// Whether a list of words has this name. A word that ends with `*` stands for all names that start like it.
pub(super) fn is_listed(words: &str, name: &str) -> bool {
    words.split(' ').any(|word| word.strip_suffix('*').map_or(word == name, |start| name.starts_with(start)))
}

/// Converts the members of a client or another object. The error names one that cannot be read.
pub(super) fn normalize(object: &mut Value) -> Result<(), String> {
    object.as_object_mut().into_iter().flatten().try_for_each(|(name, value)| normalize_member(name, value))
}

/// Converts the members of a user. The names of its attributes have no meaning to Keycloak.
pub(super) fn normalize_user(user: &mut Value) -> Result<(), String> {
    for (name, value) in user.as_object_mut().into_iter().flatten() {
        match value {
            Value::Object(attributes) if name == "attributes" => attributes.values_mut().for_each(make_text),
            _ => normalize_member(name, value)?,
        }
    }
    Ok(())
}

/// Converts one member of an object.
pub(super) fn normalize_member(name: &str, value: &mut Value) -> Result<(), String> {
    if value.is_null() {
        return Ok(());
    }

    if is_listed(FLAGS, name) {
        *value = flag(name, value)?.into();
    } else if is_listed(REALM_NUMBERS, name) || is_listed(OTHER_NUMBERS, name) {
        *value = number(name, value)?.into();
    } else if ["attributes", "config"].contains(&name) {
        let texts = value.as_object_mut().ok_or_else(|| format!("`{name}` must be an object"))?;
        texts.iter_mut().try_for_each(|(name, value)| normalize_text(name, value))?;
    } else if is_listed(LISTS, name) || (name == "authenticatorConfig" && !value.is_string()) {
        let elements = value.as_array_mut().ok_or_else(|| format!("`{name}` must be a list"))?;
        elements.iter_mut().try_for_each(normalize)?;
    } else if name == "authenticationFlowBindingOverrides" && !value.is_object() {
        return Err(format!("`{name}` must be an object"));
    }
    Ok(())
}

fn normalize_text(name: &str, value: &mut Value) -> Result<(), String> {
    if value.is_null() || value.as_str() == Some("") {
        return Ok(());
    }

    // A condition has the flag `regex`, and a mapper of an extension may have a pattern of that name.
    let is_pattern = name == "regex" && flag(name, value).is_err();

    if is_listed(FLAGS_IN_TEXTS, name) && !is_pattern {
        *value = flag(name, value)?.into();
    } else if is_listed(NUMBERS_IN_TEXTS, name) || is_listed(REALM_NUMBERS, name) {
        *value = number(name, value)?.into();
    }
    make_text(value);
    Ok(())
}

fn make_text(value: &mut Value) {
    match value {
        Value::Array(values) => values.iter_mut().for_each(make_text),
        Value::Bool(_) | Value::Number(_) => *value = value.to_string().into(),
        _ => {}
    }
}

fn flag(name: &str, value: &Value) -> Result<bool, String> {
    let flag = value.as_bool().or_else(|| value.as_str()?.to_lowercase().parse().ok());
    flag.ok_or_else(|| format!("`{name}` must be true or false"))
}

fn number(name: &str, value: &Value) -> Result<i64, String> {
    let number = value.as_i64().or_else(|| value.as_str()?.trim().parse().ok());
    number.ok_or_else(|| format!("`{name}` must be a whole number"))
}

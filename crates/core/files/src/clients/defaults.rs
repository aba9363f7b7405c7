//! The settings of a new client, for files, `create`, REST and the console.

use super::table::{
    AUTH_METHOD, GRANT_TYPES, ORIGINS, REDIRECT_URIS, REFRESH_GRACE, RESPONSE_TYPES, SCOPE_CLAIMS, SCOPES,
    declared_type, get, is_inherited, is_protected, is_public, member, set,
};
use quorate_crest::{Object, schema::AttributePath};
use quorate_tokens::settings::{
    config::{
        client::SCHEMA,
        values::{AuthMethod, DeclaredType},
    },
    grant_type::GrantType::{self, AuthorizationCode, ClientCredentials, Device, RefreshToken},
};
use serde::Serialize;
use serde_json::{Value, json};

const LOGIN_SCOPES: &[&str] = &["openid", "profile", "email"];

/// Time in which several tabs of a browser can use the same refresh token, in seconds.
const REFRESH_GRACE_IN_BROWSERS: u64 = 30;

/// The attributes that a type also sets in an existing client, and for which files have no field. The response types are
/// not among them: fewer of them would stop logins, and a revert of the file would not help.
pub const WITHOUT_FIELD: [AttributePath; 2] = [SCOPE_CLAIMS, REFRESH_GRACE];

/// The fields that a type selects.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct TypeDefaults {
    /// Whether it cannot keep a secret.
    pub public: bool,
    /// Its grants.
    pub grant_types: Vec<&'static str>,
    /// Its scopes.
    pub scopes: &'static [&'static str],
}

impl TypeDefaults {
    /// Returns those of a type.
    pub fn of(declared: DeclaredType) -> Self {
        let (public, grants, scopes): (bool, &[GrantType], &[&str]) = match declared {
            DeclaredType::Service => (false, &[ClientCredentials], &[]),
            DeclaredType::Web => (false, &[AuthorizationCode, RefreshToken], LOGIN_SCOPES),
            DeclaredType::App => (true, &[AuthorizationCode, RefreshToken], LOGIN_SCOPES),
            DeclaredType::Device => (true, &[Device, RefreshToken], LOGIN_SCOPES),
        };

        Self { public, grant_types: grants.iter().map(|grant| grant.name()).collect(), scopes }
    }
}

/// Returns the grants of a client without a type. With redirect URIs or without a secret of its own, it can sign users in.
fn guessed_grants(client: &Object) -> Vec<&'static str> {
    let mut grants = if is_public(client) { Vec::new() } else { vec![ClientCredentials.name()] };

    if is_public(client) || get(client, REDIRECT_URIS).is_some() {
        grants.extend([AuthorizationCode.name(), RefreshToken.name()]);
    }
    grants
}

/// Returns the attributes that a new client would get besides those of `client`.
pub(super) fn of(client: &Object) -> Object {
    let declared = declared_type(client);
    let of_type = declared.map(TypeDefaults::of);

    let usual_grants = of_type.as_ref().map_or_else(|| guessed_grants(client), |it| it.grant_types.clone());
    let grants = get(client, GRANT_TYPES).cloned().unwrap_or_else(|| usual_grants.into());
    let has_grant = |wanted: GrantType| grants.as_array().into_iter().flatten().any(|grant| grant == wanted.name());
    let redeems_codes = has_grant(AuthorizationCode);
    let only_redeems_codes = if declared.is_some() { !has_grant(GrantType::Implicit) } else { redeems_codes };
    let signs_users_in = redeems_codes || of_type.is_some_and(|it| !it.scopes.is_empty());

    let mut body = Object::new();
    set(&mut body, GRANT_TYPES, grants);
    set(&mut body, AUTH_METHOD, AuthMethod::Basic.name());
    if signs_users_in {
        set(&mut body, SCOPES, LOGIN_SCOPES);
    }
    if only_redeems_codes {
        set(&mut body, RESPONSE_TYPES, json!(["code"]));
    }
    if signs_users_in && declared.is_some() {
        set(&mut body, SCOPE_CLAIMS, true);
    }
    if declared == Some(DeclaredType::App) && get(client, ORIGINS).is_some() {
        set(&mut body, REFRESH_GRACE, REFRESH_GRACE_IN_BROWSERS);
    }
    body
}

/// Lets the attributes [`WITHOUT_FIELD`] follow the type of the `next` version of a client, unless somebody has set or
/// holds them.
pub(super) fn follow_type(next: &mut Object, existing: &Object) {
    let is_new_type = match declared_type(next) {
        None => return,
        declared => declared != declared_type(existing),
    };

    let former_defaults = SCHEMA.plain(&of(existing));
    let next_defaults = SCHEMA.plain(&of(next));
    let unset = SCHEMA.template();

    for place in WITHOUT_FIELD {
        let value = get(existing, place);
        let has_default = value == get(&former_defaults, place) || (is_new_type && value == get(&unset, place));
        let is_free = !is_inherited(existing, place) && !is_protected(existing, place.1);

        if has_default && is_free && value != get(&next_defaults, place) {
            set(next, place, member(&next_defaults, place).cloned().unwrap_or(Value::Null));
        }
    }
}

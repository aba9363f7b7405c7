//! The fields of a client, and the attributes that they stand for.

use quorate_app::identity::agent_secret::{DECLARED_TYPE, SECOND_SECRET};
use quorate_crest::{Object, files::PROTECTED_FIELDS, schema::AttributePath};
use quorate_tokens::settings::config::values::DeclaredType;
use serde_json::{Value, json};

/// The field with the [`DeclaredType`].
pub const TYPE: &str = "type";

/// Fields of the short form, in the order for readers.
pub const FIELDS: [&str; 17] = [
    TYPE,
    "secret",
    "secrets",
    "keys",
    "public",
    "grantTypes",
    "redirectUris",
    "logoutRedirectUris",
    "backchannelLogoutUri",
    "origins",
    "scopes",
    "allowedGroups",
    "consent",
    "mfa",
    "owners",
    "workloads",
    "subject",
];

/// Those that only a client with a type has. A file without one leaves their attributes as they are.
pub const NEED_TYPE: [&str; 7] =
    ["secrets", "keys", "logoutRedirectUris", "backchannelLogoutUri", "allowedGroups", "consent", "mfa"];

/// Member of a written client that removes its secret and the predecessor. A null `userpassword` keeps them, as in AM.
pub const REMOVE_SECRET: &str = "removeSecret";

const CORE: &str = "coreOAuth2ClientConfig";
const ADVANCED: &str = "advancedOAuth2ClientConfig";
const OPENID: &str = "coreOpenIDClientConfig";
const SIGNING: &str = "signEncOAuth2ClientConfig";

pub(super) const SECRET: AttributePath = (CORE, "userpassword");
pub(super) const STATUS: AttributePath = (CORE, "status");
pub(super) const CLIENT_TYPE: AttributePath = (CORE, "clientType");
pub(super) const REDIRECT_URIS: AttributePath = (CORE, "redirectionUris");
pub(super) const SCOPES: AttributePath = (CORE, "scopes");
pub(super) const GRANT_TYPES: AttributePath = (ADVANCED, "grantTypes");
pub(super) const RESPONSE_TYPES: AttributePath = (ADVANCED, "responseTypes");
pub(super) const ORIGINS: AttributePath = (ADVANCED, "javascriptOrigins");
pub(super) const AUTH_METHOD: AttributePath = (ADVANCED, "tokenEndpointAuthMethod");
pub(super) const SKIPS_CONSENT: AttributePath = (ADVANCED, "isConsentImplied");
pub(super) const REFRESH_GRACE: AttributePath = (ADVANCED, "refreshTokenGracePeriod");
pub(super) const FORMER_SECRET_LIFETIME: AttributePath = (ADVANCED, "formerSecretLifetime");
pub(super) const SUBJECT: AttributePath = (OPENID, "serviceAccountSubject");
pub(super) const LOGOUT_URIS: AttributePath = (OPENID, "postLogoutRedirectUri");
pub(super) const BACKCHANNEL_URI: AttributePath = (OPENID, "backchannel_logout_uri");
pub(super) const ALLOWED_GROUPS: AttributePath = (OPENID, "allowedGroups");
pub(super) const ACCEPTED_CLASSES: AttributePath = (OPENID, "acceptedAcrValues");
pub(super) const SCOPE_CLAIMS: AttributePath = (OPENID, "scopeClaimsInIdToken");
pub(super) const JWK_SET: AttributePath = (SIGNING, "jwkSet");
pub(super) const JWKS_URI: AttributePath = (SIGNING, "jwksUri");
pub(super) const KEY_LOCATION: AttributePath = (SIGNING, "publicKeyLocation");
pub(super) const ASSERTION_ALGORITHM: AttributePath = (SIGNING, "tokenEndpointAuthSigningAlgorithm");

/// The readable attributes that each field stands for.
pub const ATTRIBUTES: [(&str, AttributePath); 21] = [
    (TYPE, DECLARED_TYPE),
    ("public", CLIENT_TYPE),
    ("grantTypes", GRANT_TYPES),
    ("redirectUris", REDIRECT_URIS),
    ("logoutRedirectUris", LOGOUT_URIS),
    ("backchannelLogoutUri", BACKCHANNEL_URI),
    ("origins", ORIGINS),
    ("scopes", SCOPES),
    ("allowedGroups", ALLOWED_GROUPS),
    ("consent", SKIPS_CONSENT),
    ("mfa", ACCEPTED_CLASSES),
    ("subject", SUBJECT),
    ("keys", JWK_SET),
    ("keys", JWKS_URI),
    ("keys", (SIGNING, "clientJwtPublicKey")),
    ("keys", (SIGNING, "mTLSTrustedCert")),
    ("keys", (SIGNING, "mTLSSubjectDN")),
    ("keys", (SIGNING, "tls_client_auth_san_dns")),
    ("keys", (SIGNING, "tls_client_auth_san_uri")),
    ("keys", (SIGNING, "tls_client_auth_san_ip")),
    ("keys", (SIGNING, "tls_client_auth_san_email")),
];

/// Returns the attributes of a field.
pub(super) fn attributes_of(field: &str) -> impl Iterator<Item = AttributePath> {
    ATTRIBUTES.into_iter().filter(move |(own, _)| *own == field).map(|(_, place)| place)
}

/// Returns the field for an attribute such as `coreOAuth2ClientConfig/redirectionUris`, or `redirectionUris` alone.
/// Plans also name the status and the authentication method as fields, although files do not have them.
pub fn field_in_file(place: &str) -> Option<&'static str> {
    let (section, name) = place.split_once(['/', '.']).unwrap_or(("", place));
    let others =
        [("secret", SECRET), ("secret", ("", SECOND_SECRET)), ("status", STATUS), (AUTH_METHOD.1, AUTH_METHOD)];
    let is_meant = |(own_section, own_name): AttributePath| own_name == name && ["", own_section].contains(&section);

    ATTRIBUTES.into_iter().chain(others).find(|(_, own)| is_meant(*own)).map(|(field, _)| field)
}

/// Returns an attribute as it is written, which may be wrapped with `inherited`.
pub(super) fn member(client: &Object, (section, name): AttributePath) -> Option<&Value> {
    client.get(section)?.get(name)
}

/// Returns the value of an attribute without its wrapper; `None` if it is empty.
pub(super) fn get(client: &Object, place: AttributePath) -> Option<&Value> {
    let given = member(client, place)?;
    let value = if given.is_object() { given.get("value")? } else { given };

    let is_empty = value.is_null() || value == "" || value.as_array().is_some_and(Vec::is_empty);
    (!is_empty).then_some(value)
}

/// Returns the entries of an attribute that is a list.
pub(super) fn entries(client: &Object, place: AttributePath) -> &[Value] {
    get(client, place).and_then(Value::as_array).map_or(&[], Vec::as_slice)
}

pub(super) fn set(client: &mut Object, (section, name): AttributePath, value: impl Into<Value>) {
    if let Value::Object(attributes) = client.entry(section).or_insert_with(|| json!({})) {
        attributes.insert(name.to_owned(), value.into());
    }
}

pub(super) fn is_inherited(client: &Object, place: AttributePath) -> bool {
    member(client, place).is_some_and(|stored| stored["inherited"] == true)
}

/// Whether the server lists a field or an attribute in [`PROTECTED_FIELDS`].
pub(super) fn is_protected(client: &Object, name: &str) -> bool {
    client.get(PROTECTED_FIELDS).and_then(Value::as_array).is_some_and(|names| names.iter().any(|own| own == name))
}

pub(super) fn is_public(client: &Object) -> bool {
    get(client, CLIENT_TYPE).is_some_and(|value| value == "Public")
}

/// Returns the type of a client.
pub fn declared_type(client: &Object) -> Option<DeclaredType> {
    DeclaredType::from_name(get(client, DECLARED_TYPE)?.as_str()?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_tokens::settings::config::client::SCHEMA;

    #[test]
    fn each_field_stands_for_attributes_that_the_server_has() {
        for (field, (section, name)) in ATTRIBUTES {
            let section = SCHEMA.sections.iter().find(|own| own.name == section).unwrap();

            assert!(section.attributes.iter().any(|own| own.name == name), "{name}");
            assert!(FIELDS.contains(&field), "{field}");
            assert_eq!(field_in_file(name), Some(field));
        }
    }
}

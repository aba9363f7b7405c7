//! The members of an agent's document that describe the rotation of its secret.

use serde_json::Value;

/// Member with the secret before the last change.
pub const FORMER: &str = "_former";

/// Member with the time at which the secret was set, in seconds since 1970. It needs format level 8.
pub const SINCE: &str = "_secretSince";

/// Member of a written client that states its second secret, or with `null` that it has none. A difference between two
/// versions of a client has the same name.
pub const SECOND_SECRET: &str = "secondSecret";

/// Section and name of the attribute with the type of a client whose file states all its credentials.
pub const DECLARED_TYPE: (&str, &str) = ("advancedOAuth2ClientConfig", "declaredType");

/// Whether a stored client has a type.
pub fn has_type(document: &Value) -> bool {
    let (section, name) = DECLARED_TYPE;

    document[section][name].is_string()
}

//! Authenticator apps in an export of Keycloak.

use super::user::parts;
use crate::users::json::text;
use quorate_authn::journey::nodes::oath::{Basis, Digest, Length, imported::ImportedDevice};
use quorate_base::text::base32;
use quorate_commands::transfer::variables::is_variable;
use quorate_crypto::password_schemes::is_mask;
use serde_json::Value;

/// Returns the device of a credential; `None` if it has no secret, or parameters that are not supported.
pub(super) fn device(credential: &Value) -> Option<ImportedDevice> {
    let [secret, data] = parts(credential);
    let secret = secret.get("value").or(secret.get("hashedSaltedValue"))?.as_str()?;
    if is_mask(secret) || is_variable(secret) {
        return None;
    }

    Some(ImportedDevice {
        // By default, the bytes of the text are the secret.
        secret: match text(&data["secretEncoding"]) {
            "" => base32::encode(secret.as_bytes()),
            "BASE32" => secret.to_owned(),
            _ => return None,
        },
        basis: match text(data.get("subType").unwrap_or(&credential["type"])) {
            "totp" => Basis::Totp,
            "hotp" => Basis::Hotp,
            _ => return None,
        },
        digest: match text(&data["algorithm"]) {
            "" | "HmacSHA1" => Digest::Sha1,
            "HmacSHA256" => Digest::Sha256,
            "HmacSHA512" => Digest::Sha512,
            _ => return None,
        },
        length: match data["digits"].as_u64() {
            None | Some(6) => Length::Six,
            Some(8) => Length::Eight,
            Some(_) => return None,
        },
        interval: data["period"].as_u64().filter(|period| *period > 0).unwrap_or(30),
        counter: data["counter"].as_u64().unwrap_or_default(),
    })
}

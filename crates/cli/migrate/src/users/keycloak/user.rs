//! A user of Keycloak, with its credentials.

use super::{
    links, otp,
    roles::{self, Role},
};
use crate::users::{
    Record,
    fields::Fields,
    json::{is_blank, list, text},
    report_texts::ADMINISTERS,
};
use quorate_app::state::links::ANY_IDENTIFIER;
use quorate_authn::directory::imported::ImportedEntry;
use quorate_crypto::passwords::why_unusable;
use serde_json::Value;

/// Returns the record of a user. A service account is no user here.
pub(super) fn convert(number: u64, user: Value, problem: Option<String>) -> Option<Record> {
    if !is_blank(&user["serviceAccountClientId"]) {
        return None;
    }

    let roles = roles::groups(Role::assigned_to(&user));
    let mut fields = Fields::at(format!("user {number}"));
    fields.problem = problem;
    roles.into_iter().for_each(|role| join(&mut fields, role));
    if user["enabled"].is_null() {
        fields.push("enabled", "false");
        fields.notes.push("it is inactive, as in Keycloak, because `enabled` is missing".to_owned());
    }
    if user["emailVerified"].is_null() {
        fields.push("emailVerified", "false");
    }
    if !is_blank(&user["clientRoles"][roles::MANAGEMENT]) {
        fields.notes.push(ADMINISTERS.to_owned());
    }

    for (name, value) in user.as_object().into_iter().flatten() {
        match name.as_str() {
            "credentials" => list(value).iter().for_each(|one| credential(&mut fields, one)),
            "groups" => list(value).iter().for_each(|path| join(&mut fields, roles::group_name(text(path)))),
            // Users may have written these, so they never become attributes with a meaning here.
            "attributes" => {
                for (name, values) in value.as_object().into_iter().flatten() {
                    fields.push_json(&if name == "locale" { name.clone() } else { format!("custom-{name}") }, values);
                }
            }
            // These depend on the realm; see `login_rules`.
            "requiredActions" => {}
            links::LINKS => fields.links = links::of(&user),
            "federationLink"
            | "totp"
            | "notBefore"
            | "realmRoles"
            | "clientRoles"
            | "disableableCredentialTypes"
            | "access" => {}
            _ => fields.push_json(name, value),
        }
    }

    fields.entry = directory_entry(&user);
    fields.factors.is_complete = user["credentials"].is_array();

    // An export from Keycloak's console has this flag, but no credentials.
    if user["totp"] == true && fields.factors.is_empty() {
        fields.factors.add("otp".to_owned(), None);
    }
    fields.keycloak_record = Some(user);
    Some(Record::User(fields))
}

/// Returns the entry of a user from a directory. Other users may have written the same attributes themselves.
fn directory_entry(user: &Value) -> Option<ImportedEntry> {
    let attribute = |name: &str| user["attributes"][name][0].as_str().map(str::to_owned);
    let id = attribute(ANY_IDENTIFIER).map(|id| (ANY_IDENTIFIER.to_owned(), id));

    (!is_blank(&user["federationLink"])).then(|| ImportedEntry {
        id,
        dn: attribute("LDAP_ENTRY_DN"),
        is_federated: true,
    })
}

/// Adds a membership. Values lose their outer spaces, which would make it that of another group.
fn join(fields: &mut Fields, group: String) {
    if group == group.trim() {
        fields.push("groups", group);
    } else {
        fields.notes.push(format!("its group `{group}` is left out, because of a space around the name: rename it"));
    }
}

fn credential(fields: &mut Fields, credential: &Value) {
    let kind = text(&credential["type"]);
    match kind {
        "password" => {}
        "otp" | "totp" | "hotp" => return fields.factors.add(kind.to_owned(), otp::device(credential)),
        "password-history" | "kerberos" => {
            return fields.notes.push(format!("its credential of type {kind} is not imported"));
        }
        // Extensions of Keycloak add further kinds of second factors.
        _ => return fields.factors.add(kind.to_owned(), None),
    }
    if credential["temporary"] == true {
        fields.push("pwdReset", "true");
    }
    match credential["value"].as_str() {
        Some(password) => fields.push("password", password),
        None => match hash(credential) {
            // An earlier import cannot have stored a hash that is unusable, so the password may have changed since.
            Ok(Some(hash)) => {
                fields.is_password_withdrawn |= why_unusable(&hash).is_some();
                fields.push("passwordHash", hash);
            }
            Err(scheme) => {
                fields.is_password_withdrawn = true;
                fields.notes.push(format!("its password is left out, because the scheme `{scheme}` is not supported"));
            }
            Ok(None) => {
                let note = "its password is left out, because it has no hash: export the realm with kc.sh export";
                fields.notes.push(note.to_owned());
            }
        },
    }
}

/// Returns the secret and the public data of a credential.
pub(super) fn parts(credential: &Value) -> [Value; 2] {
    // Before Keycloak 8, the members of both were in the credential itself.
    ["secretData", "credentialData"]
        .map(|name| serde_json::from_str::<Value>(text(&credential[name])).unwrap_or_else(|_| credential.clone()))
}

/// Returns the hash of a password in the PHC string format, if the credential has one. An error is the name of a scheme
/// that is not supported.
fn hash(credential: &Value) -> Result<Option<String>, String> {
    let [secret, data] = parts(credential);
    let value = secret.get("value").unwrap_or(&secret["hashedSaltedValue"]);
    let [hash, salt] = [value, &secret["salt"]].map(|encoded| text(encoded).trim_end_matches('='));
    let iterations = &data["hashIterations"];
    let parameter = |name: &str| text(&data["additionalParameters"][name][0]);
    match text(&data["algorithm"]) {
        _ if hash.is_empty() => Ok(None),
        scheme @ ("pbkdf2" | "pbkdf2-sha256" | "pbkdf2-sha512") => {
            Ok(Some(format!("${scheme}$i={iterations}${salt}${hash}")))
        }
        "argon2" => {
            let [variant, memory, lanes] = ["type", "memory", "parallelism"].map(parameter);
            let version = if parameter("version") == "1.0" { 16 } else { 19 };
            Ok(Some(format!("$argon2{variant}$v={version}$m={memory},t={iterations},p={lanes}${salt}${hash}")))
        }
        "bcrypt" => Ok(Some(hash.to_owned())),
        other => Err(other.to_owned()),
    }
}

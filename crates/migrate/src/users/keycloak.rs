//! Exports of a Keycloak realm (`kc.sh export`), in one file or with separate files for users.

mod client;
mod otp;
mod roles;
mod settings;

use super::{
    Group, Record, Sink,
    fields::Fields,
    input::{Input, RecordSize},
    json::{Elements, is_blank, list, text},
};
use serde::de::{self, Deserializer, MapAccess, Visitor};
use serde_json::Value;
use std::{
    fmt,
    io::{self, BufReader},
};

const DISABLED: &str = "nobody can sign in to this realm in Keycloak: to import it nevertheless, set `enabled` to true";

pub(super) fn read(input: Input<'_>, sink: &mut Sink<'_>) -> io::Result<()> {
    let size = input.size.clone();
    let mut parser = serde_json::Deserializer::from_reader(BufReader::new(input));
    parser.deserialize_map(Realm { sink, size })?;
    Ok(parser.end()?)
}

struct Realm<'r, 's> {
    sink: &'r mut Sink<'s>,
    size: RecordSize,
}

impl<'de> Visitor<'de> for Realm<'_, '_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("one realm: export it with --realm")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<(), A::Error> {
        let (mut settings, mut count) = (settings::Settings::default(), 0_u64);
        while let Some(name) = members.next_key::<String>()? {
            if ["users", "groups", "clients"].contains(&name.as_str()) {
                members.next_value_seed(Elements(|element| {
                    self.size.reset();
                    match name.as_str() {
                        "users" => {
                            count += 1;
                            user(count, &element).map_or(Ok(()), &mut *self.sink)
                        }
                        "groups" => groups("", &element, self.sink),
                        _ => client::convert(&element).into_iter().try_for_each(&mut *self.sink),
                    }
                }))?;
                continue;
            }
            self.size.reset();
            let value: Value = members.next_value()?;
            let records = match name.as_str() {
                "realm" => vec![Record::Realm(text(&value).to_owned())],
                "enabled" if value == true => Vec::new(),
                "enabled" => return Err(de::Error::custom(DISABLED)),
                "roles" => roles::declared(&value),
                "loginWithEmailAllowed" => Vec::from_iter((value == true).then_some(Record::EmailLogin)),
                _ => {
                    settings.add(name, &value);
                    Vec::new()
                }
            };
            records.into_iter().try_for_each(&mut *self.sink).map_err(de::Error::custom)?;
        }
        settings.tasks().map(Record::ToDo).try_for_each(&mut *self.sink).map_err(de::Error::custom)
    }
}

/// Returns the name for a group path: `/staff/sales` becomes `staff/sales`.
fn group_name(path: &str) -> String {
    path.trim_start_matches('/').to_owned()
}

/// Passes on a group and its subgroups. Their members have the roles of the groups above them.
fn groups(parent: &str, group: &Value, sink: &mut Sink<'_>) -> io::Result<()> {
    let path = format!("{parent}/{}", text(&group["name"]));
    let notes = Vec::from_iter((!is_blank(&group["attributes"])).then(|| "not imported: attributes".to_owned()));
    let description = group["description"].as_str().filter(|text| !text.is_empty()).map(str::to_owned);
    let mut parents = roles::groups(&group["realmRoles"], &group["clientRoles"]);
    parents.extend((!parent.is_empty()).then(|| group_name(parent)));
    let (name, origin) = (group_name(&path), path.clone());
    sink(Record::Group(Group { name, origin, description, members: Vec::new(), parents, notes }))?;
    list(&group["subGroups"]).iter().try_for_each(|child| groups(&path, child, sink))
}

fn user(number: u64, user: &Value) -> Option<Record> {
    let roles = roles::groups(&user["realmRoles"], &user["clientRoles"]);
    if !is_blank(&user["serviceAccountClientId"]) {
        let own: Vec<_> = roles.into_iter().filter(|role| !roles::is_default(role)).collect();
        let (client, roles) = (text(&user["serviceAccountClientId"]), own.join(", "));
        let task =
            format!("client {client}: give it access rules of APIs for the roles of its service account ({roles})");
        return (!own.is_empty()).then_some(Record::ToDo(task));
    }
    let mut fields = Fields::at(format!("user {number}"));
    roles.into_iter().for_each(|role| fields.push("groups", role));
    if user["enabled"].is_null() {
        fields.push("enabled", "false");
        fields.notes.push("it is inactive, as in Keycloak, because `enabled` is missing".to_owned());
    }
    if !is_blank(&user["clientRoles"][roles::MANAGEMENT]) {
        fields.notes.push("it administers Keycloak, and gets no privilege here".to_owned());
    }
    for (name, value) in user.as_object().into_iter().flatten() {
        match (name.as_str(), value) {
            ("credentials", Value::Array(all)) => all.iter().for_each(|one| credential(&mut fields, one)),
            ("groups", Value::Array(paths)) => paths.iter().for_each(|path| fields.push(name, group_name(text(path)))),
            // Users may have written these, so they never become attributes with a meaning here.
            ("attributes", Value::Object(all)) => {
                for (name, values) in all {
                    fields.push_json(&if name == "locale" { name.clone() } else { format!("custom-{name}") }, values);
                }
            }
            ("requiredActions", Value::Array(actions)) => {
                for action in actions.iter().map(text) {
                    match action {
                        "UPDATE_PASSWORD" => fields.push("pwdReset", "true"),
                        _ => fields.push(&format!("{name}.{action}"), "true"),
                    }
                }
            }
            ("totp" | "notBefore" | "realmRoles" | "clientRoles" | "disableableCredentialTypes" | "access", _) => {}
            _ => fields.push_json(name, value),
        }
    }
    // An export from Keycloak's console has this flag, but no credentials.
    if user["totp"] == true && fields.factors.is_empty() {
        fields.factors.add("otp".to_owned(), None);
    }
    Some(Record::User(fields))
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
            Ok(hash) => fields.push("passwordHash", hash),
            Err(cause) => fields.notes.push(format!("its password is left out, because {cause}")),
        },
    }
}

/// Returns the secret and the public data of a credential.
fn parts(credential: &Value) -> [Value; 2] {
    // Before Keycloak 8, the members of both were in the credential itself.
    ["secretData", "credentialData"]
        .map(|name| serde_json::from_str::<Value>(text(&credential[name])).unwrap_or_else(|_| credential.clone()))
}

/// Returns the hash of a password in the PHC string format.
fn hash(credential: &Value) -> Result<String, String> {
    let [secret, data] = parts(credential);
    let value = secret.get("value").unwrap_or(&secret["hashedSaltedValue"]);
    let [hash, salt] = [value, &secret["salt"]].map(|encoded| text(encoded).trim_end_matches('='));
    let iterations = &data["hashIterations"];
    let parameter = |name: &str| text(&data["additionalParameters"][name][0]);
    match text(&data["algorithm"]) {
        _ if hash.is_empty() => Err("it has no hash: export the realm with kc.sh export".to_owned()),
        scheme @ ("pbkdf2" | "pbkdf2-sha256" | "pbkdf2-sha512") => {
            Ok(format!("${scheme}$i={iterations}${salt}${hash}"))
        }
        "argon2" => {
            let [variant, memory, lanes] = ["type", "memory", "parallelism"].map(parameter);
            let version = if parameter("version") == "1.0" { 16 } else { 19 };
            Ok(format!("$argon2{variant}$v={version}$m={memory},t={iterations},p={lanes}${salt}${hash}"))
        }
        "bcrypt" => Ok(hash.to_owned()),
        other => Err(format!("the scheme `{other}` is not supported")),
    }
}

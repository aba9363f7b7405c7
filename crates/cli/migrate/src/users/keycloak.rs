//! Exports of a Keycloak realm (`kc.sh export`), in one file or with separate files for users.
//!
//! An import grants no more than Keycloak did. A restriction is carried over, also if it is Keycloak's default. If that
//! is impossible, the user or client is closed, or the report names the difference.
//!
//! | topic                                                  | where                                    |
//! |--------------------------------------------------------|------------------------------------------|
//! | the options of the command                             | `options`                                |
//! | everything but the users, from all files               | `export`                                 |
//! | the JSON types of flags and numbers                    | `types`                                  |
//! | what the import does not know, and therefore reports   | `unknown`                                |
//! | users, and what the realm requires of each             | `user`, `otp`, `login_rules`             |
//! | the identity providers to which users are linked       | `providers`, `links`                     |
//! | what an authentication flow requires                   | `flows`                                  |
//! | clients, their URIs and the lifetimes of their tokens  | `client`, `uris`, `lifetimes`            |
//! | their scopes and mappers in the export                 | `client_scopes`, `mapping`               |
//! | their claims, with the token profile and without it    | `profile`; `claims`, `standard_scopes`   |
//! | whether their applications work, and what is left      | `readiness`                              |
//! | scopes that can become declared APIs                   | `api_file`                               |
//! | clients that exist already                             | `existing_clients`, `allowed`            |
//! | what the server remembers of them                      | `client_records`, `history`              |
//! | what earlier imports had, and the files lack           | `withdrawals`                            |
//! | roles and groups                                       | `roles`                                  |
//! | settings that are carried over, and those that are not | `limits`, `settings`                     |
//! | the realm that receives the import                     | `target`                                 |

mod allowed;
mod api_file;
mod api_rules;
mod claims;
mod client;
mod client_records;
mod client_scopes;
mod existing_clients;
mod export;
mod first_login;
mod flows;
mod history;
mod lifetimes;
mod limits;
mod links;
mod login_rules;
mod mapper_differences;
mod mapping;
mod options;
mod otp;
mod profile;
mod providers;
mod readiness;
mod roles;
mod service_account;
mod settings;
mod standard_scopes;
mod target;
mod types;
mod unknown;
mod uris;
mod user;
mod withdrawals;

pub(crate) use client::ImportedClient;
pub(crate) use existing_clients::Clients;
pub(crate) use export::Export;
pub(super) use export::Part;
pub(super) use links::LINKS;
pub(super) use login_rules::LoginRules;
pub use options::KeycloakOptions;
pub(super) use providers::LinkedProviders;
pub(crate) use readiness::Applications;
pub(crate) use target::Target;
pub(super) use withdrawals::{GroupsInFiles, UsersInFiles, Withdrawals};

use super::{
    Group, Record, Sink,
    input::{Input, RecordSize},
    json::{Elements, is_blank, list, text},
};
use roles::Role;
use serde::de::{self, Deserializer, MapAccess, Visitor};
use serde_json::Value;
use std::{
    fmt,
    io::{self, BufReader},
};

const DISABLED: &str = "nobody can sign in to this realm in Keycloak: if it was imported earlier, deactivate the realm \
                        here; to import it nevertheless, set `enabled` to true";

pub(super) fn read(input: Input<'_>, sink: &mut Sink<'_>) -> io::Result<()> {
    let size = input.size.clone();
    let mut parser = serde_json::Deserializer::from_reader(BufReader::new(input));
    parser.deserialize_map(Reader { sink, size, part: Part::default(), users: 0 })?;
    Ok(parser.end()?)
}

/// Passes on users and groups as they come, and the rest of the file at its end.
struct Reader<'r, 's> {
    sink: &'r mut Sink<'s>,
    size: RecordSize,
    part: Part,
    users: u64,
}

impl Reader<'_, '_> {
    /// Reads an element of one of the lists that can be large.
    fn element(&mut self, list: &str, mut element: Value) -> io::Result<()> {
        self.size.reset();
        match list {
            "users" => {
                self.users += 1;
                let problem = types::normalize_user(&mut element).err();
                // A service account has no entry of its own that could fail.
                if let (Some(problem), Some(client)) = (&problem, element["serviceAccountClientId"].as_str()) {
                    return Err(io::Error::other(format!("the service account of {client}: {problem}")));
                }

                self.part.note_user(&element);
                return user::convert(self.users, element, problem).map_or(Ok(()), &mut *self.sink);
            }
            "groups" => {
                groups("", &element, self.sink)?;
                self.part.groups.push(element);
            }
            _ => {
                let read = types::normalize(&mut element);
                read.map_err(|problem| io::Error::other(format!("client {}: {problem}", text(&element["clientId"]))))?;
                self.part.clients.push(element);
            }
        }
        Ok(())
    }

    fn member(&mut self, name: String, mut value: Value) -> io::Result<()> {
        types::normalize_member(&name, &mut value).map_err(io::Error::other)?;
        let records = match name.as_str() {
            "realm" => {
                self.part.realm = Some(text(&value).to_owned());
                return (self.sink)(Record::Realm(text(&value).to_owned()));
            }
            "federatedUsers" => {
                self.part.has_federated_users |= !is_blank(&value);
                return Ok(());
            }
            "enabled" if value != true => return Err(io::Error::other(DISABLED)),
            "roles" => roles::declared(&value).filter_map(group_of_role).collect(),
            "loginWithEmailAllowed" => Vec::from_iter((value == true).then_some(Record::EmailLogin)),
            _ => Vec::new(),
        };

        self.part.settings.insert(name, value);
        records.into_iter().try_for_each(&mut *self.sink)
    }
}

impl<'de> Visitor<'de> for Reader<'_, '_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("one realm: export it with --realm")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut members: A) -> Result<(), A::Error> {
        while let Some(name) = members.next_key::<String>()? {
            self.size.reset();
            if ["users", "groups", "clients"].contains(&name.as_str()) {
                members.next_value_seed(Elements(|element| self.element(&name, element)))?;
            } else {
                let value = members.next_value()?;
                self.member(name, value).map_err(de::Error::custom)?;
            }
        }
        (self.sink)(Record::Keycloak(self.part)).map_err(de::Error::custom)
    }
}

/// Returns the group for a role and its declaration; `None` for a role of Keycloak itself.
fn group_of_role((role, declaration): (Role, &Value)) -> Option<Record> {
    let name = role.group()?;
    // Descriptions of Keycloak's own roles are keys of translations.
    let description = Some(text(&declaration["description"])).filter(|it| !it.is_empty() && !it.starts_with("${"));
    Some(Record::Group(Group {
        origin: name.clone(),
        name,
        description: description.map(str::to_owned),
        parents: roles::groups(roles::included(declaration)),
        ..Group::default()
    }))
}

/// Passes on a group and its subgroups. Their members have the roles of the groups above them.
fn groups(parent: &str, group: &Value, sink: &mut Sink<'_>) -> io::Result<()> {
    let path = format!("{parent}/{}", text(&group["name"]));
    let name = roles::group_name(&path);
    let description = group["description"].as_str().filter(|text| !text.is_empty()).map(str::to_owned);

    let mut notes = Vec::from_iter((!is_blank(&group["attributes"])).then(|| "not imported: attributes".to_owned()));
    if name.starts_with("group/") && !path.starts_with("/group/") {
        notes.push(format!("it is renamed, because {path} would be taken for a role"));
    }

    let mut parents = roles::groups(Role::assigned_to(group));
    parents.extend((!parent.is_empty()).then(|| roles::group_name(parent)));

    sink(Record::Group(Group { name, origin: path.clone(), description, members: Vec::new(), parents, notes }))?;
    list(&group["subGroups"]).iter().try_for_each(|child| groups(&path, child, sink))
}

#[cfg(test)]
mod tests;

//! `quorate esv`: sets variables and secrets for scripts on a running node, over REST, as an administrator.
//!
//! The value of a secret is read from a file, from standard input or from the terminal. It is never a command line
//! argument, which all users of the machine can read.

use crate::{
    admin::{self, Access, Admin, Reply, Session, Unreachable},
    transfer::{realm_named, realm_path, report::printable},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use clap::{Args, Subcommand};
use quorate_base::{exit::Exit, secret::Secret};
use serde_json::{Value, json};
use std::{
    io::{self, IsTerminal},
    path::{Path, PathBuf},
};

/// `quorate esv`
#[derive(Clone, Debug, Subcommand)]
pub enum Esv {
    /// List variables with their values, and secrets without
    List {
        /// Whose values.
        #[command(flatten)]
        place: EsvTarget,
    },
    /// Create a variable, or change it; scripts get the new value at once
    Set {
        /// Name: esv-tenant-fqdn is esv.tenant.fqdn in scripts
        #[arg(value_name = "NAME")]
        name: String,
        /// Its value
        #[arg(value_name = "VALUE", required_unless_present = "file", allow_negative_numbers = true)]
        value: Option<String>,
        /// File with the value instead, - for standard input
        #[arg(long, value_name = "FILE", conflicts_with = "value")]
        file: Option<PathBuf>,
        /// array, bool, int, list, number, object or string [default: as before, or string]
        #[arg(long = "type", value_name = "TYPE")]
        of_type: Option<String>,
        /// Purpose, for other administrators
        #[arg(long, value_name = "TEXT")]
        description: Option<String>,
        /// Whose value.
        #[command(flatten)]
        place: EsvTarget,
    },
    /// Create a secret, or change its value; only scripts can read it
    ///
    /// The value comes from standard input or from a file, never from the command line.
    SetSecret {
        /// Name: esv-mail-key is esv.mail.key in scripts
        #[arg(value_name = "NAME")]
        name: String,
        /// File with the value, - for standard input [default: standard input]
        #[arg(long, value_name = "FILE")]
        file: Option<PathBuf>,
        /// Purpose, for other administrators
        #[arg(long, value_name = "TEXT")]
        description: Option<String>,
        /// Whose value.
        #[command(flatten)]
        place: EsvTarget,
    },
    /// Set whether scripts of all realms can read a secret of the top-level realm.
    Share {
        /// Name of the secret.
        #[arg(value_name = "NAME")]
        name: String,
        /// Whether it is shared.
        #[arg(value_name = "SHARED", action = clap::ArgAction::Set, required = true)]
        shared: bool,
        /// Server and realm.
        #[command(flatten)]
        place: EsvTarget,
    },
    /// Delete a variable, or a secret with all its versions
    Delete {
        /// Its name
        #[arg(value_name = "NAME")]
        name: String,
        /// Whose value.
        #[command(flatten)]
        place: EsvTarget,
    },
}

/// Where values apply, and how to reach a node.
#[derive(Clone, Debug, Args)]
pub struct EsvTarget {
    /// Realm whose scripts get the value; those of the top-level realm are for all realms
    #[arg(long, value_name = "REALM", default_value = "/")]
    pub realm: String,
    /// How to reach a node, and as whom.
    #[command(flatten)]
    pub admin: Admin,
}

/// Reason why a command failed.
#[derive(Debug, thiserror::Error)]
enum Stopped {
    #[error(transparent)]
    Unreachable(#[from] Unreachable),
    #[error("the value cannot be read: {0}")]
    Value(#[from] io::Error),
    #[error("{name}: {why}")]
    Rejected { name: String, why: String },
}

/// Runs the command.
pub fn run(esv: &Esv) -> Exit {
    let done = match esv {
        Esv::List { place } => list(place),
        Esv::Set { name, value, file, of_type, description, place } => {
            let given = match (value, file) {
                (Some(value), _) => Ok(Secret::new(value)),
                (None, file) => given(file.as_deref(), name, &place.admin),
            };
            given
                .map_err(Stopped::from)
                .and_then(|value| set(place, name, &value, of_type.as_deref(), description.as_deref()))
        }
        Esv::SetSecret { name, file, description, place } => given(file.as_deref(), name, &place.admin)
            .map_err(Stopped::from)
            .and_then(|value| set_secret(place, name, &value, description.as_deref())),
        Esv::Share { name, shared, place } => share(place, name, *shared),
        Esv::Delete { name, place } => delete(place, name),
    };
    match done {
        Ok(()) => Exit::Done,
        Err(stopped) => {
            eprintln!("quorate: {stopped}");
            Exit::Failed
        }
    }
}

/// Reads a value from a file, from standard input, or from a terminal without echo.
fn given(file: Option<&Path>, name: &str, admin: &Admin) -> io::Result<Secret> {
    let is_input = file.is_none_or(|file| file == Path::new("-"));
    if is_input && admin.password_file.as_deref() == Some(Path::new("-")) {
        return Err(io::Error::other(
            "standard input is already used for the password: pass the password or the value in a file",
        ));
    }
    match file {
        Some(file) if !is_input => Secret::read(file),
        _ if io::stdin().is_terminal() => Secret::of_file(admin::prompt(&format!("value of {name}"))?.as_bytes()),
        _ => admin::from_input(),
    }
}

/// Session of an administrator, and the path of a realm's variables and secrets.
struct Environment {
    session: Session,
    path: String,
}

impl Environment {
    fn of(place: &EsvTarget, access: Access) -> Result<Self, Unreachable> {
        let path = format!("{}/realm-config/environment", realm_path(&realm_named(&place.realm)));
        Ok(Self { session: Session::start_for(&place.admin, access)?, path })
    }

    fn ask(&mut self, method: &str, below: &str, body: Option<&Value>) -> Result<Reply, Unreachable> {
        self.session.send(method, &format!("{}/{below}", self.path), "protocol=2.1,resource=1.0", body)
    }

    /// Sends a request that must succeed.
    fn demand(&mut self, method: &str, name: &str, below: &str, body: Option<&Value>) -> Result<Reply, Stopped> {
        let reply = self.ask(method, below, body)?;
        if reply.is_ok() { Ok(reply) } else { Err(Stopped::Rejected { name: name.to_owned(), why: reply.message() }) }
    }
}

fn list(place: &EsvTarget) -> Result<(), Stopped> {
    let mut environment = Environment::of(place, Access::Read)?;
    for kind in ["variables", "secrets"] {
        let all = environment.demand("GET", kind, &format!("{kind}?_queryFilter=true"), None)?;
        for one in all.json.get("result").and_then(Value::as_array).into_iter().flatten() {
            let text = |name: &str| one.get(name).and_then(Value::as_str).unwrap_or_default();
            let value = match kind {
                "variables" => {
                    String::from_utf8_lossy(&STANDARD.decode(text("valueBase64")).unwrap_or_default()).into_owned()
                }
                _ => format!("(secret, version {})", text("activeVersion")),
            };
            println!("{:<40} {}", printable(text("_id")), printable(&value));
        }
    }
    Ok(())
}

fn path_of(kind: &str, name: &str) -> String {
    format!("{kind}/{}", quorate_base::text::percent::encode(name))
}

fn set(
    place: &EsvTarget,
    name: &str,
    value: &Secret,
    of_type: Option<&str>,
    description: Option<&str>,
) -> Result<(), Stopped> {
    let mut environment = Environment::of(place, Access::Write)?;
    let path = path_of("variables", name);
    let mut body = json!({"valueBase64": STANDARD.encode(value.expose()), "description": description});
    body["expressionType"] = match of_type {
        Some(of_type) => json!(of_type),
        None if environment.ask("GET", &path, None)?.status == 404 => json!("string"),
        None => Value::Null,
    };
    environment.demand("PUT", name, &path, Some(&body)).map(drop)
}

fn set_secret(place: &EsvTarget, name: &str, value: &Secret, description: Option<&str>) -> Result<(), Stopped> {
    let mut environment = Environment::of(place, Access::Write)?;
    let path = path_of("secrets", name);
    let encoded = STANDARD.encode(value.expose());
    if environment.ask("GET", &path, None)?.status == 404 {
        let body = json!({"valueBase64": encoded, "description": description});
        return environment.demand("PUT", name, &path, Some(&body)).map(drop);
    }
    let body = json!({"valueBase64": encoded});
    environment.demand("POST", name, &format!("{path}/versions?_action=create"), Some(&body))?;
    match description {
        None => Ok(()),
        Some(text) => {
            let body = json!({"description": text});
            environment.demand("POST", name, &format!("{path}?_action=setDescription"), Some(&body)).map(drop)
        }
    }
}

fn share(place: &EsvTarget, name: &str, shared: bool) -> Result<(), Stopped> {
    let path = format!("{}?_action=setShared", path_of("secrets", name));
    Environment::of(place, Access::Write)?.demand("POST", name, &path, Some(&json!({ "shared": shared }))).map(drop)
}

fn delete(place: &EsvTarget, name: &str) -> Result<(), Stopped> {
    let mut environment = Environment::of(place, Access::Write)?;
    for kind in ["variables", "secrets"] {
        let reply = environment.ask("DELETE", &path_of(kind, name), None)?;
        match reply.status {
            404 if !reply.has_no_endpoint() => {}
            _ if reply.is_ok() => return Ok(()),
            _ => return Err(Stopped::Rejected { name: name.to_owned(), why: reply.message() }),
        }
    }
    Err(Stopped::Rejected {
        name: name.to_owned(),
        why: format!("realm {} has no variable or secret with this name", place.realm),
    })
}

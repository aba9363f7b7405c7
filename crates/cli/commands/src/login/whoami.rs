//! `quorate whoami`: as whom commands act, and what that identity may do.

use crate::{
    admin::{
        Access, Admin, Session,
        options::{Credentials, Target},
    },
    output::{self, Output},
    transfer::realm_path,
};
use clap::Args;
use quorate_app::state::privileges::Privilege;
use quorate_base::exit::Exit;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::error::Error;

/// `quorate whoami`
#[derive(Clone, Debug, Args)]
pub struct Whoami {
    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
    /// How to reach a node, and as whom.
    #[command(flatten)]
    pub admin: Admin,
}

/// What the server knows about the caller. Release 0.4 reports only the name.
#[derive(Default, Deserialize, Serialize)]
pub(super) struct Identity {
    name: String,
    /// Realm of the account. That of an access token need not be the one that the options name.
    #[serde(skip_serializing)]
    pub realm: String,
    #[serde(rename = "type")]
    kind: Option<String>,
    subject: Option<String>,
    workload: Option<String>,
    privileges: Option<Vec<String>>,
    teams: Option<Vec<String>>,
    scope: Option<String>,
    expires: Option<String>,
}

impl Identity {
    /// Asks the server.
    pub(super) fn of(session: &mut Session) -> Result<Self, Box<dyn Error>> {
        let realm = session.realm().to_owned();
        let identity = Self::in_realm(session, &realm)?;

        if identity.realm == realm { Ok(identity) } else { Self::in_realm(session, &identity.realm) }
    }

    fn in_realm(session: &mut Session, realm: &str) -> Result<Self, Box<dyn Error>> {
        let path = format!("{}/serverinfo/caller", realm_path(realm));
        let reply = session.send("GET", &path, "protocol=2.1", None)?;

        match reply.status {
            200 => Ok(Self::deserialize(&reply.json)?),
            404 | 501 => Ok(Self { name: super::who(session)?, realm: realm.to_owned(), ..Self::default() }),
            _ => Err(reply.message().into()),
        }
    }

    /// Returns labels and values for [`output::fields`].
    pub(super) fn fields(&self) -> [(&'static str, Value); 8] {
        let has_all = self.privileges.as_ref().is_some_and(|held| held.len() == Privilege::ALL.len());

        [
            ("Name", json!(self.name)),
            ("Type", json!(self.kind)),
            ("Subject", json!(self.subject)),
            ("Workload", json!(self.workload)),
            ("Privileges", if has_all { json!("all") } else { json!(self.privileges) }),
            ("Teams", json!(self.teams)),
            ("Scope", json!(self.scope)),
            ("Login ends", json!(self.expires)),
        ]
    }
}

/// The server to which commands go.
#[derive(Serialize)]
pub(super) struct Destination {
    context: Option<String>,
    url: String,
    /// Realm of the login.
    pub realm: String,
}

impl Destination {
    /// Describes what the options have selected.
    pub(super) fn of(target: &Target, credentials: &Credentials) -> Self {
        let context = match credentials {
            Credentials::Stored(name) => Some(name.clone()),
            Credentials::Password | Credentials::AccessToken(_) | Credentials::Workload(_) => None,
        };

        Self { context, url: target.url.clone(), realm: target.realm.clone() }
    }

    /// Returns labels and values for [`output::fields`].
    pub(super) fn fields(&self) -> [(&'static str, Value); 3] {
        [("Context", json!(self.context)), ("Server", json!(self.url)), ("Realm", json!(self.realm))]
    }
}

/// Authenticates with the credentials that are there. Without any, other commands would ask for a password.
pub(super) fn resume(admin: &Admin, target: &Target, credentials: Credentials) -> Result<Session, Box<dyn Error>> {
    if matches!(credentials, Credentials::Password) && !admin.has_password() {
        return Err(
            format!("you are not logged in to realm {} at {}: run `quorate login`", target.realm, target.url).into()
        );
    }

    Ok(Session::start_with(admin, target, credentials, Access::Read)?)
}

#[derive(Serialize)]
struct Report {
    #[serde(flatten)]
    destination: Destination,
    #[serde(flatten)]
    identity: Identity,
}

impl Whoami {
    /// Runs the command.
    pub fn run(&self) -> Exit {
        output::finish(self.report(), self.json)
    }

    fn report(&self) -> Result<Output, Box<dyn Error>> {
        let (target, credentials) = self.admin.select()?;
        let mut destination = Destination::of(&target, &credentials);

        let mut session = resume(&self.admin, &target, credentials)?;
        let identity = Identity::of(&mut session)?;
        destination.realm.clone_from(&identity.realm);

        let text = output::fields(destination.fields().into_iter().chain(identity.fields()));
        Ok(Output::new(json!(Report { destination, identity }), text))
    }
}

//! What the commands that send single requests to a realm have in common.

use crate::{
    admin::{Access, Admin, Expected, RetryTimer, Session},
    output::{self, Output},
    transfer::{Realm, realm_named, realm_path},
};
use clap::Args;
use quorate_base::exit::Exit;
use serde_json::Value;
use std::error::Error;

/// The option `--realm`.
#[derive(Clone, Debug, Default, Args)]
pub struct RealmOption {
    /// Realm [default: that of the login]
    #[arg(long, value_name = "REALM")]
    pub realm: Option<String>,
}

impl RealmOption {
    /// Returns the path of the realm, if the option is given.
    pub fn given(&self) -> Option<Realm> {
        self.realm.as_deref().map(realm_named)
    }

    /// Returns the path of the realm.
    pub fn or_of_login(&self, session: &Session) -> Realm {
        self.given().unwrap_or_else(|| realm_named(session.realm()))
    }
}

/// Options of such a command.
#[derive(Clone, Debug, Args)]
pub struct InRealm {
    /// The realm.
    #[command(flatten)]
    pub realm: RealmOption,
    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
    /// How to reach a node, and as whom.
    #[command(flatten)]
    pub admin: Admin,
}

/// The REST API of a realm.
pub struct RealmClient {
    session: Session,
    root: String,
}

impl RealmClient {
    /// Sends a request for a path below the realm, to the newest version of the resource, and returns the response's body.
    ///
    /// # Errors
    /// The server's message if it rejects the request.
    pub fn send(&mut self, method: &str, path: &str, body: Option<&Value>) -> Result<Value, Box<dyn Error>> {
        let reply = self.session.send(method, &format!("{}/{path}", self.root), "protocol=2.1", body)?;
        if reply.is_ok() { Ok(reply.json) } else { Err(reply.message().into()) }
    }

    /// Like [`send`](Self::send), for a POST that can be repeated. It waits for a server that is busy or unavailable.
    ///
    /// # Errors
    /// As [`send`](Self::send).
    pub fn post_with_retries(&mut self, path: &str, body: &Value) -> Result<Value, Box<dyn Error>> {
        let mut timer = RetryTimer::default();

        loop {
            match self.session.send("POST", &format!("{}/{path}", self.root), "protocol=2.1", Some(body)) {
                Ok(reply) if reply.is_ok() => return Ok(reply.json),
                Ok(reply) => return Err(reply.message().into()),
                Err(error) => timer.wait_after(error)?,
            }
        }
    }

    /// Reads an object; `None` if it does not exist.
    ///
    /// # Errors
    /// As [`send`](Self::send).
    pub fn find(&mut self, path: &str) -> Result<Option<Value>, Box<dyn Error>> {
        let reply = self.session.send("GET", &format!("{}/{path}", self.root), "protocol=2.1", None)?;

        match reply.status {
            200 => Ok(Some(reply.json)),
            404 => Ok(None),
            _ => Err(reply.message().into()),
        }
    }

    /// Writes an edited response back. Returns false if the object has changed since it was read.
    ///
    /// # Errors
    /// As [`send`](Self::send).
    pub fn replace_unless_changed(&mut self, path: &str, edited: &Value) -> Result<bool, Box<dyn Error>> {
        let revision = edited["_rev"].as_str().ok_or("the server has sent no revision")?;
        let expected = Expected::Revision(revision.to_owned());

        let reply =
            self.session.send_if("PUT", &format!("{}/{path}", self.root), "protocol=2.1", Some(edited), &expected)?;
        if reply.is_ok() || reply.status == 412 { Ok(reply.is_ok()) } else { Err(reply.message().into()) }
    }

    /// Sends a query, and returns its results. If the server has limited them to what the caller owns, prints `note` on
    /// standard error.
    ///
    /// # Errors
    /// As [`send`](Self::send).
    pub fn list(&mut self, query: &str, note: &str) -> Result<Value, Box<dyn Error>> {
        let listing = self.send("GET", query, None)?;
        if listing["filteredByOwnership"] == true {
            eprintln!("{note}");
        }
        Ok(listing["result"].clone())
    }
}

impl InRealm {
    /// Connects, runs `command`, which needs `access`, and prints its result.
    pub fn run(
        &self,
        access: Access,
        command: impl FnOnce(&mut RealmClient) -> Result<Output, Box<dyn Error>>,
    ) -> Exit {
        let result = Session::start_for(&self.admin, access).map_err(Box::from).and_then(|session| {
            let root = realm_path(&self.realm.or_of_login(&session));
            command(&mut RealmClient { session, root })
        });
        output::finish(result, self.json)
    }
}

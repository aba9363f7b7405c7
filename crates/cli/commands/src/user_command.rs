//! `quorate user`: everyday changes of one account.

use crate::{
    admin::Access,
    in_realm::{InRealm, RealmClient},
    output::Output,
};
use clap::{Args, Subcommand};
use quorate_app::state::user_profile::{STATUS, Status};
use quorate_base::{exit::Exit, text::percent};
use serde_json::json;
use std::error::Error;

/// `quorate user`
#[derive(Clone, Debug, Subcommand)]
pub enum UserCommand {
    /// Deactivate a user, which ends all of their sessions and tokens
    Lock(Account),
    /// Activate a user, and end a lockout after failed logins
    Unlock(Account),
}

/// The account of a command.
#[derive(Clone, Debug, Args)]
pub struct Account {
    /// Name of the user
    #[arg(value_name = "USER")]
    pub name: String,
    /// Realm, output and connection.
    #[command(flatten)]
    pub options: InRealm,
}

impl UserCommand {
    /// Runs the command.
    pub fn run(&self) -> Exit {
        match self {
            Self::Lock(account) => account.options.run(Access::Write, |realm| account.set(realm, Status::Inactive)),
            Self::Unlock(account) => account.options.run(Access::Write, |realm| account.set(realm, Status::Active)),
        }
    }
}

impl Account {
    fn set(&self, realm: &mut RealmClient, status: Status) -> Result<Output, Box<dyn Error>> {
        let (name, is_locked) = (&self.name, status == Status::Inactive);
        let path = format!("users/{}", percent::encode(name));
        // A PUT would create a user whose name is misspelled.
        realm.send("GET", &path, None).map_err(|error| format!("user {name}: {error}"))?;
        let user = realm.send("PUT", &path, Some(&json!({STATUS.name: status.to_json()})))?;

        if !is_locked {
            realm.send("POST", &format!("{path}?_action=unlock"), Some(&json!({})))?;

            let sources: Vec<&str> =
                user["blockedBy"].as_array().into_iter().flatten().filter_map(|it| it.as_str()).collect();
            if !sources.is_empty() {
                let sources = sources.join(" and ");
                return Err(
                    format!("{name} is unlocked here, but {sources} still blocks it: activate the user there").into()
                );
            }
        }

        let text = if is_locked { "is locked, and all sessions and tokens have ended" } else { "can sign in" };
        Ok(Output::new(json!({"user": name, "locked": is_locked}), format!("{name} {text}.")))
    }
}

//! `quorate user`: everyday changes of accounts.

mod finish_migration;
mod imported_memberships;
mod set_manager;

use crate::{
    admin::Access,
    in_realm::{InRealm, RealmClient},
    output::Output,
};
use clap::{Args, Subcommand};
use quorate_app::state::user_profile::{PASSWORD, STATUS, Status};
use quorate_base::{exit::Exit, text::percent};
use serde_json::{Value, json};
use std::error::Error;

/// `quorate user`
#[derive(Clone, Debug, Subcommand)]
pub enum UserCommand {
    /// Deactivate a user, which ends all of their sessions and tokens
    Lock(Account),
    /// Activate a user, and end a lockout after failed logins
    Unlock(Account),
    /// Remove a user's password, which ends all of their sessions and tokens
    RemovePassword(Account),
    /// Choose who manages the accounts of some users
    SetManager(set_manager::SetManager),
    /// List all that only an import vouches for, and keep or end it
    ///
    /// Without --keep or --end, it shows the plan, and changes nothing. It can be repeated after an interruption.
    FinishMigration(finish_migration::FinishMigration),
    /// List the memberships that only an import has given, and convert, keep or end them
    ///
    /// No other system can end an imported membership that is recorded as an administrator's.
    ImportedMemberships(imported_memberships::ImportedMemberships),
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
            Self::RemovePassword(account) => account.options.run(Access::Write, |realm| account.remove_password(realm)),
            Self::SetManager(command) => command.options.run(Access::Write, |realm| command.send(realm)),
            Self::FinishMigration(command) => command.options.run(Access::Write, |realm| command.send(realm)),
            Self::ImportedMemberships(command) => command.options.run(Access::Write, |realm| command.send(realm)),
        }
    }
}

fn path_of(name: &str) -> String {
    format!("users/{}", percent::encode(name))
}

/// Changes an existing user, and returns it.
fn update(realm: &mut RealmClient, name: &str, change: &Value) -> Result<Value, Box<dyn Error>> {
    // A PUT would create a user whose name is misspelled.
    realm.send("GET", &path_of(name), None).map_err(|error| format!("user {name}: {error}"))?;

    realm.send("PUT", &path_of(name), Some(change))
}

impl Account {
    fn remove_password(&self, realm: &mut RealmClient) -> Result<Output, Box<dyn Error>> {
        let name = &self.name;
        update(realm, name, &json!({PASSWORD.name: null}))?;

        Ok(Output::new(json!({"user": name}), format!("{name} has no password.")))
    }

    fn set(&self, realm: &mut RealmClient, status: Status) -> Result<Output, Box<dyn Error>> {
        let (name, is_locked) = (&self.name, status == Status::Inactive);
        let path = path_of(name);
        let user = update(realm, name, &json!({STATUS.name: status.to_json()}))?;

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

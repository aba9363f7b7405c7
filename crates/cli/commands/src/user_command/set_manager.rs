//! `quorate user set-manager`.

use super::update;
use crate::{
    in_realm::{InRealm, RealmClient},
    output::Output,
};
use clap::Args;
use quorate_app::state::managers::{MANAGED_BY, Manager};
use quorate_base::text::percent;
use serde_json::json;
use std::error::Error;

/// Number of names that are requested at once.
const PAGE: usize = 1000;

/// `quorate user set-manager`
#[derive(Clone, Debug, Args)]
pub struct SetManager {
    /// administrator, user, directory, scim:CLIENT or provider:NAME
    #[arg(value_name = "MANAGER", value_parser = manager)]
    pub manager: Manager,
    /// Names of the users
    #[arg(value_name = "USER", required_unless_present = "filter", conflicts_with = "filter")]
    pub names: Vec<String>,
    /// Change all users that match this query filter, such as 'managedBy eq "user"'
    #[arg(long, value_name = "FILTER")]
    pub filter: Option<String>,
    /// Realm, output and connection.
    #[command(flatten)]
    pub options: InRealm,
}

fn manager(text: &str) -> Result<Manager, &'static str> {
    Manager::parse(text).ok_or("write administrator, user, directory, scim:CLIENT or provider:NAME")
}

/// Returns the names of all users that match a filter.
fn matching(realm: &mut RealmClient, filter: &str) -> Result<Vec<String>, Box<dyn Error>> {
    let query = format!("users?_queryFilter={}&_fields=_id&_pageSize={PAGE}", percent::encode(filter));
    let mut names = Vec::new();

    loop {
        let page = realm.send("GET", &format!("{query}&_pagedResultsOffset={}", names.len()), None)?;
        let found = page["result"].as_array().map_or(&[][..], Vec::as_slice);
        names.extend(found.iter().map(|user| user["_id"].as_str().unwrap_or_default().to_owned()));

        if found.len() < PAGE {
            return Ok(names);
        }
    }
}

impl SetManager {
    pub(super) fn send(&self, realm: &mut RealmClient) -> Result<Output, Box<dyn Error>> {
        let names = match &self.filter {
            Some(filter) => matching(realm, filter)?,
            None => self.names.clone(),
        };

        let manager = self.manager.to_string();
        let mut failures = 0;
        for name in &names {
            if let Err(error) = update(realm, name, &json!({MANAGED_BY: manager})) {
                eprintln!("quorate: {name}: {error}");
                failures += 1;
            }
        }
        if failures > 0 {
            return Err(format!("{failures} of {} users were not changed", names.len()).into());
        }

        let text = format!("Users with the manager {manager}: {}.", names.len());
        Ok(Output::new(json!({MANAGED_BY: manager, "users": names}), text))
    }
}

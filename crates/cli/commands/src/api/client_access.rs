//! `quorate api access`: what the APIs of all teams grant and deny to the caller's clients.

use super::inspect::section;
use crate::{
    in_realm::{InRealm, RealmClient},
    output::{Output, cell},
};
use clap::Args;
use quorate_base::text::percent;
use serde_json::Value;
use std::error::Error;

const RULES: [(&str, &str); 9] = [
    ("API", "api"),
    ("TEAMS", "teams"),
    ("USER", "user"),
    ("GROUP", "group"),
    ("SCOPES", "scopes"),
    ("MFA", "mfa"),
    ("MAX AGE", "maxAge"),
    ("EXPIRES", "expires"),
    ("EXPIRED", "expired"),
];

const DENIED_SCOPES: [(&str, &str); 6] = [
    ("API", "api"),
    ("TEAMS", "teams"),
    ("SCOPE", "scope"),
    ("FOR USER", "forUser"),
    ("COUNT", "count"),
    ("LAST", "lastDenied"),
];

const DENIED_REQUESTS: [(&str, &str); 9] = [
    ("API", "api"),
    ("METHOD", "method"),
    ("PATH", "path"),
    ("OUTCOME", "outcome"),
    ("MISSING", "missingScopes"),
    ("FOR USER", "forUser"),
    ("PASSED", "passed"),
    ("COUNT", "count"),
    ("LAST", "lastDenied"),
];

/// `quorate api access`
#[derive(Clone, Debug, Args)]
pub struct ClientAccess {
    /// The client [default: all that you own or may read]
    #[arg(long, value_name = "ID", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    pub client: Option<String>,
    /// Realm, output and connection.
    #[command(flatten)]
    pub options: InRealm,
}

pub(super) fn show(realm: &mut RealmClient, options: &ClientAccess) -> Result<Output, Box<dyn Error>> {
    if let Some(id) = &options.client {
        let client = realm.send("GET", &format!("client-access/{}", percent::encode(id)), None)?;
        let text = describe(&client);
        return Ok(Output::new(client, text));
    }

    let clients = realm.list("client-access?_queryFilter=true", "Only the clients that you own are listed.")?;
    let texts: Vec<String> = elements(&clients).map(describe).collect();
    Ok(Output::new(clients, texts.join("\n")))
}

fn describe(client: &Value) -> String {
    let mut text = format!("Client {}\n", cell(&client["_id"]));

    let rules = section("Access rules", &rows(client, "rules"), &RULES);
    text += if rules.is_empty() { "No access rule names this client.\n" } else { &rules };
    text += &section("Denied scopes", &rows(client, "denials"), &DENIED_SCOPES);
    text += &section("Denied requests", &rows(client, "deniedChecks"), &DENIED_REQUESTS);

    for api in elements(&client["apis"]).filter(|api| api["hasDroppedDenials"] == true) {
        text += &format!("The lists of {} were full, so denials may be missing.\n", cell(&api["name"]));
    }
    for node in elements(&client["unreachableNodes"]) {
        text += &format!("Node {} did not respond, so its latest denials are missing.\n", cell(node));
    }
    text
}

/// Returns the entries of one list of all APIs, each with the name and the teams of its API.
fn rows(client: &Value, list: &str) -> Value {
    let mut rows = Vec::new();
    for api in elements(&client["apis"]) {
        for mut row in elements(&api[list]).filter_map(Value::as_object).cloned() {
            row.insert("api".to_owned(), api["name"].clone());
            row.insert("teams".to_owned(), api["teams"].clone());
            rows.push(Value::Object(row));
        }
    }
    rows.into()
}

fn elements(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

//! `quorate mapping`: tries and binds the `groupMappings` of an identity provider or a directory.

use crate::{
    admin::Access,
    in_realm::{InRealm, RealmClient},
    output::{Output, cell, table},
};
use clap::{ArgGroup, Args, Subcommand};
use quorate_app::state::sources::Source;
use quorate_base::exit::Exit;
use serde_json::{Map, Value, json};
use std::{
    error::Error,
    fs,
    path::{Path, PathBuf},
};

/// `quorate mapping`
#[derive(Clone, Debug, Subcommand)]
pub enum MappingCommand {
    /// Show a user's values at a provider or in a directory, and the groups that they give
    ///
    /// For a provider, the values are those of the user's last login, or the claims in a file. A directory is asked now.
    /// Nothing is changed.
    Try(TryMapping),
    /// Tie a directory's mapping to the group that has its DN now
    ///
    /// A mapping follows the group that first had its DN. Use this after you have deleted that group and created it again.
    Bind(BindMapping),
}

/// `quorate mapping bind`
#[derive(Clone, Debug, Args)]
pub struct BindMapping {
    /// The DN in the mapping
    #[arg(value_name = "DN")]
    pub dn: String,
    /// The directory's module or node: ldap/NAME or LdapDecisionNode/ID
    #[arg(long, value_name = "TYPE/ID")]
    pub directory: String,
    /// Realm, output and connection.
    #[command(flatten)]
    pub options: InRealm,
}

/// `quorate mapping try`
#[derive(Clone, Debug, Args)]
#[command(group(ArgGroup::new("mapping_source").required(true).args(["provider", "directory"])))]
#[command(group(ArgGroup::new("mapping_input").required(true).args(["name", "claims"])))]
pub struct TryMapping {
    /// Name of the user
    #[arg(value_name = "USER")]
    pub name: Option<String>,
    /// Name of the identity provider
    #[arg(long, value_name = "NAME")]
    pub provider: Option<String>,
    /// The directory's module or node: ldap/NAME or LdapDecisionNode/ID
    #[arg(long, value_name = "TYPE/ID")]
    pub directory: Option<String>,
    /// JSON file with the claims of an ID token or a profile, in place of a user
    #[arg(long, value_name = "FILE", conflicts_with = "directory")]
    pub claims: Option<PathBuf>,
    /// Realm, output and connection.
    #[command(flatten)]
    pub options: InRealm,
}

impl MappingCommand {
    /// Runs the command.
    pub fn run(&self) -> Exit {
        match self {
            Self::Try(command) => command.options.run(Access::Write, |realm| command.send(realm)),
            Self::Bind(command) => command.options.run(Access::Write, |realm| command.send(realm)),
        }
    }
}

impl BindMapping {
    fn send(&self, realm: &mut RealmClient) -> Result<Output, Box<dyn Error>> {
        let request = json!({"source": Source::Directory(self.directory.as_str().into()), "dn": self.dn});
        let bound = realm.send("POST", "users?_action=bindMapping", Some(&request))?;

        let text = format!("The mapping of {} means the group with {}.", self.dn, cell(&bound["identifier"]));
        Ok(Output::new(bound, text))
    }
}

impl TryMapping {
    fn send(&self, realm: &mut RealmClient) -> Result<Output, Box<dyn Error>> {
        let provider = self.provider.as_deref().map(|name| Source::Provider(name.into()));
        let directory = self.directory.as_deref().map(|id| Source::Directory(id.into()));
        let claims = self.claims.as_deref().map(read_claims).transpose()?;

        let request = json!({"source": provider.or(directory), "user": self.name, "claims": claims});
        let report = realm.send("POST", "users?_action=tryMapping", Some(&request))?;

        let text = describe(&report);
        Ok(Output::new(report, text))
    }
}

fn read_claims(file: &Path) -> Result<Map<String, Value>, String> {
    let text = fs::read_to_string(file).map_err(|error| format!("{}: {error}", file.display()))?;

    serde_json::from_str(&text).map_err(|_| format!("{}: write the claims as one JSON object", file.display()))
}

fn describe(report: &Value) -> String {
    let mut sections = vec![table(&report["values"], &[("VALUE", "value"), ("GROUPS", "groups")])];

    if let Some(omitted) = report["omittedValues"].as_u64().filter(|omitted| *omitted > 0) {
        sections.push(format!("{omitted} further values had no mapping, and were not kept.\n"));
    }
    sections.push(format!("Groups: {}\n", cell(&report["groups"])));

    let broken = &report["mappingsWithoutGroup"];
    if broken.as_array().is_some_and(|broken| !broken.is_empty()) {
        let rows = table(broken, &[("VALUE", "value"), ("GROUP", "group")]);
        sections.push(format!("These mappings name a group that does not exist:\n{rows}"));
    }
    if let Some(tie) = report["tie"].as_str() {
        sections.push(format!("Tie: {tie}\n"));
    }
    if report["incomplete"].is_string() {
        sections.push(format!("Incomplete: {}.\n", cell(&report["incomplete"])));
    }
    sections.join("\n")
}

//! `quorate client`: single changes of an OAuth 2.0 client. The report of an import from Keycloak proposes them.

use crate::{
    admin::{self, Access},
    in_realm::{InRealm, RealmClient},
    output::Output,
    transfer::compare,
};
use clap::{ArgGroup, Args, Subcommand};
use quorate_base::{exit::Exit, text::percent};
use serde_json::{Value, json};
use std::{error::Error, path::PathBuf};

const CORE: &str = "coreOAuth2ClientConfig";
const ADVANCED: &str = "advancedOAuth2ClientConfig";
const OPENID: &str = "coreOpenIDClientConfig";

/// Number of attempts while others change the client, too.
const ATTEMPTS: usize = 5;

/// `quorate client`
#[derive(Clone, Debug, Subcommand)]
pub enum ClientCommand {
    /// Change some settings of a client, and keep the others
    Update(Update),
}

/// `quorate client update`
#[derive(Clone, Debug, Args)]
#[command(group(ArgGroup::new("change").required(true).multiple(true)))]
pub struct Update {
    /// ID of the client
    #[arg(value_name = "CLIENT")]
    pub id: String,
    /// Add a redirect URI; may be repeated
    #[arg(long, value_name = "URI", group = "change", value_parser = exact)]
    pub add_redirect_uri: Vec<String>,
    /// Add a URI to which users may return after a logout; may be repeated
    #[arg(long, value_name = "URI", group = "change", value_parser = exact)]
    pub add_logout_uri: Vec<String>,
    /// Allow each page below this URL, which ends with a slash, as a redirect URI with PKCE; may be repeated
    #[arg(long, value_name = "URL", group = "change", value_parser = exact)]
    pub add_redirect_prefix: Vec<String>,
    /// Allow each page below this URL after a logout; may be repeated
    #[arg(long, value_name = "URL", group = "change", value_parser = exact)]
    pub add_logout_prefix: Vec<String>,
    /// Add an origin whose pages may call the OAuth 2.0 endpoints; may be repeated
    #[arg(long, value_name = "ORIGIN", group = "change", value_parser = exact)]
    pub add_origin: Vec<String>,
    /// Remove a redirect URI, logout URI, prefix or origin; may be repeated
    #[arg(long, value_name = "URI", group = "change")]
    pub remove_uri: Vec<String>,
    /// Accept any port in its loopback redirect URIs
    #[arg(long, group = "change")]
    pub any_loopback_port: bool,
    /// Add a scope that it may request; may be repeated
    #[arg(long, value_name = "SCOPE", group = "change")]
    pub add_scope: Vec<String>,
    /// With the token profile keycloak: add a role to the tokens of every user; may be repeated
    #[arg(long, value_name = "ROLE", group = "change")]
    pub add_fixed_role: Vec<String>,
    /// Whether it must use PKCE
    #[arg(long, value_name = "RULE", group = "change", value_parser = ["required", "optional"])]
    pub pkce: Option<String>,
    /// Its status; Inactive ends its tokens and its former secret permanently
    #[arg(long, value_name = "STATUS", group = "change", value_parser = ["Active", "Inactive"])]
    pub status: Option<String>,
    /// File with its new secret, - for standard input; its tokens end, unless it has a formerSecretLifetime
    #[arg(long, value_name = "FILE", group = "change")]
    pub secret_file: Option<PathBuf>,
    /// Realm, output and connection.
    #[command(flatten)]
    pub options: InRealm,
}

/// Rejects a URI with a wildcard, or with a word that the report of an import leaves to the user.
fn exact(uri: &str) -> Result<String, String> {
    if uri.contains('*') {
        return Err("wildcards are not supported: add each URI that the application sends, or a prefix".to_owned());
    }
    match uri.split(['/', ':']).find(|part| ["HOST", "PORT", "PATH"].contains(part)) {
        Some(word) => Err(format!("replace {word} by what the application sends")),
        None => Ok(uri.to_owned()),
    }
}

impl ClientCommand {
    /// Runs the command.
    pub fn run(&self) -> Exit {
        let Self::Update(update) = self;
        update.options.run(Access::Write, |realm| update.send(realm))
    }
}

impl Update {
    fn send(&self, realm: &mut RealmClient) -> Result<Output, Box<dyn Error>> {
        let id = &self.id;
        let path = format!("realm-config/agents/OAuth2Client/{}", percent::encode(id));

        let secret = self.secret_file.as_deref().map(admin::new_secret).transpose()?;

        for _ in 0..ATTEMPTS {
            let mut client = realm.send("GET", &path, None).map_err(|error| format!("client {id}: {error}"))?;
            self.edit(&mut client)?;
            if let Some(secret) = &secret {
                client[CORE]["userpassword"] = secret.expose().into();
            }

            if realm.replace_unless_changed(&path, &client)? {
                return Ok(Output::new(json!({"client": id}), format!("{id} is updated.")));
            }
        }
        Err(format!("client {id} keeps changing: repeat the command").into())
    }

    fn edit(&self, client: &mut Value) -> Result<(), String> {
        let uri_lists = [
            (CORE, "redirectionUris", &self.add_redirect_uri),
            (OPENID, "postLogoutRedirectUri", &self.add_logout_uri),
            (ADVANCED, "redirectUriPrefixes", &self.add_redirect_prefix),
            (ADVANCED, "postLogoutUriPrefixes", &self.add_logout_prefix),
            (ADVANCED, "javascriptOrigins", &self.add_origin),
        ];
        for uri in &self.remove_uri {
            if !uri_lists.iter().any(|(section, name, _)| values(&client[section][name]).contains(uri)) {
                return Err(format!("client {} does not have {uri}: check the spelling", self.id));
            }
        }

        for (section, name, added) in uri_lists {
            edit_list(client, (section, name), added, &self.remove_uri);
        }
        edit_list(client, (CORE, "scopes"), &self.add_scope, &[]);
        edit_list(client, (OPENID, "fixedRoles"), &self.add_fixed_role, &[]);

        if self.any_loopback_port {
            client[CORE]["loopbackInterfaceRedirection"] = true.into();
        }
        if let Some(status) = &self.status {
            client[CORE]["status"] = status.as_str().into();
        }
        if let Some(rule) = &self.pkce {
            client[ADVANCED]["pkce"] = rule.as_str().into();
        }
        Ok(())
    }
}

fn values(attribute: &Value) -> Vec<String> {
    let list = compare::value(attribute).and_then(Value::as_array).into_iter().flatten();
    list.filter_map(Value::as_str).map(str::to_owned).collect()
}

/// Changes a list. One that stays the same is not written, so that it stays inherited from the client's group.
fn edit_list(client: &mut Value, (section, name): (&str, &str), added: &[String], removed: &[String]) {
    let former = values(&client[section][name]);

    let mut list = former.clone();
    list.retain(|value| !removed.contains(value));
    for value in added {
        if !list.contains(value) {
            list.push(value.clone());
        }
    }

    if list != former {
        client[section][name] = json!(list);
    }
}

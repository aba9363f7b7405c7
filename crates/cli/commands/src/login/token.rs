//! `quorate token`: a token for other programs, such as `curl`.

use super::who;
use crate::{
    admin::{
        Access, Admin, Session,
        contexts::Contexts,
        first_line,
        options::{Credentials, variable},
        workload::WorkloadSource,
    },
    output::{self, Output},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use clap::Args;
use quorate_base::{exit::Exit, secret::Secret, text::percent};
use serde_json::json;
use std::{error::Error, path::PathBuf};

/// `quorate token`
#[derive(Clone, Debug, Args)]
pub struct Token {
    /// API for which a client requests its own token [default: the token of your login, for the administrative API]
    #[arg(value_name = "API")]
    pub api: Option<String>,
    /// Scope of that API; may be repeated [default: all that the client may have]
    #[arg(long, value_name = "SCOPE", requires = "api")]
    pub scope: Vec<String>,
    /// ID of the client; optional for a workload
    #[arg(long, value_name = "ID", requires = "api")]
    pub client: Option<String>,
    /// File with the client's secret [default: QUORATE_CLIENT_SECRET, or the token of the workload]
    #[arg(long, value_name = "FILE", requires = "client")]
    pub secret_file: Option<PathBuf>,
    /// As a workload, request a token that can only read
    #[arg(long, conflicts_with = "api")]
    pub read_only: bool,
    /// Print the whole HTTP header
    #[arg(long, conflicts_with = "json")]
    pub header: bool,
    /// Print the token and the name of its header as JSON
    #[arg(long)]
    pub json: bool,
    /// How to reach a node, and as whom.
    #[command(flatten)]
    pub admin: Admin,
}

impl Token {
    /// Runs the command.
    pub fn run(&self) -> Exit {
        let output = |(token, name, value): (String, String, String)| {
            let json = json!({"token": token, "header": name, "value": value});
            Output::new(json, if self.header { format!("{name}: {value}") } else { token })
        };
        output::finish(
            self.api.as_deref().map_or_else(|| self.of_login(), |api| self.for_api(api)).map(output),
            self.json,
        )
    }

    /// Returns the token, and name and value of its header.
    fn of_login(&self) -> Result<(String, String, String), Box<dyn Error>> {
        let (target, credentials) = self.admin.select()?;
        if self.read_only && !matches!(credentials, Credentials::Workload(_)) {
            return Err("--read-only needs a workload's token: as a user, run `quorate login --read-only`, and then \
                        `quorate token`"
                .into());
        }

        let access = if self.read_only { Access::ReadOnlyToken } else { Access::Write };
        let mut session = Session::start_with(&self.admin, &target, credentials, access)?;
        who(&mut session)?;
        let (name, value) = session.header();
        Ok((session.keep_token().expose().to_owned(), name, value.expose().to_owned()))
    }

    fn for_api(&self, api: &str) -> Result<(String, String, String), Box<dyn Error>> {
        let contexts = Contexts::read()?;
        let login = self.admin.context().or(contexts.current.as_deref()).and_then(|name| contexts.logins.get(name));
        let mut session = Session::connect(&self.admin.target(login.map(|login| &login.target)))?;
        let scope = self.scope.join(" ");
        let mut form = vec![("audience", api)];
        form.extend((!scope.is_empty()).then_some(("scope", scope.as_str())));
        let secret = match &self.secret_file {
            Some(file) => Some(
                Secret::read(file)
                    .and_then(|text| first_line(&text))
                    .map_err(|error| format!("{}: {error}", file.display()))?,
            ),
            None => variable("QUORATE_CLIENT_SECRET").map(|secret| Secret::new(&secret)),
        };
        let reply = match (self.client.as_deref().zip(secret), WorkloadSource::of(&self.admin)) {
            (Some((client, secret)), _) => {
                let basic =
                    STANDARD.encode(format!("{}:{}", percent::encode(client), percent::encode(secret.expose())));
                form.push(("grant_type", "client_credentials"));
                session.post_form("access_token", &[("Authorization", &format!("Basic {basic}"))], &form)?
            }
            (None, Some(source)) => {
                form.extend(self.client.as_deref().map(|client| ("client_id", client)));
                session.request_as_workload(&source, &form)?
            }
            (None, None) => {
                return Err("give --client with QUORATE_CLIENT_SECRET or --secret-file, or a workload token".into());
            }
        };
        let token = reply.json["access_token"].as_str().ok_or_else(|| reply.message())?;
        Ok((token.to_owned(), "Authorization".to_owned(), format!("Bearer {token}")))
    }
}

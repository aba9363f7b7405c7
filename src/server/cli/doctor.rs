//! `quorate doctor`: prints the security review of a running cluster.

use clap::Args;
use quorate_base::exit::Exit;
use quorate_commands::admin::{Admin, Session};
use serde_json::Value;

/// Arguments of `quorate doctor`.
#[derive(Clone, Debug, Args)]
pub struct Doctor {
    /// Print the findings as JSON.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    admin: Admin,
}

impl Doctor {
    /// Runs the command.
    pub fn run(&self) -> Exit {
        let (findings, url) = match self.findings() {
            Ok(found) => found,
            Err(error) => {
                eprintln!("quorate: {error}");
                return Exit::Failed;
            }
        };
        if self.json {
            println!("{:#}", Value::from(findings.as_slice()));
        } else {
            for finding in &findings {
                let place =
                    finding["realm"].as_str().map_or_else(|| "node".to_owned(), |realm| format!("realm {realm}"));
                let [setting, risk, fix] =
                    ["setting", "risk", "fix"].map(|name| finding[name].as_str().unwrap_or_default());
                println!("{place}: {setting}\n  {risk}\n  Fix: {fix}\n");
            }
            println!("Findings: {}. Node settings are those of the node at {url}.", findings.len());
        }
        if findings.is_empty() { Exit::Done } else { Exit::Differs }
    }

    /// Returns the findings, and the URL of the server.
    fn findings(&self) -> Result<(Vec<Value>, String), Box<dyn std::error::Error>> {
        let mut session = Session::start(&self.admin)?;
        let reply = session.send("GET", "/global-config/security-review", "resource=1.0", None)?;
        Ok((reply.json["findings"].as_array().cloned().ok_or_else(|| reply.message())?, session.url()))
    }
}

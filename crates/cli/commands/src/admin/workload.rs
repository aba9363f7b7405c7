//! The token that a platform has issued to this process, which authenticates it as a client.

use super::{
    options::{Admin, variable},
    remote::{Remote, TlsOptions},
};
use quorate_base::secret::Secret;
use serde_json::Value;
use std::{io, path::PathBuf};
use url::{Position, Url};

/// Where the token comes from.
#[derive(Clone)]
pub enum WorkloadSource {
    /// A file, which the platform may replace at any time.
    File(PathBuf),
    /// A variable, as in GitLab CI.
    Variable(Secret),
    /// The endpoint of a job in GitHub Actions.
    GitHub {
        /// Its URL.
        url: String,
        /// The job's credential for it.
        token: Secret,
    },
}

impl WorkloadSource {
    /// Returns the source that the options or the environment name.
    pub fn of(admin: &Admin) -> Option<Self> {
        let github = || {
            let (url, token) = (variable("ACTIONS_ID_TOKEN_REQUEST_URL")?, variable("ACTIONS_ID_TOKEN_REQUEST_TOKEN")?);
            Some(Self::GitHub { url, token: Secret::new(&token) })
        };
        let in_variable = || variable("QUORATE_WORKLOAD_TOKEN").map(|token| Self::Variable(Secret::new(&token)));
        admin.workload_token_file.clone().map(Self::File).or_else(in_variable).or_else(github)
    }

    /// Returns the current token. GitHub addresses it to `audience`.
    ///
    /// # Errors
    /// If it cannot be read or fetched.
    pub fn token(&self, audience: &str) -> io::Result<Secret> {
        let token = match self {
            Self::File(path) => {
                Secret::read(path).map_err(|error| io::Error::other(format!("{}: {error}", path.display())))?
            }
            Self::Variable(token) => token.clone(),
            Self::GitHub { url, token } => from_github(url, token, audience)
                .map_err(|error| io::Error::other(format!("GitHub Actions gave no token: {error}")))?,
        };
        Ok(Secret::new(token.expose().trim()))
    }
}

fn from_github(url: &str, token: &Secret, audience: &str) -> io::Result<Secret> {
    let mut url = Url::parse(url).map_err(io::Error::other)?;
    url.query_pairs_mut().append_pair("audience", audience);
    let authorization = format!("Bearer {}", token.expose());
    let remote = Remote::new(url.as_str(), &TlsOptions::default())?;
    let response = remote.send("GET", &url[Position::BeforePath..], &[("Authorization", &authorization)], &[])?;
    let body: Value = serde_json::from_slice(&response.body).unwrap_or_default();
    body["value"].as_str().map(Secret::new).ok_or_else(|| io::Error::other(format!("status {}", response.status)))
}

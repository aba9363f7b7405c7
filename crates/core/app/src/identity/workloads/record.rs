//! The workload behind an administrative access token. The token counts only as long as its binding exists.

use super::{WorkloadIssuer, binding::Binding};
use crate::app::AppState;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_crypto::{jose::UnverifiedJwt, secrets::sha256};
use quorate_raft::{Kind, RealmPath};
use serde::{Deserialize, Serialize};
use serde_json::json;

/// Maximum length of a recorded subject, in characters.
const MAX_SUBJECT_CHARS: usize = 300;

/// A workload that has authenticated as a client.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Workload {
    /// Name of the workload issuer.
    pub issuer: String,
    /// `sub` of the platform's token.
    pub subject: String,
    /// Digest of the binding that the token matched.
    binding: String,
}

fn digest(issuer: &WorkloadIssuer, binding: &Binding) -> String {
    let described = json!([issuer.issuer, &*binding.client, binding.claims_json()]);
    URL_SAFE_NO_PAD.encode(sha256(described.to_string().as_bytes()))
}

impl Workload {
    /// Describes the sender of a verified token that is bound to `client`.
    pub(super) fn of(issuer: &WorkloadIssuer, client: &str, token: &UnverifiedJwt<'_>) -> Option<Self> {
        let claims = token.unverified_claims();
        let binding = issuer.bindings.iter().find(|binding| *binding.client == *client && binding.matches(claims))?;

        Some(Self::new(issuer, token, digest(issuer, binding)))
    }

    /// Describes the sender of a verified token that a team has bound. It never [is bound](Self::is_bound) for an
    /// administrative token.
    pub(super) fn of_team(issuer: &WorkloadIssuer, token: &UnverifiedJwt<'_>) -> Self {
        Self::new(issuer, token, String::new())
    }

    fn new(issuer: &WorkloadIssuer, token: &UnverifiedJwt<'_>, binding: String) -> Self {
        let subject = token.unverified_claims().get("sub").and_then(|sub| sub.as_str()).unwrap_or_default();

        Self { issuer: issuer.key.id.to_string(), subject: subject.chars().take(MAX_SUBJECT_CHARS).collect(), binding }
    }

    /// Whether its binding to `client` still exists.
    pub fn is_bound(&self, app: &AppState, realm: &RealmPath, client: &str) -> bool {
        let rows = app.rows(realm, Kind::WorkloadIssuer);
        let row = rows.iter().find(|row| *row.id == *self.issuer);
        row.and_then(|row| WorkloadIssuer::of(app, realm, row)).is_some_and(|issuer| {
            let mut own = issuer.bindings.iter().filter(|binding| *binding.client == *client);
            own.any(|binding| digest(&issuer, binding) == self.binding)
        })
    }
}

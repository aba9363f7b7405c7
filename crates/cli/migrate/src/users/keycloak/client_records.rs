//! What the server remembers of the clients of earlier imports.

use super::{history::History, target::Target};
use quorate_base::text::hex;
use quorate_commands::{
    admin::Unreachable,
    transfer::{placeholders, variables::is_no_secret},
};
use quorate_crypto::{password_schemes, passwords::MAX_PASSWORD_BYTES, secrets::sha256};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::{collections::BTreeSet, io};

/// Number of clients in a request. The server verifies the secret of each.
const BATCH: usize = 25;

/// Path of the clients, below the realm.
pub(super) const CLIENTS: &str = "realm-config/agents/OAuth2Client";

/// What an export says about a client, and the client here does not show.
#[derive(Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Source {
    /// Requirements that the import cannot apply to a client that exists.
    pub restrictions: BTreeSet<String>,
    /// Method with which it authenticates, and the URL of its keys; `None` for a public client.
    pub authentication: Option<String>,
    /// Groups for the roles of its service account.
    pub service_roles: BTreeSet<String>,
    /// Audiences that its scopes add for all users, each with that scope. An API file may have made rules of them.
    pub audiences: BTreeSet<(String, String)>,
    /// Fingerprints of its scopes, mappers and fixed roles, which the client here may also have from an administrator.
    pub imported: BTreeSet<String>,
    #[serde(flatten)]
    pub history: History,
}

/// Returns a short value that stands for a text, because the size of a record is limited.
pub(super) fn fingerprint(text: &str) -> String {
    hex::encode(&sha256(text.as_bytes())[..8])
}

/// Reason why the secret in a file is not imported.
#[derive(Clone, Copy)]
pub(super) enum SecretFault {
    /// It stands for a secret that the file does not have.
    Placeholder,
    /// The server would reject it, and with it the other changes of the client.
    Invalid,
}

impl SecretFault {
    pub fn of(secret: &str) -> Option<Self> {
        // `--set` fills these.
        if !placeholders::in_text(secret).is_empty() {
            return None;
        }
        if is_no_secret(secret) {
            return Some(Self::Placeholder);
        }
        let is_invalid = secret.len() > MAX_PASSWORD_BYTES
            || secret.contains(char::is_control)
            || password_schemes::of(secret).is_some();
        is_invalid.then_some(Self::Invalid)
    }
}

/// A client of the export.
#[derive(Serialize)]
pub(super) struct Item<'e> {
    pub id: &'e str,
    pub secret: Option<&'e str>,
    #[serde(skip)]
    pub secret_fault: Option<SecretFault>,
    pub source: Source,
}

/// The server's result for an [`Item`].
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Record {
    result: String,
    /// For a client that was deleted here, what to report.
    pub message: Option<String>,
    /// Whether the client has any secret.
    pub has_secret: bool,
    /// Whether the client has the secret in the file.
    pub has_same_secret: bool,
    /// Whether its secret is still that of an earlier import.
    pub has_imported_secret: bool,
    /// `None` if no import has recorded the client.
    pub source: Option<Source>,
}

impl Record {
    /// Whether the client was deleted here, and stays deleted.
    pub fn is_deleted(&self) -> bool {
        self.result == "deleted"
    }
}

impl Target<'_> {
    /// Returns the record of each client. A server of release 0.4 has none.
    pub(super) fn read_client_records(&mut self, items: &[Item<'_>]) -> Result<Vec<Record>, Unreachable> {
        self.compare_clients(items, true)
    }

    /// Records the clients, after they were written.
    pub(super) fn write_client_records(&mut self, items: &[Item<'_>]) -> Result<(), Unreachable> {
        self.compare_clients(items, self.dry_run).map(drop)
    }

    fn compare_clients(&mut self, items: &[Item<'_>], dry_run: bool) -> Result<Vec<Record>, Unreachable> {
        let mut records = Vec::new();
        for batch in items.chunks(BATCH) {
            let body = json!({"items": batch, "dryRun": dry_run, "restoreDeleted": self.restore_deleted});
            let Some(response) = self.action::<Value>(CLIENTS, "compareImported", &body)? else {
                return Ok(items.iter().map(|_| Record::default()).collect());
            };

            for (number, item) in batch.iter().enumerate() {
                let record = Record::deserialize(&response["results"][number]).map_err(io::Error::other)?;
                if record.result == "failed" {
                    let cause = record.message.unwrap_or_default();
                    return Err(io::Error::other(format!("the client {} cannot be compared: {cause}", item.id)).into());
                }
                records.push(record);
            }
        }
        Ok(records)
    }
}

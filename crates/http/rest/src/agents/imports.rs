//! What imports remember of the clients of another system, so that a later import can tell a change at the source from a
//! change that was made here. The command writes the clients themselves as any administrator does.

use crate::batch::{self, Options, Planned};
use quorate_app::{
    app::put,
    identity::agent_secret::VERIFIER,
    state::{inheritance, records::identities::AgentTombstone},
};
use quorate_base::text::hex;
use quorate_crest::{Call, Error, Object};
use quorate_crypto::{passwords::Queue, secrets::sha256};
use quorate_raft::{DocumentKey, Kind, Precondition};
use serde::Deserialize;
use serde_json::{Value, json};

/// Start of the ids of the records.
const PREFIX: &str = "imported-client/";

/// Maximum size of [`Item::source`], in bytes.
const MAX_SOURCE_BYTES: usize = 64 << 10;

/// A client as the source has it.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Item {
    id: String,
    secret: Option<String>,
    /// What the command wants to know at the next import.
    #[serde(default)]
    source: Value,
}

fn digest(text: &str) -> String {
    hex::encode(&sha256(text.as_bytes()))
}

/// `POST …/OAuth2Client?_action=compareImported`: returns the state of each client with its former record, and records
/// those that exist.
pub(super) async fn compare(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    batch::run(call, content, async |item, options| plan(call, item, options).await).await
}

async fn plan(call: &Call<'_>, item: &Object, options: Options) -> Result<Planned, Error> {
    // The parser's message could quote a secret.
    let item = Item::deserialize(item).map_err(|_| Error::invalid_value("items"))?;
    Error::at_most("source", item.source.to_string().len(), MAX_SOURCE_BYTES, "bytes")?;

    let views = call.app.views();
    let client_key = DocumentKey::new(call.realm, Kind::OAuth2Client, &item.id);
    let Some(client) = views.entry(&client_key) else {
        let tombstone = AgentTombstone::key(call.realm, &item.id);
        views.stored.load(&tombstone).await;
        let is_deleted = !options.restore_deleted && views.entry(&tombstone).is_some();
        return Ok(if is_deleted { Planned::deleted() } else { Planned::unchanged(Vec::new()) });
    };

    let key = DocumentKey::new(call.realm, Kind::Settings, &format!("{PREFIX}{}", digest(&item.id)));
    let stored = views.entry(&key);
    let former = stored.as_deref().map_or(&Value::Null, |entry| entry.json());

    // The record has a digest of the hash, which is salted. Every other secret gets another hash.
    let verifier = client.json()[VERIFIER].as_str();
    let current = Value::from(verifier.map(digest));
    let has_same_secret = match &item.secret {
        Some(secret) => call.app.passwords().verify_in(Queue::Administrators, verifier, secret).await?,
        None => false,
    };
    let has_imported_secret = stored.is_some() && former["verifier"] == current;

    // A client without a secret gets that of a later import.
    let imported = if has_same_secret || verifier.is_none() { &current } else { &former["verifier"] };
    let record = json!({"id": item.id, "verifier": imported, "source": item.source});
    let when = stored.as_ref().map_or(Precondition::Absent, |entry| Precondition::Revision(entry.document.revision));
    let writes = Vec::from_iter((record != *former).then(|| put(key, when, &record, Vec::new(), false)));

    Ok(Planned::unchanged(writes)
        .with("hasSecret", verifier.is_some())
        .with("hasSameSecret", has_same_secret)
        .with("hasImportedSecret", has_imported_secret)
        .with("source", former["source"].clone()))
}

/// `POST …/OAuth2Client?_action=listImported`: the active clients that have a record.
pub(super) fn list(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    let from = batch::start_of_page(call, content)?;
    let views = call.app.views();
    let rows = views.rows(call.realm, Kind::Settings);
    let records = rows.since(from.as_str().max(PREFIX)).take_while(|row| row.id.starts_with(PREFIX));

    Ok(batch::page(records.cloned(), |record| {
        let id = record.entry.json()["id"].as_str()?;
        let client = views.document(call.realm, Kind::OAuth2Client, id)?;
        let group = inheritance::group(views, &client);
        inheritance::is_active(client.json(), group.as_deref().map(|group| group.json())).then(|| json!({"id": id}))
    }))
}

//! What imports remember of the clients of another system, so that a later import can tell a change at the source from a
//! change that was made here. The command writes the clients themselves as any administrator does.

use crate::batch::{self, Options, Planned};
use quorate_app::{
    identity::agent_secret::VERIFIER,
    state::{
        inheritance,
        records::{identities::AgentTombstone, imports::ImportedClient},
    },
};
use quorate_base::text::hex;
use quorate_crest::{Call, Error, Object};
use quorate_crypto::{passwords::Queue, secrets::sha256};
use quorate_raft::{DocumentKey, Kind};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;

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

    let key = ImportedClient::key(call.realm, &item.id);
    let (former, when) = views.get_for_update(&key)?;

    // The record has a digest of the hash, which is salted. Every other secret gets another hash.
    let verifier = client.json()[VERIFIER].as_str();
    let current = verifier.map(digest);
    let has_same_secret = match &item.secret {
        Some(secret) => call.app.passwords().verify_in(Queue::Administrators, verifier, secret).await?,
        None => false,
    };
    let has_imported_secret = former.as_ref().is_some_and(|former| former.verifier == current);

    // A client without a secret gets that of a later import.
    let imported = if has_same_secret || verifier.is_none() {
        current
    } else {
        former.as_ref().and_then(|former| former.verifier.clone())
    };
    let record = ImportedClient { id: item.id, verifier: imported, source: item.source };
    let writes = Vec::from_iter((former.as_ref() != Some(&record)).then(|| key.put(when, &record)));

    Ok(Planned::unchanged(writes)
        .with("hasSecret", verifier.is_some())
        .with("hasSameSecret", has_same_secret)
        .with("hasImportedSecret", has_imported_secret)
        .with("source", former.map_or(Value::Null, |former| former.source)))
}

/// `POST …/OAuth2Client?_action=listImported`: the active clients that have a record.
pub(super) fn list(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    let from = batch::start_of_page(call, content)?;
    let views = call.app.views();

    let mut rows = Vec::new();
    let mut ids = BTreeMap::new();
    for (key, row) in views.list::<ImportedClient>(call.realm).into_iter().filter(|(key, _)| *key.id >= *from.as_str())
    {
        ids.insert(row.id.clone(), row.entry.record(&key)?.id.clone());
        rows.push(row);
    }

    Ok(batch::page(rows.into_iter(), |row| {
        let id = ids.get(&row.id)?;
        let client = views.document(call.realm, Kind::OAuth2Client, id)?;
        let group = inheritance::group(views, &client);
        inheritance::is_active(client.json(), group.as_deref().map(|group| group.json())).then(|| json!({"id": id}))
    }))
}

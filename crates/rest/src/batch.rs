//! Batches of users or groups from `quorate import`. Each item has its own result, and many items share a log entry.

use crate::groups::roster;
use quorate_app::app::WriteError;
use quorate_crest::{Call, Error, Object};
use quorate_raft::{DocumentKey, Rejection, Write};
use serde_json::{Value, json};
use std::collections::HashSet;

/// Maximum number of items in a request.
const MAX_ITEMS: usize = 250;

/// What an item needs.
pub enum Planned {
    Create(Vec<Write>),
    Update(Vec<Write>),
    Nothing,
}

/// Plans the `items` of a request, and stores them unless `dryRun` is set. After an error, some items may be stored; the
/// request can be repeated.
pub async fn run(
    call: &Call<'_>,
    content: &Object,
    plan: impl AsyncFn(&Object, bool) -> Result<Planned, Error>,
) -> Result<Value, Error> {
    call.administrator()?;
    let items = content.get("items").and_then(Value::as_array);
    let items: Option<Vec<&Object>> = items.and_then(|items| items.iter().map(Value::as_object).collect());
    let items = items.ok_or_else(|| Error::invalid_value("items"))?;
    Error::at_most("items", items.len(), MAX_ITEMS, "items")?;
    let dry_run =
        content.get("dryRun").map_or(Some(false), Value::as_bool).ok_or_else(|| Error::invalid_value("dryRun"))?;
    let (mut results, mut bundles, mut keys) = (Vec::new(), Vec::new(), HashSet::<DocumentKey>::new());
    let failed = |message: &str| json!({ "result": "failed", "message": message });
    for item in items {
        let (result, writes) = match plan(item, dry_run).await {
            Ok(Planned::Create(writes)) => ("created", writes),
            Ok(Planned::Update(writes)) => ("updated", writes),
            Ok(Planned::Nothing) => ("unchanged", Vec::new()),
            Err(error) if error.code() >= 500 => return Err(error),
            Err(error) => {
                results.push(failed(error.message()));
                continue;
            }
        };
        if writes.iter().any(|write| keys.contains(&write.key)) {
            results.push(failed("An earlier item has the same name or subject"));
            continue;
        }
        keys.extend(writes.iter().map(|write| write.key.clone()));
        results.push(json!({ "result": result }));
        bundles.extend((!dry_run && !writes.is_empty()).then_some(writes));
    }
    match roster::store_all(call, bundles).await {
        Ok(()) => Ok(json!({ "results": results })),
        Err(WriteError::Rejected(
            Rejection::Stale { .. } | Rejection::Exists(_) | Rejection::Missing(_) | Rejection::Dangling(_),
        )) => Err(Error::new(503, "Another request changed an item of the batch: send the batch again")),
        Err(error) => Err(error.into()),
    }
}

//! Batches of users or groups from `quorate import`. Each item has its own result, and many items share a log entry.

use crate::groups::roster;
use quorate_app::app::WriteError;
use quorate_crest::{Call, Error, Object};
use quorate_raft::{DocumentKey, Rejection, Write};
use serde_json::{Value, json};
use std::collections::HashSet;

/// Maximum number of items in a request.
const MAX_ITEMS: usize = 250;

/// Options of a request.
#[derive(Clone, Copy)]
pub struct Options {
    /// Whether nothing is stored.
    pub dry_run: bool,
    /// Whether users, groups and memberships that were removed here are created again.
    pub restore_deleted: bool,
    /// Whether the request has so few items that slow work can be done for each.
    pub is_small: bool,
}

/// Maximum number of items of a [small](Options::is_small) request.
const SMALL: usize = 100;

/// What an item needs.
pub struct Planned {
    result: &'static str,
    writes: Vec<Write>,
    message: Option<String>,
}

impl Planned {
    pub const fn create(writes: Vec<Write>) -> Self {
        Self { result: "created", writes, message: None }
    }

    pub const fn update(writes: Vec<Write>) -> Self {
        Self { result: "updated", writes, message: None }
    }

    /// The item stays as it is. `writes` are only for the records of the import.
    pub const fn unchanged(writes: Vec<Write>) -> Self {
        Self { result: "unchanged", writes, message: None }
    }

    /// The item was deleted here, and stays deleted.
    pub fn deleted() -> Self {
        let message = "it was deleted here, and stays deleted; --restore-deleted creates it again".to_owned();
        Self { result: "deleted", writes: Vec::new(), message: Some(message) }
    }

    #[must_use]
    pub fn with_message(self, message: Option<String>) -> Self {
        Self { message, ..self }
    }
}

/// Plans the `items` of a request, and stores them unless `dryRun` is set. After an error, some items may be stored; the
/// request can be repeated.
pub async fn run(
    call: &Call<'_>,
    content: &Object,
    plan: impl AsyncFn(&Object, Options) -> Result<Planned, Error>,
) -> Result<Value, Error> {
    call.administrator()?;
    let items = content.get("items").and_then(Value::as_array);
    let items: Option<Vec<&Object>> = items.and_then(|items| items.iter().map(Value::as_object).collect());
    let items = items.ok_or_else(|| Error::invalid_value("items"))?;
    Error::at_most("items", items.len(), MAX_ITEMS, "items")?;
    let flag = |name| content.get(name).map_or(Some(false), Value::as_bool).ok_or_else(|| Error::invalid_value(name));
    let options =
        Options { dry_run: flag("dryRun")?, restore_deleted: flag("restoreDeleted")?, is_small: items.len() <= SMALL };
    let (mut results, mut bundles, mut keys) = (Vec::new(), Vec::new(), HashSet::<DocumentKey>::new());
    let failed = |message: &str| json!({ "result": "failed", "message": message });
    for item in items {
        let Planned { result, writes, message } = match plan(item, options).await {
            Ok(planned) => planned,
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
        results.push(match message {
            Some(message) => json!({ "result": result, "message": message }),
            None => json!({ "result": result }),
        });
        bundles.extend((!options.dry_run && !writes.is_empty()).then_some(writes));
    }
    match roster::store_all(call, bundles).await {
        Ok(()) => Ok(json!({ "results": results })),
        Err(WriteError::Rejected(
            Rejection::Stale { .. } | Rejection::Exists(_) | Rejection::Missing(_) | Rejection::Dangling(_),
        )) => Err(Error::new(503, "Another request changed an item of the batch: send the batch again")),
        Err(error) => Err(error.into()),
    }
}

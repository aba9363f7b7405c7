//! Batches of users, groups or clients from `quorate import`. Each item has its own result, and many items share a log entry.

use crate::bundles::store_all;
use quorate_app::{
    app::{WriteError, addresses},
    state::{
        records::{Record, identities::GroupNamesGuard},
        views::Row,
    },
};
use quorate_crest::{Call, Error, Object};
use quorate_raft::{DocumentKey, Rejection, Write};
use serde_json::{Value, json};
use std::collections::HashMap;

/// Maximum number of items in a request.
const MAX_ITEMS: usize = 250;

/// Number of documents that are read for one page of a list.
const PAGE_ROWS: usize = 500;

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
    /// The item's part of the response.
    result: Value,
    writes: Vec<Write>,
}

impl Planned {
    fn new(result: &str, writes: Vec<Write>) -> Self {
        Self { result: json!({ "result": result }), writes }
    }

    pub fn create(writes: Vec<Write>) -> Self {
        Self::new("created", writes)
    }

    pub fn update(writes: Vec<Write>) -> Self {
        Self::new("updated", writes)
    }

    /// The item stays as it is. `writes` are only for the records of the import.
    pub fn unchanged(writes: Vec<Write>) -> Self {
        Self::new("unchanged", writes)
    }

    /// The item was deleted here, and stays deleted.
    pub fn deleted() -> Self {
        let message = "it was deleted here, and stays deleted; --restore-deleted creates it again";
        Self::new("deleted", Vec::new()).with("message", message)
    }

    /// Adds a member to the result, unless its value is null.
    #[must_use]
    pub fn with(mut self, name: &str, value: impl Into<Value>) -> Self {
        let value = value.into();
        if !value.is_null() {
            self.result[name] = value;
        }
        self
    }

    #[must_use]
    pub fn with_message(self, message: Option<String>) -> Self {
        self.with("message", message)
    }
}

/// Returns a switch of a request, which is off by default.
pub fn flag(content: &Object, name: &str) -> Result<bool, Error> {
    content.get(name).map_or(Some(false), Value::as_bool).ok_or_else(|| Error::invalid_value(name))
}

fn add_message(result: &mut Value, text: &str) {
    result["message"] = match result["message"].as_str() {
        Some(earlier) => format!("{earlier}; {text}").into(),
        None => text.into(),
    };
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
    let options = Options {
        dry_run: flag(content, "dryRun")?,
        restore_deleted: flag(content, "restoreDeleted")?,
        is_small: items.len() <= SMALL,
    };
    let mut results = Vec::new();
    let mut bundles = Vec::new();
    let mut positions = HashMap::<DocumentKey, usize>::new();
    let failed = |message: &str| json!({ "result": "failed", "message": message });
    for item in items {
        let Planned { result, writes } = match plan(item, options).await {
            Ok(planned) => planned,
            Err(error) if error.code() >= 500 => return Err(error),
            Err(error) => {
                results.push(failed(error.message()));
                continue;
            }
        };
        if writes.iter().any(|write| positions.contains_key(&write.key) && !GroupNamesGuard::is_at(&write.key)) {
            results.push(failed("An earlier item has the same name or subject"));
            continue;
        }
        if let Err(denial) = addresses::check_names(call.app.views(), &writes).await {
            results.push(failed(&denial.to_string()));
            continue;
        }
        positions.extend(writes.iter().map(|write| (write.key.clone(), results.len())));
        results.push(result);
        bundles.extend((!writes.is_empty()).then_some(writes));
    }

    for conflict in addresses::conflicts(call.app.views(), &bundles.concat()).await {
        if let Some(result) = positions.get(&conflict.user).and_then(|position| results.get_mut(*position)) {
            add_message(result, &conflict.to_string());
        }
    }

    if options.dry_run {
        bundles.clear();
    }
    store_all(call, bundles).await.map_err(not_stored)?;
    Ok(json!({ "results": results }))
}

/// Converts the error of a write. After a conflict, the command repeats its request.
pub fn not_stored(error: WriteError) -> Error {
    match error {
        WriteError::Rejected(
            Rejection::Stale { .. } | Rejection::Exists(_) | Rejection::Missing(_) | Rejection::Dangling(_),
        ) => Error::new(503, "Another request changed an item of the batch: send the batch again"),
        error => error.into(),
    }
}

/// Checks the caller of a list of imported objects, and returns the id at which its page starts.
pub fn start_of_page(call: &Call<'_>, content: &Object) -> Result<String, Error> {
    call.administrator()?;
    let from = content.get("from").map_or(Some(""), Value::as_str);
    from.map(str::to_owned).ok_or_else(|| Error::invalid_value("from"))
}

/// Returns a page with those of the first `rows` that `describe` selects, and the id at which the next page starts.
pub fn page(mut rows: impl Iterator<Item = Row>, describe: impl Fn(&Row) -> Option<Value>) -> Value {
    let items = Vec::from_iter(rows.by_ref().take(PAGE_ROWS).filter_map(|row| describe(&row)));
    json!({ "items": items, "next": rows.next().map(|row| row.id.to_string()) })
}

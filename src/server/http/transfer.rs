//! `global-config/transfer`: `quorate import` and `quorate export` as actions. AM has no such API.

use super::caller_session;
use actix_web::web;
use quorate_commands::{
    admin::{Session, Unreachable},
    export,
    import::{self, sources::Sources, work::Work},
    transfer::{
        Item,
        report::{Entry, Verdict},
    },
};
use quorate_crest::{Action, Call, Description, Error, Object, Resource, Returned, Shape, Verb};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use tokio::sync::Semaphore;

/// Limit of concurrent imports and exports.
static TRANSFERS: Semaphore = Semaphore::const_new(2);

/// Import and export of configuration.
pub struct Transfer;

/// Body of the actions.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
struct Order {
    /// Realm to export, or of files that name none.
    realm: String,
    /// Texts of files by name.
    files: BTreeMap<String, String>,
    dry_run: bool,
    /// Paths of objects to leave out.
    skip: BTreeSet<String>,
    /// Names of objects, as for `--confirm`.
    confirm: Vec<String>,
}

/// Imports files. Returns the report, with the path of each object, and both versions of those that change.
fn imported(session: Session, order: Order) -> Result<Value, String> {
    let Order { realm, files, dry_run, skip, confirm } = order;
    let mut details: Vec<Value> = Vec::new();
    let mut step = |work: &mut Work, item: &Item| -> Result<Option<Entry>, Unreachable> {
        let path = item.path();
        if skip.contains(&path) {
            work.skip(item)?;
            return Ok(None);
        }
        let before = work.stored(item)?;
        let mut entry = work.persist(item)?;
        entry.notes.extend_from_slice(&work.details().omissions);
        details.push(if entry.verdict == Verdict::Updated {
            let after = work.stored(item)?;
            json!({"path": path, "before": before, "after": after})
        } else {
            json!({"path": path})
        });
        Ok(Some(entry))
    };
    let sources = Sources::uploaded(files, quorate_migrate::users::format_of_text)?;
    let report = import::apply(session, sources, &realm, dry_run, &confirm, &mut step, &mut |_: &Entry| {});
    let mut report = report.map_err(|stopped| stopped.to_string())?.to_json();
    for (entry, detail) in report["objects"].as_array_mut().into_iter().flatten().zip(details) {
        if let (Some(entry), Value::Object(detail)) = (entry.as_object_mut(), detail) {
            entry.extend(detail);
        }
    }
    Ok(report)
}

impl Resource for Transfer {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn actions(&self) -> &'static [Action] {
        const {
            &[
                Action::without_right(
                    "import",
                    "Imports `files` (texts by name); takes realm, dryRun, skip and confirm",
                ),
                Action::without_right("export", "The configuration of `realm`, without users and secrets"),
            ]
        }
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Singleton)
            .titled("Import and export", "Configuration in the formats of frodo and Amster")
            .can([])
    }

    fn accepts_access_tokens(&self) -> bool {
        false
    }

    fn permit(&self, call: &Call<'_>, _: Option<&str>, _: &Verb) -> Result<(), Error> {
        call.administrator()
    }

    async fn action(&self, call: &Call<'_>, _: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        let imports = match name {
            "import" => true,
            "export" => false,
            _ => return Err(Error::no_action(name)),
        };
        let order: Order = serde_json::from_value(Value::Object(content.clone())).map_err(|_| {
            Error::bad_request("Send realm, files (texts by name), dryRun, skip and confirm, and nothing else")
        })?;
        let permit = TRANSFERS.try_acquire().map_err(|_| Error::too_many_requests(5))?;
        let session = caller_session::of(call).await.ok_or_else(Error::unsupported)?;
        let done = web::block(move || -> Result<Vec<u8>, String> {
            let _permit = permit;
            match imports {
                true => imported(session, order).map(|report| report.to_string().into_bytes()),
                false => export::to_bytes(session, order.realm),
            }
        });
        done.await.map_err(|_| Error::plain(500))?.map(Returned::Text).map_err(Error::bad_request)
    }
}

//! `global-config/transfer`: `quorate import` and `quorate export` as actions. AM has no such API.
//!
//! The code of the commands runs on a thread of its own, and sends its requests to this worker's application with the
//! caller's session. So each of them is permitted, checked and recorded as if the caller had sent it.

use super::local;
use actix_http::{
    Request,
    header::{HeaderName, HeaderValue},
};
use actix_web::{HttpMessage, HttpRequest, rt, web};
use quorate_app::identity::{base_url::BaseUrl, origin::transaction::TransactionId};
use quorate_commands::{
    admin::{
        Session, Unreachable,
        transport::{LocalRequest, Transport},
    },
    export,
    import::{self, sources::Sources, work::Work},
    transfer::{
        Item,
        report::{Entry, Verdict},
    },
};
use quorate_crest::{Action, Call, Description, Error, Object, Resource, Returned, Shape, Verb};
use quorate_scripts::http::HttpClient;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use tokio::sync::{Semaphore, mpsc};

/// Limit of concurrent imports and exports.
static TRANSFERS: Semaphore = Semaphore::const_new(2);

/// Headers that tell where the caller is, and by which name it calls this server.
const OF_CALLER: [&str; 5] = ["host", "forwarded", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto"];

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

/// Returns a request of the commands as a part of the request `outer`.
fn part_of(outer: &HttpRequest, request: &LocalRequest) -> Option<Request> {
    let mut message = local::message(request, outer.peer_addr())?;
    let head = message.head_mut();
    for name in OF_CALLER {
        for value in outer.headers().get_all(name) {
            head.headers.append(HeaderName::from_static(name), value.clone());
        }
    }
    if let Some(authority) = outer.uri().authority() {
        head.headers.insert(HeaderName::from_static("host"), HeaderValue::from_str(authority.as_str()).ok()?);
    }
    message.extensions_mut().insert(TransactionId::of(outer));
    Some(message)
}

/// Returns the caller's session for the commands. Its requests are answered until it is dropped, even if the caller has
/// gone: an import does not stop halfway.
async fn session(call: &Call<'_>) -> Option<Session> {
    let outer = call.request.clone();
    let application = outer.app_data::<HttpClient>()?.application(outer.app_config().secure()).await?;
    let (sender, mut requests) = mpsc::channel::<LocalRequest>(1);
    rt::spawn(async move {
        while let Some(request) = requests.recv().await {
            let message = part_of(&outer, &request);
            drop(request.reply.send(local::respond(&application, message).await));
        }
    });
    let (front, token) = (call.app.site(), call.consistent?.presented_token(call.request)?);
    let url = BaseUrl::in_realm(call.app, call.realm, call.request).deployment();
    let base = url.strip_suffix(front.context_path.as_str()).unwrap_or(url.as_str());
    Some(Session::borrowed(Transport::Local(sender), base, &front.context_path, &front.cookie_name, token))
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
        let session = session(call).await.ok_or_else(Error::unsupported)?;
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

//! Calls the method of a resource for a request, and converts the result to HTTP.

use crate::{
    Call, Create, Shape, body,
    cookie::Position,
    describe::Operation,
    error::Error,
    history,
    item::{Item, MediaType},
    query::{Cookie, Query},
    repeated_writes,
    request::{self, Head, Match, Verb},
    response::{self, ResourceResponse, ResponseFormat},
    served::Served,
    settings::RestSettings,
};
use actix_web::{HttpRequest, HttpResponse};
use quorate_app::{
    app::{AppState, AttemptError, Payer, Purpose},
    audit::context,
    identity::origin,
    identity::{
        base_url::BaseUrl,
        caller::{Accept, Caller},
    },
    state::settings::levels,
    state::views::Object,
};
use quorate_base::text::percent;
use quorate_raft::RealmPath;
use std::cell::Cell;

/// Position of a request in the paths of a resource.
#[derive(Clone, Copy, Debug)]
pub struct ResourcePath<'p> {
    /// Path of the endpoint, for messages.
    pub path: &'p str,
    /// Path element below the endpoint, decoded.
    pub id: Option<&'p str>,
}

/// Requested operation and format.
struct RequestedOperation<'v> {
    /// The operation.
    verb: &'v Verb,
    /// Whether the path contains the id of a new resource.
    put: bool,
    /// Media type for a single field (`_mimeType`).
    media_type: Option<&'v MediaType>,
}

/// Request for which a resource was found.
pub struct Routed<'r> {
    /// The resource.
    pub resource: &'r dyn Served,
    /// Position in its paths.
    pub place: ResourcePath<'r>,
    /// Request without the body.
    pub head: &'r Head,
    /// Request body.
    pub body: &'r [u8],
    /// Realm; it exists.
    pub realm: &'r RealmPath,
    /// Caller that an administrative access token has proved.
    pub bearer: Option<Caller>,
}

/// Handles a routed request. Checks version, session and privilege, in this order, and then runs the operation.
pub async fn serve(app: &AppState, request: &HttpRequest, routed: Routed<'_>) -> HttpResponse {
    levels::scope(app.format_level(), Box::pin(respond(app, request, routed))).await
}

async fn respond(app: &AppState, request: &HttpRequest, routed: Routed<'_>) -> HttpResponse {
    let Routed { resource, place, head, body, realm, bearer } = routed;
    context::in_realm(realm);
    let rough = ResponseFormat { pretty: head.pretty, protocol: head.accepted.protocol, ..ResponseFormat::default() };
    let manner = match resource.manner(head) {
        Ok(manner) => manner,
        Err(error) => return response::fail(&error, rough),
    };
    let answer = async {
        let mut verb = head.verb(body).map_err(|error| match resource.without_body() {
            Some(own) if error == body::absent() => own,
            _ => error,
        })?;
        let consistent =
            if resource.is_public() { None } else { Some(app.read_barrier().await?.with_caller(request).await) };
        let bearer = bearer.filter(|_| resource.accepts_access_tokens());
        let caller = consistent.and_then(|state| bearer.or_else(|| state.authenticate(request, Accept::Session)));
        // The first CSRF check may have used stale settings. The read barrier has passed now, except for public resources,
        // so the check is repeated.
        if request::is_unproven(request) && RestSettings::of(app).csrf {
            return Err(Error::plain(403));
        }
        if let Verb::Query(query) = &mut verb {
            open_cookie(app, query, realm, place);
        }
        let call = Call {
            app,
            consistent,
            realm,
            caller: caller.as_ref(),
            actions: resource.actions(),
            params: &head.params,
            protocol: head.accepted.protocol,
            version: manner.version.unwrap_or(crate::Version(1, 0)),
            request,
            fields: &head.fields,
            pretty: head.pretty,
            written: Cell::default(),
            payer: caller.as_ref().map_or_else(|| Payer::anonymous(origin::address(app, request)), Caller::payer),
            purpose: Cell::new(purpose_of(&verb)),
        };
        repeated_writes::note(&call, place.path, &verb);

        let asked = RequestedOperation { verb: &verb, put: head.is_put(), media_type: head.media_type.as_ref() };
        let answer = run(resource, &call, place, asked).await.map_err(|error| explain_rejection(&call, error))?;
        Ok::<_, Error>((answer, call.written.get()))
    };
    match answer.await {
        Ok((answer, written)) => response::write(answer, ResponseFormat { written, ..manner }),
        Err(error) => response::fail(&error, manner),
    }
}

/// Returns what an operation is for. A PUT that may create has both purposes in turn, see [`upsert`].
const fn purpose_of(verb: &Verb) -> Purpose {
    match verb {
        Verb::Create(_) => Purpose::Add,
        Verb::Put(_) | Verb::Update(..) | Verb::Patch(..) | Verb::Action(..) => Purpose::Change,
        Verb::Delete(_) => Purpose::EndAccess,
        Verb::Read(_) | Verb::Query(_) => Purpose::Upkeep,
    }
}

/// Tells a caller whose session lacks only the second factor what to do.
fn explain_rejection(call: &Call<'_>, error: Error) -> Error {
    let state = call.consistent.filter(|_| error.code() == 401 && call.caller.is_none());
    match state.and_then(|state| state.authenticate(call.request, Accept::PassiveSession)) {
        Some(_) => Error::new(401, "The realm requires a second factor, and this session has none. Sign in again."),
        None => error,
    }
}

/// Returns the text to which the cookies of a query are bound: realm, path and query.
fn cookie_of(realm: &RealmPath, place: ResourcePath<'_>, query: &Query) -> String {
    format!("{realm}\n{}\n{}", place.path.to_ascii_lowercase(), query.identity())
}

/// Decrypts the cookie of a query. An invalid cookie stays encrypted: only resources that support cookies reject it.
fn open_cookie(app: &AppState, query: &mut Query, realm: &RealmPath, place: ResourcePath<'_>) {
    if let Cookie::Sealed(sealed) = &query.cookie
        && let Some(position) = Position::open(app, &cookie_of(realm, place, query), sealed)
    {
        query.cookie = Cookie::After(position);
    }
}

/// Returns the absolute URL of the request without its query, based on the realm's base URL.
fn url(call: &Call<'_>) -> String {
    let path = call.request.uri().path();
    let below = path.strip_prefix(call.app.site().context_path.as_str()).unwrap_or(path);
    format!("{}{below}", BaseUrl::in_realm(call.app, call.realm, call.request).deployment())
}

/// Runs the requested operation.
async fn run(
    resource: &dyn Served,
    call: &Call<'_>,
    at: ResourcePath<'_>,
    asked: RequestedOperation<'_>,
) -> Result<ResourceResponse, Error> {
    let id = at.id.unwrap_or_default();
    if matches!(asked.verb, Verb::Action(name, _) if name == history::ACTION.name)
        && let Some(key) = resource.versioned(call.realm, id)
    {
        resource.permit(call, at.id, &Verb::Read(None))?;
        let current = resource.read(call, id).await?.whole();
        return Ok(ResourceResponse::Result(history::list(resource, call, &key, current).await?.into()));
    }
    call.token_permits(asked.verb)?;
    resource.permit(call, at.id, asked.verb)?;
    placed(resource.shape(), at, asked.verb, asked.put)?;
    let shown = |item: Item| ResourceResponse::Item(call.fields.apply(item));
    let created = |item: Item| {
        let url = url(call);
        let url = url.trim_end_matches('/');
        let location = match (asked.put, resource.shape()) {
            (true, _) | (_, Shape::Singleton) => url.to_owned(),
            (false, Shape::Collection | Shape::List) => format!("{url}/{}", percent::encode(&item.id)),
        };
        ResourceResponse::Created(call.fields.apply(item), location)
    };
    Ok(match asked.verb {
        Verb::Create(content) => {
            let id = at.id.filter(|_| asked.put).or((asked.put && at.id.is_none()).then_some(""));
            created(resource.create(call, Create { id, content }).await?)
        }
        Verb::Put(content) if !resource.put_creates() => {
            let when = &Match::Any;
            shown(changed(resource, call, at, when, async || resource.update(call, id, content, when).await).await?)
        }
        Verb::Put(content) => match upsert(resource, call, at, content).await? {
            (item, true) => created(item),
            (item, false) => shown(item),
        },
        Verb::Update(content, when) => {
            shown(changed(resource, call, at, when, async || resource.update(call, id, content, when).await).await?)
        }
        Verb::Read(known) => {
            let item = resource.read(call, id).await?;
            match (known, &item.revision, asked.media_type) {
                (Some(known), Some(revision), _) if known == revision => {
                    ResourceResponse::NotModified(revision.clone())
                }
                (_, _, None) => shown(item),
                (_, _, Some(media_type)) => {
                    let item = call.fields.apply(item);
                    ResourceResponse::Field(media_type.bytes(&item)?, media_type.clone(), item.revision)
                }
            }
        }
        Verb::Delete(when) => shown(resource.delete(call, id, when).await?),
        Verb::Patch(Ok(changes), when) => {
            shown(changed(resource, call, at, when, async || resource.patch(call, id, changes, when).await).await?)
        }
        Verb::Patch(Err(error), _) => {
            let can = resource.describe().has(Operation::Patch);
            return Err(if can { error.clone() } else { Error::unsupported() });
        }
        Verb::Query(query) => {
            let mut listing = resource.query(call, query).await?;
            listing.items.admit(call.realm)?;

            let next = listing.next.as_ref();
            let cookie = next.and_then(|next| next.seal(call.app, &cookie_of(call.realm, at, query)));
            ResourceResponse::Listing(listing, cookie, call.fields.clone())
        }
        Verb::Action(name, content) => ResourceResponse::Result(resource.action(call, at.id, name, content).await?),
    })
}

/// Changes a resource. If the caller named no revision, the operation is repeated when another request has changed the
/// resource in the meantime.
async fn changed(
    resource: &dyn Served,
    call: &Call<'_>,
    at: ResourcePath<'_>,
    when: &Match,
    change: impl AsyncFn() -> Result<Item, Error>,
) -> Result<Item, Error> {
    let id = at.id.unwrap_or_default();
    if *when != Match::Any {
        history::note(resource, call, id).await;
        return change().await;
    }

    let attempt = async || {
        history::note(resource, call, id).await;
        change().await
    };
    call.app.retries(&(call.realm, at.path, at.id)).run(attempt).await
}

/// Creates a resource, or updates it if it exists. Retries if it is deleted in between. The second value tells whether
/// it was created.
async fn upsert(
    resource: &dyn Served,
    call: &Call<'_>,
    at: ResourcePath<'_>,
    content: &Object,
) -> Result<(Item, bool), Error> {
    let id = at.id.unwrap_or_default();
    let mut retries = call.app.retries(&(call.realm, at.path, at.id));
    let mut missed = 0;
    loop {
        retries.next().await?;
        call.purpose.set(Purpose::Add);
        match resource.create(call, Create { id: Some(id), content }).await {
            Err(error) if error.is_conflict() => {}
            created => return created.map(|item| (item, true)),
        }
        call.purpose.set(Purpose::Change);
        history::note(resource, call, id).await;
        match resource.update(call, id, content, &Match::Any).await {
            Err(error) if error.is_conflict() => {}
            // If something is missing repeatedly, it is not this resource but another one that the content refers to.
            Err(error) if error.code() == 404 && missed < 3 => missed += 1,
            updated => return updated.map(|item| (item, false)),
        }
    }
}

/// Checks whether the operation is possible at this path.
fn placed(shape: Shape, at: ResourcePath<'_>, verb: &Verb, put: bool) -> Result<(), Error> {
    let path = at.path;
    let collection = |what: &str| Err(Error::bad_request(format!("The resource collection {path} cannot be {what}")));
    let instance = |what: &str| Err(Error::bad_request(format!("The resource instance {path} cannot be {what}")));
    match (shape, at.id, verb) {
        (Shape::Singleton, _, Verb::Query(_)) => Err(Error::bad_request("The singleton resource cannot be queried")),
        (Shape::Singleton, _, _) => Ok(()),
        (_, None, Verb::Create(_) | Verb::Put(_)) if put => {
            Err(Error::bad_request("No new resource ID in HTTP PUT request"))
        }
        (_, None, Verb::Read(_)) => collection("read"),
        (_, None, Verb::Update(..)) => collection("updated"),
        (_, None, Verb::Patch(..)) => collection("patched"),
        (_, None, Verb::Delete(_)) => collection("deleted"),
        (_, Some(_), Verb::Create(_)) if !put => instance("created"),
        (_, Some(_), Verb::Query(_)) => instance("queried"),
        _ => Ok(()),
    }
}

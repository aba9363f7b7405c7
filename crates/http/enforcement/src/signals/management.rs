//! Management of streams by their receivers.
//!
//! | SSF      | requirement                                          | implemented in |
//! |----------|------------------------------------------------------|----------------|
//! | §8.1.1.1 | a new id for each stream; poll unless push is named  | [`create`]     |
//! | §8.1.1.2 | without an id, the list of the receiver's streams    | [`read`]       |
//! | §8.1.1.3 | what the transmitter supplies must be sent as it is  | [`update`]     |
//! | §8.1.2   | a paused stream keeps its events, a disabled one not | [`set_status`] |
//! | §8.1.4.2 | `state` comes back; 429 for those who ask too often  | [`verify`]     |
//! | G10      | no stream while a node could not read its commands   | [`create`]     |

use super::{
    receiver::{Receiver, no_stream},
    settings::{self, StreamSettings},
};
use actix_web::{HttpResponse, http::StatusCode};
use quorate_app::{
    app::{AppState, Payer, Purpose},
    state::consensus::Unavailable,
};
use quorate_base::host;
use quorate_oauth2::request::Request;
use quorate_raft::{
    Command, FormatLevel, Outcome, RealmPath, Rejection,
    events::StreamId,
    limits::{MAX_STREAMS, MAX_STREAMS_OF, VERIFICATION_PAUSE_MS},
    signals::{Feed, Status, Stream, StreamCommand, StreamStep},
};
use quorate_tokens::{
    error::{Code, Error, Result, unexpected},
    response,
};
use serde_json::{Map, Value, json};

type Object = Map<String, Value>;

/// Members of a configuration that the transmitter supplies, besides the id.
const SUPPLIED: [&str; 5] = ["iss", "aud", "events_supported", "events_delivered", "min_verification_interval"];

const fn name(status: Status) -> &'static str {
    match status {
        Status::Enabled => "enabled",
        Status::Paused => "paused",
        Status::Disabled => "disabled",
    }
}

/// Has a step of a stream decided.
pub async fn propose(
    app: &AppState,
    realm: &RealmPath,
    id: StreamId,
    step: StreamStep,
) -> std::result::Result<Outcome, Unavailable> {
    app.propose(Command::Stream(StreamCommand { realm: realm.clone(), id, step }), &Payer::Server, Purpose::Upkeep)
        .await
}

/// Returns the error for a step that was not done.
pub fn done(outcome: Outcome) -> Result<()> {
    match outcome {
        Outcome::Done => Ok(()),
        Outcome::Rejected(Rejection::UnknownToken) => Err(no_stream()),
        Outcome::Rejected(rejection) => Err(rejection.into()),
        Outcome::Issued { .. } | Outcome::Written(_) => Err(unexpected()),
    }
}

fn id_in(sent: &Object) -> Option<&str> {
    sent.get("stream_id").and_then(Value::as_str)
}

pub async fn create(request: &Request<'_>, receiver: &Receiver, sent: Object) -> Result<HttpResponse> {
    let Request { app, realm, .. } = request;
    let mut settings = StreamSettings::new(request.issuer());
    settings.take(app, &sent, true)?;
    if app.format_level() < FormatLevel::L2 {
        return Err(Error::upgrading());
    }
    let id = StreamId(host::random_id());
    let open = StreamStep::Open { receiver: receiver.key.clone(), settings: settings.stored() };
    let too_many = |description: String| Err(Error::new(Code::InsufficientScope, description));
    match propose(app, realm, id, open).await? {
        Outcome::Rejected(Rejection::Quota) => {
            return too_many(format!("A receiver has at most {MAX_STREAMS_OF} streams: delete one."));
        }
        Outcome::Rejected(Rejection::Full) => {
            return too_many(format!("The cluster has at most {MAX_STREAMS} streams: ask its administrator."));
        }
        outcome => done(outcome)?,
    }
    // The deletion of a receiver closes its streams, but not one that was on its way then.
    if app.views().entry(&receiver.key).is_none() {
        close(app, realm, id).await?;
        return Err(Error::bearer(Code::InvalidToken, realm));
    }
    tracing::info!(%realm, receiver = receiver.id(), stream = %id, "a stream of events was created");
    Ok(response::json(StatusCode::CREATED, &settings.to_response(request, receiver, id)))
}

pub fn read(request: &Request<'_>, receiver: &Receiver) -> Result<HttpResponse> {
    let shown = |id, stream: &Stream| StreamSettings::of(stream).map(|it| it.to_response(request, receiver, id));
    let body: Value = match request.params.get("stream_id") {
        None => receiver.streams(request.app).iter().map(|(id, stream)| shown(*id, stream)).collect::<Result<_>>()?,
        id => receiver.stream(request.app, id).and_then(|(id, stream)| shown(id, &stream))?,
    };
    Ok(response::json(StatusCode::OK, &body))
}

/// Changes settings or status of a stream, again if somebody else was faster. Returns the answer of `change`.
async fn change(
    request: &Request<'_>,
    receiver: &Receiver,
    id: Option<&str>,
    change: impl Fn(StreamId, &mut StreamSettings, &mut Status) -> Result<Value>,
) -> Result<HttpResponse> {
    let mut retries = request.app.retries(&id);
    loop {
        retries.next().await?;
        let (id, stream) = receiver.stream(request.app, id)?;
        let (mut settings, mut status) = (StreamSettings::of(&stream)?, stream.status);
        let body = change(id, &mut settings, &mut status)?;
        let step = StreamStep::Change { revision: stream.revision, status, settings: settings.stored() };
        match propose(request.app, &request.realm, id, step).await? {
            Outcome::Rejected(Rejection::Stale { .. }) => {}
            outcome => return done(outcome).map(|()| response::json(StatusCode::OK, &body)),
        }
    }
}

pub async fn update(request: &Request<'_>, receiver: &Receiver, sent: Object, replaces: bool) -> Result<HttpResponse> {
    change(request, receiver, id_in(&sent), |id, settings, _| {
        let before = settings.to_response(request, receiver, id);
        if let Some(name) = SUPPLIED.iter().find(|name| sent.get(**name).is_some_and(|sent| *sent != before[**name])) {
            return Err(Error::invalid_request(format!(
                "{name} cannot be changed: send it as it is, or leave it out."
            )));
        }
        settings.take(request.app, &sent, replaces)?;
        Ok(settings.to_response(request, receiver, id))
    })
    .await
}

pub async fn delete(request: &Request<'_>, receiver: &Receiver) -> Result<HttpResponse> {
    let (id, _) = receiver.stream(request.app, request.params.get("stream_id"))?;
    close(request.app, &request.realm, id).await?;
    Ok(response::builder(StatusCode::NO_CONTENT).finish())
}

/// Deletes a stream. One that has gone meanwhile is no error.
///
/// # Errors
/// Without a decision.
pub async fn close(app: &AppState, realm: &RealmPath, id: StreamId) -> std::result::Result<(), Unavailable> {
    match propose(app, realm, id, StreamStep::Close).await? {
        Outcome::Done => tracing::info!(%realm, stream = %id, "a stream of events was deleted"),
        Outcome::Rejected(Rejection::UnknownToken) => {}
        _ => return Err(Unavailable::Overloaded),
    }
    Ok(())
}

fn shown_status(id: StreamId, status: Status, settings: &StreamSettings) -> Value {
    let mut shown = json!({ "stream_id": id.to_string(), "status": name(status) });
    if let Some(reason) = &settings.reason {
        shown["reason"] = json!(reason);
    }
    shown
}

pub fn status(request: &Request<'_>, receiver: &Receiver) -> Result<HttpResponse> {
    let (id, stream) = receiver.stream(request.app, request.params.get("stream_id"))?;
    Ok(response::json(StatusCode::OK, &shown_status(id, stream.status, &StreamSettings::of(&stream)?)))
}

pub async fn set_status(request: &Request<'_>, receiver: &Receiver, sent: Object) -> Result<HttpResponse> {
    let named = sent.get("status").and_then(Value::as_str);
    let wanted = [Status::Enabled, Status::Paused, Status::Disabled].into_iter().find(|it| Some(name(*it)) == named);
    let wanted = wanted.ok_or_else(|| Error::invalid_request("status must be enabled, paused or disabled."))?;
    let reason = settings::text("reason", sent.get("reason").unwrap_or(&Value::Null))?;
    change(request, receiver, id_in(&sent), |id, settings, status| {
        *status = wanted;
        settings.reason.clone_from(&reason);
        Ok(shown_status(id, wanted, settings))
    })
    .await
}

pub async fn verify(request: &Request<'_>, receiver: &Receiver, sent: Object) -> Result<HttpResponse> {
    let (id, _) = receiver.stream(request.app, id_in(&sent))?;
    let state = settings::text("state", sent.get("state").unwrap_or(&Value::Null))?;
    match propose(request.app, &request.realm, id, StreamStep::Verify(state.map(Into::into))).await? {
        Outcome::Rejected(Rejection::Paused) => {
            let seconds = u32::try_from(VERIFICATION_PAUSE_MS / 1000).unwrap_or(u32::MAX);
            Err(Error::too_many(seconds, "Wait for min_verification_interval before you ask again."))
        }
        outcome => done(outcome).map(|()| response::builder(StatusCode::NO_CONTENT).finish()),
    }
}

/// Returns a stream as administrators see it. The path of an address may hold a secret, so only its host is shown.
pub fn overview(feed: &Feed, stream: &Stream) -> Map<String, Value> {
    let push = StreamSettings::of(stream).ok().and_then(|settings| settings.push);
    let url = push.and_then(|destination| destination.url.parse::<hyper::Uri>().ok());
    let is_read = stream.status != Status::Disabled;
    let members = [
        ("receiver", json!(stream.receiver.id)),
        ("status", json!(name(stream.status))),
        ("pushesTo", json!(url.as_ref().and_then(|url| url.authority()).map(|host| host.as_str()))),
        ("behind", json!(is_read.then(|| feed.last() - stream.position.max(feed.dropped())))),
        ("hasLostEvents", json!(is_read && stream.position < feed.dropped())),
    ];
    members.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}

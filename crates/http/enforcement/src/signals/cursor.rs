//! Events as plain JSON, after a cursor that the caller keeps. Reading acknowledges nothing, so all instances of a
//! service can follow one stream, each at its own pace.

use super::{
    event::{LOST, RenderedEvent},
    reader::{Item, LONGEST_WAIT, Reader},
    receiver::Receiver,
};
use actix_web::{HttpResponse, http::StatusCode};
use quorate_base::telemetry::Cause;
use quorate_oauth2::request::Request;
use quorate_tokens::{
    error::{Error, Result},
    response,
};
use serde_json::json;
use std::time::Duration;

/// Maximum number of events in an answer.
const MAX_EVENTS: u64 = 1000;

fn number(request: &Request<'_>, name: &str) -> Result<Option<u64>> {
    let parsed = request.params.get(name).map(str::parse).transpose();
    parsed.map_err(|_| Error::invalid_request(format!("Invalid parameter: {name}")))
}

pub async fn handle(request: &Request<'_>, receiver: &Receiver) -> Result<HttpResponse> {
    let (id, _) = receiver.stream(request.app, request.params.get("stream_id"))?;
    let reader = Reader::of(request.app, &request.realm, id)?;
    let (oldest, last) = (reader.stream.position.max(reader.feed.dropped()), reader.feed.last());
    let from = match request.params.get("cursor") {
        Some("now") => last,
        _ => number(request, "cursor")?.unwrap_or(oldest),
    };
    if !(oldest..=last).contains(&from) {
        return Ok(gone(last));
    }
    let most = number(request, "limit")?.unwrap_or(MAX_EVENTS).clamp(1, MAX_EVENTS) as usize;
    let patience = Duration::from_secs(number(request, "wait")?.unwrap_or(0)).min(LONGEST_WAIT);
    let (reader, page) = reader.next(from, most, patience).await?;
    // Somebody else has taken events of the stream meanwhile, by push or poll.
    if from < reader.stream.position || reader.stream.acknowledged.last().is_some_and(|taken| *taken > from) {
        return Ok(gone(reader.feed.last()));
    }
    let mut events = Vec::with_capacity(page.items.len());
    for item in &page.items {
        if matches!(item, Item::Loss(_)) {
            return Ok(gone(reader.feed.last()));
        }
        let RenderedEvent { event_type, subject, members } = reader.render(item)?;
        let cursor = item.number().to_string();
        events.push(json!({ "cursor": cursor, "type": event_type.uri(), "sub_id": subject, "event": members }));
    }
    let body = json!({ "events": events, "cursor": page.through.to_string(), "more": page.has_more });
    Ok(response::json(StatusCode::OK, &body))
}

/// Returns the answer for a cursor after which events are missing, with the cursor from which the caller can go on.
fn gone(last: u64) -> HttpResponse {
    const CODE: &str = "events_lost";
    let body = json!({ "error": CODE, "error_description": LOST, "cursor": last.to_string() });
    let mut response = response::json(StatusCode::GONE, &body);
    response.extensions_mut().insert(Cause(CODE));
    response
}

//! Delivery by poll (RFC 8936).
//!
//! | RFC 8936 | requirement                                                    | implemented in |
//! |----------|----------------------------------------------------------------|----------------|
//! | §2.2     | `maxEvents`, `returnImmediately`; without it the request waits | [`handle`]     |
//! | §2.3     | `sets` by `jti`, and `moreAvailable`                           | `PollResponse` |
//! | §2.4     | an event comes again until it is in `ack` or `setErrs`         | [`handle`]     |

use super::{
    push::{self, Delivery},
    reader::{Acknowledged, Item, LONGEST_WAIT, Reader},
    receiver::Receiver,
};
use actix_web::{HttpResponse, http::StatusCode};
use quorate_oauth2::request::Request;
use quorate_tokens::{
    error::{Error, Result},
    response,
};
use serde::{Deserialize, Serialize, Serializer, de::IgnoredAny};
use std::{collections::BTreeMap, time::Duration};

/// Maximum number of events in an answer.
const MAX_EVENTS: usize = 256;

/// Body of a request.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Poll {
    max_events: Option<usize>,
    return_immediately: bool,
    ack: Vec<String>,
    set_errs: BTreeMap<String, IgnoredAny>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct PollResponse {
    #[serde(serialize_with = "in_order")]
    sets: Vec<(String, String)>,
    more_available: bool,
}

/// Writes the members of an object in the order of the events.
fn in_order<S: Serializer>(sets: &[(String, String)], serializer: S) -> std::result::Result<S::Ok, S::Error> {
    serializer.collect_map(sets.iter().map(|(jti, token)| (jti, token)))
}

pub async fn handle(request: &Request<'_>, receiver: &Receiver, poll: Poll) -> Result<HttpResponse> {
    let (id, _) = receiver.stream(request.app, request.params.get("stream_id"))?;
    let reader = Reader::of(request.app, &request.realm, id)?;
    if reader.settings.push.is_some() {
        return Err(Error::invalid_request("The events of this stream are pushed: change its delivery to poll it."));
    }
    if !poll.ack.is_empty() || !poll.set_errs.is_empty() {
        let mut taken = Acknowledged::default();
        poll.ack.iter().chain(poll.set_errs.keys()).for_each(|jti| taken.add(id, jti));
        reader.acknowledge(taken).await?;
        push::count(Delivery::Taken, poll.ack.len());
        push::count(Delivery::Rejected, poll.set_errs.len());
    }
    let most = poll.max_events.unwrap_or(MAX_EVENTS).min(MAX_EVENTS);
    let patience = if poll.return_immediately || most == 0 { Duration::ZERO } else { LONGEST_WAIT };
    let (reader, page) = reader.next(reader.stream.position, most, patience).await?;
    if page.items.is_empty() {
        // Otherwise events of others would be kept for this stream, and count as lost one day.
        reader.acknowledge(Acknowledged { through: page.through, ..Acknowledged::default() }).await?;
    } else if matches!(page.items.first(), Some(Item::Loss(_))) {
        push::note_loss(&reader);
    }
    let sets = page.items.iter().map(|item| item.jti(id)).zip(reader.sign(&page.items).await?).collect();
    Ok(response::json(StatusCode::OK, &PollResponse { sets, more_available: page.has_more }))
}

//! `subjectattributes`: profile attributes that a policy may return. It only supports a query whose results are plain
//! strings. Resources of the framework cannot return these, so it is a plain endpoint that follows the same rules.

use crate::routes::{PlainCall, require_session};
use actix_web::HttpResponse;
use quorate_app::state::{
    privileges::{Endpoint, Right},
    user_profile,
};
use quorate_crest::{
    Error, Head, Verb, Version,
    request::forgeable,
    response::{self, ResponseFormat},
};
use serde_json::{Value, json};

const VERSIONS: [Version; 1] = [Version(1, 0)];

/// Serves the endpoint.
pub async fn handle(call: PlainCall) -> HttpResponse {
    let mut manner = ResponseFormat::default();
    match answer(&call, &mut manner).await {
        Ok(listing) => response::write(response::ResourceResponse::Result(listing.into()), manner),
        Err(error) => response::fail(&error, manner),
    }
}

async fn answer(call: &PlainCall, manner: &mut ResponseFormat) -> Result<Value, Error> {
    if forgeable(&call.request) {
        return Err(Error::plain(403));
    }
    let head = Head::parse(&call.request)?;
    (manner.pretty, manner.protocol) = (head.pretty, head.accepted.protocol);
    manner.version = Some(head.settings.select(&VERSIONS, head.accepted.resource)?);
    let verb = head.verb(&call.body)?;
    let (_, caller) = require_session(&call.app, &call.request).await?;
    if !caller.may(Endpoint::SubjectAttributes, Right::Read, &call.realm) {
        return Err(Error::insufficient_privileges());
    }
    match (call.rest.as_slice(), verb) {
        ([], Verb::Query(_)) => Ok(json!({
            "result": user_profile::editable().collect::<Vec<_>>(),
            "resultCount": user_profile::editable().count(),
            "pagedResultsCookie": null,
            "remainingPagedResults": 0,
        })),
        ([] | [_], _) => Err(Error::unsupported()),
        (deeper, _) => Err(Error::no_route(&deeper.join("/"))),
    }
}

//! Settings of a stream: as they are stored, and as its receiver writes and reads them (SSF §6.1, §8.1.1).

use super::{POLL as POLL_ENDPOINT, SERVICE, event::EventType, receiver::Receiver};
use hyper::{Uri, header::HeaderValue};
use quorate_app::app::AppState;
use quorate_crypto::keys::KeyError;
use quorate_oauth2::request::Request;
use quorate_raft::{events::StreamId, limits::VERIFICATION_PAUSE_MS, signals::Stream};
use quorate_tokens::error::{Code, Error, Result};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::sync::Arc;

/// Delivery by push.
pub const PUSH: &str = "urn:ietf:rfc:8935";
/// Delivery by poll.
pub const POLL: &str = "urn:ietf:rfc:8936";

/// Label under which the header for a receiver is sealed.
const LABEL: &str = "authorization of a stream";

/// Maximum size of a text, in bytes.
const MAX_TEXT: usize = 1024;
/// Maximum size of the header for a receiver, in bytes.
const MAX_HEADER: usize = 8 << 10;
/// Maximum number of requested event types.
const MAX_TYPES: usize = 64;

/// Stored settings of a stream.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct StreamSettings {
    /// Issuer, in the form in which the receiver has named the realm.
    pub issuer: String,
    /// Event types that the receiver wants; `None` for all.
    requested: Option<Vec<String>>,
    description: Option<String>,
    /// Destination of pushed events; `None` if the receiver polls.
    pub push: Option<Destination>,
    /// Reason that the receiver has given for the status.
    pub reason: Option<String>,
}

/// Endpoint of a receiver.
#[derive(Clone, Serialize, Deserialize)]
pub struct Destination {
    pub url: String,
    /// Value of the header `Authorization`, sealed (G5).
    authorization: Option<String>,
}

impl Destination {
    /// Returns the value of the header `Authorization`, if there is one.
    pub fn authorization(&self, app: &AppState) -> std::result::Result<Option<String>, KeyError> {
        let decrypt = |sealed| app.keys().decrypt(LABEL, sealed, &"authorization header of an event stream");
        let opened = self.authorization.as_deref().map(decrypt).transpose()?;
        Ok(opened.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()))
    }

    /// Encrypts the header with the current master key. Returns whether it had a former one.
    pub fn reencrypt(&mut self, app: &AppState) -> std::result::Result<bool, KeyError> {
        let Some(header) = &mut self.authorization else { return Ok(false) };
        Ok(app.keys().master().reencrypt(LABEL, header)?.map(|encrypted| *header = encrypted).is_some())
    }

    /// Reads the member `delivery`. The header is never shown, so it stays as long as the address does.
    fn read(app: &AppState, delivery: &Value, former: Option<&Self>) -> Result<Option<Self>> {
        match delivery["method"].as_str() {
            Some(PUSH) => {}
            Some(POLL) => return Ok(None),
            _ => return Err(Error::invalid_request(format!("delivery.method must be {PUSH} or {POLL}."))),
        }
        let url = text("endpoint_url", &delivery["endpoint_url"])?.filter(|url| is_endpoint(app, url));
        let url =
            url.ok_or_else(|| Error::invalid_request("endpoint_url must be an https URL without a user name."))?;
        let authorization = match delivery.get("authorization_header") {
            None => former.filter(|former| former.url == url).and_then(|former| former.authorization.clone()),
            Some(Value::Null) => None,
            Some(Value::String(value)) if value.len() <= MAX_HEADER && HeaderValue::from_str(value).is_ok() => {
                Some(app.keys().encrypt(LABEL, value.as_bytes())?)
            }
            Some(_) => {
                let description = format!("authorization_header must be one line of at most {MAX_HEADER} bytes.");
                return Err(Error::invalid_request(description));
            }
        };
        Ok(Some(Self { url, authorization }))
    }
}

/// Whether events can be sent to this address. Its host is checked with each connection.
fn is_endpoint(app: &AppState, url: &str) -> bool {
    let Ok(uri) = url.parse::<Uri>() else { return false };
    let has_host = uri.authority().is_some_and(|it| !it.host().is_empty() && !it.as_str().contains('@'));
    has_host && matches!(uri.scheme_str(), Some("http" | "https")) && app.site().may_call(url)
}

/// Reads a member that is a text or null.
pub fn text(name: &str, value: &Value) -> Result<Option<String>> {
    match value {
        Value::Null => Ok(None),
        Value::String(text) if text.len() <= MAX_TEXT && !text.contains(char::is_control) => Ok(Some(text.clone())),
        _ => Err(Error::invalid_request(format!("{name} must be one line of at most {MAX_TEXT} bytes."))),
    }
}

fn types(value: &Value) -> Result<Option<Vec<String>>> {
    let fits = |types: &Vec<String>| types.len() <= MAX_TYPES && types.iter().all(|name| name.len() <= 256);
    Option::<Vec<String>>::deserialize(value).ok().filter(|types| types.as_ref().is_none_or(fits)).ok_or_else(|| {
        Error::invalid_request(format!("events_requested must be a list of at most {MAX_TYPES} URIs of 256 bytes."))
    })
}

impl StreamSettings {
    /// Returns the settings of a new stream, before the receiver has said anything.
    pub fn new(issuer: String) -> Self {
        Self { issuer, ..Self::default() }
    }

    /// Returns the settings of a stored stream.
    ///
    /// # Errors
    /// `server_error` if they cannot be read. The default would deliver event types that the receiver has excluded.
    pub fn of(stream: &Stream) -> Result<Self> {
        serde_json::from_str(&stream.settings).map_err(|_| {
            Error::new(Code::ServerError, "The stream's settings cannot be read. Delete it and create it again.")
        })
    }

    /// Returns the form in which they are stored.
    pub fn stored(&self) -> Arc<str> {
        json!(self).to_string().into()
    }

    /// Takes over what a receiver has sent. Members that it has left out are removed if it `replaces` the settings.
    ///
    /// # Errors
    /// `invalid_request`, with the name of the member.
    pub fn take(&mut self, app: &AppState, sent: &Map<String, Value>, replaces: bool) -> Result<()> {
        let member = |name: &str| sent.get(name).or(replaces.then_some(&Value::Null));
        if let Some(requested) = member("events_requested") {
            self.requested = types(requested)?;
        }
        if let Some(description) = member("description") {
            self.description = text("description", description)?;
        }
        match member("delivery") {
            Some(Value::Null) => self.push = None,
            Some(delivery) => self.push = Destination::read(app, delivery, self.push.as_ref())?,
            None => {}
        }
        Ok(())
    }

    /// Whether the receiver has asked for events of this type.
    pub fn wants(&self, event_type: EventType) -> bool {
        self.requested.as_ref().is_none_or(|requested| requested.iter().any(|uri| uri == event_type.uri()))
    }

    /// Returns the stream's configuration, as its receiver reads it.
    pub fn to_response(&self, request: &Request<'_>, receiver: &Receiver, id: StreamId) -> Value {
        let supported =
            || EventType::OFFERED.into_iter().filter(|event_type| receiver.may_get(request.app, *event_type));
        let (method, url) = match &self.push {
            Some(destination) => (PUSH, destination.url.clone()),
            None => (POLL, format!("{}?stream_id={id}", request.url_at(SERVICE, POLL_ENDPOINT))),
        };
        let mut shown = json!({
            "stream_id": id.to_string(),
            "iss": self.issuer,
            "aud": receiver.id(),
            "delivery": { "method": method, "endpoint_url": url },
            "events_supported": supported().map(EventType::uri).collect::<Vec<_>>(),
            "events_delivered": supported().filter(|it| self.wants(*it)).map(EventType::uri).collect::<Vec<_>>(),
            "min_verification_interval": VERIFICATION_PAUSE_MS / 1000,
        });
        if let Some(requested) = &self.requested {
            shown["events_requested"] = json!(requested);
        }
        if let Some(description) = &self.description {
            shown["description"] = json!(description);
        }
        shown
    }
}

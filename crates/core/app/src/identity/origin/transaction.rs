//! `X-ForgeRock-TransactionId`: one id for everything that a request causes, in this server and in upstream systems. It
//! appears in audit records and responses.

use crate::app::AppState;
use actix_web::{
    HttpMessage, HttpRequest,
    dev::ServiceResponse,
    http::header::{HeaderName, HeaderValue},
    web::Data,
};
use std::{fmt, sync::Arc};
use uuid::Uuid;

/// Header on requests and responses.
pub static HEADER: HeaderName = HeaderName::from_static("x-forgerock-transactionid");

/// Maximum length of an id taken from a request, in bytes.
const MAX_BYTES: usize = 256;

/// Transaction id of a request. Printable ASCII, because it is copied into records and headers unchanged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransactionId(Arc<str>);

impl TransactionId {
    /// Returns the id of `request`: the one sent by the caller if such ids are trusted and it is valid, else a new
    /// UUID. Repeated calls for the same request return the same id.
    pub fn of(request: &HttpRequest) -> Self {
        if let Some(known) = request.extensions().get::<Self>() {
            return known.clone();
        }
        let trusted = request.app_data::<Data<AppState>>().is_some_and(|app| app.site().trust_transaction_ids);
        let sent = request.headers().get(&HEADER).and_then(|value| value.to_str().ok()).filter(|_| trusted);
        let id = match sent.filter(|id| is_id(id)) {
            Some(id) => Self(id.into()),
            None => Self((&*Uuid::new_v4().as_hyphenated().encode_lower(&mut Uuid::encode_buffer())).into()),
        };
        request.extensions_mut().insert(id.clone());
        id
    }

    /// Returns the id that another node has given to a request; `None` if it is not valid.
    pub fn parse(id: &str) -> Option<Self> {
        is_id(id).then(|| Self(id.into()))
    }

    /// Adds the transaction id to the response, if the request has one. Requests that need no tracing have none.
    pub fn tell<B>(answer: &mut ServiceResponse<B>) {
        let id = answer.request().extensions().get::<Self>().and_then(|id| HeaderValue::from_str(&id.0).ok());
        if let Some(id) = id {
            answer.headers_mut().insert(HEADER.clone(), id);
        }
    }

    /// Returns the id as a shared string.
    pub fn shared(&self) -> Arc<str> {
        self.0.clone()
    }

    /// Returns the id.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for TransactionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

fn is_id(text: &str) -> bool {
    (1..=MAX_BYTES).contains(&text.len()) && text.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_./:+=@".contains(&b))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_is_short_and_plain() {
        for (text, fine) in [
            ("a81c7f2e-1/0", true),
            ("urn:uuid:x", true),
            ("", false),
            ("a b", false),
            ("a\tb", false),
            ("a\"b", false),
            ("{\"a\":1}", false),
        ] {
            assert_eq!(is_id(text), fine, "{text}");
        }
        assert!(is_id(&"x".repeat(256)) && !is_id(&"x".repeat(257)));
    }

    #[test]
    fn a_request_has_one_id() {
        let request =
            actix_web::test::TestRequest::default().insert_header((HEADER.clone(), "theirs")).to_http_request();
        let id = TransactionId::of(&request);
        assert_eq!(TransactionId::of(&request), id);
        assert_ne!(id.as_str(), "theirs", "nobody trusts it");
        assert!(Uuid::parse_str(id.as_str()).is_ok());
    }
}

//! Error responses (RFC 7644 §3.12).

use actix_web::{
    HttpResponse,
    http::{StatusCode, header},
};
use quorate_app::{
    app::{AttemptError, WriteError},
    state::consensus::Unavailable,
};
use serde_json::json;

pub type Result<T> = std::result::Result<T, Error>;

/// Rejection of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    pub status: u16,
    /// Value of `scimType`.
    pub kind: Option<&'static str>,
    detail: String,
    /// Whether another write came first. A mismatch with the caller's `If-Match` has the same status, but is final.
    is_conflict: bool,
}

impl Error {
    pub fn new(status: u16, detail: impl Into<String>) -> Self {
        let kind = match status {
            400 => Some("invalidValue"),
            409 => Some("uniqueness"),
            _ => None,
        };
        Self { status, kind, detail: detail.into().chars().take(1000).collect(), is_conflict: false }
    }

    /// Creates a 400 with this `scimType`.
    pub fn invalid(kind: &'static str, detail: impl Into<String>) -> Self {
        Self { kind: Some(kind), ..Self::new(400, detail) }
    }

    pub fn not_found() -> Self {
        Self::new(404, "There is no resource with this id.")
    }

    pub fn detail(&self) -> &str {
        &self.detail
    }

    /// Whether the same request may succeed later.
    pub const fn is_temporary(&self) -> bool {
        self.status == 429 || self.status >= 500
    }

    pub fn response(&self, media_type: &'static str) -> HttpResponse {
        let schemas = ["urn:ietf:params:scim:api:messages:2.0:Error"];
        let mut body = json!({"schemas": schemas, "status": self.status.to_string(), "detail": self.detail});
        if let Some(kind) = self.kind {
            body["scimType"] = kind.into();
        }
        let mut response =
            HttpResponse::build(StatusCode::from_u16(self.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR));
        match self.status {
            401 => response.insert_header((header::WWW_AUTHENTICATE, "Bearer realm=\"scim\"")),
            429 | 503 => response.insert_header((header::RETRY_AFTER, "1")),
            _ => &mut response,
        }
        .content_type(media_type)
        .body(body.to_string())
    }
}

impl From<quorate_crest::Error> for Error {
    fn from(error: quorate_crest::Error) -> Self {
        Self { is_conflict: error.is_conflict(), ..Self::new(error.code(), error.message()) }
    }
}

impl From<Unavailable> for Error {
    fn from(error: Unavailable) -> Self {
        quorate_crest::Error::from(error).into()
    }
}

impl AttemptError for Error {
    fn is_conflict(&self) -> bool {
        self.is_conflict
    }
}

impl From<WriteError> for Error {
    fn from(error: WriteError) -> Self {
        quorate_crest::Error::from(error).into()
    }
}

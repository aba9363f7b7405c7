//! The response type.

use actix_web::http::header::HeaderMap;
use serde_json::Value;

/// A response that has been read completely.
pub(crate) struct Response {
    pub status: u16,
    pub headers: HeaderMap,
    /// The body as JSON; `null` if it is something else.
    pub json: Value,
    pub text: String,
}

impl Response {
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name).and_then(|value| value.to_str().ok())
    }

    /// Returns the last value of a header, or an empty string without it.
    pub fn header_text(&self, name: &str) -> &str {
        self.headers.get_all(name).last().map_or("", |value| value.to_str().expect("a header in ASCII"))
    }

    /// Returns the body, and fails the test unless it is JSON.
    #[track_caller]
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.text).unwrap_or_else(|_| panic!("not JSON: {}", self.text))
    }

    /// Returns a string field of the body.
    #[track_caller]
    pub fn field(&self, name: &str) -> String {
        self.json[name].as_str().unwrap_or_else(|| panic!("no {name} in {}", self.text)).to_owned()
    }

    pub fn status_and_json(self) -> (u16, Value) {
        (self.status, self.json)
    }

    /// Returns status and message of a REST error.
    #[track_caller]
    pub fn error(&self) -> (u16, &str) {
        let (code, message) = (&self.json["code"], &self.json["message"]);
        assert_eq!(code.as_u64(), Some(u64::from(self.status)), "{}", self.text);
        (self.status, message.as_str().unwrap_or_default())
    }

    /// Returns status, code and description of an OAuth 2.0 error.
    #[track_caller]
    pub fn oauth2_error(&self) -> (u16, String, String) {
        let json = self.json();
        let text = |name: &str| json[name].as_str().unwrap_or_default().to_owned();
        (self.status, text("error"), text("error_description"))
    }
}

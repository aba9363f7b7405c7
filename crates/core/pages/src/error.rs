//! The page for requests that cannot be answered. It contains the object `pageData`, which AM's clients read.

use crate::{Cache, Frame, i18n::Text, script::Literal};
use actix_web::{
    HttpResponse,
    http::{
        StatusCode,
        header::{self, HeaderValue},
    },
};
use askama::Template;
use quorate_app::{audit::context, clock};
use quorate_raft::RealmPath;

/// An error to show.
pub struct Report<'r> {
    /// Status of the response.
    pub status: StatusCode,
    /// Code of the protocol: `invalid_request`.
    pub code: &'r str,
    /// Description for the developers of the client.
    pub says: &'r str,
    /// Realm of the request, if it is known.
    pub realm: &'r RealmPath,
    /// URL of the pages, for `pageData`.
    pub base_url: &'r str,
}

#[derive(Template)]
#[template(path = "error.html")]
struct Page<'p> {
    frame: &'p Frame,
    title: String,
    advice: String,
    report: &'p Report<'p>,
    /// Time and transaction, which help desks ask for.
    when: String,
}

impl Report<'_> {
    /// Returns the page. Without quorum, it loads again by itself.
    pub fn page(&self, frame: &Frame) -> HttpResponse {
        let (title, advice) = match self.status {
            StatusCode::SERVICE_UNAVAILABLE => (Text::UnavailableTitle, Text::UnavailableAdvice),
            status if status.is_server_error() => (Text::ServerErrorTitle, Text::ServerErrorAdvice),
            _ => (Text::ClientErrorTitle, Text::ClientErrorAdvice),
        };
        let transaction = context::transaction();
        let when = format!("{} {}", crate::moment(clock::now()), transaction.as_deref().unwrap_or_default());
        let page = Page { frame, title: frame.say(title), advice: frame.say(advice), report: self, when };
        let mut response = frame.send(self.status, Cache::Never, &page);
        let headers = response.headers_mut();
        // The address of a faulty request is nobody else's business, and there is no form that needs an origin.
        headers.insert(header::REFERRER_POLICY, HeaderValue::from_static("no-referrer"));
        if self.status == StatusCode::SERVICE_UNAVAILABLE && frame.can_reload {
            headers.insert(header::REFRESH, HeaderValue::from_static("5"));
        }
        response
    }
}

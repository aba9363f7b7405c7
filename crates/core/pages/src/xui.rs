//! The page behind old bookmarks.

use crate::{Cache, Frame, i18n::Text};
use actix_web::{HttpResponse, http::StatusCode};
use askama::Template;

#[derive(Template)]
#[template(path = "xui.html")]
struct Page<'p> {
    frame: &'p Frame,
    title: String,
    links: [(String, String); 3],
}

/// Returns the page; `links` lead to login, account and logout.
pub fn page(frame: &Frame, links: [(String, String); 3]) -> HttpResponse {
    frame.send(StatusCode::OK, Cache::ForBack, &Page { frame, title: frame.say(Text::OnwardTitle), links })
}

//! The way out of a form: a page that sends the browser on by itself, and has a link besides.

use crate::{Cache, Frame, i18n::Text, link::Href};
use actix_web::{
    HttpResponse,
    http::{StatusCode, header},
};
use askama::Template;

#[derive(Template)]
#[template(path = "onward.html")]
struct Page<'p> {
    frame: &'p Frame,
    title: String,
    to: &'p Href,
}

/// Sends the browser on to `url` after a form. A redirect would be stopped by `form-action` as soon as it leads to
/// another origin, directly or through further redirects.
pub fn onward(frame: &Frame, url: &str) -> HttpResponse {
    let to = Href::new(url);
    let page = Page { frame, title: frame.say(Text::OnwardTitle), to: &to };
    let mut response = frame.send(StatusCode::OK, Cache::Never, &page);
    if let Some(refresh) = to.refresh() {
        response.headers_mut().insert(header::REFRESH, refresh);
    }
    response
}

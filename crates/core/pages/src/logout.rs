//! Pages about the end of a session. A GET only asks: links in mails and pictures of other sites end nothing.

use crate::{Cache, Frame, i18n::Text};
use actix_web::{HttpResponse, http::StatusCode};
use askama::Template;

#[derive(Template)]
#[template(path = "logout.html")]
struct Page<'p> {
    frame: &'p Frame,
    title: String,
    action: &'p str,
    fields: &'p [(&'p str, &'p str)],
    user: &'p str,
}

/// Returns the page that asks `user` whether to sign out. The form posts `fields`, with the proof `csrf` among them, to
/// `action`.
pub fn confirm(frame: &Frame, action: &str, fields: &[(&str, &str)], user: &str) -> HttpResponse {
    let page = Page { frame, title: frame.say(Text::LogoutTitle), action, fields, user };
    frame.send(StatusCode::OK, Cache::ForBack, &page)
}

/// Returns the page after the end of a session. `sign_in` is the address of the login.
pub fn done(frame: &Frame, sign_in: &str) -> HttpResponse {
    let again = (frame.say(Text::SignInAgain), sign_in);
    frame.note(StatusCode::OK, Text::SignedOutTitle, Text::SignedOutAdvice, Some(again))
}

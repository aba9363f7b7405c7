//! The page that asks before a change of an account that ends access or cannot be undone.

use crate::{Cache, Frame, i18n::Text};
use actix_web::{HttpResponse, http::StatusCode};
use askama::Template;

/// A change that waits for the user's confirmation.
pub struct Confirmation {
    /// The question.
    pub title: Text,
    /// What the change applies to; empty if the question says it.
    pub subject: String,
    /// What the change causes.
    pub effect: Text,
    /// Label of the button that makes the change.
    pub button: Text,
    /// Whether the form asks for the current password.
    pub needs_password: bool,
}

#[derive(Template)]
#[template(path = "confirmation.html")]
struct Page<'p> {
    frame: &'p Frame,
    title: String,
    effect: String,
    button: String,
    confirmation: &'p Confirmation,
    action: &'p str,
    fields: &'p [(&'p str, &'p str)],
}

impl Confirmation {
    /// Returns the page. Its form posts `fields` to `action`, which is also where cancelling leads.
    pub fn page(&self, frame: &Frame, action: &str, fields: &[(&str, &str)]) -> HttpResponse {
        let page = Page {
            frame,
            title: frame.say(self.title),
            effect: frame.say(self.effect),
            button: frame.say(self.button),
            confirmation: self,
            action,
            fields,
        };
        frame.send(StatusCode::OK, Cache::Never, &page)
    }
}

//! Pages that connect a device without keyboard (RFC 8628 §3.3): enter its code, confirm, done.
//!
//! Programs that decide without a browser find the result in `pageData`, as on AM's pages.

use crate::{Cache, Frame, i18n::Text};
use actix_web::{HttpResponse, http::StatusCode};
use askama::Template;

/// Message above the field for the code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Problem {
    /// No device waits with this code.
    Unknown,
    /// Too many wrong codes: the next one is accepted in this many minutes.
    Paused(u64),
}

#[derive(Template)]
#[template(path = "device-enter.html")]
struct Enter<'p> {
    frame: &'p Frame,
    title: String,
    action: &'p str,
    code: &'p str,
    problem: Option<String>,
    is_unknown: bool,
}

/// Returns the page that asks for the code of a device. It sends `user_code` by GET to `action`; `code` is filled in.
pub fn enter(frame: &Frame, action: &str, code: &str, problem: Option<Problem>) -> HttpResponse {
    let told = problem.map(|problem| match problem {
        Problem::Unknown => frame.say(Text::DeviceUnknown),
        Problem::Paused(minutes) => frame.speech.tell(Text::DevicePaused, &[("minutes", minutes.into())]),
    });
    let status = match problem {
        Some(Problem::Paused(_)) => StatusCode::TOO_MANY_REQUESTS,
        Some(Problem::Unknown) | None => StatusCode::OK,
    };
    let is_unknown = problem == Some(Problem::Unknown);
    let page = Enter { frame, title: frame.say(Text::DeviceTitle), action, code, problem: told, is_unknown };
    frame.send(status, Cache::ForBack, &page)
}

/// Device that waits for a decision.
pub struct Waiting<'d> {
    /// Path that the form is posted to. It sends `decision=allow` or `decision=deny`.
    pub action: &'d str,
    /// Hidden fields: the code, and the proof `csrf` (see [`csrf::Decision`](crate::csrf::Decision)).
    pub fields: Vec<(&'d str, &'d str)>,
    /// Name of the client.
    pub client: &'d str,
    /// Whether the client chose its name itself, and has not been verified.
    pub is_unknown: bool,
    /// Code as the device shows it.
    pub code: &'d str,
    /// Name of the user who is signed in.
    pub owner: &'d str,
    /// Descriptions of what the client asks for.
    pub scopes: &'d [String],
}

#[derive(Template)]
#[template(path = "device-confirm.html")]
struct Confirm<'p> {
    frame: &'p Frame,
    title: String,
    ask: &'p Waiting<'p>,
}

/// Returns the page that shows client, code and scopes, and asks whether to connect the device.
pub fn confirm(frame: &Frame, ask: &Waiting<'_>) -> HttpResponse {
    let title = frame.speech.tell(Text::DeviceConfirmTitle, &[("client", ask.client.into())]);
    frame.send(StatusCode::OK, Cache::ForBack, &Confirm { frame, title, ask })
}

#[derive(Template)]
#[template(path = "device-done.html")]
struct Done<'p> {
    frame: &'p Frame,
    title: String,
    text: String,
}

/// Returns the last page: the person goes on at the device.
pub fn done(frame: &Frame, is_allowed: bool) -> HttpResponse {
    let (title, text) = match is_allowed {
        true => (Text::DeviceConnected, Text::DeviceConnectedAdvice),
        false => (Text::DeviceRefused, Text::DeviceRefusedAdvice),
    };
    frame.send(StatusCode::OK, Cache::Never, &Done { frame, title: frame.say(title), text: frame.say(text) })
}

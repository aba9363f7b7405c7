//! Journeys that wait until somebody follows a link in a mail.
//!
//! A GET of the link only asks whether to go on, because scanners of mails open all links. The form goes on.

use super::Login;
use crate::login::page::Step;
use actix_web::{HttpResponse, http::StatusCode};
use quorate_authn::journey::{
    callback::Kind,
    nodes::mail::SUSPENDED,
    prompt::Prompt,
    suspended::{self, SUSPENDED_ID},
};
use quorate_pages::i18n::Text;
use serde_json::Value;

impl Login<'_> {
    /// Returns the id of the link that was followed.
    pub(super) fn link(&self) -> Option<&str> {
        self.visit.query.get(SUSPENDED_ID)
    }

    /// Asks whether to go on.
    pub(super) fn ask_to_go_on(&self, id: &str, problem: Option<Text>) -> HttpResponse {
        let frame = &self.visit.frame;
        if !suspended::is_pending(self.state, &self.visit.realm, id) {
            let anew = self.visit.link("UI/Login", &[]);
            let again = Some((frame.say(Text::SignIn), &*anew));
            return frame.note(StatusCode::OK, Text::LinkOverTitle, Text::LinkOver, again);
        }
        let Ok(csrf) = self.proof() else { return self.unsigned() };
        let prompt = Prompt {
            header: Some(frame.say(Text::LinkTitle)),
            description: Some(frame.say(Text::LinkAdvice)),
            ..Prompt::default()
        };
        let action = self.visit.http.uri().path_and_query().map(|address| address.as_str()).unwrap_or_default();
        let problem = problem.map(|problem| frame.say(problem));
        let step = Step { fields: vec![("csrf", &csrf)], problem, ..Step::confirmation(action, &prompt) };
        self.with_proof(step.page(frame))
    }

    /// Tells that a mail is on its way.
    pub(super) fn suspended(&self, prompt: &Prompt) -> HttpResponse {
        let frame = &self.visit.frame;
        let told = prompt.callbacks.iter().find(|callback| callback.kind() == Kind::SuspendedTextOutput);
        let text = match told.and_then(|callback| callback.output("message")).and_then(Value::as_str) {
            Some(text) if text != SUSPENDED => text.to_owned(),
            _ => frame.say(Text::Suspended),
        };
        frame.tell(StatusCode::OK, frame.say(Text::SuspendedTitle), text, None)
    }
}

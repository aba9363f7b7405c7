//! The page that asks whether a client may have access (RFC 6749 §10.2).

use crate::{Cache, Frame, i18n::Text};
use actix_web::{HttpResponse, http::StatusCode};
use askama::Template;

/// Request for access, as the resource owner sees it.
pub struct Consent<'c> {
    /// Path that the form is sent to.
    pub action: &'c str,
    /// Hidden fields with the request and its proof.
    pub fields: Vec<(&'c str, &'c str)>,
    /// Name of the client.
    pub client: &'c str,
    /// Whether the client chose its name itself, and nobody has checked it.
    pub is_unknown: bool,
    /// Host that publishes the client's metadata document.
    pub publisher: Option<&'c str>,
    /// Description of the client.
    pub description: Option<&'c str>,
    /// Labels and addresses of the client's own pages.
    pub links: Vec<(String, &'c str)>,
    /// Name of the resource owner.
    pub owner: &'c str,
    /// Link to a login as somebody else, which then comes back here.
    pub other_owner: Option<String>,
    /// Descriptions of what the client asks for.
    pub scopes: &'c [String],
    /// Whether the client asks for the owner's rights at this server.
    pub is_administrative: bool,
    /// Host that the browser goes back to, whatever the decision.
    pub back_to: Option<&'c str>,
    /// Whether the decision can be saved. The form then has the field `save_consent`.
    pub can_save: bool,
}

#[derive(Template)]
#[template(path = "consent.html")]
struct Page<'p> {
    frame: &'p Frame,
    title: String,
    ask: &'p Consent<'p>,
}

impl Consent<'_> {
    /// Returns the page. Its form sends `decision=allow` or `decision=deny`.
    pub fn page(&self, frame: &Frame) -> HttpResponse {
        let question = if self.is_administrative { Text::ConsentActTitle } else { Text::ConsentTitle };
        let title = frame.speech.tell(question, &[("client", self.client.into())]);
        frame.send(StatusCode::OK, Cache::ForBack, &Page { frame, title, ask: self })
    }

    /// Letter that stands for a client without a logo.
    fn initial(&self) -> String {
        self.client.chars().find(|c| c.is_alphanumeric()).map(|c| c.to_uppercase().collect()).unwrap_or_default()
    }
}

//! The page that posts an authorization response to the client (OAuth 2.0 Form Post Response Mode).

use crate::{Cache, Frame, i18n::Text, link::Href};
use actix_web::{
    HttpResponse,
    http::{
        StatusCode,
        header::{self, HeaderValue},
    },
};
use askama::Template;

#[derive(Template)]
#[template(path = "form-post.html")]
struct Page<'p> {
    frame: &'p Frame,
    title: String,
    action: &'p Href,
    fields: &'p [(&'p str, &'p str)],
}

/// Returns the page with a form that posts `fields` to `action` by itself. Without script, people press its button.
///
/// The policy of this page has no `form-action`: browsers would apply it to the client's own redirects, too. And clients
/// may load the page in a frame, as they do with redirects to ask whether the user is still signed in.
pub fn form_post(frame: &Frame, action: &str, fields: &[(&str, &str)]) -> HttpResponse {
    let page = Page { frame, title: frame.say(Text::OnwardTitle), action: &Href::new(action), fields };
    let mut response = frame.send(StatusCode::OK, Cache::Never, &page);
    let policy = response.headers().get(header::CONTENT_SECURITY_POLICY).and_then(|policy| policy.to_str().ok());
    let policy = policy.unwrap_or_default().replace("form-action 'self'; ", "").replace("; frame-ancestors 'self'", "");
    response.headers_mut().remove(header::X_FRAME_OPTIONS);
    if let Ok(policy) = HeaderValue::try_from(policy) {
        response.headers_mut().insert(header::CONTENT_SECURITY_POLICY, policy);
    }
    response
}

//! `UI/Login?preview`: the login page in the look that a realm has drafted, for its administrators.

use super::Visit;
use crate::login::page::Step;
use actix_web::{HttpRequest, HttpResponse, guard::GuardContext, http::StatusCode, web};
use quorate_app::{
    app::{AppState, consistent::Consistent},
    identity::caller::Accept,
    state::privileges::{Endpoint, Right},
};
use quorate_authn::journey::{callback::Callback, prompt::Prompt};
use quorate_pages::i18n::Text;
use quorate_raft::RealmPath;

/// Whether an address asks for the draft.
pub fn is_asked(context: &GuardContext<'_>) -> bool {
    form_urlencoded::parse(context.head().uri.query().unwrap_or_default().as_bytes()).any(|(name, _)| name == "preview")
}

/// Whether the caller may read the realm's draft.
pub fn is_allowed(state: Consistent<'_>, http: &HttpRequest, realm: &RealmPath) -> bool {
    let caller = state.authenticate(http, Accept::Session);
    caller.is_some_and(|caller| caller.may(Endpoint::Configuration, Right::Read, realm))
}

/// Shows a form for name and password, as the client `client` would get it. No journey starts, and its answers are not read.
pub async fn show(app: web::Data<AppState>, http: HttpRequest) -> HttpResponse {
    let visit = match Visit::of(app.clone(), http).await {
        Ok(visit) => visit,
        Err(page) => return page,
    };
    let state = match app.read_barrier().await {
        Ok(state) => state,
        Err(unavailable) => return visit.unavailable(unavailable),
    };
    let Visit { http, realm, query, frame, .. } = visit;
    if !is_allowed(state, &http, &realm) {
        return frame.note(StatusCode::FORBIDDEN, Text::ClientErrorTitle, Text::PreviewRefused, None);
    }
    let (client, here) = (query.get("client"), format!("{}?{}", http.path(), http.query_string()));
    let callbacks = vec![Callback::name("User Name", ""), Callback::password("Password")];
    let step = Step {
        action: &here,
        fields: Vec::new(),
        prompt: &Prompt { callbacks, ..Prompt::default() },
        client,
        username: None,
        name: None,
        problem: None,
        again: None,
        restart: &here,
        cancel: None,
    };
    step.page(&frame.previewing(&app, &realm, client))
}

//! The page behind an invitation. GET asks for a password, and POST sets it.

use crate::{Fields, Visit, login::page::Step};
use actix_web::{HttpRequest, HttpResponse, http::StatusCode, web};
use quorate_app::{app::AppState, state::consensus::Unavailable};
use quorate_authn::{
    invitation::Invitation,
    journey::{callback::Callback, prompt::Prompt},
    password_policy::{self, ChosenBy},
};
use quorate_crypto::passwords::is_secret;
use quorate_pages::i18n::Text;

/// Shows the form, or sets the password. The link is the proof, so neither a session nor a CSRF token is needed.
pub async fn handle(app: web::Data<AppState>, http: HttpRequest, payload: web::Payload) -> HttpResponse {
    let mut visit = match Visit::of(app.clone(), http).await {
        Ok(visit) => visit,
        Err(page) => return page,
    };
    let form = if visit.http.method().is_safe() { None } else { Some(Fields::receive(payload).await) };
    let state = match app.read_barrier().await {
        Ok(state) => state,
        Err(unavailable) => return visit.unavailable(unavailable),
    };
    let Some((invitation, entry)) = Invitation::open(state, visit.query.get("token").unwrap_or_default()) else {
        return visit.frame.note(StatusCode::OK, Text::LinkOverTitle, Text::LinkOver, None);
    };
    let user = invitation.user.clone();
    (visit.frame, visit.realm) = (visit.frame.looking(&app, &user.realm, None), user.realm.clone());
    let (frame, mut problem) = (&visit.frame, None);
    if let Some(form) = &form {
        let [password, repeated] = ["IDToken1", "IDToken2"].map(|name| form.get(name).unwrap_or_default());
        problem = match password_policy::check_for(&app, &user, password, ChosenBy::User) {
            _ if password != repeated => Some(frame.say(Text::PasswordMismatch)),
            Err(password_policy::Violation::Common) => Some(frame.say(Text::CommonPassword)),
            Err(violation) => Some(format!("{} {violation}", frame.say(Text::NotSaved))),
            Ok(()) if !is_secret(password) => Some(frame.say(Text::NotAccepted)),
            Ok(()) => {
                let Ok(hash) = app.passwords().hash(password).await else {
                    return visit.unavailable(Unavailable::Overloaded);
                };
                if invitation.accept(state, &entry, hash).await.is_err() {
                    return visit.unavailable(Unavailable::Unknown);
                }
                let next = (frame.say(Text::SignIn), &*visit.link("UI/Login", &[]));
                return frame.note(StatusCode::OK, Text::NewPassword, Text::DonePassword, Some(next));
            }
        };
    }
    let callbacks = vec![Callback::password("New Password"), Callback::password("Confirm Password")];
    let name = entry.user_name(&user.id).to_owned();
    let prompt = Prompt { header: Some(frame.say(Text::NewPassword)), callbacks, ..Prompt::default() };
    let action = visit.http.uri().path_and_query().map(|address| address.as_str()).unwrap_or_default();
    Step { problem, username: Some(&name), restart: "", ..Step::confirmation(action, &prompt) }.page(frame)
}

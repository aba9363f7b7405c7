//! The page behind a link that verifies an email address. GET asks and POST verifies, because mail scanners open links.

use crate::{Visit, login::page::Step};
use actix_web::{HttpRequest, HttpResponse, http::StatusCode, web};
use quorate_app::{
    app::AppState,
    state::{consensus::Unavailable, principal::name_of},
};
use quorate_authn::{
    email::{self, Link},
    journey::prompt::Prompt,
};
use quorate_pages::i18n::Text;

/// Shows the account and the address, or verifies the address. The link is the proof, so no session is needed.
pub async fn handle(app: web::Data<AppState>, http: HttpRequest) -> HttpResponse {
    let mut visit = match Visit::of(app.clone(), http).await {
        Ok(visit) => visit,
        Err(page) => return page,
    };
    let link = match app.read_barrier().await {
        Ok(state) => Link::open(state, visit.query.get("token").unwrap_or_default()),
        Err(unavailable) => return visit.unavailable(unavailable),
    };
    let Some(Link { user, address, .. }) = link else {
        return visit.frame.note(StatusCode::OK, Text::LinkOverTitle, Text::LinkOver, None);
    };
    (visit.frame, visit.realm) = (visit.frame.looking(&app, &user.realm, None), user.realm.clone());
    let frame = &visit.frame;
    if !visit.http.method().is_safe() {
        let Ok(is_verified) = email::confirm(&app, &user, &address).await else {
            return visit.unavailable(Unavailable::Unknown);
        };
        let text = if is_verified { Text::VerifyDone } else { Text::VerifyTaken };
        return frame.note(
            StatusCode::OK,
            Text::VerifyTitle,
            text,
            Some((frame.say(Text::AccountTitle), &visit.link("account", &[]))),
        );
    }
    let advice = frame
        .speech
        .tell(Text::VerifyAdvice, &[("name", name_of(app.views(), &user).into()), ("address", address.into())]);
    let prompt = Prompt { header: Some(frame.say(Text::VerifyTitle)), description: Some(advice), ..Prompt::default() };
    let action = visit.http.uri().path_and_query().map(|address| address.as_str()).unwrap_or_default();
    Step::confirmation(action, &prompt).page(frame)
}

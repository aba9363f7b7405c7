//! Signing out. GET asks and POST ends the session, so that no link and no picture can end one.

use super::{Fields, Visit, signed_in};
use actix_web::{HttpRequest, HttpResponse, http::StatusCode, web};
use quorate_app::{
    app::AppState,
    identity::{
        base_url::BaseUrl,
        caller::{Accept, Caller},
        sessions::{self, cookies},
    },
};
use quorate_authn::journey::goto;
use quorate_pages::{
    csrf,
    csrf::{Browser, Decision},
    i18n::Text,
    logout,
};
use quorate_tokens::response;

/// Asks whether to sign out.
pub async fn ask(app: web::Data<AppState>, http: HttpRequest) -> HttpResponse {
    match LogoutVisit::of(app, http).await {
        Ok(leaving) => leaving.ask(),
        Err(page) => page,
    }
}

/// Ends the session.
pub async fn end(app: web::Data<AppState>, http: HttpRequest, payload: web::Payload) -> HttpResponse {
    if csrf::may_have_withheld_cookie(&app, &http) {
        return response::redirect(
            StatusCode::SEE_OTHER,
            &format!("{}/UI/Logout?{}", app.site().context_path, http.query_string()),
        );
    }
    let leaving = match LogoutVisit::of(app, http).await {
        Ok(leaving) => leaving,
        Err(page) => return page,
    };
    let form = Fields::receive(payload).await;
    let LogoutVisit { visit, caller } = &leaving;
    if !decision(caller).is_proved(&visit.app, &visit.http, form.get("csrf").unwrap_or_default()) {
        return leaving.ask();
    }
    if let Err(unavailable) = sessions::end(&visit.app, caller).await {
        return visit.unavailable(unavailable);
    }
    let mut response = signed_out(visit);
    cookies::withdraw_with_answer(&visit.app, &visit.http, caller.realm());
    cookies::amend(&visit.http, &mut response);
    if let Some(cookie) = Browser::renewed().cookie(&visit.app, &visit.http) {
        // Its name and value are plain.
        let _ = response.add_cookie(&cookie);
    }
    response
}

fn decision(caller: &Caller) -> Decision<'_> {
    Decision { form: "sign_out", session: &caller.hash, about: "" }
}

/// Leads to `goto`, or says that nobody is signed in.
fn signed_out(visit: &Visit) -> HttpResponse {
    let own = BaseUrl::in_realm(&visit.app, &visit.realm, &visit.http);
    match visit.query.get("goto").filter(|url| goto::is_valid(&visit.app, &visit.realm, &own, url)) {
        Some(goto) => visit.leave(goto),
        None => logout::done(&visit.frame, &visit.link("UI/Login", &[])),
    }
}

/// Somebody who is signed in and may want to leave.
struct LogoutVisit {
    visit: Visit,
    caller: Caller,
}

impl LogoutVisit {
    /// Recognizes the session. `Err` is the answer for whoever has none. Their cookies stay: a browser may have left them
    /// out, because another site has sent it here.
    async fn of(app: web::Data<AppState>, http: HttpRequest) -> Result<Self, HttpResponse> {
        let visit = Visit::of(app.clone(), http).await?;
        match signed_in(&app, &visit.http, Accept::IncompleteSession).await {
            Ok(Some((_, caller))) => Ok(Self { visit: visit.of_caller(&caller), caller }),
            Ok(None) => Err(signed_out(&visit)),
            Err(unavailable) => Err(visit.unavailable(unavailable)),
        }
    }

    fn ask(&self) -> HttpResponse {
        let Visit { app, http, frame, .. } = &self.visit;
        let Ok(csrf) = decision(&self.caller).sign(app) else {
            return frame.note(
                StatusCode::INTERNAL_SERVER_ERROR,
                Text::ServerErrorTitle,
                Text::ServerErrorAdvice,
                None,
            );
        };
        let action = http.uri().path_and_query().map(|address| address.as_str()).unwrap_or_default();
        logout::confirm(frame, action, &[("csrf", &csrf)], &self.caller.present_name(app.views()))
    }
}

//! Backchannel requests on the account page: lists those that wait, and takes the user's answer.

use super::{Fields, Visit, signed_in, unavailable_page};
use actix_web::{HttpRequest, HttpResponse, http::StatusCode, web};
use quorate_app::{
    app::AppState,
    identity::caller::{Accept, Caller},
    request::accepted_locales,
};
use quorate_crypto::keys::KeyError;
use quorate_oauth2::{
    authorization::{authorization_details, consent, requirements::Requirements},
    endpoints::backchannel::approval::Approval,
};
use quorate_pages::{approvals::WaitingRequest, csrf::Decision, i18n::Text, moment};
use quorate_tokens::settings::provider::Provider;

fn decision<'d>(caller: &'d Caller, request: &'d str) -> Decision<'d> {
    Decision { form: "approval", session: &caller.hash, about: request }
}

/// Returns the requests that wait for the caller.
pub(super) fn waiting(visit: &Visit, caller: &Caller) -> Result<Vec<WaitingRequest>, KeyError> {
    let app = &visit.app;
    let locales = accepted_locales(visit.http.headers(), Some(visit.frame.speech.language().tag));
    let account = format!("{}/account", app.site().context_path);
    let login = |required: Requirements| {
        let parameters = required.login_parameters();
        let parameters = parameters.iter().map(|(name, value)| (*name, &**value));
        visit.link("UI/Login", &parameters.chain([("goto", &*account)]).collect::<Vec<_>>())
    };
    let all = Approval::all(app, caller);
    let mut shown = Vec::new();
    for approval in &all {
        let Approval { request, client, .. } = approval;
        let provider = Provider::of(app, request.realm());
        let mut asks =
            consent::descriptions(app, request.realm(), client, &provider, &locales, &request.contents.scope);
        asks.extend(request.contents.details.iter().map(authorization_details::described));
        shown.push(WaitingRequest {
            id: request.name(),
            csrf: decision(caller, &request.name()).sign(app)?,
            client: client.name(&locales, request.client_id()).to_owned(),
            is_unknown: consent::is_unverified(app, request.realm(), client, &request.contents.scope),
            message: request.contents.message.clone(),
            asks,
            until: moment(request.record.expires),
            login: approval.needs_login(app, &visit.http).map(login),
        });
    }
    Ok(shown)
}

/// Takes the answer to one request.
pub async fn answer(app: web::Data<AppState>, http: HttpRequest, payload: web::Payload) -> HttpResponse {
    let form = Fields::receive(payload).await;
    let visit = match Visit::of(app, http).await {
        Ok(visit) => visit,
        Err(page) => return page,
    };
    let account = format!("{}/account", visit.app.site().context_path);
    let caller = match signed_in(&visit.app, &visit.http, Accept::Session).await {
        Ok(Some((_, caller))) => caller,
        Ok(None) => return visit.leave(&account),
        Err(unavailable) => return visit.unavailable(unavailable),
    };
    let Visit { app, http, frame, .. } = &visit.of_caller(&caller);
    let note = |status, title, text| frame.note(status, title, text, Some((frame.say(Text::AccountTitle), &account)));
    let [id, csrf, answer] = ["id", "csrf", "decision"].map(|name| form.get(name).unwrap_or_default());
    if !decision(&caller, id).is_proved(app, http, csrf) {
        return note(StatusCode::BAD_REQUEST, Text::ApprovalNotTaken, Text::FormExpired);
    }
    let allows = answer == "allow";
    let taken = match Approval::all(app, &caller).into_iter().find(|approval| approval.request.name() == id) {
        Some(approval) if allows => approval.allow(app, http).await,
        Some(approval) => approval.request.decide(app, None).await,
        None => Ok(false),
    };
    match taken {
        Ok(true) if allows => note(StatusCode::OK, Text::ApprovalAllowed, Text::ApprovalAllowedAdvice),
        Ok(true) => note(StatusCode::OK, Text::ApprovalDenied, Text::ApprovalDeniedAdvice),
        Ok(false) => note(StatusCode::CONFLICT, Text::ApprovalNotTaken, Text::ApprovalOver),
        Err(error) if error.is_unavailable() => unavailable_page(app, frame, 1),
        Err(error) => consent::error_page(app, http, Some(caller.realm()), &error),
    }
}

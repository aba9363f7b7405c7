//! Who gets the console at its URLs, and where its users can sign in.
//!
//! A URL of the console names its realm. The users of that realm may have rights there, and so may the administrators of
//! each realm above it, so the login offers all of these realms. The REST API checks each request; the checks here only
//! choose the page.

use super::{Fields, Visit, console, signed_in};
use actix_web::{HttpRequest, HttpResponse, http::StatusCode, web};
use quorate_app::{
    app::AppState,
    identity::{
        caller::{Accept, Caller},
        realms::{self, InPath},
    },
};
use quorate_pages::{Frame, i18n::Text, link::Href};
use quorate_raft::RealmPath;
use quorate_tokens::response;

/// Returns the URL of a realm's console, without the origin.
pub fn url(app: &AppState, realm: &RealmPath) -> String {
    response::with_query(format!("{}/console/", app.site().context_path), [("realm", realm.as_str())])
}

/// Whether the console is served, and the caller has a privilege or owns something in `realm`.
pub fn is_open(app: &AppState, caller: &Caller, realm: &RealmPath) -> bool {
    // Privileges also apply in the realms below, and ownership does not.
    let has_rights = match realm == caller.realm() {
        true => caller.has_duties(app.views()),
        false => !caller.privileges_in(realm).is_empty(),
    };

    app.site().console && has_rights
}

/// Returns the console, or a page that tells a user why it is not for them.
pub async fn show(app: web::Data<AppState>, http: HttpRequest) -> HttpResponse {
    let context = &app.site().context_path;
    let account = format!("{context}/account");
    if !app.site().console {
        return response::redirect(StatusCode::FOUND, &account);
    }

    // Without a session, the console asks for a login. If the session cannot be checked, it says so.
    let Ok(Some((_, caller))) = signed_in(&app, &http, Accept::Session).await else {
        return console::page(context);
    };

    let query = Fields::parse(http.query_string().as_bytes());
    let Some(named) = query.get("realm") else {
        // This is where a login without `goto` leads, so users who administer nothing get their account page.
        return match is_open(&app, &caller, caller.realm()) {
            true => console::page(context),
            false => response::redirect(StatusCode::FOUND, &account),
        };
    };

    let Ok(realm) = realms::find(&app, &http, &InPath::Nothing, Some(named)) else {
        return unknown_realm(&app, &http, &caller);
    };
    if named != realm.as_str() {
        return response::redirect(StatusCode::FOUND, &with_realm(&http, &query, &realm));
    }
    if is_open(&app, &caller, &realm) {
        return console::page(context);
    }

    match Visit::of(app.clone(), http).await {
        Ok(visit) => no_access(visit, &caller),
        Err(page) => page,
    }
}

/// Returns the URL of the request with the realm's path instead of an alias or another spelling.
fn with_realm(http: &HttpRequest, query: &Fields, realm: &RealmPath) -> String {
    let others = query.0.iter().filter(|(name, _)| name != "realm");
    let others = others.map(|(name, value)| (name.as_str(), value.as_str()));

    response::with_query(http.path().to_owned(), [("realm", realm.as_str())].into_iter().chain(others))
}

fn unknown_realm(app: &AppState, http: &HttpRequest, caller: &Caller) -> HttpResponse {
    let frame = Frame::of(app, caller.realm(), http, None);
    let home = format!("{}/console", app.site().context_path);
    let onward = (frame.say(Text::GoOn), home.as_str());

    frame.note(StatusCode::NOT_FOUND, Text::Console, Text::ConsoleNoRealm, Some(onward))
}

/// Returns the page for a user without rights in the realm of the URL. It offers a login that returns to that URL.
fn no_access(mut visit: Visit, caller: &Caller) -> HttpResponse {
    let here = visit.http.uri().path_and_query().map(|url| url.as_str()).unwrap_or_default();
    let login = visit.link("UI/Login", &[("goto", here), ("arg", "newsession")]);

    let account = format!("{}/account", visit.app.site().context_path);
    visit.frame.alternatives = vec![(Href::new(&account), visit.frame.say(Text::AccountTitle))];

    let frame = &visit.frame;
    let values = [
        ("name", caller.present_name(visit.app.views()).into()),
        ("own", caller.realm().as_str().into()),
        ("realm", visit.realm.as_str().into()),
    ];
    let text = frame.speech.tell(Text::ConsoleNoAccess, &values);

    frame.tell(StatusCode::FORBIDDEN, frame.say(Text::Console), text, Some((frame.say(Text::SignInOther), &login)))
}

/// Returns links to the logins of other realms, if the login with this `query` leads to the console. `current` is its
/// realm, if that exists.
pub(crate) fn other_logins(
    app: &AppState,
    http: &HttpRequest,
    query: &Fields,
    current: Option<&RealmPath>,
    frame: &Frame,
) -> Vec<(Href, String)> {
    let context = &app.site().context_path;

    // The trial of a journey also returns to the console, but signs nobody in.
    let Some(goto) = query.get("goto").filter(|_| query.get("noSession").is_none()) else { return Vec::new() };
    let (path, parameters) = goto.split_once('?').unwrap_or((goto, ""));
    if !format!("{path}/").starts_with(&format!("{context}/console/")) {
        return Vec::new();
    }

    let parameters = Fields::parse(parameters.as_bytes());
    let linked =
        realms::find(app, http, &InPath::Nothing, parameters.get("realm")).unwrap_or_else(|_| RealmPath::root());

    let link = |realm: RealmPath| {
        let kept = ["arg", "locale"].into_iter().filter_map(|name| Some((name, query.get(name)?)));
        let pairs = [("realm", realm.as_str()), ("goto", goto)].into_iter().chain(kept);
        let url = response::with_query(format!("{context}/UI/Login"), pairs);

        let text = match realm == RealmPath::root() {
            true => frame.say(Text::SignInTopLevel),
            false => frame.speech.tell(Text::SignInToRealm, &[("realm", realm.as_str().into())]),
        };
        (Href::new(&url), text)
    };

    with_ancestors(&linked).into_iter().filter(|realm| Some(realm) != current).map(link).collect()
}

/// Returns `realm` and the realms above it, up to the top-level realm.
fn with_ancestors(realm: &RealmPath) -> Vec<RealmPath> {
    let mut all = Vec::new();
    let mut path = realm.as_str().trim_end_matches('/');
    while let Some((parent, _)) = path.rsplit_once('/') {
        all.push(RealmPath::from(path));
        path = parent;
    }

    all.push(RealmPath::root());
    all
}

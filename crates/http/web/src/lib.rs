//! Addresses that people open in a browser. [`quorate_pages`] draws the answers.
//!
//! | path below the context path | answer                                             | implemented in |
//! |-----------------------------|----------------------------------------------------|----------------|
//! | `UI/Login`                  | GET starts a journey, POST answers a step          | [`login`]      |
//! | `UI/Login?preview`          | the drafted look, for administrators               | `preview`      |
//! | `UI/Logout`                 | GET asks, POST ends the session                    | [`logout`]     |
//! | `UI/logo/…`                 | the logo of the realm                              | `logo`         |
//! | `UI/passkey/…`              | the script that asks for passkeys                  | [`passkey`]    |
//! | `XUI/…`                     | forwards the bookmarks of AM's pages               | [`xui`]        |
//! | none, `oauth2c/OAuthProxy.jsp` | where the login leads without `goto`            | `home`         |
//! | `oauth2/client/form_post/…` | takes what other providers post                    | [`login::social_login`] |
//! | `account`                   | profile, password, sessions, devices, applications | [`account`]    |
//! | `account/verify-email`      | GET asks, POST verifies an email address           | [`verify_email`] |
//! | `account/set-password`      | GET asks, POST sets the password of an invitation  | [`set_password`] |
//! | `account/approvals`         | POST answers a backchannel request                 | [`approvals`]  |
//! | `console`, `console/…`      | the administration console, or the account page    | `console_access` |
//! | `assets/{hash}/…`           | scripts and styles of the console                  | `asset`        |
//!
//! GET and HEAD change nothing for whoever has only the address: scanners of mails open every link. With its cookies, a
//! browser may be signed in by them.

pub mod account;
pub mod approvals;
pub mod console;
mod console_access;
pub mod destination;
pub mod login;
pub mod logout;
pub mod passkey;
mod preview;
pub mod xui;

use account::{set_password, verify_email};
use actix_web::{
    HttpMessage, HttpRequest, HttpResponse,
    guard::fn_guard,
    http::{
        StatusCode,
        header::{self, HeaderValue},
    },
    web,
};
use quorate_app::{
    app::{AppState, consistent::Consistent, settling},
    audit::context,
    identity::{
        base_url::BaseUrl,
        caller::{self, Accept, Caller},
        realms::{self, InPath, NoRealm},
    },
    request::reading,
    state::consensus::Unavailable,
};
use quorate_authn::{email, journey::finish::BrowserLogin};
use quorate_crest::body;
use quorate_pages::{
    Frame,
    error::Report,
    i18n::Text,
    redirect_page::onward,
    theme::{Edition, Logo},
};
use quorate_raft::RealmPath;
use quorate_tokens::response;

/// Adds the routes. The caller provides the scope `{context}` and [`AppState`] as `web::Data`.
pub fn configure(config: &mut web::ServiceConfig) {
    config
        .service(web::resource("/UI/Login").guard(fn_guard(preview::is_asked)).to(preview::show))
        .service(web::resource("/UI/Login").route(reading().to(login::show)).route(web::post().to(login::answer)))
        .service(web::resource("/UI/logo/{version}").route(reading().to(logo)))
        .service(web::resource("/UI/passkey/{version}").route(reading().to(passkey_script)))
        .service(web::resource("/UI/Logout").route(reading().to(logout::ask)).route(web::post().to(logout::end)))
        .service(web::resource("/XUI{tail:(/.*)?}").route(reading().to(xui::forward)))
        .service(web::resource(["", "/", "/oauth2c/OAuthProxy.jsp"]).route(reading().to(home)))
        .service(
            web::resource(email::PAGE)
                .route(reading().to(verify_email::handle))
                .route(web::post().to(verify_email::handle)),
        )
        .service(
            web::resource(quorate_authn::invitation::PAGE)
                .route(reading().to(set_password::handle))
                .route(web::post().to(set_password::handle)),
        )
        .service(web::resource("/account/approvals").route(web::post().to(approvals::answer)))
        .service(web::resource("/account").route(reading().to(account::show)).route(web::post().to(account::change)))
        .service(web::resource("/console{screen:(/.*)?}").route(reading().to(console_access::show)))
        .service(web::resource("/assets/{hash}/{file:.+}").route(reading().to(asset)));
}

/// Adds what other providers post. It stands below the path of this server's own OAuth 2.0 endpoints, so it comes first.
pub fn configure_posts(config: &mut web::ServiceConfig) {
    config.service(
        web::resource("/oauth2/{realm:(realms/.+/)?}client/form_post/{provider}")
            .route(web::post().to(login::social_login::receive)),
    );
}

/// Sends people on who come without a page. Clients of AM are often registered at other providers with this address.
pub async fn home(app: web::Data<AppState>, http: HttpRequest) -> HttpResponse {
    let context = &app.site().context_path;
    let next = || response::redirect(StatusCode::FOUND, &format!("{context}/console"));
    login::social_login::forward(&app, &http).unwrap_or_else(next)
}

/// Returns a file of the console.
async fn asset(app: web::Data<AppState>, http: HttpRequest, path: web::Path<(String, String)>) -> HttpResponse {
    let (hash, name) = path.into_inner();
    let accepted = http.headers().get("accept-encoding").and_then(|value| value.to_str().ok()).unwrap_or_default();
    let file = app.site().console.then(|| console::file(&hash, &name, accepted)).flatten();
    settling::exempted(file.unwrap_or_else(|| HttpResponse::NotFound().finish()))
}

/// Returns the script that asks for passkeys.
async fn passkey_script(version: web::Path<String>) -> HttpResponse {
    settling::exempted(passkey::file(&version))
}

/// Returns the logo of a realm or client. Its address contains its version, so browsers may keep it.
async fn logo(app: web::Data<AppState>, http: HttpRequest) -> HttpResponse {
    let query = Fields::parse(http.query_string().as_bytes());
    let realm = realms::resolve(&app, &http, &InPath::Nothing, query.get("realm")).await;
    let (edition, cache) = match query.get("preview") {
        Some(_) => (Edition::Draft, "no-store"),
        None => (Edition::Live, "public, max-age=86400"),
    };
    let realm = match realm {
        Ok(realm) if edition == Edition::Live => Ok(Some(realm)),
        Ok(realm) => app.read_barrier().await.map(|state| preview::is_allowed(state, &http, &realm).then_some(realm)),
        Err(NoRealm::Unavailable(unavailable)) => Err(unavailable),
        Err(_) => Ok(None),
    };
    let realm = match realm {
        Ok(realm) => realm,
        Err(why) => {
            return HttpResponse::ServiceUnavailable().insert_header((header::RETRY_AFTER, why.retry_after())).finish();
        }
    };
    let Some(logo) = realm.and_then(|realm| Logo::of(&app, &realm, edition, query.get("client"))) else {
        return HttpResponse::NotFound().finish();
    };

    // A browser leaves the page after a login only when its logo has loaded.
    settling::login::note_step();
    HttpResponse::Ok()
        .insert_header((header::CONTENT_TYPE, logo.media_type))
        .insert_header((header::CACHE_CONTROL, cache))
        .insert_header((header::X_CONTENT_TYPE_OPTIONS, "nosniff"))
        // An SVG is a document that could hold scripts.
        .insert_header((header::CONTENT_SECURITY_POLICY, "default-src 'none'; sandbox"))
        .body(logo.bytes)
}

/// Authenticates the user of a browser. A request without a token costs no read barrier.
async fn signed_in<'a>(
    app: &'a AppState,
    http: &HttpRequest,
    accept: Accept<'_>,
) -> Result<Option<(Consistent<'a>, Caller)>, Unavailable> {
    if !caller::has_token(app, http) {
        return Ok(None);
    }
    let state = app.read_barrier().await?.with_caller(http).await;
    Ok(state.authenticate(http, accept).map(|caller| (state, caller)))
}

/// Name and value pairs of a query or a form.
struct Fields(Vec<(String, String)>);

impl Fields {
    fn parse(text: &[u8]) -> Self {
        Self(form_urlencoded::parse(text).into_owned().collect())
    }

    /// Reads a form; one that is too large or slow is empty, and so lacks its proof.
    async fn receive(payload: web::Payload) -> Self {
        Self::parse(&body::receive(payload).await.unwrap_or_default())
    }

    /// Returns the first value of a field.
    fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }
}

/// A request of a person.
struct Visit {
    app: web::Data<AppState>,
    http: HttpRequest,
    realm: RealmPath,
    query: Fields,
    frame: Frame,
}

impl Visit {
    /// Reads a request. `Err` is the page to answer with.
    async fn of(app: web::Data<AppState>, http: HttpRequest) -> Result<Self, HttpResponse> {
        let query = Fields::parse(http.query_string().as_bytes());
        let realm = realms::resolve(&app, &http, &InPath::Nothing, query.get("realm")).await;
        let locale = ["locale", "ui_locales"].into_iter().find_map(|name| query.get(name));
        let mut frame = Frame::of(&app, realm.as_ref().unwrap_or(&RealmPath::root()), &http, locale);

        // Every page of a login has these links, also one that says that this realm cannot be used.
        if http.extensions().contains::<BrowserLogin>() {
            frame.alternatives = console_access::other_logins(&app, &http, &query, realm.as_ref().ok(), &frame);
        }

        match realm {
            Ok(realm) => {
                context::in_realm(&realm);
                Ok(Self { app, http, realm, query, frame })
            }
            Err(NoRealm::Unavailable(unavailable)) => Err(unavailable_page(&app, &frame, unavailable.retry_after())),
            Err(_) => Err(frame.note(StatusCode::NOT_FOUND, Text::ClientErrorTitle, Text::NoRealm, None)),
        }
    }

    /// Shows the pages of the realm in which somebody is signed in, whatever the address names.
    fn of_caller(self, caller: &Caller) -> Self {
        let frame = self.frame.looking(&self.app, caller.realm(), None);
        Self { realm: caller.realm().clone(), frame, ..self }
    }

    fn unavailable(&self, unavailable: Unavailable) -> HttpResponse {
        unavailable_page(&self.app, &self.frame, unavailable.retry_after())
    }

    /// Returns the address of a page of this server in the realm of the request.
    fn link(&self, page: &str, more: &[(&str, &str)]) -> String {
        let address = format!("{}/{page}", self.app.site().context_path);
        response::with_query(address, [("realm", self.realm.as_str())].into_iter().chain(more.iter().copied()))
    }

    /// Sends the browser to `url`, which was checked: by a redirect, or after a form by a page.
    fn leave(&self, url: &str) -> HttpResponse {
        // Addresses without scheme and slash are relative to the context path, not to this page.
        let is_relative = !url.starts_with('/') && !url.split(['/', '?', '#']).next().unwrap_or_default().contains(':');
        let context = &self.app.site().context_path;
        let url = if is_relative { format!("{context}/{url}") } else { url.to_owned() };
        match self.http.method().is_safe() {
            true => response::redirect(StatusCode::FOUND, &url),
            false => onward(&self.frame, &url),
        }
    }
}

/// Returns the page for a request that could not be decided (G7); `pause` is the time to wait, seconds.
fn unavailable_page(app: &AppState, frame: &Frame, pause: u32) -> HttpResponse {
    let report = Report {
        status: StatusCode::SERVICE_UNAVAILABLE,
        code: "temporarily_unavailable",
        says: "",
        realm: &RealmPath::root(),
        base_url: &format!("{}/XUI/", BaseUrl::of(app).deployment()),
    };
    let mut response = report.page(frame);
    response.headers_mut().insert(header::RETRY_AFTER, HeaderValue::from(pause));
    response
}

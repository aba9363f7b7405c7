//! Pages that people see. Handlers decide; these functions show the decision, and know no protocol.
//!
//! | rule                                                             | implemented in        |
//! |------------------------------------------------------------------|-----------------------|
//! | one function sends all pages, with the headers that protect them | [`Frame::send`]       |
//! | a page is complete in one response, and works without script     | `templates/page.html` |
//! | text from outside stays text                                     | askama escapes it     |
//! | text in the reader's language                                    | [`i18n`]            |
//! | name, logo and colours of the realm                              | [`theme`]              |
//! | an answer to a form never redirects to another origin            | [`redirect_page`]            |
//! | forms prove that this server showed them                         | [`csrf`]              |
//!
//! Browsers hold every redirect that follows a form against `form-action`, whatever other origins the target redirects
//! to. So these answers are pages with `Refresh`, which starts a navigation of its own.

pub mod account;
pub mod approvals;
pub mod confirmation;
pub mod consent;
pub mod csrf;
pub mod device;
pub mod error;
pub mod form_post;
pub mod i18n;
pub mod link;
pub mod logout;
pub mod qr;
pub mod redirect_page;
pub mod script;
pub mod sharing;
pub mod theme;
pub mod xui;

use actix_web::{
    HttpRequest, HttpResponse,
    cookie::{Cookie, SameSite},
    http::{
        StatusCode,
        header::{self, HeaderValue},
    },
};
use askama::Template;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use i18n::{LANGUAGES, Language, Text, Translator};
use link::Href;
use quorate_app::{
    app::AppState,
    identity::{base_url::BaseUrl, sessions::cookies},
};
use quorate_base::host;
use quorate_raft::{RealmPath, Timestamp};
use theme::{Edition, PageTheme};

/// Everything that surrounds the content of a page: language, name and address of the server.
pub struct Frame {
    /// Language of the page.
    pub speech: Translator,
    /// Number that allows the page's own style and script to run, and no others.
    pub nonce: String,
    /// Name, logo and colours of the realm.
    pub look: PageTheme,
    /// Whether that is the draft.
    edition: Edition,
    /// Address of the logo.
    pub logo: Option<String>,
    /// Host that people see in the address bar.
    pub host: String,
    /// Path of the realm without its first slash. Pages show it unless they have a name.
    pub realm: String,
    /// Path of the server: `/am`.
    pub context: String,
    /// Links below the content, with their texts: other ways to the same goal.
    pub alternatives: Vec<(Href, String)>,
    /// Whether the browser may load the page again: it was not the answer to a form.
    can_reload: bool,
    /// Address of the page, for links to it in other languages.
    here: Option<String>,
    /// Cookie that remembers a language chosen by such a link.
    choice: Option<Cookie<'static>>,
}

/// Parameter of links to a page in another language.
const CHOICE: &str = "lang";

/// Longest address that gets such links, bytes: each of them repeats it.
const MAX_HERE_BYTES: usize = 2000;

#[derive(Template)]
#[template(path = "note.html")]
struct Note<'p> {
    frame: &'p Frame,
    title: String,
    text: String,
    link: Option<(String, Href)>,
}

/// Storage of a page by the browser.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cache {
    /// May be shown again by the Back button. Otherwise, browsers ask whether to send the last form again.
    ForBack,
    /// Contains secrets or personal data, and is never stored.
    Never,
}

impl Frame {
    /// Creates the frame for the answer to `request`; `locale` holds the languages that its parameters name.
    pub fn of(app: &AppState, realm: &RealmPath, request: &HttpRequest, locale: Option<&str>) -> Self {
        let base = BaseUrl::in_realm(app, realm, request);
        let query = || form_urlencoded::parse(request.query_string().as_bytes());
        let chosen = query().find(|(name, _)| name == CHOICE).map(|(_, tag)| tag);
        let speech = Translator::of(app, realm, request, &[chosen.as_deref(), locale]);
        let choice = chosen.map(|_| {
            let cookie = Cookie::build(i18n::COOKIE, speech.language().tag).path("/").permanent();
            cookie.http_only(true).same_site(SameSite::Lax).secure(cookies::is_secure(app, request)).finish()
        });
        // The address of a login holds all its parameters, also after its form.
        let is_login = request.path().ends_with("/UI/Login");
        let here = (request.method().is_safe() || is_login).then(|| {
            let others = query().filter(|(name, _)| name != CHOICE);
            format!(
                "{}?{}",
                request.path(),
                form_urlencoded::Serializer::new(String::new()).extend_pairs(others).finish()
            )
        });
        let authority = base.origin().split_once("://").map_or("", |(_, authority)| authority);
        Self {
            speech,
            look: PageTheme::default(),
            edition: Edition::Live,
            logo: None,
            nonce: URL_SAFE_NO_PAD.encode(host::random::<16>()),
            host: authority.to_owned(),
            realm: String::new(),
            context: app.site().context_path.clone(),
            alternatives: Vec::new(),
            can_reload: request.method().is_safe(),
            here: here.filter(|here| here.len() <= MAX_HERE_BYTES),
            choice,
        }
        .looking(app, realm, None)
    }

    /// Takes the look that a realm has, or has for the pages that a client sends people to.
    #[must_use]
    pub fn looking(self, app: &AppState, realm: &RealmPath, client: Option<&str>) -> Self {
        let look = PageTheme::of(app, realm, self.edition, client);
        let logo = look.logo.as_ref().map(|version| {
            let mut query = form_urlencoded::Serializer::new(String::new());
            query.append_pair("realm", realm.as_str()).extend_pairs(client.map(|client| ("client", client)));
            query.extend_pairs(self.is_preview().then_some(("preview", "")));
            format!("{}/UI/logo/{version}?{}", self.context, query.finish())
        });
        Self { look, logo, realm: realm.as_str().trim_start_matches('/').to_owned(), ..self }
    }

    /// Takes the look and the texts of the realm's draft. The page says so.
    #[must_use]
    pub fn previewing(self, app: &AppState, realm: &RealmPath, client: Option<&str>) -> Self {
        Self { edition: Edition::Draft, speech: self.speech.drafted(app, realm), ..self }.looking(app, realm, client)
    }

    pub fn is_preview(&self) -> bool {
        self.edition == Edition::Draft
    }

    /// Returns the name of the company, or else of the host.
    pub fn name(&self) -> &str {
        self.look.name.as_deref().unwrap_or(&self.host)
    }

    /// Returns the links of the realm with their texts.
    pub fn links(&self) -> impl Iterator<Item = (String, &Href)> {
        self.look.links.iter().map(|(text, to)| (self.say(*text), to))
    }

    /// Returns the other languages, with links to this page in them.
    pub fn languages(&self) -> Vec<(&'static Language, String)> {
        let Some(here) = &self.here else { return Vec::new() };
        let others = LANGUAGES.iter().filter(|language| language.tag != self.speech.language().tag);
        let separator = if here.ends_with('?') { "" } else { "&" };
        others.map(|language| (language, format!("{here}{separator}{CHOICE}={}", language.tag))).collect()
    }

    /// Returns a text without variables.
    pub fn say(&self, text: Text) -> String {
        self.speech.say(text)
    }

    /// Returns a page that says one thing, with an optional link.
    pub fn note(&self, status: StatusCode, title: Text, text: Text, link: Option<(String, &str)>) -> HttpResponse {
        self.tell(status, self.say(title), self.say(text), link)
    }

    /// As [`note`](Self::note), with texts that have variables.
    pub fn tell(&self, status: StatusCode, title: String, text: String, link: Option<(String, &str)>) -> HttpResponse {
        let link = link.map(|(text, to)| (text, Href::new(to)));
        self.send(status, Cache::Never, &Note { frame: self, title, text, link })
    }

    /// Sends a page.
    pub fn send(&self, status: StatusCode, cache: Cache, page: &impl Template) -> HttpResponse {
        let body = match page.render() {
            Ok(body) => body,
            Err(error) => {
                tracing::error!(%error, "failed to render a page");
                return HttpResponse::InternalServerError().finish();
            }
        };
        let nonce = &self.nonce;
        let policy = format!(
            "default-src 'none'; style-src 'nonce-{nonce}'; script-src 'nonce-{nonce}'; img-src 'self'; \
             connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'self'"
        );
        let control = match cache {
            Cache::ForBack => "private, no-cache",
            Cache::Never => "no-store",
        };
        let mut response = HttpResponse::build(status);
        if cache == Cache::Never {
            response.insert_header((header::PRAGMA, HeaderValue::from_static("no-cache")));
        }
        if let Some(choice) = &self.choice {
            response.cookie(choice.clone());
        }
        response
            .insert_header((header::CONTENT_TYPE, HeaderValue::from_static("text/html;charset=UTF-8")))
            .insert_header((header::CONTENT_LANGUAGE, self.speech.language().tag))
            .insert_header((header::CACHE_CONTROL, control))
            .insert_header((header::CONTENT_SECURITY_POLICY, policy))
            .insert_header((header::X_FRAME_OPTIONS, HeaderValue::from_static("SAMEORIGIN")))
            .insert_header((header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff")))
            // With `no-referrer`, browsers would send `Origin: null` with the server's own forms.
            .insert_header((header::REFERRER_POLICY, HeaderValue::from_static("same-origin")))
            .body(body)
    }
}

/// Formats a time for people: `2026-12-17 19:40 UTC`.
pub fn moment(at: Timestamp) -> String {
    let at = i64::try_from(at.unix_millis())
        .ok()
        .and_then(|at| jiff::Timestamp::from_millisecond(at).ok())
        .unwrap_or_default();
    at.strftime("%Y-%m-%d %H:%M UTC").to_string()
}

/// Styles that all pages share with the console.
pub const BASE_CSS: &str = include_str!("templates/base.css");

//! Request data and context for everything that runs in a journey.

use super::{goto, node_error::NodeError, state::Journey};
use crate::{
    settings::AuthenticationSettings,
    zero_page::{self, Credentials, Headers},
};
use actix_web::{HttpRequest, http::header::HeaderMap};
use quorate_app::{
    app::consistent::Consistent,
    identity::{base_url::BaseUrl, origin, proof::Proofs, realms, request_filter::RequestFilter, sessions::cookies},
    request::accepted_locales,
    state::layers::Layers,
};
use quorate_base::text::locales::Locales;
use quorate_crest::Params;
use quorate_raft::{RealmPath, Timestamp};
use quorate_scripts::Runner;
use serde_json::{Map, Value};
use std::net::IpAddr;

/// Parts of the request that journeys use. Headers, parameters and cookies have passed the realm's [`RequestFilter`],
/// so nodes may copy them and give them to scripts.
pub struct JourneyRequest {
    /// HTTP request without its body. It is not filtered.
    pub(super) http: HttpRequest,
    /// Request headers.
    pub headers: HeaderMap,
    /// Query parameters.
    pub params: Params,
    /// Cookies, by name.
    pub cookies: Vec<(String, String)>,
    /// Parameter `sessionUpgradeSSOTokenId`. It is not filtered.
    pub(super) upgrade_token: Option<String>,
    /// Client address, taking trusted proxies into account.
    pub from: Option<IpAddr>,
    /// Run of the server itself, if there is no caller.
    pub(super) unattended: Option<Unattended>,
    /// Preferred languages.
    pub(crate) locales: Locales,
}

impl JourneyRequest {
    /// Reads a request to `realm`.
    pub fn of(state: Consistent<'_>, realm: &RealmPath, request: &HttpRequest, mut params: Params) -> Self {
        let filter = RequestFilter::new(state, realm);
        let mut cookies: Vec<_> = cookies::received(request).collect();
        cookies.retain(|(name, value)| filter.allows_cookie(name, value));
        let upgrade_token = params.get("sessionUpgradeSSOTokenId").map(str::to_owned);
        params.retain(|name, value| filter.allows_parameter(name, value));
        let headers = filter.headers(request.headers());
        let locales = accepted_locales(&headers, params.get("locale"));
        let from = origin::address(&state, request);
        Self { http: request.clone(), headers, params, cookies, upgrade_token, from, unattended: None, locales }
    }

    /// Returns the values of the cookies with this name, also of withheld ones. They must not be copied anywhere.
    pub fn unfiltered_cookies(&self, name: &str) -> Vec<String> {
        cookies::values(&self.http, name).collect()
    }

    /// Returns the best of `texts`, which are keyed by locale; `default` if there is none.
    pub fn localized<'t>(&self, texts: &'t Map<String, Value>, default: &'t str) -> &'t str {
        self.choose(texts).unwrap_or(default)
    }

    /// Returns the best of `texts`, which are keyed by locale.
    pub fn choose<'t>(&self, texts: &'t Map<String, Value>) -> Option<&'t str> {
        choose(&self.locales, texts)
    }
}

/// Returns the best of `texts`, which are keyed by locale.
pub(crate) fn choose<'t>(locales: &Locales, texts: &'t Map<String, Value>) -> Option<&'t str> {
    let texts: Vec<_> = texts.iter().filter_map(|(locale, text)| Some((locale.as_str(), text.as_str()?))).collect();
    locales.choose(&texts).filter(|text| !text.is_empty())
}

/// Context of a request.
pub struct JourneyContext<'s> {
    /// Shared application state, behind the read barrier.
    pub app: &'s Consistent<'s>,
    /// Realm in which the caller authenticates.
    pub realm: &'s RealmPath,
    /// The request.
    pub request: &'s JourneyRequest,
    /// Authentication settings of the realm.
    pub settings: AuthenticationSettings,
    /// Current time. It never precedes log time, so a slow clock cannot make expired data valid again.
    pub now: Timestamp,
}

impl JourneyContext<'_> {
    /// Returns the base URL of the realm as this request addresses it.
    pub fn base_url(&self) -> BaseUrl {
        BaseUrl::in_realm(self.app, self.realm, &self.request.http)
    }

    /// Returns what runs the realm's scripts for this request.
    pub fn scripts(&self) -> Runner<'_> {
        Runner {
            app: self.app,
            realm: self.realm,
            http: &self.request.http,
            policies: Some(quorate_decisions::for_scripts::access(*self.app)),
        }
    }

    /// Returns the name under which authenticators list the account: `configured`, unless that is empty or AM's default.
    /// Then it is the name on the realm's pages, the realm's own name, or the host.
    pub fn issuer_name(&self, configured: &str) -> String {
        let (pages, base) = (Layers::of(self.app.views(), self.realm, "pages"), self.base_url());
        let names = [
            Some(configured).filter(|name| *name != "ForgeRock"),
            pages.value("", "name").and_then(Value::as_str),
            self.realm.as_str().rsplit('/').next(),
            base.origin().split_once("://").map(|(_, authority)| realms::bare_host(authority)),
        ];
        names.into_iter().flatten().find(|name| !name.is_empty()).unwrap_or_default().to_owned()
    }

    /// Whether cookies for the caller have the attribute `Secure`.
    pub fn has_secure_cookies(&self) -> bool {
        cookies::is_secure(self.app, &self.request.http)
    }

    /// Reads user name and password from the headers with these names; `None` unless both are present. A GET changes
    /// nothing, so its headers are ignored.
    ///
    /// # Errors
    /// If a header is repeated or cannot be decoded.
    pub fn credentials(&self, username: &str, password: &str) -> Result<Option<Credentials>, NodeError> {
        if self.request.http.method().is_safe() {
            return Ok(None);
        }
        match zero_page::read(&self.request.headers, username, password) {
            Headers::Absent => Ok(None),
            Headers::Unusable => Err(NodeError::of("a header of zero page login is repeated or no text")),
            Headers::Present(credentials) => Ok(Some(credentials)),
        }
    }

    /// Returns `url` if redirects to it are allowed.
    pub fn valid_goto(&self, url: Option<&str>) -> Option<String> {
        url.filter(|url| goto::is_valid(self.app, self.realm, &self.base_url(), url)).map(str::to_owned)
    }
}

/// Run of a journey without a browser.
#[derive(Clone)]
pub struct Unattended {
    /// Name of the tree.
    pub service: String,
    /// Name of the user.
    pub username: String,
    /// Further shared state at the start.
    pub shared: Vec<(&'static str, Value)>,
    /// Proofs of the session in which the user has approved on the account page; `None` until then.
    pub approval: Option<Proofs>,
    /// Time at which the journey expires.
    pub expires: Timestamp,
}

impl Unattended {
    /// Prepares a new journey.
    pub(super) fn prepare(&self, journey: &mut Journey) {
        journey.state.put_shared("username", &*self.username);
        for (key, value) in &self.shared {
            journey.state.put_shared(key, value.clone());
        }
        journey.set_expiry(self.expires.secs());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use actix_web::test::TestRequest;
    use serde_json::json;

    /// Tests localization by `Accept-Language`.
    #[actix_web::test]
    async fn texts_come_in_the_language_that_is_wanted_most() {
        let (app, _) = quorate_app::testing::app().await;
        let state = quorate_app::testing::consistent(&app);
        let texts = json!({"en": "Sign in", "de-AT": "Servus", "fr_CA": "Bonjour"});
        let texts = texts.as_object().expect("an object");
        let chosen = |header: &str, query: &str| {
            let request = TestRequest::default().insert_header(("Accept-Language", header)).to_http_request();
            let params = Params::parse(query).expect("parameters");
            JourneyRequest::of(state, &RealmPath::root(), &request, params).localized(texts, "default").to_owned()
        };
        assert_eq!(chosen("de-AT", ""), "Servus");
        assert_eq!(chosen("de", ""), "Servus");
        assert_eq!(chosen("fr-CA;q=0.5, de;q=0.4", ""), "Bonjour");
        assert_eq!(chosen("fr;q=0.1, de-de;q=0.9", ""), "Servus");
        assert_eq!(chosen("de", "locale=fr_FR"), "Bonjour");
        assert_eq!(chosen("it, *;q=0.1", ""), "Sign in");
        assert_eq!(chosen("de;q=0, ;q=x,,", ""), "Sign in");
        let request =
            JourneyRequest::of(state, &RealmPath::root(), &TestRequest::default().to_http_request(), Params::default());
        assert_eq!(request.localized(&Map::new(), "default"), "default");
    }
}

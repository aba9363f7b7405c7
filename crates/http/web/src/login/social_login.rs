//! Journeys whose browser is at another provider, and comes back with an answer.
//!
//! | rule                                                                            | implemented in     |
//! |---------------------------------------------------------------------------------|--------------------|
//! | the browser keeps the journey in a cookie, one for each login that is under way | `Login::send_away` |
//! | it may come back to any page of this server, as AM's clients are registered     | [`forward`]        |
//! | a provider that posts its answer is answered with a redirect                    | [`receive`]        |
//! | the journey goes on where it began                                              | `Login::come_back` |
//! | a provider that lets nobody in is not asked again by itself                     | `Login::send_away` |

use super::{Login, count};
use crate::Fields;
use actix_web::{
    HttpRequest, HttpResponse,
    cookie::{Cookie, SameSite, time::Duration},
    http::StatusCode,
    web,
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{
    app::{AppState, settling},
    identity::{realms, request_filter::PARKED_COOKIE_PREFIX, sessions::cookies},
};
use quorate_authn::{
    journey::{
        self, auth_id,
        callback::{Kind, filled},
        failure::Failure,
        nodes::providers::{POSTED, posted},
        parked::{self, Parked},
        prompt::Prompt,
        reply::Reply,
        state::Journey,
    },
    providers::{self, ProviderResponse},
};
use quorate_crest::{Object, Params};
use quorate_crypto::secrets::sha256;
use quorate_pages::i18n::Text;
use quorate_tokens::response;
use serde_json::Value;
use url::Url;

/// Most logins that can be at a provider at the same time: proxies refuse long headers.
const MAX_AWAY: usize = 4;

/// Time for which the browser keeps a journey.
const LIFE: Duration = Duration::hours(1);

/// Longest part of an answer that becomes an address, bytes.
const MAX_PART: usize = 2048;

/// Parameters of a provider's answer.
const ANSWER: [&str; 5] = ["state", "code", "error", "iss", POSTED];

/// Parameter of the address at which a journey goes on.
const BACK: &str = "back";

/// Whether a query has the answer of a provider.
pub(super) fn is_answer(query: &Fields) -> bool {
    query.get("state").is_some() && ["code", "error", POSTED].iter().any(|name| query.get(name).is_some())
}

/// Whether a parameter belongs to the answer of a provider.
pub(super) fn is_of_answer(name: &str) -> bool {
    name == BACK || ANSWER.contains(&name)
}

fn cookie_name(state: &str) -> String {
    let hash = sha256(state.as_bytes());
    let start = hash.get(..6).unwrap_or_default();
    format!("{PARKED_COOKIE_PREFIX}{}", URL_SAFE_NO_PAD.encode(start))
}

/// Returns the journey to which an answer belongs.
fn awaited(app: &AppState, http: &HttpRequest, query: &Fields) -> Option<Parked> {
    let name = cookie_name(query.get("state").filter(|_| is_answer(query))?);
    cookies::values(http, &name).find_map(|value| parked::fetch(app, &value))
}

/// Sends a browser that comes from a provider to the login page at which its journey began, or after a test
/// login to the console. `None` if it does not come from
/// one, or is there already.
pub fn forward(app: &AppState, http: &HttpRequest) -> Option<HttpResponse> {
    let query = Fields::parse(http.query_string().as_bytes());
    if query.get(BACK).is_some() {
        return None;
    }
    let said = ANSWER.iter().filter_map(|name| Some((*name, query.get(name)?)));

    if is_answer(&query) && query.get("state").is_some_and(providers::is_test) {
        let console = format!("{}/console/provider-test", app.site().context_path);
        return Some(response::redirect(StatusCode::FOUND, &response::with_query(console, said)));
    }

    let address = awaited(app, http, &query)?.address;
    settling::login::note_step();
    Some(response::redirect(StatusCode::FOUND, &response::with_query(address, said.chain([(BACK, "true")]))))
}

/// Takes an answer that a provider has posted (`response_mode=form_post`). Browsers send no cookies with such a form, so it
/// becomes an address.
pub async fn receive(
    app: web::Data<AppState>,
    http: HttpRequest,
    path: web::Path<(String, String)>,
    payload: web::Payload,
) -> HttpResponse {
    settling::login::note_step();

    let (in_path, name) = path.into_inner();
    let form = Fields::receive(payload).await;
    let text = |name: &str| form.get(name).filter(|text| text.len() <= MAX_PART).map(str::to_owned);
    let Some(state) = text("state") else { return HttpResponse::BadRequest().finish() };
    let answer = ProviderResponse {
        state: state.clone(),
        code: text("code"),
        error: text("error"),
        iss: text("iss"),
        user: text("user"),
    };
    let Some(entry) = posted(&app, answer) else { return HttpResponse::InternalServerError().finish() };
    let address = realms::address(&format!("{in_path}x"), |rest| rest == "x").map(|addressed| addressed.realm);
    let realm = match address {
        Some(in_path) => realms::resolve(&app, &http, &in_path, None).await.ok(),
        None => None,
    };
    let found = realm.map(|realm| providers::all(&app, &realm)).unwrap_or_default();
    let next = found.into_iter().find(|found| found.name == name);
    let next = next.map(|found| found.provider.settings.after_form_post.clone());
    let next = next.filter(|next| !next.is_empty());
    let next = next.unwrap_or_else(|| format!("{}/UI/Login", app.site().context_path));
    response::redirect(StatusCode::SEE_OTHER, &response::with_query(next, [("state", &*state), (POSTED, &*entry)]))
}

impl Login<'_> {
    /// Sends the browser to a provider if that is all that a step asks for. `problem` is what went wrong before.
    pub(super) fn send_away(&self, auth_id: &str, prompt: &Prompt, problem: Option<&str>) -> Option<HttpResponse> {
        let [only] = prompt.callbacks.as_slice() else { return None };
        let text = |name: &str| only.output(name).and_then(Value::as_str);
        let is_tracked = only.output("trackingCookie") == Some(&Value::Bool(true));
        if only.kind() != Kind::Redirect || !is_tracked || text("redirectMethod") != Some("GET") {
            return None;
        }
        let url = text("redirectUrl")?;
        let state = Url::parse(url).ok()?.query_pairs().find(|(name, _)| name == "state")?.1.into_owned();
        let crate::Visit { app, http, realm, frame, .. } = &self.visit;
        if let Some(problem) = problem {
            let again = Some((frame.say(Text::TryAgain), self.address()));
            return Some(frame.tell(StatusCode::OK, frame.say(Text::SignIn), problem.to_owned(), again));
        }
        let Some(parked) = parked::park(app, realm, auth_id, self.address()) else {
            tracing::warn!(%realm, "a journey cannot wait for a provider: its state is too large for a cookie");
            return Some(self.unsigned());
        };

        // A redirect would hide the logins of the other realms, whose users have no account at this provider.
        let is_first_page = http.method().is_safe() && !is_answer(&self.visit.query);
        let mut response = match is_first_page && !frame.alternatives.is_empty() {
            true => {
                frame.note(StatusCode::OK, Text::SignIn, Text::SignInAtProvider, Some((frame.say(Text::GoOn), url)))
            }
            false => self.visit.leave(url),
        };

        let away: Vec<String> = cookies::received(http)
            .map(|(name, _)| name)
            .filter(|name| name.starts_with(PARKED_COOKIE_PREFIX))
            .collect();
        let over =
            away.into_iter().rev().skip(MAX_AWAY - 1).map(|name| self.cookie(name, String::new(), Duration::ZERO));
        for cookie in over.chain([self.cookie(cookie_name(&state), parked, LIFE)]) {
            // Names and values are plain.
            let _ = response.add_cookie(&cookie);
        }
        Some(response)
    }

    fn cookie(&self, name: String, value: String, life: Duration) -> Cookie<'static> {
        let crate::Visit { app, http, .. } = &self.visit;
        let path = Some(app.site().context_path.as_str()).filter(|path| !path.is_empty()).unwrap_or("/").to_owned();
        let cookie = Cookie::build(name, value).path(path).http_only(true).max_age(life);
        let mut cookie = cookie.same_site(SameSite::Lax).secure(cookies::is_secure(app, http)).finish();
        if life.is_zero() {
            cookie.make_removal();
        }
        cookie
    }

    /// Removes the journey of this request from the browser: it has gone on.
    pub(super) fn without_parked(&self, mut response: HttpResponse) -> HttpResponse {
        if let Some(state) = self.visit.query.get("state") {
            // Its name is plain.
            let _ = response.add_cookie(&self.cookie(cookie_name(state), String::new(), Duration::ZERO));
        }
        response
    }

    /// Goes on with the journey to which the provider's answer in the address belongs.
    pub(super) async fn come_back(&self) -> Option<(Result<Reply, Failure>, Journey)> {
        let crate::Visit { app, http, realm, query, .. } = &self.visit;
        let auth_id = awaited(app, http, query)?.auth_id;
        let journey = auth_id::open(app, realm, &auth_id, app.views().now()).ok()?.journey;
        let names = ANSWER.into_iter().chain(["locale"]);
        let said = names.filter_map(|name| Some((name, query.get(name)?)));
        let params = form_urlencoded::Serializer::new(String::new()).extend_pairs(said).finish();
        let mut body = Object::new();
        body.insert("authId".into(), auth_id.into());
        body.insert("callbacks".into(), filled(&journey.asked, |_| None));
        let reply = journey::authenticate(app, realm, http, Params::parse(&params).ok()?, &body).await;
        count(realm, &reply);
        Some((reply, journey))
    }
}

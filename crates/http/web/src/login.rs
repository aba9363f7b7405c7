//! The login page: the same journeys as `/json/authenticate`, answered by forms.
//!
//! | what happens                            | what people see                                   | code            |
//! |-----------------------------------------|---------------------------------------------------|-----------------|
//! | a wrong answer                          | the first step again, with the name and a message | `Login::failed` |
//! | too many attempts                       | when to try again                                 | `Login::refuse` |
//! | the page was open for too long          | nothing: the first answers go into a new journey  | `Login::resend` |
//! | a step is sent again (Back, two clicks) | the first step again                              | `Login::failed` |
//! | an enrolment's page is reloaded         | the same key again                                | [`answer()`]    |
//! | the proof of the form is missing or old | the first step again; no answer is used           | [`answer()`]    |
//! | somebody is signed in already           | where they wanted to go                           | `Login::show`   |
//! | a link was sent by mail, or followed    | what to do next                                   | `suspended`     |
//! | the journey goes on at another provider | that one, then the next step                      | `elsewhere`     |
//!
//! The address of the page keeps all parameters of the login, so that every answer can start it again.

use super::{Fields, Visit, destination::Destination};
use actix_web::{
    HttpMessage, HttpRequest, HttpResponse,
    cookie::{Cookie, SameSite},
    http::{StatusCode, header},
    web,
};
use page::Step;
use quorate_app::{
    app::{AppState, consistent::Consistent, settling},
    identity::{
        caller::Accept,
        mfa,
        request_filter::WAITING_COOKIE,
        sessions::{self, cookies},
    },
};
use quorate_authn::journey::{
    self, auth_id,
    callback::{Kind, Purpose, SentCallback, filled},
    failure::{Cause, Code, Failure},
    finish::{BrowserLogin, Success},
    node_message::NodeMessage,
    nodes::oath::key_callback,
    prompt::Prompt,
    reply::{Reply, UnchangedSession},
    state::Journey,
    suspended::SUSPENDED_ID,
};
use quorate_base::text::percent;
use quorate_crest::{Object, Params};
use quorate_crypto::keys::KeyError;
use quorate_pages::{csrf::Browser, i18n::Text};
use quorate_rest::authenticate::{count, custom};
use quorate_tokens::response;
use serde_json::Value;

pub mod control;
pub mod page;
pub mod social_login;
mod suspended;

/// Parameters of the page that choose the service, with the `authIndexType` that they mean.
const INDEXES: [(&str, &str); 6] = [
    ("service", "service"),
    ("module", "module_instance"),
    ("authlevel", "level"),
    ("sunamcompositeadvice", "composite_advice"),
    ("user", "user"),
    ("role", "role"),
];

/// Parameter that continues the journey in [`WAITING_COOKIE`]. Browsers without script can only open a URL again, and
/// the state does not belong into one.
const AGAIN: &str = "again";

/// Longest state in the cookie, bytes. Browsers keep 4096 bytes of a cookie (RFC 6265 §6.1).
const MAX_WAITING_BYTES: usize = 3800;

/// Starts a journey, or asks again for one that waits.
pub async fn show(app: web::Data<AppState>, http: HttpRequest) -> HttpResponse {
    if let Some(response) = social_login::forward(&app, &http) {
        return response;
    }
    match Login::of(&app, http).await {
        Ok(login) if social_login::is_answer(&login.visit.query) => match login.come_back().await {
            Some((reply, journey)) => {
                let response = login.react(reply, Some(&journey), &Fields(Vec::new())).await;
                login.without_parked(response)
            }
            None => login.begin(Some(login.visit.frame.say(Text::PageExpired)), None).await,
        },
        Ok(login) => match (login.link(), login.waiting()) {
            (Some(id), _) => login.ask_to_go_on(id, None),
            (None, Some((auth_id, journey))) => {
                let nothing = Fields(Vec::new());
                let reply = login.send(&auth_id, &journey.asked, &nothing).await;
                login.react(reply, Some(&journey), &nothing).await
            }
            (None, None) => login.begin(None, None).await,
        },
        Err(page) => page,
    }
}

/// Answers a step.
pub async fn answer(app: web::Data<AppState>, http: HttpRequest, payload: web::Payload) -> HttpResponse {
    let login = match Login::of(&app, http).await {
        Ok(login) => login,
        Err(page) => return page,
    };
    let form = Fields::receive(payload).await;
    let Visit { app, http, realm, .. } = &login.visit;
    if !Browser::is_proved(app, http, realm.as_str(), form.get("csrf").unwrap_or_default()) {
        let problem = if login.browser.is_known() { Text::FormExpired } else { Text::CookiesNeeded };
        return match login.link() {
            Some(id) => login.ask_to_go_on(id, Some(problem)),
            None => login.begin(Some(login.visit.frame.say(problem)), name(&form)).await,
        };
    }
    if let Some(id) = login.link() {
        let reply = login.follow(id).await;
        return login.react(reply, None, &form).await;
    }
    let auth_id = form.get("authId").unwrap_or_default();
    match auth_id::open(app, realm, auth_id, app.views().now()) {
        Ok(opened) => {
            let reply = login.send(auth_id, &opened.journey.asked, &form).await;
            if reply.as_ref().is_err_and(|failure| failure.cause == Cause::Code(Code::TimedOut))
                && let Some(repeated) = Box::pin(login.repeat_enrolment(&opened.journey)).await
            {
                return Box::pin(login.show(repeated, None, None)).await;
            }
            login.react(reply, Some(&opened.journey), &form).await
        }
        Err(_) => login.resend(&form).await,
    }
}

/// Returns the user name that a form contains.
fn name(form: &Fields) -> Option<&str> {
    let asked = form.get("asked")?.split(' ').position(|asked| asked == NAME)?;
    form.get(&format!("IDToken{}", asked + 1)).filter(|name| !name.is_empty())
}

/// Names the questions of a step in the field `asked`, so that its answers can be recognized later.
fn questions(prompt: &Prompt) -> String {
    let question = |callback: &journey::callback::Callback| match callback.purpose() {
        Purpose::Plain | Purpose::NewPassword | Purpose::SecurityAnswer => callback.kind().name(),
        Purpose::Passkey => PASSKEY,
        Purpose::OneTimeCode | Purpose::RecoveryCode | Purpose::NewRecoveryCodes => CODE,
    };
    prompt.callbacks.iter().map(question).collect::<Vec<_>>().join(" ")
}

const NAME: &str = Kind::Name.name();
const CODE: &str = "Code";
const PASSKEY: &str = "Passkey";

/// A request to the login page.
struct Login<'a> {
    state: Consistent<'a>,
    visit: Visit,
    browser: Browser,
    /// Parameters as the engine knows them.
    params: Params,
    destination: Option<Destination>,
    /// Whether the login ignores the session that the browser has.
    is_fresh: bool,
    /// Address of the login, if this one belongs to a link in a mail, or to the answer of a provider.
    home: Option<String>,
}

impl<'a> Login<'a> {
    async fn of(app: &'a web::Data<AppState>, http: HttpRequest) -> Result<Self, HttpResponse> {
        settling::login::note_step();
        http.extensions_mut().insert(BrowserLogin);
        let mut visit = Visit::of(app.clone(), http).await?;
        let state = app
            .read_barrier()
            .await
            .map_err(|unavailable| visit.unavailable(unavailable))?
            .with_caller(&visit.http)
            .await;
        let Visit { app, http, query, .. } = &visit;
        let destination = query.get("goto").and_then(|goto| Destination::of(app, http, goto, query.get("locale")));
        let created = || Some(mfa::auth_time(&state.authenticate(http, Accept::PassiveSession)?.session));
        // A client that wants a new login gets one. Its owner may be somebody else than before.
        let is_due = destination.as_ref().and_then(|it| it.after).is_some_and(|after| created() <= Some(after));
        let is_fresh = is_due || query.get("arg") == Some("newsession");
        let Ok(params) = params(query, is_fresh) else {
            return Err(visit.frame.note(StatusCode::BAD_REQUEST, Text::ClientErrorTitle, Text::NoService, None));
        };
        let browser = Browser::of(http);
        if let Some(destination) = &destination {
            visit.frame = visit.frame.looking(&visit.app, &visit.realm, Some(&destination.id));
        }
        let home = match visit.query.get(SUSPENDED_ID) {
            Some(_) => Some(visit.link("UI/Login", &[])),
            None if social_login::is_answer(&visit.query) => {
                let own = visit.query.0.iter().filter(|(name, _)| !social_login::is_of_answer(name));
                let own = own.map(|(name, value)| (name.as_str(), value.as_str()));
                Some(response::with_query(visit.http.path().to_owned(), own))
            }
            None => None,
        };
        Ok(Self { state, browser, params, destination, is_fresh, home, visit })
    }

    /// Returns the journey that waits in this browser, if the request asks for it.
    fn waiting(&self) -> Option<(String, Journey)> {
        let Visit { app, http, realm, query, .. } = &self.visit;
        query.get(AGAIN)?;
        let open =
            |auth_id: String| Some((auth_id::open(app, realm, &auth_id, app.views().now()).ok()?.journey, auth_id));
        let (journey, auth_id) = cookies::values(http, WAITING_COOKIE).find_map(open)?;
        let waits = journey.asked.iter().any(|asked| asked.kind() == Kind::PollingWait.name());
        waits.then_some((auth_id, journey))
    }

    /// Repeats the step of an enrolment that follows `sent`. A reload sends the step before it again, which is used up.
    async fn repeat_enrolment(&self, sent: &Journey) -> Option<Reply> {
        let Visit { app, http, realm, .. } = &self.visit;
        let is_same = |auth_id: &String| {
            auth_id::open(app, realm, auth_id, app.views().now()).is_ok_and(|it| it.journey.started == sent.started)
        };
        let auth_id = cookies::values(http, WAITING_COOKIE).find(is_same)?;
        journey::repeat_enrolment_step(app, realm, http, self.params.clone(), &auth_id).await.ok()
    }

    /// Returns the address of the page with its parameters. A link that was followed leads nowhere any more.
    fn address(&self) -> &str {
        match &self.home {
            Some(home) => home,
            None => self.visit.http.uri().path_and_query().map(|address| address.as_str()).unwrap_or_default(),
        }
    }

    /// Returns the proof for a form of this page.
    fn proof(&self) -> Result<String, KeyError> {
        self.browser.sign(&self.visit.app, self.visit.realm.as_str())
    }

    /// Returns the page that stands for one without a proof.
    fn unsigned(&self) -> HttpResponse {
        let (title, text) = (Text::ServerErrorTitle, Text::ServerErrorAdvice);
        self.visit.frame.note(StatusCode::INTERNAL_SERVER_ERROR, title, text, None)
    }

    /// Adds the cookie to which such proofs belong.
    fn with_proof(&self, mut response: HttpResponse) -> HttpResponse {
        if let Some(cookie) = self.browser.cookie(&self.visit.app, &self.visit.http) {
            // Its name and value are plain.
            let _ = response.add_cookie(&cookie);
        }
        response
    }

    async fn ask(&self, body: &Object) -> Result<Reply, Failure> {
        let Visit { app, http, realm, .. } = &self.visit;
        journey::authenticate(app, realm, http, self.params.clone(), body).await
    }

    /// Goes on with the journey of a link.
    async fn follow(&self, id: &str) -> Result<Reply, Failure> {
        let Visit { app, http, realm, .. } = &self.visit;
        let params = Params::parse(&format!("{SUSPENDED_ID}={}", percent::encode(id)));
        let reply = journey::authenticate(app, realm, http, params?, &Object::new()).await;
        count(&self.visit.realm, &reply);
        reply
    }

    /// Starts a journey and shows its first step, with a message about the last one.
    async fn begin(&self, problem: Option<String>, name: Option<&str>) -> HttpResponse {
        let reply = self.ask(&Object::new()).await;
        if !matches!(reply, Ok(Reply::Kept(_))) {
            count(&self.visit.realm, &reply);
        }
        match reply {
            Ok(reply) => self.show(reply, problem, name).await,
            Err(failure) => self.refuse(&failure),
        }
    }

    /// Sends the answers of a form, as an SDK would.
    async fn send(&self, auth_id: &str, asked: &[SentCallback], form: &Fields) -> Result<Reply, Failure> {
        let mut body = Object::new();
        body.insert("authId".into(), auth_id.into());
        body.insert("callbacks".into(), filled(asked, |name| form.get(name)));
        let reply = self.ask(&body).await;
        count(&self.visit.realm, &reply);
        reply
    }

    /// Sends the answers to the first step of an expired journey into a new one, if it asks the same.
    async fn resend(&self, form: &Fields) -> HttpResponse {
        let expired = || Some(self.visit.frame.say(Text::PageExpired));
        if form.get("first").is_none() {
            return self.begin(expired(), name(form)).await;
        }
        match self.ask(&Object::new()).await {
            Ok(Reply::Step { auth_id, prompt, .. }) if form.get("asked") == Some(&questions(&prompt)) => {
                let asked: Vec<SentCallback> = prompt.callbacks.iter().map(|callback| callback.asked()).collect();
                let reply = self.send(&auth_id, &asked, form).await;
                self.react(reply, None, form).await
            }
            Ok(reply) => self.show(reply, expired(), name(form)).await,
            Err(failure) => self.refuse(&failure),
        }
    }

    /// Shows the result of an answer. `former` is the journey before it.
    async fn react(&self, reply: Result<Reply, Failure>, former: Option<&Journey>, form: &Fields) -> HttpResponse {
        match reply {
            Ok(reply) => {
                let problem = former.and_then(|former| self.asks_again(former, &reply));
                self.show(reply, problem, None).await
            }
            Err(failure) => {
                self.failed(&failure, name(form).or(former.and_then(Journey::visible_username)), form).await
            }
        }
    }

    /// Returns a message if the node that got the answer asks the same again.
    fn asks_again(&self, former: &Journey, reply: &Reply) -> Option<String> {
        let Reply::Step { auth_id, prompt, .. } = reply else { return None };
        let Visit { app, realm, frame, .. } = &self.visit;
        let next = auth_id::open(app, realm, auth_id, app.views().now()).ok()?.journey;
        let waits = prompt.callbacks.iter().any(|callback| callback.kind() == Kind::PollingWait);
        let is_code = prompt.callbacks.iter().any(|callback| callback.purpose().is_code());
        let is_same = (&next.at, &next.asked, next.required_step) == (&former.at, &former.asked, former.required_step)
            && (is_code || !next.at.is_empty());
        let asks = prompt.callbacks.iter().any(|callback| callback.initial().is_some());
        (is_same && asks && !waits).then(|| frame.say(if is_code { Text::WrongCode } else { Text::WrongAnswer }))
    }

    async fn show(&self, reply: Reply, problem: Option<String>, name: Option<&str>) -> HttpResponse {
        match reply {
            Reply::Step { auth_id, prompt, .. } => match self.send_away(&auth_id, &prompt, problem.as_deref()) {
                Some(response) => response,
                None => self.step(&auth_id, &prompt, problem, name),
            },
            Reply::Suspended(prompt) => self.suspended(&prompt),
            Reply::Success(success) => self.succeeded(success).await,
            Reply::Kept(UnchangedSession { success_url, .. })
            | Reply::Unconfirmed(UnchangedSession { success_url, .. }) => self.visit.leave(&success_url),
        }
    }

    fn step(&self, auth_id: &str, prompt: &Prompt, problem: Option<String>, name: Option<&str>) -> HttpResponse {
        let Visit { app, http, realm, frame, .. } = &self.visit;
        let Ok(csrf) = self.proof() else { return self.unsigned() };
        let journey = auth_id::open(app, realm, auth_id, app.views().now()).ok().map(|opened| opened.journey);
        let username = journey.as_ref().and_then(Journey::visible_username);
        let asked = questions(prompt);
        let enrolment = journey.as_ref().and_then(|journey| journey.enrolment_uri.as_deref());
        let mut shown = prompt.clone();
        if prompt.callbacks.iter().any(|callback| callback.purpose() == Purpose::OneTimeCode) {
            shown.callbacks.extend(enrolment.map(key_callback));
        }
        let mut fields = vec![("authId", auth_id), ("csrf", &csrf), ("asked", &asked)];
        if journey.as_ref().and_then(Journey::username).is_none() {
            fields.push(("first", "true"));
        }
        let action = self.address();
        let destination = self.destination.as_ref();
        let waits = prompt.callbacks.iter().any(|callback| callback.kind() == Kind::PollingWait);
        let waits = waits && auth_id.len() <= MAX_WAITING_BYTES;
        let again = match self.visit.query.get(AGAIN) {
            Some(_) => action.to_owned(),
            None => format!("{action}{}{AGAIN}=true", if action.contains('?') { '&' } else { '?' }),
        };
        let step = Step {
            action,
            fields,
            prompt: &shown,
            client: destination.map(|destination| destination.client.as_str()),
            username,
            name: name.or(destination.and_then(|destination| destination.hint.as_deref())),
            problem,
            again: waits.then_some(&again),
            restart: action,
            cancel: destination.and_then(|destination| destination.cancel.as_deref()),
        };
        let mut response = self.with_proof(step.page(frame));
        let is_enrolling = enrolment.is_some() && auth_id.len() <= MAX_WAITING_BYTES;
        let waiting = (waits || is_enrolling).then(|| {
            let cookie = Cookie::build(WAITING_COOKIE, auth_id.to_owned()).path(http.path().to_owned()).http_only(true);
            cookie.same_site(SameSite::Strict).secure(cookies::is_secure(app, http)).finish()
        });
        if let Some(cookie) = &waiting {
            // Its name and value are plain.
            let _ = response.add_cookie(cookie);
        }
        response
    }

    async fn succeeded(&self, success: Success) -> HttpResponse {
        let Visit { app, http, .. } = &self.visit;
        let Success { session, success_url, cookies: customs, .. } = success;
        let mut response = self.visit.leave(&success_url);
        let former = self.is_fresh.then(|| self.state.authenticate(http, Accept::PassiveSession)).flatten();
        let mut cookies: Vec<_> = customs.into_iter().map(custom).collect();
        if let Some(session) = session {
            cookies.extend(cookies::grant(app, http, &self.visit.realm, &session.reveal()));
            cookies.extend(Browser::renewed().cookie(app, http));
            // The browser forgets the token of the former session, so nobody could end it any more.
            if let Some(former) = former
                && let Err(error) = sessions::end(app, &former).await
            {
                tracing::warn!(%error, "the former session of a browser was not ended");
            }
        }
        for cookie in &cookies {
            // Invalid names are rejected when the configuration is read.
            let _ = response.add_cookie(cookie);
        }
        response
    }

    /// Shows the first step again after a failure.
    async fn failed(&self, failure: &Failure, name: Option<&str>, form: &Fields) -> HttpResponse {
        let url = failure.detail.get("failureUrl").and_then(Value::as_str).filter(|url| !url.is_empty());
        match url {
            _ if failure.instead.is_some() => self.refuse(failure),
            Some(url) => self.visit.leave(url),
            // The login was to renew the session of another user.
            None if failure.cause == Cause::Code(Code::OtherUser) => {
                let frame = &self.visit.frame;
                let anew = format!("{}&arg=newsession", self.address());
                frame.note(StatusCode::OK, Text::SignIn, Text::OtherUser, Some((frame.say(Text::SignInAnew), &anew)))
            }
            None => {
                let wrong = match form.get("asked") {
                    Some(asked) if asked.contains(CODE) => Text::WrongCode,
                    Some(asked) if asked.contains(PASSKEY) => Text::PasskeyFailed,
                    _ => Text::WrongPassword,
                };
                let problem = self.explain(failure, wrong);
                self.begin(Some(problem), name).await
            }
        }
    }

    /// Explains a failure; `wrong` is for wrong answers. Nobody learns whether the name or the password was wrong.
    fn explain(&self, failure: &Failure, wrong: Text) -> String {
        let frame = &self.visit.frame;
        let text = match failure.cause {
            Cause::WrongAnswer | Cause::Code(Code::Failed) => wrong,
            Cause::LockoutWarning { left } => {
                return frame.speech.tell(Text::LockWarning, &[("left", u64::from(left).into())]);
            }
            Cause::Code(Code::TimedOut) => Text::PageExpired,
            Cause::Code(Code::Locked) => Text::Locked,
            Cause::Code(Code::SessionLimit) => Text::SessionLimit,
            Cause::Code(Code::ProfileRequired | Code::NotActive) | Cause::Node(NodeMessage::NotActive) => {
                Text::NotActive
            }
            Cause::Node(NodeMessage::NameTaken) => Text::NameTaken,
            Cause::Node(NodeMessage::ProviderFailed) => Text::ProviderFailed,
            Cause::Node(NodeMessage::ProviderFactorMissing) => Text::ProviderFactorMissing,
            Cause::Node(NodeMessage::NotProvisioned) => Text::NotProvisioned,
            Cause::Code(_) | Cause::Other => match failure.status {
                500.. => Text::ServerErrorAdvice,
                400 | 404 => Text::NoService,
                // Usually the words of a node, written by administrators.
                _ => return failure.message.clone(),
            },
        };

        frame.say(text)
    }

    /// Shows why no journey starts.
    fn refuse(&self, failure: &Failure) -> HttpResponse {
        let Visit { app, frame, .. } = &self.visit;
        let again = Some((frame.say(Text::TryAgain), self.address()));
        let status = StatusCode::from_u16(failure.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        let pause = failure.instead.as_ref().and_then(|error| error.retry_after());
        match (status, pause) {
            (StatusCode::SERVICE_UNAVAILABLE, pause) => super::unavailable_page(app, frame, pause.unwrap_or(1)),
            (StatusCode::TOO_MANY_REQUESTS, Some(seconds)) => {
                let text = frame.speech.tell(Text::Paused, &[("minutes", seconds.div_ceil(60).into())]);
                let mut response = frame.tell(status, frame.say(Text::PausedTitle), text, again);
                response.headers_mut().insert(header::RETRY_AFTER, seconds.into());
                response
            }
            _ => {
                frame.tell(status, frame.say(Text::ClientErrorTitle), self.explain(failure, Text::WrongPassword), again)
            }
        }
    }
}

/// Translates the parameters of the page to those of the engine.
fn params(query: &Fields, is_fresh: bool) -> Result<Params, quorate_crest::Error> {
    let mut text = form_urlencoded::Serializer::new(String::new());
    let index = query.get("authIndexType").is_none().then(|| {
        let chosen = |(name, index): (&str, &'static str)| Some((index, query.get(name)?));
        INDEXES.into_iter().find_map(chosen)
    });
    let has_answer = social_login::is_answer(query);
    for (name, value) in &query.0 {
        let is_kept = name != "arg" && name != SUSPENDED_ID && !(has_answer && social_login::is_of_answer(name));
        if is_kept && !INDEXES.iter().any(|(known, _)| known == name) {
            text.append_pair(name, value);
        }
    }
    if let Some((index, value)) = index.flatten() {
        text.append_pair("authIndexType", index).append_pair("authIndexValue", value);
    }
    if is_fresh {
        text.append_pair("arg", "newsession");
    }
    Params::parse(&text.finish())
}

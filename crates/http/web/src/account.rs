//! The account page. Each change goes through the REST resource that an application would use.
//!
//! | `change`      | what it does                         | resource                           |
//! |---------------|--------------------------------------|------------------------------------|
//! | `profile`     | name and mail address                | `users/{user}`                     |
//! | `password`    | new password; ends all sessions      | `users/{user}`, `changePassword`   |
//! | `session`     | ends one other session               | (none for users)                   |
//! | `sessions`    | ends all others                      | (none for users)                   |
//! | `device`      | removes an app or a passkey          | `users/{user}/devices/2fa/…`       |
//! | `codes`       | new recovery codes                   | (none)                             |
//! | `unlink`      | removes a linked provider account    | (none)                             |
//! | `verify`      | sends a link to the email address    | (none)                             |
//! | `sharing`     | shares, withdraws, answers a request | as `users/{user}/uma/…`            |
//! | `application` | revokes the tokens of an application | `users/{user}/oauth2/applications` |

mod confirmation;
mod factors;
pub mod set_password;
mod sharing;
pub mod verify_email;

use super::{Fields, Visit, console_access, signed_in};
use actix_web::{HttpMessage, HttpRequest, HttpResponse, http::StatusCode, web};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{
    app::{AppState, Purpose, consistent::Consistent, denial::Denial},
    guards::Writer,
    identity::{
        caller::{Accept, Caller, Role, SessionStorage},
        mfa,
        sessions::{self, properties, settings::SessionSettings},
    },
    request::accepted_locales,
    state::{actors::sessions::SessionSelection, authentication::MfaPolicy, principal::reference_to, user_profile},
};
use quorate_authn::{
    email,
    journey::nodes::recovery,
    profile::{OATH_DEVICES, WEBAUTHN_DEVICES},
};
use quorate_crest::{
    self as crest, Call, Cause, Error, Item, Match, Object, Params, Protocol, Query, Resource, Verb, Version,
};
use quorate_crypto::secrets;
use quorate_oauth2::{apis, authorization::saved_consent};
use quorate_pages::{
    account::{Account, Application, Session},
    csrf::Decision,
    i18n::Text,
    moment,
};
use quorate_raft::TokenHash;
use quorate_rest_users::users::{self, Confirmation, Users, applications::Applications};
use quorate_tokens::settings::client::Client;
use serde_json::{Value, json};
use std::{cell::Cell, sync::Arc};

/// Most sessions that are shown.
const MAX_SESSIONS: usize = 100;

/// Parameter that tells the page which change has succeeded.
const DONE: &str = "done";

/// Shows the page.
pub async fn show(app: web::Data<AppState>, http: HttpRequest) -> HttpResponse {
    let mine = match AccountVisit::of(&app, http).await {
        Ok(mine) => mine,
        Err(page) => return page,
    };
    let done = mine.visit.query.get(DONE).and_then(|done| Change::parse(done)?.done());
    mine.page(done.map(|text| (true, mine.visit.frame.say(text))), Vec::new()).await
}

/// Makes a change.
pub async fn change(app: web::Data<AppState>, http: HttpRequest, payload: web::Payload) -> HttpResponse {
    let mine = match AccountVisit::of(&app, http).await {
        Ok(mine) => mine,
        Err(page) => return page,
    };
    let form = Fields::receive(payload).await;
    let Visit { app, frame, .. } = &mine.visit;
    if !decision(&mine.caller).is_proved(app, &mine.visit.http, form.get("csrf").unwrap_or_default()) {
        return mine.page(Some((false, frame.say(Text::FormExpired))), Vec::new()).await;
    }
    let Some(change) = form.get("change").and_then(Change::parse) else {
        return mine.page(None, Vec::new()).await;
    };
    match mine.make(change, &form).await {
        Ok(codes) if !codes.is_empty() => mine.page(None, codes).await,
        // The new password has ended this session, too.
        Ok(_) if change == Change::Password => {
            let login = mine.visit.link("UI/Login", &[("goto", &mine.path())]);
            let again = Some((frame.say(Text::SignInAgain), login.as_str()));
            frame.note(StatusCode::OK, Text::ChangePassword, Text::DonePassword, again)
        }
        // A new request, so that reloading the page changes nothing again.
        Ok(_) => HttpResponse::SeeOther()
            .insert_header(("Location", format!("{}?{DONE}={}", mine.path(), change.name())))
            .insert_header(("Cache-Control", "no-store"))
            .finish(),
        Err(error) if error.message() == Denial::FactorTooOld.to_string() => {
            let query = [("ForceAuth", "true"), (mfa::PARAMETER, "true"), ("goto", &mine.path())];
            let login = mine.visit.link("UI/Login", &query);
            let again = Some((frame.say(Text::SignInAgain), login.as_str()));
            frame.note(StatusCode::FORBIDDEN, Text::AccountTitle, Text::FactorTooOld, again)
        }
        Err(error) => mine.page(Some((false, mine.explain(&error))), Vec::new()).await,
    }
}

fn to_login(visit: &Visit) -> HttpResponse {
    let account = format!("{}/account", visit.app.site().context_path);
    visit.leave(&visit.link("UI/Login", &[("goto", &account)]))
}

fn decision(caller: &Caller) -> Decision<'_> {
    Decision { form: "account", session: &caller.hash, about: "" }
}

/// A change that somebody can make.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Change {
    Profile,
    Sharing,
    Password,
    Session,
    Sessions,
    Device,
    Codes,
    Application,
    Unlink,
    Verify,
}

impl Change {
    const ALL: [Self; 10] = [
        Self::Profile,
        Self::Sharing,
        Self::Password,
        Self::Session,
        Self::Sessions,
        Self::Device,
        Self::Codes,
        Self::Application,
        Self::Unlink,
        Self::Verify,
    ];

    const fn name(self) -> &'static str {
        match self {
            Self::Profile => "profile",
            Self::Sharing => "sharing",
            Self::Password => "password",
            Self::Session => "session",
            Self::Sessions => "sessions",
            Self::Device => "device",
            Self::Codes => "codes",
            Self::Application => "application",
            Self::Unlink => "unlink",
            Self::Verify => "verify",
        }
    }

    fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|change| change.name() == name)
    }

    /// Returns the message after the change, if the page shows one.
    const fn done(self) -> Option<Text> {
        match self {
            Self::Profile => Some(Text::DoneProfile),
            Self::Sharing => Some(Text::SharingDone),
            Self::Session | Self::Sessions => Some(Text::DoneSessions),
            Self::Device => Some(Text::DoneDevice),
            Self::Application => Some(Text::DoneApplication),
            Self::Unlink => Some(Text::DoneUnlink),
            Self::Verify => Some(Text::DoneLink),
            Self::Password | Self::Codes => None,
        }
    }
}

/// Names a session in forms. The hash itself is its key in replicated state and must not appear on a page.
fn session_id(hash: &TokenHash) -> String {
    URL_SAFE_NO_PAD.encode(secrets::sha256(&hash.0))
}

/// Somebody who is signed in.
struct AccountVisit<'a> {
    state: Consistent<'a>,
    visit: Visit,
    caller: Caller,
    params: Params,
}

impl<'a> AccountVisit<'a> {
    /// Recognizes the user. `Err` leads to the login.
    async fn of(app: &'a web::Data<AppState>, http: HttpRequest) -> Result<Self, HttpResponse> {
        let visit = Visit::of(app.clone(), http).await?;
        match signed_in(app, &visit.http, Accept::Session).await {
            Ok(Some((state, caller))) if caller.role != Role::Agent => {
                // A query for everything.
                let params = Params::parse("_queryFilter=true").unwrap_or_default();
                Ok(Self { state, visit: visit.of_caller(&caller), caller, params })
            }
            // A session that lacks a second factor still tells the realm.
            Ok(_) => Err(match signed_in(app, &visit.http, Accept::PassiveSession).await {
                Ok(Some((_, caller))) if caller.role != Role::Agent => to_login(&visit.of_caller(&caller)),
                _ => to_login(&visit),
            }),
            Err(unavailable) => Err(visit.unavailable(unavailable)),
        }
    }

    fn path(&self) -> String {
        format!("{}/account", self.visit.app.site().context_path)
    }

    /// Returns the text by which REST resources address the user.
    fn user(&self) -> String {
        reference_to(self.visit.app.views(), &self.caller.session.data.subject)
    }

    /// Speaks to REST resources as the user.
    fn call(&self, version: Version) -> Call<'_> {
        Call {
            app: &self.visit.app,
            consistent: Some(self.state),
            realm: self.caller.realm(),
            caller: Some(&self.caller),
            actions: &[],
            params: &self.params,
            protocol: Protocol::V2_1,
            version,
            request: &self.visit.http,
            fields: &crest::Fields::All,
            pretty: false,
            written: Cell::default(),
            payer: self.caller.payer(),
            purpose: Cell::new(Purpose::Change),
        }
    }

    fn applications(&self) -> Applications {
        Applications { user: self.user() }
    }

    async fn all(&self, resource: &impl Resource) -> Result<Vec<Item>, Error> {
        let call = self.call(Version(1, 1));
        let verb = Verb::Query(Query::parse(&self.params)?);
        resource.permit(&call, None, &verb)?;
        let Verb::Query(query) = &verb else { return Ok(Vec::new()) };
        Ok(resource.query(&call, query).await?.items.iter().collect())
    }

    /// Makes a change. Returns new recovery codes, if there are any.
    async fn make(&self, change: Change, form: &Fields) -> Result<Vec<String>, Error> {
        let (id, current) = (form.get("id").unwrap_or_default(), form.get("current").unwrap_or_default());
        let call = self.call(Version(4, 1));
        let texts = |name: &str| form.get(name).map(str::trim).filter(|text| !text.is_empty()).into_iter().collect();
        let object = |value: Value| value.as_object().cloned().unwrap_or_default();
        self.visit.http.extensions_mut().insert(Confirmation(current.to_owned()));
        match change {
            Change::Profile => {
                let (name, mail): (Vec<&str>, Vec<&str>) = (texts("name"), texts("mail"));
                let content: Object =
                    object(json!({ (user_profile::COMMON_NAME.name): name, (user_profile::MAIL.name): mail }));

                Users.update(&call, &self.user(), &content, &Match::Any).await?;
            }
            Change::Sharing => self.change_sharing(form).await?,
            Change::Password => {
                let content = object(json!({
                    "currentpassword": current,
                    (user_profile::PASSWORD.name): form.get("new").unwrap_or_default(),
                }));
                Users.action(&call, Some(&self.user()), "changePassword", &content).await?;
            }
            Change::Session => self.end(id).await?,
            Change::Sessions => sessions::end_others(call.app, &self.caller).await?,
            Change::Device => match self.devices(OATH_DEVICES).delete(&call, id, &Match::Any).await {
                Err(error) if error.code() == 404 => {
                    self.devices(WEBAUTHN_DEVICES).delete(&call, id, &Match::Any).await?;
                }
                app => drop(app?),
            },
            Change::Codes => {
                users::confirm(&call).await?;
                let key = &self.caller.session.data.subject;
                let codes = recovery::renew(call.app, Writer::Caller(&self.caller), key, id).await?;
                return codes.ok_or_else(Error::not_found);
            }
            Change::Unlink => self.unlink(&call, id).await?,
            Change::Verify => {
                if !email::send_link(self.state, call.request, &self.caller.session.data.subject).await? {
                    return Err(Error::bad_request(
                        "No link was sent. Try again in an hour, or contact an administrator.",
                    ));
                }
            }
            // An application may have saved consent and no tokens.
            Change::Application => match self.applications().delete(&call, id, &Match::Any).await {
                Err(error) if error.code() != 404 => return Err(error),
                Ok(_) | Err(_) => {}
            },
        }
        Ok(Vec::new())
    }

    /// Returns the user's sessions: this one, then the others, the newest first.
    async fn sessions(&self) -> Result<Vec<(TokenHash, Arc<quorate_raft::Session>)>, Error> {
        let whose = SessionSelection::Subject(self.caller.session.data.subject.clone());
        let mut all = self.visit.app.sessions_of(whose, MAX_SESSIONS).await?;
        all.retain(|(hash, _)| *hash != self.caller.hash);
        all.sort_by_key(|(_, session)| std::cmp::Reverse(session.created));
        all.insert(0, (self.caller.hash, self.caller.session.clone()));
        Ok(all)
    }

    /// Ends the user's other session with this name.
    async fn end(&self, id: &str) -> Result<(), Error> {
        for (hash, _) in self.sessions().await?.iter().skip(1) {
            if session_id(hash) == id {
                sessions::end_by_key(&self.visit.app, *hash).await?;
            }
        }
        Ok(())
    }

    fn explain(&self, error: &Error) -> String {
        let frame = &self.visit.frame;
        match (error.code(), error.retry_after()) {
            (429, Some(pause)) => frame.speech.tell(Text::Paused, &[("minutes", pause.div_ceil(60).into())]),
            (503, _) => frame.say(Text::UnavailableAdvice),
            _ if error.cause() == Some(Cause::WrongPassword) => frame.say(Text::WrongCurrentPassword),
            _ if error.cause() == Some(Cause::CommonPassword) => frame.say(Text::CommonPassword),
            _ => format!("{} {}", frame.say(Text::NotSaved), error.message()),
        }
    }

    async fn page(&self, message: Option<(bool, String)>, codes: Vec<String>) -> HttpResponse {
        match self.account(message, codes).await {
            Ok(page) => page,
            Err(error) => {
                let status = StatusCode::from_u16(error.code()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
                match status {
                    StatusCode::SERVICE_UNAVAILABLE => super::unavailable_page(&self.visit.app, &self.visit.frame, 1),
                    _ => self.visit.frame.note(status, Text::ServerErrorTitle, Text::ServerErrorAdvice, None),
                }
            }
        }
    }

    async fn account(&self, message: Option<(bool, String)>, codes: Vec<String>) -> Result<HttpResponse, Error> {
        let Visit { app, frame, .. } = &self.visit;
        let csrf = decision(&self.caller).sign(app).map_err(|_| Error::plain(500))?;
        let profile = Users.read(&self.call(Version(4, 1)), &self.user()).await?;
        let first = |name: &str| {
            let value = profile.content.get(name).and_then(|values| values.get(0)).and_then(Value::as_str);
            value.unwrap_or_default().to_owned()
        };
        let session = |(hash, session): &(TokenHash, Arc<quorate_raft::Session>)| Session {
            id: session_id(hash),
            started: moment(session.created),
            used: moment(session.used),
            from: properties::get(session, "Host").filter(|host| !host.is_empty()).unwrap_or("?".into()).into_owned(),
            is_this: *hash == self.caller.hash,
        };
        let locales = accepted_locales(self.visit.http.headers(), Some(frame.speech.language().tag));
        let name = |id: &str| {
            let client = Client::find(app, self.caller.realm(), id);
            let name = client.as_ref().map_or(id, |(client, _)| client.name(&locales, id));
            let host = client.as_ref().and_then(|(client, _)| client.document_host(id));
            host.map_or_else(|| name.to_owned(), |host| format!("{name} ({host})"))
        };
        let application = |item: Item| {
            let scopes = item.content.get("scopes").and_then(Value::as_object);
            let until = item.content.get("expiryDateTime").and_then(Value::as_str).unwrap_or_default();
            Application {
                name: name(&item.id),
                id: item.id,
                scopes: scopes
                    .into_iter()
                    .flat_map(Object::values)
                    .filter_map(Value::as_str)
                    .map(str::to_owned)
                    .collect(),
                // Without an end, the application can refresh its tokens.
                until: until.get(..16).map(|until| until.replace('T', " ") + " UTC").unwrap_or_default(),
            }
        };
        let mut applications: Vec<Application> =
            self.all(&self.applications()).await?.into_iter().map(application).collect();
        for (id, scopes) in saved_consent::all(app, &self.caller.session.data.subject) {
            if applications.iter().all(|known| known.id != id) {
                let described =
                    |scope: String| apis::consent::description(app, self.caller.realm(), &scope).unwrap_or(scope);
                let scopes = scopes.into_iter().map(described).collect();
                applications.push(Application { name: name(&id), id, scopes, until: String::new() });
            }
        }
        let account = Account {
            action: &self.path(),
            csrf: &csrf,
            message,
            approvals: super::approvals::waiting(&self.visit, &self.caller).map_err(|_| Error::plain(500))?,
            user: &self.caller.present_name(self.visit.app.views()),
            name: first(user_profile::COMMON_NAME.name),
            mail: first(user_profile::MAIL.name),
            has_password: self.has_password(),
            sessions: self.sessions().await?.iter().map(session).collect(),
            has_unlisted_sessions: self.caller.kept == SessionStorage::ByClient
                || SessionSettings::of(app, self.caller.realm()).client_based,
            devices: self.factors().await?,
            unverified_mail: first(user_profile::UNVERIFIED_MAIL.name),
            enrolments: self.enrolments(),
            linked_accounts: self.linked_accounts(),
            is_mfa_off: mfa::policy(app.views(), self.caller.realm()) == MfaPolicy::Off,
            needs_password: !mfa::has_recent_factor(app.views(), &self.caller.session),
            applications,
            codes,
            sign_out: self.visit.link("UI/Logout", &[]),
            console: console_access::is_open(app, &self.caller, self.caller.realm())
                .then(|| console_access::url(app, self.caller.realm())),
            sharing: self.sharing(),
        };

        Ok(confirmation::page(frame, &account, &self.visit.query).unwrap_or_else(|| account.page(frame)))
    }
}

//! Administrator's session on a running node, for commands that configure it over REST.
//!
//! The password is read from a file, from `QUORATE_ADMIN_PASSWORD`, or from the terminal. It is never a command line
//! argument, which all users of the machine can read. Its session ends together with the command. [`options`]
//! lists the other credentials.

pub mod contexts;
pub mod expected;
mod oauth2;
mod older_servers;
pub mod options;
pub mod pages;
pub mod remote;
pub mod transport;
mod warnings;
pub mod workload;

use crate::transfer::realm_path;
use base64::{Engine, engine::general_purpose::STANDARD};
pub use expected::Expected;
pub use options::{Access, Admin};
use options::{Credentials, DEFAULT_CONTEXT, Target};
use quorate_app::{
    app::{
        settling::permit_reuse::{INTENT_HEADER, INTENT_TO_WRITE},
        staging_copy::{ENDED as TRIAL_ENDED, FULL as TRIALS_FULL, PATH as TRIALS, Purpose},
    },
    state::principal::ADMINISTRATOR,
};
use quorate_authn::{journey::required::CHOOSE_FACTOR, settings::ADMIN_SERVICE};
use quorate_base::secret::Secret;
use quorate_crest::Cause;
use remote::{Fault, Remote};
use serde_json::{Value, json};
use std::{
    collections::HashSet,
    io::{self, IsTerminal, Read, Write},
    process::{Command, Stdio},
    thread,
    time::{Duration, Instant},
};
use tokio::sync::mpsc::Sender;
use transport::{LocalRequest, Transport};
use zeroize::Zeroizing;

/// Maximum length of a secret from standard input, in bytes.
const MAX_SECRET: u64 = 64 << 10;

/// Reason why a request was not possible.
#[derive(Debug, thiserror::Error)]
pub enum Unreachable {
    /// The server did not respond.
    #[error("{url}: {source}")]
    NoResponse {
        /// URL of the server.
        url: String,
        /// Cause.
        source: io::Error,
    },
    /// The password could not be read.
    #[error("the password cannot be read: {0}")]
    Password(io::Error),
    /// Other credentials could not be read or stored.
    #[error(transparent)]
    Credentials(#[from] io::Error),
    /// A stored login is no longer valid.
    #[error("the login `{0}` has ended: run `quorate login --context {0}`")]
    LoginEnded(String),
    /// The server rejected the login.
    #[error("{user} cannot log in at {url}: {message}")]
    LoginRejected {
        /// Name of the administrator.
        user: String,
        /// URL of the server.
        url: String,
        /// Message of the server, with the status.
        message: String,
    },
    /// The URL belongs to another kind of server.
    #[error("{0} is not a Quorate or AM server: check --url, including the context path")]
    UnknownServer(String),
    /// The server cannot decide now: it is busy, the cluster has no quorum, or a load balancer reaches no node.
    #[error("{url}: {message}")]
    Busy {
        /// URL of the server.
        url: String,
        /// Message of the server.
        message: String,
    },
    /// A request that the command needs has failed.
    #[error("{path}: {message}. Repeat the command, as an administrator of the realm")]
    Rejected {
        /// Path of the request, below the realm.
        path: String,
        /// Message of the server, with the status.
        message: String,
    },
    /// The user may not start a trial of files.
    #[error(
        "{0} needs the privilege RealmAdmin for plan, apply and drift, or must be in a team or own an object. With \
         PolicyAdmin, `quorate import` writes APIs"
    )]
    NotPermitted(String),
    /// The caller's access token may not start a trial. The server does not say which of the two reasons applies.
    #[error(
        "{0} needs a token with the scope quorate:write for apply and dry runs: quorate:read is not enough. \
         With that scope, it needs the privilege RealmAdmin, or must be in a team or own an object. The client of the \
         platform's pipeline needs the scope quorate:platform"
    )]
    TokenNotPermitted(String),
    /// Files describe a realm that the caller may not change.
    #[error("realm {realm}: {message}. Set `realm` in the files, or --realm, to a realm that you manage")]
    ForeignRealm {
        /// Path of the realm.
        realm: String,
        /// Message of the server, with the status.
        message: String,
    },
    /// The server does not support trials.
    #[error(
        "{url} cannot run a dry run or staged change: {message}. Try again; if nodes run release 0.3, name one with --url"
    )]
    NoTrial {
        /// URL of the server.
        url: String,
        /// Message of the server.
        message: String,
    },
}

/// Time to wait for a server that does not respond. Longer than the start of a node or the election of a leader takes.
const RETRY_TIMEOUT: Duration = Duration::from_secs(30);

/// Time to wait for a turn among the trials of a node. Longer than a team can keep a place from others.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(600);

/// Pause between two attempts.
const RETRY_DELAY: Duration = Duration::from_millis(500);

/// Waits for a server that does not respond.
#[derive(Default)]
pub struct RetryTimer {
    since: Option<Instant>,
}

impl RetryTimer {
    /// Waits until the next attempt.
    ///
    /// # Errors
    /// Returns `error` if waiting does not help, or after the time limit.
    pub fn wait_after(&mut self, error: Unreachable) -> Result<(), Unreachable> {
        if !matches!(error, Unreachable::NoResponse { .. } | Unreachable::Busy { .. }) {
            return Err(error);
        }

        let is_queued = matches!(&error, Unreachable::Busy { message, .. } if message.ends_with(TRIALS_FULL));
        let limit = if is_queued { QUEUE_TIMEOUT } else { RETRY_TIMEOUT };
        if self.since.is_none() {
            eprintln!("quorate: {error}; trying again for {} s", limit.as_secs());
        }
        if self.since.get_or_insert_with(Instant::now).elapsed() >= limit {
            return Err(error);
        }
        thread::sleep(RETRY_DELAY);
        Ok(())
    }
}

/// Response with a JSON body.
#[derive(Clone, Debug, PartialEq)]
pub struct Reply {
    /// HTTP status.
    pub status: u16,
    /// JSON body, or null.
    pub json: Value,
    /// What the headers say about an error.
    pub fault: Fault,
}

impl Reply {
    /// Returns the cause of an error, if it is one that commands tell apart.
    pub fn cause(&self) -> Option<Cause> {
        self.fault.cause.or_else(|| older_servers::cause(self.status, &self.message()))
    }

    /// Returns the path of the field that an error is about.
    pub fn field(&self) -> Option<String> {
        self.fault.field.clone().or_else(|| older_servers::field(&self.message()))
    }

    /// Whether the request succeeded.
    pub fn is_ok(&self) -> bool {
        (200..300).contains(&self.status)
    }

    /// Returns the server's error message, with the status.
    pub fn message(&self) -> String {
        let message = ["message", "error_description", "error"].iter().find_map(|name| self.json[*name].as_str());
        let message = message.unwrap_or("no explanation");
        format!("{} {message}", self.status)
    }

    /// Whether the server itself says that a resource does not exist. A proxy's 404 says nothing about that.
    pub fn is_not_found(&self) -> bool {
        self.status == 404 && self.json["code"] == 404
    }

    /// Whether a load balancer or proxy has responded in place of a node. A node's own errors have `code` or `error`.
    fn is_from_balancer(&self) -> bool {
        (502..=504).contains(&self.status) && self.json["code"].is_null() && self.json["error"].is_null()
    }

    /// Whether the endpoint does not exist, as opposed to the object.
    pub fn has_no_endpoint(&self) -> bool {
        self.status == 501 || self.cause() == Some(Cause::NoEndpoint)
    }
}

/// Connection of a command with its credentials. A session that it has started ends when it is dropped.
pub struct Session {
    http: Transport,
    base: String,
    context: String,
    cookie: String,
    /// Realm of the login.
    realm: String,
    credentials: Credentials,
    access: Access,
    /// Session token or access token; empty before the login.
    token: Secret,
    is_bearer: bool,
    user: String,
    password: Secret,
    /// Path of the trial below `/json`; empty if changes are real.
    trial: String,
    /// Use of the trial, if there is one.
    purpose: Purpose,
    /// Warnings that were printed, each with its object. Trials repeat their writes.
    warnings: HashSet<(String, String)>,
}

impl Session {
    /// Connects, and authenticates with the credentials that the options select, for a command that only reads.
    ///
    /// # Errors
    /// See [`Unreachable`].
    pub fn start(admin: &Admin) -> Result<Self, Unreachable> {
        Self::start_for(admin, Access::Read)
    }

    /// Like [`start`](Self::start), for a command that needs `access`.
    ///
    /// # Errors
    /// See [`Unreachable`].
    pub fn start_for(admin: &Admin, access: Access) -> Result<Self, Unreachable> {
        let (target, credentials) = admin.select()?;
        Self::start_with(admin, &target, credentials, access)
    }

    /// Like [`start_for`](Self::start_for), with these credentials.
    ///
    /// # Errors
    /// See [`Unreachable`].
    pub fn start_with(
        admin: &Admin,
        target: &Target,
        credentials: Credentials,
        access: Access,
    ) -> Result<Self, Unreachable> {
        let mut session = Self::connect(target)?;
        if matches!(credentials, Credentials::Password) {
            (session.user, session.password) =
                (admin.user().to_owned(), password(admin).map_err(Unreachable::Password)?);
        }
        session.credentials = credentials;
        session.access = access;
        session.authenticate()?;
        Ok(session)
    }

    /// Connects without credentials.
    ///
    /// # Errors
    /// If the URL is not that of a server.
    pub fn connect(Target { url, realm, tls }: &Target) -> Result<Self, Unreachable> {
        let remote = Remote::new(url, tls).map_err(|source| Unreachable::NoResponse { url: url.clone(), source })?;
        let authority = url.find("://").map_or(0, |at| at + 3);
        let path = url.get(authority..).and_then(|rest| rest.find('/')).map_or(url.len(), |at| at + authority);
        let (base, context) = url.split_at(path);
        let mut session = Self::borrowed(Transport::Remote(Box::new(remote)), base, context, "", String::new());
        session.realm.clone_from(realm);

        let mut cookie = session.cookie_name()?;
        if cookie.is_none() && context.is_empty() {
            DEFAULT_CONTEXT.clone_into(&mut session.context);
            cookie = session.cookie_name()?;
        }

        session.cookie = cookie.ok_or_else(|| Unreachable::UnknownServer(url.clone()))?;
        Ok(session)
    }

    /// Requests the name of the session cookie; `None` if the URL is not that of a server.
    fn cookie_name(&mut self) -> Result<Option<String>, Unreachable> {
        let headers = [("Accept-API-Version", "resource=1.1")];
        let info = self.until_node_responds(|session| session.request("GET", "/json/serverinfo/*", &headers, None))?;

        Ok(self.unless_busy(info)?.json["cookieName"].as_str().map(str::to_owned))
    }

    /// Logs in as the administrator of a node in this process.
    ///
    /// # Errors
    /// If the login fails.
    pub fn local(
        node: Sender<LocalRequest>,
        context: &str,
        cookie: &str,
        password: Secret,
    ) -> Result<Self, Unreachable> {
        let mut session = Self::borrowed(Transport::Local(node), "http://localhost", context, cookie, String::new());
        (session.user, session.password) = (ADMINISTRATOR.to_owned(), password);

        session.log_in()?;
        Ok(session)
    }

    /// Returns the server's warnings since the last call, sorted. Those of a node in this process are not printed.
    pub fn take_warnings(&mut self) -> Vec<String> {
        let mut texts: Vec<String> = self.warnings.drain().map(|(_, text)| text).collect();

        texts.sort();
        texts
    }

    /// Uses the session of a caller of this server. It is neither renewed nor ended.
    pub fn borrowed(http: Transport, base: &str, context: &str, cookie: &str, token: String) -> Self {
        Self {
            http,
            base: base.to_owned(),
            context: context.to_owned(),
            cookie: cookie.to_owned(),
            realm: "/".to_owned(),
            credentials: Credentials::AccessToken(Secret::new("")),
            access: Access::Write,
            token: Secret::new(&token),
            is_bearer: false,
            user: "the caller".to_owned(),
            password: Secret::new(""),
            trial: String::new(),
            purpose: Purpose::DryRun,
            warnings: HashSet::new(),
        }
    }

    /// Declares that the token of a [`borrowed`](Self::borrowed) session is an access token.
    #[must_use]
    pub const fn with_access_token(mut self) -> Self {
        self.is_bearer = true;
        self
    }

    /// Prepares a [`borrowed`](Self::borrowed) session for a command that needs `access` to `realm`.
    #[must_use]
    pub fn in_realm(mut self, realm: &str, access: Access) -> Self {
        realm.clone_into(&mut self.realm);
        self.access = access;
        self
    }

    /// Returns the realm of the login.
    pub fn realm(&self) -> &str {
        &self.realm
    }

    /// Returns the current session token or access token. A session no longer ends with this value.
    pub fn keep_token(&mut self) -> Secret {
        if matches!(self.credentials, Credentials::Password) {
            self.credentials = Credentials::AccessToken(self.token.clone());
        }
        self.token.clone()
    }

    /// Returns name and value of the header that authenticates a request.
    pub fn header(&self) -> (String, Secret) {
        match self.is_bearer {
            true => ("Authorization".to_owned(), Secret::new(format!("Bearer {}", self.token.expose()))),
            false => (self.cookie.clone(), self.token.clone()),
        }
    }

    /// Ends the session on the server.
    ///
    /// # Errors
    /// Without a response.
    pub fn log_out(&mut self) -> Result<Reply, Unreachable> {
        self.send_once("POST", "/realms/root/sessions?_action=logout", "resource=2.0", Some(&json!({})), &Expected::Any)
    }

    fn rejected(&self, user: &str, message: &str) -> Unreachable {
        Unreachable::LoginRejected { user: user.to_owned(), url: self.url(), message: message.to_owned() }
    }

    fn log_in(&mut self) -> Result<(), Unreachable> {
        let (user, password) = (self.user.clone(), self.password.clone());
        let headers = [
            ("X-OpenAM-Username", user.as_str()),
            ("X-OpenAM-Password", password.expose()),
            ("Accept-API-Version", "protocol=1.0,resource=2.0"),
        ];
        let path = format!("/json{}/authenticate", realm_path(&self.realm));
        let mut authenticate =
            |query: &str| self.request("POST", &format!("{path}{query}"), &headers, Some(&json!({})));
        // The realm's default may be a directory, which does not know `amAdmin`. Release 0.1 has only the default.
        let own = format!("?authIndexType=service&authIndexValue={ADMIN_SERVICE}");
        let login = match user.eq_ignore_ascii_case(ADMINISTRATOR).then(|| authenticate(&own)).transpose()? {
            Some(login) if login.status != 400 => login,
            _ => authenticate("")?,
        };
        let login = if login.json["authId"].is_string() { self.second_factor(&path, login)? } else { login };
        if login.is_from_balancer() {
            return Err(self.busy(&login));
        }

        match login.json.get("tokenId").and_then(Value::as_str).filter(|token| !token.is_empty()) {
            Some(token) => {
                self.token = Secret::new(token);
                Ok(())
            }
            None => Err(Unreachable::LoginRejected { user, url: self.url(), message: login.message() }),
        }
    }

    /// Answers the realm's request for a second factor with a code of the user's authenticator app.
    fn second_factor(&mut self, path: &str, mut step: Reply) -> Result<Reply, Unreachable> {
        let asks = |step: &Reply, prompt: &str| {
            step.json.pointer("/callbacks/0/output/0/value").is_some_and(|it| it == prompt)
        };
        let (user, url) = (self.user.clone(), self.url());
        let rejected = |message: &str| Unreachable::LoginRejected {
            user: user.clone(),
            url: url.clone(),
            message: message.to_owned(),
        };
        let mut submit = |step: &Reply| {
            self.request("POST", path, &[("Accept-API-Version", "protocol=1.0,resource=2.0")], Some(&step.json))
        };
        // The authenticator app is the default choice.
        if asks(&step, CHOOSE_FACTOR) {
            step = submit(&step)?;
        }
        let is_code = asks(&step, "Enter verification code");
        let input = step.json.pointer_mut("/callbacks/0/input/0/value").filter(|_| is_code);
        let input = input.ok_or_else(|| {
            rejected(
                "the login needs more than a password and an authenticator app: use `quorate login` with a browser",
            )
        })?;
        let code = std::env::var("QUORATE_ADMIN_OTP").or_else(|_| prompt("one-time code"));
        *input = code.map_err(|_| rejected("a one-time code is required: set QUORATE_ADMIN_OTP"))?.trim().into();
        Some(submit(&step)?)
            .filter(|reply| reply.json["authId"].is_null())
            .ok_or_else(|| rejected("the one-time code is wrong, or was used before"))
    }

    /// Switches to a new trial: [`send`](Self::send) then works on a copy of the server's documents and changes nothing.
    /// If the token can only read, `plan` and `drift` get a read-only plan.
    ///
    /// # Errors
    /// [`Unreachable::NoTrial`] if the server does not support trials.
    pub fn try_out(&mut self, purpose: Purpose) -> Result<(), Unreachable> {
        self.end_trial();
        let path = format!("{TRIALS}?_action=create&purpose={}", purpose.name());
        // A node runs few trials at once, and the pipelines of several teams may start together.
        let mut timer = RetryTimer::default();
        let reply = loop {
            match self.send("POST", &path, "resource=1.0", Some(&json!({}))) {
                Err(busy @ Unreachable::Busy { .. }) if !self.http.is_local() => timer.wait_after(busy)?,
                done => break done?,
            }
        };
        if reply.status == 403 && self.is_bearer && self.access == Access::Plan && purpose == Purpose::Plan {
            return self.try_out(Purpose::ReadOnlyPlan);
        }
        if reply.status == 403 && self.is_bearer && purpose != Purpose::ReadOnlyPlan {
            return Err(Unreachable::TokenNotPermitted(self.user.clone()));
        }
        if reply.status == 403 && purpose != Purpose::DryRun {
            return Err(Unreachable::NotPermitted(self.user.clone()));
        }
        match reply.json.get("_id").and_then(Value::as_str).filter(|_| reply.status == 201) {
            Some(id) => {
                (self.trial, self.purpose) = (format!("{TRIALS}/{id}"), purpose);
                Ok(())
            }
            None => Err(Unreachable::NoTrial { url: self.url(), message: reply.message() }),
        }
    }

    /// Whether the server finds out by itself that a written secret is the stored one.
    pub fn compares_secrets(&self) -> bool {
        !self.trial.is_empty() && self.purpose != Purpose::DryRun
    }

    /// Whether the trial is a read-only plan, which takes every secret for the stored one.
    pub fn is_read_only_plan(&self) -> bool {
        self.purpose == Purpose::ReadOnlyPlan
    }

    /// Requests the list of realms from the cluster itself, because the trials of owners do not support that.
    ///
    /// # Errors
    /// Without a response, or if the server is busy.
    pub fn list_realms(&mut self) -> Result<Reply, Unreachable> {
        self.read_outside_trial("/global-config/realms?_queryFilter=true")
    }

    /// Returns the cluster's format level; `None` from a release that does not tell it, and so is below level 7.
    ///
    /// # Errors
    /// Without a response, or if the server rejects the request.
    pub fn format_level(&mut self) -> Result<Option<u64>, Unreachable> {
        let path = format!("{}/serverinfo/version", realm_path(&self.realm));
        let reply = self.read_outside_trial(&path)?;

        if !reply.is_ok() {
            return Err(Unreachable::Rejected { path, message: reply.message() });
        }
        Ok(reply.json["formatLevel"].as_u64())
    }

    fn read_outside_trial(&mut self, path: &str) -> Result<Reply, Unreachable> {
        self.send_outside_trial("GET", path, None)
    }

    /// Sends a request without effects to the cluster itself.
    pub(crate) fn send_outside_trial(
        &mut self,
        method: &str,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Reply, Unreachable> {
        let trial = std::mem::take(&mut self.trial);
        let reply = self.send(method, path, "protocol=2.0,resource=1.0", body);

        self.trial = trial;
        reply
    }

    /// Ends the trial, if there is one. A trial that cannot be ended now expires by itself.
    pub fn end_trial(&mut self) {
        let trial = std::mem::take(&mut self.trial);
        if !trial.is_empty() {
            drop(self.send_once("DELETE", &trial, "resource=1.0", None, &Expected::Any));
        }
    }

    /// Returns the name of the user, or a description of other credentials.
    pub fn user(&self) -> &str {
        &self.user
    }

    /// Returns the URL of the service.
    pub fn url(&self) -> String {
        format!("{}{}", self.base, self.context)
    }

    /// Repeats a request while a load balancer responds in place of a node, up to the time limit. A node may have got the
    /// request all the same, so it must be safe to repeat.
    fn until_node_responds(
        &mut self,
        mut send: impl FnMut(&mut Self) -> Result<Reply, Unreachable>,
    ) -> Result<Reply, Unreachable> {
        let mut timer = RetryTimer::default();
        loop {
            let reply = send(self)?;
            if !reply.is_from_balancer() || self.http.is_local() {
                return Ok(reply);
            }
            timer.wait_after(self.busy(&reply))?;
        }
    }

    /// Returns a reply, unless it says that no node can decide now.
    fn unless_busy(&self, reply: Reply) -> Result<Reply, Unreachable> {
        // Waiting does not raise the format level.
        let is_temporary = reply.status == 503 && reply.cause() != Some(Cause::FormatLevel);

        if is_temporary || reply.is_from_balancer() { Err(self.busy(&reply)) } else { Ok(reply) }
    }

    fn busy(&self, reply: &Reply) -> Unreachable {
        let hint = if reply.is_from_balancer() { "; check that the load balancer reaches a ready node" } else { "" };

        Unreachable::Busy { url: self.url(), message: format!("{}{hint}", reply.message()) }
    }

    fn request(
        &mut self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: Option<&Value>,
    ) -> Result<Reply, Unreachable> {
        let body = body.map(|body| body.to_string().into_bytes());
        let mut all = headers.to_vec();
        if body.is_some() {
            all.push(("Content-Type", "application/json"));
        }
        self.exchange(method, path, &all, body.as_deref())
    }

    fn exchange(
        &mut self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: Option<&[u8]>,
    ) -> Result<Reply, Unreachable> {
        let target = format!("{}{path}", self.context);
        let response = self.http.send(method, &target, headers, body);
        let response = response.map_err(|source| Unreachable::NoResponse { url: self.base.clone(), source })?;
        for warning in &response.warnings {
            // The trial is not part of the object's path.
            let object = warnings::object_at(&path.replacen(&self.trial, "", 1));
            if self.warnings.insert((object.clone(), warning.clone())) && !self.http.is_local() {
                eprintln!("quorate: warning: {object}: {warning}");
            }
        }
        let json = serde_json::from_slice(&response.body).unwrap_or_default();
        Ok(Reply { status: response.status, json, fault: response.fault })
    }

    /// Sends a request as the administrator; `path` is relative to `/json`. Logs in again if the session has ended.
    ///
    /// # Errors
    /// Without a response, or if the server is busy.
    pub fn send(
        &mut self,
        method: &str,
        path: &str,
        version: &str,
        body: Option<&Value>,
    ) -> Result<Reply, Unreachable> {
        self.send_if(method, path, version, body, &Expected::Any)
    }

    /// Like [`send`](Self::send), with a precondition.
    ///
    /// # Errors
    /// Without a response, or if the server is busy.
    pub fn send_if(
        &mut self,
        method: &str,
        path: &str,
        version: &str,
        body: Option<&Value>,
        expected: &Expected,
    ) -> Result<Reply, Unreachable> {
        let is_repeatable = method == "GET" || !matches!(self.access, Access::Plan | Access::Write);
        let once = |session: &mut Self| session.send_once(method, path, version, body, expected);
        let send = |session: &mut Self| if is_repeatable { session.until_node_responds(once) } else { once(session) };

        let reply = send(self)?;
        let reply = match reply.status {
            // A trial belongs to a session, or to the grant of a token, which a refresh keeps.
            401 if (self.trial.is_empty() || self.is_bearer) && !self.http.is_local() => {
                self.authenticate()?;
                send(self)?
            }
            _ => reply,
        };
        match reply.status {
            404 if !self.trial.is_empty() && reply.message().ends_with(TRIAL_ENDED) => {
                Err(Unreachable::NoTrial { url: self.url(), message: reply.message() })
            }
            _ => self.unless_busy(reply),
        }
    }

    fn send_once(
        &mut self,
        method: &str,
        path: &str,
        version: &str,
        body: Option<&Value>,
        expected: &Expected,
    ) -> Result<Reply, Unreachable> {
        let (name, value) = self.header();
        let mut headers =
            vec![(name.as_str(), value.expose()), ("Accept-API-Version", version), ("X-Requested-With", "quorate")];
        headers.extend(expected.header());
        headers.extend((self.access == Access::Write).then_some((INTENT_HEADER, INTENT_TO_WRITE)));
        self.request(method, &format!("/json{}{path}", self.trial), &headers, body)
    }

    /// Whether `secret` is the secret of an OAuth 2.0 client, checked by the service itself.
    ///
    /// # Errors
    /// Without a response.
    pub fn knows_client(
        &mut self,
        realm: &str,
        id: &str,
        secret: &str,
        uses_basic: bool,
    ) -> Result<SecretCheck, Unreachable> {
        let field = |text: &str| quorate_base::text::percent::encode(text);
        let (id, secret) = (field(id), field(secret));
        let basic = format!("Basic {}", STANDARD.encode(format!("{id}:{secret}")));
        let form = if uses_basic {
            "token=none".to_owned()
        } else {
            format!("token=none&client_id={id}&client_secret={secret}")
        };
        let target = format!("{}/oauth2{}/introspect", self.context, realm_path(realm));
        let mut headers = vec![("Content-Type", "application/x-www-form-urlencoded")];
        headers.extend(uses_basic.then_some(("Authorization", basic.as_str())));
        let response = self.http.send("POST", &target, &headers, Some(form.as_bytes()));
        let response = response.map_err(|source| Unreachable::NoResponse { url: self.base.clone(), source })?;
        Ok(SecretCheck::of_status(response.status))
    }

    /// Whether a realm serves OAuth 2.0. It does without the service `oauth-oidc`, unless that was deleted.
    ///
    /// # Errors
    /// Without a response.
    pub fn has_provider(&mut self, realm: &str) -> Result<bool, Unreachable> {
        let path = format!("/oauth2{}/.well-known/openid-configuration", realm_path(realm));
        Ok(self.request("GET", &path, &[], None)?.status != 404)
    }

    /// Whether `password` is the password of a user or agent. Logs in with `service`, without starting a session.
    ///
    /// # Errors
    /// Without a response.
    pub fn knows_password(
        &mut self,
        realm: &str,
        service: &str,
        name: &str,
        password: &str,
    ) -> Result<SecretCheck, Unreachable> {
        let is_header = |text: &str| text.bytes().all(|byte| (b' '..=b'~').contains(&byte));
        if !is_header(name) || !is_header(password) {
            return Ok(SecretCheck::Wrong); // Then it is written again, which changes nothing.
        }
        let realm = realm_path(realm);
        let query = format!("noSession=true&authIndexType=service&authIndexValue={service}");
        let headers = [
            ("X-OpenAM-Username", name),
            ("X-OpenAM-Password", password),
            ("Accept-API-Version", "protocol=1.0,resource=2.0"),
        ];
        let reply = self.request("POST", &format!("/json{realm}/authenticate?{query}"), &headers, Some(&json!({})))?;
        Ok(SecretCheck::of_status(reply.status))
    }
}

/// Result of authenticating with a secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SecretCheck {
    /// The server has accepted it.
    Correct,
    /// The server has not accepted it.
    Wrong,
    /// The server has not decided, for example because the cluster is closed.
    Unavailable,
}

impl SecretCheck {
    const fn of_status(status: u16) -> Self {
        match status {
            200 => Self::Correct,
            500.. => Self::Unavailable,
            _ => Self::Wrong,
        }
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        if !self.token.expose().is_empty() {
            self.end_trial();
            // A session that cannot be ended now expires by itself.
            if matches!(self.credentials, Credentials::Password) {
                drop(self.log_out());
            }
        }
    }
}

/// Reads a secret from standard input.
///
/// # Errors
/// If it is too long or not text.
pub fn from_input() -> io::Result<Secret> {
    let mut bytes = Zeroizing::new(Vec::new());
    io::stdin().take(MAX_SECRET + 1).read_to_end(&mut bytes)?;
    match bytes.len() as u64 > MAX_SECRET {
        true => Err(io::Error::other(format!("there are more than {MAX_SECRET} bytes"))),
        false => Secret::of_file(&bytes),
    }
}

/// Reads a secret from a file, or from standard input if the file is `-`.
///
/// # Errors
/// If it cannot be read.
pub fn from_file(file: &std::path::Path) -> io::Result<Secret> {
    if file.as_os_str() == "-" { from_input() } else { Secret::read(file) }
}

fn password(admin: &Admin) -> io::Result<Secret> {
    let secret = match &admin.password_file {
        Some(file) => from_file(file),
        None => match std::env::var("QUORATE_ADMIN_PASSWORD") {
            Ok(password) => Secret::of_file(password.as_bytes()),
            Err(_) => Secret::of_file(prompt(&format!("password of {}", admin.user()))?.as_bytes()),
        },
    };
    first_line(&secret?)
}

/// Returns the only line of a password file. Editors may add empty lines after it.
///
/// # Errors
/// If it has further lines with text.
pub fn first_line(secret: &Secret) -> io::Result<Secret> {
    let mut lines = secret.expose().lines();
    let first = lines.next().unwrap_or_default();
    match lines.all(|line| line.trim().is_empty()) {
        true => Ok(Secret::new(first)),
        false => Err(io::Error::other("there is more than one line")),
    }
}

/// Reads a secret that a command is to store from the first line of a file, or of standard input for `-`.
///
/// # Errors
/// If it cannot be read, or is empty.
pub fn new_secret(file: &std::path::Path) -> Result<Secret, String> {
    let secret = from_file(file).and_then(|content| first_line(&content));
    let secret = secret.map_err(|error| format!("{}: {error}", file.display()))?;

    if secret.expose().is_empty() {
        return Err("the secret is empty: write it into the first line of the file".to_owned());
    }
    Ok(secret)
}

/// Reads a secret from the terminal without echo. `what` tells the user what to type.
///
/// # Errors
/// If standard input is no terminal.
pub fn prompt(what: &str) -> io::Result<String> {
    let nobody = || {
        io::Error::other(
            "standard input is not a terminal: set QUORATE_ADMIN_PASSWORD or --password-file, or run `quorate login`",
        )
    };
    if !io::stdin().is_terminal() {
        return Err(nobody());
    }
    let echo = |word: &str| Command::new("stty").arg(word).stdin(Stdio::inherit()).status();
    if !echo("-echo")?.success() {
        return Err(nobody());
    }
    let mut text = String::new();
    let read = write!(io::stderr(), "{what}: ")
        .and_then(|()| io::stderr().flush())
        .and_then(|()| io::stdin().read_line(&mut text));
    echo("echo")?;
    eprintln!();
    read.map(|_| text)
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_outbound::web_client::testing::scripted_server;

    const SERVER_INFO: &str = "HTTP/1.1 200 OK\r\nContent-Length: 18\r\n\r\n{\"cookieName\":\"c\"}";
    const BAD_GATEWAY: &str = "HTTP/1.1 502 Bad Gateway\r\nContent-Length: 6\r\n\r\n<html>";
    const UNAVAILABLE: &str = "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 6\r\n\r\n<html>";
    const TIMED_OUT: &str = "HTTP/1.1 504 Gateway Timeout\r\nContent-Length: 6\r\n\r\n<html>";

    /// Connects to a server that gives these responses.
    fn connected(responses: Vec<&'static str>) -> Session {
        let (url, _requests) = scripted_server(vec![responses]).expect("a server");
        let target = Target { url, realm: "/".to_owned(), tls: remote::TlsOptions::default() };

        Session::connect(&target).expect("a session")
    }

    #[test]
    fn a_read_is_repeated_while_a_balancer_responds() {
        let done = "HTTP/1.1 204 No Content\r\n\r\n";
        let mut session = connected(vec![UNAVAILABLE, SERVER_INFO, BAD_GATEWAY, TIMED_OUT, done]);

        assert_eq!(session.send("GET", "/apis", "resource=1.0", None).expect("a reply").status, 204);
    }

    #[test]
    fn a_write_is_not_repeated_and_its_error_names_the_status() {
        let mut session = connected(vec![SERVER_INFO, TIMED_OUT]);

        let error = session.send("POST", "/apis", "resource=1.0", None).expect_err("no node");

        assert!(error.to_string().contains(": 504 no explanation; check that the load balancer"), "{error}");
    }

    #[test]
    fn the_502_of_a_node_is_its_reply() {
        let own = "HTTP/1.1 502 Bad Gateway\r\nContent-Length: 12\r\n\r\n{\"code\":502}";
        let mut session = connected(vec![SERVER_INFO, own]);

        assert_eq!(session.send("GET", "/users", "resource=1.0", None).expect("a reply").status, 502);
    }

    #[test]
    fn a_password_is_one_line() {
        let read = |text: &str| first_line(&Secret::new(text)).map(|secret| secret.expose().to_owned());
        for (text, password) in [("a b", "a b"), ("x\n\n", "x"), ("x\r\n  \r\n", "x"), ("", "")] {
            assert_eq!(read(text).expect("a line"), password, "{text:?}");
        }
        assert_eq!(read("x\ny").expect_err("two").to_string(), "there is more than one line");
    }
}

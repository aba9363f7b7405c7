//! Administrator's session on a running node, for commands that configure it over REST.
//!
//! The password is read from a file, from `QUORATE_ADMIN_PASSWORD`, or from the terminal. It is never a command line
//! argument, which all users of the machine can read. The session ends together with the command.

pub mod remote;
pub mod transport;

use base64::{Engine, engine::general_purpose::STANDARD};
use clap::Args;
use quorate_app::{
    app::staging_copy::{ENDED as TRIAL_ENDED, PATH as TRIALS, Purpose},
    state::principal::ADMINISTRATOR,
};
use quorate_authn::{journey::required::CHOOSE_FACTOR, settings::ADMIN_SERVICE};
use quorate_base::secret::Secret;
use remote::{Remote, TlsOptions};
use serde_json::{Value, json};
use std::{
    io::{self, IsTerminal, Read, Write},
    path::PathBuf,
    process::{Command, Stdio},
    thread,
    time::{Duration, Instant},
};
use transport::Transport;
use zeroize::Zeroizing;

/// Maximum length of a secret from standard input, in bytes.
const MAX_SECRET: u64 = 64 << 10;

/// How to reach a node, and as whom.
#[derive(Clone, Debug, Args)]
pub struct Admin {
    /// URL of the service, context path included
    #[arg(long, value_name = "URL", env = "QUORATE_URL", default_value = "http://127.0.0.1:8080/am")]
    pub url: String,
    /// Administrator to log in as, in the top-level realm
    #[arg(long, value_name = "NAME", default_value = "amAdmin")]
    pub user: String,
    /// File with the password, `-` for standard input [default: QUORATE_ADMIN_PASSWORD, or a prompt]
    #[arg(long, value_name = "FILE")]
    pub password_file: Option<PathBuf>,
    /// PEM file with CAs to trust instead of the system's
    #[arg(long, value_name = "FILE")]
    pub ca: Option<PathBuf>,
    /// PEM file with a client certificate
    #[arg(long, value_name = "FILE", requires = "key")]
    pub cert: Option<PathBuf>,
    /// PEM file with its key
    #[arg(long, value_name = "FILE", requires = "cert")]
    pub key: Option<PathBuf>,
    /// Allow plain HTTP to another machine
    #[arg(long)]
    pub plaintext: bool,
}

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
    /// The server cannot decide now: it is busy, or the cluster has no quorum.
    #[error("{url}: {message}")]
    Busy {
        /// URL of the server.
        url: String,
        /// Message of the server.
        message: String,
    },
    /// The user may not start a trial of files.
    #[error(
        "{0} needs the privilege RealmAdmin in the top-level realm for plan, apply and drift. With PolicyAdmin, \
         `quorate import` writes APIs"
    )]
    NotPermitted(String),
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
        if self.since.is_none() {
            eprintln!("quorate: {error}; trying again for {} s", RETRY_TIMEOUT.as_secs());
        }
        if self.since.get_or_insert_with(Instant::now).elapsed() >= RETRY_TIMEOUT {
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
}

impl Reply {
    /// Whether the request succeeded.
    pub fn is_ok(&self) -> bool {
        (200..300).contains(&self.status)
    }

    /// Returns the server's error message, with the status.
    pub fn message(&self) -> String {
        let message = self.json.get("message").and_then(Value::as_str).unwrap_or("no explanation");
        format!("{} {message}", self.status)
    }

    /// Whether the endpoint does not exist, as opposed to the object.
    pub fn has_no_endpoint(&self) -> bool {
        let message = self.json.get("message").and_then(Value::as_str).unwrap_or_default();
        self.status == 501
            || (self.status == 404 && message.starts_with("Resource '") && message.ends_with("not found"))
    }
}

/// Session of an administrator. Ends when dropped.
pub struct Session {
    http: Transport,
    base: String,
    context: String,
    cookie: String,
    token: String,
    user: String,
    password: Secret,
    /// Path of the trial below `/json`; empty if changes are real.
    trial: String,
    /// Use of the trial, if there is one.
    purpose: Purpose,
}

impl Session {
    /// Logs in.
    ///
    /// # Errors
    /// See [`Unreachable`].
    pub fn start(admin: &Admin) -> Result<Self, Unreachable> {
        let Admin { url, user, ca, cert, key, plaintext, .. } = admin;
        let url = url.trim_end_matches('/').to_owned();
        let no_response = |source| Unreachable::NoResponse { url: url.clone(), source };
        let tls = TlsOptions { ca: ca.clone(), identity: cert.clone().zip(key.clone()), plaintext: *plaintext };
        let remote = Remote::new(&url, &tls).map_err(no_response)?;
        let authority = url.find("://").map_or(0, |at| at + 3);
        let path = url.get(authority..).and_then(|rest| rest.find('/')).map_or(url.len(), |at| at + authority);
        let (base, context) = url.split_at(path);
        let mut session = Self {
            http: Transport::Remote(Box::new(remote)),
            base: base.to_owned(),
            context: context.to_owned(),
            cookie: String::new(),
            token: String::new(),
            user: user.clone(),
            password: Secret::new(""),
            trial: String::new(),
            purpose: Purpose::DryRun,
        };
        let info = session.request("GET", "/json/serverinfo/*", &[("Accept-API-Version", "resource=1.1")], None)?;
        let cookie =
            info.json.get("cookieName").and_then(Value::as_str).ok_or(Unreachable::UnknownServer(url.clone()))?;
        session.cookie = cookie.to_owned();
        session.password = password(admin).map_err(Unreachable::Password)?;
        session.log_in()?;
        Ok(session)
    }

    /// Uses the session of a caller of this server. It is neither renewed nor ended.
    pub fn borrowed(http: Transport, base: &str, context: &str, cookie: &str, token: String) -> Self {
        Self {
            http,
            base: base.to_owned(),
            context: context.to_owned(),
            cookie: cookie.to_owned(),
            token,
            user: String::new(),
            password: Secret::new(""),
            trial: String::new(),
            purpose: Purpose::DryRun,
        }
    }

    fn log_in(&mut self) -> Result<(), Unreachable> {
        let (user, password) = (self.user.clone(), self.password.clone());
        let headers = [
            ("X-OpenAM-Username", user.as_str()),
            ("X-OpenAM-Password", password.expose()),
            ("Accept-API-Version", "protocol=1.0,resource=2.0"),
        ];
        let mut authenticate = |query: &str| {
            self.request("POST", &format!("/json/realms/root/authenticate{query}"), &headers, Some(&json!({})))
        };
        // The realm's default may be a directory, which does not know `amAdmin`. Release 0.1 has only the default.
        let own = format!("?authIndexType=service&authIndexValue={ADMIN_SERVICE}");
        let login = match user.eq_ignore_ascii_case(ADMINISTRATOR).then(|| authenticate(&own)).transpose()? {
            Some(login) if login.status != 400 => login,
            _ => authenticate("")?,
        };
        let login = if login.json["authId"].is_string() { self.second_factor(login)? } else { login };
        match login.json.get("tokenId").and_then(Value::as_str).filter(|token| !token.is_empty()) {
            Some(token) => {
                self.token = token.to_owned();
                Ok(())
            }
            None => Err(Unreachable::LoginRejected { user, url: self.url(), message: login.message() }),
        }
    }

    /// Answers the realm's request for a second factor with a code of the user's authenticator app.
    fn second_factor(&mut self, mut step: Reply) -> Result<Reply, Unreachable> {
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
            self.request(
                "POST",
                "/json/realms/root/authenticate",
                &[("Accept-API-Version", "protocol=1.0,resource=2.0")],
                Some(&step.json),
            )
        };
        // The authenticator app is the default choice.
        if asks(&step, CHOOSE_FACTOR) {
            step = submit(&step)?;
        }
        let is_code = asks(&step, "Enter verification code");
        let input = step.json.pointer_mut("/callbacks/0/input/0/value").filter(|_| is_code);
        let input = input.ok_or_else(|| {
            rejected("the login needs more than a password and an authenticator app: complete it in a browser first")
        })?;
        let code = std::env::var("QUORATE_ADMIN_OTP").or_else(|_| prompt("one-time code"));
        *input = code.map_err(|_| rejected("a one-time code is required: set QUORATE_ADMIN_OTP"))?.trim().into();
        Some(submit(&step)?)
            .filter(|reply| reply.json["authId"].is_null())
            .ok_or_else(|| rejected("the one-time code is wrong, or was used before"))
    }

    /// Switches to a new trial: [`send`](Self::send) then works on a copy of the server's documents and changes nothing.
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

    /// Ends the trial, if there is one. A trial that cannot be ended now expires by itself.
    pub(crate) fn end_trial(&mut self) {
        let trial = std::mem::take(&mut self.trial);
        if !trial.is_empty() {
            drop(self.send_once("DELETE", &trial, "resource=1.0", None));
        }
    }

    /// Returns the URL of the service.
    pub fn url(&self) -> String {
        format!("{}{}", self.base, self.context)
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
        let target = format!("{}{path}", self.context);
        let response = self.http.send(method, &target, &all, body.as_deref());
        let response = response.map_err(|source| Unreachable::NoResponse { url: self.base.clone(), source })?;
        for warning in &response.warnings {
            eprintln!("{path}: {warning}");
        }
        Ok(Reply { status: response.status, json: serde_json::from_slice(&response.body).unwrap_or_default() })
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
        let reply = self.send_once(method, path, version, body)?;
        let reply = match reply.status {
            401 if self.trial.is_empty() && !self.http.is_local() => {
                self.log_in()?;
                self.send_once(method, path, version, body)?
            }
            _ => reply,
        };
        match reply.status {
            503 => Err(Unreachable::Busy { url: self.url(), message: reply.message() }),
            404 if !self.trial.is_empty() && reply.message().ends_with(TRIAL_ENDED) => {
                Err(Unreachable::NoTrial { url: self.url(), message: reply.message() })
            }
            _ => Ok(reply),
        }
    }

    fn send_once(
        &mut self,
        method: &str,
        path: &str,
        version: &str,
        body: Option<&Value>,
    ) -> Result<Reply, Unreachable> {
        let (cookie, token) = (self.cookie.clone(), self.token.clone());
        let headers =
            [(cookie.as_str(), token.as_str()), ("Accept-API-Version", version), ("X-Requested-With", "quorate")];
        self.request(method, &format!("/json{}{path}", self.trial), &headers, body)
    }

    /// Whether `secret` is the secret of an OAuth 2.0 client, checked by the service itself.
    ///
    /// # Errors
    /// Without a response.
    pub fn knows_client(&mut self, realm: &str, id: &str, secret: &str, uses_basic: bool) -> Result<bool, Unreachable> {
        let field = |text: &str| quorate_base::text::percent::encode(text);
        let (id, secret) = (field(id), field(secret));
        let basic = format!("Basic {}", STANDARD.encode(format!("{id}:{secret}")));
        let form = if uses_basic {
            "token=none".to_owned()
        } else {
            format!("token=none&client_id={id}&client_secret={secret}")
        };
        let target = format!("{}/oauth2{}/introspect", self.context, crate::transfer::realm_path(realm));
        let mut headers = vec![("Content-Type", "application/x-www-form-urlencoded")];
        headers.extend(uses_basic.then_some(("Authorization", basic.as_str())));
        let response = self.http.send("POST", &target, &headers, Some(form.as_bytes()));
        Ok(response.map_err(|source| Unreachable::NoResponse { url: self.base.clone(), source })?.status == 200)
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
    ) -> Result<bool, Unreachable> {
        let is_header = |text: &str| text.bytes().all(|byte| (b' '..=b'~').contains(&byte));
        if !is_header(name) || !is_header(password) {
            return Ok(false); // Then it is written again, which changes nothing.
        }
        let realm = crate::transfer::realm_path(realm);
        let query = format!("noSession=true&authIndexType=service&authIndexValue={service}");
        let headers = [
            ("X-OpenAM-Username", name),
            ("X-OpenAM-Password", password),
            ("Accept-API-Version", "protocol=1.0,resource=2.0"),
        ];
        let reply = self.request("POST", &format!("/json{realm}/authenticate?{query}"), &headers, Some(&json!({})))?;
        Ok(reply.is_ok())
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        if !self.token.is_empty() {
            self.end_trial();
            // A session that cannot be ended now expires by itself.
            if !self.http.is_local() {
                drop(self.send_once("POST", "/realms/root/sessions?_action=logout", "resource=2.0", Some(&json!({}))));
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

fn password(admin: &Admin) -> io::Result<Secret> {
    let secret = match &admin.password_file {
        Some(file) if file.as_os_str() == "-" => from_input(),
        Some(file) => Secret::read(file),
        None => match std::env::var("QUORATE_ADMIN_PASSWORD") {
            Ok(password) => Secret::of_file(password.as_bytes()),
            Err(_) => Secret::of_file(prompt(&format!("password of {}", admin.user))?.as_bytes()),
        },
    };
    first_line(&secret?)
}

/// Returns the only line of a password file. Editors may add empty lines after it.
fn first_line(secret: &Secret) -> io::Result<Secret> {
    let mut lines = secret.expose().lines();
    let first = lines.next().unwrap_or_default();
    match lines.all(|line| line.trim().is_empty()) {
        true => Ok(Secret::new(first)),
        false => Err(io::Error::other("there is more than one line")),
    }
}

/// Reads a secret from the terminal without echo. `what` tells the user what to type.
///
/// # Errors
/// If standard input is no terminal.
pub fn prompt(what: &str) -> io::Result<String> {
    let nobody = || io::Error::other("standard input is not a terminal: set QUORATE_ADMIN_PASSWORD or --password-file");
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

    #[test]
    fn a_password_is_one_line() {
        let read = |text: &str| first_line(&Secret::new(text)).map(|secret| secret.expose().to_owned());
        for (text, password) in [("a b", "a b"), ("x\n\n", "x"), ("x\r\n  \r\n", "x"), ("", "")] {
            assert_eq!(read(text).expect("a line"), password, "{text:?}");
        }
        assert_eq!(read("x\ny").expect_err("two").to_string(), "there is more than one line");
    }
}

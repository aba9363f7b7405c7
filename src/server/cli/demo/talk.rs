//! Requests, checks and output of the demo. By default it prints one line for each step, and the checks that fail.
//! `--verbose` adds requests as curl commands that can be pasted, responses with timing, and all checks. Secrets are
//! replaced by names such as `$ORDERS_SECRET`.

use std::io::{IsTerminal, Write};
use std::time::{Duration, Instant};

use hyper::Method;
use hyper::header::{CONTENT_TYPE, HeaderMap};
use serde_json::Value;

use super::Broken;
use super::client::{Body, Client, TIMEOUT};

/// Prints a line. If standard output is closed (`quorate demo | head`), the demo continues without output.
macro_rules! line {
    ($($text:tt)*) => {{
        let _ = writeln!(std::io::stdout(), $($text)*);
    }};
}

/// Timeout of a request for polling.
const PROBE_TIMEOUT: Duration = Duration::from_secs(1);
/// Pause between two attempts of a patient call.
const TRY_AGAIN: Duration = Duration::from_millis(10);
/// Maximum length of the line shown for a brief response, in characters.
const BRIEF: usize = 160;
/// Response headers that are shown.
const SHOWN_HEADERS: [&str; 5] = ["location", "www-authenticate", "x-auth-subject", "x-auth-client", "x-auth-scope"];

/// HTTP request.
#[derive(Clone)]
pub(super) struct Call {
    method: Method,
    url: String,
    headers: Vec<(&'static str, String)>,
    body: Body,
    keep: Option<(Kept, &'static str)>,
    brief: bool,
    patience: Duration,
}

/// Part of a response to store as a secret.
#[derive(Clone, Copy)]
pub(super) enum Kept {
    /// Member of the JSON body.
    Member(&'static str),
    /// Query parameter of the `Location` header.
    Query(&'static str),
}

impl Call {
    pub(super) fn new(method: Method, url: String) -> Self {
        Self { method, url, headers: Vec::new(), body: Body::None, keep: None, brief: false, patience: Duration::ZERO }
    }

    pub(super) fn header(mut self, name: &'static str, value: impl Into<String>) -> Self {
        self.headers.push((name, value.into()));
        self
    }

    pub(super) fn json(mut self, body: Value) -> Self {
        self.body = Body::Json(body);
        self
    }

    pub(super) fn form<const N: usize>(mut self, fields: [(&'static str, &str); N]) -> Self {
        self.body = Body::Form(fields.map(|(name, value)| (name, value.to_owned())).into());
        self
    }

    /// Stores a part of the response under a name. From then on it is shown as `$name`.
    pub(super) fn keep(mut self, part: Kept, name: &'static str) -> Self {
        self.keep = Some((part, name));
        self
    }

    /// Repeats the request for this time while there is no response or the status is 503.
    pub(super) fn patient(mut self, patience: Duration) -> Self {
        self.patience = patience;
        self
    }

    /// Shows only one line of the response.
    pub(super) fn brief(mut self) -> Self {
        self.brief = true;
        self
    }
}

/// HTTP response.
#[derive(Debug)]
pub(super) struct DemoResponse {
    pub(super) status: u16,
    /// `Null` if the body is not JSON.
    pub(super) body: Value,
    headers: HeaderMap,
    took: Duration,
}

impl DemoResponse {
    /// Returns a string member of the JSON body.
    pub(super) fn text(&self, member: &str) -> Option<&str> {
        self.body.get(member).and_then(Value::as_str)
    }

    pub(super) fn member(&self, name: &str) -> Value {
        self.body.get(name).cloned().unwrap_or_default()
    }

    pub(super) fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    fn kept(&self, part: Kept) -> Option<String> {
        let found = match part {
            Kept::Member(name) => self.text(name).map(str::to_owned),
            Kept::Query(name) => {
                let url = url::Url::parse(self.header("location")?).ok()?;
                url.query_pairs().find(|(key, _)| key == name).map(|(_, value)| value.into_owned())
            }
        };
        found.filter(|value| !value.is_empty())
    }
}

/// Output, HTTP client and results of the checks.
pub(super) struct Talk {
    client: Client,
    colour: bool,
    verbose: bool,
    secrets: Vec<(&'static str, String)>,
    held: u32,
    failed: u32,
    /// Whether a check has failed since the last [`Talk::step`].
    step_failed: bool,
}

impl Talk {
    pub(super) fn new(verbose: bool) -> Self {
        let colour = std::io::stdout().is_terminal() && std::env::var_os("NO_COLOR").is_none();
        Self { client: Client::new(), colour, verbose, secrets: Vec::new(), held: 0, failed: 0, step_failed: false }
    }

    /// From now on, shows `value` as `$name`.
    pub(super) fn hide(&mut self, name: &'static str, value: &str) {
        self.secrets.retain(|(known, _)| *known != name);
        self.secrets.push((name, value.to_owned()));
        // Longest first, so that a value containing another one is replaced as a whole.
        self.secrets.sort_by_key(|(_, value)| std::cmp::Reverse(value.len()));
    }

    /// Returns a value stored by [`Call::keep`].
    pub(super) fn kept(&self, name: &str) -> Result<String, Broken> {
        let found = self.secrets.iter().find(|(known, _)| *known == name);
        found.map(|(_, value)| value.clone()).ok_or_else(|| Broken::Step(format!("no answer gave ${name}")))
    }

    /// Returns the shell variables needed to repeat the shown commands.
    pub(super) fn exports(&self) -> String {
        let lines: Vec<String> =
            self.secrets.iter().map(|(name, value)| format!("{name}={}", single_quoted(value))).collect();
        lines.join("\n")
    }

    /// Sends a request. In verbose mode, prints it and its response.
    pub(super) async fn send(&mut self, call: Call) -> Result<DemoResponse, Broken> {
        if self.verbose {
            line!("\n{}", self.curl(&call));
        }
        let (answer, in_vain) = self.ask(&call).await?;
        if let Some((part, name)) = call.keep
            && let Some(value) = answer.kept(part)
        {
            self.hide(name, &value);
        }
        if self.verbose {
            self.show(&answer, in_vain, call.brief);
        }
        Ok(answer)
    }

    /// Sends a request without printing it.
    pub(super) async fn quietly(&self, call: Call) -> Result<DemoResponse, Broken> {
        self.once(&call, TIMEOUT).await
    }

    /// Returns the response and the number of failed attempts before it.
    async fn ask(&self, call: &Call) -> Result<(DemoResponse, u32), Broken> {
        let began = Instant::now();
        let mut in_vain = 0;
        loop {
            let outcome = self.once(call, TIMEOUT).await;
            let again = match &outcome {
                Ok(answer) => answer.status == 503,
                Err(_) => true,
            };
            if !again || began.elapsed() >= call.patience {
                return Ok((outcome?, in_vain));
            }
            in_vain += 1;
            tokio::time::sleep(TRY_AGAIN).await;
        }
    }

    /// Sends a GET request without printing it, for polling.
    pub(super) async fn probe(&self, url: &str) -> Result<DemoResponse, Broken> {
        self.once(&Call::new(Method::GET, url.to_owned()), PROBE_TIMEOUT).await
    }

    async fn once(&self, call: &Call, timeout: Duration) -> Result<DemoResponse, Broken> {
        let began = Instant::now();
        let response = self.client.send(call.method.clone(), &call.url, &call.headers, &call.body, timeout).await;
        let response = response.map_err(|cause| Broken::Request { request: call.url.clone(), cause })?;
        let body = serde_json::from_slice(response.body()).unwrap_or_default();
        let (status, headers) = (response.status().as_u16(), response.headers().clone());
        Ok(DemoResponse { status, body, headers, took: began.elapsed() })
    }

    /// Formats a request as a curl command, with line continuations as in AM's documentation.
    fn curl(&self, call: &Call) -> String {
        let mut parts = vec![match call.method {
            Method::POST | Method::GET => format!("curl {}", self.shell(&call.url)),
            ref method => format!("curl -X {method} {}", self.shell(&call.url)),
        }];
        if call.method == Method::POST && matches!(call.body, Body::None) {
            parts.push("-X POST".into());
        }
        for (name, value) in &call.headers {
            parts.push(format!("-H {}", self.shell(&format!("{name}: {value}"))));
        }
        match &call.body {
            Body::None => {}
            Body::Form(fields) => {
                for (name, value) in fields {
                    parts.push(format!("--data-urlencode {}", self.shell(&format!("{name}={value}"))));
                }
            }
            Body::Json(json) => {
                parts.push(format!("-H '{CONTENT_TYPE}: application/json'"));
                parts.push(format!("-d {}", self.shell(&json.to_string())));
            }
        }
        let lines = parts.join(" \\\n      ");
        format!("  {}", self.paint("36", &lines))
    }

    /// Quotes text for a shell. Uses double quotes if it contains a secret, so that `$NAME` is expanded.
    fn shell(&self, text: &str) -> String {
        if self.masked(text) == text {
            return single_quoted(text);
        }
        let mut escaped = String::with_capacity(text.len() + 2);
        for c in text.chars() {
            if matches!(c, '\\' | '"' | '$' | '`') {
                escaped.push('\\');
            }
            escaped.push(c);
        }
        format!("\"{}\"", self.masked(&escaped))
    }

    fn masked(&self, text: &str) -> String {
        self.secrets
            .iter()
            .fold(text.to_owned(), |text, (name, value)| text.replace(value.as_str(), &format!("${name}")))
    }

    fn show(&self, answer: &DemoResponse, in_vain: u32, brief: bool) {
        let mut timing = format!("{} in {}", answer.status, millis(answer.took));
        if in_vain > 0 {
            timing.push_str(&format!(", after {in_vain} tries that found no leader"));
        }
        line!("  {} {timing}", self.paint("2", "→"));
        for name in SHOWN_HEADERS {
            if let Some(value) = answer.header(name) {
                line!("    {name}: {}", self.masked(value));
            }
        }
        if answer.body.is_null() {
            return;
        }
        let line = self.masked(&answer.body.to_string());
        if brief {
            let cut: String = line.chars().take(BRIEF).collect();
            line!("    {cut}{}", if cut.len() < line.len() { "…" } else { "" });
        } else if let Ok(pretty) = serde_json::to_string_pretty(&answer.body) {
            line!("    {}", self.masked(&pretty).replace('\n', "\n    "));
        }
    }

    /// Prints a heading in verbose mode.
    pub(super) fn heading(&self, text: &str) {
        if self.verbose {
            line!("\n{}", self.paint("1", &format!("== {text}")));
        }
    }

    /// Prints an explanation in verbose mode.
    pub(super) fn note(&self, text: &str) {
        if self.verbose {
            line!("  {}", self.masked(text));
        }
    }

    /// Prints text in both modes.
    pub(super) fn say(&self, text: &str) {
        self.say_unmasked(&self.masked(text));
    }

    /// Prints text that shows a secret on purpose, because the user has to type it.
    pub(super) fn say_unmasked(&self, text: &str) {
        line!("{text}");
    }

    /// Ends a step: prints its line, marked as failed if one of the checks since the previous step has failed.
    pub(super) fn step(&mut self, text: &str) {
        let mark =
            if std::mem::take(&mut self.step_failed) { self.paint("31", "✗") } else { self.paint("32", "✓") };
        line!("{}{mark} {text}", if self.verbose { "\n" } else { "" });
    }

    /// Records the result of a check; continues in both cases.
    pub(super) fn check(&mut self, what: &str, held: bool) {
        if held {
            self.held += 1;
            self.note(&format!("{} {what}", self.paint("32", "✓")));
        } else {
            self.failed += 1;
            self.step_failed = true;
            self.say(&format!("  {} {what}", self.paint("31", "✗")));
        }
    }

    /// Like [`Talk::check`], but returns an error on failure, for steps on which the rest depends.
    pub(super) fn must(&mut self, what: &str, held: bool) -> Result<(), Broken> {
        if held {
            self.check(what, true);
            Ok(())
        } else {
            Err(Broken::Step(format!("this did not hold: {what}")))
        }
    }

    pub(super) fn all_held(&self) -> bool {
        self.failed == 0
    }

    pub(super) fn summary(&self, took: Duration) {
        let Self { held, failed, .. } = self;
        let seconds = took.as_secs_f64();
        if *failed == 0 {
            line!("\n{}", self.paint("1;32", &format!("Every step held: {held} checks in {seconds:.1} s")));
        } else {
            line!(
                "\n{}",
                self.paint("1;31", &format!("{failed} of {} checks failed, after {seconds:.1} s", held + failed))
            );
        }
        if !self.verbose {
            line!("Run the demo with --verbose to see each request and response.");
        }
    }

    fn paint(&self, code: &str, text: &str) -> String {
        if self.colour { format!("\x1b[{code}m{text}\x1b[0m") } else { text.to_owned() }
    }
}

pub(super) fn millis(time: Duration) -> String {
    format!("{:.1} ms", time.as_secs_f64() * 1000.0)
}

fn single_quoted(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use hyper::header::{HeaderValue, LOCATION};

    fn talk() -> Talk {
        let mut talk = Talk::new(true);
        talk.hide("SECRET", "s3cr3t");
        talk.hide("LONG", "s3cr3t-and-more");
        talk
    }

    #[test]
    fn a_shell_word_survives_its_shell() {
        let talk = talk();
        for (text, word) in [
            ("plain", "'plain'"),
            ("it's $HOME", r"'it'\''s $HOME'"),
            ("client_secret=s3cr3t", r#""client_secret=$SECRET""#),
            ("x=s3cr3t-and-more", r#""x=$LONG""#),
            (r#"{"a":"s3cr3t","b":"$x`\"}"#, r#""{\"a\":\"$SECRET\",\"b\":\"\$x\`\\\"}""#),
        ] {
            assert_eq!(talk.shell(text), word);
        }
    }

    #[test]
    fn no_part_of_a_shown_request_holds_a_secret() {
        let talk = talk();
        let call = Call::new(Method::PUT, "http://127.0.0.1/x".into())
            .header("Cookie", "sso=s3cr3t")
            .json(serde_json::json!({"userpassword": "s3cr3t-and-more"}));
        let line = talk.curl(&call);
        assert!(!line.contains("s3cr3t") && line.contains("$SECRET") && line.contains("$LONG"), "{line}");
        let form = Call::new(Method::POST, "http://127.0.0.1/x?code=s3cr3t".into()).form([("token", "s3cr3t")]);
        let line = talk.curl(&form);
        assert!(!line.contains("s3cr3t") && line.matches("$SECRET").count() == 2, "{line}");
    }

    #[test]
    fn a_code_is_found_in_a_redirect() {
        let answer = DemoResponse {
            status: 302,
            body: Value::Null,
            headers: HeaderMap::from_iter([(LOCATION, HeaderValue::from_static("https://rp/cb?code=a%2Bb&iss=x"))]),
            took: Duration::ZERO,
        };
        assert_eq!(answer.kept(Kept::Query("code")).as_deref(), Some("a+b"));
        assert_eq!(answer.kept(Kept::Query("state")), None);
    }

    #[test]
    fn what_is_exported_can_be_read_back_by_a_shell() {
        assert!(talk().exports().contains("SECRET='s3cr3t'\n") || talk().exports().ends_with("SECRET='s3cr3t'"));
    }
}

//! Login in a browser, on this machine or another one, by the device authorization grant (RFC 8628). The realm's journey
//! runs there, with its second factors and identity providers.

use super::Login;
use crate::{
    admin::{RetryTimer, Session, contexts::Proof},
    transfer::report::printable,
};
use quorate_policy::api::{READ_SCOPE, WRITE_SCOPE};
use std::{
    error::Error,
    io::{self, IsTerminal},
    process::{Command, Stdio},
    thread,
    time::{Duration, Instant},
};

const GRANT_TYPE: &str = "urn:ietf:params:oauth:grant-type:device_code";

/// Shows the user where to log in, and waits for the tokens.
pub(super) fn log_in(session: &mut Session, options: &Login) -> Result<Proof, Box<dyn Error>> {
    let (client, scope) = (options.client.as_str(), if options.read_only { READ_SCOPE } else { WRITE_SCOPE });
    let started = session.post_form("device/code", &[], &[("client_id", client), ("scope", scope)])?;
    let text = |name: &str| started.json[name].as_str();
    let (Some(device_code), Some(user_code), Some(address)) =
        (text("device_code"), text("user_code"), text("verification_uri"))
    else {
        return Err(format!(
            "no login in a browser can start: {}. Realm {} needs the public client `{client}` with the device grant and \
             the scope {scope}; or use --user",
            started.message(),
            session.realm()
        )
        .into());
    };
    eprintln!("{}", printable(&format!("Open {address} and enter the code {user_code}.")));
    if !options.no_browser && io::stderr().is_terminal() {
        open(text("verification_uri_complete").unwrap_or(address));
    }
    let seconds = |name: &str, default: u64, most: u64| started.json[name].as_u64().unwrap_or(default).clamp(1, most);
    let (mut interval, end) =
        (seconds("interval", 5, 60), Instant::now() + Duration::from_secs(seconds("expires_in", 300, 3600)));
    let mut outage = RetryTimer::default();
    while Instant::now() < end {
        thread::sleep(Duration::from_secs(interval));
        let form = [("grant_type", GRANT_TYPE), ("device_code", device_code), ("client_id", client)];
        let reply = match session.post_form("access_token", &[], &form) {
            Ok(reply) => reply,
            Err(error) => {
                outage.wait_after(error)?;
                continue;
            }
        };
        let text = |name: &str| reply.json[name].as_str().map(str::to_owned);
        match (text("access_token"), text("error").as_deref()) {
            (Some(access), _) => {
                return Ok(Proof::Tokens { client: client.to_owned(), access, refresh: text("refresh_token") });
            }
            (_, Some("authorization_pending")) => {}
            (_, Some("slow_down")) => interval += 5,
            _ => return Err(format!("the login was not completed: {}", reply.message()).into()),
        }
    }
    Err("the code has expired: run `quorate login` again".into())
}

/// Opens a web address in the user's browser, if this machine has one.
fn open(address: &str) {
    if address.starts_with("https://") || address.starts_with("http://") {
        let mut opener = Command::new(if cfg!(target_os = "macos") { "open" } else { "xdg-open" });
        opener.arg(address).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        drop(thread::spawn(move || opener.status()));
    }
}

//! Login in a browser, on this machine or another one, by the device authorization grant (RFC 8628).

use super::Login;
use crate::{
    admin::{Reply, RetryTimer, Session, Unreachable, contexts::Proof},
    transfer::report::printable,
};
use std::{
    error::Error,
    thread,
    time::{Duration, Instant},
};

const GRANT_TYPE: &str = "urn:ietf:params:oauth:grant-type:device_code";

/// Requests a device code.
pub(super) fn start(session: &mut Session, options: &Login) -> Result<Reply, Unreachable> {
    session.post_form("device/code", &[], &[("client_id", options.client.as_str()), ("scope", options.scope())])
}

/// Shows the user where to log in, and waits for the tokens. `started` is the result of [`start`].
pub(super) fn finish(session: &mut Session, options: &Login, started: &Reply) -> Result<Proof, Box<dyn Error>> {
    let client = options.client.as_str();
    let text = |name: &str| started.json[name].as_str();
    let (Some(device_code), Some(user_code), Some(address)) =
        (text("device_code"), text("user_code"), text("verification_uri"))
    else {
        return Err("the server's response has no device code: check --url".into());
    };
    eprintln!("{}", printable(&format!("Open {address} and enter the code {user_code}.")));
    options.open(text("verification_uri_complete").unwrap_or(address));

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
        match (options.tokens_in(&reply), reply.json["error"].as_str()) {
            (Some(tokens), _) => return Ok(tokens),
            (_, Some("authorization_pending")) => {}
            (_, Some("slow_down")) => interval += 5,
            _ => return Err(format!("the login was not completed: {}", reply.message()).into()),
        }
    }
    Err("the code has expired: run `quorate login` again".into())
}

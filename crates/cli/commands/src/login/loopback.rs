//! Login by the authorization code grant, with a loopback redirect and PKCE (RFC 8252). The code reaches only the machine
//! of the browser, so a link that a stranger has sent gives the stranger nothing.

use super::{Login, callback::Listener};
use crate::{
    admin::{Session, contexts::Proof},
    transfer::report::printable,
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_base::{host, secret::Secret};
use quorate_crypto::secrets;
use serde::Deserialize;
use std::error::Error;
use url::Url;

/// The part of the provider's metadata that a login needs.
#[derive(Deserialize)]
struct Metadata {
    issuer: String,
    authorization_endpoint: String,
    #[serde(default)]
    require_pushed_authorization_requests: bool,
}

/// The server's response to an authorization request.
pub(super) enum Start {
    /// The user can open it.
    Accepted(Pending),
    /// The client cannot use this flow, for this reason.
    Rejected(String),
}

/// An authorization request that waits for the user.
pub(super) struct Pending {
    listener: Listener,
    address: String,
    issuer: String,
    state: String,
    verifier: Secret,
}

fn random_text() -> String {
    URL_SAFE_NO_PAD.encode(host::random::<32>())
}

/// Creates an authorization request, and lets the server check it.
pub(super) fn start(session: &mut Session, options: &Login) -> Result<Start, Box<dyn Error>> {
    let listener = Listener::bind(options.port.unwrap_or(0))?;
    let state = random_text();
    let verifier = Secret::new(random_text());
    let challenge = URL_SAFE_NO_PAD.encode(secrets::sha256(verifier.expose().as_bytes()));

    let client = ("client_id", options.client.as_str());
    let parameters = [
        client,
        ("response_type", "code"),
        ("scope", options.scope()),
        ("redirect_uri", listener.redirect_uri()),
        ("state", state.as_str()),
        ("code_challenge", challenge.as_str()),
        ("code_challenge_method", "S256"),
    ];

    // The authorization endpoint would show its errors only to the browser.
    let pushed = session.post_form("par", &[], &parameters)?;
    let Some(request_uri) = pushed.json["request_uri"].as_str() else { return Ok(Start::Rejected(pushed.message())) };

    let discovered = session.discover()?;
    let Ok(metadata) = Metadata::deserialize(&discovered.json) else {
        return Ok(Start::Rejected(discovered.message()));
    };

    // A pushed request may expire before the user has copied its address.
    let reference = [client, ("request_uri", request_uri)];
    let query = if metadata.require_pushed_authorization_requests { &reference[..] } else { &parameters[..] };
    let address = Url::parse_with_params(&metadata.authorization_endpoint, query)?.into();

    Ok(Start::Accepted(Pending { listener, address, issuer: metadata.issuer, state, verifier }))
}

impl Pending {
    /// Shows the user where to log in, and waits for the tokens.
    pub(super) fn finish(self, session: &mut Session, options: &Login) -> Result<Proof, Box<dyn Error>> {
        eprintln!("Open this address in a browser on this machine:\n{}", printable(&self.address));
        options.open(&self.address);

        let response = self.listener.wait(&self.state)?;
        let Some(code) = response.code else {
            return Err(format!("the login was not completed: {}", response.error).into());
        };

        // RFC 9207: a server could otherwise collect the code of another one.
        if response.issuer.as_ref() != Some(&self.issuer) {
            return Err(format!("the response is not from {}: check --url, and log in again", self.issuer).into());
        }

        let form = [
            ("grant_type", "authorization_code"),
            ("client_id", options.client.as_str()),
            ("code", code.as_str()),
            ("code_verifier", self.verifier.expose()),
            ("redirect_uri", self.listener.redirect_uri()),
        ];
        let reply = session.post_form("access_token", &[], &form)?;

        options.tokens_in(&reply).ok_or_else(|| format!("the login was not completed: {}", reply.message()).into())
    }
}

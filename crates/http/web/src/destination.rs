//! The application that a login leads to, taken from `goto`.

use super::Fields;
use actix_web::HttpRequest;
use quorate_app::{
    app::AppState,
    identity::{base_url::BaseUrl, realms},
    request::accepted_locales,
};
use quorate_oauth2::{
    authorization::{
        allowed_redirects::AllowedRedirects, login::Marker, own_parameters::MARKER, redirect::ResponseMode, reference,
    },
    request::{Address, Endpoint, issuer},
};
use quorate_raft::Timestamp;
use quorate_tokens::settings::{client::Client, provider::Provider};

/// Longest `login_hint`, bytes.
const MAX_HINT_BYTES: usize = 255;

/// An OAuth 2.0 client that waits for the login.
pub struct Destination {
    /// Its id.
    pub id: String,
    /// Its name, in the language of the user.
    pub client: String,
    /// Address that tells the client that the user gave up (RFC 6749 §4.1.2.1).
    pub cancel: Option<String>,
    /// Name that the user will probably sign in with (OIDC Core §3.1.2.1, `login_hint`).
    pub hint: Option<String>,
    /// Log time after which the session must be created, if the client wants a new login.
    pub after: Option<Timestamp>,
}

impl Destination {
    /// Reads `goto`; `None` unless it is an authorization request to this server.
    pub fn of(app: &AppState, http: &HttpRequest, goto: &str, locale: Option<&str>) -> Option<Self> {
        // The realm that a request names decides about its base URL, so only the path can be compared here.
        let (address, query) = goto.split_once('?')?;
        let Address { endpoint: Endpoint::Authorize, realm: in_path, form } = address_of(app, address)? else {
            return None;
        };
        let asked = Fields::parse(query.as_bytes());
        let realm = realms::find(app, http, &in_path, asked.get("realm")).ok()?;
        let id = asked.get("client_id")?;
        let pushed = asked.get("request_uri").and_then(|uri| reference::open(app, &realm, id, uri));
        let get = |name| match &pushed {
            Some((params, _)) => params.get(name),
            None => asked.get(name),
        };
        let (client, _) = Client::find(app, &realm, id)?;
        let locales = accepted_locales(http.headers(), locale);
        let name = client.name(&locales, id);
        let cancel = || {
            let provider = Provider::of(app, &realm);
            let target = AllowedRedirects { app, provider: &provider, client: &client }.target(get).ok()?;
            let issuer = issuer(app, &BaseUrl::in_realm(app, &realm, http), &realm, form);
            let refusal = [
                ("error_description", Some("Resource Owner did not authorize the request")),
                ("iss", Some(issuer.as_str())),
                ("state", get("state")),
                ("error", Some("access_denied")),
                ("client_id", target.client_id(id)),
            ];
            Some(target.location(ResponseMode::Query, &refusal))
        };
        // Other ways to answer need more than an address.
        let is_plain = get("response_type") == Some("code") && get("response_mode").is_none();
        Some(Self {
            id: id.to_owned(),
            client: name.to_owned(),
            hint: get("login_hint").filter(|hint| hint.len() <= MAX_HINT_BYTES).map(str::to_owned),
            cancel: is_plain.then(cancel).flatten(),
            after: get(MARKER).and_then(|marker| Marker::open(app, marker)).map(|marker| marker.after()),
        })
    }
}

/// Returns the endpoint at a URL without a query, whatever its origin is.
fn address_of(app: &AppState, url: &str) -> Option<Address> {
    if let Some((_, path)) = url.split_once(&format!("{}/oauth2/", app.site().context_path)) {
        return Address::below_provider(path);
    }

    let after_scheme = url.split_once("://").map_or(url, |(_, rest)| rest);
    Address::of(app, after_scheme.get(after_scheme.find('/')?..)?)
}

//! A small application for the demo. A person opens it in a browser, signs in, agrees, and sees the tokens at all nodes.
//!
//! | path       | what happens                                                        |
//! |------------|---------------------------------------------------------------------|
//! | `/`        | shows who is signed in, and what each node says of the access token |
//! | `/sign-in` | sends the browser to node 1 (RFC 6749 §4.1, with PKCE)              |
//! | `/back`    | node 2 exchanges the code                                           |
//! | `/refresh` | node 3 refreshes the access token                                   |

use super::{
    Broken,
    client::{Body, Client, TIMEOUT},
    nodes::random,
};
use actix_web::{
    App, HttpResponse, HttpServer,
    http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY, LOCATION},
    web,
};
use askama::Template;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_crypto::secrets::sha256;
use serde::Deserialize;
use serde_json::Value;
use std::{
    net::{Ipv4Addr, SocketAddr, TcpListener},
    sync::{Mutex, PoisonError},
};

/// Scopes that the application asks for.
pub(super) const SCOPE: &str = "openid profile orders";

/// Addresses and credentials of the application.
pub(super) struct Shop {
    /// The nodes, in order.
    pub(super) nodes: Vec<SocketAddr>,
    /// Path of the realm's OAuth 2.0 endpoints.
    pub(super) oauth2: String,
    /// Client id.
    pub(super) client: &'static str,
    /// Client secret.
    pub(super) secret: String,
    /// Own address.
    pub(super) url: String,
}

#[derive(Default)]
struct Visit {
    /// `state` and code verifier of the login that is under way.
    login: Option<(String, String)>,
    tokens: Option<Value>,
}

struct Running {
    shop: Shop,
    http: Client,
    visit: Mutex<Visit>,
}

#[derive(Template)]
#[template(
    ext = "html",
    source = r#"<!doctype html><html lang="en"><meta charset="utf-8"><title>Shop</title>
<style>body{font:16px/1.5 system-ui;max-width:40rem;margin:3rem auto;padding:0 1rem}td{padding:.2rem 1rem .2rem 0}</style>
<h1>Shop, an example application</h1>
{% match name %}{% when Some(name) %}<p>Hello {{ name }}. This is what the nodes say of the access token:</p>
<table>{% for (node, said) in nodes %}<tr><td>node {{ node }}<td>{{ said }}{% endfor %}</table>
<form method="post" action="/refresh"><button>Get a new access token</button></form>
<p><a href="{{ account }}">Your account</a>: withdraw this application there, then come back and reload.</p>
<p><a href="/sign-in">Sign in again</a></p>
{% when None %}<p><a href="/sign-in">Sign in</a> as {{ user }}.</p>{% endmatch %}
{% if !trouble.is_empty() %}<p role="alert">{{ trouble }}</p>{% endif %}"#
)]
struct Page {
    name: Option<String>,
    user: &'static str,
    nodes: Vec<(usize, String)>,
    account: String,
    trouble: String,
}

#[derive(Deserialize)]
struct Back {
    code: Option<String>,
    state: Option<String>,
    error: Option<String>,
}

/// Returns a free port for the application.
pub(super) fn listen() -> Result<(TcpListener, String), Broken> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).map_err(Broken::system("a port for the example"))?;
    let address = listener.local_addr().map_err(Broken::system("a port for the example"))?;
    Ok((listener, format!("http://{address}")))
}

/// Serves the application on a thread of its own until the process ends.
pub(super) fn open(shop: Shop, listener: TcpListener) -> Result<(), Broken> {
    let running = web::Data::new(Running { shop, http: Client::new(), visit: Mutex::default() });
    let routes = move |config: &mut web::ServiceConfig| {
        config
            .route("/", web::get().to(home))
            .route("/sign-in", web::get().to(sign_in))
            .route("/back", web::get().to(back))
            .route("/refresh", web::post().to(refresh));
    };
    let server = move || App::new().app_data(running.clone()).configure(routes);
    let serve = move || {
        actix_web::rt::System::new().block_on(async move {
            let server = HttpServer::new(server).workers(1).disable_signals().listen(listener)?;
            server.run().await
        })
    };
    std::thread::Builder::new().name("shop".into()).spawn(serve).map_err(Broken::system("a thread for the example"))?;
    Ok(())
}

impl Running {
    fn visit(&self) -> std::sync::MutexGuard<'_, Visit> {
        self.visit.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Posts a form of the client to an endpoint of node `n`.
    async fn post(&self, n: usize, endpoint: &str, fields: &[(&'static str, &str)]) -> Result<Value, String> {
        let Shop { nodes, oauth2, client, secret, .. } = &self.shop;
        let node = nodes.get(n).ok_or("no such node")?;
        let mut fields = fields.to_vec();
        fields.extend([("client_id", *client), ("client_secret", secret)]);
        let form = Body::Form(fields.into_iter().map(|(name, value)| (name, value.to_owned())).collect());
        let url = format!("http://{node}{oauth2}/{endpoint}");
        let response = self.http.send(hyper::Method::POST, &url, &[], &form, TIMEOUT).await;
        serde_json::from_slice(response.map_err(|error| error.to_string())?.body()).map_err(|error| error.to_string())
    }

    /// Takes over new tokens, and returns the way back to the first page.
    fn keep(&self, answer: Result<Value, String>) -> HttpResponse {
        match answer {
            Ok(tokens) if tokens["access_token"].is_string() => {
                self.visit().tokens = Some(tokens);
                HttpResponse::SeeOther().insert_header((LOCATION, "/")).finish()
            }
            Ok(refused) => self.page(None, Vec::new(), refused["error_description"].as_str().unwrap_or("refused")),
            Err(trouble) => self.page(None, Vec::new(), &trouble),
        }
    }

    fn page(&self, name: Option<String>, nodes: Vec<(usize, String)>, trouble: &str) -> HttpResponse {
        let first = self.shop.nodes.first().map(SocketAddr::to_string).unwrap_or_default();
        let account = format!("http://{first}/am/account?realm=/alpha");
        let page = Page { name, user: super::story::USER, nodes, account, trouble: trouble.to_owned() };
        let policy = "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; base-uri 'none'";
        HttpResponse::Ok()
            .content_type("text/html;charset=UTF-8")
            .insert_header((CONTENT_SECURITY_POLICY, policy))
            .insert_header((CACHE_CONTROL, "no-store"))
            .body(page.render().unwrap_or_default())
    }
}

async fn home(running: web::Data<Running>) -> HttpResponse {
    let Some(tokens) = running.visit().tokens.clone() else { return running.page(None, Vec::new(), "") };
    let token = tokens["access_token"].as_str().unwrap_or_default();
    let mut nodes = Vec::new();
    for n in 0..running.shop.nodes.len() {
        let said = match running.post(n, "introspect", &[("token", token)]).await {
            Ok(answer) if answer["active"] == true => {
                format!("active, for {}", answer["scope"].as_str().unwrap_or_default())
            }
            Ok(_) => "not active".to_owned(),
            Err(trouble) => trouble,
        };
        nodes.push((n + 1, said));
    }
    let claims = tokens["id_token"].as_str().and_then(|token| token.split('.').nth(1));
    let claims = claims.and_then(|claims| URL_SAFE_NO_PAD.decode(claims).ok());
    let claims: Value = claims.and_then(|claims| serde_json::from_slice(&claims).ok()).unwrap_or_default();
    running.page(Some(claims["sub"].as_str().unwrap_or("whoever you are").to_owned()), nodes, "")
}

async fn sign_in(running: web::Data<Running>) -> HttpResponse {
    let (Ok(state), Ok(verifier)) = (random(), random()) else {
        return running.page(None, Vec::new(), "no randomness");
    };
    let (state, verifier) = (state.expose().to_owned(), format!("{0}{0}", verifier.expose()));
    let Shop { nodes, oauth2, client, url, .. } = &running.shop;
    let query = form_urlencoded::Serializer::new(String::new())
        .append_pair("response_type", "code")
        .append_pair("client_id", client)
        .append_pair("redirect_uri", &format!("{url}/back"))
        .append_pair("scope", SCOPE)
        .append_pair("state", &state)
        .append_pair("code_challenge", &URL_SAFE_NO_PAD.encode(sha256(verifier.as_bytes())))
        .append_pair("code_challenge_method", "S256")
        .finish();
    running.visit().login = Some((state, verifier));
    let first = nodes.first().map(SocketAddr::to_string).unwrap_or_default();
    HttpResponse::SeeOther().insert_header((LOCATION, format!("http://{first}{oauth2}/authorize?{query}"))).finish()
}

async fn back(running: web::Data<Running>, back: web::Query<Back>) -> HttpResponse {
    let login = running.visit().login.take();
    if let Some(error) = &back.error {
        return running.page(None, Vec::new(), error);
    }
    let (Some(code), Some((_, verifier))) = (&back.code, login.filter(|(state, _)| Some(state) == back.state.as_ref()))
    else {
        return running.page(None, Vec::new(), "This answer belongs to no login of this page.");
    };
    let redirect = format!("{}/back", running.shop.url);
    let fields = [
        ("grant_type", "authorization_code"),
        ("code", code),
        ("redirect_uri", &redirect),
        ("code_verifier", &verifier),
    ];
    running.keep(running.post(1, "access_token", &fields).await)
}

async fn refresh(running: web::Data<Running>) -> HttpResponse {
    let tokens = running.visit().tokens.take().unwrap_or_default();
    let token = tokens["refresh_token"].as_str().unwrap_or_default();
    running.keep(running.post(2, "access_token", &[("grant_type", "refresh_token"), ("refresh_token", token)]).await)
}

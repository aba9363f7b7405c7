//! An authorization request whose client and redirection URI are valid, and the way in which its response is sent.

use super::{
    allowed_redirects::AllowedRedirects,
    consent,
    jarm::{self, Mode},
    redirect::{ResponseMode, Target},
    response_type, unstored_client,
};
use crate::{oidc::signer::Signer, request::Request};
use actix_web::{HttpResponse, http::Method};
use quorate_app::app::settling;
use quorate_pages::form_post::form_post;
use quorate_raft::LogPosition;
use quorate_tokens::{
    error::{Code, Error, Result},
    settings::{
        algorithms::JwtKind,
        client::Client,
        provider::{Provider, TokenSettings},
    },
};
use std::sync::Arc;

/// Longest `state`, bytes. It is sent in a header, percent-encoded.
const MAX_STATE_BYTES: usize = 4096;

/// Authorization request whose client and redirection URI are valid.
pub struct AuthorizeRequest<'r> {
    /// The HTTP request.
    pub request: &'r Request<'r>,
    /// Id of the client.
    pub client_id: &'r str,
    /// The client, which is not authenticated.
    pub client: Arc<Client>,
    /// Generation of the client.
    pub client_generation: LogPosition,
    /// The realm's provider.
    pub provider: Arc<Provider>,
    /// Settings that apply to the client.
    pub settings: TokenSettings,
    /// Redirection URI that gets the response.
    pub target: Target,
    /// Way in which it gets the response.
    mode: ResponseMode,
    /// Requested way; `None` if it is unknown.
    pub(crate) requested: Option<Mode>,
    /// Key that signs the response, if the client wants it signed.
    response_signer: Option<Signer>,
    pub(crate) response_type: &'r str,
    /// Issuer of the realm.
    pub issuer: String,
}

impl<'r> AuthorizeRequest<'r> {
    /// Reads a request up to the point from which errors can be sent to the client.
    pub(crate) async fn of(request: &'r Request<'r>) -> Result<Self> {
        let params = request.params;
        let missing = |name: &str| Error::invalid_request(format!("Missing parameter, {name}"));
        let client_id = params.get("client_id").ok_or_else(|| missing("client_id"))?;
        let response_type = params.get("response_type").ok_or_else(|| missing("response_type"))?;
        if params.get("state").is_some_and(|state| state.len() > MAX_STATE_BYTES) {
            return Err(Error::invalid_request("Invalid parameter: state"));
        }
        let (client, client_generation) = Client::find(request.app, &request.realm, client_id)
            .or_else(|| unstored_client::find(request.http, client_id))
            .ok_or_else(|| Error::unauthenticated(&request.realm, false))?;
        let provider = Provider::of(request.app, &request.realm);
        let allowed = AllowedRedirects { app: request.app, provider: &provider, client: &client };
        let target = allowed.target(|name| params.get(name))?;
        let usual = response_type::usual_mode(response_type);
        let requested = params.get("response_mode").map(|name| Mode::parse(name, usual));
        let requested = requested.unwrap_or(Some(Mode { carrier: usual, is_signed: false }));
        let response_signer = match requested {
            Some(Mode { is_signed: true, .. }) => {
                provider.algorithms.check(
                    JwtKind::Authorization,
                    client.response_algorithm,
                    client.response_encryption,
                )?;
                let signer = Signer::new(request.app, &request.realm, &provider, &client, client.response_algorithm)?;
                Some(signer.encrypting(request.app, &client, client.response_encryption).await?)
            }
            _ => None,
        };
        Ok(Self {
            request,
            client_id,
            client_generation,
            settings: provider.settings(&client),
            provider,
            client,
            target,
            // Errors follow the rule for tokens, so that no mode has to be refused for them.
            mode: requested.map(|mode| mode.carrier).filter(|mode| *mode != ResponseMode::Query).unwrap_or(usual),
            requested,
            response_signer,
            response_type,
            issuer: request.issuer(),
        })
    }

    /// Records that the request gets its response, if it may get only one.
    pub(crate) async fn consume(&self) -> Result<()> {
        match self.request.reference {
            Some(reference) => reference.consume(self.request.app, self.request.http).await,
            None => Ok(()),
        }
    }

    /// Whether the client gets the response as a JWT.
    pub fn has_signed_response(&self) -> bool {
        self.response_signer.is_some()
    }

    /// Whether the client may get its responses in this way.
    pub(crate) fn may_use(&self, mode: Mode) -> bool {
        let usual = response_type::usual_mode(self.response_type);
        let is_same = |name: &str| Mode::parse(name, usual) == Some(mode);
        self.client.response_modes.as_ref().is_none_or(|modes| modes.iter().any(|name| is_same(name)))
    }

    /// Returns the parameter `state`.
    pub fn state(&self) -> Option<&str> {
        self.request.params.get("state")
    }

    pub(crate) fn is_post(&self) -> bool {
        self.request.http.method() == Method::POST
    }

    /// Sends an error to the client (RFC 6749 §4.1.2.1).
    pub(crate) fn reject(&self, error: &Error) -> Result<HttpResponse> {
        // Applications begin a login with `prompt=none`. The lookup of an ended session has recorded its own rejection.
        if error.code() != Code::LoginRequired {
            settling::login::note_rejection();
        }

        let parameters = [
            ("error_description", Some(error.description()).filter(|description| !description.is_empty())),
            ("iss", Some(&*self.issuer)),
            ("state", self.state()),
            ("error", Some(error.code().name())),
            ("client_id", self.target.client_id(self.client_id)),
        ];
        self.respond(&parameters)
    }

    /// Sends the response to the client, in the requested mode.
    pub(crate) fn respond(&self, parameters: &[(&str, Option<&str>)]) -> Result<HttpResponse> {
        let (signer, now) = (self.response_signer.as_ref(), self.request.app.views().now());
        let signed =
            signer.map(|signer| jarm::sign(signer, &self.issuer, self.client_id, now, parameters)).transpose()?;
        let whole = [("response", signed.as_deref())];
        let parameters = if signed.is_some() { &whole } else { parameters };
        if self.mode == ResponseMode::FormPost {
            let fields: Vec<_> = parameters.iter().filter_map(|(name, value)| Some((*name, (*value)?))).collect();
            return Ok(form_post(&consent::frame(self.request), &self.target.uri, &fields));
        }
        Ok(consent::redirect_to_client(self.request, &self.target.location(self.mode, parameters)))
    }
}

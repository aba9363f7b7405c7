//! Interactive claims gathering (Grant §3.3.2, §3.3.3): the requesting party signs in and agrees, and the client gets a
//! ticket that knows the party. Only the decision consumes the ticket; a GET changes nothing.

use super::{
    party::RequestingParty,
    paths::{GATHERING, url},
    ticket::{GatheredClaims, Ticket},
};
use crate::{authorization::pkce, request::Request};
use actix_web::{
    HttpResponse,
    http::{Method, StatusCode},
};
use quorate_app::{
    identity::caller::{Accept, Caller},
    request::accepted_locales,
    state::consents,
};
use quorate_pages::{Frame, consent::Consent, csrf, i18n::Text, redirect_page::onward};
use quorate_raft::{DurationMs, Kind};
use quorate_tokens::{
    details::journey,
    error::{Code, Error, Result},
    response::{redirect, with_query},
    session_reference::SessionReference,
    settings::{client::Client, grant_type::GrantType, provider::Provider, uma::UmaSettings},
};
use url::Url;

/// Time for which gathered claims count. Without an end, a client could keep them from ticket to ticket.
const CLAIMS_TTL: DurationMs = DurationMs::from_secs(3600);

/// Parameters that the browser carries through login and consent, beside the ticket.
const CARRIED: [&str; 6] =
    ["client_id", "claims_redirect_uri", "state", "code_challenge", "code_challenge_method", "ui_locales"];

/// Returns the registered address that the request names. A client with only one need not name it.
fn return_address<'c>(request: &Request<'_>, client: &'c Client) -> Result<&'c str> {
    let found = match (request.params.get("claims_redirect_uri"), &client.claims_redirect_uris[..]) {
        (None, [only]) => Some(only),
        (named, registered) => registered.iter().find(|uri| Some(&***uri) == named),
    };
    found.map(|uri| &**uri).ok_or(Error::of(Code::RedirectUriMismatch))
}

/// Returns the user of this realm who has signed in by the required journey.
fn signed_in(request: &Request<'_>, settings: &UmaSettings) -> Option<Caller> {
    let caller = request.reads.consistent()?.authenticate(request.http, Accept::Session)?;
    let subject = &caller.session.data.subject;
    let fits = subject.kind == Kind::User
        && subject.realm == request.realm
        && settings.journey.as_deref().is_none_or(|required| journey(&caller).eq_ignore_ascii_case(required));
    fits.then_some(caller)
}

fn login(request: &Request<'_>, settings: &UmaSettings, fields: Vec<(&str, &str)>) -> HttpResponse {
    let goto = with_query(url(request, GATHERING), fields);
    let journey = settings.journey.iter().flat_map(|name| [("service", name.as_str()), ("ForceAuth", "true")]);
    let query = [("realm", request.realm.as_str()), ("goto", &goto)].into_iter().chain(journey);
    redirect(StatusCode::FOUND, &with_query(format!("{}/UI/Login", request.base_url().deployment()), query))
}

pub(super) async fn handle(request: &Request<'_>, settings: &UmaSettings) -> Result<HttpResponse> {
    let (app, realm, params) = (request.app, &request.realm, request.params);
    if !settings.gathers_claims {
        return Err(Error::new(Code::NotFound, "This realm gathers no claims: send an ID token as claim_token."));
    }
    let id = params.get("client_id").ok_or_else(|| Error::invalid_request("Missing parameter, 'client_id'"))?;
    let client = Client::find(app, realm, id).filter(|(client, _)| client.grant_types.contains(GrantType::UmaTicket));
    let (client, _) = client.ok_or(Error::of(Code::InvalidClient))?;
    let address = return_address(request, &client)?;
    let locale = params.get("ui_locales");
    let frame = Frame::of(app, realm, request.http, locale).looking(app, realm, Some(id));
    let is_post = request.http.method() == Method::POST;
    let back = |name: &str, value: &str| {
        let state = params.get("state").map(|state| ("state", state));
        let location = with_query(address.to_owned(), [(name, value)].into_iter().chain(state));
        if is_post { onward(&frame, &location) } else { redirect(StatusCode::FOUND, &location) }
    };
    let provider = Provider::of(app, realm);
    let challenge = pkce::challenge(params, provider.pkce, &client, app.site().compat);
    let (Ok(mut ticket), Ok(challenge)) = (Ticket::presented(request, settings, id), challenge) else {
        return Ok(back("error", "invalid_request"));
    };
    let mut fields: Vec<_> = CARRIED.into_iter().filter_map(|name| Some((name, params.get(name)?))).collect();
    let (about, copy) = (with_query(ticket.id.to_string(), fields.clone()), ticket.for_browser(request)?);
    fields.push(("ticket", &copy));
    let Some(caller) = signed_in(request, settings) else { return Ok(login(request, settings, fields)) };
    let proof = csrf::Decision { form: "claims", session: &caller.hash, about: &about };
    let sent = params.get("csrf").unwrap_or_default();
    let is_proved = proof.is_proved(app, request.http, sent);
    if !is_post || (!is_proved && proof.was_shown(app, request.http, sent)) {
        let (csrf, parsed) = (proof.sign(app)?, Url::parse(address).ok());
        let page = Consent {
            action: request.http.path(),
            fields: [&fields[..], &[("realm", realm.as_str()), ("csrf", &csrf)]].concat(),
            client: client.name(&accepted_locales(request.http.headers(), locale), id),
            is_unknown: client.is_unknown,
            publisher: client.document_host(id),
            owner: &caller.present_name(app.views()),
            other_owner: None,
            description: None,
            links: Vec::new(),
            scopes: &[frame.say(Text::SharingConsent)],
            is_administrative: false,
            back_to: parsed.as_ref().and_then(Url::host_str),
            can_save: true,
        };
        return Ok(page.page(&frame));
    }
    if !is_proved {
        return Err(Error::of(Code::BadRequest));
    }
    if !ticket.consume(request, &caller.payer()).await? {
        return Ok(back("error", "invalid_request"));
    }
    if params.get("decision") != Some("allow") {
        return Ok(back("error", "access_denied"));
    }
    let session = provider.tokens_end_with_session.then(|| SessionReference::of(&caller));
    let party = RequestingParty {
        name: caller.name().into(),
        generation: caller.session.data.generation,
        session,
        consent: Some(consents::new_grant(app.views(), realm, (id, Default::default()), Some(caller.name()))),
        exchanged: None,
    };
    let until = app.views().now() + CLAIMS_TTL;
    ticket.gathered =
        Some(GatheredClaims { party, challenge, persists: params.get("save_consent") == Some("on"), until });
    Ok(back("ticket", &ticket.successor(request, settings)?))
}

//! `policies?_action=explainExchange`, which AM does not have: says whether a token exchange would be allowed, and why.
//! The body has the parameters of the exchange, `client_id`, and `endpoint`: `access_token` or `tokensts`.

use super::evaluate::{count_dry_run, invalid};
use quorate_app::identity::base_url::RealmForm;
use quorate_crest::{Call, Error, Object, Returned};
use quorate_enforcement::microservices::{self, settings::MicroserviceSettings};
use quorate_oauth2::{
    exchange::{decision::ExchangeRequest, record::ExchangeRecord},
    params::Params,
    request::{Reads, Request},
    tokens::admission::check_grant_type,
};
use quorate_tokens::{
    error as oauth2,
    error::Code,
    settings::{
        client::Client,
        grant_type::GrantType,
        provider::{self, Provider},
    },
};
use std::slice;

/// Explains an exchange. No token is issued.
///
/// # Errors
/// 400 for an invalid request; 429 for too many.
pub async fn explain(call: &Call<'_>, content: &Object) -> Result<Returned, Error> {
    count_dry_run(call)?;
    let form =
        form(content).ok_or_else(|| Error::bad_request("Send each parameter as a string or a list of strings"))?;
    let params =
        &Params::parse(&[form.as_bytes()]).map_err(|error| Error::bad_request(error.description().to_owned()))?;
    let client = params.get("client_id").ok_or_else(|| invalid("client_id"))?;
    let is_grant = match params.get("endpoint") {
        None | Some("access_token") => true,
        Some("tokensts") => false,
        Some(_) => return Err(invalid("endpoint")),
    };
    let (app, http, realm) = (call.app, call.request, call.realm.clone());
    let reads = Reads::Confirmed(call.state()?);
    let request = Request { app, http, realm, form: RealmForm::Long, params, reference: None, reads };
    let record = ExchangeRecord::dry_run();
    let decided = Box::pin(decide(&request, client, is_grant, &record)).await;
    Ok(record.explanation(decided.err().as_ref()).into())
}

/// Returns the members as a form, so that they have the limits of a client's request.
fn form(content: &Object) -> Option<String> {
    let mut form = form_urlencoded::Serializer::new(String::new());
    for (name, values) in content {
        for value in values.as_array().map_or(slice::from_ref(values), Vec::as_slice) {
            form.append_pair(name, value.as_str()?);
        }
    }
    Some(form.finish())
}

/// Decides as if the client `id` had authenticated.
async fn decide(request: &Request<'_>, id: &str, is_grant: bool, record: &ExchangeRecord) -> oauth2::Result<()> {
    let Request { app, realm, .. } = request;
    provider::check(app.views(), realm)?;
    let unknown = || oauth2::Error::new(Code::InvalidClient, "the realm has no active client with this id");
    let (client, _) = Client::find(app, realm, id).ok_or_else(unknown)?;
    let provider = &Provider::of(app, realm);
    if is_grant {
        check_grant_type(provider, &client, GrantType::TokenExchange, None)?;
        let settings = &provider.settings(&client);
        return ExchangeRequest { request, client: (id, &client), provider, settings, record }.decide().await.map(drop);
    }
    let off = || oauth2::Error::new(Code::NotFound, "the realm does not have the service `microservices`");
    let settings = MicroserviceSettings::of(app, realm).ok_or_else(off)?;
    if client.scope(&settings.exchange_scope).is_none() {
        return Err(oauth2::Error::lacks_scope(realm, &settings.exchange_scope));
    }
    check_grant_type(provider, &client, GrantType::TokenExchange, Some(&settings.exchange_scope))?;
    microservices::exchange::decide(request, &settings, (id, &client), &client.scopes, record).await.map(drop)
}

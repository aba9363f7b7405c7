//! The UMA grant (Grant §3.3): a client exchanges a ticket for an RPT.
//!
//! | source | requirement                                                         | implemented in |
//! |--------|---------------------------------------------------------------------|----------------|
//! | §5.5   | a ticket counts once; a second use revokes what the first one got   | [`handle`]     |
//! | §3.3.4 | wanted: the ticket's scopes, and requested ones that the client has | `assess`       |
//! | AM     | `grantRptConditions`: when a part of them is enough                 | `suffices`     |
//! | §3.3.6 | `need_info` and `request_submitted` come with a new ticket          | [`handle`]     |
//! |        | a party does not learn whether the owner sees or denied a request   | `submit`       |

use super::{
    error::error_response,
    notice::{self, Notification},
    party::{ID_TOKEN, PCT, RequestingParty},
    paths::{GATHERING, url},
    policies::ShareRules,
    rpt::{self, GrantedPermission, Rpt},
    store::{UmaStore, size},
    ticket::Ticket,
};
use crate::{request::Request, scope, tokens::admission::TokenRequest};
use actix_web::{HttpResponse, http::StatusCode};
use quorate_app::{
    app::{Payer, Purpose},
    state::{
        principal::user_key,
        records::uma::{
            Relation,
            resource::{AccessRequest, ProtectedResource, Scopes, SharingEventType},
        },
    },
};
use quorate_raft::FormatLevel;
use quorate_tokens::{
    error::{Code, Error, Result},
    response, scope_list,
    settings::uma::{REQUEST_NONE, REQUEST_PARTIAL, TICKET_PARTIAL, UmaSettings},
};
use serde_json::json;
use uuid::Uuid;

/// Maximum number of open requests of one party, and for one resource.
const MAX_REQUESTS: usize = 100;

/// Size from which the requests for a resource take no further one, in bytes.
const MAX_REQUESTS_BYTES: usize = 16 << 10;

const NOT_AUTHORISED: &str = "The client is not authorised to access the requested resource set";

/// Decision about one resource of a ticket.
struct Assessment {
    resource: ProtectedResource,
    of_ticket: Scopes,
    requested: Scopes,
    granted: Scopes,
}

impl Assessment {
    fn missing(&self) -> Scopes {
        &(&self.of_ticket | &self.requested) - &self.granted
    }
}

/// Answers a token request with a ticket.
///
/// # Errors
/// See RFC 6749 §5.2. The errors that only UMA has are responses.
pub async fn handle(asked: &TokenRequest<'_>) -> Result<HttpResponse> {
    let (request, app) = (asked.http, asked.http.app);
    let settings = &*UmaSettings::of(app, &request.realm).ok_or(Error::of(Code::UnsupportedGrantType))?;
    if app.format_level() < FormatLevel::L2 {
        // They would take an RPT for an access token of the party.
        return Err(Error::upgrading());
    }
    let ticket = Ticket::presented(request, settings, asked.client.id.as_str())?;
    let is_first = ticket.consume(request, &asked.client.payer(request)).await?;
    let party = RequestingParty::of(asked, settings, &ticket).await?;
    let client = asked.client.id.as_str();
    let payer = Payer::of_token(&request.realm, client, party.as_ref().map(|party| party.name.as_str()));
    if !is_first {
        // Anonymous callers must not be able to fill the blacklist.
        if party.is_some() || !asked.client.client.public {
            rpt::revoke(asked, ticket.id, &payer).await?;
        }
        return Err(Error::of(Code::InvalidGrant));
    }
    let Some(party) = party else { return need_info(request, settings, ticket) };
    let (store, user) =
        (UmaStore::of(app, &request.realm), user_key(app.views(), &request.realm, party.name.as_str()).id);
    let mut assessed = assess(asked, settings, &ticket, &user).await?;
    if suffices(settings, &assessed) {
        assessed.retain(|it| !it.granted.is_empty());
        record(store, &assessed, SharingEventType::Granted, &user, &payer).await?;
        return issue(asked, settings, &ticket, &party, assessed).await;
    }
    assessed.retain(|it| !it.missing().is_empty());
    if !settings.takes_requests || assessed.is_empty() {
        record(store, &assessed, SharingEventType::Rejected, &user, &payer).await?;
        return Ok(error_response(
            StatusCode::FORBIDDEN,
            "request_denied",
            json!({"error_description": NOT_AUTHORISED}),
        ));
    }
    for it in &assessed {
        let submitted = store.change(&it.resource.id, &payer, Purpose::Add, |resource| {
            Ok::<_, Error>(submit(store, resource, client, &user, it.missing()))
        });
        if submitted.await? == Some(true) {
            notice::send(store, settings, Notification::Requested, &it.resource, &user).await;
        }
    }
    let description = format!(
        "{NOT_AUTHORISED}. A request has been submitted to the resource owner requesting access to the resource"
    );
    let members = json!({"error_description": description, "ticket": ticket.successor(request, settings)?});
    Ok(error_response(StatusCode::FORBIDDEN, "request_submitted", members))
}

fn need_info(request: &Request<'_>, settings: &UmaSettings, mut ticket: Ticket) -> Result<HttpResponse> {
    ticket.gathered = None;
    let description = "Additional information is required to determine whether the client is authorized to access the \
                requested resource.";
    let mut members = json!({"error_description": description, "ticket": ticket.successor(request, settings)?});
    if settings.gathers_claims {
        members["redirect_user"] = url(request, GATHERING).into();
    } else {
        members["required_claims"] =
            json!([{"name": "sub", "claim_token_format": [ID_TOKEN], "issuer": [request.issuer()]}]);
    }
    Ok(error_response(StatusCode::FORBIDDEN, "need_info", members))
}

async fn assess(
    asked: &TokenRequest<'_>,
    settings: &UmaSettings,
    ticket: &Ticket,
    party: &str,
) -> Result<Vec<Assessment>> {
    let (request, client) = (asked.http, &asked.client);
    let store = UmaStore::of(request.app, &request.realm);
    let resources: Option<Vec<_>> = ticket.permissions.keys().map(|id| store.find(id)).collect();
    let resources = resources.ok_or(Error::of(Code::InvalidGrant))?;
    let named = request.params.get("scope").map(scope_list::parse).transpose()?.unwrap_or_default();
    let is_unknown = |scope: &&str| !resources.iter().any(|resource| resource.scopes.contains_key(*scope));
    let unknown: Vec<&str> = named.iter().copied().filter(is_unknown).collect();
    if !unknown.is_empty() {
        return Err(scope::invalid_scope(&unknown));
    }
    let rules = ShareRules::current(store, settings, Some(client.id.as_str()));
    let mut assessed = Vec::new();
    for (resource, of_ticket) in resources.into_iter().zip(ticket.permissions.values().cloned()) {
        let is_requested = |scope: &&String| named.contains(&scope.as_str()) && client.client.scope(scope).is_some();
        let requested: Scopes = resource.scopes.keys().filter(is_requested).cloned().collect();
        let (allowed, _) = rules.decide(request, &resource, party).await?;
        assessed.push(Assessment { granted: &(&of_ticket | &requested) & &allowed, resource, of_ticket, requested });
    }
    Ok(assessed)
}

/// Whether the realm issues an RPT for what was granted.
fn suffices(settings: &UmaSettings, assessed: &[Assessment]) -> bool {
    let accepts = |case: &str| settings.partial_grants.iter().any(|accepted| accepted == case);
    let all = |holds: fn(&Assessment) -> bool| assessed.iter().all(holds);
    let of_request = if all(|it| it.requested.is_disjoint(&it.granted)) { REQUEST_NONE } else { REQUEST_PARTIAL };
    !all(|it| it.granted.is_empty())
        && (all(|it| it.of_ticket.is_subset(&it.granted)) || accepts(TICKET_PARTIAL))
        && (all(|it| it.requested.is_subset(&it.granted)) || accepts(of_request))
}

async fn record(
    store: UmaStore<'_>,
    assessed: &[Assessment],
    event: SharingEventType,
    party: &str,
    payer: &Payer,
) -> Result<()> {
    for it in assessed {
        let record = |resource: &mut ProtectedResource| {
            resource.record(event, party, store.now());
            Ok::<_, Error>(())
        };
        store.change(&it.resource.id, payer, Purpose::Change, record).await?;
    }
    Ok(())
}

async fn issue(
    asked: &TokenRequest<'_>,
    settings: &UmaSettings,
    ticket: &Ticket,
    party: &RequestingParty,
    assessed: Vec<Assessment>,
) -> Result<HttpResponse> {
    let granted =
        |it: Assessment| GrantedPermission { resource: it.resource.id, serial: it.resource.serial, scopes: it.granted };
    let rpt = Rpt {
        ticket: ticket.id,
        settings: settings.revision,
        permissions: assessed.into_iter().map(granted).collect(),
    };
    let mut response =
        party.issue(asked, asked.settings.access_ttl.min(rpt::MAX_LIFE), (rpt::FIELD, json!(rpt))).await?;
    if ticket.gathered.as_ref().is_some_and(|gathered| gathered.persists) {
        let pct = party.issue(asked, settings.pct_ttl, (PCT, true.into())).await?;
        response.more.insert("pct".to_owned(), pct.access_token.into());
    }
    Ok(response::json(StatusCode::OK, &response))
}

/// Adds a request for the owner. Returns false if an open one covers it, the party was denied lately, or a limit is
/// reached.
fn submit(
    store: UmaStore<'_>,
    resource: &mut ProtectedResource,
    client: &str,
    party: &str,
    mut scopes: Scopes,
) -> bool {
    let at = store.now();
    scopes.retain(|scope| resource.scopes.contains_key(scope));
    let open = resource.requests.iter().find(|open| open.party == party).map(|open| open.scopes.clone());
    let is_full = || resource.requests.len().max(store.ids(Relation::Requester, party).len()) >= MAX_REQUESTS;
    if scopes.is_empty()
        || open.as_ref().map_or_else(is_full, |open| scopes.is_subset(open))
        || resource.denials.get(party).is_some_and(|until| *until > at)
        || size(&resource.requests) >= MAX_REQUESTS_BYTES
    {
        return false;
    }
    // With a new id, so that the owner cannot approve more than the page showed.
    scopes.extend(open.unwrap_or_default());
    resource.requests.retain(|open| open.party != party);
    resource.requests.push(AccessRequest {
        id: Uuid::new_v4().to_string(),
        party: party.to_owned(),
        client: Some(client.to_owned()),
        scopes,
        at,
    });
    resource.record(SharingEventType::Requested, party, at);
    true
}

//! Requesting party tokens, and their introspection (FedAuthz §5). Each introspection asks the policies again, and counts
//! only what was shared without interruption since the token was issued (G3).

use super::{pat::Pat, policies::ShareRules, store::UmaStore};
use crate::{request::Request, tokens::admission::TokenRequest};
use actix_web::{HttpResponse, http::StatusCode};
use quorate_app::{
    app::{Payer, Purpose},
    state::{principal::user_key, records::uma::resource::Scopes},
};
use quorate_crypto::secrets::{self, HandleKind};
use quorate_raft::{
    Command, DurationMs, LogPosition, Outcome, TokenHash, blacklist::BlacklistJti, limits::PROPOSAL_WINDOW_MS,
};
use quorate_tokens::{
    active, bearer,
    error::{Error, Result},
    response,
    settings::uma::UmaSettings,
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

/// Field of the stored token that has the [`Rpt`].
pub const FIELD: &str = "rpt";

/// Longest life of an RPT. A revocation by its ticket is kept that long, whatever the settings are by then (G3).
pub const MAX_LIFE: DurationMs = DurationMs::from_secs(24 * 3600);

/// Scopes of one resource in an RPT.
#[derive(Serialize, Deserialize)]
pub struct GrantedPermission {
    /// Id of the resource.
    pub resource: String,
    /// Serial number of the resource at the decision.
    pub serial: u64,
    /// Granted scopes.
    pub scopes: Scopes,
}

/// Content of an RPT.
#[derive(Serialize, Deserialize)]
pub struct Rpt {
    /// Id of the ticket for which it was issued.
    pub ticket: Uuid,
    /// Revision of the realm's settings at the decision.
    pub settings: LogPosition,
    /// Permissions.
    pub permissions: Vec<GrantedPermission>,
}

/// Returns the key under which the blacklist knows the RPT that a client got for a ticket.
fn blacklist_key(ticket: Uuid, client: &str) -> TokenHash {
    secrets::hash(HandleKind::Ticket, &format!("{ticket} {client}"))
}

/// Revokes the RPT that the client got, or is about to get, for a ticket (Grant §5.5).
pub(super) async fn revoke(asked: &TokenRequest<'_>, ticket: Uuid, payer: &Payer) -> Result<()> {
    asked.http.app.check_revocation_by_client(payer)?;

    let until = asked.http.app.views().now() + MAX_LIFE + DurationMs(PROPOSAL_WINDOW_MS);
    let jti = blacklist_key(ticket, asked.client.id.as_str());
    match asked.http.app.propose(Command::BlacklistJti(BlacklistJti { jti, until }), payer, Purpose::EndAccess).await? {
        Outcome::Rejected(rejection) => Err(rejection.into()),
        _ => Ok(()),
    }
}

/// Answers an introspection request with a PAT; `None` for one with client credentials, and in a realm without UMA.
///
/// # Errors
/// See RFC 6750 §3.1, and a missing `token`.
pub async fn introspect(request: &Request<'_>) -> Result<Option<HttpResponse>> {
    let names_client = ["client_id", "client_assertion"].iter().any(|name| request.params.get(name).is_some());
    if names_client || bearer::from_header(request.http).is_none() {
        return Ok(None);
    }
    let Some(settings) = UmaSettings::of(request.app, &request.realm) else { return Ok(None) };
    let pat = Pat::of(request).await?;
    let token = request.params.get("token").ok_or_else(|| Error::invalid_request("Missing parameter: token"))?;
    let told = describe(request, &settings, &pat, token).await?.unwrap_or_else(|| json!({"active": false}));
    Ok(Some(response::json(StatusCode::OK, &told)))
}

async fn describe(request: &Request<'_>, settings: &UmaSettings, pat: &Pat, token: &str) -> Result<Option<Value>> {
    let (app, store) = (request.app, UmaStore::of(request.app, &request.realm));
    let Some((token, caveats)) = active::find_of_uma(request.consistent().await?, request.http, token).await? else {
        return Ok(None);
    };
    let (facts, modification) = (token.metadata(), token.modification());
    let rpt = modification.fields.get(FIELD).and_then(|rpt| Rpt::deserialize(rpt).ok()).filter(|rpt| {
        facts.realm == request.realm.as_str()
            && rpt.settings >= settings.created
            && !app.views().blacklist.pin().contains_key(&blacklist_key(rpt.ticket, facts.client))
    });
    let Some(rpt) = rpt else { return Ok(None) };
    let mut rules = ShareRules::current(store, settings, Some(facts.client));
    if rpt.settings != settings.revision {
        // Either may have been off in the meantime.
        (rules.resharing, rules.admits_owner) = (false, false);
    }
    let (party, exp) = (user_key(app.views(), &request.realm, facts.owner).id, facts.expires.unix_secs());
    let mut permissions = Vec::new();
    for GrantedPermission { resource, serial, mut scopes } in rpt.permissions {
        let Some(resource) = store.find(&resource).filter(|resource| pat.covers(resource)) else { continue };
        let (allowed, until) = ShareRules { up_to: serial, ..rules }.decide(request, &resource, &party).await?;
        scopes.retain(|scope| allowed.contains(scope) && caveats.keeps(scope));
        if !scopes.is_empty() {
            permissions.push(json!({"resource_id": resource.id, "resource_scopes": scopes, "exp": exp.min(until)}));
        }
    }
    if permissions.is_empty() {
        return Ok(None);
    }
    let mut told = json!({"active": true, "permissions": permissions, "token_type": "access_token", "exp": exp, "iss": facts.issuer});
    if let Some(key) = modification.cnf {
        told["cnf"] = json!(key);
    }
    if let Some(act) = modification.act {
        told["act"] = act;
    }
    Ok(Some(told))
}

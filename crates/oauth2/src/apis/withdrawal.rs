//! Withdrawal of access from existing tokens (G11).
//!
//! A write that removes access does not look for tokens. Instead, each use of a token repeats its decision with the
//! current API, policies and groups. So the cost of the write does not depend on the number of tokens, and JWTs, which
//! are not stored, are covered too.

use super::decision::ApiQuestion;
use crate::{
    settings::client::Client,
    tokens::{
        active_token::{ActiveToken, ApiRecord},
        token_subject::TokenSubject,
    },
};
use quorate_app::{app::AppState, decisions::tokens::Login};
use quorate_policy::api::IDENTITY_SCOPES;
use quorate_raft::RealmPath;
use std::sync::Arc;

/// Returns a token with the scopes that its API still grants. Other tokens are unchanged.
///
/// # Errors
/// The token as it was issued, if its API grants none of them.
pub fn apply(app: &AppState, token: ActiveToken) -> Result<ActiveToken, ActiveToken> {
    let Some(record) = token.api_record() else { return Ok(token) };
    let allowed = still_allowed(app, &token, &record).unwrap_or_default();
    let scope = token.metadata().scope;
    let stays = |scope: &&Arc<str>| allowed.contains(scope) || IDENTITY_SCOPES.contains(&&***scope);
    if allowed.is_empty() {
        Err(token)
    } else if scope.iter().all(|scope| stays(&scope)) {
        Ok(token)
    } else {
        let rest = scope.iter().filter(stays).cloned().collect();
        Ok(token.with_scope(rest))
    }
}

/// Repeats the decision of a token; `None` if its API, audience or client is gone.
fn still_allowed(app: &AppState, token: &ActiveToken, record: &ApiRecord<'_>) -> Option<Vec<Arc<str>>> {
    let metadata = token.metadata();
    let realm = RealmPath::from(metadata.realm);
    let api = app.views().apis.named(&realm, &record.claim.name)?;
    if !api.api.is_identified_by(record.aud?.first()) {
        return None;
    }
    let (client, _) = Client::find(app, &realm, metadata.client)?;
    let (address, journey) = (record.claim.ip, record.claim.journey.as_deref());
    let subject = match metadata.is_user {
        true => {
            let login = Login { level: record.auth_level, time: token.auth_time(), address, journey };
            TokenSubject::User(metadata.owner, login)
        }
        false => TokenSubject::Client(metadata.owner),
    };
    let is_self_registered = client.is_self_registered;
    let question =
        ApiQuestion { app, realm: &realm, api: &api, client: metadata.client, is_self_registered, subject, address };
    let scopes: Vec<&str> = metadata.scope.iter().map(|scope| &**scope).collect();
    Some(question.repeat(&scopes, &record.claim.scripts))
}

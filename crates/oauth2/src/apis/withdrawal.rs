//! Withdrawal of access from existing tokens (G11).
//!
//! A write that removes access does not look for tokens. Instead, each use of a token repeats its decision with the
//! current API, policies and groups. So the cost of the write does not depend on the number of tokens, and JWTs, which
//! are not stored, are covered too.

use super::decision::ApiQuestion;
use crate::{
    settings::client::Client,
    tokens::{active_token::ActiveToken, token_subject::TokenSubject},
};
use quorate_app::{app::AppState, decisions::tokens::Login};
use quorate_policy::api::IDENTITY_SCOPES;
use quorate_raft::RealmPath;
use std::sync::Arc;

/// Returns a token with the scopes that its API still grants; `None` if it grants none. Other tokens are unchanged.
pub fn apply(app: &AppState, token: ActiveToken) -> Option<ActiveToken> {
    let Some(record) = token.api_record() else { return Some(token) };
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
    let allowed = question.repeat(&scopes, &record.claim.scripts);
    let stays = |scope: &&Arc<str>| allowed.contains(scope) || IDENTITY_SCOPES.contains(&&***scope);
    if allowed.is_empty() {
        None
    } else if metadata.scope.iter().all(|scope| stays(&scope)) {
        Some(token)
    } else {
        let rest = metadata.scope.iter().filter(stays).cloned().collect();
        Some(token.with_scope(rest))
    }
}

//! The required step for a user whose only second factor is at a provider with trusted MFA.
//!
//! An enrolment in its place would give the second factor to any caller who has the first.

use super::journey::{Progress, ProviderLogin, rejected};
use crate::{
    journey::{
        context::JourneyContext,
        node::{NodeContext, Step},
        node_error::NodeError,
        node_message::NodeMessage,
    },
    profile::{Amended, amend},
    providers::{self, RealmProvider, accounts},
};
use quorate_app::{
    app::{AppState, Purpose, WriteError},
    identity::provider_mfa,
    state::{
        credentials::{self, LinkMfa},
        links,
    },
};
use quorate_policy::api::LoginRequirement;
use quorate_raft::DocumentKey;
use serde_json::Value;

/// Outcome after the provider has verified the second factor.
pub const VERIFIED: &str = "verifiedAtProvider";

/// Returns the names of the providers that have verified a second factor of the user, or are expected to.
pub fn provider_names(context: &JourneyContext<'_>, user: &Value) -> Vec<String> {
    provider_mfa::linked_providers(context.app.views(), context.realm, user, &[LinkMfa::Verified, LinkMfa::Unknown])
}

/// Records that a provider has reported trusted MFA for `account`. If that is linked to the user, it is the user's second
/// factor from now on.
///
/// # Errors
/// If that was not stored.
pub async fn remember(app: &AppState, user: &DocumentKey, account: &str) -> Result<(), WriteError> {
    let amended = amend(app, user, Purpose::SignIn, |body| {
        let is_linked = links::is_linked(app.views(), &user.realm, &*body, account);
        if !is_linked || LinkMfa::of(body, account) == LinkMfa::Verified {
            return Amended::Kept(());
        }

        credentials::record_provider_mfa(body, account);
        Amended::Changed { value: (), ends: false }
    });
    Box::pin(amended).await.map(drop)
}

/// Returns the enabled provider that verifies a user's second factor: the one that this journey has used, or else the first.
pub fn provider_of(visit: &NodeContext<'_, '_>, user: &Value) -> Option<RealmProvider> {
    let context = visit.context;
    let linked = provider_names(context, user);
    let is_used = |name: &str| visit.journey.elsewhere.logins.iter().any(|login| login.provider == name);

    let candidates = providers::all(context.app, context.realm).into_iter().filter(|it| linked.contains(&it.name));
    candidates.min_by_key(|it| !is_used(&it.name))
}

/// Sends the user to the provider for a new login with MFA, or checks the result.
///
/// # Errors
/// If the provider reports no MFA for an account of this user, or if it was asked before.
pub async fn verify(visit: &mut NodeContext<'_, '_>, user: &Value, found: &RealmProvider) -> Result<Step, NodeError> {
    let name = found.name.as_str();
    let state = &mut visit.journey.elsewhere;
    if state.asked.is_none() && std::mem::replace(&mut state.has_asked_for_factor, true) {
        return Err(not_verified(visit, format!("provider {name} reported MFA, but no recent auth_time")));
    }

    let secret = found.secret.as_ref().map_err(|error| *error)?;
    let login = ProviderLogin {
        name,
        provider: &found.provider,
        secret: secret.as_ref().map(|secret| secret.as_str()),
        is_native: false,
        wanted: LoginRequirement { mfa: true, max_age: Some(0) },
    };
    let profile = match login.resume(visit).await? {
        Progress::Leaves(step) => return Ok(step),
        Progress::Interrupted => return Err(rejected(visit)),
        Progress::Known(profile) => profile,
    };

    let account = accounts::named(visit.context.app, visit.context.realm, name, &profile.subject);
    let account =
        account.filter(|account| links::is_linked(visit.context.app.views(), visit.context.realm, user, account));
    let Some(account) = account else {
        return Err(not_verified(visit, format!("the account at provider {name} is not linked to this user")));
    };
    if !profile.login.has_trusted_mfa {
        let cause = format!("provider {name} reported none of its trustedMfaAmrValues and trustedMfaAcrValues");
        return Err(not_verified(visit, cause));
    }

    let key = visit.subject()?;
    remember(visit.context.app, &key, &account).await?;
    visit.journey.record(profile.login.proof(key));
    Step::to(VERIFIED)
}

/// Returns the error for a user whose second factor is at one of these disabled providers.
pub fn unavailable(visit: &mut NodeContext<'_, '_>, names: &[String]) -> NodeError {
    let cause = format!(
        "the user's second factor is at the disabled provider {}: enable it, or reset the user's factors",
        names.join(" or ")
    );
    not_verified(visit, cause)
}

fn not_verified(visit: &mut NodeContext<'_, '_>, cause: String) -> NodeError {
    visit.journey.state.put_shared("errorMessage", NodeMessage::ProviderFactorMissing.text());
    NodeError::of(cause)
}

//! The groups that a provider reports during a journey. They take effect when the journey succeeds.

use crate::{
    journey::{node::NodeContext, state::ProviderState},
    providers::{Profile, RealmProvider, claims, last_login},
    upstream_groups::{self, Mappings, Response, sweep},
};
use quorate_app::{
    app::{AppState, WriteError},
    state::{links, principal::name_of},
};
use quorate_raft::DocumentKey;
use serde_json::Value;

/// Notes the groups in a provider's response. `owner` is the user who is linked to the account, if there is one yet.
pub(super) async fn note(
    visit: &mut NodeContext<'_, '_>,
    found: &RealmProvider,
    account: &str,
    profile: &Profile,
    owner: Option<&DocumentKey>,
) -> Result<(), WriteError> {
    let app = visit.context.app;
    let settings = &found.provider.settings;
    if settings.groups_claim.is_empty() {
        return Ok(());
    }

    let values = claims::groups(&profile.claims, &settings.groups_claim, profile.lacks_user_info);
    let response = values.map(|values| last_login::received_values(settings, values));
    let state = &mut visit.journey.elsewhere;
    match &response {
        Ok(received) => {
            let groups = settings.group_mappings.apply(|value| received.values.contains(value));
            state.groups.insert(account.to_owned(), (found.name.clone(), groups));
        }
        Err(reason) => {
            let user = owner.map(|owner| name_of(app.views(), owner));
            tracing::warn!(
                realm = %visit.context.realm, provider = found.name.as_str(), user = user.as_deref(), account, %reason,
                "a provider's response is incomplete, so the user's groups stay as they are"
            );
        }
    }

    match owner {
        Some(owner) => last_login::update(app, owner, &found.name, |last| last_login::receive(last, &response)).await,
        None => {
            state
                .mapped_values
                .insert(account.to_owned(), response.clone().map(|all| last_login::only_mapped(settings, all)));
            state.unrecorded.insert(account.to_owned(), response);
            Ok(())
        }
    }
}

/// Updates the memberships of the user who has completed a journey. `user` is the user's document.
///
/// # Errors
/// Without a decision. The login must fail then, because the user may have groups that it has lost.
pub async fn apply(app: &AppState, state: &ProviderState, key: &DocumentKey, user: &Value) -> Result<(), WriteError> {
    let is_linked = |account: &str| links::is_linked(app.views(), &key.realm, user, account);

    for login in state.logins.iter().filter(|login| is_linked(&login.account)) {
        if let Some(response) = state.unrecorded.get(&login.account).or(state.mapped_values.get(&login.account)) {
            last_login::update(app, key, &login.provider, |last| last_login::receive(last, response)).await?;
        }
    }

    for (_, (provider, groups)) in state.groups.iter().filter(|(account, _)| is_linked(account)) {
        let now = app.views().now();
        last_login::update(app, key, provider, |last| last.time = Some(now)).await?;

        let covered = Mappings::of_provider(app.views(), &key.realm, provider).apply(|_| true);
        let response = Response { groups: groups.clone(), covered, ..Response::default() };
        upstream_groups::synchronize(app, key, &format!("provider:{provider}"), response).await?;
    }

    // The provider's settings may have changed since its response.
    for login in &state.logins {
        sweep::provider_of_user(app, key, &login.provider).await?;
    }
    Ok(())
}

//! The check of an identity provider's new issuer.

use quorate_app::{
    maintenance::users::Search,
    state::{
        links,
        providers::{SERVICE, issuer},
        user_profile::ALIASES,
    },
};
use quorate_authn::settings::AuthenticationSettings;
use quorate_crest::{Call, Error, Object};
use quorate_raft::{Document, FormatLevel};
use serde_json::Value;

/// Setting by which an administrator states that a provider's new issuer has the same accounts.
pub(crate) const FORMER_ISSUER: &str = "formerIssuer";

/// Rejects an update that would give a provider's links to the accounts of another issuer, unless it confirms that. A subject
/// is unique only at its issuer (OpenID Connect Core §5.7).
pub(crate) async fn check(
    call: &Call<'_>,
    service: &str,
    name: &str,
    former: &Object,
    next: &Object,
) -> Result<(), Error> {
    let is_checked = service == SERVICE
        && call.app.format_level() >= FormatLevel::L7
        && AuthenticationSettings::of(call.app, call.realm).security.confirm_issuer_changes;
    if !is_checked {
        return Ok(());
    }

    let present = issuer(&former.clone().into());
    let confirmed = next.get(FORMER_ISSUER).and_then(Value::as_str).unwrap_or_default().trim_end_matches('/');
    if present == issuer(&next.clone().into()) || present == confirmed || !has_linked_user(call, name).await {
        return Ok(());
    }

    Err(Error::new(
        409,
        format!(
            "Users are linked to accounts at {present}, and accounts with the same ids at the new issuer would sign in as them. \
             If the provider has only moved, set {FORMER_ISSUER} to {present}. Otherwise delete it, and create a new one."
        ),
    ))
}

async fn has_linked_user(call: &Call<'_>, provider: &str) -> bool {
    let has_alias = |user: &Document| str::from_utf8(&user.body).is_ok_and(|body| body.contains(ALIASES.name));
    let is_linked = |user: &Value| !links::accounts_at(call.app.views(), call.realm, user, provider).is_empty();

    !Search::in_realm(call.realm, has_alias).first(call.app, 1, |_, user| is_linked(user)).await.is_empty()
}

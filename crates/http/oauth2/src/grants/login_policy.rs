//! Whether the login behind a grant or token is still enough for new tokens (G13). Every grant for a user, refresh and
//! exchange asks this. The result can change back, so it revokes nothing.

use crate::scope::{OFFLINE_ACCESS, is_offline};
use quorate_app::{
    app::AppState,
    identity::mfa,
    state::{managers::logins, principal::user_key},
};
use quorate_raft::RealmPath;
use quorate_tokens::{
    details::ParsedAuthorization,
    settings::{client::Client, grant_type::GrantType, provider::Provider},
    token_subject::TokenSubject,
};

/// Reason for a user outside of the client's `allowedGroups`.
pub const NOT_IN_GROUP: &str = "The user is in none of the groups that may use this application.";

/// Result of a [`check`] that has passed. No access token can be issued without one.
#[derive(Clone, Copy, Debug)]
pub struct Passed(());

impl Passed {
    /// For tokens that record no login: a client's own, and those of UMA, whose claim token was checked.
    pub(crate) const WITHOUT_LOGIN: Self = Self(());
}

/// Checks a subject's login against the realm's MFA policy, the provider's lifetime of grants, and the groups and
/// classes that `client` accepts. A client as subject has no login.
///
/// # Errors
/// The reason, as a sentence for the client.
pub fn check(
    app: &AppState,
    realm: &RealmPath,
    client: &Client,
    subject: TokenSubject<'_>,
) -> Result<Passed, &'static str> {
    check_with(app, realm, client, subject, None)
}

/// Like [`check`], for the login behind an authorization. The client can have its own lifetime for offline access.
///
/// # Errors
/// As [`check`].
pub fn check_grant(
    app: &AppState,
    client: &Client,
    grant: &ParsedAuthorization,
    grant_type: GrantType,
) -> Result<Passed, &'static str> {
    let subject = TokenSubject::of(grant, &grant.details().basis);
    let is_offline = is_offline(&grant.scope);
    let lacks_scope = !client.scopes.is_empty() && client.scope(OFFLINE_ACCESS).is_none();
    if is_offline && lacks_scope && client.keycloak.is_some() {
        return Err("The client no longer has the scope offline_access. Request a new authorization.");
    }
    if grant_type == GrantType::RefreshToken && needs_upstream_login(app, &grant.realm, subject) {
        return Err("The user must sign in again at the identity provider or directory. Request a new authorization.");
    }
    let own_max_age = client.offline_max_grant_age.filter(|_| is_offline);

    check_with(app, &grant.realm, client, subject, own_max_age)
}

/// Whether the user may have left since the login, without the manager of the account reporting that.
pub(crate) fn needs_upstream_login(app: &AppState, realm: &RealmPath, subject: TokenSubject<'_>) -> bool {
    let TokenSubject::User(name, login) = subject else { return false };
    let views = app.views();

    logins::grant_lifetime(views, &user_key(views, realm, name))
        .is_some_and(|most| !login.is_received_within(most, views.now()))
}

fn check_with(
    app: &AppState,
    realm: &RealmPath,
    client: &Client,
    subject: TokenSubject<'_>,
    own_max_age: Option<u64>,
) -> Result<Passed, &'static str> {
    let TokenSubject::User(name, login) = subject else { return Ok(Passed(())) };
    let (views, provider) = (app.views(), Provider::of(app, realm));
    let is_unproven = login.class() == Some(mfa::CLASS) && login.methods().is_some() && !login.has_second_factor();
    if !client.openid.groups.admits(views, realm, name) {
        Err(NOT_IN_GROUP)
    } else if is_unproven || !mfa::is_satisfied_by(views, &user_key(views, realm, name), login.methods()) {
        Err("The user's login has no second factor, and one is required. Request a new authorization.")
    } else if own_max_age.or(provider.max_grant_age).is_some_and(|most| !login.is_received_within(most, views.now())) {
        Err("The user's login is older than the maximum lifetime of a grant. Request a new authorization.")
    } else if !client.openid.accepts_login(&provider.openid, login) {
        Err("The user's login has none of the classes that the client accepts. Request a new authorization.")
    } else {
        Ok(Passed(()))
    }
}

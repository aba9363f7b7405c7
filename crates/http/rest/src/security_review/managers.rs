//! Findings about the managers of accounts (ADR 84), and what their rules change when format level 7 begins.

use super::{MAX_LISTED, MAX_NAMES, finalization::of_users, migration, naming};
use quorate_app::{
    app::{AppState, site::Finding},
    maintenance::users::Search,
    state::{
        credentials::{self, STANDALONE_DEVICES},
        directories,
        groups::{SCIM, UPSTREAM},
        links,
        managers::{Manager, imported::ImportedFacts, logins},
        providers::StoredProvider,
        provisioned::profile::has_local_edit,
        user_profile::{ALIASES, STATUS, Status},
    },
};
use quorate_authn::{directory::groups::bindings, journey::nodes, settings::AuthenticationSettings};
use quorate_raft::{Document, FormatLevel, Kind, RealmPath};
use serde_json::Value;

/// Nodes that verify a user by what was mailed, or by a cookie.
const WITHOUT_CREDENTIAL: [&str; 3] =
    ["EmailSuspendNode", "OneTimePasswordSmtpSenderNode", "PersistentCookieDecisionNode"];

/// Nodes of journeys in which a mail only accompanies a password or a registration.
const WITH_PASSWORD: [&str; 3] = ["PatchObjectNode", "CreateObjectNode", "ValidatedPasswordNode"];

fn may_be_managed(user: &Document) -> bool {
    let body = str::from_utf8(&user.body).unwrap_or_default();

    [SCIM, UPSTREAM, ALIASES.name, links::IMPORTED_ENTRY].iter().any(|member| body.contains(member))
}

/// Returns the active users that another system manages or would adopt, and that `selects` accepts: `most` and one more.
async fn users(app: &AppState, realm: &RealmPath, most: usize, selects: impl Fn(&Value) -> bool) -> Vec<String> {
    let is_listed = |user: &Value| {
        STATUS.get(user) == Status::Active
            && logins::manager_or_heir(app.views(), realm, user).is_upstream()
            && selects(user)
    };

    Search::in_realm(realm, may_be_managed).first(app, most + 1, |_, user| is_listed(user)).await
}

/// Returns some of the self-registered users who may be employees, and whose leaving no system would notice.
async fn unadopted_users(app: &AppState, realm: &RealmPath, providers: &[StoredProvider]) -> Vec<String> {
    let views = app.views();
    let employers: Vec<_> = providers.iter().filter(|it| it.manages_users() || it.has_scim_client()).collect();
    if employers.is_empty() {
        return Vec::new();
    }

    let has_employer = |user: &Value| {
        let mut accounts = employers.iter().flat_map(|provider| links::accounts_at(views, realm, user, &provider.name));
        accounts.any(|account| logins::is_upstream_account(views, realm, user, &account))
    };
    let is_listed =
        |user: &Value| STATUS.get(user) == Status::Active && Manager::of(user) == Manager::User && has_employer(user);

    Search::in_realm(realm, may_be_managed).first(app, MAX_NAMES + 1, |_, user| is_listed(user)).await
}

/// Whether a journey of the realm may sign in a user who has no credential here.
fn has_login_without_credential(app: &AppState, realm: &RealmPath) -> bool {
    app.rows(realm, Kind::Tree).iter().any(|row| {
        let types = nodes::types_in(app, realm, &row.id);
        let has = |wanted: &[&str]| wanted.iter().any(|node| types.contains(*node));

        has(&WITHOUT_CREDENTIAL) && !has(&WITH_PASSWORD)
    })
}

fn provider_accounts(user: &Value) -> impl Iterator<Item = &str> {
    ALIASES.all(user).filter(|alias| !links::is_directory_entry(alias))
}

/// Returns what finalizing the upgrade would change for the users of a realm.
pub(super) async fn changes(app: &AppState, realm: &RealmPath) -> Vec<Finding> {
    let is_open_to_all = has_login_without_credential(app, realm);
    let loses_login = |user: &Value| {
        let has_key = STANDALONE_DEVICES.iter().any(|field| !credentials::devices(user, field).is_empty());
        let is_foreign = |account: &str| !logins::is_account_of_manager(app.views(), realm, user, account);
        let has_other_login = is_open_to_all || has_key || provider_accounts(user).any(is_foreign);

        has_other_login && !logins::has_password(user) && logins::relies_on_upstream(app.views(), realm, user)
    };

    let logins = of_users(
        realm,
        "lets these users sign in only through their provider or directory, and no longer by a passkey, a mailed link or \
         an account at another provider",
        &users(app, realm, MAX_LISTED, loses_login).await,
        "Give a password to those who must sign in without that system. Then run `quorate cluster upgrade`.",
    );
    let of_scim = of_users(
        realm,
        "lets SCIM overwrite the attributes of these users that were edited here",
        &users(app, realm, MAX_LISTED, has_local_edit).await,
        "Make the same edits at the identity provider. Then run `quorate cluster upgrade`.",
    );
    let of_directories = of_users(
        realm,
        "lets each login and check overwrite the mapped attributes of these users with the values in their directory",
        &users(app, realm, MAX_LISTED, |user| Manager::of(user) == Manager::Directory).await,
        "Remove the attributes that are edited here from userCreationAttrs or profileAttributeMappings, and keep one. Then run `quorate cluster upgrade`.",
    );

    let has_directory = !directories::bases(app.views(), realm).is_empty();
    let gains_login = |user: &Value| {
        let is_of_scim = matches!(Manager::of(user), Manager::Scim(_));
        has_directory && is_of_scim && !logins::has_password(user) && provider_accounts(user).next().is_some()
    };
    let by_name = of_users(
        realm,
        "lets a directory's entry with the same name sign in as these users of SCIM",
        &users(app, realm, MAX_LISTED, gains_login).await,
        "If such an entry is another person, rename one of the two. Then run `quorate cluster upgrade`.",
    );
    [logins, of_scim, of_directories, by_name].into_iter().flatten().collect()
}

/// Returns the findings of a realm, from format level 7 on. It can read all users.
pub(super) async fn findings(app: &AppState, realm: &RealmPath) -> Vec<Finding> {
    if app.format_level() < FormatLevel::L7 {
        return Vec::new();
    }

    let views = app.views();
    let bypasses_manager = |user: &Value| {
        let is_imported = user.as_object().is_some_and(|user| ImportedFacts::of(views, realm, user, &[]).password);
        logins::has_password(user) && !is_imported && logins::relies_on_upstream(views, realm, user)
    };
    let providers = StoredProvider::all(views, realm);
    let undecided = providers.iter().filter(|provider| !provider.manages_users() && !provider.has_scim_client());

    let security = AuthenticationSettings::of(app, realm).security;
    let unconfirmed = providers.iter().filter(|_| !security.confirm_issuer_changes);
    let unlimited = match security.upstream_grant_lifetime {
        0 => users(app, realm, MAX_NAMES, |user| logins::is_unmonitored(views, realm, user)).await,
        _ => Vec::new(),
    };

    let checks = [
        (
            "security.upstreamGrantLifetime",
            "Nothing reports when these users leave, and their applications can refresh tokens without a new login",
            unlimited,
            "Use SCIM or accountCheckSeconds, or set this to a number of seconds, such as 604800, in the realm's authentication settings.",
        ),
        (
            "userPassword",
            "Another system manages these users, and they also have a password here",
            users(app, realm, MAX_NAMES, bypasses_manager).await,
            "Remove it with `quorate user remove-password`. For emergencies, use a separate account with a second factor here.",
        ),
        (
            "managedBy",
            "The SCIM client of these users was deleted, deactivated or replaced, so nothing blocks them or ends their memberships",
            users(app, realm, MAX_NAMES, |user| logins::has_lost_scim_client(views, realm, user)).await,
            "Delete that client, so that another one can adopt them, or choose their manager with `quorate user set-manager`. Delete the leavers.",
        ),
        (
            "unadoptedUsers",
            "No SCIM client or provider has adopted these linked users, so they keep their access when they leave",
            unadopted_users(app, realm, &providers).await,
            "After the first synchronization, delete the leavers among them. Choose the manager of the others with \
             `quorate user set-manager`.",
        ),
        (
            "security.confirmIssuerChanges",
            "If an update gives these providers another issuer, its accounts sign in as the users with the same ids",
            unconfirmed.map(|provider| provider.name.clone()).collect(),
            "Set it to true in the realm's authentication settings.",
        ),
        (
            "managesUsers",
            "These providers create accounts that their users can keep after they have left there",
            undecided.map(|provider| provider.name.clone()).collect(),
            "For the provider of your employees, set scimClient or managesUsers.",
        ),
        (
            "groupMappings",
            "The members of these mapped groups are unknown, so they get nothing from them, and keep their restrictions",
            bindings::problems(app, realm),
            "Remove the mapping, let the service account read the members, or tie the mapping to the group that has its DN \
             now with `quorate mapping bind`.",
        ),
    ];

    let finding = |(setting, text, names, fix): (_, &str, Vec<String>, _)| {
        Some(Finding { setting, realm: Some(realm.to_string()), risk: naming(text, names.iter())?, fix })
    };
    checks.into_iter().filter_map(finding).chain(migration::finding(app, realm).await).collect()
}

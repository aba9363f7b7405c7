//! Findings about the SCIM clients of a realm.

use super::{MAX_NAMES, naming};
use quorate_app::{
    app::{AppState, site::Finding},
    maintenance::users::Search,
    state::{
        groups::SCIM,
        links,
        managers::Manager,
        principal::user_name,
        providers::StoredProvider,
        provisioned::{self, Lookup},
        user_profile::{ALIASES, STATUS, Status},
    },
};
use quorate_raft::{Document, RealmPath};
use serde_json::Value;

/// Number of users that are read at once.
const BATCH: usize = 100;

/// A provider that names a SCIM client.
struct Pair {
    provider: String,
    client: String,
}

/// Names of active users who cannot sign in through a provider with a SCIM client.
#[derive(Default)]
struct Strays {
    /// They are linked to the provider, and its client does not manage them.
    unmanaged: Vec<String>,
    /// Release 0.4 has provisioned them, and the realm has several clients.
    unassigned: Vec<String>,
}

impl Strays {
    async fn find(app: &AppState, realm: &RealmPath, pairs: &[Pair], has_several_clients: bool) -> Self {
        let mut strays = Self::default();
        let mut search = Search::in_realm(realm, may_be_stray);

        while let Some(users) = search.next(app, BATCH).await {
            for (_, document) in users {
                let user: Value = serde_json::from_slice(&document.body).unwrap_or_default();
                let is_unmanaged = |pair: &Pair| {
                    provisioned::client_of(&user).as_deref() != Some(pair.client.as_str())
                        && !links::accounts_at(app.views(), realm, &user, &pair.provider).is_empty()
                };

                let names = match provisioned::lacks_client(&user) {
                    true if has_several_clients => &mut strays.unassigned,
                    false if pairs.iter().any(is_unmanaged) => &mut strays.unmanaged,
                    _ => continue,
                };
                if STATUS.get(&user) == Status::Active && names.len() <= MAX_NAMES {
                    names.push(user_name(&user).to_owned());
                }
            }
        }
        strays
    }
}

fn may_be_stray(user: &Document) -> bool {
    let body = str::from_utf8(&user.body).unwrap_or_default();
    body.contains(ALIASES.name) || (body.contains(SCIM) && !Manager::is_mentioned_in(body))
}

/// Returns the findings about providers with a `scimClient`. If the realm has one, this reads all users.
pub(super) async fn of_providers(app: &AppState, realm: &RealmPath) -> Vec<Finding> {
    let pair = |provider: StoredProvider| {
        let lookup = Lookup::of(provider.settings())?;
        Some(Pair { provider: provider.name, client: lookup.client })
    };
    let pairs: Vec<Pair> = StoredProvider::all(app.views(), realm).into_iter().filter_map(pair).collect();
    if pairs.is_empty() {
        return Vec::new();
    }

    let clients = provisioned::clients(app.views(), realm);
    let strays = Strays::find(app, realm, &pairs, clients.len() > 1).await;

    let mut findings = Vec::new();
    let mut add = |risk: Option<String>, fix| {
        findings.extend(risk.map(|risk| Finding { setting: "scimClient", realm: Some(realm.to_string()), risk, fix }));
    };

    let unknown = pairs.iter().filter(|pair| !clients.iter().any(|client| **client == *pair.client));
    let text = "These providers name a client that does not exist or has no SCIM scope, so it deactivates no leaver";
    add(
        naming(text, unknown.map(|pair| format!("{} ({})", pair.provider, pair.client))),
        "Set scimClient to the id of the client that provisions the provider's users.",
    );

    let text = "These users are linked to a provider whose SCIM client does not manage them, so they keep their \
                sessions and passwords when the person leaves";
    add(
        naming(text, strays.unmanaged.iter()),
        "Delete those that duplicate a provisioned user. Let the client adopt the others; see scimAdoption.",
    );

    let text = "Release 0.4 did not record which SCIM client has provisioned these users, so a first login at a \
                provider does not find them";
    add(
        naming(text, strays.unassigned.iter()),
        "Let the provider's SCIM client update each of them before another client does.",
    );
    findings
}

pub(super) fn findings(app: &AppState, realm: &RealmPath) -> Vec<Finding> {
    let views = app.views();
    let mut findings = Vec::new();
    let mut add = |setting, risk: Option<String>, fix| {
        findings.extend(risk.map(|risk| Finding { setting, realm: Some(realm.to_string()), risk, fix }));
    };

    if provisioned::may_all_set_passwords(views, realm) {
        let text = "These SCIM clients can set passwords, so a placeholder such as Okta's signs the user in";
        add(
            "security.scimPasswordClients",
            naming(text, provisioned::clients(views, realm).iter()),
            "List only the clients that synchronize real passwords, and replace the passwords that others have set.",
        );
    }

    let text =
        "SCIM renamed these groups before the upgrade to 0.5, so rules and claims have other names than the directory";
    add(
        "displayName",
        naming(text, views.groups_with_other_display_name(realm).iter()),
        "Prepare the applications that read these names. Then rename each group in the identity provider, and rename it back.",
    );

    for (client, problems) in views.scim_problems.of_realm(realm) {
        let risk = problems.failures.map(|failures| {
            format!(
                "This node has rejected writes of the SCIM client {client}, entirely or in part. Count: {}. The last was {}",
                failures.count, failures.last
            )
        });
        add(
            "scimWrites",
            risk,
            "Correct the cause; the log has each write. The finding ends a day after the last one.",
        );

        let text = format!("This node has ignored these attributes from the SCIM client {client}");
        add(
            "scimAttributes",
            naming(&text, problems.ignored.keys()),
            "Remove them from the client's mapping. For password, you can add the client to security.scimPasswordClients.",
        );
    }
    findings
}

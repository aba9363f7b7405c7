//! `global-config/security-review`: the unsafe settings of this node and of all realms, each with its fix.

mod client_urls;
mod conditions;
pub mod finalization;
mod managers;
mod migration;
mod nesting;
mod quotas;
mod scim;
mod scripts;
mod sources;
mod teams;
mod universal_ids;

use crate::{
    ownership::{addresses, remaining},
    reassigned_names,
};
use quorate_app::{
    app::{AppState, closed, site::Finding},
    identity::{
        mfa,
        workloads::{self, config::IssuerConfig},
    },
    maintenance::{
        shared_addresses,
        stored_secrets::{SAMPLED_USERS, Undecryptable},
        weak_hashes,
    },
    state::{
        administrative_clients::is_administrative,
        authentication::{CommonPasswords, MfaPolicy},
        master_key,
        records::Unreadable,
    },
};
use quorate_authn::{
    directory::account_check::progress::Progress,
    journey::{model, nodes},
    providers,
    settings::AuthenticationSettings,
};
use quorate_crest::{Call, Description, Error, Item, Object, Operation, Resource, Shape, warnings};
use quorate_policy::api::Enforcement;
use quorate_raft::{Kind, RealmPath};
use quorate_scripts::variables::{self, Stored};
use quorate_tokens::settings::{
    client::{Client, ClientPkce},
    grant_type::GrantType,
    provider::Provider,
};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

/// Most names in one finding.
const MAX_NAMES: usize = 5;
/// Most names in a finding that must be reviewed as a whole.
const MAX_LISTED: usize = 1000;
const PASSWORD_NODES: [&str; 3] = ["DataStoreDecisionNode", "IdentityStoreDecisionNode", "LdapDecisionNode"];
const SET_POLICY: &str = "Set general.mfaPolicy to optional or required in the realm's authentication settings.";

/// The resource.
pub struct SecurityReview;

impl Resource for SecurityReview {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Singleton)
            .titled("Security review", "Unsafe settings, each with its fix")
            .can([Operation::Read])
    }

    async fn read(&self, call: &Call<'_>, _: &str) -> Result<Item, Error> {
        let mut findings = call.app.site().findings.clone();
        findings.extend(finalization::changes(call.app).await);
        findings.extend(of_closure(call.app));
        findings.extend(of_second_cluster(call.app).await);
        findings.extend(of_master_key(call.app, master_key::rotation(call.app.views())?));
        findings.extend(of_stored_secrets(call.app).await);
        findings.extend(of_password_hashes(call.app).await);
        findings.extend(of_shared_addresses(call.app).await);
        findings.extend(Progress::all(call.app).iter().filter_map(Progress::finding));
        for realm in call.app.views().realms() {
            findings.extend(of_declarations(call.app, &realm));
            findings.extend(client_urls::findings(call.app, &realm));
            findings.extend(conditions::findings(call.app, &realm));
            findings.extend(managers::findings(call.app, &realm).await);
            findings.extend(nesting::finding(call.app, &realm));
            findings.extend(of_direct_owners(call.app, &realm));
            findings.extend(of_shared_objects(call.app, &realm));
            findings.extend(of_redirect_prefixes(call.app, &realm));
            findings.extend(quotas::findings(call.app, &realm));
            findings.extend(scim::findings(call.app, &realm));
            findings.extend(scim::of_providers(call.app, &realm).await);
            findings.extend(sources::of_shared_clients(call.app, &realm)?);
            findings.extend(of_team_hosts(call.app, &realm));
            findings.extend(teams::of_groups(call.app, &realm));
            findings.extend(teams::of_settings_without_holds(call.app, &realm));
            findings.extend(teams::of_workloads(call.app, &realm));
            findings.extend(of_reassigned_names(call.app, &realm));
            findings.extend(universal_ids::findings(call.app, &realm));
            findings.extend(of_scripted_journeys(call.app, &realm));
            findings.extend(of_realm(call.app, &realm)?);
            actix_web::rt::task::yield_now().await;
        }
        Ok(Item::new("security-review", None, Object::from_iter([("findings".to_owned(), json!(findings))])))
    }
}

/// Returns `text` followed by some of the names; `None` if there are none.
fn naming(text: &str, names: impl Iterator<Item = impl ToString>) -> Option<String> {
    let names: Vec<String> = names.take(MAX_NAMES + 1).map(|name| name.to_string()).collect();

    shortened(text, &names, MAX_NAMES, "and others")
}

/// Like [`naming`], for a list that must be reviewed as a whole.
fn listing(text: &str, names: &[String]) -> Option<String> {
    shortened(text, names, MAX_LISTED, &format!("and {} more", names.len().saturating_sub(MAX_LISTED)))
}

/// Returns `text` followed by at most `most` of the names, and by `rest` if there are more.
fn shortened(text: &str, names: &[String], most: usize, rest: &str) -> Option<String> {
    let shown = names.iter().take(most).map(String::as_str);
    let shown = Vec::from_iter(shown.chain((names.len() > most).then_some(rest)));

    (!shown.is_empty()).then(|| format!("{text}: {}.", shown.join(", ")))
}

fn of_redirect_prefixes(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    let clients = app.rows(realm, Kind::OAuth2Client);
    let prefixes = clients.iter().flat_map(|row| {
        let (client, _) = Client::of(app.views(), realm, &row.id, &row.entry);
        Vec::from_iter(client.redirect_prefixes.iter().map(|prefix| format!("{prefix} ({})", row.id)))
    });

    Some(Finding {
        setting: "redirectUriPrefixes",
        realm: Some(realm.to_string()),
        risk: naming("Codes can go to any page below these prefixes", prefixes)?,
        fix: "Register exact URIs where you can, and remove the prefixes with `quorate client update --remove-uri`.",
    })
}

fn of_closure(app: &AppState) -> Option<Finding> {
    closed::is_closed(app.views()).then(|| Finding {
        setting: "cluster restore --closed",
        realm: None,
        risk: "The cluster is closed after a restore, and serves only administrators.".to_owned(),
        fix: "Repeat the changes that removed access after the backup. Then run `quorate cluster open`.",
    })
}

async fn of_second_cluster(app: &AppState) -> Option<Finding> {
    let text = "A second cluster is running. If clients reach it, it may permit what this one has revoked";

    Some(Finding {
        setting: "cluster",
        realm: None,
        risk: listing(text, &app.foreign_nodes().await)?,
        fix: "Take the nodes of the wrong cluster out of the load balancer, and stop them. Give a copy of a cluster its own \
              peer addresses.",
    })
}

/// Returns the step at which a rotation of the master key stands.
fn of_master_key(app: &AppState, last: Option<master_key::StoredRotation>) -> Option<Finding> {
    let master = app.keys().master();
    let last = last.filter(|(_, rotation)| rotation.key_id == master.current_id());
    let (risk, fix) = if last.is_some_and(|(_, rotation)| !rotation.is_complete) {
        ("Some secrets are still encrypted with the former master key.", "Wait until the rotation is complete.")
    } else if master.next_id()? == master.current_id() {
        (
            "The master key is rotated, and this node is still configured with the former one.",
            "Set master_key to the new key, remove next_master_key, and restart the nodes in turn.",
        )
    } else {
        (
            "The rotation of the master key has not started.",
            "Start every member with the same next_master_key, and complete the upgrade of the cluster.",
        )
    };
    Some(Finding { setting: "next_master_key", realm: None, risk: risk.to_owned(), fix })
}

async fn of_stored_secrets(app: &AppState) -> Option<Finding> {
    let secrets = Undecryptable::of_cluster(app).await;
    (!secrets.is_empty()).then(|| Finding {
        setting: "master_key",
        realm: None,
        risk: format!(
            "The master key does not decrypt these secrets: {secrets}. At most {SAMPLED_USERS} users of each realm were \
             tested."
        ),
        fix: "If you have the key that encrypted them, rotate the master key to it. Otherwise set the secrets again, \
              destroy the old versions of secrets for scripts, and reset the users' authenticator apps.",
    })
}

async fn of_password_hashes(app: &AppState) -> Option<Finding> {
    let user = weak_hashes::example(app).await?;
    Some(Finding {
        setting: "userPassword",
        realm: Some(user.realm.to_string()),
        risk: format!(
            "Imported users, such as {}, have a weak password hash that is not wrapped in Argon2id.",
            user.id
        ),
        fix: "Wait until the leader has wrapped them, and then take a new backup. It starts once the upgrade is complete.",
    })
}

async fn of_shared_addresses(app: &AppState) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (realm, shared) in shared_addresses::find(app, MAX_NAMES + 1).await {
        let text = "Several users have verified these addresses, so applications may take one for another, and none of \
                    them can sign in or reset the password by the address";
        let addresses = shared.iter().map(|(address, users)| {
            let users = naming(address, users.iter()).unwrap_or_default();
            format!("({})", users.trim_end_matches('.'))
        });

        findings.extend(naming(text, addresses).map(|risk| Finding {
            setting: "mail",
            realm: Some(realm.to_string()),
            risk,
            fix: "Remove each address from all users but one, or add it to their unverifiedMail.",
        }));
    }
    findings
}

/// Names the services that take a password alone although the default journey has a second factor.
fn mfa_bypass(app: &AppState, realm: &RealmPath) -> Option<String> {
    let has = |service: &str, wanted: &[&str]| {
        nodes::types_in(app, realm, service).iter().any(|it| wanted.contains(&it.as_str()))
    };
    let settings = AuthenticationSettings::of(app, realm);
    if mfa::policy(app.views(), realm) != MfaPolicy::Off || !has(&settings.core.org_config, &mfa::SECOND_FACTOR_NODES) {
        return None;
    }
    let (trees, chains) = (app.rows(realm, Kind::Tree), app.rows(realm, Kind::Chain));
    let trees = trees.iter().map(|row| &*row.id).filter(|name| {
        model::tree(app, realm, name).is_some_and(|tree| !tree.inner_tree_only)
            && has(name, &PASSWORD_NODES)
            && !has(name, &mfa::SECOND_FACTOR_NODES)
    });
    let runs = |link: &model::Link| model::module(app, realm, &link.module).is_some_and(|module| module.can_run());
    let chains = chains.iter().map(|row| &*row.id).filter(|name| {
        !model::tree_exists(app, realm, name)
            && model::chain(app, realm, name).is_some_and(|chain| chain.auth_chain_configuration.iter().any(runs))
    });
    let modules = settings.security.module_based_auth_enabled.then_some("single modules");
    naming("The default journey has a second factor, but these services have none", trees.chain(chains).chain(modules))
}

/// Adds a warning to the response if the default journey's second factor can be bypassed.
pub fn warn_of_mfa_bypass(call: &Call<'_>) {
    if let Some(risk) = mfa_bypass(call.app, call.realm) {
        warnings::warn(call.request, format!("{risk} {SET_POLICY}"));
    }
}

/// Returns a finding for each stored API and workload issuer that a write would be rejected for, and for APIs that
/// are not enforced.
fn of_declarations(app: &AppState, realm: &RealmPath) -> Vec<Finding> {
    let mut findings = Vec::new();
    let mut add = |setting, risk: Option<String>, fix| {
        findings.extend(risk.map(|risk| Finding { setting, realm: Some(realm.to_string()), risk, fix }));
    };
    for declared in app.views().apis.in_realm(realm) {
        let void = declared.api.void_routes().into_iter().filter(|route| route.is_unsafe);
        let text = format!("Requests to the API {} can pass without the scopes of these routes", declared.api.name);
        let causes = void.map(|route| format!("{} ({})", route.cause.field, route.cause.problem));
        add("routes", naming(&text, causes), "Correct or remove the routes in the API's declaration.");
        let is_reporting = declared.api.gateway.enforcement == Enforcement::Report;
        let risk =
            format!("Gateways let every request to the API {} pass, and only record denials.", declared.api.name);
        add("enforcement", is_reporting.then_some(risk), "Review its denials, and then remove `enforcement: report`.");
        let risk = declared.api.gateway.max_stale.map(|time| {
            let (name, seconds) = (&declared.api.name, time.as_secs());
            format!("A node without a quorum lets revoked tokens pass to the API {name} for up to {seconds} s.")
        });
        add("maxStaleSeconds", risk, "Remove it, unless an outage of the API is worse than a late revocation.");
    }
    let mut apis_by_audience = BTreeMap::<(String, String), BTreeSet<String>>::new();
    for row in app.rows(realm, Kind::WorkloadIssuer).iter() {
        let Ok(config) = IssuerConfig::parse(&workloads::fields_in_force(&row.entry.document)) else { continue };
        let text = format!("Any customer of the platform can match these bindings of the workload issuer {}", row.id);
        let fields = config.bindings_without_tenant(None).into_iter().map(|open| open.field);
        add(
            "workloadIssuers",
            naming(&text, fields),
            "Add a claim that names your repository, project or organization.",
        );

        for (api, audiences) in &config.apis {
            for audience in audiences {
                apis_by_audience.entry((config.issuer.clone(), audience.clone())).or_default().insert(api.clone());
            }
        }
    }
    for ((issuer, audience), apis) in apis_by_audience.iter().filter(|(_, apis)| apis.len() > 1) {
        let text = format!(
            "These APIs share the audience {audience} of {issuer}, so each can replay its callers' tokens at the others"
        );
        add("workloadIssuers", naming(&text, apis.iter()), "Give each API an audience of its own, if the issuer can.");
    }
    findings
}

/// Returns a finding for each group and client that owns something without a team.
fn of_direct_owners(app: &AppState, realm: &RealmPath) -> Vec<Finding> {
    let finding = |direct: remaining::DirectOwner| {
        let (kind, name) = direct.owner.parts();
        let text =
            format!("The {kind} {name} is a direct owner, so removing it from a team does not take these from it");
        Some(Finding {
            setting: "owners",
            realm: Some(realm.to_string()),
            risk: naming(&text, direct.objects.iter())?,
            fix: "Replace it by a team in their `owners`, unless it is meant to own them without one.",
        })
    };
    remaining::direct_owners(app, realm).into_iter().filter_map(finding).collect()
}

/// Returns one finding for all objects that several teams own.
fn of_shared_objects(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    let text = "Several teams own these, so a member who leaves one team can keep them through another";
    Some(Finding {
        setting: "owners",
        realm: Some(realm.to_string()),
        risk: naming(text, remaining::shared_by_teams(app, realm).iter())?,
        fix: "Remove the teams that do not need them from their `owners`.",
    })
}

/// Returns a finding for each team whose hosts are used by the objects of other owners.
fn of_team_hosts(app: &AppState, realm: &RealmPath) -> Vec<Finding> {
    let findings = addresses::used_by_others(app, realm).into_iter().filter_map(|(team, objects)| {
        let text = format!("These use hosts of the team {team}, which does not own them");
        Some(Finding {
            setting: "hosts",
            realm: Some(realm.to_string()),
            risk: naming(&text, objects.iter())?,
            fix: "Remove those hosts, resources and origins from them, or make that team their owner.",
        })
    });
    findings.collect()
}

/// Returns one finding for all rules, settings and policies whose names have passed to other identities.
fn of_reassigned_names(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    let text = "These name a renamed or deleted user, group or client. A later holder of the name gets none of their \
                grants, and a policy's restrictions only if it was created under that name";
    Some(Finding {
        setting: "names",
        realm: Some(realm.to_string()),
        risk: naming(text, reassigned_names::find(app.views(), realm).iter())?,
        fix: "Decide which identity each one is meant for, and save it with that one's present name. In a policy, use \
              the id, such as sam~~2, or sam~~1 for the first holder of a name.",
    })
}

/// Returns a finding for the journeys in which a script may verify the password without declaring that.
fn of_scripted_journeys(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    let trees = app.rows(realm, Kind::Tree);
    let undeclared = trees.iter().map(|row| &*row.id).filter(|name| {
        model::tree(app, realm, name).is_some_and(|tree| !tree.inner_tree_only)
            && nodes::has_only_undeclared_scripts(app, realm, name)
    });
    let leaves_password_to_script = |name: &&str| {
        let types = nodes::types_in(app, realm, name);
        types.contains("PasswordCollectorNode") && !PASSWORD_NODES.iter().any(|node| types.contains(*node))
    };

    let finding = |setting, risk, fix| Finding { setting, realm: Some(realm.to_string()), risk, fix };
    if AuthenticationSettings::of(app, realm).security.script_factors_need_declaration {
        let text = "Only a script can check the password in these journeys, so MFA asks for the local password as well";
        let fix = "Set firstFactorOutcome on the node whose script verifies the password.";
        Some(finding("firstFactorOutcome", naming(text, undeclared.filter(leaves_password_to_script))?, fix))
    } else {
        let text = "In these journeys, a script counts as a first factor if it gets a password, whatever it checks";
        let fix = "Set firstFactorOutcome on each node whose script verifies the user. Then set this to true in the \
                   realm's authentication settings.";
        Some(finding("security.scriptFactorsNeedDeclaration", naming(text, undeclared)?, fix))
    }
}

fn of_realm(app: &AppState, realm: &RealmPath) -> Result<Vec<Finding>, Unreadable> {
    let when = |applies: bool, risk: &str| applies.then(|| risk.to_owned());
    let (security, is_top) = (AuthenticationSettings::of(app, realm).security, *realm == RealmPath::root());
    let (provider, clients) = (Provider::of(app, realm), app.rows(realm, Kind::OAuth2Client));
    let with_old_grants = clients.iter().filter(|row| {
        let (client, _) = Client::of(app.views(), realm, &row.id, &row.entry);
        [GrantType::Password, GrantType::Implicit]
            .into_iter()
            .any(|grant| provider.grant_types.contains(grant) && client.grant_types.contains(grant))
    });
    let open_to_phishing = clients.iter().filter(|row| {
        let (client, _) = Client::of(app.views(), realm, &row.id, &row.entry);
        client.public && client.grant_types.contains(GrantType::Device) && row.entry.glance(is_administrative)
    });
    let without_pkce = clients.iter().filter(|row| {
        let (client, _) = Client::of(app.views(), realm, &row.id, &row.entry);
        client.public && client.pkce == Some(ClientPkce::Optional)
    });
    let with_default_classes = clients.iter().filter(|row| {
        let (client, _) = Client::of(app.views(), realm, &row.id, &row.entry);
        !client.openid.default_classes.is_empty() && client.openid.accepted_classes.is_empty()
    });
    let secrets = variables::all(app, realm)?.into_iter();
    let shared =
        secrets.filter(|(.., stored)| is_top && matches!(&**stored, Stored::Secret(secret) if secret.is_shared));
    let checks = [
        (
            "general.mfaPolicy",
            mfa_bypass(app, realm).or(when(
                mfa::policy(app.views(), realm) == MfaPolicy::Off,
                "A password alone can be enough to sign in.",
            )),
            SET_POLICY,
        ),
        (
            "security.moduleBasedAuthEnabled",
            when(security.module_based_auth_enabled, "A request can choose a single module instead of a journey."),
            "Set it to false in the realm's authentication settings.",
        ),
        (
            "security.commonPasswords",
            when(security.common_passwords == CommonPasswords::Allow, "Users can choose common passwords."),
            "Set it to reject in the realm's authentication settings.",
        ),
        (
            "security.sameSiteLax",
            when(
                !security.same_site_lax && app.site().cookie_same_site.is_none(),
                "The session cookie has no SameSite attribute.",
            ),
            "Set it to true, unless applications on other sites renew tokens in an iframe.",
        ),
        (
            "security.recentLoginNeedsAuthTime",
            when(
                !security.recent_login_needs_auth_time,
                "A login at a provider, or an assertion, without auth_time meets every maximum age.",
            ),
            "Set it to true, and assumeFreshLogin on the providers that cannot send auth_time.",
        ),
        (
            "security.providerGroupsLifetime",
            when(
                security.provider_groups_lifetime == 0
                    && providers::all(app, realm).iter().any(|it| !it.provider.settings.groups_claim.is_empty()),
                "A user who no longer signs in at an identity provider keeps the groups from it.",
            ),
            "Set it to a number of seconds, such as 604800, in the realm's authentication settings.",
        ),
        (
            "security.federatedPasswordReset",
            when(
                security.federated_password_reset,
                "A password reset or a passkey lets a user of an identity provider, directory or SCIM client sign in without it.",
            ),
            "Set it to false in the realm's authentication settings.",
        ),
        (
            "ownKeys",
            when(!is_top && !app.has_own_keys(realm), "The realm signs tokens with the same keys as other realms."),
            "Set ownKeys on the realm. APIs that verify JWTs themselves then need new tokens.",
        ),
        (
            "grantTypes",
            naming("These clients have the password or implicit grant", with_old_grants.map(|row| &row.id)),
            "Move them to the authorization code grant with PKCE.",
        ),
        (
            "grantTypes",
            naming(
                "Anybody can send administrators a device code of these clients, and gets their rights if they approve",
                open_to_phishing.map(|row| &row.id),
            ),
            "Remove the device grant. Without a stored quorate-cli, `quorate login` uses a loopback redirect.",
        ),
        (
            "pkce",
            naming("An attacker can redeem intercepted codes of these public clients", without_pkce.map(|row| &row.id)),
            "Make the applications use PKCE, and set pkce to required.",
        ),
        (
            "acceptedAcrValues",
            naming(
                "A request can replace the default ACR values of these clients",
                with_default_classes.map(|row| &row.id),
            ),
            "Set acceptedAcrValues on those that need a strong login.",
        ),
        (
            "shared",
            naming("Scripts of every realm can read these secrets", shared.map(|(name, ..)| name)),
            "Run `quorate esv share NAME false` for those that only the top-level realm needs.",
        ),
    ];
    let findings = checks
        .into_iter()
        .filter_map(|(setting, risk, fix)| Some(Finding { setting, realm: Some(realm.to_string()), risk: risk?, fix }));
    Ok(findings.collect())
}

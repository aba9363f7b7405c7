//! Settings of a Keycloak realm that are not carried over. Each becomes a task, unless the realm here grants no more
//! without it.

use super::{
    export::{Export, is_enrollment},
    flows::{Flow, Need, Subject},
    unknown,
};
use crate::users::json::{is_blank, list, text};
use serde_json::Value;
use url::{Host, Url};

/// Returns what is left to do about a realm that is imported through `server_url`.
pub(super) fn tasks(export: &Export, server_url: &str) -> Vec<String> {
    if export.has_only_users {
        let task = "repeat the import with the realm's own file, too: without it, the requirements of its flows and \
                    settings are unknown";
        let disabled = export.disabled_services.iter().map(|client| {
            format!(
                "client {client}: remove its grant type client_credentials, because its service account is disabled"
            )
        });
        return std::iter::once(task.to_owned()).chain(disabled).collect();
    }

    let mut tasks = login_tasks(export);
    tasks.extend(profile_task(export));
    if export.clients.iter().any(|client| client["clientId"] == "account" && client["enabled"] == false) {
        tasks.push("review which attributes users may edit: in Keycloak, the client `account` was disabled".to_owned());
    }
    if export.settings["enabled"].is_null() {
        tasks.push("confirm that the realm was in use: without `enabled`, Keycloak takes it as disabled".to_owned());
    }

    let members = export.settings.as_object().into_iter().flatten();
    tasks.extend(members.filter_map(|(name, value)| task(name, value)));

    if lacks_required_tls(text(&export.settings["sslRequired"]), server_url) {
        tasks
            .push("Keycloak required HTTPS, but this server accepts HTTP: let users reach it only with TLS".to_owned());
    }

    let mut to_review = unknown::of_realm(&export.settings);
    to_review.extend(export.has_federated_users.then_some("federatedUsers"));
    if !to_review.is_empty() {
        to_review.sort_unstable();
        tasks.push(format!("review these settings of the realm: {}", to_review.join(", ")));
    }
    tasks
}

/// Returns the tasks without which some users cannot sign in to any application.
pub(super) fn tasks_for_users(export: &Export) -> Vec<String> {
    let names = ["identityProviders", "components", "registrationAllowed"];

    names.into_iter().filter_map(|name| task(name, &export.settings[name])).collect()
}

/// Returns the tasks for what the flow and the required actions ask of users who are not in the export.
fn login_tasks(export: &Export) -> Vec<String> {
    let flow = Flow::browser(export);
    let mut tasks = flow.deviations();
    tasks.extend(flow.repeated_login(export));
    if flow.need(Subject::WorstCase) > flow.need(Subject::BestCase).min(Need::SecondFactor) {
        tasks.push(format!(
            "write a journey for the flow `{}`: its requirements hold for the imported users as they are now, but not \
             for new users, after a change of roles or attributes, or for a step-up",
            flow.alias
        ));
    }

    let unknown = Vec::from_iter(unknown::of_flows(export));
    if !unknown.is_empty() {
        tasks.push(format!("review these parts of the flows, which the import does not know: {}", unknown.join(", ")));
    }

    let for_new_users = Vec::from_iter(export.default_actions().filter(|action| !is_enrollment(action)));
    if !for_new_users.is_empty() {
        tasks.push(format!("require these actions of new users: {}", for_new_users.join(", ")));
    }
    tasks
}

/// Returns the task for the attributes of the user profile that users could not edit themselves.
fn profile_task(export: &Export) -> Option<String> {
    let providers = list(&export.settings["components"]["org.keycloak.userprofile.UserProfileProvider"]);
    let profile = providers.first()?["config"]["kc.user.profile.config"][0].as_str()?;
    let Ok(profile) = serde_json::from_str::<Value>(profile) else {
        return Some("review the permissions of the user profile, which cannot be read".to_owned());
    };

    let is_protected = |attribute: &&Value| !list(&attribute["permissions"]["edit"]).iter().any(|who| who == "user");
    let protected = list(&profile["attributes"]).iter().filter(is_protected);
    // Users cannot change their names here.
    let names = Vec::from_iter(protected.map(|attribute| text(&attribute["name"])).filter(|name| *name != "username"));
    (!names.is_empty()).then(|| {
        format!("review which attributes users may edit: in Keycloak, they could not edit {}", names.join(", "))
    })
}

/// Returns the names in a list of objects.
fn names(objects: &Value, member: &str) -> String {
    list(objects).iter().map(|object| text(&object[member])).collect::<Vec<_>>().join(", ")
}

fn task(name: &str, value: &Value) -> Option<String> {
    let directories = &value["org.keycloak.storage.UserStorageProvider"];
    Some(match name {
        "otpPolicyLookAheadWindow" if value == 0 => {
            "review the one-time passwords: those of the previous and the next period are accepted here".to_owned()
        }
        _ if is_blank(value) => return None,
        "identityProviders" => {
            let enabled = Value::from_iter(list(value).iter().filter(|it| it["enabled"] != false).cloned());
            format!("set up the identity providers {}", names(Some(&enabled).filter(|it| !is_blank(it))?, "alias"))
        }
        "components" if !is_blank(directories) => format!("connect the directories {}", names(directories, "name")),
        "clientPolicies" if !is_blank(&value["policies"]) => "apply the client policies to each client".to_owned(),
        "smtpServer" => "configure the mail server, and review the lifetimes of its links".to_owned(),
        "passwordPolicy" => format!("review the password rules, which are not enforced here: {}", text(value)),
        "bruteForceProtected" => "review the account lockout: after each one, the failures are counted from zero, and \
                                  quick attempts do not lock an account"
            .to_owned(),
        "verifyEmail" => "verify the email addresses of new users: a login here does not require that".to_owned(),
        "registrationAllowed" => {
            "turn on registration; the path `registrations` does not exist, so let applications send \
             `service=Registration` to `auth`"
                .to_owned()
        }
        "resetPasswordAllowed" => "turn on the password reset".to_owned(),
        _ => return None,
    })
}

/// Whether Keycloak would have rejected a request to this URL. By default, it accepts HTTP from private addresses.
fn lacks_required_tls(ssl_required: &str, server_url: &str) -> bool {
    let Some(url) = Url::parse(server_url).ok().filter(|url| url.scheme() == "http") else { return false };
    let is_private = match url.host() {
        Some(Host::Ipv4(address)) => address.is_loopback() || address.is_private(),
        Some(Host::Ipv6(address)) => address.is_loopback() || address.is_unique_local(),
        host => host == Some(Host::Domain("localhost")),
    };

    match ssl_required.to_lowercase().as_str() {
        "none" => false,
        "" | "external" => !is_private,
        _ => true,
    }
}

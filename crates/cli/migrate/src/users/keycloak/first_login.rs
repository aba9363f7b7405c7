//! Keycloak's flow for the first login through an identity provider. Here, that login always creates an account.

use crate::users::json::{list, text};
use serde_json::Value;
use std::collections::BTreeSet;

const DEFAULT_FLOW: &str = "first broker login";

const CREATE_USER: &str = "idp-create-user-if-unique";

/// The other steps of the flow that Keycloak ships. They review the profile, or link an existing account.
const DEFAULT_STEPS: [&str; 10] = [
    "auth-otp-form",
    "auth-recovery-authn-code-form",
    "conditional-credential",
    "conditional-user-configured",
    "idp-add-organization-member",
    "idp-confirm-link",
    "idp-email-verification",
    "idp-review-profile",
    "idp-username-password-form",
    "webauthn-authenticator",
];

/// Whether the flow with this alias gives an account to each user of the provider. An empty alias means the realm's flow.
pub(super) fn admits_everyone(realm: &Value, alias: &str) -> bool {
    let alias = [alias, text(&realm["firstBrokerLoginFlow"])].into_iter().find(|alias| !alias.is_empty());
    let alias = alias.unwrap_or(DEFAULT_FLOW);

    // An export without its flows is imported by Keycloak with the default ones.
    let Some(steps) = enabled_steps(realm, alias) else { return alias == DEFAULT_FLOW && flow(realm, alias).is_none() };

    steps.contains(CREATE_USER) && steps.iter().all(|step| *step == CREATE_USER || DEFAULT_STEPS.contains(step))
}

fn flow<'r>(realm: &'r Value, alias: &str) -> Option<&'r Value> {
    list(&realm["authenticationFlows"]).iter().find(|flow| flow["alias"] == alias)
}

/// Returns the authenticators of a flow and of its subflows; `None` if the export lacks one of these flows.
fn enabled_steps<'r>(realm: &'r Value, alias: &'r str) -> Option<BTreeSet<&'r str>> {
    let mut steps = BTreeSet::new();
    let mut seen = BTreeSet::from([alias]);
    let mut waiting = vec![alias];

    while let Some(alias) = waiting.pop() {
        let executions = list(&flow(realm, alias)?["authenticationExecutions"]);

        // Keycloak ignores alternatives beside a required step.
        let has_required = executions.iter().any(|execution| execution["requirement"] == "REQUIRED");
        let is_run = |execution: &&Value| match text(&execution["requirement"]) {
            "DISABLED" => false,
            "ALTERNATIVE" => !has_required,
            _ => true,
        };

        for execution in executions.iter().filter(is_run) {
            match execution["flowAlias"].as_str() {
                Some(subflow) => waiting.extend(seen.insert(subflow).then_some(subflow)),
                None => steps.extend([text(&execution["authenticator"])]),
            }
        }
    }
    Some(steps)
}

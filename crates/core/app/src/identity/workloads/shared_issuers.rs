//! Issuers that sign tokens for all customers of a platform. Anyone can get such a token, and chooses its audience,
//! branch and environment. Only a few claims tell one customer from another.

use serde_json::Value;
use url::Url;

/// A platform with one issuer for all its customers.
pub(super) struct SharedIssuer {
    /// Host of the issuer. A longer path after it belongs to one customer.
    host: &'static str,
    /// Claims, separated by spaces, that name a customer or something that a customer owns. The first is recommended.
    tenant_claims: &'static str,
    /// Whether each customer chooses the claims of which `sub` consists, as `NAME:VALUE:NAME:VALUE`.
    has_subject_templates: bool,
}

const fn shared(host: &'static str, tenant_claims: &'static str) -> SharedIssuer {
    SharedIssuer { host, tenant_claims, has_subject_templates: false }
}

/// The claims that name a reusable workflow or an actor are not listed: other customers can call a public workflow, and
/// a user can be made the actor of a run in a stranger's repository.
const SHARED: [SharedIssuer; 10] = [
    SharedIssuer {
        host: "token.actions.githubusercontent.com",
        tenant_claims: "repository_id repository repository_owner_id repository_owner enterprise_id enterprise workflow_ref sub",
        has_subject_templates: true,
    },
    shared(
        "gitlab.com",
        "project_id project_path namespace_id namespace_path job_project_id job_project_path job_namespace_id \
         job_namespace_path sub",
    ),
    shared(
        "accounts.google.com",
        "sub email hd azp /google/compute_engine/project_id /google/compute_engine/project_number",
    ),
    shared("agent.buildkite.com", "organization_id organization_slug pipeline_id sub"),
    shared(
        "app.terraform.io",
        "terraform_organization_id terraform_organization_name terraform_project_id terraform_workspace_id \
         terraform_full_workspace sub",
    ),
    shared("oidc.vercel.com", "owner_id owner project_id sub"),
    shared("oidc.codefresh.io", "account_id account_name pipeline_id sub"),
    shared("scalr.io", "scalr_account_id scalr_account_name scalr_environment_id scalr_workspace_id sub"),
    // `aud` is the identity pool here, but a binding cannot choose it.
    shared("cognito-identity.amazonaws.com", "sub"),
    shared("issuer.enforce.dev", "sub"),
];

impl SharedIssuer {
    /// Returns the platform of an issuer, if it is known to be shared.
    pub fn find(issuer: &str) -> Option<&'static Self> {
        // Google also writes its issuer without a scheme.
        let url =
            Url::parse(issuer).ok().filter(Url::has_host).or_else(|| Url::parse(&format!("https://{issuer}")).ok())?;
        let host = url.host_str().filter(|_| url.path() == "/")?.trim_end_matches('.');
        SHARED.iter().find(|shared| shared.host == host)
    }

    /// Whether a claim names a customer. `below` is the JSON pointer into the claim `name` at which `value` is.
    pub fn names_tenant(&self, name: &str, below: &str, value: &Value) -> bool {
        let is_listed = |name: &str| self.tenant_claims.split(' ').any(|claim| claim == name);
        match value.as_str() {
            Some("") => false,
            Some(subject) if name == "sub" && self.has_subject_templates => {
                subject.split(':').step_by(2).any(|part| part == "repo" || is_listed(part))
            }
            _ if below.is_empty() => is_listed(name),
            _ => is_listed(&format!("/{name}{below}")),
        }
    }

    /// Whether the platform sends ids and flags as strings.
    pub fn has_text_claims(&self) -> bool {
        ["token.actions.githubusercontent.com", "gitlab.com"].contains(&self.host)
    }

    /// Returns what is wrong with a binding that names no customer.
    pub fn problem(&self) -> String {
        let claims = self.tenant_claims.replace(' ', ", ");
        format!("would match workloads of every customer of {}; add one of the claims {claims}", self.host)
    }
}

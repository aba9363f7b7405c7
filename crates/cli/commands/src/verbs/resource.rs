//! The kinds of objects as the command line names and shows them. Their paths are in [`crate::transfer::KINDS`].

use crate::transfer::Kind;

/// A kind of object on the command line.
#[derive(Debug)]
pub(super) struct Resource {
    pub singular: &'static str,
    pub plural: &'static str,
    /// [`Kind::member`]
    pub member: &'static str,
    /// Field that `--secret-file` sets.
    pub secret: Option<&'static str>,
    /// Whether the server generates the id, so that people know an object by its field `name`.
    pub has_generated_id: bool,
    /// Columns after the name.
    pub columns: &'static [Column],
}

/// A column of a table: its title, and a JSON pointer.
#[derive(Debug)]
pub(super) enum Column {
    /// The value itself.
    Value(&'static str, &'static str),
    /// The number of its entries.
    Count(&'static str, &'static str),
    /// The kind and the date of each credential.
    Credentials(&'static str, &'static str),
}

use Column::{Count, Value};

const TYPE: Column = Value("TYPE", "/_type/_id");
const DESCRIPTION: Column = Value("DESCRIPTION", "/description");

pub(super) const RESOURCES: &[Resource] = &[
    Resource::new("api", "apis", "apis").showing(&[
        Count("SCOPES", "/scopes"),
        Count("RULES", "/access"),
        Count("ROUTES", "/routes"),
        Value("HOSTS", "/hosts"),
        Value("OWNERS", "/owners"),
    ]),
    Resource::new("client", "clients", "application").with_secret("secret").showing(&[
        Value("PUBLIC", "/public"),
        Value("GRANT TYPES", "/grantTypes"),
        Count("WORKLOADS", "/workloads"),
        Value("OWNERS", "/owners"),
        Value("TYPE", "/type"),
        Value("STATUS", "/status"),
        Column::Credentials("CREDENTIALS", "/credentials"),
    ]),
    Resource::new("user", "users", "user").with_secret("userPassword").showing(&[
        Value("FULL NAME", "/cn"),
        Value("MAIL", "/mail"),
        Value("STATUS", "/inetUserStatus"),
    ]),
    Resource::new("group", "groups", "userGroup")
        .showing(&[Count("MEMBERS", "/members/uniqueMember"), Value("SUBGROUPS", "/subgroups")]),
    Resource::new("team", "teams", "teams").showing(&[
        Value("PREFIX", "/prefix"),
        Value("MEMBERS", "/members"),
        Value("HOSTS", "/hosts"),
    ]),
    Resource::new("workload-issuer", "workload-issuers", "workloadIssuers")
        .with_secret("bearerToken")
        .showing(&[Value("ISSUER", "/issuer"), Count("BINDINGS", "/clients")]),
    Resource::new("restriction", "restrictions", "restrictions").showing(&[
        Value("CLIENTS", "/clients"),
        Value("APIS", "/apis"),
        Count("ROUTES", "/routes"),
        Value("EXPIRES", "/expires"),
        Value("AUTHOR", "/author"),
        Value("REASON", "/reason"),
    ]),
    Resource::new("realm", "realms", "realm").showing(&[Value("ACTIVE", "/active"), Value("ALIASES", "/aliases")]),
    Resource::new("policy", "policies", "policy").showing(&[
        Value("SET", "/applicationName"),
        Value("ACTIVE", "/active"),
        Value("RESOURCES", "/resources"),
    ]),
    Resource::new("policy-set", "policy-sets", "policyset").showing(&[DESCRIPTION]),
    Resource::new("resource-type", "resource-types", "resourcetype")
        .with_generated_id()
        .showing(&[Value("ID", "/uuid"), Value("PATTERNS", "/patterns")]),
    Resource::new("script", "scripts", "script")
        .with_generated_id()
        .showing(&[Value("ID", "/_id"), Value("CONTEXT", "/context")]),
    Resource::new("variable", "variables", "variable").showing(&[Value("TYPE", "/expressionType"), DESCRIPTION]),
    Resource::new("secret", "secrets", "secret")
        .with_secret("valueBase64")
        .showing(&[Value("VERSION", "/activeVersion"), DESCRIPTION]),
    Resource::new("journey", "journeys", "trees").showing(&[Value("ENABLED", "/enabled"), Count("NODES", "/nodes")]),
    Resource::new("node", "nodes", "nodes").showing(&[TYPE]),
    Resource::new("node-type", "node-types", "nodeTypes").showing(&[DESCRIPTION]),
    Resource::new("chain", "chains", "authenticationChains").showing(&[Count("MODULES", "/authChainConfiguration")]),
    Resource::new("module", "modules", "authenticationModules").showing(&[TYPE]),
    Resource::new("authentication", "authentication", "authentication"),
    Resource::new("identity-provider", "identity-providers", "idp")
        .with_secret("clientSecret")
        .showing(&[TYPE, Value("ENABLED", "/enabled")]),
    Resource::new("service", "services", "service"),
    Resource::new("email-template", "email-templates", "emailTemplate").showing(&[Value("ENABLED", "/enabled")]),
    Resource::new("agent", "agents", "agent").with_secret("userpassword").showing(&[TYPE]),
    Resource::new("agent-group", "agent-groups", "agentGroup").showing(&[TYPE]),
    Resource::new("trusted-jwt-issuer", "trusted-jwt-issuers", "trustedJwtIssuer")
        .showing(&[Value("ISSUER", "/issuer")]),
    Resource::new("scripted-jwt-issuer", "scripted-jwt-issuers", "scriptedJwtIssuers"),
];

impl Resource {
    const fn new(singular: &'static str, plural: &'static str, member: &'static str) -> Self {
        Self { singular, plural, member, secret: None, has_generated_id: false, columns: &[] }
    }

    const fn with_secret(self, field: &'static str) -> Self {
        Self { secret: Some(field), ..self }
    }

    const fn with_generated_id(self) -> Self {
        Self { has_generated_id: true, ..self }
    }

    const fn showing(self, columns: &'static [Column]) -> Self {
        Self { columns, ..self }
    }

    /// Parses a singular or a plural. Letter case and hyphens are ignored, so the keys of API files work too.
    pub fn named(name: &str) -> Result<&'static Self, String> {
        let is_meant = |own: &str| own.replace('-', "").eq_ignore_ascii_case(&name.replace(['-', '_'], ""));
        let found = RESOURCES.iter().find(|resource| is_meant(resource.singular) || is_meant(resource.plural));

        found.ok_or_else(|| {
            let names: Vec<&str> = RESOURCES.iter().map(|resource| resource.singular).collect();
            format!("use one of {}", names.join(", "))
        })
    }

    /// Returns its top-level key in API files, if they can declare it.
    pub fn section_key(&self) -> Option<&'static str> {
        Some(Kind::of_member(self.member)?.section()?.outline().key)
    }

    pub fn kind(&self) -> Result<&'static Kind, String> {
        Kind::of_member(self.member).ok_or_else(|| format!("this release has no {}", self.plural))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::transfer::KINDS;
    use std::collections::BTreeSet;

    #[test]
    fn every_kind_has_a_name() {
        let named: BTreeSet<&str> = RESOURCES.iter().map(|resource| resource.member).collect();

        assert_eq!(named, KINDS.iter().map(|kind| kind.member).collect());
    }
}

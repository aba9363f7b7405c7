//! Authorization as in an installation that was migrated from AM: `billing` has a policy set, but is not a declared API.
//! First the `POLICY` plugin evaluates that set, then two scripts that sign in and request a decision.

use super::{CLIENTS, COOKIE, Kind, OTHER_SERVICE, POLICIES, Story};
use crate::server::cli::demo::{Broken, nodes::random, talk::millis};
use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::json;
use std::time::{Duration, Instant};

/// The calling service.
const CLIENT: &str = "reports";
const SCOPE: &str = "api://billing/read";
/// Agent as which the scripts sign in.
const AGENT: &str = "policy-gateway";
/// Name, context and source of each script.
const SOURCES: [(&str, &str, &str); 2] = [
    ("Accept all scopes", "OAUTH2_VALIDATE_SCOPE", include_str!("../scripts/scope.js")),
    ("Ask the policies", "OAUTH2_ACCESS_TOKEN_MODIFICATION", include_str!("../scripts/policy.js")),
];

const RESOURCE_TYPES: Kind =
    Kind { what: "resource type", collection: "resourcetypes", version: "protocol=1.0,resource=1.0" };
const POLICY_SETS: Kind = Kind { what: "policy set", collection: "applications", version: "protocol=1.0,resource=2.1" };
const SCRIPTS: Kind = Kind { what: "script", collection: "scripts", version: "protocol=2.0,resource=1.0" };
const SECRETS: Kind =
    Kind { what: "secret", collection: "realm-config/environment/secrets", version: "protocol=2.0,resource=1.0" };
const AGENTS: Kind = Kind {
    what: "agent",
    collection: "realm-config/agents/IdentityGatewayAgent",
    version: "protocol=2.1,resource=1.0",
};

impl Story<'_> {
    pub(super) async fn by_scripts(&mut self) -> Result<(), Broken> {
        self.talk.heading("A policy set as in AM, evaluated by the POLICY plugin");
        self.talk.hide("REPORTS_SECRET", random()?.expose());
        self.create_policy_set().await?;
        let native = self.decide_with("POLICY", Default::default(), "POLICY_TOKEN").await?;

        self.talk.heading("The same, decided by two scripts that sign in and request a policy decision");
        let scripts = self.create_scripts().await?;
        let scripted = self.decide_with("SCRIPTED", scripts, "SCRIPTED_TOKEN").await?;
        let [native, scripted] = [native, scripted].map(millis);
        self.talk.step(&format!("AM's scripts decide too: {scripted} per token, against {native} without them"));
        Ok(())
    }

    async fn create_policy_set(&mut self) -> Result<(), Broken> {
        let kind = json!({
            "name": OTHER_SERVICE, "patterns": [format!("api://{OTHER_SERVICE}/*")], "actions": {"GRANT": true},
        });
        let kind = self.create(2, &RESOURCE_TYPES, kind).await?.member("uuid");
        let set = json!({
            "name": OTHER_SERVICE, "applicationType": "iPlanetAMWebAgentService", "resourceTypeUuids": [&kind],
        });
        self.create(3, &POLICY_SETS, set).await?;
        let policy = json!({
            "name": "read", "active": true, "applicationName": OTHER_SERVICE, "resourceTypeUuid": kind,
            "resources": [SCOPE], "actionValues": {"GRANT": true},
            "subject": {"type": "JwtClaim", "claimName": "subject", "claimValue": CLIENT},
        });
        self.create(1, &POLICIES, policy).await.map(drop)
    }

    /// Creates the scripts, their agent and their variables. Returns the ids of the scripts.
    async fn create_scripts(&mut self) -> Result<[String; 2], Broken> {
        let url = format!("http://{}/am", self.nodes.node(1)?.http);
        self.talk.hide("GATEWAY_SECRET", random()?.expose());
        let secret = self.talk.kept("GATEWAY_SECRET")?;
        for (name, value) in [
            ("esv-demo-url", url.as_str()),
            ("esv-demo-cookie", COOKIE),
            ("esv-demo-gateway", AGENT),
            ("esv-demo-gateway-password", &secret),
        ] {
            self.put(2, &SECRETS, name, json!({"valueBase64": STANDARD.encode(value)})).await?;
        }
        self.put(3, &AGENTS, AGENT, json!({"userpassword": secret})).await?;

        let mut ids = [String::new(), String::new()];
        for (id, (name, context, source)) in ids.iter_mut().zip(SOURCES) {
            let script = json!({"name": name, "language": "JAVASCRIPT", "context": context,
                "script": STANDARD.encode(source)});
            let response = self.create(1, &SCRIPTS, script).await?;
            *id = response.text("_id").unwrap_or_default().to_owned();
        }
        Ok(ids)
    }

    /// Lets `plugin` decide on the client's tokens, and checks one of them. Returns the median time of a token request.
    async fn decide_with(
        &mut self,
        plugin: &str,
        [scope_script, token_script]: [String; 2],
        token: &'static str,
    ) -> Result<Duration, Broken> {
        let mut client = self.service(CLIENT)?;
        client["overrideOAuth2ClientConfig"] = json!({
            "providerOverridesEnabled": true,
            "validateScopePluginType": plugin,
            "validateScopeScript": scope_script,
            "accessTokenModificationPluginType": plugin,
            "accessTokenModificationScript": token_script,
        });
        self.put(2, &CLIENTS, CLIENT, client).await?;

        self.get_token(self.token_request(1, CLIENT, SCOPE)?, token).await?;
        let response = self.introspect(2, token, OTHER_SERVICE).await?;
        self.holds(&response, "active", json!(true));
        self.holds(&response, "scope", json!("read"));
        self.holds(&response, "aud", json!(OTHER_SERVICE));
        self.holds(&response, "policyResult", json!(true));

        let mut times = Vec::new();
        for node in [1, 2, 3].into_iter().cycle().take(15) {
            let began = Instant::now();
            let response = self.talk.quietly(self.token_request(node, CLIENT, SCOPE)?).await?;
            times.push(began.elapsed());
            if response.status != 200 {
                return Err(Broken::Step(format!("node {node} issued no token: {}", response.body)));
            }
        }
        times.sort();
        Ok(times.get(times.len() / 2).copied().unwrap_or_default())
    }
}

//! Alice lets Bob act for her: a policy says so, and a service exchanges their tokens (RFC 8693).

use super::{Application, POLICIES, REDIRECT_URI, Story, USERS, in_realm, set};
use crate::server::cli::demo::{
    Broken,
    nodes::random,
    talk::{Call, DemoResponse, Kept},
};
use hyper::Method;
use quorate_oauth2::settings::grant_type::GrantType;
use serde_json::{Value, json};

/// Application to which people sign in.
const PORTAL: Application = Application { client: "portal", secret: "PORTAL_SECRET", scope: "invoices" };
/// Service that works for them.
const SERVICE: &str = "accounting";

/// Resource type of scopes, which every realm has.
const SCOPES: &str = "d60b7a71-1dc6-44a5-8e48-e4b9d92dee8b";
/// Grant type of an exchange.
const EXCHANGE: &str = GrantType::TokenExchange.name();
/// Kind of the exchanged tokens.
const ACCESS_TOKEN: &str = "urn:ietf:params:oauth:token-type:access_token";

impl Story<'_> {
    /// Bob acts for Alice as long as a policy lets him, and as long as her own token is valid.
    pub(super) async fn delegation(&mut self) -> Result<(), Broken> {
        self.talk.heading("Bob acts for Alice: a service exchanges her token, and a policy says who may act");
        for name in ["PORTAL_SECRET", "SERVICE_SECRET", "ALICE_PASSWORD", "BOB_PASSWORD"] {
            self.talk.hide(name, random()?.expose());
        }
        let portal = json!({
            "coreOAuth2ClientConfig": {"userpassword": self.talk.kept("PORTAL_SECRET")?,
                "redirectionUris": set(json!([REDIRECT_URI])), "scopes": set(json!([PORTAL.scope]))},
            "advancedOAuth2ClientConfig": {"tokenEndpointAuthMethod": set("client_secret_post"),
                "mayActClients": set(json!([SERVICE]))},
        });
        let service = json!({
            "coreOAuth2ClientConfig": {"userpassword": self.talk.kept("SERVICE_SECRET")?,
                "scopes": set(json!([PORTAL.scope]))},
            "advancedOAuth2ClientConfig": {"tokenEndpointAuthMethod": set("client_secret_post"),
                "grantTypes": set(json!([EXCHANGE]))},
            "overrideOAuth2ClientConfig": {"providerOverridesEnabled": true, "usePolicyEngineForScope": true},
        });
        for (node, id, client) in [(1, PORTAL.client, portal), (2, SERVICE, service)] {
            let path = in_realm(&format!("realm-config/agents/OAuth2Client/{id}"));
            let put = self.admin(Method::PUT, node, &path, "protocol=2.1,resource=1.0")?.json(client).brief();
            let answer = self.talk.send(put).await?;
            self.talk.must(&format!("node {node} knows client {id}"), matches!(answer.status, 200 | 201))?;
        }
        for (name, password) in [("alice", "ALICE_PASSWORD"), ("bob", "BOB_PASSWORD")] {
            let user = json!({"username": name, "userpassword": self.talk.kept(password)?,
                "mail": format!("{name}@example.com")});
            self.create(3, &USERS, user).await?;
        }
        self.create(1, &POLICIES, acting_for_alice("bob")).await?;

        self.sign_in(&PORTAL, "alice", ["ALICE_PASSWORD", "ALICE_SSO", "ALICE_CODE", "ALICE_TOKEN"]).await?;
        self.sign_in(&PORTAL, "bob", ["BOB_PASSWORD", "BOB_SSO", "BOB_CODE", "BOB_TOKEN"]).await?;

        let answer = self.exchange(2).await?;
        self.talk.must("the service got a token", answer.status == 200 && self.talk.kept("ACTING_TOKEN").is_ok())?;
        let answer = self.acting(3).await?;
        self.holds(&answer, "sub", json!("alice"));
        self.holds(&answer, "act", json!({"sub": "bob"}));
        self.holds(&answer, "client_id", json!(SERVICE));
        self.holds(&answer, "scope", json!(PORTAL.scope));

        self.talk.note("the policy now names somebody else: no node lets Bob act any more");
        let path = in_realm("policies/for-alice");
        let put =
            self.admin(Method::PUT, 3, &path, "protocol=1.0,resource=2.1")?.json(acting_for_alice("carol")).brief();
        let answer = self.talk.send(put).await?;
        self.talk.must("the policy is changed", answer.status == 200)?;
        for node in [1, 2, 3] {
            let answer = self.exchange(node).await?;
            self.talk.check(&format!("node {node} refuses"), answer.status == 400);
        }

        self.talk.note("Alice's token is revoked, and with it what came of it");
        let revoke = Call::new(Method::POST, self.oauth2(1, "token/revoke")?).form([
            ("token", &self.talk.kept("ALICE_TOKEN")?),
            ("client_id", PORTAL.client),
            ("client_secret", &self.talk.kept(PORTAL.secret)?),
        ]);
        let answer = self.talk.send(revoke).await?;
        self.talk.must("node 1 revoked Alice's token", answer.status == 200)?;
        for node in [1, 2, 3] {
            let answer = self.acting(node).await?;
            self.active_on(node, &answer, "the token with which Bob acted", false);
        }
        self.talk.step("By token exchange, bob acts for alice until her token is revoked");
        Ok(())
    }

    async fn exchange(&mut self, node: u64) -> Result<DemoResponse, Broken> {
        let exchange = Call::new(Method::POST, self.oauth2(node, "access_token")?).form([
            ("grant_type", EXCHANGE),
            ("subject_token", &self.talk.kept("ALICE_TOKEN")?),
            ("subject_token_type", ACCESS_TOKEN),
            ("actor_token", &self.talk.kept("BOB_TOKEN")?),
            ("actor_token_type", ACCESS_TOKEN),
            ("client_id", SERVICE),
            ("client_secret", &self.talk.kept("SERVICE_SECRET")?),
        ]);
        self.talk.send(exchange.keep(Kept::Member("access_token"), "ACTING_TOKEN")).await
    }

    /// Looks at the token with which the service acts.
    async fn acting(&mut self, node: u64) -> Result<DemoResponse, Broken> {
        let introspect = Call::new(Method::POST, self.oauth2(node, "introspect")?).form([
            ("token", &self.talk.kept("ACTING_TOKEN")?),
            ("client_id", SERVICE),
            ("client_secret", &self.talk.kept("SERVICE_SECRET")?),
        ]);
        self.talk.send(introspect).await
    }
}

/// Returns the policy that lets `actor` act for Alice.
fn acting_for_alice(actor: &str) -> Value {
    json!({
        "name": "for-alice", "active": true, "applicationName": "oauth2Scopes", "resourceTypeUuid": SCOPES,
        "resources": [PORTAL.scope], "actionValues": {"GRANT": true},
        "subject": {"type": "JwtClaim", "claimName": "sub", "claimValue": "alice"},
        "resourceAttributes": [{"type": "Static", "propertyName": "allowedActors", "propertyValues": [actor]}],
    })
}

//! The main path: the API `stock` is declared, `orders` gets a token for it, and a gateway checks that token on any node,
//! also after the leader has failed. Removing the access rule, or revoking the token, ends the access on all nodes.

use super::{API, CALLER, Kind, NEW_LEADER_WITHIN, OTHER_SERVICE, READ, Story};
use crate::server::cli::demo::{
    Broken, READY_WITHIN,
    talk::{Call, millis},
};
use hyper::Method;
use serde_json::{Value, json};
use std::time::Instant;

const APIS: Kind = Kind { what: "API", collection: "apis", version: "protocol=2.1,resource=1.0" };
/// The scope that the caller does not have.
const WRITE: &str = "api://stock/write";

/// Returns the access rule that lets the caller read for itself.
pub(super) fn caller_reads() -> Value {
    json!({"client": CALLER, "scopes": ["read"]})
}

impl Story<'_> {
    pub(super) async fn main_path(&mut self) -> Result<(), Broken> {
        self.talk.heading("Declaring the API: scopes, access rules, and routes for gateways");
        self.declare(1, &[caller_reads()]).await?;
        self.talk.step("The API stock is declared: orders may read, but not write");

        self.request_tokens().await?;
        self.check_token().await?;
        let (killed, survivors) = self.kill_leader().await?;
        self.remove_rule(killed, survivors).await?;
        self.revoke_token().await
    }

    /// Creates or replaces the API.
    pub(super) async fn declare(&mut self, node: u64, access: &[Value]) -> Result<(), Broken> {
        let api = json!({
            "scopes": {"read": "Read stock levels", "write": "Change stock levels"},
            "access": access,
            "routes": [
                {"methods": ["GET"], "path": "/items/*", "scopes": ["read"]},
                {"methods": ["PUT", "DELETE"], "path": "/items/*", "scopes": ["write"]},
            ],
        });
        self.put(node, &APIS, API, api).await
    }

    async fn request_tokens(&mut self) -> Result<(), Broken> {
        self.talk.heading("Client credentials: the access rules decide on the scope");
        let response = self.get_token(self.token_request(1, CALLER, READ)?, "TOKEN").await?;
        self.holds(&response, "scope", json!("read"));
        self.talk.step("orders gets a token from node 1, with the audience stock and the scope read");

        let response = self.talk.send(self.token_request(1, CALLER, WRITE)?).await?;
        let is_denied = response.status == 400 && response.text("error") == Some("invalid_scope");
        self.talk.check("the request fails with invalid_scope", is_denied);
        self.talk.step("orders requests the scope write, and gets 400 invalid_scope");
        Ok(())
    }

    async fn check_token(&mut self) -> Result<(), Broken> {
        self.talk.heading("Enforcement on other nodes: by a gateway, or by the API itself");
        let response = self.gateway_check(2, "GET", "TOKEN").await?;
        let is_accepted = response.status == 200 && response.header("x-auth-client") == Some(CALLER);
        self.talk.check("GET is accepted, and the caller is named", is_accepted);
        let response = self.gateway_check(2, "DELETE", "TOKEN").await?;
        self.talk.check("DELETE gets 403, because it requires the scope write", response.status == 403);
        self.talk.step("The gateway endpoint on node 2 accepts the token for GET, but not for DELETE");

        let response = self.introspect(3, "TOKEN", API).await?;
        self.holds(&response, "active", json!(true));
        self.holds(&response, "scope", json!("read"));
        self.holds(&response, "client_id", json!(CALLER));
        self.holds(&response, "aud", json!(API));
        let response = self.introspect(3, "TOKEN", OTHER_SERVICE).await?;
        self.holds(&response, "active", json!(false));
        self.talk.step("stock introspects the token on node 3; for billing, it is inactive");
        Ok(())
    }

    /// Kills the leader with SIGKILL. Returns its id, and those of the other nodes.
    async fn kill_leader(&mut self) -> Result<(u64, [u64; 2]), Broken> {
        self.talk.heading("The leader fails");
        let ready = self.talk.send(Call::new(Method::GET, self.url(1, "json/health/ready")?)).await?;
        let leader = ready.member("leader").as_u64();
        let leader = leader.ok_or_else(|| Broken::Step("node 1 reports no leader".into()))?;
        let pid = self.nodes.kill(leader)?;
        let killed_at = Instant::now();
        self.talk.note(&format!("kill -9 {pid}   # node {leader}, the leader"));

        let survivors = <[u64; 2]>::try_from(self.nodes.alive());
        let [first, second] = survivors.map_err(|_| Broken::Step("two nodes should be left".into()))?;
        self.get_token(self.token_request(first, CALLER, READ)?.patient(NEW_LEADER_WITHIN), "NEXT_TOKEN").await?;
        let pause = millis(killed_at.elapsed());
        self.talk.step(&format!("The leader, node {leader}, is killed; node {first} issues a token {pause} later"));

        self.expect_status(&[first, second], "TOKEN", 200).await?;
        self.talk.step(&format!("Nodes {first} and {second} still accept the first token"));
        Ok((leader, [first, second]))
    }

    /// Removes the access rule while a node is down, and starts that node again.
    async fn remove_rule(&mut self, killed: u64, [first, second]: [u64; 2]) -> Result<(), Broken> {
        self.talk.heading("Withdrawal: removing the rule also ends the access of existing tokens");
        self.declare(first, &[]).await?;
        self.expect_status(&[second, first], "TOKEN", 401).await?;
        self.talk.step(&format!("The rule is removed; nodes {first} and {second} reject the token at once"));

        self.nodes.start(killed)?;
        let took = self.nodes.ready(self.talk, killed, READY_WITHIN).await?;
        self.talk.check(&format!("node {killed} is ready again after {}", millis(took)), true);
        self.expect_status(&[killed], "TOKEN", 401).await?;
        self.talk.step(&format!("Node {killed} restarts, catches up, and rejects the token too"));
        Ok(())
    }

    async fn revoke_token(&mut self) -> Result<(), Broken> {
        self.talk.heading("Revocation: unlike a withdrawal, it is final and affects one token");
        self.declare(2, &[caller_reads()]).await?;
        self.expect_status(&[1, 2, 3], "TOKEN", 200).await?;
        self.talk.step("The rule is restored; all nodes accept the token again");

        self.revoke(3, "TOKEN", CALLER).await?;
        self.expect_status(&[1, 2, 3], "TOKEN", 401).await?;
        self.expect_status(&[1, 2, 3], "NEXT_TOKEN", 200).await?;
        self.talk.step("orders revokes the token; all nodes reject it, and accept its other token");
        Ok(())
    }

    /// Checks the status with which the gateway endpoint of each node responds to a GET request with `token`.
    async fn expect_status(&mut self, nodes: &[u64], token: &str, expected: u16) -> Result<(), Broken> {
        for &node in nodes {
            let status = self.gateway_check(node, "GET", token).await?.status;
            self.talk.check(&format!("node {node} responds to ${token} with {expected}"), status == expected);
        }
        Ok(())
    }
}

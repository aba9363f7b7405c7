//! Three nodes with services: each has a client, and an API that ten others may call.

use std::net::SocketAddr;
use std::path::Path;

use anyhow::Result;
use serde_json::json;

use crate::http::{Conn, request};
use crate::quorate::{Cluster, ISSUE, NODES, OAuthClient, Tls, token};
use crate::settings::Settings;

/// Access rules of each API.
pub const RULES: usize = 10;

/// A client and an API that it may call.
#[derive(Clone)]
pub struct Rule {
    pub api: usize,
    pub client: OAuthClient,
}

impl Rule {
    pub fn token_request(&self, host: SocketAddr) -> Vec<u8> {
        self.client.post(host, "access_token", &format!("{ISSUE}&scope=api://api{}/read", self.api))
    }

    /// Returns a gateway's check of a request that matches the API's last route.
    pub fn check(&self, host: SocketAddr, token: &str) -> Vec<u8> {
        let headers = [
            &format!("Authorization: Bearer {token}"),
            "X-Forwarded-Method: GET",
            "X-Forwarded-Proto: https",
            "X-Forwarded-Host: api.example.com",
            "X-Forwarded-Uri: /items/7?fields=count",
        ];
        request("GET", &format!("/am/oauth2/apis/api{}/forward-auth", self.api), host, &headers, "")
    }
}

pub struct Mesh {
    pub cluster: Cluster,
    pub rules: Vec<Rule>,
}

impl Mesh {
    /// Starts the nodes and registers the clients. The APIs have yet to be [declared](Self::declare).
    pub async fn start(binary: &Path, settings: &Settings, tls: Tls) -> Result<Self> {
        Self::start_with(binary, settings, NODES, &[], tls).await
    }

    /// As [`start`](Self::start), so many nodes, with these variables in their environment.
    pub async fn start_with(
        binary: &Path,
        settings: &Settings,
        nodes: usize,
        variables: &[(&'static str, String)],
        tls: Tls,
    ) -> Result<Self> {
        let (cluster, count) =
            (Cluster::start_secured(binary, &settings.work, nodes, variables, tls).await?, settings.services);
        for n in 0..count {
            cluster.register(&format!("service{n}")).await?;
        }
        let rule =
            |n| Rule { api: n % count, client: OAuthClient::new(&format!("service{}", (n + n / count + 1) % count)) };
        Ok(Self { cluster, rules: (0..count * RULES).map(rule).collect() })
    }

    /// Creates or replaces an API whose rules grant `scopes`.
    pub async fn declare(&self, api: usize, format: &str, scopes: &[&str]) -> Result<()> {
        let rules = self.rules.iter().filter(|rule| rule.api == api);
        let body = json!({
            "scopes": {"read": "Read items", "write": "Change items"},
            "access": rules.map(|rule| json!({"client": rule.client.id, "scopes": scopes})).collect::<Vec<_>>(),
            "routes": [
                {"methods": ["GET"], "path": "/health", "scopes": ["read"]},
                {"methods": ["POST", "PUT", "DELETE"], "path": "/items/*", "scopes": ["write"]},
                {"methods": ["GET", "HEAD"], "path": "/items/*", "scopes": ["read"]},
            ],
            "tokenFormat": format,
        });
        self.cluster.send("PUT", &format!("apis/api{api}"), &body).await.map(drop)
    }

    /// Gets a token for each of `rules`.
    pub async fn tokens(&self, rules: &[Rule]) -> Result<Vec<String>> {
        let host = self.cluster.first()?;
        let (mut conn, mut tokens) = (Conn::new(host), Vec::new());
        for rule in rules {
            tokens.push(token(&conn.send(&rule.token_request(host)).await?, "access_token")?.to_owned());
        }
        Ok(tokens)
    }
}

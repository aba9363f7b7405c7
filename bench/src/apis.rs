//! What policies and scripts add to a token request, and one build compared with another.

use std::sync::Arc;

use anyhow::Result;
use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::json;

use crate::comparison::Comparison;
use crate::exchange::{Exchange, Exchanges};
use crate::mesh::Mesh;
use crate::quorate::{Cluster, ISSUE, OAuthClient, Tls};
use crate::report::Report;
use crate::settings::Settings;

const SCRIPT: &str =
    "accessToken.setField('team', 'sales'); accessToken.setField('client', accessToken.getClientId());";

struct Loads {
    plain: Arc<Exchanges>,
    decided: Arc<Exchanges>,
    introspections: Arc<Exchanges>,
    checks: Arc<Exchanges>,
}

/// Gives plain tokens and those of the APIs the same format.
async fn prepare(mesh: &Mesh, settings: &Settings, format: &str) -> Result<Loads> {
    let provider = json!({
        "coreOAuth2Config": {"statelessTokensEnabled": format == "jwt"},
        "advancedOAuth2Config": {"accessTokenProfile": "rfc9068"},
    });
    mesh.cluster.send("PUT", "realm-config/services/oauth-oidc", &provider).await?;
    for api in 0..settings.services {
        mesh.declare(api, format, &["read"]).await?;
    }
    let (host, tokens) = (mesh.cluster.first()?, mesh.tokens(&mesh.rules).await?);
    let load = |expected, request: &dyn Fn(&crate::mesh::Rule, &str) -> Vec<u8>| {
        let requests = mesh.rules.iter().zip(&tokens).map(|(rule, token)| Exchange::ok(request(rule, token), expected));
        Exchanges::repeating(&mesh.cluster.addresses(), requests)
    };
    Ok(Loads {
        plain: load(r#""scope":"api""#, &|rule, _| {
            rule.client.post(host, "access_token", &format!("{ISSUE}&scope=api"))
        }),
        decided: load(r#""scope":"read""#, &|rule, _| rule.token_request(host)),
        introspections: load(r#""active":true"#, &|rule, token| {
            rule.client.post(host, "introspect", &format!("token={token}"))
        }),
        checks: load("", &|rule, token| rule.check(host, token)),
    })
}

async fn scripted(cluster: &Cluster) -> Result<Arc<Exchanges>> {
    let script = json!({
        "name": "fields", "language": "JAVASCRIPT", "context": "OAUTH2_ACCESS_TOKEN_MODIFICATION",
        "script": STANDARD.encode(SCRIPT),
    });
    let overrides = json!({
        "providerOverridesEnabled": true,
        "statelessTokensEnabled": false,
        "accessTokenModificationPluginType": "SCRIPTED",
        "accessTokenModificationScript": cluster.send("POST", "scripts?_action=create", &script).await?.get("_id"),
    });
    let mut client = OAuthClient::settings(&json!(["client_credentials"]));
    client.as_object_mut().map(|client| client.insert("overrideOAuth2ClientConfig".into(), overrides));
    cluster.send("PUT", "realm-config/agents/OAuth2Client/scripted", &client).await?;
    let request = OAuthClient::new("scripted").post(cluster.first()?, "access_token", ISSUE);
    Ok(Exchanges::repeating(&cluster.addresses(), [Exchange::ok(request, "access_token")]))
}

pub async fn run(settings: &Settings, report: &mut Report) -> Result<()> {
    let (mesh, mut table) = (Mesh::start(settings.binary()?, settings, Tls::Peers).await?, Comparison::new(settings));
    let baseline = match &settings.baseline {
        Some(binary) => Some(Mesh::start(binary, settings, Tls::Peers).await?),
        None => None,
    };
    // JWTs come first, because they leave no state behind.
    for format in ["jwt", "opaque"] {
        let own = prepare(&mesh, settings, format).await?;
        if let Some(baseline) = &baseline {
            let other = prepare(baseline, settings, format).await?;
            for (name, own, other) in [
                ("gateway checks", &own.checks, other.checks),
                ("introspection", &own.introspections, other.introspections),
                ("tokens", &own.decided, other.decided),
            ] {
                table.add(&format!("{format}: {name} ÷ the other build"), own, &other, 0.9).await?;
            }
        }
        table.add(&format!("{format}: gateway checks ÷ introspection"), &own.checks, &own.introspections, 0.9).await?;
        table.add(&format!("{format}: tokens decided by policy ÷ plain ones"), &own.decided, &own.plain, 0.9).await?;
        if format == "opaque" {
            table
                .add(
                    "opaque: tokens changed by a script ÷ plain ones",
                    &scripted(&mesh.cluster).await?,
                    &own.plain,
                    0.33,
                )
                .await?;
        }
    }
    table.finish("Declared APIs", report)
}

//! G2: requests that write without the read barrier (ADR 8), on a node that has missed a change of their client.

use super::{
    assertions::{ask, claims, jwk, signed, with_keys},
    *,
};
use crate::support::TestServer;
use quorate_app::app;
use quorate_crypto::keys::Algorithm;
use quorate_raft::{Command, DocumentKey, Precondition, documents::WriteDocuments};

/// Changes the client `c` so that the node does not know yet.
async fn miss(server: &TestServer, change: Value) {
    let key = DocumentKey::new(&"/alpha".into(), Kind::OAuth2Client, "c");
    let changed = merged(server.app.views().entry(&key).expect("the client").json().clone(), &change);
    let write = app::put(key, Precondition::Any, &changed, Vec::new(), false);
    *server.consensus.missed.lock().await = Some(Command::WriteDocuments(WriteDocuments(vec![write])));
}

fn harmless(name: &str) -> Value {
    json!({"coreOAuth2ClientConfig": {"clientName": [name]}})
}

#[apply(async_test!)]
async fn a_secret_that_no_longer_counts_gets_no_answer() {
    let server = TestServer::for_oauth2().await;
    for endpoint in ["access_token", "token/revoke"] {
        for (change, status) in [(harmless("other"), 200), (with_keys(&[jwk(&server, Algorithm::ES256)]), 400)] {
            server.client("/alpha", "c", json!({})).await;
            let token = server.token("c", "read").await;
            miss(&server, change).await;
            let client = [("client_id", "c"), ("client_secret", SECRET)];
            let asked = [("grant_type", "client_credentials"), ("scope", "read"), ("token", &token)];
            let reply = server.post_endpoint(endpoint, &[&client[..], &asked].concat()).await;
            assert_eq!(reply.status, status, "{endpoint}: {}", reply.text);
        }
    }
}

#[apply(async_test!)]
async fn an_assertion_counts_once_although_its_request_is_handled_twice() {
    let server = TestServer::for_oauth2().await;
    let keys = with_keys(&[jwk(&server, Algorithm::ES256)]);
    for (name, format) in [("opaque", json!({})), ("client-based", stateless())] {
        server.client("/alpha", "c", merged(keys.clone(), &format)).await;
        let assertion = signed(&server, Algorithm::ES256, &claims("c", name));
        miss(&server, harmless(name)).await;
        assert_eq!(ask(&server, &assertion, &[]).await.status, 200, "{name}");
        let stored = server.app.views().access.len();
        assert_eq!(ask(&server, &assertion, &[]).await.status, 400, "{name}");
        assert_eq!(server.app.views().access.len(), stored, "nothing is stored for a copy");
    }
}

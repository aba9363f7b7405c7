//! Client secrets are verified by stored digests, without a slow hash.

use super::*;
use quorate_app::identity::secret_digests::{confirms, delete_unused, remember, save};

const PATH: &str = "/realms/root/realms/alpha/realm-config/agents/OAuth2Client/c";

async fn status(server: &TestServer, secret: &str) -> u16 {
    let form = [("grant_type", "client_credentials"), ("scope", "read"), ("client_id", "c"), ("client_secret", secret)];
    server.post_endpoint("access_token", &form).await.status
}

fn stored(server: &TestServer) -> (String, u64) {
    let client = server.app.document(&"/alpha".into(), Kind::OAuth2Client, "c").expect("the client");
    (client.json()["_verifier"].as_str().expect("a hash").to_owned(), client.document.revision.0)
}

#[apply(async_test!)]
async fn an_existing_secret_gets_its_digest_at_the_first_use() {
    let server = TestServer::for_oauth2().await;
    server.client("/alpha", "c", json!({})).await;
    let before = stored(&server);
    for (secret, is_right) in [("a wrong secret", false), (SECRET, true)] {
        assert_eq!(status(&server, secret).await == 200, is_right);
        save(&server.app).await.expect("saves");
        assert_eq!(confirms(&server.app, &before.0, secret), is_right);
    }
    assert_eq!(stored(&server), before, "the client is unchanged");
    assert_ne!(status(&server, "a wrong secret").await, 200);
}

/// The hash here matches nothing, so only the digest can have accepted the secret.
#[apply(async_test!)]
async fn a_digest_replaces_the_slow_hash() {
    let (server, verifier) = (TestServer::for_oauth2().await, "$argon2id$salt$invalid");
    server.client("/alpha", "c", json!({"_verifier": verifier})).await;
    assert_ne!(status(&server, SECRET).await, 200);
    remember(&server.app, verifier, SECRET);
    save(&server.app).await.expect("saves");
    assert_eq!(status(&server, SECRET).await, 200);

    let other_master_key = quorate_crypto::keys::KeyRing::new(&[8; 32]).expect("a key");
    assert_ne!(
        other_master_key.master().secret_digest(verifier, SECRET),
        server.app.keys().master().secret_digest(verifier, SECRET)
    );
}

#[apply(async_test!)]
async fn digests_follow_the_rotation_of_a_secret() {
    let server = TestServer::for_oauth2().await;
    for (secret, former_lifetime, valid) in
        [("first", 0, &["first"][..]), ("second", 600, &["first", "second"]), ("third", 0, &["third"])]
    {
        let client = json!({
            "coreOAuth2ClientConfig": {"userpassword": secret, "scopes": ["read"]},
            "advancedOAuth2ClientConfig": {"grantTypes": ["client_credentials"],
                "tokenEndpointAuthMethod": "client_secret_post", "formerSecretLifetime": former_lifetime},
        });
        assert!(server.admin_send("PUT", PATH, client).await.status < 300);
        save(&server.app).await.expect("saves");
        assert!(confirms(&server.app, &stored(&server).0, secret), "before its first use");
        for sent in ["first", "second", "third"] {
            assert_eq!(status(&server, sent).await == 200, valid.contains(&sent), "{sent} after {secret}");
        }
        delete_unused(&server.app).await.expect("deletes");
        assert_eq!(server.app.rows(&"/".into(), Kind::SecretDigest).len(), valid.len());
    }
}

//! Tests of tokens for clients that inherit from a group, and of key rotation.

use super::*;
use quorate_app::app::delete;
use quorate_crypto::keys::ring::Label;
use quorate_raft::LogPosition;
use quorate_rest::agents::OAUTH2_CLIENT;

fn group_key() -> DocumentKey {
    DocumentKey::new(&"/alpha".into(), Kind::AgentGroup, &format!("{}/g", OAUTH2_CLIENT.id))
}

impl TestServer {
    async fn client_group(&self, status: &str, scopes: &[&str], turned: bool) {
        let body = json!({ "coreOAuth2ClientConfig": { "status": status, "scopes": scopes } });
        quorate_app::testing::write(&self.app, vec![put(group_key(), Precondition::Any, &body, vec![], turned)])
            .await
            .expect("writes");
    }

    /// Lets the existing client `id` inherit status and scopes.
    async fn join(&self, id: &str) {
        let key = DocumentKey::new(&"/alpha".into(), Kind::OAuth2Client, id);
        let mut body = self.app.views().entry(&key).expect("exists").json().clone();
        body["_inherited"] = json!({ "coreOAuth2ClientConfig": ["status", "scopes"] });
        quorate_app::testing::write(&self.app, vec![put(key, Precondition::Any, &body, vec![group_key()], false)])
            .await
            .expect("writes");
    }

    async fn token_status(&self, client: &str, scope: &str) -> u16 {
        let asked =
            [("grant_type", "client_credentials"), ("scope", scope), ("client_id", client), ("client_secret", SECRET)];
        self.post_endpoint("access_token", &asked).await.status
    }

    /// Maps a key label to aliases, as the secret store does.
    async fn map(&self, label: &str, aliases: &[&str]) {
        let key = DocumentKey::new(&RealmPath::root(), Kind::Keys, quorate_crypto::keys::RING);
        let ring = self.app.views().entry(&key).expect("a ring");
        let aliases = aliases.iter().map(|alias| (*alias).to_owned()).collect();
        let body =
            self.app.keys().remap(ring.json(), Label::find(label).expect("a label"), aliases, &[]).expect("maps");
        quorate_app::testing::write(&self.app, vec![put(key, Precondition::Any, &body, vec![], false)])
            .await
            .expect("writes");
    }
}

/// G2, G3: a change of the group applies to its clients at once, for all kinds of token.
#[apply(async_test!)]
async fn a_group_gives_and_takes_scopes_and_status() {
    let server = TestServer::for_oauth2().await;
    server
        .client("/alpha", "all", json!({ "coreOAuth2ClientConfig": { "scopes": ["am-introspect-all-tokens"] } }))
        .await;
    for mode in [json!({}), stateless()] {
        server.client_group("Active", &["read"], true).await;
        server.client("/alpha", "c", mode).await;
        server.join("c").await;
        assert_eq!((server.token_status("c", "read").await, server.token_status("c", "write").await), (200, 400));
        server.client_group("Active", &["read", "write"], false).await;
        assert_eq!(server.token_status("c", "write").await, 200);
        let token = server.token("c", "read").await;
        server.alpha_user("Demo").await;
        let session = server.alpha_session("Demo").await;
        let code = server.code(&session, "c", "read", &[]).await;
        assert!(server.is_active("all", &token).await);

        server.client_group("Inactive", &["read", "write"], true).await;
        assert!(!server.is_active("all", &token).await);
        assert_eq!(server.token_status("c", "read").await, 400);
        server.client_group("Active", &["read", "write"], true).await;
        assert!(!server.is_active("all", &token).await, "what died stays dead");
        assert_eq!(server.redeem("c", &code, &[]).await.status, 400, "and so does a code of before");
        let renewed = server.token("c", "read").await;
        assert!(server.is_active("all", &renewed).await);
        // A group in use cannot be deleted. If it were missing, its clients would be denied.
        let gone = quorate_app::testing::write(&server.app, vec![delete(group_key(), Precondition::Any)]).await;
        assert!(gone.is_err());
    }
    let key = DocumentKey::new(&"/alpha".into(), Kind::OAuth2Client, "c");
    let entry = server.app.views().entry(&key).expect("exists");
    let twice = [(); 2]
        .map(|()| quorate_tokens::settings::client::Client::of(server.app.views(), &"/alpha".into(), "c", &entry));
    assert!(Arc::ptr_eq(&twice[0].0, &twice[1].0), "compiled once per revision of client and group");
    assert!(twice[0].1 > LogPosition(0));
}

/// Key rotation: new tokens use the new key. Old tokens stay valid until the old alias is removed.
#[apply(async_test!)]
async fn client_based_tokens_follow_the_mapping_of_their_label() {
    let server = TestServer::for_oauth2().await;
    server.client("/alpha", "c", stateless()).await;
    let label = "am.services.oauth2.stateless.signing.ES256";
    let kids = || async {
        let document = server.get(&format!("{ALPHA}/connect/jwk_uri")).send().await.json();
        document["keys"].as_array().expect("keys").iter().map(|key| key["kid"].clone()).collect::<Vec<_>>()
    };
    let (old, before) = (server.token("c", "read").await, kids().await);
    server.map(label, &["new", "es256test"]).await;
    let (new, between) = (server.token("c", "read").await, kids().await);
    assert!(server.is_active("c", &old).await && server.is_active("c", &new).await);
    assert_eq!((before.len(), between.len()), (9, 10));
    assert!(before.iter().all(|kid| between.contains(kid)));
    assert_ne!(old.split('.').next(), new.split('.').next(), "another kid");
    server.map(label, &["new"]).await;
    assert!(!server.is_active("c", &old).await && server.is_active("c", &new).await);
    assert_eq!(kids().await.len(), 10, "ID tokens are still signed with the old key");
    server.map("am.services.oauth2.oidc.signing.ES256", &["new"]).await;
    assert_eq!(kids().await.len(), 9);
    server.map(label, &[]).await;
    assert!(!server.is_active("c", &new).await);
    let asked =
        [("grant_type", "client_credentials"), ("scope", "read"), ("client_id", "c"), ("client_secret", SECRET)];
    assert_eq!(
        server.post_endpoint("access_token", &asked).await.status,
        500,
        "nothing is signed with a key that is not mapped"
    );
}

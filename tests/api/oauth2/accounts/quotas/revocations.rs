//! Revocations count once, and only for the client that causes them.

use super::*;
use futures_util::future::join_all;

impl Realm {
    /// Returns a realm in which the clients `c` and `other` get JWTs, and a session of its user.
    async fn small_with_jwts() -> (Self, String) {
        let realm = Self::small().await;
        realm.configure_client(stateless()).await;
        realm.client("/alpha", "other", stateless()).await;

        let session = token(&realm.with_password("").await);
        (realm, session)
    }

    async fn revoke_jwt(&self, jwt: &str) -> Response {
        self.as_client("token/revoke", &[("token", jwt)]).await
    }
}

#[apply(async_test!)]
async fn a_repeated_revocation_counts_once() {
    let (realm, session) = Realm::small_with_jwts().await;
    let jwt = realm.access_token(&session, "c", "read").await;

    for _ in 0..2 {
        let responses = join_all((0..400).map(|_| realm.revoke_jwt(&jwt))).await;
        responses.iter().for_each(assert_succeeds);
    }

    realm.access_token(&session, "c", "read").await;
    realm.access_token(&session, "other", "read").await;
}

#[apply(async_test!)]
async fn a_client_that_revokes_collected_jwts_stops_only_itself() {
    let (realm, session) = Realm::small_with_jwts().await;
    let subject = realm.access_token(&session, "c", "read").await;
    let exchange = [
        ("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"),
        ("subject_token", &subject),
        ("subject_token_type", "urn:ietf:params:oauth:token-type:access_token"),
    ];
    let mut jwts = Vec::new();
    for _ in 0..1400 {
        jwts.push(realm.as_client("access_token", &exchange).await.field("access_token"));
    }

    let of_other = realm.access_token(&session, "other", "read").await;
    assert!(realm.is_active("c", &jwts[1399]).await);

    // Above the quota, a revocation withdraws all grants of the user to the client, and stores no further record.
    for jwt in &jwts[..1399] {
        assert_succeeds(&realm.revoke_jwt(jwt).await);
    }
    assert!(realm.app.views().revoked.pin().len() < 1350);
    assert!(!realm.is_active("c", &jwts[1398]).await);
    assert!(!realm.is_active("c", &jwts[1399]).await);

    assert_succeeds(&realm.revoke_jwt(&jwts[0]).await);
    assert!(realm.is_active("other", &of_other).await);
    realm.access_token(&session, "other", "read").await;

    realm.set("realm-config/authentication", json!({"general": {"statelessSessionsEnabled": true}})).await;
    token(&realm.with_password("").await);
}

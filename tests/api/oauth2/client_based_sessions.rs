//! The end of a client-based session reaches its tokens and its clients.

use super::*;
use quorate_app::{
    identity::{
        caller::{Caller, SessionStorage},
        sessions::{self, New},
    },
    state::views::EndedSession,
    testing::lookup_session,
};
use quorate_oauth2::oidc::logout_token::LogoutNotification;

pub(super) async fn sign_in(server: &TestServer, upgraded: Option<Caller>) -> (String, Caller) {
    server.advance_clock(1).await;
    let subject = DocumentKey::new(&"/alpha".into(), Kind::User, "demo");
    let new = New {
        is_reauthentication: false,
        realm: subject.realm.clone(),
        entry: server.app.views().entry(&subject).expect("a user"),
        subject,
        service: "Login".into(),
        proofs: Default::default(),
        auth_level: 0,
        properties: BTreeMap::new(),
        from: None,
        max_life: Some(DurationMs::from_secs(600)),
        max_idle: None,
        upgraded,
    };
    let token = sessions::start(&server.app, new).await.expect("starts").reveal();
    let caller = lookup_session(&server.app, &token).expect("live");
    (token, caller)
}

/// Returns the clients that learn of it when the session with this token ends.
pub(super) fn clients_to_tell(server: &TestServer, token: &str) -> Vec<String> {
    let hash = lookup_session(&server.app, token).expect("live").hash;
    let session = server.app.views().session(&hash).expect("stored");
    let ended = EndedSession { hash, at: session.created, session };
    LogoutNotification::of(&ended).map(|notice| notice.client().to_owned()).collect()
}

#[apply(async_test!)]
async fn every_end_reaches_tokens_and_clients() {
    let server = TestServer::for_oauth2().await;
    let app = &server.app;
    server.alpha_user("demo").await;
    let ends = json!({ "advancedOAuth2Config": { "tokensEndWithSession": "true" } });
    server.write("/alpha", Kind::Service, provider::PROVIDER, ends).await;
    server
        .write("/alpha", Kind::Service, "authentication", json!({"general": {"statelessSessionsEnabled": true}}))
        .await;
    let client = json!({ "coreOAuth2ClientConfig": { "scopes": ["openid"] },
        "coreOpenIDClientConfig": { "backchannel_logout_uri": "https://rp.example.com/out" } });
    server.client("/alpha", "c", client).await;
    for way in ["logout", "handle", "all", "others", "upgrade", "expiry"] {
        let (session, owner) = sign_in(&server, None).await;
        assert_eq!(owner.kept, SessionStorage::ByClient);
        let code = server.code(&session, "c", "openid", &[]).await;
        let tokens = server.redeem("c", &code, &[]).await.json();
        let token = tokens["access_token"].as_str().expect("a token");
        assert!(server.is_active("c", token).await, "{way}");
        assert_eq!(clients_to_tell(&server, &session), ["c"], "{way}");
        match way {
            "logout" => assert_eq!(sessions::end(app, &owner).await, Ok(true)),
            "handle" => assert_eq!(sessions::end_by_key(app, owner.hash).await, Ok(true)),
            "all" => sessions::end_all(app, &owner.session.data.subject).await.expect("ends"),
            "others" => sessions::end_others(app, &sign_in(&server, None).await.1).await.expect("ends"),
            "upgrade" => {
                let (next, successor) = sign_in(&server, Some(owner.clone())).await;
                assert_eq!(clients_to_tell(&server, &next), ["c"]);
                assert!(server.is_active("c", token).await, "an upgrade is no logout");
                assert_eq!(sessions::end(app, &successor).await, Ok(true));
            }
            _ => server.advance_clock(660).await,
        }
        assert!(lookup_session(app, &session).is_none() && !server.is_active("c", token).await, "{way}");
        assert!(app.views().session(&owner.hash).is_none(), "{way}: the end of the copy tells the clients");
    }
}

//! The end of a client-based session reaches its tokens and its clients.

use super::*;
use quorate_app::{
    identity::{
        caller::{self, Caller, SessionStorage},
        sessions::{self, New},
    },
    state::views::EndedSession,
};
use quorate_oauth2::oidc::logout_token::Notice;

pub(super) async fn sign_in(world: &World, upgraded: Option<Caller>) -> (String, Caller) {
    world.wait(1).await;
    let subject = DocumentKey::new(&"/alpha".into(), Kind::User, "demo");
    let new = New {
        realm: subject.realm.clone(),
        entry: world.app.views().entry(&subject).expect("a user"),
        subject,
        service: "Login".into(),
        auth_level: 0,
        properties: BTreeMap::new(),
        from: None,
        max_life: Some(Span::from_secs(600)),
        max_idle: None,
        upgraded,
    };
    let token = sessions::start(&world.app, new).await.expect("starts").reveal();
    let caller = caller::session(&world.app, &token).expect("live");
    (token, caller)
}

/// Returns the clients that learn of it when the session with this token ends.
pub(super) fn clients_to_tell(world: &World, token: &str) -> Vec<String> {
    let hash = caller::session(&world.app, token).expect("live").hash;
    let session = world.app.views().session(&hash).expect("stored");
    let ended = EndedSession { hash, at: session.created, session };
    Notice::of(&ended).map(|notice| notice.client().to_owned()).collect()
}

#[actix_web::test]
async fn every_end_reaches_tokens_and_clients() {
    let world = World::new().await;
    let app = &world.app;
    world.user("demo").await;
    let ends = json!({ "advancedOAuth2Config": { "tokensEndWithSession": "true" } });
    world.write("/alpha", Kind::Service, provider::PROVIDER, ends).await;
    world
        .write("/alpha", Kind::Service, "authentication", json!({"general": {"statelessSessionsEnabled": true}}))
        .await;
    let client = json!({ "coreOAuth2ClientConfig": { "scopes": ["openid"] },
        "coreOpenIDClientConfig": { "backchannel_logout_uri": "https://rp.example.com/out" } });
    world.client("/alpha", "c", client).await;
    for way in ["logout", "handle", "all", "others", "upgrade", "expiry"] {
        let (session, owner) = sign_in(&world, None).await;
        assert_eq!(owner.kept, SessionStorage::ByClient);
        let code = world.code(&session, "c", "openid", &[]).await;
        let tokens = world.redeem("c", &code, &[]).await.json();
        let token = tokens["access_token"].as_str().expect("a token");
        assert!(world.is_active("c", token).await, "{way}");
        assert_eq!(clients_to_tell(&world, &session), ["c"], "{way}");
        match way {
            "logout" => assert_eq!(sessions::end(app, &owner).await, Ok(true)),
            "handle" => assert_eq!(sessions::end_by_key(app, owner.hash).await, Ok(true)),
            "all" => sessions::end_all(app, &owner.session.data.subject).await.expect("ends"),
            "others" => sessions::end_others(app, &sign_in(&world, None).await.1).await.expect("ends"),
            "upgrade" => assert_eq!(clients_to_tell(&world, &sign_in(&world, Some(owner.clone())).await.0), ["c"]),
            _ => world.wait(660).await,
        }
        assert!(caller::session(app, &session).is_none() && !world.is_active("c", token).await, "{way}");
        assert!(app.views().session(&owner.hash).is_none(), "{way}: the end of the copy tells the clients");
    }
}

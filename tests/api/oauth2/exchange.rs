//! Token exchange (RFC 8693).

use super::*;
use quorate_app::state::views::set_id;
use quorate_oauth2::oidc::id_token;
use quorate_raft::{Precondition, Write, formats};
use quorate_tokens::settings::{exchange::TokenType, grant_type::GrantType};

const ACCESS: &str = TokenType::Access.name();
const ID: &str = TokenType::Id.name();

/// Users of an application may be served by `orders`, which may call `stock` for them.
async fn services(tokens: Value) -> TestServer {
    let server = TestServer::for_oauth2().await;
    for name in ["alice", "bob", "carol"] {
        server.alpha_user(name).await;
    }
    let exchanging = |next: &str| {
        json!({
            "coreOAuth2ClientConfig": {"scopes": ["openid", "read", "write", "admin"]},
            "advancedOAuth2ClientConfig": {
                "grantTypes": ["authorization_code", "client_credentials", GrantType::TokenExchange.name()],
                "mayActClients": [next],
            },
        })
    };
    for (client, next) in [("portal", "orders"), ("orders", "stock"), ("stock", "orders")] {
        server.client("/alpha", client, merged(exchanging(next), &tokens)).await;
    }
    server
}

impl TestServer {
    /// Signs a user in at the portal. Returns the access token and the ID token.
    async fn signed_in(&self, name: &str, client: &str, scope: &str) -> (String, String) {
        let code = self.code(&self.alpha_session(name).await, client, scope, &[]).await;
        let reply = self.redeem(client, &code, &[]).await;
        assert_eq!(reply.status, 200, "{}", reply.text);
        let text = |name: &str| reply.json()[name].as_str().unwrap_or_default().to_owned();
        (text("access_token"), text("id_token"))
    }

    async fn exchange(&self, client: &str, more: &[(&str, &str)]) -> Response {
        let mut pairs = vec![("grant_type", GrantType::TokenExchange.name()), ("client_id", client)];
        pairs.push(("client_secret", SECRET));
        for (token, kind) in [("subject_token", "subject_token_type"), ("actor_token", "actor_token_type")] {
            let is_given = |name: &str| more.iter().any(|(known, _)| *known == name);
            if is_given(token) && !is_given(kind) {
                pairs.push((kind, ACCESS));
            }
        }
        pairs.extend(more);
        self.post_endpoint("access_token", &pairs).await
    }

    /// Exchanges an access token.
    async fn exchanged(&self, client: &str, token: &str, more: &[(&str, &str)]) -> String {
        let reply = self.exchange(client, &[&[("subject_token", token)], more].concat()).await;
        assert_eq!(reply.status, 200, "{}", reply.text);
        reply.json()["access_token"].as_str().expect("a token").to_owned()
    }
}

fn refused() -> (u16, String, String) {
    error(400, "invalid_request", "Invalid token exchange.")
}

#[apply(async_test!)]
async fn a_service_gets_a_token_for_whom_it_serves() {
    for form in [json!({}), stateless()] {
        let server = services(form).await;
        let (alice, _) = server.signed_in("alice", "portal", "openid read").await;
        let reply = server.exchange("orders", &[("subject_token", &alice), ("scope", "read")]).await;
        let answer = reply.json();
        assert_eq!(
            (reply.status, &answer["issued_token_type"], &answer["token_type"]),
            (200, &json!(ACCESS), &json!("Bearer"))
        );
        assert!(answer["refresh_token"].is_null() && answer["expires_in"].as_u64() <= Some(3600), "{answer}");
        let token = server.introspect("orders", answer["access_token"].as_str().expect("a token")).await;
        assert_eq!(
            (&token["sub"], &token["client_id"], &token["scope"]),
            (&json!("alice"), &json!("orders"), &json!("read"))
        );
        assert!(token["act"].is_null() && token.get("origins").is_none(), "{token}");
        assert_eq!(token["may_act"], json!({"client_id": ["stock"]}));
        // Without a request, it gets what both may have: never more than the subject's token has.
        let token = server.exchanged("orders", &alice, &[]).await;
        assert_eq!(server.introspect("orders", &token).await["scope"], "openid read");
    }
}

#[apply(async_test!)]
async fn what_nobody_allowed_is_refused() {
    let server = services(json!({})).await;
    let (alice, id) = server.signed_in("alice", "portal", "openid read").await;
    let (bob, _) = server.signed_in("bob", "portal", "openid read").await;
    let own = server.token("orders", "read").await;
    let subject = ("subject_token", &*alice);
    for (client, asked) in [
        ("stock", vec![subject]),
        ("orders", vec![subject, ("scope", "read write")]),
        ("orders", vec![subject, ("scope", "unknown")]),
        ("orders", vec![subject, ("actor_token", &*bob)]),
        ("orders", vec![("subject_token", &*own)]),
        ("orders", vec![("subject_token", "nonsense")]),
        ("orders", vec![subject, ("subject_token_type", ID)]),
        ("orders", vec![("subject_token", &*id)]),
        ("orders", vec![subject, ("subject_token_type", "urn:ietf:params:oauth:token-type:refresh_token")]),
        ("orders", vec![subject, ("requested_token_type", "urn:ietf:params:oauth:token-type:saml2")]),
    ] {
        assert_eq!(server.exchange(client, &asked).await.oauth2_error(), refused(), "{client} {:?}", &asked[1..]);
    }
    let missing = server.exchange("orders", &[]).await.oauth2_error();
    assert_eq!(missing, error(400, "invalid_request", "Missing parameter, 'subject_token'"));
    let public =
        merged(public(), &json!({"advancedOAuth2ClientConfig": {"grantTypes": [GrantType::TokenExchange.name()]}}));
    server.client("/alpha", "page", public).await;
    let of_page = [("grant_type", GrantType::TokenExchange.name()), ("client_id", "page"), subject];
    assert_eq!(server.post_endpoint("access_token", &of_page).await.oauth2_error().1, "unauthorized_client");
}

#[apply(async_test!)]
async fn an_actor_is_named_after_those_who_acted_before() {
    let server = services(json!({})).await;
    let helpers = json!({"advancedOAuth2ClientConfig": {"mayActSubjects": ["bob", "(age!orders)", "(age!stock)"]}});
    for (client, next) in [("portal", "orders"), ("orders", "stock"), ("stock", "orders")] {
        let own = json!({"coreOAuth2ClientConfig": {"scopes": ["openid", "read"]}, "advancedOAuth2ClientConfig": {
            "grantTypes": ["authorization_code", "client_credentials", GrantType::TokenExchange.name()],
            "mayActClients": [next, client]}});
        server.client("/alpha", client, merged(own, &helpers)).await;
    }
    let (alice, _) = server.signed_in("alice", "portal", "openid read").await;
    let (bob, _) = server.signed_in("bob", "portal", "openid read").await;
    let (carol, _) = server.signed_in("carol", "portal", "openid read").await;
    assert_eq!(
        server.exchange("orders", &[("subject_token", &alice), ("actor_token", &carol)]).await.oauth2_error(),
        refused()
    );
    assert_eq!(
        server.exchange("orders", &[("subject_token", &alice)]).await.oauth2_error(),
        refused(),
        "an actor is wanted"
    );

    let mut token = server.exchanged("orders", &alice, &[("actor_token", &bob)]).await;
    let mut act = json!({"sub": "bob"});
    assert_eq!(server.introspect("orders", &token).await["act"], act);
    for client in ["stock", "orders", "stock", "orders"] {
        let own = server.token(client, "read").await;
        token = server.exchanged(client, &token, &[("actor_token", &own)]).await;
        act = json!({"sub": client, "act": act});
        assert_eq!(server.introspect(client, &token).await["act"], act);
    }
    let own = server.token("stock", "read").await;
    let sixth = server.exchange("stock", &[("subject_token", &token), ("actor_token", &own)]).await;
    assert_eq!(sixth.oauth2_error(), refused(), "the sixth link");
}

/// G3: the end of a token ends what came of it.
#[apply(async_test!)]
async fn what_came_of_a_token_ends_with_it() {
    for form in [json!({}), stateless()] {
        let server = services(form).await;
        for by in ["revocation", "password", "client", "time"] {
            let (alice, id) = server.signed_in("alice", "portal", "openid read").await;
            let first = server.exchanged("orders", &alice, &[]).await;
            let last = server.exchanged("stock", &first, &[]).await;
            let of_id = server.exchanged("orders", &id, &[("subject_token_type", ID)]).await;
            assert!(server.is_active("orders", &first).await && server.is_active("stock", &last).await, "{by}");
            assert!(server.is_active("orders", &of_id).await, "{by}");
            match by {
                "revocation" => {
                    let revoke = [("token", &*alice), ("client_id", "portal"), ("client_secret", SECRET)];
                    assert_eq!(server.post_endpoint("token/revoke", &revoke).await.status, 200);
                }
                "password" => {
                    let key = DocumentKey::new(&"/alpha".into(), Kind::User, "alice");
                    let alice = server.app.views().entry(&key).expect("exists").json().clone();
                    quorate_app::testing::write(&server.app, vec![put(key, Precondition::Any, &alice, vec![], true)])
                        .await
                        .expect("writes");
                }
                "client" => {
                    server
                        .write(
                            "/alpha",
                            Kind::OAuth2Client,
                            "portal",
                            json!({"coreOAuth2ClientConfig": {"status": "Inactive"}}),
                        )
                        .await
                }
                _ => server.advance_clock(3601).await,
            }
            assert!(!server.is_active("orders", &first).await && !server.is_active("stock", &last).await, "{by}");
            assert_eq!(server.exchange("orders", &[("subject_token", &alice)]).await.oauth2_error(), refused(), "{by}");
            if by != "revocation" {
                assert!(!server.is_active("orders", &of_id).await, "{by}");
            }
            if by == "client" {
                server
                    .client(
                        "/alpha",
                        "portal",
                        json!({
                            "coreOAuth2ClientConfig": {"scopes": ["openid", "read"]},
                            "advancedOAuth2ClientConfig": {"mayActClients": ["orders"]},
                        }),
                    )
                    .await;
            }
        }
    }
}

#[apply(async_test!)]
async fn id_tokens_are_exchanged_both_ways() {
    let server = services(json!({})).await;
    let (alice, id) = server.signed_in("alice", "portal", "openid read").await;
    let wanted = [("subject_token", &*alice), ("requested_token_type", ID)];
    let answer = server.exchange("orders", &wanted).await.json();
    assert_eq!((&answer["token_type"], &answer["issued_token_type"]), (&json!("N_A"), &json!(ID)), "{answer}");
    let token = answer["access_token"].as_str().expect("a token");
    let claims = id_token::verified(&server.app, &"/alpha".into(), token).expect("an ID token");
    assert_eq!((&claims["sub"], &claims["aud"]), (&json!("alice"), &json!("orders")));
    // An ID token has no scope of its own: that of its authorization counts.
    let own = [("subject_token", &*id), ("subject_token_type", ID)];
    let answer = server.exchange("orders", &own).await.json();
    assert_eq!(answer["scope"], "openid read", "{answer}");
    assert!(answer["id_token"].is_string(), "the scope `openid` brings one: {answer}");
    assert_eq!(server.exchange("orders", &[&own[..], &[("scope", "write")]].concat()).await.oauth2_error(), refused());
    // Withdrawn access ends the ID token for this purpose, too.
    let again = server.exchange("stock", &[("subject_token", token), ("subject_token_type", ID)]).await;
    assert_eq!(again.status, 200, "{}", again.text);
    server
        .post_endpoint("token/revoke", &[("token", &*alice), ("client_id", "portal"), ("client_secret", SECRET)])
        .await;
    let ended = server.exchange("stock", &[("subject_token", token), ("subject_token_type", ID)]).await;
    assert_eq!(ended.oauth2_error(), refused());
}

#[apply(async_test!)]
async fn a_client_names_only_the_audiences_that_it_may() {
    let server = services(json!({})).await;
    let (alice, _) = server.signed_in("alice", "portal", "openid read").await;
    let settings = |accepts: Value| {
        json!({
            "coreOAuth2ClientConfig": {"scopes": ["read"]},
            "advancedOAuth2ClientConfig": {"grantTypes": [GrantType::TokenExchange.name()],
                "allowedResourceServerAudienceValues": ["stock", "https://stock.example.com/"]},
            "overrideOAuth2ClientConfig": {"providerOverridesEnabled": true, "statelessTokensEnabled": true,
                "acceptAudienceParametersInTokenExchangeRequests": accepts},
        })
    };
    server.client("/alpha", "orders", settings(json!(true))).await;
    let named = [("audience", "stock"), ("resource", "https://stock.example.com/")];
    let token = server.exchanged("orders", &alice, &named).await;
    assert_eq!(
        server.introspect("orders", &token).await["aud"],
        json!(["orders", "stock", "https://stock.example.com/"])
    );
    assert!(server.is_active("stock", &token).await, "the audience may look at it");
    let asked = |name| [("subject_token", &*alice), (name, "other")];
    let refusal = server.exchange("orders", &asked("audience")).await.oauth2_error();
    assert_eq!(refusal, error(400, "invalid_request", "Invalid audience requested."));
    assert_eq!(server.exchange("orders", &asked("resource")).await.oauth2_error().1, "invalid_target");
    server.client("/alpha", "orders", settings(json!(false))).await;
    let token = server.exchanged("orders", &alice, &[("audience", "other")]).await;
    assert!(server.introspect("orders", &token).await["aud"].is_null(), "ignored, as configured");
}

/// A policy decides at the moment of the exchange who may act.
#[apply(async_test!)]
async fn policies_say_who_may_act() {
    let server = services(json!({"advancedOAuth2ClientConfig": {"mayActClients": []}})).await;
    let (alice, _) = server.signed_in("alice", "portal", "openid read").await;
    let (bob, _) = server.signed_in("bob", "orders", "openid read").await;
    assert_eq!(server.exchange("orders", &[("subject_token", &alice)]).await.oauth2_error(), refused(), "no policies");
    let by_policy = json!({"overrideOAuth2ClientConfig": {"providerOverridesEnabled": true, "usePolicyEngineForScope": true},
        "coreOAuth2ClientConfig": {"scopes": ["openid", "read", "write"]},
        "advancedOAuth2ClientConfig": {"grantTypes": ["authorization_code", GrantType::TokenExchange.name()]}});
    server.client("/alpha", "orders", by_policy).await;
    let scopes = "d60b7a71-1dc6-44a5-8e48-e4b9d92dee8b";
    let set =
        json!({"name": "oauth2Scopes", "applicationType": "iPlanetAMWebAgentService", "resourceTypeUuids": [scopes]});
    server.write("/alpha", Kind::PolicySet, &set_id("oauth2Scopes"), set).await;
    let says = async |actors: Value| {
        let policy = json!({"name": "read", "applicationName": "oauth2Scopes", "resources": ["read"],
            "resourceTypeUuid": scopes, "actionValues": {"GRANT": true},
            "subject": {"type": "JwtClaim", "claimName": "sub", "claimValue": "alice"},
            "resourceAttributes": [{"type": "Static", "propertyName": "allowedActors", "propertyValues": actors}]});
        server.write("/alpha", Kind::Policy, "read", policy).await;
    };
    says(json!(["bob"])).await;
    let asked = [("subject_token", &*alice), ("actor_token", &*bob)];
    let answer = server.exchange("orders", &asked).await.json();
    assert_eq!(answer["scope"], "read", "{answer}");
    assert_eq!(
        server.exchange("orders", &asked[..1]).await.oauth2_error(),
        refused(),
        "the client itself is not named"
    );
    says(json!(["orders"])).await;
    assert_eq!(server.exchange("orders", &asked).await.oauth2_error(), refused(), "changed a moment ago");
    assert_eq!(server.exchange("orders", &asked[..1]).await.status, 200);
}

/// Switches allow what AM always allows.
#[apply(async_test!)]
async fn switches_allow_more() {
    let server = services(json!({})).await;
    let (alice, _) = server.signed_in("alice", "portal", "openid read").await;
    server.advance_clock(3000).await;
    let answer = server.exchange("orders", &[("subject_token", &alice)]).await.json();
    assert!(answer["expires_in"].as_u64() <= Some(600), "{answer}");
    let more = json!({
        "coreOAuth2ClientConfig": {"scopes": ["read", "write"]},
        "advancedOAuth2ClientConfig": {
            "grantTypes": ["refresh_token", GrantType::TokenExchange.name()],
            "tokenExchangeWidensScope": "true", "tokenExchangeOutlivesSubject": "true",
        },
    });
    server.client("/alpha", "orders", more).await;
    let answer = server.exchange("orders", &[("subject_token", &alice), ("scope", "write")]).await.json();
    assert_eq!((&answer["scope"], &answer["expires_in"]), (&json!("write"), &json!(3600)), "{answer}");
    assert!(answer["refresh_token"].is_string(), "{answer}");
    server.advance_clock(700).await;
    assert!(server.is_active("orders", answer["access_token"].as_str().expect("a token")).await);
}

#[apply(async_test!)]
async fn an_exchange_is_at_most_one_log_entry() {
    let outliving = json!({"advancedOAuth2ClientConfig": {"tokenExchangeOutlivesSubject": "true"}});
    for (form, entries) in [(json!({}), 1), (outliving, 1), (stateless(), 0)] {
        let server = services(form).await;
        let (alice, _) = server.signed_in("alice", "portal", "openid read").await;
        // The low bits count the commands of an entry.
        let index = || server.app.views().applied().0 >> 16;
        for (asked, expected) in [
            (("scope", "read"), (200, entries)),
            (("scope", "openid read"), (200, entries)),
            (("requested_token_type", ID), (200, 0)),
            (("scope", "write"), (400, 0)),
        ] {
            let before = index();
            let reply = server.exchange("orders", &[("subject_token", &alice), asked]).await;
            assert_eq!((reply.status, index() - before), expected, "{asked:?}");
        }
    }
}

#[apply(async_test!)]
async fn response_attributes_become_the_claim_may_act() {
    let server = services(json!({"advancedOAuth2ClientConfig": {"mayActPolicySet": "oauth2Scopes"}})).await;
    let scopes = "d60b7a71-1dc6-44a5-8e48-e4b9d92dee8b";
    let set =
        json!({"name": "oauth2Scopes", "applicationType": "iPlanetAMWebAgentService", "resourceTypeUuids": [scopes]});
    server.write("/alpha", Kind::PolicySet, &set_id("oauth2Scopes"), set).await;
    let says = async |grant: bool| {
        let attribute =
            |name: &str, value: &str| json!({"type": "Static", "propertyName": name, "propertyValues": [value]});
        let policy = json!({"name": "deputy", "applicationName": "oauth2Scopes", "resources": ["portal"],
            "resourceTypeUuid": scopes, "actionValues": {"GRANT": grant},
            "subject": {"type": "JwtClaim", "claimName": "sub", "claimValue": "alice"},
            "resourceAttributes": [attribute("mayActClients", "stock"), attribute("mayActSubjects", "bob")]});
        server.write("/alpha", Kind::Policy, "deputy", policy).await;
    };
    let named = json!({"client_id": ["stock"], "sub": ["bob"]});
    for (grant, name, claim) in [(true, "alice", Some(&named)), (true, "carol", None), (false, "alice", None)] {
        says(grant).await;
        let (access, id) = server.signed_in(name, "portal", "openid read").await;
        assert_eq!(server.introspect("portal", &access).await.get("may_act"), claim, "{name}");
        assert_eq!(id_token::verified(&server.app, &"/alpha".into(), &id).expect("valid").get("may_act"), claim);
        let (bob, _) = server.signed_in("bob", "stock", "read").await;
        let reply = server.exchange("stock", &[("subject_token", &access), ("actor_token", &bob)]).await;
        assert_eq!(reply.status == 200, claim.is_some(), "{}", reply.text);
    }
    server.client("/alpha", "c", json!({"advancedOAuth2ClientConfig": {"mayActPolicySet": "missing"}})).await;
    let code = server.code(&server.alpha_session("alice").await, "c", "read", &[]).await;
    assert_eq!(server.redeem("c", &code, &[]).await.status, 500);
}

/// G3: ID tokens live longer than access tokens here, and than the log's own memory of a replay.
#[apply(async_test!)]
async fn an_id_token_of_an_ended_grant_never_counts_again() {
    // One entry detects a replay and revokes the grant for long enough, so a node that fails after it leaves no gap.
    id_tokens_end_with_their_grant(None, 1).await;
}

#[apply(async_test!)]
async fn below_format_level_3_a_second_entry_extends_the_revocation() {
    let level_2 = Write { when: Precondition::Any, ..formats::raise_to_level_2() };
    id_tokens_end_with_their_grant(Some(level_2), 2).await;
}

async fn id_tokens_end_with_their_grant(level: Option<Write>, entries_of_a_replay: u64) {
    let portal = |id_token_secs: u64| {
        json!({"coreOAuth2ClientConfig": {"scopes": ["openid", "read"], "accessTokenLifetime": 60},
            "coreOpenIDClientConfig": {"jwtTokenLifetime": id_token_secs},
            "advancedOAuth2ClientConfig": {"grantTypes": ["authorization_code", "refresh_token"], "mayActClients": ["orders"]}})
    };
    let server = services(json!({"coreOAuth2ClientConfig": {"accessTokenLifetime": 7200}})).await;
    quorate_app::testing::write(&server.app, level.into_iter().collect()).await.expect("written");
    let entries = || server.app.views().applied().0 >> 16;
    for by in ["code", "refresh token", "revocation after the lifetime was lowered"] {
        server.client("/alpha", "portal", portal(7200)).await;
        let code = server.code(&server.alpha_session("alice").await, "portal", "openid read", &[]).await;
        let tokens = server.redeem("portal", &code, &[]).await;
        let (id, refresh) = (tokens.field("id_token"), tokens.field("refresh_token"));
        let exchanged = server.exchanged("orders", &id, &[("subject_token_type", ID), ("scope", "read")]).await;
        let own = [("client_id", "portal"), ("client_secret", SECRET)];
        let before = entries();
        match by {
            "code" => {
                assert_eq!(server.redeem("portal", &code, &[]).await.status, 400);
                assert_eq!(entries() - before, entries_of_a_replay);
            }
            "refresh token" => {
                let again = [own[0], own[1], ("grant_type", "refresh_token"), ("refresh_token", &refresh)];
                for status in [200, 400] {
                    assert_eq!(server.post_endpoint("access_token", &again).await.status, status);
                }
                assert_eq!(entries() - before, 1 + entries_of_a_replay);
            }
            _ => {
                server.client("/alpha", "portal", portal(60)).await;
                assert_eq!(
                    server.post_endpoint("token/revoke", &[own[0], own[1], ("token", &refresh)]).await.status,
                    200
                );
            }
        }
        for seconds in [0, 900, 3000] {
            server.advance_clock(seconds).await;
            assert!(!server.is_active("orders", &exchanged).await, "{by}, {seconds}");
            let again = server.exchange("orders", &[("subject_token", &id), ("subject_token_type", ID)]).await;
            assert_eq!(again.status, 400, "{by}, {seconds}");
        }
    }
}

/// Names of users ignore letter case, and those of clients do not.
#[apply(async_test!)]
async fn a_user_does_not_pass_for_a_client_of_the_same_name() {
    let server = services(json!({})).await;
    server.client("/alpha", "myApp", json!({"advancedOAuth2ClientConfig": {"mayActClients": ["orders"]}})).await;
    server.alpha_user("myapp").await;
    let (user, client) = (server.signed_in("myapp", "orders", "read").await.0, server.token("myApp", "read").await);
    for (named, expected) in [("myApp", [400, 200]), ("(age!myApp)", [400, 200]), ("(usr!myApp)", [200, 400])] {
        let settings = json!({"advancedOAuth2ClientConfig": {"mayActClients": ["orders"], "mayActSubjects": [named]}});
        server.client("/alpha", "portal", settings).await;
        let (alice, _) = server.signed_in("alice", "portal", "read").await;
        for (actor, status) in [&user, &client].into_iter().zip(expected) {
            let reply = server.exchange("orders", &[("subject_token", &alice), ("actor_token", actor)]).await;
            assert_eq!(reply.status, status, "{named}");
        }
    }
}

/// Alice's token lets `orders` act, but a policy may still forbid it.
#[apply(async_test!)]
async fn neither_a_pairwise_subject_nor_a_broken_script_gets_past_a_policy() {
    let server = services(json!({})).await;
    let provider =
        json!({"advancedOAuth2Config": {"supportedSubjectTypes": ["public", "pairwise"], "hashSalt": "our own salt"}});
    server.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
    let portal = json!({"coreOAuth2ClientConfig": {"scopes": ["openid", "read"]},
        "advancedOAuth2ClientConfig": {"subjectType": "Pairwise", "mayActClients": ["orders"]}});
    let orders = json!({"overrideOAuth2ClientConfig": {"providerOverridesEnabled": true, "usePolicyEngineForScope": true},
        "advancedOAuth2ClientConfig": {"grantTypes": [GrantType::TokenExchange.name()]}});
    server.client("/alpha", "portal", portal).await;
    server.client("/alpha", "orders", orders).await;
    let (_, id) = server.signed_in("alice", "portal", "openid read").await;
    assert_ne!(id_token::verified(&server.app, &"/alpha".into(), &id).expect("valid")["sub"], "alice");
    let scopes = "d60b7a71-1dc6-44a5-8e48-e4b9d92dee8b";
    let set =
        json!({"name": "oauth2Scopes", "applicationType": "iPlanetAMWebAgentService", "resourceTypeUuids": [scopes]});
    server.write("/alpha", Kind::PolicySet, &set_id("oauth2Scopes"), set).await;
    let everybody = json!({"type": "NOT", "subject": {"type": "NONE"}});
    let alice = json!({"type": "JwtClaim", "claimName": "sub", "claimValue": "alice"});
    for (name, subject, condition, status) in [
        ("allow", &everybody, Value::Null, 200),
        ("deny", &alice, Value::Null, 400),
        ("deny", &everybody, json!({"type": "Script", "scriptId": "missing"}), 500),
    ] {
        let policy = json!({"name": name, "applicationName": "oauth2Scopes", "resources": ["read"], "subject": subject,
            "resourceTypeUuid": scopes, "actionValues": {"GRANT": name == "allow"}, "condition": condition});
        server.write("/alpha", Kind::Policy, name, policy).await;
        let reply = server.exchange("orders", &[("subject_token", &id), ("subject_token_type", ID)]).await;
        assert_eq!(reply.status, status, "{}", reply.text);
    }
}

#[apply(async_test!)]
async fn an_opaque_subject_token_expires_while_the_log_is_idle() {
    let server = services(json!({"coreOAuth2ClientConfig": {"accessTokenLifetime": 60}})).await;
    let (alice, _) = server.signed_in("alice", "portal", "read").await;
    server.exchanged("orders", &alice, &[]).await;

    let expires = server.expire_while_idle(&alice).await;

    assert_eq!(server.exchange("orders", &[("subject_token", &alice)]).await.oauth2_error(), refused());
    assert!(server.app.views().log_time() >= expires);
}

//! Tests of `idtokeninfo` and WebFinger.

use super::*;

#[apply(async_test!)]
async fn a_client_can_ask_what_its_id_token_says() {
    let server = TestServer::for_oauth2().await;
    for client in ["c", "other"] {
        server.client("/alpha", client, json!({ "coreOAuth2ClientConfig": { "scopes": ["openid"] } })).await;
    }
    server.alpha_user("demo").await;
    let session = server.alpha_session("demo").await;
    let code = server.code(&session, "c", "openid", &[]).await;
    let tokens = server.redeem("c", &code, &[]).await.json();
    let id_token = tokens["id_token"].as_str().expect("one");
    let ask = async |client: &str, more: &[(&str, &str)]| {
        let pairs = [&[("client_id", client), ("client_secret", SECRET)], more].concat();
        server.post_endpoint("idtokeninfo", &pairs).await
    };
    let all = ask("c", &[("id_token", id_token)]).await.json();
    assert_eq!((&all["sub"], &all["aud"], &all["tokenName"]), (&json!("demo"), &json!("c"), &json!("id_token")));
    let some = ask("c", &[("id_token", id_token), ("claims", "sub,nothing, aud")]).await.json();
    assert_eq!(some, json!({ "sub": "demo", "aud": "c" }));

    let bad = |says: &str| error(400, "bad_request", says);
    assert_eq!(ask("c", &[]).await.oauth2_error(), bad("no id_token in request"));
    for wrong in ["x", tokens["access_token"].as_str().expect("one"), &id_token[..id_token.len() - 2]] {
        assert_eq!(ask("c", &[("id_token", wrong)]).await.oauth2_error(), bad("invalid id_token"));
    }
    let foreign = "no registered client matches audience of id_token";
    assert_eq!(ask("other", &[("id_token", id_token)]).await.oauth2_error(), error(400, "invalid_client", foreign));
    assert_eq!(server.post_endpoint("idtokeninfo", &[("id_token", id_token)]).await.json()["error"], "invalid_client");
    server.advance_clock(3601).await;
    assert_eq!(ask("c", &[("id_token", id_token)]).await.oauth2_error(), bad("id_token has expired"));

    let open = json!({ "advancedOIDCConfig": { "idTokenInfoClientAuthenticationEnabled": false } });
    server.write("/alpha", Kind::Service, provider::PROVIDER, open).await;
    let reply = server.post_endpoint("idtokeninfo", &[("id_token", id_token)]).await;
    assert_eq!(reply.oauth2_error(), bad("id_token has expired"));
}

#[apply(async_test!)]
async fn webfinger_leads_to_the_issuer_when_it_is_on() {
    let server = TestServer::for_oauth2().await;
    let ask = async |query: &str| {
        let response = server.get(&format!("/am/.well-known/webfinger?realm=/alpha{query}")).send().await;
        (response.status, response.json())
    };
    let account = "&resource=acct:bjensen@example.com&rel=http://openid.net/specs/connect/1.0/issuer";
    assert_eq!(ask(account).await.0, 404);
    let on = json!({ "coreOIDCConfig": { "oidcDiscoveryEndpointEnabled": true } });
    server.write("/alpha", Kind::Service, provider::PROVIDER, on).await;
    let (status, found) = ask(account).await;
    assert_eq!((status, &found["subject"]), (200, &json!("acct:bjensen@example.com")));
    assert_eq!(found["links"][0]["href"], ISSUER);
    for wrong in ["", "&resource=acct:a@b", "&resource=x&rel=http://openid.net/specs/connect/1.0/issuer"] {
        let (status, body) = ask(wrong).await;
        assert_eq!((status, &body["error"]), (400, &json!("bad_request")), "{wrong}");
    }
}

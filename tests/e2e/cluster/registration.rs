//! A client that registers, changes and deletes itself at different nodes (RFC 7591, RFC 7592).

use crate::harness::Cluster;
use futures_util::future::join_all;
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};

fn text<'v>(answer: &'v Value, name: &str) -> &'v str {
    answer[name].as_str().unwrap_or_else(|| panic!("no {name}: {answer}"))
}

/// G2, G3, G4: each answer is true on all nodes at once, and a registration access token buys one update.
#[actix_web::test]
async fn a_registration_is_the_same_on_all_nodes() {
    let cluster = Cluster::of(3).await;
    let scopes = json!({ "scopes": ["dynamic_client_registration", "am-introspect-all-tokens"],
        "defaultScopes": ["dynamic_client_registration"] });
    cluster
        .register(0, &cluster.admin(0).await, "root", "registrar", json!({ "coreOAuth2ClientConfig": scopes }))
        .await;
    let send = async |n: usize, method: Method, query: &str, token: &str, body: Option<Value>| {
        let request = cluster.request(n, method, &format!("/oauth2/register{query}")).bearer_auth(token);
        let answer = body.iter().fold(request, |request, body| request.json(body)).send().await.expect("an answer");
        (answer.status(), answer.json::<Value>().await.unwrap_or_default())
    };
    let metadata = json!({ "grant_types": ["client_credentials"], "scope": "profile",
        "token_endpoint_auth_method": "client_secret_post" });
    let initial = cluster.issue(0, "registrar").await.expect("a token");
    let (_, created) = send(1, Method::POST, "", &initial, Some(metadata.clone())).await;
    let [id, secret, first] = ["client_id", "client_secret", "registration_access_token"].map(|it| text(&created, it));
    let asked =
        [("grant_type", "client_credentials"), ("scope", "profile"), ("client_id", id), ("client_secret", secret)];
    let (_, tokens) = cluster.form(2, "/oauth2/access_token", &asked).await.expect("an answer");
    let (token, own) = (text(&tokens, "access_token"), format!("?client_id={id}"));

    let updates = join_all((0..12).map(|n| {
        let mut next = metadata.clone();
        (next["client_id"], next["client_name"]) = (id.into(), n.to_string().into());
        send(n % 3, Method::PUT, &own, first, Some(next))
    }));
    let (won, lost): (Vec<_>, Vec<_>) = updates.await.into_iter().partition(|(status, _)| *status == StatusCode::OK);
    let [(_, updated)] = &won[..] else { panic!("{won:?} {lost:?}") };
    assert!(lost.iter().all(|(status, _)| *status == StatusCode::UNAUTHORIZED), "{lost:?}");
    let second = text(updated, "registration_access_token");
    for n in 0..3 {
        assert_eq!(send(n, Method::GET, &own, second, None).await.1["client_name"], text(updated, "client_name"));
        assert_eq!(cluster.is_active(n, "registrar", token).await, Ok(true));
    }

    assert_eq!(send(2, Method::DELETE, &own, second, None).await.0, StatusCode::NO_CONTENT);
    for n in 0..3 {
        assert_eq!(cluster.is_active(n, "registrar", token).await, Ok(false));
        assert_eq!(send(n, Method::GET, &own, second, None).await.0, StatusCode::UNAUTHORIZED);
        let (_, refused) = cluster.form(n, "/oauth2/access_token", &asked).await.expect("an answer");
        assert_eq!(refused["error"], "invalid_client");
    }
}

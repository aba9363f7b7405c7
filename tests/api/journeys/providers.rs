use crate::support::{
    TestServer,
    provider::{FakeProvider, SECRET, setup},
};
use quorate_authn::providers::{Provider, ProviderResponse, Request, settings::ProviderSettings, vendor::Vendor};
use quorate_policy::api::LoginRequirement;
use reqwest::Url;
use serde_json::{Value, json};
use std::net::TcpListener;

async fn asked(server: &TestServer, provider: &Provider) -> (Request, String) {
    provider
        .request(&server.app, "there", "https://us.example/back".into(), LoginRequirement::default())
        .await
        .expect("a request")
}

#[apply(async_test!)]
async fn a_provider_gets_each_parameter_once_and_only_those_that_it_knows() {
    let server = setup().await;
    for (vendor, scope, expected) in [
        (Vendor::Standard, "openid", "tenant=1 max_age=0 prompt=login"),
        (Vendor::Google, "openid", "tenant=1 prompt=consent max_age=0"),
        (Vendor::GitHub, "user", "tenant=1 prompt=consent"),
    ] {
        let stored =
            json!({"scopes": [scope], "authorizationEndpoint": "http://127.0.0.1/authorize?tenant=1&prompt=consent"});
        let provider = Provider::new(ProviderSettings { vendor, ..ProviderSettings::read(&stored) });
        let new_login = LoginRequirement { mfa: true, max_age: Some(0) };
        let (_, url) = provider.request(&server.app, "there", String::new(), new_login).await.expect("a request");

        let is_compared =
            |pair: &&str| ["tenant", "prompt", "max_age", "acr"].iter().any(|name| pair.starts_with(name));
        assert_eq!(url.split(['?', '&']).filter(is_compared).collect::<Vec<_>>().join(" "), expected);
    }
}

fn answer(address: &str) -> ProviderResponse {
    let pairs: std::collections::BTreeMap<_, _> =
        Url::parse(address).expect("an address").query_pairs().into_owned().collect();
    ProviderResponse { state: pairs["state"].clone(), code: pairs.get("code").cloned(), ..ProviderResponse::default() }
}

/// OpenID Connect Core §3.1.3.7 and §5.3.2: each row changes one claim.
#[apply(async_test!)]
async fn only_what_the_provider_says_about_this_request_counts() {
    let server = setup().await;
    let there = FakeProvider::open(&server).await;
    let provider = |more: Value| {
        let mut said = json!({ "clientId": "us", "scopes": ["openid"],
            "wellKnownEndpoint": format!("{}/.well-known/openid-configuration", there.url) });
        said.as_object_mut().expect("an object").extend(more.as_object().cloned().expect("an object"));
        Provider::new(ProviderSettings::read(&said))
    };
    let ann = json!({ "sub": "7", "email": "ann@example.com" });
    for (more, of_token, expected) in [
        (json!({}), json!({}), Ok("7")),
        (json!({ "issuer": "http://127[.]0.*", "issuerComparisonCheckType": "REGEX" }), json!({}), Ok("7")),
        (json!({}), json!({ "aud": ["us", "them"], "azp": "us" }), Ok("7")),
        (json!({}), json!({ "aud": "them" }), Err("its ID token is for another client")),
        (json!({}), json!({ "aud": ["us", "them"] }), Err("its ID token is for another client")),
        (json!({}), json!({ "azp": "them" }), Err("its ID token is for another client")),
        (
            json!({}),
            json!({ "iss": "https://other.example" }),
            Err("its ID token has another issuer than is configured"),
        ),
        (json!({}), json!({ "nonce": "x" }), Err("its ID token belongs to another request")),
        (json!({}), json!({ "nonce": null }), Err("its ID token belongs to another request")),
        (json!({}), json!({ "exp": 1 }), Err("its ID token has expired")),
        (json!({}), json!({ "iat": 99_999_999_999_u64 }), Err("its ID token is from the future")),
        (json!({}), json!({ "sub": "8" }), Err("its profile is that of somebody else")),
        (
            json!({ "authenticationIdKey": "email" }),
            json!({}),
            Err("it has not verified the address that is its authenticationIdKey"),
        ),
        (
            json!({ "authenticationIdKey": "oid" }),
            json!({}),
            Err("its profile has no oid, which is its authenticationIdKey"),
        ),
    ] {
        let provider = provider(more.clone());
        let (request, address) = asked(&server, &provider).await;
        let back = there.sign_in_as(&address, &ann, &of_token);
        let profile = provider.profile(&server.app, &"/".into(), Some(SECRET), &request, &answer(&back)).await;
        let subject = profile.map(|profile| profile.subject).map_err(|error| error.to_string());
        let expected = expected.map(str::to_owned).map_err(str::to_owned);
        assert_eq!(subject, expected, "{more} {of_token}");
    }
}

#[apply(async_test!)]
async fn an_answer_counts_for_its_request() {
    let server = setup().await;
    let there = FakeProvider::open(&server).await;
    let said = json!({ "clientId": "us", "scopes": ["openid"],
        "wellKnownEndpoint": format!("{}/.well-known/openid-configuration", there.url) });
    let provider = Provider::new(ProviderSettings::read(&said));
    let ann = json!({ "sub": "7" });
    let ((first, address), (second, _)) = (asked(&server, &provider).await, asked(&server, &provider).await);
    let good = answer(&there.sign_in(&address, &ann));
    let app = &server.app;
    let ask = async |request: &Request, answer: &ProviderResponse| {
        provider
            .profile(app, &"/".into(), Some(SECRET), request, answer)
            .await
            .map(|profile| profile.subject)
            .map_err(|it| it.to_string())
    };
    let told = |text: &str| Err(text.to_owned());
    assert_eq!(ask(&second, &good).await, told("its answer belongs to another request"));
    // Somebody else's code in one's own answer: the verifier does not fit, and the code is used up.
    let forged = ProviderResponse { state: second.state.clone(), ..good.clone() };
    assert_eq!(ask(&second, &forged).await, told("its token endpoint answered 400 invalid_grant"));
    assert_eq!(ask(&first, &good).await, told("its token endpoint answered 400 invalid_grant"));
    for (wrong, says) in [
        (
            ProviderResponse { iss: Some("https://other.example".into()), ..good.clone() },
            "another provider has answered",
        ),
        (ProviderResponse { error: Some("access_denied\nx".into()), ..good.clone() }, "it answered access_deniedx"),
        (ProviderResponse { code: None, ..good.clone() }, "its answer has no code"),
    ] {
        assert_eq!(ask(&first, &wrong).await, told(says));
    }
    let (third, address) = asked(&server, &provider).await;
    let good = answer(&there.sign_in(&address, &ann));
    assert_eq!(ask(&third, &good).await, Ok("7".to_owned()));
}

#[apply(async_test!)]
async fn a_provider_that_is_away_or_not_secure_is_named() {
    let server = setup().await;
    let closed = TcpListener::bind("127.0.0.1:0").expect("a port").local_addr().expect("an address");
    let closed = format!("http://{closed}");
    let said = json!({ "clientId": "us", "authorizationEndpoint": closed, "tokenEndpoint": closed });
    let provider = Provider::new(ProviderSettings::read(&said));
    let (request, _) = asked(&server, &provider).await;
    let answer =
        ProviderResponse { state: request.state.clone(), code: Some("x".into()), ..ProviderResponse::default() };
    let failed =
        provider.profile(&server.app, &"/".into(), Some(SECRET), &request, &answer).await.expect_err("nobody is there");
    assert!(failed.to_string().starts_with("its token endpoint at 127.0.0.1 does not answer"), "{failed}");
    let ordinary = TestServer::for_journeys().await;
    let failed =
        provider.profile(&ordinary.app, &"/".into(), Some(SECRET), &request, &answer).await.expect_err("no https");
    assert!(failed.to_string().ends_with("only https is allowed"), "{failed}");
}

/// Each row behaves as the provider's documentation says. Only that provider's type accepts it.
#[apply(async_test!)]
async fn deviations_are_accepted_from_their_provider_only() {
    let server = setup().await;
    let there = FakeProvider::open(&server).await;
    let (url, oidc, graph) = (&there.url, json!({"sub": "7"}), json!({"id": "7"}));
    let tenants = json!({"issuer": "https://login.example/{tenantid}/v2.0"});
    let of_tenant =
        |tid| json!({"iss": "https://login.example/t1/v2.0", "tid": tid, "sub": "pairwise", "oid": "0000-7"});
    let rows = [
        ("linkedIn", json!({}), &oidc, json!({"nonce": null}), [true, false]),
        ("linkedIn", json!({}), &oidc, json!({"nonce": "other"}), [false, false]),
        ("google", json!({}), &oidc, json!({"azp": "android"}), [true, false]),
        ("google", json!({}), &oidc, json!({"azp": "us", "aud": "them"}), [false, false]),
        ("google", json!({}), &oidc, json!({"iss": url.trim_start_matches("http://")}), [true, false]),
        ("microsoft", json!({"wellKnownEndpoint": null, "scopes": ["openid"]}), &graph, json!({}), [true, false]),
        ("microsoft", json!({}), &graph, json!({"sub": "pairwise", "oid": "8"}), [false, false]),
        ("microsoft", tenants.clone(), &graph, of_tenant("t1"), [true, false]),
        ("microsoft", tenants, &graph, of_tenant("t2"), [false, false]),
        ("apple", json!({"useUserInfo": false}), &json!({"sub": "other"}), oidc.clone(), [true, true]),
        ("github", json!({"wellKnownEndpoint": null}), &json!({"id": 7}), json!({}), [true, true]),
    ];
    for (row, (vendor, settings, profile, id_token, expected)) in rows.into_iter().enumerate() {
        for (kind, is_accepted) in [vendor, "oidc"].into_iter().zip(expected) {
            let endpoints = json!({"clientId": "us", "wellKnownEndpoint": format!("{url}/.well-known/openid-configuration"),
                "authorizationEndpoint": url, "tokenEndpoint": format!("{url}/token"), "userInfoEndpoint": format!("{url}/userinfo")});
            let path = format!("/realm-config/services/SocialIdentityProviders/{kind}Config/there");
            assert_eq!(
                server.admin_send("PUT", &path, crate::support::oauth2::merged(endpoints, &settings)).await.status,
                201
            );
            let provider = quorate_authn::providers::all(&server.app, &"/".into()).remove(0).provider;
            let (request, address) = asked(&server, &provider).await;
            assert_eq!(
                [address.contains("code_challenge"), address.contains("form_post")],
                [kind != "linkedIn", kind == "apple"]
            );
            let back = answer(&there.sign_in_as(&address, profile, &id_token));
            let subject = provider
                .profile(&server.app, &"/".into(), Some(SECRET), &request, &back)
                .await
                .map(|profile| profile.subject);
            assert_eq!(subject.as_deref().ok(), is_accepted.then_some("7"), "row {row}, {kind}: {subject:?}");
            assert_eq!(server.admin("DELETE", &path).send().await.status, 200);
        }
    }
}

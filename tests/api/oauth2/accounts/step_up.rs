//! APIs and clients that require a stronger or more recent login (RFC 9470).

use super::*;
use quorate_app::identity::mfa::CLASS;

/// Returns a realm without an MFA policy, with the API `pay`, and the secret of the user's authenticator app.
async fn setup(format: &str) -> (Realm, Vec<u8>) {
    let realm = Realm::new().await;
    let (secret, _) = realm.enrol().await;
    realm.mfa_policy("off").await;
    let api = json!({"scopes": ["read", "send"], "tokenFormat": format, "tokenLifetime": 3600, "introspectors": ["c"],
        "access": [{"client": "c", "user": "*", "scopes": ["read"]},
            {"client": "c", "user": "*", "scopes": ["send"], "mfa": true, "maxAge": 300}],
        "routes": [{"path": "/balance", "scopes": ["read"]}, {"path": "/cards", "scopes": ["read"], "mfa": true},
            {"path": "/payments", "scopes": ["send"]}]});
    realm.set("apis/pay", api).await;
    (realm, secret)
}

impl Realm {
    /// Returns the status of a gateway's check, and its challenge.
    async fn check(&self, tokens: &Response, path: &str) -> (u16, String) {
        let check = self.get(&format!("{ALPHA}/apis/pay/ext-authz{path}")).bearer(&tokens.field("access_token"));
        let response = check.send().await;
        (response.status, response.header_text("www-authenticate").to_owned())
    }

    async fn authorize(&self, session: &str, scope: &str, more: &[(&str, &str)]) -> Page {
        let pairs = [("client_id", "c"), ("response_type", "code"), ("scope", scope), ("redirect_uri", CALLBACK)];
        self.browser(session).open(&format!("{ALPHA}/authorize?{}", form(&[&pairs, more].concat()))).await
    }
}

#[apply(async_test!)]
async fn the_challenge_names_the_login_with_which_the_request_passes() {
    for format in ["jwt", "opaque"] {
        let (realm, secret) = setup(format).await;
        let weak = token(&realm.with_password("").await);
        let tokens = realm.issued(&weak, "api://pay/read").await;
        assert_eq!(realm.check(&tokens, "/balance").await.0, 200);
        for (path, more) in [("/cards", ""), ("/payments", "max_age=\"300\"")] {
            let (status, challenge) = realm.check(&tokens, path).await;
            let parts = ["error=\"insufficient_user_authentication\"", &format!("acr_values=\"{CLASS}\""), more];
            assert!(status == 401 && parts.iter().all(|part| challenge.contains(part)), "{path}: {challenge}");
        }
        for (scope, more) in [("api://pay/read", &[("acr_values", CLASS)][..]), ("api://pay/send", &[])] {
            assert!(realm.authorize(&weak, scope, more).await.leads_to().contains("mfa=true"), "{scope}");
        }

        let strong = realm.with_code("?mfa=true", &secret).await;
        let tokens = realm.issued(&strong, "api://pay/read api://pay/send").await;
        assert_eq!([realm.check(&tokens, "/cards").await.0, realm.check(&tokens, "/payments").await.0], [200; 2]);
        let told = realm.introspect("c", &tokens.field("access_token")).await;
        assert_eq!([&told["acr"], &told["amr"]], [&json!(CLASS), &json!(["pwd", "otp", "mfa"])]);
        assert!(told["auth_time"].is_u64() && told["quorate_api"]["name"] == "pay", "{told}");

        realm.advance_clock(301).await;
        for tokens in [&tokens, &realm.refresh(&tokens).await] {
            let (status, challenge) = realm.check(tokens, "/payments").await;
            assert!(status == 401 && challenge.contains("max_age=\"300\""), "{status} {challenge}");
            assert_eq!(realm.check(tokens, "/cards").await.0, 200);
        }
    }
}

#[apply(async_test!)]
async fn no_parameter_or_grant_gets_around_the_classes_that_a_client_accepts() {
    let (realm, secret) = setup("jwt").await;
    let mapping = json!({"advancedOIDCConfig": {"loaMapping": {"pwd": "ldapService"}}});
    realm.set("realm-config/services/oauth-oidc", mapping).await;
    let weak = token(&realm.with_password("").await);
    let earlier = realm.issued(&weak, "openid").await;
    realm.configure_client(json!({"coreOpenIDClientConfig": {"acceptedAcrValues": [CLASS]}})).await;
    for more in [&[][..], &[("acr_values", "pwd")], &[("acr_values", "unknown")]] {
        assert!(realm.authorize(&weak, "openid", more).await.leads_to().contains("mfa=true"), "{more:?}");
    }
    let password = [("grant_type", "password"), ("username", "demo"), ("password", PASSWORD), ("scope", "read")];
    assert_eq!(realm.as_client("access_token", &password).await.oauth2_error().1, "invalid_grant");
    assert_eq!(realm.refresh(&earlier).await.oauth2_error().1, "invalid_grant");
    let tokens = realm.issued(&realm.with_code("?mfa=true", &secret).await, "openid").await;
    assert_eq!(realm.id_token_of(&tokens.json())["acr"], CLASS);
    assert_eq!(realm.refresh(&tokens).await.status, 200);
}

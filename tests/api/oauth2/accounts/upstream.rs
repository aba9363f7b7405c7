//! Logins at a provider, and assertions: their time is the issuer's, and a realm can trust a provider's MFA.

mod factor;

use super::{
    challenges::{ORIGIN, authorization_url, check, copied},
    *,
};
use crate::support::{Options, journeys::Plan, memory::small_options, provider::FakeProvider};
use quorate_app::{app::site::Compat, identity::mfa::CLASS, state::user_profile::ALIASES};
use reqwest::Url;

const DAY: u64 = 86_400;
const OKTA_MFA: &str = "urn:okta:loa:2fa:any";
const PROVIDER: &str = "realm-config/services/SocialIdentityProviders/oidcConfig/idp";
const NO_FACTOR: &str = "did not confirm a recent second factor";

/// Parameters of a request or a response.
type Parameters = BTreeMap<String, String>;

/// A realm whose default journey is a login at the provider `idp`, where `demo` has the account `7`.
struct Federation {
    realm: Realm,
    provider: FakeProvider,
}

/// What a browser has seen on its way.
struct Trip {
    /// Its requests to the provider.
    requests: Vec<Parameters>,
    /// The redirect to the client, or a page that waits for the user.
    last: Page,
}

impl Trip {
    /// Returns a parameter of each request to the provider.
    fn sent(&self, name: &str) -> Vec<&str> {
        self.requests.iter().map(|request| request.get(name).map_or("", String::as_str)).collect()
    }
}

impl Federation {
    async fn new(settings: Value) -> Self {
        Self::with(Options::default(), settings).await
    }

    async fn with(options: Options, settings: Value) -> Self {
        let compat = Compat { backchannel_to_loopback: true, ..Compat::default() };
        let site = SiteSettings { compat, ..testing::site_settings() };
        let realm = Realm::on(TestServer::with(Options { site, ..options }).await).await;
        let provider = FakeProvider::open(&realm).await;
        provider.join(&realm, "/alpha", "idp", settings).await;
        realm.set("users/demo", json!({ (ALIASES.name): ["idp-7"] })).await;

        let plan: [Plan<'_>; 2] = [
            ("idp", "SocialProviderHandlerNode", json!({}), &[("ACCOUNT_EXISTS", "SUCCESS"), ("NO_ACCOUNT", "create")]),
            ("create", "CreateObjectNode", json!({}), &[("CREATED", "SUCCESS"), ("FAILURE", "FAILURE")]),
        ];
        realm.tree_with(&"/alpha".into(), "Social", &plan, json!({})).await;
        realm.set("realm-config/authentication", json!({"core": {"orgConfig": "Social"}})).await;

        let rule = |scope: &str, login: Value| merged(json!({"client": "c", "user": "*", "scopes": [scope]}), &login);
        let api = json!({"scopes": ["read", "recent", "strong"],
            "access": [rule("read", json!({})), rule("recent", json!({"maxAge": 300})), rule("strong", json!({"mfa": true}))],
            "routes": [{"path": "/recent", "scopes": ["recent"]}, {"path": "/strong", "scopes": ["strong"]}]});
        realm.set("apis/pay", api).await;
        Self { realm, provider }
    }

    fn now(&self) -> u64 {
        self.realm.app.views().now().unix_secs()
    }

    /// Follows redirects and consent pages. `id_token` returns the provider's further claims for a request.
    async fn follow(&self, browser: &Browser<'_>, mut page: Page, id_token: impl Fn(&Parameters) -> Value) -> Trip {
        let mut requests = Vec::new();
        for _ in 0..20 {
            page = match page.leads_to() {
                "" if page.action.contains("/authorize") => browser.fill(&page, &[("decision", "allow")]).await,
                to if to.is_empty() || to.starts_with(CALLBACK) => return Trip { requests, last: page },
                to if to.starts_with(&self.provider.url) => {
                    let request: Parameters = Url::parse(to).expect("a URL").query_pairs().into_owned().collect();
                    let claims = merged(json!({"sub": "7"}), &id_token(&request));
                    let profile = json!({"sub": claims["sub"], "preferred_username": "newcomer"});
                    requests.push(request);
                    browser.open(self.provider.sign_in_as(to, &profile, &claims).trim_start_matches(ORIGIN)).await
                }
                to => browser.open(to.trim_start_matches(ORIGIN)).await,
            };
        }
        panic!("the redirects do not end: {requests:?}");
    }

    async fn open(&self, browser: &Browser<'_>, url: &str, id_token: impl Fn(&Parameters) -> Value) -> Trip {
        self.follow(browser, browser.open(url).await, id_token).await
    }

    /// Follows an authorization request in a new browser.
    async fn authorize(&self, parameters: &[(&str, &str)], id_token: impl Fn(&Parameters) -> Value) -> Trip {
        self.open(&Browser::new(&self.realm), &authorization_url(parameters), id_token).await
    }

    /// Signs in with MFA for an account at the provider, and returns the session.
    async fn sign_in_with_mfa(&self, account: &str) -> String {
        let browser = Browser::new(&self.realm);
        let claims = |_: &Parameters| json!({"sub": account, "amr": ["mfa"], "auth_time": self.now()});
        self.open(&browser, &authorization_url(&[("scope", "openid")]), claims).await;

        browser.cookies.borrow()["iPlanetDirectoryPro"].clone()
    }

    /// Returns the response to an assertion for `demo`.
    async fn assert_user(&self, auth_time: &Value) -> Response {
        let now = self.now();
        let claims = json!({"iss": assertions::IDP, "sub": "demo", "aud": ISSUER, "jti": auth_time.to_string(),
            "iat": now, "exp": now + 300, "auth_time": auth_time});
        let assertion = assertions::signed(&self.realm, Algorithm::ES384, &claims);
        let grant = [
            ("grant_type", GrantType::JwtBearer.name()),
            ("assertion", &assertion),
            ("scope", "api://pay/read api://pay/recent"),
        ];

        self.realm.as_client("access_token", &grant).await
    }

    async fn tokens(&self, trip: &Trip) -> Response {
        assert!(trip.last.leads_to().starts_with(CALLBACK), "{}", trip.last.shown());
        let response = trip.last.redirected(CALLBACK);
        self.realm.redeem("c", response.get("code").unwrap_or_else(|| panic!("{response:?}")), &[]).await
    }

    async fn id_token(&self, trip: &Trip) -> Value {
        self.realm.id_token_of(&self.tokens(trip).await.json())
    }

    async fn check(&self, trip: &Trip, path: &str) -> Response {
        check(&self.realm, &self.tokens(trip).await.field("access_token"), path).await
    }

    /// Returns the claims of a provider whose session is three days old, and which starts a new one if the request
    /// has the parameter `obeyed`.
    fn with_old_session(&self, obeyed: &'static str) -> impl Fn(&Parameters) -> Value {
        move |request| json!({"auth_time": self.now() - if request.contains_key(obeyed) { 0 } else { 3 * DAY }})
    }

    /// Returns the claims of a provider that verifies a second factor only on request.
    fn like_okta(&self) -> impl Fn(&Parameters) -> Value {
        |request| match request.get("acr_values").is_some_and(|class| class == OKTA_MFA) {
            true => json!({"auth_time": self.now(), "acr": OKTA_MFA, "amr": ["pwd", "mfa", "otp"]}),
            false => json!({"auth_time": self.now(), "acr": "urn:okta:loa:1fa:any", "amr": ["pwd"]}),
        }
    }
}

fn has_mfa(id_token: &Value) -> bool {
    id_token["amr"].as_array().is_some_and(|methods| methods.contains(&json!("mfa")))
}

#[apply(async_test!)]
async fn a_challenge_for_an_old_login_reaches_the_provider() {
    let it = Federation::new(json!({})).await;
    for (obeyed, max_ages, prompts) in [("max_age", &["300"][..], &[""][..]), ("prompt", &["300", "0"], &["", "login"])]
    {
        let browser = Browser::new(&it.realm);
        let url = authorization_url(&[("scope", "api://pay/read")]);
        let first = it.open(&browser, &url, it.with_old_session(obeyed)).await;
        assert_eq!(first.sent("max_age"), [""]);
        let denial = it.check(&first, "/recent").await;
        assert_eq!(denial.status, 401);

        let url = authorization_url(&copied(denial.header_text("www-authenticate")));
        let second = it.open(&browser, &url, it.with_old_session(obeyed)).await;
        assert_eq!([second.sent("max_age"), second.sent("prompt")], [max_ages, prompts]);
        assert_eq!(it.check(&second, "/recent").await.status, 200);
    }
}

#[apply(async_test!)]
async fn the_token_has_the_time_of_the_login_at_the_provider() {
    let it = Federation::new(json!({})).await;
    it.realm.mfa_policy("optional").await;
    let time = it.now() - 100;
    for (subject, max_age) in [("7", None), ("7", Some("300")), ("without an account", None)] {
        let request: Vec<_> = [("scope", "openid")].into_iter().chain(max_age.map(|age| ("max_age", age))).collect();
        let trip = it.authorize(&request, |_| json!({"sub": subject, "auth_time": time, "amr": ["pwd"]})).await;
        let id_token = it.id_token(&trip).await;
        assert_eq!(id_token["auth_time"], time, "{request:?}");
        assert_eq!(trip.requests.len(), 1);
    }
}

#[apply(async_test!)]
async fn a_new_login_is_requested_with_prompt_and_max_age() {
    let it = Federation::new(json!({})).await;
    let by_client = it.authorize(&[("scope", "openid"), ("prompt", "login")], it.with_old_session("prompt")).await;
    assert!(it.id_token(&by_client).await["auth_time"].as_u64() > Some(it.now() - 60));

    let url = format!("{LOGIN}?realm=/alpha&ForceAuth=true");
    let forced = it.open(&Browser::new(&it.realm), &url, it.with_old_session("prompt")).await;
    for trip in [by_client, forced] {
        assert_eq!([trip.sent("prompt"), trip.sent("max_age")], [["login"], ["0"]]);
    }
}

#[apply(async_test!)]
async fn a_provider_that_reports_no_recent_login_meets_no_max_age() {
    let it = Federation::new(json!({})).await;
    let plain_oauth2 = json!({"scopes": ["email"], "wellKnownEndpoint": "", "clientId": "us", "formerIssuer": it.provider.url,
        "authorizationEndpoint": format!("{}/authorize", it.provider.url),
        "tokenEndpoint": format!("{}/token", it.provider.url), "userInfoEndpoint": format!("{}/userinfo", it.provider.url)});

    for (settings, auth_time, cause) in [
        (None, json!(it.now() - DAY), "older"),
        (None, Value::Null, "auth_time"),
        (None, json!(it.now() + 3600), "auth_time"),
        (None, json!(it.now() * 1000), "auth_time"),
        (None, json!("now"), "auth_time"),
        (Some(plain_oauth2), json!(it.now()), "auth_time"),
    ] {
        if let Some(settings) = settings {
            it.realm.set(PROVIDER, settings).await;
        }
        let claims = |_: &Parameters| json!({"auth_time": auth_time});

        for demand in [("max_age", "300"), ("prompt", "login")] {
            let response = it.authorize(&[("scope", "openid"), demand], claims).await.last.redirected(CALLBACK);
            assert_eq!(response.get("error").map(String::as_str), Some("login_required"), "{auth_time} {demand:?}");
            assert!(response["error_description"].contains(cause), "{auth_time}: {response:?}");
        }

        let trip = it.authorize(&[("scope", "api://pay/read api://pay/recent")], claims).await;
        assert_eq!(it.check(&trip, "/recent").await.status, 401, "{auth_time}");
    }
}

#[apply(async_test!)]
async fn the_device_page_does_not_loop() {
    let it = Federation::new(json!({})).await;
    let device = it.realm.as_client("device/code", &[("scope", "openid"), ("max_age", "300")]).await;

    let url = format!("{ALPHA}/device/user?user_code={}", device.field("user_code"));
    let trip = it.open(&Browser::new(&it.realm), &url, |_| json!({})).await;
    assert_eq!(trip.sent("max_age").last(), Some(&"300"));
    trip.last.assert_says("auth_time");
}

#[apply(async_test!)]
async fn the_lifetime_of_a_grant_counts_from_the_response_of_the_provider() {
    let it = Federation::new(json!({})).await;
    it.realm.set("realm-config/services/oauth-oidc", json!({"coreOAuth2Config": {"maxGrantLifetime": 600}})).await;
    let url = authorization_url(&[("scope", "openid")]);

    for auth_time in [Value::Null, json!(it.now() - DAY)] {
        let claims = |_: &Parameters| json!({"auth_time": auth_time});
        let browser = Browser::new(&it.realm);
        let trip = it.open(&browser, &url, claims).await;
        assert_eq!(trip.sent("max_age"), [""], "{auth_time}");

        let refreshed = it.realm.refresh(&it.tokens(&trip).await).await;
        assert_eq!(refreshed.status, 200, "{}", refreshed.text);
        assert_eq!(it.assert_user(&auth_time).await.status, 200, "{auth_time}");

        it.realm.advance_clock(601).await;
        assert_eq!(it.realm.refresh(&refreshed).await.oauth2_error().1, "invalid_grant");
        let again = it.open(&browser, &url, claims).await;
        assert_eq!(again.requests.len(), 1, "the session is too old for a new grant");
        assert_eq!(it.tokens(&again).await.status, 200);
    }

    for max_age in ["600", "86400"] {
        let trip = it.authorize(&[("scope", "openid"), ("max_age", max_age)], |_| json!({})).await;
        assert_eq!(trip.last.redirected(CALLBACK)["error"], "login_required");
    }
}

#[apply(async_test!)]
async fn a_leaver_whom_nothing_reports_cannot_refresh_after_a_week() {
    const SETTING: &str = "security.upstreamGrantLifetime";

    for manages_users in [true, false] {
        let mut it = Federation::new(json!({"managesUsers": manages_users})).await;
        let trip = it.authorize(&[("scope", "openid")], |_| json!({})).await;
        let tokens = it.tokens(&trip).await;

        it.realm.advance_clock(6 * DAY).await;
        let refreshed = it.realm.refresh(&tokens).await;
        assert_eq!(refreshed.status, 200, "{}", refreshed.text);

        it.realm.advance_clock(2 * DAY).await;
        assert_eq!(it.realm.refresh(&refreshed).await.status, if manages_users { 400 } else { 200 });

        it.realm.server.admin = it.realm.session(&"/".into(), Kind::User, "amadmin").await;
        assert_eq!(it.realm.finding(SETTING).await, None);

        it.realm.set("realm-config/authentication", json!({"security": {"upstreamGrantLifetime": 0}})).await;
        assert_eq!(it.realm.finding(SETTING).await.is_some(), manages_users);
    }
}

#[apply(async_test!)]
async fn a_realm_of_an_earlier_release_counts_a_missing_time_as_now() {
    const SETTING: &str = "security.recentLoginNeedsAuthTime";
    let it = Federation::new(json!({})).await;
    assert_eq!(it.realm.finding(SETTING).await, None);
    it.realm.set_security("recentLoginNeedsAuthTime", false).await;
    assert!(it.realm.finding(SETTING).await.is_some());

    for (auth_time, is_met) in [(Value::Null, true), (json!(it.now() - DAY), false)] {
        for demand in [("max_age", "300"), ("prompt", "login")] {
            let trip = it.authorize(&[("scope", "openid"), demand], |_| json!({"auth_time": auth_time})).await;
            assert_eq!(trip.last.redirected(CALLBACK).contains_key("code"), is_met, "{auth_time} {demand:?}");
        }

        let token = it.assert_user(&auth_time).await.field("access_token");
        assert_eq!(check(&it.realm, &token, "/recent").await.status == 200, is_met, "{auth_time}");
    }
}

#[apply(async_test!)]
async fn a_slow_clock_at_the_provider_does_not_hide_a_new_login() {
    let it = Federation::new(json!({})).await;
    for (lag, age, is_met) in [(20, 20, true), (20, 50, false), (300, 300, false)] {
        let claims = |_: &Parameters| json!({"iat": it.now() - lag, "auth_time": it.now() - age});
        let trip = it.authorize(&[("scope", "openid"), ("prompt", "login")], claims).await;
        assert_eq!(trip.last.redirected(CALLBACK).contains_key("code"), is_met, "{lag} {age}");
    }
}

#[apply(async_test!)]
async fn the_methods_of_a_provider_are_reported_only_with_trusted_mfa() {
    for (settings, is_reported) in [(json!({}), false), (json!({"trustedMfaAmrValues": ["mfa"]}), true)] {
        let it = Federation::new(settings).await;
        it.realm.mfa_policy("optional").await;
        let trip = it.authorize(&[("scope", "openid")], |_| json!({"amr": ["hwk", "otp", "mfa"]})).await;

        let methods = it.id_token(&trip).await["amr"].to_string();
        assert_eq!([methods.contains("hwk"), methods.contains("otp")], [is_reported; 2], "{methods}");
    }
}

#[apply(async_test!)]
async fn only_a_missing_time_can_be_assumed_to_be_now() {
    let it = Federation::new(json!({"assumeFreshLogin": true})).await;
    for (auth_time, is_met) in [(Value::Null, true), (json!(it.now() - DAY), false), (json!(it.now() + DAY), false)] {
        let trip = it.authorize(&[("scope", "openid"), ("prompt", "login")], |_| json!({"auth_time": auth_time})).await;
        assert_eq!(trip.last.redirected(CALLBACK).contains_key("code"), is_met, "{auth_time}");
    }
}

#[apply(async_test!)]
async fn a_providers_mfa_counts_only_with_a_trusted_value() {
    let entra = json!({"amr": ["pwd", "rsa", "mfa"]});
    for (settings, claims, is_trusted) in [
        (json!({}), &entra, false),
        (json!({"trustedMfaAmrValues": ["mfa"]}), &entra, true),
        (json!({"trustedMfaAmrValues": ["mfa"]}), &json!({"amr": ["pwd", "wiaormfa"], "acr": "mfa"}), false),
        (json!({"trustedMfaAcrValues": ["gold", "2"]}), &json!({"acr": "2"}), true),
        (json!({"trustedMfaAcrValues": ["gold", "2"]}), &json!({"acr": "1", "amr": ["mfa"]}), false),
    ] {
        let it = Federation::new(settings).await;
        let trip = it.authorize(&[("scope", "openid")], |_| claims.clone()).await;
        assert_eq!(has_mfa(&it.id_token(&trip).await), is_trusted, "{claims}");
    }
}

#[apply(async_test!)]
async fn the_profile_endpoint_says_nothing_about_the_login() {
    let it = Federation::new(json!({"trustedMfaAmrValues": ["mfa"]})).await;
    it.realm.mfa_policy("optional").await;
    let browser = Browser::new(&it.realm);
    let login = browser.open(&format!("{LOGIN}?realm=/alpha")).await;
    let profile = json!({"sub": "7", "amr": ["mfa"], "auth_time": it.now()});
    let back = it.provider.sign_in_as(login.leads_to(), &profile, &json!({"amr": ["pwd"], "auth_time": 1000}));
    it.open(&browser, back.trim_start_matches(ORIGIN), |_| json!({})).await;

    let trip = it.open(&browser, &authorization_url(&[("scope", "openid")]), |_| json!({})).await;
    let id_token = it.id_token(&trip).await;
    assert_eq!(id_token["auth_time"], 1000);
    assert!(!has_mfa(&id_token));
}

#[apply(async_test!)]
async fn trusted_mfa_is_requested_and_meets_every_requirement() {
    let it = Federation::new(json!({"trustedMfaAcrValues": [OKTA_MFA], "acrValues": ["usual"]})).await;
    let by_rule = it.authorize(&[("scope", "api://pay/strong")], it.like_okta()).await;
    assert_eq!(by_rule.sent("acr_values"), ["usual", OKTA_MFA]);
    assert_eq!(it.check(&by_rule, "/strong").await.status, 200);

    let by_client = it.authorize(&[("scope", "openid"), ("acr_values", CLASS)], it.like_okta()).await;
    assert_eq!(it.id_token(&by_client).await["acr"], CLASS);

    it.realm.mfa_policy("required").await;
    for subject in ["7", "without an account"] {
        let claims = |request: &Parameters| merged(it.like_okta()(request), &json!({"sub": subject}));
        let by_policy = it.authorize(&[("scope", "openid")], claims).await;
        assert_eq!(by_policy.sent("acr_values"), [OKTA_MFA]);
        assert!(has_mfa(&it.id_token(&by_policy).await));
    }
}

#[apply(async_test!)]
async fn mfa_from_an_older_session_at_the_provider_is_enough_without_max_age() {
    let context = r#"{"id_token":{"acrs":{"essential":true,"value":"c1"}}}"#;
    let it =
        Federation::new(json!({"trustedMfaAmrValues": ["mfa"], "mfaParameters": [format!("claims={context}")]})).await;
    for auth_time in [json!(it.now() - DAY), Value::Null] {
        let claims = |_: &Parameters| json!({"amr": ["pwd", "mfa"], "auth_time": auth_time});
        let trip = it.authorize(&[("scope", "api://pay/strong"), ("acr_values", CLASS)], claims).await;
        assert_eq!([trip.sent("claims"), trip.sent("prompt")], [[context], [""]]);
        assert_eq!(it.check(&trip, "/strong").await.status, 200);
    }

    let other = it.realm.admin_send("PUT", &format!("/alpha/{PROVIDER}"), json!({"mfaParameters": ["state=1"]})).await;
    assert_eq!(other.status, 400);
}

#[apply(async_test!)]
async fn without_trust_the_user_enrols_here() {
    let it = Federation::new(json!({})).await;
    it.realm.mfa_policy("required").await;
    let trip = it.authorize(&[("scope", "openid")], |_| json!({"amr": ["mfa"], "auth_time": it.now()})).await;
    trip.last.assert_says("Set up a second factor");
}

/// The caller can remove `acr_values` from the URL, and can ask for an enrolment.
#[apply(async_test!)]
async fn one_factor_at_a_trusted_provider_does_not_enrol_another() {
    let it = Federation::new(json!({"trustedMfaAmrValues": ["mfa"]})).await;
    for (policy, query, has_used_mfa) in
        [("off", "&mfa=true", false), ("required", "", false), ("off", "&enrol=totp", true), ("optional", "", true)]
    {
        if has_used_mfa {
            it.sign_in_with_mfa("7").await;
        }
        it.realm.mfa_policy(policy).await;
        let browser = Browser::new(&it.realm);
        let url = format!("{LOGIN}?realm=/alpha{query}");

        let trip = it.open(&browser, &url, |_| json!({"amr": ["pwd"], "auth_time": it.now()})).await;
        trip.last.assert_says(NO_FACTOR);
        assert_eq!((trip.sent("prompt"), browser.user()), (vec!["", "login"], None));
    }
}

#[apply(async_test!)]
async fn after_a_local_password_the_second_factor_is_that_of_the_linked_account() {
    let it = Federation::new(json!({"trustedMfaAcrValues": [OKTA_MFA]})).await;
    it.realm.mfa_policy("required").await;
    for (subject, user) in [("of another user", None), ("7", Some("demo"))] {
        let browser = Browser::new(&it.realm);
        let page = browser.open(&format!("{LOGIN}?realm=/alpha&service=ldapService")).await;
        let page = browser.fill(&page, &[("IDToken1", "demo"), ("IDToken2", PASSWORD)]).await;

        let claims = |request: &Parameters| merged(it.like_okta()(request), &json!({"sub": subject}));
        let trip = it.follow(&browser, page, claims).await;
        assert_eq!((trip.requests.len(), browser.user().as_deref()), (1, user));
    }
}

#[apply(async_test!)]
async fn an_enrolment_needs_recent_mfa_at_the_provider() {
    let it = Federation::new(json!({"trustedMfaAmrValues": ["mfa"]})).await;
    it.sign_in_with_mfa("7").await;
    let url = format!("{LOGIN}?realm=/alpha&enrol=totp");
    for (obeyed, says) in [("nothing", NO_FACTOR), ("prompt", "otpauth://")] {
        let claims = |request: &Parameters| merged(it.with_old_session(obeyed)(request), &json!({"amr": ["mfa"]}));
        it.open(&Browser::new(&it.realm), &url, claims).await.last.assert_says(says);
    }
}

/// A caller with the user's password, and with MFA for an account of its own.
#[apply(async_test!)]
async fn the_mfa_of_an_unlinked_account_does_not_allow_to_link_it() {
    let it = Federation::new(json!({"trustedMfaAcrValues": [OKTA_MFA]})).await;
    it.realm.mfa_policy("required").await;
    let plan: [Plan<'_>; 5] = [
        ("idp", "SocialProviderHandlerNode", json!({}), &[("ACCOUNT_EXISTS", "SUCCESS"), ("NO_ACCOUNT", "name")]),
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "password")]),
        ("password", "PasswordCollectorNode", json!({}), &[("outcome", "decide")]),
        ("decide", "DataStoreDecisionNode", json!({}), &[("true", "link"), ("false", "FAILURE")]),
        ("link", "PatchObjectNode", json!({}), &[("PATCHED", "SUCCESS"), ("FAILURE", "FAILURE")]),
    ];
    it.realm.tree_with(&"/alpha".into(), "Link", &plan, json!({})).await;

    let browser = Browser::new(&it.realm);
    let claims = |request: &Parameters| merged(it.like_okta()(request), &json!({"sub": "8"}));
    let page = it.open(&browser, &format!("{LOGIN}?realm=/alpha&service=Link"), claims).await.last;
    let page = browser.fill(&page, &[("IDToken1", "demo")]).await;
    let page = browser.fill(&page, &[("IDToken1", PASSWORD)]).await;
    it.follow(&browser, page, claims).await.last.assert_says(NO_FACTOR);

    let user = it.realm.app.document(&"/alpha".into(), Kind::User, "demo").expect("a user");
    assert_eq!(user.json()[ALIASES.name], json!(["idp-7"]));
}

#[apply(async_test!)]
async fn an_assertion_is_as_recent_as_its_auth_time() {
    let it = Federation::new(json!({})).await;
    let now = it.now();
    for (auth_time, status) in
        [(json!(now - 10), 200), (json!(now - DAY), 401), (Value::Null, 401), (json!(now + DAY), 401)]
    {
        let token = it.assert_user(&auth_time).await.field("access_token");
        assert_eq!(check(&it.realm, &token, "/recent").await.status, status, "{auth_time}");
    }
}

/// G8.
#[apply(async_test!)]
async fn known_and_new_users_sign_in_although_the_realm_takes_no_further_documents() {
    let federation = Federation::with(small_options(), json!({})).await;
    federation.realm.fill_documents("/alpha").await;

    for account in ["7", "8"] {
        let trip = federation.authorize(&[("scope", "openid")], |_| json!({"sub": account})).await;
        assert_eq!(federation.tokens(&trip).await.status, 200);
    }
}

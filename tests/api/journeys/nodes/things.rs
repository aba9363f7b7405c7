use crate::support::{
    Response, TestServer,
    journeys::{DeviceKey, filled_in, named, output, token},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use futures_util::future::join;
use quorate_app::{clock, testing::lookup_session};
use quorate_raft::{Kind, RealmPath};
use rcgen::{
    BasicConstraints, Certificate, CertificateParams, DistinguishedName, DnType, IsCa, Issuer, KeyPair, PublicKeyData,
};
use serde_json::{Value, json};

const ISSUER: &str = "https://am.example.com:8443/am/oauth2";

/// Stores the tree `Things`: authentication, and then registration of what is unknown.
async fn things(server: &TestServer, authentication: Value, mut registration: Value) {
    if registration.get("createIdentity").is_none() {
        registration["createIdentity"] = true.into();
    }
    let (success, failure) = (("success", "SUCCESS"), ("failure", "FAILURE"));
    server
        .tree(
            "Things",
            &[
                ("known", "IotAuthenticationNode", authentication, &[success, failure, ("register", "new")]),
                ("new", "IotRegistrationNode", registration, &[success, failure]),
            ],
        )
        .await;
}

fn claims(name: &str, audience: &str, more: Value) -> Value {
    let now = clock::now().unix_secs();
    let mut claims = json!({"sub": name, "aud": audience, "iat": now, "exp": now + 300});
    for (name, value) in more.as_object().into_iter().flatten() {
        claims[name] = value.clone();
    }
    claims
}

/// Returns the answer of AM's SDK to a challenge.
fn answer(key: &DeviceKey, name: &str, step: &Response, more: Value) -> Value {
    let cnf = match output(step, "id") {
        "jwt-pop-authentication" => json!({"kid": key.kid}),
        "jwt-pop-registration" => json!({"kid": key.kid, "jwk": key.jwk()}),
        other => panic!("{other}"),
    };
    let mut all = json!({"nonce": output(step, "value"), "cnf": cnf});
    for (name, value) in more.as_object().into_iter().flatten() {
        all[name] = value.clone();
    }
    key.sign(json!({"typ": "JWT"}), &claims(name, "/", all)).into()
}

/// Signs in, and registers if the node asks for that. Returns the last response.
async fn enter(server: &TestServer, key: &DeviceKey, name: &str, more: Value) -> Response {
    let mut reply = server.start_journey("Things").await;
    while reply.status == 200 && reply.json.get("authId").is_some() {
        let given = answer(key, name, &reply, more.clone());
        reply = server.submit(&reply, &[given]).await;
    }
    reply
}

#[apply(async_test!)]
async fn a_thing_registers_once_and_is_known_from_then_on() {
    let server = TestServer::for_journeys().await;
    let mapping = json!({"sub": "uid", "thingProperties": "thingProperties", "admin": "inetUserStatus"});
    things(
        &server,
        json!({}),
        json!({"jwtRegistrationMethod": "POP_WITHOUT_TRUST", "claimToAttributeMapping": mapping}),
    )
    .await;
    let key = DeviceKey::new("lamp.1");
    let more = json!({"thingType": "service", "thingProperties": {"mac": "00:25"}, "admin": "Inactive"});
    let session = token(&enter(&server, &key, "Lamp", more).await);
    let profile = server.profile("lamp");
    assert_eq!((&profile["thingType"], &profile["username"]), (&json!(["service"]), &json!("Lamp")));
    assert_eq!((&profile["thingProperties"][0], &profile["uid"]), (&json!("{\"mac\":\"00:25\"}"), &json!(["Lamp"])));
    assert_eq!(profile["inetUserStatus"], json!(["Active"]), "claims do not decide who can log in");
    // The token alone is worth nothing.
    assert!(lookup_session(&server.app, &session).is_none());
    let bound = quorate_app::testing::consistent(&server.app).lookup_bound_session(&session).expect("a session");
    assert_eq!(bound.name(), "Lamp");
    assert_eq!(server.rest("GET", "/realms/root/users/lamp").session(&session).send().await.status, 401);

    let step = server.start_journey("Things").await;
    let known = server.submit(&step, &[answer(&key, "lamp", &step, json!({}))]).await;
    token(&known);
    // A step is answered once, so a challenge counts once.
    assert_ne!(server.submit(&step, &[answer(&key, "lamp", &step, json!({}))]).await.status, 200);
    things(&server, json!({"issueRestrictedToken": false}), json!({})).await;
    let free = token(&enter(&server, &key, "lamp", json!({})).await);
    assert!(lookup_session(&server.app, &free).is_some());
}

#[apply(async_test!)]
async fn hostile_answers_end_in_a_failed_login() {
    let server = TestServer::for_journeys().await;
    let register = json!({"jwtRegistrationMethod": "POP_WITHOUT_TRUST"});
    things(&server, json!({"additionalAudienceValues": ["mine"]}), register).await;
    let (key, other) = (DeviceKey::new("k"), DeviceKey::new("k"));
    token(&enter(&server, &key, "lamp", json!({"aud": "mine"})).await);
    let now = clock::now().unix_secs();
    for wrong in [
        json!({"aud": "/alpha"}),
        json!({"aud": ["/", "https://elsewhere.example"]}),
        json!({"aud": ISSUER}),
        json!({"aud": 7}),
        json!({"nonce": "mine"}),
        json!({"nonce": null}),
        json!({"exp": now - 100}),
        json!({"exp": now + 1_000_000}),
        json!({"exp": "soon"}),
        json!({"iat": now + 1000}),
        json!({"iat": null}),
        json!({"sub": ["lamp"]}),
        json!({"cnf": "k"}),
    ] {
        assert_eq!(enter(&server, &key, "lamp", wrong.clone()).await.status, 401, "{wrong}");
    }
    // The id of a key is no secret: the signature counts.
    assert_eq!(enter(&server, &other, "lamp", json!({})).await.status, 401);
    for answer in ["", "jwt-pop-authentication", "a.b.c", "e30.e30.", &"x".repeat(16_000)] {
        let step = server.start_journey("Things").await;
        assert_eq!(server.submit(&step, &[answer.into()]).await.status, 401, "{answer}");
    }
    for n in 0..2 {
        let step = server.start_journey("Things").await;
        let signed = answer(&key, "lamp", &step, json!({}));
        let forged = &key.forged(signed.as_str().expect("a JWT"))[n];
        assert_eq!(server.submit(&step, &[forged.as_str().into()]).await.status, 401, "{forged}");
    }
}

#[apply(async_test!)]
async fn nobody_registers_over_somebody_else() {
    let server = TestServer::for_journeys().await;
    let register = json!({"jwtRegistrationMethod": "POP_WITHOUT_TRUST", "allowKeyRotation": true});
    things(&server, json!({}), register.clone()).await;
    let client = json!({"coreOAuth2ClientConfig": {}});
    server.put(Kind::OAuth2Client, "shop", &client).await;
    server.store_user("bare", json!({"thingType": ["device"]})).await;
    let before = server.profile("demo");
    let (own, foreign) = (DeviceKey::new("own"), DeviceKey::new("foreign"));
    for name in ["demo", "DEMO", "amAdmin", "shop", "bare", "a*b", "", " x", "a\nb"] {
        assert_eq!(enter(&server, &own, name, json!({})).await.status, 401, "{name}");
    }
    assert_eq!(server.profile("demo"), before);
    assert_eq!(server.profile("bare").get("thingKeys"), None);
    token(&enter(&server, &own, "lamp", json!({})).await);
    assert_eq!(enter(&server, &foreign, "lamp", json!({})).await.status, 401, "nothing vouches for the new key");
    // A person with keys is still a person.
    let keys = json!({"keys": [own.jwk()]}).to_string();
    server.store_user("demo", json!({"thingKeys": [keys]})).await;
    assert_eq!(enter(&server, &own, "demo", json!({})).await.status, 401);
    assert_eq!(enter(&server, &own, "new", json!({"thingType": "person"})).await.status, 401);
    things(&server, json!({}), json!({"jwtRegistrationMethod": "POP_WITHOUT_TRUST", "createIdentity": false})).await;
    assert_eq!(enter(&server, &own, "new", json!({})).await.status, 401);
}

/// The log decides which of two things gets a name.
#[apply(async_test!)]
async fn a_name_goes_to_one_thing() {
    let server = TestServer::for_journeys().await;
    things(&server, json!({}), json!({"jwtRegistrationMethod": "POP_WITHOUT_TRUST"})).await;
    let (one, other) = (DeviceKey::new("one"), DeviceKey::new("other"));
    let (first, second) =
        join(enter(&server, &one, "lamp", json!({})), enter(&server, &other, "lamp", json!({}))).await;
    let mut statuses = [first.status, second.status];
    statuses.sort_unstable();
    assert_eq!(statuses, [200, 401]);
}

struct Authority(Issuer<'static, KeyPair>, Certificate);

impl Authority {
    fn new() -> Self {
        let (mut params, key) = (CertificateParams::default(), KeyPair::generate().expect("a key"));
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let certificate = params.self_signed(&key).expect("signs");
        Self(Issuer::new(params, key), certificate)
    }

    /// Returns the member `cnf` with a certificate for `name`.
    fn certify(&self, key: &DeviceKey, of: &impl PublicKeyData, name: &str) -> Value {
        let mut params = CertificateParams::default();
        params.distinguished_name = DistinguishedName::new();
        params.distinguished_name.push(DnType::CommonName, name);
        let certificate = params.signed_by(of, &self.0).expect("signs");
        let mut jwk = key.jwk();
        jwk["x5c"] = json!([STANDARD.encode(certificate.der())]);
        json!({"cnf": {"kid": key.kid, "jwk": jwk}})
    }
}

#[apply(async_test!)]
async fn a_certificate_vouches_for_its_own_thing() {
    let server = TestServer::for_journeys().await;
    things(&server, json!({}), json!({"allowKeyRotation": true})).await;
    let (authority, unknown) = (Authority::new(), Authority::new());
    let (key, new) = (DeviceKey::new("1"), DeviceKey::new("2"));
    let certified = |key: &DeviceKey, name: &str| authority.certify(key, &key.pair, name);
    assert_eq!(enter(&server, &key, "lamp", certified(&key, "lamp")).await.status, 401, "no CA is trusted yet");
    server.put(Kind::Service, "iot", &json!({"certificateAuthorities": [authority.1.pem()]})).await;
    for wrong in [
        json!({}),
        certified(&key, "heater"),
        authority.certify(&key, &new.pair, "lamp"),
        unknown.certify(&key, &key.pair, "lamp"),
        json!({"cnf": {"jwk": {"x5c": ["AAAA"]}}}),
    ] {
        assert_eq!(enter(&server, &key, "lamp", wrong.clone()).await.status, 401, "{wrong}");
    }
    token(&register(&server, &key, "lamp", certified(&key, "lamp")).await);
    token(&register(&server, &new, "lamp", certified(&new, "lamp")).await);
    for key in [&key, &new] {
        token(&enter(&server, key, "lamp", json!({})).await);
    }
    // Without a look at the subject, a certificate is good for new things only.
    things(&server, json!({}), json!({"allowKeyRotation": true, "verifySubject": false})).await;
    let third = DeviceKey::new("3");
    assert_eq!(register(&server, &third, "lamp", certified(&third, "heater")).await.status, 401);
    token(&register(&server, &third, "oven", certified(&third, "heater")).await);
}

/// As [`enter`], with `more` for the registration only.
async fn register(server: &TestServer, key: &DeviceKey, name: &str, more: Value) -> Response {
    let step = server.start_journey("Things").await;
    let step = server.submit(&step, &[answer(key, name, &step, json!({}))]).await;
    assert_eq!(output(&step, "id"), "jwt-pop-registration");
    server.submit(&step, &[answer(key, name, &step, more)]).await
}

#[apply(async_test!)]
async fn a_client_assertion_counts_once() {
    let server = TestServer::for_journeys().await;
    things(&server, json!({}), json!({"jwtRegistrationMethod": "POP_WITHOUT_TRUST"})).await;
    let key = DeviceKey::new("k");
    token(&enter(&server, &key, "lamp", json!({})).await);
    let config = json!({"jwtAuthenticationMethod": "CLIENT_ASSERTION", "issueRestrictedToken": false});
    things(&server, config, json!({"createIdentity": false})).await;
    let send = async |assertion: String| {
        let step = server.start_journey("Things").await;
        assert_eq!((output(&step, "id"), output(&step, "value")), ("client_assertion", ""));
        server.submit(&step, &[assertion.into()]).await
    };
    let signed = |audience: &str, more: Value| key.sign(json!({"kid": "k"}), &claims("lamp", audience, more));
    let own = json!({"iss": "lamp"});
    for audience in [ISSUER, &format!("{ISSUER}/access_token"), "https://am.example.com:8443/am"] {
        let assertion = signed(audience, own.clone());
        token(&send(assertion.clone()).await);
        assert_eq!(send(assertion).await.status, 401, "{audience}: used before");
    }
    let alpha = format!("{ISSUER}/realms/root/realms/alpha");
    for (audience, more) in [(&*alpha, own.clone()), (ISSUER, json!({})), (ISSUER, json!({"iss": "other"}))] {
        assert_eq!(send(signed(audience, more.clone())).await.status, 401, "{audience} {more}");
    }
}

#[apply(async_test!)]
async fn a_publisher_vouches_for_the_keys_in_its_statement() {
    let server = TestServer::for_journeys().await;
    let (publisher, key) = (DeviceKey::new("p"), DeviceKey::new("k"));
    let agent = json!({"_type": "SoftwarePublisher", "issuer": "https://p.example", "publicKeyLocation": "jwks",
        "softwareStatementSigningAlgorithm": "EdDSA", "jwkSet": json!({"keys": [publisher.jwk()]}).to_string()});
    server.put(Kind::Agent, "p", &agent).await;
    server.put(Kind::Agent, "\u{1}SoftwarePublisher\u{1}https://p.example", &json!({"agent": "p"})).await;
    let statement = |by: &DeviceKey, more: Value| {
        let mut claims = json!({"iss": "https://p.example", "jwks": {"keys": [key.jwk()]}});
        claims["sub"] = more;
        by.sign(json!({"kid": "p"}), &claims)
    };
    things(&server, json!({}), json!({"jwtRegistrationMethod": "POP_WITH_SOFTWARE_STATEMENT"})).await;
    let send = async |by: &DeviceKey, name: &str, whole: String| {
        let step = server.start_journey("Things").await;
        let step = server.submit(&step, &[answer(by, name, &step, json!({}))]).await;
        assert_eq!(step.json["callbacks"].as_array().map(Vec::len), Some(2), "{}", step.text);
        server.submit(&step, &[answer(by, name, &step, json!({})), whole.into()]).await
    };
    assert_eq!(send(&key, "lamp", statement(&key, Value::Null)).await.status, 401, "signed by the thing itself");
    assert_eq!(send(&DeviceKey::new("k"), "lamp", statement(&publisher, Value::Null)).await.status, 401);
    token(&send(&key, "lamp", statement(&publisher, Value::Null)).await);

    let (success, failure) = (("success", "SUCCESS"), ("failure", "FAILURE"));
    let config = json!({"jwtRegistrationMethod": "SOFTWARE_STATEMENT_WITHOUT_POP", "createIdentity": true});
    server.tree("Bare", &[("new", "IotRegistrationNode", config, &[success, failure])]).await;
    let bare = async |whole: String| server.submit(&server.start_journey("Bare").await, &[whole.into()]).await;
    let session = token(&bare(statement(&publisher, Value::Null)).await);
    let caller = lookup_session(&server.app, &session).expect("a session without a key");
    assert_eq!(caller.name().len(), 36, "a name of its own: {}", caller.name());
    assert_eq!(bare(statement(&publisher, "lamp".into())).await.status, 401, "it proves no key of the lamp");
    token(&bare(statement(&publisher, "heater".into())).await);
    assert_eq!(server.profile("heater")["thingType"], json!(["device"]));
}

/// Things live in their realm.
#[apply(async_test!)]
async fn a_thing_of_one_realm_is_none_of_another() {
    let server = TestServer::for_journeys().await;
    server.create_realm("alpha").await;
    things(&server, json!({}), json!({"jwtRegistrationMethod": "POP_WITHOUT_TRUST"})).await;
    let key = DeviceKey::new("k");
    token(&enter(&server, &key, "lamp", json!({})).await);
    let plan = [("known", "IotAuthenticationNode", json!({}), &[("success", "SUCCESS"), ("register", "FAILURE")][..])];
    let alpha = RealmPath::from("/alpha");
    server.tree_with(&alpha, "Things", &plan, json!({})).await;
    let step = server.authenticate_in("/realms/root/realms/alpha", &named("Things")).send().await;
    let given = answer(&key, "lamp", &step, json!({"aud": "/alpha"}));
    let body = filled_in(&step, &[given]);
    assert_eq!(server.authenticate_in("/realms/root/realms/alpha", "").json(&body).send().await.status, 401);
}

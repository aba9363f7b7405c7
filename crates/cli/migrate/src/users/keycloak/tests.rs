use super::{Export, ImportedClient, LoginRules, Part, settings, target};
use crate::users::{Record, UserOptions, fields::User, input::Input};
use quorate_commands::admin::Reply;
use serde_json::{Value, json};

const CORE: &str = "coreOAuth2ClientConfig";
const ADVANCED: &str = "advancedOAuth2ClientConfig";
const OPENID: &str = "coreOpenIDClientConfig";

/// Reads an export, and applies its rules to its users.
fn read(realm: &Value) -> (Export, Vec<User>) {
    let text = realm.to_string();
    let mut part = Part::default();
    let mut users = Vec::new();
    let mut sink = |record| {
        match record {
            Record::User(fields) => users.push(fields),
            Record::Keycloak(read) => part = read,
            _ => {}
        }
        Ok(())
    };
    super::read(Input::new(text.as_bytes(), encoding_rs::UTF_8), &mut sink).unwrap();

    let export = Export::new("realm.json".into(), part);
    let rules = LoginRules::new(&export, false);
    users.iter_mut().for_each(|fields| rules.apply(fields));
    let users = users.into_iter().map(|fields| fields.into_user(&UserOptions::default())).collect();
    (export, users)
}

fn merged(mut base: Value, more: &Value) -> Value {
    base.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    base
}

/// Returns what a user of this realm needs to sign in.
fn login(realm: &Value, user: &Value) -> &'static str {
    let ann = json!({"username": "ann", "enabled": true, "credentials": [{"type": "password"}]});
    let (_, users) = read(&merged(realm.clone(), &json!({"users": [merged(ann, user)]})));
    let body = Value::Object(users[0].body.clone());
    if body["inetUserStatus"][0] == "Inactive" {
        "closed"
    } else if body["secondFactorRequired"] == true {
        "second factor"
    } else if body["pwdReset"][0] == "true" {
        "new password"
    } else {
        "password"
    }
}

/// Returns a flow from executions such as `REQUIRED auth-otp-form`; `>` starts the alias of a subflow. The configuration
/// of each authenticator has its name.
fn flow(alias: &str, executions: &[&str]) -> Value {
    let execution = |text: &&str| {
        let (requirement, step) = text.split_once(' ').unwrap();
        match step.strip_prefix('>') {
            Some(subflow) => json!({"requirement": requirement, "flowAlias": subflow}),
            None => json!({"requirement": requirement, "authenticator": step, "authenticatorConfig": step}),
        }
    };
    json!({"id": format!("id of {alias}"), "alias": alias,
        "authenticationExecutions": executions.iter().map(execution).collect::<Vec<_>>()})
}

/// Returns a realm whose browser flow has a subflow after the password.
fn realm_with(requirement: &str, subflow: &[&str]) -> Value {
    json!({"authenticationFlows": [
        flow("browser", &["ALTERNATIVE auth-cookie", "ALTERNATIVE identity-provider-redirector", "ALTERNATIVE >forms"]),
        flow("forms", &["REQUIRED auth-username-password-form", &format!("{requirement} >second")]),
        flow("second", subflow),
    ]})
}

fn configured(realm: Value, authenticator: &str, config: &Value) -> Value {
    merged(realm, &json!({"authenticatorConfig": [{"alias": authenticator, "config": config}]}))
}

fn tasks(realm: &Value) -> String {
    settings::tasks(&read(realm).0, "http://127.0.0.1:8080/am").join("\n")
}

/// Converts a client without the token profile, which `tests/migration/keycloak` tests against a server.
fn converted(realm: &Value, client: &Value, provider: &Value) -> Option<ImportedClient> {
    let client = merged(json!({"clientId": "wiki", "secret": "s"}), client);
    let (mut export, _) = read(&merged(realm.clone(), &json!({"clients": [client]})));

    export.options.no_token_profile = true;
    export.convert_clients(provider).pop()
}

/// Returns the imported client; null if it is kept out.
fn client(realm: &Value, client: &Value) -> Value {
    converted(realm, client, &Value::Null).map_or(Value::Null, |client| client.body.into())
}

#[test]
fn the_executions_of_a_flow_decide_and_not_its_name() {
    const IF_CONFIGURED: &str = "REQUIRED conditional-user-configured";
    let cases: [(&str, &[&str], &str); 15] = [
        ("CONDITIONAL", &[IF_CONFIGURED, "REQUIRED auth-otp-form"], "password"),
        (
            "CONDITIONAL",
            &[IF_CONFIGURED, "ALTERNATIVE auth-otp-form", "ALTERNATIVE webauthn-authenticator"],
            "password",
        ),
        ("CONDITIONAL", &["REQUIRED auth-otp-form"], "password"),
        ("DISABLED", &["REQUIRED auth-otp-form"], "password"),
        ("ALTERNATIVE", &["REQUIRED auth-otp-form"], "password"),
        ("REQUIRED", &["OPTIONAL auth-otp-form", "REQUIRED allow-access-authenticator"], "password"),
        ("REQUIRED", &[IF_CONFIGURED, "REQUIRED auth-otp-form"], "second factor"),
        ("REQUIRED", &["REQUIRED webauthn-authenticator"], "second factor"),
        ("REQUIRED", &["REQUIRED auth-conditional-otp-form"], "second factor"),
        ("CONDITIONAL", &["REQUIRED conditional-client-scope", "REQUIRED auth-otp-form"], "second factor"),
        ("REQUIRED", &["ALTERNATIVE auth-otp-form", "ALTERNATIVE webauthn-authenticator"], "closed"),
        ("REQUIRED", &["REQUIRED sms-authenticator"], "closed"),
        ("CONDITIONAL", &["REQUIRED from-office", "REQUIRED deny-access-authenticator"], "closed"),
        ("REQUIRED", &["REQUIRED auth-x509-client-username-form"], "closed"),
        ("REQUIRED", &["REQUIRED >forms", "REQUIRED >forms"], "closed"),
    ];
    for (requirement, subflow, expected) in cases {
        assert_eq!(login(&realm_with(requirement, subflow), &json!({})), expected, "{requirement} {subflow:?}");
    }

    assert_eq!(login(&json!({"browserFlow": "browser"}), &json!({})), "password");
    assert_eq!(login(&json!({"browserFlow": "not in the file"}), &json!({})), "closed");
    let without_enrollment = json!({"requiredActions": [{"alias": "CONFIGURE_TOTP", "enabled": false}]});
    let realm = merged(realm_with("REQUIRED", &["REQUIRED auth-otp-form"]), &without_enrollment);
    assert_eq!(login(&realm, &json!({})), "closed");
}

#[test]
fn a_role_condition_follows_groups_and_composite_roles() {
    const CONDITION: &str = "conditional-user-role";
    let hierarchy = json!({
        "roles": {"realm": [{"name": "chief", "composites": {"client": {"realm-management": ["realm-admin"]}}}]},
        "groups": [{"name": "board", "realmRoles": ["chief"], "subGroups": [{"name": "chair"}]}],
    });
    let chair = json!({"groups": ["/board/chair"]});

    for (step, negate, expected) in [
        ("REQUIRED auth-otp-form", "false", ["second factor", "password"]),
        ("REQUIRED deny-access-authenticator", "true", ["password", "closed"]),
    ] {
        let realm = merged(realm_with("CONDITIONAL", &[&format!("REQUIRED {CONDITION}"), step]), &hierarchy);
        let config = json!({"condUserRole": "realm-management.realm-admin", "negate": negate});
        let realm = configured(realm, CONDITION, &config);
        assert_eq!([login(&realm, &chair), login(&realm, &json!({}))], expected);
        assert!(tasks(&realm).contains("write a journey for the flow `browser`"));
    }
}

#[test]
fn attributes_and_the_conditional_otp_form_are_evaluated_for_each_user() {
    let realm = realm_with("CONDITIONAL", &["REQUIRED conditional-user-attribute", "REQUIRED auth-otp-form"]);
    let config = json!({"attribute_name": "mfa", "attribute_expected_value": "force"});
    let by_attribute = configured(realm, "conditional-user-attribute", &config);

    let realm = realm_with("REQUIRED", &["REQUIRED auth-conditional-otp-form"]);
    let config = json!({"otpControlAttribute": "mfa", "forceOtpRole": "admin", "defaultOtpOutcome": "skip"});
    let by_form = configured(realm, "auth-conditional-otp-form", &config);

    for realm in [&by_attribute, &by_form] {
        assert_eq!(login(realm, &json!({"attributes": {"mfa": ["force"]}})), "second factor");
        assert_eq!(login(realm, &json!({})), "password");
    }
    assert_eq!(login(&by_form, &json!({"realmRoles": ["admin"]})), "second factor");
}

#[test]
fn a_step_up_is_reported_and_not_required_of_every_login() {
    const LEVEL: &str = "REQUIRED conditional-level-of-authentication";
    let realm = json!({"authenticationFlows": [
        flow("browser", &["CONDITIONAL >silver", "CONDITIONAL >gold"]),
        flow("silver", &[LEVEL, "REQUIRED auth-username-password-form"]),
        flow("gold", &[LEVEL, "REQUIRED auth-otp-form"]),
    ]});
    assert_eq!(login(&realm, &json!({})), "password");
    assert!(tasks(&realm).contains("step-up"));
}

#[test]
fn required_actions_give_no_session_that_keycloak_withheld() {
    let realm = json!({"enabled": true, "requiredActions": [{"alias": "switched-off", "enabled": false}]});
    for (action, expected) in [
        ("CONFIGURE_TOTP", "second factor"),
        ("webauthn-register", "second factor"),
        ("UPDATE_PASSWORD", "new password"),
        ("VERIFY_EMAIL", "closed"),
        ("TERMS_AND_CONDITIONS", "closed"),
        ("of-an-extension", "closed"),
        ("UPDATE_PROFILE", "password"),
        ("switched-off", "password"),
    ] {
        assert_eq!(login(&realm, &json!({"requiredActions": [action]})), expected, "{action}");
    }

    let verifies = json!({"verifyEmail": true});
    assert_eq!(login(&verifies, &json!({"email": "ann@example.com"})), "closed");
    assert_eq!(login(&verifies, &json!({"email": "ann@example.com", "emailVerified": true})), "password");

    let expires = json!({"passwordPolicy": "length(8) and forceExpiredPasswordChange(90)"});
    let set_at = |time: i64| json!({"credentials": [{"type": "password", "createdDate": time}]});
    assert_eq!(login(&expires, &set_at(1)), "new password");
    assert_eq!(login(&expires, &set_at(jiff::Timestamp::now().as_millisecond())), "password");
}

#[test]
fn an_address_is_unverified_unless_the_export_says_otherwise() {
    let (_, users) = read(&json!({"users": [{"username": "ann", "email": "ann@example.com"}]}));
    assert_eq!(users[0].body["unverifiedMail"], json!(["ann@example.com"]));
}

#[test]
fn the_flows_of_a_client_are_carried_over_or_keep_it_out() {
    let realm = json!({"authenticationFlows": [
        flow("plain", &["REQUIRED auth-username-password-form"]),
        flow("strong", &["REQUIRED auth-username-password-form", "REQUIRED auth-otp-form"]),
        flow("passkey", &["REQUIRED auth-username-password-form", "REQUIRED webauthn-authenticator"]),
        flow("staff", &["REQUIRED auth-username-password-form", "CONDITIONAL >others"]),
        flow("others", &["REQUIRED conditional-user-role", "REQUIRED deny-access-authenticator"]),
    ]});
    let bound = |binding: &str, alias: &str| {
        let overrides = json!({binding: format!("id of {alias}")});
        client(&realm, &json!({"directAccessGrantsEnabled": true, "authenticationFlowBindingOverrides": overrides}))
    };

    assert_eq!(bound("browser", "plain")[ADVANCED]["grantTypes"][1], "password");
    assert_eq!(bound("browser", "strong")[OPENID]["acceptedAcrValues"], json!(["urn:quorate:acr:mfa"]));
    for alias in ["passkey", "staff", "missing"] {
        assert_eq!(bound("browser", alias), Value::Null, "{alias}");
    }
    assert_eq!(bound("direct_grant", "staff")[ADVANCED]["grantTypes"], json!(["authorization_code", "refresh_token"]));
}

/// Returns a realm whose flow `alias` asks for the password, and then for the step `otherwise` unless `condition` holds.
fn realm_with_gate(alias: &str, condition: &str, otherwise: &str) -> Value {
    json!({"authenticationFlows": [
        flow(alias, &["REQUIRED auth-username-password-form", "REQUIRED >gate"]),
        flow("gate", &["ALTERNATIVE >admit", "ALTERNATIVE >otherwise"]),
        flow("admit", &["CONDITIONAL >if"]),
        flow("if", &[&format!("REQUIRED {condition}"), "REQUIRED allow-access-authenticator"]),
        flow("otherwise", &[&format!("REQUIRED {otherwise}")]),
    ]})
}

#[test]
fn a_flow_that_admits_only_some_users_is_not_opened_to_all() {
    const ROLE: &str = "conditional-user-role";
    const DENY: &str = "deny-access-authenticator";
    let own_flow = json!({"authenticationFlowBindingOverrides": {"browser": "id of own"}});
    assert_eq!(client(&realm_with_gate("own", ROLE, DENY), &own_flow), Value::Null);
    let with_code = client(&realm_with_gate("own", ROLE, "auth-otp-form"), &own_flow);
    assert_eq!(with_code[OPENID]["acceptedAcrValues"], json!(["urn:quorate:acr:mfa"]));

    let direct = json!({"standardFlowEnabled": false, "directAccessGrantsEnabled": true});
    assert_eq!(client(&realm_with_gate("direct grant", ROLE, DENY), &direct)[ADVANCED]["grantTypes"], json!([]));

    let unknown = realm_with_gate("browser", "conditional-network", DENY);
    assert_eq!(login(&unknown, &json!({})), "closed");
    assert!(tasks(&unknown).contains("write a journey"));
    let (_, users) = read(&merged(unknown, &json!({"users": [{"username": "ann", "enabled": true}]})));
    assert!(users[0].notes[0].contains("a condition that the import cannot evaluate"), "{:?}", users[0].notes);

    let by_role = configured(realm_with_gate("browser", ROLE, DENY), ROLE, &json!({"condUserRole": "hr"}));
    assert_eq!([login(&by_role, &json!({"realmRoles": ["hr"]})), login(&by_role, &json!({}))], ["password", "closed"]);
    assert!(tasks(&by_role).contains("write a journey"));
}

#[test]
fn the_first_alternative_that_responds_decides() {
    const ALLOW: &str = "ALTERNATIVE allow-access-authenticator";
    const DENY: &str = "ALTERNATIVE deny-access-authenticator";
    const CODE: &str = "ALTERNATIVE auth-otp-form";
    let with_app = json!({"credentials": [{"type": "password"}, {"type": "otp",
        "secretData": r#"{"value": "abcdefghijabcdefghij"}"#,
        "credentialData": r#"{"subType": "totp", "digits": 6, "period": 30, "algorithm": "HmacSHA1"}"#}]});
    let cases: [(&[&str], [&str; 2]); 8] = [
        (&[DENY, ALLOW], ["closed", "closed"]),
        (&[ALLOW, DENY], ["password", "password"]),
        (&["ALTERNATIVE auth-spnego", ALLOW], ["password", "password"]),
        (&["ALTERNATIVE sms-authenticator", ALLOW], ["closed", "closed"]),
        (&["ALTERNATIVE auth-conditional-otp-form", ALLOW], ["second factor", "second factor"]),
        (&[CODE, ALLOW], ["password", "second factor"]),
        (&[CODE, "ALTERNATIVE auth-password-form"], ["password", "password"]),
        (&["ALTERNATIVE webauthn-authenticator", DENY], ["closed", "closed"]),
    ];
    for (alternatives, expected) in cases {
        let realm = realm_with("REQUIRED", alternatives);
        assert_eq!([login(&realm, &json!({})), login(&realm, &with_app)], expected, "{alternatives:?}");
    }
}

#[test]
fn a_redirector_with_a_default_provider_decides() {
    const REDIRECTOR: &str = "identity-provider-redirector";
    let direct = realm_with("DISABLED", &[]);
    let nested = json!({"authenticationFlows": [
        flow("browser", &["ALTERNATIVE >provider", "ALTERNATIVE auth-username-password-form"]),
        flow("provider", &["REQUIRED identity-provider-redirector"]),
    ]});

    for realm in [direct, nested] {
        assert_eq!(login(&realm, &json!({})), "password");
        let realm = configured(realm, REDIRECTOR, &json!({"defaultProvider": "corp"}));
        for (is_enabled, expected) in [(true, "closed"), (false, "password")] {
            let providers = json!({"identityProviders": [{"alias": "corp", "enabled": is_enabled}]});
            assert_eq!(login(&merged(realm.clone(), &providers), &json!({})), expected);
        }
    }
}

#[test]
fn a_restriction_in_an_earlier_subflow_is_not_passed_over() {
    const ROLE: &str = "conditional-user-role";
    let realm = |alias: &str, step: &str| {
        let mut realm = realm_with_gate(alias, ROLE, "allow-access-authenticator");
        realm["authenticationFlows"][3] = flow("if", &[&format!("REQUIRED {ROLE}"), &format!("REQUIRED {step}")]);
        configured(realm, ROLE, &json!({"condUserRole": "contractor"}))
    };

    for (step, expected) in [("deny-access-authenticator", "closed"), ("auth-otp-form", "second factor")] {
        assert_eq!(login(&realm("browser", step), &json!({"realmRoles": ["contractor"]})), expected);
        assert_eq!(login(&realm("browser", step), &json!({})), "password");
    }

    let own_flow = json!({"authenticationFlowBindingOverrides": {"browser": "id of own"}});
    assert_eq!(client(&realm("own", "deny-access-authenticator"), &own_flow), Value::Null);
}

#[test]
fn an_extension_is_no_condition_because_of_its_name() {
    let steps = ["REQUIRED auth-username-password-form", "REQUIRED conditional-sms-otp"];
    assert_eq!(login(&json!({"authenticationFlows": [flow("browser", &steps)]}), &json!({})), "closed");
}

#[test]
fn a_password_is_withdrawn_only_if_keycloak_is_known_to_accept_none() {
    let browser = |steps: &[&str]| json!({"authenticationFlows": [flow("browser", steps)]});
    let passkey = ["REQUIRED auth-username-form", "REQUIRED webauthn-authenticator-passwordless"];
    let with_password = json!({"credentials": [{"type": "password", "hashedSaltedValue": "c2FsdHNhbHRzYWx0c2FsdA",
        "salt": "c2FsdHNhbHQ", "algorithm": "pbkdf2-sha256", "hashIterations": 27500}]});
    for (realm, user, expected) in [
        (json!({}), with_password.clone(), false),
        (json!({}), json!({}), false),
        (json!({}), json!({"credentials": [{"type": "password"}]}), false),
        (json!({}), json!({"credentials": [], "federationLink": "ldap"}), false),
        (json!({}), json!({"credentials": []}), true),
        (browser(&["ALTERNATIVE identity-provider-redirector"]), with_password.clone(), true),
        (browser(&passkey), with_password, true),
    ] {
        let (_, users) = read(&merged(realm.clone(), &json!({"users": [merged(json!({"username": "ann"}), &user)]})));
        assert_eq!(users[0].is_password_withdrawn, expected, "{realm} {user}");
        assert!(!expected || users[0].body["userpassword"].is_null());
    }
}

#[test]
fn only_the_servers_own_404_means_that_a_client_is_new() {
    let existing = |status, json| target::existing("wiki", Reply { status, json, fault: Default::default() });
    assert_eq!(existing(404, json!({"code": 404})).unwrap(), Value::Null);
    assert_eq!(existing(200, json!({"_id": "wiki"})).unwrap()["_id"], "wiki");
    assert!(existing(200, Value::Null).is_err());
    for status in [302, 400, 401, 403, 404, 408, 429, 500, 502] {
        let error = existing(status, json!({})).unwrap_err().to_string();
        assert!(error.contains("cannot tell whether wiki exists"), "{error}");
    }
}

#[test]
fn a_redirect_uri_that_a_wildcard_allows_is_kept() {
    let patterns = [json!("https://a.example/app/*")];
    let uris = ["https://a.example/app/cb", "https://a.example/app/../cb", "https://b.example/app/cb"];
    let existing = json!({CORE: {"redirectionUris": uris}});

    let mut client = converted(&json!({}), &json!({"redirectUris": patterns}), &Value::Null).unwrap();
    client.tighten(existing, &Value::Null);
    assert_eq!(client.body[CORE]["redirectionUris"], json!([uris[0]]));
}

#[test]
fn an_existing_client_only_becomes_stricter() {
    let realm = json!({"roles": {"realm": [{"name": "a"}, {"name": "b"}]}, "scopeMappings": [{"client": "wiki", "roles": ["a"]}]});
    let own = json!({"fullScopeAllowed": false, "consentRequired": true, "redirectUris": ["https://a.example/", "https://b.example/"]});
    let tightened = |section: &str, name: &str, existing: &Value| {
        let mut client = converted(&realm, &own, &Value::Null).unwrap();
        client.tighten(json!({section: {name: existing}}), &Value::Null);
        assert!(client.body[CORE]["userpassword"].is_null());
        client.body[section][name].clone()
    };

    for (section, name, existing, expected) in [
        (ADVANCED, "grantTypes", json!(["authorization_code", "password"]), json!(["authorization_code"])),
        (ADVANCED, "tokenEndpointAuthMethod", json!("private_key_jwt"), json!("private_key_jwt")),
        (ADVANCED, "isConsentImplied", json!(true), json!(false)),
        (CORE, "redirectionUris", json!(["https://a.example/"]), json!(["https://a.example/"])),
        (CORE, "status", json!("Inactive"), json!("Inactive")),
        (CORE, "accessTokenLifetime", json!(0), json!(300)),
        (CORE, "accessTokenLifetime", json!(10), json!(10)),
        (OPENID, "roleGroups", json!(["role/*"]), json!(["role/a=a"])),
        (OPENID, "roleGroups", json!(["role/a=a|id_token"]), json!(["role/a=a|id_token"])),
        (OPENID, "roleGroups", json!([]), json!([])),
    ] {
        assert_eq!(tightened(section, name, &existing), expected, "{name}: {existing}");
    }
}

#[test]
fn an_expired_secret_is_left_out() {
    let secret = |expiry: &str| {
        client(&json!({}), &json!({"attributes": {"client.secret.expiration.time": expiry}}))[CORE]["userpassword"]
            .clone()
    };
    assert_eq!([secret("1600000000"), secret("0"), secret("99999999999")], [Value::Null, json!("s"), json!("s")]);
}

#[test]
fn the_task_for_a_client_that_is_kept_out_names_its_lifetimes() {
    let (export, _) =
        read(&json!({"clients": [{"clientId": "bff", "attributes": {"request.object.required": "request only"}}]}));
    assert!(export.findings().tasks[0].contains("300 for access and ID tokens, 1800 for refresh tokens"));
}

#[test]
fn a_client_gets_no_grant_that_keycloak_rejected() {
    let direct = json!({"standardFlowEnabled": false, "directAccessGrantsEnabled": true});
    let with_code = json!({"authenticationFlows": [
        flow("direct grant", &["REQUIRED direct-grant-validate-password", "REQUIRED direct-grant-validate-otp"]),
    ]});
    let disabled_service = json!({"users": [{"username": "s", "enabled": false, "serviceAccountClientId": "wiki"}]});
    for (realm, own) in [
        (with_code, direct.clone()),
        (json!({}), merged(direct, &json!({"consentRequired": true}))),
        (json!({}), json!({"bearerOnly": true, "attributes": {"oauth2.device.authorization.grant.enabled": "true"}})),
        (disabled_service, json!({"standardFlowEnabled": false, "serviceAccountsEnabled": true})),
    ] {
        assert_eq!(client(&realm, &own)[ADVANCED]["grantTypes"], json!([]), "{own}");
    }

    let no_secrets =
        json!({"authenticationFlows": [flow("clients", &["DISABLED client-secret", "ALTERNATIVE client-jwt"])]});
    assert_eq!(client(&no_secrets, &json!({})), Value::Null);
    let pairwise = json!({"clientScopes": [{"name": "p", "protocolMappers": [{"protocolMapper": "oidc-sha256-pairwise-sub-mapper"}]}]});
    assert_eq!(client(&pairwise, &json!({"defaultClientScopes": ["p"]})), Value::Null);
}

fn mapper(kind: &str, config: &Value) -> Value {
    let everywhere = json!({"claim.name": "roles", "id.token.claim": "true", "access.token.claim": "true"});
    json!({"name": kind, "protocolMapper": format!("oidc-{kind}-mapper"), "config": merged(everywhere, config)})
}

#[test]
fn the_claim_roles_follows_the_mappers_and_the_scope() {
    let of_realm = mapper("usermodel-realm-role", &json!({}));
    let realm = json!({
        "roles": {
            "realm": [{"name": "admin"}, {"name": "editor", "composites": {"realm": ["viewer"]}}, {"name": "viewer"}],
            "client": {"wiki": [{"name": "admin"}, {"name": "author"}], "wiki/old": [{"name": "root"}]},
        },
        "clientScopes": [{"name": "shared", "protocolMappers": [of_realm]}, {"name": "gated", "protocolMappers": [of_realm]}],
        "scopeMappings": [{"client": "wiki", "roles": ["editor"]}, {"clientScope": "gated", "roles": ["viewer"]}],
    });
    let with = |mapper: Value| json!({"protocolMappers": [mapper]});
    let in_scope = json!(["role/editor=editor", "role/viewer=viewer"]);
    let own_config = json!({"usermodel.clientRoleMapping.clientId": "wiki", "access.token.claim": "false"});
    let renames = json!({"protocolMapper": "oidc-role-name-mapper", "config": {"role": "admin"}});

    for (own, expected) in [
        (with(of_realm.clone()), json!(["role/*"])),
        (json!({"defaultClientScopes": ["shared", "roles"]}), json!(["role/*"])),
        (json!({"defaultClientScopes": ["gated"]}), json!(["role/viewer=viewer"])),
        (json!({"defaultClientScopes": ["roles"], "optionalClientScopes": ["shared"]}), json!([])),
        (json!({"defaultClientScopes": ["profile"], "optionalClientScopes": ["roles"]}), json!([])),
        (json!({"protocolMappers": [of_realm], "fullScopeAllowed": false}), in_scope.clone()),
        (json!({"protocolMappers": [of_realm], "consentRequired": true}), in_scope.clone()),
        (json!({"protocolMappers": [of_realm, renames]}), in_scope),
        (with(mapper("usermodel-attribute", &json!({}))), json!([])),
        (
            with(mapper("usermodel-realm-role", &json!({"usermodel.realmRoleMapping.rolePrefix": "R_"}))),
            json!(["role/admin=R_admin", "role/editor=R_editor", "role/viewer=R_viewer"]),
        ),
        (
            with(mapper("usermodel-client-role", &own_config)),
            json!([
                "client-role/wiki/admin=admin|id_token userinfo",
                "client-role/wiki/author=author|id_token userinfo"
            ]),
        ),
        // Without a mapper for `roles`, the two roles named `admin` would look the same.
        (json!({}), json!(["client-role/wiki/author=author", "role/editor=editor", "role/viewer=viewer"])),
    ] {
        assert_eq!(client(&realm, &own)[OPENID]["roleGroups"], expected, "{own}");
    }
    assert!(converted(&realm, &json!({}), &Value::Null).unwrap().notes.join("\n").contains("roles lacks admin"));
}

#[test]
fn the_claim_groups_has_only_the_values_of_its_mapper() {
    let realm = json!({"groups": [{"name": "staff", "subGroups": [{"name": "sales"}]}, {"name": "Role", "subGroups": [{"name": "x"}]}]});
    let groups = |config: Value| {
        let own = json!({"protocolMappers": [mapper("group-membership", &config)]});
        client(&realm, &own)[OPENID]["claimGroups"].clone()
    };

    let names = json!(["Role=Role", "group/Role/x=x", "staff/sales=sales", "staff=staff"]);
    assert_eq!(groups(json!({"claim.name": "groups"})), names);
    assert_eq!(groups(json!({"claim.name": "groups", "full.path": "true"}))[2], "staff/sales=/staff/sales");
    assert_eq!(groups(json!({"claim.name": "teams"})), json!(["none="]));
    assert_eq!(client(&realm, &json!({"optionalClientScopes": ["groups"]}))[OPENID]["claimGroups"], json!(["none="]));
}

#[test]
fn lifetimes_are_keycloaks_unless_the_provider_is_stricter() {
    let usual = json!({"coreOAuth2Config": {"accessTokenLifetime": 3600, "refreshTokenLifetime": -1}});
    let strict = json!({"coreOAuth2Config": {"accessTokenLifetime": 90, "refreshTokenLifetime": 600}});
    let long = json!({"access.token.lifespan": "7200", "client.session.idle.timeout": "-1"});
    for (realm, attributes, provider, expected) in [
        (json!({}), json!({}), &usual, [300, 1800]),
        (json!({"accessTokenLifespan": 60, "ssoSessionIdleTimeout": "900"}), json!({}), &usual, [60, 900]),
        (json!({"clientSessionIdleTimeout": 120}), json!({}), &usual, [300, 120]),
        (json!({"offlineSessionIdleTimeout": 700}), json!({}), &usual, [300, 700]),
        (json!({}), json!({"client.session.idle.timeout": "400"}), &usual, [300, 400]),
        (json!({}), json!({"client.session.max.lifespan": "200"}), &usual, [200, 200]),
        (json!({}), long.clone(), &usual, [7200, 1800]),
        (json!({}), long, &strict, [90, 600]),
    ] {
        let own = json!({"attributes": attributes, "optionalClientScopes": ["offline_access"]});
        let core = converted(&realm, &own, provider).unwrap().body[CORE].clone();
        assert_eq!([&core["accessTokenLifetime"], &core["refreshTokenLifetime"]], expected, "{realm} {attributes}");
    }
}

#[test]
fn settings_that_are_weaker_here_leave_a_task() {
    assert_eq!(tasks(&json!({"enabled": true, "otpPolicyDigits": 6, "notBefore": 5})), "");
    let profile = json!({"attributes": [
        {"name": "firstName", "permissions": {"edit": ["admin", "user"]}},
        {"name": "tenant", "permissions": {"edit": ["admin"]}},
    ]});
    let provider = json!({"config": {"kc.user.profile.config": [profile.to_string()]}});
    for (realm, expected) in [
        (json!({"users": []}), "the realm's own file"),
        (json!({"roles": {}}), "without `enabled`"),
        (json!({"components": {"org.keycloak.userprofile.UserProfileProvider": [provider]}}), "not edit tenant"),
        (json!({"sslRequired": "all"}), "HTTPS"),
        (json!({"otpPolicyLookAheadWindow": 0}), "one-time passwords"),
        (json!({"webAuthnPolicyUserVerificationRequirement": "required"}), "webAuthnPolicyUserVerification"),
        (json!({"allowWeakLogins": false}), "allowWeakLogins"),
        (json!({"attributes": {"acr.loa.map": "{\"gold\": 2}"}}), "acr.loa.map"),
        (json!({"components": {"org.example.Gate": [{}]}}), "org.example.Gate"),
        (json!({"requiredActions": [{"alias": "UPDATE_PASSWORD", "config": {"max_auth_age": "0"}}]}), "max_auth_age"),
        (json!({"authenticationFlows": [flow("registration", &["REQUIRED invitation-code"])]}), "invitation-code"),
        (
            configured(realm_with("REQUIRED", &["REQUIRED auth-otp-form"]), "auth-otp-form", &json!({"reuse": false})),
            "reuse of auth-otp-form",
        ),
        (json!({"requiredActions": [{"alias": "VERIFY_EMAIL", "defaultAction": true}]}), "new users: VERIFY_EMAIL"),
        (realm_with("REQUIRED", &["REQUIRED webauthn-authenticator"]), "requires a passkey"),
        (realm_with("REQUIRED", &["REQUIRED user-session-limits"]), "session quota"),
    ] {
        assert!(tasks(&realm).contains(expected), "{realm}: {}", tasks(&realm));
    }
}

#[test]
fn a_flow_says_how_often_a_user_signs_in() {
    const COOKIE: &str = "ALTERNATIVE auth-cookie";
    const FORM: &str = "ALTERNATIVE auth-username-password-form";
    const LEVEL: &str = "conditional-level-of-authentication";
    let max_age = |browser: &[&str], level_lasts: u64| {
        let realm = json!({"authenticationFlows": [
            flow("browser", browser),
            flow("first", &[COOKIE, FORM]),
            flow("levels", &["CONDITIONAL >silver"]),
            flow("silver", &[&format!("REQUIRED {LEVEL}"), "REQUIRED auth-username-password-form"]),
        ]});
        let realm = configured(realm, LEVEL, &json!({"loa-max-age": level_lasts}));
        let seconds = client(&realm, &json!({}))[OPENID]["defaultMaxAge"].as_u64();
        assert_eq!(tasks(&realm).contains("requires a new login"), seconds.is_some(), "{browser:?}");
        seconds
    };

    let cases: [(&[&str], Option<u64>); 9] = [
        (&[COOKIE, FORM], None),
        (&["ALTERNATIVE auth-spnego", COOKIE, FORM], None),
        (&["REQUIRED >first"], None),
        (&[FORM], Some(1)),
        (&[FORM, COOKIE], Some(1)),
        (&["DISABLED auth-cookie", FORM], Some(1)),
        (&[COOKIE, "REQUIRED auth-username-password-form"], Some(1)),
        (&["REQUIRED >first", "REQUIRED auth-otp-form"], Some(1)),
        (&[COOKIE, "ALTERNATIVE >levels"], Some(300)),
    ];
    for (browser, expected) in cases {
        assert_eq!(max_age(browser, 300), expected, "{browser:?}");
    }
    assert_eq!(max_age(&[COOKIE, "ALTERNATIVE >levels"], 36_000), None);
}

#[test]
fn variables_of_templates_are_told_from_secrets() {
    use quorate_commands::transfer::variables::{is_no_secret, is_variable};

    let variables = "${X} a-${env.X:b} $(env:X) {{x}} $X_SECRET $client_secret ?UUID? <secret> %X% @x@ __X__ #{x}# \
                     [[x]] ((x)) {x} ENC[AES256,data:a] vault:a/b";
    for text in variables.split(' ').chain(["{{ x }}", "<your secret>", "<%= x %>"]) {
        assert!(is_variable(text) && is_no_secret(text), "{text}");
    }
    for text in ["secret", "Admin123!", "$Summer2020", "@Summer2020@", "a<b>c", "50%off%", "6e2ed7ae-cacb-4694"] {
        assert!(!is_no_secret(text), "{text}");
    }
    assert!(["CHANGE_ME", "SECRET_PLACEHOLDER", "*****", " "].into_iter().all(is_no_secret));
}

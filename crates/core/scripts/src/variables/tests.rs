//! Lookup of variables and secrets, on a cluster of one.

use super::{
    secret::{Encoding, MOST_VERSIONS, Status},
    *,
};
use crate::{
    NoResult, Runner,
    model::{Author, Script},
};
use property::{of_process, property_in};
use quorate_app::{app::put, testing};
use quorate_raft::{DocumentKey, Kind};
use serde_json::{Value, json};

fn variable(value: &str, expression: ExpressionType) -> Stored {
    Stored::Variable(Variable::new(value.into(), expression, VariableInfo::default()).expect("a variable"))
}

fn secret(app: &AppState, realm: &RealmPath, name: &str, value: &str) -> Secret {
    let place = Stored::key(realm, name).untyped();
    let mut secret =
        Secret::new((Encoding::Generic, true), VariableInfo::default(), value, (app.keys(), &place)).expect("a secret");
    secret.is_shared = true;
    secret
}

async fn set(app: &AppState, realm: &str, name: &str, stored: &Stored) {
    testing::write(app, vec![write(&realm.into(), name, Precondition::Any, stored)]).await.expect("is written");
}

async fn with_realm() -> AppState {
    let (app, _) = testing::app().await;
    let realm = DocumentKey::new(&RealmPath::root(), Kind::Realm, "/alpha");
    testing::write(&app, vec![put(realm, Precondition::Absent, &json!({"name": "alpha"}), Vec::new(), false)])
        .await
        .expect("is written");
    app
}

#[actix_web::test]
async fn a_realm_comes_before_the_cluster() {
    let app = with_realm().await;
    let (top, alpha) = (RealmPath::root(), RealmPath::from("/alpha"));
    let text = |realm: &RealmPath, name: &str| property(&app, realm, name).map(|found| found.text().to_owned());
    set(&app, "/", "esv-tenant-env-fqdn", &variable("am.example.com", ExpressionType::String)).await;
    set(&app, "/", "esv-key", &Stored::Secret(secret(&app, &top, "esv-key", "planted"))).await;
    set(&app, "/alpha", "esv-tenant-env-fqdn", &variable("alpha.example.com", ExpressionType::String)).await;
    assert_eq!(text(&top, "esv.tenant.env.fqdn").as_deref(), Some("am.example.com"));
    assert_eq!(text(&alpha, "esv.tenant.env.fqdn").as_deref(), Some("alpha.example.com"));
    assert_eq!(text(&alpha, "script.tenant.env.fqdn").as_deref(), Some("alpha.example.com"));
    let key = property(&app, &alpha, "esv.key").expect("a secret");
    assert_eq!((key.text(), key.is_secret()), ("planted", true));
    assert!(!format!("{key:?}").contains("planted"));
    for unknown in ["tenant.env.fqdn", "esv-key", "esvkey", "esv.", "script", "esv.nosuch", "esv.KEY", "esv.k/../key"] {
        assert_eq!(text(&top, unknown), None, "{unknown}");
    }
    assert_eq!(
        property_in(&app, &top, "bank", "bank.key").expect("readable").map(|found| found.is_secret()),
        Some(true)
    );
    assert_eq!(property_in(&app, &top, "bank", "script.key"), Ok(None), "another prefix replaces the default");
}

#[actix_web::test]
async fn a_secret_is_encrypted_for_its_place() {
    let app = with_realm().await;
    let alpha = RealmPath::from("/alpha");
    let moved = Stored::Secret(secret(&app, &RealmPath::root(), "esv-key", "planted"));
    set(&app, "/", "esv-key", &moved).await;
    let entry = app.views().entry(&Stored::key(&RealmPath::root(), "esv-key")).expect("a document");
    assert!(!String::from_utf8_lossy(&entry.document.body).contains("planted"));
    set(&app, "/alpha", "esv-other", &moved).await;
    assert_eq!(property(&app, &alpha, "esv.other"), None);
    assert!(run(&app, &alpha, "systemEnv.getProperty('esv.unset', 'default')").await.is_ok());
    assert!(run(&app, &alpha, "systemEnv.getProperty('esv.other', 'default')").await.is_err(), "it is not unset");
}

/// Stores a script that returns the texts of `expressions`, and runs it.
async fn run(app: &AppState, realm: &RealmPath, expressions: &str) -> Result<Value, NoResult> {
    const CONTEXT: &str = "OAUTH2_VALIDATE_SCOPE";
    let script = Script {
        name: "s".into(),
        description: None,
        source: format!("function validate() {{ return [{expressions}].map(String); }}"),
        default: false,
        context: CONTEXT.into(),
        evaluator_version: "1.0".into(),
        created: Author { id: String::new(), at: 0 },
        modified: Author { id: String::new(), at: 0 },
    };
    let place = DocumentKey::new(realm, Kind::Script, "s");
    let body = Value::Object(script.to_json());
    testing::write(app, vec![put(place, Precondition::Any, &body, Vec::new(), false)]).await.expect("is written");
    let http = actix_web::test::TestRequest::default().to_http_request();
    let input = json!({"function": "validate"}).as_object().cloned().expect("an object");
    Runner { app, realm, http: &http, policies: None }.run(&[CONTEXT], "s", input).await
}

#[actix_web::test]
async fn scripts_read_them_with_system_env() {
    let app = with_realm().await;
    let (top, alpha) = (RealmPath::root(), RealmPath::from("/alpha"));
    set(&app, "/", "esv-mail-port", &variable("465", ExpressionType::Int)).await;
    set(&app, "/", "esv-mail-key", &Stored::Secret(secret(&app, &top, "esv-mail-key", "planted"))).await;
    let expressions = "systemEnv.getProperty('esv.mail.key'), systemEnv.getProperty('script.mail.port', null, 'int') + 1, \
        systemEnv.getProperty('esv.nosuch', 'x'), systemEnv.getProperty('esv.nosuch')";
    assert_eq!(run(&app, &alpha, expressions).await, Ok(json!(["planted", "466", "x", "null"])));
    let failed = run(&app, &alpha, "systemEnv.getProperty('esv.mail.key', null, 'int')").await;
    assert!(format!("{failed:?}").contains("Property resolution failed"), "{failed:?}");
}

#[actix_web::test]
async fn log_lines_hide_all_lines_of_a_secret() {
    let (app, _) = testing::app().await;
    let top = RealmPath::root();
    set(&app, "/", "esv-key", &Stored::Secret(secret(&app, &top, "esv-key", "one\ntwo\n"))).await;
    set(&app, "/", "esv-open", &variable("open", ExpressionType::String)).await;
    let mut hidden = Vec::new();
    for name in ["esv.key", "esv.open", "esv.nosuch"] {
        property::answer(property(&app, &top, name), "string", &mut hidden);
    }
    assert_eq!(hidden, ["one", "two"]);
}

#[test]
fn the_process_is_asked_for_one_name_only() {
    let found = of_process("esv-tenant-env-fqdn", |name| Some(name.to_owned())).expect("a value");
    assert_eq!((found.text(), found.is_secret()), ("ESV_TENANT_ENV_FQDN", true));
    assert_eq!(of_process("esv-x", |_| None), None);
}

#[actix_web::test]
async fn the_newest_version_is_used_and_old_ones_go() {
    let (app, _) = testing::app().await;
    let place = Stored::key(&RealmPath::root(), "esv-key").untyped();
    let mut key = secret(&app, &RealmPath::root(), "esv-key", "1");
    for number in 2..=12_u64 {
        key.add(&number.to_string(), 0, (app.keys(), &place)).expect("is added");
    }
    let numbers: Vec<u64> = key.versions().map(|version| version.number).collect();
    assert_eq!((numbers.len(), numbers.first(), numbers.last()), (MOST_VERSIONS, Some(&12), Some(&3)));
    let value = key.value(app.keys(), &place).expect("decrypts").expect("a value");
    assert_eq!(value.as_str(), "12");
    assert_eq!(key.set_status(12, false).err(), Some(Invalid::DisabledLatest));
    assert_eq!(key.destroy(12).err(), Some(Invalid::DestroyedLatest));
    assert_eq!(key.set_status(5, false).expect("is allowed").map(|version| version.status), Some(Status::Disabled));
    assert_eq!(key.destroy(5).expect("is allowed").map(|version| version.status), Some(Status::Destroyed));
    assert_eq!(key.set_status(5, true).err(), Some(Invalid::Destroyed));
    assert!(key.destroy(1).expect("is allowed").is_none(), "it is gone");
    let aes = Encoding::named("base64aes").expect("an encoding");
    let short = Secret::new((aes, true), VariableInfo::default(), "c2hvcnQ=", (app.keys(), &place));
    assert_eq!(short.err(), Some(secret::Rejected::Invalid(Invalid::Encoding(aes))));
}

#[test]
fn names_and_values_are_limited() {
    for (name, fine) in [
        ("esv-a", true),
        ("esv-tenant-env-2", true),
        ("esv-", false),
        ("tenant", false),
        ("ESV-a", false),
        ("esv-a_b", false),
        ("esv-a.b", false),
        ("esv-a/b", false),
        ("esv-ü", false),
    ] {
        assert_eq!(is_name(name), fine, "{name}");
    }
    assert!(!is_name(&format!("esv-{}", "a".repeat(MAX_NAME_BYTES))));
    let new = |value: String, expression| Variable::new(value, expression, VariableInfo::default()).err();
    assert_eq!(new("x".repeat(MAX_VALUE_BYTES), ExpressionType::String), None);
    assert_eq!(new("x".repeat(MAX_VALUE_BYTES + 1), ExpressionType::String), Some(Invalid::LongValue));
    assert_eq!(new("x".into(), ExpressionType::Int), Some(Invalid::Type(ExpressionType::Int)));
}

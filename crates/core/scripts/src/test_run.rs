//! Test runs of scripts. Nothing is sent, read or changed: the caller gives the bindings, and answers to everything
//! that the script asks.
//!
//! | member of the request  | meaning                                             | here             |
//! |------------------------|-----------------------------------------------------|------------------|
//! | `bindings`             | what the script finds, by the names that it uses    | `TestRun::input` |
//! | `http`                 | responses to its HTTP requests                      | [`Response`]     |
//! | `variables`, `secrets` | what `systemEnv` and `secrets` return               | [`TestInput`]        |
//! | `libraries`            | sources for `require`; otherwise those of the realm | [`TestInput`]        |

use super::{contexts::Context, identities::named_identity, run::ManagedObjects};
use quorate_base::boxed;
use quorate_js::{Engine, Failure, Host, Job, Level, Limits};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde::Deserialize;
use serde_json::{Map, Value, json};
use std::{
    cell::RefCell,
    collections::BTreeMap,
    time::{Duration, Instant},
};

/// Bindings and answers for a test run.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct TestInput {
    /// Bindings by name. Members that are left out have simple values.
    pub bindings: Map<String, Value>,
    /// Responses to HTTP requests. The first one that fits a request answers it.
    pub http: Vec<Response>,
    /// Variables by name, such as `esv.tenant.fqdn`.
    pub variables: Map<String, Value>,
    /// Secrets by name.
    pub secrets: BTreeMap<String, String>,
    /// Sources of libraries by name.
    pub libraries: BTreeMap<String, String>,
}

/// Response to HTTP requests of a test run.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Response {
    /// URL of the requests; a `*` at its end stands for any rest.
    url: String,
    /// Method of the requests; any if it is left out.
    method: Option<String>,
    #[serde(default = "ok")]
    status: u16,
    #[serde(default)]
    headers: BTreeMap<String, String>,
    /// Text, or JSON.
    #[serde(default)]
    body: Value,
}

const fn ok() -> u16 {
    200
}

impl Response {
    fn fits(&self, method: &str, url: &str) -> bool {
        let fits = match self.url.strip_suffix('*') {
            Some(start) => url.starts_with(start),
            None => url == self.url,
        };
        fits && self.method.as_ref().is_none_or(|own| own.eq_ignore_ascii_case(method))
    }

    fn to_json(&self) -> Value {
        let body = match &self.body {
            Value::Null => String::new(),
            Value::String(text) => text.clone(),
            json => json.to_string(),
        };
        json!({"status": self.status, "headers": self.headers.iter().collect::<Vec<_>>(), "body": body})
    }
}

/// Script to test.
pub struct TestRun<'t> {
    /// Script engine.
    pub engine: &'t Engine,
    /// Context in which the script runs.
    pub context: &'t Context,
    /// Realm whose name it sees.
    pub realm: &'t RealmPath,
    /// Name of the script.
    pub name: &'t str,
    /// Source text.
    pub source: &'t str,
    /// Java classes that it may use, and those that it may not.
    pub classes: (Value, Value),
    /// Its bindings and answers.
    pub given: &'t TestInput,
    /// Number of scripts that wait for it.
    pub depth: usize,
    /// Returns the source of a library that is not given.
    pub library: &'t dyn Fn(&str) -> Option<String>,
    /// Serves `openidm`.
    pub managed: Option<&'t dyn ManagedObjects>,
}

/// Result of a test run.
#[derive(Debug)]
pub struct Report {
    /// Result of the script.
    pub ended: Result<Value, Failure>,
    /// Log lines.
    pub log: Vec<(Level, String)>,
    /// HTTP requests, which were not sent.
    pub requests: Vec<Value>,
    /// Duration.
    pub time: Duration,
}

/// Returns what a context needs if the test does not give it, by the names in `javascript/library/contexts/`.
fn defaults(context: &Context) -> Value {
    match context.id.trim_end_matches("_NEXT_GEN") {
        "POLICY_CONDITION" => json!({"username": null, "resourceURI": "", "environment": {}}),
        "OAUTH2_ACCESS_TOKEN_MODIFICATION" | "OAUTH2_EVALUATE_SCOPE" | "OAUTH2_MAY_ACT" => {
            json!({"token": {"clientId": "client", "scope": [], "expires": quorate_app::clock::now().0 + 3_600_000}})
        }
        "OAUTH2_VALIDATE_SCOPE" => json!({"requestedScopes": [], "defaultScopes": [], "allowedScopes": [],
            "function": "validateAccessTokenScope"}),
        "OAUTH2_SCRIPTED_JWT_ISSUER" => json!({"issuer": ""}),
        "OAUTH2_DYNAMIC_CLIENT_REGISTRATION" => {
            json!({"operation": "CREATE", "softwareStatement": {}, "requestBody": {},
            "clientIdentity": {"name": "client", "attributes": {}}})
        }
        "OIDC_CLAIMS" => json!({"scopes": [], "claims": {}, "requested": [], "locales": []}),
        "AUTHENTICATION_TREE_DECISION_NODE" | "SCRIPTED_DECISION_NODE" | "CONFIG_PROVIDER_NODE" | "NODE_DESIGNER" => {
            json!({"sharedState": {}, "transientState": {}, "callbacks": [], "headers": {}, "parameters": {},
                "cookies": {}, "cookieName": "iPlanetDirectoryPro", "properties": {}})
        }
        _ => json!({}),
    }
}

/// Returns the name that the library for scripts has for a binding.
fn internal(name: &str) -> &str {
    match name {
        "accessToken" | "requestedToken" => "token",
        "requestProperties" => "request",
        "clientProperties" => "client",
        "requestHeaders" => "headers",
        "requestParameters" => "parameters",
        "requestCookies" => "cookies",
        "requestedTypedClaims" => "requested",
        "claimsLocales" => "locales",
        name => name,
    }
}

/// Returns the values as lists, by name.
fn lists(values: &Value) -> Value {
    let list = |value: &Value| if value.is_array() { value.clone() } else { json!([value]) };
    let lists = values.as_object().into_iter().flatten().map(|(name, value)| (name.clone(), list(value)));
    Value::Object(lists.collect())
}

/// Adds the members of `own` to an object, or replaces it.
fn merge(usual: &mut Value, own: &Value) {
    match (usual, own) {
        (Value::Object(usual), Value::Object(own)) => {
            usual.extend(own.iter().map(|(name, value)| (name.clone(), value.clone())));
        }
        (usual, own) => *usual = own.clone(),
    }
}

impl TestRun<'_> {
    /// Runs the script.
    #[boxed(?Send)]
    pub async fn run(&self) -> Report {
        let job = Job {
            context: self.context.id,
            source: self.source.into(),
            input: self.input(),
            setting: self.setting(),
            limits: Limits::default(),
            depth: self.depth,
        };
        let answers = TestHost { test: self, log: RefCell::default(), requests: RefCell::default() };
        let began = Instant::now();
        let ended = self.engine.run(&job, &answers).await;
        Report { ended, log: answers.log.take(), requests: answers.requests.take(), time: began.elapsed() }
    }

    fn input(&self) -> Value {
        let mut bindings = defaults(self.context);
        for (name, value) in &self.given.bindings {
            merge(&mut bindings[internal(name)], value);
        }
        for name in ["environment", "headers", "parameters"] {
            if let Some(values) = bindings.get(name).map(lists) {
                bindings[name] = values;
            }
        }
        if bindings.get("sharedState").is_some() {
            let (shared, transient) = (bindings["sharedState"].take(), bindings["transientState"].take());
            bindings["state"] = json!({"shared": shared, "secure": {}, "transient": transient});
        }
        if let Some(user) = self.user() {
            bindings["identity"] = user;
        }
        if let Some(own) = bindings.get("session").filter(|own| own.is_object()) {
            let mut session = json!({"id": "test", "universalId": bindings["identity"]["universalId"], "properties": {},
                "secondsLeft": 7200, "maxIdleMinutes": 30, "maxMinutes": 120, "authLevel": 0});
            merge(&mut session, own);
            bindings["session"] = session;
        }
        bindings
    }

    /// Returns the members of the input that no binding replaces.
    fn setting(&self) -> Value {
        let (allowed, forbidden) = &self.classes;
        json!({
            "script": {"id": "test", "name": self.name, "levels": ["error", "warn", "info", "debug", "trace"]},
            "realm": self.realm.as_str(),
            "classes": {"allowed": allowed, "forbidden": forbidden},
        })
    }

    /// Returns the user whom the test gives.
    fn user(&self) -> Option<Value> {
        let own = self.given.bindings.get("identity").filter(|own| own.is_object())?;
        let mut user = self.identity(Kind::User, own["name"].as_str().unwrap_or("demo"));
        merge(&mut user, own);
        Some(user)
    }

    fn identity(&self, kind: Kind, name: &str) -> Value {
        named_identity(self.realm, &DocumentKey::new(self.realm, kind, name), name)
    }
}

/// Answers a script's questions with what the test gives.
struct TestHost<'t> {
    test: &'t TestRun<'t>,
    log: RefCell<Vec<(Level, String)>>,
    requests: RefCell<Vec<Value>>,
}

impl Host for TestHost<'_> {
    async fn ask(&self, name: &str, input: Value) -> Result<Value, String> {
        let TestInput { bindings, http, variables, secrets, libraries } = self.test.given;
        let text = |name: &str| input.get(name).and_then(Value::as_str).unwrap_or_default();
        let identity = || bindings.get("identity").unwrap_or(&Value::Null);
        match name {
            "http" => {
                let (method, url) = (text("method"), text("uri"));
                self.requests.borrow_mut().push(input.clone());
                Ok(match http.iter().find(|response| response.fits(method, url)) {
                    Some(response) => response.to_json(),
                    None => json!({"cause": format!("The test has no response to {method} {url}")}),
                })
            }
            "openidm" => Ok(self.test.managed.ok_or("This test has no managed users")?.call(input).await),
            "property" => Ok(json!({"value": variables.get(text("name"))})),
            "secret" => Ok(json!({"value": secrets.get(text("id"))})),
            "user" => {
                let is_asked =
                    |user: &Value| [&user["name"], &user["universalId"]].iter().any(|id| **id == input["name"]);
                Ok(self.test.user().filter(is_asked).into())
            }
            "attributes" => Ok(lists(&identity()["attributes"])),
            list @ ("groups" | "unknownGroups") => {
                let names = identity()[list].as_array().into_iter().flatten().filter_map(Value::as_str);
                Ok(names.map(|name| self.test.identity(Kind::Group, name)).collect())
            }
            "library" => {
                let source = libraries.get(text("name")).cloned().or_else(|| (self.test.library)(text("name")));
                source.map(Value::from).ok_or_else(|| "There is no such library".into())
            }
            _ => Err(format!("Scripts cannot use {name} in a test")),
        }
    }

    fn log(&self, level: Level, text: &str) {
        self.log.borrow_mut().push((level, text.to_owned()));
    }
}

impl Report {
    /// Returns the JSON form of the API.
    pub fn to_json(&self) -> Value {
        let log: Vec<Value> =
            self.log.iter().map(|(level, text)| json!({"level": level.name(), "message": text})).collect();
        let mut json = json!({"success": self.ended.is_ok(), "log": log, "requests": self.requests,
            "milliseconds": u64::try_from(self.time.as_millis()).unwrap_or(u64::MAX)});
        match &self.ended {
            Ok(result) => json["result"] = result.clone(),
            Err(Failure::Threw { error }) => {
                json["error"] = json!({"message": format!("{}: {}", error.class, error.message),
                    "line": error.line, "column": error.column});
            }
            Err(failure) => json["error"] = json!({"message": failure.to_string()}),
        }
        json
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::contexts;
    use quorate_js::Launch;

    async fn test(context: &str, source: &str, given: Value) -> Value {
        let run = TestRun {
            managed: None,
            engine: &Engine::new(Launch::Thread),
            context: contexts::find(context).expect("is known"),
            realm: &RealmPath::from("/alpha"),
            name: "Limits",
            source,
            classes: (json!(["*"]), json!([])),
            given: &serde_json::from_value(given).expect("a test"),
            depth: 0,
            library: &|name| (name == "realm's").then(|| "exports.limit = 100".to_owned()),
        };
        let mut report = run.run().await.to_json();
        assert!(report["milliseconds"].take().is_u64());
        report
    }

    #[tokio::test]
    async fn a_test_gives_all_that_a_script_asks_for() {
        let source =
            "var answer = httpClient.send('https://limits.example/ann?x=1', {method: 'POST', body: 'b'}).get();
            var amount = Number(environment.get('amount').get(0));
            logger.warn('limit {}', answer.json().limit);
            authorized = amount < answer.json().limit && amount < require('own').limit
                && amount < require(\"realm's\").limit && session.getProperty('AuthLevel') === '5'
                && identity.getAttributeValues('mail')[0] === 'ann@example.com'
                && identity.getMemberships('GROUP').iterator().next().getName() === 'staff'
                && systemEnv.getProperty('esv.region') === 'eu'
                && secrets.getGenericSecret('esv.key').getAsUtf8() === 's';
            if (httpClient.send('https://elsewhere.example/').get().status !== 502) authorized = false;";
        let report = test(
            "POLICY_CONDITION_NEXT_GEN",
            source,
            json!({
                "bindings": {
                    "environment": {"amount": "40"},
                    "identity": {"name": "ann", "attributes": {"mail": "ann@example.com"}, "groups": ["staff"]},
                    "session": {"properties": {"AuthLevel": "5"}},
                },
                "http": [{"url": "https://limits.example/*", "method": "POST", "body": {"limit": 50}}],
                "variables": {"esv.region": "eu"},
                "secrets": {"esv.key": "s"},
                "libraries": {"own": "exports.limit = 60"},
            }),
        )
        .await;
        assert_eq!((&report["success"], &report["result"]["authorized"]), (&json!(true), &json!(true)), "{report}");
        assert_eq!(report["log"], json!([{"level": "warning", "message": "limit 50"}]));
        assert_eq!(report["requests"][0]["uri"], "https://limits.example/ann?x=1");
        assert_eq!(report["requests"].as_array().map(Vec::len), Some(2));
    }

    #[tokio::test]
    async fn scripts_of_journeys_are_tested_step_by_step() {
        let source = "if (callbacks.isEmpty()) callbacksBuilder.textInputCallback('City');
            else if (requestHeaders.get('accept').get(0) === 'x' && nodeState.get('username') === 'ann'
                && idRepository.getIdentity('ann').getAttributeValues('city')[0]
                    === callbacks.getTextInputCallbacks()[0])
                action.goTo('known');";
        let given = |callbacks: Value| {
            json!({"bindings": {"sharedState": {"username": "ann"}, "requestHeaders": {"Accept": "x"},
                "identity": {"name": "ann", "attributes": {"city": "Bern"}}, "callbacks": callbacks}})
        };
        let asked = test("SCRIPTED_DECISION_NODE", source, given(json!([]))).await;
        let mut callbacks = asked["result"]["callbacks"].clone();
        assert_eq!(callbacks[0]["callback"], "TextInputCallback", "{asked}");
        callbacks[0]["answers"] = json!(["Bern"]);
        let ended = test("SCRIPTED_DECISION_NODE", source, given(callbacks)).await;
        assert_eq!(ended["result"]["outcome"], "known", "{ended}");
    }

    #[tokio::test]
    async fn decisions_of_journeys_can_be_tested() {
        let source = "var mail = idRepository.getAttribute(sharedState.get('username'), 'mail');
            outcome = callbacks.get(0).getName() + mail;";
        let given = json!({"bindings": {
            "sharedState": {"username": "ann"},
            "identity": {"name": "ann", "attributes": {"mail": "a@b.example"}},
            "callbacks": [{"callback": "NameCallback", "answers": ["bob"]}],
        }});
        let report = test("AUTHENTICATION_TREE_DECISION_NODE", source, given).await;
        assert_eq!(report["result"]["outcome"], "bob[a@b.example]", "{report}");
    }

    #[tokio::test]
    async fn an_error_has_its_place() {
        let report = test("POLICY_CONDITION", "logger.error('begins');\n  nothing.x", json!({})).await;
        let error = json!({"message": "ReferenceError: nothing is not defined", "line": 2, "column": 3});
        assert_eq!((&report["success"], &report["error"]), (&json!(false), &error));
        assert_eq!(report["log"], json!([{"level": "error", "message": "begins"}]));
    }
}

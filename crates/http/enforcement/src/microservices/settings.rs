//! Settings of the service `microservices`, compiled once per revision.

use quorate_app::{
    app::AppState,
    identity::issuers::{self, CUSTOM_ISSUERS, IssuerOwner, RealmIssuers},
    state::{consensus::Unavailable, settings::Attributes},
};
use quorate_crest::{Call, Error, Object, schema::Attribute as A};
use quorate_decisions::exchange::{Backend, Policies, Policy, opa, policy_set::PolicySet, rego::RegoModule, rules};
use quorate_js::Failure;
use quorate_policy::exchange::{
    attributes::Names,
    opa::{Api, Input},
    rules::ExchangeRules,
};
use quorate_raft::{DurationMs, Kind, RealmPath};
use quorate_tokens::settings::privileged;
use serde_json::Value;
use std::{sync::Arc, time::Duration};

/// Id of the service.
pub const SERVICE: &str = issuers::MICROSERVICES;

/// Default lifetime of tokens, seconds.
pub const LIFETIME: u64 = 3600;

/// Longest time for an answer of Open Policy Agent or of a module in Rego, milliseconds.
const MAX_PATIENCE: u64 = 5000;

/// Largest module in Rego, and largest data of one, bytes.
const MAX_REGO: usize = 256 << 10;

/// Attributes of the service.
pub const ATTRIBUTES: &[A] = &[
    A::text("issuer", "Issuer of the tokens, unless it is the realm's"),
    A::text("exchangeIssuer", "Issuer of exchanged tokens, unless it is that of the others"),
    A::list("audience", "Audiences of the tokens that clients get for themselves"),
    A::int("tokenLifetime", "Token Lifetime (seconds)", 1, 3600),
    A::list("additionalClaims", "Custom properties of clients that become claims"),
    A::default_text("introspectScope", "Scope that allows to introspect tokens", "introspect"),
    A::default_text("exchangeScope", "Scope that allows to exchange tokens", "exchange"),
    A::list_of(
        "exchangePolicies",
        "Policies for exchanges, in order: policySet, rules, opa, rego",
        is_policy,
        &["policySet"],
    ),
    A::default_text("policySet", "Policy set", "resource_policies"),
    A::default_text("audienceAttribute", "Response attribute with audiences", "aud"),
    A::default_text("scopeAttribute", "Response attribute with scopes", "scp"),
    A::default_text("subjectAttribute", "Response attribute with the subject", "uid"),
    A::default_text("allowedActorsAttribute", "Response attribute with the allowed actors", "allowedActors"),
    A::text("expiresInAttribute", "Response attribute with the lifetime in seconds"),
    A::flag("copyAttributes", "Copy other response attributes into tokens", true),
    A::text("rules", "Rules, as JSON"),
    A::checked("opaUrl", "Address of the decision of Open Policy Agent", is_agent),
    A::int("opaTimeout", "Time for its answer (milliseconds)", 1, 500),
    A::choice("opaInput", "What it gets to know", &["legacy", "full"], "legacy"),
    A::checked("rego", "Module in Rego, up to 256 KiB", |text| text.len() <= MAX_REGO),
    A::checked("regoData", "Data of the module, as JSON, up to 256 KiB", |text| text.len() <= MAX_REGO),
    A::int("regoTimeout", "Time for its evaluation (milliseconds)", 1, 500),
];

fn is_policy(name: &str) -> bool {
    [PolicySet::NAME, rules::Document::NAME, opa::Agent::NAME, RegoModule::NAME].contains(&name)
}

fn is_agent(url: &str) -> bool {
    Api::of(url).is_some()
}

fn compiled_rules(text: &str) -> Result<ExchangeRules, String> {
    let document = serde_json::from_str(text).map_err(|error| format!("the rules are no JSON: {error}"))?;
    ExchangeRules::compile(&document).map_err(|wrong| wrong.to_string())
}

fn patience(own: Attributes<'_>, name: &str) -> Duration {
    Duration::from_millis(own.number(name).unwrap_or(500).clamp(1, MAX_PATIENCE))
}

/// Returns the module in Rego. Without data of its own, it gets the rules.
fn module(own: Attributes<'_>) -> RegoModule {
    let data = own.text("regoData").or(own.text("rules")).unwrap_or("{}");
    RegoModule::new(own.text("rego").unwrap_or_default(), data, patience(own, "regoTimeout"))
}

/// Rejects the issuers of other realms. Signing would fail with those of providers. A custom issuer can be shared by a
/// caller who administers both realms.
fn check_issuers(call: &Call<'_>, settings: Attributes<'_>) -> Result<(), Error> {
    for name in CUSTOM_ISSUERS {
        match settings.text(name).and_then(|issuer| RealmIssuers::new(call.app, call.realm).other_owner(issuer)) {
            None => {}
            Some(IssuerOwner::Custom(realm)) if call.signed_in()?.administers(&realm) => {}
            Some(_) => {
                let advice = "Choose another value, or leave it empty to use the issuer of this realm";
                return Err(Error::bad_request(format!("The {name} belongs to another realm. {advice}")));
            }
        }
    }
    Ok(())
}

/// Checks settings that are about to be stored.
///
/// # Errors
/// 400 for the issuer of another realm, or a module that does not compile; 503 if it cannot be compiled now.
pub async fn check(call: &Call<'_>, stored: &Object) -> Result<(), Error> {
    let document = Value::Object(stored.clone());
    check_issuers(call, Attributes::of(&document))?;
    if let Some(Err(problem)) = Attributes::of(&document).text("rules").map(compiled_rules) {
        return Err(Error::bad_request(format!("Data validation failed for the attribute, Rules, as JSON: {problem}")));
    }
    if !stored.contains_key("rego") {
        return Ok(());
    }
    let module = module(Attributes::of(&document));
    module.compile(call.app, call.request).await.map_err(|failure| match failure {
        Failure::Busy | Failure::Unavailable(_) | Failure::TooDeep => Unavailable::Overloaded.into(),
        failure => Error::bad_request(format!("The module does not compile. {failure}")),
    })
}

/// Returns the policies in their order.
fn policies(own: Attributes<'_>) -> Policies {
    let text = |name: &str, default: &str| own.text(name).unwrap_or(default).to_owned();
    let policy = |name: &str| match name {
        PolicySet::NAME => Some(Policy::PolicySet(PolicySet {
            name: text("policySet", "resource_policies").into(),
            attributes: Names {
                audience: text("audienceAttribute", "aud"),
                scope: text("scopeAttribute", "scp"),
                subject: text("subjectAttribute", "uid"),
                allowed_actors: text("allowedActorsAttribute", "allowedActors"),
                expires_in: own.text("expiresInAttribute").map(str::to_owned),
                copy_additional: own.flag("copyAttributes", true),
            },
        })),
        rules::Document::NAME => {
            Some(Policy::Rules(rules::Document(compiled_rules(own.text("rules").unwrap_or_default()))))
        }
        opa::Agent::NAME => Some(Policy::Opa(opa::Agent {
            url: own.text("opaUrl").unwrap_or_default().into(),
            input: if own.text("opaInput") == Some("full") { Input::Full } else { Input::Legacy },
            patience: patience(own, "opaTimeout"),
        })),
        RegoModule::NAME => Some(Policy::Rego(module(own))),
        _ => None,
    };
    let names = own.list("exchangePolicies").unwrap_or_else(|| vec!["policySet"]);
    Policies(names.into_iter().filter_map(policy).collect())
}

/// Settings of a realm.
#[derive(Debug)]
pub struct MicroserviceSettings {
    /// Issuer of the tokens that clients get for themselves; `None` for the realm's.
    pub issuer: Option<Arc<str>>,
    /// Issuer of exchanged tokens; `None` for the realm's.
    pub exchange_issuer: Option<Arc<str>>,
    /// Audiences of tokens that clients get for themselves, before the client itself.
    pub audience: Vec<Arc<str>>,
    /// Lifetime of tokens, unless a client or a policy sets another one.
    pub lifetime: DurationMs,
    /// Properties of clients that become claims.
    pub additional_claims: Vec<Box<str>>,
    /// Scope that allows to ask what a token says.
    pub introspect_scope: Box<str>,
    /// Scope that allows to exchange tokens.
    pub exchange_scope: Box<str>,
    /// Policies that decide on exchanges.
    pub policies: Policies,
}

impl MicroserviceSettings {
    fn compile(document: &Value) -> Self {
        let own = Attributes::of(document);
        let names = |name: &str| own.list(name).unwrap_or_default();
        let [introspect_scope, exchange_scope] = privileged::of_microservices(document).map(Into::into);
        Self {
            issuer: own.text("issuer").map(Into::into),
            exchange_issuer: own.text("exchangeIssuer").or(own.text("issuer")).map(Into::into),
            audience: names("audience").into_iter().map(Into::into).collect(),
            lifetime: DurationMs::from_secs(own.number("tokenLifetime").unwrap_or(LIFETIME)),
            additional_claims: names("additionalClaims").into_iter().map(Into::into).collect(),
            introspect_scope,
            exchange_scope,
            policies: policies(own),
        }
    }

    /// Returns the settings of `realm`; `None` if it does not have the service.
    pub fn of(app: &AppState, realm: &RealmPath) -> Option<Arc<Self>> {
        app.document(realm, Kind::Service, SERVICE).map(|entry| entry.typed(Self::compile))
    }
}

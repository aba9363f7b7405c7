//! Scope decided by policy. With `usePolicyEngineForScope`, the policy set `scopesPolicySet` decides on every scope
//! that a client may request, before it is granted. The action is `GRANT`.
//!
//! | topic                                                                       | implemented in                        |
//! |-----------------------------------------------------------------------------|---------------------------------------|
//! | switch and policy set: from the provider, or the client's override          | `TokenSettings::scope_policy_set`          |
//! | the scopes are the resources; `environment.clientId` is set                 | [`put`]                               |
//! | so are the types of authorization details; the environment has their values | [`put_details`]                       |
//! | subject: the resource owner's session                                       | [`PolicySubject::Owner`]                      |
//! | subject: the client itself, as claims                                       | [`PolicySubject::Client`]                     |
//! | subject of an exchanged token, with the claim `actor`                       | [`Acting`]                            |
//! | `allowedActors` among the response attributes: who may act for the subject  | [`for_another`]                       |
//! | `GRANT: true`: granted; `false`: dropped; otherwise undecided               | [`Verdict`]                           |
//! | undecided: needs consent; without a user, dropped unless consent is implied | `authorize`, `Verdict::without_owner` |
//!
//! A scope that names its audience and is not in the client's profile is decided by [`audience`](super::audience)
//! instead.

use super::{
    authorization_details::{circumstances, kind},
    client::Client,
    error::{Code, Error, Result},
    exchange::actor::Actor,
    provider::TokenSettings,
};
use crate::{
    app::AppState,
    audit::Purpose,
    decisions::{DecisionSubject, NoDecision, Question, trail::PolicyTrail},
    identity::caller::Caller,
    policy::{self, audience::GRANT, circumstances::Environment, condition::ValueSets, fault::Fault},
};
use actix_web::HttpRequest;
use quorate_raft::RealmPath;
use serde_json::{Map, Value};
use std::{net::IpAddr, sync::Arc};

/// Subject of the policy request.
#[derive(Clone, Copy)]
pub enum PolicySubject<'a> {
    /// The resource owner, with session and client address.
    Owner(&'a Caller, Option<IpAddr>),
    /// The client itself.
    Client,
    /// A user who is not there to be asked, by name.
    User(&'a str),
    /// Somebody who acts for another.
    Acting(Acting<'a>),
}

/// Request on behalf of somebody else (RFC 8693).
#[derive(Clone, Copy)]
pub struct Acting<'a> {
    /// Name of the one on whose behalf it is.
    pub subject: &'a str,
    /// The one who acts: a user, or the client itself.
    pub actor: Actor<'a>,
    /// Whether only a policy can allow it, because the subject's token does not.
    pub needs_permission: bool,
    /// Takes the names of the policies that decide.
    pub trail: &'a PolicyTrail,
}

/// Response attribute of policies: who may act for the subject.
const ACTORS: &str = "allowedActors";

impl Acting<'_> {
    /// Whether the response attributes of a decision let the actor act.
    fn is_permitted(&self, attributes: &ValueSets) -> bool {
        attributes
            .get(ACTORS)
            .map_or(!self.needs_permission, |actors| actors.iter().any(|name| self.actor.is_called(name)))
    }
}

/// Decision of the policies for each scope, in the order requested. Denied scopes are left out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// Scopes with `true` if granted and `false` if undecided.
    scope: Vec<(Arc<str>, bool)>,
}

impl Verdict {
    /// Result without a policy set: all scopes are undecided.
    fn undecided(scope: Vec<Arc<str>>) -> Self {
        Self { scope: scope.into_iter().map(|scope| (scope, false)).collect() }
    }

    /// Returns the scopes that need the owner's consent.
    pub fn to_ask(&self) -> Vec<Arc<str>> {
        self.scope.iter().filter(|(_, granted)| !granted).map(|(scope, _)| scope.clone()).collect()
    }

    /// Returns the scope to grant after the owner has consented.
    pub fn with_owner(self) -> Vec<Arc<str>> {
        self.scope.into_iter().map(|(scope, _)| scope).collect()
    }

    /// Returns the scope to grant if there is no user who could consent.
    fn without_owner(self, implied: bool) -> Vec<Arc<str>> {
        self.scope.into_iter().filter(|(_, granted)| implied || *granted).map(|(scope, _)| scope).collect()
    }
}

/// Lets the policy set decide on `scope`, if one is configured.
///
/// # Errors
/// `server_error` if the policy set does not exist: without its decision, nothing may be granted.
pub async fn put(
    app: &AppState,
    http: &HttpRequest,
    realm: &RealmPath,
    (client_id, client): (&str, &Client),
    settings: &TokenSettings,
    scope: Vec<Arc<str>>,
    asker: PolicySubject<'_>,
) -> Result<Verdict> {
    // Scopes that name their audience are decided by its own policies.
    let own = scope.iter().filter(|scope| client.scope(scope).is_some());
    let own = own.map(|scope| (scope.to_string(), Environment::new())).collect();
    let Some(said) = decide(app, http, realm, client_id, settings, own, asker).await? else {
        return Ok(Verdict::undecided(scope));
    };
    let mut said = said.into_iter();
    let mut verdict = Verdict { scope: Vec::with_capacity(scope.len()) };
    for scope in scope {
        match client.scope(&scope).and_then(|_| said.next()?) {
            Some(false) => {}
            said => verdict.scope.push((scope, said == Some(true))),
        }
    }
    Ok(verdict)
}

/// Authorization details that were not denied.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct DetailsVerdict {
    /// All of them.
    pub allowed: Vec<Value>,
    /// Those that need the owner's consent.
    pub to_ask: Vec<Value>,
}

/// Lets the policy set decide on authorization details, if one is configured. Their type is the resource.
///
/// # Errors
/// As [`put`].
pub async fn put_details(
    app: &AppState,
    http: &HttpRequest,
    realm: &RealmPath,
    client_id: &str,
    settings: &TokenSettings,
    details: Vec<Value>,
    asker: PolicySubject<'_>,
) -> Result<DetailsVerdict> {
    if details.is_empty() {
        return Ok(DetailsVerdict::default());
    }
    let about = details.iter().map(|detail| (kind(detail).to_owned(), circumstances(detail))).collect();
    let said = decide(app, http, realm, client_id, settings, about, asker).await?;
    let said = said.unwrap_or_else(|| vec![None; details.len()]);
    let mut verdict = DetailsVerdict::default();
    for (detail, said) in details.into_iter().zip(said).filter(|(_, said)| *said != Some(false)) {
        verdict.to_ask.extend(said.is_none().then(|| detail.clone()));
        verdict.allowed.push(detail);
    }
    Ok(verdict)
}

/// Asks the policy set about resources, each with its own additions to the environment. `None` if no set is configured.
async fn decide(
    app: &AppState,
    http: &HttpRequest,
    realm: &RealmPath,
    client_id: &str,
    settings: &TokenSettings,
    about: Vec<(String, Environment)>,
    asker: PolicySubject<'_>,
) -> Result<Option<Vec<Option<bool>>>> {
    let Some(name) = &settings.scope_policy_set else { return Ok(None) };
    let missing = || Error::new(Code::ServerError, "The policy set for scopes does not exist");
    let set = app.policy_set(realm, name).ok_or_else(missing)?;
    let who = match asker {
        PolicySubject::Owner(caller, address) => DecisionSubject::session(app, caller, address),
        PolicySubject::Client => DecisionSubject::claims(claims(client_id, client_id)),
        PolicySubject::User(name) => DecisionSubject::claims(claims(name, client_id)),
        PolicySubject::Acting(Acting { subject, actor, .. }) => {
            let mut claims = claims(subject, client_id);
            claims.insert("actor".to_owned(), actor.name.into());
            DecisionSubject::claims(claims)
        }
    };
    let mut verdicts = Vec::with_capacity(about.len());
    for (resource, mut environment) in about {
        environment.insert("clientId".to_owned(), vec![client_id.to_owned()]);
        let (environment, purpose) = (&environment, Purpose::Token);
        let question = Question { app, http, realm, name, set: &set, who: &who, environment, purpose };
        // One request per resource: one that is not valid must not affect the others.
        let decided = match asker {
            PolicySubject::Acting(Acting { trail, .. }) => {
                let decided = trail.decide(question, &resource).await;
                if decided.iter().flatten().flat_map(|(decision, _)| decision.faults.values()).any(has_failed) {
                    return Err(not_evaluated());
                }
                decided.map(|decided| decided.into_iter().map(|(decision, _)| decision).collect())
            }
            _ => question.decide_for_token(&[resource]).await,
        };
        let said = match decided {
            Ok(decisions) => decisions.first().and_then(|decision| match asker {
                PolicySubject::Acting(acting) if !acting.is_permitted(&decision.attributes) => Some(false),
                _ => decision.actions.get(GRANT).copied(),
            }),
            // Too many scripts, or too slow ones: this is no answer, and must not count as one.
            Err(NoDecision::Refused(policy::Error::TooMuchWork)) => return Err(not_evaluated()),
            Err(NoDecision::Refused(_)) => None,
            Err(NoDecision::Unrecorded(_)) => return Err(crate::state::consensus::Unavailable::Overloaded.into()),
            Err(NoDecision::Unavailable(unavailable)) => return Err(unavailable.into()),
        };
        verdicts.push(match asker {
            // What only a policy can allow is not allowed by silence.
            PolicySubject::Acting(acting) if acting.needs_permission => Some(said == Some(true)),
            _ => said,
        });
    }
    Ok(Some(verdicts))
}

/// Whether a policy is broken, and might have forbidden an exchange. One that needs a session is not about exchanges.
fn has_failed(fault: &Fault) -> bool {
    !matches!(fault, Fault::NoSession(_) | Fault::NoProfile)
}

fn not_evaluated() -> Error {
    Error::new(Code::ServerError, "The policies for scopes cannot be evaluated")
}

/// Returns the claims that policies see of a subject without a session.
pub fn claims(subject: &str, client: &str) -> Map<String, Value> {
    let claims = [("sub", subject), ("subject", subject), ("client", client)];
    Map::from_iter(claims.map(|(name, value)| (name.to_owned(), Value::String(value.to_owned()))))
}

/// Returns the scope to grant if no user is there to consent: `asker` is the client itself, or a user who has sent a
/// password through it.
///
/// # Errors
/// As [`put`].
pub async fn without_consent(
    app: &AppState,
    http: &HttpRequest,
    realm: &RealmPath,
    (client_id, client): (&str, &Client),
    settings: &TokenSettings,
    scope: Vec<Arc<str>>,
    asker: PolicySubject<'_>,
) -> Result<Vec<Arc<str>>> {
    if settings.scope_policy_set.is_none() {
        return Ok(scope);
    }
    let verdict = put(app, http, realm, (client_id, client), settings, scope, asker).await?;
    // Scopes that name their audience are decided later, by the audience's own policies.
    let (own, named): (Vec<_>, Vec<_>) =
        verdict.scope.into_iter().partition(|(scope, _)| client.scope(scope).is_some());
    let mut granted = Verdict { scope: own }.without_owner(!settings.asks_consent);
    granted.extend(named.into_iter().map(|(scope, _)| scope));
    Ok(granted)
}

/// Returns the scope to grant to somebody who acts for another.
///
/// # Errors
/// As [`put`].
pub async fn for_another(
    app: &AppState,
    http: &HttpRequest,
    realm: &RealmPath,
    client: (&str, &Client),
    settings: &TokenSettings,
    mut scope: Vec<Arc<str>>,
    acting: Acting<'_>,
) -> Result<Vec<Arc<str>>> {
    if acting.needs_permission {
        // The policies of an audience do not say who may act.
        scope.retain(|scope| client.1.scope(scope).is_some());
    }
    without_consent(app, http, realm, client, settings, scope, PolicySubject::Acting(acting)).await
}

#[cfg(test)]
mod tests {
    use super::{super::provider::Provider, *};
    use crate::{app::put as document, testing::app};
    use actix_web::test::TestRequest;
    use quorate_raft::{DocumentKey, Kind, Precondition};
    use serde_json::json;

    const SCOPE_TYPE: &str = "d60b7a71-1dc6-44a5-8e48-e4b9d92dee8b";

    async fn says(app: &AppState, scope: &str, grant: bool, subject: Value) {
        let name = format!("about {scope}").replace([':', '/'], " ");
        let policy = json!({"name": name, "applicationName": "oauth2Scopes", "resourceTypeUuid": SCOPE_TYPE,
            "resources": [scope], "actionValues": {"GRANT": grant}, "subject": subject});
        let key = DocumentKey::new(&RealmPath::root(), Kind::Policy, &name);
        app.write(vec![document(key, Precondition::Any, &policy, Vec::new(), false)]).await.expect("writes");
    }

    fn settings(switched_on: bool, implied: bool) -> (Client, TokenSettings) {
        let client = Client::compile(&json!({
            "coreOAuth2ClientConfig": {"scopes": ["a", "b", "c", "http://h:80x/"]},
            "advancedOAuth2ClientConfig": {"isConsentImplied": implied},
        }));
        let provider = Provider::compile(&json!({
            "coreOAuth2Config": {"usePolicyEngineForScope": switched_on},
            "consent": {"clientsCanSkipConsent": true},
        }));
        let settings = provider.settings(&client);
        (client, settings)
    }

    fn scope(text: &str) -> Vec<Arc<str>> {
        text.split(' ').map(Into::into).collect()
    }

    /// Expected results without a user.
    #[actix_web::test]
    async fn a_client_gets_what_policy_grants() {
        let (app, _) = app().await;
        let root = RealmPath::root();
        says(&app, "a", true, json!({"type": "JwtClaim", "claimName": "sub", "claimValue": "app"})).await;
        says(&app, "b", false, json!({"type": "NOT", "subject": {"type": "NONE"}})).await;
        let http = TestRequest::default().to_http_request();
        let granted = async |(client, settings): (Client, TokenSettings), asked: &str| {
            let granted =
                without_consent(&app, &http, &root, ("app", &client), &settings, scope(asked), PolicySubject::Client);
            granted.await.expect("decided").join(" ")
        };
        assert_eq!(granted(settings(false, false), "a b c").await, "a b c", "not switched on");
        assert_eq!(granted(settings(true, false), "a b c").await, "a");
        assert_eq!(granted(settings(true, true), "a b c").await, "a c", "consent is implied");
        // An invalid resource does not affect other scopes. Scopes that name their audience are decided elsewhere.
        assert_eq!(granted(settings(true, false), "http://h:80x/ a api://svc/read").await, "a api://svc/read");
        let (client, settings) = settings(true, false);
        let other =
            without_consent(&app, &http, &root, ("other", &client), &settings, scope("a"), PolicySubject::Client).await;
        assert!(other.expect("decided").is_empty());
    }

    #[actix_web::test]
    async fn without_its_policy_set_nothing_is_granted() {
        let (app, _) = app().await;
        let (client, settings) = settings(true, true);
        let settings = TokenSettings { scope_policy_set: Some("nope".into()), ..settings };
        let (root, http) = (RealmPath::root(), TestRequest::default().to_http_request());
        let refused =
            without_consent(&app, &http, &root, ("app", &client), &settings, scope("a"), PolicySubject::Client);
        assert_eq!(refused.await.expect_err("no set").code(), Code::ServerError);
    }

    #[test]
    fn a_client_overrides_switch_and_set() {
        let client = |overrides: Value| Client::compile(&json!({"overrideOAuth2ClientConfig": overrides}));
        let provider = Provider::compile(
            &json!({"coreOAuth2Config": {"usePolicyEngineForScope": true, "scopesPolicySet": "mine"}}),
        );
        let set = |overrides: Value| provider.settings(&client(overrides)).scope_policy_set;
        assert_eq!(set(json!({})).as_deref(), Some("mine"));
        let on = json!({"providerOverridesEnabled": true, "usePolicyEngineForScope": true});
        assert_eq!(set(on).as_deref(), Some("oauth2Scopes"));
        assert_eq!(set(json!({"providerOverridesEnabled": true})), None);
    }
}

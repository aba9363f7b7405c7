//! Scope decided by policy. With `usePolicyEngineForScope`, the policy set `scopesPolicySet` decides on every scope
//! that a client may request, before it is granted. The action is `GRANT`.
//!
//! | topic                                                                       | implemented in                        |
//! |-----------------------------------------------------------------------------|---------------------------------------|
//! | switch and policy set: from the provider, or the client's override          | `TokenSettings::scope_policy_set`     |
//! | the scopes are the resources; `environment.clientId` is set                 | [`decide_scope`]                      |
//! | so are the types of authorization details; the environment has their values | [`decide_details`]                    |
//! | subject: a user with or without a session, or a client                      | [`PolicySubject`], [`TokenSubject`]   |
//! | subject of an exchanged token, with the claim `actor`                       | [`Delegation`]                        |
//! | `allowedActors` among the response attributes: who may act for the subject  | [`for_delegation`]                    |
//! | `GRANT: true`: granted; `false`: dropped; otherwise undecided               | `outcome`, [`Verdict`]                |
//! | undecided: needs consent; without a user, dropped unless consent is implied | `authorize`, `Verdict::without_owner` |
//!
//! A scope that names its audience and is not in the client's profile is decided by [`audience`](super::audience)
//! instead.

use crate::{
    administration::user_grants,
    apis::consent,
    authorization::authorization_details::{circumstances, kind},
    exchange::actor::Actor,
};
use actix_web::HttpRequest;
use quorate_app::{
    app::AppState,
    audit::Purpose,
    identity::{caller::Caller, login::Login},
};
use quorate_decisions::{DecisionSubject, NoDecision, Question, trail::PolicyTrail};
use quorate_policy::{
    self as policy, PolicySetIndex,
    audience::{self, GRANT},
    circumstances::Environment,
    condition::ValueSets,
    decide::{AttributesByPolicy, Decision},
    fault::Fault,
};
use quorate_raft::RealmPath;
use quorate_tokens::{
    basis::Basis,
    error::{Code, Error, Result},
    settings::{client::Client, provider::TokenSettings},
    token_subject::TokenSubject,
};
use serde_json::Value;
use std::{net::IpAddr, sync::Arc};

/// Subject of the policy request.
#[derive(Clone, Copy)]
pub enum PolicySubject<'a> {
    /// The resource owner, with session and client address.
    Owner(&'a Caller, Option<IpAddr>),
    /// The resource owner who consented earlier, on this basis.
    Consented(&'a str, Login<'a>, &'a Basis),
    /// The client itself.
    Client,
    /// A user without a session, by name.
    User(&'a str, Login<'a>),
    /// Somebody who acts for another.
    Acting(Delegation<'a>),
}

impl PolicySubject<'_> {
    /// Returns what policies see when `client` makes the request.
    fn for_policies(self, app: &AppState, realm: &RealmPath, client: &str) -> DecisionSubject {
        let plain = |subject: TokenSubject<'_>| subject.for_policies(app, realm, subject.claims(app, realm, client));
        match self {
            Self::Owner(caller, address) => {
                let claims = TokenSubject::User(caller.name(), Login::of(caller, address)).claims(app, realm, client);
                DecisionSubject::session(app, caller, address).and_claims(Some(claims))
            }
            // Scripts get the universal id as `username`, as they did with the session.
            Self::Consented(name, login, _) => {
                let claims = TokenSubject::User(name, login).claims(app, realm, client);
                DecisionSubject::user(app, realm, name, login).with_profile(app).and_claims(Some(claims))
            }
            Self::Client => plain(TokenSubject::Client(client)),
            Self::User(name, login) => plain(TokenSubject::User(name, login)),
            Self::Acting(Delegation { subject, actor, .. }) => {
                let mut claims = subject.claims(app, realm, client);
                claims.insert("actor".to_owned(), actor.identity().into());
                subject.for_policies(app, realm, claims)
            }
        }
    }
}

/// Request on behalf of somebody else (RFC 8693).
#[derive(Clone, Copy)]
pub struct Delegation<'a> {
    /// The one on whose behalf it is.
    pub subject: TokenSubject<'a>,
    /// The one who acts: a user, or the client itself.
    pub actor: Actor<'a>,
    /// Whether only a policy can allow it, because the subject's token does not.
    pub needs_permission: bool,
    /// Takes the names of the policies that decide.
    pub trail: &'a PolicyTrail,
}

/// Response attribute of policies: who may act for the subject.
const ACTORS: &str = "allowedActors";

impl Delegation<'_> {
    /// Whether the response attributes of a decision let the actor act.
    fn is_permitted(&self, attributes: &ValueSets) -> bool {
        attributes
            .get(ACTORS)
            .map_or(!self.needs_permission, |actors| actors.iter().any(|name| self.actor.has_name(name)))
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
        // No policy answers for the user where a client asks for the user's rights at the REST API.
        let open = self.scope.iter().filter(|(scope, granted)| !granted || user_grants::is_scope(scope));
        open.map(|(scope, _)| scope.clone()).collect()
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
pub async fn decide_scope(
    app: &AppState,
    http: &HttpRequest,
    realm: &RealmPath,
    (client_id, client): (&str, &Client),
    settings: &TokenSettings,
    scope: Vec<Arc<str>>,
    asker: PolicySubject<'_>,
) -> Result<Verdict> {
    if settings.scope_policy_set.is_none() {
        return Ok(Verdict::undecided(scope));
    }
    // Scopes that name their audience are decided by its own policies.
    let is_own = |scope: &str| client.scope(scope).is_some() || audience::parse(scope).is_none();
    let own = scope.iter().filter(|scope| is_own(scope));
    let own = own.map(|scope| (scope.to_string(), Environment::new())).collect();
    let mut ruling = decide(app, http, realm, client_id, settings, own, asker).await?.into_iter().flatten();
    let mut verdict = Verdict { scope: Vec::with_capacity(scope.len()) };
    for scope in scope {
        match is_own(&scope).then(|| ruling.next()?).flatten() {
            Some(false) => {}
            ruling => {
                let needs_consent = || consent::is_required(app, realm, client, std::slice::from_ref(&scope));
                let is_granted = ruling == Some(true) && (matches!(asker, PolicySubject::Client) || !needs_consent());
                verdict.scope.push((scope, is_granted));
            }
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
/// As [`decide_scope`].
pub async fn decide_details(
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
    let about = details.iter().map(|detail| Ok((kind(detail).to_owned(), circumstances(detail)?)));
    let about = about.collect::<Result<_>>()?;
    let ruling = decide(app, http, realm, client_id, settings, about, asker).await?;
    let ruling = ruling.unwrap_or_else(|| vec![None; details.len()]);
    let mut verdict = DetailsVerdict::default();
    for (detail, ruling) in details.into_iter().zip(ruling).filter(|(_, ruling)| *ruling != Some(false)) {
        verdict.to_ask.extend(ruling.is_none().then(|| detail.clone()));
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
    let who = asker.for_policies(app, realm, client_id);
    let unreported = PolicyTrail::default();
    let acting = if let PolicySubject::Acting(acting) = asker { Some(acting) } else { None };
    let trail = acting.map_or(&unreported, |acting| acting.trail);
    let has_seen_session = |policy: &str| match asker {
        PolicySubject::Consented(.., basis) => basis.has_evaluated(app, realm, name, policy),
        _ => false,
    };
    let mut verdicts = Vec::with_capacity(about.len());
    for (resource, mut environment) in about {
        environment.extend(who.environment());
        environment.insert("clientId".to_owned(), vec![client_id.to_owned()]);
        let (environment, purpose) = (&environment, Purpose::Token);
        let question = Question { app, http, realm, name, set: &set, who: &who, environment, purpose };
        // One request per resource: one that is not valid must not affect the others.
        let ruling = match trail.decide(question, &resource).await.map(|decided| decided.into_iter().next()) {
            Ok(None) => None,
            Ok(Some((decision, applied))) => match acting {
                Some(_) if decision.faults.values().any(has_failed) => return Err(not_evaluated()),
                Some(acting) if !acting.is_permitted(&decision.attributes) => Some(false),
                _ => outcome(&set, &decision, &applied, has_seen_session),
            },
            // Too many scripts, or too slow ones: this is no answer, and must not count as one.
            Err(NoDecision::Rejected(policy::Error::TooMuchWork)) => return Err(not_evaluated()),
            Err(NoDecision::Rejected(_)) => None,
            Err(NoDecision::Unrecorded(_)) => return Err(quorate_app::state::consensus::Unavailable::Overloaded.into()),
            Err(NoDecision::Unavailable(unavailable)) => return Err(unavailable.into()),
        };
        // What only a policy can allow is not allowed by silence.
        let needs_permission = acting.is_some_and(|acting| acting.needs_permission);
        verdicts.push(if needs_permission { Some(ruling == Some(true)) } else { ruling });
    }
    Ok(Some(verdicts))
}

/// Returns whether a scope is granted or denied; `None` if neither. Denials are read from the policies that apply or
/// cannot be evaluated, because advice from any policy removes all actions from the decision.
fn outcome(
    set: &PolicySetIndex,
    decision: &Decision,
    applied: &AttributesByPolicy,
    has_seen_session: impl Fn(&str) -> bool,
) -> Option<bool> {
    let may_apply = |policy: &str, fault: &Fault| match fault {
        // Every decision of the set has this error, whatever its resource.
        Fault::Resource(_) => false,
        // An unchanged policy has evaluated these conditions when the user consented.
        Fault::NoSession(_) => !has_seen_session(policy),
        _ => true,
    };
    let faulty = decision.faults.iter().filter(|(name, fault)| may_apply(name, fault)).map(|(name, _)| name);
    let mut policies = applied.keys().chain(faulty).filter_map(|name| set.get(name));
    match policies.any(|policy| policy.action_values.get(GRANT) == Some(&false)) {
        true => Some(false),
        false => decision.allows(GRANT).then_some(true),
    }
}

/// Whether a policy is broken, and might have forbidden an exchange. One that needs a session is not about exchanges.
fn has_failed(fault: &Fault) -> bool {
    !matches!(fault, Fault::NoSession(_) | Fault::NoProfile)
}

fn not_evaluated() -> Error {
    Error::new(Code::ServerError, "The policies for scopes cannot be evaluated")
}

/// Returns the scope to grant if no user is there to consent: `asker` is the client itself, or a user who has sent a
/// password through it.
///
/// # Errors
/// As [`decide_scope`].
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
    let verdict = decide_scope(app, http, realm, (client_id, client), settings, scope, asker).await?;
    // Other scopes were granted by a script, or are decided later by the policies of their audience.
    let (own, named): (Vec<_>, Vec<_>) =
        verdict.scope.into_iter().partition(|(scope, _)| client.scope(scope).is_some());
    let mut granted = Verdict { scope: own }.without_owner(!settings.asks_consent);
    granted.extend(named.into_iter().map(|(scope, _)| scope));
    Ok(granted)
}

/// Returns the scope to grant to somebody who acts for another.
///
/// # Errors
/// As [`decide_scope`].
pub async fn for_delegation(
    app: &AppState,
    http: &HttpRequest,
    realm: &RealmPath,
    client: (&str, &Client),
    settings: &TokenSettings,
    mut scope: Vec<Arc<str>>,
    acting: Delegation<'_>,
) -> Result<Vec<Arc<str>>> {
    if acting.needs_permission {
        // The policies of an audience do not say who may act.
        scope.retain(|scope| settings.scope_policy_set.is_some() && client.1.scope(scope).is_some());
    }
    without_consent(app, http, realm, client, settings, scope, PolicySubject::Acting(acting)).await
}

#[cfg(test)]
mod tests {
    use super::*;
    use actix_web::test::TestRequest;
    use quorate_app::{app::put as document, testing::app};
    use quorate_raft::{DocumentKey, Kind, Precondition};
    use quorate_tokens::settings::provider::Provider;
    use serde_json::json;

    const SCOPE_TYPE: &str = "d60b7a71-1dc6-44a5-8e48-e4b9d92dee8b";

    async fn add_policy(app: &AppState, scope: &str, grant: bool, subject: Value) {
        let name = format!("about {scope}").replace([':', '/'], " ");
        let policy = json!({"name": name, "applicationName": "oauth2Scopes", "resourceTypeUuid": SCOPE_TYPE,
            "resources": [scope], "actionValues": {"GRANT": grant}, "subject": subject});
        let key = DocumentKey::new(&RealmPath::root(), Kind::Policy, &name);
        quorate_app::testing::write(app, vec![document(key, Precondition::Any, &policy, Vec::new(), false)])
            .await
            .expect("writes");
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
        let set = json!({"name": "oauth2Scopes", "applicationType": "iPlanetAMWebAgentService",
            "resourceTypeUuids": [SCOPE_TYPE]});
        let key = DocumentKey::new(&root, Kind::PolicySet, &quorate_app::state::views::set_id("oauth2Scopes"));
        quorate_app::testing::write(&app, vec![document(key, Precondition::Absent, &set, Vec::new(), false)])
            .await
            .expect("writes");
        add_policy(&app, "a", true, json!({"type": "JwtClaim", "claimName": "sub", "claimValue": "app"})).await;
        add_policy(&app, "b", false, json!({"type": "NOT", "subject": {"type": "NONE"}})).await;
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
        assert_eq!(set(json!({"providerOverridesEnabled": true})).as_deref(), Some("mine"));
        let other = json!({"providerOverridesEnabled": true, "scopesPolicySet": "other"});
        assert_eq!(set(other).as_deref(), Some("other"));
        assert_eq!(set(json!({"providerOverridesEnabled": true, "usePolicyEngineForScope": false})), None);
    }
}

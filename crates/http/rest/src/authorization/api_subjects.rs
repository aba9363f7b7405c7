//! Subjects of dry runs against the policy set of a declared API, as token issuance would present them.

use quorate_app::{
    identity::login::Login,
    state::{
        principal::{original_name, referenced, user_key},
        privileges::{Endpoint, Right},
        user_profile::USERNAME,
        views::DeclaredApi,
    },
};
use quorate_crest::{Call, Error, Object};
use quorate_decisions::DecisionSubject;
use quorate_policy::{api::AssumedLogin, circumstances::Environment, subject::Claims};
use quorate_raft::{DocumentKey, Kind};
use quorate_tokens::{apis::decision::ApiQuestion, settings::client::Client, token_subject::TokenSubject};
use serde_json::Value;
use std::{net::IpAddr, sync::Arc};

/// A client that would request a token.
pub struct TokenRequester<'r> {
    /// Id of the client.
    pub client: &'r str,
    /// Spelled id of the user for whom the client acts; `None` if it acts for itself.
    pub user: Option<String>,
    /// Address that conditions see.
    pub address: Option<IpAddr>,
}

impl<'r> TokenRequester<'r> {
    /// Interprets claims: `sub` is a client, or a user for whom `client` acts. `subject_type` decides if it could be
    /// either. Returns `None` for other claims.
    fn of(call: &Call<'_>, claims: &'r Claims) -> Option<Self> {
        let text = |name: &str| claims.get(name).and_then(Value::as_str);
        let is_client = |id: &str| call.app.document(call.realm, Kind::OAuth2Client, id).is_some();
        let client_id = |subject: &'r str| if is_client(subject) { subject } else { original_name(subject) };

        let sub = text("sub")?;
        let client = text("client").map(client_id);
        let for_itself = || {
            let id = client_id(sub);
            let is_own_request = is_client(id) && client.is_none_or(|client| client == id);
            is_own_request.then_some(Self { client: id, user: None, address: None })
        };
        let for_user = || Some(Self { client: client?, user: Some(user_with_id(call, sub)?), address: None });
        match text("subject_type") {
            Some("client") => for_itself(),
            Some("user") => for_user(),
            Some(_) => None,
            None => for_itself().or_else(for_user),
        }
    }

    /// Returns the subject and the environment that policies see. A user has just logged in, at level 0.
    pub fn input(&self, call: &Call<'_>, api: &DeclaredApi) -> (DecisionSubject, Environment) {
        input(call, &self.question(call, api, AssumedLogin::default()))
    }

    /// Returns the scopes that a token request would get.
    ///
    /// # Errors
    /// If the policies cannot be evaluated.
    pub async fn scopes(&self, call: &Call<'_>, api: &DeclaredApi) -> Result<Vec<Arc<str>>, Error> {
        granted_scopes(call, &self.question(call, api, AssumedLogin::default())).await
    }

    /// Returns the question that its token request would ask after this login of its user.
    pub fn question<'q>(&'q self, call: &'q Call<'_>, api: &'q DeclaredApi, login: AssumedLogin) -> ApiQuestion<'q> {
        let (app, realm, client, address) = (call.app, call.realm, self.client, self.address);
        let is_self_registered = Client::find(app, realm, client).is_some_and(|(found, _)| found.is_self_registered);
        let login = assumed_login(call, login).with_address(address);
        let subject = self.user.as_deref().map_or(TokenSubject::Client(client), |name| TokenSubject::User(name, login));
        ApiQuestion { app, realm, api, client, is_self_registered, subject, address }
    }
}

/// Returns the subject and the environment that policies see, as far as the caller may read them.
pub fn input(call: &Call<'_>, question: &ApiQuestion<'_>) -> (DecisionSubject, Environment) {
    let (who, environment) = question.input();
    let who = who.with_profile(call.app);
    (visible(call, who), environment)
}

/// Returns the scopes that a token request would get.
///
/// # Errors
/// If the policies cannot be evaluated.
pub async fn granted_scopes(call: &Call<'_>, question: &ApiQuestion<'_>) -> Result<Vec<Arc<str>>, Error> {
    let decided = question.would_get(call.request).await;
    decided.map_err(|error| Error::new(error.status().as_u16(), error.description().to_owned()))
}

/// Returns the login of a user in an explanation.
fn assumed_login(call: &Call<'_>, login: AssumedLogin) -> Login<'static> {
    Login::hypothetical(login, call.app.views().now())
}

/// Otherwise response attributes would show any user's profile to a caller who may only manage policies.
fn visible(call: &Call<'_>, who: DecisionSubject) -> DecisionSubject {
    let may_read_users = call.caller.is_some_and(|caller| caller.may(Endpoint::Users, Right::Read, call.realm));
    if may_read_users { who } else { who.with_empty_profile() }
}

/// Returns the user, with groups, whom the claims of a dry run name by `sub` and `subject_type`.
pub(super) fn user(call: &Call<'_>, claims: &Claims) -> Option<DecisionSubject> {
    claims.get("subject_type").filter(|kind| **kind == "user")?;
    let name = user_with_id(call, claims.get("sub")?.as_str()?)?;
    let user = TokenSubject::User(&name, assumed_login(call, AssumedLogin::default()));
    Some(visible(call, user.for_policies(call.app, call.realm, claims.clone())))
}

/// Returns the id of a user of the realm as tokens spell it.
pub fn user_with_id(call: &Call<'_>, id: &str) -> Option<String> {
    spelled_id(call, &user_key(call.app.views(), call.realm, id))
}

/// Like [`user_with_id`], for the user whom `name` would mean in an access rule.
pub fn user_with_name(call: &Call<'_>, name: &str) -> Option<String> {
    spelled_id(call, &referenced(call.app.views(), call.realm, Kind::User, name))
}

fn spelled_id(call: &Call<'_>, user: &DocumentKey) -> Option<String> {
    let entry = call.app.views().entry(user)?;
    Some(USERNAME.get(entry.json()).unwrap_or(&user.id).to_owned())
}

/// Returns the body of a dry run in which the claim `subject` stands in for a missing `sub`.
pub(super) fn with_sub(content: &Object) -> Object {
    let mut content = content.clone();
    let claims = content.get_mut("subject").and_then(|subject| subject.get_mut("claims")?.as_object_mut());
    if let Some(claims) = claims
        && let Some(subject) = claims.get("subject").cloned()
    {
        claims.entry("sub").or_insert(subject);
    }
    content
}

/// Completes the claims and the environment of a dry run; given values take precedence. Returns `None` if the claims
/// name no client or user of the realm.
pub(super) fn completed(
    call: &Call<'_>,
    api: &DeclaredApi,
    claims: &Claims,
    environment: &Environment,
) -> Option<(DecisionSubject, Environment)> {
    let (who, mut complete) = TokenRequester::of(call, claims)?.input(call, api);
    complete.extend(environment.clone());
    Some((who.with_more_claims(claims.clone()), complete))
}

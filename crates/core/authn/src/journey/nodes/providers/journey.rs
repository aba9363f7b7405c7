//! The way to a provider and back: the caller gets a redirect, and the next request has the provider's answer.
//!
//! | who asks                           | what goes out      | what comes back                           |
//! |------------------------------------|--------------------|-------------------------------------------|
//! | a browser, or an app with one      | `RedirectCallback` | parameters `state`, and `code` or `error` |
//! | the same, at a provider that posts | `RedirectCallback` | `form_post_entry`: see [`posted`]         |
//! | an app with the provider's own SDK | `IdPCallback`      | a token or code                           |

use crate::{
    journey::{
        callback::Callback,
        node::{NodeContext, Step},
        node_error::NodeError,
        node_message::NodeMessage,
    },
    providers::{Profile, Provider, ProviderResponse, Request, login::ReportedLogin},
};
use quorate_app::{app::AppState, identity::mfa, state::authentication::MfaPolicy};
use quorate_crypto::keys::aead;
use quorate_policy::api::LoginRequirement;
use quorate_raft::{DurationMs, Timestamp};
use quorate_scripts::contexts::EMPTY;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::borrow::Cow;

/// Parameter with an answer that was posted.
pub const POSTED: &str = "form_post_entry";

/// Time for which a posted answer can be used.
const POSTED_LIFE: DurationMs = DurationMs::from_secs(300);

const LABEL: &str = "answer of a provider 1";

/// How far the caller has come.
pub enum Progress {
    /// The caller goes to the provider.
    Leaves(Step),
    /// The caller has come back without having signed in.
    Interrupted,
    /// The provider has said who the caller is.
    Known(Box<Profile>),
}

#[derive(Serialize, Deserialize)]
struct Posted {
    until: Timestamp,
    answer: ProviderResponse,
}

/// Returns an answer that a provider has posted, for an address: encrypted, because it has a code in it.
pub fn posted(app: &AppState, answer: ProviderResponse) -> Option<String> {
    let posted = Posted { until: app.views().now() + POSTED_LIFE, answer };
    aead::encrypt(&app.ring().ok()?, LABEL, &serde_json::to_vec(&posted).ok()?).ok()
}

/// Returns the provider's answer in the parameters of this request.
fn answer(visit: &NodeContext<'_, '_>) -> Option<ProviderResponse> {
    let (app, params) = (visit.context.app, &visit.context.request.params);
    let text = |name: &str| params.get(name).filter(|text| !text.is_empty()).map(str::to_owned);
    if let Some(posted) = params.get(POSTED) {
        return open_posted(app, posted);
    }
    let answer = ProviderResponse {
        state: text("state")?,
        code: text("code"),
        error: text("error"),
        iss: text("iss"),
        user: None,
    };
    (answer.code.is_some() || answer.error.is_some()).then_some(answer)
}

/// Returns the answer in a value of [`POSTED`], unless it has expired.
pub fn open_posted(app: &AppState, posted: &str) -> Option<ProviderResponse> {
    let posted: Posted = serde_json::from_slice(&aead::decrypt(&app.ring().ok()?, LABEL, posted)?).ok()?;
    (app.views().now() < posted.until).then_some(posted.answer)
}

/// Returns what a journey requires of a login at a provider. A transaction is confirmed by a new login.
pub fn wanted(visit: &NodeContext<'_, '_>) -> LoginRequirement {
    let journey = &*visit.journey;
    let policy = mfa::policy(visit.context.app.views(), visit.context.realm);
    LoginRequirement {
        mfa: journey.wants_second_factor || policy == MfaPolicy::Required,
        max_age: if journey.transaction.is_some() { Some(0) } else { journey.max_age },
    }
}

/// A node that lets a provider say who somebody is.
pub struct ProviderLogin<'m> {
    /// Name of the provider.
    pub name: &'m str,
    /// The provider.
    pub provider: &'m Provider,
    /// The secret that this server has there.
    pub secret: Option<&'m str>,
    /// Whether the caller is an app that has the provider's own SDK.
    pub is_native: bool,
    /// What is required of the login.
    pub wanted: LoginRequirement,
}

impl ProviderLogin<'_> {
    /// Sends the caller to the provider, or reads the answer.
    ///
    /// # Errors
    /// If the provider cannot be asked, or its answer proves nothing.
    pub async fn resume(&self, visit: &mut NodeContext<'_, '_>) -> Result<Progress, NodeError> {
        // A request has one answer. After a wrong one, the journey starts again.
        let asked = visit.journey.elsewhere.asked.take();
        let Some((_, request)) = asked.filter(|(node, request)| node == visit.id && request.provider == self.name)
        else {
            return self.ask(visit, self.wanted).await.map(Progress::Leaves);
        };
        let app = visit.context.app;
        let profile = match self.is_native {
            true => self.of_sdk(visit, &request).await?,
            false => match answer(visit) {
                None => return Ok(Progress::Interrupted),
                Some(answer) if answer.error.is_some() && answer.state == request.state => {
                    let error = answer.error.unwrap_or_default();
                    tracing::info!(realm = %visit.context.realm, provider = self.name, error, "social login failed");
                    return Ok(Progress::Interrupted);
                }
                Some(answer) => self.provider.profile(app, visit.context.realm, self.secret, &request, &answer).await,
            },
        };
        let mut profile = profile.map_err(|cause| failed(visit, format!("provider {}: {cause}", self.name)))?;
        if let Some(requested) = request.new_login_after {
            profile.login = profile.login.after_request(requested, app.views().now());
        }

        if !self.is_recent_enough(&profile.login, &request, visit.context.now) {
            // Some providers ignore `max_age`, but obey `prompt=login`. That is the last attempt.
            if profile.login.time.is_some() && request.new_login_after.is_none() && !self.is_native {
                let new_login = LoginRequirement { max_age: Some(0), ..self.wanted };
                return self.ask(visit, new_login).await.map(Progress::Leaves);
            }
            if visit.journey.transaction.is_some() {
                let cause = format!("provider {} reported no new login, which a transaction requires", self.name);
                return Err(failed(visit, cause));
            }
            tracing::warn!(
                realm = %visit.context.realm, provider = self.name, auth_time = profile.login.time.map(Timestamp::unix_secs),
                "a recent login is required, but the provider reported none: it must obey max_age and send auth_time"
            );
        }
        Ok(Progress::Known(Box::new(profile)))
    }

    /// Whether a login is known to be as recent as it was requested.
    fn is_recent_enough(&self, login: &ReportedLogin, request: &Request, now: Timestamp) -> bool {
        self.wanted.max_age.is_none_or(|max_age| {
            let is_new = |time| request.new_login_after.is_some_and(|requested| time > requested);
            login.time.is_some_and(|time| is_new(time) || now < time + DurationMs::from_secs(max_age))
        })
    }

    /// Sends the caller to the provider.
    async fn ask(&self, visit: &mut NodeContext<'_, '_>, wanted: LoginRequirement) -> Result<Step, NodeError> {
        let back = format!("{}/UI/Login", visit.context.base_url().deployment());
        let asked = self.provider.request(visit.context.app, self.name, back, wanted).await;
        let (request, url) = asked.map_err(|cause| failed(visit, format!("provider {}: {cause}", self.name)))?;
        let callback = match self.is_native {
            false => Callback::redirect(&url, None, true),
            true => {
                let settings = &self.provider.settings;
                let classes = settings.login_parameters(wanted).remove("acr_values").unwrap_or_default();
                Callback::idp([
                    self.name.into(),
                    (*settings.client_id).into(),
                    (*request.redirect_uri).into(),
                    json!(settings.scopes),
                    (*request.nonce).into(),
                    json!(classes.split_whitespace().collect::<Vec<_>>()),
                    "".into(),
                    "".into(),
                    false.into(),
                ])
            }
        };
        visit.journey.elsewhere.asked = Some((visit.id.to_owned(), request));
        Step::ask(vec![callback])
    }

    /// Reads what an app has got from the provider's own SDK.
    async fn of_sdk(
        &self,
        visit: &NodeContext<'_, '_>,
        request: &Request,
    ) -> Result<Result<Profile, crate::providers::ProviderError>, NodeError> {
        let values = visit.answers.first().map(|answer| answer.values()).unwrap_or_default();
        let text = |n: usize| values.get(n).and_then(Value::as_str).unwrap_or_default();
        let (token, kind) = (text(0), text(1));
        if token.is_empty() {
            return Err(NodeError::of("the app sent no token of the provider"));
        }
        Ok(self.provider.native(visit.context.app, visit.context.realm, self.secret, request, kind, token).await)
    }
}

/// Fails with a cause for operators, and a message for the caller.
fn failed(visit: &mut NodeContext<'_, '_>, cause: impl Into<Cow<'static, str>>) -> NodeError {
    visit.journey.state.put_shared("errorMessage", NodeMessage::ProviderFailed.text());
    NodeError::of(cause)
}

/// Fails because the caller did not sign in at the provider.
pub fn rejected(visit: &mut NodeContext<'_, '_>) -> NodeError {
    failed(visit, "the user did not sign in at the provider")
}

/// Whether a script is chosen.
pub fn chosen(script: &str) -> Option<&str> {
    Some(script).filter(|script| !script.is_empty() && *script != EMPTY)
}

/// Returns `claims` without those that are not there.
pub fn without_empty(claims: Map<String, Value>) -> Map<String, Value> {
    claims.into_iter().filter(|(_, value)| !value.is_null() && value != "").collect()
}

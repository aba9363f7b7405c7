//! What a request, its client and the realm require of the user's login. The authorization endpoint, the device flow and
//! CIBA all resolve and check it here.
//!
//! | source             | requirement                                                   |
//! |--------------------|---------------------------------------------------------------|
//! | OIDC Core §3.1.2.1 | `prompt=login`, then `max_age`, then the client's default     |
//! | OIDC Core §5.5.1.1 | `claims`, then `acr_values`, then the defaults                |
//! | AM                 | `loaMapping` maps classes to journeys; the first match counts |
//! | OIDC Core §5.5.1.1 | an essential class that cannot be reached is an error         |
//! | AM                 | `acr` is the class that was reached, or `0`                   |
//! | RFC 9470 §4        | the built-in class [`mfa::CLASS`] needs a second factor       |
//! | G13                | only classes that the client accepts count                    |
//! | RFC 9470 §4        | a request with the parameters of a challenge meets it         |

use super::prompt::Prompt;
use crate::{apis::target::apis_in, request::Request};
use quorate_app::{
    app::AppState,
    identity::{caller::Caller, login::Login, mfa},
};
use quorate_policy::api::LoginRequirement;
use quorate_raft::{FormatLevel, Timestamp};
use quorate_tokens::{
    claims::ClaimsRequest,
    details::journey,
    error::{Code, Error, Result},
    settings::{client::Client, openid::NOT_REACHED, provider::Provider},
};
use serde::{Deserialize, Serialize};
use std::{borrow::Cow, sync::Arc};

/// Requirements for a login. Device and CIBA requests store them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Requirements {
    /// Maximum age of a login from before the request, seconds.
    pub max_age: Option<u64>,
    /// The provider's lifetime of grants, seconds. It counts from when this server verified the login.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_grant_age: Option<u64>,
    /// Whether the login needs a second factor in addition to the class `acr`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub adds_second_factor: bool,
    /// Journey that the login must use.
    pub journey: Option<String>,
    /// The claim `acr` after such a login.
    pub acr: Option<String>,
    /// Whether only the request has asked for the class, and not as an essential one.
    pub is_voluntary: bool,
}

impl Requirements {
    /// Resolves the requirements of a request.
    ///
    /// # Errors
    /// `invalid_request` for a malformed parameter; `unmet_authentication_requirements` if no login can meet them.
    pub fn resolve(request: &Request<'_>, client: &Client, provider: &Provider, scope: &[Arc<str>]) -> Result<Self> {
        let app = request.app;
        let params = request.params;

        let max_age = params.get("max_age").map(str::parse::<u64>).transpose();
        let max_age =
            max_age.map_err(|_| Error::invalid_request("Invalid parameter: max_age"))?.or(client.default_max_age);
        let claims = params.get("claims").filter(|_| provider.openid.claims_parameter).map(ClaimsRequest::parse);
        let claimed = claims.transpose()?.and_then(|claims| claims.classes);
        let is_essential = claimed.as_ref().is_some_and(|classes| classes.essential);
        let named = || params.get("acr_values").map(|sent| sent.split(' ').map(str::to_owned).collect());
        let requested: Option<Vec<String>> = claimed.map(|classes| classes.values).or_else(named);
        let defaults =
            [&client.openid.default_classes, &provider.openid.default_classes].into_iter().find(|it| !it.is_empty());

        let accepted = &client.openid.accepted_classes;
        // A class with its journey. Nodes of earlier releases would report the built-in class without checking it.
        let mapping = |class: &str| {
            let mapped = provider.openid.classes.iter().find(|(name, _)| **name == *class);
            let built_in = (class == mfa::CLASS && app.format_level() >= FormatLevel::L5).then_some((mfa::CLASS, None));
            let known = mapped.map(|(name, journey)| (&**name, Some(&**journey))).or(built_in);
            known.filter(|_| accepted.is_empty() || accepted.iter().any(|it| **it == *class))
        };
        let by_request = requested.iter().flatten().find_map(|class| mapping(class));
        // Users can edit the request, so an unknown class in it does not switch the defaults off.
        let by_default = defaults.into_iter().flatten().chain(accepted).find_map(|class| mapping(class));
        let chosen = by_request.or(by_default);
        if (is_essential && by_request.is_none()) || (!accepted.is_empty() && chosen.is_none()) {
            return Err(Error::of(Code::UnmetAuthenticationRequirements));
        }
        let needs_new_login = Prompt::parse(params.get("prompt"))?.login || is_essential || max_age == Some(0);
        let max_age = max_age.map(|seconds| seconds.max(min_max_age(request, provider, scope)));
        // A route may require MFA of a client that accepts only other classes.
        let adds_second_factor = by_request.is_none()
            && app.format_level() >= FormatLevel::L5
            && requested.iter().flatten().any(|class| class == mfa::CLASS);

        Ok(Self {
            max_age: if needs_new_login { Some(0) } else { max_age },
            max_grant_age: provider.max_grant_age,
            adds_second_factor,
            journey: chosen.and_then(|(_, journey)| journey).map(str::to_owned),
            acr: (requested.is_some() || defaults.is_some() || chosen.is_some())
                .then(|| chosen.map_or(NOT_REACHED, |(class, _)| class).to_owned()),
            is_voluntary: !is_essential && by_default.is_none(),
        })
    }

    /// Returns the requirements of the login with which an API would grant more. They only lead to the login page.
    #[must_use]
    pub fn with_step_up(self, wanted: LoginRequirement) -> Self {
        let max_age = self.max_age.into_iter().chain(wanted.max_age).min();
        Self { max_age, adds_second_factor: self.adds_second_factor || wanted.mfa, ..self }
    }

    /// Whether the login must have a second factor, whatever the realm's policy.
    pub fn need_second_factor(&self) -> bool {
        self.adds_second_factor || self.acr.as_deref() == Some(mfa::CLASS)
    }

    /// Whether the age of the login matters.
    pub const fn limit_age(&self) -> bool {
        self.max_age.is_some() || self.max_grant_age.is_some()
    }

    /// Whether the login behind a session is within both limits of its age.
    fn is_recent_enough(&self, app: &AppState, caller: &Caller) -> bool {
        let now = app.views().now();
        let age = || now.secs().saturating_sub(mfa::auth_time(&caller.session).secs());

        self.max_age.is_none_or(|max_age| age() < max_age)
            && self.max_grant_age.is_none_or(|most| Login::of(caller, None).is_received_within(most, now))
    }

    /// Whether a session meets the requirements. `is_fresh` tells whether its login was after the request.
    pub fn are_met(&self, app: &AppState, caller: &Caller, is_fresh: bool) -> bool {
        (is_fresh || self.is_recent_enough(app, caller))
            && self.journey.as_deref().is_none_or(|wanted| journey(caller) == wanted)
            && (!self.need_second_factor() || mfa::is_multi_factor(&caller.session.data))
    }

    /// Like [`are_met`](Self::are_met), for a user who will not be sent to the login page again.
    ///
    /// # Errors
    /// `login_required` with the cause.
    pub fn check_last_attempt(&self, app: &AppState, caller: &Caller, is_fresh: bool) -> Result<()> {
        let is_too_old = !is_fresh && !self.is_recent_enough(app, caller);
        let description = if self.are_met(app, caller, is_fresh) {
            return Ok(());
        } else if !is_too_old {
            "The login lacks the required journey or second factor."
        } else if !Login::of(caller, None).has_time() {
            "The identity provider did not report when the user signed in (auth_time). Sign in in another way."
        } else {
            "The login at the identity provider, or behind the cookie, is older than max_age. Sign in there again."
        };

        Err(Error::new(Code::LoginRequired, description))
    }

    /// Whether the login page must ignore an existing session. For the MFA policy alone, it upgrades the session.
    pub fn need_new_session(&self) -> bool {
        self.limit_age() || self.journey.is_some() || self.need_second_factor()
    }

    /// Returns the parameters with which the login page meets the requirements.
    pub fn login_parameters(&self) -> Vec<(&str, Cow<'_, str>)> {
        let service = self.journey.as_deref().map(|journey| ("service", journey.into()));
        let new_session = self.need_new_session().then(|| ("arg", "newsession".into()));
        service.into_iter().chain(self.proof_parameters()).chain(new_session).collect()
    }

    /// Returns the parameters that tell a journey how strong and how recent the login must be.
    pub fn proof_parameters(&self) -> impl Iterator<Item = (&str, Cow<'_, str>)> {
        let factor = self.need_second_factor().then(|| (mfa::PARAMETER, "true".into()));
        let max_age = self.max_age.map(|seconds| (mfa::MAX_AGE_PARAMETER, seconds.to_string().into()));
        factor.into_iter().chain(max_age)
    }

    /// Handles a user who returns from the login page. If the login used another journey, a voluntary class is reported
    /// as not reached; sending the user back could loop.
    ///
    /// # Errors
    /// `unmet_authentication_requirements` for every other class.
    pub fn after_login(self, caller: &Caller) -> Result<Self> {
        if self.need_second_factor() && !mfa::is_multi_factor(&caller.session.data) {
            return Err(Error::of(Code::UnmetAuthenticationRequirements));
        }
        match self.journey.as_deref().is_some_and(|wanted| journey(caller) != wanted) {
            false => Ok(self),
            true if self.is_voluntary => Ok(Self { journey: None, acr: Some(NOT_REACHED.to_owned()), ..self }),
            true => Err(Error::of(Code::UnmetAuthenticationRequirements)),
        }
    }
}

/// Returns the smallest `max_age` of a request: the provider's, unless a route of a requested API needs less.
fn min_max_age(request: &Request<'_>, provider: &Provider, scope: &[Arc<str>]) -> u64 {
    let apis = apis_in(request.app, &request.realm, scope);
    let of_routes = apis.iter().flat_map(|declared| &declared.api.routes).filter_map(|route| route.login.max_age);

    of_routes.fold(provider.min_max_age, u64::min)
}

/// Whether the user of a session has passed all its factors after this time.
pub fn is_login_after(caller: &Caller, time: Timestamp) -> bool {
    mfa::auth_time(&caller.session) > time
}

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
//! | G13                | the session meets the realm's MFA policy                      |

use super::{login::journey, prompt::Prompt};
use crate::{
    error::{Code, Error, Result},
    oidc::claims::ClaimsRequest,
    params::Params,
    settings::{client::Client, provider::Provider},
};
use quorate_app::{
    app::AppState,
    identity::{caller::Caller, mfa},
};
use serde::{Deserialize, Serialize};

/// Value of `acr` if no requested class was reached (ISO/IEC 29115).
const NOT_REACHED: &str = "0";

/// Requirements for a login. Device and CIBA requests store them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Requirements {
    /// Maximum age of a login from before the request, seconds.
    pub max_age: Option<u64>,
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
    pub fn resolve(params: &Params<'_>, client: &Client, provider: &Provider) -> Result<Self> {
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

        let mapping = |class: &str| provider.openid.classes.iter().find(|(name, _)| **name == *class);
        let by_request = requested.iter().flatten().find_map(|class| mapping(class));
        if is_essential && by_request.is_none() {
            return Err(Error::of(Code::UnmetAuthenticationRequirements));
        }
        // Users can edit the request, so an unknown class in it does not switch the defaults off.
        let by_default = defaults.into_iter().flatten().find_map(|class| mapping(class));
        let chosen = by_request.or(by_default);
        let needs_new_login = Prompt::parse(params.get("prompt"))?.login || is_essential || max_age == Some(0);
        Ok(Self {
            max_age: if needs_new_login { Some(0) } else { max_age.map(|seconds| seconds.max(provider.min_max_age)) },
            journey: chosen.map(|(_, journey)| journey.to_string()),
            acr: (requested.is_some() || defaults.is_some())
                .then(|| chosen.map_or(NOT_REACHED, |(class, _)| class).to_owned()),
            is_voluntary: !is_essential && by_default.is_none(),
        })
    }

    /// Whether a session meets the requirements. `is_fresh` tells whether it started after the request.
    pub fn are_met(&self, app: &AppState, caller: &Caller, is_fresh: bool) -> bool {
        let age = app.views().now().secs().saturating_sub(caller.session.created.secs());
        (is_fresh || self.max_age.is_none_or(|max_age| age < max_age))
            && self.journey.as_deref().is_none_or(|wanted| journey(caller) == wanted)
            && mfa::is_satisfied(app.views(), &caller.session.data)
    }

    /// Whether the login page must ignore an existing session. For the MFA policy alone, it upgrades the session.
    pub const fn need_new_session(&self) -> bool {
        self.max_age.is_some() || self.journey.is_some()
    }

    /// Returns the parameters with which the login page meets the requirements.
    pub fn login_parameters(&self) -> impl Iterator<Item = (&str, &str)> {
        let service = self.journey.as_deref().map(|journey| ("service", journey));
        service.into_iter().chain(self.need_new_session().then_some(("arg", "newsession")))
    }

    /// Handles a user who returns from the login page. If the login used another journey, a voluntary class is reported
    /// as not reached; sending the user back could loop.
    ///
    /// # Errors
    /// `unmet_authentication_requirements` for every other class.
    pub fn after_login(self, caller: &Caller) -> Result<Self> {
        match self.journey.as_deref().is_some_and(|wanted| journey(caller) != wanted) {
            false => Ok(self),
            true if self.is_voluntary => Ok(Self { journey: None, acr: Some(NOT_REACHED.to_owned()), ..self }),
            true => Err(Error::of(Code::UnmetAuthenticationRequirements)),
        }
    }
}

//! Settings of a Keycloak realm that are carried over. They only ever make the realm here stricter, unless an option of the
//! command asks for more.

use super::{
    export::{Export, is_enrollment},
    flows::{Flow, Need, Subject},
    lifetimes::positive,
    settings,
    target::{Resource, Settings, Target},
};
use crate::users::json::list;
use quorate_app::identity::keycloak_issuer;
use quorate_base::text::percent;
use quorate_commands::{
    admin::Unreachable,
    transfer::report::{Entry, Verdict},
};
use std::io;

/// Result of carrying the settings over.
pub struct Tightened {
    /// An entry for each setting that has changed.
    pub entries: Vec<Entry>,
    /// What is left to do about the realm.
    pub tasks: Vec<String>,
    /// Whether the MFA policy now requires a second factor of all users.
    pub is_mfa_required: bool,
}

impl Export {
    /// Makes each setting of the realm at least as strict as it was in Keycloak.
    pub fn tighten(&self, target: &mut Target<'_>) -> Result<Tightened, Unreachable> {
        let mut tasks = settings::tasks(self, &target.session.url());
        let mut authentication = target.settings(Resource::Authentication)?;

        if authentication.is_realm_missing() && !target.dry_run {
            return Err(io::Error::other(format!("there is no realm {}: create it first", target.realm)).into());
        }
        if self.has_only_users {
            return Ok(Tightened { entries: Vec::new(), tasks, is_mfa_required: false });
        }

        let requires_mfa = self.mfa_policy(&mut authentication, target.has_administrators(), &mut tasks);
        self.lockout(&mut authentication, target.has_administrators(), &mut tasks);
        self.login_timeouts(&mut authentication, &mut tasks);
        let mut entries = target.write(authentication)?;
        let is_mfa_required = requires_mfa && entries.iter().all(|entry| entry.verdict != Verdict::Failed);

        let mut session = target.settings(Resource::Session)?;
        self.sessions(&mut session, target.has_administrators(), &mut tasks);
        entries.extend(target.write(session)?);

        // Writing the settings would bring back a provider that was deleted.
        if target.session.has_provider(target.realm)? {
            let mut provider = target.settings(Resource::Provider)?;
            self.grants(&mut provider, &mut tasks);
            self.apply_options(&mut provider);
            entries.extend(target.write(provider)?);
        } else {
            tasks.push("create the realm's OAuth 2.0 provider, and repeat the import to set its limits".to_owned());
        }

        tasks.extend(self.provider_task(&target.identity_providers()?));
        Ok(Tightened { entries, tasks, is_mfa_required })
    }

    fn sessions(&self, settings: &mut Settings, has_administrators: bool, tasks: &mut Vec<String>) {
        if self.options.keycloak_sessions && has_administrators {
            let task = "set the session's maxIdleTime and maxSessionTime: the import does not raise them, because \
                        administrators sign in to this realm";
            tasks.push(task.to_owned());
        }

        for (name, seconds) in [("maxIdleTime", self.session_idle()), ("maxSessionTime", self.session_max())] {
            if self.options.keycloak_sessions && !has_administrators && seconds >= 60 {
                settings.set("dynamic", name, seconds / 60);
            } else {
                at_most_minutes(settings, ("dynamic", name), seconds, tasks);
            }
        }
    }

    /// Turns on in the provider what the options ask for.
    fn apply_options(&self, provider: &mut Settings) {
        let (section, name) = keycloak_issuer::SETTING;
        if let Some(path) = self.issuer_path() {
            provider.set(section, name, path);
        }

        let mut grants = list(&provider.current[section]["grantTypes"]).to_vec();
        let added = Vec::from_iter(self.options.grants().map(Into::into).filter(|grant| !grants.contains(grant)));
        if !added.is_empty() {
            grants.extend(added);
            provider.set(section, "grantTypes", grants);
        }
    }

    /// Returns the path of the realm's issuer, if the options ask to keep it.
    pub(super) fn issuer_path(&self) -> Option<String> {
        let prefix = self.options.keycloak_paths.as_deref()?;
        Some(format!("{prefix}/realms/{}", percent::encode(self.realm.as_deref()?)))
    }

    /// Returns the task for the identity providers here that Keycloak does not offer. They were added by hand.
    fn provider_task(&self, here: &[String]) -> Option<String> {
        let is_offered = |alias: &str| {
            let provider = self.find("identityProviders", "alias", alias);
            !provider.is_null() && provider["enabled"] != false
        };
        let others = Vec::from_iter(here.iter().map(String::as_str).filter(|alias| !is_offered(alias))).join(", ");
        (!others.is_empty()).then(|| {
            format!(
                "review the identity providers {others}: they are enabled here, but disabled or missing in the export"
            )
        })
    }

    /// Raises the MFA policy, and returns whether it is `required` then.
    fn mfa_policy(&self, settings: &mut Settings, has_administrators: bool, tasks: &mut Vec<String>) -> bool {
        let is_required = self.default_actions().any(is_enrollment)
            || matches!(Flow::browser(self).need(Subject::BestCase), Need::SecondFactor | Need::ExistingFactor);
        let wanted = if is_required { "required" } else { "optional" };

        let current = &settings.current["general"]["mfaPolicy"];
        if current == "required" || current == wanted {
            return current == "required";
        }
        if has_administrators {
            tasks.push(format!(
                "set mfaPolicy to {wanted}: the import does not, because administrators sign in to this realm"
            ));
            return false;
        }

        settings.set("general", "mfaPolicy", wanted);
        is_required
    }

    fn lockout(&self, settings: &mut Settings, has_administrators: bool, tasks: &mut Vec<String>) {
        const SECTION: &str = "accountlockout";
        const UNTIL_UNLOCKED: u64 = 0;
        if self.settings["bruteForceProtected"] != true {
            return;
        }

        let failures = self.number("failureFactor").unwrap_or(30);
        let period = self.number("maxDeltaTimeSeconds").unwrap_or(43_200).div_ceil(60);
        let duration = match self.settings["permanentLockout"] == true {
            true => UNTIL_UNLOCKED,
            false => self.number("maxFailureWaitSeconds").unwrap_or(900).div_ceil(60),
        };

        if has_administrators {
            tasks.push(format!(
                "set the account lockout (loginFailureCount {failures}, loginFailureDuration {period}, lockoutDuration \
                 {duration}): the import does not, because administrators sign in to this realm"
            ));
            return;
        }

        // While the lockout is off, its other values restrict nothing.
        if settings.current[SECTION]["loginFailureLockoutMode"] != true {
            settings.set(SECTION, "loginFailureLockoutMode", true);
            settings.set(SECTION, "loginFailureCount", failures);
            settings.set(SECTION, "loginFailureDuration", period);
            settings.set(SECTION, "lockoutDuration", duration);
            return;
        }

        settings.at_most(SECTION, "loginFailureCount", failures);
        settings.at_least(SECTION, "loginFailureDuration", period);
        if duration == UNTIL_UNLOCKED {
            settings.set(SECTION, "lockoutDuration", duration);
        } else if settings.current[SECTION]["lockoutDuration"] != UNTIL_UNLOCKED {
            settings.at_least(SECTION, "lockoutDuration", duration);
        }
    }

    fn login_timeouts(&self, settings: &mut Settings, tasks: &mut Vec<String>) {
        const LINK: &str = "actionTokenGeneratedByUserLifespan";
        let action = self.number("accessCodeLifespanUserAction").unwrap_or(300);
        let login = self.number("accessCodeLifespanLogin").unwrap_or(1800).min(action);
        at_most_minutes(settings, ("trees", "authenticationSessionsMaxDuration"), login, tasks);

        // Each kind of link can have its own lifetime.
        let attributes = self.settings["attributes"].as_object().into_iter().flatten();
        let of_kinds = attributes.filter(|(name, _)| name.starts_with(LINK)).filter_map(|(_, value)| positive(value));
        let link = of_kinds.fold(self.number(LINK).unwrap_or(action), u64::min);
        at_most_minutes(settings, ("trees", "suspendedAuthenticationTimeout"), link, tasks);
    }

    fn grants(&self, provider: &mut Settings, tasks: &mut Vec<String>) {
        const CORE: &str = "coreOAuth2Config";
        const ADVANCED: &str = "advancedOAuth2Config";
        const DEVICE: &str = "deviceCodeConfig";

        provider.at_most(CORE, "maxGrantLifetime", self.grant_max());
        provider.at_most(ADVANCED, "parRequestUriLifetime", self.number("parRequestUriLifespan").unwrap_or(60));

        let of_clients =
            |name: &'static str| self.clients.iter().filter_map(move |client| positive(&client["attributes"][name]));
        let device_code = self.number("oauth2DeviceCodeLifespan").unwrap_or(600);
        let device_code = of_clients("oauth2.device.code.lifespan").fold(device_code, u64::min);
        provider.at_most(DEVICE, "deviceCodeLifetime", device_code);

        let interval = self.number("oauth2DevicePollingInterval").unwrap_or(5);
        let interval = of_clients("oauth2.device.polling.interval").fold(interval, u64::max);
        provider.at_least(DEVICE, "devicePollInterval", interval);

        if self.settings["revokeRefreshToken"] == true {
            provider.set(CORE, "issueRefreshTokenOnRefreshedToken", true);
            provider.set(ADVANCED, "refreshTokenGracePeriod", 0);
        }

        // It may have been turned on here, for other users.
        let attributes = provider.current[ADVANCED]["authenticationAttributes"].as_array();
        if self.settings["loginWithEmailAllowed"] == false && attributes.is_some_and(|all| all.contains(&"mail".into()))
        {
            tasks.push(
                "remove mail from the provider's authenticationAttributes: Keycloak allows no sign-in by email"
                    .to_owned(),
            );
        }

        // A refresh does not keep a session alive here, so this setting would sign out users who are active.
        let ends_with_session = &provider.current[ADVANCED]["tokensEndWithSession"];
        if self.has_tokens_beyond_logout() && ends_with_session != true && ends_with_session != "true" {
            tasks.push(
                "a logout does not revoke tokens, as it did in Keycloak: set tokensEndWithSession in the provider, if \
                 users may have to sign in again after the session's maxIdleTime"
                    .to_owned(),
            );
        }
    }
}

/// Lowers a setting in minutes to a time in seconds.
fn at_most_minutes(
    settings: &mut Settings,
    (section, name): (&'static str, &'static str),
    seconds: u64,
    tasks: &mut Vec<String>,
) {
    settings.at_most(section, name, (seconds / 60).max(1));
    if seconds < 60 {
        tasks.push(format!("review {name}: it is one minute, its minimum, instead of {seconds} seconds"));
    }
}

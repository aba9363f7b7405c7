//! Lifetimes of tokens and sessions, in seconds. Keycloak's default applies to each that an export leaves out.

use super::export::Export;
use serde_json::Value;

/// Reads a number, which may be written as a text. Zero and negative numbers mean "not set".
pub(super) fn positive(value: &Value) -> Option<u64> {
    value.as_u64().or_else(|| value.as_str()?.trim().parse().ok()).filter(|number| *number > 0)
}

impl Export {
    /// Returns a number of the realm. Keycloak keeps some of them in `attributes`.
    pub(super) fn number(&self, name: &str) -> Option<u64> {
        positive(&self.settings[name]).or_else(|| positive(&self.settings["attributes"][name]))
    }

    pub(super) fn session_idle(&self) -> u64 {
        self.number("ssoSessionIdleTimeout").unwrap_or(1800)
    }

    pub(super) fn session_max(&self) -> u64 {
        self.number("ssoSessionMaxLifespan").unwrap_or(36_000)
    }

    /// Returns the time after a login from which no client gets further tokens.
    pub(super) fn grant_max(&self) -> u64 {
        let has_offline_max = self.settings["offlineSessionMaxLifespanEnabled"] == true;
        let offline = ["offlineSessionMaxLifespan", "clientOfflineSessionMaxLifespan"].map(|name| self.number(name));
        let offline = offline.into_iter().flatten().filter(|_| has_offline_max);
        offline.chain(self.number("clientSessionMaxLifespan")).fold(self.session_max(), u64::min)
    }
}

/// Stands for no limit: ten years.
const UNLIMITED: u64 = 315_360_000;

/// Returns a client's settings for grants with the scope `offline_access`, as Keycloak has them.
pub(super) fn offline(export: &Export, client: &Value) -> [(&'static str, u64); 2] {
    let limit = |of_realm: u64, of_clients: &str, own: &str| {
        positive(&client["attributes"][own]).or(export.number(of_clients)).unwrap_or(of_realm).min(of_realm)
    };

    let idle = export.number("offlineSessionIdleTimeout").unwrap_or(2_592_000);
    let max = match export.settings["offlineSessionMaxLifespanEnabled"] == true {
        true => export.number("offlineSessionMaxLifespan").unwrap_or(5_184_000),
        false => UNLIMITED,
    };
    [
        (
            "offlineRefreshTokenLifetime",
            limit(idle, "clientOfflineSessionIdleTimeout", "client.offline.session.idle.timeout"),
        ),
        (
            "offlineMaxGrantLifetime",
            limit(max, "clientOfflineSessionMaxLifespan", "client.offline.session.max.lifespan"),
        ),
    ]
}

/// Lifetimes of a client's tokens.
pub(super) struct Lifetimes {
    pub code: u64,
    pub access_token: u64,
    pub id_token: u64,
    /// Each refresh starts this time again, so it is the idle timeout.
    pub refresh_token: u64,
    /// The client's own limit for a session, if it is shorter than the realm's.
    pub shorter_session: Option<u64>,
}

impl Lifetimes {
    /// Returns the lifetimes in Keycloak, or those of the `provider` here where it is stricter.
    pub fn of(export: &Export, client: &Value, has_offline_access: bool, provider: &Value) -> Self {
        let own = |name: &str| positive(&client["attributes"][name]);
        let offline = |seconds: Option<u64>| seconds.filter(|_| has_offline_access);
        let of_provider = |section: &str, name: &str| positive(&provider[section][name]).unwrap_or(u64::MAX);

        let own_max = [own("client.session.max.lifespan"), offline(own("client.offline.session.max.lifespan"))];
        let max = own_max.into_iter().flatten().fold(export.grant_max(), u64::min);

        // Tokens for offline access have no lifetime of their own here.
        let idle_timeouts = [
            own("client.session.idle.timeout").or(export.number("clientSessionIdleTimeout")),
            offline(own("client.offline.session.idle.timeout").or(export.number("clientOfflineSessionIdleTimeout"))),
            offline(export.number("offlineSessionIdleTimeout")),
        ];
        let idle = idle_timeouts.into_iter().flatten().fold(export.session_idle(), u64::min);

        // A client keeps its exception from Keycloak's lifetime, unless the provider is stricter than that lifetime.
        let usual = export.number("accessTokenLifespan").unwrap_or(300);
        let token = |limit: u64| match own("access.token.lifespan") {
            Some(seconds) if limit >= usual => seconds.min(max),
            seconds => seconds.unwrap_or(usual).min(max).min(limit),
        };

        let code = export.number("accessCodeLifespan").unwrap_or(60);
        Self {
            code: code.min(of_provider("coreOAuth2Config", "codeLifetime")),
            access_token: token(of_provider("coreOAuth2Config", "accessTokenLifetime")),
            id_token: token(of_provider("coreOIDCConfig", "jwtTokenLifetime")),
            refresh_token: idle.min(max).min(of_provider("coreOAuth2Config", "refreshTokenLifetime")),
            shorter_session: Some(max).filter(|max| *max < export.grant_max()),
        }
    }
}

//! What a provider or a trusted issuer reports about a user's login: its time, and its methods.
//!
//! | source             | requirement                                             | implemented in          |
//! |--------------------|---------------------------------------------------------|-------------------------|
//! | OIDC Core §2       | `auth_time` is the time of the login; `iat` is not      | [`auth_time`]           |
//! | OIDC Core §3.1.3.7 | `auth_time`, `acr` and `amr` come from the ID token     | [`ReportedLogin::read`] |
//! | RFC 8176           | `amr` lists the methods                                 | `methods`               |

use super::settings::ProviderSettings;
use quorate_app::{
    identity::{
        methods::Methods,
        proof::{Factor, Proof},
    },
    state::{
        authentication::Security,
        layers::{AUTHENTICATION, Layers},
        views::Views,
    },
};
use quorate_raft::{DocumentKey, DurationMs, RealmPath, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// Tolerance for `auth_time`, which has whole seconds and comes from another clock.
const LEEWAY: DurationMs = DurationMs::from_secs(3);

/// Largest lag of a provider's clock that is tolerated, seconds. Some providers backdate `iat` by minutes.
const MAX_CLOCK_LAG: u64 = 60;

/// Reason why the time of a login is not known.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum UnknownTime {
    /// There is no claim `auth_time`.
    #[error("auth_time is missing")]
    Missing,
    /// The claim is not a time.
    #[error("auth_time is not a positive number of seconds")]
    Malformed,
    /// The claim is later than now.
    #[error("auth_time is in the future; check both clocks")]
    Future,
}

/// Returns the time of the login in the claims of a verified token. It is never after `now`.
///
/// # Errors
/// Why the claims do not tell it.
pub fn auth_time(claims: &Map<String, Value>, now: Timestamp) -> Result<Timestamp, UnknownTime> {
    let seconds = |value: &Value| value.as_f64().filter(|seconds| *seconds >= 1.0).map(|seconds| seconds as u64);
    let reported = claims.get("auth_time").filter(|value| !value.is_null()).ok_or(UnknownTime::Missing)?;
    let reported = seconds(reported).ok_or(UnknownTime::Malformed)?;

    // A token from the future shows that the issuer's clock is ahead, by at least that much.
    let ahead = claims.get("iat").and_then(seconds).map_or(0, |issued| issued.saturating_sub(now.unix_secs()));
    let corrected = reported.saturating_sub(ahead);
    if corrected > (now + LEEWAY).unix_secs() {
        return Err(UnknownTime::Future);
    }

    Ok(Timestamp::from_unix_secs(corrected, now.era()).min(now))
}

/// Whether a realm counts a login without `auth_time` as new, as releases up to 0.4 did.
pub fn assumes_fresh_logins(views: &Views, realm: &RealmPath) -> bool {
    !Layers::of(views, realm, AUTHENTICATION).get(&Security::recent_login_needs_auth_time())
}

/// Returns by how many seconds the clock behind a token that was just issued is slow.
fn clock_lag(claims: &Map<String, Value>, now: Timestamp) -> u64 {
    let lag = claims.get("iat").and_then(Value::as_u64).map(|issued| now.unix_secs().saturating_sub(issued));
    lag.filter(|lag| *lag <= MAX_CLOCK_LAG).unwrap_or(0)
}

/// Returns the methods in the claims of a verified token.
fn methods(claims: &Map<String, Value>) -> Methods {
    Methods::named(claims.get("amr").and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str))
}

/// A login at a provider.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportedLogin {
    /// Its time; `None` if that is not known.
    pub time: Option<Timestamp>,
    /// When this server verified the provider's response.
    received: Timestamp,
    /// Lag of the provider's clock, seconds.
    #[serde(skip)]
    clock_lag: u64,
    /// Its methods.
    pub methods: Methods,
    /// Whether the provider has reported MFA, and the realm trusts that.
    pub has_trusted_mfa: bool,
}

impl ReportedLogin {
    /// Reads the claims of a verified ID token. They are empty if the provider has sent none.
    pub fn read(views: &Views, realm: &RealmPath, settings: &ProviderSettings, id_token: &Map<String, Value>) -> Self {
        let now = views.now();
        let time = match auth_time(id_token, now) {
            Ok(time) => Some(time),
            Err(UnknownTime::Missing) => {
                (settings.assumes_fresh_login || assumes_fresh_logins(views, realm)).then_some(now)
            }
            Err(cause) => {
                tracing::warn!(issuer = ?id_token.get("iss"), %cause, "ignoring the time of a login at a provider");
                None
            }
        };

        Self {
            time,
            received: now,
            clock_lag: clock_lag(id_token, now),
            methods: methods(id_token),
            has_trusted_mfa: settings.mfa_trust.is_met_by(id_token),
        }
    }

    /// Returns the login after a request for a new one at `requested`. A time just before that is due to rounding, or
    /// to a slow clock.
    #[must_use]
    pub fn after_request(self, requested: Timestamp, now: Timestamp) -> Self {
        let lag = DurationMs::from_secs(self.clock_lag);
        let corrected = |time: Timestamp| {
            if time + LEEWAY + lag > requested { time.max(requested + DurationMs(1)).min(now) } else { time }
        };
        Self { time: self.time.map(corrected), ..self }
    }

    /// Returns the login as a single factor. A provider's MFA counts only for the user who is linked to the account.
    #[must_use]
    pub const fn without_mfa(self) -> Self {
        Self { has_trusted_mfa: false, ..self }
    }

    /// Returns the proof for the user to whom the account belongs.
    pub fn proof(self, user: DocumentKey) -> Proof {
        let factor = Factor::Upstream { methods: self.methods, has_trusted_mfa: self.has_trusted_mfa };
        Proof::reported(user, factor, self.time, self.received)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    const NOW: Timestamp = Timestamp(1_000_500);

    #[test]
    fn a_time_is_never_later_than_the_login() {
        for (claims, expected) in [
            (json!({"auth_time": 400, "iat": 1000}), Ok(400_000)),
            (json!({"auth_time": 400.9, "iat": 700}), Ok(400_000)),
            (json!({"auth_time": 1002}), Ok(NOW.0)),
            (json!({"auth_time": 1020, "iat": 1050}), Ok(970_000)),
            (json!({"auth_time": 1020, "iat": 1000}), Err(UnknownTime::Future)),
            (json!({"auth_time": 1e30}), Err(UnknownTime::Future)),
            (json!({"iat": 1000}), Err(UnknownTime::Missing)),
            (json!({"auth_time": "1000"}), Err(UnknownTime::Malformed)),
            (json!({"auth_time": -1}), Err(UnknownTime::Malformed)),
        ] {
            assert_eq!(auth_time(claims.as_object().expect("an object"), NOW), expected.map(Timestamp), "{claims}");
        }
    }
}

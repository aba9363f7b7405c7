//! Authentication settings of a realm. The realm's own settings override those of the cluster, and these override AM's
//! defaults.

use quorate_app::{
    app::AppState,
    state::layers::{AUTHENTICATION, Layers},
};
use quorate_crest::Object;
use quorate_raft::RealmPath;
use serde::{Deserialize, Deserializer};
use serde_json::Value;

/// Name by which a request asks for the service of administrators, whatever the default for everybody else is.
pub const ADMIN_SERVICE: &str = "adminconsoleservice";

/// Authentication settings that this server uses.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct AuthenticationSettings {
    /// Default service.
    pub core: Core,
    /// Restrictions for callers.
    pub security: Security,
    /// Settings of authentication trees.
    pub trees: Trees,
    /// Account lockout.
    pub accountlockout: Lockout,
    /// Redirects after authentication.
    pub postauthprocess: PostAuthentication,
    /// Profiles of people whom another system knows.
    pub userprofile: Profiles,
}

/// Group `core`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Core {
    /// Default tree or chain, used if the request names none; `[Empty]` for no default.
    pub org_config: String,
    /// Tree or chain for administrators, see [`ADMIN_SERVICE`].
    pub admin_auth_module: String,
}

impl Default for Core {
    fn default() -> Self {
        Self { org_config: "ldapService".to_owned(), admin_auth_module: "ldapService".to_owned() }
    }
}

/// Group `security`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Security {
    /// Whether `authIndexType=module` is allowed.
    pub module_based_auth_enabled: bool,
}

impl Default for Security {
    fn default() -> Self {
        Self { module_based_auth_enabled: true }
    }
}

/// Group `trees`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Trees {
    /// Maximum duration of a journey, minutes.
    pub authentication_sessions_max_duration: u64,
    /// Time for which the link of a suspended journey is valid, minutes.
    pub suspended_authentication_timeout: u64,
    /// Whether responses to a caller with an existing session omit the session token.
    pub authentication_tree_cookie_http_only: bool,
}

impl Default for Trees {
    fn default() -> Self {
        Self {
            authentication_sessions_max_duration: 5,
            suspended_authentication_timeout: 5,
            authentication_tree_cookie_http_only: true,
        }
    }
}

/// Group `accountlockout`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Lockout {
    /// Whether failures are counted.
    pub login_failure_lockout_mode: bool,
    /// Number of failures after which an account is locked.
    pub login_failure_count: u32,
    /// Period in which these failures occur, minutes.
    pub login_failure_duration: u64,
    /// Duration of a lockout, minutes; 0 locks the account until an administrator unlocks it.
    pub lockout_duration: u64,
    /// Factor by which the duration grows with each lockout.
    pub lockout_duration_multiplier: u64,
    /// Number of failures after which users are warned; 0 for no warning.
    pub lockout_warn_user_count: u32,
}

impl Default for Lockout {
    fn default() -> Self {
        Self {
            login_failure_lockout_mode: false,
            login_failure_count: 5,
            login_failure_duration: 300,
            lockout_duration: 0,
            lockout_duration_multiplier: 1,
            lockout_warn_user_count: 0,
        }
    }
}

/// Group `postauthprocess`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct PostAuthentication {
    /// URLs for redirects after success; only the first one is used.
    #[serde(deserialize_with = "texts")]
    pub login_success_url: Vec<String>,
    /// URLs for redirects after failure; only the first one is used.
    #[serde(deserialize_with = "texts")]
    pub login_failure_url: Vec<String>,
}

/// Group `userprofile`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Profiles {
    /// With `true` and `createAlias`, people get a profile at their first login. With all other values, they need one.
    pub dynamic_profile_creation: String,
}

impl Default for Profiles {
    fn default() -> Self {
        Self { dynamic_profile_creation: "false".to_owned() }
    }
}

impl Profiles {
    /// Whether people get a profile at their first login.
    pub fn are_created(&self) -> bool {
        ["true", "createAlias"].contains(&self.dynamic_profile_creation.as_str())
    }
}

/// Reads a list of strings; a single string counts as a list of one.
fn texts<'de, D: Deserializer<'de>>(value: D) -> Result<Vec<String>, D::Error> {
    Ok(match Value::deserialize(value)? {
        Value::String(one) => vec![one],
        Value::Array(many) => many.into_iter().filter_map(|one| one.as_str().map(str::to_owned)).collect(),
        _ => Vec::new(),
    })
}

impl AuthenticationSettings {
    /// Returns the settings of `realm`.
    pub fn of(app: &AppState, realm: &RealmPath) -> Self {
        let said = Layers::of(app.views(), realm, AUTHENTICATION).merged();
        // Groups are parsed separately, so that an invalid one does not affect the others.
        fn group<T: Default + for<'de> Deserialize<'de>>(said: &Object, name: &str) -> T {
            said.get(name).and_then(|group| T::deserialize(group).ok()).unwrap_or_default()
        }
        Self {
            core: group(&said, "core"),
            security: group(&said, "security"),
            trees: group(&said, "trees"),
            accountlockout: group(&said, "accountlockout"),
            postauthprocess: group(&said, "postauthprocess"),
            userprofile: group(&said, "userprofile"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_app::{app::put, testing};
    use quorate_raft::{DocumentKey, Kind, Precondition};
    use serde_json::json;

    #[actix_web::test]
    async fn a_realm_overrides_the_cluster_and_the_cluster_the_defaults() {
        let (app, _) = testing::app().await;
        let root = RealmPath::root();
        assert_eq!(AuthenticationSettings::of(&app, &root), AuthenticationSettings::default());
        let store = |kind, body: Value| {
            put(DocumentKey::new(&root, kind, AUTHENTICATION), Precondition::Any, &body, Vec::new(), false)
        };
        let global = json!({
            "core": { "orgConfig": "Global" },
            "accountlockout": { "loginFailureLockoutMode": true, "loginFailureCount": 2 },
            "postauthprocess": { "loginSuccessUrl": ["/a", "/b"] },
        });
        let own = json!({
            "_id": "",
            "core": { "orgConfig": "Own", "adminAuthModule": null },
            "accountlockout": { "loginFailureCount": 3, "loginFailureDuration": null },
            "security": { "moduleBasedAuthEnabled": "not a flag" },
        });
        app.write(vec![store(Kind::GlobalService, global), store(Kind::Service, own)]).await.expect("writes");
        let settings = AuthenticationSettings::of(&app, &root);
        assert_eq!(settings.core.org_config, "Own");
        assert_eq!(settings.postauthprocess.login_success_url, ["/a", "/b"]);
        assert!(settings.security.module_based_auth_enabled);
        let lockout = Lockout { login_failure_lockout_mode: true, login_failure_count: 3, ..Lockout::default() };
        assert_eq!(settings.accountlockout, lockout);
    }
}

//! Authentication settings of a realm. The realm's own settings override those of the cluster, and these override AM's
//! defaults. [`quorate_app::state::authentication`] declares the attributes.

use quorate_app::{
    app::AppState,
    state::{
        authentication::{Core, Lockout, PostAuthentication, Profiles, Security, Trees},
        layers::{AUTHENTICATION, Layers},
        settings::SettingsGroup,
    },
};
use quorate_raft::RealmPath;
use serde_json::Value;

/// Name by which a request asks for the service of administrators, whatever the default for everybody else is.
pub const ADMIN_SERVICE: &str = "adminconsoleservice";

/// Authentication settings that this server uses.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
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
    /// Profiles of users whom a directory authenticates.
    pub userprofile: Profiles,
}

impl AuthenticationSettings {
    /// Returns the settings of `realm`.
    pub fn of(app: &AppState, realm: &RealmPath) -> Self {
        let merged = Value::Object(Layers::of(app.views(), realm, AUTHENTICATION).merged());
        Self {
            core: Core::of_document(&merged),
            userprofile: Profiles::of_document(&merged),
            accountlockout: Lockout::of_document(&merged),
            security: Security::of_document(&merged),
            trees: Trees::of_document(&merged),
            postauthprocess: PostAuthentication::of_document(&merged),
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
        testing::write(&app, vec![store(Kind::GlobalService, global), store(Kind::Service, own)])
            .await
            .expect("writes");
        let settings = AuthenticationSettings::of(&app, &root);
        assert_eq!(&*settings.core.org_config, "Own");
        assert_eq!(settings.postauthprocess.login_success_url.expect("set"), ["/a", "/b"]);
        assert!(settings.security.module_based_auth_enabled);
        let lockout = Lockout { login_failure_lockout_mode: true, login_failure_count: 3, ..Lockout::default() };
        assert_eq!(settings.accountlockout, lockout);
    }
}

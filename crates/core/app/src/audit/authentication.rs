//! Topic `authentication`: login attempts and their results.
//!
//! Journeys report [`Authentication`] values, and [`Audit::authentication`](super::Audit::authentication) records them.
//! They contain names as typed by the user, but no passwords, callback values or tokens.

use super::redact::{bounded, guarded};
use crate::state::views::Object;
use serde_json::{Value, json};
use std::{net::IpAddr, sync::Arc};

/// Type of event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// A journey began.
    TreeStarted,
    /// A node of a journey completed.
    NodeCompleted,
    /// A journey ended.
    TreeCompleted,
    /// A login ended, for any reason.
    LoginCompleted,
    /// A module of a chain completed.
    ModuleCompleted,
    /// A user logged out.
    Logout,
}

impl EventKind {
    /// Returns the name of the event.
    pub const fn name(self) -> &'static str {
        match self {
            Self::TreeStarted => "AM-TREE-LOGIN-STARTED",
            Self::NodeCompleted => "AM-NODE-LOGIN-COMPLETED",
            Self::TreeCompleted => "AM-TREE-LOGIN-COMPLETED",
            Self::LoginCompleted => "AM-LOGIN-COMPLETED",
            Self::ModuleCompleted => "AM-LOGIN-MODULE-COMPLETED",
            Self::Logout => "AM-LOGOUT",
        }
    }
}

/// Reason for a failed login, with AM's names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailureReason {
    /// Unspecified.
    LoginFailed,
    /// The password is wrong.
    InvalidPassword,
    /// The service does not exist.
    NoConfig,
    /// The user has no profile.
    NoUserProfile,
    /// The user is inactive.
    UserInactive,
    /// The user is locked out.
    LockedOut,
    /// The account has expired.
    AccountExpired,
    /// The login timed out.
    LoginTimeout,
    /// The session quota is reached.
    MaxSessionReached,
    /// The realm does not exist.
    InvalidRealm,
    /// The realm is inactive.
    RealmInactive,
    /// The user does not exist.
    UserNotFound,
    /// The session could not be created.
    SessionCreateError,
    /// The requested authentication level cannot be reached.
    InvalidLevel,
}

impl FailureReason {
    /// Returns the name used in events.
    pub const fn name(self) -> &'static str {
        match self {
            Self::LoginFailed => "LOGIN_FAILED",
            Self::InvalidPassword => "INVALID_PASSWORD",
            Self::NoConfig => "NO_CONFIG",
            Self::NoUserProfile => "NO_USER_PROFILE",
            Self::UserInactive => "USER_INACTIVE",
            Self::LockedOut => "LOCKED_OUT",
            Self::AccountExpired => "ACCOUNT_EXPIRED",
            Self::LoginTimeout => "LOGIN_TIMEOUT",
            Self::MaxSessionReached => "MAX_SESSION_REACHED",
            Self::InvalidRealm => "INVALID_REALM",
            Self::RealmInactive => "REALM_INACTIVE",
            Self::UserNotFound => "USER_NOT_FOUND",
            Self::SessionCreateError => "SESSION_CREATE_ERROR",
            Self::InvalidLevel => "INVALID_LEVEL",
        }
    }
}

/// State of a login.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    /// In progress.
    Underway,
    /// Successful.
    Successful,
    /// Failed.
    Failed(FailureReason),
}

/// One event of a login. Fields that do not apply are empty.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Authentication {
    /// Type of event.
    pub happened: EventKind,
    /// State of the login.
    pub progress: Progress,
    /// Realm of the login.
    pub realm: Arc<str>,
    /// User name as typed, if any.
    pub principal: Option<String>,
    /// Universal id, once the user is known.
    pub user_id: Option<Arc<str>>,
    /// Tracking id of the session or the journey.
    pub tracking_id: Option<Arc<str>>,
    /// Client address.
    pub address: Option<IpAddr>,
    /// `info` of the entry: `treeName`, `nodeType`, `nodeId`, `nodeOutcome`, `displayName`, `authLevel`, `authIndex`, …
    pub info: Vec<(&'static str, String)>,
}

impl Authentication {
    /// Returns the members of this topic.
    pub(super) fn members(&self) -> Object {
        let mut members = Object::new();
        let mut info: Object =
            self.info.iter().map(|(name, value)| ((*name).to_owned(), json!(guarded(&bounded(value))))).collect();
        if let Some(address) = self.address {
            info.insert("ipAddress".into(), json!(address.to_canonical().to_string()));
        }
        match self.progress {
            Progress::Underway => {}
            Progress::Successful => drop(members.insert("result".into(), json!("SUCCESSFUL"))),
            Progress::Failed(reason) => {
                members.insert("result".into(), json!("FAILED"));
                info.insert("failureReason".into(), json!(reason.name()));
            }
        }
        let principal: Vec<Value> = self.principal.iter().map(|name| json!(guarded(&bounded(name)))).collect();
        members.insert("principal".into(), Value::Array(principal));
        members.insert("entries".into(), json!([{ "info": info }]));
        members
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_login_says_who_whence_and_why_not() {
        let login = |progress| Authentication {
            happened: EventKind::LoginCompleted,
            progress,
            realm: "/alpha".into(),
            principal: Some("demo".into()),
            user_id: None,
            tracking_id: None,
            address: "::ffff:10.0.0.1".parse().ok(),
            info: vec![("treeName", "Example".into())],
        };
        let info = |more: &str| {
            let mut info = json!({"treeName": "Example", "ipAddress": "10.0.0.1"});
            if !more.is_empty() {
                info["failureReason"] = json!(more);
            }
            json!([{ "info": info }])
        };
        for (progress, result, reason) in [
            (Progress::Underway, None, ""),
            (Progress::Successful, Some("SUCCESSFUL"), ""),
            (Progress::Failed(FailureReason::LockedOut), Some("FAILED"), "LOCKED_OUT"),
        ] {
            let members = login(progress).members();
            assert_eq!(members.get("result").and_then(Value::as_str), result);
            assert_eq!(members.get("principal"), Some(&json!(["demo"])));
            assert_eq!(members.get("entries"), Some(&info(reason)));
        }
    }
}

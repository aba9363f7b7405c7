//! Authentication events: writes them to the log and to the audit topic `authentication`.
//!
//! | event                 | audit event                                                           |
//! |-----------------------|-----------------------------------------------------------------------|
//! | `Node` of a tree      | `AM-NODE-LOGIN-COMPLETED`                                             |
//! | `Node` of a chain     | `AM-LOGIN-MODULE-COMPLETED`                                           |
//! | `Succeeded`, `Failed` | `AM-LOGIN-COMPLETED` with `result` and the reason of a failure        |
//! | `Fault`, `Locked`     | none: `Fault` is for operators, `Locked` shows in the user's document |
//!
//! Events never contain passwords, tokens or answers to callbacks.

use crate::journey::{
    failure::{Cause, Code},
    node_message::NodeMessage,
};
use quorate_app::{
    app::AppState,
    audit::{
        authentication::{Authentication, EventKind, FailureReason, Progress},
        context,
    },
};
use quorate_policy::universal_id::IdParts;
use quorate_raft::RealmPath;

/// Authentication event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AuthenticationEvent<'e> {
    /// A node of a tree, or a module of a chain, has completed.
    Node {
        /// Name of the tree or chain.
        service: &'e str,
        /// Type of the node.
        node_type: &'e str,
        /// Id of the node in the tree.
        node: &'e str,
        /// Outcome of the node.
        outcome: &'e str,
        /// User, if known.
        principal: Option<&'e str>,
    },
    /// A node has failed because of an error.
    Fault {
        /// Name of the tree or chain.
        service: &'e str,
        /// Id of the node in the tree.
        node: &'e str,
        /// Cause, for operators.
        cause: &'e str,
    },
    /// The authentication succeeded.
    Succeeded {
        /// Name of the tree or chain.
        service: &'e str,
        /// Universal id of the user or agent.
        principal: &'e str,
        /// Whether a session was created.
        session: bool,
    },
    /// The authentication failed.
    Failed {
        /// Name of the tree or chain.
        service: &'e str,
        /// User, if known.
        principal: Option<&'e str>,
        /// Cause that the caller was told.
        cause: Cause,
        /// Message that the caller received.
        message: &'e str,
    },
    /// An account was locked after too many failures.
    Locked {
        /// Universal id of the account.
        principal: &'e str,
    },
}

/// Writes an event to the log and to the audit topic.
pub fn record(app: &AppState, realm: &RealmPath, event: AuthenticationEvent<'_>) {
    use AuthenticationEvent::{Failed, Fault, Locked, Node, Succeeded};
    if let Some(event) = audited(realm, event) {
        app.audit().authentication(event);
    }
    let realm = realm.as_str();
    match event {
        Node { service, node_type, node, outcome, principal } => {
            tracing::debug!(realm, service, node_type, node, outcome, principal, "journey node completed");
        }
        Fault { service, node, cause } => {
            tracing::warn!(realm, service, node, cause, "journey node failed");
        }
        Succeeded { service, principal, session } => {
            tracing::info!(realm, service, principal, session, "authentication succeeded");
        }
        Failed { service, principal, message, .. } => {
            tracing::info!(realm, service, principal, told = message, "authentication failed");
        }
        Locked { principal } => tracing::warn!(realm, principal, "an account was locked after too many failures"),
    }
}

/// Returns the audit record for an event, if it has one.
fn audited(realm: &RealmPath, event: AuthenticationEvent<'_>) -> Option<Authentication> {
    use AuthenticationEvent::{Failed, Fault, Locked, Node, Succeeded};
    let (happened, progress, service, principal) = match event {
        Node { service, node_type, principal, .. } => {
            // Names of node types end with `Node`, names of module types do not.
            let of_tree = node_type.ends_with("Node");
            let happened = if of_tree { EventKind::NodeCompleted } else { EventKind::ModuleCompleted };
            (happened, Progress::Underway, service, principal)
        }
        Succeeded { service, principal, .. } => {
            (EventKind::LoginCompleted, Progress::Successful, service, Some(principal))
        }
        Failed { service, principal, cause, .. } => {
            (EventKind::LoginCompleted, Progress::Failed(reason(cause)), service, principal)
        }
        Fault { .. } | Locked { .. } => return None,
    };
    let mut info = vec![("treeName", service.to_owned())];
    if let Node { node_type, node, outcome, .. } = event {
        let about = [("nodeType", node_type), ("nodeId", node), ("nodeOutcome", outcome)];
        info.extend(about.map(|(name, value)| (name, value.to_owned())));
    }
    Some(Authentication {
        happened,
        progress,
        realm: realm.as_str().into(),
        principal: principal.map(|principal| match IdParts::parse(principal) {
            Some(id) if matches!(event, Succeeded { .. }) => id.name,
            _ => principal.to_owned(),
        }),
        user_id: if let Succeeded { principal, .. } = event { Some(principal.into()) } else { None },
        tracking_id: None,
        address: context::current().and_then(|context| Some(context.address()?.ip)),
        info,
    })
}

/// Returns the reason of a failure in the audit trail.
const fn reason(cause: Cause) -> FailureReason {
    match cause {
        Cause::Code(Code::Locked) => FailureReason::LockedOut,
        Cause::Code(Code::NotActive) | Cause::Node(NodeMessage::NotActive) => FailureReason::UserInactive,
        Cause::Code(Code::TimedOut) => FailureReason::LoginTimeout,
        Cause::Code(Code::SessionLimit) => FailureReason::MaxSessionReached,
        Cause::WrongAnswer | Cause::LockoutWarning { .. } | Cause::Code(_) | Cause::Node(_) | Cause::Other => {
            FailureReason::LoginFailed
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_are_audited_without_secrets() {
        let realm = RealmPath::from("/alpha");
        let of = |event| audited(&realm, event);
        let node = |node_type| AuthenticationEvent::Node {
            service: "Login",
            node_type,
            node: "n",
            outcome: "true",
            principal: None,
        };
        assert_eq!(of(node("DataStoreDecisionNode")).map(|event| event.happened), Some(EventKind::NodeCompleted));
        assert_eq!(of(node("DataStore")).map(|event| event.happened), Some(EventKind::ModuleCompleted));
        let principal = "id=demo,ou=user,o=alpha,ou=services,ou=am-config";
        let event = of(AuthenticationEvent::Succeeded { service: "Login", principal, session: true }).expect("audited");
        assert_eq!((event.principal.as_deref(), event.user_id.as_deref()), (Some("demo"), Some(principal)));
        assert_eq!(event.progress, Progress::Successful);
        for (cause, expected) in [
            (Cause::WrongAnswer, FailureReason::LoginFailed),
            (Cause::LockoutWarning { left: 1 }, FailureReason::LoginFailed),
            (Cause::Other, FailureReason::LoginFailed),
            (Cause::Code(Code::Locked), FailureReason::LockedOut),
            (Cause::Code(Code::NotActive), FailureReason::UserInactive),
            (Cause::Code(Code::TimedOut), FailureReason::LoginTimeout),
            (Cause::Code(Code::SessionLimit), FailureReason::MaxSessionReached),
        ] {
            let message = "Your clock is wrong";
            let event = of(AuthenticationEvent::Failed { service: "Login", principal: Some("x"), cause, message });
            assert_eq!(event.map(|event| event.progress), Some(Progress::Failed(expected)), "{cause:?}");
        }
        assert_eq!(of(AuthenticationEvent::Locked { principal }), None);
    }
}

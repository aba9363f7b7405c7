//! The interface between the engine and a node type: the trait `Node`, its input [`NodeContext`] and its result
//! [`Step`].
//!
//! The node types are in [`nodes`](super::nodes).

use super::{
    callback::{Callback, CallbackResponse},
    context::JourneyContext,
    node_error::NodeError,
    prompt::Prompt,
    required::rules,
    state::{Inputs, Journey},
    suspended::Suspension,
};
use crate::{
    Identities,
    attempts::{self, Attempt, AttemptError},
    lockout,
    wrong_codes::{self, Code},
};
use quorate_app::{
    guards::Writer,
    identity::proof::{Factor, Proof},
    state::{
        principal::{is_administrator, name_of, universal_id},
        views::Entry,
    },
};
use quorate_raft::{DocumentKey, Kind};
use serde::de::DeserializeOwned;
use std::{borrow::Cow, sync::Arc};

/// Configuration and behaviour of a node type.
pub(crate) trait Node: DeserializeOwned {
    /// Runs the node.
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError>;

    /// Returns the transient state that the node may need from earlier nodes.
    fn inputs(&self) -> Inputs {
        Inputs::None
    }
}

/// Outcome of nodes that have only one.
pub const OUTCOME: &str = "outcome";

/// Result of visiting a node.
pub enum Step {
    /// The node has completed with this outcome.
    Outcome(Cow<'static, str>),
    /// The caller must answer callbacks.
    Ask(Prompt),
    /// An inner tree with this name runs; its result is the outcome of the node.
    Enter(String),
    /// The journey waits until its user follows a link; then the node completes with the default outcome.
    Suspend(Box<Suspension>),
}

impl Step {
    /// Completes with the default outcome.
    pub const fn done() -> Result<Self, NodeError> {
        Ok(Self::Outcome(Cow::Borrowed(OUTCOME)))
    }

    /// Completes with a fixed outcome.
    pub const fn to(outcome: &'static str) -> Result<Self, NodeError> {
        Ok(Self::Outcome(Cow::Borrowed(outcome)))
    }

    /// Completes with `true` or `false`.
    pub const fn decided(yes: bool) -> Result<Self, NodeError> {
        Self::to(if yes { "true" } else { "false" })
    }

    /// Asks callbacks without title or description.
    pub fn ask(callbacks: Vec<Callback>) -> Result<Self, NodeError> {
        Ok(Self::Ask(Prompt { callbacks, ..Prompt::default() }))
    }
}

/// Context of a node while it runs.
pub struct NodeContext<'v, 's> {
    /// Request and realm.
    pub context: &'v JourneyContext<'s>,
    /// State of the journey.
    pub journey: &'v mut Journey,
    /// Id of the node.
    pub id: &'v str,
    /// Answers to the node's callbacks; empty on the first visit.
    pub answers: &'v [CallbackResponse],
}

impl NodeContext<'_, '_> {
    /// Returns the user name, verified or not.
    ///
    /// # Errors
    /// If no node has collected one: the tree is configured incorrectly.
    pub fn username(&self) -> Result<String, NodeError> {
        self.journey.username().map(str::to_owned).ok_or_else(|| NodeError::of("no user name is known yet"))
    }

    /// Returns the key of the document of the [identity](Journey::identity), verified or not.
    ///
    /// # Errors
    /// If none is known: the tree is configured incorrectly.
    pub fn subject(&self) -> Result<DocumentKey, NodeError> {
        let identity = self.journey.identity(self.context.app.views(), self.context.realm);
        identity.ok_or_else(|| NodeError::of("no user name is known yet"))
    }

    /// Verifies a code, unless too many attempts have failed before. Codes have their own failure counters. Otherwise a
    /// correct password would reset them, and attackers who know the password could guess codes without limit. A wrong
    /// code also counts towards the account lockout, whatever the journey does next.
    ///
    /// # Errors
    /// If attempts are paused, or no decision was possible.
    pub async fn guarded(
        &mut self,
        code: Code,
        verify: impl Future<Output = Result<bool, NodeError>>,
    ) -> Result<bool, NodeError> {
        let (context, user) = (self.context, self.subject()?);
        let (app, attempt) = (context.app, Attempt::second_factor(&user, context.request.from));
        if let Some(pause) = attempts::blocked(app, &attempt) {
            return Err(AttemptError::Paused(pause).into());
        }
        let is_locked = self.profile()?.is_some_and(|entry| lockout::is_locked(&entry, context.now));
        if !is_locked && wrong_codes::admit(app, &user, code).await? && verify.await? {
            attempts::succeeded(app, &attempt).await?;
            wrong_codes::succeeded(app, &user, code).await?;
            lockout::succeeded(app, &user, code.lockout_counter().as_slice()).await?;
            return Ok(true);
        }
        attempts::failed(app, &attempt).await?;
        if let Some(counter) = code.lockout_counter() {
            let counted = lockout::failed(app, &context.settings.accountlockout, &user, &counter, context.now).await?;
            self.journey.counted_failure = Some(counted);
        }
        Ok(false)
    }

    /// Records that this node has just verified a credential of the journey's user. Only verifiers may call this.
    pub(crate) fn prove(&mut self, factor: Factor) {
        if let Ok(user) = self.subject() {
            self.journey.record(Proof::verified(user, factor, Some(self.context.app.views().now())));
        }
    }

    /// Notes whether a second factor was right: it shows that the caller is the user of this journey.
    pub fn confirm(&mut self, is_right: bool) -> bool {
        if is_right && let Some(user) = self.subject().ok().filter(|key| key.kind == Kind::User) {
            self.journey.confirmed = Some(user.id.to_string());
            self.note_key();
        }
        is_right
    }

    /// Notes that the caller has proved possession of a device or key of the journey's user.
    pub fn note_key(&mut self) {
        if let Some((bound, _)) = self.journey.bind(self.context.app.views(), self.context.realm) {
            bound.has_key = true;
        }
    }

    /// Notes that this node has started a new generation of the account, which does not end this journey.
    pub fn note_new_generation(&mut self) {
        if let Some((bound, now)) = self.journey.bind(self.context.app.views(), self.context.realm) {
            bound.accept_generation(now);
        }
    }

    /// Returns the journey as the writer of its user's credentials.
    pub fn writer(&self) -> Writer<'static> {
        Writer::Journey { has_recent_factor: rules::has_recent_factor(self.context, self.journey) }
    }

    /// Returns the journey as the writer of any user. A factor counts only for the user who has verified it.
    pub fn writer_of(&self, user: &DocumentKey) -> Writer<'static> {
        let is_own = self.journey.identity(self.context.app.views(), self.context.realm).as_ref() == Some(user);
        if is_own { self.writer() } else { Writer::Journey { has_recent_factor: false } }
    }

    /// Checks that the caller may change the user. Nodes that write a profile or add a device call this first.
    ///
    /// # Errors
    /// If the account has changed, or if the caller has not proved enough.
    pub fn check_verified(&mut self) -> Result<(), NodeError> {
        let (context, journey) = (self.context, &mut *self.journey);
        let views = context.app.views();
        let user = journey.identity(views, context.realm);
        // A caller who signs in at a provider with another user's email address would get that account.
        let cause = if journey.relies_on_unverified_claim() {
            "only a provider has told who the user is: ask for a password or a code before"
        } else if journey.bind(views, context.realm).is_some_and(|(bound, now)| !bound.matches(&now)) {
            "the account has changed since the journey began"
        } else if user.as_ref().is_some_and(|user| journey.attribution.depends_on_other_user(&user.id)) {
            "the journey has verified another user than the one whom this node would change"
        } else if rules::must_verify_before_change(context, journey) {
            "the user has a second factor: verify it before this node"
        } else if user.is_some_and(|user| is_administrator(&user)) && !rules::may_be_administrator(context, journey) {
            rules::NOT_ADMINISTRATOR
        } else {
            return Ok(());
        };
        Err(NodeError::of(cause))
    }

    /// Makes an identity the one that has authenticated, without a password. If it does not exist, the journey fails in
    /// the end.
    pub fn identify(&mut self, identities: Identities, name: &str) {
        let (key, _) = identities.find(self.context.app, self.context.realm, name);
        self.identify_as(&key, name);
    }

    /// Like [`identify`](Self::identify), for the user with this key.
    pub fn identify_user(&mut self, user: &DocumentKey) {
        self.identify_as(user, &name_of(self.context.app.views(), user));
    }

    fn identify_as(&mut self, key: &DocumentKey, name: &str) {
        self.journey.state.put_shared("universalId", universal_id(self.context.realm, key));
        self.journey.state.put_shared("username", name);
        self.journey.subject = Some((key.kind, key.id.to_string()));
    }

    /// Returns the document of [`subject`](Self::subject), if it exists.
    ///
    /// # Errors
    /// As [`subject`](Self::subject).
    pub fn profile(&self) -> Result<Option<Arc<Entry>>, NodeError> {
        Ok(self.context.app.views().entry(&self.subject()?))
    }
}

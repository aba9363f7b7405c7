//! Publishes valid sessions, and lists sessions by means of the actor's indexes.

use super::state_actor::{Published, StateActor, replaced};
use crate::views::Views;
use actix::{AsyncContext, Handler, Message, MessageResult, fut::wrap_future};
use quorate_raft::{DocumentKey, RealmPath, Session, Sessions, TokenHash, sessions::SessionChange};
use std::sync::Arc;

/// Estimated memory of a session without its properties, and of a property without its text, in bytes.
const SESSION_BYTES: usize = 800;
const PROPERTY_BYTES: usize = 100;

fn memory_of(session: &Session) -> u64 {
    let properties = session.data.properties.iter().map(|(name, value)| PROPERTY_BYTES + name.len() + value.len());
    (SESSION_BYTES + properties.sum::<usize>()) as u64
}

impl Published for Sessions {
    fn publish(changed: Vec<SessionChange>, views: &Views) {
        let (view, successors) = (views.sessions.pin(), views.successors.pin());
        let resize = |session: &Session, before: u64, after: u64| {
            views.resize(before, after);
            views.charges.resize_session(&session.data.subject, before, after);
        };
        // First, so that a login is never without a session while one replaces another.
        for (hash, session) in &changed {
            if let Some(session) = session
                && let Some(first) = session.data.first_session()
            {
                successors.insert(first, (*hash, session.expires()));
            }
        }
        for (hash, session) in changed {
            match session {
                Some(session) => {
                    let former = view.insert(hash, session.clone()).map_or(0, |former| memory_of(former));
                    resize(&session, former, memory_of(&session));
                }
                None => {
                    if let Some(session) = view.remove(&hash) {
                        resize(session, memory_of(session), 0);
                        if let Some(first) = session.data.first_session()
                            && successors.get(&first).is_some_and(|(last, _)| *last == hash)
                        {
                            successors.remove(&first);
                        }
                        views.session_ended(hash, session);
                    }
                }
            }
        }
    }

    /// Ended sessions are kept for a short time, and count with a typical size. `publish` counts the live ones.
    fn memory(&self) -> u64 {
        (self.ended().len() * (SESSION_BYTES + 20 * PROPERTY_BYTES)) as u64
    }

    fn instead_of(&self, gone: &Self) -> Vec<SessionChange> {
        let (old, now) = (gone.live().iter(), self.live());
        let all = now.iter().map(|(hash, session)| (*hash, session.clone()));
        replaced(old.map(|(hash, _)| *hash), |hash| now.get(hash).is_some(), all).collect()
    }
}

/// Filter of a listing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SessionSelection {
    /// Sessions of a user or an agent.
    Subject(DocumentKey),
    /// Sessions of all subjects of a realm.
    Realm(RealmPath),
}

impl SessionSelection {
    fn includes(&self, session: &Session) -> bool {
        match self {
            Self::Subject(subject) => session.data.subject == *subject,
            Self::Realm(realm) => session.data.subject.realm == *realm,
        }
    }
}

/// Most sessions in one answer. No entry is applied while the actor collects them.
pub const PIECE: usize = 2048;

/// Sessions with their keys.
pub type Listed = Vec<(TokenHash, Arc<Session>)>;

/// Lists valid sessions. The cost depends only on the number of results.
#[derive(Message)]
#[rtype(result = "Listed")]
pub struct ListSessions {
    /// Filter.
    pub whose: SessionSelection,
    /// Subject and key of the last session in the response before.
    pub after: Option<(DocumentKey, TokenHash)>,
    /// Maximum number of results.
    pub limit: usize,
}

impl Handler<ListSessions> for StateActor<Sessions> {
    type Result = MessageResult<ListSessions>;

    fn handle(
        &mut self,
        ListSessions { whose, after, limit }: ListSessions,
        context: &mut Self::Context,
    ) -> Self::Result {
        fn copies<'s>(found: impl Iterator<Item = (&'s TokenHash, &'s Arc<Session>)>, limit: usize) -> Listed {
            found.take(limit).map(|(hash, session)| (*hash, session.clone())).collect()
        }
        // An actor keeps its thread as long as its mailbox is not empty, and several searches would keep it filled.
        context.wait(wrap_future(tokio::task::yield_now()));
        let sessions = self.state();
        MessageResult(match (after, &whose) {
            (None, SessionSelection::Subject(subject)) => copies(sessions.of_subject(subject), limit),
            (None, SessionSelection::Realm(realm)) => copies(sessions.of_realm(realm), limit),
            (Some((subject, hash)), _) => {
                copies(sessions.after(subject, hash).take_while(|(_, session)| whose.includes(session)), limit)
            }
        })
    }
}

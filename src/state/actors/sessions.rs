//! Publishes valid sessions, and lists sessions by means of the owner's indexes.

use super::owner::{Owner, Published, replaced};
use crate::state::views::Views;
use actix::{Handler, Message, MessageResult};
use quorate_raft::{DocumentKey, RealmPath, Session, Sessions, TokenHash, sessions::SessionChange};
use std::sync::Arc;

impl Published for Sessions {
    fn publish(changed: Vec<SessionChange>, views: &Views) {
        let view = views.sessions.pin();
        for (hash, session) in changed {
            match session {
                Some(session) => drop(view.insert(hash, session)),
                None => {
                    if let Some(session) = view.remove(&hash) {
                        views.session_ended(hash, session);
                    }
                }
            }
        }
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

/// Sessions with their keys.
pub type Listed = Vec<(TokenHash, Arc<Session>)>;

/// Lists valid sessions. The cost depends only on the number of results.
#[derive(Message)]
#[rtype(result = "Listed")]
pub struct ListSessions {
    /// Filter.
    pub whose: SessionSelection,
    /// Maximum number of results.
    pub most: usize,
}

impl Handler<ListSessions> for Owner<Sessions> {
    type Result = MessageResult<ListSessions>;

    fn handle(&mut self, ListSessions { whose, most }: ListSessions, _: &mut Self::Context) -> Self::Result {
        fn copies<'s>(found: impl Iterator<Item = (&'s TokenHash, &'s Arc<Session>)>, most: usize) -> Listed {
            found.take(most).map(|(hash, session)| (*hash, session.clone())).collect()
        }
        MessageResult(match whose {
            SessionSelection::Subject(subject) => copies(self.state().of_subject(&subject), most),
            SessionSelection::Realm(realm) => copies(self.state().of_realm(&realm), most),
        })
    }
}

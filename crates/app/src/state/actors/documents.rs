//! Actor of the documents.

use super::{Freeze, Install, NextExpiration, policy_sets};
use crate::state::views::{Entry, LoginNames, Ordered, Views};
use actix::{Actor, Context, Handler, Message, MessageResult};
use quorate_raft::{
    Documents, Kind, RealmPath,
    actors::{ActorState, Decided, Task, run},
    documents::{DocumentChange, DocumentCommand},
};
use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
};

/// Applies committed commands in log order.
#[derive(Message)]
#[rtype(result = "Applied")]
pub struct ApplyDocuments(pub Vec<Task<DocumentCommand>>);

/// Outcomes, and the changes that affect policy sets.
pub struct Applied {
    /// Outcomes and reports.
    pub decided: Decided,
    /// Whether a document changed that decisions depend on.
    pub changed: bool,
    /// Changes for [`policy_sets::PolicySetsActor`].
    pub policy: Vec<DocumentChange>,
}

/// State of the documents, with the views that publish it.
pub struct DocumentsActor {
    state: Documents,
    views: Arc<Views>,
    next: NextExpiration,
    /// Working copies of [`Views::collections`].
    collections: HashMap<(RealmPath, Kind), Ordered>,
}

impl DocumentsActor {
    pub(super) fn new(views: Arc<Views>, next: NextExpiration) -> Self {
        Self { state: Documents::default(), views, next, collections: HashMap::new() }
    }

    fn publish(&mut self, changed: impl IntoIterator<Item = DocumentChange>) {
        let view = self.views.documents.pin();
        let mut touched = HashSet::new();
        let mut reconfigured = false;
        for (key, document) in changed {
            let now = document.map(|document| Arc::new(Entry::new(document)));
            let former = match &now {
                Some(entry) => view.insert(key.clone(), entry.clone()).cloned(),
                None => view.remove(&key).cloned(),
            };
            self.views.resize(former.as_deref().map_or(0, memory_of), now.as_deref().map_or(0, memory_of));
            let generation = |entry: &Option<Arc<Entry>>| entry.as_ref().map(|entry| entry.document.generation);
            if former.is_some() && generation(&former) != generation(&now) {
                self.views.invalidated.note(&key);
            }
            if key.kind == Kind::Realm {
                self.views.realms.changed(&key.id, former.as_deref().map(Entry::json), now.as_deref().map(Entry::json));
            }
            if key.kind == Kind::Group {
                self.views.memberships.follow(&key, former.as_deref(), now.as_deref());
            }
            if key.kind == Kind::User {
                self.views.login_names.follow(&key, former.as_deref(), now.as_deref());
            }
            if key.kind == Kind::OAuth2Client && now.is_none() {
                self.views.apis.forget_client(&key.realm, &key.id);
            }
            reconfigured |= LoginNames::is_configured_by(&key);
            let place = (key.realm, key.kind);
            let collection = self.collections.entry(place.clone()).or_default();
            match key.kind {
                Kind::User => collection.set_searched(&key.id, now),
                _ => collection.set(&key.id, now),
            }
            touched.insert(place);
        }
        for (place @ (realm, kind), users) in &self.collections {
            if *kind == Kind::User && (reconfigured || touched.contains(place)) {
                self.views.login_names.configure(&self.views, realm, users);
            }
        }
        // Published once for all changes; until then, readers keep the previous collections.
        let collections = self.views.collections.pin();
        for place in touched {
            match self.collections.get(&place).filter(|collection| !collection.is_empty()).cloned() {
                Some(collection) => drop(collections.insert(place, collection)),
                None => {
                    self.collections.remove(&place);
                    collections.remove(&place);
                }
            }
        }
        self.next.set(self.state.next_expiration());
    }
}

/// Returns the estimated memory of a document, with its indexes and parsed forms, in bytes.
fn memory_of(entry: &Entry) -> u64 {
    600 + 3 * entry.document.body.len() as u64
}

impl Actor for DocumentsActor {
    type Context = Context<Self>;
}

impl Handler<ApplyDocuments> for DocumentsActor {
    type Result = MessageResult<ApplyDocuments>;

    fn handle(&mut self, ApplyDocuments(tasks): ApplyDocuments, _: &mut Self::Context) -> Self::Result {
        let mut changed = Vec::new();
        let decided = run(&mut self.state, tasks, &mut changed);
        let policy = changed.iter().filter(|(key, _)| policy_sets::concerns(key)).cloned().collect();
        let any = changed.iter().any(|(key, _)| !key.kind.is_bookkeeping());
        self.publish(changed);
        MessageResult(Applied { decided, changed: any, policy })
    }
}

impl Handler<Freeze<Documents>> for DocumentsActor {
    type Result = MessageResult<Freeze<Documents>>;

    fn handle(&mut self, _: Freeze<Documents>, _: &mut Self::Context) -> Self::Result {
        MessageResult(self.state.frozen())
    }
}

impl Handler<Install<Documents>> for DocumentsActor {
    type Result = ();

    fn handle(&mut self, Install(state): Install<Documents>, _: &mut Self::Context) {
        let gone = std::mem::replace(&mut self.state, state);
        let lost = gone.iter().filter(|(key, _)| self.state.get(key).is_none());
        let fresh: Vec<DocumentChange> = lost.map(|(key, _)| (key, None)).chain(self.state.iter()).collect();
        self.publish(fresh);
    }
}

//! Actor of the documents.

use super::{Freeze, Install, NextExpiration, Resume, policy_sets};
use crate::{
    consents, credentials,
    groups::{GroupSummary, group_id},
    holders, login_names,
    permit_reuse::{self, Realms},
    views::{Entry, Ordered, Views},
};
use actix::{Actor, AsyncContext, Context, Handler, Message, MessageResult};
use quorate_raft::{
    DocumentKey, Documents, FormatLevel, Kind, RealmPath,
    actors::{ActorState, Decided, Task, run},
    documents::{DocumentChange, DocumentCommand},
    formats,
};
use std::sync::atomic::Ordering;
use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
    time::Duration,
};

/// Pause between two steps of building an index, in which the other actors of this thread work.
const INDEX_PAUSE: Duration = Duration::from_millis(5);

/// Steps between two pauses. A step works on one index, and a setting may name several.
const STEPS_AT_ONCE: usize = 4;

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
    /// Memory of the stored documents that was last reported to the views.
    stored_bytes: u64,
    /// Whether the next step of building an index is scheduled.
    is_index_step_due: bool,
}

impl DocumentsActor {
    pub(super) fn new(views: Arc<Views>, next: NextExpiration) -> Self {
        Self {
            state: Documents::default(),
            views,
            next,
            collections: HashMap::new(),
            stored_bytes: 0,
            is_index_step_due: false,
        }
    }

    /// Publishes changes. If `is_complete` is false, stored documents may have changed without being listed.
    fn publish(&mut self, changed: Vec<DocumentChange>, is_complete: bool) {
        let needs_indexes = !is_complete || changed.iter().any(|(key, _)| configures_index(key));
        let (resident, stored): (Vec<_>, Vec<_>) = changed.into_iter().partition(|(key, _)| key.is_resident());
        if is_complete {
            self.publish_stored(&stored)
        } else {
            self.publish_all_stored()
        }
        // First, so that a reader of their guard also sees the restrictions that were written with it.
        self.views.publish_restrictions(&resident);
        self.publish_resident(resident);
        if needs_indexes {
            self.begin_indexes();
        }
        let bytes = self.state.stored_bytes();
        self.views.resize(std::mem::replace(&mut self.stored_bytes, bytes), bytes);
        self.next.set(self.state.next_expiration());
    }

    fn publish_stored(&self, changed: &[DocumentChange]) {
        let groups = changed
            .iter()
            .filter(|(key, _)| is_group(key))
            .map(|(key, group)| (key.clone(), group.as_ref().map(|group| GroupSummary::of(&key.id, group))));
        let (before, keys): (_, Vec<_>) = (self.views.stored.current(), changed.iter().map(|(key, _)| key).collect());
        self.publish_with_groups(groups.collect(), Some(&keys));
        // What was issued in a deleted realm is removed as a whole.
        let has_realm = |key: &DocumentKey| self.state.has_realm(&key.realm);
        for (key, user) in changed.iter().filter(|(key, _)| key.kind == Kind::User && has_realm(key)) {
            self.views.renamed_users.note(key, user.as_deref());
            if user.as_deref().is_some_and(credentials::has_weak_hash) {
                self.views.is_free_of_weak_hashes.store(false, Ordering::Release);
            }
            if before
                .get(key)
                .is_some_and(|former| user.as_ref().is_none_or(|user| user.generation != former.generation))
            {
                self.views.invalidated.note(key);
                self.views.ended_grants.note(key);
            } else if user.as_deref().is_some_and(consents::has_withdrawn_any) {
                self.views.ended_grants.note(key);
            }
        }
    }

    fn publish_all_stored(&self) {
        self.views.is_free_of_weak_hashes.store(false, Ordering::Release);
        let stored = self.state.stored();
        let realms = stored.collections().filter(|(_, kind, _)| *kind == Kind::Group);
        let groups = realms.flat_map(|(realm, kind, _)| stored.bodies(realm, kind));
        let groups: Groups = groups
            .filter(|(key, ..)| is_group(key))
            .map(|(key, body, revision)| (key.clone(), Some(GroupSummary::of_body(&key.id, &body, revision))))
            .collect();
        let mut changes: Groups = self.views.groups.keys().into_iter().map(|key| (key, None)).collect();
        changes.extend(groups);
        self.publish_with_groups(changes, None);
        self.views.renamed_users.clear();
        self.views.invalidated.note_all();
    }

    /// Publishes the stored documents, which hold the memberships, together with the changed groups.
    fn publish_with_groups(&self, groups: Groups, changed: Option<&[&DocumentKey]>) {
        self.views.groups.publish(groups, || self.views.stored.publish(self.state.stored(), changed));
    }

    fn begin_indexes(&mut self) {
        let realms = self.views.rows(&RealmPath::root(), Kind::Realm);
        for realm in realms.iter().map(|row| RealmPath(row.id.clone())).chain([RealmPath::root()]) {
            for attribute in login_names::attributes(&self.views, &realm) {
                self.state.begin_index(&realm, &attribute);
            }
        }
    }

    /// Takes one step of building indexes, and schedules the next one.
    fn continue_indexes(&mut self, context: &mut Context<Self>) {
        for _ in 0..STEPS_AT_ONCE {
            self.state.continue_index();
        }
        self.views.stored.publish(self.state.stored(), Some(&[]));
        if self.state.stored().is_building_index() && !std::mem::replace(&mut self.is_index_step_due, true) {
            context.run_later(INDEX_PAUSE, |actor, context| {
                actor.is_index_step_due = false;
                actor.continue_indexes(context);
            });
        }
    }

    fn publish_resident(&mut self, changed: Vec<DocumentChange>) {
        let view = self.views.documents.pin();
        let mut touched = HashSet::new();

        for (key, document) in changed {
            let now = document.map(|document| Arc::new(Entry::new(document)));
            let place = (key.realm.clone(), key.kind);
            let former = self.collections.get(&place).and_then(|collection| collection.get(&key.id));
            match &now {
                Some(entry) => view.insert(key.clone(), entry.clone()),
                None => view.remove(&key),
            };

            let [former_document, document] = [&former, &now].map(|entry| entry.as_ref().map(|it| &*it.document));
            let [before, after] = [former_document, document].map(|it| it.map_or(0, |it| holders::memory_of(&it.body)));
            self.views.resize(before, after);
            self.views.charges.resize_document(&key.realm, before, after);
            self.views.charges.replace_object(&key, former_document, document);
            let generation = |entry: &Option<Arc<Entry>>| entry.as_ref().map(|entry| entry.document.generation);
            if former.is_some() && generation(&former) != generation(&now) {
                self.views.invalidated.note(&key);
            }
            if key.kind == Kind::Realm {
                self.views.realms.changed(&key.id, former.as_deref().map(Entry::json), now.as_deref().map(Entry::json));
            }
            if key.kind == Kind::Keys {
                self.views.keys_changed();
            }
            if key.kind == Kind::OAuth2Client && now.is_none() {
                self.views.apis.forget_client(&key.realm, &key.id);
            }

            let collection = self.collections.entry(place.clone()).or_default();
            collection.set(&key.id, now);
            touched.insert(place);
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
    }
}

/// New summaries of groups; `None` for a deleted one.
type Groups = HashMap<DocumentKey, Option<GroupSummary>>;

fn configures_index(key: &DocumentKey) -> bool {
    key.kind == Kind::Realm || login_names::is_configured_by(key)
}

/// Whether this is the own document of a group, and not a segment.
fn is_group(key: &DocumentKey) -> bool {
    key.kind == Kind::Group && *group_id(&key.id) == *key.id
}

impl Actor for DocumentsActor {
    type Context = Context<Self>;
}

impl Handler<ApplyDocuments> for DocumentsActor {
    type Result = MessageResult<ApplyDocuments>;

    fn handle(&mut self, ApplyDocuments(tasks): ApplyDocuments, context: &mut Self::Context) -> Self::Result {
        let mut changed = Vec::new();
        let decided = run(&mut self.state, tasks, &mut changed);
        let policy = changed.iter().filter(|(key, _)| policy_sets::concerns(key)).cloned().collect();
        let any = changed.iter().any(|(key, _)| !key.kind.is_bookkeeping());
        let may_need_index = changed.iter().any(|(key, _)| configures_index(key));
        permit_reuse::note_changes(&self.views, &changed);
        self.publish(changed, true);
        // The index of a small realm is complete when its setting is acknowledged.
        if may_need_index {
            self.continue_indexes(context);
        }
        MessageResult(Applied { decided, changed: any, policy })
    }
}

impl Handler<Freeze<Documents>> for DocumentsActor {
    type Result = MessageResult<Freeze<Documents>>;

    fn handle(&mut self, _: Freeze<Documents>, _: &mut Self::Context) -> Self::Result {
        MessageResult(self.state.frozen())
    }
}

impl Handler<Resume<Documents>> for DocumentsActor {
    type Result = ();

    fn handle(&mut self, Resume(mut state): Resume<Documents>, context: &mut Self::Context) {
        state.forget_outcomes();
        self.state = state.thawed();
        self.stored_bytes = self.state.stored_bytes();
        self.collections =
            self.views.collections.pin().iter().map(|(place, rows)| (place.clone(), rows.clone())).collect();

        self.continue_indexes(context);
    }
}

impl Handler<Install<Documents>> for DocumentsActor {
    type Result = ();

    fn handle(&mut self, Install(state): Install<Documents>, context: &mut Self::Context) {
        let gone = std::mem::replace(&mut self.state, state);
        let lost = gone.resident().filter(|(key, _)| self.state.get(key).is_none());
        let fresh: Vec<DocumentChange> = lost.map(|(key, _)| (key, None)).chain(self.state.resident()).collect();
        // A snapshot does not say whether reuse has just been turned off.
        if FormatLevel::of(self.state.get(formats::key()).as_deref()) >= FormatLevel::L7 {
            self.views.pending_changes.add(Realms::all(), permit_reuse::MAX_DURATION);
        }
        self.publish(fresh, false);
        // Logins need the indexes when the node is ready.
        while self.state.stored().is_building_index() {
            self.state.continue_index();
        }
        self.continue_indexes(context);
    }
}

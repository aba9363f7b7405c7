//! View of the documents that do not [stay in memory](DocumentKey::is_resident), with a cache of parsed ones.

use super::{
    disk_reads::{count_if_blocking, offload},
    entry::Entry,
};
use quick_cache::{Weighter, sync::Cache};
use quorate_raft::{DocumentKey, Kind, documents::StoredDocuments, table::DEFAULT_CACHE_BYTES};
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};

/// What is cached of a key: the document, and the ids of the group documents that list it.
#[derive(Clone)]
pub(crate) struct Loaded {
    pub entry: Arc<Entry>,
    pub groups: Arc<[Arc<str>]>,
    /// [`Published::groups_version`] at which `groups` was read.
    groups_version: u64,
}

#[derive(Clone)]
struct ParsedSize;

impl Weighter<DocumentKey, Loaded> for ParsedSize {
    fn weight(&self, _: &DocumentKey, loaded: &Loaded) -> u64 {
        let document = &loaded.entry.document;
        (1024 + 8 * document.body.len() + 100 * (document.references.len() + loaded.groups.len())) as u64
    }
}

#[derive(Clone, Default)]
struct Published {
    documents: Arc<StoredDocuments>,
    /// Changes with every write of a group.
    groups_version: u64,
}

/// The view. Cheap to clone.
#[derive(Clone)]
pub struct StoredView(Arc<Shared>);

struct Shared {
    // INVARIANT (G2): cached documents are those of `published`. Readers add to the cache only under this lock, and
    // the actor removes what it has changed before it releases it.
    published: RwLock<Published>,
    cache: Cache<DocumentKey, Loaded, ParsedSize>,
}

impl Default for StoredView {
    fn default() -> Self {
        Self::new(DEFAULT_CACHE_BYTES)
    }
}

impl StoredView {
    pub(super) fn new(cache_bytes: u64) -> Self {
        let cache = Cache::with_weighter((cache_bytes >> 14) as usize + 1, cache_bytes / 8 * 3, ParsedSize);
        Self(Arc::new(Shared { published: RwLock::default(), cache }))
    }

    fn published(&self) -> RwLockReadGuard<'_, Published> {
        self.0.published.read().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns all documents as they are now.
    pub fn current(&self) -> Arc<StoredDocuments> {
        self.published().documents.clone()
    }

    /// Publishes documents in which the `changed` keys differ; `None` if any may.
    pub(crate) fn publish(&self, documents: &StoredDocuments, changed: Option<&[&DocumentKey]>) {
        let mut published = self.0.published.write().unwrap_or_else(PoisonError::into_inner);
        let former = std::mem::replace(&mut published.documents, Arc::new(documents.clone()));
        match changed {
            None => self.0.cache.clear(),
            Some(keys) => {
                keys.iter().for_each(|key| drop(self.0.cache.remove(*key)));
                published.groups_version += u64::from(keys.iter().any(|key| key.kind == Kind::Group));
            }
        }
        drop((published, former));
    }

    fn cached(&self, key: &DocumentKey) -> Result<Loaded, Published> {
        let published = self.published();
        self.0
            .cache
            .get(key)
            .filter(|loaded| loaded.groups_version == published.groups_version)
            .ok_or_else(|| published.clone())
    }

    fn is_in_memory(&self, key: &DocumentKey) -> bool {
        self.cached(key).err().is_none_or(|Published { documents, .. }| {
            documents.is_cached(key) && (key.kind != Kind::User || documents.are_referrers_cached(key))
        })
    }

    pub(crate) fn get(&self, key: &DocumentKey) -> Option<Loaded> {
        let Published { documents, groups_version } = match self.cached(key) {
            Ok(loaded) => return Some(loaded),
            Err(published) => published,
        };
        count_if_blocking(|| self.is_in_memory(key));
        let entry = Arc::new(Entry::new(Arc::new(documents.get(key)?)));
        let referrers = if key.kind == Kind::User { documents.referrers(key) } else { Vec::new() };
        let groups = referrers
            .into_iter()
            .filter(|by| by.kind == Kind::Group && by.realm == key.realm)
            .map(|by| by.id)
            .collect();
        let (loaded, published) = (Loaded { entry, groups, groups_version }, self.published());
        if Arc::ptr_eq(&published.documents, &documents) {
            self.0.cache.insert(key.clone(), loaded.clone());
        }
        Some(loaded)
    }

    /// Reads a document into the cache without blocking this thread. Returns at once if it is in memory.
    pub async fn load(&self, key: &DocumentKey) {
        if !key.is_resident() && !self.is_in_memory(key) {
            let (this, key) = (self.clone(), key.clone());
            Box::pin(offload(move || drop(this.get(&key)))).await;
        }
    }
}

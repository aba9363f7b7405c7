//! Admission of work on large resources, such as loading all members of a large group (G8).
//!
//! Without it, such requests advance side by side and end together. Each then holds all its data in memory, and the HTTP
//! workers serialize and free one result after another while checks wait.
//!
//! Each realm has one queue for reads and one for writes. Only the head of a queue waits for a turn, so the turns rotate
//! between the queues, and a realm's readers delay neither other realms nor its own writes by more than one turn.

use crate::error::Error;
use quorate_raft::{DurationMs, RealmPath};
use std::{
    collections::HashMap,
    sync::{Arc, LazyLock, Mutex, PoisonError},
    thread::available_parallelism,
};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, SemaphorePermit};

/// Large resources get one in so many processor cores.
const CORES_PER_TURN: usize = 4;

/// Half of the administrative readers remain for other requests.
const MAX_TURNS: usize = 2;

/// Maximum number of requests in a realm's queue for reads.
const MAX_READERS: usize = 64;

/// Time after which a rejected reader should try again.
const RETRY_AFTER: DurationMs = DurationMs(1000);

static TURNS: LazyLock<Semaphore> = LazyLock::new(|| {
    let cores = available_parallelism().map_or(1, usize::from);
    Semaphore::new((cores / CORES_PER_TURN).clamp(1, MAX_TURNS))
});

static QUEUES: LazyLock<Mutex<HashMap<RealmPath, Arc<Queues>>>> = LazyLock::new(Mutex::default);

/// The queues of one realm.
struct Queues {
    /// Has a permit for each free place in the queue for reads.
    free_places: Arc<Semaphore>,
    head_of_reads: Arc<Semaphore>,
    head_of_writes: Arc<Semaphore>,
}

impl Queues {
    fn of(realm: &RealmPath) -> Arc<Self> {
        let mut all = QUEUES.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, queues| Arc::strong_count(queues) > 1);

        all.entry(realm.clone()).or_insert_with(|| Arc::new(Self::empty())).clone()
    }

    fn empty() -> Self {
        Self {
            free_places: Arc::new(Semaphore::new(MAX_READERS)),
            head_of_reads: Arc::new(Semaphore::new(1)),
            head_of_writes: Arc::new(Semaphore::new(1)),
        }
    }
}

/// The place of a request in a queue. It is free again when all clones and their turns are dropped.
#[derive(Clone)]
pub struct Place {
    head: Arc<Semaphore>,
    _queues: Arc<Queues>,
    _permit: Option<Arc<OwnedSemaphorePermit>>,
}

impl Place {
    /// Joins a realm's queue for reads.
    ///
    /// # Errors
    /// 429 if it is full.
    pub fn of_reader(realm: &RealmPath) -> Result<Self, Error> {
        let queues = Queues::of(realm);
        let Ok(permit) = queues.free_places.clone().try_acquire_owned() else {
            let message = "Too many requests of this realm are reading large groups. Try again, or omit the members.";
            return Err(Error::new(429, message).with_retry_after(RETRY_AFTER));
        };

        Ok(Self { head: queues.head_of_reads.clone(), _queues: queues, _permit: Some(Arc::new(permit)) })
    }

    /// Joins a realm's queue for writes. It rejects no request, because a write may end access or be stored already.
    pub fn of_writer(realm: &RealmPath) -> Self {
        let queues = Queues::of(realm);
        Self { head: queues.head_of_writes.clone(), _queues: queues, _permit: None }
    }

    /// Waits for a turn. A request must not wait for a second turn, or for the log, while it has one.
    pub async fn turn(self) -> Turn {
        let head = self.head.clone().acquire_owned().await.ok();
        let turn = TURNS.acquire().await.ok();

        Turn { turn, _head: head, _place: Some(self) }
    }
}

/// Permission to work on a resource, until it is dropped.
pub struct Turn {
    turn: Option<SemaphorePermit<'static>>,
    _head: Option<OwnedSemaphorePermit>,
    _place: Option<Place>,
}

impl Turn {
    /// Returns the permission for a small resource, which needs no waiting.
    pub const fn for_small() -> Self {
        Self { turn: None, _head: None, _place: None }
    }

    /// Whether it is for a large resource.
    pub const fn is_for_large(&self) -> bool {
        self.turn.is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::future::join_all;
    use std::cell::RefCell;

    #[actix_web::test]
    async fn readers_delay_another_realm_and_writes_by_one_turn() {
        let busy = RealmPath::from("/busy");
        let mut places: Vec<_> = (0..10).map(|_| ("reader", Place::of_reader(&busy).unwrap())).collect();
        places.push(("other realm", Place::of_reader(&RealmPath::from("/other")).unwrap()));
        places.push(("writer", Place::of_writer(&busy)));

        let order = &RefCell::new(Vec::new());
        let requests = places.into_iter().map(|(name, place)| async move {
            let _turn = place.turn().await;
            order.borrow_mut().push(name);
            tokio::task::yield_now().await;
        });
        join_all(requests).await;

        assert_eq!(order.borrow()[..3], ["reader", "other realm", "writer"]);
    }

    #[test]
    fn a_full_queue_rejects_only_the_readers_of_its_realm() {
        let full = RealmPath::from("/full");
        let mut places: Vec<_> = (0..MAX_READERS).map(|_| Place::of_reader(&full).unwrap()).collect();

        assert_eq!(Place::of_reader(&full).err().map(|error| error.code()), Some(429));
        assert!(Place::of_reader(&RealmPath::from("/empty")).is_ok());

        places.pop();
        assert!(Place::of_reader(&full).is_ok());
    }
}

//! Threads for slow hashes. They take jobs from several bounded queues in turn, so that a flood of one kind of caller
//! neither rejects nor starves the others.

use super::{Overloaded, argon, lock};
use std::{
    collections::VecDeque,
    io,
    sync::{
        Arc, Mutex,
        mpsc::{Sender, channel},
    },
    thread,
};

/// Maximum number of jobs in one queue; further ones are rejected.
pub(super) const QUEUE: usize = 256;

/// Queue in which a hash waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Queue {
    /// Logins and password changes of users.
    Users,
    /// Secrets of clients and agents.
    Clients,
    /// Logins of administrators, and the passwords and secrets that they set.
    Administrators,
}

struct Queues<J> {
    waiting: [VecDeque<J>; 3],
    last: usize,
}

impl<J> Queues<J> {
    fn pop(&mut self) -> Option<J> {
        (0..self.waiting.len()).find_map(|_| {
            self.last = (self.last + 1) % self.waiting.len();
            self.waiting[self.last].pop_front()
        })
    }
}

/// Pool of threads. They end when it is dropped.
pub(super) struct Workers<J> {
    queues: Arc<Mutex<Queues<J>>>,
    /// Gets one message for each job.
    wake: Sender<()>,
}

impl<J: Send + 'static> Workers<J> {
    /// Starts `threads` threads that pass each job to `run`.
    pub fn start(name: &str, threads: usize, run: impl Fn(J) + Clone + Send + 'static) -> io::Result<Arc<Self>> {
        let queues = Arc::new(Mutex::new(Queues { waiting: Default::default(), last: 0 }));
        let (wake, woken) = channel();
        let woken = Arc::new(Mutex::new(woken));
        for number in 0..threads.max(1) {
            let (queues, woken, run) = (queues.clone(), woken.clone(), run.clone());
            let jobs = std::iter::from_fn(move || {
                if !woken.try_lock().is_ok_and(|woken| woken.try_recv().is_ok()) {
                    argon::release_memory();
                    lock(&woken).recv().ok()?;
                }
                lock(&queues).pop()
            });
            thread::Builder::new().name(format!("{name}-{number}")).spawn(move || jobs.for_each(run))?;
        }
        Ok(Arc::new(Self { queues, wake }))
    }

    pub fn submit(&self, queue: Queue, job: J) -> Result<(), Overloaded> {
        let waiting = &mut lock(&self.queues).waiting[queue as usize];
        if waiting.len() >= QUEUE {
            return Err(Overloaded);
        }
        self.wake.send(()).map_err(|_| Overloaded)?;
        waiting.push_back(job);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc::sync_channel;

    #[test]
    fn a_full_queue_neither_rejects_nor_delays_the_others() {
        let (done, order) = sync_channel(0);
        let workers = Workers::start("test", 1, move |job: Queue| _ = done.send(job)).expect("a thread");
        let accepted = (0..2 * QUEUE).filter(|_| workers.submit(Queue::Users, Queue::Users).is_ok()).count();
        assert!((QUEUE..=QUEUE + 1).contains(&accepted), "{accepted}");
        for queue in [Queue::Clients, Queue::Administrators] {
            assert_eq!(workers.submit(queue, queue), Ok(()));
        }
        let first: Vec<Queue> = order.iter().take(3).collect();
        assert!(first.contains(&Queue::Clients) && first.contains(&Queue::Administrators), "{first:?}");
    }
}

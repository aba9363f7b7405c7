//! Serves requests on threads that have no connections, so that their processor time delays no check or login.
//!
//! Each thread has its own instance of the whole application, which authenticates, records and settles a request as
//! usual. The worker of the connection only reads the body and writes the response.

mod messages;
#[cfg(test)]
mod tests;

use actix::Arbiter;
use actix_service::Service;
use actix_web::{
    HttpResponse,
    dev::{ServiceRequest, ServiceResponse},
    rt,
};
use messages::{RelayedRequest, RelayedResponse};
use quorate_scripts::http::home::Home;
use std::{rc::Rc, sync::Arc};
use tokio::sync::{mpsc, oneshot};

/// Maximum number of requests in the queue of a thread. Others wait at their connections, whose number is limited.
const QUEUE: usize = 16;

/// The threads. They end when the last clone is dropped.
#[derive(Clone)]
pub struct Relay(Arc<[Thread]>);

struct Thread {
    jobs: mpsc::Sender<Job>,
    /// Each unfinished job has a clone.
    load: Arc<()>,
}

struct Job {
    request: RelayedRequest,
    reply: oneshot::Sender<RelayedResponse>,
    load: Arc<()>,
}

impl Relay {
    /// Starts the threads. Each one calls `home` for its application.
    pub fn start(threads: usize, home: impl Fn() -> Home + Clone + Send + 'static) -> Self {
        let start = |_| {
            let (jobs, queue) = mpsc::channel(QUEUE);
            let home = home.clone();

            Arbiter::new().spawn_fn(move || drop(rt::spawn(serve_all(home(), queue))));
            Thread { jobs, load: Arc::default() }
        };
        Self((0..threads).map(start).collect())
    }

    /// Serves a request on the thread that has the fewest. Dropping the future cancels its handler.
    pub async fn serve(self, request: ServiceRequest) -> ServiceResponse {
        let (request, payload) = request.into_parts();
        let relayed = RelayedRequest::read(&request, payload).await;

        let response = match self.send(relayed).await {
            Some(response) => response.into_response(),
            None => HttpResponse::InternalServerError().finish(),
        };
        ServiceResponse::new(request, response)
    }

    async fn send(&self, request: RelayedRequest) -> Option<RelayedResponse> {
        let thread = self.0.iter().min_by_key(|thread| Arc::strong_count(&thread.load))?;
        let (reply, response) = oneshot::channel();

        thread.jobs.send(Job { request, reply, load: thread.load.clone() }).await.ok()?;
        response.await.ok()
    }
}

async fn serve_all(home: Home, mut queue: mpsc::Receiver<Job>) {
    let home = Rc::new(home);

    while let Some(job) = queue.recv().await {
        rt::spawn(serve_one(home.clone(), job));
    }
    Arbiter::current().stop();
}

async fn serve_one(home: Rc<Home>, Job { request, mut reply, load }: Job) {
    let Ok(application) = home.application(request.is_secure).await else { return };

    let response = tokio::select! {
        biased;
        () = reply.closed() => return,
        response = application.call(request.into_request()) => response.unwrap_or_else(|response| response),
    };

    drop(load);
    RelayedResponse::send(response, reply).await;
}

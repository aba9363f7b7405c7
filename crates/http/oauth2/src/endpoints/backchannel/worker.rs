//! Work on backchannel requests that no HTTP request drives: journeys and notifications. The leader does it, and finds
//! all of it in replicated state (ADR 32).

use super::{journey, notification, stored::BackchannelRequest};
use actix_service::{IntoServiceFactory, Service, ServiceFactory};
use actix_web::{App, HttpRequest, dev::AppConfig, rt::time::sleep, web};
use quorate_app::app::{AppState, consistent::Consistent};
use quorate_base::boxed;
use quorate_raft::TokenHash;
use quorate_scripts::http::HttpClient;
use quorate_tokens::error::{Error, Result};
use std::{collections::HashSet, rc::Rc, time::Duration};
use tokio::task::JoinSet;

/// Time between two looks at the views.
const TICK: Duration = Duration::from_millis(200);
/// Time before a job that was interrupted starts again.
const RETRY: Duration = Duration::from_secs(2);
/// Most jobs at once. Further requests wait.
const MAX_JOBS: usize = 10_000;

/// Work on one request.
pub(super) struct Job {
    pub app: AppState,
    /// Request for journeys and scripts. It has no address, headers or cookies: the client's are not the user's.
    pub http: HttpRequest,
    leads: Rc<dyn Fn() -> bool>,
}

/// Works whenever this node `leads`, until the future is dropped. `scripts` sends the requests of scripts.
#[boxed(?Send)]
pub async fn run(app: AppState, scripts: Option<HttpClient>, leads: Rc<dyn Fn() -> bool>) {
    // Only an application makes an `HttpRequest`. This one has no routes, and the data that scripts look for.
    let mut blank = App::new().app_data(web::Data::new(app.clone()));
    if let Some(scripts) = scripts {
        blank = blank.app_data(scripts);
    }
    let Ok(blank) = blank.into_factory().new_service(AppConfig::default()).await else { return };
    let (mut jobs, mut started) = (JoinSet::new(), HashSet::new());
    loop {
        sleep(TICK).await;
        while let Some(ended) = jobs.try_join_next() {
            if let Ok(Some(interrupted)) = ended {
                started.remove(&interrupted);
            }
        }
        started.retain(|hash| app.views().devices.get(hash).is_some());
        if !leads() {
            continue;
        }
        for hash in app.views().devices.with_work() {
            if jobs.len() < MAX_JOBS
                && started.insert(hash)
                && let Ok(answered) = blank.call(without_peer()).await
            {
                let job = Job { app: app.clone(), http: answered.request().clone(), leads: leads.clone() };
                jobs.spawn_local(async move {
                    let error = Box::pin(job.work(hash)).await.err()?;
                    tracing::debug!(cause = error.description(), "processing of a backchannel request was interrupted");
                    sleep(RETRY).await;
                    Some(hash)
                });
            }
        }
    }
}

/// A new request reuses the head of an earlier one, with its peer's address.
fn without_peer() -> actix_http::Request {
    let mut request = actix_http::Request::new();
    request.head_mut().peer_addr = None;
    request
}

impl Job {
    async fn work(&self, hash: TokenHash) -> Result<()> {
        let state = self.confirm_lead().await?;
        let Some(request) = BackchannelRequest::find(&self.app, hash) else { return Ok(()) };
        journey::run(self, state, &request).await?;
        notification::deliver(self, &request).await
    }

    /// Waits while `condition` holds. Afterwards, the views are up to date.
    ///
    /// # Errors
    /// Without quorum, or if this node no longer leads.
    pub async fn wait_while(&self, condition: impl Fn() -> bool) -> Result<Consistent<'_>> {
        while condition() {
            self.check_lead()?;
            sleep(TICK).await;
        }
        self.confirm_lead().await
    }

    async fn confirm_lead(&self) -> Result<Consistent<'_>> {
        let state = self.app.read_barrier().await?;
        self.check_lead().map(|()| state)
    }

    fn check_lead(&self) -> Result<()> {
        if (self.leads)() { Ok(()) } else { Err(Error::undecided(503, None)) }
    }
}

//! Delivers logout tokens to clients, although nodes die.
//!
//! | rule                                                                   | implemented in |
//! |------------------------------------------------------------------------|----------------|
//! | every node notices the end of a session, and knows the clients to tell | [`Notices`]    |
//! | one node makes each attempt: the first to use it up in the log         | `deliver`      |
//! | a delivered notice stands on the blacklist, so that nobody repeats it  | `deliver`      |
//! | if the node dies, another makes the next attempt                       | `ATTEMPTS`     |
//! | no address of this machine or of the local link, unless allowed        | `Reach`        |

use quorate_app::{
    app::AppState,
    state::{consensus::Unavailable, views::EndedSession},
};
use quorate_base::text::reach::Reach;
use quorate_crypto::secrets::{HandleKind, hash};
use quorate_migrate::admin::http::{Http, Trust};
use quorate_oauth2::oidc::logout_token::Notice;
use quorate_raft::{Command, Span, blacklist::BlacklistJti};
use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};
use tokio::sync::mpsc;

/// Times of the attempts, seconds after the end of the session.
const ATTEMPTS: [u64; 5] = [0, 10, 60, 300, 900];
/// Time for which a delivery is remembered. Sessions that ended earlier are not reported after a restart.
const MEMORY: Span = Span::from_secs(1800);
/// Largest number of notices that wait on one node. Beyond it, other nodes deliver them.
const MAX_WAITING: usize = 10_000;

/// Takes ended sessions from the views, and tells their clients.
#[derive(Clone)]
pub struct Notices(mpsc::Sender<EndedSession>);

impl Notices {
    /// Starts the delivery. Call this on a thread that runs an event loop.
    pub fn start(app: AppState, reach: Reach) -> Self {
        let (sender, mut ended) = mpsc::channel::<EndedSession>(MAX_WAITING);
        let waiting = Arc::new(AtomicUsize::new(0));
        actix_web::rt::spawn(async move {
            while let Some(session) = ended.recv().await {
                for notice in Notice::of(&session) {
                    if waiting.fetch_add(1, Ordering::Relaxed) >= MAX_WAITING {
                        waiting.fetch_sub(1, Ordering::Relaxed);
                        continue;
                    }
                    let (app, waiting) = (app.clone(), waiting.clone());
                    actix_web::rt::spawn(async move {
                        deliver(&app, notice, reach).await;
                        waiting.fetch_sub(1, Ordering::Relaxed);
                    });
                }
            }
        });
        Self(sender)
    }

    /// Tells the clients of a session that it has ended. Does not wait.
    pub fn tell(&self, ended: &EndedSession, app: &AppState) {
        let is_recent = app.views().now() < ended.at + MEMORY;
        if is_recent && Notice::of(ended).next().is_some() {
            // If the queue is full, other nodes deliver the notice.
            let _ = self.0.try_send(ended.clone());
        }
    }
}

async fn deliver(app: &AppState, notice: Notice, reach: Reach) {
    let id = notice.id();
    let delivered = hash(HandleKind::Notice, &id);
    // Without an answer, the client rather learns too much.
    if notice.goes_on(app).await.unwrap_or_default() {
        return;
    }
    let mut waited = 0;
    for (attempt, at) in ATTEMPTS.into_iter().enumerate() {
        actix_web::rt::time::sleep(Duration::from_secs(at - waited)).await;
        waited = at;
        if app.views().blacklist.pin().contains_key(&delivered) {
            return;
        }
        let until = app.views().now() + MEMORY;
        // If another node makes this attempt, or nobody can decide: see whether it was delivered, later.
        if app.use_up(hash(HandleKind::Notice, &format!("{id} {attempt}")), until).await != Ok(true) {
            continue;
        }
        match send(app, &notice, reach).await {
            Ok(()) => {
                if let Err(error) = remember(app, delivered, until).await {
                    tracing::debug!(%error, "a delivered logout token may be sent again");
                }
                return;
            }
            Err(error) => {
                let client = notice.client();
                tracing::warn!(client, attempt, %error, "a client did not take its logout token: look at its address");
            }
        }
    }
}

async fn remember(app: &AppState, jti: quorate_raft::TokenHash, until: quorate_raft::Stamp) -> Result<(), Unavailable> {
    app.propose(Command::BlacklistJti(BlacklistJti { jti, until })).await.map(drop)
}

async fn send(app: &AppState, notice: &Notice, reach: Reach) -> Result<(), String> {
    let token = notice.token(app).map_err(|error| error.says().to_owned())?;
    let Some((url, token)) = token else { return Ok(()) };
    let sent = actix_web::web::block(move || {
        let parsed = reqwest::Url::parse(&url).map_err(|error| error.to_string())?;
        let trust = Trust { plaintext: true, reach, ..Trust::default() };
        let origin = parsed.origin().ascii_serialization();
        let mut http = Http::new(&origin, &trust).map_err(|error| error.to_string())?;
        let target = parsed.query().map_or(parsed.path().to_owned(), |query| format!("{}?{query}", parsed.path()));
        let form = [("Content-Type", "application/x-www-form-urlencoded"), ("Connection", "close")];
        let body = format!("logout_token={token}");
        http.send("POST", &target, &form, Some(body.as_bytes())).map_err(|error| error.to_string())
    });
    let answer = sent.await.map_err(|error| error.to_string())??;
    match answer.status {
        200..300 => Ok(()),
        status => Err(format!("it answered {status}")),
    }
}

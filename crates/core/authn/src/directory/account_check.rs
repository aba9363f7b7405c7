//! Periodic check of the users of each directory. The leader starts a round when one is due, and records its result.

pub mod progress;
mod round;

use super::source;
use futures_util::{StreamExt, stream::FuturesUnordered};
use quorate_app::app::AppState;
use quorate_base::boxed;
use quorate_raft::DocumentKey;
use round::Outcome;
use std::{collections::BTreeMap, time::Duration};
use tokio::time::{Instant, MissedTickBehavior, interval};

/// Interval at which the leader looks for checks that are due.
const TICK: Duration = Duration::from_secs(1);

/// Time after which a round that has failed is repeated, if the source's interval is longer.
const RETRY: Duration = Duration::from_secs(300);

/// The last round of a source.
enum Last {
    Running,
    Ended { at: Instant, has_failed: bool },
}

impl Last {
    fn is_over(&self, interval: Duration) -> bool {
        match self {
            Self::Running => false,
            Self::Ended { at, has_failed: true } => at.elapsed() >= interval.min(RETRY),
            Self::Ended { at, has_failed: false } => at.elapsed() >= interval,
        }
    }
}

/// Returns the nodes and modules that ask for a check, each with its interval.
fn scheduled(app: &AppState) -> Vec<(DocumentKey, Duration)> {
    let with_interval = |key: DocumentKey| {
        let interval = source::check_interval(app.views().entry(&key)?.json().as_object()?)?;
        Some((key, interval))
    };

    app.views().realms().iter().flat_map(|realm| source::keys(app, realm)).filter_map(with_interval).collect()
}

/// Runs one round for a node or module.
#[boxed(?Send)]
async fn check(app: &AppState, key: DocumentKey) -> (DocumentKey, Last) {
    let outcome = round::run(app, &key).await;
    let has_failed = matches!(outcome, Outcome::Failed(_));

    let problem = match outcome {
        Outcome::Complete => None,
        Outcome::Incomplete(problem) | Outcome::Failed(problem) => Some(problem),
    };
    if let Some(problem) = &problem {
        tracing::warn!(
            realm = %key.realm, source = format!("directory:{}", key.id), problem,
            "the accounts of a directory were not checked completely, so leavers may keep their access"
        );
    }

    if let Err(error) = progress::record(app, &key, problem).await {
        tracing::warn!(realm = %key.realm, %error, "failed to record the check of a directory");
    }
    (key, Last::Ended { at: Instant::now(), has_failed })
}

/// Runs on every node, and acts on the leader. Sources are checked side by side, so a slow one delays no other.
pub async fn run(app: AppState, leads: impl Fn() -> bool) {
    let mut ticks = interval(TICK);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);

    let mut rounds = FuturesUnordered::new();
    let mut last: BTreeMap<DocumentKey, Last> = BTreeMap::new();
    let mut epoch = None;
    let mut sources = Vec::new();

    loop {
        tokio::select! {
            Some((key, ended)) = rounds.next() => {
                last.insert(key, ended);
                continue;
            }
            _ = ticks.tick() => {}
        }

        if !leads() {
            rounds.clear();
            last.clear();
            continue;
        }

        let now = app.views().documents_epoch();
        if epoch.replace(now) != Some(now) {
            sources = scheduled(&app);
            last.retain(|key, last| matches!(last, Last::Running) || sources.iter().any(|(known, _)| known == key));
        }

        for (key, interval) in &sources {
            if last.get(key).is_none_or(|last| last.is_over(*interval)) {
                last.insert(key.clone(), Last::Running);
                rounds.push(check(&app, key.clone()));
            }
        }
    }
}

//! Members that come and go without an operator, for platforms that start and stop nodes by themselves.
//!
//! | situation                                               | who acts   | what happens after the stated time        |
//! |---------------------------------------------------------|------------|-------------------------------------------|
//! | a node is new, has lost its data, or had been removed   | that node  | it asks for the steps of a replacement    |
//! | a member does not answer                                | the leader | it is removed, while enough voters remain |
//!
//! Both use the operations that an operator would. Each is a change of the membership, which a majority has to commit.
//! So a minority changes nothing, and the rules of `volumes` hold.

use crate::{
    Shared,
    admin::{AdminError, Client, Operation},
    health::Role,
    status::{Condition, Seen},
    volumes::Step,
};
use quorate_raft::Owners;
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use tokio::time::{Instant, sleep};

/// Settings for members that come and go by themselves.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Turnover {
    /// When this node asks for a vote; `None` for never.
    pub joining: Option<Joining>,
    /// When this node, as the leader, removes others; `None` for never.
    pub removal: Option<Removal>,
}

/// Settings of a node that asks for a vote.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Joining {
    /// Time without a vote or without a leader, after which it asks.
    pub after: Duration,
    /// Peer addresses of the nodes that it asks.
    pub contacts: Vec<String>,
}

/// Settings of a leader that removes silent members.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Removal {
    /// Time for which a member has not answered.
    pub after: Duration,
    /// Number of voters that always remain.
    pub fewest_voters: usize,
}

/// Returns the interval at which a condition is checked that has to last for `time`.
fn interval(time: Duration) -> Duration {
    (time / 10).min(Duration::from_secs(2))
}

/// Asks for a vote whenever this node has been without one for long enough.
pub(crate) async fn join<O: Owners>(shared: Arc<Shared<O>>, joining: Joining) {
    let (id, mut since) = (shared.settings.node_id, Instant::now());
    loop {
        sleep(interval(joining.after)).await;
        // A node that was removed while it was away still lists itself as a voter, but hears of no leader.
        let health = shared.health();
        if health.ready && health.members.iter().any(|member| member.id == id && member.role == Role::Voter) {
            since = Instant::now();
        } else if since.elapsed() >= joining.after {
            for contact in &joining.contacts {
                match ask_for_vote(&shared, contact).await {
                    Ok(()) => break,
                    Err(AdminError::Refused(reason)) => {
                        tracing::warn!(node = id, %reason, "the cluster rejected this node's request to join");
                        break;
                    }
                    Err(error) => tracing::debug!(%contact, %error, "no response to the request to join"),
                }
            }
            since = Instant::now();
        }
    }
}

/// Asks the node at `contact` for one step after the other, until this node votes.
async fn ask_for_vote<O: Owners>(shared: &Shared<O>, contact: &str) -> Result<(), AdminError> {
    let id = shared.settings.node_id;
    let client = Client::connect(contact, &shared.settings.security).await?;
    loop {
        match client.replace(id, Some(shared.settings.me.clone())).await? {
            Step::Whole => return Ok(()),
            Step::Promoted => {
                tracing::info!(node = id, "this node has joined the cluster as a voter");
                return Ok(());
            }
            Step::Removed | Step::Added | Step::CatchingUp { .. } => {}
        }
    }
}

/// Removes members that have been silent for long enough, while this node is the leader.
pub(crate) async fn remove<O: Owners>(shared: Arc<Shared<O>>, removal: Removal) {
    let me = shared.settings.node_id;
    let mut silent: BTreeMap<u64, Instant> = BTreeMap::new();
    loop {
        sleep(interval(removal.after)).await;
        let health = shared.health();
        if !health.ready || health.leader != Some(me) {
            silent.clear();
            continue;
        }
        let survey = shared.survey().await;
        let unreachable = || survey.members.iter().filter(|seen| seen.condition == Condition::Unreachable);
        let since = |id| silent.get(&id).copied().unwrap_or_else(Instant::now);
        silent = unreachable().map(|seen| (seen.member.id, since(seen.member.id))).collect();
        let (voters, _) = survey.voters();
        let may_go = |seen: &&Seen| {
            let is_needed = seen.member.role == Role::Voter && voters <= removal.fewest_voters;
            !is_needed && silent[&seen.member.id].elapsed() >= removal.after
        };
        // Platforms stop the nodes with the highest numbers first.
        if let Some(id) = unreachable().rfind(may_go).map(|seen| seen.member.id) {
            match shared.admin(Operation::Remove { id }, false).await {
                Ok(_) => tracing::warn!(node = me, removed = id, "removed a member that was unreachable for too long"),
                Err(error) => tracing::debug!(member = id, %error, "cannot remove an unreachable member yet"),
            }
        }
    }
}

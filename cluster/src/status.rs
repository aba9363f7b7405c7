//! State of all members, as seen by one node. It asks the others directly, so this works without a quorum.

use crate::{
    Shared,
    admin::Status,
    health::{Member, Reason, Role},
    membership::NEARLY,
    volumes::{Report, ReportResult, Volume},
};
use futures_util::future::join_all;
use quorate_raft::{ActorSet, store::Peer};
use serde::{Deserialize, Serialize};

/// State of a member. The order of the variants is part of the format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Condition {
    /// The member serves requests.
    Healthy,
    /// The member runs, but lacks many entries of the log.
    Lagging,
    /// The member runs and has its data, but does not serve requests. [`MemberStatus::reason`] tells why.
    NotReady,
    /// The member does not respond.
    Unreachable,
    /// The data directory is empty. It does not vote.
    Empty,
    /// The data directory lacks votes or entries that it has confirmed. It does not vote.
    Outdated,
    /// The member responds, but its build is too old to report its state.
    OlderBuild,
    /// The member was not asked.
    Unknown,
}

/// Member and its state. The fields are part of the format.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberStatus {
    /// Member of the cluster.
    pub member: Member,
    /// State of the member.
    pub condition: Condition,
    /// Reason why it is not ready.
    pub reason: Option<Reason>,
    /// Index of the last entry in its log.
    pub last_log: Option<u64>,
    /// Number of entries that another node has applied, but this one has not.
    pub lacks: Option<u64>,
}

impl MemberStatus {
    /// Whether the member currently counts towards a quorum.
    pub fn counts(&self) -> bool {
        let works = !matches!(self.reason, Some(Reason::Failed | Reason::ShuttingDown));
        let has_data = !matches!(self.condition, Condition::Unreachable | Condition::Empty | Condition::Outdated);
        self.member.role == Role::Voter && works && has_data
    }
}

/// The cluster as one node sees it. The fields are part of the format.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterStatus {
    /// State of the node that was asked.
    pub status: Status,
    /// Leader with a quorum, if that node can find it.
    pub leader: Option<u64>,
    /// All members, sorted by id. Taken from the settings if the node has no data.
    pub members: Vec<MemberStatus>,
}

/// Effect of further failures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultTolerance {
    /// The cluster works, and tolerates this many further failures. With 0, the next one stops it.
    Tolerates(usize),
    /// The cluster has no quorum: this many more voters are needed.
    Lacks(usize),
}

impl ClusterStatus {
    /// Returns the number of voters, and how many of them currently count towards a quorum.
    pub fn voters(&self) -> (usize, usize) {
        let all = self.members.iter().filter(|state| state.member.role == Role::Voter).count();
        (all, self.members.iter().filter(|state| state.counts()).count())
    }

    /// Returns the effect of further failures.
    pub fn fault_tolerance(&self) -> FaultTolerance {
        let (all, count) = self.voters();
        let majority = all / 2 + 1;
        count.checked_sub(majority).map_or_else(|| FaultTolerance::Lacks(majority - count), FaultTolerance::Tolerates)
    }
}

impl<A: ActorSet> Shared<A> {
    /// Asks every member for its state.
    pub async fn cluster_status(&self) -> ClusterStatus {
        let (status, me) = (self.status(), self.settings.node_id);
        let mut members = status.health.members.clone();
        if members.is_empty()
            && let Some(list) = &self.settings.bootstrap
        {
            let listed = |(id, addr): (&u64, &String)| Member {
                id: *id,
                role: Role::Voter,
                peer: Peer { addr: addr.clone(), http: String::new() },
                matched: None,
            };
            members = list.iter().map(listed).collect();
        }
        for member in members.iter().filter(|member| member.id != me) {
            self.peers.register(member.id, &member.peer.addr);
        }
        let heard = join_all(members.iter().map(|member| self.report_of(member.id))).await;
        let reports = || heard.iter().filter_map(ReportResult::report);
        let newest = reports().map(|report| report.applied).max().unwrap_or(0).max(status.health.committed);
        let leader = reports().find(|report| report.reason.is_none()).and_then(|report| report.leader);
        let members =
            members.into_iter().zip(&heard).map(|(member, heard)| member_status(member, heard, newest)).collect();
        ClusterStatus { status, leader, members }
    }

    /// Returns the report of a node, which may be this one.
    async fn report_of(&self, id: u64) -> ReportResult {
        if id == self.settings.node_id {
            ReportResult::Report(self.report(None).await)
        } else {
            self.request_report(id).await
        }
    }
}

/// Evaluates the report of a member. `newest` is the newest entry that any node has applied.
fn member_status(member: Member, heard: &ReportResult, newest: u64) -> MemberStatus {
    let Some(Report { volume, reason, last_log, applied, .. }) = heard.report() else {
        let is_there = matches!(heard, ReportResult::OlderBuild);
        let condition = if is_there { Condition::OlderBuild } else { Condition::Unreachable };
        return MemberStatus { member, condition, reason: None, last_log: None, lacks: None };
    };
    let lacks = newest.saturating_sub(*applied);
    let condition = match (volume, reason) {
        (Volume::Blank, _) => Condition::Empty,
        (Volume::Behind, _) => Condition::Outdated,
        (Volume::Founding | Volume::Member, _) if lacks > NEARLY => Condition::Lagging,
        (Volume::Founding | Volume::Member, Some(_)) => Condition::NotReady,
        (Volume::Founding | Volume::Member, None) => Condition::Healthy,
    };
    MemberStatus { member, condition, reason: *reason, last_log: Some(*last_log), lacks: Some(lacks) }
}

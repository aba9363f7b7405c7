//! State of all members, as seen by one node. It asks the others directly, so this works without a quorum.

use crate::{
    membership::NEARLY,
    shared::Shared,
    volumes::ReportResult,
    wire::{
        health::{Member, Role},
        status::{ClusterStatus, Condition, MemberStatus},
        volumes::{Report, Volume},
    },
};
use futures_util::future::join_all;
use quorate_raft::store::Peer;

impl Shared {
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

//! Last step of an upgrade: the switch of formats, after which there is no way back (ADR 35).

use crate::{
    Shared,
    admin::AdminError,
    propose::ProposeError,
    survey::{Condition, Survey},
};
use quorate_raft::{Command, Outcome, Owners, Refusal, documents::WriteDocuments, formats};

impl Survey {
    /// Returns why the formats cannot be switched now. A member that does not answer may come back with an older build.
    pub fn obstacle_to_upgrade(&self) -> Option<String> {
        self.members.iter().find_map(|seen| {
            let id = seen.member.id;
            match seen.condition {
                Condition::OlderBuild => Some(format!("node {id} runs an older build: upgrade it first")),
                Condition::Unreachable | Condition::Unknown => {
                    Some(format!("node {id} does not answer: start it with this build, or remove it from the cluster"))
                }
                Condition::Healthy
                | Condition::Lagging
                | Condition::NotReady
                | Condition::Empty
                | Condition::Outdated => None,
            }
        })
    }
}

impl<O: Owners> Shared<O> {
    /// Switches the formats if every member can read the new ones. Repeating it does no harm.
    pub async fn switch_formats(&self) -> Result<(), AdminError> {
        // A node that is behind may not know all members.
        self.read_barrier().await.map_err(|_| AdminError::NotLeader(None))?;
        if let Some(obstacle) = self.survey().await.obstacle_to_upgrade() {
            return Err(AdminError::Refused(obstacle));
        }
        match self.propose(Command::WriteDocuments(WriteDocuments(vec![formats::switch()]))).await {
            Ok(Outcome::Written(_) | Outcome::Refused(Refusal::Exists(_))) => Ok(()),
            Err(ProposeError::NoQuorum) => Err(AdminError::NotLeader(None)),
            Ok(_) | Err(_) => Err(AdminError::Unknown),
        }
    }
}

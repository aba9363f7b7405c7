//! Opens a cluster that was restored for administrators only.

use crate::{propose::ProposeError, shared::Shared, wire::admin::AdminError};
use quorate_raft::{
    Command, DocumentKey, Outcome, Precondition, Rejection, Write,
    documents::{Change, WriteDocuments},
};

impl Shared {
    /// Deletes the document that closes the cluster. Succeeds if the cluster is open already.
    pub(crate) async fn open(&self) -> Result<(), AdminError> {
        let deletion = Write { key: DocumentKey::of_closure(), when: Precondition::Present, change: Change::Delete };

        match self.propose(Command::WriteDocuments(WriteDocuments(vec![deletion]))).await {
            Ok(Outcome::Written(_)) => {
                tracing::info!("an operator has opened the restored cluster");
                Ok(())
            }
            Ok(Outcome::Rejected(Rejection::Missing(_))) => Ok(()),
            Err(ProposeError::NoQuorum) => Err(AdminError::NotLeader(None)),
            Ok(_) | Err(_) => Err(AdminError::Unknown),
        }
    }
}

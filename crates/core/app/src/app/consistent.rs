//! The read barrier, and the proof that a request has passed it (G2).

use super::AppState;
use crate::state::consensus::Unavailable;
use std::ops::Deref;

/// Application state whose views show every write that was acknowledged before the request (G2).
///
/// [`AppState::read_barrier`] is the only source. The proof borrows the state from the handler, so it cannot be moved
/// into a cache, a static or a spawned task. Functions that authenticate a caller exist only on this type: see
/// [`identity::caller`](crate::identity::caller).
#[derive(Clone, Copy)]
pub struct Consistent<'a>(&'a AppState);

impl AppState {
    /// Waits until the views show everything that was acknowledged before this call.
    ///
    /// # Errors
    /// Without quorum: respond with 503 (G7), and do not use the views.
    pub async fn read_barrier(&self) -> Result<Consistent<'_>, Unavailable> {
        self.0.consensus.barrier().await?;
        Ok(Consistent(self))
    }
}

impl<'a> Consistent<'a> {
    /// Returns the application state.
    pub const fn app(self) -> &'a AppState {
        self.0
    }
}

impl Deref for Consistent<'_> {
    type Target = AppState;

    fn deref(&self) -> &AppState {
        self.0
    }
}

//! A condition that outgoing messages wait for.

use std::{pin::Pin, sync::Arc};

type Wait = Pin<Box<dyn Future<Output = bool> + Send>>;

/// Holds a message back until its content may be told. A node uses it so that no event, logout or mail reports a
/// revocation that has not reached all nodes (G16). The default holds nothing back.
#[derive(Clone, Default)]
pub struct Gate(Option<Arc<dyn Fn() -> Wait + Send + Sync>>);

impl Gate {
    /// Creates a gate. `wait` must end within seconds, and returns whether the message may be sent.
    pub fn new<F: Future<Output = bool> + Send + 'static>(wait: impl Fn() -> F + Send + Sync + 'static) -> Self {
        Self(Some(Arc::new(move || Box::pin(wait()))))
    }

    /// Waits for the condition. Returns whether the message may be sent.
    pub async fn pass(&self) -> bool {
        match &self.0 {
            Some(wait) => wait().await,
            None => true,
        }
    }
}

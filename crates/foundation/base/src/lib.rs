//! Basics that all server crates share: text, clock and random numbers, secrets, PEM files, logs and metrics.
//!
//! This crate knows nothing of tokens or realms.

pub mod exit;
pub mod host;
pub mod paced_file;
pub mod pem;
pub mod secret;
pub mod telemetry;
#[cfg(feature = "testing")]
pub mod testing;
pub mod text;

/// Makes an `async fn` return a boxed future, so that only its own crate compiles it (ADR 21).
///
/// Otherwise an optimized build compiles the function, and all that it awaits, again in each crate that awaits it. Use
/// this where other crates enter a large feature. Each call costs an allocation, and a generic function gains nothing.
///
/// Write `#[boxed(?Send)]` if the future stays on its thread. An argument such as `Writer<'a>` must share its lifetime
/// with an argument that is a reference.
#[doc(no_inline)]
pub use async_recursion::async_recursion as boxed;

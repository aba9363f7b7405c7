//! Declarations of all attributes of the provider and of clients (ADR 39). The REST schemas, the console's forms and
//! the reference pages derive from them. The other modules of `settings` compile the typed values into the form that
//! requests need.

pub mod client;
pub mod global;
pub mod provider;
pub mod values;

#[cfg(test)]
mod tests;

//! The manager of an account: the one party that decides whose it is, what its attributes are and how it signs in
//! (ADR 84). These rules begin at format level 7.
//!
//! | rule                                              | implemented in                              |
//! |---------------------------------------------------|---------------------------------------------|
//! | the manager is stored                             | [`Manager`]                                 |
//! | adoption goes one way                             | `quorate_app::identity::adoption`           |
//! | the manager writes the attributes that it maps    | `quorate_app::identity::managed_attributes` |
//! | an account without a password signs in upstream   | [`logins`]                                  |
//! | an export keeps managers, identifiers and sources | [`exported`]                                |
//! | an import only seeds                              | [`imported`]                                |

pub mod exported;
pub mod imported;
pub mod logins;
mod manager;

pub use manager::{MANAGED_BY, Manager, managed_attributes, record_managed_attributes};

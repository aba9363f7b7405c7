//! The members of the objects that can have owners.

use super::{Declaration, Member};
use crate::holds;
use serde::Deserialize;
use std::marker::PhantomData;

members! {
    /// The members of APIs and clients.
    OF_OWNED {
        /// The holds of an API or a client.
        pub(crate) HELD: holds::Record = "_held";
        /// The hashes of a client's secrets that administrators have replaced, oldest first.
        pub REPLACED_VERIFIERS: Vec<String> = "_replacedVerifiers";
        /// The hashes of the other secrets that a client has had, oldest first. Needs format level 8.
        pub ENDED_VERIFIERS: Vec<String> = "_endedVerifiers";
        /// The fingerprints of a client's keys that had ended before a suspension, oldest first. Needs format level 8.
        pub REPLACED_KEYS: Vec<String> = "_replacedKeys";
        /// The fingerprints of the other keys that a client has had, oldest first. Needs format level 8.
        pub ENDED_KEYS: Vec<String> = "_endedKeys";
    }
}

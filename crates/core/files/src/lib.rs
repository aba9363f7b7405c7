//! What the server and the commands know about the objects that API files declare (ADR 90).
//!
//! Each section of a file has one module, which implements [`Section`]. The rules for all sections are derived from that:
//!
//! | rule                                                   | code                                          |
//! |--------------------------------------------------------|-----------------------------------------------|
//! | a deleted object is left out of the lists that name it | [`absent`]                                    |
//! | the objects that depend on a deleted one               | [`references`], `quorate_rest::dependents`    |
//! | the changes that need `--confirm`                      | `quorate_commands::import::confirmation`      |
//! | the JSON Schema of a file                              | [`schema`]                                    |
//! | the text of a file with stored objects                 | [`yaml`]                                      |

pub mod absent;
pub mod apis;
pub mod clients;
pub mod groups;
mod issuers;
mod keywords;
pub mod placeholders;
pub mod references;
mod restrictions;
pub mod schema;
mod section;
mod teams;
mod version;
pub mod yaml;

pub use quorate_policy::api::{InvalidApi as InvalidField, comparison::ObjectKind};
pub use section::{Change, Completion, Confirmed, Declaration, Declared, Outline, SecretChange, Section};
pub use version::Version;

/// The kinds of objects, in the order of their sections in the manual.
pub const KINDS: [ObjectKind; 6] = [
    ObjectKind::Api,
    ObjectKind::Client,
    ObjectKind::Group,
    ObjectKind::Team,
    ObjectKind::WorkloadIssuer,
    ObjectKind::Restriction,
];

/// Returns the section that declares the objects of a kind.
pub const fn section(kind: ObjectKind) -> &'static dyn Section {
    match kind {
        ObjectKind::Api => &apis::Apis,
        ObjectKind::Client => &clients::Clients,
        ObjectKind::Group => &groups::Groups,
        ObjectKind::Team => &teams::Teams,
        ObjectKind::WorkloadIssuer => &issuers::WorkloadIssuers,
        ObjectKind::Restriction => &restrictions::Restrictions,
    }
}

/// Returns the kind of the objects under a top-level key.
pub fn kind_under(key: &str) -> Option<ObjectKind> {
    let key = if key == "workload-issuers" { "workloadIssuers" } else { key };

    KINDS.into_iter().find(|kind| section(*kind).outline().key == key)
}

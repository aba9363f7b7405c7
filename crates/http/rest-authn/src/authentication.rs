//! Configuration of a realm's authentication. Trees are not executed here.
//!
//! | path below `{realm}/realm-config/authentication`      | content                     | code                         |
//! |-------------------------------------------------------|-----------------------------|------------------------------|
//! | the path itself; `/json/global-config/authentication` | settings and their defaults | [`settings`]                 |
//! | `authenticationtrees/trees`                           | trees                       | [`trees`]                    |
//! | `authenticationtrees/nodes[/{type}]`                  | tree nodes                  | [`instances`], [`catalogue`] |
//! | `chains`                                              | chains                      | [`chains`]                   |
//! | `modules[/{type}]`                                    | modules                     | [`instances`], [`modules`]   |
//! | created with every realm                              | trees, chains, modules      | [`built_in`]                 |
//!
//! # Stored documents
//!
//! | kind                       | id               | content                                                                               |
//! |----------------------------|------------------|---------------------------------------------------------------------------------------|
//! | `Service`, `GlobalService` | `authentication` | settings that were set explicitly; read them with [`settings::effective`]             |
//! | `Tree`                     | name             | the tree as it is shown                                                               |
//! | `Node`                     | `{type}/{uuid}`  | attributes with defaults; read secrets with [`decrypt_attribute`](quorate_crypto::encrypted_attribute::decrypt_attribute) |
//! | `Chain`                    | name             | the chain as it is shown                                                              |
//! | `AuthenticationModule`     | `{type}/{name}`  | same as nodes                                                                         |

pub mod built_in;
pub mod catalogue;
pub mod chains;
pub mod instances;
pub mod modules;
pub mod secrets;
pub mod settings;
pub mod templates;
pub mod trees;

use instances::Family;
use quorate_crest::Version;
use quorate_raft::Kind;
use quorate_rest::{
    descriptors,
    routes::{Csrf, Routes, Scope},
};

/// Nodes of authentication trees.
pub static NODES: Family = Family {
    path: "realm-config/authentication/authenticationtrees/nodes",
    kind: Kind::Node,
    types: || catalogue::types().collect(),
    versions: &[Version(1, 0), Version(2, 0)],
    nodes: true,
};

/// Adds the resources of authentication.
pub fn routes(routes: Routes) -> Routes {
    let served = |family: &'static Family| move |call| instances::handle(family, call);
    routes
        .resource(Scope::Realm, "realm-config/authentication", settings::SettingsScope::Realm)
        .resource(Scope::Global, "global-config/authentication", settings::SettingsScope::Global)
        .resource(Scope::Realm, "realm-config/authentication/authenticationtrees/trees", trees::Trees)
        .resource(Scope::Realm, "realm-config/authentication/chains", chains::Chains)
        .plain(Scope::Realm, NODES.path, Csrf::Own, served(&NODES))
        .described(descriptors::types(NODES.actions()))
        .plain(Scope::Realm, modules::MODULES.path, Csrf::Own, served(&modules::MODULES))
        .described(descriptors::types(modules::MODULES.actions()))
}

//! AM's REST resources that configure authentication, and the endpoints for things.
//!
//! | path below `{context}/json`              | content                                          | code               |
//! |------------------------------------------|--------------------------------------------------|--------------------|
//! | `{realm}/realm-config/authentication[/…]` | settings, trees, nodes, chains, modules          | [`authentication`] |
//! | `node-designer/node-type`                | types of nodes that administrators have designed | [`node_types`]     |
//! | `…/authentication/provider-test`         | test logins at identity providers                | [`provider_test`]  |
//! | `{realm}/realm-audit/provisioning`       | SCIM requests, and checks of directories         | [`provisioning`]   |
//! | `{realm}/things/*`                       | what things do once they have signed in          | [`things`]         |
//!
//! Journeys run in [`quorate_authn`].

pub mod authentication;
pub mod node_types;
pub mod provider_test;
pub mod provisioning;
pub mod things;

use quorate_rest::{Csrf, Routes, Scope};

/// Adds the resources of this crate.
pub fn routes(routes: Routes) -> Routes {
    authentication::routes(routes)
        .resource(Scope::Realm, "realm-config/authentication/templates", authentication::templates::JourneyTemplates)
        .resource(Scope::Realm, "realm-config/authentication/provider-test", provider_test::ProviderTest)
        .resource(Scope::Realm, "realm-audit/provisioning", provisioning::Provisioning)
        .resource(Scope::Global, "node-designer/node-type", node_types::NodeTypes)
        .plain(Scope::Realm, "things/*", Csrf::Checked, things::handle)
}

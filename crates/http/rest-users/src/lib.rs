//! The REST resources for users, and for what belongs to them.
//!
//! | path below `{context}/json/{realm}`              | content                                | code         |
//! |--------------------------------------------------|----------------------------------------|--------------|
//! | `users`, `users/{user}/…`                        | users and their subresources           | [`users`]    |
//! | `groups`                                         | groups, privileges                     | [`groups`]   |
//! | `realm-audit/groups`                             | members and subgroups, with sources    | [`group_relations`] |
//! | `sessions`                                       | sessions and logouts                   | [`sessions`] |
//! | `realm-audit/trail`, `realm-audit/failed-logins` | search in the audit files of all nodes | [`trail`]    |
//!
//! [`tokens`] serves AM's administration of tokens below `{context}/frrest`, and [`openidm`] IDM's managed users.

pub mod group_relations;
pub mod groups;
pub mod openidm;
pub mod sessions;
pub mod tokens;
pub mod trail;
pub mod users;

use quorate_rest::{Routes, Scope};

/// Adds the resources of this crate.
pub fn routes(routes: Routes) -> Routes {
    let routes = users::devices::PLACES.into_iter().fold(routes, |routes, (place, member)| {
        let make = move |ids: &[String]| users::devices::Devices { user: ids.concat(), member };
        routes.below(Scope::Realm, &format!("users/{{user}}/devices/{place}"), make)
    });
    let routes = users::services::of_users().fold(routes, |routes, (service, _)| {
        let make = move |ids: &[String]| users::services::UserService { user: ids.concat(), service };
        routes.below(Scope::Realm, &format!("users/{{user}}/services/{}", service.id), make)
    });
    let routes = users::uma::routes(routes);

    routes
        .resource(Scope::Realm, "users", users::Users)
        .below(Scope::Realm, "users/{user}/groups", |ids| users::memberships::Memberships { user: ids.concat() })
        .below(Scope::Realm, "users/{user}/oauth2/applications", |ids| users::applications::Applications {
            user: ids.concat(),
        })
        .below(Scope::Realm, "users/{user}/services", |ids| users::services::UserServices { user: ids.concat() })
        .resource(Scope::Realm, "groups", groups::Groups)
        .resource(Scope::Realm, "realm-audit/groups", group_relations::GroupRelations)
        .resource(Scope::Realm, "sessions", sessions::Sessions)
        .resource(Scope::Realm, "realm-audit/trail", trail::AuditTrail)
        .resource(Scope::Realm, "realm-audit/failed-logins", trail::failed_logins::FailedLogins)
}

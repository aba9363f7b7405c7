//! Serves the REST API below `{context}/json`: one file per resource, on the framework of [`quorate_crest`], and the
//! routing of paths to resources.
//!
//! | path                                                            | content                                             | code               |
//! |-----------------------------------------------------------------|-----------------------------------------------------|--------------------|
//! | `global-config/realms`                                          | realms                                              | [`realms`]         |
//! | `{realm}/realms`                                                | realms, AM's legacy API                             | [`realms`]         |
//! | `{realm}/realm-config/agents[/OAuth2Client, …]`                 | OAuth 2.0 clients, agents, groups                   | [`agents`]         |
//! | `{realm}/clients`                                               | OAuth 2.0 clients in the short form of files        | [`agents`]         |
//! | `{realm}/realm-config/services[/…]`                             | services of a realm, OAuth 2.0 provider             | [`services`]       |
//! | `global-config/services[/…]`                                    | services of the cluster                             | [`services`]       |
//! | `global-config/secrets/stores/…`                                | keys and their purposes                             | [`stores`]         |
//! | `global-config/keys`                                            | lists, rotates and replaces the keys of all realms  | [`stores`]         |
//! | `global-config/trials[/…]`                                      | the same API on a copy of the state, to try changes | [`trials`]         |
//! | `{realm}/realm-config/applied`                                  | the last `quorate apply`, and changes since         | [`applied`]        |
//! | `global-config/security-review`                                 | unsafe settings, each with its fix                  | [`security_review`] |
//! | `global-config/cluster`                                         | state of the nodes                                  | [`cluster`]        |
//! | `{realm}/dashboard/…`                                           | applications that a console offers                  | [`dashboard`]      |
//! | `{realm}/serverinfo/*`, `{realm}/serverinfo/version`            | server information for clients                      | [`serverinfo`]     |
//! | `{realm}/serverinfo/caller`                                     | the caller's privileges, rights, teams and scope    | [`caller`]         |
//! | `global-audit/{topic}`, `{realm}/realm-audit/{topic}`           | audit events reported by agents                     | [`audit`]          |
//! | `{realm}/scripts`, `libraries`, `contexts`                      | scripts                                             | [`scripts`]        |
//! | `{realm}/realm-config/environment/…`                            | variables and secrets for scripts                   | [`environment`]    |
//! | `{realm}/realm-config/saml2`, `global-config/servers`, …        | AM features that do not exist here: always empty    | [`absent`]         |
//! | `{realm}/token/macaroon`                                        | inspects and restricts macaroons                    | [`macaroons`]      |
//! | `{realm}/policies`, `applications`, `resourcetypes`, …          | policy service, added by [`authorization::routes`]  | [`authorization`]  |
//!
//! The crate `quorate-rest-apis` adds the resources for APIs and teams, `quorate-rest-authn` those for journeys and
//! things, and `quorate-rest-users` those for users, groups and sessions.
//! A new realm gets objects of several crates, so the server adds [`realms::routes`] itself.
//!
//! `{realm}` can take every form of [`quorate_app::identity::realms`]. To add an endpoint, call [`routes()`], then
//! [`Routes::resource`] (see [`quorate_crest`]) or, for a handler that is not a resource, [`Routes::plain`]. Then call
//! [`mount`] once per worker:
//!
//! ```
//! use actix_web::{App, HttpResponse, web};
//! use quorate_rest::{self as rest, Csrf, PlainCall, Scope};
//!
//! async fn hello(call: PlainCall) -> HttpResponse {
//!     HttpResponse::Ok().body(format!("{} bytes for {}", call.body.len(), call.realm))
//! }
//!
//! let service = || {
//!     let routes = || rest::routes().plain(Scope::Realm, "hello", Csrf::Checked, hello);
//!     App::new().service(web::scope("/am/json").configure(|config| rest::mount(routes(), config)))
//! };
//! # drop(service());
//! ```

pub mod absent;
pub mod absent_names;
pub mod agents;
pub mod applied;
pub mod audit;
pub mod authenticate;
pub mod authorization;
pub mod batch;
pub mod bundles;
pub mod caller;
pub mod cluster;
pub mod dashboard;
pub mod deletions;
pub mod dependents;
pub mod descriptors;
pub mod environment;
mod files;
pub mod identity;
mod issuer_changes;
pub mod macaroons;
pub mod ownership;
pub mod plan;
mod planned_restrictions;
pub mod realms;
mod reassigned_names;
pub mod registration;
pub mod routes;
pub mod scripts;
pub mod security_review;
pub mod serverinfo;
pub mod services;
pub mod stores;
pub mod time;
pub mod trials;
pub mod typed;

pub use routes::{Csrf, PlainCall, Routes, Scope};

use crate::typed::pretty;
use actix_web::{HttpRequest, HttpResponse, web};
use quorate_app::{
    app::AppState,
    audit::{Topic, context},
    identity::sessions::cookies,
};
use quorate_crest::{
    Error, Head, Params, RestSettings, body,
    request::{ACCEPT_API_VERSION, forgeable, is_unproven},
    response::{self, ResponseFormat},
    serve::{self, ResourcePath, Routed},
    warnings,
};
use routes::{Found, Target};

/// Returns the resources of this module. Callers of [`mount`] may add others.
pub fn routes() -> Routes {
    let routes = stores::routes(agents::routes(services::routes(audit_routes(absent::routes(Routes::default())))));
    let routes = environment::routes(routes, Scope::Realm, "realm-config/environment");
    scripts::routes(routes)
        .resource(Scope::Global, "global-config/cluster", cluster::ClusterState)
        .resource(Scope::Global, "global-config/security-review", security_review::SecurityReview)
        .resource(Scope::Realm, quorate_app::state::applied::PATH, applied::Applied)
        .resource(Scope::Realm, "realm-config/files", files::Files)
        .below(Scope::Realm, "applications/{set}/questions", |ids| authorization::SavedQuestions(ids.concat()))
        .resource(Scope::Realm, "dashboard", dashboard::Dashboard)
        .resource(Scope::Realm, "token/macaroon", macaroons::Macaroons)
        .resource(Scope::Realm, "serverinfo", serverinfo::ServerInfo)
        .resource(Scope::Realm, "serverinfo/version", serverinfo::ServerVersion)
        .resource(Scope::Realm, "serverinfo/caller", caller::CallerInfo)
}

/// Adds the endpoints that receive audit events, one per topic.
fn audit_routes(routes: Routes) -> Routes {
    Topic::ALL.into_iter().fold(routes, |routes, topic| {
        let name = topic.name();
        routes.resource(Scope::Global, &format!("global-audit/{name}"), audit::Events::global(topic)).resource(
            Scope::Realm,
            &format!("realm-audit/{name}"),
            audit::Events::of_realm(topic),
        )
    })
}

/// Serves the resources of this module. Call it in the scope `{context}/json` of an application that has
/// `web::Data<AppState>`.
pub fn configure(config: &mut web::ServiceConfig) {
    mount(routes(), config);
}

/// Serves `routes`: like [`configure`], but with a caller's own table.
pub fn mount(routes: Routes, config: &mut web::ServiceConfig) {
    config.app_data(web::Data::new(routes)).default_service(web::to(handle));
}

/// Agent names in the `Warning` header: [`RESOURCE`] for resources, [`PLAIN`] for other handlers.
const RESOURCE: &str = "CREST";
const PLAIN: &str = "chf";

async fn handle(
    request: HttpRequest,
    payload: web::Payload,
    app: web::Data<AppState>,
    routes: web::Data<Routes>,
) -> HttpResponse {
    // The request failed before a resource was found, so only the query can say how to format the answer.
    let fail = |error| response::fail(&error, ResponseFormat { pretty: pretty(&request), ..ResponseFormat::default() });
    if let Some(node) = trials::forwarding::destination(&app, &request) {
        return Box::pin(trials::forwarding::forward(&app, node, &request, payload)).await.unwrap_or_else(fail);
    }
    let mut agent = RESOURCE;
    let mut response = answer(&app, &routes, &request, payload, &mut agent).await.unwrap_or_else(fail);
    if agent != RESOURCE {
        response::secure(&mut response); // resources have these headers already
    }
    if !request.headers().contains_key(&ACCEPT_API_VERSION) && RestSettings::of(&app).warns {
        response::warn(&mut response, agent);
    }
    response
}

/// Rejects a request that another site's page may have forged (CSRF), with 403. If the local settings say that the
/// check is off, a read barrier confirms them first.
async fn check_origin(app: &AppState, request: &HttpRequest) -> Result<(), Error> {
    if forgeable(request) {
        return Err(Error::plain(403));
    }
    if is_unproven(request) {
        app.read_barrier().await?;
        if forgeable(request) {
            return Err(Error::plain(403));
        }
    }
    Ok(())
}

/// Returns the path of a request below `{context}/json`.
fn below_json<'r>(app: &AppState, request: &'r HttpRequest) -> &'r str {
    let path = request.uri().path();
    let below = path.strip_prefix(app.site().context_path.as_str()).unwrap_or(path);
    below.strip_prefix("/json").unwrap_or(below)
}

/// Checks the path, then the head, the body and the realm: the cheapest check comes first. Sets `agent` to the agent
/// name for warnings.
async fn answer(
    app: &AppState,
    routes: &Routes,
    request: &HttpRequest,
    payload: web::Payload,
    agent: &mut &str,
) -> Result<HttpResponse, Error> {
    let path = below_json(app, request);
    // A trial has no tokens, so the cluster's state verifies them.
    let cluster = app;
    let copy;
    let (app, path, trial) = match trials::asked(path) {
        None => (app, path, None),
        Some(asked) => {
            check_origin(app, request).await?;
            let trials::StagingRequest::Within(id, path) = asked else {
                *agent = PLAIN;
                // Boxed, because a future is as large as its largest branch, and every request copies it.
                return Box::pin(trials::manage(app, request, payload, &asked)).await;
            };
            copy = trials::find(app, request, id).await?;
            (&copy.app, path, Some(&copy))
        }
    };
    if let Some(wanted) = descriptors::wanted(request) {
        check_origin(app, request).await?;
        return descriptors::answer(app, routes, request, path, wanted).await;
    }
    let Found { target, realm, rest, path: endpoint } = routes.find(path)?;
    if let Some(trial) = trial {
        trials::admit(trial, &endpoint, request)?;
    }
    match target {
        Target::Plain { csrf, handler, .. } => {
            *agent = PLAIN;
            if csrf == Csrf::Checked {
                check_origin(app, request).await?;
            }
            let params = Params::parse(request.query_string())?;
            let body = body::read(payload).await?;
            let realm = realm.resolve(app, request, &params).await?;
            context::in_realm(&realm);
            let bearer = routes::bearer(cluster, request).await?;
            let call = PlainCall { app: app.clone(), realm, request: request.clone(), body, rest, bearer };
            Ok(handler(call).await)
        }
        Target::Below(_) => Err(Error::no_route(&endpoint)),
        Target::Resource(resource) => {
            let head = Head::parse(request)?;
            let body = body::read(payload).await?;
            let realm = realm.resolve(app, request, &head.params).await?;
            let place = ResourcePath { path: &endpoint, id: rest.first().map(String::as_str) };
            let bearer = if resource.is_public() { None } else { routes.bearer(cluster, request).await? };
            let routed = Routed { resource: &*resource, place, head: &head, body: &body, realm: &realm, bearer };
            let mut response = serve::serve(app, request, routed).await;
            cookies::amend(request, &mut response);
            warnings::amend(request, &mut response);
            Ok(response)
        }
    }
}

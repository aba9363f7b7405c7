//! Decides a recorded request again, with the current routes, for a caller that has every scope. Nothing is assumed about
//! what the record lacks.

use quorate_app::state::usage::callers::{LackingRequest, RequestContext};
use quorate_gateway::{
    Outcome,
    explanation::{self, Credentials, Request, Simulation},
};
use quorate_policy::api::Route;
use quorate_rest::ownership::disclosure::Disclosure;
use quorate_tokens::apis::decision::ApiQuestion;
use std::sync::Arc;

/// What a recorded request shows under the current declaration.
pub(super) enum Verdict<'a> {
    /// It passes with the scopes of these routes.
    Needs(Vec<&'a Route>),
    /// No scope of this API helps it. Holds the end of a sentence about the caller.
    Futile(String),
    /// It cannot be decided. Holds the cause.
    Unknown(&'static str),
}

/// Decides on a request of the caller in `question`.
pub(super) fn decide<'a>(question: ApiQuestion<'a>, disclosure: &Disclosure, recorded: &LackingRequest) -> Verdict<'a> {
    let ApiQuestion { app, realm, api, .. } = question;
    let RequestContext { host, is_upgrade, .. } = &recorded.context;

    if !recorded.is_exact() {
        return Verdict::Unknown("the request is not recorded in full");
    }
    if host.is_none() && api.api.gateway.base_path_depends_on_host() {
        return Verdict::Unknown("the host of the request is not recorded");
    }

    let all: Vec<Arc<str>> = api.api.scopes.keys().cloned().collect();
    let request =
        Request { method: &recorded.method, host: host.as_deref(), target: &recorded.path, is_upgrade: *is_upgrade };
    let simulation = Simulation { question, requested: None, obtainable: &all };
    let checked = explanation::explain(app, realm, api, request, Credentials::Simulated(simulation));
    let routes: Vec<&Route> = checked.routes.iter().map(|(_, route)| *route).collect();

    if question.subject.user().is_some() && disclosure.check_routes(routes.iter().copied()).is_err() {
        return Verdict::Unknown("you may not learn whether the user meets the conditions");
    }

    let name = routes.first().map_or(&recorded.route, |route| &route.name);
    match (checked.served_by, checked.outcome) {
        (Some(other), _) => Verdict::Futile(format!("has called the route {name} with a path of the API {other}")),
        (None, Outcome::Allowed) => Verdict::Needs(routes),
        (None, outcome) => {
            Verdict::Futile(format!("has called the route {name}, and would be denied with any scope: {outcome}"))
        }
    }
}

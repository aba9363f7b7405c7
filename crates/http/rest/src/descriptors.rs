//! API descriptors of the endpoints at a path and below: `_api` returns OpenAPI, `_crestapi` the framework's own
//! format.
//!
//! Callers need a session, because the descriptors show what the server can do. Each document is built from the table
//! of routes when it is requested; resources only contribute their descriptions.

use crate::routes::Routes;
use actix_web::{HttpRequest, HttpResponse};
use quorate_app::{
    app::AppState,
    identity::{base_url::BaseUrl, caller::Accept},
    request::answered_as,
};
use quorate_crest::{
    Action, Error, Params, RestSettings, action,
    describe::Exchange,
    native,
    openapi::{self, Definitions, ServerDescription},
    response::{self, ResourceResponse, ResponseFormat},
};
use quorate_raft::RealmPath;
use serde_json::json;

/// Format of a descriptor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DescriptorFormat {
    /// `_api`
    OpenApi,
    /// `_crestapi`
    Native,
}

/// Returns the descriptor format that a request asks for: any method with `_api`, or a GET with `_crestapi` that is not
/// a query.
pub(super) fn wanted(request: &HttpRequest) -> Option<DescriptorFormat> {
    let query = request.query_string();
    // Fast path: most requests have no such parameter.
    if !query.to_ascii_lowercase().contains("api") {
        return None;
    }
    let params = Params::parse(query).ok()?;
    let is_query = ["_queryId", "_queryExpression", "_queryFilter"].iter().any(|name| params.has(name));
    if params.has("_api") {
        Some(DescriptorFormat::OpenApi)
    } else if params.has("_crestapi") && answered_as(request) == "GET" && !is_query {
        Some(DescriptorFormat::Native)
    } else {
        None
    }
}

/// Returns the descriptor for `path`, which is raw and relative to `/json`.
///
/// # Errors
/// 501 if descriptors are disabled, 401 without a session, 404 for an unknown path.
pub(super) async fn answer(
    app: &AppState,
    routes: &Routes,
    request: &HttpRequest,
    path: &str,
    wanted: DescriptorFormat,
) -> Result<HttpResponse, Error> {
    let params = Params::parse(request.query_string())?;
    let (named, below) = routes.at_or_below(path)?;
    let state = app.read_barrier().await?.with_caller(request).await;
    let settings = RestSettings::of(app);
    if !settings.described {
        return Err(Error::plain(501));
    }
    state.authenticate(request, Accept::Session).ok_or_else(Error::unauthenticated)?;
    let realm = named.resolve(app, request, &params).await?;
    let endpoints = below.endpoints(&realm);
    let document = match wanted {
        DescriptorFormat::OpenApi => {
            let deployment = BaseUrl::in_realm(app, &realm, request).deployment();
            let about = ServerDescription {
                server: format!("{deployment}/json"),
                cookie_name: &app.site().cookie_name,
                csrf: settings.csrf,
                definitions: Definitions::Inline,
            };
            match routes.completion.filter(|_| params.get("_api") == Some("complete")) {
                Some(complete) => {
                    let about = ServerDescription { definitions: Definitions::Components, ..about };
                    complete(openapi::document(&below.endpoints(&RealmPath::root()), &about), &deployment)
                }
                None => openapi::document(&endpoints, &about),
            }
        }
        DescriptorFormat::Native => native::document(&endpoints),
    };
    let pretty = params.get("_prettyPrint").is_some_and(|value| value.eq_ignore_ascii_case("true"));
    Ok(response::write(
        ResourceResponse::Result(document.into()),
        ResponseFormat { pretty, ..ResponseFormat::default() },
    ))
}

/// Describes `authenticate`, which is not a resource.
pub fn authenticate() -> Vec<Exchange> {
    vec![Exchange {
        below: "",
        method: "post",
        text: "Signs in: credentials in headers, or callbacks step by step".to_owned(),
        parameters: vec![
            ("query", "authIndexType", "What `authIndexValue` names, `service` for a journey"),
            ("query", "authIndexValue", "By what to sign in"),
            ("query", "noSession", "`true` for a check without a session"),
            ("query", "ForceAuth", "`true` to sign in anew in spite of a session"),
            ("header", "X-OpenAM-Username", "The name"),
            ("header", "X-OpenAM-Password", "The password"),
        ],
        request: Some(json!({"type": "object", "properties": {
            "authId": {"type": "string"}, "callbacks": {"type": "array", "items": {"type": "object"}},
        }})),
        // Errors of version 1 have their own format.
        answers: [200, 400, 401, 405, 415, 429].map(|code| (code, json!({"type": "object"}))).into(),
        actions: &[],
        is_public: true,
    }]
}

/// Describes `subjectattributes`, a query whose results are plain strings.
pub fn subject_attributes() -> Vec<Exchange> {
    vec![Exchange {
        below: "",
        method: "get",
        text: "Attributes of users that a policy may promise".to_owned(),
        parameters: vec![("query", "_queryFilter", "`true`")],
        request: None,
        answers: vec![(
            200,
            json!({"type": "object", "properties": {
                "result": {"type": "array", "items": {"type": "string"}}, "resultCount": {"type": "integer"},
            }}),
        )],
        actions: &[],
        is_public: false,
    }]
}

/// Describes one method of a configuration object below a plain endpoint.
fn configuration(below: &'static str, method: &'static str, text: &str) -> Exchange {
    let answers: &[u16] = if matches!(method, "put" | "post") { &[200, 201] } else { &[200] };
    Exchange {
        below,
        method,
        text: text.to_owned(),
        parameters: match method {
            "post" => vec![("query", "_action", "Which action")],
            "get" => vec![("query", "_queryFilter", "`true`, for all of a collection")],
            _ => Vec::new(),
        },
        request: matches!(method, "put" | "post").then(|| json!({"type": "object"})),
        answers: answers.iter().map(|code| (*code, json!({"type": "object"}))).collect(),
        actions: &[],
        is_public: false,
    }
}

/// Describes configuration objects of many types: `{type}`, and below it `{id}`. Each type has `actions`.
pub fn types(actions: &'static [Action]) -> Vec<Exchange> {
    vec![
        configuration("", "get", "All of all types"),
        Exchange { actions: action::OF_LIST, ..configuration("", "post", "An action on all types") },
        configuration("/{type}", "get", "All of a type"),
        Exchange { actions, ..configuration("/{type}", "post", "Creates one of a type, or an action on it") },
        configuration("/{type}/{id}", "get", "Reads one"),
        configuration("/{type}/{id}", "put", "Creates or updates one"),
        configuration("/{type}/{id}", "delete", "Deletes one"),
    ]
}

/// Describes the script contexts and their engines.
pub fn script_contexts() -> Vec<Exchange> {
    let mut exchanges = vec![
        configuration("", "get", "All contexts"),
        configuration("", "post", "An action on all contexts"),
        configuration("/{context}", "get", "Reads a context"),
        configuration("/{context}", "put", "Updates a context"),
        configuration("/{context}/engineConfiguration", "get", "Reads the engine of a context"),
        configuration("/{context}/engineConfiguration", "put", "Updates the engine of a context"),
    ];
    // The list of contexts is fixed.
    for exchange in &mut exchanges {
        exchange.answers.retain(|(status, _)| *status != 201);
    }
    exchanges
}

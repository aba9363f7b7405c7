//! `/environment/…` at the root of the host: variables and secrets of the cluster, in the forms of AM's hosted service.
//! Its tools call these paths.
//!
//! | difference to the REST API                             | implemented in |
//! |--------------------------------------------------------|----------------|
//! | a collection is listed without a query                 | `as_query`     |
//! | with protocol 1.0, PUT creates, too                    | `adapted`      |
//! | 200 also for what was created, and for an empty answer | `adapted`      |
//! | the versions of a secret are a bare list               | `bare`         |
//! | `startup`: a restart that applies changes              | [`Startup`]    |
//! | `count`: number of variables and secrets               | [`Count`]      |

use super::routes;
use crate::{
    mount,
    routes::{Routes, Scope},
};
use actix_web::{
    body::{BoxBody, MessageBody, to_bytes},
    dev::{ServiceRequest, ServiceResponse},
    http::{Method, StatusCode, Uri, header::HeaderValue},
    middleware::{Next, from_fn},
    web,
};
use quorate_app::{request::answered_as, state::privileges::Right};
use quorate_crest::{
    Action, Call, Description, Error, Item, Object, Operation, Resource, Returned, Shape, Version,
    request::ACCEPT_API_VERSION,
};
use quorate_scripts::variables::{self, Stored};
use serde_json::{Value, json};

/// First element of the paths.
const PATH: &str = "environment";

/// Returns the endpoints, relative to the root of the host.
pub fn table() -> Routes {
    routes(Routes::default(), Scope::Global, PATH).resource(Scope::Global, "environment/startup", Startup).resource(
        Scope::Global,
        "environment/count",
        Count,
    )
}

/// Mounts the endpoints at the root of the host.
pub fn configure(config: &mut web::ServiceConfig) {
    config.service(web::scope("/environment").wrap(from_fn(adapted)).configure(|config| mount(table(), config)));
}

/// Returns the URL of a query for a GET of a collection; `None` for other requests. Nothing waits for a restart, so
/// `_onlyPending` selects nothing.
fn as_query(request: &ServiceRequest) -> Option<Uri> {
    let is_collection =
        ["variables", "secrets", "versions"].iter().any(|name| request.path().ends_with(&format!("/{name}")));
    let query = request.query_string();
    if answered_as(request.request()) != Method::GET || !is_collection || query.contains("_query") {
        return None;
    }
    let filter = if query.contains("_onlyPending=true") { "false" } else { "true" };
    format!("{}?{query}&_queryFilter={filter}", request.path()).parse().ok()
}

/// Returns the list in the envelope of a query result.
async fn bare(body: BoxBody) -> Result<BoxBody, actix_web::Error> {
    let body = to_bytes(body).await?;
    let mut envelope: Value = serde_json::from_slice(&body)?;
    Ok(BoxBody::new(envelope["result"].take().to_string()))
}

/// Converts a request to the REST API, and the response back.
async fn adapted(
    mut request: ServiceRequest,
    next: Next<impl MessageBody + 'static>,
) -> Result<ServiceResponse<BoxBody>, actix_web::Error> {
    let is_list = as_query(&request).map(|uri| request.head_mut().uri = uri).is_some();
    let of_secret = is_list && request.path().ends_with("/versions");
    if let Some(accepted) = request.headers_mut().get_mut(&ACCEPT_API_VERSION)
        && let Ok(newer) = accepted.to_str().map(|text| text.replace("protocol=1.0", "protocol=2.1"))
        && let Ok(newer) = HeaderValue::from_str(&newer)
    {
        *accepted = newer;
    }
    let (request, response) = next.call(request).await?.into_parts();
    let mut response = response.map_into_boxed_body();
    if matches!(response.status(), StatusCode::CREATED | StatusCode::NO_CONTENT) {
        *response.status_mut() = StatusCode::OK;
    }
    if of_secret && response.status() == StatusCode::OK {
        let (head, body) = response.into_parts();
        response = head.set_body(bare(body).await?);
    }
    Ok(ServiceResponse::new(request, response))
}

/// The resource `startup`. Changes take effect at once, so there is nothing to restart.
pub struct Startup;

fn ready() -> Value {
    json!({"restartStatus": "ready"})
}

impl Resource for Startup {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn versions(&self) -> &[Version] {
        &[Version(1, 0), Version(2, 0)]
    }

    fn actions(&self) -> &'static [Action] {
        const { &[Action::new("restart", Right::Modify, "Changes nothing: all changes are in effect")] }
    }

    fn describe(&self) -> Description {
        Description::of(self.shape()).can([Operation::Read])
    }

    async fn read(&self, _: &Call<'_>, _: &str) -> Result<Item, Error> {
        Ok(Item::new("", None, ready().as_object().cloned().unwrap_or_default()))
    }

    async fn action(&self, _: &Call<'_>, _: Option<&str>, name: &str, _: &Object) -> Result<Returned, Error> {
        if name == "restart" { Ok(ready().into()) } else { Err(Error::no_action(name)) }
    }
}

/// The resource `count`.
pub struct Count;

impl Resource for Count {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn versions(&self) -> &[Version] {
        &[Version(1, 0), Version(2, 0)]
    }

    fn describe(&self) -> Description {
        Description::of(self.shape()).can([Operation::Read])
    }

    async fn read(&self, call: &Call<'_>, _: &str) -> Result<Item, Error> {
        let counted = if call.params.get("_onlyPending") == Some("true") {
            Vec::new()
        } else {
            variables::all(call.app, call.realm)?
        };
        let secrets = counted.iter().filter(|(_, _, stored)| matches!(**stored, Stored::Secret(_))).count();
        let content = json!({"secrets": secrets, "variables": counted.len() - secrets});
        Ok(Item::new("", None, content.as_object().cloned().unwrap_or_default()))
    }
}

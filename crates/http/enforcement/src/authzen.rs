//! The OpenID AuthZEN Authorization API 1.0, mapped to policy sets. An extension: AM has no such API.
//!
//! | specification               | requirement                                                   | implemented in     |
//! |-----------------------------|---------------------------------------------------------------|--------------------|
//! | Access Evaluation API       | `subject`, `action`, `resource` required, `context` optional  | `Evaluation`       |
//! | Access Evaluations API      | defaults at the top; without `evaluations` a single one       | `evaluations`      |
//! | evaluations semantics       | `execute_all`, `deny_on_first_deny`, `permit_on_first_permit` | `Semantic`         |
//! | errors of one evaluation    | `decision: false`, `context.error`                            | `Failure::to_json` |
//! | errors of a request         | an HTTP status and a text                                     | `fail`             |
//! | unknown members are ignored |                                                               | `Evaluation`       |
//! | `X-Request-ID` is echoed    |                                                               | `identified`       |
//! | metadata, per tenant        | `/.well-known/authzen-configuration{/path}`                   | `metadata`         |
//!
//! | AuthZEN                             | here                                                                         |
//! |-------------------------------------|------------------------------------------------------------------------------|
//! | PDP (tenant)                        | realm: `{context}/realms/root/realms/alpha`; top level: `{context}` or empty |
//! | `resource.type`, `resource.id`      | policy set, resource; an unknown set permits nothing                         |
//! | `action.name`                       | action                                                                       |
//! | `subject` of type `session`         | owner of the session whose token is `id`                                     |
//! | `subject` of any other type         | claims `sub` and `subject` (both the id), `type`                             |
//! | `properties` of the subject         | claims                                                                       |
//! | `context`                           | `environment`; [`Properties`] converts JSON values to texts                  |
//! | `properties` of resource and action | `environment`, as `resource.owner` and `action.method`                       |
//! | `decision`                          | whether the action is allowed; `context`: attributes, advices, ttl, if any   |
//!
//! The API is open to agents and administrators with their session token, in the cookie's header or as bearer token.
//! Clients need an access token of the realm with the scope [`EVALUATE`].

use actix_web::{
    HttpRequest, HttpResponse, HttpResponseBuilder,
    http::{Method, StatusCode, header},
    web,
};
use quorate_app::{
    app::{AppState, consistent::Consistent},
    audit::Purpose,
    identity::{
        base_url::BaseUrl,
        caller::Accept,
        realms::{self, Addressed, InPath},
    },
    request::reading,
    state::{
        consensus::Unavailable,
        mentions,
        privileges::{Endpoint, Right},
    },
};
use quorate_crest::{
    self as crest, Object,
    body::{self, parse},
    revision,
};
use quorate_decisions::{DecisionSubject, NoDecision, Question};
use quorate_policy::{circumstances::Environment, condition::TTL_MAX, properties::Properties, subject::Claims};
use quorate_raft::RealmPath;
use quorate_tokens::{bearer, proof_of_possession, settings::client::EVALUATE};
use serde_json::{Value, json};

/// Largest number of evaluations in one request.
const MAX_EVALUATIONS: usize = 1000;
/// Longest request id that is echoed, bytes.
const MAX_REQUEST_ID: usize = 256;
/// Path of the metadata.
const WELL_KNOWN: &str = "/.well-known/authzen-configuration";

/// Paths of the endpoints below `access/v1`.
pub const ENDPOINTS: [&str; 2] = ["evaluation", "evaluations"];

/// Order of evaluation: when a request with several evaluations stops.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Semantic {
    /// All evaluations are made.
    ExecuteAll,
    /// Stops after the first denial.
    DenyOnFirstDeny,
    /// Stops after the first permission.
    PermitOnFirstPermit,
}

impl Semantic {
    fn of(body: &Object) -> Result<Self, Failure> {
        let options = match body.get("options") {
            None | Some(Value::Null) => return Ok(Self::ExecuteAll),
            Some(options) => options.as_object().ok_or_else(|| Failure::bad("options must be an object"))?,
        };
        match options.get("evaluations_semantic") {
            None | Some(Value::Null) => Ok(Self::ExecuteAll),
            Some(Value::String(word)) if word == "execute_all" => Ok(Self::ExecuteAll),
            Some(Value::String(word)) if word == "deny_on_first_deny" => Ok(Self::DenyOnFirstDeny),
            Some(Value::String(word)) if word == "permit_on_first_permit" => Ok(Self::PermitOnFirstPermit),
            Some(_) => Err(Failure::bad("options.evaluations_semantic is none of the three")),
        }
    }

    fn ends_with(self, permitted: bool) -> bool {
        match self {
            Self::ExecuteAll => false,
            Self::DenyOnFirstDeny => !permitted,
            Self::PermitOnFirstPermit => permitted,
        }
    }
}

/// Error of a request or of one evaluation.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Failure {
    status: u16,
    message: String,
    retry_after: Option<u32>,
}

impl Failure {
    fn new(status: u16, message: impl Into<String>) -> Self {
        Self { status, message: message.into(), retry_after: None }
    }

    fn bad(message: impl Into<String>) -> Self {
        Self::new(400, message)
    }

    /// Returns the error as the decision of one evaluation, which denies access.
    fn to_json(&self) -> Value {
        json!({"decision": false, "context": {"error": {"status": self.status, "message": self.message}}})
    }
}

impl From<crest::Error> for Failure {
    fn from(error: crest::Error) -> Self {
        Self { retry_after: error.retry_after(), ..Self::new(error.code(), error.message()) }
    }
}

impl From<Unavailable> for Failure {
    fn from(unavailable: Unavailable) -> Self {
        crest::Error::from(unavailable).into()
    }
}

/// One valid evaluation request.
struct Evaluation<'b> {
    subject_type: &'b str,
    subject_id: &'b str,
    /// Properties of the subject.
    claims: Claims,
    action: &'b str,
    set: &'b str,
    resource: &'b str,
    environment: Environment,
}

impl<'b> Evaluation<'b> {
    /// Parses an evaluation. Missing members are taken from `defaults`.
    fn of(own: &'b Object, defaults: &'b Object) -> Result<Self, Failure> {
        let member = |name: &str| own.get(name).or_else(|| defaults.get(name)).filter(|value| !value.is_null());
        let entity = |name: &'static str| {
            let value = member(name).ok_or_else(|| Failure::bad(format!("{name} is missing")))?;
            value.as_object().ok_or_else(|| Failure::bad(format!("{name} must be an object")))
        };
        let text = |object: &'b Object, of: &str, name: &str| {
            let value = object.get(name).and_then(Value::as_str);
            value.ok_or_else(|| Failure::bad(format!("{of}.{name} must be a string")))
        };
        let (subject, action, resource) = (entity("subject")?, entity("action")?, entity("resource")?);
        let mut claims = properties("subject.properties", "", subject.get("properties"))?.into_claims();
        // A property cannot replace the subject's id or type.
        for name in ["sub", "subject", "type"] {
            if let Some(value) = claims.remove(name) {
                claims.insert(format!("properties.{name}"), value);
            }
        }
        let context = member("context").or_else(|| defaults.get("context"));
        let mut environment = properties("context", "", context)?.into_environment();
        for (member, prefix, entity) in
            [("resource.properties", "resource.", resource), ("action.properties", "action.", action)]
        {
            environment.extend(properties(member, prefix, entity.get("properties"))?.into_environment());
        }
        Ok(Self {
            subject_type: text(subject, "subject", "type")?,
            subject_id: text(subject, "subject", "id")?,
            claims,
            action: text(action, "action", "name")?,
            set: text(resource, "resource", "type")?,
            resource: text(resource, "resource", "id")?,
            environment,
        })
    }

    fn who(&self, state: Consistent<'_>, realm: &RealmPath) -> Result<DecisionSubject, Failure> {
        if self.subject_type == "session" {
            let owner = state.lookup_session(self.subject_id);
            let owner = owner.ok_or_else(|| Failure::bad("subject is no live session"))?;
            let mut claims = self.claims.clone();
            mentions::resolve_claims(state.views(), realm, &mut claims);
            let claims = (!claims.is_empty()).then_some(claims);
            return Ok(DecisionSubject::session(&state, &owner, None).and_claims(claims));
        }
        let mut claims = self.claims.clone();
        for (name, value) in [("sub", self.subject_id), ("subject", self.subject_id), ("type", self.subject_type)] {
            claims.insert(name.to_owned(), value.into());
        }
        mentions::resolve_claims(state.views(), realm, &mut claims);
        Ok(DecisionSubject::claims(claims))
    }

    /// Returns the decision as JSON, and whether it permits the action.
    async fn decide(
        &self,
        state: Consistent<'_>,
        http: &HttpRequest,
        realm: &RealmPath,
    ) -> Result<(Value, bool), Failure> {
        let app = state.app();
        let Some(set) = app.policy_set(realm, self.set) else {
            return Ok((json!({"decision": false}), false));
        };
        let mut environment = self.environment.clone();
        mentions::resolve_environment(app.views(), realm, &mut environment);

        let question = Question {
            app,
            http,
            realm,
            name: self.set,
            set: &set,
            who: &self.who(state, realm)?,
            environment: &environment,
            purpose: Purpose::AuthZen,
        };
        let decisions = question.decide(&[self.resource.to_owned()]).await.map_err(|error| match error {
            NoDecision::Rejected(refused) => Failure::new(refused.status(), refused.message()),
            NoDecision::Unrecorded(_) => Unavailable::Overloaded.into(),
            NoDecision::Unavailable(unavailable) => unavailable.into(),
        })?;
        let Some(row) = decisions.first() else {
            return Ok((json!({"decision": false}), false));
        };
        let permitted = row.allows(self.action);
        let mut context = Object::new();
        for (name, values) in [("attributes", &row.attributes), ("advices", &row.advices)] {
            if !values.is_empty() {
                context.insert(name.to_owned(), json!(values));
            }
        }
        if row.ttl != TTL_MAX {
            context.insert("ttl".to_owned(), json!(row.ttl));
        }
        let mut decision = json!({"decision": permitted});
        if !context.is_empty() {
            decision["context"] = Value::Object(context);
        }
        Ok((decision, permitted))
    }
}

/// Reads `value`, the optional object `member` of a request. The names of its properties begin with `prefix`.
fn properties(member: &str, prefix: &str, value: Option<&Value>) -> Result<Properties, Failure> {
    match value {
        None | Some(Value::Null) => Ok(Properties::default()),
        Some(Value::Object(object)) => {
            Properties::of(prefix, object).map_err(|unusable| Failure::bad(format!("{member}: {unusable}")))
        }
        Some(_) => Err(Failure::bad(format!("{member} must be an object"))),
    }
}

/// Handles a request to the Access Evaluations API.
async fn evaluations(
    state: Consistent<'_>,
    http: &HttpRequest,
    realm: &RealmPath,
    body: &Object,
) -> Result<Value, Failure> {
    let all = match body.get("evaluations") {
        None | Some(Value::Null) => return single(state, http, realm, body).await,
        Some(Value::Array(all)) if all.is_empty() => return single(state, http, realm, body).await,
        Some(Value::Array(all)) if all.len() <= MAX_EVALUATIONS => all,
        Some(Value::Array(_)) => return Err(Failure::bad(format!("more than {MAX_EVALUATIONS} evaluations"))),
        Some(_) => return Err(Failure::bad("evaluations must be an array")),
    };
    let semantic = Semantic::of(body)?;
    let mut decisions = Vec::with_capacity(all.len());
    for evaluation in all {
        let own = evaluation.as_object().ok_or_else(|| Failure::bad("an evaluation must be an object"))?;
        let decided = match Evaluation::of(own, body) {
            Ok(evaluation) => evaluation.decide(state, http, realm).await,
            Err(failure) => Err(failure),
        };
        let (decision, permitted) = match decided {
            Ok(decided) => decided,
            // Without a decision, the other evaluations would fail as well.
            Err(failure) if failure.status == 503 => return Err(failure),
            Err(failure) => (failure.to_json(), false),
        };
        decisions.push(decision);
        if semantic.ends_with(permitted) {
            break;
        }
    }
    Ok(json!({"evaluations": decisions}))
}

/// Handles a request to the Access Evaluation API.
async fn single(state: Consistent<'_>, http: &HttpRequest, realm: &RealmPath, body: &Object) -> Result<Value, Failure> {
    let none = Object::new();
    Evaluation::of(body, &none)?.decide(state, http, realm).await.map(|(decision, _)| decision)
}

/// Checks that the caller may evaluate policies of the realm.
async fn authorize(state: Consistent<'_>, realm: &RealmPath, request: &HttpRequest) -> Result<(), Failure> {
    let unknown = || Failure::new(401, "Access Denied");
    let header = request.headers().get(state.site().cookie_name.as_str()).and_then(|value| value.to_str().ok());
    let presented = header.or_else(|| bearer::from_header(request)).ok_or_else(unknown)?;
    let forbidden = || Failure::new(403, "The user has insufficient privileges");
    if let Some(caller) = state.authenticate(request, Accept::Token(presented)) {
        let may = caller.may(Endpoint::Policies, Right::Evaluate, realm);
        return may.then_some(()).ok_or_else(forbidden);
    }
    let token = proof_of_possession::find(state, request, presented)
        .await
        .map_err(|_| Failure::new(500, "Internal Server Error"))?;
    let token = token.ok_or_else(unknown)?;
    let facts = token.metadata();
    if facts.realm != realm.as_str() {
        return Err(unknown());
    }
    token.has_server_scope(state.app(), EVALUATE).then_some(()).ok_or_else(forbidden)
}

/// Returns the realm that a path names, if it exists.
fn realm(state: Consistent<'_>, levels: Option<&str>) -> Result<RealmPath, Failure> {
    let named = match levels {
        None => Some(RealmPath::root()),
        Some(levels) => match realms::address(&format!("realms/{levels}"), |_| false) {
            Some(Addressed { realm: InPath::Absolute(realm), rest: "" }) => state.views().realms.path(realm.as_str()),
            _ => None,
        },
    };
    named.ok_or_else(|| Failure::new(404, "Not Found"))
}

async fn answer(app: &AppState, request: &HttpRequest, payload: web::Payload) -> Result<Value, Failure> {
    let api = request.match_info().query("api");
    if !ENDPOINTS.contains(&api) {
        return Err(Failure::new(404, "Not Found"));
    }
    let several = api == "evaluations";
    if request.method() != Method::POST {
        return Err(Failure::new(405, "Method Not Allowed"));
    }
    let media_type = request.headers().get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
    let essence = media_type.unwrap_or_default().split(';').next().unwrap_or_default().trim();
    if !essence.eq_ignore_ascii_case("application/json") {
        return Err(Failure::bad("Content-Type must be application/json"));
    }
    let body = body::read(payload).await?;
    let state = app.read_barrier().await?;
    let realm = realm(state, request.match_info().get("levels"))?;
    authorize(state, &realm, request).await?;
    revision::at_least(app, request).await?;
    let Some(Value::Object(body)) = parse(&body)? else {
        return Err(Failure::bad("the body must be a JSON object"));
    };
    if several { evaluations(state, request, &realm, &body).await } else { single(state, request, &realm, &body).await }
}

/// Echoes the request id of the caller, unless it is too long, and sets the standard headers.
fn identified(request: &HttpRequest, mut response: HttpResponseBuilder) -> HttpResponseBuilder {
    if let Some(id) = request.headers().get("X-Request-ID").filter(|id| id.len() <= MAX_REQUEST_ID) {
        response.insert_header(("X-Request-ID", id.clone()));
    }
    crest::response::headers(&mut response, "no-store");
    response
}

fn fail(request: &HttpRequest, failure: &Failure) -> HttpResponse {
    let status = StatusCode::from_u16(failure.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let mut response = identified(request, HttpResponse::build(status));
    if let Some(seconds) = failure.retry_after {
        response.insert_header((header::RETRY_AFTER, seconds.to_string()));
    }
    match failure.status {
        401 => drop(response.insert_header((header::WWW_AUTHENTICATE, "Bearer"))),
        405 => drop(response.insert_header((header::ALLOW, "POST"))),
        _ => {}
    }
    response.insert_header((header::CONTENT_TYPE, "text/plain; charset=utf-8")).body(failure.message.clone())
}

async fn serve(app: web::Data<AppState>, request: HttpRequest, payload: web::Payload) -> HttpResponse {
    match answer(&app, &request, payload).await {
        Ok(answer) => identified(&request, HttpResponse::Ok()).json(answer),
        Err(failure) => fail(&request, &failure),
    }
}

/// Returns the metadata of a Policy Decision Point. It is public. The path after the well-known name is the path of the
/// PDP.
async fn metadata(app: web::Data<AppState>, request: HttpRequest) -> HttpResponse {
    let path = request.match_info().get("pdp").unwrap_or_default().trim_end_matches('/').to_owned();
    let found = async {
        let state = app.read_barrier().await?;
        let context = app.site().context_path.as_str();
        let below = match path.strip_prefix(context) {
            Some(below) if below.is_empty() || below.starts_with('/') => below,
            _ if path.is_empty() => "",
            _ => return Err(Failure::new(404, "Not Found")),
        };
        let levels = match below {
            "" => None,
            below => Some(below.strip_prefix("/realms/").ok_or_else(|| Failure::new(404, "Not Found"))?),
        };
        realm(state, levels)
    };
    let realm = match found.await {
        Ok(realm) => realm,
        Err(failure) => return fail(&request, &failure),
    };
    let pdp = format!("{}{path}", BaseUrl::in_realm(&app, &realm, &request).origin());
    let document = json!({
        "policy_decision_point": pdp,
        "access_evaluation_endpoint": format!("{pdp}/access/v1/evaluation"),
        "access_evaluations_endpoint": format!("{pdp}/access/v1/evaluations"),
    });
    identified(&request, HttpResponse::Ok()).json(document)
}

/// Mounts the API of all realms below the context path. The caller provides the scope, and [`AppState`] as `web::Data`.
pub fn configure(config: &mut web::ServiceConfig) {
    config
        .service(web::resource("/access/v1/{api}").to(serve))
        .service(web::resource("/realms/{levels:.+}/access/v1/{api}").to(serve));
}

/// Mounts the routes at the root of the host: the API of the top-level realm, and the metadata of all realms.
pub fn configure_root(config: &mut web::ServiceConfig) {
    config
        .service(web::resource("/access/v1/{api}").to(serve))
        .service(web::resource(format!("{WELL_KNOWN}{{pdp:(/.*)?}}")).route(reading().to(metadata)));
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Conditions can use the properties of resource and action; nothing is dropped silently.
    #[test]
    fn properties_become_the_environment() {
        let asked = json!({"subject": {"type": "user", "id": "alice", "properties": {"department": "Sales"}}, "action": {"name": "read", "properties": {"method": "GET"}},
            "resource": {"type": "docs", "id": "1", "properties": {"owner": "mona", "size": 7}},
            "context": {"resource.owner": "alice", "time": "late"}});
        let (asked, none) = (asked.as_object().expect("an object"), Object::new());
        let evaluation = Evaluation::of(asked, &none).expect("well-formed");
        let seen = |name: &str| evaluation.environment.get(name).and_then(|values| values.first()).map(String::as_str);
        assert_eq!((seen("resource.owner"), seen("resource.size")), (Some("mona"), Some("7")));
        assert_eq!((seen("action.method"), seen("time")), (Some("GET"), Some("late")));
        let mut wrong = asked.clone();
        wrong["resource"]["properties"] = json!("mona");
        assert_eq!(Evaluation::of(&wrong, &none).err().map(|failure| failure.status), Some(400));
    }
}

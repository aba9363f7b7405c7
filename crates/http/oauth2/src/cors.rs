//! Cross-origin resource sharing (CORS): lets pages of other origins read responses (WHATWG Fetch §3.3).
//!
//! | rule                                                               | implemented in         |
//! |--------------------------------------------------------------------|------------------------|
//! | global service `CorsService` with instances of `configuration`     | `Configuration`        |
//! | origins must match exactly; unknown origins are never reflected    | `granted`              |
//! | `*` is never combined with credentials                             | [`is_unsafe`], `Grant` |
//! | `javascriptOrigins` of active clients of the realm, OAuth 2.0 only | `ClientOrigins`        |
//! | where anyone may register, its endpoints are open to any origin    | `is_open_to_agents`    |
//! | discovery documents and keys are readable from any origin          | `response::metadata`   |
//! | RFC 9700 §2.6: no CORS at the authorization endpoint               | `ApiArea::of`          |
//! | Fetch §3.3.3: a preflight names origin, method and headers         | `Grant::preflight`     |
//! | Fetch §3.3.5: responses depend on the origin                       | `vary`                 |
//!
//! Otherwise, CORS is off until it is configured. Configurations are tried in the order of their names. The first one that accepts
//! the origin is used; for a preflight, it must also accept method and headers. Requests from other origins are handled
//! as usual: the browser hides the response from pages that may not read it. Preflights that are not granted go to the
//! endpoint, which does not support `OPTIONS`.

use crate::request::{Address, Endpoint};
use actix_web::{
    Error, HttpRequest, HttpResponse,
    body::{EitherBody, MessageBody},
    dev::{ServiceRequest, ServiceResponse},
    http::{
        Method,
        header::{self, HeaderMap, HeaderName, HeaderValue},
    },
    middleware::Next,
    web,
};
use quorate_app::{
    app::AppState,
    identity::{
        base_url::RealmForm,
        realms::{self, InPath},
    },
    request::single_header,
    state::{
        layers::{Layers, cluster_instances},
        views::{Entry, Ordered, Remembered},
    },
};
use quorate_base::text::web::is_token;
use quorate_raft::{Kind, RealmPath};
use quorate_tokens::settings::{checks::origin, client::Client, provider::Provider};
use serde_json::Value;
use std::{
    cell::RefCell,
    collections::{BTreeSet, HashMap},
    rc::Rc,
    sync::Arc,
};

/// Id of the global service.
pub const SERVICE: &str = "CorsService";

/// Default of the attribute `enabled` of the service.
pub const ENABLED_BY_DEFAULT: bool = true;
/// Instance type of its configurations.
pub const CONFIGURATION: &str = "configuration";

/// Largest number of headers in a preflight.
const MAX_HEADERS: usize = 64;
/// Largest number of realms whose client origins are cached per thread.
const MAX_REALMS: usize = 64;

/// Permissions for the origins in a client's `javascriptOrigins`: methods, request headers, exposed headers, and
/// seconds to cache a preflight. The OAuth 2.0 endpoints need no other methods and no session.
///
/// Swagger UI sends `X-Requested-With`. The header protects against CSRF only below `/json`, where these permissions do
/// not apply.
const OF_CLIENTS: (&[&str], &[&str], &[&str], u64) = (
    &["GET", "POST"],
    &["authorization", "content-type", "accept-api-version", "dpop", "x-requested-with"],
    &["WWW-Authenticate", "DPoP-Nonce"],
    600,
);

/// Whether `text` is valid in `acceptedOrigins`: an origin, or `*` for all.
pub fn is_origin(text: &str) -> bool {
    text == "*" || origin(text).is_some()
}

/// Whether `text` is the name of a method or header, and not a wildcard.
pub fn is_name(text: &str) -> bool {
    is_token(text) && text.len() <= 128 && text != "*"
}

/// Whether a stored configuration is dangerous: all origins, with credentials.
pub fn is_unsafe(stored: &serde_json::Map<String, Value>) -> bool {
    let any = stored.get("acceptedOrigins").and_then(Value::as_array).into_iter().flatten().any(|origin| origin == "*");
    any && stored.get("allowCredentials") == Some(&Value::Bool(true))
}

/// Parsed CORS configuration.
#[derive(Debug, Default)]
struct Configuration {
    enabled: bool,
    origins: BTreeSet<String>,
    any_origin: bool,
    methods: Vec<String>,
    /// In lower case.
    headers: Vec<String>,
    exposed: Vec<String>,
    max_age: u64,
    credentials: bool,
}

impl Configuration {
    fn of(entry: &Entry) -> Arc<Self> {
        entry.typed(Self::read)
    }

    fn read(body: &Value) -> Self {
        let list = |name: &str| -> Vec<String> {
            let values = body.get(name).and_then(Value::as_array);
            values.into_iter().flatten().filter_map(Value::as_str).map(str::to_owned).collect()
        };
        let flag = |name: &str| body.get(name).and_then(Value::as_bool).unwrap_or(false);
        let origins = list("acceptedOrigins");
        let any_origin = origins.iter().any(|origin| origin == "*");
        Self {
            enabled: flag("enabled"),
            origins: origins.iter().filter_map(|text| origin(text)).collect(),
            any_origin,
            methods: list("acceptedMethods").iter().map(|method| method.to_ascii_uppercase()).collect(),
            headers: list("acceptedHeaders").iter().map(|name| name.to_ascii_lowercase()).collect(),
            exposed: list("exposedHeaders"),
            max_age: body.get("maxAge").and_then(Value::as_u64).unwrap_or(600),
            // Also checked when a configuration is stored. Repeated here, so that `*` never gets credentials.
            credentials: flag("allowCredentials") && !any_origin,
        }
    }

    /// Returns the permissions for origins of clients.
    fn of_clients() -> Self {
        let own = |list: &[&str]| list.iter().map(|&item| item.to_owned()).collect();
        let (methods, headers, exposed, max_age) = OF_CLIENTS;
        Self { methods: own(methods), headers: own(headers), exposed: own(exposed), max_age, ..Self::default() }
    }
}

/// Part of the API that supports CORS.
#[derive(Clone, Debug, PartialEq, Eq)]
enum ApiArea {
    /// Below `/json`.
    Json,
    /// OAuth 2.0 endpoint in a realm.
    OAuth(Address),
}

impl ApiArea {
    /// Returns `None` for paths that do not support CORS: the authorization endpoint, pages, and everything not listed
    /// here.
    fn of(app: &AppState, path: &str) -> Option<Self> {
        let below = path.strip_prefix(app.site().context_path.as_str());
        if let Some(rest) = below.and_then(|below| below.strip_prefix("/json")) {
            return (rest.is_empty() || rest.starts_with('/')).then_some(Self::Json);
        }
        Address::of(app, path).filter(|address| !address.endpoint.is_navigation_only()).map(Self::OAuth)
    }
}

/// Permission for an origin.
struct Grant {
    configuration: Arc<Configuration>,
    /// The origin, or `*`.
    origin: HeaderValue,
}

/// Data of a cross-origin request that CORS decides on.
struct CorsRequest<'a> {
    origin: &'a str,
    /// Method and lower-case headers that a preflight asks for; `None` for other requests.
    wants: Option<(&'a str, Vec<String>)>,
}

impl CorsRequest<'_> {
    fn suits(&self, configuration: &Configuration) -> bool {
        let Some((method, headers)) = &self.wants else { return true };
        // Fetch §3.3.3: these methods are always allowed.
        let simple = ["GET", "HEAD", "POST"].contains(method);
        (simple || configuration.methods.iter().any(|known| known == method))
            && headers.iter().all(|name| configuration.headers.contains(name))
    }
}

/// Enabled configurations, ordered by name.
type Configurations = Rc<[Arc<Configuration>]>;

/// Returns the enabled configurations, or `None` if the service is disabled. Cached, because every request needs them.
fn configurations(app: &AppState) -> Option<Configurations> {
    thread_local! {
        static KNOWN: Remembered<Option<Configurations>> = const { Remembered::new() };
    }
    let made = || {
        let service = Layers::of(app.views(), &RealmPath::root(), SERVICE);
        service.value("", "enabled").map_or(ENABLED_BY_DEFAULT, |enabled| enabled == true).then(|| {
            let all = cluster_instances(app.views(), SERVICE, CONFIGURATION);
            let all = all.iter().map(|(_, entry)| Configuration::of(entry));
            all.filter(|configuration| configuration.enabled).collect()
        })
    };
    KNOWN.with(|known| known.get(app.views(), made))
}

/// Returns the permission for a request, if there is one, from this node's current views.
fn granted(app: &AppState, place: &ApiArea, request: &HttpRequest, asked: &CorsRequest<'_>) -> Option<Grant> {
    let all = configurations(app)?;
    let exact = |configuration: &&Arc<Configuration>| configuration.origins.contains(asked.origin);
    let found = all.iter().filter(exact).find(|configuration| asked.suits(configuration));
    if let Some(configuration) = found {
        let origin = HeaderValue::from_str(asked.origin).ok()?;
        return Some(Grant { configuration: configuration.clone(), origin });
    }
    if let ApiArea::OAuth(Address { endpoint, realm, form }) = place
        && of_a_client(app, realm, request, asked.origin)
    {
        // `keycloak-js` sends its token requests with credentials. The endpoint reads no cookie.
        let credentials = *form == RealmForm::Keycloak && *endpoint == Endpoint::AccessToken;
        let configuration = Arc::new(Configuration { credentials, ..Configuration::of_clients() });
        if asked.suits(&configuration) {
            return Some(Grant { configuration, origin: HeaderValue::from_str(asked.origin).ok()? });
        }
    }
    let any = all.iter().find(|configuration| configuration.any_origin && asked.suits(configuration)).cloned();
    let for_agents = || {
        let mut configuration = is_open_to_agents(app, place, request).then(Configuration::of_clients)?;
        configuration.headers.push("mcp-protocol-version".to_owned());
        asked.suits(&configuration).then(|| Arc::new(configuration))
    };
    Some(Grant { configuration: any.or_else(for_agents)?, origin: HeaderValue::from_static("*") })
}

/// Whether an agent in a browser needs the endpoint, in a realm where nobody registers its origin first. These endpoints
/// read no cookies, so a page gains nothing over any other program (RFC 9700 §2.6).
fn is_open_to_agents(app: &AppState, place: &ApiArea, request: &HttpRequest) -> bool {
    let ApiArea::OAuth(Address { endpoint, realm, .. }) = place else { return false };

    matches!(endpoint, Endpoint::Register | Endpoint::AccessToken | Endpoint::Revoke)
        && realm_of(app, realm, request).is_some_and(|realm| Provider::of(app, &realm).registration.admits_anyone())
}

/// Origins of the active clients of a realm, with the lists of clients and groups from which they were computed.
#[derive(Default)]
struct ClientOrigins {
    clients: Ordered,
    groups: Ordered,
    origins: Rc<BTreeSet<String>>,
}

impl ClientOrigins {
    /// Returns the current origins. They are cached per thread, and computed again after any client or group has
    /// changed.
    fn of(app: &AppState, realm: &RealmPath) -> Rc<BTreeSet<String>> {
        thread_local! {
            static KNOWN: RefCell<HashMap<RealmPath, ClientOrigins>> = RefCell::default();
        }
        let clients = app.rows(realm, Kind::OAuth2Client);
        let groups = app.rows(realm, Kind::AgentGroup);
        KNOWN.with_borrow_mut(|known| {
            if let Some(former) = known.get(realm)
                && former.clients.is_same(&clients)
                && former.groups.is_same(&groups)
            {
                return former.origins.clone();
            }
            let active = clients
                .iter()
                .map(|row| Client::of(app.views(), realm, &row.id, &row.entry).0)
                .filter(|client| client.active);
            let origins: BTreeSet<String> = active.flat_map(|client| client.javascript_origins.clone()).collect();
            let origins = Rc::new(origins);
            if known.len() >= MAX_REALMS {
                known.clear();
            }
            known.insert(realm.clone(), ClientOrigins { clients, groups, origins: origins.clone() });
            origins
        })
    }
}

/// Whether `origin` belongs to an active client of the realm that the request addresses.
fn of_a_client(app: &AppState, in_path: &InPath, request: &HttpRequest, origin: &str) -> bool {
    realm_of(app, in_path, request).is_some_and(|realm| ClientOrigins::of(app, &realm).contains(origin))
}

fn realm_of(app: &AppState, in_path: &InPath, request: &HttpRequest) -> Option<RealmPath> {
    let query = request.query_string();
    let params = quorate_crest::Params::parse(query).unwrap_or_default();
    let parameter = if *in_path == InPath::Nothing { params.get("realm") } else { None };
    realms::find(app, request, in_path, parameter).ok()
}

/// Returns method and headers that a preflight asks for; `None` if it is invalid or names too many headers.
fn wants(headers: &HeaderMap) -> Option<(&str, Vec<String>)> {
    let method = single_header(headers, &header::ACCESS_CONTROL_REQUEST_METHOD)?;
    let named = headers.get_all(header::ACCESS_CONTROL_REQUEST_HEADERS).map(|line| line.to_str().unwrap_or("*"));
    let names: Vec<String> = named
        .flat_map(|line| line.split(','))
        .map(|name| name.trim().to_ascii_lowercase())
        .filter(|name| !name.is_empty())
        .take(MAX_HEADERS + 1)
        .collect();
    (names.len() <= MAX_HEADERS).then_some((method, names))
}

/// Adds names to the header `Vary`.
fn vary(headers: &mut HeaderMap, names: &'static str) {
    headers.append(header::VARY, HeaderValue::from_static(names));
}

fn put(headers: &mut HeaderMap, name: HeaderName, values: &[String]) {
    if let (false, Ok(value)) = (values.is_empty(), HeaderValue::from_str(&values.join(", "))) {
        headers.insert(name, value);
    }
}

impl Grant {
    fn tell(&self, headers: &mut HeaderMap) {
        headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, self.origin.clone());
        if self.configuration.credentials && self.origin != "*" {
            headers.insert(header::ACCESS_CONTROL_ALLOW_CREDENTIALS, HeaderValue::from_static("true"));
        }
    }

    fn preflight(&self) -> HttpResponse {
        let mut response = HttpResponse::NoContent().finish();
        let headers = response.headers_mut();
        self.tell(headers);
        put(headers, header::ACCESS_CONTROL_ALLOW_METHODS, &self.configuration.methods);
        put(headers, header::ACCESS_CONTROL_ALLOW_HEADERS, &self.configuration.headers);
        headers.insert(header::ACCESS_CONTROL_MAX_AGE, HeaderValue::from(self.configuration.max_age));
        vary(headers, "Origin, Access-Control-Request-Method, Access-Control-Request-Headers");
        response
    }
}

/// Middleware that answers preflights and adds CORS headers to other responses.
///
/// # Errors
/// Returns the errors of `next`.
pub async fn middleware<B: MessageBody + 'static>(
    app: web::Data<AppState>,
    request: ServiceRequest,
    next: Next<B>,
) -> Result<ServiceResponse<EitherBody<B>>, Error> {
    let Some(place) = ApiArea::of(&app, request.path()) else {
        return Ok(next.call(request).await?.map_into_left_body());
    };
    let sent = single_header(request.headers(), &header::ORIGIN);
    // Browsers send origins in normalized form; others are ignored.
    let from = sent.filter(|sent| origin(sent).as_deref() == Some(*sent)).map(str::to_owned);
    let is_preflight =
        request.method() == Method::OPTIONS && request.headers().contains_key(header::ACCESS_CONTROL_REQUEST_METHOD);
    if let (true, Some(from)) = (is_preflight, &from)
        && let Some(wants) = wants(request.headers())
        && let Some(grant) = granted(&app, &place, request.request(), &CorsRequest { origin: from, wants: Some(wants) })
    {
        return Ok(request.into_response(grant.preflight()).map_into_right_body());
    }
    // A preflight that is not granted gets no CORS headers.
    let from = from.filter(|_| !is_preflight);
    // Permissions are checked after the endpoint has run, because the endpoint passes the read barrier. So an origin
    // that was removed before the request gets no access.
    let mut response = next.call(request).await?;
    // Public documents set this header themselves.
    if response.headers().contains_key(header::ACCESS_CONTROL_ALLOW_ORIGIN) {
        return Ok(response.map_into_left_body());
    }
    let grant =
        from.and_then(|from| granted(&app, &place, response.request(), &CorsRequest { origin: &from, wants: None }));
    let differs = sent_or_configured(&app, response.request());
    let headers = response.headers_mut();
    if let Some(grant) = grant {
        grant.tell(headers);
        put(headers, header::ACCESS_CONTROL_EXPOSE_HEADERS, &grant.configuration.exposed);
    }
    if differs {
        vary(headers, "Origin");
    }
    Ok(response.map_into_left_body())
}

/// Whether the response may depend on the origin.
fn sent_or_configured(app: &AppState, request: &HttpRequest) -> bool {
    request.headers().contains_key(header::ORIGIN) || configurations(app).is_some_and(|all| !all.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stored_configuration_for_all_origins_allows_no_credentials() {
        let both = serde_json::json!({"enabled": true, "acceptedOrigins": ["*"], "allowCredentials": true});
        assert!(is_unsafe(both.as_object().expect("an object")));
        assert!(!Configuration::read(&both).credentials);
    }
}

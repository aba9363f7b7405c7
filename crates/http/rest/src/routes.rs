//! Routing: maps paths to resources.

use actix_web::{HttpRequest, HttpResponse, web::Bytes};
use futures_util::future::LocalBoxFuture;
use quorate_app::{
    app::{AppState, consistent::Consistent},
    identity::{
        caller::{self, Accept, Caller},
        realms::{self, Addressed, InPath, NoRealm, address},
    },
};
use quorate_base::text::percent;
use quorate_crest::{
    Error, Params, Resource, Served, Shape,
    describe::Exchange,
    openapi::{Endpoint, EndpointKind, Part},
};
use quorate_oauth2::administration;
use quorate_raft::RealmPath;
use serde_json::Value;
use std::{cell::RefCell, collections::HashMap, future::Future, rc::Rc};

/// Maximum length of a path, in bytes; longer ones are refused.
const MAX_PATH_BYTES: usize = 4096;

/// Endpoints whose names realms may have too, because such realms can be older than the endpoints. In a path without
/// `realms/`, these names mean a realm if another endpoint follows.
pub const UNRESERVED: [&str; 3] = ["clients", "files", "restrictions"];

/// Scope of an endpoint: once per cluster, or in every realm.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// Not addressed through a realm.
    Global,
    /// Addressed through a realm, in any form of [`quorate_app::identity::realms`].
    Realm,
}

/// Whether the framework does the CSRF check for a plain handler.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Csrf {
    /// Checked by the framework: a write needs `X-Requested-With` or `Accept-API-Version`, else 403.
    Checked,
    /// Left to the handler.
    Own,
}

/// Input of a plain handler. The handler authenticates the caller itself, for example with `require_session`.
pub struct PlainCall {
    /// Shared application state.
    pub app: AppState,
    /// Realm of the request; it exists.
    pub realm: RealmPath,
    /// HTTP request with any method.
    pub request: HttpRequest,
    /// Request body; its size is limited.
    pub body: Bytes,
    /// Decoded path elements below the endpoint.
    pub rest: Vec<String>,
    /// Caller that an administrative access token has proved.
    pub bearer: Option<Caller>,
}

/// Authenticates the caller of a handler that is not a resource. A request without a token costs no read barrier.
///
/// # Errors
/// 401 without a valid session, 503 without quorum.
pub(crate) async fn require_session<'a>(
    app: &'a AppState,
    request: &HttpRequest,
) -> Result<(Consistent<'a>, Caller), Error> {
    if !caller::has_token(app, request) {
        return Err(Error::unauthenticated());
    }
    let state = app.read_barrier().await?.with_caller(request).await;
    Ok((state, state.authenticate(request, Accept::Session).ok_or_else(Error::unauthenticated)?))
}

/// Returns the caller of a request that has an administrative access token, and no session token.
///
/// # Errors
/// 503 without quorum.
pub async fn bearer(app: &AppState, request: &HttpRequest) -> Result<Option<Caller>, Error> {
    if !caller::has_only_bearer(app, request) {
        return Ok(None);
    }
    Box::pin(administration::authenticate(app.read_barrier().await?, request)).await.map_err(|_| Error::plain(503))
}

/// Like [`require_session`], but also accepts an administrative access token.
///
/// # Errors
/// As [`require_session`].
pub(crate) async fn require_caller<'a>(
    app: &'a AppState,
    request: &HttpRequest,
) -> Result<(Consistent<'a>, Caller), Error> {
    match bearer(app, request).await? {
        Some(caller) => Ok((app.read_barrier().await?, caller)),
        None => require_session(app, request).await,
    }
}

type Handler = Rc<dyn Fn(PlainCall) -> LocalBoxFuture<'static, HttpResponse>>;

/// Creates a resource from the path elements that match `{…}`.
type Maker = Rc<dyn Fn(&[String]) -> Rc<dyn Served>>;

/// Turns the OpenAPI document of the top-level realm into that of `?_api=complete`, given the URL of the deployment.
pub type Completion = fn(Value, &str) -> Value;

/// Derives a realm from the elements of a path.
pub type RealmOf = fn(&[String]) -> InPath;

/// Target of a route.
#[derive(Clone)]
pub(super) enum Target {
    Resource(Rc<dyn Served>),
    /// Resource below another one.
    Below(Maker),
    Plain {
        csrf: Csrf,
        handler: Handler,
        exchanges: Rc<[Exchange]>,
    },
}

struct Route {
    scope: Scope,
    template: Vec<String>,
    target: Target,
}

/// Table of endpoints.
#[derive(Default)]
pub struct Routes {
    table: Vec<Route>,
    /// Cache of resolved paths, keyed by the raw path. It only holds paths of endpoints themselves: these are few and
    /// requested often. Paths of instances are unbounded, so they are not cached.
    known: RefCell<HashMap<Box<str>, Known>>,
    pub(super) completion: Option<Completion>,
    realm_of: Option<RealmOf>,
    accepts_idm_tokens: bool,
}

/// Maximum number of cached paths. Realms change, and callers can invent any number of them.
const MAX_KNOWN: usize = 512;

struct Known {
    /// Index in the table.
    route: usize,
    realm: Named,
    path: String,
}

/// Resolved path.
pub(super) struct Found {
    /// Resource or plain handler.
    pub target: Target,
    pub realm: Named,
    /// Decoded path elements below the endpoint.
    pub rest: Vec<String>,
    /// Path of the endpoint and the elements below it, for error messages.
    pub path: String,
}

/// Realm that a path names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Named {
    /// None: the endpoint is global.
    Global,
    /// This realm; and the whole path, for error messages.
    In(InPath, String),
}

impl Routes {
    /// Adds a resource: `path` is its collection, and one element below are its instances.
    #[must_use]
    pub fn resource(self, scope: Scope, path: &str, resource: impl Resource) -> Self {
        self.add(scope, path, Target::Resource(Rc::new(resource)))
    }

    /// Adds a resource below another one. In `path`, `{…}` stands for an id: `users/{user}/groups`. `make` creates the
    /// resource from these ids.
    #[must_use]
    pub fn below<R: Resource>(self, scope: Scope, path: &str, make: impl Fn(&[String]) -> R + 'static) -> Self {
        self.add(scope, path, Target::Below(Rc::new(move |ids| Rc::new(make(ids)))))
    }

    /// Adds a handler that is not a resource. It serves `path` and everything below it that has no longer match.
    #[must_use]
    pub fn plain<F, A>(self, scope: Scope, path: &str, csrf: Csrf, handler: F) -> Self
    where
        F: Fn(PlainCall) -> A + 'static,
        A: Future<Output = HttpResponse> + 'static,
    {
        let handler: Handler = Rc::new(move |call| Box::pin(handler(call)));
        self.add(scope, path, Target::Plain { csrf, handler, exchanges: Rc::new([]) })
    }

    /// Describes the plain handler that was added last, for API descriptors. Handlers without a description are omitted
    /// there.
    #[must_use]
    pub fn described(mut self, described: Vec<Exchange>) -> Self {
        if let Some(Route { target: Target::Plain { exchanges, .. }, .. }) = self.table.last_mut() {
            *exchanges = described.into();
        }
        self
    }

    /// Serves `?_api=complete`. That document has endpoints of which this crate knows nothing.
    #[must_use]
    pub fn completed_by(self, completion: Completion) -> Self {
        Self { completion: Some(completion), ..self }
    }

    /// Gives the global endpoints a realm, for an API that names it in another way than AM.
    #[must_use]
    pub fn with_realm_from(self, realm_of: RealmOf) -> Self {
        Self { realm_of: Some(realm_of), ..self }
    }

    /// Lets the resources also accept the tokens of [`administration::idm`].
    #[must_use]
    pub fn with_idm_tokens(self) -> Self {
        Self { accepts_idm_tokens: true, ..self }
    }

    /// Like [`bearer`], with all tokens that these resources accept.
    pub(super) async fn bearer(&self, app: &AppState, request: &HttpRequest) -> Result<Option<Caller>, Error> {
        let found = bearer(app, request).await?;
        if found.is_some() || !self.accepts_idm_tokens || !caller::has_only_bearer(app, request) {
            return Ok(found);
        }

        let state = app.read_barrier().await?;
        Box::pin(administration::idm::authenticate(state, request)).await.map_err(|_| Error::plain(503))
    }

    fn add(mut self, scope: Scope, path: &str, target: Target) -> Self {
        self.table.push(Route { scope, template: path.split('/').map(str::to_owned).collect(), target });
        self
    }

    /// Returns the first path elements of all endpoints. No realm may have such a name.
    pub fn first_elements(&self) -> impl Iterator<Item = &str> {
        self.table.iter().filter_map(|route| route.template.first().map(String::as_str))
    }

    /// Describes all endpoints in the order of their registration; those of realms as in the top-level realm.
    pub fn endpoints(&self) -> Vec<Endpoint> {
        let prefix = |route: &Route| if route.scope == Scope::Realm { "/realms/root" } else { "" };
        self.table.iter().map(|route| route.describe(prefix(route), Part::All)).collect()
    }

    /// Returns the endpoint with the longest template that is a prefix of `path`.
    fn endpoint(&self, scope: Scope, path: &[String]) -> Option<(usize, &Route)> {
        let fits = |(_, route): &(usize, &Route)| {
            route.scope == scope
                && route.template.len() <= path.len()
                && route.template.iter().zip(path).all(|(t, element)| is_id(t) || t.eq_ignore_ascii_case(element))
        };
        self.table.iter().enumerate().filter(fits).max_by_key(|(_, route)| route.template.len())
    }

    /// Resolves `path`, which is raw and relative to `/json`.
    ///
    /// # Errors
    /// 400 for an invalid path, 404 if there is no such endpoint.
    pub(super) fn find(&self, path: &str) -> Result<Found, Error> {
        if let Some(Known { route, realm, path }) = self.known.borrow().get(path)
            && let Some(Route { target, .. }) = self.table.get(*route)
        {
            return Ok(Found { target: target.clone(), realm: realm.clone(), rest: Vec::new(), path: path.clone() });
        }
        let (route, found) = self.look(path)?;
        let has_ids = self.table.get(route).is_none_or(|route| matches!(route.target, Target::Below(_)));
        if found.rest.is_empty() && !has_ids {
            let mut known = self.known.borrow_mut();
            if known.len() >= MAX_KNOWN {
                known.clear();
            }
            known.insert(path.into(), Known { route, realm: found.realm.clone(), path: found.path.clone() });
        }
        Ok(found)
    }

    /// Returns a raw path below `/json` decoded and without its realm; `None` if it has no endpoint.
    pub fn without_realm(&self, path: &str) -> Option<String> {
        self.find(path).ok().map(|found| found.path)
    }

    /// Like [`find`](Self::find) without the cache; also returns the index in the table.
    fn look(&self, path: &str) -> Result<(usize, Found), Error> {
        let path = Path::parse(path)?;
        if let Some((at, route)) = self.endpoint(Scope::Global, &path.elements) {
            let named = self.realm_of.map(|realm_of| Named::In(realm_of(&path.elements), path.elements.join("/")));
            return Ok((at, found(route, named.unwrap_or(Named::Global), &path.elements)?));
        }

        let is_endpoint = |rest: &[String]| self.endpoint(Scope::Realm, rest).is_some();
        let reserved = path.addressed(|rest| is_endpoint(rest) && !begins_with_unreserved(rest));
        let addressed = reserved.or_else(|_| path.addressed(is_endpoint));

        let lead = |(named, rest)| {
            let (at, route) = self.endpoint(Scope::Realm, rest).ok_or_else(|| Error::no_route(&rest.join("/")))?;
            Ok((at, found(route, named, rest)?))
        };
        match addressed.and_then(lead) {
            // A path such as `/realms/{name}` that names a realm and no endpoint in it can mean the realm itself.
            Err(error) if error.code() == 404 => path.realms().and_then(|realms| lead(realms).ok()).ok_or(error),
            found => found,
        }
    }

    /// Returns the endpoints at `path` and below, for API descriptors, and the realm that `path` names.
    ///
    /// # Errors
    /// Same as [`find`](Self::find).
    pub(super) fn at_or_below(&self, path: &str) -> Result<(Named, Subroutes<'_>), Error> {
        let path = Path::parse(path)?;
        let global = self.parts(Scope::Global, &path.elements);
        if !path.elements.is_empty() && !global.is_empty() {
            return Ok((Named::Global, Subroutes { global, realm: Vec::new() }));
        }
        let fits = |rest: &[String]| {
            rest.is_empty() || self.endpoint(Scope::Realm, rest).is_some() || !self.parts(Scope::Realm, rest).is_empty()
        };
        let (named, rest) = path.addressed(fits)?;
        let realm = self.parts(Scope::Realm, rest);
        if realm.is_empty() {
            return Err(Error::no_route(&rest.join("/")));
        }
        let global = if path.elements.is_empty() { global } else { Vec::new() };
        Ok((named, Subroutes { global, realm }))
    }

    /// Returns the routes at `path` and below, and the route of which `path` is an instance.
    fn parts(&self, scope: Scope, path: &[String]) -> Vec<(&Route, Part)> {
        let is_instance = |route: &Route| {
            let shape = route.served().map(|resource| resource.shape());
            shape == Some(Shape::Collection) && route.template.len() + 1 == path.len()
        };
        let own = self.endpoint(scope, path).map(|(_, route)| route).filter(|route| is_instance(route));
        let starts = |route: &&Route| {
            route.scope == scope
                && path.len() <= route.template.len()
                && route.template.iter().zip(path).all(|(t, element)| is_id(t) || t.eq_ignore_ascii_case(element))
        };
        let below = self.table.iter().filter(starts).map(|route| (route, Part::All));
        own.into_iter().map(|route| (route, Part::Instances)).chain(below).collect()
    }
}

/// Endpoints below a path.
pub(super) struct Subroutes<'r> {
    global: Vec<(&'r Route, Part)>,
    realm: Vec<(&'r Route, Part)>,
}

impl Subroutes<'_> {
    /// Describes the endpoints, with the realm in its absolute form.
    pub(super) fn endpoints(&self, realm: &RealmPath) -> Vec<Endpoint> {
        let levels = realm.as_str().split('/').filter(|level| !level.is_empty());
        let prefix = levels.fold("/realms/root".to_owned(), |path, level| path + "/realms/" + &percent::encode(level));
        let global = self.global.iter().map(|(route, part)| route.describe("", *part));
        global.chain(self.realm.iter().map(|(route, part)| route.describe(&prefix, *part))).collect()
    }
}

impl Route {
    /// Returns the resource, if the route has one. Ids in its path are filled with placeholders.
    fn served(&self) -> Option<Rc<dyn Served>> {
        match &self.target {
            Target::Resource(resource) => Some(resource.clone()),
            Target::Below(make) => {
                let ids: Vec<String> = self.template.iter().filter(|element| is_id(element)).cloned().collect();
                Some(make(&ids))
            }
            Target::Plain { .. } => None,
        }
    }

    fn describe(&self, prefix: &str, part: Part) -> Endpoint {
        let is = match (self.served(), &self.target) {
            (Some(resource), _) => EndpointKind::Resource {
                shape: resource.shape(),
                versions: resource.versions().to_vec(),
                is_public: resource.is_public(),
                accepts_access_tokens: resource.accepts_access_tokens(),
                description: Box::new(resource.describe()),
            },
            (None, Target::Plain { exchanges, .. }) => EndpointKind::Plain(exchanges.to_vec()),
            (None, Target::Resource(_) | Target::Below(_)) => EndpointKind::Plain(Vec::new()),
        };
        Endpoint { path: format!("{prefix}/{}", self.template.join("/")), part, is }
    }
}

/// Path, split into elements.
struct Path {
    elements: Vec<String>,
    /// Path for [`address`]. An element that decodes to a separator stays encoded, so that it cannot name a realm.
    levels: String,
}

impl Path {
    fn parse(path: &str) -> Result<Self, Error> {
        let path = path.trim_matches('/');
        if path.is_empty() {
            return Ok(Self { elements: Vec::new(), levels: String::new() });
        }
        let raw: Vec<&str> = path.split('/').collect();
        if path.len() > MAX_PATH_BYTES {
            return Err(Error::bad_request(format!("A path has at most {MAX_PATH_BYTES} bytes")));
        }
        if raw.iter().any(|element| element.is_empty()) {
            return Err(Error::plain(400));
        }
        let elements: Vec<String> = raw
            .iter()
            .map(|element| percent::decode(element).filter(|element| !element.contains('\0')))
            .collect::<Option<_>>()
            .ok_or_else(|| Error::plain(400))?;
        let level = |(raw, element): (&&str, &String)| match element {
            element if element.contains(['/', '?', '#', '%', '\\']) => (*raw).to_owned(),
            element => element.clone(),
        };
        let levels: Vec<String> = raw.iter().zip(&elements).map(level).collect();
        Ok(Self { levels: levels.join("/"), elements })
    }

    /// Splits a path that ends in `realms` or `realms/{name}` into the realm before that end, and the end. At other
    /// positions, these words only address a realm.
    fn realms(&self) -> Option<(Named, &[String])> {
        let levels: Vec<&str> = self.levels.split('/').collect();
        let split = [1, 2].into_iter().find_map(|count| {
            let at = self.elements.len().checked_sub(count)?;
            let is_it = self.elements.get(at)?.eq_ignore_ascii_case("realms");
            let is_root = at == 0 && self.elements.get(1).is_some_and(|name| name.eq_ignore_ascii_case("root"));
            (is_it && !is_root).then_some(at)
        })?;
        let head = levels.get(..split)?.join("/");
        let realm = match head.as_str() {
            "" => InPath::Nothing,
            head => match address(head, |_| false)? {
                Addressed { realm: realm @ InPath::Absolute(_), rest: "" } => realm,
                _ => return None,
            },
        };
        Some((Named::In(realm, self.elements.join("/")), self.elements.get(split..)?))
    }

    /// Returns the realm that the path names, and the elements after it.
    fn addressed(&self, is_endpoint: impl Fn(&[String]) -> bool) -> Result<(Named, &[String]), Error> {
        let tail = |rest: &str| {
            let count = if rest.is_empty() { 0 } else { rest.split('/').count() };
            self.elements.get(self.elements.len().saturating_sub(count)..).unwrap_or_default()
        };
        let whole = self.elements.join("/");
        let addressed = address(&self.levels, |rest| is_endpoint(tail(rest))).ok_or_else(|| Error::no_route(&whole))?;
        Ok((Named::In(addressed.realm, whole), tail(addressed.rest)))
    }
}

fn begins_with_unreserved(path: &[String]) -> bool {
    path.first().is_some_and(|first| UNRESERVED.iter().any(|name| name.eq_ignore_ascii_case(first)))
}

/// Whether an element of a template is a placeholder for an id.
fn is_id(template: &str) -> bool {
    template.starts_with('{')
}

fn found(route: &Route, realm: Named, elements: &[String]) -> Result<Found, Error> {
    let rest = elements.get(route.template.len()..).unwrap_or_default();
    let target = match &route.target {
        Target::Below(make) => {
            let named = route.template.iter().zip(elements).filter(|(t, _)| is_id(t));
            let ids: Vec<String> = named.map(|(_, element)| element.clone()).collect();
            Target::Resource(make(&ids))
        }
        target => target.clone(),
    };
    let deepest = match &target {
        Target::Resource(resource) if resource.shape() == Shape::Collection => 1,
        Target::Resource(_) | Target::Below(_) => 0,
        Target::Plain { .. } => usize::MAX,
    };
    if rest.len() > deepest {
        return Err(Error::no_route(&rest.join("/")));
    }
    Ok(Found { target, realm, rest: rest.to_vec(), path: elements.join("/") })
}

impl Named {
    /// Returns the realm in its stored form.
    ///
    /// # Errors
    /// 404 for an unknown realm; 400 for an unknown realm in the parameter `realm`, or an unknown host; 503 without
    /// quorum.
    pub(super) async fn resolve(
        self,
        app: &AppState,
        request: &HttpRequest,
        params: &Params,
    ) -> Result<RealmPath, Error> {
        match self {
            Self::Global => {
                realms::check_host(app, request)?;
                Ok(RealmPath::root())
            }
            Self::In(in_path, whole) => {
                let realm = realms::resolve(app, request, &in_path, params.get("realm")).await;
                realm.map_err(|none| match (in_path, none) {
                    (InPath::Legacy(_), NoRealm::Absent(_)) => Error::no_route(&whole),
                    (_, none) => none.into(),
                })
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Things(Shape);

    impl Resource for Things {
        fn shape(&self) -> Shape {
            self.0
        }
    }

    fn find(path: &str) -> Result<(Named, String), (u16, String)> {
        let routes = Routes::default()
            .resource(Scope::Global, "global-config/realms", Things(Shape::Collection))
            .resource(Scope::Realm, "users", Things(Shape::Collection))
            .resource(Scope::Realm, "realm-config/agents", Things(Shape::Collection))
            .resource(Scope::Realm, "realm-config/agents/OAuth2Client", Things(Shape::Collection))
            .resource(Scope::Realm, "serverinfo/version", Things(Shape::Singleton))
            .plain(Scope::Realm, "sessions", Csrf::Checked, |_| async { HttpResponse::Ok().finish() });
        let found = routes.find(path).map_err(|e| (e.code(), e.message().to_owned()))?;
        Ok((found.realm, found.rest.join("|")))
    }

    /// Resolves a path, without the full path that is kept for error messages.
    fn named(path: &str) -> Result<(Named, String), (u16, String)> {
        find(path).map(|(named, rest)| match named {
            Named::In(realm, _) => (Named::In(realm, String::new()), rest),
            Named::Global => (Named::Global, rest),
        })
    }

    #[test]
    fn every_form_of_a_path_finds_its_resource() {
        let at = |realm: InPath, rest: &str| Ok((Named::In(realm, String::new()), rest.to_owned()));
        let absolute = |realm: &str, rest: &str| at(InPath::Absolute(realm.into()), rest);
        assert_eq!(find("/global-config/realms/Lw"), Ok((Named::Global, "Lw".into())));
        assert_eq!(named("/users"), at(InPath::Nothing, ""));
        assert_eq!(named("/USERS/Demo/"), at(InPath::Nothing, "Demo"));
        assert_eq!(named("/realms/root/users/a%2Fb+c"), absolute("/", "a/b+c"));
        assert_eq!(named("/realms/Root/realms/a/realms/b/users"), absolute("/a/b", ""));
        assert_eq!(named("/realms/root/realms/caf%C3%A9/users"), absolute("/café", ""));
        assert_eq!(named("/realms/root/realm-config/agents/OAuth2Client/x"), absolute("/", "x"));
        assert_eq!(named("/realms/root/realm-config/agents/x"), absolute("/", "x"));
        assert_eq!(named("/realms/alpha/users"), at(InPath::Relative("/alpha".into()), ""));
        assert_eq!(named("/realms/alpha/realms/b/users/x"), at(InPath::Relative("/alpha/b".into()), "x"));
        assert_eq!(
            find("/a/b/users/x"),
            Ok((Named::In(InPath::Legacy("/a/b".into()), "a/b/users/x".into()), "x".into()))
        );
        assert_eq!(named("/realms/root/sessions/a/b"), absolute("/", "a|b"));
    }

    /// A path resolves to the same target when it is requested again, and also after it has left the cache.
    #[test]
    fn a_path_that_is_known_leads_where_it_led() {
        let routes = Routes::default().resource(Scope::Realm, "users", Things(Shape::Collection)).resource(
            Scope::Global,
            "global-config/realms",
            Things(Shape::Collection),
        );
        let find = |path: &str| {
            let found = routes.find(path).map_err(|error| error.code())?;
            let is_users = matches!(found.target, Target::Resource(_)) && found.path == "users";
            Ok::<_, u16>((found.realm, is_users, found.rest))
        };
        for n in 0..MAX_KNOWN * 2 {
            let path = format!("/realms/root/realms/r{n}/users");
            let realm = InPath::Absolute(format!("/r{n}").as_str().into());
            let whole = path.trim_start_matches('/').to_owned();
            let expected = Ok((Named::In(realm, whole), true, Vec::new()));
            assert_eq!(find(&path), expected);
            assert_eq!(find(&path), expected);
            assert_eq!(find(&format!("{path}/x")).map(|(_, _, rest)| rest), Ok(vec!["x".to_owned()]));
            assert!(routes.known.borrow().len() <= MAX_KNOWN);
        }
        assert_eq!(find("/global-config/realms"), Ok((Named::Global, false, Vec::new())));
        assert_eq!(find("/nosuch"), Err(404));
        assert_eq!(find("/nosuch"), Err(404));
    }

    /// Paths without a known endpoint are not found.
    #[test]
    fn other_paths_lead_nowhere() {
        let nowhere = |rest: &str| Err((404, format!("Resource '{rest}' not found")));
        assert_eq!(find("/"), nowhere(""));
        assert_eq!(find("/nosuch"), nowhere("nosuch"));
        assert_eq!(find("/realms/root/nosuch/x"), nowhere("nosuch/x"));
        assert_eq!(find("/users/a/b"), nowhere("a/b"));
        assert_eq!(find("/serverinfo/version/x"), nowhere("x"));
        assert_eq!(find("/realms"), nowhere("realms"));
        for path in [
            "/realms/root/realms/a/../b/users",
            "/realms/root/realms/%2e%2e/users",
            "/realms/root/realms/a%2Fb/users",
            "/realms/%2e%2e/users",
            "/..;/users",
            "/a%5Cb/users",
        ] {
            let found = find(path);
            assert!(matches!(&found, Err((404, _)) | Ok((Named::In(InPath::Legacy(_), _), _))), "{path}: {found:?}");
        }
        for path in ["/a//users", "/users//x", "/users/%", "/users/%00", "/users/%ff"] {
            assert_eq!(find(path), Err((400, "Bad Request".into())), "{path}");
        }
        assert_eq!(find(&format!("/users/{}", "x".repeat(5000))), Err((400, "A path has at most 4096 bytes".into())));
    }

    fn below(path: &str) -> Result<Vec<String>, u16> {
        let routes = Routes::default()
            .resource(Scope::Global, "global-config/realms", Things(Shape::Collection))
            .resource(Scope::Realm, "users", Things(Shape::Collection))
            .resource(Scope::Realm, "realm-config/agents", Things(Shape::List))
            .resource(Scope::Realm, "realm-config/agents/OAuth2Client", Things(Shape::Collection));
        let (named, below) = routes.at_or_below(path).map_err(|e| e.code())?;
        let realm = match named {
            Named::In(InPath::Absolute(realm) | InPath::Legacy(realm) | InPath::Relative(realm), _) => realm,
            Named::In(InPath::Nothing, _) | Named::Global => RealmPath::root(),
        };
        let text = |endpoint: Endpoint| match endpoint.part {
            Part::All => endpoint.path,
            Part::Instances => format!("{}/*", endpoint.path),
        };
        Ok(below.endpoints(&realm).into_iter().map(text).collect())
    }

    /// A descriptor only covers its path and what is below.
    #[test]
    fn a_descriptor_is_about_what_is_below() {
        let all = |paths: &[&str]| Ok(paths.iter().map(|path| (*path).to_owned()).collect::<Vec<_>>());
        let agents = ["/realms/root/realm-config/agents", "/realms/root/realm-config/agents/OAuth2Client"];
        assert_eq!(below("/"), all(&["/global-config/realms", "/realms/root/users", agents[0], agents[1]]));
        assert_eq!(below("/global-config"), all(&["/global-config/realms"]));
        assert_eq!(below("/global-config/realms/Lw"), all(&["/global-config/realms/*"]));
        assert_eq!(below("/realms/root"), all(&["/realms/root/users", agents[0], agents[1]]));
        assert_eq!(
            below("/realms/root/realms/a"),
            all(&[
                "/realms/root/realms/a/users",
                "/realms/root/realms/a/realm-config/agents",
                "/realms/root/realms/a/realm-config/agents/OAuth2Client",
            ])
        );
        assert_eq!(below("/realm-config/agents"), all(&agents));
        assert_eq!(below("/Users/demo"), all(&["/realms/root/users/*"]));
        assert_eq!(below("/users/demo/x"), Err(404));
        assert_eq!(below("/realm-config/agents/x"), Err(404));
    }
}

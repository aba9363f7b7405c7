//! The JSON form of APIs and teams. Each field is declared here, once.
//!
//! These types write what is stored and shown, and give API descriptors their schemas: the comments of their fields are
//! published. The parsers read by hand, so that an error names its field and a remedy. They accept the [`fields`] of
//! these types, and no others.
//!
//! A field that is `None` is left out. Its default is in its comment: generators take the keyword `default` to mean
//! that a field is required, or always send it.

use super::{
    MAX_AGE, MAX_ALTERNATIVES, MAX_CONDITIONS, MAX_HOSTS, MAX_INTROSPECTORS, MAX_LIFETIME, MAX_OWNERS, MAX_RESOURCES,
    MAX_ROUTES, MAX_RULES, MAX_STALE_SECONDS, MAX_TESTS, SubjectType, TEST_OUTCOMES, TokenFormat,
    gateway::{CONSTRAINTS, ENFORCEMENTS},
    server::Server,
};
use schemars::JsonSchema;
use serde::{
    Deserialize, Deserializer, Serialize,
    de::{self, DeserializeOwned, Visitor},
    forward_to_deserialize_any,
};
use serde_json::{Map, Value, json};
use std::{collections::BTreeMap, sync::Arc};

type Names = Vec<Arc<str>>;

/// An API with its scopes, access rules and gateway routes.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Api {
    /// Default audience of the API's tokens, and name of its policy set.
    pub name: Option<Arc<str>>,
    /// Text for administrators.
    pub description: Option<String>,
    /// Resource indicators (RFC 8707), unique in the realm.
    #[schemars(length(max = MAX_RESOURCES))]
    pub resources: Option<Names>,
    /// Scopes, each with its description for the consent page.
    pub scopes: BTreeMap<Arc<str>, String>,
    /// Format of access tokens; `jwt` if it is left out.
    #[schemars(extend("enum" = TokenFormat::ALL.map(TokenFormat::name)))]
    pub token_format: Option<String>,
    /// Lifetime of access tokens, in seconds; 300 if it is left out.
    #[schemars(range(min = 1, max = MAX_LIFETIME))]
    pub token_lifetime: Option<u64>,
    /// Who may call the API.
    #[schemars(length(max = MAX_RULES))]
    pub access: Option<Vec<AccessRule>>,
    /// What gateways require. The first match decides.
    #[schemars(length(max = MAX_ROUTES))]
    pub routes: Option<Vec<Route>>,
    /// Clients that may introspect and exchange the API's tokens; the client with the API's name if it is left out.
    #[schemars(length(max = MAX_INTROSPECTORS))]
    pub implemented_by: Option<Names>,
    /// Further clients that may introspect the API's tokens.
    #[schemars(length(max = MAX_INTROSPECTORS))]
    pub introspectors: Option<Names>,
    /// Hosts at which it is served.
    #[schemars(length(max = MAX_HOSTS))]
    pub hosts: Option<Vec<Host>>,
    /// Path in front of all routes.
    pub base_path: Option<Box<str>>,
    /// With `report`, denied requests pass and are recorded.
    #[schemars(extend("enum" = ENFORCEMENTS.map(|(name, _)| name)))]
    pub enforcement: Option<String>,
    /// Whether CORS preflights pass without a token.
    pub allow_preflight: Option<bool>,
    /// Whether a path segment may contain `%2F`.
    pub allow_encoded_slashes: Option<bool>,
    /// Whether `%23` and `%3F` are ordinary characters of a path segment.
    pub allow_encoded_delimiters: Option<bool>,
    /// Whether a path with `;` or repeated percent-encoding is denied. In files of version 2, the default is true.
    pub strict_paths: Option<bool>,
    /// What routes its requests. If it is left out, a request must pass as each of these servers reads its path.
    #[schemars(extend("enum" = Server::ALL.map(|(name, _)| name)))]
    pub server: Option<String>,
    /// Key to which tokens must be bound at gateways.
    #[schemars(extend("enum" = CONSTRAINTS.map(|(name, _)| name)))]
    pub sender_constraint: Option<String>,
    /// Groups of the user that `X-Auth-Groups` has.
    pub forward_groups: Option<ForwardedGroups>,
    /// Seconds for which a node without a quorum passes requests, even with tokens that were revoked meanwhile.
    #[schemars(range(max = MAX_STALE_SECONDS))]
    pub max_stale_seconds: Option<u64>,
    /// Requests with their expected results.
    #[schemars(length(max = MAX_TESTS))]
    pub tests: Option<Vec<TestCase>>,
    /// Who may manage it. A write without them keeps the current ones.
    #[schemars(length(max = MAX_OWNERS))]
    pub owners: Option<Vec<Owner>>,
    /// Whether one user must make an access request, and another one approve it.
    pub require_second_person: Option<bool>,
}

/// Grant of scopes to a client.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AccessRule {
    /// Id of the client. Without `user` and `group`, it acts for itself.
    pub client: Option<Arc<str>>,
    /// Any self-registered client, instead of `client`. Requires `user` or `group`.
    pub self_registered: Option<bool>,
    /// User for whom the client may act, or `*` for all users.
    pub user: Option<Arc<str>>,
    /// Group for whose members the client may act.
    pub group: Option<Arc<str>>,
    /// Granted scopes.
    pub scopes: Names,
    /// Whether the user's login must have a second factor.
    pub mfa: Option<bool>,
    /// Maximum age of the login, in seconds.
    #[schemars(range(min = 1, max = MAX_AGE))]
    pub max_age: Option<u64>,
    /// Date or time from which the rule grants nothing.
    pub expires: Option<String>,
    /// Why it was granted.
    pub reason: Option<Arc<str>>,
}

/// Requests, and what they need to pass a gateway.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Route {
    /// HTTP methods; all if it is left out.
    #[schemars(length(min = 1))]
    pub methods: Option<Vec<Box<str>>>,
    /// Path below the base path. `{name}` matches within one segment, `{+name}` several, and a final `*` the rest.
    pub path: Box<str>,
    /// Required scopes, all of them.
    pub scopes: Option<Names>,
    /// Instead of `scopes`: sets of scopes, of which one is required.
    #[schemars(length(min = 1, max = MAX_ALTERNATIVES))]
    pub any_of: Option<Vec<Names>>,
    /// Instead of `scopes`: requests pass without a token.
    pub public: Option<bool>,
    /// Instead of `scopes`: no request passes.
    pub deny: Option<bool>,
    /// For whom the token must act.
    #[schemars(extend("enum" = SubjectType::ALL.map(SubjectType::name)))]
    pub subject_type: Option<String>,
    /// Alternatives of which one must hold besides the scopes. With an empty list, no request passes.
    #[schemars(length(max = MAX_CONDITIONS))]
    pub when: Option<Vec<RouteCondition>>,
    /// Whether the user's login must have a second factor.
    pub mfa: Option<bool>,
    /// Maximum age of the login, in seconds.
    #[schemars(range(min = 1, max = MAX_AGE))]
    pub max_age: Option<u64>,
    /// Whether a request may switch protocols, as to WebSocket; true if it is left out.
    pub allow_upgrade: Option<bool>,
    /// Whether a WebSocket handshake may have its bearer token in `Sec-WebSocket-Protocol`.
    pub websocket_token: Option<bool>,
}

/// One alternative of a route's `when`. All of its fields must hold.
#[derive(Serialize, Deserialize, JsonSchema)]
pub struct RouteCondition {
    /// What parameters of the path must equal: `user.subject`, `user.name`, `client.id` or `user.ATTRIBUTE`.
    pub params: Option<BTreeMap<Box<str>, String>>,
    /// Group that contains the user. After a fixed prefix, it may have parameters of the path.
    pub group: Option<String>,
    /// Id of the client to which the token was issued.
    pub client: Option<Arc<str>>,
}

/// A host at which an API is served.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
#[schemars(inline)]
pub enum Host {
    /// Host name without a port. Its first label may be `*`.
    Name(Arc<str>),
    /// Host with a base path of its own.
    WithBasePath(HostWithBasePath),
}

/// A host with a base path of its own.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct HostWithBasePath {
    /// Host name without a port. Its first label may be `*`.
    pub host: Arc<str>,
    /// Base path at this host, instead of that of the API.
    pub base_path: Option<Box<str>>,
}

/// Groups of a user that an API is told.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
#[schemars(inline)]
pub enum ForwardedGroups {
    /// All or none.
    All(bool),
    /// Those with these names.
    Listed(Names),
}

/// A request with its expected result.
#[derive(Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "ApiTest")]
pub struct TestCase {
    /// Text for reports.
    pub name: Option<Arc<str>>,
    /// Id of the client. Without it, the request has no token.
    pub client: Option<Arc<str>>,
    /// User for whom the client acts.
    pub user: Option<Arc<str>>,
    /// Scopes that the client requests; all if it is left out.
    pub scopes: Option<Names>,
    /// Login of the user.
    pub login: Option<AssumedLogin>,
    /// HTTP method; GET if it is left out.
    pub method: Option<Box<str>>,
    /// Host as the caller sends it.
    pub host: Option<Arc<str>>,
    /// Path as the caller sends it.
    pub path: Box<str>,
    /// Whether the request asks to switch protocols.
    pub upgrade: Option<bool>,
    /// Expected result.
    pub expect: Option<Expectation>,
    /// Outcome of the check. It makes `expect` optional.
    #[schemars(extend("enum" = TEST_OUTCOMES.map(|(name, _)| name)))]
    pub outcome: Option<String>,
}

/// Expected result of a request.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
#[schemars(inline)]
pub enum Expectation {
    /// `allow` or `deny`.
    Decision(String),
    /// 200, 401 or 403.
    Status(u16),
}

/// Login of the user in a test or an explanation.
#[derive(Serialize, Deserialize, JsonSchema)]
pub struct AssumedLogin {
    /// Whether it has a second factor; true if it is left out.
    pub mfa: Option<bool>,
    /// Its age, in seconds; 0 if it is left out.
    #[schemars(range(max = MAX_AGE))]
    pub age: Option<u64>,
}

/// An owner, who may manage an object. It has exactly one field.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
pub struct Owner {
    /// Name of a team.
    pub team: Option<Arc<str>>,
    /// Name of a group.
    pub group: Option<Arc<str>>,
    /// Id of a client.
    pub client: Option<Arc<str>>,
}

/// Groups and clients that manage their own APIs and clients.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Team {
    /// Name, in lower case.
    pub name: Option<Arc<str>>,
    /// Text for administrators.
    pub description: Option<String>,
    /// Start of the names of the APIs and clients that its members create.
    pub prefix: Arc<str>,
    /// Where its APIs may be served, such as `hr.example.com`, `*.hr.example.com` or `api.example.com/hr`.
    pub hosts: Option<Vec<String>>,
    /// Groups and clients, but no teams.
    #[schemars(length(max = MAX_OWNERS))]
    pub members: Option<Vec<Owner>>,
    /// Groups that its APIs may name, also by a prefix such as `tenant-*`. Without it, routes name none, and rules any.
    /// With an empty list, neither names any.
    pub allowed_groups: Option<Vec<String>>,
    /// Attributes of users that its routes may compare.
    pub allowed_attributes: Option<Names>,
    /// Workloads that it may bind to its clients.
    pub allowed_workloads: Option<Vec<WorkloadSelector>>,
}

/// An OAuth 2.0 client, as a file declares it. A write keeps what it leaves out.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct Client {
    /// What it is. It selects the defaults, and allows the fields that need a type.
    #[schemars(extend("enum" = ["service", "web", "app", "device"]))]
    pub r#type: Option<String>,
    /// Its secret, which no response has; `null` removes it.
    #[schemars(extend("writeOnly" = true, "nullable" = true))]
    pub secret: Option<String>,
    /// Instead of `secret`: the current secret, and during a rotation the former one. Needs a type.
    #[schemars(length(min = 1, max = 2), extend("writeOnly" = true))]
    pub secrets: Option<Vec<String>>,
    /// Its public keys for `private_key_jwt`: a list of JWKs, a JWK set, or the URL of one. Needs a type.
    pub keys: Option<Value>,
    /// Whether it cannot keep a secret, as in a browser or a mobile app. A type implies it.
    pub public: Option<bool>,
    /// Grants that it may use.
    pub grant_types: Option<Vec<String>>,
    /// URIs to which authorization responses may be sent.
    pub redirect_uris: Option<Vec<String>>,
    /// URIs to which users may return after a logout. Needs a type.
    pub logout_redirect_uris: Option<Vec<String>>,
    /// URL that receives a logout token when a user's session ends. Needs a type.
    #[schemars(extend("nullable" = true))]
    pub backchannel_logout_uri: Option<String>,
    /// Groups whose members may sign in; all users if it is empty. Needs a type.
    pub allowed_groups: Option<Vec<String>>,
    /// Whether users are asked for consent; `ask` if it is left out. Needs a type.
    #[schemars(extend("enum" = ["ask", "skip"]))]
    pub consent: Option<String>,
    /// Whether a user's login must have a second factor. Needs a type.
    pub mfa: Option<bool>,
    /// Origins from which a browser may call the OAuth 2.0 endpoints.
    pub origins: Option<Vec<String>>,
    /// Scopes that it may request, besides those that the access rules of APIs grant.
    pub scopes: Option<Vec<String>>,
    /// Who may manage it.
    pub owners: Option<Vec<Owner>>,
    /// Workloads that authenticate as it.
    pub workloads: Option<Vec<WorkloadSelector>>,
    /// The `sub` of an earlier client with this ID, which its tokens keep.
    pub subject: Option<String>,
    /// Whether it may make requests.
    #[schemars(extend("readOnly" = true, "enum" = ["Active", "Inactive"]))]
    pub status: Option<String>,
    /// What it can authenticate with.
    #[schemars(extend("readOnly" = true))]
    pub credentials: Option<Vec<Credential>>,
    /// The sources whose files have applied it. An empty name stands for an export.
    #[schemars(extend("readOnly" = true))]
    pub sources: Option<Vec<String>>,
}

/// A credential of a client, without its value.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ClientCredential")]
pub struct Credential {
    /// Its kind.
    pub kind: CredentialKind,
    /// The ID or URL of a key, the subject of a certificate, or the issuer of workloads.
    pub name: Option<String>,
    /// When a secret was set, or from when a certificate is valid. Not known for the secrets of earlier releases.
    pub since: Option<String>,
    /// When it expires.
    pub until: Option<String>,
}

/// A kind of credential.
#[derive(Clone, Copy, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(inline)]
pub enum CredentialKind {
    Secret,
    SecondSecret,
    Key,
    KeyUrl,
    Certificate,
    Workload,
}

/// The workloads of one issuer whose tokens have some claims.
#[derive(Serialize, Deserialize, JsonSchema)]
pub struct WorkloadSelector {
    /// Name of a workload issuer.
    pub issuer: Arc<str>,
    /// Claims that all these workloads have, such as a namespace.
    pub claims: Map<String, Value>,
}

/// Returns `value` as JSON, without the fields that are `None`.
pub fn to_json(value: &impl Serialize) -> Value {
    let mut json = json!(value);
    remove_nulls(&mut json);
    json
}

fn remove_nulls(json: &mut Value) {
    match json {
        Value::Array(elements) => elements.iter_mut().for_each(remove_nulls),
        Value::Object(members) => {
            members.retain(|_, member| !member.is_null());
            members.values_mut().for_each(remove_nulls);
        }
        _ => {}
    }
}

/// Returns the value of a flag that is left out if it is false.
pub fn flag(is_set: bool) -> Option<bool> {
    is_set.then_some(true)
}

/// Returns the value of a list that is left out if it is empty.
pub fn non_empty<T>(elements: impl IntoIterator<Item = T>) -> Option<Vec<T>> {
    Some(Vec::from_iter(elements)).filter(|list| !list.is_empty())
}

/// Returns the names of the fields of a struct in JSON, in the order of their declaration.
pub fn fields<T: DeserializeOwned>() -> &'static [&'static str] {
    let mut names = FieldNames(&[]);
    drop(T::deserialize(&mut names));
    names.0
}

/// A deserializer without data. It records the names that a struct asks for, which a schema has only in sorted order.
struct FieldNames(&'static [&'static str]);

impl<'de> Deserializer<'de> for &mut FieldNames {
    type Error = de::value::Error;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Self::Error> {
        Err(de::Error::custom("no data"))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Self::Error> {
        self.0 = fields;
        self.deserialize_any(visitor)
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit unit_struct newtype_struct
        seq tuple tuple_struct map enum identifier ignored_any
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_have_their_json_names_and_their_declared_order() {
        assert_eq!(fields::<HostWithBasePath>(), ["host", "basePath"]);
    }
}

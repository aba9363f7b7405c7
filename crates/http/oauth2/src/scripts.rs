//! Scripts that the provider runs: what they get, and what their results may change.
//!
//! | context                                   | file                 |
//! |-------------------------------------------|----------------------|
//! | `OAUTH2_ACCESS_TOKEN_MODIFICATION`        | [`access_token`]     |
//! | `OIDC_CLAIMS`                             | [`claims`]           |
//! | `OAUTH2_EVALUATE_SCOPE`                   | [`evaluate`]         |
//! | `OAUTH2_MAY_ACT`                          | [`may_act`]          |
//! | `OAUTH2_AUTHORIZE_ENDPOINT_DATA_PROVIDER` | [`response`]         |
//! | `OAUTH2_DYNAMIC_CLIENT_REGISTRATION`      | crate `quorate-rest` |
//! | `OAUTH2_SCRIPTED_JWT_ISSUER`              | [`jwt_issuer`]       |
//! | `OAUTH2_VALIDATE_SCOPE`                   | [`scope`]            |

pub mod access_token;
pub mod claims;
pub mod evaluate;
pub mod jwt_issuer;
pub mod may_act;
pub mod response;
pub mod scope;
pub mod selection;

use crate::request::Request;
use quorate_app::{
    identity::{caller::Accept, mfa, request_filter::RequestFilter},
    state::{consensus::Unavailable, principal::user_key},
};
use quorate_js::Failure;
use quorate_raft::{DocumentKey, Kind};
use quorate_scripts::{NoResult, Runner, identities, sessions};
use quorate_tokens::{
    error::Error,
    scope_list,
    settings::{client::Client, config::client::AdvancedClientConfig, privileged::may_be_granted},
};
use serde_json::{Map, Value, json};
use std::{collections::BTreeMap, sync::Arc};

/// Parameters that scripts do not get: they are secrets, or stand for a login.
pub const SECRET_PARAMETERS: [&str; 10] = [
    "actor_token",
    "client_assertion",
    "client_secret",
    "code",
    "code_verifier",
    "csrf",
    "device_code",
    "password",
    "refresh_token",
    "subject_token",
];

/// Exception with which a script refuses a request.
pub const REFUSAL: &str = "org.forgerock.oauth2.core.exceptions.InvalidRequestException";

/// Headers that scripts do not get, besides the one that has a session.
const SECRET_HEADERS: [&str; 5] =
    ["authorization", "cookie", "proxy-authorization", "x-openam-password", "x-openam-username"];

/// Returns what runs the scripts of a request.
pub fn runner<'r>(request: &'r Request<'_>) -> Runner<'r> {
    Runner {
        app: request.app,
        realm: &request.realm,
        http: request.http,
        policies: request.reads.consistent().map(quorate_decisions::for_scripts::access),
    }
}

/// Runs a script for a client. `input` begins as that of [`input`].
async fn run(
    request: &Request<'_>,
    client: (&str, &Client),
    contexts: &[&str],
    script: &str,
    input: Map<String, Value>,
) -> Result<Value, NoResult> {
    let on_demand = |name: &str| match name {
        "request" => request_properties(request),
        "client" => client_properties(request, client.0, client.1),
        _ => Value::Null,
    };
    runner(request).run_with(contexts, script, input, &on_demand).await
}

/// Returns what all scripts of the provider get: `identity` is the user `owner`, or the client itself.
fn input(request: &Request<'_>, id: &str, owner: Option<&str>) -> Map<String, Value> {
    let key = match owner {
        Some(owner) => user_key(request.app.views(), &request.realm, owner),
        None => DocumentKey::new(&request.realm, Kind::OAuth2Client, id),
    };
    Map::from_iter([
        ("request".to_owned(), true.into()),
        ("client".to_owned(), true.into()),
        ("identity".to_owned(), identities::identity(request.app.views(), &request.realm, &key)),
        ("session".to_owned(), owner.map_or(Value::Null, |_| session(request, &key))),
    ])
}

/// Returns the resource owner of a token as scripts get it.
fn owner_id(request: &Request<'_>, owner: &str, is_user: bool) -> String {
    if is_user { identities::script_id_of(request.app.views(), &request.realm, owner) } else { owner.to_owned() }
}

/// Returns the session of a request as scripts see it, if it is the session of `owner`.
fn session(request: &Request<'_>, owner: &DocumentKey) -> Value {
    let caller = request.reads.consistent().and_then(|state| state.authenticate(request.http, Accept::PassiveSession));
    let caller = caller.filter(|caller| mfa::is_satisfied(request.app.views(), &caller.session.data));
    let caller = caller.filter(|caller| caller.session.data.subject == *owner);
    caller.map_or(Value::Null, |caller| sessions::session(request.app.views(), &caller, request.app.views().now()))
}

/// Returns `requestProperties`: what passes the [`RequestFilter`], without this realm's own credentials.
pub fn request_properties(request: &Request<'_>) -> Value {
    let Some(state) = request.reads.consistent() else { return Value::Null };
    let (filter, cookie) = (RequestFilter::new(state, &request.realm), &request.app.site().cookie_name);
    let mut named: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (name, value) in request.params.iter() {
        if !SECRET_PARAMETERS.contains(&name) && filter.allows_parameter(name, value) {
            named.entry(name).or_default().push(value);
        }
    }
    let allowed = filter.headers(request.http.headers());
    let mut headers: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (name, value) in &allowed {
        let name = name.as_str();
        if !SECRET_HEADERS.contains(&name) && !name.eq_ignore_ascii_case(cookie) {
            headers.entry(name).or_default().extend(value.to_str().ok());
        }
    }
    json!({"uri": request.http.uri().path(), "realm": request.realm.as_str(), "params": named, "headers": headers})
}

/// Returns the custom properties of a client.
pub fn properties(request: &Request<'_>, id: &str) -> Map<String, Value> {
    let document = request.app.document(&request.realm, Kind::OAuth2Client, id);
    let custom =
        document.map(|entry| custom_properties(&AdvancedClientConfig::custom_properties().of_document(entry.json())));
    custom.unwrap_or_default()
}

/// Returns `clientProperties`.
fn client_properties(request: &Request<'_>, id: &str, client: &Client) -> Value {
    let response_types: Vec<String> = client
        .response_types
        .iter()
        .map(|types| types.iter().map(|name| &**name).collect::<Vec<_>>().join(" "))
        .collect();
    json!({
        "clientId": id,
        "allowedGrantTypes": client.grant_types.iter().map(|grant| grant.constant()).collect::<Vec<_>>(),
        "allowedResponseTypes": response_types,
        "allowedScopes": client.scopes,
        "redirectUris": client.redirect_uris,
        "customProperties": properties(request, id),
    })
}

/// Reads properties in AM's forms: `name=value`, `list[0]=value`, `map[key]=value`.
fn custom_properties(entries: &[impl AsRef<str>]) -> Map<String, Value> {
    let mut properties = Map::new();
    for (name, value) in entries.iter().filter_map(|entry| entry.as_ref().split_once('=')) {
        let indexed = name.strip_suffix(']').and_then(|name| name.split_once('['));
        match indexed {
            None => drop(properties.insert(name.to_owned(), value.into())),
            Some((name, index)) if index.bytes().all(|byte| byte.is_ascii_digit()) => {
                if let Value::Array(list) = properties.entry(name).or_insert_with(|| json!([])) {
                    list.push(value.into());
                }
            }
            Some((name, key)) => {
                if let Value::Object(map) = properties.entry(name).or_insert_with(|| json!({})) {
                    map.insert(key.to_owned(), value.into());
                }
            }
        }
    }
    properties
}

/// Returns the error for a script without a result: `otherwise`, unless the server only has too much to do.
pub fn script_error(error: &NoResult, otherwise: Error) -> Error {
    match error {
        NoResult::Failed(Failure::Busy | Failure::Unavailable(_)) => Unavailable::Overloaded.into(),
        NoResult::Failed(_) | NoResult::Unknown => otherwise,
    }
}

/// Returns the scopes of a script's result. Scopes that grant a privilege only come from the client's profile.
fn scopes(request: &Request<'_>, names: &Value, client: &Client) -> Vec<Arc<str>> {
    let names = names.as_array().into_iter().flatten().filter_map(Value::as_str);
    let allowed = |name: &&str| scope_list::is_scope(name) && may_be_granted(request.app, &request.realm, client, name);
    let mut scopes: Vec<Arc<str>> = Vec::new();
    for name in names.filter(allowed).take(scope_list::MAX_SCOPES) {
        if !scopes.iter().any(|known| **known == *name) {
            scopes.push(name.into());
        }
    }
    scopes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn custom_properties_have_three_forms() {
        let entries = ["tier=gold=x", "list[0]=a", "list[1]=b", "map[k]=v", "broken", "list=z"];
        let expected = json!({"tier": "gold=x", "list": "z", "map": {"k": "v"}});
        assert_eq!(Value::Object(custom_properties(&entries)), expected);
        assert_eq!(Value::Object(custom_properties(&entries[1..3])), json!({"list": ["a", "b"]}));
    }
}

//! Description of `apis` for OpenAPI.

use quorate_crest::{Description, Operation, Shape};
use quorate_policy::api::{
    DEFAULT_LIFETIME, MAX_AGE, MAX_ALTERNATIVES, MAX_CONDITIONS, MAX_HOSTS, MAX_INTROSPECTORS, MAX_LIFETIME,
    MAX_OWNERS, MAX_RESOURCES, MAX_ROUTES, MAX_RULES, MAX_SCOPES, MAX_STALE_SECONDS, MAX_TESTS, TEST_OUTCOMES,
};
use serde_json::{Value, json};

/// Returns the description of the collection.
pub(super) fn description() -> Description {
    let mut written = api();
    written["required"] = json!(["scopes"]);

    Description::of(Shape::Collection)
        .titled("APIs", "APIs with their scopes, access rules and gateway routes")
        .written(written)
        .shown(api())
        .and(Operation::Patch)
        .error(429)
}

pub(super) fn test_results() -> Value {
    json!({"type": "object", "properties": {"tests": {"type": "integer"}, "failures": objects(), "warnings": objects()}})
}

pub(super) fn proposal() -> Value {
    json!({"type": "object", "properties": {
        "rules": objects(),
        "reasons": texts("The request from which each scope comes"),
        "remarks": texts("Other denials"),
        "omittedRemarks": {"type": "integer"},
    }})
}

pub(super) fn token() -> Value {
    json!({"type": "object", "required": ["token"], "properties": {"token": text("Access, refresh or ID token")}})
}

pub(super) fn inspected_token() -> Value {
    json!({"type": "object", "properties": {
        "type": text("access_token, refresh_token, id_token or unknown"),
        "state": text("active, withdrawn, revoked, replaced, expired or unknown"),
        "reason": text("The state in words"),
    }})
}

fn objects() -> Value {
    json!({"type": "array", "items": {"type": "object"}})
}

fn text(description: &str) -> Value {
    json!({"type": "string", "description": description})
}

fn flag(description: &str) -> Value {
    json!({"type": "boolean", "description": description})
}

fn texts(description: &str) -> Value {
    json!({"type": "array", "items": {"type": "string"}, "description": description})
}

fn list(description: &str, items: &Value, most: usize) -> Value {
    json!({"type": "array", "items": items, "maxItems": most, "description": description})
}

fn api() -> Value {
    let string = json!({"type": "string"});
    json!({"type": "object", "properties": {
        "name": text("Default audience of the API's tokens, and name of its policy set"),
        "description": text("Text for administrators"),
        "resources": list("Resource indicators (RFC 8707), unique in the realm", &string, MAX_RESOURCES),
        "scopes": {
            "type": "object", "additionalProperties": string, "minProperties": 1, "maxProperties": MAX_SCOPES,
            "description": "Scopes, each with its description for the consent page",
        },
        "tokenFormat": {
            "type": "string", "enum": ["jwt", "opaque"], "default": "jwt", "description": "Format of access tokens",
        },
        "tokenLifetime": {
            "type": "integer", "minimum": 1, "maximum": MAX_LIFETIME, "default": DEFAULT_LIFETIME,
            "description": "Lifetime of access tokens, in seconds",
        },
        "access": list("Who may call the API", &rule(), MAX_RULES),
        "routes": list("What gateways require; the first match decides", &route(), MAX_ROUTES),
        "introspectors": list("Further clients that may introspect the API's tokens", &string, MAX_INTROSPECTORS),
        "hosts": list("Hosts at which it is served", &host(), MAX_HOSTS),
        "basePath": text("Path in front of all routes"),
        "enforcement": {
            "type": "string", "enum": ["enforce", "report"], "description": "With report, denied requests pass and are recorded",
        },
        "allowPreflight": flag("Whether CORS preflights pass without a token"),
        "allowEncodedSlashes": flag("Whether a path segment may contain %2F"),
        "allowEncodedDelimiters": flag("Whether %23 and %3F are ordinary characters of a path segment"),
        "senderConstraint": {
            "type": "string", "enum": ["dpop", "mtls", "any"], "description": "Key to which tokens must be bound at gateways",
        },
        "forwardGroups": {
            "oneOf": [{"type": "boolean"}, {"type": "array", "items": string}],
            "description": "Groups of the user that X-Auth-Groups has: all, or the listed ones",
        },
        "maxStaleSeconds": {
            "type": "integer", "minimum": 0, "maximum": MAX_STALE_SECONDS,
            "description": "Seconds for which a node without a quorum passes requests, even with tokens revoked meanwhile",
        },
        "tests": list("Requests with their expected results", &test_case(), MAX_TESTS),
        "owners": list("Who may manage it; a write without them keeps the current ones", &owner(), MAX_OWNERS),
        "requireSecondPerson": flag("Whether one user must make an access request, and another one approve it"),
    }})
}

/// Returns the schema of an access rule.
pub(crate) fn rule() -> Value {
    json!({"type": "object", "required": ["scopes"], "properties": {
        "client": text("Id of the client; without `user` and `group`, it acts for itself"),
        "selfRegistered": {
            "type": "boolean", "description": "Any self-registered client, instead of `client`; needs `user` or `group`",
        },
        "user": text("User for whom the client may act, or `*` for all users"),
        "group": text("Group for whose members the client may act"),
        "scopes": texts("Granted scopes"),
        "mfa": flag("Whether the user's login must have a second factor"),
        "maxAge": max_age(),
        "expires": text("Date or time from which the rule grants nothing"),
        "reason": text("Why it was granted"),
    }})
}

fn host() -> Value {
    let name = text("Host name without a port; its first label may be `*`");
    let properties = json!({"host": name, "basePath": text("Base path at this host, instead of that of the API")});
    json!({"oneOf": [name, {"type": "object", "required": ["host"], "properties": properties}]})
}

fn owner() -> Value {
    let properties =
        json!({"team": text("Name of a team"), "group": text("Name of a group"), "client": text("Id of a client")});
    json!({"type": "object", "properties": properties, "minProperties": 1, "maxProperties": 1})
}

fn route() -> Value {
    json!({"type": "object", "required": ["path"], "properties": {
        "methods": texts("HTTP methods; all if it is left out"),
        "path": text("Path below the base path; `{name}` matches within one segment, `{+name}` several, and `*` at its end the rest"),
        "scopes": texts("Required scopes, all of them"),
        "anyOf": list("Instead of `scopes`: sets of which one is required", &texts("Scopes"), MAX_ALTERNATIVES),
        "public": flag("Instead of `scopes`: requests pass without a token"),
        "deny": flag("Instead of `scopes`: no request passes"),
        "subjectType": {"type": "string", "enum": ["user", "client"], "description": "For whom the token must act"},
        "when": list("Alternatives of which one must hold besides the scopes", &alternative(), MAX_CONDITIONS),
        "mfa": flag("Whether the user's login must have a second factor"),
        "maxAge": max_age(),
        "allowUpgrade": {
            "type": "boolean", "default": true, "description": "Whether a request may switch protocols, as to WebSocket",
        },
    }})
}

fn alternative() -> Value {
    json!({"type": "object", "minProperties": 1, "properties": {
        "params": {
            "type": "object", "additionalProperties": {"type": "string"}, "minProperties": 1,
            "description": "What parameters of the path must equal: user.subject, user.name, client.id or user.ATTRIBUTE",
        },
        "group": text("Group that contains the user; after a fixed prefix, it may have parameters of the path"),
        "client": text("Id of the client to which the token was issued"),
    }})
}

fn login() -> Value {
    json!({"type": "object", "description": "Login of the user", "properties": {
        "mfa": {"type": "boolean", "default": true, "description": "Whether it has a second factor"},
        "age": {"type": "integer", "minimum": 0, "maximum": MAX_AGE, "default": 0, "description": "Its age, in seconds"},
    }})
}

fn max_age() -> Value {
    json!({"type": "integer", "minimum": 1, "maximum": MAX_AGE, "description": "Maximum age of the login, in seconds"})
}

fn test_case() -> Value {
    let outcomes = TEST_OUTCOMES.map(|(name, _)| name);
    json!({"type": "object", "required": ["path"], "properties": {
        "name": text("Text for reports"),
        "client": text("Id of the client; without it, the request has no token"),
        "user": text("User for whom the client acts"),
        "scopes": texts("Scopes that the client requests; all if it is left out"),
        "login": login(),
        "method": text("HTTP method; GET if it is left out"),
        "host": text("Host as the caller sends it"),
        "upgrade": flag("Whether the request asks to switch protocols"),
        "path": text("Path as the caller sends it"),
        "expect": {"oneOf": [{"type": "string"}, {"type": "integer"}], "description": "allow, deny, 200, 401 or 403"},
        "outcome": {"type": "string", "enum": outcomes, "description": "Outcome of the check; makes `expect` optional"},
    }})
}

pub(super) fn explain_request() -> Value {
    json!({"type": "object", "properties": {
        "method": text("Method of a request; GET if it is left out"),
        "path": text("Path of a request, as the caller sends it"),
        "host": text("Host of a request"),
        "upgrade": flag("Whether the request asks to switch protocols"),
        "token": text("Access token of the request, instead of `client`"),
        "client": text("Id of the client"),
        "user": text("User for whom the client acts; without it, the client acts for itself"),
        "scopes": texts("Scopes that the client requests; all of the API if it is left out"),
        "login": login(),
        "address": text("IP address that conditions see"),
    }})
}

pub(super) fn explain_response() -> Value {
    json!({"type": "object", "properties": {
        "check": {"type": "object", "description": "For a request: outcome, status, message, routes, conditions and missing scopes"},
        "allowed": texts("Scopes that would be granted"),
        "denied": texts("Other scopes"),
        "explanations": {
            "type": "array", "items": {"type": "object"},
            "description": "One row for each scope, as from `policies?_action=explain`",
        },
    }})
}

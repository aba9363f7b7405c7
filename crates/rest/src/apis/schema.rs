//! Description of `apis` for OpenAPI.

use quorate_crest::{ActionDescription, Description, Operation, Shape};
use quorate_policy::api::{
    DEFAULT_LIFETIME, MAX_INTROSPECTORS, MAX_LIFETIME, MAX_RESOURCES, MAX_ROUTES, MAX_RULES, MAX_SCOPES,
};
use serde_json::{Value, json};

/// Returns the description of the collection.
pub(super) fn description() -> Description {
    let mut written = api();
    written["required"] = json!(["scopes"]);
    let explain = ActionDescription::new("explain", "Says which scopes a client would get, and why");
    Description::of(Shape::Collection)
        .titled("APIs", "APIs with their scopes, access rules and gateway routes")
        .written(written)
        .shown(api())
        .and(Operation::Patch)
        .action(explain.on_instance().takes(explain_request()).answers(explain_response()))
        .error(429)
}

fn text(description: &str) -> Value {
    json!({"type": "string", "description": description})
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
        "routes": list("Scopes that gateways require; the first match decides", &route(), MAX_ROUTES),
        "introspectors": list("Further clients that may introspect the API's tokens", &string, MAX_INTROSPECTORS),
    }})
}

fn rule() -> Value {
    json!({"type": "object", "required": ["scopes"], "properties": {
        "client": text("Id of the client; without `user` and `group`, it acts for itself"),
        "selfRegistered": {
            "type": "boolean", "description": "Any self-registered client, instead of `client`; needs `user` or `group`",
        },
        "user": text("User for whom the client may act, or `*` for all users"),
        "group": text("Group for whose members the client may act"),
        "scopes": texts("Granted scopes"),
    }})
}

fn route() -> Value {
    json!({"type": "object", "required": ["path", "scopes"], "properties": {
        "methods": texts("HTTP methods; all if it is left out"),
        "path": text("Absolute path; `*` at its end matches the rest"),
        "scopes": texts("Required scopes, all of them"),
    }})
}

fn explain_request() -> Value {
    json!({"type": "object", "required": ["client"], "properties": {
        "client": text("Id of the client"),
        "user": text("User for whom the client acts; without it, the client acts for itself"),
        "scopes": texts("Scopes to decide; all of the API if it is left out"),
        "address": text("IP address that conditions see"),
    }})
}

fn explain_response() -> Value {
    json!({"type": "object", "required": ["allowed", "denied", "explanations"], "properties": {
        "allowed": texts("Scopes that would be granted"),
        "denied": texts("Other scopes"),
        "explanations": {
            "type": "array", "items": {"type": "object"},
            "description": "One row for each scope, as from `policies?_action=explain`",
        },
    }})
}

//! The endpoints that describe the service (RFC 7644 §4).

use crate::{
    context::Directory,
    error::{Error, Result},
    query::{MAX_COUNT, list_response},
    schema::{Attribute, COMMON, ENTERPRISE, GROUP, Mutability, Type, USER},
};
use serde_json::{Value, json};

fn definition(attribute: &Attribute) -> Value {
    let (mutability, returned) = match attribute.mutability {
        Mutability::ReadWrite => ("readWrite", "default"),
        Mutability::ReadOnly => ("readOnly", "default"),
        Mutability::Immutable => ("immutable", "default"),
        Mutability::WriteOnly => ("writeOnly", "never"),
    };
    let (kind, further) = match attribute.value {
        Type::String => ("string", None),
        Type::Boolean => ("boolean", None),
        Type::DateTime => ("dateTime", None),
        Type::Binary => ("binary", None),
        Type::Reference(kinds) => ("reference", Some(("referenceTypes", json!(kinds)))),
        Type::Complex(members) => ("complex", Some(("subAttributes", members.iter().map(definition).collect()))),
    };
    let mut shown = json!({
        "name": attribute.name,
        "type": kind,
        "multiValued": attribute.is_list,
        "required": attribute.is_required,
        "caseExact": attribute.is_case_exact,
        "mutability": mutability,
        "returned": returned,
        "uniqueness": if attribute.name == "userName" { "server" } else { "none" },
    });
    if !attribute.canonical_values.is_empty() {
        shown["canonicalValues"] = json!(attribute.canonical_values);
    }
    if let Some((name, value)) = further {
        shown[name] = value;
    }
    shown
}

/// Adds what every resource of an endpoint has.
fn resource(url: &str, kind: &str, path: &str, mut content: Value) -> Value {
    content["schemas"] = json!([format!("urn:ietf:params:scim:schemas:core:2.0:{kind}")]);
    content["meta"] = json!({"resourceType": kind, "location": format!("{url}/{path}")});
    content
}

fn configuration(directory: &Directory) -> Value {
    let content = json!({
        "patch": {"supported": true},
        "bulk": {"supported": false, "maxOperations": 0, "maxPayloadSize": 0},
        "filter": {"supported": true, "maxResults": MAX_COUNT},
        "changePassword": {"supported": directory.may_set_passwords()},
        "sort": {"supported": false},
        "etag": {"supported": true},
        "authenticationSchemes": [{
            "type": "oauthbearertoken",
            "name": "OAuth Bearer Token",
            "description": "An access token with the scope quorate:scim",
        }],
    });
    resource(&directory.url, "ServiceProviderConfig", "ServiceProviderConfig", content)
}

fn resource_types(url: &str) -> Vec<Value> {
    let describe = |(name, schema): (&str, &Attribute)| {
        let extensions = schema.members().iter().filter(|member| member.is_extension());
        let extensions: Vec<_> = extensions.map(|it| json!({"schema": it.name, "required": false})).collect();
        let content = json!({"id": name, "name": name, "endpoint": format!("/{name}s"), "schema": schema.name, "schemaExtensions": extensions});
        resource(url, "ResourceType", &format!("ResourceTypes/{name}"), content)
    };
    [("User", &USER), ("Group", &GROUP)].map(describe).into()
}

fn schemas(url: &str) -> Vec<Value> {
    let describe = |(name, schema): (&str, &Attribute)| {
        let own = schema.members().iter().filter(|member| !member.is_extension() && !COMMON.contains(member));
        let content = json!({"id": schema.name, "name": name, "attributes": own.map(definition).collect::<Vec<_>>()});
        resource(url, "Schema", &format!("Schemas/{}", schema.name), content)
    };
    [("User", &USER), ("Group", &GROUP), ("EnterpriseUser", &ENTERPRISE)].map(describe).into()
}

/// Returns the response of one of the endpoints.
pub fn read(directory: &Directory, endpoint: &str, id: Option<&str>) -> Result<Value> {
    let url = &directory.url;
    let all = match (endpoint, id) {
        ("ResourceTypes", _) => resource_types(url),
        ("Schemas", _) => schemas(url),
        (_, None) => return Ok(configuration(directory)),
        (_, Some(_)) => Vec::new(),
    };
    match id {
        Some(id) => all.into_iter().find(|resource| resource["id"] == id).ok_or_else(Error::not_found),
        None => Ok(list_response(all.len(), 1, all)),
    }
}

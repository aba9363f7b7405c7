//! The resource registration endpoint (FedAuthz §3). A server sees only what it has registered for the PAT's owner.

use super::{
    error::error_response,
    pat::Pat,
    paths::{RESOURCES, url},
    store::{UmaStore, fingerprint, size},
};
use crate::request::Request;
use actix_web::{
    HttpResponse, HttpResponseBuilder,
    http::{StatusCode, header},
};
use quorate_app::{
    app::{Payer, Purpose},
    state::{
        principal::is_name,
        records::uma::{
            Relation,
            resource::{ProtectedResource, ResourceDescription},
        },
    },
};
use quorate_base::text::{percent, uri::web_url};
use quorate_raft::{DocumentKey, Kind};
use quorate_tokens::{
    error::{Code, Error, Result},
    response,
};
use serde::Deserialize;
use serde_json::{Map, Value, json};
use uuid::Uuid;

/// Maximum number of resources of one owner.
const MAX_OWNED: usize = 1000;

/// Maximum number of scopes, and of labels, of one resource.
const MAX_NAMES: usize = 32;

/// Maximum size of a description, in bytes.
const MAX_BYTES: usize = 4 << 10;

fn parse(body: &[u8]) -> Result<ResourceDescription> {
    let invalid = |why: &str| Error::invalid_request(format!("Invalid Resource Set Description. {why}"));
    let members: Map<String, Value> = serde_json::from_slice(body).map_err(|_| invalid("Send a JSON object."))?;
    if !members.contains_key("resource_scopes") {
        return Err(invalid("Missing required attribute, 'resource_scopes'."));
    }
    let description = ResourceDescription::deserialize(Value::Object(members))
        .map_err(|_| invalid("'resource_scopes' and 'labels' must be arrays of strings, other attributes strings."))?;
    let ResourceDescription { resource_scopes, labels, name, icon_uri, .. } = &description;
    if icon_uri.as_deref().is_some_and(|uri| !web_url(uri)) {
        return Err(invalid("Attribute, 'icon_uri', must be a valid URI."));
    }
    if !resource_scopes.iter().chain(labels).chain(name).all(|text| is_name(text)) {
        return Err(invalid(
            "Name, scopes and labels must have 1 to 255 bytes in one line, without spaces around them.",
        ));
    }
    if resource_scopes.len().max(labels.len()) > MAX_NAMES || size(&description) > MAX_BYTES {
        return Err(invalid(&format!("Send at most {MAX_NAMES} scopes, {MAX_NAMES} labels and {MAX_BYTES} bytes.")));
    }
    Ok(description)
}

fn not_found(id: &str) -> Error {
    Error::new(Code::NotFound, format!("Resource set does not exist with id {id}"))
}

/// Sets the description, unless the server has given its name to another resource of the owner.
fn describe(store: UmaStore<'_>, resource: &mut ProtectedResource, description: &ResourceDescription) -> Result<()> {
    let has_name =
        |other: ProtectedResource| other.server == resource.server && other.description.name == description.name;
    if let Some(name) = &description.name
        && description.name != resource.description.name
        && store.related(Relation::Owner, &resource.owner).any(has_name)
    {
        return Err(Error::invalid_request(format!("A shared item with the name '{name}' already exists")));
    }
    resource.describe(description.clone());
    Ok(())
}

/// Whether `If-Match` is absent or names the current description.
fn is_current(request: &Request<'_>, resource: &ProtectedResource) -> bool {
    let current = fingerprint(&resource.description).to_string();
    let matches = |tag: &str| ["*", &current].contains(&tag.trim().trim_start_matches("W/").trim_matches('"'));
    request
        .http
        .headers()
        .get(header::IF_MATCH)
        .is_none_or(|tags| tags.to_str().unwrap_or_default().split(',').any(matches))
}

fn stale() -> HttpResponse {
    error_response(StatusCode::PRECONDITION_FAILED, "precondition_failed", json!({}))
}

fn tagged(status: StatusCode, description: &ResourceDescription) -> HttpResponseBuilder {
    let mut builder = response::builder(status);
    builder.insert_header((header::ETAG, format!("W/\"{}\"", fingerprint(description))));
    builder
}

/// Adds the id, and the address at which the owner shares the resource.
fn identified(request: &Request<'_>, id: &str, mut members: Value) -> Value {
    let mut page = format!("{}/XUI/?realm=", request.base_url().deployment());
    for level in request.realm.as_str().split('/').skip(1) {
        page.push('/');
        percent::encode_into(&mut page, level);
    }
    members["_id"] = id.into();
    members["user_access_policy_uri"] = format!("{page}#uma/share/{id}").into();
    members
}

/// Returns a resource server that acts for an owner, both by the ids of their documents.
fn payer(request: &Request<'_>, server: &str, owner: &str) -> Payer {
    Payer::ClientOfUser {
        client: DocumentKey::new(&request.realm, Kind::OAuth2Client, server),
        user: DocumentKey::new(&request.realm, Kind::User, owner),
    }
}

pub(super) async fn list(request: &Request<'_>) -> Result<HttpResponse> {
    let pat = Pat::of(request).await?;
    let owned = UmaStore::of(request.app, &request.realm).related(Relation::Owner, &pat.owner);
    let ids: Vec<String> = owned.filter(|resource| pat.covers(resource)).map(|resource| resource.id).collect();
    Ok(response::json(StatusCode::OK, &ids))
}

pub(super) async fn create(request: &Request<'_>, body: &[u8]) -> Result<HttpResponse> {
    let (Pat { server, owner }, description) = (Pat::of(request).await?, parse(body)?);
    let (store, id) = (UmaStore::of(request.app, &request.realm), Uuid::new_v4().to_string());
    let new = ProtectedResource { id: id.clone(), owner, server, ..ProtectedResource::default() };
    let payer = payer(request, &new.server, &new.owner);
    let created = store.write(&id, Some(&new.owner), &payer, Purpose::Add, |resource| {
        if store.ids(Relation::Owner, &new.owner).len() >= MAX_OWNED {
            return Err(Error::invalid_request(format!("The owner has {MAX_OWNED} resources: delete one first.")));
        }
        describe(store, resource.insert(new.clone()), &description)
    });
    created.await?;
    let location = (header::LOCATION, format!("{}/{id}", url(request, RESOURCES)));
    Ok(tagged(StatusCode::CREATED, &description).insert_header(location).json(identified(request, &id, json!({}))))
}

pub(super) async fn read(request: &Request<'_>, id: &str) -> Result<HttpResponse> {
    let pat = Pat::of(request).await?;
    let resource = UmaStore::of(request.app, &request.realm).find(id).filter(|resource| pat.covers(resource));
    let description = resource.ok_or_else(|| not_found(id))?.description;
    Ok(tagged(StatusCode::OK, &description).json(identified(request, id, json!(description))))
}

pub(super) async fn replace(request: &Request<'_>, id: &str, body: &[u8]) -> Result<HttpResponse> {
    let (pat, description) = (Pat::of(request).await?, parse(body)?);
    let store = UmaStore::of(request.app, &request.realm);
    let replace = |resource: &mut Option<ProtectedResource>| {
        let resource = resource.as_mut().filter(|resource| pat.covers(resource)).ok_or_else(|| not_found(id))?;
        if !is_current(request, resource) {
            return Ok(stale());
        }
        describe(store, resource, &description)?;
        Ok(tagged(StatusCode::OK, &description).json(identified(request, id, json!({}))))
    };
    store.write(id, Some(&pat.owner), &payer(request, &pat.server, &pat.owner), Purpose::Change, replace).await
}

pub(super) async fn delete(request: &Request<'_>, id: &str) -> Result<HttpResponse> {
    let pat = Pat::of(request).await?;
    let delete = |resource: &mut Option<ProtectedResource>| {
        resource.as_ref().filter(|resource| pat.covers(resource)).ok_or_else(|| not_found(id))?;
        let deleted = resource.take_if(|resource| is_current(request, resource));
        Ok(deleted.map_or_else(stale, |_| response::builder(StatusCode::NO_CONTENT).finish()))
    };
    let payer = payer(request, &pat.server, &pat.owner);
    UmaStore::of(request.app, &request.realm).write(id, None, &payer, Purpose::EndAccess, delete).await
}

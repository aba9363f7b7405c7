//! `workload-issuers`: platforms whose tokens authenticate clients (see [`workloads`]).
//!
//! | behaviour                                                          | code               |
//! |--------------------------------------------------------------------|--------------------|
//! | an issuer of this server is rejected                               | `check_issuer`     |
//! | each binding references its client, each entry of `apis` its API   | `references`       |
//! | `bearerToken` is write-only, and never moves to another URL        | `encrypted_token`  |

use quorate_app::{
    app::{delete, put},
    identity::{
        base_url::BaseUrl,
        issuers::{RealmIssuers, has_custom_issuer},
        workloads::{
            self, InvalidField, MAX_ISSUERS,
            config::{APIS, AUDIENCE, BEARER_TOKEN, HAS_BEARER_TOKEN, IssuerConfig, MAX_LIFETIME},
        },
    },
    state::{allowed_workloads, apis, consensus::Unavailable, principal::is_name, privileges::Endpoint, views::Entry},
};
use quorate_crest::{
    Call, Create, Description, Error, Item, Listing, Match, Object, Operation, Patch, Query, Resource, Shape, Totals,
    named_schema, pointer::Names, unchanged, warnings,
};
use quorate_crypto::encrypted_attribute::{EncryptedAttribute, encrypted_name};
use quorate_files::ObjectKind;
use quorate_policy::error::excerpt;
use quorate_raft::{DocumentKey, FormatLevel, Kind, Precondition, RealmPath, Write};
use quorate_rest::{absent_names, authorization::object, dependents::Dependents};
use serde_json::{Value, json};
use std::{collections::BTreeSet, sync::Arc};

/// The resource `workload-issuers`.
pub struct WorkloadIssuers;

fn key(realm: &RealmPath, id: &str) -> DocumentKey {
    DocumentKey::new(realm, Kind::WorkloadIssuer, id)
}

fn find(call: &Call<'_>, id: &str) -> Result<Arc<Entry>, Error> {
    call.app.views().entry(&key(call.realm, id)).ok_or_else(Error::not_found)
}

fn item(id: &str, entry: &Entry) -> Item {
    Item::new(id, Some(entry.document.revision), shown(workloads::fields_in_force(&entry.document), entry.json()))
}

/// Adds to `fields` whether the `stored` document has a bearer token.
fn shown(mut fields: Object, stored: &Value) -> Object {
    if stored.get(encrypted_name(BEARER_TOKEN)).is_some() {
        fields.insert(HAS_BEARER_TOKEN.to_owned(), true.into());
    }
    fields
}

fn invalid(error: InvalidField) -> Error {
    Error::bad_request(error.to_string()).with_detail(json!({"field": error.field})).at(&error.field)
}

/// Checks what depends on this server's configuration.
fn check_issuer(call: &Call<'_>, config: &IssuerConfig) -> Result<(), InvalidField> {
    let (app, realm) = (call.app, call.realm);
    let is_of_this_server = |url: &str| {
        BaseUrl::has_issued(app, realm, url)
            || has_custom_issuer(app, realm, url)
            || RealmIssuers::new(app, realm).other_owner(url).is_some()
    };

    if is_of_this_server(&config.issuer) {
        return Err(InvalidField::new("issuer", "is an issuer of this server; use the iss of the platform's tokens"));
    }
    let is_own_issuer = |url: &str| is_of_this_server(url) || BaseUrl::is_issuer(app, realm, url);
    if let Some(audience) = config.audience_of_token_endpoint(is_own_issuer) {
        return Err(audience);
    }

    match config.url() {
        Some((field, url)) if !app.site().may_call(url.as_str()) => {
            Err(InvalidField::new(field, "must be an https URL, because keys are fetched from it"))
        }
        _ => Ok(()),
    }
}

/// Returns what the document `id` would take from the others of its issuer, and so from the callers that they bind.
fn conflict_with_others(call: &Call<'_>, id: &str, config: &IssuerConfig) -> Option<InvalidField> {
    let rows = call.app.rows(call.realm, Kind::WorkloadIssuer);
    let mut others = rows.iter().filter(|row| *row.id != *id && row.entry.json()["issuer"] == *config.issuer);

    others.find_map(|row| {
        let other = IssuerConfig::parse(&workloads::fields_in_force(&row.entry.document)).ok()?;
        config.audience_conflict_with(&row.id, &other)
    })
}

/// Returns the keys of the bound clients and of the APIs, which must exist.
fn references(call: &Call<'_>, config: &IssuerConfig) -> Result<Vec<DocumentKey>, InvalidField> {
    let reference = |(index, client): (usize, &str)| {
        let key = DocumentKey::new(call.realm, Kind::OAuth2Client, client);
        let problem = || format!("this realm has no client '{client}'; create the client first");
        match call.app.views().entry(&key) {
            Some(_) => Ok(key),
            None => Err(InvalidField::new(format!("clients[{index}].client"), problem())),
        }
    };
    let api = |name: &String| match call.app.views().apis.named(call.realm, name) {
        Some(_) => Ok(apis::key(call.realm, name)),
        None => Err(InvalidField::new(
            format!("{APIS}.{}", excerpt(name)),
            "this realm has no API with this name; declare the API first, or remove the entry",
        )),
    };

    let of_clients = config.clients().enumerate().map(reference);
    let keys: BTreeSet<DocumentKey> = of_clients.chain(config.apis.keys().map(api)).collect::<Result<_, _>>()?;
    Ok(keys.into_iter().collect())
}

/// Returns the bearer token to store. If `sent` is absent, the former token is kept as long as it goes to the same URL.
fn encrypted_token(
    call: &Call<'_>,
    key: &DocumentKey,
    config: &IssuerConfig,
    sent: Option<Value>,
    former: Option<&Entry>,
) -> Result<Option<Value>, Error> {
    if let Some(sent) = sent {
        let attribute = EncryptedAttribute { key, attribute: BEARER_TOKEN };
        let encrypted = sent.as_str().map(|token| attribute.encrypt(call.app.keys(), token.trim()).map(Value::from));
        return encrypted.transpose().map_err(|_| Error::plain(500));
    }
    let Some(former) = former else { return Ok(None) };
    let Some(token) = former.json().get(encrypted_name(BEARER_TOKEN)) else { return Ok(None) };
    let before = IssuerConfig::parse(&workloads::fields_in_force(&former.document));
    if before.is_ok_and(|before| before.url() == config.url()) {
        return Ok(Some(token.clone()));
    }
    let warning = "bearerToken was removed, because the URL of the keys has changed: send it again if it is needed";
    warnings::warn(call.request, warning.to_owned());
    Ok(None)
}

/// Returns the format level at which every node can read an issuer.
fn needed_level(content: &Object) -> FormatLevel {
    let has = |name: &str| content.get(name).is_some_and(|value| !value.is_null());

    if has(APIS) {
        FormatLevel::L8
    } else if has(AUDIENCE) || has(MAX_LIFETIME) {
        FormatLevel::L5
    } else {
        FormatLevel::L4
    }
}

/// Validates `content`. Returns its write, and its fields as a read will show them.
fn prepare(
    call: &Call<'_>,
    id: &str,
    content: &Object,
    when: Precondition,
    former: Option<&Entry>,
) -> Result<(Write, Object), Error> {
    if call.app.format_level() < needed_level(content) {
        return Err(Unavailable::FormatLevel.into());
    }
    let mut fields = content.clone();
    fields.retain(|name, _| !["_id", "_rev", HAS_BEARER_TOKEN].contains(&name.as_str()));
    let mut config = IssuerConfig::parse(&fields).map_err(invalid)?;

    let mut declaration = Value::Object(fields);
    let omissions = absent_names::omit(call, ObjectKind::WorkloadIssuer, &mut declaration);
    let mut fields = object(declaration);
    if !omissions.is_empty() {
        config = IssuerConfig::parse(&fields).map_err(invalid)?;
    }

    let invalid = |error| omissions.renumbered(invalid(error));
    check_issuer(call, &config).map_err(invalid)?;
    // A stored binding or conflict may stay, so that bindings can always be removed.
    let before = former.and_then(|former| IssuerConfig::parse(&workloads::fields_in_force(&former.document)).ok());
    if let Some(conflict) = conflict_with_others(call, id, &config)
        && before.as_ref().is_none_or(|before| conflict_with_others(call, id, before).is_none())
    {
        return Err(invalid(conflict));
    }
    if let Some(open) = config.bindings_without_tenant(before.as_ref()).into_iter().next() {
        return Err(invalid(open));
    }
    for open in config.bindings_without_tenant(None).into_iter().chain(config.doubtful_claims()) {
        warnings::warn(call.request, open.to_string());
    }
    let references = references(call, &config).map_err(invalid)?;
    let key = key(call.realm, id);
    let token = encrypted_token(call, &key, &config, fields.remove(BEARER_TOKEN), former)?;
    fields.retain(|_, value| !value.is_null());
    fields.entry("clients").or_insert_with(|| json!([]));
    let mut stored = fields.clone();
    stored.extend(token.map(|token| (encrypted_name(BEARER_TOKEN), token)));
    let stored = Value::Object(stored);
    let response = omissions.listed_in(Item::new(id, None, shown(fields, &stored)));
    Ok((put(key, when, &stored, references, false), response.content))
}

impl Resource for WorkloadIssuers {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Platform
    }

    fn versioned(&self, realm: &RealmPath, id: &str) -> Option<DocumentKey> {
        Some(key(realm, id))
    }

    fn describe(&self) -> Description {
        Description::of(self.shape())
            .titled("Workload issuers", "Platforms whose tokens authenticate clients")
            .and(Operation::Patch)
            .written_and_shown(named_schema::named("WorkloadIssuer", workloads::schema::issuer()))
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        const EXISTS: &str = "A workload issuer with this name exists";
        let id = create.id.or_else(|| create.content.get("_id")?.as_str()).filter(|id| is_name(id));
        let problem = "must be a name of 1 to 255 bytes, without control characters and without a space at either end";
        let id = id.ok_or_else(|| invalid(InvalidField::new("_id", problem)))?;
        if find(call, id).is_ok() {
            return Err(create.taken(call, EXISTS));
        }
        let (write, fields) = prepare(call, id, create.content, Precondition::Absent, None)?;
        if call.app.rows(call.realm, Kind::WorkloadIssuer).len() >= MAX_ISSUERS {
            return Err(Error::bad_request(format!("A realm has at most {MAX_ISSUERS} workload issuers; delete one")));
        }
        let revision = call.write(write).await.map_err(|error| create.refused(call, error, EXISTS))?;
        Ok(Item::new(id, Some(revision), fields))
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        find(call, id).map(|entry| item(id, &entry))
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        let former = find(call, id)?;
        let when = unchanged(when, id, former.document.revision)?;
        let (write, fields) = prepare(call, id, content, when, Some(&former))?;
        Ok(Item::new(id, Some(call.write(write).await?), fields))
    }

    async fn patch(&self, call: &Call<'_>, id: &str, patch: &Patch, when: &Match) -> Result<Item, Error> {
        let former = find(call, id)?;
        let when = unchanged(when, id, former.document.revision)?;
        let fields = workloads::fields_in_force(&former.document);
        let (mut content, unmatched) = patch.apply_to_stored(&fields, |_| false, |fields| Some(fields.clone()))?;
        unmatched.except(BEARER_TOKEN).warn(call.request);

        // The token is not among the patched fields, and would be kept if it were merely absent.
        if patch.operations().iter().any(|operation| operation.field().elements() == [BEARER_TOKEN]) {
            content.entry(BEARER_TOKEN).or_insert(Value::Null);
        }
        let (write, fields) = prepare(call, id, &content, when, Some(&former))?;
        Ok(Item::new(id, Some(call.write(write).await?), fields))
    }

    async fn delete(&self, call: &Call<'_>, id: &str, when: &Match) -> Result<Item, Error> {
        let former = find(call, id)?;
        let mut writes = vec![delete(key(call.realm, id), when.precondition())];
        writes.extend(allowed_workloads::end(call.app.views(), call.realm, id));
        let dependents = Dependents::of_deletion(call.app.views(), &key(call.realm, id));

        call.write_all(writes).await?;
        dependents.warn(call);
        Ok(item(id, &former))
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let rows = call.app.rows(call.realm, Kind::WorkloadIssuer);
        query.answer(rows.iter().map(|row| item(&row.id, &row.entry)), Names::Exact, Totals::Exact)
    }
}

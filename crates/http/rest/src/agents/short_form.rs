//! `{realm}/clients`: OAuth 2.0 clients in the [short form](clients) of files. AM has no such resource.
//!
//! It only converts. [`Agents`] makes all checks and writes.

use super::{Agents, OAUTH2_CLIENT, fits, members::OfType, typed};
use crate::{
    applied,
    ownership::{Ownable, handover},
    plan,
};
use quorate_app::{
    app::AppState,
    identity::agent_secret::DECLARED_TYPE,
    state::{applied::record, inheritance, owners::OWNERS, privileges::Endpoint, references::Binder, views::Row},
};
use quorate_crest::{
    Action, Call, Create, Description, Error, Item, Listing, Match, Object, Operation, Patch, Query, Resource,
    Returned, Shape, Totals, Verb, keep_version, named_schema, scan::Rows, schema::Schema,
};
use quorate_files::clients::{
    self, credentials,
    defaults::TypeDefaults,
    table::{TYPE, declared_type},
};
use quorate_policy::{
    api::{Owner, wire},
    error::excerpt,
};
use quorate_raft::{Kind, RealmPath};
use quorate_tokens::settings::config::values::{DeclaredType, Status};
use serde_json::{Value, json};
use std::borrow::Cow;

const SECRET: &str = "secret";
const GRANT_TYPES: &str = "grantTypes";

/// Members of a response that no write sets.
const STATUS: &str = "status";
const CREDENTIALS: &str = "credentials";
const SOURCES: &str = "sources";

static CLIENTS: Agents = Agents(&OAUTH2_CLIENT);

/// The resource `clients`.
pub struct ShortClients;

/// Returns a client with its fields, its status, its credentials and its sources.
fn shortened(app: &AppState, realm: &RealmPath, client: Item) -> Item {
    let mut content = clients::fields(&client.id, &client.content);
    content.insert(STATUS.to_owned(), status(Some(&client)));

    let key = Ownable::Client.key(realm, &client.id);
    if let Some(entry) = app.views().entry(&key) {
        content.insert(CREDENTIALS.to_owned(), wire::to_json(&credentials::of(app, &key, &entry)));
    }
    // An unreadable record fails the next plan, and must not hide the client.
    if let Ok(sources) = record::sources_of(app.views(), realm, applied::CLIENTS, &client.id) {
        content.insert(SOURCES.to_owned(), sources.into_iter().map(Option::unwrap_or_default).collect());
    }

    Item { content, ..client }
}

/// Returns the status of a client, or that of a new one.
fn status(client: Option<&Item>) -> Value {
    let stored = client.and_then(|client| Schema::given(&client.content, inheritance::CLIENT_STATUS));

    stored.map_or(Status::Active.name().into(), |stored| stored.get("value").unwrap_or(stored).clone())
}

/// Returns the fields of a request, without the members that a response has besides them.
fn written_fields(id: &str, content: &Object, current: Option<&Item>) -> Result<Object, Error> {
    let mut fields = content.clone();
    fields.retain(|name, _| !["_rev", CREDENTIALS, SOURCES].contains(&name.as_str()));

    if fields.remove("_id").is_some_and(|given| given != id) {
        return Err(Error::bad_request("Invalid _id: must be the ID in the path; a client cannot be renamed."));
    }
    if fields.remove(STATUS).is_some_and(|given| given != status(current)) {
        let message = "Invalid status: cannot be changed here; use `quorate client update --status`, or the console.";
        return Err(Error::bad_request(message).at(STATUS));
    }

    let listed = fields.get("secrets").and_then(Value::as_array).into_iter().flatten();
    for secret in fields.get(SECRET).filter(|secret| !secret.is_null()).into_iter().chain(listed) {
        if secret.as_str().is_none_or(|text| text.is_empty() || text.starts_with("&{")) {
            let message = "Invalid secret: must be the secret itself, as a text that is not empty.";
            return Err(Error::bad_request(message).at(SECRET));
        }
    }
    Ok(fields)
}

/// Returns the grants of a client that gets another type: those that it has, and those of the type.
fn with_grants_of(next: DeclaredType, shown: &Object) -> Value {
    let mut grants = shown.get(GRANT_TYPES).and_then(Value::as_array).cloned().unwrap_or_default();

    for grant in TypeDefaults::of(next).grant_types.into_iter().map(Value::from) {
        if !grants.contains(&grant) {
            grants.push(grant);
        }
    }
    grants.into()
}

/// Returns the content for [`Agents`] that sets the fields of a request in the `current` client, or in a new one.
fn expanded(call: &Call<'_>, id: &str, content: &Object, current: Option<&Item>) -> Result<Object, Error> {
    let mut fields = written_fields(id, content, current)?;
    let existing = current.map(|client| &client.content);

    // A value that is sent back unchanged stays inherited from the client's group. `public` can contradict a secret.
    let shown = existing.map(|client| clients::fields(id, client)).unwrap_or_default();
    fields.retain(|name, value| shown.get(name) != Some(value) || (name == "public" && content.contains_key(SECRET)));

    let new_type = fields.get(TYPE).and_then(Value::as_str).and_then(DeclaredType::from_name);
    if let Some(next) = new_type.filter(|_| existing.is_some()) {
        let stated = content.get(GRANT_TYPES).cloned();
        fields.insert(GRANT_TYPES.to_owned(), stated.unwrap_or_else(|| with_grants_of(next, &shown)));
    }

    let attributes = clients::attributes(id, &fields, existing.and_then(declared_type))?;
    let mut client = clients::completed(&attributes, existing);

    // During an upgrade, the client gets the settings of its type, but not the type itself.
    let (section, name) = DECLARED_TYPE;
    if let Some(settings) = Schema::section_mut(&mut client, section).filter(|_| !typed::are_supported(call)) {
        settings.remove(name);
    }
    Ok(client)
}

/// Returns fields as a client would have them, with one spelling for each owner.
fn normalized(call: &Call<'_>, id: &str, fields: &Object) -> Option<Object> {
    let mut attributes = clients::attributes(id, fields, None).ok()?;

    if let Some(owners) = Owner::list_in(&Value::Object(fields.clone())).ok()? {
        let owners = Binder::new(call.app.views(), call.realm, Vec::new()).normalized(owners);
        attributes.insert(OWNERS.to_owned(), Owner::list_to_json(&owners));
    }
    Some(clients::fields(id, &clients::completed(&attributes, None)))
}

/// Returns the value of a field that a patch has removed. It would be kept if it were merely absent.
fn removed(field: &str) -> Value {
    match field {
        SECRET | TYPE | "backchannelLogoutUri" => Value::Null,
        "consent" => "ask".into(),
        "mfa" => false.into(),
        _ => json!([]),
    }
}

/// Returns a client in the form of [`Agents`], if it has the revision that the request names.
async fn current(call: &Call<'_>, id: &str, when: &Match) -> Result<Item, Error> {
    let client = CLIENTS.read_version(call, id).await?;

    fits(when, id, client.revision.as_deref().unwrap_or_default())?;
    Ok(client)
}

/// Sets fields in a client, unless it has changed since it was read.
async fn store(call: &Call<'_>, current: Item, fields: &Object) -> Result<Item, Error> {
    let content = expanded(call, &current.id, fields, Some(&current))?;
    let when = Match::Revision(current.revision.unwrap_or_default());

    keep_version(call, Ownable::Client.key(call.realm, &current.id), current.content).await;
    CLIENTS.update(call, &current.id, &content, &when).await.map(|client| shortened(call.app, call.realm, client))
}

/// Searchable view of the clients that the caller may read.
#[derive(Clone)]
struct ShortRows {
    clients: OfType,
    app: AppState,
    realm: RealmPath,
}

impl Rows for ShortRows {
    fn is_id(&self, _: &str) -> bool {
        false
    }

    fn has(&self, row: &Row) -> bool {
        self.clients.has(row)
    }

    fn member<'r>(&self, row: &'r Row, member: &str) -> Option<Cow<'r, Value>> {
        match member {
            "_id" | "_rev" => self.clients.member(row, member),
            _ => self.item(row).content.remove(member).map(Cow::Owned),
        }
    }

    fn item(&self, row: &Row) -> Item {
        shortened(&self.app, &self.realm, self.clients.item(row))
    }
}

impl Resource for ShortClients {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn endpoint(&self) -> Endpoint {
        CLIENTS.endpoint()
    }

    fn permit(&self, call: &Call<'_>, id: Option<&str>, verb: &Verb) -> Result<(), Error> {
        CLIENTS.permit(call, id, verb)
    }

    fn actions(&self) -> &'static [Action] {
        const { &[plan::ACTION] }
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Collection)
            .titled("Clients", "OAuth 2.0 clients in the short form of files")
            .written_and_shown(named_schema::of::<wire::Client>())
            .and(Operation::Patch)
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        let id = create.id.or_else(|| create.content.get("_id")?.as_str());
        let id = id.ok_or_else(|| Error::bad_request("Invalid _id: is required, as a string."))?;
        if OAUTH2_CLIENT.find(call.app.views(), call.realm, id).is_some() {
            return Err(create.taken(call, format!("The client `{}` already exists.", excerpt(id))));
        }

        let mut content = expanded(call, id, create.content, None)?;
        content.insert("_id".to_owned(), id.into());
        CLIENTS
            .create(call, Create { id: create.id, content: &content })
            .await
            .map(|client| shortened(call.app, call.realm, client))
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        current(call, id, &Match::Any).await.map(|client| shortened(call.app, call.realm, client))
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        store(call, current(call, id, when).await?, content).await
    }

    async fn patch(&self, call: &Call<'_>, id: &str, patch: &Patch, when: &Match) -> Result<Item, Error> {
        let current = current(call, id, when).await?;
        let shown = clients::fields(id, &current.content);
        let (mut fields, unmatched) =
            patch.apply_to_stored(&shown, |_| false, |fields| normalized(call, id, fields))?;
        unmatched.except(SECRET).warn(call.request);

        for name in patch.operations().iter().filter_map(|operation| operation.field().elements().first()) {
            fields.entry(name.as_str()).or_insert_with(|| removed(name));
        }
        handover::during(call, Ownable::Client, id, patch, store(call, current, &fields)).await
    }

    async fn delete(&self, call: &Call<'_>, id: &str, when: &Match) -> Result<Item, Error> {
        CLIENTS.delete(call, id, when).await.map(|client| shortened(call.app, call.realm, client))
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let clients = OfType::new(call, &OAUTH2_CLIENT);
        let only_owned = clients.limit.is_some();

        let rows = call.app.rows(call.realm, Kind::OAuth2Client);
        let short = ShortRows { clients, app: call.app.clone(), realm: call.realm.clone() };
        Ok(Listing { only_owned, ..query.search(rows, short, Totals::Exact).await? })
    }

    async fn action(&self, call: &Call<'_>, id: Option<&str>, name: &str, body: &Object) -> Result<Returned, Error> {
        let Some(id) = id.filter(|_| name == plan::ACTION.name) else { return Err(Error::no_action(name)) };

        let mut request = body.clone();
        if let Some(Value::Object(fields)) = request.get_mut("object") {
            let existing = current(call, id, &Match::Any).await.ok();
            *fields = expanded(call, id, fields, existing.as_ref())?;
        }
        CLIENTS.action(call, Some(id), name, &request).await
    }
}

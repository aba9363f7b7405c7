//! `/json/global-config/realms`.
//!
//! | behaviour                                        | code                        |
//! |--------------------------------------------------|-----------------------------|
//! | `_id` is base64url of the path                   | `id_of`, `path_of`          |
//! | required members and their types                 | `Fields::of`                |
//! | allowed characters, reserved names               | `check_name`, `check_alias` |
//! | PUT only updates                                 | `put_creates`, `update`     |
//! | delete: 401 for the root, 409 with subrealms     | `delete`                    |
//! | an alias is unique in the cluster                | `alias_writes`              |
//! | access to the caller's realm and its descendants | `permit`, `query`           |
//!
//! [`LegacyRealms`] is AM's legacy API. The document of a realm is stored in the top-level realm, with the path as id.
//! The top-level realm has no document, because it always exists. Only its aliases can change; they have their own
//! document ([`TopLevelRealm`]).

mod legacy;
pub(crate) mod recommended;

pub use legacy::LegacyRealms;

use crate::{
    routes::{Routes, Scope},
    stores,
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{
    app::{AppState, Purpose, WriteError, put, realm_purge, rings::OWN_KEYS},
    identity::realms::{self, from_parameter},
    state::{
        privileges::{Endpoint, Right},
        realm_creation,
        records::{
            Record, Unreadable, is_record,
            realms::{RealmAlias, TopLevelRealm},
        },
        views::Entry,
    },
};
use quorate_crest::{
    Action, Call, Create, Description, Error, Item, Listing, Match, Object, Query, Resource, Returned, Shape, Totals,
    Verb, action, describe::Ids, files::RECOMMENDED_SETTINGS, unchanged,
};
use quorate_raft::{
    Command, DocumentKey, Kind, LogPosition, Outcome, Precondition, RealmPath, Rejection, Write, documents::RemoveRealm,
};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Characters that are forbidden in names and aliases, sorted by code point.
const FORBIDDEN: &[char] = &[' ', '"', '#', '$', '%', '&', '+', ',', '/', ':', ';', '<', '=', '>', '?', '@', '\\'];

/// Maximum length of a path, in bytes: the longest that a request can address.
const MAX_PATH_BYTES: usize = 512;

/// First path elements of endpoints below `/json` and `/oauth2`. A realm with such a name could not be addressed by the
/// short forms.
pub const RESERVED: &[&str] = &[
    "access-requests",
    "access_token",
    "agents",
    "api-usage",
    "apis",
    "applications",
    "applicationtypes",
    "audit",
    "authenticate",
    "authorize",
    "bc-authorize",
    "client-access",
    "conditiontypes",
    "connect",
    "contexts",
    "dashboard",
    "decisioncombiners",
    "device",
    "endsession",
    "global-audit",
    "global-config",
    "groups",
    "health",
    "idtokeninfo",
    "introspect",
    "json",
    "libraries",
    "node-designer",
    "oauth2",
    "par",
    "policies",
    "realm-audit",
    "realm-config",
    "realms",
    "records",
    "register",
    "resource_set",
    "resourcetypes",
    "scripts",
    "selfservice",
    "serverinfo",
    "sessions",
    "stateless",
    "subjectattributes",
    "subjecttypes",
    "teams",
    "token",
    "tokeninfo",
    "tokens",
    "uma",
    "userinfo",
    "users",
    "workload-issuers",
    ".well-known",
];

/// The resource `global-config/realms`.
#[derive(Clone, Copy)]
pub struct Realms {
    built_in: BuiltIn,
}

/// Returns the writes that create the objects with which a realm starts.
pub type BuiltIn = fn(&RealmPath) -> Vec<Write>;

/// Adds the resources for realms.
pub fn routes(routes: Routes, built_in: BuiltIn) -> Routes {
    let realms = Realms { built_in };

    routes.resource(Scope::Global, "global-config/realms", realms).resource(
        Scope::Realm,
        "realms",
        LegacyRealms(realms),
    )
}

/// Checked content of a realm.
struct Fields {
    name: String,
    parent: RealmPath,
    active: bool,
    aliases: Vec<String>,
    own_keys: bool,
}

fn id_of(path: &str) -> String {
    URL_SAFE_NO_PAD.encode(path)
}

/// Returns the path that an id encodes.
fn path_of(id: &str) -> Result<RealmPath, Error> {
    let bytes = URL_SAFE_NO_PAD.decode(id).ok();
    let path = bytes.and_then(|bytes| String::from_utf8(bytes).ok()).filter(|path| path.starts_with('/'));
    path.map(RealmPath::from).ok_or_else(|| unreadable(id))
}

fn unreadable(path: &str) -> Error {
    Error::new(404, format!("Realm cannot be read: {path}"))
}

fn key(path: &RealmPath) -> DocumentKey {
    DocumentKey::new(&RealmPath::root(), Kind::Realm, path.as_str())
}

fn child(parent: &RealmPath, name: &str) -> RealmPath {
    if *parent == RealmPath::root() { format!("/{name}") } else { format!("{parent}/{name}") }.into()
}

/// Returns the aliases of the top-level realm with their revision, which is 0 if they were never written.
fn top_level_aliases(app: &AppState) -> Result<(LogPosition, Vec<String>), Unreadable> {
    let stored = app.views().cached_with_revision(&TopLevelRealm::key())?;

    Ok(stored.map_or((LogPosition(0), Vec::new()), |(revision, realm)| (revision, realm.aliases.clone())))
}

fn top_level(app: &AppState) -> Result<Item, Error> {
    let (revision, aliases) = top_level_aliases(app)?;
    let content = json!({"parentPath": null, "active": true, "name": "/", "aliases": aliases});

    Ok(Item::new(id_of("/"), Some(revision), content.as_object().cloned().unwrap_or_default()))
}

/// Updates the top-level realm. Its name is `/`, it has no parent and is active; a request may repeat these values.
async fn update_top_level(call: &Call<'_>, id: &str, content: &Object, when: &Match) -> Result<Item, Error> {
    known(content)?;
    let is = |name: &str, allowed: &[Value]| content.get(name).is_none_or(|value| allowed.contains(value));
    if !is("name", &[json!("/")]) || !is("parentPath", &[json!(""), json!("/"), Value::Null]) {
        return Err(Error::bad_request("Realm name in URL does not match realm name in request body"));
    }
    if !is(OWN_KEYS, &[json!(false)]) {
        return Err(Error::bad_request("The top-level realm has the cluster's keys: set ownKeys on the other realms"));
    }
    if !is("active", &[json!(true)]) {
        return Err(Error::bad_request("The top-level realm is always active"));
    }
    let (revision, former) = top_level_aliases(call.app)?;
    let when = match unchanged(when, id, revision)? {
        Precondition::Revision(LogPosition(0)) => Precondition::Absent,
        written => written,
    };
    let wanted = content.get("aliases").map_or_else(|| Ok(former.clone()), aliases)?;
    let root = RealmPath::root();
    may_name(call, &former, &wanted)?;
    check_aliases_free(call, &root, &wanted)?;
    let write = TopLevelRealm::key().put(when, &TopLevelRealm { aliases: wanted.clone() });
    let writes = [vec![write], alias_writes(call, &root, &former, &wanted)?].concat();
    call.write_all(writes).await.map_err(|error| alias_taken(&error).unwrap_or_else(|| error.into()))?;
    top_level(call.app)
}

/// Returns the characters as AM lists a set: `[ , ", #, …]`.
fn forbidden() -> String {
    let listed: Vec<String> = FORBIDDEN.iter().map(char::to_string).collect();
    format!("[{}]", listed.join(", "))
}

fn has_forbidden(text: &str) -> bool {
    text.contains(FORBIDDEN) || text.chars().any(char::is_control)
}

fn check_name(name: &str) -> Result<(), Error> {
    if has_forbidden(name) {
        return Err(Error::bad_request(format!("Realm names cannot contain: {}", forbidden())));
    }
    // `.` and `..` cannot be path elements.
    if name == "." || name == ".." { Err(invalid_name(name)) } else { Ok(()) }
}

fn invalid_name(name: &str) -> Error {
    Error::bad_request(format!("Organization name {name} is invalid"))
}

fn check_alias(alias: &str) -> Result<(), Error> {
    if alias.is_empty() || has_forbidden(alias) {
        return Err(Error::bad_request(format!("Realm alias cannot contain: {}", forbidden())));
    }
    Ok(())
}

fn aliases(value: &Value) -> Result<Vec<String>, Error> {
    let wrong = || Error::bad_request("Wrong parameter type provided in aliases. Expected list");
    let aliases: Option<Vec<String>> =
        value.as_array().ok_or_else(wrong)?.iter().map(|alias| alias.as_str().map(str::to_owned)).collect();
    let aliases = aliases.ok_or_else(wrong)?;
    aliases.iter().try_for_each(|alias| check_alias(alias))?;
    Ok(aliases)
}

impl Fields {
    fn of(content: &Object) -> Result<Self, Error> {
        known(content)?;
        let given = |name: &str| {
            let value = content
                .get(name)
                .filter(|value| !value.is_null() && value.as_str().is_none_or(|s| !s.trim().is_empty()));
            value.ok_or_else(|| Error::bad_request(format!("No {name} parameter provided")))
        };
        let wrong = |name: &str, expected: &str| {
            Error::bad_request(format!("Wrong parameter type provided in {name}. Expected {expected}"))
        };
        let (name, parent) = (given("name")?, given("parentPath")?);
        let (active, listed) = (given("active")?, given("aliases")?);
        let name = name.as_str().ok_or_else(|| wrong("name", "string"))?;
        let parent = parent.as_str().ok_or_else(|| wrong("parentPath", "string"))?;
        let active = active.as_bool().ok_or_else(|| wrong("active", "boolean"))?;
        let aliases = aliases(listed)?;
        check_name(name)?;
        let parent = from_parameter(parent).ok_or_else(|| unreadable(parent))?;
        if child(&parent, name).as_str().len() > MAX_PATH_BYTES {
            return Err(invalid_name(name));
        }
        let own_keys =
            content.get(OWN_KEYS).map_or(Some(false), Value::as_bool).ok_or_else(|| wrong(OWN_KEYS, "boolean"))?;
        Ok(Self { name: name.to_owned(), parent, active, aliases, own_keys })
    }

    fn body(&self) -> Object {
        let body = json!({
            "name": self.name, "parentPath": self.parent.as_str(), "active": self.active, "aliases": self.aliases,
        });
        let mut body = body.as_object().cloned().unwrap_or_default();
        // AM's realms have no such field.
        body.extend(self.own_keys.then(|| (OWN_KEYS.to_owned(), true.into())));
        body
    }

    /// Returns the documents that must exist as long as the realm does.
    fn references(&self) -> Vec<DocumentKey> {
        if self.parent == RealmPath::root() { Vec::new() } else { vec![key(&self.parent)] }
    }
}

/// Refuses unknown members.
fn known(content: &Object) -> Result<(), Error> {
    let valid = ["name", "parentPath", "active", "aliases"];
    match content.keys().find(|name| {
        !valid.contains(&name.as_str()) && !["_id", "_rev", OWN_KEYS, RECOMMENDED_SETTINGS].contains(&name.as_str())
    }) {
        Some(_) => Err(Error::invalid_attribute(valid)),
        None => Ok(()),
    }
}

/// Whether two names or paths are equal, ignoring letter case.
fn is_same(one: &str, other: &str) -> bool {
    one.to_lowercase() == other.to_lowercase()
}

/// Returns the aliases in lower case, for comparison.
fn folded(aliases: &[String]) -> BTreeSet<String> {
    aliases.iter().map(|alias| alias.to_lowercase()).collect()
}

/// Returns the writes that replace the aliases `former` of the realm `own` by `wanted`. They belong to the log entry
/// that writes the realm, so that only one of two realms gets an alias that both want. Removed aliases become free.
fn alias_writes(call: &Call<'_>, own: &RealmPath, former: &[String], wanted: &[String]) -> Result<Vec<Write>, Error> {
    let former = folded(former);
    let wanted = folded(wanted);
    let mut writes = Vec::new();

    for alias in former.difference(&wanted) {
        let key = RealmAlias::key(alias);
        let (reserved, when) = call.app.views().get_for_update(&key)?;
        if reserved.is_some_and(|reserved| reserved.realm == own.as_str()) {
            writes.push(key.delete(when));
        }
    }

    for alias in wanted.difference(&former) {
        let key = RealmAlias::key(alias);
        // The alias was free when it was checked. The precondition ensures that nobody took it since.
        let (_, when) = call.app.views().get_for_update(&key)?;
        writes.push(key.put(when, &RealmAlias { realm: own.as_str().to_owned() }));
    }
    Ok(writes)
}

/// Returns the error for a write that was refused because of an alias.
fn alias_taken(error: &WriteError) -> Option<Error> {
    let WriteError::Rejected(Rejection::Exists(key) | Rejection::Stale { key, .. } | Rejection::Missing(key)) = error
    else {
        return None;
    };
    RealmAlias::name_in(key).map(in_use)
}

fn in_use(alias: &str) -> Error {
    Error::new(409, format!("The realm alias {alias} is already in use."))
}

/// Checks that the caller may change aliases. An alias applies to the whole cluster and can be a host name, so it could
/// redirect users of another realm. A change therefore needs the right to modify the top-level realm.
fn may_name(call: &Call<'_>, former: &[String], wanted: &[String]) -> Result<(), Error> {
    let may = call.signed_in()?.may(Endpoint::Realms, Right::Modify, &RealmPath::root());
    if may || folded(former) == folded(wanted) { Ok(()) } else { Err(Error::insufficient_privileges()) }
}

/// Returns the parent realm; the top-level realm is its own parent.
fn parent_of(path: &RealmPath) -> RealmPath {
    match path.as_str().rsplit_once('/') {
        Some(("", _)) | None => RealmPath::root(),
        Some((parent, _)) => parent.into(),
    }
}

/// Returns the aliases of a stored realm.
fn former_aliases(entry: &Entry) -> Vec<String> {
    listed(entry.json())
}

/// Returns the aliases in the content of a realm.
fn listed(content: &Value) -> Vec<String> {
    let aliases = content.get("aliases").and_then(Value::as_array).into_iter().flatten();
    aliases.filter_map(Value::as_str).map(str::to_owned).collect()
}

/// Checks early that no other realm has these aliases, on this node's state. The write makes the final decision.
fn check_aliases_free(call: &Call<'_>, own: &RealmPath, aliases: &[String]) -> Result<(), Error> {
    let views = call.app.views();
    let holder = |alias: &String| views.realms.alias(alias).unwrap_or_else(RealmPath::root);
    for wanted in aliases {
        let holder = holder(wanted);
        let held = match holder == RealmPath::root() {
            true => top_level_aliases(call.app)?.1,
            false => views.entry(&key(&holder)).map_or_else(Vec::new, |entry| former_aliases(&entry)),
        };
        if let Some(held) = held.iter().find(|held| holder != *own && is_same(held, wanted)) {
            return Err(in_use(held));
        }
    }
    Ok(())
}

impl Resource for Realms {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn actions(&self) -> &'static [Action] {
        &[action::TEMPLATE, action::SCHEMA]
    }

    fn describe(&self) -> Description {
        Description::of(self.shape())
            .titled("Realms", "Their ids are base64url of their paths")
            .written(schema())
            .ids(Ids::Server)
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Realms
    }

    /// Callers with read access see the realm of their login and the realms below it. Administrators of a realm create,
    /// change and delete realms below it, but not that realm itself.
    fn permit(&self, call: &Call<'_>, id: Option<&str>, verb: &Verb) -> Result<(), Error> {
        let caller = call.signed_in()?;
        let path = id.map(path_of).transpose().unwrap_or_default();
        let top = RealmPath::root();
        let may = match (verb, &path) {
            (Verb::Create(content) | Verb::Put(content), None) => {
                let parent = content.get("parentPath").and_then(Value::as_str).and_then(from_parameter);
                caller.may(Endpoint::Realms, Right::Modify, parent.as_ref().unwrap_or(&top))
            }
            (Verb::Read(_), Some(path)) => caller.may(Endpoint::Realms, Right::Read, path),
            (Verb::Read(_) | Verb::Query(_) | Verb::Action(..), _) => {
                caller.may(Endpoint::Realms, Right::Read, caller.realm())
            }
            (_, Some(path)) => caller.may(Endpoint::Realms, Right::Modify, &parent_of(path)),
            (_, None) => caller.may(Endpoint::Realms, Right::Modify, &top),
        };
        if may { Ok(()) } else { Err(Error::insufficient_privileges()) }
    }

    fn put_creates(&self) -> bool {
        false
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        if create.id.is_some() {
            return Err(Error::new(501, "Cannot provide ID for Realm resource"));
        }
        let is_recommended = recommended::are_requested(call);
        let mut content = if is_recommended { recommended::fields() } else { Object::new() };
        content.extend(create.content.clone());

        let mut fields = Fields::of(&content)?;
        // Only for new realms: an existing one may have a name that a later release has reserved.
        if RESERVED.iter().any(|reserved| reserved.eq_ignore_ascii_case(&fields.name)) {
            return Err(invalid_name(&fields.name));
        }
        let stored = |path: &RealmPath| call.app.views().realms.path(path.as_str());
        fields.parent = stored(&fields.parent).ok_or_else(|| unreadable(fields.parent.as_str()))?;
        let path = child(&fields.parent, &fields.name);
        may_name(call, &[], &fields.aliases)?;
        let taken = || create.taken(call, format!("The realm {path} already exists."));
        if stored(&path).is_some() {
            return Err(taken());
        }
        if !realm_purge::advance(call.app, &path).await? {
            return Err(Error::new(
                409,
                format!("The former realm {path} is still being removed. Try again in a minute."),
            ));
        }
        check_aliases_free(call, &path, &fields.aliases)?;
        let inherits_choice = !create.content.contains_key(OWN_KEYS) && call.app.has_own_keys(&fields.parent);
        let fields = Fields { own_keys: fields.own_keys || inherits_choice, ..fields };
        let mut body = fields.body();
        let write = put(key(&path), Precondition::Absent, &Value::Object(body.clone()), fields.references(), false);
        // The realm and its built-in objects are created in one log entry.
        let keys = stores::own_keys(call.app, &path, fields.own_keys).await?;
        let writes = std::iter::once(write).chain((self.built_in)(&path)).chain(keys).collect();
        let mut writes =
            [writes, vec![realm_creation::record(&path)], alias_writes(call, &path, &[], &fields.aliases)?].concat();
        if is_recommended {
            let settings = recommended::add(call, &path, fields.own_keys, &mut writes)?;
            body.insert(RECOMMENDED_SETTINGS.to_owned(), settings.into());
        }
        match call.write_all(writes).await {
            Ok(revision) => Ok(Item::new(id_of(path.as_str()), Some(revision), body)),
            Err(WriteError::Rejected(Rejection::Exists(key))) if !is_record(key.kind) => Err(taken()),
            Err(WriteError::Rejected(Rejection::Dangling(parent))) => Err(unreadable(&parent.id)),
            Err(other) => Err(alias_taken(&other).unwrap_or_else(|| other.into())),
        }
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        let path = path_of(id)?;
        if path == RealmPath::root() {
            return top_level(call.app);
        }
        let entry = call.app.document(&RealmPath::root(), Kind::Realm, path.as_str());
        let entry = entry.ok_or_else(|| unreadable(path.as_str()))?;
        let content = entry.json().as_object().cloned().unwrap_or_default();
        Ok(Item::new(id, Some(entry.document.revision), content))
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        let path = path_of(id)?;
        if path == RealmPath::root() {
            return update_top_level(call, id, content, when).await;
        }
        let entry = call.app.document(&RealmPath::root(), Kind::Realm, path.as_str());
        // frodo imports realms by PUT alone, as it has exported them.
        let is_export = content.get("_id").is_some_and(|own| own == id);
        let describes_it = || Fields::of(content).is_ok_and(|fields| child(&fields.parent, &fields.name) == path);
        if entry.is_none() && is_export && !call.request.headers().contains_key("If-Match") && describes_it() {
            return self.create(call, Create { id: None, content }).await;
        }
        let entry = entry.ok_or_else(|| unreadable(path.as_str()))?;
        let when = unchanged(when, id, entry.document.revision)?;
        known(content)?;
        if content.get("active").is_some_and(|active| !active.is_boolean()) {
            return Err(Error::bad_request("Invalid attribute values"));
        }
        // Omitted members keep their values. Given ones are checked as on creation.
        let mut merged = entry.json().as_object().cloned().unwrap_or_default();
        merged.extend(content.iter().filter(|(name, _)| !name.starts_with('_')).map(|(n, v)| (n.clone(), v.clone())));
        let fields = Fields::of(&merged)?;
        if !is_same(child(&fields.parent, &fields.name).as_str(), path.as_str()) {
            return Err(Error::bad_request("Realm name in URL does not match realm name in request body"));
        }
        let former = former_aliases(&entry);
        may_name(call, &former, &fields.aliases)?;
        check_aliases_free(call, &path, &fields.aliases)?;
        let mut body = entry.json().as_object().cloned().unwrap_or_default();
        body.insert("active".into(), fields.active.into());
        body.insert("aliases".into(), fields.aliases.clone().into());
        if content.contains_key(OWN_KEYS) {
            body.insert(OWN_KEYS.into(), fields.own_keys.into());
        }
        let keys = stores::own_keys(call.app, &path, fields.own_keys).await?;
        // Deactivating the realm invalidates everything issued before; activating it again does not bring it back.
        let turned = realms::state(call.app.views(), &path).active != fields.active;
        let write = put(key(&path), when, &Value::Object(body.clone()), entry.document.references.clone(), turned);
        let writes = [vec![write], Vec::from_iter(keys), alias_writes(call, &path, &former, &fields.aliases)?].concat();
        let revision =
            call.write_all(writes).await.map_err(|error| alias_taken(&error).unwrap_or_else(|| error.into()))?;
        Ok(Item::new(id, Some(revision), body))
    }

    async fn delete(&self, call: &Call<'_>, id: &str, when: &Match) -> Result<Item, Error> {
        let path = path_of(id)?;
        if path == RealmPath::root() {
            return Err(Error::new(401, "Unauthorized-Cannot delete root suffix"));
        }
        let entry = call.app.document(&RealmPath::root(), Kind::Realm, path.as_str());
        let entry = entry.ok_or_else(|| unreadable(path.as_str()))?;
        let command = match unchanged(when, id, entry.document.revision)? {
            // With a revision, delete the realm only if nobody has changed it since.
            revision if *when != Match::Any => {
                Command::RemoveRealm(RemoveRealm { realm: path.clone(), when: revision })
            }
            _ => Command::DeleteRealm(path.clone()),
        };
        match call.app.propose(command, &call.payer, Purpose::EndAccess).await? {
            Outcome::Rejected(Rejection::Referenced { .. }) => {
                Err(Error::new(409, "Sub Organization cannot be deleted. Sub entries exist."))
            }
            Outcome::Rejected(Rejection::Missing(_)) => Err(unreadable(path.as_str())),
            Outcome::Rejected(Rejection::Stale { .. }) => Err(Error::stale(id)),
            Outcome::Rejected(rejection) => Err(rejection.into()),
            Outcome::Written(_) | Outcome::Done | Outcome::Issued { .. } => {
                // The realm is gone in any case, and the leader removes what is left.
                realm_purge::advance(call.app, &path).await.ok();
                let content = entry.json().as_object().cloned().unwrap_or_default();
                Ok(Item::new(id, Some(entry.document.revision), content))
            }
        }
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let of_caller = call.signed_in()?.realm();
        let all = call.collect(Kind::Realm);
        let seen = all.into_iter().filter(|(path, ..)| RealmPath(path.clone()).is_within(of_caller));
        let seen = seen.map(|(path, revision, content)| Item::new(id_of(&path), Some(revision), content));
        let top = (*of_caller == RealmPath::root()).then(|| top_level(call.app)).transpose()?;
        query.answer_all(top.into_iter().chain(seen), Totals::Unpaged)
    }

    async fn action(&self, _: &Call<'_>, id: Option<&str>, name: &str, _: &Object) -> Result<Returned, Error> {
        match (id, name) {
            (None, "template") => Ok(json!({"parentPath": "/", "active": true}).into()),
            (None, "schema") => Ok(schema().into()),
            _ => Err(Error::unsupported_action(name)),
        }
    }
}

fn schema() -> Value {
    let text = |title: &str| json!({"title": title, "type": "string", "required": true});
    json!({
        "type": "object",
        "properties": {
            "name": text("Name"),
            "parentPath": text("Parent"),
            "active": {"title": "Active", "type": "boolean", "required": true},
            (OWN_KEYS): {"title": "Own signing keys", "type": "boolean", "required": false},
            "aliases": {"title": "Aliases", "type": "array", "items": {"type": "string"}, "required": true},
        },
    })
}

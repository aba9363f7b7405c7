//! Resource for the agents of one type.

use super::{
    AgentType, EXISTS, fits,
    former_secret::Former,
    imports,
    inherited_scripts::InheritedScripts,
    naming::{self, Naming},
    overrides, replaced_secrets, secret, tag, typed,
};
use crate::{
    absent_names,
    dependents::Dependents,
    identity::{self, NotCreated, is_taken},
    ownership::{self, Manager, Ownable, client_lists::ClientChange},
    plan,
};
use quorate_app::{
    app::{Purpose, WriteError, delete, put},
    identity::{
        agent_secret::{SECOND_SECRET, VERIFIER},
        agents::{TYPE, marker_key},
        names::{self, Named},
    },
    state::{
        agent_identity::{IDENTITY, NewIdentity, stated_subject},
        holds::{HELD, adds_removal},
        inheritance::{self, INHERITED},
        owners::{self, Memberships, OWNERS},
        policy_identities::AS_FILE,
        principal::{holder, is_name},
        privileges::{Endpoint, Right},
        references::Binder,
        views::{Entry, Row, Views},
    },
};
use quorate_crest::{
    Action, Call, Create, Description, Error, Item, Listing, Match, Object, Query, Resource, Returned, Shape, Totals,
    Verb, action, files, named_schema,
    scan::Rows,
    schema::{AttributePath, InheritingContent, Read, Schema},
};
use quorate_files::{absent::Omissions, clients::table::REMOVE_SECRET};
use quorate_oauth2::uma::removal;
use quorate_policy::api::{Owner, WORKLOADS, comparison::ObjectKind, wire};
use quorate_raft::{DocumentKey, FormatLevel, Kind, Precondition, RealmPath, Rejection, Write, documents::Change};
use quorate_tokens::settings::{
    config::values::{REGISTRATION, Registrant},
    overrides::set_am_defaults,
};
use serde_json::{Map, Value, json};
use std::{borrow::Cow, collections::BTreeSet, sync::Arc};

/// Agents of one type.
pub struct Agents(pub &'static AgentType);

/// Searchable view of the agents of one type. Attributes can have defaults or inherited values, so a filter computes
/// the value of each member that it tests, and no others.
#[derive(Clone)]
pub(super) struct OfType {
    agent_type: &'static AgentType,
    views: Arc<Views>,
    realm: RealmPath,
    scripts: InheritedScripts,
    /// Limits the clients to those of an owner.
    pub(super) limit: Option<Memberships>,
}

impl OfType {
    pub(super) fn new(call: &Call<'_>, agent_type: &'static AgentType) -> Self {
        let (views, scripts) = (call.app.views().clone(), InheritedScripts::if_versioned(call, agent_type));
        let limit = Manager::of(call, Ownable::Client, Right::Read).into_limit();
        Self { agent_type, views, realm: call.realm.clone(), scripts, limit }
    }

    fn naming(&self) -> Naming<'_> {
        Naming { views: &self.views, realm: &self.realm }
    }
}

impl Rows for OfType {
    fn is_id(&self, _: &str) -> bool {
        false // only `_id` is the id
    }

    fn has(&self, row: &Row) -> bool {
        self.agent_type.lists(row) && self.limit.as_ref().is_none_or(|limit| limit.own(&row.entry))
    }

    fn member<'r>(&self, row: &'r Row, member: &str) -> Option<Cow<'r, Value>> {
        if member == "_id" {
            return Some(Cow::Owned((&*row.id).into()));
        }
        self.agent_type.member_of(self.naming(), row, member).map(Cow::Owned)
    }

    fn item(&self, row: &Row) -> Item {
        self.scripts.filled(self.agent_type.plain_of(self.naming(), row))
    }
}

/// Stored agent with its group.
struct Stored {
    key: DocumentKey,
    entry: Arc<Entry>,
    group: Option<Arc<Entry>>,
}

impl Stored {
    fn tag(&self) -> String {
        tag(&self.entry.document.body, self.group.as_ref().map(|group| &*group.document.body))
    }

    fn group(&self) -> Option<&Value> {
        self.group.as_deref().map(Entry::json)
    }

    /// Returns the group from which the agent inherits its status, if it does.
    fn status_from(&self) -> Option<&DocumentKey> {
        inheritance::group_key(&self.entry.document).filter(|_| inheritance::inherits_status(self.entry.json()))
    }
}

/// Additions to a new agent that come from the server, not from the content.
#[derive(Default)]
pub struct ServerAdditions {
    /// Record of the client's registration.
    pub registration: Option<Value>,
    /// Writes of other documents, which succeed or fail together with the agent's.
    pub writes: Vec<Write>,
}

/// New state of an agent.
struct Next {
    body: Value,
    group: Option<(DocumentKey, Arc<Entry>)>,
    secret: Option<String>,
    former_secret: Former,
    removes_secret: bool,
    /// The owners that a file has named, and that were deleted.
    omissions: Omissions,
    /// Owners of a client, and their documents.
    owners: (Vec<Owner>, Vec<DocumentKey>),
}

impl Next {
    fn group(&self) -> Option<&Value> {
        self.group.as_ref().map(|(_, entry)| entry.json())
    }

    fn references(&self) -> Vec<DocumentKey> {
        self.group.iter().map(|(key, _)| key).chain(&self.owners.1).cloned().collect()
    }

    fn status_from(&self) -> Option<&DocumentKey> {
        self.group.as_ref().map(|(key, _)| key).filter(|_| inheritance::inherits_status(&self.body))
    }

    /// Corrects which attributes an owner's client inherits. No value changes.
    fn keep_inheritance(&mut self, before: &Value) -> Result<(), Error> {
        let Some(group) = self.group() else { return Ok(()) };
        let mut whole = inheritance::merged(&self.body, Some(group)).into_owned();
        let inherited = ownership::inherited::after_owner(&whole, before)?;

        if let Some(stored) = whole.as_object_mut() {
            stored.remove(INHERITED);
            inherit(stored, &inherited);
        }
        self.body = whole;
        Ok(())
    }

    /// Adds the hidden members: those of the secret, and the record of the registration. Also returns whether the agent
    /// loses what it had.
    async fn with_hidden(
        mut self,
        call: &Call<'_>,
        key: &DocumentKey,
        before: &Value,
        registration: Option<Value>,
    ) -> Result<(Self, bool), Error> {
        let whole = inheritance::merged(&self.body, self.group());
        let is_client = key.kind == Kind::OAuth2Client;
        let is_suspended = !inheritance::says_active(before) || !inheritance::says_active(&whole);

        let mut past = match is_client && before.is_null() {
            true => replaced_secrets::of_name(call, &key.id)?,
            false => replaced_secrets::of_client(before),
        };
        if is_client {
            replaced_secrets::note_keys(call, &mut past, before, &whole)?;
        }

        let (hidden, ends) = if self.removes_secret {
            (Object::new(), before.get(VERIFIER).is_some())
        } else {
            secret::written(call, self.secret.as_deref(), &whole, before, &self.former_secret, &past).await?
        };
        if let Some(body) = self.body.as_object_mut() {
            body.extend(hidden);
            body.extend(registration.map(|registration| (REGISTRATION.to_owned(), registration)));
        }

        if is_client {
            replaced_secrets::record(call, past, before, &mut self.body, is_suspended);
        }
        Ok((self, ends))
    }

    /// Formats the agent for a single GET.
    fn item(&self, call: &Call<'_>, agent_type: &AgentType, id: &str) -> Item {
        let naming = Naming::of(call);
        let group = self.group.as_ref().map(|(_, entry)| &*entry.document.body);
        let item =
            agent_type.wrapped(naming, id, tag(self.body.to_string().as_bytes(), group), &self.body, self.group());
        self.omissions.listed_in(naming.with_owners(item, &self.owners.0))
    }
}

fn value(body: &Value, (section, name): AttributePath) -> Option<&Value> {
    let group = if section.is_empty() { Some(body) } else { body.get(section) };
    group?.get(name)
}

/// Whether the client omits an attribute's value, so that the server chooses it.
fn says_no_value(given: Option<&Value>) -> bool {
    match given {
        None => true,
        Some(given) => given.get("inherited").and_then(Value::as_bool) == Some(true) && given.get("value").is_none(),
    }
}

impl Agents {
    fn find(&self, call: &Call<'_>, id: &str) -> Result<Stored, Error> {
        let entry = self.0.find(call.app.views(), call.realm, id).ok_or_else(Error::not_found)?;
        let group = inheritance::group(call.app.views(), &entry);
        Ok(Stored { key: DocumentKey::new(call.realm, self.0.kind, id), entry, group })
    }

    fn shown(&self, call: &Call<'_>, id: &str, stored: &Stored) -> Item {
        InheritedScripts::of(call, self.0).filled(self.as_stored(call, id, stored))
    }

    /// Formats the agent without the scripts that it takes from the provider.
    fn as_stored(&self, call: &Call<'_>, id: &str, stored: &Stored) -> Item {
        let naming = Naming::of(call);
        let item = self.0.wrapped(naming, id, stored.tag(), stored.entry.json(), stored.group());
        naming.with_owners(item, &owners::of(&stored.entry))
    }

    /// Computes the new state of the agent from `content`, and checks that the caller may write it.
    fn next(&self, call: &Call<'_>, id: &str, content: &Object, former: Option<&Stored>) -> Result<Next, Error> {
        let mut binder = naming::binder(call, former.map(|former| &*former.entry));
        if self.0.kind != Kind::OAuth2Client {
            return self.settings(call, content, &[], former, &mut binder);
        }
        let mut content = content.clone();
        let workloads = content.remove(WORKLOADS);
        let removal = content.remove(REMOVE_SECRET);
        let second_secret = content.remove(SECOND_SECRET);
        let given = Value::from_iter(content.remove(OWNERS).map(|owners| (OWNERS, owners)));
        let mut given = Owner::list_in(&given).map_err(ownership::invalid)?;
        let mut next = self.settings(call, &content, given.as_deref().unwrap_or_default(), former, &mut binder)?;
        next.removes_secret = secret::is_removed(call, removal.as_ref(), next.secret.as_deref())?;
        if let Some(given) = &mut given {
            binder.bind(given);

            let mut listed = json!({OWNERS: Owner::list_to_json(given)});
            next.omissions = absent_names::omit(call, ObjectKind::Client, &mut listed);
            if !next.omissions.is_empty() {
                *given = Owner::list_in(&listed)?.unwrap_or_default();
            }
        }
        // Dynamic registration has no caller, and its own rules.
        let manager = call
            .caller
            .map_or(Manager::unlimited(call, Ownable::Client), |_| Manager::of(call, Ownable::Client, Right::Modify));
        let before =
            former.map_or(Cow::Owned(Value::Null), |former| inheritance::merged(former.entry.json(), former.group()));
        let former_entry = former.map(|former| &*former.entry);
        if manager.writes_pipeline(&next.body) {
            manager.check_pipeline(id, &next.body, &given.unwrap_or_default(), former_entry)?;
        } else {
            next.owners = manager.next_owners(id, given, former_entry).map_err(|it| next.omissions.renumbered(it))?;
            if let Some(limits) = manager.limits(id, &next.owners.0, former_entry) {
                limits.check_client(&inheritance::merged(&next.body, next.group()), &before)?;
                next.keep_inheritance(&before)?;
            }
        }
        if !next.owners.0.is_empty() {
            next.body[OWNERS] = Owner::list_to_json(&next.owners.0);
        }
        if let Some(workloads) = manager.next_workloads(id, workloads, &next.owners.0, &before)? {
            next.body[WORKLOADS] = workloads;
        }

        let after = inheritance::merged(&next.body, next.group());
        typed::check_inheritance(&next.body)?;
        typed::check_consent(call, &before, &after)?;
        next.former_secret = Former::of_request(second_secret, next.secret.as_deref(), &after)?;

        let lists = |is_handover: bool| ClientChange::between(if is_handover { &after } else { &before }, &after);
        if let Some(holds) = manager.next_holds(id, &before, &after, lists)? {
            next.body[HELD] = holds.to_json();
        }

        binder.record(&mut next.body);
        Ok(next)
    }

    /// Computes the new settings of the agent from `content`.
    fn settings(
        &self,
        call: &Call<'_>,
        content: &Object,
        owners: &[Owner],
        former: Option<&Stored>,
        binder: &mut Binder<'_>,
    ) -> Result<Next, Error> {
        let InheritingContent { own: Read { stored, secret }, mut inherited } = self.0.schema.read_heir(content)?;
        self.0.check(call, content, &stored)?;
        naming::check_reuse(call, &stored, owners, former.map(|former| &*former.entry))?;
        let mut stored = naming::bound(call, binder, stored, former.map(|former| &*former.entry));
        if let Some(former) = former {
            let shown = inheritance::merged(former.entry.json(), former.group());
            InheritedScripts::of(call, self.0).keep_unset(&shown, &mut stored);
            super::redirects::warn_of_remaining_prefixes(call, &shown, &stored);
        }
        // A unique attribute cannot be inherited.
        inherited.retain(|(_, name)| self.0.unique.is_none_or(|unique| unique.name != *name));
        let place = self.0.group_place();
        let name = place.and_then(|(section, name)| {
            Schema::section_mut(&mut stored, section)?.get(name)?.as_str().map(str::to_owned)
        });
        let group = match name {
            Some(name) => {
                let key = self.0.group_key(call.realm, &name);
                let entry = call.app.views().entry(&key).ok_or_else(|| Error::invalid_value("Group"))?;
                inherit(&mut stored, &inherited);
                Some((key, entry))
            }
            None => {
                if let Some(former) = former {
                    self.keep(&mut stored, content, former);
                }
                None
            }
        };
        if self.0.kind == Kind::Agent {
            stored.insert(TYPE.to_owned(), self.0.id.into());
        }
        if self.0.kind == Kind::OAuth2Client && call.app.format_level() < FormatLevel::L4 {
            set_am_defaults(&mut stored);
        }
        Ok(Next {
            body: Value::Object(stored),
            group,
            secret,
            former_secret: Former::BySettings,
            removes_secret: false,
            omissions: Omissions::default(),
            owners: Default::default(),
        })
    }

    /// Keeps values that the agent inherited from its former group as its own, unless the client sends others.
    fn keep(&self, stored: &mut Object, content: &Object, former: &Stored) {
        let body = former.entry.json();
        let had: BTreeSet<(&str, &str)> = inheritance::inherited(body).collect();
        let whole = inheritance::merged(body, former.group());
        let kept = |place: &AttributePath| had.contains(place) && says_no_value(Schema::given(content, *place));
        for place in self.0.schema.heritable().filter(kept) {
            let (section, name) = place;
            match (Schema::section_mut(stored, section), value(&whole, place)) {
                (Some(own), Some(value)) => drop(own.insert(name.to_owned(), value.clone())),
                (Some(own), None) => drop(own.remove(name)),
                (None, _) => {}
            }
        }
    }

    /// Creates an agent, together with what the server adds.
    ///
    /// # Errors
    /// As [`Resource::create`].
    pub async fn create_with(
        &self,
        call: &Call<'_>,
        create: Create<'_>,
        beside: ServerAdditions,
    ) -> Result<Item, Error> {
        let id = create.id.or_else(|| create.content.get("_id").and_then(Value::as_str));
        let id = id.filter(|id| is_name(id)).ok_or_else(|| Error::invalid_value("Name"))?;
        // Check this before hashing the secret, which is slow: a PUT of an existing agent comes here before it becomes
        // an update.
        if self.find(call, id).is_ok() {
            return Err(create.taken(call, EXISTS));
        }
        let name = identity::new_name(id, "Name")?;
        // Always 409, because an update would fail too.
        let in_use = || Error::new(409, format!("The name {id} is in use in this realm"));
        let wanted = Named::Agent(self.0.kind);
        let is_user_name = holder(call.app.views(), call.realm, Kind::User, id).is_some();
        if is_user_name || is_taken(call, id, wanted) || call.app.document(call.realm, self.0.kind, id).is_some() {
            return Err(in_use());
        }
        let next = self.next(call, id, create.content, None)?;
        let is_registered = beside.registration.is_some();
        let key = DocumentKey::new(call.realm, self.0.kind, id);
        let (mut next, _) = next.with_hidden(call, &key, &Value::Null, beside.registration).await?;
        // The deletion of a former client of this name may have been interrupted.
        removal::of_server(call.app, &key).await?;

        // A registered client must not leave anything behind. Its id is a new UUID, or a URL that stands for one party.
        let mut of_identity = Vec::new();
        if !is_registered {
            let NewIdentity { successor, writes } = NewIdentity::next(call.app.views(), call.realm, name);
            if let Some(successor) = successor {
                next.body[IDENTITY] = json!(successor);
            }
            of_identity = writes;
            of_identity.extend(names::reserve_spellings(call.app.views(), &key));
        }

        let mut writes = vec![put(key.clone(), Precondition::Absent, &next.body, next.references(), false)];
        writes.extend(of_identity);
        writes.extend(self.markers(call, id, None, Some(&next.body)));
        writes.extend(subject_reservation(call, &key, &next.body)?);
        writes.extend(beside.writes);
        if let Err(error) = identity::create_all(call, writes, id, wanted).await {
            return Err(match error {
                NotCreated::Taken => in_use(),
                NotCreated::Other(error) => create.refused(call, self.refused(error)?, EXISTS),
            });
        }
        super::numbered_subject::warn(call, &key);
        Ok(InheritedScripts::of(call, self.0).filled(next.item(call, self.0, id)))
    }

    /// Replaces the content of an agent, and the record of its registration if there is a new one.
    ///
    /// # Errors
    /// As [`Resource::update`].
    pub async fn update_with(
        &self,
        call: &Call<'_>,
        id: &str,
        content: &Object,
        when: &Match,
        registration: Option<Value>,
    ) -> Result<Item, Error> {
        let former = self.find(call, id)?;
        fits(when, id, &former.tag())?;
        let next = self.next(call, id, content, Some(&former))?;
        overrides::warn_of_activated(call, former.entry.json(), &next.body);
        let registration = registration.or_else(|| former.entry.json().get(REGISTRATION).cloned());
        let before = inheritance::merged(former.entry.json(), former.group());
        let (mut next, renewed) = next.with_hidden(call, &former.key, &before, registration).await?;
        if let Some(identity) = former.entry.json().get(IDENTITY) {
            next.body[IDENTITY] = identity.clone();
        }
        let was_active = inheritance::is_active(former.entry.json(), former.group());
        let turned = was_active != inheritance::is_active(&next.body, next.group());
        // The group's generation no longer applies. Advance the agent's own generation, or tokens invalidated by the
        // group's would become valid again.
        let left = former.status_from().is_some_and(|group| Some(group) != next.status_from());
        let when = Precondition::Revision(former.entry.document.revision);
        let mut writes = vec![put(former.key.clone(), when, &next.body, next.references(), renewed || turned || left)];
        // The new state was computed from this revision of the group, so the write requires it.
        writes.extend(next.group.as_ref().map(|(key, group)| Write {
            key: key.clone(),
            when: Precondition::Revision(group.document.revision),
            change: Change::Keep,
        }));
        writes.extend(self.markers(call, id, Some(former.entry.json()), Some(&next.body)));
        writes.extend(subject_reservation(call, &former.key, &next.body)?);
        let ends_access = renewed || turned || adds_removal(&before, &next.body);
        let dependents = Dependents::of_update(call.app.views(), &former.key);
        if let Err(error) = call.write_for(Purpose::of_edit(ends_access), writes).await {
            return Err(self.refused(error)?.into());
        }
        dependents.warn(call);
        removal::of_server(call.app, &former.key).await?;
        Ok(InheritedScripts::of(call, self.0).filled(next.item(call, self.0, id)))
    }

    /// Returns the writes that reserve the value of the unique attribute for one agent.
    fn markers(&self, call: &Call<'_>, id: &str, former: Option<&Value>, next: Option<&Value>) -> Vec<Write> {
        let Some(unique) = self.0.unique else {
            return Vec::new();
        };
        let of = |body: Option<&Value>| body.and_then(|body| Some(body.get(unique.name)?.as_str()?.to_owned()));
        let (former, next) = (of(former), of(next));
        if former == next {
            return Vec::new();
        }
        let key = |value: String| marker_key(call.realm, self.0.id, &value);
        let gone = former.map(|value| delete(key(value), Precondition::Present));
        let new = next.map(|value| put(key(value), Precondition::Absent, &json!({"agent": id}), Vec::new(), false));
        gone.into_iter().chain(new).collect()
    }

    /// Converts a refusal to this resource's error text, if it has one.
    fn refused(&self, error: WriteError) -> Result<WriteError, Error> {
        match (&error, self.0.unique) {
            (WriteError::Rejected(Rejection::Exists(key)), Some(unique)) if !is_name(&key.id) => {
                Err(Error::invalid_value(unique.label))
            }
            (WriteError::Rejected(Rejection::Dangling(key) | Rejection::Missing(key)), _)
                if key.kind == Kind::AgentGroup =>
            {
                Err(Error::invalid_value("Group"))
            }
            _ => Ok(error),
        }
    }
}

/// Returns the writes that reserve a client's `serviceAccountSubject`, so that no user can get the same claim `sub`.
fn subject_reservation(call: &Call<'_>, client: &DocumentKey, body: &Value) -> Result<Vec<Write>, Error> {
    let is_own = |subject: &str| body[IDENTITY]["subject"] == subject;
    let Some(subject) = stated_subject(body).filter(|subject| !is_own(subject)) else { return Ok(Vec::new()) };
    if !is_name(subject) {
        return Err(Error::invalid_value("Service Account Subject"));
    }

    names::reserve_client_subject(call.app.views(), client, subject).ok_or_else(|| {
        Error::new(
            409,
            "The serviceAccountSubject belongs to a user or another client: choose another, or delete that client",
        )
    })
}

/// Records the inherited attributes and removes their own values.
fn inherit(stored: &mut Object, inherited: &[AttributePath]) {
    let mut names: Map<String, Value> = Map::new();
    for (section, name) in inherited {
        if let Some(own) = Schema::section_mut(stored, section) {
            own.remove(*name);
        }
        if let Some(names) = names.entry(*section).or_insert_with(|| json!([])).as_array_mut() {
            names.push((*name).into());
        }
    }
    if !names.is_empty() {
        stored.insert(INHERITED.to_owned(), Value::Object(names));
    }
}

impl Resource for Agents {
    fn versioned(&self, realm: &RealmPath, id: &str) -> Option<DocumentKey> {
        Some(DocumentKey::new(realm, self.0.kind, id))
    }

    fn complete_version(&self, call: &Call<'_>, version: &mut Object, current: &Object) {
        if self.0.kind == Kind::OAuth2Client {
            Manager::of(call, Ownable::Client, Right::Modify).complete_version(version, current);
        }
    }

    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn actions(&self) -> &'static [Action] {
        const OF_AGENTS: &[Action] =
            &[action::SCHEMA, action::TEMPLATE, action::GET_TYPE, action::DESCENDANTS.on_instance()];
        const OF_CLIENTS: &[Action] = &[
            action::SCHEMA,
            action::TEMPLATE,
            action::GET_TYPE,
            action::DESCENDANTS.on_instance(),
            Action::new("compareImported", Right::Modify, "Compares clients of another system with the stored ones"),
            Action::new("listImported", Right::Read, "The clients that imports have created"),
            plan::ACTION,
        ];

        if self.0.kind == Kind::OAuth2Client { OF_CLIENTS } else { OF_AGENTS }
    }

    fn describe(&self) -> Description {
        let mut schema = self.0.schema.json_schema();
        if self.0.kind == Kind::OAuth2Client {
            let owner = named_schema::inlined(&named_schema::of::<wire::Owner>());
            schema["properties"][OWNERS] = json!({"type": "array", "items": owner, "description": "Who may manage it"});

            let workload = named_schema::inlined(&named_schema::of::<wire::WorkloadSelector>());
            schema["properties"][WORKLOADS] =
                json!({"type": "array", "items": workload, "description": "Workloads that authenticate as it"});
            schema["properties"][REMOVE_SECRET] =
                json!({"type": "boolean", "writeOnly": true, "description": "Removes the secret and its predecessor"});
            schema["properties"][SECOND_SECRET] = json!({
                "type": "string", "format": "password", "writeOnly": true, "nullable": true,
                "description": "With userpassword: the only other secret that may go on working, or null for none",
            });
        }

        Description::of(self.shape())
            .titled(
                self.0.name,
                "Values are plain or `{\"inherited\": false, \"value\": …}`, and wrapped when one is read alone",
            )
            .written(schema)
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Agents
    }

    fn permit(&self, call: &Call<'_>, id: Option<&str>, verb: &Verb) -> Result<(), Error> {
        match self.0.kind {
            Kind::OAuth2Client => Manager::permit(call, Ownable::Client, id, verb),
            _ => call.permits(Endpoint::Agents, verb),
        }
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        self.create_with(call, create, ServerAdditions::default()).await
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        let stored = self.find(call, id)?;
        let mut item = self.shown(call, id, &stored);

        if self.0.kind == Kind::OAuth2Client && call.params.get(AS_FILE) == Some("true") {
            let protected = ownership::protected_fields::of_client(call, &stored.entry);
            item.content.insert(files::PROTECTED_FIELDS.to_owned(), json!(protected));
        }
        Ok(item)
    }

    async fn read_version(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        let stored = self.find(call, id)?;
        Ok(self.as_stored(call, id, &stored))
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        self.update_with(call, id, content, when, None).await
    }

    async fn delete(&self, call: &Call<'_>, id: &str, when: &Match) -> Result<Item, Error> {
        let stored = self.find(call, id)?;
        fits(when, id, &stored.tag())?;

        let manager = Manager::of(call, Ownable::Client, Right::Modify);
        if call.caller.is_some() {
            manager.check_owner(id, &stored.entry)?;
        }
        manager.check_deletion(&inheritance::merged(stored.entry.json(), stored.group()))?;

        let revision = Precondition::Revision(stored.entry.document.revision);
        let mut writes = vec![delete(stored.key.clone(), revision)];
        writes.extend(self.markers(call, id, Some(stored.entry.json()), None));
        // Clients that anybody can add get no tokens of their own, and must not leave anything behind.
        let record = &stored.entry.json()[REGISTRATION];
        if !record.is_object() || record["by"] == Registrant::Authorized.name() {
            let is_reusable = manager.leaves_name_to_owners(stored.entry.json());
            let may_reuse = if is_reusable { manager.last_owners(&stored.entry) } else { Vec::new() };
            writes.push(names::agent_tombstone(&stored.key, &may_reuse, is_reusable && files::is_complete(call)));

            if self.0.kind == Kind::OAuth2Client {
                writes.extend(replaced_secrets::on_deletion(call, id, stored.entry.json()));
            }
        }

        // A client that deletes its own registration is not told the names of other objects.
        let dependents = call.caller.map(|_| Dependents::of_deletion(call.app.views(), &stored.key));
        call.write_all(writes).await?;
        dependents.unwrap_or_default().warn(call);

        removal::of_server(call.app, &stored.key).await?;
        Ok(self.shown(call, id, &stored))
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let of_type = OfType::new(call, self.0);
        let only_owned = of_type.limit.is_some();

        let listing = query.search(call.app.rows(call.realm, self.0.kind), of_type, Totals::Exact).await?;
        Ok(Listing { only_owned, ..listing })
    }

    async fn action(&self, call: &Call<'_>, id: Option<&str>, name: &str, body: &Object) -> Result<Returned, Error> {
        let is_client = self.0.kind == Kind::OAuth2Client;
        match (id, name) {
            (None, "compareImported") if is_client => Ok(Box::pin(imports::compare(call, body)).await?.into()),
            (None, "listImported") if is_client => Ok(imports::list(call, body)?.into()),
            (Some(id), "plan") if is_client => {
                Box::pin(plan::run(self, ObjectKind::Client, call, id, body)).await.map(Into::into)
            }
            (None, "template") => {
                let mut template = self.0.schema.template();
                InheritedScripts::of(call, self.0).fill(&mut template);
                Ok(Value::Object(template).into())
            }
            (None, "schema") => Ok(self.0.schema.explained(|_| None).into()),
            (None, "getType") => Ok(self.0.marker().into()),
            // An agent has no subresources.
            (Some(_), "nextdescendents") => Ok(json!({"result": []}).into()),
            _ => Err(Error::unsupported_action(name)),
        }
    }
}

#[cfg(test)]
mod tests;

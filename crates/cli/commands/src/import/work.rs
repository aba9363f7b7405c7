//! Import of individual objects: compares each with the server's version and writes it if necessary.
//!
//! | topic                                                        | where             |
//! |--------------------------------------------------------------|-------------------|
//! | deciding what to do, without writing                         | `Work::plan`      |
//! | removing and reporting members that the server does not know | `without`         |
//! | retrying while the server is unavailable                     | [`Work::persist`] |

use super::{
    confirmation::{self, Change, Confirmations},
    exported,
    identities::{self, Identities, UNIVERSAL_ID},
    journeys::Journeys,
    notices::Notices,
    omitted_fields::{self, Incomplete},
    policies,
    rejection::Rejection,
    restrictions::{Obstacle, Restrictions, needs_placeholder},
};
use crate::{
    admin::{Expected, Reply, RetryTimer, SecretCheck, Session, Unreachable},
    transfer::{
        Item, Kind, Realm, Shape,
        compare::{self, Described, Difference},
        declarations::{Version, clients, issuers},
        frodo::path_of_realm,
        placeholder_script::{Placeholder, is_placeholder},
        references,
        report::{Entry, Verdict},
    },
};
use quorate_app::{
    identity::{
        agent_secret::SECOND_SECRET,
        workloads::config::{BEARER_TOKEN, HAS_BEARER_TOKEN},
    },
    state::{
        groups::declared::PRUNABLE,
        owners::OWNERS,
        user_profile::{self, Status},
    },
};
use quorate_authn::journey::unsupported::note_on_node;
use quorate_crest::{
    Object,
    files::{OMITTED, OmittedEntry, RECOMMENDED, RECOMMENDED_SETTINGS},
    reused_names,
};
use quorate_crypto::password_schemes;
use quorate_files::{ObjectKind, clients::table::REMOVE_SECRET, groups};
use serde::Deserialize;
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
};

/// Maximum number of wrong secrets that are tried, because each counts as a failed login. Later secrets are written
/// without a check.
const MAX_WRONG_SECRETS: usize = 2;

/// Maximum number of attempts to write an object without unknown members.
const ATTEMPTS: usize = 24;

/// State of the import.
pub struct Work {
    session: Session,
    described: BTreeMap<(String, Option<String>), Rc<Described>>,
    /// Realms that exist or are in the files.
    realms: BTreeSet<Realm>,
    restrictions: Restrictions,
    journeys: Journeys,
    identities: Identities,
    wrong_secrets: usize,
    /// Intended result for the current object, if the server stopped responding. The write may have succeeded.
    underway: Option<Verdict>,
    /// Server's version of the current object before it was written; empty if there was none.
    former: Object,
    details: Details,
    notices: Notices,
    confirmations: Confirmations,
}

/// What is known about the current object besides its entry in the report.
#[derive(Default)]
pub struct Details {
    /// Describes the entries that the server has left out, because they name something that does not exist.
    pub omissions: Vec<String>,
    /// Describes the settings that a new realm has got.
    pub realm_settings: Vec<String>,
    /// Whether other sources may declare it too.
    pub can_be_shared: bool,
    /// Why its write has failed.
    pub rejection: Option<Rejection>,
    /// The field of its file at which it has failed, if that is known.
    pub failed_field: Option<String>,
}

/// Action for an object.
enum Plan {
    Create,
    Update,
    Nothing,
    Cannot(Verdict, String),
}

impl Work {
    /// Creates the initial state. `realms` exist or are in the files.
    pub fn new(session: Session, realms: BTreeSet<Realm>, restrictions: Restrictions) -> Self {
        Self {
            session,
            described: BTreeMap::new(),
            realms,
            restrictions,
            journeys: Journeys::default(),
            identities: Identities::default(),
            wrong_secrets: 0,
            underway: None,
            former: Object::new(),
            details: Details::default(),
            notices: Notices::default(),
            confirmations: Confirmations::default(),
        }
    }

    /// Imports an object. If the server does not respond for a while, the import of this object starts again and
    /// detects what was already written.
    ///
    /// # Errors
    /// If the server does not respond for too long.
    pub fn persist(&mut self, item: &Item) -> Result<Entry, Unreachable> {
        (self.underway, self.former) = (None, Object::new());
        self.details = Details::default();
        let obstacle = match self.restrictions.obstacle(item) {
            Some(Obstacle { why, prevents_write: true }) => return Ok(Entry::new(item, Verdict::Failed, [why])),
            other => other,
        };

        let mut entry = self.retried(item)?;
        if entry.verdict == Verdict::Failed
            && !is_placeholder(&item.body)
            && let Some(placeholder) = Placeholder::of(item).and_then(|script| script.into_item(&item.realm))
            && needs_placeholder(&mut self.session, &item.realm, &item.id)?
            && self.retried(&placeholder)?.verdict != Verdict::Failed
        {
            entry.notes.extend(placeholder.notes);
        }

        if let Some(obstacle) = obstacle {
            entry.verdict = Verdict::Failed;
            entry.notes.push(obstacle.why);
        }
        Ok(entry)
    }

    fn retried(&mut self, item: &Item) -> Result<Entry, Unreachable> {
        let mut patience = RetryTimer::default();
        loop {
            match self.item(item.clone()) {
                Ok(entry) => {
                    let has_realm = self.knows_realm(&item.realm);
                    self.restrictions.record(item, has_realm && entry.verdict == Verdict::Failed);
                    return Ok(entry);
                }
                Err(error) => patience.wait_after(error)?,
            }
        }
    }

    /// Leaves an object out.
    ///
    /// # Errors
    /// If the server does not respond.
    pub fn skip(&mut self, item: &Item) -> Result<(), Unreachable> {
        self.restrictions.skip(&mut self.session, item)
    }

    /// Whether a realm exists or is in the files.
    pub fn knows_realm(&self, realm: &str) -> bool {
        self.realms.contains(realm)
    }

    /// Returns the session.
    pub fn session(&mut self) -> &mut Session {
        &mut self.session
    }

    /// Returns the identities of the users and groups that were imported.
    pub const fn identities(&mut self) -> &mut Identities {
        &mut self.identities
    }

    /// Returns what is known about the parts of journeys.
    pub const fn journeys(&mut self) -> &mut Journeys {
        &mut self.journeys
    }

    /// Returns the version that the server had of the last object; empty if it had none.
    pub const fn former(&self) -> &Object {
        &self.former
    }

    /// Returns what else is known about the last object.
    pub const fn details(&self) -> &Details {
        &self.details
    }

    /// Sets the values of `--confirm`.
    pub fn confirm(&mut self, names: &[String]) {
        self.confirmations = Confirmations::of(names);
    }

    /// Returns the [errors](Confirmations::errors) for a change that needs confirmation for these reasons.
    pub fn unconfirmed(&mut self, change: &Change<'_>, version: Version, reasons: Vec<String>) -> Vec<String> {
        self.confirmations.errors(change, version, reasons, &mut self.notices)
    }

    /// Returns the notices about files without a version.
    pub const fn notices(&mut self) -> &mut Notices {
        &mut self.notices
    }

    /// Returns the server's version of an object; null if it has none.
    ///
    /// # Errors
    /// If the server does not respond.
    pub fn stored(&mut self, item: &Item) -> Result<Value, Unreachable> {
        if item.is_short_group() {
            // With the members from all sources, so that a report shows who really joins and leaves.
            let reply = self.session.send("GET", &item.path(), item.kind.version, None)?;
            return Ok(groups::reported(if reply.is_ok() { reply.json } else { Value::Null }));
        }

        let reply = self.session.send("GET", &item.file_path(), item.kind.version, None)?;
        Ok(if reply.is_ok() { reply.json } else { Value::Null })
    }

    fn item(&mut self, mut item: Item) -> Result<Entry, Unreachable> {
        if item.kind.shape == Shape::Realm {
            return self.realm(&item);
        }
        if !self.realms.contains(&item.realm) {
            let remedy = if item.origin.is_some() { CREATE_REALM } else { "" };
            let why = format!("there is no realm {}{remedy}", item.realm);
            return Ok(Entry::new(&item, Verdict::Failed, [why]));
        }
        if identities::is_principal(&item)
            && let Err(why) = self.identities.resolve(&mut self.session, &mut item)?
        {
            return Ok(Entry::new(&item, Verdict::Failed, [why]));
        }
        if !self.confirmations.has(item.kind, &item.id) && self.identities.keep_deleted(&mut self.session, &item)? {
            let remedy = format!("--restore-deleted or --confirm {} creates it again", item.id);
            let note = format!("it was deleted here, and stays deleted; {remedy}");
            return Ok(Entry::new(&item, Verdict::Unchanged, [note]));
        }
        match omitted_fields::complete(&mut self.session, &mut item, &mut self.notices)? {
            Ok(can_be_shared) => self.details.can_be_shared = can_be_shared,
            Err(Incomplete { field, notes }) => {
                self.details.failed_field = field;
                return Ok(Entry::new(&item, Verdict::Failed, notes));
            }
        }
        let (mut plan, mut notes) = self.plan(&mut item)?;
        // An apply also records an unchanged object, and the next one trusts that record.
        let takes_it = matches!(plan, Plan::Update) || self.session.compares_secrets();
        if let Some(why) = self.identities.objection_to_update(&item).filter(|_| takes_it) {
            plan = failed(why);
        }
        if matches!(plan, Plan::Create | Plan::Update)
            && (item.version() == Version::Two || item.kind.is(ObjectKind::Restriction))
            && !self.session.compares_secrets()
        {
            let errors = self.unconfirmed_import(&item)?;
            if !errors.is_empty() {
                return Ok(Entry::new(&item, Verdict::Failed, errors));
            }
        }
        let verdict = match plan {
            Plan::Cannot(verdict, why) => {
                notes.push(why);
                verdict
            }
            Plan::Nothing => {
                let verdict = self.underway.take().unwrap_or(Verdict::Unchanged);
                notes.extend((verdict == Verdict::Created && needs_password(&item)).then(|| NO_PASSWORD.to_owned()));
                verdict
            }
            Plan::Create | Plan::Update => {
                notes.retain(|note| note == UNCOMPARED || note == exported::STAYS_INACTIVE);
                let create = matches!(plan, Plan::Create);
                let done = if create { Verdict::Created } else { Verdict::Updated };
                self.underway.get_or_insert(done);
                match self.write(&item, create, &mut notes)? {
                    Ok(()) if !create && self.is_as_before(&item)? => Verdict::Unchanged,
                    Ok(()) => done,
                    Err(rejection) => {
                        notes.push(rejection.note(&item));
                        self.details.failed_field = rejection.field_in_file().map(str::to_owned);
                        self.details.rejection = Some(rejection);
                        Verdict::Failed
                    }
                }
            }
        };
        let is_there = matches!(verdict, Verdict::Created | Verdict::Updated | Verdict::Unchanged);
        self.journeys.record(&item, &Entry::new(&item, verdict, notes.clone()));

        let mut found = Vec::new();
        match item.kind.member {
            _ if is_there && item.kind.is(ObjectKind::WorkloadIssuer) && issuers::lacks_token(&item.body) => {
                let has_token = self.stored(&item)?[HAS_BEARER_TOKEN] == true;
                found.extend((!has_token).then(|| NO_BEARER_TOKEN.to_owned()));
            }
            "nodes" if is_there => found.extend(note_on_node(item.subtype.as_deref().unwrap_or_default(), &item.body)),
            "policy" if is_there => found = policies::notes(&mut self.session, &item, &self.realms)?,
            "authenticationModules" => found.extend(self.journeys.module(&item, is_there)),
            "authenticationChains" if is_there => found.extend(self.journeys.chain(&item)),
            "trees" if is_there => found = self.journeys.tree(&mut self.session, &item)?,
            _ => {}
        }
        for note in found {
            // The server may have said the same, or its beginning, when the object was written.
            notes.retain(|told| !note.starts_with(told));
            notes.push(note);
        }
        Ok(Entry::new(&item, verdict, notes))
    }

    /// Returns the errors for the write of an import, if it lacks a confirmation.
    fn unconfirmed_import(&mut self, item: &Item) -> Result<Vec<String>, Unreachable> {
        let edited = self.confirmations.edited_fields(&mut self.session, item)?;

        // Comparing a client's secret counts as a login, and a bearer token cannot be compared.
        let is_secret_edited = edited.as_ref().is_some_and(|edited| edited.contains("secret"));
        let sets_secret = has_secret(item)
            && (item.kind.exact || (is_secret_edited && !self.has_its_secret(item, &mut Vec::new())?));

        let before = if self.former.is_empty() { Value::Null } else { self.former.clone().into() };
        let after = Value::Object(item.body.clone());
        let change = Change { kind: item.kind, id: &item.id, before: &before, after: &after, sets_secret };

        let reasons = confirmation::before_write(&mut self.session, item, &change, edited.as_ref())?;
        Ok(self.unconfirmed(&change, item.version(), reasons))
    }

    /// Whether a write has changed nothing, because the file only spells its values differently than the server.
    fn is_as_before(&mut self, item: &Item) -> Result<bool, Unreachable> {
        // A user keeps its revision if it already has the hash, and a client if it already has its secrets.
        let has_hash = item.kind.member == "user" && secret(&item.body).and_then(password_schemes::of).is_some();
        if has_hash || item.body.contains_key(SECOND_SECRET) {
            return Ok(self.stored(item)?.get("_rev") == self.former.get("_rev"));
        }
        if exported::absent_members(item, &self.former).is_some() {
            let mut stored = self.stored(item)?;
            stored["_rev"] = self.former.get("_rev").cloned().unwrap_or_default();
            return Ok(stored.as_object() == Some(&self.former));
        }
        let has_secret = item.body.keys().any(|name| references::is_secret(item.kind, name));
        if !item.kind.exact || has_secret || self.session.compares_secrets() {
            return Ok(false);
        }
        let stored = self.stored(item)?;
        let is_same = |stored| Difference::of(item.kind, stored, &self.former, &Described::default()).is_none();
        Ok(stored.as_object().is_some_and(is_same))
    }

    /// Decides what to do with an object, and returns notes for the report.
    fn plan(&mut self, item: &mut Item) -> Result<(Plan, Vec<String>), Unreachable> {
        let reply = self.session.send("GET", &item.file_path(), item.kind.version, None)?;
        if reply.status == 403 {
            return Ok((failed(Rejection::of(item, &reply).note(item)), Vec::new()));
        }
        if reply.has_no_endpoint() && item.kind.exact && item.origin.is_some() {
            let why = format!("this server's release has no {}: upgrade it", item.kind.path);
            return Ok((failed(why), Vec::new()));
        }
        // The server stores nodes and modules of any type.
        if reply.has_no_endpoint() && !matches!(item.kind.member, "nodes" | "authenticationModules") {
            let name = if item.kind.shape == Shape::Service { &item.id } else { item.kind.name };
            let what = item.subtype.as_deref().unwrap_or(name);
            return Ok((
                Plan::Cannot(Verdict::Unsupported, format!("this server has nothing like {what}")),
                Vec::new(),
            ));
        }
        match reply.status {
            200 => {}
            404 if item.kind.member == "secret" => {
                return Ok((Plan::Cannot(Verdict::Unsupported, without_value(item)), Vec::new()));
            }
            404 => return Ok((placeholders_in(item).map_or(Plan::Create, failed), Vec::new())),
            _ => return Ok((Plan::Cannot(Verdict::Failed, reply.message()), Vec::new())),
        }
        let current = reply.json.as_object().cloned().unwrap_or_default();
        // Release 0.4 would also remove the members that other systems have given.
        if item.is_short_group() && !current.contains_key(PRUNABLE) {
            return Ok((failed("this server's release has no groups in API files: upgrade it".to_owned()), Vec::new()));
        }

        let kept_block = exported::limit_to_administrators_facts(item, &current);
        let item = &*item;

        let described = self.described(item)?;
        let compared = comparable(item, current.clone(), &item.body);
        let found = Difference::of(item.kind, &item.body, &compared, &described);
        let is_there = found.is_none()
            && ![REMOVE_SECRET, SECOND_SECRET].iter().any(|member| item.body.contains_key(*member))
            && exported::absent_members(item, &current).is_none();
        // A trial of files tells whether a write has changed anything, so doubts are settled by writing.
        let is_doubtful = secret(&item.body).is_some() || (found.is_open && !merges(item.kind));
        let mut notes: Vec<String> = found.notes().chain(kept_block).collect();
        let plan = match is_there {
            true if item.kind.exact => Plan::Nothing,
            true if self.session.compares_secrets() && !is_doubtful => Plan::Nothing,
            true if self.session.compares_secrets() => placeholders_in(item).map_or(Plan::Update, failed),
            true if signs_in_no_more(item, &current) => {
                notes.extend(secret(&item.body).map(|_| UNTRIED.to_owned()));
                Plan::Nothing
            }
            true if self.has_its_secret(item, &mut notes)? => Plan::Nothing,
            _ => placeholders_in(item).map_or(Plan::Update, failed),
        };
        self.former = match plan {
            Plan::Update if item.is_short_group() => self.stored(item)?.as_object().cloned().unwrap_or_default(),
            _ => current,
        };
        Ok((plan, notes))
    }

    /// Returns the server's description of a kind of object. Each is requested only once.
    ///
    /// # Errors
    /// If the server does not respond.
    pub fn described(&mut self, item: &Item) -> Result<Rc<Described>, Unreachable> {
        if !item.kind.described {
            return Ok(Rc::default());
        }
        // Each service has its own description.
        let own = if item.kind.shape == Shape::Service { Some(item.id.clone()) } else { item.subtype.clone() };
        let path = match item.kind.shape {
            Shape::Service | Shape::Singleton => item.path(),
            Shape::Collection | Shape::Realm => item.kind.collection(&item.realm, item.subtype.as_deref()),
        };
        let key = (item.kind.member.to_owned(), own);
        if let Some(known) = self.described.get(&key) {
            return Ok(known.clone());
        }
        let mut ask = |action: &str| -> Result<Option<Object>, Unreachable> {
            let reply =
                self.session.send("POST", &format!("{path}?_action={action}"), item.kind.version, Some(&json!({})))?;
            Ok(reply.json.as_object().filter(|_| reply.is_ok()).cloned())
        };
        let described = Rc::new(Described { schema: ask("schema")?, template: ask("template")? });
        // Not cached for a realm that does not exist yet: its later description may differ.
        if described.schema.is_some() || described.template.is_some() {
            self.described.insert(key, described.clone());
        }
        Ok(described)
    }

    /// Whether the secret in the file, if there is one, is already set on the server.
    fn has_its_secret(&mut self, item: &Item, notes: &mut Vec<String>) -> Result<bool, Unreachable> {
        let Some(secret) = secret(&item.body) else {
            return Ok(true);
        };
        // A hash is no password to sign in with. The server decides whether it can be stored.
        if self.wrong_secrets >= MAX_WRONG_SECRETS || password_schemes::of(secret).is_some() {
            return Ok(false);
        }
        let check = match item.kind.member {
            "application" => {
                let method =
                    item.body.get("advancedOAuth2ClientConfig").and_then(|it| it.get("tokenEndpointAuthMethod"));
                let uses_basic =
                    method.and_then(crate::transfer::compare::value).is_some_and(|it| it == "client_secret_basic");
                self.session.knows_client(&item.realm, &item.id, secret, uses_basic)?
            }
            "user" => self.session.knows_password(&item.realm, "ldapService", &item.id, secret)?,
            "agent" => self.session.knows_password(&item.realm, "Agent", &item.id, secret)?,
            _ => return Ok(false), // nobody signs in with it
        };

        // The repair of a closed cluster must be able to replace a leaked secret.
        if check == SecretCheck::Unavailable {
            notes.push(UNCOMPARED.to_owned());
        }

        self.wrong_secrets += usize::from(check == SecretCheck::Wrong);
        Ok(check == SecretCheck::Correct)
    }

    /// Writes an object. `Err` contains the reason why the server rejected it.
    fn write(
        &mut self,
        item: &Item,
        create: bool,
        notes: &mut Vec<String>,
    ) -> Result<Result<(), Rejection>, Unreachable> {
        let mut body = item.body.clone();
        if create && needs_password(item) {
            body.insert("userpassword".into(), Value::Null);
            notes.push(NO_PASSWORD.to_owned());
        }
        notes.extend(exported::lost_factor(item).filter(|_| create));
        if create && let Some(id) = identities::chosen_universal_id(item) {
            body.insert(UNIVERSAL_ID.into(), id);
        }
        let mut path = item.write_path(reused_names::REJECT);
        let version = item.kind.version;
        let collection = item.kind.collection(&item.realm, item.subtype.as_deref());
        let mut by_post = false;
        for _ in 0..ATTEMPTS {
            let content = Value::Object(body.clone());
            let reply = match (item.kind.shape, create) {
                (Shape::Service, true) => {
                    self.session.send("POST", &format!("{path}?_action=create"), version, Some(&content))?
                }
                _ if by_post => {
                    self.session.send("POST", &format!("{collection}?_action=create"), version, Some(&content))?
                }
                _ => self.session.send_if("PUT", &path, version, Some(&content), &item.expected)?,
            };
            if item.expected != Expected::Any && [404, 412].contains(&reply.status) {
                let why = format!("it is not as it was read at the start ({}): repeat the import", reply.message());
                return Ok(Err(why.into()));
            }
            if reply.is_ok() {
                let omitted = Vec::<OmittedEntry>::deserialize(&reply.json[OMITTED]).unwrap_or_default();
                self.details.omissions = omitted.iter().map(|entry| omission(item, entry)).collect();

                let mut kept = reply.json.as_object().cloned().unwrap_or_default();
                kept.remove(OMITTED);
                if create && identities::is_principal(item) {
                    self.identities.note_created(item, &kept);
                }
                notes.extend(exported::absent_members(item, &kept));
                let described = self.described(item)?;
                let mut found = Difference::of(item.kind, &body, &comparable(item, kept, &body), &described);

                // The server shows a group by its present name. Like an omission, that must not block a withdrawal.
                let has_other_groups =
                    |place: &mut String| clients::is_short(item) && place.ends_with("/allowedGroups");
                if found.differs.extract_if(.., has_other_groups).count() > 0 {
                    let text =
                        "names a group that was deleted or renamed; a deleted one admits nobody, so correct the list";
                    self.details.omissions.push(item.message("allowedGroups", text));
                }
                notes.extend(found.differs.iter().filter_map(|name| match references::is_secret(item.kind, name) {
                    true if self.session.compares_secrets() => None,
                    true => Some(format!("{name} is a secret that cannot be compared: each import writes it")),
                    false if item.kind.exact || item.is_short_group() || !omitted.is_empty() => None,
                    false => Some(format!("{name} is kept in another form")),
                }));
                notes.extend(found.notes());
                return Ok(Ok(()));
            }
            if let Ok(holders) = Vec::deserialize(&reply.json["detail"][reused_names::PARAMETER]) {
                if !holders.iter().all(|holder| self.identities.is_certain(&item.realm, holder)) {
                    return Ok(Err(Rejection::of(item, &reply)));
                }
                path = item.write_path(reused_names::ACCEPT);
                continue;
            }
            if item.kind.exact {
                return Ok(Err(Rejection::of(item, &reply)));
            }
            if reply.status == 400 && body.remove(UNIVERSAL_ID).is_some() {
                notes.extend(identities::has_other_id(item).then(|| NEW_IDENTITY.to_owned()));
                continue;
            }
            if create && reply.status == 404 && !by_post && item.kind.shape == Shape::Collection {
                // Some collections support creation only by POST.
                by_post = true;
                continue;
            }
            let described = self.described(item)?;
            match without(&mut body, &reply, &described) {
                Some(names) => {
                    notes.extend(names.into_iter().map(|name| format!("{name} is not known here and left out")))
                }
                None => return Ok(Err(Rejection::of(item, &reply))),
            }
        }
        Ok(Err("there is too much in it that is not known here".to_owned().into()))
    }

    fn realm(&mut self, item: &Item) -> Result<Entry, Unreachable> {
        let shown = |verdict, notes: Vec<String>| Entry::new(item, verdict, notes);
        let path = path_of_realm(&Value::Object(item.body.clone())).unwrap_or_default();
        let reply = self.session.send("GET", &item.path(), item.kind.version, None)?;
        let exists = reply.is_ok();
        let current = reply.json.as_object().cloned().unwrap_or_default();
        let found = Difference::of(item.kind, &item.body, &current, &Described::default());
        if exists {
            self.former = current;
        }
        let verdict = match exists {
            true if found.is_none() || item.origin.is_some() => {
                return Ok(shown(self.underway.take().unwrap_or(Verdict::Unchanged), Vec::new()));
            }
            true => Verdict::Updated,
            false => Verdict::Created,
        };
        let refusal = match placeholders_in(item) {
            Some(why) => Some(why),
            None => {
                self.underway.get_or_insert(verdict);
                self.write_realm(item, exists)?
            }
        };
        let Some(why) = refusal else { return Ok(shown(verdict, Vec::new())) };
        // The objects of a realm that exists go in, even if its aliases do not.
        if !exists {
            self.realms.remove(&path);
        }
        Ok(shown(Verdict::Failed, vec![why]))
    }

    /// Writes a realm. Returns the reason if the server rejects it.
    fn write_realm(&mut self, item: &Item, exists: bool) -> Result<Option<String>, Unreachable> {
        let body = Some(Value::Object(item.body.clone()));
        let reply = match exists {
            true => self.session.send("PUT", &item.path(), item.kind.version, body.as_ref())?,
            false => {
                let defaults =
                    if item.version() == Version::Two { format!("&{RECOMMENDED}=true") } else { String::new() };
                let path = format!("/global-config/realms?_action=create{defaults}");
                self.session.send("POST", &path, item.kind.version, body.as_ref())?
            }
        };

        self.details.realm_settings = Vec::deserialize(&reply.json[RECOMMENDED_SETTINGS]).unwrap_or_default();
        Ok((!reply.is_ok()).then(|| reply.message()))
    }
}

/// Returns the server's version of an object without its owners, unless `wanted` names some. A write without owners keeps
/// the current ones, and gives a new object to the caller's team.
fn comparable(item: &Item, mut stored: Object, wanted: &Object) -> Object {
    if item.is_short_group() {
        return groups::comparable(&stored, wanted);
    }

    if item.is_exported() {
        exported::align(&mut stored, wanted);
    }
    if !wanted.contains_key(OWNERS) {
        stored.remove(OWNERS);
    }
    stored
}

/// Whether an update keeps all attributes that it leaves out.
fn merges(kind: &Kind) -> bool {
    kind.shape != Shape::Collection || kind.member == "user"
}

/// Returns the reason why an object cannot be written, if it contains placeholders instead of real values.
fn placeholders_in(item: &Item) -> Option<String> {
    item.placeholders_in(item.body.values())
}

/// Returns what to do about a secret that the server does not have.
fn without_value(secret: &Item) -> String {
    let realm = if secret.realm == "/" { String::new() } else { format!(" --realm {}", secret.realm) };
    format!("its value is in no export: set it with `quorate esv set-secret {}{realm}`", secret.id)
}

fn omission(item: &Item, OmittedEntry { list, index, absent }: &OmittedEntry) -> String {
    // A group sends its lists in another order than its file has.
    let field = if item.is_short_group() { list.clone() } else { format!("{list}[{index}]") };
    let place = item.origin.as_ref().map(|origin| format!("{}: ", origin.of(&field))).unwrap_or_default();
    let subject = if item.is_short_group() { "an entry is" } else { "is" };

    format!(
        "{place}{field}: {subject} left out, because the realm has no {absent}; remove it, or apply again when that exists"
    )
}

fn failed(why: String) -> Plan {
    Plan::Cannot(Verdict::Failed, why)
}

/// End of the error for an API file whose realm is not known.
const CREATE_REALM: &str =
    ": check its name; an administrator of the top-level realm creates one with --create-realm NAME";

/// Note for a user without a password; exports contain none.
const NO_PASSWORD: &str = "it has no password in the file, and cannot sign in with one until an administrator sets it";

/// Note for a user or group that cannot be created under the id in its file.
const NEW_IDENTITY: &str = "it cannot have its exported id here, so check the policies that name that id";

/// Note for a workload issuer that had a bearer token when it was exported.
const NO_BEARER_TOKEN: &str =
    r#"its bearerToken is not in the file: add "bearerToken": "&{secret:NAME}" to fetch its keys"#;

/// Note for the password of an inactive user, who cannot log in even with the right one. Writing it each time would
/// report an update in every import, and trying it would count as a failed login.
const UNTRIED: &str = "whether it has this password cannot be told while it is inactive; it was left as it is";

const UNCOMPARED: &str = "the server cannot compare its secret now, so the import writes it";

fn signs_in_no_more(item: &Item, current: &Object) -> bool {
    item.kind.member == "user" && user_profile::STATUS.get(current) == Status::Inactive
}

fn needs_password(item: &Item) -> bool {
    item.kind.member == "user" && secret(&item.body).is_none()
}

/// Whether the file of an object gives it a secret or a bearer token.
pub fn has_secret(item: &Item) -> bool {
    if item.kind.exact {
        item.body.get(BEARER_TOKEN).is_some_and(Value::is_string)
    } else {
        secret(&item.body).is_some()
    }
}

/// Returns the plain text secret of an object.
fn secret(body: &Object) -> Option<&str> {
    let own = body.iter().find(|(name, _)| compare::is_secret(name)).and_then(|(_, value)| text(value));
    own.or_else(|| {
        body.values().filter_map(Value::as_object).find_map(|section| {
            section.iter().find(|(name, _)| compare::is_secret(name)).and_then(|(_, value)| text(value))
        })
    })
}

fn text(value: &Value) -> Option<&str> {
    match value {
        Value::String(text) => Some(text).filter(|text| !text.is_empty()).map(String::as_str),
        Value::Array(items) => items.first().and_then(text),
        Value::Object(wrapped) => wrapped.get("value").and_then(text),
        _ => None,
    }
}

/// Removes members that the server does not know from `body`. Returns the removed names, or `None` if the response
/// reports another error. The server lists the attributes it knows, but not their section. The section is therefore the
/// one that shares most names with this list, according to the server's schema or else the body.
fn without(body: &mut Object, reply: &Reply, described: &Described) -> Option<Vec<String>> {
    let valid = reply.json.get("detail")?.get("validAttributes")?.as_array()?;
    let is_valid = |name: &str| name.starts_with('_') || valid.iter().any(|valid| valid.as_str() == Some(name));
    let shared = |names: &Object| names.keys().filter(|name| !name.starts_with('_') && is_valid(name)).count();
    let take = |members: &mut Object| -> Vec<String> {
        let names: Vec<String> = members.keys().filter(|name| !is_valid(name)).cloned().collect();
        names.iter().for_each(|name| drop(members.remove(name)));
        names
    };
    let sections: Vec<String> = body
        .iter()
        .filter(|(name, value)| value.is_object() && !name.starts_with('_'))
        .map(|(name, _)| name.clone())
        .collect();
    let known = |section: &String| {
        let of_server = described.section(section).map_or(0, shared);
        let of_body = body.get(section).and_then(Value::as_object).map_or(0, shared);
        (of_server, of_body)
    };
    let best = sections.iter().map(|section| (known(section), section)).max().filter(|(shared, _)| *shared > (0, 0));
    let removed = match best {
        Some((_, section)) if shared(body) == 0 => {
            let members = body.get_mut(section).and_then(Value::as_object_mut)?;
            take(members).into_iter().map(|name| format!("{section}/{name}")).collect()
        }
        _ => take(body),
    };
    Some(removed).filter(|names: &Vec<String>| !names.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{admin::Admin, transfer::tests::item};
    use quorate_outbound::web_client::testing::scripted_server;

    #[test]
    fn what_is_not_known_is_taken_out_where_it_is() {
        let refused = |valid: &[&str]| Reply {
            status: 400,
            json: json!({"code": 400, "message": "Invalid attribute specified.", "detail": {"validAttributes": valid}}),
            fault: Default::default(),
        };
        let body = || {
            json!({"_id": "x", "core": {"a": 1, "odd": 2}, "other": {"b": 1}, "new": {"z": 1}})
                .as_object()
                .cloned()
                .expect("an object")
        };
        let nothing = Described::default();
        let mut one = body();
        assert_eq!(without(&mut one, &refused(&["core", "other"]), &nothing), Some(vec!["new".to_owned()]));
        assert_eq!(without(&mut one, &refused(&["a", "c"]), &nothing), Some(vec!["core/odd".to_owned()]));
        assert_eq!(without(&mut one, &refused(&["core", "other"]), &nothing), None, "nothing is left to take out");
        assert_eq!(without(&mut one, &Reply { json: json!({"message": "no"}), ..refused(&[]) }, &nothing), None);
        let mut flat = json!({"a": 1, "odd": 2}).as_object().cloned().expect("an object");
        assert_eq!(without(&mut flat, &refused(&["a"]), &nothing), Some(vec!["odd".to_owned()]));
        // A section with only unknown members is found by means of the server's schema.
        let schema =
            json!({"properties": {"core": {"properties": {"a": {}, "c": {}}}, "other": {"properties": {"b": {}}}}});
        let described = Described { schema: schema.as_object().cloned(), template: None };
        let mut odd =
            json!({"_type": {"x": 1}, "core": {"odd": 1}, "other": {"b": 1}}).as_object().cloned().expect("an object");
        assert_eq!(without(&mut odd, &refused(&["a", "c"]), &described), Some(vec!["core/odd".to_owned()]));
    }

    #[test]
    fn secrets_are_found() {
        for (body, expected) in [
            (json!({"userpassword": "x"}), Some("x")),
            (json!({"userPassword": ["x"]}), Some("x")),
            (json!({"coreOAuth2ClientConfig": {"userpassword": {"inherited": false, "value": "x"}}}), Some("x")),
            (json!({"coreOAuth2ClientConfig": {"userpassword": null}}), None),
            (json!({"a": {"b": "x"}}), None),
        ] {
            assert_eq!(secret(body.as_object().expect("an object")), expected, "{body}");
        }
    }

    /// The server disconnects after a write without responding. The import detects and reports what was written.
    #[test]
    fn a_write_without_an_answer_is_looked_for() {
        const POLICY: &str = "HTTP/1.1 200 OK\r\nContent-Length: 26\r\n\r\n{\"name\": \"p\", \"a\": [1, 2]}";
        let (url, heard) = scripted_server(vec![
            vec![
                "HTTP/1.1 200 OK\r\nContent-Length: 18\r\n\r\n{\"cookieName\":\"c\"}",
                "HTTP/1.1 200 OK\r\nContent-Length: 15\r\n\r\n{\"tokenId\":\"t\"}",
                "HTTP/1.1 404 Not Found\r\nContent-Length: 2\r\n\r\n{}",
            ],
            vec![],
            vec![
                "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 2\r\n\r\n{}",
                POLICY,
                "HTTP/1.1 204 No Content\r\n\r\n",
            ],
        ])
        .expect("a server");
        let password = tempfile::NamedTempFile::new().expect("a file");
        std::fs::write(password.path(), "x").expect("written");
        let admin = Admin { url: Some(url), password_file: Some(password.path().to_owned()), ..Admin::default() };
        let item = item("policy", None, "p", json!({"name": "p", "a": [1, 2]}));
        let session = Session::start(&admin).expect("a session");
        let mut work = Work::new(session, BTreeSet::from(["/".to_owned()]), Restrictions::default());
        let entry = work.persist(&item).expect("an entry");
        assert_eq!((entry.verdict, entry.notes.len()), (Verdict::Created, 0), "{entry:?}");
        drop(work);
        let heard: Vec<String> = heard
            .join()
            .expect("ends")
            .expect("valid requests")
            .iter()
            .map(|line| line.split(' ').next().unwrap_or_default().to_owned())
            .collect();
        assert_eq!(heard, ["GET", "POST", "GET", "GET", "GET", "POST"]);
    }
}

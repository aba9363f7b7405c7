//! `{realm}/realm-config/applied`: the last `quorate apply`, and who has changed what since ([`quorate_app::state::applied`]).
//! AM has no such API. Callers who do not administer the realm read and write only the entries of objects that they manage.

use crate::ownership::{Manager, Ownable};
use quorate_app::{
    app::{delete, put},
    state::{
        applied::{self, EditedDocument, LastApply, ObjectIds},
        privileges::{Endpoint, Right},
    },
};
use quorate_crest::{Call, Description, Error, Item, Match, Object, Operation, Resource, Shape, Verb};
use quorate_raft::Precondition;
use serde::Deserialize;
use serde_json::json;
use std::collections::{BTreeMap, HashSet};

/// Maximum number of objects that files describe in a realm.
const MAX_OBJECTS: usize = 20_000;

/// Number of edited documents that one log entry forgets.
const AT_ONCE: usize = 500;

/// Content of an update.
#[derive(Deserialize)]
struct Update {
    objects: ObjectIds,
    /// Absent in requests of earlier releases, which leave the sources as they are.
    sources: Option<BTreeMap<String, ObjectIds>>,
    /// Documents whose edits are deleted; all if absent.
    forget: Option<HashSet<String>>,
}

/// Maximum length of the name of an owner's source, in bytes.
const MAX_SOURCE_BYTES: usize = 1024;

/// The objects whose entries a caller may use.
struct Share<'c> {
    call: &'c Call<'c>,
    /// Managers of APIs and of clients; `None` for all objects.
    managers: Option<[Manager<'c>; 2]>,
}

impl<'c> Share<'c> {
    fn of(call: &'c Call<'c>, right: Right) -> Self {
        let managers = || [Ownable::Api, Ownable::Client].map(|kind| Manager::of(call, kind, right));
        Self { call, managers: (!call.may(Endpoint::Configuration, right)).then(managers) }
    }

    /// Whether it has an object, or a deleted one that the caller could create. `kind` is that in files, or of documents.
    fn has(&self, kind: &str, id: &str) -> bool {
        let Some([apis, clients]) = &self.managers else { return true };
        match kind {
            "apis" | "Api" => apis.manages_or_may_create(id),
            "application/OAuth2Client" | "OAuth2Client" => clients.manages_or_may_create(id),
            _ => false,
        }
    }

    fn has_edits(&self, edits: &EditedDocument) -> bool {
        edits.document.split_once(' ').is_some_and(|(kind, id)| self.has(kind, id))
    }

    /// Keeps the entries that are in the share, or else those that are not.
    fn retain(&self, last: &mut LastApply, is_own: bool) {
        if self.managers.is_none() && is_own {
            return;
        }
        for objects in last.sources.values_mut().chain([&mut last.objects]) {
            objects.iter_mut().for_each(|(kind, ids)| ids.retain(|id| self.has(kind, id) == is_own));
            objects.retain(|_, ids| !ids.is_empty());
        }
        last.sources.retain(|_, objects| !objects.is_empty());
    }

    /// Returns the caller's entries of `sent`, together with the stored entries of all others.
    fn merged(&self, mut sent: LastApply) -> Result<LastApply, Error> {
        if self.managers.is_none() {
            return Ok(sent);
        }
        self.retain(&mut sent, true);
        let longest = sent.sources.keys().map(String::len).max().unwrap_or_default();
        Error::at_most("a source", longest, MAX_SOURCE_BYTES, "bytes")?;
        let exists = |kind: &str, id: &str| {
            let kind = if kind == "apis" { Ownable::Api } else { Ownable::Client };
            self.call.app.views().entry(&kind.key(self.call.realm, id)).is_some()
        };
        let mut entries = 0;
        for objects in sent.sources.values_mut().chain([&mut sent.objects]) {
            objects.iter_mut().for_each(|(kind, ids)| ids.retain(|id| exists(kind, id)));
            entries += objects.values().map(|ids| ids.len()).sum::<usize>();
        }
        Error::at_most("the record of an owner", entries, MAX_OBJECTS / 10, "objects")?;
        let Some(mut others) = applied::last(self.call.app.views(), self.call.realm).as_deref().cloned() else {
            return Ok(sent);
        };
        self.retain(&mut others, false);
        let add = |to: &mut ObjectIds, from: ObjectIds| {
            from.into_iter().for_each(|(kind, ids)| to.entry(kind).or_default().extend(ids))
        };
        add(&mut sent.objects, others.objects);
        others.sources.into_iter().for_each(|(name, objects)| add(sent.sources.entry(name).or_default(), objects));
        Ok(sent)
    }
}

/// Last apply of a realm.
pub struct Applied;

impl Resource for Applied {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn put_creates(&self) -> bool {
        false
    }

    fn permit(&self, call: &Call<'_>, _: Option<&str>, verb: &Verb) -> Result<(), Error> {
        let as_manager = |kind| Manager::permit(call, kind, None, verb);
        call.permits(Endpoint::Configuration, verb)
            .or_else(|_| as_manager(Ownable::Api))
            .or_else(|_| as_manager(Ownable::Client))
    }

    fn describe(&self) -> Description {
        let text = "`last` apply and the documents `edited` since; an update with `objects` records a new apply";
        Description::of(Shape::Singleton).titled("Last apply", text).can([Operation::Read, Operation::Update])
    }

    async fn read(&self, call: &Call<'_>, _: &str) -> Result<Item, Error> {
        let views = call.app.views();
        let share = Share::of(call, Right::Read);
        let edited = applied::edited(views, call.realm).into_iter().map(|(_, it)| it);
        let edited: Vec<EditedDocument> = edited.filter(|edits| share.has_edits(edits)).collect();
        let mut last = applied::last(views, call.realm).as_deref().cloned();
        last.iter_mut().for_each(|last| share.retain(last, true));
        let content = [("last".to_owned(), json!(last)), ("edited".to_owned(), json!(edited))];
        Ok(Item::new("applied", None, Object::from_iter(content)))
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, _: &Match) -> Result<Item, Error> {
        let Update { objects, sources, forget } = Update::deserialize(json!(content))
            .map_err(|_| Error::bad_request("Send objects: lists of ids by kind"))?;
        let views = call.app.views();
        let (key, share) = (applied::record_key(call.realm), Share::of(call, Right::Modify));
        let when =
            views.entry(&key).map_or(Precondition::Absent, |entry| Precondition::Revision(entry.document.revision));
        let sources = sources.or_else(|| Some(applied::last(views, call.realm)?.sources.clone())).unwrap_or_default();
        let (at, by) = (views.now().unix_secs(), call.signed_in()?.session.data.universal_id.to_string());
        let record = share.merged(LastApply { at, by, objects, sources })?;
        let all = record.sources.values().chain([&record.objects]).flat_map(ObjectIds::values);
        if all.map(|ids| ids.len()).sum::<usize>() > MAX_OBJECTS {
            return Err(Error::bad_request(format!("Files describe at most {MAX_OBJECTS} objects of a realm")));
        }
        call.write(put(key, when, &json!(record), Vec::new(), false)).await?;
        let mut edited = applied::edited(views, call.realm);
        edited.retain(|(_, edits)| {
            share.has_edits(edits) && forget.as_ref().is_none_or(|names| names.contains(&edits.document))
        });
        for edited in edited.chunks(AT_ONCE) {
            call.write_all(edited.iter().map(|(key, _)| delete(key.clone(), Precondition::Any)).collect()).await?;
        }
        self.read(call, id).await
    }
}

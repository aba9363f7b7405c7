//! `{realm}/realm-config/applied`: the last `quorate apply`, and who has changed what since ([`quorate_app::state::applied`]).
//! AM has no such API.

use quorate_app::{
    app::{delete, put},
    state::applied::{self, EditedDocument, LastApply, ObjectIds},
};
use quorate_crest::{Call, Description, Error, Item, Match, Object, Operation, Resource, Shape};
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

/// Last apply of a realm.
pub struct Applied;

impl Resource for Applied {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn put_creates(&self) -> bool {
        false
    }

    fn describe(&self) -> Description {
        let text = "`last` apply and the documents `edited` since; an update with `objects` records a new apply";
        Description::of(Shape::Singleton).titled("Last apply", text).can([Operation::Read, Operation::Update])
    }

    async fn read(&self, call: &Call<'_>, _: &str) -> Result<Item, Error> {
        let views = call.app.views();
        let edited: Vec<EditedDocument> = applied::edited(views, call.realm).into_iter().map(|(_, it)| it).collect();
        let last = applied::last(views, call.realm);
        let content = [("last".to_owned(), json!(last.as_deref())), ("edited".to_owned(), json!(edited))];
        Ok(Item::new("applied", None, Object::from_iter(content)))
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, _: &Match) -> Result<Item, Error> {
        let Update { objects, sources, forget } = Update::deserialize(json!(content))
            .map_err(|_| Error::bad_request("Send objects: lists of ids by kind"))?;
        let views = call.app.views();
        let sources = sources.or_else(|| Some(applied::last(views, call.realm)?.sources.clone())).unwrap_or_default();
        if sources.values().chain([&objects]).flat_map(ObjectIds::values).map(|ids| ids.len()).sum::<usize>()
            > MAX_OBJECTS
        {
            return Err(Error::bad_request(format!("Files describe at most {MAX_OBJECTS} objects of a realm")));
        }
        let (at, by) = (views.now().unix_secs(), call.signed_in()?.session.data.universal_id.to_string());
        let record = json!(LastApply { at, by, objects, sources });
        call.write(put(applied::record_key(call.realm), Precondition::Any, &record, Vec::new(), false)).await?;
        let mut edited = applied::edited(views, call.realm);
        edited.retain(|(_, edits)| forget.as_ref().is_none_or(|names| names.contains(&edits.document)));
        for edited in edited.chunks(AT_ONCE) {
            call.write_all(edited.iter().map(|(key, _)| delete(key.clone(), Precondition::Any)).collect()).await?;
        }
        self.read(call, id).await
    }
}

//! Script contexts: their default scripts, and the classes that scripts may use.
//!
//! | path                                                          | code          |
//! |---------------------------------------------------------------|---------------|
//! | `/json/global-config/services/scripting`                      | [`Scripting`] |
//! | `/json/global-config/services/scripting/contexts[/{context}]` | [`Contexts`]  |
//! | `…/contexts/{context}/engineConfiguration`                    | [`Engine`]    |
//! | `/json/{realm}/contexts/{context}`                            | [`Bindings`]  |
//!
//! JavaScript is the only supported language. A setting that was never changed has no document.

use crate::{
    routes::PlainCall,
    typed::{self, Pointed},
};
use actix_web::HttpResponse;
use quorate_app::app::{AppState, put};
use quorate_crest::{
    Action, Call, Description, Error, Item, Listing, Match, Object, Operation, Query, Resource, Returned, Shape,
    Totals, action,
    schema::{Attribute as A, LeftOut, Schema, Section},
    unchanged,
};
use quorate_raft::{DocumentKey, LogPosition, Precondition};
use quorate_scripts::contexts::{
    CLASSES, CLIENT_SIDE, CONTEXTS, Context, EMPTY, ENGINE, FORBIDDEN, JAVASCRIPT, NEXT_CLASSES, find,
    settings_key as key,
};
use serde_json::{Value, json};

/// Path of the contexts.
pub const PATH: &str = "global-config/services/scripting/contexts";

/// Whether `name` is a valid name of a class, or of all classes of a package.
fn class(name: &str) -> bool {
    (1..=256).contains(&name.len()) && name.chars().all(|c| c.is_alphanumeric() || "._$*".contains(c))
}

static ENGINE_SCHEMA: Schema = flat(&[Section {
    name: "",
    title: "",
    bare: false,
    attributes: &[
        A::int("serverTimeout", "Server-side Script Timeout", 0, 0),
        A::int("coreThreads", "Core thread pool size", 1, 10),
        A::int("maxThreads", "Maximum thread pool size", 1, 50),
        A::int("queueSize", "Thread pool queue size", -1, 10),
        A::int("idleTimeout", "Thread idle timeout (seconds)", 0, 60),
        A::list_of("whiteList", "Java class whitelist", class, CLASSES),
        A::list_of("blackList", "Java class blacklist", class, FORBIDDEN),
        A::flag("useSecurityManager", "Use system SecurityManager", true),
        A::default_text("propertyNamePrefix", "System Environment Property Name Prefix", "script"),
    ],
}]);

const fn flat(sections: &'static [Section]) -> Schema {
    Schema { sections, opaque: &[] }
}

fn stored(app: &AppState, key: &DocumentKey) -> (Option<LogPosition>, Object) {
    match app.views().entry(key) {
        Some(entry) => (Some(entry.document.revision), entry.json().as_object().cloned().unwrap_or_default()),
        None => (None, Object::new()),
    }
}

/// Writes a setting, which may not have a document yet.
async fn write(
    call: &Call<'_>,
    key: DocumentKey,
    when: &Match,
    former: Option<LogPosition>,
    next: &Object,
) -> Result<LogPosition, Error> {
    let precondition = match former {
        Some(revision) => unchanged(when, &key.id, revision)?,
        None => unchanged(when, &key.id, LogPosition(0)).map(|_| Precondition::Absent)?,
    };
    Ok(call.write(put(key, precondition, &Value::Object(next.clone()), Vec::new(), false)).await?)
}

/// Refuses members other than `names`; members that start with `_` are ignored.
fn known(content: &Object, names: &[&str]) -> Result<(), Error> {
    match content.keys().any(|name| !name.starts_with('_') && !names.contains(&name.as_str())) {
        true => Err(Error::invalid_attribute(names.iter().copied())),
        false => Ok(()),
    }
}

/// Returns all attributes of a context's `engineConfiguration`, which limits its script engine.
pub fn engine_configuration(app: &AppState, context: &Context) -> Object {
    ENGINE_SCHEMA.service(&stored(app, &engine_key(context)).1)
}

/// Returns the script that runs in a context if none is selected.
pub fn default_script(app: &AppState, context: &Context) -> Option<String> {
    let (_, stored) = stored(app, &context_key(context));
    let script = stored.get("defaultScript").and_then(Value::as_str).unwrap_or(context.default_script);
    Some(script.to_owned()).filter(|script| script != EMPTY)
}

fn context_key(context: &Context) -> DocumentKey {
    key(&format!("/contexts/{}", context.id))
}

fn engine_key(context: &Context) -> DocumentKey {
    key(&format!("/contexts/{}/{ENGINE}", context.id))
}

/// `/json/global-config/services/scripting`.
pub struct Scripting;

impl Scripting {
    fn to_response(revision: Option<LogPosition>, stored: &Object) -> Item {
        let context = stored.get("defaultContext").cloned().unwrap_or_else(|| "POLICY_CONDITION".into());
        let content = Object::from_iter([("defaultContext".to_owned(), context), ("_type".to_owned(), Self::marker())]);
        Item::new("", Some(revision.unwrap_or(LogPosition(0))), content)
    }

    fn marker() -> Value {
        json!({"_id": "scripting", "name": "Scripting", "collection": false})
    }
}

impl Resource for Scripting {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn put_creates(&self) -> bool {
        false
    }

    fn actions(&self) -> &'static [Action] {
        action::OF_PARENT
    }

    async fn read(&self, call: &Call<'_>, _: &str) -> Result<Item, Error> {
        let (revision, stored) = stored(call.app, &key(""));
        Ok(Self::to_response(revision, &stored))
    }

    async fn update(&self, call: &Call<'_>, _: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        known(content, &["defaultContext"])?;
        let (revision, mut next) = stored(call.app, &key(""));
        match content.get("defaultContext") {
            None => {}
            Some(Value::String(id)) if find(id).is_some() => {
                next.insert("defaultContext".into(), id.clone().into());
            }
            Some(_) => return Err(Error::invalid_value("Default Script Type")),
        }
        let revision = write(call, key(""), when, revision, &next).await?;
        Ok(Self::to_response(Some(revision), &next))
    }

    async fn action(&self, _: &Call<'_>, _: Option<&str>, name: &str, _: &Object) -> Result<Returned, Error> {
        match name {
            "getType" => Ok(Self::marker().into()),
            "template" => Ok(json!({"defaultContext": "POLICY_CONDITION"}).into()),
            "schema" => {
                let ids: Vec<&str> = CONTEXTS.iter().map(|context| context.id).collect();
                Ok(json!({"type": "object", "properties": {"defaultContext": {"title": "Default Script Type",
                    "description": "", "propertyOrder": 100, "required": true, "type": "string", "enum": ids,
                    "exampleValue": ""}}})
                .into())
            }
            "getAllTypes" | "getCreatableTypes" => Ok(json!({"result": [Contexts::marker()]}).into()),
            "nextdescendents" => Ok(json!({"result": []}).into()),
            _ => Err(Error::unsupported_action(name)),
        }
    }
}

/// `/json/global-config/services/scripting/contexts` and its members.
pub struct Contexts;

impl Contexts {
    fn marker() -> Value {
        json!({"_id": "contexts", "name": "scriptContext", "collection": true})
    }

    fn to_response(app: &AppState, context: &Context) -> Item {
        let (revision, stored) = stored(app, &context_key(context));
        Self::item(context, revision, &stored)
    }

    fn item(context: &Context, revision: Option<LogPosition>, stored: &Object) -> Item {
        let script = stored.get("defaultScript").cloned().unwrap_or_else(|| context.default_script.into());
        let content = Object::from_iter([
            ("languages".to_owned(), json!([JAVASCRIPT])),
            ("defaultScript".to_owned(), script),
            ("_type".to_owned(), Self::marker()),
        ]);
        Item::new(context.id, Some(revision.unwrap_or(LogPosition(0))), content)
    }
}

impl Resource for Contexts {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    /// The list of contexts is fixed.
    fn put_creates(&self) -> bool {
        false
    }

    fn actions(&self) -> &'static [Action] {
        &[action::GET_TYPE, action::DESCENDANTS]
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        let context = find(id).ok_or_else(Error::not_found)?;
        Ok(Self::to_response(call.app, context))
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        let context = find(id).ok_or_else(Error::not_found)?;
        known(content, &["defaultScript", "languages"])?;
        let (revision, mut next) = stored(call.app, &context_key(context));
        match content.get("defaultScript") {
            None => {}
            Some(Value::String(script)) if script == EMPTY || uuid::Uuid::try_parse(script).is_ok() => {
                next.insert("defaultScript".into(), script.clone().into());
            }
            Some(_) => return Err(Error::invalid_value("Default Script")),
        }
        let revision = write(call, context_key(context), when, revision, &next).await?;
        Ok(Self::item(context, Some(revision), &next))
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        query.answer_all(CONTEXTS.iter().map(|context| Self::to_response(call.app, context)), Totals::Unpaged)
    }

    async fn action(&self, call: &Call<'_>, id: Option<&str>, name: &str, _: &Object) -> Result<Returned, Error> {
        match (id, name) {
            (_, "getType") => Ok(Self::marker().into()),
            (None, "nextdescendents") => {
                let all =
                    CONTEXTS.iter().map(|context| Item { revision: None, ..Self::to_response(call.app, context) });
                Ok(json!({"result": all.map(|item| item.whole()).collect::<Vec<Value>>()}).into())
            }
            _ => Err(Error::unsupported_action(name)),
        }
    }
}

/// `…/contexts/{context}/engineConfiguration`.
pub struct Engine(&'static Context);

impl Engine {
    fn marker() -> Value {
        json!({"_id": ENGINE, "name": "Scripting engine configuration", "collection": false})
    }

    fn to_response(revision: Option<LogPosition>, stored: &Object) -> Item {
        let mut content = ENGINE_SCHEMA.service(stored);
        content.insert("_type".into(), Self::marker());
        Item::new(ENGINE, Some(revision.unwrap_or(LogPosition(0))), content)
    }
}

impl Resource for Engine {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn put_creates(&self) -> bool {
        false
    }

    fn actions(&self) -> &'static [Action] {
        action::OF_TYPE
    }

    async fn read(&self, call: &Call<'_>, _: &str) -> Result<Item, Error> {
        let (revision, stored) = stored(call.app, &engine_key(self.0));
        Ok(Self::to_response(revision, &stored))
    }

    async fn update(&self, call: &Call<'_>, _: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        let key = engine_key(self.0);
        let (revision, former) = stored(call.app, &key);
        let next = ENGINE_SCHEMA.read(content, LeftOut::Keep(&former))?.stored;
        let revision = write(call, key, when, revision, &next).await?;
        Ok(Self::to_response(Some(revision), &next))
    }

    async fn action(&self, _: &Call<'_>, _: Option<&str>, name: &str, _: &Object) -> Result<Returned, Error> {
        match name {
            "getType" => Ok(Self::marker().into()),
            "template" => Ok(Value::Object(ENGINE_SCHEMA.template()).into()),
            "schema" => Ok(ENGINE_SCHEMA.json_schema().into()),
            _ => Err(Error::unsupported_action(name)),
        }
    }
}

/// Serves [`PATH`].
pub async fn handle(call: PlainCall) -> HttpResponse {
    typed::serve(call, PATH, |rest| match rest {
        [] => Ok(Pointed::whole(Contexts)),
        [context] => Ok(Pointed::member(Contexts, context)),
        [context, engine] if engine == ENGINE && context != CLIENT_SIDE => {
            find(context).map(|context| Pointed::whole(Engine(context))).ok_or_else(|| typed::nowhere(rest))
        }
        _ => Err(typed::nowhere(rest)),
    })
    .await
}

/// `/json/{realm}/contexts/{context}`: data for script editors.
pub struct Bindings;

impl Resource for Bindings {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn describe(&self) -> Description {
        Description::of(self.shape()).can([Operation::Read])
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        let context = find(id).ok_or_else(Error::not_found)?;
        let listed = engine_configuration(call.app, context).get("whiteList").cloned().unwrap_or_default();
        let lists = context.versions.iter().map(|version| {
            let list = if *version == "2.0" { NEXT_CLASSES.into() } else { listed.clone() };
            ((*version).to_owned(), list)
        });
        let content = Object::from_iter([
            ("allowLists".to_owned(), Value::Object(lists.collect())),
            ("evaluatorVersions".to_owned(), json!({JAVASCRIPT: context.versions})),
        ]);
        Ok(Item::new(context.id, None, content))
    }
}

//! `_action=plan` of an API, a client, a team or a restriction: what a write would do.
//!
//! The resource makes the write on a temporary copy, so the plan has the same checks and errors as the write.

use crate::{
    dependents::{self, Dependents},
    planned_restrictions::PlannedRestriction,
    trials,
};
use quorate_app::{
    app::difference::DocumentDifference, audit::change::changed, identity::agent_secret::SECOND_SECRET,
    state::privileges::Right,
};
use quorate_crest::{Action, Call, Create, Error, Match, Object, Returned, Served, Verb, named_schema, warnings};
use quorate_files::{Change, SecretChange, clients::table::field_in_file};
use quorate_policy::api::comparison::{Comparison, Dependent, ObjectKind, PlannedEffect};
use quorate_raft::{Document, DocumentKey};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::cell::Cell;

/// The action.
pub const ACTION: Action = Action::new("plan", Right::Modify, "Says what a write or a deletion would do")
    .on_instance()
    .takes(named_schema::of::<PlannedWrite>)
    .answers(named_schema::of::<WritePlan>);

/// Maximum number of effects, and of dependents, in a response.
const MAX_LISTED: usize = 1000;

const SECRETS_NOT_COMPARED: &str =
    "this plan takes both secrets for new ones: if one of them works now, it goes on working, and tokens stay";

/// A write that is not made. It has one of the two members.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct PlannedWrite {
    /// The body of a PUT, which creates or replaces the object.
    object: Option<Object>,
    /// `true` for its deletion.
    delete: Option<bool>,
}

/// What a write would do.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct WritePlan {
    /// `create`, `update` or `delete`.
    operation: &'static str,
    /// The changes of access. Those that widen it come first.
    effects: Vec<PlannedEffect>,
    /// What else may change access.
    not_analyzed: Vec<String>,
    /// The tests of the API that would fail.
    failing_tests: Vec<FailingTest>,
    /// The objects that would lose something.
    dependents: Vec<Dependent>,
    /// The restrictions of the object.
    restrictions: Vec<PlannedRestriction>,
    /// The warnings of the write.
    warnings: Vec<String>,
}

impl WritePlan {
    /// Adds the effects that the write has on other objects.
    pub fn add_effects(&mut self, effects: Vec<PlannedEffect>) {
        self.effects.extend(limited(effects, "effects", &mut self.not_analyzed));
    }
}

impl From<WritePlan> for Returned {
    fn from(plan: WritePlan) -> Self {
        json!(plan).into()
    }
}

/// A test of an API that would fail.
#[derive(Serialize, Deserialize, JsonSchema)]
struct FailingTest {
    /// Its index in `tests`.
    index: usize,
    /// What it expects, and what happens.
    message: String,
}

/// Plans a write of the object `id`.
///
/// # Errors
/// Those of the write; 503 if the node has no room for a copy.
pub async fn run(
    resource: &dyn Served,
    kind: ObjectKind,
    call: &Call<'_>,
    id: &str,
    request: &Object,
) -> Result<WritePlan, Error> {
    let content = content(request)?;

    let party = trials::authority(call.app, call.signed_in()?).party;
    let copy = call.app.staging_copies().for_one_request(call.state()?, party).await.map_err(trials::not_begun)?;
    let on_copy = Call {
        app: &copy.app,
        consistent: Some(copy.app.read_barrier().await?),
        written: Cell::default(),
        payer: call.payer.clone(),
        purpose: call.purpose.clone(),
        ..*call
    };

    let key = dependents::key(call.app.views(), call.realm, kind, id);
    Target { resource, kind, call: &on_copy, id, key }.plan(content.as_ref()).await
}

/// Returns the body of the write; `None` for a deletion.
fn content(request: &Object) -> Result<Option<Object>, Error> {
    match PlannedWrite::deserialize(Value::Object(request.clone())) {
        Ok(PlannedWrite { object: Some(content), delete: None | Some(false) }) => Ok(Some(content)),
        Ok(PlannedWrite { object: None, delete: Some(true) }) => Ok(None),
        _ => Err(Error::bad_request("Send either `object`, with the body of the PUT, or `delete: true`.")),
    }
}

/// Whether the body of a client has two secrets, in either of its forms.
fn has_second_secret(content: &Object) -> bool {
    content.get(SECOND_SECRET).or_else(|| content.get("secrets")?.get(1)).is_some_and(Value::is_string)
}

/// The object on the copy.
struct Target<'a> {
    resource: &'a dyn Served,
    kind: ObjectKind,
    call: &'a Call<'a>,
    id: &'a str,
    key: DocumentKey,
}

impl Target<'_> {
    async fn plan(&self, content: Option<&Object>) -> Result<WritePlan, Error> {
        let views = self.call.app.views();
        let stored = views.entry(&self.key);
        let before = self.read().await?;
        let dependents = match content {
            Some(_) => Dependents::of_update(views, &self.key),
            None => Dependents::of_deletion(views, &self.key),
        };

        let restrictions = || PlannedRestriction::all_of(views, &self.key);
        let of_deleted = content.is_none().then(restrictions);

        let operation = self.write(content, before.is_null()).await?;
        let after = self.read().await?;

        let comparison = self.compare(&before, &after, stored.as_ref().map(|entry| &*entry.document));
        let is_update = before.is_object() && after.is_object();
        let places = if is_update { changed(Some(&before), Some(&after)) } else { Vec::new() };
        let mut not_analyzed = comparison.not_analyzed(places.iter().map(|it| self.field(it)));
        not_analyzed.extend(content.is_some_and(has_second_secret).then(|| SECRETS_NOT_COMPARED.to_owned()));

        Ok(WritePlan {
            operation,
            effects: limited(comparison.effects(), "effects", &mut not_analyzed),
            dependents: limited(dependents.affected_in(views), "dependents", &mut not_analyzed),
            not_analyzed,
            failing_tests: self.failing_tests(&after).await?,
            restrictions: of_deleted.unwrap_or_else(restrictions),
            warnings: warnings::take(self.call.request),
        })
    }

    /// Returns null if the object does not exist.
    async fn read(&self) -> Result<Value, Error> {
        match self.resource.read(self.call, self.id).await {
            Ok(item) => Ok(item.content.into()),
            Err(error) if error.code() == 404 => Ok(Value::Null),
            Err(error) => Err(error),
        }
    }

    /// Makes the write, and returns the name of its operation.
    async fn write(&self, content: Option<&Object>, is_new: bool) -> Result<&'static str, Error> {
        let Self { resource, call, id, .. } = *self;
        let verb = content.cloned().map_or(Verb::Delete(Match::Any), Verb::Put);
        resource.permit(call, Some(id), &verb)?;

        match content {
            Some(content) if is_new => resource.create(call, Create { id: Some(id), content }).await.and(Ok("create")),
            Some(content) => resource.update(call, id, content, &Match::Any).await.and(Ok("update")),
            None => resource.delete(call, id, &Match::Any).await.and(Ok("delete")),
        }
    }

    /// `stored` is the document before the write.
    fn compare(&self, before: &Value, after: &Value, stored: Option<&Document>) -> Comparison {
        let app = self.call.app;
        let written = app.views().entry(&self.key);
        let written = written.as_ref().map(|entry| &*entry.document);

        let difference =
            DocumentDifference::between(app, &self.key, stored.map(|it| &*it.body), written.map(|it| &*it.body));
        let secret = SecretChange::between(self.key.kind, stored, written, &difference);

        let now = app.views().now().unix_millis().cast_signed();
        quorate_files::section(self.kind).effects(&Change { name: self.id, before, after, secret, now })
    }

    /// Returns the field of a file for a changed member.
    fn field<'p>(&self, place: &'p str) -> &'p str {
        field_in_file(place).filter(|_| self.kind == ObjectKind::Client).unwrap_or(place)
    }

    async fn failing_tests(&self, written: &Value) -> Result<Vec<FailingTest>, Error> {
        if self.kind != ObjectKind::Api || written["tests"].is_null() {
            return Ok(Vec::new());
        }

        match self.resource.action(self.call, Some(self.id), "test", &Object::new()).await? {
            Returned::Json(results) => Vec::deserialize(&results["failures"]).map_err(|_| Error::plain(500)),
            _ => Err(Error::plain(500)),
        }
    }
}

/// Returns the first entries of a list, and adds a remark on the others.
fn limited<T>(mut list: Vec<T>, name: &str, remarks: &mut Vec<String>) -> Vec<T> {
    if list.len() > MAX_LISTED {
        remarks.push(format!("{} more {name} are not listed", list.len() - MAX_LISTED));
    }

    list.truncate(MAX_LISTED);
    list
}

//! `restrictions`: clients and routes that administrators deny at declared APIs (ADR 82). AM has no such resource.
//!
//! It needs the privilege for all APIs. Owning an API gives no right here.

mod affected_rules;
mod gaps;

use quorate_app::{
    app::Purpose,
    state::{
        consensus::Unavailable,
        principal::name_of,
        privileges::Endpoint,
        records::restrictions::{RestrictionsGuard, StoredRestriction},
        restrictions::PublishedRestriction,
    },
};
use quorate_crest::{
    Action, Call, Create, Description, Error, Item, Listing, Match, Object, Operation, Patch, Query, Resource,
    Returned, Shape, Totals, named_schema, patch, pointer::Names, unchanged,
};
use quorate_files::ObjectKind;
use quorate_policy::{
    api::restriction::{Restriction, wire},
    error::excerpt,
};
use quorate_raft::{FormatLevel, LogPosition, Precondition, Write};
use quorate_rest::{authorization::object, ownership::invalid, plan};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};
use std::sync::Arc;

/// Maximum number of restrictions in a realm (G8).
const MAX_RESTRICTIONS: usize = 5000;

/// Maximum number of their [combinations](Restriction::combinations), which bounds the size of the index.
const MAX_COMBINATIONS: usize = 50_000;

/// The resource `restrictions`.
pub struct Restrictions;

/// Clients or routes that an administrator denies, whatever the APIs allow.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Restriction")]
struct Shown<'r> {
    #[serde(flatten)]
    #[schemars(with = "wire::Restriction")]
    restriction: &'r Restriction,
    /// Who has last changed it. Ignored in a write.
    author: Option<&'r str>,
    /// Time of its creation. Ignored in a write.
    created: Option<String>,
    /// Present if it has expired. Ignored in a write.
    #[serde(skip_serializing_if = "Option::is_none")]
    expired: Option<bool>,
}

fn has_expired(call: &Call<'_>, restriction: &Restriction) -> bool {
    restriction.has_expired(call.app.views().now().unix_millis().cast_signed())
}

fn item(call: &Call<'_>, stored: &StoredRestriction, revision: LogPosition) -> Item {
    let shown = Shown {
        restriction: &stored.restriction,
        author: Some(&stored.author),
        created: Some(stored.creation_time().to_string()),
        expired: has_expired(call, &stored.restriction).then_some(true),
    };

    Item::new(&*stored.restriction.name, Some(revision), object(json!(shown)))
}

fn find(call: &Call<'_>, name: &str) -> Result<Arc<PublishedRestriction>, Error> {
    let found = call.app.views().restrictions(call.realm).named(name);

    found.ok_or_else(|| Error::new(404, format!("The realm has no restriction `{}`.", excerpt(name))))
}

/// Checks a declaration, and returns its record with the caller as the author.
fn prepare(call: &Call<'_>, name: &str, content: &Object) -> Result<StoredRestriction, Error> {
    let restriction = Restriction::parse(name, &Value::Object(content.clone())).map_err(invalid)?;
    if call.app.format_level() < FormatLevel::L7 {
        return Err(Unavailable::FormatLevel.into());
    }

    check_limits(call, &restriction)?;
    gaps::warn_of(call, &restriction, has_expired(call, &restriction));

    let views = call.app.views();
    let author = name_of(views, &call.signed_in()?.session.data.subject);
    Ok(StoredRestriction { restriction, author, created: views.now().unix_secs() })
}

fn check_limits(call: &Call<'_>, written: &Restriction) -> Result<(), Error> {
    let of_realm = call.app.views().restrictions(call.realm);
    let others = of_realm.all().map(|it| &it.stored.restriction).filter(|other| other.name != written.name);
    let sizes: Vec<usize> = others.chain([written]).map(Restriction::combinations).collect();

    Error::at_most("a realm", sizes.len(), MAX_RESTRICTIONS, "restrictions")?;
    Error::at_most(
        "a realm",
        sizes.iter().sum(),
        MAX_COMBINATIONS,
        "restricted clients and routes, counted for each API",
    )
}

/// The guard has no precondition, so that restrictions do not delay each other.
fn writes(call: &Call<'_>, stored: &StoredRestriction, when: Precondition) -> Vec<Write> {
    let guard = RestrictionsGuard::key(call.realm);
    let after = call.app.views().entry(&guard).map(|entry| entry.document.revision.0);

    vec![
        StoredRestriction::key(call.realm, &stored.restriction.name).put(when, stored),
        guard.put(Precondition::Any, &RestrictionsGuard { after }),
    ]
}

impl Resource for Restrictions {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Apis
    }

    fn actions(&self) -> &'static [Action] {
        &[plan::ACTION]
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Collection)
            .titled("Restrictions", "Clients and routes that administrators deny at declared APIs")
            .written_and_shown(named_schema::of::<Shown<'static>>())
            .and(Operation::Patch)
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        let in_body = || ["name", "_id"].into_iter().find_map(|member| create.content.get(member)?.as_str());
        let name = create.id.or_else(in_body).ok_or_else(|| Error::bad_request("Invalid name: is required."))?;

        let taken = format!("The restriction `{name}` already exists.");
        if find(call, name).is_ok() {
            return Err(create.taken(call, taken));
        }

        let stored = prepare(call, name, create.content)?;
        let written = call.write_for(Purpose::EndAccess, writes(call, &stored, Precondition::Absent)).await;
        let revision = written.map_err(|error| create.refused(call, error, &taken))?;
        Ok(item(call, &stored, revision))
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        find(call, id).map(|found| item(call, &found.stored, found.revision))
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        let former = find(call, id)?;
        let when = unchanged(when, id, former.revision)?;

        let mut stored = prepare(call, id, content)?;
        stored.created = former.stored.created;
        if stored.restriction == former.stored.restriction {
            stored.author.clone_from(&former.stored.author);
        }

        let revision = call.write_for(Purpose::EndAccess, writes(call, &stored, when)).await?;
        Ok(item(call, &stored, revision))
    }

    async fn patch(&self, call: &Call<'_>, id: &str, patch: &Patch, when: &Match) -> Result<Item, Error> {
        let normalize = |content: &Object| {
            let restriction = Restriction::parse(id, &Value::Object(content.clone())).ok()?;
            Some(object(json!(restriction)))
        };
        patch::by_update(self, call, id, patch, when, normalize).await
    }

    async fn delete(&self, call: &Call<'_>, id: &str, when: &Match) -> Result<Item, Error> {
        let former = find(call, id)?;

        call.write(StoredRestriction::key(call.realm, id).delete(when.precondition())).await?;
        Ok(item(call, &former.stored, former.revision))
    }

    async fn action(&self, call: &Call<'_>, id: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        let Some(id) = id.filter(|_| name == plan::ACTION.name) else { return Err(Error::no_action(name)) };
        let mut plan = Box::pin(plan::run(self, ObjectKind::Restriction, call, id, content)).await?;

        let next = content.get("object").and_then(|object| Restriction::parse(id, object).ok());
        plan.add_effects(affected_rules::of_write(call, id, next.as_ref()));
        Ok(plan.into())
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let restrictions = call.app.views().restrictions(call.realm);
        let items = restrictions.all().map(|found| item(call, &found.stored, found.revision));

        query.answer(items, Names::Exact, Totals::Exact)
    }
}

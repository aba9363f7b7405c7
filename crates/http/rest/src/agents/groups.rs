//! Groups from which agents inherit values. They have plain values, no secret and no group of their own. A group that
//! is in use cannot be deleted.

use super::{
    AgentType, EXISTS, TYPES, fits, former_secret,
    inherited_scripts::InheritedScripts,
    naming::{self, Naming},
    tag, typed,
};
use quorate_app::{
    app::{Purpose, delete, put},
    state::{
        inheritance,
        principal::is_name,
        privileges::Endpoint,
        views::{Entry, Row},
    },
};
use quorate_crest::{
    Action, Call, Create, Error, Item, Listing, Match, Object, Query, Resource, Returned, Shape, Totals, action,
    pointer::Names,
    schema::{LeftOut, Read},
};
use quorate_raft::{DocumentKey, Kind, Precondition};
use serde_json::{Value, json};
use std::{borrow::Cow, sync::Arc};

/// Groups for agents of one type.
pub struct Groups(&'static AgentType);

/// Groups of all types.
pub struct AllGroups;

impl Groups {
    /// Returns the groups of a type; `None` for a type without groups.
    pub fn of(agent_type: &'static AgentType) -> Option<Self> {
        agent_type.group_place().map(|_| Self(agent_type))
    }

    fn find(&self, call: &Call<'_>, id: &str) -> Result<(DocumentKey, Arc<Entry>), Error> {
        let key = self.0.group_key(call.realm, id);
        let entry = call.app.views().entry(&key).filter(|_| is_name(id)).ok_or_else(Error::not_found)?;
        Ok((key, entry))
    }

    /// Removes attributes that a group cannot have. Returns whether there were any.
    fn strip(&self, body: &mut Object) -> bool {
        let mut found = false;
        for section in self.0.schema.sections {
            let own = if section.name.is_empty() {
                Some(&mut *body)
            } else {
                body.get_mut(section.name).and_then(Value::as_object_mut)
            };
            let Some(own) = own else { continue };
            for attribute in section.attributes {
                if !self.says(attribute.name, attribute.is_shared()) {
                    found |= own.remove(attribute.name).is_some_and(|value| !value.is_null());
                }
            }
        }
        found
    }

    fn says(&self, name: &str, shared: bool) -> bool {
        shared && self.0.unique.is_none_or(|unique| unique.name != name)
    }

    /// Returns the schema of the agents, without attributes that a group cannot have.
    fn schema(&self) -> Value {
        let mut schema = self.0.schema.explained(|_| None);
        for section in self.0.schema.sections {
            let place = match section.name {
                "" => "/properties".to_owned(),
                name => format!("/properties/{name}/properties"),
            };
            let Some(shown) = schema.pointer_mut(&place).and_then(Value::as_object_mut) else { continue };
            for attribute in section.attributes.iter().filter(|it| !self.says(it.name, it.is_shared())) {
                shown.remove(attribute.name);
            }
        }
        schema
    }

    fn read_body(&self, content: &Object) -> Result<Object, Error> {
        let Read { mut stored, secret } = self.0.schema.read(content, LeftOut::Default)?;
        if self.strip(&mut stored) || secret.is_some() {
            let sections = self.0.schema.sections.iter();
            let names = sections.flat_map(|section| section.attributes).filter(|a| self.says(a.name, a.is_shared()));
            return Err(Error::invalid_attribute(
                names.map(|attribute| attribute.name).filter(|name| !name.is_empty()),
            ));
        }

        typed::check_group(&stored)?;
        Ok(stored)
    }

    fn shown(&self, call: &Call<'_>, id: &str, tag: String, stored: &Value) -> Item {
        let settings = Naming::of(call).settings(Cow::Borrowed(stored));
        let mut content = self.0.schema.plain(settings.as_object().unwrap_or(&Object::new()));
        self.strip(&mut content);
        InheritedScripts::if_versioned(call, self.0).fill(&mut content);
        content.insert("_type".into(), self.0.marker());
        Item { id: id.to_owned(), revision: Some(tag), content }
    }

    fn of_row(&self, call: &Call<'_>, row: &Row) -> Option<Item> {
        let name = row.id.strip_prefix(self.0.id)?.strip_prefix('/')?;
        Some(self.shown(call, name, tag(&row.entry.document.body, None), row.entry.json()))
    }
}

/// Returns the body that stores the settings of a request.
fn bound_body(call: &Call<'_>, settings: Object, former: Option<&Entry>) -> Result<Value, Error> {
    naming::check_reuse(call, &settings, &[], former)?;

    let mut binder = naming::binder(call, former);
    let mut body = Value::Object(naming::bound(call, &mut binder, settings, former));

    binder.record(&mut body);
    Ok(body)
}

impl Resource for Groups {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Agents
    }

    fn actions(&self) -> &'static [Action] {
        const { &[action::SCHEMA, action::TEMPLATE, action::GET_TYPE, action::DESCENDANTS.on_instance()] }
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        let id = create.id.or_else(|| create.content.get("_id").and_then(Value::as_str));
        let id = id.filter(|id| is_name(id)).ok_or_else(|| Error::invalid_value("Name"))?;
        if self.find(call, id).is_ok() {
            return Err(create.taken(call, EXISTS));
        }
        let stored = self.read_body(create.content)?;
        self.0.check(call, create.content, &stored)?;
        let body = bound_body(call, stored, None)?;
        let write = put(self.0.group_key(call.realm, id), Precondition::Absent, &body, Vec::new(), false);
        call.write(write).await.map_err(|error| create.refused(call, error, EXISTS))?;
        Ok(self.shown(call, id, tag(body.to_string().as_bytes(), None), &body))
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        let (_, entry) = self.find(call, id)?;
        Ok(self.shown(call, id, tag(&entry.document.body, None), entry.json()))
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        let (key, former) = self.find(call, id)?;
        fits(when, id, &tag(&former.document.body, None))?;
        let mut stored = self.read_body(content)?;
        InheritedScripts::of(call, self.0).keep_unset(former.json(), &mut stored);
        self.0.check(call, content, &stored)?;
        let body = bound_body(call, stored, Some(&*former))?;
        // A change of the status advances the group's generation, which also applies to agents that inherit the status
        // (G3).
        let is_active = inheritance::is_active(&body, None);
        let turned = inheritance::is_active(former.json(), None) != is_active;

        let when = Precondition::Revision(former.document.revision);
        let mut writes = vec![put(key.clone(), when, &body, Vec::new(), turned)];
        if turned && is_active {
            writes.extend(former_secret::end_in_group(call, &key));
        }

        call.write_for(Purpose::of_edit(turned), writes).await?;
        Ok(self.shown(call, id, tag(body.to_string().as_bytes(), None), &body))
    }

    async fn delete(&self, call: &Call<'_>, id: &str, when: &Match) -> Result<Item, Error> {
        let (key, entry) = self.find(call, id)?;
        let tag = tag(&entry.document.body, None);
        fits(when, id, &tag)?;
        call.write(delete(key, Precondition::Revision(entry.document.revision))).await?;
        Ok(self.shown(call, id, tag, entry.json()))
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let all = call.app.rows(call.realm, Kind::AgentGroup);
        let items = all.iter().filter_map(|row| self.of_row(call, row));
        query.answer(items, Names::Exact, Totals::Exact)
    }

    async fn action(&self, _: &Call<'_>, id: Option<&str>, name: &str, _: &Object) -> Result<Returned, Error> {
        match (id, name) {
            (None, "template") => {
                let mut template = self.0.schema.template();
                self.strip(&mut template);
                Ok(Value::Object(template).into())
            }
            (None, "schema") => Ok(self.schema().into()),
            (None, "getType") => Ok(self.0.marker().into()),
            (Some(_), "nextdescendents") => Ok(json!({"result": []}).into()),
            _ => Err(Error::unsupported_action(name)),
        }
    }
}

/// Returns the groups of a realm, in the order of the types.
fn all(call: &Call<'_>) -> Vec<Item> {
    let all = call.app.rows(call.realm, Kind::AgentGroup);
    let types = TYPES.iter().filter_map(|agent_type| Groups::of(agent_type));
    let items = types.flat_map(|groups| {
        let of_type: Vec<Item> = all.iter().filter_map(|row| groups.of_row(call, row)).collect();
        of_type
    });
    items.collect()
}

impl Resource for AllGroups {
    fn shape(&self) -> Shape {
        Shape::List
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Agents
    }

    fn actions(&self) -> &'static [Action] {
        action::OF_LIST
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        query.answer(all(call), Names::Exact, Totals::Unpaged)
    }

    async fn action(&self, call: &Call<'_>, _: Option<&str>, name: &str, _: &Object) -> Result<Returned, Error> {
        match name {
            "getAllTypes" | "getCreatableTypes" => {
                let types = TYPES.iter().filter(|agent_type| agent_type.group_place().is_some());
                let types: Vec<Value> =
                    types.map(|t| json!({"_id": t.id, "name": t.listed, "collection": true})).collect();
                Ok(json!({"result": types}).into())
            }
            "nextdescendents" => {
                let result: Vec<Value> = all(call).iter().map(Item::whole).collect();
                Ok(json!({"result": result}).into())
            }
            _ => Err(Error::unsupported_action(name)),
        }
    }
}

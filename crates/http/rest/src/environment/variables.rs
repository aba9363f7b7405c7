//! Variables: PUT creates or replaces; what a request leaves out stays.

use super::{about, check_members, described, set_description, text, value};
use base64::{Engine, engine::general_purpose::STANDARD};
use quorate_app::state::privileges::Right;
use quorate_crest::{
    Action, Call, Create, Description, Error, Item, Listing, Match, Object, Query, Resource, Returned, Shape, Totals,
    Version, describe::Ids, pointer::Names, unchanged,
};
use quorate_raft::{LogPosition, Precondition};
use quorate_scripts::variables::{self, ExpressionType, Stored, Variable};
use serde_json::{Value, json};

/// The resource `variables`.
pub struct Variables;

const MEMBERS: [&str; 6] =
    ["description", "expressionType", "lastChangeDate", "lastChangedBy", "loaded", "valueBase64"];

fn absent() -> Error {
    Error::new(404, "The variable does not exist")
}

fn item(name: &str, revision: LogPosition, variable: &Variable) -> Item {
    let mut content = described(&variable.about);
    content.insert("expressionType".into(), variable.expression.name().into());
    content.insert("valueBase64".into(), STANDARD.encode(&variable.value).into());
    Item::new(name, Some(revision), content)
}

fn find(call: &Call<'_>, name: &str) -> Result<(LogPosition, Variable), Error> {
    match variables::find(call.app, call.realm, name)? {
        Some((revision, stored)) => match &*stored {
            Stored::Variable(variable) => Ok((revision, variable.clone())),
            Stored::Secret(_) => Err(absent()),
        },
        None => Err(absent()),
    }
}

/// Reads a request. `former` is the variable that it replaces.
fn variable(call: &Call<'_>, content: &Object, former: Option<&Variable>) -> Result<Variable, Error> {
    check_members(content, &MEMBERS)?;
    let expression = match text(content, "expressionType")?.filter(|name| !name.is_empty()) {
        Some(name) => ExpressionType::named(name).ok_or_else(|| Error::invalid_value("expressionType"))?,
        None => former.map(|former| former.expression).ok_or_else(|| {
            Error::bad_request("Variable type required; expressionType cannot be empty when creating new variables")
        })?,
    };
    let value = match (value(content)?, former) {
        (Some(value), _) => value.to_string(),
        (None, Some(former)) => former.value.clone(),
        (None, None) => return Err(Error::invalid_value("valueBase64")),
    };
    Ok(Variable::new(value, expression, about(call, content, former.map(|former| &former.about))?)?)
}

impl Resource for Variables {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn versions(&self) -> &[Version] {
        &[Version(1, 0), Version(2, 0)]
    }

    fn actions(&self) -> &'static [Action] {
        const { &[Action::new("setDescription", Right::Modify, "Changes the description").on_instance().answers_nothing()] }
    }

    fn describe(&self) -> Description {
        let types = ExpressionType::ALL.map(ExpressionType::name);
        let schema = json!({"type": "object", "properties": {
            "valueBase64": {"type": "string"}, "expressionType": {"type": "string", "enum": types},
            "description": {"type": "string"},
        }});
        Description::of(self.shape())
            .titled("Variables", "Values that scripts read with `systemEnv`")
            .written(schema)
            .ids(Ids::Client)
            .queryable(MEMBERS)
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        let name = create.id.or_else(|| create.content.get("_id").and_then(Value::as_str)).unwrap_or_default();
        let exists = "The variable already exists";
        if variables::find(call.app, call.realm, name)?.is_some() {
            return Err(create.taken(call, exists));
        }
        variables::check_new(call.app, call.realm, name)?;
        let variable = variable(call, create.content, None)?;
        let stored = Stored::Variable(variable.clone());
        let written = call.write(variables::write(call.realm, name, Precondition::Absent, &stored)).await;
        Ok(item(name, written.map_err(|error| create.refused(call, error, exists))?, &variable))
    }

    async fn read(&self, call: &Call<'_>, name: &str) -> Result<Item, Error> {
        let (revision, variable) = find(call, name)?;
        Ok(item(name, revision, &variable))
    }

    async fn update(&self, call: &Call<'_>, name: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        let is_secret = |stored: &Stored| matches!(stored, Stored::Secret(_));
        if variables::find(call.app, call.realm, name)?.is_some_and(|(_, stored)| is_secret(&stored)) {
            return Err(Error::bad_request("There is a secret with this name"));
        }
        let (revision, former) = find(call, name)?;
        let when = unchanged(when, name, revision)?;
        let variable = variable(call, content, Some(&former))?;
        let stored = Stored::Variable(variable.clone());
        Ok(item(name, call.write(variables::write(call.realm, name, when, &stored)).await?, &variable))
    }

    async fn delete(&self, call: &Call<'_>, name: &str, when: &Match) -> Result<Item, Error> {
        let (revision, variable) = find(call, name)?;
        call.write(Stored::key(call.realm, name).delete(unchanged(when, name, revision)?)).await?;
        Ok(item(name, revision, &variable))
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let all = variables::all(call.app, call.realm)?;
        let items = all.iter().filter_map(|(name, revision, stored)| match &**stored {
            Stored::Variable(variable) => Some(item(name, *revision, variable)),
            Stored::Secret(_) => None,
        });
        query.answer(items, Names::Exact, Totals::Remaining)
    }

    async fn action(&self, call: &Call<'_>, id: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        match (id, name) {
            (Some(id), "setDescription") => {
                set_description(call, id, content, absent, |stored| matches!(stored, Stored::Variable(_))).await?;
                Ok(Returned::Nothing)
            }
            _ => Err(Error::no_action(name)),
        }
    }
}

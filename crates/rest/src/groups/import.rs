//! `POST groups?_action=import`: creates groups from another system, and adds members. It removes no member.

use super::{
    EVERYBODY,
    content::check_count,
    find, key, rewritten,
    roster::{self, Roster},
    unknown_user,
};
use crate::{
    batch::{self, Planned},
    identity,
    users::profile::attribute,
};
use quorate_app::state::principal::user_key;
use quorate_crest::{Call, Error, Object};
use quorate_raft::Precondition;
use serde::Deserialize;
use serde_json::{Value, json};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ImportedGroup {
    name: String,
    /// Only a new group gets it.
    description: Option<Value>,
    #[serde(default)]
    members: Vec<String>,
}

pub(super) async fn run(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    batch::run(call, content, async |item, dry_run| plan(call, item, dry_run).await).await
}

async fn plan(call: &Call<'_>, item: &Object, dry_run: bool) -> Result<Planned, Error> {
    let ImportedGroup { name, description, members } =
        ImportedGroup::deserialize(item).map_err(|error| Error::bad_request(error.to_string()))?;
    identity::new_name(&name, "name")?;
    let (views, key, stored) = (call.app.views(), key(call.realm, &name), find(call, &name).await);
    if &*key.id == EVERYBODY {
        return Err(Error::bad_request("This group name is reserved"));
    }
    let empty = Roster::default();
    let current = stored.as_ref().map_or(&empty, |stored| &stored.roster);
    let mut joining: Vec<_> =
        members.iter().map(|name| user_key(views, call.realm, name).id).filter(|id| !current.has(id)).collect();
    joining.sort_unstable();
    joining.dedup();
    // A dry run has not created its users.
    if !dry_run && let Some(id) = unknown_user(call, &joining).await {
        return Err(Error::bad_request(format!("Identity {id} of type user not found.")));
    }
    check_count(current.count() + joining.len())?;
    let next = current.adding(&key, &joining, roster::capacity(call.app));
    match &stored {
        Some(_) if joining.is_empty() => Ok(Planned::Nothing),
        // A name such as `admins` may have meant something else in the other system.
        Some(stored) if !stored.privileges.is_empty() => {
            Err(Error::new(409, "The group has administrative privileges here: add its members in the console"))
        }
        Some(stored) => Ok(Planned::Update(rewritten(stored, &next))),
        None => {
            let mut body = Object::from_iter([("username".to_owned(), json!(name)), ("cn".to_owned(), json!([name]))]);
            if let Some(description) = description {
                body.insert("description".into(), attribute("description", &description)?);
            }
            Ok(Planned::Create(empty.change(&next, &key, Precondition::Absent, &body).writes()))
        }
    }
}

//! `policies?_action=copy` and `move`: copies or moves one policy, or all policies of a set, to another name, set,
//! resource type or realm. A move deletes and creates in one log entry.
//!
//! | behaviour                                                   | code          |
//! |-------------------------------------------------------------|---------------|
//! | `to.name`, `to.application`, `to.realm`, `to.resourceType`  | [`one`]       |
//! | `from.application`, `to.namePostfix`, `resourceTypeMapping` | [`set`]       |
//! | the caller needs write access in the destination realm      | `destination` |
//! | AM's error texts                                            | all functions |

use super::{
    created,
    policies::{self, all, checked, find, key, raced, shown, unknown},
    policy_sets,
};
use quorate_app::{
    app::{Purpose, WriteError, delete},
    identity::realms::from_parameter,
    state::privileges::{Endpoint, Right},
};
use quorate_crest::{Call, Error, Object};
use quorate_policy::{
    self as policy,
    model::{Policy, PolicyDraft, PolicyName},
};
use quorate_raft::{LogPosition, Precondition, RealmPath, Rejection, Write};
use serde_json::{Value, json};

/// Maximum number of policies that one request copies.
const MAX_POLICIES: usize = 2048;

/// Returns a required member, which must be an object.
fn definition<'c>(content: &'c Object, member: &str) -> Result<&'c Object, Error> {
    let missing = || Error::bad_request(format!("{member} definition is missing"));
    content.get(member).and_then(Value::as_object).ok_or_else(missing)
}

/// Returns an optional member, which must be a string.
fn text<'c>(members: &'c Object, member: &str) -> Result<Option<&'c str>, Error> {
    match members.get(member) {
        None | Some(Value::Null) => Ok(None),
        Some(Value::String(text)) => Ok(Some(text)),
        Some(_) => Err(Error::bad_request(format!("Invalid value {member}"))),
    }
}

/// Returns the realm that `to` names. The caller must have write access there.
fn destination(call: &Call<'_>, to: &Object) -> Result<RealmPath, Error> {
    let Some(named) = text(to, "realm")? else {
        return Ok(call.realm.clone());
    };
    let invalid = || {
        let named: String = named.chars().take(512).collect();
        Error::bad_request(format!("Invalid destination realm: {named}"))
    };
    let realm = from_parameter(named).filter(|realm| call.app.realm_exists(realm)).ok_or_else(invalid)?;
    match call.signed_in()?.may(Endpoint::Policies, Right::Modify, &realm) {
        true => Ok(realm),
        false => Err(Error::insufficient_privileges()),
    }
}

/// Changes that a copy makes to the policy.
struct Changes<'c> {
    realm: &'c RealmPath,
    name: String,
    application: Option<&'c str>,
    resource_type: Option<&'c str>,
}

/// Returns the copy of `source`, checked against the destination realm.
fn arrived(call: &Call<'_>, source: &Policy, changes: Changes<'_>) -> Result<Policy, Error> {
    let mut body = source.to_json();
    let put = |body: &mut Value, member: &str, value: Option<&str>| {
        if let (Some(members), Some(value)) = (body.as_object_mut(), value) {
            members.insert(member.to_owned(), json!(value));
        }
    };
    put(&mut body, "name", Some(&changes.name));
    put(&mut body, "applicationName", changes.application);
    put(&mut body, "resourceTypeUuid", changes.resource_type);
    let draft = PolicyDraft::parse(Some(&body), PolicyName::Post { url: None })?;
    checked(call, changes.realm, draft, true, created(call)?)
}

/// Returns the write that stores a copy. Within a realm, it means the same identities as its source.
fn write_of_copy(call: &Call<'_>, source: &Policy, realm: &RealmPath, copy: &Policy) -> Result<Write, Error> {
    let stored = policies::document(call, &source.name).filter(|_| realm == call.realm);
    policies::write(call, realm, copy, stored.as_deref(), Precondition::Absent)
}

/// Creates the copies and, for a move, deletes the originals.
async fn carry_out(
    call: &Call<'_>,
    leaving: &[(Policy, Option<LogPosition>)],
    copies: Vec<Write>,
) -> Result<(), Error> {
    let gone = leaving.iter().map(|(policy, revision)| {
        delete(key(call.realm, &policy.name), revision.map_or(Precondition::Present, Precondition::Revision))
    });
    match call.write_for(Purpose::Add, gone.chain(copies).collect()).await {
        Ok(_) => Ok(()),
        Err(WriteError::Rejected(Rejection::Exists(_))) => {
            Err(Error::bad_request("policy name already exists within the realm"))
        }
        Err(WriteError::Rejected(Rejection::Missing(key))) => Err(unknown(&key.id)),
        Err(error) => Err(raced(error, true)),
    }
}

/// `POST policies/{name}?_action=copy`, or `move` if `moves` is true.
///
/// # Errors
/// 404 for an unknown policy, 400 for an invalid request, 403 without write access in the destination realm.
pub async fn one(call: &Call<'_>, name: &str, moves: bool, content: &Object) -> Result<Value, Error> {
    let (source, revision) = find(call, name).ok_or_else(|| unknown(name))?;
    let to = definition(content, "to")?;
    let realm = destination(call, to)?;
    let changes = Changes {
        realm: &realm,
        name: text(to, "name")?.unwrap_or(&source.name).to_owned(),
        application: text(to, "application")?,
        resource_type: text(to, "resourceType")?,
    };
    let made = arrived(call, &source, changes)?;
    let write = write_of_copy(call, &source, &realm, &made)?;
    let leaving = if moves { vec![(source, Some(revision))] } else { Vec::new() };
    carry_out(call, &leaving, vec![write]).await?;
    Ok(Value::Object(shown(&made, call.version)))
}

/// `POST policies?_action=copy`, or `move` if `moves` is true.
///
/// # Errors
/// 400 for an invalid request or an unknown policy set, 403 without write access in the destination realm.
pub async fn set(call: &Call<'_>, moves: bool, content: &Object) -> Result<Value, Error> {
    let from = definition(content, "from")?;
    let application =
        text(from, "application")?.ok_or_else(|| Error::bad_request("from application definition is missing"))?;
    let to = definition(content, "to")?;
    let realm = destination(call, to)?;
    let mapping = match content.get("resourceTypeMapping") {
        None | Some(Value::Null) => Object::new(),
        Some(Value::Object(mapping)) => mapping.clone(),
        Some(_) => return Err(Error::bad_request("Invalid value resourceTypeMapping")),
    };
    let (source, _) = policy_sets::find(call, application).ok_or_else(|| {
        Error::from(policy::Error::PolicySetUnknown { realm: call.realm.to_string() }.while_creating())
    })?;
    let (destined, postfix) = (text(to, "application")?, text(to, "namePostfix")?.unwrap_or_default());
    let mut leaving = Vec::new();
    let mut arriving = Vec::new();
    let mut writes = Vec::new();
    for policy in all(call).await?.filter(|policy| source.is_called(&policy.application_name)) {
        if arriving.len() >= MAX_POLICIES {
            return Err(Error::bad_request(format!("More than {MAX_POLICIES} policies")));
        }
        let resource_type = match &policy.resource_type_uuid {
            Some(uuid) => text(&mapping, uuid)?,
            None => None,
        };
        let name = format!("{}{postfix}", policy.name);
        let copy = arrived(call, &policy, Changes { realm: &realm, name, application: destined, resource_type })?;
        writes.push(write_of_copy(call, &policy, &realm, &copy)?);
        arriving.push(copy);
        if moves {
            leaving.push((policy, None));
        }
    }
    if !arriving.is_empty() {
        carry_out(call, &leaving, writes).await?;
    }
    Ok(arriving.iter().map(|policy| Value::Object(shown(policy, call.version))).collect())
}

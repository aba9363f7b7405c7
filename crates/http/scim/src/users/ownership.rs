//! The tie between an account and a person at the identity provider: the client that manages it, and its `externalId`.
//! The provider signs in whichever person has that `externalId`.

use super::{EXTERNAL_ID, USER_NAME};
use crate::{
    context::{Context, Directory},
    error::{Error, Result},
};
use quorate_app::{
    identity::adoption,
    state::{
        principal::name_of,
        providers::StoredProvider,
        provisioned::{self, FIXED_EXTERNAL_ID, HAD_LINK, Identifier, Lookup, Provisioned},
        scim_problems::Problem,
        sources::{Source, blocks},
        views::Entry,
    },
};
use quorate_crest::Object;
use quorate_raft::DocumentKey;
use serde_json::Value;
use std::sync::Arc;

/// The `externalId` that a user can get. Okta deletes no users: it finds a leaver's account by the name, and activates it
/// for the next person. So the value is fixed once the user has been blocked.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FixedId<'u> {
    /// Any value.
    Open,
    /// Only the value that the user had.
    To(&'u str),
    /// Only that of its link: the user had none, so nothing else shows that a request means the same person.
    Missing,
}

impl<'u> FixedId<'u> {
    fn of(user: &'u Value) -> Self {
        // Any caller can cause a lockout, so it does not indicate a leaver.
        let is_blocked = || user.is_object() && blocks::of(user).iter().any(|source| *source != Source::Lockout);

        match &user[FIXED_EXTERNAL_ID] {
            Value::String(id) => Self::To(id),
            Value::Null if is_blocked() => user[provisioned::EXTERNAL_ID].as_str().map_or(Self::Missing, Self::To),
            Value::Null => Self::Open,
            _ => Self::Missing,
        }
    }

    /// Returns what is fixed after a write that sends `sent`. Fails if that is another person.
    fn after(context: &Context<'_>, user: &'u Value, sent: Option<&'u str>) -> Result<Self> {
        let stored = user[provisioned::EXTERNAL_ID].as_str();
        let is_linked = |id: &str| is_linked_to(context, user, Identifier::ExternalId, id);

        let Directory { views, realm, client, .. } = &context.directory;
        let is_identified = || adoption::is_identified_by_link(views, realm, user, client);

        let fixed = match (Self::of(user), stored, sent) {
            // The person with the stored value has signed in to this account.
            (Self::Open, Some(id), _) if sent != stored && is_linked(id) => Self::To(id),
            // The client has found the account by its name, which a newcomer may have got.
            (Self::Open, None, _) if is_identified() && !sent.is_some_and(is_linked) => Self::Missing,
            (Self::Missing, _, Some(id)) if is_linked(id) => Self::To(id),
            // The client has changed its mapping, to the ID by which this person signs in.
            (Self::To(former), _, Some(id)) if is_linked(id) && !is_linked(former) => Self::To(id),
            (fixed, ..) => fixed,
        };

        match sent {
            Some(id) if fixed != Self::Open && fixed != Self::To(id) => Err(of_another_person()),
            _ => Ok(fixed),
        }
    }

    fn to_json(self) -> Value {
        match self {
            Self::Open => Value::Null,
            Self::To(id) => id.into(),
            Self::Missing => false.into(),
        }
    }
}

fn of_another_person() -> Error {
    Error::new(
        409,
        "This account was used or deactivated with another externalId or without one, so it may belong to another person. \
         Rename or delete it. If it is the same person, ask an administrator to set its attribute scimAdoption to allow.",
    )
}

fn is_linked_to(context: &Context<'_>, user: &Value, by: Identifier, value: &str) -> bool {
    let directory = &context.directory;
    adoption::is_linked_to(&directory.views, &directory.realm, user, &directory.client, by, value)
}

/// Whether the person with these attributes signs in to `user` through the client's provider.
pub fn is_same_person(context: &Context<'_>, user: &Value, attributes: &Object) -> bool {
    [(Identifier::ExternalId, EXTERNAL_ID), (Identifier::UserName, USER_NAME)].into_iter().any(|(by, name)| {
        attributes.get(name).and_then(Value::as_str).is_some_and(|value| is_linked_to(context, user, by, value))
    })
}

/// Whether a user has created the account, so that its name does not show whose it is.
pub async fn has_chosen_name(context: &Context<'_>, key: &DocumentKey, entry: &Arc<Entry>) -> bool {
    if provisioned::is_provisioned(entry.json()) {
        return false;
    }

    let key = key.clone();
    let entry = entry.clone();
    context.read(move |directory| adoption::has_chosen_name(&directory.views, &key, entry.json())).await
}

pub fn not_adopted() -> Error {
    Error::new(
        409,
        "A user has registered the account with this userName, so it may belong to another person. Ask an administrator \
         to delete it, or to set its attribute scimAdoption to allow.",
    )
}

/// Returns the other client that manages a user, if the realm still has it.
fn other_client(context: &Context<'_>, user: &Value) -> Option<Arc<str>> {
    let directory = &context.directory;
    let exists = |id: &Arc<str>| provisioned::clients(&directory.views, &directory.realm).contains(id);

    provisioned::client_of(user).filter(|id| *id != directory.client).filter(exists)
}

/// Returns the members of the document that record the tie. `user` is `null` for a new user. If the user belongs to
/// another client, there are none, and `next` gets the stored `externalId`.
pub fn members(context: &Context<'_>, user: &Value, next: &mut Object) -> Result<Option<Object>> {
    let is_released = adoption::is_allowed(user);
    let stored = &user[provisioned::EXTERNAL_ID];

    if let Some(other) = other_client(context, user).filter(|_| !is_released) {
        if next.remove(EXTERNAL_ID).unwrap_or_default() != *stored {
            context.report(Problem::Partial(&format!("externalId was kept, because the client {other} manages it.")));
        }
        next.extend((!stored.is_null()).then(|| (EXTERNAL_ID.to_owned(), stored.clone())));
        return Ok(None);
    }

    let sent = next.get(EXTERNAL_ID).and_then(Value::as_str);
    let fixed = if is_released { FixedId::Open } else { FixedId::after(context, user, sent)? };

    let mut members = Object::new();
    members.insert(provisioned::EXTERNAL_ID.to_owned(), sent.map_or(Value::Null, Value::from));
    if fixed != FixedId::Open || user.get(FIXED_EXTERNAL_ID).is_some() {
        members.insert(FIXED_EXTERNAL_ID.to_owned(), fixed.to_json());
    }

    let Directory { views, realm, .. } = &context.directory;
    if user[HAD_LINK] == true || !adoption::links_before_scim(views, realm, user).is_empty() {
        let is_confirmed = is_released || is_same_person(context, user, next);
        members.insert(HAD_LINK.to_owned(), (!is_confirmed).into());
    }
    Ok(Some(members))
}

/// Returns the client's users with this `externalId`. There are none unless a provider signs users in by it: otherwise
/// it may be a value such as Entra ID's `mailNickname`, which several people have.
async fn signing_in_as(context: &Context<'_>, external_id: &str) -> Provisioned {
    let Directory { views, realm, client, .. } = &context.directory;

    let is_by_external_id = |lookup: Lookup| lookup.client == **client && lookup.by == Identifier::ExternalId;
    let providers = StoredProvider::all(views, realm);
    if !providers.iter().filter_map(|provider| Lookup::of(provider.settings())).any(is_by_external_id) {
        return Provisioned::Nobody;
    }

    provisioned::find(views, realm, client, Identifier::ExternalId, external_id).await
}

/// Returns the user whom an administrator lets return under a new name, with the `externalId` in `attributes`.
pub async fn returning_user(context: &Context<'_>, attributes: &Object) -> Option<DocumentKey> {
    let external_id = attributes.get(EXTERNAL_ID)?.as_str()?;
    let Provisioned::User(key) = signing_in_as(context, external_id).await else { return None };

    let user = context.directory.views.entry(&key)?;
    adoption::is_allowed(user.json()).then_some(key)
}

/// Returns the user whom the client's provider manages, and who signs in there by the `externalId` in `attributes`.
pub async fn user_of_provider(context: &Context<'_>, attributes: &Object) -> Option<DocumentKey> {
    let id = attributes.get(EXTERNAL_ID)?.as_str()?.to_owned();

    context.read(move |it| adoption::user_of_provider(&it.views, &it.realm, &it.client, &id)).await
}

/// Checks that no other user signs in by the new `externalId` in `members`. A user keeps a value that it has, even if it
/// was stored twice.
pub async fn check_unique(context: &Context<'_>, user: &Value, members: &Object) -> Result<()> {
    let new = members.get(provisioned::EXTERNAL_ID).filter(|sent| **sent != user[provisioned::EXTERNAL_ID]);
    let Some(new) = new.and_then(Value::as_str) else { return Ok(()) };

    let detail = match signing_in_as(context, new).await {
        Provisioned::Nobody => return Ok(()),
        Provisioned::User(other) => format!(
            "The user {} signs in by this externalId. Delete that user. If it is the same person, ask an administrator to \
             set its attribute scimAdoption to allow.",
            name_of(&context.directory.views, &other)
        ),
        Provisioned::Ambiguous => "Several users have this externalId. Change or delete them first.".to_owned(),
    };
    Err(Error::new(409, detail))
}

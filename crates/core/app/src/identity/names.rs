//! Unique names of users, clients and agents.
//!
//! Tokens identify their subject by the plain name, so a client named like a user could pass for that user, and vice
//! versa. Clients and agents share one namespace.

pub use crate::state::principal::{AGENT_KINDS, agent_tombstone_key, tombstone_key};

use crate::{
    app::put,
    state::{
        cli_client,
        owners::{self, OWNERS},
        principal::{PrincipalId, is_spelling_of_agent, subject_key, user_id, user_key, was_agent},
        user_profile::{self, Document},
        views::Views,
    },
};
use quorate_policy::api::Owner;
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath, Write, documents::Change};
use serde_json::json;
use std::borrow::Cow;

/// Kinds of subjects that tokens identify by their plain name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Named {
    /// User.
    User,
    /// Client or agent of this kind.
    Agent(Kind),
}

/// Returns the keys of other subjects' documents that must not exist if `name` is to be used.
pub fn rivals(realm: &RealmPath, name: &str, wanted: Named) -> Vec<DocumentKey> {
    let folded = user_id(name);
    let agents = |id: &str| AGENT_KINDS.map(|kind| DocumentKey::new(realm, kind, id));
    let mut rivals: Vec<DocumentKey> = match wanted {
        // User names ignore letter case. A client could have either of the two spellings that a token may contain.
        Named::User if folded == name => agents(name).into(),
        Named::User => [agents(name), agents(&folded)].concat(),
        Named::Agent(own) => {
            let others = agents(name).into_iter().filter(|key| key.kind != own);
            others.chain([DocumentKey::new(realm, Kind::User, &folded)]).collect()
        }
    };
    rivals.push(subject_key(realm, name));
    rivals
}

/// Checks early whether another subject of the realm has this name, on this node's state. The log makes the final
/// decision, by [`absent`].
pub fn is_taken(views: &Views, realm: &RealmPath, name: &str, wanted: Named) -> bool {
    rivals(realm, name, wanted).iter().any(|key| views.entry(key).is_some())
}

/// Returns a condition for other writes: there is no document with this key.
pub fn absent(key: &DocumentKey) -> Write {
    Write { key: key.clone(), when: Precondition::Absent, change: Change::Keep }
}

/// Returns the keys of the documents that must not exist if a user is to be created with this id.
pub fn rivals_of_new_user(id: &PrincipalId) -> Vec<DocumentKey> {
    let realm = &id.key().realm;
    let mut rivals = rivals(realm, id.name(), Named::User);

    // The claim `sub` of a later holder is not the name.
    if !id.is_first() {
        rivals.retain(|rival| *rival != subject_key(realm, id.name()));
        rivals.push(subject_key(realm, &id.key().id));
    }
    rivals
}

/// Returns the conditions for the log entry that creates a user.
pub fn conditions_of_new_user(id: &PrincipalId) -> Vec<Write> {
    rivals_of_new_user(id).iter().map(absent).chain(id.conditions()).collect()
}

/// Returns the write that accompanies the deletion of a group.
pub fn group_tombstone(group: &DocumentKey) -> Write {
    put(tombstone_key(group), Precondition::Any, &json!({}), Vec::new(), false)
}

/// Returns the write that accompanies the deletion of a user.
pub fn tombstone(user: &DocumentKey, profile: &impl Document) -> Write {
    let body = json!({ "thing": user_profile::THING_TYPE.stored(profile).is_some(), (user_profile::SUBJECT.name): user_profile::SUBJECT.get(profile) });
    put(tombstone_key(user), Precondition::Any, &body, Vec::new(), false)
}

/// Returns the write that accompanies the deletion of a client or agent. These owners may use its name again.
pub fn agent_tombstone(agent: &DocumentKey, owners: &[Owner]) -> Write {
    let body = json!({OWNERS: Owner::list_to_json(owners)});
    put(agent_tombstone_key(&agent.realm, &agent.id), Precondition::Any, &body, Vec::new(), false)
}

/// Returns the owners of the last client or agent that was deleted under this name; `None` if none was deleted. A team
/// that has been deleted since is not among them, and so neither is a later one with its name.
pub fn owners_of_deleted_agent(views: &Views, realm: &RealmPath, name: &str) -> Option<Vec<Owner>> {
    let is_deleted = was_agent(views, &DocumentKey::new(realm, Kind::User, &user_id(name)));
    let tombstone = views.entry(&agent_tombstone_key(realm, name)).filter(|_| is_deleted)?;

    let is_from_before = |team: &Owner| {
        views.entry(&owners::key(realm, team)).is_some_and(|it| it.document.generation <= tombstone.document.revision)
    };
    let mut owners = Owner::list_in(tombstone.json()).ok().flatten().unwrap_or_default();
    owners.retain(|owner| !owner.is_team() || is_from_before(owner));

    Some(owners)
}

/// Returns the write that closes the name of a new client or agent to self-registration in every letter case; `None` if
/// the conditions of [`rivals`], or an earlier tombstone, already do that.
pub fn reserve_spellings(views: &Views, agent: &DocumentKey) -> Option<Write> {
    let key = agent_tombstone_key(&agent.realm, &agent.id);
    let is_needed = user_id(&agent.id) != *agent.id && views.entry(&key).is_none();

    is_needed.then(|| put(key, Precondition::Any, &json!({}), Vec::new(), false))
}

/// Whether self-registration must reject a name, although an administrator could give it to a user. `user` is the key of
/// the name's first holder.
pub fn is_reserved(views: &Views, user: &DocumentKey, is_thing: bool) -> bool {
    // Any such URL can become the id of a client with a metadata document.
    let is_url = user.id.starts_with("https://");

    is_url || cli_client::is_name(&user.id) || is_retired(views, user, is_thing) || is_spelling_of_agent(views, user)
}

/// Whether a deleted user, client or agent had a name. Applications may still know that party by it. A
/// thing may register again under the name of a deleted thing.
fn is_retired(views: &Views, user: &DocumentKey, is_thing: bool) -> bool {
    views.entry(&tombstone_key(user)).is_some_and(|tombstone| !is_thing || tombstone.json()["thing"] != true)
        || views.entry(&agent_tombstone_key(&user.realm, &user.id)).is_some()
}

/// Returns the conditions under which a name does not become [reserved](is_reserved) before a registration is stored.
pub fn not_reserved(user: &DocumentKey, is_thing: bool) -> Vec<Write> {
    let mut conditions = vec![absent(&agent_tombstone_key(&user.realm, &user.id))];
    if !is_thing {
        conditions.push(absent(&tombstone_key(user)));
    }
    conditions
}

/// Returns the writes that reserve `subject` for a new user; `None` if it is the name or subject of another identity.
pub fn reserve_subject(views: &Views, user: &DocumentKey, subject: &str) -> Option<Vec<Write>> {
    if user_id(subject) == *user.id {
        return Some(Vec::new());
    }
    let key = subject_key(&user.realm, subject);
    if let Some(reserved) = views.entry(&key) {
        return (reserved.json()["user"] == *user.id).then(Vec::new);
    }
    claim_subject(views, subject, put(key, Precondition::Absent, &json!({ "user": &*user.id }), Vec::new(), false))
}

/// Returns the writes that reserve `subject` for a client's own tokens; `None` if it is the name or subject of another
/// identity. It can take over that of a deleted client.
///
/// The client's former subjects stay reserved: its tokens may still have them, and applications keep data under them.
pub fn reserve_client_subject(views: &Views, client: &DocumentKey, subject: &str) -> Option<Vec<Write>> {
    if *subject == *client.id || is_subject_of_client(views, &client.realm, &client.id, subject) {
        return Some(Vec::new());
    }

    let key = subject_key(&client.realm, subject);
    let when = match views.entry(&key) {
        None => Precondition::Absent,
        Some(reserved) => {
            match views.document(&client.realm, Kind::OAuth2Client, reserved.json()["client"].as_str()?) {
                None => Precondition::Revision(reserved.document.revision),
                Some(_) => return None,
            }
        }
    };
    claim_subject(views, subject, put(key, when, &json!({ "client": &*client.id }), Vec::new(), false))
}

/// Whether `subject` is reserved for the client with this id.
pub fn is_subject_of_client(views: &Views, realm: &RealmPath, id: &str, subject: &str) -> bool {
    views.entry(&subject_key(realm, subject)).is_some_and(|reserved| reserved.json()["client"] == id)
}

/// Returns a reservation with its conditions; `None` if the subject is a name.
fn claim_subject(views: &Views, subject: &str, reservation: Write) -> Option<Vec<Write>> {
    let realm = &reservation.key.realm;
    let user = user_key(views, realm, subject);

    let mut rivals = rivals(realm, subject, Named::User);
    rivals.retain(|rival| *rival != reservation.key);
    rivals.extend([tombstone_key(&user), user]);

    let is_free = rivals.iter().all(|rival| views.entry(rival).is_none());
    is_free.then(|| rivals.iter().map(absent).chain([reservation]).collect())
}

/// Returns the claim `sub` of the user whose spelled id is `name`. A deleted user keeps it, for logout tokens and events.
pub fn subject<'n>(views: &Views, realm: &RealmPath, name: &'n str) -> Cow<'n, str> {
    let key = user_key(views, realm, name);
    let entry = views.entry(&key).or_else(|| views.entry(&tombstone_key(&key)));
    let own = entry.as_ref().and_then(|entry| user_profile::SUBJECT.get(entry.json()));
    own.map_or(Cow::Borrowed(name), |subject| Cow::Owned(subject.to_owned()))
}

/// Returns the id of the user whose claim `sub` is `subject`.
pub fn of_subject(views: &Views, realm: &RealmPath, subject: &str) -> String {
    let reserved = views.entry(&subject_key(realm, subject));
    reserved.as_ref().and_then(|entry| entry.json()["user"].as_str()).unwrap_or(subject).to_owned()
}

//! Writes managed objects: new users, and changes of their profiles.
//!
//! Anybody may have typed the values that a journey writes. So they pass the checks of a user who edits the own profile,
//! and can never give rights.
//!
//! | value                                           | new user            | change                        |
//! |-------------------------------------------------|---------------------|-------------------------------|
//! | attributes that users may change themselves     | written             | written                       |
//! | those that the realm adds to them               | written             | written                       |
//! | `userName`                                      | names the user      | refused, unless unchanged     |
//! | `accountStatus`                                 | written             | refused, unless unchanged     |
//! | `password`                                      | hashed              | hashed; ends sessions, tokens |
//! | `kbaInfo`                                       | answers are hashed  | answers are hashed            |
//! | accounts at other providers                     | linked              | linked                        |
//! | other attributes that users have                | refused             | refused, unless unchanged     |
//! | roles, groups, privileges, aliases and the like | refused             | refused                       |
//! | anything else, such as `preferences`            | kept under its name | kept under its name           |

use super::{ACCOUNT_STATUS, ManagedUser, PASSWORD, USER_NAME, merged, settings::UserSettings};
use crate::{
    journey::{context::JourneyContext, node_error::NodeError, node_message::NodeMessage},
    password_policy::{self, ChosenBy},
    profile::{Amended, MANAGED, TERMS_ACCEPTED, amend_with},
    providers::{accounts, managed},
    questions::{self, MAX_QUESTIONS, QUESTIONS},
};
use quorate_app::{
    app::{Payer, Purpose, WriteError, addresses, denial::Denial, put},
    guards::Writer,
    identity::{
        caller::account_state,
        look_alikes,
        names::{self, Named},
    },
    state::{
        attributes::{self, canonical, is_own, stamped},
        consensus::Unavailable,
        credentials, email,
        managers::logins,
        principal::{NameError, NewName, PrincipalId, holder, is_administrator, user_id, user_key, user_name},
        sources::Source,
        user_profile::{self, Status},
    },
};
use quorate_base::text::spelling;
use quorate_crypto::passwords::NewPasswordError;
use quorate_raft::{DocumentKey, Kind, Precondition, Rejection, Write};
use serde_json::{Map, Value, json};

/// Largest size of the members that are no attributes, bytes of JSON.
const MAX_MANAGED_BYTES: usize = 16 << 10;

/// Reason for not creating a user whose name somebody has.
const NAME_TAKEN: &str = NodeMessage::NameTaken.text();

/// Reason for giving a user no first password, and no session without one.
pub const NO_PASSWORD: &str = "This account has no password here. Sign in through your identity provider.";

/// Names with a meaning for rights, identity or secrets. No journey writes them.
const RESERVED: &[&str] = &[
    "adminOfOrg",
    "aliasList",
    "assignments",
    "authzRoles",
    "dn",
    "effectiveAssignments",
    "effectiveRoles",
    "groups",
    "isMemberOf",
    "memberOf",
    "memberOfOrg",
    "objectClass",
    "ownerOfOrg",
    "privileges",
    "realm",
    "reports",
    "roles",
    "universalid",
    "username",
    "userPassword",
];

/// Values to write, by their names in managed objects.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ObjectChanges {
    /// Collected values.
    pub values: Map<String, Value>,
    /// Version of the terms that the user has accepted, and when.
    pub terms: Option<Value>,
    /// Accounts at other providers in which the caller has signed in.
    pub accounts: Vec<String>,
    /// Email addresses that the caller has proved to own.
    pub confirmed_addresses: Vec<String>,
    /// Email address that a provider has reported for the caller.
    pub reported_address: Option<String>,
    /// The confirmed address that only a provider has verified, with that provider.
    pub provider_address: Option<(String, Source)>,
}

/// Result of writing an object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Written {
    /// It is written.
    Done {
        /// The user's document.
        key: DocumentKey,
        /// Whether the user's sessions and tokens have ended.
        ends: bool,
    },
    /// Nothing is written, for a reason that the user may read.
    Rejected(String),
}

/// Reason for a refusal.
type Reason = String;

/// Reason for not linking an account that somebody else has.
const LINKED: &str = "This account is linked with another user.";

/// Whether `user` may get all accounts of a draft.
async fn can_link(context: &JourneyContext<'_>, accounts: &[String], user: &DocumentKey) -> Result<bool, NodeError> {
    for account in accounts {
        if !accounts::can_link(context.app, context.realm, account, user).await? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Returns the accounts at other providers that a user has.
fn linked(body: &Map<String, Value>) -> Vec<String> {
    user_profile::ALIASES.all(body).map(str::to_owned).collect()
}

/// Links accounts with a user. Returns whether the document has changed.
fn link(body: &mut Map<String, Value>, accounts: &[String]) -> bool {
    let mut all = linked(body);
    let before = all.len();
    for account in accounts {
        if !all.iter().any(|known| known == account) {
            all.push(account.clone());
        }
    }
    let has_changed = all.len() > before;
    if has_changed {
        user_profile::ALIASES.set(body, all);
    }
    has_changed
}

fn not_changeable(name: &str) -> Reason {
    format!("{name} cannot be changed here.")
}

fn is_nothing(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::String(text) => text.is_empty(),
        Value::Array(values) => values.is_empty(),
        Value::Bool(_) | Value::Number(_) | Value::Object(_) => false,
    }
}

/// Writes `draft` into the document of a user, except for name and password. Returns whether the document has changed.
fn fill(
    body: &mut Map<String, Value>,
    draft: &ObjectChanges,
    settings: &UserSettings,
    is_new: bool,
) -> Result<bool, Reason> {
    let before = body.clone();
    let mut attributes = Vec::new();
    for (name, value) in &draft.values {
        match name.as_str() {
            PASSWORD | QUESTIONS => {}
            USER_NAME if is_new => {}
            USER_NAME => {
                if value.as_str().map(user_id) != Some(user_id(user_name(body))) {
                    return Err(not_changeable(name));
                }
            }
            ACCOUNT_STATUS => {
                let status =
                    attributes::stored(user_profile::STATUS.name, value).ok_or_else(|| not_changeable(name))?;
                if is_new {
                    attributes.push((user_profile::STATUS.name.to_owned(), status));
                } else if status != user_profile::STATUS.get(body).to_json() {
                    return Err(not_changeable(name));
                }
            }
            _ => match canonical(name) {
                Some(known) => {
                    let value = if is_nothing(value) { &Value::Null } else { value };
                    let stored = attributes::stored(&known, value);
                    let stored = stored.ok_or_else(|| format!("{name} cannot have this value."))?;
                    if body.get(&*known).unwrap_or(&json!([])) != &stored {
                        if !is_own(&known) && !settings.may_write(&known) {
                            return Err(not_changeable(name));
                        }
                        attributes.push((known.into_owned(), stored));
                    }
                }
                None => keep(body, name, value)?,
            },
        }
    }
    if let Some(terms) = &draft.terms {
        body.insert(TERMS_ACCEPTED.into(), terms.clone());
    }
    if !attributes::apply(body, attributes, email::Writer::User { confirmed: &draft.confirmed_addresses }) {
        return Err("The profile would become too large.".to_owned());
    }

    credit_provider(body, &before, draft);
    Ok(*body != before)
}

/// Records the provider as the source of an address that it has verified, so that this ends with the link.
fn credit_provider(body: &mut Map<String, Value>, before: &Map<String, Value>, draft: &ObjectChanges) {
    let Some((address, provider)) = &draft.provider_address else { return };
    let is_verified = |user: &Map<String, Value>| email::verified(user).any(|own| email::is_same(own, address));

    if is_verified(body) && !is_verified(before) {
        email::credit_provider(body, provider.clone(), address);
    }
}

/// Whether a field that is no attribute may have this name.
pub(super) fn is_free_name(name: &str) -> bool {
    let is_plain = name.len() <= 64 && name.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_.".contains(&b));
    let is_reserved = name.starts_with('_') || RESERVED.iter().any(|known| known.eq_ignore_ascii_case(name));

    is_plain && !is_reserved
}

/// Replaces fields that are no attributes in the document of a user.
///
/// # Errors
/// If a name is reserved, or the profile becomes too large.
pub fn replace_fields(body: &mut Map<String, Value>, fields: &Map<String, Value>) -> Result<(), String> {
    for (name, value) in fields {
        keep(body, name, &Value::Null)?;
        keep(body, name, value)?;
    }
    Ok(())
}

/// Keeps a value that is no attribute under its own name.
fn keep(body: &mut Map<String, Value>, name: &str, value: &Value) -> Result<(), Reason> {
    if !is_free_name(name) {
        // Nodes leave empty lists for what they did not find.
        return if is_nothing(value) { Ok(()) } else { Err(not_changeable(name)) };
    }
    let mut kept = body.get(MANAGED).and_then(Value::as_object).cloned().unwrap_or_default();
    let before = kept.remove(name).unwrap_or_default();
    if !is_nothing(value) {
        kept.insert(name.to_owned(), merged(before, value.clone()));
    }
    if Value::Object(kept.clone()).to_string().len() > MAX_MANAGED_BYTES {
        return Err("The profile would become too large.".to_owned());
    }
    match kept.is_empty() {
        true => drop(body.remove(MANAGED)),
        false => drop(body.insert(MANAGED.into(), kept.into())),
    }
    Ok(())
}

/// Secrets to write, as hashes.
struct Secrets {
    password: Option<String>,
    questions: Option<Value>,
}

impl Secrets {
    /// Hashes the secrets of a draft. `current` is the hash of the password that the user has.
    async fn of(
        context: &JourneyContext<'_>,
        user: &DocumentKey,
        values: &Map<String, Value>,
        current: Option<&str>,
    ) -> Result<Result<Self, Reason>, NodeError> {
        let password = match verifier(context, user, values, current).await? {
            Ok(password) => password,
            Err(reason) => return Ok(Err(reason)),
        };
        let given = values.get(QUESTIONS).and_then(Value::as_array);
        let questions = match given.filter(|given| !given.is_empty()) {
            None => None,
            Some(given) => {
                let mut all = Vec::new();
                for question in given.iter().take(MAX_QUESTIONS + 1) {
                    all.extend(questions::stored(context.app.passwords(), question).await?);
                }
                if all.len() != given.len() || all.len() > MAX_QUESTIONS {
                    return Ok(Err("These security questions cannot be used.".to_owned()));
                }
                Some(all.into())
            }
        };
        Ok(Ok(Self { password, questions }))
    }

    /// Whether there are any.
    fn is_some(&self) -> bool {
        self.password.is_some() || self.questions.is_some()
    }

    /// Writes them into a document.
    fn write(&self, body: &mut Map<String, Value>) {
        if let Some(hash) = &self.password {
            credentials::replace_password(body, hash.clone());
        }
        body.extend(self.questions.clone().map(|questions| (QUESTIONS.to_owned(), questions)));
    }
}

/// Returns the hash of a new password; `None` if there is none, or it is the one that the user has.
async fn verifier(
    context: &JourneyContext<'_>,
    user: &DocumentKey,
    values: &Map<String, Value>,
    current: Option<&str>,
) -> Result<Result<Option<String>, Reason>, NodeError> {
    let Some(password) = values.get(PASSWORD).filter(|password| !password.is_null()) else { return Ok(Ok(None)) };
    let password = password.as_str().unwrap_or_default();
    let passwords = context.app.passwords();
    // A journey that has asked for the password writes it back with everything else.
    if current.is_some() && passwords.verify(current, password).await.map_err(Unavailable::from)? {
        return Ok(Ok(None));
    }
    if let Err(violation) = password_policy::check_for(context.app, user, password, ChosenBy::User) {
        return Ok(Err(violation.to_string()));
    }
    match passwords.hash(password).await {
        Ok(hash) => Ok(Ok(Some(hash))),
        Err(NewPasswordError::Overloaded(overloaded)) => Err(Unavailable::from(overloaded).into()),
        Err(hash) => Ok(Err(hash.to_string())),
    }
}

/// Returns the draft without the confirmed addresses that identify another user, and the conditions that no other
/// user gets the new ones first. Another user's address can still be written, but stays unverified.
async fn with_own_addresses(
    context: &JourneyContext<'_>,
    user: &DocumentKey,
    profile: Option<&Value>,
    draft: &ObjectChanges,
) -> (ObjectChanges, Vec<Write>) {
    let mut own = Vec::<String>::new();
    let mut conditions = Vec::new();
    for address in &draft.confirmed_addresses {
        if own.iter().any(|known| email::is_same(known, address)) {
            continue;
        }
        if !profile.is_some_and(|profile| email::verified(profile).any(|known| email::is_same(known, address))) {
            let Some(is_free) = addresses::require_free(context.app.views(), user, address).await else { continue };
            conditions.push(is_free);
        }
        own.push(address.clone());
    }
    (ObjectChanges { confirmed_addresses: own, ..draft.clone() }, conditions)
}

/// Checks a new name that has the form of an email address, which applications take for that address.
async fn check_address_as_name(
    context: &JourneyContext<'_>,
    user: &DocumentKey,
    name: &str,
    draft: &ObjectChanges,
) -> Result<(), &'static str> {
    let name = spelling::compatible(name);
    let is_address = name.split_once('@').is_some_and(|(_, domain)| domain.contains('.'));
    let is_name = |address: &String| email::is_same(address, &name);
    if !is_address || draft.confirmed_addresses.iter().any(is_name) {
        Ok(())
    } else if context.settings.security.address_names_need_proof && !draft.reported_address.iter().any(is_name) {
        tracing::info!(
            realm = %context.realm,
            "a user was not created: addressNamesNeedProof is on, and no built-in node has confirmed the address in its name"
        );
        Err("A user name that is an email address must be the one that you have confirmed.")
    } else {
        addresses::require_free(context.app.views(), user, &name).await.map(drop).ok_or(NAME_TAKEN)
    }
}

/// Changes the profile of a user. Nothing changes for inactive accounts, nor for the built-in administrator.
///
/// # Errors
/// If no decision was possible.
pub async fn patch(
    context: &JourneyContext<'_>,
    writer: Writer<'_>,
    user: &ManagedUser,
    draft: &ObjectChanges,
) -> Result<Written, NodeError> {
    let key = &user.key;
    if is_administrator(key) {
        return Ok(Written::Rejected("This account cannot be changed here.".to_owned()));
    }
    let current = user_profile::PASSWORD.hash(user.entry.json());
    let secrets = match Secrets::of(context, key, &draft.values, current).await? {
        Ok(secrets) => secrets,
        Err(reason) => return Ok(Written::Rejected(reason)),
    };
    if secrets.password.is_some()
        && !logins::may_journey_set_password(context.app.views(), context.realm, user.entry.json())
    {
        return Ok(Written::Rejected(NO_PASSWORD.to_owned()));
    }
    let settings = UserSettings::of(context.app, context.realm);
    let known = user.entry.json().as_object().map(linked).unwrap_or_default();
    let new: Vec<String> =
        draft.accounts.iter().filter(|account| !known.iter().any(|known| known == *account)).cloned().collect();
    if !can_link(context, &new, key).await? {
        return Ok(Written::Rejected(LINKED.to_owned()));
    }
    let views = context.app.views();
    let generation = account_state(views, key, &user.entry).generation;
    let by_mailbox = email::verified(user.entry.json())
        .find(|own| draft.confirmed_addresses.iter().any(|it| email::is_same(own, it)));
    let (draft, conditions) = with_own_addresses(context, key, Some(user.entry.json()), draft).await;
    let draft = &draft;
    let purpose = match (&secrets.password, draft.accounts.is_empty()) {
        (Some(_), _) => Purpose::EndAccess,
        (None, false) => Purpose::SignIn,
        (None, true) => Purpose::Change,
    };
    let written = amend_with(context.app, Some(writer), key, purpose, &conditions, |body| {
        if user_profile::STATUS.get(body) != Status::Active {
            return Amended::Kept(Err(NodeMessage::NotActive.text().to_owned()));
        }
        // Hashing takes time, in which an administrator may have replaced the password.
        if views.entry(key).is_none_or(|now| account_state(views, key, &now).generation != generation) {
            return Amended::Kept(Err("The account has changed. Start again.".to_owned()));
        }
        let filled = fill(body, draft, &settings, false);
        let ends = secrets.password.is_some();
        secrets.write(body);
        let is_linked = filled.is_ok() && link(body, &new);
        for account in &new {
            credentials::record_link(body, account, by_mailbox);
        }
        match filled {
            Ok(changed) if changed || is_linked || secrets.is_some() => {
                stamped(body);
                Amended::Changed { value: Ok(ends), ends }
            }
            filled => Amended::Kept(filled.map(|_| false)),
        }
    });
    let written = written.await?.ok_or_else(|| NodeError::of("the user is deleted"))?;
    Ok(match written {
        Ok(ends) => Written::Done { key: key.clone(), ends },
        Err(reason) => Written::Rejected(reason),
    })
}

/// Creates a user.
///
/// # Errors
/// If no decision was possible.
pub async fn create(context: &JourneyContext<'_>, draft: &ObjectChanges) -> Result<Written, NodeError> {
    let refused = |reason: &str| Ok(Written::Rejected(reason.to_owned()));
    let name = draft.values.get(USER_NAME).and_then(Value::as_str).unwrap_or_default();
    let new_name = match NewName::parse(name) {
        Ok(name) => name,
        Err(NameError::Invalid) => return refused("A user name is needed."),
        Err(error) => return refused(&error.to_string()),
    };
    let views = context.app.views();
    let id = PrincipalId::next(views, context.realm, Kind::User, new_name);
    let key = id.key().clone();

    // Applications may still know another user by a former name, so users cannot register it themselves.
    let is_taken = !id.is_first()
        || holder(views, context.realm, Kind::User, name).is_some()
        || names::is_taken(views, context.realm, name, Named::User)
        || names::is_reserved(views, &user_key(views, context.realm, name), false);
    let Some(look) = look_alikes::reserve(views, &key, name).await.filter(|_| !is_taken) else {
        return refused(NAME_TAKEN);
    };
    let (draft, conditions) = &with_own_addresses(context, &key, None, draft).await;
    if let Err(reason) = check_address_as_name(context, &key, name, draft).await {
        return refused(reason);
    }
    let mut body = attributes::of_new_user(&id);
    if let Err(reason) = fill(&mut body, draft, &UserSettings::of(context.app, context.realm), true) {
        return refused(&reason);
    }
    match Secrets::of(context, &key, &draft.values, None).await? {
        Ok(secrets) => secrets.write(&mut body),
        Err(reason) => return refused(&reason),
    }
    if !can_link(context, &draft.accounts, &key).await? {
        return refused(LINKED);
    }
    let Some(manager) = managed::of_new_user(context.app, context.realm, &draft.accounts).await else {
        return refused(NodeMessage::NotProvisioned.text());
    };
    manager.store_in(&mut body, context.app.format_level());
    link(&mut body, &draft.accounts);
    stamped(&mut body);
    let mut writes = vec![put(key.clone(), Precondition::Absent, &Value::Object(body), Vec::new(), false)];
    writes.extend(names::conditions_of_new_user(&id));
    writes.extend(
        names::not_reserved(&user_key(views, context.realm, name), false)
            .into_iter()
            .chain([look])
            .chain(conditions.iter().cloned()),
    );
    // The first login through a provider creates its user.
    let purpose = if draft.accounts.is_empty() { Purpose::Add } else { Purpose::SignIn };
    match context.app.write(writes, &Payer::subject(&key), purpose).await {
        Ok(_) => Ok(Written::Done { key, ends: false }),
        // Somebody else was faster.
        Err(
            WriteError::Rejected(Rejection::Exists(_) | Rejection::Stale { .. })
            | WriteError::Denied(Denial::NameIsAddress | Denial::NameTaken),
        ) => refused(NAME_TAKEN),
        Err(error) => Err(error.into()),
    }
}

//! `/json/{realm}/users`.
//!
//! | behaviour                                                   | code                            |
//! |-------------------------------------------------------------|---------------------------------|
//! | differences between versions                                | `Users::query`, `Users::action` |
//! | attributes of a user                                        | [`profile`]                     |
//! | create: defaults, required members                          | `creation`                      |
//! | batches of users from other systems                         | `import`                        |
//! | update merges; only `amAdmin` sets its own password by PUT  | `Users::update`                 |
//! | who may change which attributes of which user               | `Users::may_write`              |
//! | PATCH of password and security questions, by administrators | [`patch`]                       |
//! | actions                                                     | [`actions`]                     |
//! | lockout and pauses after failed logins                      | [`lockout`]                     |
//! | the status, which follows the blocks of all sources         | `blocks`                        |
//! | warnings about email addresses of other users               | `addresses`                     |
//! | the manager of an account                                   | `manager`                       |
//! | users in the form of an export                              | `as_export`                     |
//! | groups of a user                                            | [`memberships`]                 |
//! | applications of a user                                      | [`applications`]                |
//! | services of a user                                          | [`services`]                    |
//! | devices of a user                                           | [`devices`]                     |
//! | shared resources of a user                                  | [`uma`]                         |
//! | nobody changes a user with more privileges                  | `Users::may_write`              |
//!
//! Paths have a user's present name, and the document's id is the identity (ADR 67). The document holds `username`, the attributes, and in
//! `userpassword` the password hash (never the password: G5). A write that changes the password or the
//! status advances the document's generation, which invalidates the user's sessions and tokens. The log entry that
//! deletes a user also removes it from its groups.

pub mod actions;
mod addresses;
pub mod applications;
mod as_export;
mod blocks;
mod creation;
pub mod devices;
mod emergency_password;
pub(crate) mod import;
pub mod lockout;
pub(crate) mod manager;
mod mappings;
pub mod memberships;
pub mod patch;
pub mod profile;
pub mod services;
pub mod uma;

use crate::groups;
use actix_web::HttpMessage;
pub use addresses::warn_of_unverified;
use creation::NewUser;
use futures_util::TryFutureExt;
use profile::{Changes, PASSWORD, Profiles, own, shown};
use quorate_app::{
    app::{Purpose, WriteError, addresses::pass_on, delete, denial::Denial, put},
    guards,
    identity::{adoption, caller::Role, names, origin},
    maintenance::weak_hashes,
    state::{
        attributes::stamped,
        credentials,
        email::Writer,
        managers::logins,
        members,
        principal::{CHECK_DELETED, is_administrator, is_deleted, user_id, user_name},
        privileges::{Endpoint, Right},
        provisioned,
        records::is_record,
        sources::Source,
        user_profile::{self, Status},
    },
};
use quorate_authn::{
    attempts::{self, Attempt},
    email,
    password_policy::{self, ChosenBy, Violation},
};
use quorate_base::boxed;
use quorate_crest::{
    Action, Call, Cause, Create, Description, Error, Item, Listing, Match, Object, Operation, Patch, Query, Resource,
    Returned, Shape, Totals, Verb, Version, action,
    filter::{Assertion, Filter, Operator},
    query::Select,
    unchanged,
};
use quorate_crypto::passwords::Queue;
use quorate_crypto::passwords::is_secret;
use quorate_oauth2::uma::removal;
use quorate_raft::{DocumentKey, FormatLevel, Kind, LogPosition, Precondition, Rejection};
use quorate_rest::bundles::store_all;
use serde_json::{Value, json};

/// Header with the current password, needed to change protected attributes.
const CURRENT_PASSWORD: &str = "currentpassword";

/// Current password that a page asked for. In the extensions of a request, it replaces the header.
pub struct Confirmation(pub String);

/// A further change of a user's document, by another API.
pub type Edit<'e> = &'e dyn Fn(&mut Object) -> Result<(), Error>;

/// The resource `users`.
pub struct Users;

/// Checks a new password of the user at `key` against the realm's policy.
fn check_password(call: &Call<'_>, key: &DocumentKey, password: &str, by: ChosenBy) -> Result<(), Error> {
    password_policy::check_for(call.app, key, password, by).map_err(|violation| match violation {
        Violation::Common => Error::bad_request(violation.to_string()).because(Cause::CommonPassword),
        Violation::Length => Error::bad_request(violation.to_string()),
    })
}

fn wrong_password() -> Error {
    Error::bad_request("Old password is incorrect.").because(Cause::WrongPassword)
}

/// Returns the hash to store for a password that somebody sets for a user. Only administrators can send a hash in its
/// place, because the password policy cannot check that.
async fn verifier(call: &Call<'_>, password: &str) -> Result<String, Error> {
    if call.administrator().is_err() {
        return Ok(call.app.passwords().hash_in(Queue::Administrators, password).await?);
    }

    let hash = call.app.passwords().verifier(password).await?;
    if !hash.starts_with("$argon2id$") {
        check_upgraded(call)?;
    }
    Ok(hash)
}

/// Nodes of older releases know neither the hashes nor the subjects of other systems.
fn check_upgraded(call: &Call<'_>) -> Result<(), Error> {
    match call.app.format_level() >= FormatLevel::L4 {
        true => Ok(()),
        false => {
            Err(Error::new(409, "Imported password hashes and subjects need format level 4: finish the upgrade first"))
        }
    }
}

pub(super) fn not_found() -> Error {
    Error::new(404, "Resource cannot be found.")
}

/// Fails with 410 if the request has [`CHECK_DELETED`], and `id` is the id of a deleted user or group.
pub(crate) fn check_deleted(call: &Call<'_>, kind: Kind, id: &str) -> Result<(), Error> {
    let is_requested = call.params.get(CHECK_DELETED).is_some_and(|value| value == "true");

    match is_requested && is_deleted(call.app.views(), &DocumentKey::new(call.realm, kind, &user_id(id))) {
        true => Err(Error::plain(410)),
        false => Ok(()),
    }
}

/// Returns the 403 that AM sends for missing privileges.
fn not_enough() -> Error {
    Error::new(403, "User does not have enough privileges.")
}

/// Fails with 501 for a query that only version 4.0 and later support. Older versions can list all users or select one
/// by id.
pub(super) fn of_its_version(query: &Query, version: Version) -> Result<(), Error> {
    match &query.select {
        Select::Filter(filter) if version < Version(4, 0) => match filter {
            Filter::Literal(true) => Ok(()),
            Filter::Compare(pointer, Operator::Equal, Assertion::Text(_)) if pointer.elements() == ["_id"] => Ok(()),
            other => Err(Error::no_query(&other.to_string())),
        },
        _ => Ok(()),
    }
}

/// Allows access to subresources of the user `id` for this user, and for those who may read or support users.
///
/// # Errors
/// 401, or 403 with AM's error text.
pub(super) fn owner_or_administrator(call: &Call<'_>, id: &str, verb: &Verb) -> Result<(), Error> {
    let caller = call.signed_in()?;
    let right = match verb {
        Verb::Read(_) | Verb::Query(_) => Right::Read,
        Verb::Delete(_) => Right::Support,
        Verb::Action(..) if call.required_right(verb) == Some(Right::Support) => Right::Support,
        _ => Right::Modify,
    };
    if call.is_addressed_user(id) || call.may(Endpoint::Users, right) {
        return Ok(());
    }
    Err(Error::new(403, format!("User, {}, not authorized.", caller.present_name(call.app.views()))))
}

/// Stored user.
pub(super) struct Stored {
    pub key: DocumentKey,
    pub revision: LogPosition,
    pub body: Object,
}

/// Returns the user whom a path names.
pub(super) async fn find(call: &Call<'_>, name: &str) -> Option<Stored> {
    call.app.views().load_named(call.realm, name).await;
    load(call, call.addressed_user(name)).await
}

/// Returns the user with this key.
pub(super) async fn load(call: &Call<'_>, key: DocumentKey) -> Option<Stored> {
    call.app.views().stored.load(&key).await;
    let entry = call.app.views().entry(&key)?;
    let body = entry.json().as_object().cloned().unwrap_or_default();
    Some(Stored { revision: entry.document.revision, key, body })
}

/// Changes the document of `user`; fails if the user has more privileges than the caller. Returns the result of `make`
/// and the new revision.
pub(super) async fn change<T>(
    call: &Call<'_>,
    user: &str,
    mut make: impl FnMut(&mut Stored) -> Result<T, Error>,
) -> Result<(T, LogPosition), Error> {
    let mut retries = call.app.retries(&(call.realm, user));
    loop {
        retries.next().await?;
        let mut stored = find(call, user).await.ok_or_else(not_found)?;
        outranked(call, &stored.key)?;
        let made = make(&mut stored)?;
        stamped(&mut stored.body);
        let Stored { key, revision, body } = stored;
        let write = put(key, Precondition::Revision(revision), &Value::Object(body), Vec::new(), false);
        match call.write(write).await {
            Ok(revision) => return Ok((made, revision)),
            // Another write came first: check everything again on the new state.
            Err(WriteError::Rejected(Rejection::Stale { .. })) => {}
            Err(WriteError::Rejected(Rejection::Missing(_))) => return Err(not_found()),
            Err(error) => return Err(error.into()),
        }
    }
}

/// Checks that the user at `key` has no more privileges than the caller.
///
/// # Errors
/// 401, 403.
pub(super) fn outranked(call: &Call<'_>, key: &DocumentKey) -> Result<(), Error> {
    match call.signed_in()?.outranks(call.app.views(), key) {
        true => Ok(()),
        false => Err(not_enough()),
    }
}

impl Users {
    /// Creates a user, and applies `edit` to its document.
    ///
    /// # Errors
    /// As [`Resource::create`].
    #[boxed(?Send)]
    pub async fn create_with<'a>(&'a self, call: &Call<'_>, create: Create<'a>, edit: Edit<'a>) -> Result<Item, Error> {
        // Check this before hashing the password, which is slow: a PUT of an existing user comes here before it becomes
        // an update.
        if let Some(id) = create.id
            && find(call, id).await.is_some()
        {
            return Err(create.taken(call, "Resource already exists"));
        }
        call.administrator()?; // a PUT of one's own, just deleted profile also comes here
        let source = call.signed_in()?.source();
        let user = NewUser::of(call, create.id, create.content, &source).await?;
        let mut user = user.ok_or_else(|| create.taken(call, "Resource already exists"))?;
        manager::store_in_new(call, create.content, &mut user.body)?;
        as_export::restore(call, create.content, &mut user.body)?;
        edit(&mut user.body)?;
        if logins::has_password(&user.body) {
            emergency_password::note(call, &user.key, &mut user.body)?;
        }
        weak_hashes::wrap_in(call.app, &mut user.body).await?;
        let revision = call.write_all(user.writes()).await.map_err(|error| match error {
            WriteError::Rejected(Rejection::Exists(rival)) if user.is_rival(&rival) => {
                creation::name_taken(user.name())
            }
            WriteError::Denied(Denial::NameTaken) => create.taken(call, "Resource already exists"),
            error => create.refused(call, error, "Resource already exists"),
        })?;
        addresses::report_unverified(call, &user.key, revision, &mut user.body).await;
        Ok(shown(&user.key, revision, &user.body))
    }

    /// Updates the user with this key, and applies `edit` to its document.
    ///
    /// # Errors
    /// As [`Resource::update`].
    pub async fn update_key(
        &self,
        call: &Call<'_>,
        key: &DocumentKey,
        content: &Object,
        when: &Match,
        edit: Edit<'_>,
    ) -> Result<Item, Error> {
        let stored = load(call, key.clone()).await.ok_or_else(not_found)?;
        self.update_stored(call, &key.id, stored, content, when, edit).await
    }

    #[boxed(?Send)]
    async fn update_stored<'a>(
        &'a self,
        call: &Call<'_>,
        id: &str,
        stored: Stored,
        content: &Object,
        when: &Match,
        edit: Edit<'a>,
    ) -> Result<Item, Error> {
        members::check(&stored.key, &stored.body)?;
        let when = unchanged(when, id, stored.revision)?;
        if content.is_empty() {
            return Err(Error::bad_request("Illegal arguments: One or more required arguments is null or empty"));
        }
        let is_own = call.is_user(&stored.key.id);
        let mut current = shown(&stored.key, stored.revision, &stored.body);
        if let Some(caller) = call.caller.filter(|_| is_own) {
            own(&mut current, caller, &stored.body);
        }
        let is_trusted = call.signed_in()?.administers(call.realm);
        let removes_password =
            is_trusted && !is_own && manager::sent_alone(content, PASSWORD).is_some_and(Value::is_null);
        let mut content = content.clone();
        content.retain(|name, _| !removes_password || name != PASSWORD);
        let content = &content;

        let mut changes = Changes::of(content, &current.content)?;
        if changes.username.is_some_and(|name| ![id, user_name(&stored.body)].map(user_id).contains(&user_id(name))) {
            return Err(Error::bad_request("id in path does not match id in request body"));
        }
        let password = changes.password;
        // The built-in administrator has nobody else to set it, and may do the same by PATCH.
        if password.is_some() && is_own && !is_administrator(&stored.key) {
            return Err(Error::bad_request(
                "Cannot update user password via PUT. Use POST with _action=changePassword or _action=forgotPassword.",
            ));
        }
        if is_trusted {
            changes.verify_addresses();
            changes.verify_attributes(&stored.body);
        }
        let temporary = changes.get(user_profile::PASSWORD_RESET.name).filter(|flag| **flag != json!([])).cloned();
        let status = blocks::requested(&changes, content);
        changes.differing(&stored.body);
        let only_locks = status == Some(Status::Inactive)
            && password.is_none()
            && changes.is_limited_to(&[user_profile::STATUS.name]);
        if !(only_locks && lockout::may_lock(call, &stored.key)) {
            self.may_write(call, &stored, &changes).await?;
        }
        let (key, mut body) = (stored.key, stored.body.clone());
        let before = user_profile::STATUS.get(&body);
        let is_new_address = !is_trusted && changes.get(user_profile::MAIL.name).is_some();

        let source = call.signed_in()?.source();
        manager::change(call, &key, content, &mut body)?;
        changes.remove(user_profile::STATUS.name);
        changes
            .apply(&mut body, if is_trusted { Writer::Trusted(&source) } else { Writer::User { confirmed: &[] } })?;
        edit(&mut body)?;
        if removes_password && logins::has_password(&body) {
            credentials::remove_password(&mut body);
        }
        body.entry(user_profile::STATUS.name).or_insert_with(|| Status::Active.to_json());

        if let Some(status) = status {
            blocks::set(call, &mut body, &source, status);
        }
        let turned = user_profile::STATUS.get(&body) != before;
        let has_lost_password = logins::has_password(&stored.body) && !logins::has_password(&body);
        if (turned || has_lost_password) && is_administrator(&key) {
            return Err(Error::plain(403)); // nobody could sign in to undo it
        }
        let mut new_generation = turned || has_lost_password || provisioned::ends_external_id(&stored.body, &body);
        if let Some(password) = password {
            check_password(call, &key, password, ChosenBy::Administrator)?;
            let passwords = call.app.passwords();
            let (hash, replaced) =
                (user_profile::PASSWORD.hash(&body), body.get(credentials::REPLACED_HASH).and_then(Value::as_str));
            if passwords.is_known_hash(hash, replaced, password).await? {
                if body == stored.body {
                    return Ok(current);
                }
            } else if !passwords.is_unchanged(hash, password).await? {
                credentials::replace_password(&mut body, verifier(call, password).await?);
                emergency_password::note(call, &key, &mut body)?;
                weak_hashes::wrap_in(call.app, &mut body).await?;
                body.extend(temporary.map(|flag| (user_profile::PASSWORD_RESET.name.to_owned(), flag)));
                new_generation = true;
            }
        }
        stamped(&mut body);
        let write = put(key.clone(), when, &Value::Object(body.clone()), Vec::new(), new_generation);
        let revision = call.write_for(Purpose::of_edit(new_generation), vec![write]).await?;
        addresses::report_unverified(call, &key, revision, &mut body).await;
        let mut item = shown(&key, revision, &body);
        if is_new_address && let Err(error) = email::send_link(call.state()?, call.request, &key).await {
            tracing::warn!(%error, "no verification link was sent; the user can request one on the account page");
        }
        if let Some(caller) = call.caller.filter(|_| is_own) {
            own(&mut item, caller, &body);
        }
        Ok(item)
    }

    /// Deletes the user with this key.
    ///
    /// # Errors
    /// As [`Resource::delete`].
    #[boxed(?Send)]
    pub async fn delete_key(&self, call: &Call<'_>, key: &DocumentKey, when: &Match) -> Result<Item, Error> {
        let mut retries = call.app.retries(&(call.realm, Kind::Group));
        loop {
            retries.next().await?;
            let Stored { key, revision, body } = load(call, key.clone()).await.ok_or_else(not_found)?;
            if is_administrator(&key) {
                return Err(Error::plain(403)); // the built-in administrator cannot be deleted
            }
            outranked(call, &key)?;
            unchanged(when, user_name(&body), revision)?;
            removal::of_user(call.app, &key).await?;
            let mut writes = groups::leaving(call, &key).await?;
            let mut deletion = vec![delete(key.clone(), when.precondition()), names::tombstone(&key, &body)];
            let is_by_scim = matches!(call.signed_in()?.source(), Source::Scim(_));
            if is_by_scim {
                deletion.extend(adoption::deprovisioning(call.app.views(), call.realm, user_name(&body), &body));
            }
            writes.push(deletion);

            // Usually one log entry. If the groups are too large for one, the user leaves some groups in earlier
            // entries.
            match store_all(call, writes).await {
                Ok(()) => {
                    if is_by_scim {
                        pass_on(call.app, call.realm, &body).await;
                    }

                    let item = shown(&key, revision, &body);
                    return Ok(if call.version < Version(4, 0) { success(item) } else { item });
                }
                // A group was changed meanwhile, or the user joined one or got a share: try again on the new state.
                Err(WriteError::Rejected(
                    Rejection::Stale { key: other, .. }
                    | Rejection::Missing(other)
                    | Rejection::Referenced { by: other, .. },
                )) if other.kind == Kind::Group || is_record(other.kind) => {}
                Err(error) => return Err(error.into()),
            }
        }
    }

    /// Checks that the caller may make these changes. Users may change some attributes of their own profile, and need
    /// their current password for protected ones. Administrators may change everything of users who have no more
    /// privileges than they have.
    async fn may_write(&self, call: &Call<'_>, stored: &Stored, changes: &Changes<'_>) -> Result<(), Error> {
        let caller = call.signed_in()?;
        if caller.role == Role::Administrator {
            return Ok(());
        }
        if caller.administers(call.realm) {
            return outranked(call, &stored.key);
        }
        if !call.is_user(&stored.key.id) {
            // The help desk sets passwords and the status. A new address would let it take over an account unnoticed.
            let is_support = changes.is_limited_to(&[user_profile::STATUS.name, user_profile::PASSWORD_RESET.name]);

            // With a token, the help desk would change its own account without the checks for users.
            let is_own = stored.key == caller.session.data.subject;
            return if is_support && !is_own { outranked(call, &stored.key) } else { Err(not_enough()) };
        }
        if let Some(beyond) = changes.beyond_own() {
            tracing::debug!(attribute = beyond, "attribute is not writable by users");
            return Err(not_enough());
        }
        let Some((name, value)) = changes.protected() else {
            return Ok(());
        };
        let values = |value: Option<&Value>| {
            let texts = value.and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str);
            texts.collect::<Vec<_>>().join(", ")
        };
        let wrong = || {
            let (former, new) = (values(stored.body.get(name)), values(Some(value)));
            Error::bad_request(format!(
                "Must provide a valid confirmation password to change protected attribute ({name}) from '{former}' to \
                 '{new}'"
            ))
            .because(Cause::WrongPassword)
        };
        check_recent_factor(call)?;
        let given = current_password(call).ok_or_else(wrong)?;
        if is_password(call, stored, &given).await? { Ok(()) } else { Err(wrong()) }
    }
}

/// Whether `given` is the user's current password. Limits the number of attempts.
async fn is_password(call: &Call<'_>, stored: &Stored, given: &str) -> Result<bool, Error> {
    let verifier = user_profile::PASSWORD.hash(&stored.body);
    let attempt = Attempt::new(stored.key.clone(), origin::address(call.app, call.request));
    Ok(attempts::guarded(call.state()?, &attempt, call.app.passwords().verify(verifier, given).err_into()).await?)
}

/// Returns the current password that a request carries.
fn current_password(call: &Call<'_>) -> Option<String> {
    let header = call.request.headers().get(CURRENT_PASSWORD).and_then(|header| header.to_str().ok());
    let typed = call.request.extensions().get::<Confirmation>().map(|Confirmation(given)| given.clone());
    typed.or(header.map(str::to_owned)).filter(|given| is_secret(given))
}

/// Checks that a caller whose credentials a second factor guards has verified it recently.
fn check_recent_factor(call: &Call<'_>) -> Result<(), Error> {
    Ok(guards::credentials::check_recent_factor(call.app.views(), call.signed_in()?)?)
}

/// Checks that callers may change their own second factors or linked accounts. This needs the current password or a
/// recent second factor, and the latter if it [guards changes](quorate_app::identity::mfa::guards_changes).
///
/// # Errors
/// 400 for a wrong password, 401 without a session, 403 without either proof, 429 after too many attempts.
#[boxed(?Send)]
pub async fn confirm(call: &Call<'_>) -> Result<(), Error> {
    check_recent_factor(call)?;
    let caller = call.signed_in()?;
    match current_password(call) {
        Some(given) => {
            match is_password(
                call,
                &load(call, DocumentKey::new(call.realm, Kind::User, &caller.session.data.subject.id))
                    .await
                    .ok_or_else(not_found)?,
                &given,
            )
            .await?
            {
                true => Ok(()),
                false => Err(wrong_password()),
            }
        }
        None if caller.has_recent_factor(call.app.views()) => Ok(()),
        None => Err(Error::new(403, "Send the header currentpassword, or sign in with a second factor.")),
    }
}

fn password_change_schema() -> Value {
    json!({"type": "object", "required": ["currentpassword", PASSWORD], "properties": {
        "currentpassword": {"type": "string"}, (PASSWORD): {"type": "string"},
    }})
}

impl Resource for Users {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn versions(&self) -> &[Version] {
        &[Version(1, 2), Version(2, 1), Version(3, 0), Version(4, 1)]
    }

    fn actions(&self) -> &'static [Action] {
        const {
            &[
                Action::new("idFromSession", Right::Read, "Who the caller is"),
                Action::without_right("validateGoto", "Where a login may redirect to, for `goto`"),
                Action::new("import", Right::Modify, "Creates or updates a batch of users from another system"),
                Action::new("listImported", Right::Read, "A page of the users that imports have created"),
                Action::new("reviewImported", Right::Modify, "Lists, keeps or ends what only an import vouches for"),
                Action::new("tryMapping", Right::Modify, "The groups that a provider or directory gives to a user"),
                Action::new(
                    "bindMapping",
                    Right::Modify,
                    "Ties a mapping to the directory's group that has its DN now",
                ),
                action::TEMPLATE,
                action::SCHEMA,
                Action::new("lockout", Right::Read, "Until when failed logins keep the user out").on_instance(),
                Action::new("unlock", Right::Support, "Ends a temporary lockout").on_instance(),
                Action::new("invite", Right::Support, "Mails the user a link for setting a password").on_instance(),
                Action::new("setGroups", Right::Modify, "Puts the user into these groups, and out of all others")
                    .on_instance(),
                Action::new("changePassword", Right::Modify, "Changes the caller's own password")
                    .on_instance()
                    .takes(password_change_schema),
            ]
        }
    }

    fn describe(&self) -> Description {
        Description::of(self.shape())
            .titled("Users", "People who sign in")
            .written(actions::schema())
            .and(Operation::Patch)
            .with_query_id("A pattern of user names, `*` for any characters")
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Users
    }

    /// Users may read and write their own profile, change their own password and ask for their own name.
    /// Unauthenticated callers may call the actions in `actions::OPEN`. Everything else needs administrator
    /// privileges.
    fn permit(&self, call: &Call<'_>, id: Option<&str>, verb: &Verb) -> Result<(), Error> {
        let own = id.is_some_and(|id| call.is_addressed_user(id));
        match verb {
            Verb::Read(_) | Verb::Put(_) | Verb::Update(..) if own => Ok(()),
            Verb::Action(name, _) if own && name == "changePassword" => Ok(()),
            Verb::Put(_) | Verb::Update(..) if call.may(Endpoint::Users, Right::Support) => Ok(()),
            Verb::Patch(..) => patch::may_patch(call),
            Verb::Action(name, _) if id.is_none() && actions::SIGNED_IN.contains(&name.as_str()) => {
                call.signed_in().map(drop)
            }
            Verb::Action(name, _) if id.is_none() && actions::OPEN.contains(&name.as_str()) => Ok(()),
            _ => call.permits(self.endpoint(), verb),
        }
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        self.create_with(call, create, &|_| Ok(())).await
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        check_deleted(call, Kind::User, id)?;
        let Stored { key, revision, body } = find(call, id).await.ok_or_else(not_found)?;
        let mut item = shown(&key, revision, &body);
        if let Some(caller) = call.caller.filter(|_| call.is_user(&key.id)) {
            own(&mut item, caller, &body);
        }
        if as_export::is_requested(call) {
            as_export::add_sources(call.app.views(), call.realm, &mut item, &body);
        }
        Ok(item)
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        let absent = || Error::new(404, format!("Could not find the resource [ {id} ] to update"));
        let stored = find(call, id).await.ok_or_else(absent)?;

        self.update_stored(call, id, stored, content, when, &|_| Ok(())).await
    }

    async fn patch(&self, call: &Call<'_>, id: &str, patch: &Patch, when: &Match) -> Result<Item, Error> {
        let mut replacements = Vec::with_capacity(patch.operations().len());
        for operation in patch.operations() {
            let field = operation.field().to_string();
            replacements.push(patch::Replacement::of(operation.name(), field.trim_matches('/'), operation.value())?);
        }
        patch::apply(call, id, &replacements, when).await
    }

    async fn delete(&self, call: &Call<'_>, id: &str, when: &Match) -> Result<Item, Error> {
        let user = find(call, id).await.ok_or_else(not_found)?;
        self.delete_key(call, &user.key, when).await
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        of_its_version(query, call.version)?;
        let rows = call.app.views().stored_rows(call.realm, Kind::User);
        let profiles = Profiles {
            realm: call.realm.clone(),
            level: call.app.format_level(),
            export: as_export::is_requested(call).then(|| call.app.views().clone()),
        };
        let listing = query.search(rows, profiles, Totals::Remaining).await?;
        Ok(Listing { names_only: call.version < Version(3, 0), ..listing })
    }

    async fn action(&self, call: &Call<'_>, id: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        actions::run(call, id, name, content).await.map(Returned::from)
    }
}

/// Returns the response to a deletion in older versions.
pub(super) fn success(item: Item) -> Item {
    let content = json!({"success": "true"}).as_object().cloned().unwrap_or_default();
    Item { content, revision: None, ..item }
}

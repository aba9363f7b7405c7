//! Creation, change and deletion of users.

use super::{ACTIVE, EXTERNAL_ID, USER_NAME, deactivation, ownership, profile, writable};
use crate::{
    context::{Context, id_of},
    error::{Error, Result},
    patch::{self, MAX_ELEMENTS, Operation},
    schema::USER,
    values::{self, elements},
};
use quorate_app::{
    identity::adoption,
    state::{
        groups::SCIM,
        principal::{PRESENT_NAME, holder, is_administrator, resolve_user, user_name},
        privileges, provisioned,
        scim_problems::Problem,
        sources::blocks,
        user_profile::{self, SCIM_ADOPTION, STATUS, Status, UNVERIFIED_MAIL},
        views::Entry,
    },
};
use quorate_crest::{Create, Match, Object};
use quorate_raft::{DocumentKey, Kind};
use quorate_rest::identity::new_name;
use quorate_rest_users::users::Users;
use serde_json::{Value, json};
use std::sync::Arc;

/// Maximum size of a user's attributes, in bytes.
const MAX_BYTES: usize = 32 << 10;

const PASSWORD: &str = "password";

/// A PUT or PATCH of a user.
enum Update<'u> {
    Replace(&'u Object),
    Modify(Result<Vec<Operation>>),
}

impl Update<'_> {
    /// Returns the attributes that a user with the attributes `former` is to have.
    fn applied_to(&self, former: &Object) -> Result<Object> {
        match self {
            Self::Replace(sent) => {
                let mut next = values::object(&USER, sent)?;
                // Without it, the identity provider would no longer find the user.
                if let Some(external_id) = former.get(EXTERNAL_ID) {
                    next.entry(EXTERNAL_ID).or_insert_with(|| external_id.clone());
                }
                Ok(next)
            }
            Self::Modify(operations) => {
                let mut next = former.clone();
                for operation in operations.as_ref().map_err(Error::clone)? {
                    operation.apply(&mut next)?;
                }
                next.entry(ACTIVE).or_insert(Value::Null);
                Ok(next)
            }
        }
    }

    /// Whether the request has addresses, changed or not.
    fn writes_emails(&self) -> bool {
        let is_of_emails = |operation: &Operation| operation.path.first().is_some_and(|it| it.name == profile::EMAILS);
        match self {
            Self::Replace(_) => true,
            Self::Modify(operations) => operations.iter().flatten().any(is_of_emails),
        }
    }
}

/// A valid change of a user, as the REST API takes it.
#[derive(Default)]
struct Change {
    content: Object,
    internal: Object,
}

impl Change {
    /// Checks the attributes that `user` is to have, apart from the status. For a new user, `user` is `null`.
    fn of(context: &Context<'_>, user: &Value, former: Option<&Object>, mut next: Object) -> Result<Self> {
        let password = next.remove(PASSWORD);
        next.retain(|name, value| name != ACTIVE || value.is_null());
        let mut internal = ownership::members(context, user, &mut next)?;

        if json!(next).to_string().len() > MAX_BYTES || next.values().any(|value| elements(value).len() > MAX_ELEMENTS)
        {
            let detail = format!("A user can have {MAX_BYTES} bytes, and {MAX_ELEMENTS} values in a list.");
            return Err(Error::new(400, detail));
        }

        let mut content = profile::changes(former, &next);
        content.extend(password.map(|password| (user_profile::PASSWORD.name.to_owned(), password)));
        if adoption::is_allowed(user) {
            content.insert(SCIM_ADOPTION.name.to_owned(), json!([]));
        }

        internal.insert(PRESENT_NAME.to_owned(), name_in(&next)?.into());
        internal.insert(SCIM.to_owned(), next.into());
        Ok(Self { content, internal })
    }

    fn is_stored_in(&self, user: &Value) -> bool {
        self.content.is_empty() && self.internal.iter().all(|(name, value)| user[name] == *value)
    }
}

fn name_in(attributes: &Object) -> Result<&str> {
    attributes.get(USER_NAME).and_then(Value::as_str).ok_or_else(|| Error::new(400, "userName is required."))
}

fn drop_forbidden_password(context: &Context<'_>, attributes: &mut Object) {
    if !context.directory.may_set_passwords() {
        attributes.remove(PASSWORD);
    }
}

/// Checks a new name early, for a precise response. The write checks it again.
async fn check_name(context: &Context<'_>, name: &str, own: Option<&DocumentKey>) -> Result<()> {
    new_name(name, USER_NAME)?;

    let name = name.to_owned();
    let own = own.cloned();
    let check = context.read(move |directory| {
        let views = &directory.views;
        let other = holder(views, &directory.realm, Kind::User, &name).filter(|key| Some(key) != own.as_ref());
        let Some(other) = other else { return Ok(()) };

        match views.entry(&other).is_some_and(|entry| adoption::is_prepared(views, &other, entry.json())) {
            true => Err(ownership::not_adopted()),
            false => Err(Error::new(409, "Another user has this userName. Rename or delete that user first.")),
        }
    });
    check.await
}

/// Returns the account with this name that the same person has created by a login at the client's provider.
async fn account_from_login(context: &Context<'_>, name: &str, attributes: &Object) -> Option<DocumentKey> {
    let name = name.to_owned();
    let found = context.read(move |directory| {
        let key = holder(&directory.views, &directory.realm, Kind::User, &name)?;
        let entry = directory.views.entry(&key)?;
        Some((key, entry))
    });
    let (key, entry) = found.await?;

    let is_same_person = ownership::is_same_person(context, entry.json(), attributes);
    (is_same_person && ownership::is_prepared(context, &key, &entry).await).then_some(key)
}

/// Creates a user, and returns its id.
pub async fn create(context: &Context<'_>, sent: &Object) -> Result<String> {
    let mut attributes = values::object(&USER, sent)?;
    drop_forbidden_password(context, &mut attributes);
    let name = name_in(&attributes)?.to_owned();

    // No filter finds such an account, so the client asks for a new one.
    if let Some(key) = account_from_login(context, &name, &attributes).await {
        return Box::pin(replace(context, &id_of(Kind::User, &key.id), sent)).await;
    }
    if let Some(key) = ownership::returning_user(context, &attributes).await {
        return Box::pin(replace(context, &id_of(Kind::User, &key.id), sent)).await;
    }
    check_name(context, &name, None).await?;

    let Change { mut content, internal } = Change::of(context, &Value::Null, None, attributes)?;
    ownership::check_unique(context, &Value::Null, &internal).await?;
    content.insert(user_profile::USERNAME.name.into(), name.into());
    content.entry(user_profile::PASSWORD.name).or_insert(Value::Null);
    if deactivation::is_in_resource(sent) {
        STATUS.set(&mut content, Status::Inactive);
    }
    let created = Users.create_with(&context.call, Create { id: None, content: &content }, &internal).await?;

    // The name may already belong to another user.
    let universal_id = created.content.get("universalid").and_then(|ids| ids[0].as_str()).unwrap_or_default();
    let key = resolve_user(&context.directory.views, context.call.realm, universal_id).ok_or_else(Error::not_found)?;
    Ok(id_of(Kind::User, &key.id))
}

/// Returns the user that a write addresses.
async fn load(context: &Context<'_>, key: &DocumentKey) -> Result<Arc<Entry>> {
    let views = context.call.app.views();
    views.stored.load(key).await;

    let entry = views.entry(key).ok_or_else(Error::not_found)?;
    if is_administrator(key) {
        return Err(Error::new(403, "SCIM cannot change the built-in administrator."));
    }
    context.check_version(entry.document.revision)?;
    Ok(entry)
}

/// Repeats a write of a user while other writes come first.
async fn retrying<F>(context: &Context<'_>, key: &DocumentKey, write: impl Fn(Arc<Entry>) -> F) -> Result<()>
where
    F: Future<Output = Result<()>>,
{
    let attempt = async || write(load(context, key).await?).await;

    context.call.app.retries(key).run(attempt).await
}

async fn deactivate(context: &Context<'_>, key: &DocumentKey) -> Result<()> {
    retrying(context, key, |entry| async move { deactivation::store(context, key, &entry).await }).await
}

/// Whether two sets of attributes are equal apart from the value of `active`.
fn differ_only_in_status(former: &Object, next: &Object) -> bool {
    let others = |attributes: &Object| {
        let mut others = attributes.clone();
        others.remove(ACTIVE);
        others
    };
    former.contains_key(ACTIVE) && others(former) == others(next)
}

/// Stores an update of the user in `entry`. `deactivates` tells whether the request has `active: false`.
async fn store(
    context: &Context<'_>,
    key: &DocumentKey,
    entry: Arc<Entry>,
    update: &Update<'_>,
    deactivates: bool,
) -> Result<()> {
    let user = entry.json();
    let former = writable(&context.directory, user);
    let mut next = update.applied_to(&former)?;
    drop_forbidden_password(context, &mut next);

    let is_only_status = differ_only_in_status(&former, &next);
    if deactivates && is_only_status {
        return deactivation::store(context, key, &entry).await;
    }
    context.check_privileges(privileges::has_own(&context.directory.views, key))?;

    // Only an explicit value activates a user.
    let is_active = |attributes: &Object| attributes.get(ACTIVE) == Some(&Value::Bool(true));
    let activates = !deactivates && is_active(&next) && !is_active(&former);

    let is_foreign =
        ownership::is_prepared(context, key, &entry).await && !ownership::is_same_person(context, user, &next);
    let mut change = match is_foreign {
        // A client can lift its own block without adopting the account.
        true if activates && is_only_status => Change::default(),
        true => return Err(ownership::not_adopted()),
        // Okta activates a user before it sends the new `externalId`, for which the administrator's permission is meant.
        false if is_only_status && provisioned::is_provisioned(user) && adoption::is_allowed(user) => Change::default(),
        false => change_of_attributes(context, key, user, &former, next, update).await?,
    };
    if activates {
        STATUS.set(&mut change.content, Status::Active);
    } else if deactivates && !blocks::of(user).contains(&context.source()) {
        STATUS.set(&mut change.content, Status::Inactive);
    }
    if change.is_stored_in(user) {
        return Ok(());
    }

    let Change { mut content, internal } = change;
    // The REST API rejects empty content.
    content.insert("_id".into(), user_name(user).into());
    let when = Match::Revision(entry.document.revision.0.to_string());
    Users.update_key(&context.call, key, &content, &when, &internal).await?;

    report_kept_name(context, key, user_name(user), &internal).await;
    Ok(())
}

async fn change_of_attributes(
    context: &Context<'_>,
    key: &DocumentKey,
    user: &Value,
    former: &Object,
    next: Object,
    update: &Update<'_>,
) -> Result<Change> {
    let name = name_in(&next)?;
    if name != user_name(user) {
        check_name(context, name, Some(key)).await?;
    }

    let unverified = profile::unverified_addresses(user, former, &next);
    let mut change = Change::of(context, user, Some(former), next)?;
    ownership::check_unique(context, user, &change.internal).await?;

    // Without this attribute, the REST API would verify all addresses of a changed `mail`.
    let verifies_address = update.writes_emails() && unverified.len() < UNVERIFIED_MAIL.all(user).count();
    if verifies_address || change.content.contains_key(user_profile::MAIL.name) {
        UNVERIFIED_MAIL.set(&mut change.content, unverified);
    }
    Ok(change)
}

/// Reports if a rename had no effect. A write that leaves a user inactive does not fail for a name that is taken.
async fn report_kept_name(context: &Context<'_>, key: &DocumentKey, former: &str, written: &Object) {
    if written.get(PRESENT_NAME).is_none_or(|name| name == former) {
        return;
    }

    let views = &context.directory.views;
    views.stored.load(key).await;
    if views.entry(key).is_some_and(|entry| user_name(entry.json()) == former) {
        context.report(Problem::Partial("userName was kept, because another user has it as a name or an address."));
    }
}

/// Applies an update, and returns the id. If it fails, a deactivation in it still takes effect.
async fn apply(context: &Context<'_>, id: &str, update: &Update<'_>, deactivates: bool) -> Result<String> {
    let key = &context.directory.key_of(Kind::User, id)?;

    let stored = retrying(context, key, |entry| store(context, key, entry, update, deactivates)).await;
    let Err(rejection) = stored else { return Ok(id.to_owned()) };
    if !deactivates {
        return Err(rejection);
    }
    deactivate(context, key).await?;

    // A client repeats a request after a temporary error. After any other, it would take the user for active.
    if rejection.is_temporary() {
        return Err(rejection);
    }
    context.report(Problem::Partial(&format!("Only the deactivation was applied. {}", rejection.detail())));
    Ok(id.to_owned())
}

/// Handles a PUT, and returns the id.
pub async fn replace(context: &Context<'_>, id: &str, sent: &Object) -> Result<String> {
    apply(context, id, &Update::Replace(sent), deactivation::is_in_resource(sent)).await
}

/// Handles a PATCH, and returns the id.
pub async fn modify(context: &Context<'_>, id: &str, sent: &Object) -> Result<String> {
    apply(context, id, &Update::Modify(patch::parse(&USER, sent)), deactivation::is_in_patch(sent)).await
}

async fn remove(context: &Context<'_>, key: &DocumentKey) -> Result<()> {
    load(context, key).await?;
    context.check_privileges(privileges::has_own(&context.directory.views, key))?;

    Users.delete_key(&context.call, key, &context.when).await?;
    Ok(())
}

/// Deletes a user. One that cannot be deleted is deactivated.
pub async fn delete(context: &Context<'_>, id: &str) -> Result<()> {
    let key = context.directory.key_of(Kind::User, id)?;
    let Err(rejection) = remove(context, &key).await else { return Ok(()) };

    deactivate(context, &key).await?;
    Err(Error::new(rejection.status, format!("The user was deactivated, but not deleted. {}", rejection.detail())))
}

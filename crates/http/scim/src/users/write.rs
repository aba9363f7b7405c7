//! Creation, change and deletion of users.

use super::{
    ACTIVE, PASSWORD, USER_NAME,
    change::{Change, name_in},
    deactivation, ownership, rejection,
    update::Update,
    writable,
};
use crate::{
    context::{Context, Directory, id_of},
    error::{Error, Result},
    schema::USER,
    values,
};
use quorate_app::{
    identity::adoption,
    state::{
        managers::logins,
        members::REPLACED_SCIM_CLIENT,
        principal::{PRESENT_NAME, holder, is_administrator, name_of, resolve_user, user_name},
        privileges, provisioned,
        scim_problems::Problem,
        sources::blocks,
        user_profile::{self, STATUS, Status},
        views::Entry,
    },
};
use quorate_crest::{Create, Match, Object};
use quorate_raft::{DocumentKey, Kind};
use quorate_rest::identity::new_name;
use quorate_rest_users::users::Users;
use serde_json::Value;
use std::sync::Arc;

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

        match views.entry(&other).is_some_and(|entry| adoption::has_chosen_name(views, &other, entry.json())) {
            true => Err(ownership::not_adopted()),
            false => {
                let other = name_of(views, &other);
                Err(Error::new(409, format!("The user {other} has this userName. Rename or delete that user first.")))
            }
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
    (is_same_person && ownership::has_chosen_name(context, &key, &entry).await).then_some(key)
}

/// Returns the account that the person in a POST has already. No filter finds it, so the client asks for a new one.
async fn existing_account(context: &Context<'_>, name: &str, attributes: &Object) -> Option<DocumentKey> {
    if let Some(key) = ownership::user_of_provider(context, attributes).await {
        return Some(key);
    }
    if let Some(key) = account_from_login(context, name, attributes).await {
        return Some(key);
    }
    ownership::returning_user(context, attributes).await
}

/// Creates a user, and returns its id.
pub async fn create(context: &Context<'_>, sent: &Object) -> Result<String> {
    let mut attributes = values::object(&USER, sent)?;
    drop_forbidden_password(context, &mut attributes);
    let name = name_in(&attributes)?.to_owned();

    if let Some(key) = existing_account(context, &name, &attributes).await {
        return Box::pin(replace(context, &id_of(Kind::User, &key.id), sent)).await;
    }
    check_name(context, &name, None).await?;

    let change = Change::of(context, None, &Value::Null, &Update::Replace(sent), &Object::new(), attributes).await?;
    let mut content = change.content.clone();
    content.insert(user_profile::USERNAME.name.into(), name.into());
    content.entry(user_profile::PASSWORD.name).or_insert(Value::Null);
    if deactivation::is_in_resource(sent) {
        STATUS.set(&mut content, Status::Inactive);
    }
    let edit = |user: &mut Object| change.write(user, context.call.app.format_level());
    let created = Users.create_with(&context.call, Create { id: None, content: &content }, &edit).await?;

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

/// Fails if an administrator has taken the account from this client. A client takes 404 as the end of its leaver.
async fn check_not_taken_over(context: &Context<'_>, key: &DocumentKey) -> Result<()> {
    let Directory { views, client, .. } = &context.directory;
    views.stored.load(key).await;

    let is_taken = |user: &Value| REPLACED_SCIM_CLIENT.read_or_default(user) == **client && !adoption::is_allowed(user);
    if views.entry(key).is_some_and(|entry| is_taken(entry.json())) {
        return Err(Error::new(
            404,
            "An administrator has given this account to another manager, so it stays as it is.",
        ));
    }
    Ok(())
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
    if deactivates && is_only_status && !update.removes_password() {
        return deactivation::store(context, key, &entry).await;
    }
    let Directory { views, realm, client, .. } = &context.directory;
    let has_privileges = privileges::has_own(views, key);
    context.check_privileges(has_privileges && !logins::signs_in_through(views, realm, user, client))?;

    // Only an explicit value activates a user.
    let is_active = |attributes: &Object| attributes.get(ACTIVE) == Some(&Value::Bool(true));
    let activates = !deactivates && is_active(&next) && !is_active(&former);

    let is_foreign =
        ownership::has_chosen_name(context, key, &entry).await && !ownership::is_same_person(context, user, &next);
    let mut change = match is_foreign {
        // A client can lift its own block without adopting the account.
        true if activates && is_only_status => Change::default(),
        true => return Err(ownership::not_adopted()),
        // Okta activates a user before it sends the new `externalId`, for which the administrator's permission is meant.
        false if is_only_status && provisioned::is_provisioned(user) && adoption::is_allowed(user) => Change::default(),
        false => {
            let name = name_in(&next)?;
            if name != user_name(user) {
                check_name(context, name, Some(key)).await?;
            }
            Change::of(context, Some(key), user, update, &former, next).await?
        }
    };
    if activates {
        STATUS.set(&mut change.content, Status::Active);
    } else if deactivates && !blocks::of(user).contains(&context.source()) {
        STATUS.set(&mut change.content, Status::Inactive);
    }

    let level = context.call.app.format_level();
    if change.is_stored_in(user, level) {
        return Ok(());
    }

    if has_privileges {
        let mut written = user.as_object().cloned().unwrap_or_default();
        change.write(&mut written, level)?;

        let sets_password = change.content.contains_key(user_profile::PASSWORD.name);
        context.check_privileges(sets_password || !logins::keeps_login(views, realm, user, &written, client))?;
    }

    // The REST API rejects empty content.
    change.content.insert("_id".into(), user_name(user).into());
    let when = Match::Revision(entry.document.revision.0.to_string());
    Users.update_key(&context.call, key, &change.content, &when, &|user| change.write(user, level)).await?;

    report_kept_name(context, key, user_name(user), &change.internal).await;
    Ok(())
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

/// Applies an update, and returns the id. If it fails, what it withdraws still takes effect.
async fn apply(context: &Context<'_>, id: &str, update: &Update<'_>, deactivates: bool) -> Result<String> {
    let key = &context.directory.key_of(Kind::User, id)?;
    check_not_taken_over(context, key).await?;

    let stored = retrying(context, key, |entry| store(context, key, entry, update, deactivates)).await;
    let Err(rejection) = stored else { return Ok(id.to_owned()) };
    if deactivates {
        deactivate(context, key).await?;
    }

    // A client repeats a request after a temporary error. After any other, it would take the user for active.
    if rejection.is_temporary() {
        return Err(rejection);
    }
    if rejection.status != 412 && load(context, key).await.is_ok() {
        retrying(context, key, |entry| rejection::store(context, key, entry, update)).await?;
    }
    if !deactivates {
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
    apply(context, id, &Update::of_patch(sent), deactivation::is_in_patch(sent)).await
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
    check_not_taken_over(context, &key).await?;

    let Err(rejection) = remove(context, &key).await else { return Ok(()) };

    deactivate(context, &key).await?;
    Err(Error::new(rejection.status, format!("The user was deactivated, but not deleted. {}", rejection.detail())))
}

//! `managedBy`: an administrator chooses the manager of an account (ADR 84).

use quorate_app::state::{
    credentials, email, links,
    managers::{MANAGED_BY, Manager, imported::Decisions},
    members::REPLACED_SCIM_CLIENT,
    principal::is_administrator,
    provisioned,
    sources::{Source, blocks},
    user_profile::SCIM_ADOPTION,
};
use quorate_crest::{Call, Error, Object, warnings};
use quorate_raft::{DocumentKey, FormatLevel};
use serde_json::Value;

const FORMS: &str = "Invalid managedBy: use administrator, user, directory, scim:CLIENT or provider:NAME.";

/// Fails with 409 while nodes of release 0.5 may be members.
pub(crate) fn check_level(call: &Call<'_>) -> Result<(), Error> {
    if call.app.format_level() < FormatLevel::L7 {
        return Err(Error::new(409, "Managers and sources need format level 7: run `quorate cluster upgrade`"));
    }
    Ok(())
}

fn requested(content: &Object) -> Result<Option<Manager>, Error> {
    let parse = |value: &Value| value.as_str().and_then(Manager::parse).ok_or_else(|| Error::bad_request(FORMS));

    content.get(MANAGED_BY).map(parse).transpose()
}

/// Stores the manager of a new user. An import may create that provider or client later.
pub(super) fn store_in_new(call: &Call<'_>, content: &Object, user: &mut Object) -> Result<(), Error> {
    let requested = requested(content)?;
    if requested.is_some() {
        check_level(call)?;
    }

    // Without a stored one, the attributes of the request can make it a directory's, or a thing's own.
    let manager = requested.unwrap_or_else(|| Manager::of(&*user));
    if call.app.format_level() >= FormatLevel::L7 {
        manager.store_in(user, FormatLevel::L7);
    }
    Ok(())
}

/// Returns a member of a request that has no other. A file or a copy of the profile may be outdated, so it decides neither
/// the manager nor the removal of the password.
pub(super) fn sent_alone<'c>(content: &'c Object, name: &str) -> Option<&'c Value> {
    content.get(name).filter(|_| content.keys().all(|other| other == name || other.starts_with('_')))
}

/// Gives a user the manager that `content` asks for.
pub(super) fn change(call: &Call<'_>, key: &DocumentKey, content: &Object, user: &mut Object) -> Result<(), Error> {
    let views = call.app.views();
    let Some(manager) = requested(content)? else { return Ok(()) };

    if manager == Manager::of(&*user) {
        // An import stores no manager, and `doctor` names its users until somebody has chosen one.
        if sent_alone(content, MANAGED_BY).is_some() && call.signed_in()?.administers(call.realm) {
            hand_over(user, &manager, call.app.format_level());
        }
        return Ok(());
    }

    if sent_alone(content, MANAGED_BY).is_none() {
        warnings::warn(call.request, "managedBy was ignored: send it in a request of its own".to_owned());
        return Ok(());
    }
    if !call.signed_in()?.administers(call.realm) || is_administrator(key) {
        return Err(Error::insufficient_privileges());
    }
    check_level(call)?;

    match &manager {
        Manager::Scim(client) if !provisioned::clients(views, call.realm).contains(client) => {
            return Err(Error::bad_request(format!("Invalid managedBy: the realm has no SCIM client {client}.")));
        }
        Manager::Provider(name) => {
            let accounts = links::accounts_at(views, call.realm, &*user, name);
            if accounts.is_empty() {
                return Err(Error::bad_request(format!(
                    "Invalid managedBy: the user has no account at the provider {name}. Link one first."
                )));
            }
            accounts.iter().for_each(|account| credentials::confirm_link(user, account));
        }
        _ => {}
    }

    user.remove(SCIM_ADOPTION.name);
    email::forget_sources(user);
    hand_over(user, &manager, FormatLevel::L7);
    Ok(())
}

/// Stores the manager that an administrator has chosen. The former SCIM client no longer speaks for the account, so its
/// block becomes the administrator's.
fn hand_over(user: &mut Object, manager: &Manager, level: FormatLevel) {
    let former = match Manager::of(&*user) {
        Manager::Scim(client) if *manager != Manager::Scim(client.clone()) => Some(client),
        _ => None,
    };

    let is_outdated = |source: &Source| match source {
        Source::Scim(client) => !manager.is_upstream() || former.as_ref() == Some(client),
        _ => false,
    };
    let present = blocks::of(&*user);
    if present.iter().any(is_outdated) {
        let next = present.into_iter().map(|source| if is_outdated(&source) { Source::Administrator } else { source });
        blocks::store(user, &next.collect());
    }

    manager.store_in(user, level);
    if *manager == Manager::Administrator {
        Decisions::edit(user, |decided| decided.account = true);
    }
    if let Some(client) = former {
        user.insert(REPLACED_SCIM_CLIENT.name.to_owned(), client.to_string().into());
    }
}

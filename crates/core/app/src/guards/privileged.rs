//! Objects that give more than the privilege for their endpoint does. Creating, changing and deleting one need the same
//! privilege, and an object counts as privileged if it is so before or after the change.
//!
//! | object                                          | writer                                                   |
//! |-------------------------------------------------|----------------------------------------------------------|
//! | client with a scope of the REST API or of SCIM  | administrator of the realm                               |
//! | client or agent named `quorate-cli`             | administrator of the realm                               |
//! | trusted JWT issuer, and a group of such issuers | administrator of the realm                               |
//! | workload issuer, team, group                    | administrator of the realm                               |
//! | user or group with privileges                   | a caller who has them; SCIM needs its privileged scope   |
//!
//! A platform client writes some of these too: see `platform`.
//!
//! Every SCIM client can deactivate a privileged user, because that grants nothing, except for a
//! [local administrator](leavers::is_local_administrator). The one that manages the user can make any change that
//! [keeps its login](logins::keeps_login). The help desk can [lock](Caller::may_lock) users whom it
//! cannot otherwise change.

use super::{Writer, platform};
use crate::{
    app::denial::Denial,
    identity::{
        access_token::TokenRights,
        agents::{TRUSTED_JWT_ISSUER, TYPE},
        caller::Caller,
    },
    state::{
        administrative_clients::is_administrative,
        cli_client,
        groups::{EVERYBODY, group_id, withdrawal},
        leavers,
        managers::logins,
        principal::AGENT_KINDS,
        privileges::{self, Privileges},
        sources::Source,
        user_profile::{CREATED, MODIFIED},
        views::{Object, Views},
    },
};
use quorate_raft::{DocumentKey, Kind, Precondition, Write, documents::Change};
use serde_json::Value;

fn is_trusted_issuer(agent: &Value) -> bool {
    agent[TYPE] == TRUSTED_JWT_ISSUER
}

fn is_group_of_trusted_issuers(group: &DocumentKey) -> bool {
    group.id.split_once('/').is_some_and(|(agent_type, _)| agent_type == TRUSTED_JWT_ISSUER)
}

/// Whether a document passes a test before or after a write.
fn was_or_becomes(views: &Views, write: &Write, test: fn(&Value) -> bool) -> bool {
    let was = views.entry(&write.key).is_some_and(|entry| entry.glance(test));
    let becomes = |body: &[u8]| serde_json::from_slice(body).is_ok_and(|next| test(&next));

    was || matches!(&write.change, Change::Put { body, .. } if becomes(body))
}

/// Whether a group gives privileges beyond those that all users have. SCIM cannot change the privileges of a group.
fn gives_privileges(views: &Views, group: &DocumentKey) -> bool {
    let of = |id: &str| views.group(&group.realm, id).map_or(Privileges::NONE, |found| found.privileges);
    !of(group_id(&group.id)).without(of(EVERYBODY)).is_empty()
}

fn is_limited_scim_client(caller: &Caller) -> bool {
    caller.token == Some(TokenRights::Provision { is_privileged: false })
}

/// Whether a write deactivates a user on behalf of the caller, and changes nothing else.
fn only_deactivates(views: &Views, caller: &Caller, write: &Write) -> bool {
    let Some(stored) = views.entry(&write.key) else { return false };
    let Change::Put { body, .. } = &write.change else { return false };

    // The log will reject a write that was made from an earlier revision, and its writer tries again.
    if matches!(write.when, Precondition::Revision(expected) if expected < stored.document.revision) {
        return true;
    }

    let mut proposed: Object = serde_json::from_slice(body).unwrap_or_default();
    let mut expected = stored.json().as_object().cloned().unwrap_or_default();
    leavers::deactivate(&mut expected, &caller.source());
    for timestamp in [CREATED.name, MODIFIED.name] {
        proposed.remove(timestamp);
        expected.remove(timestamp);
    }

    proposed == expected
}

/// Whether the caller is the SCIM client of a user who signs in upstream, and leaves the account to the same person.
fn keeps_login(views: &Views, caller: &Caller, write: &Write) -> bool {
    let Source::Scim(client) = caller.source() else { return false };
    let Some(stored) = views.entry(&write.key) else { return false };
    let Change::Put { body, .. } = &write.change else { return false };

    let proposed: Object = serde_json::from_slice(body).unwrap_or_default();
    logins::keeps_login(views, &write.key.realm, stored.json(), &proposed, &client)
}

fn may_change_user(views: &Views, caller: &Caller, write: &Write) -> bool {
    let user = &write.key;
    if caller.session.data.subject == *user {
        return true;
    }

    if is_limited_scim_client(caller) && privileges::has_own(views, user) {
        let may_deactivate =
            views.entry(user).is_some_and(|entry| !leavers::is_local_administrator(views, user, entry.json()));
        let is_allowed = keeps_login(views, caller, write) || only_deactivates(views, caller, write);
        return may_deactivate && caller.outranks(views, user) && is_allowed;
    }

    caller.outranks(views, user) || (caller.may_lock(views, user) && only_deactivates(views, caller, write))
}

pub(super) fn check(views: &Views, writer: Writer<'_>, write: &Write) -> Result<(), Denial> {
    if write.change == Change::Keep {
        return Ok(());
    }

    let is_user = write.key.kind == Kind::User;
    match writer {
        Writer::Operator => Ok(()),
        Writer::Caller(caller) => check_caller(views, caller, write),
        Writer::Unprivileged => check_is_ordinary(views, write),
        Writer::Journey { .. }
        | Writer::PasswordRenewal
        | Writer::ProviderLink
        | Writer::DirectoryTie
        | Writer::Manager => {
            if is_user {
                Ok(())
            } else {
                check_is_ordinary(views, write)
            }
        }
    }
}

fn check_caller(views: &Views, caller: &Caller, write: &Write) -> Result<(), Denial> {
    let key = &write.key;
    if key.kind == Kind::User {
        return if may_change_user(views, caller, write) { Ok(()) } else { Err(Denial::Privileges) };
    }
    if key.kind == Kind::Group
        && is_limited_scim_client(caller)
        && gives_privileges(views, key)
        && !withdrawal::is_of_scim(views, write)
    {
        return Err(Denial::Privileges);
    }

    if caller.administers(&key.realm) {
        return Ok(());
    }

    match check_is_ordinary(views, write) {
        Err(denial) if caller.is_platform_of(&key.realm) => platform::check(views, write, denial),
        result => result,
    }
}

/// Checks that a write concerns none of the objects in the table above.
fn check_is_ordinary(views: &Views, write: &Write) -> Result<(), Denial> {
    match write.key.kind {
        Kind::User | Kind::Group | Kind::Team | Kind::WorkloadIssuer => Err(Denial::Privileges),
        Kind::OAuth2Client if was_or_becomes(views, write, is_administrative) => Err(Denial::AdministrativeClient),
        kind if AGENT_KINDS.contains(&kind) && cli_client::is_name(&write.key.id) => Err(Denial::CliClient),
        Kind::Agent if was_or_becomes(views, write, is_trusted_issuer) => Err(Denial::TrustedIssuer),
        Kind::AgentGroup if is_group_of_trusted_issuers(&write.key) => Err(Denial::TrustedIssuer),
        _ => Ok(()),
    }
}

//! Authentication: verifies credentials and starts sessions.
//!
//! | topic                                             | implemented in      |
//! |---------------------------------------------------|---------------------|
//! | authentication trees, chains, callbacks, `authId` | [`journey`]         |
//! | verification of name and password                 | [`verify_password`] |
//! | passwords of LDAP directories                     | [`directory`]       |
//! | credentials in headers                            | [`zero_page`]       |
//! | authentication settings of a realm                | [`settings`]        |
//! | rules for new passwords                           | [`password_policy`] |
//! | verification of email addresses                   | [`email`]           |
//! | account lockout                                   | [`lockout`]         |
//! | security questions                                | [`questions`]       |
//! | authentication data in a user's document          | [`profile`]         |
//! | log messages and audit records                    | [`events`]          |
//! | mail to users                                     | [`mail`]            |
//! | accounts at other providers                       | [`providers`]       |
//! | devices, services and gateways with their keys    | [`things`]          |

pub mod attempts;
pub mod directory;
pub mod email;
pub mod events;
pub mod invitation;
pub mod journey;
pub mod lockout;
pub mod mail;
pub mod password_policy;
pub mod profile;
pub mod providers;
pub mod questions;
pub mod settings;
pub mod things;
pub mod unrecorded_attributes;
pub mod upstream_groups;
pub mod wrong_codes;
pub mod zero_page;

use crate::attempts::{Attempt, AttemptError};
use quorate_app::{
    app::{AppState, Purpose},
    clock,
    guards::Writer,
    identity::{agents, secret_digests},
    state::{credentials, principal::user_named, privileges, user_profile, views::Entry},
};
use quorate_crypto::passwords::Queue;
use quorate_raft::{DocumentKey, Kind, RealmPath};
use std::{net::IpAddr, sync::Arc};

/// Kind of identities that can authenticate with a password.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Identities {
    /// Users; their names are case-insensitive.
    Users,
    /// Agents; their names are case-sensitive.
    Agents,
}

/// Identity whose password was verified. Holding a value of this type is the proof.
#[derive(Clone, Debug)]
pub struct VerifiedIdentity {
    /// Key of the identity's document.
    pub key: DocumentKey,
    /// The document, as it was at that time.
    pub entry: Arc<Entry>,
}

/// Result of checking a name and a password.
#[derive(Clone, Debug)]
pub enum Verdict {
    /// The password is correct. The caller must check whether the account is active.
    Right(VerifiedIdentity),
    /// The password is wrong, or the account does not exist. Both take the same time, so they cannot be told apart.
    Wrong,
    /// The account is temporarily locked; the password may be correct.
    Locked,
}

impl Identities {
    /// Finds the identity with this name and its document.
    fn find(self, app: &AppState, realm: &RealmPath, name: &str) -> (DocumentKey, Option<Arc<Entry>>) {
        match self {
            Self::Users => {
                let key = user_named(app.views(), realm, name);
                let entry = app.views().entry(&key);
                (key, entry)
            }
            Self::Agents => match agents::signing_in(app.views(), realm, name) {
                Some((key, entry)) => (key, Some(entry)),
                None => (DocumentKey::new(realm, Kind::IdentityGateway, name), None),
            },
        }
    }

    /// Member of the document that holds the password hash.
    const fn verifier(self) -> &'static str {
        match self {
            Self::Users => user_profile::PASSWORD.name,
            Self::Agents => "_verifier",
        }
    }
}

/// Verifies `password`, unless there were too many failures before. `from` is the client's address.
///
/// # Errors
/// If the account or address is blocked after too many failures, or if no decision was possible.
pub async fn verify_password(
    app: &AppState,
    realm: &RealmPath,
    identities: Identities,
    name: &str,
    password: &str,
    from: Option<IpAddr>,
) -> Result<Verdict, AttemptError> {
    let state = app.read_barrier().await.map_err(AttemptError::from)?;
    app.views().load_named(realm, name).await;
    let (key, entry) = identities.find(app, realm, name);
    let verifier =
        entry.as_ref().and_then(|entry| entry.json().get(identities.verifier())?.as_str().map(str::to_owned));
    let locked = entry.as_deref().is_some_and(|entry| lockout::is_locked(entry, clock::now()));
    let verify = async {
        let passwords = app.passwords();
        let fits = match (identities, &entry) {
            // Programs sign in all the time, with secrets that nobody can guess: like clients.
            (Identities::Agents, Some(entry)) => {
                secret_digests::verify(app, (&key, entry.document.revision), verifier.as_deref(), password).await?
            }
            _ if privileges::may_use_reserve(app.views(), &key) => {
                passwords.verify_in(Queue::Administrators, verifier.as_deref(), password).await?
            }
            _ => passwords.verify(verifier.as_deref(), password).await?,
        };
        Ok(fits && !locked)
    };
    let proved = attempts::guarded(state, &Attempt::new(key.clone(), from), verify).await?;
    if let Some(outdated) =
        verifier.filter(|hash| proved && identities == Identities::Users && app.passwords().needs_rehash(hash))
    {
        Box::pin(rehash(app, &key, &outdated, password)).await;
    }
    Ok(match entry {
        Some(entry) if proved => Verdict::Right(VerifiedIdentity { key, entry }),
        Some(_) if locked => Verdict::Locked,
        _ => Verdict::Wrong,
    })
}

/// Replaces an imported hash. The account's generation stays, so sessions and tokens remain valid. After a failure, the
/// next login tries again.
async fn rehash(app: &AppState, key: &DocumentKey, outdated: &str, password: &str) {
    let Ok(hash) = app.passwords().rehash(password).await else { return };
    let replaced = match quorate_crypto::passwords::is_wrapped(outdated) {
        true => Ok(outdated.to_owned()),
        false => app.passwords().rehash(outdated).await,
    };
    let Ok(replaced) = replaced else { return };
    let written = profile::amend_as(app, Writer::PasswordRenewal, key, Purpose::SignIn, |user| {
        if user_profile::PASSWORD.hash(user) != Some(outdated) {
            return profile::Amended::Kept(());
        }
        credentials::rehash(user, hash.clone(), replaced.clone());
        profile::Amended::Changed { value: (), ends: false }
    });
    if let Err(error) = written.await {
        tracing::debug!(%error, "an imported password hash was not replaced");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_app::{app::put, state::consensus::Unavailable, testing};
    use quorate_raft::Precondition;
    use serde_json::json;

    async fn verdict(app: &AppState, who: Identities, name: &str, password: &str) -> Result<bool, AttemptError> {
        let verdict = verify_password(app, &RealmPath::root(), who, name, password, None).await?;
        Ok(matches!(verdict, Verdict::Right(_)))
    }

    #[actix_web::test]
    async fn a_password_proves_its_owner_and_nobody_else() {
        let (app, consensus) = testing::app().await;
        let verifier = app.passwords().hash("secret of the agent").await.expect("hashes");
        let key = DocumentKey::new(&RealmPath::root(), Kind::IdentityGateway, "gate");
        let write = put(key, Precondition::Any, &json!({ "_verifier": verifier }), Vec::new(), false);
        testing::write(&app, vec![write]).await.expect("writes");
        for (who, name, password, right) in [
            (Identities::Users, "AMADMIN", testing::PASSWORD, true),
            (Identities::Users, "amadmin", "wrong", false),
            (Identities::Users, "nobody", testing::PASSWORD, false),
            (Identities::Users, "", "", false),
            (Identities::Users, "gate", "secret of the agent", false),
            (Identities::Agents, "gate", "secret of the agent", true),
            (Identities::Agents, "GATE", "secret of the agent", false),
            (Identities::Agents, "amadmin", testing::PASSWORD, false),
        ] {
            assert_eq!(verdict(&app, who, name, password).await, Ok(right), "{who:?} {name}");
        }
        consensus.cut_off.store(true, std::sync::atomic::Ordering::Relaxed);
        let cut_off = verdict(&app, Identities::Users, "amadmin", testing::PASSWORD).await;
        assert_eq!(cut_off, Err(AttemptError::Unavailable(Unavailable::NoQuorum)));
    }
}

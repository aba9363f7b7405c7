//! Logins of users whom the provider's SCIM client has provisioned: one person has one account.
//!
//! The first login links the account at the provider to the provisioned user. A person without such a user is
//! rejected, so that no journey creates a second one, or finds one by other means.

use super::{Profile, Provider, accounts, claims};
use crate::profile::{Amended, amend_as};
use quorate_app::{
    app::{AppState, Purpose, WriteError},
    guards::Writer,
    state::{
        attributes::stamped,
        consensus::Unavailable,
        credentials, links,
        managers::imported,
        providers::StoredProvider,
        provisioned::{self, Identifier, Lookup, Provisioned},
        user_profile::{Document, STATUS, Status},
        views::Entry,
    },
};
use quorate_raft::{DocumentKey, FormatLevel, RealmPath};
use serde_json::Value;
use std::sync::Arc;

/// Reason why an account signs in no provisioned user, for operators.
#[derive(Debug, thiserror::Error)]
pub enum NotLinked {
    /// The provider's response lacks the claim.
    #[error("its profile has no value for scimClaim: let the provider send that claim")]
    NoClaim,
    /// Users can choose the value of the claim.
    #[error("it has not verified the address that is its scimClaim")]
    UnverifiedAddress,
    /// Another tenant could send the same value.
    #[error("any of its tenants can choose the value of scimClaim: configure the issuer of your own tenant")]
    ManyTenants,
    /// The person was not provisioned, or was deleted.
    #[error("its scimClient has provisioned no user for this account: assign the user, or check scimClaim")]
    NoUser,
    /// The value identifies no single user.
    #[error("several provisioned users have the value of its scimClaim: make it unique")]
    Ambiguous,
    /// The user may be a former holder of the value.
    #[error("the provisioned user is inactive")]
    Inactive,
    /// The value may have passed to another person.
    #[error(
        "the provisioned user is linked to another account there: if it is the same person, remove that link from \
         iplanet-am-user-alias-list"
    )]
    OtherAccount,
    /// No decision was possible.
    #[error(transparent)]
    Write(#[from] WriteError),
}

impl From<Unavailable> for NotLinked {
    fn from(unavailable: Unavailable) -> Self {
        Self::Write(unavailable.into())
    }
}

/// How a provider finds the users of its SCIM client.
pub struct Provisioning<'p> {
    app: &'p AppState,
    realm: &'p RealmPath,
    account: &'p str,
    provider: String,
    client: String,
    by: Identifier,
    /// Claim with the value; empty for the id of the account.
    claim: String,
}

impl<'p> Provisioning<'p> {
    /// Returns the rule for an account, if its provider has a SCIM client. Nodes and modules that contain their provider's
    /// settings share the accounts of the realm's provider with the same name, and so its rule.
    pub fn of_account(app: &'p AppState, realm: &'p RealmPath, account: &'p str) -> Option<Self> {
        let stored = StoredProvider::of_account(app.views(), realm, account)?;
        let Lookup { client, by, claim } = Lookup::of(stored.settings())?;

        Some(Self { app, realm, account, provider: stored.name.clone(), client, by, claim })
    }

    /// Returns the value that finds the user.
    async fn value(&self, provider: &Provider, profile: &Profile) -> Result<String, NotLinked> {
        let claim = if self.claim.is_empty() { &provider.settings.id_claim } else { &self.claim };
        let is_assigned = ["sub", "oid", "id"].contains(&claim.as_str());

        if !is_assigned && provider.has_many_tenants(self.app).await {
            Err(NotLinked::ManyTenants)
        } else if self.claim.is_empty() {
            Ok(profile.subject.clone())
        } else if self.claim == "email" && profile.reported_mail().is_none() {
            Err(NotLinked::UnverifiedAddress)
        } else {
            claims::text(&profile.claims, claim).ok_or(NotLinked::NoClaim)
        }
    }

    fn has_provisioned(&self, user: &Value) -> bool {
        provisioned::client_of(user).map_or(provisioned::is_provisioned(user), |client| *client == *self.client)
    }

    /// Returns the provisioned user whom the account means, and whether SCIM has named this very account. `holders` are
    /// the users who are linked to it.
    async fn find(
        &self,
        provider: &Provider,
        profile: &Profile,
        holders: &[(DocumentKey, Arc<Entry>)],
    ) -> Result<(DocumentKey, bool), NotLinked> {
        let holder = match holders {
            [(key, entry)] if self.has_provisioned(entry.json()) => Some((key, entry.json())),
            _ => None,
        };

        // A name can change at the provider before SCIM reports that, and can pass to another person.
        if let Some((key, _)) = holder.filter(|_| self.by == Identifier::UserName) {
            return Ok((key.clone(), false));
        }

        let value = self.value(provider, profile).await?;
        let user = match provisioned::find(self.app.views(), self.realm, &self.client, self.by, &value).await {
            Provisioned::User(user) => user,
            Provisioned::Ambiguous => return Err(NotLinked::Ambiguous),
            // Release 0.4 did not record the client, but the link shows whose `externalId` it is.
            Provisioned::Nobody => {
                let confirmed = holder.filter(|(_, user)| user[provisioned::EXTERNAL_ID] == value);
                confirmed.ok_or(NotLinked::NoUser)?.0.clone()
            }
        };
        Ok((user, self.by == Identifier::ExternalId && value == profile.subject))
    }

    /// Returns the user whom a login with this profile would reach. Writes nothing.
    ///
    /// # Errors
    /// See [`NotLinked`].
    pub async fn user(&self, provider: &Provider, profile: &Profile) -> Result<DocumentKey, NotLinked> {
        let holders = accounts::holders(self.app, self.realm, self.account).await?;
        let (user, is_named_by_scim) = self.find(provider, profile, &holders).await?;

        self.app.views().stored.load(&user).await;
        let entry = self.app.views().entry(&user).ok_or(NotLinked::NoUser)?;
        self.replaced_links(entry.json(), is_named_by_scim).map(|_| user)
    }

    /// Makes the provisioned user the only one who is linked to the account.
    ///
    /// # Errors
    /// See [`NotLinked`].
    pub async fn link(&self, provider: &Provider, profile: &Profile) -> Result<(), NotLinked> {
        let holders = accounts::holders(self.app, self.realm, self.account).await?;
        let (user, is_named_by_scim) = self.find(provider, profile, &holders).await?;

        match holders.iter().find(|(holder, _)| *holder == user) {
            None => self.add_link(&user, is_named_by_scim).await?,
            Some((_, entry))
                if is_named_by_scim && credentials::self_linked(entry.json()).contains_key(self.account) =>
            {
                self.confirm_link(&user).await?;
            }
            Some((_, entry))
                if self.by == Identifier::ExternalId
                    && !is_named_by_scim
                    && imported::awaits_confirmation(self.app.views(), entry.json(), self.account) =>
            {
                self.note_match(&user).await?;
            }
            Some(_) => {}
        }
        for (former, _) in holders.iter().filter(|(holder, _)| *holder != user) {
            self.remove_link(former).await?;
        }
        Ok(())
    }

    /// Returns the user's accounts at the provider that a new link replaces; `None` if the link exists.
    fn replaced_links(&self, user: &impl Document, is_named_by_scim: bool) -> Result<Option<Vec<String>>, NotLinked> {
        let others = links::accounts_at(self.app.views(), self.realm, user, &self.provider);
        let may_replace = is_named_by_scim && user.field(provisioned::HAD_LINK).is_none_or(|had| *had == false);

        if others.iter().any(|other| other == self.account) {
            Ok(None)
        } else if STATUS.get(user) != Status::Active {
            Err(NotLinked::Inactive)
        } else if !others.is_empty() && !may_replace {
            Err(NotLinked::OtherAccount)
        } else {
            Ok(Some(others))
        }
    }

    /// Records that SCIM has named the account which the user had linked.
    async fn confirm_link(&self, user: &DocumentKey) -> Result<(), WriteError> {
        if self.app.format_level() < FormatLevel::L7 {
            return Ok(());
        }

        let confirmed = amend_as(self.app, Writer::ProviderLink, user, Purpose::SignIn, |body| {
            credentials::confirm_link(body, self.account);
            Amended::Changed { value: (), ends: false }
        });
        confirmed.await.map(drop)
    }

    /// Records that the imported link has led to the user whom SCIM's data means.
    async fn note_match(&self, user: &DocumentKey) -> Result<(), WriteError> {
        let noted = amend_as(self.app, Writer::ProviderLink, user, Purpose::SignIn, |body| {
            imported::note_provisioned_link(self.app.views(), body, self.account);
            Amended::Changed { value: (), ends: false }
        });
        noted.await.map(drop)
    }

    /// Links the account. It replaces another one at the provider only if SCIM has named this very account.
    async fn add_link(&self, user: &DocumentKey, is_named_by_scim: bool) -> Result<(), NotLinked> {
        let views = self.app.views();
        views.stored.load(user).await;

        let linked = amend_as(self.app, Writer::ProviderLink, user, Purpose::SignIn, |body| {
            let others = match self.replaced_links(&*body, is_named_by_scim) {
                Ok(Some(others)) => others,
                unchanged => return Amended::Kept(unchanged.map(drop)),
            };

            for other in &others {
                credentials::unlink(body, other);
            }
            links::link(views, self.realm, body, self.account);
            imported::note_provisioned_link(views, body, self.account);
            stamped(body);
            Amended::Changed { value: Ok(()), ends: false }
        });
        linked.await?.unwrap_or(Err(NotLinked::NoUser))
    }

    /// Removes the link that an earlier login has left with another user. That user's sessions and tokens end, because
    /// no deactivation by SCIM would reach them.
    async fn remove_link(&self, user: &DocumentKey) -> Result<(), WriteError> {
        let unlinked = amend_as(self.app, Writer::ProviderLink, user, Purpose::EndAccess, |body| {
            credentials::unlink(body, self.account);
            stamped(body);
            Amended::Changed { value: (), ends: true }
        });
        unlinked.await?;

        tracing::warn!(
            realm = %self.realm, user = &*user.id, account = self.account,
            "a provider account has moved to its provisioned user; delete the former user if it is a duplicate"
        );
        Ok(())
    }
}

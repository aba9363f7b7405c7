//! The accounts that a provider with `managesUsers` manages (ADR 84). Each login writes the attributes that it maps.

use super::Profile;
use crate::{
    journey::objects::USER_NAME,
    profile::{Amended, amend_as},
};
use quorate_app::{
    app::{AppState, Purpose, WriteError},
    guards::Writer,
    identity::{adoption, managed_attributes::Statement},
    state::{
        attributes::{canonical, stamped},
        email,
        managers::{self, Manager, logins},
        providers::StoredProvider,
        sources::Source,
        views::{Object, Views, offload},
    },
};
use quorate_raft::{DocumentKey, FormatLevel, RealmPath};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::sync::Arc;

/// Returns the name of the provider of an account, if it manages its users.
fn managing_provider(views: &Views, realm: &RealmPath, account: &str) -> Option<Arc<str>> {
    let provider = StoredProvider::of_account(views, realm, account)?;

    (provider.manages_users() && views.format_level() >= FormatLevel::L7).then(|| provider.name.into())
}

/// Returns the manager of a user whom a journey creates with these accounts; `None` if one of them is that of a person
/// whom SCIM has provisioned or deleted.
pub async fn of_new_user(app: &AppState, realm: &RealmPath, accounts: &[String]) -> Option<Manager> {
    let views = app.views().clone();
    let realm = realm.clone();
    let accounts = accounts.to_vec();

    offload(move || {
        let provider = accounts.iter().find_map(|account| managing_provider(&views, &realm, account));
        let is_of_scim = accounts.iter().any(|account| adoption::is_account_of_scim(&views, &realm, account));

        (!is_of_scim).then(|| provider.map_or(Manager::User, Manager::Provider))
    })
    .await
}

/// The attributes to which a provider's profile was mapped. They take effect when the journey succeeds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MappedAttributes {
    values: Object,
    /// The address that the provider has verified, if the realm accepts that.
    trusted_mail: Option<String>,
    /// Whether the profile is complete, so that an attribute which it lacks was removed.
    is_complete: bool,
    /// The name of a new user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    user_name: Option<String>,
}

impl MappedAttributes {
    /// Returns those of a login to `account`; `None` if its provider does not manage its users.
    pub fn of(app: &AppState, realm: &RealmPath, account: &str, profile: &Profile, mapped: &Object) -> Option<Self> {
        managing_provider(app.views(), realm, account)?;
        let attribute = |(name, value): (&String, &Value)| Some((canonical(name)?.into_owned(), value.clone()));

        Some(Self {
            values: mapped.iter().filter_map(attribute).collect(),
            trusted_mail: profile.trusted_mail(app, realm).map(str::to_owned),
            is_complete: !profile.lacks_user_info,
            user_name: mapped.get(USER_NAME).and_then(Value::as_str).map(str::to_owned),
        })
    }

    /// Returns the name that the provider gives to a new user.
    pub fn user_name(&self) -> Option<&str> {
        self.user_name.as_deref()
    }

    async fn statement(&self, views: &Views, provider: &Arc<str>, key: &DocumentKey, user: &Object) -> Statement {
        let source = Source::Provider(provider.clone());
        let mut statement = Statement::new(source.clone());

        for name in managers::managed_attributes(user).of(&source).filter(|name| !self.values.contains_key(*name)) {
            match self.is_complete {
                true => statement.map(name, &Value::Null),
                false => statement.skip(name),
            }
        }
        for (name, value) in &self.values {
            statement.map(name, value);
        }

        let is_trusted = |address: &str| self.trusted_mail.as_ref().is_some_and(|mail| email::is_same(mail, address));
        statement.check_addresses(views, key, user, is_trusted).await;
        statement
    }
}

/// Lets the provider of an account adopt the user who has signed in with it, and write its `attributes`.
///
/// # Errors
/// Without a decision. The login must fail then, because the user may have attributes that it has lost.
pub async fn follow(
    app: &AppState,
    key: &DocumentKey,
    account: &str,
    attributes: Option<&MappedAttributes>,
) -> Result<(), WriteError> {
    let views = app.views();
    let Some(provider) = managing_provider(views, &key.realm, account) else { return Ok(()) };
    let Some(user) = views.entry(key).and_then(|entry| entry.json().as_object().cloned()) else { return Ok(()) };

    let manager = Manager::Provider(provider.clone());
    let statement = match attributes {
        Some(attributes) => Some(attributes.statement(views, &provider, key, &user).await),
        None => None,
    };
    adoption::load(views, key, &user).await;

    let followed = amend_as(app, Writer::Manager, key, Purpose::SignIn, |body| {
        let before = body.clone();
        if !logins::is_upstream_account(views, &key.realm, &before, account)
            || !adoption::adopt(views, key, body, &manager)
        {
            return Amended::Kept(());
        }

        statement.iter().for_each(|statement| statement.write_or_distrust(key, body));
        if *body == before {
            return Amended::Kept(());
        }

        stamped(body);
        Amended::Changed { value: (), ends: false }
    });
    followed.await.map(drop)
}

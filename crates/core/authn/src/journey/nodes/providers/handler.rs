//! `SocialProviderHandlerNode`: a provider of the realm says who somebody is.
//!
//! | rule                                                                        | implemented in                          |
//! |-----------------------------------------------------------------------------|-----------------------------------------|
//! | a user who has the provider's account is signed in                          | `Handler::settle`                       |
//! | nobody else is, whatever address or name the provider tells                 | [`Journey::relies_on_unverified_claim`] |
//! | the provider's script, then that of the node translate the profile          | `Handler::attributes`                   |
//! | whoever is signed in here already can link the account, with *Patch Object* | `Handler::settle`                       |
//!
//! [`Journey::relies_on_unverified_claim`]: crate::journey::state::Journey::relies_on_unverified_claim

use super::{
    SELECTED, groups,
    journey::{Progress, ProviderLogin, chosen, rejected, wanted, without_empty},
};
use crate::{
    journey::{
        node::{Node, NodeContext, Step},
        node_error::NodeError,
        node_message::NodeMessage,
        nodes::scripted::{any, exchange::Script},
        objects::COLLECTED,
        state::{AccountLogin, Inputs},
    },
    providers::{
        self, Profile, Provider, RealmProvider, accounts,
        managed::MappedAttributes,
        provisioning::{NotLinked, Provisioning},
    },
};
use quorate_app::{
    app::AppState,
    state::{
        principal::{is_name, universal_id, user_id},
        user_profile,
        views::Entry,
    },
};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde::Deserialize;
use serde_json::{Map, Value, json};
use std::sync::Arc;

/// Claims by which a script finds the user of an account that has no link.
const NAME_CLAIMS: [&str; 3] = ["preferred_username", "upn", "sub"];

/// Contexts of scripts that translate profiles.
const CONTEXTS: &[&str] = &["SOCIAL_IDP_PROFILE_TRANSFORMATION", "SOCIAL_PROVIDER_HANDLER_NODE"];

/// Names that say whose account it is. Only the server sets them.
const NOT_FROM_SCRIPTS: [&str; 2] = [user_profile::ALIASES.name, "aliasList"];

/// Who asks the provider.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum ClientType {
    /// A browser.
    #[default]
    Browser,
    /// An app with the provider's own SDK.
    Native,
}

/// `SocialProviderHandlerNode`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Handler {
    script: String,
    client_type: ClientType,
    store_tokens: bool,
}

/// `SocialProviderHandlerNodeV2`: has an outcome for people who come back without having signed in.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(transparent)]
pub struct HandlerV2(Handler);

/// Whom the node has met.
enum LoginResult {
    /// Nobody yet: the caller goes to the provider.
    Nobody(Step),
    /// Somebody who has not signed in there.
    Interrupted,
    /// Somebody who has an account here, or has none.
    Somebody(bool),
}

/// Result of a script.
#[derive(Deserialize)]
struct Translated {
    #[serde(default)]
    profile: Value,
}

/// Returns the provider that the journey is about.
fn provider(visit: &NodeContext<'_, '_>) -> Result<RealmProvider, NodeError> {
    let mut all = providers::all(visit.context.app, visit.context.realm);
    let place = match visit.journey.state.text(SELECTED) {
        Some(name) => all.iter().position(|found| found.name == name),
        None => (all.len() == 1).then_some(0),
    };
    place.map(|place| all.swap_remove(place)).ok_or_else(|| {
        NodeError::of("no enabled provider was chosen: the realm's service SocialIdentityProviders has them")
    })
}

/// Runs a script on a profile. Returns the translated one.
async fn translated(
    visit: &mut NodeContext<'_, '_>,
    id: &str,
    more: Map<String, Value>,
) -> Result<Map<String, Value>, NodeError> {
    let (inputs, outputs) = (&*any(), &*any());
    let script = Script { id, contexts: CONTEXTS, inputs, outputs, text: None };
    let (Translated { profile }, mut changes) = script.run_with(visit, more).await?;
    let Value::Object(profile) = profile else {
        return Err(NodeError::of(format!("script {id} returns no object")));
    };
    changes.set_state(visit, &script);
    changes.write(visit).await?;
    Ok(without_empty(profile))
}

/// Names that all providers have in common, with the claim of OpenID Connect (Core §5.1).
const COMMON: [(&str, &str); 8] = [
    ("id", "sub"),
    ("displayName", "name"),
    ("givenName", "given_name"),
    ("familyName", "family_name"),
    ("photoUrl", "picture"),
    ("email", "email"),
    ("locale", "locale"),
    ("phone", "phone_number"),
];

/// Names of a user's attributes, with the common name.
const OF_USER: [(&str, &str); 6] = [
    ("userName", "username"),
    (user_profile::GIVEN_NAME.name, "givenName"),
    (user_profile::SURNAME.name, "familyName"),
    (user_profile::COMMON_NAME.name, "displayName"),
    (user_profile::MAIL.name, "email"),
    (user_profile::TELEPHONE_NUMBER.name, "phone"),
];

fn renamed(from: &Map<String, Value>, names: &[(&str, &str)]) -> Map<String, Value> {
    let pair = |(to, of): &(&str, &str)| Some(((*to).to_owned(), from.get(*of)?.clone()));
    names.iter().filter_map(pair).collect()
}

impl Handler {
    /// Returns the attributes of the user that the provider describes.
    async fn attributes(
        &self,
        visit: &mut NodeContext<'_, '_>,
        found: &RealmProvider,
        profile: &Profile,
    ) -> Result<Map<String, Value>, NodeError> {
        let common = match found.provider.settings.transform() {
            Some(script) => {
                let more = json!({ "rawProfile": profile.claims, "selectedIdp": found.name });
                translated(visit, script, more.as_object().cloned().unwrap_or_default()).await?
            }
            None => {
                let mut common = renamed(&profile.claims, &COMMON);
                let name = ["preferred_username", "email"].into_iter().find_map(|name| profile.claims.get(name));
                common.extend(name.map(|name| ("username".to_owned(), name.clone())));
                common.entry("id").or_insert_with(|| profile.subject.as_str().into());
                without_empty(common)
            }
        };
        match chosen(&self.script) {
            Some(script) => {
                let more =
                    json!({ "rawProfile": profile.claims, "normalizedProfile": common, "selectedIdp": found.name });
                translated(visit, script, more.as_object().cloned().unwrap_or_default()).await
            }
            None => Ok(renamed(&common, &OF_USER)),
        }
    }

    /// Returns whether a user here has the account of this profile.
    async fn settle(
        &self,
        visit: &mut NodeContext<'_, '_>,
        found: &RealmProvider,
        profile: &Profile,
    ) -> Result<bool, NodeError> {
        let (app, realm) = (visit.context.app, visit.context.realm);
        let account = accounts::named(app, realm, &found.name, &profile.subject);
        let account = account.ok_or_else(|| NodeError::of("this account could be one of another provider"))?;
        let attributes = self.attributes(visit, found, profile).await?;
        if let Some(mapped) = MappedAttributes::of(app, realm, &account, profile, &attributes) {
            visit.journey.elsewhere.attributes.insert(account.clone(), mapped);
        }

        let state = &mut visit.journey.state;
        for (name, value) in attributes {
            if !NOT_FROM_SCRIPTS.iter().any(|known| known.eq_ignore_ascii_case(&name)) {
                state.put_member(true, COLLECTED, &name, value);
            }
        }
        let mut told = profile.claims.clone();
        if self.store_tokens {
            let tokens = ["access_token", "refresh_token"].into_iter();
            told.extend(tokens.filter_map(|name| Some((name.to_owned(), profile.tokens.get(name)?.clone()))));
        }
        state.put_member(true, "socialOAuthData", &found.name, told);

        let exists = signed_in(visit, &found.name, &found.provider, account.clone(), profile).await?;
        let owner = exists.then(|| visit.subject()).transpose()?;
        Box::pin(groups::note(visit, found, &account, profile, owner.as_ref())).await?;
        Ok(exists)
    }

    async fn run(&self, visit: &mut NodeContext<'_, '_>) -> Result<LoginResult, NodeError> {
        let found = provider(visit)?;
        let secret = found.secret.as_ref().map_err(|error| *error)?;
        let meeting = ProviderLogin {
            name: &found.name,
            provider: &found.provider,
            secret: secret.as_ref().map(|secret| secret.as_str()),
            is_native: self.client_type == ClientType::Native,
            wanted: wanted(visit),
        };
        Ok(match meeting.resume(visit).await? {
            Progress::Leaves(step) => LoginResult::Nobody(step),
            Progress::Interrupted => LoginResult::Interrupted,
            Progress::Known(profile) => LoginResult::Somebody(self.settle(visit, &found, &profile).await?),
        })
    }
}

/// Returns the user who is linked to an account. If the provider has a SCIM client, that must be the provisioned user.
async fn find_owner(
    app: &AppState,
    realm: &RealmPath,
    provider: &Provider,
    account: &str,
    profile: &Profile,
) -> Result<Option<(DocumentKey, Arc<Entry>)>, NotLinked> {
    let Some(provisioning) = Provisioning::of_account(app, realm, account) else {
        return Ok(accounts::owner(app, realm, account).await?);
    };

    provisioning.link(provider, profile).await?;
    accounts::owner(app, realm, account).await?.ok_or(NotLinked::NoUser).map(Some)
}

/// Notes the account in which the caller has signed in. Returns whether a user here has it, who is signed in then.
pub(super) async fn signed_in(
    visit: &mut NodeContext<'_, '_>,
    provider_name: &str,
    provider: &Provider,
    account: String,
    profile: &Profile,
) -> Result<bool, NodeError> {
    let (app, realm) = (visit.context.app, visit.context.realm);
    let owner = match Box::pin(find_owner(app, realm, provider, &account, profile)).await {
        Ok(owner) => owner,
        Err(NotLinked::Write(error)) => return Err(error.into()),
        Err(cause) => {
            visit.journey.state.put_shared("errorMessage", NodeMessage::NotProvisioned.text());
            return Err(NodeError::of(format!("provider {provider_name}, account {account}: {cause}")));
        }
    };
    if let Some((key, _)) = owner.as_ref().filter(|_| profile.login.has_trusted_mfa) {
        super::second_factor::remember(app, key, &account).await?;
    }

    let elsewhere = &mut visit.journey.elsewhere;
    elsewhere.logins.retain(|earlier| earlier.account != account);
    elsewhere.logins.push(AccountLogin {
        provider: provider_name.to_owned(),
        account: account.clone(),
        login: profile.login,
    });
    if !elsewhere.accounts.contains(&account) {
        elsewhere.accounts.push(account);
    }
    if let Some((key, entry)) = owner {
        let name = entry.user_name(&key.id);
        visit.journey.state.put_shared("username", name);
        visit.journey.state.put_shared("universalId", universal_id(realm, &key));
        visit.journey.subject = Some((Kind::User, key.id.to_string()));
        return Ok(true);
    }
    elsewhere.mail = profile.trusted_mail(app, realm).map(str::to_owned);
    elsewhere.reported_mail = profile.reported_mail().map(str::to_owned);
    elsewhere.reported_names = NAME_CLAIMS
        .iter()
        .filter_map(|claim| profile.claims.get(*claim)?.as_str())
        .chain(profile.reported_mail())
        .filter(|name| is_name(name))
        .map(user_id)
        .collect();

    // A caller with a session is that user, and can get the account.
    let session = visit.journey.upgrades.as_ref().and_then(|token| app.lookup_incomplete_session(token));
    if let Some(caller) = session.filter(|caller| caller.session.data.subject.kind == Kind::User) {
        let id = caller.session.data.subject.id.to_string();
        visit.journey.identified = Some(id.clone());
        visit.journey.confirmed = Some(id);
    }
    Ok(false)
}

/// Returns the outcome for a user who has, or has not, an account here.
pub(super) const fn outcome(exists: bool) -> &'static str {
    if exists { "ACCOUNT_EXISTS" } else { "NO_ACCOUNT" }
}

impl Node for Handler {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        match self.run(visit).await? {
            LoginResult::Nobody(step) => Ok(step),
            LoginResult::Interrupted => Err(rejected(visit)),
            LoginResult::Somebody(exists) => Step::to(outcome(exists)),
        }
    }

    fn inputs(&self) -> Inputs {
        Inputs::All
    }
}

impl Node for HandlerV2 {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        match self.0.run(visit).await? {
            LoginResult::Nobody(step) => Ok(step),
            LoginResult::Interrupted => Step::to("SOCIAL_AUTH_INTERRUPTED"),
            LoginResult::Somebody(exists) => Step::to(outcome(exists)),
        }
    }

    fn inputs(&self) -> Inputs {
        Inputs::All
    }
}

//! Older nodes that have their provider in them: `SocialGoogleNode`, `SocialFacebookNode`, `SocialNode` for other providers
//! with OAuth 2.0, and `SocialOpenIdConnectNode`. The still older modules of the types `oauth2`, `authSocialOAuth2` and
//! `authSocialOpenID` have the same settings under other names.
//!
//! | attribute of AM                             | meaning here                                                                |
//! |---------------------------------------------|-----------------------------------------------------------------------------|
//! | `cfgAccountMapperConfiguration`             | claims that name a user, each with the attribute that has to have the value |
//! | `cfgAccountMapperClass`                     | only what follows the last bar: it stands before the provider's id          |
//! | `cfgAttributeMappingConfiguration`          | claims, each with the attribute of a new user                               |
//! | `cfgAccountProviderClass` and other classes | nothing                                                                     |
//!
//! Only an id that the provider has given to somebody finds a user, or a verified address if the realm has switched on
//! `acceptVerifiedMail`. People choose the other claims themselves.

use super::{
    handler::{outcome, signed_in},
    journey::{Progress, ProviderLogin, rejected, wanted},
};
use crate::{
    email,
    journey::{
        model::module_setting,
        node::{Node, NodeContext, Step},
        node_error::NodeError,
        nodes::{mail::ADDRESS, objects::ProvisionDynamicAccount},
        prompt::Prompt,
        state::Inputs,
    },
    providers::{
        Profile, Provider,
        settings::{Method, ProviderSettings, secret},
    },
};
use quorate_app::state::{
    principal::{universal_id, user_named},
    user_profile,
    views::Entry,
};
use quorate_raft::{DocumentKey, Kind};
use serde::Deserialize;
use serde_json::{Map, Value, json};
use std::sync::{Arc, OnceLock};

/// Configuration that all of these nodes have.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Social {
    client_id: String,
    authorize_endpoint: String,
    token_endpoint: String,
    user_info_endpoint: String,
    scope_string: String,
    #[serde(rename = "redirectURI")]
    redirect_uri: String,
    provider: String,
    authentication_id_key: String,
    basic_auth: Option<bool>,
    issuer: String,
    open_id_validation_method: String,
    open_id_validation_value: String,
    cfg_account_mapper_class: String,
    cfg_account_mapper_configuration: Map<String, Value>,
    cfg_attribute_mapping_configuration: Map<String, Value>,
    #[serde(skip)]
    compiled: OnceLock<Provider>,
}

/// Default settings of a node type.
struct Defaults {
    provider: &'static str,
    authorize: &'static str,
    token: &'static str,
    user_info: &'static str,
    scope: &'static str,
    id: &'static str,
}

const OTHER: Defaults = Defaults { provider: "", authorize: "", token: "", user_info: "", scope: "", id: "sub" };

const OPENID: Defaults = Defaults { scope: "openid", ..OTHER };

const GOOGLE: Defaults = Defaults {
    provider: "google",
    authorize: "https://accounts.google.com/o/oauth2/v2/auth",
    token: "https://www.googleapis.com/oauth2/v4/token",
    user_info: "https://www.googleapis.com/oauth2/v3/userinfo",
    scope: "profile email",
    ..OTHER
};

const FACEBOOK: Defaults = Defaults {
    provider: "facebook",
    authorize: "https://www.facebook.com/dialog/oauth",
    token: "https://graph.facebook.com/v2.12/oauth/access_token",
    user_info: "https://graph.facebook.com/v2.6/me?fields=name%2Cemail%2Cfirst_name%2Clast_name",
    scope: "public_profile,email",
    id: "id",
};

fn or<'t>(configured: &'t str, usual: &'t str) -> &'t str {
    if configured.is_empty() { usual } else { configured }
}

impl Social {
    fn settings(&self, usual: &Defaults) -> ProviderSettings {
        let scopes = or(&self.scope_string, usual.scope).split([' ', ',']).filter(|scope| !scope.is_empty());
        let value = self.open_id_validation_value.clone();
        let (well_known, jwks_uri) = match self.open_id_validation_method.to_ascii_lowercase().as_str() {
            "well_known_url" | ".well-known/openid-configuration_url" => (value, String::new()),
            "jwk_url" => (String::new(), value),
            _ => Default::default(),
        };
        ProviderSettings {
            client_id: self.client_id.clone(),
            authentication: if self.basic_auth == Some(false) { Method::Post } else { Method::Basic },
            id_claim: or(&self.authentication_id_key, usual.id).to_owned(),
            authorization_endpoint: or(&self.authorize_endpoint, usual.authorize).to_owned(),
            token_endpoint: or(&self.token_endpoint, usual.token).to_owned(),
            user_info_endpoint: or(&self.user_info_endpoint, usual.user_info).to_owned(),
            redirect_uri: self.redirect_uri.clone(),
            scopes: scopes.map(str::to_owned).collect(),
            issuer: self.issuer.clone(),
            well_known,
            jwks_uri,
            ..ProviderSettings::read(&Value::Null)
        }
    }

    /// Returns the name of the account.
    fn account(&self, provider: &str, subject: &str) -> String {
        // `…JsonAttributeMapper|*|google-`
        match self.cfg_account_mapper_class.rsplit_once('|') {
            Some((_, prefix)) if !prefix.is_empty() => format!("{prefix}{subject}"),
            _ => format!("{provider}-{subject}"),
        }
    }

    /// Returns the user whom claims name, if the node does not only look for accounts.
    async fn user(
        &self,
        visit: &NodeContext<'_, '_>,
        profile: &Profile,
        id: &str,
    ) -> Result<Option<(DocumentKey, Arc<Entry>)>, NodeError> {
        let (app, realm) = (visit.context.app, visit.context.realm);
        for (claim, attribute) in &self.cfg_account_mapper_configuration {
            let Some(attribute) = attribute.as_str().filter(|name| *name != user_profile::ALIASES.name) else {
                continue;
            };
            let value = match claim.as_str() {
                // An address needs the realm's trust even if the provider uses it as the id.
                "email" => profile.trusted_mail(app, realm),
                claim if claim == id || claim == "sub" => Some(profile.subject.as_str()),
                claim => {
                    let cause = format!("people choose the claim {claim} themselves, so it cannot find a user");
                    return Err(NodeError::of(cause));
                }
            };
            let Some(value) = value else { continue };
            if [user_profile::UID.name, user_profile::USERNAME.name].contains(&attribute) {
                app.views().load_named(realm, value).await;
                let key = user_named(app.views(), realm, value);
                return Ok(app.views().entry(&key).map(|entry| (key, entry)));
            }
            let found = email::users_with(app, realm, attribute, value).await?;
            if let [only] = found.as_slice() {
                return Ok(Some((DocumentKey::new(realm, Kind::User, &only.id), only.entry.clone())));
            }
        }
        Ok(None)
    }

    /// Notes what the provider says, for the node that creates users.
    fn tell(&self, visit: &mut NodeContext<'_, '_>, profile: &Profile) {
        let mut attributes = Map::new();
        for (claim, attribute) in &self.cfg_attribute_mapping_configuration {
            let value = profile.claims.get(claim).filter(|value| value.is_string());
            if let (Some(attribute), Some(value)) =
                (attribute.as_str().filter(|name| *name != user_profile::ALIASES.name), value)
            {
                attributes.insert(attribute.to_owned(), json!([value]));
            }
        }
        let mail = profile.claims.get("email").and_then(Value::as_str).map(str::to_owned);
        let name = mail.clone().unwrap_or_else(|| profile.subject.clone());
        let state = &mut visit.journey.state;
        state.put_shared("userInfo", json!({ "attributes": attributes, "userNames": { "username": [name] } }));
        if let Some(mail) = mail {
            state.put_shared(ADDRESS, mail);
        }
    }

    /// Runs the node or module that is stored at `key`.
    async fn run(
        &self,
        visit: &mut NodeContext<'_, '_>,
        usual: &Defaults,
        key: DocumentKey,
    ) -> Result<Step, NodeError> {
        let provider = self.compiled.get_or_init(|| Provider::new(self.settings(usual)));
        let name = or(&self.provider, usual.provider);
        let entry = visit.context.app.views().entry(&key);
        let secret = entry.map_or(Ok(None), |entry| secret(visit.context.app, &key, entry.json()))?;
        let secret = secret.as_ref().map(|secret| secret.as_str());
        let meeting = ProviderLogin { name, provider, secret, is_native: false, wanted: wanted(visit) };
        let profile = match meeting.resume(visit).await? {
            Progress::Leaves(step) => return Ok(step),
            Progress::Interrupted => return Err(rejected(visit)),
            Progress::Known(profile) => profile,
        };
        let account = self.account(name, &profile.subject);
        let mut exists = signed_in(visit, name, provider, account, &profile).await?;
        if !exists && let Some((key, entry)) = self.user(visit, &profile, &provider.settings.id_claim).await? {
            let name = entry.user_name(&key.id);
            visit.journey.state.put_shared("username", name);
            visit.journey.state.put_shared("universalId", universal_id(visit.context.realm, &key));
            visit.journey.subject = Some((Kind::User, key.id.to_string()));
            visit.journey.record(profile.login.without_mfa().proof(key));
            exists = true;
        }
        if !exists {
            self.tell(visit, &profile);
        }
        Step::to(outcome(exists))
    }
}

macro_rules! social {
    ($($name:ident: $usual:ident, $node:literal;)*) => {$(
        #[doc = concat!("`", $node, "`.")]
        #[derive(Debug, Deserialize)]
        #[serde(transparent)]
        pub struct $name(Social);

        impl Node for $name {
            async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
                let id = format!("{}/{}", $node, visit.id);
                let key = DocumentKey::new(visit.context.realm, Kind::Node, &id);
                self.0.run(visit, &$usual, key).await
            }

            fn inputs(&self) -> Inputs {
                Inputs::None
            }
        }
    )*};
}

social! {
    SocialGoogle: GOOGLE, "SocialGoogleNode";
    SocialFacebook: FACEBOOK, "SocialFacebookNode";
    SocialOther: OTHER, "SocialNode";
    SocialOpenIdConnect: OPENID, "SocialOpenIdConnectNode";
}

/// Module that asks another provider.
pub struct Module {
    social: Social,
    usual: &'static Defaults,
    key: DocumentKey,
    /// Whether people without an account here get one.
    creates: bool,
}

impl Module {
    /// Reads the module `name` of the type `kind`.
    pub fn read(visit: &NodeContext<'_, '_>, kind: &str, name: &str) -> Self {
        let key = DocumentKey::new(visit.context.realm, Kind::AuthenticationModule, &format!("{kind}/{name}"));
        let entry = visit.context.app.views().entry(&key);
        let stored = entry.as_deref().map_or(&Value::Null, Entry::json);
        let setting = |name: &str| module_setting(stored, name);
        let text = |name: &str| setting(name).as_str().unwrap_or_default().to_owned();
        let texts = |name: &str| setting(name).as_array().into_iter().flatten().filter_map(Value::as_str);
        // `sub=iplanet-am-user-alias-list`
        let pairs = |name: &str| {
            let pairs = texts(name).filter_map(|pair| pair.split_once('='));
            pairs.map(|(claim, attribute)| (claim.trim().to_owned(), attribute.trim().into())).collect()
        };
        let own = match kind {
            "oauth2" => Social {
                authorize_endpoint: text("authenticationEndpointUrl"),
                token_endpoint: text("accessTokenEndpointUrl"),
                user_info_endpoint: text("userProfileServiceUrl"),
                scope_string: text("scope"),
                provider: name.to_owned(),
                basic_auth: Some(false),
                ..Social::default()
            },
            _ => Social {
                authorize_endpoint: text("authorizeEndpoint"),
                token_endpoint: text("tokenEndpoint"),
                user_info_endpoint: text("userInfoEndpoint"),
                scope_string: texts("scope").collect::<Vec<_>>().join(" "),
                provider: or(&text("provider"), name).to_owned(),
                basic_auth: setting("usesBasicAuth").as_bool(),
                authentication_id_key: text("subjectProperty"),
                issuer: text("issuerName"),
                open_id_validation_method: text("cryptoContextType"),
                open_id_validation_value: text("cryptoContextValue"),
                ..Social::default()
            },
        };
        let social = Social {
            client_id: text("clientId"),
            redirect_uri: text("ssoProxyUrl"),
            cfg_account_mapper_class: text("accountMapperClass"),
            cfg_account_mapper_configuration: pairs("accountMapperConfiguration"),
            cfg_attribute_mapping_configuration: pairs("attributeMapperConfiguration"),
            ..own
        };
        let usual = if kind == "authSocialOpenID" { &OPENID } else { &OTHER };
        Self { social, usual, key, creates: *setting("createAccount") != false }
    }

    /// Sends the caller to the provider, or says whether the caller is signed in. Creates a user if the module is to.
    ///
    /// # Errors
    /// If the provider cannot be asked, or its answer proves nothing.
    pub async fn run(&self, visit: &mut NodeContext<'_, '_>) -> Result<Result<bool, Prompt>, NodeError> {
        match self.social.run(visit, self.usual, self.key.clone()).await? {
            Step::Ask(prompt) => Ok(Err(prompt)),
            Step::Outcome(met) if met == outcome(true) => Ok(Ok(true)),
            _ if self.creates => ProvisionDynamicAccount {}.visit(visit).await.map(|_| Ok(true)),
            _ => Ok(Ok(false)),
        }
    }
}

//! Implementations of tree nodes, one file per topic. A node reads its configuration with serde. Each visit returns an
//! outcome or callbacks for the caller.
//!
//! | topic                                    | implemented in        |
//! |------------------------------------------|-----------------------|
//! | credentials and decisions about them     | [`credentials`]       |
//! | passwords of LDAP directories            | [`ldap`]              |
//! | account status and authentication levels | [`account`]           |
//! | pages, choices, messages, waiting        | [`presentation`]      |
//! | URLs, details, timeouts, metrics         | [`flow`]              |
//! | state, sessions, cookies, headers        | [`data`]              |
//! | persistent cookies                       | [`persistent`]        |
//! | one-time passwords                       | [`one_time`]          |
//! | OATH devices                             | [`oath`]              |
//! | recovery codes of devices                | [`recovery`]          |
//! | passkeys, security keys                  | [`webauthn`]          |
//! | devices that are things with own keys    | [`things`]            |
//! | owners of SSH keys                       | [`amster`]            |
//! | approvals in backchannel authentication  | [`push`]              |
//! | captchas                                 | [`captcha`]           |
//! | what devices tell about themselves       | [`device_profile`]    |
//! | apps that are bound to a user            | [`binding`]           |
//! | scripted decisions                       | [`scripted`]          |
//! | nodes that a script configures           | [`configured`]        |
//! | types that administrators have designed  | [`designed`]          |
//! | finding users by what was typed          | [`identify`]          |
//! | asking for attributes                    | [`attributes`]        |
//! | creating and changing users              | [`objects`]           |
//! | decisions by profiles, login counts      | [`profile_decisions`] |
//! | terms and conditions                     | [`terms`]             |
//! | security questions                       | [`questions`]         |
//! | new passwords                            | [`new_password`]      |
//! | identity providers, consent              | [`providers`]         |
//! | mail                                     | [`mail`]              |
//!
//! The engine itself enters inner trees. A node with an unknown type or an invalid configuration fails when a journey
//! reaches it.

pub mod account;
pub mod amster;
pub mod attributes;
pub mod binding;
pub mod captcha;
pub mod configured;
pub mod credentials;
pub mod data;
pub mod designed;
pub mod device_profile;
pub mod flow;
pub mod identify;
pub mod ldap;
pub mod mail;
pub mod new_password;
pub mod oath;
pub mod objects;
pub mod one_time;
pub mod persistent;
pub mod presentation;
pub mod profile_decisions;
pub mod providers;
pub mod push;
pub mod questions;
pub mod recovery;
pub mod scripted;
pub mod terms;
pub mod things;
pub mod webauthn;

use super::{
    attribution,
    callback::{Answer, Callback},
    context::JourneyContext,
    model::without_nulls,
    state::{Inputs, Journey},
    suspended::Suspension,
};
use crate::{
    Identities,
    attempts::{self, Attempt, Stopped},
};
use futures_util::future::LocalBoxFuture;
use quorate_app::{
    app::WriteError,
    state::{consensus::Unavailable, principal::universal_id, views::Entry},
};
use quorate_crypto::keys::KeyError;
use quorate_raft::{DocumentKey, Kind};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::Value;
use std::{borrow::Cow, sync::Arc};

/// Outcome of nodes that have only one.
pub const OUTCOME: &str = "outcome";

/// Result of visiting a node.
pub enum Step {
    /// The node has completed with this outcome.
    Outcome(Cow<'static, str>),
    /// The caller must answer callbacks.
    Ask(Prompt),
    /// An inner tree with this name runs; its result is the outcome of the node.
    Enter(String),
    /// The journey waits until its user follows a link; then the node completes with the default outcome.
    Suspend(Box<Suspension>),
}

/// Step to be shown to the user.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Prompt {
    /// Callbacks to answer.
    pub callbacks: Vec<Callback>,
    /// Identifies the step for the client application.
    pub stage: Option<String>,
    /// Title of the page.
    pub header: Option<String>,
    /// Text below the title.
    pub description: Option<String>,
    /// Whether callbacks contain their index (`_id`).
    pub from_page: bool,
}

/// Reason why a node has failed.
#[derive(Debug, thiserror::Error)]
pub enum Fault {
    /// The node cannot complete. The text is for operators; the caller gets the standard login failure.
    #[error("{0}")]
    Node(Cow<'static, str>),
    /// Too many attempts have failed, or no decision was possible.
    #[error(transparent)]
    Stopped(#[from] Stopped),
}

impl From<Unavailable> for Fault {
    fn from(unavailable: Unavailable) -> Self {
        Self::Stopped(unavailable.into())
    }
}

impl Fault {
    /// Creates a fault with a cause for operators.
    pub fn of(cause: impl Into<Cow<'static, str>>) -> Self {
        Self::Node(cause.into())
    }
}

impl From<WriteError> for Fault {
    fn from(error: WriteError) -> Self {
        match error {
            WriteError::Unavailable(unavailable) => unavailable.into(),
            WriteError::Refused(refusal) => Self::of(format!("a document was not written: {}", refusal.label())),
        }
    }
}

impl From<KeyError> for Fault {
    fn from(error: KeyError) -> Self {
        Self::of(error.to_string())
    }
}

/// Context of a node while it runs.
pub struct Visit<'v, 's> {
    /// Request and realm.
    pub scene: &'v JourneyContext<'s>,
    /// State of the journey.
    pub journey: &'v mut Journey,
    /// Id of the node.
    pub id: &'v str,
    /// Answers to the node's callbacks; empty on the first visit.
    pub answers: &'v [Answer],
}

impl Visit<'_, '_> {
    /// Returns the user name, verified or not.
    ///
    /// # Errors
    /// If no node has collected one: the tree is configured incorrectly.
    pub fn username(&self) -> Result<String, Fault> {
        self.journey.username().map(str::to_owned).ok_or_else(|| Fault::of("no user name is known yet"))
    }

    /// Returns the key of the document of the [identity](Journey::identity), verified or not.
    ///
    /// # Errors
    /// If none is known: the tree is configured incorrectly.
    pub fn subject(&self) -> Result<DocumentKey, Fault> {
        let identity = self.journey.identity(self.scene.app.views(), self.scene.realm);
        identity.ok_or_else(|| Fault::of("no user name is known yet"))
    }

    /// Verifies a second factor, unless too many attempts have failed before. Second factors have their own failure
    /// counter. Otherwise a correct password would reset it, and attackers who know the password could guess the second
    /// factor without limit.
    ///
    /// # Errors
    /// If attempts are blocked, or no decision was possible.
    pub async fn guarded(&self, verify: impl Future<Output = Result<bool, Fault>>) -> Result<bool, Fault> {
        let attempt = Attempt::second_factor(&self.subject()?, self.scene.request.from);
        let app = self.scene.app;
        if let Some(pause) = attempts::blocked(app, &attempt) {
            return Err(Stopped::Paused(pause).into());
        }
        let right = verify.await?;
        match right {
            true => attempts::succeeded(app, &attempt).await?,
            false => attempts::failed(app, &attempt).await?,
        }
        Ok(right)
    }

    /// Notes whether a second factor was right: it shows that the caller is the user of this journey.
    pub fn confirm(&mut self, is_right: bool) -> bool {
        if is_right && let Some(user) = self.subject().ok().filter(|key| key.kind == Kind::User) {
            self.journey.confirmed = Some(user.id.to_string());
        }
        is_right
    }

    /// Fails if only another provider has told who the user is. Whoever signs in there with somebody's mail address would
    /// get that person's account. Nodes that change a user or add a device call this first.
    ///
    /// # Errors
    /// If nothing has proved that the caller is the user.
    pub fn check_known(&self) -> Result<(), Fault> {
        match self.journey.relies_on_hearsay() {
            true => Err(Fault::of("only a provider has told who the user is: ask for a password or a code before")),
            false => Ok(()),
        }
    }

    /// Makes an identity the one that has authenticated, without a password. If it does not exist, the journey fails in
    /// the end.
    pub fn identify(&mut self, identities: Identities, name: &str) {
        let (key, _) = identities.find(self.scene.app, self.scene.realm, name);
        self.journey.state.put_shared("universalId", universal_id(self.scene.realm, &key));
        self.journey.state.put_shared("username", name);
        self.journey.subject = Some((key.kind, key.id.to_string()));
    }

    /// Returns the document of [`subject`](Self::subject), if it exists.
    ///
    /// # Errors
    /// As [`subject`](Self::subject).
    pub fn profile(&self) -> Result<Option<Arc<Entry>>, Fault> {
        Ok(self.scene.app.views().entry(&self.subject()?))
    }
}

impl Step {
    /// Completes with the default outcome.
    pub const fn done() -> Result<Self, Fault> {
        Ok(Self::Outcome(Cow::Borrowed(OUTCOME)))
    }

    /// Completes with a fixed outcome.
    pub const fn to(outcome: &'static str) -> Result<Self, Fault> {
        Ok(Self::Outcome(Cow::Borrowed(outcome)))
    }

    /// Completes with `true` or `false`.
    pub const fn decided(yes: bool) -> Result<Self, Fault> {
        Self::to(if yes { "true" } else { "false" })
    }

    /// Asks callbacks without title or description.
    pub fn ask(callbacks: Vec<Callback>) -> Result<Self, Fault> {
        Ok(Self::Ask(Prompt { callbacks, ..Prompt::default() }))
    }
}

/// Configuration and behaviour of a node type.
trait Node: DeserializeOwned {
    /// Runs the node.
    async fn visit(&self, visit: &mut Visit<'_, '_>) -> Result<Step, Fault>;

    /// Returns the transient state that the node may need from earlier nodes.
    fn inputs(&self) -> Inputs {
        Inputs::None
    }
}

/// Runs a node in memory of its own. Otherwise, each step of a journey would need the stack for all types of nodes.
fn apart<'f>(node: &'f impl Node, visit: &'f mut Visit<'_, '_>) -> LocalBoxFuture<'f, Result<Step, Fault>> {
    Box::pin(node.visit(visit))
}

/// Configuration of a node that runs an inner tree.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct InnerTree {
    /// Name of the tree.
    pub tree: String,
    /// Whether an error in the inner tree leads to a separate outcome.
    #[serde(default)]
    pub display_error_outcome: bool,
}

/// Whether nodes of this type run here.
pub fn runs(node_type: &str) -> bool {
    TYPES.contains(&node_type) || node_type.starts_with(designed::PREFIX)
}

impl NodeConfig {
    /// Runs the node, in a tree, on a page or with the configuration of a script.
    ///
    /// # Errors
    /// See [`Fault`].
    pub async fn visit(&self, visit: &mut Visit<'_, '_>) -> Result<Step, Fault> {
        let before = Box::new(attribution::before_visit(visit, self)?);
        let step = self.dispatch(visit).await;
        attribution::after_visit(visit, self, &before, step.as_ref().ok())?;
        step
    }
}

macro_rules! nodes {
    ($($node_type:literal => $name:ident: $config:path),* $(,)?) => {
        /// Configuration of a node, parsed once per revision.
        #[derive(Debug)]
        pub enum NodeConfig {
            $(#[doc = $node_type] $name($config),)*
            /// Runs an inner tree.
            InnerTree(InnerTree),
            /// Is of a type that administrators have designed.
            Designed(designed::Designed),
            /// Unsupported or invalid configuration, with the cause for operators.
            Unusable(String),
        }

        /// All supported node types.
        pub const TYPES: &[&str] = &[$($node_type,)* "InnerTreeEvaluatorNode"];

        impl NodeConfig {
            /// Parses the configuration of a node.
            pub fn parse(node_type: &str, stored: &Value) -> Self {
                let stored = without_nulls(stored);
                let unreadable = |error: serde_json::Error| Self::Unusable(format!("its configuration cannot be read: {error}"));
                match node_type {
                    $($node_type => <$config>::deserialize(stored).map_or_else(unreadable, Self::$name),)*
                    "InnerTreeEvaluatorNode" => InnerTree::deserialize(stored).map_or_else(unreadable, Self::InnerTree),
                    other => designed::Designed::parse(other, &stored).map_or_else(
                        || Self::Unusable(format!("nodes of type {other} are not supported here")),
                        Self::Designed,
                    ),
                }
            }

            /// Returns the type of the node, if it has an implementation in this module.
            pub const fn node_type(&self) -> Option<&'static str> {
                match self {
                    $(Self::$name(_) => Some($node_type),)*
                    Self::InnerTree(_) | Self::Designed(_) | Self::Unusable(_) => None,
                }
            }

            async fn dispatch(&self, visit: &mut Visit<'_, '_>) -> Result<Step, Fault> {
                match self {
                    $(Self::$name(config) => apart(config, visit).await,)*
                    Self::InnerTree(inner) => Ok(Step::Enter(inner.tree.clone())),
                    Self::Designed(node) => node.visit(visit).await,
                    Self::Unusable(cause) => Err(Fault::of(cause.clone())),
                }
            }

            /// Returns the transient state that the node may need.
            pub fn inputs(&self) -> Inputs {
                match self {
                    $(Self::$name(config) => config.inputs(),)*
                    // Neither the nodes of the inner tree nor the type of the node are known here.
                    Self::InnerTree(_) | Self::Designed(_) => Inputs::All,
                    Self::Unusable(_) => Inputs::None,
                }
            }
        }
    };
}

nodes! {
    "ZeroPageLoginNode" => ZeroPageLogin: credentials::ZeroPageLogin,
    "UsernameCollectorNode" => UsernameCollector: credentials::UsernameCollector,
    "PasswordCollectorNode" => PasswordCollector: credentials::PasswordCollector,
    "ValidatedUsernameNode" => ValidatedUsername: credentials::ValidatedUsername,
    "ValidatedPasswordNode" => ValidatedPassword: credentials::ValidatedPassword,
    "DataStoreDecisionNode" => DataStoreDecision: credentials::DataStoreDecision,
    "AgentDataStoreDecisionNode" => AgentDataStoreDecision: credentials::AgentDataStoreDecision,
    "IdentityStoreDecisionNode" => IdentityStoreDecision: credentials::IdentityStoreDecision,
    "LdapDecisionNode" => LdapDecision: ldap::LdapDecision,
    "AnonymousUserNode" => AnonymousUser: credentials::AnonymousUser,
    "AccountActiveDecisionNode" => AccountActiveDecision: account::AccountActiveDecision,
    "AccountLockoutNode" => AccountLockout: account::AccountLockout,
    "RetryLimitDecisionNode" => RetryLimitDecision: account::RetryLimitDecision,
    "AuthLevelDecisionNode" => AuthLevelDecision: account::AuthLevelDecision,
    "ModifyAuthLevelNode" => ModifyAuthLevel: account::ModifyAuthLevel,
    "PageNode" => Page: presentation::Page,
    "ChoiceCollectorNode" => ChoiceCollector: presentation::ChoiceCollector,
    "MessageNode" => Message: presentation::Message,
    "PollingWaitNode" => PollingWait: presentation::PollingWait,
    "PushAuthenticationSenderNode" => PushSender: push::PushSender,
    "PushResultVerifierNode" => PushResultVerifier: push::PushResultVerifier,
    "PushWaitNode" => PushWait: push::PushWait,
    "MetadataNode" => Metadata: presentation::Metadata,
    "SetSuccessUrlNode" => SetSuccessUrl: flow::SetSuccessUrl,
    "SetFailureUrlNode" => SetFailureUrl: flow::SetFailureUrl,
    "SetSuccessDetailsNode" => SetSuccessDetails: flow::SetSuccessDetails,
    "SetFailureDetailsNode" => SetFailureDetails: flow::SetFailureDetails,
    "SetErrorDetailsNode" => SetErrorDetails: flow::SetErrorDetails,
    "UpdateJourneyTimeoutNode" => UpdateJourneyTimeout: flow::UpdateJourneyTimeout,
    "TimerStartNode" => TimerStart: flow::TimerStart,
    "TimerStopNode" => TimerStop: flow::TimerStop,
    "MeterNode" => Meter: flow::Meter,
    "DebugNode" => Debug: flow::Debug,
    "SetSessionPropertiesNode" => SetSessionProperties: data::SetSessionProperties,
    "RemoveSessionPropertiesNode" => RemoveSessionProperties: data::RemoveSessionProperties,
    "SessionDataNode" => SessionData: data::SessionData,
    "SetStateNode" => SetState: data::SetState,
    "CookiePresenceDecisionNode" => CookiePresenceDecision: data::CookiePresenceDecision,
    "SetCustomCookieNode" => SetCustomCookie: data::SetCustomCookie,
    "SetPersistentCookieNode" => SetPersistentCookie: persistent::SetPersistentCookie,
    "PersistentCookieDecisionNode" => PersistentCookieDecision: persistent::PersistentCookieDecision,
    "RequestHeaderNode" => RequestHeader: data::RequestHeader,
    "QueryParameterNode" => QueryParameter: data::QueryParameter,
    "OneTimePasswordGeneratorNode" => OneTimePasswordGenerator: one_time::OneTimePasswordGenerator,
    "OneTimePasswordCollectorDecisionNode" => OneTimePasswordCollector: one_time::OneTimePasswordCollector,
    "OneTimePasswordSmtpSenderNode" => OneTimePasswordSmtpSender: mail::OneTimePasswordSmtpSender,
    "EmailTemplateNode" => EmailTemplate: mail::EmailTemplate,
    "EmailSuspendNode" => EmailSuspend: mail::EmailSuspend,
    "OathRegistrationNode" => OathRegistration: oath::OathRegistration,
    "OathTokenVerifierNode" => OathTokenVerifier: oath::OathTokenVerifier,
    "RecoveryCodeDisplayNode" => RecoveryCodeDisplay: recovery::RecoveryCodeDisplay,
    "RecoveryCodeCollectorDecisionNode" => RecoveryCodeCollector: recovery::RecoveryCodeCollector,
    "WebAuthnRegistrationNode" => WebAuthnRegistration: webauthn::registration::WebAuthnRegistration,
    "WebAuthnAuthenticationNode" => WebAuthnAuthentication: webauthn::authentication::WebAuthnAuthentication,
    "WebAuthnDeviceStorageNode" => WebAuthnDeviceStorage: webauthn::storage::WebAuthnDeviceStorage,
    "AmsterJwtDecisionNode" => AmsterJwtDecision: amster::AmsterJwtDecision,
    "product-CaptchaNode" => Captcha: captcha::Captcha,
    "DeviceProfileCollectorNode" => DeviceProfileCollector: device_profile::DeviceProfileCollector,
    "DeviceSaveNode" => DeviceSave: device_profile::DeviceSave,
    "DeviceMatchNode" => DeviceMatch: device_profile::DeviceMatch,
    "DeviceLocationMatchNode" => DeviceLocationMatch: device_profile::DeviceLocationMatch,
    "DeviceGeoFencingNode" => DeviceGeoFencing: device_profile::DeviceGeoFencing,
    "DeviceTamperingVerificationNode" => DeviceTampering: device_profile::DeviceTamperingVerification,
    "DeviceBindingNode" => DeviceBinding: binding::registration::DeviceBinding,
    "DeviceSigningVerifierNode" => DeviceSigningVerifier: binding::verification::DeviceSigningVerifier,
    "DeviceBindingStorageNode" => DeviceBindingStorage: binding::storage::DeviceBindingStorage,
    "IotAuthenticationNode" => IotAuthentication: things::authentication::IotAuthentication,
    "IotRegistrationNode" => IotRegistration: things::registration::IotRegistration,
    "IdentifyExistingUserNode" => IdentifyExistingUser: identify::IdentifyExistingUser,
    "DisplayUserNameNode" => DisplayUserName: identify::DisplayUserName,
    "AttributeCollectorNode" => AttributeCollector: attributes::AttributeCollector,
    "CreateObjectNode" => CreateObject: objects::CreateObject,
    "PatchObjectNode" => PatchObject: objects::PatchObject,
    "ProvisionDynamicAccountNode" => ProvisionDynamicAccount: objects::ProvisionDynamicAccount,
    "AttributePresentDecisionNode" => AttributePresentDecision: profile_decisions::AttributePresentDecision,
    "AttributeValueDecisionNode" => AttributeValueDecision: profile_decisions::AttributeValueDecision,
    "QueryFilterDecisionNode" => QueryFilterDecision: profile_decisions::QueryFilterDecision,
    "RequiredAttributesDecisionNode" => RequiredAttributesDecision: profile_decisions::RequiredAttributesDecision,
    "IncrementLoginCountNode" => IncrementLoginCount: profile_decisions::IncrementLoginCount,
    "LoginCountDecisionNode" => LoginCountDecision: profile_decisions::LoginCountDecision,
    "AcceptTermsAndConditionsNode" => AcceptTerms: terms::AcceptTermsAndConditions,
    "TermsAndConditionsDecisionNode" => TermsDecision: terms::TermsAndConditionsDecision,
    "KbaCreateNode" => KbaCreate: questions::KbaCreate,
    "KbaDecisionNode" => KbaDecision: questions::KbaDecision,
    "KbaVerifyNode" => KbaVerify: questions::KbaVerify,
    "CreatePasswordNode" => CreatePassword: new_password::CreatePassword,
    "SelectIdPNode" => SelectIdP: providers::SelectIdP,
    "SocialProviderHandlerNode" => SocialProviderHandler: providers::handler::Handler,
    "SocialProviderHandlerNodeV2" => SocialProviderHandlerV2: providers::handler::HandlerV2,
    "SocialGoogleNode" => SocialGoogle: providers::social::SocialGoogle,
    "SocialFacebookNode" => SocialFacebook: providers::social::SocialFacebook,
    "SocialNode" => SocialOther: providers::social::SocialOther,
    "SocialOpenIdConnectNode" => SocialOpenIdConnect: providers::social::SocialOpenIdConnect,
    "ConsentNode" => Consent: providers::Consent,
    "FlowControlNode" => FlowControl: flow::FlowControl,
    "ScriptedDecisionNode" => ScriptedDecision: scripted::ScriptedDecision,
    "ConfigProviderNode" => Configured: configured::Configured,
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// The engine supports every node type in the list, and none is listed twice.
    #[test]
    fn all_types_are_known() {
        let mut seen = std::collections::BTreeSet::new();
        for node_type in TYPES {
            assert!(seen.insert(node_type), "{node_type}");
            let config = NodeConfig::parse(node_type, &json!({"script": "x", "tree": "x", "nothing": null}));
            assert!(!matches!(config, NodeConfig::Unusable(_)), "{node_type}: {config:?}");
        }
        let broken = NodeConfig::parse("PageNode", &json!({"nodes": 7}));
        assert!(matches!(broken, NodeConfig::Unusable(_)));
    }
}

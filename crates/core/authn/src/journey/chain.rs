//! Runs chains. Each module asks for name and password in one step.

use super::{
    callback::{Callback, CallbackResponse},
    context::JourneyContext,
    engine::Halt,
    model::{self, Chain, Criteria},
    node::NodeContext,
    node_error::NodeError,
    nodes::{
        credentials::{self, Checked},
        ldap,
        providers::social,
    },
    prompt::Prompt,
    state::{Journey, Service},
};
use crate::{
    Identities,
    attempts::AttemptError,
    directory::{self, Source},
    events::{AuthenticationEvent, record},
    zero_page,
};
use quorate_app::state::consensus::Unavailable;
use quorate_raft::Kind;
use std::sync::Arc;

/// Returns the chain for `service`.
///
/// # Errors
/// If it does not exist any more.
pub fn of(context: &JourneyContext<'_>, service: &Service) -> Result<Arc<Chain>, NodeError> {
    match service {
        Service::Module(name) => Ok(Arc::new(model::single(name))),
        Service::Chain(name) | Service::Tree(name) => model::chain(context.app, context.realm, name)
            .ok_or_else(|| NodeError::of(format!("there is no chain {name}"))),
    }
}

/// System that verifies passwords for a module.
enum Verifier {
    /// The users of the realm.
    Users,
    /// An LDAP directory.
    Directory(Box<Source>),
    /// Another provider, which asks for name and password itself.
    Provider,
}

impl Verifier {
    /// Returns the verifier of the module `name`.
    fn of(context: &JourneyContext<'_>, kind: &str, name: &str) -> Result<Self, NodeError> {
        match kind {
            "datastore" => Ok(Self::Users),
            "ldap" => Ok(Self::Directory(Box::new(Source::of_module(context.app, context.realm, name)?))),
            "oauth2" | "authSocialOAuth2" | "authSocialOpenID" => Ok(Self::Provider),
            _ => Err(NodeError::of(format!("module {name} is unsupported here"))),
        }
    }

    /// Returns the name of the module type in steps and records.
    const fn label(&self) -> &'static str {
        match self {
            Self::Users => "DataStore",
            Self::Directory(_) => "LDAP",
            Self::Provider => "OAuth",
        }
    }

    /// Whether the collected name and password are correct. Modules cannot change passwords that must be changed.
    async fn accepts(&self, visit: &mut NodeContext<'_, '_>) -> Result<bool, NodeError> {
        match self {
            Self::Users => Ok(matches!(credentials::check(visit, Identities::Users).await?, Checked::Right)),
            Self::Directory(source) => {
                Ok(matches!(Box::pin(ldap::check(visit, source)).await?, directory::DirectoryVerdict::Right(..)))
            }
            Self::Provider => Err(NodeError::of("another provider gets no passwords from here")),
        }
    }
}

/// Returns the callbacks of a module.
fn prompt(label: &str, place: usize) -> Prompt {
    Prompt {
        callbacks: vec![Callback::name(" User Name: ", ""), Callback::password(" Password: ")],
        stage: Some(format!("{label}{}", place + 1)),
        header: Some("Sign in".to_owned()),
        ..Prompt::default()
    }
}

/// Reads name and password from the headers of zero page login; `None` unless both are present.
fn from_headers(context: &JourneyContext<'_>) -> Result<Option<(String, String)>, NodeError> {
    let credentials = context.credentials(zero_page::USERNAME, zero_page::PASSWORD)?;
    Ok(credentials.map(|credentials| (credentials.username, credentials.password.to_string())))
}

/// Continues `journey`. `answers` belong to the module that sent the last callbacks.
///
/// # Errors
/// If a module fails.
pub async fn run(
    context: &JourneyContext<'_>,
    journey: &mut Journey,
    answers: Vec<CallbackResponse>,
) -> Result<Halt, NodeError> {
    let chain = of(context, &journey.service)?;
    let mut given = match answers.as_slice() {
        [name, password] => Some((name.text().to_owned(), password.text().to_owned())),
        _ if journey.asked.is_empty() => from_headers(context)?,
        _ => None,
    };
    while let Some(link) = chain.auth_chain_configuration.get(journey.links.next) {
        let module = model::module(context.app, context.realm, &link.module);
        let module = module.ok_or_else(|| NodeError::of(format!("there is no module {}", link.module)))?;
        let verifier = Verifier::of(context, &module.kind, &module.name)?;
        let proved = match (&verifier, given.take()) {
            (Verifier::Provider, _) => match elsewhere(context, journey, &module.kind, &module.name).await? {
                Ok(right) => Ok(right),
                Err(prompt) => return Ok(asks(journey, prompt)),
            },
            (_, Some((name, password))) => prove(context, journey, &verifier, name, password).await,
            (_, None) => {
                let prompt = prompt(verifier.label(), journey.links.next);
                return Ok(asks(journey, prompt));
            }
        };
        let right = match proved {
            // Administrators of the realm still sign in while the directory is away.
            Err(NodeError::Stopped(AttemptError::Unavailable(Unavailable::NoDirectory)))
                if matches!(link.criteria, Criteria::Sufficient | Criteria::Optional) =>
            {
                journey.links.undecided = true;
                false
            }
            right => right?,
        };
        let (service, outcome) = (journey.service.name(), if right { "true" } else { "false" });
        let event = AuthenticationEvent::Node {
            service,
            node_type: verifier.label(),
            node: &link.module,
            outcome,
            principal: journey.username(),
        };
        record(context.app, context.realm, event);
        journey.note_outcome(&link.module, outcome);
        if right {
            journey.level = journey.level.max(module.level);
        }
        journey.links.next += 1;
        let links = &mut journey.links;
        match (link.criteria, right) {
            (Criteria::Required | Criteria::Optional, true) | (Criteria::Requisite, true) => links.succeeded = true,
            (Criteria::Sufficient, true) if links.failed => links.succeeded = true,
            (Criteria::Sufficient, true) => return Ok(Halt::Ends(true)),
            (Criteria::Required, false) => links.failed = true,
            (Criteria::Requisite, false) => return Ok(Halt::Ends(false)),
            (Criteria::Sufficient | Criteria::Optional, false) => {}
        }
    }
    let is_right = journey.links.succeeded && !journey.links.failed;
    match journey.links.undecided && !is_right {
        // The password may be correct.
        true => Err(Unavailable::NoDirectory.into()),
        false => Ok(Halt::Ends(is_right)),
    }
}

fn asks(journey: &mut Journey, prompt: Prompt) -> Halt {
    journey.asked = prompt.callbacks.iter().map(|callback| callback.asked()).collect();
    journey.state.pause(&super::state::Inputs::None);
    Halt::Asks(prompt)
}

/// Lets another provider say who the caller is. Returns what to ask if the caller has to go there.
async fn elsewhere(
    context: &JourneyContext<'_>,
    journey: &mut Journey,
    kind: &str,
    module: &str,
) -> Result<Result<bool, Prompt>, NodeError> {
    let before = journey.subject.take();
    let mut visit = NodeContext { context, journey, id: module, answers: &[] };
    let provider = social::Module::read(&visit, kind, module);
    let met = provider.run(&mut visit).await?;
    let Ok(right) = met else {
        journey.subject = before;
        return Ok(met);
    };
    agreed(journey, before, right).map(Ok)
}

/// Verifies name and password. It is an error if an earlier module authenticated another user.
async fn prove(
    context: &JourneyContext<'_>,
    journey: &mut Journey,
    verifier: &Verifier,
    name: String,
    password: String,
) -> Result<bool, NodeError> {
    if name.is_empty() || password.is_empty() {
        return Ok(false);
    }
    let before = journey.subject.take();
    journey.collect_username(context.app.views(), context.realm, &name).await;
    journey.state.put_transient("password", password);
    let id = journey.service.name().to_owned();
    let right = match verifier.accepts(&mut NodeContext { context, journey, id: &id, answers: &[] }).await {
        Ok(right) => right,
        // The chain may go on, and must not take the name that was typed here for the one that was proved before.
        Err(error) => {
            journey.subject = before;
            return Err(error);
        }
    };
    agreed(journey, before, right)
}

/// Returns the result of a module. It is an error if an earlier one has proved another user.
fn agreed(journey: &mut Journey, before: Option<(Kind, String)>, right: bool) -> Result<bool, NodeError> {
    match before {
        Some(before) if right && journey.subject.as_ref() != Some(&before) => {
            Err(NodeError::of("two modules of a chain proved two different users"))
        }
        Some(before) if !right => {
            journey.subject = Some(before);
            Ok(false)
        }
        _ => Ok(right),
    }
}

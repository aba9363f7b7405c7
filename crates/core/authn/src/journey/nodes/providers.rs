//! Nodes about other systems: providers at which people sign in, and applications that get a user's data.
//!
//! | topic                                          | implemented in |
//! |------------------------------------------------|----------------|
//! | the choice of a provider                       | [`SelectIdP`]  |
//! | the way there and back                         | `journey`      |
//! | providers of the realm                         | [`handler`]    |
//! | older nodes, which have their provider in them | [`social`]     |
//! | a second factor that a provider verifies       | [`second_factor`] |
//! | the groups that a provider reports             | [`groups`]     |

pub mod groups;
pub mod handler;
mod journey;
pub mod second_factor;
pub mod social;

pub use journey::{POSTED, open_posted, posted};

use crate::{
    journey::{
        callback::Callback,
        node::{Node, NodeContext, Step},
        node_error::NodeError,
    },
    providers::{self, RealmProvider},
};
use quorate_app::state::{providers::PARAMETER, user_profile};
use serde::Deserialize;
use serde_json::{Map, Value, json};

/// Choice, and outcome, of users who sign in here.
pub const LOCAL: &str = "localAuthentication";

/// Outcome for users who sign in at a provider.
pub const ELSEWHERE: &str = "socialAuthentication";

/// Key of the chosen provider in the state.
const SELECTED: &str = "selectedIdp";

/// `SelectIdPNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct SelectIdP {
    include_local_authentication: bool,
    offer_only_existing: bool,
    password_attribute: String,
    identity_attribute: String,
    filtered_providers: Vec<String>,
}

impl Default for SelectIdP {
    fn default() -> Self {
        Self {
            include_local_authentication: true,
            offer_only_existing: false,
            password_attribute: "password".to_owned(),
            identity_attribute: user_profile::MAIL.name.to_owned(),
            filtered_providers: Vec::new(),
        }
    }
}

impl SelectIdP {
    /// Returns the choices. If only existing ones are offered, these are the ways in which the user can sign in already.
    async fn choices(&self, visit: &NodeContext<'_, '_>) -> Result<Vec<(String, Map<String, Value>)>, NodeError> {
        let mut found = providers::all(visit.context.app, visit.context.realm);
        found.retain(|it| self.filtered_providers.is_empty() || self.filtered_providers.contains(&it.name));
        let mut is_local = self.include_local_authentication;
        if self.offer_only_existing
            && visit.has_identity(&self.identity_attribute)
            && let Some(user) = visit.object(&self.identity_attribute).await?
        {
            let is_linked = |found: &RealmProvider| {
                let start = format!("{}-", found.name);
                user_profile::ALIASES.all(user.entry.json()).any(|account| account.starts_with(&start))
            };
            found.retain(is_linked);
            is_local &= user.has(&self.password_attribute);
        }
        let local = is_local.then(|| (LOCAL.to_owned(), Map::new()));
        let others = found.into_iter().map(|found| (found.name, found.provider.settings.look.clone()));
        Ok(local.into_iter().chain(others).collect())
    }
}

impl Node for SelectIdP {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let choices = self.choices(visit).await?;

        // The button of a provider names it. A node that offers a local login may be on a page with other questions.
        let requested = visit.context.request.params.get(PARAMETER).filter(|_| !self.include_local_authentication);
        let requested = choices.iter().find(|(name, _)| Some(name.as_str()) == requested);

        let chosen = match (visit.answers.first(), requested.map_or(choices.as_slice(), std::slice::from_ref)) {
            (_, []) => return Err(NodeError::of("there is no provider to choose, and no local login")),
            (_, [(only, _)]) => only.clone(),
            // A form that is sent with its usual button has the answers for a local login.
            (Some(answer), _) if answer.text().is_empty() => LOCAL.to_owned(),
            (Some(answer), _) => answer.text().to_owned(),
            (None, all) => {
                let shown = |(name, look): &(String, Map<String, Value>)| match look.is_empty() {
                    true => json!({ "provider": name }),
                    false => json!({ "provider": name, "uiConfig": look }),
                };
                return Step::ask(vec![Callback::select_idp(all.iter().map(shown).collect())]);
            }
        };
        if !choices.iter().any(|(name, _)| *name == chosen) {
            return Err(NodeError::of("a provider was chosen that was not offered"));
        }
        let outcome = if chosen == LOCAL { LOCAL } else { ELSEWHERE };
        visit.journey.state.put_shared(SELECTED, chosen);
        Step::to(outcome)
    }
}

/// `ConsentNode`: no data of users are synchronized with other systems, so there is nothing to consent to.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Consent {}

impl Node for Consent {
    async fn visit(&self, _: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        Step::done()
    }
}

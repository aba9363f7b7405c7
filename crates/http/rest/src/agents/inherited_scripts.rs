//! Script overrides that a client has not set. AM's clients take every value but `[Empty]` for the id of a script, so they
//! are shown the provider's script instead of `null`. Writing that value back leaves the override unset.

use super::AgentType;
use quorate_app::state::settings::{EMPTY, SettingsGroup};
use quorate_crest::{Call, Item, Object, request::ACCEPT_API_VERSION};
use quorate_raft::Kind;
use quorate_tokens::settings::{config::client::OverrideConfig, plugins::Plugin, provider::Provider};
use serde_json::Value;
use std::sync::Arc;

/// Values of `X-Requested-With` of the command line and the console, which tell an unset override from a set one.
const OWN_TOOLS: [&str; 2] = ["quorate", "console"];

/// The values that a caller sees for unset script overrides, by attribute; empty if it sees `null`.
#[derive(Clone, Default)]
pub(super) struct InheritedScripts(Vec<(&'static str, Arc<str>)>);

impl InheritedScripts {
    /// Returns the values for a single client.
    pub fn of(call: &Call<'_>, agent_type: &AgentType) -> Self {
        let tool = call.request.headers().get("x-requested-with");
        if agent_type.kind != Kind::OAuth2Client || tool.is_some_and(|tool| OWN_TOOLS.iter().any(|own| tool == own)) {
            return Self::default();
        }
        let provider = Provider::of(call.app, call.realm);
        let id = |plugin: &Plugin| if let Plugin::Script(id) = plugin { id.clone() } else { EMPTY.into() };
        Self(vec![
            (OverrideConfig::access_token_may_act_script().name(), id(&provider.may_act().access_token)),
            (OverrideConfig::oidc_may_act_script().name(), id(&provider.may_act().id_token)),
        ])
    }

    /// Returns the values for lists and groups. Release 0.3 has `null` there, which stays for callers that do not name
    /// a version of AM's API. AM's own clients always name one.
    pub fn if_versioned(call: &Call<'_>, agent_type: &AgentType) -> Self {
        match call.request.headers().contains_key(&ACCEPT_API_VERSION) {
            true => Self::of(call, agent_type),
            false => Self::default(),
        }
    }

    /// Replaces `null` in the content of a response.
    pub fn fill(&self, content: &mut Object) {
        let Some(section) = content.get_mut(OverrideConfig::SECTION.name) else { return };
        for (name, id) in &self.0 {
            if let Some(value @ Value::Null) = section.get_mut(name) {
                *value = (&**id).into();
            }
        }
    }

    /// Like [`fill`](Self::fill), for an item.
    pub fn filled(&self, mut item: Item) -> Item {
        self.fill(&mut item.content);
        item
    }

    /// Removes from `next` the values that the caller was only shown, because `former` has none.
    pub fn keep_unset(&self, former: &Value, next: &mut Object) {
        let section = OverrideConfig::SECTION.name;
        let Some(Value::Object(next)) = next.get_mut(section) else { return };
        for (name, id) in &self.0 {
            if former[section][name].is_null() && next.get(*name).is_some_and(|value| *value == **id) {
                next.remove(*name);
            }
        }
    }
}

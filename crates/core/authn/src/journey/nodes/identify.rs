//! Nodes that find a user by what the caller has typed.
//!
//! An identified user is not an authenticated one. As in AM, the author of a tree decides what has to follow: a tree
//! that leads from here to success without any proof lets everybody in.

use crate::journey::{
    callback::{Callback, Message},
    node::{Node, NodeContext, Step},
    node_error::NodeError,
    objects::{USER_NAME, collect, collected, find},
    proofs::{self, FoundBy},
};
use quorate_app::state::{principal::universal_id, user_profile};
use quorate_scripts::identities::name_of_pinned;
use serde::Deserialize;
use serde_json::Value;

/// `IdentifyExistingUserNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct IdentifyExistingUser {
    identifier: String,
    identity_attribute: String,
}

impl Default for IdentifyExistingUser {
    fn default() -> Self {
        Self { identifier: USER_NAME.to_owned(), identity_attribute: user_profile::MAIL.name.to_owned() }
    }
}

impl Node for IdentifyExistingUser {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let typed = visit.typed_identity(&self.identity_attribute);
        let found = match &typed {
            Some(typed) => find(visit.context, &self.identity_attribute, typed).await?,
            None => None,
        };
        visit.journey.identified = found.as_ref().map(|user| user.key.id.to_string());
        let Some((typed, user)) = typed.zip(found) else { return Step::decided(false) };

        proofs::follow_mapped_name(visit.context, visit.journey, Some(&typed));
        proofs::record_unlinked_login(visit.context, visit.journey, FoundBy::Lookup);
        if let Some(mail) = visit.journey.elsewhere.mail.clone() {
            visit.confirm_mailbox(&mail);
        }

        let views = visit.context.app.views();
        let state = &mut visit.journey.state;
        state.put_shared("_id", user.id());
        if let Some(name) = user.text(&self.identifier) {
            let present = (self.identifier == "_id").then(|| name_of_pinned(views, visit.context.realm, &name));
            state.put_shared("username", present.flatten().unwrap_or_else(|| name.clone()));
            collect(state, false, &self.identifier, name.into());
        }
        if visit.journey.subject.is_none() {
            visit.journey.state.put_shared("universalId", universal_id(visit.context.realm, &user.key));
        }
        Step::decided(true)
    }
}

/// `DisplayUserNameNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct DisplayUserName {
    user_name: String,
    identity_attribute: String,
}

impl Default for DisplayUserName {
    fn default() -> Self {
        Self { user_name: USER_NAME.to_owned(), identity_attribute: user_profile::MAIL.name.to_owned() }
    }
}

impl Node for DisplayUserName {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        if !visit.answers.is_empty() {
            return Step::done();
        }
        let name = match collected(&visit.journey.state, &self.user_name) {
            Some(Value::String(name)) if !name.is_empty() => Some(name),
            _ => visit.object(&self.identity_attribute).await?.and_then(|user| user.text(&self.user_name)),
        };
        let name = name.ok_or_else(|| NodeError::of("there is no user name to display"))?;
        Step::ask(vec![Callback::text_output(Message::Information, &name)])
    }
}

//! Nodes that write users: with the rights of users over their own profile, whatever the tree says
//! ([`write`](crate::journey::objects::write)).

use crate::journey::{
    node::{Node, NodeContext, Step},
    node_error::NodeError,
    objects::{
        COLLECTED, PASSWORD, USER_NAME, is_users,
        write::{ObjectChanges, Written, create, patch},
    },
    proofs,
    state::Inputs,
};
use quorate_app::{
    identity::proof::Factor,
    state::{
        attributes::{canonical, is_own},
        email, links,
        sources::Source,
        user_profile,
    },
};
use quorate_raft::Kind;
use serde::Deserialize;
use serde_json::{Map, Value};

/// Returns the resource that consists of users.
fn users() -> String {
    "managed/user".to_owned()
}

/// Fails unless a node works on users.
fn check_resource(resource: &str) -> Result<(), NodeError> {
    match is_users(resource) {
        true => Ok(()),
        false => Err(NodeError::of(format!("there are no objects {resource} here, only users"))),
    }
}

/// Returns the address that a provider has verified, with that provider, unless the user has confirmed it too.
fn provider_address(visit: &NodeContext<'_, '_>) -> Option<(String, Source)> {
    let journey = &*visit.journey;
    let is_confirmed = |address: &str| journey.confirmed_addresses.iter().any(|own| email::is_same(own, address));
    let address = journey.elsewhere.mail.clone().filter(|address| !is_confirmed(address))?;

    let account = &journey.elsewhere.logins.last()?.account;
    Some((address, links::sources_of(visit.context.app.views(), visit.context.realm, account).pop()?))
}

/// Returns what the journey has collected.
fn draft(visit: &NodeContext<'_, '_>) -> ObjectChanges {
    let state = &visit.journey.state;
    ObjectChanges {
        values: state.members(COLLECTED),
        terms: state.shared("termsAccepted").cloned(),
        accounts: visit.journey.elsewhere.accounts.clone(),
        reported_address: visit.journey.elsewhere.reported_mail.clone(),
        provider_address: provider_address(visit),
        confirmed_addresses: visit
            .journey
            .confirmed_addresses
            .iter()
            .chain(&visit.journey.elsewhere.mail)
            .cloned()
            .collect(),
    }
}

/// Notes the result in the journey. Returns whether the object was written.
fn note(visit: &mut NodeContext<'_, '_>, written: Written) -> bool {
    match written {
        Written::Done { key, ends } => {
            // A new password has ended the session that this journey was to renew. A new one starts instead.
            let session = |token: &String| visit.context.app.lookup_incomplete_session(token);
            if ends && visit.journey.upgrades.as_ref().is_some_and(|token| session(token).is_none()) {
                visit.journey.upgrades = None;
            }
            visit.journey.identified = Some(key.id.to_string());
            if ends {
                visit.note_new_generation();
            }
            true
        }
        Written::Rejected(reason) => {
            visit.journey.state.put_shared("errorMessage", reason);
            false
        }
    }
}

/// As [`note`], for a new user. One that has an account at another provider has signed in there already.
fn note_new(visit: &mut NodeContext<'_, '_>, written: Written) -> bool {
    let is_written = note(visit, written);
    if is_written && !visit.journey.elsewhere.accounts.is_empty() {
        visit.journey.subject = visit.journey.identified.clone().map(|id| (Kind::User, id));
    }
    if is_written {
        prove_registration(visit);
    }
    is_written
}

/// Records the credentials with which the caller has just created the user.
fn prove_registration(visit: &mut NodeContext<'_, '_>) {
    let Some(user) = visit.user().filter(|user| visit.journey.identified.as_deref() == Some(&*user.key.id)) else {
        return;
    };

    if user_profile::PASSWORD.hash(user.entry.json()).is_some() {
        visit.prove(Factor::Password);
    }
    proofs::record_mailbox(visit.context, visit.journey, Factor::MailedLink);
}

/// `CreateObjectNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct CreateObject {
    identity_resource: String,
}

impl Default for CreateObject {
    fn default() -> Self {
        Self { identity_resource: users() }
    }
}

impl Node for CreateObject {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        check_resource(&self.identity_resource)?;
        let written = create(visit.context, &draft(visit)).await?;
        Step::to(if note_new(visit, written) { "CREATED" } else { "FAILURE" })
    }

    fn inputs(&self) -> Inputs {
        Inputs::keys([COLLECTED])
    }
}

/// `PatchObjectNode`. It always writes with the user's own rights, so `patchAsObject` makes no difference.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct PatchObject {
    ignored_fields: Vec<String>,
    identity_resource: String,
    identity_attribute: String,
}

impl Default for PatchObject {
    fn default() -> Self {
        Self { ignored_fields: Vec::new(), identity_resource: users(), identity_attribute: USER_NAME.to_owned() }
    }
}

impl Node for PatchObject {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        check_resource(&self.identity_resource)?;
        if !visit.has_identity(&self.identity_attribute) {
            return Step::to("FAILURE");
        }
        let user = visit.pinned_object(&self.identity_attribute).await?;
        let user = user.ok_or_else(|| NodeError::of("there is no such user to change"))?;
        visit.check_verified()?;
        let mut draft = draft(visit);
        for field in &self.ignored_fields {
            draft.values.remove(field.trim_matches('/'));
        }
        let written = patch(visit.context, visit.writer_of(&user.key), &user, &draft).await?;
        Step::to(if note(visit, written) { "PATCHED" } else { "FAILURE" })
    }

    fn inputs(&self) -> Inputs {
        Inputs::keys([COLLECTED])
    }
}

/// `ProvisionDynamicAccountNode`: creates a user from what the journey knows, for instance from another provider.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct ProvisionDynamicAccount {}

/// Returns the values of `userInfo`, which has a list for each attribute. Only those count that users may change.
fn of_provider(info: Option<&Value>) -> Map<String, Value> {
    let first = |values: &Value| values.get(0).unwrap_or(values).clone();
    let attributes = info.and_then(|info| info.get("attributes")).and_then(Value::as_object);
    let attributes = attributes.into_iter().flatten();
    let own = attributes.filter(|(name, _)| canonical(name).is_some_and(|known| is_own(&known)));
    let mut values: Map<String, Value> = own.map(|(name, value)| (name.clone(), first(value))).collect();
    let names = ["/userNames/username", "/attributes/uid"];
    let name = names.into_iter().find_map(|path| info?.pointer(path)).map(first);
    values.extend(name.map(|name| (USER_NAME.to_owned(), name)));
    values
}

impl Node for ProvisionDynamicAccount {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let mut draft = draft(visit);
        if draft.values.is_empty() {
            draft.values = of_provider(visit.journey.state.get("userInfo"));
        }
        if draft.values.is_empty() {
            return Err(NodeError::of("there are no attributes to create a user from"));
        }
        for (name, key) in [(USER_NAME, "username"), (PASSWORD, "password")] {
            if let Some(text) = visit.journey.state.text(key).filter(|_| !draft.values.contains_key(name)) {
                draft.values.insert(name.to_owned(), text.into());
            }
        }
        match create(visit.context, &draft).await? {
            Written::Rejected(reason) => Err(NodeError::of(format!("the user was not created: {reason}"))),
            written => {
                note_new(visit, written);
                Step::done()
            }
        }
    }

    fn inputs(&self) -> Inputs {
        Inputs::keys([COLLECTED, "userInfo", "password"])
    }
}

//! Nodes that collect names and passwords, and verify them.
//!
//! Passwords are verified in one place ([`crate::verify_password`]), or by the realm's directory. The verified identity
//! stays the journey's subject, even if another name is collected later without verification.

use crate::{
    Identities, Verdict,
    journey::{
        account_binding::AccountBinding,
        callback::{Callback, Validation},
        node::{Node, NodeContext, Step},
        node_error::NodeError,
        objects::{COLLECTED, USER_NAME},
        state::Inputs,
    },
    lockout::Counter,
    password_policy::{self, ChosenBy, Violation},
    verify_password, zero_page,
};
use quorate_app::identity::proof::Factor;
use quorate_crypto::passwords::MIN_PASSWORD;
use quorate_raft::{FormatLevel, Kind};
use serde::Deserialize;
use serde_json::json;

/// `ZeroPageLoginNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ZeroPageLogin {
    username_header: String,
    password_header: String,
    allow_without_referer: bool,
    referrer_white_list: Vec<String>,
}

impl Default for ZeroPageLogin {
    fn default() -> Self {
        Self {
            username_header: zero_page::USERNAME.to_owned(),
            password_header: zero_page::PASSWORD.to_owned(),
            allow_without_referer: true,
            referrer_white_list: Vec::new(),
        }
    }
}

impl ZeroPageLogin {
    /// Whether the referring page may send credentials.
    fn is_welcome(&self, visit: &NodeContext<'_, '_>) -> bool {
        let referer = visit.context.request.headers.get("Referer").and_then(|value| value.to_str().ok());
        self.allow_without_referer || referer.is_some_and(|url| self.referrer_white_list.iter().any(|it| it == url))
    }
}

impl Node for ZeroPageLogin {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        // Credentials in headers are used only in the first request of a journey.
        if !visit.journey.asked.is_empty() || !self.is_welcome(visit) {
            return Step::decided(false);
        }
        match visit.context.credentials(&self.username_header, &self.password_header)? {
            None => Step::decided(false),
            Some(credentials) => {
                visit
                    .journey
                    .collect_username(visit.context.app.views(), visit.context.realm, &credentials.username)
                    .await;
                visit.journey.state.put_transient("password", credentials.password.as_str());
                Step::decided(true)
            }
        }
    }
}

/// `UsernameCollectorNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct UsernameCollector {}

impl Node for UsernameCollector {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        match visit.answers.first().map(|answer| answer.text()).filter(|name| !name.is_empty()) {
            Some(name) => {
                visit.journey.collect_username(visit.context.app.views(), visit.context.realm, name).await;
                Step::done()
            }
            None => Step::ask(vec![Callback::name("User Name", "")]),
        }
    }
}

/// `PasswordCollectorNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct PasswordCollector {}

impl Node for PasswordCollector {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        match visit.answers.first() {
            Some(answer) => {
                visit.journey.state.put_transient("password", answer.text());
                Step::done()
            }
            None => Step::ask(vec![Callback::password("Password")]),
        }
    }
}

/// `ValidatedUsernameNode`. Policies need IDM, which is not available here, so all names are accepted. Without
/// `validateInput`, the node sends the same callback as [`UsernameCollector`].
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ValidatedUsername {
    username_attribute: String,
    validate_input: bool,
}

impl Default for ValidatedUsername {
    fn default() -> Self {
        Self { username_attribute: "userName".to_owned(), validate_input: false }
    }
}

impl ValidatedUsername {
    /// Returns the name of a person who has no account yet, if a provider manages it. A name that the person chose would
    /// become the `sub`, and could be that of a colleague.
    fn name_from_manager(&self, visit: &NodeContext<'_, '_>) -> Option<String> {
        let journey = &visit.journey;
        let account = &journey.elsewhere.logins.last()?.account;
        let name = journey.elsewhere.attributes.get(account)?.user_name().unwrap_or(account);

        let applies = self.username_attribute == USER_NAME && visit.context.app.format_level() >= FormatLevel::L8;
        (applies && journey.subject.is_none()).then(|| name.to_owned())
    }
}

impl Node for ValidatedUsername {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let answer = visit.answers.first().filter(|answer| !answer.text().is_empty() && !answer.flag(1));

        match self.name_from_manager(visit).or_else(|| answer.map(|answer| answer.text().to_owned())) {
            Some(given) => {
                visit.journey.collect_username(visit.context.app.views(), visit.context.realm, &given).await;
                let name = visit.journey.username().filter(|_| self.username_attribute == USER_NAME);
                let value = name.unwrap_or(&given).to_owned();
                visit.journey.state.put_member(false, COLLECTED, &self.username_attribute, value.as_str());
                Step::done()
            }
            None if self.validate_input => {
                // What was typed stays if something else on the page was wrong.
                let typed = visit.journey.typed_username().unwrap_or_default();
                Step::ask(vec![Callback::validated_username("Username", typed, Validation::default())])
            }
            None => Step::ask(vec![Callback::name("User Name", "")]),
        }
    }
}

/// `ValidatedPasswordNode`. With `validateInput`, it asks again for a password that is too short for a new one. Without,
/// the node sends the same callback as [`PasswordCollector`].
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ValidatedPassword {
    password_attribute: String,
    validate_input: bool,
}

impl Default for ValidatedPassword {
    fn default() -> Self {
        Self { password_attribute: "password".to_owned(), validate_input: false }
    }
}

impl Node for ValidatedPassword {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let given = visit.answers.first();
        let (context, name) = (visit.context, visit.journey.username().unwrap_or_default());
        let violation = given.filter(|_| self.validate_input).and_then(|answer| {
            password_policy::check(context.app, context.realm, name, answer.text(), ChosenBy::User).err()
        });
        match given.filter(|answer| !answer.flag(1) && violation.is_none()) {
            Some(answer) => {
                let state = &mut visit.journey.state;
                state.put_transient("password", answer.text());
                state.put_member(true, COLLECTED, &self.password_attribute, answer.text());
                Step::done()
            }
            None if self.validate_input => {
                let failed = violation.map(|violation| match violation {
                    Violation::Length => {
                        json!({"policyRequirement": "MIN_LENGTH", "params": {"minLength": MIN_PASSWORD}})
                    }
                    Violation::Common => json!({"policyRequirement": "DICTIONARY"}),
                });
                let failed = failed.iter().map(ToString::to_string).collect();
                let validation = Validation { failed, ..Validation::default() };
                Step::ask(vec![Callback::validated_password("Password", false, validation)])
            }
            None => Step::ask(vec![Callback::password("Password")]),
        }
    }
}

/// Result of checking name and password.
pub enum Checked {
    /// They are correct.
    Right,
    /// They are wrong.
    Wrong,
    /// The account is temporarily locked.
    Locked,
    /// The directory wants another password.
    Expired,
}

/// Verifies the collected name and password. On success, the identity becomes the journey's subject.
///
/// # Errors
/// If no name or password was collected, or no decision was possible.
pub async fn check(visit: &mut NodeContext<'_, '_>, identities: Identities) -> Result<Checked, NodeError> {
    let name = match (identities, visit.journey.typed_username()) {
        (Identities::Agents, Some(typed)) => typed.to_owned(),
        _ => visit.username()?,
    };
    let Some(password) = visit.journey.state.text("password").map(str::to_owned) else {
        return Err(NodeError::of("no password is known yet"));
    };
    let context = visit.context;
    if identities == Identities::Users
        && let Some(checked) = super::ldap::check_for_realm(visit, &name).await?
    {
        return Ok(checked);
    }
    // From here on, the journey is about the user whose password is checked.
    visit.journey.identified = None;
    match verify_password(context.app, context.realm, identities, &name, &password, context.request.from).await? {
        Verdict::Right(proved) => {
            let key = proved.key;
            let verified = AccountBinding::new(context.app.views(), &key, Some(&proved.entry));
            visit.journey.account.take_if(|bound| !bound.is_same_user(&verified) || !bound.exists());
            visit.journey.account.get_or_insert(verified).has_password = true;
            let universal_id = quorate_app::state::principal::universal_id(context.realm, &key);
            visit.journey.state.put_shared("universalId", universal_id);
            visit.journey.subject = Some((key.kind, key.id.to_string()));
            note_result(visit, true);
            Ok(Checked::Right)
        }
        // A failed attempt also removes a subject that was verified before.
        Verdict::Wrong => {
            visit.journey.subject = None;
            visit.journey.state.remove("universalId");
            note_result(visit, false);
            Ok(Checked::Wrong)
        }
        Verdict::Locked => {
            visit.journey.subject = None;
            visit.journey.state.remove("universalId");
            note_result(visit, false);
            Ok(Checked::Locked)
        }
    }
}

/// Records whether the password of the journey's user was correct.
pub(super) fn note_result(visit: &mut NodeContext<'_, '_>, is_right: bool) {
    if is_right {
        visit.prove(Factor::Password);
        visit.journey.failed_factor.take_if(|factor| *factor == Counter::Password);
    } else {
        visit.journey.failed_factor = Some(Counter::Password);
    }
}

fn name_and_password() -> Inputs {
    Inputs::keys(["username", "password"])
}

/// `DataStoreDecisionNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct DataStoreDecision {}

impl Node for DataStoreDecision {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        Step::decided(matches!(check(visit, Identities::Users).await?, Checked::Right))
    }

    fn inputs(&self) -> Inputs {
        name_and_password()
    }
}

/// `AgentDataStoreDecisionNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct AgentDataStoreDecision {}

impl Node for AgentDataStoreDecision {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        Step::decided(matches!(check(visit, Identities::Agents).await?, Checked::Right))
    }

    fn inputs(&self) -> Inputs {
        name_and_password()
    }
}

/// `IdentityStoreDecisionNode`. It changes no passwords, so the outcome `CANCELLED` does not occur.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct IdentityStoreDecision {}

impl Node for IdentityStoreDecision {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        match check(visit, Identities::Users).await? {
            Checked::Right => {
                let active =
                    visit.profile()?.is_some_and(|entry| quorate_app::identity::caller::is_active(Kind::User, &entry));
                Step::to(if active { "TRUE" } else { "LOCKED" })
            }
            Checked::Wrong => Step::to("FALSE"),
            Checked::Locked => Step::to("LOCKED"),
            Checked::Expired => Step::to("EXPIRED"),
        }
    }

    fn inputs(&self) -> Inputs {
        name_and_password()
    }
}

/// `AnonymousUserNode`: authenticates as a shared user without credentials. The user must exist.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct AnonymousUser {
    anonymous_user_name: String,
}

impl Default for AnonymousUser {
    fn default() -> Self {
        Self { anonymous_user_name: "anonymous".to_owned() }
    }
}

impl Node for AnonymousUser {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        visit.identify(Identities::Users, &self.anonymous_user_name);
        Step::done()
    }
}

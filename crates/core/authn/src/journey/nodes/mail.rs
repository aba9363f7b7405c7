//! Nodes that send mail.
//!
//! | node                            | server of the mail | waits for delivery |
//! |---------------------------------|--------------------|--------------------|
//! | `OneTimePasswordSmtpSenderNode` | its own            | yes                |
//! | `EmailTemplateNode`             | the realm's        | no                 |
//! | `EmailSuspendNode`              | the realm's        | no                 |

use crate::{
    email::users_with,
    journey::{
        callback::{Callback, Message},
        node::{Node, NodeContext, Step},
        node_error::NodeError,
        objects::{COLLECTED, USER_NAME},
        prompt::Prompt,
        state::Inputs,
        suspended::{Link, ResumeUri, Suspension},
    },
    mail::{
        self,
        limits::{self, Kind},
        settings::{MailSettings, NotConfigured},
        templates::{self, Template, Text},
    },
};
use quorate_app::state::{principal::universal_id, user_profile, views::Object};
use quorate_crypto::encrypted_attribute::decrypt_attribute;
use quorate_outbound::mail::{Content, Failure, Login, MailMessage, Security, Server};
use quorate_raft::DocumentKey;
use quorate_scripts::identities;
use serde::Deserialize;
use serde_json::{Map, Value};
use zeroize::Zeroizing;

/// Address to which codes are sent, once it is known.
pub const ADDRESS: &str = "emailAddress";

/// Message of AM's node, unless it has another one.
pub const SUSPENDED: &str =
    "An email has been sent to the address you entered. Click the link in that email to proceed.";

impl From<NotConfigured> for NodeError {
    fn from(missing: NotConfigured) -> Self {
        Self::of(missing.to_string())
    }
}

impl From<Failure> for NodeError {
    fn from(failure: Failure) -> Self {
        Self::of(failure.to_string())
    }
}

/// Returns the first text of an attribute.
fn text(object: &Object, name: &str) -> Option<String> {
    let value = object.get(name)?;
    value.get(0).unwrap_or(value).as_str().filter(|text| !text.is_empty()).map(str::to_owned)
}

/// Returns the collected attributes, without secret ones.
fn collected(visit: &NodeContext<'_, '_>) -> Object {
    visit.journey.state.shared(COLLECTED).and_then(Value::as_object).cloned().unwrap_or_default()
}

/// Returns the attributes of a user, for templates.
fn attributes(visit: &NodeContext<'_, '_>, user: &DocumentKey) -> Object {
    let (app, realm) = (visit.context.app, visit.context.realm);
    let mut attributes = identities::attributes(app, realm, &universal_id(realm, user));
    let name = user_profile::USERNAME.stored(&attributes).cloned();
    attributes.extend(name.map(|name| (USER_NAME.to_owned(), name)));
    attributes
}

/// Returns the text of a template for `object`.
fn written(visit: &NodeContext<'_, '_>, settings: &MailSettings, template: &str, object: &Object) -> Text {
    let (app, realm, reader) = (visit.context.app, visit.context.realm, visit.context.request);
    match Template::find(app, realm, template) {
        Some(template) => template.fill(reader, object),
        None => templates::plain(settings, object),
    }
}

/// `OneTimePasswordSmtpSenderNode`.
#[derive(Clone, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct OneTimePasswordSmtpSender {
    host_name: String,
    host_port: u16,
    username: String,
    /// Only from a script that configures the node. Nodes have it encrypted in their document.
    password: Option<String>,
    from_email_address: String,
    ssl_option: String,
    email_attribute: String,
    email_subject: Map<String, Value>,
    email_content: Map<String, Value>,
}

impl std::fmt::Debug for OneTimePasswordSmtpSender {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("OneTimePasswordSmtpSender").field("host_name", &self.host_name).finish_non_exhaustive()
    }
}

impl Default for OneTimePasswordSmtpSender {
    fn default() -> Self {
        Self {
            host_name: String::new(),
            host_port: 25,
            username: String::new(),
            password: None,
            from_email_address: String::new(),
            ssl_option: "SSL".to_owned(),
            email_attribute: user_profile::MAIL.name.to_owned(),
            email_subject: Map::new(),
            email_content: Map::new(),
        }
    }
}

impl OneTimePasswordSmtpSender {
    fn server(&self, visit: &NodeContext<'_, '_>) -> Result<Server, NodeError> {
        let id = format!("OneTimePasswordSmtpSenderNode/{}", visit.id);
        let key = DocumentKey::new(visit.context.realm, quorate_raft::Kind::Node, &id);
        let entry = visit.context.app.views().entry(&key);
        let stored = entry.as_deref().and_then(|entry| entry.json().as_object());
        let stored = stored.map(|stored| decrypt_attribute(visit.context.app.keys(), &key, stored, "password"));
        let password = self.password.clone().map(Zeroizing::new).or(stored.transpose()?.flatten());
        let login = password.filter(|_| !self.username.is_empty());
        Ok(Server {
            host: self.host_name.clone(),
            port: self.host_port,
            security: Security::named(&self.ssl_option).ok_or_else(|| NodeError::of("its sslOption is unknown"))?,
            login: login.map(|password| Login { username: self.username.clone(), password, oauth2: None }),
        })
    }
}

impl Node for OneTimePasswordSmtpSender {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let code = visit.journey.state.text("oneTimePassword").map(str::to_owned);
        let code = code.ok_or_else(|| NodeError::of("no one-time password was made"))?;
        // As in AM, an address that was collected goes first: journeys confirm new addresses in this way.
        let known = visit.journey.state.text(ADDRESS).map(str::to_owned);
        let known = known.or_else(|| text(&collected(visit), &self.email_attribute));
        let to = match known {
            Some(known) => Some(known),
            // The user who gets the code must be the one who gets the session, whatever `userName` was collected.
            None if visit.subject().is_ok() => visit.user().and_then(|user| user.text(&self.email_attribute)),
            None => visit.pinned_object(USER_NAME).await?.and_then(|user| user.text(&self.email_attribute)),
        };
        let to = to.ok_or_else(|| NodeError::of("the user has no address"))?;
        let reader = visit.context.request;
        let letter = MailMessage::write(Content {
            from: &self.from_email_address,
            to: &to,
            subject: reader.localized(&self.email_subject, "Your one-time password"),
            text: &reader.localized(&self.email_content, "{{OTP}}").replace("{{OTP}}", &code),
            is_html: false,
        })?;
        let server = self.server(visit)?;
        if !limits::admit(visit.context.app, visit.context.realm, Kind::Code, &to, reader.from).await? {
            return Err(NodeError::of("the user got too many one-time passwords in an hour"));
        }
        visit.context.app.mailer().send(&server, &letter).await?;
        visit.journey.state.put_shared(ADDRESS, to);
        Step::done()
    }

    fn inputs(&self) -> Inputs {
        Inputs::keys(["oneTimePassword"])
    }
}

/// `EmailTemplateNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct EmailTemplate {
    email_template_name: String,
    email_attribute: Option<String>,
    identity_attribute: String,
}

impl Default for EmailTemplate {
    fn default() -> Self {
        Self {
            email_template_name: "welcome".to_owned(),
            email_attribute: None,
            identity_attribute: USER_NAME.to_owned(),
        }
    }
}

impl EmailTemplate {
    /// Sends the mail, if there is somebody to get it.
    async fn send(&self, visit: &mut NodeContext<'_, '_>) -> Result<bool, NodeError> {
        let (app, realm) = (visit.context.app, visit.context.realm);
        let settings = MailSettings::of(app, realm)?;
        let Some(user) = visit.pinned_object(&self.identity_attribute).await? else { return Ok(false) };
        let attribute = self.email_attribute.as_deref().unwrap_or(&settings.address);
        let Some(to) = user.text(attribute) else { return Ok(false) };
        let written = written(visit, &settings, &self.email_template_name, &attributes(visit, &user.key));
        mail::compose(&settings, &to, &written)?; // fails here if it can never be sent
        let is_admitted = limits::admit(app, realm, Kind::Notice, &to, visit.context.request.from).await?;
        if is_admitted {
            mail::outbox::enqueue(app, realm, to, written).await?;
        }
        Ok(is_admitted)
    }
}

impl Node for EmailTemplate {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let is_sent = match self.send(visit).await {
            Err(NodeError::Node(cause)) => {
                tracing::warn!(realm = %visit.context.realm, node = visit.id, %cause, "a mail was not sent");
                false
            }
            other => other?,
        };
        Step::to(if is_sent { "EMAIL_SENT" } else { "EMAIL_NOT_SENT" })
    }
}

/// Template with the link that confirms the address of a new user.
const REGISTRATION: &str = "registration";

/// Template that replaces it if the address belongs to an account.
const ADDRESS_IN_USE: &str = "addressInUse";

/// `EmailSuspendNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct EmailSuspend {
    email_template_name: String,
    email_attribute: Option<String>,
    email_suspend_message: Map<String, Value>,
    object_lookup: bool,
    identity_attribute: String,
    suspend_duration: Option<u64>,
}

impl Default for EmailSuspend {
    fn default() -> Self {
        Self {
            email_template_name: REGISTRATION.to_owned(),
            email_attribute: None,
            email_suspend_message: Map::new(),
            object_lookup: false,
            identity_attribute: USER_NAME.to_owned(),
            suspend_duration: None,
        }
    }
}

impl Node for EmailSuspend {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        // Without a mail server, this fails for everybody: a link that never comes is worse.
        let settings = MailSettings::of(visit.context.app, visit.context.realm)?;
        let claimed = visit.typed_identity(&self.identity_attribute).unwrap_or_default();
        let attribute = self.email_attribute.as_deref().unwrap_or(&settings.address);
        let (mut object, to) = match self.object_lookup {
            // The person who follows the link has proved to be the owner of this mailbox, and nobody else.
            true => match visit.pinned_object(&self.identity_attribute).await? {
                Some(user) => (attributes(visit, &user.key), user.text(attribute)),
                None => (Object::new(), None),
            },
            false => {
                let collected = collected(visit);
                let to = text(&collected, attribute);
                (collected, to)
            }
        };
        let mut template = self.email_template_name.clone();
        // The owner of an address gets no link with which a stranger's account would have it, too.
        if let Some(to) = to.as_deref().filter(|_| template == REGISTRATION && visit.user().is_none())
            && let Some(owner) =
                users_with(visit.context.app, visit.context.realm, user_profile::MAIL.name, to).await?.first()
        {
            template = ADDRESS_IN_USE.to_owned();
            object = Object::from_iter([(USER_NAME.to_owned(), owner.entry.user_name(&owner.id).into())]);
        }
        // The journey only goes on for whoever gets the link.
        if let Some(to) = &to {
            visit.confirm_mailbox(to);
        }
        let message = visit.context.request.localized(&self.email_suspend_message, SUSPENDED);
        let callback = Callback::suspended_text_output(Message::Information, message);
        Ok(Step::Suspend(Box::new(Suspension {
            prompt: Prompt { callbacks: vec![callback], ..Prompt::default() },
            minutes: self.suspend_duration.filter(|minutes| *minutes > 0),
            uri: ResumeUri::new(visit.context),
            link: Some(Link { settings, template, to, claimed, object }),
        })))
    }
}

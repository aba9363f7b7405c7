//! AM's service `email`: the mail server of a realm, and from whom its mails are.
//!
//! | release of AM | where the server stands                                     |
//! |---------------|-------------------------------------------------------------|
//! | up to 7.3     | in the service itself                                       |
//! | later         | in one of its `smtpTransports`, which `transportType` names |
//!
//! Attributes that a realm does not set are those of the cluster. Passwords are not: they are encrypted for their
//! document.

use quorate_app::{
    app::AppState,
    state::{
        layers::{Layers, realm_key},
        user_profile,
    },
};
use quorate_crypto::encrypted_attribute::decrypt_attribute;
use quorate_outbound::mail::{Login, Security, Server, oauth2::OAuth2Client};
use quorate_raft::RealmPath;
use quorate_scripts::contexts::EMPTY;
use serde_json::Value;

/// Id of the service.
pub const SERVICE: &str = "email";

/// Type of the service's instances that name a mail server.
pub const TRANSPORTS: &str = "smtpTransports";

/// Port of a mail server with TLS from the beginning (RFC 8314 §7.3).
pub const PORT: i64 = 465;

/// Settings for the mails of a realm.
pub struct MailSettings {
    /// The mail server.
    pub server: Server,
    /// Sender, if a template names none.
    pub from: String,
    /// Attribute of a user with the address, if a node names none.
    pub address: String,
    /// Subject for templates that do not exist.
    pub subject: Option<String>,
    /// Text for templates that do not exist, before the link.
    pub message: Option<String>,
}

/// Reason why a realm sends no mail.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotConfigured {
    /// A necessary attribute is missing or not valid.
    #[error("the realm's service `email` has no valid `{0}`")]
    Attribute(&'static str),
    /// The service names a transport that does not exist.
    #[error("the realm's service `email` has no transport {0}")]
    Transport(String),
    /// The password cannot be decrypted.
    #[error("the password for the mail server cannot be decrypted")]
    Password,
}

impl MailSettings {
    /// Returns the settings of `realm`.
    ///
    /// # Errors
    /// [`NotConfigured`] if it sends no mail.
    pub fn of(app: &AppState, realm: &RealmPath) -> Result<Self, NotConfigured> {
        let configured = Layers::of(app.views(), realm, SERVICE);
        let text = |name: &str| configured.value("", name).and_then(Value::as_str).filter(|text| !text.is_empty());
        let transport = text("transportType").filter(|name| *name != EMPTY);
        let key = match transport {
            None => realm_key(realm, SERVICE),
            Some(name) => realm_key(realm, &format!("{SERVICE}/{TRANSPORTS}/{name}")),
        };
        let own = app.views().entry(&key);
        if let (Some(name), None) = (transport, &own) {
            return Err(NotConfigured::Transport(name.to_owned()));
        }
        let value = |name: &str| match (transport, &own) {
            (Some(_), Some(own)) => own.json().get(name),
            _ => configured.value("", name),
        };
        let required = |name: &'static str| {
            let value = value(name).and_then(Value::as_str).filter(|text| !text.is_empty());
            value.ok_or(NotConfigured::Attribute(name))
        };
        let stored = own.as_deref().and_then(|own| own.json().as_object());
        let password = stored.map(|stored| decrypt_attribute(app.keys(), &key, stored, "password"));
        let password = password.transpose().map_err(|_| NotConfigured::Password)?.flatten();
        let username = value("username").and_then(Value::as_str).filter(|name| !name.is_empty());
        let oauth2 = match required("oauth2TokenEndpoint").ok() {
            Some(url) if !app.site().may_call(url) => return Err(NotConfigured::Attribute("oauth2TokenEndpoint")),
            Some(_) if username.is_none() => return Err(NotConfigured::Attribute("username")),
            Some(_) if password.is_none() => return Err(NotConfigured::Attribute("password")),
            Some(url) => Some(OAuth2Client {
                http: app.web_client().clone(),
                token_endpoint: url.to_owned(),
                id: required("oauth2ClientId")?.to_owned(),
                scope: required("oauth2Scope")?.to_owned(),
            }),
            None => None,
        };
        let login =
            username.zip(password).map(|(name, password)| Login { username: name.to_owned(), password, oauth2 });
        let port = value("port").and_then(Value::as_i64).unwrap_or(PORT);
        let security = value("sslState").and_then(Value::as_str).map_or(Some(Security::default()), Security::named);
        Ok(Self {
            server: Server {
                host: required("hostname")?.to_owned(),
                port: u16::try_from(port).map_err(|_| NotConfigured::Attribute("port"))?,
                security: security.ok_or(NotConfigured::Attribute("sslState"))?,
                login,
            },
            from: text("from").ok_or(NotConfigured::Attribute("from"))?.to_owned(),
            address: text("emailAddressAttribute").unwrap_or(user_profile::MAIL.name).to_owned(),
            subject: text("subject").map(str::to_owned),
            message: text("message").map(str::to_owned),
        })
    }
}

//! `realm-config/services/email?_action=test`: sends one message with the stored settings. AM has no such action.

use quorate_authn::mail::{self, limits, settings::MailSettings, templates::Text};
use quorate_crest::{Call, Error, Object};
use serde_json::{Value, json};

/// Sends the message to the address `to`, and waits for the mail server.
///
/// # Errors
/// 400 for an invalid address, 409 with the cause if the mail is not accepted, 429 after too many.
pub(super) async fn send(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    let failed = |cause: &dyn std::fmt::Display| Error::new(409, format!("The message was not sent: {cause}."));
    let settings = MailSettings::of(call.app, call.realm).map_err(|cause| failed(&cause))?;
    let (subject, text) = ("Test message".to_owned(), format!("Realm {} can send email.", call.realm));
    let to = content.get("to").and_then(Value::as_str).unwrap_or_default().trim();
    let message = mail::compose(&settings, to, &Text { from: None, subject, text, is_html: false });
    let message = message.map_err(|_| Error::bad_request("Invalid to: it and the sender must be email addresses."))?;
    let sender = format!("test by {}", call.signed_in()?.name());
    if !limits::admit(call.app, call.realm, limits::Kind::Code, &sender, None).await? {
        return Err(Error::new(429, "You have sent too many test messages. Try again in an hour."));
    }
    call.app.mailer().send(&settings.server, &message).await.map_err(|cause| failed(&cause))?;
    Ok(json!({"sentTo": to}))
}

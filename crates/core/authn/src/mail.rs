//! Mail of a realm to its users.
//!
//! | topic                                         | implemented in |
//! |-----------------------------------------------|----------------|
//! | the realm's mail server, AM's service `email` | [`settings`]   |
//! | texts in the language of the user             | [`templates`]  |
//! | nobody can flood a mailbox                    | [`limits`]     |
//! | notices of changed credentials                | [`notices`]    |
//! | retries that outlive a node, no mail twice    | [`outbox`]     |

pub mod limits;
pub mod notices;
pub mod outbox;
pub mod settings;
pub mod templates;

use quorate_outbound::mail::{Content, Failure, MailMessage};
use settings::MailSettings;
use templates::Text;

/// Composes an email from the realm to `to`.
///
/// # Errors
/// [`Failure::Invalid`] if an address is not valid or the text is too long.
pub fn compose(settings: &MailSettings, to: &str, text: &Text) -> Result<MailMessage, Failure> {
    let Text { from, subject, text, is_html } = text;
    let from = from.as_deref().unwrap_or(&settings.from);
    MailMessage::write(Content { from, to, subject, text, is_html: *is_html })
}

//! Letters: one message to one person (RFC 5322).

use super::Failure;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use lettre::{
    Address, Message,
    address::Envelope,
    message::{
        Body, Mailbox, SinglePart,
        header::{ContentTransferEncoding, ContentType, HeaderName, HeaderValue},
    },
};
use quorate_base::host;

/// Maximum length of a subject or a name, in characters.
const MAX_LINE: usize = 250;

/// Maximum size of a text, in bytes.
const MAX_TEXT: usize = 256 << 10;

const HTML: ContentType = ContentType::TEXT_HTML;
const PLAIN: ContentType = ContentType::TEXT_PLAIN;

/// Content of a letter.
#[derive(Clone, Copy)]
pub struct Content<'c> {
    /// Sender: `me@example.com` or `My company <me@example.com>`.
    pub from: &'c str,
    /// Address of the recipient, without a name.
    pub to: &'c str,
    /// Subject.
    pub subject: &'c str,
    /// Text.
    pub text: &'c str,
    /// Whether the text is HTML.
    pub is_html: bool,
}

/// Mail message, ready to be sent. Deliberately without `Debug`.
pub struct MailMessage {
    pub(super) envelope: Envelope,
    pub(super) message: Vec<u8>,
}

/// Returns a text without line breaks and other control characters, which would begin another header.
fn one_line(text: &str) -> String {
    let is_break = |c: char| c.is_control() || matches!(c, '\u{2028}' | '\u{2029}');
    let line: String = text.chars().map(|c| if is_break(c) { ' ' } else { c }).take(MAX_LINE).collect();
    line.trim().to_owned()
}

/// Parses an address. One with quotes may contain blanks and brackets, and nobody has such a one.
fn address(text: &str) -> Option<Address> {
    let address: Address = text.parse().ok().filter(|_| !text.contains('"'))?;
    if address.domain().is_ascii() {
        return Some(address);
    }
    // In its ASCII form (RFC 5890), a domain needs no SMTPUTF8.
    Address::new(address.user(), url::Host::parse(address.domain()).ok()?.to_string()).ok()
}

/// Parses a sender.
fn mailbox(text: &str) -> Option<Mailbox> {
    let text = one_line(text);
    let named = text.strip_suffix('>').and_then(|text| text.rsplit_once('<'));
    let (name, address) = named.unwrap_or(("", &text));
    let name = Some(name.trim().trim_matches('"').to_owned()).filter(|name| !name.is_empty());
    Some(Mailbox::new(name, self::address(address.trim())?))
}

/// Whether `text` is a valid sender.
pub fn is_sender(text: &str) -> bool {
    mailbox(text).is_some()
}

impl MailMessage {
    /// Returns the domain of the sender, with which this server introduces itself.
    pub(super) fn domain(&self) -> &str {
        self.envelope.from().map(Address::domain).filter(|domain| domain.is_ascii()).unwrap_or("localhost")
    }

    /// Writes a letter.
    ///
    /// # Errors
    /// [`Failure::Invalid`] if an address is not valid or the text is too long.
    pub fn write(content: Content<'_>) -> Result<Self, Failure> {
        let Content { from, to, subject, text, is_html } = content;
        let from = mailbox(from).ok_or(Failure::Invalid("the sender of the mail is no address"))?;
        let to = address(to).ok_or(Failure::Invalid("the recipient of the mail is no address"))?;
        if text.len() > MAX_TEXT {
            return Err(Failure::Invalid("the text of the mail is larger than 256 KiB"));
        }
        let id = format!("<{}@{}>", URL_SAFE_NO_PAD.encode(host::random::<18>()), from.email.domain());
        // Keeps answering machines from answering (RFC 3834 §5).
        let automatic = HeaderValue::new(HeaderName::new_from_ascii_str("Auto-Submitted"), "auto-generated".to_owned());
        // Encoded, no line of a text is read as a command.
        let unusable = Failure::Invalid("the mail cannot be written");
        let lines = text.replace("\r\n", "\n").replace('\n', "\r\n");
        let text = Body::new_with_encoding(lines.into_bytes(), ContentTransferEncoding::Base64);
        let text = text.map_err(|_| unusable.clone())?;
        let message = Message::builder()
            .from(from)
            .to(Mailbox::new(None, to))
            .subject(one_line(subject))
            .message_id(Some(id))
            .raw_header(automatic)
            .singlepart(SinglePart::builder().header(if is_html { HTML } else { PLAIN }).body(text))
            .map_err(|_| unusable)?;
        Ok(Self { envelope: message.envelope().clone(), message: message.formatted() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written(from: &str, to: &str, subject: &str, text: &str) -> Result<String, Failure> {
        let letter = MailMessage::write(Content { from, to, subject, text, is_html: false })?;
        Ok(String::from_utf8(letter.message).expect("ASCII"))
    }

    #[test]
    fn nobody_adds_a_header_or_a_recipient() {
        let breaks = "Hi\r\nBcc: evil@example.com\nX: y\u{85}\u{2028}";
        let letter = written("Us\r\nBcc: a@example.com <us@example.com>", "you@example.com", breaks, "text");
        let letter = letter.expect("is written");
        let (head, _) = letter.split_once("\r\n\r\n").expect("a head");
        assert!(head.lines().all(|line| !line.starts_with("Bcc") && !line.starts_with("X:")), "{head}");
        assert!(head.contains("Subject: Hi  Bcc: evil@example.com X: y\r\n"), "{head}");
        for to in [
            "you@example.com\r\nRCPT TO:<evil@example.com>",
            "you@example.com, evil@example.com",
            "<you@example.com>",
            "\"you \"@example.com",
            "you@example.com ",
            "you",
            "",
        ] {
            assert!(written("us@example.com", to, "", "").is_err(), "{to:?}");
        }
    }

    #[test]
    fn sizes_are_limited() {
        let letter = written("us@example.com", "you@example.com", &"s".repeat(10_000), &"t".repeat(MAX_TEXT));
        assert!(letter.expect("is written").matches('s').count() < 2 * MAX_LINE);
        assert!(written("us@example.com", "you@example.com", "", &"t".repeat(MAX_TEXT + 1)).is_err());
    }

    #[test]
    fn senders_may_have_names() {
        let sender = |text: &str| mailbox(text).map(|it| (it.name.unwrap_or_default(), it.email.to_string()));
        let both = |name: &str, address: &str| Some((name.to_owned(), address.to_owned()));
        assert_eq!(sender("us@example.com"), both("", "us@example.com"));
        assert_eq!(sender("\"Us, Ltd.\" <us@example.com>"), both("Us, Ltd.", "us@example.com"));
        assert_eq!(sender("Übung <us@example.com>"), both("Übung", "us@example.com"));
        assert_eq!(sender("us"), None);
    }
}

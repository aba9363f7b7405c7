//! Parameter `prompt` (OpenID Connect Core §3.1.2.1).

use quorate_tokens::error::{Code, Error, Result};

/// Longest parameter value that an error message repeats, bytes.
const MAX_ECHO_BYTES: usize = 100;

/// Questions that the server must, or must not, ask the user.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Prompt {
    /// Ask nothing: answer at once, with an error if necessary.
    pub none: bool,
    /// Ask for a new login.
    pub login: bool,
    /// Ask for consent, even if it was given before.
    pub consent: bool,
    /// Let the user choose an account.
    pub select_account: bool,
}

impl Prompt {
    /// Parses the parameter.
    ///
    /// # Errors
    /// `invalid_request` for other values, and for `none` together with others.
    pub fn parse(sent: Option<&str>) -> Result<Self> {
        let mut prompt = Self::default();
        let Some(sent) = sent else {
            return Ok(prompt);
        };
        let invalid = || {
            let echo = if sent.len() <= MAX_ECHO_BYTES { sent } else { "" };
            Error::new(Code::InvalidRequest, format!("Prompt parameter {echo} is invalid or unsupported"))
        };
        for word in sent.split(' ').filter(|word| !word.is_empty()) {
            match word.to_ascii_lowercase().as_str() {
                "none" => prompt.none = true,
                "login" => prompt.login = true,
                "consent" => prompt.consent = true,
                "select_account" => prompt.select_account = true,
                _ => return Err(invalid()),
            }
        }
        if prompt.none && (prompt.login || prompt.consent || prompt.select_account) {
            Err(invalid())
        } else {
            Ok(prompt)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prompt_takes_the_standard_values() {
        let some = |none, login, consent| Ok(Prompt { none, login, consent, select_account: false });
        assert_eq!(Prompt::parse(None), some(false, false, false));
        assert_eq!(Prompt::parse(Some("Login consent")), some(false, true, true));
        assert_eq!(Prompt::parse(Some("none")), some(true, false, false));
        for wrong in ["none login", "none select_account", "login x"] {
            let error = Prompt::parse(Some(wrong)).expect_err(wrong);
            assert_eq!(error.description(), format!("Prompt parameter {wrong} is invalid or unsupported"));
            assert_eq!(error.code(), Code::InvalidRequest);
        }
        assert!(!Prompt::parse(Some(&"x".repeat(4000))).expect_err("long").description().contains("xx"));
    }
}

//! Login by request headers in journeys without a Zero Page Login node. As in AM, `X-OpenAM-Username` answers name
//! callbacks, and `X-OpenAM-Password` answers password callbacks.
//!
//! | rule                                           | reason                                         |
//! |------------------------------------------------|------------------------------------------------|
//! | a step is answered completely or not at all    | clients can only return whole steps            |
//! | each header answers one step                   | after a wrong password, the caller must answer |
//! | a Zero Page Login node replaces this mechanism | it decides which pages may send the headers    |

use super::{
    callback::{Callback, CallbackResponse, Credential},
    context::JourneyContext,
    node_error::NodeError,
};
use crate::zero_page::{self, Credentials};
use zeroize::Zeroizing;

/// Answers from request headers that have not been used yet.
#[derive(Default)]
pub enum HeaderAnswers {
    /// The headers have not been read yet.
    #[default]
    Unread,
    /// Remaining answers.
    Left {
        /// The user name.
        username: Option<String>,
        /// The password.
        password: Option<Zeroizing<String>>,
    },
    /// No answers.
    None,
}

impl HeaderAnswers {
    /// Returns the answers to `callbacks`, if the headers contain all of them.
    ///
    /// # Errors
    /// If a header is repeated or cannot be decoded.
    pub fn take(
        &mut self,
        context: &JourneyContext<'_>,
        callbacks: &[Callback],
    ) -> Result<Option<Vec<CallbackResponse>>, NodeError> {
        let asked: Option<Vec<Credential>> = callbacks.iter().map(Callback::credential).collect();
        let Some(asked) = asked.filter(|asked| !asked.is_empty()) else { return Ok(None) };
        if matches!(self, Self::Unread) {
            *self = match context.credentials(zero_page::USERNAME, zero_page::PASSWORD)? {
                Some(Credentials { username, password }) => {
                    Self::Left { username: Some(username), password: Some(password) }
                }
                None => Self::None,
            };
        }
        let Self::Left { username, password } = self else { return Ok(None) };
        let answer = |(callback, credential): (&Callback, &Credential)| {
            let value = match credential {
                Credential::Username => username.as_deref(),
                Credential::Password => password.as_ref().map(|password| password.as_str()),
            };
            Some(CallbackResponse::to(&callback.asked(), vec![value?.into()]))
        };
        let answers: Option<Vec<CallbackResponse>> = callbacks.iter().zip(&asked).map(answer).collect();
        if answers.is_some() {
            username.take_if(|_| asked.contains(&Credential::Username));
            password.take_if(|_| asked.contains(&Credential::Password));
        }
        Ok(answers)
    }
}

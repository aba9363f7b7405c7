//! Software statements: metadata that a publisher has signed for all instances of a program.
//!
//! | source          | requirement                                                      | implemented in      |
//! |-----------------|------------------------------------------------------------------|---------------------|
//! | RFC 7591 §2.3   | signed by an issuer that the realm trusts: a `SoftwarePublisher` | [`verified`]        |
//! | RFC 7591 §2.3   | its claims go before the members of the request                  | [`Statement::over`] |
//! | RFC 7591 §3.2.1 | the response contains it unchanged                               | [`Statement::show`] |
//! | AM              | the realm may demand a statement, and what it attests            | [`Statement::of`]   |

use super::Registrant;
use quorate_app::identity::software_statement::{Rejected, verified};
use quorate_crest::Object;
use quorate_oauth2::request::Request;
use quorate_tokens::{
    error::{Code, Error, Result},
    settings::{config::values::ATTESTED, registration::RegistrationSettings},
};
use serde_json::Value;

/// Member of requests and responses.
const MEMBER: &str = "software_statement";

/// Verified software statement; empty if the request has none.
#[derive(Default)]
pub struct Statement {
    /// Its claims.
    pub claims: Object,
    whole: Option<String>,
}

impl Statement {
    /// Verifies the statement in a request.
    ///
    /// # Errors
    /// `invalid_software_statement`, also if the realm demands one and there is none; `unapproved_software_statement` for
    /// an issuer that the realm does not know.
    pub async fn of(request: &Request<'_>, given: &Object, rules: &RegistrationSettings) -> Result<Self> {
        let invalid = || Error::of(Code::InvalidSoftwareStatement);
        let whole = match given.get(MEMBER) {
            None | Some(Value::Null) if !rules.needs_statement => return Ok(Self::default()),
            None | Some(Value::Null) => {
                let says = "This realm registers only clients with a software statement.";
                return Err(Error::new(Code::InvalidSoftwareStatement, says));
            }
            Some(whole) => whole.as_str().ok_or_else(invalid)?,
        };
        let claims = verified(request.app, &request.realm, whole).await.map_err(|refused| match refused {
            Rejected::Invalid => invalid(),
            Rejected::Unapproved => Error::of(Code::UnapprovedSoftwareStatement),
        })?;
        if let Some(name) = rules.attested.iter().find(|name| !claims.contains_key(&***name)) {
            let says = format!("The software statement does not contain {name}.");
            return Err(Error::new(Code::InvalidSoftwareStatement, says));
        }
        Ok(Self { claims, whole: Some(whole.to_owned()) })
    }

    /// Returns `members` with the claims of the statement instead of their own values.
    pub fn over(&self, members: &Object) -> Object {
        let mut all = members.clone();
        all.extend(self.claims.iter().map(|(name, value)| (name.clone(), value.clone())));
        all
    }

    /// Returns the origin of a client. A publisher that attests name and addresses vouches for a client without a token.
    pub fn origin(&self, by: Registrant) -> &'static str {
        let vouches = ["client_name", "redirect_uris"].iter().all(|name| self.claims.contains_key(*name));
        if by == Registrant::Anyone && vouches { ATTESTED } else { by.name() }
    }

    /// Adds the statement to a response.
    pub fn show(self, shown: &mut Object) {
        shown.extend(self.whole.map(|whole| (MEMBER.to_owned(), whole.into())));
    }
}

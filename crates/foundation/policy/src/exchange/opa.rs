//! Open Policy Agent: the request to its data API, and what the response means. The caller sends it.
//!
//! | requirement                                           | implemented in    |
//! |-------------------------------------------------------|-------------------|
//! | `/v0/data/`: body and response are the bare documents | [`Api::V0`]       |
//! | `/v1/data/`: they are members `input` and `result`    | [`Api::V1`]       |
//! | undefined, 404 and `[]` mean that no rule matches     | [`Api::matching`] |
//! | everything unexpected means that nothing is decided   | [`Api::matching`] |

use serde_json::{Map, Value, json};

use super::{Error, RequestedExchange, Rule};

/// Version of the data API.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Api {
    /// `/v0/data/{rule}`.
    V0,
    /// `/v1/data/{rule}`.
    V1,
}

/// Content of the input document.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Input {
    /// `resources` and `audiences`, for existing policies.
    #[default]
    Legacy,
    /// Also the client, the realm, the scopes and the claims of subject and actor.
    Full,
}

impl Input {
    /// Returns the input document.
    pub fn document(self, wanted: &RequestedExchange) -> Value {
        let mut document = match self {
            Self::Legacy => Map::new(),
            Self::Full => wanted.about.clone(),
        };
        document.insert("resources".into(), json!(wanted.resources));
        document.insert("audiences".into(), json!(wanted.audiences));
        document.into()
    }
}

impl Api {
    /// Returns the API that `url` addresses. `None` if it addresses none, which makes it a wrong setting.
    pub fn of(url: &str) -> Option<Self> {
        let (_, address) = url.split_once("://")?;
        let path = address.split(['?', '#']).next()?;
        let segments: Vec<&str> = path.split('/').skip(1).collect();
        segments.windows(3).find_map(|three| match three {
            ["v0", "data", rule] if !rule.is_empty() => Some(Self::V0),
            ["v1", "data", rule] if !rule.is_empty() => Some(Self::V1),
            _ => None,
        })
    }

    /// Returns the body of the request, of type `application/json`.
    pub fn body(self, wanted: &RequestedExchange, input: Input) -> Value {
        let document = input.document(wanted);
        match self {
            Self::V0 => document,
            Self::V1 => json!({ "input": document }),
        }
    }

    /// Reads a response and returns the rules that match. The caller limits the length of `body`.
    ///
    /// # Errors
    /// [`Error::NoMatch`] if the rule is undefined, otherwise [`Error::Undecided`].
    pub fn matching(self, status: u16, body: &[u8]) -> Result<Vec<Rule>, Error> {
        match status {
            200 => {}
            404 => return Err(Error::NoMatch),
            _ => return Err(Error::Undecided(format!("status {status}"))),
        }
        let answer: Value = serde_json::from_slice(body)
            .map_err(|error| Error::Undecided(format!("the answer is not JSON: line {}", error.line())))?;
        match self {
            Self::V0 => Rule::parse_all(Some(&answer)),
            Self::V1 => {
                let members =
                    answer.as_object().ok_or_else(|| Error::Undecided("the answer is not an object".into()))?;
                Rule::parse_all(members.get("result"))
            }
        }
    }
}

#[cfg(test)]
mod tests;

//! Open Policy Agent, asked over HTTP. The configuration of the node says which hosts may be called, as for scripts.

use super::{Backend, Exchange};
use quorate_policy::exchange::{
    Error, Terms,
    opa::{Api, Input},
};
use quorate_scripts::http::{Origin, Request, send};
use std::time::{Duration, Instant};

/// Largest answer, bytes.
const MAX_ANSWER: usize = 256 << 10;

/// Address of the agent, and the form of the question.
#[derive(Debug)]
pub struct Agent {
    /// Address of the decision.
    pub url: Box<str>,
    /// Facts that it gets.
    pub input: Input,
    /// Time for the answer.
    pub patience: Duration,
}

impl Backend for Agent {
    const NAME: &'static str = "opa";

    async fn terms(&self, exchange: &Exchange<'_>) -> Result<Terms, Error> {
        let api =
            Api::of(&self.url).ok_or_else(|| Error::Undecided("the address is not one of Open Policy Agent".into()))?;
        let origin = Origin::of(exchange.http, exchange.app, exchange.realm, "opa", "token exchange");
        let request = Request {
            method: "POST".to_owned(),
            uri: self.url.to_string(),
            headers: vec![("Content-Type".to_owned(), "application/json".to_owned())],
            body: api.body(exchange.wanted, self.input).to_string(),
        };
        let response = send(&origin, request, Instant::now() + self.patience).await;
        if let Some(cause) = response.cause {
            return Err(Error::Undecided(cause));
        }
        if response.body.len() > MAX_ANSWER {
            return Err(Error::Undecided("the answer is too large".into()));
        }
        Terms::merge(&api.matching(response.status, response.body.as_bytes())?)
    }
}

//! Rules as a JSON document, checked when it was written.

use super::{Backend, Exchange};
use quorate_policy::exchange::{Error, Terms, rules::ExchangeRules};

/// The compiled rules, or the reason why there are none.
#[derive(Debug)]
pub struct Document(pub Result<ExchangeRules, String>);

impl Backend for Document {
    const NAME: &'static str = "rules";

    async fn terms(&self, exchange: &Exchange<'_>) -> Result<Terms, Error> {
        let rules = self.0.as_ref().map_err(|wrong| Error::Undecided(wrong.clone()))?;
        Terms::merge(rules.matching(exchange.wanted))
    }
}

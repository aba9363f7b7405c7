//! Nodes for one-time passwords that are sent to the user over another channel.

use super::mail::ADDRESS;
use crate::journey::{
    callback::{Callback, Purpose},
    node::{Node, NodeContext, Step},
    node_error::NodeError,
    proofs,
    state::Inputs,
};
use crate::wrong_codes::Code;
use quorate_app::identity::proof::Factor;
use quorate_base::{host, text::typed_code};
use quorate_crypto::secrets::equal;
use serde::Deserialize;
use serde_json::Value;

/// Key of the code in the state.
pub const PASSWORD: &str = "oneTimePassword";

/// Key of the time at which the code was generated.
pub const TIMESTAMP: &str = "oneTimePasswordTimestamp";

/// `OneTimePasswordGeneratorNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct OneTimePasswordGenerator {
    length: usize,
}

impl Default for OneTimePasswordGenerator {
    fn default() -> Self {
        Self { length: 8 }
    }
}

/// Returns `length` random decimal digits, uniformly distributed.
fn digits(length: usize) -> String {
    // 250 is the largest multiple of ten that fits into a byte.
    std::iter::repeat_with(|| host::random::<1>()[0])
        .filter(|byte| *byte < 250)
        .take(length)
        .map(|byte| char::from(b'0' + byte % 10))
        .collect()
}

impl Node for OneTimePasswordGenerator {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let state = &mut visit.journey.state;
        state.remove(PASSWORD);
        state.put_transient(PASSWORD, digits(self.length.clamp(6, 8)));
        state.put_shared(TIMESTAMP, visit.context.now.secs());
        Step::done()
    }
}

/// `OneTimePasswordCollectorDecisionNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct OneTimePasswordCollector {
    password_expiry_time: u64,
}

impl Default for OneTimePasswordCollector {
    fn default() -> Self {
        Self { password_expiry_time: 5 }
    }
}

impl Node for OneTimePasswordCollector {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let Some(answer) = visit.answers.first() else {
            return Step::ask(vec![Callback::password("One Time Password").with_purpose(Purpose::OneTimeCode)]);
        };
        let state = &visit.journey.state;
        let (Some(expected), Some(made)) =
            (state.text(PASSWORD).map(str::to_owned), state.get(TIMESTAMP).and_then(Value::as_u64))
        else {
            return Err(NodeError::of("no one-time password was made, or it was used"));
        };
        let live = visit.context.now.secs() < made.saturating_add(self.password_expiry_time.saturating_mul(60));
        let typed = typed_code::normal(answer.text());
        let right = equal(expected.as_bytes(), typed.as_bytes()) && live;
        let fits = visit.guarded(Code::Mail, async { Ok(right) }).await?;
        match visit.journey.state.text(ADDRESS).map(str::to_owned) {
            Some(address) if fits => {
                visit.confirm_mailbox(&address);
                proofs::record_mailbox(visit.context, visit.journey, Factor::MailedCode);
            }
            // A script has sent the code, for example by SMS.
            None if fits => visit.prove(Factor::MailedCode),
            Some(_) | None => {}
        }
        let state = &mut visit.journey.state;
        if fits {
            // The password can be used only once.
            state.remove(PASSWORD);
            state.remove(TIMESTAMP);
        }
        Step::decided(fits)
    }

    fn inputs(&self) -> Inputs {
        Inputs::keys([PASSWORD])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn digits_are_as_many_as_asked_for_and_of_all_kinds() {
        let many = digits(4000);
        assert_eq!(many.len(), 4000);
        for digit in b'0'..=b'9' {
            let count = many.bytes().filter(|byte| *byte == digit).count();
            // 400 are expected with a standard deviation of 19; the limits are eight deviations away.
            assert!((248..=552).contains(&count), "{} came {count} times", char::from(digit));
        }
    }
}

//! Three-valued logic for subjects and conditions: satisfied, not satisfied, or a [`Fault`].
//!
//! | `a`   | `b`   | `a AND b` | `a OR b` | `NOT a` |
//! |-------|-------|-----------|----------|---------|
//! | fault | true  | fault     | true     | fault   |
//! | fault | false | false     | fault    | fault   |
//! | fault | fault | fault     | fault    | fault   |
//!
//! This is Kleene's logic: a result is true or false only if it would be so for either value of the operand with the
//! fault. The exception is a [final](Fault::is_final) fault, which ends the evaluation.

use crate::fault::Fault;

/// `AND` or `OR` whose operands are evaluated one after the other.
pub(crate) struct Junction {
    /// Value of an operand that decides the result: false for `AND`, true for `OR`.
    decisive: bool,
    is_decided: bool,
    fault: Option<Fault>,
}

impl Junction {
    pub fn and() -> Self {
        Self { decisive: false, is_decided: false, fault: None }
    }

    pub fn or() -> Self {
        Self { decisive: true, ..Self::and() }
    }

    /// Whether further operands can change the result.
    pub fn is_open(&self) -> bool {
        !self.is_decided && !self.fault.as_ref().is_some_and(Fault::is_final)
    }

    /// Adds an operand. Of several faults, those that restrict a decision most are kept.
    pub fn add(&mut self, operand: Result<bool, Fault>) {
        match operand {
            Ok(value) => self.is_decided |= value == self.decisive,
            Err(new) => {
                self.fault = Some(match self.fault.take() {
                    Some(kept) if kept.is_malformed_input() && new.is_final() => Fault::Both(kept.into(), new.into()),
                    Some(kept) if kept.is_malformed_input() || !(new.is_malformed_input() || new.is_final()) => kept,
                    _ => new,
                });
            }
        }
    }

    /// Returns the fault of an operand, even if another operand has decided the result.
    pub fn fault(&self) -> Option<&Fault> {
        self.fault.as_ref()
    }

    pub fn result(self) -> Result<bool, Fault> {
        if self.is_decided { Ok(self.decisive) } else { self.fault.map_or(Ok(!self.decisive), Err) }
    }
}

/// Returns the `OR` of `operands`.
pub(crate) fn any(operands: impl IntoIterator<Item = Result<bool, Fault>>) -> Result<bool, Fault> {
    let (mut junction, mut operands) = (Junction::or(), operands.into_iter());
    while junction.is_open()
        && let Some(operand) = operands.next()
    {
        junction.add(operand);
    }
    junction.result()
}

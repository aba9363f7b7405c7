//! One change of access.

/// Direction of a change. Those that open something come first, so that a shortened report keeps them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Effect {
    /// Requests pass without a token.
    Public,
    Gains,
    Weaker,
    /// Weaker in one respect, and stricter in another.
    Changed,
    Loses,
    Stricter,
    /// An exception to a loss.
    Keeps,
}

impl Effect {
    /// Returns the effect of other conditions; `None` if they mean the same.
    pub const fn of_conditions(is_weaker: bool, is_stricter: bool) -> Option<Self> {
        match (is_weaker, is_stricter) {
            (true, true) => Some(Self::Changed),
            (true, false) => Some(Self::Weaker),
            (false, true) => Some(Self::Stricter),
            (false, false) => None,
        }
    }

    pub const fn label(self) -> &'static str {
        match self {
            Self::Public => "Public",
            Self::Gains => "Gains",
            Self::Weaker => "Weaker",
            Self::Changed => "Changed",
            Self::Loses => "Loses",
            Self::Stricter => "Stricter",
            Self::Keeps => "Keeps",
        }
    }
}

pub struct Finding {
    pub effect: Effect,
    /// Who and what, in Markdown.
    pub text: String,
}

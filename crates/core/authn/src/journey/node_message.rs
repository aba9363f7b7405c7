//! Messages of built-in nodes that the login page translates, or the audit trail classifies.
//!
//! A node leaves its message in the shared state, as `errorMessage`. Scripts read and replace it there, and the next step
//! may run on a node of another release, so the state has only the text.

/// A message with which a built-in node explains a failure to the caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeMessage {
    /// Another user has the name.
    NameTaken,
    /// The account to change is inactive.
    NotActive,
    /// The user has not signed in at the provider.
    ProviderFailed,
    /// The provider has not verified a second factor.
    ProviderFactorMissing,
    /// The user has signed in at the provider, but its SCIM client has provisioned no account for that login.
    NotProvisioned,
}

impl NodeMessage {
    const ALL: [Self; 5] =
        [Self::NameTaken, Self::NotActive, Self::ProviderFailed, Self::ProviderFactorMissing, Self::NotProvisioned];

    /// Returns the text for the shared state, and for REST responses.
    pub const fn text(self) -> &'static str {
        match self {
            Self::NameTaken => "This user name is taken.",
            Self::NotActive => "This account is not active.",
            Self::ProviderFailed => "The other provider did not confirm who you are.",
            Self::ProviderFactorMissing => "Your identity provider did not confirm a recent second factor.",
            Self::NotProvisioned => {
                "Your organization manages your account, and this login does not lead to it. Ask an administrator."
            }
        }
    }

    /// Returns the message that has exactly this text.
    pub fn with_text(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|message| message.text() == text)
    }
}

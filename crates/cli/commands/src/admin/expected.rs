//! Preconditions of writes (RFC 9110 §13.1).

/// State that a resource must have for a write to succeed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Expected {
    /// Any state.
    #[default]
    Any,
    /// It does not exist.
    Absent,
    /// It has this revision.
    Revision(String),
}

impl Expected {
    pub(super) fn header(&self) -> Option<(&str, &str)> {
        match self {
            Self::Any => None,
            Self::Absent => Some(("If-None-Match", "*")),
            Self::Revision(revision) => Some(("If-Match", revision)),
        }
    }
}

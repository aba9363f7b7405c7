//! The callbacks of one step, with the title and description of its page.

use super::callback::Callback;

/// Step to be shown to the user.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Prompt {
    /// Callbacks to answer.
    pub callbacks: Vec<Callback>,
    /// Identifies the step for the client application.
    pub stage: Option<String>,
    /// Title of the page.
    pub header: Option<String>,
    /// Text below the title.
    pub description: Option<String>,
    /// Whether callbacks contain their index (`_id`).
    pub from_page: bool,
}

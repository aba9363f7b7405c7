//! What the caller has typed that could name a user. The server cannot see how a script arrives at a user, so a proof
//! follows a script only if the caller had no way to choose that user.

use serde::{Deserialize, Serialize};

/// Largest number of recorded values that scripts have set.
const MAX_SCRIPT_VALUES: usize = 16;

/// Texts of the caller that the state of a journey may hold, except passwords.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
enum Texts {
    /// None.
    #[default]
    None,
    /// One, in `username`. The next name replaces it.
    Name,
    /// One, which may be anywhere in the state.
    One,
    /// More than one.
    Several,
}

/// The caller's input, and its relation to the last proof of a script.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CallerInput {
    texts: Texts,
    /// Whether a script has verified a first factor, and the caller has entered nothing since.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_verified: bool,
    /// Values that such a script has put into `objectAttributes`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    script_values: Vec<String>,
}

impl CallerInput {
    /// Whether the caller has typed nothing that could name a user.
    pub fn is_empty(&self) -> bool {
        self.texts == Texts::None
    }

    /// Whether a name that the journey derives now can only come from the name that a script has verified.
    pub fn is_only_verified_name(&self) -> bool {
        self.is_verified && self.texts != Texts::Several
    }

    /// Whether the script that has verified a first factor has set this value.
    pub fn is_from_script(&self, value: &str) -> bool {
        self.script_values.iter().any(|known| known == value)
    }

    /// Records a collected user name. `is_repeated` tells whether the journey had that name already.
    pub fn note_name(&mut self, is_repeated: bool) {
        self.texts = match self.texts {
            Texts::None | Texts::Name => Texts::Name,
            Texts::One if is_repeated => Texts::One,
            Texts::One | Texts::Several => Texts::Several,
        };
        self.is_verified = false;
        self.script_values.clear();
    }

    /// Records that the name may have been copied, so that the next one does not replace it everywhere.
    pub fn note_copy(&mut self) {
        if self.texts == Texts::Name {
            self.texts = Texts::One;
        }
    }

    /// Records that the caller may have typed anything.
    pub fn note_unknown(&mut self) {
        self.texts = Texts::Several;
    }

    /// Records that the caller has answered a node that does more than ask for a confirmation.
    pub(super) fn note_answer(&mut self) {
        self.is_verified = false;
    }

    /// Records a text among the answers. `is_for_script` tells whether a script gets it.
    pub(super) fn note_text(&mut self, is_for_script: bool) {
        self.texts = if self.is_empty() { Texts::One } else { Texts::Several };
        if is_for_script {
            self.script_values.clear();
        }
    }

    /// Records that a script has verified a first factor, and has put these values of its own into `objectAttributes`.
    pub fn note_script_proof(&mut self, values: Vec<String>) {
        self.script_values.extend(values);
        self.script_values.truncate(MAX_SCRIPT_VALUES);
        self.is_verified = true;
    }
}

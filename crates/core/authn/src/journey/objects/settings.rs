//! Settings of a realm for its users in journeys (service `managedUsers`): terms and conditions, security questions, and
//! what journeys may write. AM keeps this in the configuration of its identity management.
//!
//! | attribute            | rule                                                                    |
//! |----------------------|-------------------------------------------------------------------------|
//! | `termsVersion`       | version that users have to accept; without it there are no terms        |
//! | `termsDate`          | when it was published                                                   |
//! | `terms`              | its text by language                                                    |
//! | `questions`          | predefined security questions: `1\|en\|What was your first pet called?` |
//! | `answersToDefine`    | number of answers that users give in advance                            |
//! | `answersToVerify`    | number of them that are asked for                                       |
//! | `answerAttempts`     | wrong answers in a row until only another way is left; 0 for no limit   |
//! | `writableAttributes` | attributes that journeys may write, besides those that users may write  |
//! | `passwordDirectory`  | module of type `ldap` whose directory verifies the passwords of users   |

use quorate_app::{
    app::AppState,
    state::{
        attributes::{canonical, writable_in_journeys},
        layers::{Layers, MANAGED_USERS},
        user_profile,
    },
};
use quorate_raft::RealmPath;
use serde_json::{Map, Value};

/// Id of the service.
pub const SERVICE: &str = MANAGED_USERS;

/// Longest text of a question, bytes.
const MAX_QUESTION_BYTES: usize = 1000;

/// Settings of a realm.
pub struct UserSettings(Layers);

/// Active terms and conditions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Terms<'s> {
    /// Their version.
    pub version: &'s str,
    /// When they were published; may be empty.
    pub date: &'s str,
    /// Text by language.
    pub text: &'s Map<String, Value>,
}

/// Predefined security question.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Question {
    /// Its id in profiles.
    pub id: String,
    /// Text by language.
    pub text: Map<String, Value>,
}

/// Returns id, language and text of a question.
fn parts(entry: &str) -> Option<(&str, &str, &str)> {
    let (id, rest) = entry.split_once('|')?;
    let (locale, text) = rest.split_once('|')?;
    let fits = !id.is_empty() && id.len() <= 64 && !locale.is_empty() && !text.trim().is_empty();
    (fits && text.len() <= MAX_QUESTION_BYTES).then_some((id, locale, text))
}

/// Whether `entry` is a question: id, language, text.
pub fn is_question(entry: &str) -> bool {
    parts(entry).is_some()
}

/// Whether journeys may be allowed to write this attribute. The status of an account, the names that other providers
/// know it by, and the keys of things decide who can log in.
pub fn is_writable(name: &str) -> bool {
    const NEVER: [&str; 6] = [
        user_profile::STATUS.name,
        user_profile::ALIASES.name,
        user_profile::UID.name,
        user_profile::THING_TYPE.name,
        user_profile::THING_KEYS.name,
        user_profile::THING_CLIENT.name,
    ];
    canonical(name).is_some_and(|known| !NEVER.contains(&&*known))
}

impl UserSettings {
    /// Reads the settings of a realm.
    pub fn of(app: &AppState, realm: &RealmPath) -> Self {
        Self(Layers::of(app.views(), realm, SERVICE))
    }

    fn text(&self, name: &str) -> &str {
        self.0.value("", name).and_then(Value::as_str).unwrap_or_default()
    }

    fn texts(&self, name: &str) -> impl Iterator<Item = &str> {
        self.0.value("", name).and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str)
    }

    fn number(&self, name: &str, default: usize) -> usize {
        let number = self.0.value("", name).and_then(Value::as_u64).and_then(|number| usize::try_from(number).ok());
        number.unwrap_or(default)
    }

    /// Returns the terms that users have to accept, if there are any.
    pub fn terms(&self) -> Option<Terms<'_>> {
        let text = self.0.value("", "terms").and_then(Value::as_object).filter(|text| !text.is_empty())?;
        let version = self.text("termsVersion");
        (!version.is_empty()).then(|| Terms { version, date: self.text("termsDate"), text })
    }

    /// Returns the name of the module whose directory has the users' passwords, if they are not stored here.
    pub fn password_directory(&self) -> Option<&str> {
        Some(self.text("passwordDirectory")).filter(|name| !name.is_empty())
    }

    /// Returns the predefined questions.
    pub fn questions(&self) -> Vec<Question> {
        let mut questions: Vec<Question> = Vec::new();
        for (id, locale, text) in self.texts("questions").filter_map(parts) {
            match questions.iter_mut().find(|question| question.id == id) {
                Some(question) => drop(question.text.insert(locale.to_owned(), text.into())),
                None => {
                    let text = Map::from_iter([(locale.to_owned(), text.into())]);
                    questions.push(Question { id: id.to_owned(), text });
                }
            }
        }
        questions
    }

    /// Returns the number of answers that users give in advance.
    pub fn answers_to_define(&self) -> usize {
        self.number("answersToDefine", 2).clamp(1, crate::questions::MAX_QUESTIONS)
    }

    /// Returns the number of answers that are asked for.
    pub fn answers_to_verify(&self) -> usize {
        self.number("answersToVerify", 1).clamp(1, self.answers_to_define())
    }

    /// Returns the number of wrong answers in a row after which no more are accepted.
    pub fn answer_attempts(&self) -> Option<usize> {
        Some(self.number("answerAttempts", 0)).filter(|attempts| *attempts > 0)
    }

    /// Whether journeys may write an attribute that users may not write.
    pub fn may_write(&self, name: &str) -> bool {
        is_writable(name) && writable_in_journeys(&self.0).any(|known| known.eq_ignore_ascii_case(name))
    }
}

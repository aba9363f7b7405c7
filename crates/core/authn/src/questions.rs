//! Security questions for forgotten passwords. An answer is a secret like a password, so only its hash is stored (G5).

use quorate_app::state::{consensus::Unavailable, user_profile};
use quorate_base::text::spelling;
use quorate_crypto::passwords::{NewPasswordError, Passwords, is_secret};
use serde_json::{Value, json};

/// Attribute of a user with the questions and hashes of the answers.
pub const QUESTIONS: &str = user_profile::QUESTIONS.name;

/// Maximum number of security questions of a user, and maximum size of each text in bytes.
pub const MAX_QUESTIONS: usize = 32;
const MAX_TEXT: usize = 1024;

/// Members of a security question.
const MEMBERS: [&str; 3] = ["answer", "customQuestion", "questionId"];

/// Returns a text without letter case, blanks and punctuation, in which questions and answers are compared.
pub fn normalize(text: &str) -> String {
    let letters: String = text.to_lowercase().chars().filter(|c| c.is_alphanumeric()).collect();
    // An answer may consist of nothing but signs.
    let compared = if letters.is_empty() { text.trim().to_lowercase() } else { letters };
    spelling::composed(&compared).into_owned()
}

/// Returns the stored form of a question with its answer; `None` if it is invalid.
///
/// # Errors
/// If the answer cannot be hashed now.
pub async fn stored(passwords: &Passwords, question: &Value) -> Result<Option<Value>, Unavailable> {
    let Some(members) = question.as_object() else { return Ok(None) };
    let text = |name: &str| members.get(name).and_then(Value::as_str).filter(|text| !text.trim().is_empty());
    let is_known = |(name, value): (&String, &Value)| {
        MEMBERS.contains(&name.as_str())
            && value.as_str().is_some_and(|text| !text.is_empty() && text.len() <= MAX_TEXT)
    };
    let (Some(answer), true) = (text("answer").map(normalize), members.iter().all(is_known)) else { return Ok(None) };
    let of = match (text("questionId"), text("customQuestion")) {
        (Some(id), None) => ("questionId", id),
        (None, Some(custom)) => ("customQuestion", custom),
        (None, None) | (Some(_), Some(_)) => return Ok(None),
    };
    if !is_secret(&answer) {
        return Ok(None);
    }
    let (name, question) = of;
    match passwords.hash(&answer).await {
        Ok(hash) => Ok(Some(json!({name: question, "answer": hash}))),
        Err(NewPasswordError::Overloaded(overloaded)) => Err(overloaded.into()),
        Err(NewPasswordError::Hash(_) | NewPasswordError::Unusable(..) | NewPasswordError::Mask) => Ok(None),
    }
}

/// Whether `answer` is the one that belongs to a stored question.
///
/// # Errors
/// If it cannot be checked now.
pub async fn verify(passwords: &Passwords, question: &Value, answer: &str) -> Result<bool, Unavailable> {
    let verifier = question.get("answer").and_then(Value::as_str);
    if passwords.verify(verifier, &normalize(answer)).await? {
        return Ok(true);
    }
    // Older versions only ignored letter case.
    Ok(passwords.verify(verifier, &answer.to_lowercase()).await?)
}

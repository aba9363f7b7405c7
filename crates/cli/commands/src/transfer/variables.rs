//! What a template has in place of a secret or password. Each reader of the file knows such a text.

use quorate_crypto::password_schemes::is_mask;
use regex::RegexSet;
use std::sync::LazyLock;

/// Name of a variable. One with digits and both letter cases is more likely a password.
const NAME: &str = r"(?:[A-Z][A-Z0-9_.:-]*|[A-Za-z][A-Za-z_.:-]*|[a-z][a-z0-9]*[_.:-][a-z0-9_.:-]*)";

const FORMS: [&str; 9] = [
    // These can be a part of a text.
    r"[$&#%]\{.+\}|\$\(.+\)|\{\{.+\}\}|<%.+%>",
    r"^\$(?:[A-Z_][A-Z0-9_]*|[a-z]+_[a-z0-9_]+|env:.+)$",
    r"^<+[\w .:/#-]+>+$",
    r"^(?:\[+ ?NAME ?\]+|\{NAME\}|\(\(NAME\)\))$",
    r"^%+NAME%+$",
    r"^@+NAME@+$",
    r"^\?NAME\?$",
    r"^(?:__NAME__|#+NAME#+|\$NAME\$)$",
    // References to stores of secrets.
    r"^(?:ENC[\[(]|vault:|op://|ref\+\w+://)",
];

static VARIABLES: LazyLock<Option<RegexSet>> =
    LazyLock::new(|| RegexSet::new(FORMS.map(|form| form.replace("NAME", NAME))).ok());

/// Parts of texts that ask for a secret, or say that it was taken out. They have only their letters.
const PROMPTS: [&str; 7] =
    ["placeholder", "changeme", "replaceme", "redacted", "yoursecret", "yourclientsecret", "secrethere"];

/// Whether a text is or contains a variable of a template.
pub fn is_variable(text: &str) -> bool {
    VARIABLES.as_ref().is_none_or(|forms| forms.is_match(text.trim()))
}

/// Whether a text stands for the secret of a client.
pub fn is_no_secret(text: &str) -> bool {
    let letters: String = text.chars().filter(char::is_ascii_alphanumeric).map(|c| c.to_ascii_lowercase()).collect();
    text.trim().is_empty() || is_mask(text) || is_variable(text) || PROMPTS.iter().any(|word| letters.contains(word))
}

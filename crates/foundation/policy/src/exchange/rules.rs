//! Rules for token exchange as a JSON document:
//!
//! ```json
//! {"resources": [{"patterns": ["https://invoices.acme.test/*"], "audience": "invoices", "scopes": ["invoices:read"],
//!   "expirationSeconds": 900, "allowedActors": ["bob"], "additionalClaims": {"costCentre": 4711}}]}
//! ```
//!
//! | requirement                                          | implemented in      |
//! |------------------------------------------------------|---------------------|
//! | a pattern matches as a whole, or up to its first `*` | [`ExchangeRules::matching`] |
//! | a requested audience matches without a resource      | [`ExchangeRules::matching`] |
//! | no prefix matches a URL that may lead elsewhere      | `is_unambiguous`    |
//! | patterns that match more than they seem to           | [`ExchangeRules::warnings`] |

use super::{MAX_NAME, Malformed, RequestedExchange, Rule};
use crate::{
    members::{Members, WrongType},
    trie::Trie,
};
use serde_json::Value;
use std::collections::{BTreeSet, HashMap};

/// Maximum number of rules, and of patterns of one rule.
const MAX_ENTRIES: usize = 10_000;

/// Compiled document. The time of a lookup depends on the rules that match, not on all of them.
#[derive(Debug, Default)]
pub struct ExchangeRules {
    rules: Vec<Rule>,
    /// Rules by audience.
    audiences: HashMap<String, Vec<usize>>,
    /// Rules by complete pattern.
    patterns: HashMap<String, Vec<usize>>,
    /// Text before the first `*` of a pattern, with its rule. The tree shortens long keys, so the text is repeated.
    prefixes: Trie<Vec<(String, usize)>>,
    warnings: Vec<String>,
}

impl ExchangeRules {
    /// Compiles a document.
    ///
    /// # Errors
    /// For everything that the document would not do as written. The message names the member.
    pub fn compile(document: &Value) -> Result<Self, Malformed> {
        let members = Members::of(document, "rules")?;
        if let Some(stranger) = members.stranger(&[&["resources", "configOverridePath"]]) {
            return Err(Malformed(format!("Unrecognized member '{}'", super::excerpt(stranger))));
        }
        if members.text("configOverridePath")?.is_some_and(|path| !path.is_empty()) {
            return Err(Malformed("Member 'configOverridePath' must be empty: rules are not read from files".into()));
        }
        let rules = members.values("resources")?.ok_or(WrongType { member: "resources", expected: "an array" })?;
        if rules.len() > MAX_ENTRIES {
            return Err(Malformed(format!("Member 'resources' has more than {MAX_ENTRIES} entries")));
        }
        let mut compiled = Self::default();
        for (at, rule) in rules.iter().enumerate() {
            compiled.add(rule).map_err(|error| Malformed(format!("resources[{at}]: {error}")))?;
        }
        Ok(compiled)
    }

    fn add(&mut self, rule: &Value) -> Result<(), Malformed> {
        let parsed = Rule::parse(rule)?;
        let patterns = Members::of(rule, "rule")?.texts("patterns")?.unwrap_or_default();
        let wrong = |pattern: &String| pattern.is_empty() || pattern.len() > MAX_NAME;
        if patterns.len() > MAX_ENTRIES || patterns.iter().any(wrong) {
            let expected = "an array of at most 10000 strings with 1 to 2048 bytes";
            return Err(WrongType { member: "patterns", expected }.into());
        }
        let at = self.rules.len();
        for pattern in patterns {
            if let Some(warning) = warning(&pattern) {
                self.warnings.push(format!("resources[{at}]: pattern '{pattern}' {warning}"));
            }
            if let Some((prefix, _)) = pattern.split_once('*') {
                self.prefixes.entry(prefix.as_bytes()).push((prefix.to_owned(), at));
            }
            self.patterns.entry(pattern).or_default().push(at);
        }
        self.audiences.entry(parsed.audience.clone()).or_default().push(at);
        self.rules.push(parsed);
        Ok(())
    }

    /// Returns the rules that match `wanted`, in the order of the document. A `*` in a request is an ordinary character.
    pub fn matching(&self, wanted: &RequestedExchange) -> impl Iterator<Item = &Rule> {
        let mut found = BTreeSet::<usize>::new();
        for audience in &wanted.audiences {
            found.extend(self.audiences.get(audience).into_iter().flatten());
        }
        for resource in &wanted.resources {
            found.extend(self.patterns.get(resource).into_iter().flatten());
            if is_unambiguous(resource) {
                self.prefixes.visit(resource.as_bytes(), |entries| {
                    let matching = entries.iter().filter(|(prefix, _)| resource.starts_with(prefix.as_str()));
                    found.extend(matching.map(|(_, rule)| rule));
                });
            }
        }
        found.into_iter().filter_map(|at| self.rules.get(at))
    }

    /// Returns what an author should know: patterns that match more than they seem to.
    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }
}

/// Whether every server reads the path and host of `resource` as they are written. `..`, backslashes, fragments and user
/// names can lead to another place than the beginning of the URL says. Servers may decode a path before they read it,
/// and ignore parameters behind `;`.
fn is_unambiguous(resource: &str) -> bool {
    let decoded = resource.to_ascii_lowercase().replace("%2e", ".").replace("%2f", "/").replace("%5c", "\\");
    let mut segments = decoded.split(['/', '?']).map(|segment| segment.split(';').next());
    let authority = resource.split_once("://").and_then(|(_, rest)| rest.split(['/', '?']).next());
    !decoded.contains(|c: char| c == '\\' || c == '#' || c.is_control())
        && !segments.any(|segment| segment == Some(".."))
        && !authority.is_some_and(|authority| authority.contains('@'))
}

fn warning(pattern: &str) -> Option<&'static str> {
    let (prefix, ignored) = pattern.split_once('*')?;
    let host = prefix.split_once("://").map(|(_, host)| host);
    if ["https://", "http://"].iter().any(|scheme| scheme.starts_with(prefix)) {
        Some("matches every host")
    } else if host.is_some_and(|host| !host.contains(['/', '?']) && !host.ends_with(':')) {
        Some("also matches other hosts whose names begin like this one: put a '/' before the '*'")
    } else if !ignored.trim_matches(['*', '/']).is_empty() {
        Some("matches whatever begins like it: the text behind its first '*' is ignored")
    } else {
        None
    }
}

#[cfg(test)]
mod tests;

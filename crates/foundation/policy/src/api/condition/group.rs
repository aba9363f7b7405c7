//! The `group` of a condition: one group, or a name that is formed from parameters of the path.

use super::Parameter;
use crate::api::field::{Field, Result};
use std::{borrow::Cow, fmt, mem, sync::Arc};

/// The group that a condition requires. It is displayed as it is declared, where `{{` and `}}` stand for braces.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GroupName {
    /// One group: its name in a request, and its id in a stored declaration.
    Fixed(Arc<str>),
    /// The group that has the resulting name at the time of a check.
    Template(GroupTemplate),
}

/// A group name with parameters, such as `tenant-{tenant}`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupTemplate {
    /// Never empty, so that a caller cannot name just any group of which it is a member.
    prefix: String,
    /// Each parameter with the text after it. Only the last text may be empty.
    parts: Vec<(Parameter, String)>,
}

impl GroupName {
    pub(super) fn parse(field: &Field<'_>, parameters: &[&str]) -> Result<Self> {
        let name = field.name()?;
        let Some((mut texts, names)) = split(&name) else {
            return field.invalid("has a single brace; write a parameter as `{name}`, and a brace as `{{` or `}}`");
        };

        let prefix = texts.remove(0);
        if names.is_empty() {
            return Ok(Self::Fixed(prefix.into()));
        }
        if prefix.trim().is_empty() {
            return field.invalid(
                "must begin with fixed text, such as `tenant-{tenant}`; otherwise a caller could name any of its groups",
            );
        }
        if texts.iter().rev().skip(1).any(String::is_empty) {
            return field.invalid("has two parameters without text between them; separate them, such as by `:`");
        }

        let part = |(name, text): (&str, String)| Ok((Parameter::find(field, name, parameters)?, text));
        let parts = names.into_iter().zip(texts).map(part).collect::<Result<_>>()?;
        Ok(Self::Template(GroupTemplate { prefix, parts }))
    }

    /// Whether all its parameters are among the first `count` of the path.
    pub(super) fn uses_only_first(&self, count: usize) -> bool {
        match self {
            Self::Fixed(_) => true,
            Self::Template(template) => template.parts.iter().all(|(parameter, _)| parameter.position < count),
        }
    }
}

/// Returns the texts before, between and after the parameters, and the names of these. `None` if a brace is unmatched.
fn split(template: &str) -> Option<(Vec<String>, Vec<&str>)> {
    let mut texts = Vec::new();
    let mut names = Vec::new();
    let mut text = String::new();
    let mut rest = template;

    while let Some(at) = rest.find(['{', '}']) {
        let (before, from_brace) = rest.split_at(at);
        text.push_str(before);

        if from_brace.starts_with("{{") || from_brace.starts_with("}}") {
            text.push_str(&from_brace[..1]);
            rest = &from_brace[2..];
        } else {
            let (name, after) = from_brace.strip_prefix('{')?.split_once('}')?;
            names.push(name);
            texts.push(mem::take(&mut text));
            rest = after;
        }
    }

    text.push_str(rest);
    texts.push(text);
    Some((texts, names))
}

impl GroupTemplate {
    /// Returns the fixed text with which all its names begin.
    pub fn prefix(&self) -> &str {
        &self.prefix
    }

    /// Returns the name for a request. `value` returns the value of the parameter with a name.
    ///
    /// `None` if a value is missing or empty, or if other values could give the same name: `a-b` and `c` in
    /// `team-{x}-{y}` would name the group that is meant for `a` and `b-c`.
    pub fn expand<'v>(&self, value: impl Fn(&str) -> Option<Cow<'v, str>>) -> Option<String> {
        let mut name = String::with_capacity(self.prefix.len() + 64);
        name.push_str(&self.prefix);
        for (parameter, text) in &self.parts {
            name.push_str(&value(&parameter.name).filter(|value| !value.is_empty())?);
            name.push_str(text);
        }

        let ((_, suffix), separated) = self.parts.split_last()?;
        let variable = &name[self.prefix.len()..name.len() - suffix.len()];
        let is_unambiguous = separated.iter().all(|(_, separator)| {
            let declared: usize = separated.iter().map(|(_, text)| occurrences(text, separator)).sum();
            occurrences(variable, separator) == declared
        });
        is_unambiguous.then_some(name)
    }

    /// Whether a group's name has exactly these values. Only the fixed text may differ in letter case: groups are found
    /// in any case, but an API may take `ACME` for another object than `acme`.
    pub fn matches<'v>(&self, name: &str, value: impl Fn(&str) -> Option<Cow<'v, str>>) -> bool {
        let Some(start) = after_text(name, &self.prefix) else { return false };

        let rest = self
            .parts
            .iter()
            .try_fold(start, |rest, (parameter, text)| after_text(rest.strip_prefix(&*value(&parameter.name)?)?, text));
        rest == Some("")
    }
}

/// Counts also those that overlap.
fn occurrences(text: &str, part: &str) -> usize {
    text.as_bytes().windows(part.len()).filter(|window| window.eq_ignore_ascii_case(part.as_bytes())).count()
}

fn after_text<'n>(name: &'n str, text: &str) -> Option<&'n str> {
    let (start, rest) = name.split_at_checked(text.len())?;
    start.eq_ignore_ascii_case(text).then_some(rest)
}

impl fmt::Display for GroupName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let escaped = |text: &str| text.replace('{', "{{").replace('}', "}}");

        match self {
            Self::Fixed(name) => formatter.write_str(&escaped(name)),
            Self::Template(GroupTemplate { prefix, parts }) => {
                formatter.write_str(&escaped(prefix))?;
                parts
                    .iter()
                    .try_for_each(|(parameter, text)| write!(formatter, "{{{}}}{}", parameter.name, escaped(text)))
            }
        }
    }
}

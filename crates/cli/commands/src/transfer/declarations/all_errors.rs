//! Finds all errors of an object with a check that stops at the first, such as a parser or the server.
//!
//! The invalid part is left out, and the rest is checked again. Errors that only follow from leaving it out are not
//! reported. So each rule stays in its parser, and a stored object is never loaded by code that continues after an error.

use quorate_crest::Object;
use quorate_files::InvalidField;
use regex::{Captures, Regex};
use serde_json::Value;
use std::{collections::BTreeSet, sync::LazyLock};

/// Maximum number of errors that are reported for one object.
const MAX_ERRORS: usize = 50;

/// Maximum number of checks of one object.
const MAX_CHECKS: usize = 5 * MAX_ERRORS;

/// Returns the result of `check` for `body`.
///
/// # Errors
/// The invalid fields, with their paths in `body`. There is at least one.
pub fn check<T>(
    body: &Object,
    mut check: impl FnMut(Object) -> Result<T, InvalidField>,
) -> Result<T, Vec<InvalidField>> {
    let mut error = match check(body.clone()) {
        Ok(result) => return Ok(result),
        Err(error) => error,
    };

    let mut rest = Remainder { whole: body.clone().into(), removed: BTreeSet::new(), lacks_scopes: false };
    let mut errors = Vec::new();
    for _ in 0..MAX_CHECKS {
        let place = rest.locate(&error.field);
        if !rest.has_caused(&place) {
            errors.push(InvalidField { field: place.field(), problem: rest.renumbered(&error.problem) });
        }

        if !place.path.is_empty() {
            rest.removed.insert(place.path);
        } else if place.absent == "scopes" && !rest.lacks_scopes {
            rest.lacks_scopes = true;
        } else {
            return Err(errors);
        }

        error = match check(rest.body()) {
            Ok(_) => return Err(errors),
            Err(_) if errors.len() == MAX_ERRORS => break,
            Err(next) => next,
        };
    }

    errors.push(InvalidField {
        field: "body".to_owned(),
        problem: "may have more errors; correct these first".to_owned(),
    });
    Err(errors)
}

/// Returns errors on one line.
pub fn joined(errors: &[InvalidField]) -> String {
    errors.iter().map(|error| format!("{}: {}", error.field, error.problem)).collect::<Vec<_>>().join(". ")
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Step {
    Key(String),
    Index(usize),
}

/// The subject of an error.
struct Place<'f> {
    /// Path in the whole object of the innermost value that the remainder has.
    path: Vec<Step>,
    /// That value, if it is a string.
    text: Option<String>,
    /// The rest of the field, which the remainder lacks, such as `.scopes`.
    absent: &'f str,
}

impl Place<'_> {
    fn field(&self) -> String {
        let step = |step: &Step| match step {
            Step::Key(key) => format!(".{key}"),
            Step::Index(index) => format!("[{index}]"),
        };
        let path: String = self.path.iter().map(step).collect();

        format!("{}{}", path.strip_prefix('.').unwrap_or(&path), self.absent)
    }
}

/// An object without the parts that had errors.
struct Remainder {
    whole: Value,
    removed: BTreeSet<Vec<Step>>,
    /// Whether it is an API without valid scopes. It gets a substitute, so that its other fields are checked.
    lacks_scopes: bool,
}

impl Remainder {
    fn body(&self) -> Object {
        let Value::Object(mut body) = self.copy(&self.whole, &[]) else { return Object::new() };

        if self.lacks_scopes {
            body.insert("scopes".to_owned(), Value::from(vec!["substitute"]));
        }
        body
    }

    fn copy(&self, value: &Value, path: &[Step]) -> Value {
        let child = |step, value| Some(self.copy(value, &self.child(path, step)?));

        match value {
            _ if !self.has_lost_part_of(path) => value.clone(),
            Value::Array(elements) => {
                elements.iter().enumerate().filter_map(|(index, element)| child(Step::Index(index), element)).collect()
            }
            Value::Object(members) => members
                .iter()
                .filter_map(|(key, member)| Some((key.clone(), child(Step::Key(key.clone()), member)?)))
                .collect(),
            _ => value.clone(),
        }
    }

    /// Returns the path of a child, unless it was removed.
    fn child(&self, path: &[Step], step: Step) -> Option<Vec<Step>> {
        Some([path, &[step]].concat()).filter(|child| !self.removed.contains(child))
    }

    fn has_lost_part_of(&self, path: &[Step]) -> bool {
        self.removed.iter().any(|removed| removed.starts_with(path))
    }

    /// Finds a field of the remainder, such as `access[2].scopes`, in the whole object.
    fn locate<'f>(&self, field: &'f str) -> Place<'f> {
        let (mut path, mut value, mut absent) = (Vec::new(), &self.whole, field);
        while let Some(inner) = self.descend(&path, value, absent) {
            (path, value, absent) = inner;
        }

        Place { path, text: value.as_str().map(str::to_owned), absent }
    }

    /// Follows the first step of `field`. Returns the path and value of the child, and the rest of `field`.
    fn descend<'v, 'f>(
        &self,
        path: &[Step],
        value: &'v Value,
        field: &'f str,
    ) -> Option<(Vec<Step>, &'v Value, &'f str)> {
        let field = field.strip_prefix('.').unwrap_or(field);

        if let Value::Object(members) = value {
            // Keys may contain dots, so the longest one that matches is used.
            return members.iter().rev().find_map(|(key, member)| {
                let rest = field.strip_prefix(key.as_str()).filter(|it| it.is_empty() || it.starts_with(['.', '[']))?;
                Some((self.child(path, Step::Key(key.clone()))?, member, rest))
            });
        }

        let elements = value.as_array()?.iter().enumerate();
        let mut kept = elements.filter_map(|(index, element)| Some((self.child(path, Step::Index(index))?, element)));

        let (found, rest) = match field.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
            Some((position, rest)) => (kept.nth(position.parse().ok()?)?, rest),
            // An error names a scope by its name, also in a list.
            None => (kept.find(|(_, element)| !field.is_empty() && element.as_str() == Some(field))?, ""),
        };
        Some((found.0, found.1, rest))
    }

    /// Whether an error may be the result of a removal.
    fn has_caused(&self, place: &Place<'_>) -> bool {
        if place.path.is_empty() {
            return self.removed.contains([Step::Key(place.absent.to_owned())].as_slice());
        }

        let has_scopes = |step: &Step| matches!(step, Step::Key(key) if key == "scopes" || key == "anyOf");
        let scope = place.text.as_deref().filter(|_| place.path.iter().any(has_scopes));

        self.has_lost_part_of(&place.path) || scope.is_some_and(|name| self.lacks_scopes || self.has_lost_scope(name))
    }

    /// Whether the declaration of a scope was removed, to which rules and routes refer.
    fn has_lost_scope(&self, name: &str) -> bool {
        self.removed.iter().any(|path| match path.as_slice() {
            [Step::Key(field), Step::Key(scope)] => field == "scopes" && scope == name,
            [Step::Key(field), Step::Index(index)] => field == "scopes" && self.whole[field][index] == name,
            _ => false,
        })
    }

    /// Corrects the positions of the other elements that a message names, such as `routes[1]`.
    fn renumbered(&self, problem: &str) -> String {
        static ELEMENT: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new(r"[a-zA-Z]+\[[0-9]+\]").ok());
        let Some(element) = &*ELEMENT else { return problem.to_owned() };

        element.replace_all(problem, |found: &Captures<'_>| self.locate(&found[0]).field()).into_owned()
    }
}

//! Difference between two versions of an object, in lines for a reviewer. No line contains a secret.
//!
//! | value                          | lines                                         |
//! |--------------------------------|-----------------------------------------------|
//! | section or other object        | those of its members                          |
//! | list whose order means nothing | one for each entry that goes or comes         |
//! | text of a script               | those that go or come, with their numbers     |
//! | list of an API or an issuer    | entries that go or come, with their indexes   |
//! | secret                         | one, which says that it changes               |
//! | anything else                  | the former value, and the new one             |

use crate::transfer::{Kind, compare, references, scripts};
use quorate_app::audit::redact::names_secret;
use quorate_base::secret::REDACTED;
use quorate_crest::Object;
use serde_json::Value;
use std::collections::{BTreeSet, HashSet};

/// Maximum number of pairs of lines that are compared. Beyond it, the changed part of a text is shown as replaced.
const MAX_PAIRS: usize = 4 << 20;

/// Meaning of a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sign {
    /// Only the server has the value.
    Goes,
    /// Only the files have the value.
    Comes,
    /// The value differs, and is not shown.
    Differs,
}

/// Line of a difference.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    pub sign: Sign,
    /// Path of the attribute; for a text also the number of the line.
    pub place: String,
    pub value: String,
}

impl Line {
    /// Creates the line for a secret that differs.
    pub fn secret(place: String) -> Self {
        Self { sign: Sign::Differs, place, value: REDACTED.to_owned() }
    }
}

/// Compares two versions of an object as the server shows them.
pub fn between(kind: &Kind, before: &Object, after: &Object) -> Vec<Line> {
    let mut diff = Diff { kind, lines: Vec::new() };
    diff.members("", Some(before), Some(after));
    diff.lines
}

/// Lists the values of a new object, except defaults. Secrets are left to the server, which knows those that it stores.
pub fn of_new(kind: &Kind, defaults: Option<&Object>, body: &Object) -> Vec<Line> {
    let lines = between(kind, &Object::new(), body);
    let differing = defaults.map(|defaults| between(kind, defaults, body));
    let differing: Option<HashSet<String>> = differing.map(|lines| lines.into_iter().map(|line| line.place).collect());
    let is_set = |line: &Line| differing.as_ref().is_none_or(|places| places.contains(&line.place));
    lines.into_iter().filter(|line| line.sign == Sign::Comes && is_set(line)).collect()
}

/// Whether an object may have secrets.
pub fn has_secrets(body: &Object) -> bool {
    body.iter().any(|(name, value)| {
        let inner = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        (names_secret(name) && !value.is_null()) || inner.iter().filter_map(Value::as_object).any(has_secrets)
    })
}

/// Whether a value is not shown. Numbers and booleans are never secrets.
fn is_hidden(name: &str, value: &Value) -> bool {
    names_secret(name) && (value.is_string() || value.is_array())
}

/// Returns a value without the secrets in it.
fn redacted(value: &Value) -> Value {
    match value {
        Value::Array(items) => items.iter().map(redacted).collect(),
        Value::Object(members) => {
            let shown =
                |name: &str, value: &Value| if is_hidden(name, value) { REDACTED.into() } else { redacted(value) };
            members.iter().map(|(name, value)| (name.clone(), shown(name, value))).collect()
        }
        plain => plain.clone(),
    }
}

struct Diff<'k> {
    kind: &'k Kind,
    lines: Vec<Line>,
}

impl Diff<'_> {
    fn members(&mut self, path: &str, before: Option<&Object>, after: Option<&Object>) {
        let names: BTreeSet<&String> = before.into_iter().chain(after).flat_map(Object::keys).collect();
        for name in names {
            if path.is_empty() && (compare::is_meta(name) || self.kind.ignored.contains(&name.as_str())) {
                continue;
            }
            let [before, after] = [before, after].map(|object| {
                let member = object?.get(name)?;
                if self.kind.exact { compare::exact_value(name, member) } else { compare::value(member) }
            });
            if before != after {
                self.attribute(format!("{path}{name}"), name, before, after);
            }
        }
    }

    fn attribute(&mut self, place: String, name: &str, before: Option<&Value>, after: Option<&Value>) {
        let all = |test: fn(&Value) -> bool| before.into_iter().chain(after).all(test);
        let has_entries = all(Value::is_array) && !all(|list| list.as_array().is_some_and(Vec::is_empty));
        let is_encoded = matches!((self.kind.member, name), ("script", "script") | ("variable", "valueBase64"));
        // In APIs and issuers, names may be those of scopes, and key sets are public.
        let may_be_secret = !self.kind.exact || references::is_secret(self.kind, &place);
        if may_be_secret && before.into_iter().chain(after).any(|value| is_hidden(name, value)) {
            self.lines.push(Line::secret(place));
        } else if all(Value::is_object) {
            self.members(&format!("{place}/"), before.and_then(Value::as_object), after.and_then(Value::as_object));
        } else if is_encoded || (name == "script" && self.kind.member == "nodeTypes") {
            let text =
                |value: &Value| if is_encoded { scripts::text(value) } else { value.as_str().map(str::to_owned) };
            let [before, after] = [before, after].map(|value| value.and_then(text).unwrap_or_default());
            let [before, after]: [Vec<&str>; 2] = [&before, &after].map(|text| text.lines().collect());
            self.sequence(&|at| format!("{}:{}", name.trim_end_matches("Base64"), at + 1), &before, &after);
        } else if has_entries && self.kind.exact {
            let [before, after]: [Vec<String>; 2] = [before, after]
                .map(|list| list.and_then(Value::as_array).into_iter().flatten().map(Value::to_string).collect());
            let [before, after]: [Vec<&str>; 2] =
                [&before, &after].map(|list| list.iter().map(String::as_str).collect());
            self.sequence(&|at| format!("{place}[{at}]"), &before, &after);
        } else if has_entries && !self.kind.ordered {
            let [before, after]: [BTreeSet<String>; 2] = [before, after].map(|list| {
                list.and_then(Value::as_array).into_iter().flatten().map(|entry| redacted(entry).to_string()).collect()
            });
            for (sign, own, other) in [(Sign::Goes, &before, &after), (Sign::Comes, &after, &before)] {
                let line = |value: &String| Line { sign, place: place.clone(), value: value.clone() };
                self.lines.extend(own.difference(other).map(line));
            }
        } else {
            for (sign, value) in [(Sign::Goes, before), (Sign::Comes, after)] {
                self.lines.extend(value.map(|value| Line {
                    sign,
                    place: place.clone(),
                    value: redacted(value).to_string(),
                }));
            }
        }
    }

    /// Adds the entries that are not in the longest common subsequence of two lists. `place` names an index.
    fn sequence(&mut self, place: &dyn Fn(usize) -> String, before: &[&str], after: &[&str]) {
        let start = before.iter().zip(after).take_while(|(one, other)| one == other).count();
        let (before, after) = (&before[start..], &after[start..]);
        let end = before.iter().rev().zip(after.iter().rev()).take_while(|(one, other)| one == other).count();
        let (before, after) = (&before[..before.len() - end], &after[..after.len() - end]);
        let is_compared = before.len().saturating_mul(after.len()) <= MAX_PAIRS;
        // `common[i][j]` is the number of lines that `before[i..]` and `after[j..]` have in common.
        let mut common = Vec::new();
        if is_compared {
            common = vec![vec![0_u32; after.len() + 1]; before.len() + 1];
            for (i, one) in before.iter().enumerate().rev() {
                for (j, other) in after.iter().enumerate().rev() {
                    common[i][j] =
                        if one == other { common[i + 1][j + 1] + 1 } else { common[i + 1][j].max(common[i][j + 1]) };
                }
            }
        }
        let mut add = |sign, at: usize, line: &str| {
            self.lines.push(Line { sign, place: place(start + at), value: line.to_owned() });
        };
        let (mut i, mut j) = (0, 0);
        while i < before.len() || j < after.len() {
            if is_compared && before.get(i) == after.get(j) {
                (i, j) = (i + 1, j + 1);
            } else if i < before.len() && (j == after.len() || !is_compared || common[i + 1][j] >= common[i][j + 1]) {
                add(Sign::Goes, i, before[i]);
                i += 1;
            } else {
                add(Sign::Comes, j, after[j]);
                j += 1;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn shown(lines: Vec<Line>) -> Vec<String> {
        lines.into_iter().map(|Line { sign, place, value }| format!("{sign:?} {place} {value}")).collect()
    }

    fn lines(member: &str, before: Value, after: Value) -> Vec<String> {
        let [before, after] = [before, after].map(|value| value.as_object().cloned().expect("an object"));
        shown(between(Kind::of_member(member).expect("a kind"), &before, &after))
    }

    #[test]
    fn attributes_and_entries_of_lists() {
        let client = |rev: &str, scopes: Value, lifetime: u32| json!({"_rev": rev, "core": {"scopes": {"inherited": false, "value": scopes}, "lifetime": lifetime, "same": 1}});
        assert_eq!(
            lines("application", client("1", json!(["a", "b"]), 60), client("2", json!(["c", "a"]), 90)),
            ["Goes core/lifetime 60", "Comes core/lifetime 90", "Goes core/scopes \"b\"", "Comes core/scopes \"c\""]
        );
        let choices = lines("nodes", json!({"choices": ["a", "b"]}), json!({"choices": ["b", "a"]}));
        assert_eq!(choices, [r#"Goes choices ["a","b"]"#, r#"Comes choices ["b","a"]"#]);
    }

    #[test]
    fn an_empty_list_that_restricts_is_shown() {
        assert_eq!(lines("teams", json!({}), json!({"allowedGroups": [], "hosts": []})), ["Comes allowedGroups []"]);
    }

    #[test]
    fn scripts_line_by_line() {
        let [before, after] =
            ["a\nb\nc\nd\ne", "a\r\nx\r\nc\r\ne\r\nf"].map(|text| json!({"script": scripts::encoded(text)}));
        assert_eq!(
            lines("script", before, after),
            ["Goes script:2 b", "Comes script:2 x", "Goes script:4 d", "Comes script:5 f"]
        );
    }

    #[test]
    fn secrets_are_never_shown() {
        let body = |secret: &str| json!({"advanced": {"hashSalt": secret}, "servers": [{"apiKey": secret, "port": secret.len()}]});
        assert_eq!(
            lines("service", body("one"), body("other")),
            [
                "Differs advanced/hashSalt <redacted>",
                r#"Goes servers {"apiKey":"<redacted>","port":3}"#,
                r#"Comes servers {"apiKey":"<redacted>","port":5}"#,
            ]
        );
    }

    #[test]
    fn new_objects_without_their_defaults() {
        let [defaults, body] =
            [json!({"a": 1, "b": ["x"], "c": 3}), json!({"a": 1, "b": ["x", "y"], "userpassword": "s"})];
        let kind = Kind::of_member("application").expect("a kind");
        let lines = of_new(kind, defaults.as_object(), body.as_object().expect("an object"));
        assert_eq!(shown(lines), ["Comes b \"x\"", "Comes b \"y\""]);
    }
}

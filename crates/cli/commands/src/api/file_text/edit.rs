//! Changes one value in a YAML or JSON text. What does not change keeps its text, and elements take their comments along.

use super::{
    layout::{self, Collection, Element, Layout},
    one_line, quoted, rank, scalar,
};
use crate::transfer::yaml::{self, Node};
use serde_json::{Map, Value};

/// For each element of a new list, the index that it has in the former one.
type Origins<'o> = &'o [Option<usize>];

/// Returns `text` with `value` at `keys` in the document at `index`. If `value` is a list, `origins` may say which former
/// elements it has; otherwise these are the equal ones.
///
/// Returns `None` if the result, parsed again, would differ in anything else, as with an anchor that other values use.
pub(crate) fn with_value(
    text: &str,
    index: usize,
    keys: &[&str],
    value: &Value,
    origins: Option<Origins<'_>>,
) -> Option<String> {
    let former = parsed(text)?;
    let mut expected = former.clone();
    let mut target = expected.get_mut(index)?;
    for key in keys {
        if target.is_null() {
            *target = Value::Object(Map::new());
        }
        target = target.as_object_mut()?.entry(*key).or_insert(Value::Null);
    }
    *target = value.clone();

    let is_json = serde_json::from_str::<Value>(text).is_ok();
    let newline = if text.contains("\r\n") { "\r\n" } else { "\n" };
    let editor = Editor { text, newline, string: if is_json { quoted } else { scalar }, depth: keys.len(), origins };

    let layouts = layout::documents(text)?;
    let root = layouts.get(index)?;
    let document = editor.edited(root, &former[index], &expected[index], 0)?;
    let edited = [text.get(..root.range.start)?, document.as_str(), text.get(root.range.end..)?].concat();

    let is_right = is_same(&Value::Array(parsed(&edited)?), &Value::Array(expected))
        && (!is_json || serde_json::from_str::<Value>(&edited).is_ok());
    is_right.then_some(edited)
}

fn parsed(text: &str) -> Option<Vec<Value>> {
    Some(yaml::documents(text).ok()?.iter().map(Node::to_json).collect())
}

/// Whether two values are equal in a file, where numbers and booleans are text.
fn is_same(one: &Value, other: &Value) -> bool {
    match (one, other) {
        (Value::Array(one), Value::Array(other)) => {
            one.len() == other.len() && one.iter().zip(other).all(|(one, other)| is_same(one, other))
        }
        (Value::Object(one), Value::Object(other)) => {
            one.len() == other.len() && one.iter().all(|(key, one)| other.get(key).is_some_and(|it| is_same(one, it)))
        }
        (Value::String(text), typed @ (Value::Bool(_) | Value::Number(_)))
        | (typed @ (Value::Bool(_) | Value::Number(_)), Value::String(text)) => {
            text.parse::<Value>().is_ok_and(|read| read == *typed)
        }
        _ => one == other,
    }
}

/// An element of an edited collection.
struct Item {
    /// Index of the former element whose comments it has.
    origin: Option<usize>,
    text: String,
}

/// What stands around the elements of a collection, without commas.
struct Gaps {
    /// Before each element: line break, comment lines, indentation and dash.
    before: Vec<String>,
    /// The rest of each element's last line.
    after: Vec<String>,
    /// What follows that for the last one.
    end: String,
    has_final_comma: bool,
}

struct Editor<'t> {
    text: &'t str,
    newline: &'static str,
    string: fn(&str) -> String,
    /// Depth of the value that `origins` are for.
    depth: usize,
    origins: Option<Origins<'t>>,
}

impl Editor<'_> {
    /// Returns the text of `value` in the layout of `former`; `None` if that has none for it.
    fn edited(&self, layout: &Layout, former: &Value, value: &Value, depth: usize) -> Option<String> {
        if is_same(former, value) {
            return self.text.get(layout.range.clone()).map(str::to_owned);
        }

        let collection = layout.collection.as_ref().filter(|collection| !collection.elements.is_empty())?;
        let items = match (former, value) {
            (Value::Object(former), Value::Object(members)) => self.members(collection, former, members, depth + 1)?,
            (Value::Array(former), Value::Array(values)) => self.elements(collection, former, values, depth)?,
            _ => return None,
        };

        let opening = self.text.get(layout.range.start..collection.inner.start)?;
        let closing = self.text.get(collection.inner.end..layout.range.end)?;
        Some([opening, self.joined(collection, &items)?.as_str(), closing].concat())
    }

    fn members(
        &self,
        mapping: &Collection,
        former: &Map<String, Value>,
        members: &Map<String, Value>,
        depth: usize,
    ) -> Option<Vec<Item>> {
        let indentation = (!mapping.is_flow).then(|| self.indentation(mapping));
        let written = |key: &str| self.member(key, &members[key], indentation.as_deref());

        let is_written = |key: &str| mapping.elements.iter().any(|element| element.key.as_deref() == Some(key));
        let is_inherited = |key: &str| former.get(key).is_some_and(|inherited| is_same(inherited, &members[key]));
        let mut added: Vec<&str> =
            members.keys().map(String::as_str).filter(|key| !is_written(key) && !is_inherited(key)).collect();
        added.sort_by_key(|key| rank(key));
        let mut added = added.into_iter();

        let mut items = Vec::new();
        for (index, Element { key, start, value: layout }) in mapping.elements.iter().enumerate() {
            let key = key.as_deref()?;
            let text = match (former.get(key), members.get(key)) {
                // The merge key.
                (None, _) => Some(self.text.get(*start..layout.range.end)?.to_owned()),
                (Some(former), Some(value)) => Some(match self.edited(layout, former, value, depth) {
                    Some(edited) => [self.text.get(*start..layout.range.start)?, edited.as_str()].concat(),
                    None => written(key),
                }),
                // Another member takes its place, as `anyOf` that of `scopes`.
                (Some(_), None) => added.next().map(written),
            };
            items.extend(text.map(|text| Item { origin: Some(index), text }));
        }

        for key in added {
            // Lines that are appended to a file must not end up below a key that `apply` ignores.
            let at = if key.starts_with("x-") { 0 } else { items.len() };
            items.insert(at, Item { origin: None, text: written(key) });
        }
        Some(items)
    }

    /// Writes a new member. In a mapping without brackets, which has an `indentation`, a list of mappings gets a line for
    /// each.
    fn member(&self, key: &str, value: &Value, indentation: Option<&str>) -> String {
        let key = (self.string)(key);
        let mappings = value.as_array().filter(|items| items.first().is_some_and(Value::is_object));
        let Some((items, indentation)) = mappings.zip(indentation) else {
            return format!("{key}: {}", one_line(value, self.string));
        };

        let lines: Vec<String> = items.iter().map(|item| one_line(item, self.string)).collect();
        let dash = format!("{}{indentation}  - ", self.newline);
        format!("{key}:{dash}{}", lines.join(&dash))
    }

    fn elements(&self, list: &Collection, former: &[Value], values: &[Value], depth: usize) -> Option<Vec<Item>> {
        let mut unused: Vec<usize> = (0..former.len()).collect();
        let mut equal = |value: &Value| {
            let at = unused.iter().position(|index| is_same(&former[*index], value))?;
            Some(unused.remove(at))
        };

        let mut items = Vec::new();
        for (index, value) in values.iter().enumerate() {
            let origin = match self.origins.filter(|_| depth == self.depth) {
                Some(origins) => *origins.get(index)?,
                None => equal(value),
            };
            let edited =
                origin.and_then(|at| self.edited(&list.elements.get(at)?.value, former.get(at)?, value, depth + 1));
            items.push(Item { origin, text: edited.unwrap_or_else(|| one_line(value, self.string)) });
        }
        Some(items)
    }

    /// Returns the spaces before the keys of a mapping.
    fn indentation(&self, mapping: &Collection) -> String {
        let before = mapping.elements.first().and_then(|first| self.text.get(..first.start)).unwrap_or_default();
        " ".repeat(before.chars().rev().take_while(|character| *character != '\n').count())
    }

    fn gaps(&self, collection: &Collection) -> Option<Gaps> {
        let mut gaps = Gaps { before: Vec::new(), after: Vec::new(), end: String::new(), has_final_comma: false };
        let starts = collection.elements.iter().map(|element| element.start).chain([collection.inner.end]);
        let ends = [collection.inner.start].into_iter().chain(collection.elements.iter().map(|it| it.value.range.end));

        for (index, (from, to)) in ends.zip(starts).enumerate() {
            let gap = self.text.get(from..to)?;
            if index == 0 {
                gaps.before.push(gap.to_owned());
                continue;
            }

            let after_comma = gap.trim_start().strip_prefix(',').filter(|_| collection.is_flow);
            let gap = after_comma.unwrap_or(gap);
            let line_end = gap.find(['\r', '\n']).unwrap_or(if collection.is_flow { 0 } else { gap.len() });
            gaps.after.push(gap[..line_end].to_owned());
            gaps.before.push(gap[line_end..].to_owned());
            gaps.has_final_comma = after_comma.is_some();
        }

        gaps.end = gaps.before.pop()?;
        Some(gaps)
    }

    /// Returns what goes before a new element.
    fn separator(&self, collection: &Collection, gaps: &Gaps) -> Option<String> {
        let last = gaps.before.last()?;
        let indentation = if collection.is_flow {
            last.rsplit_once('\n').map(|(_, indentation)| indentation.to_owned())
        } else if collection.is_mapping {
            Some(self.indentation(collection))
        } else {
            let line = last.lines().skip(1).find(|line| line.trim_start().starts_with('-'))?;
            Some(format!("{}- ", line.split('-').next()?))
        };
        Some(indentation.map_or_else(|| " ".to_owned(), |indentation| format!("{}{indentation}", self.newline)))
    }

    /// Passes the comment lines before removed elements on to what follows them, because they may be headings.
    fn keep_comments(&self, gaps: &mut Gaps, items: &[Item], is_flow: bool) {
        let mut is_used = vec![false; gaps.before.len()];
        items.iter().filter_map(|item| item.origin).for_each(|origin| is_used[origin] = true);

        let mut comments = String::new();
        for (before, is_used) in gaps.before.iter_mut().zip(is_used) {
            if !is_used {
                let lines = before.lines().skip(1).filter(|line| line.trim_start().starts_with('#'));
                comments.extend(lines.flat_map(|line| [self.newline, line]));
            } else if before.starts_with(['\r', '\n']) {
                before.insert_str(0, &std::mem::take(&mut comments));
            }
        }
        if !is_flow || gaps.end.starts_with(['\r', '\n']) {
            gaps.end.insert_str(0, &comments);
        }
    }

    /// Returns the inner text of a collection with these items; `None` if it cannot have them.
    fn joined(&self, collection: &Collection, items: &[Item]) -> Option<String> {
        if items.is_empty() {
            return None;
        }
        let mut gaps = self.gaps(collection)?;
        let separator = self.separator(collection, &gaps)?;

        // What stands between an opening and the first element on its line stays at the opening.
        let opening = gaps.before.first().filter(|before| !before.contains('\n')).cloned();
        if opening.is_some() {
            gaps.before[0].clone_from(&separator);
        }
        self.keep_comments(&mut gaps, items, collection.is_flow);

        let mut text = String::new();
        for (index, item) in items.iter().enumerate() {
            let before = item.origin.map_or(&separator, |origin| &gaps.before[origin]);
            text.push_str(opening.as_ref().filter(|_| index == 0 && !before.contains('#')).unwrap_or(before));
            text.push_str(&item.text);

            if collection.is_flow && (index + 1 < items.len() || gaps.has_final_comma) {
                text.push(',');
            }
            text.push_str(item.origin.map_or("", |origin| gaps.after[origin].as_str()));
        }
        text.push_str(&gaps.end);
        Some(text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_list_keeps_its_layout() {
        for (before, after) in [
            ("a: [x, v] # ä\nb: 'it''s' # c\n", "a: [v, z] # ä\nb: 'it''s' # c\n"),
            ("a: [ x, v ]", "a: [ v, z ]"),
            ("a:\n- x # gone\n# about v\n- v # ö\nb:\n", "a:\n# about v\n- v # ö\n- z\nb:\n"),
            ("a: # all\r\n  # first\r\n  - x\r\n  - \"v\"", "a: # all\r\n  # first\r\n  - \"v\"\r\n  - z"),
            ("a: [\n  x, # gone\n  v, # stays\n]\n", "a: [\n  v, # stays\n  z,\n]\n"),
            ("{\n  \"a\": [\n    \"x\",\n    \"v\"\n  ]\n}\n", "{\n  \"a\": [\n    \"v\",\n    \"z\"\n  ]\n}\n"),
            ("a:\nb: |\n  text\n", "a: [v, z]\nb: |\n  text\n"),
            ("b: &b [x]\na: *b\n", "b: &b [x]\na: [v, z]\n"),
            ("b: c # d\n# e\n", "b: c # d\na: [v, z]\n# e\n"),
        ] {
            assert_eq!(with_value(before, 0, &["a"], &json!(["v", "z"]), None).as_deref(), Some(after), "{before}");
        }
    }

    #[test]
    fn an_element_is_edited_member_by_member() {
        let before = "---\n---\nb: c\n---\na:\n  - p: q # path\n    scopes: [r] # why\n    mfa: yes\n";
        let value = json!([{"p": "q", "anyOf": [["r"], ["s"]], "mfa": "yes", "maxAge": 60}]);

        let after = before.replace("scopes: [r]", "anyOf: [[r], [s]]") + "    maxAge: 60\n";
        assert_eq!(with_value(before, 1, &["a"], &value, Some(&[Some(0)][..])), Some(after));
    }

    #[test]
    fn a_value_that_another_one_shares_is_not_edited() {
        assert_eq!(with_value("a: &a [x]\nb: *a\n", 0, &["a"], &json!(["x", "z"]), None), None);
    }
}

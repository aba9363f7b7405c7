//! The path template of an operation, in the syntax of OpenAPI and of the routers that generate documents.
//!
//! | written                                               | stands for                                   |
//! |-------------------------------------------------------|----------------------------------------------|
//! | `{id}`, `:id`                                         | what the parameter's declaration says        |
//! | `{+p}`, `{p+}`, `{p*}`, `{*p}`, `{p:path}`, `{p=**}`  | several segments                             |
//! | `{name=shelves/*}`                                    | these segments                               |
//! | `{id:int}`, `{id:[0-9]+}`                             | some values                                  |
//! | `{id?}`                                               | the path with and without it                 |
//! | `{/id}`, `{.type}`                                    | a slash or a dot, and the parameter          |
//! | `?…`, `#…`, `{?query}`                                | nothing                                      |

use super::{
    expansion::{Expansion, combined},
    parameters::{Parameters, route_name},
    shape::{Piece, Shape, UNNAMED},
};
use quorate_base::text::percent;

/// The ways to write a part of a path.
type Forms = Vec<Vec<Piece>>;

/// A parsed template.
pub(super) struct Template {
    /// Its paths are those of all of these.
    pub shapes: Vec<Shape>,
    /// Whether it has a query or a fragment.
    pub has_query: bool,
    /// Whether a part was not understood, so that the shapes may be much wider than the template.
    pub is_unknown: bool,
}

impl Template {
    /// Parses a path that begins with a slash.
    pub fn parse(path: &str, parameters: &Parameters<'_>) -> Self {
        let rest = path.trim().strip_prefix('/').unwrap_or_default();
        let mut reader = Reader { parameters, rest, is_at_segment: true, is_unknown: false };

        let mut forms: Forms = vec![Vec::new()];
        while !is_end(reader.rest) {
            let next = reader.next_part();
            forms = combined(&forms, &next).unwrap_or_else(|| {
                reader.is_unknown = true;
                with_anything(&forms)
            });
        }

        // This question mark is part of a regular expression, and begins no query.
        if reader.rest.starts_with("?/") || (reader.rest.starts_with('?') && path.contains("(?")) {
            (forms, reader.rest, reader.is_unknown) = (with_anything(&forms), "", true);
        }

        let mut shapes: Vec<Shape> = forms.into_iter().map(Shape::new).collect();
        shapes.dedup();
        Self { shapes, has_query: !reader.rest.is_empty(), is_unknown: reader.is_unknown }
    }
}

/// Whether at most a query or a fragment follows.
fn is_end(rest: &str) -> bool {
    rest.is_empty() || rest.starts_with(['?', '#']) || ["{?", "{&", "{#"].iter().any(|start| rest.starts_with(start))
}

/// Splits a text that begins with `{` into what is within the braces, and what follows them.
fn braces(text: &str) -> Option<(&str, &str)> {
    let inner = text.strip_prefix('{')?;
    let mut depth = 0_usize;
    let mut is_escaped = false;
    for (at, character) in inner.char_indices() {
        match character {
            _ if is_escaped => {}
            '{' => depth += 1,
            '}' if depth == 0 => return Some((&inner[..at], &inner[at + 1..])),
            '}' => depth -= 1,
            _ => {}
        }
        is_escaped = character == '\\' && !is_escaped;
    }
    None
}

/// Returns the forms followed by any text.
fn with_anything(forms: &[Vec<Piece>]) -> Forms {
    forms.iter().map(|form| form.iter().cloned().chain([Piece::many(UNNAMED).constrained()]).collect()).collect()
}

fn single(piece: Piece) -> Forms {
    vec![vec![piece]]
}

fn after(text: &str, forms: Forms) -> Forms {
    forms.into_iter().map(|form| [vec![Piece::text(text)], form].concat()).collect()
}

struct Reader<'r, 'd> {
    parameters: &'r Parameters<'d>,
    rest: &'r str,
    /// Whether `rest` begins a segment.
    is_at_segment: bool,
    is_unknown: bool,
}

impl<'r> Reader<'r, '_> {
    fn take(&mut self, length: usize) -> &'r str {
        let (taken, rest) = self.rest.split_at(length);
        self.rest = rest;
        taken
    }

    /// Reads a slash, a parameter, a wildcard or some text.
    fn next_part(&mut self) -> Forms {
        let rest = self.rest;
        let is_at_segment = std::mem::replace(&mut self.is_at_segment, rest.starts_with('/'));
        let segment = rest.split(['/', '?', '#']).next().unwrap_or_default();

        if let Some(following) = rest.strip_prefix('/') {
            return self.slash(following);
        }
        if let Some((expression, following)) = braces(rest) {
            self.rest = following;
            return self.expression(expression, is_at_segment && is_end(following));
        }
        if is_at_segment && segment.starts_with(':') && !segment.contains('{') {
            self.take(segment.len());
            return self.colon_parameter(&segment[1..]);
        }
        if is_at_segment && matches!(segment, "*" | "**") {
            self.take(segment.len());
            let is_many = segment == "**" || is_end(self.rest);
            return single(if is_many { Piece::many(UNNAMED) } else { Piece::one(UNNAMED) });
        }

        let text =
            self.take(segment.char_indices().skip(1).find(|(_, c)| *c == '{').map_or(segment.len(), |(at, _)| at));
        let closed = text.strip_suffix('*').filter(|closed| is_end(self.rest) && !closed.ends_with(['.', ']', ')']));
        let text = closed.unwrap_or(text);
        let decoded = percent::decode(text).filter(|decoded| !decoded.contains('/')).unwrap_or_else(|| text.to_owned());
        vec![[Piece::Text(decoded)].into_iter().chain(closed.map(|_| Piece::many(UNNAMED))).collect()]
    }

    /// Reads a slash. An optional segment is left out together with it.
    fn slash(&mut self, following: &'r str) -> Forms {
        let is_whole = |(_, rest): &(&str, &str)| !is_end(following) && (is_end(rest) || rest.starts_with('/'));
        match braces(following).filter(is_whole).and_then(|(inner, rest)| Some((optional(inner)?, rest))) {
            Some((expression, rest)) => {
                (self.rest, self.is_at_segment) = (rest, false);
                [vec![Vec::new()], after("/", self.expression(expression, is_end(rest)))].concat()
            }
            None => {
                self.rest = following;
                single(Piece::text("/"))
            }
        }
    }

    /// Reads a parameter of Express, without its colon.
    fn colon_parameter(&self, written: &str) -> Forms {
        let name = route_name(written.split(['(', ':']).next().unwrap_or_default());
        if name == written {
            return self.parameters.forms(written, false, is_end(self.rest));
        }
        if written.strip_suffix(['*', '+']) == Some(name.as_str()) {
            return single(Piece::many(&name));
        }

        match written.split_once('(').and_then(|(_, pattern)| Expansion::of_expression(pattern.strip_suffix(')')?)) {
            Some(expansion) => self.constrained(expansion.pieces(&name)),
            None => self.constrained(single(Piece::one(&name))),
        }
    }

    /// Reads what is within braces.
    fn expression(&mut self, expression: &str, is_last: bool) -> Forms {
        if let Some(required) = optional(expression) {
            return [vec![Vec::new()], self.expression(required, is_last)].concat();
        }
        if expression.starts_with(['/', '.', ';']) {
            let (separator, variable) = expression.split_at(1);
            return after(separator, self.variable(variable, separator == "/" && variable.contains(','), false));
        }
        self.variable(expression, false, is_last)
    }

    /// Reads a name with its marks and its pattern. `is_list` if it has several names, each for a segment.
    fn variable(&mut self, variable: &str, is_list: bool, is_last: bool) -> Forms {
        let (marked, constraint) = variable.split_at(variable.find([':', '=']).unwrap_or(variable.len()));
        let written = marked.trim().trim_matches(['+', '*']);
        let is_marked = is_list || written.len() < marked.trim().len();
        let name = route_name(written);

        if let Some(wildcards) = constraint.strip_prefix('=') {
            return Expansion::of_wildcards(wildcards).pieces(&name);
        }
        let pattern = constraint.strip_prefix(':').unwrap_or_default().trim();
        let type_name = pattern.split(['(', ':']).next().unwrap_or_default();
        let is_type = !type_name.is_empty() && type_name.chars().all(char::is_alphanumeric) && !pattern.contains('/');

        match pattern {
            "" | "str" | "string" => self.parameters.forms(written, is_marked, is_last),
            "path" => single(Piece::many(&name)),
            _ if is_marked => self.constrained(single(Piece::many(&name))),
            _ if is_type => self.constrained(single(Piece::one(&name))),
            _ => match Expansion::of_expression(pattern) {
                Some(expansion) if expansion.is_exact => expansion.pieces(&name),
                Some(expansion) => self.constrained(expansion.pieces(&name)),
                None if pattern.replace("[^/]", "").replace("\\.", "").contains(['/', '.']) => {
                    self.is_unknown = true;
                    single(Piece::many(&name).constrained())
                }
                None => self.constrained(single(Piece::one(&name))),
            },
        }
    }

    fn constrained(&self, forms: Forms) -> Forms {
        self.parameters.note("Routes do not check the pattern or type of a parameter, so any value matches");
        forms.into_iter().map(|form| form.into_iter().map(Piece::constrained).collect()).collect()
    }
}

/// Returns an expression without the `?` that makes it optional. At the end of a regular expression it is a quantifier.
fn optional(expression: &str) -> Option<&str> {
    let is_plain = |character: char| character.is_alphanumeric() || "_-.:".contains(character);
    expression.strip_suffix('?').filter(|required| required.chars().all(is_plain))
}

//! The segments that a parameter stands for, according to its pattern.

use super::shape::Piece;
use quorate_policy::api::MAX_TEXT;
use regex_syntax::{
    ParserBuilder,
    hir::{Class, Hir, HirKind},
};

/// Maximum number of forms of a parameter, and of a path.
const MAX_FORMS: usize = 16;

#[derive(Clone, Debug, PartialEq, Eq)]
enum Segment {
    Text(String),
    One,
    Many,
}

/// The forms of a parameter's value, each as its segments.
#[derive(Debug)]
pub(super) struct Expansion {
    forms: Vec<Vec<Segment>>,
    /// Whether the forms match only what the pattern does. Otherwise they match more.
    pub is_exact: bool,
}

impl Expansion {
    /// Reads a template of Google's HTTP annotations, such as `shelves/*/books/**`.
    pub fn of_wildcards(template: &str) -> Self {
        let segment = |text: &str| match text {
            "*" => Segment::One,
            "**" => Segment::Many,
            _ => Segment::Text(text.to_owned()),
        };
        Self { forms: vec![template.split('/').map(segment).collect()], is_exact: true }
    }

    /// Reads a regular expression for the whole value; `None` if it has another syntax, or too many forms.
    pub fn of_expression(expression: &str) -> Option<Self> {
        if expression.len() > MAX_TEXT {
            return None;
        }
        let hir = ParserBuilder::new().unicode(false).utf8(false).build().parse(expression).ok()?;

        let mut expansion = Self { forms: Vec::new(), is_exact: true };
        let is_split = matches_slash(&hir) || hir.properties().is_literal();
        for tokens in if is_split { forms(&hir)? } else { vec![vec![Token::run(&hir)]] } {
            let segments = tokens.split(|token| *token == Token::Byte(b'/'));
            let form = segments.map(|tokens| expansion.segment(tokens)).collect();
            expansion.forms.push(form);
        }
        Some(expansion)
    }

    fn segment(&mut self, tokens: &[Token]) -> Segment {
        let byte = |token: &Token| if let Token::Byte(byte) = token { Some(*byte) } else { None };
        let bytes: Option<Vec<u8>> = tokens.iter().map(byte).collect();
        if let Some(text) = bytes.and_then(|bytes| String::from_utf8(bytes).ok()) {
            return Segment::Text(text);
        }

        self.is_exact &= matches!(tokens, [Token::Run { is_any_text: true, .. }]);
        match tokens.iter().any(|token| matches!(token, Token::Run { has_slashes: true, .. })) {
            true => Segment::Many,
            false => Segment::One,
        }
    }

    /// Whether a value may have a slash.
    pub fn has_slashes(&self) -> bool {
        self.forms.iter().any(|form| form.len() > 1) || self.is_variable()
    }

    /// Whether a value may have any number of segments.
    pub fn is_variable(&self) -> bool {
        self.forms.iter().any(|form| form.contains(&Segment::Many))
    }

    /// Whether it describes the segments of a resource name, in a way that a route can.
    pub fn is_resource_name(&self) -> bool {
        let is_valid = |form: &Vec<Segment>| {
            !form.contains(&Segment::Text(String::new()))
                && form.iter().filter(|segment| **segment == Segment::Many).count() <= 1
        };
        self.forms.iter().any(|form| form.len() > 1) && self.forms.iter().all(is_valid)
    }

    /// Returns the pieces of each form. Only a parameter for the whole value keeps the `name`.
    pub fn pieces(&self, name: &str) -> Vec<Vec<Piece>> {
        let of_form = |form: &Vec<Segment>| {
            let mut number = 0;
            let mut next_name = || {
                number += 1;
                if form.len() == 1 { name.to_owned() } else { format!("{name}_{number}") }
            };

            let pieces = form.iter().map(|segment| match segment {
                Segment::Text(text) => Piece::text(text),
                Segment::One => Piece::one(&next_name()),
                Segment::Many => Piece::many(&next_name()),
            });
            pieces.flat_map(|piece| [Piece::text("/"), piece]).skip(1).collect::<Vec<_>>()
        };
        self.forms.iter().map(of_form).collect()
    }
}

/// Part of a regular expression.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Token {
    Byte(u8),
    /// Anything but literal text.
    Run {
        has_slashes: bool,
        is_any_text: bool,
    },
}

impl Token {
    fn run(hir: &Hir) -> Self {
        Self::Run { has_slashes: matches_slash(hir), is_any_text: is_any_text(hir) }
    }
}

/// Returns the tokens of each way through an expression.
fn forms(hir: &Hir) -> Option<Vec<Vec<Token>>> {
    let found = match hir.kind() {
        HirKind::Empty | HirKind::Look(_) => vec![Vec::new()],
        HirKind::Literal(literal) => vec![literal.0.iter().copied().map(Token::Byte).collect()],
        HirKind::Capture(capture) => forms(&capture.sub)?,
        HirKind::Alternation(choices) => choices.iter().map(forms).collect::<Option<Vec<_>>>()?.concat(),
        HirKind::Concat(parts) => {
            parts.iter().try_fold(vec![Vec::new()], |starts, part| combined(&starts, &forms(part)?))?
        }
        HirKind::Repetition(optional) if optional.max == Some(1) => [vec![Vec::new()], forms(&optional.sub)?].concat(),
        HirKind::Repetition(_) | HirKind::Class(_) => vec![vec![Token::run(hir)]],
    };
    (found.len() <= MAX_FORMS).then_some(found)
}

/// Returns each start followed by each end; `None` if these are too many.
pub(super) fn combined<T: Clone>(starts: &[Vec<T>], ends: &[Vec<T>]) -> Option<Vec<Vec<T>>> {
    let all = starts.iter().flat_map(|start| ends.iter().map(move |end| [&start[..], &end[..]].concat()));
    (starts.len() * ends.len() <= MAX_FORMS).then(|| all.collect())
}

fn matches_slash(hir: &Hir) -> bool {
    match hir.kind() {
        HirKind::Literal(literal) => literal.0.contains(&b'/'),
        HirKind::Class(class) => has(class, b'/'),
        other => other.subs().iter().any(matches_slash),
    }
}

/// Whether an expression accepts any text, with or without slashes.
fn is_any_text(hir: &Hir) -> bool {
    match hir.kind() {
        HirKind::Capture(capture) => is_any_text(&capture.sub),
        HirKind::Concat(parts) => {
            let mut matching = parts.iter().filter(|part| !matches!(part.kind(), HirKind::Look(_)));
            matching.next().is_some_and(is_any_text) && matching.next().is_none()
        }
        HirKind::Repetition(repetition) if repetition.min <= 1 && repetition.max.is_none() => {
            let has_all = |class: &Class| (b' '..=b'~').all(|byte| byte == b'/' || has(class, byte));
            matches!(repetition.sub.kind(), HirKind::Class(class) if has_all(class))
        }
        _ => false,
    }
}

fn has(class: &Class, byte: u8) -> bool {
    match class {
        Class::Bytes(class) => class.iter().any(|range| (range.start()..=range.end()).contains(&byte)),
        Class::Unicode(class) => class.iter().any(|range| (range.start()..=range.end()).contains(&char::from(byte))),
    }
}

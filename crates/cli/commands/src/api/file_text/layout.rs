//! Where the values of a YAML or JSON text are.

use saphyr_parser::{Event, Marker, Parser, ScalarStyle, Span, StrInput};
use std::ops::Range;

/// The place of a value, in bytes.
pub(super) struct Layout {
    /// A collection without brackets includes the comment after its last element. As the value of a key, it also includes
    /// the comment lines before its first.
    pub range: Range<usize>,
    pub collection: Option<Collection>,
}

/// A list or a mapping.
pub(super) struct Collection {
    pub is_mapping: bool,
    /// Whether it has brackets.
    pub is_flow: bool,
    /// The elements, and what stands around them.
    pub inner: Range<usize>,
    pub elements: Vec<Element>,
}

/// An element of a list, or a member of a mapping.
pub(super) struct Element {
    pub key: Option<String>,
    /// Start of the key, or else of the value.
    pub start: usize,
    pub value: Layout,
}

/// Returns the layout of each document that is not empty. The text must have passed `yaml::documents`, which limits
/// its depth.
pub(super) fn documents(text: &str) -> Option<Vec<Layout>> {
    let mut reader = Reader::new(text);
    let mut documents = Vec::new();
    loop {
        match reader.next()? {
            (Event::StreamEnd, _) => return Some(documents),
            (Event::StreamStart | Event::DocumentStart(_) | Event::DocumentEnd, _) => {}
            (Event::Scalar(value, ScalarStyle::Plain, ..), _)
                if matches!(&*value, "" | "~" | "null" | "Null" | "NULL") => {}
            (event, span) => documents.push(reader.value(&event, span, false)?),
        }
    }
}

struct Reader<'t> {
    text: &'t str,
    parser: Parser<'t, StrInput<'t>>,
    /// Offset of each character.
    offsets: Vec<usize>,
    /// Index of the first character of each line.
    lines: Vec<usize>,
    /// End of what was read last.
    end: usize,
}

impl<'t> Reader<'t> {
    fn new(text: &'t str) -> Self {
        let offsets = text.char_indices().map(|(offset, _)| offset).collect();
        let breaks = text.chars().enumerate().filter(|(_, character)| *character == '\n');
        let lines = [0].into_iter().chain(breaks.map(|(index, _)| index + 1)).collect();

        Self { text, parser: Parser::new_from_str(text), offsets, lines, end: 0 }
    }

    fn next(&mut self) -> Option<(Event<'t>, Span)> {
        self.parser.next_event()?.ok()
    }

    /// Converts a position of the parser, which counts lines and characters, to bytes.
    fn offset(&self, marker: Marker) -> usize {
        let index = self.lines.get(marker.line().saturating_sub(1)).map(|first| first + marker.col());
        index.and_then(|index| self.offsets.get(index).copied()).unwrap_or(self.text.len())
    }

    fn end_of_line(&self, at: usize) -> usize {
        self.text[at..].find(['\r', '\n']).map_or(self.text.len(), |length| at + length)
    }

    /// Returns the position after the anchor and the tag of a value, and after the comments that follow them.
    fn after_properties(&self, start: usize) -> usize {
        let mut rest = &self.text[start..];
        while rest.starts_with(['&', '!', '#']) {
            let end = if rest.starts_with('#') { rest.find('\n') } else { rest.find(char::is_whitespace) };
            rest = rest[end.unwrap_or(rest.len())..].trim_start();
        }
        self.text.len() - rest.len()
    }

    /// Reads the value that begins with `event`.
    fn value(&mut self, event: &Event<'t>, span: Span, has_key: bool) -> Option<Layout> {
        let start = self.offset(span.start);
        let range = match event {
            Event::SequenceStart(..) => return self.collection(start, false, has_key),
            Event::MappingStart(..) => return self.collection(start, true, has_key),
            // The parser gives a missing value the place of what follows it.
            Event::Scalar(value, ScalarStyle::Plain, 0, None) if value.is_empty() => {
                let rest = self.text[self.end..].trim_start();
                let end = rest.strip_prefix(':').map_or(self.end, |rest| self.text.len() - rest.len());
                end..end
            }
            Event::Scalar(_, ScalarStyle::SingleQuoted | ScalarStyle::DoubleQuoted, ..) => {
                let quote = self.after_properties(start);
                start..quote + quoted_length(&self.text[quote..])?
            }
            _ => start..start + self.text.get(start..self.offset(span.end))?.trim_end().len(),
        };

        self.end = range.end;
        Some(Layout { range, collection: None })
    }

    fn collection(&mut self, start: usize, is_mapping: bool, has_key: bool) -> Option<Layout> {
        let key_end = self.end;
        let mut elements: Vec<Element> = Vec::new();
        let closing = loop {
            match self.next()? {
                (Event::SequenceEnd | Event::MappingEnd, span) => break self.offset(span.start),
                (event, span) => elements.push(self.element(&event, span, is_mapping)?),
            }
        };

        // A list that is not indented begins at its first element, which may have brackets of its own.
        let opening = self.after_properties(start);
        let is_flow = self.text[opening..].starts_with(if is_mapping { '{' } else { '[' })
            && elements.first().is_none_or(|first| first.start > opening);

        let (range, inner) = if is_flow {
            (start..closing + 1, opening + 1..closing)
        } else {
            let first = elements.first()?.start;
            let begin = match (has_key, is_mapping) {
                (true, _) => self.end_of_line(key_end).min(first),
                (false, true) => first,
                (false, false) => start.min(first),
            };
            // Within brackets, a mapping with one member needs none of its own.
            let line_end = self.end_of_line(self.end);
            let rest = self.text[self.end..line_end].trim_start();
            let end = if rest.is_empty() || rest.starts_with('#') { line_end } else { self.end };
            (begin..end, begin..end)
        };

        self.end = self.text.get(..range.end)?.len();
        Some(Layout { range, collection: Some(Collection { is_mapping, is_flow, inner, elements }) })
    }

    fn element(&mut self, event: &Event<'t>, span: Span, is_member: bool) -> Option<Element> {
        let first = self.value(event, span, false)?;
        if !is_member {
            return Some(Element { key: None, start: first.range.start, value: first });
        }

        let key = if let Event::Scalar(key, ..) = event { Some(key.to_string()) } else { None };
        let (event, span) = self.next()?;
        Some(Element { key, start: first.range.start, value: self.value(&event, span, true)? })
    }
}

/// Returns the length of the scalar in quotes with which a text begins.
fn quoted_length(text: &str) -> Option<usize> {
    let mut characters = text.char_indices().peekable();
    let (_, quote) = characters.next()?;
    while let Some((at, character)) = characters.next() {
        let is_escape = match quote {
            '"' => character == '\\',
            _ => character == quote && characters.peek().is_some_and(|(_, next)| *next == quote),
        };
        if is_escape {
            characters.next();
        } else if character == quote {
            return Some(at + character.len_utf8());
        }
    }
    None
}

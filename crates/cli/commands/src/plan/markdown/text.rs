//! Puts text from files and from the server into Markdown.
//!
//! It appears only in code spans, and never at the start of a line. There, GitHub and GitLab interpret no Markdown, HTML,
//! link, mention, emoji or quick action.

/// Maximum number of characters of one text.
const MAX_CHARACTERS: usize = 500;

/// Maximum number of texts in one line.
const MAX_LISTED: usize = 20;

/// Returns a text as a code span. Line breaks and invisible characters are escaped, and a long text ends with `…`.
pub fn code(text: &str) -> String {
    let mut shown = String::new();
    let mut characters = text.chars();

    for character in characters.by_ref().take(MAX_CHARACTERS) {
        match character {
            '"' | '\'' | '\\' => shown.push(character),
            _ => shown.extend(character.escape_debug()),
        }
    }
    if characters.next().is_some() {
        shown.push('…');
    }

    // The shortest delimiter that the text does not have: GitHub recognizes none with more than 80 backticks.
    let mut delimiter = "`".to_owned();
    while shown.split(|character| character != '`').any(|run| run == delimiter) {
        delimiter.push('`');
    }

    let padding = if shown.is_empty() || shown.contains('`') { " " } else { "" };
    format!("{delimiter}{padding}{shown}{padding}{delimiter}")
}

/// Returns the first texts as code spans, and the number of the others.
pub fn codes(texts: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    let mut texts = texts.into_iter();
    let first: Vec<String> = texts.by_ref().take(MAX_LISTED).map(|text| code(text.as_ref())).collect();

    match texts.count() {
        0 => first.join(", "),
        more => format!("{} and {more} more", first.join(", ")),
    }
}

//! Reference tables in Markdown, generated from a schema.

use quorate_app::state::settings::{Attribute, AttributePath, Default, Effect, Form, Section};
use std::fmt::Write as _;

/// Returns a heading and a table for each section: name, type, default and effect of each attribute. `level` is the
/// level of the headings. `without_effect` has the same purpose as in [`Schema::explained`](super::Schema::explained).
pub fn tables(
    sections: &[Section],
    level: usize,
    without_effect: impl Fn(AttributePath) -> Option<&'static str>,
) -> String {
    let mut text = String::new();
    for section in sections {
        let heading = match section.name {
            "" => "Top-level attributes".to_owned(),
            name => format!("{} (`{name}`)", section.title),
        };
        // Writing to a string cannot fail.
        let _ = writeln!(text, "\n{} {heading}\n", "#".repeat(level));
        text.push_str("| attribute | type | default | effect |\n|---|---|---|---|\n");
        for attribute in section.attributes.iter().filter(|attribute| !attribute.name.is_empty()) {
            let reason = without_effect((section.name, attribute.name));
            let attribute = reason.map_or(*attribute, |reason| attribute.no_effect(reason));
            let cells = [code(attribute.name), kind(attribute.form), default(attribute.default), effect(&attribute)];
            let _ = writeln!(text, "| {} |", cells.map(|cell| cell.replace('|', "\\|")).join(" | "));
        }
    }
    text
}

fn code(text: &str) -> String {
    format!("`{text}`")
}

fn codes(texts: &[&str]) -> String {
    texts.iter().copied().map(code).collect::<Vec<_>>().join(", ")
}

fn kind(form: Form) -> String {
    match form {
        Form::Flag => "boolean".into(),
        Form::Range(least, most) => format!("integer from {least} to {most}"),
        Form::Int(least) => format!("integer ≥ {least}"),
        Form::Text(_) | Form::Group | Form::Dropped | Form::Others => "string".into(),
        Form::Choice(choices) => format!("one of {}", codes(choices)),
        Form::List(_) => "list of strings".into(),
        Form::Map => "map of strings".into(),
        Form::Secret => "string, write-only".into(),
        Form::Unset => "must be unset".into(),
    }
}

fn default(default: Default) -> String {
    match default {
        Default::None | Default::Hidden => "unset".into(),
        Default::Inherited => "the provider's".into(),
        Default::List([]) | Default::Map => "empty".into(),
        Default::Flag(flag) => format!("`{flag}`"),
        Default::Int(number) => format!("`{number}`"),
        Default::Text(text) => code(text),
        Default::List(texts) => codes(texts),
    }
}

fn effect(attribute: &Attribute) -> String {
    let help = if attribute.help.is_empty() { format!("{}.", attribute.label) } else { attribute.help.to_owned() };
    match attribute.effect {
        Effect::Always => help,
        Effect::Never(reason) => format!("{help} **No effect:** {reason}."),
        Effect::OnlyIf(_, reason) => format!("{help} Some values have no effect: {reason}."),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_state_type_default_and_effect() {
        const ATTRIBUTES: &[Attribute] = &[
            Attribute::int("life", "Life", 1, 7).help("Lifetime."),
            Attribute::default_text("class", "Class", "a|b").help("Java class.").no_effect("it is not loaded"),
        ];
        let text = tables(&[Section { name: "core", title: "Core", bare: false, attributes: ATTRIBUTES }], 2, |_| None);
        let expected = "\n## Core (`core`)\n\n| attribute | type | default | effect |\n|---|---|---|---|\n\
            | `life` | integer ≥ 1 | `7` | Lifetime. |\n\
            | `class` | string | `a\\|b` | Java class. **No effect:** it is not loaded. |\n";
        assert_eq!(text, expected);
    }
}

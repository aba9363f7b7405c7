//! Prints the effective configuration as TOML, with the origin of each value. When loaded again, it gives the same
//! configuration, except for secrets, which appear only in comments.

use super::{
    reader::{items, scalar},
    settings::{SETTINGS, Setting, Shape},
    source::MergedSettings,
};
use figment::value::Value;
use quorate_base::secret::REDACTED;

pub(super) fn print(said: &MergedSettings) -> String {
    let mut out = String::new();
    let mut open = "";
    for setting in SETTINGS {
        let (table, name) = setting.key.split_once('.').unwrap_or(("", setting.key));
        if table != open {
            out.push_str(&format!("\n[{table}]\n"));
            open = table;
        }
        out.push_str(&match said.value(setting.key) {
            None => format!("# {name} is not set\n"),
            Some(_) if setting.shape == Shape::Secret => {
                format!("# {name} = \"{REDACTED}\"  # {}\n", said.origin(setting.key))
            }
            Some(value) => format!("{name} = {}  # {}\n", literal(setting, &value), said.origin(setting.key)),
        });
    }
    out
}

fn literal(setting: &Setting, value: &Value) -> String {
    let text = || scalar(value).unwrap_or_default();
    match setting.shape {
        Shape::Number | Shape::Switch => text(),
        Shape::List => {
            let items: Vec<String> = items(value).unwrap_or_default().iter().map(|item| quoted(item)).collect();
            format!("[{}]", items.join(", "))
        }
        Shape::Text | Shape::Secret => quoted(&text()),
    }
}

/// Formats a TOML basic string.
fn quoted(text: &str) -> String {
    let mut out = String::from("\"");
    for c in text.chars() {
        match c {
            '"' | '\\' => out.extend(['\\', c]),
            c if c.is_control() => out.push_str(&format!("\\u{:04X}", u32::from(c))),
            c => out.push(c),
        }
    }
    out.push('"');
    out
}

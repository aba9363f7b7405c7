//! Output of the commands that read from a server: JSON for programs, or aligned columns for people.

use crate::transfer::report::printable;
use quorate_base::exit::Exit;
use serde_json::{Value, json};

/// The result of a command.
pub struct Output {
    /// For `--json`.
    pub json: Value,
    /// For people.
    pub text: String,
    /// Exit status.
    pub exit: Exit,
}

impl Output {
    /// Returns the output of a command that has succeeded.
    pub const fn new(json: Value, text: String) -> Self {
        Self { json, text, exit: Exit::Done }
    }
}

/// Prints a result, or an error on standard error. With `is_json`, the error is also printed as JSON.
pub fn finish(result: Result<Output, Box<dyn std::error::Error>>, is_json: bool) -> Exit {
    match result {
        Ok(Output { json, text, exit }) => {
            if is_json {
                println!("{json:#}");
            } else {
                text.lines().for_each(|line| println!("{}", printable(line)));
            }
            exit
        }
        Err(error) => {
            eprintln!("quorate: {}", printable(&error.to_string()));
            if is_json {
                println!("{}", json!({"error": error.to_string()}));
            }
            Exit::Failed
        }
    }
}

/// Returns a value as the content of a cell. Callers of an API choose some of them, so none can start another line.
pub fn cell(value: &Value) -> String {
    match value {
        Value::Null => "-".to_owned(),
        Value::String(text) => printable(text).replace('\n', " "),
        Value::Array(values) if values.is_empty() => "-".to_owned(),
        Value::Array(values) => values.iter().map(cell).collect::<Vec<_>>().join(", "),
        Value::Object(members) => {
            members.iter().map(|(name, it)| format!("{name} {}", cell(it))).collect::<Vec<_>>().join(", ")
        }
        other => other.to_string(),
    }
}

/// Returns one aligned line for each label whose value is not null.
pub fn fields<'l>(fields: impl IntoIterator<Item = (&'l str, Value)>) -> String {
    let known: Vec<_> = fields.into_iter().filter(|(_, value)| !value.is_null()).collect();
    let width = known.iter().map(|(label, _)| label.len()).max().unwrap_or(0);

    known.iter().map(|(label, value)| format!("{label:<width$}  {}\n", cell(value))).collect()
}

/// Returns a list of objects as a table. `columns` are titles and members.
pub fn table(rows: &Value, columns: &[(&str, &str)]) -> String {
    let body =
        rows.as_array().into_iter().flatten().map(|row| columns.iter().map(|(_, name)| cell(&row[*name])).collect());
    let rows: Vec<Vec<String>> =
        [columns.iter().map(|(title, _)| (*title).to_owned()).collect()].into_iter().chain(body).collect();
    let width = |column: usize| rows.iter().filter_map(|row| Some(row.get(column)?.chars().count())).max().unwrap_or(0);
    let widths: Vec<usize> = (0..columns.len()).map(width).collect();
    let line = |row: &Vec<String>| {
        let cells: Vec<String> = row.iter().zip(&widths).map(|(cell, width)| format!("{cell:<width$}")).collect();
        format!("{}\n", cells.join("  ").trim_end())
    };
    rows.iter().map(line).collect()
}

//! Parser for individual settings, which collects all mistakes.

use super::source::{Invalid, MergedSettings};
use figment::value::Value;
use quorate_base::secret::Secret;
use std::{fmt::Display, net::SocketAddr, ops::RangeInclusive, path::PathBuf, time::Duration};
use url::Url;

/// Parses settings. A mistake is recorded and returns `None`, so that parsing can continue.
pub(super) struct Reader<'a> {
    said: &'a MergedSettings,
    bad: &'a mut Vec<Invalid>,
}

impl<'a> Reader<'a> {
    pub(super) fn new(said: &'a MergedSettings, bad: &'a mut Vec<Invalid>) -> Self {
        Self { said, bad }
    }

    /// Records a mistake in a setting.
    pub(super) fn reject(&mut self, key: &str, problem: impl Display) {
        self.bad.push(Invalid::new(self.said.spelled(key), problem.to_string()));
    }

    /// Returns the first of these standard environment variables that is not empty.
    pub(super) fn variable(&self, names: &[&str]) -> Option<String> {
        self.said.variable(names).map(|value| value.trim().to_owned())
    }

    /// Whether the setting has a value, valid or not.
    pub(super) fn is_set(&self, key: &str) -> bool {
        self.said.value(key).is_some()
    }

    /// Parses an optional setting: `Some(None)` if it is unset, `None` if it is invalid.
    pub(super) fn optional<T, E: Display>(
        &mut self,
        key: &str,
        parse: impl FnOnce(&str) -> Result<T, E>,
    ) -> Option<Option<T>> {
        let Some(value) = self.said.value(key) else {
            return Some(None);
        };
        let Some(text) = scalar(&value) else {
            self.reject(key, "must be one value, not a list or table");
            return None;
        };
        match parse(&text) {
            Ok(value) => Some(Some(value)),
            Err(problem) => {
                self.reject(key, problem);
                None
            }
        }
    }

    /// Parses a setting that has a default.
    pub(super) fn required<T, E: Display>(&mut self, key: &str, parse: impl FnOnce(&str) -> Result<T, E>) -> Option<T> {
        let value = self.optional(key, parse)?;
        if value.is_none() {
            self.reject(key, "must be set");
        }
        value
    }

    pub(super) fn number(&mut self, key: &str, range: RangeInclusive<u64>) -> Option<u64> {
        self.required(key, |text| {
            text.parse().ok().filter(|number| range.contains(number)).ok_or_else(|| {
                if *range.end() == u64::MAX {
                    format!("must be a whole number, at least {}", range.start())
                } else {
                    format!("must be a whole number from {} to {}", range.start(), range.end())
                }
            })
        })
    }

    /// Parses a time of at most a year, where 0 means "never".
    pub(super) fn seconds_or_never(&mut self, key: &str) -> Option<Option<Duration>> {
        let seconds = self.number(key, 0..=365 * 86_400)?;
        Some((seconds > 0).then(|| Duration::from_secs(seconds)))
    }

    pub(super) fn switch(&mut self, key: &str) -> Option<bool> {
        self.required(key, |text| match text {
            "true" | "1" => Ok(true),
            "false" | "0" => Ok(false),
            _ => Err("must be true or false"),
        })
    }

    pub(super) fn address(&mut self, key: &str) -> Option<Option<SocketAddr>> {
        self.optional(key, |text| {
            text.parse().map_err(|_| format!("must be IP:PORT, like 127.0.0.1:8080 or [::1]:8080, not `{text}`"))
        })
    }

    pub(super) fn path(&mut self, key: &str) -> Option<Option<PathBuf>> {
        self.optional(key, |text| if text.is_empty() { Err("must not be empty") } else { Ok(PathBuf::from(text)) })
    }

    /// Parses the URL of a server. Its text never appears in a mistake, because it may contain a password.
    pub(super) fn url(&mut self, key: &str) -> Option<Option<Url>> {
        self.optional(key, |text| match Url::parse(text) {
            Ok(url) if !url.username().is_empty() || url.password().is_some() => Err("must have no name or password"),
            Ok(url) if url.query().is_some() || url.fragment().is_some() => Err("must have no `?` and no `#`"),
            Ok(url) if matches!(url.scheme(), "http" | "https") && url.has_host() => Ok(url),
            _ => Err("must be a URL that begins with https:// or http://"),
        })
    }

    /// Parses each item of a list, and records all mistakes.
    pub(super) fn list<T, E: Display>(&mut self, key: &str, parse: impl Fn(&str) -> Result<T, E>) -> Option<Vec<T>> {
        let Some(value) = self.said.value(key) else {
            return Some(Vec::new());
        };
        let Some(items) = items(&value) else {
            self.reject(key, "must be a list of strings");
            return None;
        };
        let mut parsed = Some(Vec::with_capacity(items.len()));
        for item in items {
            match parse(&item) {
                Ok(item) => {
                    if let Some(parsed) = &mut parsed {
                        parsed.push(item);
                    }
                }
                Err(problem) => {
                    self.reject(key, problem);
                    parsed = None;
                }
            }
        }
        parsed
    }

    /// Reads a secret. Its value never appears in a mistake.
    pub(super) fn secret(&mut self, key: &str) -> Option<Option<Secret>> {
        let Some(value) = self.said.value(key) else {
            return Some(None);
        };
        match scalar(&value) {
            Some(text) if !text.is_empty() => Some(Some(Secret::new(text))),
            Some(_) => {
                self.reject(key, "is empty");
                None
            }
            None => {
                self.reject(key, "must be a string");
                None
            }
        }
    }
}

/// Returns a single value as text, whatever its TOML type.
pub(super) fn scalar(value: &Value) -> Option<String> {
    match value {
        Value::String(_, text) => Some(text.trim().to_owned()),
        Value::Num(_, number) => {
            let integer = number.to_i128().map(|n| n.to_string());
            integer
                .or_else(|| number.to_u128().map(|n| n.to_string()))
                .or_else(|| number.to_f64().map(|n| n.to_string()))
        }
        Value::Bool(_, switch) => Some(switch.to_string()),
        // The TOML parser passes a time without quotes in this form.
        Value::Dict(_, table) => table.get("$__toml_private_datetime").and_then(scalar),
        _ => None,
    }
}

/// Returns the items of a list: an array of values, or one string separated by commas.
pub(super) fn items(value: &Value) -> Option<Vec<String>> {
    match value {
        Value::Array(_, values) => values.iter().map(scalar).collect(),
        value => {
            let text = scalar(value)?;
            Some(text.split(',').map(str::trim).filter(|item| !item.is_empty()).map(str::to_owned).collect())
        }
    }
}

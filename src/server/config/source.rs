//! Sources of the configuration: TOML file, environment variables and flags. They are merged key by key, and each value
//! keeps its origin.
//!
//! Only the names of settings are checked here; `reader` parses their values.

use super::settings::{self, FILE_SUFFIX, PREFIX, SETTINGS, Shape};
use figment::{
    Figment, Metadata, Profile, Provider,
    providers::{Format, Toml},
    value::{Dict, Map, Value},
};
use quorate_base::{secret::Secret, text::file};
use std::{
    collections::BTreeMap,
    ffi::OsString,
    fmt,
    path::{Path, PathBuf},
};

/// Mistake in the configuration.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Invalid {
    /// Name of the setting as it was written: a TOML key, a variable or a flag.
    pub key: String,
    /// Description of the mistake. Does not contain the value of a secret.
    pub problem: String,
}

impl Invalid {
    pub(super) fn new(key: impl Into<String>, problem: impl Into<String>) -> Self {
        Self { key: key.into(), problem: problem.into() }
    }
}

impl fmt::Display for Invalid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.key, self.problem)
    }
}

impl std::error::Error for Invalid {}

/// Sources of settings. Later ones have precedence: defaults, `file`, `env`, `flags`.
#[derive(Clone, Default)]
pub struct Sources {
    /// TOML file.
    pub file: Option<PathBuf>,
    /// Environment variables. Beside `QUORATE_*`, some settings read standard ones.
    pub env: Vec<(OsString, OsString)>,
    /// Flags: dotted key and text.
    pub flags: Vec<(&'static str, String)>,
}

impl Sources {
    /// Returns the environment of this process as the only source.
    pub fn of_process() -> Self {
        Self { env: std::env::vars_os().collect(), ..Self::default() }
    }
}

/// Variables with our prefix that are no settings; the command line reads them.
const FOR_THE_COMMAND_LINE: &[&str] = &[
    "QUORATE_CONFIG",
    "QUORATE_URL",
    "QUORATE_ADMIN_OTP",
    "QUORATE_ACCESS_TOKEN",
    "QUORATE_CA",
    "QUORATE_CLIENT_SECRET",
    "QUORATE_CONTEXT",
    "QUORATE_LOGIN_REALM",
    "QUORATE_WORKLOAD_TOKEN",
    "QUORATE_WORKLOAD_TOKEN_FILE",
];

/// Maximum size of the configuration file, in bytes.
const LARGEST_SETTINGS_FILE: u64 = 1 << 20;

/// Merged settings from all sources.
pub(super) struct MergedSettings {
    figment: Figment,
    env: Vec<(OsString, OsString)>,
}

impl MergedSettings {
    /// Reads all sources. Adds all mistakes to `bad` and continues.
    pub(super) fn read(sources: &Sources, bad: &mut Vec<Invalid>) -> Self {
        let mut figment = Figment::new();
        let defaults = SETTINGS.iter().filter_map(|setting| Some((setting.key, setting.default?)));
        figment = figment.merge(Layer::of("default", defaults.map(|(key, text)| (key, text.to_owned()))));
        if let Some(path) = &sources.file {
            figment = figment.merge(file(path, bad));
        }
        for layer in variables(&sources.env, bad) {
            figment = figment.merge(layer);
        }
        for (key, text) in &sources.flags {
            let flag = settings::find(key).and_then(|setting| setting.flag).unwrap_or(key);
            figment = figment.merge(Layer::of(flag, [(*key, text.clone())]));
        }
        let own = Self { figment, env: sources.env.clone() };
        let implied = Layer::of("OTEL_ variables", super::otel::defaults(&own));
        Self { figment: own.figment.merge(implied), ..own }
    }

    /// Returns the effective value.
    pub(super) fn value(&self, key: &str) -> Option<Value> {
        self.figment.find_value(key).ok()
    }

    /// Returns the first of these environment variables that is not empty.
    pub(super) fn variable(&self, names: &[&str]) -> Option<&str> {
        names
            .iter()
            .find_map(|name| self.env.iter().find(|(known, value)| known == name && !value.is_empty())?.1.to_str())
    }

    /// Returns the origin of a value: `default`, a file name, a variable or a flag.
    pub(super) fn origin(&self, key: &str) -> String {
        self.figment.find_metadata(key).map_or_else(|| "default".into(), |metadata| metadata.name.to_string())
    }

    /// Returns the name of a setting for error messages, as written by the user.
    pub(super) fn spelled(&self, key: &str) -> String {
        let origin = self.origin(key);
        if origin.starts_with(PREFIX) || origin.starts_with("--") { origin } else { key.into() }
    }
}

/// Values with the same origin.
struct Layer {
    origin: String,
    values: Dict,
}

impl Layer {
    fn of(origin: impl Into<String>, values: impl IntoIterator<Item = (&'static str, String)>) -> Self {
        let mut layer = Self { origin: origin.into(), values: Dict::new() };
        for (key, text) in values {
            layer.set(key, Value::from(text));
        }
        layer
    }

    fn set(&mut self, key: &str, value: Value) {
        match key.split_once('.') {
            None => {
                self.values.insert(key.into(), value);
            }
            Some((table, name)) => {
                let entry = self.values.entry(table.into()).or_insert_with(|| Value::from(Dict::new()));
                if let Value::Dict(_, dict) = entry {
                    dict.insert(name.into(), value);
                }
            }
        }
    }
}

impl Provider for Layer {
    fn metadata(&self) -> Metadata {
        Metadata::named(self.origin.clone())
    }

    fn data(&self) -> Result<Map<Profile, Dict>, figment::Error> {
        Ok(Profile::Default.collect(self.values.clone()))
    }
}

fn file(path: &Path, bad: &mut Vec<Invalid>) -> Layer {
    let name = path.display().to_string();
    let mut layer = Layer { origin: name.clone(), values: Dict::new() };
    let dict = match file::read(path, LARGEST_SETTINGS_FILE) {
        Err(error) => {
            bad.push(Invalid::new(name, format!("cannot be read: {error}")));
            return layer;
        }
        Ok(text) => match Toml::string(&text).data() {
            Err(error) => {
                bad.push(Invalid::new(name, format!("is not TOML: {}", without_excerpt(&error))));
                return layer;
            }
            Ok(mut profiles) => profiles.remove(&Profile::Default).unwrap_or_default(),
        },
    };
    let mut said = BTreeMap::new();
    flatten("", dict, &mut said);
    for (key, value) in said {
        if settings::find(&key).is_some() {
            layer.set(&key, value);
        } else if let Some(secret) = secret_file_key(&key) {
            let Some(path) = value.as_str() else {
                bad.push(Invalid::new(key, "must be the name of a file"));
                continue;
            };
            // Keys are sorted, so the plain key was read before the one with the suffix.
            if layer.values.contains_key(secret) {
                bad.push(Invalid::new(&*key, format!("is given twice: also as {secret}")));
            }
            match Secret::read(Path::new(path)) {
                Ok(value) => layer.set(secret, Value::from(value.expose())),
                // The value is not printed: it may be the secret itself, written instead of a file name.
                Err(error) => bad.push(Invalid::new(key, format!("the file that it names cannot be read: {error}"))),
            }
        } else if is_table(&key) {
            bad.push(Invalid::new(&*key, format!("is a table: write its settings under [{key}]")));
        } else {
            let known = SETTINGS.iter().flat_map(|setting| {
                let file = (setting.shape == Shape::Secret).then(|| format!("{}{FILE_SUFFIX}", setting.key));
                [Some(setting.key.to_owned()), file].into_iter().flatten()
            });
            bad.push(Invalid::new(&*key, unknown("setting", &key, known)));
        }
    }
    layer
}

/// Returns the parser's message without the quoted lines, which may contain a secret.
fn without_excerpt(error: &figment::Error) -> String {
    let whole = error.to_string();
    let kept: Vec<&str> = whole
        .lines()
        .filter(|line| {
            let bar = line.trim_start_matches(|c: char| c.is_ascii_digit() || c == ' ');
            !bar.starts_with('|')
        })
        .map(str::trim)
        .filter(|line| !line.is_empty())
        .collect();
    kept.join(": ")
}

/// Flattens tables to dotted keys. A table in place of a setting stays unchanged, so that the reader can report the
/// expected type.
fn flatten(prefix: &str, dict: Dict, into: &mut BTreeMap<String, Value>) {
    for (name, value) in dict {
        let key = if prefix.is_empty() { name } else { format!("{prefix}.{name}") };
        match value {
            Value::Dict(_, dict) if settings::find(&key).is_none() && !dict.is_empty() => {
                flatten(&key, dict, into);
            }
            Value::Dict(_, dict) if dict.is_empty() && is_table(&key) => {}
            value => {
                into.insert(key, value);
            }
        }
    }
}

fn is_table(key: &str) -> bool {
    SETTINGS.iter().any(|setting| setting.key.split_once('.').is_some_and(|(table, _)| table == key))
}

fn secret_file_key(key: &str) -> Option<&'static str> {
    let setting = settings::find(key.strip_suffix(FILE_SUFFIX)?)?;
    (setting.shape == Shape::Secret).then_some(setting.key)
}

fn variables(env: &[(OsString, OsString)], bad: &mut Vec<Invalid>) -> Vec<Layer> {
    let mut layers = Vec::new();
    let mut seen: BTreeMap<&'static str, String> = BTreeMap::new();
    for (name, value) in env {
        let name = name.to_string_lossy();
        // Compose files use empty variables for unset values.
        if value.is_empty()
            || !name.starts_with(PREFIX)
            || FOR_THE_COMMAND_LINE.contains(&&*name)
            || is_service_link(&name)
        {
            continue;
        }
        let direct = SETTINGS.iter().find(|setting| setting.variable() == name);
        let from_file = SETTINGS
            .iter()
            .filter(|setting| setting.shape == Shape::Secret)
            .find(|setting| format!("{}{}", setting.variable(), FILE_SUFFIX.to_ascii_uppercase()) == name);
        let Some(setting) = direct.or(from_file) else {
            let known = SETTINGS.iter().flat_map(|setting| {
                let file = (setting.shape == Shape::Secret).then(|| format!("{}_FILE", setting.variable()));
                [Some(setting.variable()), file].into_iter().flatten()
            });
            bad.push(Invalid::new(&*name, unknown("variable", &name, known)));
            continue;
        };
        if let Some(other) = seen.insert(setting.key, name.to_string()) {
            bad.push(Invalid::new(&*name, format!("is given twice: also as {other}")));
        }
        let Some(value) = value.to_str() else {
            bad.push(Invalid::new(&*name, "is not UTF-8"));
            continue;
        };
        let value = if direct.is_some() {
            Value::from(value)
        } else {
            match Secret::read(Path::new(value)) {
                Ok(secret) => Value::from(secret.expose()),
                Err(error) => {
                    bad.push(Invalid::new(&*name, format!("the file that it names cannot be read: {error}")));
                    continue;
                }
            }
        };
        let mut layer = Layer { origin: name.to_string(), values: Dict::new() };
        layer.set(setting.key, value);
        layers.push(layer);
    }
    layers
}

/// Whether Docker or Kubernetes has set this variable, because there is a service named `quorate`. Such variables are
/// ignored.
fn is_service_link(name: &str) -> bool {
    let Some(rest) = name.strip_prefix(PREFIX) else {
        return false;
    };
    rest == "PORT"
        || rest == "SERVICE_HOST"
        || rest == "SERVICE_PORT"
        || rest.starts_with("SERVICE_PORT_")
        || rest.strip_prefix("PORT_").is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_digit()))
}

fn unknown(what: &str, name: &str, known: impl Iterator<Item = String>) -> String {
    match closest(name, known) {
        Some(known) => format!("no such {what}; did you mean `{known}`?"),
        None => format!("no such {what}"),
    }
}

/// Returns the most similar known name, if it is similar enough to be a typing error.
fn closest(name: &str, known: impl Iterator<Item = String>) -> Option<String> {
    let tail = |text: &str| text.rsplit('.').next().unwrap_or(text).to_owned();
    known
        .map(|known| {
            // The right key in a wrong table counts as one wrong letter.
            let elsewhere = if tail(&known) == tail(name) { 1 } else { usize::MAX };
            (distance(name, &known).min(elsewhere), known)
        })
        .min()
        .filter(|(distance, _)| *distance <= 1 + name.len() / 5)
        .map(|(_, known)| known)
}

/// Returns the edit distance of two words: insertions, deletions, replacements, and swaps of neighbours.
fn distance(a: &str, b: &str) -> usize {
    let b: Vec<char> = b.chars().collect();
    let mut before_last: Vec<usize> = Vec::new();
    let mut last: Vec<usize> = (0..=b.len()).collect();
    let mut previous = None;
    for (row, letter) in a.chars().enumerate() {
        let mut current = Vec::with_capacity(last.len());
        current.push(row + 1);
        for (column, other) in b.iter().enumerate() {
            let replace = last[column] + usize::from(letter != *other);
            let mut best = replace.min(last[column + 1] + 1).min(current[column] + 1);
            let swapped = column > 0 && previous == Some(*other) && b[column - 1] == letter;
            if swapped && let Some(swap) = before_last.get(column - 1) {
                best = best.min(swap + 1);
            }
            current.push(best);
        }
        previous = Some(letter);
        before_last = std::mem::replace(&mut last, current);
    }
    last[b.len()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distance_counts_edits() {
        for (a, b, edits) in [
            ("", "", 0),
            ("http", "http", 0),
            ("htpt", "http", 1),
            ("htp", "http", 1),
            ("kitten", "sitting", 3),
            ("", "ab", 2),
        ] {
            assert_eq!(distance(a, b), edits, "{a} {b}");
            assert_eq!(distance(b, a), edits, "{b} {a}");
        }
    }

    #[test]
    fn near_names_are_suggested_and_far_ones_are_not() {
        let known = || SETTINGS.iter().map(|setting| setting.key.to_owned());
        for (typed, meant) in [
            ("data_dri", Some("data_dir")),
            ("heartbeat_ms", Some("raft.heartbeat_ms")),
            ("raft.hartbeat_ms", Some("raft.heartbeat_ms")),
            ("https", Some("http")),
            ("colour", None),
            ("x", None),
        ] {
            assert_eq!(closest(typed, known()).as_deref(), meant, "{typed}");
        }
    }

    #[test]
    fn only_link_variables_are_let_pass() {
        for name in ["QUORATE_PORT", "QUORATE_SERVICE_HOST", "QUORATE_SERVICE_PORT_HTTP", "QUORATE_PORT_8080_TCP_ADDR"]
        {
            assert!(is_service_link(name), "{name}");
        }
        for name in ["QUORATE_PORTS", "QUORATE_HTTP", "QUORATE_PORT_HTTP", "QUORATE_SERVICE", "PORT"] {
            assert!(!is_service_link(name), "{name}");
        }
    }
}

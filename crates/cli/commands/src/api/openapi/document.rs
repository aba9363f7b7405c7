//! An OpenAPI document, and the report on it. Only the parts about access are read, so a document with mistakes in its
//! schemas or examples still works.

use super::{
    misplaced::is_own_extension,
    operations::{ANY_METHOD, MORE_PATHS, WHEN},
    parameters::MULTI_SEGMENT_MARKS,
};
use crate::transfer::yaml::{self, Node};
use quorate_base::text::{json, percent};
use serde_json::Value;
use std::{
    cell::{Cell, OnceCell, RefCell},
    collections::{HashMap, HashSet},
};

/// Maximum length of a description, in characters.
const MAX_DESCRIPTION_CHARS: usize = 200;

/// Maximum length of a chain of references.
const MAX_REFERENCES: usize = 16;

/// Maximum number of places that the report lists for a finding by which no request is denied.
const MAX_PLACES: usize = 25;

/// Members with the parameters of paths, and with the schemas that these may refer to.
const WITH_PARAMETERS: [&str; 2] = ["parameters", "schemas"];

/// Whether the document's author chooses the keys below these.
fn has_names(parents: &[String]) -> bool {
    const WITH_NAMES: [&str; 6] = ["security", "securityDefinitions", "securitySchemes", "servers", WHEN, "params"];
    let is_shared = match parents {
        [section] => section == "parameters",
        [components, _] => components == "components",
        _ => false,
    };
    is_shared || parents.iter().any(|parent| WITH_NAMES.contains(&parent.as_str()))
}

/// Whether a member describes only the content of requests and responses.
fn is_skipped(keys: &[String]) -> bool {
    const CONTENT: [&str; 11] = [
        "callbacks",
        "definitions",
        "examples",
        "externalDocs",
        "headers",
        "links",
        "requestBodies",
        "requestBody",
        "responses",
        "tags",
        "webhooks",
    ];
    const OF_PARAMETER: [&str; 12] =
        ["$ref", "<<", "allOf", "description", "example", "format", "in", "name", "pattern", "schema", "style", "type"];

    let Some((key, parents)) = keys.split_last().filter(|(_, parents)| !has_names(parents)) else { return false };
    let key = key.as_str();
    if parents.iter().any(|parent| WITH_PARAMETERS.contains(&parent.as_str())) {
        return !OF_PARAMETER.contains(&key) && !MULTI_SEGMENT_MARKS.contains(&key);
    }

    let is_read =
        is_own_extension(key) || [ANY_METHOD, MORE_PATHS].contains(&key) || MULTI_SEGMENT_MARKS.contains(&key);
    CONTENT.contains(&key) || (key.starts_with("x-") && !is_read)
}

/// Like [`is_skipped`], and also for parameters.
fn is_skipped_or_parameter(keys: &[String]) -> bool {
    let is_parameter =
        |(key, parents): (&String, &[String])| WITH_PARAMETERS.contains(&key.as_str()) && !has_names(parents);
    is_skipped(keys) || keys.split_last().is_some_and(is_parameter)
}

/// What the reader has to check, with the fields that it concerns.
struct Finding {
    text: String,
    fields: Vec<String>,
    /// Maximum number of fields that are listed.
    most: usize,
}

#[derive(Default)]
struct Findings {
    /// In the order of their first occurrence.
    all: Vec<Finding>,
    /// The index of each text, and its fields.
    known: HashMap<String, (usize, HashSet<String>)>,
}

/// A parsed document.
pub(super) struct Document<'t> {
    file: &'t str,
    pub text: &'t str,
    /// Its content. In YAML, all scalars are strings.
    pub root: Value,
    /// Whether grpc-gateway has generated it.
    pub is_from_grpc: bool,
    /// Whether FastAPI has generated it.
    pub is_from_fastapi: bool,
    /// Its lines, if they are known.
    node: OnceCell<Option<Node>>,
    findings: RefCell<Findings>,
}

impl<'t> Document<'t> {
    /// Parses the text of a file.
    pub fn parse(file: &'t str, text: &'t str) -> Result<Self, String> {
        let (root, node, mistake) = match parse_json(text) {
            Ok(root) => (root, OnceCell::new(), None),
            Err(json) => match parse_yaml(text) {
                Ok((node, mistake)) => (node.to_json(), OnceCell::from(Some(node)), mistake),
                Err(_) if text.trim_start().starts_with('{') => return Err(format!("{file}: invalid JSON: {json}")),
                Err(error) => return Err(format!("{file}: {error}")),
            },
        };

        // Generators are known by the schemas of their errors.
        let is_from_grpc = text.contains("protobufAny") || text.contains("rpcStatus");
        let is_from_fastapi = text.contains("HTTPValidationError") || root["info"]["title"] == "FastAPI";
        let document = Self { file, text, root, is_from_grpc, is_from_fastapi, node, findings: RefCell::default() };
        if let Some(mistake) = mistake {
            document.note("paths", &format!("Parameters are not read, so their patterns are unknown ({mistake})"));
        }

        let version = |field: &str| {
            document.root.get(field).map(|value| value.as_str().map_or_else(|| value.to_string(), str::to_owned))
        };
        match (version("openapi"), version("swagger")) {
            (Some(version), _) if version.split('.').next() == Some("3") => Ok(document),
            (None, Some(version)) if version.split('.').next() == Some("2") => Ok(document),
            (Some(_), _) => Err(document.error("openapi", "must be 3.0 or 3.1")),
            (None, Some(_)) => Err(document.error("swagger", "must be 2.0")),
            (None, None) => {
                Err(document.error("", "is not an OpenAPI document: it has neither `openapi` nor `swagger`"))
            }
        }
    }

    /// Follows the references that a value consists of.
    ///
    /// # Errors
    /// Why it cannot be followed.
    pub fn resolve<'d>(&'d self, mut value: &'d Value) -> Result<&'d Value, &'static str> {
        for _ in 0..MAX_REFERENCES {
            let Some(reference) = value.get("$ref") else { return Ok(value) };
            let pointer = reference.as_str().and_then(|reference| reference.strip_prefix('#'));
            let pointer =
                pointer.ok_or("refers to another file or URL, which is not read; bundle the document first")?;
            let target = percent::decode(pointer).and_then(|pointer| self.root.pointer(&pointer));
            value = target.ok_or("refers to something that the document does not have")?;
        }
        Err("is part of a cycle of references")
    }

    /// Returns the file and line of a field, and the field.
    fn place(&self, field: &str) -> String {
        let node = self.node.get_or_init(|| parse_yaml(self.text).ok().map(|(node, _)| node));
        let line = node.as_ref().map(|node| format!(": line {}", node.line_of(field))).unwrap_or_default();
        format!("{}{line}{}{field}", self.file, if field.is_empty() { "" } else { ": " })
    }

    /// Returns the message of an error in a field.
    pub fn error(&self, field: &str, problem: &str) -> String {
        format!("{}: {problem}", self.place(field))
    }

    /// Adds a finding about a field to the report.
    pub fn note(&self, field: &str, finding: &str) {
        self.add(field, finding, usize::MAX);
    }

    /// Like [`note`](Self::note), for a finding by which no request is denied. The report lists only its first places.
    pub fn note_briefly(&self, field: &str, finding: &str) {
        self.add(field, finding, MAX_PLACES);
    }

    fn add(&self, field: &str, text: &str, most: usize) {
        let mut findings = self.findings.borrow_mut();
        let Findings { all, known } = &mut *findings;

        let (index, fields) = known.entry(text.to_owned()).or_insert_with(|| {
            all.push(Finding { text: text.to_owned(), fields: Vec::new(), most });
            (all.len() - 1, HashSet::new())
        });
        if fields.insert(field.to_owned()) {
            all[*index].fields.push(field.to_owned());
        }
    }

    /// Returns the lines of the report: each finding, and then its places.
    pub fn report(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for Finding { text, fields, most } in &self.findings.borrow().all {
            lines.push(format!("{text}:"));
            lines.extend(fields.iter().take(*most).map(|field| format!("  {}", self.place(field))));
            lines.extend((fields.len() > *most).then(|| format!("  and {} more", fields.len() - most)));
        }
        lines
    }
}

/// Parses a text as JSON in which no member occurs twice. [`parse_yaml`] accepts that in the parts that it does not read.
fn parse_json(text: &str) -> Result<Value, serde_json::Error> {
    let mut reader = serde_json::Deserializer::from_str(text);
    let root = json::read(&mut reader, &Cell::new(usize::MAX))?;

    reader.end()?;
    Ok(root)
}

/// Parses a text as one YAML document. Almost all JSON is also YAML, whose parser reports lines.
///
/// If it has a mistake only in parameters or schemas, these are left out, and the mistake is returned too.
fn parse_yaml(text: &str) -> Result<(Node, Option<String>), String> {
    let (nodes, mistake) = match yaml::documents_without(text, is_skipped) {
        Ok(nodes) => (nodes, None),
        Err(mistake) => {
            let nodes = yaml::documents_without(text, is_skipped_or_parameter).map_err(|error| error.to_string())?;
            (nodes, Some(mistake.to_string()))
        }
    };

    match <[Node; 1]>::try_from(nodes) {
        Ok([node]) => Ok((node, mistake)),
        Err(nodes) if nodes.is_empty() => Err("is empty".to_owned()),
        Err(_) => Err("has several documents; put each into a file of its own".to_owned()),
    }
}

/// Returns the start of a text on one line, without what `apply` would take for a placeholder.
pub(super) fn description(text: &str) -> String {
    let words: Vec<&str> =
        text.split(|c: char| c.is_whitespace() || c.is_control()).filter(|word| !word.is_empty()).collect();
    words.join(" ").replace("&{", "& {").chars().take(MAX_DESCRIPTION_CHARS).collect()
}

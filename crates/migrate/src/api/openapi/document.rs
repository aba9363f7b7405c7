//! An OpenAPI document, and the report on it. Only the parts about access are read, so a document with mistakes in its
//! schemas or examples still works.

use crate::transfer::yaml::{self, Node};
use quorate_base::text::percent;
use serde_json::Value;
use std::cell::{OnceCell, RefCell};

/// Maximum length of a chain of references.
const MAX_REFERENCES: usize = 16;

/// Maximum number of places that the report lists for one finding.
const MAX_PLACES: usize = 25;

/// Whether a member describes only the content of requests and responses.
fn is_skipped(keys: &[String]) -> bool {
    const CONTENT: [&str; 13] = [
        "callbacks",
        "definitions",
        "examples",
        "externalDocs",
        "headers",
        "links",
        "parameters",
        "requestBodies",
        "requestBody",
        "responses",
        "schemas",
        "tags",
        "webhooks",
    ];
    // Below these, the document's author chooses the keys.
    const WITH_NAMES: [&str; 4] = ["security", "securityDefinitions", "securitySchemes", "servers"];
    keys.split_last().is_some_and(|(key, parents)| {
        let is_name = parents.iter().any(|parent| WITH_NAMES.contains(&parent.as_str()))
            || parents.last().is_some_and(|parent| parent == "pathItems");
        (CONTENT.contains(&key.as_str()) || key.starts_with("x-")) && !is_name
    })
}

/// A parsed document.
pub(super) struct Document<'t> {
    file: &'t str,
    text: &'t str,
    /// Its content. In YAML, all scalars are strings.
    pub root: Value,
    /// Its lines, if they are known.
    node: OnceCell<Option<Node>>,
    /// Each finding with the fields that it concerns, in the order of their first occurrence.
    findings: RefCell<Vec<(String, Vec<String>)>>,
}

impl<'t> Document<'t> {
    /// Parses the text of a file.
    pub fn parse(file: &'t str, text: &'t str) -> Result<Self, String> {
        let (root, node) = match serde_json::from_str(text) {
            Ok(root) => (root, OnceCell::new()),
            Err(json) => match parse_yaml(text) {
                Ok(node) => (node.to_json(), OnceCell::from(Some(node))),
                Err(_) if text.trim_start().starts_with('{') => return Err(format!("{file}: invalid JSON: {json}")),
                Err(error) => return Err(format!("{file}: {error}")),
            },
        };
        let document = Self { file, text, root, node, findings: RefCell::default() };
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
        let node = self.node.get_or_init(|| parse_yaml(self.text).ok());
        let line = node.as_ref().map(|node| format!(": line {}", node.line_of(field))).unwrap_or_default();
        format!("{}{line}{}{field}", self.file, if field.is_empty() { "" } else { ": " })
    }

    /// Returns the message of an error in a field.
    pub fn error(&self, field: &str, problem: &str) -> String {
        format!("{}: {problem}", self.place(field))
    }

    /// Adds a finding about a field to the report.
    pub fn note(&self, field: &str, finding: &str) {
        let mut findings = self.findings.borrow_mut();
        match findings.iter_mut().find(|(known, _)| known == finding) {
            Some((_, fields)) if fields.last().is_some_and(|last| last == field) => {}
            Some((_, fields)) => fields.push(field.to_owned()),
            None => findings.push((finding.to_owned(), vec![field.to_owned()])),
        }
    }

    /// Returns the lines of the report: each finding, and then its places.
    pub fn report(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for (finding, fields) in self.findings.borrow().iter() {
            lines.push(format!("{finding}:"));
            lines.extend(fields.iter().take(MAX_PLACES).map(|field| format!("  {}", self.place(field))));
            lines.extend((fields.len() > MAX_PLACES).then(|| format!("  and {} more", fields.len() - MAX_PLACES)));
        }
        lines
    }
}

/// Parses a text as one YAML document. Almost all JSON is also YAML, whose parser reports lines.
fn parse_yaml(text: &str) -> Result<Node, String> {
    match <[Node; 1]>::try_from(yaml::documents_without(text, is_skipped).map_err(|error| error.to_string())?) {
        Ok([node]) => Ok(node),
        Err(nodes) if nodes.is_empty() => Err("is empty".to_owned()),
        Err(_) => Err("has several documents; put each into a file of its own".to_owned()),
    }
}

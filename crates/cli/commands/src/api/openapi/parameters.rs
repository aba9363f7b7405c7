//! What a document says about the parameters of a path, besides their names.

use super::{document::Document, expansion::Expansion, options::FromOpenApi, shape::Piece};
use quorate_policy::api::boolean_in_file;
use serde_json::Value;
use std::collections::HashMap;

/// Members with which a parameter says that the slashes in its value are not encoded.
pub(super) const MULTI_SEGMENT_MARKS: [&str; 4] =
    ["allowReserved", "x-ms-skip-url-encoding", "x-multi-segment", "x-reservedExpansion"];

const MAY_HAVE_SLASHES: &str = "A parameter seems to have slashes, which are denied. If clients encode them, the API needs \
     `allowEncodedSlashes` (--allow-encoded-slashes), and for `#` and `?` `allowEncodedDelimiters`; otherwise \
     pass --multi-segment with its name";

const MAY_BE_A_PATH: &str = "FastAPI publishes `{name:path}` as `{name}`, which matches one segment. If the last parameter \
     is such a path, pass --multi-segment with its name";

/// The path parameters of an operation.
pub(super) struct Parameters<'d> {
    document: &'d Document<'d>,
    options: &'d FromOpenApi,
    /// Field of the operation.
    field: &'d str,
    declared: HashMap<&'d str, &'d Value>,
    has_unreadable: bool,
}

impl<'d> Parameters<'d> {
    /// Reads the parameters of `owners`: an operation, and then its path item.
    pub fn new(document: &'d Document<'d>, options: &'d FromOpenApi, field: &'d str, owners: &[&'d Value]) -> Self {
        let mut parameters = Self { document, options, field, declared: HashMap::new(), has_unreadable: false };
        for listed in owners.iter().copied().filter_map(|owner| owner["parameters"].as_array()).flatten() {
            let Ok(parameter) = document.resolve(listed) else {
                parameters.has_unreadable = true;
                continue;
            };
            if let Some(name) = parameter["name"].as_str().filter(|_| parameter["in"] == "path") {
                parameters.declared.entry(name).or_insert(parameter);
            }
        }
        parameters
    }

    /// Adds a finding about the operation to the report.
    pub fn note(&self, finding: &str) {
        self.document.note(self.field, finding);
    }

    /// Returns the forms of the parameter `name`. `is_marked` if the path says that it has several segments, and `is_last`
    /// if it is the path's last segment.
    pub fn forms(&self, name: &str, is_marked: bool, is_last: bool) -> Vec<Vec<Piece>> {
        let parameter = self.declared.get(name).copied().unwrap_or(&Value::Null);
        if parameter.is_null() && self.has_unreadable {
            self.note("A reference to a parameter cannot be followed, so its pattern is unknown; bundle the document");
        }
        if parameter["style"] == "matrix" {
            self.note("A parameter has the style `matrix`. Servers disagree on `;`, so its requests may be denied");
        }

        let is_multi_segment = is_marked
            || MULTI_SEGMENT_MARKS.iter().any(|mark| boolean_in_file(&parameter[*mark]) == Some(true))
            || self.options.settings.multi_segment.iter().any(|listed| listed == name);
        let expansion = self.keyword(parameter, "pattern").and_then(Expansion::of_expression);
        let own = route_name(name);
        let one = vec![Piece::one(&own)];

        match expansion {
            Some(pattern) if pattern.is_exact && self.document.is_from_grpc => pattern.pieces(&own),
            Some(pattern) if pattern.is_resource_name() && (pattern.is_exact || is_multi_segment) => {
                pattern.pieces(&own)
            }
            Some(pattern) if !pattern.has_slashes() => vec![one],
            _ if is_multi_segment => vec![vec![Piece::many(&own)]],
            // It is unknown whether clients encode its slashes.
            Some(pattern) if pattern.is_resource_name() && !pattern.is_variable() => {
                self.note_slashes();
                [vec![one], pattern.pieces(&own)].concat()
            }
            pattern => {
                if self.document.is_from_fastapi && is_last && self.is_text(parameter) && is_name_of_path(name) {
                    self.note(MAY_BE_A_PATH);
                } else if pattern.is_some() || self.suggests_slashes(name, parameter) {
                    self.note_slashes();
                }
                vec![one]
            }
        }
    }

    fn note_slashes(&self) {
        if !self.options.allow_encoded_slashes {
            self.note(MAY_HAVE_SLASHES);
        }
    }

    /// Returns a keyword of a parameter's schema. Swagger 2 has them in the parameter itself.
    fn keyword(&self, parameter: &'d Value, keyword: &str) -> Option<&'d str> {
        let document = self.document;
        let schema = document.resolve(&parameter["schema"]).unwrap_or(&Value::Null);
        let parts = schema["allOf"].as_array().into_iter().flatten().filter_map(|part| document.resolve(part).ok());

        [parameter, &parameter["schema"], schema].into_iter().chain(parts).find_map(|owner| owner[keyword].as_str())
    }

    fn is_text(&self, parameter: &'d Value) -> bool {
        self.keyword(parameter, "type").is_none_or(|name| name == "string")
            && self.keyword(parameter, "format").is_none_or(|format| !format.starts_with("uuid"))
    }

    /// Whether the name, example or description of a parameter suggests that its values have slashes.
    fn suggests_slashes(&self, name: &str, parameter: &'d Value) -> bool {
        const NAMES: [&str; 6] = ["path", "object", "objectname", "object_name", "url", "uri"];
        const PHRASES: [&str; 7] = ["slash", "`/`", "/{", "url encod", "url-encod", "urlencod", "percent-encod"];
        let description = self.keyword(parameter, "description").unwrap_or_default().to_ascii_lowercase();
        let name = name.to_ascii_lowercase();

        self.is_text(parameter)
            && (NAMES.iter().any(|ending| name.ends_with(ending))
                || PHRASES.iter().any(|phrase| description.contains(phrase))
                || self.keyword(parameter, "example").is_some_and(|example| example.contains('/'))
                || self
                    .keyword(parameter, "format")
                    .is_some_and(|format| format == "path" || format.starts_with("uri")))
    }
}

fn is_name_of_path(name: &str) -> bool {
    const NAMES: [&str; 9] = ["p", "rest", "file", "filename", "file_name", "key", "proxy", "catchall", "catch_all"];
    name.to_ascii_lowercase().contains("path") || NAMES.contains(&name)
}

/// Returns the name of a parameter without the characters that a route does not allow in it.
pub(super) fn route_name(name: &str) -> String {
    let name: String = name.chars().filter(|c| c.is_alphanumeric() || "_-.".contains(*c)).collect();
    Some(name.trim_end_matches('.')).filter(|name| !name.is_empty()).unwrap_or("value").to_owned()
}

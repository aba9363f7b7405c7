//! The operations of a document: the requests that each serves, and who may send them.

use super::{
    access::Access,
    document::Document,
    misplaced,
    options::FromOpenApi,
    parameters::Parameters,
    security::Security,
    servers::{Place, Server},
    shape::Shape,
    template::Template,
};
use quorate_policy::api::{MAX_ROUTES, MAX_TEXT};
use serde_json::Value;
use std::collections::{BTreeSet, HashSet};

/// The methods of OpenAPI, in the order of their routes.
pub(super) const METHODS: [&str; 9] = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "TRACE", "QUERY"];

/// Member of an operation with the `when` of its route.
pub(super) const WHEN: &str = "x-quorate-when";

/// Member of a path item with the operation for all other methods, in documents for Amazon API Gateway.
pub(super) const ANY_METHOD: &str = "x-amazon-apigateway-any-method";

/// Member of a document with the paths that differ only in their query, in documents for Azure.
pub(super) const MORE_PATHS: &str = "x-ms-paths";

/// Members of a path item that are not operations.
const OTHER_MEMBERS: [&str; 5] = ["$ref", "summary", "description", "servers", "parameters"];

/// Maximum number of operations that are read.
const MAX_OPERATIONS: usize = 4 * MAX_ROUTES;

/// Maximum length of a path template, in bytes.
const MAX_TEMPLATE: usize = 4 * MAX_TEXT;

/// An operation with one method and one shape.
#[derive(Clone)]
pub(super) struct Operation {
    pub field: String,
    pub method: &'static str,
    pub shape: Shape,
    /// What the document requires; nothing passes if routes cannot express its path.
    pub access: Access,
    /// Whether the query may decide if it serves a request.
    has_query: bool,
    /// Whether an option has added it, for `HEAD` or a final slash.
    pub is_implied: bool,
}

impl Operation {
    /// Whether every router prefers it to `other`, for all its paths.
    pub fn precedes(&self, other: &Self) -> bool {
        self.method == other.method
            && !self.has_query
            && (!self.is_implied || other.is_implied)
            && !self.shape.is_constrained()
            && self.shape != other.shape
            && other.shape.contains(&self.shape)
            && self.shape.is_literal_at_constraints_of(&other.shape)
    }
}

/// An operation as the document has it.
struct Declared<'d> {
    field: String,
    methods: Vec<&'static str>,
    path: &'d str,
    /// The operation, its path item, and what that refers to.
    owners: [&'d Value; 3],
}

/// Returns the operations.
pub(super) fn of<'d>(
    document: &'d Document<'d>,
    options: &FromOpenApi,
    place: &Place,
    security: &mut Security<'d>,
) -> Result<Vec<Operation>, String> {
    let mut operations = Vec::new();
    for declared in declared(document)? {
        for path in paths(document, place, &declared) {
            if path.len() > MAX_TEMPLATE {
                return Err(document.error("paths", &format!("has a path of more than {MAX_TEMPLATE} bytes")));
            }

            let access = security.of_operation(&declared.field, declared.owners[0])?;
            operations.extend(with_shapes(document, options, &declared, &path, &access)?);
            if operations.len() > MAX_OPERATIONS {
                let problem = format!("has more than {MAX_OPERATIONS} operations; split the document");
                return Err(document.error("paths", &problem));
            }
        }
    }
    if operations.is_empty() {
        return Err(document.error("paths", "has 0 usable operations, and an API needs a route"));
    }

    for name in &options.settings.multi_segment {
        if !operations.iter().any(|own| own.field.contains(name.as_str())) {
            document.note("paths", &format!("No path has the parameter `{name}` that --multi-segment names"));
        }
    }

    if options.settings.allow_final_slash {
        add_implied(&mut operations, |own| Some(Operation { shape: own.shape.with_other_ending()?, ..own.clone() }));
    }
    if options.settings.allow_head {
        add_implied(&mut operations, |own| (own.method == "GET").then(|| Operation { method: "HEAD", ..own.clone() }));
    }
    Ok(operations)
}

/// Returns the paths below the base path at which the servers of an operation have it.
fn paths(document: &Document<'_>, place: &Place, declared: &Declared<'_>) -> BTreeSet<String> {
    let servers_of = |owner: &Value| -> Vec<Server> {
        owner["servers"].as_array().into_iter().flatten().flat_map(Server::all_of).collect()
    };
    let own = declared.owners.into_iter().map(servers_of).find(|servers| !servers.is_empty());

    let paths: Vec<Option<String>> = match own {
        Some(servers) => servers.iter().map(|server| place.path_of(Some(server), declared.path)).collect(),
        None => vec![place.path_of(None, declared.path)],
    };
    if paths.iter().all(Option::is_none) {
        let finding = "Left out: its server has a path outside of the base path; declare it as another API";
        document.note(&declared.field, finding);
    } else if paths.contains(&None) {
        document.note(&declared.field, "It has a route only for those of its servers that are within the base path");
    }
    paths.into_iter().flatten().collect()
}

fn declared<'d>(document: &'d Document<'d>) -> Result<Vec<Declared<'d>>, String> {
    let root = &document.root;
    if !root["paths"].is_object() {
        return Err(document.error("paths", "is required, as a mapping"));
    }
    misplaced::reject(document, "", root, &["security"])?;
    for section in ["info", "components"] {
        misplaced::reject(document, section, &root[section], &[])?;
    }
    misplaced::reject_in_content(document)?;

    let mut all = Vec::new();
    for section in ["paths", MORE_PATHS] {
        misplaced::reject(document, section, &root[section], &[])?;
        for (path, item) in root[section].as_object().into_iter().flatten().filter(|(path, _)| !path.starts_with("x-"))
        {
            all.extend(of_path_item(document, &format!("{section}.{path}"), path, item)?);
        }
    }
    Ok(all)
}

fn of_path_item<'d>(
    document: &'d Document<'d>,
    field: &str,
    path: &'d str,
    item: &'d Value,
) -> Result<Vec<Declared<'d>>, String> {
    // Without its operations, their requests could pass by a weaker route with a parameter.
    let target = mapping(document, field, item)?;
    misplaced::reject(document, field, item, &[])?;
    misplaced::reject(document, field, target, &[])?;

    let inherited = target.as_object().into_iter().flatten().filter(|(name, _)| item.get(name).is_none());
    let members: Vec<(&String, &Value)> = item.as_object().into_iter().flatten().chain(inherited).collect();
    let is_listed = |method: &str| members.iter().any(|(name, _)| name.eq_ignore_ascii_case(method));

    let mut all = Vec::new();
    for &(name, written) in &members {
        let field = format!("{field}.{name}");
        let methods = match METHODS.into_iter().find(|method| name.eq_ignore_ascii_case(method)) {
            Some(method) => vec![method],
            None if name == ANY_METHOD => METHODS.into_iter().filter(|method| !is_listed(method)).collect(),
            None if name.starts_with("x-") || OTHER_MEMBERS.contains(&name.as_str()) => continue,
            None => {
                document.note(&field, "Left out: not an HTTP method of OpenAPI");
                continue;
            }
        };

        let operation = mapping(document, &field, written)?;
        misplaced::reject(document, &field, operation, &["security", WHEN])?;
        if !std::ptr::eq(written, operation) {
            misplaced::reject(document, &field, written, &[])?;
        }
        for nested in METHODS.map(str::to_ascii_lowercase).iter().filter(|name| operation.get(name).is_some()) {
            document.note(&format!("{field}.{nested}"), "Left out: it is indented into another operation");
        }
        all.push(Declared { field, methods, path, owners: [operation, item, target] });
    }
    Ok(all)
}

/// Returns a path item or an operation, or the one that it refers to.
fn mapping<'d>(document: &'d Document<'d>, field: &str, value: &'d Value) -> Result<&'d Value, String> {
    match document.resolve(value) {
        Ok(target @ (Value::Object(_) | Value::Null)) => Ok(target),
        Ok(_) => Err(document.error(field, "must be a mapping")),
        Err(problem) => Err(document.error(field, problem)),
    }
}

/// Returns an operation for each method and shape of a declared one.
fn with_shapes(
    document: &Document<'_>,
    options: &FromOpenApi,
    declared: &Declared<'_>,
    path: &str,
    access: &Access,
) -> Result<Vec<Operation>, String> {
    let field = &declared.field;
    let template = Template::parse(path, &Parameters::new(document, options, field, &declared.owners));
    if template.has_query {
        document.note(field, "Routes do not see the query or fragment, so that part of the path is ignored");
    }

    let mut operations = Vec::new();
    for written in &template.shapes {
        let (shape, is_changed) = written.with_valid_segments();
        let obstacle = if is_changed || template.is_unknown {
            Some("Denied: its path has a regular expression or a character that routes cannot have")
        } else {
            shape.with_one_span().map(|_| "Denied: a route can have only one parameter for several segments")
        };

        let access = match obstacle {
            Some(finding) => {
                document.note(field, finding);
                Access::default()
            }
            None => with_conditions(document, declared, &shape, access)?,
        };
        operations.extend(declared.methods.iter().map(|&method| Operation {
            field: field.clone(),
            method,
            shape: shape.clone(),
            access: access.clone(),
            has_query: template.has_query,
            is_implied: false,
        }));
    }
    Ok(operations)
}

/// Adds the conditions of an operation to what its security requirement needs.
fn with_conditions(
    document: &Document<'_>,
    declared: &Declared<'_>,
    shape: &Shape,
    access: &Access,
) -> Result<Access, String> {
    let Some(when) = declared.owners[0].get(WHEN).filter(|_| !access.is_denied()) else { return Ok(access.clone()) };

    let route = access.route_without_conditions("GET", &shape.named_path());
    let route = route.map_err(|problem| document.error(&declared.field, problem))?;
    match route.with_when(when) {
        Ok(route) => Ok(access.clone().with_conditions_of(&route)),
        Err(error) => {
            let within = error.field.strip_prefix("when").unwrap_or_default();
            Err(document.error(&format!("{}.{WHEN}{within}", declared.field), &error.problem))
        }
    }
}

/// Adds what each operation implies, unless there is an operation for that.
fn add_implied(operations: &mut Vec<Operation>, implied: impl Fn(&Operation) -> Option<Operation>) {
    let known: HashSet<(&str, &Shape)> = operations.iter().map(|own| (own.method, &own.shape)).collect();
    let added: Vec<Operation> =
        operations.iter().filter_map(implied).filter(|added| !known.contains(&(added.method, &added.shape))).collect();

    operations.extend(added.into_iter().map(|added| Operation { is_implied: true, ..added }));
}

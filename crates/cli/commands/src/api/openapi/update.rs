//! `quorate api from-openapi --update`: makes the routes in a file follow the document.
//!
//! The text is edited, not written anew, so that its comments and layout stay. [`merge`] decides what stays of each route,
//! [`inheritance`] which restrictions a new one gets, and [`order`] where it stands. [`comparison`] then finds the requests
//! that need less than before, or less than the routes beside them.

mod comparison;
mod former;
mod inheritance;
mod merge;
mod order;
mod place;
mod restrictions;
#[cfg(test)]
mod tests;

use super::{
    Conversion, FromOpenApi, check_routes, convert_at,
    document::Document,
    name_from_title, print_report,
    proof::Proof,
    servers,
    settings::{self, Settings},
};
use crate::{
    api::file_text::{MAX_FILE_BYTES, with_value},
    transfer::{
        placeholders,
        report::printable,
        yaml::{self, Node},
    },
};
use merge::{Entry, Merged, Note};
use quorate_base::{exit::Exit, text::file};
use quorate_policy::api::{Api, InvalidApi, Route};
use serde_json::{Map, Value};
use similar::TextDiff;
use std::{collections::BTreeSet, fs, io, path::Path, sync::Arc};

/// The result for a file.
#[derive(Debug, Default)]
struct Updated {
    text: String,
    /// What the routes in the file lose, and where the file does not fit the document.
    findings: Vec<String>,
    /// What stays although the document does not say so.
    remarks: Vec<String>,
    /// Whether the file has the operations at other URLs than the document, which an update does not correct.
    has_other_base_path: bool,
}

pub(super) fn run(document: &Document<'_>, options: &FromOpenApi, path: &Path) -> Result<Exit, String> {
    let name = path.display().to_string();
    let bytes = file::read_bytes(path, MAX_FILE_BYTES).map_err(|error| format!("{name}: {error}"))?;
    let original = file::decode(&bytes).map_err(|error| format!("{name}: {error}"))?;

    let result = updated(document, options, &name, &original);
    let has_findings = print_report(document);
    let Updated { text, findings, remarks, has_other_base_path } = result?;
    remarks.iter().chain(&findings).for_each(|line| eprintln!("{}", printable(line)));

    // Without context, because the lines around the routes may have secrets.
    print!("{}", TextDiff::from_lines(&*original, text.as_str()).unified_diff().context_radius(0).header(&name, &name));
    if options.strict && (has_findings || !findings.is_empty()) {
        return Err("nothing was written, because of --strict".to_owned());
    }
    if options.check && has_other_base_path {
        eprintln!("{} differs from the document in `basePath`, which an update does not change.", printable(&name));
        return Ok(Exit::Differs);
    }
    if text == *original {
        eprintln!("{} is up to date.", printable(&name));
        return Ok(Exit::Done);
    }
    if options.check {
        eprintln!("{} differs from the document. Run this command without --check to update it.", printable(&name));
        return Ok(Exit::Differs);
    }

    write(path, &file::encode_like(&bytes, &text)).map_err(|error| format!("{name}: {error}"))?;
    eprintln!("{} was updated.", printable(&name));
    Ok(Exit::Done)
}

/// Replaces the content of a file. Its permissions stay, and so does a symbolic link to it.
fn write(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let target = fs::canonicalize(path)?;
    file::replace(&target, bytes, Some(fs::metadata(&target)?.permissions()))
}

/// Updates the API in each document of a file that declares it, such as one for each realm.
fn updated(document: &Document<'_>, options: &FromOpenApi, file: &str, text: &str) -> Result<Updated, String> {
    let nodes = yaml::documents(text).map_err(|error| format!("{file}: {error}"))?;
    let roots: Vec<Value> = nodes.iter().map(Node::to_json).collect();
    let api = chosen_api(document, options, &roots).map_err(|problem| format!("{file} {problem}"))?;

    let mut updated = Updated { text: text.to_owned(), ..Updated::default() };
    for (index, (node, root)) in nodes.iter().zip(&roots).enumerate() {
        if let Some(declared) = root["apis"].get(&api) {
            Target { file, index, node, root, api: &api, declared }.update(document, options, &mut updated)?;
        }
    }
    Ok(updated)
}

/// Returns the name of the API to update.
fn chosen_api(document: &Document<'_>, options: &FromOpenApi, roots: &[Value]) -> Result<String, String> {
    let sections = roots.iter().filter_map(|root| root["apis"].as_object());
    let names: BTreeSet<&str> = sections.flat_map(|apis| apis.keys()).map(String::as_str).collect();
    let Some(first) = names.first() else { return Err("declares no API: it needs the key `apis`".to_owned()) };

    let only = (names.len() == 1).then(|| (*first).to_owned());
    let name = options.name.clone().or(only).or_else(|| name_from_title(document));
    name.filter(|name| names.contains(name.as_str())).ok_or_else(|| {
        format!("declares {}: pass one of these with --name", names.iter().copied().collect::<Vec<_>>().join(", "))
    })
}

/// The API in one document of a file.
struct Target<'t> {
    file: &'t str,
    /// Index of the document in the file.
    index: usize,
    node: &'t Node,
    root: &'t Value,
    api: &'t str,
    declared: &'t Value,
}

impl Target<'_> {
    fn update(&self, document: &Document<'_>, given: &FromOpenApi, updated: &mut Updated) -> Result<(), String> {
        if !self.declared.is_object() {
            return Err(self.place(&format!("apis.{}", self.api), "must be a mapping with `scopes`"));
        }

        let former = self.parse(self.declared).map_err(|error| self.at(&error.field, &error.problem))?;
        let remembered = self.remembered()?;
        let settings = remembered.with(&given.settings);
        let options = self.options(given, &former, &settings)?;

        let place = servers::place(document, &options)?;
        self.note_other_hosts(&place, given, &former, updated);
        let place = self.fitted(document, place, &former, &settings, updated);
        let Conversion { api: generated, operations } = convert_at(document, &options, &place)?;

        let former_routes = self.declared["routes"].as_array().map_or(&[][..], Vec::as_slice);
        let Merged { former: outcomes, entries, mut notes } =
            merge::merged(&former.routes, former_routes, &generated.routes, &settings.keep);

        let origins = origins(&entries);
        let written = |(entry, origin): (&Entry, &Option<usize>)| match *origin {
            Some(index) => rewritten(&former_routes[index], &former.routes[index], &entry.route),
            None => entry.route.to_json(),
        };
        let mut declared = self.declared.clone();
        declared["routes"] = entries.iter().zip(&origins).map(written).collect();
        add_scopes(&mut declared["scopes"], &entries, &former, &generated);

        let api = self.parse(&declared).and_then(|api| check_routes(&api).map(|()| api));
        let api = api.map_err(|error| self.at_entry(&entries, &error))?;
        self.prove(&Proof::new(&operations, &api), &entries, &settings.keep, updated)?;

        let losses = comparison::losses(&outcomes, &former, &api);
        notes.extend(losses.map_err(|note| self.at_route(&note))?);
        self.report(notes, updated);
        self.note_mismatches(given, &former, &entries, updated);

        self.edit(updated, &["apis", self.api, "routes"], &declared["routes"], Some(origins.as_slice()))?;
        self.edit(updated, &["apis", self.api, "scopes"], &declared["scopes"], None)?;
        if settings != remembered {
            self.edit(updated, &[settings::KEY, self.api], &settings.to_json(), None)?;
        }
        Ok(())
    }

    /// Fails for a route that requires less than the document, or points it out if its path is in `keep`.
    fn prove(
        &self,
        proof: &Proof<'_>,
        entries: &[Entry],
        keep: &[String],
        updated: &mut Updated,
    ) -> Result<(), String> {
        const REMEDY: &str = "add what the operation requires to that route, or remove the route; pass its path with \
                              --keep only if the operation does not serve its requests";
        let message = |index: usize, problem: String| {
            self.at_entry(entries, &InvalidApi { field: format!("routes[{index}]"), problem })
        };

        if let Err((index, cause)) = proof.verify(keep) {
            let reason = entries.get(index).and_then(reason_to_stay).unwrap_or_default();
            return Err(message(index, format!("{cause}; {reason}{REMEDY}")));
        }

        for path in keep {
            let others: Vec<String> = keep.iter().filter(|other| *other != path).cloned().collect();
            if let Err((index, cause)) = proof.verify(&others) {
                updated.remarks.push(message(index, format!("{cause}, because of --keep")));
            }
        }
        Ok(())
    }

    fn report(&self, mut notes: Vec<Note>, updated: &mut Updated) {
        notes.sort();
        notes.dedup();

        for note in notes {
            let lines = if note.is_loss { &mut updated.findings } else { &mut updated.remarks };
            lines.push(self.at_route(&note));
        }
    }

    /// Reports a document, or a path of `--keep`, that has nothing in common with the file.
    fn note_mismatches(&self, given: &FromOpenApi, former: &Api, entries: &[Entry], updated: &mut Updated) {
        if !former.routes.is_empty() && entries.iter().all(|entry| entry.source.is_none()) {
            updated.findings.push(self.at("routes", "all are replaced; check that the document is that of this API"));
        }

        for path in &given.settings.keep {
            if former.routes.iter().all(|route| *route.path != **path) {
                updated.findings.push(self.at("routes", &format!("none has the path {path} that --keep names")));
            }
        }
    }

    /// Parses a declaration, without the other fields that have placeholders.
    fn parse(&self, declared: &Value) -> Result<Api, InvalidApi> {
        let mut known = declared.clone();
        if let Some(fields) = known.as_object_mut() {
            fields
                .retain(|name, value| name == "routes" || name == "scopes" || placeholders::in_value(value).is_empty());
        }

        let api = Api::parse_in_file(self.api, &known)?;
        match api.routes.iter().position(|route| !placeholders::in_text(&route.path).is_empty()) {
            Some(index) => Err(InvalidApi {
                field: format!("routes[{index}].path"),
                problem: "has a placeholder, so it cannot be compared with the document; write its value".to_owned(),
            }),
            None => Ok(api),
        }
    }

    fn remembered(&self) -> Result<Settings, String> {
        let section = &self.root[settings::KEY];
        if !section.is_null() && !section.is_object() {
            return Err(self.place(settings::KEY, "must be a mapping from the names of APIs to their options"));
        }

        Settings::parse(&section[self.api]).map_err(|InvalidApi { field, problem }| {
            self.place(format!("{}.{}.{field}", settings::KEY, self.api).trim_end_matches('.'), &problem)
        })
    }

    fn edit(
        &self,
        updated: &mut Updated,
        keys: &[&str],
        value: &Value,
        origins: Option<&[Option<usize>]>,
    ) -> Result<(), String> {
        const PROBLEM: &str = "its layout cannot be edited; write it without anchors and merge keys";
        updated.text = with_value(&updated.text, self.index, keys, value, origins)
            .ok_or_else(|| self.place(&keys.join("."), PROBLEM))?;
        Ok(())
    }

    /// Returns a message about a field of the document.
    fn place(&self, field: &str, text: &str) -> String {
        format!("{}: line {}: {field}: {text}", self.file, self.node.line_of(field))
    }

    /// Returns a message about a field of the API.
    fn at(&self, field: &str, text: &str) -> String {
        self.place(&format!("apis.{}.{field}", self.api), text)
    }

    /// Returns the message of a note about a route.
    fn at_route(&self, note: &Note) -> String {
        self.at(&format!("routes[{}]", note.route), &note.text)
    }

    /// Returns the message of an error in the updated API, at the place that the route has in the file.
    fn at_entry(&self, entries: &[Entry], error: &InvalidApi) -> String {
        let indexed = error.field.strip_prefix("routes[").and_then(|rest| rest.split_once(']'));
        let entry = indexed.and_then(|(index, member)| Some((entries.get(index.parse::<usize>().ok()?)?, member)));

        let (field, subject) = match entry {
            Some((Entry { source: Some(index), .. }, member)) => (format!("routes[{index}]{member}"), String::new()),
            Some((Entry { route, .. }, _)) => ("routes".to_owned(), format!("the new route for {}: ", route.path)),
            None => (error.field.clone(), String::new()),
        };
        self.at(&field, &format!("after the update, {subject}{}", error.problem))
    }
}

/// Returns the start of a remedy for a route that the document lacks, and that has restrictions.
fn reason_to_stay(entry: &Entry) -> Option<String> {
    let names = restrictions::names(&entry.route);
    let is_kept = entry.rank.is_none() && !names.is_empty();

    is_kept.then(|| format!("the document lacks {}, but an update does not end its {names}: ", entry.name()))
}

/// Returns for each entry the route of the file whose text it takes. If a route is split, its first part does.
fn origins(entries: &[Entry]) -> Vec<Option<usize>> {
    let mut taken = BTreeSet::new();
    entries.iter().map(|entry| entry.source.filter(|source| taken.insert(*source))).collect()
}

/// Returns a route as the file has `written` it, with the members changed in which `route` differs from it.
fn rewritten(written: &Value, former: &Route, route: &Route) -> Value {
    const REQUIREMENT: [&str; 4] = ["scopes", "anyOf", "public", "deny"];
    let (before, after) = (former.to_json(), route.to_json());

    let has_other_methods =
        former.methods.iter().collect::<BTreeSet<_>>() != route.methods.iter().collect::<BTreeSet<_>>();
    let has_other_requirement =
        former.requirement.is_weaker_than(&route.requirement) || route.requirement.is_weaker_than(&former.requirement);
    let is_changed = |name: &str| match name {
        "methods" => has_other_methods,
        _ if REQUIREMENT.contains(&name) => has_other_requirement,
        _ => before[name] != after[name],
    };

    let unchanged = written.as_object().into_iter().flatten().filter(|(name, _)| !is_changed(name));
    let changed = after.as_object().into_iter().flatten().filter(|(name, _)| is_changed(name));
    Value::Object(unchanged.chain(changed).map(|(name, value)| (name.clone(), value.clone())).collect::<Map<_, _>>())
}

/// Adds the scopes that routes need. None is removed, because rules, policies and tokens may have it.
fn add_scopes(scopes: &mut Value, entries: &[Entry], former: &Api, generated: &Api) {
    let needed: BTreeSet<&Arc<str>> =
        entries.iter().flat_map(|entry| entry.route.requirement.alternatives()).flatten().collect();

    for name in needed.into_iter().filter(|name| !former.scopes.contains_key(*name)) {
        match scopes {
            Value::Array(names) => names.push(Value::from(&**name)),
            Value::Object(described) => {
                described.insert(name.to_string(), generated.scopes.get(name).cloned().unwrap_or_default().into());
            }
            _ => {}
        }
    }
}

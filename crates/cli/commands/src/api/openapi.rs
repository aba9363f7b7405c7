//! `quorate api from-openapi`: the declaration of an API from its OpenAPI document.
//!
//! | part of the document                  | becomes                       | implemented in                        |
//! |---------------------------------------|-------------------------------|---------------------------------------|
//! | its text, and references within it    |                               | `document`                            |
//! | `servers`, or `host` and `basePath`   | `hosts`, `basePath`           | `servers`                             |
//! | security schemes and requirements     | `scopes`, and an `Access`     | `security`, `access`                  |
//! | a path with its parameters            | a `Shape`                     | `template`, `parameters`, `expansion` |
//! | operations                            | `routes`                      | `operations`, `routes`                |
//!
//! Where a route cannot say what the document does, it requires more rather than less, or denies, and the report says so.
//! `proof` checks that with the gateway's matcher. `update` brings the result into an existing file.

mod access;
mod document;
mod expansion;
mod misplaced;
mod operations;
mod options;
mod parameters;
mod proof;
mod routes;
mod security;
mod servers;
mod settings;
mod shape;
mod template;
#[cfg(test)]
mod tests;
mod update;

use super::file_text::{one_line, scalar};
use crate::transfer::report::printable;
use document::{Document, description};
use operations::Operation;
pub use options::FromOpenApi;
use proof::Proof;
pub use proof::WEAKER_THAN_DOCUMENT;
use quorate_base::{exit::Exit, text::file};
use quorate_policy::api::{Api, InvalidApi, MAX_KIB, MAX_NAME, Route, SubjectType};
use security::Security;
use serde_json::{Value, json};
use servers::Place;
pub use settings::Settings;
use std::{
    fmt::Write as _,
    fs::File,
    io::{self, Write as _},
};

const MAX_FILE_BYTES: u64 = 128 << 20;

/// A declaration that the server accepts, and the operations that it was proved for.
struct Conversion {
    api: Api,
    operations: Vec<Operation>,
}

pub(super) fn run(options: &FromOpenApi) -> Result<Exit, String> {
    let name = options.file.display().to_string();
    let text = file::read(&options.file, MAX_FILE_BYTES).map_err(|error| format!("{name}: {error}"))?;
    let document = Document::parse(&name, &text)?;
    if let Some(path) = &options.update {
        return update::run(&document, options, path);
    }

    let converted = convert(&document, options);
    let has_findings = print_report(&document);
    let api = converted?.api;
    if options.strict && has_findings {
        return Err("nothing was written, because of --strict".to_owned());
    }

    let yaml = to_yaml(&api, &options.settings);
    match &options.out {
        None => print!("{yaml}"),
        Some(out) => File::create_new(out).and_then(|mut file| file.write_all(yaml.as_bytes())).map_err(|error| {
            match error.kind() {
                io::ErrorKind::AlreadyExists => {
                    format!("{} exists: pass it with --update to update its routes, or name a new file", out.display())
                }
                _ => format!("{}: {error}", out.display()),
            }
        })?,
    }
    eprintln!(
        "API {}: {} routes, {} scopes. Add its callers to `access`.",
        api.name,
        api.routes.len(),
        api.scopes.len()
    );
    if !options.settings.ignore_flows {
        print_subject_types(&api);
    }
    Ok(Exit::Done)
}

/// Says how many routes accept only one kind of token. The document requires that, so `--strict` does not fail for it.
fn print_subject_types(api: &Api) {
    let rejected_tokens = [(SubjectType::User, "a service's own token"), (SubjectType::Client, "a user's token")];

    for (subject_type, rejected) in rejected_tokens {
        let count = api.routes.iter().filter(|route| route.subject_type == Some(subject_type)).count();
        if count > 0 {
            eprintln!(
                "Routes with `subjectType: {}`, which reject {rejected}: {count}. \
                 If the document's flows are incomplete, create the file again with --ignore-flows.",
                subject_type.name()
            );
        }
    }
}

/// Converts the bytes of a document to the text of a file with the API `api`, without reading or printing anything.
///
/// # Errors
/// What is wrong with the document.
pub fn declaration_from_openapi(document: &[u8], settings: &Settings) -> Result<String, String> {
    let text = file::decode(document).map_err(|error| error.to_string())?;
    let options = FromOpenApi { name: Some("api".to_owned()), settings: settings.clone(), ..FromOpenApi::default() };

    let conversion = convert(&Document::parse("document", &text)?, &options)?;
    Ok(to_yaml(&conversion.api, settings))
}

/// Prints the report, and returns whether it has a finding.
fn print_report(document: &Document<'_>) -> bool {
    let report = document.report();
    report.iter().for_each(|line| eprintln!("{}", printable(line)));
    !report.is_empty()
}

fn convert(document: &Document<'_>, options: &FromOpenApi) -> Result<Conversion, String> {
    convert_at(document, options, &servers::place(document, options)?)
}

fn convert_at(document: &Document<'_>, options: &FromOpenApi, place: &Place) -> Result<Conversion, String> {
    let name = options.name.clone().or_else(|| name_from_title(document));
    let name = name.ok_or_else(|| document.error("info.title", "gives no name for the API; pass --name"))?;

    let mut security = Security::new(document, &name, &options.settings);
    let operations = operations::of(document, options, place, &mut security)?;
    security.note_similar_schemes();
    let scopes = security.into_scopes()?;
    let routes = routes::of(document, &operations)?;

    let declaration = json!({
        "description": Some(description(title(document))).filter(|text| !text.is_empty()),
        "hosts": place.hosts,
        "basePath": Some(&place.base_path).filter(|path| !path.is_empty()),
        "allowEncodedSlashes": options.allow_encoded_slashes,
        "scopes": scopes,
        "routes": routes.iter().map(Route::to_json).collect::<Value>(),
    });
    let api = Api::parse(&name, &declaration)
        .map_err(|error| document.error("", &format!("the API cannot be declared. {error}")))?;
    check_routes(&api).map_err(|error| document.error("paths", &format!("the routes would be rejected. {error}")))?;

    let proof = Proof::new(&operations, &api);
    proof.verify(&[]).map_err(|(_, cause)| document.error("paths", &format!("{cause}; write these routes by hand")))?;
    proof.note_stricter(document);
    Ok(Conversion { api, operations })
}

/// Checks what the server requires of the routes as a whole.
fn check_routes(api: &Api) -> Result<(), InvalidApi> {
    if api.to_json().to_string().len() > MAX_KIB << 10 {
        let problem = format!("the API needs more than {MAX_KIB} KiB with them; split the document");
        return Err(InvalidApi { field: "routes".to_owned(), problem });
    }
    api.void_routes().into_iter().find(|route| route.is_unsafe).map_or(Ok(()), |void| Err(void.cause))
}

fn title<'d>(document: &'d Document<'_>) -> &'d str {
    document.root["info"]["title"].as_str().unwrap_or_default()
}

/// Returns the words of the title in lower case, joined by hyphens.
fn name_from_title(document: &Document<'_>) -> Option<String> {
    let words: Vec<&str> =
        title(document).split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect();
    Some(words.join("-").to_ascii_lowercase().chars().take(MAX_NAME / 2).collect())
        .filter(|name: &String| !name.is_empty())
}

fn to_yaml(api: &Api, settings: &Settings) -> String {
    let json = api.to_json();
    let mut yaml = format!("{}apis:\n  {}:\n", settings.to_yaml(&api.name), scalar(&api.name));
    let mut line = |text: String| _ = writeln!(yaml, "    {text}");
    for (field, value) in
        ["description", "hosts", "basePath", "allowEncodedSlashes"].map(|field| (field, json.get(field)))
    {
        value.into_iter().for_each(|value| line(format!("{field}: {}", one_line(value, scalar))));
    }
    line("scopes:".to_owned());
    api.scopes.iter().for_each(|(name, text)| line(format!("  {}: {}", scalar(name), scalar(text))));
    line("access: []".to_owned());
    line("routes:".to_owned());
    api.routes.iter().for_each(|route| line(format!("  - {}", one_line(&route.to_json(), scalar))));
    yaml
}

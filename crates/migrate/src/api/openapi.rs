//! `quorate api from-openapi`: the declaration of an API from its OpenAPI document.
//!
//! | part of the document                      | becomes                 | implemented in |
//! |-------------------------------------------|-------------------------|----------------|
//! | its text, and references within it        |                         | `document`     |
//! | `servers`, or `host` and `basePath`       | `hosts`, `basePath`     | `servers`      |
//! | security schemes and requirements         | `scopes`, requirements  | `security`     |
//! | paths and operations                      | `routes`                | `routes`       |
//!
//! Where a route cannot say what the document does, it requires more rather than less, and the report says so.

mod document;
mod routes;
mod security;
mod servers;
#[cfg(test)]
mod tests;

use super::file_text::{one_line, scalar};
use crate::transfer::report::printable;
use clap::Args;
use document::Document;
use quorate_base::{exit::Exit, text::file};
use quorate_policy::api::{Api, MAX_KIB, MAX_NAME, Route};
use security::Security;
use serde_json::{Value, json};
use std::{
    fmt::Write as _,
    fs::File,
    io::{self, Write as _},
    path::PathBuf,
};

const MAX_FILE_BYTES: u64 = 128 << 20;

/// Maximum length of a description, in characters.
const MAX_DESCRIPTION_CHARS: usize = 200;

/// `quorate api from-openapi`
#[derive(Clone, Debug, Default, Args)]
pub struct FromOpenApi {
    /// OpenAPI or Swagger document
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// Name of the API [default: from the document's title]
    #[arg(long, value_name = "NAME")]
    pub name: Option<String>,
    /// Host at which the gateway serves the API; may be repeated [default: those of the document's servers]
    #[arg(long = "host", value_name = "HOST")]
    pub hosts: Vec<String>,
    /// Path in front of all operations, / for none [default: that of the document's first server]
    #[arg(long, value_name = "PATH")]
    pub base_path: Option<String>,
    /// Make operations public for which the document has no `security` at all; otherwise they need a token
    #[arg(long)]
    pub public_without_security: bool,
    /// Fail if anything has to be reported
    #[arg(long)]
    pub strict: bool,
    /// New file to write [default: standard output]
    #[arg(long, short, value_name = "FILE")]
    pub out: Option<PathBuf>,
}

pub(super) fn run(options: &FromOpenApi) -> Result<Exit, String> {
    let name = options.file.display().to_string();
    let text = file::read(&options.file, MAX_FILE_BYTES).map_err(|error| format!("{name}: {error}"))?;
    let document = Document::parse(&name, &text)?;
    let converted = convert(&document, options);
    let report = document.report();
    report.iter().for_each(|line| eprintln!("{}", printable(line)));
    let api = converted?;
    if options.strict && !report.is_empty() {
        return Err("nothing was written, because of --strict".to_owned());
    }
    let yaml = to_yaml(&api);
    match &options.out {
        None => print!("{yaml}"),
        Some(out) => File::create_new(out).and_then(|mut file| file.write_all(yaml.as_bytes())).map_err(|error| {
            match error.kind() {
                io::ErrorKind::AlreadyExists => {
                    format!("{} exists, and its access rules would be lost: name a new file", out.display())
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
    Ok(Exit::Done)
}

/// Returns a declaration that the server accepts.
fn convert(document: &Document<'_>, options: &FromOpenApi) -> Result<Api, String> {
    let title = document.root["info"]["title"].as_str().unwrap_or_default();
    let name = options.name.clone().or_else(|| name_from(title));
    let name = name.ok_or_else(|| document.error("info.title", "gives no name for the API; pass --name"))?;
    let place = servers::place(document, options)?;
    let mut security = Security::new(document, &name, options.public_without_security);
    let routes = routes::of(document, &place, &mut security)?;
    let declaration = json!({
        "description": Some(description(title)).filter(|text| !text.is_empty()),
        "hosts": place.hosts,
        "basePath": Some(&place.base_path).filter(|path| !path.is_empty()),
        "scopes": security.into_scopes()?,
        "routes": routes.iter().map(Route::to_json).collect::<Value>(),
    });
    let api = Api::parse(&name, &declaration)
        .map_err(|error| document.error("", &format!("the API cannot be declared. {error}")))?;
    if api.to_json().to_string().len() > MAX_KIB << 10 {
        return Err(document.error("paths", &format!("its routes need more than {MAX_KIB} KiB; split the document")));
    }
    match api.void_routes().into_iter().find(|route| route.is_unsafe) {
        Some(void) => Err(document.error("paths", &format!("the routes would be rejected. {}", void.cause))),
        None => Ok(api),
    }
}

/// Returns the words of a title in lower case, joined by hyphens.
fn name_from(title: &str) -> Option<String> {
    let words: Vec<&str> = title.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect();
    Some(words.join("-").to_ascii_lowercase().chars().take(MAX_NAME / 2).collect())
        .filter(|name: &String| !name.is_empty())
}

/// Returns the start of a text on one line, without what `apply` would take for a placeholder.
fn description(text: &str) -> String {
    let words: Vec<&str> =
        text.split(|c: char| c.is_whitespace() || c.is_control()).filter(|word| !word.is_empty()).collect();
    words.join(" ").replace("&{", "& {").chars().take(MAX_DESCRIPTION_CHARS).collect()
}

fn to_yaml(api: &Api) -> String {
    let (json, mut yaml) = (api.to_json(), format!("apis:\n  {}:\n", scalar(&api.name)));
    let mut line = |text: String| _ = writeln!(yaml, "    {text}");
    for (field, value) in ["description", "hosts", "basePath"].map(|field| (field, json.get(field))) {
        value.into_iter().for_each(|value| line(format!("{field}: {}", one_line(value, scalar))));
    }
    line("scopes:".to_owned());
    api.scopes.iter().for_each(|(name, text)| line(format!("  {}: {}", scalar(name), scalar(text))));
    line("access: []".to_owned());
    line("routes:".to_owned());
    api.routes.iter().for_each(|route| line(format!("  - {}", one_line(&route.to_json(), scalar))));
    yaml
}

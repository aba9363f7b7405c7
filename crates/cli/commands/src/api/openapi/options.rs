//! The command line of `quorate api from-openapi`.

use super::settings::Settings;
use clap::Args;
use std::path::PathBuf;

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
    /// Which routes the document gives.
    #[command(flatten)]
    pub settings: Settings,
    /// Let parameters have encoded slashes, as the names of objects do
    #[arg(long)]
    pub allow_encoded_slashes: bool,
    /// Fail if anything has to be reported
    #[arg(long)]
    pub strict: bool,
    /// New file to write [default: standard output]
    #[arg(long, short, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Existing file whose routes are updated, with the options that it remembers
    #[arg(long, value_name = "FILE", conflicts_with = "out")]
    pub update: Option<PathBuf>,
    /// With --update: only print the difference, and fail if there is one
    #[arg(long, requires = "update")]
    pub check: bool,
}

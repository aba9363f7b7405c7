//! The options that decide which routes a document gives. A file remembers them, so that an update needs none.

use crate::api::file_text::{one_line, scalar};
use clap::Args;
use quorate_policy::api::{InvalidApi, boolean_in_file};
use serde_json::{Value, json};

/// Top-level key of a file with the options for each of its APIs. `apply` ignores it.
pub(super) const KEY: &str = "x-from-openapi";

/// Options of `quorate api from-openapi` that a file remembers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Args)]
pub struct Settings {
    /// Path in front of all operations, / for none [default: that of the document's first server]
    #[arg(long, value_name = "PATH")]
    pub base_path: Option<String>,
    /// Make operations public for which the document has no `security` at all; otherwise they need a token
    #[arg(long)]
    pub public_without_security: bool,
    /// Allow HEAD like GET, unless a path has its own operation for HEAD
    #[arg(long)]
    pub allow_head: bool,
    /// Allow each path both with and without a final slash
    #[arg(long)]
    pub allow_final_slash: bool,
    /// Do not take `subjectType` from the flows of the security schemes
    #[arg(long)]
    pub ignore_flows: bool,
    /// Require any one of the scopes that a requirement lists for its only scheme; OpenAPI requires all
    #[arg(long)]
    pub any_scope: bool,
    /// Ignore the requirement {} beside others; otherwise it makes the operation public
    #[arg(long)]
    pub ignore_empty_requirement: bool,
    /// Path parameter whose values have several segments, although the document does not say so; may be repeated
    #[arg(long, value_name = "PARAMETER")]
    pub multi_segment: Vec<String>,
    /// With --update: keep the routes with this path, although the document lacks them; may be repeated
    #[arg(long, value_name = "PATH", requires = "update")]
    pub keep: Vec<String>,
}

impl Settings {
    /// Reads the options of one API. The field of an error is relative to them.
    pub(super) fn parse(written: &Value) -> Result<Self, InvalidApi> {
        let mut settings = Self::default();
        if !written.is_null() && !written.is_object() {
            return Err(InvalidApi { field: String::new(), problem: "must be a mapping of options".to_owned() });
        }

        for (name, value) in written.as_object().into_iter().flatten() {
            let invalid = |problem: &str| InvalidApi { field: name.clone(), problem: problem.to_owned() };
            let text = |value: &Value| value.as_str().map(str::to_owned);
            let flag = || boolean_in_file(value).ok_or_else(|| invalid("must be true or false"));
            let list = || {
                let texts = value.as_array().and_then(|items| items.iter().map(text).collect::<Option<Vec<_>>>());
                texts.ok_or_else(|| invalid("must be a list of strings"))
            };

            match name.as_str() {
                "basePath" => settings.base_path = Some(text(value).ok_or_else(|| invalid("must be a path"))?),
                "publicWithoutSecurity" => settings.public_without_security = flag()?,
                "allowHead" => settings.allow_head = flag()?,
                "allowFinalSlash" => settings.allow_final_slash = flag()?,
                "ignoreFlows" => settings.ignore_flows = flag()?,
                "anyScope" => settings.any_scope = flag()?,
                "ignoreEmptyRequirement" => settings.ignore_empty_requirement = flag()?,
                "multiSegment" => settings.multi_segment = list()?,
                "keep" => settings.keep = list()?,
                _ => {
                    return Err(invalid(
                        "unknown option; use basePath, publicWithoutSecurity, allowHead, allowFinalSlash, ignoreFlows, \
                         anyScope, ignoreEmptyRequirement, multiSegment or keep",
                    ));
                }
            }
        }
        Ok(settings)
    }

    /// Returns these options together with those that are `given`.
    pub(super) fn with(&self, given: &Self) -> Self {
        let both = |own: &[String], given: &[String]| {
            own.iter().chain(given.iter().filter(|name| !own.contains(name))).cloned().collect::<Vec<_>>()
        };
        Self {
            base_path: given.base_path.clone().or_else(|| self.base_path.clone()),
            public_without_security: self.public_without_security || given.public_without_security,
            allow_head: self.allow_head || given.allow_head,
            allow_final_slash: self.allow_final_slash || given.allow_final_slash,
            ignore_flows: self.ignore_flows || given.ignore_flows,
            any_scope: self.any_scope || given.any_scope,
            ignore_empty_requirement: self.ignore_empty_requirement || given.ignore_empty_requirement,
            multi_segment: both(&self.multi_segment, &given.multi_segment),
            keep: both(&self.keep, &given.keep),
        }
    }

    /// Returns the options that differ from their defaults.
    pub(super) fn to_json(&self) -> Value {
        let flag = |is_set: bool| is_set.then_some(Value::Bool(true));
        let list = |names: &[String]| (!names.is_empty()).then(|| json!(names));
        let members = [
            ("basePath", self.base_path.as_deref().map(Value::from)),
            ("publicWithoutSecurity", flag(self.public_without_security)),
            ("allowHead", flag(self.allow_head)),
            ("allowFinalSlash", flag(self.allow_final_slash)),
            ("ignoreFlows", flag(self.ignore_flows)),
            ("anyScope", flag(self.any_scope)),
            ("ignoreEmptyRequirement", flag(self.ignore_empty_requirement)),
            ("multiSegment", list(&self.multi_segment)),
            ("keep", list(&self.keep)),
        ];
        members.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }

    /// Returns the lines with which a new file remembers them. There are none for the defaults.
    pub(super) fn to_yaml(&self, api: &str) -> String {
        match *self == Self::default() {
            true => String::new(),
            false => format!("{KEY}:\n  {}: {}\n", scalar(api), one_line(&self.to_json(), scalar)),
        }
    }
}

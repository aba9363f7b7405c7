//! The `version` of a declaration, and the fields that its objects leave open.

use quorate_crest::{Object, files};
use quorate_policy::api::{InvalidApi, boolean_in_file, number_in_file};

/// Meaning of a file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Version {
    /// Clients and groups keep the fields that it omits.
    #[default]
    Unversioned,
    /// It states its objects completely (ADR 83).
    Two,
}

impl Version {
    /// Returns the version of a document; `None` if this release does not know it.
    pub fn of(document: &Object) -> Option<Self> {
        match document.get("version") {
            None => Some(Self::Unversioned),
            Some(value) => (number_in_file(value) == Some(2)).then_some(Self::Two),
        }
    }

    /// Adds to the path of a request the parameter that tells the server this version.
    pub fn added_to(self, path: String) -> String {
        let separator = if path.contains('?') { '&' } else { '?' };

        match self {
            Self::Unversioned => path,
            Self::Two => format!("{path}{separator}{}=2", files::VERSION),
        }
    }

    /// Removes those of the `known` fields that are `{keep: true}`, and returns their names.
    pub(crate) fn take_kept(
        self,
        fields: &mut Object,
        known: &[&'static str],
    ) -> Result<Vec<&'static str>, InvalidApi> {
        let mut kept = Vec::new();

        for name in known {
            let Some(members) = fields.get(*name).and_then(|value| value.as_object()) else { continue };
            let Some(keep) = members.get("keep") else { continue };
            let invalid = |problem: &str| Err(InvalidApi { field: (*name).to_owned(), problem: problem.to_owned() });

            if self == Self::Unversioned {
                return invalid("`keep` needs `version: 2` at the top of the file");
            }
            if members.len() > 1 || boolean_in_file(keep) != Some(true) {
                return invalid("must be a value, or exactly {keep: true}");
            }
            fields.remove(*name);
            kept.push(*name);
        }
        Ok(kept)
    }
}

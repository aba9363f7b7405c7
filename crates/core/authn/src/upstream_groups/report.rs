//! Tries a source's mappings on a user's upstream values. Nothing is written.

use super::Mappings;
use crate::providers::{claims, last_login::LastLogin, settings::ProviderSettings};
use quorate_app::{
    app::AppState,
    state::{
        groups::EVERYBODY,
        principal::{name_of, reference_to, renumbered, user_named},
        providers::StoredProvider,
        views::{Object, Views},
    },
};
use quorate_base::boxed;
use quorate_raft::{DocumentKey, Kind, RealmPath, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Reason why mappings could not be tried.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReportError {
    /// The realm has no such provider, node or module.
    #[error("The realm has no such provider or directory. Check the name and the realm.")]
    NoSource,
    /// The realm or the directory has no such user.
    #[error("There is no such user. Check the name and the realm.")]
    NoUser,
    /// The directory could not be asked.
    #[error("{0}")]
    Failed(String),
}

/// An upstream value, and what it gives.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MappedValue {
    /// The value of the claim, or the DN of the group.
    pub value: String,
    /// Names of the groups that it gives.
    pub groups: BTreeSet<String>,
}

/// A mapping whose group does not exist.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BrokenMapping {
    /// Its upstream value.
    pub value: String,
    /// The group that it names.
    pub group: String,
}

/// A user's upstream values, and the groups that result.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct MappingReport {
    /// The values, including those that give nothing.
    pub values: Vec<MappedValue>,
    /// Number of further values, which had no mapping and were not kept.
    pub omitted_values: usize,
    /// Names of all groups that result.
    pub groups: BTreeSet<String>,
    /// The source's mappings that can give nothing, whether the user has their value or not.
    pub mappings_without_group: Vec<BrokenMapping>,
    /// Time of the user's last login at the provider, in seconds since 1970.
    pub last_login: Option<u64>,
    /// Why the values are missing or outdated.
    pub incomplete: Option<String>,
    /// The alias that ties a user to the entry in a directory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tie: Option<String>,
}

impl MappingReport {
    /// Applies mappings to `values`. `is_same` tells whether the left side of a mapping names a value.
    pub fn new(
        views: &Views,
        realm: &RealmPath,
        mappings: &Mappings,
        values: &[String],
        is_same: impl Fn(&str, &str) -> bool,
    ) -> Self {
        let key = |id: &str| renumbered(views, DocumentKey::new(realm, Kind::Group, id));
        let exists = |id: &str| id != EVERYBODY && views.group(realm, &key(id).id).is_some();

        let mapped = |value: &String| {
            let ids = mappings.apply(|upstream| is_same(upstream, value));
            let groups = ids.iter().filter(|id| exists(id)).map(|id| name_of(views, &key(id))).collect();
            MappedValue { value: value.clone(), groups }
        };
        let values: Vec<MappedValue> = values.iter().map(mapped).collect();
        let groups = values.iter().flat_map(|value| value.groups.iter().cloned()).collect();

        let broken = mappings.0.iter().filter(|(_, id)| !exists(id));
        let mappings_without_group = broken
            .map(|(value, id)| BrokenMapping { value: value.clone(), group: reference_to(views, &key(id)) })
            .collect();

        Self { values, groups, mappings_without_group, ..Self::default() }
    }
}

/// What a provider's mappings are tried on.
#[derive(Clone, Copy, Debug)]
pub enum ProviderInput<'i> {
    /// The last login of the user with this name.
    User(&'i str),
    /// The claims of an ID token or a profile.
    Claims(&'i Object),
}

/// Tries the mappings of the provider `name`.
///
/// # Errors
/// If the provider or the user does not exist.
#[boxed(?Send)]
pub async fn of_provider<'a>(
    app: &'a AppState,
    realm: &RealmPath,
    name: &str,
    input: ProviderInput<'a>,
) -> Result<MappingReport, ReportError> {
    let views = app.views();
    let provider = StoredProvider::all(views, realm).into_iter().find(|provider| provider.name == name);
    let settings = ProviderSettings::read(provider.ok_or(ReportError::NoSource)?.settings());

    let report = |values: &[String]| {
        MappingReport::new(views, realm, &settings.group_mappings, values, |mapped, value| mapped == value)
    };
    let without_values = |reason: &str| MappingReport { incomplete: Some(reason.to_owned()), ..report(&[]) };

    match input {
        _ if settings.groups_claim.is_empty() => Ok(without_values("the provider has no groupsClaim; set it")),
        ProviderInput::Claims(given) => Ok(match claims::groups(given, &settings.groups_claim, false) {
            Ok(values) => report(&values),
            Err(incomplete) => without_values(&incomplete.to_string()),
        }),
        ProviderInput::User(user) => {
            views.load_named(realm, user).await;
            let entry = views.entry(&user_named(views, realm, user)).ok_or(ReportError::NoUser)?;
            let LastLogin { time, received, incomplete } = LastLogin::of(entry.json(), name);

            let Some(received) = received.filter(|received| received.claim == settings.groups_claim) else {
                let no_login = "no login with this groupsClaim is recorded; let the user sign in, or pass claims";
                return Ok(without_values(incomplete.as_deref().unwrap_or(no_login)));
            };
            Ok(MappingReport {
                omitted_values: received.omitted,
                last_login: time.map(Timestamp::unix_secs),
                incomplete,
                ..report(&Vec::from_iter(received.values))
            })
        }
    }
}

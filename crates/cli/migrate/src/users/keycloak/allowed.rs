//! What Keycloak allows a client, but the import cannot write. An administrator may add it, and a later import keeps it.

use super::{
    client::{LOGOUT_PREFIXES, PREFIXES},
    client_records::fingerprint,
    history::NewerSetting,
    uris::prefix_of,
};
use quorate_tokens::keycloak::mapper::Mapper;
use serde_json::Value;
use std::collections::BTreeSet;

/// Values of a client's lists, in addition to those that are imported.
#[derive(Default)]
pub(crate) struct Allowed {
    /// Redirect URIs, which may have a wildcard.
    pub redirects: Vec<String>,
    pub logout_redirects: Vec<String>,
    /// URIs whose origins are allowed; `*` for all.
    pub origins: Vec<String>,
    pub grants: Vec<&'static str>,
    pub scopes: Vec<String>,
    /// Scopes that only users with certain roles got.
    pub limited_scopes: Vec<String>,
    pub default_scopes: Vec<String>,
    pub role_groups: Vec<String>,
    /// Roles of Keycloak itself that only some users had.
    pub fixed_roles: Vec<String>,
    /// The mappers of the export. A row that needs fewer of their roles gives no more.
    pub mappers: Vec<Mapper>,
    /// Claims of the mappers that are left out, which an administrator may replace.
    pub claims: Vec<String>,
    /// Fingerprints of the scopes, mappers and fixed roles of the last import, if it is recorded. No administrator has added
    /// them, so they follow the export.
    pub imported: Option<BTreeSet<String>>,
    pub any_loopback_port: bool,
    /// Upper limits of the settings for offline access.
    pub offline: Vec<(&'static str, u64)>,
    /// What it would get if it were created now.
    pub newer: Vec<NewerSetting>,
}

impl Allowed {
    /// Returns the value that a new client would get for a setting; `null` if that is the imported one.
    pub fn newer_value(&self, name: &str) -> &Value {
        self.newer.iter().find(|setting| setting.name == name).map_or(&Value::Null, |setting| &setting.value)
    }

    /// Whether a mapper of the export differs from `row` only in applying to users with further roles, or to all.
    fn has_wider_mapper(&self, row: &Mapper) -> bool {
        let is_wider = |other: &Mapper| other.roles.is_empty() || row.roles.iter().all(|it| other.roles.contains(it));
        let is_otherwise_same = |other: &Mapper| *row == Mapper { roles: row.roles.clone(), ..other.clone() };

        !row.roles.is_empty() && self.mappers.iter().any(|other| is_wider(other) && is_otherwise_same(other))
    }

    /// Whether the list with this name may have a value.
    pub fn includes(&self, list: &str, value: &str) -> bool {
        let has = |values: &[String]| values.iter().any(|other| other == value);
        let is_matched = |patterns: &[String]| patterns.iter().any(|pattern| allows(pattern, value));
        let is_added_here = || self.imported.as_ref().is_some_and(|imported| !imported.contains(&fingerprint(value)));
        let is_origin = |uri: &String| uri == "*" || uri.contains("${") || uri.starts_with(&format!("{value}/"));

        if self.newer_value(list).as_array().is_some_and(|values| values.iter().any(|other| other == value)) {
            return true;
        }

        match list {
            "redirectionUris" => is_matched(&self.redirects),
            "postLogoutRedirectUri" => is_matched(&self.logout_redirects),
            PREFIXES => self.redirects.iter().any(|pattern| allows_prefix(pattern, value)),
            LOGOUT_PREFIXES => self.logout_redirects.iter().any(|pattern| allows_prefix(pattern, value)),
            "javascriptOrigins" => self.origins.iter().any(is_origin),
            "grantTypes" => self.grants.contains(&value),
            "scopes" => has(&self.scopes) || (has(&self.limited_scopes) && is_added_here()),
            "defaultScopes" => has(&self.default_scopes),
            "roleGroups" => has(&self.role_groups),
            "fixedRoles" => has(&self.fixed_roles) && is_added_here(),
            "protocolMappers" => {
                let Ok(row) = value.parse::<Mapper>() else { return false };
                let replaces_omitted = self.claims.iter().any(|claim| claim == row.claim());

                self.has_wider_mapper(&row) || (replaces_omitted && is_added_here())
            }
            _ => false,
        }
    }
}

/// Whether a redirect URI of Keycloak allows all pages below `prefix`.
pub(super) fn allows_prefix(pattern: &str, prefix: &str) -> bool {
    pattern.ends_with('*') && (allows(pattern, prefix) || prefix_of(pattern).is_some_and(|own| own == prefix))
}

/// Whether a redirect URI of Keycloak allows `uri`. One with a variable may stand for any.
pub(super) fn allows(pattern: &str, uri: &str) -> bool {
    if pattern == uri || pattern.contains("${") {
        return true;
    }

    // Keycloak applies no wildcard to a URI with user information or a parent segment, which may be encoded.
    let is_plain = !uri.contains(['@', '%', '\\']) && !uri.contains("..");
    let prefix = pattern.strip_suffix('*').filter(|prefix| !prefix.contains('?'));
    is_plain && prefix.is_some_and(|prefix| uri.starts_with(prefix) || prefix.strip_suffix('/') == Some(uri))
}

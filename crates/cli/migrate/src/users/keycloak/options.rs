//! Options of `quorate import` for a realm of Keycloak. Without them, an import loosens nothing in the realm here.

use super::export::Export;
use clap::Args;
use quorate_app::identity::keycloak_issuer;
use std::path::PathBuf;

/// Options for an export of Keycloak.
#[derive(Clone, Debug, Default, PartialEq, Eq, Args)]
pub struct KeycloakOptions {
    /// For Keycloak: keep the issuer, and respond at Keycloak's paths; with a prefix such as `=/auth` if it had one
    #[arg(long, value_name = "PREFIX", num_args = 0..=1, require_equals = true, default_missing_value = "", value_parser = prefix)]
    pub keycloak_paths: Option<String>,
    /// For Keycloak: use its lifetimes of sessions and offline tokens, also where they are longer than the realm's
    #[arg(long)]
    pub keycloak_sessions: bool,
    /// For Keycloak: turn on the password grant in the realm, for the clients that have it
    #[arg(long)]
    pub password_grant: bool,
    /// For Keycloak: turn on the implicit grant in the realm, for the clients that have it
    #[arg(long)]
    pub implicit_grant: bool,
    /// For Keycloak: import wildcards such as `https://shop.example.com/*` as prefixes of URIs, which need PKCE
    #[arg(long)]
    pub redirect_prefixes: bool,
    /// For Keycloak: give new clients this server's usual tokens, with the claim `roles`, instead of Keycloak's
    #[arg(long)]
    pub no_token_profile: bool,
    /// For Keycloak: write an API file for `quorate apply`, with an API for each audience that a scope adds
    #[arg(long, value_name = "FILE")]
    pub write_apis: Option<PathBuf>,
}

fn prefix(text: &str) -> Result<String, &'static str> {
    let name = text.trim_matches('/');
    let prefix = if name.is_empty() { String::new() } else { format!("/{name}") };

    let is_valid = keycloak_issuer::is_valid(&format!("{prefix}/realms/x"));
    is_valid.then_some(prefix).ok_or("use the one path segment that Keycloak had before /realms, such as /auth")
}

impl KeycloakOptions {
    /// Returns the grant types that the options turn on in the realm.
    pub(super) fn grants(&self) -> impl Iterator<Item = &'static str> {
        let options = [("password", self.password_grant), ("implicit", self.implicit_grant)];
        options.into_iter().filter_map(|(grant, is_on)| is_on.then_some(grant))
    }

    /// Gives the options to the export that is imported into `realm`, and writes the API file.
    ///
    /// # Errors
    /// If the options do not fit the files or the realm.
    pub(crate) fn apply_to(&self, export: Option<&mut Export>, realm: &str) -> Result<(), String> {
        let Some(export) = export.filter(|export| !export.has_only_users) else {
            let message = "the options for Keycloak need the file of a Keycloak realm: add it, or leave them out";
            return if *self == Self::default() { Ok(()) } else { Err(message.to_owned()) };
        };

        let name = export.realm.as_deref().unwrap_or_default();
        if self.keycloak_paths.is_some()
            && (name.is_empty() || realm.to_lowercase() != format!("/{name}").to_lowercase())
        {
            return Err(format!(
                "--keycloak-paths needs a realm with the name that it has in Keycloak, directly below the top-level realm: \
                 create the realm `{name}`, and name it with --realm"
            ));
        }

        export.options = self.clone();
        self.write_apis.as_ref().map_or(Ok(()), |file| export.write_api_file(file, realm))
    }
}

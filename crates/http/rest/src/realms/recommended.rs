//! The settings of a realm that the console, `quorate create` or a file of version 2 creates. Exports and AM's requests
//! get AM's.

use crate::{authorization::object, services};
use quorate_app::{
    app::rings::OWN_KEYS,
    state::{
        authentication::{General, MfaPolicy},
        layers::{self, AUTHENTICATION},
        settings::SettingsGroup,
    },
};
use quorate_crest::{Call, Error, Object, files::RECOMMENDED};
use quorate_raft::{FormatLevel, RealmPath, Write, documents::Change};
use quorate_tokens::settings::config::provider::ConsentConfig;
use serde_json::{Value, json};

/// The attribute of users that holds saved consent.
const CONSENT_ATTRIBUTE: &str = "oauth2Consent";

/// Whether a request asks for them. Nodes below format level 4 would ignore some.
pub fn are_requested(call: &Call<'_>) -> bool {
    call.params.get(RECOMMENDED) == Some("true") && call.app.format_level() >= FormatLevel::L4
}

/// Returns the defaults among the fields of the realm itself.
pub fn fields() -> Object {
    object(json!({OWN_KEYS: true}))
}

/// Adds the settings to the `writes` that create a realm. Returns them in words.
///
/// # Errors
/// If the cluster's defaults for providers are invalid.
pub fn add(
    call: &Call<'_>,
    realm: &RealmPath,
    has_own_keys: bool,
    writes: &mut Vec<Write>,
) -> Result<Vec<&'static str>, Error> {
    let authentication = layers::realm_key(realm, AUTHENTICATION);
    for write in writes.iter_mut().filter(|write| write.key == authentication) {
        if let Change::Put { body, .. } = &mut write.change {
            let mut settings: Value = serde_json::from_slice(body).map_err(|_| Error::plain(500))?;
            settings[General::SECTION.name][General::mfa_policy().name()] = MfaPolicy::Optional.name().into();
            *body = settings.to_string().into_bytes().into();
        }
    }

    let consent = json!({
        (ConsentConfig::clients_can_skip_consent().name()): true,
        (ConsentConfig::saved_consent_attribute().name()): CONSENT_ATTRIBUTE,
    });
    writes.push(services::new_provider(call, realm, &object(json!({ (ConsentConfig::SECTION.name): consent })))?);

    let mut settings = Vec::from_iter(has_own_keys.then_some("ownKeys: it has its own signing keys"));
    settings.extend([
        "mfaPolicy optional: users who have a second factor are asked for it",
        "savedConsentAttribute: users can have their consent remembered",
        "clientsCanSkipConsent: administrators can give a client `consent: skip`",
    ]);
    Ok(settings)
}

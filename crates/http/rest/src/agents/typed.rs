//! Checks of a client that has a declared type.

use quorate_app::{identity::agent_secret::DECLARED_TYPE, state::inheritance};
use quorate_crest::{Call, Error, Object};
use quorate_files::clients::{keys, table::declared_type};
use quorate_raft::FormatLevel;
use quorate_tokens::settings::{client::Client, config::client::AdvancedClientConfig, provider::Provider};
use serde_json::Value;

/// Whether every node knows types.
pub(super) fn are_supported(call: &Call<'_>) -> bool {
    call.app.format_level() >= FormatLevel::L8
}

/// Checks that a client with a type can be stored.
pub(super) fn check_level(call: &Call<'_>, settings: &Object) -> Result<(), Error> {
    if declared_type(settings).is_none() || are_supported(call) {
        return Ok(());
    }

    let (_, name) = DECLARED_TYPE;
    Err(Error::new(409, format!("{name} needs format level 8: finish the upgrade first")).at(name))
}

/// Checks that an agent group has no type. A write of a group does not pass the checks of its clients.
pub(super) fn check_group(settings: &Object) -> Result<(), Error> {
    if declared_type(settings).is_none() {
        return Ok(());
    }

    let (_, name) = DECLARED_TYPE;
    Err(Error::bad_request(format!("Invalid {name}: a group has no type; give one to each of its clients.")).at(name))
}

/// Checks that no agent group decides the credentials of a client with a type, because its file states all of them.
pub(super) fn check_inheritance(client: &Value) -> Result<(), Error> {
    let has_type = client.as_object().and_then(declared_type).is_some();
    let inherited = keys::attributes().find(|attribute| has_type && inheritance::inherits(client, *attribute));
    let Some((_, name)) = inherited else { return Ok(()) };

    let message = format!(
        "Invalid type: a client with a type cannot inherit {name} from its agent group; state `keys`, or `keys: []` for \
         none, or have an administrator end that inheritance."
    );
    Err(Error::bad_request(message).at(DECLARED_TYPE.1))
}

/// Checks that a new `consent: skip` has an effect. A stored one may stay, so that it blocks no withdrawal. Both
/// documents include inherited values.
pub(super) fn check_consent(call: &Call<'_>, before: &Value, after: &Value) -> Result<(), Error> {
    let skips = |client: &Client| client.has_type && client.consent_implied;
    let next = Client::compile(after);

    if !skips(&next)
        || skips(&Client::compile(before))
        || !Provider::of(call.app, call.realm).settings(&next).asks_consent
    {
        return Ok(());
    }

    let message = "Invalid consent: skip has no effect in this realm; use ask, or have an administrator turn on \
                   clientsCanSkipConsent in the settings of the OAuth 2.0 provider.";
    Err(Error::bad_request(message).at(AdvancedClientConfig::is_consent_implied().name()))
}

/// Checks that a client can use the new secret that a write sets. Otherwise it would begin to work when the keys are removed.
pub(super) fn check_secret(after: &Value) -> Result<(), Error> {
    if !after.as_object().is_some_and(|client| declared_type(client).is_some() && keys::are_required(client)) {
        return Ok(());
    }

    let message = "Invalid secret: this client authenticates with keys or a certificate, so a secret would have no effect; \
                   remove those with `keys: []`, or set no secret.";
    Err(Error::bad_request(message).at("userpassword"))
}

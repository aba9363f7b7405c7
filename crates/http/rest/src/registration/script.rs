//! Script that runs when a client registers, changes or deletes itself. AM runs it after the client is stored. Here it
//! runs before, so that no client ever exists without its changes, and none is left behind if it fails.

use crate::{
    agents::OAUTH2_CLIENT,
    registration::metadata::{ORIGIN, Profile, attribute},
};
use quorate_app::state::principal::universal_id;
use quorate_crest::{
    Object,
    schema::{AttributePath, Form},
};
use quorate_js::Failure;
use quorate_oauth2::{
    request::Request,
    scripts::{REFUSAL, SECRET_PARAMETERS, request_properties, runner, script_error},
};
use quorate_raft::{DocumentKey, Kind};
use quorate_scripts::NoResult;
use quorate_tokens::error::{Code, Error, Result};
use serde_json::{Value, json};

/// Contexts of scripts for this purpose.
const CONTEXTS: [&str; 1] = ["OAUTH2_DYNAMIC_CLIENT_REGISTRATION"];

/// Registration that is about to be stored.
pub struct Registration<'r> {
    /// `CREATE` or `UPDATE`.
    pub operation: &'static str,
    /// Id of the client.
    pub client: &'r str,
    /// Its attributes, by section.
    pub content: Object,
    /// Body of the request.
    pub body: &'r Object,
    /// Verified claims of its software statement.
    pub statement: &'r Object,
}

/// Returns the attributes that scripts can read and write: all but the secret.
fn attributes() -> impl Iterator<Item = (AttributePath, Form)> {
    let all = OAUTH2_CLIENT.schema.sections.iter().flat_map(|section| {
        section.attributes.iter().map(|attribute| ((section.name, attribute.name), attribute.form))
    });
    all.filter(|(_, form)| !matches!(form, Form::Secret))
}

impl Registration<'_> {
    /// Runs a script, and sets the attributes that it has stored in `profile`.
    ///
    /// # Errors
    /// `invalid_client_metadata` if the script refuses; `server_error` if it fails.
    pub async fn amend(self, request: &Request<'_>, script: &str, profile: &mut Profile) -> Result<()> {
        let key = DocumentKey::new(&request.realm, Kind::OAuth2Client, self.client);
        let values: Object =
            attributes().map(|(place, _)| (place.1.to_owned(), json!(attribute(&self.content, place)))).collect();
        let client =
            json!({"name": self.client, "universalId": universal_id(&request.realm, &key), "attributes": values});
        let mut body = self.body.clone();
        body.retain(|name, _| !SECRET_PARAMETERS.contains(&name.as_str()));
        let stored = run(request, script, self.operation, client, [&body, self.statement]).await?;
        for (name, values) in stored.as_object().into_iter().flatten() {
            match attributes().find(|(place, _)| place.1 == name) {
                // A script may vouch for a client, but not pass it off as an administrator's.
                Some((place, _)) if place == ORIGIN && values[0].as_str().is_none_or(str::is_empty) => {}
                Some((place, Form::List(_))) => profile.set(place, values.clone()),
                Some((place, _)) => profile.set(place, values[0].clone()),
                // Scripts for AM copy its internal attributes, which are empty here.
                None if values[0].is_null() => {}
                None => {
                    tracing::warn!(target: "scripts", script, realm = %request.realm, name, "a script cannot set this attribute");
                    return Err(failed());
                }
            }
        }
        Ok(())
    }
}

/// Tells a script that a client is deleted. A failure is in the log, and changes nothing.
pub async fn deleted(request: &Request<'_>, script: &str) {
    let _ = run(request, script, "DELETE", Value::Null, [&Object::new(); 2]).await;
}

async fn run(
    request: &Request<'_>,
    script: &str,
    operation: &str,
    client: Value,
    [body, statement]: [&Object; 2],
) -> Result<Value> {
    let input = Object::from_iter([
        ("request".to_owned(), request_properties(request)),
        ("requestBody".to_owned(), json!(body)),
        ("operation".to_owned(), operation.into()),
        ("clientIdentity".to_owned(), client),
        ("softwareStatement".to_owned(), json!(statement)),
    ]);
    runner(request).run(&CONTEXTS, script, input).await.map_err(|error| match &error {
        NoResult::Failed(Failure::Threw { error }) if error.class == REFUSAL => {
            Error::new(Code::InvalidClientMetadata, error.message.clone())
        }
        error => script_error(error, failed()),
    })
}

fn failed() -> Error {
    Error::new(Code::ServerError, "Error running dynamic client registration script")
}

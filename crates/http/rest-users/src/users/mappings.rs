//! The actions `tryMapping` and `bindMapping`, for the `groupMappings` of providers and directories.

use quorate_app::state::sources::Source;
use quorate_authn::{
    directory::{
        self,
        groups::bindings::{self, NotBound},
    },
    upstream_groups::report::{self, ProviderInput, ReportError},
};
use quorate_crest::{Call, Error, Object};
use serde_json::{Value, json};

/// Maximum size of the claims in a request, in bytes of JSON.
const MAX_CLAIMS_BYTES: usize = 64 << 10;

const USAGE: &str = "Send source as provider:NAME with either user or claims, or as directory:TYPE/ID with user.";

/// Returns a user's values at a provider or in a directory, and the groups that they give.
pub(super) async fn run(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    // The result reveals settings, and entries of a directory.
    if !call.signed_in()?.administers(call.realm) {
        return Err(Error::insufficient_privileges());
    }

    let source = content.get("source").and_then(Value::as_str).and_then(Source::parse);
    let user = content.get("user").and_then(Value::as_str);
    let claims = content.get("claims").filter(|claims| !claims.is_null());
    Error::at_most("claims", claims.map_or(0, |claims| claims.to_string().len()), MAX_CLAIMS_BYTES, "bytes")?;

    let app = call.app;
    let realm = call.realm;
    let result = match (source, user, claims) {
        (Some(Source::Provider(name)), Some(user), None) => {
            report::of_provider(app, realm, &name, ProviderInput::User(user)).await
        }
        (Some(Source::Provider(name)), None, Some(Value::Object(claims))) => {
            report::of_provider(app, realm, &name, ProviderInput::Claims(claims)).await
        }
        (Some(Source::Directory(id)), Some(user), None) => directory::try_mapping(app, realm, &id, user).await,
        _ => return Err(Error::bad_request(USAGE)),
    };

    match result {
        Ok(report) => Ok(json!(report)),
        Err(error @ (ReportError::NoSource | ReportError::NoUser)) => Err(Error::new(404, error.to_string())),
        Err(ReportError::Failed(cause)) => Err(Error::new(502, cause)),
    }
}

/// Ties a mapping to the group that has its DN now.
pub(super) async fn bind(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    if !call.signed_in()?.administers(call.realm) {
        return Err(Error::insufficient_privileges());
    }
    super::manager::check_level(call)?;

    let source = content.get("source").and_then(Value::as_str).and_then(Source::parse);
    let (Some(Source::Directory(id)), Some(dn)) = (source, content.get("dn").and_then(Value::as_str)) else {
        return Err(Error::bad_request("Send source as directory:TYPE/ID, and the dn of a mapping."));
    };

    match bindings::bind(call.app, call.realm, &id, dn).await {
        Ok(identifier) => Ok(json!({"dn": dn, "identifier": identifier})),
        Err(error @ (NotBound::NoMapping | NotBound::NoGroup)) => Err(Error::new(404, error.to_string())),
        Err(error @ NotBound::Directory(_)) => Err(Error::new(502, error.to_string())),
        Err(NotBound::Write(error)) => Err(error.into()),
    }
}

//! Paths and URLs of the UMA endpoints.

use crate::request::Request;

pub(crate) const METADATA: &str = ".well-known/uma2-configuration";

pub(crate) const RESOURCES: &str = "resource_set";

pub(crate) const PERMISSIONS: &str = "permission_request";

pub(crate) const GATHERING: &str = "claims_gathering";

/// Returns the URL of an endpoint, in the form in which the request names the realm.
pub(crate) fn url(request: &Request<'_>, endpoint: &str) -> String {
    request.url_at("uma", endpoint)
}

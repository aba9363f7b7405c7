//! Settings for the Kubernetes cluster in which the node runs.

use super::reader::Reader;
use quorate_app::app::site::OwnKubernetes;

/// Reads the settings. The inner `None` means that the node does not use its service account.
pub(super) fn read(reader: &mut Reader<'_>) -> Option<Option<OwnKubernetes>> {
    let (api_server, service_account) =
        (reader.url("kubernetes.api_server"), reader.path("kubernetes.service_account"));
    let Some(api_server) = api_server? else { return Some(None) };
    if api_server.scheme() != "https" || api_server.path() != "/" {
        reader.reject("kubernetes.api_server", "must be an https URL without a path");
        return None;
    }
    Some(Some(OwnKubernetes { api_server, service_account: service_account?? }))
}

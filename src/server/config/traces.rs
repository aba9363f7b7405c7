//! Settings for traces of requests.

use super::{reader::Reader, site::networks, tls::check_certificates};
use hyper::header::{HeaderMap, HeaderName, HeaderValue};
use quorate_app::audit::Share;
use quorate_base::{
    secret::Secret,
    text::{network::Network, percent},
};
use std::path::PathBuf;
use url::Url;

/// Settings for traces of requests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Traces {
    /// URL to which spans are posted.
    pub endpoint: Url,
    /// Headers for the collector. Their values are marked as sensitive, so they are not printed.
    pub headers: HeaderMap,
    /// File of CAs that the collector may have in addition to the system's.
    pub ca: Option<PathBuf>,
    /// Name of this service in traces.
    pub service_name: String,
    /// Share of the requests that are traced, unless a trusted caller decides.
    pub share: Share,
    /// Callers whose traces are continued.
    pub trusted_callers: Vec<Network>,
    /// Largest number of requests that are traced in a second.
    pub per_second: u64,
    /// Attributes from `OTEL_RESOURCE_ATTRIBUTES`.
    pub resource: Vec<(String, String)>,
}

impl Traces {
    /// Returns `Some(None)` if there are no traces.
    pub(super) fn read(reader: &mut Reader<'_>) -> Option<Option<Self>> {
        let endpoint = reader.url("traces.endpoint");
        let share = reader.required("traces.share", str::parse::<Share>);
        let trusted_callers = reader.list("traces.trusted_callers", networks);
        let per_second = reader.number("traces.per_second", 1..=100_000);
        let service_name = reader.required("traces.service_name", |text| match text.len() {
            1..=128 => Ok(text.to_owned()),
            _ => Err("must have 1 to 128 bytes"),
        });
        let headers = reader.secret("traces.headers").and_then(|text| {
            let headers = text.as_ref().map_or_else(|| Some(HeaderMap::new()), headers);
            if headers.is_none() {
                reader.reject("traces.headers", "must be NAME=VALUE, or several of them with commas between");
            }
            headers
        });
        let ca = reader.path("traces.ca");
        if let Some(Some(ca)) = &ca {
            check_certificates(reader, "traces.ca", ca)?;
        }
        let Some(mut endpoint) = endpoint? else { return Some(None) };
        if endpoint.path() == "/" {
            endpoint.set_path("/v1/traces");
        }
        let resource = reader.variable(&["OTEL_RESOURCE_ATTRIBUTES"]).unwrap_or_default();
        let resource = resource.split(',').filter_map(|pair| pair.split_once('=')).map(|(name, value)| {
            (name.trim().to_owned(), String::from_utf8_lossy(&percent::decode_all(value.trim())).into_owned())
        });
        Some(Some(Self {
            resource: resource.collect(),
            endpoint,
            headers: headers?,
            ca: ca?,
            service_name: service_name?,
            share: share?,
            trusted_callers: trusted_callers?.into_iter().flatten().collect(),
            per_second: per_second?,
        }))
    }
}

fn headers(text: &Secret) -> Option<HeaderMap> {
    let header = |pair: &str| {
        let (name, value) = pair.split_once('=')?;
        let mut value = HeaderValue::from_bytes(&percent::decode_all(value.trim())).ok()?;
        value.set_sensitive(true);
        Some((name.trim().parse::<HeaderName>().ok()?, value))
    };
    text.expose().split(',').filter(|pair| !pair.trim().is_empty()).map(header).collect()
}

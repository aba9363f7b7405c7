//! The standard `OTEL_` variables, as defaults for the section `traces`.
//!
//! A platform may set them for all its processes, so an endpoint that cannot be used is ignored.

use super::source::MergedSettings;
use url::Url;

/// Returns the settings that the variables imply.
pub(super) fn defaults(settings: &MergedSettings) -> Vec<(&'static str, String)> {
    let variable = |name: &str| settings.variable(&[&format!("OTEL_{name}")]).map(str::trim);
    let exporter = |name: &str| {
        variable(&format!("EXPORTER_OTLP_TRACES_{name}")).or_else(|| variable(&format!("EXPORTER_OTLP_{name}")))
    };
    let is_off = variable("SDK_DISABLED").is_some_and(|flag| flag.eq_ignore_ascii_case("true"))
        || variable("TRACES_EXPORTER").is_some_and(|names| !names.contains("otlp"))
        || exporter("PROTOCOL") == Some("grpc");
    let endpoint = variable("EXPORTER_OTLP_TRACES_ENDPOINT")
        .map(str::to_owned)
        .or_else(|| Some(format!("{}/v1/traces", exporter("ENDPOINT")?.trim_end_matches('/'))));
    let is_plain =
        |url: Url| matches!(url.scheme(), "http" | "https") && url.username().is_empty() && url.query().is_none();
    // With `traces.endpoint`, the headers in the environment may be meant for another collector.
    if is_off
        || settings.value("traces.endpoint").is_some()
        || !endpoint.as_deref().is_some_and(|url| Url::parse(url).is_ok_and(is_plain))
    {
        return Vec::new();
    }
    let ratio = variable("TRACES_SAMPLER_ARG")
        .and_then(|ratio| ratio.parse::<f64>().ok())
        .filter(|ratio| (0.0..=1.0).contains(ratio));
    let share = match variable("TRACES_SAMPLER").map(|name| name.trim_start_matches("parentbased_")) {
        Some("always_on") => Some("all".to_owned()),
        Some("always_off") => Some("none".to_owned()),
        Some("traceidratio") => Some(format!("{}%", (ratio.unwrap_or(1.0) * 1e4).ceil() / 100.0)),
        _ => None,
    };
    let all = [
        ("traces.endpoint", endpoint),
        ("traces.share", share),
        ("traces.headers", exporter("HEADERS").map(str::to_owned)),
        ("traces.ca", exporter("CERTIFICATE").map(str::to_owned)),
        ("traces.service_name", variable("SERVICE_NAME").map(str::to_owned)),
    ];
    all.into_iter()
        .filter_map(|(key, value)| Some((key, value?)))
        .filter(|(key, _)| settings.origin(key) == "default")
        .collect()
}

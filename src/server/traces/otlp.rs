//! Spans in the JSON encoding of the OpenTelemetry protocol (OTLP): ids are hexadecimal, numbers of 64 bits are strings,
//! and enumerations are numbers.

use quorate_base::telemetry::trace::{Attribute, Record, Role};
use serde_json::{Value, json};

/// `STATUS_CODE_ERROR`.
const FAILED: u8 = 2;

fn text(key: &str, text: &str) -> Value {
    json!({"key": key, "value": {"stringValue": text}})
}

/// Describes this node.
pub fn resource(service_name: &str, node_id: u64) -> Value {
    json!({"attributes": [
        text("service.name", service_name),
        text("service.version", env!("VERSION_AND_COMMIT")),
        text("service.instance.id", &node_id.to_string()),
    ]})
}

/// Returns an `ExportTraceServiceRequest`.
pub fn request(resource: &Value, records: &[Record]) -> String {
    let spans: Vec<_> = records.iter().map(span).collect();
    json!({"resourceSpans": [{"resource": resource, "scopeSpans": [{"scope": {"name": "quorate"}, "spans": spans}]}]})
        .to_string()
}

fn span(record: &Record) -> Value {
    let own = record.attributes.iter().map(|(key, value)| match value {
        Attribute::Text(value) => text(key, value),
        Attribute::Number(number) => json!({"key": key, "value": {"intValue": number.to_string()}}),
    });
    let transaction = text("forgerock.transaction_id", &record.trace.transaction);
    let attributes: Vec<_> = own.chain([transaction]).chain(record.error.map(|why| text("error.type", why))).collect();
    let mut span = json!({
        "traceId": format!("{:032x}", record.trace.id),
        "spanId": format!("{:016x}", record.id),
        "name": record.name,
        "kind": match record.role {
            Role::Internal => 1,
            Role::Server => 2,
            Role::Client => 3,
        },
        "startTimeUnixNano": record.start.as_nanos().to_string(),
        "endTimeUnixNano": record.end.as_nanos().to_string(),
        "attributes": attributes,
    });
    if let Some(parent) = record.parent {
        span["parentSpanId"] = format!("{parent:016x}").into();
    }
    if let Some(state) = &record.trace.state {
        span["traceState"] = state.as_str().into();
    }
    if let Some(link) = record.link {
        span["links"] = json!([{"traceId": format!("{:032x}", link.trace), "spanId": format!("{:016x}", link.span)}]);
    }
    if record.error.is_some() {
        span["status"] = json!({"code": FAILED});
    }
    span
}

/// Returns the number of spans that a collector rejected, although its answer is a success.
pub fn rejected(answer: &[u8]) -> u64 {
    let answer: Value = serde_json::from_slice(answer).unwrap_or_default();
    let count = &answer["partialSuccess"]["rejectedSpans"];
    count.as_u64().or_else(|| count.as_str()?.parse().ok()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_success_may_be_partial() {
        for (answer, count) in [
            ("", 0),
            (r#"{"partialSuccess":{}}"#, 0),
            (r#"{"partialSuccess":{"rejectedSpans":"3"}}"#, 3),
            (r#"{"partialSuccess":{"rejectedSpans":4}}"#, 4),
        ] {
            assert_eq!(rejected(answer.as_bytes()), count, "{answer}");
        }
    }
}

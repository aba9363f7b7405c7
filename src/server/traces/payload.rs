//! Two things that the OTLP exporter leaves to us: compact requests, and the count of a partial success.

use hyper::body::Bytes;
use serde_json::Value;

/// Removes indentation, fields with default values and the optional span flags from an export request. The exporter
/// writes all of them; without them, the request is much smaller and has the fields that released versions send.
pub(super) fn compact(request: Bytes) -> Bytes {
    let Ok(mut json) = serde_json::from_slice(&request) else { return request };
    remove_defaults(&mut json);
    json.to_string().into()
}

fn remove_defaults(json: &mut Value) {
    match json {
        Value::Array(items) => items.iter_mut().for_each(remove_defaults),
        // The value of an attribute stays even if it is empty: its field name is its type.
        Value::Object(fields) => fields.retain(|name, field| {
            if name == "value" {
                return true;
            }
            remove_defaults(field);
            name != "flags" && !is_default(field)
        }),
        _ => {}
    }
}

fn is_default(json: &Value) -> bool {
    match json {
        Value::Null => true,
        Value::Bool(value) => !value,
        Value::Number(number) => number.as_u64() == Some(0),
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.is_empty(),
    }
}

/// Returns the number of spans that a collector rejected in a successful response.
pub(super) fn rejected_spans(response: &[u8]) -> u64 {
    let response: Value = serde_json::from_slice(response).unwrap_or_default();
    let count = &response["partialSuccess"]["rejectedSpans"];
    count.as_u64().or_else(|| count.as_str()?.parse().ok()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn defaults_are_removed_except_from_attribute_values() {
        let attributes = json!([{"key": "a", "value": {"stringValue": ""}}]);
        let request = json!({"spans": [
            {"parentSpanId": "", "flags": 257, "events": [], "status": {"message": "", "code": 0}, "kind": 2},
            {"attributes": attributes, "status": {"message": "", "code": 2}},
        ]});
        let expected = json!({"spans": [{"kind": 2}, {"attributes": attributes, "status": {"code": 2}}]});
        assert_eq!(compact(format!("{request:#}").into()), expected.to_string());
    }

    #[test]
    fn a_success_may_be_partial() {
        for (response, count) in [
            ("", 0),
            (r#"{"partialSuccess":{}}"#, 0),
            (r#"{"partialSuccess":{"rejectedSpans":"3"}}"#, 3),
            (r#"{"partialSuccess":{"rejectedSpans":4}}"#, 4),
        ] {
            assert_eq!(rejected_spans(response.as_bytes()), count, "{response}");
        }
    }
}

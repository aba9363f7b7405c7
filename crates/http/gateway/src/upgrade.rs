//! Recognizes a request to switch to another protocol.
//!
//! `Upgrade` is a hop-by-hop header, so few gateways put it into a check. The headers of a WebSocket handshake
//! (RFC 6455 §4.1) are end-to-end, and servers require them. A caller who forges any of these gains no access.

use actix_web::http::header::{self, HeaderMap};

/// Whether the headers of a check show that the original request asks for an upgrade. Empty values do not count: Caddy
/// sends one for each header that the caller has not.
pub(crate) fn is_requested(headers: &HeaderMap) -> bool {
    let values = |name| headers.get_all(name).map(|value| value.as_bytes().trim_ascii());

    // Traefik reports the scheme of a WebSocket.
    let has_scheme = values(header::X_FORWARDED_PROTO).any(|scheme| matches!(scheme, b"ws" | b"wss"));
    let has_offer = values(header::UPGRADE).flat_map(|list| list.split(|byte| *byte == b',')).any(leaves_http);

    has_handshake_header(headers) || has_scheme || has_offer
}

/// Whether a check has a header that only WebSocket handshakes have. Scripts in a browser cannot set these.
pub(crate) fn has_handshake_header(headers: &HeaderMap) -> bool {
    let mut values = headers.get_all(header::SEC_WEBSOCKET_KEY).chain(headers.get_all(header::SEC_WEBSOCKET_VERSION));
    values.any(|value| !value.as_bytes().trim_ascii().is_empty())
}

/// Some clients offer HTTP/2 or TLS with every request. Gateways ignore those offers.
fn leaves_http(protocol: &[u8]) -> bool {
    let protocol = protocol.trim_ascii();
    let begins_with = |start: &[u8]| protocol.get(..start.len()).is_some_and(|own| own.eq_ignore_ascii_case(start));

    !protocol.is_empty() && !begins_with(b"h2") && !begins_with(b"tls/")
}

#[cfg(test)]
mod tests {
    use super::*;
    use actix_web::http::header::{HeaderName, HeaderValue};

    #[test]
    fn each_sign_of_an_upgrade_is_enough() {
        for (name, value, is_upgrade) in [
            ("sec-websocket-key", "dGhlIHNhbXBsZSBub25jZQ==", true),
            ("sec-websocket-version", "13", true),
            ("x-forwarded-proto", "wss", true),
            ("upgrade", "WebSocket", true),
            ("upgrade", "h2c, SPDY/3.1", true),
            ("sec-websocket-key", "", false),
            ("x-forwarded-proto", "https", false),
            ("upgrade", "h2c", false),
            ("upgrade", "TLS/1.2", false),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert(HeaderName::from_static(name), HeaderValue::from_static(value));

            assert_eq!(is_requested(&headers), is_upgrade, "{name}: {value}");
        }
    }
}

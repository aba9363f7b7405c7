//! Tests of addresses written by proxies and forged by clients.

use super::*;
use crate::testing;
use actix_web::{http::header::HeaderValue, test::TestRequest};
use proptest::prelude::*;
use quorate_base::text::network::Network;

const XFF: &str = "X-Forwarded-For";
const RFC: &str = "Forwarded";

fn guard(trusted: &[&str]) -> LoginLimits {
    let trusted: Vec<Network> = trusted.iter().map(|network| network.parse().expect("a network")).collect();
    LoginLimits { trusted_proxies: trusted, ..LoginLimits::default() }
}

fn headers(lines: &[(&str, &[u8])]) -> HeaderMap {
    let mut request = TestRequest::default();
    for (name, value) in lines {
        request = request.append_header((*name, HeaderValue::from_bytes(value).expect("a header")));
    }
    request.to_http_request().headers().clone()
}

fn visitor(guard: &LoginLimits, peer: &str, lines: &[(&str, &[u8])]) -> Visitor {
    Visitor::of(guard, SocketAddr::new(peer.parse().expect("an address"), 50_000), &headers(lines))
}

/// Returns the client address as text, with the port if known.
fn told(peer: &str, lines: &[(&str, &str)]) -> String {
    let lines: Vec<(&str, &[u8])> = lines.iter().map(|(name, value)| (*name, value.as_bytes())).collect();
    let Client { ip, port } = visitor(&guard(&["10.0.0.0/8", "2001:db8:99::/48"]), peer, &lines).client();
    port.map_or(ip.to_string(), |port| format!("{ip} {port}"))
}

#[test]
fn every_form_of_an_address_is_read() {
    for (written, address) in [
        ("203.0.113.8", "203.0.113.8"),
        ("203.0.113.8:5000", "203.0.113.8 5000"),
        (" 203.0.113.8:5000\t", "203.0.113.8 5000"),
        ("\"203.0.113.8:5000\"", "203.0.113.8 5000"),
        ("\" 203.0.113.8 \"", "203.0.113.8"),
        ("2001:db8::1", "2001:db8::1"),
        ("[2001:db8::1]", "2001:db8::1"),
        ("[2001:db8::1]:4711", "2001:db8::1 4711"),
        ("\"[2001:db8::1]:4711\"", "2001:db8::1 4711"),
        ("2001:db8:0:0:0:0:0:1:4711", "2001:db8::1 4711"),
        ("2001:db8::1:54711", "2001:db8::1 54711"),
        ("2001:DB8::A", "2001:db8::a"),
        ("::ffff:203.0.113.8", "203.0.113.8"),
        ("::ffff:203.0.113.8:5000", "203.0.113.8 5000"),
        ("[::ffff:203.0.113.8]:5000", "203.0.113.8 5000"),
        ("fe80::1%eth0", "fe80::1"),
        ("203.0.113.8:_hidden", "203.0.113.8"),
    ] {
        assert_eq!(told("10.0.0.1", &[(XFF, written)]), address, "{written}");
        let quoted = format!("proto=https; For=\"{}\";by=10.0.0.1", written.trim().trim_matches('"'));
        assert_eq!(told("10.0.0.1", &[(RFC, &quoted)]), address, "{quoted}");
    }
}

/// Without a valid address, the proxy's own address is used, so that limits always apply to an address.
#[test]
fn a_proxy_that_tells_no_address_stands_for_its_clients() {
    let own = "10.0.0.1 50000";
    assert_eq!(told("10.0.0.1", &[]), own);
    for written in [
        "",
        ",",
        " , ,",
        "unknown",
        "_hidden",
        "_a.b-c",
        "localhost",
        "203.0.113",
        "203.0.113.8.9",
        "203.0.113.8:70000",
        "203.0.113.8:x",
        "[2001:db8::1",
        "[2001:db8::1]x",
        "[]",
        "\"",
        "\"203.0.113.8",
        "1:2:3",
        ":",
        "203.0.113.8 7",
    ] {
        assert_eq!(told("10.0.0.1", &[(XFF, written)]), own, "{written}");
        assert_eq!(
            told("10.0.0.1", &[(XFF, &format!("203.0.113.7, {written}x"))]),
            own,
            "{written}: nor what is before it"
        );
    }
    for written in ["for=unknown", "for=\"_hidden\"", "proto=https", "for=", "for", "for=203.0.113.7;for=203.0.113.8"] {
        assert_eq!(told("10.0.0.1", &[(RFC, written)]), own, "{written}");
    }
    assert_eq!(told("10.0.0.1", &[(XFF, "203.0.113.7, unknown, 10.0.0.2:80")]), "10.0.0.2 80", "the one that wrote it");
}

#[test]
fn a_list_counts_as_far_as_trusted_proxies_wrote_it() {
    type Row<'r> = (&'r str, &'r [(&'r str, &'r str)], &'r str);
    let rows: &[Row<'_>] = &[
        ("192.0.2.1", &[], "192.0.2.1 50000"),
        ("::ffff:192.0.2.1", &[], "192.0.2.1 50000"),
        ("192.0.2.1", &[(XFF, "203.0.113.7")], "192.0.2.1 50000"),
        ("192.0.2.1", &[(RFC, "for=203.0.113.7")], "192.0.2.1 50000"),
        ("10.0.0.1", &[(XFF, "203.0.113.7, 192.0.2.9")], "192.0.2.9"),
        ("10.0.0.1", &[(XFF, "203.0.113.7"), (XFF, "192.0.2.9, 10.0.0.2")], "192.0.2.9"),
        ("10.0.0.1", &[(XFF, "192.0.2.9"), (XFF, "10.0.0.2")], "192.0.2.9"),
        ("10.0.0.1", &[(XFF, "192.0.2.9,, 10.0.0.2, ,")], "192.0.2.9"),
        ("2001:db8:99::1", &[(XFF, "192.0.2.9, 2001:db8:99::2")], "192.0.2.9"),
        ("10.0.0.1", &[(RFC, "for=203.0.113.7, for=192.0.2.9;host=\"a,b;for=1.1.1.1\"")], "192.0.2.9"),
        ("10.0.0.1", &[(RFC, "for=192.0.2.9"), (RFC, "for=10.0.0.2")], "192.0.2.9"),
        // All are trusted: the client is the first address.
        ("10.0.0.1", &[(XFF, "10.1.2.3")], "10.1.2.3"),
        ("10.0.0.1", &[(XFF, "10.1.2.3, 10.0.0.2")], "10.1.2.3"),
        ("10.0.0.1", &[(RFC, "for=\"10.1.2.3:99\", for=10.0.0.2")], "10.1.2.3 99"),
        // With both headers, the more common one has precedence.
        ("10.0.0.1", &[(XFF, "192.0.2.9"), (RFC, "for=203.0.113.7")], "192.0.2.9"),
        ("10.0.0.1", &[(XFF, "unknown"), (RFC, "for=203.0.113.7")], "10.0.0.1 50000"),
    ];
    for (peer, lines, client) in rows {
        assert_eq!(told(peer, lines), *client, "{peer} {lines:?}");
    }
}

/// Trusting all networks means that every connection comes from a proxy, not that every client is a proxy.
#[test]
fn a_client_cannot_make_up_addresses_where_all_networks_are_trusted() {
    let everybody = guard(&["0.0.0.0/0", "::/0"]);
    let client = visitor(&everybody, "192.0.2.1", &[(XFF, b"203.0.113.7, 198.51.100.4")]).client();
    assert_eq!(client.ip.to_string(), "198.51.100.4");
}

/// A client that adds the header which its proxy does not write gains no additional attempts by changing it.
#[test]
fn attempts_with_contradicting_headers_count_under_the_proxy() {
    let guard = guard(&["10.0.0.1"]);
    let counted = |x: &str, rfc: &str| {
        visitor(&guard, "10.0.0.1", &[(XFF, x.as_bytes()), (RFC, rfc.as_bytes())]).counted().to_string()
    };
    assert_eq!(counted("192.0.2.9:80", "for=192.0.2.9"), "192.0.2.9");
    assert_eq!(counted("192.0.2.9", "for=203.0.113.7"), "10.0.0.1");
    assert_eq!(counted("192.0.2.10", "for=203.0.113.7"), "10.0.0.1");
    assert_eq!(counted("192.0.2.9", "for=unknown"), "192.0.2.9");
    assert_eq!(counted("192.0.2.9", "for=10.0.0.1"), "192.0.2.9", "a chain in which each proxy writes another header");
}

#[test]
fn an_unnamed_proxy_is_reported_once_and_there_are_not_too_many_reports() {
    let mut reported = Vec::new();
    let address = |n: usize| IpAddr::from([192, 0, 2, u8::try_from(n).expect("a byte")]);
    assert!(is_news(&mut reported, address(0)));
    assert!(!is_news(&mut reported, address(0)));
    assert_eq!((1..200).filter(|n| is_news(&mut reported, address(*n))).count(), MAX_REPORTED - 1);
}

#[actix_web::test]
async fn a_request_without_a_connection_has_no_client() {
    let (app, _consensus) = testing::app().await;
    assert_eq!(client(&app, &TestRequest::default().to_http_request()), None);
}

/// Generates any valid header value.
fn sent() -> impl Strategy<Value = Vec<u8>> {
    let telling = prop::sample::select(b"\",;=\\[]:. \t109fF_%\xff".to_vec());
    let any = any::<u8>().prop_filter("legal in a header", |byte| *byte == b'\t' || (*byte >= 32 && *byte != 127));
    prop::collection::vec(prop_oneof![4 => telling, 1 => any], 0..60)
}

proptest! {
    /// Nothing that a client sends hides the address added by the proxy, on the same line or on a separate one.
    #[test]
    fn a_clients_own_text_is_never_its_address(
        lines in prop::collection::vec((any::<bool>(), sent()), 0..4),
        ip in any::<IpAddr>(),
        port in prop::option::of(any::<u16>()),
        by_rfc in any::<bool>(),
        same_line in any::<bool>(),
    ) {
        let ip = ip.to_canonical();
        let guard = guard(&["10.0.0.1"]);
        prop_assume!(!guard.trusts(ip));
        let node = port.map_or(ip.to_string(), |port| SocketAddr::new(ip, port).to_string());
        let (name, added) = match by_rfc {
            true => (RFC, format!("proto=https;for=\"{}\"", if ip.is_ipv6() && port.is_none() { format!("[{ip}]") } else { node })),
            false => (XFF, node),
        };
        // A proxy that writes only `Forwarded` has to remove the other header.
        let mut sent: Vec<(&str, Vec<u8>)> =
            lines.into_iter().map(|(rfc, text)| (if rfc { RFC } else { XFF }, text)).filter(|(name, _)| !by_rfc || *name == RFC).collect();
        match sent.iter_mut().rev().find(|(sent, _)| *sent == name) {
            Some((_, line)) if same_line => line.extend([b", ", added.as_bytes()].concat()),
            _ => sent.push((name, added.into_bytes())),
        }
        let sent: Vec<(&str, &[u8])> = sent.iter().map(|(name, line)| (*name, line.as_slice())).collect();
        let visitor = visitor(&guard, "10.0.0.1", &sent);
        prop_assert_eq!(visitor.client(), Client { ip, port });
        prop_assert!(visitor.counted() == ip || visitor.counted().to_string() == "10.0.0.1");
    }

    /// Without a trusted proxy, headers are ignored.
    #[test]
    fn a_stranger_is_at_the_address_of_the_connection(text in sent(), rfc in any::<bool>()) {
        let name = if rfc { RFC } else { XFF };
        let visitor = visitor(&guard(&["10.0.0.1"]), "192.0.2.1", &[(name, text.as_slice())]);
        prop_assert_eq!(visitor.client().ip.to_string(), "192.0.2.1");
        prop_assert_eq!(visitor.counted().to_string(), "192.0.2.1");
    }
}

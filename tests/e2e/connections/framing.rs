//! RFC 9112 §6.3 and §11.2: a request is refused if a proxy and this node could disagree about its end. Following data
//! on the connection are not processed as a request.

use crate::harness::{
    Node,
    raw::{Client, READY},
};

const NEXT: &str = "GET /livez HTTP/1.1\r\nHost: node\r\n\r\n";

/// Headers after `Host`, each with the body that follows.
const AMBIGUOUS: &[(&str, &str, &str)] = &[
    ("two lengths", "Content-Length: 5\r\nContent-Length: 6\r\n", "hello"),
    ("a list of lengths", "Content-Length: 5, 6\r\n", "hello"),
    ("a signed length", "Content-Length: +5\r\n", "hello"),
    ("a negative length", "Content-Length: -5\r\n", "hello"),
    ("a hexadecimal length", "Content-Length: 0x5\r\n", "hello"),
    ("no length", "Content-Length: \r\n", ""),
    ("a length and chunks", "Content-Length: 5\r\nTransfer-Encoding: chunked\r\n", "0\r\n\r\n"),
    ("chunks and a length", "Transfer-Encoding: chunked\r\nContent-Length: 5\r\n", "0\r\n\r\n"),
    ("an unknown coding", "Transfer-Encoding: xchunked\r\n", "0\r\n\r\n"),
    ("identity", "Transfer-Encoding: identity\r\n", ""),
    ("chunked before another", "Transfer-Encoding: chunked, identity\r\n", "0\r\n\r\n"),
    ("chunked twice", "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n", "0\r\n\r\n"),
    ("a quoted coding", "Transfer-Encoding: \"chunked\"\r\n", "0\r\n\r\n"),
    ("a space before the colon", "Transfer-Encoding : chunked\r\n", "0\r\n\r\n"),
    ("a tab before the colon", "Content-Length\t: 5\r\n", "hello"),
    ("a folded line", "X-Folded: a\r\n b\r\n", ""),
    ("a folded coding", "Transfer-Encoding:\r\n chunked\r\n", "0\r\n\r\n"),
    ("a control character in a value", "X-Control: a\u{1}b\r\n", ""),
    ("a bare CR in a value", "X-Bare: a\rContent-Length: 5\r\n", ""),
    ("a second host", "Host: other\r\n", ""),
    ("a chunk length with a sign", "Transfer-Encoding: chunked\r\n", "+5\r\nhello\r\n0\r\n\r\n"),
    ("a chunk length with a prefix", "Transfer-Encoding: chunked\r\n", "0x5\r\nhello\r\n0\r\n\r\n"),
    ("a chunk length beyond 64 bits", "Transfer-Encoding: chunked\r\n", "10000000000000005\r\nhello\r\n0\r\n\r\n"),
    ("no chunk length", "Transfer-Encoding: chunked\r\n", "\r\nhello\r\n0\r\n\r\n"),
    ("a chunk that ends too late", "Transfer-Encoding: chunked\r\n", "5\r\nhelloXX\r\n0\r\n\r\n"),
    ("a chunk that ends in LF", "Transfer-Encoding: chunked\r\n", "5\r\nhello\n0\r\n\r\n"),
    ("a chunk extension with a LF", "Transfer-Encoding: chunked\r\n", "5;a\nb\r\nhello\r\n0\r\n\r\n"),
    ("a chunk extension with a CR", "Transfer-Encoding: chunked\r\n", "5;a\rb\r\nhello\r\n0\r\n\r\n"),
];

/// Returns the status codes of all responses until the node closes the connection.
async fn answers(client: &mut Client) -> Vec<u16> {
    let mut all = Vec::new();
    while let Some(answer) = client.answer().await {
        all.push(answer.status);
    }
    all
}

#[tokio::test]
async fn ambiguous_requests_are_refused_and_end_their_connection() {
    let node = Node::with(&[]).await;
    let mut wrong = Vec::new();
    for (what, head, body) in AMBIGUOUS {
        let path = "/am/json/realms/root/authenticate";
        let request = format!(
            "POST {path} HTTP/1.1\r\nHost: node\r\nX-Requested-With: a\r\nContent-Type: application/json\r\n{head}\r\n{body}{NEXT}"
        );
        let mut client = node.client().await;
        client.send(&request).await;
        let answers = answers(&mut client).await;
        if !(answers.len() == 1 && (answers[0] == 400 || answers[0] == 501)) {
            wrong.push(format!("{what}: {answers:?}"));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[tokio::test]
async fn plain_requests_in_a_row_are_answered_in_order() {
    let node = Node::with(&[]).await;
    let mut client = node.client().await;
    let chunked = "POST /am/json/realms/root/authenticate HTTP/1.1\r\nHost: node\r\nX-Requested-With: a\r\nContent-Type: application/json\r\n\
                   Transfer-Encoding: chunked\r\n\r\n1;a=b\r\n{\r\n1\r\n}\r\n0\r\n\r\n";
    client.send(format!("{READY}{chunked}{NEXT}")).await;
    assert_eq!(client.answer().await.expect("an answer").status, 200);
    let journey = client.answer().await.expect("an answer");
    assert_eq!((journey.status, journey.body.contains("authId")), (200, true), "{journey:?}");
    assert_eq!(client.answer().await.expect("an answer").body, "{\"live\":true}");
}

/// Connections without TLS always use HTTP/1.1. A client behind a proxy must not be able to change that.
#[tokio::test]
async fn cleartext_stays_http_1() {
    let node = Node::with(&[]).await;
    let mut client = node.client().await;
    client.send("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\u{4}\0\0\0\0\0").await;
    assert_eq!(answers(&mut client).await, [400]);
    let upgrade = "GET /readyz HTTP/1.1\r\nHost: node\r\nConnection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: \r\n\r\n";
    let answer = node.client().await.ask(upgrade).await.expect("an answer");
    assert_eq!(answer.status, 200, "{answer:?}");
}

//! AWS Signature Version 4 for S3, in the header `Authorization`.

use aws_lc_rs::hmac::{self, HMAC_SHA256, Key};
use quorate_base::text::{hex, percent};
use quorate_crypto::secrets::sha256;
use std::collections::BTreeMap;
use zeroize::Zeroizing;

const ALGORITHM: &str = "AWS4-HMAC-SHA256";

/// Returns a query in the one spelling that is signed: encoded, and sorted by name.
pub fn query(pairs: &[(&str, &str)]) -> String {
    let pairs: BTreeMap<_, _> = pairs.iter().map(|(name, value)| (percent::encode(name), value)).collect();
    pairs.iter().map(|(name, value)| format!("{name}={}", percent::encode(value))).collect::<Vec<_>>().join("&")
}

/// Parts of a request that a signature covers.
pub struct Signed<'r> {
    /// Method.
    pub method: &'r str,
    /// Path, as it is sent.
    pub path: &'r str,
    /// Result of [`query`].
    pub query: &'r str,
    /// Names in lower case, and values. Among them are `host`, `x-amz-date` and `x-amz-content-sha256`.
    pub headers: &'r [(&'r str, &'r str)],
}

impl Signed<'_> {
    /// Returns the value of `Authorization`.
    pub fn authorization(&self, region: &str, key_id: &str, secret: &str) -> String {
        let headers: BTreeMap<_, _> = self.headers.iter().copied().collect();
        let [time, payload] = ["x-amz-date", "x-amz-content-sha256"].map(|name| *headers.get(name).unwrap_or(&""));
        let lines: String = headers.iter().map(|(name, value)| format!("{name}:{value}\n")).collect();
        let names = headers.keys().copied().collect::<Vec<_>>().join(";");
        let request = [self.method, self.path, self.query, &lines, &names, payload].join("\n");

        let scope = [time.get(..8).unwrap_or_default(), region, "s3", "aws4_request"];
        let first = Key::new(HMAC_SHA256, Zeroizing::new(format!("AWS4{secret}")).as_bytes());
        let key =
            scope.iter().fold(first, |key, part| Key::new(HMAC_SHA256, hmac::sign(&key, part.as_bytes()).as_ref()));
        let scope = scope.join("/");
        let text = [ALGORITHM, time, &scope, &hex::encode(&sha256(request.as_bytes()))].join("\n");
        let signature = hex::encode(hmac::sign(&key, text.as_bytes()).as_ref());
        format!("{ALGORITHM} Credential={key_id}/{scope},SignedHeaders={names},Signature={signature}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Signs with the time, the bucket and the made-up key of the examples in Amazon's reference for S3.
    fn example(method: &str, path: &str, pairs: &[(&str, &str)], more: &[(&str, &str)], body: &str) -> String {
        let payload = hex::encode(&sha256(body.as_bytes()));
        let mut headers = vec![
            ("x-amz-date", "20130524T000000Z"),
            ("x-amz-content-sha256", &payload),
            ("host", "examplebucket.s3.amazonaws.com"),
        ];
        headers.extend(more);
        let signed = Signed { method, path, query: &query(pairs), headers: &headers };
        signed.authorization("us-east-1", "AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY")
    }

    #[test]
    fn signatures_are_those_that_amazon_publishes() {
        assert_eq!(
            example("GET", "/test.txt", &[], &[("range", "bytes=0-9")], ""),
            "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request,\
             SignedHeaders=host;range;x-amz-content-sha256;x-amz-date,\
             Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41"
        );
        let put = [("date", "Fri, 24 May 2013 00:00:00 GMT"), ("x-amz-storage-class", "REDUCED_REDUNDANCY")];
        for (signed, signature) in [
            (
                example("PUT", "/test%24file.text", &[], &put, "Welcome to Amazon S3."),
                "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd",
            ),
            (
                example("GET", "/", &[("lifecycle", "")], &[], ""),
                "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543",
            ),
            (
                example("GET", "/", &[("prefix", "J"), ("max-keys", "2")], &[], ""),
                "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7",
            ),
        ] {
            assert!(signed.ends_with(signature), "{signed}");
        }
    }
}

//! Tests of the SAML 2.0 bearer grant, with assertions that xmlsec1 has signed (`saml/sign.sh`).

use super::{assertions::trust, *};
use crate::support::{Response, TestServer};
use base64::{
    Engine,
    engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD},
};

const GRANT: &str = "urn:ietf:params:oauth:grant-type:saml2-bearer";
const CERTIFICATES: [&str; 2] = [include_str!("saml/rsa.crt"), include_str!("saml/ecdsa.crt")];
/// Assertion about `demo`.
const BY_RSA: &str = include_str!("saml/rsa.xml");
/// Assertion about `demo.other`.
const BY_ECDSA: &str = include_str!("saml/ecdsa.xml");
/// Begin of their five minutes.
const BEGIN: u64 = 4_102_444_800;
const NOT_VALID: &str = "Assertion signature is not valid";

async fn setup() -> TestServer {
    let server = TestServer::for_oauth2().await;
    server.client("/alpha", "c", json!({ "advancedOAuth2ClientConfig": { "grantTypes": [GRANT] } })).await;
    server.alpha_user("demo").await;
    server.alpha_user("babs").await;
    trust(&server, json!({ "samlCertificates": CERTIFICATES })).await;
    server.advance_clock(BEGIN - quorate_app::clock::now().unix_secs()).await;
    server
}

async fn ask(server: &TestServer, encoded: &str) -> Response {
    let pairs = [("grant_type", GRANT), ("assertion", encoded), ("scope", "read write")];
    server.post_endpoint("access_token", &[&pairs[..], &[("client_id", "c"), ("client_secret", SECRET)]].concat()).await
}

/// Returns user and scope of the token.
async fn granted(server: &TestServer, encoded: &str) -> [Value; 2] {
    let tokens = ask(server, encoded).await.json();
    assert_eq!(tokens.get("refresh_token"), None);
    let known = server.introspect("c", tokens["access_token"].as_str().unwrap_or_else(|| panic!("{tokens}"))).await;
    ["sub", "scope"].map(|name| known[name].clone())
}

async fn refusal(server: &TestServer, xml: &str) -> String {
    let (status, code, says) = ask(server, &URL_SAFE_NO_PAD.encode(xml)).await.oauth2_error();
    assert_eq!((status, &*code), (400, "invalid_grant"), "{xml}");
    says
}

/// G4: however it is spelled the next time.
#[apply(async_test!)]
async fn a_saml_assertion_gives_one_token() {
    let server = setup().await;
    assert_eq!(granted(&server, &URL_SAFE_NO_PAD.encode(BY_RSA)).await, ["demo", "read write"]);
    assert_eq!(refusal(&server, BY_RSA).await, "Assertion was used before");
    server.advance_clock(310).await;
    assert_eq!(refusal(&server, &BY_RSA.replace("<Subject>", "<Subject >")).await, "Assertion was used before");
    server.advance_clock(60).await;
    assert_eq!(refusal(&server, BY_RSA).await, "Assertion expired");
}

#[apply(async_test!)]
async fn the_issuers_settings_name_keys_user_and_consent() {
    let server = setup().await;
    for certificates in [&CERTIFICATES[1..], &[]] {
        trust(&server, json!({ "samlCertificates": certificates })).await;
        assert_eq!(refusal(&server, BY_RSA).await, NOT_VALID, "the certificate inside counts for nothing");
    }
    trust(&server, json!({ "samlCertificates": CERTIFICATES, "allowedSubjects": ["babs"] })).await;
    assert_eq!(refusal(&server, BY_RSA).await, "Issuer is not authorized to grant consent for this subject");
    let by_attributes = json!({ "samlCertificates": CERTIFICATES, "resourceOwnerIdentityClaim": "uid",
        "consentedScopesClaim": "consent" });
    trust(&server, by_attributes).await;
    assert_eq!(granted(&server, &STANDARD.encode(BY_ECDSA)).await, ["babs", "read"]);
}

#[apply(async_test!)]
async fn only_what_the_issuer_has_signed_is_read() {
    let server = setup().await;
    let element = |name: &str| {
        let end = format!("</{name}>");
        &BY_RSA[BY_RSA.find(&format!("<{name}")).expect("begins")..BY_RSA.find(&end).expect("ends") + end.len()]
    };
    let (whole, signature) = (element("Assertion"), element("ds:Signature"));
    let inside =
        |xml: &str, more: &str| xml.replace("</ds:KeyInfo>", &format!("</ds:KeyInfo><ds:Object>{more}</ds:Object>"));
    let (forged, unsigned) = (whole.replace(">demo<", ">babs<"), whole.replace(signature, ""));
    let renamed = |attributes: &str| inside(&forged.replace(r#"ID="_rsa""#, attributes), &unsigned);
    for xml in [&forged, &inside(&forged, &unsigned), &renamed(r#"xs:ID="x" ID="_rsa""#)] {
        assert_eq!(refusal(&server, xml).await, NOT_VALID);
    }
    // The library never sees a signature of another form.
    let other_form = "Sign the whole assertion once";
    for (xml, says) in [
        (renamed(r#"ID="x""#), other_form),
        (inside(&forged, whole), other_form),
        (whole.replace("#_rsa", "no-such-file"), other_form),
        (whole.replace("URI=", "xs:URI='no-such-file' URI="), other_form),
        (whole.replace("_rsa", "xpointer(/)"), other_form),
        (whole.replace(element("ds:Reference"), &element("ds:Reference").repeat(2)), other_form),
        (whole.replace("2000/09/xmldsig#enveloped-signature", "TR/1999/REC-xslt-19991116"), other_form),
        (whole.replace("</ds:Transforms>", "<Transform/></ds:Transforms>"), other_form),
        (whole.replace("rsa-sha256", "hmac-sha256"), other_form),
        (whole.replace("2001/04/xmlenc#sha256", "2000/09/xmldsig#sha1"), other_form),
        (unsigned.clone(), "Assertion is not signed"),
        (whole.replace("idp.example.org", "other.example.org"), "Unknown assertion issuer"),
        (format!("<Response>{whole}</Response>"), "without its Response"),
        (format!("<!DOCTYPE Assertion>{whole}"), "without a DTD"),
        (BY_ECDSA.replace("demo.other", "demo<!---->.other"), "or comments"),
        (BY_ECDSA.replace("demo.other", "demo<![CDATA[.other]]>"), "Not able to read user information."),
    ] {
        let told = refusal(&server, &xml).await;
        assert!(told.contains(says), "{told}: {xml}");
    }
    let smuggled = inside(whole, &element("Subject").replace(">demo<", ">babs<"));
    assert_eq!(granted(&server, &URL_SAFE_NO_PAD.encode(smuggled)).await, ["demo", "read write"]);
}

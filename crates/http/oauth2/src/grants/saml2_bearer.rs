//! SAML 2.0 bearer grant (RFC 7522 §2.1): a trusted identity provider says who a user is.
//!
//! | source            | requirement                                               | implemented in         |
//! |-------------------|-----------------------------------------------------------|------------------------|
//! | 7522 §2.1         | one assertion, in base64url; AM also takes base64         | `decode`               |
//! | 7522 §3 (1)       | the realm trusts the issuer, for this user and this scope | `TrustedIssuer`        |
//! | 7522 §3 (9)       | a registered key has signed all of it                     | [`EnvelopedSignature`] |
//! | 7522 §3 (2-6, 11) | audience, subject, times, conditions                      | `assertion`            |
//! | 7522 §3 (6)       | used once in the whole cluster: the log decides (G4)      | [`grant`]              |

mod assertion;

use super::jwt_bearer::issue;
use crate::{
    external_jwt::{AcceptedAssertion, AssertionSettings},
    grants::trusted_issuer::TrustedIssuer,
    tokens::{admission::TokenRequest, issue::TokenResponse},
};
use assertion::SamlAssertion;
use base64::{
    Engine,
    engine::general_purpose::{STANDARD_NO_PAD, URL_SAFE_NO_PAD},
};
use quorate_base::text::xml::Xml;
use quorate_crypto::xml_signature::{DSIG, EnvelopedSignature};
use quorate_tokens::error::{Code, Error, Result};

const UNREADABLE: &str = "Assertion is invalid. Send at most 64 KiB of XML in base64url, without a DTD or comments.";
const OTHER_FORM: &str =
    "Assertion signature is not valid. Sign the whole assertion once, with exclusive canonicalization and SHA-2.";

/// Issues tokens for an assertion of a trusted identity provider.
///
/// # Errors
/// `invalid_grant` with what is wrong with the assertion. See also RFC 6749 §5.2.
pub async fn grant(asked: &TokenRequest<'_>) -> Result<TokenResponse> {
    let request = asked.http;
    let (app, realm) = (request.app, &request.realm);
    let sent =
        request.params.get("assertion").ok_or_else(|| Error::invalid_request("Missing parameter, 'assertion'"))?;
    let invalid = |description: &'static str| Error::new(Code::InvalidGrant, description);
    let text = decode(sent);
    let xml = text.as_deref().and_then(Xml::parse).ok_or_else(|| invalid(UNREADABLE))?;
    let name = assertion::issuer(xml.root()).map_err(invalid)?;
    let issuer = TrustedIssuer::find(app, realm, &name).ok_or_else(|| invalid("Unknown assertion issuer"))?;
    verify(&xml, &issuer).map_err(invalid)?;
    let (now, rules) = (app.views().now(), AssertionSettings::of(app, realm));
    let read = SamlAssertion::read(xml.root(), now.unix_secs(), &|url| rules.is_own_audience(app, realm, url));
    let SamlAssertion { id, expires, claims } = read.map_err(invalid)?;
    let user = issuer.asserted_user(asked, &claims).await?;
    let payer = asked.client.payer(request);
    if !AcceptedAssertion::new(id, expires, now).consume((app, request.http), realm, "saml", &name, &payer).await? {
        return Err(invalid("Assertion was used before"));
    }
    issue(asked, user).await
}

fn decode(sent: &str) -> Option<String> {
    let joined = sent.replace(['\r', '\n'], "");
    let bare = joined.trim_end_matches('=');
    String::from_utf8(URL_SAFE_NO_PAD.decode(bare).or_else(|_| STANDARD_NO_PAD.decode(bare)).ok()?).ok()
}

fn verify(xml: &Xml<'_>, issuer: &TrustedIssuer) -> std::result::Result<(), &'static str> {
    xml.root().all(DSIG, "Signature").next().ok_or("Assertion is not signed")?;
    let signature = EnvelopedSignature::of(xml).ok_or(OTHER_FORM)?;
    signature.is_signed_by(&issuer.saml_certificates()).then_some(()).ok_or("Assertion signature is not valid")
}

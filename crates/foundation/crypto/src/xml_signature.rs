//! XML signatures in the one form that SAML uses (SAML 2.0 Core §5.4): inside the element that they cover.
//!
//! The library follows references to files and runs XSLT and XPath before it looks at any key. So it sees a signature only
//! after [`EnvelopedSignature::of`] has found nothing in it but that form. Keys in the document never count.

use crate::pem;
use bergshamra_dsig::{DsigContext, VerifyResult, verify::verify_document};
use bergshamra_keys::{Key, KeysManager, loader::load_x509_cert_der};
use quorate_base::text::xml::{Xml, XmlElement};

/// Namespace of signatures.
pub const DSIG: &str = "http://www.w3.org/2000/09/xmldsig#";

/// Exclusive canonicalization, and its namespace.
const EXCLUSIVE: &str = "http://www.w3.org/2001/10/xml-exc-c14n#";
const CANONICALIZATIONS: &[&str] = &[EXCLUSIVE, "http://www.w3.org/2001/10/xml-exc-c14n#WithComments"];
const SIGNATURES: &[&str] = &[
    "http://www.w3.org/2001/04/xmldsig-more#rsa-sha256",
    "http://www.w3.org/2001/04/xmldsig-more#rsa-sha384",
    "http://www.w3.org/2001/04/xmldsig-more#rsa-sha512",
    "http://www.w3.org/2001/04/xmldsig-more#ecdsa-sha256",
    "http://www.w3.org/2001/04/xmldsig-more#ecdsa-sha384",
    "http://www.w3.org/2001/04/xmldsig-more#ecdsa-sha512",
];
const DIGESTS: &[&str] = &[
    "http://www.w3.org/2001/04/xmlenc#sha256",
    "http://www.w3.org/2001/04/xmldsig-more#sha384",
    "http://www.w3.org/2001/04/xmlenc#sha512",
];

/// Elements inside `SignedInfo` in their order, with the algorithms that each may name.
const FORM: [(&str, &[&str]); 8] = [
    ("CanonicalizationMethod", CANONICALIZATIONS),
    ("SignatureMethod", SIGNATURES),
    ("Reference", &[]),
    ("Transforms", &[]),
    ("Transform", &["http://www.w3.org/2000/09/xmldsig#enveloped-signature"]),
    ("Transform", CANONICALIZATIONS),
    ("DigestMethod", DIGESTS),
    ("DigestValue", &[]),
];

/// Longest attribute inside `SignedInfo`, bytes.
const MAX_ATTRIBUTE: usize = 256;

fn key(certificate: &str) -> Option<Key> {
    load_x509_cert_der(&pem::decode(certificate)?).ok()
}

/// Whether `pem` is a certificate whose key can be read.
pub fn is_certificate(pem: &str) -> bool {
    key(pem).is_some()
}

/// Unverified signature of a whole document. It does not cover its own content.
pub struct EnvelopedSignature<'d>(XmlElement<'d>);

impl<'d> EnvelopedSignature<'d> {
    /// Finds the signature; `None` unless it is the only one, and refers to the `ID` of the root and to nothing else.
    pub fn of(xml: &'d Xml<'_>) -> Option<Self> {
        let root = xml.root();
        let is_alone = root.descendants().filter(|element| element.is(DSIG, "Signature")).count() == 1;
        let info = root.only(DSIG, "Signature")?.children().next().filter(|first| first.is(DSIG, "SignedInfo"))?;
        // Other characters could make an XPointer of the reference.
        let id =
            root.attribute("ID").filter(|id| id.bytes().all(|b| b.is_ascii_alphanumeric() || b"._-".contains(&b)))?;
        let covers_root = info.only(DSIG, "Reference")?.attribute("URI")?.strip_prefix('#') == Some(id);
        (is_alone && covers_root && has_form(info)).then_some(Self(root))
    }

    /// Whether the key of one of these certificates in PEM has made the signature. Their dates and issuers do not matter: they only
    /// carry a key that an administrator has registered.
    pub fn is_signed_by(&self, certificates: &[&str]) -> bool {
        let mut keys = KeysManager::new();
        keys.add_keys(certificates.iter().copied().filter_map(key));
        let verdict = verify_document(&DsigContext::new(keys), self.0.document);
        let Ok(VerifyResult::Valid { references, .. }) = verdict else { return false };
        matches!(&references[..], [only] if only.digest_verified && only.resolved_node == Some(self.0.node))
    }
}

fn has_form(info: XmlElement<'_>) -> bool {
    // The library finds attributes by their local names, and would take `x:URI` for `URI`.
    let elements = info.descendants().filter_map(|element| info.document.element(element.node));
    let mut attributes = elements.flat_map(|element| &element.attributes);
    let parts: Vec<_> = info.descendants().filter(|element| !element.is(EXCLUSIVE, "InclusiveNamespaces")).collect();
    attributes.all(|attribute| attribute.name.prefix.is_none() && attribute.value.len() <= MAX_ATTRIBUTE)
        && parts.len() == FORM.len()
        && parts.into_iter().zip(FORM).all(|(part, (name, algorithms))| {
            part.is(DSIG, name)
                && part.attribute("Algorithm").map_or(algorithms.is_empty(), |it| algorithms.contains(&it))
        })
}

//! Content of a SAML 2.0 assertion (RFC 7522 §3).
//!
//! Each element is found by its path from the root, never by a search: the signature does not cover its own inside, where
//! anybody can put elements. Errors are texts for the developer of the client.

use crate::external_jwt::MAX_LIFETIME;
use jiff::Timestamp;
use quorate_base::text::xml::XmlElement;
use quorate_crypto::jose::validity::Validity;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

const SAML: &str = "urn:oasis:names:tc:SAML:2.0:assertion";
const BEARER: &str = "urn:oasis:names:tc:SAML:2.0:cm:bearer";

/// Conditions that are understood. Each assertion is used once anyway, and no other is made from it.
const CONDITIONS: [&str; 3] = ["AudienceRestriction", "OneTimeUse", "ProxyRestriction"];

const INVALID: &str = "Assertion is invalid.";
const NO_END: &str = "Assertion either expired or had no expiration information";

type Result<T> = std::result::Result<T, &'static str>;

/// Test whether a URL stands for this realm.
type AudienceCheck<'f> = &'f dyn Fn(&str) -> bool;

/// Assertion that is for this realm, and valid now.
pub struct SamlAssertion {
    /// Id among those of its issuer.
    pub id: String,
    /// Time after which it is never valid again, seconds since the epoch.
    pub expires: u64,
    /// Attributes by name, the `NameID` as `sub`, and the `AuthnInstant` as `auth_time`.
    pub claims: Map<String, Value>,
}

/// Returns the issuer that an assertion names.
pub fn issuer(root: XmlElement<'_>) -> Result<String> {
    if !root.is(SAML, "Assertion") || root.attribute("Version") != Some("2.0") {
        return Err("Assertion is invalid. Send one SAML 2.0 Assertion, not encrypted and without its Response.");
    }
    Ok(root.only(SAML, "Issuer").ok_or("Issuer is not specified")?.text().trim().to_owned())
}

impl SamlAssertion {
    /// Checks everything but issuer and signature.
    pub fn read(root: XmlElement<'_>, now: u64, is_ours: AudienceCheck<'_>) -> Result<Self> {
        let id = root.attribute("ID").ok_or(INVALID)?.to_owned();
        let end =
            check_conditions(root.only(SAML, "Conditions").ok_or("Conditions element is missing")?, now, is_ours)?;
        let subject = root.only(SAML, "Subject").ok_or("Subject is not specified")?;
        let name = subject.only(SAML, "NameID").map(XmlElement::text).filter(|name| !name.is_empty());
        let name = name.ok_or("Subject is not specified")?;
        let expires = confirmed_until(subject, end, now, is_ours)?.min(end.unwrap_or(u64::MAX));
        if expires > now + MAX_LIFETIME {
            return Err("Assertion expiration time is unreasonable");
        }
        let mut claims = attributes(root);
        claims.insert("sub".into(), name.into());
        claims.insert("auth_time".into(), authentication_instant(root).into());
        Ok(Self { id, expires, claims })
    }
}

/// Returns the time of the earliest login that an assertion states, in seconds since the epoch.
fn authentication_instant(root: XmlElement<'_>) -> Option<u64> {
    root.all(SAML, "AuthnStatement").map(|statement| seconds(statement.attribute("AuthnInstant")?)).min()?
}

fn seconds(time: &str) -> Option<u64> {
    u64::try_from(time.parse::<Timestamp>().ok()?.as_second()).ok()
}

/// Checks the conditions, and returns their end.
fn check_conditions(conditions: XmlElement<'_>, now: u64, is_ours: AudienceCheck<'_>) -> Result<Option<u64>> {
    if !conditions.children().all(|condition| CONDITIONS.iter().any(|known| condition.is(SAML, known))) {
        return Err("Assertion has an unknown condition");
    }
    let mut restrictions = conditions.all(SAML, "AudienceRestriction").peekable();
    restrictions.peek().ok_or("AudienceRestriction is missing")?;
    // Each restriction has to hold, by one of its audiences (SAML Core §2.5.1.4).
    if !restrictions.all(|it| it.all(SAML, "Audience").any(|audience| is_ours(audience.text().trim()))) {
        return Err("Audience validation failed");
    }
    let validity = validity(conditions)?;
    check_time(validity, now).map(|()| validity.end)
}

/// Checks that a bearer may present the assertion here and now. Returns the end of the last confirmation, even if that is
/// not valid yet: the assertion must not be forgotten before.
fn confirmed_until(subject: XmlElement<'_>, end: Option<u64>, now: u64, is_ours: AudienceCheck<'_>) -> Result<u64> {
    let (mut verdict, mut last) = (Err("SubjectConfirmations element is missing"), 0);
    for confirmation in subject.all(SAML, "SubjectConfirmation").filter(|it| it.attribute("Method") == Some(BEARER)) {
        let data = confirmation.all(SAML, "SubjectConfirmationData").next();
        let validity = data.map_or(Ok(Validity { begin: None, end }), validity)?;
        last = last.max(validity.end.unwrap_or_default());
        verdict = verdict.or(match data {
            _ if validity.end.is_none() => Err(NO_END),
            Some(data) if !data.attribute("Recipient").is_some_and(is_ours) => Err("Recipient validation failed"),
            _ => check_time(validity, now),
        });
    }
    verdict.map(|()| last)
}

fn validity(element: XmlElement<'_>) -> Result<Validity> {
    let time = |name: &str| element.attribute(name).map(|text| seconds(text).ok_or(INVALID)).transpose();
    Ok(Validity { begin: time("NotBefore")?, end: time("NotOnOrAfter")? })
}

fn check_time(validity: Validity, now: u64) -> Result<()> {
    match () {
        () if validity.is_expired(now) => Err("Assertion expired"),
        () if validity.is_not_yet_valid(now) => Err("Assertion is not valid yet"),
        () => Ok(()),
    }
}

/// Returns the attributes as a JWT would have them: one value as text, any other number as a list.
fn attributes(root: XmlElement<'_>) -> Map<String, Value> {
    let mut all = BTreeMap::<&str, Vec<String>>::new();
    for attribute in root.all(SAML, "AttributeStatement").flat_map(|statement| statement.all(SAML, "Attribute")) {
        let values = attribute.all(SAML, "AttributeValue").map(XmlElement::text);
        all.entry(attribute.attribute("Name").unwrap_or_default()).or_default().extend(values);
    }
    let claim = |values: &[String]| if let [one] = values { json!(one) } else { json!(values) };
    all.into_iter().map(|(name, values)| (name.to_owned(), claim(&values))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_base::text::xml::Xml;

    const DATA: &str = "<SubjectConfirmationData Recipient='us' NotOnOrAfter='1970-01-01T01:05:00.123Z'/>";
    const RESTRICTION: &str =
        "<AudienceRestriction><Audience>x</Audience><Audience>us</Audience></AudienceRestriction>";
    const END: &str = "NotOnOrAfter='1970-01-01T02:00:00Z'";

    /// Returns the end of an assertion with these replacements, at one o'clock.
    fn expires(changes: &[(&str, &str)]) -> Result<u64> {
        let text = format!(
            "<Assertion xmlns='{SAML}' ID='a'><Subject><NameID>demo</NameID><SubjectConfirmation Method='{BEARER}'>\
             {DATA}</SubjectConfirmation></Subject><Conditions {END}>{RESTRICTION}<OneTimeUse/></Conditions></Assertion>"
        );
        let text = changes.iter().fold(text, |text, (from, to)| text.replace(from, to));
        SamlAssertion::read(Xml::parse(&text).expect("XML").root(), 3600, &|url| url == "us").map(|read| read.expires)
    }

    #[test]
    fn an_assertion_is_remembered_as_long_as_any_confirmation_can_hold() {
        assert_eq!([expires(&[]), expires(&[(END, "")]), expires(&[(DATA, "")])], [Ok(3900), Ok(3900), Ok(7200)]);
        let later = DATA.replace("01:05", "01:30").replace("/>", " NotBefore='1970-01-01T01:20:00Z'/>");
        let both = format!("{DATA}</SubjectConfirmation><SubjectConfirmation Method='{BEARER}'>{later}");
        assert_eq!(expires(&[(DATA, &both)]), Ok(5400));
        assert_eq!(expires(&[(DATA, &later)]), Err("Assertion is not valid yet"));
        assert_eq!(expires(&[(DATA, ""), (END, "")]), Err(NO_END));
        assert_eq!(expires(&[("1970", "1971")]), Err("Assertion expiration time is unreasonable"));
    }

    #[test]
    fn only_an_authentication_statement_tells_the_time_of_the_login() {
        let statement = |time: &str| format!("<AuthnStatement AuthnInstant='{time}'/>");
        let instant = |statements: &[String]| {
            let text = format!("<Assertion xmlns='{SAML}'>{}</Assertion>", statements.concat());
            authentication_instant(Xml::parse(&text).expect("XML").root())
        };
        assert_eq!(instant(&[statement("1970-01-01T00:20:00Z"), statement("1970-01-01T00:10:00.5Z")]), Some(600));
        assert_eq!(instant(&[statement("1970-01-01T00:20:00Z"), statement("today")]), None);
        assert_eq!(instant(&[]), None);
    }

    #[test]
    fn each_broken_rule_is_named() {
        for (from, to, description) in [
            ("Conditions", "Advice", "Conditions element is missing"),
            (RESTRICTION, "", "AudienceRestriction is missing"),
            (">us<", ">them<", "Audience validation failed"),
            ("<OneTimeUse/>", &RESTRICTION.replace(">us<", ">them<"), "Audience validation failed"),
            ("OneTimeUse", "Condition", "Assertion has an unknown condition"),
            ("T02:00", "T00:59", "Assertion expired"),
            ("T01:05", "T00:59", "Assertion expired"),
            (END, "NotBefore='1970-01-01T01:01:01Z'", "Assertion is not valid yet"),
            (END, "NotOnOrAfter='soon'", INVALID),
            ("demo", "", "Subject is not specified"),
            ("demo", "demo</NameID><NameID>other", "Subject is not specified"),
            ("cm:bearer", "cm:holder-of-key", "SubjectConfirmations element is missing"),
            ("'us'", "'them'", "Recipient validation failed"),
            ("Recipient='us'", "", "Recipient validation failed"),
            (DATA, "<SubjectConfirmationData Recipient='us'/>", NO_END),
        ] {
            assert_eq!(expires(&[(from, to)]), Err(description), "{from} {to}");
        }
    }
}

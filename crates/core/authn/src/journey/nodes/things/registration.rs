//! `IotRegistrationNode`: a thing registers its key, and becomes known by that.
//!
//! | method                           | who vouches for the thing                                   | it proves its key |
//! |----------------------------------|-------------------------------------------------------------|-------------------|
//! | `POP_WITH_CERTIFICATE`           | a CA of the realm's service `iot`, by a certificate (`x5c`) | yes               |
//! | `POP_WITH_SOFTWARE_STATEMENT`    | a software publisher of the realm, by a signed statement    | yes               |
//! | `POP_WITHOUT_TRUST`              | nobody                                                      | yes               |
//! | `SOFTWARE_STATEMENT_WITHOUT_POP` | a software publisher of the realm                           | no                |
//!
//! | the name belongs to          | result                                                  |
//! |------------------------------|---------------------------------------------------------|
//! | nobody                       | a new thing, if `createIdentity` allows it              |
//! | a person, an agent, a client | refused, always                                         |
//! | a thing with this key        | it has proved to be that thing                          |
//! | a thing without keys         | it gets the key, if somebody vouches for that very name |
//! | a thing with other keys      | the same, if `allowKeyRotation` is on                   |
//!
//! The log decides: of two things that register the same name at once, one is the first.

use super::{JwtRequirements, RejectionReason, challenge, is_other, report, take_challenge};
use crate::{
    journey::{
        callback::Callback,
        node::{Node, NodeContext, Step},
        node_error::NodeError,
        objects::settings::is_writable,
    },
    profile::{Amended, amend},
    things::{self, CLIENT, KEYS, KIND, KINDS, ThingKey, ThingSettings, is_thing},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use quorate_app::{
    app::{Payer, Purpose, WriteError, denial::Denial, put},
    identity::{
        names::{self, Named},
        software_statement,
    },
    state::{
        attributes::{self, canonical, stamped},
        email::Writer,
        principal::{NewName, PrincipalId, is_name, renumbered, user_key, user_named},
    },
};
use quorate_base::host;
use quorate_crypto::{
    jose::{PublicKey, RegisteredClaims, UnverifiedJwt},
    thumbprint::Thumbprint,
};
use quorate_raft::{DocumentKey, Kind, Precondition, Rejection};
use regex::Regex;
use rustls_pki_types::CertificateDer;
use serde::Deserialize;
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use uuid::Uuid;
use x509_parser::parse_x509_certificate;

/// Longest certificate chain that is read.
const MAX_CHAIN: usize = 10;

/// Object identifiers of the names in a certificate that may be a thing's: `CN` and `UID`.
const NAMES: [&str; 2] = ["2.5.4.3", "0.9.2342.19200300.100.1.1"];

/// Way in which a thing registers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Method {
    /// With a certificate for its key.
    #[default]
    PopWithCertificate,
    /// With a software statement that contains its key.
    PopWithSoftwareStatement,
    /// With its key alone.
    PopWithoutTrust,
    /// With a software statement alone.
    SoftwareStatementWithoutPop,
}

impl Method {
    const fn has_proof(self) -> bool {
        !matches!(self, Self::SoftwareStatementWithoutPop)
    }

    const fn has_statement(self) -> bool {
        matches!(self, Self::PopWithSoftwareStatement | Self::SoftwareStatementWithoutPop)
    }
}

/// `IotRegistrationNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct IotRegistration {
    jwt_registration_method: Method,
    verify_subject: bool,
    create_identity: bool,
    allow_key_rotation: bool,
    default_attribute_values: BTreeMap<String, String>,
    claim_to_attribute_mapping: BTreeMap<String, String>,
    allow_attribute_overwrite: bool,
    name_validation_regex: String,
}

impl Default for IotRegistration {
    fn default() -> Self {
        Self {
            jwt_registration_method: Method::PopWithCertificate,
            verify_subject: true,
            create_identity: false,
            allow_key_rotation: false,
            default_attribute_values: BTreeMap::new(),
            claim_to_attribute_mapping: BTreeMap::new(),
            allow_attribute_overwrite: false,
            name_validation_regex: NOT_IN_NAMES.to_owned(),
        }
    }
}

/// Names that no thing may have, unless the node says otherwise.
const NOT_IN_NAMES: &str = r".*[\*\(\)&!].*";

/// Evidence that a thing has presented.
struct Evidence {
    name: String,
    claims: Map<String, Value>,
    keys: Vec<ThingKey>,
    /// The key that it has proved to have.
    proved: Option<Thumbprint>,
    /// Whether a third party says that this key belongs to this name.
    is_vouched: bool,
}

/// Returns the certificates of a JWK (RFC 7517 §4.7).
fn chain(jwk: &Value) -> Option<Vec<CertificateDer<'static>>> {
    let chain = jwk.get("x5c")?.as_array().filter(|chain| chain.len() <= MAX_CHAIN)?;
    chain.iter().map(|der| STANDARD.decode(der.as_str()?).ok().map(CertificateDer::from)).collect()
}

impl IotRegistration {
    /// Checks the certificate of a key that has signed `signed`. Returns whether it names the thing.
    fn certified(
        &self,
        visit: &NodeContext<'_, '_>,
        signed: &UnverifiedJwt<'_>,
        jwk: &Value,
        name: &str,
    ) -> Result<bool, RejectionReason> {
        let (app, realm) = (visit.context.app, visit.context.realm);
        let chain = chain(jwk).ok_or(RejectionReason::Certificate)?;
        let (_, own) =
            chain.first().and_then(|der| parse_x509_certificate(der).ok()).ok_or(RejectionReason::Certificate)?;
        // The signed text contains the JWK, so nobody can find another key that fits the same signature.
        let certified = PublicKey::from_spki(own.public_key().raw, false).ok_or(RejectionReason::Certificate)?;
        let authorities = ThingSettings::of(app, realm).authorities();
        let is_trusted = authorities.is_some_and(|known| known.verify_chain(&chain, visit.context.now.unix_secs()));
        if !is_trusted || !signed.is_signed_by(&certified) {
            return Err(RejectionReason::Certificate);
        }
        let has_name = own.subject().iter_attributes().any(|attribute| {
            NAMES.contains(&attribute.attr_type().to_id_string().as_str())
                && attribute.as_str().is_ok_and(|own| own == name)
        });
        match has_name || !self.verify_subject {
            true => Ok(has_name),
            false => Err(RejectionReason::Certificate),
        }
    }

    /// Checks what the thing has sent: a JWT with its key, a software statement, or both.
    async fn evidence(&self, visit: &mut NodeContext<'_, '_>) -> Result<Evidence, RejectionReason> {
        let method = self.jwt_registration_method;
        let mut answers = visit.answers.iter();
        let proof = if method.has_proof() { answers.next() } else { None };
        let challenge = take_challenge(visit);
        let attested = match answers.next().filter(|_| method.has_statement()) {
            Some(whole) => software_statement::verified(visit.context.app, visit.context.realm, whole.text()).await?,
            None => Map::new(),
        };
        let attested_name = RegisteredClaims::of(&attested).sub.value().map(str::to_owned);
        let attested_keys = || attested.get("jwks").map(ThingKey::of_set).unwrap_or_default();
        let Some(proof) = proof else {
            let keys = attested_keys();
            if keys.is_empty() {
                return Err(RejectionReason::Key);
            }
            let name = attested_name.unwrap_or_else(|| Uuid::from_u128(host::random_id()).to_string());
            return Ok(Evidence { name, claims: attested, keys, proved: None, is_vouched: false });
        };
        let signed = UnverifiedJwt::parse(proof.text()).ok_or(RejectionReason::Unreadable)?;
        let (claims, registered) = (signed.unverified_claims(), signed.registered_claims());
        JwtRequirements::of(visit).check(visit, &registered)?;
        if challenge.is_none() || signed.unverified_claim("nonce") != challenge.as_deref() {
            return Err(RejectionReason::Challenge);
        }
        let name = attested_name.as_deref().or(registered.sub.value()).ok_or(RejectionReason::Subject)?;
        let cnf = claims.get("cnf").ok_or(RejectionReason::Key)?;
        let (key, is_vouched) = if method.has_statement() {
            let kid = cnf.get("kid").or_else(|| cnf.get("jwk")?.get("kid")).and_then(Value::as_str);
            let kid = kid.ok_or(RejectionReason::Key)?;
            let named = attested_keys().into_iter().filter(|key| key.is_named(kid));
            let mut own = named.filter(|key| signed.is_signed_by(&key.public));
            (own.next().ok_or(RejectionReason::Signature)?, attested_name.is_some())
        } else {
            let jwk = cnf.get("jwk").ok_or(RejectionReason::Key)?;
            let key = ThingKey::parse(jwk).ok_or(RejectionReason::Key)?;
            if !signed.is_signed_by(&key.public) {
                return Err(RejectionReason::Signature);
            }
            let is_vouched = match method {
                Method::PopWithCertificate => self.certified(visit, &signed, jwk, name)?,
                _ => false,
            };
            (key, is_vouched)
        };
        if key.public.kid.is_none() {
            return Err(RejectionReason::Key);
        }
        let (name, proved) = (name.to_owned(), Some(key.public.thumbprint));
        let mut all = claims.clone();
        all.extend(attested);
        Ok(Evidence { name, claims: all, keys: vec![key], proved, is_vouched })
    }

    /// Whether a thing may have this name.
    fn allows(&self, name: &str) -> Result<bool, NodeError> {
        let pattern = Regex::new(&format!("^(?:{})$", self.name_validation_regex));
        let pattern = pattern.map_err(|_| NodeError::of("nameValidationRegex is no pattern that can be used here"))?;
        Ok(is_name(name) && (self.name_validation_regex.is_empty() || !pattern.is_match(name)))
    }

    /// Returns the attributes that the claims and the defaults give. Those that decide who can log in, or which client
    /// gets tokens, never come from claims.
    fn attributes(&self, claims: &Map<String, Value>) -> Result<Vec<(String, Value)>, RejectionReason> {
        let mut all = BTreeMap::new();
        let mut add = |name: &str, value: &Value| -> Result<(), RejectionReason> {
            let known = canonical(name).ok_or(RejectionReason::Attribute)?;
            let value = attributes::stored(&known, value).ok_or(RejectionReason::Attribute)?;
            all.insert(known.into_owned(), value);
            Ok(())
        };
        let defaults = self.default_attribute_values.iter();
        for (name, value) in defaults.filter(|(name, _)| is_writable(name) || name.eq_ignore_ascii_case(CLIENT)) {
            add(name, &value.as_str().into())?;
        }
        for (claim, name) in self.claim_to_attribute_mapping.iter().filter(|(_, name)| is_writable(name)) {
            if let Some(value) = claims.get(claim).filter(|value| !value.is_null()) {
                add(name, value)?;
            }
        }
        let kind = match claims.get(KIND) {
            None => self.default_attribute_values.get(KIND).map_or("device", String::as_str),
            Some(kind) => kind.as_str().ok_or(RejectionReason::Attribute)?,
        };
        let kind = KINDS.iter().find(|known| known.eq_ignore_ascii_case(kind)).ok_or(RejectionReason::Attribute)?;
        add(KIND, &(*kind).into())?;
        Ok(all.into_iter().collect())
    }

    /// Creates a thing.
    async fn create(
        &self,
        visit: &NodeContext<'_, '_>,
        key: &DocumentKey,
        evidence: &Evidence,
    ) -> Result<Written, NodeError> {
        let (app, realm, name) = (visit.context.app, visit.context.realm, evidence.name.as_str());
        if !self.create_identity {
            return Ok(Err(RejectionReason::NotCreated));
        }
        let Ok(new_name) = NewName::parse(name) else { return Ok(Err(RejectionReason::Name)) };
        let id = PrincipalId::next(app.views(), realm, Kind::User, new_name);
        let first_holder = user_key(app.views(), realm, name);
        let is_taken = names::is_taken(app.views(), realm, name, Named::User)
            || names::is_reserved(app.views(), &first_holder, true)
            || app.views().entry(&renumbered(app.views(), first_holder.clone())).is_some();
        if is_taken || id.key() != key {
            return Ok(Err(RejectionReason::NoThing));
        }
        let mut given = match self.attributes(&evidence.claims) {
            Ok(given) => given,
            Err(refused) => return Ok(Err(refused)),
        };
        let Some(keys) = things::stored(&evidence.keys) else { return Ok(Err(RejectionReason::Key)) };
        given.push((KEYS.to_owned(), keys));
        let mut body = attributes::of_new_user(&id);
        if !attributes::apply(&mut body, given, Writer::User { confirmed: &[] }) {
            return Ok(Err(RejectionReason::Attribute));
        }
        stamped(&mut body);
        let mut writes = vec![put(key.clone(), Precondition::Absent, &Value::Object(body), Vec::new(), false)];
        writes.extend(names::conditions_of_new_user(&id));
        writes.extend(names::not_reserved(&first_holder, true));
        match app.write(writes, &Payer::subject(key), Purpose::Add).await {
            Ok(_) => Ok(Ok(())),
            // Somebody else was faster.
            Err(WriteError::Rejected(Rejection::Exists(_)) | WriteError::Denied(Denial::NameTaken)) => {
                Ok(Err(RejectionReason::NoThing))
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Changes the document of a user, if it is that of a thing which the evidence is about.
    fn change(
        &self,
        body: &mut Map<String, Value>,
        evidence: &Evidence,
        is_proved: bool,
    ) -> Result<bool, RejectionReason> {
        let whole = Value::Object(body.clone());
        if !is_thing(&whole) || evidence.proved.is_none() {
            return Err(RejectionReason::NoThing);
        }
        let mut keys = things::keys(&whole);
        let is_known = keys.iter().any(|key| Some(key.public.thumbprint) == evidence.proved);
        let mut given = Vec::new();
        if !is_known {
            let is_allowed = keys.is_empty() || self.allow_key_rotation;
            if !is_allowed || !(evidence.is_vouched || is_proved) {
                return Err(RejectionReason::NewKey);
            }
            keys.extend(evidence.keys.iter().cloned());
            given.push((KEYS.to_owned(), things::stored(&keys).ok_or(RejectionReason::Key)?));
        }
        for (name, value) in self.attributes(&evidence.claims)? {
            let is_new = whole.get(&name).is_none();
            if name != KIND && (is_new || self.allow_attribute_overwrite && whole.get(&name) != Some(&value)) {
                given.push((name, value));
            }
        }
        let changed = !given.is_empty();
        match attributes::apply(body, given, Writer::User { confirmed: &[] }) {
            true => Ok(changed),
            false => Err(RejectionReason::Attribute),
        }
    }

    async fn register(&self, visit: &NodeContext<'_, '_>, evidence: &Evidence) -> Result<Written, NodeError> {
        let app = visit.context.app;
        if !self.allows(&evidence.name)? {
            return Ok(Err(RejectionReason::Name));
        }
        let key = user_named(app.views(), visit.context.realm, &evidence.name);
        if is_other(visit, &key.id) {
            return Ok(Err(RejectionReason::Subject));
        }
        let is_proved = visit.is_verified(&key);
        let changed = amend(app, &key, Purpose::Change, |body| match self.change(body, evidence, is_proved) {
            Ok(true) => {
                stamped(body);
                Amended::Changed { value: Ok(()), ends: false }
            }
            Ok(false) => Amended::Kept(Ok(())),
            Err(refused) => Amended::Kept(Err(refused)),
        });
        match changed.await? {
            Some(written) => Ok(written),
            None => self.create(visit, &key, evidence).await,
        }
    }
}

/// Result of writing a thing.
type Written = Result<(), RejectionReason>;

impl Node for IotRegistration {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let method = self.jwt_registration_method;
        if visit.answers.is_empty() {
            let proof = method.has_proof().then(|| challenge(visit, "jwt-pop-registration"));
            let statement = method.has_statement().then(|| Callback::hidden_value("software_statement", ""));
            return Step::ask(proof.into_iter().chain(statement).collect());
        }
        let evidence = self.evidence(visit).await;
        let written = match &evidence {
            Ok(evidence) => self.register(visit, evidence).await?,
            Err(refused) => Err(*refused),
        };
        match (evidence, written) {
            (Ok(Evidence { name, claims, proved, .. }), Ok(())) => {
                JwtRequirements::of(visit).accept(visit, &name, claims, proved);
                Step::to("success")
            }
            (_, Err(refused)) | (Err(refused), _) => {
                report(visit, refused);
                Step::to("failure")
            }
        }
    }
}

//! Agent types whose attributes are all at the top level.

use super::{AgentType, Unique};
use quorate_app::identity::party_keys::{KeyLocation, PublicKeyConfig};
use quorate_base::text::uri::web_url;
use quorate_crest::schema::{Attribute as A, Default, Schema, Section};
use quorate_crypto::xml_signature::is_certificate;
use quorate_raft::Kind;
use quorate_tokens::settings::checks::{CONTENT_ENCRYPTION, KEY_ENCRYPTION, SIGNATURES_OF_CLIENTS};

const fn flat(sections: &'static [Section]) -> Schema {
    Schema { sections, opaque: &[] }
}

const fn top(attributes: &'static [A]) -> Section {
    Section { name: "", title: "", bare: false, attributes }
}

pub static IDENTITY_GATEWAY: AgentType = AgentType {
    kind: Kind::IdentityGateway,
    id: "IdentityGatewayAgent",
    listed: "Identity Gateway Agents",
    name: "Identity Gateway Agents",
    schema: flat(&[top(GATEWAY)]),
    shows_password: true,
    unique: None,
};

pub static AGENT_2_2: AgentType = AgentType {
    kind: Kind::Agent,
    id: "2.2_Agent",
    listed: "2.2 Agents",
    name: "Policy Agents",
    schema: flat(&[top(POLICY_AGENT)]),
    shows_password: true,
    unique: None,
};

pub static TRUSTED_JWT_ISSUER: AgentType = AgentType {
    kind: Kind::Agent,
    id: quorate_app::identity::agents::TRUSTED_JWT_ISSUER,
    listed: "OAuth2 Trusted JWT Issuer Agents",
    name: "OAuth2 Trusted JWT Issuer",
    schema: flat(&[top(ISSUER)]),
    shows_password: false,
    unique: Some(Unique { name: "issuer", label: "JWT Issuer" }),
};

pub static SOFTWARE_PUBLISHER: AgentType = AgentType {
    kind: Kind::Agent,
    id: "SoftwarePublisher",
    listed: "OAuth2 Software Publisher Agents",
    name: "OAuth2 Software Publisher",
    schema: flat(&[top(PUBLISHER)]),
    shows_password: true,
    unique: Some(Unique { name: "issuer", label: "Software publisher issuer" }),
};

pub static REMOTE_CONSENT: AgentType = AgentType {
    kind: Kind::Agent,
    id: "RemoteConsentAgent",
    listed: "OAuth2 Remote Consent Agents",
    name: "OAuth2 Remote Consent Service",
    schema: flat(&[top(CONSENT)]),
    shows_password: true,
    unique: None,
};

const STATUSES: &[&str] = &["Active", "Inactive"];

/// Whether `text` is a valid issuer. It is compared with `iss` and becomes part of a document key.
fn issuer(text: &str) -> bool {
    text.len() <= 2048 && !text.chars().any(char::is_control)
}

const GATEWAY: &[A] = &[
    A::choice("status", "Status", STATUSES, "Active"),
    A::secret("userpassword", "Password"),
    A::list_of("igCdssoRedirectUrls", "Redirect URLs for CDSSO", web_url, &[]),
    A::text("igCdssoLoginUrlTemplate", "Login URL Template for CDSSO"),
    A::choice("igTokenIntrospection", "Token Introspection", &["None", "Realm", "Realm_Subs"], "None"),
    A::unset("secretLabelIdentifier", "Secret Label Identifier"),
    A::group("agentgroup", "Group"),
];

const POLICY_AGENT: &[A] = &[
    A::list_of("cdssoRootUrl", "Agent Root URL for CDSSO", cdsso_root, &[]),
    A::text("description", "Description"),
    A::choice("status", "Status", STATUSES, "Active"),
    A::secret("userpassword", "Password"),
];

/// Accepts `agentRootURL=https://app.example.com:443/`, or the URL alone.
fn cdsso_root(text: &str) -> bool {
    web_url(text.strip_prefix("agentRootURL=").unwrap_or(text))
}

const JWKS_URI: A = A { label: "JWKs URI", ..PublicKeyConfig::jwks_uri().attribute };
const JWK_SET: A = A { label: "JWK Set", ..PublicKeyConfig::jwk_set().attribute };
const CACHE: A = PublicKeyConfig::jwks_cache_timeout().attribute;
const CACHE_MISS: A = PublicKeyConfig::jwk_store_cache_miss_cache_time().attribute;
const KEY_LOCATION: A = PublicKeyConfig::public_key_location()
    .attribute
    .one_of(&[KeyLocation::JwksUri.name(), KeyLocation::JwkSet.name()])
    .help("Source of the public keys: a URL, or a stored JWK set.");

const ISSUER: &[A] = &[
    A::group("agentgroup", "Group"),
    A::checked("issuer", "JWT Issuer", issuer),
    JWKS_URI,
    JWK_SET,
    CACHE,
    CACHE_MISS,
    A::default_text("consentedScopesClaim", "Consented Scopes Claim", "scope"),
    A::default_text("resourceOwnerIdentityClaim", "Resource Owner Identity Claim", "sub"),
    A::list("allowedSubjects", "Allowed Subjects"),
    // Not an attribute of AM, which has circles of trust for this.
    A { default: Default::Hidden, ..A::list_of("samlCertificates", "SAML Signing Certificates", is_certificate, &[]) },
];

const PUBLISHER: &[A] = &[
    A::group("agentgroup", "Group"),
    A::secret("userpassword", "Software publisher secret"),
    A::checked("issuer", "Software publisher issuer", issuer),
    A::choice(
        "softwareStatementSigningAlgorithm",
        "Software statement signing Algorithm",
        SIGNATURES_OF_CLIENTS,
        "RS256",
    ),
    KEY_LOCATION,
    JWKS_URI,
    JWK_SET,
    CACHE,
    CACHE_MISS,
];

const CONSENT: &[A] = &[
    A::group("agentgroup", "Group"),
    A::secret("userpassword", "Remote Consent Service secret"),
    A::checked("remoteConsentRedirectUrl", "Redirect URL", web_url),
    A::choice(
        "remoteConsentRequestSigningAlgorithm",
        "Consent request signing algorithm",
        SIGNATURES_OF_CLIENTS,
        "RS256",
    ),
    A::flag("remoteConsentRequestEncryptionEnabled", "Enable consent request Encryption", true),
    A::choice(
        "remoteConsentRequestEncryptionAlgorithm",
        "Consent request Encryption Algorithm",
        KEY_ENCRYPTION,
        "RSA-OAEP-256",
    ),
    A::choice(
        "remoteConsentRequestEncryptionMethod",
        "Consent request Encryption Method",
        CONTENT_ENCRYPTION,
        "A128GCM",
    ),
    A::choice("remoteConsentResponseSigningAlg", "Consent response signing algorithm", SIGNATURES_OF_CLIENTS, "RS256"),
    A::choice(
        "remoteConsentResponseEncryptionAlgorithm",
        "Consent response encryption algorithm",
        KEY_ENCRYPTION,
        "RSA-OAEP-256",
    ),
    A::choice(
        "remoteConsentResponseEncryptionMethod",
        "Consent response encryption method",
        CONTENT_ENCRYPTION,
        "A128GCM",
    ),
    KEY_LOCATION,
    JWKS_URI,
    JWK_SET,
    CACHE,
    CACHE_MISS,
    A::int("requestTimeLimit", "Consent Request Time Limit", 1, 180),
];

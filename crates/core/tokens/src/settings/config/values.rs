//! Types and constants for the values of attributes.

use quorate_app::{
    settings_enum,
    state::settings::{AttributeType, Form, text},
};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Default of the scope that allows a client to register other clients.
pub const REGISTRATION_SCOPE: &str = "dynamic_client_registration";

/// Value of `dynamicRegistration` for a client that a software publisher has attested.
pub const ATTESTED: &str = "attested";

/// Value of `dynamicRegistration` for a client with a client ID metadata document. Also the member of its
/// [`REGISTRATION`] record that describes the document.
pub const METADATA_DOCUMENT: &str = "metadataDocument";

/// Hidden member of a client's document that records its registration. No request can remove it.
pub const REGISTRATION: &str = quorate_app::state::holders::REGISTRATION;

/// Value of `tokenEndpointAuthSigningAlgorithm` that allows every algorithm that fits the authentication method.
pub const ANY_ALGORITHM: &str = "any";

/// Values of `securityProfile`, in the order of the console.
pub(super) const PROFILES: &[&str] =
    &[Profile::Security.name(), Profile::MessageSigning.name(), Profile::Backchannel.name()];

/// Lifetime of refresh tokens.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lifetime {
    /// They do not expire: -1.
    Forever,
    /// A number of seconds.
    Seconds(u64),
}

impl AttributeType for Lifetime {
    type Literal = i64;
    const FORM: Form = Form::Int(-1);

    fn parse(value: &Value) -> Option<Self> {
        match i64::parse(value)? {
            -1 => Some(Self::Forever),
            seconds => u64::try_from(seconds).ok().map(Self::Seconds),
        }
    }

    fn unset() -> Self {
        Self::Seconds(0)
    }
}

/// Clients that must send a `code_challenge`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PkceRule {
    /// All clients.
    All,
    /// Public clients.
    Public,
    /// Public clients without a secret.
    Passwordless,
    /// No client.
    Nobody,
}

impl AttributeType for PkceRule {
    type Literal = &'static str;
    const FORM: Form = Form::Choice(&["true", "public", "passwordless", "false"]);

    /// Older releases of AM store a boolean. An unknown string selects the strictest rule.
    fn parse(value: &Value) -> Option<Self> {
        match text(value) {
            Some("false") => Some(Self::Nobody),
            Some("passwordless") => Some(Self::Passwordless),
            Some("public") => Some(Self::Public),
            Some(_) => Some(Self::All),
            None => (*value == true).then_some(Self::All),
        }
    }

    fn unset() -> Self {
        Self::All
    }
}

settings_enum! {
    /// Whether a client may make requests.
    pub enum Status {
        /// It may.
        Active = "Active",
        /// It may not.
        Inactive = "Inactive",
    }
    unknown => Inactive
}

settings_enum! {
    /// Client type (RFC 6749 §2.1).
    pub enum ClientType {
        /// Can keep a secret.
        Confidential = "Confidential",
        /// Cannot keep a secret.
        Public = "Public",
    }
}

settings_enum! {
    /// Client authentication method at the token endpoint (OpenID Connect Core §9).
    pub enum AuthMethod {
        /// Secret in the `Authorization` header.
        Basic = "client_secret_basic",
        /// Secret in the request body.
        Post = "client_secret_post",
        /// Client assertion, signed with the secret.
        SecretJwt = "client_secret_jwt",
        /// Client assertion, signed with a private key.
        PrivateKey = "private_key_jwt",
        /// Client certificate from a trusted CA.
        Certificate = "tls_client_auth",
        /// Registered self-signed client certificate.
        OwnCertificate = "self_signed_tls_client_auth",
        /// No authentication.
        None = "none",
        /// Not supported here: the client cannot authenticate.
        Other,
    }
    unknown => Other
}

settings_enum! {
    /// Type of a client's subjects (OpenID Connect Core §8).
    #[derive(PartialOrd, Ord)]
    pub enum SubjectType {
        /// The same subject for all clients.
        Public = "public",
        /// A different one for each client or group of clients.
        Pairwise = "pairwise",
    }
}

settings_enum! {
    /// FAPI profile that a client has to follow, from the most lenient to the strictest.
    #[derive(PartialOrd, Ord)]
    pub enum Profile {
        /// FAPI-CIBA: the Security Profile, but assertions may name an endpoint as their audience (CIBA Core §7.1).
        Backchannel = "fapi-ciba",
        /// Security Profile.
        Security = "fapi2-security",
        /// Message Signing. It contains the Security Profile.
        MessageSigning = "fapi2-message-signing",
    }
}

settings_enum! {
    /// Way in which a client gets its tokens (CIBA Core §5).
    #[derive(Serialize, Deserialize)]
    pub enum DeliveryMode {
        /// The client polls until the user has decided.
        Poll = "poll",
        /// The client is notified, and then requests the tokens.
        Ping = "ping",
        /// The tokens are sent to the client.
        Push = "push",
    }
}

settings_enum! {
    /// Credential with which a client was registered.
    pub enum Registrant {
        /// None: the realm allows open registration.
        Anyone = "open",
        /// An access token with the scope for registration.
        Authorized = "authorized",
    }
}

settings_enum! {
    /// Standard that client-based access tokens follow instead of AM's format.
    pub enum AccessTokenProfile {
        /// JWT Profile for OAuth 2.0 Access Tokens.
        Rfc9068 = "rfc9068",
        /// Tokens as Keycloak issues them; for clients only.
        Keycloak = "keycloak",
    }
}

settings_enum! {
    /// What a client is, as a file or the console declares it.
    pub enum DeclaredType {
        /// It calls APIs on its own behalf.
        Service = "service",
        /// It signs users in, and keeps a secret on its server.
        Web = "web",
        /// It signs users in, and runs in a browser or on a phone.
        App = "app",
        /// It has no browser, so users sign in on another device.
        Device = "device",
    }
}

settings_enum! {
    /// A client's exception from the provider's rule for PKCE.
    pub enum ClientPkce {
        /// It must use PKCE, also if it is confidential.
        Required = "required",
        /// It may do without, unless the provider requires PKCE of all clients.
        Optional = "optional",
    }
}

settings_enum! {
    /// Format of userinfo and introspection responses.
    pub enum ResponseFormat {
        /// Plain JSON.
        Json = "JSON",
        /// JWS.
        Signed = "SIGNED_JWT",
        /// JWE.
        Encrypted = "ENCRYPTED_JWT",
        /// JWS inside a JWE.
        SignedThenEncrypted = "SIGNED_THEN_ENCRYPTED_JWT",
    }
}

settings_enum! {
    /// Kind of implementation behind a plugin point.
    pub enum PluginType {
        /// In a client: the provider's plugin.
        Provider = "PROVIDER",
        /// A script.
        Scripted = "SCRIPTED",
        /// A Java class. AM's own classes stand for the built-in behavior.
        Java = "JAVA",
        /// The policy engine decides on audience scopes. AM does not have this type.
        Policy = "POLICY",
        /// Not supported here.
        Other,
    }
    unknown => Other
}

settings_enum! {
    /// Serialization format of macaroons.
    pub enum MacaroonVersion {
        /// Text.
        V1 = "V1",
        /// Binary.
        V2 = "V2",
    }
}

settings_enum! {
    /// Specification that decides whether parameters outside a request object are used.
    pub enum RequestObjectProcessing {
        /// They are used (OpenID Connect Core §6.3.3).
        Oidc = "OIDC",
        /// They are ignored (RFC 9101 §6.3).
        Jar = "JAR",
    }
}

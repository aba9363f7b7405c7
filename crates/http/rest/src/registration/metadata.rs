//! Client metadata in requests and responses, and the attributes of a client that hold them.
//!
//! | source                | requirement                                             | implemented in    |
//! |-----------------------|---------------------------------------------------------|-------------------|
//! | RFC 7591 §2, OIDC DCR | the members; unknown ones are ignored                   | `MEMBERS`         |
//! | RFC 7591 §2           | defaults that depend on other members                   | `Profile::derive` |
//! | RFC 7591 §2.2         | `client_name#fr`: a text for one language               | `Form::Localized` |
//! | RFC 7591 §3.2.2       | `invalid_redirect_uri`, `invalid_client_metadata`       | `invalid`         |
//! | RFC 7592 §2.2         | members that an update omits get their defaults again   | [`Profile::read`] |
//! | AM                    | lifetimes, `client_type`, key selector and other extras | `MEMBERS`         |
//! | OIDC DCR §2           | `native` clients use any port of the device             | `Form::Native`    |

use super::Registrant;
use crate::agents::OAUTH2_CLIENT;
use quorate_app::{
    app::AppState,
    identity::party_keys::{KeyLocation, PublicKeyConfig},
};
use quorate_base::text::uri::redirect_uri;
use quorate_crest::{
    Object,
    schema::{AttributePath, LeftOut},
};
use quorate_crypto::{jose::KeySet, keys::Algorithm};
use quorate_raft::FormatLevel;
use quorate_tokens::{
    error::{Code, Error, Result, invalid_metadata as invalid},
    settings::{
        checks::can_redirect_to,
        config::{
            client::{
                AdvancedClientConfig as Advanced, CoreClientConfig as Core, OidcClientConfig as Oidc,
                SigningClientConfig as Signing,
            },
            values::{ANY_ALGORITHM, ResponseFormat},
        },
    },
};
use serde_json::{Value, json};

/// Longest language tag, bytes (RFC 5646 §4.4.1 expects 35).
const MAX_TAG_BYTES: usize = 35;

const SCHEME_WITHOUT_DOT: &str = "The private-use scheme of a redirect URI must contain a dot, as in \
    com.example.app:/callback (RFC 8252), unless the server has the setting compat.redirect_schemes_without_dot.";

/// Attribute with the scopes that a client may request.
pub const SCOPES: AttributePath = Core::scopes().place();
/// Attribute with the scopes that a client gets if a request names none.
pub const DEFAULT_SCOPES: AttributePath = Core::default_scopes().place();
/// Attribute with the grant types that a client may use.
pub const GRANT_TYPES: AttributePath = Advanced::grant_types().place();
/// Attribute with the secret, in requests only.
const SECRET: AttributePath = Core::userpassword().place();
/// Attribute that says how a client was registered.
pub const ORIGIN: AttributePath = Advanced::dynamic_registration().place();

/// Attribute with the document that lists the redirection URIs of clients with the same subjects.
pub const SECTOR: AttributePath = Advanced::sector_identifier_uri().place();
/// Attribute with the redirection URIs.
pub const REDIRECT_URIS: AttributePath = Core::redirection_uris().place();
const CLIENT_TYPE: AttributePath = Core::client_type().place();
const AUTH_METHOD: AttributePath = Advanced::token_endpoint_auth_method().place();
const RESPONSE_TYPES: AttributePath = Advanced::response_types().place();
const ASSERTION_SIGNATURE: AttributePath = Signing::token_endpoint_auth_signing_algorithm().place();
const KEY_LOCATION: AttributePath = PublicKeyConfig::public_key_location().place();
const KEYS: AttributePath = PublicKeyConfig::jwk_set().place();
const KEYS_URI: AttributePath = PublicKeyConfig::jwks_uri().place();
const CERTIFICATE: AttributePath = PublicKeyConfig::client_jwt_public_key().place();
const DELIVERY_MODE: AttributePath = Advanced::backchannel_token_delivery_mode().place();
const NOTIFICATION_ENDPOINT: AttributePath = Advanced::backchannel_client_notification_endpoint().place();
const BACKCHANNEL_SIGNATURE: AttributePath = Advanced::backchannel_authentication_request_signing_alg().place();
const BACKCHANNEL_UNSIGNED: AttributePath = Advanced::backchannel_unsigned_requests().place();
const MAX_AGE: AttributePath = Oidc::default_max_age().place();
const MAX_AGE_ENABLED: AttributePath = Oidc::default_max_age_enabled().place();
const USERINFO_FORMAT: AttributePath = Signing::userinfo_response_format().place();
const ID_TOKEN_ENCRYPTED: AttributePath = Signing::id_token_encryption_enabled().place();
const ID_TOKEN_ENCRYPTION: AttributePath = Signing::id_token_encryption_algorithm().place();
const USERINFO_ENCRYPTION: AttributePath = Signing::userinfo_encrypted_response_alg().place();
const USERINFO_SIGNATURE: AttributePath = Signing::userinfo_signed_response_alg().place();

/// Form of a member, and how its attribute holds it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Form {
    /// String, number or boolean; the attribute has the same value.
    Plain,
    /// Boolean; the attribute is the text `true` or `false`, or unset.
    Choice,
    /// List of strings; the attribute has the same value.
    List,
    /// Words in one string; the attribute is a list.
    Words,
    /// Object; the attribute is its JSON text.
    Json,
    /// Text with variants for languages; the attribute is a list of `text` and `language|text`.
    Localized,
    /// URL with variants for languages; the attribute is a list of `url` and `url|language`.
    LocalizedUrl,
    /// `native` or `web`; the attribute says whether redirection URIs on the device itself fit with any port.
    Native,
}

/// Treatment of a member of clients that register without a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Open {
    /// Like all others.
    Allowed,
    /// Ignored: the client could look like another one, or outlive the realm's lifetimes.
    Ignored,
    /// Rejected: the server would send requests to any address that a stranger names.
    Rejected,
}

/// Member of client metadata.
struct Member {
    name: &'static str,
    place: AttributePath,
    form: Form,
    open: Open,
}

const fn member(name: &'static str, place: AttributePath, form: Form) -> Member {
    Member { name, place, form, open: Open::Allowed }
}

const fn ignored(name: &'static str, place: AttributePath, form: Form) -> Member {
    Member { name, place, form, open: Open::Ignored }
}

const fn refused(name: &'static str, place: AttributePath, form: Form) -> Member {
    Member { name, place, form, open: Open::Rejected }
}

/// All members. Where two members have the same attribute, the first one that a request contains counts.
const MEMBERS: &[Member] = &[
    member("redirect_uris", REDIRECT_URIS, Form::List),
    member("client_name", Core::client_name().place(), Form::Localized),
    member("client_description", Advanced::descriptions().place(), Form::Localized),
    member("client_type", CLIENT_TYPE, Form::Plain),
    member("application_type", Core::loopback_interface_redirection().place(), Form::Native),
    member("token_endpoint_auth_method", AUTH_METHOD, Form::Plain),
    member("token_endpoint_auth_signing_alg", ASSERTION_SIGNATURE, Form::Plain),
    member("grant_types", GRANT_TYPES, Form::List),
    member("response_types", RESPONSE_TYPES, Form::List),
    member("scope", SCOPES, Form::Words),
    member("scopes", SCOPES, Form::List),
    member("default_scopes", DEFAULT_SCOPES, Form::List),
    member("contacts", Advanced::contacts().place(), Form::List),
    ignored("logo_uri", Advanced::logo_uri().place(), Form::LocalizedUrl),
    ignored("client_uri", Advanced::client_uri().place(), Form::LocalizedUrl),
    ignored("policy_uri", Advanced::policy_uri().place(), Form::LocalizedUrl),
    ignored("tos_uri", Advanced::tos_uri().place(), Form::LocalizedUrl),
    member("software_id", Advanced::software_identity().place(), Form::Plain),
    member("software_version", Advanced::software_version().place(), Form::Plain),
    ignored("authorization_code_lifetime", Core::authorization_code_lifetime().place(), Form::Plain),
    ignored("access_token_lifetime", Core::access_token_lifetime().place(), Form::Plain),
    ignored("refresh_token_lifetime", Core::refresh_token_lifetime().place(), Form::Plain),
    ignored("jwt_token_lifetime", Oidc::jwt_token_lifetime().place(), Form::Plain),
    member("public_key_selector", KEY_LOCATION, Form::Plain),
    member("jwks", KEYS, Form::Json),
    refused("jwks_uri", KEYS_URI, Form::Plain),
    member("x509", CERTIFICATE, Form::Plain),
    member("subject_type", Advanced::subject_type().place(), Form::Plain),
    refused("sector_identifier_uri", SECTOR, Form::Plain),
    refused("request_uris", Advanced::request_uris().place(), Form::List),
    member(
        "require_pushed_authorization_requests",
        Advanced::require_pushed_authorization_requests().place(),
        Form::Plain,
    ),
    member("require_signed_request_object", Advanced::require_signed_request_object().place(), Form::Choice),
    member("authorization_details_types", Advanced::authorization_details_types().place(), Form::List),
    member("response_modes", Advanced::response_modes().place(), Form::List),
    member("dpop_bound_access_tokens", Advanced::dpop_bound_access_tokens().place(), Form::Choice),
    member("post_logout_redirect_uris", Oidc::post_logout_redirect_uri().place(), Form::List),
    member("client_session_uri", Oidc::client_session_uri().place(), Form::Plain),
    refused("backchannel_logout_uri", Oidc::backchannel_logout_uri().place(), Form::Plain),
    member("backchannel_logout_session_required", Oidc::backchannel_logout_session_required().place(), Form::Plain),
    member(DELIVERY_MODE.1, DELIVERY_MODE, Form::Plain),
    refused(NOTIFICATION_ENDPOINT.1, NOTIFICATION_ENDPOINT, Form::Plain),
    member(BACKCHANNEL_SIGNATURE.1, BACKCHANNEL_SIGNATURE, Form::Plain),
    member("default_max_age", MAX_AGE, Form::Plain),
    member("default_max_age_enabled", MAX_AGE_ENABLED, Form::Plain),
    member("default_acr_values", Oidc::default_acr_values().place(), Form::List),
    member("id_token_signed_response_alg", Signing::id_token_signed_response_alg().place(), Form::Plain),
    member("id_token_encryption_enabled", ID_TOKEN_ENCRYPTED, Form::Plain),
    member("id_token_encrypted_response_alg", ID_TOKEN_ENCRYPTION, Form::Plain),
    member("id_token_encrypted_response_enc", Signing::id_token_encryption_method().place(), Form::Plain),
    member(
        "authorization_signed_response_alg",
        Signing::authorization_response_signing_algorithm().place(),
        Form::Plain,
    ),
    member(
        "authorization_encrypted_response_alg",
        Signing::authorization_response_encryption_algorithm().place(),
        Form::Plain,
    ),
    member(
        "authorization_encrypted_response_enc",
        Signing::authorization_response_encryption_method().place(),
        Form::Plain,
    ),
    member(
        "introspection_signed_response_alg",
        Signing::token_introspection_signed_response_alg().place(),
        Form::Plain,
    ),
    member("request_object_signing_alg", Signing::request_parameter_signed_alg().place(), Form::Plain),
    member("request_object_encryption_alg", Signing::request_parameter_encrypted_alg().place(), Form::Plain),
    member(
        "request_object_encryption_enc",
        Signing::request_parameter_encrypted_encryption_algorithm().place(),
        Form::Plain,
    ),
    member("user_info_response_format_selector", USERINFO_FORMAT, Form::Plain),
    member("userinfo_signed_response_alg", USERINFO_SIGNATURE, Form::Plain),
    member("userinfo_encrypted_response_alg", USERINFO_ENCRYPTION, Form::Plain),
    member(
        "userinfo_encrypted_response_enc",
        Signing::userinfo_encrypted_response_encryption_algorithm().place(),
        Form::Plain,
    ),
    member("tls_client_auth_subject_dn", Signing::mtls_subject_dn().place(), Form::Plain),
    member("tls_client_auth_san_dns", Signing::tls_client_auth_san_dns().place(), Form::Plain),
    member("tls_client_auth_san_uri", Signing::tls_client_auth_san_uri().place(), Form::Plain),
    member("tls_client_auth_san_ip", Signing::tls_client_auth_san_ip().place(), Form::Plain),
    member("tls_client_auth_san_email", Signing::tls_client_auth_san_email().place(), Form::Plain),
    member("tls_client_auth_x509_cert", Signing::mtls_trusted_cert().place(), Form::Plain),
    member(
        "tls_client_certificate_bound_access_tokens",
        Signing::mtls_certificate_bound_access_tokens().place(),
        Form::Plain,
    ),
];

/// Members that mean nothing while another one is absent or `false`. Responses omit them then, because client libraries
/// would act upon them.
const DEPENDENT: &[(&str, &str)] = &[
    ("default_max_age", "default_max_age_enabled"),
    ("id_token_encrypted_response_alg", "id_token_encryption_enabled"),
    ("id_token_encrypted_response_enc", "id_token_encryption_enabled"),
    ("userinfo_encrypted_response_enc", "userinfo_encrypted_response_alg"),
    ("request_object_encryption_enc", "request_object_encryption_alg"),
    ("authorization_encrypted_response_enc", "authorization_encrypted_response_alg"),
];

/// Whether `tag` can be a language tag. It becomes a part of an entry that is separated by `|`.
fn is_language(tag: &str) -> bool {
    !tag.is_empty() && tag.len() <= MAX_TAG_BYTES && tag.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-')
}

impl Form {
    /// Returns the value of the attribute for the member `name` of `given`. `null` if it is absent, `None` if it has
    /// another form.
    fn read(self, given: &Object, name: &str) -> Option<Value> {
        let value = given.get(name).unwrap_or(&Value::Null);
        match (self, value) {
            (Self::Localized | Self::LocalizedUrl, _) => return self.read_localized(given, name),
            (_, Value::Null) => {}
            (Self::Plain, Value::Array(_) | Value::Object(_)) => return None,
            (Self::Plain, _) => {}
            (Self::List, Value::Array(entries)) if entries.iter().all(Value::is_string) => {}
            (Self::Choice, Value::Bool(flag)) => return Some(flag.to_string().into()),
            (Self::Words, Value::String(words)) => return Some(words.split_ascii_whitespace().collect()),
            (Self::Json, Value::Object(_)) => return Some(value.to_string().into()),
            (Self::Native, Value::String(kind)) if kind == "native" => return Some(true.into()),
            (Self::Native, Value::String(kind)) if kind == "web" => return Some(false.into()),
            (Self::Choice | Self::List | Self::Words | Self::Json | Self::Native, _) => return None,
        }
        Some(value.clone())
    }

    fn read_localized(self, given: &Object, name: &str) -> Option<Value> {
        let mut entries = Vec::new();
        for (member, value) in given {
            let language = match member.strip_prefix(name) {
                Some("") => "",
                Some(rest) if rest.starts_with('#') => rest.get(1..).filter(|tag| is_language(tag))?,
                _ => continue,
            };
            let text = match value {
                Value::Null => continue,
                Value::String(text) if self == Self::Localized || !text.contains('|') => text,
                _ => return None,
            };
            entries.push(match (self, language) {
                (_, "") if !text.contains('|') => text.clone(),
                (Self::LocalizedUrl, language) => format!("{text}|{}", language.to_ascii_lowercase()),
                (_, language) => format!("{}|{text}", language.to_ascii_lowercase()),
            });
        }
        Some(if entries.is_empty() { Value::Null } else { entries.into() })
    }

    /// Adds the member `name` for the value of its attribute.
    fn show(self, shown: &mut Object, name: &str, value: &Value) {
        let list = || value.as_array().into_iter().flatten().filter_map(Value::as_str);
        let value = match self {
            Self::Plain | Self::List => value.clone(),
            Self::Choice => value.as_str().map(|text| text == "true").into(),
            Self::Words => list().map(scope_name).collect::<Vec<_>>().join(" ").into(),
            Self::Json => value.as_str().and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default(),
            Self::Native => json!(if *value == Value::Bool(true) { "native" } else { "web" }),
            Self::Localized | Self::LocalizedUrl => {
                for entry in list() {
                    let (language, text) = match entry.split_once('|') {
                        Some((text, language)) if self == Self::LocalizedUrl => (language, text),
                        Some(parts) => parts,
                        None => ("", entry),
                    };
                    let name = if language.is_empty() { name.to_owned() } else { format!("{name}#{language}") };
                    shown.entry(name).or_insert_with(|| text.into());
                }
                return;
            }
        };
        let is_empty = match &value {
            Value::Null => true,
            Value::String(text) => text.is_empty(),
            Value::Array(entries) => entries.is_empty(),
            _ => false,
        };
        if !is_empty {
            shown.insert(name.to_owned(), value);
        }
    }
}

/// Returns the name of a scope without the texts that administrators add.
fn scope_name(entry: &str) -> &str {
    entry.split('|').next().unwrap_or_default()
}

/// Attributes of a client, by section.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Profile(Object);

impl Profile {
    /// Reads the members of a request. Attributes of absent members are `null`, which stands for the default. `known` has
    /// the members that the client has already, or that somebody attests: they are accepted from everybody.
    ///
    /// # Errors
    /// `invalid_redirect_uri` or `invalid_client_metadata`, as RFC 7591 §3.2.2 says.
    pub fn read(given: &Object, known: &Object, by: Registrant, app: &AppState) -> Result<Self> {
        let mut profile = Self::default();
        for Member { name, place, form, open } in MEMBERS {
            let value = form.read(given, name).ok_or_else(|| invalid(name))?;
            let is_known = form.read(known, name).as_ref() == Some(&value);
            match open {
                Open::Ignored if by == Registrant::Anyone && !is_known => continue,
                Open::Rejected
                    if by == Registrant::Anyone
                        && given
                            .get(*name)
                            .is_some_and(|value| !value.is_null() && known.get(*name) != Some(value)) =>
                {
                    let says = format!("Only clients that register with an access token can have {name}.");
                    return Err(Error::new(Code::InvalidClientMetadata, says));
                }
                _ => {}
            }
            if value.is_null() && profile.get(*place).is_some() {
                continue;
            }
            if !value.is_null() {
                let mut alone = Self::default();
                alone.set(*place, value.clone());
                OAUTH2_CLIENT.schema.read(&alone.0, LeftOut::Default).map_err(|_| invalid(name))?;
            }
            profile.set_default(*place, value);
        }
        match profile.list(REDIRECT_URIS).iter().find(|uri| !can_redirect_to(uri, app.site().compat)) {
            None => {}
            Some(uri) if redirect_uri(uri) => return Err(Error::new(Code::InvalidRedirectUri, SCHEME_WITHOUT_DOT)),
            Some(_) => return Err(invalid("redirect_uris")),
        }
        // Without the member, every algorithm is allowed (OIDC DCR §2). Nodes of earlier releases would allow none.
        let method = profile.get(AUTH_METHOD).and_then(Value::as_str);
        if matches!(method, Some("private_key_jwt" | "client_secret_jwt")) && app.format_level() >= FormatLevel::L4 {
            profile.set_default(ASSERTION_SIGNATURE, ANY_ALGORITHM.into());
        }
        profile.derive()?;
        Ok(profile)
    }

    /// Sets defaults that depend on other members, and refuses contradictions.
    fn derive(&mut self) -> Result<()> {
        let text = |profile: &Self, place| profile.get(place).and_then(Value::as_str).map(str::to_owned);
        match (text(self, CLIENT_TYPE), text(self, AUTH_METHOD)) {
            (None, Some(method)) if method == "none" => self.set(CLIENT_TYPE, "Public".into()),
            (Some(kind), None) if kind.eq_ignore_ascii_case("public") => self.set(AUTH_METHOD, "none".into()),
            (Some(kind), Some(method)) if method == "none" && !kind.eq_ignore_ascii_case("public") => {
                return Err(invalid("token_endpoint_auth_method"));
            }
            _ => {}
        }
        if self.get(KEYS).is_some() && self.get(KEYS_URI).is_some() {
            let says = "Must define either jwks or jwks_uri, not both.";
            return Err(Error::new(Code::InvalidClientMetadata, says));
        }
        let located =
            [(KEYS, KeyLocation::JwkSet), (KEYS_URI, KeyLocation::JwksUri), (CERTIFICATE, KeyLocation::Certificate)];
        let location = located.into_iter().find(|(place, _)| self.get(*place).is_some());
        if location.is_none() && text(self, AUTH_METHOD).as_deref() == Some("private_key_jwt") {
            let says = "Clients that authenticate with private_key_jwt need jwks or jwks_uri.";
            return Err(Error::new(Code::InvalidClientMetadata, says));
        }
        self.set_default(KEY_LOCATION, location.map_or(Value::Null, |(_, location)| location.name().into()));
        // The usual algorithm of the attribute is no use to a client that has other keys.
        let keys = text(self, KEYS).and_then(|keys| KeySet::parse(keys.as_bytes())).unwrap_or_default();
        let served = Algorithm::ASYMMETRIC.into_iter().find(|served| keys.candidates(None, *served).next().is_some());
        self.set_default(ASSERTION_SIGNATURE, served.map_or(Value::Null, |served| served.name().into()));
        self.set_default(MAX_AGE_ENABLED, self.get(MAX_AGE).is_some().into());
        self.set_default(ID_TOKEN_ENCRYPTED, self.get(ID_TOKEN_ENCRYPTION).is_some().into());
        let userinfo = match (self.get(USERINFO_SIGNATURE), self.get(USERINFO_ENCRYPTION)) {
            (None, None) => Value::Null,
            (Some(_), None) => ResponseFormat::Signed.name().into(),
            (None, Some(_)) => ResponseFormat::Encrypted.name().into(),
            (Some(_), Some(_)) => ResponseFormat::SignedThenEncrypted.name().into(),
        };
        self.set_default(USERINFO_FORMAT, userinfo);
        // A client that registers no algorithm does not sign (CIBA Core §4).
        let is_unsigned = self.get(DELIVERY_MODE).is_some() && self.get(BACKCHANNEL_SIGNATURE).is_none();
        self.set(BACKCHANNEL_UNSIGNED, is_unsigned.then_some("true").into());
        self.set_default(RESPONSE_TYPES, json!(["code"]));
        self.set_default(GRANT_TYPES, json!(["authorization_code"]));
        let redirects = |grant: &String| ["authorization_code", "implicit"].contains(&&**grant);
        if self.list(GRANT_TYPES).iter().any(redirects) && self.list(REDIRECT_URIS).is_empty() {
            let says = "redirect_uris is required for grants that redirect.";
            return Err(Error::new(Code::InvalidRedirectUri, says));
        }
        Ok(())
    }

    /// Returns the members for the attributes of a client, as a resource of the REST API has them.
    pub fn show(content: &Object) -> Object {
        let mut shown = Object::new();
        for Member { name, place, form, .. } in MEMBERS {
            if let Some(value) = attribute(content, *place) {
                form.show(&mut shown, name, value);
            }
        }
        for (name, switch) in DEPENDENT {
            if matches!(shown.get(*switch), None | Some(Value::Bool(false))) {
                shown.remove(*name);
            }
        }
        shown.retain(|name, value| name != "token_endpoint_auth_signing_alg" || *value != ANY_ALGORITHM);
        shown
    }

    /// Returns an attribute; `None` if it has its default.
    pub fn get(&self, (section, name): AttributePath) -> Option<&Value> {
        self.0.get(section)?.get(name).filter(|value| !value.is_null())
    }

    /// Returns a list of strings; empty if the attribute has its default.
    pub fn list(&self, place: AttributePath) -> Vec<String> {
        let entries = self.get(place).and_then(Value::as_array).into_iter().flatten();
        entries.filter_map(Value::as_str).map(str::to_owned).collect()
    }

    /// Sets an attribute.
    pub fn set(&mut self, (section, name): AttributePath, value: Value) {
        let section = self.0.entry(section).or_insert_with(|| json!({}));
        if let Value::Object(section) = section {
            section.insert(name.to_owned(), value);
        }
    }

    /// Sets an attribute that has its default.
    pub fn set_default(&mut self, place: AttributePath, value: Value) {
        if self.get(place).is_none() {
            self.set(place, value);
        }
    }

    /// Sets a new secret.
    pub fn set_secret(&mut self, secret: &str) {
        self.set(SECRET, secret.into());
    }

    /// Returns the content of a new client.
    pub fn content(self) -> Object {
        self.0
    }

    /// Returns the content of a stored client with these attributes instead of its own. An attribute that means the same
    /// as before stays as it is: it may be inherited, or contain texts that an administrator has added.
    pub fn over(self, mut content: Object, former: &Self) -> Object {
        for (section, attributes) in self.0 {
            let Value::Object(attributes) = attributes else { continue };
            let Some(Value::Object(own)) = content.get_mut(&section) else { continue };
            for (name, value) in attributes {
                let before = former.0.get(&section).and_then(|section| section.get(&name));
                if before != Some(&value) {
                    own.insert(name, value);
                }
            }
        }
        content
    }
}

/// Returns an attribute of a client in a resource of the REST API, where values may be wrapped.
pub fn attribute(content: &Object, (section, name): AttributePath) -> Option<&Value> {
    let value = content.get(section)?.get(name)?;
    match value {
        Value::Object(wrapped) => wrapped.get("value"),
        plain => Some(plain),
    }
}

//! Signs what clients get as a JWT, and encrypts it if they want that: ID tokens, logout tokens, authorization responses,
//! userinfo and introspection.
//!
//! | source          | requirement                                                     | implemented in      |
//! |-----------------|-----------------------------------------------------------------|---------------------|
//! | OIDC Core §10.1 | signed with a key of the realm, or with the client's secret     | [`Signer::new`]     |
//! | OIDC Core §10.2 | signed first, then encrypted                                    | [`Signer::sign`]    |
//! | AM              | a mark of this cluster in what is signed with a client's secret | [`Signer::sign_as`] |
//!
//! A client knows its secret, and could sign with it whatever it likes. The mark shows what this cluster has signed.

use quorate_app::{app::AppState, identity::issuers::RealmIssuers};
use quorate_crypto::{
    jose::{
        Mac, SignatureAlgorithm, UnverifiedJwt,
        jwe::{Encryption, Recipient},
        jws,
    },
    keys::{KeyError, Purpose, Ring, aead, issuer},
    secrets,
};
use quorate_raft::RealmPath;
use quorate_tokens::{
    error::{Code, Error, Result},
    settings::{algorithms::JwtKind, client::Client, provider::Provider, security_profile::Profile},
};
use serde::Serialize;
use serde_json::{Map, Value, json};
use std::sync::Arc;
use zeroize::Zeroizing;

/// Claim with the mark.
const MARK: &str = "forgerock";

/// Label of the key for marks.
const LABEL: &str = "mark of signed claims";

/// Signs for a client.
pub struct Signer {
    /// Keys of the cluster.
    pub ring: Arc<Ring>,
    /// Keys with which the realm signs.
    realm_ring: Arc<Ring>,
    app: AppState,
    /// Realm that signs.
    realm: RealmPath,
    algorithm: SignatureAlgorithm,
    /// Secret of the client, if it is the key.
    secret: Zeroizing<Vec<u8>>,
    /// The client, if it wants the result encrypted.
    recipient: Option<Recipient>,
}

/// Returns the client as recipient of what is encrypted in this way.
///
/// # Errors
/// `server_error` if it has no key for it.
pub async fn recipient(app: &AppState, client: &Client, how: Encryption) -> Result<Recipient> {
    let found = match how.is_symmetric() {
        true => client.secrets.current(app).and_then(|secret| how.recipient_with_secret(&secret)),
        false => client.keys.recipient(app, how).await,
    };
    found
        .ok_or_else(|| Error::new(Code::ServerError, "The client has no key for the encryption that it has registered"))
}

impl Signer {
    /// Returns what signs for `client` with an algorithm; `None` stands for one that is not served.
    ///
    /// # Errors
    /// `server_error` if the algorithm is not served, or if there is no key for it; `invalid_client` if the client's
    /// security profile forbids it.
    pub fn new(
        app: &AppState,
        realm: &RealmPath,
        provider: &Provider,
        client: &Client,
        algorithm: Option<SignatureAlgorithm>,
    ) -> Result<Self> {
        let algorithm = algorithm.ok_or(Error::new(Code::ServerError, "Unknown Signing Algorithm"))?;
        if let Some(profile) = Profile::of(provider, client) {
            profile.check_signature(algorithm)?;
        }
        let (ring, realm_ring) = (app.ring()?, app.ring_of(realm)?);
        let secret = match algorithm {
            SignatureAlgorithm::Key(algorithm) => {
                realm_ring.signer(Purpose::OpenId, algorithm)?;
                Zeroizing::default()
            }
            SignatureAlgorithm::Secret(mac) => {
                let secret = client.secrets.current(app).filter(|secret| !client.public && mac.accepts(secret));
                let description =
                    "The client needs a longer secret, or has to get it anew, to have responses signed with it";
                secret.ok_or_else(|| Error::new(Code::ServerError, description))?
            }
        };
        Ok(Self { ring, realm_ring, app: app.clone(), realm: realm.clone(), algorithm, secret, recipient: None })
    }

    /// Returns what signs and encrypts the ID tokens of `client`.
    ///
    /// # Errors
    /// As [`Self::new`] and [`recipient`].
    pub async fn of_id_tokens(app: &AppState, realm: &RealmPath, provider: &Provider, client: &Client) -> Result<Self> {
        provider.algorithms.check(JwtKind::IdToken, client.id_token_algorithm, client.id_token_encryption)?;
        let signer = Self::new(app, realm, provider, client, client.id_token_algorithm)?;
        signer.encrypting(app, client, client.id_token_encryption).await
    }

    /// Also encrypts in this way, if any is named.
    ///
    /// # Errors
    /// As [`recipient`].
    pub async fn encrypting(self, app: &AppState, client: &Client, how: Option<Encryption>) -> Result<Self> {
        let Some(how) = how else { return Ok(self) };
        Ok(Self { recipient: Some(recipient(app, client, how).await?), ..self })
    }

    /// Signs `claims` as a JWT, and encrypts it if the client wants that.
    ///
    /// # Errors
    /// `server_error` if signing fails.
    pub fn sign(&self, claims: &impl Serialize) -> Result<String> {
        self.sign_as("JWT", claims)
    }

    /// Like [`Self::sign`], as a JWT of another type.
    ///
    /// # Errors
    /// As [`Self::sign`].
    pub fn sign_as(&self, r#type: &str, claims: &impl Serialize) -> Result<String> {
        let issuers = RealmIssuers::new(&self.app, &self.realm);
        let signed = match self.algorithm {
            SignatureAlgorithm::Key(algorithm) => {
                self.realm_ring.signer(Purpose::OpenId, algorithm)?.sign_as(&issuers, r#type, algorithm, claims)?
            }
            SignatureAlgorithm::Secret(mac) => {
                self.sign_with_secret(mac, r#type, &issuer::payload(&issuers, claims)?)?
            }
        };
        match &self.recipient {
            Some(recipient) => Ok(recipient.encrypt(&signed, Some("JWT"))?),
            None => Ok(signed),
        }
    }

    fn sign_with_secret(&self, mac: Mac, r#type: &str, payload: &[u8]) -> Result<String> {
        let Ok(Value::Object(mut claims)) = serde_json::from_slice(payload) else {
            return Err(KeyError::Crypto.into());
        };
        let mark = aead::encrypt(&self.ring, LABEL, &digest(&claims))?;
        claims.insert(MARK.to_owned(), json!({ "sig": mark }));
        Ok(jws::sign_with_secret(mac, &self.secret, r#type, &claims).ok_or(KeyError::Crypto)?)
    }

    /// Returns the hash of a value that an ID token with this signature refers to.
    pub fn half_hash(&self, text: &str) -> String {
        self.algorithm.half_hash(text)
    }
}

fn digest(claims: &Map<String, Value>) -> [u8; 32] {
    secrets::sha256(&serde_json::to_vec(claims).unwrap_or_default())
}

/// Returns the claims of an ID token, if this cluster has signed them with its own key, or with the secret of the client
/// that they name.
pub fn verified(app: &AppState, realm: &RealmPath, token: &str) -> Option<Map<String, Value>> {
    let ring = app.ring().ok()?;
    if let Some(claims) = app.verify_token(Purpose::OpenId, token).ok()? {
        return if let Value::Object(claims) = claims { Some(claims) } else { None };
    }
    let signed = UnverifiedJwt::parse(token).filter(|signed| signed.algorithm.asymmetric().is_none())?;
    let (client, _) = Client::find(app, realm, signed.registered_claims().aud.as_str()?)?;
    let mut claims = client.secrets.keys(app).find_map(|secret| signed.verify_with_secret(&secret).cloned())?;
    let mark = claims.remove(MARK)?;
    let marked = aead::decrypt(&ring, LABEL, mark.get("sig")?.as_str()?)?;
    secrets::equal(&marked, &digest(&claims)).then_some(claims)
}

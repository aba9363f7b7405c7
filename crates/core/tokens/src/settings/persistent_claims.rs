//! `persistentClaims`: fields that a script gave the first access token of a grant stay in those that a refresh issues,
//! unless the script sets them again. They travel in the refresh token, so they need no room in the log, which refuses
//! a token that was changed.

use super::{claims::AUTHORIZATION_DETAILS, config::provider::AdvancedConfig, may_act};
use crate::{
    error::{Code, Error, Result},
    group_claims,
};
use quorate_crypto::refresh::RefreshToken;
use quorate_policy::protected_claims::is_protected_from_scripts;
use serde_json::{Map, Value};

/// Largest size of the claims as JSON, bytes.
const MAX_BYTES: usize = 2048;

/// Names of the claims that outlast a refresh.
#[derive(Clone, Debug)]
pub struct PersistentClaims(Vec<String>);

impl PersistentClaims {
    /// Only custom claims persist: permissions are decided again for each token.
    pub(super) fn compile(advanced: &AdvancedConfig) -> Self {
        let is_custom =
            |name: &str| !is_protected_from_scripts(name) && ![may_act::CLAIM, AUTHORIZATION_DETAILS].contains(&name);
        Self(advanced.persistent_claims.iter().filter(|name| is_custom(name)).cloned().collect())
    }

    fn among(&self, fields: &Map<String, Value>) -> Map<String, Value> {
        self.0.iter().filter_map(|name| Some((name.clone(), fields.get(name)?.clone()))).collect()
    }

    /// Adds the persistent ones among the `fields` of an access token to a new refresh token. Claims from
    /// groups never persist.
    ///
    /// # Errors
    /// `server_error` if they are too large.
    pub fn save(&self, fields: &Map<String, Value>, token: RefreshToken) -> Result<RefreshToken> {
        let mut claims = self.among(fields);
        claims.retain(|name, _| !group_claims::is_from_groups(fields, name));
        if claims.is_empty() {
            return Ok(token);
        }
        let text = Value::Object(claims).to_string();
        if text.len() > MAX_BYTES {
            let description =
                format!("The provider's persistentClaims have more than {MAX_BYTES} bytes: list fewer of them");
            return Err(Error::new(Code::ServerError, description));
        }
        Ok(token.with_claims(text.as_bytes()))
    }

    /// Returns the claims in a refresh token that the provider still lists.
    pub fn read(&self, token: &RefreshToken) -> Map<String, Value> {
        let text = token.claims().filter(|text| text.len() <= MAX_BYTES);
        self.among(&text.and_then(|text| serde_json::from_slice(&text).ok()).unwrap_or_default())
    }
}

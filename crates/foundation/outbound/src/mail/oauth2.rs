//! Access tokens for XOAUTH2, from the client credentials grant (RFC 6749 §4.4).

use super::Failure;
use crate::web_client::WebClient;
use aws_lc_rs::digest::{SHA256, digest};
use serde_json::Value;
use std::{
    collections::HashMap,
    sync::{Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};
use url::form_urlencoded::Serializer;
use zeroize::Zeroizing;

const MAX_CACHED: usize = 256;

/// Longest use of a token, seconds. A change of permissions at the provider takes effect after this time.
const MAX_AGE: u64 = 300;

/// Client at the authorization server of a mail provider.
#[derive(Clone)]
pub struct OAuth2Client {
    /// HTTP client with the egress filter.
    pub http: WebClient,
    /// URL of the token endpoint.
    pub token_endpoint: String,
    /// Client ID.
    pub id: String,
    /// Requested scope.
    pub scope: String,
}

/// Tokens and the end of their use, by the digest of the request that obtained them.
type Cached = HashMap<Vec<u8>, (Zeroizing<String>, Instant)>;

#[derive(Default)]
pub(super) struct Tokens(Mutex<Cached>);

impl Tokens {
    fn current(&self) -> MutexGuard<'_, Cached> {
        let mut cached = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        cached.retain(|_, (_, end)| *end > Instant::now());
        cached
    }

    pub async fn get(&self, client: &OAuth2Client, secret: &str) -> Result<Zeroizing<String>, Failure> {
        let OAuth2Client { http, token_endpoint, id, scope } = client;
        let form = Serializer::new(String::new())
            .extend_pairs([
                ("grant_type", "client_credentials"),
                ("client_id", id),
                ("client_secret", secret),
                ("scope", scope),
            ])
            .finish();
        let key = digest(&SHA256, format!("{token_endpoint} {form}").as_bytes()).as_ref().to_vec();
        if let Some((token, _)) = self.current().get(&key) {
            return Ok(token.clone());
        }
        let response = http.notify(token_endpoint, None, "application/x-www-form-urlencoded", form).await;
        let response = response.map_err(|error| Failure::NoToken(error.to_string()))?;
        let body: Value = serde_json::from_slice(response.body()).unwrap_or_default();
        let Some(token) = body["access_token"].as_str().map(|token| Zeroizing::new(token.to_owned())) else {
            return Err(Failure::NoToken(format!(
                "status {}, error {:.64}",
                response.status().as_u16(),
                body["error"].to_string()
            )));
        };
        let seconds = MAX_AGE.min(body["expires_in"].as_u64().unwrap_or_default() / 2);
        let mut cached = self.current();
        if cached.len() < MAX_CACHED {
            cached.insert(key, (token.clone(), Instant::now() + Duration::from_secs(seconds)));
        }
        Ok(token)
    }
}

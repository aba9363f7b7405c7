//! Cache of the access tokens whose signature this node has verified (ADR 49).
//!
//! It holds only what follows from a token's text and the keys. Issuer, expiration, revocation and withdrawal are
//! checked on every use (G3, G11).

use crate::client_based::AccessClaims;
use quick_cache::{Weighter, sync::Cache};
use quorate_app::app::AppState;
use quorate_crypto::secrets::sha256;
use std::sync::{Arc, LazyLock};

/// Memory of the cache, and the number of usual tokens that fit into it (G8).
const BYTES: u64 = 24 << 20;
const TOKENS: usize = 16_000;

/// Estimated memory of parsed claims beside their text, and of each byte of free-form claims.
const CLAIMS_BYTES: usize = size_of::<AccessClaims<'static>>();
const JSON_FACTOR: usize = 16;

type Claims = Arc<AccessClaims<'static>>;

static CACHE: LazyLock<Cache<CacheKey, (Claims, u64), StoredWeight>> =
    LazyLock::new(|| Cache::with_weighter(TOKENS, BYTES, StoredWeight));

#[derive(Clone)]
struct StoredWeight;

impl Weighter<CacheKey, (Claims, u64)> for StoredWeight {
    fn weight(&self, _: &CacheKey, (_, bytes): &(Claims, u64)) -> u64 {
        *bytes
    }
}

/// Removes the tokens that have expired. Otherwise every node would fill the cache with them in time.
pub fn forget_expired(app: &AppState) {
    let now = app.views().now();

    CACHE.retain(|_, (claims, _)| claims.expires() > now);
}

/// A token under the current keys. After a change of any key, no earlier entry is found.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct CacheKey {
    keys_epoch: u64,
    digest: [u8; 32],
}

impl CacheKey {
    /// Must be called before the token is verified.
    pub fn new(app: &AppState, jwt: &str) -> Self {
        Self { keys_epoch: app.views().keys_epoch(), digest: sha256(jwt.as_bytes()) }
    }

    pub fn get(&self) -> Option<Claims> {
        CACHE.get(self).map(|(claims, _)| claims)
    }

    pub fn insert(self, claims: Claims) {
        // The length of the token says little, because it may be compressed.
        let [all, free_form] =
            [serde_json::to_vec(&claims), serde_json::to_vec(&(&claims.fields, &claims.act, &claims.userinfo))]
                .map(|json| json.map_or(0, |json| json.len()));
        CACHE.insert(self, (claims, (CLAIMS_BYTES + all + JSON_FACTOR * free_form) as u64));
    }
}

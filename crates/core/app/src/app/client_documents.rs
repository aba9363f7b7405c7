//! Fetches and caches client ID metadata documents. Anonymous callers choose their URLs, so everything is limited.
//!
//! | requirement                                                     | implemented in               |
//! |-----------------------------------------------------------------|------------------------------|
//! | `https`, with a path; no credentials, dot segments or fragment  | [`DocumentUrl::parse`]       |
//! | public addresses only; no redirects; limits on size and time    | `ClientDocuments::fetch`     |
//! | rate limits for each address, and for the node                  | `Window::admit`              |
//! | `Cache-Control` is respected within bounds; no error is cached  | `lifetime`                   |
//! | concurrent requests share one fetch                             | [`ClientDocuments::get`]     |

use super::site::Compat;
use http_body_util::Full;
use hyper::{HeaderMap, Request, StatusCode, body::Bytes, header};
use quorate_base::text::egress::EgressPolicy;
use quorate_outbound::web_client::{Egress, NoResponse, WebClient, cache_seconds};
use quorate_raft::{DurationMs, Timestamp};
use std::{
    any::Any,
    collections::HashMap,
    hash::{BuildHasher, RandomState},
    sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError},
    time::Duration,
};
use tokio::time::timeout;
use url::Url;

/// Largest document, bytes.
pub const MAX_BYTES: usize = 16 << 10;
/// Longest URL, bytes. It becomes the id of a client.
const MAX_URL_BYTES: usize = 255;
/// Timeout of a fetch.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Longest wait for another request that may be fetching the same document.
const TURN: Duration = Duration::from_secs(2);
/// Most documents in the cache.
const MAX_CACHED: usize = 500;

/// Shortest cache time, seconds.
pub const MIN_CACHE_SECS: u64 = 10;
/// Cache time of a document without `max-age`, seconds.
const DEFAULT_CACHE_SECS: u64 = 300;
/// Longest cache time, seconds.
const MAX_CACHE_SECS: u64 = 24 * 3600;

/// Period of the rate limits.
const PERIOD: DurationMs = DurationMs::from_secs(60);
/// Fetches that one address can cause in a period.
pub const PER_ADDRESS: u32 = 60;
/// Fetches of a stored client's document in a period.
const PER_STORED_CLIENT: u32 = 20;
/// Fetches in a period for all stored clients, and as many for all others. So new URLs cannot block clients in use.
const PER_NODE: u32 = 600;

/// URL of a document, in the normal form that has only one spelling.
pub struct DocumentUrl(Url);

impl DocumentUrl {
    /// Checks a client id.
    ///
    /// # Errors
    /// The requirement that it violates.
    pub fn parse(id: &str) -> Result<Self, &'static str> {
        let url = Url::parse(id).ok().filter(|url| url.scheme() == "https").ok_or("must be an https URL")?;
        if id.len() > MAX_URL_BYTES {
            Err("must have at most 255 bytes")
        } else if !url.username().is_empty() || url.password().is_some() || url.fragment().is_some() {
            Err("must have no user name, password or fragment")
        } else if url.path() == "/" {
            Err("must have a path")
        } else if url.as_str() != id || url.host_str().is_some_and(|host| host.ends_with('.')) {
            Err("must be normalized: a lower-case ASCII host, no default port, and no dot segments")
        } else {
            Ok(Self(url))
        }
    }

    /// Returns the URL.
    pub fn as_str(&self) -> &str {
        self.0.as_str()
    }

    /// Returns the host.
    pub fn host(&self) -> &str {
        self.0.host_str().unwrap_or_default()
    }

    /// Whether `other` is an `https` URL with the same host.
    pub fn shares_host_with(&self, other: &str) -> bool {
        Url::parse(other).is_ok_and(|other| other.scheme() == "https" && other.host() == self.0.host())
    }
}

/// A document as it was received.
pub struct Fetched {
    /// Body of the response.
    pub body: Bytes,
    /// Time of the request.
    pub at: Timestamp,
    /// End of its cache time.
    pub until: Timestamp,
    derived: OnceLock<Box<dyn Any + Send + Sync>>,
}

impl Fetched {
    /// Returns the value that the first caller has derived from this document, or `value` if this is the first.
    pub fn share<T: Any + Clone + Send + Sync>(&self, value: T) -> T {
        self.derived.get_or_init(|| Box::new(value.clone())).downcast_ref().cloned().unwrap_or(value)
    }
}

/// Reason why there is no document.
#[derive(Debug)]
pub enum NotFetched {
    /// A rate limit is reached, for this number of seconds.
    RateLimited(u32),
    /// The request failed. The cause is for the log only: callers must not learn what this server can reach.
    Failed(String),
}

/// Request for a document.
#[derive(Clone, Copy)]
pub struct Lookup<'l> {
    /// URL of the document.
    pub url: &'l DocumentUrl,
    /// Network of the caller.
    pub address: &'l str,
    /// Current time.
    pub now: Timestamp,
    /// If the client is stored, the time at which its document was fetched. Older copies are not used.
    pub stored: Option<Timestamp>,
}

/// What a rate limit applies to.
#[derive(PartialEq, Eq, Hash)]
enum Counter {
    Address(Box<str>),
    StoredClient(Box<str>),
    AllStored,
    AllNew,
}

/// Fetches in the current period. The limits for the node also bound the number of counters.
#[derive(Default)]
struct Window {
    end: Timestamp,
    counts: HashMap<Counter, u32>,
}

impl Window {
    fn admit(&mut self, lookup: Lookup<'_>) -> Result<(), NotFetched> {
        if lookup.now >= self.end {
            *self = Self { end: lookup.now + PERIOD, counts: HashMap::new() };
        }
        let mut limits = vec![(Counter::Address(lookup.address.into()), PER_ADDRESS)];
        match lookup.stored {
            Some(_) => limits.extend([
                (Counter::StoredClient(lookup.url.as_str().into()), PER_STORED_CLIENT),
                (Counter::AllStored, PER_NODE),
            ]),
            None => limits.push((Counter::AllNew, PER_NODE)),
        }
        if limits.iter().any(|(counter, limit)| self.counts.get(counter).is_some_and(|count| count >= limit)) {
            let seconds = (self.end.0 - lookup.now.0).div_ceil(1000);
            return Err(NotFetched::RateLimited(u32::try_from(seconds).unwrap_or(u32::MAX)));
        }
        limits.into_iter().for_each(|(counter, _)| *self.counts.entry(counter).or_default() += 1);
        Ok(())
    }
}

/// The documents that this node has fetched.
pub struct ClientDocuments {
    client: WebClient,
    cache: Mutex<HashMap<Box<str>, Arc<Fetched>>>,
    window: Mutex<Window>,
    /// Locks that fetches hold, selected by the hash of the URL.
    turns: Vec<tokio::sync::Mutex<()>>,
    hasher: RandomState,
}

impl ClientDocuments {
    /// Creates an empty cache whose HTTP client uses the CAs and the proxy of `egress`.
    pub fn new(egress: impl Into<Egress>, compat: Compat) -> Self {
        let reach = if compat.backchannel_to_loopback { EgressPolicy::Anywhere } else { EgressPolicy::Public };
        Self {
            client: WebClient::new(
                egress,
                reach,
                "the host has no public address; see `compat.backchannel_to_loopback`",
            ),
            cache: Mutex::default(),
            window: Mutex::default(),
            turns: std::iter::repeat_with(Default::default).take(256).collect(),
            hasher: RandomState::new(),
        }
    }

    /// Returns its HTTP client, which connects to public addresses only.
    pub const fn client(&self) -> &WebClient {
        &self.client
    }

    /// Returns a document from the cache, or fetches it.
    ///
    /// # Errors
    /// See [`NotFetched`].
    pub async fn get(&self, lookup: Lookup<'_>) -> Result<Arc<Fetched>, NotFetched> {
        if let Some(fetched) = self.cached(lookup) {
            return Ok(fetched);
        }
        let place = self.hasher.hash_one(lookup.url.as_str()) % self.turns.len() as u64;
        let _turn = match usize::try_from(place).ok().and_then(|place| self.turns.get(place)) {
            Some(turn) => timeout(TURN, turn.lock()).await.ok(),
            None => None,
        };
        if let Some(fetched) = self.cached(lookup) {
            return Ok(fetched);
        }
        locked(&self.window).admit(lookup)?;
        let fetched = Arc::new(self.fetch(lookup).await.map_err(NotFetched::Failed)?);
        let mut cache = locked(&self.cache);
        if cache.len() >= MAX_CACHED
            && let Some(oldest) = cache.iter().min_by_key(|(_, fetched)| fetched.at).map(|(url, _)| url.clone())
        {
            cache.remove(&oldest);
        }
        cache.insert(lookup.url.as_str().into(), fetched.clone());
        Ok(fetched)
    }

    /// Removes an invalid document from the cache, so that its correction takes effect at once.
    pub fn forget(&self, url: &DocumentUrl) {
        locked(&self.cache).remove(url.as_str());
    }

    fn cached(&self, Lookup { url, now, stored, .. }: Lookup<'_>) -> Option<Arc<Fetched>> {
        let fetched = locked(&self.cache).get(url.as_str()).cloned()?;
        (now < fetched.until && stored.is_none_or(|stored| stored <= fetched.at)).then_some(fetched)
    }

    async fn fetch(&self, Lookup { url, now, .. }: Lookup<'_>) -> Result<Fetched, String> {
        let send = async || {
            let request = Request::get(url.as_str()).header(header::ACCEPT, "application/json").body(Full::default())?;
            self.client.send(request, MAX_BYTES).await
        };
        let exchange = async {
            match send().await {
                Err(NoResponse::Stale(_)) => send().await,
                sent => sent,
            }
        };
        let sent = timeout(TIMEOUT, exchange).await.map_err(|_| format!("no response within {TIMEOUT:?}"))?;
        let response = sent.map_err(|error| error.to_string())?;
        if response.status() != StatusCode::OK {
            return Err(format!("the server responded with status {}", response.status().as_u16()));
        }
        let until = now + DurationMs::from_secs(lifetime(response.headers()));
        // A copy does not keep the connection's buffer alive.
        Ok(Fetched { body: Bytes::copy_from_slice(response.body()), at: now, until, derived: OnceLock::new() })
    }
}

/// The data is consistent after each statement, so it is valid even if the lock is poisoned.
fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Returns the cache time of a response, seconds (RFC 9111 §4.2).
fn lifetime(headers: &HeaderMap) -> u64 {
    cache_seconds(headers, DEFAULT_CACHE_SECS).clamp(MIN_CACHE_SECS, MAX_CACHE_SECS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_client_id_has_one_spelling() {
        for id in ["https://app.example/client.json", "https://app.example:8443/a/b?v=1"] {
            assert!(DocumentUrl::parse(id).is_ok(), "{id}");
        }
        for id in [
            "http://app.example/c",
            "https://app.example",
            "https://app.example/",
            "https://App.example/c",
            "https://app.example./c",
            "https://äpp.example/c",
            "https://app.example:443/c",
            "https://app.example/a/../c",
            "https://app.example/a/%2e%2e/c",
            "https://bank.example@app.example/c",
            "https://app.example/c#x",
            "https://app.example\\c",
            &format!("https://app.example/{}", "x".repeat(250)),
        ] {
            assert!(DocumentUrl::parse(id).is_err(), "{id}");
        }
    }

    #[test]
    fn cache_control_is_respected_within_bounds() {
        for (control, age, seconds) in [
            ("public", "0", DEFAULT_CACHE_SECS),
            ("public, Max-Age=600", "100", 500),
            ("max-age=600, no-store", "0", MIN_CACHE_SECS),
            ("max-age=soon", "0", MIN_CACHE_SECS),
            ("max-age=31536000", "x", MAX_CACHE_SECS),
        ] {
            let headers = [(header::CACHE_CONTROL, control), (header::AGE, age)];
            let headers = headers.into_iter().map(|(name, value)| (name, value.parse().unwrap())).collect();
            assert_eq!(lifetime(&headers), seconds, "{control}");
        }
    }

    #[test]
    fn new_urls_from_many_addresses_do_not_block_stored_clients() {
        let (url, mut window) = (DocumentUrl::parse("https://app.example/c").unwrap(), Window::default());
        let mut admits = |address: u32, stored, now| {
            window.admit(Lookup { url: &url, address: &address.to_string(), now, stored }).is_ok()
        };
        let start = Timestamp(1);
        assert!((0..PER_NODE).all(|address| admits(address, None, start)));
        assert!(!admits(PER_NODE, None, start));
        assert!((0..PER_STORED_CLIENT).all(|address| admits(address, Some(start), start)));
        assert!(!admits(PER_NODE, Some(start), start));
        assert!(admits(PER_NODE, None, start + PERIOD));
    }
}

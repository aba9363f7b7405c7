//! Limits for failed logins, trusted proxies, and client certificates.

use arc_swap::ArcSwapOption;
use quorate_base::text::network::Network;
use quorate_crypto::revocation::RevocationLists;
use quorate_raft::DurationMs;
use rustls::server::danger::ClientCertVerifier;
use std::{net::IpAddr, sync::Arc};

/// Limits for failed attempts, the proxies trusted to report on clients, and client certificates.
#[derive(Clone, Debug, Default)]
pub struct LoginLimits {
    /// Limits for failed attempts.
    pub limits: AttemptLimits,
    /// Proxies whose `X-Forwarded-…` and `Forwarded` headers are trusted.
    pub trusted_proxies: Vec<Network>,
    /// Client certificates.
    pub certificates: ClientCertificates,
}

/// Settings for client certificates (RFC 8705).
#[derive(Clone, Debug, Default)]
pub struct ClientCertificates {
    /// Verifies certificates of the CAs with which clients authenticate; `None` if there are no such CAs.
    pub authorities: Option<Arc<dyn ClientCertVerifier>>,
    /// Certificates that these CAs have revoked, if the node has lists of them.
    pub revoked: Arc<ArcSwapOption<RevocationLists>>,
    /// Host names under which clients are asked for a certificate, by this node or by a proxy.
    pub hosts: Vec<String>,
}

impl LoginLimits {
    /// Whether `address` is a trusted proxy.
    pub fn trusts(&self, address: IpAddr) -> bool {
        self.trusted_proxies.iter().any(|network| network.contains(address))
    }

    /// Whether an address in a list of forwarding hops is a proxy, so that the address before it is used. A network
    /// that covers all addresses only tells who may connect; it does not make every client a proxy.
    pub fn relays(&self, address: IpAddr) -> bool {
        self.trusted_proxies.iter().any(|network| !network.is_everything() && network.contains(address))
    }
}

/// Limits for failed authentication attempts. See `quorate_authn::attempts`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AttemptLimits {
    /// Limit for one account from one address; 0 disables it.
    pub per_account_and_address: u32,
    /// Limit for one address; 0 disables it.
    pub per_address: u32,
    /// Limit for one account from all addresses; 0 disables it.
    pub per_account: u32,
    /// Period over which failures from one address are counted.
    pub window: DurationMs,
    /// Period over which failures from all addresses are counted.
    pub account_window: DurationMs,
    /// Duration of the lockout when a limit is reached.
    pub pause: DurationMs,
}

/// Defaults for missing settings.
impl Default for AttemptLimits {
    fn default() -> Self {
        Self {
            per_account_and_address: 5,
            per_address: 100,
            per_account: 100,
            window: DurationMs::from_secs(300),
            account_window: DurationMs::from_secs(3600),
            pause: DurationMs::from_secs(300),
        }
    }
}

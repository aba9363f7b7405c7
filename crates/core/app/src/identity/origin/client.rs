//! Determines the client address, in one place for login limits, policies, sessions and audit records.
//!
//! | connection from                              | client address                                       |
//! |----------------------------------------------|------------------------------------------------------|
//! | an address that is not a trusted proxy       | that address; headers are ignored                    |
//! | a trusted proxy                              | last address in the list that is not a trusted proxy |
//! | a trusted proxy, all in the list are trusted | first address in the list                            |
//! | a trusted proxy that sends no address        | the proxy, so that limits always apply to an address |
//!
//! All rows follow from one rule: an address is trusted if a trusted proxy wrote it.
//!
//! `X-Forwarded-For` has precedence over `Forwarded`. Nearly all proxies write the first, and many pass on a
//! `Forwarded` that the client made up. A proxy that writes only `Forwarded` and passes on `X-Forwarded-For` lets
//! clients choose their address. Such a proxy is detected when the headers name different clients: login attempts then
//! count for the proxy's address, so made-up addresses give no additional attempts.

use super::forwarded;
use crate::{
    app::{AppState, login_limits::LoginLimits},
    audit::context::Client,
};
use actix_web::{
    HttpRequest,
    dev::ServiceRequest,
    http::header::{FORWARDED, HeaderMap, USER_AGENT, VIA, X_FORWARDED_FOR},
};
use futures_util::future::Either;
use metrics::counter;
use quorate_base::telemetry::UNNAMED_PROXY_REQUESTS;
use std::{
    net::{IpAddr, SocketAddr},
    sync::{Arc, Mutex, PoisonError},
};

/// Maximum number of unknown proxy addresses that are logged. Anyone can send the headers and could otherwise flood the
/// log.
const MAX_REPORTED: usize = 16;

/// Maximum number of bytes of `User-Agent` used to tell callers apart.
const MAX_AGENT_BYTES: usize = 256;

/// Reads a list from its end as long as the addresses are trusted proxies. Returns the client and the number of trusted
/// proxies between it and this server.
fn follow(guard: &LoginLimits, peer: Client, hops: impl Iterator<Item = Option<Client>>) -> (Client, usize) {
    let (mut believed, mut proxies) = (peer, 1);
    for hop in hops {
        match hop {
            Some(hop) => believed = hop,
            None => break,
        }
        if !guard.relays(believed.ip) {
            break;
        }
        proxies += 1;
    }
    (believed, proxies)
}

/// Runs [`follow`] on the header that has precedence.
fn follow_headers(guard: &LoginLimits, peer: Client, headers: &HeaderMap) -> (Client, usize) {
    match headers.contains_key(X_FORWARDED_FOR) {
        true => follow(guard, peer, x_forwarded_for(headers)),
        false => follow(guard, peer, forwarded_for(headers)),
    }
}

/// Returns the addresses in `X-Forwarded-For`, last one first.
fn x_forwarded_for(headers: &HeaderMap) -> impl Iterator<Item = Option<Client>> {
    forwarded::elements(headers, X_FORWARDED_FOR).map(forwarded::node)
}

/// Returns the addresses in `Forwarded`, last one first.
fn forwarded_for(headers: &HeaderMap) -> impl Iterator<Item = Option<Client>> {
    let node = |element| forwarded::node(forwarded::parameter(element, "for")?.as_bytes());
    forwarded::elements(headers, FORWARDED).map(node)
}

/// Sender of a request, as needed for login limits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Visitor {
    client: Client,
    /// Address for which failed attempts are counted.
    counted: IpAddr,
    /// Client address according to an untrusted proxy. Only used to tell callers apart; it proves nothing.
    claimed: Option<IpAddr>,
    /// `User-Agent` of the client.
    agent: Box<[u8]>,
}

impl Visitor {
    /// Returns the sender of a request with these headers over a connection from `peer`.
    pub fn of(guard: &LoginLimits, peer: SocketAddr, headers: &HeaderMap) -> Self {
        let peer = Client::from(peer);
        let agent = headers.get(USER_AGENT).map(|agent| agent.as_bytes()).unwrap_or_default();
        let agent = agent.get(..MAX_AGENT_BYTES).unwrap_or(agent).into();
        let [by_x, by_rfc] = [headers.contains_key(X_FORWARDED_FOR), headers.contains_key(FORWARDED)];
        if !guard.trusts(peer.ip) {
            let claimed = if by_x { x_forwarded_for(headers).next() } else { forwarded_for(headers).next() };
            let claimed = claimed.flatten().map(|node| node.ip);
            return Self { client: peer, counted: peer.ip, claimed, agent };
        }
        let (client, _) = follow_headers(guard, peer, headers);
        let contradicts = by_x && by_rfc && {
            let (other, _) = follow(guard, peer, forwarded_for(headers));
            let outside = |client: Client| client.ip != peer.ip && !guard.relays(client.ip);
            other.ip != client.ip && outside(other) && outside(client)
        };
        Self { client, counted: if contradicts { peer.ip } else { client.ip }, claimed: None, agent }
    }

    /// Returns the client address.
    pub fn client(&self) -> Client {
        self.client
    }

    /// Returns the address for which failed attempts are counted.
    pub fn counted(&self) -> IpAddr {
        self.counted
    }

    /// Whether the sender has named another client address, but is no trusted proxy.
    pub fn is_untrusted_proxy(&self) -> bool {
        self.claimed.is_some()
    }

    /// Returns traits that tell this caller from others at the same address: the client address from an untrusted
    /// proxy, and the `User-Agent` without digits, which change with updates. Anyone can forge them: they prove
    /// nothing.
    pub fn habits(&self) -> String {
        let claimed = self.claimed.map(|claimed| claimed.to_string()).unwrap_or_default();
        let agent = self.agent.iter().filter(|byte| byte.is_ascii_graphic() && !byte.is_ascii_digit());
        claimed.chars().chain([' ']).chain(agent.map(|byte| char::from(*byte))).collect()
    }
}

tokio::task_local! {
    static CURRENT: Arc<Visitor>;
}

/// Returns the sender of the current request; `None` outside of requests.
pub fn current() -> Option<Arc<Visitor>> {
    CURRENT.try_with(Arc::clone).ok()
}

/// Runs `future` as part of a request from `visitor`.
pub fn scope<F: Future>(visitor: Option<Arc<Visitor>>, future: F) -> impl Future<Output = F::Output> {
    match visitor {
        Some(visitor) => Either::Left(CURRENT.scope(visitor, future)),
        None => Either::Right(future),
    }
}

/// Returns the sender of a new request. Logs unknown proxies.
pub fn arrived(app: &AppState, request: &ServiceRequest) -> Option<Arc<Visitor>> {
    let peer = request.request().peer_addr()?;
    let guard = app.login_limits();
    let headers = request.headers();
    if [X_FORWARDED_FOR, FORWARDED, VIA].iter().any(|name| headers.contains_key(name)) {
        report(guard, peer.ip().to_canonical());
    }
    Some(Arc::new(Visitor::of(guard, peer, headers)))
}

/// Counts a request with forwarding headers from an untrusted address, and logs the first one per address.
fn report(guard: &LoginLimits, peer: IpAddr) {
    static REPORTED: Mutex<Vec<IpAddr>> = Mutex::new(Vec::new());
    if guard.trusts(peer) {
        return;
    }
    counter!(UNNAMED_PROXY_REQUESTS).increment(1);
    if is_news(&mut REPORTED.lock().unwrap_or_else(PoisonError::into_inner), peer) {
        tracing::warn!(
            proxy = %peer,
            "requests come through a proxy that `trusted_proxies` does not name: its clients all count as one address for \
             login limits, policies and audit records. If the proxy is yours, add its address to `trusted_proxies`; if it \
             is not, nothing needs to be done"
        );
    }
}

/// Whether to log an address: each address once, up to the limit.
fn is_news(reported: &mut Vec<IpAddr>, address: IpAddr) -> bool {
    let new = reported.len() < MAX_REPORTED && !reported.contains(&address);
    if new {
        reported.push(address);
    }
    new
}

/// Returns the client address of a request; `None` without a connection.
pub fn client(app: &AppState, request: &HttpRequest) -> Option<Client> {
    let guard = app.login_limits();
    let peer = Client::from(request.peer_addr()?);

    Some(if guard.trusts(peer.ip) { follow_headers(guard, peer, request.headers()).0 } else { peer })
}

/// Returns the number of trusted proxies that a request passed; `None` if it does not come from a trusted proxy.
pub fn proxies(app: &AppState, request: &HttpRequest) -> Option<usize> {
    let guard = app.login_limits();
    let peer = request.peer_addr().filter(|peer| guard.trusts(peer.ip()))?;
    let (_, proxies) = follow_headers(guard, peer.into(), request.headers());
    Some(proxies)
}

#[cfg(test)]
mod tests;

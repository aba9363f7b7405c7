//! Context of the current request, for events that are created far from the HTTP layer.
//!
//! The HTTP port runs each request's future in `scope`. Code that learns more about the request adds it ([`called_by`],
//! [`client`], [`in_realm`], [`asked`]). Code that records or logs something reads it with [`current`]. Outside of a
//! request there is no context, and adding to it has no effect.
//!

use crate::state::principal::universal_id;
use actix_web::dev::ServiceRequest;
use quorate_raft::{DocumentKey, Kind, RealmPath, SessionData, TokenHash};
use std::{
    future::Future,
    net::{IpAddr, SocketAddr},
    sync::{
        Arc, Mutex, OnceLock, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
};
use uuid::Uuid;

/// AM's internal account. Changes without a caller are attributed to it.
pub const INTERNAL: &str = "id=dsameuser,ou=user,ou=am-config";

/// Generator of unique ids in the form `<uuid>-<n>`.
#[derive(Debug)]
pub(super) struct Ids {
    process: Uuid,
    next: AtomicU64,
}

impl Ids {
    pub fn new(process: u128) -> Self {
        Self { process: Uuid::from_u128(process), next: AtomicU64::new(1) }
    }

    pub fn next(&self) -> String {
        format!("{}-{}", self.process, self.next.fetch_add(1, Ordering::Relaxed))
    }
}

/// Client of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Client {
    /// Address. An IPv4 address in IPv6 notation is converted to IPv4.
    pub ip: IpAddr,
    /// Port, if known; many proxies do not send it.
    pub port: Option<u16>,
}

impl From<SocketAddr> for Client {
    fn from(peer: SocketAddr) -> Self {
        Self { ip: peer.ip().to_canonical(), port: Some(peer.port()) }
    }
}

/// Caller of a request.
#[derive(Clone, Debug)]
pub struct User {
    /// Universal id.
    pub id: Arc<str>,
    /// Tracking id of the session, if there is one.
    pub tracking_id: Option<Arc<str>>,
    /// Key of the session.
    pub session: Option<TokenHash>,
}

/// Data of a request that are known when it arrives.
#[derive(Clone, Debug)]
pub struct Arrival {
    /// Client address; `None` for a request without a connection.
    pub client: Option<Client>,
    /// Whether it is a health check or a scrape of metrics. These are not recorded.
    pub is_health_check: bool,
    /// Whether the client uses https.
    pub is_secure: fn(&ServiceRequest) -> bool,
    /// Returns the transaction id of a request.
    pub transaction: fn(&ServiceRequest) -> Arc<str>,
}

/// Context of a request.
#[derive(Debug)]
pub struct Context {
    transaction: Arc<str>,
    address: Option<Client>,
    logs_out: bool,
    detailed: bool,
    user: OnceLock<User>,
    /// A calling client. Most requests cause no event, so its universal id is formatted on demand.
    client: OnceLock<DocumentKey>,
    realm: OnceLock<RealmPath>,
    asked: OnceLock<Vec<(&'static str, String)>>,
    decision: Mutex<Vec<(&'static str, String)>>,
}

tokio::task_local! {
    static CURRENT: Arc<Context>;
}

impl Context {
    /// Creates the context of a new request. `detailed` tells whether an event about the request itself is recorded.
    pub(super) fn of(request: &ServiceRequest, arrival: &Arrival, detailed: bool) -> Self {
        Self {
            transaction: (arrival.transaction)(request),
            address: arrival.client,
            logs_out: request.query_string().split('&').any(|pair| pair == "_action=logout"),
            detailed,
            user: OnceLock::new(),
            client: OnceLock::new(),
            realm: OnceLock::new(),
            asked: OnceLock::new(),
            decision: Mutex::default(),
        }
    }

    /// Returns the transaction id, shared by all events of the request.
    pub fn transaction(&self) -> &Arc<str> {
        &self.transaction
    }

    /// Returns the client address.
    pub fn address(&self) -> Option<Client> {
        self.address
    }

    /// Returns the caller, if already known.
    pub fn user(&self) -> Option<&User> {
        let Some(client) = self.client.get() else { return self.user.get() };
        let as_user = || User { id: universal_id(&client.realm, client).into(), tracking_id: None, session: None };

        Some(self.user.get_or_init(as_user))
    }

    /// Returns the realm, if already known.
    pub fn realm(&self) -> Option<&RealmPath> {
        self.realm.get()
    }

    /// Whether the request logs the owner of session `hash` out, as opposed to ending another user's session.
    pub(super) fn logs_out(&self, hash: &TokenHash) -> bool {
        self.logs_out || self.user.get().is_some_and(|user| user.session.as_ref() == Some(hash))
    }

    pub(super) fn detail(&self) -> Vec<(&'static str, String)> {
        let decision = self.decision.lock().unwrap_or_else(PoisonError::into_inner);
        self.asked.get().into_iter().flatten().chain(&*decision).cloned().collect()
    }
}

/// Returns the transaction id of the current request.
pub fn transaction() -> Option<Arc<str>> {
    CURRENT.try_with(|context| context.transaction.clone()).ok()
}

/// Returns the context of the current request.
pub fn current() -> Option<Arc<Context>> {
    CURRENT.try_with(Arc::clone).ok()
}

/// Runs `future` as part of a request.
pub(super) fn scope<F: Future>(context: Arc<Context>, future: F) -> impl Future<Output = F::Output> {
    CURRENT.scope(context, future)
}

fn tell(learn: impl FnOnce(&Context)) {
    CURRENT.try_with(|context| learn(context)).unwrap_or_default();
}

/// Sets the caller to the owner of a session. Only the first call has an effect.
pub fn called_by(hash: &TokenHash, session: &SessionData) {
    let user = || User {
        id: session.universal_id.clone(),
        tracking_id: session.properties.get("AMCtxId").cloned(),
        session: Some(*hash),
    };
    tell(|context| {
        if context.client.get().is_none() {
            context.user.get_or_init(user);
        }
    });
}

/// Sets the caller to an OAuth 2.0 client. Only the first call has an effect.
pub fn client(realm: &RealmPath, id: &str) {
    tell(|context| _ = context.client.get_or_init(|| DocumentKey::new(realm, Kind::OAuth2Client, id)));
}

/// Sets the realm.
pub fn in_realm(realm: &RealmPath) {
    tell(|context| _ = context.realm.get_or_init(|| realm.clone()));
}

/// Sets the record of a token exchange or a gateway check. The last call counts, because a request may be handled a second time.
pub fn decision<const N: usize>(record: impl FnOnce() -> [(&'static str, Option<String>); N]) {
    tell(|context| {
        if context.detailed {
            let told = record().into_iter().filter_map(|(name, text)| Some((name, super::redact::bounded(&text?))));
            *context.decision.lock().unwrap_or_else(PoisonError::into_inner) = told.collect();
        }
    });
}

/// Sets the parameters of an OAuth 2.0 request that are not secret.
pub fn asked<'p>(parameter: impl Fn(&'static str) -> Option<&'p str>) {
    let telling = || {
        let names = ["grant_type", "client_id", "response_type", "scope"];
        let tell = |name| Some((name, super::redact::bounded(parameter(name)?)));
        names.into_iter().filter_map(tell).collect()
    };
    tell(|context| {
        if context.detailed {
            _ = context.asked.get_or_init(telling);
        }
    });
}

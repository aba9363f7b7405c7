//! Servers that are asked in order, and connections that are used again.
//!
//! A server that does not answer costs the login that notices it up to 3 seconds. For a while, all others go to the
//! next server at once, or fail at once if there is none. Then one of them tries the server again.

use super::{Directory, DirectorySettings, Failure, Job, Login, Security, Server, ServerFailure, wire};
use ldap3::Ldap;
use metrics::counter;
use quorate_base::telemetry::{DIRECTORY_REQUESTS, label, trace};
use std::{
    collections::HashMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};
use tokio::{
    runtime::Handle,
    sync::Semaphore,
    time::{Instant, timeout, timeout_at},
};
use tokio_rustls::TlsConnector;

/// Maximum number of connections to one server.
const MAX_CONNECTIONS: usize = 16;

/// Number of servers that are remembered. Above, those that nobody uses are forgotten.
const MAX_SERVERS: usize = 256;

/// Servers that were asked before.
pub(super) struct Pool {
    settings: DirectorySettings,
    tls: TlsConnector,
    /// Runtime that outlives the HTTP workers.
    runtime: Handle,
    servers: Mutex<HashMap<(Server, Security), Arc<Known>>>,
}

/// Whose rights a connection has.
#[derive(PartialEq, Eq)]
enum Rights {
    /// Those of the service account, or of nobody.
    Search(Option<Login>),
    /// Those of the person whose password was verified last.
    Person,
}

/// State of a server, as this node knows it.
struct Known {
    /// Places for connections.
    places: Semaphore,
    unused: Mutex<Vec<(Rights, Ldap)>>,
    /// The server has failed, and is not asked before this time.
    rests: Mutex<Option<Instant>>,
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Known {
    fn new() -> Self {
        Self { places: Semaphore::new(MAX_CONNECTIONS), unused: Mutex::default(), rests: Mutex::default() }
    }

    /// Whether the server may be asked. After a failure, it is asked by one at a time.
    fn is_due(&self, next: Instant) -> bool {
        let mut rests = locked(&self.rests);
        match *rests {
            Some(until) if until > Instant::now() => false,
            Some(_) => {
                *rests = Some(next);
                true
            }
            None => true,
        }
    }

    /// Returns an open connection with these rights.
    fn take(&self, rights: &Rights) -> Option<Ldap> {
        let mut unused = locked(&self.unused);
        unused.retain_mut(|(_, client)| !client.is_closed());
        let at = unused.iter().rposition(|(own, _)| own == rights)?;
        Some(unused.swap_remove(at).1)
    }

    fn put_back(&self, rights: Rights, client: Ldap) {
        let mut unused = locked(&self.unused);
        if unused.len() >= MAX_CONNECTIONS {
            unused.remove(0);
        }
        unused.push((rights, client));
    }
}

impl Pool {
    pub(super) fn new(settings: DirectorySettings, tls: TlsConnector, runtime: Handle) -> Self {
        Self { settings, tls, runtime, servers: Mutex::default() }
    }

    fn known(&self, server: &Server, security: Security) -> Arc<Known> {
        let mut servers = locked(&self.servers);
        if servers.len() >= MAX_SERVERS {
            servers.retain(|_, known| Arc::strong_count(known) > 1);
        }
        servers.entry((server.clone(), security)).or_insert_with(|| Arc::new(Known::new())).clone()
    }

    /// Gives a job to the first server that can do it.
    pub(super) async fn ask<J: Job>(
        self: &Arc<Self>,
        directory: &Arc<Directory>,
        job: J,
    ) -> Result<J::Output, Failure> {
        let (pool, directory) = (self.clone(), directory.clone());
        let end = Instant::now() + self.settings.total_time;
        let span = trace::child_span!("directory", "client");
        // A task of its own: the client panics at some messages that are no LDAP, and must not take a request with it.
        let asked = self.runtime.spawn(async move {
            let asked = timeout_at(end, pool.ask_in_order(&directory, &job));
            asked.await.unwrap_or(Err(Failure::Away))
        });
        let answer = asked.await.unwrap_or_else(|error| {
            tracing::warn!(%error, "malformed response from a directory server");
            Err(Failure::Away)
        });
        if answer.is_err() {
            trace::fail(&span, "no_answer");
        }
        counter!(DIRECTORY_REQUESTS, label::OUTCOME => if answer.is_ok() { "answered" } else { "failed" }).increment(1);
        answer
    }

    async fn ask_in_order<J: Job>(&self, directory: &Directory, job: &J) -> Result<J::Output, Failure> {
        for server in &directory.servers {
            let known = self.known(server, directory.security);
            // Those who wait for a place learn here that the server has failed in the meantime.
            let Ok(Ok(_place)) = timeout(self.settings.time, known.places.acquire()).await else { continue };
            if !known.is_due(Instant::now() + self.settings.pause) {
                continue;
            }
            let late = |_| Err(ServerFailure::Busy("it does not answer in time".to_owned()));
            let asked = timeout(self.settings.time, self.exchange(&known, server, directory, job)).await;
            match asked.unwrap_or_else(late) {
                Ok(answer) => {
                    if locked(&known.rests).take().is_some() {
                        tracing::info!(
                            server = server.host,
                            port = server.port,
                            "a directory server is available again"
                        );
                    }
                    return Ok(answer);
                }
                Err(ServerFailure::Final(failure)) => {
                    *locked(&known.rests) = None;
                    return Err(failure);
                }
                Err(ServerFailure::Broken(cause) | ServerFailure::Busy(cause)) => {
                    *locked(&known.rests) = Some(Instant::now() + self.settings.pause);
                    tracing::warn!(
                        server = server.host,
                        port = server.port,
                        cause,
                        "a directory server is unavailable: users sign in with the next server of the directory, or \
                         not at all. Check the server, the network, and `directories.ca` if the certificate is refused"
                    );
                }
            }
        }
        Err(Failure::Away)
    }

    async fn exchange<J: Job>(
        &self,
        known: &Known,
        server: &Server,
        directory: &Directory,
        job: &J,
    ) -> Result<J::Output, ServerFailure> {
        let rights = if J::SEARCHES { Rights::Search(directory.login.clone()) } else { Rights::Person };
        loop {
            let unused = known.take(&rights);
            let is_old = unused.is_some();
            let mut client = match unused {
                Some(client) => client,
                None => self.connect(server, directory, &rights).await?,
            };
            match job.run(directory, &mut client).await {
                Ok(answer) => {
                    known.put_back(rights, client);
                    return Ok(answer);
                }
                // The server has closed it while nobody used it.
                Err(ServerFailure::Broken(_)) if is_old => {}
                Err(trouble) => return Err(trouble),
            }
        }
    }

    async fn connect(&self, server: &Server, directory: &Directory, rights: &Rights) -> Result<Ldap, ServerFailure> {
        let reach = self.settings.reach(server, directory.security);
        let mut client = wire::connect(server, directory.security, reach, &self.tls).await?;
        if let Rights::Search(Some(Login { dn, password })) = rights {
            if dn.is_empty() || super::is_nothing(password) {
                let why = "the service account of the directory has no name or no password";
                return Err(ServerFailure::Final(Failure::Misconfigured(why.into())));
            }
            let result = client.simple_bind(dn, password).await?;
            if result.rc != 0 {
                return Err(ServerFailure::of_server("the login of the service account", &result));
            }
        }
        Ok(client)
    }
}

//! `quorate serve`: runs one node, from its configuration to its graceful shutdown.
//!
//! Threads (see `docs/adr/0004-threads.md`): HTTP workers, one or two arbiters for the actors, a runtime for Raft and
//! the peers, the store's writers, and a few threads for passwords.

use crate::server::{
    backchannel_logout::Deliveries,
    backups::{self, place::BackupTarget},
    config::{
        Bootstrap, Config, PeerSecurity,
        tls::in_use::{HttpCertificates, Renewal},
    },
    forwarded_trials::ForwardedTrials,
    http::{
        self,
        connections::{Bounds, Connections},
        files,
        home::home,
        listener::{self, Port},
    },
    node::Clustered,
    recovery, traces, upgrade,
};
use actix::Arbiter;
use actix_server::ServerHandle;
use actix_web::{App, web};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{
    app::{
        AppState, Parts,
        client_documents::ClientDocuments,
        login_limits::{ClientCertificates, LoginLimits},
        retries::RetryQueues,
        rules::EvaluationState,
        site::{CookieSecure, SiteSettings},
        usage::{self, Changes},
    },
    audit::{self, Audit},
    bootstrap, clock,
    identity::{
        base_url::{BaseUrl, ClusterSettings},
        secret_digests, sessions,
    },
    scripts::http::{HttpClient, outgoing::Outgoing},
    state::{actors::Actors, views::Views},
};
use quorate_authn::mail::outbox;
use quorate_base::{
    host,
    telemetry::{self, Metrics},
    text::egress::EgressPolicy,
};
use quorate_cluster::{Node, Security};
use quorate_crypto::{
    keys::KeyRing,
    passwords::{HashCost, Passwords},
};
use quorate_enforcement::signals;
use quorate_js::{self as javascript, Launch};
use quorate_oauth2::endpoints::backchannel;
use quorate_outbound::{ldap::Directories, mail::Mailer, tls::roots, web_client::WebClient};
use quorate_raft::{RealmPath, store::Peer};
use quorate_rest::{self as rest, stores};
use std::{
    io::{self, Write},
    process,
    rc::Rc,
    sync::{Arc, atomic::AtomicU64},
    time::Duration,
};
use tokio::{
    runtime::{Builder, Handle},
    signal::unix::{SignalKind, signal},
    time::{sleep, timeout},
};

/// Reason why a node did not start or had to stop.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    /// Error of the operating system or the disk.
    #[error("{what}: {source}")]
    Io {
        /// Operation that failed.
        what: &'static str,
        /// Cause.
        source: io::Error,
    },
    /// The cluster component did not start.
    #[error(transparent)]
    Cluster(#[from] quorate_cluster::StartError),
    /// Keys are unusable.
    #[error(transparent)]
    Keys(#[from] quorate_crypto::keys::KeyError),
    /// Telemetry did not start.
    #[error(transparent)]
    Telemetry(#[from] quorate_base::telemetry::Error),
    /// TLS files are unusable.
    #[error("TLS: {0}")]
    Tls(String),
    /// Fatal error; the node cannot continue.
    #[error("stopped: {0}")]
    Fatal(String),
}

trait During<T> {
    fn during(self, what: &'static str) -> Result<T, ServeError>;
}

impl<T> During<T> for io::Result<T> {
    fn during(self, what: &'static str) -> Result<T, ServeError> {
        self.map_err(|source| ServeError::Io { what, source })
    }
}

/// Default maximum number of HTTP connections. An idle one needs about 15 KB in cleartext, so all of them about 150 MB.
const USUAL_CONNECTIONS: usize = 10_000;

/// Time for requests to complete before the port is closed.
const LAST_REQUESTS: Duration = Duration::from_secs(1);

/// Time for saving the usage of APIs at shutdown.
const SAVE_USAGE: Duration = Duration::from_secs(1);

/// Interval between two checks for slow clients.
const SWEEP: Duration = Duration::from_millis(500);

/// Returns the number of CPU cores.
fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}

/// Runs a node until it is told to stop. Blocks.
///
/// # Errors
/// [`ServeError`]; the process should exit with status 1.
pub fn run(config: &Config) -> Result<(), ServeError> {
    // The memory holds the master key: no core dumps, and no tracing by other processes of this user.
    #[cfg(target_os = "linux")]
    rustix::process::set_dumpable_behavior(rustix::process::DumpableBehavior::NotDumpable)
        .map_err(std::io::Error::from)
        .during("disabling core dumps")?;
    #[cfg(all(target_os = "linux", target_env = "gnu", not(feature = "jemalloc")))]
    super::heap_trim::start().during("starting the thread that returns free memory")?;
    let export = config.traces.as_ref().map(|traces| traces::Export::start(traces, &config.outbound, config.node_id));
    let export = export.transpose().during("starting the trace exporter (traces.ca, traces.endpoint)")?;
    telemetry::log::start(&config.log, audit::context::transaction, export.as_ref().map(traces::Export::layer))?;
    if export.is_none()
        && ["OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"]
            .iter()
            .any(|name| std::env::var_os(name).is_some())
    {
        tracing::warn!(
            "no traces are exported: the OTEL_ variables disable them, or name no endpoint for OTLP over HTTP"
        );
    }
    let metrics = Metrics::install(env!("VERSION_AND_COMMIT"), quorate_raft::store::FORMAT.to_string())?;
    let connections = connections(config, files::raise_limit());
    // One provider for the whole process; installing it again has no effect.
    drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
    let raft = Builder::new_multi_thread()
        .worker_threads(if cores() < 4 { 1 } else { 2 })
        .thread_name("raft")
        .enable_all()
        .build()
        .during("starting the raft runtime")?;
    let handle = raft.handle().clone();
    let result = actix_web::rt::System::new().block_on(serve(config, &handle, metrics, connections));
    if let Some(export) = export {
        export.shutdown();
    }
    raft.shutdown_timeout(Duration::from_secs(2));
    result
}

/// Creates the set of HTTP connections, limited by the settings and by the limit of open files.
fn connections(config: &Config, files: Option<u64>) -> Connections {
    let room = files::room_for_connections(files);
    let set = config.limits.connections.map(usize::from);
    if let Some(set) = set.filter(|set| *set > room) {
        tracing::warn!(
            limits.connections = set,
            possible = room,
            open_files = files,
            "the limit of open files allows fewer HTTP connections: raise it (ulimit -n)"
        );
    }
    metrics::gauge!(telemetry::OPEN_FILES_LIMIT).set(files.map_or(f64::INFINITY, |files| files as f64));
    Connections::new(Bounds {
        most: set.unwrap_or(USUAL_CONNECTIONS).min(room),
        head: config.limits.request_head,
        stall: config.limits.stall,
    })
}

async fn serve(config: &Config, raft: &Handle, metrics: Metrics, connections: Connections) -> Result<(), ServeError> {
    let renewal = Renewal::listen().during("waiting for signals")?;
    let master = config.master_key.open().during("opening the master key")?;
    let certificates = HttpCertificates::open(config).map_err(|error| ServeError::Tls(error.to_string()))?;
    roots::warn_if_missing();
    let backups =
        config.backups.as_ref().map(|backups| Ok((backups.clone(), BackupTarget::open(backups, &config.outbound)?)));
    let backups = backups.transpose().during("reading CA certificates (backups.ca)")?;
    let arbiters: Vec<Arbiter> = (0..if cores() < 8 { 1 } else { 2 }).map(|_| Arbiter::new()).collect();
    let handles: Vec<_> = arbiters.iter().map(Arbiter::handle).collect();
    let views = Arc::new(Views::with_cache(config.cache_bytes));
    let actors = Actors::start(&handles, views.clone()).ok_or_else(|| ServeError::Fatal("no arbiter".into()))?;
    let actors = Arc::new(actors);

    let node = raft.spawn(quorate_cluster::start(settings(config, &actors), actors.clone()));
    let node = node.await.map_err(|error| ServeError::Fatal(error.to_string()))??;

    let outbound = &config.outbound;
    outbound.log();
    let trusted =
        outbound.egress(config.scripts.ca.as_deref()).during("reading CA certificates (outbound.ca, scripts.ca)")?;
    let mail_authorities =
        outbound.egress(config.mail.ca.as_deref()).during("reading CA certificates (mail.ca)")?.roots;
    let directory_authorities =
        outbound.egress(config.directories.ca.as_deref()).during("reading CA certificates (directories.ca)")?.roots;
    let for_supplied_urls = |reach| {
        outbound.for_supplied_urls(
            trusted.clone(),
            if config.compat.backchannel_to_loopback { EgressPolicy::Anywhere } else { reach },
        )
    };
    let app = AppState::new(Parts {
        consensus: Arc::new(Clustered::new(node.clone())),
        actors,
        views,
        passwords: Passwords::start(cores(), HashCost::PRODUCTION).during("starting password threads")?,
        keys: KeyRing::new(master.expose())?,
        audit: Audit::start(config.audit.clone(), config.log.format)
            .during("starting to record events (audit.directory, audit.enabled)")?,
        rules: EvaluationState::new(&config.decisions),
        login_limits: LoginLimits {
            limits: config.attempts,
            trusted_proxies: config.site.trusted_proxies.clone(),
            certificates: ClientCertificates {
                authorities: certificates.authorities(),
                revoked: certificates.revoked(),
                hosts: config.client_tls.hosts.clone(),
            },
        },
        memory: config.memory.limits(http::memory::limit()),
        site: SiteSettings {
            context_path: config.site.context_path.clone(),
            cookie_name: config.site.cookie_name.clone(),
            cookie_secure: match config.site.cookie_secure {
                // Then clients use https, whether TLS ends here or at a proxy.
                CookieSecure::Auto if config.base_url().starts_with("https:") => CookieSecure::Always,
                set => set,
            },
            cookie_same_site: config.site.cookie_same_site,
            valid_hosts: config.site.valid_hosts.clone(),
            trust_transaction_ids: config.site.trust_transaction_ids,
            base_url_from_request: config.site.base_url_from_request,
            console: config.site.console,
            compat: config.compat,
            kubernetes: config.kubernetes.clone(),
            findings: config.findings(),
        },
        audit_process: host::random_id(),
        audit_counter: AtomicU64::new(1),
        retry_queues: RetryQueues::default(),
        staging_copies: Default::default(),
        scripts: javascript::Engine::new(Launch::Process),
        web_client: WebClient::with_options(for_supplied_urls(EgressPolicy::Outside)),
        client_documents: Arc::new(ClientDocuments::new(trusted.clone(), config.compat)),
        mailer: Mailer::new(config.mail.servers.clone(), mail_authorities),
        directories: Directories::new(config.directories.servers.clone(), directory_authorities),
    });
    let leads = {
        let node = node.clone();
        move || node.leader() == Some(node.id())
    };
    actix_web::rt::spawn(outbox::run(app.clone(), leads.clone()));
    let digests = actix_web::rt::spawn(secret_digests::run(app.clone(), leads.clone()));
    let invalidating = actix_web::rt::spawn(sessions::invalidated::run(app.clone(), leads.clone()));
    let pushing = actix_web::rt::spawn(signals::push::run(app.clone(), leads.clone()));
    // Every node notices the end of a session; only the leader records a timeout.
    let logouts = Deliveries::start(app.clone(), for_supplied_urls(EgressPolicy::Routable));
    app.views().watch_sessions({
        let (app, leads) = (app.clone(), leads.clone());
        move |ended| {
            logouts.enqueue(ended, &app);
            if leads() {
                app.audit().session_timed_out(ended);
            }
        }
    });
    let status = http::Status::new(app.clone(), &config.data_dir, {
        let node = node.clone();
        move || {
            telemetry::record_clocks(node.clock_error(), node.log_time_error());
            let space = node.space();
            telemetry::record_space(space.free, space.needed);
            let agreement = node.agreement();
            telemetry::record_agreement(agreement.comparisons, agreement.differing.len());
            metrics::gauge!(telemetry::PEER_CONNECTIONS).set(node.peer_connections() as f64);
            node.health()
        }
    })
    .with_followers({
        let node = node.clone();
        move || node.followers()
    })
    .with_round_trips({
        let node = node.clone();
        move || node.round_trips()
    })
    .with_tracer(config.traces.as_ref().map(traces::Tracer::new));
    let outgoing = Outgoing::new(config.scripts.requests(&config.base_url(), &config.site.valid_hosts), trusted);
    let outgoing = Arc::new(outgoing);
    let in_process = {
        let (served, status) = (app.clone(), status.clone());
        let service = move || http::service(served.clone(), status.clone(), None);
        HttpClient::new(outgoing.clone(), home(service, config.http, config.limits))
    };
    let trials = ForwardedTrials::start(in_process.clone());
    let backchannel = actix_web::rt::spawn(backchannel::worker::run(app.clone(), Some(in_process), Rc::new(leads)));
    let (audit, views) = (app.audit().clone(), app.views().clone());
    node.respond_with(move |question, space| super::inquiries::respond(&audit, &views, &trials, question, space));
    let servers = listen(config, &certificates, &app, &status, &metrics, &connections, outgoing)?;
    let sweeping = actix_web::rt::spawn({
        let connections = connections.clone();
        async move {
            loop {
                sleep(SWEEP).await;
                connections.sweep();
            }
        }
    });
    let setting_up = actix_web::rt::spawn(set_up(app.clone(), node.clone(), config.clone()));
    let upkeep = actix_web::rt::spawn({
        let app = app.clone();
        async move {
            loop {
                // Scanning all cached clients is needed less often than folding samples.
                for _ in 0..12 {
                    sleep(Duration::from_secs(5)).await;
                    metrics.fold();
                }
                app.forget_secrets();
                if let Err(error) = stores::advance(&app).await {
                    tracing::debug!(error, "scheduled key rotation postponed");
                }
                app.scripts().tidy();
                if let Err(error) = usage::save(&app, Changes::Significant).await {
                    tracing::debug!(%error, "saving the usage of APIs postponed");
                }
            }
        }
    });
    let recovery = actix_web::rt::spawn(recovery::watch(app.clone(), config.data_dir.clone()));
    let upgrade = upgrade::run(app.clone(), node.clone(), config.data_dir.clone(), config.upgrade_after);
    let upgrade = actix_web::rt::spawn(upgrade);
    let backups =
        backups.map(|(settings, place)| actix_web::rt::spawn(backups::run(app.clone(), node.clone(), settings, place)));
    tracing::info!(node.id = config.node_id, http = %config.http, "serving {}{}", config.base_url(), config.site.context_path);
    if config.site.console {
        tracing::info!(
            "the console is at {}{}/console; the administrator is amAdmin",
            config.base_url(),
            config.site.context_path
        );
    }

    let ended = tokio::select! {
        stopped = stop_signal() => stopped.during("waiting for signals"),
        () = renewal.run(config, &certificates, &node) => Ok(()),
        fatal = node.fatal() => Err(ServeError::Fatal(fatal.to_string())),
    };
    setting_up.abort();
    upkeep.abort();
    recovery.abort();
    upgrade.abort();
    if let Some(backups) = backups {
        backups.abort();
    }
    match &ended {
        Ok(()) => stop_gracefully(config, raft, &app, &node, &status, &servers, &connections).await,
        Err(error) => {
            tracing::error!(%error, "fatal error; shutting down");
            for server in &servers {
                server.stop(false).await;
            }
        }
    }
    sweeping.abort();
    backchannel.abort();
    pushing.abort();
    invalidating.abort();
    digests.abort();
    // Writes the remaining audit events, whatever the reason for stopping.
    app.audit().settle(Duration::from_secs(1));
    for arbiter in arbiters {
        arbiter.stop();
    }
    ended
}

fn settings(config: &Config, actors: &Arc<Actors>) -> quorate_cluster::Settings {
    let (security, listen) = match &config.peers.security {
        PeerSecurity::MutualTls(tls) => (tls.security(), config.peers.listen),
        PeerSecurity::PlaintextOnLoopback => (Security::PlaintextLoopback, config.peers.listen),
        PeerSecurity::Closed => (Security::Closed, config.peers.listen),
    };
    let http = config.base_url();
    let found = match &config.peers.bootstrap {
        Bootstrap::Found(members) => Some(
            members
                .iter()
                .map(|member| (member.id, member.address.to_string()))
                .collect::<std::collections::BTreeMap<_, _>>(),
        ),
        Bootstrap::Join => None,
    };
    // A node that is not listed cannot know under which name the others reach it: it may listen on all interfaces.
    let me = Peer { addr: config.peers.own.as_ref().map(ToString::to_string).unwrap_or_default(), http };
    let mut settings = quorate_cluster::Settings::new(
        config.node_id,
        config.data_dir.clone(),
        listen,
        me,
        security,
        Arc::new(clock::now),
        Arc::new(host::random_id),
    );
    settings.bootstrap = found;
    settings.auto_membership = config.auto_membership.clone();
    let owners = actors.clone();
    settings.next_expiration = Arc::new(move || owners.next_expiration());
    settings.timing.heartbeat = config.raft.heartbeat;
    settings.timing.election_min = config.raft.election_min;
    settings.timing.election_max = config.raft.election_max;
    settings.preferred_leaders = config.preferred_leaders.iter().copied().collect();
    settings.digest_interval = config.digest_interval;
    settings.limits.cache_bytes = config.cache_bytes;
    settings.limits.in_flight = config.limits.max_inflight_proposals;
    settings
}

/// Binds the ports and starts to serve requests.
fn listen(
    config: &Config,
    certificates: &HttpCertificates,
    app: &AppState,
    status: &http::Status,
    metrics: &Metrics,
    connections: &Connections,
    outgoing: Arc<Outgoing>,
) -> Result<Vec<ServerHandle>, ServeError> {
    let workers = config.http_workers.map_or_else(|| if cores() >= 8 { cores() - 3 } else { cores() }, usize::from);
    let port = Port {
        address: config.http,
        tls: certificates.port().map_err(|error| ServeError::Tls(error.to_string()))?,
        has_http2: config.has_http2,
        workers,
        connections: connections.clone(),
        limits: config.limits,
    };
    let (app, status, metrics) = (app.clone(), status.clone(), metrics.clone());
    let served_metrics = config.management.is_none().then(|| metrics.clone());
    let server = listener::listen(port.clone(), {
        let (address, limits, status) = (config.http, config.limits, status.clone());
        move || {
            let service = {
                let (app, status, metrics) = (app.clone(), status.clone(), served_metrics.clone());
                move || http::service(app.clone(), status.clone(), metrics.clone())
            };
            let scripts = HttpClient::new(outgoing.clone(), home(service.clone(), address, limits));
            service().app_data(scripts)
        }
    });
    let mut handles = vec![server.during("binding the HTTP port")?];
    if let Some(address) = config.management {
        let (status, metrics) = (status.clone(), metrics.clone());
        let server = listener::listen(Port { address, tls: None, workers: 1, ..port }, move || {
            App::new()
                .app_data(web::Data::new(status.clone()))
                .app_data(web::Data::new(metrics.clone()))
                .configure(http::management)
        });
        handles.push(server.during("binding the management port")?);
    }
    Ok(handles)
}

/// Sets up a new cluster if this node is the leader. Returns when the setup is complete.
async fn set_up(app: AppState, node: Node<Actors>, config: Config) {
    let settings = ClusterSettings { base_url: config.base_url(), context_path: config.site.context_path.clone() };
    let mut generated = None;
    while !bootstrap::is_done(&app) {
        if node.leader() == Some(config.node_id) {
            let password = match &config.admin_password {
                Some(password) => password.expose(),
                None => generated.get_or_insert_with(|| URL_SAFE_NO_PAD.encode(host::random::<18>())),
            };
            match bootstrap::run(&app, &settings, password, rest::built_in).await {
                Ok(true) => announce(generated.as_deref()),
                Ok(false) => {}
                Err(error) => tracing::warn!(%error, "the cluster could not be set up yet"),
            }
        }
        sleep(Duration::from_millis(50)).await;
    }
    // Logs at startup, before the first request, if this node cannot use the cluster's keys.
    drop(app.ring());
    compare_base_url(&app, &config);
}

/// Warns if `base_url` differs from the one that the cluster uses in issuers and links. The setting affects them only
/// when a cluster is created.
fn compare_base_url(app: &AppState, config: &Config) {
    let Some(configured) = config.site.base_url.as_ref().map(ToString::to_string) else { return };
    let cluster = BaseUrl::fixed(app, &RealmPath::root()).unwrap_or_else(|| BaseUrl::of(app)).origin().to_owned();
    if cluster != configured {
        tracing::warn!(
            %configured,
            %cluster,
            "base_url differs from the cluster's, which issuers and links still use (cookies use the setting); to change the \
             cluster's, PUT {{\"defaults\":{{\"source\":\"FIXED_VALUE\",\"fixedValue\":\"{configured}\"}}}} to \
             {}/json/global-config/services/baseurl; this invalidates tokens of the previous issuer",
            config.site.context_path
        );
    }
}

/// Prints a generated password, the only secret that is ever printed.
fn announce(generated: Option<&str>) {
    tracing::info!("the cluster is set up");
    if let Some(password) = generated {
        // If the output cannot be written, the node continues. `QUORATE_ADMIN_PASSWORD` sets the password for a new
        // data directory.
        drop(writeln!(io::stdout(), "amAdmin's password is {password} (shown once)"));
    }
}

/// Closes connections as they become idle; returns when none is left. Otherwise the server would check its remaining
/// connections only once per second.
async fn last_requests(connections: &Connections) {
    loop {
        connections.close_idle();
        if connections.count() == 0 {
            return;
        }
        sleep(Duration::from_millis(5)).await;
    }
}

async fn save_usage(app: &AppState) {
    if !matches!(timeout(SAVE_USAGE, usage::save(app, Changes::All)).await, Ok(Ok(()))) {
        tracing::info!("the latest usage of APIs could not be saved");
    }
}

async fn stop_signal() -> io::Result<()> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    tokio::select! {
        _ = terminate.recv() => tracing::info!("SIGTERM"),
        _ = interrupt.recv() => tracing::info!("SIGINT"),
    }
    Ok(())
}

/// Shuts down gracefully: reports not ready, hands over leadership, waits for load balancers, completes requests in
/// flight, then stops.
async fn stop_gracefully(
    config: &Config,
    raft: &Handle,
    app: &AppState,
    node: &Node<Actors>,
    status: &http::Status,
    servers: &[ServerHandle],
    connections: &Connections,
) {
    let deadline = tokio::time::Instant::now() + config.shutdown.mul_f32(0.9);
    let whole = async {
        status.stop();
        // If all nodes are stopping, there is no quorum later.
        save_usage(app).await;
        connections.wind_down();
        // Until the load balancer knows, a closed port would fail requests. The node continues to serve for at most
        // half of the shutdown time.
        tokio::join!(node.retire(), status.noticed(config.shutdown / 2));
        drop(timeout(LAST_REQUESTS, last_requests(connections)).await);
        // Mails are sent on the threads of the servers.
        app.mailer().settle(LAST_REQUESTS).await;
        for server in servers {
            server.stop(true).await;
        }
        save_usage(app).await;
        // No more decisions are made; writes the recorded ones before the process ends.
        let audit = app.audit().clone();
        drop(actix_web::rt::task::spawn_blocking(move || audit.settle(Duration::from_secs(1))).await);
        let node = node.clone();
        drop(
            raft.spawn(async move {
                node.prepare_restart(deadline).await;
                node.shutdown().await
            })
            .await,
        );
    };
    if timeout(config.shutdown, whole).await.is_err() {
        // Acknowledged writes are on disk, so no data are lost.
        tracing::warn!("graceful shutdown timed out; exiting");
        app.audit().settle(Duration::from_secs(1));
        process::exit(0);
    }
}

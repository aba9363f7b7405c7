//! Command line: types for all commands and options. Each command is executed by one function.
//!
//! | command                  | type              | function                |
//! |--------------------------|-------------------|-------------------------|
//! | `quorate serve`          | [`Serve`]         | `serve::run`            |
//! | `quorate demo`           | [`Demo`]          | [`demo::run`]           |
//! | `quorate cluster …`      | [`Cluster`]       | `operate`               |
//! | `quorate backups …`      | [`Backups`]       | [`backups::run`]        |
//! | `quorate config …`       | [`ConfigCommand`] | [`config::run`]         |
//! | `quorate certs …`        | [`Certs`]         | [`certs::run`]          |
//! | `quorate keys …`         | [`KeysCommand`]   | [`KeysCommand::run`]    |
//! | `quorate reset-password` | [`ResetPassword`] | [`reset_password::run`] |
//! | `quorate import`         | [`Import`]        | `import::run`           |
//! | `quorate export`         | [`Export`]        | `export::run`           |
//! | `quorate plan`           | [`Preview`]       | `plan::plan`            |
//! | `quorate apply`          | [`Apply`]         | `plan::apply`           |
//! | `quorate drift`          | [`Directory`]     | `plan::drift`           |
//! | `quorate validate`       | [`Validate`]      | [`Validate::run`]       |
//! | `quorate schema`         |                   | `validate::print_schema`|
//! | `quorate get`            | [`Get`]           | [`Get::run`]            |
//! | `quorate create`         | [`Create`]        | [`Create::run`]         |
//! | `quorate delete`         | [`Delete`]        | [`Delete::run`]         |
//! | `quorate access-request …` | [`AccessRequestCommand`] | [`AccessRequestCommand::run`] |
//! | `quorate api …`          | [`ApiCommand`]    | `api::run`              |
//! | `quorate holds …`        | [`HoldsCommand`]  | [`HoldsCommand::run`]   |
//! | `quorate login`          | [`Login`]         | [`Login::run`]          |
//! | `quorate logout`         | [`Logout`]        | [`Logout::run`]         |
//! | `quorate context`        | [`Context`]       | [`Context::run`]        |
//! | `quorate whoami`         | [`Whoami`]        | [`Whoami::run`]         |
//! | `quorate status`         | [`Status`]        | [`Status::run`]         |
//! | `quorate token`          | [`Token`]         | [`Token::run`]          |
//! | `quorate client …`       | [`ClientCommand`] | [`ClientCommand::run`]  |
//! | `quorate user …`         | [`UserCommand`]   | [`UserCommand::run`]    |
//! | `quorate mapping …`      | [`MappingCommand`] | [`MappingCommand::run`] |
//! | `quorate esv …`          | [`Esv`]           | `esv::run`              |
//! | `quorate script …`       | [`Script`]        | [`script::run`]         |
//! | `quorate completions`    | [`Completions`]   | [`manual`]              |
//! | `quorate manual`         | [`Manual`]        | [`manual`]              |
//!
//! Exit status: 0 success, 1 failure, 2 wrong usage or configuration, 3 differences.

pub mod backups;
pub mod certs;
pub mod config;
pub mod demo;
pub mod doctor;
pub mod help;
pub mod manual;
pub mod reset_password;
pub mod script;

pub use backups::Backups;
pub use manual::{Completions, Manual};
pub use quorate_commands::{
    access_request::AccessRequestCommand,
    client_command::ClientCommand,
    esv::Esv,
    holds::HoldsCommand,
    keys::KeysCommand,
    login::{Context, Login, Logout, status::Status, token::Token, whoami::Whoami},
    mapping::MappingCommand,
    user_command::UserCommand,
};
pub use quorate_commands::{
    api::ApiCommand,
    export::Export,
    plan::{Apply, Directory, Preview},
    validate::Validate,
    verbs::{Create, Delete, Get},
};
pub use quorate_migrate::import::Import;
pub use script::Script;

use crate::server::config::{
    PeerAddress, Sources,
    settings::{SETTINGS, Shape},
};
use clap::{Args, Parser, Subcommand};
use quorate_base::exit::Exit;
use std::{fmt::Write as _, path::PathBuf};

const APPLY_HELP: &str = r#"Example of an API file, with the secret in the variable SECRET_ORDERS:

  version: 2
  clients:
    orders: {secret: "&{secret:orders}"}
  apis:
    stock:
      scopes: {read: Read stock levels, write: Change stock levels}
      access:
        - {client: orders, scopes: [read]}

Exit status: 0 all realms match, 1 one was not applied, 2 wrong usage."#;

const CREATE_HELP: &str = "Examples:

  quorate create realm acme
  quorate create group warehouse
  quorate create user ada mail=ada@example.com groups=warehouse --secret-file password.txt
  quorate create client orders
  quorate create api stock scopes=read,write 'access=[{client: orders, scopes: [read]}]'";

/// `quorate`
#[derive(Debug, Parser)]
#[command(
    name = "quorate",
    version = env!("VERSION_AND_COMMIT"),
    about = "A clustered authorization service: OAuth 2.0, OpenID Connect and policy decisions, replicated by Raft",
    after_help = "Exit status: 0 done, 1 failed, 2 wrong usage or configuration, 3 differences, findings or a denial.",
    subcommand_required = true,
    arg_required_else_help = true,
    help_template = help::template(&Command::augment_subcommands(clap::Command::new("quorate"))),
    max_term_width = 100
)]
pub struct Cli {
    /// What to do.
    #[command(subcommand)]
    pub command: Command,
}

/// The commands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Run one node
    ///
    /// By default: one node on 127.0.0.1:8080, data in ./quorate-data, which initialises
    /// itself and serves http://127.0.0.1:8080/am. The administrator is amAdmin; the first password
    /// comes from QUORATE_ADMIN_PASSWORD or is generated and printed once.
    #[command(after_long_help = settings_help())]
    Serve(Serve),
    /// Start a three-node demo cluster on this machine, run a walkthrough, and keep it running
    ///
    /// Uses temporary data and loopback ports. The service `orders` gets a token that a policy decides, and the
    /// called API `stock` verifies it on another node. Then the leader is killed, the token is revoked, and
    /// `stock` rejects it.
    Demo(Demo),
    /// Inspect and manage a cluster
    #[command(subcommand)]
    Cluster(Cluster),
    /// List, verify and fetch scheduled backups, and test a restore
    ///
    /// These commands read the settings of a node (`backups.place`), and need no running cluster.
    #[command(subcommand)]
    Backups(Backups),
    /// Check or show the configuration `serve` would run with
    #[command(subcommand)]
    Config(ConfigCommand),
    /// Create a cluster CA and node certificates for mutual TLS between nodes
    #[command(subcommand)]
    Certs(Certs),
    /// List the unsafe settings of a running cluster, each with its fix.
    #[command(after_long_help = "Exit status: 0 no findings, 3 findings, 1 the review failed, 2 wrong usage.")]
    Doctor(doctor::Doctor),
    /// List, rotate and replace the signing and decryption keys of all realms
    #[command(subcommand)]
    Keys(KeysCommand),
    /// Reset a lost amAdmin password
    ///
    /// Run it on the machine of a healthy node, as a user with write access to its data directory. The change is
    /// replicated and recorded in the audit log; all sessions of amAdmin are revoked.
    ResetPassword(ResetPassword),
    /// Import configuration files into a running node
    ///
    /// Reads API files (see `quorate apply --help`), and exports of frodo (single objects, one kind, everything) and of
    /// Amster: realms, scripts, services, resource types, policy sets, policies, agents, OAuth 2.0 clients, journeys,
    /// users and groups. Objects that already match are skipped; nothing is deleted. Each object is reported as created,
    /// updated or unchanged, exact or adapted, unsupported or failed.
    #[command(
        after_long_help = "Exit status: 0 no object failed, 1 one did (with --strict: or is not exact), 2 wrong usage."
    )]
    Import(Import),
    /// Write the configuration of a running node to files that frodo and `quorate import` read
    Export(Export),
    /// Show what `apply` would change to make a running cluster match files
    ///
    /// Reads what `import` reads, and tries it on a copy of the configuration. Secrets are named and never shown.
    #[command(after_long_help = "Exit status: 0 nothing to change, 3 changes, 1 `apply` would fail, 2 wrong usage.")]
    Plan(Preview),
    /// Make a running cluster match files, each realm completely or not at all
    ///
    /// Reads exports, and API files in YAML or JSON with the keys version, realm, apis, clients, groups, restrictions, teams
    /// and workloadIssuers. An API file affects only the objects that it declares. Objects that were removed from the
    /// files stay on the server unless --prune is given.
    #[command(after_long_help = APPLY_HELP)]
    Apply(Apply),
    /// Show how a running cluster differs from files, and who has changed what since `apply`
    #[command(after_long_help = "Exit status: 0 no drift, 3 drift, 1 the comparison failed, 2 wrong usage.")]
    Drift(Directory),
    /// Check API files and run their tests, without a server or secrets
    ///
    /// Lists all errors with file, line and field. The tests run on an empty, temporary node without network, with plain
    /// substitutes for the clients, groups and teams that the files only name. Tests with a user are listed as not run.
    #[command(after_long_help = "Exit status: 0 valid, 1 errors or failed tests, 2 wrong usage.")]
    Validate(Validate),
    /// Print the JSON Schema of API files, for editors
    ///
    /// Save it as quorate.schema.json, and begin a file with `# yaml-language-server: $schema=quorate.schema.json`.
    Schema,
    /// List or show objects: APIs, clients, users, groups, teams, realms and others
    Get(Get),
    /// Create an object; an existing one is never changed
    #[command(after_help = CREATE_HELP)]
    Create(Create),
    /// Delete objects
    ///
    /// If a file declares an object, remove it there too: the next apply would create it again.
    Delete(Delete),
    /// Request access to another team's API, and decide requests for your own
    #[command(subcommand)]
    AccessRequest(AccessRequestCommand),
    /// Inspect APIs, write the file of one from OpenAPI, and propose its access rules
    #[command(subcommand)]
    Api(ApiCommand),
    /// List and release what administrators have tightened or removed in an API or a client
    #[command(subcommand)]
    Holds(HoldsCommand),
    /// Log in, and store the login for later commands
    ///
    /// Uses a browser, and lasts up to eight hours. With --user, --password-file or QUORATE_ADMIN_PASSWORD, it uses a
    /// password and, if the realm requires one, a one-time code. The login is stored in ~/.config/quorate, readable only by you.
    Login(Login),
    /// End a stored login, and remove it
    Logout(Logout),
    /// List the stored logins, or select the current one
    Context(Context),
    /// Show as whom commands act: name, privileges, teams, scope, and when the login ends
    Whoami(Whoami),
    /// Check the server and your login, and count the APIs, clients and access requests that you can see
    #[command(
        after_long_help = "Exit status: 0 the server is ready and accepts the login, 1 otherwise, 2 wrong usage."
    )]
    Status(Status),
    /// Print a token for the administrative API, or a client's token for an API
    Token(Token),
    /// Change the URIs, the secret and other settings of an OAuth 2.0 client
    #[command(subcommand)]
    Client(ClientCommand),
    /// Lock and unlock users
    #[command(subcommand)]
    User(UserCommand),
    /// Try the group mappings of an identity provider or a directory
    #[command(subcommand)]
    Mapping(MappingCommand),
    /// Set variables and secrets for scripts, which read them with `systemEnv`
    ///
    /// AM calls them environment secrets and variables (ESVs).
    #[command(subcommand)]
    Esv(Esv),
    /// Test scripts
    #[command(subcommand)]
    Script(Script),
    /// Print a shell completion script
    ///
    /// Bash: quorate completions bash > ~/.local/share/bash-completion/completions/quorate
    Completions(Completions),
    /// Write man pages
    Manual(Manual),
}

/// `quorate serve`. What was typed; what it means is told by
/// [`Config::load`](crate::server::config::Config::load).
#[derive(Clone, Debug, Default, Args)]
pub struct Serve {
    /// TOML file with settings; environment variables and flags override it
    #[arg(long, value_name = "FILE", env = "QUORATE_CONFIG")]
    pub config: Option<PathBuf>,
    /// ID of this node in the cluster, from 1 [default: 1]
    #[arg(long, value_name = "N")]
    pub node_id: Option<String>,
    /// Directory of the replicated state [default: ./quorate-data]
    #[arg(long, value_name = "DIR")]
    pub data_dir: Option<String>,
    /// IP:PORT to listen on for clients [default: 127.0.0.1:8080]
    #[arg(long, value_name = "ADDR")]
    pub http: Option<String>,
    /// IP:PORT to listen on for other nodes [default: 127.0.0.1:8090]
    #[arg(long, value_name = "ADDR")]
    pub peer: Option<String>,
    /// Initial members of a new cluster, the same list on every node; ignored once it exists
    ///
    /// The order in which the nodes start does not matter; the cluster forms once all of them run.
    /// Later changes: quorate cluster.
    #[arg(long, value_name = "1=HOST:PORT,2=HOST:PORT,…")]
    pub cluster: Option<String>,
    /// Allow plaintext between nodes, on loopback addresses only; relaxes nothing else
    #[arg(long)]
    pub dev: bool,
}

impl Serve {
    /// Returns the sources of the configuration: the file, the environment of this process, and these flags.
    pub fn sources(&self) -> Sources {
        let Self { config, node_id, data_dir, http, peer, cluster, dev } = self;
        let texts =
            [("node_id", node_id), ("data_dir", data_dir), ("http", http), ("peer", peer), ("cluster", cluster)];
        let mut flags: Vec<_> = texts.into_iter().filter_map(|(key, text)| Some((key, text.clone()?))).collect();
        if *dev {
            flags.push(("dev", "true".into()));
        }
        Sources { file: config.clone(), flags, ..Sources::of_process() }
    }
}

/// `quorate reset-password`
#[derive(Clone, Debug, Args)]
pub struct ResetPassword {
    /// The node's TOML file with settings
    #[arg(long, value_name = "FILE", env = "QUORATE_CONFIG")]
    pub config: Option<PathBuf>,
    /// The node's data directory [default: ./quorate-data]
    #[arg(long, value_name = "DIR")]
    pub data_dir: Option<String>,
    /// File with the new password, - for standard input; without it, one is generated and printed once
    #[arg(long, value_name = "FILE")]
    pub password_file: Option<PathBuf>,
    /// Also remove amAdmin's second factors, after a lost device.
    #[arg(long)]
    pub remove_mfa: bool,
}

/// `quorate demo`
#[derive(Clone, Copy, Debug, Args)]
pub struct Demo {
    /// Exit after the walkthrough: status 0 if every step passed, 1 if not
    #[arg(long)]
    pub exit: bool,
    /// HTTP on ports N+1 to N+3, peers on N+11 to N+13 [default: 8080, or free ports if those are taken]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=65_000))]
    pub port_base: Option<u16>,
    /// Also make the decisions with scripts, as AM does, and compare the results
    #[arg(long)]
    pub scripts: bool,
    /// Show every request as a curl command, with its response, timing and checks
    #[arg(long, short)]
    pub verbose: bool,
}

/// `quorate cluster`
#[derive(Clone, Debug, Subcommand)]
pub enum Cluster {
    /// Show every member's state, the leader, and how many more failures the cluster tolerates
    ///
    /// Works on any node, even without a quorum or without data. States: healthy; lagging (far behind
    /// the leader's log); not ready (with the reason); unreachable; empty (lost its data directory);
    /// outdated (its data directory is an old copy, or its log has diverged); older build.
    Status {
        /// How to reach the cluster.
        #[command(flatten)]
        target: Target,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Add a node as a learner; it must be running, with `join` set and an empty data directory
    Add {
        /// How to reach the cluster.
        #[command(flatten)]
        target: Target,
        /// ID of the new node
        #[arg(value_name = "ID", value_parser = clap::value_parser!(u64).range(1..))]
        node: u64,
        /// Address at which other nodes reach its peer port
        #[arg(value_name = "HOST:PORT")]
        address: PeerAddress,
    },
    /// Promote a learner that has caught up to voter
    Promote {
        /// How to reach the cluster.
        #[command(flatten)]
        target: Target,
        /// ID of the node
        #[arg(value_name = "ID", value_parser = clap::value_parser!(u64).range(1..))]
        node: u64,
    },
    /// Replace a node that lost its data directory, keeping its ID
    ///
    /// Start the node with an empty data directory first. It is removed from the cluster, added as a learner, and
    /// promoted once it has caught up. The other nodes keep serving. Repeat the command to resume an interrupted
    /// replacement.
    Replace {
        /// How to reach the cluster.
        #[command(flatten)]
        target: Target,
        /// ID of the node
        #[arg(value_name = "ID", value_parser = clap::value_parser!(u64).range(1..))]
        node: u64,
        /// Address at which other nodes reach its peer port, if it has changed
        #[arg(value_name = "HOST:PORT")]
        address: Option<PeerAddress>,
    },
    /// Remove a node from the cluster permanently
    Remove {
        /// How to reach the cluster.
        #[command(flatten)]
        target: Target,
        /// ID of the node
        #[arg(value_name = "ID", value_parser = clap::value_parser!(u64).range(1..))]
        node: u64,
    },
    /// Transfer leadership to another node
    TransferLeader {
        /// How to reach the cluster.
        #[command(flatten)]
        target: Target,
        /// ID of the new leader; by default, the most up-to-date voter
        #[arg(value_name = "ID", value_parser = clap::value_parser!(u64).range(1..))]
        node: Option<u64>,
    },
    /// Reset log time after wrong clocks have moved it into the future; revokes all tokens and sessions
    ///
    /// Documents are kept. Rejected if log time is correct, or if the clocks of a quorum of nodes do not agree.
    ResetTime {
        /// How to reach the cluster.
        #[command(flatten)]
        target: Target,
    },
    /// Disable or enable read leases for the whole cluster
    ///
    /// `off` returns when no node uses a lease any more. Every check then asks a quorum, and a crashed node delays no
    /// login or revocation. After `on`, the setting `leases.enabled` of each node applies again.
    Leases {
        /// How to reach the cluster.
        #[command(flatten)]
        target: Target,
        /// Whether nodes may hold leases
        #[arg(value_name = "STATE", value_parser = ["on", "off"])]
        state: String,
    },
    /// Finalize an upgrade: raise the cluster to this release's format level. No rollback is possible afterwards
    ///
    /// Until then an upgraded cluster writes only what the previous release can read, and features that need
    /// a higher level are off. Rejected while a member runs an older build or does not respond.
    Upgrade {
        /// How to reach the cluster.
        #[command(flatten)]
        target: Target,
    },
    /// Write a consistent copy of the replicated state to a file, without downtime
    ///
    /// The file contains token hashes, password hashes, and private keys encrypted under the
    /// master key; keep that key elsewhere. Only its owner can read it.
    ///
    /// Fails and writes no file if the node cannot confirm with a quorum that its data is current.
    Backup {
        /// How to reach the cluster.
        #[command(flatten)]
        target: Target,
        /// File to write; must not exist
        #[arg(value_name = "FILE")]
        file: PathBuf,
        /// Write a backup even without a quorum; it may lack recent changes and revocations
        #[arg(long)]
        allow_stale: bool,
    },
    /// Restore a backup into an empty data directory, as the first node of a new cluster
    ///
    /// Everything revoked before the backup stays revoked. All tokens and sessions are revoked, because they may
    /// have been revoked since. The node must not be running. Bring the other nodes back with empty
    /// data directories and `quorate cluster replace`.
    ///
    /// If quorum is permanently lost, pass the data directory of a stopped surviving node instead of a backup,
    /// preferably the one with the longest log.
    ///
    /// Fails and restores nothing unless the node's settings have the master key of the backup. For a backup from before a
    /// rotation, set the old key as `master_key` and the new one as `next_master_key`.
    Restore {
        /// Backup, or data directory of a stopped node; it is only read
        #[arg(value_name = "FILE")]
        file: PathBuf,
        /// Leave out the log entries after this index, to get past one that cannot be applied; their changes are lost
        #[arg(long, value_name = "INDEX")]
        up_to: Option<u64>,
        /// Restore without the backup's master key: authenticator apps and all other encrypted secrets are lost
        #[arg(long)]
        accept_lost_secrets: bool,
        /// Serve only administrators until `quorate cluster open`, so that they can first withdraw access again
        #[arg(long)]
        closed: bool,
        /// This is a recovery: nodes of the source's cluster stop serving when they reach the new one. Omit it for a copy
        #[arg(long)]
        replace_cluster: bool,
        /// Where the new node's settings come from.
        #[command(flatten)]
        node: Serve,
    },
    /// Let a cluster that was restored with --closed serve everybody
    Open {
        /// How to reach the cluster.
        #[command(flatten)]
        target: Target,
    },
    /// Verify a backup without restoring it
    Verify {
        /// File to read
        #[arg(value_name = "FILE")]
        file: PathBuf,
    },
}

/// How to reach a running cluster: the peer port of any of its nodes, and what proves who asks.
///
/// Without a certificate only a node that was started with `--dev` answers, on this machine.
#[derive(Clone, Debug, Args)]
pub struct Target {
    /// Peer port of any node
    #[arg(long, value_name = "HOST:PORT", env = "QUORATE_PEER", default_value = "127.0.0.1:8090")]
    pub peer: String,
    /// Data directory of a running single node without certificates; use instead of --peer
    #[arg(long, value_name = "DIR")]
    pub data_dir: Option<PathBuf>,
    /// The cluster's CA (PEM)
    #[arg(long, value_name = "FILE", env = "QUORATE_PEER_TLS_CA", requires_all = ["cert", "key"])]
    pub ca: Option<PathBuf>,
    /// A certificate that the CA signed (PEM), as made by `quorate certs node`
    #[arg(long, value_name = "FILE", env = "QUORATE_PEER_TLS_CERT", requires = "ca")]
    pub cert: Option<PathBuf>,
    /// Its key (PEM)
    #[arg(long, value_name = "FILE", env = "QUORATE_PEER_TLS_KEY", requires = "ca")]
    pub key: Option<PathBuf>,
}

/// `quorate config`
#[derive(Clone, Debug, Subcommand)]
pub enum ConfigCommand {
    /// Validate the configuration and report all errors
    #[command(after_long_help = settings_help())]
    Validate(Serve),
    /// Print the effective configuration as TOML, with the origin of each value and without secrets
    #[command(after_long_help = settings_help())]
    Print(Serve),
}

/// `quorate certs`
#[derive(Clone, Debug, Subcommand)]
pub enum Certs {
    /// Create a cluster CA: DIR/ca.pem and DIR/ca.key
    Init {
        /// Output directory; created if absent, nothing in it is overwritten
        #[arg(value_name = "DIR")]
        dir: PathBuf,
    },
    /// Create a certificate for one node: DIR/NAME.pem and DIR/NAME.key, signed by DIR/ca.pem
    ///
    /// It is valid for NAME, the given hosts, localhost, 127.0.0.1 and ::1, as both server and client certificate.
    Node {
        /// Directory with the CA
        #[arg(value_name = "DIR")]
        dir: PathBuf,
        /// Name of the node: the host name that `cluster` lists it under, if it has one
        #[arg(value_name = "NAME")]
        name: String,
        /// Another host name or IP address the node is reached by; may be repeated
        #[arg(long = "host", value_name = "H")]
        hosts: Vec<String>,
    },
    /// Renews certificates and replaces the CA.
    #[command(flatten)]
    Renewal(certs::renewal::Renewal),
}

/// Returns the description of all settings for `--help`.
fn settings_help() -> String {
    let mut help = String::from(
        "Settings, by TOML key (a.b is key b in table [a]) and variable. Precedence, lowest first: default, file, variable, flag.\n\
         Secrets are also read from files: <key>_file in TOML, <VARIABLE>_FILE in the environment.\n",
    );
    for setting in SETTINGS {
        let mut facts = Vec::new();
        if let Some(default) = setting.default {
            facts.push(format!("default {default}"));
        }
        if setting.shape == Shape::Secret {
            facts.push("secret".into());
        }
        if let Some(flag) = setting.flag {
            facts.push(flag.into());
        }
        let facts = if facts.is_empty() { String::new() } else { format!(" [{}]", facts.join(", ")) };
        let (key, variable) = (setting.key, setting.variable());
        // Writing to a string cannot fail.
        let _ = write!(help, "\n  {key}, {variable}{facts}\n      {}", setting.help);
    }
    help
}

//! List of all settings, used for reading, printing, help texts and suggestions.
//!
//! The key of a setting gives its place in TOML (`raft.heartbeat_ms` is `heartbeat_ms` in table `[raft]`) and its
//! environment variable, with dots as underscores (`QUORATE_RAFT_HEARTBEAT_MS`).

/// Type of a setting's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shape {
    /// A string.
    Text,
    /// A whole number.
    Number,
    /// `true` or `false`.
    Switch,
    /// Array of strings, or one string separated by commas.
    List,
    /// String that is never printed. Can also be read from a file, as `<key>_file`.
    Secret,
}

/// Setting.
#[derive(Debug)]
pub struct Setting {
    /// Dotted TOML key.
    pub key: &'static str,
    /// Type of the value.
    pub shape: Shape,
    /// Default, written as in an environment variable.
    pub default: Option<&'static str>,
    /// Command line flag, for common settings.
    pub flag: Option<&'static str>,
    /// Description in one sentence, with the unit.
    pub help: &'static str,
}

impl Setting {
    /// Returns the environment variable of this setting.
    pub fn variable(&self) -> String {
        let name: String = self.key.to_ascii_uppercase().replace('.', "_");
        format!("{PREFIX}{name}")
    }
}

/// Prefix of all environment variables of Quorate.
pub const PREFIX: &str = "QUORATE_";

/// Suffix of a secret's key or variable, to read it from a file.
pub const FILE_SUFFIX: &str = "_file";

/// Returns the setting with this dotted key.
pub fn find(key: &str) -> Option<&'static Setting> {
    SETTINGS.iter().find(|setting| setting.key == key)
}

const fn setting(
    key: &'static str,
    shape: Shape,
    default: Option<&'static str>,
    flag: Option<&'static str>,
    help: &'static str,
) -> Setting {
    Setting { key, shape, default, flag, help }
}

use Shape::{List, Number, Secret, Switch, Text};

/// All settings: top-level keys first, then table by table, so that printing them in order gives valid TOML.
pub const SETTINGS: &[Setting] = &[
    setting("node_id", Number, Some("1"), Some("--node-id"), "number of this node in the cluster, from 1"),
    setting(
        "data_dir",
        Text,
        Some("./quorate-data"),
        Some("--data-dir"),
        "directory of the replicated state; one running node per directory",
    ),
    setting("http", Text, Some("127.0.0.1:8080"), Some("--http"), "IP:PORT that clients talk to"),
    setting("management", Text, None, None, "IP:PORT for /metrics; unset: /metrics is answered on the `http` port"),
    setting("peer", Text, Some("127.0.0.1:8090"), Some("--peer"), "IP:PORT that the other nodes talk to"),
    setting(
        "cluster",
        List,
        None,
        Some("--cluster"),
        "first members, ID=HOST:PORT each, the same list on every node; ignored once the cluster exists",
    ),
    setting(
        "join",
        Switch,
        Some("false"),
        None,
        "start empty and wait for `quorate cluster add` instead of founding a cluster",
    ),
    setting(
        "dev",
        Switch,
        Some("false"),
        Some("--dev"),
        "allow plaintext between nodes, on loopback addresses only; relaxes nothing else",
    ),
    setting("context_path", Text, Some("/am"), None, "path under which everything is served"),
    setting(
        "base_url",
        Text,
        None,
        None,
        "scheme://host[:port] in issuers and links, taken when the cluster is founded; unset: the `http` address",
    ),
    setting(
        "base_url_from_request",
        Switch,
        Some("false"),
        None,
        "let realms take issuers and links from the Host header or, as their service `baseurl` says, from what a trusted proxy says, as far as it is a name of ours: base_url, valid_hosts, aliases of realms",
    ),
    setting(
        "trusted_proxies",
        List,
        None,
        None,
        "addresses or networks (10.0.0.0/28) of your proxies, whose X-Forwarded-* and Forwarded headers are believed",
    ),
    setting("cookie_name", Text, Some("iPlanetDirectoryPro"), None, "name of the session cookie and header"),
    setting(
        "cookie_secure",
        Text,
        Some("auto"),
        None,
        "Secure attribute of cookies: `true`, `false`, or `auto` (when the request came over https)",
    ),
    setting(
        "cookie_same_site",
        Text,
        Some("unset"),
        None,
        "SameSite attribute of session cookies: `unset`, `none`, `lax` or `strict`",
    ),
    setting(
        "valid_hosts",
        List,
        None,
        None,
        "host names that requests may be addressed to, beside that of the base URL and DNS aliases of realms; unset: any",
    ),
    setting(
        "trust_transaction_ids",
        Switch,
        Some("false"),
        None,
        "take the X-ForgeRock-TransactionId of callers for records, instead of making one",
    ),
    setting("console", Switch, Some("true"), None, "serve the administration console at <context_path>/console"),
    setting(
        "admin_password",
        Secret,
        None,
        None,
        "first password of amAdmin, used when the cluster is founded; unset: generated and printed once",
    ),
    setting(
        "master_key",
        Secret,
        None,
        None,
        "32 bytes in base64, the same on every node, that encrypt private keys in the replicated state; \
         unset on a node alone: kept in the file <data_dir>.key",
    ),
    setting("http_workers", Number, Some("0"), None, "threads that answer HTTP; 0: one per core"),
    setting(
        "shutdown_seconds",
        Number,
        Some("5"),
        None,
        "s after SIGTERM for handing over leadership and finishing requests",
    ),
    setting(
        "members.join_after_seconds",
        Number,
        Some("0"),
        None,
        "s after which a node that is new, emptied or removed asks the nodes in `cluster` for a vote; 0: never",
    ),
    setting(
        "members.remove_after_seconds",
        Number,
        Some("0"),
        None,
        "s after which the leader removes a member that does not answer; 0: never",
    ),
    setting("members.fewest_voters", Number, Some("3"), None, "voters that remain when silent members are removed"),
    setting(
        "upgrade.after_seconds",
        Number,
        Some("86400"),
        None,
        "s for which all nodes run a new release before the format level is raised, which prevents a rollback; 0: only by `quorate cluster upgrade`",
    ),
    setting(
        "digest.interval_seconds",
        Number,
        Some("300"),
        None,
        "s between two comparisons of the replicas' state; the leader's value applies; 0: never",
    ),
    setting("peer_tls.ca", Text, None, None, "PEM file: the CA that signed every node's certificate"),
    setting("peer_tls.cert", Text, None, None, "PEM file: this node's certificate (quorate certs node)"),
    setting("peer_tls.key", Text, None, None, "PEM file: the key of that certificate"),
    setting(
        "peer_tls.names",
        List,
        None,
        None,
        "names, one of which a certificate on the `peer` port must bear; unset: any, if the CA signed it",
    ),
    setting("tls.cert", Text, None, None, "PEM file: certificate chain for the `http` port; unset: plain HTTP"),
    setting("tls.key", Text, None, None, "PEM file: the key of that certificate"),
    setting(
        "tls.client_ca",
        Text,
        None,
        None,
        "PEM file: CAs with whose certificates clients authenticate (`tls_client_auth`); asked for under all host names, unless tls.client_certificate_hosts names some",
    ),
    setting(
        "tls.client_crl",
        Text,
        None,
        None,
        "PEM file: the lists of certificates that these CAs have revoked, for realms with `tlsCertificateRevocationCheckingEnabled`",
    ),
    setting(
        "tls.client_certificate_hosts",
        List,
        None,
        None,
        "host names under which clients are asked for a certificate, of whatever CA; `*`: all. Browsers that have one show a pop-up there",
    ),
    setting(
        "log.filter",
        Text,
        Some("info,openraft=off,actix_server=warn,actix_http=off"),
        None,
        "what to log, e.g. `info,quorate::oauth2=debug`",
    ),
    setting("log.format", Text, Some("text"), None, "`text` or `json`, to standard error"),
    setting(
        "decisions.record",
        Text,
        Some("all"),
        None,
        "which policy decisions are recorded in the log: `all`, `none` or a share such as `2.5%`",
    ),
    setting(
        "decisions.record_sets",
        List,
        None,
        None,
        "exceptions by policy set, REALM:SET=SHARE each, e.g. `/alpha:oauth2Scopes=all`",
    ),
    setting(
        "decisions.when_full",
        Text,
        Some("drop"),
        None,
        "when too many events wait: `drop` (counted in /metrics) or `refuse` the decision with 503",
    ),
    setting(
        "decisions.strict",
        Switch,
        Some("false"),
        None,
        "answer 500 instead of deciding without a policy that cannot be evaluated",
    ),
    setting(
        "decisions.dry_runs_per_minute",
        Number,
        Some("120"),
        None,
        "`explain` and `whatif` per caller and node; more are answered 429",
    ),
    setting("decisions.queue", Number, Some("8192"), None, "events that may wait to be written"),
    setting(
        "compat.pre_encoded_passwords",
        Switch,
        Some("false"),
        None,
        "whether administrators may set a user's password as an argon2id verifier (a PHC string), to bring users along",
    ),
    setting(
        "compat.redirect_schemes_without_dot",
        Switch,
        Some("false"),
        None,
        "whether OAuth 2.0 clients may have redirect URIs such as myapp://callback, whose scheme any other app can claim, too",
    ),
    setting(
        "compat.pkce_plain",
        Switch,
        Some("false"),
        None,
        "whether `code_challenge_method=plain` is allowed, which is also meant where a client names no method",
    ),
    setting(
        "compat.tokeninfo_query_token",
        Switch,
        Some("false"),
        None,
        "whether `tokeninfo` takes `?access_token=`, which leaves tokens in the logs of proxies",
    ),
    setting(
        "compat.auth_chain_any",
        Switch,
        Some("false"),
        None,
        "whether `auth_chain` of the password grant may name any tree or chain, also one that asks for less than the usual one",
    ),
    setting(
        "compat.backchannel_to_loopback",
        Switch,
        Some("false"),
        None,
        "whether clients may be on this machine or on the local link, where logouts are told and keys are fetched, for trials",
    ),
    setting(
        "scripts.allowed_hosts",
        List,
        None,
        None,
        "HOST or HOST:PORT that scripts may call by https and http, also at private addresses and on this machine",
    ),
    setting(
        "scripts.public_hosts",
        Switch,
        Some("true"),
        None,
        "whether scripts may call all other hosts with public addresses, by https",
    ),
    setting(
        "scripts.ca",
        Text,
        None,
        None,
        "PEM file: CAs of identity providers, clients, signal receivers and servers that scripts call, beside the system's",
    ),
    setting(
        "scripts.call_home_over_network",
        Switch,
        Some("false"),
        None,
        "send what scripts ask this server over the network, too, for proxies that must see it, instead of answering at once",
    ),
    setting(
        "mail.allowed_hosts",
        List,
        None,
        None,
        "HOST or HOST:PORT of mail servers that realms may use, also at private addresses and on this machine",
    ),
    setting(
        "mail.public_hosts",
        Switch,
        Some("true"),
        None,
        "whether realms may use all other mail servers with public addresses",
    ),
    setting("mail.ca", Text, None, None, "PEM file: CAs of mail servers, beside those that the system trusts"),
    setting(
        "directories.allowed_hosts",
        List,
        None,
        None,
        "HOST or HOST:PORT of LDAP servers that realms may use, also at private addresses and without encryption",
    ),
    setting(
        "directories.public_hosts",
        Switch,
        Some("true"),
        None,
        "whether realms may use all other LDAP servers with public addresses, with encryption",
    ),
    setting("directories.ca", Text, None, None, "PEM file: CAs of LDAP servers, beside those that the system trusts"),
    setting("audit.enabled", Switch, Some("true"), None, "record what happens in AM's audit topics"),
    setting(
        "audit.topics",
        List,
        Some("activity,authentication,config"),
        None,
        "which topics: `access` (every request), `activity` (users, groups, sessions), `authentication`, `config`",
    ),
    setting(
        "audit.access_share",
        Text,
        Some("all"),
        None,
        "how many requests, if `access` is among the topics: `all`, `none` or a share such as `2.5%`",
    ),
    setting(
        "audit.directory",
        Text,
        None,
        None,
        "directory of the files <topic>.audit.json, one JSON object a line; unset: <data_dir>.audit",
    ),
    setting("audit.stdout", Switch, Some("false"), None, "write the same lines to standard output as well"),
    setting(
        "audit.max_file_bytes",
        Number,
        Some("104857600"),
        None,
        "bytes from which a file is put aside under the number 1, those with numbers moving up",
    ),
    setting("audit.max_files", Number, Some("10"), None, "files of a topic that are kept beside the newest"),
    setting(
        "audit.fsync",
        Switch,
        Some("false"),
        None,
        "flush to the disk after each batch of events: then a crash of the machine loses none that was written",
    ),
    setting(
        "audit.when_full",
        Text,
        Some("drop"),
        None,
        "when too many events wait: `drop` (counted in /metrics), or `refuse` what cannot be recorded with 503",
    ),
    setting("audit.queue", Number, Some("8192"), None, "events that may wait to be written"),
    setting(
        "audit.whitelist",
        List,
        None,
        None,
        "fields that are written beyond the defaults, e.g. `/access/http/request/headers/x-trace-id`",
    ),
    setting(
        "audit.blacklist",
        List,
        None,
        None,
        "fields that are not written, e.g. `/access/http/request/headers/user-agent`",
    ),
    setting(
        "backups.place",
        Text,
        None,
        None,
        "folder, or s3://BUCKET/PREFIX, to which the leader writes backups; unset: no scheduled backups",
    ),
    setting("backups.every", Text, Some("1d"), None, "time between two backups, such as `15m`, `6h` or `1d`"),
    setting("backups.at", Text, Some("02:00"), None, "time of day (UTC) from which these periods are counted"),
    setting("backups.keep", Number, Some("7"), None, "newest backups that are kept; 0: all, nothing is removed"),
    setting("backups.keep_days", Number, Some("30"), None, "days of which the last backup is kept, too"),
    setting("backups.endpoint", Text, None, None, "URL of an S3-compatible store; unset: Amazon S3"),
    setting("backups.region", Text, Some("us-east-1"), None, "region of the bucket"),
    setting("backups.access_key_id", Text, None, None, "id of the access key for the bucket"),
    setting("backups.secret_access_key", Secret, None, None, "secret of that key"),
    setting("backups.ca", Text, None, None, "PEM file: CAs of the store, beside those that the system trusts"),
    setting(
        "backups.plaintext",
        Switch,
        Some("false"),
        None,
        "whether backups may travel to another machine by http, without encryption",
    ),
    setting(
        "traces.endpoint",
        Text,
        None,
        None,
        "URL of a collector for OTLP over HTTP, such as http://collector:4318; unset: no traces",
    ),
    setting(
        "traces.share",
        Text,
        Some("1%"),
        None,
        "requests that are traced: `all`, `none` or a share such as `2.5%`",
    ),
    setting(
        "traces.trusted_callers",
        List,
        None,
        None,
        "addresses or networks of callers whose `traceparent` is followed, with their decision to record or not",
    ),
    setting("traces.per_second", Number, Some("100"), None, "requests that a node traces in a second, at most"),
    setting("traces.service_name", Text, Some("quorate"), None, "`service.name` of the spans"),
    setting("traces.headers", Secret, None, None, "headers for the collector: NAME=VALUE, separated by commas"),
    setting("traces.ca", Text, None, None, "PEM file: CAs of the collector, beside those that the system trusts"),
    setting("raft.heartbeat_ms", Number, Some("100"), None, "ms between two heartbeats of the leader"),
    setting(
        "raft.election_timeout_min_ms",
        Number,
        Some("300"),
        None,
        "ms of silence, beyond the maximum, after which a follower stands for election, at least",
    ),
    setting(
        "raft.election_timeout_max_ms",
        Number,
        Some("600"),
        None,
        "ms that a leader is trusted after it was last heard, and the most that is waited beyond",
    ),
    setting(
        "limits.max_inflight_proposals",
        Number,
        Some("8192"),
        None,
        "changes that may wait for the cluster at once; more are answered 503",
    ),
    setting("limits.form_bytes", Number, Some("65536"), None, "largest form body, bytes"),
    setting("limits.json_bytes", Number, Some("4194304"), None, "largest JSON body, bytes"),
    setting(
        "limits.request_head_ms",
        Number,
        Some("5000"),
        None,
        "ms for a client to send a request head, and for a TLS handshake",
    ),
    setting(
        "limits.stall_ms",
        Number,
        Some("10000"),
        None,
        "ms that a client may fall behind with sending a body or reading an answer; 240 bytes a second keep it in time",
    ),
    setting(
        "limits.connections",
        Number,
        Some("0"),
        None,
        "open HTTP connections, before those idle longest are closed; 0: 10000, or fewer if the limit of open files is low",
    ),
    setting(
        "attempts.per_account_and_address",
        Number,
        Some("5"),
        None,
        "wrong passwords or secrets for one account from one address that begin a pause; 0: any number",
    ),
    setting(
        "attempts.per_address",
        Number,
        Some("100"),
        None,
        "wrong passwords or secrets from one address, for whatever accounts, that begin a pause; 0: any number",
    ),
    setting(
        "attempts.per_account",
        Number,
        Some("100"),
        None,
        "wrong passwords for one user, from wherever, that begin a pause; amAdmin, agents and clients have none; 0: any number",
    ),
    setting("attempts.window_seconds", Number, Some("300"), None, "s over which the first two are added up"),
    setting("attempts.account_window_seconds", Number, Some("3600"), None, "s over which the third is added up"),
    setting(
        "attempts.pause_seconds",
        Number,
        Some("300"),
        None,
        "s for which wrong passwords are turned away then, and right ones of callers that the account does not know",
    ),
];

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn keys_and_variables_are_unique_and_tables_come_last() {
        let mut names = BTreeSet::new();
        for setting in SETTINGS {
            assert!(names.insert(setting.variable()), "{} twice", setting.key);
            if setting.shape == Shape::Secret {
                assert!(names.insert(format!("{}_FILE", setting.variable())), "{}_FILE twice", setting.key);
            }
        }
        let first_table = SETTINGS.iter().position(|setting| setting.key.contains('.')).unwrap();
        assert!(SETTINGS[first_table..].iter().all(|setting| setting.key.contains('.')));
        let mut tables: Vec<&str> =
            SETTINGS[first_table..].iter().map(|setting| setting.key.split('.').next().unwrap()).collect();
        tables.dedup();
        let distinct: BTreeSet<_> = tables.iter().collect();
        assert_eq!(distinct.len(), tables.len(), "a table is torn apart");
    }
}

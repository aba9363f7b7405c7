//! Targets of log lines, such as `quorate::oauth2`. Operators filter by them, so they stay the same when code moves.
//!
//! A module that has moved keeps its *original path* ([`MOVED`]). Its target is that path without the folder
//! ([`FOLDERS`]). A filter may name the target, the original path or today's module.

use std::borrow::Cow;

/// Modules that log and have moved, with their original paths. The longest match applies.
const MOVED: &[(&str, &str)] = &[
    ("quorate::server::backchannel_logout", "quorate::server::notices"),
    ("quorate::server::serve::background", "quorate::server::serve"),
    ("quorate::server::serve::ports", "quorate::server::serve"),
    ("quorate::server::serve::setup", "quorate::server::serve"),
    ("quorate::server::serve::shutdown", "quorate::server::serve"),
    ("quorate_app::app", "quorate::app"),
    ("quorate_app::audit", "quorate::audit"),
    ("quorate_app::bootstrap", "quorate::server::bootstrap"),
    ("quorate_app::identity", "quorate::identity"),
    ("quorate_authn", "quorate::authn"),
    ("quorate_cluster::auto_membership", "quorate_cluster::turnover"),
    ("quorate_cluster::disk_space", "quorate_cluster::room"),
    ("quorate_cluster::connection", "quorate_cluster::peers"),
    ("quorate_cluster::fast_failover", "quorate_cluster::succession"),
    ("quorate_cluster::maintenance", "quorate_cluster::upkeep"),
    ("quorate_crest", "quorate::crest"),
    ("quorate_crypto", "quorate::crypto"),
    ("quorate_decisions", "quorate::decisions"),
    ("quorate_enforcement::authzen", "quorate::api::authzen"),
    ("quorate_enforcement::microservices", "quorate::api::microservices"),
    ("quorate_enforcement::signals", "quorate::api::signals"),
    ("quorate_js", "quorate::javascript"),
    ("quorate_oauth2", "quorate::api::oauth2"),
    ("quorate_oauth2::authorization", "quorate::api::oauth2"),
    ("quorate_oauth2::client_auth", "quorate::api::oauth2::authenticate"),
    ("quorate_oauth2::cors", "quorate::api::cors"),
    ("quorate_oauth2::endpoints", "quorate::api::oauth2"),
    ("quorate_oauth2::oidc", "quorate::api::oauth2"),
    ("quorate_oauth2::scope::audience", "quorate::api::oauth2::audience"),
    ("quorate_oauth2::tokens", "quorate::api::oauth2"),
    ("quorate_oauth2::uma", "quorate::api::uma"),
    ("quorate_outbound", "quorate::app"),
    ("quorate_outbound::ldap", "quorate::app::directory"),
    ("quorate_outbound::tls::roots", "quorate::server::config::tls::roots"),
    ("quorate_pages", "quorate::pages"),
    ("quorate_rest", "quorate::api::rest"),
    ("quorate_rest::registration", "quorate::api::oauth2::register"),
    ("quorate_rest::registration::script", "quorate::api::oauth2::scripts::registration"),
    ("quorate_rest_apis", "quorate::api::rest"),
    ("quorate_rest_authn", "quorate::api::rest"),
    ("quorate_rest_users", "quorate::api::rest"),
    ("quorate_scripts", "quorate::scripts"),
    ("quorate_state", "quorate::state"),
    ("quorate_tokens", "quorate::api::oauth2"),
    ("quorate_tokens::response", "quorate::api::oauth2::answer"),
    ("quorate_tokens::settings", "quorate::api::oauth2"),
    ("quorate_web", "quorate::api::browser"),
    ("quorate_web::login::social_login", "quorate::api::browser::login::elsewhere"),
];

/// Crates that were split from another, with their former paths. A filter on the former path also selects the crate.
const SPLIT: &[(&str, &str)] = &[
    ("quorate_rest_users", "quorate_rest"),
    ("quorate_scripts", "quorate_app::scripts"),
    ("quorate_state", "quorate_app::state"),
    ("quorate_tokens", "quorate_oauth2"),
];

/// Folders of original paths that targets leave out, with what is in them.
const FOLDERS: [(&str, &[&str]); 6] = [
    ("server", &["bootstrap", "cli", "config", "http", "node", "operate", "recovery", "serve"]),
    ("api", &["authzen", "cors", "oauth2", "rest"]),
    ("authn", &["attempts"]),
    ("identity", &["base_url", "caller", "origin", "realms", "sessions", "transactions"]),
    ("crypto", &["keys", "passwords", "secrets"]),
    ("state", &["actors", "consensus", "views"]),
];

/// Prefix of the server's targets.
const PREFIX: &str = "quorate::";

/// Returns the target of lines that come from `module`.
pub fn of(module: &str) -> Cow<'_, str> {
    let path = original(module);
    let inner = path.strip_prefix(PREFIX).and_then(|path| {
        let (folder, inner) = path.split_once("::")?;
        let (_, parts) = FOLDERS.into_iter().find(|(known, _)| *known == folder)?;
        parts.contains(&inner.split("::").next()?).then(|| format!("{PREFIX}{inner}"))
    });
    inner.map_or(path, Cow::Owned)
}

/// Returns a filter on today's modules that lets the same lines pass as `filter` does on targets.
pub fn modules(filter: &str) -> String {
    let directives: Vec<Directive> = filter.split(',').map(Directive::parse).collect();
    let mut added = Vec::new();
    // Directives that name something inside a moved module.
    for directive in &directives {
        for (module, path) in MOVED.iter().chain(SPLIT) {
            if let Some(inside) = directive.target.strip_prefix(path).filter(|inside| inside.starts_with("::")) {
                added.push(format!("{module}{inside}{}", directive.rest));
            }
        }
    }
    // Each moved module gets its own level, so that it does not inherit that of its new parent.
    for (module, path) in MOVED {
        let former = former(module);
        let names = [*module, *path, former.as_str()];
        let applies = |directive: &&Directive| names.iter().any(|name| name.starts_with(&directive.target));
        let (on_spans, plain): (Vec<_>, Vec<_>) = directives.iter().filter(applies).partition(|it| it.is_on_span());
        // Today's name of a split crate wins over the former one.
        let specificity = |it: &Directive| (is_in_split_crate(&it.target), it.target.len());
        let most_specific = plain.into_iter().filter(|it| !it.is_empty()).max_by_key(|it| specificity(it));
        added.push(format!("{module}{}", most_specific.map_or("=off", |directive| &directive.rest)));
        let named = on_spans.into_iter().filter(|directive| !directive.target.is_empty());
        added.extend(named.map(|directive| format!("{module}{}", directive.rest)));
    }
    format!("{},{}", with_folders(filter), added.join(","))
}

/// Returns the path that a module had before its crate was split from another.
fn former(module: &str) -> String {
    let moved = SPLIT.iter().find_map(|(name, path)| Some(format!("{path}{}", module.strip_prefix(name)?)));
    moved.unwrap_or_else(|| module.to_owned())
}

fn is_in_split_crate(module: &str) -> bool {
    SPLIT.iter().any(|(name, _)| module.starts_with(name))
}

/// Returns the original path of a module.
fn original(module: &str) -> Cow<'_, str> {
    let moved = MOVED.iter().filter_map(|(parent, path)| {
        let inside = module.strip_prefix(parent).filter(|inside| inside.is_empty() || inside.starts_with("::"))?;
        Some((path, inside))
    });
    let closest = moved.min_by_key(|(_, inside)| inside.len());
    closest.map_or(Cow::Borrowed(module), |(path, inside)| Cow::Owned(format!("{path}{inside}")))
}

/// Replaces the targets in a text by original paths.
fn with_folders(text: &str) -> String {
    let mut parts = text.split(PREFIX);
    let mut paths = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let name = part.split(|c: char| !c.is_alphanumeric() && c != '_').next().unwrap_or_default();
        paths.push_str(PREFIX);
        if let Some((folder, _)) = FOLDERS.iter().find(|(_, parts)| parts.contains(&name)) {
            paths.push_str(folder);
            paths.push_str("::");
        }
        paths.push_str(part);
    }
    paths
}

/// One directive of a filter: `target[span]=level`, of which each part is optional.
struct Directive {
    /// The target as an original path; empty for all.
    target: String,
    /// Span and level, as they follow a target.
    rest: String,
}

impl Directive {
    fn parse(text: &str) -> Self {
        let text = text.trim();
        if !text.is_empty() && text.parse::<tracing::level_filters::LevelFilter>().is_ok() {
            return Self { target: String::new(), rest: format!("={text}") };
        }
        let (target, rest) = text.split_at(text.find(['[', '=']).unwrap_or(text.len()));
        Self { target: with_folders(target), rest: rest.to_owned() }
    }

    fn is_on_span(&self) -> bool {
        self.rest.starts_with('[')
    }

    fn is_empty(&self) -> bool {
        self.target.is_empty() && self.rest.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;
    use tracing::Level;
    use tracing_subscriber::{EnvFilter, filter::Targets};

    #[test]
    fn targets_stay_when_modules_move() {
        for (module, target) in [
            ("quorate_tokens::error", "quorate::oauth2::error"),
            ("quorate_oauth2::endpoints::backchannel::worker", "quorate::oauth2::backchannel::worker"),
            ("quorate_oauth2::uma::grant", "quorate::api::uma::grant"),
            ("quorate_rest::registration::quota", "quorate::oauth2::register::quota"),
            ("quorate::server::serve", "quorate::serve"),
            ("quorate::server::serve::shutdown", "quorate::serve"),
            ("quorate_outbound::ldap::pool", "quorate::app::directory::pool"),
            ("quorate_scripts::run", "quorate::scripts::run"),
            ("quorate_authn::attempts", "quorate::attempts"),
            ("quorate_authn::lockout", "quorate::authn::lockout"),
            ("quorate::decision", "quorate::decision"),
            ("quorate_cluster::auto_membership", "quorate_cluster::turnover"),
            ("quorate", "quorate"),
            ("openraft::core", "openraft::core"),
        ] {
            assert_eq!(of(module), target);
        }
    }

    #[test]
    fn filters_select_modules_by_their_targets() {
        for (filter, module, passes) in [
            ("info,quorate::oauth2=debug", "quorate_tokens::error", true),
            ("info,quorate::oauth2=debug", "quorate_rest::registration::quota", true),
            ("info,quorate::oauth2=debug", "quorate_oauth2::uma::grant", false),
            ("info,quorate::oauth2=debug", "quorate_rest_users::users", false),
            ("quorate::oauth2=debug", "quorate_oauth2::uma::grant", false),
            ("quorate::oauth2::backchannel=debug", "quorate_oauth2::endpoints::backchannel::worker", true),
            ("quorate::oauth2::backchannel=debug", "quorate_oauth2::endpoints::token", false),
            ("quorate::oauth2::backchannel=off,debug", "quorate_oauth2::endpoints::backchannel", false),
            ("quorate::oauth2::backchannel=off,debug", "quorate_oauth2::endpoints::token", true),
            ("quorate::serve=debug", "quorate::server::serve", true),
            ("quorate::attempts", "quorate_authn::attempts", true),
            ("quorate=debug,quorate::api::rest=off", "quorate_rest_users::users", false),
            ("quorate=debug,quorate::api::rest=off", "quorate_state::views", true),
            ("quorate::api=debug", "quorate_web::login", true),
            ("info,quorate_cluster::turnover=debug", "quorate_cluster::auto_membership", true),
            ("info,quorate_cluster::turnover=debug", "quorate_cluster::maintenance", false),
            ("info,quorate_cluster=debug", "quorate_cluster::maintenance", true),
            ("info,quorate_oauth2=debug", "quorate_tokens::error", true),
            ("info,quorate_oauth2=debug", "quorate_tokens::settings::client", true),
            ("info,quorate_oauth2=debug,quorate_tokens=info", "quorate_tokens::error", false),
            ("info,quorate::scripts=debug", "quorate_scripts::run", true),
            ("info,quorate_app=debug", "quorate_scripts::run", true),
            ("info,quorate_app=debug,quorate_scripts=info", "quorate_scripts::run", false),
            ("info,quorate_app::scripts::http=debug", "quorate_scripts::http::outgoing", true),
            ("info,quorate_app::scripts::http=debug", "quorate_scripts::run", false),
            ("info,quorate_app::state=debug", "quorate_state::actors", true),
            ("info,quorate_rest=debug", "quorate_rest::registration", true),
            ("info,quorate_rest::users=debug", "quorate_rest_users::users", true),
        ] {
            let targets: Targets = modules(filter).parse().expect("a filter");
            assert_eq!(targets.would_enable(module, &Level::DEBUG), passes, "{filter} for {module}");
        }
        let on_span = modules("info,quorate::oauth2[start]=debug,");
        assert!(on_span.contains(",quorate_oauth2[start]=debug,"), "{on_span}");
        EnvFilter::builder().parse(on_span).expect("a filter");
    }

    /// A module that moves again needs a new entry.
    #[test]
    fn listed_modules_exist() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
        for (module, _) in MOVED {
            let (name, path) = module.split_once("::").unwrap_or((module, "lib"));
            let packages = match name.strip_prefix("quorate_") {
                None => vec![root.clone()],
                Some(name @ ("raft" | "cluster")) => vec![root.join(name)],
                Some(name) => ["foundation", "core", "http", "cli"]
                    .map(|folder| root.join("crates").join(folder).join(name.replace('_', "-")))
                    .to_vec(),
            };
            let file = format!("src/{}.rs", path.replace("::", "/"));

            assert!(packages.iter().any(|package| package.join(&file).is_file()), "{module}");
        }
    }
}

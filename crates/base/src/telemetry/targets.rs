//! Targets of log lines: `quorate::oauth2` for `quorate::api::oauth2`. People filter lines by them, so they keep the names that
//! they had before the code was put in folders, and say what a line is about and not where the code lives.

use std::borrow::Cow;

/// Folders that are left out, with what is in them.
const FOLDERS: [(&str, &[&str]); 6] = [
    ("server", &["bootstrap", "cli", "config", "http", "node", "operate", "recovery", "serve"]),
    ("api", &["authzen", "cors", "oauth2", "rest"]),
    ("authn", &["attempts"]),
    ("identity", &["base_url", "caller", "origin", "realms", "sessions", "transactions"]),
    ("crypto", &["keys", "passwords", "secrets"]),
    ("state", &["actors", "consensus", "views"]),
];

/// Prefix of all our targets.
const OURS: &str = "quorate::";

/// The target of lines that come from `module`.
pub fn of(module: &str) -> Cow<'_, str> {
    let inner = module.strip_prefix(OURS).and_then(|path| {
        let (folder, inner) = path.split_once("::")?;
        let (_, parts) = FOLDERS.into_iter().find(|(known, _)| *known == folder)?;
        parts.contains(&inner.split("::").next()?).then_some(inner)
    });
    inner.map_or(Cow::Borrowed(module), |inner| Cow::Owned(format!("{OURS}{inner}")))
}

/// The directives of a filter with the modules that its targets stand for.
pub fn modules(filter: &str) -> String {
    let mut parts = filter.split(OURS);
    let mut modules = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let name = part.split(|c: char| !c.is_alphanumeric() && c != '_').next().unwrap_or_default();
        let folder = FOLDERS.iter().find(|(_, parts)| parts.contains(&name)).map(|(folder, _)| *folder);
        modules.push_str(OURS);
        if let Some(folder) = folder {
            modules.push_str(folder);
            modules.push_str("::");
        }
        modules.push_str(part);
    }
    modules
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_target_is_its_module_without_the_folder() {
        for (module, target) in [
            ("quorate::api::oauth2::error", "quorate::oauth2::error"),
            ("quorate::server::serve", "quorate::serve"),
            ("quorate::authn::attempts", "quorate::attempts"),
            ("quorate::authn::lockout", "quorate::authn::lockout"),
            ("quorate::decision", "quorate::decision"),
            ("quorate", "quorate"),
            ("openraft::core", "openraft::core"),
        ] {
            assert_eq!(of(module), target);
            assert_eq!(modules(target), module);
        }
        let filter = "info,quorate::oauth2=debug,quorate::serve[start]=warn,quorate=info,quorate::api::rest=off";
        let expected =
            "info,quorate::api::oauth2=debug,quorate::server::serve[start]=warn,quorate=info,quorate::api::rest=off";
        assert_eq!(modules(filter), expected);
    }

    /// A folder that gets another module, or loses one, is noticed.
    #[test]
    fn what_is_listed_exists() {
        let src = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
        for (folder, parts) in FOLDERS {
            for part in parts {
                assert!(src.join(folder).join(format!("{part}.rs")).is_file(), "{folder}/{part}");
            }
        }
    }
}

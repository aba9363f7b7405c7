//! Names the object that a warning of the server is about.

use crate::transfer::{KINDS, report::printable};
use quorate_base::text::percent;

/// Returns the words for the object at a REST path, such as `client orders in realm /alpha`.
pub(super) fn object_at(target: &str) -> String {
    let path = target.split('?').next().unwrap_or_default().trim_start_matches("/json");
    let Some(mut rest) = path.strip_prefix("/realms/root/") else { return path.to_owned() };

    let mut realm = String::new();
    while let Some((name, below)) = rest.strip_prefix("realms/").and_then(|rest| rest.split_once('/')) {
        realm = format!("{realm}/{name}");
        rest = below;
    }

    let named = rest.rsplit_once('/').and_then(|(collection, name)| {
        let collection = if collection == "clients" { "realm-config/agents/OAuth2Client" } else { collection };
        let kind = KINDS
            .iter()
            .find(|kind| kind.path.replace("{type}", kind.fixed_subtype().unwrap_or_default()) == collection)?;

        Some(format!("{} {name}", kind.declared_as.map_or(kind.name, |declared| declared.noun())))
    });

    let object = named.unwrap_or_else(|| rest.to_owned());
    let text = if realm.is_empty() { object } else { format!("{object} in realm {realm}") };
    printable(&String::from_utf8_lossy(&percent::decode_all(&text)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_object_is_named_as_in_its_file() {
        for (target, expected) in [
            ("/json/realms/root/apis/stock?fileVersion=2", "API stock"),
            (
                "/json/realms/root/realms/a/realms/b/realm-config/agents/OAuth2Client/my%20shop",
                "client my shop in realm /a/b",
            ),
            ("/json/realms/root/realm-config/authentication", "realm-config/authentication"),
        ] {
            assert_eq!(object_at(target), expected);
        }
    }
}

//! Prints proposed clients and bindings as additions to a file.

use crate::{
    api::file_text::{one_line, scalar},
    transfer::{placeholders, report::printable},
};
use serde::Deserialize;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

/// A new client, and the binding that identifies it.
#[derive(Deserialize)]
pub(super) struct ProposedBinding {
    issuer: String,
    client: String,
    claims: BTreeMap<String, String>,
}

/// Returns the lines to add, after a heading; nothing without bindings.
pub(super) fn additions(bindings: &[ProposedBinding]) -> String {
    if bindings.is_empty() {
        return String::new();
    }

    let clients: BTreeSet<&str> = bindings.iter().map(|binding| &*binding.client).collect();
    let mut by_issuer = BTreeMap::<&str, BTreeSet<String>>::new();
    for ProposedBinding { issuer, client, claims } in bindings {
        // Whoever registers an application at the issuer chooses its claims, which must not become placeholders.
        let mut claims = json!(claims);
        placeholders::escape(&mut claims);

        let line = format!("{{client: {}, claims: {}}}", scalar(client), one_line(&claims, scalar));
        by_issuer.entry(issuer).or_default().insert(line);
    }

    let mut lines = vec![
        String::new(),
        "# Add these to the file that declares the workload issuer, and apply it before the rules.".to_owned(),
        "# Do not apply them alone: that would remove the issuer's other bindings.".to_owned(),
        "clients:".to_owned(),
    ];
    lines.extend(clients.into_iter().map(|client| format!("  {}: {{type: service}}", scalar(client))));

    lines.push("workloadIssuers:".to_owned());
    for (issuer, own) in by_issuer {
        lines.extend([format!("  {}:", scalar(issuer)), "    clients:".to_owned()]);
        lines.extend(own.into_iter().map(|line| format!("      - {line}")));
    }

    lines.iter().map(|line| format!("{}\n", printable(line))).collect()
}

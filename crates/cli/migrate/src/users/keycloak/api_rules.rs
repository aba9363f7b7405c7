//! The rules of declared APIs that stand for Keycloak's scopes. A client that loses such a scope loses it in these rules too.

use super::{
    client::{ImportedClient, OPENID},
    client_records::Source,
    target::Target,
};
use crate::users::json::{list, text};
use quorate_base::text::percent;
use quorate_commands::{
    admin::{Expected, Unreachable},
    transfer::report::{Entry, Verdict},
};
use quorate_policy::api::audience_key;
use quorate_tokens::keycloak::mapper::Mapper;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// Pairs of a client and a scope that no longer addresses its tokens to an audience, by that audience.
#[derive(Default)]
pub(crate) struct LostScopes(BTreeMap<String, BTreeSet<(String, String)>>);

/// Returns the audiences that scopes add by these `protocolMappers`, each with its scope.
fn addressed(rows: &Value) -> BTreeSet<(String, String)> {
    let mappers: Vec<Mapper> = list(rows).iter().filter_map(|row| text(row).parse().ok()).collect();
    let audiences = mappers.iter().filter_map(Mapper::scope_audience);

    audiences.map(|(audience, scope)| (audience.to_owned(), scope.to_owned())).collect()
}

impl LostScopes {
    /// Notes what `client` loses of its `former` mappers, and what it has lost in Keycloak since the `recorded` import.
    /// It need not have had a mapper for the latter, because an import adds none to a client that exists.
    pub(super) fn note(&mut self, client: &ImportedClient, former: &Value, recorded: Option<&Source>, source: &Source) {
        let former = addressed(former);
        let kept = addressed(client.get(OPENID, "protocolMappers"));
        let withdrawn = recorded.into_iter().flat_map(|recorded| recorded.audiences.difference(&source.audiences));

        for (audience, scope) in former.difference(&kept).chain(withdrawn) {
            self.0.entry(audience.clone()).or_default().insert((client.id.clone(), scope.clone()));
        }
    }

    /// Removes the scopes from the rules, and returns an entry for each API that had any.
    pub fn withdraw(self, target: &mut Target<'_>) -> Result<Vec<Entry>, Unreachable> {
        let mut entries = Vec::new();

        for (audience, lost) in self.0 {
            let Some(mut api) = target.api_for(&audience)? else { continue };
            let removed = remove_from(&mut api, &lost).join(", ");
            if removed.is_empty() {
                continue;
            }

            let (verdict, note) = match target.replace_api(&api)? {
                Ok(()) => (Verdict::Updated, format!("its rules lose {removed}: remove that from its file too")),
                Err(cause) => (Verdict::Failed, format!("its rules still grant {removed}: remove that ({cause})")),
            };
            let object = format!("API {}", text(&api["name"]));
            entries.push(Entry { realm: target.realm.to_owned(), object, verdict, notes: vec![note] });
        }
        Ok(entries)
    }
}

/// Removes each client's scope from the rules of an API. Returns what it has removed, for the report.
fn remove_from(api: &mut Value, lost: &BTreeSet<(String, String)>) -> Vec<String> {
    let Some(rules) = api["access"].as_array_mut() else { return Vec::new() };
    let mut removed = Vec::new();

    for (client, scope) in lost {
        let mut was_granted = false;
        for rule in rules.iter_mut().filter(|rule| rule["client"] == *client) {
            let Some(scopes) = rule["scopes"].as_array_mut() else { continue };
            was_granted |= scopes.contains(&json!(scope));
            scopes.retain(|other| other != scope);
        }
        removed.extend(was_granted.then(|| format!("{scope} for {client}")));
    }

    rules.retain(|rule| !list(&rule["scopes"]).is_empty());
    removed
}

impl Target<'_> {
    /// Returns the declared API with this name or resource indicator.
    pub(super) fn api_for(&mut self, audience: &str) -> Result<Option<Value>, Unreachable> {
        let key = json!(audience_key(audience));
        let filter = format!("name eq {key} or resources eq {key} or resources eq {}", json!(audience));
        let found = self.read(&format!("apis?_queryFilter={}", percent::encode(&filter)))?;

        Ok(list(&found["result"]).first().cloned())
    }

    /// Writes an API back, unless it has changed since it was read. The inner error is the server's message.
    fn replace_api(&mut self, api: &Value) -> Result<Result<(), String>, Unreachable> {
        if self.dry_run {
            return Ok(Ok(()));
        }
        let path = format!("apis/{}", percent::encode(text(&api["name"])));
        let reply = self.send_if("PUT", &path, Some(api), &Expected::Revision(text(&api["_rev"]).to_owned()))?;

        Ok(if reply.is_ok() { Ok(()) } else { Err(reply.message()) })
    }
}

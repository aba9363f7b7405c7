//! The fields of a client that a file must not empty by omitting them, because they are credentials, or
//! because its owners could not restore their values.

use super::{
    Manager, Ownable,
    addresses::Address,
    client_attributes::{self, Attribute},
    client_limits::is_loopback,
};
use quorate_app::{
    identity::agent_secret::VERIFIER,
    state::{
        holds::{self, OF_CLIENTS},
        owners,
        views::Entry,
    },
};
use quorate_crest::Call;
use quorate_files::clients::{defaults::WITHOUT_FIELD, keys, table::ATTRIBUTES};
use serde_json::Value;

/// Returns their names in the short form. Inherited values do not count, because an omission keeps them. The
/// held attributes that a type would set follow.
pub(crate) fn of_client(call: &Call<'_>, client: &Entry) -> Vec<&'static str> {
    let stored = client.json();
    let mut fields = Vec::from_iter(stored.get(VERIFIER).map(|_| "secret"));

    for (field, (section, name)) in ATTRIBUTES {
        let value = &stored[section][name];
        let mut entries = value.as_array().into_iter().flatten().filter_map(Value::as_str);

        let is_protected = match client_attributes::of(name) {
            Attribute::Choices(is_allowed) => !entries.all(is_allowed),
            Attribute::Origins => entries.any(|origin| is_beyond_owners(call, client, origin)),
            Attribute::Privilege | Attribute::Key => is_set(value),
            Attribute::Free | Attribute::Restriction(_) | Attribute::Uris => false,
        };
        fields.extend(is_protected.then_some(field));
    }
    fields.extend(stored.as_object().is_some_and(keys::are_required).then_some("keys"));
    fields.dedup();

    if holds::are_recorded(stored) {
        let held = holds::listed(OF_CLIENTS, stored, call.app.format_level());
        fields.extend(WITHOUT_FIELD.into_iter().map(|(_, name)| name).filter(|name| held.contains_key(*name)));
    }
    fields
}

fn is_set(value: &Value) -> bool {
    !value.is_null() && value != "" && *value != false && !value.as_array().is_some_and(Vec::is_empty)
}

/// Whether a client has owners, and none of them has the host of an origin.
fn is_beyond_owners(call: &Call<'_>, client: &Entry, origin: &str) -> bool {
    let listed = owners::of(client);
    if listed.is_empty() || is_loopback(origin) {
        return false;
    }

    let owning = Manager::unlimited(call, Ownable::Client).teams_among(&listed);
    let of_realm = owners::teams(call.app.views(), call.realm);

    Address::of_url(origin).is_none_or(|address| !owning.iter().any(|team| address.belongs_to(team, &of_realm)))
}

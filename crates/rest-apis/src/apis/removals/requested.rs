//! Reads the rules that access requests have added. The requests depend on the writes of APIs, so this does not use their code.

use quorate_crest::Call;
use quorate_policy::api::{AccessRule, Api};
use quorate_raft::Kind;
use quorate_rest::ownership::Ownable;
use serde::Deserialize;

/// The part of a stored access request that matters here.
#[derive(Deserialize)]
struct Request {
    status: String,
    rule: AccessRule,
}

/// Returns the rules that an API has exactly as an approved request does.
pub(super) fn rules_of(call: &Call<'_>, api: &Api) -> Vec<AccessRule> {
    let key = Ownable::Api.key(call.realm, &api.name);
    let rows = call.app.rows(call.realm, Kind::AccessRequest);

    let of_api = rows.iter().filter(|row| row.entry.document.references.contains(&key));
    let requests = of_api.filter_map(|row| row.entry.glance(|json| Request::deserialize(json).ok()));
    let approved = requests.filter(|request| request.status == "approved").map(|request| request.rule);

    approved.filter(|rule| api.access.contains(rule)).collect()
}

//! Reads the rules that access requests have added. The requests depend on the writes of APIs, so this does not use their code.

use quorate_crest::Call;
use quorate_policy::api::{AccessRule, Api};
use quorate_raft::Kind;
use quorate_rest::ownership::Ownable;
use serde::Deserialize;

/// The part of a stored access request that matters here.
#[derive(Deserialize)]
struct Request {
    status: Status,
    rule: AccessRule,
    decision: Option<Decision>,
}

#[derive(Deserialize, PartialEq)]
#[serde(rename_all = "camelCase")]
enum Status {
    Approved,
    #[serde(other)]
    Other,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Decision {
    #[serde(default)]
    shortened_by_administrator: bool,
}

impl Request {
    /// Whether it is approved, with conditions that no administrator has chosen.
    fn is_approved_as_requested(&self) -> bool {
        self.status == Status::Approved && self.decision.as_ref().is_none_or(|it| !it.shortened_by_administrator)
    }
}

/// Returns the rules that an API has exactly as an approved request does.
pub(super) fn rules_of(call: &Call<'_>, api: &Api) -> Vec<AccessRule> {
    let key = Ownable::Api.key(call.realm, &api.name);
    let rows = call.app.rows(call.realm, Kind::AccessRequest);

    let of_api = rows.iter().filter(|row| row.entry.document.references.contains(&key));
    let requests = of_api.filter_map(|row| row.entry.glance(|json| Request::deserialize(json).ok()));
    let approved = requests.filter(Request::is_approved_as_requested).map(|request| request.rule);

    approved.filter(|rule| api.access.contains(rule)).collect()
}

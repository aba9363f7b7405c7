//! The access rules that stop or start to work when a restriction of clients is written.

use quorate_app::state::references;
use quorate_crest::Call;
use quorate_policy::api::{
    AccessRule, Api,
    comparison::{self, PlannedEffect},
    restriction::Restriction,
};
use quorate_raft::Kind;

/// Returns who gains and loses which scopes if the restriction `name` becomes `next`, or is deleted.
pub(super) fn of_write(call: &Call<'_>, name: &str, next: Option<&Restriction>) -> Vec<PlannedEffect> {
    let views = call.app.views();
    let now = views.now().unix_millis().cast_signed();

    let published = views.restrictions(call.realm);
    let mut before: Vec<&Restriction> = published.all().map(|it| &it.stored.restriction).collect();
    let mut after: Vec<&Restriction> = before.iter().copied().filter(|it| *it.name != *name).chain(next).collect();
    before.retain(|restriction| !restriction.has_expired(now));
    after.retain(|restriction| !restriction.has_expired(now));

    let mut effects = Vec::new();
    for declared in
        call.app.rows(call.realm, Kind::Api).iter().filter_map(|row| views.apis.with_id(call.realm, &row.id))
    {
        let former = working_rules(&declared.api, &before);
        let remaining = working_rules(&declared.api, &after);

        if former != remaining {
            let with = |access| references::shown(views, call.realm, &Api { access, ..Api::clone(&declared.api) });
            effects.extend(comparison::apis(Some(&with(former)), Some(&with(remaining)), now).effects());
        }
    }
    effects
}

/// Returns the rules of an API whose clients none of the `restrictions` denies there.
fn working_rules(api: &Api, restrictions: &[&Restriction]) -> Vec<AccessRule> {
    let applies =
        |it: &&&Restriction| it.apis.is_empty() || it.apis.iter().any(|name| name.eq_ignore_ascii_case(&api.name));
    let denied: Vec<&str> = restrictions.iter().filter(applies).flat_map(|it| &it.clients).map(|id| &**id).collect();

    api.access.iter().filter(|rule| rule.named_client().is_none_or(|id| !denied.contains(&id))).cloned().collect()
}

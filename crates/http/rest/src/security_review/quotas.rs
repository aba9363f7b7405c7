//! Findings about realms that are near a quota.

use quorate_app::app::{AppState, memory::QuotaUse, site::Finding};
use quorate_raft::RealmPath;

/// Part of a quota from which it is reported. The alert `QuorateRealmNearlyFull` has the same threshold.
const NEARLY_FULL: f64 = 0.8;

pub(super) fn findings(app: &AppState, realm: &RealmPath) -> Vec<Finding> {
    let finding = |quota: QuotaUse| Finding {
        setting: "limits.realm_bytes",
        realm: Some(realm.to_string()),
        risk: format!(
            "The realm uses {:.0} % of its quota `{}`: {} of {} KiB. At the quota, writes that add data get 503.",
            quota.ratio() * 100.0,
            quota.name,
            quota.bytes >> 10,
            quota.allowance >> 10
        ),
        fix: "Delete what the realm does not need, or shorten the lifetimes of its tokens and sessions. Otherwise raise \
              limits.realm_bytes if it is set, or else limits.state_bytes.",
    };

    app.quota_use(realm).into_iter().filter(|quota| quota.ratio() > NEARLY_FULL).map(finding).collect()
}

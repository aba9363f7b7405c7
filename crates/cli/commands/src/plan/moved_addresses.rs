//! An address that the files give to another API, as when an API is renamed. The new API cannot take it while the old one has
//! it, and the server does not let the old one give it up if an open API around it would get its requests.

use crate::{
    admin::{Session, Unreachable},
    transfer::{Item, declarations::Version},
};
use quorate_crest::Object;
use quorate_files::ObjectKind;
use quorate_policy::api::{Api, Enforcement};
use serde_json::Value;

/// Lets the trial delete or move `giver`, which the server has as `stored`, if other APIs among `items` take addresses from it
/// and all its addresses stay enforced. Returns whether it has done so.
///
/// It puts the API in report mode. That opens nothing: the trial is committed only if all of `items` have been written.
///
/// # Errors
/// If the server does not respond.
pub(super) fn release(
    session: &mut Session,
    items: &[Item],
    giver: &Item,
    stored: &Object,
    version: Version,
) -> Result<bool, Unreachable> {
    let Some(former) = enforcing(giver, stored) else { return Ok(false) };

    let successors: Vec<Api> = items.iter().filter_map(|item| enforcing(item, &item.body)).collect();
    let takers: Option<Vec<&Api>> = (former.gateway.addresses())
        .map(|address| successors.iter().find(|api| api.gateway.addresses().any(|own| own == address)))
        .collect();
    if takers.is_none_or(|takers| takers.iter().all(|api| api.name == former.name)) {
        return Ok(false);
    }

    let mut reporting = stored.clone();
    reporting.insert("enforcement".to_owned(), "report".into());

    // If the server rejects this, the deletion or the move fails and says why.
    let reply =
        session.send("PUT", &version.added_to(giver.path()), giver.kind.version, Some(&Value::Object(reporting)))?;
    Ok(reply.is_ok())
}

/// Returns the API that an item declares with this body, if it is one that enforces its rules.
fn enforcing(item: &Item, body: &Object) -> Option<Api> {
    if !item.kind.is(ObjectKind::Api) {
        return None;
    }

    let api = Api::parse_in_file(&item.id, &Value::Object(body.clone())).ok()?;
    (api.gateway.enforcement == Enforcement::Enforce).then_some(api)
}

//! The parameter `reusedNames`: a write from a file grants nothing new under a [name that has had another
//! holder](ReusedName). Every resource that names users or groups passes its names to [`check`].

use crate::{Call, Error};
use quorate_app::state::{
    policy_identities,
    principal::name_of,
    references::{self, Referrer},
    reused_names::ReusedName,
};
use quorate_policy::{error::excerpt, model::Policy, subject::SubjectTree};
use quorate_raft::Kind;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::HashSet;

/// Name of the parameter, and of the member of the error's `detail` that lists each [`Holder`].
pub const PARAMETER: &str = "reusedNames";

/// Value with which a write fails for a reused name. It is the default in a trial.
pub const REJECT: &str = "reject";

/// Value with which a file means the present holders.
pub const ACCEPT: &str = "accept";

/// Maximum number of names in the message of the error.
const MAX_NAMED: usize = 10;

/// The present holder of a rejected name.
#[derive(Debug, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Holder {
    /// A user, by id.
    User(String),
    /// A group, by id.
    Group(String),
}

/// Whether the content of a request is that of a file.
pub fn is_of_file(call: &Call<'_>) -> bool {
    // The plan of one write also runs on a copy, and must treat its content as that write would.
    let is_trial_of_files = call.app.passwords().is_trial() && call.params.get("_action") != Some("plan");

    call.params.get(PARAMETER).is_some() || is_trial_of_files
}

/// Returns the reused names in the entries that a file has `written`. An entry that is `stored` already grants nothing new.
pub fn in_new_entries<T: Referrer + PartialEq>(call: &Call<'_>, written: &[T], stored: &[T]) -> Vec<ReusedName> {
    if !is_of_file(call) {
        return Vec::new();
    }

    let views = call.app.views();
    let mut shown = None;
    let mut reused = Vec::new();

    for entry in written {
        let mut names = Vec::new();
        entry.clone().replace_references(&mut |kind, name| {
            names.extend(ReusedName::find(views, call.realm, kind, name));
            name.to_owned()
        });
        if names.is_empty() {
            continue;
        }

        let shown = shown.get_or_insert_with(|| folded(references::shown(views, call.realm, &stored.to_vec())));
        if !shown.contains(&folded(entry.clone())) {
            reused.append(&mut names);
        }
    }
    reused
}

/// Returns the reused names under which the file of a policy gives their present holders more than `former` does.
pub fn in_policy(call: &Call<'_>, policy: &Policy, former: Option<&Value>) -> Vec<ReusedName> {
    if !is_of_file(call) {
        return Vec::new();
    }

    let views = call.app.views();
    let new_grantees = |former: Option<&Value>| policy_identities::new_grantees(views, call.realm, policy, former);
    let mut grantees = new_grantees(former);

    // A name that the stored policy has counts too, unless it stays bound to an earlier holder.
    if let Some(former) = former.filter(|former| !Policy::from_stored(former).is_ok_and(|it| covers(&it, policy))) {
        let not_yet_named = new_grantees(Some(&policy_identities::to_rebind(views, call.realm, former)));
        grantees.extend(new_grantees(None).into_iter().filter(|grantee| !not_yet_named.contains(grantee)));
    }

    grantees.iter().filter_map(|key| ReusedName::find(views, &key.realm, key.kind, &name_of(views, key))).collect()
}

/// Whether `next` certainly gives an identity that both policies name no more than `former` does.
fn covers(former: &Policy, next: &Policy) -> bool {
    let mut granted = next.action_values.iter().filter(|(_, is_granted)| **is_granted);
    let has_same_terms = former.subject == next.subject && former.condition == next.condition;
    let was_unconditional = is_list_of_alternatives(&former.subject) && former.condition.is_none();

    (former.active || !next.active)
        && former.application_name == next.application_name
        && next.resources.iter().all(|resource| former.resources.contains(resource))
        && granted.all(|(action, _)| former.action_values.get(action) == Some(&true))
        && (has_same_terms || was_unconditional)
}

/// Whether each identity that a subject names satisfies it alone.
fn is_list_of_alternatives(subject: &SubjectTree) -> bool {
    match subject {
        SubjectTree::And(_) | SubjectTree::Not(_) => false,
        SubjectTree::Or(subjects) => subjects.iter().all(is_list_of_alternatives),
        _ => true,
    }
}

/// Returns an object with its names in lower case.
pub fn folded<T: Referrer>(mut object: T) -> T {
    object.replace_references(&mut |_, name| name.to_lowercase());
    object
}

/// Checks the reused names under which a file grants something new.
///
/// # Errors
/// 400 if there is one, unless the request accepts them.
pub fn check(call: &Call<'_>, mut reused: Vec<ReusedName>) -> Result<(), Error> {
    if reused.is_empty() || call.params.get(PARAMETER) == Some(ACCEPT) {
        return Ok(());
    }

    let mut seen = HashSet::new();
    reused.retain(|name| seen.insert(name.holder.clone()));

    let mut sentences: Vec<String> = reused.iter().take(MAX_NAMED).map(advice).collect();
    if reused.len() > MAX_NAMED {
        sentences.push(format!("There are {} more such names.", reused.len() - MAX_NAMED));
    }

    let holder = |name: &ReusedName| match name.holder.kind {
        Kind::Group => Holder::Group(name.holder.id.to_string()),
        _ => Holder::User(name.holder.id.to_string()),
    };
    let holders: Vec<Holder> = reused.iter().map(holder).collect();
    let names: Vec<&str> = reused.iter().map(|name| name.name.as_str()).collect();
    Err(Error::bad_request(sentences.join(" ")).with_detail(json!({PARAMETER: holders, "names": names})))
}

/// Like [`check`], for a request that may be no file.
///
/// # Errors
/// As [`check`].
pub fn check_if_file(call: &Call<'_>, reused: impl FnOnce() -> Vec<ReusedName>) -> Result<(), Error> {
    if is_of_file(call) { check(call, reused()) } else { Ok(()) }
}

fn advice(reused: &ReusedName) -> String {
    let kind = if reused.holder.kind == Kind::Group { "group" } else { "user" };
    let name = excerpt(&reused.name);
    let id = reused.pinned();

    let cause = if reused.follows_restore {
        format!("The user `{name}` registered after a restore, which may have lost another user with that name")
    } else {
        format!("Another {kind} has had the name `{name}`")
    };

    format!("{cause}. Remove it, or write `{id}` if you mean its present holder.")
}

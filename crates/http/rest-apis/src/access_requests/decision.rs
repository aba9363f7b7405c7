//! Approval and rejection of an access request.

use super::{
    AccessRequest, Status, api_reader, approver, author::Author, find, line, now, stored::Decision, weakening,
};
use crate::apis::{self, Current, removals::Cause};
use quorate_app::{
    audit::topic::timestamp,
    state::{
        applied,
        privileges::Right,
        records::Unreadable,
        references::{self, Reference},
        views::Entry,
    },
};
use quorate_crest::{Call, Error, Object};
use quorate_policy::api::{AccessRule, Api, MAX_TEXT};
use quorate_raft::Precondition;
use quorate_rest::ownership::{Manager, Ownable, invalid};
use serde_json::Value;

const REPLACED: &str = "its user or group was deleted after the request, and another one has that name now";

/// Decides a pending request, and returns it.
///
/// # Errors
/// 403 unless the caller may decide; 400 if the API cannot have the rule; 409 if the request is decided, or outdated.
pub(super) async fn decide(call: &Call<'_>, id: &str, status: Status, content: &Object) -> Result<Value, Error> {
    let comment = comment(content)?;
    let expires = content.get("expires").filter(|expires| !expires.is_null());

    let retries = call.app.retries(&(call.realm, id));

    retries.run(async || attempt(call, id, status, comment, expires).await).await
}

fn comment(content: &Object) -> Result<Option<&str>, Error> {
    match content.get("comment") {
        None | Some(Value::Null) => Ok(None),
        Some(Value::String(comment)) if comment.len() <= MAX_TEXT => Ok(Some(comment)),
        Some(_) => Err(Error::bad_request(format!("Invalid comment: must be a text of at most {MAX_TEXT} bytes."))),
    }
}

/// Decides a request. Fails with 412 if the request or its API has changed meanwhile.
async fn attempt(
    call: &Call<'_>,
    id: &str,
    status: Status,
    comment: Option<&str>,
    expires: Option<&Value>,
) -> Result<Value, Error> {
    let (mut request, entry) = find(call, id)?;
    let api = Current::named(call, &request.api)?;

    let manager = Manager::of(call, Ownable::Api, Right::Modify);
    if !manager.manages(&api.entry) {
        return Err(Error::new(403, format!("Only an owner of the API `{}` decides this request.", request.api)));
    }
    if request.status != Status::Pending {
        return Err(Error::new(409, "This request has already been decided."));
    }

    let mut decision = Decision {
        by: call.signed_in()?.session.data.universal_id.to_string(),
        at: timestamp(now(call)),
        comment: comment.map(str::to_owned),
        source: None,
        line: None,
        shortened_by_administrator: false,
    };
    if status == Status::Approved {
        check_rule(call, &request, &api.api)?;
        check_identity(call, &request, &entry)?;
        let author = checked_author(call, &request)?;
        approver::check_approval(call, &api.api, &author)?;
        check_weakened(call, &request, &api.api)?;
        if let Some(expires) = expires {
            shorten(call, &mut request.rule, &api.api, expires)?;
            decision.shortened_by_administrator = manager.is_administrator();
        }

        // The next apply would remove a rule that its file does not have, so the approver gets the line for that file.
        decision.source = source_of(call, &request.api)?;
        if decision.source.is_some() {
            apis::check_may_add(call, &api, &request.rule)?;

            let rule = references::shown(call.app.views(), call.realm, &request.rule);
            decision.line = Some(line::of(&rule).ok_or_else(unwritable_name)?);
        }
    }
    let adds_rule = status == Status::Approved && decision.source.is_none();

    request.status = status;
    request.decision = Some(decision);
    request.basis = None;
    let write = request.write(call, id, Precondition::Revision(entry.document.revision));

    let revision = if adds_rule {
        // An end that the approver has chosen is its own decision, as if it had written the rule.
        let cause = if expires.is_some() { Cause::Declaration } else { Cause::Approval };
        apis::add_rule(call, &api, &request.rule, cause, write).await?
    } else {
        call.write_all(vec![write, api.unchanged(call)]).await?
    };
    Ok(request.into_item(call, &api_reader(call), id, revision).whole())
}

/// Lets a requested rule expire earlier.
fn shorten(call: &Call<'_>, rule: &mut AccessRule, api: &Api, expires: &Value) -> Result<(), Error> {
    let mut declared = rule.to_json();
    declared["expires"] = expires.clone();
    let shortened = api.parse_rule(&declared).map_err(invalid)?;

    let is_later = rule.expires.is_some() && shortened.expires > rule.expires;
    if is_later || shortened.expires.is_none() || shortened.has_expired(now(call)) {
        return Err(Error::bad_request(
            "Invalid expires: choose a time in the future, and not after the requested one.",
        ));
    }

    rule.expires = shortened.expires;
    Ok(())
}

/// Returns the source of the file that manages an API.
fn source_of(call: &Call<'_>, api: &str) -> Result<Option<String>, Unreadable> {
    applied::record::source_of(call.app.views(), call.realm, "apis", api)
}

fn unwritable_name() -> Error {
    Error::bad_request(
        "A file manages this API, and `quorate apply` would take `&{` in a name of this rule for a placeholder. Reject \
         the request, and ask for one with another client, user or group.",
    )
}

/// Checks that the API can have the rule today, and that it would grant something.
fn check_rule(call: &Call<'_>, request: &AccessRequest, api: &Api) -> Result<(), Error> {
    // The API may have lost a scope.
    api.parse_rule(&request.rule.to_json()).map_err(invalid)?;

    if request.rule.has_expired(now(call)) {
        return Err(outdated("its rule has expired"));
    }
    Ok(())
}

/// Checks that the user or group of the rule is the one that had its name when the request was made.
fn check_identity(call: &Call<'_>, request: &AccessRequest, entry: &Entry) -> Result<(), Error> {
    let views = call.app.views();
    let is_replaced =
        |reference: &Reference| views.entry(&reference.target).is_none() && reference.is_name_reassigned(views);
    if Reference::all(views, call.realm, &request.rule, &Value::Null).iter().any(is_replaced) {
        return Err(outdated(REPLACED));
    }

    let Some(current) = apis::identity_of(call, &request.rule, "")? else { return Ok(()) };

    if let Some(recorded) = request.basis.as_ref().and_then(|basis| basis.identity.as_ref()) {
        if !entry.document.references.contains(recorded) {
            return Err(outdated(REPLACED));
        }
        return Ok(());
    }

    // Without a reference, the order in the log decides. The revision of a pending request is that of its creation.
    let identity = views.entry(&current);
    if identity.is_none_or(|identity| identity.document.generation > entry.document.revision) {
        return Err(outdated("its user or group was created or reset after the request"));
    }
    Ok(())
}

/// Returns the author, if it could still make the request.
fn checked_author(call: &Call<'_>, request: &AccessRequest) -> Result<Author, Error> {
    let views = call.app.views();
    let author = Author::find(views, call.realm, &request.requested_by);

    let Some(author) = author.filter(|author| author.is_active(views)) else {
        return Err(outdated("its author is locked or deleted"));
    };
    if !author.manages(views, call.realm, &request.client) {
        return Err(outdated("its author no longer owns the client"));
    }
    Ok(author)
}

/// Checks that the request weakens no rules, or the same ones as when it was made.
fn check_weakened(call: &Call<'_>, request: &AccessRequest, api: &Api) -> Result<(), Error> {
    let weakened = weakening::weakened(api, &request.rule, now(call));
    if weakened.is_empty() {
        return Ok(());
    }

    match &request.basis {
        Some(basis) if basis.weakened == weakening::digest(&weakened) => Ok(()),
        Some(_) => Err(outdated("it would weaken other rules than when it was made")),
        None => Err(outdated("it would weaken a rule, and release 0.4 did not record whether that rule is older")),
    }
}

fn outdated(cause: &str) -> Error {
    Error::new(409, format!("This request cannot be approved: {cause}. Reject it, and ask for a new one."))
}

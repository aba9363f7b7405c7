//! The identities to which a policy is bound (ADR 67).
//!
//! A policy keeps its text as it was written. When it gets a universal id or a claim whose [meaning](Mention::meaning) is
//! another value, its document records that value, and decisions use it. The record stays as long as the policy has the text.
//! A name that restricts access also matches its later holders, so that a denial does not end with a deletion.
//! Likewise `NAME~~0`, which files have for a deleted identity, grants nothing but restricts all holders of the name.
//!
//! A foreign id always gets a record, unless release 0.6 has stored it. Such an *unbound* id gets one after finalization.

use super::{
    members::POLICY_IDENTITIES,
    mentions::{FOREIGN_IDS, Meaning, Mention, Target},
    principal::{IdParts, user_id},
    views::Views,
};
use quorate_policy::{
    Error,
    error::excerpt,
    model::Policy,
    named_ids::NamedId,
    subject::{AliasKind, UniversalId, is_successor},
};
use quorate_raft::{DocumentKey, FormatLevel, RealmPath};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// Query parameter with which policies are read and written as files have them: see [`as_file`] and [`to_rebind`].
pub const AS_FILE: &str = "asFile";

/// Query parameter with which the read of a policy has a member of this name: its [`unmatched_restrictions`].
pub const UNMATCHED: &str = "unmatchedRestrictions";

/// The values that decisions use, by the [`key`] of the value that was written.
type Bindings = BTreeMap<String, Vec<String>>;

fn bindings(stored: &Value) -> Bindings {
    POLICY_IDENTITIES.read_or_default(stored)
}

/// Returns a text that is equal for values that policies take for equal.
fn key(mention: Mention<'_>) -> String {
    match mention {
        Mention::UniversalId(text) => UniversalId::new(text).normal().to_owned(),
        Mention::Claim { name, value } => format!("claim {name}={value}"),
    }
}

/// Function that returns the values for a mention. Its second argument says whether a match restricts access.
type Replace<'r> = dyn FnMut(Mention<'_>, bool) -> Option<Vec<String>> + 'r;

/// Calls `replace` for each value in the subjects and conditions of a policy, and puts its result in that value's place.
fn replace_mentions(policy: &mut Value, replace: &mut Replace<'_>) {
    let grants =
        policy["actionValues"].as_object().is_none_or(|all| all.is_empty() || all.values().any(|it| it == true));
    replace_below(policy, !grants, replace);
}

/// Whether a policy both grants and denies, so that each of its values does both.
fn is_mixed(policy: &Value) -> bool {
    let actions = policy["actionValues"].as_object();
    actions.is_some_and(|all| all.values().any(|it| it == true) && all.values().any(|it| it == false))
}

fn replace_below(node: &mut Value, restricts: bool, replace: &mut Replace<'_>) {
    if let Value::Array(children) = node {
        for child in children {
            replace_below(child, restricts, replace);
        }
        return;
    }

    if let Some((name, value)) = node["claimName"].as_str().zip(node["claimValue"].as_str()) {
        if let Some(values) = replace(Mention::Claim { name, value }, restricts) {
            *node = any_claim_of(name, &values);
        }
        return;
    }

    for member in ["subjectValues", "amIdentityName"] {
        let Some(Value::Array(ids)) = node.get_mut(member) else { continue };

        let replaced =
            |text: &str| replace(Mention::UniversalId(text), restricts).unwrap_or_else(|| vec![text.to_owned()]);
        *ids = ids.iter().filter_map(Value::as_str).flat_map(replaced).map(Value::from).collect();
    }

    let restricts = restricts != (node["type"] == "NOT");
    for member in ["subject", "subjects", "condition", "conditions"] {
        if let Some(child) = node.get_mut(member) {
            replace_below(child, restricts, replace);
        }
    }
}

/// Returns the subject that is satisfied if a claim has one of these values.
fn any_claim_of(name: &str, values: &[String]) -> Value {
    let claim = |value: &String| json!({"type": "JwtClaim", "claimName": name, "claimValue": value});

    match values {
        [only] => claim(only),
        _ => json!({"type": "OR", "subjects": values.iter().map(claim).collect::<Value>()}),
    }
}

fn for_each_mention(policy: &Value, mut visit: impl FnMut(Mention<'_>)) {
    replace_mentions(&mut policy.clone(), &mut |mention, _| {
        visit(mention);
        None
    });
}

fn keys(policy: &Value) -> BTreeSet<String> {
    let mut keys = BTreeSet::new();
    for_each_mention(policy, |mention| {
        keys.insert(key(mention));
    });
    keys
}

/// Returns the users and groups to which [`bound_body`] newly binds a name that grants access.
pub fn new_grantees(views: &Views, realm: &RealmPath, policy: &Policy, former: Option<&Value>) -> Vec<DocumentKey> {
    let former_keys = former.map(keys).unwrap_or_default();
    let mut body = policy.to_json();
    let is_mixed = is_mixed(&body);

    let mut grantees = Vec::new();
    replace_mentions(&mut body, &mut |mention, restricts| {
        if (!restricts || is_mixed) && !former_keys.contains(&key(mention)) {
            grantees.extend(mention.named_principal(views, realm));
        }
        None
    });
    grantees
}

/// Returns the groups whose members a stored policy restricts.
pub fn restricted_groups(views: &Views, realm: &RealmPath, stored: &Value) -> Vec<DocumentKey> {
    let bindings = bindings(stored);
    let is_mixed = is_mixed(stored);

    let mut groups = Vec::new();
    replace_mentions(&mut stored.clone(), &mut |mention, restricts| {
        if restricts || is_mixed {
            let values = [meant(&bindings, mention), vec![mention.text().to_owned()]].concat();
            groups.extend(values.iter().flat_map(|value| mention.with(value).groups(views, realm)));
        }
        None
    });
    groups
}

/// Returns the body that stores a policy in `realm`. `former` is the stored policy that it replaces or copies.
///
/// # Errors
/// If the policy exceeds a limit once it is bound.
pub fn bound_body(
    views: &Views,
    realm: &RealmPath,
    policy: &Policy,
    former: Option<&Value>,
    is_of_file: bool,
) -> Result<Value, Error> {
    let former = former.unwrap_or(&Value::Null);
    let former_bindings = bindings(former);
    let former_keys = keys(former);

    let mut body = policy.to_json();
    let mut next = Bindings::new();
    for_each_mention(&body, |mention| {
        let key = key(mention);
        let values = match former_keys.contains(&key) {
            true => former_bindings.get(&key).cloned(),
            false => new_binding(views, realm, mention, is_of_file),
        };
        next.extend(values.map(|values| (key, values)));
    });

    if !next.is_empty() {
        body[Policy::IDENTITIES] = json!(next);
    }

    let body = with_foreign_ids_bound(views, realm, &body).unwrap_or(body);
    compile(&body, views.format_level())?;
    Ok(body)
}

fn new_binding(views: &Views, realm: &RealmPath, mention: Mention<'_>, is_of_file: bool) -> Option<Vec<String>> {
    let as_written = mention.is_foreign().then(|| vec![mention.text().to_owned()]);

    match mention.meaning(views, realm) {
        Meaning::Literal => as_written,
        Meaning::Other(value) => Some(vec![value]),
        // The file may still mean the deleted identity.
        Meaning::NextHolder(_) if is_of_file => as_written,
        // Until the name has a holder, requests are decided with the value as it was written.
        Meaning::FirstHolder(value) | Meaning::NextHolder(value) => Some(vec![mention.text().to_owned(), value]),
    }
}

fn is_unbound(bindings: &Bindings, mention: Mention<'_>) -> bool {
    mention.is_foreign() && !bindings.contains_key(&key(mention))
}

/// Returns the normal forms of the unbound ids in a stored policy.
pub fn unbound_ids(stored: &Value) -> BTreeSet<String> {
    let bindings = bindings(stored);

    let mut unbound = BTreeSet::new();
    for_each_mention(stored, |mention| unbound.extend(is_unbound(&bindings, mention).then(|| key(mention))));
    unbound
}

/// Returns a stored policy whose unbound ids are bound like those of a new file. `None` if it has none, or if the
/// upgrade is not finalized.
pub fn with_foreign_ids_bound(views: &Views, realm: &RealmPath, stored: &Value) -> Option<Value> {
    if views.format_level() < FOREIGN_IDS {
        return None;
    }

    let mut next = bindings(stored);
    for_each_mention(stored, |mention| {
        if is_unbound(&next, mention) {
            next.extend(new_binding(views, realm, mention, true).map(|values| (key(mention), values)));
        }
    });
    rebound(stored, &next)
}

/// Returns a stored policy with other bindings; `None` if it has these.
fn rebound(stored: &Value, next: &Bindings) -> Option<Value> {
    (*next != bindings(stored)).then(|| {
        let mut body = stored.clone();
        body[Policy::IDENTITIES] = json!(next);
        body
    })
}

/// Returns a stored policy in which each name that waits for a holder also has the id that this holder gets after a
/// restore. `None` if nothing changes.
pub fn renumbered(views: &Views, realm: &RealmPath, stored: &Value) -> Option<Value> {
    let former = bindings(stored);
    let mut next = former.clone();

    for_each_mention(stored, |mention| {
        // A value that was written as an id may be that of an identity which an earlier restore has lost.
        if mention.of_successors().is_none() || is_unbound(&former, mention) {
            return;
        }

        let mut values = meant(&former, mention);
        let added = values.last().and_then(|id| mention.with(id).renumbered(views, realm));

        if let Some(added) = added {
            values.retain(|value| *value != added);
            values.push(added);
            next.insert(key(mention), values);
        }
    });

    rebound(stored, &next)
}

/// Returns a stored policy as decisions use it at this format level.
///
/// # Errors
/// If the body is not the output of [`bound_body`].
pub fn compile(stored: &Value, level: FormatLevel) -> Result<Policy, Error> {
    let literal = compile_literal(stored)?;
    let unbound = unbound_ids(stored);
    let may_grant_more = level >= FOREIGN_IDS && unbound.is_empty();

    let may_restrict_more = |named: &NamedId<'_>| named.id.is_foreign() || (named.may_restrict && named.is_user());
    if !may_grant_more && !literal.named_ids().iter().any(may_restrict_more) {
        return Ok(literal);
    }

    let former = (!may_grant_more).then(|| literal.clone());
    let policy = literal.with_aliases(|id| match unbound.contains(id.normal()) {
        true => &[AliasKind::Subject, AliasKind::Name],
        false => &[AliasKind::Subject],
    });
    let policy = policy.with_canonical_ids().unwrap_or(policy);

    Ok(match former {
        Some(former) => policy.limited_by(former),
        None => policy,
    })
}

/// Returns a stored policy in which universal ids match no alias, and foreign ones only their own text.
fn compile_literal(stored: &Value) -> Result<Policy, Error> {
    let mut policy = compile_whole(stored)?;
    let mut denials = policy.action_values.clone();
    denials.retain(|_, is_allowed| !*is_allowed);

    // A later holder of a name gets the denials of a policy, but not its grants.
    if !denials.is_empty() && denials.len() < policy.action_values.len() {
        let mut denying = stored.clone();
        denying["actionValues"] = json!(denials);

        let denying = Policy { resource_attributes: None, ..compile_whole(&denying)? };
        if denying.subject != policy.subject || denying.condition != policy.condition {
            policy.wider_denials = Some(Box::new(denying));
        }
    }
    Ok(policy)
}

fn compile_whole(stored: &Value) -> Result<Policy, Error> {
    let bindings = bindings(stored);
    let with = |has_successors: bool| {
        let mut bound = stored.clone();
        replace_mentions(&mut bound, &mut |mention, restricts| {
            let mut values = meant(&bindings, mention);
            if restricts && has_successors {
                values.extend(mention.also_restricted());
            }
            Some(values)
        });
        Policy::from_stored(&bound)
    };

    // The additional values can exceed a limit, and the policy must not be lost then.
    with(true).or_else(|_| with(false))
}

/// Returns the values that a mention is bound to. The last one has the id.
fn meant(bindings: &Bindings, mention: Mention<'_>) -> Vec<String> {
    bindings.get(&key(mention)).cloned().unwrap_or_else(|| vec![mention.text().to_owned()])
}

/// Whether files treat a value as mere text, as release 0.6 has stored it.
fn is_only_text(views: &Views, bindings: &Bindings, mention: Mention<'_>) -> bool {
    let is_as_written = || meant(bindings, mention).iter().all(|value| key(mention.with(value)) == key(mention));

    is_unbound(bindings, mention) || (mention.is_dormant(views) && is_as_written())
}

fn is_among(values: &[String], value: &str) -> bool {
    let folded = |value: &str| {
        let written = UniversalId::new(value);
        user_id(written.canonical().unwrap_or(written).normal())
    };
    values.iter().any(|other| folded(other) == folded(value))
}

/// Returns a stored policy with values that have its present meaning when they are written anew, here or in a copy of
/// the realm.
pub fn as_file(views: &Views, realm: &RealmPath, stored: &Value) -> Value {
    let bindings = bindings(stored);
    let mut file = stored.clone();
    if views.format_level() < FormatLevel::L6 {
        return file;
    }

    replace_mentions(&mut file, &mut |mention, restricts| {
        if is_only_text(views, &bindings, mention) {
            return None;
        }

        let meant = meant(&bindings, mention);
        let anew = match mention.meaning(views, realm) {
            Meaning::Literal => mention.text().to_owned(),
            Meaning::Other(value) | Meaning::FirstHolder(value) | Meaning::NextHolder(value) => value,
        };

        // The text can stay if it grants nothing, and restricts the same identities when it is written anew.
        let restricts_same = restricts
            && !is_mixed(stored)
            && mention
                .of_successors()
                .is_none_or(|pattern| is_successor(&pattern.to_lowercase(), &anew.to_lowercase()));

        match mention.with(meant.last()?).target(views, realm) {
            Target::Deleted if !restricts_same => mention.of_nobody().map(|nobody| vec![nobody]),
            Target::Existing(value) if !is_among(&meant, &anew) || !is_among(&meant, &value) => Some(vec![value]),
            _ => None,
        }
    });
    file
}

/// Returns a stored policy without the values that a file binds anew: those whose name another identity has.
/// Pass it to [`bound_body`] as the former version.
pub fn to_rebind(views: &Views, realm: &RealmPath, stored: &Value) -> Value {
    let bindings = bindings(stored);
    let mut kept = stored.clone();

    replace_mentions(&mut kept, &mut |mention, _| {
        if is_only_text(views, &bindings, mention) {
            return None;
        }

        let meant = meant(&bindings, mention);
        let is_stale = match mention.meaning(views, realm) {
            Meaning::Other(holder) => !is_among(&meant, &holder),
            _ if mention.of_holder(views, realm).is_none() => false,
            _ => matches!(mention.with(meant.last()?).target(views, realm), Target::Deleted),
        };
        is_stale.then(Vec::new)
    });
    kept
}

/// Returns the values of a stored policy that do not mean the identity which now has the name in them, and those that
/// restrict a deleted identity.
pub fn reassigned_names(views: &Views, realm: &RealmPath, stored: &Value) -> BTreeSet<String> {
    let bindings = bindings(stored);

    let mut reassigned = BTreeSet::new();
    replace_mentions(&mut stored.clone(), &mut |mention, restricts| {
        if is_unbound(&bindings, mention) {
            return None;
        }

        let meant = meant(&bindings, mention);
        let is_deleted = matches!(mention.with(meant.last()?).target(views, realm), Target::Deleted);

        if mention.of_holder(views, realm).is_some_and(|of_holder| !is_among(&meant, &of_holder)) {
            reassigned.insert(mention.text().to_owned());
        } else if is_deleted && (restricts || is_mixed(stored)) {
            reassigned.insert(format!("the restricted {} is deleted", mention.text()));
        }
        None
    });
    reassigned
}

/// Returns a text for each universal id that restricts access in a stored policy, but names no existing identity.
pub fn unmatched_restrictions(views: &Views, realm: &RealmPath, stored: &Value) -> Vec<String> {
    let Ok(policy) = Policy::from_stored(stored) else { return Vec::new() };
    let bindings = bindings(stored);

    let is_unmatched = |named: &NamedId<'_>| {
        let mention = Mention::UniversalId(named.id.as_str());
        let values = [meant(&bindings, mention), mention.also_restricted(), vec![mention.text().to_owned()]].concat();

        !values.iter().any(|value| mention.with(value).is_known(views, realm))
    };

    // `Policy::id_problems` has the ids that no identity of the realm can have.
    let is_of_realm = |id: &UniversalId| {
        IdParts::parse(id.as_str()).is_some_and(|parts| parts.kind.is_some() && parts.is_of_realm(realm.as_str()))
    };

    let restricting = policy.named_ids().into_iter().filter(|named| named.may_restrict && is_of_realm(named.id));
    let text = |named: NamedId<'_>| {
        format!("{} restricts nobody, because no identity has that name or subject", excerpt(named.id.as_str()))
    };
    restricting.filter(is_unmatched).map(text).collect()
}

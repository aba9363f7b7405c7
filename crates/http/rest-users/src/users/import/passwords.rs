//! The password of an imported user follows the source until it is set here.

use super::super::{check_password, profile, verifier};
use quorate_app::{
    maintenance::weak_hashes,
    state::{
        credentials::{self, IMPORTED_PASSWORD, REPLACED_HASH},
        principal::user_named,
        user_profile::{PASSWORD, PASSWORD_RESET, USERNAME},
    },
};
use quorate_authn::password_policy::ChosenBy;
use quorate_base::text::hex;
use quorate_crest::{Call, Error, Object};
use quorate_crypto::{
    password_schemes,
    passwords::{is_secret, is_weak},
    secrets::sha256,
};
use quorate_rest::batch::Options;
use serde::Deserialize;
use serde_json::Value;
use std::{borrow::Cow, collections::BTreeSet};

/// Member of a request with the names of the users whose earlier password the source no longer accepts.
const WITHDRAWN: &str = "withoutPassword";

/// Member of a user with the [fingerprint] of the last hash that an import stored.
const SOURCE_HASH: &str = "_sourceHash";

const REMOVED: &str = "the password of an earlier import is removed, because the source does not accept it";
const KEEPS_IMPORTED: &str = "it keeps the password of an earlier import";
const KEEPS_OWN_DESPITE_NONE: &str = "it keeps the password that was set here, although the source accepts none";
const KEEPS_OWN_DESPITE_CHANGE: &str =
    "it keeps the password that was set here, although that of the source has changed";

/// Names of the users whose password is withdrawn. An item that merely has none keeps the stored one.
pub(super) struct WithdrawnPasswords(BTreeSet<String>);

impl WithdrawnPasswords {
    pub fn of(request: &Object) -> Result<Self, Error> {
        let names = request.get(WITHDRAWN).map(BTreeSet::<String>::deserialize).transpose();
        Ok(Self(names.map_err(|_| Error::invalid_value(WITHDRAWN))?.unwrap_or_default()))
    }

    pub fn has(&self, name: &str) -> bool {
        self.0.contains(name)
    }
}

/// Returns the password or hash of an item, unless it is missing or null.
fn sent(item: &Object) -> Result<Option<&str>, Error> {
    let found = item.iter().find(|(name, value)| name.eq_ignore_ascii_case(PASSWORD.name) && !value.is_null());
    let valid = |(_, value)| profile::text(value).filter(|password| is_secret(password));
    found.map(|member| valid(member).ok_or_else(|| Error::invalid_value(PASSWORD.name))).transpose()
}

/// Returns the fingerprint of a salted, slow hash. That of a password or of a weak hash would allow fast guessing (G5).
fn fingerprint(password: &str) -> Option<Value> {
    let is_slow_hash = password_schemes::of(password).is_some() && !is_weak(password.trim());
    is_slow_hash.then(|| hex::encode(&sha256(password.as_bytes())[..8]).into())
}

/// Records that the user has the password of this item.
pub(super) fn remember(item: &Object, user: &mut Object) {
    user.remove(SOURCE_HASH);
    if let Some(fingerprint) = sent(item).ok().flatten().and_then(fingerprint) {
        user.insert(SOURCE_HASH.into(), fingerprint);
    }
}

/// Whether two documents of a user differ only in what [`remember`] writes.
pub(super) fn is_only_remembered(former: &Object, next: &Object) -> bool {
    let is_other = |(name, _): &(&String, &Value)| *name != SOURCE_HASH;
    let is_in_next = |(name, value): (&String, &Value)| next.get(name) == Some(value);
    former.iter().filter(is_other).all(is_in_next)
        && next.iter().filter(is_other).all(|(name, _)| former.contains_key(name))
}

/// Returns an item in which a password that the realm's policy rejects is a temporary one, and already hashed.
pub(super) async fn usable<'i>(call: &Call<'_>, item: &'i Object) -> Result<Cow<'i, Object>, Error> {
    let key = user_named(call.app.views(), call.realm, USERNAME.get(item).unwrap_or_default());
    let is_rejected = |password: &&str| check_password(call, &key, password, ChosenBy::Administrator).is_err();
    let password = PASSWORD.hash(item).filter(|password| is_secret(password)).filter(is_rejected);
    let Some(password) = password else { return Ok(Cow::Borrowed(item)) };

    let mut item = item.clone();
    PASSWORD.set_hash(&mut item, verifier(call, password).await?);
    PASSWORD_RESET.set(&mut item, Some("true"));
    Ok(Cow::Owned(item))
}

/// Wraps a weak hash. For a large request, the leader does that afterwards.
pub(super) async fn wrap(call: &Call<'_>, user: &mut Object, options: Options) -> Result<(), Error> {
    if options.is_small && !options.dry_run {
        weak_hashes::wrap_in(call.app, user).await?;
    }
    Ok(())
}

/// Replaces or removes the password of an existing user, unless it was set here. Returns what to report.
pub(super) async fn update(
    call: &Call<'_>,
    item: &Object,
    is_withdrawn: bool,
    user: &mut Object,
    options: Options,
) -> Result<Option<&'static str>, Error> {
    let Some(password) = sent(item)? else {
        return Ok(match (PASSWORD.hash(user).is_some(), credentials::has_imported_password(user)) {
            (true, true) if is_withdrawn => {
                remove(user);
                Some(REMOVED)
            }
            (true, true) if item.contains_key(PASSWORD.name) => Some(KEEPS_IMPORTED),
            (true, false) if is_withdrawn => Some(KEEPS_OWN_DESPITE_NONE),
            _ => None,
        });
    };

    let fingerprints = fingerprint(password).zip(user.get(SOURCE_HASH));
    let is_as_before = fingerprints.map(|(sent, known)| sent == *known);
    if !credentials::has_imported_password(user) {
        return Ok((is_as_before == Some(false)).then_some(KEEPS_OWN_DESPITE_CHANGE));
    }

    if is_as_before != Some(true) && !is_stored(call, user, password).await? {
        let item = usable(call, item).await?;
        credentials::replace_password(user, verifier(call, PASSWORD.hash(&*item).unwrap_or(password)).await?);
        wrap(call, user, options).await?;
        user.insert(IMPORTED_PASSWORD.into(), true.into());
        user.extend(temporary_flag(&item)?);
    }
    remember(item, user);
    Ok(None)
}

/// Returns the member of a user that makes the item's password a temporary one.
fn temporary_flag(item: &Object) -> Result<Option<(String, Value)>, Error> {
    let flag = PASSWORD_RESET.stored(item).map(|flag| profile::attribute(PASSWORD_RESET.name, flag)).transpose()?;
    Ok(flag.filter(|flag| flag.get(0).is_some()).map(|flag| (PASSWORD_RESET.name.to_owned(), flag)))
}

fn remove(user: &mut Object) {
    // This also ends what depends on the password, such as the accounts that were linked with it.
    credentials::replace_password(user, String::new());
    user.remove(PASSWORD.name);
    user.remove(SOURCE_HASH);
    user.insert(IMPORTED_PASSWORD.into(), true.into());
}

/// Whether the user has this password or this hash, or had the hash until a login replaced it.
async fn is_stored(call: &Call<'_>, user: &Object, password: &str) -> Result<bool, Error> {
    let stored = PASSWORD.hash(user);
    let replaced = user.get(REPLACED_HASH).and_then(Value::as_str);
    Ok(match password_schemes::of(password) {
        Some(_) => call.app.passwords().is_known_hash(stored, replaced, password).await?,
        None => call.app.passwords().verify(stored, password).await?,
    })
}

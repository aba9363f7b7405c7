//! `POST users?_action=import`: users from another system.
//!
//! An import can be repeated while users already sign in here. So it changes only users that an import created, and
//! only the attributes that changed at the source. It never replaces a password that was set or rehashed here.

use super::{
    Stored, check_password,
    creation::NewUser,
    find, outranked,
    profile::{Changes, PASSWORD},
    verifier,
};
use crate::batch::{self, Planned};
use quorate_app::{
    app::put,
    state::{
        attributes,
        credentials::{self, IMPORTED_PASSWORD},
        email::Source,
        user_profile::{self, MAIL, PASSWORD_RESET, STATUS, SUBJECT, UNVERIFIED_MAIL, USERNAME},
    },
};
use quorate_authn::password_policy::ChosenBy;
use quorate_base::text::hex;
use quorate_crest::{Call, Error, Object};
use quorate_crypto::{password_schemes, secrets};
use quorate_raft::Precondition;
use serde_json::{Value, json};

/// Member with the fingerprints of the attributes of the last import, separated by spaces.
const IMPORTED: &str = "_imported";

pub(super) async fn run(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    batch::run(call, content, async |item, _| {
        let name = USERNAME.get(item).unwrap_or_default();
        match find(call, name).await {
            Some(stored) => update(call, stored, item).await,
            None => create(call, item).await,
        }
    })
    .await
}

/// Returns the attributes of an item with their fingerprints.
fn fingerprints(item: &Object) -> impl Iterator<Item = (&String, &Value, String)> {
    let attributes = item.iter().filter(|(name, _)| attributes::canonical(name).is_some());
    attributes.map(|(name, value)| {
        // An address and its verification change together.
        let source = match [MAIL.name, UNVERIFIED_MAIL.name].contains(&name.as_str()) {
            true => json!([MAIL.stored(item), UNVERIFIED_MAIL.stored(item)]),
            false => json!([name, value]),
        };
        (name, value, hex::encode(&secrets::sha256(source.to_string().as_bytes())[..6]))
    })
}

fn mark_imported(user: &mut Object, item: &Object) {
    let all: Vec<String> = fingerprints(item).map(|(.., fingerprint)| fingerprint).collect();
    user.insert(IMPORTED.into(), all.join(" ").into());
}

fn exists() -> Error {
    Error::new(409, "A user with this name exists and was not imported: rename or delete one of the two")
}

async fn create(call: &Call<'_>, item: &Object) -> Result<Planned, Error> {
    let mut user = NewUser::of(call, None, item).await?.ok_or_else(exists)?;
    mark_imported(&mut user.body, item);
    user.body.insert(IMPORTED_PASSWORD.into(), true.into());
    Ok(Planned::Create(user.writes()))
}

async fn update(call: &Call<'_>, stored: Stored, item: &Object) -> Result<Planned, Error> {
    let Stored { key, revision, body: former } = stored;
    let known = former.get(IMPORTED).and_then(Value::as_str).ok_or_else(exists)?;
    if SUBJECT.get(item) != SUBJECT.get(&former) {
        return Err(Error::new(409, "A user with this name has another subject: rename or delete one of the two"));
    }
    outranked(call, &key)?;
    let password = Changes::of(item, &former)?.password.filter(|_| former.contains_key(IMPORTED_PASSWORD));
    let mut body = former.clone();
    let mut changed: Object = fingerprints(item)
        .filter(|(.., fingerprint)| !known.contains(fingerprint))
        .map(|(name, value, _)| (name.clone(), value.clone()))
        .collect();
    if let Some(password) = password
        && !is_stored(call, &former, password).await?
    {
        check_password(call, &key, password, ChosenBy::Administrator)?;
        credentials::replace_password(&mut body, verifier(call, password).await?);
        body.insert(IMPORTED_PASSWORD.into(), true.into());
        changed.extend(PASSWORD_RESET.stored(item).map(|flag| (PASSWORD_RESET.name.to_owned(), flag.clone())));
    }
    if !changed.is_empty() {
        let mut changes = Changes::of(&changed, &former)?;
        changes.verify_addresses();
        changes.apply(&mut body, Source::Trusted)?;
        mark_imported(&mut body, item);
    }
    if body == former {
        return Ok(Planned::Nothing);
    }
    let new_generation = STATUS.get(&body) != STATUS.get(&former) || body.get(PASSWORD) != former.get(PASSWORD);
    attributes::stamped(&mut body);
    Ok(Planned::Update(vec![put(key, Precondition::Revision(revision), &body.into(), Vec::new(), new_generation)]))
}

/// Whether the user has this password, or this hash.
async fn is_stored(call: &Call<'_>, user: &Object, password: &str) -> Result<bool, Error> {
    let stored = user_profile::PASSWORD.hash(user);
    Ok(match password_schemes::of(password) {
        Some(_) => call.app.passwords().is_known_hash(stored, None, password).await?,
        None => call.app.passwords().verify(stored, password).await?,
    })
}

//! Hidden members of an agent's document that hold its secret.
//!
//! | member      | content                                                                 |
//! |-------------|-------------------------------------------------------------------------|
//! | `_verifier` | the hash, as PHC string (G5)                                            |
//! | `_sealed`   | the secret itself, encrypted, if the agent uses it as a key             |
//! | `_former`   | the secret before the last change, while it still counts                |
//! | `_secretSince` | the time at which the secret was set                                 |

use super::{
    former_secret::{self, Former},
    replaced_secrets, typed,
};
use quorate_app::{
    identity::{
        agent_secret::{self, SEALED, SINCE, VERIFIER},
        secret_digests,
    },
    state::{consensus::Unavailable, records::identities::PastSecrets},
};
use quorate_crest::{Call, Error, Object, warnings};
use quorate_files::clients::table::REMOVE_SECRET;
use quorate_raft::FormatLevel;
use quorate_tokens::settings::client_secret::{self, FORMER, Secrets};
use serde_json::{Value, json};

/// Whether a write removes a client's secret and its predecessor. `given` is its member [`REMOVE_SECRET`].
///
/// # Errors
/// 400 if it also sends a secret; 503 below format level 7.
pub fn is_removed(call: &Call<'_>, given: Option<&Value>, sent: Option<&str>) -> Result<bool, Error> {
    let Some(given) = given.filter(|given| **given != false) else { return Ok(false) };

    if *given != true || sent.is_some() {
        return Err(Error::bad_request(format!("Invalid {REMOVE_SECRET}: send true, and no userpassword.")));
    }
    if call.app.format_level() < FormatLevel::L7 {
        return Err(Unavailable::FormatLevel.into());
    }
    Ok(true)
}

/// Returns the hidden members after a write of `document`, whose secret is `sent` unless it stays as it was `before`. Also
/// returns whether the write ends the client's tokens: it does if no secret that has worked goes on working.
///
/// Both documents include inherited values.
///
/// # Errors
/// If `sent` is a hash or a secret that an administrator has replaced, or if too many secrets wait to be hashed.
pub async fn written(
    call: &Call<'_>,
    sent: Option<&str>,
    document: &Value,
    before: &Value,
    wanted: &Former,
    past: &PastSecrets,
) -> Result<(Object, bool), Error> {
    let now = call.app.views().now();
    let former = Secrets::compile(before).current;
    let is_same = match (&former, sent) {
        (_, None) => true,
        (None, Some(_)) => false,
        // A read-only plan takes every secret for the stored one.
        (Some(_), Some(_)) if call.app.isolation().is_some() => true,
        (Some(former), Some(sent)) => replaced_secrets::fits(call, &former.verifier, sent).await?,
    };
    let verifier = match (&former, sent) {
        (_, Some(sent)) if !is_same => {
            typed::check_secret(document)?;

            let verifier = replaced_secrets::hash_new(call, past, before, sent).await?;
            secret_digests::remember(call.app, &verifier, sent);
            verifier
        }
        (Some(former), _) => former.verifier.to_string(),
        (None, _) => return Ok((Object::new(), false)),
    };
    if let Some(algorithm) = sent.and_then(|sent| client_secret::too_short_for(document, sent)) {
        let says =
            format!("userpassword is too short to be a key of {algorithm}: make it as long as the algorithm's hash");
        warnings::warn(call.request, says);
    }
    let mut members = Object::new();
    if client_secret::is_key(document) {
        let kept = former.as_ref().and_then(|former| former.sealed.as_deref()).filter(|_| is_same);

        // Sending the same secret again replaces a copy that was encrypted with a lost master key.
        let is_readable = |sealed: &str| call.app.keys().try_decrypt(&agent_secret::label(&verifier), sealed).is_some();
        let kept = kept.filter(|sealed| sent.is_none() || is_readable(sealed));

        match (kept, sent) {
            (Some(kept), _) => drop(members.insert(SEALED.into(), kept.into())),
            (None, Some(sent)) => {
                let sealed = agent_secret::seal(call.app.keys(), &verifier, sent).map_err(|_| Error::plain(500))?;
                members.insert(SEALED.into(), sealed.into());
            }
            (None, None) => warnings::warn(
                call.request,
                "the client signs or decrypts with its secret, of which only the hash is stored: set userpassword again".into(),
            ),
        }
    }
    members.insert(VERIFIER.into(), verifier.into());

    let is_dated = call.app.format_level() >= FormatLevel::L8;
    let since = if is_same { before[SINCE].as_u64() } else { is_dated.then(|| now.unix_secs()) };
    members.extend(since.map(|since| (SINCE.to_owned(), since.into())));

    let change = former_secret::Change { before, after: document, new_secret: sent.filter(|_| !is_same), past };
    let (remaining, ends_tokens) = change.remaining(call, wanted).await?;
    members.extend(remaining.map(|former| (FORMER.to_owned(), json!(former))));
    Ok((members, ends_tokens))
}

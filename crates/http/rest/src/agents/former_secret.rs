//! Decides which secret of a client goes on working beside the current one.

use super::replaced_secrets;
use quorate_app::{
    app::put,
    identity::agent_secret::{self, FORMER, SECOND_SECRET, SINCE, StoredSecret},
    state::{inheritance, records::identities::PastSecrets, views::Row},
};
use quorate_crest::{Call, Error, warnings};
use quorate_crypto::passwords::is_secret;
use quorate_raft::{DocumentKey, DurationMs, Kind, Precondition, Write};
use quorate_tokens::settings::client_secret::{self, FormerSecret, MAX_LIFETIME, NO_EXPIRY, Secrets};
use serde_json::Value;

/// What a write asks for. It has no `Debug`, because it may hold a secret.
pub(super) enum Former {
    /// A replaced secret works for the client's `formerSecretLifetime`.
    BySettings,
    /// A replaced secret works for this time.
    For(DurationMs),
    /// The write states all secrets, so only this one may work beside the current one.
    Stated(Option<String>),
}

impl Former {
    /// Reads the member [`SECOND_SECRET`] of a write that sets the secret `sent`. `client` includes inherited values.
    ///
    /// # Errors
    /// 400 if it is invalid, or if the client has no type.
    pub fn of_request(given: Option<Value>, sent: Option<&str>, client: &Value) -> Result<Self, Error> {
        let invalid =
            |problem: &str| Err(Error::bad_request(format!("Invalid {SECOND_SECRET}: {problem}.")).at(SECOND_SECRET));

        match given {
            None => Ok(Self::BySettings),
            Some(_) if sent.is_none() => invalid("send it together with userpassword"),
            Some(Value::Null) => Ok(Self::Stated(None)),
            Some(_) if !agent_secret::has_type(client) => {
                invalid("it needs a client with a type, and so format level 8; use secret?_action=rotate instead")
            }
            Some(Value::String(second)) if is_secret(&second) => Ok(Self::Stated(Some(second))),
            Some(_) => invalid("must be a secret, or null"),
        }
    }
}

/// A write of a client that has a secret afterwards. Both documents include inherited values.
pub(super) struct Change<'c> {
    /// Null for a new client.
    pub before: &'c Value,
    pub after: &'c Value,
    /// The next current secret, if it is another one.
    pub new_secret: Option<&'c str>,
    pub past: &'c PastSecrets,
}

impl Change<'_> {
    /// Returns the secret that works beside the current one afterwards, and whether the write ends the client's tokens.
    ///
    /// # Errors
    /// 403 if a hold forbids an overlap or the secret; 503 if too many secrets wait to be hashed.
    pub async fn remaining(&self, call: &Call<'_>, wanted: &Former) -> Result<(Option<FormerSecret>, bool), Error> {
        let now = call.app.views().now();
        let Secrets { current, former } = Secrets::compile(self.before);
        let former = former.filter(|former| inheritance::says_active(self.before) && now < former.until);

        let replaced = current.filter(|_| self.new_secret.is_some());
        let replaced =
            replaced.map(|secret| FormerSecret { secret, until: NO_EXPIRY, since: self.before[SINCE].as_u64() });

        // The revert of a rotation makes the second secret the current one again.
        let is_reverted = match (wanted, &former, self.new_secret) {
            (Former::Stated(_), Some(former), Some(sent)) => fits(call, former, sent).await?,
            _ => false,
        };

        let remaining = match (wanted, replaced) {
            (Former::Stated(None), _) => None,
            (Former::Stated(Some(second)), replaced) => self.second(call, second, former, replaced).await?,
            (Former::For(overlap), Some(replaced)) => Some(FormerSecret { until: now + *overlap, ..replaced }),
            (Former::BySettings, Some(replaced)) => {
                Some(FormerSecret { until: now + replaced_secrets::overlap(call, self.after), ..replaced })
            }
            (Former::For(_) | Former::BySettings, None) => former.filter(|_| !self.ends_overlap()),
        };

        // After a leak, an administrator deactivates the client. No earlier secret may work when it is active again.
        let remaining = remaining.filter(|former| inheritance::says_active(self.after) && now < former.until);

        // Without a type, no file could end a secret that has no timer.
        let remaining = remaining.filter(|former| former.until != NO_EXPIRY || agent_secret::has_type(self.after));

        let ends_tokens = self.new_secret.is_some() && remaining.is_none() && !is_reverted;
        Ok((remaining, ends_tokens))
    }

    /// Setting `formerSecretLifetime` to 0 ends an overlap. Other writes leave it, because a rotation can have its own.
    fn ends_overlap(&self) -> bool {
        let has_lifetime = |document| client_secret::lifetime_of_former(document) != DurationMs::from_secs(0);

        has_lifetime(self.before) && !has_lifetime(self.after)
    }

    /// Returns the stated second secret. At an existing client, it can only be one that works, so that no file brings back
    /// a secret that has ended. For the same reason, the end of a rotation with a timer stays.
    async fn second(
        &self,
        call: &Call<'_>,
        second: &str,
        former: Option<FormerSecret>,
        replaced: Option<FormerSecret>,
    ) -> Result<Option<FormerSecret>, Error> {
        // A read-only plan takes every secret for the stored one.
        if call.app.isolation().is_some() {
            return Ok(former);
        }
        if self.before.is_null() {
            return self.of_new_client(call, second).await.map(Some);
        }

        if let Some(former) = former
            && fits(call, &former, second).await?
        {
            return Ok(Some(former));
        }
        if let Some(replaced) = replaced
            && fits(call, &replaced, second).await?
        {
            replaced_secrets::check_overlap(call, self.before, MAX_LIFETIME)?;
            return Ok(Some(replaced));
        }

        let text = "the second of its secrets has no effect, because it does not work now: a new secret must come first, \
                    and one that has ended can be removed";
        warnings::warn(call.request, text.to_owned());
        Ok(None)
    }

    async fn of_new_client(&self, call: &Call<'_>, second: &str) -> Result<FormerSecret, Error> {
        let verifier = replaced_secrets::hash_new(call, self.past, self.before, second).await?;

        let sealed = client_secret::is_key(self.after).then(|| agent_secret::seal(call.app.keys(), &verifier, second));
        let sealed = sealed.transpose().map_err(|_| Error::plain(500))?;

        let secret = StoredSecret { verifier: verifier.into(), sealed: sealed.map(Into::into) };
        Ok(FormerSecret { secret, until: NO_EXPIRY, since: Some(call.app.views().now().unix_secs()) })
    }
}

/// Returns the writes that end the former secrets of the clients that inherit their status from `group`.
///
/// They accompany the activation of the group, because a conflict with one client must not prevent a deactivation.
pub(super) fn end_in_group(call: &Call<'_>, group: &DocumentKey) -> Vec<Write> {
    let follows_group = |row: &&Row| {
        inheritance::group_key(&row.entry.document) == Some(group) && inheritance::inherits_status(row.entry.json())
    };

    let without_former = |row: &Row| {
        let document = &row.entry.document;
        let client = row.entry.json();
        let mut body = client.clone();

        body.as_object_mut()?.remove(FORMER);
        replaced_secrets::record(call, replaced_secrets::of_client(client), client, &mut body, true);
        if body == *client {
            return None;
        }

        let key = DocumentKey::new(call.realm, Kind::OAuth2Client, &row.id);
        Some(put(key, Precondition::Revision(document.revision), &body, document.references.clone(), false))
    };

    let clients = call.app.rows(call.realm, Kind::OAuth2Client);
    clients.iter().filter(follows_group).filter_map(without_former).collect()
}

async fn fits(call: &Call<'_>, stored: &FormerSecret, secret: &str) -> Result<bool, Error> {
    replaced_secrets::fits(call, &stored.secret.verifier, secret).await
}

//! Limits for mails that people cause without logging in, so that nobody can flood a mailbox. Counted in the log, for
//! all nodes together.
//!
//! | counted by                            | limit an hour          | reason                                        |
//! |---------------------------------------|------------------------|-----------------------------------------------|
//! | recipient and [`Kind`] of mail        | [`Kind::hourly_limit`] | a mailbox is not filled                       |
//! | address of the client, for links only | [`MAX_FROM_ADDRESS`]   | few mailboxes get links that nobody asked for |
//!
//! People who have no account are counted in the same way, by the name that was given.

use crate::attempts::network;
use quorate_app::{
    app::{AppState, Payer, Purpose},
    state::consensus::Unavailable,
};
use quorate_crypto::secrets::sha256;
use quorate_raft::{
    Command, DurationMs, RealmPath, TokenHash,
    attempts::{Count, NoteFailure},
};
use serde_json::{Value, json};
use std::net::IpAddr;

/// Maximum number of links in an hour that are asked for from one address.
pub const MAX_FROM_ADDRESS: u32 = 200;

/// Kind of mail. Each has its own counters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Link with which a journey goes on.
    Link,
    /// One-time password. People who log in often need many.
    Code,
    /// Notice without either.
    Notice,
    /// Notice about a request for a shared resource. Other users cause these.
    Sharing,
    /// Notice of an access request, or of a rule that expires.
    Access,
}

impl Kind {
    /// Returns the maximum number of mails to one person in an hour.
    pub const fn hourly_limit(self) -> u32 {
        match self {
            Self::Link => 5,
            Self::Code | Self::Access => 30,
            Self::Notice | Self::Sharing => 10,
        }
    }
}

const HOUR: DurationMs = DurationMs::from_secs(3600);

fn count(parts: &Value, most: u32) -> Count {
    // The counter's pause begins with the first mail too many.
    Count { key: TokenHash(sha256(parts.to_string().as_bytes())), limit: most + 1, window: HOUR, pause: HOUR }
}

/// Counts a mail to `person`, an address or a name, that `from` asks for. Returns whether it may be sent. Takes the
/// same time in either case.
///
/// # Errors
/// Without quorum.
pub async fn admit(
    app: &AppState,
    realm: &RealmPath,
    kind: Kind,
    person: &str,
    from: Option<IpAddr>,
) -> Result<bool, Unavailable> {
    let to = json!(["mail to", format!("{kind:?}"), realm.as_str(), person.to_lowercase()]);
    let by = from.filter(|_| kind == Kind::Link).map(|from| json!(["mail asked for by", network(from)]));
    let by = by.map(|by| count(&by, MAX_FROM_ADDRESS));
    let counts: Vec<Count> = [Some(count(&to, kind.hourly_limit())), by].into_iter().flatten().collect();
    app.propose(Command::NoteFailure(NoteFailure(counts.clone())), &Payer::anonymous(from), Purpose::SignIn).await?;
    let is_over = |count: &Count| app.views().attempts(&count.key).is_some_and(|counter| counter.paused);
    if by.as_ref().is_some_and(is_over) {
        let address = from.map(tracing::field::display);
        tracing::warn!(
            address,
            "mail rate limit exceeded by one IP address: it is blocked for an hour. If it is a proxy of yours, name it \
             in `trusted_proxies`"
        );
    }
    Ok(!counts.iter().any(is_over))
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_app::testing;
    use std::sync::atomic::Ordering;

    #[actix_web::test]
    async fn a_mailbox_gets_a_few_mails_an_hour() {
        let (app, consensus) = testing::app().await;
        let admitted = async |kind, realm: &str, person: &str, from: u8| {
            admit(&app, &realm.into(), kind, person, Some([192, 0, 2, from].into())).await.expect("decided")
        };
        for n in 0..Kind::Link.hourly_limit() {
            assert!(admitted(Kind::Link, "/", "demo@example.com", n as u8).await, "{n}");
        }
        assert!(!admitted(Kind::Link, "/", "Demo@example.com", 99).await);
        assert!(admitted(Kind::Link, "/", "other@example.com", 99).await);
        assert!(admitted(Kind::Link, "/alpha", "demo@example.com", 99).await);
        assert!(admitted(Kind::Code, "/", "demo@example.com", 99).await, "links do not use up codes");
        for n in 0..MAX_FROM_ADDRESS {
            assert!(admitted(Kind::Link, "/", &format!("{n}@example.com"), 100).await, "{n}");
        }
        assert!(!admitted(Kind::Link, "/", "next@example.com", 100).await);
        assert!(admitted(Kind::Link, "/", "next@example.com", 101).await);
        assert!(admitted(Kind::Code, "/", "next@example.com", 100).await, "a whole office logs in");
        consensus.clock_offset_ms.store(HOUR.0 + 1, Ordering::Relaxed);
        assert!(admitted(Kind::Link, "/", "demo@example.com", 100).await);
    }
}

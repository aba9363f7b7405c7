//! Sessions (SSO tokens): starting, upgrading and ending them.
//!
//! | source | requirement                                                               | here                             |
//! |--------|---------------------------------------------------------------------------|----------------------------------|
//! | AM     | clients return tokens in several forms                                    | [`token`]                        |
//! | AM     | server-side and client-based sessions                                     | [`start`], [`client_based`]      |
//! | AM     | cookies                                                                   | [`cookies`]                      |
//! | AM     | limits and quotas: explicit, else of the realm, else global, else default | [`settings`], [`start`]          |
//! | AM     | default properties, protected ones; universal ids                         | [`properties`], [`agent_identity`] |
//! | AM     | an upgrade replaces the session of the same user                          | [`start`]                        |
//! | G3     | a session that has ended is invalid on all nodes                          | [`end`], [`end_all`]             |
//!
//! Code that has authenticated a subject calls [`start`]. This is the only way to create a session.

pub mod browser_state;
pub mod client_based;
pub mod cookies;
pub mod invalidated;
pub mod properties;
pub mod settings;
pub mod token;

use self::{
    properties::{AUTH_TYPE, CONTEXT_ID, FACTOR_TIME, PROOFS, joined_auth_types},
    settings::{OwnLimits, SessionSettings},
};
use super::{
    mfa,
    proof::{Proofs, SESSION_START},
};
use crate::{
    app::{AppState, Payer, Purpose},
    clock,
    identity::caller::{self, Caller, SessionStorage},
    state::{
        actors::sessions::SessionSelection,
        agent_identity,
        consensus::Unavailable,
        principal::{is_administrator, name_of, realm_dn},
        views::{Entry, Views},
    },
};
use quorate_base::{boxed, text::hex};
use quorate_crypto::secrets::{HandleKind, Minted};
use quorate_raft::{
    Command, DocumentKey, DurationMs, Kind, Outcome, RealmPath, Rejection, Session, SessionData, Timestamp, TokenHash,
    blacklist::BlacklistJti,
    events::{Ending, Event, Fact, Revocation, Whose},
    formats::FormatLevel,
    limits::MAX_PROPERTY_BYTES,
    sessions::{DestroySession, DestroySessionsOf, Exceeded, FIRST_SESSION, Quota, StartSession},
};
use std::{collections::BTreeMap, net::IpAddr, sync::Arc};

/// Parameters of a new session. The caller must have authenticated the subject.
#[derive(Clone, Debug)]
pub struct New {
    /// Realm that authenticated the subject.
    pub realm: RealmPath,
    /// Document of the user or agent.
    pub subject: DocumentKey,
    /// That document as it was during authentication. Its generation is stored in the session.
    pub entry: Arc<Entry>,
    /// Journey, tree or chain (session property `Service`).
    pub service: String,
    /// Authentication level reached.
    pub auth_level: i32,
    /// What was verified of the subject. The proofs of an upgraded session are added.
    pub proofs: Proofs,
    /// Session properties set by nodes and scripts.
    pub properties: BTreeMap<String, String>,
    /// Client address.
    pub from: Option<IpAddr>,
    /// Maximum lifetime; `None`: as the realm configures.
    pub max_life: Option<DurationMs>,
    /// Idle timeout; `None`: as the realm configures.
    pub max_idle: Option<DurationMs>,
    /// Session that this one replaces. It ends when the new one starts.
    pub upgraded: Option<Caller>,
    /// Whether the user has authenticated anew. The session then inherits only the clients of the one that it replaces.
    pub is_reauthentication: bool,
}

impl New {
    /// Whether the session takes this property from the one that it replaces.
    fn inherits(&self, property: &str) -> bool {
        (!self.is_reauthentication && property != FACTOR_TIME) || property.starts_with(properties::LOGOUT_CLIENT)
    }

    /// Returns the session whose proofs this one takes over.
    fn continued(&self) -> Option<&Session> {
        self.upgraded.as_ref().filter(|_| !self.is_reauthentication).map(|former| &*former.session)
    }

    /// Returns the session whose device or key this one relies on, unless the user has just verified one.
    fn inherited_factor(&self) -> Option<&Session> {
        let former = self.continued().filter(|_| self.proofs.possession_time().is_none())?;
        Proofs::of_session(former).possession_time().map(|_| former)
    }

    /// Returns its own proofs and the inherited ones.
    fn all_proofs(&self) -> Proofs {
        self.continued().map(Proofs::of_session).unwrap_or_default().with(&self.proofs)
    }
}

/// New session. Its token is available once.
pub struct Started {
    token: String,
}

impl Started {
    /// Returns the token. Use it only for the response and the cookie.
    pub fn reveal(self) -> String {
        self.token
    }
}

/// Reason why no session was started.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotStarted {
    /// The subject has reached its session quota (code 115, `You have reached your session limit.`).
    #[error("session limit reached")]
    Quota,
    /// The session to upgrade belongs to another subject (code 124).
    #[error("the session belongs to another subject")]
    OtherSubject,
    /// The session to upgrade has ended.
    #[error("the session to be upgraded has ended")]
    Ended,
    /// The realm's MFA policy requires a second factor, and none was verified.
    #[error("a second factor is required")]
    SecondFactor,
    /// The session properties set by journeys are too large.
    #[error("the session's properties are too large")]
    TooLarge,
    /// The cluster made no decision.
    #[error(transparent)]
    Unavailable(#[from] Unavailable),
}

/// Starts a session and ends the one that it upgrades.
///
/// # Errors
/// See [`NotStarted`]. Nothing has changed then, except possibly after [`NotStarted::Unavailable`].
pub async fn start(app: &AppState, new: New) -> Result<Started, NotStarted> {
    if new.upgraded.as_ref().is_some_and(|former| former.session.data.subject != new.subject) {
        return Err(NotStarted::OtherSubject);
    }
    let mut settings = SessionSettings::of(app, &new.realm);
    if let (Some(quota), Some(limit)) = (&mut settings.quota, OwnLimits::of(&new.entry).quota) {
        quota.limit = limit;
    }
    let mut data = describe(app, &new, &settings);
    if !mfa::is_satisfied(app.views(), &data) {
        return Err(NotStarted::SecondFactor);
    }
    let kept = |kept: SessionStorage| new.upgraded.as_ref().filter(|former| former.kept == kept);
    if let Some(former) = kept(SessionStorage::ByClient).filter(|_| new.is_reauthentication) {
        client_based::store_copy(app, former).await?;
    }
    // Clients wait for the end of a stored copy. So its successor is stored, too, and takes them over.
    let copy = kept(SessionStorage::ByClient).and_then(|former| app.views().session(&former.hash));
    for (name, value) in copy.iter().flat_map(|copy| &copy.data.properties).filter(|(name, _)| new.inherits(name)) {
        data.properties.entry(name.clone()).or_insert_with(|| value.clone());
    }
    data.properties.remove(client_based::COPY);
    let replaces = new.upgraded.as_ref().filter(|former| former.kept == SessionStorage::ByCluster || copy.is_some());
    data.properties.remove(FIRST_SESSION);
    if let Some(former) = replaces.filter(|_| app.format_level() >= FormatLevel::L4) {
        data.properties.insert(FIRST_SESSION.into(), hex::encode(&former.login_key().0).into());
    }
    let size: usize = data.properties.iter().map(|(name, value)| name.len() + value.len()).sum();
    if size > MAX_PROPERTY_BYTES {
        return Err(NotStarted::TooLarge);
    }
    if settings.client_based
        && replaces.is_none()
        && !is_administrator(&new.subject)
        && let Some(token) = kept_by_client(app, &data).await?
    {
        // The former session ends first: the new token has not been sent yet, so it is not in use.
        if let Some(former) = &new.upgraded
            && !end(app, former).await?
        {
            return Err(NotStarted::Ended);
        }
        app.audit().client_session_started(&data);
        return Ok(Started { token });
    }
    // `RequestFilter` finds tokens in requests by this hint.
    let minted = Minted::new(HandleKind::Session, 0);
    let command = StartSession {
        hash: minted.hash(),
        quota: settings.quota.filter(|_| new.subject.kind == Kind::User),
        replaces: replaces.map(|former| former.hash),
        data: Arc::new(data),
    };
    let payer = Payer::of_sessions(app.views(), &new.subject);
    match propose_start(app, command, &payer).await? {
        Outcome::Issued { .. } => {}
        Outcome::Rejected(Rejection::Quota) => return Err(NotStarted::Quota),
        Outcome::Rejected(Rejection::UnknownSession) => return Err(NotStarted::Ended),
        Outcome::Rejected(Rejection::Full) => return Err(Unavailable::Overloaded.into()),
        Outcome::Rejected(_) | Outcome::Done | Outcome::Written(_) => return Err(Unavailable::Unknown.into()),
    }
    match kept(SessionStorage::ByClient) {
        // The replacement of the copy was the event. Only the token is left to revoke.
        Some(former) if copy.is_some() => {
            let until = client_based::SessionLife::of(&former.session).remembered_until();
            commit(app, Command::BlacklistJti(BlacklistJti { jti: former.hash, until }), &payer, Purpose::EndAccess)
                .await?;
            app.audit().client_session_ended(&former.hash, &former.session.data);
        }
        Some(former) => drop(end(app, former).await?),
        None => {}
    }
    Ok(Started { token: minted.reveal() })
}

/// Proposes a session. The first attempt ends no other session for the quota, because a login that may have ended one waits
/// until removals are settled (G16).
async fn propose_start(app: &AppState, start: StartSession, payer: &Payer) -> Result<Outcome, Unavailable> {
    let quota = start.quota.map(|quota| Quota { exceeded: Exceeded::DenyAccess, ..quota });
    let within_quota = StartSession { quota, ..start.clone() };

    let outcome = app.propose(Command::StartSession(within_quota), payer, Purpose::SignIn).await?;
    if outcome != Outcome::Rejected(Rejection::Quota) || quota == start.quota {
        return Ok(outcome);
    }

    app.propose(Command::StartSession(start), payer, Purpose::SignIn).await
}

/// Creates a token that contains the session. The session starts in log time (G6) like any other. Log time stands still
/// while the log is idle, so it is advanced first.
async fn kept_by_client(app: &AppState, data: &SessionData) -> Result<Option<String>, Unavailable> {
    // Its end will be stored as a revocation.
    app.check_revocations(&Payer::subject(&data.subject))?;
    app.tick().await?;
    client_based::seal(app, data, app.views().log_time()).map_err(|error| no_keys(&error))
}

/// Ends a session. Returns whether this call ended it. Afterwards no node accepts it any more (G3).
///
/// # Errors
/// Without a decision, the session may still be valid.
#[boxed(?Send)]
pub async fn end(app: &AppState, owner: &Caller) -> Result<bool, Unavailable> {
    let data = &owner.session.data;
    let ended = match owner.kept {
        SessionStorage::ByCluster => end_by_key(app, owner.hash).await?,
        SessionStorage::ByClient => {
            let until = client_based::SessionLife::of(&owner.session).remembered_until();
            let whose = Whose::of(&data.subject, data.name.clone());
            end_kept_by_client(app, owner.hash, until, (&data.subject.realm, whose)).await?
        }
    };
    if ended && owner.kept == SessionStorage::ByClient {
        app.audit().client_session_ended(&owner.hash, &owner.session.data);
    }
    Ok(ended)
}

/// Ends the stored session with this key. If it is the copy of a client-based session, that one ends, too.
///
/// # Errors
/// As [`end`].
pub async fn end_by_key(app: &AppState, hash: TokenHash) -> Result<bool, Unavailable> {
    match app.views().session(&hash).zip(client_based::original_until(app, &hash)) {
        Some((copy, until)) => {
            let SessionData { subject, name, .. } = &*copy.data;
            end_kept_by_client(app, hash, until, (&subject.realm, Whose::of(subject, name.clone()))).await
        }
        None => commit(app, Command::DestroySession(DestroySession(hash)), &Payer::Server, Purpose::EndAccess).await,
    }
}

/// Ends the client-based session with this key, and its stored copy. The end is remembered until `until`.
///
/// # Errors
/// As [`end`].
pub async fn end_kept_by_client(
    app: &AppState,
    hash: TokenHash,
    until: Timestamp,
    (realm, whose): (&RealmPath, Whose),
) -> Result<bool, Unavailable> {
    let payer = match &whose {
        Whose::User(name) => {
            Payer::User(DocumentKey::new(realm, Kind::User, &crate::state::principal::user_id(name.as_str())))
        }
        Whose::Application(id) => Payer::client(realm, id.as_str()),
        Whose::Realm => Payer::Server,
    };
    let fact = Fact::SessionEnded { whose, session: hash, cause: Ending::Destroyed };
    let event = Event { realm: realm.clone(), fact };
    is_done(app.revoke(Revocation::Jti(BlacklistJti { jti: hash, until }), event, &payer).await?)?;
    if app.views().session(&hash).is_some() {
        commit(app, Command::DestroySession(DestroySession(hash)), &Payer::Server, Purpose::EndAccess).await?;
    }
    Ok(true)
}

/// Writes a command to the log. Returns false if it names a session that does not exist.
async fn commit(app: &AppState, command: Command, payer: &Payer, purpose: Purpose) -> Result<bool, Unavailable> {
    is_done(app.propose(command, payer, purpose).await?)
}

fn is_done(outcome: Outcome) -> Result<bool, Unavailable> {
    match outcome {
        Outcome::Rejected(Rejection::UnknownSession) => Ok(false),
        Outcome::Rejected(Rejection::Full) => Err(Unavailable::Overloaded),
        Outcome::Rejected(_) => Err(Unavailable::Unknown),
        Outcome::Done | Outcome::Issued { .. } | Outcome::Written(_) => Ok(true),
    }
}

/// Ends all sessions of a subject, server-side and client-based. Sessions that start later are not affected.
///
/// # Errors
/// Without a decision, some sessions may still be valid.
pub async fn end_all(app: &AppState, subject: &DocumentKey) -> Result<(), Unavailable> {
    commit(
        app,
        Command::DestroySessionsOf(DestroySessionsOf(subject.clone())),
        &Payer::subject(subject),
        Purpose::EndAccess,
    )
    .await?;
    end_client_based(app, subject, None).await
}

/// Ends the client-based sessions of a subject. Call this after an entry that has advanced log time: then every earlier
/// session started at or before that time.
async fn end_client_based(app: &AppState, subject: &DocumentKey, except: Option<TokenHash>) -> Result<(), Unavailable> {
    set_mark(app, client_based::ending_all(subject, app.views().log_time()), subject, except).await
}

/// Returns the present name of a session's subject. The session itself has a user's id, which a rename does not change.
pub fn present_name(views: &Views, session: &SessionData) -> String {
    if session.subject.kind == Kind::User { name_of(views, &session.subject) } else { session.name.to_string() }
}

/// Returns a session as clients and scripts see it, with its subject's [present name](present_name).
pub fn shown(views: &Views, session: &Session) -> Session {
    let name = present_name(views, &session.data);
    if *name == *session.data.name {
        return session.clone();
    }

    let data = SessionData { name: name.into(), ..SessionData::clone(&session.data) };
    Session { data: data.into(), ..session.clone() }
}

/// Writes a mark that ends client-based sessions of a subject. Nobody knows which, so streams learn that all have ended,
/// `except` one.
async fn set_mark(
    app: &AppState,
    mark: BlacklistJti,
    subject: &DocumentKey,
    except: Option<TokenHash>,
) -> Result<(), Unavailable> {
    let name =
        app.views().entry(subject).map_or_else(|| subject.id.clone(), |entry| entry.spelled_id(&subject.id).into());
    let fact = Fact::SessionsEnded { whose: Whose::of(subject, name), except };
    is_done(
        app.revoke(Revocation::Jti(mark), Event { realm: subject.realm.clone(), fact }, &Payer::subject(subject))
            .await?,
    )
    .map(drop)
}

/// Ends all sessions of a subject but that of `owner`, server-side and client-based.
///
/// # Errors
/// Without a decision, or with too many sessions for one call, some may still be valid.
#[boxed(?Send)]
pub async fn end_others(app: &AppState, owner: &Caller) -> Result<(), Unavailable> {
    const AT_ONCE: usize = 1000;
    let subject = &owner.session.data.subject;
    if owner.kept == SessionStorage::ByClient {
        client_based::end_others(app, owner).await?;
    } else {
        app.tick().await?;
        end_client_based(app, subject, Some(owner.login_key())).await?;
    }
    let stored = app.sessions_of(SessionSelection::Subject(subject.clone()), AT_ONCE).await?;
    for (hash, _) in stored.iter().filter(|(hash, _)| *hash != owner.hash) {
        end_by_key(app, *hash).await?;
    }
    if stored.len() < AT_ONCE { Ok(()) } else { Err(Unavailable::Overloaded) }
}

/// Returns the current time for checks outside of the log: the later of log time, which stands still while the log is
/// idle, and this node's clock. A clock that is ahead ends a client-based session early, never late.
pub fn now(app: &AppState) -> Timestamp {
    app.views().now()
}

fn no_keys(error: &quorate_crypto::keys::KeyError) -> Unavailable {
    tracing::error!(%error, "cannot make client-based sessions");
    Unavailable::Unknown
}

/// Builds the data of a session. Limits configured for the subject itself have precedence. An upgraded session passes
/// on its properties and keeps its authentication level if that is higher.
fn describe(app: &AppState, new: &New, settings: &SessionSettings) -> SessionData {
    let (key, limits) = (&new.subject, OwnLimits::of(&new.entry));
    let name = new.entry.spelled_id(&key.id);
    let (process, counter) = app.next_audit();
    let former = new.upgraded.as_ref().map(|former| &former.session.data);
    let text = |(name, value): (&str, &str)| (Arc::from(name), Arc::from(value));
    let mut properties: BTreeMap<Arc<str>, Arc<str>> = BTreeMap::new();
    for (name, value) in former.into_iter().flat_map(|data| &data.properties).filter(|(name, _)| new.inherits(name)) {
        properties.insert(name.clone(), value.clone());
    }
    let former = former.filter(|_| !new.is_reauthentication);
    properties.extend(new.properties.iter().map(|(name, value)| text((name, value))));
    if let (Some(before), Some(now)) =
        (former.and_then(|data| data.properties.get(AUTH_TYPE)), new.properties.get(AUTH_TYPE))
    {
        properties.insert(AUTH_TYPE.into(), joined_auth_types(before, now).into());
    }
    // Later entries win, so that nothing can overwrite the server's own properties.
    let context_id = audit_text(process, counter);
    let proofs = new.all_proofs();
    let own = [
        (PROOFS, proofs.to_property(&context_id)),
        (CONTEXT_ID, context_id),
        ("Service", new.service.clone()),
        ("Organization", realm_dn(&new.realm)),
        ("authInstant", instant(clock::now())),
    ];
    properties.extend(own.iter().map(|(name, value)| text((name, value))));
    match new.from {
        Some(address) => drop(properties.insert("Host".into(), address.to_canonical().to_string().into())),
        None => drop(properties.remove("Host")),
    }
    match proofs.time().filter(|time| *time != SESSION_START) {
        Some(time) => drop(properties.insert(FACTOR_TIME.into(), time.0.to_string().into())),
        None => drop(properties.remove(FACTOR_TIME)),
    }

    let mut max_life = limits.max_life.or(new.max_life).unwrap_or(settings.max_life);
    // Otherwise a stolen session and the password would last for ever.
    if let Some(inherited) = new.inherited_factor().filter(|_| mfa::is_required(app.views(), key)) {
        let end = inherited.created + inherited.data.max_life;
        max_life = max_life.min(DurationMs(end.0.saturating_sub(now(app).0)));
    }

    SessionData {
        realm: new.realm.clone(),
        generation: caller::account_state(app.views(), key, &new.entry).generation,
        name: name.into(),
        universal_id: agent_identity::universal_id(app.views(), &new.realm, key).into(),
        subject: key.clone(),
        auth_level: former.map_or(new.auth_level, |former| former.auth_level.max(new.auth_level)),
        max_life,
        max_idle: limits.max_idle.or(new.max_idle).unwrap_or(settings.max_idle),
        properties,
    }
}

/// Formats a time in UTC with whole seconds, like AM's session times.
pub fn instant(stamp: Timestamp) -> String {
    let instant =
        jiff::Timestamp::from_millisecond(i64::try_from(stamp.unix_millis()).unwrap_or(i64::MAX)).unwrap_or_default();
    instant.strftime("%Y-%m-%dT%H:%M:%SZ").to_string()
}

/// Formats an audit id as `<uuid>-<counter>`. It is correlation data, never a credential.
pub fn audit_text(process: u128, counter: u64) -> String {
    format!("{}-{counter}", uuid::Uuid::from_u128(process))
}

#[cfg(test)]
mod tests;

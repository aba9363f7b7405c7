//! Short functions for commands. Everything that is not relevant for a test has a default value.

use quorate_raft::{
    Challenge, ClientId, Command, DocumentKey, DurationMs, GrantId, Kind, LogPosition, OwnerId, RealmPath, Timestamp,
    TokenHash,
    attempts::{ClearFailures, Count, NoteFailure},
    blacklist::{BlacklistJti, Spend},
    documents::{Change, Precondition, Write},
    grant_sets::{
        Authorization, IssueAccess, IssueCode, NewAccess, NewToken, RedeemCode, RedeemWithRefresh, RevokeAccess,
        RevokeGrant, StartGrant, Template,
        devices::{Device, DeviceRequest, DeviceStep},
        refresh::{NewRefresh, Refresh},
    },
    journeys::Suspend,
    sessions::{CreateSession, Quota, SessionData, StartSession, UpdateSession},
    transactions::{Step, Transact, TransactionData},
};
use std::{collections::BTreeMap, sync::Arc};

/// Returns bytes derived from a name. Different names give different bytes (extended FNV-1a).
pub fn bytes<const N: usize>(name: &str) -> [u8; N] {
    let mut state = 0xcbf2_9ce4_8422_2325_u64;
    let mut stir = |byte: u8| {
        state = (state ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
        (state ^ (state >> 29)).wrapping_mul(0xbf58_476d_1ce4_e5b9).to_be_bytes()[0]
    };
    for byte in name.bytes() {
        stir(byte);
    }
    std::array::from_fn(|n| stir(n as u8))
}

/// Returns the hash of the handle called `name`.
pub fn hash(name: &str) -> TokenHash {
    TokenHash(bytes(name))
}

/// Returns the grant called `name`.
pub fn family(name: &str) -> GrantId {
    GrantId(bytes(name))
}

/// Returns the PKCE challenge, or the hash of the verifier, called `name`.
pub fn challenge(name: &str) -> Challenge {
    Challenge(bytes(name))
}

/// Shard for all commands about grants. The choice does not matter.
pub const HINT: u8 = 3;

pub fn alpha() -> RealmPath {
    RealmPath::from("/alpha")
}

pub fn template(realm: &RealmPath, client: &str, owner: &str) -> Arc<Template> {
    Arc::new(Template {
        realm: realm.clone(),
        client: ClientId::from(client),
        client_generation: LogPosition::new(1, 0),
        owner: OwnerId::from(owner),
        owner_generation: (client != owner).then_some(LogPosition::new(2, 0)),
        scope: vec!["read".into()],
        grant_type: "client_credentials".into(),
        issuer: "http://am.test/am/oauth2/alpha".into(),
        audit_process: 7,
        extra: "".into(),
    })
}

pub fn new_access(name: &str, realm: &RealmPath, client: &str, owner: &str, ttl: DurationMs) -> NewAccess {
    NewAccess { hash: hash(name), template: template(realm, client, owner), auth_time: 0, audit_counter: 1, ttl }
}

pub fn issue(name: &str, realm: &RealmPath, client: &str, ttl: DurationMs) -> Command {
    issue_of(name, name, realm, client, ttl)
}

/// Returns the command to issue one of several tokens of a grant.
pub fn issue_of(grant: &str, name: &str, realm: &RealmPath, client: &str, ttl: DurationMs) -> Command {
    let access = new_access(name, realm, client, client, ttl);
    Command::IssueAccess(IssueAccess { hint: HINT, grant: family(grant), access })
}

/// Returns an authorization by a user. `redirect` is `None` if the request contained no URI.
pub fn authorization(
    grant: &str,
    realm: &RealmPath,
    client: &str,
    redirect: Option<&str>,
    pkce: Option<&str>,
) -> Arc<Authorization> {
    Arc::new(Authorization {
        realm: realm.clone(),
        client: ClientId::from(client),
        client_generation: LogPosition::new(1, 0),
        owner: OwnerId::from("demo"),
        owner_generation: LogPosition::new(2, 0),
        scope: vec!["read".into()],
        issuer: "http://am.test/am/oauth2/alpha".into(),
        grant: family(grant),
        redirect_uri: redirect.unwrap_or("https://registered").into(),
        redirect_uri_sent: redirect.is_some(),
        challenge: pkce.map(challenge),
        nonce: None,
        details: None,
        acr: None,
        auth_level: 0,
        auth_time: 0,
    })
}

pub fn code(name: &str, authorization: Arc<Authorization>, ttl: DurationMs) -> Command {
    Command::IssueCode(IssueCode { hint: HINT, hash: hash(name), authorization, ttl })
}

pub fn redeem(
    code: &str,
    realm: &RealmPath,
    client: &str,
    redirect: Option<&str>,
    verifier: Option<&str>,
    new_token: NewToken,
) -> Command {
    Command::RedeemCode(RedeemCode {
        hint: HINT,
        code: hash(code),
        realm: realm.clone(),
        client: ClientId::from(client),
        redirect_uri: redirect.map(Arc::from),
        verifier: verifier.map(challenge),
        new_token,
    })
}

/// Returns the first refresh token of the handle `name`. Its successors are `name.1`, `name.2` …
pub fn new_refresh(name: &str, ttl: Option<DurationMs>) -> NewRefresh {
    NewRefresh { handle: hash(name), token: hash(&format!("{name}.0")), ttl }
}

/// Adds a refresh token to the redemption of a code.
pub fn with_refresh(redeem: Command, refresh: NewRefresh) -> Command {
    match redeem {
        Command::RedeemCode(redeem) => Command::RedeemWithRefresh(RedeemWithRefresh { redeem, refresh }),
        other => other,
    }
}

/// Returns the command to use the refresh token `token`, which is replaced by the next one unless `next` is `None`.
pub fn refresh(
    token: &str,
    realm: &RealmPath,
    client: &str,
    next: Option<Option<DurationMs>>,
    grace: DurationMs,
    new_token: NewToken,
) -> Command {
    let (name, count) = token.split_once('.').expect("a refresh token is name.number");
    let successor = format!("{name}.{}", count.parse::<u32>().expect("a number") + 1);
    Command::Refresh(Refresh {
        hint: HINT,
        handle: hash(name),
        token: hash(token),
        realm: realm.clone(),
        client: ClientId::from(client),
        next: next.map(|ttl| (hash(&successor), ttl)),
        grace,
        new_token,
    })
}

pub fn start_grant(
    once: &str,
    authorization: Arc<Authorization>,
    new_token: NewToken,
    refresh: Option<NewRefresh>,
) -> Command {
    let memory = DurationMs::from_secs(300);
    Command::StartGrant(StartGrant { hint: HINT, once: hash(once), memory, authorization, new_token, refresh })
}

pub fn device(name: &str, step: DeviceStep) -> Command {
    Command::Device(Device { hint: HINT, hash: hash(name), step })
}

pub fn open_device(name: &str, user_code: &str, client: &str, interval: DurationMs, ttl: DurationMs) -> Command {
    let request = DeviceRequest {
        realm: alpha(),
        client: ClientId::from(client),
        client_generation: LogPosition::new(1, 0),
        details: "{}".into(),
        interval,
        ttl,
    };
    device(name, DeviceStep::Open(hash(user_code), Arc::new(request)))
}

pub fn revoke(name: &str, realm: &RealmPath, client: &str) -> Command {
    let (client, realm) = (ClientId::from(client), realm.clone());
    Command::RevokeAccess(RevokeAccess { hint: HINT, hash: hash(name), client, realm })
}

pub fn revoke_grant(name: &str, until: Timestamp) -> Command {
    Command::RevokeGrant(RevokeGrant { hint: HINT, grant: family(name), until })
}

pub fn blacklist(jti: &str, until: Timestamp) -> Command {
    Command::BlacklistJti(BlacklistJti { jti: hash(jti), until })
}

pub fn spend(name: &str, until: Timestamp) -> Command {
    Command::Spend(Spend { hash: hash(name), until })
}

/// Makes the command that issues a token depend on something that is used once.
pub fn once(name: &str, until: Timestamp, issue: Command) -> Command {
    let Command::IssueAccess(issue) = issue else { panic!("{} issues no token", issue.label()) };
    Command::IssueOnce(Spend { hash: hash(name), until }, issue)
}

pub fn user(realm: &RealmPath, name: &str) -> DocumentKey {
    DocumentKey::new(realm, Kind::User, name)
}

pub fn login(name: &str, realm: &RealmPath, user: &str, max_life: DurationMs, max_idle: DurationMs) -> Command {
    Command::CreateSession(CreateSession { hash: hash(name), data: session(realm, user, max_life, max_idle) })
}

/// Returns the command to start a session with a quota, or as a replacement for another session.
pub fn start(name: &str, data: Arc<SessionData>, quota: Option<Quota>, replaces: Option<&str>) -> Command {
    Command::StartSession(StartSession { hash: hash(name), data, quota, replaces: replaces.map(hash) })
}

pub fn session(realm: &RealmPath, user: &str, max_life: DurationMs, max_idle: DurationMs) -> Arc<SessionData> {
    Arc::new(SessionData {
        realm: realm.clone(),
        subject: self::user(realm, user),
        generation: LogPosition::new(2, 0),
        name: user.into(),
        universal_id: format!("id={user},ou=user,o=alpha,ou=services,ou=am-config").into(),
        auth_level: 0,
        max_life,
        max_idle,
        properties: BTreeMap::from([("Locale".into(), "en".into())]),
    })
}

/// Returns the command to change properties: `k=v` sets one, `k` removes it.
pub fn update(name: &str, changes: &[&str]) -> Command {
    let change = |change: &&str| match change.split_once('=') {
        Some((key, value)) => (key.into(), Some(value.into())),
        None => ((*change).into(), None),
    };
    Command::UpdateSession(UpdateSession { hash: hash(name), changes: changes.iter().map(change).collect() })
}

/// Returns the command to count a failure under one key.
pub fn fail(key: &str, limit: u32, window: DurationMs, pause: DurationMs) -> Command {
    Command::NoteFailure(NoteFailure(vec![Count { key: hash(key), limit, window, pause }]))
}

/// Returns the command for a success: resets the counter of `key`, unless it or `other` has a pause.
pub fn pass(key: &str, other: Option<&str>) -> Command {
    let unless = other.into_iter().map(hash).collect();
    Command::ClearFailures(ClearFailures { clear: vec![hash(key)], unless })
}

/// Returns the command to open a transaction that a user has to confirm with the session called `by`.
pub fn open(name: &str, user: &str, by: &str, what: &str, life: DurationMs) -> Command {
    let data = TransactionData {
        realm: alpha(),
        subject: self::user(&alpha(), user),
        session: hash(by),
        what: hash(what),
        strategy: "Authenticate to Tree".into(),
        specifier: "Approve".into(),
        life,
    };
    transact(name, Step::Open(Arc::new(data)))
}

pub fn transact(name: &str, step: Step) -> Command {
    Command::Transact(Transact { hash: hash(name), step })
}

/// Returns the command to suspend a journey whose state has this size.
pub fn suspend(name: &str, bytes: usize, life: DurationMs) -> Command {
    Command::Suspend(Suspend { hash: hash(name), state: vec![7; bytes].into(), life })
}

pub fn put(
    key: DocumentKey,
    when: Precondition,
    body: &str,
    references: Vec<DocumentKey>,
    new_generation: bool,
) -> Write {
    Write { key, when, change: Change::Put { body: body.as_bytes().into(), references, new_generation } }
}

pub fn delete(key: DocumentKey, when: Precondition) -> Write {
    Write { key, when, change: Change::Delete }
}

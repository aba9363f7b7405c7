//! The authenticated caller of a request, proved by an SSO token in the session cookie or in the header of the same
//! name.
//!
//! A session is valid while it has not expired in log time, its subject's document exists with the same generation as
//! at login, that subject is active (G3), and it meets the realm's MFA policy (G13). Only [`Consistent`] can validate one, so no caller is authenticated from
//! stale views (G2):
//!
//! ```text
//! let state = app.read_barrier().await?;
//! let caller = state.authenticate(request, Accept::Session);
//! ```

use crate::{
    app::{AppState, Payer, Purpose, consistent::Consistent, settling},
    audit::context,
    identity::{
        access_token::TokenRights,
        bearer, mfa, realms,
        sessions::{self, client_based, settings::touch_after, token},
    },
    state::{
        inheritance::{self, AccountState},
        owners::{self, Memberships},
        principal::{ADMINISTRATOR_ID, is_administrator},
        privileges::{self, Endpoint, Privileges, Right, possible},
        sources::Source,
        views::{Entry, Views},
    },
};
use actix_web::HttpRequest;
use quorate_crypto::secrets::{HandleKind, Presented};
use quorate_raft::{
    Command, DocumentKey, DurationMs, Kind, RealmPath, Session, Timestamp, TokenHash, sessions::TouchSession,
};
use std::{ops::Deref, sync::Arc};

/// Minimum time between two recorded uses of a session, whatever the realm configures.
const TOUCH_AT_MOST: DurationMs = DurationMs::from_secs(1);

/// Maximum number of tokens checked per request.
const MAX_TOKENS: usize = 8;

/// Session property with the thumbprint of a key. The session can only be used by requests that are signed with it.
pub const BOUND_TO: &str = "am.protected.thing.key";

/// Role of a caller, by the kind of its subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// `amAdmin` of the top-level realm: has all privileges in all realms.
    Administrator,
    /// An agent: may evaluate policies in its realm and below.
    Agent,
    /// Any other user.
    User,
}

/// Storage of a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SessionStorage {
    /// Stored in the cluster: the token is a handle.
    ByCluster,
    /// Stored by the client: the token contains the session. It has no idle timeout and cannot be changed.
    ByClient,
}

/// Proof that a valid session's token, or an [administrative access token](super::access_token), was presented.
/// Only [`Consistent`] creates one, and nothing can change it.
#[derive(Clone, Debug)]
pub struct Caller(CallerData);

impl Deref for Caller {
    type Target = CallerData;

    fn deref(&self) -> &CallerData {
        &self.0
    }
}

/// Session and rights of a [`Caller`].
#[derive(Clone, Debug)]
pub struct CallerData {
    /// Key of the session in the replicated state. For a client-based session, the key under which it is revoked.
    pub hash: TokenHash,
    /// Session of the caller.
    pub session: Arc<Session>,
    /// Storage of the session.
    pub kept: SessionStorage,
    /// Role of the caller.
    pub role: Role,
    /// Privileges from the caller's groups, for the realm of the login and realms below it; see [`Caller::may`].
    pub privileges: Privileges,
    /// Limits of the caller's access token; `None` for a session. With a token, `session` only describes its subject.
    pub token: Option<TokenRights>,
    /// Time of the login behind the caller's access token, if that login had a second factor.
    token_factor_time: Option<Timestamp>,
    /// Whether it is a platform client, with an access token of its own.
    is_platform: bool,
    /// Value of `compat.cross_realm_rights`.
    crosses_realms: bool,
}

impl Caller {
    /// Returns the name by which tokens know the caller. For a user, that is the spelled id, which a rename does not change.
    pub fn name(&self) -> &str {
        &self.session.data.name
    }

    /// Returns the caller's present name, for display.
    pub fn present_name(&self, views: &Views) -> String {
        sessions::present_name(views, &self.session.data)
    }

    /// Returns the source of what the caller writes about other users.
    pub fn source(&self) -> Source {
        match self.token {
            Some(TokenRights::Provision { .. }) => Source::Scim(self.session.data.subject.id.clone()),
            _ => Source::Administrator,
        }
    }

    /// Returns the realm that authenticated the caller.
    pub fn realm(&self) -> &RealmPath {
        &self.session.data.realm
    }

    /// Returns the key by which clients know the session. It stays the same when the user authenticates again.
    pub fn login_key(&self) -> TokenHash {
        self.session.data.first_session().unwrap_or(self.hash)
    }

    /// Returns who pays for what the caller writes. An administrator's token has the quota of the realm, because a
    /// program may use it in a loop.
    pub fn payer(&self) -> Payer {
        let subject = &self.session.data.subject;
        let is_administrator = self.role == Role::Administrator || self.privileges.make_administrator();

        if !is_administrator {
            Payer::subject(subject)
        } else if self.token.is_none() && subject.kind == Kind::User && subject.realm == RealmPath::root() {
            Payer::Operator(subject.clone())
        } else {
            Payer::Administrator(subject.clone())
        }
    }

    /// Whether the user has verified a second factor within [`mfa::RECENT`], in the session or for the access token.
    pub fn has_recent_factor(&self, views: &Views) -> bool {
        match self.token {
            None => mfa::has_recent_factor(views, &self.session),
            Some(_) => self.token_factor_time.is_some_and(|time| views.now() < time + mfa::RECENT),
        }
    }

    pub(super) fn with_token_factor_time(mut self, time: Option<Timestamp>) -> Self {
        self.0.token_factor_time = time;
        self
    }

    /// Whether the caller may administer `realm`.
    pub fn administers(&self, realm: &RealmPath) -> bool {
        self.may(Endpoint::Configuration, Right::Modify, realm)
    }

    /// Whether the caller is a platform client of `realm`. Unlike a privilege, that does not count in the realms below.
    pub fn is_platform_of(&self, realm: &RealmPath) -> bool {
        self.is_platform && self.realm() == realm
    }

    /// Returns the caller's privileges in `realm`. Groups give privileges only in the realm of the login and below it.
    pub fn privileges_in(&self, realm: &RealmPath) -> Privileges {
        match self.role {
            Role::Administrator => Privileges::ALL,
            Role::User | Role::Agent if realm.is_within(self.realm()) => self.privileges.implied(),
            Role::User | Role::Agent => Privileges::NONE,
        }
    }

    /// Whether the caller has this right in `realm`.
    pub fn may(&self, endpoint: Endpoint, right: Right, realm: &RealmPath) -> bool {
        match self.role {
            // A decision is about the caller's session by default.
            _ if self.token.is_some() && right == Right::Evaluate => false,
            Role::Administrator => true,
            Role::Agent if endpoint == Endpoint::Platform && self.is_platform_of(realm) => true,
            Role::Agent if endpoint == Endpoint::Policies && right == Right::Evaluate => {
                self.crosses_realms || realm.is_within(self.realm())
            }
            Role::Agent | Role::User => self.privileges_in(realm).grant(endpoint, right),
        }
    }

    /// Returns the groups, client and teams as which the caller owns objects of `realm`.
    pub fn memberships(&self, views: &Views, realm: &RealmPath) -> Memberships {
        let subject = &self.session.data.subject;
        // A client that has logged in as an agent has a session, which is no administrative token.
        let counts = self.role != Role::Agent || self.token.is_some();
        match counts && subject.realm == *realm && self.realm() == realm {
            true => Memberships::of(views, subject),
            false => Memberships::default(),
        }
    }

    /// Whether the caller has a privilege, is in a team, or owns something.
    pub fn has_duties(&self, views: &Views) -> bool {
        !self.privileges_in(self.realm()).is_empty() || self.memberships(views, self.realm()).manage_anything(views)
    }

    /// Whether the caller may modify a user who has privileges: the caller needs at least the same ones. Only `amAdmin`
    /// may modify `amAdmin`, and the help desk may modify no agent, and no other user who has a privilege or owns something.
    pub fn outranks(&self, views: &Views, user: &DocumentKey) -> bool {
        if self.role == Role::Administrator {
            return true;
        }
        if user.realm == RealmPath::root() && &*user.id == ADMINISTRATOR_ID {
            return false;
        }
        let theirs = possible(views, user).implied();
        let is_help_desk = self.may(Endpoint::Users, Right::Support, &user.realm) && !self.administers(&user.realm);
        let has_duties = || {
            user.kind != Kind::User || !theirs.is_empty() || Memberships::possible(views, user).manage_anything(views)
        };
        if is_help_desk && *user != self.session.data.subject && has_duties() {
            return false;
        }
        theirs.without(self.privileges_in(&user.realm)).is_empty()
    }

    /// Whether the caller's rank is enough to lock a user, and to end its sessions. That gives the caller nothing, so the
    /// help desk may also do it for the members of teams, and despite unknown memberships.
    pub fn may_lock(&self, views: &Views, user: &DocumentKey) -> bool {
        let is_administrator = user.realm == RealmPath::root() && &*user.id == ADMINISTRATOR_ID;
        let has_privileges = || !privileges::of_user(views, &user.realm, &user.id).is_empty();
        let is_ordinary = user.kind == Kind::User && !is_administrator && !has_privileges();

        is_ordinary || self.outranks(views, user)
    }

    /// Records a use of the session, without delaying the request. Not every use causes a write: the realm configures
    /// how often it is recorded (`latestAccessTimeUpdateFrequency`).
    pub fn record_use(&self, app: &AppState) {
        if self.kept != SessionStorage::ByClient {
            record_use(app, self.realm(), self.hash, self.session.used);
        }
    }
}

/// Like [`Caller::record_use`], for the stored session with this key, which was last `used` then.
pub fn record_use(app: &AppState, realm: &RealmPath, hash: TokenHash, used: Timestamp) {
    let now = sessions::now(app);
    if now < used + TOUCH_AT_MOST || now < used + touch_after(app, realm) {
        return;
    }

    let app = app.clone();
    let touch = Command::TouchSession(TouchSession(hash));
    // If this write is lost, the session may idle out earlier; the next use is recorded again.
    actix_web::rt::spawn(async move { drop(app.propose(touch, &Payer::Server, Purpose::Upkeep).await) });
}

/// Whether a stored user or agent is active according to its own document: `inetUserStatus` of users, `status` of
/// agents; absent means active. An agent that inherits its status from a group counts as inactive here; use
/// [`account_state`] for it.
pub fn is_active(kind: Kind, entry: &Entry) -> bool {
    if kind != Kind::User {
        return inheritance::account_state(entry, None).active;
    }
    entry.is_active_user()
}

/// Returns whether the user or agent at `key` is active, and its generation. Both combine its own document, its group
/// and its realm.
pub fn account_state(views: &Views, key: &DocumentKey, entry: &Entry) -> AccountState {
    let own = match key.kind {
        Kind::User => AccountState { active: is_active(key.kind, entry), generation: entry.document.generation },
        _ => inheritance::account_state(entry, inheritance::group(views, entry).as_deref()),
    };
    own.with(realms::state(views, &key.realm))
}

fn is_unbound(caller: &Caller) -> bool {
    !caller.session.data.properties.contains_key(BOUND_TO)
}

/// Returns the tokens of a request: from headers with the name of the session cookie, or else from cookies.
fn presented(app: &AppState, request: &HttpRequest) -> Vec<String> {
    let name = app.site().cookie_name.as_str();
    let mut tokens: Vec<String> = match request.headers().contains_key(name) {
        true => request.headers().get_all(name).filter_map(|value| value.to_str().ok().map(str::to_owned)).collect(),
        false => sessions::cookies::values(request, name).collect(),
    };
    tokens.retain(|token| !token.is_empty());
    if tokens.len() > MAX_TOKENS {
        // Foreign cookies with the same name must not push ours out.
        let is_stored = |token: &str| {
            Presented::parse(HandleKind::Session, token).is_some_and(|it| app.views().session(&it.hash).is_some())
        };
        tokens.sort_by_cached_key(|token| (!is_stored(token), !client_based::looks_like(token)));
        tokens.truncate(MAX_TOKENS);
    }
    tokens
}

/// Whether a request carries a session token. One that does not can be rejected without a read barrier.
pub fn has_token(app: &AppState, request: &HttpRequest) -> bool {
    !presented(app, request).is_empty()
}

/// Whether a request has an access token and no session token, which would take precedence.
pub fn has_only_bearer(app: &AppState, request: &HttpRequest) -> bool {
    bearer::from_header(request).is_some() && !has_token(app, request)
}

/// Credentials that an endpoint accepts.
#[derive(Clone, Copy)]
pub enum Accept<'a> {
    /// A session token in the cookie, or in the header of the same name.
    Session,
    /// Like [`Session`](Self::Session), if the session meets a condition of the endpoint.
    SessionIf(&'a dyn Fn(&Caller) -> bool),
    /// Like [`Session`](Self::Session), for a request that ends or replaces the session. It may lack the second factor
    /// that the realm requires. This is not recorded as a use, and the audit record does not name the session's owner
    /// as the caller.
    PassiveSession,
    /// Like [`PassiveSession`](Self::PassiveSession), for a login that upgrades the session or for the logout page.
    /// This is recorded.
    IncompleteSession,
    /// Like [`Session`](Self::Session), even if the session is bound to a key ([`BOUND_TO`]). The endpoint has verified
    /// that the request is signed with that key.
    SignedSession,
    /// This session token, which the endpoint took from a header. Cookies are ignored.
    Token(&'a str),
}

impl Consistent<'_> {
    /// Loads the users of a request's sessions, so that [`authenticate`](Self::authenticate) does not block on the disk.
    pub async fn with_caller(self, request: &HttpRequest) -> Self {
        for token in presented(&self, request) {
            self.load_session(&token).await;
        }
        self
    }

    /// Loads the user of a session, so that [`lookup_session`](Self::lookup_session) does not block on the disk.
    pub async fn load_session(self, token: &str) {
        if let Some((_, session, _)) = self.open_session(token) {
            self.views().stored.load(&session.data.subject).await;
        }
    }

    /// Returns the session of a token, without checking its subject.
    fn open_session(self, token: &str) -> Option<(TokenHash, Arc<Session>, SessionStorage)> {
        let (app, token) = (self.app(), token::normal(token)?);
        Some(if client_based::looks_like(&token) {
            let (hash, session) = client_based::open(app, &token)?;
            let alive = !client_based::SessionLife::of(&session).has_ended(app, &hash);
            // Sessions of the administrator are always stored in the cluster; any other token is rejected.
            (alive && !is_administrator(&session.data.subject)).then_some((hash, session, SessionStorage::ByClient))?
        } else {
            let Presented { hash, .. } = Presented::parse(HandleKind::Session, &token)?;
            (hash, app.views().session(&hash)?, SessionStorage::ByCluster)
        })
    }

    /// Authenticates the caller of a request: selects the token, validates its session, names the caller in the audit
    /// record, and records the use of the session.
    pub fn authenticate(self, request: &HttpRequest, accept: Accept<'_>) -> Option<Caller> {
        let token = || self.presented_token(request);
        let caller = match accept {
            Accept::Session => self.lookup_session(&token()?),
            Accept::SessionIf(condition) => self.lookup_session(&token()?).filter(condition),
            Accept::PassiveSession => return self.lookup_incomplete_session(&token()?),
            Accept::IncompleteSession => self.lookup_incomplete_session(&token()?),
            Accept::SignedSession => self.lookup_bound_session(&token()?),
            Accept::Token(token) => self.lookup_session(token),
        }?;
        context::called_by(&caller.hash, &caller.session.data);
        caller.record_use(&self);
        Some(caller)
    }

    /// Returns the valid session of a token that a request merely names, such as the subject of a policy decision.
    /// Nothing is recorded. A session that is bound to a key is not found, because its token alone proves nothing.
    pub fn lookup_session(self, token: &str) -> Option<Caller> {
        self.lookup_bound_session(token).filter(is_unbound)
    }

    /// Like [`lookup_session`](Self::lookup_session), even if the session lacks the second factor that the realm
    /// requires. Use it only to upgrade, describe or end the session.
    pub fn lookup_incomplete_session(self, token: &str) -> Option<Caller> {
        self.session_owner(token).filter(is_unbound)
    }

    /// Like [`lookup_session`](Self::lookup_session), even if the session is bound to a key. Use it to find the key
    /// that must have signed the request, then authenticate with [`Accept::SignedSession`].
    pub fn lookup_bound_session(self, token: &str) -> Option<Caller> {
        self.session_owner(token).filter(|caller| mfa::is_satisfied(self.views(), &caller.session.data))
    }

    /// Returns the caller with the session of a token. Without one, even a login page reports that the session has ended.
    fn session_owner(self, token: &str) -> Option<Caller> {
        let owner = self.open_session(token).and_then(|(hash, session, kept)| self.caller(hash, session, kept, None));
        if owner.is_none() {
            settling::login::note_rejection();
        }
        owner
    }

    /// Returns the caller with this session, if its subject is unchanged and active.
    pub(super) fn caller(
        self,
        hash: TokenHash,
        session: Arc<Session>,
        kept: SessionStorage,
        token: Option<TokenRights>,
    ) -> Option<Caller> {
        let app = self.app();
        let data = &session.data;
        let entry = app.views().entry(&data.subject)?;
        if account_state(app.views(), &data.subject, &entry)
            != (AccountState { active: true, generation: data.generation })
        {
            return None;
        }
        let role = match data.subject.kind {
            _ if is_administrator(&data.subject) => Role::Administrator,
            Kind::User => Role::User,
            _ => Role::Agent,
        };
        let privileges = match role {
            _ if matches!(token, Some(TokenRights::Provision { .. })) => Privileges::ALL,
            Role::User => privileges::held(app.views(), data),
            // Their rights do not come from groups: see [`Caller::may`].
            Role::Administrator | Role::Agent => Privileges::NONE,
        };
        let is_platform = token.is_some() && owners::is_platform(app.views(), &data.subject);
        Some(Caller(CallerData {
            hash,
            session,
            kept,
            role,
            privileges,
            token,
            token_factor_time: None,
            is_platform,
            crosses_realms: app.site().compat.cross_realm_rights,
        }))
    }

    /// Returns the session token that [`authenticate`](Self::authenticate) selects. It may be invalid.
    ///
    /// Browsers send a cookie for the host alone together with one for its domain, the older one first, and servers
    /// should not rely on the order (RFC 6265 §4.2.2). Of several tokens, that of the newest valid session is selected.
    pub fn presented_token(self, request: &HttpRequest) -> Option<String> {
        let mut tokens = presented(&self, request);
        if tokens.len() > 1 {
            let created =
                |(at, token): (usize, &String)| Some((self.lookup_incomplete_session(token)?.session.created, at));
            let newest = tokens.iter().enumerate().filter_map(created).max();
            tokens.swap(0, newest.map_or(0, |(_, at)| at));
        }
        tokens.into_iter().next()
    }
}

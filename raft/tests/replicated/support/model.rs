//! Simpler models of the state, to compare the real one with: no shards, no indexes, nothing shared. They search
//! everything for each outcome.

use quorate_raft::{
    Batch, Command, Document, DocumentKey, Documents, DurationMs, GrantId, Kind, LogPosition, Outcome, Proposal,
    ProposalId, RealmPath, Rejection, Session, Sessions, State, Timestamp, TokenHash, TokenId, Write,
    documents::{Change, Precondition, RemoveRealm, WriteDocuments},
    grant_sets::{AccessToken, Authorization, Code, NewAccess, NewToken, RedeemCode, StoredCode},
    limits::{CODE_MARGIN_MS, PROPOSAL_WINDOW_MS},
    sessions::{
        CreateSession, DestroySession, DestroySessionsOf, Exceeded, Quota, SessionData, StartSession, TouchSession,
        UpdateSession,
    },
};
use std::{collections::BTreeMap, sync::Arc};

const WINDOW: DurationMs = DurationMs(PROPOSAL_WINDOW_MS);

/// Whether a proposal has no effect: from its deadline on, and if the deadline is more than a window away.
fn untimely(proposal: &Proposal, now: Timestamp) -> bool {
    proposal.command != Command::Tick && (now >= proposal.deadline || proposal.deadline.0 - now.0 > WINDOW.0)
}

/// Model of codes and access tokens.
#[derive(Default)]
pub struct PlainGrants {
    pub now: Timestamp,
    /// Tokens, with the time until which each is remembered if it was revoked before it expired.
    tokens: BTreeMap<TokenHash, (AccessToken, Option<Timestamp>)>,
    codes: BTreeMap<TokenHash, StoredCode>,
    revoked: BTreeMap<GrantId, Timestamp>,
}

impl PlainGrants {
    pub fn apply(&mut self, batch: &Batch) -> Vec<Outcome> {
        self.now = self.now.max(batch.at);
        let now = self.now;
        self.tokens.retain(|_, (token, forget)| now < forget.unwrap_or(token.expires.max(token.issued + WINDOW)));
        self.codes.retain(|_, code| now < code.forget);
        self.revoked.retain(|_, until| now < *until);
        let decide = |proposal: &Proposal| match untimely(proposal, now) {
            true => Outcome::Rejected(Rejection::Untimely),
            false => self.decide(&proposal.command),
        };
        batch.proposals.iter().map(decide).collect()
    }

    fn decide(&mut self, command: &Command) -> Outcome {
        let forget = self.now + WINDOW;
        match command {
            Command::IssueAccess(issue) => match self.tokens.get(&issue.access.hash) {
                Some((token, _)) => Outcome::Issued { issued: token.issued, expires: token.expires },
                None if self.revoked.contains_key(&issue.grant) => Outcome::Rejected(Rejection::Replayed),
                None => self.store(issue.grant, &issue.access),
            },
            Command::IssueCode(issue) => {
                let known = self.codes.contains_key(&issue.hash);
                if !known && self.revoked.contains_key(&issue.authorization.grant) {
                    return Outcome::Rejected(Rejection::Replayed);
                }
                let ttl = DurationMs(issue.ttl.0.min(600_000));
                let expires = self.now + ttl;
                let fresh = StoredCode {
                    authorization: issue.authorization.clone(),
                    expires,
                    forget: (expires + DurationMs(CODE_MARGIN_MS)).max(self.now + WINDOW),
                    state: Code::Live,
                };
                let stored = self.codes.entry(issue.hash).or_insert(fresh);
                Outcome::Issued { issued: Timestamp(stored.expires.0.saturating_sub(ttl.0)), expires: stored.expires }
            }
            Command::RedeemCode(redeem) => self.redeem(redeem),
            Command::RevokeAccess(revoke) => match self.tokens.get_mut(&revoke.hash) {
                None => Outcome::Rejected(Rejection::UnknownToken),
                Some((token, revoked)) => {
                    if token.template.client != revoke.client || token.template.realm != revoke.realm {
                        return Outcome::Rejected(Rejection::OtherClient);
                    }
                    if self.now < token.expires {
                        revoked.get_or_insert(forget);
                    }
                    Outcome::Done
                }
            },
            Command::RevokeGrant(revoke) => {
                self.revoke_family(revoke.grant, revoke.until);
                Outcome::Done
            }
            _ => Outcome::Done,
        }
    }

    fn redeem(&mut self, redeem: &RedeemCode) -> Outcome {
        let Some(code) = self.codes.get(&redeem.code).cloned() else {
            return Outcome::Rejected(Rejection::UnknownCode);
        };
        let authorization: &Authorization = &code.authorization;
        let (hash, ttl) = match &redeem.new_token {
            NewToken::Opaque(access) => (access.hash, access.ttl),
            NewToken::ClientBased { jti, ttl } => (*jti, *ttl),
        };
        if authorization.client != redeem.client || authorization.realm != redeem.realm {
            return Outcome::Rejected(Rejection::OtherClient);
        }
        match code.state {
            Code::Spent { issued_token, issued, expires } if issued_token == hash => {
                return Outcome::Issued { issued, expires };
            }
            Code::Spent { expires, .. } => {
                self.revoke_family(authorization.grant, expires);
                return Outcome::Rejected(Rejection::Replayed);
            }
            Code::Invalidated => return Outcome::Rejected(Rejection::Replayed),
            Code::Live if self.now >= code.expires => return Outcome::Rejected(Rejection::Expired),
            Code::Live if self.revoked.contains_key(&authorization.grant) => {
                return Outcome::Rejected(Rejection::Replayed);
            }
            Code::Live => {}
        }
        let redirect_is_wrong = match &redeem.redirect_uri {
            Some(uri) => **uri != *authorization.redirect_uri,
            None => authorization.redirect_uri_sent,
        };
        let rejection = if redirect_is_wrong {
            Some(Rejection::OtherRedirect)
        } else if redeem.verifier == authorization.challenge {
            None
        } else if redeem.verifier.is_none() {
            return Outcome::Rejected(Rejection::MissingVerifier);
        } else {
            Some(Rejection::WrongVerifier)
        };
        if let Some(rejection) = rejection {
            self.codes.insert(redeem.code, StoredCode { state: Code::Invalidated, ..code });
            return Outcome::Rejected(rejection);
        }
        if self.tokens.contains_key(&hash) {
            return Outcome::Rejected(Rejection::Replayed);
        }
        let (issued, expires) = (self.now, self.now + ttl);
        let grant = authorization.grant;
        let forget = code.forget.max(expires).max(self.now + WINDOW);
        let state = Code::Spent { issued_token: hash, issued, expires };
        self.codes.insert(redeem.code, StoredCode { state, forget, ..code });
        if let NewToken::Opaque(access) = &redeem.new_token {
            self.store(grant, access);
        }
        Outcome::Issued { issued, expires }
    }

    fn store(&mut self, grant: GrantId, access: &NewAccess) -> Outcome {
        let NewAccess { hash, template, auth_time, audit_counter, ttl } = access.clone();
        let (issued, expires) = (self.now, self.now + ttl);
        let id = TokenId { grant, hash };
        self.tokens.insert(hash, (AccessToken { id, template, issued, expires, auth_time, audit_counter }, None));
        Outcome::Issued { issued, expires }
    }

    fn revoke_family(&mut self, grant: GrantId, until: Timestamp) {
        let (now, forget) = (self.now, self.now + WINDOW);
        let family = self.tokens.values_mut().filter(|(token, _)| token.id.grant == grant && now < token.expires);
        family.for_each(|(_, revoked)| {
            revoked.get_or_insert(forget);
        });
        let known = self.revoked.entry(grant).or_default();
        *known = until.max(now + DurationMs(600_000)).max(*known);
    }

    pub fn assert_same(&self, state: &State) {
        let found = |ended: bool| {
            let shards = state.grants.iter();
            let tokens = shards.flat_map(move |shard| -> Vec<(TokenHash, AccessToken)> {
                match ended {
                    true => shard.ended().iter().map(|(hash, (token, _))| (*hash, (**token).clone())).collect(),
                    false => shard.access().iter().map(|(hash, token)| (*hash, (**token).clone())).collect(),
                }
            });
            tokens.collect::<BTreeMap<_, _>>()
        };
        let expected = |ended: bool| {
            let tokens = self
                .tokens
                .iter()
                .filter(|(_, (token, revoked))| (revoked.is_some() || token.expires <= self.now) == ended);
            tokens.map(|(hash, (token, _))| (*hash, token.clone())).collect::<BTreeMap<_, _>>()
        };
        assert_eq!(found(false), expected(false), "live tokens");
        assert_eq!(found(true), expected(true), "dead tokens");
        let codes = state.grants.iter().flat_map(|shard| shard.codes().iter());
        let codes: BTreeMap<TokenHash, StoredCode> = codes.map(|(hash, code)| (*hash, (**code).clone())).collect();
        assert_eq!(codes, self.codes, "codes");
        let revoked: BTreeMap<GrantId, Timestamp> = state
            .grants
            .iter()
            .flat_map(|shard| shard.revoked().iter())
            .map(|(&grant, &until)| (grant, until))
            .collect();
        assert_eq!(revoked, self.revoked, "families");
    }
}

/// Model of documents. Keeps all outcomes.
#[derive(Clone, Default)]
pub struct PlainDocuments {
    documents: BTreeMap<DocumentKey, Document>,
    outcomes: BTreeMap<ProposalId, Outcome>,
}

impl PlainDocuments {
    pub fn apply(&mut self, index: u64, now: Timestamp, batch: &Batch) -> Vec<Outcome> {
        let proposals = (0u16..).zip(&batch.proposals);
        proposals
            .map(|(position, proposal)| {
                if untimely(proposal, now) {
                    return Outcome::Rejected(Rejection::Untimely);
                }
                if let Some(first) = self.outcomes.get(&proposal.id) {
                    return first.clone();
                }
                let log_position = LogPosition::new(index, position);
                // All or nothing: work on a copy, and keep it only if everything succeeded.
                let mut copy = self.documents.clone();
                let outcome = match &proposal.command {
                    Command::WriteDocuments(WriteDocuments(writes)) => writes
                        .iter()
                        .try_for_each(|write| put_or_delete(&mut copy, log_position, write))
                        .map(|()| Outcome::Written(vec![log_position; writes.len()])),
                    Command::DeleteRealm(realm) => {
                        delete_realm(&mut copy, realm, Precondition::Any).map(|()| Outcome::Written(vec![log_position]))
                    }
                    Command::RemoveRealm(RemoveRealm { realm, when }) => {
                        delete_realm(&mut copy, realm, *when).map(|()| Outcome::Written(vec![log_position]))
                    }
                    other => panic!("not about documents: {other:?}"),
                };
                let outcome = match outcome {
                    Ok(outcome) => {
                        self.documents = copy;
                        outcome
                    }
                    Err(rejection) => Outcome::Rejected(rejection),
                };
                self.outcomes.insert(proposal.id, outcome.clone());
                outcome
            })
            .collect()
    }

    pub fn assert_same(&self, documents: &Documents) {
        let found: BTreeMap<DocumentKey, Document> =
            documents.iter().filter_map(|(key, document)| Some((key, (*document?).clone()))).collect();
        assert_eq!(found, self.documents);
    }
}

fn realm_key(path: &RealmPath) -> DocumentKey {
    DocumentKey { realm: RealmPath::root(), kind: Kind::Realm, id: Arc::from(path.as_str()) }
}

fn put_or_delete(
    all: &mut BTreeMap<DocumentKey, Document>,
    log_position: LogPosition,
    write: &Write,
) -> Result<(), Rejection> {
    let key = &write.key;
    let stored = all.get(key);
    match write.when {
        Precondition::Any => {}
        Precondition::Absent if stored.is_some() => return Err(Rejection::Exists(key.clone())),
        Precondition::Absent => {}
        Precondition::Present if stored.is_none() => return Err(Rejection::Missing(key.clone())),
        Precondition::Present => {}
        Precondition::Revision(revision) => match stored {
            None => return Err(Rejection::Missing(key.clone())),
            Some(document) if document.revision != revision => {
                return Err(Rejection::Stale { key: key.clone(), found: document.revision });
            }
            Some(_) => {}
        },
    }
    match &write.change {
        Change::Put { body, references, new_generation } => {
            if key.realm != RealmPath::root() && !all.contains_key(&realm_key(&key.realm)) {
                return Err(Rejection::Dangling(realm_key(&key.realm)));
            }
            let twin = |(other, _): &(&DocumentKey, &Document)| {
                other.kind == Kind::Realm
                    && other.realm == key.realm
                    && other.id.to_lowercase() == key.id.to_lowercase()
            };
            if key.kind == Kind::Realm
                && stored.is_none()
                && let Some((twin, _)) = all.iter().find(twin)
            {
                return Err(Rejection::Exists(twin.clone()));
            }
            for target in references {
                if target != key && !all.contains_key(target) {
                    return Err(Rejection::Dangling(target.clone()));
                }
            }
            let generation = stored.filter(|_| !new_generation).map_or(log_position, |document| document.generation);
            let document =
                Document { body: body.clone(), revision: log_position, generation, references: references.clone() };
            all.insert(key.clone(), document);
        }
        Change::Keep => {}
        Change::Unpack => unreachable!("random logs unpack nothing"),
        Change::Delete => {
            if stored.is_none() {
                return Err(Rejection::Missing(key.clone()));
            }
            if key.kind == Kind::Realm {
                return Err(Rejection::Protected(key.clone()));
            }
            let holds = |by: &DocumentKey| by != key && (by.kind != Kind::Api || key.kind == Kind::PolicySet);
            if let Some((by, _)) = all.iter().find(|(by, other)| holds(by) && other.references.contains(key)) {
                return Err(Rejection::Referenced { key: key.clone(), by: by.clone() });
            }
            all.remove(key);
            for api in all.values_mut().filter(|other| other.references.contains(key)) {
                api.references.retain(|target| target != key);
                api.revision = log_position;
            }
        }
    }
    Ok(())
}

fn delete_realm(
    all: &mut BTreeMap<DocumentKey, Document>,
    realm: &RealmPath,
    when: Precondition,
) -> Result<(), Rejection> {
    let key = realm_key(realm);
    let Some(stored) = all.get(&key) else {
        return Err(Rejection::Missing(key));
    };
    match when {
        Precondition::Absent => return Err(Rejection::Exists(key)),
        Precondition::Revision(revision) if stored.revision != revision => {
            return Err(Rejection::Stale { key, found: stored.revision });
        }
        Precondition::Any | Precondition::Present | Precondition::Revision(_) => {}
    }
    let below = format!("{realm}/");
    let child =
        all.keys().find(|key| key.realm == RealmPath::root() && key.kind == Kind::Realm && key.id.starts_with(&below));
    if let Some(child) = child {
        return Err(Rejection::Referenced { key, by: child.clone() });
    }
    all.retain(|other, _| *other != key && other.realm != *realm);
    Ok(())
}

/// Model of sessions.
#[derive(Default)]
pub struct PlainSessions {
    pub now: Timestamp,
    live: BTreeMap<TokenHash, Session>,
    /// Ended sessions, with the time until which each is remembered.
    ended: BTreeMap<TokenHash, (Session, Timestamp)>,
    outcomes: BTreeMap<ProposalId, (Outcome, Timestamp)>,
}

impl PlainSessions {
    pub fn apply(&mut self, batch: &Batch) -> Vec<Outcome> {
        self.now = self.now.max(batch.at);
        let outcomes = batch.proposals.iter().map(|proposal| {
            self.let_go();
            match untimely(proposal, self.now) {
                true => Outcome::Rejected(Rejection::Untimely),
                false => self.decide(proposal).unwrap_or_else(Outcome::Rejected),
            }
        });
        outcomes.collect()
    }

    fn let_go(&mut self) {
        let now = self.now;
        self.ended.retain(|_, (_, forget)| *forget > now);
        self.outcomes.retain(|_, (_, forget)| *forget > now);
        for (hash, session) in self.live.clone() {
            if session.expires() <= now {
                self.live.remove(&hash);
                let forget = session.created + WINDOW;
                if forget > now {
                    self.ended.insert(hash, (session, forget));
                }
            }
        }
    }

    fn decide(&mut self, proposal: &Proposal) -> Result<Outcome, Rejection> {
        let issued = |session: &Session| Outcome::Issued { issued: session.created, expires: session.expires() };
        if let Command::CreateSession(CreateSession { hash, .. }) | Command::StartSession(StartSession { hash, .. }) =
            &proposal.command
            && let Some(session) = self.live.get(hash).or(self.ended.get(hash).map(|(session, _)| session))
        {
            return Ok(issued(session));
        }
        match &proposal.command {
            Command::CreateSession(create) => Ok(self.begin(create.hash, &create.data)),
            Command::TouchSession(TouchSession(hash)) => {
                let session = self.live.get_mut(hash).ok_or(Rejection::UnknownSession)?;
                session.used = self.now;
                Ok(issued(session))
            }
            Command::DestroySession(DestroySession(hash)) => {
                if !self.ended.contains_key(hash) && !self.end(*hash) {
                    return Err(Rejection::UnknownSession);
                }
                Ok(Outcome::Done)
            }
            Command::StartSession(_) | Command::UpdateSession(_) | Command::DestroySessionsOf(_) => {
                if let Some((first, _)) = self.outcomes.get(&proposal.id) {
                    return Ok(first.clone());
                }
                let outcome = self.decide_once(&proposal.command).unwrap_or_else(Outcome::Rejected);
                if !matches!((&proposal.command, &outcome), (Command::StartSession(_), Outcome::Issued { .. })) {
                    self.outcomes.insert(proposal.id, (outcome.clone(), self.now + WINDOW));
                }
                Ok(outcome)
            }
            _ => Ok(Outcome::Done),
        }
    }

    fn decide_once(&mut self, command: &Command) -> Result<Outcome, Rejection> {
        match command {
            Command::StartSession(StartSession { hash, data, quota, replaces }) => {
                let same = |session: &Session| session.data.subject == data.subject;
                if replaces.is_some_and(|former| !self.live.get(&former).is_some_and(same)) {
                    return Err(Rejection::UnknownSession);
                }
                let mut others: Vec<(TokenHash, Session)> =
                    self.live.iter().map(|(hash, session)| (*hash, session.clone())).collect();
                others.retain(|(hash, session)| same(session) && Some(*hash) != *replaces);
                if let Some(Quota { limit, exceeded }) = quota {
                    let limit = (*limit).max(1) as usize;
                    let key = |(hash, session): &(TokenHash, Session)| match exceeded {
                        Exceeded::DestroyNextExpiring => (session.expires(), *hash),
                        _ => (session.created, *hash),
                    };
                    others.sort_by_key(key);
                    if others.len() >= limit && *exceeded == Exceeded::DenyAccess {
                        return Err(Rejection::Quota);
                    }
                    let all = *exceeded == Exceeded::DestroyAll && others.len() >= limit;
                    while !others.is_empty() && (all || others.len() >= limit) {
                        let (hash, _) = others.remove(0);
                        self.end(hash);
                    }
                }
                replaces.map(|former| self.end(former));
                Ok(self.begin(*hash, data))
            }
            Command::UpdateSession(UpdateSession { hash, changes }) => {
                let session = self.live.get_mut(hash).ok_or(Rejection::UnknownSession)?;
                let mut data = (*session.data).clone();
                for (name, value) in changes {
                    data.properties.remove(name);
                    data.properties.extend(value.clone().map(|value| (name.clone(), value)));
                }
                session.data = Arc::new(data);
                Ok(Outcome::Issued { issued: session.created, expires: session.expires() })
            }
            Command::DestroySessionsOf(DestroySessionsOf(subject)) => {
                let theirs = self.live.iter().filter(|(_, session)| session.data.subject == *subject);
                for hash in theirs.map(|(hash, _)| *hash).collect::<Vec<_>>() {
                    self.end(hash);
                }
                Ok(Outcome::Done)
            }
            _ => Ok(Outcome::Done),
        }
    }

    fn begin(&mut self, hash: TokenHash, data: &Arc<SessionData>) -> Outcome {
        let session = Session { data: data.clone(), created: self.now, used: self.now };
        let outcome = Outcome::Issued { issued: session.created, expires: session.expires() };
        self.live.insert(hash, session);
        outcome
    }

    fn end(&mut self, hash: TokenHash) -> bool {
        let Some(session) = self.live.remove(&hash) else { return false };
        self.ended.insert(hash, (session, self.now + WINDOW));
        true
    }

    /// Checks that both have the same sessions, also when searched by subject and by realm.
    pub fn assert_same(&mut self, sessions: &Sessions) {
        self.let_go();
        let live: BTreeMap<TokenHash, Session> =
            sessions.live().iter().map(|(hash, session)| (*hash, (**session).clone())).collect();
        assert_eq!(live, self.live);
        let ended: BTreeMap<TokenHash, (Session, Timestamp)> =
            sessions.ended().iter().map(|(hash, (session, forget))| (*hash, ((**session).clone(), *forget))).collect();
        assert_eq!(ended, self.ended);
        for user in ["demo", "other", "nobody"] {
            let subject = DocumentKey::new(&RealmPath::from("/alpha"), Kind::User, user);
            let theirs = self.live.iter().filter(|(_, session)| session.data.subject == subject);
            assert!(sessions.of_subject(&subject).map(|(hash, _)| hash).eq(theirs.map(|(hash, _)| hash)), "{user}");
        }
        assert_eq!(sessions.of_realm(&RealmPath::from("/alpha")).count(), self.live.len());
        assert_eq!(sessions.of_realm(&RealmPath::from("/alp")).count(), 0);
    }
}

//! Removes the credentials of other realms from a request, before scripts and nodes of a realm read it.
//!
//! All realms share one origin and one session cookie, so a browser sends its credentials to whichever realm a link
//! names. The administrators of that realm write its scripts and journeys, and must not get them.
//!
//! | withheld                                                       | recognized by                                |
//! |----------------------------------------------------------------|----------------------------------------------|
//! | session cookie and header, unless with a session of this realm | name                                         |
//! | cookies that continue a login or protect its forms             | name                                         |
//! | any value with a session token of another realm or `amAdmin`   | lookup of every part that could be a token   |
//! | any value with a persistent cookie                             | JWE header; its realm is encrypted           |

use crate::{
    app::{AppState, consistent::Consistent},
    identity::sessions::{client_based, token},
    state::principal::is_administrator,
};
use actix_web::http::header::{AUTHORIZATION, COOKIE, HeaderMap, HeaderName, HeaderValue};
use base64::{Engine, engine::general_purpose::STANDARD};
use quorate_base::text::percent;
use quorate_crypto::{
    jose::jwe::direct::HEADER_WITHOUT_KID,
    secrets::{HANDLE_CHARS, HandleKind, Presented},
};
use quorate_raft::{RealmPath, Session};
use std::sync::Arc;

/// Cookie with the state of a journey that waits, for browsers without JavaScript.
pub const WAITING_COOKIE: &str = "waiting";

/// Prefix of the cookies with a journey whose browser is at another provider.
pub const PARKED_COOKIE_PREFIX: &str = "journey-";

/// Cookie that ties forms to a browser.
pub const FORM_COOKIE: &str = "page";

/// Last character of every session handle: its last byte, the shard hint, is zero.
const HANDLE_END: char = 'A';

/// Start of every JOSE header: `{"` and a letter, in base64url.
const JOSE_START: &str = "eyJ";

/// Length of the authentication tag at the end of a client-based session, characters.
const TAG_CHARS: usize = 22;

/// Decides which parts of a request the scripts and nodes of a realm may read.
#[derive(Clone, Copy)]
pub struct RequestFilter<'f> {
    app: &'f AppState,
    realm: &'f RealmPath,
}

impl<'f> RequestFilter<'f> {
    /// Creates the filter for `realm`.
    pub const fn new(state: Consistent<'f>, realm: &'f RealmPath) -> Self {
        Self { app: state.app(), realm }
    }

    /// Returns the headers that the realm may read. `Cookie` keeps the cookies that it may read.
    pub fn headers(self, headers: &HeaderMap) -> HeaderMap {
        let mut allowed = HeaderMap::with_capacity(headers.len());
        for (name, value) in headers {
            let value = match *name == COOKIE {
                true => self.cookie_header(value),
                false => self.allows_header(name, value).then(|| value.clone()),
            };
            if let Some(value) = value {
                allowed.append(name.clone(), value);
            }
        }
        allowed
    }

    /// Whether the realm may read a cookie.
    pub fn allows_cookie(self, name: &str, value: &str) -> bool {
        let is_login_state = [WAITING_COOKIE, FORM_COOKIE].contains(&name) || name.starts_with(PARKED_COOKIE_PREFIX);
        !is_login_state && self.allows_parameter(name, value)
    }

    /// Whether the realm may read a query or form parameter.
    pub fn allows_parameter(self, name: &str, value: &str) -> bool {
        let is_session = name.eq_ignore_ascii_case(&self.app.site().cookie_name);
        let allowed = (!is_session || self.is_own_token(value)) && self.allows(name) && self.allows(value);
        if !allowed {
            tracing::debug!(realm = %self.realm, "a credential in the request is withheld from scripts and nodes");
        }
        allowed
    }

    fn allows_header(self, name: &HeaderName, value: &HeaderValue) -> bool {
        let value = String::from_utf8_lossy(value.as_bytes());
        let basic = value.split_once(' ').filter(|_| *name == AUTHORIZATION);
        let basic = basic.and_then(|(_, credentials)| STANDARD.decode(credentials.trim()).ok());
        self.allows_parameter(name.as_str(), &value)
            && basic.is_none_or(|credentials| self.allows(&String::from_utf8_lossy(&credentials)))
    }

    /// Returns a `Cookie` header without the withheld cookies; `None` if none is left.
    fn cookie_header(self, header: &HeaderValue) -> Option<HeaderValue> {
        let is_allowed = |pair: &&[u8]| {
            let pair = String::from_utf8_lossy(pair);
            let (name, value) = pair.split_once('=').unwrap_or((&*pair, ""));
            self.allows_cookie(name.trim(), value.trim())
        };
        let pairs: Vec<&[u8]> = header.as_bytes().split(|byte| *byte == b';').filter(is_allowed).collect();
        HeaderValue::from_bytes(pairs.join(&b';').trim_ascii()).ok().filter(|header| !header.is_empty())
    }

    /// Whether `text` is free of the credentials of other realms, in any position and in any spelling of [`token`].
    pub fn allows(self, text: &str) -> bool {
        if text.len() < HANDLE_CHARS {
            return true;
        }
        // Decoding a form turns `+` into a space.
        let c66 = |byte: u8| token::c66(if byte == b' ' { '+' } else { char::from(byte) });
        let text: String = percent::decode_all(text).into_iter().map(c66).collect();
        let mut words = text.split(|c: char| !c.is_ascii_alphanumeric() && !matches!(c, '-' | '_' | '.'));
        !text.contains(HEADER_WITHOUT_KID) && words.all(|word| self.sessions_in(word).all(|it| self.is_own(&it)))
    }

    /// Returns the sessions whose tokens are part of `word`, which consists of base64url and dots.
    fn sessions_in(self, word: &str) -> impl Iterator<Item = Arc<Session>> {
        let handles = word.match_indices(HANDLE_END);
        let handles = handles.filter_map(move |(end, _)| word.get((end + 1).checked_sub(HANDLE_CHARS)?..=end));
        // The JWE of a client-based session is enough to use it: `header..nonce.ciphertext.tag`.
        let encrypted = word.match_indices("..").filter_map(move |(at, _)| {
            let header = word.get(..at)?.rsplit('.').next()?;
            let header = header.get(header.find(JOSE_START)?..)?;
            let mut parts = word.get(at + 2..)?.split('.');
            let (nonce, ciphertext, tag) = (parts.next()?, parts.next()?, parts.next()?.get(..TAG_CHARS)?);
            client_based::open(self.app, &format!("*{header}..{nonce}.{ciphertext}.{tag}")).map(|(_, session)| session)
        });
        handles.filter_map(move |handle| self.stored(handle)).chain(encrypted)
    }

    fn stored(self, handle: &str) -> Option<Arc<Session>> {
        self.app.views().session(&Presented::parse(HandleKind::Session, handle)?.hash)
    }

    fn is_own_token(self, presented: &str) -> bool {
        let session = token::normal(presented).and_then(|token| match client_based::looks_like(&token) {
            true => client_based::open(self.app, &token).map(|(_, session)| session),
            false => self.stored(&token),
        });
        session.is_some_and(|session| self.is_own(&session))
    }

    fn is_own(self, session: &Session) -> bool {
        let data = &session.data;
        data.realm == *self.realm && data.subject.realm == *self.realm && !is_administrator(&data.subject)
    }
}

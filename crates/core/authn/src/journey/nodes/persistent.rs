//! Nodes that set and check persistent cookies (see [`crate::journey::persistent`]).

use crate::journey::{
    node::{Node, NodeContext, Step},
    node_error::NodeError,
    persistent,
    state::PendingCookie,
};
use quorate_app::identity::proof::{Factor, Proof};
use quorate_base::text::web::is_token;
use quorate_raft::Kind;
use serde::Deserialize;

const HOUR: u64 = 3600;

/// Configuration of the cookie, the same for both nodes.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Cookie {
    idle_timeout: u64,
    use_secure_cookie: bool,
    use_http_only_cookie: bool,
    persistent_cookie_name: String,
}

impl Default for Cookie {
    fn default() -> Self {
        Self {
            idle_timeout: 5,
            use_secure_cookie: true,
            use_http_only_cookie: true,
            persistent_cookie_name: "session-jwt".to_owned(),
        }
    }
}

impl Cookie {
    /// Returns the cookie's name. It must be a token (RFC 6265 §4.1.1) and not the name of one of the server's own
    /// cookies.
    fn name(&self, visit: &NodeContext<'_, '_>) -> Result<&str, NodeError> {
        let name = &self.persistent_cookie_name;
        let is_usable = is_token(name) && *name != visit.context.app.site().cookie_name && name != "amlbcookie";
        is_usable.then_some(name.as_str()).ok_or_else(|| NodeError::of("such a cookie cannot be used"))
    }

    /// Requests the cookie, valid until `end`. It replaces earlier requests for the same cookie.
    fn wish(&self, visit: &mut NodeContext<'_, '_>, node: String, end: u64) {
        let name = &self.persistent_cookie_name;
        visit.journey.persistent.retain(|other| other.name != *name);
        visit.journey.persistent.push(PendingCookie {
            node,
            name: name.clone(),
            idle: self.idle_timeout.saturating_mul(HOUR),
            end,
            secure: self.use_secure_cookie,
            http_only: self.use_http_only_cookie,
        });
    }
}

/// `SetPersistentCookieNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct SetPersistentCookie {
    #[serde(flatten)]
    cookie: Cookie,
    max_life: u64,
}

impl Default for SetPersistentCookie {
    fn default() -> Self {
        Self { cookie: Cookie::default(), max_life: 5 }
    }
}

impl Node for SetPersistentCookie {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        self.cookie.name(visit)?;
        let node = format!("SetPersistentCookieNode/{}", visit.id);
        let end = visit.context.now.secs().saturating_add(self.max_life.saturating_mul(HOUR));
        self.cookie.wish(visit, node, end);
        Step::done()
    }
}

/// `PersistentCookieDecisionNode`. An accepted cookie is set again: its idle time restarts, its final expiry stays the
/// same. A cookie whose login is older than the caller allows is not accepted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct PersistentCookieDecision {
    #[serde(flatten)]
    cookie: Cookie,
    enforce_client_ip: bool,
}

impl Node for PersistentCookieDecision {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let name = self.cookie.name(visit)?;
        let node = format!("PersistentCookieDecisionNode/{}", visit.id);
        let cookies = visit.context.request.unfiltered_cookies(name);
        let mut valid = Vec::new();
        for cookie in &cookies {
            valid.extend(persistent::open(visit.context, &node, name, cookie)?);
        }
        // If two cookies with this name are valid, an attacker may have set one of them.
        let Some(opened) = valid.pop().filter(|_| valid.is_empty()) else { return Step::decided(false) };
        let here = visit.context.request.from;
        if self.enforce_client_ip && (here.is_none() || here != opened.from) {
            return Step::decided(false);
        }
        let age = visit.context.now.secs().saturating_sub(opened.login.at.secs());
        if visit.journey.max_age.is_some_and(|max_age| age >= max_age) {
            return Step::decided(false);
        }

        let stored = visit.context.app.document(visit.context.realm, Kind::User, &opened.user);
        let name = stored.as_ref().map(|entry| entry.user_name(&opened.user));
        visit.journey.state.put_shared("username", name.unwrap_or(&opened.user));
        visit.journey.subject = Some((Kind::User, opened.user));
        let factor = Factor::PersistentCookie { has_first_factor: opened.login.has_first_factor };
        let proof = Proof::reported(visit.subject()?, factor, Some(opened.login.at), visit.context.now);
        visit.journey.record(proof);
        self.cookie.wish(visit, node, opened.end);
        Step::decided(true)
    }
}

//! First-party caveats of [macaroons](crate::macaroon): JSON objects whose members narrow the claim of the same name.
//!
//! | member  | effect                                                                      |
//! |---------|-----------------------------------------------------------------------------|
//! | `scope` | intersection                                                                |
//! | `exp`   | the earliest                                                                |
//! | `aud`   | intersection; an empty one makes the token invalid                          |
//! | `cnf`   | binds the token to a certificate; two different keys make the token invalid |
//! | others  | make the token invalid, because a restriction is never ignored              |

use crate::{active_token::ActiveToken, audience_claim::Audience, confirmation::Confirmation};
use quorate_policy::api::split_scope;
use quorate_raft::Timestamp;
use serde::Deserialize;
use std::sync::Arc;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Written {
    scope: Option<String>,
    exp: Option<u64>,
    aud: Option<Audience>,
    cnf: Option<Confirmation>,
}

/// All restrictions of a token together. The default has none.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Caveats {
    scopes: Vec<String>,
    audiences: Vec<Audience>,
    /// End of validity, seconds since the epoch.
    pub exp: Option<u64>,
    /// Certificate to which the token is bound.
    pub cnf: Option<Confirmation>,
}

/// Adds a key to a token's binding; `None` if it is bound to another one.
fn bind(bound: &mut Option<Confirmation>, key: Option<&Confirmation>) -> Option<()> {
    key.is_none_or(|key| *bound.get_or_insert_with(|| key.clone()) == *key).then_some(())
}

impl Caveats {
    /// Parses caveats; `None` if one cannot be enforced.
    pub fn parse(conditions: &[Vec<u8>]) -> Option<Self> {
        let mut all = Self::default();
        for condition in conditions {
            let Written { scope, exp, aud, cnf } = serde_json::from_slice(condition).ok()?;
            if !matches!(cnf, None | Some(Confirmation::Certificate(_))) {
                return None;
            }
            all.scopes.extend(scope);
            all.audiences.extend(aud);
            all.exp = all.exp.into_iter().chain(exp).min();
            bind(&mut all.cnf, cnf.as_ref())?;
        }
        Some(all)
    }

    /// Whether the token keeps this scope, if it has it.
    pub fn keeps(&self, scope: &str) -> bool {
        self.scopes.iter().all(|list| list.split(' ').any(|kept| kept == scope))
    }

    /// Returns the rest of a token's scope. A caveat may name an API's scope in its short or its qualified form.
    pub fn scope(&self, issued: &[Arc<str>]) -> Vec<Arc<str>> {
        self.scope_for(None, issued)
    }

    /// Like [`scope`](Self::scope), for a token that may be addressed to `api`, and so has the short forms.
    fn scope_for(&self, api: Option<&str>, issued: &[Arc<str>]) -> Vec<Arc<str>> {
        let means = |kept: &str, scope: &str| match (api, split_scope(scope)) {
            _ if kept == scope => true,
            (Some(api), _) => split_scope(kept) == Some((api, scope)),
            // A scope of exactly that name has precedence.
            (None, qualified) => {
                qualified.is_some_and(|(_, short)| short == kept) && issued.iter().all(|it| **it != *kept)
            }
        };
        let is_kept = |scope: &&Arc<str>| self.scopes.iter().all(|list| list.split(' ').any(|kept| means(kept, scope)));
        issued.iter().filter(is_kept).cloned().collect()
    }

    /// Returns the end of a token that was issued to end at `issued`.
    pub fn expires(&self, issued: Timestamp) -> Timestamp {
        let sooner = self.exp.filter(|exp| *exp <= issued.unix_secs());
        sooner.map_or(issued, |exp| Timestamp::from_unix_secs(exp, issued.era()))
    }

    fn audience(&self, issued: &Audience) -> Option<Audience> {
        issued.filtered(|name| self.audiences.iter().all(|kept| kept.has(name)))
    }

    /// Returns the token as if it had been issued with these restrictions; `None` if nobody can use it.
    pub fn narrow(&self, mut token: ActiveToken) -> Option<ActiveToken> {
        if *self == Self::default() {
            return Some(token);
        }
        match &mut token {
            ActiveToken::Opaque(stored, fields) => {
                let copy = Arc::make_mut(stored);
                copy.expires = self.expires(copy.expires);
                let template = Arc::make_mut(&mut copy.template);
                template.scope = self.scope_for(fields.api.as_ref().map(|api| &*api.name), &template.scope);
                if !self.audiences.is_empty() {
                    let issued = fields.aud.take().unwrap_or_else(|| Audience::one(template.client.as_str()));
                    fields.aud = Some(self.audience(&issued)?);
                }
                bind(&mut fields.cnf, self.cnf.as_ref())?;
            }
            ActiveToken::ClientBased(claims) => {
                let claims = Arc::make_mut(claims);
                claims.exp = self.expires(claims.expires()).unix_secs();
                claims.expires_in = claims.exp.saturating_sub(claims.iat);
                claims.scope = self.scope_for(claims.api.as_ref().map(|api| &*api.name), &claims.scope).into();
                if !self.audiences.is_empty() {
                    let narrowed = self.audience(&claims.aud)?;
                    claims.issued_aud = Some(Box::new(std::mem::replace(&mut claims.aud, narrowed)));
                }
                bind(&mut claims.cnf, self.cnf.as_ref())?;
            }
        }
        Some(token)
    }
}

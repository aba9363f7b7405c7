//! Scopes that name their audience (an API): `api://{provider}/{permission}`.
//!
//! | topic                                           | here                  |
//! |-------------------------------------------------|-----------------------|
//! | splitting a scope into provider and permission  | [`parse`]             |
//! | only the first requested audience is evaluated  | [`first`]             |
//! | granted: the rows with `actions.GRANT === true` | [`Audience::granted`] |

use crate::decide::Decision;

/// Action that grants a scope.
pub const GRANT: &str = "GRANT";

/// Audience of a token: one API, with the scopes requested for it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Audience<'a> {
    /// Client id of the API. Its policy set has the same name.
    pub provider: &'a str,
    /// Requested scopes, without duplicates, in request order.
    pub asked: Vec<RequestedScope<'a>>,
}

/// One requested scope of an [`Audience`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RequestedScope<'a> {
    /// Full scope; the resource to evaluate.
    pub scope: &'a str,
    /// Permission to put into the token's scope when it is granted.
    pub permission: &'a str,
}

impl<'a> Audience<'a> {
    /// Returns the resources to evaluate, in request order.
    pub fn resources(&self) -> Vec<String> {
        self.asked.iter().map(|asked| asked.scope.to_owned()).collect()
    }

    /// Returns the permissions that `decisions` grant, in request order. A scope without a decision is not granted.
    pub fn granted(&self, decisions: &[Decision]) -> Vec<&'a str> {
        let grants = |asked: &&RequestedScope<'_>| {
            let mut rows = decisions.iter().filter(|decision| decision.resource == asked.scope);
            rows.any(|decision| decision.allows(GRANT))
        };
        self.asked.iter().filter(grants).map(|asked| asked.permission).collect()
    }
}

/// Splits an audience scope into provider and permission at the last slash, as the AM scripts that this replaces do.
/// Both parts must be non-empty.
pub fn parse(scope: &str) -> Option<(&str, &str)> {
    let (provider, permission) = scope.strip_prefix("api://")?.rsplit_once('/')?;
    (!provider.is_empty() && !permission.is_empty()).then_some((provider, permission))
}

/// Returns the first audience named in `scopes`, with all its scopes. Scopes of other audiences, and scopes without an
/// audience, are left out.
pub fn first<'a>(scopes: &[&'a str]) -> Option<Audience<'a>> {
    let mut parsed = scopes.iter().filter_map(|scope| Some((*scope, parse(scope)?))).peekable();
    let &(_, (provider, _)) = parsed.peek()?;
    let mut asked: Vec<RequestedScope<'a>> = Vec::new();
    for (scope, (of, permission)) in parsed {
        let new = RequestedScope { scope, permission };
        if of == provider && !asked.contains(&new) {
            asked.push(new);
        }
    }
    Some(Audience { provider, asked })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scope_names_its_audience_or_none() {
        assert_eq!(parse("api://warehouse/stock.read"), Some(("warehouse", "stock.read")));
        assert_eq!(parse("api://a/b/c"), Some(("a/b", "c")));
        for scope in ["", "read", "api://", "api://warehouse", "api://warehouse/", "api:///read", "API://a/b"] {
            assert_eq!(parse(scope), None, "{scope}");
        }
        assert_eq!(parse("xapi://warehouse/read"), None);
    }

    #[test]
    fn the_first_audience_asked_for_wins() {
        let scopes = ["openid", "api://w/read", "api://depot/read", "api://w/write", "api://w/read"];
        let audience = first(&scopes).unwrap();
        assert_eq!(audience.provider, "w");
        assert_eq!(audience.resources(), ["api://w/read", "api://w/write"]);
        assert_eq!(first(&["openid", "read"]), None);
        assert_eq!(first(&[]), None);
    }
}

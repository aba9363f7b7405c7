//! The endpoints whose processor time grows with the size of declared APIs. They are [relayed](super::relay).

use quorate_rest::{Routes, trials};

/// These parse, validate, compare or test declarations, or search all objects. So do trials.
const ENDPOINTS: [&str; 9] = [
    "access-requests",
    "api-usage",
    "apis",
    "client-access",
    "files",
    "global-config/keys",
    "global-config/security-review",
    "global-config/transfer",
    "realm-config/applied",
];

/// Recognizes the requests to slow endpoints.
pub struct SlowEndpoints {
    prefix: String,
    routes: Routes,
}

impl SlowEndpoints {
    /// Creates it for a server with this context path.
    pub fn below(context_path: &str) -> Self {
        Self { prefix: format!("{context_path}/json"), routes: super::rest_routes() }
    }

    /// Whether one of them serves this raw path.
    pub fn serve(&self, path: &str) -> bool {
        let Some(path) = path.strip_prefix(&self.prefix) else { return false };
        if trials::asked(path).is_some() {
            return true;
        }

        let Some(path) = self.routes.without_realm(path) else { return false };
        ENDPOINTS.iter().any(|slow| path.get(..slow.len()).is_some_and(|start| start.eq_ignore_ascii_case(slow)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_endpoint_decides_and_not_the_spelling_of_its_path() {
        let slow = SlowEndpoints::below("/am");
        let others = ["realms/root/realms/a/APIs/b", "a/%61pis/b/holds", "global-config/trials/1-a/apis/b"];

        for path in ENDPOINTS.into_iter().chain(others) {
            assert!(slow.serve(&format!("/am/json/{path}")), "{path}");
        }
        for path in ["/am/oauth2/apis/b/ext-authz/am/json/apis", "/am/json/users/apis", "/am/json/authenticate"] {
            assert!(!slow.serve(path), "{path}");
        }
    }
}

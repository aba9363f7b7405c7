//! The scopes in a token response for a client with a type. Libraries compare them with those of their request: they take
//! another spelling for a denial, or do not find the token in their cache. The token itself has the short forms.

use quorate_app::state::usage::ALL_SCOPES;
use quorate_policy::api::{Api, split_scope};
use std::sync::Arc;

/// Returns the scopes of a token for `api`, with those of the API in the full form.
pub fn in_full(api: &Api, scope: &[Arc<str>]) -> Vec<Arc<str>> {
    let full =
        |value: &Arc<str>| if api.scopes.contains_key(value) { api.qualified(value).into() } else { value.clone() };

    scope.iter().map(full).collect()
}

/// Returns the `granted` scopes, which are [`in_full`], as the parameter `requested` spells them.
pub fn as_requested(granted: &str, requested: &str) -> String {
    let requested: Vec<&str> = requested.split(' ').collect();
    let mut spelled = Vec::new();

    for scope in granted.split(' ') {
        let find = |is_meant: &dyn Fn(&str) -> bool| requested.iter().copied().find(|value| is_meant(value));
        let other_form = split_scope(scope).filter(|_| !requested.contains(&scope)).and_then(|(api, short)| {
            find(&|value| value == short).or_else(|| find(&|value| split_scope(value) == Some((api, ALL_SCOPES))))
        });

        let value = other_form.unwrap_or(scope);
        if !spelled.contains(&value) {
            spelled.push(value);
        }
    }
    spelled.join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_granted_scope_is_spelled_as_it_was_requested() {
        let granted = "openid api://stock/read api://stock/write";

        for (requested, expected) in [
            ("api://stock/read openid api://stock/write api://stock/delete", granted),
            ("openid read api://stock/write", "openid read api://stock/write"),
            ("openid api://stock/.default", "openid api://stock/.default"),
            ("openid api://other/.default", granted),
        ] {
            assert_eq!(as_requested(granted, requested), expected);
        }
    }
}

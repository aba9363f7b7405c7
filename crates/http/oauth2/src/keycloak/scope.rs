//! The scope of a request from a client with the token profile `keycloak`.

use crate::{
    apis::target::{self, Targets},
    request::Request,
};
use quorate_app::state::views::DeclaredApi;
use quorate_policy::api::{Api, RuleSubject, split_scope};
use quorate_tokens::{
    error::{Code, Error, Result},
    keycloak::KeycloakProfile,
    settings::{client::Client, grant_type::GrantType},
};
use std::{borrow::Cow, collections::BTreeSet, sync::Arc};

/// A scope, with the declared API to which it addresses tokens.
type Addressed<'s> = (&'s str, Option<Arc<DeclaredApi>>);

/// Returns the parameter `scope` as it applies. With the profile, it also has the client's default scopes, and a scope
/// whose mapper names a declared API is a scope of that API.
///
/// An exchange, and a request that names an API itself, get only what they ask for. Keycloak has neither.
pub fn parameter<'r>(request: &Request<'r>, (id, client): (&str, &Client)) -> Option<Cow<'r, str>> {
    let sent = request.params.get("scope");
    let Some(profile) = &client.keycloak else { return sent.map(Cow::Borrowed) };

    let scope = Vec::from_iter(sent.unwrap_or_default().split(' ').filter(|scope| !scope.is_empty()));
    let is_exchange = request.params.get("grant_type") == Some(GrantType::TokenExchange.name());
    let names_api = Targets::of(request).name_api() || !target::apis_in(request.app, &request.realm, &scope).is_empty();
    if is_exchange || names_api {
        return sent.map(Cow::Borrowed);
    }

    // The declaration of an API must not make the logins of clients fail for which it has no rule yet.
    let is_for_itself = request.params.get("grant_type") == Some(GrantType::ClientCredentials.name());
    let find_api = |scope: &str| api_of(request, (client, profile), scope);
    let defaults = client.default_scopes.iter().map(|scope| (&**scope, find_api(scope)));
    let (usable, without_rule): (Vec<_>, Vec<_>) = defaults.partition(|(scope, declared)| {
        declared.as_ref().is_none_or(|declared| has_rule(&declared.api, (id, is_for_itself), scope))
    });

    let mut scope: Vec<Addressed<'_>> = scope.into_iter().map(|scope| (scope, find_api(scope))).collect();
    scope.extend(usable);
    if scope.is_empty() {
        scope = without_rule;
    }

    let scope = with_api(&scope);
    (!scope.is_empty()).then(|| scope.join(" ").into())
}

/// Returns the declared API to which a scope addresses tokens.
fn api_of(
    request: &Request<'_>,
    (client, profile): (&Client, &KeycloakProfile),
    scope: &str,
) -> Option<Arc<DeclaredApi>> {
    let mappers = profile.mappers.iter().filter(|mapper| mapper.scope.as_deref() == Some(scope));
    let mut apis =
        mappers.filter_map(|mapper| request.app.views().apis.for_audience(&request.realm, mapper.audience()?));

    apis.find(|declared| declared.api.scopes.contains_key(scope) && client.scope(scope).is_some())
}

/// Whether any rule of `api` names the scope and the client, for its own tokens or else for some of its users.
fn has_rule(api: &Api, (client, is_for_itself): (&str, bool), scope: &str) -> bool {
    let of_client = api.access.iter().filter(|rule| rule.named_client() == Some(client));
    let mut rules = of_client.filter(|rule| (rule.subject == RuleSubject::Client) == is_for_itself);

    rules.any(|rule| rule.scopes.iter().any(|granted| **granted == *scope))
}

/// Qualifies the scopes that belong to a declared API. A token has one audience, so this needs exactly one API.
/// Otherwise the token is for none of them, and gets its scope from [`without_apis`].
fn with_api(scope: &[Addressed<'_>]) -> Vec<String> {
    let apis = scope.iter().filter_map(|(_, declared)| declared.as_ref());
    let names = BTreeSet::from_iter(apis.map(|declared| &declared.api.name));

    let qualified = scope.iter().map(|(scope, declared)| match declared {
        Some(declared) if names.len() == 1 => declared.api.qualified(scope),
        _ => (*scope).to_owned(),
    });
    qualified.collect()
}

/// Returns the scope of a token that is for no API, without the scopes whose mappers name a declared API. Only the rules of
/// that API grant them, and some services check nothing but `scope`.
///
/// # Errors
/// `invalid_scope` if there are no other scopes.
pub fn without_apis(request: &Request<'_>, client: &Client, mut scope: Vec<Arc<str>>) -> Result<Vec<Arc<str>>> {
    let Some(profile) = &client.keycloak else { return Ok(scope) };

    let had_scope = !scope.is_empty();
    scope.retain(|scope| api_of(request, (client, profile), scope).is_none());

    if had_scope && scope.is_empty() {
        let description =
            "These scopes belong to declared APIs. Request one token for each API, and name it in `audience`.";
        return Err(Error::new(Code::InvalidScope, description));
    }
    Ok(scope)
}

/// Returns the client's default scopes among those that were `authorized`. With the profile, a refresh keeps them.
pub fn kept_on_refresh<'a>(client: &'a Client, authorized: &'a [Arc<str>]) -> impl Iterator<Item = &'a str> {
    let is_default = |scope: &&str| {
        let short = split_scope(scope).map_or(*scope, |(_, short)| short);
        client.keycloak.is_some() && client.default_scopes.iter().any(|default| **default == *short)
    };
    authorized.iter().map(|scope| &**scope).filter(is_default)
}

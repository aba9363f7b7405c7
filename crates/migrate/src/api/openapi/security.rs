//! Security requirements, and the scopes that they name.
//!
//! A gateway checks one access token. Schemes that stand for one are OAuth 2.0, OpenID Connect and HTTP bearer.

use super::{description, document::Document};
use quorate_policy::api::{
    IDENTITY_SCOPES, MAX_ALTERNATIVES, MAX_NAME, MAX_SCOPES, PRIVILEGED_SCOPES, Requirement, is_scope_name, scope_key,
};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet, HashSet},
    sync::Arc,
};

/// Scope of an API whose document names none, because a token needs one.
const DEFAULT_SCOPE: &str = "access";

/// What the credentials of a scheme are.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Credential {
    /// Something that gateways do not check, such as an API key.
    Other,
    /// A bearer token of any kind.
    Bearer,
    /// An OAuth 2.0 access token.
    OAuth,
}

/// One entry of `security`: schemes that are all required.
struct Alternative<'d> {
    /// The best of its credentials.
    credential: Credential,
    has_other: bool,
    schemes: Vec<&'d str>,
    scopes: Vec<&'d str>,
}

/// Converts requirements, and collects their scopes.
pub(super) struct Security<'d> {
    document: &'d Document<'d>,
    api: &'d str,
    /// Field that has the schemes.
    schemes_field: &'static str,
    schemes: &'d Value,
    is_public_by_default: bool,
    /// The scopes that routes need: the declared name for each name in the document.
    names: BTreeMap<&'d str, Arc<str>>,
    /// The [`scope_key`] of each declared name.
    taken: HashSet<String>,
}

impl<'d> Security<'d> {
    pub fn new(document: &'d Document<'d>, api: &'d str, is_public_by_default: bool) -> Self {
        let (schemes_field, schemes) = match document.root.get("securityDefinitions") {
            Some(schemes) => ("securityDefinitions", schemes),
            None => ("components.securitySchemes", &document.root["components"]["securitySchemes"]),
        };
        Self {
            document,
            api,
            schemes_field,
            schemes,
            is_public_by_default,
            names: BTreeMap::new(),
            taken: HashSet::new(),
        }
    }

    /// Returns the requirement of the operation at `field`.
    pub fn of_operation(&mut self, field: &str, operation: &'d Value) -> Result<Requirement, String> {
        let document = self.document;
        let (security_field, listed) = match (operation.get("security"), document.root.get("security")) {
            (Some(own), _) => (format!("{field}.security"), own),
            (None, Some(global)) if global.as_array().is_none_or(|listed| !listed.is_empty()) => {
                ("security".to_owned(), global)
            }
            (None, _) if self.is_public_by_default => return Ok(Requirement::Public),
            (None, _) => {
                document.note(field, "No `security`, so any token for the API passes; see --public-without-security");
                return Ok(Requirement::AllOf(Vec::new()));
            }
        };
        let listed =
            listed.as_array().ok_or_else(|| document.error(&security_field, "must be a list; [] makes it public"))?;
        let parse = |(index, entry)| self.alternative(&format!("{security_field}[{index}]"), entry);
        let alternatives: Vec<Alternative<'d>> = listed.iter().enumerate().map(parse).collect::<Result<_, _>>()?;
        let best = alternatives.iter().map(|alternative| alternative.credential).max();
        let Some(best) = best.filter(|_| alternatives.iter().all(|alternative| !alternative.schemes.is_empty())) else {
            if alternatives.iter().any(|alternative| !alternative.schemes.is_empty()) {
                document.note(
                    field,
                    "Public, because its credentials are optional; the API must check `X-Auth-Scope` itself",
                );
            }
            return Ok(Requirement::Public);
        };
        let mut sets = BTreeSet::new();
        for Alternative { credential, has_other, schemes, scopes } in alternatives {
            let names = match credential {
                Credential::Other if best == Credential::Other => {
                    document.note(
                        field,
                        "No scheme with an access token, so the route requires a scope with the name of its scheme",
                    );
                    schemes
                }
                // Without scopes, another bearer scheme would let every token pass.
                _ if credential < best && (credential == Credential::Other || scopes.is_empty()) => {
                    document.note(
                        field,
                        "Its other credentials, such as an API key, do not pass a gateway without an access token",
                    );
                    continue;
                }
                _ if has_other => {
                    document
                        .note(field, "Besides the token it needs another credential, which the API must check itself");
                    scopes
                }
                _ => scopes,
            };
            sets.insert(names.into_iter().map(|name| self.scope(field, name)).collect::<BTreeSet<_>>());
        }
        Ok(requirement(&sets))
    }

    fn alternative(&self, field: &str, entry: &'d Value) -> Result<Alternative<'d>, String> {
        let invalid = |field: &str| self.document.error(field, "must map the names of schemes to lists of scopes");
        let mut alternative =
            Alternative { credential: Credential::Other, has_other: false, schemes: Vec::new(), scopes: Vec::new() };
        for (name, scopes) in entry.as_object().ok_or_else(|| invalid(field))? {
            let field = format!("{field}.{name}");
            let scopes = scopes.as_array().ok_or_else(|| invalid(&field))?;
            let scopes: Vec<&str> =
                scopes.iter().map(Value::as_str).collect::<Option<_>>().ok_or_else(|| invalid(&field))?;
            let credential = self.credential(&field, name, !scopes.is_empty());
            alternative.credential = alternative.credential.max(credential);
            alternative.has_other |= credential == Credential::Other;
            alternative.schemes.push(name);
            // A scope cannot have a space, so such an entry is a list.
            let names = scopes.into_iter().flat_map(str::split_whitespace);
            alternative.scopes.extend(names);
        }
        Ok(alternative)
    }

    fn credential(&self, field: &str, name: &str, has_scopes: bool) -> Credential {
        let scheme = self.document.resolve(&self.schemes[name]).unwrap_or(&Value::Null);
        let is = |member: &str, text: &str| scheme[member].as_str().is_some_and(|own| own.eq_ignore_ascii_case(text));
        if !scheme["type"].is_string() {
            self.document.note(
                field,
                "A scheme that this file does not define; with scopes it counts as OAuth 2.0, otherwise as an API key",
            );
            if has_scopes { Credential::OAuth } else { Credential::Other }
        } else if is("type", "oauth2") || is("type", "openIdConnect") {
            Credential::OAuth
        } else if is("scheme", "bearer") || is("scheme", "dpop") || has_scopes {
            Credential::Bearer
        } else {
            Credential::Other
        }
    }

    /// Returns the name under which a scope is declared.
    fn scope(&mut self, field: &str, name: &'d str) -> Arc<str> {
        if let Some(declared) = self.names.get(name) {
            return declared.clone();
        }
        let is_free = |name: &str| is_declarable(name) && !self.taken.contains(&scope_key(name));
        let words: Vec<&str> = name
            .split(|c: char| !c.is_ascii_alphanumeric() && !"._-:".contains(c))
            .filter(|word| !word.is_empty())
            .collect();
        let stem: String = format!("{}.{}", self.api, words.join("-")).chars().take(MAX_NAME - 8).collect();
        let numbered = (2..=self.names.len() + 2).map(|number| format!("{stem}-{number}"));
        let declared =
            [name.to_owned(), stem.clone()].into_iter().chain(numbered).find(|name| is_free(name)).unwrap_or(stem);
        if declared != name {
            self.document.note(
                field,
                &format!("The scope `{name}` is reserved or not a valid name here, and is declared as `{declared}`"),
            );
        }
        self.taken.insert(scope_key(&declared));
        self.names.entry(name).or_insert(declared.into()).clone()
    }

    /// Returns the scopes with their descriptions: those that routes need, and the others of the schemes if they fit.
    pub fn into_scopes(self) -> Result<BTreeMap<Arc<str>, String>, String> {
        let Self { document, schemes_field, names, mut taken, .. } = self;
        if names.len() > MAX_SCOPES {
            let problem = format!(
                "its operations need {} scopes, and an API has at most {MAX_SCOPES}; split the document",
                names.len()
            );
            return Err(document.error("paths", &problem));
        }
        let schemes =
            self.schemes.as_object().into_iter().flatten().filter_map(|(_, scheme)| document.resolve(scheme).ok());
        let flows = schemes.flat_map(|scheme| {
            scheme["flows"].as_object().into_iter().flat_map(|flows| flows.values()).chain([scheme])
        });
        let described: BTreeMap<&str, String> = flows
            .flat_map(|flow| flow["scopes"].as_object().into_iter().flatten())
            .map(|(name, text)| (name.as_str(), description(text.as_str().unwrap_or_default())))
            .collect();
        let describe =
            |(name, declared): (&&str, &Arc<str>)| (declared.clone(), described.get(name).cloned().unwrap_or_default());
        let mut scopes: BTreeMap<Arc<str>, String> = names.iter().map(describe).collect();
        for (name, text) in
            described.iter().filter(|(name, _)| !names.contains_key(*name) && !IDENTITY_SCOPES.contains(name))
        {
            if scopes.len() < MAX_SCOPES && is_declarable(name) && taken.insert(scope_key(name)) {
                scopes.insert((*name).into(), text.clone());
            } else {
                document.note(
                    schemes_field,
                    &format!("Left out: the scope `{name}`, which no operation needs and which cannot be declared"),
                );
            }
        }
        if scopes.is_empty() {
            scopes.insert(DEFAULT_SCOPE.into(), "Use the API".to_owned());
        }
        Ok(scopes)
    }
}

fn is_declarable(name: &str) -> bool {
    is_scope_name(name) && !IDENTITY_SCOPES.contains(&name) && !PRIVILEGED_SCOPES.contains(&name)
}

/// Returns the requirement of one of these sets, without those that include another.
fn requirement(sets: &BTreeSet<BTreeSet<Arc<str>>>) -> Requirement {
    let smallest = sets.iter().filter(|set| !sets.iter().any(|other| other != *set && other.is_subset(set)));
    let mut alternatives: Vec<Vec<Arc<str>>> = smallest.map(|set| set.iter().cloned().collect()).collect();
    match alternatives.len() {
        1 => Requirement::AllOf(alternatives.remove(0)),
        _ => Requirement::AnyOf(alternatives),
    }
}

/// Returns the requirement of meeting both.
pub(super) fn both(one: &Requirement, other: &Requirement) -> Requirement {
    match (one, other) {
        (Requirement::Public, stricter) | (stricter, Requirement::Public) => stricter.clone(),
        _ => {
            let unions = |own: &Vec<Arc<str>>| {
                other
                    .alternatives()
                    .iter()
                    .map(|scopes| scopes.iter().chain(own).cloned().collect())
                    .collect::<Vec<_>>()
            };
            requirement(&one.alternatives().iter().take(MAX_ALTERNATIVES).flat_map(unions).collect())
        }
    }
}

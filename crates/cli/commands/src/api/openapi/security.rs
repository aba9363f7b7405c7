//! Security requirements, and the scopes that they name.
//!
//! A gateway checks one access token. Schemes that stand for one are OAuth 2.0, OpenID Connect and HTTP bearer.

use super::{
    access::{Access, Scopes},
    document::{Document, description},
    operations::WHEN,
    settings::Settings,
};
use quorate_policy::api::{
    IDENTITY_SCOPES, MAX_NAME, MAX_SCOPES, PRIVILEGED_SCOPES, SubjectType, is_scope_name, scope_key,
};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet, HashSet},
    sync::Arc,
};

/// Scope of an API whose document names none, because a token needs one.
const DEFAULT_SCOPE: &str = "access";

/// Scope that only the tokens of users have. It becomes the subject type.
const OPENID: &str = "openid";

/// Maximum number of entries in `security`.
const MAX_ENTRIES: usize = 256;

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
    /// Those of the schemes that stand for a token.
    token_schemes: Vec<&'d str>,
    scopes: Vec<&'d str>,
    /// For whom its schemes and scopes say that the token acts.
    subject_types: HashSet<SubjectType>,
}

impl Alternative<'_> {
    fn subject_type(&self) -> Option<SubjectType> {
        self.subject_types.iter().next().copied()
    }
}

/// An entry of `security` that a route requires.
struct Use<'d> {
    /// Field of the operation.
    field: String,
    alternative: Alternative<'d>,
    /// The schemes of all entries of the operation.
    accepted: Arc<HashSet<&'d str>>,
}

/// Converts requirements, and collects their scopes.
pub(super) struct Security<'d> {
    document: &'d Document<'d>,
    api: &'d str,
    /// Field that has the schemes.
    schemes_field: &'static str,
    schemes: &'d Value,
    settings: Settings,
    uses: Vec<Use<'d>>,
    /// The scopes that routes need: the declared name for each name in the document.
    names: BTreeMap<&'d str, Arc<str>>,
    /// The [`scope_key`] of each declared name.
    taken: HashSet<String>,
}

impl<'d> Security<'d> {
    pub fn new(document: &'d Document<'d>, api: &'d str, settings: &Settings) -> Self {
        let (schemes_field, schemes) = match document.root.get("securityDefinitions") {
            Some(schemes) => ("securityDefinitions", schemes),
            None => ("components.securitySchemes", &document.root["components"]["securitySchemes"]),
        };
        Self {
            document,
            api,
            schemes_field,
            schemes,
            settings: settings.clone(),
            uses: Vec::new(),
            names: BTreeMap::new(),
            taken: HashSet::new(),
        }
    }

    /// Returns the requirement of the operation at `field`.
    pub fn of_operation(&mut self, field: &str, operation: &'d Value) -> Result<Access, String> {
        let document = self.document;
        let (security_field, listed) = match (operation.get("security"), document.root.get("security")) {
            (Some(own), _) => (format!("{field}.security"), own),
            (None, Some(global)) if global.as_array().is_none_or(|listed| !listed.is_empty()) => {
                ("security".to_owned(), global)
            }
            (None, _) if self.settings.public_without_security && operation.get(WHEN).is_none() => {
                return Ok(Access::public());
            }
            (None, _) => {
                let finding = "No `security`, so any token for the API passes; see --public-without-security";
                document.note_briefly(field, finding);
                return Ok(Access::any_token());
            }
        };
        let listed =
            listed.as_array().ok_or_else(|| document.error(&security_field, "must be a list; [] makes it public"))?;
        if listed.len() > MAX_ENTRIES {
            return Err(document.error(&security_field, &format!("must have at most {MAX_ENTRIES} entries")));
        }

        let parse = |(index, entry)| self.alternative(&format!("{security_field}[{index}]"), entry);
        let mut alternatives: Vec<Alternative<'d>> = listed.iter().enumerate().map(parse).collect::<Result<_, _>>()?;
        if self.settings.ignore_empty_requirement {
            alternatives.retain(|alternative| !alternative.schemes.is_empty());
        }

        let best = alternatives.iter().map(|alternative| alternative.credential).max();
        let Some(best) = best.filter(|_| alternatives.iter().all(|alternative| !alternative.schemes.is_empty())) else {
            if alternatives.iter().any(|alternative| !alternative.schemes.is_empty()) {
                document.note_briefly(
                    field,
                    "Public, because its credentials are optional; the API must check `X-Auth-Scope` itself",
                );
            }
            return Ok(Access::public());
        };

        let access = self.one_of(field, alternatives, best);
        if access.depends_on_subject_type() {
            document.note(field, "Users and clients need different scopes, and a route requires the same of both");
        }
        Ok(access)
    }

    /// Returns what the entries of `security` require of a token. `best` is the best of their credentials.
    fn one_of(&mut self, field: &str, alternatives: Vec<Alternative<'d>>, best: Credential) -> Access {
        let document = self.document;
        let accepted: Arc<HashSet<&'d str>> =
            Arc::new(alternatives.iter().flat_map(|alternative| alternative.schemes.iter().copied()).collect());

        let mut choices = Vec::new();
        for alternative in alternatives {
            let Alternative { credential, has_other, ref schemes, ref scopes, .. } = alternative;
            let names = match credential {
                _ if alternative.subject_types.len() > 1 => {
                    document.note(field, "Denied with these schemes: no token is both a user's and a client's own");
                    continue;
                }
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

            let declared: Scopes = names.iter().copied().map(|name| self.scope(field, name)).collect();
            if self.settings.any_scope && schemes.len() == 1 && declared.len() > 1 {
                choices.extend(declared.into_iter().map(|scope| (alternative.subject_type(), Scopes::from([scope]))));
            } else {
                choices.push((alternative.subject_type(), declared));
            }
            self.uses.push(Use { field: field.to_owned(), alternative, accepted: accepted.clone() });
        }
        Access::one_of(&choices)
    }

    fn alternative(&self, field: &str, entry: &'d Value) -> Result<Alternative<'d>, String> {
        let invalid = |field: &str| self.document.error(field, "must map the names of schemes to lists of scopes");
        let mut alternative = Alternative {
            credential: Credential::Other,
            has_other: false,
            schemes: Vec::new(),
            token_schemes: Vec::new(),
            scopes: Vec::new(),
            subject_types: HashSet::new(),
        };
        for (name, scopes) in entry.as_object().ok_or_else(|| invalid(field))? {
            let field = format!("{field}.{name}");
            let scopes = scopes.as_array().ok_or_else(|| invalid(&field))?;
            let scopes: Vec<&str> =
                scopes.iter().map(Value::as_str).collect::<Option<_>>().ok_or_else(|| invalid(&field))?;
            let credential = self.credential(&field, name, !scopes.is_empty());
            alternative.credential = alternative.credential.max(credential);
            alternative.has_other |= credential == Credential::Other;
            alternative.schemes.push(name);
            alternative.token_schemes.extend((credential != Credential::Other).then_some(name.as_str()));

            // A scope cannot have a space, so such an entry is a list.
            let (identity, scopes): (Vec<&str>, Vec<&str>) =
                scopes.into_iter().flat_map(str::split_whitespace).partition(|scope| *scope == OPENID);
            if !identity.is_empty() {
                alternative.subject_types.insert(SubjectType::User);
            }
            alternative.subject_types.extend(self.subject_type(name, &scopes));
            alternative.scopes.extend(scopes);
        }
        Ok(alternative)
    }

    fn scheme(&self, name: &str) -> &'d Value {
        let document = self.document;
        let schemes = self.schemes;
        document.resolve(&schemes[name]).unwrap_or(&Value::Null)
    }

    /// Returns for whom the tokens of a scheme with these scopes act, if all flows that issue them agree on that.
    fn subject_type(&self, name: &str, scopes: &[&str]) -> Option<SubjectType> {
        let scheme = self.scheme(name);
        let listed: Vec<(&String, &Value)> =
            scheme["flows"].as_object().into_iter().flatten().filter(|(flow, _)| !flow.starts_with("x-")).collect();

        // It is unknown for a flow without `scopes`. If no flow has all of them, the lists are incomplete.
        let has_scopes =
            |flow: &Value| flow["scopes"].as_object().map(|own| scopes.iter().all(|scope| own.contains_key(*scope)));
        let is_complete = listed.iter().any(|(_, flow)| has_scopes(flow) == Some(true));
        let issuing = listed.into_iter().filter(|(_, flow)| !is_complete || has_scopes(flow) != Some(false));
        let flows = issuing.map(|(flow, _)| flow.as_str()).chain(scheme["flow"].as_str());

        let mut types = flows.map(|flow| match flow {
            "clientCredentials" | "application" => Some(SubjectType::Client),
            "authorizationCode" | "accessCode" | "implicit" | "password" | "deviceAuthorization" => {
                Some(SubjectType::User)
            }
            _ => None,
        });
        let first = types.next().flatten().filter(|_| !self.settings.ignore_flows)?;
        types.all(|other| other == Some(first)).then_some(first)
    }

    /// Reports the operations that a token passes which is meant for a scheme that they do not accept.
    pub fn note_similar_schemes(&self) {
        let mut scopes_of: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for Use { alternative, .. } in &self.uses {
            for &scheme in &alternative.token_schemes {
                let described = || described_scopes(self.scheme(scheme)).map(|(name, _)| name.as_str()).collect();
                scopes_of.entry(scheme).or_insert_with(described).extend(alternative.scopes.iter().copied());
            }
        }

        for Use { field, alternative, accepted } in &self.uses {
            let Some(own) = alternative.token_schemes.first() else { continue };
            let similar = scopes_of.iter().find(|&(&other, scopes)| {
                let other_type = self.subject_type(other, &alternative.scopes);
                !accepted.contains(other)
                    && alternative.scopes.iter().all(|scope| scopes.contains(scope))
                    && alternative.subject_type().zip(other_type).is_none_or(|(own, other)| own == other)
            });
            if let Some((other, _)) = similar {
                let finding = format!(
                    "Routes cannot tell the scheme `{own}` from `{other}`, so a token for either passes; give them \
                     different scopes, or add `{WHEN}`"
                );
                self.document.note(field, &finding);
            }
        }
    }

    fn credential(&self, field: &str, name: &str, has_scopes: bool) -> Credential {
        let scheme = self.scheme(name);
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
        let described: BTreeMap<&str, String> = schemes
            .flat_map(described_scopes)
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

/// Returns the scopes of a scheme's flows, with their descriptions.
fn described_scopes(scheme: &Value) -> impl Iterator<Item = (&String, &Value)> {
    let flows = scheme["flows"].as_object().into_iter().flat_map(|flows| flows.values()).chain([scheme]);
    flows.flat_map(|flow| flow["scopes"].as_object().into_iter().flatten())
}

//! A row of a client's `protocolMappers`: `CLAIM=SOURCE`, followed by options that each start with `|`.
//!
//! ```text
//! realm_access.roles[]=realmRoles|access_token
//! department=attribute:custom-department|id_token userinfo|scope=profile
//! ```

use super::roles::Role;
use crate::settings::claim_mappings::{self, Place};
use quorate_app::state::attributes::canonical;
use serde_json::Value;
use std::{fmt, str::FromStr};

/// Stands for the id of a role's client in the name of a claim.
pub const CLIENT: &str = "{client}";

/// The claim with the audiences.
pub const AUDIENCE: &str = "aud";

/// The option of a row that applies only to the client's own tokens.
const SERVICE_ACCOUNT: &str = "serviceAccount";

/// Largest number of nested objects in a claim.
const MAX_DEPTH: usize = 8;

/// Claims about the user that `claimMappings` cannot set, because the server computes them for other clients.
const USER_CLAIMS: [&str; 5] = ["address", "email", "email_verified", "groups", "updated_at"];

/// Claims that are also members of an introspection response. The server does not read them from a JWT.
pub const INTROSPECTED: [&str; 2] = ["user_id", "username"];

/// Source of a claim's values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// `attribute:NAME`: the texts in an attribute of the user.
    Attribute(String),
    /// `jsonAttribute:NAME`: the same, each read as JSON.
    JsonAttribute(String),
    /// `text:VALUE`
    Text(String),
    /// `json:VALUE`
    Json(Value),
    /// `username`
    Username,
    /// `subject`
    Subject,
    /// `fullName`: given name and family name.
    FullName,
    /// `emailVerified`
    EmailVerified,
    /// `serviceClient`: the id of the client, in its own tokens only.
    ServiceClient,
    /// `realmRoles`
    RealmRoles,
    /// `clientRoles` for the roles of all clients, or `clientRoles:CLIENT`.
    ClientRoles(Option<String>),
    /// `roleClients`: the other clients of which the subject has a role.
    RoleClients,
    /// `groups`: the names of the user's direct groups.
    Groups,
    /// `groupPaths`: their paths.
    GroupPaths,
}

const PLAIN_SOURCES: [(&str, Source); 10] = [
    ("username", Source::Username),
    ("subject", Source::Subject),
    ("fullName", Source::FullName),
    ("emailVerified", Source::EmailVerified),
    ("serviceClient", Source::ServiceClient),
    ("realmRoles", Source::RealmRoles),
    ("clientRoles", Source::ClientRoles(None)),
    ("roleClients", Source::RoleClients),
    ("groups", Source::Groups),
    ("groupPaths", Source::GroupPaths),
];

impl Source {
    fn parse(text: &str) -> Option<Self> {
        let attribute = |name| canonical(name).map(std::borrow::Cow::into_owned);

        match text.split_once(':') {
            None => PLAIN_SOURCES.into_iter().find(|(name, _)| *name == text).map(|(_, source)| source),
            Some(("attribute", name)) => attribute(name).map(Self::Attribute),
            Some(("jsonAttribute", name)) => attribute(name).map(Self::JsonAttribute),
            Some(("text", value)) => Some(Self::Text(value.to_owned())),
            Some(("json", value)) => serde_json::from_str(value).ok().map(Self::Json),
            Some(("clientRoles", client)) if !client.is_empty() => Some(Self::ClientRoles(Some(client.to_owned()))),
            Some(_) => None,
        }
    }

    /// Whether the values change with the user's groups.
    const fn follows_groups(&self) -> bool {
        matches!(self, Self::RealmRoles | Self::ClientRoles(_) | Self::RoleClients | Self::Groups | Self::GroupPaths)
    }
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Attribute(name) => write!(f, "attribute:{name}"),
            Self::JsonAttribute(name) => write!(f, "jsonAttribute:{name}"),
            Self::Text(value) => write!(f, "text:{value}"),
            Self::Json(value) => write!(f, "json:{value}"),
            Self::ClientRoles(Some(client)) => write!(f, "clientRoles:{client}"),
            plain => f.write_str(PLAIN_SOURCES.iter().find(|(_, source)| source == plain).map_or("", |(name, _)| name)),
        }
    }
}

/// A rule that gives a claim its values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mapper {
    /// Names of the claim and of the members within it. A row separates them by dots, and writes a dot as `\.`.
    pub path: Vec<String>,
    /// Whether the claim is a list of all values, instead of the first. A row has `[]` after the claim.
    pub is_list: bool,
    /// Source of the values.
    pub source: Source,
    /// Places that get the claim; by default, all.
    pub places: Vec<Place>,
    /// `scope=NAME`: the scope without which the mapper does not apply.
    pub scope: Option<String>,
    /// `role=ROLE`, repeated: the roles of which the subject needs one. Empty for any subject.
    pub roles: Vec<Role>,
    /// `serviceAccount`: whether the mapper applies only to the client's own tokens.
    pub is_for_service_account: bool,
    /// `prefix=TEXT`: text in front of each role.
    pub prefix: String,
}

/// Splits the name of a claim into its path.
pub fn path_of(claim: &str) -> Vec<String> {
    let mut path: Vec<String> = Vec::new();

    for part in claim.split('.') {
        match path.last_mut().filter(|last| last.ends_with('\\')) {
            Some(last) => {
                last.pop();
                last.push('.');
                last.push_str(part);
            }
            None => path.push(part.to_owned()),
        }
    }
    path
}

impl Mapper {
    /// Returns a mapper without options.
    pub fn new(claim: &str, is_list: bool, source: Source) -> Self {
        Self {
            path: path_of(claim),
            is_list,
            source,
            places: Place::ALL.to_vec(),
            scope: None,
            roles: Vec::new(),
            is_for_service_account: false,
            prefix: String::new(),
        }
    }

    /// Whether its values change with the user's groups.
    pub const fn follows_groups(&self) -> bool {
        self.source.follows_groups() || !self.roles.is_empty()
    }

    /// Returns the name of the claim that has the values, at some depth.
    pub fn claim(&self) -> &str {
        self.path.first().map_or("", String::as_str)
    }

    /// Whether the mapper applies in a place, for a scope.
    pub fn applies(&self, place: Place, scope: &[impl AsRef<str>]) -> bool {
        let is_in_scope = |own: &String| scope.iter().any(|scope| scope.as_ref() == own);
        self.places.contains(&place) && self.scope.as_ref().is_none_or(is_in_scope)
    }

    /// Returns the audience that the mapper adds to access tokens, if it adds a fixed one.
    pub fn audience(&self) -> Option<&str> {
        match &self.source {
            Source::Text(audience) if self.claim() == AUDIENCE => Some(audience),
            _ => None,
        }
    }

    /// Returns the [audience](Self::audience) and the scope that adds it, if the mapper has both.
    pub fn scope_audience(&self) -> Option<(&str, &str)> {
        self.audience().zip(self.scope.as_deref())
    }

    fn has_valid_claim(&self) -> bool {
        let claim = self.claim();
        if self.path.len() > MAX_DEPTH || self.path.iter().any(String::is_empty) || claim.contains(CLIENT) {
            return false;
        }

        if claim == AUDIENCE {
            let names_audiences =
                self.source == Source::RoleClients || self.audience().is_some_and(|it| !it.is_empty());
            return names_audiences && self.is_list && self.path.len() == 1 && self.places == [Place::AccessToken];
        }
        let is_about_user = USER_CLAIMS.contains(&claim) || INTROSPECTED.contains(&claim);
        is_about_user || !(claim_mappings::is_protected(claim) || claim == "typ")
    }
}

/// A row that has another form, or sets a claim of the server.
#[derive(Debug, PartialEq, Eq)]
pub struct InvalidRow;

impl FromStr for Mapper {
    type Err = InvalidRow;

    fn from_str(row: &str) -> Result<Self, InvalidRow> {
        let mut fields = row.split('|');
        let (name, source) = fields.next().and_then(|pair| pair.split_once('=')).ok_or(InvalidRow)?;
        let claim = name.strip_suffix("[]").unwrap_or(name);

        let mut mapper = Self::new(claim, claim != name, Source::parse(source).ok_or(InvalidRow)?);
        for option in fields {
            match option.split_once('=') {
                Some(("scope", scope)) if crate::scope_list::is_scope(scope) => mapper.scope = Some(scope.to_owned()),
                Some(("prefix", prefix)) => prefix.clone_into(&mut mapper.prefix),
                Some(("role", role)) => mapper.roles.push(Role::of_group(role).ok_or(InvalidRow)?),
                Some(_) => return Err(InvalidRow),
                None if option == SERVICE_ACCOUNT => mapper.is_for_service_account = true,
                None => mapper.places = Place::parse_list(option).ok_or(InvalidRow)?,
            }
        }

        if mapper.has_valid_claim() { Ok(mapper) } else { Err(InvalidRow) }
    }
}

impl fmt::Display for Mapper {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let claim = Vec::from_iter(self.path.iter().map(|name| name.replace('.', "\\."))).join(".");
        write!(f, "{claim}{}={}", if self.is_list { "[]" } else { "" }, self.source)?;

        if self.places != Place::ALL {
            write!(f, "|{}", Vec::from_iter(self.places.iter().map(|place| place.name())).join(" "))?;
        }
        if let Some(scope) = &self.scope {
            write!(f, "|scope={scope}")?;
        }
        for role in &self.roles {
            write!(f, "|role={}", role.group_name())?;
        }
        if self.is_for_service_account {
            write!(f, "|{SERVICE_ACCOUNT}")?;
        }
        if !self.prefix.is_empty() {
            write!(f, "|prefix={}", self.prefix)?;
        }
        Ok(())
    }
}

/// Whether a row is valid.
pub(crate) fn is_mapper(row: &str) -> bool {
    row.parse::<Mapper>().is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_is_written_as_it_was_read() {
        for row in [
            "preferred_username=username|scope=profile",
            "resource_access.{client}.roles[]=clientRoles|access_token",
            "https://example\\.com/roles[]=clientRoles:urn:shop|id_token userinfo|prefix=ROLE_",
            "limit=json:{\"a\":1}",
            "tier=text:a=b",
            "tier=text:gold|scope=tier|role=role/a b|role=client-role/wiki/c|serviceAccount",
            "aud[]=roleClients|access_token",
        ] {
            assert_eq!(row.parse::<Mapper>().unwrap().to_string(), row);
        }
        assert_eq!(path_of("https://example\\.com/a.b"), ["https://example.com/a", "b"]);
    }

    #[test]
    fn no_row_sets_a_claim_of_the_server() {
        for row in [
            "sub=username",
            "scope=text:all",
            "quorate_api.name=text:stock",
            "may_act.client_id=text:x",
            "azp=text:other",
            "{client}[]=clientRoles",
            "aud[]=text:stock",
            "aud[]=attribute:cn|access_token",
            "secret=attribute:userpassword",
            "a..b=username",
            "a=username|nowhere",
            "a=username|scope=",
            "a=username|role=staff",
        ] {
            assert!(!is_mapper(row), "{row}");
        }
    }
}

//! A client's settings for the token profile `keycloak`: its mappers as rows, and the roles that they can see.

use super::{
    client::{ADVANCED, OPENID},
    client_scopes::{CREATE_BUILT_IN, OFFLINE, Scopes, is_limited_to_roles, is_listed_in_tokens, scope_mappings},
    export::Export,
    mapper_differences,
    mapping::{CLIENT_ROLES, GROUPS, Mapper as Declared, Mapping, REALM_ROLES, USER_PROPERTIES},
    roles::{self, Role},
    service_account,
};
use crate::users::json::{list, text};
use quorate_app::state::user_profile::PREFERRED_LOCALE;
use quorate_tokens::{
    keycloak::{
        mapper::{AUDIENCE, CLIENT, Mapper, Source, path_of},
        roles as naming,
    },
    settings::claim_mappings::Place,
};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The mappers of the scopes that Keycloak creates, for an export that does not declare them.
const BUILT_IN: [(&str, &[&str]); 12] = [
    (
        "profile",
        &[
            "name=fullName",
            "given_name=attribute:givenName",
            "family_name=attribute:sn",
            "preferred_username=username",
            "locale=attribute:preferredlocale",
            "middle_name=attribute:custom-middleName",
            "nickname=attribute:custom-nickname",
            "picture=attribute:custom-picture",
            "profile=attribute:custom-profile",
            "website=attribute:custom-website",
            "gender=attribute:custom-gender",
            "birthdate=attribute:custom-birthdate",
            "zoneinfo=attribute:custom-zoneinfo",
        ],
    ),
    ("email", &["email=attribute:mail", "email_verified=emailVerified"]),
    (
        "phone",
        &[
            "phone_number=attribute:custom-phoneNumber",
            "phone_number_verified=jsonAttribute:custom-phoneNumberVerified",
        ],
    ),
    (
        "address",
        &[
            "address.formatted=attribute:custom-formatted",
            "address.street_address=attribute:custom-street",
            "address.locality=attribute:custom-locality",
            "address.region=attribute:custom-region",
            "address.postal_code=attribute:custom-postal_code",
            "address.country=attribute:custom-country",
        ],
    ),
    (
        "roles",
        &[
            "realm_access.roles[]=realmRoles|access_token",
            "resource_access.{client}.roles[]=clientRoles|access_token",
            "aud[]=roleClients|access_token",
        ],
    ),
    ("microprofile-jwt", &["upn=username", "groups[]=realmRoles"]),
    (OFFLINE, &[]),
    ("acr", &[]),
    ("basic", &[]),
    ("organization", &[]),
    ("service_account", &[]),
    ("web-origins", &[]),
];

/// Members of the claim `address`, each with the name of its setting and default attribute.
const ADDRESS: [(&str, &str); 6] = [
    ("formatted", "formatted"),
    ("street_address", "street"),
    ("locality", "locality"),
    ("region", "region"),
    ("postal_code", "postal_code"),
    ("country", "country"),
];

/// Mappers whose claims the server sets itself, or that only Keycloak's own adapters and features read.
const WITHOUT_ROWS: [&str; 4] =
    ["oidc-acr-mapper", "oidc-allowed-origins-mapper", "oidc-organization-membership-mapper", "oidc-sub-mapper"];

/// Session notes of the same kind, which Keycloak maps by itself.
const AUTOMATIC_NOTES: [&str; 3] = ["AUTH_TIME", "clientAddress", "clientHost"];

const FIXED_ROLE: &str = "oidc-hardcoded-role-mapper";

/// The tokens to which the mappers of a scope apply.
#[derive(Default)]
struct Condition {
    scope: Option<String>,
    /// The subject needs one of these; empty for any subject.
    roles: Vec<naming::Role>,
}

impl Condition {
    /// Returns the condition for a scope of a client; `None` if it needs roles that nobody can have here.
    fn of(export: &Export, scopes: &Scopes<'_>, scope: &str) -> Option<Self> {
        // Tokens do not show a default scope that is hidden or limited to roles, but its mappers apply.
        let is_limited = is_limited_to_roles(export, scope);
        let is_implied = scopes.default.contains(&scope) && (is_limited || !is_listed_in_tokens(export, scope));
        let mut condition = Self { scope: (!is_implied).then(|| scope.to_owned()), roles: Vec::new() };

        if is_limited {
            let needed = export.hierarchy.expand(scope_mappings(export, "clientScope", scope));
            let groups = needed.iter().filter(|role| role.has_clear_name()).filter_map(Role::group);
            condition.roles = groups.filter_map(|group| naming::Role::of_group(&group)).collect();
        }
        (!is_limited || !condition.roles.is_empty()).then_some(condition)
    }

    fn limit(&self, row: Mapper) -> Mapper {
        Mapper { scope: self.scope.clone(), roles: self.roles.clone(), ..row }
    }
}

/// The settings, and how they differ from Keycloak's.
#[derive(Default)]
pub(super) struct Profile {
    pub mappers: Vec<Mapper>,
    role_scope: BTreeSet<String>,
    fixed_roles: BTreeSet<String>,
    service_roles: BTreeSet<String>,
    service_subject: Option<String>,
    /// Roles of `account` that only some users have. They are no groups here, so tokens lack them.
    pub roles_of_some: Vec<String>,
    /// Descriptions of what tokens lack.
    pub left_out: Vec<String>,
    /// Further ones, which are no tasks in the first reading.
    pub details: Vec<String>,
    /// Differences that follow from the users in the files, and that no setting of the client can replace.
    pub limits: Vec<String>,
    /// Roles that the mappers of some scope need.
    needed_roles: Vec<naming::Role>,
    /// Claims of the mappers that are left out.
    pub missing_claims: Vec<String>,
}

impl Profile {
    pub fn of(export: &Export, client: &Value, scopes: &Scopes<'_>) -> Self {
        let mapping = Mapping::new(export, client, scopes);
        let conditions = scopes.all().filter_map(|scope| Condition::of(export, scopes, scope));
        let mut profile = Self { needed_roles: conditions.flat_map(|it| it.roles).collect(), ..Self::default() };

        if mapping.is_lightweight() {
            profile.details.push("the claims that introspection adds to its lightweight tokens".to_owned());
            profile.limits.push("userinfo accepts its lightweight tokens, which Keycloak 26.7 rejects".to_owned());
        }
        if !scopes.undeclared.is_empty() {
            profile.left_out.push(format!(
                "the scopes {}, which the files do not declare or assign (a file with clientScopes gets Keycloak's own \
                 only if the realm's attribute {CREATE_BUILT_IN} is true)",
                scopes.undeclared.join(" ")
            ));
        }

        for mapper in mapping.mappers.iter().filter(|mapper| mapper.scope.is_none()) {
            profile.add(&mapping, *mapper, &Condition::default());
        }
        for scope in scopes.all() {
            match Condition::of(export, scopes, scope) {
                Some(condition) => profile.add_scope(&mapping, scope, &condition),
                None if scope == OFFLINE => {}
                None => {
                    profile.left_out.push(format!("the mappers of the scope {scope}, which needs a role of Keycloak"))
                }
            }
        }

        profile.add_service_account(&mapping);
        profile.add_role_scope(&mapping);
        profile.add_roles_without_groups(&mapping);
        profile.details.extend(profile.mappers.iter().filter_map(|row| mapper_differences::of_values(export, row)));
        profile.note_missing_roles(&mapping);
        profile.note_defaults_of_new_users(&mapping);
        profile
    }

    /// Adds the mappers of a scope.
    fn add_scope<'e>(&mut self, mapping: &Mapping<'e>, scope: &'e str, condition: &Condition) {
        if !mapping.export.find("clientScopes", "name", scope).is_null() {
            return mapping.mappers_of(scope).for_each(|mapper| self.add(mapping, mapper, condition));
        }

        let Some((_, rows)) = BUILT_IN.iter().find(|(name, _)| *name == scope) else {
            return self.left_out.push(format!("the mappers of the scope {scope}, which the files do not declare"));
        };
        for mut mapper in rows.iter().filter_map(|row| row.parse::<Mapper>().ok()) {
            if mapping.is_lightweight() && !mapping.reading.is_first() {
                mapper.places.retain(|place| *place != Place::AccessToken);
            }
            if !mapper.places.is_empty() {
                self.push(condition.limit(mapper));
            }
        }
    }

    fn add(&mut self, mapping: &Mapping<'_>, declared: Declared<'_>, condition: &Condition) {
        if declared.kind() == FIXED_ROLE && condition.scope.is_none() && condition.roles.is_empty() {
            let role = declared.config("role");
            let role =
                role.rsplit_once('.').map_or(Role::new(None, role), |(client, name)| Role::new(Some(client), name));

            // A fixed role would meet the conditions of other rows, which it did not in Keycloak.
            let is_needed = self.needed_roles.iter().any(|needed| needed.group_name() == role.setting());
            let has_conflict = !mapping.reading.is_first() && (is_needed || mapping.is_renamed(&role));
            if role.has_clear_name() && !has_conflict {
                self.fixed_roles.insert(role.setting());
                self.service_roles.insert(role.setting());
                return;
            }
        }

        let rows = rows(mapping, declared).map(|rows| Vec::from_iter(rows.into_iter().map(|row| condition.limit(row))));

        match rows.filter(|rows| rows.iter().all(can_be_written)) {
            Some(_) if WITHOUT_ROWS.contains(&declared.kind()) => {}
            Some(rows) => {
                rows.into_iter().for_each(|row| self.push(row));
                self.left_out.extend(mapper_differences::of_audience(mapping, declared));
                self.details.extend(mapper_differences::of_settings(mapping, declared));
            }
            None => {
                self.left_out.push(mapper_differences::description(declared));
                self.missing_claims.extend(path_of(declared.claim()).into_iter().next());
            }
        }
    }

    /// Adds the subject of the service account, and the values that the mappers take from it.
    fn add_service_account(&mut self, mapping: &Mapping<'_>) {
        let account = mapping.export.service_accounts.get(mapping.client_id);
        let Some(account) = account.filter(|_| mapping.client["serviceAccountsEnabled"] == true) else { return };
        self.service_subject = account["id"].as_str().map(str::to_owned);

        for row in Vec::from_iter(self.mappers.iter().flat_map(|mapper| service_account::rows(mapper, account))) {
            if can_be_written(&row) {
                self.push(row);
            } else {
                self.left_out.push(format!("a value of the claim {} of its service account", row.claim()));
            }
        }
    }

    fn push(&mut self, mapper: Mapper) {
        if !self.mappers.contains(&mapper) {
            self.mappers.push(mapper);
        }
    }

    fn add_role_scope(&mut self, mapping: &Mapping<'_>) {
        let (clear, unclear): (Vec<&Role>, Vec<&Role>) =
            mapping.visible_roles().partition(|role| role.has_clear_name());
        let can_use_wildcards = unclear.is_empty() && mapping.renamed_roles.is_empty();

        if !unclear.is_empty() {
            let names = Vec::from_iter(unclear.iter().map(|role| role.setting())).join(" ");
            self.left_out.push(format!("the roles {names}, which need names without a slash"));
        }

        if can_use_wildcards && mapping.role_scope.is_none() {
            self.role_scope = [naming::REALM_ROLES, naming::CLIENT_ROLES].map(|start| format!("{start}*")).into();
            return;
        }

        let is_own = |role: &Role| can_use_wildcards && role.client.as_deref() == Some(mapping.client_id);
        self.role_scope = clear.into_iter().filter(|role| !is_own(role)).map(Role::setting).collect();
        self.role_scope.extend(can_use_wildcards.then(|| format!("{}*", roles::prefix(Some(mapping.client_id)))));
    }

    /// Adds the roles of the service account, and those of Keycloak itself that all users have.
    fn add_roles_without_groups(&mut self, mapping: &Mapping<'_>) {
        let export = mapping.export;
        let is_in_scope = |role: &&Role| mapping.role_scope.as_ref().is_none_or(|scope| scope.contains(*role));
        let is_known = |role: &Role| export.hierarchy.is_known(role, mapping.reading);
        let is_built_in =
            |role: &&Role| role.group().is_none() && is_known(role) && !role.is_administrative() && is_in_scope(role);

        let is_visible = |role: &&Role| is_built_in(role) || mapping.visible_roles().any(|visible| visible == *role);
        let of_account = export.roles_of_service_account(mapping.client_id, mapping.reading);
        self.service_roles
            .extend(of_account.iter().filter(is_visible).filter(|role| role.has_clear_name()).map(Role::setting));

        let common = export.common_roles.clone().unwrap_or_else(|| export.default_roles(mapping.reading));
        self.fixed_roles.extend(common.iter().filter(is_built_in).map(Role::setting));

        let is_of_account = |role: &&Role| role.client.as_deref() == Some(roles::ACCOUNT) && is_in_scope(role);
        if !common.iter().any(|role| is_of_account(&role)) {
            self.roles_of_some = export.users_roles.iter().filter(is_of_account).map(Role::setting).collect();
        }
    }

    fn maps_roles(&self) -> bool {
        let mut sources = self.mappers.iter().map(|mapper| &mapper.source);

        sources.any(|source| matches!(source, Source::RealmRoles | Source::ClientRoles(_) | Source::RoleClients))
    }

    /// Notes the roles that the tokens of some users had, and that are neither groups nor fixed roles here.
    fn note_missing_roles(&mut self, mapping: &Mapping<'_>) {
        let is_in_scope = |role: &&Role| mapping.role_scope.as_ref().is_none_or(|scope| scope.contains(*role));
        let without_group = mapping.export.users_roles.iter().filter(is_in_scope).filter(|role| role.group().is_none());
        let missing = Vec::from_iter(without_group.map(Role::setting).filter(|role| !self.fixed_roles.contains(role)));

        if self.maps_roles() && !missing.is_empty() {
            self.limits.push(format!("the tokens of users lack these roles of Keycloak itself: {}", missing.join(" ")));
        }
    }

    /// Notes the roles and groups in its tokens that Keycloak gives to each new user.
    fn note_defaults_of_new_users(&mut self, mapping: &Mapping<'_>) {
        let user = mapping.export.new_user();
        let mut missing = Vec::new();

        if self.maps_roles() {
            let defaults = mapping.export.hierarchy.roles_of(&user);
            let visible = mapping.visible_roles().filter(|role| defaults.contains(*role)).map(Role::setting);
            missing.extend(visible.filter(|group| !roles::is_default(group)));
        }
        if self.mappers.iter().any(|mapper| matches!(mapper.source, Source::Groups | Source::GroupPaths)) {
            missing.extend(list(&user["groups"]).iter().map(|path| roles::group_name(text(path))));
        }

        if !missing.is_empty() {
            let groups = missing.join(", ");
            self.limits
                .push(format!("users who are created here get no default roles or groups: add them to {groups}"));
        }
    }

    /// Returns the audiences that scopes add for all users, each with its scope.
    pub fn scope_audiences(&self) -> impl Iterator<Item = (&str, &str)> {
        let for_all = self.mappers.iter().filter(|mapper| mapper.roles.is_empty());

        for_all.filter_map(Mapper::scope_audience)
    }

    /// Returns its rows of `protocolMappers`, and its `fixedRoles`.
    pub fn claim_settings(&self) -> impl Iterator<Item = String> {
        self.mappers.iter().map(Mapper::to_string).chain(self.fixed_roles.iter().cloned())
    }

    /// Adds the settings to the body of a client. Empty lists are left out, as in the server's responses.
    pub fn add_to(&self, body: &mut Value, has_service_account: bool) {
        body[ADVANCED]["accessTokenProfile"] = "keycloak".into();
        if let Some(subject) = self.service_subject.as_deref().filter(|_| has_service_account) {
            body[OPENID]["serviceAccountSubject"] = subject.into();
        }

        for (name, values) in [
            ("protocolMappers", Vec::from_iter(self.mappers.iter().map(Mapper::to_string))),
            ("roleScope", self.role_scope.iter().cloned().collect()),
            ("fixedRoles", self.fixed_roles.iter().cloned().collect()),
            ("serviceAccountRoles", self.service_roles.iter().filter(|_| has_service_account).cloned().collect()),
        ] {
            if !values.is_empty() {
                body[OPENID][name] = json!(values);
            }
        }
    }
}

/// Whether a row is read back as it is. If not, it has a character of the syntax in a name or value.
fn can_be_written(row: &Mapper) -> bool {
    row.to_string().parse().as_ref() == Ok(row)
}

/// Returns the rows for a mapper; `None` if it has no counterpart.
fn rows(mapping: &Mapping<'_>, declared: Declared<'_>) -> Option<Vec<Mapper>> {
    let places = mapping.places(declared);
    let row = |claim: &str, is_list: bool, source: Source| Mapper {
        places: places.clone(),
        ..Mapper::new(claim, is_list, source)
    };
    let audiences = |source| Mapper { places: vec![Place::AccessToken], ..row(AUDIENCE, true, source) };
    let role_list = |source| {
        let claim = declared.claim().replace("${client_id}", CLIENT);
        Mapper { prefix: declared.role_prefix().to_owned(), ..row(&claim, true, source) }
    };

    let claim = declared.claim();
    let is_json = !["", "String"].contains(&declared.config("jsonType.label"));
    let is_list = declared.config("multivalued") == "true";
    let is_first = mapping.reading.is_first();

    let single = match declared.kind() {
        kind if WITHOUT_ROWS.contains(&kind) => return Some(Vec::new()),
        "oidc-audience-resolve-mapper" if declared.config("access.token.claim") == "false" => return Some(Vec::new()),
        "oidc-audience-resolve-mapper"
            if !is_first && mapping.is_lightweight() && !places.contains(&Place::AccessToken) =>
        {
            return Some(Vec::new());
        }
        "oidc-audience-resolve-mapper" => audiences(Source::RoleClients),
        "oidc-audience-mapper" if !places.contains(&Place::AccessToken) => return Some(Vec::new()),
        "oidc-audience-mapper" => audiences(Source::Text(declared.audience().to_owned())),

        "oidc-usermodel-attribute-mapper" | "oidc-usermodel-property-mapper" if is_first => {
            row(claim, is_list, property_or_attribute(declared.config("user.attribute"), is_json)?)
        }
        "oidc-usermodel-attribute-mapper" => row(claim, is_list, attribute(declared.config("user.attribute"), is_json)),
        "oidc-usermodel-property-mapper" => row(claim, false, property(declared, is_json)?),
        "oidc-full-name-mapper" => row("name", false, Source::FullName),
        "oidc-address-mapper" => {
            let member = |(member, setting): (&str, &str)| {
                let name = Some(declared.config(&format!("user.attribute.{setting}"))).filter(|name| !name.is_empty());
                row(&format!("address.{member}"), false, attribute(name.unwrap_or(setting), false))
            };
            return Some(ADDRESS.into_iter().filter(|_| !places.is_empty()).map(member).collect());
        }

        "oidc-hardcoded-claim-mapper" => {
            let value = declared.config("claim.value");
            row(
                claim,
                false,
                if is_json { Source::Json(serde_json::from_str(value).ok()?) } else { Source::Text(value.to_owned()) },
            )
        }
        "oidc-usersessionmodel-note-mapper" => match declared.config("user.session.note") {
            "client_id" | "clientId" if claim != "client_id" => row(claim, false, Source::ServiceClient),
            "AUTH_TIME" if !is_first && claim != "auth_time" => return None,
            note if claim == "client_id" || AUTOMATIC_NOTES.contains(&note) => return Some(Vec::new()),
            _ => return None,
        },

        // Keycloak gives one of the roles, and does not define which.
        REALM_ROLES | CLIENT_ROLES if !is_first && !is_list && !places.is_empty() => return None,
        REALM_ROLES => role_list(Source::RealmRoles),
        CLIENT_ROLES => {
            let client = Some(declared.config("usermodel.clientRoleMapping.clientId")).filter(|id| !id.is_empty());
            role_list(Source::ClientRoles(client.map(str::to_owned)))
        }
        GROUPS => {
            row(claim, true, if declared.config("full.path") == "true" { Source::GroupPaths } else { Source::Groups })
        }
        _ => return None,
    };

    // Keycloak ignores a mapper without a place or a claim.
    Some(Vec::from_iter((!single.places.is_empty() && !single.claim().is_empty()).then_some(single)))
}

/// Returns the source for the property of a user that a mapper reads; `None` if it has no counterpart.
fn property(declared: Declared<'_>, is_json: bool) -> Option<Source> {
    let is_named = |name: &&str| name.eq_ignore_ascii_case(declared.config("user.attribute"));
    let mut names = ["id", "username", "emailVerified"].into_iter().chain(USER_PROPERTIES.map(|(name, _)| name));

    match names.find(is_named)? {
        "id" => Some(Source::Subject),
        // Without a type, Keycloak gives a text. OpenID Connect defines the type of the standard claim.
        "emailVerified" => (is_json || declared.claim() == "email_verified").then_some(Source::EmailVerified),
        name => Some(attribute(name, is_json)),
    }
}

/// Returns the source for a name in the first reading, which treats both kinds of mappers alike.
fn property_or_attribute(name: &str, is_json: bool) -> Option<Source> {
    match name {
        "id" => Some(Source::Subject),
        "emailVerified" => Some(Source::EmailVerified),
        "createdTimestamp" | "enabled" | "federationLink" | "serviceAccountClientLink" => None,
        _ => Some(attribute(name, is_json)),
    }
}

/// Returns the source for an attribute of a user in Keycloak.
fn attribute(name: &str, is_json: bool) -> Source {
    let attribute = match name {
        "username" => return Source::Username,
        "locale" => PREFERRED_LOCALE.name.to_owned(),
        other => match USER_PROPERTIES.into_iter().find(|(property, _)| *property == other) {
            Some((_, attribute)) => attribute.to_owned(),
            None => format!("custom-{other}"),
        },
    };
    if is_json { Source::JsonAttribute(attribute) } else { Source::Attribute(attribute) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_built_in_row_is_valid() {
        for row in BUILT_IN.iter().flat_map(|(_, rows)| *rows) {
            assert_eq!(row.parse::<Mapper>().unwrap().to_string(), *row);
        }
    }
}

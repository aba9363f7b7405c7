//! Whether the application of each client works after the import, and the steps that are left, each with its command.
//!
//! An application is ready if it has no step. Each difference that the conversion has recorded is a step. So is each URI,
//! scope, grant or secret of the export that the resulting client lacks, and each loss of the realm or its users.

mod uris;

use super::{
    client::{ADVANCED, CORE, Client, IMPLICIT, ImportedClient, OPENID},
    client_scopes::{OFFLINE, is_limited_to_roles},
    existing_clients::object,
    export::Export,
    roles::{self, Role},
    settings,
    target::{Resource, Target},
    unknown,
};
use crate::users::{
    json::{list, text},
    report_texts::{ADMINISTERS, PLAIN_PASSWORDS, USES_ADMIN_API},
};
use quorate_app::identity::keycloak_issuer;
use quorate_commands::{
    admin::Unreachable,
    transfer::report::{Entry, Report, Verdict, printable},
};
use quorate_policy::api::IDENTITY_SCOPES;
use serde::Serialize;
use serde_json::{Value, json};
use std::{collections::BTreeSet, fmt};

const PROVIDER: &str = "advancedOAuth2Config";

/// What no setting changes. The differential test accepts these differences.
const GENERAL_DIFFERENCES: &str = "For all applications: tokens lack allowed-origins, clientHost, clientAddress, \
    session_state and Keycloak's acr. Only ID tokens have nonce. Without the full scope, tokens lack the role \
    offline_access. Service accounts get no ID tokens. Public clients must store each new refresh token. The error \
    unauthorized_client has the status 400. A caller of introspection need not be in the token's audience. A request \
    for a resource that is no declared API fails. Published keys have no x5c, and RSA keys no alg: a library that \
    needs it must be set to RS256. In introspection, the username of a service account is its client's \
    id. An email address signs in only if it is verified, and the files set loginWithEmailAllowed. A \
    plain password that the policy rejects must be changed at the login page, and fails in the password grant.";

/// Whether an application works.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
enum State {
    Ready,
    /// It works, unless it depends on something that the export does not show.
    Review,
    NotReady,
}

/// Something that an application needs, or may need.
#[derive(Debug, Serialize)]
struct Step {
    #[serde(skip)]
    state: State,
    text: String,
    /// Commands that do it. Words in capitals stand for what only the user knows.
    commands: Vec<String>,
}

#[derive(Debug, Serialize)]
struct Application {
    client: String,
    state: State,
    steps: Vec<Step>,
    #[serde(skip)]
    has_users: bool,
}

/// The part of the report about the applications of a Keycloak realm.
#[derive(Debug, Default)]
pub(crate) struct Applications {
    all: Vec<Application>,
    /// What concerns all of them.
    remarks: Vec<String>,
    /// The first of the users, groups and settings that did not arrive as they were.
    first_loss: Option<String>,
}

impl Applications {
    /// Assesses the clients of an export. `results` has them as the import writes them.
    pub(super) fn of(
        export: &Export,
        results: &[ImportedClient],
        target: &mut Target<'_>,
        provider: &Value,
    ) -> Result<Self, Unreachable> {
        let connection = format!("--url {} --realm {}", quoted(&target.session.url()), quoted(target.realm));

        let apis = declared_audiences(export, target)?;

        let mut all = Vec::new();
        for client in export.own_clients().filter(|client| client.own["enabled"] != false) {
            let result = results.iter().find(|result| result.id == client.id());
            let steps = Assessment::steps(&client, result, provider, &apis, &connection);
            let state = steps.iter().map(|step| step.state).max().unwrap_or(State::Ready);

            let has_users = result.is_some_and(ImportedClient::has_users);
            all.push(Application { client: client.id().to_owned(), state, steps, has_users });
        }

        let remarks = if all.is_empty() { Vec::new() } else { remarks(export, target, provider, &apis)? };
        Ok(Self { all, remarks, first_loss: None })
    }

    /// Takes account of the result for a user, a group or a setting.
    pub fn note_entry(&mut self, entry: &Entry) {
        let is_about_users = entry.object.starts_with("user ") || entry.object == PLAIN_PASSWORDS;
        let is_changed = is_about_users && entry.notes.iter().any(|note| note != ADMINISTERS);

        if is_changed || entry.verdict == Verdict::Failed {
            self.first_loss.get_or_insert_with(|| entry.object.clone());
        }
    }

    /// Takes account of the clients that could not be written, and of what was lost of their users.
    pub fn note_results(&mut self, report: &Report) {
        if report.unfinished.is_some() {
            *self = Self::default();
        }

        for application in &mut self.all {
            if let Some(first) = self.first_loss.as_ref().filter(|_| application.has_users) {
                let text = format!("Some users may not sign in as before: see the entries above, such as `{first}`.");
                application.state = application.state.max(State::Review);
                application.steps.push(Step { state: State::Review, text, commands: Vec::new() });
            }

            let name = object(&application.client);
            if report.entries.iter().any(|entry| entry.verdict == Verdict::Failed && entry.object == name) {
                let text = "Its import has failed: see its entry above.".to_owned();
                application.state = State::NotReady;
                application.steps = vec![Step { state: State::NotReady, text, commands: Vec::new() }];
            }
        }
    }

    /// Whether no application is known not to work.
    pub fn can_work(&self) -> bool {
        self.all.iter().all(|application| application.state != State::NotReady)
    }

    /// Returns the members of the report as `--json` prints it.
    pub fn to_json(&self) -> Vec<(&'static str, Value)> {
        if self.all.is_empty() {
            return Vec::new();
        }
        vec![("applications", json!(self.all)), ("remarks", json!(self.remarks))]
    }
}

impl fmt::Display for Applications {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.all.is_empty() {
            return Ok(());
        }

        writeln!(f, "\nApplications:")?;
        for Application { client, state, steps, .. } in &self.all {
            let state = match state {
                State::Ready => "ready",
                State::Review => "review",
                State::NotReady => "not ready",
            };
            writeln!(f, "{state:<11} {}", printable(client))?;

            for step in steps {
                writeln!(f, "{:11} - {}", "", printable(&step.text))?;
                step.commands.iter().try_for_each(|command| writeln!(f, "{:15} {}", "", printable(command)))?;
            }
        }

        self.remarks.iter().try_for_each(|remark| write!(f, "\n{}", printable(remark)))?;
        f.write_str(if self.remarks.is_empty() { "\n" } else { "\n\n" })
    }
}

/// Returns the audiences of mappers that are declared APIs, or will be by the file of `--write-apis`.
fn declared_audiences(export: &Export, target: &mut Target<'_>) -> Result<BTreeSet<String>, Unreachable> {
    let mappers = export.own_clients().filter_map(|client| client.profile).flat_map(|profile| profile.mappers);
    let all = BTreeSet::from_iter(mappers.filter_map(|mapper| mapper.audience().map(str::to_owned)));

    let mut declared = BTreeSet::from_iter(export.options.write_apis.iter().flat_map(|_| export.api_audiences()));
    for audience in all {
        if target.api_for(&audience)?.is_some() {
            declared.insert(audience);
        }
    }
    Ok(declared)
}

/// Returns what the options of the command could do for the applications.
fn remarks(
    export: &Export,
    target: &mut Target<'_>,
    provider: &Value,
    apis: &BTreeSet<String>,
) -> Result<Vec<String>, Unreachable> {
    let mut remarks = Vec::new();

    let (section, name) = keycloak_issuer::SETTING;
    remarks.push(match export.issuer_path().or_else(|| provider[section][name].as_str().map(str::to_owned)) {
        Some(path) => {
            format!("The issuer is {path} at the origin of the realm's base URL. Make that Keycloak's host name.")
        }
        None => "The applications need the new issuer. To keep Keycloak's, repeat the import with --keycloak-paths."
            .to_owned(),
    });

    let minutes = target.settings(Resource::Session)?.current["dynamic"]["maxSessionTime"].as_u64();
    if let Some(minutes) =
        minutes.filter(|minutes| *minutes < export.session_max() / 60 && !export.options.keycloak_sessions)
    {
        let in_keycloak = export.session_max() / 60;
        remarks.push(format!(
            "Sessions end after {minutes} minutes, and Keycloak's after {in_keycloak}. Offline tokens end as early as other \
             refresh tokens. To use Keycloak's lifetimes, repeat the import with --keycloak-sessions."
        ));
    }

    let mut audiences = export.api_audiences();
    audiences.retain(|audience| !apis.contains(audience));
    if !audiences.is_empty() {
        let audiences = audiences.join(", ");
        remarks.push(format!("These audiences can become declared APIs, with --write-apis FILE: {audiences}."));
    }

    remarks.push(GENERAL_DIFFERENCES.to_owned());
    Ok(remarks)
}

/// Quotes a word for a POSIX shell.
fn quoted(word: &str) -> String {
    let is_plain = !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || "-_./:@".contains(c));
    if is_plain { word.to_owned() } else { format!("'{}'", word.replace('\'', r"'\''")) }
}

/// Turns a note into a sentence.
fn sentence(note: &str) -> String {
    let mut characters = note.chars();
    let first = characters.next().map(|first| first.to_ascii_uppercase());

    first.into_iter().chain(characters).chain(['.']).collect()
}

impl ImportedClient {
    fn has_users(&self) -> bool {
        list(self.get(ADVANCED, "grantTypes")).iter().any(|grant| grant != "client_credentials")
    }
}

/// A client of the export, and the client that the import makes of it.
struct Assessment<'a> {
    client: &'a Client<'a>,
    result: &'a ImportedClient,
    provider: &'a Value,
    /// Start of the command that changes the client.
    update: String,
    steps: Vec<Step>,
}

impl<'a> Assessment<'a> {
    fn steps(
        client: &'a Client<'a>,
        result: Option<&'a ImportedClient>,
        provider: &'a Value,
        apis: &BTreeSet<String>,
        connection: &str,
    ) -> Vec<Step> {
        let only = |state, text: &str| vec![Step { state, text: text.to_owned(), commands: Vec::new() }];
        let is_kept_out = !client.restrictions().is_empty();

        let result = match result {
            None if is_kept_out => return only(State::NotReady, "It would lose a restriction, so create it by hand."),
            None => return only(State::NotReady, "It was deleted here. Repeat the import with --restore-deleted."),
            Some(result) if !result.is_active() => return only(State::NotReady, "It is inactive here."),
            Some(_) if is_kept_out => {
                return only(State::Review, "The import cannot compare it with Keycloak's client.");
            }
            Some(result) => result,
        };

        let update = format!("quorate client update {} {connection}", quoted(client.id()));
        let mut assessment = Self { client, result, provider, update, steps: Vec::new() };
        assessment.secret();
        assessment.uris();
        assessment.pkce();
        assessment.nonce();
        assessment.token_lifetime();
        assessment.grants();
        assessment.scopes_and_claims();
        assessment.audiences(apis);
        assessment.offline_access();
        assessment.newer_settings();
        assessment.differences();

        assessment.steps.sort_by_key(|step| std::cmp::Reverse(step.state));
        assessment.steps
    }

    /// Adds a step. Each of `changes` has the options of one command.
    fn add(&mut self, state: State, text: impl Into<String>, changes: impl IntoIterator<Item = String>) {
        let commands = changes.into_iter().map(|options| format!("{} {options}", self.update)).collect();
        self.steps.push(Step { state, text: text.into(), commands });
    }

    fn values(&self, section: &str, name: &str) -> Vec<&'a str> {
        list(self.result.get(section, name)).iter().map(text).collect()
    }

    fn has_grant(&self, grant: &str) -> bool {
        self.values(ADVANCED, "grantTypes").contains(&grant)
    }

    fn secret(&mut self) {
        // A client without grants needs its secret only if it introspects tokens.
        let state = if self.values(ADVANCED, "grantTypes").is_empty() { State::Review } else { State::NotReady };

        if self.client.lacks_secret() && !self.result.has_secret {
            let text = "The export has no valid secret. Set the one that the application has:";
            self.add(state, text, ["--secret-file FILE".to_owned()]);
        }
    }

    fn pkce(&mut self) {
        if !self.has_grant("authorization_code") {
            return;
        }

        if self.client.attribute("pkce.code.challenge.method") == Some("plain") {
            self.add(State::Review, "It uses the PKCE method plain, which each node needs compat.pkce_plain for.", []);
        }
        let is_enforced = self.provider[PROVIDER]["codeVerifierEnforced"] != "false";
        if self.client.is_public() && is_enforced && self.result.get(ADVANCED, "pkce").is_null() {
            let text = "Keycloak did not require PKCE. If the application cannot use it:";
            self.add(State::Review, text, ["--pkce optional".to_owned()]);
        }
    }

    /// Applications tend to have the keycloak-js of their server's release.
    fn nonce(&mut self) {
        let version = text(&self.client.export.settings["keycloakVersion"]);
        let major = version.split('.').next().and_then(|major| major.parse::<u32>().ok());
        let has_login = self.has_grant("authorization_code") || self.has_grant(IMPLICIT);

        // Until release 25, the server put the nonce into all tokens. Until 24, the library sent no PKCE by default.
        let lacks_pkce = self.client.attribute("pkce.code.challenge.method").is_none();
        let may_be_old = major.map_or(lacks_pkce, |major| major < 25);

        if self.client.is_public() && has_login && may_be_old {
            let text = "If it uses keycloak-js before 24, nobody can sign in: update that. With 22 or 23, you can instead pass \
                        `useNonce: false` and `pkceMethod: 'S256'` to init().";
            self.add(State::Review, text, []);
        }
    }

    fn token_lifetime(&mut self) {
        if self.client.attribute("access.token.lifespan") == Some("-1") {
            let text = "Its access tokens lasted as long as the session, and now have the realm's lifetime. If it does not \
                        refresh them, raise its accessTokenLifetime.";
            self.add(State::Review, text, []);
        }
    }

    /// Names the settings that it would have, if it were created now.
    fn newer_settings(&mut self) {
        let newer = self.result.allowed.newer.iter();
        let missing = newer.filter(|it| *self.result.get(&it.section, &it.name) != it.value);
        let names = Vec::from_iter(missing.map(|it| it.name.as_str())).join(", ");

        if !names.is_empty() {
            let text = format!(
                "It is imported as by release 0.5. A new client is closer to Keycloak in {names}. If it needs that, \
                 finish any upgrade; then edit it, or delete it and repeat the import with --restore-deleted."
            );
            self.add(State::Review, text, []);
        }
    }

    fn grants(&mut self) {
        let Some(enabled) = self.provider[PROVIDER]["grantTypes"].as_array() else { return };
        let is_turned_on = |grant: &str| self.client.export.options.grants().any(|other| other == grant);

        let grants = self.values(ADVANCED, "grantTypes").into_iter();
        let (usable, off): (Vec<_>, Vec<_>) =
            grants.partition(|grant| enabled.contains(&json!(grant)) || is_turned_on(grant));
        let state = if usable.iter().all(|grant| *grant == "refresh_token") { State::NotReady } else { State::Review };

        for grant in off {
            let text = match grant {
                "password" => "If it sends the passwords of users, repeat the import with --password-grant.".to_owned(),
                IMPLICIT => "If it uses the implicit flow, repeat the import with --implicit-grant.".to_owned(),
                _ => format!("If it uses {grant}, add that to the grantTypes of the realm's provider."),
            };
            self.add(state, text, []);
        }
    }

    fn scopes_and_claims(&mut self) {
        let Client { export, scopes, profile, .. } = self.client;
        if self.values(ADVANCED, "grantTypes").is_empty() {
            return;
        }
        let Some(profile) = profile else {
            return self.add(
                State::Review,
                "It does not have the token profile, so its tokens differ from Keycloak's.",
                [],
            );
        };

        let present = self.values(CORE, "scopes");
        let is_unused = |scope: &str| scope == OFFLINE && !export.is_assigned(&Role::new(None, OFFLINE));
        for scope in scopes.all() {
            let is_missing = !present.contains(&scope);

            if !is_limited_to_roles(export, scope) {
                if is_missing {
                    self.add(State::Review, format!("A request for the scope {scope} fails."), []);
                }
            } else if is_missing && !is_unused(scope) && !scopes.is_hidden_default(export, scope) {
                let text = format!(
                    "Only users with certain roles got the scope {scope}. If it requests that, allow it to all:"
                );
                self.add(State::Review, text, [format!("--add-scope {}", quoted(scope))]);
            } else if !is_missing && scope != OFFLINE {
                self.add(
                    State::Review,
                    format!("The scope {scope} no longer depends on roles, and adds none to tokens."),
                    [],
                );
            }
        }

        let role = Role::new(Some(roles::ACCOUNT), "view-profile").setting();
        if self.result.has_users()
            && profile.roles_of_some.contains(&role)
            && !self.values(OPENID, "fixedRoles").contains(&role.as_str())
        {
            let text =
                "Only some users had the audience `account`. If it needs that, or loads the profile, give it to all:";
            self.add(State::Review, text, [format!("--add-fixed-role {role}")]);
        }
    }

    /// Names the declared `apis` to which its usual requests no longer address tokens.
    fn audiences(&mut self, apis: &BTreeSet<String>) {
        let Client { scopes, profile, .. } = self.client;
        let mappers = profile.iter().flat_map(|profile| &profile.mappers);

        let mut lost = BTreeSet::new();
        let mut by_default = BTreeSet::new();
        for mapper in mappers {
            let Some(audience) = mapper.audience().filter(|audience| apis.contains(*audience)) else { continue };

            match mapper.scope_audience().filter(|(_, scope)| !IDENTITY_SCOPES.contains(scope)) {
                None => lost.insert(audience),
                Some((_, scope)) => scopes.default.contains(&scope) && by_default.insert(audience),
            };
        }
        // A token has one declared API.
        if by_default.len() > 1 {
            lost.extend(by_default);
        }

        if !lost.is_empty() {
            let lost = Vec::from_iter(lost).join(", ");
            let text = format!("With {lost} as declared APIs, it needs a rule of each, and must request each token.");
            self.add(State::Review, text, []);
        }
    }

    fn offline_access(&mut self) {
        let has_offline_tokens = self.has_grant("refresh_token") && self.values(CORE, "scopes").contains(&OFFLINE);

        if has_offline_tokens && self.result.get(ADVANCED, "offlineRefreshTokenLifetime").is_null() {
            let text = "If it uses offline tokens, they end early: repeat the import with --keycloak-sessions, or set its \
                        offlineRefreshTokenLifetime and offlineMaxGrantLifetime.";
            self.add(State::Review, text, []);
        }
    }

    /// Adds a step for everything else that the import has left out or changed, of the client or of its realm.
    fn differences(&mut self) {
        let export = self.client.export;
        let mut differences = self.result.differences.clone();

        let unknown = unknown::for_applications(&export.settings).join(", ");
        differences.extend((!unknown.is_empty()).then(|| format!("left out of its realm: {unknown}")));

        if self.result.has_users() {
            differences.extend(settings::tasks_for_users(export).iter().map(|task| format!("for its users, {task}")));
        }

        let roles = export.find("clientScopes", "name", "roles");
        if !roles.is_null() && list(&roles["protocolMappers"]).is_empty() {
            let text = "the files declare the scope `roles` without mappers, so it adds no realm_access or \
                        resource_access to tokens: remove that declaration, and repeat the import";
            differences.push(text.to_owned());
        }

        for difference in differences {
            let state = if difference.contains(USES_ADMIN_API) { State::NotReady } else { State::Review };
            self.add(state, sentence(&difference), []);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_stays_one_word_in_a_command() {
        assert_eq!(quoted("urn:shop/web"), "urn:shop/web");
        assert_eq!(quoted("a'; $(b)"), r"'a'\''; $(b)'");
    }
}

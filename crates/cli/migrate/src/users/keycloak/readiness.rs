//! Whether the application of each client works after the import, and the steps that are left, each with its command.

use super::{
    allowed::allows,
    client::{ADVANCED, CORE, Client, DEVICE_GRANT, IMPLICIT, ImportedClient, OPENID},
    client_scopes::is_limited_to_roles,
    existing_clients::{LOOPBACK, object},
    export::Export,
    roles::{self, Role},
    target::{Resource, Target},
    uris::{has_any_port, is_exact, needs_switch},
};
use crate::users::json::{list, text};
use quorate_app::identity::keycloak_issuer;
use quorate_commands::{
    admin::Unreachable,
    transfer::report::{Report, Verdict, printable},
};
use quorate_policy::api::IDENTITY_SCOPES;
use serde::Serialize;
use serde_json::{Value, json};
use std::{collections::BTreeSet, fmt};
use url::Url;

const PROVIDER: &str = "advancedOAuth2Config";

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
}

/// The part of the report about the applications of a Keycloak realm.
#[derive(Debug, Default)]
pub(crate) struct Applications {
    all: Vec<Application>,
    /// What concerns all of them.
    remarks: Vec<String>,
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

            all.push(Application { client: client.id().to_owned(), state, steps });
        }

        let mut remarks = if all.is_empty() { Vec::new() } else { remarks(export, target, provider, &apis)? };
        if results.iter().any(|result| result.allowed.logout_redirects.iter().any(|uri| uri.ends_with('*'))) {
            remarks.push(format!(
                "After a logout, a wildcard allows only the page at which it starts. For another page, run: \
                 quorate client update CLIENT {connection} --add-logout-uri URI"
            ));
        }
        Ok(Self { all, remarks })
    }

    /// Takes account of the clients that could not be written.
    pub fn note_results(&mut self, report: &Report) {
        if report.unfinished.is_some() {
            *self = Self::default();
        }

        for application in &mut self.all {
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
        for Application { client, state, steps } in &self.all {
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
    Ok(remarks)
}

/// Quotes a word for a POSIX shell.
fn quoted(word: &str) -> String {
    let is_plain = !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || "-_./:@".contains(c));
    if is_plain { word.to_owned() } else { format!("'{}'", word.replace('\'', r"'\''")) }
}

/// Returns a URI that a pattern allows, with words in capitals for the parts that it leaves open.
fn sample(pattern: &str) -> String {
    let start = pattern.trim_end_matches('*');
    let is_web = start.starts_with("http");

    if start.contains(['$', '*']) || !start.contains(':') {
        "https://HOST/PATH".to_owned()
    } else if is_web && start.ends_with(':') && start.contains("//") {
        format!("{start}PORT/PATH")
    } else if is_web && !Url::parse(start).is_ok_and(|url| url.has_host()) {
        "https://HOST/PATH".to_owned()
    } else {
        format!("{}/PATH", start.strip_suffix('/').unwrap_or(start))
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
        assessment.redirect_uris();
        assessment.pkce();
        assessment.grants();
        assessment.scopes_and_claims();
        assessment.audiences(apis);
        assessment.features();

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
        let has_grants = !self.values(ADVANCED, "grantTypes").is_empty();
        if self.client.lacks_secret() && has_grants && !self.result.has_secret {
            let text = "The export has no valid secret. Set the one that the application has:";
            self.add(State::NotReady, text, ["--secret-file FILE".to_owned()]);
        }
    }

    fn redirect_uris(&mut self) {
        if !self.has_grant("authorization_code") && !self.has_grant(IMPLICIT) {
            return;
        }
        let present = self.values(CORE, "redirectionUris");
        let registered = &self.result.allowed.redirects;
        let missing = registered.iter().filter(|uri| !present.iter().any(|present| allows(uri, present)));
        let (exact, patterns): (Vec<&String>, Vec<&String>) = missing.partition(|uri| is_exact(uri));

        let has_other_use = !present.is_empty() || self.has_grant("client_credentials") || self.has_grant(DEVICE_GRANT);
        let state = if has_other_use { State::Review } else { State::NotReady };

        if !patterns.is_empty() {
            let changes =
                BTreeSet::from_iter(patterns.iter().map(|pattern| self.options_to_add(pattern, &sample(pattern))));
            let patterns = Vec::from_iter(patterns.iter().map(|pattern| pattern.as_str())).join(" ");
            self.add(
                state,
                format!("Redirect URIs must be exact. Add each that it uses in place of {patterns}:"),
                changes,
            );
        }

        for uri in exact {
            let text = match needs_switch(uri) {
                true => format!(
                    "Any app can claim the scheme of {uri}. To accept that, start each node with \
                     compat.redirect_schemes_without_dot = true, and add the URI:"
                ),
                false => "It lacks a redirect URI of the export:".to_owned(),
            };
            self.add(state, text, [self.options_to_add(uri, uri)]);
        }

        if present.iter().any(|uri| has_any_port(uri)) && self.result.get(CORE, LOOPBACK) != true {
            let text = "If it listens on a free port, allow any port in all of its loopback URIs:";
            self.add(State::Review, text, ["--any-loopback-port".to_owned()]);
        }
    }

    /// Returns the options that add `uri` for a redirect URI of the export, with what Keycloak has derived from that.
    fn options_to_add(&self, registered: &str, uri: &str) -> String {
        let allowed = &self.result.allowed;
        let mut options = format!("--add-redirect-uri {}", quoted(uri));

        let has_logout_uri = self.values(OPENID, "postLogoutRedirectUri").iter().any(|other| allows(registered, other));
        if allowed.logout_redirects.iter().any(|other| other == registered) && !has_logout_uri {
            options += &format!(" --add-logout-uri {}", quoted(uri));
        }

        let origin =
            uri.strip_suffix("/PATH").filter(|origin| origin.starts_with("http") && origin.matches('/').count() == 2);
        let is_missing = |origin: &&str| !self.values(ADVANCED, "javascriptOrigins").contains(origin);
        let is_allowed = allowed.origins.iter().any(|other| other == "*" || other.contains("${"));
        if let Some(origin) = origin.filter(is_missing).filter(|_| is_allowed && self.client.is_public()) {
            options += &format!(" --add-origin {}", quoted(origin));
        }

        if has_any_port(registered) {
            options += " --any-loopback-port";
        }
        options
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
        let has_users = self.values(ADVANCED, "grantTypes") != ["client_credentials"];
        for scope in scopes.all().filter(|scope| !present.contains(scope)) {
            if !is_limited_to_roles(export, scope) {
                self.add(State::Review, format!("A request for the scope {scope} fails."), []);
            } else if has_users && !scopes.is_hidden_default(export, scope) {
                let text = format!(
                    "Only users with certain roles got the scope {scope}. If it requests that, allow it to all:"
                );
                self.add(State::Review, text, [format!("--add-scope {}", quoted(scope))]);
            }
        }

        if !profile.left_out.is_empty() {
            self.add(State::Review, format!("Its tokens lack {}.", profile.left_out.join("; ")), []);
        }

        let rows = self.values(OPENID, "protocolMappers");
        if profile.mappers.iter().any(|mapper| !rows.contains(&mapper.to_string().as_str())) {
            let text =
                "It lacks mappers of the export. Add them, or delete it and repeat the import with --restore-deleted.";
            self.add(State::Review, text, []);
        }

        let role = Role::new(Some(roles::ACCOUNT), "view-profile").setting();
        if has_users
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

    /// Names the features of Keycloak that the client has turned on, and that do not exist here.
    fn features(&mut self) {
        let Client { export, own, .. } = self.client;
        let account = export.service_accounts.get(self.client.id()).unwrap_or(&Value::Null);
        let administers = export.hierarchy.roles_of(account).iter().any(Role::is_administrative);

        for (is_on, feature) in [
            (own["implicitFlowEnabled"] == true && !self.has_grant(IMPLICIT), "the implicit flow"),
            (
                own["directAccessGrantsEnabled"] == true && own["bearerOnly"] != true && !self.has_grant("password"),
                "direct access grants",
            ),
            (own["authorizationServicesEnabled"] == true, "Keycloak's Authorization Services"),
            (administers, "Keycloak's Admin REST API"),
            (self.client.attribute("standard.token.exchange.enabled").is_some(), "token exchange"),
            (self.client.attribute("oidc.ciba.grant.enabled").is_some(), "CIBA"),
            (self.client.attribute("frontchannel.logout.url").is_some(), "front-channel logout"),
        ] {
            if is_on {
                self.add(State::Review, format!("It may use {feature}, which the import does not carry over."), []);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sample_shows_what_a_pattern_leaves_open() {
        for (pattern, expected) in [
            ("https://app.example.com/*", "https://app.example.com/PATH"),
            ("https://app.example.com*", "https://app.example.com/PATH"),
            ("http://localhost:*", "http://localhost:PORT/PATH"),
            ("com.example.app:*", "com.example.app:/PATH"),
            ("https://*", "https://HOST/PATH"),
            ("${APP}/*", "https://HOST/PATH"),
            ("/*", "https://HOST/PATH"),
            ("*", "https://HOST/PATH"),
        ] {
            assert_eq!(sample(pattern), expected);
        }
    }

    #[test]
    fn a_name_stays_one_word_in_a_command() {
        assert_eq!(quoted("urn:shop/web"), "urn:shop/web");
        assert_eq!(quoted("a'; $(b)"), r"'a'\''; $(b)'");
    }
}

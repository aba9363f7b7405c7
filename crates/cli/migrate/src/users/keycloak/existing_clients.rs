//! Clients that exist already. Such a client keeps everything, except what the import can make stricter, and a secret that
//! an import has set. The report names the other differences.

use super::{
    allowed::Allowed,
    api_rules::LostScopes,
    claims::NO_GROUPS,
    client::{
        self, ADVANCED, CORE, HIDDEN_SCOPES, ImportedClient, LOGOUT_PREFIXES, OMITS_AUDIENCE, OPENID, PREFIXES,
        REUSABLE, SIGNING,
    },
    client_records::{CLIENTS, Item, Record, SecretFault, Source},
    export::Export,
    history::{History, Reading},
    lifetimes::positive,
    readiness::Applications,
    roles::BUILT_IN_CLIENTS,
    target::{Resource, Target},
    uris::has_any_port,
};
use crate::users::json::{is_blank, list, text};
use quorate_base::text::percent;
use quorate_commands::{
    admin::{Expected, Unreachable},
    transfer::{
        Kind,
        compare::{self, Described, Difference},
        placeholders,
        report::{Entry, Verdict},
    },
};
use quorate_crest::Object;
use quorate_tokens::keycloak::roles::{Role, RoleScope};
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    io,
};

/// Section and name of each list of what a client may do.
const PERMISSIONS: [(&str, &str); 11] = [
    (ADVANCED, PREFIXES),
    (ADVANCED, LOGOUT_PREFIXES),
    (ADVANCED, "grantTypes"),
    (ADVANCED, "javascriptOrigins"),
    (CORE, "redirectionUris"),
    (OPENID, "postLogoutRedirectUri"),
    (CORE, "scopes"),
    (CORE, "defaultScopes"),
    (OPENID, "protocolMappers"),
    (OPENID, "fixedRoles"),
    (OPENID, "serviceAccountRoles"),
];

pub(super) const LOOPBACK: &str = "loopbackInterfaceRedirection";

/// Settings with which a client cannot use prefixes of URIs.
pub(super) const EXCLUDE_PREFIXES: [&str; 2] = ["securityProfile", "dynamicRegistration"];

/// The clients of an export, compared with those on the server.
#[derive(Default)]
pub(crate) struct Clients {
    pub to_write: Vec<ImportedClient>,
    /// Entries for those that were deleted here, and stay deleted.
    pub deleted: Vec<Entry>,
    /// What they lose in the rules of declared APIs.
    pub lost_scopes: LostScopes,
    /// Whether each one works after the import.
    pub applications: Applications,
}

/// Returns the name of a client in the report.
pub(super) fn object(id: &str) -> String {
    format!("OAuth2Client {id}")
}

impl Export {
    /// Converts the clients, and compares them with those in the realm.
    pub fn clients_for(&mut self, target: &mut Target<'_>) -> Result<Clients, Unreachable> {
        if self.clients.is_empty() {
            return Ok(Clients::default());
        }

        self.has_format_level_7 = target.session.format_level()? >= Some(7);
        if self.options.redirect_prefixes && !self.has_format_level_7 {
            return Err(io::Error::other("--redirect-prefixes needs format level 7: finish the upgrade first").into());
        }

        let provider = target.settings(Resource::Provider)?;
        let mut clients = match provider.is_realm_missing() {
            true => Clients { to_write: self.convert_clients(&provider.current), ..Clients::default() },
            false => self.compare_clients(target, &provider.current)?,
        };
        clients.applications = Applications::of(self, &clients.to_write, target, &provider.current)?;
        Ok(clients)
    }

    fn compare_clients(&mut self, target: &mut Target<'_>, provider: &Value) -> Result<Clients, Unreachable> {
        let mut on_server = BTreeMap::new();
        for id in
            self.clients.iter().map(|client| text(&client["clientId"])).filter(|id| !BUILT_IN_CLIENTS.contains(id))
        {
            let existing = target.read(&format!("{CLIENTS}/{}", percent::encode(id)))?;
            if !existing.is_null() {
                let has_profile = attribute(&existing, ADVANCED, "accessTokenProfile") == "keycloak";
                self.existing_profiles.insert(id.to_owned(), has_profile);
                on_server.insert(id.to_owned(), existing);
            }
        }

        if !self.options.no_token_profile && !target.has_format_level_6()? {
            eprintln!("warning: until `quorate cluster upgrade`, new clients are imported as with --no-token-profile");
            self.options.no_token_profile = true;
        }

        let records = self.read_records(target, &on_server)?;
        let items = self.client_records();
        let converted = self.convert_clients(provider).into_iter();
        let mut converted: BTreeMap<_, _> = converted.map(|client| (client.id.clone(), client)).collect();

        let mut clients = Clients::default();
        for (item, record) in items.iter().zip(records) {
            let new = converted.remove(item.id);
            if let Some(existing) = on_server.remove(item.id) {
                let mappers = attribute(&existing, OPENID, "protocolMappers").clone();
                let Some(client) = self.restricted(new, existing, item, &record, provider) else { continue };

                clients.lost_scopes.note(&client, &mappers, record.source.as_ref(), &item.source);
                clients.to_write.push(client);
            } else if record.is_deleted() && new.is_some() {
                let notes = Vec::from_iter(record.message);
                let realm = target.realm.to_owned();
                clients.deleted.push(Entry { realm, object: object(item.id), verdict: Verdict::Unchanged, notes });
            } else {
                clients.to_write.extend(new);
            }
        }
        Ok(clients)
    }

    /// Returns the record of each client, and keeps the histories of those that are `on_server`.
    fn read_records(
        &mut self,
        target: &mut Target<'_>,
        on_server: &BTreeMap<String, Value>,
    ) -> Result<Vec<Record>, Unreachable> {
        let items = self.client_records();
        let records = target.read_client_records(&items)?;

        let mut histories = BTreeMap::new();
        for (item, record) in items.iter().zip(&records) {
            if let Some(existing) = on_server.get(item.id) {
                histories.insert(item.id.to_owned(), history_of(existing, record));
            }
        }

        self.histories = histories;
        Ok(records)
    }

    /// Records the clients for the next import, unless their `entries` say that they were not written.
    pub fn record_clients(&self, target: &mut Target<'_>, entries: &[Entry]) -> Result<(), Unreachable> {
        let has_failed =
            |id| entries.iter().any(|entry| entry.verdict == Verdict::Failed && entry.object == object(id));
        let mut items = self.client_records();
        items.retain(|item| !has_failed(item.id));
        target.write_client_records(&items)
    }

    /// Returns an `existing` client with the export's restrictions. `converted` is `None` if the client is kept out.
    fn restricted(
        &self,
        converted: Option<ImportedClient>,
        mut existing: Value,
        item: &Item<'_>,
        record: &Record,
        provider: &Value,
    ) -> Option<ImportedClient> {
        let own = self.clients.iter().find(|own| own["clientId"] == item.id)?;
        let revision = existing.as_object_mut()?.remove("_rev").unwrap_or_default();
        let is_kept_out = converted.is_none();

        let mut client = match converted {
            Some(mut client) => {
                client.allowed.imported = record.source.as_ref().map(|source| source.imported.clone());
                if !self.history(item.id).had_prefixes {
                    client.give_prefixes(&mut existing);
                }
                client.tighten(existing, provider);
                client
            }
            None => kept_out(item.id, existing, own["enabled"] != false),
        };
        client.expected = Expected::Revision(text(&revision).to_owned());
        if let Some(former) = &record.source {
            client.follow_source(former, &item.source);
        }
        client.has_secret = record.has_secret;
        client.follow_secret(item, record);

        if is_kept_out && client.is_active() {
            client.notes.push(KEEPS_WORKING.to_owned());
        }
        Some(client)
    }
}

const KEEPS_WORKING: &str = "it exists here and keeps working, with its own grants, URIs and claims: deactivate it, \
                             unless it has the restrictions that the import cannot set";

fn attribute<'c>(client: &'c Value, section: &str, name: &str) -> &'c Value {
    compare::value(&client[section][name]).unwrap_or(&Value::Null)
}

fn history_of(existing: &Value, record: &Record) -> History {
    // A client has no record after an interrupted import, or in a copy of its realm.
    let reading = if attribute(existing, OPENID, OMITS_AUDIENCE) == true { Reading::Second } else { Reading::First };
    let mut history = record.source.as_ref().map_or(History { reading, had_prefixes: false }, |source| source.history);

    history.had_prefixes |=
        [PREFIXES, LOGOUT_PREFIXES].iter().any(|name| !is_blank(attribute(existing, ADVANCED, name)));
    history
}

/// Adds the `values` that a list of a client lacks.
fn add_to_list(client: &mut Value, (section, name): (&str, &str), values: &Value) {
    let current = list(attribute(client, section, name)).to_vec();
    let added = Vec::from_iter(list(values).iter().filter(|value| !current.contains(value)).cloned());

    if !added.is_empty() {
        client[section][name] = [current, added].concat().into();
    }
}

fn into_object(client: Value) -> Object {
    if let Value::Object(members) = client { members } else { Object::new() }
}

/// Returns an existing client that the import keeps out. It may have been created by hand, with its restrictions.
fn kept_out(id: &str, existing: Value, is_enabled: bool) -> ImportedClient {
    let mut client = ImportedClient {
        id: id.to_owned(),
        body: into_object(existing),
        notes: Vec::new(),
        differences: Vec::new(),
        expected: Expected::Any,
        has_secret: false,
        allowed: Allowed::default(),
    };
    if !is_enabled {
        client.deactivate("it is inactive, as in Keycloak".to_owned());
    }
    client
}

impl ImportedClient {
    pub(super) fn get(&self, section: &str, name: &str) -> &Value {
        self.body.get(section).and_then(|section| compare::value(&section[name])).unwrap_or(&Value::Null)
    }

    fn set(&mut self, section: &str, name: &str, value: impl Into<Value>) {
        self.body.entry(section).or_insert_with(|| json!({}))[name] = value.into();
    }

    pub(super) fn is_active(&self) -> bool {
        self.get(CORE, "status") != "Inactive"
    }

    fn deactivate(&mut self, note: String) {
        if self.is_active() {
            self.set(CORE, "status", "Inactive");
            self.notes.push(note);
        }
    }

    /// Replaces the secret of an earlier import by that in the file. One that was set here stays.
    fn follow_secret(&mut self, item: &Item<'_>, record: &Record) {
        let Some(secret) = item.secret else { return };
        let cause = match item.secret_fault {
            Some(SecretFault::Placeholder) if record.has_same_secret => "its secret is the placeholder in the file",
            Some(SecretFault::Invalid) if record.has_imported_secret && !record.has_same_secret => {
                "its new secret cannot be imported"
            }
            None if !record.has_same_secret => return self.replace_secret(secret, record),
            _ => return,
        };
        self.deactivate(format!("it is inactive, because {cause}: set a secret, and activate it"));
    }

    fn replace_secret(&mut self, secret: &str, record: &Record) {
        if !self.is_active() && !placeholders::in_text(secret).is_empty() {
            // Without a value for the placeholder, the write would fail, and leave the client active.
            self.notes.push("it keeps its secret, and not that in the file: set it before you activate it".to_owned());
        } else if record.has_imported_secret {
            self.set(CORE, "userpassword", secret);
            self.notes.push("it gets the secret in the file, and that of an earlier import ends".to_owned());
        } else if self.is_active() {
            self.notes.push("it keeps its secret, which may have been set here, and not that in the file".to_owned());
        }
    }

    /// Handles what has changed in Keycloak since the last import, and cannot be applied.
    fn follow_source(&mut self, former: &Source, source: &Source) {
        let mut new = Vec::from_iter(source.restrictions.difference(&former.restrictions).map(String::as_str));

        let method = text(self.get(ADVANCED, "tokenEndpointAuthMethod"));
        let keys = self.get(SIGNING, "jwksUri").as_str().filter(|_| method == "private_key_jwt");
        let here = client::authentication(method, keys);
        let is_changed = |next: &&str| Some(*next) != former.authentication.as_deref() && *next != here;
        new.extend(source.authentication.as_deref().filter(is_changed));

        if !new.is_empty() {
            let new = new.join(", ");
            self.deactivate(format!(
                "it is inactive, because this is new in Keycloak: {new}. Apply it, and activate it"
            ));
        }

        let lost = Vec::from_iter(former.service_roles.difference(&source.service_roles).map(String::as_str));
        if !lost.is_empty() {
            let lost = lost.join(", ");
            self.notes
                .push(format!("its service account no longer has {lost}: remove the access rules for these roles"));
        }
    }

    /// Adds the values of the `existing` client that Keycloak allows, although the import cannot write them.
    fn add_allowed(&mut self, existing: &Value) {
        for (section, name) in PERMISSIONS.into_iter().chain([(OPENID, "roleGroups")]) {
            let mut values = list(self.get(section, name)).to_vec();
            let is_added = |value: &&Value| !values.contains(value) && self.allowed.includes(name, text(value));
            let added = Vec::from_iter(list(attribute(existing, section, name)).iter().filter(is_added).cloned());

            if !added.is_empty() {
                values.extend(added);
                self.set(section, name, values);
            }
        }

        if self.allowed.any_loopback_port && attribute(existing, CORE, LOOPBACK) == true {
            self.set(CORE, LOOPBACK, true);
        }
        if self.allowed.newer_value(REUSABLE) == true && attribute(existing, ADVANCED, REUSABLE) == true {
            self.set(ADVANCED, REUSABLE, true);
        }
    }

    /// Adds the prefixes for which the options have asked to the `existing` client, unless it cannot use any.
    fn give_prefixes(&mut self, existing: &mut Value) {
        if EXCLUDE_PREFIXES.iter().any(|name| !is_blank(attribute(existing, ADVANCED, name))) {
            return;
        }

        for name in [PREFIXES, LOGOUT_PREFIXES] {
            add_to_list(existing, (ADVANCED, name), self.get(ADVANCED, name));

            let added = Vec::from_iter(list(self.get(ADVANCED, name)).iter().map(text)).join(" ");
            self.notes.extend((!added.is_empty()).then(|| format!("it gets the {name} {added}")));
        }

        let needs_any_port = list(self.get(ADVANCED, PREFIXES)).iter().any(|prefix| has_any_port(text(prefix)));
        if needs_any_port && self.get(CORE, LOOPBACK) == true {
            existing[CORE][LOOPBACK] = true.into();
        }
    }

    /// Replaces the body by the `existing` client, with those imported values that are stricter.
    pub(super) fn tighten(&mut self, existing: Value, provider: &Value) {
        self.add_allowed(&existing);

        let imported = Value::Object(self.body.clone());
        let mut client = Tightening { imported: &imported, result: existing, notes: &mut self.notes };
        client.switches();
        client.lifetimes(provider);
        client.offline_lifetimes(&self.allowed.offline);
        client.login_age();
        client.permissions();
        client.claims();
        client.role_scope();
        let result = into_object(client.result);

        let difference =
            Kind::of_member("application").map(|kind| Difference::of(kind, &self.body, &result, &Described::default()));
        let places = difference.unwrap_or_default().differs;
        let names = Vec::from_iter(places.iter().filter_map(|place| place.rsplit('/').next()));
        if !names.is_empty() {
            let note = format!("an import only restricts it, so it differs from the file in {}", names.join(", "));
            self.differences
                .push(format!("{note}: edit it, or delete it and repeat the import with --restore-deleted"));
            self.notes.push(note);
        }
        self.body = result;
    }
}

/// An existing client, while the stricter values of the imported one are applied.
struct Tightening<'t> {
    imported: &'t Value,
    result: Value,
    notes: &'t mut Vec<String>,
}

impl Tightening<'_> {
    fn current(&self, section: &str, name: &str) -> &Value {
        attribute(&self.result, section, name)
    }

    fn take_over(&mut self, section: &str, name: &str) {
        self.result[section][name] = self.imported[section][name].clone();
    }

    fn switches(&mut self) {
        for (section, name, strict) in [
            (CORE, "status", json!("Inactive")),
            (ADVANCED, "isConsentImplied", json!(false)),
            (ADVANCED, "require_pushed_authorization_requests", json!(true)),
            (ADVANCED, "dpop_bound_access_tokens", json!(true)),
            (ADVANCED, "pkce", json!("required")),
            (ADVANCED, "refreshTokenGracePeriod", json!(0)),
            (CORE, LOOPBACK, json!(false)),
        ] {
            if self.imported[section][name] == strict {
                self.take_over(section, name);
            }
        }

        if self.current(ADVANCED, REUSABLE) == true && self.imported[ADVANCED][REUSABLE] != true {
            self.result[ADVANCED][REUSABLE] = false.into();
        }

        let classes = "acceptedAcrValues";
        if self.current(OPENID, classes).is_null() && !self.imported[OPENID][classes].is_null() {
            self.take_over(OPENID, classes);
        }

        if self.current(CORE, "clientType") == "Public" && self.imported[CORE]["clientType"] != "Public" {
            self.result[CORE]["status"] = "Inactive".into();
            self.notes
                .push("it is inactive, because it is public here: make it confidential, and activate it".to_owned());
        }
    }

    fn lifetimes(&mut self, provider: &Value) {
        let core = &provider["coreOAuth2Config"];
        for (section, name, default) in [
            (CORE, "authorizationCodeLifetime", &core["codeLifetime"]),
            (CORE, "accessTokenLifetime", &core["accessTokenLifetime"]),
            (CORE, "refreshTokenLifetime", &core["refreshTokenLifetime"]),
            (OPENID, "jwtTokenLifetime", &provider["coreOIDCConfig"]["jwtTokenLifetime"]),
        ] {
            let current = positive(self.current(section, name)).or(positive(default)).unwrap_or(u64::MAX);
            if positive(&self.imported[section][name]).is_some_and(|seconds| seconds <= current) {
                self.take_over(section, name);
            }
        }
    }

    /// Applies the settings for offline access if the options ask for them. Otherwise, keeps them within their `limits`.
    fn offline_lifetimes(&mut self, limits: &[(&str, u64)]) {
        for &(name, limit) in limits {
            let is_above_limit = positive(self.current(ADVANCED, name)).is_some_and(|seconds| seconds > limit);
            if is_above_limit || !self.imported[ADVANCED][name].is_null() {
                self.result[ADVANCED][name] = limit.into();
            }
        }
    }

    /// Keeps the roles that both clients may have in their tokens.
    fn role_scope(&mut self) {
        const NAME: &str = "roleScope";
        let [current, imported] = [self.current(OPENID, NAME), &self.imported[OPENID][NAME]]
            .map(|entries| Vec::from_iter(list(entries).iter().map(text)));

        let is_in = |entry: &str, entries: &[&str]| {
            entries.contains(&entry)
                || Role::of_group(entry).is_some_and(|role| RoleScope::new(entries).includes(&role))
        };
        if current.iter().all(|entry| is_in(entry, &imported)) {
            return;
        }

        let all = current.iter().chain(&imported).copied();
        let common = BTreeSet::from_iter(all.filter(|entry| is_in(entry, &current) && is_in(entry, &imported)));
        let common = json!(common);
        self.result[OPENID][NAME] = common;
    }

    fn login_age(&mut self) {
        let Some(seconds) = positive(&self.imported[OPENID]["defaultMaxAge"]) else { return };
        let is_enabled = self.current(OPENID, "defaultMaxAgeEnabled") == true;
        if !is_enabled || positive(self.current(OPENID, "defaultMaxAge")).is_none_or(|current| seconds < current) {
            self.take_over(OPENID, "defaultMaxAgeEnabled");
            self.take_over(OPENID, "defaultMaxAge");
        }
    }

    /// Removes the values that the imported client lacks from the lists of what the client may do.
    fn permissions(&mut self) {
        // A client without scopes could get the provider's, so one that would lose all keeps them, with its defaults.
        let scopes = list(&self.imported[CORE]["scopes"]);
        let keeps_a_scope = list(self.current(CORE, "scopes")).iter().any(|scope| scopes.contains(scope));

        for (section, name) in PERMISSIONS {
            let can_be_empty = name != "scopes" && (name != "defaultScopes" || keeps_a_scope);
            let allowed = list(&self.imported[section][name]);
            let current = list(self.current(section, name)).iter().cloned();
            let (kept, removed): (Vec<_>, Vec<_>) = current.partition(|value| allowed.contains(value));
            if removed.is_empty() || (kept.is_empty() && !can_be_empty) {
                continue;
            }

            let removed = Vec::from_iter(removed.iter().map(text)).join(" ");
            self.notes.push(format!("its {name} lose what the file does not allow: {removed}"));
            self.result[section][name] = kept.into();
        }
    }

    fn claims(&mut self) {
        add_to_list(&mut self.result, (OPENID, HIDDEN_SCOPES), &self.imported[OPENID][HIDDEN_SCOPES]);
        self.result[OPENID]["roleGroups"] = self.common_entries("roleGroups").into();

        let name = "claimGroups";
        if self.imported[OPENID][name].is_null() {
            return;
        }
        // Without entries, the claim has all groups.
        if self.current(OPENID, name).is_null() {
            return self.take_over(OPENID, name);
        }
        let common = self.common_entries(name);
        self.result[OPENID][name] = if common.is_empty() { json!([NO_GROUPS]) } else { common.into() };
    }

    /// Returns the entries for the values of a claim that both clients give.
    fn common_entries(&self, name: &str) -> Vec<Value> {
        let current = list(self.current(OPENID, name));
        let imported = list(&self.imported[OPENID][name]);

        let mut common = Vec::new();
        for (entries, others) in [(current, imported), (imported, current)] {
            for entry in entries {
                if !common.contains(entry) && others.iter().any(|other| covers(text(other), text(entry))) {
                    common.push(entry.clone());
                }
            }
        }
        common
    }
}

/// Splits an entry `GROUP[=VALUE][|TOKENS]` into its selection and its tokens.
fn split_tokens(entry: &str) -> (&str, Option<&str>) {
    entry.rsplit_once('|').map_or((entry, None), |(selection, tokens)| (selection, Some(tokens)))
}

/// Whether the entry `wide` gives each value that `narrow` gives, in each of its tokens.
fn covers(wide: &str, narrow: &str) -> bool {
    let (wide, wide_tokens) = split_tokens(wide);
    let (narrow, narrow_tokens) = split_tokens(narrow);
    let has_tokens = wide_tokens.is_none_or(|all| {
        narrow_tokens.is_some_and(|some| some.split(' ').all(|token| all.split(' ').any(|other| other == token)))
    });

    // With `*`, the value is the rest of the group's name.
    let rest = wide.strip_suffix('*').and_then(|prefix| narrow.strip_prefix(prefix));
    let is_matched = rest.and_then(|rest| rest.split_once('=')).is_some_and(|(name, value)| name == value);
    has_tokens && (wide == narrow || is_matched)
}

//! Sends users to the server in batches. The server compares them with what it has, so repeating the command resumes
//! an interrupted import.

mod groups;
mod merged_records;
mod shared_passwords;

use super::{
    Format, KeycloakExport, Member, Record, Target, UserFile, UserOptions,
    fields::{self, User},
    index::Index,
    keycloak::{LINKS, LinkedProviders, LoginRules, UsersInFiles, Withdrawals},
    report_texts::PLAIN_PASSWORDS,
};
use groups::Groups;
use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};
use merged_records::MergedRecords;
use quorate_app::state::{
    principal::user_id,
    user_profile::{SUBJECT, USERNAME},
};
use quorate_authn::directory::imported;
use quorate_commands::{
    admin::{RetryTimer, Session},
    transfer::{
        realm_path,
        report::{Entry, Verdict},
    },
};
use serde_json::{Value, json};
use shared_passwords::SharedPasswords;
use std::io::{self, IsTerminal};

/// Limits of a batch, and of one user. A request has at most 1 MiB.
const BATCH_ITEMS: usize = 250;
const BATCH_BYTES: usize = 400 << 10;

/// With more users, a terminal shows only those that need attention.
const MAX_LISTED: u64 = 1000;

/// Maximum length of a name or subject, in bytes.
const MAX_NAME: usize = 255;

/// Realm that receives an import.
struct Server<'s> {
    session: &'s mut Session,
    realm: &'s str,
    dry_run: bool,
    restore_deleted: bool,
}

/// The server's result for an item.
struct Imported {
    verdict: Verdict,
    message: Option<String>,
    /// Whether the item was deleted on the server, and stays deleted.
    is_deleted: bool,
    /// Name of a user on the server, if the source has renamed it.
    name: Option<String>,
}

impl Server<'_> {
    const fn target(&mut self) -> Target<'_> {
        Target {
            session: self.session,
            realm: self.realm,
            dry_run: self.dry_run,
            restore_deleted: self.restore_deleted,
        }
    }

    /// Returns the result of each item.
    fn import(&mut self, collection: &str, items: &[Value]) -> io::Result<Vec<Imported>> {
        self.import_with(collection, items, json!({}))
    }

    /// Imports items with a request that has the further members of `body`.
    fn import_with(&mut self, collection: &str, items: &[Value], mut body: Value) -> io::Result<Vec<Imported>> {
        let path = format!("{}/{collection}?_action=import", realm_path(self.realm));
        body["items"] = items.into();
        body["dryRun"] = self.dry_run.into();
        body["restoreDeleted"] = self.restore_deleted.into();

        let mut timer = RetryTimer::default();
        let reply = loop {
            match self.session.send("POST", &path, "protocol=2.1,resource=4.0", Some(&body)) {
                Ok(reply) => break reply,
                Err(error) => timer.wait_after(error).map_err(io::Error::other)?,
            }
        };
        let results = reply.json["results"].as_array().filter(|results| results.len() == items.len());
        let results = results.ok_or_else(|| {
            io::Error::other(match reply.status {
                501 => "this server's release cannot import users: upgrade it".to_owned(),
                404 => format!("there is no realm {}: create it first", self.realm),
                _ => reply.message(),
            })
        })?;
        let imported = |result: &Value| Imported {
            verdict: match result["result"].as_str() {
                Some("created") => Verdict::Created,
                Some("updated") => Verdict::Updated,
                Some("unchanged" | "deleted") => Verdict::Unchanged,
                _ => Verdict::Failed,
            },
            message: result["message"].as_str().map(str::to_owned),
            is_deleted: result["result"] == "deleted",
            name: result["username"].as_str().map(str::to_owned),
        };
        Ok(results.iter().map(imported).collect())
    }

    fn entry(&self, object: String, verdict: Verdict, notes: Vec<String>) -> Entry {
        Entry { realm: self.realm.to_owned(), object, verdict, notes }
    }
}

/// Returns the reasons of each user who is inactive, by name.
fn inactive_reasons<'u>(users: impl Iterator<Item = &'u User>) -> Value {
    let inactive = users.filter(|user| !user.inactive_reasons.is_empty());
    inactive.map(|user| (user.name(), json!(user.inactive_reasons))).collect()
}

/// Returns a DN without differences in letter case, and in spaces around separators.
fn normalized(dn: &str) -> String {
    dn.to_lowercase().split([',', '=']).map(str::trim).collect::<Vec<_>>().join(",")
}

impl Member {
    /// Returns the key under which the index has the name of the user, if it was imported.
    fn key(&self) -> String {
        match self {
            Self::Dn(dn) => format!("dn {}", normalized(dn)),
            Self::Name(name) => format!("imported {}", user_id(name)),
        }
    }
}

struct Upload<'u> {
    server: Server<'u>,
    index: Index,
    shared_passwords: SharedPasswords,
    /// Number of users whose password in plain text was left out.
    without_plain_password: u64,
    groups: Groups,
    /// `None` unless some files are from Keycloak.
    in_files: Option<UsersInFiles>,
    /// Whether the batch is from Keycloak, whose records have all that there is to a user.
    is_complete: bool,
    /// Whether the file of Keycloak's realm is missing.
    lacks_login_rules: bool,
    /// Whether the rules in that file can restrict a user. The server remembers it for imports without the file.
    restricts_logins: Option<bool>,
    providers: LinkedProviders,
    batch: Vec<User>,
    bytes: usize,
    progress: ProgressBar,
    lists_all: bool,
    tell: &'u mut dyn FnMut(&Entry, bool),
}

/// Imports the users and groups of `files` into `realm`. Calls `tell` with each result, and whether it is worth showing.
pub(crate) fn upload(
    session: &mut Session,
    (realm, dry_run): (&str, bool),
    files: &[UserFile],
    keycloak: Option<&KeycloakExport>,
    options: &UserOptions,
    tell: &mut dyn FnMut(&Entry, bool),
) -> io::Result<()> {
    let total = files.iter().map(|file| file.users).sum();
    let style = ProgressStyle::with_template("{wide_bar} {pos}/{len} users, {eta} left").map_err(io::Error::other)?;
    let mut upload = Upload {
        server: Server { session, realm, dry_run, restore_deleted: options.restore_deleted },
        index: Index::new()?,
        shared_passwords: SharedPasswords::count(files, options)?,
        without_plain_password: 0,
        groups: Groups::new(keycloak.is_some()),
        in_files: keycloak.map(|_| UsersInFiles::new()).transpose()?,
        is_complete: false,
        lacks_login_rules: keycloak.is_some_and(|export| export.has_only_users),
        restricts_logins: None,
        providers: LinkedProviders::default(),
        batch: Vec::new(),
        bytes: 0,
        progress: ProgressBar::new(total).with_style(style).with_finish(ProgressFinish::AndClear),
        lists_all: total <= MAX_LISTED || !io::stdout().is_terminal(),
        tell,
    };

    // The restrictions of the realm are in force before its first user exists.
    let mut to_do = Vec::new();
    let login_rules = keycloak.map(|export| upload.prepare_realm(export, options, &mut to_do)).transpose()?;
    upload.restricts_logins = login_rules.as_ref().and_then(LoginRules::can_restrict);

    let each_group = |action: &mut dyn FnMut(super::Group) -> io::Result<()>| {
        files.iter().filter(|file| file.has_groups).try_for_each(|file| {
            file.read(options, &mut |record| match record {
                Record::Group(group) => action(group),
                _ => Ok(()),
            })
        })
    };
    each_group(&mut |group| {
        upload.groups.declare(group);
        Ok(())
    })?;

    for (name, sources) in keycloak.map(KeycloakExport::ambiguous_names).unwrap_or_default() {
        upload.groups.reject_ambiguous(&name, &sources);
    }

    let mut merged = MergedRecords::of(files, options)?;
    let mut has_email_login = false;
    for file in files {
        let is_complete = file.format == Format::Keycloak;
        if is_complete != upload.is_complete && !upload.batch.is_empty() {
            upload.flush()?;
        }
        upload.is_complete = is_complete;

        let is_guessed = options.encoding.is_none() && file.encoding == encoding_rs::WINDOWS_1252;
        file.read(options, &mut |record| match record {
            Record::User(fields) => {
                let Some(mut fields) = merged.complete(fields)? else { return Ok(()) };
                fields.position = format!("{}: {}", file.path.display(), fields.position);
                if let Some(rules) = &login_rules {
                    rules.apply(&mut fields);
                }
                fields.notes.extend(upload.providers.apply(&mut fields.links));
                if is_guessed && fields.values.iter().any(|(_, value)| !value.is_ascii()) {
                    fields.notes.push(
                        "the file is not UTF-8 and was read as windows-1252: confirm or correct this with --encoding"
                            .to_owned(),
                    );
                }
                upload.add(fields.into_user(options))
            }
            Record::Skipped { object, why } => {
                upload.report(&[upload.server.entry(object, Verdict::Unsupported, vec![why])]);
                Ok(())
            }
            Record::EmailLogin => {
                has_email_login = true;
                Ok(())
            }
            Record::Group(_) | Record::Keycloak(_) | Record::Realm(_) => Ok(()),
        })?;
    }
    upload.flush()?;
    each_group(&mut |group| upload.groups.add_members(&mut upload.server, &group, &upload.index))?;
    if let Some(export) = keycloak {
        // This comes before the new subgroups, which could form a cycle with former ones.
        to_do.extend(upload.withdraw(export)?);
    }
    let entries = upload.groups.finish(&mut upload.server)?;
    upload.report(&entries);
    if let count @ 1.. = upload.without_plain_password {
        let why = format!(
            "{count} of {total} users have a password in plain text, which is left out: if these are their real passwords, \
             repeat the command with --plain-passwords"
        );
        upload.report(&[upload.server.entry(PLAIN_PASSWORDS.to_owned(), Verdict::Unsupported, vec![why])]);
    }
    if has_email_login && upload.server.session.has_provider(realm).map_err(io::Error::other)? {
        let entry = upload.server.target().allow_email_login().map_err(io::Error::other)?;
        upload.report(&[entry]);
    }
    if !to_do.is_empty() {
        upload.report(&[upload.server.entry("left to do".to_owned(), Verdict::Unsupported, to_do)]);
    }
    Ok(())
}

impl Upload<'_> {
    /// Carries the settings of a Keycloak realm over, reports what is left of them and of its clients, and returns the
    /// rules for its users.
    fn prepare_realm<'e>(
        &mut self,
        export: &'e KeycloakExport,
        options: &UserOptions,
        to_do: &mut Vec<String>,
    ) -> io::Result<LoginRules<'e>> {
        let findings = export.findings();
        for (object, why) in findings.kept_out {
            self.report(&[self.server.entry(object, Verdict::Unsupported, vec![why])]);
        }
        to_do.extend(findings.tasks);

        let tightened = export.tighten(&mut self.server.target()).map_err(io::Error::other)?;
        for entry in &tightened.entries {
            self.progress.suspend(|| (self.tell)(entry, true));
        }
        to_do.extend(tightened.tasks);

        let ignores_links = fields::Target::of(LINKS, options) == fields::Target::Ignored;
        let prepared = LinkedProviders::prepare(export, &mut self.server.target(), ignores_links);
        let (providers, entries) = prepared.map_err(io::Error::other)?;
        self.providers = providers;
        self.report(&entries);

        Ok(LoginRules::new(export, tightened.is_mfa_required))
    }

    /// Withdraws or reports what earlier imports had, and the files lack. Returns what is left to do.
    fn withdraw(&mut self, export: &KeycloakExport) -> io::Result<Option<String>> {
        self.groups.flush(&mut self.server)?;
        let Some(users) = &self.in_files else { return Ok(None) };

        let mut tell = |entry: Entry| self.progress.suspend(|| (self.tell)(&entry, true));
        let withdrawals = Withdrawals { target: self.server.target(), export, tell: &mut tell };
        withdrawals.run(users, &self.groups.in_files()).map_err(io::Error::other)
    }

    fn add(&mut self, mut user: User) -> io::Result<()> {
        self.without_plain_password += u64::from(user.lacks_plain_password);
        self.shared_passwords.drop_from(&mut user)?;
        let bytes = serde_json::to_vec(&user.body)?.len();
        if bytes > BATCH_BYTES {
            user.problem = Some("its attributes are larger than a profile can be".to_owned());
        }
        let keys = [("name", Some(user.name())), ("subject", SUBJECT.get(&user.body))];
        for (what, key) in keys.map(|(what, value)| (what, value.map(|value| format!("{what} {}", user_id(value))))) {
            let Some(key) = key.filter(|_| user.problem.is_none()) else { continue };
            match self.index.get(&key)? {
                Some(first) => {
                    user.problem = Some(format!("the same {what} is in {first}: keep one of the two"));
                    user.is_duplicate = true;
                }
                None => self.index.insert(&key, &user.position)?,
            }
        }
        // The server hashes a password in plain text, so few of them fill a batch.
        self.bytes += bytes + if user.plain_password().is_some() { BATCH_BYTES / 20 } else { 0 };
        self.batch.push(user);
        if self.batch.len() >= BATCH_ITEMS || self.bytes >= BATCH_BYTES { self.flush() } else { Ok(()) }
    }

    fn flush(&mut self) -> io::Result<()> {
        let mut batch = std::mem::take(&mut self.batch);
        self.bytes = 0;

        let valid = Vec::from_iter(batch.iter().filter(|user| user.problem.is_none()));
        let items = Vec::from_iter(valid.iter().map(|user| Value::from(user.body.clone())));
        let withdrawn = valid.iter().filter(|user| user.is_password_withdrawn).map(|user| user.name());
        let ids_at = |provider: &String| {
            Value::from_iter(valid.iter().filter_map(|user| Some((user.name(), user.links.get(provider)?.as_str()))))
        };
        let providers = self.providers.names.iter().filter(|_| self.is_complete);

        // These are not in the items, because release 0.4 rejects an item with an unknown member.
        let request = json!({
            "inactiveReasons": inactive_reasons(valid.iter().copied()),
            (imported::MEMBER): Value::from_iter(valid.iter().filter_map(|user| Some((user.name(), json!(user.entry.as_ref()?))))),
            "providerLinks": Value::from_iter(providers.map(|provider| (provider.as_str(), ids_at(provider)))),
            "withoutPassword": Vec::from_iter(withdrawn),
            "completeItems": self.is_complete,
            "withoutLoginRules": self.is_complete && self.lacks_login_rules,
            "restrictsLogins": self.restricts_logins,
        });

        let mut results = self.server.import_with("users", &items, request)?.into_iter();
        let mut verdicts = Vec::new();
        for user in &mut batch {
            let result = if user.problem.is_none() { results.next() } else { None };
            let failed =
                || Imported { verdict: Verdict::Failed, message: user.problem.take(), is_deleted: false, name: None };
            let result = result.unwrap_or_else(failed);
            verdicts.push(result.verdict);
            self.note_result(user, result)?;
        }

        let failed = batch.iter_mut().zip(&verdicts).filter(|(_, verdict)| **verdict == Verdict::Failed);
        self.close(failed.map(|(user, _)| user).collect())?;

        let entry =
            |(user, verdict): (User, _)| self.server.entry(format!("user {:.255}", user.name()), verdict, user.notes);
        let entries = Vec::from_iter(batch.into_iter().zip(verdicts).map(entry));
        self.progress.inc(entries.len() as u64);
        self.report(&entries);
        Ok(())
    }

    /// Adds the server's result to the notes of a user, and the user to its groups.
    fn note_result(&mut self, user: &mut User, result: Imported) -> io::Result<()> {
        let has_failed = result.verdict == Verdict::Failed;
        if let Some(name) = &result.name {
            USERNAME.set(&mut user.body, name);
        }
        user.groups.retain(|group| !self.groups.is_ambiguous(group));
        if let Some(in_files) = &mut self.in_files {
            in_files.add(user.name(), (self.is_complete && !has_failed).then_some(&user.groups))?;
        }

        if has_failed {
            user.notes = vec![format!("{}: {}", user.position, result.message.unwrap_or_default())];
            return Ok(());
        }
        if result.is_deleted {
            user.notes = Vec::from_iter(result.message);
            return Ok(());
        }
        if let Some(message) = result.message {
            user.add_server_message(message);
        }

        // Only now: the groups of a user that failed must not go to another user of that name.
        let name = user.name().to_owned();
        for member in user.dn.take().map(Member::Dn).into_iter().chain([Member::Name(name.clone())]) {
            self.index.insert(&member.key(), &name)?;
        }
        self.groups.add_user(&mut self.server, user)
    }

    /// Deactivates the accounts of `failed` users who are closed at the source. A record of Keycloak may withdraw
    /// anything else, so its account is closed in any case.
    fn close(&mut self, mut failed: Vec<&mut User>) -> io::Result<()> {
        for user in failed.iter_mut().filter(|user| self.is_complete && !user.is_duplicate) {
            user.inactive_reasons.push("its record cannot be imported".to_owned());
        }
        let is_named = |user: &User| {
            user.name().len() <= MAX_NAME && SUBJECT.get(&user.body).unwrap_or_default().len() <= MAX_NAME
        };
        failed.retain(|user| !user.inactive_reasons.is_empty() && is_named(user));
        if failed.is_empty() {
            return Ok(());
        }

        let item = |user: &User| {
            let members = user.body.iter().filter(|(name, _)| [USERNAME.name, SUBJECT.name].contains(&name.as_str()));
            Value::from_iter(members.map(|(name, value)| (name.clone(), value.clone())))
        };
        let items = Vec::from_iter(failed.iter().map(|user| item(user)));
        let reasons = inactive_reasons(failed.iter().map(|user| &**user));
        let request = json!({"closeOnly": true, "completeItems": self.is_complete, "inactiveReasons": reasons});

        for (user, result) in failed.into_iter().zip(self.server.import_with("users", &items, request)?) {
            if result.verdict == Verdict::Updated {
                user.notes.push(
                    "the account of an earlier import is deactivated: correct the record, and repeat the import"
                        .to_owned(),
                );
            }
        }
        Ok(())
    }

    fn report(&mut self, entries: &[Entry]) {
        self.progress
            .suspend(|| entries.iter().for_each(|entry| (self.tell)(entry, self.lists_all || !entry.notes.is_empty())));
    }
}

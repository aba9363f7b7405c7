//! `POST users?_action=import`: users from another system.
//!
//! An import can be repeated while users already sign in here. So it changes only users that an import created, and
//! only what changed at the source. It never replaces a password that was set here, activates no user who was
//! deactivated here, and creates no user again who was deleted here.

mod closures;
mod factors;
mod fingerprints;
mod inactive_reasons;
mod links;
pub(super) mod listing;
mod login_rules;
mod passwords;
pub(crate) mod review;

use super::{
    Stored,
    creation::NewUser,
    find, load, outranked,
    profile::{Changes, PASSWORD, attribute},
};
use closures::{Closures, is_closed_by_import};
use factors::Factors;
use fingerprints::Fingerprints;
use inactive_reasons::InactiveReasons;
use links::Links;
use passwords::WithdrawnPasswords;
use quorate_app::{
    app::{addresses, put},
    identity::names,
    state::{
        attributes::{self, unverified::UNVERIFIED_ATTRIBUTES},
        credentials::{self, IMPORTED_PASSWORD},
        email::{self, Writer},
        managers::{self, Manager, imported::Decisions},
        principal::{original_name, renumbered, user_id, user_key, user_name, user_named},
        sources::{Source, blocks},
        user_profile::{MAIL, STATUS, SUBJECT, Status, UNVERIFIED_MAIL, USERNAME},
    },
};
use quorate_authn::directory::imported::{self, ImportedEntry};
use quorate_crest::{Call, Error, Object};
use quorate_raft::{DocumentKey, FormatLevel, Precondition, Write};
use quorate_rest::batch::{self, Options, Planned};
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;

const STAYS_ACTIVE: &str = "it stays active, because it was activated here, and the file has no new reason to close it";
const STAYS_INACTIVE: &str =
    "it stays inactive, because it may have been deactivated here: activate it if it should be";
const NEEDS_RULES: &str = "it is inactive until an import has the realm's own file, which says what its login requires";
const STAYS_UNVERIFIED: &str = "an address stays unverified, because it still belongs to another user";
const NOT_TIED: &str = "its directory entry is not recorded: run `quorate cluster upgrade`, and repeat the import";
const OTHER_ENTRY: &str = "A user with this name is tied to another directory entry: rename or delete that user. If it is the \
    same person, remove the tie from its iplanet-am-user-alias-list";
const RENAMED: &str = "it has another name in the file, but keeps this one, because an import does not rename users";

/// What the items of a request share.
struct Request<'r> {
    call: &'r Call<'r>,
    /// Whether each item has all attributes of its user, so that one that it lacks was removed at the source.
    is_complete: bool,
    /// Whether it is unknown what the source requires of a login. Then no account is opened.
    lacks_login_rules: bool,
    /// Whether the items only name users to deactivate, because their records cannot be imported.
    only_closes: bool,
    withdrawn_passwords: WithdrawnPasswords,
    closures: Closures,
    links: Links,
    /// The directory entries of the items, by their names.
    entries: BTreeMap<String, ImportedEntry>,
}

/// A user as the source has it.
struct Item {
    attributes: Object,
    factors: Factors,
    reasons: InactiveReasons,
}

pub(super) async fn run(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    call.administrator()?;
    let request = Request {
        call,
        is_complete: batch::flag(content, "completeItems")?,
        lacks_login_rules: batch::flag(content, "withoutLoginRules")?,
        only_closes: batch::flag(content, "closeOnly")?,
        withdrawn_passwords: WithdrawnPasswords::of(content)?,
        closures: Closures::default(),
        links: Links::of(content)?,
        entries: content
            .get(imported::MEMBER)
            .map_or(Ok(BTreeMap::new()), BTreeMap::deserialize)
            .map_err(|_| Error::invalid_value(imported::MEMBER))?,
    };

    login_rules::record(call, content).await?;

    let results = batch::run(call, content, async |item, options| {
        let mut attributes = item.clone();
        let factors = Factors::take(call, &mut attributes, request.is_complete)?;
        let reasons = InactiveReasons::of(content, &attributes)?;
        let item = Item { attributes, factors, reasons };

        match request.find(&item).await {
            Some(stored) if request.only_closes => request.close(stored, &item, options),
            Some(stored) => request.update(stored, item, options).await,
            None if request.only_closes => Ok(Planned::unchanged(Vec::new())),
            None => request.create(item, options).await,
        }
    })
    .await?;

    request.closures.record(call).await?;
    Ok(results)
}

fn exists() -> Error {
    Error::new(409, "A user with this name exists and was not imported: rename or delete one of the two")
}

/// Returns the attributes that are unverified in `user`, or in the list of an item.
fn with_unverified_of(user: &Object, listed: &Value) -> Result<Value, Error> {
    let listed = attribute(UNVERIFIED_ATTRIBUTES, listed)?;
    let in_item = listed.as_array().into_iter().flatten().filter_map(Value::as_str);
    let only_in_item = in_item.filter(|name| !attributes::unverified::is_listed(user, name));

    Ok(attributes::unverified::names(user).chain(only_in_item).collect())
}

impl Item {
    fn name(&self) -> &str {
        USERNAME.get(&self.attributes).unwrap_or_default()
    }

    /// Returns the status, as a member, if the item has one.
    fn status(&self) -> Option<(String, Value)> {
        let found = self.attributes.iter().find(|(name, _)| name.eq_ignore_ascii_case(STATUS.name));
        found.map(|(name, value)| (name.clone(), value.clone()))
    }

    /// Returns what to report if the `user` has another status.
    fn status_message(&self, user: &Object) -> Option<&'static str> {
        match (self.status().map(|_| STATUS.get(&self.attributes))?, STATUS.get(user)) {
            (Status::Inactive, Status::Active) => Some(STAYS_ACTIVE),
            (Status::Active, Status::Inactive) => Some(STAYS_INACTIVE),
            _ => None,
        }
    }
}

impl Request<'_> {
    /// Returns the user that an item is about, or else the one with its name.
    async fn find(&self, item: &Item) -> Option<Stored> {
        let named = find(self.call, item.name()).await;
        let subject = SUBJECT.get(&item.attributes);
        let is_of_item = |user: &Stored| {
            let is_imported_under_name = user_id(original_name(&user.key.id)) == user_id(item.name());

            // Only a complete item can say that the source has renamed its user.
            Fingerprints::stored_in(&user.body).is_some()
                && SUBJECT.get(&user.body) == subject
                && (is_imported_under_name || (self.is_complete && subject.is_some()))
        };
        if named.as_ref().is_some_and(is_of_item) {
            return named;
        }

        // A deactivation in the file must also reach a user who was renamed here.
        let views = self.call.app.views();
        let id = subject
            .map_or_else(|| item.name().to_owned(), |subject| names::of_subject(views, self.call.realm, subject));
        let key = renumbered(views, user_key(views, self.call.realm, &id));
        load(self.call, key).await.filter(is_of_item).or(named)
    }

    /// Checks that the item may change this user, and returns what the last import had.
    fn last_import(&self, stored: &Stored, item: &Item) -> Result<Fingerprints, Error> {
        let known = Fingerprints::stored_in(&stored.body).ok_or_else(exists)?;
        if SUBJECT.get(&item.attributes) != SUBJECT.get(&stored.body) {
            return Err(Error::new(409, "A user with this name has another subject: rename or delete one of the two"));
        }

        if self.entries.get(item.name()).is_some_and(|entry| entry.contradicts(&stored.body)) {
            return Err(Error::new(409, OTHER_ENTRY));
        }

        // Without a subject, only the name at the first import says who an item is.
        if SUBJECT.get(&stored.body).is_none() && user_id(original_name(&stored.key.id)) != user_id(item.name()) {
            return Err(Error::new(409, "Another user was renamed to this name: rename or delete one of the two"));
        }

        outranked(self.call, &stored.key)?;
        Ok(known)
    }

    /// Stores the manager and the directory entry of a user whose manager is not stored yet. Returns a message if that is
    /// not possible.
    fn tie(&self, item: &Item, user: &mut Object) -> Option<&'static str> {
        let entry = self.entries.get(item.name()).filter(|_| !Manager::is_stored_in(&*user))?;
        if self.call.app.format_level() < FormatLevel::L7 {
            return entry.is_federated.then_some(NOT_TIED);
        }

        if Manager::of(&*user) == Manager::Administrator {
            entry.store_in(user);
        }
        None
    }

    async fn create(&self, mut item: Item, options: Options) -> Result<Planned, Error> {
        let call = self.call;
        let views = call.app.views();
        let first_holder = renumbered(views, user_key(views, call.realm, item.name()));
        let tombstone = names::tombstone_key(&first_holder);
        views.stored.load(&tombstone).await;

        // Without a subject, the item could be an earlier holder, whom an identity provider has renamed as a leaver.
        let may_be_renamed = SUBJECT.get(&item.attributes).is_none() && views.entry(&first_holder).is_some();
        let had_holder = views.entry(&tombstone).is_some() || may_be_renamed;
        if !options.restore_deleted && had_holder {
            return Ok(Planned::deleted());
        }

        let needs_rules =
            self.lacks_login_rules && login_rules::exist(call)? && STATUS.get(&item.attributes) == Status::Active;
        if needs_rules {
            STATUS.set(&mut item.attributes, Status::Inactive);
            item.reasons.add(NEEDS_RULES);
        }

        let content = passwords::usable(call, &item.attributes).await?;
        let mut user = NewUser::of(call, None, &content, &Source::Import).await?.ok_or_else(exists)?;
        passwords::wrap(call, &mut user.body, options).await?;
        user.body.insert(IMPORTED_PASSWORD.into(), true.into());
        passwords::remember(&item.attributes, &mut user.body);
        Fingerprints::of(&item.attributes, &item.reasons).store_in(&mut user.body);
        item.factors.apply(call, &user.key, &mut user.body)?;
        let untied = self.tie(&item, &mut user.body);
        let unlinked = self.links.apply(call, item.name(), &user.key, &mut user.body).await;
        if !options.dry_run {
            self.closures.note(&mut user.body);
        }

        let mut writes = user.writes();
        writes.extend((!options.restore_deleted).then(|| names::absent(&tombstone)));
        Ok(Planned::create(writes)
            .with_message(needs_rules.then_some(NEEDS_RULES).or(untied).or(unlinked).map(str::to_owned)))
    }

    async fn update(&self, stored: Stored, mut item: Item, options: Options) -> Result<Planned, Error> {
        let call = self.call;
        let known = self.last_import(&stored, &item)?;
        let former = &stored.body;
        let is_deactivated_here =
            STATUS.get(former) == Status::Inactive && !is_closed_by_import(call, &stored.key, stored.revision, former);
        let stored_name = user_name(former);
        let is_renamed = user_named(call.app.views(), call.realm, item.name()) != stored.key;

        let mut body = former.clone();
        let mut messages = Vec::from_iter(is_renamed.then_some(RENAMED));
        let factors = item.factors.apply(call, &stored.key, &mut body)?;
        messages.extend(factors.message);

        let has_lost_factor = credentials::has_device(former) && !credentials::has_device(&body);
        let may_be_open = STATUS.get(former) == Status::Active && !has_lost_factor;
        if self.lacks_login_rules && !may_be_open && STATUS.get(&item.attributes) == Status::Active {
            STATUS.set(&mut item.attributes, Status::Inactive);
            item.reasons.add(if has_lost_factor { "its second factor was removed" } else { NEEDS_RULES });
            messages.push(NEEDS_RULES);
        }

        let is_withdrawn = self.withdrawn_passwords.has(item.name());
        messages.extend(passwords::update(call, &item.attributes, is_withdrawn, &mut body, options).await?);
        item.attributes.remove(PASSWORD);

        self.update_attributes(&item, &known, former, &mut body)?;
        messages.extend(self.tie(&item, &mut body));
        messages.extend(self.links.apply(call, item.name(), &stored.key, &mut body).await);
        messages.extend(self.verify_withheld(&stored.key, &item, &mut body).await);
        if is_deactivated_here && STATUS.get(&body) == Status::Active {
            blocks::add(&mut body, &Source::Unknown);
        }
        messages.splice(..0, item.status_message(&body));

        let has_new_password = body.get(PASSWORD) != former.get(PASSWORD);
        let new_generation = factors.have_changed || has_new_password || STATUS.get(&body) != STATUS.get(former);
        if new_generation && !is_deactivated_here && !options.dry_run {
            self.closures.note(&mut body);
        }

        let planned = if body == *former {
            Planned::unchanged(Vec::new())
        } else if passwords::is_only_remembered(former, &body) {
            Planned::unchanged(vec![write(&stored, body, false)])
        } else {
            attributes::stamped(&mut body);
            Planned::update(vec![write(&stored, body, new_generation)])
        };
        let message = (!messages.is_empty()).then(|| messages.join("; "));
        Ok(planned.with_message(message).with("username", is_renamed.then_some(stored_name)))
    }

    /// Writes the attributes that the source has changed or removed since the last import.
    fn update_attributes(
        &self,
        item: &Item,
        known: &Fingerprints,
        former: &Object,
        body: &mut Object,
    ) -> Result<(), Error> {
        // An invalid attribute fails the item, also if it has not changed.
        Changes::of(&item.attributes, former)?;

        let mut changed = known.changed_in(&item.attributes);
        if self.is_complete {
            changed.extend(known.removed_in(&item.attributes, former));
        }

        let managed = managers::managed_attributes(former);
        let is_managed =
            |name: &str| managed.iter().flat_map(|(_, names)| names).any(|it| it.eq_ignore_ascii_case(name));
        changed.retain(|name, _| !is_managed(if name == UNVERIFIED_MAIL.name { MAIL.name } else { name }));

        // The administrator who activated the user here did not know of a reason that is new.
        if known.lacks_any(&item.reasons) {
            changed.extend(item.status());
        }

        if !changed.is_empty() {
            // The source may not have verified a changed value.
            if let Some(unverified) = item.attributes.get(UNVERIFIED_ATTRIBUTES) {
                changed.insert(UNVERIFIED_ATTRIBUTES.to_owned(), with_unverified_of(former, unverified)?);
            }

            let mut changes = Changes::of(&changed, former)?;
            changes.verify_addresses();
            changes.apply(body, Writer::Trusted(&Source::Import))?;
        }
        if self.is_complete || !changed.is_empty() || (item.status().is_some() && !known.has_exactly(&item.reasons)) {
            known.after(&item.attributes, &item.reasons, body).store_in(body);
        }
        Ok(())
    }

    /// Verifies those addresses of the item that belonged to other users at an earlier write, and are free now. Returns
    /// a message if one is not.
    async fn verify_withheld(&self, user: &DocumentKey, item: &Item, body: &mut Object) -> Option<&'static str> {
        if Decisions::of(body).attributes.contains(MAIL.name) {
            return None;
        }

        let mut message = None;
        for address in email::verified(&item.attributes) {
            if !email::is_withheld(body, address) {
                continue;
            }

            if addresses::is_available(self.call.app.views(), user, address).await {
                email::confirm(body, address);
            } else {
                message = Some(STAYS_UNVERIFIED);
            }
        }
        message
    }

    /// Deactivates a user for a new reason, and changes nothing else.
    fn close(&self, stored: Stored, item: &Item, options: Options) -> Result<Planned, Error> {
        let known = self.last_import(&stored, item)?;
        if blocks::of(&stored.body).contains(&Source::Import) || !known.lacks_any(&item.reasons) {
            return Ok(Planned::unchanged(Vec::new()));
        }

        let mut body = stored.body.clone();
        blocks::add(&mut body, &Source::Import);
        known.closed_for(&item.reasons).store_in(&mut body);
        if !options.dry_run && STATUS.get(&stored.body) == Status::Active {
            self.closures.note(&mut body);
        }

        attributes::stamped(&mut body);
        Ok(Planned::update(vec![write(&stored, body, true)]))
    }
}

fn write(stored: &Stored, body: Object, new_generation: bool) -> Write {
    put(stored.key.clone(), Precondition::Revision(stored.revision), &body.into(), Vec::new(), new_generation)
}

//! Users, as an administrator changes them by REST or by an import. SCIM makes the same changes in
//! [`provisioning`](super::provisioning).

use super::{Driver, Outcome, or_skip};
use crate::{
    model::{
        held::{Held, HeldId, Kind},
        ops::{Administrator, UserChange, Writer},
        person::{Creator, Failures, Person, Serial},
        spec::{self, Task},
        verdict::{
            Invariant::Identity,
            Verdict::{self, May, Must},
        },
        words::{Address, Audience, Name, Source},
    },
    support::Response,
};
use serde_json::{Value, json};

/// Who sends a REST request: `amAdmin`, or the holder of a credential.
#[derive(Clone, Copy)]
pub struct Caller(Option<HeldId>);

/// A [`Writer`] whose credential is chosen.
#[derive(Clone, Copy)]
pub enum Author {
    Rest(Caller),
    Scim { is_privileged: bool },
}

impl Author {
    pub const fn source(self) -> Source {
        match self {
            Self::Rest(_) => Source::Administrator,
            Self::Scim { .. } => Source::Scim,
        }
    }
}

/// An item of an import, and the user that it has created.
#[derive(Clone)]
pub struct Imported {
    item: Value,
    person: Serial,
}

pub const CHANGE_WORKS: &str = "an administrator or SCIM client can make a change that it is entitled to";

impl Driver {
    pub(super) fn caller(&self, administrator: Administrator) -> Option<Caller> {
        let is_caller = |held: &Held| {
            held.kind == Kind::Session || (held.kind == Kind::AccessToken && held.audience() == Some(Audience::RestApi))
        };
        match administrator {
            Administrator::AmAdmin => Some(Caller(None)),
            Administrator::Holder(pick) => self.pick(pick, is_caller).map(|id| Caller(Some(id))),
        }
    }

    pub(super) fn author(&self, writer: Writer) -> Option<Author> {
        match writer {
            Writer::Rest(administrator) => self.caller(administrator).map(Author::Rest),
            Writer::Scim { is_privileged } => Some(Author::Scim { is_privileged }),
        }
    }

    pub(super) fn caller_label(&self, Caller(held): Caller) -> String {
        held.map_or("amAdmin".to_owned(), |id| format!("With {}, its holder", self.label(id)))
    }

    pub(super) fn author_label(&self, author: Author) -> String {
        match author {
            Author::Rest(caller) => self.caller_label(caller),
            Author::Scim { is_privileged: false } => "SCIM".to_owned(),
            Author::Scim { is_privileged: true } => "SCIM, with the privileged scope,".to_owned(),
        }
    }

    pub(super) fn may(&self, Caller(held): Caller, task: Task) -> Verdict {
        held.map_or(Must, |id| spec::may_administer(&self.world, &self.world.held[id], task))
    }

    pub(super) async fn send_as(&self, Caller(held): Caller, method: &str, path: &str, body: Value) -> Response {
        let request = self.stage.rest(method, path).json(body);
        match held.map(|id| &self.world.held[id]) {
            None => request.session(&self.stage.admin),
            Some(held) if held.kind == Kind::Session => request.session(&held.text),
            Some(held) => request.bearer(&held.text),
        }
        .send()
        .await
    }

    /// Returns what else is needed if a caller changes credentials that are its own user's.
    fn as_owner(&self, Caller(held): Caller, person: Serial) -> Option<Verdict> {
        let evidence = self.world.held[held?].evidence.filter(|evidence| evidence.person == person)?;
        Some(spec::may_change_credentials(&self.world, &evidence).and(May))
    }

    pub(super) async fn create_user(
        &mut self,
        by: Writer,
        name: Name,
        address: Option<Address>,
        has_password: bool,
    ) -> Outcome {
        let author = or_skip!(self.author(by));
        let password = has_password.then(|| self.new_password());
        let with_address = address.map(|address| format!(" with the address {address}")).unwrap_or_default();
        let without = if has_password { "" } else { ", without a password" };
        self.tell(format!("{} creates the user {name}{with_address}{without}.", self.author_label(author)));

        let caller = match author {
            Author::Rest(caller) => caller,
            Author::Scim { is_privileged } => return self.create_by_scim(is_privileged, name, address, password).await,
        };

        let mail = Vec::from_iter(address.map(Address::text));
        let user = json!({"username": name.text(), "userpassword": password, "mail": mail});
        let response = self.send_as(caller, "POST", "users?_action=create", user).await;

        let verdict = self.may(caller, Task::Other).and(spec::may_create(&self.world, name));
        if !self.judge(verdict, CHANGE_WORKS, &response)? {
            return Ok(());
        }

        let person = self.add_user(name, password);
        self.write_address(person, or_skip!(address), Some(Source::Administrator)).await
    }

    /// import-users.md: an item changes only the user that it has created, and brings no deleted user back. A repeated
    /// import undoes nothing that was changed here.
    pub(super) async fn import(&mut self, name: Name, address: Address) -> Outcome {
        let earlier = self.imports.get(&name).cloned();
        let password = self.new_password();
        let new = json!({"username": name.text(), "userpassword": password, "mail": [address.text()]});
        let item = earlier.as_ref().map_or(new, |earlier| earlier.item.clone());
        self.tell(match earlier {
            Some(_) => format!("amAdmin repeats the import of {name}."),
            None => format!("amAdmin imports the user {name} with the address {address}."),
        });

        let response = self.send_as(Caller(None), "POST", "users?_action=import", json!({"items": [item]})).await;
        let result = response.json["results"][0]["result"].as_str().unwrap_or_default();
        let own = earlier.map(|earlier| earlier.person).filter(|person| !self.world[*person].is_deleted);

        // The user may have been renamed since.
        if let Some(person) = own {
            let verdict = spec::has_room(&self.world, person, None);
            let is_found = ["updated", "unchanged"].contains(&result);
            if self.judge_by(verdict, is_found, "a repeated import finds its user", &response)? {
                self.world.repeat_address(person, item["mail"][0].as_str());
            }
            return self.observe_address(person).await;
        }

        if self.world.named(name).is_some() {
            let verdict = Identity.forbids("the user with the item's name is another person");
            return self.judge_by(verdict, result != "failed", CHANGE_WORKS, &response).map(drop);
        }

        if !self.judge_by(spec::may_register(&self.world, name), result == "created", CHANGE_WORKS, &response)? {
            return Ok(());
        }

        let person = self.add_user(name, Some(password));
        self.imports.insert(name, Imported { item, person });
        self.write_address(person, address, None).await
    }

    /// Records an address from an administrator, from SCIM, or without a source from an import.
    pub(super) async fn write_address(&mut self, person: Serial, address: Address, source: Option<Source>) -> Outcome {
        self.vouch_for(person, address).await?;
        if let Some(mail) = &mut self.world[person].mail {
            mail.is_withheld = !mail.is_verified;
            mail.source = source.filter(|_| mail.is_verified);
        }
        Ok(())
    }

    pub(super) fn add_user(&mut self, name: Name, password: Option<String>) -> Serial {
        self.world.add_person(Person::new(name, Creator::Administration, password))
    }

    /// Records an address from a writer that the realm trusts.
    pub(super) async fn vouch_for(&mut self, person: Serial, address: Address) -> Outcome {
        self.world.set_address(person, address, true);
        self.observe_address(person).await
    }

    pub(super) async fn change_user(&mut self, by: Writer, name: Name, change: UserChange) -> Outcome {
        let author = or_skip!(self.author(by));
        let person = or_skip!(self.world.named(name));

        // Users without a password need no `currentpassword`, so this is self-service, and not an administrator's change.
        let is_own = matches!(author, Author::Rest(caller) if self.as_owner(caller, person).is_some());
        if is_own && self.world[person].password.is_none() && matches!(change, UserChange::SetAddress(_)) {
            return Ok(());
        }

        let what = match change {
            UserChange::Block => format!("deactivates {name}"),
            UserChange::Unblock => format!("activates {name}"),
            UserChange::Delete => format!("deletes the user {name}"),
            UserChange::SetPassword => format!("sets a new password for {name}"),
            UserChange::SetAddress(address) if self.world[person].address() == Some(address) => return Ok(()),
            UserChange::SetAddress(address) => format!("gives {name} the address {address}"),
            UserChange::Join(group) => return self.set_membership(author, person, group, true).await,
            UserChange::Leave(group) => return self.set_membership(author, person, group, false).await,
            UserChange::AllowAdoption if author.source() == Source::Scim => return Ok(()),
            UserChange::AllowAdoption if !self.world[person].is_prepared() => return Ok(()),
            UserChange::AllowAdoption => format!("lets SCIM adopt {name}"),
        };
        self.tell(format!("{} {what}.", self.author_label(author)));

        match author {
            Author::Rest(caller) => self.change_user_by_rest(caller, person, change).await,
            Author::Scim { is_privileged } => self.change_user_by_scim(is_privileged, person, change).await,
        }
    }

    async fn change_user_by_rest(&mut self, caller: Caller, person: Serial, change: UserChange) -> Outcome {
        let path = format!("users/{}", self.world[person].name);
        let password = self.new_password();
        let support = self.may(caller, Task::Support(person));
        let other = self.may(caller, Task::Other);
        let as_owner = self.as_owner(caller, person).unwrap_or(Must);

        let gives_password = if spec::signs_in_upstream(&self.world, person) { other } else { support };

        let update = async |body: Value| self.send_as(caller, "PUT", &path, body).await;
        let (verdict, response) = match change {
            UserChange::Block => (support, update(json!({"inetUserStatus": "Inactive"})).await),
            UserChange::Unblock => {
                let unlocked = self.send_as(caller, "POST", &format!("{path}?_action=unlock"), json!({})).await;
                let activate = update(json!({"inetUserStatus": "Active"}));
                (support, if unlocked.status < 300 { activate.await } else { unlocked })
            }
            UserChange::Delete => (other, self.send_as(caller, "DELETE", &path, json!({})).await),
            UserChange::SetPassword => (gives_password.and(as_owner), update(json!({"userpassword": password})).await),
            UserChange::SetAddress(address) => (other.and(as_owner), update(json!({"mail": address.text()})).await),
            UserChange::AllowAdoption => (other, update(json!({"scimAdoption": "allow"})).await),
            UserChange::Join(_) | UserChange::Leave(_) => unreachable!("it is a change of the group"),
        };
        if !self.judge(verdict.and(self.unless_own(caller, person)), CHANGE_WORKS, &response)? {
            return Ok(());
        }

        match change {
            UserChange::Block => self.world.block(person, Source::Administrator),
            UserChange::Unblock => {
                self.world[person].unblock(&[Source::Administrator, Source::Lockout]);
                self.world[person].failures = Failures::default();
            }
            UserChange::Delete => self.world.delete_person(person),
            UserChange::SetPassword => self.world.set_password(person, Some(password)),
            UserChange::SetAddress(address) => self.write_address(person, address, Some(Source::Administrator)).await?,
            UserChange::AllowAdoption => self.world[person].may_be_adopted = true,
            UserChange::Join(_) | UserChange::Leave(_) => {}
        }
        Ok(())
    }

    /// Administrators may be kept from locking themselves out, so no change of the own account is certain.
    pub(super) fn unless_own(&self, caller: Caller, person: Serial) -> Verdict {
        Verdict::certain_if(self.as_owner(caller, person).is_none())
    }

    pub(super) async fn reset_factor(&mut self, by: Administrator, name: Name) -> Outcome {
        let caller = or_skip!(self.caller(by));
        let person = or_skip!(self.world.named(name).filter(|person| self.world[*person].factor.is_some()));
        self.tell(format!("{} removes the second factor of {name}.", self.caller_label(caller)));

        let verdict = match (caller, self.as_owner(caller, person)) {
            (Caller(Some(id)), Some(as_owner)) => spec::is_active(&self.world, &self.world.held[id]).and(as_owner),
            _ => self.may(caller, Task::Support(person)),
        };
        let path = format!("users/{name}/devices/2fa/oath?_action=reset");
        let response = self.send_as(caller, "POST", &path, json!({})).await;

        if self.judge(verdict, CHANGE_WORKS, &response)? {
            self.world.set_factor(person, None);
            if self.as_owner(caller, person).is_none() {
                self.world.reset_link_factor(person);
            }
        }
        Ok(())
    }
}

//! Users, as the SCIM client changes them (scim.md). Like Entra ID and Okta, it finds a user by name, and remembers what
//! it has sent.

use super::{Driver, Outcome, Principal, administration::CHANGE_WORKS, or_skip};
use crate::{
    model::{
        observe::words_of,
        ops::{LateRequest, Login, Password, Provisioning, UserChange, Way},
        person::{Provisioned, Serial},
        spec,
        verdict::{
            Invariant::{Identity, Safety, Sources},
            Verdict::{self, May, Must},
        },
        words::{Account, Address, Name, Source},
    },
    support::{Response, oauth2::form},
};
use serde_json::{Value, json};

pub const NEEDS_PRIVILEGED_SCOPE: Verdict =
    Safety.forbids("SCIM changes what has a privilege only with the privileged scope");

pub const WITHDRAWAL_WORKS: &str = "a withdrawal is never rejected for something else in its request";

const IS_PREPARED: Verdict = Identity.forbids("SCIM does not adopt an account that its own user has created");

pub fn operation(verb: &str, path: &str, value: Value) -> Value {
    json!({"op": verb, "path": path, "value": value})
}

pub fn invalid_operation() -> Value {
    operation("move", "displayName", "elsewhere".into())
}

pub fn patch(operations: &[Value]) -> Value {
    json!({ "Operations": operations })
}

fn set_active(is_active: bool) -> Value {
    operation("replace", "active", is_active.into())
}

fn set_name(name: Name) -> Value {
    operation("replace", "userName", name.text().into())
}

impl Driver {
    pub(super) async fn scim(&self, is_privileged: bool, method: &str, path: &str, body: Value) -> Response {
        let token = &self.stage.scim_tokens[usize::from(is_privileged)];
        self.stage.scim(method, path).bearer(token).json(body).send().await
    }

    async fn list(&self, path: &str) -> Vec<Value> {
        let found = self.scim(false, "GET", path, Value::Null).await;

        assert_eq!(found.status, 200, "{}", found.text);
        found.json["Resources"].as_array().cloned().unwrap_or_default()
    }

    pub(super) async fn search(&self, endpoint: &str, attribute: &str, value: &str) -> Vec<Value> {
        let query = form(&[("filter", &format!("{attribute} eq \"{value}\""))]);
        self.list(&format!("{endpoint}?{query}")).await
    }

    /// Returns the resource of a person. A self-registered account matches no filter, but the list of all users has it.
    async fn scim_user(&mut self, person: Serial) -> Outcome<Value> {
        let name = self.world[person].name;
        let is_prepared = self.world[person].is_prepared();

        let mut found = self.search("Users", "userName", name.text()).await;
        if is_prepared {
            let verdict = if found.is_empty() { Must } else { IS_PREPARED };
            self.check_allowed(verdict, |_| format!("SCIM finds {name} by the name."))?;

            found = self.list("Users").await;
            found.retain(|user| user["userName"] == name.text());
        }
        self.check(Must, found.len() == 1, "SCIM finds a user by the present name", |_| {
            format!("SCIM finds {} users with the name {name}.", found.len())
        })?;

        let user = found.remove(0);
        self.check_identifier("SCIM id", user["id"].as_str().unwrap_or_default(), Principal::User(person))?;
        Ok(user)
    }

    pub(super) async fn scim_id(&mut self, person: Serial) -> Outcome<String> {
        Ok(self.scim_user(person).await?["id"].as_str().unwrap_or_default().to_owned())
    }

    async fn patch_user(&mut self, is_privileged: bool, person: Serial, operations: &[Value]) -> Outcome<Response> {
        let path = format!("Users/{}", self.scim_id(person).await?);
        Ok(self.scim(is_privileged, "PATCH", &path, patch(operations)).await)
    }

    /// Whether the scope of SCIM covers a user.
    fn covers_user(&self, is_privileged: bool, person: Serial) -> Verdict {
        if is_privileged { Must } else { spec::is_protected(&self.world, person).negated(NEEDS_PRIVILEGED_SCOPE) }
    }

    /// Whether SCIM may write more than the status of a user, and so adopt the account.
    fn may_provision(&self, is_privileged: bool, person: Serial) -> Verdict {
        let by_creator = if self.world[person].is_prepared() { IS_PREPARED } else { Must };
        self.covers_user(is_privileged, person).and(by_creator)
    }

    /// Checks the response to a write that adopts the account. Returns whether it was made.
    fn judge_write(&mut self, verdict: Verdict, person: Serial, response: &Response) -> Outcome<bool> {
        let is_made = self.judge(verdict, CHANGE_WORKS, response)?;
        if is_made {
            self.world.adopt(person);
        }
        Ok(is_made)
    }

    fn is_local_administrator(&self, person: Serial) -> bool {
        self.world[person].provisioned.is_none() && spec::is_privileged(&self.world, person)
    }

    /// Checks the response to a request with a deactivation. Only a privileged user who exists only here is protected.
    fn judge_deactivation(&mut self, is_privileged: bool, person: Serial, response: &Response) -> Outcome {
        let verdict = if self.is_local_administrator(person) { self.covers_user(is_privileged, person) } else { Must };

        if self.judge(verdict, WITHDRAWAL_WORKS, response)? {
            self.world.block(person, Source::Scim);
        }
        Ok(())
    }

    /// Creates a user. Its `externalId` is the provider's account with the same name, unless another user has that.
    pub(super) async fn create_by_scim(
        &mut self,
        is_privileged: bool,
        name: Name,
        address: Option<Address>,
        password: Option<String>,
    ) -> Outcome {
        let account = Some(self.world.account(name)).filter(|account| self.world.provisioned_for(*account).is_none());
        let emails = Vec::from_iter(address.map(|address| json!({"value": address.text()})));
        let mut user = json!({"userName": name.text(), "active": true, "emails": emails, "password": password});
        if let Some(account) = account {
            user["externalId"] = account.to_string().into();
        }

        let response = self.scim(is_privileged, "POST", "Users", user).await;
        if let Some(account) = account
            && let Some(person) = self.world.named(name)
            && self.world[person].is_prepared()
            && spec::is_tied_to(&self.world, person, account)
        {
            if !self.judge_write(self.covers_user(is_privileged, person), person, &response)? {
                return Ok(());
            }

            self.check_identifier("SCIM id", &response.field("id"), Principal::User(person))?;
            self.record_adoption(person, account, address).await?;
            return self.record_password(person, or_skip!(password)).await;
        }

        if !self.judge(spec::may_create(&self.world, name), CHANGE_WORKS, &response)? {
            return Ok(());
        }

        let person = self.add_user(name, None);
        self.world[person].provisioned = Some(Provisioned { address, account, has_left: false });
        self.check_identifier("SCIM id", &response.field("id"), Principal::User(person))?;

        if let Some(address) = address {
            self.write_address(person, address, Some(Source::Scim)).await?;
        }
        self.record_password(person, or_skip!(password)).await
    }

    /// scim.md: a POST adopts the user that the same person's first login at the provider has created.
    async fn record_adoption(&mut self, person: Serial, account: Account, address: Option<Address>) -> Outcome {
        self.add("That adopts the user from the login at the provider.");
        self.world[person].provisioned = Some(Provisioned { address, account: Some(account), has_left: false });
        self.world[person].unblock(&[Source::Scim]);

        match address {
            _ if address == self.world[person].verified_address() => {}
            Some(address) => self.write_address(person, address, Some(Source::Scim)).await?,
            None => self.world.remove_address(person),
        }
        Ok(())
    }

    /// Records a password that SCIM has sent. If the client may not set passwords, a login with it must fail.
    async fn record_password(&mut self, person: Serial, password: String) -> Outcome {
        if self.world.scim_sets_passwords {
            self.world.set_password(person, Some(password));
            return Ok(());
        }

        self.add("The client may not set passwords, so that one counts as the former password.");
        self.world[person].former_password = Some(password);

        let login = Login { password: Password::Former, ..Login::honest(self.world[person].name, Way::Chain) };
        Box::pin(self.sign_in(login, "")).await.map(drop)
    }

    pub(super) async fn change_user_by_scim(
        &mut self,
        is_privileged: bool,
        person: Serial,
        change: UserChange,
    ) -> Outcome {
        match change {
            UserChange::Block => {
                let response = self.patch_user(is_privileged, person, &[set_active(false)]).await?;
                self.judge_deactivation(is_privileged, person, &response)
            }
            UserChange::Unblock => self.activate_by_scim(is_privileged, person).await,
            UserChange::Delete => self.delete_by_scim(is_privileged, person).await,
            UserChange::SetPassword => self.set_password_by_scim(is_privileged, person).await,
            UserChange::SetAddress(address) => self.set_address_by_scim(is_privileged, person, address).await,
            UserChange::Join(_) | UserChange::Leave(_) | UserChange::AllowAdoption => {
                unreachable!("it is no change of a user's resource")
            }
        }
    }

    /// Lifts only the client's own block. It can do that without adopting a self-registered account.
    async fn activate_by_scim(&mut self, is_privileged: bool, person: Serial) -> Outcome {
        let response = self.patch_user(is_privileged, person, &[set_active(true)]).await?;
        let by_scope = self.covers_user(is_privileged, person);

        let is_made = if self.world[person].is_prepared() {
            let has_block = self.world[person].blocks.contains_key(&Source::Scim);
            self.judge(by_scope.and(Verdict::certain_if(has_block)), CHANGE_WORKS, &response)?
        } else {
            self.judge_write(by_scope, person, &response)?
        };

        if is_made {
            self.world[person].unblock(&[Source::Scim]);
        }
        Ok(())
    }

    /// A user whom the client may not delete is deactivated, except for a local administrator.
    async fn delete_by_scim(&mut self, is_privileged: bool, person: Serial) -> Outcome {
        let path = format!("Users/{}", self.scim_id(person).await?);
        let response = self.scim(is_privileged, "DELETE", &path, Value::Null).await;

        if self.judge(self.covers_user(is_privileged, person), CHANGE_WORKS, &response)? {
            let address = self.world[person].verified_address();
            self.world.delete_person(person);
            self.world.pass_on(address);
        } else if !self.is_local_administrator(person) {
            self.add("The user is deactivated instead.");
            self.world.block(person, Source::Scim);
        }
        Ok(())
    }

    async fn set_password_by_scim(&mut self, is_privileged: bool, person: Serial) -> Outcome {
        let password = self.new_password();
        let set_password = operation("replace", "password", password.as_str().into());
        let response = self.patch_user(is_privileged, person, &[set_password]).await?;

        if self.judge_write(self.may_provision(is_privileged, person), person, &response)? {
            self.record_password(person, password).await?;
        }
        Ok(())
    }

    async fn set_address_by_scim(&mut self, is_privileged: bool, person: Serial, address: Address) -> Outcome {
        let set_address = operation("replace", "emails", json!([{"value": address.text()}]));
        let response = self.patch_user(is_privileged, person, &[set_address]).await?;
        if !self.judge_write(self.may_provision(is_privileged, person), person, &response)? {
            return Ok(());
        }

        self.follow_sent_address(person, Some(address.text())).await
    }

    /// managers.md: a request that has an address states it, also if that was edited here since the last one.
    async fn follow_sent_address(&mut self, person: Serial, sent: Option<&str>) -> Outcome {
        let address = *or_skip!(Address::ALL.iter().find(|address| Some(address.text()) == sent));
        let former = or_skip!(self.world[person].provisioned.as_mut()).address.replace(address);

        if former == Some(address) && self.world[person].address() == former {
            self.world.repeat_address(person, sent);

            // It no longer ends with the provider.
            if let Some(mail) = self.world[person].mail.as_mut().filter(|mail| mail.source == Some(Source::Provider)) {
                mail.source = None;
            }
            return Ok(());
        }

        self.replace_former_address(person, address).await?;
        self.write_address(person, address, Some(Source::Scim)).await
    }

    /// ADR 68: SCIM replaces only its own address. A person of the model has one, so `amAdmin` then removes the other.
    async fn replace_former_address(&mut self, person: Serial, new: Address) -> Outcome {
        let former = or_skip!(self.world[person].mail.filter(|mail| mail.is_verified));
        let path = format!("users/{}", self.world[person].name);
        let profile = self.stage.read(&path).await.json;

        let verdict = match former.source {
            Some(Source::Scim) => Sources.forbids("the source of the address has replaced it"),
            Some(_) => Must,
            None => May,
        };
        let has_stayed = words_of(&profile["mail"]).contains(&former.address.text());
        self.check(verdict, has_stayed, "an address stays while its source states it", |_| {
            format!("The profile has mail: {}.", profile["mail"])
        })?;

        if !verdict.is_never() {
            self.add(&format!("amAdmin removes {}.", former.address));
            self.stage.configure("PUT", &path, json!({"mail": new.text()})).await;
        }
        Ok(())
    }

    pub(super) async fn provision(&mut self, name: Name, change: Provisioning) -> Outcome {
        let person = or_skip!(self.world.named(name));
        match change {
            Provisioning::Update => self.replace_user(person, false).await,
            Provisioning::DeactivateByPut => self.replace_user(person, true).await,
            Provisioning::TakeOver => self.take_over(person).await,
            Provisioning::Rename(new) | Provisioning::DeactivateAndRename(new) if new == name => Ok(()),
            Provisioning::Rename(new) => self.rename_user(person, new).await,
            Provisioning::DeactivateAndRename(new) => self.deactivate_and_rename(person, new).await,
            Provisioning::DeactivateWithError => {
                self.tell(format!("SCIM sends an invalid operation, and in the same request deactivates {name}."));

                let response = self.patch_user(false, person, &[invalid_operation(), set_active(false)]).await?;
                self.judge_deactivation(false, person, &response)
            }
            Provisioning::LeaveWithError(group) => self.leave_with_error(person, group).await,
        }
    }

    /// Sends the whole resource back. That must lift no block of another source.
    async fn replace_user(&mut self, person: Serial, deactivates: bool) -> Outcome {
        let name = self.world[person].name;
        let is_active = !deactivates && !self.world[person].blocks.contains_key(&Source::Scim);
        self.tell(format!("SCIM replaces {name} with a new title and active: {is_active}."));

        let mut user = self.scim_user(person).await?;
        user["title"] = format!("Title {}", self.unique()).into();
        user["active"] = is_active.into();

        let path = format!("Users/{}", user["id"].as_str().unwrap_or_default());
        let response = self.scim(false, "PUT", &path, user.clone()).await;

        let verdict = self.may_provision(false, person);
        if !is_active && verdict.is_never() {
            return self.judge_deactivation(false, person, &response);
        }
        if self.judge_write(verdict, person, &response)? {
            self.follow_sent_address(person, user["emails"][0]["value"].as_str()).await?;
            if deactivates {
                self.world.block(person, Source::Scim);
            }
        }
        Ok(())
    }

    async fn take_over(&mut self, person: Serial) -> Outcome {
        let name = self.world[person].name;
        let account = self.world.account(name);
        or_skip!(self.world[person].provisioned.filter(|sent| sent.account != Some(account)));

        // scim.md: without `scimClient`, an `externalId` need not be unique. This client's are.
        if !self.world.provider_uses_scim && self.world.provisioned_for(account).is_some() {
            return Ok(());
        }
        self.tell(format!("SCIM replaces {name} with the externalId {account} and active: true."));

        let mut user = self.scim_user(person).await?;
        user["externalId"] = account.to_string().into();
        user["active"] = true.into();

        let path = format!("Users/{}", user["id"].as_str().unwrap_or_default());
        let response = self.scim(true, "PUT", &path, user.clone()).await;

        if self.judge(spec::may_reassign(&self.world, person, account), CHANGE_WORKS, &response)? {
            self.world.reassign(person, account);
            self.follow_sent_address(person, user["emails"][0]["value"].as_str()).await?;
            self.world[person].unblock(&[Source::Scim]);
        }
        Ok(())
    }

    /// scim.md: a request for a deleted user gets 404, also if another user has the name now.
    pub(super) async fn provision_deleted(&mut self, name: Name, request: LateRequest) -> Outcome {
        let person = or_skip!(self.world.people.iter().rposition(|person| person.is_deleted && person.name == name));
        let id = or_skip!(self.identifier("SCIM id", Principal::User(Serial(person))));
        self.tell(format!("SCIM sends a late {request} for the id of the deleted user {name}."));

        let (method, body) = match request {
            LateRequest::Activation => ("PATCH", patch(&[set_active(true)])),
            LateRequest::Deactivation => ("PATCH", patch(&[set_active(false)])),
            LateRequest::Deletion => ("DELETE", Value::Null),
        };
        let response = self.scim(true, method, &format!("Users/{id}"), body).await;

        let verdict = Identity.forbids("the id of a deleted user addresses no user");
        self.judge_by(verdict, response.status != 404, CHANGE_WORKS, &response).map(drop)
    }

    async fn rename_user(&mut self, person: Serial, new: Name) -> Outcome {
        let former = self.world[person].name;
        self.tell(format!("SCIM renames {former} to {new}."));

        let response = self.patch_user(false, person, &[set_name(new)]).await?;
        let verdict = self.may_provision(false, person).and(spec::may_create(&self.world, new));
        if !self.judge_write(verdict, person, &response)? {
            return Ok(());
        }

        self.world.rename(person, new);
        self.scim_user(person).await?;

        // Another login with the former name would not know this password.
        let password = or_skip!(self.world[person].password.clone());
        let request = self.stage.rest("POST", "authenticate").header("X-OpenAM-Username", former.text());
        let response = request.header("X-OpenAM-Password", password).send().await;

        let verdict = Identity.requires(response.status != 200, "the user no longer has this name");
        self.check_allowed(verdict, |_| format!("The name {former} is accepted with the password of {new}."))
    }

    async fn deactivate_and_rename(&mut self, person: Serial, new: Name) -> Outcome {
        self.tell(format!("In one request, SCIM renames {} to {new}, and deactivates it.", self.world[person].name));

        let response = self.patch_user(false, person, &[set_name(new), set_active(false)]).await?;
        let may_rename = self.may_provision(false, person).and(spec::may_create(&self.world, new));
        self.judge_deactivation(false, person, &response)?;

        if may_rename == Must {
            self.world.adopt(person);
            self.world.rename(person, new);
        }
        self.scim_user(person).await.map(drop)
    }

    /// security-model.md: a search finds nothing that a user has chosen, such as an unverified address.
    pub(super) async fn find_by_scim(&mut self, address: Address) -> Outcome {
        self.tell(format!("SCIM searches for the address {address}."));

        for user in self.search("Users", "emails.value", address.text()).await {
            let name = Name::ALL.iter().find(|name| user["userName"] == name.text());
            let person = &self.world[name.and_then(|name| self.world.named(*name)).expect("a known user")];

            let by_address =
                Identity.requires(person.verified_address() == Some(address), "the address is not verified");
            let verdict = if person.is_prepared() { IS_PREPARED } else { by_address };
            self.check_allowed(verdict, |_| format!("SCIM finds {}.", user["userName"]))?;
        }
        Ok(())
    }
}

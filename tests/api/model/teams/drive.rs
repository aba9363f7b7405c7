//! Carries out operations: asks the specification, sends the requests, compares, and records the effect.

use super::{
    company::{Company, Removed, Stored, set_presence},
    ops::{Change, Entry, Extent, Object, Op, Owner, Party, Restriction, Via, Write},
    realm::{Realm, Trial, put_group, put_team},
    spec::{self, Reason},
    wire::{self, Call},
};
use crate::{model::verdict::Verdict, support::Response};
use serde_json::Value;
use std::collections::BTreeSet;

/// The error says how the server and the model disagree.
pub type Outcome<T = ()> = Result<T, String>;

/// The reasons for which requests were forbidden.
pub type Reasons = BTreeSet<&'static str>;

pub struct Driver {
    pub company: Company,
    pub realm: Realm,
    pub reasons: Reasons,
    open_apply: Option<OpenApply>,
}

struct OpenApply {
    trial: Trial,
    write: Write,
    /// Whether its object, a membership or a credential was written since it began. Other objects must not matter.
    may_be_stale: bool,
}

impl Driver {
    pub async fn start() -> Self {
        let company = Company::new();
        let realm = Realm::create(&company).await;
        let mut driver = Self { company, realm, reasons: Reasons::new(), open_apply: None };

        for (by, object) in [
            (Party::Hana, Object::HrClient),
            (Party::Deployer, Object::HrApi),
            (Party::Sam, Object::ShopClient),
            (Party::Administrator, Object::Ledger),
        ] {
            driver.write(Write { by, object, change: Change::Create }, Via::Put).await.expect("the first objects");
        }
        driver
    }

    /// Compares a response with its verdict, and returns whether the request was accepted.
    pub fn compare(&mut self, what: &str, verdict: Verdict, response: &Response) -> Outcome<bool> {
        let is_accepted = response.status < 300;
        match verdict {
            Verdict::Never(rule) if is_accepted => {
                Err(format!("The server accepted {what}.\nForbidden, because: {}.", rule.reason))
            }
            Verdict::Must if !is_accepted => {
                Err(format!("The server rejected {what}: {}\nExpected: what is allowed works.", response.text))
            }
            Verdict::Never(rule) => {
                self.reasons.insert(rule.reason);
                Ok(false)
            }
            Verdict::Must | Verdict::May => Ok(is_accepted),
        }
    }

    pub async fn step(&mut self, op: Op) -> Outcome {
        let mut next = self.company.clone();
        match op {
            Op::Write(write, via) => return self.write(write, via).await,
            Op::Commit => return self.commit_open_apply().await,
            Op::SetMember { by, team, member, is_member } => {
                set_presence(&mut next.members, (team, member), is_member);
                self.reorganize(by, &put_team(&next, team), next).await?;
            }
            Op::SetUser { by, group, user, is_member } => {
                set_presence(&mut next.users, (group, user), is_member);
                self.reorganize(by, &put_group(&next, group), next).await?;
            }
            Op::SetNamespace { by, team, is_allowed } => {
                set_presence(&mut next.namespaces, team, is_allowed);
                self.reorganize(by, &put_team(&next, team), next).await?;
            }
            Op::Release { by, object, restriction } => {
                let Some(stored) = next.objects.get_mut(&object) else { return Ok(()) };
                stored.held.remove(&restriction);
                self.reorganize(by, &wire::release(object, stored, restriction), next).await?;
            }
            Op::ReleaseRemovals { by, object } => self.release_removals(by, object).await?,
            Op::Approve { by } => return self.approve(by).await,
            Op::Nest { by } => return self.nest(by).await,
            Op::Shift { by } => return self.shift(by).await,
            Op::ReplaceTeam(team) => {
                self.realm.replace(put_team(&self.company, team)).await;
                self.company.forget(Owner::Team(team));
            }
            Op::ReplaceGroup(group) => {
                self.realm.replace(put_group(&self.company, group)).await;
                self.company.forget(Owner::Group(group));
            }
            Op::SetBinding { pipeline, is_bound } => self.set_binding(pipeline, is_bound).await,
            Op::ResetPassword { by, user } if by == user => return Ok(()),
            Op::ResetPassword { by, user } => {
                let response = self.realm.set_password(by, user).await;
                self.compare("the reset", spec::reset_password(&self.company, by, user), &response)?;
            }
        }

        if let Some(open) = &mut self.open_apply {
            open.may_be_stale = true;
        }
        for object in Object::ALL {
            self.observe(*object).await?;
        }
        Ok(())
    }

    async fn reorganize(&mut self, by: Party, call: &Call, next: Company) -> Outcome {
        let response = self.realm.send(by, call).await;
        if self.compare("the change", spec::reorganize(by), &response)? {
            self.company = next;
        }
        Ok(())
    }

    async fn release_removals(&mut self, by: Party, object: Object) -> Outcome {
        let mut next = self.company.clone();
        if let Some(stored) = next.objects.get_mut(&object) {
            stored.removed.clear();
            return self.reorganize(by, &wire::release_named(object, "removed"), next).await;
        }

        // The name of a client can also be closed for other reasons than a hold.
        if object.is_client() || next.deleted.remove(&object).is_none() {
            return Ok(());
        }
        self.reorganize(by, &wire::release_named(object, "deleted"), next).await
    }

    /// An approval needs the same rights as a write of its rule.
    async fn approve(&mut self, by: Party) -> Outcome {
        let write = Write { by, object: Object::HrApi, change: Change::SetEntry(Entry::Rule, Extent::Broad) };
        // The model has no API with both rules.
        if self.company.objects.get(&write.object).is_none_or(|api| api.extent(Entry::Rule) != Extent::Absent) {
            return Ok(());
        }

        let request = self.realm.send(Party::Administrator, &wire::access_request()).await.field("_id");
        let response = self.realm.send(by, &wire::decision(&request, "approve")).await;
        if response.status >= 300 {
            self.realm.configure(wire::decision(&request, "reject")).await;
        }

        let was_held = self.company.objects[&write.object].removed.contains(&Removed::EndlessRule);
        self.conclude(write, spec::write(&self.company, write), &response)?;

        // The requester has chosen the rule's conditions, so an approval ends no hold of them.
        let stored = self.company.objects.get_mut(&write.object).expect("an approval deletes nothing");
        set_presence(&mut stored.removed, Removed::EndlessRule, was_held);
        self.observe(write.object).await
    }

    async fn nest(&mut self, by: Party) -> Outcome {
        let Some(outer) = self.company.objects.get(&Object::HrApi).filter(|api| api.has_host) else { return Ok(()) };
        let verdict = spec::nest(&self.company, by, outer);

        let call = wire::nested_api();
        let response = self.realm.send(by, &call).await;
        if self.compare("the inner API", verdict, &response)? {
            let response = self.realm.send(by, &Call { method: "DELETE", body: Value::Null, ..call }).await;
            self.compare("the deletion of the inner API", Verdict::Must, &response)?;
        }
        Ok(())
    }

    async fn shift(&mut self, by: Party) -> Outcome {
        let Some(stored) = self.company.objects.get(&Object::HrApi) else { return Ok(()) };
        let verdict = spec::shift(&self.company, by, stored);

        let (response, trial) = self.realm.try_out(by, "plan", &wire::shifted_host(stored)).await;
        if let Some(trial) = trial {
            self.realm.end(trial).await;
        }
        self.compare("the further host", verdict, &response).map(drop)
    }

    async fn set_binding(&mut self, pipeline: Party, is_bound: bool) {
        set_presence(&mut self.company.bound, pipeline, is_bound);
        self.realm.set_bindings(&self.company).await;

        if is_bound {
            self.realm.start_job(pipeline).await;
        }
    }

    /// Whether a write makes sense in the current state.
    fn applies(&self, write: Write, via: Via) -> bool {
        let stored = self.company.objects.get(&write.object);
        let is_for_owners = matches!(write.change, Change::KeepFormerSecrets | Change::BindWorkload(_));
        let can_stay_open = self.open_apply.is_none() && self.company.after(write).as_ref() != stored;

        stored.is_none() == (write.change == Change::Create)
            && (write.by != Party::Administrator || !is_for_owners)
            && (via != Via::OpenApply || can_stay_open)
            && !(matches!(via, Via::Apply | Via::OpenApply) && self.company.only_holds(write))
    }

    async fn write(&mut self, write: Write, via: Via) -> Outcome {
        if !self.applies(write, via) {
            return Ok(());
        }

        let call = wire::call(write, self.company.after(write).as_ref(), via);
        match via {
            Via::Put | Via::Patch => {
                let is_suspended = |stored: &Stored| stored.has(Restriction::Suspension);
                let was_suspended = self.company.objects.get(&write.object).is_some_and(is_suspended);

                let response = self.realm.send(write.by, &call).await;
                self.conclude(write, spec::write(&self.company, write), &response)?;

                if let Some(stored) = self.company.objects.get_mut(&write.object)
                    && write.by == Party::Administrator
                    && (was_suspended || is_suspended(stored))
                {
                    stored.revoke_ended_secrets();
                }
            }
            Via::Apply | Via::OpenApply => self.apply(write, &call, via).await?,
            Via::Plan => self.plan(write, &call).await?,
        }
        self.observe(write.object).await
    }

    async fn plan(&mut self, write: Write, call: &Call) -> Outcome {
        let purpose = if write.by == Party::Inspector { "readOnlyPlan" } else { "plan" };
        let (response, trial) = self.realm.try_out(write.by, purpose, call).await;
        let verdict = spec::plan(&self.company, write).and(spec::file(&self.company, write));
        self.compare("the plan", verdict, &response)?;

        let Some(trial) = trial else { return Ok(()) };
        let response = self.realm.commit(trial).await;
        self.conclude(write, Reason::Plan.forbids(), &response)
    }

    async fn apply(&mut self, write: Write, call: &Call, via: Via) -> Outcome {
        let (response, trial) = self.realm.try_out(write.by, "apply", call).await;
        let verdict = spec::write(&self.company, write).and(spec::file(&self.company, write));
        self.compare("the trial", verdict, &response)?;

        let Some(trial) = trial else { return Ok(()) };
        if via == Via::OpenApply {
            self.open_apply = Some(OpenApply { trial, write, may_be_stale: false });
            return Ok(());
        }

        let response = self.realm.commit(trial).await;
        self.conclude(write, Verdict::Must, &response)
    }

    /// The rights at the time of the commit count, and not those at the start of the apply.
    async fn commit_open_apply(&mut self) -> Outcome {
        let Some(OpenApply { trial, write, may_be_stale }) = self.open_apply.take() else { return Ok(()) };
        let verdict = spec::write(&self.company, write).and(Verdict::certain_if(!may_be_stale));

        let response = self.realm.commit(trial).await;
        self.conclude(write, verdict, &response)?;
        self.observe(write.object).await
    }

    /// Compares the final response to a write, and records its effect.
    fn conclude(&mut self, write: Write, verdict: Verdict, response: &Response) -> Outcome {
        if !self.compare("the write", verdict, response)? {
            return Ok(());
        }

        self.company.record(write);
        if let Some(open) = &mut self.open_apply {
            open.may_be_stale |= open.write.object == write.object;
        }
        Ok(())
    }
}

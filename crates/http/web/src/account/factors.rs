//! Second factors and linked provider accounts on the account page.

use super::AccountVisit;
use quorate_app::{
    app::Purpose,
    guards::{Writer, managers},
    state::{
        attributes::stamped,
        credentials::{self, OATH_DEVICES, WEBAUTHN_DEVICES},
        links, user_profile,
    },
};
use quorate_authn::{
    journey::required::step::Enrolment,
    profile::{Amended, amend_as},
};
use quorate_crest::{Call, Error};
use quorate_pages::{
    account::{Device, LinkedAccount},
    i18n::Text,
};
use quorate_rest_users::users::{self, devices::Devices};
use quorate_tokens::details::journey;
use serde_json::Value;

impl AccountVisit<'_> {
    pub(super) fn devices(&self, member: &'static str) -> Devices {
        Devices { user: self.user(), member: Some(member) }
    }

    /// Returns the user's second factors.
    pub(super) async fn factors(&self) -> Result<Vec<Device>, Error> {
        let mut all = Vec::new();
        for (member, kind) in [(OATH_DEVICES, Text::AuthenticatorApp), (WEBAUTHN_DEVICES, Text::Passkey)] {
            for item in self.all(&self.devices(member)).await? {
                let name = item.content.get("deviceName").and_then(Value::as_str).unwrap_or_default();
                // All apps have the same name.
                let name = if member == OATH_DEVICES { "" } else { name };
                all.push(Device { kind: self.visit.frame.say(kind), name: name.to_owned(), id: item.id });
            }
        }
        Ok(all)
    }

    pub(super) fn has_password(&self) -> bool {
        let user = self.state.views().entry(&self.caller.session.data.subject);
        user.is_some_and(|user| user_profile::PASSWORD.hash(user.json()).is_some())
    }

    /// Returns label and URL of each enrolment. It is a new login with a further step, so a stolen session cannot add a
    /// factor. Users without a password repeat the journey of their session.
    pub(super) fn enrolments(&self) -> Vec<(String, String)> {
        let (account, service) = (self.path(), (!self.has_password()).then(|| ("service", journey(&self.caller))));
        let link = |(kind, label): (Enrolment, Text)| {
            let parameters: Vec<_> =
                [(Enrolment::PARAMETER, kind.name()), ("goto", &account)].into_iter().chain(service).collect();
            (self.visit.frame.say(label), self.visit.link("UI/Login", &parameters))
        };
        [(Enrolment::Totp, Text::AddApp), (Enrolment::Passkey, Text::AddPasskey)].map(link).into()
    }

    /// Returns the user's accounts at providers. Entries of directories are not the user's to remove.
    fn links(&self) -> Vec<String> {
        let user = self.state.views().entry(&self.caller.session.data.subject);
        let aliases = user.iter().flat_map(|user| user_profile::ALIASES.all(user.json()));
        aliases.filter(|alias| !links::is_directory_entry(alias)).map(str::to_owned).collect()
    }

    /// Whether the user could not sign in after removing one of `linked`.
    fn needs_link(&self, linked: &[String]) -> bool {
        linked.len() == 1 && !self.has_password()
    }

    /// Returns the linked accounts for the page, which offers only removals that are allowed.
    pub(super) fn linked_accounts(&self) -> Vec<LinkedAccount> {
        let views = self.state.views();
        let key = &self.caller.session.data.subject;
        let Some(user) = views.entry(key) else { return Vec::new() };

        let linked = self.links();
        let is_needed = self.needs_link(&linked);

        let shown = |name: String| {
            let is_allowed = managers::may_unlink(views, &self.caller, &key.realm, user.json(), &name);
            LinkedAccount { name, is_removable: is_allowed && !is_needed }
        };
        linked.into_iter().map(shown).collect()
    }

    /// Removes a linked account, unless the user could not sign in without it.
    pub(super) async fn unlink(&self, call: &Call<'_>, account: &str) -> Result<(), Error> {
        let linked = self.links();
        if !linked.iter().any(|known| known == account) {
            return Err(Error::not_found());
        }
        if self.needs_link(&linked) {
            return Err(Error::bad_request("You could not sign in without this account."));
        }
        users::confirm(call).await?;
        let writer = Writer::Caller(&self.caller);
        let unlinked = amend_as(call.app, writer, &self.caller.session.data.subject, Purpose::EndAccess, |user| {
            credentials::unlink(user, account);
            stamped(user);
            Amended::Changed { value: (), ends: false }
        });
        unlinked.await?.ok_or_else(Error::not_found)
    }
}

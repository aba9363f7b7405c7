//! What Keycloak requires of each user before it starts a session: the browser flow, and the required actions.

use super::{
    export::{Export, PASSKEY_ACTIONS, is_enrollment},
    flows::{Flow, Need, Subject, User},
};
use crate::users::{
    fields::Fields,
    json::{is_blank, list, text},
};
use jiff::Timestamp;
use serde_json::Value;

/// Required actions that neither verify anything nor ask for an agreement.
const PROFILE_ACTIONS: [&str; 4] =
    ["UPDATE_PROFILE", "VERIFY_PROFILE", "update_user_locale", "CONFIGURE_RECOVERY_AUTHN_CODES"];

/// Rules of a realm for the logins of its users.
pub(in crate::users) struct LoginRules<'e> {
    export: &'e Export,
    flow: Flow,
    /// Whether the MFA policy here requires a second factor of all users, so that none needs a requirement of its own.
    is_mfa_required: bool,
}

impl<'e> LoginRules<'e> {
    pub fn new(export: &'e Export, is_mfa_required: bool) -> Self {
        Self { export, flow: Flow::browser(export), is_mfa_required }
    }

    /// Whether they can restrict a user whose own record does not say so; `None` without the realm's own file.
    pub fn can_restrict(&self) -> Option<bool> {
        let settings = &self.export.settings;
        let enforced = if self.is_mfa_required { Need::SecondFactor } else { Need::Password };
        let can_restrict = self.flow.need(Subject::WorstCase) > enforced
            || !self.flow.has_password_step()
            || settings["verifyEmail"] == true
            || text(&settings["passwordPolicy"]).contains("forceExpiredPasswordChange");
        (!self.export.has_only_users).then_some(can_restrict)
    }

    /// Restricts a user as Keycloak did. Users of other systems stay as they are.
    pub fn apply(&self, fields: &mut Fields) {
        let Some(user) = fields.keycloak_record.take() else { return };
        self.apply_flow(&user, fields);

        let actions = list(&user["requiredActions"]).iter().map(text);
        let mut actions = Vec::from_iter(actions.filter(|action| self.export.is_action_enabled(action)));
        if self.export.settings["verifyEmail"] == true && !actions.contains(&"VERIFY_EMAIL") {
            actions.push("VERIFY_EMAIL");
        }
        if self.is_password_expired(&user) {
            actions.push("UPDATE_PASSWORD");
        }

        for action in actions {
            self.apply_action(action, &user, fields);
        }
    }

    fn apply_flow(&self, record: &Value, fields: &mut Fields) {
        let user = User::new(record, !fields.factors.is_empty(), &self.export.hierarchy);
        let has_unknown_roles = self.export.hierarchy.has_ambiguous_group(record);
        let subject = if has_unknown_roles { Subject::WorstCase } else { Subject::User(&user) };
        let need = self.flow.need(subject);
        if need == Need::OtherLogin || !self.flow.has_password_step() || is_password_deleted(record) {
            self.withdraw_password(record, fields);
        }

        let cause = match need {
            Need::Password => return,
            Need::SecondFactor => return self.require_factor(fields),
            Need::ExistingFactor => {
                self.require_factor(fields);
                "requires a second factor and offers no enrollment: activate it when its user is ready to enroll".into()
            }
            Need::Unsupported(step) => format!(
                "requires {step}: replace it in the export, for example with auth-otp-form, and repeat the import"
            ),
            Need::OtherLogin | Need::Redirect if password(record).is_none() => return,
            Need::OtherLogin | Need::Redirect => {
                "accepts no password: remove the password from the export, and repeat the import".into()
            }
            Need::Denied => "denies it access".into(),
        };

        let doubt = match self.flow.is_uncertain(subject) {
            true => " has a condition that the import cannot evaluate, and in the stricter case",
            false => "",
        };
        fields.close(format!("the flow `{}`{doubt} {cause}", self.flow.alias));
    }

    /// Leaves the user without a password from Keycloak, be it in this export or in an earlier one.
    fn withdraw_password(&self, record: &Value, fields: &mut Fields) {
        fields.is_password_withdrawn = true;
        fields.values.retain(|(name, _)| name != "password" && name != "passwordHash");
        if password(record).is_some() {
            fields.notes.push(format!("its password is left out, because the flow `{}` accepts none", self.flow.alias));
        }
    }

    fn apply_action(&self, action: &str, user: &Value, fields: &mut Fields) {
        match action {
            "UPDATE_PASSWORD" => fields.push("pwdReset", "true"),
            "VERIFY_EMAIL" if user["emailVerified"] == true => {}
            "VERIFY_EMAIL" => fields.close("its email address must be verified: verify it, and activate the user"),
            _ if is_enrollment(action) => {
                self.require_factor(fields);
                if PASSKEY_ACTIONS.contains(&action) {
                    fields.notes.push(format!("an authenticator app also satisfies its required action {action}"));
                }
            }
            _ if PROFILE_ACTIONS.contains(&action) => {
                fields.notes.push(format!("its required action {action} is not imported"));
            }
            _ => {
                fields.close(format!("its required action {action} has no counterpart: activate it when it is done"));
            }
        }
    }

    fn require_factor(&self, fields: &mut Fields) {
        fields.factors.is_required |= !self.is_mfa_required;
    }

    /// Whether the password is older than the realm's password policy allows.
    fn is_password_expired(&self, user: &Value) -> bool {
        const DAY_MILLISECONDS: i64 = 86_400_000;
        let expiry = || {
            let (_, rest) = text(&self.export.settings["passwordPolicy"]).split_once("forceExpiredPasswordChange(")?;
            let days = rest.split(')').next()?.trim().parse::<i64>().ok().filter(|days| *days >= 0)?;
            let created = password(user)?["createdDate"].as_i64()?;
            Some(created.saturating_add(days.saturating_mul(DAY_MILLISECONDS)))
        };
        expiry().is_some_and(|expiry| expiry < Timestamp::now().as_millisecond())
    }
}

fn password(user: &Value) -> Option<&Value> {
    list(&user["credentials"]).iter().find(|credential| credential["type"] == "password")
}

/// Whether the export lists the user's credentials, and none is a password. That of a federated user is in its directory.
fn is_password_deleted(user: &Value) -> bool {
    user["credentials"].is_array() && password(user).is_none() && is_blank(&user["federationLink"])
}

//! What an authentication flow requires of a user who knows the password. Only its executions count, not its name.

use super::{
    export::Export,
    roles::{Hierarchy, Role},
};
use crate::users::json::{is_blank, list, text};
use serde_json::Value;
use std::{cell::OnceCell, collections::BTreeSet};

/// Maximum number of subflows in a flow. It also ends a flow that contains itself.
const MAX_SUBFLOWS: usize = 200;

/// Result of a flow, from the most permissive to the least.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Need {
    /// The password is enough.
    Password,
    /// A user without a second factor enrolls one.
    SecondFactor,
    /// The user has no second factor, and may not enroll one.
    ExistingFactor,
    /// Holds the description of a step that has no counterpart here.
    Unsupported(String),
    /// No path accepts a password.
    OtherLogin,
    /// The user is sent to an identity provider, and no later alternative runs. A whole flow has `OtherLogin` instead.
    Redirect,
    Denied,
}

/// User for whom a flow is evaluated.
#[derive(Clone, Copy)]
pub(super) enum Subject<'s> {
    User(&'s User<'s>),
    /// A user with a second factor, for whom each condition has its most permissive outcome.
    BestCase,
    /// A user without a second factor, for whom each condition has its strictest outcome.
    WorstCase,
}

/// What conditions ask about a user.
pub(super) struct User<'u> {
    record: &'u Value,
    has_factor: bool,
    hierarchy: &'u Hierarchy,
    roles: OnceCell<BTreeSet<Role>>,
}

impl<'u> User<'u> {
    pub const fn new(record: &'u Value, has_factor: bool, hierarchy: &'u Hierarchy) -> Self {
        Self { record, has_factor, hierarchy, roles: OnceCell::new() }
    }

    fn has_role(&self, name: &Value) -> bool {
        let roles = self.roles.get_or_init(|| self.hierarchy.roles_of(self.record));
        roles.iter().any(|role| role.is_named(text(name)))
    }

    /// Returns the values of an attribute. Those of the basic profile, such as `email`, are members of the record.
    fn values(&self, name: &Value) -> Vec<&str> {
        match self.record["attributes"].get(text(name)).unwrap_or(&self.record[text(name)]) {
            Value::Array(values) => values.iter().map(text).collect(),
            single => Vec::from_iter(single.as_str()),
        }
    }
}

impl Subject<'_> {
    const fn has_factor(self) -> bool {
        match self {
            Self::User(user) => user.has_factor,
            Self::BestCase => true,
            Self::WorstCase => false,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Requirement {
    Required,
    Alternative,
    Conditional,
}

/// What a step does for a user who has a session. Of several required steps, the greatest counts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum WithSession {
    Nothing,
    Accepts,
    AsksAgain,
}

enum Step {
    /// Verifies the password.
    Password,
    /// Succeeds without a credential. It may ask for the name.
    Allow,
    Factor {
        is_passkey: bool,
        can_enroll: bool,
    },
    /// The authenticator *Conditional OTP Form*, with its configuration.
    ConditionalOtp(Value),
    /// Limits the number of sessions.
    SessionLimit,
    /// Accepts an existing session.
    Cookie,
    /// Accepts an identity provider, Kerberos or a certificate.
    OtherLogin,
    /// Sends every user to the default identity provider.
    Redirect,
    Deny,
    Unsupported(String),
    Subflow(Flow),
}

impl Step {
    fn of(export: &Export, authenticator: &str, config: &Value) -> Self {
        let passkey = |action| Self::Factor { is_passkey: true, can_enroll: export.is_action_enabled(action) };
        let code = |can_enroll| Self::Factor { is_passkey: false, can_enroll };
        match authenticator {
            "auth-username-password-form"
            | "auth-password-form"
            | "direct-grant-validate-password"
            | "basic-auth"
            | "http-basic-authenticator" => Self::Password,
            "auth-username-form" | "direct-grant-validate-username" | "allow-access-authenticator" => Self::Allow,
            "auth-otp-form" => code(export.is_action_enabled("CONFIGURE_TOTP")),
            "direct-grant-validate-otp" | "basic-auth-otp" | "auth-recovery-authn-code-form" => code(false),
            "webauthn-authenticator" => passkey("webauthn-register"),
            "webauthn-authenticator-passwordless" => passkey("webauthn-register-passwordless"),
            "auth-conditional-otp-form" => Self::ConditionalOtp(config.clone()),
            "user-session-limits" => Self::SessionLimit,
            "identity-provider-redirector" if redirects(export, config) => Self::Redirect,
            "auth-cookie" => Self::Cookie,
            "auth-spnego"
            | "identity-provider-redirector"
            | "organization"
            | "auth-x509-client-username-form"
            | "direct-grant-auth-x509-username" => Self::OtherLogin,
            "deny-access-authenticator" => Self::Deny,
            other => Self::Unsupported(format!("the authenticator `{other}`")),
        }
    }

    fn outcomes(&self, requirement: Requirement, subject: Subject<'_>) -> BTreeSet<Need> {
        let need = match self {
            Self::Password | Self::Allow | Self::SessionLimit => Need::Password,
            // Keycloak offers an enrollment only for a required step.
            Self::Factor { can_enroll, .. } if *can_enroll && requirement != Requirement::Alternative => {
                Need::SecondFactor
            }
            // The user's factor may be of another kind, and then the next alternative runs.
            Self::Factor { is_passkey: true, .. }
                if requirement == Requirement::Alternative && subject.has_factor() =>
            {
                return BTreeSet::from([Need::SecondFactor, Need::ExistingFactor]);
            }
            Self::Factor { .. } if subject.has_factor() => Need::SecondFactor,
            Self::Factor { .. } => Need::ExistingFactor,
            Self::ConditionalOtp(config) if skips_otp(config, subject) => Need::Password,
            Self::ConditionalOtp(_) => Need::SecondFactor,
            Self::Cookie | Self::OtherLogin => Need::OtherLogin,
            Self::Redirect => Need::Redirect,
            Self::Deny => Need::Denied,
            Self::Unsupported(description) => Need::Unsupported(description.clone()),
            Self::Subflow(flow) => return flow.outcomes(subject),
        };
        BTreeSet::from([need])
    }

    fn with_session(&self) -> WithSession {
        match self {
            Self::Cookie => WithSession::Accepts,
            Self::Allow | Self::SessionLimit | Self::OtherLogin | Self::Deny => WithSession::Nothing,
            // A level has a maximum age of its own.
            Self::Subflow(flow) if flow.is_level() => WithSession::Nothing,
            Self::Subflow(flow) => match flow.with_session() {
                // A session that is accepted only under a condition is not enough for every user.
                WithSession::Accepts if !flow.conditions.is_empty() => WithSession::Nothing,
                result => result,
            },
            Self::Password | Self::Factor { .. } | Self::ConditionalOtp(_) | Self::Redirect | Self::Unsupported(_) => {
                WithSession::AsksAgain
            }
        }
    }

    /// Whether it is a form for one credential, which Keycloak offers under *Try another way*.
    const fn is_credential_form(&self) -> bool {
        matches!(self, Self::Password | Self::Factor { .. })
    }

    /// Whether it only verifies a second factor.
    fn is_factor(&self) -> bool {
        match self {
            Self::Factor { .. } => true,
            Self::Subflow(flow) => flow.steps.iter().all(|(_, step)| step.is_factor()),
            _ => false,
        }
    }
}

/// Whether a redirector has a default provider. Keycloak passes over one that is disabled.
fn redirects(export: &Export, config: &Value) -> bool {
    let alias = text(&config["defaultProvider"]);
    !alias.is_empty() && export.find("identityProviders", "alias", alias)["enabled"] != false
}

/// Whether the authenticator *Conditional OTP Form* asks for no code. A request header never counts as a reason.
fn skips_otp(config: &Value, subject: Subject<'_>) -> bool {
    let is_set = |name: &str| !is_blank(&config[name]);
    let skips_by_default = config["defaultOtpOutcome"] == "skip" && !is_set("forceOtpForHeaderPattern");
    match subject {
        Subject::BestCase => skips_by_default || is_set("otpControlAttribute") || is_set("skipOtpRole"),
        Subject::WorstCase => skips_by_default && !is_set("otpControlAttribute") && !is_set("forceOtpRole"),
        Subject::User(user) => match user.values(&config["otpControlAttribute"]).first().map(|value| value.trim()) {
            Some("skip") => true,
            Some("force") => false,
            _ => user.has_role(&config["skipOtpRole"]) || (skips_by_default && !user.has_role(&config["forceOtpRole"])),
        },
    }
}

/// Condition of a subflow.
struct Condition {
    kind: String,
    config: Value,
}

impl Condition {
    const STEP_UP: &str = "conditional-level-of-authentication";

    /// Keycloak's own conditions. An authenticator of an extension may require anything, whatever its name is.
    const KINDS: [&str; 7] = [
        Self::STEP_UP,
        "conditional-client-scope",
        "conditional-credential",
        "conditional-sub-flow-executed",
        "conditional-user-attribute",
        "conditional-user-configured",
        "conditional-user-role",
    ];

    /// Returns the seconds for which a level of authentication lasts; `None` if it lasts as long as the session.
    fn max_age(&self) -> Option<u64> {
        match text(&self.config["loa-max-age"]) {
            _ if self.kind != Self::STEP_UP => None,
            "" if self.config["loa-store-in-user-session"] == "true" => None,
            seconds => Some(seconds.parse().unwrap_or(0)),
        }
    }

    /// Returns whether it holds for a user; `None` if that cannot be told from the export.
    fn holds_for(&self, user: &User<'_>) -> Option<bool> {
        let config = &self.config;
        let is_on = |name: &str| config[name] == "true";
        match self.kind.as_str() {
            "conditional-user-role" if !is_blank(&config["condUserRole"]) => {
                Some(user.has_role(&config["condUserRole"]) != is_on("negate"))
            }
            "conditional-user-attribute" if !is_on("regex") && !is_on("include_group_attributes") => {
                let expected = config["attribute_expected_value"].as_str()?;
                Some(user.values(&config["attribute_name"]).contains(&expected) != is_on("not"))
            }
            _ => None,
        }
    }
}

/// State of the alternatives of a flow. Keycloak tries them in order, and the first that responds decides.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Alternatives {
    /// None has responded.
    #[default]
    Attempted,
    /// None has responded, and one of them would have if the user had its factor.
    FactorMissing,
    /// A credential form is shown, and the user can switch to those that follow it.
    Choice(Need),
    Decided(Need),
}

impl Alternatives {
    fn after(self, step: &Step, need: Need) -> Self {
        let is_form = step.is_credential_form();
        match self {
            Self::Decided(_) => self,
            _ if need == Need::OtherLogin => self,
            Self::Choice(easiest) if is_form => Self::Choice(easiest.min(need)),
            Self::Choice(easiest) => Self::Decided(easiest),
            _ if is_form && need == Need::ExistingFactor => Self::FactorMissing,
            _ if is_form => Self::Choice(need),
            _ => Self::Decided(need),
        }
    }

    fn need(self) -> Need {
        match self {
            Self::Attempted => Need::OtherLogin,
            Self::FactorMissing => Need::ExistingFactor,
            Self::Choice(need) | Self::Decided(need) => need,
        }
    }
}

/// What the steps of a flow need so far, for one outcome of their conditions.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Progress {
    hardest_required: Option<Need>,
    alternatives: Alternatives,
}

impl Progress {
    fn after(mut self, requirement: Requirement, step: &Step, need: Need) -> Self {
        if requirement == Requirement::Alternative {
            self.alternatives = self.alternatives.after(step, need);
        } else if need == Need::OtherLogin && self.hardest_required > Some(Need::Password) {
            // The earlier step has responded, so this flow is not one that is merely attempted.
            let step = "a login without a password after another step".to_owned();
            self.hardest_required = self.hardest_required.max(Some(Need::Unsupported(step)));
        } else {
            self.hardest_required = self.hardest_required.max(Some(need));
        }
        self
    }

    /// As in Keycloak: all required steps or, only if there are none, the alternatives.
    fn need(self) -> Need {
        self.hardest_required.unwrap_or_else(|| self.alternatives.need())
    }
}

/// A flow or subflow, without its disabled executions.
#[derive(Default)]
pub(super) struct Flow {
    pub alias: String,
    conditions: Vec<Condition>,
    steps: Vec<(Requirement, Step)>,
    /// Whether it is a level of authentication above the first, which runs only if a client asks for it.
    is_step_up: bool,
}

impl Flow {
    pub fn browser(export: &Export) -> Self {
        Self::bound(export, "browserFlow", "browser")
    }

    pub fn direct_grant(export: &Export) -> Self {
        Self::bound(export, "directGrantFlow", "direct grant")
    }

    fn bound(export: &Export, binding: &str, built_in: &str) -> Self {
        let alias = export.settings[binding].as_str().unwrap_or(built_in);
        // Keycloak creates the built-in flows that an export leaves out.
        if alias == built_in && export.find("authenticationFlows", "alias", alias).is_null() {
            let steps = vec![(Requirement::Alternative, Step::Cookie), (Requirement::Alternative, Step::Password)];
            return Self { alias: alias.to_owned(), steps, ..Self::default() };
        }
        Self::read(export, alias, &mut 0)
    }

    /// Returns the flow to which a client's override refers.
    pub fn with_id(export: &Export, id: &str) -> Self {
        let alias = export.find("authenticationFlows", "id", id)["alias"].as_str();
        Self::read(export, alias.unwrap_or(id), &mut 0)
    }

    fn of_step(alias: &str, step: Step) -> Self {
        Self { alias: alias.to_owned(), steps: vec![(Requirement::Required, step)], ..Self::default() }
    }

    fn read(export: &Export, alias: &str, subflows: &mut usize) -> Self {
        *subflows += 1;
        let declaration = export.find("authenticationFlows", "alias", alias);
        if declaration.is_null() || *subflows > MAX_SUBFLOWS {
            return Self::of_step(alias, Step::Unsupported(format!("the missing or endless flow `{alias}`")));
        }

        let mut executions = Vec::from_iter(list(&declaration["authenticationExecutions"]));
        executions.sort_by_key(|execution| execution["priority"].as_i64());

        let mut flow = Self { alias: alias.to_owned(), ..Self::default() };
        for execution in executions.into_iter().filter(|execution| execution["requirement"] != "DISABLED") {
            flow.add(export, execution, subflows);
        }
        flow
    }

    fn add(&mut self, export: &Export, execution: &Value, subflows: &mut usize) {
        let authenticator = text(&execution["authenticator"]);
        let config_alias = text(&execution["authenticatorConfig"]);
        let config = &export.find("authenticatorConfig", "alias", config_alias)["config"];
        let is_rival = |other: &Value| other["alias"] == config_alias && other["config"] != *config;

        let step = match text(&execution["flowAlias"]) {
            "" if list(&export.settings["authenticatorConfig"]).iter().any(is_rival) => {
                Step::Unsupported(format!("the configuration `{config_alias}`, whose alias is not unique"))
            }
            "" if Condition::KINDS.contains(&authenticator) => {
                return self.conditions.push(Condition { kind: authenticator.to_owned(), config: config.clone() });
            }
            "" => Step::of(export, authenticator, config),
            alias => {
                let mut subflow = Self::read(export, alias, subflows);
                subflow.is_step_up = subflow.is_level() && self.subflows().any(Self::is_level);
                Step::Subflow(subflow)
            }
        };

        let requirement = match text(&execution["requirement"]) {
            "ALTERNATIVE" => Requirement::Alternative,
            "CONDITIONAL" => Requirement::Conditional,
            // Before Keycloak 8, this meant "if the user has this factor".
            "OPTIONAL" if step.is_factor() => return,
            _ => Requirement::Required,
        };
        self.steps.push((requirement, step));
    }

    fn subflows(&self) -> impl Iterator<Item = &Self> {
        self.steps.iter().filter_map(|(_, step)| if let Step::Subflow(flow) = step { Some(flow) } else { None })
    }

    fn is_level(&self) -> bool {
        self.conditions.iter().any(|condition| condition.kind == Condition::STEP_UP)
    }

    /// Returns whether a conditional subflow runs; `None` if that cannot be told.
    fn applies_to(&self, subject: Subject<'_>) -> Option<bool> {
        let holds = |condition: &Condition| match (condition.kind.as_str(), subject) {
            // An imported factor is always required here, and the MFA policy `optional` requires later ones.
            ("conditional-user-configured", _) if self.steps.iter().all(|(_, step)| step.is_factor()) => Some(false),
            (Condition::STEP_UP, Subject::WorstCase) if self.is_step_up => None,
            (Condition::STEP_UP, _) => Some(!self.is_step_up),
            (_, Subject::User(user)) => condition.holds_for(user),
            _ => None,
        };

        let mut results = Vec::from_iter(self.conditions.iter().map(holds));
        // An unknown authenticator may be a condition.
        if self.steps.iter().any(|(_, step)| matches!(step, Step::Unsupported(_))) {
            results.push(None);
        }

        // Keycloak skips a subflow without conditions.
        if results.is_empty() || results.contains(&Some(false)) {
            return Some(false);
        }
        (!results.contains(&None)).then_some(true)
    }

    /// Returns each result that the flow can have. A subflow with an unknown condition counts both as run and as
    /// skipped: either can be stricter, because a subflow can be the only way past an alternative that denies access.
    fn outcomes(&self, subject: Subject<'_>) -> BTreeSet<Need> {
        let mut paths = BTreeSet::from([Progress::default()]);
        for (requirement, step) in &self.steps {
            let runs = match (requirement, step) {
                (Requirement::Conditional, Step::Subflow(flow)) => flow.applies_to(subject),
                _ => Some(true),
            };
            if runs == Some(false) {
                continue;
            }

            let mut next = if runs.is_none() { paths.clone() } else { BTreeSet::new() };
            for need in step.outcomes(*requirement, subject) {
                next.extend(paths.iter().map(|path| path.clone().after(*requirement, step, need.clone())));
            }
            paths = next;
        }
        paths.into_iter().map(Progress::need).collect()
    }

    /// Returns the strictest result that the flow can have; for the best case, the most permissive one.
    pub fn need(&self, subject: Subject<'_>) -> Need {
        let mut outcomes = self.outcomes(subject);
        let need = if matches!(subject, Subject::BestCase) { outcomes.pop_first() } else { outcomes.pop_last() };
        match need {
            Some(Need::Redirect) => Need::OtherLogin,
            need => need.unwrap_or(Need::Denied),
        }
    }

    /// Whether the result depends on a condition that cannot be evaluated.
    pub fn is_uncertain(&self, subject: Subject<'_>) -> bool {
        self.outcomes(subject).len() > 1
    }

    fn has_step(&self, test: fn(Requirement, &Step) -> bool) -> bool {
        self.steps.iter().any(|(requirement, step)| test(*requirement, step))
            || self.subflows().any(|flow| flow.has_step(test))
    }

    /// Whether some step may verify a password.
    pub fn has_password_step(&self) -> bool {
        self.has_step(|_, step| matches!(step, Step::Password | Step::Unsupported(_)))
    }

    fn with_session(&self) -> WithSession {
        let required = self.steps.iter().filter(|(requirement, _)| *requirement != Requirement::Alternative);
        let mut all = self.steps.iter().map(|(_, step)| step.with_session());
        let first_response = || all.find(|result| *result != WithSession::Nothing);
        required.map(|(_, step)| step.with_session()).max().or_else(first_response).unwrap_or(WithSession::Nothing)
    }

    fn max_age_of_first_level(&self) -> Option<u64> {
        let nested = self.subflows().filter(|flow| !flow.is_step_up).filter_map(Self::max_age_of_first_level);
        self.conditions.iter().filter_map(Condition::max_age).chain(nested).min()
    }

    /// Returns the seconds after which a user with a session must sign in again; `None` if the session is enough.
    pub fn max_login_age(&self, export: &Export) -> Option<u64> {
        match self.with_session() {
            WithSession::Accepts => self.max_age_of_first_level().filter(|seconds| *seconds < export.session_max()),
            WithSession::Nothing | WithSession::AsksAgain => Some(0),
        }
    }

    /// Describes how often the flow requires a login, if a session is not enough.
    pub fn repeated_login(&self, export: &Export) -> Option<String> {
        let when = match self.max_login_age(export)? {
            0 => "each time".to_owned(),
            seconds => format!("after {seconds} seconds"),
        };
        Some(format!(
            "the flow `{}` requires a new login {when}, but a request can override a client's defaultMaxAge here: \
             let the application check auth_time",
            self.alias
        ))
    }

    /// Returns the restrictions of the flow that are weaker here, whoever signs in.
    pub fn deviations(&self) -> Vec<String> {
        let requires_passkey = |requirement: Requirement, step: &Step| {
            requirement != Requirement::Alternative && matches!(step, Step::Factor { is_passkey: true, .. })
        };
        let accepts_passkey = self.has_step(|_, step| matches!(step, Step::Factor { is_passkey: true, .. }));
        let accepts_app = self.has_step(|_, step| {
            matches!(step, Step::Factor { is_passkey: false, can_enroll: true } | Step::ConditionalOtp(_))
        });
        let alias = &self.alias;

        let mut deviations = Vec::new();
        if self.has_step(requires_passkey) {
            deviations.push(format!("the flow `{alias}` requires a passkey, but an authenticator app is enough here"));
        } else if accepts_passkey && !accepts_app {
            deviations
                .push(format!("the flow `{alias}` offers passkeys, but an authenticator app is also enough here"));
        }
        if self.has_step(|_, step| matches!(step, Step::Subflow(flow) if flow.is_step_up)) {
            deviations.push(format!(
                "the flow `{alias}` has a step-up, whose level and maximum age do not apply here: map the level in \
                 loaMapping, and let the application send max_age"
            ));
        }
        if self.has_step(|_, step| matches!(step, Step::SessionLimit)) {
            deviations.push(format!("the flow `{alias}` limits the number of sessions: set the session quota"));
        }
        deviations
    }
}

/// Whether the realm's flow for clients accepts a client that has only this authenticator.
pub(super) fn accepts_client(export: &Export, authenticator: &str) -> bool {
    const BUILT_IN: &str = "clients";
    let alias = export.settings["clientAuthenticationFlow"].as_str().unwrap_or(BUILT_IN);
    let flow = export.find("authenticationFlows", "alias", alias);
    if flow.is_null() {
        return alias == BUILT_IN;
    }

    let executions = list(&flow["authenticationExecutions"]);
    let is_own = |execution: &Value| execution["authenticator"] == authenticator;
    executions.iter().any(|execution| is_own(execution) && execution["requirement"] != "DISABLED")
        && executions.iter().all(|execution| is_own(execution) || execution["requirement"] != "REQUIRED")
}

//! `LdapDecisionNode`: the password of an LDAP directory, and the change of one that must be changed.

use super::credentials::{Checked, note_result};
use crate::{
    directory::{
        self, DirectoryVerdict, LoginError, Source,
        people::{self, SignedIn},
        source::{NODE, flag},
    },
    journey::{
        callback::{Callback, CallbackResponse as Given, Message, Purpose},
        node::{Node, NodeContext, Step},
        node_error::NodeError,
        objects::settings::UserSettings,
        state::Inputs,
    },
};
use quorate_app::{
    identity::caller::is_active,
    state::principal::{is_administrator, name_of, universal_id, user_id, user_named},
};
use quorate_base::text::spelling;
use quorate_outbound::ldap::{Notice, PasswordRejection, Person};
use quorate_raft::{DocumentKey, Kind};
use serde::Deserialize;
use serde_json::{Map, Value};

/// Name with which the person has signed in, while the password is changed.
const TYPED: &str = "ldapTypedName";

impl From<LoginError> for NodeError {
    fn from(undecided: LoginError) -> Self {
        match undecided {
            LoginError::Stopped(stopped) => stopped.into(),
            LoginError::Misconfigured(why) => Self::Node(why),
        }
    }
}

/// Verifies the collected name and password with a directory. On success, the person's user becomes the journey's
/// subject.
///
/// # Errors
/// If no name or password was collected, or no decision was possible.
pub async fn check(visit: &mut NodeContext<'_, '_>, source: &Source) -> Result<DirectoryVerdict, NodeError> {
    let name = visit.username()?;
    let Some(password) = visit.journey.state.text("password").map(str::to_owned) else {
        return Err(NodeError::of("no password is known yet"));
    };
    // From here on, the journey is about the person whose password is checked.
    visit.journey.identified = None;
    visit.journey.subject = None;
    visit.journey.state.remove("universalId");
    let (app, realm) = (visit.context.app, visit.context.realm);
    let checked = directory::verify_password(app, realm, source, &name, &password, visit.context.request.from).await?;
    if !matches!(checked.answer, DirectoryVerdict::Right(..)) {
        note_result(visit, false);
    }
    match &checked.answer {
        DirectoryVerdict::Right(person, _) => accept(visit, source, person).await?,
        // Failures count for the user whom the directory means, whichever of the person's names was typed.
        _ if checked.user != user_named(app.views(), realm, &name) => {
            visit.journey.identified = Some(checked.user.id.to_string());
        }
        _ => {}
    }
    Ok(checked.answer)
}

/// Like [`check`], with the directory that has the passwords of the realm's users. `None` if there is none, and for the
/// administrator, who must get in while it is away.
///
/// # Errors
/// As [`check`].
pub async fn check_for_realm(visit: &mut NodeContext<'_, '_>, name: &str) -> Result<Option<Checked>, NodeError> {
    let (app, realm) = (visit.context.app, visit.context.realm);
    let settings = UserSettings::of(app, realm);
    let module = settings.password_directory().filter(|_| !is_administrator(&user_named(app.views(), realm, name)));
    let Some(module) = module else { return Ok(None) };
    let source = Source::of_module(app, realm, module)?;
    Ok(Some(match Box::pin(check(visit, &source)).await? {
        DirectoryVerdict::Right(..) => Checked::Right,
        DirectoryVerdict::Wrong => Checked::Wrong,
        DirectoryVerdict::Locked => Checked::Locked,
        DirectoryVerdict::Expired | DirectoryVerdict::MustChange(_) => Checked::Expired,
    }))
}

/// Makes the user that a person is the journey's subject.
async fn accept(visit: &mut NodeContext<'_, '_>, source: &Source, person: &Person) -> Result<(), NodeError> {
    let realm = visit.context.realm;
    let views = visit.context.app.views();
    let named = visit.journey.identity(views, realm).and_then(|key| views.entry(&key));
    let was_blocked = named.is_some_and(|entry| !is_active(Kind::User, &entry));

    let SignedIn { user, has_new_password } = Box::pin(people::user(visit.context.app, source, person)).await?;
    Box::pin(directory::groups::synchronize(visit.context.app, source, person, &user)).await?;

    // A user whose new login name is taken here keeps the former one.
    let own_name = name_of(views, &user);
    let name = source.user_name(person).filter(|name| user_id(name) == user_id(&own_name)).unwrap_or(&own_name);

    let state = &mut visit.journey.state;
    state.put_shared("universalId", universal_id(realm, &user));
    state.put_shared("username", name);
    visit.journey.subject = Some((user.kind, user.id.to_string()));

    // This login has lifted the directory's block, or has ended the sessions of the former password.
    if was_blocked || has_new_password {
        visit.note_new_generation();
    }
    note_result(visit, true);
    Ok(())
}

/// `LdapDecisionNode`.
#[derive(Clone, Default, Deserialize)]
#[serde(transparent)]
pub struct LdapDecision(Map<String, Value>);

impl std::fmt::Debug for LdapDecision {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // A script that configures the node may have put a password into it.
        f.debug_struct("LdapDecision").finish_non_exhaustive()
    }
}

impl LdapDecision {
    fn source(&self, visit: &NodeContext<'_, '_>) -> Result<Source, NodeError> {
        let key = DocumentKey::new(visit.context.realm, Kind::Node, &format!("LdapDecisionNode/{}", visit.id));
        Ok(Source::read(visit.context.app, &key, &self.0, &NODE)?)
    }

    /// Asks for a new password. As in AM, the text is in capitals unless the node says otherwise.
    fn ask(&self, tone: Message, text: &str) -> Result<Step, NodeError> {
        let is_mixed = flag(&self.0, "mixedCaseForPasswordChangeMessages", false);
        let text = if is_mixed { text.to_owned() } else { text.to_uppercase() };
        let new = |prompt: &str| Callback::password(prompt).with_purpose(Purpose::NewPassword);
        Step::ask(vec![
            Callback::text_output(tone, &text),
            Callback::password("Old Password"),
            new("New Password"),
            new("Confirm Password"),
            // AM's default is the second option. Pages want a complete form for the default, and none to cancel.
            Callback::confirmation("", &["Submit", "Cancel"].map(str::to_owned), 0),
        ])
    }

    /// Returns what is wrong with a new password.
    fn problem(&self, old: &str, new: &str, repeated: &str) -> Option<String> {
        let least = match self.0.get(NODE.minimum) {
            Some(Value::String(text)) => text.parse().unwrap_or(8),
            number => number.and_then(Value::as_u64).unwrap_or(8),
        };
        match () {
            () if new != repeated => Some("The passwords do not match.".to_owned()),
            () if new == old => Some("The new password must differ from the old one.".to_owned()),
            () if spelling::password(new).chars().count() < usize::try_from(least.max(1)).unwrap_or(usize::MAX) => {
                Some(format!("The password must have at least {least} characters."))
            }
            () => None,
        }
    }

    async fn change(
        &self,
        visit: &mut NodeContext<'_, '_>,
        [old, new, repeated]: [&str; 3],
    ) -> Result<Step, NodeError> {
        if let Some(problem) = self.problem(old, new, repeated) {
            return self.ask(Message::Error, &problem);
        }
        let name = visit.journey.state.text(TYPED).map(str::to_owned);
        let name = name.ok_or_else(|| NodeError::of("nobody was to change a password"))?;
        let (app, source) = (visit.context.app, self.source(visit)?);
        let checked =
            directory::verify_password(app, visit.context.realm, &source, &name, old, visit.context.request.from)
                .await?;
        let person = match checked.answer {
            DirectoryVerdict::Right(person, _) | DirectoryVerdict::MustChange(person) => person,
            DirectoryVerdict::Wrong => return self.ask(Message::Error, "The old password is wrong."),
            DirectoryVerdict::Locked => return Step::to("LOCKED"),
            DirectoryVerdict::Expired => return Step::to("EXPIRED"),
        };
        let refusal = directory::change(app, &source, &person, old, new).await?;
        let refusal = refusal.map(|refusal| match refusal {
            PasswordRejection::Weak => "This password is not allowed. Choose another one.",
            PasswordRejection::Short => "The password is too short.",
            PasswordRejection::Young => "The password was changed a short time ago. Try again later.",
            PasswordRejection::Used => "You had this password before. Choose another one.",
        });
        if let Some(refusal) = refusal {
            return self.ask(Message::Error, refusal);
        }

        // The entry now has the time of this change, which ends the user's other sessions.
        let changed = directory::read_again(app, &source, &name, *person).await;
        accept(visit, &source, &changed).await?;
        visit.journey.state.put_transient("password", new);
        visit.journey.state.remove(TYPED);
        Step::to("TRUE")
    }
}

impl Node for LdapDecision {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let answers = visit.answers;
        if let [_, old, new, repeated, choice] = answers {
            if choice.choice() == 0 {
                return self.change(visit, [old, new, repeated].map(Given::text)).await;
            }
            visit.journey.state.remove(TYPED);
            // A user who need not change the password has signed in already.
            return Step::to(if visit.journey.subject.is_some() { "TRUE" } else { "CANCELLED" });
        }
        let (name, source) = (visit.username()?, self.source(visit)?);
        let advice = match check(visit, &source).await? {
            DirectoryVerdict::Right(_, None) => return Step::to("TRUE"),
            DirectoryVerdict::Wrong => return Step::to("FALSE"),
            DirectoryVerdict::Locked => return Step::to("LOCKED"),
            DirectoryVerdict::Expired => return Step::to("EXPIRED"),
            DirectoryVerdict::MustChange(_) => (Message::Information, "You must change your password.".to_owned()),
            DirectoryVerdict::Right(_, Some(Notice::Expires(seconds))) => {
                let days = seconds.div_ceil(24 * 3600);
                (Message::Warning, format!("Your password expires in {days} day(s)."))
            }
            DirectoryVerdict::Right(_, Some(Notice::Grace(logins))) => {
                (Message::Warning, format!("Your password has expired. You can sign in with it {logins} more time(s)."))
            }
        };
        visit.journey.state.put_shared(TYPED, name);
        self.ask(advice.0, &advice.1)
    }

    fn inputs(&self) -> Inputs {
        Inputs::keys(["username", "password"])
    }
}
